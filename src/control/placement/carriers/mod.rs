//! Decides which shards share the log of a carrier.
//!
//! Carriers never change where data is stored: `balance` places shards, and shards with the same members share a
//! carrier. In order of strength:
//!
//! 1. *Snapshots.* If a member needs a snapshot of a large carrier, all guests leave. The member then receives them one
//!    by one, and an interruption repeats only one of them.
//! 2. *Heat.* If a carrier needs more processor time than its leader has while other time is idle, the guests with
//!    half of its load leave. Its members then count as *spread* for a while: shards there join only a carrier that
//!    their own leader leads and that was not hot, and a hot shard joins none. So `balance` can spread their leaders.
//! 3. *Size.* Guests leave a carrier that holds too many bytes.
//! 4. *Gathering.* A shard that has not changed for a while joins the fullest carrier with its members that has space.
//!    Two such shards without one get a new carrier. The guests of a carrier leave if another one can take them all.
//!    A carrier without guests is removed.
//! 5. *Leaders.* A carrier's leadership moves if that makes the numbers of led guests more even.
//!
//! The shards of families are *bound*: those of one home share one carrier (`homes`). They leave neither for heat nor for
//! size, and return soon after a change, because their transactions take two phases meanwhile.
//!
//! Planning ends: a shard that has left waits longer before it joins again, a carrier takes guests only well below the
//! size at which they leave, and spread members are gathered only long after they were hot.

mod homes;
#[cfg(test)]
mod tests;

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use trivet_base::types::{Epoch, NodeId, ShardId};

use super::balance::{Inventory, ShardEntry};
use super::homes::Arrangement;
use super::sizing::Sizes;

/// Guests leave a carrier that holds more bytes than this.
const BYTES_MAX: u64 = 16 << 30;
/// A carrier takes guests up to this many bytes.
const FILLED_BYTES: u64 = BYTES_MAX / 4 * 3;
/// Maximum number of guests of a carrier. The summary of a snapshot lists them all.
pub(super) const GUESTS_MAX: usize = 4_096;
/// A carrier with more bytes than this is not sent as one snapshot.
const SNAPSHOT_BYTES_MAX: u64 = 1 << 30;
/// A shard that has left a carrier waits this many times as long before it joins again. It has left to be changed, and
/// one change often follows another.
const REJOIN_FACTOR: u32 = 10;

/// The members of a group in the order of their nodes: each node, and whether its replica votes.
pub type Members = Vec<(NodeId, bool)>;

/// What shards and carriers have in common.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Group {
    /// The shard or carrier.
    pub id: ShardId,
    /// The desired members.
    pub members: Members,
    /// The node that leads, if that is known.
    pub leader: Option<NodeId>,
    /// Whether it has exactly the desired members, all of them serve and keep up, and no change is planned.
    pub is_steady: bool,
    /// Whether it has too much load at present.
    pub is_hot: bool,
}

impl Group {
    fn voters(&self) -> impl Iterator<Item = NodeId> {
        self.members.iter().filter(|(_, votes)| *votes).map(|&(node, _)| node)
    }
}

/// A shard of a table.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Shard {
    /// The shard's group. A guest has the members and the leader of its carrier.
    pub group: Group,
    /// The carrier whose guest it is.
    pub carrier: Option<ShardId>,
    /// A change of the epoch restarts the wait before the shard joins a carrier.
    pub epoch: Epoch,
    /// Whether it has ever left a carrier.
    pub has_left: bool,
    /// Bytes that it holds.
    pub bytes: u64,
    /// Requests per second.
    pub load: u64,
}

/// A shard without keys, whose log its guests share.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Carrier {
    /// The members and the leader, which all its guests share.
    pub group: Group,
    /// Whether its guests are changing.
    pub is_changing: bool,
    /// Whether a member that responds needs a snapshot.
    pub needs_snapshot: bool,
}

/// One change to make.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Step {
    /// Create a carrier with the members of a shard, led by this node.
    Create(ShardId, NodeId),
    /// These shards join this carrier.
    Join(ShardId, Vec<ShardId>),
    /// These guests leave their carrier.
    Leave(Vec<ShardId>),
    /// Transfer the leadership of a carrier to this node.
    Transfer(ShardId, NodeId),
    /// Remove a carrier without guests.
    Remove(ShardId),
}

/// The next changes.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Plan {
    /// At most one step for each carrier.
    pub steps: Vec<Step>,
    /// Whether a step may soon be due without any change of the cluster.
    pub waits: bool,
}

