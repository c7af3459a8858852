//! A link in the simulated cluster: real runners copy four tables of two modelled servers into a table with a view.
//! In some runs, the same link also feeds a second table from tables that echo every change.
//!
//! | file | job |
//! |---|---|
//! | [`databases`] | the servers: every state of every row, and the logs |
//! | [`source`] | the runners' connection to a server |
//! | [`application`] | writes to the servers |
//! | [`faults`] | kills and freezes runners, disturbs the servers, and feeds with old tokens |
//! | [`operator`] | gives the commands of `trivet link` |
//! | [`reader`] | reads the table and the view, and checks each source age |
//! | [`judge`] | compares rows, dead letters and histories with the servers |
//! | [`cuts`] | a view with cuts, which must show whole transactions |
//! | [`stage`] | starts all this, and ends the run |
//!
//! These runs are long, because a new runner waits seconds for the old lease. So ordinary seeds create no link.
//!
//! ```text
//! TRIVET_LINK_SEEDS=0..1000 tests/run simulation links
//! ```

mod application;
mod cuts;
mod databases;
mod faults;
mod judge;
mod operator;
mod reader;
mod source;
pub mod stage;

use std::time::Duration;

use trivet_base::types::{Link, LinkAction};

pub use self::faults::LinkFault;
use crate::driver::{self, Batch};
use crate::entropy::Random;
use crate::scenario::Scenario;

const LINK: &str = "orders-in";
/// The table that the link feeds, and its view by user.
const FED: &str = "fed";
const BY_USER: &str = "fed_by_user";
/// The view with cuts.
const WHOLE: &str = "fed_whole";
/// The second table, which the operator adds to the link and removes from it.
const ECHO: &str = "echo";
/// The tables whose shards the nemesis changes, in the proportion of its choices.
pub const TABLES: [&str; 3] = [FED, FED, BY_USER];

/// Seeds that run by default.
const SEEDS: std::ops::Range<u64> = 0..12;
/// Minimum number of each event in 200 seeds.
const FLOORS: &[(&str, u64)] = &[
    ("source ages of the table judged", 5_000),
    ("source ages of the view judged", 2_000),
    ("source ages of cuts judged", 1_000),
    ("cuts with whole transactions", 500),
    ("large transactions sent", 100),
    ("source ages from non-leaders", 2_000),
    ("versions of fed keys judged", 5_000),
    ("dead letters compared", 100),
    ("moves ended late", 50),
    ("source tables truncated", 50),
    ("cascades", 200),
    ("links altered", 50),
    ("source ages of the second table judged", 1_000),
    ("runners killed", 50),
    ("runners frozen", 50),
    ("outages of sources", 50),
    ("feeds with old tokens refused", 50),
    ("verifications during faults", 30),
    ("unlogged changes found and repaired", 200),
    ("splits", 50),
    ("merges", 20),
];

/// The choices about the link that the seed determines.
#[derive(Clone, Debug)]
pub struct LinkPlan {
    /// Number of shards of the table.
    pub shards: u32,
    /// Maximum pause between two transactions of the application.
    pub think: Duration,
    /// Maximum time for which a commit is in the log but not visible.
    pub invisible: Duration,
    /// Maximum time from a commit until the log delivers it.
    pub lag: Duration,
    /// Maximum time of a message to or from a server.
    pub latency: Duration,
    /// Maximum number of rows of a chunk.
    pub chunk_rows: u64,
    /// Whether the application truncates tables.
    pub truncates: bool,
    /// Whether it moves rows between tables.
    pub moves: bool,
    /// The faults of runners and servers.
    pub faults: Vec<LinkFault>,
    /// The commands of the operator.
    pub actions: Vec<LinkAction>,
    /// Whether foreign keys delete rows without events.
    pub cascades: bool,
    /// Whether the log omits unchanged values.
    pub omits_values: bool,
    /// Whether the link has a second table.
    pub has_echo: bool,
    /// Whether a view with cuts reads the tables.
    pub has_cuts: bool,
    /// Whether that view must show whole transactions once the first copy has ended.
    pub is_whole: bool,
}

impl LinkPlan {
    /// Draws the plan of a seed.
    pub fn draw(random: &mut Random) -> LinkPlan {
        use LinkAction::{Pause, Retry, Sweep, Verify};
        use LinkFault::{Freeze, Kill, OldFeed, Outage, Stall};
        let ms = Duration::from_millis;
        let plan = LinkPlan {
            shards: *random.pick(&[1, 2, 3]),
            think: ms(*random.pick(&[150, 300, 600])),
            invisible: ms(*random.pick(&[0, 30, 300])),
            lag: ms(*random.pick(&[0, 30, 300])),
            latency: ms(*random.pick(&[1, 5, 30])),
            chunk_rows: *random.pick(&[4, 10, 100]),
            truncates: random.per_mille(400),
            moves: random.per_mille(800),
            faults: [Kill, Freeze, Outage, Stall]
                .into_iter()
                .filter(|_| random.per_mille(500))
                .chain([OldFeed])
                .collect(),
            actions: [Pause, Sweep, Retry].into_iter().filter(|_| random.per_mille(350)).chain([Verify]).collect(),
            cascades: random.per_mille(400),
            omits_values: random.per_mille(400),
            has_echo: random.per_mille(400),
            has_cuts: random.per_mille(500),
            is_whole: false,
        };
        if random.per_mille(300) { plan.with_whole_transactions() } else { plan }
    }

    /// The plan with a view with cuts, and without the truncations and sweeps that its judge does not model.
    pub fn with_whole_transactions(mut self) -> LinkPlan {
        self.actions.retain(|action| *action != LinkAction::Sweep);
        LinkPlan { has_cuts: true, is_whole: true, truncates: false, ..self }
    }
}

/// The link, with or without its second table.
fn definition(with_echo: bool) -> Link {
    let text = match with_echo {
        true => format!(
            "from.connections = ['db0', 'db1']\n\
             tables.{FED} = {{ from = 'shop.orders_{{0..2}}', key = '{{region}}-{{id}}' }}\n\
             tables.{ECHO} = {{ from = 'shop.echo_{{0..2}}', key = '{{region}}-{{id}}' }}\n"
        ),
        false => format!(
            "from = {{ connections = ['db0', 'db1'], tables = 'shop.orders_{{0..2}}' }}\n\
             to = {{ table = '{FED}', key = '{{region}}-{{id}}' }}\n"
        ),
    };
    toml::from_str(&text).expect("a definition")
}

#[test]
#[ignore = "slice simulation"]
fn a_link_keeps_its_promises_under_faults() {
    let batch = Batch::of(driver::range("TRIVET_LINK_SEEDS").unwrap_or(SEEDS)).scenario(Scenario::Link).run();
    assert!(batch.failures.is_empty(), "{}", batch.report());
    println!("{}", batch.report());
    batch.floors(FLOORS);
}
