//! The catalog cache of a node decodes only the rows that change, and always equals the stored rows.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use trivet_base::catalog::{BalancingRow, Directory, RowKey, change, encode_row};
use trivet_base::keyspace::Layout;
use trivet_base::types::{Action, Operation, Write};
use trivet_storage::mvcc;

use super::world::{now, pass};
use super::{FOUNDERS, House, LOOK_EVERY, TIMEOUT};
use crate::catalog_writes::writer::CatalogWriter;

/// The cache of a node with all acknowledged changes, after a comparison with the rows that the node stores.
fn checked_cache(house: &House, id: u64) -> Arc<Directory> {
    let member = house.node(id).member();
    house.ask(id, async |_| member.catch_up_with_catalog(member.clock().now() + TIMEOUT).await).expect("a leader");
    let cache = member.directory();
    let layout = Layout::system();
    let (start, end) = layout.table_range();
    let limits = mvcc::ScanLimits { rows_max: usize::MAX, bytes_max: usize::MAX, count_only: false };
    let page = mvcc::scan_ascending(&**member.engine(), &start, &end, cache.revision(), 0, limits).expect("rows");
    let rows = (page.rows.into_iter())
        .map(|(key, row)| (layout.decode(&key).expect("a key"), row.timestamp, row.value.expect("a value")));
    assert_eq!(*cache, Directory::from_rows(cache.revision(), rows).expect("valid rows"), "node {id}");
    cache
}

/// Writes to the catalog on its leader. Returns whether the conditions held.
fn write(house: &House, write: &Write) -> bool {
    let deadline = now() + TIMEOUT;
    loop {
        for id in FOUNDERS {
            let writer = CatalogWriter::new(house.node(id).clone());
            let until = writer.node().clock().now() + TIMEOUT;
            if let Ok(outcome) = house.ask(id, async |_| writer.write(write.clone(), until).await) {
                return outcome.applied;
            }
        }
        assert!(now() < deadline, "the catalog has no leader");
        pass(LOOK_EVERY);
    }
}

#[test]
fn a_change_of_the_catalog_decodes_no_other_row() {
    let mut house = House::founded();
    house.create(1, "wide", 8);
    house.settle(1);
    let before: Vec<_> = FOUNDERS.map(|id| checked_cache(&house, id)).collect();
    let pause = change::set_balancing(&before[0], true).expect("a change").expect("not paused");
    write(&house, &pause);
    assert!(!write(&house, &pause), "this write advances the revision and changes no row");
    for (id, before) in FOUNDERS.zip(before) {
        let after = checked_cache(&house, id);
        assert!(after.balancing_is_paused());
        // A row that was decoded again has an allocation of its own.
        let kept = before.shards().zip(after.shards()).filter(|(old, new)| Arc::ptr_eq(old, new));
        assert_eq!(kept.count(), 9, "node {id} keeps the rows of the table's shards and of shard 0");
    }
}

#[test]
fn the_catalog_cache_equals_the_rows_while_shards_join_a_carrier_and_are_dropped() {
    let mut house = House::new();
    house.gather_after = Some(Duration::ZERO);
    FOUNDERS.for_each(|id| house.start(id, super::NO_END));
    house.settle(1);
    house.create(1, "brief", 2);
    let wait_for_guests = |guests: usize| {
        let deadline = now() + TIMEOUT;
        let count = |id| checked_cache(&house, id).shards().filter(|shard| shard.carrier.is_some()).count();
        while FOUNDERS.map(count).any(|found| found != guests) {
            assert!(now() < deadline, "the catalog does not list {guests} guests");
            pass(LOOK_EVERY);
        }
    };
    wait_for_guests(2);
    house.drop_table("brief");
    wait_for_guests(0);
}

#[test]
fn the_catalog_cache_misses_no_row_if_the_changes_exceed_a_page() {
    let house = House::founded();
    let put = |key, value| Operation { key, action: Action::Put { value, ttl_ms: None } };
    // A page lists keys in descending order, so these rows of an unknown kind fill it before the row that matters.
    let filler = Bytes::from(vec![b' '; 900 << 10]);
    let mut operations: Vec<_> = (0..5).map(|at| put(format!("unknown/{at}").into(), filler.clone())).collect();
    operations.push(put(RowKey::Balancing.encode(), encode_row(&BalancingRow { paused: true })));
    assert!(write(&house, &Write { request: None, conditions: Vec::new(), operations }));
    for id in FOUNDERS {
        assert!(checked_cache(&house, id).balancing_is_paused());
    }
}
