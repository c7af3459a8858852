//! For each shard, the pulse measures the longest time without an answered write. It also measures how soon after the
//! last fault all shards accept writes again. The workloads only show whether answers are right.
//!
//! For each shard of the table `pulse`, one task makes one small write after the other. A further task counts leader
//! changes.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use anyhow::{Context, Result};
use tokio::sync::watch;
use tokio::task::JoinHandle;
use trivet_client::{Client, Options};
use trivet_wire::admin::NewTable;

use crate::cluster::Access;
use crate::history::Stopwatch;

/// Name of the pulse's table.
const TABLE: &str = "pulse";
/// Enough shards for every node to lead some.
const SHARDS: u32 = 6;
/// Pause between two writes (beats) to a shard.
const BETWEEN: Duration = Duration::from_millis(100);
/// Deadline of one write, with all its attempts.
const TIMEOUT: Duration = Duration::from_secs(2);
/// A call is late if it ends more than this long after its deadline.
const LATE: Duration = Duration::from_secs(1);
/// Interval between two checks of the leaders.
const LOOK: Duration = Duration::from_millis(500);
/// Maximum number of keys to try in order to find one for every shard. With six shards of equal size, 1,000 keys
/// practically never miss a shard.
const KEYS_MAX: u32 = 1_000;

/// One write of the pulse.
#[derive(Clone, Copy)]
struct Beat {
    start: u64,
    end: u64,
    ok: bool,
}

#[derive(Default)]
struct State {
    beats: BTreeMap<u64, Vec<Beat>>,
    leader_changes: u64,
}

/// The running pulse of a cluster: its tasks and their measurements.
pub(super) struct Pulse {
    state: Arc<Mutex<State>>,
    stop: watch::Sender<bool>,
    tasks: Vec<JoinHandle<()>>,
}

/// The measurements of a pulse.
pub(super) struct Measurements {
    /// The longest time without an answered write, by shard, in milliseconds.
    pub gaps_ms: BTreeMap<u64, u64>,
    /// Time from the end of the last fault until every shard had answered a write, in milliseconds; `None` if some
    /// shard never did.
    pub recovered_ms: Option<u64>,
    /// Number of observed leader changes, over all tables.
    pub leader_changes: u64,
    /// Durations of the calls that ended too late, in milliseconds.
    pub late_ms: Vec<u64>,
}

/// The table to which the pulse writes.
pub(super) fn table() -> NewTable {
    NewTable::hash(TABLE, SHARDS)
}

impl Pulse {
    /// Starts the writes. The table must exist.
    pub(super) async fn start(access: &Access, clock: Stopwatch) -> Result<Pulse> {
        let options = Options { deadline: TIMEOUT, ..Options::default() };
        let client = access.client(options).await.context("the pulse cannot connect")?;
        let mut keys = BTreeMap::new();
        for number in 0..KEYS_MAX {
            let key = format!("beat-{number}");
            if let Some((shard, ..)) = client.locate(TABLE, key.as_bytes()) {
                keys.entry(shard.0).or_insert(key);
            }
        }
        anyhow::ensure!(keys.len() == SHARDS as usize, "the pulse found keys for only {} of its shards", keys.len());
        let (stop, stopped) = watch::channel(false);
        let state = Arc::new(Mutex::new(State::default()));
        let mut tasks = Vec::new();
        for (shard, key) in keys {
            tasks.push(tokio::spawn(beat(client.clone(), shard, key, clock, state.clone(), stopped.clone())));
        }
        tasks.push(tokio::spawn(look(client, state.clone(), stopped)));
        Ok(Pulse { state, stop, tasks })
    }

