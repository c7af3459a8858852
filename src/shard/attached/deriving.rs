//! Derives the effects of a write on the leader of its shard, before the write is proposed.
//!
//! This runs on the thread that serves the call, and reads only memory. So it takes only small writes, and only definitions
//! without loops. Nothing here is needed for a right result: the replicas check every assumption.

use std::sync::Arc;

use arc_swap::ArcSwap;
use bytes::Bytes;
use parking_lot::Mutex;
use smallvec::SmallVec;
use trivet_base::keyspace::{Layout, SlotRange, slot};
use trivet_base::runtime::{Instant, Wait, timeout_at, waiting};
use trivet_base::types::{Action, Epoch, ShardId, TableId, Test, Timestamp, Write};
use trivet_projection::{Effect, Projector, RowChange, coalesce};
use trivet_storage::mvcc::{self, Version};
use trivet_storage::{Lookup, Tier};

use super::effects::{AttachedEffects, SourceEffects, ViewEffects, written_value};
use crate::handle::Shard;
use crate::state::State;

/// A write with more operations gets no effects.
const OPERATIONS_MAX: usize = 32;
/// Maximum size of the old and new documents that one write changes in one shard, in bytes.
const DOCUMENT_BYTES_MAX: usize = 32 << 10;
/// Maximum size of the effects that one write carries, in bytes. Computed fields can make them far larger than its documents.
const EFFECT_BYTES_MAX: usize = 128 << 10;
/// Maximum number of views that get effects from the writes of one shard.
const VIEWS_MAX: usize = 8;

/// A local view whose effects the leader of a source shard attaches to its writes.
pub struct AttachedView {
    /// The id of the view.
    pub id: TableId,
    /// The time of the last recovery from a lost quorum.
    pub recovery_ms: u64,
    /// The compiled definition, which has one source.
    pub projector: Projector,
    /// The epoch of the source shard.
    pub epoch: Epoch,
    /// The layout of the source's keys.
    pub layout: Layout,
    /// The shards of the view, each with the slots that it shares with the source shard.
    pub targets: Vec<(SlotRange, ShardId)>,
}

struct Registered {
    view: AttachedView,
    /// Until this time, writes wait for the view to get in step.
    held_until: Mutex<Option<Instant>>,
}

impl Registered {
    fn is_in_step(&self, source: &State) -> bool {
        source.is_in_step(self.view.id, self.view.recovery_ms)
    }
}

/// The attached views of one replica.
#[derive(Default)]
pub(crate) struct AttachedViews(ArcSwap<Vec<Arc<Registered>>>);

/// Keeps a view attached to a shard, until this value is dropped.
pub struct Attachment {
    shard: Arc<Shard>,
    registered: Arc<Registered>,
}

impl Attachment {
    /// The attached view.
    pub fn view(&self) -> &AttachedView {
        &self.registered.view
    }

    /// Whether the next write could carry its effects.
    pub fn is_in_step(&self) -> bool {
        self.registered.is_in_step(&self.shard.state())
    }

    /// Makes new writes wait until the view is in step, but not beyond `until`. The worker of a busy source would
    /// otherwise never reach its last write.
    pub fn hold_writes(&self, until: Instant) {
        *self.registered.held_until.lock() = Some(until);
    }

    /// Whether writes wait for the view.
    pub fn holds_writes(&self) -> bool {
        *self.registered.held_until.lock() > Some(self.shard.clock.now()) && !self.is_in_step()
    }
}

impl Drop for Attachment {
    fn drop(&mut self) {
        let is_other = |known: &&Arc<Registered>| !Arc::ptr_eq(known, &self.registered);
        self.shard.attached.0.rcu(|all| Vec::from_iter(all.iter().filter(is_other).cloned()));
    }
}

impl Shard {
    /// Attaches a view to the writes that this replica proposes. `None` if it has too many such views.
    pub fn attach(self: &Arc<Self>, view: AttachedView) -> Option<Attachment> {
        let registered = Arc::new(Registered { view, held_until: Mutex::default() });
        let extended = |all: &Arc<Vec<_>>| Vec::from_iter(all.iter().chain([&registered]).take(VIEWS_MAX).cloned());
        let before = self.attached.0.rcu(extended);
        (before.len() < VIEWS_MAX).then(|| Attachment { shard: self.clone(), registered })
    }

    /// The time until which a write should wait for the views that are about to get in step.
    fn held_until(&self) -> Option<Instant> {
        let state = self.shared.state.load();
        let views = self.attached.0.load();
        let behind = views.iter().filter(|registered| !registered.is_in_step(&state));
        behind.filter_map(|registered| *registered.held_until.lock()).max().filter(|&until| until > self.clock.now())
    }

    async fn await_views_in_step(&self, deadline: Instant) {
        let mut applied = self.applied();
        // The write must keep most of its time.
        let now = self.clock.now();
        let latest = now + deadline.saturating_duration_since(now) / 4;

        while let Some(until) = self.held_until() {
            let changed =
                timeout_at(until.min(latest), waiting(Wait::Replication, std::pin::pin!(applied.changed()))).await;
            if !matches!(changed, Some(Ok(()))) {
                return;
            }
        }
    }

