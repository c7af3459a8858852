//! Transactions in the simulated cluster.
//!
//! One seed in four has three more tables: counters, documents and registers. Clients write them with transactions and
//! plain batches ([`writer`]), read them at every level and in snapshots ([`reader`]), and follow their changes
//! ([`follower`]). In a run with carriers, most transactions take one log entry; otherwise they take two phases. Some
//! runs also have a view of the documents, or a fourth table that is dropped while transactions write to it.
//!
//! Meanwhile, [`locks`] checks the locks and commit records of every replica, and [`steps`] counts the steps of the
//! protocol. At the end, [`judge`] compares all responses with the final history, by the model in [`naive`].

pub mod faults;
mod follower;
mod judge;
pub mod locks;
mod naive;
mod reader;
pub mod stage;
pub mod steps;
mod writer;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use parking_lot::Mutex;
use trivet_base::types::{Change, Outcome, ReadLevel, Timestamp, Transaction, Versioned};

use super::entropy::Random;
use super::oracle::Found;

/// The table of integers. Half of them expire.
const COUNTERS: &str = "counters";
/// The table of JSON objects. They never expire.
const DOCUMENTS: &str = "documents";
/// The table of opaque values. Half of them expire.
const REGISTERS: &str = "registers";
/// The tables that last for the whole run. All have the same keys.
pub const TABLES: [&str; 3] = [COUNTERS, DOCUMENTS, REGISTERS];
/// The table that is dropped. Transactions only put values into it, so no outcome depends on its content.
const DROPPED: &str = "dropped";
/// The view that shows, for each document, the number of the call that wrote it last.
const AUTHORS: &str = "authors";

/// The choices about transactions that the seed determines.
#[derive(Clone, Debug)]
pub struct TransactionPlan {
    /// Number of shards of each table.
    pub shards: u32,
    /// Number of tags, each with two keys in each table.
    pub tags: u64,
    /// Number of clients that write, and of clients that read.
    pub clients: u64,
    /// Maximum pause between two calls of one client.
    pub think: Duration,
    /// How many in a thousand splits, merges and moves concern these tables.
    pub share_per_mille: u64,
    /// Whether the documents have a view.
    pub view: bool,
    /// Time from the first writes until a table is dropped; `None` if the run has no such table.
    pub dropped_after: Option<Duration>,
    /// Whether clocks may jump by minutes. Most transactions then fail with `CLOCKS_APART`.
    pub far_jumps: bool,
}

impl TransactionPlan {
    /// Draws the plan of a seed. One seed in four has transactions.
    pub fn draw(random: &mut Random) -> Option<TransactionPlan> {
        random.per_mille(250).then(|| TransactionPlan {
            shards: u32::try_from(random.within(1, 2)).expect("small"),
            tags: random.within(2, 4),
            clients: random.within(2, 3),
            think: Duration::from_millis(*random.pick(&[20, 60, 150])),
            share_per_mille: 700,
            view: random.per_mille(300),
            dropped_after: random.per_mille(400).then(|| random.span(Duration::from_secs(1), Duration::from_secs(5))),
            far_jumps: random.per_mille(300),
        })
    }

    /// All keys of a table.
    fn keys(&self, table: &str) -> Vec<Key> {
        (0..self.tags).flat_map(|tag| Key::of_tag(table, tag)).collect()
    }

    /// A random key of a table.
    fn key(&self, table: &str, random: &mut Random) -> Key {
        let keys = Key::of_tag(table, random.below(self.tags));
        random.pick(&keys).clone()
    }
}

/// A key with its table.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Key {
    table: String,
    name: Bytes,
}

impl Key {
    fn new(table: &str, name: &Bytes) -> Key {
        Key { table: table.to_owned(), name: name.clone() }
    }

    /// The two keys of a tag.
    fn of_tag(table: &str, tag: u64) -> [Key; 2] {
        ["a", "b"].map(|letter| Key::new(table, &format!("{{{tag}}}{letter}").into()))
    }

