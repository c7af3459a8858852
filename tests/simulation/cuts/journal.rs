//! What the actors have done and seen. Times are microseconds since the run began.

use std::collections::BTreeMap;
use std::ops::Range;

use bytes::Bytes;
use serde_json::Value;
use trivet_base::keyspace::Layout;
use trivet_base::types::ViewCut;
use trivet_base::types::{Header, ReadLevel, ScanRequest, ShardId, TableId, Timestamp};

use super::ShopView;

/// The record of one run.
#[derive(Default)]
pub struct Journal {
    /// The acknowledged transactions.
    pub commits: Vec<Commit>,
    /// The last document that was drawn for each row.
    pub last_documents: BTreeMap<(&'static str, u64), Value>,
    /// All answers of views.
    pub answers: Vec<ViewAnswer>,
    /// The table of each shard of a view, also of former ones.
    pub shards: BTreeMap<ShardId, (TableId, Layout)>,
    /// The cuts of each view's table, by their local versions.
    pub cuts: BTreeMap<TableId, BTreeMap<Timestamp, ViewCut>>,
    /// The local versions at which a view's table may show deliberate damage.
    pub damaged: Vec<(TableId, Range<Timestamp>)>,
    /// Whether all views have been ready.
    pub are_views_built: bool,
}

/// The rows that a read asks for.
#[derive(Clone, Debug)]
pub enum Selection {
    /// One key.
    Key(Bytes),
    /// A page of a scan of one tag or of the whole view.
    Page(ScanRequest),
    /// The first page of a lookup. `least` is a lower bound for the first field of the order.
    Lookup { tag: &'static str, least: Option<u64>, reverse: bool },
}

/// One answer of a view.
#[derive(Clone, Debug)]
pub struct ViewAnswer {
    pub view: ShopView,
    /// When the read was sent.
    pub sent: u64,
    pub level: ReadLevel,
    pub selection: Selection,
    pub header: Header,
    /// Keys and values.
    pub rows: Vec<(Bytes, Bytes)>,
    /// The cursor of the next page.
    pub cursor: Option<Bytes>,
}

/// An acknowledged transaction.
#[derive(Clone, Debug)]
pub struct Commit {
    /// When it was acknowledged, in microseconds since the start.
    pub acknowledged: u64,
    /// Transactions in different shards can have the same version.
    pub version: Timestamp,
    /// The table and the key of each row that it has written.
    pub rows: Vec<(&'static str, String)>,
}
