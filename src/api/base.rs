//! The public names of `trivet-base`.

/// Roles, users and tokens, and the decisions that follow from them.
///
/// See [`trivet_base::access`] for the full description.
pub mod access {
    pub use trivet_base::access::{
        Approvals, Credential, Grant, Keys, Need, Plan, PlanProgress, PlanStep, Policy, PolicyChange, Principal,
        Proposer, Right, Role, Settings, Token, User, built_in_roles, check_name, matches,
    };
}

/// The cluster's own state, as typed rows of a table.
///
/// See [`trivet_base::catalog`] for the full description.
pub mod catalog {
    pub use trivet_base::catalog::{
        BalancingRow, ClusterRow, Counter, CurrentPlan, Directory, HistoryRow, HoldRow, LeftRow, LevelRow, Load,
        LostNode, NextIds, NodeRow, NodeState, PlanState, RecoveredReplica, RecoveredShard, RecoveryRow, RowKey,
        TableEntry, ZonesRow, decode_row, encode_row, hide_secrets,
    };

    /// Changes of the catalog. Each function takes a `Directory` and a request, and returns a `Write` on the system
    /// table. The functions are pure.
    ///
    /// See [`trivet_base::catalog::change`] for the full description.
    pub mod change {
        pub use trivet_base::catalog::change::{
            Alteration, CHANGE_MAX, Creation, JOINING_MAX, NewTable, PLAN_LASTS_MS, PLAN_STEPS_MAX, PlanChange,
            PlanOutcome, REMOVALS_MAX, REPLACEMENTS_MAX, REPLICATION_DEFAULT, REPLICATION_MAX, RULES_MAX, Renaming,
            SHARDS_MAX, SYSTEM_HISTORY_MS, SYSTEM_TABLE, SYSTEM_VOTERS_MAX, abandon_merge, add_replica,
            add_system_replica, admit_node, adopt_survivor, advance_links, advance_mirror, alter_table, begin_joining,
            begin_leaving, begin_merge, begin_split, bootstrap_cluster, change_access, change_link, change_mirror,
            change_plans, change_view, check_drain, check_level, check_link, create_carrier, create_link, create_table,
            current_zones, drop_table, enforce_from_the_start, finish_drop, finish_exchange, finish_merge,
            finish_split, hold_history, join_node, mark_ready, move_replica, name_of_next, no_runner, note_desired,
            note_recovery, plan_zones, remove_carrier, remove_node, remove_replica, rename_tables, replace_former_view,
            replace_incarnation, replace_stale_replicas, rows_of, set_balancing, set_level, set_node_state, set_rules,
            set_settings, set_zones, system_shard, unknown_table, view_named,
        };

        #[doc(hidden)]
        pub use trivet_base::catalog::change::set_standing;
    }
}

/// The ordered keyspace.
///
/// See [`trivet_base::keyspace`] for the full description.
pub mod keyspace {
    pub use trivet_base::keyspace::{
        CHANGES_CURSOR_BYTES_MAX, ChangesCursor, Filter, Layout, Part, ScanCursor, ScanPlan, ShardMap, Watermark,
        Watermarks, beside, bounds_of_view, key_of_view, of_view, prefix_end, scanned_in_view, slot, tag,
    };

    /// Keys of the records that a replica stores next to the versions, in the same column family: the outcomes of
    /// requests, the locks and commit records of transactions, the applied state of the shard, and the states of the
    /// present and former guests of a carrier.
    ///
    /// See [`trivet_base::keyspace::side`] for the full description.
    pub mod side {
        pub use trivet_base::keyspace::side::{
            APPLIED, OUTCOMES, PENDING, PendingKind, all_departures, all_guests, applied, carrier_range, content,
            departure, guest, guests_of, outcome, outcome_range, outcome_split, pending, pending_range, pending_split,
            shard_of, stored,
        };
    }

    /// Data keys: an encoded key followed by the timestamp of one of its versions. The newest version of a key sorts
    /// first.
    pub mod version {
        pub use trivet_base::keyspace::version::{TIMESTAMP_BYTES, key, lower, prefix, split, upper};
    }
}

/// Limits on retries, disk use and clock errors, as pure values.
///
/// See [`trivet_base::limits`] for the full description.
pub mod limits {
    pub use trivet_base::limits::{
        Admission, Breaker, CLOCK_NOTED_MS, CLOCKS_AGREE_MS, ClockJudge, Clocks, FreeSpace, Health, Judgement,
        NEW_TIME_AFTER, Reserve, RetryBudget, Sliding, Window, apart, clocks_agree, part,
    };

