//! Two clusters in distant regions, and the commands by which an operator changes their roles.
//!
//! Each node starts its own runner, as in production. Commands run in the region of their cluster. The clients'
//! namespace reaches both regions without a delay, because each region has clients of its own.

use std::collections::BTreeSet;
use std::path::Path;
use std::process::Stdio;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use futures::future::try_join;
use tokio::process::Command;
use tokio::time::Instant;
use trivet_base::types::{MirrorReport, Timestamp};
use trivet_client::{Client, Options};

use crate::cluster::{Cluster, HEALTHY_WITHIN, Machine, Needs, Site, tail};
use crate::history::Stopwatch;
use crate::net::queue::Treated;
use crate::net::{self, Net, Rule};
use crate::run::say;
use crate::workload::mirror::REGIONS;

/// The round trip between the regions.
const ROUND_TRIP: Duration = Duration::from_millis(80);
/// The name of the connection to the other cluster, in both regions.
const CONNECTION: &str = "peer";
/// Pause before a condition is checked again.
const CHECK_EVERY: Duration = Duration::from_millis(100);
/// Number of attempts of a command. After a fault, a cluster may refuse a command until its runner is ready again.
const ATTEMPTS: u32 = 20;
/// Pause between two attempts of a command.
const ATTEMPT_PAUSE: Duration = Duration::from_secs(1);

/// One cluster of a pair.
pub(super) struct Region {
    pub name: &'static str,
    pub cluster: Arc<Cluster>,
    pub client: Client,
    clock: Stopwatch,
}

/// Two clusters with a delay between them.
pub(super) struct Pair {
    /// The first primary.
    pub east: Region,
    /// The first mirror.
    pub west: Region,
    /// The round trip between the regions, as probes have measured it.
    pub round_trip: Duration,
    _delay: Treated,
}

impl Pair {
    /// Starts two independent clusters: one on the site `east`, and one of the same size on the next ports.
    pub async fn found(ground: &Arc<Machine>, east: Site, logs: &Path, clock: Stopwatch) -> Result<Pair> {
        let net = ground.net.as_ref().context("two regions need network namespaces, which need root")?;
        let last = *east.ids.end();
        let west = Site { ids: last + 1..=2 * last, ..east.clone() };
        let delay = net.delay_between(&ground.record, &east.ids, &west.ids, ROUND_TRIP / 2)?;
        // The program that delays the packets has to start first.
        let round_trip = eventually(|| async {
            let measured = net.round_trip(last, last + 1).await?;
            ensure!(
                (ROUND_TRIP..ROUND_TRIP.mul_f64(1.25)).contains(&measured),
                "probes between the regions take {measured:?} instead of {ROUND_TRIP:?}; the delay needs the kernel \
                 module br_netfilter"
            );
            Ok(measured)
        })
        .await?;
        let found = |name, site, peer| Region::found(ground, name, site, peer, logs, clock);
        let (east, west) = try_join(found(REGIONS[0], &east, &west), found(REGIONS[1], &west, &east)).await?;
        say(clock, &format!("2 regions of {last} nodes; probes measure a round trip of {round_trip:.1?} between them"));
        Ok(Pair { east, west, round_trip, _delay: delay })
    }

    /// Makes the west a mirror of the east, and waits for its first cut.
    pub async fn create_mirror(&self) -> Result<()> {
        self.west.mirror(&["create", CONNECTION]).await?;
        self.west.mirror(&["wait"]).await
    }

    pub fn regions(&self) -> [&Region; 2] {
        [&self.east, &self.west]
    }

    pub fn net(&self) -> Result<&Net> {
        self.east.cluster.net()
    }

    /// The rules that drop all packets between the regions.
    pub fn border(&self) -> BTreeSet<Rule> {
        net::between(&self.east.cluster.ids(), &self.west.cluster.ids())
    }

    /// Kills all nodes. Their runners end with them.
    pub async fn close(&self) {
        for region in self.regions() {
            region.cluster.close().await;
        }
    }
}

