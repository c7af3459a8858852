//! Tests claims and feeds: against a `model`, and at the limits that the model does not reach.

mod model;
mod shards;

use bytes::Bytes;
use trivet_base::types::{Action, Epoch, Feed, LinkId, Operation, Reason, TableId, Timestamp, Write};

use self::shards::{Shards, key};
use super::FeedCommand;
use super::apply::fed;
use super::state::PARTS_MAX;
use crate::proposing::proposal::Proposal;
use crate::transactions::{Attempt, Ballot, Decide, Places, TransactionStep};
use crate::{Command, State};

const LINK: LinkId = LinkId(7);

fn claim(link: LinkId, token: u64, revision: u64) -> Command {
    Command {
        feed: Some(Box::new(FeedCommand::Claim { link, token, revision: Timestamp(revision) })),
        ..Command::default()
    }
}

fn feeding(feed: Feed) -> Command {
    Command { feed: Some(Box::new(FeedCommand::Feed(feed))), ..Command::default() }
}

fn put(at: usize, unfed_at: Option<u64>) -> Command {
    let operations = vec![Operation { key: key(at), action: Action::Put { value: "put".into(), ttl_ms: None } }];
    let mut command = Command { write: Write { operations, ..Write::default() }, ..Command::default() };
    command.settings.unfed_at = unfed_at.map(Timestamp);
    command
}

fn claimed(keys: usize) -> Shards {
    let mut shards = Shards::new(keys);
    shards.run(0, claim(LINK, 1, 5)).unwrap();
    shards
}

/// A feed that deletes the only key of its range.
fn deletion(at: usize) -> Feed {
    Feed { link: LINK, token: 1, start: key(at), end: key(at + 1), rows: vec![(key(at), None)], ..Feed::default() }
}

#[test]
fn a_claim_waits_for_prepared_transactions_and_stops_later_ones() {
    let attempt = Attempt { anchor: key(0), begun: Timestamp(1), nonce: 1 };
    let since = Timestamp(1);
    let step = |step| Command { step: Some(Box::new(step)), ..put(0, Some(4)) };
    let prepare = step(TransactionStep::Prepare { attempt: attempt.clone(), since });
    let mut shards = Shards::new(2);
    shards.split(1);
    let version = Some(shards.run(0, prepare.clone()).unwrap().timestamp);
    assert_eq!(shards.run(0, claim(LINK, 1, 5)), Err(Reason::KeyLocked));
    // A merge brings the lock into a claimed shard.
    shards.run(1, claim(LINK, 1, 5)).unwrap();
    shards.merge(1);
    assert_eq!(shards.run(0, feeding(deletion(0))), Err(Reason::KeyLocked));
    let finish = TransactionStep::Finish { attempt: attempt.clone(), version, keys: vec![key(0)] };
    shards.run(0, Command::of_step(finish)).unwrap();
    assert!(shards.run(0, feeding(deletion(0))).unwrap().applied);

    let places = Places { indexes: vec![0], conditions: 0, operations: 1 };
    let decide =
        Decide { attempt, since, fingerprint: 0, places, ballot: Ballot::empty(), locked: vec![], forget: vec![] };
    assert_eq!(shards.run(0, prepare), Err(Reason::WrongEpoch));
    assert_eq!(shards.run(0, step(TransactionStep::Decide(decide))), Err(Reason::WrongEpoch));
    assert_eq!(shards.versions(0).len(), 2);
}

#[test]
fn a_fence_stops_older_revisions_after_a_merge_and_a_split() {
    let fence = |revision| Command { fence: Timestamp(revision), ..Command::default() };
    let mut shards = Shards::new(2);
    shards.split(1);
    shards.run(1, fence(5)).unwrap();
    shards.run(0, put(0, Some(4))).unwrap();
    shards.merge(1);
    shards.run(0, fence(3)).unwrap();
    shards.split(1);

    for at in 0..2 {
        let attempt = Attempt { anchor: key(at), begun: Timestamp(1), nonce: 1 };
        let prepare = Some(Box::new(TransactionStep::Prepare { attempt, since: Timestamp(1) }));
        assert_eq!(shards.run(at, Command { step: prepare, ..put(at, Some(4)) }), Err(Reason::WrongEpoch));
        assert_eq!(shards.run(at, put(at, Some(4))), Err(Reason::WrongEpoch));
        assert!(shards.run(at, put(at, Some(5))).unwrap().applied);
        assert!(shards.run(at, put(at, None)).unwrap().applied);
    }
}