    /// Whether the values of the key may have a time to live.
    fn expires(&self) -> bool {
        self.table != DOCUMENTS && self.name.ends_with(b"b")
    }

    /// The partition of a document in the view: its name without braces.
    fn partition(&self) -> String {
        String::from_utf8_lossy(&self.name).replace(['{', '}'], "")
    }
}

/// The result of a call that writes, as far as clients know. Times are microseconds since the run began.
#[derive(Clone, Debug)]
enum Fate {
    /// The call got this outcome, first at this time.
    Answered(u64, Outcome),
    /// A patch found no document, and the client learned it at this time.
    NoDocument(u64),
    /// The call failed, without effect.
    Failed,
    /// The call may or may not have taken effect.
    Unknown,
}

/// A transaction or a plain batch. Its first operation on a lasting table contains its number, so no two calls make
/// the same versions.
#[derive(Clone, Debug)]
struct Call {
    /// The index in [`History::calls`] plus one.
    id: u64,
    /// When the call was first sent.
    from: u64,
    transaction: Transaction,
    /// Whether it is sent as a batch. All its keys then have one table and one tag.
    plain: bool,
    /// Whether it was sent more than once. If so, the failure of one attempt shows nothing about the others.
    repeated: bool,
    fate: Fate,
}

impl Call {
    /// When the call was first answered.
    fn answered(&self) -> Option<u64> {
        match self.fate {
            Fate::Answered(at, _) | Fate::NoDocument(at) => Some(at),
            Fate::Failed | Fate::Unknown => None,
        }
    }
}

/// One response to a read of keys or to a scan.
#[derive(Clone, Debug)]
struct Reading {
    /// When the read was sent, and when it was answered.
    from: u64,
    at: u64,
    level: ReadLevel,
    /// The version that the response names.
    as_of: Timestamp,
    /// Maximum age that the response stated, in microseconds.
    age: Option<u64>,
    /// Every key that the response covers, present or absent.
    found: BTreeMap<Key, Option<Versioned>>,
    /// The versions that the read's token covers.
    least: BTreeMap<Key, Timestamp>,
    /// A scan lacks the rows that had expired when it began, also if its snapshot is older.
    is_scan: bool,
}

/// A snapshot of tables. The scans at its version are recorded as readings.
#[derive(Clone, Debug)]
struct Snapshot {
    /// When it was requested.
    from: u64,
    tables: Vec<&'static str>,
    version: Timestamp,
}

/// A linearizable read of the view.
#[derive(Clone, Debug)]
struct ViewReading {
    from: u64,
    at: u64,
    document: Key,
    /// The number of the call that wrote the document last; `None` if the view has no row for it.
    author: Option<u64>,
}

/// A page of changes.
#[derive(Clone, Debug)]
struct ChangesReading {
    changes: Vec<Change>,
    /// By the age of the page, the follower has all changes that were acknowledged before this time.
    proven: Option<u64>,
}

/// Everything that the clients did.
#[derive(Default)]
struct History {
    calls: Vec<Call>,
    readings: Vec<Reading>,
    snapshots: Vec<Snapshot>,
    view_readings: Vec<ViewReading>,
    /// The pages that the follower of each table received.
    changes: BTreeMap<&'static str, Vec<ChangesReading>>,
    /// The newest version that a response has named. It serves as the token of all clients.
    token: Timestamp,
    /// The newest version of each key that a client has seen or made.
    seen: BTreeMap<Key, Timestamp>,
    /// Whether a call has failed with `CLOCKS_APART`.
    clocks_were_apart: bool,
}

impl History {
    fn saw(&mut self, key: Key, version: Timestamp) {
        let newest = self.seen.entry(key).or_default();
        *newest = (*newest).max(version);
    }
}

/// The history, which all clients share.
type Shared = Arc<Mutex<History>>;

/// The final history: all versions of all keys of the lasting tables.
type Versions = BTreeMap<Key, BTreeMap<Timestamp, Found>>;

fn micros(span: Duration) -> u64 {
    u64::try_from(span.as_nanos().div_ceil(1_000)).expect("a run is short")
}
