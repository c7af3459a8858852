//! Each change takes effect once while databases, runners and nodes fail, and shards split and merge.
//!
//! No sweep follows the first copy, because it would repair what the link has lost.

use std::time::Duration;

use rand::rngs::SmallRng;
use rand::seq::{IndexedRandom, SliceRandom};
use rand::{RngExt, SeedableRng};
use rustix::process::Signal;
use trivet_base::types::{ScanBounds, Timestamp};

use super::shop::{Case, Shop, together};
use super::writers::{Writers, assert_histories_rise, delete_shared_rows, fill};
use crate::harness::HEALTHY_WITHIN;
use crate::links::servers::Engine;
use crate::links::site::in_parallel;

const CASE: &str = "orders";
/// The rows of each table: more than one chunk.
const ROWS: u64 = 5_000;
/// The number of transactions that each fault lasts at least.
const TRANSACTIONS: u64 = 10;
/// Pause between two checks whether the copy has begun.
const LOOK_EVERY: Duration = Duration::from_millis(2);

#[derive(Clone, Copy, Debug)]
enum Fault {
    KillDatabases,
    KillNode,
    Reshard,
}

struct Run {
    shop: Shop,
    writers: Writers,
    random: SmallRng,
}

impl Run {
    /// Creates the links, and kills their runner as soon as a row has arrived.
    async fn interrupt_copy(&mut self) {
        let (site, cases) = (&self.shop.site, self.shop.cases(CASE));
        let Case { client, name, .. } = cases.choose(&mut self.random).expect("a case");
        let table = client.beyond_cut().table(name.as_str()).within(HEALTHY_WITHIN);
        // The links start together, when the runner continues. `link create` would wait for each start.
        site.signal("first", Signal::STOP);
        for case in &cases {
            let file: toml::Table = case.definition().parse().expect("TOML");
            let link = file["links"][&case.name].clone().try_into().expect("a definition");
            case.client.admin().create_link(&case.name, &link).await.expect("created");
        }
        site.signal("first", Signal::CONT);
        let begun = async {
            // Only the copy brings a row that no writer has changed.
            let is_copied = |value: &[u8]| String::from_utf8_lossy(value).contains("\"n\":0,");
            let scan = || table.scan(ScanBounds::All).limit(10).collect();
            while !scan().await.expect("scanned").iter().filter_map(|row| row.value.as_deref()).any(is_copied) {
                tokio::time::sleep(LOOK_EVERY).await;
            }
        };
        tokio::time::timeout(HEALTHY_WITHIN, begun).await.expect("the copy begins");
        self.shop.site.end_runner("first", Signal::KILL);
        println!("  the runner was killed at {:?} of {} rows", table.count(ScanBounds::All).await, 4 * ROWS);
    }

    /// Causes each fault once, in a random order.
    async fn cause_faults(&mut self) {
        let mut faults = [Fault::KillDatabases, Fault::KillNode, Fault::Reshard];
        faults.shuffle(&mut self.random);
        for fault in faults {
            println!("  {fault:?}");
            let choice = self.random.random_range(0..2);
            match fault {
                Fault::KillDatabases => together(self.shop.servers.iter_mut().map(|pair| pair[choice].restart())),
                Fault::KillNode => self.kill_leader().await,
                Fault::Reshard => {
                    together(self.shop.cases(CASE).iter().map(|case| reshard(case, &self.writers, choice)))
                }
            }
            self.writers.advance(TRANSACTIONS).await;
        }
    }

    async fn kill_leader(&mut self) {
        let table = self.shop.cases(CASE).choose(&mut self.random).expect("a case").name.clone();
        let cluster = &mut self.shop.site.cluster;
        let (leader, _) = cluster.leader(&table, "eu-0").await;
        cluster.kill(leader);
        self.writers.advance(TRANSACTIONS).await;
        cluster.start(leader);
        cluster.healthy().await;
    }

    fn wait(&self) {
        in_parallel(self.shop.cases(CASE), |case| drop(case.site.wait(&case.name).ok()));
    }

    /// The runner continues with old changes in its memory, after its successor has applied newer ones.
    async fn freeze_runner(&mut self) {
        self.shop.site.signal("second", Signal::STOP);
        self.shop.site.start_runner("third").await;
        self.writers.advance(TRANSACTIONS).await;
        self.wait();
        self.shop.site.signal("second", Signal::CONT);
        self.writers.advance(TRANSACTIONS).await;
    }
}

/// Splits one of the two shards, and merges a part of it with the other one.
async fn reshard(case: &Case<'_>, writers: &Writers, split: usize) {
    let ids = case.site.shard_ids(&case.name).await;
    case.run(&format!("shard split {}", ids[split])).ok();
    writers.advance(TRANSACTIONS).await;
    let ids = case.site.shard_ids(&case.name).await;
    case.run(&format!("shard merge {} {} --wait 60s", ids[1 - split], ids[2 - split])).ok();
}

pub async fn run_seed(engines: &[Engine], seed: u64) {
    let Some(shop) = Shop::start(3, engines, &[CASE]).await else { return };
    println!("  seed {seed}");
    // Only the test changes the shards.
    shop.site.run("cluster pause").ok();
    let (mut random, cases) = (SmallRng::seed_from_u64(seed), shop.cases(CASE));
    together(cases.iter().map(|case| fill(case, ROWS)));
    let tables: Vec<&str> = cases.iter().map(|case| case.name.as_str()).collect();
    let empty: Timestamp = cases[0].client.snapshot(&tables).await.expect("a snapshot");
    let writers = Writers::start(&cases, ROWS, true, random.random());

    let mut run = Run { shop, writers, random };
    run.interrupt_copy().await;
    run.shop.site.start_runner("second").await;
    run.cause_faults().await;
    run.wait();
    run.cause_faults().await;
    run.wait();
    run.freeze_runner().await;

    let Run { shop, writers, .. } = run;
    writers.finish().await;
    together(shop.cases(CASE).into_iter().map(|case| async move {
        for server in 0..2 {
            case.sql(server, &delete_shared_rows(&case.name)).await;
        }
        case.assert_equal().await;
        assert_histories_rise(&case, empty).await;
        case.assert_verified([0; 3]);
        assert_eq!(case.site.describe(&case.name)["mismatches"], 0, "{} needs no repair", case.name);
    }));
    shop.assert_hides_secrets(CASE);
}