    /// Waits, at most `within`, until every shard has answered a write that began after `after_ns`. Returns whether all
    /// have.
    pub(super) async fn all_answer(&self, after_ns: u64, within: Duration) -> bool {
        let deadline = tokio::time::Instant::now() + within;
        while tokio::time::Instant::now() < deadline {
            if self.recovered(after_ns).is_some() {
                return true;
            }
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
        false
    }

    fn recovered(&self, after_ns: u64) -> Option<u64> {
        let state = self.state.lock().expect("no holder panics");
        recovered(&state, after_ns)
    }

    /// Stops the pulse and returns its measurements.
    pub(super) async fn end(self, healed_ns: u64) -> Measurements {
        self.stop.send_replace(true);
        for task in self.tasks {
            let _ = task.await;
        }
        let state = self.state.lock().expect("no holder panics");
        let late = (TIMEOUT + LATE).as_nanos() as u64;
        let all = state.beats.values().flatten();
        let late_ms = all.map(|beat| beat.end - beat.start).filter(|&took| took > late).map(ms).collect();
        Measurements {
            gaps_ms: state.beats.iter().map(|(&shard, beats)| (shard, ms(gap(beats)))).collect(),
            recovered_ms: recovered(&state, healed_ns).map(ms),
            leader_changes: state.leader_changes,
            late_ms,
        }
    }
}

fn ms(ns: u64) -> u64 {
    ns / 1_000_000
}

/// Time from `after_ns` until every shard had answered a write that began after it; `None` if some shard has not.
fn recovered(state: &State, after_ns: u64) -> Option<u64> {
    let first = |beats: &Vec<Beat>| beats.iter().find(|beat| beat.ok && beat.start >= after_ns).map(|beat| beat.end);
    let firsts: Option<Vec<u64>> = state.beats.values().map(first).collect();
    firsts?.into_iter().max().map(|last| last.saturating_sub(after_ns))
}

/// The longest time without an answered write, including the time after the last one.
fn gap(beats: &[Beat]) -> u64 {
    let Some((first, last)) = beats.first().zip(beats.last()) else { return 0 };
    let (mut since, mut longest) = (first.start, 0);
    for beat in beats.iter().filter(|beat| beat.ok) {
        longest = longest.max(beat.end.saturating_sub(since));
        since = beat.end;
    }
    longest.max(last.end.saturating_sub(since))
}

async fn beat(
    client: Client,
    shard: u64,
    key: String,
    clock: Stopwatch,
    state: Arc<Mutex<State>>,
    stopped: watch::Receiver<bool>,
) {
    let table = client.table(TABLE);
    let mut number = 0_u64;
    while !*stopped.borrow() {
        number += 1;
        let start = clock.now_ns();
        let ok = table.put(key.clone(), number.to_string()).await.is_ok();
        let beat = Beat { start, end: clock.now_ns(), ok };
        state.lock().expect("no holder panics").beats.entry(shard).or_default().push(beat);
        tokio::time::sleep(BETWEEN).await;
    }
}

/// Counts leader changes, over all tables.
async fn look(client: Client, state: Arc<Mutex<State>>, stopped: watch::Receiver<bool>) {
    let admin = client.admin().within(Duration::from_secs(2));
    let mut leaders = BTreeMap::new();
    while !*stopped.borrow() {
        if let Ok(tables) = admin.tables().await {
            for shard in tables.into_iter().flat_map(|table| table.shards) {
                let Some(leader) = shard.leader else { continue };
                let before = leaders.insert(shard.id, leader);
                if before.is_some_and(|before| before != leader) {
                    state.lock().expect("no holder panics").leader_changes += 1;
                }
            }
        }
        tokio::time::sleep(LOOK).await;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn beat(start: u64, end: u64, ok: bool) -> Beat {
        Beat { start, end, ok }
    }

    #[test]
    fn the_measured_gap_is_the_longest_time_without_a_successful_write() {
        assert_eq!(gap(&[beat(0, 1, true), beat(2, 3, false), beat(4, 9, true), beat(10, 11, true)]), 8);
        assert_eq!(gap(&[beat(0, 1, true), beat(2, 30, false)]), 29);
        assert_eq!(gap(&[beat(5, 30, false)]), 25, "no write was answered");
    }

    #[test]
    fn the_recovery_time_of_a_cluster_is_that_of_its_slowest_shard() {
        let mut state = State::default();
        state.beats.insert(1, vec![beat(0, 1, true), beat(10, 12, true)]);
        assert_eq!(recovered(&state, 10), Some(2));
        state.beats.insert(2, vec![beat(0, 20, true), beat(21, 25, true)]);
        assert_eq!(recovered(&state, 10), Some(15), "a write that began earlier does not count");
        state.beats.insert(3, vec![beat(11, 12, false)]);
        assert_eq!(recovered(&state, 10), None);
    }
}
