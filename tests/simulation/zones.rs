//! Zones are evacuated, preferred and lost. A cluster that has just called itself healthy must survive the loss of any
//! of its three zones: each shard serves, and the catalog accepts a change.

use std::time::Duration;

use trivet_base::runtime::{Clock, sleep};
use trivet_base::types::{NodeId, Result as Answered, Site, ZoneChange};
use trivet_client::{Client, Options};
use trivet_wire::admin::TableChange;

use super::cluster::Cluster;
use super::entropy::Random;
use super::network::{Host, links_between};
use super::run::{Report, connect};
use super::shop::SALES;

/// Time limit for a repaired cluster to become healthy. It may have to move replicas.
pub const HEALTHY_WITHIN: Duration = Duration::from_secs(90);
/// Time limit for the remaining zones to serve.
pub const SERVED_WITHIN: Duration = Duration::from_secs(30);

const ZONES: [&str; 3] = ["north", "south", "west"];
/// The host from which the harness itself connects.
const PROBE_HOST: Host = 0;
const PROBE_PAUSE: Duration = Duration::from_millis(100);
const PROBE_TIMEOUT: Duration = Duration::from_secs(5);

/// Draws the zone of each node. Every zone has a node, but the first three nodes need not have distinct zones.
pub fn draw(random: &mut Random, nodes: u64) -> Vec<&'static str> {
    let mut zones = ZONES.to_vec();
    for count in ZONES.len() as u64..nodes {
        let at = usize::try_from(random.within(0, count)).expect("small");
        zones.insert(at, *random.pick(&ZONES));
    }
    zones
}

/// Asks a node to change an evacuation or the preferred zone. The cluster may refuse.
pub fn steer(cluster: &Cluster, at: usize, random: &mut Random, report: &Report) {
    let Some(control) = cluster.members[at].control() else { return };
    let target = random.pick(&cluster.members);
    let site = if random.per_mille(700) { Site::Zone(target.zone.into()) } else { Site::Node(NodeId(target.id)) };
    let for_ms = random.per_mille(600).then(|| random.within(1_000, 8_000));
    let (event, change) = match random.below(5) {
        0 | 1 => ("evacuations", ZoneChange::Evacuate { site, for_ms, drill: None }),
        2 => ("evacuations ended", ZoneChange::Serve { site, drill: None }),
        _ => ("preferences changed", ZoneChange::Prefer { zone: random.per_mille(800).then(|| target.zone.into()) }),
    };
    report.event(format_args!("node {} is asked for {change:?}", cluster.members[at].id));

    let report = report.clone();
    cluster.members[at].scope().spawn(async move {
        if control.change_zones(change, false).await.is_ok_and(|zones| zones.changed) {
            report.count(event);
        }
    });
}

/// Crashes all nodes of a zone, pauses them, or cuts them off from the other nodes and the probe.
pub fn fail(cluster: &mut Cluster, zone: &str, random: &mut Random, report: &Report) {
    report.event(format_args!("the zone {zone} fails"));
    let (lost, others): (Vec<_>, Vec<_>) = (0..cluster.members.len()).partition(|&at| cluster.members[at].zone == zone);
    match random.below(3) {
        0 => lost.into_iter().for_each(|at| cluster.crash(at)),
        1 => lost.into_iter().for_each(|at| cluster.pause(at)),
        _ => {
            let hosts = |side: &[usize]| -> Vec<Host> { side.iter().map(|&at| cluster.members[at].id).collect() };
            for (from, to) in links_between(&hosts(&lost), &[hosts(&others), vec![PROBE_HOST]].concat()) {
                cluster.network.cut(from, to);
            }
        }
    }
}

/// Calls a cluster before and after the loss of a zone.
pub struct ZoneProbe {
    addresses: Vec<String>,
    /// Why the last attempt has failed.
    pub obstacle: String,
}

impl ZoneProbe {
    /// A probe that connects to the nodes of the other zones.
    pub fn outside(cluster: &Cluster, zone: &str) -> ZoneProbe {
        let others = cluster.members.iter().filter(|member| member.zone != zone);
        ZoneProbe { addresses: others.map(|member| member.address.clone()).collect(), obstacle: String::new() }
    }

    /// Waits as `trivet cluster status --wait` does.
    pub async fn until_healthy(&mut self) {
        let admin = self.connect().await.admin();
        loop {
            self.obstacle = match admin.status().await {
                Ok(status) if status.is_complete() => return,
                Ok(status) => format!("{:?}", status.findings),
                Err(error) => error.to_string(),
            };
            sleep(PROBE_PAUSE).await;
        }
    }

    /// Waits until the catalog and all tables serve.
    pub async fn until_served(&mut self) {
        let client = self.connect().await;
        while let Err(error) = use_all_shards(&client).await {
            self.obstacle = error.to_string();
            sleep(PROBE_PAUSE).await;
        }
    }

    async fn connect(&mut self) -> Client {
        self.obstacle = "no node answers".to_owned();
        connect(&self.addresses, Options { admin_deadline: PROBE_TIMEOUT, ..Options::default() }).await
    }
}

/// Writes a new setting to the catalog, and takes a snapshot, which needs the quorum of each shard.
async fn use_all_shards(client: &Client) -> Answered<()> {
    const HOUR_MS: u64 = 3_600_000;
    let history_ms = Some(HOUR_MS + Clock::system().wall_ms() % HOUR_MS);
    client.admin().alter_table(TableChange { table: SALES.into(), history_ms, ..TableChange::default() }).await?;
    client.snapshot(&[]).await.map(drop)
}
