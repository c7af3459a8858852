//! Counts the calls that clients send to this node, by table.
//!
//! A call adds to atomic counters. Once a second, a task moves the counts into the rates and into the metrics.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::time::Duration;

use arc_swap::ArcSwap;
use parking_lot::Mutex;
use trivet_base::catalog::Directory;
use trivet_base::limits::Health;
use trivet_base::runtime::sleep;
use trivet_base::types::{ShardId, TableId};

use super::busiest::{BusiestTables, CallCounts};
use super::calls::Usage;
use super::rows::ShardSize;
use crate::membership::Member;
use crate::peers::ask::Question;

/// Interval at which the counts are collected.
const TICK: Duration = Duration::from_secs(1);
/// Rates are averages over this many ticks.
const RATE_TICKS: usize = 5;

/// Requests the load of a node.
#[derive(Clone, Copy, Debug, serde::Serialize, serde::Deserialize)]
pub struct LoadAsk;

impl Question for LoadAsk {
    const KIND: &'static str = "table_load";
    type Answer = NodeLoad;
}

/// Requests the calls of the last five seconds to the listed tables.
#[derive(Clone, Debug, serde::Serialize, serde::Deserialize)]
pub struct HealthAsk(pub BTreeSet<TableId>);

impl Question for HealthAsk {
    const KIND: &'static str = "table_health";
    type Answer = BTreeMap<TableId, Health>;
}

/// One node's part of the load of all tables.
#[derive(Clone, Debug, serde::Serialize, serde::Deserialize)]
pub struct NodeLoad {
    /// The calls that clients send to the node. Idle tables are left out.
    pub rates: BTreeMap<TableId, Rates>,
    /// The shards that the node leads.
    pub shards: BTreeMap<ShardId, ShardSize>,
}

/// Calls per second.
#[derive(Clone, Copy, Debug, Default, serde::Serialize, serde::Deserialize)]
pub struct Rates {
    /// Calls that read.
    pub reads: f64,
    /// Calls that write.
    pub writes: f64,
}

/// Reads or writes of one table since the last tick.
#[derive(Default)]
struct CallCounters {
    calls: AtomicU64,
    failures: AtomicU64,
    micros: AtomicU64,
    /// The failures that the cluster has caused. The counters of the reads hold those of the writes too.
    faults: AtomicU64,
}

impl CallCounters {
    fn take(&self) -> CallCounts {
        let [calls, failures, micros] = [&self.calls, &self.failures, &self.micros].map(|count| count.swap(0, Relaxed));
        CallCounts { calls, failures, micros }
    }
}

struct Tick {
    lasted: Duration,
    tables: Vec<(TableId, [CallCounts; 2])>,
    faults: Vec<(TableId, u64)>,
}

#[derive(Default)]
pub(super) struct TableCalls {
    /// Reads and writes. Only tables of the catalog have an entry.
    counters: ArcSwap<BTreeMap<TableId, Arc<[CallCounters; 2]>>>,
    ticks: Mutex<VecDeque<Tick>>,
    busiest: Mutex<BusiestTables>,
    /// The sum of all ticks. A tick holds the lock while it empties the counters, so no reader misses a call.
    collected: Mutex<Health>,
}

impl TableCalls {
    pub(super) fn count(&self, table: TableId, usage: Usage, failed: bool, took_us: u64) {
        if let Some(counters) = self.counters.load().get(&table) {
            let counters = &counters[usize::from(usage == Usage::Write)];
            counters.calls.fetch_add(1, Relaxed);
            counters.micros.fetch_add(took_us, Relaxed);
            if failed {
                counters.failures.fetch_add(1, Relaxed);
            }
            return;
        }

        // The first call of a table creates its counters.
        self.counters.rcu(|known| {
            let mut all = BTreeMap::clone(known);
            all.entry(table).or_default();
            all
        });
        self.count(table, usage, failed, took_us);
    }

    /// Notes that the cluster has failed to serve a call that was just counted.
    #[cold]
    pub(super) fn count_fault(&self, table: TableId) {
        if let Some(counters) = self.counters.load().get(&table) {
            counters[0].faults.fetch_add(1, Relaxed);
        }
    }

