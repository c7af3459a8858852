//! A shop whose operator switches, promotes, backs up and restores, while buyers make transactions and names change.
//!
//! | file | job |
//! |---|---|
//! | `stage` | runs the clusters with their faults, and all actors |
//! | `buyer`, `renamer` | make purchases; take the name away from the table of carts |
//! | `runners` | runs, kills and freezes the runners of the mirror |
//! | `operator`, `takeovers`, `backups` | run commands, which are often killed and repeated |
//! | `auditor` | reads all tables at snapshots and cuts |
//! | `journal` | records what the actors have done and seen |
//! | `judge` | compares the journal with a naive replay of the purchases |

mod auditor;
mod backups;
mod buyer;
mod journal;
mod judge;
mod operator;
mod renamer;
mod runners;
pub mod stage;
mod takeovers;

use std::ops::Range;
use std::time::Duration;

use super::driver::{self, Batch};
use super::entropy::Random;
use super::names::CARTS;
use super::scenario::Scenario;

/// Each purchase adds 1 to a key of its own here, which shows whether it took effect, how often, and when.
pub const SALES: &str = "sales";
/// Each purchase overwrites or deletes an item here.
const STOCK: &str = "stock";
/// The tables of a new shop.
pub const TABLES: [&str; 3] = [SALES, STOCK, CARTS];
/// The key in [`CARTS`] that names the table's last purchase. The next purchase has it as a condition, so it determines
/// all rows of a table of carts, whatever has happened to its name.
const HEAD: &str = "head";

/// A piece of the operator's work.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Chore {
    /// Requests a switch, and sometimes cancels it.
    Switch,
    /// Promotes the mirror, and lets the old primary rejoin.
    Promote,
    /// Takes backups of a cluster, and restores them.
    Backup,
}

/// The choices about the shop that the seed determines.
#[derive(Clone, Debug)]
pub struct ShopPlan {
    /// The operator draws from these.
    pub chores: Vec<Chore>,
    /// Maximum pause between two purchases of a buyer.
    pub think: Duration,
    /// Maximum pause between two changes of a name.
    pub rename_pause: Duration,
    /// Maximum pause between two faults of runners.
    pub runner_pause: Duration,
    /// Whether the tables have owners, which must not hinder any chore. No value names one.
    pub has_owners: bool,
}

impl ShopPlan {
    /// Draws the plan of a seed.
    pub fn draw(random: &mut Random, chores: &[Chore]) -> ShopPlan {
        ShopPlan {
            chores: chores.to_vec(),
            think: Duration::from_millis(*random.pick(&[150, 400])),
            rename_pause: Duration::from_secs(*random.pick(&[4, 8, 20])),
            runner_pause: Duration::from_secs(*random.pick(&[6, 20])),
            has_owners: random.per_mille(300),
        }
    }

    fn has_mirror(&self) -> bool {
        self.chores.iter().any(|chore| matches!(chore, Chore::Switch | Chore::Promote))
    }
}

/// Runs these seeds, or those of `TRIVET_SEEDS`. The floors are given for 200 seeds.
fn passes(scenario: Scenario, seeds: Range<u64>, floors: &[(&str, u64)]) {
    let batch = Batch::of(driver::range("TRIVET_SEEDS").unwrap_or(seeds)).scenario(scenario).run();
    assert!(batch.failures.is_empty(), "{}", batch.report());
    println!("{}", batch.report());
    batch.floors(&[("purchases kept", 5_000), ("purchases repeated", 500), ("carts that lost their name", 100)]);
    batch.floors(floors);
}

#[test]
fn the_first_shop_keeps_all_promises() {
    let batch = Batch::of(0..1).scenario(Scenario::ShortDay).run();
    assert!(batch.failures.is_empty(), "{}", batch.report());
    for event in ["purchases kept", "cuts judged", "backups judged"] {
        assert!(batch.count(event) > 0, "no {event}:\n{}", batch.report());
    }
}

#[test]
#[ignore = "slice shop"]
fn a_mirror_keeps_its_promises_through_switches_and_promotions() {
    let floors = [
        ("cuts judged", 1_000),
        ("switches", 40),
        ("promotions", 100),
        ("lost purchases saved by a rejoin", 100),
        ("repeats refused by the other cluster", 40),
        ("runners killed", 100),
        ("commands killed", 50),
        ("backups of a mirror", 40),
    ];
    passes(Scenario::Mirror, 0..60, &floors);
}

#[test]
#[ignore = "slice shop"]
fn each_backup_restores_the_state_at_its_version() {
    let floors = [
        ("backups judged", 400),
        ("incremental backups", 200),
        ("restored moments judged", 40),
        ("carts replaced by a restore", 40),
        ("commands killed", 100),
    ];
    passes(Scenario::Backup, 0..60, &floors);
}

#[test]
#[ignore = "slice shop"]
fn a_healthy_cluster_survives_the_loss_of_a_zone() {
    let floors = [("losses of zones survived", 200), ("evacuations", 50), ("preferences changed", 50)];
    passes(Scenario::Zones, 0..60, &floors);
}
