//! Names of the metrics of transactions.

/// Counter: transactions that this node has coordinated, by `path`.
pub const TRANSACTIONS: &str = "trivet_transactions_total";
/// Counter: attempts that met a lock or took too long, and were repeated.
pub const CONFLICTS: &str = "trivet_transaction_conflicts_total";
/// Counter: attempts that a shard has ended in place of their coordinator.
pub const RESOLVED: &str = "trivet_transactions_resolved_total";

/// The counters of [`TRANSACTIONS`]. A look-up for each transaction would allocate and hash its label.
pub(super) struct PathCounters {
    pub(super) shard: metrics::Counter,
    pub(super) carrier: metrics::Counter,
    pub(super) phases: metrics::Counter,
}

impl PathCounters {
    pub(super) fn look_up() -> PathCounters {
        let of = |path: &'static str| metrics::counter!(TRANSACTIONS, "path" => path);
        PathCounters { shard: of("shard"), carrier: of("carrier"), phases: of("phases") }
    }
}

/// Registers the help texts.
pub fn describe() {
    metrics::describe_counter!(
        TRANSACTIONS,
        "Transactions that this node has coordinated: within one shard (shard), in one entry of a carrier (carrier), or \
         in two phases (phases)"
    );
    PathCounters::look_up();
    metrics::describe_counter!(
        CONFLICTS,
        "Attempts of transactions that met a lock or took too long, and were repeated"
    );
    metrics::describe_counter!(
        RESOLVED,
        "Attempts of transactions that a shard has ended because their coordinator did not"
    );
}
