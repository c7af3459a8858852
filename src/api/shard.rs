//! The public names of `trivet-shard`.

/// One shard, as a replicated key-value state machine.
///
/// See [`trivet_shard`] for the full description.
pub mod shard {
    pub use trivet_shard::{
        Abandon, Absorb, Checksum, ChildReplica, Command, CreatedReplica, Departure, EVENTS_MAX, Exchange, FeedCommand,
        Feeds, FollowRequest, Home, KeySample, Leaver, Load, PageRequest, PieceBounds, PieceSum, Record, Registry,
        Repair, ReplicaEvent, Reset, SAMPLE_MAX, Seal, Served, Shard, ShardChanges, ShardOptions, ShardPage,
        SourceProof, Split, State, Summary, Survivor, ViewCommand, ViewUpdate, WriteSettings, other_owner,
        requests_from, survivors, unowned,
    };

    #[doc(hidden)]
    pub use trivet_shard::{Born, NEWS_MAX, News};

    /// Properties that must hold for any bytes decoded as a shard's own records. `tests/fuzz` checks them.
    #[doc(hidden)]
    pub mod fuzz {
        pub use trivet_shard::fuzz::check;
    }

    /// The metrics of shards.
    pub mod metrics {
        pub use trivet_shard::metrics::{
            ABANDONED, CHANGE_SEARCHES, COMMANDS_APPLIED, GATE_READS, OVERLOADED, PROOFS_ASKED, PROPOSAL_COMMANDS,
            PROPOSAL_GUESTS, QUEUE_WAIT, READS_FROM_DISK, RECENT_CHANGES_BYTES, REPEATS, describe,
        };
    }

    /// Makes log entries for tests of code that reads the storage of stopped nodes.
    #[doc(hidden)]
    pub mod testing {
        pub use trivet_shard::testing::proposal;
    }

    /// The part of a transaction that shards play. The node drives it (`node::transactions`).
    ///
    /// See [`trivet_shard::transactions`] for the full description.
    pub mod transactions {
        pub use trivet_shard::transactions::{
            Attempt, Ballot, CLOCKS_APART_MS, Coordinating, Decide, Decided, Decision, Effect, Lock, Pending, Places,
            TransactionStep, Vote, check_clocks, decode_answer, encode_answer, first_failure,
        };
    }
}
