//! Seeded sequences of writes, changes of tables, faults and takeovers, against a naive model.
//!
//! The model knows one state and nothing about a mirror. Each step changes the primary and the model. After
//! `mirror wait`, both clusters must show the model's state. A promotion takes the model back to the cut, and the file of
//! `mirror rejoin` must have exactly the difference.
//!
//! Every step can run in every state. The short tests follow scripts that contain each kind of step; their seeds choose
//! only tables and keys. `long` also draws the steps, and `TRIVET_SEED` selects one of its seeds.

mod disaster;
mod state;
mod tables;
mod writes;

use std::collections::{BTreeMap, BTreeSet};

use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};
use trivet_base::types::Timestamp;

use self::Side::{Mirror, Primary};
use self::Step::*;
use self::state::{State, Written};
use super::pair::{Pair, Region};
use crate::harness::eventually;

/// A table with a short history, which no step changes.
const QUIET: &str = "quiet";
/// A table that fits in neither one page nor one feed.
const LARGE: &str = "large";

#[derive(Clone, Copy, Debug)]
enum Side {
    Primary,
    Mirror,
}

#[derive(Clone, Copy, Debug)]
enum Step {
    Put,
    PutWithTtl,
    Delete,
    Expire,
    Transact,
    FillLarge,
    PutJob,
    WorkJobs,
    Create,
    Alter,
    Rename,
    Swap,
    Truncate,
    Restore,
    DropTable,
    CreateView,
    DropView,
    Split(Side),
    Merge(Side),
    CrashNode(Side),
    /// The runner stays down until a step waits for the mirror. So one cut contains all steps in between.
    StopRunner(Side),
    KillRunner(Side),
    Switch,
    /// Promotes the mirror, which never receives these steps, and lets the old primary rejoin.
    Lose(&'static [Step]),
    Check,
}

#[rustfmt::skip]
const FOLLOWING: &[Step] = &[
    Put, PutWithTtl, Delete, Transact, PutJob, CreateView, Check,
    Expire, Create, Alter, Rename, Put, WorkJobs, PutJob, Check,
    StopRunner(Mirror), Put, Swap, Transact, Split(Primary), FillLarge, Check,
    Split(Mirror), FillLarge, Merge(Primary), Merge(Mirror), Truncate, Put, Restore, Check,
    DropView, DropTable, Transact, KillRunner(Mirror), CrashNode(Primary), Put, CrashNode(Mirror), Delete,
];

#[rustfmt::skip]
const TAKEOVERS: &[Step] = &[
    CreateView, PutWithTtl, PutJob, StopRunner(Primary), Switch, WorkJobs, PutJob, Transact, Rename,
    Lose(&[Put, Delete, PutWithTtl, Transact, WorkJobs, PutJob]), WorkJobs, Create, Create,
    Lose(&[DropTable, Truncate, Rename, Alter, DropView, Create, CreateView, Put]),
    Switch, KillRunner(Primary), Transact, PutJob, WorkJobs,
];

struct Run {
    primary: Region,
    mirror: Region,
    state: State,
    random: StdRng,
    /// The last number that a name, an id or a value has got.
    numbers: u64,
    /// The writes since the last check.
    journal: Vec<Written>,
    /// The jobs that were put or acknowledged since the last check.
    changed_jobs: BTreeSet<String>,
    /// Whether the mirror will be promoted without the current step.
    is_cut_off: bool,
    /// The version of the quiet table's row in each cluster.
    quiet_versions: BTreeMap<&'static str, Timestamp>,
}

impl Run {
    /// Fills the primary, and then creates its mirror.
    async fn start(seed: u64, nodes: u64) -> Run {
        println!("seed {seed}");
        let Pair { east, west } = Pair::of(nodes).await;
        let mut run = Run {
            primary: east,
            mirror: west,
            state: State::default(),
            random: StdRng::seed_from_u64(seed),
            numbers: 0,
            journal: Vec::new(),
            changed_jobs: BTreeSet::new(),
            is_cut_off: false,
            quiet_versions: BTreeMap::new(),
        };
        run.create_table(QUIET, false, 1).await;
        for (name, is_hash) in [(LARGE, true), ("t-hash", true), ("t-range", false)] {
            run.create_table(name, is_hash, 3600).await;
        }
        run.steps(&[FillLarge, PutJob]).await;
        run.mirror.run("mirror create east").ok();
        run
    }

    async fn finish(mut self, steps: &[Step]) {
        self.steps(steps).await;
        self.check().await;
        self.mirror.run("mirror verify").ok();
    }

    async fn steps(&mut self, steps: &[Step]) {
        for &step in steps {
            println!("{step:?}, the primary is {}", self.primary.name);
            Box::pin(self.step(step)).await;
        }
    }