    #[doc(hidden)]
    pub use trivet_base::limits::Room;
}

/// Time, randomness and tasks.
///
/// See [`trivet_base::runtime`] for the full description.
pub mod runtime {
    pub use trivet_base::runtime::{
        Clock, Guard, Guarded, Instant, Lifecycle, Live, ManualClock, Pool, SEEN_AHEAD_MAX_MS, Stopwatch, Task,
        Timekeeper, Wait, cryptography, lead_of, random_u64, secret_bytes, sleep, sleep_until, spawn, spawn_blocking,
        timeout, timeout_at, waiting, yield_now,
    };

    /// Planted faults: faults built in on purpose, which the tests must find.
    ///
    /// See [`trivet_base::runtime::planted`] for the full description.
    pub mod planted {
        pub use trivet_base::runtime::planted::{Bug, is};

        #[doc(hidden)]
        pub use trivet_base::runtime::planted::{plant, plant_from_environment};
    }

    /// A deterministic simulation of the machine, for tests.
    ///
    /// See [`trivet_base::runtime::simulation`] for the full description.
    pub mod simulation {
        pub use trivet_base::runtime::simulation::{
            DiskPace, Entered, Scope, Settings, active, disk_syncs, disk_writes, enter,
        };
    }
}

/// Types that all other modules use.
///
/// See [`trivet_base::types`] for the full description.
pub mod types {
    pub use trivet_base::types::{
        Action, Afterwards, Allowance, Answer, Attempts, AutoOff, Cascades, Change, ChangeKind, ChangesPage,
        ChangesRequest, Check, Claim, ClaimedShard, Class, ClusterId, Comparison, Condition, ConnectionKind,
        ConnectionOffer, CutSchema, DeclaredLocalities, DeclaredLocality, Difference, Edition, Epoch, Error,
        Evacuation, ExchangeIntent, FEED_BYTES_MAX, FEED_POSITION_BYTES_MAX, FEED_ROWS_MAX, Facts, Failed, Fed,
        FedRange, Feed, FieldChange, FieldEdit, FieldTest, FilteredBounds, Header, IDEMPOTENCY_TABLE, Incarnation,
        Kind, KnownOutage, LINKS_TABLE, LeaderPriority, Level, Limits, Link, LinkAction, LinkCause, LinkCopy, LinkId,
        LinkReport, LinkRequests, LinkRow, LinkSource, LinkState, LinkStatus, LinkTarget, LinkedTable, Lookup,
        MIRROR_HOLD_MS_DEFAULT, Matches, MergeIntent, MirrorCause, MirrorChange, MirrorCut, MirrorFacts, MirrorReport,
        MirrorRole, MirrorRow, MirrorSchema, MirrorState, MirrorStatus, MirrorVerification, MirroredTable, NodeId,
        Observed, OnBadRow, Operation, Outcome, Outcomes, Page, Partitioning, PeerOffer, Period, Plan, Planned,
        Position, Problem, ProblemCode, QUEUE_TABLE_PREFIX, QUOTAS_TABLE, RUNNERS_TAG, Rank, RateLimit, Read,
        ReadLevel, Reason, ReplicaDescriptor, ReplicaId, ReplicaRole, Request, RequestId, Response, Result,
        RetainedLog, Role, Row, Rule, RuleSet, RunnerOffer, SHARDS_MAX, ScanBounds, ScanRequest, SeenRequests,
        Severity, ShardDescriptor, ShardId, ShardSurvey, Sharing, Site, Slot, Source, SourceTable, SplitIntent, Step,
        SwitchReview, TABLE_NAME_BYTES_MAX, TRANSACTION_BYTES_MAX, TRANSACTION_OPERATIONS_MAX, TableDescriptor,
        TableId, TableRef, TableState, Template, Test, Timestamp, Token, TopicFormat, TraceParent, Transaction,
        Tripped, Verb, Verification, Versioned, ViewDescriptor, ViewKey, ViewRow, Write, WriteFloor, ZoneChange,
        ZoneNode, ZoneReport, check_table_name, in_words, is_mirrored, lost_majority, no_mirror, nodes_are_down,
        parse_duration, percent_decoded, percent_encoded, settle_plans, show_duration_ms, split_address, split_target,
    };

    /// Serializes byte strings as lower-case hex in JSON.
    #[doc(hidden)]
    pub mod hex_bytes {
        pub use trivet_base::types::hex_bytes::{deserialize, encode, serialize};
    }
}
