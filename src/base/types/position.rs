//! The position that a consumer has reached in the changes of a key range. Consumers are clients that follow changes,
//! and views.

use bytes::Bytes;

use super::Timestamp;

/// A consumer's position in the changes of one key range.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Position {
    /// The consumer has received all versions up to this one.
    pub after: Timestamp,
    /// The search for changes in the stored versions, if one is in progress.
    pub step: Option<Step>,
}

/// The state of a search between two pages. A search finds changes that are no longer in memory by reading the stored
/// versions of the range.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Step {
    /// The search returns versions up to this one.
    pub upto: Timestamp,
    /// The next page continues before this key, because a search goes from the last key of the range to the first. The
    /// consumer has received everything from this key on. This key is an encoded key, or the data key of a version.
    pub before: Bytes,
    /// Whether the search returns each key's state at `upto` instead of every version since [`Position::after`]. A view
    /// that is being built copies the existing data of its sources this way.
    pub whole: bool,
}

impl Position {
    /// The consumer has received nothing yet.
    pub const BEGINNING: Position = Position { after: Timestamp::ZERO, step: None };

    /// The consumer has received everything up to `after`.
    pub fn after(after: Timestamp) -> Position {
        Position { after, step: None }
    }

    /// A special position for a part of a view whose rows are being removed before a rebuild. `end` is the end of the
    /// source range that the position belongs to. The special position is a step with `upto` zero, which no other
    /// position has.
    pub fn removing(end: Bytes) -> Position {
        Position { after: Timestamp::ZERO, step: Some(Step { upto: Timestamp::ZERO, before: end, whole: true }) }
    }

    /// Whether this position was made by [`Position::removing`].
    pub fn is_removing(&self) -> bool {
        self.step.as_ref().is_some_and(|step| step.whole && step.upto == Timestamp::ZERO)
    }

    /// Whether the consumer has received everything up to `moment`.
    pub fn covers(&self, moment: Timestamp) -> bool {
        self.after >= moment
    }
}
