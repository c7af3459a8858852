//! A table with an owner. A read of one person's rows in a view must be as fresh as if it had asked every shard.
//!
//! Orders name a buyer and a seller. One of the two fields is the owner, so its views are local and the others global.
//! The model knows nothing of owners, notices or shards.
//!
//! | file | job |
//! |---|---|
//! | `stage` | runs the cluster with its faults, and all actors |
//! | `schema` | the people, the keys of their orders, and the views |
//! | `writer` | changes orders at home and foreign ones in every way, and stalls the workers of single shards |
//! | `reader` | reads the views at every level, and single orders |
//! | `operator` | changes the owner; creates, pauses, renames, replaces and resets views |
//! | `journal`, `judge` | record the calls, and compare them with the versions of the orders |
//! | `at_rest` | checks the views, the notices and the family after the last write |

mod at_rest;
mod journal;
mod judge;
mod operator;
mod reader;
mod schema;
pub mod stage;
mod writer;

use std::time::Duration;

pub use self::operator::OwnerChore;
pub use self::schema::OrderView;
use self::schema::{ORDERS, PAYMENTS};
pub use self::writer::WriteKind;
use super::driver::{self, Batch};
use super::entropy::Random;
use super::scenario::Scenario;

/// The choices about owners that the seed determines.
#[derive(Clone, Debug)]
pub struct OwnerPlan {
    /// Number of shards with which each table and view begins.
    pub shards: u32,
    /// The views that exist before the first write.
    pub views: Vec<OrderView>,
    /// Whether the orders get their owner only while clients write and faults strike.
    pub is_owned_late: bool,
    /// The operator does each of these once, during the faults.
    pub chores: Vec<OwnerChore>,
    /// The writers draw from these.
    pub writes: Vec<WriteKind>,
    /// How many of a thousand writes make a foreign row. If they are many, one's notice hides that another has none.
    pub foreign_per_mille: u64,
    /// Whether bad documents stop the workers of single shards for seconds.
    pub has_stalls: bool,
    /// Whether each write also changes a payment in another Raft group, and so needs two phases.
    pub has_payments_apart: bool,
    /// Maximum pause between two writes of a writer.
    pub think: Duration,
}

impl OwnerPlan {
    /// Draws the plan of a seed. Most lack a view, which keeps them cheap.
    pub fn draw(random: &mut Random) -> OwnerPlan {
        let further = [OrderView::BuyerTotals, OrderView::BySeller].into_iter().filter(|_| random.per_mille(500));
        let views = [OrderView::ByBuyer].into_iter().chain(further).collect();

        OwnerPlan {
            shards: *random.pick(&[1, 2, 2, 2, 3]),
            views,
            is_owned_late: random.per_mille(200),
            chores: (0..random.below(3)).map(|_| *random.pick(&OwnerChore::ALL)).collect(),
            writes: WriteKind::ALL.to_vec(),
            foreign_per_mille: *random.pick(&[60, 200, 600]),
            has_stalls: random.per_mille(300),
            has_payments_apart: false,
            think: Duration::from_millis(*random.pick(&[200, 500])),
        }
    }

    /// One local view of two shards, with puts and deletions, and without chores.
    pub fn simple() -> OwnerPlan {
        OwnerPlan {
            shards: 2,
            views: vec![OrderView::ByBuyer],
            is_owned_late: false,
            chores: Vec::new(),
            writes: vec![WriteKind::Put, WriteKind::Put, WriteKind::Delete],
            foreign_per_mille: 400,
            has_stalls: false,
            has_payments_apart: false,
            think: Duration::from_millis(400),
        }
    }

    /// Whether all writes must be transactions. The version of a plain write carries its outcome, which keeps the
    /// history for longer than a run lasts.
    fn trims_history(&self) -> bool {
        self.chores.contains(&OwnerChore::TrimHistory)
    }

    /// Chooses a table or a view whose shards are to change.
    pub fn draw_table(&self, random: &mut Random) -> &'static str {
        match random.below(10) {
            0..6 => ORDERS,
            6 => PAYMENTS,
            _ => random.pick(&self.views).name(),
        }
    }
}

/// Minimum number of each event in 200 seeds.
const FLOORS: &[(&str, u64)] = &[
    ("local reads under faults", 5_000),
    ("notices", 500),
    ("lists judged", 10_000),
    ("totals judged", 2_000),
    ("linearizable answers", 5_000),
    ("answers for a token", 2_000),
    ("answers with a maximum age", 2_000),
    ("answers of non-leaders", 6_000),
    ("orders changed by Batch", 300),
    ("orders changed by Expiring", 300),
    ("orders changed by Patch", 250),
    ("orders changed by Rollback", 300),
    ("transactions in one log entry", 100),
    ("transactions with two phases decided", 800),
    ("stalls of workers", 30),
    ("workers that reset their views", 4),
    ("splits", 80),
    ("merges", 40),
    ("moves", 15),
    ("families found together", 50),
];

#[test]
fn the_first_owners_keep_all_promises() {
    let batch = Batch::of(0..1).scenario(Scenario::CalmOwners).run();
    assert!(batch.failures.is_empty(), "{}", batch.report());
    for event in ["local reads under faults", "notices", "lists judged"] {
        assert!(batch.count(event) > 0, "no {event}:\n{}", batch.report());
    }
}

/// `TRIVET_SEEDS` selects other seeds.
#[test]
#[ignore = "slice simulation"]
fn a_local_view_is_as_fresh_as_a_global_one() {
    let batch = Batch::of(driver::range("TRIVET_SEEDS").unwrap_or(0..100)).scenario(Scenario::Owners).run();
    assert!(batch.failures.is_empty(), "{}", batch.report());
    println!("{}", batch.report());
    batch.floors(FLOORS);
    for chore in OwnerChore::ALL {
        batch.floors(&[(&format!("chores of the kind {chore:?}"), 8)]);
    }
}

/// `TRIVET_SEEDS` selects other seeds.
#[test]
#[ignore = "slice simulation"]
fn a_view_whose_rows_are_written_with_their_source_is_exact_and_fresh() {
    let batch = Batch::of(driver::range("TRIVET_SEEDS").unwrap_or(0..40)).scenario(Scenario::AttachedEffects).run();
    assert!(batch.failures.is_empty(), "{}", batch.report());
    println!("{}", batch.report());
    batch.floors(&[("attached effects under faults", 5_000), ("local reads under faults", 5_000)]);
}

/// `TRIVET_SEEDS` selects other seeds.
#[test]
#[ignore = "slice simulation"]
fn a_view_whose_rows_are_written_with_the_decisions_of_transactions_is_exact_and_fresh() {
    let batch = Batch::of(driver::range("TRIVET_SEEDS").unwrap_or(0..20)).scenario(Scenario::AttachedDecisions).run();
    assert!(batch.failures.is_empty(), "{}", batch.report());
    println!("{}", batch.report());
    batch.floors(&[("attached effects under faults", 1_000), ("transactions with two phases decided", 1_000)]);
}
