//! Tests of claims and positions against a node in this process.

use std::collections::BTreeMap;

use trivet_base::runtime::{Clock, timeout};
use trivet_base::types::{
    Error, LINKS_TABLE, Limits, Link, LinkCause, LinkId, LinkRequests, LinkSource, LinkState, LinkStatus, Reason,
};
use trivet_server::testing::Cluster;
use trivet_wire::admin::NewTable;

use crate::context::LastError;
use crate::letters::{LETTERS_MAX, Letters};
use crate::position::{Phase, Position};
use crate::progress::{Claim, LinkProgress};
use crate::reader::{RecordChunk, RecordReader, read_failure};
use crate::record::Record;
use crate::sink::{Context, Failure, Refused};

fn context() -> Context {
    let link = Link { from: LinkSource { table: "rows".into(), ..LinkSource::default() }, ..Link::default() };
    Context {
        name: "out".into(),
        id: LinkId(1),
        link,
        token: 1,
        clock: Clock::system(),
        error: LastError::default(),
        notes: Default::default(),
    }
}

fn progress(status: LinkStatus) -> LinkProgress {
    LinkProgress::new(status, Position::default(), Letters::default(), Clock::system().now())
}

/// Connects a client whose deadlines are long enough for a busy machine.
async fn patient_client(cluster: &Cluster) -> trivet_client::Client {
    let deadline = std::time::Duration::from_secs(60);
    let options = trivet_client::Options { deadline, admin_deadline: deadline, ..Default::default() };
    trivet_client::Client::connect(&[cluster.endpoint()], options).await.expect("connected")
}