#[test]
fn the_writes_of_a_node_itself_pass_a_claim_and_keep_it() {
    let mut shards = claimed(1);
    assert!(shards.run(0, put(0, None)).unwrap().applied);
    assert_eq!(shards.state(0).feeds.link(), Some(LINK));
}

#[test]
fn a_repair_is_refused_once_a_later_deletion_may_have_been_trimmed() {
    let mut shards = claimed(1);
    let deleted = shards.run(0, feeding(deletion(0))).unwrap().timestamp;
    let repair = |seen| feeding(Feed { seen: Some(seen), rows: vec![(key(0), Some("old".into()))], ..deletion(0) });
    assert_eq!(fed(&shards.run(0, repair(deleted.previous())).unwrap()).skipped, 1);
    shards.propose(0, Proposal { horizon: Some(deleted), ..Proposal::default() });
    assert!(!shards.run(0, repair(deleted.previous())).unwrap().applied);
    assert!(shards.run(0, repair(deleted)).unwrap().applied);
}

#[test]
fn feeds_divide_a_shard_into_a_limited_number_of_parts() {
    let mut shards = claimed(PARTS_MAX + 1);
    for at in 0..PARTS_MAX {
        let feed = Feed { to: key(at), ..deletion(at) };
        assert_eq!(shards.run(0, feeding(feed)).unwrap().applied, at < PARTS_MAX - 1);
    }
    for range in shards.state(0).feeds.ranges(&key(0), &key(PARTS_MAX + 1)) {
        let feed = Feed {
            start: range.start,
            end: range.end,
            from: range.position,
            to: "end".into(),
            rows: vec![],
            ..deletion(0)
        };
        assert!(shards.run(0, feeding(feed)).unwrap().applied);
    }
    assert_eq!(shards.state(0).feeds.parts.len(), 1);
}

#[test]
fn the_checksum_covers_the_position_which_invalid_feeds_do_not_move() {
    let mut shards = claimed(2);
    let before = shards.checksum(0);
    let empty = Feed { to: "1".into(), rows: vec![], ..deletion(0) };
    assert_eq!(
        shards.run(0, feeding(Feed { rows: vec![(key(1), None)], ..empty.clone() })),
        Err(Reason::InvalidRequest)
    );
    for feed in [Feed { mark: Some(Timestamp::MAX), ..empty.clone() }, Feed { start: key(2), ..empty.clone() }] {
        assert!(!shards.run(0, feeding(feed)).unwrap().applied);
    }
    assert_eq!(shards.checksum(0), before);
    shards.run(0, feeding(empty)).unwrap();
    assert_ne!(shards.checksum(0), before);
}

/// These encodings are storage formats. Changing them breaks running clusters.
#[test]
fn the_encodings_of_claims_feeds_and_positions_are_stable() {
    let start = Bytes::from("a");
    let end = Bytes::from("z");
    let mut state = State::fresh(TableId(1), start.clone(), end.clone(), Epoch(1));
    let unfed = state.encode();
    state.feeds.claim(LINK, 1, Timestamp(5), (&start, &end)).unwrap();
    let mark = Some(Timestamp(2));
    let seen = Some(Timestamp(3));
    let rows = vec![("b".into(), Some(Bytes::new())), ("c".into(), None)];
    let feed = Feed { start, end, to: "q".into(), mark, seen, rows, ..deletion(0) };
    assert!(state.feeds.advance(&feed));
    let commands = [claim(LINK, 1, 5), feeding(Feed { from: "p".into(), ..feed })];
    let all = commands.iter().map(Command::encode).chain([unfed, state.encode()]);
    let hex: Vec<String> = all.map(|bytes| bytes.iter().map(|byte| format!("{byte:02x}")).collect()).collect();
    assert_eq!(hex.join("\n"), include_str!("../../testdata/feeds.hex").trim());
}
