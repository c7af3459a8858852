//! Problems, slow calls and the load of tables.

use trivet_base::types::{NodeId, Problem, Severity, ShardId, TableId};

use crate::proto::v1;

impl From<Problem> for v1::Problem {
    fn from(Problem { code, severity, node, sentence, remedy }: Problem) -> v1::Problem {
        v1::Problem { code, warning: severity == Severity::Warning, node: node.map(|node| node.0), sentence, remedy }
    }
}

impl From<v1::Problem> for Problem {
    fn from(v1::Problem { code, warning, node, sentence, remedy }: v1::Problem) -> Problem {
        let severity = if warning { Severity::Warning } else { Severity::Error };
        Problem { code, severity, node: node.map(NodeId), sentence, remedy }
    }
}

/// The measurement of one call. It contains no key or value.
#[derive(Clone, Debug, Default, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
#[serde(default)]
pub struct SlowCall {
    /// When the call ended, in milliseconds since 1970.
    pub time_ms: u64,
    /// The node that measured the call.
    pub node: NodeId,
    /// The method, as in the label of `trivet_calls_total`.
    pub method: String,
    /// The table, if the call was routed to one.
    pub table: Option<String>,
    /// The last shard to which the call was routed.
    pub shard: Option<ShardId>,
    /// Whether another node forwarded the call. That node measures it too.
    pub forwarded: bool,
    /// The duration of the call in microseconds.
    pub took_us: u64,
    /// What the call waited for, with the microseconds, longest first. They add up to `took_us`.
    pub waits: Vec<(String, u64)>,
    /// The reason of the call's error; `CANCELLED` if the caller stopped waiting.
    pub failure: Option<String>,
    /// The code of the problem that explains most of the duration, if there is one.
    pub problem: Option<String>,
    /// The id of the call's trace in hexadecimal digits.
    pub trace: Option<String>,
}

/// The slow calls of all nodes.
#[derive(Clone, Debug, Default, PartialEq, Eq, serde::Serialize)]
pub struct SlowCalls {
    /// The calls, newest first.
    pub calls: Vec<SlowCall>,
    /// The nodes whose calls are missing, because they did not respond.
    pub missing: Vec<NodeId>,
}

impl From<SlowCall> for v1::SlowCall {
    fn from(call: SlowCall) -> v1::SlowCall {
        let SlowCall { time_ms, node, method, table, shard, forwarded, took_us, waits, failure, problem, trace } = call;
        let node = node.0;
        let shard = shard.map(|shard| shard.0);
        let waits = waits.into_iter().map(|(name, took_us)| v1::CallWait { name, took_us }).collect();
        let rest = v1::SlowCall::default();
        v1::SlowCall { time_ms, node, method, table, shard, forwarded, took_us, waits, failure, problem, trace, ..rest }
    }
}

impl From<v1::SlowCall> for SlowCall {
    fn from(call: v1::SlowCall) -> SlowCall {
        let v1::SlowCall { time_ms, method, table, forwarded, took_us, failure, problem, trace, .. } = call;
        let node = NodeId(call.node);
        let shard = call.shard.map(ShardId);
        let waits = call.waits.into_iter().map(|wait| (wait.name, wait.took_us)).collect();
        SlowCall { time_ms, node, method, table, shard, forwarded, took_us, waits, failure, problem, trace }
    }
}

impl From<SlowCalls> for v1::SlowCallsResponse {
    fn from(SlowCalls { calls, missing }: SlowCalls) -> v1::SlowCallsResponse {
        let missing = missing.into_iter().map(|node| node.0).collect();
        v1::SlowCallsResponse { calls: calls.into_iter().map(Into::into).collect(), missing, ..Default::default() }
    }
}

impl From<v1::SlowCallsResponse> for SlowCalls {
    fn from(v1::SlowCallsResponse { calls, missing, .. }: v1::SlowCallsResponse) -> SlowCalls {
        let missing = missing.into_iter().map(NodeId).collect();
        SlowCalls { calls: calls.into_iter().map(Into::into).collect(), missing }
    }
}

/// The size of a table or view, and how much clients use it.
#[derive(Clone, Debug, Default, PartialEq, serde::Serialize)]
pub struct TableLoad {
    /// The table's id.
    pub id: TableId,
    /// The table's name.
    pub name: String,
    /// The estimated number of rows. `None` until the leaders of all shards have reported theirs.
    pub rows: Option<u64>,
    /// The size in sorted files of one replica of each shard. `None` unless the leaders of all shards report it.
    pub bytes: Option<u64>,
    /// Reading calls per second, over the last five seconds.
    pub reads_per_second: f64,
    /// Writing calls per second, over the last five seconds.
    pub writes_per_second: f64,
}

/// The load of all tables and views.
#[derive(Clone, Debug, Default, PartialEq, serde::Serialize)]
pub struct TableLoads {
    /// The tables and views, without the system table.
    pub tables: Vec<TableLoad>,
    /// The nodes whose calls are not counted, because they did not respond.
    pub missing: Vec<NodeId>,
}

impl From<TableLoads> for v1::TableLoadsResponse {
    fn from(TableLoads { tables, missing }: TableLoads) -> v1::TableLoadsResponse {
        let table = |table: TableLoad| {
            let TableLoad { id, name, rows, bytes, reads_per_second, writes_per_second } = table;
            v1::TableLoad { id: id.0, name, rows, bytes, reads_per_second, writes_per_second }
        };
        let missing = missing.into_iter().map(|node| node.0).collect();
        v1::TableLoadsResponse { tables: tables.into_iter().map(table).collect(), missing }
    }
}

impl From<v1::TableLoadsResponse> for TableLoads {
    fn from(v1::TableLoadsResponse { tables, missing }: v1::TableLoadsResponse) -> TableLoads {
        let table = |table: v1::TableLoad| {
            let v1::TableLoad { id, name, rows, bytes, reads_per_second, writes_per_second } = table;
            TableLoad { id: TableId(id), name, rows, bytes, reads_per_second, writes_per_second }
        };
        TableLoads {
            tables: tables.into_iter().map(table).collect(),
            missing: missing.into_iter().map(NodeId).collect(),
        }
    }
}
