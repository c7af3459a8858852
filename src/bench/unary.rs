//! Measures Trivet without its client (`--spread`): plain unary gRPC calls, as generated code in any language makes
//! them.
//!
//! The workers are spread over the endpoints and do not route by shard; a node that does not lead the key's shard
//! forwards the call. Writes have request ids, but this code never retries.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use bytes::Bytes;
use proto::kv_client::KvClient;
use tonic::metadata::{Ascii, MetadataValue};
use tonic::transport::Endpoint;
use trivet_base::runtime::{Clock, random_u64};
use trivet_base::types::{Class, ReadLevel, percent_encoded};
use trivet_wire::proto::v1 as proto;
use trivet_wire::{CLASS_HEADER, Channel, Credentials, USER_HEADER};

use super::record::{Done, FailureReason};
use super::workload::Op;

/// A worker's connection to one node.
#[derive(Clone, Debug)]
pub struct Unary {
    client: KvClient<Channel>,
    table: String,
    level: Option<proto::ReadLevel>,
    deadline: Duration,
    class: Option<MetadataValue<Ascii>>,
    user: Option<MetadataValue<Ascii>>,
    clock: Clock,
    id: u64,
    sequence: Arc<AtomicU64>,
}

/// Opens `connections` connections to each endpoint, and returns one target for each connection.
pub async fn connect(
    (endpoints, credentials): (&[String], &Credentials),
    connections: usize,
    table: &str,
    level: ReadLevel,
    deadline: Duration,
    caller: (Option<Class>, Option<&str>),
    clock: &Clock,
) -> Result<Vec<Unary>, String> {
    let user = caller.1.map(|user| percent_encoded(user.as_bytes()).parse()).transpose();
    let user = user.map_err(|_| "the user cannot be sent".to_owned())?;
    let id = random_u64();
    let sequence = Arc::new(AtomicU64::new(0));

    use proto::read_level::Level;
    let level = match level {
        ReadLevel::Linearizable => None,
        ReadLevel::Any => Some(Level::Any(true)),
        ReadLevel::MaxAge(age) => Some(Level::MaxAgeMs(age.as_millis() as u64)),
        ReadLevel::AtLeast(token) => Some(Level::AtLeast(token.timestamp.0)),
        ReadLevel::AsOf(at) => Some(Level::AsOf(at.0)),
    };
    let level = level.map(|level| proto::ReadLevel { level: Some(level), ..Default::default() });

    let mut targets = Vec::new();
    // Worker n uses connection n. The list alternates between the endpoints, which spreads the load even with few
    // workers.
    for _ in 0..connections {
        for endpoint in endpoints {
            let address = Endpoint::from_shared(format!("http://{endpoint}"))
                .map_err(|error| format!("'{endpoint}' is not an address: {error}"))?
                .connect_timeout(deadline)
                .tcp_nodelay(true);
            let channel = Channel::connect_as(credentials, endpoint, &address)
                .await
                .map_err(|error| format!("cannot reach {endpoint}: {error}"))?;

            targets.push(Unary {
                client: KvClient::new(channel),
                table: table.to_owned(),
                level,
                deadline,
                class: caller.0.map(|class| MetadataValue::from_static(class.as_str())),
                user: user.clone(),
                clock: clock.clone(),
                id,
                sequence: sequence.clone(),
            });
        }
    }
    Ok(targets)
}

impl Unary {
    /// Runs one operation.
    pub async fn call(&mut self, op: Op) -> Result<Done, FailureReason> {
        let write = !matches!(op, Op::Read(_) | Op::Scan(..) | Op::List(_) | Op::Lookup(..));
        match trivet_base::runtime::timeout(self.deadline, self.run(op)).await {
            Some(result) => {
                result.map_err(|status| trivet_wire::error_of_status(&status, write).reason.as_str().into())
            }
            None if write => Err("RESULT_UNDETERMINED".into()),
            None => Err("DEADLINE_EXCEEDED".into()),
        }
    }

    async fn run(&mut self, op: Op) -> Result<Done, tonic::Status> {
        let table = self.table.clone();
        match op {
            Op::Read(key) => {
                self.client
                    .get(self.with_metadata(proto::GetRequest { table, key, level: self.level, unless_version: None }))
                    .await?;
                Ok(Done::Effect)
            }
            Op::Write(key, value) | Op::Order(key, value) => {
                let request = self.request();
                let put = proto::PutRequest { table, key, value, ttl_ms: None, request };
                done(self.client.put(self.with_metadata(put)).await?)
            }
            Op::Cas(key, value) => {
                let get = self.with_metadata(proto::GetRequest {
                    table: table.clone(),
                    key: key.clone(),
                    level: self.level,
                    unless_version: None,
                });
                let found = self.client.get(get).await?.into_inner().found;

                use proto::compare_and_swap_request::Expected;
                let expected = found.map_or(Expected::Absent(true), |found| Expected::Version(found.version));
                let expected = Some(expected);
                let request = self.request();
                let swap = proto::CompareAndSwapRequest {
                    table,
                    key,
                    expected,
                    new_value: Some(value),
                    request,
                    ttl_ms: None,
                };
                done(self.client.compare_and_swap(self.with_metadata(swap)).await?)
            }
            Op::Incr(key) => {
                let request = self.request();
                let increment = proto::IncrementRequest { table, key, delta: 1, request };
                done(self.client.increment(self.with_metadata(increment)).await?)
            }
            Op::Scan(tag, rows) => {
                let bounds = Some(proto::scan_request::Bounds::Tag(tag));
                let level = self.level;
                let scan = proto::ScanRequest { table, bounds, limit: rows, level, ..proto::ScanRequest::default() };
                self.client.scan_page(self.with_metadata(scan)).await?;
                Ok(Done::Effect)
            }
            Op::List(_) => Err(tonic::Status::unimplemented("lists need a client that routes by shard")),
            Op::Lookup(..) => Err(tonic::Status::unimplemented("--spread does not measure lookups")),
            Op::Transact(_) => Err(tonic::Status::unimplemented("--spread does not measure transactions")),
            Op::Batch(puts) => {
                let operations = puts.into_iter().map(|(key, value)| put(key, value)).collect();
                let request = self.request();
                let write = proto::WriteRequest { table, request, conditions: vec![], operations };
                done(self.client.batch(self.with_metadata(write)).await?)
            }
        }
    }

    /// A request with its deadline, class and user in the metadata.
    fn with_metadata<Q>(&self, message: Q) -> tonic::Request<Q> {
        let mut request = tonic::Request::new(message);
        request.set_timeout(self.deadline);
        if let Some(class) = &self.class {
            request.metadata_mut().insert(CLASS_HEADER, class.clone());
        }
        if let Some(user) = &self.user {
            request.metadata_mut().insert(USER_HEADER, user.clone());
        }
        request
    }

    fn request(&self) -> Option<proto::RequestId> {
        let sequence = self.sequence.fetch_add(1, Ordering::Relaxed) + 1;
        Some(proto::RequestId { client: self.id, sequence, issued_ms: self.clock.wall_ms() })
    }
}

fn put(key: Bytes, value: Bytes) -> proto::Operation {
    proto::Operation { key, action: Some(proto::operation::Action::Put(proto::Put { value, ttl_ms: None })) }
}

fn done(answer: tonic::Response<proto::WriteResponse>) -> Result<Done, tonic::Status> {
    Ok(if answer.into_inner().applied { Done::Effect } else { Done::Conflict })
}
