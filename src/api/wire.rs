//! The public names of `trivet-wire`.

/// Conversion between protobuf messages and plain values.
///
/// See [`trivet_wire`] for the full description.
pub mod wire {
    pub use trivet_wire::{
        AccessToken, CLASS_HEADER, Channel, Credentials, IncomingCall, Question, REQUEST_BYTES_MAX, RESPONSE_BYTES_MAX,
        Responds, Tls, USER_HEADER, answer, call, check, decode_answer, encode_call, encode_header, encode_timeout,
        error_of_failure, error_of_status, explain, max_source_age, name_failed_operation, read_level, to_failure,
        to_status, waits_for_changes,
    };

    #[doc(hidden)]
    pub use trivet_wire::encode_patience;

    /// The messages of the service `trivet.v1.Auth`, and their conversion from and to the policy.
    pub mod access {
        pub use trivet_wire::access::{
            AccessChange, AccessList, AnonymousCaller, AuditedTables, CallersResponse, GrantInfo, IssuedToken,
            LoginRequest, NewToken, RoleInfo, TokenInfo, TokenRenewal, UserChange, UserInfo, WhoAmIResponse,
        };
    }

    /// Plain forms of administrative data, such as tables, shards, nodes, rules, views and links.
    ///
    /// See [`trivet_wire::admin`] for the full description.
    pub mod admin {
        pub use trivet_wire::admin::{
            AccessEntry, BadDocumentDetails, BadDocumentGroup, BalanceReport, ChangedSetting, ChecksumReport,
            ClusterStatus, Content, DEFINITION_BYTES_MAX, GROUP_DELIMITER_BYTES_MAX, HISTORY_MS_DEFAULT, HistoryHold,
            LackingField, LevelReport, NewTable, NewView, NodeDetails, NodeProbes, NodeSetting, NodeShare, Probe,
            ProbeReport, Renaming, ReplicaChecksum, ReplicaDetails, RowDifference, RuleForecast, RuleSwitch,
            RulesChange, RulesPreview, RulesReport, SHARDS_MAX, Setting, SettingsChange, SettingsOutcome,
            SettingsReport, ShardDetails, ShardLoad, SlowCall, SlowCalls, SlowDetails, SlowEntry, SlowFilter,
            SlowGroup, SlowReport, SplitPoint, SplitReport, TableChange, TableDetails, TableLoad, TableLoads, Topology,
            ViewDetails, ViewDocuments, ViewLag, ViewOmissions, ViewState, ViewVerification, role_definition,
            rule_definition, table_definition, view_definition,
        };

        #[doc(hidden)]
        pub use trivet_wire::admin::{UnfitDocument, UnfitDocuments};
    }

    /// A client connection to a server: HTTP/2 over TCP or TLS or, in a simulation, the simulated network.
    ///
    /// See [`trivet_wire::channel`] for the full description.
    pub mod channel {
        pub use trivet_wire::channel::{
            CLUSTER_HEADER, Channel, Dial, Meant, Simulated, awaits_name_server, dial_with, distrust, resolve, why_not,
        };
    }

    /// Converts errors to and from their form on the wire.
    ///
    /// See [`trivet_wire::errors`] for the full description.
    pub mod errors {
        pub use trivet_wire::errors::{
            DOMAIN, REASON_TRAILER, code, error_of_failure, error_of_status, explain, to_failure, to_status,
        };
    }

    /// Reads certificates and keys from PEM files, and explains why a certificate is refused.
    pub mod pem {
        pub use trivet_wire::pem::{
            CA_FILE, CERTIFICATE_FILE, KEY_FILE, Pem, certificates, certified_key, flaw, provider,
        };
    }

    /// The generated protobuf types.
    pub mod proto {
        pub use trivet_wire::proto::DESCRIPTORS;

        #[doc(hidden)]
        pub use trivet_wire::proto::ALL_DESCRIPTORS;

        // These follow the public protobuf files, in which every name is public.
        pub use trivet_wire::proto::{orders, queue, v1};

        /// Messages that nodes store or send to each other, `trivet.internal`.
        pub mod internal {
            pub use trivet_wire::proto::internal::{
                Abandon, Absorb, Add, AppendRequest, AppendResponse, AppliedState, AskRequest, AskResponse, Attempt,
                ChildReplica, Clearing, Command, CommitRecord, Condition, Config, ConfirmQuestion, ConfirmedIndex,
                Decide, DefaultTtl, Departure, Entry, Exchange, FedPart, Feed, FeedCommand, Feeds, FieldChange,
                FieldTest, Finish, Forget, Frame, FrameBatch, GuestList, Intake, Joint, Leaver, ListedGuest,
                LockRecord, LogId, Member, Membership, MendedRow, Mending, ObservedValue, Operation, OptionalInteger,
                OutcomeRecord, Patch, Piece, Position, PositionStep, Proposal, RaftMark, ReplicaRecord, RequestId,
                Seal, SnapshotChunk, SnapshotData, SnapshotDone, SnapshotHeader, Split, StepAnswer, StoredMembership,
                TransactionStep, TransferRequest, Trimmed, Upkeep, Vote, VoteRequest, VoteResponse,
            };

            /// Nested message and enum types in `AppendResponse`.
            pub mod append_response {
                pub use trivet_wire::proto::internal::append_response::Outcome;
            }

            /// Nested message and enum types in `Condition`.
            pub mod condition {
                pub use trivet_wire::proto::internal::condition::Test;
            }

            /// Nested message and enum types in `Entry`.
            pub mod entry {
                pub use trivet_wire::proto::internal::entry::Payload;
            }

            /// Nested message and enum types in `FeedCommand`.
            pub mod feed_command {
                pub use trivet_wire::proto::internal::feed_command::What;
            }

            /// Nested message and enum types in `FieldChange`.
            pub mod field_change {
                pub use trivet_wire::proto::internal::field_change::Edit;
            }

            /// Nested message and enum types in `Operation`.
            pub mod operation {
                pub use trivet_wire::proto::internal::operation::Action;
            }

            /// Generated client implementations.
            pub mod peer_client {
                pub use trivet_wire::proto::internal::peer_client::PeerClient;
            }

            /// Generated server implementations.
            pub mod peer_server {
                pub use trivet_wire::proto::internal::peer_server::{Peer, PeerServer, SERVICE_NAME};
            }

            /// Nested message and enum types in `SnapshotChunk`.
            pub mod snapshot_chunk {
                pub use trivet_wire::proto::internal::snapshot_chunk::Part;
            }

            /// Nested message and enum types in `TransactionStep`.
            pub mod transaction_step {
                pub use trivet_wire::proto::internal::transaction_step::Step;
            }

            /// Nested message and enum types in `Upkeep`.
            pub mod upkeep {
                pub use trivet_wire::proto::internal::upkeep::What;
            }
        }
    }

    /// The caller's side of TLS, and the token that a caller sends.
    ///
    /// See [`trivet_wire::tls`] for the full description.
    pub mod tls {
        pub use trivet_wire::tls::{AccessToken, Credentials, Distrust, NODE_NAME, Tls};

        #[doc(hidden)]
        pub use trivet_wire::tls::dns_name;
    }
}
