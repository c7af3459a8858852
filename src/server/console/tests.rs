//! Pictures and events of invented sequences of statuses.

use serde_json::json;
use trivet_base::types::{Problem, ProblemCode};
use trivet_wire::admin::ClusterStatus;
use trivet_wire::proto::v1;

use super::events::Events;
use super::picture::{Picture, ShardState};

/// Three nodes with one shard.
fn status(alive: &[u64], leader: Option<u64>, requests: u64) -> ClusterStatus {
    let nodes = (1..=3).map(|id| v1::NodeInfo { id, alive: alive.contains(&id), ..Default::default() }).collect();
    let replicas = (1..=3).map(|id| v1::ReplicaInfo { id, node: id, voter: true }).collect();
    let load = leader.map(|_| v1::ShardLoad { requests, ..Default::default() });
    let system = Some(v1::ShardInfo { replicas, leader, load, ..Default::default() });
    v1::StatusResponse { nodes, system, ..Default::default() }.try_into().expect("a status")
}

#[derive(Default)]
struct Film {
    picture: Picture,
    events: Events,
}

impl Film {
    /// Takes the next picture some seconds later, and returns its events in order.
    fn next(&mut self, seconds: u64, status: ClusterStatus) -> Vec<String> {
        let picture = Picture::new(status, self.picture.at_ms + 1_000 * seconds, &self.picture);
        self.events.add(&self.picture, &picture);
        self.picture = picture;
        let events = json!(self.events);
        let new = events.as_array().expect("a list").iter().rev().filter(|event| event["at_ms"] == self.picture.at_ms);
        new.map(|event| event["text"].as_str().expect("a text").to_owned()).collect()
    }
}

#[test]
fn a_failover_is_reported_step_by_step() {
    let mut film = Film::default();
    assert!(film.next(1, status(&[1, 2, 3], Some(1), 0)).is_empty());
    assert_eq!(
        film.next(1, status(&[2, 3], None, 0)),
        ["Node 1 stopped responding. It led 1 shard.", "1 shard began to elect a leader. Calls wait meanwhile."]
    );
    assert_eq!(
        film.next(1, status(&[2, 3], Some(2), 0)),
        ["Node 2 took over 1 shard from node 1, with all acknowledged writes."]
    );
    assert!(film.next(29, status(&[2, 3], Some(2), 0)).is_empty());
    assert_eq!(film.picture.shards[0].former_leader, Some(1));
    assert_eq!(
        film.next(1, status(&[1, 2, 3], Some(2), 0)),
        ["Node 1 responds again, and receives the writes that it missed.", "All copies of 1 shard respond again."]
    );
    assert_eq!(film.picture.shards[0].former_leader, None);
    assert_eq!(film.next(1, status(&[1, 2, 3], Some(1), 0)), ["Node 1 leads 1 shard instead of node 2."]);
}

#[test]
fn a_replaced_store_is_reported_although_its_node_was_never_seen_down() {
    let mut film = Film::default();
    let mut replaced = status(&[1, 2, 3], Some(1), 0);
    film.next(1, replaced.clone());
    replaced.nodes[2].incarnation.0 += 1;
    assert_eq!(film.next(1, replaced), ["Node 3 has replaced its damaged or lost store, and copies its shards again."]);
}

#[test]
fn a_leader_without_a_majority_does_not_count() {
    let mut film = Film::default();
    film.next(1, status(&[1], Some(1), 0));
    assert_eq!((film.picture.shards[0].state, film.picture.shards[0].leader), (ShardState::Stopped, None));
}

#[test]
fn a_rate_needs_recent_counters_of_the_same_replicas() {
    let mut film = Film::default();
    let mut rate = |seconds, alive: &[u64], requests| {
        film.next(seconds, status(alive, Some(1), requests));
        film.picture.shards[0].requests_per_second
    };
    assert_eq!(rate(1, &[1, 2], 100), None);
    assert_eq!(rate(2, &[1, 2], 300), Some(100.0));
    assert_eq!(rate(1, &[1, 2, 3], 9_000), None, "a node has returned with its counter");
    assert_eq!(rate(1, &[1, 2, 3], 400), None, "a node has restarted");
    assert_eq!(rate(60, &[1, 2, 3], 500), None);
}

#[test]
fn a_lasting_problem_has_two_events() {
    let mut film = Film::default();
    let mut with = |sentences: &[&str]| {
        let findings = sentences.iter().map(|sentence| Problem::new(ProblemCode::DiskSlow, *sentence)).collect();
        film.next(1, ClusterStatus { findings, ..status(&[1, 2, 3], Some(1), 0) })
    };
    let events = [with(&[]), with(&["400 ms"]), with(&["500 ms"]), with(&[])].concat();
    assert_eq!(events, ["`DISK_SLOW` began: 400 ms", "`DISK_SLOW` is no longer reported."]);
}

#[test]
fn events_are_bounded_in_number_and_age() {
    let mut film = Film::default();
    for round in 0..300 {
        film.next(1, status(&[1, 2, 3], Some(1 + round % 2), 0));
    }
    assert_eq!(json!(film.events).as_array().map(Vec::len), Some(200));
    film.next(3_601, status(&[1, 2, 3], Some(2), 0));
    assert_eq!(json!(film.events), json!([]));
}

#[test]
fn notes_name_no_keys() {
    let notes = [r"90 % of them for 'ana\' s' and its group", "the node's clock and the leader's differ"];
    let status = ClusterStatus { notes: notes.map(str::to_owned).into(), ..status(&[1], None, 0) };
    let picture = Picture::new(status, 0, &Picture::default());
    assert_eq!(picture.notes, ["90 % of them for one key and its group", notes[1]]);
}
