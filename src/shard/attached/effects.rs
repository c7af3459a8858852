//! The effects on local views that a write carries, and their log format.

use bytes::Bytes;
use smallvec::SmallVec;
use trivet_base::types::{Action, Epoch, ShardId, TableId, Timestamp, Write};
use trivet_projection::{Effect, RowChange};
use trivet_wire::proto::internal as log;

/// The effects of one write on the views of its tables.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct AttachedEffects {
    /// For each operation of the write: the version that it is assumed to replace, or zero for a key without a value.
    /// Only the operations in the sources of `views` count.
    pub(super) replaced: Vec<u64>,
    pub(crate) views: Vec<ViewEffects>,
}

/// The effects of the operations in one shard on one view.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct ViewEffects {
    pub view: TableId,
    pub source: ShardId,
    /// The epoch that names the range of the source.
    pub epoch: Epoch,
    /// Only a delivery mark from after this recovery counts.
    pub recovery_ms: u64,
    /// The shard of the view that has all changed rows. `None` without effects.
    pub target: Option<ShardId>,
    /// Encoded [`Effect`]s.
    pub effects: Vec<Bytes>,
    /// The operation whose value the effects put where they have an empty one. So the log has a document only once.
    pub document: Option<u32>,
}

impl ViewEffects {
    /// The effects, with the document of their write. `None` if they are invalid.
    pub(super) fn decode(&self, write: &Write) -> Option<SmallVec<Effect, 2>> {
        let document = match self.document {
            Some(operation) => Some(written_value(&write.operations.get(operation as usize)?.action)?),
            None => None,
        };

        let mut effects = SmallVec::with_capacity(self.effects.len());
        for encoded in &self.effects {
            let mut effect = Effect::decode(encoded.clone()).ok()?;
            if let (RowChange::Put { value, .. }, Some(document)) = (&mut effect.change, document)
                && value.is_empty()
            {
                value.clone_from(document);
            }
            effects.push(effect);
        }
        Some(effects)
    }
}

/// The value that an action writes, if that does not depend on the stored one.
pub(super) fn written_value(action: &Action) -> Option<&Bytes> {
    match action {
        Action::Put { value, .. } | Action::Replace { value } => Some(value),
        _ => None,
    }
}

impl AttachedEffects {
    /// The version that an operation is assumed to replace.
    pub(super) fn replaced_by(&self, operation: usize) -> Option<Timestamp> {
        self.replaced.get(operation).copied().map(Timestamp)
    }

    /// Approximate size in the log, in bytes.
    pub(crate) fn bytes(&self) -> usize {
        let of_view = |view: &ViewEffects| 32 + view.effects.iter().map(Bytes::len).sum::<usize>();
        8 * self.replaced.len() + self.views.iter().map(of_view).sum::<usize>()
    }

    pub(crate) fn to_log(&self) -> log::AttachedEffects {
        let view = |view: &ViewEffects| log::ViewEffects {
            view: view.view.0,
            source: view.source.0,
            epoch: view.epoch.0,
            recovery_ms: view.recovery_ms,
            target: view.target.map(|shard| shard.0),
            effects: view.effects.clone(),
            document: view.document,
        };
        log::AttachedEffects { replaced: self.replaced.clone(), views: self.views.iter().map(view).collect() }
    }

    pub(crate) fn from_log(attached: log::AttachedEffects) -> AttachedEffects {
        let view = |view: log::ViewEffects| ViewEffects {
            view: TableId(view.view),
            source: ShardId(view.source),
            epoch: Epoch(view.epoch),
            recovery_ms: view.recovery_ms,
            target: view.target.map(ShardId),
            effects: view.effects,
            document: view.document,
        };
        AttachedEffects { replaced: attached.replaced, views: attached.views.into_iter().map(view).collect() }
    }
}
