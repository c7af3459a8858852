//! One real cluster. The test takes the place of its runner and of its peer.

use std::fmt::Debug;

use bytes::Bytes;
use serde_json::json;
use trivet_base::runtime::Clock;
use trivet_base::types::{
    ClusterId, FedRange, Feed, LINKS_TABLE, MIRROR_HOLD_MS_DEFAULT, MirrorChange, MirrorCut, MirrorRole, MirrorRow,
    Read, ReadLevel, Reason, Request, Response, Result, Timestamp,
};
use trivet_client::{Client, Connection, Options};
use trivet_wire::admin::NewTable;

use crate::harness::{Cluster, HEALTHY_WITHIN, eventually, now_ms};

const PEER: ClusterId = ClusterId(7);
/// Two keys of `t` in different shards.
pub const KEYS: [&str; 2] = ["a", "z"];

pub struct ByHand {
    pub cluster: Cluster,
    pub client: Client,
    pub row: MirrorRow,
    /// The last cut, with the tables of the next one.
    pub cut: MirrorCut,
}

#[track_caller]
pub fn fails(result: Result<impl Debug>, reason: Reason, words: &str) {
    let error = result.expect_err(words);
    assert!(error.reason == reason && error.message.contains(words), "{error}");
}

pub fn document(number: u64) -> Bytes {
    json!({"user": "ana", "number": number}).to_string().into()
}

pub fn two_shards(name: &str) -> NewTable {
    NewTable::range(name, vec!["m".into()])
}

async fn connect(cluster: &Cluster) -> Client {
    cluster.create_hash_table(LINKS_TABLE, 1).await;
    let (deadline, near_cache_bytes) = (HEALTHY_WITHIN, 1 << 20);
    let options = Options { deadline, admin_deadline: deadline, near_cache_bytes, ..Options::default() };
    Client::connect(&cluster.endpoints(), options).await.expect("connected")
}

impl ByHand {
    /// A mirror with the empty table `t` and no cut.
    pub async fn mirror(cluster: Cluster) -> ByHand {
        let client = connect(&cluster).await;
        let offer = json!({"connections": {}, "clusters": {"east": {"cluster": PEER}}});
        client.table(LINKS_TABLE).put("{runners}/test", offer.to_string()).await.expect("offered");
        let row = client.admin().create_mirror("east", MIRROR_HOLD_MS_DEFAULT).await.expect("a mirror");
        let mut mirror = ByHand { cluster, client, row, cut: MirrorCut::default() };
        mirror.change(MirrorChange::Paired(PEER)).await;
        mirror.create("t").await;
        mirror
    }

    /// A primary with the empty table `t`.
    pub async fn primary(cluster: Cluster) -> ByHand {
        let client = connect(&cluster).await;
        let id = client.admin().create_table(two_shards("t")).await.expect("created").table.id;
        let peer = MirrorRow { pair: 1, hold_ms: MIRROR_HOLD_MS_DEFAULT, ..MirrorRow::default() };
        let row = client.admin().accept_mirror(PEER, &peer).await.expect("a primary");
        ByHand { cluster, client, row, cut: MirrorCut { tables: [(id, id)].into(), ..MirrorCut::default() } }
    }

    pub async fn change(&mut self, change: MirrorChange) {
        self.row = self.client.admin().change_mirror(&self.row, change).await.expect("changed");
    }

    /// Stops the writes of a primary for a switch.
    pub async fn hand_over(&mut self) {
        let peer = Some(self.client.admin().mirror_schema(None).await.expect("a schema").cluster);
        let (role, switches) = (MirrorRole::Mirror, self.row.switches + 1);
        let row = MirrorRow { role, peer, switches, switch_requested_ms: Some(1), ..self.row.clone() };
        self.change(MirrorChange::HandOver(Box::new(row))).await;
        self.client.table("t").claim(self.row.link, 1).await.expect("claimed");
    }

    pub async fn create(&mut self, name: &str) {
        let created = self.client.admin().mirrored(self.row.link).create_table(two_shards(name), None).await;
        let id = created.expect("created").table.id;
        self.cut.tables.insert(id, id);
    }

    /// Feeds one row of `t`.
    pub async fn feed(&self, key: &'static str, number: u64, expires_ms: Option<u64>) {
        let (table, link) = (self.client.table("t"), self.row.link);
        let to = Bytes::from(format!("{key} {number}"));
        // An attempt whose answer is lost shows in the next claim.
        loop {
            let claimed = table.claim(link, 1).await.expect("claimed");
            let encoded = claimed.layout.encode(key.as_bytes());
            let FedRange { start, end, position } =
                claimed.ranges.into_iter().find(|range| encoded < range.end).expect("a range");
            if position == to {
                return;
            }
            let mut feed = Feed { link, token: 1, start, end, from: position, to: to.clone(), ..Feed::default() };
            feed.push(key.into(), Some(document(number)), expires_ms);
            match table.feed(feed).await {
                Ok(fed) if fed.applied => return,
                Ok(_) => {}
                Err(error) => {
                    assert!(matches!(error.reason, Reason::WrongEpoch | Reason::ResultUndetermined), "{error}")
                }
            }
        }
    }

    /// Writes a cut that was requested this many milliseconds ago.
    pub async fn write_cut(&mut self, lag_ms: u64) -> Timestamp {
        self.cut.requested_ms = now_ms() - lag_ms;
        let snapshot = self.client.beyond_cut().snapshot(&[]).await.expect("a snapshot");
        self.cut.local = MirrorCut::mark(snapshot, Timestamp::ZERO);
        self.cut.source = self.cut.local;
        let json = serde_json::to_vec(&self.cut).expect("JSON");
        self.client.table(LINKS_TABLE).put(self.row.cut_key(), json).await.expect("written");
        self.cut.local
    }

    /// Feeds both keys, and writes a cut.
    pub async fn advance(&mut self, number: u64, lag_ms: u64) -> Timestamp {
        for key in KEYS {
            self.feed(key, number, None).await;
        }
        self.write_cut(lag_ms).await
    }

    /// Reads both keys in one request to this node. Returns the first answer that is no error.
    pub async fn read(&self, node: u64, level: ReadLevel) -> Vec<(Option<Bytes>, trivet_base::types::Header)> {
        let connection = Connection::new(self.cluster.node(node).address(), Clock::system());
        let request = Request::Read(Read { keys: KEYS.map(Bytes::from).into(), level, any_replica: true });
        let call = || connection.call("t", &request, Clock::system().now() + HEALTHY_WITHIN, false);
        let Response::Values(values) = eventually("the node answers", call).await else { panic!("no values") };
        values.into_iter().map(|answer| (answer.body.map(|found| found.value), answer.header)).collect()
    }
}
