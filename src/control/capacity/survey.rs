//! Collects the measurements of all nodes, and joins them with the catalog into an inventory.
//!
//! The leader of the catalog also does this regularly, to keep the recommended number of nodes. Its requests carry this
//! number to the other nodes, so the next leader continues from it.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use futures::future::{BoxFuture, join_all};
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use trivet_base::catalog::Directory;
use trivet_base::runtime::{Instant, spawn_blocking};
use trivet_base::types::{Error, NodeId, Reason, ReplicaId, ReplicaRole, Result, ShardDescriptor, ShardId};
use trivet_node::Node;
use trivet_node::peers::ask::{ASK_TIMEOUT, Question};
use trivet_wire::proto::v1::CapacityResponse;

use super::inventory::{CapacityInventory, Disk, Host, MeasuredGroup, MeasuredReplica, Processor};
use super::report::assess;
use super::size::NeedHistory;
use super::usage::{DiskReading, ProcessorReading, Rates, ReplicaCounters, UsageMeter, UsageSample};
use crate::requests::GATHER_TIMEOUT;

/// Requests the measurements of a node.
#[derive(Serialize, Deserialize)]
pub struct UsageAsk {
    /// From the leader of the catalog: the recommended number of nodes.
    recommended: Option<u32>,
}

impl Question for UsageAsk {
    const KIND: &'static str = "usage";
    type Answer = Usage;
}

/// The measurements of a node.
#[derive(Serialize, Deserialize)]
pub struct Usage {
    processor: Option<Processor>,
    disk: Option<Disk>,
    /// The replicas that have not failed, by the id of their group.
    groups: BTreeMap<u64, GroupUsage>,
    /// From the leader of the catalog: the recommended number of nodes.
    recommended: Option<u32>,
}

#[derive(Serialize, Deserialize)]
struct GroupUsage {
    replica: ReplicaId,
    rates: Rates,
    lead: Option<Lead>,
}

/// What only the leader of a group knows.
#[derive(Serialize, Deserialize)]
struct Lead {
    term: u64,
    bytes: u64,
    /// The present members, and whether they vote. The catalog has only the desired ones.
    members: Vec<(ReplicaId, NodeId, bool)>,
    /// The nodes whose members cannot acknowledge a write until they have received a snapshot.
    #[serde(default)]
    needing_snapshots: Vec<NodeId>,
}

/// Measures this node, and reports the capacity of the cluster.
pub struct Capacity {
    node: Arc<Node>,
    started: Instant,
    meter: Mutex<UsageMeter>,
    needs: Mutex<NeedHistory>,
    recommended: Mutex<Option<u32>>,
}

impl Capacity {
    pub(crate) fn new(node: Arc<Node>) -> Capacity {
        let started = node.clock().now();
        Capacity { node, started, meter: Mutex::default(), needs: Mutex::default(), recommended: Mutex::default() }
    }

    /// Records readings of the system, together with the counters of the replicas. Call it every few seconds.
    pub fn record(&self, processor: Option<ProcessorReading>, disk: Option<DiskReading>) {
        let shards = self.node.replicas().all().into_iter().map(|shard| {
            let group = shard.carrier().unwrap_or(shard.id());
            let load = shard.load();
            let mut counters =
                ReplicaCounters { group, calls: load.requests(), keys: load.written(), ..ReplicaCounters::default() };
            if group == shard.id() {
                counters.leads = shard.is_leader();
                counters.entries = shard.group().applied();
                counters.confirmations = shard.confirmations();
            }
            (shard.id(), counters)
        });

        let sample = UsageSample { at: self.age(), processor, shards: shards.collect() };
        self.meter.lock().record(sample, disk);
    }

