//! Two links deliver every version while runners, nodes and the receiver fail, and shards split and merge.
//!
//! A sweep repairs what a link has lost, so equal contents at the end prove too little. The test therefore looks for
//! each acknowledged version before it requests a sweep, and again at the end.

use std::collections::HashMap;

use rand::rngs::SmallRng;
use rand::seq::SliceRandom;
use rand::{RngExt, SeedableRng};
use rustix::process::Signal;
use trivet_base::types::{Row, Timestamp};

use super::receiver::{FAILURES, State};
use super::records::{Record, assert_same, content, sweeps};
use super::site::{FILES, HOOK, LINKS, Site, in_parallel};
use super::writers::Writers;
use crate::harness::Cluster;

const KEYS: usize = 2_000;
const SHARDS: u32 = 4;
/// The number of writes that each fault lasts at least.
const WRITES: usize = 50;

#[derive(Clone, Copy, Debug)]
enum Fault {
    KillNode,
    Reshard,
    Pause,
    Sweep,
}

struct Run {
    site: Site,
    writers: Writers,
    random: SmallRng,
}

impl Run {
    async fn both_run_on(&self, runner: &str) {
        for link in LINKS {
            self.site.described(link, &format!("{runner} runs {link}"), |found| found["runner"] == runner).await;
        }
    }

    async fn kill_runner_in_first_sweep(&mut self) {
        self.site.receiver.state().capacity = Some(KEYS / 2);
        self.site.create(&format!("{HOOK}{FILES}")).ok();
        self.site.received("half of the sweep arrives", State::is_full).await;
        for link in LINKS {
            self.site.described(link, "the runner saves a position", |found| found["rows"] != 0).await;
        }
        self.both_run_on("first").await;
        self.site.start_runner("second").await;
        self.site.end_runner("first", Signal::KILL);
        self.reshard().await;
        assert_eq!(sweeps(&self.site.records("hook")), [], "the sweep was interrupted");
        self.site.receiver.state().capacity = None;
        self.both_run_on("second").await;
        self.assert_complete();
    }

    /// The runner continues with old records in its memory, after its successor has delivered newer ones.
    async fn freeze_runner(&mut self) {
        self.site.start_runner("third").await;
        self.site.signal("second", Signal::STOP);
        self.reshard().await;
        self.both_run_on("third").await;
        self.assert_complete();
        self.site.signal("second", Signal::CONT);
    }

    /// Splits a shard, and merges two.
    async fn reshard(&mut self) {
        let before = self.site.shard_ids("t").await;
        self.site.run(&format!("shard split {}", before[self.random.random_range(0..before.len())])).ok();
        self.writers.advance(WRITES).await;
        let (ids, left) = (self.site.shard_ids("t").await, self.random.random_range(0..before.len()));
        assert_eq!(ids.len(), before.len() + 1, "a shard was split");
        self.site.run(&format!("shard merge {} {} --wait 60s", ids[left], ids[left + 1])).ok();
        assert_eq!(self.site.shard_ids("t").await.len(), before.len(), "two shards were merged");
    }

    fn command_both(&self, verb: &str) {
        in_parallel(LINKS, |link| drop(self.site.run(&format!("link {verb} {link}")).ok()));
    }

    /// Requests sweeps, and waits until their start is saved. The next fault then causes no further sweep.
    async fn begin_sweeps(&self) {
        self.command_both("sweep");
        for link in LINKS {
            let rows = self.site.describe(link)["rows"].clone();
            self.site.described(link, "the sweep begins", |found| found["rows"] != rows).await;
        }
    }

    async fn cause(&mut self, fault: Fault) {
        match fault {
            Fault::KillNode => {
                let table = if self.random.random() { "t" } else { "trivet.links" };
                let (leader, _) = self.site.cluster.leader(table, "key-1").await;
                self.site.cluster.kill(leader);
                self.writers.advance(WRITES).await;
                self.assert_complete();
                self.site.cluster.start(leader);
                self.site.cluster.healthy().await;
            }
            Fault::Reshard => self.reshard().await,
            Fault::Pause => {
                self.command_both("pause");
                assert_eq!(LINKS.map(|link| self.site.describe(link)["state"].clone()), ["paused"; 2]);
                self.writers.advance(WRITES).await;
                self.command_both("resume");
            }
            Fault::Sweep => {
                self.assert_complete();
                self.begin_sweeps().await;
            }
        }
    }

