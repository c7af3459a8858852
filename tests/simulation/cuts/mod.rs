//! Views with cuts over a normalised shop. Every answer must equal the tables at its cut.
//!
//! | file | job |
//! |---|---|
//! | `stage` | runs the cluster with its faults, and all actors |
//! | `definitions`, `naive` | the views, and their rows as nested loops compute them |
//! | `writer`, `reader` | change orders, lines, users and products in transactions; read the views in every way |
//! | `operator` | pauses, renames, replaces, damages and repairs views, and trims the history that they need |
//! | `stores` | reads cuts and versions from the nodes' disks |
//! | `journal`, `judge` | record the answers, and compare them with the model |
//! | `at_rest` | checks the views after the last write |

mod at_rest;
mod definitions;
mod journal;
mod judge;
mod naive;
mod operator;
mod reader;
pub mod stage;
pub mod stores;
mod writer;

use std::time::Duration;

pub use self::definitions::ShopView;
use self::operator::ViewChore;
use super::driver::{self, Batch};
use super::entropy::Random;
use super::scenario::Scenario;

const ORDERS: &str = "orders";
/// The table with the lines of the orders.
pub const LINES: &str = "lines";
const USERS: &str = "users";
const PRODUCTS: &str = "products";

/// The number of keys of a table. They are few, so that changes collide.
fn size_of_table(table: &str) -> u64 {
    match table {
        ORDERS => 5,
        LINES => 14,
        USERS => 4,
        _ => 3,
    }
}

/// The key of a row, such as `o3`.
fn key_of(table: &str, number: u64) -> String {
    format!("{}{number}", &table[..1])
}

/// The choices about views with cuts that the seed determines.
#[derive(Clone, Debug)]
pub struct CutPlan {
    /// The views of this run.
    pub views: Vec<ShopView>,
    /// Number of shards with which the table of lines begins. The other tables begin with one.
    pub line_shards: u32,
    /// Number of shards with which each view begins.
    pub view_shards: u32,
    /// Whether the views are created while clients write and faults strike.
    pub is_created_late: bool,
    /// The operator does each of these once, during the faults.
    pub chores: Vec<ViewChore>,
    /// Whether a view is also damaged and repaired after the last write.
    pub is_damaged_at_rest: bool,
    /// Maximum pause between two transactions of a writer.
    pub think: Duration,
}

impl CutPlan {
    /// Draws the plan of a seed. Most have one view, which keeps them cheap.
    pub fn draw(random: &mut Random) -> CutPlan {
        let mut views = vec![*random.pick(&ShopView::ALL)];
        views.extend(random.per_mille(150).then(|| *random.pick(&ShopView::ALL)));
        views.dedup();

        CutPlan {
            views,
            line_shards: *random.pick(&[1, 2]),
            view_shards: *random.pick(&[1, 2, 2, 3]),
            is_created_late: random.per_mille(200),
            chores: (0..random.below(3)).map(|_| *random.pick(&ViewChore::ALL)).collect(),
            is_damaged_at_rest: random.per_mille(300),
            think: Duration::from_millis(*random.pick(&[150, 400, 800])),
        }
    }

    /// One view of two shards, without chores.
    pub fn of(view: ShopView) -> CutPlan {
        CutPlan {
            views: vec![view],
            line_shards: 2,
            view_shards: 2,
            is_created_late: false,
            chores: Vec::new(),
            is_damaged_at_rest: false,
            think: Duration::from_millis(150),
        }
    }

    /// The tables that the views need.
    fn tables(&self) -> Vec<&'static str> {
        let is_needed = |table: &&str| self.views.iter().any(|view| view.tables().contains(table));
        [ORDERS, LINES, USERS, PRODUCTS].into_iter().filter(is_needed).collect()
    }

    /// Chooses a view or a table whose shards are to change.
    pub fn draw_table(&self, random: &mut Random) -> &'static str {
        if random.per_mille(600) { random.pick(&self.views).name() } else { random.pick::<&str>(&self.tables()) }
    }
}

/// Minimum number of each event in 200 seeds.
const FLOORS: &[(&str, u64)] = &[
    ("answers judged at their cuts", 10_000),
    ("linearizable answers", 1_500),
    ("answers for a token", 1_200),
    ("answers with a maximum age", 1_000),
    ("answers about the past", 1_500),
    ("answers of non-leaders", 5_000),
    ("cuts of views", 2_000),
    ("drivers struck during a round", 60),
    ("splits", 70),
    ("merges", 30),
    ("shards that joined a carrier", 60),
    ("rows with a time to live", 500),
    ("rows of steps damaged", 10),
    ("damaged views repaired", 30),
    ("views that derived all rows again", 2),
    ("views paused and resumed", 6),
    ("views and their tables renamed", 6),
    ("views with cuts replaced", 6),
    ("idle views watched", 40),
    ("views of emptied tables found empty", 40),
];

/// `TRIVET_SEEDS` selects other seeds.
#[test]
#[ignore = "slice simulation"]
fn every_answer_of_a_view_equals_the_tables_at_its_cut() {
    let batch = Batch::of(driver::range("TRIVET_SEEDS").unwrap_or(0..100)).scenario(Scenario::Cuts).run();
    assert!(batch.failures.is_empty(), "{}", batch.report());
    println!("{}", batch.report());
    batch.floors(FLOORS);
    for view in ShopView::ALL {
        batch.floors(&[(&format!("answers with rows of {}", view.name()), 200)]);
    }
}