    /// The effects of the operations on this shard's keys. `derived` counts the bytes of all effects of the write.
    fn effects_of(&self, write: &Write, derived: &mut usize) -> Option<SourceEffects<Vec<Effect>>> {
        let state = self.shared.state.load();
        let views = self.attached.0.load();
        let mut in_step = views.iter().filter(|registered| registered.is_in_step(&state)).peekable();
        // A source whose time is far ahead must not take its views into the future.
        if in_step.peek().is_none() || !self.clock.is_near(state.last_timestamp) {
            return None;
        }

        let changes = self.predicted_changes(write, &state)?;
        let views = SmallVec::from_iter(in_step.filter_map(|registered| registered.view.effects(&changes, derived)));
        let replaced = changes.iter().map(|change| (change.operation, change.replaced())).collect();
        (!views.is_empty()).then_some(SourceEffects { source: self.id, replaced, views })
    }

    /// What a write does to this shard's keys if it succeeds. `None` if only its evaluation can tell, or if it does nothing.
    fn predicted_changes<'a>(&self, write: &'a Write, state: &State) -> Option<PredictedChanges<'a>> {
        let mut changes = PredictedChanges::new();
        let mut bytes = 0;
        for (number, operation) in write.operations.iter().enumerate().filter(|(_, it)| state.owns(&it.key)) {
            let key = &operation.key;
            let after = match &operation.action {
                Action::Delete => None,
                Action::Put { ttl_ms: Some(_), .. } => return None,
                action => Some(&written_value(action)?[..]),
            };

            let is_new = write.conditions.iter().any(|it| it.test == Test::Absent && it.key == key);
            let before = match is_new {
                true => None,
                false => match mvcc::newest(&*self.engine, key, Timestamp::MAX, Tier::Cache).ok()? {
                    Lookup::Found(version) => Some(version).filter(|version| version.value.is_some()),
                    Lookup::Missing => None,
                    Lookup::NeedsDisk => return None,
                },
            };

            let change = PredictedChange { operation: number, key, before, after };
            bytes += change.old_document().into_iter().chain(after).map(<[u8]>::len).sum::<usize>();
            if bytes > DOCUMENT_BYTES_MAX || changes.iter().any(|earlier| earlier.key == key) {
                return None;
            }
            changes.push(change);
        }
        (!changes.is_empty()).then_some(changes)
    }
}

type PredictedChanges<'a> = SmallVec<PredictedChange<'a>, 2>;

/// What one operation will probably do to its row.
struct PredictedChange<'a> {
    operation: usize,
    key: &'a Bytes,
    before: Option<Version>,
    after: Option<&'a [u8]>,
}

impl PredictedChange<'_> {
    fn replaced(&self) -> Timestamp {
        self.before.as_ref().map_or(Timestamp::ZERO, |before| before.timestamp)
    }

    fn old_document(&self) -> Option<&[u8]> {
        self.before.as_ref()?.value.as_deref()
    }
}

impl AttachedView {
    /// `None` if the worker must deliver these changes: it reports bad documents, and reaches all shards of the view.
    fn effects(&self, changes: &[PredictedChange<'_>], derived: &mut usize) -> Option<ViewEffects<Vec<Effect>>> {
        let mut effects = Vec::new();
        for change in changes {
            let key = self.layout.decode_shared(change.key).ok()?;
            let projected = self.projector.effects(0, &key, change.old_document(), change.after);
            *derived += projected.effects.iter().map(Effect::bytes).sum::<usize>();
            if projected.bad.is_some() || *derived > EFFECT_BYTES_MAX {
                return None;
            }
            if effects.is_empty() {
                effects = projected.effects;
            } else {
                effects.extend(projected.effects);
            }
        }
        if changes.len() > 1 {
            effects = coalesce(effects);
        }

        let mut target = None;
        for effect in &effects {
            let slot = slot(&effect.tag);
            let (_, shard) = self.targets.iter().find(|(slots, _)| slots.contains(slot))?;
            if target.replace(*shard).is_some_and(|other| other != *shard) {
                return None;
            }
        }

        let document = changes.first().and_then(|change| leave_out_document(&mut effects, change));
        let AttachedView { id: view, epoch, recovery_ms, .. } = *self;
        Some(ViewEffects { view, epoch, recovery_ms, target, document, effects })
    }
}

/// Empties the values that equal the new document of a change. Returns its operation, if there were any.
fn leave_out_document(effects: &mut [Effect], change: &PredictedChange<'_>) -> Option<usize> {
    // An empty value of the view's own would be taken for the document.
    let is_empty = |effect: &Effect| matches!(&effect.change, RowChange::Put { value, .. } if value.is_empty());
    let document = change.after.filter(|_| !effects.iter().any(is_empty))?;

    let mut operation = None;
    for effect in effects {
        if let RowChange::Put { value, .. } = &mut effect.change
            && *value == document
        {
            value.clear();
            operation = Some(change.operation);
        }
    }
    operation
}

/// The effects of a write whose keys lie in these guests of one carrier. `None` if the workers must deliver all of them.
pub async fn attach_effects(shards: &[&Shard], write: &Write, deadline: Instant) -> Option<AttachedEffects> {
    if write.operations.len() > OPERATIONS_MAX {
        return None;
    }
    for shard in shards {
        if shard.held_until().is_some() {
            Box::pin(shard.await_views_in_step(deadline)).await;
        }
    }

    let mut derived = 0;
    let sources: SmallVec<_, 1> = shards.iter().filter_map(|shard| shard.effects_of(write, &mut derived)).collect();
    AttachedEffects::of(&sources)
}
