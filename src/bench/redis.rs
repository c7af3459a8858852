//! Measures Redis Cluster (or Valkey) with the same loop as Trivet.
//!
//! By default, only the master acknowledges a write, with the durability that `appendfsync` sets. Two options wait for
//! replicas after every write:
//!
//! - `--wait N` sends `WAIT N`: N replicas must have the write in memory.
//! - `--wait-aof` sends `WAITAOF 1 1` (Redis 7.2, Valkey): the master and one replica must have fsynced the write. Only
//!   `--wait-aof` is comparable with the durability of a quorum.
//!
//! Both commands block their connection until the replicas answer. So with these options, each worker gets its own
//! connection.

use std::time::Duration;

use ::redis::cluster::ClusterClientBuilder;
use ::redis::cluster_async::ClusterConnection;
use ::redis::cluster_routing::{Route, SingleNodeRoutingInfo, SlotAddr};
use ::redis::{Pipeline, RedisError, Value, cmd, pipe};
use bytes::Bytes;

use super::record::{Done, FailureReason};
use super::workload::Op;

/// Number of slots of a Redis Cluster.
const SLOTS: u16 = 16_384;
/// Timeout of WAIT and WAITAOF in milliseconds. It is so long that the client's deadline normally expires first.
const WAIT_MS: u64 = 60_000;

/// The acknowledgements that a write waits for after the master has answered.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Wait {
    /// No further acknowledgement.
    No,
    /// This many replicas have the write in memory.
    Replicas(u64),
    /// The write is fsynced at the master and at one replica.
    Aof,
}

/// A worker's connection to the cluster.
#[derive(Clone)]
pub struct Redis {
    connection: ClusterConnection,
    wait: Wait,
    deadline: Duration,
}

/// Opens `connections` connections, each to all nodes.
pub async fn connect(
    endpoints: &[String],
    connections: usize,
    wait: Wait,
    deadline: Duration,
) -> Result<Vec<Redis>, String> {
    let nodes = endpoints.iter().map(|endpoint| format!("redis://{endpoint}"));
    let client = ClusterClientBuilder::new(nodes)
        .connection_timeout(deadline)
        .response_timeout(deadline)
        .build()
        .map_err(|error| format!("invalid addresses of a Redis Cluster: {error}"))?;

    let mut targets = Vec::new();
    for _ in 0..connections {
        let connection =
            client.get_async_connection().await.map_err(|error| format!("cannot reach the cluster: {error}"))?;
        targets.push(Redis { connection, wait, deadline });
    }
    Ok(targets)
}

impl Redis {
    /// Runs one operation.
    pub async fn call(&mut self, op: Op) -> Result<Done, FailureReason> {
        match trivet_base::runtime::timeout(self.deadline, self.run(op)).await {
            Some(result) => result.map(|()| Done::Effect).map_err(name),
            None => Err("TIMEOUT".into()),
        }
    }

    async fn run(&mut self, op: Op) -> Result<(), RedisError> {
        match op {
            Op::Read(key) => {
                cmd("GET").arg(&key[..]).query_async::<Value>(&mut self.connection).await?;
                Ok(())
            }
            Op::Write(key, value) | Op::Order(key, value) => {
                let mut pipeline = pipe();
                pipeline.cmd("SET").arg(&key[..]).arg(&value[..]);
                self.write(key, pipeline).await
            }
            Op::Incr(key) => {
                let mut pipeline = pipe();
                pipeline.cmd("INCR").arg(&key[..]);
                self.write(key, pipeline).await
            }
            Op::Batch(puts) => {
                let mut pipeline = pipe();
                let key = puts.first().map(|(key, _)| key.clone()).unwrap_or_default();
                let set = pipeline.cmd("MSET");
                for (key, value) in &puts {
                    set.arg(&key[..]).arg(&value[..]);
                }
                self.write(key, pipeline).await
            }
            Op::Cas(..) | Op::Scan(..) | Op::List(_) | Op::Lookup(..) | Op::Transact(_) => {
                unreachable!("rejected before the run: Redis Cluster does not support it")
            }
        }
    }

    async fn write(&mut self, key: Bytes, mut pipeline: Pipeline) -> Result<(), RedisError> {
        let enough = |answered: &Value, wanted: u64| match answered {
            Value::Int(replicas) => *replicas >= wanted as i64,
            Value::Array(both) => both.iter().all(|one| matches!(one, Value::Int(count) if *count >= 1)),
            _ => false,
        };

        let wanted = match self.wait {
            Wait::No => 0,
            Wait::Replicas(replicas) => {
                pipeline.cmd("WAIT").arg(replicas).arg(WAIT_MS);
                replicas
            }
            Wait::Aof => {
                pipeline.cmd("WAITAOF").arg(1).arg(1).arg(WAIT_MS);
                1
            }
        };

        // WAIT covers only the writes of its own connection, so both commands must go to the key's master.
        let commands = pipeline.len();
        let route = SingleNodeRoutingInfo::SpecificNode(Route::new(slot(&key), SlotAddr::Master));
        let answers = self.connection.route_pipeline(pipeline, 0, commands, route).await?;

        for answer in &answers {
            if let Value::ServerError(error) = answer {
                return Err(error.clone().into());
            }
        }
        match answers.last() {
            Some(last) if self.wait != Wait::No && !enough(last, wanted) => {
                Err((::redis::ErrorKind::UnexpectedReturnType, "fewer replicas than requested have the write").into())
            }
            _ => Ok(()),
        }
    }
}

/// The error code, without the server's message.
fn name(error: RedisError) -> FailureReason {
    match error.code() {
        Some(code) => code.to_owned().into(),
        None => format!("{:?}", error.kind()).into(),
    }
}

/// The slot of a key in a Redis Cluster: CRC-16/XMODEM of its tag.
fn slot(key: &[u8]) -> u16 {
    let tag = match key.iter().position(|byte| *byte == b'{') {
        Some(open) => match key[open + 1..].iter().position(|byte| *byte == b'}') {
            Some(length) if length > 0 => &key[open + 1..open + 1 + length],
            _ => key,
        },
        None => key,
    };

    let mut crc: u16 = 0;
    for byte in tag {
        crc ^= u16::from(*byte) << 8;
        for _ in 0..8 {
            crc = if crc & 0x8000 == 0 { crc << 1 } else { (crc << 1) ^ 0x1021 };
        }
    }
    crc % SLOTS
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The expected slots come from the check value of this CRC and from an example in the Redis Cluster specification.
    #[test]
    fn bench_computes_the_same_hash_slots_as_redis_cluster() {
        assert_eq!(slot(b"123456789"), 0x31C3);
        assert_eq!(slot(b"{user1000}.following"), slot(b"user1000"));
        assert_eq!(slot(b"foo"), 12_182);
        assert_ne!(slot(b"foo{}{bar}"), slot(b"bar"));
    }
}