/// Plans the changes, and keeps the observations between plans. Times are counted from any fixed moment.
#[derive(Debug, Default)]
pub struct Planner {
    /// The steady shards with a group of their own: epoch and leader, and since when they have had both.
    calm: BTreeMap<ShardId, ((Epoch, Option<NodeId>), Duration)>,
    /// For each carrier, the number of plans in a row in which it was hot.
    hot_for: BTreeMap<ShardId, u32>,
    /// When guests last left each carrier because it was hot.
    relieved: BTreeMap<ShardId, Duration>,
    /// When each set of members last had a hot shard, or a carrier that was relieved.
    spread: BTreeMap<Members, Duration>,
    /// Since when each carrier has had no guests.
    empty: BTreeMap<ShardId, Duration>,
    /// The nodes that should get no leaderships.
    avoided: BTreeSet<NodeId>,
    /// The homes of the families.
    arrangement: Arrangement,
}

/// A carrier during one round of planning. Planned joins add to its guests and bytes.
struct CarrierWithGuests<'a> {
    carrier: &'a Carrier,
    guests: Vec<&'a Shard>,
    bytes: u64,
    /// Whether a step concerns the carrier already.
    is_taken: bool,
    /// Whether it is the carrier of a home.
    is_home: bool,
    /// Whether that home is one of several of its family.
    is_spread: bool,
    /// Whether shards of that home are about to join.
    is_awaited: bool,
}

impl CarrierWithGuests<'_> {
    fn id(&self) -> ShardId {
        self.carrier.group.id
    }

    fn has_space(&self, guests: usize, bytes: u64) -> bool {
        self.guests.len() + guests <= GUESTS_MAX && self.bytes.saturating_add(bytes) <= FILLED_BYTES
    }

    fn ids(&self) -> Vec<ShardId> {
        self.guests.iter().map(|guest| guest.group.id).collect()
    }

    /// Guests that together have up to half of a quantity, or the one guest that has more than that. None is `bound`.
    fn half(&self, bound: &BTreeSet<ShardId>, quantity: impl Fn(&Shard) -> u64) -> Vec<ShardId> {
        let mut guests = self.guests.clone();
        guests.sort_by_key(|guest| (Reverse(quantity(guest)), guest.group.id));

        let mut rest = guests.iter().map(|guest| quantity(guest)).sum::<u64>() / 2;
        let mut half = Vec::new();
        for guest in guests.into_iter().filter(|guest| quantity(guest) > 0 && !bound.contains(&guest.group.id)) {
            if half.is_empty() || quantity(guest) <= rest {
                rest = rest.saturating_sub(quantity(guest));
                half.push(guest.group.id);
            }
        }
        half
    }
}

impl Planner {
    /// Sets the nodes that should get no leaderships.
    pub(crate) fn avoid_leaders(&mut self, nodes: BTreeSet<NodeId>) {
        self.avoided = nodes;
    }

    /// Sets the homes of the families.
    pub(crate) fn arrange(&mut self, arrangement: Arrangement) {
        self.arrangement = arrangement;
    }

