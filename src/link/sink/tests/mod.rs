//! Tests of the sinks, and what they share.

mod bucket;
mod directory;
mod model;
mod server;
mod webhook;

use std::fmt::Debug;
use std::ops::Range;
use std::time::Duration;

use serde_json::Value;
use sha2::{Digest, Sha256};
use tempfile::TempDir;
use trivet_base::runtime::{Clock, sleep, timeout};
use trivet_base::text::hex;
use trivet_base::types::{LinkId, Row, Timestamp};

use super::{Context, Failure, FileSink, Folder, Sent, Sink, WebhookReceiver, WebhookSink, try_folder};
use crate::connections::{ConnectionTarget, Connections};
use crate::context::LastError;
use crate::position::Position;
use crate::record::Record;

const DELIVERED: Result<Sent, Failure> = Ok(Sent::Delivered(Vec::new()));
/// The secret of the tests, which is also part of their URLs and responses.
const SECRET: &str = "hunter2";

/// A link named `out` with its connection.
struct Setup {
    folder: TempDir,
    connections: Connections,
    context: Context,
}

fn context() -> Context {
    let link = toml::from_str("from.table = 't'\nto.connection = 'c'").unwrap();
    Context {
        name: "out".into(),
        id: LinkId(171),
        link,
        token: 1,
        clock: Clock::system(),
        error: LastError::default(),
        notes: Default::default(),
    }
}

impl Setup {
    fn new(fields: &str) -> Setup {
        let setup = Setup { folder: TempDir::new().unwrap(), connections: Connections::default(), context: context() };
        setup.write("secret", &format!("{SECRET}\n"));
        setup.write("c.toml", &format!("[c]\ntables = ['t']\n{fields}"));
        Setup { connections: Connections::read(&setup.folder.path().join("c.toml")).unwrap(), ..setup }
    }

    fn write(&self, name: &str, content: &str) {
        std::fs::write(self.folder.path().join(name), content).unwrap();
    }

    fn target(&self) -> ConnectionTarget {
        self.connections.for_link(&self.context.link).unwrap()["c"].target.clone()
    }

    fn store(&self) -> Folder {
        let path = self.context.link.path(&self.context.name);
        match self.target() {
            ConnectionTarget::Files(directory) => Folder::in_directory(&directory, path),
            ConnectionTarget::S3(s3) => Folder::in_bucket(&s3, path),
            _ => panic!("the connection has no files"),
        }
    }

    fn open(&self) -> Box<dyn Sink> {
        match self.target() {
            ConnectionTarget::Webhook(webhook) => Box::new(WebhookSink::new(&webhook, self.context.clone())),
            _ => Box::new(FileSink::new(self.store(), self.context.clone())),
        }
    }

    /// A sink that continues at this record.
    async fn resumed(&self, records: u64) -> Box<dyn Sink> {
        let mut sink = self.open();
        assert_eq!(soon(sink.resume(at(records))).await, Ok(at(records)));
        sink
    }

    async fn check(&self) -> Result<(), String> {
        let Context { name, link, clock, .. } = &self.context;
        match self.target() {
            ConnectionTarget::Webhook(webhook) => {
                soon(WebhookReceiver::new(&webhook, name, clock.clone()).check()).await
            }
            _ => soon(try_folder(self.store(), name, link)).await,
        }
    }

    async fn assert_check_says(&self, words: &str) {
        let why = self.check().await.expect_err(words);
        assert!(why.contains(words) && !why.contains(SECRET) && !why.contains("127.0.0.1"), "{words}: {why}");
    }

    /// Runs a call until the sink reports an error with these words.
    async fn until_error(&self, call: impl Future<Output: Debug>, words: &str) {
        self.context.error.clear();
        until(call, || self.context.error.get().is_some_and(|failure| failure.text.contains(words))).await;
    }
}

async fn soon<F: Future>(future: F) -> F::Output {
    timeout(Duration::from_secs(60), future).await.expect("done in time")
}

/// Runs a call, which must not end, until a condition holds.
async fn until(call: impl Future<Output: Debug>, holds: impl Fn() -> bool) {
    let wait = async {
        while !holds() {
            sleep(Duration::from_millis(2)).await;
        }
    };
    tokio::select! {
        ended = call => panic!("the call ended with {ended:?}"),
        () = soon(wait) => {}
    }
}

fn at(records: u64) -> Position {
    Position { records, cursor: records.to_be_bytes().into(), ..Position::default() }
}

/// Rows of 97 keys with these versions, and with values of this size.
fn rows(versions: Range<u64>, bytes: usize) -> Vec<Record> {
    let row = |n| {
        let key = format!("k{}", n % 97).into();
        let value = Some(vec![b'v'; bytes].into());
        Record::Row(Row { key, timestamp: Timestamp(n), value, expires_ms: None })
    };
    versions.map(row).collect()
}

fn version(record: &Value) -> u64 {
    record["version"].as_str().unwrap().parse().unwrap()
}

/// Sends the records with these numbers. The last one is a marker that closes the file.
async fn send_file(sink: &mut Box<dyn Sink>, numbers: Range<u64>) -> Result<Sent, Failure> {
    let last = numbers.end - 1;
    assert_eq!(sink.send(&rows(numbers.start..last, 3), &at(last)).await, Ok(Sent::Buffered));
    soon(sink.send(&[Record::SweepEnd(Timestamp(last))], &at(numbers.end))).await
}

/// Follows the manifests as a consumer does, checks that they have each record once, and counts the records.
fn consume(read: impl Fn(&str) -> Option<Vec<u8>>) -> u64 {
    let mut next = 0;
    while let Some(manifest) = read(&format!("manifests/{next:020}.json")) {
        let manifest: Value = serde_json::from_slice(&manifest).unwrap();
        let first = next;
        let name = manifest["file"].as_str().unwrap();
        assert!(name.starts_with(&format!("records/{first:020}")), "{name}");
        let file = String::from_utf8(read(name).expect("the file of a manifest")).unwrap();
        for line in file.lines() {
            assert_eq!(version(&serde_json::from_str(line).unwrap()), next);
            next += 1;
        }
        let expected = serde_json::json!({
            "format": 1, "link": "out", "link_id": "00000000000000ab", "table": "t", "file": name, "first": first,
            "next": next, "bytes": file.len(), "sha256": hex(&Sha256::digest(&file)), "position": at(next),
        });
        assert!(manifest == expected && next > first, "{manifest} is not {expected}");
    }
    next
}

fn assert_stops<T: Debug>(result: Result<T, Failure>, words: &str) {
    assert!(matches!(&result, Err(Failure { stops: true, text, .. }) if text.contains(words)), "{words}: {result:?}");
}
