//! Tests of the cursor and of the search for stale keys.

use std::collections::BTreeSet;

use bytes::Bytes;
use trivet_base::types::{LinkId, Timestamp};

use super::{EventKind, Failure, RecordDecoder, context, decoder, shown};
use crate::kafka::message::{Fetched, Origin, TopicMessage, TopicWriter};
use crate::kafka::progress::{TopicProgress, cursor};
use crate::kafka::stale::StaleKeySearch;
use crate::source::{Cursor, Event};

const SWEEPER: TopicWriter = TopicWriter { token: 2, link: LinkId(1) };

fn record(offset: u64, key: &'static str, value: Option<&'static str>, link: u64, token: u64) -> TopicMessage<'static> {
    let stamp = Some((TopicWriter { token, link: LinkId(link) }, Timestamp(1)));
    TopicMessage {
        offset,
        key: Some(key.as_bytes()),
        value: value.map(str::as_bytes),
        stamp,
        origin: Origin::Here,
        ..TopicMessage::default()
    }
}

/// Reads a partition that ends at offset 20.
fn read(log: &[TopicMessage<'_>], from: &Cursor, applied: &Cursor) -> Result<Vec<Event>, Failure> {
    let mut progress = TopicProgress::new("l", decoder("to.key = '{id}'")?, from.clone(), applied.clone());
    progress.check_ends(&[20])?;
    let start = progress.add_partition(0)?;
    let mut events = Vec::new();
    let records = log.iter().copied().filter(|message| message.offset >= start).map(Fetched::Record);
    records.chain([Fetched::End(0, 20)]).try_for_each(|fetched| progress.read(fetched, &mut events))?;
    Ok(events)
}

fn after(events: &[Event]) -> Cursor {
    events.iter().map(|event| event.span.clone()).collect()
}

#[test]
fn a_runner_that_starts_after_any_event_of_a_compacted_log_reads_the_same_rest() {
    let log = [
        record(2, "a", None, 1, 5),
        record(3, "b", None, 1, 7),
        record(7, "late", None, 1, 5),
        record(8, "other", None, 2, 3),
        record(9, "user", Some(r#"{"id":1}"#), 1, 7),
        record(15, "user", None, 1, 7),
    ];
    let all = read(&log, &Cursor::default(), &Cursor::default()).unwrap();
    let changes = all.iter().filter(|event| event.kind != EventKind::Passed);
    let changes: Vec<_> = changes.map(|event| format!("{:.22}", shown(&event.kind))).collect();
    assert_eq!(changes, ["-a", "-b", "-other", r#"1={"id":1}"#, "partition 0 offset 15!"]);
    assert!(after(&all).includes(&cursor(&[20])));
    for cut in 0..=all.len() {
        assert_eq!(read(&log, &after(&all[..cut]), &after(&all)).unwrap(), all[cut..]);
    }
}

#[test]
fn only_a_record_in_its_own_partition_is_ignored_as_late() {
    let none = Cursor::default();
    for (header, expected) in
        [(Some("t/0"), "passed"), (Some("t/1"), "-late"), (Some("t2/0"), "-late"), (None, "passed")]
    {
        let origin = Origin::from_headers(|_| header.map(str::as_bytes), c"t", 0);
        let log = [record(0, "a", None, 1, 7), TopicMessage { origin, ..record(1, "late", None, 1, 5) }];
        let events = read(&log, &none, &none).unwrap();
        assert_eq!(shown(&events[events.len() - 2].kind), expected, "{header:?}");
    }
}

#[test]
fn a_late_record_without_an_origin_is_ignored_with_a_warning_in_each_later_start() {
    let log = [record(0, "a", None, 1, 7), record(1, "b", Some(r#"{"id":"b"}"#), 1, 5)];
    let log = log.map(|message| TopicMessage { origin: Origin::Unknown, ..message });
    let all = read(&log, &Cursor::default(), &Cursor::default()).unwrap();
    assert!(all[2..].iter().all(|event| event.kind == EventKind::Passed), "{all:?}");
    for cut in 0..=all.len() {
        assert_eq!(read(&log, &after(&all[..cut]), &after(&all)).unwrap(), all[cut..]);
    }

    let context = context("t", "");
    TopicProgress::new("l", RecordDecoder::new(&context).unwrap(), after(&all), after(&all));
    assert!(context.notes.all().concat().contains("replaced runner"));
}

#[test]
fn a_fence_is_an_own_deleted_key_in_a_partition_that_the_writer_has_not_reached() {
    let swept = TopicMessage { stamp: Some((SWEEPER, Timestamp(9))), ..record(0, "moved", Some("{}"), 1, 2) };
    let foreign = TopicMessage { stamp: None, ..record(0, "taken", Some("{}"), 1, 1) };
    let deleted = ["reached", "moved", "taken", "fence"].map(|key| record(0, key, None, 1, 1));

    let mut search = StaleKeySearch::new(SWEEPER, Timestamp(9), 1 << 20);
    let mut found = Vec::new();
    while !search.is_done() {
        for (partition, message) in deleted.into_iter().enumerate().chain([(0, swept), (2, foreign)]) {
            search.note(&TopicMessage { partition, ..message });
        }
        found.extend(search.end_pass());
    }
    assert_eq!(found, ["fence"]);
}

#[test]
fn a_start_between_a_deletion_and_its_tombstone_makes_no_dead_letter() {
    let link = "from.format = 'debezium'\nfrom.types.id = 'plain'\nto.key = '{user}/{id}'";
    let tombstone = TopicMessage { offset: 1, key: Some(br#"{"id":1}"#), ..TopicMessage::default() };
    let deletion = TopicMessage { offset: 0, value: Some(br#"{"op":"d","before":{"user":4}}"#), ..tombstone };
    let mut events = Vec::new();
    for log in [&[deletion][..], &[deletion, tombstone]] {
        let mut progress = TopicProgress::new("l", decoder(link).unwrap(), after(&events), after(&events));
        assert_eq!(progress.add_partition(0), Ok(0));
        log.iter().for_each(|message| progress.read(Fetched::Record(*message), &mut events).unwrap());
    }
    assert_eq!(events.iter().map(|event| shown(&event.kind)).collect::<Vec<_>>(), ["-4/1", "passed"]);
}

#[test]
fn a_log_that_lacks_an_applied_record_stops_the_link() {
    let none = Cursor::default();
    let known = after(&read(&[record(4, "a", None, 1, 1)], &none, &none).unwrap()[..2]);
    for (from, applied) in [(&known, &known), (&none, &known), (&none, &cursor(&[21])), (&none, &cursor(&[0, 1]))] {
        let found = read(&[record(4, "b", None, 1, 1)], from, applied);
        assert!(matches!(&found, Err(Failure { stops: true, text, .. }) if text.contains("truncated")), "{found:?}");
    }
    assert!(read(&[record(5, "a", None, 1, 1)], &known, &known).is_ok(), "compaction may remove the last record");
}

#[test]
fn a_search_finds_the_same_stale_keys_with_any_memory() {
    // The bits of a key choose its records: partition, link, token, version, and whether it is a put. The sweep has
    // version 9. It has moved some keys to partition 0, and a replaced writer follows it.
    let steps = [
        (0, 1, 2, 9, true),
        (1, 1, 1, 5, true),
        (1, 1, 1, 6, false),
        (1, 1, 1, 5, true),
        (1, 2, 1, 5, true),
        (1, 1, 2, 9, true),
        (1, 1, 1, 7, true),
        (1, 1, 1, 8, false),
    ];
    let is_stale = |key: &u8| key & 0b11_0001 == 0 && (key & 0b1000 != 0 || key & 0b110 == 0b10);
    let expected: BTreeSet<Bytes> = (0..=255).filter(is_stale).map(|key| vec![key].into()).collect();
    for (bytes_max, passes_expected) in [(1 << 20, 2..3), (1_000, 8..100)] {
        let mut search = StaleKeySearch::new(SWEEPER, Timestamp(9), bytes_max);
        let mut found = BTreeSet::new();
        let mut passes = 0;
        while !search.is_done() {
            for (bit, (partition, link, token, version, is_put)) in steps.into_iter().enumerate() {
                let stamp = Some((TopicWriter { token, link: LinkId(link) }, Timestamp(version)));
                let message = TopicMessage {
                    partition,
                    value: is_put.then_some(&[][..]),
                    stamp,
                    origin: Origin::Here,
                    ..TopicMessage::default()
                };
                let keys = (0..=255_u8).filter(|key| (key >> bit) & 1 == 1);
                keys.for_each(|key| search.note(&TopicMessage { key: Some(&[key]), ..message }));
            }
            found.extend(search.end_pass());
            passes += 1;
        }
        assert_eq!(found, expected);
        assert!(passes_expected.contains(&passes), "{passes}");
    }
}