    /// Decides on the next steps.
    pub fn plan(&mut self, shards: &[Shard], carriers: &[Carrier], sizes: &Sizes, now: Duration) -> Plan {
        let mut loaded: Vec<CarrierWithGuests<'_>> = (carriers.iter())
            .map(|carrier| {
                let guests: Vec<_> = shards.iter().filter(|shard| shard.carrier == Some(carrier.group.id)).collect();
                let bytes = guests.iter().map(|guest| guest.bytes).fold(0, u64::saturating_add);
                CarrierWithGuests {
                    carrier,
                    guests,
                    bytes,
                    is_taken: carrier.is_changing,
                    is_home: false,
                    is_spread: false,
                    is_awaited: false,
                }
            })
            .collect();

        // The carrier of bound shards, or else the fullest one, takes guests first, and gives them up last.
        let has_bound = |one: &CarrierWithGuests<'_>| one.guests.iter().any(|guest| self.is_bound(guest));
        loaded.sort_by_cached_key(|one| (!has_bound(one), Reverse(one.guests.len()), one.id()));
        self.observe(shards, &loaded, sizes, now);

        let mut plan = Plan { steps: Vec::new(), waits: !self.hot_for.is_empty() || !self.empty.is_empty() };
        for one in loaded.iter_mut().filter(|one| !one.is_taken) {
            let leaving = self.leaving(one, sizes, now);
            if !leaving.is_empty() {
                one.is_taken = true;
                plan.steps.push(Step::Leave(leaving));
            }
        }

        if let Some(after) = sizes.gather_after {
            let created = self.gather_homes(shards, &mut loaded, |since| now.saturating_sub(since) >= after, &mut plan);
            // The other shards on these nodes will join the new carrier too.
            let others = shards.iter().filter(|shard| !self.is_bound(shard) && !created.contains(&shard.group.members));
            let others: Vec<&Shard> = others.collect();
            self.gather(&others, &mut loaded, after, now, &mut plan);
            self.unite(&mut loaded, &mut plan);
            spread_leaders(&mut loaded, &self.avoided, &mut plan);
        }

        let unused = |one: &&CarrierWithGuests<'_>| {
            !one.is_taken && !one.is_awaited && self.empty.get(&one.id()).is_some_and(|&since| since < now)
        };
        plan.steps.extend(loaded.iter().filter(unused).map(|one| Step::Remove(one.id())));
        plan
    }

    fn observe(&mut self, shards: &[Shard], loaded: &[CarrierWithGuests<'_>], sizes: &Sizes, now: Duration) {
        let calm = shards.iter().filter(|shard| shard.carrier.is_none() && shard.group.is_steady).map(|shard| {
            let state = (shard.epoch, shard.group.leader);
            let known = self.calm.get(&shard.group.id).filter(|(known, _)| *known == state);
            (shard.group.id, (state, known.map_or(now, |(_, since)| *since)))
        });
        self.calm = calm.collect();

        let hot = loaded.iter().filter(|one| one.carrier.group.is_hot);
        self.hot_for =
            hot.map(|one| (one.id(), self.hot_for.get(&one.id()).map_or(1, |n| n.saturating_add(1)))).collect();

        let empty = loaded.iter().filter(|one| one.guests.is_empty());
        self.empty = empty.map(|one| (one.id(), self.empty.get(&one.id()).copied().unwrap_or(now))).collect();

        for shard in shards.iter().filter(|shard| shard.group.is_hot) {
            self.spread.insert(shard.group.members.clone(), now);
        }
        self.relieved.retain(|_, at| now.saturating_sub(*at) < sizes.merge_after);
        self.spread.retain(|_, at| now.saturating_sub(*at) < sizes.merge_after);
    }

    /// The guests that have to leave a carrier.
    fn leaving(&mut self, one: &CarrierWithGuests<'_>, sizes: &Sizes, now: Duration) -> Vec<ShardId> {
        if sizes.gather_after.is_none() || (one.carrier.needs_snapshot && one.bytes > SNAPSHOT_BYTES_MAX) {
            return one.ids();
        }

        if self.hot_for.get(&one.id()).is_some_and(|&plans| plans >= sizes.split_observations) {
            self.hot_for.remove(&one.id());
            self.relieved.insert(one.id(), now);
            self.spread.insert(one.carrier.group.members.clone(), now);
            return one.half(&self.arrangement.bound, |guest| guest.load);
        }

        if one.bytes > BYTES_MAX { one.half(&self.arrangement.bound, |guest| guest.bytes) } else { Vec::new() }
    }

    fn is_bound(&self, shard: &Shard) -> bool {
        self.arrangement.bound.contains(&shard.group.id)
    }

    /// The leader of a new carrier with the members of a shard.
    fn first_leader(&self, like: &Group, loaded: &[CarrierWithGuests<'_>]) -> Option<NodeId> {
        let rank = |&node: &NodeId| (self.avoided.contains(&node), led_guests(loaded, node), Some(node) != like.leader);
        like.voters().min_by_key(rank)
    }

    /// Lets calm shards join carriers, and creates the carriers that are missing.
    fn gather<'a>(
        &self,
        shards: &[&'a Shard],
        loaded: &mut [CarrierWithGuests<'a>],
        after: Duration,
        now: Duration,
        plan: &mut Plan,
    ) {
        // The shards that may share a carrier: those with the same members, and the same leader if these are spread.
        let mut sets: BTreeMap<(&Members, Option<NodeId>), Vec<&Shard>> = BTreeMap::new();
        let alone = |shard: &&Shard| self.calm.contains_key(&shard.group.id);
        for shard in shards.iter().copied().filter(alone).filter(|shard| shard.bytes <= FILLED_BYTES) {
            let Group { members, leader, is_hot, .. } = &shard.group;
            if !is_hot {
                sets.entry((members, leader.filter(|_| self.spread.contains_key(members)))).or_default().push(shard);
            }
        }

        let is_due = |shard: &&Shard| {
            let wait = if shard.has_left { after.saturating_mul(REJOIN_FACTOR) } else { after };
            self.calm.get(&shard.group.id).is_some_and(|&(_, since)| now.saturating_sub(since) >= wait)
        };

        for ((members, leader), set) in sets {
            let due: Vec<&Shard> = set.iter().copied().filter(is_due).collect();
            let bytes = due.first().map_or(0, |shard| shard.bytes);
            let fits = |one: &&mut CarrierWithGuests<'_>| {
                let group = &one.carrier.group;
                // A new carrier has no leader yet.
                let is_led = leader.is_none() || group.leader.is_none() || group.leader == leader;
                group.members == *members && is_led && !self.relieved.contains_key(&one.id()) && one.has_space(1, bytes)
            };

            // Without a fitting carrier, create one as soon as two shards are due.
            let Some(one) = loaded.iter_mut().find(fits) else {
                plan.waits |= set.len() > 1;
                if let [first, _, ..] = due[..] {
                    let least_led = self.first_leader(&first.group, loaded);
                    plan.steps.extend(leader.or(least_led).map(|leader| Step::Create(first.group.id, leader)));
                }
                continue;
            };

            plan.waits = true;
            if due.is_empty() || one.is_taken {
                continue;
            }
            // Reserve the carrier even if it is not steady yet, so that it is not removed as unused.
            one.is_taken = true;
            if !one.carrier.group.is_steady {
                continue;
            }

            let mut joining = Vec::new();
            for shard in due {
                if one.has_space(1, shard.bytes) {
                    one.bytes += shard.bytes;
                    one.guests.push(shard);
                    joining.push(shard.group.id);
                }
            }
            plan.steps.push(Step::Join(one.id(), joining));
        }
    }

    /// Empties carriers whose guests all fit into a fuller carrier with the same members.
    fn unite(&self, loaded: &mut [CarrierWithGuests<'_>], plan: &mut Plan) {
        for at in 1..loaded.len() {
            let (fuller, [one, ..]) = loaded.split_at_mut(at) else { continue };
            let group = &one.carrier.group;
            let stays_apart = one.is_spread || self.spread.contains_key(&group.members);
            if one.is_taken || one.guests.is_empty() || !group.is_steady || stays_apart {
                continue;
            }

            let takes_all = |other: &&mut CarrierWithGuests<'_>| {
                let is_beside = other.carrier.group.members == group.members && other.carrier.group.is_steady;
                let is_closed = other.is_taken || (one.is_home && other.is_spread);
                is_beside && !is_closed && other.has_space(one.guests.len(), one.bytes.saturating_mul(2))
            };
            if let Some(other) = fuller.iter_mut().find(takes_all) {
                one.is_taken = true;
                other.is_taken = true;
                plan.steps.push(Step::Leave(one.ids()));
            }
        }
    }
}

/// Number of guests whose carriers a node leads.
fn led_guests(loaded: &[CarrierWithGuests<'_>], node: NodeId) -> usize {
    loaded.iter().filter(|one| one.carrier.group.leader == Some(node)).map(|one| one.guests.len()).sum()
}

/// Transfers the leadership of one carrier, if that lowers the sum of the squares of the nodes' led guests.
fn spread_leaders(loaded: &mut [CarrierWithGuests<'_>], avoided: &BTreeSet<NodeId>, plan: &mut Plan) {
    let better = |one: &CarrierWithGuests<'_>| {
        let group = &one.carrier.group;
        let leader =
            group.leader.filter(|_| group.is_steady && !one.is_taken && !one.is_spread && !one.guests.is_empty())?;
        let least =
            group.voters().filter(|node| !avoided.contains(node)).min_by_key(|&node| led_guests(loaded, node))?;
        (led_guests(loaded, leader) > led_guests(loaded, least) + one.guests.len()).then_some(least)
    };

    if let Some((at, to)) = loaded.iter().enumerate().find_map(|(at, one)| Some((at, better(one)?))) {
        loaded[at].is_taken = true;
        plan.steps.push(Step::Transfer(loaded[at].id(), to));
    }
}

/// Returns the inventory with one entry for each log. A carrier replaces its guests, and gets the sum of their loads.
pub(crate) fn folded(inventory: &Inventory) -> Inventory {
    let mut logs: BTreeMap<ShardId, ShardEntry> = BTreeMap::new();
    for entry in &inventory.shards {
        let shard = entry.carrier.unwrap_or(entry.shard);
        let log = logs.entry(shard).or_insert_with(|| ShardEntry { shard, load: 0, ..entry.clone() });
        log.load = log.load.saturating_add(entry.load);
    }
    Inventory { nodes: inventory.nodes.clone(), shards: logs.into_values().collect() }
}