impl Region {
    async fn found(
        ground: &Arc<Machine>,
        name: &'static str,
        site: &Site,
        peer: &Site,
        logs: &Path,
        clock: Stopwatch,
    ) -> Result<Region> {
        let nodes: Vec<String> = peer.ids.clone().map(|id| format!("{}:{}", net::address(id), net::GRPC)).collect();
        let (first, others) = nodes.split_first().context("a region has no nodes")?;
        let text = format!("[{CONNECTION}]\nurl = \"trivet://{first}\"\nendpoints = {others:?}\ntls = false\n");
        let connections = ground.record.directory.join(format!("{name}.toml"));
        std::fs::write(&connections, text).with_context(|| format!("{}", connections.display()))?;
        let site = Site { connections: Some(connections), ..site.clone() };
        let cluster = Cluster::found(ground.clone(), &site, Needs::default(), logs, clock).await?;
        let client = cluster.access.client(Options::default()).await?;
        Ok(Region { name, cluster, client, clock })
    }

    /// The cluster's role, its cut and the status of the runner.
    pub async fn report(&self) -> Result<MirrorReport> {
        self.client.admin().mirror().await?.with_context(|| format!("the {} is no part of a pair", self.name))
    }

    /// Runs `trivet mirror` once.
    pub async fn mirror_once(&self, arguments: &[&str]) -> Result<()> {
        let space = self.cluster.net()?.space(self.cluster.ids()[0]);
        let mut command = Command::new("nsenter");
        command.arg(format!("--net={}", space.display())).arg(&self.cluster.ground.binary);
        command.arg("mirror").args(arguments).envs(self.cluster.access.environment());
        let what = format!("`trivet mirror {}` in the {}", arguments.join(" "), self.name);
        let ended = tokio::time::timeout(HEALTHY_WITHIN, command.stdin(Stdio::null()).kill_on_drop(true).output());
        let ended = ended.await.with_context(|| format!("{what} has not ended after {HEALTHY_WITHIN:?}"))??;
        let said = tail(&String::from_utf8_lossy(&[ended.stdout, ended.stderr].concat()), 3);
        ensure!(ended.status.success(), "{what} has ended with {}: {said}", ended.status);
        Ok(())
    }

    /// Runs `trivet mirror`, and repeats it until it succeeds.
    pub async fn mirror(&self, arguments: &[&str]) -> Result<()> {
        self.repeat(|| self.mirror_once(arguments)).await
    }

    /// Makes this cluster the primary by this command. Returns the old primary's version at the last cut.
    pub async fn take_over(&self, arguments: &[&str]) -> Result<Timestamp> {
        self.repeat(|| async {
            // A command that has timed out may still take effect.
            if self.report().await?.row.is_primary() { Ok(()) } else { self.mirror_once(arguments).await }
        })
        .await?;
        let row = self.report().await?.row;
        ensure!(row.is_primary(), "the {} is {} after `mirror {}`", self.name, row.role.in_words(), arguments[0]);
        Ok(row.cut.context("the new primary does not name the cut at which it took over")?.source)
    }

    async fn repeat<F: Future<Output = Result<()>>>(&self, attempt: impl Fn() -> F) -> Result<()> {
        let deadline = Instant::now() + HEALTHY_WITHIN;
        for _ in 1..ATTEMPTS {
            match attempt().await {
                Err(error) if Instant::now() < deadline => say(self.clock, &format!("trying again: {error:#}")),
                ended => return ended,
            }
            tokio::time::sleep(ATTEMPT_PAUSE).await;
        }
        attempt().await
    }
}

/// Repeats a check until it succeeds. Returns its last error after [`HEALTHY_WITHIN`].
pub(super) async fn eventually<T, F: Future<Output = Result<T>>>(check: impl Fn() -> F) -> Result<T> {
    let deadline = Instant::now() + HEALTHY_WITHIN;
    loop {
        match check().await {
            Err(_) if Instant::now() < deadline => tokio::time::sleep(CHECK_EVERY).await,
            checked => return checked,
        }
    }
}
