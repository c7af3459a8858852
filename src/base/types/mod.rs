//! Types that all other modules use.
//!
//! They are ids (each kind has its own type, so they cannot be mixed up), timestamps, requests and responses as plain
//! values, the descriptors in the catalog, and errors. Nothing here does I/O, reads a clock or uses protobuf. So every
//! other module may depend on this one, and this one depends on no other.

mod address;
mod attempts;
mod credentials;
mod duration;
mod edition;
mod error;
mod feed;
mod fields;
mod filter;
mod ids;
mod level;
mod limits;
mod link;
mod locality;
mod lookup;
mod migration;
mod mirror;
mod older;
mod outage;
mod position;
mod problem;
mod rank;
mod release;
mod request;
mod rule;
mod schema;
mod seen_requests;
mod set;
mod source_age;
mod template;
mod text;
mod time_trust;
mod timestamp;
mod trace;
mod transaction;
mod view_cut;
mod zones;

pub use address::{split_address, split_target};
pub use attempts::Attempts;
pub use credentials::MissingCredential;
pub use duration::{parse_duration, show_duration_ms};
pub use edition::Edition;
pub use error::{Error, Kind, Reason, Result};
pub use feed::{Claim, ClaimedShard, FEED_BYTES_MAX, FEED_POSITION_BYTES_MAX, FEED_ROWS_MAX, Fed, FedRange, Feed};
pub use fields::{Comparison, FieldChange, FieldEdit, FieldTest};
pub use filter::FilteredBounds;
pub use ids::{ClusterId, Epoch, Incarnation, NodeId, ReplicaId, ShardId, Slot, TableId};
pub use level::Level;
pub use limits::{Limits, SHARDS_MAX};
pub use link::{
    Cascades, ConnectionKind, ConnectionOffer, Difference, FirstCopy, LINKS_TABLE, Link, LinkAction, LinkCause,
    LinkCopy, LinkId, LinkReport, LinkRequests, LinkRow, LinkSource, LinkState, LinkStatus, LinkTarget, LinkedTable,
    OnBadRow, PeerOffer, RUNNERS_TAG, RetainedLog, RunnerOffer, SourceTable, TopicFormat, Verification,
};
pub use locality::{DeclaredLocalities, DeclaredLocality};
pub use lookup::{Lookup, ViewKey, ViewRow};
pub use migration::{ChangedRows, Migration, MigrationObstacle};
pub use mirror::{
    CopiedPeriod, CutSchema, ERASURES_TABLE, IDEMPOTENCY_TABLE, LEASES_TABLE, MIRROR_HOLD_MS_DEFAULT, MirrorCause,
    MirrorChange, MirrorCut, MirrorFacts, MirrorReport, MirrorRole, MirrorRow, MirrorSchema, MirrorState, MirrorStatus,
    MirrorVerification, MirroredTable, ShardSurvey, SwitchReview, Takeovers, WriteFloor, is_mirrored, is_reserved_name,
    no_mirror,
};
pub use outage::{KnownOutage, in_words, lost_majority, nodes_are_down};
pub use position::{Position, Step};
pub use problem::{Problem, ProblemCode, Severity};
pub use rank::{Class, Rank};
pub use release::Release;
pub use request::{
    Action, Answer, Change, ChangeKind, ChangesPage, ChangesRequest, Condition, Header, Observed, Operation, Outcome,
    Outcomes, Page, Read, ReadLevel, Request, RequestId, Response, Role, Row, ScanBounds, ScanRequest, Test, Token,
    Versioned, Write,
};
#[doc(hidden)]
pub use rule::Growth;
pub use rule::{
    Afterwards, Allowance, AutoOff, Check, Facts, Matches, Period, Plan, Planned, QUOTAS_TABLE, RateLimit, Rule,
    RuleSet, Sharing, Source, Tripped, Verb, check_plan_members, settle_plans,
};
#[doc(hidden)]
pub use schema::hex_bytes;
pub use schema::{
    CHANGED_FIELD, ExchangeIntent, MergeIntent, Partitioning, QUEUE_TABLE_PREFIX, ReplicaDescriptor, ReplicaRole,
    ShardDescriptor, SplitIntent, TABLE_NAME_BYTES_MAX, TableDescriptor, TableRef, TableState, ViewDescriptor,
    check_table_name,
};
pub use seen_requests::SeenRequests;
pub use set::SetMember;
pub use template::{FieldKind, Template};
pub(crate) use text::needs_percent;
pub use text::{percent_decoded, percent_encoded, push_percent_encoded};
pub use time_trust::TimeTrust;
pub use timestamp::Timestamp;
pub use trace::TraceParent;
pub use transaction::{Failed, TRANSACTION_BYTES_MAX, TRANSACTION_OPERATIONS_MAX, Transaction};
pub use view_cut::{RowPair, RowPairs, ViewCut};
pub use zones::{Evacuation, LeaderPriority, Site, ZoneChange, ZoneNode, ZoneReport};
