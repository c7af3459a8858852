//! A program written against this release: it uses every public item that the default features add to the light client.
//! It is compiled and never run. `tests/released/library` wrote it.
#![allow(deprecated, irrefutable_let_patterns, unused, clippy::all, clippy::pedantic)]
use trivet::*;
use crate::any;

use trivet::{console as _, control as _, membership as _, monitor as _, node as _, ops as _, peers as _, placement as _, projection as _, raft as _, recover as _, replicas as _, router as _, rules as _, security as _, server as _, service as _, shard as _, storage as _, testing as _, views as _};
use trivet::console::{CALLS as _, ROUTES as _, start as _};
use trivet::control::{Capacity as _, Conditions as _, Control as _, DiskReading as _, LOGIN_LASTS as _, ProcessorReading as _, change_plans as _, placement as _, recover as _, step_is_done as _, without_key as _};
use trivet::control::placement::{CAPACITY_MAX as _, Candidate as _, EPSILON as _, balance as _, carriers as _, place as _, place_readers as _, sizing as _};
use trivet::control::placement::balance::{Bounds as _, Inventory as _, Moving as _, NodeEntry as _, NodeParts as _, NodeState as _, Plan as _, Processors as _, ReplicaEntry as _, ShardEntry as _, ShareOf as _, Step as _, WORTH_SPLITTING as _, Why as _, Work as _, plan as _, work as _};
use trivet::control::placement::carriers::{Carrier as _, Group as _, Members as _, Plan as _, Planner as _, Shard as _, Step as _};
use trivet::control::placement::sizing::{HotFor as _, KeySample as _, Neighbours as _, Observed as _, SAMPLE_MAX as _, SAMPLE_MIN as _, SIDE_PERCENT_MAX as _, Sizes as _, Split as _, merge_wanted as _, split_wanted as _};
use trivet::control::recover::{Applied as _, Collected as _, Fate as _, Plan as _, PlannedNode as _, PlannedShard as _, Replica as _, ReplicaChange as _, Rest as _, apply as _, open as _};
use trivet::membership::{Around as _, Bootstrap as _, Damage as _, DamageAsk as _, DamageReport as _, Given as _, Identity as _, LevelAnswer as _, LevelAsk as _, Member as _, MemberClocks as _, MemberOptions as _, Reach as _, RevisionAsk as _, Who as _, keep_looking_for_others as _, level as _, lineage as _, metrics as _, records as _, recovery as _, start as _};
use trivet::membership::level::{LevelAnswer as _, LevelAsk as _, answer as _};
use trivet::membership::lineage::{Start as _, StartAsk as _, admit as _, enter as _, first as _};
use trivet::membership::metrics::{CLOCK_OFFSET as _, describe as _};
use trivet::membership::records::{load as _, put as _};
use trivet::membership::recovery::{awaits_adoption as _, load as _, put as _};
use trivet::monitor::{Arrival as _, Bucket as _, Collector as _, HasSubject as _, HealthAsk as _, LoadAsk as _, Measured as _, Monitor as _, MonitorOptions as _, NodeLoad as _, Notices as _, Rates as _, SAMPLES_KEPT_MS as _, SAMPLE_EVERY_MS as _, SLOW_CALLS_MAX as _, Sample as _, Samples as _, SamplesAsk as _, ShardSize as _, SlowAsk as _, SlowEntriesAsk as _, Subject as _, Usage as _, metrics as _};
use trivet::monitor::metrics::{PROBLEMS as _, SLOW_CALLS as _, SPANS_DROPPED as _, SPANS_SENT as _, describe as _, show_problems as _};
use trivet::node::{ChecksumAnswer as _, ChecksumAsk as _, Configuration as _, KeysAsk as _, MiddleAsk as _, Node as _, NodeOptions as _, NodeReport as _, NoteChecksumAsk as _, PeerService as _, ProcessorReport as _, ProcessorTime as _, Processors as _, ReportAsk as _, SettingValues as _, ShardReport as _, Sizes as _, Tuning as _, Work as _, canaries as _, checks as _, membership as _, monitor as _, peers as _, replicas as _, router as _, rules as _, security as _, transactions as _, views as _};
use trivet::node::canaries::{CANARY_TIMEOUT as _, Canaries as _, PROBED_GROUPS_MAX as _, ProbeAsk as _, groups_from as _, metrics as _};
use trivet::node::canaries::metrics::{CANARIES as _, FAILURES as _, SECONDS as _, describe as _};
use trivet::node::checks::{CheckOptions as _, Checks as _, NewReplicaAsk as _, NewStoreAsk as _, metrics as _};
use trivet::node::checks::metrics::{DAMAGE_FOUND as _, DIFFERENCES as _, PIECES as _, REPAIRS as _, SHARD_PASSES as _, STORE_PASSES as _, describe as _};
use trivet::node::membership::{Around as _, Bootstrap as _, Damage as _, DamageAsk as _, DamageReport as _, Given as _, Identity as _, LevelAnswer as _, LevelAsk as _, Member as _, MemberClocks as _, MemberOptions as _, Reach as _, RevisionAsk as _, Who as _, keep_looking_for_others as _, level as _, lineage as _, metrics as _, records as _, recovery as _, start as _};
use trivet::node::membership::level::{LevelAnswer as _, LevelAsk as _, answer as _};
use trivet::node::membership::lineage::{Start as _, StartAsk as _, admit as _, enter as _, first as _};
use trivet::node::membership::metrics::{CLOCK_OFFSET as _, describe as _};
use trivet::node::membership::records::{load as _, put as _};
use trivet::node::membership::recovery::{awaits_adoption as _, load as _, put as _};
use trivet::node::monitor::{Arrival as _, Bucket as _, Collector as _, HasSubject as _, HealthAsk as _, LoadAsk as _, Measured as _, Monitor as _, MonitorOptions as _, NodeLoad as _, Notices as _, Rates as _, SAMPLES_KEPT_MS as _, SAMPLE_EVERY_MS as _, SLOW_CALLS_MAX as _, Sample as _, Samples as _, SamplesAsk as _, ShardSize as _, SlowAsk as _, SlowEntriesAsk as _, Subject as _, Usage as _, metrics as _};
use trivet::node::monitor::metrics::{PROBLEMS as _, SLOW_CALLS as _, SPANS_DROPPED as _, SPANS_SENT as _, describe as _, show_problems as _};
use trivet::node::peers::{MESSAGE_BYTES_MAX as _, PeerTransport as _, Peers as _, SNAPSHOT_BYTES_PER_SECOND as _, STEP_FRAME as _, Sign as _, To as _, ask as _, endpoint as _, metrics as _, receive_header as _, stage as _};
use trivet::node::peers::ask::{ASK_TIMEOUT as _, Answers as _, IdentityAnswer as _, Introduction as _, JoinAnswer as _, JoinAsk as _, Question as _, ShardAsk as _, decode as _, encode as _, open_to_strangers as _, reply as _};
use trivet::node::peers::metrics::{FLUSH_FRAMES as _, FRAMES_REFUSED as _, FRAMES_SENT as _, LINKS_BROKEN as _, SNAPSHOTS_RECEIVED as _, SNAPSHOT_BYTES_SENT as _, describe as _};
use trivet::node::replicas::{AllSealedAsk as _, DECOMMISSIONED as _, DiskSpace as _, ExchangeEvent as _, Fitness as _, FreeSpaceAsk as _, Handover as _, Host as _, MemberAnswer as _, MemberAsk as _, MergeEvent as _, NeededAsk as _, ReleaseAsk as _, RemovableAsk as _, SIGNS_MAX as _, SealAsk as _, SealedAsk as _, SplitEvent as _, StoppingAsk as _, StoredAsk as _, Takeover as _, TransferAsk as _, keep_reconciling as _, metrics as _, recover as _, start as _};
use trivet::node::replicas::metrics::{DISK_ROOM as _, DISK_STALLED as _, GUESTS as _, LEADERS as _, REPLICAS as _, SHARDS_COMPACTED as _, TAKEN_OVER as _, WRITES_REFUSED_FULL as _, describe as _};
use trivet::node::router::{ANSWER_BYTES_MAX as _, CachedGet as _, Context as _, Freshness as _, NewestAsk as _, NewestOfOneAsk as _, Routed as _, Router as _, Routing as _, SourceLag as _, answer_one as _, answer_several as _, metrics as _, mismatched as _, newest_of_shards as _};
use trivet::node::router::metrics::{BATCHED_GETS as _, FORWARDED as _, REQUESTS as _, describe as _};
use trivet::node::rules::{DemandAsk as _, Rules as _, TRIAL_TIME as _, TrialAsk as _, Verdict as _, metrics as _, parse as _};
use trivet::node::rules::metrics::{HITS as _, describe as _};
use trivet::node::security::{CallerCount as _, CallersAsk as _, Certificates as _, Gatekeeper as _, MaybeTls as _, NewSecret as _, Peer as _, Permit as _, Port as _, SecurityOptions as _, TrustedProxies as _, is_handshake as _, login_name as _, metrics as _, refusal_of_plaintext as _};
use trivet::node::security::metrics::{AUDIT_DROPPED as _, CERTIFICATE_EXPIRY as _, DENIED as _, describe as _};
use trivet::node::transactions::{HostsKeyAsk as _, Transactions as _, metrics as _};
use trivet::node::transactions::metrics::{CONFLICTS as _, RESOLVED as _, TRANSACTIONS as _, describe as _};
use trivet::node::views::{BadDocument as _, CensusAsk as _, Censuses as _, ChangeViewAsk as _, Comparison as _, Difference as _, ScrubOptions as _, SourceCensus as _, Stops as _, StopsAsk as _, VERIFY_TIMEOUT as _, VIEW_COMMAND as _, VerifyAsk as _, ViewCheck as _, ViewShards as _, Views as _, WatermarksAnswer as _, WatermarksAsk as _, metrics as _, on_view_thread as _};
use trivet::node::views::metrics::{VIEW_BAD_DOCUMENTS as _, VIEW_FELL_BEHIND as _, VIEW_INTAKES as _, VIEW_INTAKES_REFUSED as _, VIEW_LAG as _, VIEW_MISMATCHES as _, VIEW_REPAIRS as _, VIEW_ROWS_VERIFIED as _, VIEW_SCRUBS as _, VIEW_WORKERS as _, describe as _};
use trivet::ops::{Balancing as _, Checks as _, CountingAllocator as _, Endpoints as _, Finding as _, Http as _, Probes as _, ProcessorTime as _, Recorder as _, declare as _, logs as _, metrics as _, processor_time as _};
use trivet::ops::logs::{Format as _, check as _, install as _};
use trivet::ops::metrics::{describe as _};
use trivet::peers::{MESSAGE_BYTES_MAX as _, PeerTransport as _, Peers as _, SNAPSHOT_BYTES_PER_SECOND as _, STEP_FRAME as _, Sign as _, To as _, ask as _, endpoint as _, metrics as _, receive_header as _, stage as _};
use trivet::peers::ask::{ASK_TIMEOUT as _, Answers as _, IdentityAnswer as _, Introduction as _, JoinAnswer as _, JoinAsk as _, Question as _, ShardAsk as _, decode as _, encode as _, open_to_strangers as _, reply as _};
use trivet::peers::metrics::{FLUSH_FRAMES as _, FRAMES_REFUSED as _, FRAMES_SENT as _, LINKS_BROKEN as _, SNAPSHOTS_RECEIVED as _, SNAPSHOT_BYTES_SENT as _, describe as _};
use trivet::placement::{CAPACITY_MAX as _, Candidate as _, EPSILON as _, balance as _, carriers as _, place as _, place_readers as _, sizing as _};
use trivet::placement::balance::{Bounds as _, Inventory as _, Moving as _, NodeEntry as _, NodeParts as _, NodeState as _, Plan as _, Processors as _, ReplicaEntry as _, ShardEntry as _, ShareOf as _, Step as _, WORTH_SPLITTING as _, Why as _, Work as _, plan as _, work as _};
use trivet::placement::carriers::{Carrier as _, Group as _, Members as _, Plan as _, Planner as _, Shard as _, Step as _};
use trivet::placement::sizing::{HotFor as _, KeySample as _, Neighbours as _, Observed as _, SAMPLE_MAX as _, SAMPLE_MIN as _, SIDE_PERCENT_MAX as _, Sizes as _, Split as _, merge_wanted as _, split_wanted as _};
use trivet::projection::{Aggregate as _, BadDocuments as _, Census as _, Contribution as _, DEFINITION_BYTES_MAX as _, Definition as _, Effect as _, Function as _, KeyFormat as _, Kind as _, Members as _, OrderBy as _, PartitionValue as _, Preview as _, Projected as _, Projector as _, Recompute as _, RowChange as _, RowSum as _, Source as _, Surveyor as _, VIEW_KEY_BYTES_MAX as _, Window as _, apply as _, coalesce as _, hidden_prefix as _, hides as _, is_of_group as _, stops_at_bad_documents as _, tag_of_text as _, tag_of_values as _, values_of_tag as _};
use trivet::raft::{ChangeError as _, Cut as _, Cutter as _, Entry as _, Group as _, GroupError as _, GroupRole as _, InitialState as _, Kind as _, LeaderHint as _, LogBounds as _, Machine as _, Options as _, Outgoing as _, Position as _, ProposeError as _, ReadError as _, SnapshotError as _, Staged as _, Status as _, StoppedReplica as _, Timers as _, TransferError as _, Transport as _, TransportError as _, carries_entries as _, metrics as _, write_first_entry as _};
use trivet::raft::metrics::{APPENDS_OVERDUE as _, APPLY_ENTRIES as _, CACHE_READS as _, DISK_READS as _, ENTRIES_APPENDED as _, LEADER_CHANGES as _, LOG_TRIMMED as _, SNAPSHOTS_BUILT as _, SNAPSHOTS_INSTALLED as _, SNAPSHOTS_SENT as _, UNDETERMINED as _, describe as _};
use trivet::recover::{Applied as _, Collected as _, Fate as _, Plan as _, PlannedNode as _, PlannedShard as _, Replica as _, ReplicaChange as _, Rest as _, apply as _, open as _};
use trivet::replicas::{AllSealedAsk as _, DECOMMISSIONED as _, DiskSpace as _, ExchangeEvent as _, Fitness as _, FreeSpaceAsk as _, Handover as _, Host as _, MemberAnswer as _, MemberAsk as _, MergeEvent as _, NeededAsk as _, ReleaseAsk as _, RemovableAsk as _, SIGNS_MAX as _, SealAsk as _, SealedAsk as _, SplitEvent as _, StoppingAsk as _, StoredAsk as _, Takeover as _, TransferAsk as _, keep_reconciling as _, metrics as _, recover as _, start as _};
use trivet::replicas::metrics::{DISK_ROOM as _, DISK_STALLED as _, GUESTS as _, LEADERS as _, REPLICAS as _, SHARDS_COMPACTED as _, TAKEN_OVER as _, WRITES_REFUSED_FULL as _, describe as _};
use trivet::router::{ANSWER_BYTES_MAX as _, CachedGet as _, Context as _, Freshness as _, NewestAsk as _, NewestOfOneAsk as _, Routed as _, Router as _, Routing as _, SourceLag as _, answer_one as _, answer_several as _, metrics as _, mismatched as _, newest_of_shards as _};
use trivet::router::metrics::{BATCHED_GETS as _, FORWARDED as _, REQUESTS as _, describe as _};
use trivet::rules::{DemandAsk as _, Rules as _, TRIAL_TIME as _, TrialAsk as _, Verdict as _, metrics as _, parse as _};
use trivet::rules::metrics::{HITS as _, describe as _};
use trivet::security::{CallerCount as _, CallersAsk as _, Certificates as _, Gatekeeper as _, MaybeTls as _, NewSecret as _, Peer as _, Permit as _, Port as _, SecurityOptions as _, TrustedProxies as _, is_handshake as _, login_name as _, metrics as _, refusal_of_plaintext as _};
use trivet::security::metrics::{AUDIT_DROPPED as _, CERTIFICATE_EXPIRY as _, DENIED as _, describe as _};
use trivet::server::{Audit as _, Config as _, ConfigError as _, Error as _, Flags as _, Links as _, Listeners as _, Log as _, Plaintext as _, Running as _, Timers as _, Tls as _, check_processor as _, console as _, load as _, metrics as _, ops as _, print as _, rest as _, run as _, serve as _, service as _, start as _, start_on as _, testing as _};
use trivet::server::console::{CALLS as _, ROUTES as _, start as _};
use trivet::server::metrics::{declare as _};
use trivet::server::ops::{Balancing as _, Checks as _, CountingAllocator as _, Endpoints as _, Finding as _, Http as _, Probes as _, ProcessorTime as _, Recorder as _, declare as _, logs as _, metrics as _, processor_time as _};
use trivet::server::ops::logs::{Format as _, check as _, install as _};
use trivet::server::ops::metrics::{describe as _};
use trivet::server::rest::{Caller as _, HttpData as _, Refusal as _, routes as _};
use trivet::server::service::{DEADLINE_DEFAULT as _, DEADLINE_MAX as _, EntryPoint as _, Grpc as _, GrpcOptions as _, Health as _, metrics as _, services as _};
use trivet::server::service::metrics::{CALLS as _, CONNECTIONS as _, CONNECTIONS_REFUSED as _, FAILURES as _, FLUSH_ANSWERS as _, IN_FLIGHT as _, Meters as _, Method as _, PIPELINES as _, PROTOCOLS as _, QUEUE_JOBS as _, QUEUE_OLDEST as _, REFUSED as _, SECONDS as _, describe as _};
use trivet::server::testing::{Cluster as _};
use trivet::service::{DEADLINE_DEFAULT as _, DEADLINE_MAX as _, EntryPoint as _, Grpc as _, GrpcOptions as _, Health as _, metrics as _, services as _};
use trivet::service::metrics::{CALLS as _, CONNECTIONS as _, CONNECTIONS_REFUSED as _, FAILURES as _, FLUSH_ANSWERS as _, IN_FLIGHT as _, Meters as _, Method as _, PIPELINES as _, PROTOCOLS as _, QUEUE_JOBS as _, QUEUE_OLDEST as _, REFUSED as _, SECONDS as _, describe as _};
use trivet::shard::{Abandon as _, Absorb as _, Checksum as _, ChildReplica as _, Command as _, CreatedReplica as _, Departure as _, EVENTS_MAX as _, Exchange as _, FeedCommand as _, Feeds as _, FollowRequest as _, Home as _, KeySample as _, Leaver as _, Load as _, PageRequest as _, PieceBounds as _, PieceSum as _, Record as _, Registry as _, Repair as _, ReplicaEvent as _, Reset as _, SAMPLE_MAX as _, Seal as _, Served as _, Shard as _, ShardChanges as _, ShardOptions as _, ShardPage as _, SourceProof as _, Split as _, State as _, Summary as _, Survivor as _, ViewCommand as _, ViewUpdate as _, WriteSettings as _, metrics as _, other_owner as _, requests_from as _, survivors as _, transactions as _, unowned as _};
use trivet::shard::metrics::{ABANDONED as _, CHANGE_SEARCHES as _, COMMANDS_APPLIED as _, GATE_READS as _, OVERLOADED as _, PROOFS_ASKED as _, PROPOSAL_COMMANDS as _, PROPOSAL_GUESTS as _, QUEUE_WAIT as _, READS_FROM_DISK as _, RECENT_CHANGES_BYTES as _, REPEATS as _, describe as _};
use trivet::shard::transactions::{Attempt as _, Ballot as _, CLOCKS_APART_MS as _, Coordinating as _, Decide as _, Decided as _, Decision as _, Effect as _, Lock as _, Pending as _, Places as _, TransactionStep as _, Vote as _, check_clocks as _, decode_answer as _, encode_answer as _, first_failure as _};
use trivet::storage::{Batch as _, Cursor as _, Done as _, Engine as _, Error as _, Family as _, FatalHook as _, Horizon as _, Horizons as _, LogChange as _, LogOp as _, LogWriter as _, Lookup as _, Memory as _, Mutation as _, Options as _, RESERVE_BYTES as _, Ranges as _, Reader as _, Result as _, Rocks as _, STORE as _, Span as _, Spans as _, Survey as _, TableWriter as _, Tier as _, Written as _, abort_on_fatal as _, changes as _, joined as _, log_keys as _, metrics as _, misses as _, mvcc as _};
use trivet::storage::changes::{ChangedVersion as _, Interval as _, Page as _, PageLimits as _, page as _, replaced_by as _};
use trivet::storage::log_keys::{ENTRY_BYTES as _, committed as _, entries_range as _, entry as _, entry_array as _, entry_split as _, node as _, purged as _, replica as _, replica_split as _, replicas_range as _, vote as _};
use trivet::storage::metrics::{BACKGROUND_PAUSES as _, BATCH_BYTES as _, BATCH_OPERATIONS as _, BLOCK_CACHE_BYTES as _, COMPACTION_PENDING_BYTES as _, DATA_KEYS as _, DATA_TABLE_BYTES as _, FREE_BYTES as _, LOG_TABLE_BYTES as _, MEMTABLE_BYTES as _, QUEUE_BYTES as _, ROW_CACHE_BYTES as _, SNAPSHOTS as _, SYNC_SECONDS as _, WRITES_STOPPED as _, WRITE_SECONDS as _, describe as _};
use trivet::storage::misses::{Misses as _, read as _};
use trivet::storage::mvcc::{Origin as _, SCAN_STEPS_MAX as _, ScanLimits as _, ScanResult as _, Version as _, history as _, newest as _, scan as _, scan_ascending as _, written_by as _};
use trivet::testing::{Cluster as _};
use trivet::views::{BadDocument as _, CensusAsk as _, Censuses as _, ChangeViewAsk as _, Comparison as _, Difference as _, ScrubOptions as _, SourceCensus as _, Stops as _, StopsAsk as _, VERIFY_TIMEOUT as _, VIEW_COMMAND as _, VerifyAsk as _, ViewCheck as _, ViewShards as _, Views as _, WatermarksAnswer as _, WatermarksAsk as _, metrics as _, on_view_thread as _};
use trivet::views::metrics::{VIEW_BAD_DOCUMENTS as _, VIEW_FELL_BEHIND as _, VIEW_INTAKES as _, VIEW_INTAKES_REFUSED as _, VIEW_LAG as _, VIEW_MISMATCHES as _, VIEW_REPAIRS as _, VIEW_ROWS_VERIFIED as _, VIEW_SCRUBS as _, VIEW_WORKERS as _, describe as _};

