//! The lookup of a command's first key saves later lookups.

use trivet_storage::metrics::ROW_CACHE_BYTES;
use trivet_storage::{Options, Rocks};

use super::*;

fn create(key: &str, value: &str) -> Write {
    when(put(key, value), key, Test::Absent)
}

#[test]
fn only_the_first_row_that_a_conditional_write_creates_enters_the_row_cache() {
    const VALUE_BYTES: usize = 10_000;
    let directory = tempfile::tempdir().unwrap();
    let engine: Arc<dyn Engine> = Rocks::open(&Options::new(directory.path())).unwrap();
    let mut replica = Replica { machine: open(&engine), engine: engine.clone(), index: 0 };
    let value = "x".repeat(VALUE_BYTES);
    let cached_rows = || {
        let (_, bytes) = engine.gauges().into_iter().find(|gauge| gauge.0 == ROW_CACHE_BYTES).unwrap();
        bytes as usize / VALUE_BYTES
    };

    let mut with_marker = when(create("order", &value), "marker", Test::Absent);
    with_marker.operations.extend(put("marker", &value).operations);
    let unmet = when(create("failed", &value), "missing", Test::Present);
    let writes = [put("plain", &value), with_marker, unmet, create("changed", "old"), put("changed", &value)];
    let commands = writes.map(|write| Command::of(Epoch(1), write)).to_vec();
    replica.apply(&[Proposal { stamped: Timestamp::from_millis(NOW_MS), commands, ..Proposal::default() }]);

    // A read of an uncached row would add that row.
    for key in ["order", "changed"] {
        assert_eq!(replica.get(key).as_ref(), Some(&value));
        assert_eq!(cached_rows(), 2);
    }
}
