//! The public names of `trivet-node`.

/// This node as a member of its cluster, and what it knows about the others.
///
/// See [`trivet_node::membership`] for the full description.
pub mod membership {
    pub use trivet_node::membership::{
        Around, Bootstrap, Damage, DamageAsk, DamageReport, Given, Identity, Member, MemberClocks, MemberOptions,
        Reach, RevisionAsk, Who, keep_looking_for_others, start,
    };

    /// The feature levels that the builds of the members know, and the mark in their data directories.
    pub mod level {
        pub use trivet_node::membership::level::answer;
    }

    /// Makes the other nodes remember each start of a member, so that they can reject an old copy of its data
    /// directory.
    ///
    /// See [`trivet_node::membership::lineage`] for the full description.
    pub mod lineage {
        pub use trivet_node::membership::lineage::{Start, StartAsk, admit, enter, first};
    }

    /// The metrics of the cluster's members.
    pub mod metrics {
        pub use trivet_node::membership::metrics::{CLOCK_OFFSET, describe};
    }

    /// The records that a node stores about itself, as JSON, each under a name.
    pub mod records {
        pub use trivet_node::membership::records::{load, put};
    }

    /// The record that a node stores when it takes part in a recovery from a lost quorum (see the module `recover`).
    ///
    /// See [`trivet_node::membership::recovery`] for the full description.
    pub mod recovery {
        pub use trivet_node::membership::recovery::{awaits_adoption, load, put};
    }
}

/// What this node observes about its calls and about itself.
///
/// See [`trivet_node::monitor`] for the full description.
pub mod monitor {
    pub use trivet_node::monitor::{
        Arrival, Bucket, Collector, HasSubject, HealthAsk, LoadAsk, Measured, Monitor, MonitorOptions, NodeLoad,
        Notices, Rates, SAMPLE_EVERY_MS, SAMPLES_KEPT_MS, SLOW_CALLS_MAX, Sample, Samples, SamplesAsk, ShardSize,
        SlowAsk, Subject, Usage,
    };

    /// The metrics of problems, slow calls and traces.
    pub mod metrics {
        pub use trivet_node::monitor::metrics::{
            PROBLEMS, SLOW_CALLS, SPANS_DROPPED, SPANS_SENT, describe, show_problems,
        };
    }
}

/// The node. Puts its parts together, and answers the requests of other nodes.
///
/// See [`trivet_node`] for the full description.
pub mod node {
    pub use trivet_node::{
        ChecksumAnswer, ChecksumAsk, Configuration, KeysAsk, MiddleAsk, Node, NodeOptions, NodeReport, NoteChecksumAsk,
        PeerService, ProcessorReport, ProcessorTime, Processors, ReportAsk, SettingValues, ShardReport, Sizes, Tuning,
        Work,
    };

    pub use crate::{membership, monitor, peers, replicas, router, rules, security, views};

    /// Canaries: reads and writes that a node sends by itself, to measure availability and latency without clients.
    ///
    /// See [`trivet_node::canaries`] for the full description.
    pub mod canaries {
        pub use trivet_node::canaries::{CANARY_TIMEOUT, Canaries, PROBED_GROUPS_MAX, ProbeAsk, groups_from};

        /// The metrics of canaries. The objectives and their alerts are defined on them.
        pub mod metrics {
            pub use trivet_node::canaries::metrics::{CANARIES, FAILURES, SECONDS, describe};
        }
    }

    /// Finds damaged data in the background, and has it replaced.
    ///
    /// See [`trivet_node::checks`] for the full description.
    pub mod checks {
        pub use trivet_node::checks::{CheckOptions, Checks, NewReplicaAsk, NewStoreAsk};

        /// The metrics of the background checks.
        pub mod metrics {
            pub use trivet_node::checks::metrics::{
                DAMAGE_FOUND, DIFFERENCES, PIECES, REPAIRS, SHARD_PASSES, STORE_PASSES, describe,
            };
        }
    }

    /// Test support for modules above the node: serves the traffic between nodes on real sockets within one process.
    #[doc(hidden)]
    pub mod testing {
        pub use trivet_node::testing::serve;
    }

    /// Drives transactions over several shards. `shard::transactions` describes the protocol and applies its steps.
    ///
    /// See [`trivet_node::transactions`] for the full description.
    pub mod transactions {
        pub use trivet_node::transactions::Transactions;

        /// Names of the metrics of transactions.
        pub mod metrics {
            pub use trivet_node::transactions::metrics::{CONFLICTS, RESOLVED, TRANSACTIONS, describe};
        }
    }
}

/// Sends messages to the other nodes, and knows their addresses.
///
/// See [`trivet_node::peers`] for the full description.
pub mod peers {
    pub use trivet_node::peers::{
        MESSAGE_BYTES_MAX, PeerTransport, Peers, SNAPSHOT_BYTES_PER_SECOND, STEP_FRAME, Sign, To, endpoint,
        receive_header, stage,
    };

