//! The feature levels that the builds of the members know, and the mark in their data directories.

use trivet_base::types::{Error, Incarnation, Level, Result};

use super::member::Member;
use crate::peers::ask::Question;

/// Asks a node for the newest feature level that its build knows. With `mark`, the node first marks its data directory,
/// so that builds that do not know this level refuse it.
#[derive(Clone, Copy, Debug, serde::Serialize, serde::Deserialize)]
pub struct LevelAsk {
    /// The level to mark the data directory with.
    pub mark: Option<Level>,
}

impl Question for LevelAsk {
    const KIND: &'static str = "level";
    type Answer = LevelAnswer;
}

/// The response to [`LevelAsk`].
#[derive(Clone, Copy, Debug, serde::Serialize, serde::Deserialize)]
pub struct LevelAnswer {
    /// The newest feature level that the node's build knows.
    pub newest: Level,
    /// Identifies the node's data directory.
    pub incarnation: Incarnation,
}

/// Reports the newest level that this build knows. If `mark` is set, first raises the store to that level.
pub fn answer(member: &Member, LevelAsk { mark }: LevelAsk) -> Result<LevelAnswer> {
    if let Some(level) = mark {
        if level > Level::NEWEST {
            return Err(Error::invalid(format!("the build of {} knows only {}", member.id(), Level::NEWEST)));
        }
        member.engine().raise_level(level)?;
    }
    Ok(LevelAnswer { newest: Level::NEWEST, incarnation: member.incarnation() })
}
