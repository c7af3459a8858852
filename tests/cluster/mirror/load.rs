//! Cuts, switches and a promotion while clients write.
//!
//! Each transaction adds a receipt with a new key to one table, and counts it in another. So a torn, lost or doubled
//! transaction shows in the rows.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use tokio::task::JoinSet;
use trivet_base::types::Timestamp;
use trivet_client::Client;

use super::cuts::{Cut, assert_same, content};
use super::pair::{Pair, Region};
use crate::harness::{eventually, rounds};

const TABLES: [&str; 2] = ["receipts", "counts"];
const WRITERS: usize = 4;
/// The writers continue until the test has this many cuts to compare.
const CUTS_MIN: usize = 5;
/// Pause between the transactions of a writer. It keeps the tables small enough to compare each cut.
const PAUSE: Duration = Duration::from_millis(10);

#[derive(Default)]
struct Outcomes {
    acknowledged: BTreeSet<String>,
    unknown: BTreeSet<String>,
    /// The newest acknowledged version.
    newest: Timestamp,
    is_stopping: bool,
}

/// Writers that try the next cluster after each failure.
struct Load {
    outcomes: Arc<Mutex<Outcomes>>,
    writers: JoinSet<()>,
}

impl Load {
    fn start(regions: &[&Region]) -> Load {
        let outcomes = Arc::<Mutex<Outcomes>>::default();
        let clients: Vec<Client> = regions.iter().map(|region| region.client.clone()).collect();
        let writers = (0..WRITERS).map(|writer| write(writer, clients.clone(), outcomes.clone())).collect();
        Load { outcomes, writers }
    }

    /// Waits for further acknowledged transactions, and returns the newest version.
    async fn progress(&self) -> Timestamp {
        let wanted = self.outcomes.lock().acknowledged.len() + 5 * WRITERS;
        eventually("the writers commit", || async {
            let outcomes = self.outcomes.lock();
            if outcomes.acknowledged.len() >= wanted { Ok(outcomes.newest) } else { Err(outcomes.acknowledged.len()) }
        })
        .await
    }

    async fn finish(self) -> Outcomes {
        self.outcomes.lock().is_stopping = true;
        self.writers.join_all().await;
        std::mem::take(&mut *self.outcomes.lock())
    }
}

async fn write(writer: usize, mut clients: Vec<Client>, outcomes: Arc<Mutex<Outcomes>>) {
    let (mut sequence, mut last) = (0, Timestamp::ZERO);
    while !outcomes.lock().is_stopping {
        sequence += 1;
        let key = format!("{writer}/{sequence}");
        let committed = clients[0].transact(|tx| {
            tx.put("receipts", key.clone(), "paid");
            tx.increment("counts", writer.to_string(), 1);
            async { Ok(()) }
        });
        match committed.await {
            Ok(committed) => {
                assert!(committed.version > last, "{key} has an earlier version than the writer's last receipt");
                last = committed.version;
                let mut outcomes = outcomes.lock();
                outcomes.newest = outcomes.newest.max(last);
                outcomes.acknowledged.insert(key);
            }
            Err(error) => {
                outcomes.lock().unknown.extend(error.kind().leaves_open().then_some(key));
                clients.rotate_left(1);
            }
        }
        tokio::time::sleep(PAUSE).await;
    }
}

async fn mirrored(nodes: u64) -> Pair {
    let pair = Pair::of(nodes).await;
    pair.east.run("table create receipts --hash --shards 2").ok();
    pair.east.run("table create counts --range --split 2").ok();
    pair.mirror();
    pair
}

async fn counted(region: &Region, at: Option<Timestamp>) -> usize {
    content(region, "counts", at).await.values().map(|(count, _)| count.parse::<usize>().expect("a count")).sum()
}

/// The receipts in a snapshot, which must have only whole transactions.
async fn receipts(region: &Region) -> BTreeSet<String> {
    let at = Some(region.client.snapshot(&TABLES).await.expect("a snapshot"));
    let receipts = content(region, "receipts", at).await;
    assert_eq!(receipts.len(), counted(region, at).await, "receipts and counts in {} at {at:?}", region.name);
    receipts.into_keys().collect()
}