    /// The capacity of the cluster. This needs no quorum.
    ///
    /// Errors: `NOT_READY` if the node has not joined a cluster.
    pub fn report(&self) -> BoxFuture<'_, Result<CapacityResponse>> {
        Box::pin(self.survey(UsageAsk { recommended: None }, GATHER_TIMEOUT))
    }

    /// On the leader of the catalog, updates the recommended number of nodes and returns the report. Call it regularly.
    pub fn review(&self) -> BoxFuture<'_, Option<CapacityResponse>> {
        Box::pin(async {
            if !self.node.member().leads_system() {
                *self.needs.lock() = NeedHistory::default();
                return None;
            }

            let recommended = *self.recommended.lock();
            let mut report = self.survey(UsageAsk { recommended }, ASK_TIMEOUT).await.ok()?;
            let serving = report.nodes_serving;
            let needed = report.nodes_needed;

            // An older number must not undo a change of size that agrees with the present need.
            let target = needed.or(recommended).unwrap_or(serving);
            let current = recommended.unwrap_or(serving).max(serving.min(target));
            report.nodes_recommended = Some(self.needs.lock().recommend(self.age(), current, needed));
            *self.recommended.lock() = report.nodes_recommended;
            Some(report)
        })
    }

    pub(crate) fn answer(&self, ask: UsageAsk) -> Usage {
        let leads = self.node.member().leads_system();
        if ask.recommended.is_some() && !leads {
            *self.recommended.lock() = ask.recommended;
        }

        let mut sizes: BTreeMap<ShardId, u64> = BTreeMap::new();
        for shard in self.node.replicas().all() {
            *sizes.entry(shard.carrier().unwrap_or(shard.id())).or_default() += shard.load().bytes();
        }

        let meter = self.meter.lock();
        let rates = meter.rates();
        let groups = self.node.replicas().groups().into_iter().filter_map(|shard| {
            let id = shard.id();
            let status = shard.group().status();
            let members = status.voters.iter().chain(&status.learners);
            let lead = status.is_leader().then(|| Lead {
                term: status.term,
                bytes: sizes.get(&id).copied().unwrap_or(0),
                members: members
                    .map(|(replica, node)| (*replica, *node, status.voters.contains_key(replica)))
                    .collect(),
                needing_snapshots: status.needing_snapshots().collect(),
            });
            let rates = rates.get(&id).copied().unwrap_or_default();
            status.failure.is_none().then_some((id.0, GroupUsage { replica: status.replica, rates, lead }))
        });

        let recommended = self.recommended.lock().filter(|_| leads);
        Usage { processor: meter.processor(), disk: meter.disk(), groups: groups.collect(), recommended }
    }

    fn age(&self) -> Duration {
        self.node.clock().now().saturating_duration_since(self.started)
    }

    async fn survey(&self, ask: UsageAsk, timeout: Duration) -> Result<CapacityResponse> {
        let member = self.node.member();
        let directory = self.node.directory();
        if directory.nodes().next().is_none() {
            return Err(Error::new(
                Reason::NotReady,
                "the node has not joined a cluster yet; wait, or ask another node",
            ));
        }

        let answers = join_all(directory.nodes().map(|row| member.peers().ask_for(row.id, &ask, timeout))).await;
        let hosts = directory.nodes().zip(&answers).map(|(row, answer)| Host {
            id: row.id,
            zone: row.zone.clone(),
            state: row.standing,
            // A saturated node may answer too late.
            alive: answer.as_ref().err().is_none_or(|error| error.reason == Reason::InvalidRequest)
                || member.is_alive(row.id),
            priority: directory.leader_priority(row.id, self.node.clock().wall_ms()),
            processor: answer.as_ref().ok().and_then(|usage| usage.processor),
            disk: answer.as_ref().ok().and_then(|usage| usage.disk),
        });
        let hosts: Vec<Host> = hosts.collect();

        let usages: Vec<Option<Usage>> = answers.into_iter().map(Result::ok).collect();
        let nodes_recommended = usages.iter().flatten().find_map(|usage| usage.recommended);

        // The assessment takes time in proportion to nodes times groups. The blocking pool keeps it from delaying the
        // calls of clients.
        let report = spawn_blocking(move || assess(&inventory(&directory, hosts, &usages))).await;
        let report = report.map_err(|_| Error::new(Reason::NotReady, "the node is stopping; ask another node"))?;
        Ok(CapacityResponse { nodes_recommended, ..report })
    }
}

fn inventory(directory: &Directory, hosts: Vec<Host>, usages: &[Option<Usage>]) -> CapacityInventory {
    // A group counts if it serves a shard, and is named after the first one.
    let mut groups: BTreeMap<ShardId, MeasuredGroup> = BTreeMap::new();
    for shard in directory.shards().filter(|one| one.id == ShardId::SYSTEM || directory.serving(one.id).is_some()) {
        let row = shard.carrier.and_then(|carrier| directory.shard(carrier)).unwrap_or(shard);
        let group = groups.entry(row.id).or_insert_with(|| group(row, shard.id, &hosts, usages));
        let copies = directory.descriptor(shard.table).map_or(0, |table| table.desired_voters() + table.read_replicas);
        group.copies = group.copies.max(copies as usize);
    }
    CapacityInventory { hosts, groups: groups.into_values().collect() }
}

fn group(row: &ShardDescriptor, first: ShardId, hosts: &[Host], usages: &[Option<Usage>]) -> MeasuredGroup {
    let on = |host: usize| usages[host].as_ref()?.groups.get(&row.id.0);
    let leads = (0..hosts.len()).filter_map(|host| Some((host, on(host)?.lead.as_ref()?)));
    let (leader, lead) = leads.max_by_key(|(_, lead)| lead.term).unzip();

    let desired = || row.replicas.iter().map(|one| (one.id, one.node, one.role == ReplicaRole::Voter)).collect();
    let mut members: Vec<_> = lead.map_or_else(desired, |lead| lead.members.clone());
    members.sort_unstable();

    // Only a node that reports can show that its replica is missing. If no node has the group, it has just become a
    // guest, and the catalog does not show that yet.
    let is_hosted = (0..hosts.len()).any(|host| on(host).is_some());
    let replica = |(id, node, voter): (ReplicaId, NodeId, bool)| {
        let host = hosts.iter().position(|host| host.id == node)?;
        let usage = on(host).filter(|usage| usage.replica == id);
        let lags = lead.is_some_and(|lead| lead.needing_snapshots.contains(&node));
        let works = hosts[host].alive && !lags && (usage.is_some() || usages[host].is_none() || !is_hosted);
        Some(MeasuredReplica { host, voter, works, calls: usage.map_or(0.0, |usage| usage.rates.calls) })
    };
    let replicas: Vec<MeasuredReplica> = members.into_iter().filter_map(replica).collect();

    let is_catalog = first == ShardId::SYSTEM;
    MeasuredGroup {
        name: if is_catalog { "the catalog".to_owned() } else { format!("shard {}", first.0) },
        is_catalog,
        leader: replicas.iter().position(|replica| replica.works && Some(replica.host) == leader),
        replicas,
        copies: 0,
        bytes: lead.map_or(0, |lead| lead.bytes),
        traffic: leader.and_then(on).map(|usage| usage.rates.traffic).unwrap_or_default(),
    }
}