    async fn step(&mut self, step: Step) {
        match step {
            Put => self.put_some(None).await,
            PutWithTtl => self.put_some(Some(writes::LONG_TTL)).await,
            Delete => self.delete().await,
            Expire => self.expire().await,
            Transact => self.transact().await,
            FillLarge => self.fill_large().await,
            PutJob => self.put_job().await,
            WorkJobs => self.work_jobs().await,
            Create => _ = self.create().await,
            Alter => self.alter().await,
            Rename => self.rename().await,
            Swap => self.swap().await,
            Truncate => self.truncate().await,
            Restore => self.restore().await,
            DropTable => self.drop_table().await,
            CreateView => self.create_view().await,
            DropView => self.drop_view(),
            Split(side) => self.split(side).await,
            Merge(side) => self.merge(side).await,
            CrashNode(side) => {
                let node = self.choose(self.primary.cluster.ids()).expect("a node");
                self.region(side).cluster.crash(node);
                self.region(side).cluster.healthy().await;
            }
            StopRunner(side) => self.region(side).stop_runner(),
            KillRunner(side) => self.region(side).kill_runner(),
            Switch => self.switch().await,
            Lose(steps) => self.lose(steps).await,
            Check => self.check().await,
        }
    }

    fn region(&mut self, side: Side) -> &mut Region {
        match side {
            Primary => &mut self.primary,
            Mirror => &mut self.mirror,
        }
    }

    fn number(&mut self) -> u64 {
        self.numbers += 1;
        self.numbers
    }

    fn choose<T>(&mut self, mut items: Vec<T>) -> Option<T> {
        (!items.is_empty()).then(|| items.swap_remove(self.random.random_range(0..items.len())))
    }

    async fn catch_up(&mut self) {
        if !self.is_cut_off {
            tokio::join!(self.primary.start(), self.mirror.start());
            self.mirror.catch_up();
        }
    }

    async fn check(&mut self) {
        self.catch_up().await;
        for region in [&self.primary, &self.mirror] {
            self.state.assert_shown_by(region).await;
            let version = region.client.table(QUIET).get("k0").await.expect("read").body.expect("a row").timestamp;
            let first = *self.quiet_versions.entry(region.name).or_insert(version);
            assert_eq!(version, first, "{} has written a row again that never changed", region.name);
        }
        for name in self.state.tables.keys() {
            let refused = self.mirror.client.table(name.as_str()).put("k0", "{}").await.expect_err(name);
            assert!(!refused.kind().leaves_open(), "{name}: {refused}");
        }
        self.journal.clear();
        self.changed_jobs.clear();
    }

    async fn switch(&mut self) {
        self.catch_up().await;
        self.transact().await;
        self.mirror.switch().await;
        std::mem::swap(&mut self.primary, &mut self.mirror);
        self.state.assert_shown_by(&self.primary).await;
    }

    /// The shards of the large table, in the order of their keys.
    async fn shards(&mut self, side: Side) -> Vec<u64> {
        let mut shards = self.region(side).cluster.shards(LARGE).await;
        shards.sort_by(|one, other| one.start.cmp(&other.start));
        shards.iter().map(|shard| shard.id).collect()
    }

    async fn split(&mut self, side: Side) {
        let shards = self.shards(side).await;
        let shard = self.choose(shards).expect("a shard");
        self.change_shards(side, &format!("shard split {shard}")).await;
    }

    async fn merge(&mut self, side: Side) {
        if self.shards(side).await.len() == 1 {
            self.split(side).await;
        }
        let shards = self.shards(side).await;
        let both = self.choose(shards.windows(2).collect()).expect("two shards");
        self.change_shards(side, &format!("shard merge {} {} --wait 1m", both[0], both[1])).await;
    }

    /// Repeats a command, because a shard refuses it while it joins a carrier.
    async fn change_shards(&mut self, side: Side, line: &str) {
        let region = &*self.region(side);
        eventually(line, || async {
            let finished = region.run(line);
            if finished.code == 0 { Ok(()) } else { Err(finished) }
        })
        .await;
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice mirror"]
async fn a_mirror_follows_every_kind_of_change() {
    Run::start(1, 1).await.finish(FOLLOWING).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice mirror"]
async fn takeovers_lose_only_what_the_file_of_the_rejoin_has() {
    Run::start(2, 1).await.finish(TAKEOVERS).await;
}

mod long {
    use super::*;

    const STEPS: usize = 40;
    const FURTHER: &[Step] =
        &[Lose(&[]), Lose(&[Swap, Transact]), Lose(&[Restore, Put]), Lose(&[Split(Primary), FillLarge, Merge(Mirror)])];

    /// Every fourth seed has clusters of three nodes.
    #[tokio::test(flavor = "multi_thread")]
    #[ignore = "long"]
    async fn random_sequences_agree_with_the_model() {
        let chosen = std::env::var("TRIVET_SEED").map(|seed| seed.parse::<u64>().expect("TRIVET_SEED is a number"));
        for seed in chosen.map_or(1..=u64::from(crate::harness::rounds(12)), |seed| seed..=seed) {
            let mut run = Run::start(seed, if seed.is_multiple_of(4) { 3 } else { 1 }).await;
            run.check().await;
            let kinds = [FOLLOWING, TAKEOVERS, FURTHER].concat();
            let steps: Vec<Step> = (0..STEPS).filter_map(|_| run.choose(kinds.clone())).collect();
            run.finish(&steps).await;
        }
    }
}
