//! Fake nodes for tests of the gRPC service. Each is an [`EntryPoint`] that answers requests from memory.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use bytes::Bytes;
use tokio::sync::Semaphore;
use trivet_base::types::{
    Answer, ChangesPage, ClusterId, Epoch, Header, NodeId, Outcome, Page, Read, ReadLevel, Request, Response, Role,
    Row, ShardId, Timestamp, Versioned,
};

use super::entry_point::EntryPoint;

/// A read of one key.
pub fn read(key: &str) -> Request {
    Request::Read(Read { keys: vec![key.to_owned().into()], level: ReadLevel::Any, any_replica: false })
}

fn header() -> Header {
    Header {
        cluster: ClusterId(1),
        node: NodeId(1),
        shard: ShardId(1),
        epoch: Epoch(1),
        role: Role::Leader,
        as_of: Timestamp(9),
        age: None,
        degraded: false,
        source_age: None,
    }
}

/// Number of rows in every table of [`echo_node`].
pub const ROWS: u64 = 10;

fn echo(request: Request, value: Option<&Bytes>) -> Response {
    match request {
        Request::Read(read) => {
            let found = |key: Bytes| {
                let value = value.cloned().unwrap_or(key);
                Answer { header: header(), body: Some(Versioned { timestamp: Timestamp(9), value, expires_ms: None }) }
            };
            Response::Values(read.keys.into_iter().map(found).collect())
        }
        Request::Transact(_) => echo(Request::Write(Default::default()), value),
        Request::Write(write) => {
            let integers = write.operations.iter().map(|_| None).collect();
            let body = Outcome { applied: true, timestamp: Timestamp(10), integers, observed: None };
            Response::Written(Answer { header: header(), body })
        }
        Request::Scan(scan) => {
            // At most three rows per page. The cursor is the number of the next row.
            let from: u64 = scan.cursor.map_or(0, |c| String::from_utf8_lossy(&c).parse().expect("our cursor"));
            let to = (from + scan.rows_max.min(3) as u64).min(ROWS);
            let row =
                |n: u64| Row { key: n.to_string().into(), timestamp: Timestamp(n), value: None, expires_ms: None };
            let cursor = (to < ROWS).then(|| Bytes::from(to.to_string()));
            Response::Page(Answer {
                header: header(),
                body: Page { rows: (from..to).map(row).collect(), count: to - from, cursor, ..Page::default() },
            })
        }
        Request::Claim(_) => Response::Claimed(Answer { header: header(), body: Default::default() }),
        Request::Feed(_) => Response::Fed(Answer { header: header(), body: Default::default() }),
        Request::Changes(_) => Response::Changes(Answer { header: header(), body: ChangesPage::default() }),
        Request::History { .. } => Response::Page(Answer { header: header(), body: Page::default() }),
    }
}

/// A fake node where every value equals its key, every write is applied, and every table has [`ROWS`] rows.
pub fn echo_node() -> EntryPoint {
    EntryPoint::Fake(Arc::new(|request, _| Box::pin(async move { Ok(echo(request, None)) })))
}

/// Like [`echo_node`], but every value is `value`.
pub fn constant_node(value: Bytes) -> EntryPoint {
    EntryPoint::Fake(Arc::new(move |request, _| {
        let response = echo(request, Some(&value));
        Box::pin(async move { Ok(response) })
    }))
}

/// A gate at which requests wait before they are answered.
pub struct Gate {
    open: Semaphore,
    entered: Semaphore,
    inside: AtomicUsize,
}

impl Gate {
    /// Lets all requests through, now and later.
    pub fn open(&self) {
        self.open.add_permits(Semaphore::MAX_PERMITS / 2);
    }

    /// Waits until a request has arrived at the gate.
    pub async fn entered(&self) {
        self.entered.acquire().await.expect("never closed").forget();
    }

    /// Number of requests that have arrived at the gate.
    pub fn inside(&self) -> usize {
        self.inside.load(Ordering::SeqCst)
    }
}

/// Like [`echo_node`], but all requests wait at the gate until it opens, or until their deadline. Only a linearizable
/// read of the key `quick` does not wait.
pub fn gated_node() -> (EntryPoint, Arc<Gate>) {
    let gate = Arc::new(Gate { open: Semaphore::new(0), entered: Semaphore::new(0), inside: AtomicUsize::new(0) });
    let held = gate.clone();
    let entry_point = EntryPoint::Fake(Arc::new(move |request, context| {
        let gate = held.clone();
        Box::pin(async move {
            if request != read_linearizable("quick") {
                gate.inside.fetch_add(1, Ordering::SeqCst);
                gate.entered.add_permits(1);
                let passed = trivet_base::runtime::timeout_at(context.deadline, gate.open.acquire()).await;
                passed.ok_or_else(deadline_exceeded)?.expect("never closed").forget();
            }
            Ok(echo(request, None))
        })
    }));
    (entry_point, gate)
}

fn deadline_exceeded() -> trivet_base::types::Error {
    trivet_base::types::Error::new(trivet_base::types::Reason::DeadlineExceeded, "the deadline passed")
}

fn read_linearizable(key: &str) -> Request {
    Request::Read(Read { keys: vec![key.to_owned().into()], level: ReadLevel::Linearizable, any_replica: false })
}
