//! A flood: one client makes far more calls than its connection carries.
//!
//! Most calls wait at the client, which refuses some of them and lets others expire. After the faults, [`judge`] reads
//! the table of the flood. The table must contain every acknowledged write, and no write with a definite error.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use bytes::Bytes;
use trivet_base::runtime::simulation::Scope;
use trivet_base::runtime::{Task, sleep, spawn};
use trivet_base::types::{Class, Reason, ScanBounds};
use trivet_client::{Client, Options};
use trivet_wire::admin::NewTable;

use super::entropy::Random;
use super::network::Network;
use super::run::Report;

/// The table of the flood.
const TABLE: &str = "flood";
/// The host of the client that makes the flood.
const HOST: u64 = 300;
/// Time between two waves of calls.
const BETWEEN: Duration = Duration::from_millis(100);
/// Deadline of each call.
const DEADLINE: Duration = Duration::from_secs(1);

/// The plan of a flood.
#[derive(Clone, Debug)]
pub struct FloodPlan {
    /// When it begins.
    pub after: Duration,
    /// Number of waves.
    pub waves: u64,
    /// Number of calls in a wave.
    pub calls: u64,
}

impl FloodPlan {
    /// Draws the flood of a run. Most runs have none.
    pub fn draw(random: &mut Random) -> Option<FloodPlan> {
        random.per_mille(150).then(|| FloodPlan {
            after: random.span(Duration::ZERO, Duration::from_secs(4)),
            waves: random.within(4, 8),
            calls: random.within(1_000, 3_000),
        })
    }
}

/// What is known about a write.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Fate {
    Acked,
    Failed(Reason),
    Unknown,
}

/// The calls of a flood, by key.
pub struct Flooded(BTreeMap<Bytes, Fate>);

/// Starts the flood.
pub fn begin(plan: FloodPlan, network: &Network, nodes: Vec<String>, report: Report) -> Task<Flooded> {
    let scope = Scope::start();
    network.place(scope, HOST);
    scope.spawn(async move {
        let client = connect(&nodes).await;
        sleep(plan.after).await;
        let mut calls = Vec::new();
        for wave in 0..plan.waves {
            for call in 0..plan.calls {
                let class = if call % 4 == 0 { Class::Critical } else { Class::Bulk };
                let (table, key) = (client.table(TABLE).class(class), Bytes::from(format!("{wave}-{call}")));
                calls.push(spawn(async move {
                    let fate = match table.put(key.clone(), "v").await {
                        Ok(_) => Fate::Acked,
                        Err(error) if error.kind().leaves_open() => Fate::Unknown,
                        Err(error) => Fate::Failed(error.reason),
                    };
                    (key, fate)
                }));
            }
            sleep(BETWEEN).await;
        }
        let mut fates = BTreeMap::new();
        for call in calls {
            let (key, fate) = call.await.expect("a call does not panic");
            report.count(match fate {
                Fate::Acked => "calls of floods answered",
                Fate::Failed(_) => "calls of floods refused or expired",
                Fate::Unknown => "calls of floods with an unknown outcome",
            });
            fates.insert(key, fate);
        }
        Flooded(fates)
    })
}

/// Creates the table of the flood and returns its client.
async fn connect(nodes: &[String]) -> Client {
    loop {
        let options = Options { deadline: DEADLINE, ..Options::default() };
        if let Ok(client) = Client::connect(nodes, options).await {
            match client.admin().create_table(NewTable::hash(TABLE, 1)).await {
                Ok(_) => return client,
                Err(error) if error.reason == Reason::TableExists => return client,
                Err(_) => {}
            }
        }
        sleep(Duration::from_millis(200)).await;
    }
}

/// Compares the outcomes that the flood's callers got with the table.
pub async fn judge(Flooded(fates): Flooded, client: &Client) -> Result<(), String> {
    let rows = client.table(TABLE).scan(ScanBounds::All).collect().await;
    let rows = rows.map_err(|error| format!("a healed cluster refuses a scan: {error}"))?;
    let found: BTreeSet<Bytes> = rows.into_iter().map(|row| row.key).collect();
    for (key, fate) in fates {
        match (fate, found.contains(&key)) {
            (Fate::Acked, false) => {
                return Err(format!("the flood's write of {key:?} was acknowledged and is missing"));
            }
            (Fate::Failed(reason), true) => {
                return Err(format!("the flood's write of {key:?} took effect, but failed with {}", reason.as_str()));
            }
            _ => {}
        }
    }
    Ok(())
}
