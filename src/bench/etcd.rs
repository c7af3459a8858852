//! Measures etcd with the same loop as Trivet. The calls are Range (linearizable), Put, and Txn for compare-and-swap,
//! batches and transactions.
//!
//! `--target etcd` spreads the workers over all endpoints, like a client that does not know the leader. `--target
//! etcd-leader` finds the leader and sends all calls to it, which is the fastest way to use etcd.

use std::time::Duration;

use bytes::{Bytes, BytesMut};
use tonic::transport::{Channel, Endpoint};

use super::record::{Done, FailureReason};
use super::workload::Op;

#[allow(missing_docs, clippy::all)]
mod proto {
    tonic::include_proto!("etcdserverpb");
}

use proto::compare::{CompareResult, CompareTarget, TargetUnion};
use proto::kv_client::KvClient;
use proto::maintenance_client::MaintenanceClient;
use proto::request_op::Request;
use proto::{Compare, PutRequest, RangeRequest, RequestOp, StatusRequest, TxnRequest};

/// A worker's connection to etcd.
#[derive(Clone, Debug)]
pub struct Etcd {
    client: KvClient<Channel>,
    deadline: Duration,
}

/// Opens `connections` connections to each member, or only to the leader.
pub async fn connect(
    endpoints: &[String],
    connections: usize,
    leader_only: bool,
    deadline: Duration,
) -> Result<Vec<Etcd>, String> {
    let mut members = Vec::new();
    for endpoint in endpoints {
        let address = Endpoint::from_shared(format!("http://{endpoint}"))
            .map_err(|error| format!("'{endpoint}' is not an address: {error}"))?
            .connect_timeout(deadline)
            .tcp_nodelay(true);

        let mut channels = Vec::new();
        for _ in 0..connections {
            let channel =
                address.connect().await.map_err(|error| format!("cannot reach etcd at {endpoint}: {error}"))?;
            channels.push(channel);
        }
        members.push(channels);
    }

    if leader_only {
        let mut leading = None;
        for channels in members {
            let status = MaintenanceClient::new(channels[0].clone())
                .status(StatusRequest {})
                .await
                .map_err(|status| format!("etcd did not report its leader: {}", status.code()))?
                .into_inner();

            let member = status.header.map(|header| header.member_id);
            if status.leader != 0 && member == Some(status.leader) {
                leading = Some(channels);
            }
        }
        members = vec![leading.ok_or("none of the endpoints is etcd's leader")?];
    }

    // Worker n uses connection n. The list alternates between the members, which spreads the load even with few
    // workers.
    let channels = (0..connections).flat_map(|number| members.iter().map(move |channels| channels[number].clone()));
    Ok(channels.map(|channel| Etcd { client: KvClient::new(channel), deadline }).collect())
}

impl Etcd {
    /// Runs one operation.
    pub async fn call(&mut self, op: Op) -> Result<Done, FailureReason> {
        match trivet_base::runtime::timeout(self.deadline, self.run(op)).await {
            Some(result) => result.map_err(|status| format!("{:?}", status.code()).into()),
            None => Err("TIMEOUT".into()),
        }
    }

    async fn run(&mut self, op: Op) -> Result<Done, tonic::Status> {
        match op {
            Op::Read(key) => {
                self.client.range(RangeRequest { key, ..RangeRequest::default() }).await?;
                Ok(Done::Effect)
            }
            Op::Write(key, value) | Op::Order(key, value) => {
                self.client.put(PutRequest { key, value }).await?;
                Ok(Done::Effect)
            }
            Op::Cas(key, value) => {
                let read = self.client.range(RangeRequest { key: key.clone(), ..RangeRequest::default() }).await?;
                let revision = read.into_inner().kvs.first().map_or(0, |kv| kv.mod_revision);

                let unchanged = Compare {
                    result: CompareResult::Equal.into(),
                    target: CompareTarget::Mod.into(),
                    key: key.clone(),
                    target_union: Some(TargetUnion::ModRevision(revision)),
                };
                let swap = TxnRequest { compare: vec![unchanged], success: vec![put(key, value)], failure: vec![] };
                let answer = self.client.txn(swap).await?.into_inner();
                Ok(if answer.succeeded { Done::Effect } else { Done::Conflict })
            }
            Op::Batch(puts) | Op::Transact(puts) => {
                let success = puts.into_iter().map(|(key, value)| put(key, value)).collect();
                self.client.txn(TxnRequest { compare: vec![], success, failure: vec![] }).await?;
                Ok(Done::Effect)
            }
            Op::Scan(tag, rows) => {
                let (key, range_end) = tag_range(&tag);
                let scan = RangeRequest { key, range_end, limit: rows as i64, serializable: false };
                self.client.range(scan).await?;
                Ok(Done::Effect)
            }
            Op::List(_) | Op::Lookup(..) => Err(tonic::Status::unimplemented("etcd has no views")),
            Op::Incr(_) => Err(tonic::Status::unimplemented("etcd has no increment")),
        }
    }
}

/// Number of puts in a transaction of `--load`. By default, etcd accepts 128.
pub const BATCH_PUTS: usize = 100;
/// A transaction of `--load` ends once its values have this size. By default, etcd accepts requests of 1.5 MiB.
const BATCH_BYTES: usize = 256 << 10;

/// Combines the puts of `--load` into transactions, because a million single puts take etcd minutes.
pub fn in_batches(mut writes: impl Iterator<Item = Op>) -> impl Iterator<Item = Op> {
    std::iter::from_fn(move || {
        let mut puts = Vec::new();
        let mut bytes = 0;
        while puts.len() < BATCH_PUTS && bytes < BATCH_BYTES {
            let Some(Op::Write(key, value) | Op::Order(key, value)) = writes.next() else { break };
            bytes += value.len();
            puts.push((key, value));
        }
        (!puts.is_empty()).then_some(Op::Batch(puts))
    })
}

fn put(key: Bytes, value: Bytes) -> RequestOp {
    RequestOp { request: Some(Request::RequestPut(PutRequest { key, value })) }
}

/// The range of the keys `{tag}:…`: from `{tag}:` to `{tag};`, because `;` follows `:` in ASCII.
fn tag_range(tag: &[u8]) -> (Bytes, Bytes) {
    let with = |end: &[u8]| {
        let mut key = BytesMut::with_capacity(tag.len() + 3);
        key.extend_from_slice(b"{");
        key.extend_from_slice(tag);
        key.extend_from_slice(end);
        key.freeze()
    };
    (with(b"}:"), with(b"};"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn batches_have_all_puts_and_stay_within_the_limits_of_etcd() {
        let lengths = |puts: usize, bytes: usize| -> Vec<usize> {
            let writes = (0..puts).map(|key| Op::Write(key.to_string().into(), vec![0; bytes].into()));
            in_batches(writes).map(|op| if let Op::Batch(puts) = op { puts.len() } else { 0 }).collect()
        };
        assert_eq!(lengths(250, 256), [100, 100, 50]);
        assert_eq!(lengths(2, 1 << 20), [1, 1]);
    }

    #[test]
    fn an_etcd_range_contains_exactly_the_keys_of_one_tag() {
        let (from, to) = tag_range(b"scan7");
        assert!(from[..] <= b"{scan7}:00"[..] && b"{scan7}:99"[..] < to[..]);
        assert!(b"{scan70}:00"[..] < from[..] || b"{scan70}:00"[..] >= to[..]);
    }
}