fn _0() { let _: &&[(&str, &str)] = &console::CALLS; }
fn _1() { let _: &&[&str] = &console::ROUTES; }
fn _2(a0: &std::sync::Arc<node::Node>, a1: &std::sync::Arc<control::Control>, a2: impl std::ops::Fn() -> String + Send + Sync + 'static) { let _: _ = console::start(a0, a1, a2); }
fn _3(a0: &control::Capacity, a1: Option<control::ProcessorReading>, a2: Option<control::DiskReading>) { let _: () = <control::Capacity>::record(a0, a1, a2); }
fn _4(a0: &control::Capacity) { let _: _ = <control::Capacity>::report(a0); }
fn _5(a0: &control::Capacity) { let _: _ = <control::Capacity>::review(a0); }
fn _6() { has!(control::Conditions: serde::Serialize + Clone + std::fmt::Debug); }
fn _7(a0: &[wire::proto::v1::ExpectedObject]) { let _: types::Result<control::Conditions> = <control::Conditions>::of(a0); }
fn _8(a0: control::Conditions, a1: Option<types::LinkId>) { let _: control::Conditions = <control::Conditions>::for_mirror(a0, a1); }
async fn _9<T>(a0: control::Conditions, a1: impl std::future::Future<Output = T>) { let _: T = <control::Conditions>::guard::<T>(a0, a1).await; }
fn _10() { has!(control::Control: Send + Sync + peers::ask::Answers); }
async fn _11(a0: &control::Control, a1: types::NodeId, a2: catalog::NodeState, a3: bool) { let _: types::Result<()> = <control::Control>::set_standing(a0, a1, a2, a3).await; }
fn _12(a0: std::sync::Arc<node::Node>) { let _: std::sync::Arc<control::Control> = <control::Control>::start(a0); }
fn _13(a0: &std::sync::Arc<control::Control>) { let _: () = <control::Control>::show_problems(a0); }
fn _14(a0: &control::Control, a1: types::Error) { let _: types::Error = <control::Control>::explain_timeout(a0, a1); }
fn _15(a0: &control::Control) { let _: _ = <control::Control>::stop(a0); }
fn _16(a0: &control::Control, a1: wire::admin::NewTable) { let _: _ = <control::Control>::create_table(a0, a1); }
fn _17(a0: &control::Control, a1: wire::admin::NewTable, a2: Option<u64>) { let _: _ = <control::Control>::create_table_with_ttl(a0, a1, a2); }
fn _18<'a>(a0: &'a control::Control, a1: &'a str, a2: bool) { let _: _ = <control::Control>::drop_table(a0, a1, a2); }
fn _19<'a>(a0: &'a control::Control, a1: &'a str) { let _: _ = <control::Control>::describe_table(a0, a1); }
fn _20(a0: &control::Control, a1: bool) { let _: Vec<wire::admin::TableDetails> = <control::Control>::tables(a0, a1); }
fn _21(a0: &control::Control, a1: wire::admin::TableChange) { let _: _ = <control::Control>::alter_table(a0, a1); }
fn _22(a0: &control::Control, a1: wire::admin::TableChange, a2: Option<u64>) { let _: _ = <control::Control>::alter_table_with_ttl(a0, a1, a2); }
fn _23(a0: &control::Control, a1: Vec<catalog::change::Renaming>) { let _: _ = <control::Control>::rename_tables(a0, a1); }
fn _24<'a>(a0: &'a control::Control, a1: &'a str, a2: bool) { let _: _ = <control::Control>::truncate_table(a0, a1, a2); }
fn _25(a0: &control::Control) { let _: _ = <control::Control>::prepare_list(a0); }
fn _26(a0: &control::Control, a1: wire::admin::NewView) { let _: _ = <control::Control>::create_view(a0, a1); }
fn _27<'a>(a0: &'a control::Control, a1: &'a str) { let _: _ = <control::Control>::describe_view(a0, a1); }
fn _28(a0: &control::Control) { let _: _ = <control::Control>::views(a0); }
fn _29<'a>(a0: &'a control::Control, a1: &'a str, a2: bool) { let _: _ = <control::Control>::pause_view(a0, a1, a2); }
fn _30<'a>(a0: &'a control::Control, a1: &'a str, a2: Option<types::ShardId>, a3: bool) { let _: _ = <control::Control>::verify_view(a0, a1, a2, a3); }
fn _31(a0: &control::Control, a1: &types::ShardDescriptor) { let _: wire::admin::ShardDetails = <control::Control>::details_of(a0, a1); }
fn _32(a0: &control::Control, a1: types::ShardId) { let _: _ = <control::Control>::describe_shard(a0, a1); }
fn _33(a0: &control::Control, a1: types::ShardId) { let _: _ = <control::Control>::checksum(a0, a1); }
fn _34(a0: &control::Control, a1: types::ShardId, a2: types::NodeId) { let _: _ = <control::Control>::transfer_leader(a0, a1, a2); }
fn _35(a0: &control::Control, a1: types::ShardId, a2: wire::admin::SplitPoint, a3: bool) { let _: _ = <control::Control>::split_shard(a0, a1, a2, a3); }
fn _36(a0: &control::Control, a1: types::ShardId, a2: types::ShardId, a3: bool) { let _: _ = <control::Control>::merge_shards(a0, a1, a2, a3); }
fn _37(a0: &control::Control, a1: types::ShardId, a2: types::NodeId, a3: types::NodeId, a4: bool) { let _: _ = <control::Control>::move_shard(a0, a1, a2, a3, a4); }
fn _38(a0: &control::Control, a1: types::NodeId, a2: catalog::NodeState, a3: bool) { let _: _ = <control::Control>::set_node_state(a0, a1, a2, a3); }
fn _39(a0: &control::Control, a1: types::NodeId, a2: bool) { let _: _ = <control::Control>::decommission(a0, a1, a2); }
fn _40(a0: &control::Control) { let _: _ = <control::Control>::zones(a0); }
fn _41(a0: &control::Control, a1: types::ZoneChange, a2: bool) { let _: _ = <control::Control>::change_zones(a0, a1, a2); }
fn _42(a0: &control::Control, a1: bool) { let _: _ = <control::Control>::set_balancing(a0, a1); }
fn _43(a0: &control::Control, a1: Option<(types::NodeId, catalog::NodeState)>) { let _: _ = <control::Control>::balance(a0, a1); }
fn _44(a0: &control::Control, a1: bool) { let _: _ = <control::Control>::upgrade(a0, a1); }
fn _45(a0: &control::Control, a1: wire::admin::HistoryHold) { let _: _ = <control::Control>::hold_history(a0, a1); }
fn _46(a0: &control::Control) { let _: _ = <control::Control>::links(a0); }
fn _47(a0: &control::Control) { let _: _ = <control::Control>::newest_links(a0); }
fn _48<'a>(a0: &'a control::Control, a1: &'a str, a2: types::Link) { let _: _ = <control::Control>::create_link(a0, a1, a2); }
fn _49<'a>(a0: &'a control::Control, a1: &'a str, a2: types::Link, a3: wire::proto::v1::EarlierChanges) { let _: _ = <control::Control>::check_link(a0, a1, a2, a3); }
fn _50<'a>(a0: &'a control::Control, a1: &'a str, a2: types::LinkAction) { let _: _ = <control::Control>::change_link(a0, a1, a2); }
fn _51(a0: &control::Control) { let _: _ = <control::Control>::mirror(a0); }
fn _52(a0: &control::Control) { let _: _ = <control::Control>::newest_mirror(a0); }
fn _53(a0: &control::Control, a1: Option<u64>) { let _: _ = <control::Control>::mirror_schema(a0, a1); }
fn _54(a0: &control::Control, a1: types::LinkId, a2: types::MirrorChange) { let _: _ = <control::Control>::change_mirror(a0, a1, a2); }
fn _55(a0: &control::Control, a1: wire::admin::RulesChange) { let _: _ = <control::Control>::apply_rules(a0, a1); }
fn _56(a0: &control::Control, a1: wire::admin::RulesChange) { let _: _ = <control::Control>::preview_rules(a0, a1); }
fn _57(a0: &control::Control) { let _: _ = <control::Control>::objects(a0); }
fn _58<'a>(a0: &'a control::Control, a1: &'a [wire::proto::v1::ExpectedObject]) { let _: _ = <control::Control>::step_is_done(a0, a1); }
fn _59(a0: &control::Control) { let _: types::RuleSet = <control::Control>::rules(a0); }
fn _60(a0: &control::Control) { let _: _ = <control::Control>::settings(a0); }
fn _61(a0: &control::Control) { let _: _ = <control::Control>::stored_settings(a0); }
fn _62(a0: &control::Control, a1: wire::admin::SettingsChange) { let _: _ = <control::Control>::change_settings(a0, a1); }
fn _63(a0: &control::Control) { let _: _ = <control::Control>::access(a0); }
fn _64<'a>(a0: &'a control::Control, a1: &'a security::Permit, a2: wire::access::AccessChange) { let _: _ = <control::Control>::change_access(a0, a1, a2); }
fn _65(a0: &control::Control) { let _: _ = <control::Control>::export_access(a0); }
fn _66(a0: &control::Control, a1: wire::admin::AccessEntry) { let _: _ = <control::Control>::import_access(a0, a1); }
fn _67<'a>(a0: &'a control::Control, a1: &'a security::Permit, a2: wire::access::LoginRequest) { let _: _ = <control::Control>::login(a0, a1, a2); }
fn _68<'a>(a0: &'a control::Control, a1: &'a security::Permit) { let _: _ = <control::Control>::logout(a0, a1); }
fn _69(a0: &control::Control) { let _: _ = <control::Control>::callers(a0); }
fn _70(a0: &control::Control) { let _: wire::admin::Topology = <control::Control>::topology(a0); }
fn _71(a0: &control::Control) { let _: _ = <control::Control>::status(a0); }
fn _72(a0: &control::Control) { let _: Vec<types::Problem> = <control::Control>::problems_seen_here(a0); }
fn _73(a0: &control::Control, a1: std::time::Duration, a2: usize) { let _: _ = <control::Control>::slow_calls(a0, a1, a2); }
fn _74(a0: &control::Control, a1: std::time::Duration) { let _: _ = <control::Control>::slow_entries(a0, a1); }
fn _75(a0: &control::Control) { let _: &control::Capacity = <control::Control>::capacity(a0); }
fn _76(a0: &control::Control) { let _: _ = <control::Control>::table_loads(a0); }
fn _77(a0: &control::Control, a1: types::ShardId) { let _: _ = <control::Control>::probe(a0, a1); }
fn _78() { let _: &u64 = &any::<control::DiskReading>().device; }
fn _79() { let _: &u64 = &any::<control::DiskReading>().left; }
fn _80() { has!(control::DiskReading: Clone + std::fmt::Debug + Copy); }
fn _81() { let _: &std::time::Duration = &control::LOGIN_LASTS; }
fn _82() { let _: &u64 = &any::<control::ProcessorReading>().machine; }
fn _83() { let _: &f64 = &any::<control::ProcessorReading>().cores; }
fn _84() { let _: &Option<f64> = &any::<control::ProcessorReading>().quota; }
fn _85() { let _: &u64 = &any::<control::ProcessorReading>().used_ms; }
fn _86() { let _: &u64 = &any::<control::ProcessorReading>().idle_ms; }
fn _87() { let _: &u64 = &any::<control::ProcessorReading>().throttled_ms; }
fn _88() { has!(control::ProcessorReading: Clone + Default + std::fmt::Debug + Copy); }
fn _89(a0: &node::Node, a1: catalog::change::PlanChange) { let _: _ = control::change_plans(a0, a1); }
fn _90(a0: &catalog::Directory, a1: &[wire::proto::v1::ExpectedObject]) { let _: bool = control::step_is_done(a0, a1); }
fn _91(a0: &str) { let _: String = control::without_key(a0); }
fn _92() { let _: &Vec<(membership::Given, membership::Who)> = &any::<membership::Around>().given; }
fn _93() { let _: &std::collections::BTreeMap<types::NodeId, String> = &any::<membership::Around>().members; }
fn _94() { has!(membership::Around: Default + std::fmt::Debug); }
fn _95(a0: &membership::Around, a1: types::ClusterId) { let _: types::Result<()> = <membership::Around>::refuse_strangers(a0, a1); }
fn _96() { if let membership::Bootstrap::Found { peers: f0, .. } = &any::<membership::Bootstrap>() { let _: &std::collections::BTreeMap<types::NodeId, String> = f0; } }
fn _97() { if let membership::Bootstrap::Join { addresses: f0, .. } = &any::<membership::Bootstrap>() { let _: &Vec<String> = f0; } }
fn _98() { has!(membership::Bootstrap: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _99(a0: &membership::Damage) { let _: bool = <membership::Damage>::is_checked(a0); }
fn _100(a0: &membership::Damage) { let _: Option<String> = <membership::Damage>::of_store(a0); }
fn _101(a0: &membership::Damage, a1: String) { let _: () = <membership::Damage>::note_store(a0, a1); }
fn _102() { has!(membership::DamageAsk: serde::Serialize + Clone + std::fmt::Debug + Copy + peers::ask::Question); }
fn _103() { let _: &bool = &any::<membership::DamageReport>().store; }
fn _104() { let _: &std::collections::BTreeSet<types::ShardId> = &any::<membership::DamageReport>().shards; }
fn _105() { has!(membership::DamageReport: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _106(a0: &membership::DamageReport, a1: types::ShardId) { let _: bool = <membership::DamageReport>::covers(a0, a1); }
fn _107() { let _: &String = &any::<membership::Given>().address; }
fn _108() { let _: &Option<types::NodeId> = &any::<membership::Given>().node; }
fn _109() { has!(membership::Given: Clone + std::cmp::Eq + std::cmp::Ord + std::cmp::PartialEq + std::cmp::PartialOrd + std::fmt::Debug); }
fn _110() { let _: &types::ClusterId = &any::<membership::Identity>().cluster; }
fn _111() { let _: &types::NodeId = &any::<membership::Identity>().node; }
fn _112() { let _: &types::Incarnation = &any::<membership::Identity>().incarnation; }
fn _113() { has!(membership::Identity: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + Copy); }
fn _114(a0: &dyn storage::Reader) { let _: types::Result<Option<membership::Identity>> = <membership::Identity>::load(a0); }
fn _115(a0: &membership::Identity, a1: &mut storage::Batch) { let _: () = <membership::Identity>::put(a0, a1); }
fn _116(a0: &membership::Identity, a1: types::NodeId) { let _: types::Result<()> = <membership::Identity>::check(a0, a1); }
fn _117() { let _: &types::Level = &any::<membership::LevelAnswer>().newest; }
fn _118() { let _: &types::Incarnation = &any::<membership::LevelAnswer>().incarnation; }
fn _119() { has!(membership::LevelAnswer: serde::Serialize + Clone + std::fmt::Debug + Copy); }
fn _120() { let _: &Option<types::Level> = &any::<membership::LevelAsk>().mark; }
fn _121() { has!(membership::LevelAsk: serde::Serialize + Clone + std::fmt::Debug + Copy + peers::ask::Question); }
fn _122() { has!(membership::Member: Send + Sync); }
fn _123(a0: &membership::Member) { let _: membership::DamageReport = <membership::Member>::damage_report(a0); }
async fn _124(a0: &membership::Member, a1: types::NodeId, a2: std::time::Duration) { let _: Option<membership::DamageReport> = <membership::Member>::damage_on(a0, a1, a2).await; }
fn _125(a0: &membership::Member, a1: types::NodeId) { let _: bool = <membership::Member>::hears(a0, a1); }
fn _126(a0: &membership::Member) { let _: types::Result<std::sync::Arc<shard::Shard>> = <membership::Member>::system_shard(a0); }
fn _127(a0: &membership::Member, a1: &types::ShardDescriptor) { let _: Option<std::sync::Arc<shard::Shard>> = <membership::Member>::current_replica(a0, a1); }
fn _128(a0: &membership::Member) { let _: Option<types::NodeId> = <membership::Member>::system_leader(a0); }
fn _129(a0: &membership::Member) { let _: bool = <membership::Member>::leads_system(a0); }
async fn _130(a0: &membership::Member) { let _: types::Result<types::Timestamp> = <membership::Member>::newest_revision(a0).await; }
async fn _131(a0: &membership::Member, a1: tokio::time::Instant) { let _: types::Result<()> = <membership::Member>::catch_up_with_catalog(a0, a1).await; }
async fn _132(a0: &membership::Member, a1: tokio::time::Instant) { let _: types::Result<types::Timestamp> = <membership::Member>::confirmed_revision(a0, a1).await; }
async fn _133<Q>(a0: &membership::Member, a1: &types::ShardDescriptor, a2: &Q) where Q: peers::ask::Question { let _: types::Result<Q::Answer> = <membership::Member>::ask_shard_leader::<Q>(a0, a1, a2).await; }
async fn _134<A>(a0: &membership::Member, a1: &types::ShardDescriptor, a2: &str, a3: bytes::Bytes) where A: serde::de::DeserializeOwned { let _: types::Result<A> = <membership::Member>::ask_shard_leader_encoded::<A>(a0, a1, a2, a3).await; }
async fn _135<Q>(a0: &membership::Member, a1: &Q) where Q: peers::ask::Question { let _: types::Result<Q::Answer> = <membership::Member>::ask_system_leader::<Q>(a0, a1).await; }
async fn _136<Q>(a0: &membership::Member, a1: &Q, a2: std::time::Duration) where Q: peers::ask::Question { let _: types::Result<Q::Answer> = <membership::Member>::ask_system_leader_for::<Q>(a0, a1, a2).await; }
fn _137(a0: membership::MemberOptions, a1: std::sync::Arc<dyn storage::Engine>) { let _: types::Result<std::sync::Arc<membership::Member>> = <membership::Member>::load(a0, a1, any()); }
fn _138(a0: &membership::Member, a1: membership::Identity) { let _: () = <membership::Member>::adopt(a0, a1); }
fn _139(a0: &membership::Member) { let _: types::NodeId = <membership::Member>::id(a0); }
fn _140(a0: &membership::Member) { let _: &membership::MemberOptions = <membership::Member>::options(a0); }
fn _141(a0: &membership::Member) { let _: types::Incarnation = <membership::Member>::incarnation(a0); }
fn _142(a0: &membership::Member) { let _: Option<&membership::Identity> = <membership::Member>::identity(a0); }
fn _143(a0: &membership::Member) { let _: Option<&catalog::RecoveryRow> = <membership::Member>::recovery(a0); }
fn _144(a0: &membership::Member) { let _: &runtime::Clock = <membership::Member>::clock(a0); }
fn _145(a0: &membership::Member) { let _: &std::sync::Arc<dyn storage::Engine> = <membership::Member>::engine(a0); }
fn _146(a0: &membership::Member) { let _: &std::sync::Arc<peers::Peers> = <membership::Member>::peers(a0); }
fn _147(a0: &membership::Member) { let _: &std::sync::Arc<membership::Damage> = <membership::Member>::damage(a0); }
fn _148(a0: &membership::Member) { let _: &shard::Registry = <membership::Member>::replicas(a0); }
fn _149(a0: &membership::Member) { let _: &runtime::Lifecycle = <membership::Member>::life(a0); }
fn _150(a0: &membership::Member, a1: types::NodeId) { let _: bool = <membership::Member>::is_alive(a0, a1); }
fn _151(a0: &membership::Member) { let _: std::sync::Arc<catalog::Directory> = <membership::Member>::directory(a0); }
fn _152(a0: &membership::Member) { let _: _ = <membership::Member>::directory_changes(a0); }
async fn _153(a0: &membership::Member, a1: types::Timestamp) { let _: () = <membership::Member>::wait_for_revision(a0, a1).await; }
fn _154(a0: &membership::Member) { let _: catalog::NodeRow = <membership::Member>::row(a0); }
fn _155(a0: &membership::Member, a1: types::ShardId) { let _: types::Result<std::sync::Arc<shard::Shard>> = <membership::Member>::hosted(a0, a1); }
fn _156(a0: &membership::Member) { let _: Vec<membership::Given> = <membership::Member>::given(a0); }
fn _157(a0: &membership::Member) { let _: bool = <membership::Member>::has_hints(a0); }
async fn _158(a0: &membership::Member) { let _: membership::Around = <membership::Member>::look_around(a0).await; }
fn _159(a0: &membership::Member, a1: &types::ShardDescriptor) { let _: types::Error = <membership::Member>::no_leader(a0, a1); }
fn _160(a0: &membership::Member, a1: types::ShardId) { let _: String = <membership::Member>::name_shard(a0, a1); }
fn _161(a0: &membership::Member, a1: types::Error) { let _: types::Error = <membership::Member>::explain_catalog_outage(a0, a1); }
fn _162(a0: &membership::Member, a1: types::Error, a2: &types::ShardDescriptor, a3: &[types::NodeId]) { let _: types::Error = <membership::Member>::explain_outage(a0, a1, a2, a3); }
fn _163(a0: std::sync::Arc<membership::Member>) { let _: membership::MemberClocks = <membership::MemberClocks>::new(a0); }
fn _164(a0: &membership::MemberClocks) { let _: bool = <membership::MemberClocks>::is_wrong(a0); }
fn _165(a0: &membership::MemberClocks, a1: types::NodeId) { let _: bool = <membership::MemberClocks>::is_wrong_on(a0, a1); }
fn _166(a0: &membership::MemberClocks) { let _: types::Result<()> = <membership::MemberClocks>::check(a0); }
fn _167(a0: &membership::MemberClocks) { let _: Option<String> = <membership::MemberClocks>::problem(a0); }
fn _168(a0: &membership::MemberClocks) { let _: Option<i64> = <membership::MemberClocks>::off_ms(a0); }
async fn _169(a0: &membership::MemberClocks) { let _: () = <membership::MemberClocks>::settle(a0).await; }
fn _170(a0: &membership::MemberClocks) { let _: Option<u64> = <membership::MemberClocks>::confirmed_wall_ms(a0); }
fn _171() { let _: &types::NodeId = &any::<membership::MemberOptions>().id; }
fn _172() { let _: &String = &any::<membership::MemberOptions>().address; }
fn _173() { let _: &String = &any::<membership::MemberOptions>().http_address; }
fn _174() { let _: &String = &any::<membership::MemberOptions>().zone; }
fn _175() { let _: &String = &any::<membership::MemberOptions>().version; }
fn _176() { let _: &membership::Bootstrap = &any::<membership::MemberOptions>().bootstrap; }
fn _177() { let _: &wire::Credentials = &any::<membership::MemberOptions>().credentials; }
fn _178() { let _: &runtime::Clock = &any::<membership::MemberOptions>().clock; }
fn _179() { has!(membership::MemberOptions: Clone + std::fmt::Debug); }
fn _180(a0: std::sync::Arc<membership::Member>) { let _: membership::Reach = <membership::Reach>::new(a0); }
fn _181(a0: &membership::Reach) { let _: Option<String> = <membership::Reach>::missing(a0); }
fn _182(a0: &membership::Reach) { let _: types::Result<()> = <membership::Reach>::check_catalog(a0); }
fn _183(a0: &membership::Reach) { let _: types::Result<()> = <membership::Reach>::check_shards(a0); }
fn _184() { has!(membership::RevisionAsk: serde::Serialize + Clone + std::fmt::Debug + Copy + peers::ask::Question); }
fn _185() { if let membership::Who::Myself = &any::<membership::Who>() { } }
fn _186() { if let membership::Who::Member(f0, ..) = &any::<membership::Who>() { let _: &peers::ask::IdentityAnswer = f0; } }
fn _187() { if let membership::Who::Newcomer = &any::<membership::Who>() { } }
fn _188() { if let membership::Who::Stranger(f0, ..) = &any::<membership::Who>() { let _: &types::ClusterId = f0; } }
fn _189() { if let membership::Who::Nobody = &any::<membership::Who>() { } }
fn _190() { has!(membership::Who: Clone + std::fmt::Debug); }
fn _191(a0: &std::sync::Arc<membership::Member>, a1: &std::sync::Arc<membership::Reach>) { let _: () = membership::keep_looking_for_others(a0, a1); }
fn _192(a0: &membership::Member, a1: membership::LevelAsk) { let _: types::Result<membership::LevelAnswer> = membership::level::answer(a0, a1); }
fn _193() { has!(membership::lineage::Start: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + Copy); }
fn _194() { has!(membership::lineage::StartAsk: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + peers::ask::Question); }
fn _195(a0: &membership::lineage::StartAsk) { let _: types::NodeId = <membership::lineage::StartAsk>::node(a0); }
fn _196(a0: &dyn storage::Engine, a1: &membership::lineage::StartAsk) { let _: types::Result<bool> = membership::lineage::admit(a0, a1); }
async fn _197(a0: &std::sync::Arc<membership::Member>) { let _: types::Result<()> = membership::lineage::enter(a0).await; }
fn _198(a0: &std::sync::Arc<membership::Member>) { let _: types::Result<()> = membership::lineage::first(a0); }
fn _199() { let _: &&str = &membership::metrics::CLOCK_OFFSET; }
fn _200() { let _: () = membership::metrics::describe(); }
fn _201<T>(a0: &dyn storage::Reader, a1: &str) where T: serde::de::DeserializeOwned { let _: types::Result<Option<T>> = membership::records::load::<T>(a0, a1); }
fn _202<T>(a0: &mut storage::Batch, a1: &str, a2: &T) where T: serde::Serialize { let _: () = membership::records::put::<T>(a0, a1, a2); }
fn _203(a0: Option<&catalog::RecoveryRow>, a1: Option<&catalog::RecoveryRow>, a2: types::ShardId, a3: types::ReplicaId) { let _: bool = membership::recovery::awaits_adoption(a0, a1, a2, a3); }
fn _204(a0: &dyn storage::Reader) { let _: types::Result<Option<catalog::RecoveryRow>> = membership::recovery::load(a0); }
fn _205(a0: &catalog::RecoveryRow, a1: &mut storage::Batch) { let _: () = membership::recovery::put(a0, a1); }
fn _206(a0: &std::sync::Arc<membership::Member>, a1: &std::sync::Arc<membership::MemberClocks>, a2: &std::sync::Arc<membership::Reach>) { let _: () = membership::start(a0, a1, a2); }
fn _207() { let _: &tokio::time::Instant = &any::<monitor::Arrival>().at; }
fn _208() { let _: &&'static str = &any::<monitor::Arrival>().method; }
fn _209() { let _: &monitor::Usage = &any::<monitor::Arrival>().usage; }
fn _210() { let _: &bool = &any::<monitor::Arrival>().forwarded; }
fn _211() { let _: &Option<types::TraceParent> = &any::<monitor::Arrival>().parent; }
fn _212() { has!(monitor::Arrival: Clone + std::fmt::Debug + Copy); }
fn _213() { has!(monitor::Collector: Clone + std::fmt::Debug); }
fn _214(a0: &str) { let _: Result<Option<monitor::Collector>, String> = <monitor::Collector>::parse(a0); }
fn _215<This>(a0: &This) where This: monitor::HasSubject { let _: monitor::Subject<'_> = <This as monitor::HasSubject>::subject(a0); }
fn _216<This>(a0: &This) where This: monitor::HasSubject { let _: Option<&str> = <This as monitor::HasSubject>::counted_table(a0); }
fn _217() { let _: &std::collections::BTreeSet<types::TableId> = &any::<monitor::HealthAsk>().0; }
fn _218() { has!(monitor::HealthAsk: serde::Serialize + Clone + std::fmt::Debug + peers::ask::Question); }
fn _219() { has!(monitor::LoadAsk: serde::Serialize + Clone + std::fmt::Debug + Copy + peers::ask::Question); }
fn _220<'a, F>(a0: Option<&'a monitor::Monitor>, a1: monitor::Arrival, a2: F) { let _: monitor::Measured<'a, F> = <monitor::Measured<'a, F>>::new(a0, a1, a2); }
fn _221<'a, F>(a0: monitor::Measured<'a, F>, a1: &'a dyn monitor::HasSubject) { let _: monitor::Measured<'a, F> = <monitor::Measured<'a, F>>::about(a0, a1); }
fn _222<'a, F>(a0: monitor::Measured<'a, F>, a1: runtime::Wait, a2: tokio::time::Instant) { let _: monitor::Measured<'a, F> = <monitor::Measured<'a, F>>::after(a0, a1, a2); }
fn _223<'a, F>(a0: monitor::Measured<'a, F>, a1: Option<String>) { let _: monitor::Measured<'a, F> = <monitor::Measured<'a, F>>::with_trace_state(a0, a1); }
fn _224(a0: std::sync::Arc<membership::Member>, a1: storage::LogWriter) { let _: monitor::Monitor = <monitor::Monitor>::new(a0, a1); }
fn _225(a0: &monitor::Monitor, a1: monitor::MonitorOptions) { let _: () = <monitor::Monitor>::start(a0, a1); }
fn _226(a0: &monitor::Monitor, a1: u64) { let _: () = <monitor::Monitor>::set_slow_ms(a0, a1); }
fn _227(a0: &monitor::Monitor, a1: u64) { let _: () = <monitor::Monitor>::set_sample_one_in(a0, a1); }
fn _228(a0: &monitor::Monitor, a1: monitor::SlowAsk) { let _: Vec<wire::admin::SlowCall> = <monitor::Monitor>::slow_calls(a0, a1); }
fn _229(a0: &monitor::Monitor, a1: monitor::SlowAsk) { let _: Vec<wire::admin::SlowEntry> = <monitor::Monitor>::slow_entries(a0, a1); }
fn _230(a0: &monitor::Monitor) { let _: &monitor::Samples = <monitor::Monitor>::samples(a0); }
fn _231(a0: &monitor::Monitor) { let _: monitor::Rates = <monitor::Monitor>::rates(a0); }
async fn _232(a0: &monitor::Monitor) { let _: monitor::NodeLoad = <monitor::Monitor>::load(a0).await; }
fn _233(a0: &monitor::Monitor, a1: &monitor::HealthAsk) { let _: std::collections::BTreeMap<types::TableId, limits::Health> = <monitor::Monitor>::health(a0, a1); }
fn _234(a0: &monitor::Monitor) { let _: limits::Health = <monitor::Monitor>::all_calls(a0); }
fn _235(a0: &monitor::Monitor) { let _: String = <monitor::Monitor>::table_metrics(a0); }
fn _236(a0: &monitor::Monitor) { let _: Option<types::Problem> = <monitor::Monitor>::slow_disk(a0); }
fn _237() { let _: &u64 = &any::<monitor::MonitorOptions>().slow_ms; }
fn _238() { let _: &Option<monitor::Collector> = &any::<monitor::MonitorOptions>().collector; }
fn _239() { let _: &u64 = &any::<monitor::MonitorOptions>().sample_one_in; }
fn _240() { has!(monitor::MonitorOptions: Clone + std::fmt::Debug); }
fn _241() { let _: &std::collections::BTreeMap<types::TableId, monitor::Rates> = &any::<monitor::NodeLoad>().rates; }
fn _242() { let _: &std::collections::BTreeMap<types::ShardId, monitor::ShardSize> = &any::<monitor::NodeLoad>().shards; }
fn _243() { has!(monitor::NodeLoad: serde::Serialize + Clone + std::fmt::Debug); }
fn _244() { has!(monitor::Notices: Default + std::fmt::Debug); }
fn _245(a0: &monitor::Notices, a1: types::ProblemCode, a2: Option<String>) { let _: () = <monitor::Notices>::set(a0, a1, a2); }
fn _246(a0: &monitor::Notices, a1: types::NodeId) { let _: Vec<types::Problem> = <monitor::Notices>::problems(a0, a1); }
fn _247() { let _: &f64 = &any::<monitor::Rates>().reads; }
fn _248() { let _: &f64 = &any::<monitor::Rates>().writes; }
fn _249() { has!(monitor::Rates: serde::Serialize + Clone + Default + std::fmt::Debug + Copy); }
fn _250() { let _: &u64 = &monitor::SAMPLES_KEPT_MS; }
fn _251() { let _: &u64 = &monitor::SAMPLE_EVERY_MS; }
fn _252() { let _: &usize = &monitor::SLOW_CALLS_MAX; }
fn _253() { let _: &u64 = &any::<monitor::Sample>().at_ms; }
fn _254() { let _: &Option<f32> = &any::<monitor::Sample>().calls_per_second; }
fn _255() { let _: &Option<f32> = &any::<monitor::Sample>().reads_per_second; }
fn _256() { let _: &Option<f32> = &any::<monitor::Sample>().writes_per_second; }
fn _257() { let _: &Option<f32> = &any::<monitor::Sample>().failures_per_second; }
fn _258() { let _: &Vec<monitor::Bucket> = &any::<monitor::Sample>().call_times; }
fn _259() { let _: &Vec<monitor::Bucket> = &any::<monitor::Sample>().sync_times; }
fn _260() { let _: &Option<f32> = &any::<monitor::Sample>().view_lag_ms; }
fn _261() { let _: &Option<f32> = &any::<monitor::Sample>().leaders; }
fn _262() { let _: &Option<f32> = &any::<monitor::Sample>().cores; }
fn _263() { let _: &Option<f32> = &any::<monitor::Sample>().memory_bytes; }
fn _264() { let _: &Option<f32> = &any::<monitor::Sample>().free_bytes; }
fn _265() { has!(monitor::Sample: serde::Serialize + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _266() { has!(monitor::Samples: Default + std::fmt::Debug); }
fn _267(a0: &monitor::Samples, a1: types::NodeId, a2: impl std::iter::IntoIterator<Item = monitor::Sample>, a3: u64) { let _: () = <monitor::Samples>::add(a0, a1, a2, a3); }
fn _268(a0: &monitor::Samples, a1: types::NodeId) { let _: u64 = <monitor::Samples>::newest_ms(a0, a1); }
fn _269(a0: &monitor::Samples, a1: monitor::SamplesAsk) { let _: Vec<monitor::Sample> = <monitor::Samples>::of(a0, a1); }
fn _270(a0: &monitor::Samples) { let _: Vec<types::NodeId> = <monitor::Samples>::nodes(a0); }
fn _271() { let _: &types::NodeId = &any::<monitor::SamplesAsk>().node; }
fn _272() { let _: &u64 = &any::<monitor::SamplesAsk>().after_ms; }
fn _273() { has!(monitor::SamplesAsk: serde::Serialize + Clone + std::fmt::Debug + Copy + peers::ask::Question); }
fn _274() { let _: &u64 = &any::<monitor::ShardSize>().bytes; }
fn _275() { let _: &Option<u64> = &any::<monitor::ShardSize>().rows; }
fn _276() { has!(monitor::ShardSize: serde::Serialize + Clone + std::fmt::Debug + Copy); }
fn _277() { let _: &std::time::Duration = &any::<monitor::SlowAsk>().last; }
fn _278() { let _: &usize = &any::<monitor::SlowAsk>().limit; }
fn _279() { has!(monitor::SlowAsk: serde::Serialize + Clone + std::fmt::Debug + Copy + peers::ask::Question); }
fn _280() { let _: &monitor::SlowAsk = &any::<monitor::SlowEntriesAsk>().0; }
fn _281() { has!(monitor::SlowEntriesAsk: serde::Serialize + Clone + std::fmt::Debug + Copy + peers::ask::Question); }
fn _282<'a>() { let _: &&'a str = &any::<monitor::Subject<'a>>().table; }
fn _283<'a>() { let _: &Option<&'a [u8]> = &any::<monitor::Subject<'a>>().key; }
fn _284<'a>() { let _: &usize = &any::<monitor::Subject<'a>>().keys; }
fn _285<'a>() { let _: &Option<String> = &any::<monitor::Subject<'a>>().caller; }
fn _286<'a>() { let _: &Option<std::net::IpAddr> = &any::<monitor::Subject<'a>>().address; }
fn _287<'a>() { let _: &Option<&'a str> = &any::<monitor::Subject<'a>>().user; }
fn _288() { if let monitor::Usage::Read = &any::<monitor::Usage>() { } }
fn _289() { if let monitor::Usage::Write = &any::<monitor::Usage>() { } }
fn _290() { if let monitor::Usage::Poll = &any::<monitor::Usage>() { } }
fn _291() { has!(monitor::Usage: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + Copy); }
fn _292() { let _: &&str = &monitor::metrics::PROBLEMS; }
fn _293() { let _: &&str = &monitor::metrics::SLOW_CALLS; }
fn _294() { let _: &&str = &monitor::metrics::SPANS_DROPPED; }
fn _295() { let _: &&str = &monitor::metrics::SPANS_SENT; }
fn _296() { let _: () = monitor::metrics::describe(); }
fn _297(a0: &[types::Problem]) { let _: () = monitor::metrics::show_problems(a0); }
fn _298() { let _: &u64 = &any::<node::ChecksumAnswer>().index; }
fn _299() { let _: &u32 = &any::<node::ChecksumAnswer>().checksum; }
fn _300() { let _: &u64 = &any::<node::ChecksumAnswer>().versions; }
fn _301() { has!(node::ChecksumAnswer: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + Copy); }
fn _302() { let _: &types::ShardId = &any::<node::ChecksumAsk>().shard; }
fn _303() { let _: &u64 = &any::<node::ChecksumAsk>().name; }
fn _304() { has!(node::ChecksumAsk: serde::Serialize + Clone + std::fmt::Debug + Copy + peers::ask::Question); }
fn _305<This>(a0: &This, a1: &str, a2: Option<&str>) where This: node::Configuration { let _: types::Result<Option<String>> = <This as node::Configuration>::check(a0, a1, a2); }
fn _306<This>(a0: &This) where This: node::Configuration { let _: std::collections::BTreeMap<String, node::SettingValues> = <This as node::Configuration>::values(a0); }
fn _307() { has!(node::KeysAsk: serde::Serialize + Clone + std::fmt::Debug + Copy + peers::ask::Question); }
fn _308(a0: types::ShardId) { let _: node::KeysAsk = <node::KeysAsk>::of(a0); }
fn _309() { has!(node::MiddleAsk: serde::Serialize + Clone + std::fmt::Debug + Copy + peers::ask::Question); }
fn _310(a0: types::ShardId) { let _: node::MiddleAsk = <node::MiddleAsk>::of(a0); }
fn _311() { has!(node::Node: Send + Sync + peers::ask::Answers); }
fn _312(a0: &node::Node) { let _: peers::ask::IdentityAnswer = <node::Node>::introduction(a0); }
async fn _313(a0: node::NodeOptions, a1: std::sync::Arc<dyn storage::Engine>, a2: storage::LogWriter) { let _: types::Result<std::sync::Arc<node::Node>> = <node::Node>::start(a0, a1, a2).await; }
async fn _314(a0: catalog::NodeState, a1: node::NodeOptions, a2: std::sync::Arc<dyn storage::Engine>, a3: storage::LogWriter) { let _: types::Result<std::sync::Arc<node::Node>> = <node::Node>::start_as(a0, a1, a2, a3).await; }
fn _315(a0: &node::Node) { let _: &node::NodeOptions = <node::Node>::options(a0); }
fn _316(a0: &node::Node) { let _: &node::Tuning = <node::Node>::tuning(a0); }
fn _317(a0: &node::Node) { let _: &std::sync::Arc<membership::Member> = <node::Node>::member(a0); }
fn _318(a0: &node::Node) { let _: Option<&std::sync::Arc<security::Gatekeeper>> = <node::Node>::gatekeeper(a0); }
fn _319(a0: &node::Node) { let _: types::NodeId = <node::Node>::id(a0); }
fn _320(a0: &node::Node) { let _: &runtime::Clock = <node::Node>::clock(a0); }
fn _321(a0: &node::Node) { let _: std::sync::Arc<catalog::Directory> = <node::Node>::directory(a0); }
fn _322(a0: &node::Node) { let _: &shard::Registry = <node::Node>::replicas(a0); }
fn _323(a0: &node::Node) { let _: &std::sync::Arc<replicas::Host> = <node::Node>::host(a0); }
fn _324(a0: &node::Node) { let _: &membership::MemberClocks = <node::Node>::clocks(a0); }
fn _325(a0: &node::Node) { let _: &membership::Reach = <node::Node>::reach(a0); }
fn _326(a0: &node::Node) { let _: &replicas::Fitness = <node::Node>::fitness(a0); }
fn _327(a0: &node::Node) { let _: &replicas::Handover = <node::Node>::handover(a0); }
fn _328(a0: &node::Node) { let _: &replicas::Takeover = <node::Node>::takeover(a0); }
fn _329(a0: &node::Node) { let _: &router::Router = <node::Node>::router(a0); }
fn _330(a0: &node::Node) { let _: &router::Freshness = <node::Node>::freshness(a0); }
fn _331(a0: &node::Node) { let _: &monitor::Monitor = <node::Node>::monitor(a0); }
fn _332(a0: &node::Node) { let _: &monitor::Notices = <node::Node>::notices(a0); }
fn _333(a0: &node::Node) { let _: &views::Views = <node::Node>::views(a0); }
fn _334(a0: &node::Node) { let _: &std::sync::Arc<node::canaries::Canaries> = <node::Node>::canaries(a0); }
fn _335(a0: &node::Node) { let _: &std::sync::Arc<node::checks::Checks> = <node::Node>::checks(a0); }
fn _336(a0: &node::Node) { let _: &std::sync::Arc<rules::Rules> = <node::Node>::rules(a0); }
fn _337(a0: &node::Node, a1: std::sync::Arc<dyn peers::ask::Answers>) { let _: () = <node::Node>::set_control(a0, a1); }
fn _338(a0: &node::Node) { let _: types::Result<()> = <node::Node>::is_ready(a0); }
fn _339(a0: &node::Node) { let _: _ = <node::Node>::fatal(a0); }
async fn _340(a0: &node::Node) { let _: () = <node::Node>::stop(a0).await; }
fn _341(a0: &node::Node) { let _: Option<node::ProcessorReport> = <node::Node>::processors(a0); }
fn _342(a0: &node::Node) { let _: node::NodeReport = <node::Node>::report(a0); }
fn _343() { let _: &types::NodeId = &any::<node::NodeOptions>().id; }
fn _344() { let _: &String = &any::<node::NodeOptions>().address; }
fn _345() { let _: &String = &any::<node::NodeOptions>().http_address; }
fn _346() { let _: &String = &any::<node::NodeOptions>().zone; }
fn _347() { let _: &membership::Bootstrap = &any::<node::NodeOptions>().bootstrap; }
fn _348() { let _: &raft::Timers = &any::<node::NodeOptions>().timers; }
fn _349() { let _: &raft::LogBounds = &any::<node::NodeOptions>().log; }
fn _350() { let _: &types::Limits = &any::<node::NodeOptions>().limits; }
fn _351() { let _: &std::time::Duration = &any::<node::NodeOptions>().replace_lost_after; }
fn _352() { let _: &node::Sizes = &any::<node::NodeOptions>().sizes; }
fn _353() { let _: &views::ScrubOptions = &any::<node::NodeOptions>().scrub; }
fn _354() { let _: &Option<node::Processors> = &any::<node::NodeOptions>().processors; }
fn _355() { let _: &Option<security::SecurityOptions> = &any::<node::NodeOptions>().security; }
fn _356() { let _: &String = &any::<node::NodeOptions>().version; }
fn _357() { let _: &runtime::Clock = &any::<node::NodeOptions>().clock; }
fn _358() { has!(node::NodeOptions: Clone + std::fmt::Debug); }
fn _359() { let _: &types::NodeId = &any::<node::NodeReport>().node; }
fn _360() { let _: &types::Timestamp = &any::<node::NodeReport>().revision; }
fn _361() { let _: &Vec<types::NodeId> = &any::<node::NodeReport>().hears; }
fn _362() { let _: &Option<String> = &any::<node::NodeReport>().disk; }
fn _363() { let _: &Option<String> = &any::<node::NodeReport>().clock; }
fn _364() { let _: &Option<i64> = &any::<node::NodeReport>().clock_off_ms; }
fn _365() { let _: &Option<node::ProcessorReport> = &any::<node::NodeReport>().processors; }
fn _366() { let _: &Vec<types::Problem> = &any::<node::NodeReport>().problems; }
fn _367() { let _: &Vec<node::ShardReport> = &any::<node::NodeReport>().shards; }
fn _368() { has!(node::NodeReport: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _369(a0: &node::NodeReport) { let _: bool = <node::NodeReport>::disk_is_full(a0); }
fn _370() { let _: &types::ShardId = &any::<node::NoteChecksumAsk>().shard; }
fn _371() { let _: &u64 = &any::<node::NoteChecksumAsk>().name; }
fn _372() { has!(node::NoteChecksumAsk: serde::Serialize + Clone + std::fmt::Debug + Copy + peers::ask::Question); }
fn _373() { has!(node::PeerService: Clone + wire::proto::internal::peer_server::Peer); }
fn _374(a0: std::sync::Arc<node::Node>) { let _: wire::proto::internal::peer_server::PeerServer<node::PeerService> = <node::PeerService>::server(a0); }
fn _375() { let _: &u32 = &any::<node::ProcessorReport>().threads; }
fn _376() { let _: &node::ProcessorTime = &any::<node::ProcessorReport>().time; }
fn _377() { has!(node::ProcessorReport: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + Copy); }
fn _378() { let _: &u32 = &any::<node::ProcessorTime>().cores; }
fn _379() { let _: &u64 = &any::<node::ProcessorTime>().used_ms; }
fn _380() { let _: &u64 = &any::<node::ProcessorTime>().idle_ms; }
fn _381() { let _: &u64 = &any::<node::ProcessorTime>().all_ms; }
fn _382() { has!(node::ProcessorTime: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + Default + std::fmt::Debug + Copy); }
fn _383() { let _: &u32 = &any::<node::Processors>().threads; }
fn _384() { let _: &_ = &any::<node::Processors>().read; }
fn _385() { has!(node::Processors: Clone + std::fmt::Debug + Copy); }
fn _386() { has!(node::ReportAsk: serde::Serialize + Clone + std::fmt::Debug + Copy + peers::ask::Question); }
fn _387() { let _: &String = &any::<node::SettingValues>().effective; }
fn _388() { let _: &String = &any::<node::SettingValues>().configured; }
fn _389() { has!(node::SettingValues: serde::Serialize + Clone + std::fmt::Debug); }
fn _390() { let _: &types::ShardId = &any::<node::ShardReport>().shard; }
fn _391() { let _: &types::ReplicaId = &any::<node::ShardReport>().replica; }
fn _392() { let _: &String = &any::<node::ShardReport>().part; }
fn _393() { let _: &Option<types::NodeId> = &any::<node::ShardReport>().leader; }
fn _394() { let _: &u64 = &any::<node::ShardReport>().term; }
fn _395() { let _: &u64 = &any::<node::ShardReport>().last_log; }
fn _396() { let _: &u64 = &any::<node::ShardReport>().applied; }
fn _397() { let _: &Vec<types::ReplicaId> = &any::<node::ShardReport>().voters; }
fn _398() { let _: &Vec<types::ReplicaId> = &any::<node::ShardReport>().learners; }
fn _399() { let _: &bool = &any::<node::ShardReport>().joint; }
fn _400() { let _: &u64 = &any::<node::ShardReport>().requests; }
fn _401() { let _: &u64 = &any::<node::ShardReport>().written; }
fn _402() { let _: &u64 = &any::<node::ShardReport>().bytes; }
fn _403() { let _: &types::Epoch = &any::<node::ShardReport>().epoch; }
fn _404() { let _: &bool = &any::<node::ShardReport>().members_applied; }
fn _405() { let _: &u64 = &any::<node::ShardReport>().ahead_ms; }
fn _406() { let _: &Vec<types::NodeId> = &any::<node::ShardReport>().needing_snapshots; }
fn _407() { let _: &Option<String> = &any::<node::ShardReport>().failure; }
fn _408() { has!(node::ShardReport: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _409(a0: &node::ShardReport, a1: &types::ShardDescriptor) { let _: bool = <node::ShardReport>::is_settled(a0, a1); }
fn _410() { let _: &u64 = &any::<node::Sizes>().split_bytes; }
fn _411() { let _: &u64 = &any::<node::Sizes>().split_load; }
fn _412() { let _: &bool = &any::<node::Sizes>().split_for_work; }
fn _413() { let _: &u32 = &any::<node::Sizes>().split_observations; }
fn _414() { let _: &std::time::Duration = &any::<node::Sizes>().merge_after; }
fn _415() { let _: &Option<std::time::Duration> = &any::<node::Sizes>().gather_after; }
fn _416() { has!(node::Sizes: Clone + std::cmp::Eq + std::cmp::PartialEq + Default + std::fmt::Debug + Copy); }
fn _417(a0: &node::Sizes, a1: u64, a2: node::Work) { let _: bool = <node::Sizes>::are_exceeded(a0, a1, a2); }
fn _418() { let _: &runtime::Live<std::time::Duration> = &any::<node::Tuning>().replace_lost_after; }
fn _419() { let _: &runtime::Live<node::Sizes> = &any::<node::Tuning>().sizes; }
fn _420() { let _: &runtime::Live<Option<usize>> = &any::<node::Tuning>().moves_max; }
fn _421() { let _: &std::sync::atomic::AtomicUsize = &any::<node::Tuning>().calls_max; }
fn _422() { let _: &usize = &<node::Tuning>::CALLS_MAX; }
fn _423(a0: &node::Tuning, a1: std::sync::Arc<dyn node::Configuration>) { let _: () = <node::Tuning>::register(a0, a1); }
fn _424(a0: &node::Tuning) { let _: types::Result<&dyn node::Configuration> = <node::Tuning>::configuration(a0); }
fn _425() { let _: &u64 = &any::<node::Work>().weight; }
fn _426() { let _: &bool = &any::<node::Work>().is_too_much; }
fn _427() { has!(node::Work: Clone + std::cmp::Eq + std::cmp::PartialEq + Default + std::fmt::Debug + Copy); }
fn _428() { let _: &std::time::Duration = &node::canaries::CANARY_TIMEOUT; }
fn _429(a0: &std::sync::Arc<node::canaries::Canaries>) { let _: () = <node::canaries::Canaries>::start(a0); }
fn _430(a0: &node::canaries::Canaries, a1: std::time::Duration) { let _: () = <node::canaries::Canaries>::set_interval(a0, a1); }
fn _431() { let _: &usize = &node::canaries::PROBED_GROUPS_MAX; }
fn _432() { let _: &Vec<types::ShardId> = &any::<node::canaries::ProbeAsk>().0; }
fn _433() { has!(node::canaries::ProbeAsk: serde::Serialize + Clone + std::fmt::Debug + peers::ask::Question); }
fn _434(a0: &catalog::Directory, a1: types::ShardId) { let _: _ = node::canaries::groups_from(a0, a1); }
fn _435() { let _: &&str = &node::canaries::metrics::CANARIES; }
fn _436() { let _: &&str = &node::canaries::metrics::FAILURES; }
fn _437() { let _: &&str = &node::canaries::metrics::SECONDS; }
fn _438() { let _: () = node::canaries::metrics::describe(); }
fn _439() { let _: &u32 = &any::<node::checks::CheckOptions>().percent; }
fn _440() { let _: &std::time::Duration = &any::<node::checks::CheckOptions>().every; }
fn _441() { has!(node::checks::CheckOptions: Clone + std::cmp::Eq + std::cmp::PartialEq + Default + std::fmt::Debug + Copy); }
fn _442(a0: &std::sync::Arc<node::checks::Checks>, a1: node::checks::CheckOptions) { let _: () = <node::checks::Checks>::set_options(a0, a1); }
fn _443(a0: &node::checks::Checks, a1: Option<String>) { let _: () = <node::checks::Checks>::set_obstacle(a0, a1); }
fn _444() { let _: &types::ShardId = &any::<node::checks::NewReplicaAsk>().shard; }
fn _445() { let _: &types::ReplicaId = &any::<node::checks::NewReplicaAsk>().replica; }
fn _446() { has!(node::checks::NewReplicaAsk: serde::Serialize + Clone + std::fmt::Debug + Copy + peers::ask::Question); }
fn _447() { let _: &types::NodeId = &any::<node::checks::NewStoreAsk>().0; }
fn _448() { has!(node::checks::NewStoreAsk: serde::Serialize + Clone + std::fmt::Debug + Copy + peers::ask::Question); }
fn _449() { let _: &&str = &node::checks::metrics::DAMAGE_FOUND; }
fn _450() { let _: &&str = &node::checks::metrics::DIFFERENCES; }
fn _451() { let _: &&str = &node::checks::metrics::PIECES; }
fn _452() { let _: &&str = &node::checks::metrics::REPAIRS; }
fn _453() { let _: &&str = &node::checks::metrics::SHARD_PASSES; }
fn _454() { let _: &&str = &node::checks::metrics::STORE_PASSES; }
fn _455() { let _: () = node::checks::metrics::describe(); }
fn _456() { has!(node::transactions::HostsKeyAsk: serde::Serialize + Clone + std::fmt::Debug + peers::ask::Question); }
async fn _457(a0: &std::sync::Arc<node::transactions::Transactions>, a1: &std::sync::Arc<shard::Shard>, a2: &shard::Command, a3: types::Rank, a4: tokio::time::Instant) { let _: types::Result<types::Outcome> = <node::transactions::Transactions>::run(a0, a1, a2, a3, a4).await; }
async fn _458(a0: &node::transactions::Transactions, a1: types::ShardId, a2: bytes::Bytes) { let _: bytes::Bytes = <node::transactions::Transactions>::answer(a0, a1, a2).await; }
async fn _459(a0: &node::transactions::Transactions) { let _: () = <node::transactions::Transactions>::sweep(a0).await; }
fn _460(a0: &node::transactions::Transactions, a1: node::transactions::HostsKeyAsk) { let _: types::Result<bool> = <node::transactions::Transactions>::hosts_key(a0, a1); }
fn _461(a0: std::sync::Arc<membership::Member>, a1: std::sync::Arc<replicas::Fitness>) { let _: std::sync::Arc<node::transactions::Transactions> = <node::transactions::Transactions>::new(a0, a1); }
fn _462(a0: &node::transactions::Transactions) { let _: Option<String> = <node::transactions::Transactions>::stuck(a0); }
fn _463() { let _: &&str = &node::transactions::metrics::CONFLICTS; }
fn _464() { let _: &&str = &node::transactions::metrics::RESOLVED; }
fn _465() { let _: &&str = &node::transactions::metrics::TRANSACTIONS; }
fn _466() { let _: () = node::transactions::metrics::describe(); }
fn _467() { let _: &ops::Checks = &any::<ops::Balancing>().ready_for_any; }
fn _468() { let _: &ops::Probes = &any::<ops::Balancing>().probes; }
fn _469() { let _: &security::TrustedProxies = &any::<ops::Balancing>().proxies; }
fn _470() { has!(ops::Balancing: Clone); }
fn _471() { has!(ops::Checks: Clone + Default); }
fn _472() { let _: ops::Checks = <ops::Checks>::new(); }
fn _473(a0: &ops::Checks, a1: &'static str, a2: impl std::ops::Fn() -> Result<(), String> + Send + Sync + 'static) { let _: () = <ops::Checks>::set(a0, a1, a2); }
fn _474(a0: &ops::Checks, a1: &'static str, a2: impl std::convert::Into<String>) { let _: () = <ops::Checks>::fail(a0, a1, a2); }
fn _475(a0: &ops::Checks) { let _: Vec<ops::Finding> = <ops::Checks>::run(a0); }
fn _476(a0: &ops::Checks) { let _: bool = <ops::Checks>::pass(a0); }
fn _477<A>() { let _: &A = &any::<ops::CountingAllocator<A>>().0; }
fn _478() { let _: &String = &any::<ops::Endpoints>().title; }
fn _479() { let _: &ops::Recorder = &any::<ops::Endpoints>().recorder; }
fn _480() { let _: &ops::Checks = &any::<ops::Endpoints>().live; }
fn _481() { let _: &ops::Checks = &any::<ops::Endpoints>().ready; }
fn _482() { let _: &Option<std::sync::Arc<security::Certificates>> = &any::<ops::Endpoints>().certificates; }
fn _483() { let _: &Vec<String> = &any::<ops::Endpoints>().hosts; }
fn _484() { has!(ops::Endpoints: Clone); }
fn _485() { let _: &&'static str = &any::<ops::Finding>().name; }
fn _486() { let _: &Option<String> = &any::<ops::Finding>().problem; }
fn _487() { has!(ops::Finding: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _488(a1: ops::Endpoints) { let _: std::io::Result<ops::Http> = <ops::Http>::serve(any(), a1); }
fn _489(a1: ops::Endpoints, a2: ops::Balancing) { let _: std::io::Result<ops::Http> = <ops::Http>::serve_with(any(), a1, a2); }
fn _490(a0: &ops::Http, a1: &std::sync::Arc<security::Gatekeeper>, a2: &std::sync::Arc<control::Control>) { let _: () = <ops::Http>::identify_with(a0, a1, a2); }
fn _491(a0: &ops::Http) { let _: () = <ops::Http>::mount(a0, any()); }
fn _492(a0: &ops::Http) { let _: std::net::SocketAddr = <ops::Http>::address(a0); }
async fn _493(a0: ops::Http) { let _: () = <ops::Http>::close(a0).await; }
fn _494() { has!(ops::Probes: Clone + Default); }
fn _495(a0: &ops::Probes, a1: tokio::time::Instant) { let _: () = <ops::Probes>::note(a0, a1); }
fn _496(a0: &ops::Probes, a1: tokio::time::Instant) { let _: bool = <ops::Probes>::are_regular(a0, a1); }
fn _497() { let _: &u32 = &any::<ops::ProcessorTime>().cores; }
fn _498() { let _: &u64 = &any::<ops::ProcessorTime>().used_ms; }
fn _499() { let _: &u64 = &any::<ops::ProcessorTime>().idle_ms; }
fn _500() { let _: &u64 = &any::<ops::ProcessorTime>().all_ms; }
fn _501() { has!(ops::ProcessorTime: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + Copy); }
fn _502() { has!(ops::Recorder: Clone); }
fn _503() { let _: ops::Recorder = <ops::Recorder>::install(); }
fn _504(a0: &ops::Recorder, a1: impl std::ops::Fn() -> String + Send + Sync + 'static) { let _: () = <ops::Recorder>::append(a0, a1); }
fn _505(a0: &ops::Recorder) { let _: String = <ops::Recorder>::render(a0); }
async fn _506(a0: ops::Recorder) { let _: () = <ops::Recorder>::fold_samples(a0).await; }
fn _507(a0: impl std::ops::FnOnce()) { let _: () = ops::declare(a0); }
fn _508() { if let ops::logs::Format::Text = &any::<ops::logs::Format>() { } }
fn _509() { if let ops::logs::Format::Json = &any::<ops::logs::Format>() { } }
fn _510() { has!(ops::logs::Format: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + Copy); }
fn _511(a0: &str) { let _: Result<(), String> = ops::logs::check(a0); }
fn _512(a0: &str, a1: ops::logs::Format) { let _: Result<(), String> = ops::logs::install(a0, a1); }
fn _513() { let _: () = ops::metrics::describe(); }
fn _514() { let _: Option<ops::ProcessorTime> = ops::processor_time(); }
fn _515() { let _: &usize = &peers::MESSAGE_BYTES_MAX; }
fn _516() { let _: &std::sync::Arc<peers::Peers> = &any::<peers::PeerTransport>().0; }
fn _517() { has!(peers::PeerTransport: raft::Transport); }
fn _518() { let _: &runtime::Live<u64> = &any::<peers::Peers>().snapshot_rate; }
fn _519() { has!(peers::Peers: Send + Sync); }
async fn _520<Q>(a0: &peers::Peers, a1: types::NodeId, a2: &Q) where Q: peers::ask::Question { let _: types::Result<Q::Answer> = <peers::Peers>::ask::<Q>(a0, a1, a2).await; }
async fn _521<Q>(a0: &peers::Peers, a1: types::NodeId, a2: &Q, a3: std::time::Duration) where Q: peers::ask::Question { let _: types::Result<Q::Answer> = <peers::Peers>::ask_for::<Q>(a0, a1, a2, a3).await; }
async fn _522<A>(a0: &peers::Peers, a1: types::NodeId, a2: &str, a3: bytes::Bytes, a4: std::time::Duration) where A: serde::de::DeserializeOwned { let _: types::Result<A> = <peers::Peers>::ask_encoded::<A>(a0, a1, a2, a3, a4).await; }
async fn _523<Q>(a0: &peers::Peers, a1: types::NodeId, a2: &Q, a3: std::time::Duration) where Q: peers::ask::Question { let _: types::Result<Q::Answer> = <peers::Peers>::ask_often::<Q>(a0, a1, a2, a3).await; }
async fn _524(a0: &peers::Peers, a1: &str, a2: std::time::Duration) { let _: types::Result<peers::ask::IdentityAnswer> = <peers::Peers>::who_is_at(a0, a1, a2).await; }
async fn _525(a0: &peers::Peers, a1: &str, a2: peers::To, a3: &str, a4: bytes::Bytes, a5: std::time::Duration) { let _: types::Result<bytes::Bytes> = <peers::Peers>::ask_at(a0, a1, a2, a3, a4, a5).await; }
async fn _526(a0: &peers::Peers, a1: &str, a2: peers::To, a3: &str, a4: bytes::Bytes, a5: std::time::Duration) { let _: types::Result<(bytes::Bytes, Option<u64>)> = <peers::Peers>::ask_dated(a0, a1, a2, a3, a4, a5).await; }
fn _527(a0: &peers::Peers, a1: peers::Sign) { let _: () = <peers::Peers>::tell(a0, a1); }
fn _528(a0: types::NodeId, a1: &str, a2: wire::Credentials, a3: runtime::Clock) { let _: std::sync::Arc<peers::Peers> = <peers::Peers>::new(a0, a1, a2, a3, any()); }
fn _529(a0: &peers::Peers) { let _: types::NodeId = <peers::Peers>::me(a0); }
fn _530(a0: &peers::Peers) { let _: &str = <peers::Peers>::own_address(a0); }
fn _531(a0: &peers::Peers, a1: std::sync::Weak<dyn peers::ask::Answers>) { let _: () = <peers::Peers>::set_own_answers(a0, a1); }
fn _532(a0: &peers::Peers, a1: types::ClusterId) { let _: () = <peers::Peers>::set_cluster(a0, a1); }
fn _533(a0: &peers::Peers) { let _: Option<types::ClusterId> = <peers::Peers>::cluster(a0); }
fn _534(a0: &peers::Peers, a1: types::NodeId, a2: &str) { let _: () = <peers::Peers>::set_address(a0, a1, a2); }
fn _535(a0: &peers::Peers, a1: types::NodeId, a2: &str) { let _: () = <peers::Peers>::see(a0, a1, a2); }
fn _536(a0: &peers::Peers, a1: types::NodeId, a2: &str) { let _: () = <peers::Peers>::miss(a0, a1, a2); }
fn _537(a0: &peers::Peers, a1: types::NodeId) { let _: Option<String> = <peers::Peers>::address(a0, a1); }
fn _538(a0: &peers::Peers) { let _: Vec<String> = <peers::Peers>::addresses(a0); }
fn _539(a0: &peers::Peers) { let _: Vec<types::NodeId> = <peers::Peers>::known(a0); }
fn _540(a0: &peers::Peers, a1: types::NodeId) { let _: bool = <peers::Peers>::is_alive(a0, a1); }
fn _541(a0: &peers::Peers, a1: types::NodeId) { let _: () = <peers::Peers>::note_answer(a0, a1); }
fn _542(a0: &peers::Peers, a1: peers::Sign) { let _: () = <peers::Peers>::report_sign(a0, a1); }
fn _543(a0: &peers::Peers, a1: types::NodeId, a2: tokio::time::Instant) { let _: () = <peers::Peers>::silence(a0, a1, a2); }
fn _544(a0: &peers::Peers) { let _: () = <peers::Peers>::close(a0); }
fn _545(a0: &std::sync::Arc<peers::Peers>, a1: types::NodeId, a2: types::ShardId, a3: bytes::Bytes) { let _: _ = <peers::Peers>::send_step(a0, a1, a2, a3); }
fn _546() { let _: &u64 = &peers::SNAPSHOT_BYTES_PER_SECOND; }
fn _547() { let _: &u32 = &peers::STEP_FRAME; }
fn _548() { if let peers::Sign::LinkBroke(f0, ..) = &any::<peers::Sign>() { let _: &types::NodeId = f0; } }
fn _549() { if let peers::Sign::StartedAgain(f0, ..) = &any::<peers::Sign>() { let _: &types::NodeId = f0; } }
fn _550() { has!(peers::Sign: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + Copy); }
fn _551() { if let peers::To::Anyone = &any::<peers::To>() { } }
fn _552() { if let peers::To::Member = &any::<peers::To>() { } }
fn _553() { if let peers::To::Node(f0, ..) = &any::<peers::To>() { let _: &types::NodeId = f0; } }
fn _554() { has!(peers::To: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + Copy); }
fn _555() { let _: &std::time::Duration = &peers::ask::ASK_TIMEOUT; }
fn _556<'a, This>(a0: &'a This, a1: &'a str, a2: bytes::Bytes) where This: peers::ask::Answers { let _: _ = <This as peers::ask::Answers>::answer(a0, a1, a2); }
fn _557() { let _: &types::NodeId = &any::<peers::ask::IdentityAnswer>().node; }
fn _558() { let _: &Option<types::ClusterId> = &any::<peers::ask::IdentityAnswer>().cluster; }
fn _559() { let _: &types::Incarnation = &any::<peers::ask::IdentityAnswer>().incarnation; }
fn _560() { let _: &String = &any::<peers::ask::IdentityAnswer>().address; }
fn _561() { let _: &Vec<String> = &any::<peers::ask::IdentityAnswer>().others; }
fn _562() { let _: &Option<u64> = &any::<peers::ask::IdentityAnswer>().machine_ms; }
fn _563() { let _: &Option<u64> = &any::<peers::ask::IdentityAnswer>().wall_ms; }
fn _564() { has!(peers::ask::IdentityAnswer: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _565() { let _: &types::ClusterId = &any::<peers::ask::Introduction>().cluster; }
fn _566() { let _: &types::NodeId = &any::<peers::ask::Introduction>().node; }
fn _567() { let _: &String = &any::<peers::ask::Introduction>().address; }
fn _568() { has!(peers::ask::Introduction: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + peers::ask::Question); }
fn _569() { if let peers::ask::JoinAnswer::Empty { node: f0, .. } = &any::<peers::ask::JoinAnswer>() { let _: &types::NodeId = f0; } }
fn _570() { if let peers::ask::JoinAnswer::Member { cluster: f0, system: f1, nodes: f2, level: f3, .. } = &any::<peers::ask::JoinAnswer>() { let _: &types::ClusterId = f0; let _: &Box<types::ShardDescriptor> = f1; let _: &Vec<catalog::NodeRow> = f2; let _: &types::Level = f3; } }
fn _571() { has!(peers::ask::JoinAnswer: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _572() { let _: &Option<types::ClusterId> = &any::<peers::ask::JoinAsk>().cluster; }
fn _573() { let _: &catalog::NodeRow = &any::<peers::ask::JoinAsk>().row; }
fn _574() { let _: &bool = &any::<peers::ask::JoinAsk>().passed_on; }
fn _575() { let _: &types::Level = &any::<peers::ask::JoinAsk>().level; }
fn _576() { has!(peers::ask::JoinAsk: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + peers::ask::Question); }
fn _577<This>() where This: peers::ask::Question { let _: &&'static str = &<This as peers::ask::Question>::KIND; }
fn _578<This>() where This: peers::ask::Question { let _: std::marker::PhantomData<<This as peers::ask::Question>::Answer>; }
fn _579() { let _: &types::ShardId = &any::<peers::ask::ShardAsk>().shard; }
fn _580() { has!(peers::ask::ShardAsk: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + Copy); }
fn _581<T>(a0: &[u8]) where T: serde::de::DeserializeOwned { let _: types::Result<T> = peers::ask::decode::<T>(a0); }
fn _582<T>(a0: &T) where T: serde::Serialize { let _: bytes::Bytes = peers::ask::encode::<T>(a0); }
fn _583(a0: &str) { let _: bool = peers::ask::open_to_strangers(a0); }
fn _584<Q>(a0: types::Result<Q::Answer>) where Q: peers::ask::Question { let _: types::Result<bytes::Bytes> = peers::ask::reply::<Q>(a0); }
fn _585(a0: &str) { let _: types::Result<tonic::transport::Endpoint> = peers::endpoint(a0); }
fn _586() { let _: &&str = &peers::metrics::FLUSH_FRAMES; }
fn _587() { let _: &&str = &peers::metrics::FRAMES_REFUSED; }
fn _588() { let _: &&str = &peers::metrics::FRAMES_SENT; }
fn _589() { let _: &&str = &peers::metrics::LINKS_BROKEN; }
fn _590() { let _: &&str = &peers::metrics::SNAPSHOTS_RECEIVED; }
fn _591() { let _: &&str = &peers::metrics::SNAPSHOT_BYTES_SENT; }
fn _592() { let _: () = peers::metrics::describe(); }
async fn _593(a0: &mut tonic::Streaming<wire::proto::internal::SnapshotChunk>) { let _: Result<wire::proto::internal::SnapshotHeader, tonic::Status> = peers::receive_header(a0).await; }
async fn _594(a0: &std::path::Path, a1: types::ShardId, a2: tonic::Streaming<wire::proto::internal::SnapshotChunk>) { let _: Result<raft::Staged, tonic::Status> = peers::stage(a0, a1, a2).await; }
fn _595() { let _: &u32 = &placement::CAPACITY_MAX; }
fn _596() { let _: &types::NodeId = &any::<placement::Candidate>().node; }
fn _597() { let _: &String = &any::<placement::Candidate>().zone; }
fn _598() { let _: &u32 = &any::<placement::Candidate>().capacity; }
fn _599() { let _: &u32 = &any::<placement::Candidate>().load; }
fn _600() { let _: &u32 = &any::<placement::Candidate>().leaders; }
fn _601() { has!(placement::Candidate: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _602() { let _: &f64 = &placement::EPSILON; }
fn _603() { let _: &usize = &any::<placement::balance::Bounds>().moves_max; }
fn _604() { let _: &usize = &any::<placement::balance::Bounds>().moves_per_node_max; }
fn _605() { let _: &usize = &any::<placement::balance::Bounds>().transfers_max; }
fn _606() { let _: &f64 = &any::<placement::balance::Bounds>().tolerance; }
fn _607() { let _: &f64 = &any::<placement::balance::Bounds>().load_tolerance; }
fn _608() { let _: &u64 = &any::<placement::balance::Bounds>().load_min; }
fn _609() { has!(placement::balance::Bounds: Clone + std::cmp::PartialEq + Default + std::fmt::Debug + Copy); }
fn _610() { let _: &Vec<placement::balance::NodeEntry> = &any::<placement::balance::Inventory>().nodes; }
fn _611() { let _: &Vec<placement::balance::ShardEntry> = &any::<placement::balance::Inventory>().shards; }
fn _612() { has!(placement::balance::Inventory: Clone + std::cmp::Eq + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _613() { let _: &types::ReplicaId = &any::<placement::balance::Moving>().replica; }
fn _614() { let _: &types::NodeId = &any::<placement::balance::Moving>().to; }
fn _615() { has!(placement::balance::Moving: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + Copy); }
fn _616() { let _: &types::NodeId = &any::<placement::balance::NodeEntry>().node; }
fn _617() { let _: &String = &any::<placement::balance::NodeEntry>().zone; }
fn _618() { let _: &u32 = &any::<placement::balance::NodeEntry>().capacity; }
fn _619() { let _: &placement::balance::NodeState = &any::<placement::balance::NodeEntry>().standing; }
fn _620() { let _: &bool = &any::<placement::balance::NodeEntry>().reachable; }
fn _621() { let _: &bool = &any::<placement::balance::NodeEntry>().leaves; }
fn _622() { let _: &bool = &any::<placement::balance::NodeEntry>().spare; }
fn _623() { let _: &Option<placement::balance::Processors> = &any::<placement::balance::NodeEntry>().processors; }
fn _624() { has!(placement::balance::NodeEntry: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _625() { let _: &types::NodeId = &any::<placement::balance::NodeParts>().node; }
fn _626() { let _: &placement::balance::ShareOf = &any::<placement::balance::NodeParts>().replicas; }
fn _627() { let _: &placement::balance::ShareOf = &any::<placement::balance::NodeParts>().leaders; }
fn _628() { let _: &placement::balance::ShareOf = &any::<placement::balance::NodeParts>().load; }
fn _629() { has!(placement::balance::NodeParts: Clone + std::cmp::PartialEq + std::fmt::Debug + Copy); }
fn _630() { if let placement::balance::NodeState::Serving = &any::<placement::balance::NodeState>() { } }
fn _631() { if let placement::balance::NodeState::Draining = &any::<placement::balance::NodeState>() { } }
fn _632() { if let placement::balance::NodeState::Lost = &any::<placement::balance::NodeState>() { } }
fn _633() { has!(placement::balance::NodeState: Clone + std::cmp::Eq + std::cmp::Ord + std::cmp::PartialEq + std::cmp::PartialOrd + std::fmt::Debug + Copy); }
fn _634() { let _: &Vec<placement::balance::Step> = &any::<placement::balance::Plan>().steps; }
fn _635() { let _: &Vec<String> = &any::<placement::balance::Plan>().stuck; }
fn _636() { let _: &bool = &any::<placement::balance::Plan>().settled; }
fn _637() { let _: &Vec<placement::balance::NodeParts> = &any::<placement::balance::Plan>().nodes; }
fn _638() { has!(placement::balance::Plan: Clone + std::cmp::PartialEq + std::fmt::Debug); }
fn _639(a0: &placement::balance::Plan, a1: impl std::ops::Fn(&placement::balance::NodeParts) -> placement::balance::ShareOf) { let _: Option<(placement::balance::NodeParts, placement::balance::NodeParts)> = <placement::balance::Plan>::extremes(a0, a1); }
fn _640() { let _: &u64 = &any::<placement::balance::Processors>().usable; }
fn _641() { let _: &u64 = &any::<placement::balance::Processors>().used; }
fn _642() { let _: &u64 = &any::<placement::balance::Processors>().idle; }
fn _643() { has!(placement::balance::Processors: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + Copy); }
fn _644() { let _: &types::ReplicaId = &any::<placement::balance::ReplicaEntry>().replica; }
fn _645() { let _: &types::NodeId = &any::<placement::balance::ReplicaEntry>().node; }
fn _646() { let _: &bool = &any::<placement::balance::ReplicaEntry>().voter; }
fn _647() { let _: &bool = &any::<placement::balance::ReplicaEntry>().reader; }
fn _648() { has!(placement::balance::ReplicaEntry: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + Copy); }
fn _649() { let _: &types::ShardId = &any::<placement::balance::ShardEntry>().shard; }
fn _650() { let _: &types::TableId = &any::<placement::balance::ShardEntry>().table; }
fn _651() { let _: &Vec<placement::balance::ReplicaEntry> = &any::<placement::balance::ShardEntry>().replicas; }
fn _652() { let _: &usize = &any::<placement::balance::ShardEntry>().desired; }
fn _653() { let _: &usize = &any::<placement::balance::ShardEntry>().desired_readers; }
fn _654() { let _: &Option<String> = &any::<placement::balance::ShardEntry>().reader_zone; }
fn _655() { let _: &usize = &any::<placement::balance::ShardEntry>().least; }
fn _656() { let _: &Option<types::NodeId> = &any::<placement::balance::ShardEntry>().leader; }
fn _657() { let _: &Option<types::ShardId> = &any::<placement::balance::ShardEntry>().carrier; }
fn _658() { let _: &u64 = &any::<placement::balance::ShardEntry>().bytes; }
fn _659() { let _: &u64 = &any::<placement::balance::ShardEntry>().load; }
fn _660() { let _: &bool = &any::<placement::balance::ShardEntry>().busy; }
fn _661() { let _: &Option<placement::balance::Moving> = &any::<placement::balance::ShardEntry>().moving; }
fn _662() { has!(placement::balance::ShardEntry: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _663(a0: &placement::balance::ShardEntry) { let _: bool = <placement::balance::ShardEntry>::is_busy(a0); }
fn _664() { let _: &u64 = &any::<placement::balance::ShareOf>().count; }
fn _665() { let _: &f64 = &any::<placement::balance::ShareOf>().fair; }
fn _666() { has!(placement::balance::ShareOf: Clone + std::cmp::PartialEq + std::fmt::Debug + Copy); }
fn _667(a0: &placement::balance::ShareOf) { let _: f64 = <placement::balance::ShareOf>::ratio(a0); }
fn _668() { if let placement::balance::Step::Move { shard: f0, replica: f1, to: f2, why: f3, .. } = &any::<placement::balance::Step>() { let _: &types::ShardId = f0; let _: &types::ReplicaId = f1; let _: &types::NodeId = f2; let _: &placement::balance::Why = f3; } }
fn _669() { if let placement::balance::Step::Add { shard: f0, to: f1, voter: f2, why: f3, .. } = &any::<placement::balance::Step>() { let _: &types::ShardId = f0; let _: &types::NodeId = f1; let _: &bool = f2; let _: &placement::balance::Why = f3; } }
fn _670() { if let placement::balance::Step::Remove { shard: f0, replica: f1, why: f2, .. } = &any::<placement::balance::Step>() { let _: &types::ShardId = f0; let _: &types::ReplicaId = f1; let _: &placement::balance::Why = f2; } }
fn _671() { if let placement::balance::Step::Transfer { shard: f0, to: f1, why: f2, .. } = &any::<placement::balance::Step>() { let _: &types::ShardId = f0; let _: &types::NodeId = f1; let _: &placement::balance::Why = f2; } }
fn _672() { has!(placement::balance::Step: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + std::fmt::Display + Copy); }
fn _673(a0: &placement::balance::Step) { let _: types::ShardId = <placement::balance::Step>::shard(a0); }
fn _674() { let _: &u64 = &placement::balance::WORTH_SPLITTING; }
fn _675() { if let placement::balance::Why::NodeLost = &any::<placement::balance::Why>() { } }
fn _676() { if let placement::balance::Why::NodeDrains = &any::<placement::balance::Why>() { } }
fn _677() { if let placement::balance::Why::CopiesMissing = &any::<placement::balance::Why>() { } }
fn _678() { if let placement::balance::Why::CopiesSurplus = &any::<placement::balance::Why>() { } }
fn _679() { if let placement::balance::Why::ReadersMissing = &any::<placement::balance::Why>() { } }
fn _680() { if let placement::balance::Why::ReadersSurplus = &any::<placement::balance::Why>() { } }
fn _681() { if let placement::balance::Why::ZonesUneven = &any::<placement::balance::Why>() { } }
fn _682() { if let placement::balance::Why::ReplicasUneven = &any::<placement::balance::Why>() { } }
fn _683() { if let placement::balance::Why::LeadersUneven = &any::<placement::balance::Why>() { } }
fn _684() { if let placement::balance::Why::LoadUneven = &any::<placement::balance::Why>() { } }
fn _685() { has!(placement::balance::Why: Clone + std::cmp::Eq + std::cmp::Ord + std::cmp::PartialEq + std::cmp::PartialOrd + std::fmt::Debug + std::fmt::Display + Copy); }
fn _686(a0: &placement::balance::Inventory, a1: &placement::balance::Bounds) { let _: placement::balance::Plan = placement::balance::plan(a0, a1); }
fn _687(a0: &placement::balance::Inventory) { let _: std::collections::HashMap<types::ShardId, node::Work> = placement::balance::work(a0); }
fn _688() { let _: &placement::carriers::Group = &any::<placement::carriers::Carrier>().group; }
fn _689() { let _: &bool = &any::<placement::carriers::Carrier>().is_changing; }
fn _690() { let _: &bool = &any::<placement::carriers::Carrier>().needs_snapshot; }
fn _691() { has!(placement::carriers::Carrier: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _692() { let _: &types::ShardId = &any::<placement::carriers::Group>().id; }
fn _693() { let _: &placement::carriers::Members = &any::<placement::carriers::Group>().members; }
fn _694() { let _: &Option<types::NodeId> = &any::<placement::carriers::Group>().leader; }
fn _695() { let _: &bool = &any::<placement::carriers::Group>().is_steady; }
fn _696() { let _: &bool = &any::<placement::carriers::Group>().is_hot; }
fn _697() { has!(placement::carriers::Group: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _698() { let _: &Vec<placement::carriers::Step> = &any::<placement::carriers::Plan>().steps; }
fn _699() { let _: &bool = &any::<placement::carriers::Plan>().waits; }
fn _700() { has!(placement::carriers::Plan: Clone + std::cmp::Eq + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _701() { has!(placement::carriers::Planner: Default + std::fmt::Debug); }
fn _702(a0: &mut placement::carriers::Planner, a1: &[placement::carriers::Shard], a2: &[placement::carriers::Carrier], a3: &node::Sizes, a4: std::time::Duration) { let _: placement::carriers::Plan = <placement::carriers::Planner>::plan(a0, a1, a2, a3, a4); }
fn _703() { let _: &placement::carriers::Group = &any::<placement::carriers::Shard>().group; }
fn _704() { let _: &Option<types::ShardId> = &any::<placement::carriers::Shard>().carrier; }
fn _705() { let _: &types::Epoch = &any::<placement::carriers::Shard>().epoch; }
fn _706() { let _: &bool = &any::<placement::carriers::Shard>().has_left; }
fn _707() { let _: &u64 = &any::<placement::carriers::Shard>().bytes; }
fn _708() { let _: &u64 = &any::<placement::carriers::Shard>().load; }
fn _709() { has!(placement::carriers::Shard: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _710() { if let placement::carriers::Step::Create(f0, f1, ..) = &any::<placement::carriers::Step>() { let _: &types::ShardId = f0; let _: &types::NodeId = f1; } }
fn _711() { if let placement::carriers::Step::Join(f0, f1, ..) = &any::<placement::carriers::Step>() { let _: &types::ShardId = f0; let _: &Vec<types::ShardId> = f1; } }
fn _712() { if let placement::carriers::Step::Leave(f0, ..) = &any::<placement::carriers::Step>() { let _: &Vec<types::ShardId> = f0; } }
fn _713() { if let placement::carriers::Step::Transfer(f0, f1, ..) = &any::<placement::carriers::Step>() { let _: &types::ShardId = f0; let _: &types::NodeId = f1; } }
fn _714() { if let placement::carriers::Step::Remove(f0, ..) = &any::<placement::carriers::Step>() { let _: &types::ShardId = f0; } }
fn _715() { has!(placement::carriers::Step: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _716(a0: &[placement::Candidate], a1: &[types::ShardId], a2: usize, a3: f64) { let _: types::Result<Vec<Vec<types::NodeId>>> = placement::place(a0, a1, a2, a3); }
fn _717(a0: &[placement::Candidate], a1: &[(types::ShardId, Vec<types::NodeId>)], a2: usize, a3: Option<&str>) { let _: types::Result<Vec<Vec<types::NodeId>>> = placement::place_readers(a0, a1, a2, a3); }
fn _718() { has!(placement::sizing::HotFor: Clone + std::cmp::Eq + std::cmp::PartialEq + Default + std::fmt::Debug + Copy); }
fn _719(a0: &mut placement::sizing::HotFor, a1: u64, a2: node::Work, a3: &node::Sizes) { let _: () = <placement::sizing::HotFor>::observe(a0, a1, a2, a3); }
fn _720(a0: &placement::sizing::HotFor, a1: &node::Sizes) { let _: bool = <placement::sizing::HotFor>::is_due(a0, a1); }
fn _721(a0: &mut placement::sizing::HotFor) { let _: () = <placement::sizing::HotFor>::reset(a0); }
fn _722() { let _: &u64 = &any::<placement::sizing::Neighbours>().bytes; }
fn _723() { let _: &u64 = &any::<placement::sizing::Neighbours>().load; }
fn _724() { let _: &u64 = &any::<placement::sizing::Neighbours>().weight; }
fn _725() { let _: &std::time::Duration = &any::<placement::sizing::Neighbours>().small_for; }
fn _726() { let _: &bool = &any::<placement::sizing::Neighbours>().unasked; }
fn _727() { has!(placement::sizing::Neighbours: Clone + std::fmt::Debug + Copy); }
fn _728(a0: &placement::sizing::Neighbours, a1: &node::Sizes) { let _: bool = <placement::sizing::Neighbours>::are_small(a0, a1); }
fn _729<'a>() { let _: &&'a [u8] = &any::<placement::sizing::Observed<'a>>().start; }
fn _730<'a>() { let _: &&'a [u8] = &any::<placement::sizing::Observed<'a>>().end; }
fn _731<'a>() { let _: &u64 = &any::<placement::sizing::Observed<'a>>().bytes; }
fn _732<'a>() { let _: &placement::sizing::HotFor = &any::<placement::sizing::Observed<'a>>().hot_for; }
fn _733<'a>() { let _: &&'a [(bytes::Bytes, u64)] = &any::<placement::sizing::Observed<'a>>().sample; }
fn _734() { let _: &u64 = &placement::sizing::SAMPLE_MIN; }
fn _735() { let _: &u64 = &placement::sizing::SIDE_PERCENT_MAX; }
fn _736() { if let placement::sizing::Split::Keep = &any::<placement::sizing::Split>() { } }
fn _737() { if let placement::sizing::Split::ForBytes = &any::<placement::sizing::Split>() { } }
fn _738() { if let placement::sizing::Split::ForLoad { at: f0, left_percent: f1, .. } = &any::<placement::sizing::Split>() { let _: &bytes::Bytes = f0; let _: &u64 = f1; } }
fn _739() { if let placement::sizing::Split::OneHotKey { key: f0, percent: f1, .. } = &any::<placement::sizing::Split>() { let _: &bytes::Bytes = f0; let _: &u64 = f1; } }
fn _740() { has!(placement::sizing::Split: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _741(a0: &placement::sizing::Neighbours, a1: &node::Sizes) { let _: bool = placement::sizing::merge_wanted(a0, a1); }
fn _742(a0: &placement::sizing::Observed<'_>, a1: &keyspace::Layout, a2: &node::Sizes) { let _: placement::sizing::Split = placement::sizing::split_wanted(a0, a1, a2); }
fn _743() { let _: &String = &any::<projection::Aggregate>().name; }
fn _744() { let _: &projection::Function = &any::<projection::Aggregate>().function; }
fn _745() { has!(projection::Aggregate: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _746() { if let projection::BadDocuments::Skip = &any::<projection::BadDocuments>() { } }
fn _747() { if let projection::BadDocuments::Stop = &any::<projection::BadDocuments>() { } }
fn _748() { has!(projection::BadDocuments: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + Default + std::fmt::Debug + Copy); }
fn _749() { let _: &u64 = &any::<projection::Census>().documents; }
fn _750() { let _: &u64 = &any::<projection::Census>().belonging; }
fn _751() { let _: &std::collections::BTreeMap<String, (u64, Vec<u8>)> = &any::<projection::Census>().unfit; }
fn _752() { let _: &u64 = &any::<projection::Census>().outdated; }
fn _753() { let _: &u64 = &any::<projection::Census>().changed; }
fn _754() { let _: &std::collections::BTreeSet<String> = &any::<projection::Census>().lacking; }
fn _755() { let _: &std::collections::BTreeSet<String> = &any::<projection::Census>().names; }
fn _756() { let _: &std::collections::BTreeSet<String> = &any::<projection::Census>().lists; }
fn _757() { has!(projection::Census: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _758(a0: &mut projection::Census, a1: projection::Census) { let _: () = <projection::Census>::add(a0, a1); }
fn _759(a0: &projection::Census, a1: &projection::Source) { let _: bool = <projection::Census>::is_all_excluded_by(a0, a1); }
fn _760(a0: &projection::Census, a1: &str) { let _: Option<&str> = <projection::Census>::nearest(a0, a1); }
fn _761() { let _: &bytes::Bytes = &any::<projection::Contribution>().tag; }
fn _762() { let _: &usize = &projection::DEFINITION_BYTES_MAX; }
fn _763() { let _: &String = &any::<projection::Definition>().name; }
fn _764() { let _: &projection::Kind = &any::<projection::Definition>().kind; }
fn _765() { let _: &u32 = &any::<projection::Definition>().shards; }
fn _766() { let _: &projection::BadDocuments = &any::<projection::Definition>().on_bad_document; }
fn _767() { let _: &Vec<projection::Source> = &any::<projection::Definition>().sources; }
fn _768() { let _: &_ = &any::<projection::Definition>().aggregates; }
fn _769() { has!(projection::Definition: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _770(a0: &projection::Definition, a1: &[&projection::Census]) { let _: types::Result<Vec<(usize, String, Option<String>)>> = <projection::Definition>::lacking(a0, a1); }
fn _771(a0: &str) { let _: types::Result<projection::Definition> = <projection::Definition>::parse(a0); }
fn _772(a0: &str) { let _: types::Result<projection::Definition> = <projection::Definition>::parse_without_expressions(a0); }
fn _773(a0: &projection::Definition, a1: types::Edition) { let _: types::Result<()> = <projection::Definition>::check_functions(a0, a1); }
fn _774(a0: &projection::Definition, a1: types::Edition) { let _: types::Result<()> = <projection::Definition>::check_literals(a0, a1); }
fn _775(a0: &projection::Definition, a1: types::Level) { let _: types::Result<()> = <projection::Definition>::check_level(a0, a1); }
fn _776(a0: &projection::Definition) { let _: String = <projection::Definition>::to_json(a0); }
fn _777(a0: &projection::Definition) { let _: Vec<&str> = <projection::Definition>::source_tables(a0); }
fn _778(a0: &projection::Definition) { let _: &str = <projection::Definition>::label(a0); }
fn _779(a0: &projection::Definition) { let _: Vec<&str> = <projection::Definition>::labels(a0); }
fn _780(a0: &projection::Definition) { let _: types::Result<Vec<projection::Aggregate>> = <projection::Definition>::functions(a0); }
fn _781(a0: &projection::Definition) { let _: Vec<String> = <projection::Definition>::warnings(a0); }
fn _782() { let _: &bytes::Bytes = &any::<projection::Effect>().tag; }
fn _783() { let _: &projection::RowChange = &any::<projection::Effect>().change; }
fn _784() { has!(projection::Effect: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _785(a0: &projection::Effect) { let _: usize = <projection::Effect>::bytes(a0); }
fn _786(a0: &projection::Effect) { let _: bytes::Bytes = <projection::Effect>::encode(a0); }
fn _787(a0: bytes::Bytes) { let _: types::Result<projection::Effect> = <projection::Effect>::decode(a0); }
fn _788(a0: &projection::Effect) { let _: bytes::Bytes = <projection::Effect>::key(a0); }
fn _789(a0: &projection::Effect) { let _: bool = <projection::Effect>::reads_members(a0); }
fn _790() { if let projection::Function::Count = &any::<projection::Function>() { } }
fn _791() { if let projection::Function::Sum(f0, ..) = &any::<projection::Function>() { let _: &String = f0; } }
fn _792() { if let projection::Function::Min(f0, ..) = &any::<projection::Function>() { let _: &String = f0; } }
fn _793() { if let projection::Function::Max(f0, ..) = &any::<projection::Function>() { let _: &String = f0; } }
fn _794() { if let projection::Function::Avg(f0, ..) = &any::<projection::Function>() { let _: &String = f0; } }
fn _795() { has!(projection::Function: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + std::str::FromStr); }
fn _796() { has!(projection::KeyFormat: std::fmt::Debug); }
fn _797(a0: &projection::Definition) { let _: projection::KeyFormat = <projection::KeyFormat>::of(a0); }
fn _798(a0: &projection::KeyFormat, a1: &str, a2: &types::Lookup) { let _: types::Result<(bytes::Bytes, bytes::Bytes)> = <projection::KeyFormat>::range(a0, a1, a2); }
fn _799<'a>(a0: &projection::KeyFormat, a1: impl std::iter::ExactSizeIterator<Item = &'a bytes::Bytes>) { let _: types::Result<Vec<types::ViewKey>> = <projection::KeyFormat>::decode(a0, a1); }
fn _800() { if let projection::Kind::Rekeyed = &any::<projection::Kind>() { } }
fn _801() { if let projection::Kind::Aggregate = &any::<projection::Kind>() { } }
fn _802() { if let projection::Kind::Merged = &any::<projection::Kind>() { } }
fn _803() { has!(projection::Kind: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + Copy); }
fn _804<This>(a0: &This, a1: &[u8]) where This: projection::Members { let _: types::Result<Option<bytes::Bytes>> = <This as projection::Members>::get(a0, a1); }
fn _805<This>(a0: &This, a1: &[u8], a2: Option<&[u8]>) where This: projection::Members { let _: types::Result<Option<(bytes::Bytes, bytes::Bytes)>> = <This as projection::Members>::first(a0, a1, a2); }
fn _806<This>(a0: &This, a1: &[u8], a2: Option<&[u8]>) where This: projection::Members { let _: types::Result<Option<(bytes::Bytes, bytes::Bytes)>> = <This as projection::Members>::last(a0, a1, a2); }
fn _807() { let _: &String = &any::<projection::OrderBy>().path; }
fn _808() { let _: &bool = &any::<projection::OrderBy>().descending; }
fn _809() { has!(projection::OrderBy: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _810() { if let projection::PartitionValue::Field(f0, ..) = &any::<projection::PartitionValue>() { let _: &String = f0; } }
fn _811() { if let projection::PartitionValue::Computed { name: f0, expression: f1, .. } = &any::<projection::PartitionValue>() { let _: &String = f0; let _: &String = f1; } }
fn _812() { has!(projection::PartitionValue: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _813(a0: &projection::PartitionValue) { let _: &str = <projection::PartitionValue>::name(a0); }
fn _814(a0: &projection::PartitionValue) { let _: &str = <projection::PartitionValue>::label(a0); }
fn _815(a0: &projection::Definition, a1: types::Edition) { let _: types::Result<projection::Preview> = <projection::Preview>::new(a0, a1); }
fn _816(a0: &mut projection::Preview, a1: usize, a2: &[u8], a3: &[u8]) { let _: () = <projection::Preview>::add(a0, a1, a2, a3); }
fn _817(a0: &mut projection::Preview) { let _: types::Result<Option<(bytes::Bytes, bytes::Bytes)>> = <projection::Preview>::next_row(a0); }
fn _818(a0: projection::Preview) { let _: Vec<projection::Census> = <projection::Preview>::censuses(a0); }
fn _819() { let _: &Vec<projection::Effect> = &any::<projection::Projected>().effects; }
fn _820() { let _: &Option<String> = &any::<projection::Projected>().bad; }
fn _821() { has!(projection::Projected: Clone + std::cmp::Eq + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _822() { has!(projection::Projector: Clone); }
fn _823(a0: &projection::Definition, a1: types::Edition) { let _: types::Result<projection::Projector> = <projection::Projector>::new(a0, a1); }
fn _824(a0: &projection::Projector, a1: usize, a2: &[u8], a3: Option<&[u8]>, a4: Option<&[u8]>) { let _: projection::Projected = <projection::Projector>::effects(a0, a1, a2, a3, a4); }
fn _825(a0: &projection::Projector) { let _: projection::Kind = <projection::Projector>::kind(a0); }
fn _826(a0: &projection::Projector, a1: usize, a2: &[u8], a3: &[u8]) { let _: Result<Option<bytes::Bytes>, String> = <projection::Projector>::tag_of(a0, a1, a2, a3); }
fn _827(a0: &projection::Projector, a1: usize, a2: &[u8]) { let _: Option<String> = <projection::Projector>::possible_tag(a0, a1, a2); }
fn _828(a0: &projection::Projector, a1: usize, a2: &[u8], a3: impl std::ops::FnOnce(&[u8]) -> bool) { let _: bool = <projection::Projector>::may_have_tag(a0, a1, a2, a3); }
fn _829(a0: &projection::Projector, a1: usize, a2: &[u8], a3: &[u8]) { let _: Result<Vec<projection::Contribution>, String> = <projection::Projector>::contributions(a0, a1, a2, a3); }
fn _830(a0: &projection::Definition, a1: types::Edition) { let _: types::Result<projection::Recompute> = <projection::Recompute>::new(a0, a1); }
fn _831(a0: &mut projection::Recompute, a1: usize, a2: &[u8], a3: &[u8]) { let _: types::Result<()> = <projection::Recompute>::add(a0, a1, a2, a3); }
fn _832(a0: projection::Recompute) { let _: types::Result<std::collections::BTreeMap<bytes::Bytes, bytes::Bytes>> = <projection::Recompute>::rows(a0); }
fn _833() { if let projection::RowChange::Put { rest: f0, value: f1, .. } = &any::<projection::RowChange>() { let _: &bytes::Bytes = f0; let _: &bytes::Bytes = f1; } }
fn _834() { if let projection::RowChange::Delete { rest: f0, .. } = &any::<projection::RowChange>() { let _: &bytes::Bytes = f0; } }
fn _835() { if let projection::RowChange::Group { label: f0, told: f1, count: f2, sums: f3, .. } = &any::<projection::RowChange>() { let _: &String = f0; let _: &Vec<_> = f1; let _: &i64 = f2; let _: &Vec<_> = f3; } }
fn _836() { if let projection::RowChange::Merge { parts: f0, .. } = &any::<projection::RowChange>() { let _: &Vec<String> = f0; } }
fn _837() { has!(projection::RowChange: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _838() { let _: &u64 = &any::<projection::RowSum>().rows; }
fn _839() { has!(projection::RowSum: Clone + std::cmp::Eq + std::cmp::PartialEq + Default + std::fmt::Debug + Copy); }
fn _840(a0: &mut projection::RowSum, a1: &[u8], a2: &[u8]) { let _: () = <projection::RowSum>::add(a0, a1, a2); }
fn _841() { let _: &String = &any::<projection::Source>().table; }
fn _842() { let _: &bool = &any::<projection::Source>().counter; }
fn _843() { let _: &Option<String> = &any::<projection::Source>().filter; }
fn _844() { let _: &Option<String> = &any::<projection::Source>().for_each; }
fn _845() { let _: &bool = &any::<projection::Source>().distinct; }
fn _846() { let _: &String = &any::<projection::Source>().partition_by; }
fn _847() { let _: &Vec<projection::PartitionValue> = &any::<projection::Source>().partition_values; }
fn _848() { let _: &Vec<projection::OrderBy> = &any::<projection::Source>().order_by; }
fn _849() { let _: &Option<Vec<String>> = &any::<projection::Source>().include; }
fn _850() { let _: &Option<String> = &any::<projection::Source>().part; }
fn _851() { has!(projection::Source: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _852(a0: &projection::Source) { let _: std::borrow::Cow<'_, [projection::PartitionValue]> = <projection::Source>::partition(a0); }
fn _853(a0: &projection::Source) { let _: bool = <projection::Source>::has_row_per_element(a0); }
fn _854(a0: &projection::Definition, a1: usize, a2: projection::Projector, a3: types::Edition) { let _: types::Result<projection::Surveyor> = <projection::Surveyor>::new(a0, a1, a2, a3); }
fn _855(a0: &mut projection::Surveyor, a1: &[u8], a2: &[u8]) { let _: () = <projection::Surveyor>::add(a0, a1, a2); }
fn _856(a0: &mut projection::Surveyor, a1: &[u8], a2: &[u8]) { let _: () = <projection::Surveyor>::add_left_out(a0, a1, a2); }
fn _857(a0: projection::Surveyor) { let _: projection::Census = <projection::Surveyor>::census(a0); }
fn _858() { let _: &usize = &projection::VIEW_KEY_BYTES_MAX; }
fn _859(a0: projection::Projector, a1: keyspace::Layout, a2: bytes::Bytes, a3: bool, a4: usize) { let _: projection::Window = <projection::Window>::new(a0, a1, a2, a3, a4); }
fn _860(a0: &projection::Window) { let _: Option<&bytes::Bytes> = <projection::Window>::end(a0); }
fn _861(a0: &projection::Window, a1: &[u8]) { let _: bool = <projection::Window>::covers(a0, a1); }
fn _862(a0: &mut projection::Window, a1: &projection::Contribution, a2: Option<&mut projection::RowSum>) { let _: () = <projection::Window>::add(a0, a1, a2); }
fn _863(a0: &mut projection::Window, a1: &[u8]) { let _: types::Result<Option<(bytes::Bytes, bytes::Bytes)>> = <projection::Window>::take_before(a0, a1); }
fn _864(a0: &[projection::Effect], a1: &dyn projection::Members) { let _: types::Result<Vec<(bytes::Bytes, Option<bytes::Bytes>)>> = projection::apply(a0, a1); }
fn _865(a0: Vec<projection::Effect>) { let _: Vec<projection::Effect> = projection::coalesce(a0); }
fn _866(a0: &[u8]) { let _: Option<&[u8]> = projection::hidden_prefix(a0); }
fn _867(a0: &[u8]) { let _: bool = projection::hides(a0); }
fn _868(a0: &[u8]) { let _: bool = projection::is_of_group(a0); }
fn _869(a0: &str) { let _: bool = projection::stops_at_bad_documents(a0); }
fn _870(a0: &str) { let _: String = projection::tag_of_text(a0); }
fn _871(a0: &[&str]) { let _: String = projection::tag_of_values(a0); }
fn _872(a0: &[u8], a1: usize) { let _: Vec<String> = projection::values_of_tag(a0, a1); }
fn _873() { if let raft::ChangeError::NotLeader { leader: f0, .. } = &any::<raft::ChangeError>() { let _: &raft::LeaderHint = f0; } }
fn _874() { if let raft::ChangeError::Conflict(f0, ..) = &any::<raft::ChangeError>() { let _: &String = f0; } }
fn _875() { if let raft::ChangeError::Invalid(f0, ..) = &any::<raft::ChangeError>() { let _: &String = f0; } }
fn _876() { if let raft::ChangeError::Undetermined = &any::<raft::ChangeError>() { } }
fn _877() { if let raft::ChangeError::Stopped = &any::<raft::ChangeError>() { } }
fn _878() { has!(raft::ChangeError: Clone + std::cmp::Eq + std::cmp::PartialEq + std::error::Error + std::fmt::Debug + std::fmt::Display); }
fn _879<This>(a0: &This) where This: raft::Cut { let _: &bytes::Bytes = <This as raft::Cut>::mark(a0); }
fn _880<This>(a0: &This) where This: raft::Cut { let _: bytes::Bytes = <This as raft::Cut>::summary(a0); }
fn _881<This>(a0: &mut This) where This: raft::Cut { let _: storage::Result<Option<std::path::PathBuf>> = <This as raft::Cut>::next_file(a0); }
fn _882<This>(a0: &This) where This: raft::Cutter { let _: storage::Result<Option<bytes::Bytes>> = <This as raft::Cutter>::mark(a0); }
fn _883<This>(a0: &This, a1: &bytes::Bytes) where This: raft::Cutter { let _: storage::Result<Result<(), String>> = <This as raft::Cutter>::may_install(a0, a1); }
fn _884<This>(a0: &This, a1: &std::path::Path) where This: raft::Cutter { let _: storage::Result<Box<dyn raft::Cut>> = <This as raft::Cutter>::cut(a0, a1); }
fn _885() { let _: &u64 = &any::<raft::Entry>().index; }
fn _886() { let _: &Option<bytes::Bytes> = &any::<raft::Entry>().payload; }
fn _887() { let _: &u64 = &any::<raft::Entry>().members_at; }
fn _888() { has!(raft::Entry: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _889() { has!(raft::Group: Clone + Send + Sync); }
async fn _890(a0: &raft::Group) { let _: Result<(), raft::ReadError> = <raft::Group>::confirm(a0).await; }
async fn _891(a0: &raft::Group) { let _: Result<u64, raft::ReadError> = <raft::Group>::read_index(a0).await; }
async fn _892(a0: &raft::Group) { let _: Result<u64, raft::ReadError> = <raft::Group>::read_index_for_followers(a0).await; }
async fn _893(a0: &raft::Group) { let _: Result<(), raft::GroupError> = <raft::Group>::stand(a0).await; }
async fn _894(a0: raft::Options, a1: std::sync::Arc<dyn storage::Engine>, a2: storage::LogWriter, a3: Box<dyn raft::Machine>, a4: std::sync::Arc<dyn raft::Transport>, a5: runtime::Clock) { let _: Result<raft::Group, raft::GroupError> = <raft::Group>::start(a0, a1, a2, a3, a4, a5).await; }
fn _895(a0: &raft::Group) { let _: types::ShardId = <raft::Group>::shard(a0); }
fn _896(a0: &raft::Group) { let _: types::ReplicaId = <raft::Group>::replica(a0); }
async fn _897(a0: &raft::Group, a1: std::collections::BTreeMap<types::ReplicaId, types::NodeId>) { let _: Result<(), raft::GroupError> = <raft::Group>::found(a0, a1).await; }
async fn _898(a0: &raft::Group) { let _: Result<(), raft::GroupError> = <raft::Group>::campaign(a0).await; }
async fn _899(a0: &raft::Group, a1: bytes::Bytes) { let _: Result<types::Outcomes, raft::ProposeError> = <raft::Group>::propose(a0, a1).await; }
fn _900(a0: &raft::Group) { let _: u64 = <raft::Group>::applied(a0); }
async fn _901(a0: &raft::Group, a1: u64) { let _: Result<(), raft::GroupError> = <raft::Group>::wait_applied(a0, a1).await; }
fn _902(a0: &raft::Group) { let _: raft::Status = <raft::Group>::status(a0); }
fn _903(a0: &raft::Group) { let _: bool = <raft::Group>::is_led(a0); }
fn _904(a0: &raft::Group) { let _: _ = <raft::Group>::watch(a0); }
fn _905(a0: &raft::Group, a1: types::ReplicaId, a2: types::ReplicaId, a3: raft::Kind, a4: bytes::Bytes) { let _: () = <raft::Group>::receive(a0, a1, a2, a3, a4, any()); }
async fn _906(a0: &raft::Group, a1: wire::proto::internal::SnapshotHeader, a2: raft::Staged) { let _: Result<wire::proto::internal::Vote, raft::SnapshotError> = <raft::Group>::receive_snapshot(a0, a1, a2).await; }
fn _907(a0: &raft::Group) { let _: u64 = <raft::Group>::log_bytes(a0); }
fn _908(a0: &raft::Group, a1: usize) { let _: () = <raft::Group>::keep_log_for(a0, a1); }
async fn _909(a0: &raft::Group) { let _: () = <raft::Group>::snapshot_and_purge(a0).await; }
async fn _910(a0: &raft::Group, a1: u64) { let _: () = <raft::Group>::purge_through(a0, a1).await; }
async fn _911(a0: &raft::Group) { let _: () = <raft::Group>::stop(a0).await; }
async fn _912(a0: &raft::Group, a1: types::ReplicaId, a2: types::NodeId) { let _: Result<(), raft::ChangeError> = <raft::Group>::add_learner(a0, a1, a2).await; }
async fn _913(a0: &raft::Group, a1: std::collections::BTreeSet<types::ReplicaId>) { let _: Result<(), raft::ChangeError> = <raft::Group>::change_voters(a0, a1).await; }
async fn _914(a0: &raft::Group, a1: std::collections::BTreeSet<types::ReplicaId>) { let _: Result<(), raft::ChangeError> = <raft::Group>::remove_learners(a0, a1).await; }
async fn _915(a0: &raft::Group) { let _: Result<(), raft::ChangeError> = <raft::Group>::finish_change(a0).await; }
async fn _916(a0: &raft::Group, a1: types::ReplicaId) { let _: Result<(), raft::TransferError> = <raft::Group>::transfer_leader(a0, a1).await; }
async fn _917(a0: &raft::Group, a1: types::ReplicaId) { let _: Result<bool, raft::GroupError> = <raft::Group>::take_over(a0, a1).await; }
fn _918(a0: &raft::Group) { let _: bool = <raft::Group>::is_behind(a0); }
fn _919(a0: &raft::Group, a1: bool) { let _: () = <raft::Group>::set_automatic_campaigns(a0, a1); }
fn _920() { if let raft::GroupError::Start(f0, ..) = &any::<raft::GroupError>() { let _: &String = f0; } }
fn _921() { if let raft::GroupError::Stopped = &any::<raft::GroupError>() { } }
fn _922() { has!(raft::GroupError: Clone + std::cmp::Eq + std::cmp::PartialEq + std::error::Error + std::fmt::Debug + std::fmt::Display); }
fn _923() { if let raft::GroupRole::Leader = &any::<raft::GroupRole>() { } }
fn _924() { if let raft::GroupRole::Follower = &any::<raft::GroupRole>() { } }
fn _925() { if let raft::GroupRole::Candidate = &any::<raft::GroupRole>() { } }
fn _926() { if let raft::GroupRole::Learner = &any::<raft::GroupRole>() { } }
fn _927() { if let raft::GroupRole::Stopped = &any::<raft::GroupRole>() { } }
fn _928() { has!(raft::GroupRole: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + std::hash::Hash + Copy); }
fn _929(a0: raft::GroupRole) { let _: &'static str = <raft::GroupRole>::as_str(a0); }
fn _930(a0: types::ShardId, a1: &std::collections::BTreeSet<types::ReplicaId>, a2: &std::collections::BTreeMap<types::ReplicaId, types::NodeId>) { let _: Result<raft::InitialState, String> = <raft::InitialState>::new(a0, a1, a2); }
fn _931(a0: &raft::InitialState) { let _: bytes::Bytes = <raft::InitialState>::mark(a0); }
fn _932(a0: &raft::InitialState, a1: &mut storage::Batch) { let _: () = <raft::InitialState>::put(a0, a1); }
fn _933() { if let raft::Kind::Append = &any::<raft::Kind>() { } }
fn _934() { if let raft::Kind::Vote = &any::<raft::Kind>() { } }
fn _935() { if let raft::Kind::PreVote = &any::<raft::Kind>() { } }
fn _936() { if let raft::Kind::Transfer = &any::<raft::Kind>() { } }
fn _937() { if let raft::Kind::ReadIndex = &any::<raft::Kind>() { } }
fn _938() { has!(raft::Kind: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + std::hash::Hash + Copy); }
fn _939(a0: raft::Kind) { let _: u32 = <raft::Kind>::number(a0); }
fn _940(a0: u32) { let _: Option<raft::Kind> = <raft::Kind>::from_number(a0); }
fn _941() { let _: &u64 = &any::<raft::LogBounds>().bytes_max; }
fn _942() { let _: &u64 = &any::<raft::LogBounds>().keep_bytes; }
fn _943() { let _: &u64 = &any::<raft::LogBounds>().held_bytes_max; }
fn _944() { let _: &u64 = &any::<raft::LogBounds>().held_keep_bytes; }
fn _945() { has!(raft::LogBounds: Clone + std::cmp::Eq + std::cmp::PartialEq + Default + std::fmt::Debug + Copy); }
fn _946<This>(a0: &This) where This: raft::Machine { let _: Option<bytes::Bytes> = <This as raft::Machine>::mark(a0); }
fn _947<This>(a0: &mut This, a1: Vec<raft::Entry>, a2: bytes::Bytes) where This: raft::Machine { let _: storage::Result<Vec<types::Outcomes>> = <This as raft::Machine>::apply(a0, a1, a2); }
fn _948<This>(a0: &This) where This: raft::Machine { let _: std::sync::Arc<dyn raft::Cutter> = <This as raft::Machine>::cutter(a0); }
fn _949<This>(a0: &mut This, a1: &str, a2: &bytes::Bytes, a3: Vec<std::path::PathBuf>) where This: raft::Machine { let _: storage::Result<()> = <This as raft::Machine>::install(a0, a1, a2, a3); }
fn _950() { let _: &types::ShardId = &any::<raft::Options>().shard; }
fn _951() { let _: &types::ReplicaId = &any::<raft::Options>().replica; }
fn _952() { let _: &types::NodeId = &any::<raft::Options>().node; }
fn _953() { let _: &raft::Timers = &any::<raft::Options>().timers; }
fn _954() { let _: &raft::LogBounds = &any::<raft::Options>().log; }
fn _955() { let _: &bool = &any::<raft::Options>().begins_with_snapshot; }
fn _956() { has!(raft::Options: Clone + std::fmt::Debug); }
fn _957(a0: types::ShardId, a1: types::ReplicaId, a2: types::NodeId) { let _: raft::Options = <raft::Options>::new(a0, a1, a2); }
fn _958() { let _: &types::ShardId = &any::<raft::Outgoing>().group; }
fn _959() { let _: &types::ReplicaId = &any::<raft::Outgoing>().from; }
fn _960() { let _: &types::ReplicaId = &any::<raft::Outgoing>().to; }
fn _961() { let _: &raft::Kind = &any::<raft::Outgoing>().kind; }
fn _962() { let _: &bytes::Bytes = &any::<raft::Outgoing>().payload; }
fn _963() { has!(raft::Outgoing: Clone + std::fmt::Debug); }
fn _964() { let _: &u64 = &any::<raft::Position>().term; }
fn _965() { let _: &types::ReplicaId = &any::<raft::Position>().leader; }
fn _966() { let _: &u64 = &any::<raft::Position>().index; }
fn _967() { has!(raft::Position: serde::Serialize + Clone + std::cmp::Eq + std::cmp::Ord + std::cmp::PartialEq + std::cmp::PartialOrd + std::fmt::Debug + Copy); }
fn _968() { if let raft::ProposeError::NotLeader { leader: f0, .. } = &any::<raft::ProposeError>() { let _: &raft::LeaderHint = f0; } }
fn _969() { if let raft::ProposeError::Undetermined = &any::<raft::ProposeError>() { } }
fn _970() { if let raft::ProposeError::Stopped = &any::<raft::ProposeError>() { } }
fn _971() { has!(raft::ProposeError: Clone + std::cmp::Eq + std::cmp::PartialEq + std::error::Error + std::fmt::Debug + std::fmt::Display); }
fn _972() { if let raft::ReadError::NotLeader { leader: f0, .. } = &any::<raft::ReadError>() { let _: &raft::LeaderHint = f0; } }
fn _973() { if let raft::ReadError::NoQuorum = &any::<raft::ReadError>() { } }
fn _974() { if let raft::ReadError::Stopped = &any::<raft::ReadError>() { } }
fn _975() { has!(raft::ReadError: Clone + std::cmp::Eq + std::cmp::PartialEq + std::error::Error + std::fmt::Debug + std::fmt::Display); }
fn _976() { if let raft::SnapshotError::Refused(f0, ..) = &any::<raft::SnapshotError>() { let _: &String = f0; } }
fn _977() { if let raft::SnapshotError::Stopped = &any::<raft::SnapshotError>() { } }
fn _978() { has!(raft::SnapshotError: Clone + std::cmp::Eq + std::cmp::PartialEq + std::error::Error + std::fmt::Debug + std::fmt::Display); }
fn _979() { has!(raft::Staged: std::fmt::Debug); }
fn _980(a0: std::path::PathBuf) { let _: std::io::Result<raft::Staged> = <raft::Staged>::create(a0); }
fn _981(a0: &raft::Staged) { let _: &std::path::Path = <raft::Staged>::directory(a0); }
fn _982(a0: &raft::Staged) { let _: &[std::path::PathBuf] = <raft::Staged>::files(a0); }
fn _983(a0: &mut raft::Staged, a1: std::path::PathBuf) { let _: () = <raft::Staged>::push(a0, a1); }
fn _984() { let _: &types::ReplicaId = &any::<raft::Status>().replica; }
fn _985() { let _: &u64 = &any::<raft::Status>().term; }
fn _986() { let _: &Option<(types::ReplicaId, types::NodeId)> = &any::<raft::Status>().leader; }
fn _987() { let _: &raft::GroupRole = &any::<raft::Status>().part; }
fn _988() { let _: &u64 = &any::<raft::Status>().last_log; }
fn _989() { let _: &u64 = &any::<raft::Status>().committed; }
fn _990() { let _: &u64 = &any::<raft::Status>().applied; }
fn _991() { let _: &Option<u64> = &any::<raft::Status>().snapshot; }
fn _992() { let _: &Option<u64> = &any::<raft::Status>().purged; }
fn _993() { let _: &std::collections::BTreeMap<types::ReplicaId, types::NodeId> = &any::<raft::Status>().voters; }
fn _994() { let _: &std::collections::BTreeMap<types::ReplicaId, types::NodeId> = &any::<raft::Status>().learners; }
fn _995() { let _: &u64 = &any::<raft::Status>().members_at; }
fn _996() { let _: &bool = &any::<raft::Status>().joint; }
fn _997() { let _: &std::collections::BTreeMap<types::ReplicaId, Option<u64>> = &any::<raft::Status>().matched; }
fn _998() { let _: &Option<String> = &any::<raft::Status>().failure; }
fn _999() { has!(raft::Status: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _1000(a0: &raft::Status) { let _: bool = <raft::Status>::is_leader(a0); }
fn _1001(a0: &raft::Status) { let _: _ = <raft::Status>::needing_snapshots(a0); }
fn _1002(a0: &raft::Status, a1: types::ReplicaId) { let _: Option<types::NodeId> = <raft::Status>::node_of(a0, a1); }
fn _1003() { let _: &u64 = &any::<raft::StoppedReplica>().voted_in; }
fn _1004() { let _: &Option<raft::Position> = &any::<raft::StoppedReplica>().last; }
fn _1005() { let _: &Option<raft::Position> = &any::<raft::StoppedReplica>().applied; }
fn _1006() { let _: &Vec<std::collections::BTreeSet<types::ReplicaId>> = &any::<raft::StoppedReplica>().quorums; }
fn _1007() { let _: &std::collections::BTreeMap<types::ReplicaId, types::NodeId> = &any::<raft::StoppedReplica>().members; }
fn _1008() { let _: &bool = &any::<raft::StoppedReplica>().ahead_of_log; }
fn _1009() { has!(raft::StoppedReplica: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _1010(a0: &dyn storage::Reader, a1: types::ShardId, a2: Option<bytes::Bytes>, a3: impl std::ops::FnMut(raft::Entry)) { let _: storage::Result<raft::StoppedReplica> = <raft::StoppedReplica>::read(a0, a1, a2, a3); }
fn _1011(a0: &raft::StoppedReplica, a1: impl std::ops::Fn(types::ReplicaId) -> bool) { let _: bool = <raft::StoppedReplica>::has_quorum(a0, a1); }
fn _1012(a0: &raft::StoppedReplica) { let _: u64 = <raft::StoppedReplica>::unapplied(a0); }
fn _1013(a0: &raft::StoppedReplica, a1: types::ShardId, a2: types::ReplicaId, a3: types::NodeId, a4: Vec<bytes::Bytes>, a5: &mut storage::Batch) { let _: () = <raft::StoppedReplica>::take_over(a0, a1, a2, a3, a4, a5); }
fn _1014() { let _: &std::time::Duration = &any::<raft::Timers>().heartbeat; }
fn _1015() { let _: &std::time::Duration = &any::<raft::Timers>().election_min; }
fn _1016() { let _: &std::time::Duration = &any::<raft::Timers>().election_max; }
fn _1017() { has!(raft::Timers: Clone + std::cmp::Eq + std::cmp::PartialEq + Default + std::fmt::Debug + Copy); }
fn _1018() { if let raft::TransferError::NotLeader { leader: f0, .. } = &any::<raft::TransferError>() { let _: &raft::LeaderHint = f0; } }
fn _1019() { if let raft::TransferError::NotAVoter = &any::<raft::TransferError>() { } }
fn _1020() { if let raft::TransferError::Lagging { behind: f0, .. } = &any::<raft::TransferError>() { let _: &u64 = f0; } }
fn _1021() { if let raft::TransferError::Silent = &any::<raft::TransferError>() { } }
fn _1022() { if let raft::TransferError::Busy = &any::<raft::TransferError>() { } }
fn _1023() { if let raft::TransferError::NotTaken = &any::<raft::TransferError>() { } }
fn _1024() { if let raft::TransferError::Stopped = &any::<raft::TransferError>() { } }
fn _1025() { has!(raft::TransferError: Clone + std::cmp::Eq + std::cmp::PartialEq + std::error::Error + std::fmt::Debug + std::fmt::Display); }
fn _1026<This>(a0: &This, a1: types::NodeId, a2: raft::Outgoing) where This: raft::Transport { let _: _ = <This as raft::Transport>::send(a0, a1, a2); }
fn _1027<This>(a0: &This, a1: types::NodeId, a2: wire::proto::internal::SnapshotHeader, a3: Box<dyn raft::Cut>) where This: raft::Transport { let _: _ = <This as raft::Transport>::send_snapshot(a0, a1, a2, a3); }
fn _1028() { if let raft::TransportError::Unreachable(f0, ..) = &any::<raft::TransportError>() { let _: &String = f0; } }
fn _1029() { if let raft::TransportError::Refused(f0, ..) = &any::<raft::TransportError>() { let _: &String = f0; } }
fn _1030() { if let raft::TransportError::Closed = &any::<raft::TransportError>() { } }
fn _1031() { has!(raft::TransportError: Clone + std::cmp::Eq + std::cmp::PartialEq + std::error::Error + std::fmt::Debug + std::fmt::Display); }
fn _1032(a0: raft::Kind, a1: &bytes::Bytes) { let _: bool = raft::carries_entries(a0, a1); }
fn _1033() { let _: &&str = &raft::metrics::APPENDS_OVERDUE; }
fn _1034() { let _: &&str = &raft::metrics::APPLY_ENTRIES; }
fn _1035() { let _: &&str = &raft::metrics::CACHE_READS; }
fn _1036() { let _: &&str = &raft::metrics::DISK_READS; }
fn _1037() { let _: &&str = &raft::metrics::ENTRIES_APPENDED; }
fn _1038() { let _: &&str = &raft::metrics::LEADER_CHANGES; }
fn _1039() { let _: &&str = &raft::metrics::LOG_TRIMMED; }
fn _1040() { let _: &&str = &raft::metrics::SNAPSHOTS_BUILT; }
fn _1041() { let _: &&str = &raft::metrics::SNAPSHOTS_INSTALLED; }
fn _1042() { let _: &&str = &raft::metrics::SNAPSHOTS_SENT; }
fn _1043() { let _: &&str = &raft::metrics::UNDETERMINED; }
fn _1044() { let _: () = raft::metrics::describe(); }
fn _1045(a0: &dyn storage::Engine, a1: types::ShardId, a2: types::ReplicaId, a3: &std::collections::BTreeMap<types::ReplicaId, types::NodeId>) { let _: storage::Result<()> = raft::write_first_entry(a0, a1, a2, a3); }
fn _1046() { if let recover::Applied::Before = &any::<recover::Applied>() { } }
fn _1047() { if let recover::Applied::Now(f0, ..) = &any::<recover::Applied>() { let _: &Vec<recover::ReplicaChange> = f0; } }
fn _1048() { has!(recover::Applied: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _1049() { let _: &types::ClusterId = &any::<recover::Collected>().cluster; }
fn _1050() { let _: &types::NodeId = &any::<recover::Collected>().node; }
fn _1051() { let _: &types::Incarnation = &any::<recover::Collected>().incarnation; }
fn _1052() { let _: &Option<catalog::RecoveryRow> = &any::<recover::Collected>().recovery; }
fn _1053() { let _: &types::Timestamp = &any::<recover::Collected>().revision; }
fn _1054() { let _: &Vec<(String, types::Timestamp, String)> = &any::<recover::Collected>().catalog; }
fn _1055() { let _: &Vec<recover::Replica> = &any::<recover::Collected>().replicas; }
fn _1056() { has!(recover::Collected: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _1057(a0: &dyn storage::Reader) { let _: types::Result<recover::Collected> = <recover::Collected>::from_store(a0); }
fn _1058(a0: &str) { let _: types::Result<recover::Collected> = <recover::Collected>::from_json(a0); }
fn _1059(a0: &recover::Collected) { let _: String = <recover::Collected>::to_json(a0); }
fn _1060(a0: &recover::Collected) { let _: u32 = <recover::Collected>::digest(a0); }
fn _1061(a0: &recover::Collected, a1: types::ShardId) { let _: Option<&recover::Replica> = <recover::Collected>::replica(a0, a1); }
fn _1062(a0: &recover::Collected) { let _: types::Result<catalog::Directory> = <recover::Collected>::directory(a0); }
fn _1063() { if let recover::Fate::Healthy = &any::<recover::Fate>() { } }
fn _1064() { if let recover::Fate::Recovered = &any::<recover::Fate>() { } }
fn _1065() { if let recover::Fate::Gone = &any::<recover::Fate>() { } }
fn _1066() { has!(recover::Fate: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + Copy); }
fn _1067() { let _: &types::ClusterId = &any::<recover::Plan>().cluster; }
fn _1068() { let _: &Vec<recover::PlannedNode> = &any::<recover::Plan>().nodes; }
fn _1069() { let _: &catalog::RecoveryRow = &any::<recover::Plan>().recovery; }
fn _1070() { let _: &Vec<recover::PlannedShard> = &any::<recover::Plan>().shards; }
fn _1071() { let _: &Vec<types::ShardId> = &any::<recover::Plan>().unknown; }
fn _1072() { let _: &Vec<(types::ShardId, types::ShardId)> = &any::<recover::Plan>().merges; }
fn _1073() { has!(recover::Plan: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _1074(a0: &[recover::Collected], a1: &std::collections::BTreeSet<types::NodeId>, a2: u64, a3: u64) { let _: types::Result<recover::Plan> = <recover::Plan>::make(a0, a1, a2, a3); }
fn _1075(a0: &str) { let _: types::Result<recover::Plan> = <recover::Plan>::from_json(a0); }
fn _1076(a0: &recover::Plan) { let _: String = <recover::Plan>::to_json(a0); }
fn _1077() { let _: &types::NodeId = &any::<recover::PlannedNode>().node; }
fn _1078() { let _: &types::Incarnation = &any::<recover::PlannedNode>().incarnation; }
fn _1079() { let _: &u32 = &any::<recover::PlannedNode>().digest; }
fn _1080() { has!(recover::PlannedNode: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + Copy); }
fn _1081() { let _: &types::ShardId = &any::<recover::PlannedShard>().shard; }
fn _1082() { let _: &String = &any::<recover::PlannedShard>().table; }
fn _1083() { let _: &recover::Fate = &any::<recover::PlannedShard>().fate; }
fn _1084() { let _: &Vec<types::NodeId> = &any::<recover::PlannedShard>().lost; }
fn _1085() { let _: &Vec<recover::Rest> = &any::<recover::PlannedShard>().rests; }
fn _1086() { has!(recover::PlannedShard: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _1087() { let _: &types::ShardId = &any::<recover::Replica>().shard; }
fn _1088() { let _: &types::ReplicaId = &any::<recover::Replica>().replica; }
fn _1089() { let _: &types::TableId = &any::<recover::Replica>().table; }
fn _1090() { let _: &Vec<u8> = &any::<recover::Replica>().start; }
fn _1091() { let _: &Vec<u8> = &any::<recover::Replica>().end; }
fn _1092() { let _: &types::Epoch = &any::<recover::Replica>().epoch; }
fn _1093() { let _: &Option<types::ShardId> = &any::<recover::Replica>().sealed_for; }
fn _1094() { let _: &u32 = &any::<recover::Replica>().generation; }
fn _1095() { let _: &types::Timestamp = &any::<recover::Replica>().newest; }
fn _1096() { let _: &raft::StoppedReplica = &any::<recover::Replica>().log; }
fn _1097() { has!(recover::Replica: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _1098(a0: &recover::Replica) { let _: bool = <recover::Replica>::holds_something(a0); }
fn _1099() { let _: &types::ShardId = &any::<recover::ReplicaChange>().shard; }
fn _1100() { let _: &types::ReplicaId = &any::<recover::ReplicaChange>().from; }
fn _1101() { let _: &types::ReplicaId = &any::<recover::ReplicaChange>().to; }
fn _1102() { let _: &bool = &any::<recover::ReplicaChange>().heir; }
fn _1103() { has!(recover::ReplicaChange: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + Copy); }
fn _1104() { let _: &types::NodeId = &any::<recover::Rest>().node; }
fn _1105() { let _: &types::ReplicaId = &any::<recover::Rest>().replica; }
fn _1106() { let _: &Option<raft::Position> = &any::<recover::Rest>().last; }
fn _1107() { let _: &u64 = &any::<recover::Rest>().unapplied; }
fn _1108() { let _: &types::Timestamp = &any::<recover::Rest>().newest; }
fn _1109() { has!(recover::Rest: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + Copy); }
fn _1110(a0: &dyn storage::Engine, a1: &recover::Plan, a2: u64, a3: bool) { let _: types::Result<recover::Applied> = recover::apply(a0, a1, a2, a3); }
fn _1111(a0: &std::path::Path) { let _: types::Result<std::sync::Arc<storage::Rocks>> = recover::open(a0); }
fn _1112() { let _: &Vec<replicas::SealedAsk> = &any::<replicas::AllSealedAsk>().0; }
fn _1113() { has!(replicas::AllSealedAsk: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + peers::ask::Question); }
fn _1114() { let _: &&str = &replicas::DECOMMISSIONED; }
fn _1115(a0: std::sync::Arc<membership::Member>, a1: std::sync::Arc<membership::MemberClocks>, a2: std::sync::Arc<replicas::Handover>) { let _: replicas::DiskSpace = <replicas::DiskSpace>::new(a0, a1, a2); }
fn _1116(a0: &replicas::DiskSpace) { let _: limits::FreeSpace = <replicas::DiskSpace>::level(a0); }
fn _1117(a0: &replicas::DiskSpace, a1: impl std::iter::Iterator<Item = types::NodeId>) { let _: bool = <replicas::DiskSpace>::is_enough_on(a0, a1); }
fn _1118(a0: &replicas::DiskSpace, a1: types::NodeId) { let _: bool = <replicas::DiskSpace>::can_lead(a0, a1); }
fn _1119(a0: &replicas::DiskSpace) { let _: types::Result<()> = <replicas::DiskSpace>::check(a0); }
fn _1120(a0: &replicas::DiskSpace, a1: &shard::Shard) { let _: types::Result<()> = <replicas::DiskSpace>::refuse_write(a0, a1); }
fn _1121(a0: &replicas::DiskSpace, a1: types::ShardId) { let _: bool = <replicas::DiskSpace>::takes_no_more_of(a0, a1); }
fn _1122(a0: &replicas::DiskSpace, a1: replicas::FreeSpaceAsk) { let _: bool = <replicas::DiskSpace>::answer(a0, a1); }
fn _1123() { let _: &types::ShardId = &any::<replicas::ExchangeEvent>().carrier; }
fn _1124() { let _: &types::Epoch = &any::<replicas::ExchangeEvent>().epoch; }
fn _1125() { let _: &bool = &any::<replicas::ExchangeEvent>().done; }
fn _1126() { has!(replicas::ExchangeEvent: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + Copy + peers::ask::Question); }
fn _1127(a0: std::sync::Arc<membership::Member>, a1: std::sync::Arc<membership::MemberClocks>, a2: std::sync::Arc<replicas::Handover>, a3: std::sync::Arc<replicas::DiskSpace>, a4: storage::LogWriter) { let _: replicas::Fitness = <replicas::Fitness>::new(a0, a1, a2, a3, a4); }
fn _1128(a0: &replicas::Fitness) { let _: &std::sync::Arc<replicas::DiskSpace> = <replicas::Fitness>::space(a0); }
fn _1129(a0: &replicas::Fitness) { let _: bool = <replicas::Fitness>::disk_is_stalled(a0); }
fn _1130(a0: &replicas::Fitness) { let _: bool = <replicas::Fitness>::was_unfit_lately(a0); }
fn _1131(a0: &replicas::Fitness, a1: bool) { let _: () = <replicas::Fitness>::set_damaged(a0, a1); }
fn _1132(a0: &replicas::Fitness) { let _: bool = <replicas::Fitness>::accepts_leaderships(a0); }
fn _1133(a0: &replicas::Fitness) { let _: types::Result<()> = <replicas::Fitness>::check_disk(a0); }
fn _1134(a0: &replicas::Fitness, a1: &shard::Shard) { let _: types::Result<()> = <replicas::Fitness>::refuse_write(a0, a1); }
fn _1135() { let _: &types::NodeId = &any::<replicas::FreeSpaceAsk>().node; }
fn _1136() { let _: &bool = &any::<replicas::FreeSpaceAsk>().enough; }
fn _1137() { has!(replicas::FreeSpaceAsk: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + Copy + peers::ask::Question); }
fn _1138(a0: std::sync::Arc<membership::Member>, a1: std::sync::Arc<membership::MemberClocks>) { let _: replicas::Handover = <replicas::Handover>::new(a0, a1); }
fn _1139(a0: &replicas::Handover, a1: replicas::StoppingAsk) { let _: bool = <replicas::Handover>::note_leaving(a0, a1); }
fn _1140(a0: &replicas::Handover, a1: types::NodeId) { let _: () = <replicas::Handover>::note_start(a0, a1); }
fn _1141(a0: &replicas::Handover, a1: types::NodeId, a2: types::NodeId) { let _: types::Result<()> = <replicas::Handover>::check_priority(a0, a1, a2); }
async fn _1142(a0: &replicas::Handover, a1: replicas::TransferAsk) { let _: types::Result<()> = <replicas::Handover>::transfer(a0, a1).await; }
async fn _1143(a0: &replicas::Handover) { let _: () = <replicas::Handover>::hand_over(a0).await; }
fn _1144(a0: &replicas::Handover, a1: replicas::NeededAsk) { let _: u32 = <replicas::Handover>::needed(a0, a1); }
async fn _1145(a0: &replicas::Handover, a1: impl std::ops::Fn(types::ShardId, types::NodeId) -> bool) { let _: Vec<(types::ShardId, bool)> = <replicas::Handover>::pass_on(a0, a1).await; }
async fn _1146(a0: &replicas::Host, a1: replicas::StoredAsk, a2: tokio::time::Instant) { let _: types::Result<()> = <replicas::Host>::stored(a0, a1, a2).await; }
fn _1147(a0: std::sync::Arc<membership::Member>, a1: std::sync::Arc<replicas::Fitness>, a2: storage::LogWriter, a3: (raft::Timers, raft::LogBounds)) { let _: (std::sync::Arc<replicas::Host>, _) = <replicas::Host>::new(a0, a1, a2, a3); }
fn _1148(a0: &replicas::Host) { let _: &shard::Registry = <replicas::Host>::replicas(a0); }
fn _1149(a0: &replicas::Host) { let _: () = <replicas::Host>::nudge(a0); }
async fn _1150(a0: &replicas::Host, a1: &shard::Record) { let _: types::Result<std::sync::Arc<shard::Shard>> = <replicas::Host>::start(a0, a1).await; }
fn _1151(a0: &replicas::Host, a1: &wire::proto::internal::SnapshotHeader) { let _: types::Result<std::sync::Arc<shard::Shard>, raft::SnapshotError> = <replicas::Host>::receiver_of(a0, a1); }
async fn _1152(a0: &replicas::Host, a1: &shard::Shard, a2: wire::proto::internal::SnapshotHeader, a3: &shard::Summary, a4: raft::Staged) { let _: types::Result<wire::proto::internal::Vote, raft::SnapshotError> = <replicas::Host>::install(a0, a1, a2, a3, a4).await; }
async fn _1153(a0: &replicas::Host, a1: replicas::MemberAsk, a2: tokio::time::Instant) { let _: types::Result<replicas::MemberAnswer> = <replicas::Host>::member(a0, a1, a2).await; }
async fn _1154(a0: &replicas::Host, a1: replicas::SealAsk, a2: tokio::time::Instant) { let _: types::Result<u64> = <replicas::Host>::seal(a0, a1, a2).await; }
async fn _1155(a0: &replicas::Host, a1: replicas::SealedAsk, a2: tokio::time::Instant) { let _: types::Result<()> = <replicas::Host>::sealed(a0, a1, a2).await; }
async fn _1156(a0: &replicas::Host, a1: &[replicas::SealedAsk], a2: tokio::time::Instant) { let _: types::Result<()> = <replicas::Host>::all_sealed(a0, a1, a2).await; }
async fn _1157(a0: &replicas::Host, a1: replicas::ReleaseAsk, a2: tokio::time::Instant) { let _: types::Result<()> = <replicas::Host>::release(a0, a1, a2).await; }
fn _1158(a0: &replicas::Host, a1: replicas::RemovableAsk) { let _: types::Result<Vec<types::ShardId>> = <replicas::Host>::removable(a0, a1); }
fn _1159() { let _: &bool = &any::<replicas::MemberAnswer>().member; }
fn _1160() { let _: &u64 = &any::<replicas::MemberAnswer>().members_at; }
fn _1161() { has!(replicas::MemberAnswer: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + Copy); }
fn _1162() { let _: &types::ShardId = &any::<replicas::MemberAsk>().shard; }
fn _1163() { let _: &types::ReplicaId = &any::<replicas::MemberAsk>().replica; }
fn _1164() { let _: &u32 = &any::<replicas::MemberAsk>().generation; }
fn _1165() { has!(replicas::MemberAsk: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + Copy + peers::ask::Question); }
fn _1166() { let _: &types::ShardId = &any::<replicas::MergeEvent>().shard; }
fn _1167() { let _: &types::Epoch = &any::<replicas::MergeEvent>().epoch; }
fn _1168() { let _: &bool = &any::<replicas::MergeEvent>().merged; }
fn _1169() { has!(replicas::MergeEvent: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + Copy + peers::ask::Question); }
fn _1170() { has!(replicas::NeededAsk: serde::Serialize + Clone + std::fmt::Debug + Copy + peers::ask::Question); }
fn _1171() { has!(replicas::ReleaseAsk: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + Copy + peers::ask::Question); }
fn _1172() { has!(replicas::RemovableAsk: serde::Serialize + Clone + std::fmt::Debug + peers::ask::Question); }
fn _1173() { let _: &usize = &replicas::SIGNS_MAX; }
fn _1174() { has!(replicas::SealAsk: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + peers::ask::Question); }
fn _1175() { has!(replicas::SealedAsk: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + Copy + peers::ask::Question); }
fn _1176() { let _: &types::ShardId = &any::<replicas::SplitEvent>().shard; }
fn _1177() { let _: &types::Epoch = &any::<replicas::SplitEvent>().epoch; }
fn _1178() { has!(replicas::SplitEvent: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + Copy + peers::ask::Question); }
fn _1179() { has!(replicas::StoppingAsk: serde::Serialize + Clone + std::fmt::Debug + Copy + peers::ask::Question); }
fn _1180() { let _: &types::ShardId = &any::<replicas::StoredAsk>().carrier; }
fn _1181() { let _: &types::ReplicaId = &any::<replicas::StoredAsk>().replica; }
fn _1182() { let _: &u64 = &any::<replicas::StoredAsk>().index; }
fn _1183() { has!(replicas::StoredAsk: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + Copy + peers::ask::Question); }
fn _1184(a0: std::sync::Arc<membership::Member>, a1: std::sync::Arc<replicas::Fitness>) { let _: replicas::Takeover = <replicas::Takeover>::new(a0, a1); }
async fn _1185(a0: &replicas::Takeover, a1: types::NodeId) { let _: () = <replicas::Takeover>::take_over(a0, a1).await; }
fn _1186() { let _: &types::ShardId = &any::<replicas::TransferAsk>().shard; }
fn _1187() { let _: &types::NodeId = &any::<replicas::TransferAsk>().to; }
fn _1188() { has!(replicas::TransferAsk: serde::Serialize + Clone + std::fmt::Debug + Copy + peers::ask::Question); }
fn _1189(a0: &std::sync::Arc<replicas::Host>) { let _: () = replicas::keep_reconciling(a0); }
fn _1190() { let _: &&str = &replicas::metrics::DISK_ROOM; }
fn _1191() { let _: &&str = &replicas::metrics::DISK_STALLED; }
fn _1192() { let _: &&str = &replicas::metrics::GUESTS; }
fn _1193() { let _: &&str = &replicas::metrics::LEADERS; }
fn _1194() { let _: &&str = &replicas::metrics::REPLICAS; }
fn _1195() { let _: &&str = &replicas::metrics::SHARDS_COMPACTED; }
fn _1196() { let _: &&str = &replicas::metrics::TAKEN_OVER; }
fn _1197() { let _: &&str = &replicas::metrics::WRITES_REFUSED_FULL; }
fn _1198() { let _: () = replicas::metrics::describe(); }
async fn _1199(a0: &std::sync::Arc<replicas::Host>) { let _: types::Result<()> = replicas::recover(a0).await; }
fn _1200(a0: &std::sync::Arc<replicas::Host>, a1: &std::sync::Arc<replicas::Takeover>) { let _: () = replicas::start(a0, a1, any(), any()); }
fn _1201() { let _: &usize = &router::ANSWER_BYTES_MAX; }
fn _1202(a0: &router::CachedGet, a1: &router::CachedGet) { let _: bool = <router::CachedGet>::shares_group_with(a0, a1); }
fn _1203(a0: &router::CachedGet) { let _: () = <router::CachedGet>::note_place(a0); }
fn _1204() { let _: &tokio::time::Instant = &any::<router::Context>().deadline; }
fn _1205() { let _: &bool = &any::<router::Context>().forwarded; }
fn _1206() { let _: &Option<types::TableId> = &any::<router::Context>().table; }
fn _1207() { let _: &types::Rank = &any::<router::Context>().rank; }
fn _1208() { let _: &bool = &any::<router::Context>().beyond_cut; }
fn _1209() { has!(router::Context: Clone + std::fmt::Debug + Copy); }
fn _1210(a0: tokio::time::Instant, a1: types::Rank) { let _: router::Context = <router::Context>::new(a0, a1); }
fn _1211(a0: std::sync::Arc<membership::Member>) { let _: router::Freshness = <router::Freshness>::new(a0); }
async fn _1212(a0: &std::sync::Arc<router::Freshness>, a1: &catalog::TableEntry, a2: &types::ViewDescriptor, a3: &shard::Shard, a4: types::ReadLevel, a5: tokio::time::Instant) { let _: types::Result<_> = <router::Freshness>::reach_view(a0, a1, a2, a3, a4, a5).await; }
async fn _1213(a0: &router::Freshness, a1: &catalog::TableEntry, a2: &[keyspace::Watermark]) { let _: types::Result<Vec<router::SourceLag>> = <router::Freshness>::view_is_behind(a0, a1, a2).await; }
fn _1214() { let _: &Vec<types::ShardId> = &any::<router::NewestAsk>().shards; }
fn _1215() { let _: &bool = &any::<router::NewestAsk>().awaited; }
fn _1216() { has!(router::NewestAsk: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + peers::ask::Question); }
fn _1217() { has!(router::NewestOfOneAsk: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + peers::ask::Question); }
fn _1218<T>() { if let router::Routed::Here(f0, f1, ..) = &any::<router::Routed<T>>() { let _: &shard::Served<T> = f0; let _: &std::sync::Arc<types::ShardDescriptor> = f1; } }
fn _1219<T>() { if let router::Routed::There(f0, ..) = &any::<router::Routed<T>>() { let _: &types::Response = f0; } }
fn _1220() { has!(router::Router: Send + Sync); }
fn _1221(a0: &router::Router, a1: &str) { let _: bool = <router::Router>::answers_at_cut(a0, a1); }
async fn _1222(a0: &router::Router, a1: &[String], a2: tokio::time::Instant) { let _: types::Result<Option<types::Timestamp>> = <router::Router>::snapshot_at_cut(a0, a1, a2).await; }
fn _1223(a0: &router::Router, a1: &str, a2: Option<types::TableId>, a3: &[u8]) { let _: Option<router::CachedGet> = <router::Router>::find_cached(a0, a1, a2, a3); }
async fn _1224(a0: &router::Router, a1: &[router::CachedGet], a2: tokio::time::Instant) { let _: Vec<Option<types::Answer<Option<types::Versioned>>>> = <router::Router>::answer_cached(a0, a1, a2).await; }
fn _1225(a0: std::sync::Arc<membership::Member>, a1: std::sync::Arc<router::Routing>, a2: std::sync::Arc<router::Freshness>, a3: std::sync::Arc<replicas::Fitness>, a4: types::Limits) { let _: router::Router = <router::Router>::new(a0, a1, a2, a3, a4); }
fn _1226(a0: &router::Router) { let _: &std::sync::Arc<node::transactions::Transactions> = <router::Router>::transactions(a0); }
async fn _1227(a0: &router::Router, a1: &str, a2: types::Request, a3: router::Context) { let _: types::Result<types::Response> = <router::Router>::execute(a0, a1, a2, a3).await; }
async fn _1228(a0: &router::Router, a1: &str, a2: tokio::time::Instant) { let _: types::Result<std::sync::Arc<catalog::TableEntry>> = <router::Router>::table(a0, a1, a2).await; }
async fn _1229(a0: &router::Router, a1: &str, a2: &bytes::Bytes, a3: tokio::time::Instant) { let _: types::Result<()> = <router::Router>::await_transactions(a0, a1, a2, a3).await; }
fn _1230(a0: std::sync::Arc<membership::Member>) { let _: router::Routing = <router::Routing>::new(a0); }
fn _1231(a0: &router::Routing) { let _: () = <router::Routing>::close(a0); }
async fn _1232<T, L, F, R>(a0: &router::Routing, a1: &std::sync::Arc<catalog::TableEntry>, a2: &[u8], a3: bool, a4: bool, a5: bool, a6: router::Context, a7: L, a8: R) where L: std::ops::Fn(std::sync::Arc<shard::Shard>, std::sync::Arc<types::ShardDescriptor>) -> F, F: std::future::Future<Output = types::Result<shard::Served<T>>>, R: std::ops::Fn() -> types::Request { let _: types::Result<router::Routed<T>> = <router::Routing>::route::<T, L, F, R>(a0, a1, a2, a3, a4, a5, a6, a7, a8).await; }
fn _1233() { let _: &types::TableId = &any::<router::SourceLag>().table; }
fn _1234() { let _: &bool = &any::<router::SourceLag>().building; }
fn _1235() { has!(router::SourceLag: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
async fn _1236(a0: &membership::Member, a1: router::NewestOfOneAsk, a2: tokio::time::Instant) { let _: types::Result<_> = router::answer_one(a0, a1, a2).await; }
async fn _1237(a0: &membership::Member, a1: router::NewestAsk, a2: tokio::time::Instant) { let _: Vec<Option<_>> = router::answer_several(a0, a1, a2).await; }
fn _1238() { let _: &&str = &router::metrics::BATCHED_GETS; }
fn _1239() { let _: &&str = &router::metrics::FORWARDED; }
fn _1240() { let _: &&str = &router::metrics::REQUESTS; }
fn _1241() { let _: () = router::metrics::describe(); }
fn _1242() { let _: types::Error = router::mismatched(); }
async fn _1243(a0: &membership::Member, a1: impl std::iter::Iterator<Item = &std::sync::Arc<types::ShardDescriptor>>, a2: bool) { let _: types::Result<Vec<_>> = router::newest_of_shards(a0, a1, a2).await; }
fn _1244() { has!(rules::DemandAsk: serde::Serialize + Clone + std::fmt::Debug + peers::ask::Question); }
fn _1245(a0: &rules::Rules, a1: &rules::DemandAsk) { let _: Vec<_> = <rules::Rules>::answer_demand(a0, a1); }
async fn _1246(a0: &rules::Rules, a1: &rules::TrialAsk) { let _: types::Result<Vec<wire::admin::RuleForecast>> = <rules::Rules>::observe(a0, a1).await; }
fn _1247(a0: std::sync::Arc<membership::Member>) { let _: std::sync::Arc<rules::Rules> = <rules::Rules>::start(a0); }
fn _1248(a0: &rules::Rules, a1: &types::Facts<'_>, a2: tokio::time::Instant) { let _: types::Result<rules::Verdict> = <rules::Rules>::judge(a0, a1, a2); }
fn _1249(a0: &rules::Rules, a1: &types::Facts<'_>) { let _: bool = <rules::Rules>::concern(a0, a1); }
fn _1250(a0: &rules::Rules, a1: &types::Facts<'_>) { let _: bool = <rules::Rules>::refuses(a0, a1); }
fn _1251(a0: &rules::Rules, a1: &types::Facts<'_>) { let _: bool = <rules::Rules>::counts_exactly(a0, a1); }
async fn _1252(a0: &rules::Rules, a1: &[types::Facts<'_>], a2: Option<&types::Request>, a3: tokio::time::Instant) { let _: types::Result<rules::Verdict> = <rules::Rules>::judge_exactly(a0, a1, a2, a3).await; }
async fn _1253(a0: &rules::Rules, a1: &types::Check, a2: Option<&str>, a3: types::Class, a4: tokio::time::Instant) { let _: types::Result<types::Allowance> = <rules::Rules>::check(a0, a1, a2, a3, a4).await; }
fn _1254(a0: &rules::Rules) { let _: std::sync::Arc<types::RuleSet> = <rules::Rules>::known(a0); }
fn _1255(a0: &rules::Rules) { let _: _ = <rules::Rules>::changes(a0); }
fn _1256() { let _: &std::time::Duration = &rules::TRIAL_TIME; }
fn _1257() { let _: &u64 = &any::<rules::TrialAsk>().number; }
fn _1258() { let _: &std::collections::BTreeMap<String, types::Rule> = &any::<rules::TrialAsk>().rules; }
fn _1259() { has!(rules::TrialAsk: serde::Serialize + Clone + std::fmt::Debug + peers::ask::Question); }
fn _1260() { let _: &Option<types::Class> = &any::<rules::Verdict>().class; }
fn _1261() { let _: &std::time::Duration = &any::<rules::Verdict>().wait; }
fn _1262() { let _: &bool = &any::<rules::Verdict>().fallback; }
fn _1263() { has!(rules::Verdict: Clone + std::cmp::Eq + std::cmp::PartialEq + Default + std::fmt::Debug + Copy); }
fn _1264() { let _: &&str = &rules::metrics::HITS; }
fn _1265() { let _: () = rules::metrics::describe(); }
fn _1266(a0: &str, a1: u64) { let _: types::Result<std::collections::BTreeMap<String, types::Rule>> = rules::parse(a0, a1); }
fn _1267() { let _: &std::net::IpAddr = &any::<security::CallerCount>().address; }
fn _1268() { let _: &bool = &any::<security::CallerCount>().tls; }
fn _1269() { let _: &String = &any::<security::CallerCount>().method; }
fn _1270() { let _: &u64 = &any::<security::CallerCount>().calls; }
fn _1271() { let _: &u64 = &any::<security::CallerCount>().idle_ms; }
fn _1272() { has!(security::CallerCount: serde::Serialize + Clone + std::fmt::Debug); }
fn _1273() { has!(security::CallersAsk: serde::Serialize + Clone + std::fmt::Debug + Copy + peers::ask::Question); }
fn _1274() { has!(security::Certificates: std::fmt::Debug); }
fn _1275(a0: &std::path::Path, a1: &str, a2: runtime::Clock) { let _: types::Result<std::sync::Arc<security::Certificates>> = <security::Certificates>::load(a0, a1, a2); }
fn _1276(a0: &std::path::Path, a1: Option<&std::path::Path>, a2: &str, a3: runtime::Clock) { let _: types::Result<std::sync::Arc<security::Certificates>> = <security::Certificates>::load_with_console(a0, a1, a2, a3); }
fn _1277(a0: &security::Certificates) { let _: &client::Tls = <security::Certificates>::outgoing(a0); }
async fn _1278(a0: &security::Certificates, a1: security::Port) { let _: std::io::Result<(security::MaybeTls, security::Peer)> = <security::Certificates>::accept(a0, a1, any()).await; }
fn _1279(a0: &security::Certificates, a1: &security::Peer) { let _: bool = <security::Certificates>::has_lapsed(a0, a1); }
fn _1280(a0: &security::Certificates) { let _: u64 = <security::Certificates>::expires_ms(a0); }
fn _1281(a0: &security::Certificates) { let _: Option<String> = <security::Certificates>::expiry_warning(a0); }
fn _1282(a0: &security::Certificates) { let _: Option<String> = <security::Certificates>::rejection(a0); }
fn _1283(a0: &std::sync::Arc<membership::Member>, a1: Option<security::SecurityOptions>) { let _: types::Result<Option<std::sync::Arc<security::Gatekeeper>>> = <security::Gatekeeper>::start(a0, a1); }
fn _1284(a0: &security::Gatekeeper) { let _: &std::sync::Arc<security::Certificates> = <security::Gatekeeper>::certificates(a0); }
fn _1285(a0: &security::Gatekeeper) { let _: &_ = <security::Gatekeeper>::passwords(a0); }
fn _1286(a0: &security::Gatekeeper) { let _: bool = <security::Gatekeeper>::enforces(a0); }
fn _1287(a0: &security::Gatekeeper) { let _: bool = <security::Gatekeeper>::admits_plaintext(a0); }
fn _1288(a0: &security::Gatekeeper, a1: &security::Peer) { let _: bool = <security::Gatekeeper>::must_close(a0, a1); }
fn _1289(a0: &security::Gatekeeper) { let _: Vec<security::CallerCount> = <security::Gatekeeper>::callers(a0); }
fn _1290(a0: &security::Gatekeeper) { let _: Option<String> = <security::Gatekeeper>::audit_failure(a0); }
async fn _1291(a0: &security::Gatekeeper) { let _: types::Result<()> = <security::Gatekeeper>::catch_up(a0).await; }
fn _1292() { let _: &String = &any::<security::NewSecret>().text; }
fn _1293() { let _: &String = &any::<security::NewSecret>().hash; }
fn _1294(a0: &str) { let _: security::NewSecret = <security::NewSecret>::named(a0); }
fn _1295() { let _: &std::net::IpAddr = &any::<security::Peer>().address; }
fn _1296() { let _: &bool = &any::<security::Peer>().tls; }
fn _1297() { has!(security::Peer: std::fmt::Debug); }
fn _1298(a0: std::net::IpAddr) { let _: security::Peer = <security::Peer>::plaintext(a0); }
fn _1299() { has!(security::Permit: std::fmt::Debug); }
fn _1300(a0: std::sync::Arc<security::Gatekeeper>, a1: std::sync::Arc<security::Peer>, a2: &'static str, a3: Option<&[u8]>) { let _: security::Permit = <security::Permit>::new(a0, a1, a2, a3); }
fn _1301(a0: &security::Permit) { let _: &std::sync::Arc<security::Gatekeeper> = <security::Permit>::keeper(a0); }
fn _1302(a0: &security::Permit) { let _: &security::Peer = <security::Permit>::peer(a0); }
async fn _1303(a0: &security::Permit) { let _: types::Result<()> = <security::Permit>::admit(a0).await; }
fn _1304(a0: &security::Permit) { let _: types::Result<()> = <security::Permit>::admit_node(a0); }
fn _1305<T>(a0: &security::Permit, a1: impl std::ops::FnOnce(&access::Principal<'_>) -> types::Result<T>) { let _: types::Result<T> = <security::Permit>::check::<T>(a0, a1); }
fn _1306<T>(a0: &security::Permit, a1: impl std::ops::FnOnce(&access::Principal<'_>) -> T) { let _: Option<T> = <security::Permit>::inspect::<T>(a0, a1); }
fn _1307(a0: &security::Permit, a1: access::Need<'_>) { let _: bool = <security::Permit>::meets(a0, a1); }
fn _1308(a0: &security::Permit, a1: &str) { let _: bool = <security::Permit>::sees(a0, a1); }
fn _1309(a0: &security::Permit, a1: &str, a2: &types::Request) { let _: bool = <security::Permit>::would_allow(a0, a1, a2); }
async fn _1310(a0: &security::Permit, a1: &str, a2: &types::Request) { let _: types::Result<()> = <security::Permit>::allow(a0, a1, a2).await; }
fn _1311(a0: &security::Permit, a1: &str) { let _: bool = <security::Permit>::audits(a0, a1); }
fn _1312(a0: &security::Permit) { let _: () = <security::Permit>::count(a0); }
fn _1313(a0: &security::Permit) { let _: bool = <security::Permit>::is_anonymous(a0); }
fn _1314(a0: &security::Permit) { let _: Option<String> = <security::Permit>::login(a0); }
fn _1315(a0: &security::Permit) { let _: Option<access::Proposer> = <security::Permit>::proposer(a0); }
async fn _1316(a0: &security::Permit, a1: &str) { let _: types::Result<()> = <security::Permit>::record(a0, a1, any()).await; }
fn _1317(a0: &security::Permit, a1: &str) { let _: () = <security::Permit>::note(a0, a1, any()); }
fn _1318(a0: &security::Permit, a1: &types::Error) { let _: () = <security::Permit>::deny(a0, a1, any()); }
fn _1319(a0: &security::Permit) { let _: bool = <security::Permit>::is_node(a0); }
fn _1320() { if let security::Port::Grpc = &any::<security::Port>() { } }
fn _1321() { if let security::Port::Http = &any::<security::Port>() { } }
fn _1322() { has!(security::Port: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + Copy); }
fn _1323() { let _: &std::sync::Arc<security::Certificates> = &any::<security::SecurityOptions>().certificates; }
fn _1324() { let _: &bool = &any::<security::SecurityOptions>().accepts_plaintext; }
fn _1325() { let _: &std::path::PathBuf = &any::<security::SecurityOptions>().audit_file; }
fn _1326() { has!(security::SecurityOptions: Clone + std::fmt::Debug); }
fn _1327() { has!(security::TrustedProxies: Clone + Default + std::fmt::Debug); }
fn _1328() { let _: &&str = &<security::TrustedProxies>::HEADER; }
fn _1329(a0: &[String]) { let _: Result<security::TrustedProxies, String> = <security::TrustedProxies>::parse(a0); }
fn _1330<'a>(a0: &security::TrustedProxies, a1: &security::Peer, a2: impl std::iter::DoubleEndedIterator<Item = &'a [u8]>) { let _: Option<security::Peer> = <security::TrustedProxies>::caller(a0, a1, a2); }
fn _1331(a0: &[u8]) { let _: bool = security::is_handshake(a0); }
fn _1332(a0: &str) { let _: String = security::login_name(a0); }
fn _1333() { let _: &&str = &security::metrics::AUDIT_DROPPED; }
fn _1334() { let _: &&str = &security::metrics::CERTIFICATE_EXPIRY; }
fn _1335() { let _: &&str = &security::metrics::DENIED; }
fn _1336() { let _: () = security::metrics::describe(); }
fn _1337() { let _: types::Error = security::refusal_of_plaintext(); }
fn _1338() { let _: &std::path::PathBuf = &any::<server::Audit>().file; }
fn _1339() { has!(server::Audit: serde::Serialize + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _1340() { let _: &types::NodeId = &any::<server::Config>().id; }
fn _1341() { let _: &std::path::PathBuf = &any::<server::Config>().data; }
fn _1342() { let _: &String = &any::<server::Config>().listen; }
fn _1343() { let _: &String = &any::<server::Config>().advertise; }
fn _1344() { let _: &String = &any::<server::Config>().http; }
fn _1345() { let _: &Vec<String> = &any::<server::Config>().http_hosts; }
fn _1346() { let _: &server::rest::HttpData = &any::<server::Config>().http_data; }
fn _1347() { let _: &Vec<String> = &any::<server::Config>().http_public_tables; }
fn _1348() { let _: &Vec<String> = &any::<server::Config>().trusted_proxies; }
fn _1349() { let _: &String = &any::<server::Config>().zone; }
fn _1350() { let _: &Vec<String> = &any::<server::Config>().found; }
fn _1351() { let _: &Vec<String> = &any::<server::Config>().join; }
fn _1352() { let _: &catalog::NodeState = &any::<server::Config>().join_as; }
fn _1353() { let _: &u64 = &any::<server::Config>().block_cache_mb; }
fn _1354() { let _: &u64 = &any::<server::Config>().row_cache_mb; }
fn _1355() { let _: &u64 = &any::<server::Config>().write_buffer_mb; }
fn _1356() { let _: &u64 = &any::<server::Config>().worker_threads; }
fn _1357() { let _: &server::Log = &any::<server::Config>().log; }
fn _1358() { let _: &_ = &any::<server::Config>().trace; }
fn _1359() { let _: &server::Timers = &any::<server::Config>().timers; }
fn _1360() { let _: &_ = &any::<server::Config>().split; }
fn _1361() { let _: &_ = &any::<server::Config>().carriers; }
fn _1362() { let _: &_ = &any::<server::Config>().balance; }
fn _1363() { let _: &_ = &any::<server::Config>().overload; }
fn _1364() { let _: &_ = &any::<server::Config>().views; }
fn _1365() { let _: &_ = &any::<server::Config>().checks; }
fn _1366() { let _: &types::Limits = &any::<server::Config>().limits; }
fn _1367() { let _: &server::Tls = &any::<server::Config>().tls; }
fn _1368() { let _: &server::Audit = &any::<server::Config>().audit; }
fn _1369() { let _: &server::Links = &any::<server::Config>().links; }
fn _1370() { has!(server::Config: serde::Serialize + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _1371(a0: &server::Config) { let _: std::collections::BTreeMap<types::NodeId, String> = <server::Config>::founders(a0); }
fn _1372(a0: &server::Config, a1: usize) { let _: usize = <server::Config>::workers(a0, a1); }
fn _1373() { let _: &Vec<String> = &any::<server::ConfigError>().problems; }
fn _1374() { has!(server::ConfigError: std::cmp::Eq + std::cmp::PartialEq + std::error::Error + std::fmt::Debug + std::fmt::Display); }
fn _1375() { if let server::Error::Config(f0, ..) = &any::<server::Error>() { let _: &server::ConfigError = f0; } }
fn _1376() { if let server::Error::Listen { purpose: f0, address: f1, why: f2, .. } = &any::<server::Error>() { let _: &&'static str = f0; let _: &String = f1; let _: &String = f2; } }
fn _1377() { if let server::Error::Storage(f0, ..) = &any::<server::Error>() { let _: &storage::Error = f0; } }
fn _1378() { if let server::Error::Node(f0, ..) = &any::<server::Error>() { let _: &types::Error = f0; } }
fn _1379() { if let server::Error::System { what: f0, source: f1, .. } = &any::<server::Error>() { let _: &String = f0; let _: &std::io::Error = f1; } }
fn _1380() { has!(server::Error: std::error::Error + std::fmt::Debug + std::fmt::Display); }
fn _1381(a0: &server::Error) { let _: u8 = <server::Error>::exit_code(a0); }
fn _1382() { let _: &Option<std::path::PathBuf> = &any::<server::Flags>().config; }
fn _1383() { let _: &Option<u64> = &any::<server::Flags>().id; }
fn _1384() { let _: &Option<std::path::PathBuf> = &any::<server::Flags>().data; }
fn _1385() { let _: &Option<String> = &any::<server::Flags>().listen; }
fn _1386() { let _: &Option<String> = &any::<server::Flags>().advertise; }
fn _1387() { let _: &Option<String> = &any::<server::Flags>().http; }
fn _1388() { let _: &Option<String> = &any::<server::Flags>().zone; }
fn _1389() { let _: &Option<Vec<String>> = &any::<server::Flags>().found; }
fn _1390() { let _: &Option<Vec<String>> = &any::<server::Flags>().join; }
fn _1391() { let _: &bool = &any::<server::Flags>().spare; }
fn _1392() { let _: &Option<String> = &any::<server::Flags>().tls; }
fn _1393() { let _: &bool = &any::<server::Flags>().insecure; }
fn _1394() { let _: &Option<u64> = &any::<server::Flags>().block_cache_mb; }
fn _1395() { let _: &Option<u64> = &any::<server::Flags>().row_cache_mb; }
fn _1396() { let _: &Option<u64> = &any::<server::Flags>().write_buffer_mb; }
fn _1397() { let _: &Option<u64> = &any::<server::Flags>().worker_threads; }
fn _1398() { let _: &Option<String> = &any::<server::Flags>().log_level; }
fn _1399() { let _: &Option<String> = &any::<server::Flags>().log_format; }
fn _1400() { let _: &Vec<String> = &any::<server::Flags>().set; }
fn _1401() { let _: &bool = &any::<server::Flags>().check_config; }
fn _1402() { has!(server::Flags: Clone + Default + std::fmt::Debug); }
fn _1403() { let _: &std::path::PathBuf = &any::<server::Links>().connections; }
fn _1404() { let _: &std::path::PathBuf = &any::<server::Links>().token_file; }
fn _1405() { has!(server::Links: serde::Serialize + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
async fn _1406(a0: &server::Config) { let _: Result<server::Listeners, server::Error> = <server::Listeners>::bind(a0).await; }
fn _1407(a0: &server::Listeners) { let _: std::io::Result<std::net::SocketAddr> = <server::Listeners>::grpc_addr(a0); }
fn _1408(a0: &server::Listeners) { let _: std::io::Result<std::net::SocketAddr> = <server::Listeners>::http_addr(a0); }
fn _1409() { let _: &String = &any::<server::Log>().level; }
fn _1410() { let _: &ops::logs::Format = &any::<server::Log>().format; }
fn _1411() { let _: &u64 = &any::<server::Log>().slow_ms; }
fn _1412() { has!(server::Log: serde::Serialize + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _1413() { if let server::Plaintext::Refuse = &any::<server::Plaintext>() { } }
fn _1414() { if let server::Plaintext::Accept = &any::<server::Plaintext>() { } }
fn _1415() { has!(server::Plaintext: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + Copy); }
fn _1416(a0: &server::Running) { let _: std::net::SocketAddr = <server::Running>::grpc_addr(a0); }
fn _1417(a0: &server::Running) { let _: std::net::SocketAddr = <server::Running>::http_addr(a0); }
fn _1418(a0: &server::Running) { let _: &std::sync::Arc<node::Node> = <server::Running>::node(a0); }
fn _1419(a0: &server::Running) { let _: &ops::Checks = <server::Running>::ready(a0); }
async fn _1420(a0: server::Running) { let _: () = <server::Running>::stop(a0).await; }
fn _1421() { let _: &u64 = &any::<server::Timers>().heartbeat_ms; }
fn _1422() { let _: &u64 = &any::<server::Timers>().election_min_ms; }
fn _1423() { let _: &u64 = &any::<server::Timers>().election_max_ms; }
fn _1424() { let _: &u64 = &any::<server::Timers>().stop_delay_ms; }
fn _1425() { let _: &u64 = &any::<server::Timers>().drain_ms; }
fn _1426() { let _: &u64 = &any::<server::Timers>().replace_lost_ms; }
fn _1427() { has!(server::Timers: serde::Serialize + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _1428() { let _: &std::path::PathBuf = &any::<server::Tls>().dir; }
fn _1429() { let _: &std::path::PathBuf = &any::<server::Tls>().console_dir; }
fn _1430() { let _: &String = &any::<server::Tls>().name; }
fn _1431() { let _: &server::Plaintext = &any::<server::Tls>().plaintext; }
fn _1432() { has!(server::Tls: serde::Serialize + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _1433() { let _: Result<(), server::Error> = server::check_processor(); }
fn _1434(a0: &server::Flags, a1: &dyn std::ops::Fn(&str) -> Option<std::ffi::OsString>) { let _: Result<server::Config, server::ConfigError> = server::load(a0, a1); }
fn _1435() { let _: () = server::metrics::declare(); }
fn _1436(a0: &server::Config) { let _: String = server::print(a0); }
async fn _1437(a0: &server::rest::Caller, a1: &str, a2: &[u8]) { let _: _ = <server::rest::Caller>::call_json(a0, a1, a2).await; }
async fn _1438<Q, A>(a0: &server::rest::Caller, a1: &str, a2: &Q) where Q: prost::Message, A: prost::Message + Default { let _: types::Result<A> = <server::rest::Caller>::call::<Q, A>(a0, a1, a2).await; }
fn _1439() { if let server::rest::HttpData::Auto = &any::<server::rest::HttpData>() { } }
fn _1440() { if let server::rest::HttpData::On = &any::<server::rest::HttpData>() { } }
fn _1441() { if let server::rest::HttpData::Off = &any::<server::rest::HttpData>() { } }
fn _1442() { has!(server::rest::HttpData: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + Copy); }
fn _1443() { has!(server::rest::Refusal: std::fmt::Debug); }
fn _1444(a1: types::Error) { let _: server::rest::Refusal = <server::rest::Refusal>::with_status(any(), a1); }
fn _1445() { let _: Vec<(&'static str, &'static str)> = server::rest::routes(); }
async fn _1446(a0: server::Config) { let _: Result<(), server::Error> = server::run(a0).await; }
fn _1447(a0: &server::Flags) { let _: Result<(), server::Error> = server::serve(a0); }
async fn _1448(a0: server::Config) { let _: Result<server::Running, server::Error> = server::start(a0).await; }
async fn _1449(a0: server::Config, a1: server::Listeners) { let _: Result<server::Running, server::Error> = server::start_on(a0, a1).await; }
fn _1450() { let _: &std::time::Duration = &service::DEADLINE_DEFAULT; }
fn _1451() { let _: &std::time::Duration = &service::DEADLINE_MAX; }
fn _1452() { if let service::EntryPoint::Node(f0, f1, ..) = &any::<service::EntryPoint>() { let _: &std::sync::Arc<node::Node> = f0; let _: &std::sync::Arc<control::Control> = f1; } }
fn _1453() { has!(service::EntryPoint: Clone); }
fn _1454(a0: &service::EntryPoint) { let _: Option<(&std::sync::Arc<node::Node>, &std::sync::Arc<control::Control>)> = <service::EntryPoint>::node(a0); }
async fn _1455(a0: &service::EntryPoint, a1: &str, a2: types::Request, a3: router::Context) { let _: types::Result<types::Response> = <service::EntryPoint>::execute(a0, a1, a2, a3).await; }
async fn _1456(a1: service::EntryPoint, a2: types::Limits, a3: runtime::Clock) { let _: std::io::Result<service::Grpc> = <service::Grpc>::serve(any(), a1, a2, a3).await; }
async fn _1457(a1: service::EntryPoint, a2: types::Limits, a3: runtime::Clock, a4: service::GrpcOptions) { let _: std::io::Result<service::Grpc> = <service::Grpc>::serve_with(any(), a1, a2, a3, a4).await; }
fn _1458(a0: &service::Grpc) { let _: std::net::SocketAddr = <service::Grpc>::address(a0); }
async fn _1459(a0: &service::Grpc, a1: bool) { let _: () = <service::Grpc>::set_serving(a0, a1).await; }
fn _1460(a0: &service::Grpc) { let _: service::Health = <service::Grpc>::health(a0); }
async fn _1461(a0: &service::Grpc) { let _: () = <service::Grpc>::stop_accepting(a0).await; }
async fn _1462(a0: &service::Grpc, a1: tokio::time::Instant) { let _: bool = <service::Grpc>::drain(a0, a1).await; }
async fn _1463(a0: service::Grpc, a1: tokio::time::Instant) { let _: () = <service::Grpc>::close(a0, a1).await; }
fn _1464() { let _: &security::TrustedProxies = &any::<service::GrpcOptions>().proxies; }
fn _1465() { let _: &std::sync::Arc<dyn std::ops::Fn() + Send + Sync> = &any::<service::GrpcOptions>().on_health_check; }
fn _1466() { has!(service::GrpcOptions: Clone); }
fn _1467() { has!(service::Health: Clone); }
async fn _1468(a0: &service::Health, a1: bool) { let _: () = <service::Health>::set_serving(a0, a1).await; }
async fn _1469(a0: &service::Health, a1: bool) { let _: () = <service::Health>::set_serving_any(a0, a1).await; }
fn _1470() { let _: &&str = &service::metrics::CALLS; }
fn _1471() { let _: &&str = &service::metrics::CONNECTIONS; }
fn _1472() { let _: &&str = &service::metrics::CONNECTIONS_REFUSED; }
fn _1473() { let _: &&str = &service::metrics::FAILURES; }
fn _1474() { let _: &&str = &service::metrics::FLUSH_ANSWERS; }
fn _1475() { let _: &&str = &service::metrics::IN_FLIGHT; }
fn _1476() { let _: &_ = &any::<service::metrics::Meters>().in_flight; }
fn _1477() { let _: &_ = &any::<service::metrics::Meters>().pipelines; }
fn _1478() { let _: &_ = &any::<service::metrics::Meters>().flush_answers; }
fn _1479() { let _: &_ = &any::<service::metrics::Meters>().turn_wait; }
fn _1480() { let _: &_ = &any::<service::metrics::Meters>().abandoned; }
fn _1481() { let _: service::metrics::Meters = <service::metrics::Meters>::look_up(); }
fn _1482(a0: &service::metrics::Meters, a1: service::metrics::Method, a2: std::time::Duration) { let _: () = <service::metrics::Meters>::answered(a0, a1, a2); }
fn _1483(a0: &service::metrics::Meters, a1: types::Class) { let _: () = <service::metrics::Meters>::refused(a0, a1); }
fn _1484(a0: &service::metrics::Meters, a1: &types::Error) { let _: () = <service::metrics::Meters>::failed(a0, a1); }
fn _1485() { if let service::metrics::Method::Get = &any::<service::metrics::Method>() { } }
fn _1486() { if let service::metrics::Method::BatchGet = &any::<service::metrics::Method>() { } }
fn _1487() { if let service::metrics::Method::Put = &any::<service::metrics::Method>() { } }
fn _1488() { if let service::metrics::Method::Delete = &any::<service::metrics::Method>() { } }
fn _1489() { if let service::metrics::Method::Increment = &any::<service::metrics::Method>() { } }
fn _1490() { if let service::metrics::Method::CompareAndSwap = &any::<service::metrics::Method>() { } }
fn _1491() { if let service::metrics::Method::Batch = &any::<service::metrics::Method>() { } }
fn _1492() { if let service::metrics::Method::Transact = &any::<service::metrics::Method>() { } }
fn _1493() { if let service::metrics::Method::Scan = &any::<service::metrics::Method>() { } }
fn _1494() { if let service::metrics::Method::ScanPage = &any::<service::metrics::Method>() { } }
fn _1495() { if let service::metrics::Method::History = &any::<service::metrics::Method>() { } }
fn _1496() { if let service::metrics::Method::Changes = &any::<service::metrics::Method>() { } }
fn _1497() { if let service::metrics::Method::ChangesPage = &any::<service::metrics::Method>() { } }
fn _1498() { if let service::metrics::Method::Rollback = &any::<service::metrics::Method>() { } }
fn _1499() { if let service::metrics::Method::Snapshot = &any::<service::metrics::Method>() { } }
fn _1500() { if let service::metrics::Method::Administration = &any::<service::metrics::Method>() { } }
fn _1501() { if let service::metrics::Method::Check = &any::<service::metrics::Method>() { } }
fn _1502() { if let service::metrics::Method::CreateOrder = &any::<service::metrics::Method>() { } }
fn _1503() { if let service::metrics::Method::Checkout = &any::<service::metrics::Method>() { } }
fn _1504() { if let service::metrics::Method::Transition = &any::<service::metrics::Method>() { } }
fn _1505() { if let service::metrics::Method::GetOrder = &any::<service::metrics::Method>() { } }
fn _1506() { if let service::metrics::Method::ListUserOrders = &any::<service::metrics::Method>() { } }
fn _1507() { if let service::metrics::Method::UserStats = &any::<service::metrics::Method>() { } }
fn _1508() { if let service::metrics::Method::Archive = &any::<service::metrics::Method>() { } }
fn _1509() { if let service::metrics::Method::GetProduct = &any::<service::metrics::Method>() { } }
fn _1510() { if let service::metrics::Method::QueuePut = &any::<service::metrics::Method>() { } }
fn _1511() { if let service::metrics::Method::QueueTake = &any::<service::metrics::Method>() { } }
fn _1512() { if let service::metrics::Method::QueueStep = &any::<service::metrics::Method>() { } }
fn _1513() { if let service::metrics::Method::QueueRead = &any::<service::metrics::Method>() { } }
fn _1514() { if let service::metrics::Method::Lease = &any::<service::metrics::Method>() { } }
fn _1515() { if let service::metrics::Method::Feed = &any::<service::metrics::Method>() { } }
fn _1516() { has!(service::metrics::Method: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + Copy); }
fn _1517() { let _: &&'static [service::metrics::Method] = &<service::metrics::Method>::ALL; }
fn _1518(a0: service::metrics::Method) { let _: &'static str = <service::metrics::Method>::label(a0); }
fn _1519(a0: &types::Request) { let _: service::metrics::Method = <service::metrics::Method>::of(a0); }
fn _1520() { let _: &&str = &service::metrics::PIPELINES; }
fn _1521() { let _: &[&str; 4] = &service::metrics::PROTOCOLS; }
fn _1522() { let _: &&str = &service::metrics::QUEUE_JOBS; }
fn _1523() { let _: &&str = &service::metrics::QUEUE_OLDEST; }
fn _1524() { let _: &&str = &service::metrics::REFUSED; }
fn _1525() { let _: &&str = &service::metrics::SECONDS; }
fn _1526() { let _: () = service::metrics::describe(); }
fn _1527(a0: service::EntryPoint, a1: types::Limits, a2: runtime::Clock) { let _: _ = service::services(a0, a1, a2); }
fn _1528() { let _: &types::Epoch = &any::<shard::Abandon>().epoch; }
fn _1529() { let _: &types::Epoch = &any::<shard::Abandon>().next; }
fn _1530() { has!(shard::Abandon: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + Copy); }
fn _1531(a0: shard::Abandon) { let _: wire::proto::internal::Abandon = <shard::Abandon>::to_log(a0); }
fn _1532() { let _: &types::Epoch = &any::<shard::Absorb>().epoch; }
fn _1533() { let _: &types::ShardId = &any::<shard::Absorb>().right; }
fn _1534() { let _: &types::Epoch = &any::<shard::Absorb>().sealed; }
fn _1535() { let _: &bytes::Bytes = &any::<shard::Absorb>().end; }
fn _1536() { let _: &u64 = &any::<shard::Absorb>().members_at; }
fn _1537() { has!(shard::Absorb: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _1538(a0: &shard::Absorb) { let _: wire::proto::internal::Absorb = <shard::Absorb>::to_log(a0); }
fn _1539() { let _: &u64 = &any::<shard::Checksum>().index; }
fn _1540() { let _: &u32 = &any::<shard::Checksum>().checksum; }
fn _1541() { let _: &u64 = &any::<shard::Checksum>().versions; }
fn _1542() { has!(shard::Checksum: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + Copy); }
fn _1543() { let _: &types::ReplicaId = &any::<shard::ChildReplica>().replica; }
fn _1544() { let _: &types::NodeId = &any::<shard::ChildReplica>().node; }
fn _1545() { let _: &types::Incarnation = &any::<shard::ChildReplica>().incarnation; }
fn _1546() { let _: &bool = &any::<shard::ChildReplica>().voter; }
fn _1547() { has!(shard::ChildReplica: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + Copy); }
fn _1548() { let _: &types::Epoch = &any::<shard::Command>().epoch; }
fn _1549() { let _: &types::Write = &any::<shard::Command>().write; }
fn _1550() { let _: &shard::WriteSettings = &any::<shard::Command>().settings; }
fn _1551() { let _: &Option<Box<shard::transactions::TransactionStep>> = &any::<shard::Command>().step; }
fn _1552() { let _: &Option<shard::ViewCommand> = &any::<shard::Command>().view; }
fn _1553() { let _: &Option<Box<shard::FeedCommand>> = &any::<shard::Command>().feed; }
fn _1554() { has!(shard::Command: Clone + std::cmp::Eq + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _1555(a0: types::Epoch, a1: types::Write) { let _: shard::Command = <shard::Command>::of(a0, a1); }
fn _1556(a0: shard::transactions::TransactionStep) { let _: shard::Command = <shard::Command>::of_step(a0); }
fn _1557(a0: &shard::Command) { let _: bytes::Bytes = <shard::Command>::encode(a0); }
fn _1558(a0: bytes::Bytes) { let _: types::Result<shard::Command> = <shard::Command>::decode(a0); }
fn _1559(a0: &shard::Command) { let _: u32 = <shard::Command>::fingerprint(a0); }
fn _1560() { let _: &types::ShardId = &any::<shard::CreatedReplica>().parent; }
fn _1561() { let _: &shard::Record = &any::<shard::CreatedReplica>().record; }
fn _1562() { has!(shard::CreatedReplica: Clone + std::fmt::Debug); }
fn _1563() { let _: &types::ShardId = &any::<shard::Departure>().shard; }
fn _1564() { let _: &types::ShardId = &any::<shard::Departure>().carrier; }
fn _1565() { has!(shard::Departure: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _1566(a0: &dyn storage::Reader) { let _: storage::Result<Vec<shard::Departure>> = <shard::Departure>::load_all(a0); }
fn _1567(a0: &shard::Departure, a1: &dyn storage::Engine, a2: &shard::Home) { let _: types::Result<Option<shard::Record>> = <shard::Departure>::create_replica(a0, a1, a2); }
fn _1568(a0: &shard::Departure, a1: &dyn storage::Engine) { let _: storage::Result<()> = <shard::Departure>::erase(a0, a1); }
fn _1569() { let _: &usize = &shard::EVENTS_MAX; }
fn _1570() { let _: &types::Epoch = &any::<shard::Exchange>().epoch; }
fn _1571() { let _: &types::Epoch = &any::<shard::Exchange>().sealed; }
fn _1572() { let _: &u64 = &any::<shard::Exchange>().members_at; }
fn _1573() { let _: &Vec<types::ShardId> = &any::<shard::Exchange>().joining; }
fn _1574() { let _: &Vec<shard::Leaver> = &any::<shard::Exchange>().leaving; }
fn _1575() { has!(shard::Exchange: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _1576(a0: &shard::Exchange) { let _: wire::proto::internal::Exchange = <shard::Exchange>::to_log(a0); }
fn _1577() { if let shard::FeedCommand::Claim { link: f0, token: f1, revision: f2, .. } = &any::<shard::FeedCommand>() { let _: &types::LinkId = f0; let _: &u64 = f1; let _: &types::Timestamp = f2; } }
fn _1578() { if let shard::FeedCommand::Feed(f0, ..) = &any::<shard::FeedCommand>() { let _: &types::Feed = f0; } }
fn _1579() { has!(shard::FeedCommand: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _1580() { has!(shard::Feeds: Clone + std::cmp::Eq + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _1581(a0: &shard::Feeds) { let _: Option<types::LinkId> = <shard::Feeds>::link(a0); }
fn _1582(a0: &shard::Feeds) { let _: Option<types::Timestamp> = <shard::Feeds>::mark(a0); }
fn _1583(a0: &shard::Feeds, a1: &bytes::Bytes, a2: &bytes::Bytes) { let _: Vec<types::FedRange> = <shard::Feeds>::ranges(a0, a1, a2); }
fn _1584() { let _: &bytes::Bytes = &any::<shard::FollowRequest>().start; }
fn _1585() { let _: &bytes::Bytes = &any::<shard::FollowRequest>().end; }
fn _1586() { let _: &types::Position = &any::<shard::FollowRequest>().position; }
fn _1587() { let _: &bool = &any::<shard::FollowRequest>().with_replaced; }
fn _1588() { let _: &storage::changes::PageLimits = &any::<shard::FollowRequest>().limits; }
fn _1589() { let _: &Option<types::Timestamp> = &any::<shard::FollowRequest>().until; }
fn _1590() { let _: &bool = &any::<shard::FollowRequest>().with_progress; }
fn _1591() { has!(shard::FollowRequest: Clone + std::fmt::Debug); }
fn _1592() { let _: &types::NodeId = &any::<shard::Home>().node; }
fn _1593() { let _: &types::Incarnation = &any::<shard::Home>().incarnation; }
fn _1594() { let _: &_ = &any::<shard::Home>().news; }
fn _1595() { has!(shard::Home: Clone + std::fmt::Debug); }
fn _1596() { has!(shard::KeySample: Clone + Default + std::fmt::Debug); }
fn _1597(a0: &mut shard::KeySample, a1: &[u8], a2: u64) { let _: () = <shard::KeySample>::record(a0, a1, a2); }
fn _1598(a0: &mut shard::KeySample) { let _: Vec<(bytes::Bytes, u64)> = <shard::KeySample>::take(a0); }
fn _1599() { let _: &types::ShardId = &any::<shard::Leaver>().shard; }
fn _1600() { let _: &u32 = &any::<shard::Leaver>().generation; }
fn _1601() { let _: &Vec<shard::ChildReplica> = &any::<shard::Leaver>().replicas; }
fn _1602() { has!(shard::Leaver: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _1603() { has!(shard::Load: Default); }
fn _1604(a0: &shard::Load, a1: &bytes::Bytes) { let _: () = <shard::Load>::count(a0, a1); }
fn _1605(a0: &shard::Load) { let _: u64 = <shard::Load>::requests(a0); }
fn _1606(a0: &shard::Load) { let _: u64 = <shard::Load>::written(a0); }
fn _1607(a0: &shard::Load) { let _: u64 = <shard::Load>::bytes(a0); }
fn _1608(a0: &shard::Load) { let _: Vec<(bytes::Bytes, u64)> = <shard::Load>::take_sample(a0); }
fn _1609() { let _: &bytes::Bytes = &any::<shard::PageRequest>().start; }
fn _1610() { let _: &bytes::Bytes = &any::<shard::PageRequest>().end; }
fn _1611() { let _: &bool = &any::<shard::PageRequest>().reverse; }
fn _1612() { let _: &bool = &any::<shard::PageRequest>().count_only; }
fn _1613() { let _: &usize = &any::<shard::PageRequest>().rows_max; }
fn _1614() { let _: &usize = &any::<shard::PageRequest>().bytes_max; }
fn _1615() { let _: &types::ReadLevel = &any::<shard::PageRequest>().level; }
fn _1616() { has!(shard::PageRequest: Clone + std::fmt::Debug); }
fn _1617() { let _: &Vec<u8> = &any::<shard::PieceBounds>().from; }
fn _1618() { let _: &Option<Vec<u8>> = &any::<shard::PieceBounds>().until; }
fn _1619() { let _: &usize = &any::<shard::PieceBounds>().weight_max; }
fn _1620() { has!(shard::PieceBounds: Clone + std::fmt::Debug); }
fn _1621(a0: &[u8], a1: &[u8]) { let _: usize = <shard::PieceBounds>::weight_of(a0, a1); }
fn _1622() { let _: &shard::Checksum = &any::<shard::PieceSum>().sum; }
fn _1623() { let _: &Option<Vec<u8>> = &any::<shard::PieceSum>().stopped_at; }
fn _1624() { has!(shard::PieceSum: Clone + std::fmt::Debug); }
fn _1625() { let _: &types::ShardId = &any::<shard::Record>().shard; }
fn _1626() { let _: &types::ReplicaId = &any::<shard::Record>().replica; }
fn _1627() { let _: &types::TableId = &any::<shard::Record>().table; }
fn _1628() { let _: &bytes::Bytes = &any::<shard::Record>().start; }
fn _1629() { let _: &bytes::Bytes = &any::<shard::Record>().end; }
fn _1630() { let _: &types::Epoch = &any::<shard::Record>().epoch; }
fn _1631() { let _: &u32 = &any::<shard::Record>().generation; }
fn _1632() { let _: &bool = &any::<shard::Record>().tombstone; }
fn _1633() { has!(shard::Record: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _1634(a0: &types::ShardDescriptor, a1: types::ReplicaId) { let _: shard::Record = <shard::Record>::of(a0, a1); }
fn _1635(a0: &dyn storage::Reader, a1: types::ShardId) { let _: types::Result<Option<shard::Record>> = <shard::Record>::load(a0, a1); }
fn _1636(a0: &dyn storage::Reader) { let _: types::Result<Vec<shard::Record>> = <shard::Record>::load_all(a0); }
fn _1637(a0: &shard::Record, a1: &dyn storage::Engine) { let _: types::Result<()> = <shard::Record>::store(a0, a1); }
fn _1638(a0: &shard::Record, a1: &mut storage::Batch) { let _: () = <shard::Record>::put(a0, a1); }
fn _1639(a0: &shard::Record, a1: &mut storage::Batch) { let _: () = <shard::Record>::entomb(a0, a1); }
fn _1640(a0: &shard::Record, a1: &dyn storage::Engine) { let _: storage::Result<bool> = <shard::Record>::remove_traces(a0, a1); }
fn _1641(a0: &shard::Record, a1: &dyn storage::Engine, a2: &bytes::Bytes, a3: &bytes::Bytes) { let _: storage::Result<()> = <shard::Record>::destroy(a0, a1, a2, a3); }
fn _1642() { has!(shard::Registry: Default); }
fn _1643(a0: &shard::Registry, a1: types::ShardId) { let _: Option<std::sync::Arc<shard::Shard>> = <shard::Registry>::get(a0, a1); }
fn _1644(a0: &shard::Registry) { let _: Vec<std::sync::Arc<shard::Shard>> = <shard::Registry>::all(a0); }
fn _1645(a0: &shard::Registry) { let _: Vec<std::sync::Arc<shard::Shard>> = <shard::Registry>::groups(a0); }
fn _1646(a0: &shard::Registry) { let _: Vec<std::sync::Arc<shard::Shard>> = <shard::Registry>::of_tables(a0); }
fn _1647(a0: &shard::Registry, a1: &[std::sync::Arc<shard::Shard>]) { let _: () = <shard::Registry>::update_guests(a0, a1); }
fn _1648(a0: &shard::Registry, a1: std::sync::Arc<shard::Shard>) { let _: () = <shard::Registry>::insert(a0, a1); }
fn _1649(a0: &shard::Registry, a1: types::ShardId) { let _: () = <shard::Registry>::remove(a0, a1); }
async fn _1650(a0: &shard::Registry, a1: types::ShardId) { let _: std::sync::Arc<shard::Shard> = <shard::Registry>::wait_for(a0, a1).await; }
fn _1651() { let _: &types::Timestamp = &any::<shard::Repair>().seen; }
fn _1652() { let _: &Vec<(bytes::Bytes, Option<bytes::Bytes>)> = &any::<shard::Repair>().rows; }
fn _1653() { has!(shard::Repair: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _1654() { if let shard::ReplicaEvent::Born(f0, ..) = &any::<shard::ReplicaEvent>() { let _: &shard::CreatedReplica = f0; } }
fn _1655() { if let shard::ReplicaEvent::Absorbed(f0, ..) = &any::<shard::ReplicaEvent>() { let _: &types::ShardId = f0; } }
fn _1656() { if let shard::ReplicaEvent::Guests = &any::<shard::ReplicaEvent>() { } }
fn _1657() { has!(shard::ReplicaEvent: Clone + std::fmt::Debug); }
fn _1658() { let _: &(bytes::Bytes, bytes::Bytes) = &any::<shard::Reset>().view; }
fn _1659() { let _: &(bytes::Bytes, bytes::Bytes) = &any::<shard::Reset>().source; }
fn _1660() { let _: &types::Position = &any::<shard::Reset>().expected; }
fn _1661() { has!(shard::Reset: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _1662() { let _: &usize = &shard::SAMPLE_MAX; }
fn _1663() { let _: &types::Epoch = &any::<shard::Seal>().epoch; }
fn _1664() { let _: &types::Epoch = &any::<shard::Seal>().sealed; }
fn _1665() { let _: &types::ShardId = &any::<shard::Seal>().into; }
fn _1666() { let _: &u64 = &any::<shard::Seal>().members_at; }
fn _1667() { has!(shard::Seal: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + Copy); }
fn _1668(a0: shard::Seal) { let _: wire::proto::internal::Seal = <shard::Seal>::to_log(a0); }
fn _1669<T>() { let _: &T = &any::<shard::Served<T>>().body; }
fn _1670<T>() { let _: &types::Role = &any::<shard::Served<T>>().role; }
fn _1671<T>() { let _: &types::Timestamp = &any::<shard::Served<T>>().as_of; }
fn _1672<T>() { let _: &Option<std::time::Duration> = &any::<shard::Served<T>>().age; }
fn _1673<T>() { let _: &types::Epoch = &any::<shard::Served<T>>().epoch; }
fn _1674<T>() { let _: &shard::SourceProof = &any::<shard::Served<T>>().source; }
fn _1675() { has!(shard::Shard: Send + Sync); }
async fn _1676(a0: &shard::Shard, a1: types::Epoch, a2: shard::FollowRequest, a3: tokio::time::Instant) { let _: types::Result<shard::Served<shard::ShardChanges>> = <shard::Shard>::changes(a0, a1, a2, a3).await; }
fn _1677(a0: &shard::Shard, a1: types::Timestamp) { let _: () = <shard::Shard>::hold_recent_changes(a0, a1); }
fn _1678(a0: &shard::Shard, a1: std::time::Duration) { let _: bool = <shard::Shard>::keeps_up(a0, a1); }
async fn _1679(a0: &shard::Shard, a1: u64, a2: shard::PieceBounds, a3: tokio::time::Instant) { let _: types::Result<(shard::PieceSum, std::time::Duration)> = <shard::Shard>::piece_checksum(a0, a1, a2, a3).await; }
async fn _1680(a0: &shard::Shard, a1: u64, a2: tokio::time::Instant) { let _: types::Result<()> = <shard::Shard>::skip_checksum(a0, a1, a2).await; }
fn _1681(a0: &shard::Shard, a1: bool) { let _: () = <shard::Shard>::set_damaged(a0, a1); }
fn _1682(a0: &shard::Shard) { let _: bool = <shard::Shard>::is_damaged(a0); }
async fn _1683(a0: &shard::Shard, a1: tokio::time::Instant) { let _: types::Result<types::Timestamp> = <shard::Shard>::keep_expired(a0, a1).await; }
async fn _1684(a0: &shard::Shard, a1: types::Epoch, a2: shard::PageRequest, a3: tokio::time::Instant) { let _: types::Result<shard::Served<shard::ShardPage>> = <shard::Shard>::scan_stored(a0, a1, a2, a3).await; }
fn _1685(a0: &shard::Shard) { let _: Option<(types::LinkId, types::Timestamp)> = <shard::Shard>::claimant(a0); }
async fn _1686(a0: &shard::Shard, a1: types::Epoch, a2: &types::Claim, a3: types::Timestamp, a4: tokio::time::Instant) { let _: types::Result<shard::Served<Vec<types::FedRange>>> = <shard::Shard>::claim(a0, a1, a2, a3, a4).await; }
async fn _1687(a0: &shard::Shard, a1: types::Epoch, a2: types::Feed, a3: tokio::time::Instant) { let _: types::Result<shard::Served<types::Fed>> = <shard::Shard>::feed(a0, a1, a2, a3).await; }
fn _1688(a0: &shard::Shard, a1: impl std::ops::Fn(types::ShardId) -> bool) { let _: types::Result<()> = <shard::Shard>::remove_guests(a0, a1); }
async fn _1689(a0: &shard::Shard, a1: tokio::time::Instant) { let _: types::Result<()> = <shard::Shard>::retire(a0, a1).await; }
fn _1690(a0: &shard::Shard, a1: types::ShardId, a2: types::TableId) { let _: Option<u64> = <shard::Shard>::last_joint(a0, a1, a2); }
fn _1691(a0: &shard::Shard) { let _: Option<types::ShardId> = <shard::Shard>::carrier(a0); }
fn _1692(a0: &shard::Shard) { let _: bool = <shard::Shard>::is_carrier(a0); }
fn _1693(a0: &shard::Shard) { let _: Option<u32> = <shard::Shard>::generation(a0); }
fn _1694(a0: &shard::Shard) { let _: types::ShardId = <shard::Shard>::id(a0); }
fn _1695(a0: &shard::Shard) { let _: types::ReplicaId = <shard::Shard>::replica(a0); }
fn _1696(a0: &shard::Shard) { let _: &shard::Load = <shard::Shard>::load(a0); }
fn _1697(a0: &shard::Shard) { let _: u64 = <shard::Shard>::confirmations(a0); }
fn _1698(a0: &shard::Shard) { let _: &raft::Group = <shard::Shard>::group(a0); }
fn _1699(a0: &shard::Shard, a1: types::ReplicaId, a2: types::ReplicaId, a3: raft::Kind, a4: bytes::Bytes) { let _: () = <shard::Shard>::receive(a0, a1, a2, a3, a4, any()); }
fn _1700(a0: &shard::Shard) { let _: std::sync::Arc<shard::State> = <shard::Shard>::state(a0); }
fn _1701(a0: &shard::Shard) { let _: types::Epoch = <shard::Shard>::epoch(a0); }
fn _1702(a0: &shard::Shard) { let _: &std::sync::Arc<dyn storage::Engine> = <shard::Shard>::engine(a0); }
fn _1703(a0: &shard::Shard) { let _: _ = <shard::Shard>::applied(a0); }
fn _1704(a0: &shard::Shard) { let _: &_ = <shard::Shard>::awaited(a0); }
fn _1705(a0: &shard::Shard, a1: u64) { let _: () = <shard::Shard>::set_history_ms(a0, a1); }
fn _1706(a0: &shard::Shard) { let _: bool = <shard::Shard>::is_leader(a0); }
fn _1707(a0: &shard::Shard) { let _: Option<(types::ReplicaId, types::NodeId)> = <shard::Shard>::leader(a0); }
fn _1708(a0: &shard::Shard, a1: types::Rank) { let _: types::Result<()> = <shard::Shard>::admit(a0, a1); }
async fn _1709(a0: &shard::Shard, a1: types::Epoch, a2: types::Write, a3: tokio::time::Instant) { let _: types::Result<shard::Served<types::Outcome>> = <shard::Shard>::write(a0, a1, a2, a3).await; }
async fn _1710(a0: &shard::Shard, a1: &mut shard::Command, a2: tokio::time::Instant) { let _: types::Result<shard::Served<types::Outcome>> = <shard::Shard>::commit(a0, a1, a2).await; }
async fn _1711(a0: &shard::Shard, a1: tokio::time::Instant) { let _: types::Result<()> = <shard::Shard>::commit_empty(a0, a1).await; }
async fn _1712(a0: &shard::Shard, a1: types::Epoch, a2: shard::ViewCommand, a3: tokio::time::Instant) { let _: types::Result<types::Outcome> = <shard::Shard>::apply_to_view(a0, a1, a2, a3).await; }
async fn _1713(a0: &shard::Shard, a1: &shard::Split, a2: tokio::time::Instant) { let _: types::Result<()> = <shard::Shard>::split(a0, a1, a2).await; }
async fn _1714(a0: &shard::Shard, a1: shard::Seal, a2: tokio::time::Instant) { let _: types::Result<()> = <shard::Shard>::seal(a0, a1, a2).await; }
async fn _1715(a0: &shard::Shard, a1: &shard::Absorb, a2: tokio::time::Instant) { let _: types::Result<()> = <shard::Shard>::absorb(a0, a1, a2).await; }
async fn _1716(a0: &shard::Shard, a1: shard::Abandon, a2: tokio::time::Instant) { let _: types::Result<()> = <shard::Shard>::abandon(a0, a1, a2).await; }
async fn _1717(a0: &shard::Shard, a1: &shard::Exchange, a2: tokio::time::Instant) { let _: types::Result<()> = <shard::Shard>::exchange(a0, a1, a2).await; }
fn _1718(a0: &shard::Shard) { let _: bool = <shard::Shard>::has_log_of_the_past(a0); }
async fn _1719(a0: &shard::Shard) { let _: () = <shard::Shard>::forget_the_past(a0).await; }
async fn _1720(a0: &shard::Shard, a1: u64, a2: tokio::time::Instant) { let _: types::Result<()> = <shard::Shard>::note_checksum(a0, a1, a2).await; }
async fn _1721(a0: &shard::Shard, a1: u64, a2: tokio::time::Instant) { let _: types::Result<shard::Checksum> = <shard::Shard>::checksum(a0, a1, a2).await; }
async fn _1722(a0: &shard::Shard) { let _: () = <shard::Shard>::stop(a0).await; }
fn _1723(a0: &shard::Shard) { let _: bool = <shard::Shard>::has_ended(a0); }
async fn _1724(a0: &shard::Shard) { let _: types::Result<Option<bytes::Bytes>> = <shard::Shard>::middle(a0).await; }
fn _1725(a0: &shard::Shard, a1: types::Epoch, a2: &bytes::Bytes) { let _: Option<shard::Served<Option<types::Versioned>>> = <shard::Shard>::read_cached(a0, a1, a2); }
async fn _1726(a0: &shard::Shard, a1: usize, a2: tokio::time::Instant) { let _: types::Result<()> = <shard::Shard>::catch_up_for(a0, a1, a2).await; }
fn _1727(a0: &shard::Shard, a1: &shard::Shard) { let _: bool = <shard::Shard>::shares_group_with(a0, a1); }
fn _1728(a0: &shard::Shard) { let _: bool = <shard::Shard>::is_sealed(a0); }
async fn _1729(a0: &shard::Shard, a1: &[bytes::Bytes], a2: impl std::ops::Fn(usize) -> types::Result<()>) { let _: types::Result<shard::Served<Vec<Option<types::Versioned>>>> = <shard::Shard>::read_sealed(a0, a1, a2).await; }
async fn _1730(a0: &shard::Shard, a1: shard::PageRequest) { let _: types::Result<shard::Served<shard::ShardPage>> = <shard::Shard>::scan_sealed(a0, a1).await; }
async fn _1731(a0: &shard::Shard, a1: types::Epoch, a2: &[bytes::Bytes], a3: types::ReadLevel, a4: tokio::time::Instant) { let _: types::Result<shard::Served<Vec<Option<types::Versioned>>>> = <shard::Shard>::read(a0, a1, a2, a3, a4).await; }
async fn _1732(a0: &shard::Shard, a1: types::Epoch, a2: &[bytes::Bytes], a3: types::ReadLevel, a4: tokio::time::Instant, a5: impl std::ops::Fn(usize) -> types::Result<()>) { let _: types::Result<shard::Served<Vec<Option<types::Versioned>>>> = <shard::Shard>::read_within(a0, a1, a2, a3, a4, a5).await; }
async fn _1733(a0: &shard::Shard, a1: types::Epoch, a2: shard::PageRequest, a3: tokio::time::Instant) { let _: types::Result<shard::Served<shard::ShardPage>> = <shard::Shard>::scan(a0, a1, a2, a3).await; }
async fn _1734(a0: &shard::Shard, a1: types::Epoch, a2: bytes::Bytes, a3: types::Timestamp, a4: (usize, usize), a5: tokio::time::Instant) { let _: types::Result<shard::Served<Vec<storage::mvcc::Version>>> = <shard::Shard>::history(a0, a1, a2, a3, a4, a5).await; }
async fn _1735(a0: &shard::Shard, a1: tokio::time::Instant) { let _: types::Result<()> = <shard::Shard>::confirm(a0, a1).await; }
async fn _1736(a0: &shard::Shard, a1: tokio::time::Instant, a2: bool) { let _: types::Result<()> = <shard::Shard>::catch_up(a0, a1, a2).await; }
async fn _1737(a0: &shard::Shard, a1: types::Timestamp, a2: tokio::time::Instant) { let _: types::Result<()> = <shard::Shard>::pass(a0, a1, a2).await; }
async fn _1738(a0: shard::ShardOptions, a1: std::sync::Arc<dyn storage::Engine>, a2: storage::LogWriter, a3: std::sync::Arc<dyn raft::Transport>) { let _: Result<std::sync::Arc<shard::Shard>, raft::GroupError> = <shard::Shard>::start(a0, a1, a2, a3).await; }
fn _1739(a0: &shard::Shard, a1: impl std::ops::Fn(types::ShardId) -> Option<std::sync::Arc<shard::Shard>>) { let _: Vec<std::sync::Arc<shard::Shard>> = <shard::Shard>::new_guests(a0, a1); }
fn _1740(a0: &std::sync::Arc<shard::Shard>, a1: bytes::Bytes) { let _: types::Result<shard::transactions::Coordinating> = <shard::Shard>::coordinate(a0, a1); }
fn _1741(a0: &shard::Shard, a1: &shard::transactions::Attempt) { let _: bool = <shard::Shard>::coordinates(a0, a1); }
fn _1742(a0: &shard::Shard, a1: shard::transactions::Attempt) { let _: () = <shard::Shard>::note_delivered(a0, a1); }
fn _1743(a0: &shard::Shard) { let _: std::collections::BTreeSet<shard::transactions::Attempt> = <shard::Shard>::delivered(a0); }
fn _1744(a0: &shard::Shard) { let _: bool = <shard::Shard>::owes_decisions(a0); }
async fn _1745(a0: &shard::Shard, a1: &shard::Command) { let _: Option<types::Result<types::Outcome>> = <shard::Shard>::first_answer(a0, a1).await; }
async fn _1746(a0: &shard::Shard, a1: shard::Command, a2: tokio::time::Instant) { let _: types::Result<types::Outcome> = <shard::Shard>::transact(a0, a1, a2).await; }
async fn _1747(a0: &shard::Shard, a1: tokio::time::Instant) { let _: types::Result<()> = <shard::Shard>::await_transactions(a0, a1).await; }
async fn _1748(a0: &shard::Shard, a1: &types::Write, a2: Option<types::Timestamp>, a3: tokio::time::Instant) { let _: types::Result<()> = <shard::Shard>::await_unlocked(a0, a1, a2, a3).await; }
fn _1749(a0: &shard::Shard, a1: types::TableId, a2: types::Timestamp) { let _: () = <shard::Shard>::pin_history(a0, a1, a2); }
async fn _1750(a0: &shard::Shard, a1: Option<types::Timestamp>, a2: tokio::time::Instant) { let _: () = <shard::Shard>::maintain(a0, a1, a2).await; }
async fn _1751(a0: &shard::Shard, a1: types::Timestamp, a2: Option<types::Timestamp>, a3: tokio::time::Instant) { let _: () = <shard::Shard>::maintain_up_to(a0, a1, a2, a3).await; }
fn _1752() { let _: &Vec<storage::changes::ChangedVersion> = &any::<shard::ShardChanges>().changes; }
fn _1753() { let _: &types::Position = &any::<shard::ShardChanges>().position; }
fn _1754() { has!(shard::ShardChanges: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _1755() { let _: &types::ShardId = &any::<shard::ShardOptions>().shard; }
fn _1756() { let _: &types::ReplicaId = &any::<shard::ShardOptions>().replica; }
fn _1757() { let _: &u32 = &any::<shard::ShardOptions>().generation; }
fn _1758() { let _: &shard::Home = &any::<shard::ShardOptions>().home; }
fn _1759() { let _: &shard::State = &any::<shard::ShardOptions>().fresh; }
fn _1760() { let _: &raft::Timers = &any::<shard::ShardOptions>().timers; }
fn _1761() { let _: &raft::LogBounds = &any::<shard::ShardOptions>().log; }
fn _1762() { let _: &u64 = &any::<shard::ShardOptions>().history_ms; }
fn _1763() { let _: &runtime::Clock = &any::<shard::ShardOptions>().clock; }
fn _1764() { has!(shard::ShardOptions: Clone + std::fmt::Debug); }
fn _1765() { let _: &Vec<(bytes::Bytes, storage::mvcc::Version)> = &any::<shard::ShardPage>().rows; }
fn _1766() { let _: &u64 = &any::<shard::ShardPage>().count; }
fn _1767() { let _: &Option<bytes::Bytes> = &any::<shard::ShardPage>().next; }
fn _1768() { has!(shard::ShardPage: Clone + Default + std::fmt::Debug); }
fn _1769() { if let shard::SourceProof::None = &any::<shard::SourceProof>() { } }
fn _1770() { if let shard::SourceProof::Mark(f0, ..) = &any::<shard::SourceProof>() { let _: &types::Timestamp = f0; } }
fn _1771() { if let shard::SourceProof::Time(f0, ..) = &any::<shard::SourceProof>() { let _: &tokio::time::Instant = f0; } }
fn _1772() { has!(shard::SourceProof: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + Copy); }
fn _1773() { let _: &types::Epoch = &any::<shard::Split>().epoch; }
fn _1774() { let _: &bytes::Bytes = &any::<shard::Split>().at; }
fn _1775() { let _: &types::ShardId = &any::<shard::Split>().child; }
fn _1776() { let _: &u64 = &any::<shard::Split>().members_at; }
fn _1777() { let _: &Vec<shard::ChildReplica> = &any::<shard::Split>().replicas; }
fn _1778() { has!(shard::Split: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _1779(a0: &shard::Split) { let _: wire::proto::internal::Split = <shard::Split>::to_log(a0); }
fn _1780() { let _: &types::TableId = &any::<shard::State>().table; }
fn _1781() { let _: &bytes::Bytes = &any::<shard::State>().start; }
fn _1782() { let _: &bytes::Bytes = &any::<shard::State>().end; }
fn _1783() { let _: &types::Epoch = &any::<shard::State>().epoch; }
fn _1784() { let _: &types::Timestamp = &any::<shard::State>().last_timestamp; }
fn _1785() { let _: &types::Timestamp = &any::<shard::State>().horizon; }
fn _1786() { let _: &u64 = &any::<shard::State>().requests_from_ms; }
fn _1787() { let _: &u64 = &any::<shard::State>().issued_max_ms; }
fn _1788() { let _: &types::Timestamp = &any::<shard::State>().carried_until; }
fn _1789() { let _: &u64 = &any::<shard::State>().divided_at; }
fn _1790() { let _: &Option<types::ShardId> = &any::<shard::State>().sealed_for; }
fn _1791() { let _: &Vec<types::ShardId> = &any::<shard::State>().absorbed; }
fn _1792() { let _: &_ = &any::<shard::State>().written; }
fn _1793() { let _: &_ = &any::<shard::State>().trimmed; }
fn _1794() { let _: &Option<types::Timestamp> = &any::<shard::State>().keeps_expired_after; }
fn _1795() { let _: &keyspace::Watermarks = &any::<shard::State>().watermarks; }
fn _1796() { let _: &shard::Feeds = &any::<shard::State>().feeds; }
fn _1797() { let _: &shard::transactions::Pending = &any::<shard::State>().pending; }
fn _1798() { let _: &u64 = &any::<shard::State>().joint_at; }
fn _1799() { let _: &Option<bytes::Bytes> = &any::<shard::State>().mark; }
fn _1800() { has!(shard::State: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _1801(a0: &dyn storage::Reader, a1: types::ShardId) { let _: storage::Result<Option<shard::State>> = <shard::State>::load(a0, a1); }
fn _1802(a0: types::TableId, a1: bytes::Bytes, a2: bytes::Bytes, a3: types::Epoch) { let _: shard::State = <shard::State>::fresh(a0, a1, a2, a3); }
fn _1803(a0: &shard::State, a1: &[u8]) { let _: bool = <shard::State>::owns(a0, a1); }
fn _1804(a0: &shard::State, a1: &[u8], a2: &[u8]) { let _: bool = <shard::State>::owns_all(a0, a1, a2); }
fn _1805(a0: &shard::State) { let _: types::Timestamp = <shard::State>::resolved(a0); }
fn _1806(a0: &shard::State, a1: &bytes::Bytes, a2: &bytes::Bytes) { let _: types::Timestamp = <shard::State>::resolved_within(a0, a1, a2); }
fn _1807(a0: shard::State, a1: &dyn storage::Reader) { let _: storage::Result<shard::State> = <shard::State>::with_pending(a0, a1); }
fn _1808(a0: &mut shard::State, a1: types::Timestamp) { let _: () = <shard::State>::raise_horizon(a0, a1); }
fn _1809(a0: &mut shard::State, a1: shard::State) { let _: () = <shard::State>::take_past(a0, a1); }
fn _1810(a0: &mut shard::State, a1: &bytes::Bytes) { let _: (_, keyspace::Watermarks) = <shard::State>::split_past(a0, a1); }
fn _1811(a0: &shard::State) { let _: bytes::Bytes = <shard::State>::encode(a0); }
fn _1812(a0: bytes::Bytes) { let _: types::Result<shard::State> = <shard::State>::decode(a0); }
fn _1813() { has!(shard::Summary: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _1814(a0: bytes::Bytes) { let _: types::Result<shard::Summary> = <shard::Summary>::decode(a0); }
fn _1815(a0: &shard::Summary) { let _: _ = <shard::Summary>::states(a0); }
fn _1816(a0: &shard::Summary, a1: &dyn storage::Reader) { let _: storage::Result<bool> = <shard::Summary>::concerns_others(a0, a1); }
fn _1817() { let _: &shard::Record = &any::<shard::Survivor>().record; }
fn _1818() { let _: &Option<shard::State> = &any::<shard::Survivor>().state; }
fn _1819() { let _: &shard::State = &any::<shard::Survivor>().end; }
fn _1820() { let _: &raft::StoppedReplica = &any::<shard::Survivor>().log; }
fn _1821() { let _: &Vec<(types::Timestamp, types::Write)> = &any::<shard::Survivor>().writes; }
fn _1822() { has!(shard::Survivor: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _1823(a0: &shard::Survivor, a1: types::ReplicaId, a2: &mut storage::Batch) { let _: () = <shard::Survivor>::begin_anew(a0, a1, a2); }
fn _1824(a0: &dyn storage::Reader) { let _: types::Result<Vec<shard::Survivor>> = <shard::Survivor>::load_all(a0); }
fn _1825(a0: &shard::Survivor) { let _: types::Timestamp = <shard::Survivor>::newest(a0); }
fn _1826(a0: &shard::Survivor, a1: types::ReplicaId, a2: types::NodeId, a3: types::Timestamp, a4: bool, a5: &mut storage::Batch) { let _: () = <shard::Survivor>::take_over(a0, a1, a2, a3, a4, a5); }
fn _1827(a0: &shard::Survivor, a1: types::ReplicaId, a2: &mut storage::Batch) { let _: () = <shard::Survivor>::reset(a0, a1, a2); }
fn _1828() { if let shard::ViewCommand::Update(f0, ..) = &any::<shard::ViewCommand>() { let _: &shard::ViewUpdate = f0; } }
fn _1829() { if let shard::ViewCommand::Repair(f0, ..) = &any::<shard::ViewCommand>() { let _: &shard::Repair = f0; } }
fn _1830() { if let shard::ViewCommand::Reset(f0, ..) = &any::<shard::ViewCommand>() { let _: &shard::Reset = f0; } }
fn _1831() { has!(shard::ViewCommand: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _1832(a0: &shard::ViewCommand) { let _: wire::proto::internal::Upkeep = <shard::ViewCommand>::to_log(a0); }
fn _1833(a0: wire::proto::internal::Upkeep) { let _: types::Result<shard::ViewCommand> = <shard::ViewCommand>::from_log(a0); }
fn _1834(a0: &shard::ViewCommand) { let _: bytes::Bytes = <shard::ViewCommand>::encode(a0); }
fn _1835(a0: bytes::Bytes) { let _: types::Result<shard::ViewCommand> = <shard::ViewCommand>::decode(a0); }
fn _1836(a0: &shard::ViewCommand) { let _: usize = <shard::ViewCommand>::bytes(a0); }
fn _1837(a0: &shard::ViewCommand, a1: &shard::State) { let _: bool = <shard::ViewCommand>::lies_within(a0, a1); }
fn _1838() { let _: &(bytes::Bytes, bytes::Bytes) = &any::<shard::ViewUpdate>().view; }
fn _1839() { let _: &(bytes::Bytes, bytes::Bytes) = &any::<shard::ViewUpdate>().source; }
fn _1840() { let _: &types::Position = &any::<shard::ViewUpdate>().from; }
fn _1841() { let _: &types::Position = &any::<shard::ViewUpdate>().to; }
fn _1842() { let _: &Vec<bytes::Bytes> = &any::<shard::ViewUpdate>().effects; }
fn _1843() { has!(shard::ViewUpdate: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _1844() { let _: &usize = &any::<shard::WriteSettings>().value_bytes_max; }
fn _1845() { let _: &Vec<(types::TableId, u64)> = &any::<shard::WriteSettings>().default_ttls; }
fn _1846() { let _: &Option<types::Timestamp> = &any::<shard::WriteSettings>().unfed_at; }
fn _1847() { has!(shard::WriteSettings: Clone + std::cmp::Eq + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _1848() { let _: &&str = &shard::metrics::ABANDONED; }
fn _1849() { let _: &&str = &shard::metrics::CHANGE_SEARCHES; }
fn _1850() { let _: &&str = &shard::metrics::COMMANDS_APPLIED; }
fn _1851() { let _: &&str = &shard::metrics::GATE_READS; }
fn _1852() { let _: &&str = &shard::metrics::OVERLOADED; }
fn _1853() { let _: &&str = &shard::metrics::PROOFS_ASKED; }
fn _1854() { let _: &&str = &shard::metrics::PROPOSAL_COMMANDS; }
fn _1855() { let _: &&str = &shard::metrics::PROPOSAL_GUESTS; }
fn _1856() { let _: &&str = &shard::metrics::QUEUE_WAIT; }
fn _1857() { let _: &&str = &shard::metrics::READS_FROM_DISK; }
fn _1858() { let _: &&str = &shard::metrics::RECENT_CHANGES_BYTES; }
fn _1859() { let _: &&str = &shard::metrics::REPEATS; }
fn _1860() { let _: () = shard::metrics::describe(); }
fn _1861(a0: &dyn storage::Engine, a1: types::ShardId, a2: &[u8], a3: &[u8]) { let _: storage::Result<Option<types::ShardId>> = shard::other_owner(a0, a1, a2, a3); }
fn _1862(a0: types::Timestamp) { let _: u64 = shard::requests_from(a0); }
fn _1863(a0: &dyn storage::Engine) { let _: storage::Result<Vec<shard::Record>> = shard::survivors(a0); }
fn _1864() { let _: &bytes::Bytes = &any::<shard::transactions::Attempt>().anchor; }
fn _1865() { let _: &types::Timestamp = &any::<shard::transactions::Attempt>().begun; }
fn _1866() { let _: &u64 = &any::<shard::transactions::Attempt>().nonce; }
fn _1867() { has!(shard::transactions::Attempt: Clone + std::cmp::Eq + std::cmp::Ord + std::cmp::PartialEq + std::cmp::PartialOrd + Default + std::fmt::Debug); }
fn _1868() { let _: &u64 = &shard::transactions::CLOCKS_APART_MS; }
fn _1869() { let _: &shard::transactions::Attempt = &any::<shard::transactions::Coordinating>().attempt; }
fn _1870() { let _: &shard::transactions::Attempt = &any::<shard::transactions::Decide>().attempt; }
fn _1871() { let _: &types::Timestamp = &any::<shard::transactions::Decide>().since; }
fn _1872() { let _: &u32 = &any::<shard::transactions::Decide>().fingerprint; }
fn _1873() { let _: &shard::transactions::Places = &any::<shard::transactions::Decide>().places; }
fn _1874() { let _: &shard::transactions::Ballot = &any::<shard::transactions::Decide>().ballot; }
fn _1875() { let _: &Vec<bytes::Bytes> = &any::<shard::transactions::Decide>().locked; }
fn _1876() { let _: &Vec<shard::transactions::Attempt> = &any::<shard::transactions::Decide>().forget; }
fn _1877() { has!(shard::transactions::Decide: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _1878() { let _: &types::Outcome = &any::<shard::transactions::Decided>().outcome; }
fn _1879() { let _: &bool = &any::<shard::transactions::Decided>().is_committed; }
fn _1880() { has!(shard::transactions::Decided: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _1881(a0: types::Outcome) { let _: shard::transactions::Decided = <shard::transactions::Decided>::of(a0); }
fn _1882() { let _: &shard::transactions::Attempt = &any::<shard::transactions::Decision>().attempt; }
fn _1883() { let _: &types::Timestamp = &any::<shard::transactions::Decision>().version; }
fn _1884() { let _: &Vec<bytes::Bytes> = &any::<shard::transactions::Decision>().locked; }
fn _1885() { has!(shard::transactions::Decision: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _1886() { if let shard::transactions::Effect::Shared = &any::<shard::transactions::Effect>() { } }
fn _1887() { if let shard::transactions::Effect::Exclusive = &any::<shard::transactions::Effect>() { } }
fn _1888() { if let shard::transactions::Effect::Write { version: f0, has_new_ttl: f1, .. } = &any::<shard::transactions::Effect>() { let _: &storage::mvcc::Version = f0; let _: &bool = f1; } }
fn _1889() { has!(shard::transactions::Effect: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _1890() { let _: &shard::transactions::Attempt = &any::<shard::transactions::Lock>().attempt; }
fn _1891() { let _: &types::Timestamp = &any::<shard::transactions::Lock>().since; }
fn _1892() { let _: &types::Timestamp = &any::<shard::transactions::Lock>().prepared; }
fn _1893() { let _: &shard::transactions::Effect = &any::<shard::transactions::Lock>().effect; }
fn _1894() { has!(shard::transactions::Lock: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _1895(a0: &shard::transactions::Lock) { let _: bool = <shard::transactions::Lock>::writes(a0); }
fn _1896() { let _: &types::Timestamp = &any::<shard::transactions::Pending>().voided; }
fn _1897() { has!(shard::transactions::Pending: Clone + std::cmp::Eq + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _1898(a0: &shard::transactions::Pending) { let _: bool = <shard::transactions::Pending>::is_empty(a0); }
fn _1899(a0: &shard::transactions::Pending) { let _: bool = <shard::transactions::Pending>::has_locks(a0); }
fn _1900(a0: &shard::transactions::Pending) { let _: _ = <shard::transactions::Pending>::locks(a0); }
fn _1901(a0: &shard::transactions::Pending) { let _: _ = <shard::transactions::Pending>::decisions(a0); }
fn _1902(a0: &shard::transactions::Pending, a1: &shard::transactions::Attempt) { let _: Option<&shard::transactions::Decision> = <shard::transactions::Pending>::decision(a0, a1); }
fn _1903() { let _: &Vec<u32> = &any::<shard::transactions::Places>().indexes; }
fn _1904() { let _: &u32 = &any::<shard::transactions::Places>().conditions; }
fn _1905() { let _: &u32 = &any::<shard::transactions::Places>().operations; }
fn _1906() { has!(shard::transactions::Places: Clone + std::cmp::Eq + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _1907() { if let shard::transactions::TransactionStep::Joint { others: f0, now: f1, .. } = &any::<shard::transactions::TransactionStep>() { let _: &Vec<types::ShardId> = f0; let _: &types::Timestamp = f1; } }
fn _1908() { if let shard::transactions::TransactionStep::Prepare { attempt: f0, since: f1, .. } = &any::<shard::transactions::TransactionStep>() { let _: &shard::transactions::Attempt = f0; let _: &types::Timestamp = f1; } }
fn _1909() { if let shard::transactions::TransactionStep::Decide(f0, ..) = &any::<shard::transactions::TransactionStep>() { let _: &shard::transactions::Decide = f0; } }
fn _1910() { if let shard::transactions::TransactionStep::Finish { attempt: f0, version: f1, keys: f2, .. } = &any::<shard::transactions::TransactionStep>() { let _: &shard::transactions::Attempt = f0; let _: &Option<types::Timestamp> = f1; let _: &Vec<bytes::Bytes> = f2; } }
fn _1911() { if let shard::transactions::TransactionStep::Resolve(f0, ..) = &any::<shard::transactions::TransactionStep>() { let _: &shard::transactions::Attempt = f0; } }
fn _1912() { if let shard::transactions::TransactionStep::Forget(f0, ..) = &any::<shard::transactions::TransactionStep>() { let _: &Vec<shard::transactions::Attempt> = f0; } }
fn _1913() { has!(shard::transactions::TransactionStep: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _1914() { let _: &types::Result<types::Outcome> = &any::<shard::transactions::Vote>().verdict; }
fn _1915() { let _: &Option<u64> = &any::<shard::transactions::Vote>().valid_until_ms; }
fn _1916() { has!(shard::transactions::Vote: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _1917(a0: types::Result<types::Outcome>, a1: &shard::transactions::Places) { let _: types::Result<shard::transactions::Vote> = <shard::transactions::Vote>::of(a0, a1); }
fn _1918() { let _: shard::transactions::Ballot = <shard::transactions::Vote>::empty(); }
fn _1919(a0: shard::transactions::Vote, a1: shard::transactions::Vote) { let _: shard::transactions::Ballot = <shard::transactions::Vote>::and(a0, a1); }
fn _1920(a0: types::Timestamp, a1: types::Timestamp, a2: types::Timestamp) { let _: types::Result<()> = shard::transactions::check_clocks(a0, a1, a2); }
fn _1921(a0: bytes::Bytes) { let _: types::Result<types::Outcome> = shard::transactions::decode_answer(a0); }
fn _1922(a0: &types::Result<types::Outcome>) { let _: bytes::Bytes = shard::transactions::encode_answer(a0); }
fn _1923(a0: types::Result<types::Outcome>, a1: types::Result<types::Outcome>) { let _: types::Result<types::Outcome> = shard::transactions::first_failure(a0, a1); }
fn _1924(a0: &dyn storage::Engine) { let _: storage::Result<storage::Ranges> = shard::unowned(a0); }
fn _1925() { let _: &Vec<storage::Mutation> = &any::<storage::Batch>().changes; }
fn _1926() { has!(storage::Batch: Clone + std::cmp::Eq + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _1927() { let _: storage::Batch = <storage::Batch>::new(); }
fn _1928(a0: &mut storage::Batch, a1: storage::Family, a2: impl std::convert::Into<bytes::Bytes>, a3: impl std::convert::Into<bytes::Bytes>) { let _: () = <storage::Batch>::put(a0, a1, a2, a3); }
fn _1929(a0: &mut storage::Batch, a1: storage::Family, a2: impl std::convert::Into<bytes::Bytes>) { let _: () = <storage::Batch>::delete(a0, a1, a2); }
fn _1930(a0: &mut storage::Batch, a1: storage::Family, a2: impl std::convert::Into<bytes::Bytes>, a3: impl std::convert::Into<bytes::Bytes>) { let _: () = <storage::Batch>::delete_range(a0, a1, a2, a3); }
fn _1931(a0: &storage::Batch) { let _: bool = <storage::Batch>::is_empty(a0); }
fn _1932<This>(a0: &mut This) where This: storage::Cursor { let _: () = <This as storage::Cursor>::seek_first(a0); }
fn _1933<This>(a0: &mut This) where This: storage::Cursor { let _: () = <This as storage::Cursor>::seek_last(a0); }
fn _1934<This>(a0: &mut This, a1: &[u8]) where This: storage::Cursor { let _: () = <This as storage::Cursor>::seek(a0, a1); }
fn _1935<This>(a0: &mut This, a1: &[u8]) where This: storage::Cursor { let _: () = <This as storage::Cursor>::seek_back(a0, a1); }
fn _1936<This>(a0: &mut This) where This: storage::Cursor { let _: () = <This as storage::Cursor>::next(a0); }
fn _1937<This>(a0: &mut This) where This: storage::Cursor { let _: () = <This as storage::Cursor>::previous(a0); }
fn _1938<This>(a0: &This) where This: storage::Cursor { let _: Option<(&[u8], &[u8])> = <This as storage::Cursor>::entry(a0); }
fn _1939<This>(a0: &This) where This: storage::Cursor { let _: storage::Result<()> = <This as storage::Cursor>::status(a0); }
fn _1940<This>(a0: &This, a1: storage::Batch) where This: storage::Engine { let _: storage::Result<()> = <This as storage::Engine>::write(a0, a1); }
fn _1941<This>(a0: &This) where This: storage::Engine { let _: storage::Result<()> = <This as storage::Engine>::sync(a0); }
fn _1942<This>(a0: &This) where This: storage::Engine { let _: storage::Result<()> = <This as storage::Engine>::ensure_unbroken(a0); }
fn _1943<This>(a0: &This, a1: storage::Batch) where This: storage::Engine { let _: storage::Result<()> = <This as storage::Engine>::erase(a0, a1); }
fn _1944<This>(a0: &This, a1: &storage::Ranges, a2: bool) where This: storage::Engine { let _: storage::Result<bool> = <This as storage::Engine>::reclaim(a0, a1, a2); }
fn _1945<This>(a0: &This, a1: &[(bytes::Bytes, types::Timestamp)], a2: &mut dyn std::ops::FnMut(storage::Result<Option<storage::mvcc::Version>>) -> std::ops::ControlFlow<()>) where This: storage::Engine { let _: () = <This as storage::Engine>::newest_versions(a0, a1, a2); }
fn _1946<This>(a0: &This) where This: storage::Engine { let _: Option<&std::sync::Arc<storage::misses::Misses>> = <This as storage::Engine>::misses(a0); }
fn _1947<This>(a0: &This) where This: storage::Engine { let _: std::sync::Arc<dyn storage::Reader> = <This as storage::Engine>::snapshot(a0); }
fn _1948<This>(a0: &This, a1: &std::path::Path) where This: storage::Engine { let _: storage::Result<Box<dyn storage::TableWriter>> = <This as storage::Engine>::table_writer(a0, a1); }
fn _1949<This>(a0: &This, a1: &str, a2: &storage::Ranges, a3: &[std::path::PathBuf]) where This: storage::Engine { let _: storage::Result<()> = <This as storage::Engine>::install(a0, a1, a2, a3); }
fn _1950<This>(a0: &This) where This: storage::Engine { let _: &storage::Horizons = <This as storage::Engine>::horizons(a0); }
fn _1951<This>(a0: &This) where This: storage::Engine { let _: std::path::PathBuf = <This as storage::Engine>::staging(a0); }
fn _1952<This>(a0: &This, a1: types::Level) where This: storage::Engine { let _: storage::Result<()> = <This as storage::Engine>::raise_level(a0, a1); }
fn _1953<This>(a0: &This, a1: &[u8], a2: &[u8]) where This: storage::Engine { let _: storage::Result<()> = <This as storage::Engine>::compact(a0, a1, a2); }
fn _1954<This>(a0: &This) where This: storage::Engine { let _: storage::Result<u64> = <This as storage::Engine>::free_bytes(a0); }
fn _1955<This>(a0: &This) where This: storage::Engine { let _: storage::Result<u64> = <This as storage::Engine>::reserve_bytes(a0); }
fn _1956<This>(a0: &This, a1: &[u8], a2: &[u8]) where This: storage::Engine { let _: storage::Result<u64> = <This as storage::Engine>::bytes_in(a0, a1, a2); }
fn _1957<This>(a0: &This) where This: storage::Engine { let _: () = <This as storage::Engine>::yield_processor(a0); }
fn _1958<This>(a0: &This) where This: storage::Engine { let _: Vec<(&'static str, f64)> = <This as storage::Engine>::gauges(a0); }
fn _1959() { if let storage::Error::Corruption(f0, ..) = &any::<storage::Error>() { let _: &String = f0; } }
fn _1960() { if let storage::Error::LogShrank { directory: f0, synced: f1, recovered: f2, .. } = &any::<storage::Error>() { let _: &std::path::PathBuf = f0; let _: &u64 = f1; let _: &u64 = f2; } }
fn _1961() { if let storage::Error::Locked(f0, ..) = &any::<storage::Error>() { let _: &std::path::PathBuf = f0; } }
fn _1962() { if let storage::Error::Foreign { directory: f0, why: f1, .. } = &any::<storage::Error>() { let _: &std::path::PathBuf = f0; let _: &String = f1; } }
fn _1963() { if let storage::Error::DiskFull(f0, ..) = &any::<storage::Error>() { let _: &String = f0; } }
fn _1964() { if let storage::Error::Io(f0, ..) = &any::<storage::Error>() { let _: &String = f0; } }
fn _1965() { if let storage::Error::Stopped = &any::<storage::Error>() { } }
fn _1966() { if let storage::Error::Invalid(f0, ..) = &any::<storage::Error>() { let _: &String = f0; } }
fn _1967() { has!(storage::Error: Clone + std::cmp::Eq + std::cmp::PartialEq + std::error::Error + std::fmt::Debug + std::fmt::Display); }
fn _1968(a0: impl std::convert::Into<String>) { let _: storage::Error = <storage::Error>::corruption(a0); }
fn _1969() { if let storage::Family::Log = &any::<storage::Family>() { } }
fn _1970() { if let storage::Family::Raft = &any::<storage::Family>() { } }
fn _1971() { if let storage::Family::Data = &any::<storage::Family>() { } }
fn _1972() { has!(storage::Family: Clone + std::cmp::Eq + std::cmp::Ord + std::cmp::PartialEq + std::cmp::PartialOrd + std::fmt::Debug + std::hash::Hash + Copy); }
fn _1973() { let _: &types::Timestamp = &any::<storage::Horizon>().history; }
fn _1974() { let _: &u64 = &any::<storage::Horizon>().outcomes_before_ms; }
fn _1975() { let _: &Option<types::Timestamp> = &any::<storage::Horizon>().keeps_expired_after; }
fn _1976() { has!(storage::Horizon: Clone + std::cmp::Eq + std::cmp::PartialEq + Default + std::fmt::Debug + Copy); }
fn _1977(a0: &storage::Horizon) { let _: types::Timestamp = <storage::Horizon>::expired_at(a0); }
fn _1978() { has!(storage::Horizons: Default + std::fmt::Debug); }
fn _1979() { let _: storage::Horizons = <storage::Horizons>::new(); }
fn _1980(a0: &storage::Horizons, a1: &[u8], a2: &[u8], a3: types::Timestamp, a4: u64) { let _: () = <storage::Horizons>::set(a0, a1, a2, a3, a4); }
fn _1981(a0: &storage::Horizons, a1: &[u8], a2: &[u8], a3: storage::Horizon) { let _: () = <storage::Horizons>::set_horizon(a0, a1, a2, a3); }
fn _1982(a0: &storage::Horizons, a1: &[u8], a2: &[u8]) { let _: () = <storage::Horizons>::clear(a0, a1, a2); }
fn _1983(a0: &storage::Horizons) { let _: std::sync::Arc<storage::Spans> = <storage::Horizons>::effective(a0); }
fn _1984() { if let storage::LogChange::Append(f0, ..) = &any::<storage::LogChange>() { let _: &Vec<(u64, bytes::Bytes)> = f0; } }
fn _1985() { if let storage::LogChange::Vote(f0, ..) = &any::<storage::LogChange>() { let _: &bytes::Bytes = f0; } }
fn _1986() { if let storage::LogChange::Committed(f0, ..) = &any::<storage::LogChange>() { let _: &bytes::Bytes = f0; } }
fn _1987() { if let storage::LogChange::Truncate { from: f0, .. } = &any::<storage::LogChange>() { let _: &u64 = f0; } }
fn _1988() { if let storage::LogChange::Purge { upto: f0, state: f1, .. } = &any::<storage::LogChange>() { let _: &u64 = f0; let _: &bytes::Bytes = f1; } }
fn _1989() { if let storage::LogChange::Barrier = &any::<storage::LogChange>() { } }
fn _1990() { has!(storage::LogChange: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _1991() { let _: &types::ShardId = &any::<storage::LogOp>().group; }
fn _1992() { let _: &storage::LogChange = &any::<storage::LogOp>().change; }
fn _1993() { let _: &Option<storage::Done> = &any::<storage::LogOp>().done; }
fn _1994() { has!(storage::LogWriter: Clone); }
fn _1995(a0: std::sync::Arc<dyn storage::Engine>) { let _: storage::Result<storage::LogWriter> = <storage::LogWriter>::start(a0); }
fn _1996(a0: std::sync::Arc<dyn storage::Engine>, a1: storage::FatalHook) { let _: storage::Result<storage::LogWriter> = <storage::LogWriter>::start_with(a0, a1); }
fn _1997(a0: &storage::LogWriter, a1: storage::LogOp) { let _: () = <storage::LogWriter>::submit(a0, a1); }
fn _1998(a0: &storage::LogWriter, a1: usize) { let _: () = <storage::LogWriter>::note_crowd(a0, a1); }
fn _1999(a0: &storage::LogWriter, a1: types::ShardId) { let _: std::sync::Arc<storage::Written> = <storage::LogWriter>::written(a0, a1); }
fn _2000(a0: &storage::LogWriter, a1: types::ShardId) { let _: () = <storage::LogWriter>::forget(a0, a1); }
fn _2001(a0: &storage::LogWriter) { let _: usize = <storage::LogWriter>::queue_bytes(a0); }
fn _2002(a0: &storage::LogWriter) { let _: Option<tokio::time::Instant> = <storage::LogWriter>::outstanding_since(a0); }
fn _2003(a0: &storage::LogWriter, a1: std::time::Duration, a2: tokio::time::Instant) { let _: std::time::Duration = <storage::LogWriter>::slow_within(a0, a1, a2); }
fn _2004(a0: &storage::LogWriter, a1: tokio::time::Instant) { let _: Option<String> = <storage::LogWriter>::slowness(a0, a1); }
fn _2005(a0: &storage::LogWriter) { let _: () = <storage::LogWriter>::stop(a0); }
fn _2006<T>() { if let storage::Lookup::Found(f0, ..) = &any::<storage::Lookup<T>>() { let _: &T = f0; } }
fn _2007<T>() { if let storage::Lookup::Missing = &any::<storage::Lookup<T>>() { } }
fn _2008<T>() { if let storage::Lookup::NeedsDisk = &any::<storage::Lookup<T>>() { } }
fn _2009() { has!(storage::Memory: storage::Engine + storage::Reader); }
fn _2010() { let _: storage::Result<std::sync::Arc<storage::Memory>> = <storage::Memory>::new(); }
fn _2011(a0: &storage::Memory, a1: u64) { let _: () = <storage::Memory>::set_free_bytes(a0, a1); }
fn _2012(a0: &storage::Memory) { let _: () = <storage::Memory>::crash(a0); }
fn _2013(a0: &storage::Memory) { let _: usize = <storage::Memory>::unsynced(a0); }
fn _2014(a0: &storage::Memory, a1: usize) { let _: storage::Result<std::sync::Arc<storage::Memory>> = <storage::Memory>::survivor(a0, a1); }
fn _2015(a0: &storage::Memory) { let _: u64 = <storage::Memory>::installs(a0); }
fn _2016() { if let storage::Mutation::Put(f0, f1, f2, ..) = &any::<storage::Mutation>() { let _: &storage::Family = f0; let _: &bytes::Bytes = f1; let _: &bytes::Bytes = f2; } }
fn _2017() { if let storage::Mutation::Delete(f0, f1, ..) = &any::<storage::Mutation>() { let _: &storage::Family = f0; let _: &bytes::Bytes = f1; } }
fn _2018() { if let storage::Mutation::DeleteRange(f0, f1, f2, ..) = &any::<storage::Mutation>() { let _: &storage::Family = f0; let _: &bytes::Bytes = f1; let _: &bytes::Bytes = f2; } }
fn _2019() { has!(storage::Mutation: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _2020(a0: &storage::Mutation) { let _: &bytes::Bytes = <storage::Mutation>::key(a0); }
fn _2021(a0: &storage::Mutation) { let _: usize = <storage::Mutation>::bytes(a0); }
fn _2022() { let _: &std::path::PathBuf = &any::<storage::Options>().directory; }
fn _2023() { let _: &usize = &any::<storage::Options>().block_cache_bytes; }
fn _2024() { let _: &usize = &any::<storage::Options>().row_cache_bytes; }
fn _2025() { let _: &usize = &any::<storage::Options>().write_buffer_bytes; }
fn _2026() { let _: &u16 = &any::<storage::Options>().background_jobs; }
fn _2027() { has!(storage::Options: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _2028(a0: impl std::convert::Into<std::path::PathBuf>) { let _: storage::Options = <storage::Options>::new(a0); }
fn _2029() { let _: &u64 = &storage::RESERVE_BYTES; }
fn _2030<This>(a0: &This, a1: storage::Family, a2: &[u8], a3: storage::Tier) where This: storage::Reader { let _: storage::Result<storage::Lookup<bytes::Bytes>> = <This as storage::Reader>::get(a0, a1, a2, a3); }
fn _2031<This>(a0: &This, a1: &[u8], a2: &[u8], a3: storage::Tier) where This: storage::Reader { let _: storage::Result<storage::Lookup<(bytes::Bytes, bytes::Bytes)>> = <This as storage::Reader>::first_version(a0, a1, a2, a3); }
fn _2032<'a, This>(a0: &'a This, a1: storage::Family, a2: &[u8], a3: &[u8]) where This: storage::Reader { let _: Box<dyn storage::Cursor + 'a> = <This as storage::Reader>::cursor(a0, a1, a2, a3); }
fn _2033<'a, This>(a0: &'a This, a1: storage::Family, a2: &[u8], a3: &[u8]) where This: storage::Reader { let _: Box<dyn storage::Cursor + 'a> = <This as storage::Reader>::bulk_cursor(a0, a1, a2, a3); }
fn _2034() { has!(storage::Rocks: storage::Engine + storage::Reader); }
fn _2035(a0: &storage::Options) { let _: storage::Result<std::sync::Arc<storage::Rocks>> = <storage::Rocks>::open(a0); }
fn _2036() { let _: &&str = &storage::STORE; }
fn _2037() { let _: &bytes::Bytes = &any::<storage::Span>().start; }
fn _2038() { let _: &bytes::Bytes = &any::<storage::Span>().end; }
fn _2039() { let _: &storage::Horizon = &any::<storage::Span>().horizon; }
fn _2040() { has!(storage::Span: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _2041() { has!(storage::Spans: Default + std::fmt::Debug); }
fn _2042(a0: &storage::Spans, a1: &[u8], a2: &mut usize) { let _: Option<&storage::Span> = <storage::Spans>::find(a0, a1, a2); }
fn _2043(a0: &storage::Spans) { let _: _ = <storage::Spans>::iter(a0); }
fn _2044() { let _: &u64 = &any::<storage::Survey>().bytes; }
fn _2045() { let _: &u64 = &any::<storage::Survey>().garbage_bytes; }
fn _2046() { let _: &Option<bytes::Bytes> = &any::<storage::Survey>().next; }
fn _2047() { has!(storage::Survey: Clone + std::cmp::Eq + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _2048(a0: &dyn storage::Reader, a1: &[u8], a2: &[u8], a3: types::Timestamp, a4: usize) { let _: storage::Result<storage::Survey> = <storage::Survey>::of(a0, a1, a2, a3, a4); }
fn _2049<This>(a0: &mut This, a1: &[u8], a2: &[u8]) where This: storage::TableWriter { let _: storage::Result<()> = <This as storage::TableWriter>::add(a0, a1, a2); }
fn _2050<This>(a0: Box<This>) where This: storage::TableWriter { let _: storage::Result<u64> = <This as storage::TableWriter>::finish(a0); }
fn _2051() { if let storage::Tier::Cache = &any::<storage::Tier>() { } }
fn _2052() { if let storage::Tier::Disk = &any::<storage::Tier>() { } }
fn _2053() { has!(storage::Tier: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + Copy); }
fn _2054() { has!(storage::Written: Default + std::fmt::Debug); }
fn _2055(a0: &storage::Written) { let _: u64 = <storage::Written>::index(a0); }
async fn _2056(a0: &storage::Written, a1: u64) { let _: () = <storage::Written>::wait(a0, a1).await; }
fn _2057() { let _: storage::FatalHook = storage::abort_on_fatal(); }
fn _2058() { let _: &bytes::Bytes = &any::<storage::changes::ChangedVersion>().key; }
fn _2059() { let _: &storage::mvcc::Version = &any::<storage::changes::ChangedVersion>().version; }
fn _2060() { let _: &Option<storage::mvcc::Version> = &any::<storage::changes::ChangedVersion>().replaced; }
fn _2061() { has!(storage::changes::ChangedVersion: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _2062(a0: &storage::changes::ChangedVersion) { let _: usize = <storage::changes::ChangedVersion>::bytes(a0); }
fn _2063() { let _: &types::Timestamp = &any::<storage::changes::Interval>().after; }
fn _2064() { let _: &types::Timestamp = &any::<storage::changes::Interval>().upto; }
fn _2065() { has!(storage::changes::Interval: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + Copy); }
fn _2066() { let _: &Vec<storage::changes::ChangedVersion> = &any::<storage::changes::Page>().changes; }
fn _2067() { let _: &Option<bytes::Bytes> = &any::<storage::changes::Page>().next; }
fn _2068() { has!(storage::changes::Page: Clone + std::cmp::Eq + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _2069() { let _: &usize = &any::<storage::changes::PageLimits>().changes_max; }
fn _2070() { let _: &usize = &any::<storage::changes::PageLimits>().bytes_max; }
fn _2071() { has!(storage::changes::PageLimits: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + Copy); }
fn _2072(a0: &dyn storage::Reader, a1: (&[u8], &[u8]), a2: storage::changes::Interval, a3: bool, a4: storage::changes::PageLimits) { let _: storage::Result<storage::changes::Page> = storage::changes::page(a0, a1, a2, a3, a4); }
fn _2073(a0: &dyn storage::Reader, a1: &bytes::Bytes, a2: types::Timestamp) { let _: storage::Result<Option<storage::mvcc::Version>> = storage::changes::replaced_by(a0, a1, a2); }
fn _2074(a0: storage::Ranges) { let _: storage::Ranges = storage::joined(a0); }
fn _2075() { let _: &usize = &storage::log_keys::ENTRY_BYTES; }
fn _2076(a0: types::ShardId) { let _: bytes::Bytes = storage::log_keys::committed(a0); }
fn _2077(a0: types::ShardId, a1: u64, a2: u64) { let _: (bytes::Bytes, bytes::Bytes) = storage::log_keys::entries_range(a0, a1, a2); }
fn _2078(a0: types::ShardId, a1: u64) { let _: bytes::Bytes = storage::log_keys::entry(a0, a1); }
fn _2079(a0: types::ShardId, a1: u64) { let _: [u8; 16] = storage::log_keys::entry_array(a0, a1); }
fn _2080(a0: &[u8]) { let _: Option<(types::ShardId, u64)> = storage::log_keys::entry_split(a0); }
fn _2081(a0: &str) { let _: bytes::Bytes = storage::log_keys::node(a0); }
fn _2082(a0: types::ShardId) { let _: bytes::Bytes = storage::log_keys::purged(a0); }
fn _2083(a0: types::ShardId) { let _: bytes::Bytes = storage::log_keys::replica(a0); }
fn _2084(a0: &[u8]) { let _: Option<types::ShardId> = storage::log_keys::replica_split(a0); }
fn _2085() { let _: (bytes::Bytes, bytes::Bytes) = storage::log_keys::replicas_range(); }
fn _2086(a0: types::ShardId) { let _: bytes::Bytes = storage::log_keys::vote(a0); }
fn _2087() { let _: &&str = &storage::metrics::BACKGROUND_PAUSES; }
fn _2088() { let _: &&str = &storage::metrics::BATCH_BYTES; }
fn _2089() { let _: &&str = &storage::metrics::BATCH_OPERATIONS; }
fn _2090() { let _: &&str = &storage::metrics::BLOCK_CACHE_BYTES; }
fn _2091() { let _: &&str = &storage::metrics::COMPACTION_PENDING_BYTES; }
fn _2092() { let _: &&str = &storage::metrics::DATA_KEYS; }
fn _2093() { let _: &&str = &storage::metrics::DATA_TABLE_BYTES; }
fn _2094() { let _: &&str = &storage::metrics::FREE_BYTES; }
fn _2095() { let _: &&str = &storage::metrics::LOG_TABLE_BYTES; }
fn _2096() { let _: &&str = &storage::metrics::MEMTABLE_BYTES; }
fn _2097() { let _: &&str = &storage::metrics::QUEUE_BYTES; }
fn _2098() { let _: &&str = &storage::metrics::ROW_CACHE_BYTES; }
fn _2099() { let _: &&str = &storage::metrics::SNAPSHOTS; }
fn _2100() { let _: &&str = &storage::metrics::SYNC_SECONDS; }
fn _2101() { let _: &&str = &storage::metrics::WRITES_STOPPED; }
fn _2102() { let _: &&str = &storage::metrics::WRITE_SECONDS; }
fn _2103() { let _: () = storage::metrics::describe(); }
async fn _2104(a0: &std::sync::Arc<dyn storage::Engine>, a1: &[bytes::Bytes], a2: types::Timestamp) { let _: Option<Vec<storage::Result<Option<storage::mvcc::Version>>>> = storage::misses::read(a0, a1, a2).await; }
fn _2105() { let _: &types::RequestId = &any::<storage::mvcc::Origin>().request; }
fn _2106() { let _: &u32 = &any::<storage::mvcc::Origin>().fingerprint; }
fn _2107() { has!(storage::mvcc::Origin: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + Copy); }
fn _2108(a0: &[u8]) { let _: Option<storage::mvcc::Origin> = <storage::mvcc::Origin>::of(a0); }
fn _2109() { let _: &u64 = &storage::mvcc::SCAN_STEPS_MAX; }
fn _2110() { let _: &usize = &any::<storage::mvcc::ScanLimits>().rows_max; }
fn _2111() { let _: &usize = &any::<storage::mvcc::ScanLimits>().bytes_max; }
fn _2112() { let _: &bool = &any::<storage::mvcc::ScanLimits>().count_only; }
fn _2113() { has!(storage::mvcc::ScanLimits: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + Copy); }
fn _2114() { let _: &Vec<(bytes::Bytes, storage::mvcc::Version)> = &any::<storage::mvcc::ScanResult>().rows; }
fn _2115() { let _: &u64 = &any::<storage::mvcc::ScanResult>().count; }
fn _2116() { let _: &Option<bytes::Bytes> = &any::<storage::mvcc::ScanResult>().next; }
fn _2117() { let _: &Option<u64> = &any::<storage::mvcc::ScanResult>().ran_out_ms; }
fn _2118() { has!(storage::mvcc::ScanResult: Clone + std::cmp::Eq + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _2119() { let _: &types::Timestamp = &any::<storage::mvcc::Version>().timestamp; }
fn _2120() { let _: &Option<bytes::Bytes> = &any::<storage::mvcc::Version>().value; }
fn _2121() { let _: &Option<u64> = &any::<storage::mvcc::Version>().expires_ms; }
fn _2122() { has!(storage::mvcc::Version: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _2123(a0: &storage::mvcc::Version, a1: u64) { let _: bool = <storage::mvcc::Version>::lives_at(a0, a1); }
fn _2124(a0: &storage::mvcc::Version) { let _: bytes::Bytes = <storage::mvcc::Version>::encode(a0); }
fn _2125(a0: &storage::mvcc::Version, a1: Option<&storage::mvcc::Origin>) { let _: bytes::Bytes = <storage::mvcc::Version>::encode_from(a0, a1); }
fn _2126(a0: types::Timestamp, a1: bytes::Bytes) { let _: storage::Result<storage::mvcc::Version> = <storage::mvcc::Version>::decode(a0, a1); }
fn _2127(a0: &dyn storage::Reader, a1: &[u8], a2: types::Timestamp, a3: usize, a4: usize) { let _: storage::Result<Vec<storage::mvcc::Version>> = storage::mvcc::history(a0, a1, a2, a3, a4); }
fn _2128(a0: &dyn storage::Reader, a1: &[u8], a2: types::Timestamp, a3: storage::Tier) { let _: storage::Result<storage::Lookup<storage::mvcc::Version>> = storage::mvcc::newest(a0, a1, a2, a3); }
fn _2129(a0: &dyn storage::Reader, a1: &[u8], a2: &[u8], a3: types::Timestamp, a4: u64, a5: bool, a6: storage::mvcc::ScanLimits) { let _: storage::Result<storage::mvcc::ScanResult> = storage::mvcc::scan(a0, a1, a2, a3, a4, a5, a6); }
fn _2130(a0: &dyn storage::Reader, a1: &[u8], a2: &[u8], a3: types::Timestamp, a4: u64, a5: storage::mvcc::ScanLimits) { let _: storage::Result<storage::mvcc::ScanResult> = storage::mvcc::scan_ascending(a0, a1, a2, a3, a4, a5); }
fn _2131(a0: &dyn storage::Reader, a1: &[u8], a2: &types::RequestId, a3: types::Timestamp, a4: types::Timestamp) { let _: storage::Result<Option<(types::Timestamp, storage::mvcc::Origin)>> = storage::mvcc::written_by(a0, a1, a2, a3, a4); }
async fn _2132() { let _: Result<testing::Cluster, server::Error> = <testing::Cluster>::start().await; }
async fn _2133(a0: types::Limits) { let _: Result<testing::Cluster, server::Error> = <testing::Cluster>::start_with_limits(a0).await; }
async fn _2134(a0: &std::path::Path) { let _: Result<testing::Cluster, server::Error> = <testing::Cluster>::start_with_data(a0).await; }
fn _2135(a0: &testing::Cluster) { let _: String = <testing::Cluster>::endpoint(a0); }
fn _2136(a0: &testing::Cluster) { let _: String = <testing::Cluster>::http_address(a0); }
async fn _2137(a0: &testing::Cluster) { let _: types::Result<client::Client> = <testing::Cluster>::client(a0).await; }
async fn _2138(a0: testing::Cluster) { let _: () = <testing::Cluster>::stop(a0).await; }
fn _2139() { let _: &types::TableId = &any::<views::BadDocument>().source; }
fn _2140() { let _: &Vec<u8> = &any::<views::BadDocument>().key; }
fn _2141() { let _: &String = &any::<views::BadDocument>().why; }
fn _2142() { has!(views::BadDocument: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _2143() { has!(views::CensusAsk: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + peers::ask::Question); }
fn _2144(a0: std::sync::Arc<membership::Member>) { let _: views::Censuses = <views::Censuses>::new(a0); }
async fn _2145(a0: &views::Censuses, a1: &[std::sync::Arc<catalog::TableEntry>], a2: std::time::Duration) { let _: std::collections::HashMap<types::TableId, Vec<views::SourceCensus>> = <views::Censuses>::of_views(a0, a1, a2).await; }
async fn _2146(a0: &views::Censuses, a1: views::CensusAsk) { let _: types::Result<Vec<_>> = <views::Censuses>::answer(a0, a1).await; }
fn _2147() { let _: &String = &any::<views::ChangeViewAsk>().name; }
fn _2148() { let _: &Option<bool> = &any::<views::ChangeViewAsk>().paused; }
fn _2149() { let _: &Option<bool> = &any::<views::ChangeViewAsk>().ready; }
fn _2150() { let _: &Option<bool> = &any::<views::ChangeViewAsk>().rebuilding; }
fn _2151() { has!(views::ChangeViewAsk: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + Default + std::fmt::Debug + peers::ask::Question); }
fn _2152(a0: &str) { let _: views::ChangeViewAsk = <views::ChangeViewAsk>::of(a0); }
fn _2153(a0: std::sync::Arc<membership::Member>, a1: std::sync::Arc<router::Routing>, a2: std::sync::Arc<views::ViewShards>) { let _: views::Comparison = <views::Comparison>::new(a0, a1, a2); }
async fn _2154(a0: &views::Comparison, a1: views::VerifyAsk) { let _: types::Result<views::ViewCheck> = <views::Comparison>::verify(a0, a1).await; }
fn _2155() { if let views::Difference::Missing = &any::<views::Difference>() { } }
fn _2156() { if let views::Difference::Invented = &any::<views::Difference>() { } }
fn _2157() { if let views::Difference::Other = &any::<views::Difference>() { } }
fn _2158() { has!(views::Difference: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _2159() { let _: &u32 = &any::<views::ScrubOptions>().percent; }
fn _2160() { let _: &std::time::Duration = &any::<views::ScrubOptions>().every; }
fn _2161() { has!(views::ScrubOptions: Clone + std::cmp::Eq + std::cmp::PartialEq + Default + std::fmt::Debug + Copy); }
fn _2162() { let _: &projection::Census = &any::<views::SourceCensus>().census; }
fn _2163() { let _: &bool = &any::<views::SourceCensus>().complete; }
fn _2164() { has!(views::SourceCensus: Clone + std::cmp::Eq + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _2165(a0: std::sync::Arc<membership::Member>) { let _: views::Stops = <views::Stops>::new(a0); }
fn _2166(a0: &views::Stops, a1: views::StopsAsk) { let _: types::Result<Option<views::BadDocument>> = <views::Stops>::answer(a0, a1); }
async fn _2167(a0: &views::Stops, a1: &catalog::TableEntry, a2: types::TableId) { let _: types::Result<Vec<views::BadDocument>> = <views::Stops>::of_source(a0, a1, a2).await; }
fn _2168() { has!(views::StopsAsk: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + Copy + peers::ask::Question); }
fn _2169() { let _: &std::time::Duration = &views::VERIFY_TIMEOUT; }
fn _2170() { let _: &&str = &views::VIEW_COMMAND; }
fn _2171() { let _: &types::TableId = &any::<views::VerifyAsk>().view; }
fn _2172() { let _: &Vec<types::ShardId> = &any::<views::VerifyAsk>().shards; }
fn _2173() { let _: &bool = &any::<views::VerifyAsk>().repair; }
fn _2174() { let _: &bool = &any::<views::VerifyAsk>().gently; }
fn _2175() { has!(views::VerifyAsk: serde::Serialize + Clone + std::fmt::Debug + peers::ask::Question); }
fn _2176() { let _: &u64 = &any::<views::ViewCheck>().rows; }
fn _2177() { let _: &u64 = &any::<views::ViewCheck>().missing; }
fn _2178() { let _: &u64 = &any::<views::ViewCheck>().invented; }
fn _2179() { let _: &u64 = &any::<views::ViewCheck>().other; }
fn _2180() { let _: &u64 = &any::<views::ViewCheck>().repaired; }
fn _2181() { let _: &Vec<(Vec<u8>, views::Difference)> = &any::<views::ViewCheck>().samples; }
fn _2182() { let _: &u64 = &any::<views::ViewCheck>().unfit; }
fn _2183() { let _: &Vec<views::BadDocument> = &any::<views::ViewCheck>().unfit_samples; }
fn _2184() { let _: &types::Timestamp = &any::<views::ViewCheck>().at; }
fn _2185() { has!(views::ViewCheck: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _2186(a0: &views::ViewCheck) { let _: u64 = <views::ViewCheck>::differing(a0); }
fn _2187(a0: &mut views::ViewCheck, a1: views::ViewCheck) { let _: () = <views::ViewCheck>::add(a0, a1); }
fn _2188(a0: std::sync::Arc<membership::Member>, a1: std::sync::Arc<replicas::Fitness>) { let _: views::ViewShards = <views::ViewShards>::new(a0, a1); }
async fn _2189(a0: &views::ViewShards, a1: bytes::Bytes, a2: tokio::time::Instant) { let _: types::Result<bool> = <views::ViewShards>::apply(a0, a1, a2).await; }
async fn _2190(a0: &views::ViewShards, a1: views::WatermarksAsk, a2: tokio::time::Instant) { let _: types::Result<views::WatermarksAnswer> = <views::ViewShards>::watermarks_here(a0, a1, a2).await; }
async fn _2191(a0: &views::ViewShards, a1: &catalog::TableEntry, a2: &[u8], a3: &shard::ViewCommand) { let _: types::Result<bool> = <views::ViewShards>::send(a0, a1, a2, a3).await; }
async fn _2192(a0: &views::ViewShards, a1: &catalog::TableEntry, a2: &[u8]) { let _: types::Result<views::WatermarksAnswer> = <views::ViewShards>::watermarks(a0, a1, a2).await; }
fn _2193() { let _: &std::sync::Arc<views::ViewShards> = &any::<views::Views>().shards; }
fn _2194() { let _: &std::sync::Arc<views::Stops> = &any::<views::Views>().stops; }
fn _2195() { let _: &std::sync::Arc<views::Comparison> = &any::<views::Views>().comparison; }
fn _2196() { let _: &views::Censuses = &any::<views::Views>().censuses; }
fn _2197() { let _: &runtime::Live<views::ScrubOptions> = &any::<views::Views>().scrub; }
fn _2198(a0: &std::sync::Arc<membership::Member>, a1: &std::sync::Arc<replicas::Fitness>, a2: &std::sync::Arc<router::Routing>, a3: views::ScrubOptions) { let _: views::Views = <views::Views>::start(a0, a1, a2, a3); }
fn _2199(a0: &views::Views) { let _: Vec<types::Problem> = <views::Views>::problems(a0); }
fn _2200() { let _: &Vec<u8> = &any::<views::WatermarksAnswer>().start; }
fn _2201() { let _: &Vec<u8> = &any::<views::WatermarksAnswer>().end; }
fn _2202() { let _: &types::Timestamp = &any::<views::WatermarksAnswer>().at; }
fn _2203() { let _: &Vec<u8> = &any::<views::WatermarksAnswer>().watermarks; }
fn _2204() { has!(views::WatermarksAnswer: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _2205(a0: &views::WatermarksAnswer, a1: &bytes::Bytes, a2: &bytes::Bytes) { let _: types::Result<Vec<keyspace::Watermark>> = <views::WatermarksAnswer>::sections(a0, a1, a2); }
fn _2206() { has!(views::WatermarksAsk: serde::Serialize + Clone + std::fmt::Debug + Copy + peers::ask::Question); }
fn _2207() { let _: &&str = &views::metrics::VIEW_BAD_DOCUMENTS; }
fn _2208() { let _: &&str = &views::metrics::VIEW_FELL_BEHIND; }
fn _2209() { let _: &&str = &views::metrics::VIEW_INTAKES; }
fn _2210() { let _: &&str = &views::metrics::VIEW_INTAKES_REFUSED; }
fn _2211() { let _: &&str = &views::metrics::VIEW_LAG; }
fn _2212() { let _: &&str = &views::metrics::VIEW_MISMATCHES; }
fn _2213() { let _: &&str = &views::metrics::VIEW_REPAIRS; }
fn _2214() { let _: &&str = &views::metrics::VIEW_ROWS_VERIFIED; }
fn _2215() { let _: &&str = &views::metrics::VIEW_SCRUBS; }
fn _2216() { let _: &&str = &views::metrics::VIEW_WORKERS; }
fn _2217() { let _: () = views::metrics::describe(); }
async fn _2218<T>(a0: impl std::ops::FnOnce() -> types::Result<T> + Send + 'static) where T: Send + 'static { let _: types::Result<T> = views::on_view_thread::<T>(a0).await; }
