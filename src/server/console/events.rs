//! Describes in sentences what has changed between two pictures of the cluster.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use serde::Serialize;
use trivet_base::types::{Problem, ProblemCode};

use super::picture::{Picture, ShardPicture, ShardState};

/// Maximum number of events kept.
const EVENTS_MAX: usize = 200;
/// An hour, like the charts.
const AGE_MAX_MS: u64 = 3_600_000;
/// The problems that the events about nodes and shards describe.
const DESCRIBED: [ProblemCode; 4] =
    [ProblemCode::NodeDown, ProblemCode::NodeNotJoined, ProblemCode::NoLeader, ProblemCode::ReplicaJoining];

/// Whether an event is good or bad for the cluster.
#[derive(Clone, Copy, Debug, Serialize)]
#[serde(rename_all = "lowercase")]
enum Tone {
    Good,
    Info,
    Warn,
    Bad,
}

/// A change of the cluster, as one sentence.
#[derive(Clone, Debug, Serialize)]
pub(super) struct ClusterEvent {
    /// When this node noticed the change.
    at_ms: u64,
    tone: Tone,
    text: String,
}

/// The recent events, newest first.
#[derive(Clone, Default, Serialize)]
pub(super) struct Events(VecDeque<ClusterEvent>);

type Sentences = Vec<(Tone, String)>;

impl Events {
    /// Adds the changes from one picture to the next, causes before their effects.
    pub fn add(&mut self, old: &Picture, new: &Picture) {
        // A node that has just received the catalog would otherwise report everything in it as new.
        if old.nodes.is_empty() {
            return;
        }

        for (tone, text) in [role, nodes, problems, tables, shards].into_iter().flat_map(|changes| changes(old, new)) {
            self.0.push_front(ClusterEvent { at_ms: new.at_ms, tone, text });
        }

        self.0.truncate(EVENTS_MAX);
        self.0.retain(|event| new.at_ms.saturating_sub(event.at_ms) <= AGE_MAX_MS);
    }
}

fn count(shards: usize) -> String {
    format!("{shards} shard{}", if shards == 1 { "" } else { "s" })
}

/// The old and the new state of everything that is in one of two lists.
fn paired<'a, T, K: Ord>(old: &'a [T], new: &'a [T], key: fn(&'a T) -> K) -> Vec<(Option<&'a T>, Option<&'a T>)> {
    let mut pairs: BTreeMap<_, _> = old.iter().map(|item| (key(item), (Some(item), None))).collect();
    for item in new {
        pairs.entry(key(item)).or_default().1 = Some(item);
    }
    pairs.into_values().collect()
}

fn role(old: &Picture, new: &Picture) -> Sentences {
    let [was, is] = [old, new].map(|picture| picture.mirror.as_ref().map(|pairing| pairing.role));
    match is {
        _ if is == was => Vec::new(),
        Some(role) => vec![(Tone::Info, format!("This cluster is now {}.", role.in_words()))],
        None => vec![(Tone::Info, "This cluster has left its pair.".to_owned())],
    }
}

fn nodes(old: &Picture, new: &Picture) -> Sentences {
    let mut sentences = Vec::new();
    for pair in paired(&old.nodes, &new.nodes, |node| node.id) {
        let mut say = |tone, id, text: &str| sentences.push((tone, format!("Node {id} {text}.")));
        match pair {
            (Some(was), Some(is)) => {
                let led = old.shards.iter().filter(|shard| shard.leader == Some(is.id)).count();
                match (was.alive, is.alive) {
                    (true, false) if led == 0 => say(Tone::Bad, is.id, "stopped responding"),
                    (true, false) => say(Tone::Bad, is.id, &format!("stopped responding. It led {}", count(led))),
                    (false, true) => say(Tone::Good, is.id, "responds again, and receives the writes that it missed"),
                    _ => {}
                }

                if was.incarnation != is.incarnation {
                    say(Tone::Warn, is.id, "has replaced its damaged or lost store, and copies its shards again");
                }
                if was.standing != is.standing {
                    say(Tone::Info, is.id, &format!("is now {}", is.standing));
                }
                if was.version != is.version {
                    say(Tone::Info, is.id, &format!("now runs version {}", is.version));
                }
            }
            (None, Some(is)) => say(Tone::Info, is.id, "joined the cluster"),
            (Some(was), None) => say(Tone::Info, was.id, "was removed from the cluster"),
            (None, None) => {}
        }
    }
    sentences
}

