//! The problems of the views that this node maintains.

use std::time::Duration;

use trivet_base::types::{Problem, ProblemCode, TableDescriptor};

/// A view with a longer lag has a problem. The meaning of `VIEW_LAGS` names this time.
const LAG_MAX: Duration = Duration::from_secs(30);

/// The problem of a view with this lag. The sentence is the same on all nodes, so the status shows it once.
pub(super) fn for_view(view: &TableDescriptor, lag: Duration, stopped: bool) -> Option<Problem> {
    let name = &view.name;
    if stopped {
        return Some(Problem::new(ProblemCode::ViewStopped, format!("the view {name} has stopped at a bad document")));
    }
    // A view that is being built always lags.
    let serves = view.view.as_ref().is_some_and(|view| view.ready && !view.rebuilding);
    (serves && lag > LAG_MAX).then(|| {
        let sentence = format!("the view {name} is more than {} s behind its sources", LAG_MAX.as_secs());
        Problem::new(ProblemCode::ViewLags, sentence)
    })
}

#[cfg(test)]
mod tests {
    use trivet_base::types::{Partitioning, TableId, TableState, ViewDescriptor};

    use super::*;

    #[test]
    fn only_a_ready_view_lags_and_a_stop_explains_the_lag() {
        let code = |ready, seconds, stopped| {
            let view = TableDescriptor {
                id: TableId(2),
                name: "totals".to_owned(),
                partitioning: Partitioning::Hash,
                replication: 3,
                desired_replication: None,
                read_replicas: 0,
                read_replica_zone: None,
                history_ms: 0,
                default_ttl_ms: None,
                state: TableState::Ready,
                view: Some(ViewDescriptor { ready, ..ViewDescriptor::default() }),
                set: None,
            };
            for_view(&view, Duration::from_secs(seconds), stopped).map(|problem| problem.code).unwrap_or_default()
        };
        let codes = [code(true, 30, false), code(true, 31, false), code(false, 31, false), code(true, 31, true)];
        assert_eq!(codes, ["", "VIEW_LAGS", "", "VIEW_STOPPED"]);
    }
}