    pub(super) fn health(&self, question: &HealthAsk) -> BTreeMap<TableId, Health> {
        let mut all: BTreeMap<TableId, Health> = BTreeMap::new();
        for tick in self.ticks.lock().iter() {
            let calls = tick.tables.iter().flat_map(|(table, counts)| {
                counts.map(|counts| (*table, Health { calls: counts.calls, faults: 0, micros: counts.micros }))
            });
            let faults = tick.faults.iter().map(|&(table, faults)| (table, Health { faults, ..Health::default() }));
            for (table, health) in calls.chain(faults).filter(|(table, _)| question.0.contains(table)) {
                all.entry(table).or_default().add(health);
            }
        }
        all
    }

    pub(super) fn all_calls(&self) -> Health {
        let collected = self.collected.lock();
        let mut all = *collected;
        for counters in self.counters.load().values().flat_map(|both| both.iter()) {
            let [faults, micros, calls] =
                [&counters.faults, &counters.micros, &counters.calls].map(|count| count.load(Relaxed));
            all.add(Health { calls, faults, micros });
        }
        all
    }

    pub(super) fn rates(&self) -> BTreeMap<TableId, Rates> {
        let ticks = self.ticks.lock();
        let seconds = ticks.iter().map(|tick| tick.lasted).sum::<Duration>().as_secs_f64();
        let mut all: BTreeMap<TableId, Rates> = BTreeMap::new();
        for (table, [reads, writes]) in ticks.iter().flat_map(|tick| &tick.tables) {
            let rates = all.entry(*table).or_default();
            rates.reads += reads.calls as f64 / seconds;
            rates.writes += writes.calls as f64 / seconds;
        }
        all
    }

    pub(super) fn render(&self) -> String {
        self.busiest.lock().render()
    }

    /// Collects the counts, forever.
    pub(super) async fn run(&self, member: &Member) {
        loop {
            let began = member.clock().now();
            sleep(TICK).await;
            self.tick(&member.directory(), member.clock().now() - began);
        }
    }

    fn tick(&self, directory: &Directory, lasted: Duration) {
        let counters = self.counters.load_full();

        let mut collected = self.collected.lock();
        let taken = counters.iter().map(|(table, counters)| (*table, counters.each_ref().map(CallCounters::take)));
        let tables: Vec<_> = taken.filter(|(_, counts)| *counts != [CallCounts::default(); 2]).collect();
        let faults = counters.iter().map(|(table, counters)| (*table, counters[0].faults.swap(0, Relaxed)));
        let faults: Vec<_> = faults.filter(|(_, faults)| *faults > 0).collect();
        for counts in tables.iter().flat_map(|(_, both)| both) {
            collected.add(Health { calls: counts.calls, faults: 0, micros: counts.micros });
        }
        collected.faults += faults.iter().map(|(_, faults)| faults).sum::<u64>();
        drop(collected);

        // Dropped tables lose their counters.
        let name = |table: &TableId| directory.table(*table).map(|entry| entry.descriptor.name.as_str());
        if counters.keys().any(|table| name(table).is_none()) {
            self.counters.rcu(|known| {
                let mut all = BTreeMap::clone(known);
                // A table that was added meanwhile may be newer than `directory`.
                all.retain(|table, _| name(table).is_some() || !counters.contains_key(table));
                all
            });
        }

        let named = tables.iter().map(|(table, counts)| (name(table), *counts));
        self.busiest.lock().tick(named, |name| directory.table_by_name(name).is_some());

        let mut ticks = self.ticks.lock();
        ticks.truncate(RATE_TICKS - 1);
        ticks.push_front(Tick { lasted, tables, faults });
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rates_cover_the_last_five_ticks_and_dropped_tables_are_forgotten() {
        let tables = TableCalls::default();
        let table = TableId(7);
        (0..10).for_each(|_| tables.count(table, Usage::Write, false, 1));
        (0..20).for_each(|_| tables.count(table, Usage::Read, false, 1));
        (0..RATE_TICKS).for_each(|_| tables.tick(&Directory::empty(), TICK));
        assert_eq!((tables.rates()[&table].reads, tables.rates()[&table].writes), (4.0, 2.0));
        tables.tick(&Directory::empty(), TICK);
        assert!(tables.rates().is_empty() && tables.counters.load().is_empty());
    }
}