/// One event for each code and node, because the sentence of a lasting problem contains changing numbers.
fn problems(old: &Picture, new: &Picture) -> Sentences {
    let sentence = |(was, is): (Option<&Problem>, Option<&Problem>)| {
        let Problem { code, node, sentence, .. } = was.xor(is)?;
        if DESCRIBED.iter().any(|described| described.as_str() == code) {
            return None;
        }

        let place = node.map(|node| format!(" for node {}", node.0)).unwrap_or_default();
        Some(match is {
            Some(_) => (Tone::Warn, format!("`{code}` began: {sentence}")),
            None => (Tone::Good, format!("`{code}` is no longer reported{place}.")),
        })
    };

    paired(&old.problems, &new.problems, |problem| (&problem.code, problem.node))
        .into_iter()
        .filter_map(sentence)
        .collect()
}

fn tables(old: &Picture, new: &Picture) -> Sentences {
    let mut sentences = Vec::new();
    for (was, is) in paired(&old.tables, &new.tables, |table| table.id) {
        let Some(table) = was.or(is) else { continue };
        let kind = if table.view.is_some() { "view" } else { "table" };
        let mut say = |text: &str| sentences.push((Tone::Info, format!("The {kind} {} {text}.", table.name)));
        let (Some(was), Some(is)) = (was, is) else {
            say(if is.is_some() { "was created" } else { "was dropped" });
            continue;
        };

        if was.shards != is.shards {
            let how = if was.shards < is.shards { "split" } else { "merged" };
            say(&format!("was {how} into {}", count(is.shards)));
        }
        if let (Some(was), Some(is)) = (&was.view, &is.view)
            && was.state != is.state
        {
            say(&format!("is {}", is.state));
        }
        if was.name != is.name {
            say(&format!("was renamed to {}", is.name));
        }
    }
    sentences
}

/// What happened to a shard. Shards with the same change share one event.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum ShardChange {
    Stopped,
    Electing,
    TakenOver { by: u64, from: u64 },
    Elected { node: u64 },
    Transferred { from: u64, to: u64 },
    Copied { to: u64 },
    Complete,
}

fn changes(was: &ShardPicture, is: &ShardPicture, alive: &BTreeSet<u64>) -> Vec<ShardChange> {
    let state = match (was.state, is.state) {
        (was, is) if was == is => None,
        (_, ShardState::Stopped) => Some(ShardChange::Stopped),
        (_, ShardState::Electing) => Some(ShardChange::Electing),
        (ShardState::Reduced, _) => Some(ShardChange::Complete),
        _ => None,
    };

    // The first election of a new shard is part of its creation.
    let is_new = was.state == ShardState::Electing && was.last_leader.is_none();
    let leader = is.leader.filter(|_| is.leader != was.leader && !is_new).map(|node| match was.last_leader {
        Some(from) if !alive.contains(&from) => ShardChange::TakenOver { by: node, from },
        Some(from) if was.leader.is_some() => ShardChange::Transferred { from, to: node },
        _ => ShardChange::Elected { node },
    });

    let copies = is.holders().filter(|node| !was.holders().any(|held| held == *node));
    copies.map(|to| ShardChange::Copied { to }).chain(state).chain(leader).collect()
}

fn shards(old: &Picture, new: &Picture) -> Sentences {
    let alive = new.nodes.iter().filter(|node| node.alive).map(|node| node.id).collect();
    let mut counts: BTreeMap<ShardChange, usize> = BTreeMap::new();
    for (was, is) in paired(&old.shards, &new.shards, |shard| shard.id).into_iter().filter_map(|(was, is)| was.zip(is))
    {
        for change in changes(was, is, &alive) {
            *counts.entry(change).or_default() += 1;
        }
    }

    let sentence = |(change, shards)| {
        let shards = count(shards);
        match change {
            ShardChange::Stopped => (Tone::Bad, format!("{shards} stopped serving, because too few copies respond.")),
            ShardChange::Electing => (Tone::Warn, format!("{shards} began to elect a leader. Calls wait meanwhile.")),
            ShardChange::TakenOver { by, from } => {
                (Tone::Good, format!("Node {by} took over {shards} from node {from}, with all acknowledged writes."))
            }
            ShardChange::Elected { node } => (Tone::Good, format!("Node {node} was elected to lead {shards}.")),
            ShardChange::Transferred { from, to } => {
                (Tone::Info, format!("Node {to} leads {shards} instead of node {from}."))
            }
            ShardChange::Copied { to } => (Tone::Info, format!("Node {to} receives a copy of {shards}.")),
            ShardChange::Complete => (Tone::Good, format!("All copies of {shards} respond again.")),
        }
    };
    counts.into_iter().map(sentence).collect()
}