    fn assert_complete(&self) {
        let written = self.writers.written();
        in_parallel(LINKS, |link| {
            self.site.wait(link).ok();
            assert_has_changes(link, &self.site.records(link), &written);
        });
    }
}

fn by_version<'a>(rows: impl Iterator<Item = &'a Row>) -> HashMap<(&'a [u8], Timestamp), &'a Row> {
    rows.map(|row| ((&row.key[..], row.timestamp), row)).collect()
}

/// The records contain every write after the last sweep.
fn assert_has_changes(link: &str, records: &[Record], written: &[Row]) {
    let swept = sweeps(records).pop().expect("a sweep has ended");
    let sent = by_version(records.iter().filter_map(Record::row));
    let changes = by_version(written.iter().filter(|row| row.timestamp > swept));
    assert!(!changes.is_empty(), "{link}: no write follows the sweep");
    for (version, row) in &changes {
        assert_eq!(sent.get(version), Some(row), "{link} lacks a version");
    }
}

/// Each sweep equals the table at its version, and each other record equals a write.
fn assert_invents_nothing(link: &str, records: &[Record], written: &[Row]) {
    let rows = || records.iter().filter_map(Record::row);
    for version in sweeps(records) {
        let expected = content(written.iter().filter(|row| row.timestamp <= version));
        let found = content(rows().filter(|row| row.timestamp == version));
        assert_same(&found, &expected, &format!("{link}, sweep at {version}"));
    }
    let markers: Vec<&Record> = records.iter().filter(|record| record.row().is_none()).collect();
    let writes = by_version(written.iter());
    for row in rows().filter(|row| !markers.contains(&&Record::SweepBegin(row.timestamp))) {
        assert_eq!(writes.get(&(&row.key[..], row.timestamp)), Some(&row), "{link} has invented a version");
    }
}

pub async fn run_seed(seed: u64) {
    let site = Site::on(Cluster::of(3).await, SHARDS).await;
    // Only the test changes the shards.
    site.run("cluster pause").ok();
    let mut random = SmallRng::seed_from_u64(seed);
    site.receiver.state().random = Some(SmallRng::seed_from_u64(random.random()));
    let writers = Writers::start(&site.cluster, KEYS, random.random()).await;
    let mut faults = [Fault::KillNode, Fault::Reshard, Fault::Pause, Fault::Sweep];
    faults.shuffle(&mut random);
    println!("  seed {seed}");

    let mut run = Run { site, writers, random };
    run.kill_runner_in_first_sweep().await;
    run.freeze_runner().await;
    for fault in faults {
        println!("  {fault:?}");
        run.cause(fault).await;
        run.writers.advance(WRITES).await;
    }
    // The runner that was frozen still works.
    run.site.end_runner("third", Signal::TERM);
    run.both_run_on("second").await;
    let Run { site, writers, .. } = run;
    site.received("each failure happens", |state| FAILURES.iter().all(|one| state.replies.contains_key(one))).await;
    writers.advance(WRITES).await;

    let written = writers.finish().await;
    for link in LINKS {
        site.assert_delivered(link).await;
        let records = site.records(link);
        assert_eq!(sweeps(&records).len(), 2, "{link} sweeps at its start and on request");
        assert_has_changes(link, &records, &written);
        assert_invents_nothing(link, &records, &written);
    }
    let rows = site.records("files").iter().filter_map(Record::row).count();
    assert_eq!(site.describe("files")["rows"], rows, "the status counts each row once");
    println!("  {} writes, replies: {:?}", written.len(), site.receiver.state().replies);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn a_webhook_and_files_get_every_version_under_faults() {
    run_seed(0).await;
}
