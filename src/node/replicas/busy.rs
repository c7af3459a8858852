//! Keeps track of the long-running steps in progress on this node, so that none is started twice.
//!
//! The reconciler checks every shard in each round. A step that may last longer than a round runs in its own task and
//! is marked as in progress here, so the next round does not start it again. The marks are only in memory: after a
//! crash the step simply starts again.

use std::collections::HashSet;
use std::sync::Arc;

use parking_lot::Mutex;
use trivet_base::types::ShardId;

/// A kind of long-running step.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum ReconcileStep {
    /// Change the members of a group towards the desired ones.
    Align,
    /// Remove a replica that the catalog no longer lists, if its group has removed it too.
    Retire,
    /// Take the next step of a split.
    Split,
    /// Take the next step of a merge.
    Merge,
    /// Take the next step of a change of guests.
    Exchange,
    /// Remove the log entries from before a split.
    Forget,
}

/// The steps in progress.
#[derive(Clone, Default)]
pub struct RunningSteps {
    steps: Arc<Mutex<HashSet<(ReconcileStep, ShardId)>>>,
}

/// Marks a step as in progress until this value is dropped.
pub struct StepGuard {
    busy: RunningSteps,
    step: (ReconcileStep, ShardId),
}

impl RunningSteps {
    /// Marks a step of a shard as in progress; `None` if it already is.
    pub fn begin(&self, step: ReconcileStep, shard: ShardId) -> Option<StepGuard> {
        let step = (step, shard);
        self.steps.lock().insert(step).then(|| StepGuard { busy: self.clone(), step })
    }
}

impl Drop for StepGuard {
    fn drop(&mut self) {
        self.busy.steps.lock().remove(&self.step);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_reconciler_does_not_start_a_step_for_a_shard_while_it_is_still_running() {
        let busy = RunningSteps::default();
        let begun = busy.begin(ReconcileStep::Align, ShardId(1)).expect("nothing is under way");
        assert!(busy.begin(ReconcileStep::Align, ShardId(1)).is_none());
        let others = [busy.begin(ReconcileStep::Align, ShardId(2)), busy.begin(ReconcileStep::Split, ShardId(1))];
        assert!(others.iter().all(Option::is_some));
        drop(begun);
        assert!(busy.begin(ReconcileStep::Align, ShardId(1)).is_some());
    }
}