/// Collects cuts until one has writes that began after this call. Ordinary reads must lie between two cuts.
async fn observe(pair: &Pair, load: &Load, cuts: &mut Vec<Cut>) {
    let until = load.progress().await;
    let mut before = Cut::after(&pair.west, Timestamp::ZERO).await;
    cuts.push(before);
    while before.source < until {
        let next = Cut::after(&pair.west, before.source).await;
        let read = counted(&pair.west, None).await;
        before = Cut::after(&pair.west, Timestamp::ZERO).await;
        let allowed = counted(&pair.east, Some(next.source)).await..=counted(&pair.east, Some(before.source)).await;
        assert!(allowed.contains(&read), "the mirror counts {read} between cuts with {allowed:?}");
        receipts(&pair.west).await;
        cuts.extend([next, before]);
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice mirror"]
async fn every_cut_equals_the_primary_although_nodes_and_the_runner_are_killed() {
    let mut pair = mirrored(3).await;
    let load = Load::start(&[&pair.east]);
    let mut cuts = Vec::new();
    observe(&pair, &load, &mut cuts).await;
    for _ in 0..rounds(1) {
        // The leaders of the rows die first, then the leaders of the cut's table together with the runner.
        for table in ["counts", "trivet.links"] {
            for region in [&mut pair.east, &mut pair.west] {
                let (leader, _) = region.cluster.leader(table, "0").await;
                region.cluster.kill(leader);
            }
            if table == "trivet.links" {
                pair.west.kill_runner();
                pair.west.start_runner().await;
            }
            observe(&pair, &load, &mut cuts).await;
            tokio::join!(pair.east.start(), pair.west.start());
            observe(&pair, &load, &mut cuts).await;
        }
    }
    cuts.dedup();
    while cuts.len() < CUTS_MIN {
        let newest = cuts.last().expect("a cut").source;
        cuts.push(Cut::after(&pair.west, newest).await);
    }

    // The runner still feeds when the promotion begins.
    let Pair { east, west } = &pair;
    let last = Cut::promote(west);
    load.finish().await;
    cuts.push(last);
    cuts.dedup();
    assert!(cuts.is_sorted_by(|one, next| one.source <= next.source && one.local <= next.local), "{cuts:?}");
    for table in TABLES {
        for cut in &cuts {
            let expected = content(east, table, Some(cut.source)).await;
            assert_same(&content(west, table, Some(cut.local)).await, &expected, &format!("{table} at {cut:?}"));
        }
        assert_same(&content(west, table, None).await, &content(east, table, Some(last.source)).await, table);
    }
}

async fn switch_under_load(nodes: u64, times: u32) {
    let Pair { east, west } = mirrored(nodes).await;
    let load = Load::start(&[&east, &west]);
    load.progress().await;
    for _ in 0..times {
        for (old, new) in [(&east, &west), (&west, &east)] {
            new.switch().await;
            let acknowledged = load.outcomes.lock().acknowledged.clone();
            assert_eq!(acknowledged.difference(&receipts(new).await).next(), None, "lost in {}", new.name);
            old.client.table("receipts").put("late", "paid").await.expect_err("the old primary refuses writes");
            load.progress().await;
        }
    }
    let Outcomes { acknowledged, unknown, .. } = load.finish().await;
    west.catch_up();
    let found = receipts(&east).await;
    assert_eq!(acknowledged.difference(&found).next(), None, "an acknowledged transaction is lost");
    assert_eq!(found.difference(&acknowledged).find(|key| !unknown.contains(*key)), None, "a refusal had an effect");
    assert_eq!(receipts(&west).await, found);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice mirror"]
async fn a_switch_there_and_back_loses_no_write() {
    switch_under_load(1, rounds(1)).await;
}

mod long {
    #[tokio::test(flavor = "multi_thread")]
    #[ignore = "slice mirror"]
    async fn twenty_switches_between_clusters_of_three_nodes_lose_no_write() {
        super::switch_under_load(3, 10).await;
    }
}