    /// Infrequent requests between nodes, as small JSON documents: identity, joining, reports and commands.
    ///
    /// See [`trivet_node::peers::ask`] for the full description.
    pub mod ask {
        pub use trivet_node::peers::ask::{
            ASK_TIMEOUT, Answers, IdentityAnswer, Introduction, JoinAnswer, JoinAsk, Question, ShardAsk, decode,
            encode, open_to_strangers, reply,
        };
    }

    /// The metrics of the traffic between nodes.
    pub mod metrics {
        pub use trivet_node::peers::metrics::{
            FLUSH_FRAMES, FRAMES_REFUSED, FRAMES_SENT, LINKS_BROKEN, SNAPSHOT_BYTES_SENT, SNAPSHOTS_RECEIVED, describe,
        };
    }
}

/// The replicas of this node. Creates, changes and removes them until they match the catalog, and transfers their
/// leaderships to other nodes.
///
/// See [`trivet_node::replicas`] for the full description.
pub mod replicas {
    pub use trivet_node::replicas::{
        AllSealedAsk, DECOMMISSIONED, DiskSpace, ExchangeEvent, Fitness, FreeSpaceAsk, Handover, Host, MemberAnswer,
        MemberAsk, MergeEvent, NeededAsk, ReleaseAsk, RemovableAsk, SIGNS_MAX, SealAsk, SealedAsk, SplitEvent,
        StoppingAsk, StoredAsk, Takeover, TransferAsk, keep_reconciling, recover, start,
    };

    #[doc(hidden)]
    pub use trivet_node::replicas::{ExchangeNews, MergeNews, RoomAsk, SplitNews};

    /// The metrics of the replicas of a node.
    pub mod metrics {
        pub use trivet_node::replicas::metrics::{
            DISK_ROOM, DISK_STALLED, GUESTS, LEADERS, REPLICAS, SHARDS_COMPACTED, TAKEN_OVER, WRITES_REFUSED_FULL,
            describe,
        };
    }
}

/// Routes requests for data.
///
/// See [`trivet_node::router`] for the full description.
pub mod router {
    pub use trivet_node::router::{
        ANSWER_BYTES_MAX, CachedGet, Context, Freshness, NewestAsk, NewestOfOneAsk, Routed, Router, Routing, SourceLag,
        answer_one, answer_several, mismatched, newest_of_shards,
    };

    /// The metrics of requests for data.
    pub mod metrics {
        pub use trivet_node::router::metrics::{BATCHED_GETS, FORWARDED, REQUESTS, describe};
    }
}

/// Applies the rules of operators to the calls that this node receives.
///
/// See [`trivet_node::rules`] for the full description.
pub mod rules {
    pub use trivet_node::rules::{DemandAsk, Rules, TRIAL_TIME, TrialAsk, Verdict, parse};

    /// Metrics of the rules.
    pub mod metrics {
        pub use trivet_node::rules::metrics::{HITS, describe};
    }
}

/// Identifies the callers of a node that runs with TLS, and records what they do.
///
/// See [`trivet_node::security`] for the full description.
pub mod security {
    pub use trivet_node::security::{
        CallerCount, CallersAsk, Certificates, Gatekeeper, MaybeTls, NewSecret, Peer, Permit, Port, SecurityOptions,
        TrustedProxies, is_handshake, login_name, refusal_of_plaintext,
    };

    /// Metrics of security: names and descriptions.
    pub mod metrics {
        pub use trivet_node::security::metrics::{AUDIT_DROPPED, CERTIFICATE_EXPIRY, DENIED, describe};
    }
}

/// View maintenance. The node that leads a source shard runs one worker for each view derived from that source.
///
/// See [`trivet_node::views`] for the full description.
pub mod views {
    pub use trivet_node::views::{
        BadDocument, CensusAsk, Censuses, ChangeViewAsk, Comparison, Difference, ScrubOptions, SourceCensus, Stops,
        StopsAsk, VERIFY_TIMEOUT, VIEW_COMMAND, VerifyAsk, ViewCheck, ViewShards, Views, WatermarksAnswer,
        WatermarksAsk, on_view_thread,
    };

    /// The metrics of view maintenance.
    pub mod metrics {
        pub use trivet_node::views::metrics::{
            VIEW_BAD_DOCUMENTS, VIEW_FELL_BEHIND, VIEW_INTAKES, VIEW_INTAKES_REFUSED, VIEW_LAG, VIEW_MISMATCHES,
            VIEW_REPAIRS, VIEW_ROWS_VERIFIED, VIEW_SCRUBS, VIEW_WORKERS, describe,
        };
    }
}