#[tokio::test(flavor = "multi_thread")]
async fn a_replaced_runner_can_neither_save_nor_claim() {
    let cluster = Cluster::start().await.unwrap();
    let client = patient_client(&cluster).await;
    for table in [LINKS_TABLE, "rows"] {
        client.admin().create_table(NewTable::hash(table, 1)).await.unwrap();
    }
    // The node deletes the rows of links that its catalog lacks.
    let offer = r#"{"connections":{"c":{"kind":"files","tables":["rows"]}}}"#;
    client.table(LINKS_TABLE).put("{runners}/test", offer).await.unwrap();
    let mut link = context().link;
    link.to.connection = "c".into();
    client.admin().create_link("out", &link).await.unwrap();
    let id = client.admin().links().await.unwrap()[0].row.id;
    let at = |records| Position { records, ..Position::default() };
    let status = LinkStatus::default();

    let old = Claim::new(&client, id, 5).await.unwrap();
    old.save(&[], &at(1), &status).await.unwrap();
    let new = Claim::new(&client, id, 6).await.unwrap();

    assert_eq!(old.save(&[], &at(2), &status).await.unwrap_err().reason, Reason::PreconditionFailed);
    assert_eq!(Claim::new(&client, id, 5).await.err().unwrap().reason, Reason::PreconditionFailed);
    assert_eq!(new.load(0, &Clock::system()).await.unwrap().position, at(1));
    cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_new_reader_at_every_position_returns_each_row_and_each_later_change_once() {
    let cluster = Cluster::start_with_limits(Limits { page_rows_max: 3, ..Limits::default() }).await.unwrap();
    let client = patient_client(&cluster).await;
    client.admin().create_table(NewTable::hash("rows", 3)).await.unwrap();
    let table = client.table("rows");
    let mut expected = BTreeMap::<_, Vec<_>>::new();
    let mut write = async |number: u32| {
        let key = bytes::Bytes::from(format!("k{}", number % 20));
        let value = bytes::Bytes::from(number.to_string());
        expected.entry(key.clone()).or_default().push(Some(value.clone()));
        table.put(key, value).await.unwrap();
    };
    for number in 0..20 {
        write(number).await;
    }

    let mut position = Position::default();
    let mut records = Vec::new();
    let mut later = 20..50;
    let mut end = None;
    let read = async {
        while end.is_none_or(|end| position.phase != Phase::Changes || position.version < end) {
            let chunk = RecordReader::new(&client, &context(), position.clone()).next().await.unwrap();
            records.extend(chunk.records);
            position = chunk.after;
            match later.next() {
                Some(number) => write(number).await,
                None => end = end.or(Some(client.snapshot(&["rows"]).await.unwrap())),
            }
        }
    };
    timeout(std::time::Duration::from_secs(120), read).await.expect("the reader passes the snapshot");

    assert!(matches!((&records[0], &records[21]), (Record::SweepBegin(one), Record::SweepEnd(other)) if one == other));
    assert_eq!((position.records, position.rows), (52, 50));
    let mut found = BTreeMap::<_, Vec<_>>::new();
    for record in records {
        if let Record::Row(row) = record {
            found.entry(row.key).or_default().push(row.value);
        }
    }
    assert_eq!(found, expected);
    cluster.stop().await;
}

#[test]
fn a_stop_outlasts_a_change_of_runners_and_ends_with_the_next_request() {
    let requests = LinkRequests { retries: 1, ..LinkRequests::default() };
    let mut first = progress(LinkStatus::default());
    first.stop(Failure::position_lost("why".into()), requests);
    let mut second = progress(first.status("first", &context()));
    assert!(!second.follow_requests(false, requests));
    let status = second.status("second", &context());
    assert_eq!((status.state, status.cause), (LinkState::Stopped, Some(LinkCause::PositionLost)));
    assert!(second.follow_requests(false, LinkRequests { sweeps: 1, ..requests }));
}

#[test]
fn the_status_names_the_cause_of_an_error_of_the_cluster() {
    let context = context();
    let shown = |failure: Failure| {
        context.error.note(failure);
        progress(LinkStatus::default()).status("runner", &context).cause
    };

    for (reason, cause) in [
        (Reason::RefusedByRule, LinkCause::ClusterRefuses),
        (Reason::RateLimited, LinkCause::ClusterRefuses),
        (Reason::NoQuorum, LinkCause::ClusterUnavailable),
        (Reason::ResultUndetermined, LinkCause::ClusterUnavailable),
        (Reason::KeyTooLarge, LinkCause::Other),
    ] {
        let error = Error::new(reason, "why");
        assert_eq!(shown(read_failure(&error, &context)), Some(cause), "{reason:?}");
        assert_eq!(shown(Failure::from(error).at("db")), Some(cause), "{reason:?}");
    }
    assert_eq!(read_failure(&Error::new(Reason::CursorTrimmed, "why"), &context).cause, LinkCause::PositionLost);
}

#[test]
fn the_position_does_not_pass_a_refused_row_without_a_dead_letter() {
    let row = |key: usize| {
        let key = key.to_string().into();
        let timestamp = Default::default();
        Record::Row(trivet_base::types::Row { key, timestamp, value: None, expires_ms: None })
    };
    let after = Position { records: 1, ..Position::default() };
    let chunk = RecordChunk { records: (0..=LETTERS_MAX).map(row).collect(), after, complete_at: None };
    let refused = (0..=LETTERS_MAX).map(|index| Refused::bad_row(index, String::new())).collect();
    let mut progress = progress(LinkStatus::default());
    let failure = progress.note(chunk, refused, &context()).unwrap_err();
    assert_eq!((failure.stops, failure.cause), (true, LinkCause::TooManyBadRows));
    assert_eq!(progress.position, Position::default());
}

#[tokio::test]
async fn a_path_outside_the_directory_of_the_connection_is_refused() {
    let folder = tempfile::tempdir().unwrap();
    let text = format!("[c]\ntables = ['t']\nurl = 'file://{}/out'", folder.path().display());
    let connections = crate::connections::Connections::parse(&text).unwrap();
    let link = toml::from_str("from.table = 't'\nto = { connection = 'c', path = '../a' }").unwrap();
    assert!(crate::systems::Systems::for_link(&connections, "out", &link).is_err());
    assert!(crate::systems::check(&connections, "out", &link).await.unwrap_err().message.contains("`to.path`"));
}
