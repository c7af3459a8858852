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
use trivet::projection::{Aggregate as _, BadDocuments as _, Census as _, Contribution as _, DEFINITION_BYTES_MAX as _, Definition as _, Effect as _, Fetch as _, FullDefinition as _, FullSource as _, Function as _, Join as _, KeyFormat as _, Kind as _, Members as _, OrderBy as _, PartitionValue as _, Preview as _, Projected as _, Projector as _, Recompute as _, RowChange as _, RowSum as _, Source as _, Surveyor as _, VIEW_KEY_BYTES_MAX as _, Window as _, apply as _, coalesce as _, hidden_prefix as _, hides as _, is_of_group as _, stops_at_bad_documents as _, tag_of_text as _, tag_of_values as _, values_of_tag as _};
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
fn _11(a0: &control::Control, a1: Option<(types::NodeId, catalog::NodeState)>) { let _: _ = <control::Control>::balance(a0, a1); }
fn _12(a0: &control::Control) { let _: _ = <control::Control>::prepare_list(a0); }
async fn _13(a0: &control::Control, a1: types::NodeId, a2: catalog::NodeState, a3: bool) { let _: types::Result<()> = <control::Control>::set_standing(a0, a1, a2, a3).await; }
fn _14(a0: &control::Control, a1: types::Error) { let _: types::Error = <control::Control>::explain_timeout(a0, a1); }
fn _15(a0: &control::Control) { let _: &control::Capacity = <control::Control>::capacity(a0); }
fn _16<'a>(a0: &'a control::Control, a1: &'a str, a2: types::Link, a3: wire::proto::v1::EarlierChanges) { let _: _ = <control::Control>::check_link_alteration(a0, a1, a2, a3); }
fn _17<'a>(a0: &'a control::Control, a1: &'a str, a2: types::Link, a3: wire::proto::v1::EarlierChanges) { let _: _ = <control::Control>::check_link(a0, a1, a2, a3); }
fn _18(a0: &control::Control) { let _: _ = <control::Control>::links(a0); }
fn _19(a0: &control::Control) { let _: _ = <control::Control>::newest_links(a0); }
fn _20<'a>(a0: &'a control::Control, a1: &'a str, a2: types::Link) { let _: _ = <control::Control>::create_link(a0, a1, a2); }
fn _21<'a>(a0: &'a control::Control, a1: &'a str, a2: types::Link) { let _: _ = <control::Control>::alter_link(a0, a1, a2); }
fn _22<'a>(a0: &'a control::Control, a1: &'a str) { let _: _ = <control::Control>::dismiss_dead_letters(a0, a1); }
fn _23<'a>(a0: &'a control::Control, a1: &'a str, a2: types::LinkAction) { let _: _ = <control::Control>::change_link(a0, a1, a2); }
fn _24(a0: &control::Control, a1: types::LinkId, a2: types::MirrorChange) { let _: _ = <control::Control>::change_mirror(a0, a1, a2); }
fn _25(a0: &control::Control) { let _: _ = <control::Control>::mirror(a0); }
fn _26(a0: &control::Control) { let _: _ = <control::Control>::newest_mirror(a0); }
fn _27(a0: &control::Control, a1: Option<u64>) { let _: _ = <control::Control>::mirror_schema(a0, a1); }
fn _28(a0: &control::Control) { let _: _ = <control::Control>::mirror_survey(a0); }
fn _29(a0: &control::Control, a1: bool) { let _: _ = <control::Control>::upgrade(a0, a1); }
fn _30(a0: &control::Control, a1: types::NodeId, a2: catalog::NodeState, a3: bool) { let _: _ = <control::Control>::set_node_state(a0, a1, a2, a3); }
fn _31(a0: &control::Control, a1: types::NodeId, a2: bool) { let _: _ = <control::Control>::decommission(a0, a1, a2); }
fn _32(a0: &control::Control, a1: bool) { let _: _ = <control::Control>::set_balancing(a0, a1); }
fn _33(a0: &control::Control) { let _: _ = <control::Control>::access(a0); }
fn _34<'a>(a0: &'a control::Control, a1: &'a security::Permit, a2: wire::access::AccessChange) { let _: _ = <control::Control>::change_access(a0, a1, a2); }
fn _35(a0: &control::Control) { let _: _ = <control::Control>::export_access(a0); }
fn _36(a0: &control::Control, a1: wire::admin::AccessEntry) { let _: _ = <control::Control>::import_access(a0, a1); }
fn _37<'a>(a0: &'a control::Control, a1: &'a security::Permit, a2: wire::access::LoginRequest) { let _: _ = <control::Control>::login(a0, a1, a2); }
fn _38<'a>(a0: &'a control::Control, a1: &'a security::Permit) { let _: _ = <control::Control>::logout(a0, a1); }
fn _39(a0: &control::Control) { let _: _ = <control::Control>::callers(a0); }
fn _40(a0: &control::Control, a1: wire::admin::RulesChange) { let _: _ = <control::Control>::apply_rules(a0, a1); }
fn _41(a0: &control::Control, a1: wire::admin::RulesChange) { let _: _ = <control::Control>::preview_rules(a0, a1); }
fn _42(a0: &control::Control) { let _: types::RuleSet = <control::Control>::rules(a0); }
fn _43(a0: &control::Control) { let _: _ = <control::Control>::settings(a0); }
fn _44(a0: &control::Control) { let _: _ = <control::Control>::stored_settings(a0); }
fn _45(a0: &control::Control, a1: wire::admin::SettingsChange) { let _: _ = <control::Control>::change_settings(a0, a1); }
fn _46(a0: &control::Control, a1: wire::admin::TableChange) { let _: _ = <control::Control>::alter_table(a0, a1); }
fn _47(a0: &control::Control, a1: wire::admin::TableChange, a2: Option<u64>) { let _: _ = <control::Control>::alter_table_with_ttl(a0, a1, a2); }
fn _48(a0: &control::Control, a1: Vec<catalog::change::Renaming>) { let _: _ = <control::Control>::rename_tables(a0, a1); }
fn _49<'a>(a0: &'a control::Control, a1: &'a str, a2: bool) { let _: _ = <control::Control>::truncate_table(a0, a1, a2); }
fn _50(a0: &control::Control) { let _: _ = <control::Control>::objects(a0); }
fn _51<'a>(a0: &'a control::Control, a1: &'a [wire::proto::v1::ExpectedObject]) { let _: _ = <control::Control>::step_is_done(a0, a1); }
fn _52(a0: &control::Control, a1: wire::admin::HistoryHold) { let _: _ = <control::Control>::hold_history(a0, a1); }
fn _53(a0: &control::Control, a1: wire::admin::NewTable) { let _: _ = <control::Control>::create_table(a0, a1); }
fn _54(a0: &control::Control, a1: wire::admin::NewTable, a2: Option<u64>) { let _: _ = <control::Control>::create_table_with_ttl(a0, a1, a2); }
fn _55<'a>(a0: &'a control::Control, a1: &'a str, a2: bool) { let _: _ = <control::Control>::drop_table(a0, a1, a2); }
fn _56(a0: &control::Control, a1: wire::proto::v1::DropTableRequest) { let _: _ = <control::Control>::drop_requested(a0, a1); }
fn _57<'a>(a0: &'a control::Control, a1: &'a str) { let _: _ = <control::Control>::describe_table(a0, a1); }
fn _58(a0: &control::Control, a1: bool) { let _: Vec<wire::admin::TableDetails> = <control::Control>::tables(a0, a1); }
fn _59<'a>(a0: &'a control::Control, a1: &'a str) { let _: _ = <control::Control>::describe_view(a0, a1); }
fn _60(a0: &control::Control) { let _: _ = <control::Control>::views(a0); }
fn _61<'a>(a0: &'a control::Control, a1: &'a str, a2: Option<types::ShardId>, a3: bool) { let _: _ = <control::Control>::verify_view(a0, a1, a2, a3); }
fn _62(a0: &control::Control, a1: wire::admin::NewView) { let _: _ = <control::Control>::create_view(a0, a1); }
fn _63(a0: &control::Control, a1: wire::admin::NewView, a2: std::time::Duration) { let _: _ = <control::Control>::create_sampled_view(a0, a1, a2); }
fn _64(a0: &control::Control, a1: wire::admin::NewView, a2: types::Edition) { let _: _ = <control::Control>::copy_view(a0, a1, a2); }
fn _65<'a>(a0: &'a control::Control, a1: &'a str, a2: bool) { let _: _ = <control::Control>::pause_view(a0, a1, a2); }
fn _66(a0: &control::Control, a1: types::ShardId, a2: types::ShardId, a3: bool) { let _: _ = <control::Control>::merge_shards(a0, a1, a2, a3); }
fn _67(a0: &control::Control, a1: types::ShardId, a2: types::NodeId, a3: types::NodeId, a4: bool) { let _: _ = <control::Control>::move_shard(a0, a1, a2, a3, a4); }
fn _68(a0: &control::Control, a1: &types::ShardDescriptor) { let _: wire::admin::ShardDetails = <control::Control>::details_of(a0, a1); }
fn _69(a0: &control::Control, a1: types::ShardId) { let _: _ = <control::Control>::describe_shard(a0, a1); }
fn _70(a0: &control::Control, a1: types::ShardId) { let _: _ = <control::Control>::checksum(a0, a1); }
fn _71(a0: &control::Control, a1: types::ShardId, a2: types::NodeId) { let _: _ = <control::Control>::transfer_leader(a0, a1, a2); }
fn _72(a0: &control::Control, a1: types::ShardId, a2: wire::admin::SplitPoint, a3: bool) { let _: _ = <control::Control>::split_shard(a0, a1, a2, a3); }
fn _73(a0: &control::Control, a1: std::time::Duration, a2: usize) { let _: _ = <control::Control>::slow_calls(a0, a1, a2); }
fn _74(a0: &control::Control, a1: std::time::Duration) { let _: _ = <control::Control>::slow_entries(a0, a1); }
fn _75(a0: &control::Control) { let _: _ = <control::Control>::table_loads(a0); }
fn _76(a0: &control::Control, a1: types::ShardId) { let _: _ = <control::Control>::probe(a0, a1); }
fn _77(a0: &std::sync::Arc<control::Control>) { let _: () = <control::Control>::show_problems(a0); }
fn _78(a0: &control::Control) { let _: Vec<types::Problem> = <control::Control>::problems_seen_here(a0); }
fn _79(a0: &control::Control) { let _: wire::admin::Topology = <control::Control>::topology(a0); }
fn _80(a0: &control::Control) { let _: _ = <control::Control>::status(a0); }
fn _81(a0: &control::Control) { let _: _ = <control::Control>::zones(a0); }
fn _82(a0: &control::Control, a1: types::ZoneChange, a2: bool) { let _: _ = <control::Control>::change_zones(a0, a1, a2); }
fn _83(a0: std::sync::Arc<node::Node>) { let _: std::sync::Arc<control::Control> = <control::Control>::start(a0); }
fn _84(a0: &control::Control) { let _: _ = <control::Control>::stop(a0); }
fn _85() { let _: &u64 = &any::<control::DiskReading>().device; }
fn _86() { let _: &u64 = &any::<control::DiskReading>().left; }
fn _87() { has!(control::DiskReading: Clone + std::fmt::Debug + Copy); }
fn _88() { let _: &std::time::Duration = &control::LOGIN_LASTS; }
fn _89() { let _: &u64 = &any::<control::ProcessorReading>().machine; }
fn _90() { let _: &f64 = &any::<control::ProcessorReading>().cores; }
fn _91() { let _: &Option<f64> = &any::<control::ProcessorReading>().quota; }
fn _92() { let _: &u64 = &any::<control::ProcessorReading>().used_ms; }
fn _93() { let _: &u64 = &any::<control::ProcessorReading>().idle_ms; }
fn _94() { let _: &u64 = &any::<control::ProcessorReading>().throttled_ms; }
fn _95() { has!(control::ProcessorReading: Clone + Default + std::fmt::Debug + Copy); }
fn _96(a0: &node::Node, a1: catalog::change::PlanChange) { let _: _ = control::change_plans(a0, a1); }
fn _97(a0: &catalog::Directory, a1: &[wire::proto::v1::ExpectedObject]) { let _: bool = control::step_is_done(a0, a1); }
fn _98(a0: &str) { let _: String = control::without_key(a0); }
fn _99() { let _: &Vec<(membership::Given, membership::Who)> = &any::<membership::Around>().given; }
fn _100() { let _: &std::collections::BTreeMap<types::NodeId, String> = &any::<membership::Around>().members; }
fn _101() { has!(membership::Around: Default + std::fmt::Debug); }
fn _102(a0: &membership::Around, a1: types::ClusterId) { let _: types::Result<()> = <membership::Around>::refuse_strangers(a0, a1); }
fn _103() { if let membership::Bootstrap::Found { peers: f0, .. } = &any::<membership::Bootstrap>() { let _: &std::collections::BTreeMap<types::NodeId, String> = f0; } }
fn _104() { if let membership::Bootstrap::Join { addresses: f0, .. } = &any::<membership::Bootstrap>() { let _: &Vec<String> = f0; } }
fn _105() { has!(membership::Bootstrap: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _106(a0: &membership::Damage) { let _: bool = <membership::Damage>::is_checked(a0); }
fn _107(a0: &membership::Damage) { let _: Option<String> = <membership::Damage>::of_store(a0); }
fn _108(a0: &membership::Damage, a1: String) { let _: () = <membership::Damage>::note_store(a0, a1); }
fn _109() { has!(membership::DamageAsk: serde::Serialize + Clone + std::fmt::Debug + Copy + peers::ask::Question); }
fn _110() { let _: &bool = &any::<membership::DamageReport>().store; }
fn _111() { let _: &std::collections::BTreeSet<types::ShardId> = &any::<membership::DamageReport>().shards; }
fn _112() { has!(membership::DamageReport: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _113(a0: &membership::DamageReport, a1: types::ShardId) { let _: bool = <membership::DamageReport>::covers(a0, a1); }
fn _114() { let _: &String = &any::<membership::Given>().address; }
fn _115() { let _: &Option<types::NodeId> = &any::<membership::Given>().node; }
fn _116() { has!(membership::Given: Clone + std::cmp::Eq + std::cmp::Ord + std::cmp::PartialEq + std::cmp::PartialOrd + std::fmt::Debug); }
fn _117() { let _: &types::ClusterId = &any::<membership::Identity>().cluster; }
fn _118() { let _: &types::NodeId = &any::<membership::Identity>().node; }
fn _119() { let _: &types::Incarnation = &any::<membership::Identity>().incarnation; }
fn _120() { has!(membership::Identity: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + Copy); }
fn _121(a0: &dyn storage::Reader) { let _: types::Result<Option<membership::Identity>> = <membership::Identity>::load(a0); }
fn _122(a0: &membership::Identity, a1: &mut storage::Batch) { let _: () = <membership::Identity>::put(a0, a1); }
fn _123(a0: &membership::Identity, a1: types::NodeId) { let _: types::Result<()> = <membership::Identity>::check(a0, a1); }
fn _124() { let _: &types::Level = &any::<membership::LevelAnswer>().newest; }
fn _125() { let _: &types::Incarnation = &any::<membership::LevelAnswer>().incarnation; }
fn _126() { has!(membership::LevelAnswer: serde::Serialize + Clone + std::fmt::Debug + Copy); }
fn _127() { let _: &Option<types::Level> = &any::<membership::LevelAsk>().mark; }
fn _128() { has!(membership::LevelAsk: serde::Serialize + Clone + std::fmt::Debug + Copy + peers::ask::Question); }
fn _129() { has!(membership::Member: Send + Sync); }
fn _130(a0: &membership::Member) { let _: membership::DamageReport = <membership::Member>::damage_report(a0); }
async fn _131(a0: &membership::Member, a1: types::NodeId, a2: std::time::Duration) { let _: Option<membership::DamageReport> = <membership::Member>::damage_on(a0, a1, a2).await; }
fn _132(a0: &membership::Member, a1: types::NodeId) { let _: bool = <membership::Member>::hears(a0, a1); }
fn _133(a0: &membership::Member) { let _: types::Result<std::sync::Arc<shard::Shard>> = <membership::Member>::system_shard(a0); }
fn _134(a0: &membership::Member, a1: &types::ShardDescriptor) { let _: Option<std::sync::Arc<shard::Shard>> = <membership::Member>::current_replica(a0, a1); }
fn _135(a0: &membership::Member) { let _: Option<types::NodeId> = <membership::Member>::system_leader(a0); }
fn _136(a0: &membership::Member) { let _: bool = <membership::Member>::leads_system(a0); }
async fn _137(a0: &membership::Member) { let _: types::Result<types::Timestamp> = <membership::Member>::newest_revision(a0).await; }
async fn _138(a0: &membership::Member, a1: tokio::time::Instant) { let _: types::Result<()> = <membership::Member>::catch_up_with_catalog(a0, a1).await; }
async fn _139(a0: &membership::Member, a1: tokio::time::Instant) { let _: types::Result<types::Timestamp> = <membership::Member>::confirmed_revision(a0, a1).await; }
async fn _140<Q>(a0: &membership::Member, a1: &types::ShardDescriptor, a2: &Q) where Q: peers::ask::Question { let _: types::Result<Q::Answer> = <membership::Member>::ask_shard_leader::<Q>(a0, a1, a2).await; }
async fn _141<A>(a0: &membership::Member, a1: &types::ShardDescriptor, a2: &str, a3: bytes::Bytes) where A: serde::de::DeserializeOwned { let _: types::Result<A> = <membership::Member>::ask_shard_leader_encoded::<A>(a0, a1, a2, a3).await; }
async fn _142<Q>(a0: &membership::Member, a1: &Q) where Q: peers::ask::Question { let _: types::Result<Q::Answer> = <membership::Member>::ask_system_leader::<Q>(a0, a1).await; }
async fn _143<Q>(a0: &membership::Member, a1: &Q, a2: std::time::Duration) where Q: peers::ask::Question { let _: types::Result<Q::Answer> = <membership::Member>::ask_system_leader_for::<Q>(a0, a1, a2).await; }
async fn _144<Q>(a0: &membership::Member, a1: &Q, a2: std::time::Duration, a3: impl std::ops::FnMut(&types::Error) + Send) where Q: peers::ask::Question { let _: types::Result<Q::Answer> = <membership::Member>::ask_system_leader_noting::<Q>(a0, a1, a2, a3).await; }
fn _145(a0: membership::MemberOptions, a1: std::sync::Arc<dyn storage::Engine>) { let _: types::Result<std::sync::Arc<membership::Member>> = <membership::Member>::load(a0, a1, any()); }
fn _146(a0: &membership::Member, a1: membership::Identity) { let _: () = <membership::Member>::adopt(a0, a1); }
fn _147(a0: &membership::Member) { let _: types::NodeId = <membership::Member>::id(a0); }
fn _148(a0: &membership::Member) { let _: &membership::MemberOptions = <membership::Member>::options(a0); }
fn _149(a0: &membership::Member) { let _: types::Incarnation = <membership::Member>::incarnation(a0); }
fn _150(a0: &membership::Member) { let _: Option<&membership::Identity> = <membership::Member>::identity(a0); }
fn _151(a0: &membership::Member) { let _: Option<&catalog::RecoveryRow> = <membership::Member>::recovery(a0); }
fn _152(a0: &membership::Member) { let _: &runtime::Clock = <membership::Member>::clock(a0); }
fn _153(a0: &membership::Member) { let _: &std::sync::Arc<dyn storage::Engine> = <membership::Member>::engine(a0); }
fn _154(a0: &membership::Member) { let _: &std::sync::Arc<peers::Peers> = <membership::Member>::peers(a0); }
fn _155(a0: &membership::Member) { let _: &std::sync::Arc<membership::Damage> = <membership::Member>::damage(a0); }
fn _156(a0: &membership::Member) { let _: &shard::Registry = <membership::Member>::replicas(a0); }
fn _157(a0: &membership::Member) { let _: &runtime::Lifecycle = <membership::Member>::life(a0); }
fn _158(a0: &membership::Member, a1: types::NodeId) { let _: bool = <membership::Member>::is_alive(a0, a1); }
fn _159(a0: &membership::Member) { let _: std::sync::Arc<catalog::Directory> = <membership::Member>::directory(a0); }
fn _160(a0: &membership::Member) { let _: _ = <membership::Member>::directory_changes(a0); }
async fn _161(a0: &membership::Member, a1: types::Timestamp) { let _: () = <membership::Member>::wait_for_revision(a0, a1).await; }
fn _162(a0: &membership::Member) { let _: catalog::NodeRow = <membership::Member>::row(a0); }
fn _163(a0: &membership::Member, a1: types::ShardId) { let _: types::Result<std::sync::Arc<shard::Shard>> = <membership::Member>::hosted(a0, a1); }
fn _164(a0: &membership::Member) { let _: Vec<membership::Given> = <membership::Member>::given(a0); }
fn _165(a0: &membership::Member) { let _: bool = <membership::Member>::has_hints(a0); }
async fn _166(a0: &membership::Member) { let _: membership::Around = <membership::Member>::look_around(a0).await; }
fn _167(a0: &membership::Member, a1: &types::ShardDescriptor) { let _: types::Error = <membership::Member>::no_leader(a0, a1); }
fn _168(a0: &membership::Member, a1: types::ShardId) { let _: String = <membership::Member>::name_shard(a0, a1); }
fn _169(a0: &membership::Member, a1: types::Error) { let _: types::Error = <membership::Member>::explain_catalog_outage(a0, a1); }
fn _170(a0: &membership::Member, a1: types::Error, a2: &types::ShardDescriptor, a3: &[types::NodeId]) { let _: types::Error = <membership::Member>::explain_outage(a0, a1, a2, a3); }
fn _171(a0: std::sync::Arc<membership::Member>) { let _: membership::MemberClocks = <membership::MemberClocks>::new(a0); }
fn _172(a0: &membership::MemberClocks) { let _: bool = <membership::MemberClocks>::is_wrong(a0); }
fn _173(a0: &membership::MemberClocks, a1: types::NodeId) { let _: bool = <membership::MemberClocks>::is_wrong_on(a0, a1); }
fn _174(a0: &membership::MemberClocks) { let _: types::Result<()> = <membership::MemberClocks>::check(a0); }
fn _175(a0: &membership::MemberClocks) { let _: Option<String> = <membership::MemberClocks>::problem(a0); }
fn _176(a0: &membership::MemberClocks) { let _: Option<i64> = <membership::MemberClocks>::off_ms(a0); }
async fn _177(a0: &membership::MemberClocks) { let _: () = <membership::MemberClocks>::settle(a0).await; }
fn _178(a0: &membership::MemberClocks) { let _: Option<u64> = <membership::MemberClocks>::confirmed_wall_ms(a0); }
async fn _179(a0: &membership::MemberClocks) { let _: bool = <membership::MemberClocks>::confirm(a0).await; }
fn _180() { let _: &types::NodeId = &any::<membership::MemberOptions>().id; }
fn _181() { let _: &String = &any::<membership::MemberOptions>().address; }
fn _182() { let _: &String = &any::<membership::MemberOptions>().http_address; }
fn _183() { let _: &String = &any::<membership::MemberOptions>().zone; }
fn _184() { let _: &String = &any::<membership::MemberOptions>().version; }
fn _185() { let _: &membership::Bootstrap = &any::<membership::MemberOptions>().bootstrap; }
fn _186() { let _: &wire::Credentials = &any::<membership::MemberOptions>().credentials; }
fn _187() { let _: &runtime::Clock = &any::<membership::MemberOptions>().clock; }
fn _188() { has!(membership::MemberOptions: Clone + std::fmt::Debug); }
fn _189(a0: std::sync::Arc<membership::Member>) { let _: membership::Reach = <membership::Reach>::new(a0); }
fn _190(a0: &membership::Reach) { let _: Option<String> = <membership::Reach>::missing(a0); }
fn _191(a0: &membership::Reach) { let _: types::Result<()> = <membership::Reach>::check_catalog(a0); }
fn _192(a0: &membership::Reach) { let _: types::Result<()> = <membership::Reach>::check_shards(a0); }
fn _193() { has!(membership::RevisionAsk: serde::Serialize + Clone + std::fmt::Debug + Copy + peers::ask::Question); }
fn _194() { if let membership::Who::Myself = &any::<membership::Who>() { } }
fn _195() { if let membership::Who::Member(f0, ..) = &any::<membership::Who>() { let _: &peers::ask::IdentityAnswer = f0; } }
fn _196() { if let membership::Who::Newcomer = &any::<membership::Who>() { } }
fn _197() { if let membership::Who::Stranger(f0, ..) = &any::<membership::Who>() { let _: &types::ClusterId = f0; } }
fn _198() { if let membership::Who::Nobody = &any::<membership::Who>() { } }
fn _199() { has!(membership::Who: Clone + std::fmt::Debug); }
fn _200(a0: &std::sync::Arc<membership::Member>, a1: &std::sync::Arc<membership::Reach>) { let _: () = membership::keep_looking_for_others(a0, a1); }
fn _201(a0: &membership::Member, a1: membership::LevelAsk) { let _: types::Result<membership::LevelAnswer> = membership::level::answer(a0, a1); }
fn _202() { has!(membership::lineage::Start: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + Copy); }
fn _203() { has!(membership::lineage::StartAsk: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + peers::ask::Question); }
fn _204(a0: &membership::lineage::StartAsk) { let _: types::NodeId = <membership::lineage::StartAsk>::node(a0); }
fn _205(a0: &dyn storage::Engine, a1: &membership::lineage::StartAsk) { let _: types::Result<bool> = membership::lineage::admit(a0, a1); }
async fn _206(a0: &std::sync::Arc<membership::Member>) { let _: types::Result<()> = membership::lineage::enter(a0).await; }
fn _207(a0: &std::sync::Arc<membership::Member>) { let _: types::Result<()> = membership::lineage::first(a0); }
fn _208() { let _: &&str = &membership::metrics::CLOCK_OFFSET; }
fn _209() { let _: () = membership::metrics::describe(); }
fn _210<T>(a0: &dyn storage::Reader, a1: &str) where T: serde::de::DeserializeOwned { let _: types::Result<Option<T>> = membership::records::load::<T>(a0, a1); }
fn _211<T>(a0: &mut storage::Batch, a1: &str, a2: &T) where T: serde::Serialize { let _: () = membership::records::put::<T>(a0, a1, a2); }
fn _212(a0: Option<&catalog::RecoveryRow>, a1: Option<&catalog::RecoveryRow>, a2: types::ShardId, a3: types::ReplicaId) { let _: bool = membership::recovery::awaits_adoption(a0, a1, a2, a3); }
fn _213(a0: &dyn storage::Reader) { let _: types::Result<Option<catalog::RecoveryRow>> = membership::recovery::load(a0); }
fn _214(a0: &catalog::RecoveryRow, a1: &mut storage::Batch) { let _: () = membership::recovery::put(a0, a1); }
fn _215(a0: &std::sync::Arc<membership::Member>, a1: &std::sync::Arc<membership::MemberClocks>, a2: &std::sync::Arc<membership::Reach>) { let _: () = membership::start(a0, a1, a2); }
fn _216() { let _: &tokio::time::Instant = &any::<monitor::Arrival>().at; }
fn _217() { let _: &&'static str = &any::<monitor::Arrival>().method; }
fn _218() { let _: &monitor::Usage = &any::<monitor::Arrival>().usage; }
fn _219() { let _: &bool = &any::<monitor::Arrival>().forwarded; }
fn _220() { let _: &Option<types::TraceParent> = &any::<monitor::Arrival>().parent; }
fn _221() { has!(monitor::Arrival: Clone + std::fmt::Debug + Copy); }
fn _222() { has!(monitor::Collector: Clone + std::fmt::Debug); }
fn _223(a0: &str) { let _: Result<Option<monitor::Collector>, String> = <monitor::Collector>::parse(a0); }
fn _224<This>(a0: &This) where This: monitor::HasSubject { let _: monitor::Subject<'_> = <This as monitor::HasSubject>::subject(a0); }
fn _225<This>(a0: &This) where This: monitor::HasSubject { let _: Option<&str> = <This as monitor::HasSubject>::counted_table(a0); }
fn _226() { let _: &std::collections::BTreeSet<types::TableId> = &any::<monitor::HealthAsk>().0; }
fn _227() { has!(monitor::HealthAsk: serde::Serialize + Clone + std::fmt::Debug + peers::ask::Question); }
fn _228() { has!(monitor::LoadAsk: serde::Serialize + Clone + std::fmt::Debug + Copy + peers::ask::Question); }
fn _229<'a, F>(a0: Option<&'a monitor::Monitor>, a1: monitor::Arrival, a2: F) { let _: monitor::Measured<'a, F> = <monitor::Measured<'a, F>>::new(a0, a1, a2); }
fn _230<'a, F>(a0: monitor::Measured<'a, F>, a1: &'a dyn monitor::HasSubject) { let _: monitor::Measured<'a, F> = <monitor::Measured<'a, F>>::about(a0, a1); }
fn _231<'a, F>(a0: monitor::Measured<'a, F>, a1: runtime::Wait, a2: tokio::time::Instant) { let _: monitor::Measured<'a, F> = <monitor::Measured<'a, F>>::after(a0, a1, a2); }
fn _232<'a, F>(a0: monitor::Measured<'a, F>, a1: Option<String>) { let _: monitor::Measured<'a, F> = <monitor::Measured<'a, F>>::with_trace_state(a0, a1); }
fn _233(a0: std::sync::Arc<membership::Member>, a1: storage::LogWriter) { let _: monitor::Monitor = <monitor::Monitor>::new(a0, a1); }
fn _234(a0: &monitor::Monitor, a1: monitor::MonitorOptions) { let _: () = <monitor::Monitor>::start(a0, a1); }
fn _235(a0: &monitor::Monitor, a1: u64) { let _: () = <monitor::Monitor>::set_slow_ms(a0, a1); }
fn _236(a0: &monitor::Monitor, a1: u64) { let _: () = <monitor::Monitor>::set_sample_one_in(a0, a1); }
fn _237(a0: &monitor::Monitor, a1: monitor::SlowAsk) { let _: Vec<wire::admin::SlowCall> = <monitor::Monitor>::slow_calls(a0, a1); }
fn _238(a0: &monitor::Monitor, a1: monitor::SlowAsk) { let _: Vec<wire::admin::SlowEntry> = <monitor::Monitor>::slow_entries(a0, a1); }
fn _239(a0: &monitor::Monitor) { let _: &monitor::Samples = <monitor::Monitor>::samples(a0); }
fn _240(a0: &monitor::Monitor) { let _: monitor::Rates = <monitor::Monitor>::rates(a0); }
async fn _241(a0: &monitor::Monitor) { let _: monitor::NodeLoad = <monitor::Monitor>::load(a0).await; }
fn _242(a0: &monitor::Monitor, a1: &monitor::HealthAsk) { let _: std::collections::BTreeMap<types::TableId, limits::Health> = <monitor::Monitor>::health(a0, a1); }
fn _243(a0: &monitor::Monitor) { let _: limits::Health = <monitor::Monitor>::all_calls(a0); }
fn _244(a0: &monitor::Monitor) { let _: String = <monitor::Monitor>::table_metrics(a0); }
fn _245(a0: &monitor::Monitor) { let _: Option<types::Problem> = <monitor::Monitor>::slow_disk(a0); }
fn _246() { let _: &u64 = &any::<monitor::MonitorOptions>().slow_ms; }
fn _247() { let _: &Option<monitor::Collector> = &any::<monitor::MonitorOptions>().collector; }
fn _248() { let _: &u64 = &any::<monitor::MonitorOptions>().sample_one_in; }
fn _249() { has!(monitor::MonitorOptions: Clone + std::fmt::Debug); }
fn _250() { let _: &std::collections::BTreeMap<types::TableId, monitor::Rates> = &any::<monitor::NodeLoad>().rates; }
fn _251() { let _: &std::collections::BTreeMap<types::ShardId, monitor::ShardSize> = &any::<monitor::NodeLoad>().shards; }
fn _252() { has!(monitor::NodeLoad: serde::Serialize + Clone + std::fmt::Debug); }
fn _253() { has!(monitor::Notices: Default + std::fmt::Debug); }
fn _254(a0: &monitor::Notices, a1: types::ProblemCode, a2: Option<String>) { let _: () = <monitor::Notices>::set(a0, a1, a2); }
fn _255(a0: &monitor::Notices, a1: types::NodeId) { let _: Vec<types::Problem> = <monitor::Notices>::problems(a0, a1); }
fn _256() { let _: &f64 = &any::<monitor::Rates>().reads; }
fn _257() { let _: &f64 = &any::<monitor::Rates>().writes; }
fn _258() { has!(monitor::Rates: serde::Serialize + Clone + Default + std::fmt::Debug + Copy); }
fn _259() { let _: &u64 = &monitor::SAMPLES_KEPT_MS; }
fn _260() { let _: &u64 = &monitor::SAMPLE_EVERY_MS; }
fn _261() { let _: &usize = &monitor::SLOW_CALLS_MAX; }
fn _262() { let _: &u64 = &any::<monitor::Sample>().at_ms; }
fn _263() { let _: &Option<f32> = &any::<monitor::Sample>().calls_per_second; }
fn _264() { let _: &Option<f32> = &any::<monitor::Sample>().reads_per_second; }
fn _265() { let _: &Option<f32> = &any::<monitor::Sample>().writes_per_second; }
fn _266() { let _: &Option<f32> = &any::<monitor::Sample>().failures_per_second; }
fn _267() { let _: &Vec<monitor::Bucket> = &any::<monitor::Sample>().call_times; }
fn _268() { let _: &Vec<monitor::Bucket> = &any::<monitor::Sample>().sync_times; }
fn _269() { let _: &Option<f32> = &any::<monitor::Sample>().view_lag_ms; }
fn _270() { let _: &Option<f32> = &any::<monitor::Sample>().leaders; }
fn _271() { let _: &Option<f32> = &any::<monitor::Sample>().cores; }
fn _272() { let _: &Option<f32> = &any::<monitor::Sample>().memory_bytes; }
fn _273() { let _: &Option<f32> = &any::<monitor::Sample>().free_bytes; }
fn _274() { has!(monitor::Sample: serde::Serialize + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _275() { has!(monitor::Samples: Default + std::fmt::Debug); }
fn _276(a0: &monitor::Samples, a1: types::NodeId, a2: impl std::iter::IntoIterator<Item = monitor::Sample>, a3: u64) { let _: () = <monitor::Samples>::add(a0, a1, a2, a3); }
fn _277(a0: &monitor::Samples, a1: types::NodeId) { let _: u64 = <monitor::Samples>::newest_ms(a0, a1); }
fn _278(a0: &monitor::Samples, a1: monitor::SamplesAsk) { let _: Vec<monitor::Sample> = <monitor::Samples>::of(a0, a1); }
fn _279(a0: &monitor::Samples) { let _: Vec<types::NodeId> = <monitor::Samples>::nodes(a0); }
fn _280() { let _: &types::NodeId = &any::<monitor::SamplesAsk>().node; }
fn _281() { let _: &u64 = &any::<monitor::SamplesAsk>().after_ms; }
fn _282() { has!(monitor::SamplesAsk: serde::Serialize + Clone + std::fmt::Debug + Copy + peers::ask::Question); }
fn _283() { let _: &u64 = &any::<monitor::ShardSize>().bytes; }
fn _284() { let _: &Option<u64> = &any::<monitor::ShardSize>().rows; }
fn _285() { has!(monitor::ShardSize: serde::Serialize + Clone + std::fmt::Debug + Copy); }
fn _286() { let _: &std::time::Duration = &any::<monitor::SlowAsk>().last; }
fn _287() { let _: &usize = &any::<monitor::SlowAsk>().limit; }
fn _288() { has!(monitor::SlowAsk: serde::Serialize + Clone + std::fmt::Debug + Copy + peers::ask::Question); }
fn _289() { let _: &monitor::SlowAsk = &any::<monitor::SlowEntriesAsk>().0; }
fn _290() { has!(monitor::SlowEntriesAsk: serde::Serialize + Clone + std::fmt::Debug + Copy + peers::ask::Question); }
fn _291<'a>() { let _: &&'a str = &any::<monitor::Subject<'a>>().table; }
fn _292<'a>() { let _: &Option<&'a [u8]> = &any::<monitor::Subject<'a>>().key; }
fn _293<'a>() { let _: &usize = &any::<monitor::Subject<'a>>().keys; }
fn _294<'a>() { let _: &Option<String> = &any::<monitor::Subject<'a>>().caller; }
fn _295<'a>() { let _: &Option<std::net::IpAddr> = &any::<monitor::Subject<'a>>().address; }
fn _296<'a>() { let _: &Option<&'a str> = &any::<monitor::Subject<'a>>().user; }
fn _297() { if let monitor::Usage::Read = &any::<monitor::Usage>() { } }
fn _298() { if let monitor::Usage::Write = &any::<monitor::Usage>() { } }
fn _299() { if let monitor::Usage::Poll = &any::<monitor::Usage>() { } }
fn _300() { has!(monitor::Usage: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + Copy); }
fn _301() { let _: &&str = &monitor::metrics::PROBLEMS; }
fn _302() { let _: &&str = &monitor::metrics::SLOW_CALLS; }
fn _303() { let _: &&str = &monitor::metrics::SPANS_DROPPED; }
fn _304() { let _: &&str = &monitor::metrics::SPANS_SENT; }
fn _305() { let _: () = monitor::metrics::describe(); }
fn _306(a0: &[types::Problem]) { let _: () = monitor::metrics::show_problems(a0); }
fn _307() { let _: &u64 = &any::<node::ChecksumAnswer>().index; }
fn _308() { let _: &u32 = &any::<node::ChecksumAnswer>().checksum; }
fn _309() { let _: &u64 = &any::<node::ChecksumAnswer>().versions; }
fn _310() { has!(node::ChecksumAnswer: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + Copy); }
fn _311() { let _: &types::ShardId = &any::<node::ChecksumAsk>().shard; }
fn _312() { let _: &u64 = &any::<node::ChecksumAsk>().name; }
fn _313() { has!(node::ChecksumAsk: serde::Serialize + Clone + std::fmt::Debug + Copy + peers::ask::Question); }
fn _314<This>(a0: &This, a1: &str, a2: Option<&str>) where This: node::Configuration { let _: types::Result<Option<String>> = <This as node::Configuration>::check(a0, a1, a2); }
fn _315<This>(a0: &This) where This: node::Configuration { let _: std::collections::BTreeMap<String, node::SettingValues> = <This as node::Configuration>::values(a0); }
fn _316() { has!(node::KeysAsk: serde::Serialize + Clone + std::fmt::Debug + Copy + peers::ask::Question); }
fn _317(a0: types::ShardId) { let _: node::KeysAsk = <node::KeysAsk>::of(a0); }
fn _318() { has!(node::MiddleAsk: serde::Serialize + Clone + std::fmt::Debug + Copy + peers::ask::Question); }
fn _319(a0: types::ShardId) { let _: node::MiddleAsk = <node::MiddleAsk>::of(a0); }
fn _320() { has!(node::Node: Send + Sync + peers::ask::Answers); }
fn _321(a0: &node::Node) { let _: peers::ask::IdentityAnswer = <node::Node>::introduction(a0); }
async fn _322(a0: node::NodeOptions, a1: std::sync::Arc<dyn storage::Engine>, a2: storage::LogWriter) { let _: types::Result<std::sync::Arc<node::Node>> = <node::Node>::start(a0, a1, a2).await; }
async fn _323(a0: catalog::NodeState, a1: node::NodeOptions, a2: std::sync::Arc<dyn storage::Engine>, a3: storage::LogWriter) { let _: types::Result<std::sync::Arc<node::Node>> = <node::Node>::start_as(a0, a1, a2, a3).await; }
fn _324(a0: &node::Node) { let _: &node::NodeOptions = <node::Node>::options(a0); }
fn _325(a0: &node::Node) { let _: &node::Tuning = <node::Node>::tuning(a0); }
fn _326(a0: &node::Node) { let _: &std::sync::Arc<membership::Member> = <node::Node>::member(a0); }
fn _327(a0: &node::Node) { let _: Option<&std::sync::Arc<security::Gatekeeper>> = <node::Node>::gatekeeper(a0); }
fn _328(a0: &node::Node) { let _: types::NodeId = <node::Node>::id(a0); }
fn _329(a0: &node::Node) { let _: &runtime::Clock = <node::Node>::clock(a0); }
fn _330(a0: &node::Node) { let _: std::sync::Arc<catalog::Directory> = <node::Node>::directory(a0); }
fn _331(a0: &node::Node) { let _: &shard::Registry = <node::Node>::replicas(a0); }
fn _332(a0: &node::Node) { let _: &std::sync::Arc<replicas::Host> = <node::Node>::host(a0); }
fn _333(a0: &node::Node) { let _: &membership::MemberClocks = <node::Node>::clocks(a0); }
fn _334(a0: &node::Node) { let _: &membership::Reach = <node::Node>::reach(a0); }
fn _335(a0: &node::Node) { let _: &replicas::Fitness = <node::Node>::fitness(a0); }
fn _336(a0: &node::Node) { let _: &replicas::Handover = <node::Node>::handover(a0); }
fn _337(a0: &node::Node) { let _: &replicas::Takeover = <node::Node>::takeover(a0); }
fn _338(a0: &node::Node) { let _: &router::Router = <node::Node>::router(a0); }
fn _339(a0: &node::Node) { let _: &router::Freshness = <node::Node>::freshness(a0); }
fn _340(a0: &node::Node) { let _: &monitor::Monitor = <node::Node>::monitor(a0); }
fn _341(a0: &node::Node) { let _: &monitor::Notices = <node::Node>::notices(a0); }
fn _342(a0: &node::Node) { let _: &views::Views = <node::Node>::views(a0); }
fn _343(a0: &node::Node) { let _: &std::sync::Arc<node::canaries::Canaries> = <node::Node>::canaries(a0); }
fn _344(a0: &node::Node) { let _: &std::sync::Arc<node::checks::Checks> = <node::Node>::checks(a0); }
fn _345(a0: &node::Node) { let _: &std::sync::Arc<rules::Rules> = <node::Node>::rules(a0); }
fn _346(a0: &node::Node, a1: std::sync::Arc<dyn peers::ask::Answers>) { let _: () = <node::Node>::set_control(a0, a1); }
fn _347(a0: &node::Node) { let _: types::Result<()> = <node::Node>::is_ready(a0); }
fn _348(a0: &node::Node) { let _: _ = <node::Node>::fatal(a0); }
async fn _349(a0: &node::Node) { let _: () = <node::Node>::stop(a0).await; }
fn _350(a0: &node::Node) { let _: Option<node::ProcessorReport> = <node::Node>::processors(a0); }
fn _351(a0: &node::Node) { let _: node::NodeReport = <node::Node>::report(a0); }
fn _352() { let _: &types::NodeId = &any::<node::NodeOptions>().id; }
fn _353() { let _: &String = &any::<node::NodeOptions>().address; }
fn _354() { let _: &String = &any::<node::NodeOptions>().http_address; }
fn _355() { let _: &String = &any::<node::NodeOptions>().zone; }
fn _356() { let _: &membership::Bootstrap = &any::<node::NodeOptions>().bootstrap; }
fn _357() { let _: &raft::Timers = &any::<node::NodeOptions>().timers; }
fn _358() { let _: &raft::LogBounds = &any::<node::NodeOptions>().log; }
fn _359() { let _: &types::Limits = &any::<node::NodeOptions>().limits; }
fn _360() { let _: &std::time::Duration = &any::<node::NodeOptions>().replace_lost_after; }
fn _361() { let _: &node::Sizes = &any::<node::NodeOptions>().sizes; }
fn _362() { let _: &views::ScrubOptions = &any::<node::NodeOptions>().scrub; }
fn _363() { let _: &Option<node::Processors> = &any::<node::NodeOptions>().processors; }
fn _364() { let _: &Option<security::SecurityOptions> = &any::<node::NodeOptions>().security; }
fn _365() { let _: &String = &any::<node::NodeOptions>().version; }
fn _366() { let _: &runtime::Clock = &any::<node::NodeOptions>().clock; }
fn _367() { has!(node::NodeOptions: Clone + std::fmt::Debug); }
fn _368() { let _: &types::NodeId = &any::<node::NodeReport>().node; }
fn _369() { let _: &types::Timestamp = &any::<node::NodeReport>().revision; }
fn _370() { let _: &Vec<types::NodeId> = &any::<node::NodeReport>().hears; }
fn _371() { let _: &Option<String> = &any::<node::NodeReport>().disk; }
fn _372() { let _: &Option<String> = &any::<node::NodeReport>().clock; }
fn _373() { let _: &Option<i64> = &any::<node::NodeReport>().clock_off_ms; }
fn _374() { let _: &Option<node::ProcessorReport> = &any::<node::NodeReport>().processors; }
fn _375() { let _: &Vec<types::Problem> = &any::<node::NodeReport>().problems; }
fn _376() { let _: &Vec<node::ShardReport> = &any::<node::NodeReport>().shards; }
fn _377() { has!(node::NodeReport: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _378(a0: &node::NodeReport) { let _: bool = <node::NodeReport>::disk_is_full(a0); }
fn _379() { let _: &types::ShardId = &any::<node::NoteChecksumAsk>().shard; }
fn _380() { let _: &u64 = &any::<node::NoteChecksumAsk>().name; }
fn _381() { has!(node::NoteChecksumAsk: serde::Serialize + Clone + std::fmt::Debug + Copy + peers::ask::Question); }
fn _382() { has!(node::PeerService: Clone + wire::proto::internal::peer_server::Peer); }
fn _383(a0: std::sync::Arc<node::Node>) { let _: wire::proto::internal::peer_server::PeerServer<node::PeerService> = <node::PeerService>::server(a0); }
fn _384() { let _: &u32 = &any::<node::ProcessorReport>().threads; }
fn _385() { let _: &node::ProcessorTime = &any::<node::ProcessorReport>().time; }
fn _386() { has!(node::ProcessorReport: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + Copy); }
fn _387() { let _: &u32 = &any::<node::ProcessorTime>().cores; }
fn _388() { let _: &u64 = &any::<node::ProcessorTime>().used_ms; }
fn _389() { let _: &u64 = &any::<node::ProcessorTime>().idle_ms; }
fn _390() { let _: &u64 = &any::<node::ProcessorTime>().all_ms; }
fn _391() { has!(node::ProcessorTime: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + Default + std::fmt::Debug + Copy); }
fn _392() { let _: &u32 = &any::<node::Processors>().threads; }
fn _393() { let _: &_ = &any::<node::Processors>().read; }
fn _394() { has!(node::Processors: Clone + std::fmt::Debug + Copy); }
fn _395() { has!(node::ReportAsk: serde::Serialize + Clone + std::fmt::Debug + Copy + peers::ask::Question); }
fn _396() { let _: &String = &any::<node::SettingValues>().effective; }
fn _397() { let _: &String = &any::<node::SettingValues>().configured; }
fn _398() { has!(node::SettingValues: serde::Serialize + Clone + std::fmt::Debug); }
fn _399() { let _: &types::ShardId = &any::<node::ShardReport>().shard; }
fn _400() { let _: &types::ReplicaId = &any::<node::ShardReport>().replica; }
fn _401() { let _: &String = &any::<node::ShardReport>().part; }
fn _402() { let _: &Option<types::NodeId> = &any::<node::ShardReport>().leader; }
fn _403() { let _: &u64 = &any::<node::ShardReport>().term; }
fn _404() { let _: &u64 = &any::<node::ShardReport>().last_log; }
fn _405() { let _: &u64 = &any::<node::ShardReport>().applied; }
fn _406() { let _: &Vec<types::ReplicaId> = &any::<node::ShardReport>().voters; }
fn _407() { let _: &Vec<types::ReplicaId> = &any::<node::ShardReport>().learners; }
fn _408() { let _: &bool = &any::<node::ShardReport>().joint; }
fn _409() { let _: &u64 = &any::<node::ShardReport>().requests; }
fn _410() { let _: &u64 = &any::<node::ShardReport>().written; }
fn _411() { let _: &u64 = &any::<node::ShardReport>().bytes; }
fn _412() { let _: &types::Epoch = &any::<node::ShardReport>().epoch; }
fn _413() { let _: &bool = &any::<node::ShardReport>().members_applied; }
fn _414() { let _: &u64 = &any::<node::ShardReport>().ahead_ms; }
fn _415() { let _: &Vec<types::NodeId> = &any::<node::ShardReport>().needing_snapshots; }
fn _416() { let _: &Option<String> = &any::<node::ShardReport>().failure; }
fn _417() { has!(node::ShardReport: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _418(a0: &node::ShardReport) { let _: bool = <node::ShardReport>::is_leader(a0); }
fn _419(a0: &node::ShardReport, a1: &types::ShardDescriptor) { let _: bool = <node::ShardReport>::is_settled(a0, a1); }
fn _420() { let _: &u64 = &any::<node::Sizes>().split_bytes; }
fn _421() { let _: &u64 = &any::<node::Sizes>().split_load; }
fn _422() { let _: &bool = &any::<node::Sizes>().split_for_work; }
fn _423() { let _: &u32 = &any::<node::Sizes>().split_observations; }
fn _424() { let _: &std::time::Duration = &any::<node::Sizes>().merge_after; }
fn _425() { let _: &Option<std::time::Duration> = &any::<node::Sizes>().gather_after; }
fn _426() { has!(node::Sizes: Clone + std::cmp::Eq + std::cmp::PartialEq + Default + std::fmt::Debug + Copy); }
fn _427(a0: &node::Sizes, a1: u64, a2: node::Work) { let _: bool = <node::Sizes>::are_exceeded(a0, a1, a2); }
fn _428() { let _: &runtime::Live<std::time::Duration> = &any::<node::Tuning>().replace_lost_after; }
fn _429() { let _: &runtime::Live<node::Sizes> = &any::<node::Tuning>().sizes; }
fn _430() { let _: &runtime::Live<Option<usize>> = &any::<node::Tuning>().moves_max; }
fn _431() { let _: &std::sync::atomic::AtomicUsize = &any::<node::Tuning>().calls_max; }
fn _432() { let _: &usize = &<node::Tuning>::CALLS_MAX; }
fn _433(a0: &node::Tuning, a1: std::sync::Arc<dyn node::Configuration>) { let _: () = <node::Tuning>::register(a0, a1); }
fn _434(a0: &node::Tuning) { let _: types::Result<&dyn node::Configuration> = <node::Tuning>::configuration(a0); }
fn _435() { let _: &u64 = &any::<node::Work>().weight; }
fn _436() { let _: &bool = &any::<node::Work>().is_too_much; }
fn _437() { has!(node::Work: Clone + std::cmp::Eq + std::cmp::PartialEq + Default + std::fmt::Debug + Copy); }
fn _438() { let _: &std::time::Duration = &node::canaries::CANARY_TIMEOUT; }
fn _439(a0: &std::sync::Arc<node::canaries::Canaries>) { let _: () = <node::canaries::Canaries>::start(a0); }
fn _440(a0: &node::canaries::Canaries, a1: std::time::Duration) { let _: () = <node::canaries::Canaries>::set_interval(a0, a1); }
fn _441() { let _: &usize = &node::canaries::PROBED_GROUPS_MAX; }
fn _442() { let _: &Vec<types::ShardId> = &any::<node::canaries::ProbeAsk>().0; }
fn _443() { has!(node::canaries::ProbeAsk: serde::Serialize + Clone + std::fmt::Debug + peers::ask::Question); }
fn _444(a0: &catalog::Directory, a1: types::ShardId) { let _: _ = node::canaries::groups_from(a0, a1); }
fn _445() { let _: &&str = &node::canaries::metrics::CANARIES; }
fn _446() { let _: &&str = &node::canaries::metrics::FAILURES; }
fn _447() { let _: &&str = &node::canaries::metrics::SECONDS; }
fn _448() { let _: () = node::canaries::metrics::describe(); }
fn _449() { let _: &u32 = &any::<node::checks::CheckOptions>().percent; }
fn _450() { let _: &std::time::Duration = &any::<node::checks::CheckOptions>().every; }
fn _451() { has!(node::checks::CheckOptions: Clone + std::cmp::Eq + std::cmp::PartialEq + Default + std::fmt::Debug + Copy); }
fn _452(a0: &std::sync::Arc<node::checks::Checks>, a1: node::checks::CheckOptions) { let _: () = <node::checks::Checks>::set_options(a0, a1); }
fn _453(a0: &node::checks::Checks, a1: Option<String>) { let _: () = <node::checks::Checks>::set_obstacle(a0, a1); }
fn _454() { let _: &types::ShardId = &any::<node::checks::NewReplicaAsk>().shard; }
fn _455() { let _: &types::ReplicaId = &any::<node::checks::NewReplicaAsk>().replica; }
fn _456() { has!(node::checks::NewReplicaAsk: serde::Serialize + Clone + std::fmt::Debug + Copy + peers::ask::Question); }
fn _457() { let _: &types::NodeId = &any::<node::checks::NewStoreAsk>().0; }
fn _458() { has!(node::checks::NewStoreAsk: serde::Serialize + Clone + std::fmt::Debug + Copy + peers::ask::Question); }
fn _459() { let _: &&str = &node::checks::metrics::DAMAGE_FOUND; }
fn _460() { let _: &&str = &node::checks::metrics::DIFFERENCES; }
fn _461() { let _: &&str = &node::checks::metrics::PIECES; }
fn _462() { let _: &&str = &node::checks::metrics::REPAIRS; }
fn _463() { let _: &&str = &node::checks::metrics::SHARD_PASSES; }
fn _464() { let _: &&str = &node::checks::metrics::STORE_PASSES; }
fn _465() { let _: () = node::checks::metrics::describe(); }
fn _466() { has!(node::transactions::HostsKeyAsk: serde::Serialize + Clone + std::fmt::Debug + peers::ask::Question); }
async fn _467(a0: &std::sync::Arc<node::transactions::Transactions>, a1: &std::sync::Arc<shard::Shard>, a2: &shard::Command, a3: types::Rank, a4: tokio::time::Instant) { let _: types::Result<types::Outcome> = <node::transactions::Transactions>::run(a0, a1, a2, a3, a4).await; }
async fn _468(a0: &node::transactions::Transactions, a1: types::ShardId, a2: bytes::Bytes) { let _: bytes::Bytes = <node::transactions::Transactions>::answer(a0, a1, a2).await; }
async fn _469(a0: &node::transactions::Transactions) { let _: () = <node::transactions::Transactions>::sweep(a0).await; }
fn _470(a0: &node::transactions::Transactions, a1: node::transactions::HostsKeyAsk) { let _: types::Result<bool> = <node::transactions::Transactions>::hosts_key(a0, a1); }
fn _471(a0: std::sync::Arc<membership::Member>, a1: std::sync::Arc<replicas::Fitness>) { let _: std::sync::Arc<node::transactions::Transactions> = <node::transactions::Transactions>::new(a0, a1); }
fn _472(a0: &node::transactions::Transactions) { let _: Option<String> = <node::transactions::Transactions>::stuck(a0); }
fn _473() { let _: &&str = &node::transactions::metrics::CONFLICTS; }
fn _474() { let _: &&str = &node::transactions::metrics::RESOLVED; }
fn _475() { let _: &&str = &node::transactions::metrics::TRANSACTIONS; }
fn _476() { let _: () = node::transactions::metrics::describe(); }
fn _477() { let _: &ops::Checks = &any::<ops::Balancing>().ready_for_any; }
fn _478() { let _: &ops::Probes = &any::<ops::Balancing>().probes; }
fn _479() { let _: &security::TrustedProxies = &any::<ops::Balancing>().proxies; }
fn _480() { has!(ops::Balancing: Clone); }
fn _481() { has!(ops::Checks: Clone + Default); }
fn _482() { let _: ops::Checks = <ops::Checks>::new(); }
fn _483(a0: &ops::Checks, a1: &'static str, a2: impl std::ops::Fn() -> Result<(), String> + Send + Sync + 'static) { let _: () = <ops::Checks>::set(a0, a1, a2); }
fn _484(a0: &ops::Checks, a1: &'static str, a2: impl std::convert::Into<String>) { let _: () = <ops::Checks>::fail(a0, a1, a2); }
fn _485(a0: &ops::Checks) { let _: Vec<ops::Finding> = <ops::Checks>::run(a0); }
fn _486(a0: &ops::Checks) { let _: bool = <ops::Checks>::pass(a0); }
fn _487<A>() { let _: &A = &any::<ops::CountingAllocator<A>>().0; }
fn _488() { let _: &String = &any::<ops::Endpoints>().title; }
fn _489() { let _: &ops::Recorder = &any::<ops::Endpoints>().recorder; }
fn _490() { let _: &ops::Checks = &any::<ops::Endpoints>().live; }
fn _491() { let _: &ops::Checks = &any::<ops::Endpoints>().ready; }
fn _492() { let _: &Option<std::sync::Arc<security::Certificates>> = &any::<ops::Endpoints>().certificates; }
fn _493() { let _: &Vec<String> = &any::<ops::Endpoints>().hosts; }
fn _494() { has!(ops::Endpoints: Clone); }
fn _495() { let _: &&'static str = &any::<ops::Finding>().name; }
fn _496() { let _: &Option<String> = &any::<ops::Finding>().problem; }
fn _497() { has!(ops::Finding: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _498(a1: ops::Endpoints) { let _: std::io::Result<ops::Http> = <ops::Http>::serve(any(), a1); }
fn _499(a1: ops::Endpoints, a2: ops::Balancing) { let _: std::io::Result<ops::Http> = <ops::Http>::serve_with(any(), a1, a2); }
fn _500(a0: &ops::Http, a1: &std::sync::Arc<security::Gatekeeper>, a2: &std::sync::Arc<control::Control>) { let _: () = <ops::Http>::identify_with(a0, a1, a2); }
fn _501(a0: &ops::Http) { let _: () = <ops::Http>::mount(a0, any()); }
fn _502(a0: &ops::Http) { let _: std::net::SocketAddr = <ops::Http>::address(a0); }
async fn _503(a0: ops::Http) { let _: () = <ops::Http>::close(a0).await; }
fn _504() { has!(ops::Probes: Clone + Default); }
fn _505(a0: &ops::Probes, a1: tokio::time::Instant) { let _: () = <ops::Probes>::note(a0, a1); }
fn _506(a0: &ops::Probes, a1: tokio::time::Instant) { let _: bool = <ops::Probes>::are_regular(a0, a1); }
fn _507() { let _: &u32 = &any::<ops::ProcessorTime>().cores; }
fn _508() { let _: &u64 = &any::<ops::ProcessorTime>().used_ms; }
fn _509() { let _: &u64 = &any::<ops::ProcessorTime>().idle_ms; }
fn _510() { let _: &u64 = &any::<ops::ProcessorTime>().all_ms; }
fn _511() { has!(ops::ProcessorTime: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + Copy); }
fn _512() { has!(ops::Recorder: Clone); }
fn _513() { let _: ops::Recorder = <ops::Recorder>::install(); }
fn _514(a0: &ops::Recorder, a1: impl std::ops::Fn() -> String + Send + Sync + 'static) { let _: () = <ops::Recorder>::append(a0, a1); }
fn _515(a0: &ops::Recorder) { let _: String = <ops::Recorder>::render(a0); }
async fn _516(a0: ops::Recorder) { let _: () = <ops::Recorder>::fold_samples(a0).await; }
fn _517(a0: impl std::ops::FnOnce()) { let _: () = ops::declare(a0); }
fn _518() { if let ops::logs::Format::Text = &any::<ops::logs::Format>() { } }
fn _519() { if let ops::logs::Format::Json = &any::<ops::logs::Format>() { } }
fn _520() { has!(ops::logs::Format: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + Copy); }
fn _521(a0: &str) { let _: Result<(), String> = ops::logs::check(a0); }
fn _522(a0: &str, a1: ops::logs::Format) { let _: Result<(), String> = ops::logs::install(a0, a1); }
fn _523() { let _: () = ops::metrics::describe(); }
fn _524() { let _: Option<ops::ProcessorTime> = ops::processor_time(); }
fn _525() { let _: &usize = &peers::MESSAGE_BYTES_MAX; }
fn _526() { let _: &std::sync::Arc<peers::Peers> = &any::<peers::PeerTransport>().0; }
fn _527() { has!(peers::PeerTransport: raft::Transport); }
fn _528() { let _: &runtime::Live<u64> = &any::<peers::Peers>().snapshot_rate; }
fn _529() { has!(peers::Peers: Send + Sync); }
async fn _530<Q>(a0: &peers::Peers, a1: types::NodeId, a2: &Q) where Q: peers::ask::Question { let _: types::Result<Q::Answer> = <peers::Peers>::ask::<Q>(a0, a1, a2).await; }
async fn _531<Q>(a0: &peers::Peers, a1: types::NodeId, a2: &Q, a3: std::time::Duration) where Q: peers::ask::Question { let _: types::Result<Q::Answer> = <peers::Peers>::ask_for::<Q>(a0, a1, a2, a3).await; }
async fn _532<A>(a0: &peers::Peers, a1: types::NodeId, a2: &str, a3: bytes::Bytes, a4: std::time::Duration) where A: serde::de::DeserializeOwned { let _: types::Result<A> = <peers::Peers>::ask_encoded::<A>(a0, a1, a2, a3, a4).await; }
async fn _533<Q>(a0: &peers::Peers, a1: types::NodeId, a2: &Q, a3: std::time::Duration) where Q: peers::ask::Question { let _: types::Result<Q::Answer> = <peers::Peers>::ask_often::<Q>(a0, a1, a2, a3).await; }
async fn _534(a0: &peers::Peers, a1: &str, a2: std::time::Duration) { let _: types::Result<peers::ask::IdentityAnswer> = <peers::Peers>::who_is_at(a0, a1, a2).await; }
async fn _535(a0: &peers::Peers, a1: &str, a2: peers::To, a3: &str, a4: bytes::Bytes, a5: std::time::Duration) { let _: types::Result<bytes::Bytes> = <peers::Peers>::ask_at(a0, a1, a2, a3, a4, a5).await; }
async fn _536(a0: &peers::Peers, a1: &str, a2: peers::To, a3: &str, a4: bytes::Bytes, a5: std::time::Duration) { let _: types::Result<(bytes::Bytes, Option<u64>)> = <peers::Peers>::ask_dated(a0, a1, a2, a3, a4, a5).await; }
fn _537(a0: types::NodeId, a1: &str, a2: wire::Credentials, a3: runtime::Clock) { let _: std::sync::Arc<peers::Peers> = <peers::Peers>::new(a0, a1, a2, a3, any()); }
fn _538(a0: &peers::Peers) { let _: types::NodeId = <peers::Peers>::me(a0); }
fn _539(a0: &peers::Peers) { let _: &str = <peers::Peers>::own_address(a0); }
fn _540(a0: &peers::Peers, a1: std::sync::Weak<dyn peers::ask::Answers>) { let _: () = <peers::Peers>::set_own_answers(a0, a1); }
fn _541(a0: &peers::Peers, a1: types::ClusterId) { let _: () = <peers::Peers>::set_cluster(a0, a1); }
fn _542(a0: &peers::Peers) { let _: Option<types::ClusterId> = <peers::Peers>::cluster(a0); }
fn _543(a0: &peers::Peers, a1: types::NodeId, a2: &str) { let _: () = <peers::Peers>::set_address(a0, a1, a2); }
fn _544(a0: &peers::Peers, a1: types::NodeId, a2: &str) { let _: () = <peers::Peers>::see(a0, a1, a2); }
fn _545(a0: &peers::Peers, a1: types::NodeId, a2: &str) { let _: () = <peers::Peers>::miss(a0, a1, a2); }
fn _546(a0: &peers::Peers, a1: types::NodeId) { let _: Option<String> = <peers::Peers>::address(a0, a1); }
fn _547(a0: &peers::Peers) { let _: Vec<String> = <peers::Peers>::addresses(a0); }
fn _548(a0: &peers::Peers) { let _: Vec<types::NodeId> = <peers::Peers>::known(a0); }
fn _549(a0: &peers::Peers, a1: types::NodeId) { let _: bool = <peers::Peers>::is_alive(a0, a1); }
fn _550(a0: &peers::Peers, a1: types::NodeId) { let _: () = <peers::Peers>::note_answer(a0, a1); }
fn _551(a0: &peers::Peers, a1: peers::Sign) { let _: () = <peers::Peers>::report_sign(a0, a1); }
fn _552(a0: &peers::Peers, a1: types::NodeId, a2: tokio::time::Instant) { let _: () = <peers::Peers>::silence(a0, a1, a2); }
fn _553(a0: &peers::Peers) { let _: () = <peers::Peers>::close(a0); }
fn _554(a0: &std::sync::Arc<peers::Peers>, a1: types::NodeId, a2: types::ShardId, a3: bytes::Bytes) { let _: _ = <peers::Peers>::send_step(a0, a1, a2, a3); }
fn _555(a0: &peers::Peers, a1: peers::Sign) { let _: () = <peers::Peers>::tell(a0, a1); }
fn _556() { let _: &u64 = &peers::SNAPSHOT_BYTES_PER_SECOND; }
fn _557() { let _: &u32 = &peers::STEP_FRAME; }
fn _558() { if let peers::Sign::LinkBroke(f0, ..) = &any::<peers::Sign>() { let _: &types::NodeId = f0; } }
fn _559() { if let peers::Sign::StartedAgain(f0, ..) = &any::<peers::Sign>() { let _: &types::NodeId = f0; } }
fn _560() { has!(peers::Sign: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + Copy); }
fn _561() { if let peers::To::Anyone = &any::<peers::To>() { } }
fn _562() { if let peers::To::Member = &any::<peers::To>() { } }
fn _563() { if let peers::To::Node(f0, ..) = &any::<peers::To>() { let _: &types::NodeId = f0; } }
fn _564() { has!(peers::To: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + Copy); }
fn _565() { let _: &std::time::Duration = &peers::ask::ASK_TIMEOUT; }
fn _566<'a, This>(a0: &'a This, a1: &'a str, a2: bytes::Bytes) where This: peers::ask::Answers { let _: _ = <This as peers::ask::Answers>::answer(a0, a1, a2); }
fn _567() { let _: &types::NodeId = &any::<peers::ask::IdentityAnswer>().node; }
fn _568() { let _: &Option<types::ClusterId> = &any::<peers::ask::IdentityAnswer>().cluster; }
fn _569() { let _: &types::Incarnation = &any::<peers::ask::IdentityAnswer>().incarnation; }
fn _570() { let _: &String = &any::<peers::ask::IdentityAnswer>().address; }
fn _571() { let _: &Vec<String> = &any::<peers::ask::IdentityAnswer>().others; }
fn _572() { let _: &Option<u64> = &any::<peers::ask::IdentityAnswer>().machine_ms; }
fn _573() { let _: &Option<u64> = &any::<peers::ask::IdentityAnswer>().wall_ms; }
fn _574() { has!(peers::ask::IdentityAnswer: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _575() { let _: &types::ClusterId = &any::<peers::ask::Introduction>().cluster; }
fn _576() { let _: &types::NodeId = &any::<peers::ask::Introduction>().node; }
fn _577() { let _: &String = &any::<peers::ask::Introduction>().address; }
fn _578() { has!(peers::ask::Introduction: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + peers::ask::Question); }
fn _579() { if let peers::ask::JoinAnswer::Empty { node: f0, .. } = &any::<peers::ask::JoinAnswer>() { let _: &types::NodeId = f0; } }
fn _580() { if let peers::ask::JoinAnswer::Member { cluster: f0, system: f1, nodes: f2, level: f3, .. } = &any::<peers::ask::JoinAnswer>() { let _: &types::ClusterId = f0; let _: &Box<types::ShardDescriptor> = f1; let _: &Vec<catalog::NodeRow> = f2; let _: &types::Level = f3; } }
fn _581() { has!(peers::ask::JoinAnswer: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _582() { let _: &Option<types::ClusterId> = &any::<peers::ask::JoinAsk>().cluster; }
fn _583() { let _: &catalog::NodeRow = &any::<peers::ask::JoinAsk>().row; }
fn _584() { let _: &bool = &any::<peers::ask::JoinAsk>().passed_on; }
fn _585() { let _: &types::Level = &any::<peers::ask::JoinAsk>().level; }
fn _586() { has!(peers::ask::JoinAsk: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + peers::ask::Question); }
fn _587<This>() where This: peers::ask::Question { let _: &&'static str = &<This as peers::ask::Question>::KIND; }
fn _588<This>() where This: peers::ask::Question { let _: std::marker::PhantomData<<This as peers::ask::Question>::Answer>; }
fn _589() { let _: &types::ShardId = &any::<peers::ask::ShardAsk>().shard; }
fn _590() { has!(peers::ask::ShardAsk: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + Copy); }
fn _591<T>(a0: &[u8]) where T: serde::de::DeserializeOwned { let _: types::Result<T> = peers::ask::decode::<T>(a0); }
fn _592<T>(a0: &T) where T: serde::Serialize { let _: bytes::Bytes = peers::ask::encode::<T>(a0); }
fn _593(a0: &str) { let _: bool = peers::ask::open_to_strangers(a0); }
fn _594<Q>(a0: types::Result<Q::Answer>) where Q: peers::ask::Question { let _: types::Result<bytes::Bytes> = peers::ask::reply::<Q>(a0); }
fn _595(a0: &str) { let _: types::Result<tonic::transport::Endpoint> = peers::endpoint(a0); }
fn _596() { let _: &&str = &peers::metrics::FLUSH_FRAMES; }
fn _597() { let _: &&str = &peers::metrics::FRAMES_REFUSED; }
fn _598() { let _: &&str = &peers::metrics::FRAMES_SENT; }
fn _599() { let _: &&str = &peers::metrics::LINKS_BROKEN; }
fn _600() { let _: &&str = &peers::metrics::SNAPSHOTS_RECEIVED; }
fn _601() { let _: &&str = &peers::metrics::SNAPSHOT_BYTES_SENT; }
fn _602() { let _: () = peers::metrics::describe(); }
async fn _603(a0: &mut tonic::Streaming<wire::proto::internal::SnapshotChunk>) { let _: Result<wire::proto::internal::SnapshotHeader, tonic::Status> = peers::receive_header(a0).await; }
async fn _604(a0: &std::path::Path, a1: types::ShardId, a2: tonic::Streaming<wire::proto::internal::SnapshotChunk>) { let _: Result<raft::Staged, tonic::Status> = peers::stage(a0, a1, a2).await; }
fn _605() { let _: &u32 = &placement::CAPACITY_MAX; }
fn _606() { let _: &types::NodeId = &any::<placement::Candidate>().node; }
fn _607() { let _: &String = &any::<placement::Candidate>().zone; }
fn _608() { let _: &u32 = &any::<placement::Candidate>().capacity; }
fn _609() { let _: &u32 = &any::<placement::Candidate>().load; }
fn _610() { let _: &u32 = &any::<placement::Candidate>().leaders; }
fn _611() { has!(placement::Candidate: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _612() { let _: &f64 = &placement::EPSILON; }
fn _613() { let _: &usize = &any::<placement::balance::Bounds>().moves_max; }
fn _614() { let _: &usize = &any::<placement::balance::Bounds>().moves_per_node_max; }
fn _615() { let _: &usize = &any::<placement::balance::Bounds>().transfers_max; }
fn _616() { let _: &f64 = &any::<placement::balance::Bounds>().tolerance; }
fn _617() { let _: &f64 = &any::<placement::balance::Bounds>().load_tolerance; }
fn _618() { let _: &u64 = &any::<placement::balance::Bounds>().load_min; }
fn _619() { has!(placement::balance::Bounds: Clone + std::cmp::PartialEq + Default + std::fmt::Debug + Copy); }
fn _620() { let _: &Vec<placement::balance::NodeEntry> = &any::<placement::balance::Inventory>().nodes; }
fn _621() { let _: &Vec<placement::balance::ShardEntry> = &any::<placement::balance::Inventory>().shards; }
fn _622() { has!(placement::balance::Inventory: Clone + std::cmp::Eq + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _623() { let _: &types::ReplicaId = &any::<placement::balance::Moving>().replica; }
fn _624() { let _: &types::NodeId = &any::<placement::balance::Moving>().to; }
fn _625() { has!(placement::balance::Moving: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + Copy); }
fn _626() { let _: &types::NodeId = &any::<placement::balance::NodeEntry>().node; }
fn _627() { let _: &String = &any::<placement::balance::NodeEntry>().zone; }
fn _628() { let _: &u32 = &any::<placement::balance::NodeEntry>().capacity; }
fn _629() { let _: &placement::balance::NodeState = &any::<placement::balance::NodeEntry>().standing; }
fn _630() { let _: &bool = &any::<placement::balance::NodeEntry>().reachable; }
fn _631() { let _: &bool = &any::<placement::balance::NodeEntry>().leaves; }
fn _632() { let _: &bool = &any::<placement::balance::NodeEntry>().spare; }
fn _633() { let _: &Option<placement::balance::Processors> = &any::<placement::balance::NodeEntry>().processors; }
fn _634() { has!(placement::balance::NodeEntry: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _635() { let _: &types::NodeId = &any::<placement::balance::NodeParts>().node; }
fn _636() { let _: &placement::balance::ShareOf = &any::<placement::balance::NodeParts>().replicas; }
fn _637() { let _: &placement::balance::ShareOf = &any::<placement::balance::NodeParts>().leaders; }
fn _638() { let _: &placement::balance::ShareOf = &any::<placement::balance::NodeParts>().load; }
fn _639() { has!(placement::balance::NodeParts: Clone + std::cmp::PartialEq + std::fmt::Debug + Copy); }
fn _640() { if let placement::balance::NodeState::Serving = &any::<placement::balance::NodeState>() { } }
fn _641() { if let placement::balance::NodeState::Draining = &any::<placement::balance::NodeState>() { } }
fn _642() { if let placement::balance::NodeState::Lost = &any::<placement::balance::NodeState>() { } }
fn _643() { has!(placement::balance::NodeState: Clone + std::cmp::Eq + std::cmp::Ord + std::cmp::PartialEq + std::cmp::PartialOrd + std::fmt::Debug + Copy); }
fn _644() { let _: &Vec<placement::balance::Step> = &any::<placement::balance::Plan>().steps; }
fn _645() { let _: &Vec<String> = &any::<placement::balance::Plan>().stuck; }
fn _646() { let _: &bool = &any::<placement::balance::Plan>().settled; }
fn _647() { let _: &Vec<placement::balance::NodeParts> = &any::<placement::balance::Plan>().nodes; }
fn _648() { has!(placement::balance::Plan: Clone + std::cmp::PartialEq + std::fmt::Debug); }
fn _649(a0: &placement::balance::Plan, a1: impl std::ops::Fn(&placement::balance::NodeParts) -> placement::balance::ShareOf) { let _: Option<(placement::balance::NodeParts, placement::balance::NodeParts)> = <placement::balance::Plan>::extremes(a0, a1); }
fn _650() { let _: &u64 = &any::<placement::balance::Processors>().usable; }
fn _651() { let _: &u64 = &any::<placement::balance::Processors>().used; }
fn _652() { let _: &u64 = &any::<placement::balance::Processors>().idle; }
fn _653() { has!(placement::balance::Processors: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + Copy); }
fn _654() { let _: &types::ReplicaId = &any::<placement::balance::ReplicaEntry>().replica; }
fn _655() { let _: &types::NodeId = &any::<placement::balance::ReplicaEntry>().node; }
fn _656() { let _: &bool = &any::<placement::balance::ReplicaEntry>().voter; }
fn _657() { let _: &bool = &any::<placement::balance::ReplicaEntry>().reader; }
fn _658() { has!(placement::balance::ReplicaEntry: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + Copy); }
fn _659() { let _: &types::ShardId = &any::<placement::balance::ShardEntry>().shard; }
fn _660() { let _: &types::TableId = &any::<placement::balance::ShardEntry>().table; }
fn _661() { let _: &Vec<placement::balance::ReplicaEntry> = &any::<placement::balance::ShardEntry>().replicas; }
fn _662() { let _: &usize = &any::<placement::balance::ShardEntry>().desired; }
fn _663() { let _: &usize = &any::<placement::balance::ShardEntry>().desired_readers; }
fn _664() { let _: &Option<String> = &any::<placement::balance::ShardEntry>().reader_zone; }
fn _665() { let _: &usize = &any::<placement::balance::ShardEntry>().least; }
fn _666() { let _: &Option<types::NodeId> = &any::<placement::balance::ShardEntry>().leader; }
fn _667() { let _: &Option<types::ShardId> = &any::<placement::balance::ShardEntry>().carrier; }
fn _668() { let _: &u64 = &any::<placement::balance::ShardEntry>().bytes; }
fn _669() { let _: &u64 = &any::<placement::balance::ShardEntry>().load; }
fn _670() { let _: &bool = &any::<placement::balance::ShardEntry>().busy; }
fn _671() { let _: &Option<placement::balance::Moving> = &any::<placement::balance::ShardEntry>().moving; }
fn _672() { has!(placement::balance::ShardEntry: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _673(a0: &placement::balance::ShardEntry) { let _: bool = <placement::balance::ShardEntry>::is_busy(a0); }
fn _674() { let _: &u64 = &any::<placement::balance::ShareOf>().count; }
fn _675() { let _: &f64 = &any::<placement::balance::ShareOf>().fair; }
fn _676() { has!(placement::balance::ShareOf: Clone + std::cmp::PartialEq + std::fmt::Debug + Copy); }
fn _677(a0: &placement::balance::ShareOf) { let _: f64 = <placement::balance::ShareOf>::ratio(a0); }
fn _678() { if let placement::balance::Step::Move { shard: f0, replica: f1, to: f2, why: f3, .. } = &any::<placement::balance::Step>() { let _: &types::ShardId = f0; let _: &types::ReplicaId = f1; let _: &types::NodeId = f2; let _: &placement::balance::Why = f3; } }
fn _679() { if let placement::balance::Step::Add { shard: f0, to: f1, voter: f2, why: f3, .. } = &any::<placement::balance::Step>() { let _: &types::ShardId = f0; let _: &types::NodeId = f1; let _: &bool = f2; let _: &placement::balance::Why = f3; } }
fn _680() { if let placement::balance::Step::Remove { shard: f0, replica: f1, why: f2, .. } = &any::<placement::balance::Step>() { let _: &types::ShardId = f0; let _: &types::ReplicaId = f1; let _: &placement::balance::Why = f2; } }
fn _681() { if let placement::balance::Step::Transfer { shard: f0, to: f1, why: f2, .. } = &any::<placement::balance::Step>() { let _: &types::ShardId = f0; let _: &types::NodeId = f1; let _: &placement::balance::Why = f2; } }
fn _682() { has!(placement::balance::Step: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + std::fmt::Display + Copy); }
fn _683(a0: &placement::balance::Step) { let _: types::ShardId = <placement::balance::Step>::shard(a0); }
fn _684() { let _: &u64 = &placement::balance::WORTH_SPLITTING; }
fn _685() { if let placement::balance::Why::NodeLost = &any::<placement::balance::Why>() { } }
fn _686() { if let placement::balance::Why::NodeDrains = &any::<placement::balance::Why>() { } }
fn _687() { if let placement::balance::Why::CopiesMissing = &any::<placement::balance::Why>() { } }
fn _688() { if let placement::balance::Why::CopiesSurplus = &any::<placement::balance::Why>() { } }
fn _689() { if let placement::balance::Why::ReadersMissing = &any::<placement::balance::Why>() { } }
fn _690() { if let placement::balance::Why::ReadersSurplus = &any::<placement::balance::Why>() { } }
fn _691() { if let placement::balance::Why::ZonesUneven = &any::<placement::balance::Why>() { } }
fn _692() { if let placement::balance::Why::ReplicasUneven = &any::<placement::balance::Why>() { } }
fn _693() { if let placement::balance::Why::LeadersUneven = &any::<placement::balance::Why>() { } }
fn _694() { if let placement::balance::Why::LoadUneven = &any::<placement::balance::Why>() { } }
fn _695() { has!(placement::balance::Why: Clone + std::cmp::Eq + std::cmp::Ord + std::cmp::PartialEq + std::cmp::PartialOrd + std::fmt::Debug + std::fmt::Display + Copy); }
fn _696(a0: &placement::balance::Inventory, a1: &placement::balance::Bounds) { let _: placement::balance::Plan = placement::balance::plan(a0, a1); }
fn _697(a0: &placement::balance::Inventory) { let _: std::collections::HashMap<types::ShardId, node::Work> = placement::balance::work(a0); }
fn _698() { let _: &placement::carriers::Group = &any::<placement::carriers::Carrier>().group; }
fn _699() { let _: &bool = &any::<placement::carriers::Carrier>().is_changing; }
fn _700() { let _: &bool = &any::<placement::carriers::Carrier>().needs_snapshot; }
fn _701() { has!(placement::carriers::Carrier: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _702() { let _: &types::ShardId = &any::<placement::carriers::Group>().id; }
fn _703() { let _: &placement::carriers::Members = &any::<placement::carriers::Group>().members; }
fn _704() { let _: &Option<types::NodeId> = &any::<placement::carriers::Group>().leader; }
fn _705() { let _: &bool = &any::<placement::carriers::Group>().is_steady; }
fn _706() { let _: &bool = &any::<placement::carriers::Group>().is_hot; }
fn _707() { has!(placement::carriers::Group: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _708() { let _: &Vec<placement::carriers::Step> = &any::<placement::carriers::Plan>().steps; }
fn _709() { let _: &bool = &any::<placement::carriers::Plan>().waits; }
fn _710() { has!(placement::carriers::Plan: Clone + std::cmp::Eq + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _711() { has!(placement::carriers::Planner: Default + std::fmt::Debug); }
fn _712(a0: &mut placement::carriers::Planner, a1: &[placement::carriers::Shard], a2: &[placement::carriers::Carrier], a3: &node::Sizes, a4: std::time::Duration) { let _: placement::carriers::Plan = <placement::carriers::Planner>::plan(a0, a1, a2, a3, a4); }
fn _713() { let _: &placement::carriers::Group = &any::<placement::carriers::Shard>().group; }
fn _714() { let _: &Option<types::ShardId> = &any::<placement::carriers::Shard>().carrier; }
fn _715() { let _: &types::Epoch = &any::<placement::carriers::Shard>().epoch; }
fn _716() { let _: &bool = &any::<placement::carriers::Shard>().has_left; }
fn _717() { let _: &u64 = &any::<placement::carriers::Shard>().bytes; }
fn _718() { let _: &u64 = &any::<placement::carriers::Shard>().load; }
fn _719() { has!(placement::carriers::Shard: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _720() { if let placement::carriers::Step::Create(f0, f1, ..) = &any::<placement::carriers::Step>() { let _: &types::ShardId = f0; let _: &types::NodeId = f1; } }
fn _721() { if let placement::carriers::Step::Join(f0, f1, ..) = &any::<placement::carriers::Step>() { let _: &types::ShardId = f0; let _: &Vec<types::ShardId> = f1; } }
fn _722() { if let placement::carriers::Step::Leave(f0, ..) = &any::<placement::carriers::Step>() { let _: &Vec<types::ShardId> = f0; } }
fn _723() { if let placement::carriers::Step::Transfer(f0, f1, ..) = &any::<placement::carriers::Step>() { let _: &types::ShardId = f0; let _: &types::NodeId = f1; } }
fn _724() { if let placement::carriers::Step::Remove(f0, ..) = &any::<placement::carriers::Step>() { let _: &types::ShardId = f0; } }
fn _725() { has!(placement::carriers::Step: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _726(a0: &[placement::Candidate], a1: &[types::ShardId], a2: usize, a3: f64) { let _: types::Result<Vec<Vec<types::NodeId>>> = placement::place(a0, a1, a2, a3); }
fn _727(a0: &[placement::Candidate], a1: &[(types::ShardId, Vec<types::NodeId>)], a2: usize, a3: Option<&str>) { let _: types::Result<Vec<Vec<types::NodeId>>> = placement::place_readers(a0, a1, a2, a3); }
fn _728() { has!(placement::sizing::HotFor: Clone + std::cmp::Eq + std::cmp::PartialEq + Default + std::fmt::Debug + Copy); }
fn _729(a0: &mut placement::sizing::HotFor, a1: u64, a2: node::Work, a3: &node::Sizes) { let _: () = <placement::sizing::HotFor>::observe(a0, a1, a2, a3); }
fn _730(a0: &placement::sizing::HotFor, a1: &node::Sizes) { let _: bool = <placement::sizing::HotFor>::is_due(a0, a1); }
fn _731(a0: &mut placement::sizing::HotFor) { let _: () = <placement::sizing::HotFor>::reset(a0); }
fn _732() { let _: &u64 = &any::<placement::sizing::Neighbours>().bytes; }
fn _733() { let _: &u64 = &any::<placement::sizing::Neighbours>().load; }
fn _734() { let _: &u64 = &any::<placement::sizing::Neighbours>().weight; }
fn _735() { let _: &std::time::Duration = &any::<placement::sizing::Neighbours>().small_for; }
fn _736() { let _: &bool = &any::<placement::sizing::Neighbours>().unasked; }
fn _737() { has!(placement::sizing::Neighbours: Clone + std::fmt::Debug + Copy); }
fn _738(a0: &placement::sizing::Neighbours, a1: &node::Sizes) { let _: bool = <placement::sizing::Neighbours>::are_small(a0, a1); }
fn _739<'a>() { let _: &&'a [u8] = &any::<placement::sizing::Observed<'a>>().start; }
fn _740<'a>() { let _: &&'a [u8] = &any::<placement::sizing::Observed<'a>>().end; }
fn _741<'a>() { let _: &u64 = &any::<placement::sizing::Observed<'a>>().bytes; }
fn _742<'a>() { let _: &placement::sizing::HotFor = &any::<placement::sizing::Observed<'a>>().hot_for; }
fn _743<'a>() { let _: &&'a [(bytes::Bytes, u64)] = &any::<placement::sizing::Observed<'a>>().sample; }
fn _744() { let _: &u64 = &placement::sizing::SAMPLE_MIN; }
fn _745() { let _: &u64 = &placement::sizing::SIDE_PERCENT_MAX; }
fn _746() { if let placement::sizing::Split::Keep = &any::<placement::sizing::Split>() { } }
fn _747() { if let placement::sizing::Split::ForBytes = &any::<placement::sizing::Split>() { } }
fn _748() { if let placement::sizing::Split::ForLoad { at: f0, left_percent: f1, .. } = &any::<placement::sizing::Split>() { let _: &bytes::Bytes = f0; let _: &u64 = f1; } }
fn _749() { if let placement::sizing::Split::OneHotKey { key: f0, percent: f1, .. } = &any::<placement::sizing::Split>() { let _: &bytes::Bytes = f0; let _: &u64 = f1; } }
fn _750() { has!(placement::sizing::Split: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _751(a0: &placement::sizing::Neighbours, a1: &node::Sizes) { let _: bool = placement::sizing::merge_wanted(a0, a1); }
fn _752(a0: &placement::sizing::Observed<'_>, a1: &keyspace::Layout, a2: &node::Sizes) { let _: placement::sizing::Split = placement::sizing::split_wanted(a0, a1, a2); }
fn _753() { let _: &String = &any::<projection::Aggregate>().name; }
fn _754() { let _: &projection::Function = &any::<projection::Aggregate>().function; }
fn _755() { has!(projection::Aggregate: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _756() { if let projection::BadDocuments::Skip = &any::<projection::BadDocuments>() { } }
fn _757() { if let projection::BadDocuments::Stop = &any::<projection::BadDocuments>() { } }
fn _758() { has!(projection::BadDocuments: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + Default + std::fmt::Debug + Copy); }
fn _759() { let _: &u64 = &any::<projection::Census>().documents; }
fn _760() { let _: &u64 = &any::<projection::Census>().belonging; }
fn _761() { let _: &std::collections::BTreeMap<String, (u64, Vec<u8>)> = &any::<projection::Census>().unfit; }
fn _762() { let _: &u64 = &any::<projection::Census>().outdated; }
fn _763() { let _: &u64 = &any::<projection::Census>().changed; }
fn _764() { let _: &std::collections::BTreeSet<String> = &any::<projection::Census>().lacking; }
fn _765() { let _: &std::collections::BTreeSet<String> = &any::<projection::Census>().names; }
fn _766() { let _: &std::collections::BTreeSet<String> = &any::<projection::Census>().lists; }
fn _767() { let _: &std::collections::BTreeSet<String> = &any::<projection::Census>().remarks; }
fn _768() { has!(projection::Census: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _769(a0: &projection::Census, a1: &projection::Source) { let _: bool = <projection::Census>::is_all_excluded_by(a0, a1); }
fn _770(a0: &mut projection::Census, a1: projection::Census) { let _: () = <projection::Census>::add(a0, a1); }
fn _771(a0: &projection::Census, a1: &projection::FullSource) { let _: bool = <projection::Census>::is_all_filtered_by(a0, a1); }
fn _772(a0: &projection::Census, a1: &str) { let _: Option<&str> = <projection::Census>::nearest(a0, a1); }
fn _773() { let _: &bytes::Bytes = &any::<projection::Contribution>().tag; }
fn _774() { has!(projection::Contribution: std::cmp::Eq + std::cmp::PartialEq); }
fn _775() { let _: &usize = &projection::DEFINITION_BYTES_MAX; }
fn _776() { let _: &String = &any::<projection::Definition>().name; }
fn _777() { let _: &projection::Kind = &any::<projection::Definition>().kind; }
fn _778() { let _: &u32 = &any::<projection::Definition>().shards; }
fn _779() { let _: &projection::BadDocuments = &any::<projection::Definition>().on_bad_document; }
fn _780() { let _: &Vec<projection::Source> = &any::<projection::Definition>().sources; }
fn _781() { let _: &_ = &any::<projection::Definition>().aggregates; }
fn _782() { has!(projection::Definition: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _783(a0: &str) { let _: types::Result<projection::Definition> = <projection::Definition>::parse(a0); }
fn _784(a0: &str) { let _: types::Result<projection::Definition> = <projection::Definition>::parse_without_expressions(a0); }
fn _785(a0: &projection::Definition, a1: types::Edition) { let _: types::Result<()> = <projection::Definition>::check_functions(a0, a1); }
fn _786(a0: &projection::Definition, a1: types::Edition) { let _: types::Result<()> = <projection::Definition>::check_literals(a0, a1); }
fn _787(a0: &projection::Definition, a1: types::Level) { let _: types::Result<()> = <projection::Definition>::check_level(a0, a1); }
fn _788(a0: &projection::Definition) { let _: String = <projection::Definition>::to_json(a0); }
fn _789(a0: &projection::Definition) { let _: Vec<&str> = <projection::Definition>::source_tables(a0); }
fn _790(a0: &projection::Definition) { let _: &str = <projection::Definition>::label(a0); }
fn _791(a0: &projection::Definition) { let _: Vec<&str> = <projection::Definition>::labels(a0); }
fn _792(a0: &projection::Definition) { let _: types::Result<Vec<projection::Aggregate>> = <projection::Definition>::functions(a0); }
fn _793(a0: &projection::Definition) { let _: Vec<String> = <projection::Definition>::warnings(a0); }
fn _794(a0: &projection::Definition, a1: &[&projection::Census]) { let _: types::Result<Vec<(usize, String, Option<String>)>> = <projection::Definition>::lacking(a0, a1); }
fn _795() { let _: &bytes::Bytes = &any::<projection::Effect>().tag; }
fn _796() { let _: &projection::RowChange = &any::<projection::Effect>().change; }
fn _797() { has!(projection::Effect: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _798(a0: &projection::Effect) { let _: usize = <projection::Effect>::bytes(a0); }
fn _799(a0: &projection::Effect) { let _: bytes::Bytes = <projection::Effect>::encode(a0); }
fn _800(a0: bytes::Bytes) { let _: types::Result<projection::Effect> = <projection::Effect>::decode(a0); }
fn _801(a0: &projection::Effect) { let _: bytes::Bytes = <projection::Effect>::key(a0); }
fn _802(a0: &projection::Effect) { let _: bool = <projection::Effect>::reads_members(a0); }
fn _803() { let _: &String = &any::<projection::Fetch>().table; }
fn _804() { let _: &String = &any::<projection::Fetch>().key; }
fn _805() { let _: &Vec<String> = &any::<projection::Fetch>().include; }
fn _806() { let _: &Vec<(String, projection::Fetch)> = &any::<projection::Fetch>().fetches; }
fn _807() { has!(projection::Fetch: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _808() { let _: &String = &any::<projection::FullDefinition>().name; }
fn _809() { let _: &projection::Kind = &any::<projection::FullDefinition>().kind; }
fn _810() { let _: &u32 = &any::<projection::FullDefinition>().shards; }
fn _811() { let _: &projection::BadDocuments = &any::<projection::FullDefinition>().on_bad_document; }
fn _812() { let _: &Vec<projection::FullSource> = &any::<projection::FullDefinition>().sources; }
fn _813() { let _: &_ = &any::<projection::FullDefinition>().aggregates; }
fn _814() { let _: &std::collections::BTreeMap<String, String> = &any::<projection::FullDefinition>().time_zones; }
fn _815() { let _: &Vec<projection::OrderBy> = &any::<projection::FullDefinition>().order_by; }
fn _816() { let _: &bool = &any::<projection::FullDefinition>().whole_transactions; }
fn _817() { has!(projection::FullDefinition: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _818(a0: &projection::FullDefinition, a1: &[&projection::Census]) { let _: types::Result<Vec<(usize, String, Option<String>)>> = <projection::FullDefinition>::lacking(a0, a1); }
fn _819(a0: projection::FullDefinition, a1: types::Edition) { let _: types::Result<projection::FullDefinition> = <projection::FullDefinition>::with_time_zones(a0, a1); }
fn _820(a0: &str) { let _: types::Result<projection::FullDefinition> = <projection::FullDefinition>::parse(a0); }
fn _821(a0: &str) { let _: types::Result<projection::FullDefinition> = <projection::FullDefinition>::parse_without_expressions(a0); }
fn _822(a0: &projection::FullDefinition, a1: types::Edition) { let _: types::Result<()> = <projection::FullDefinition>::check_functions(a0, a1); }
fn _823(a0: &projection::FullDefinition, a1: types::Edition) { let _: types::Result<()> = <projection::FullDefinition>::check_literals(a0, a1); }
fn _824(a0: &projection::FullDefinition, a1: types::Level) { let _: types::Result<()> = <projection::FullDefinition>::check_level(a0, a1); }
fn _825(a0: &projection::FullDefinition) { let _: String = <projection::FullDefinition>::to_json(a0); }
fn _826(a0: &projection::FullDefinition) { let _: Vec<&str> = <projection::FullDefinition>::source_tables(a0); }
fn _827(a0: &projection::FullDefinition) { let _: bool = <projection::FullDefinition>::has_joins(a0); }
fn _828(a0: &projection::FullDefinition) { let _: bool = <projection::FullDefinition>::has_fetches(a0); }
fn _829(a0: &projection::FullDefinition) { let _: bool = <projection::FullDefinition>::has_steps(a0); }
fn _830(a0: &projection::FullDefinition) { let _: &str = <projection::FullDefinition>::label(a0); }
fn _831(a0: &projection::FullDefinition) { let _: Vec<&str> = <projection::FullDefinition>::labels(a0); }
fn _832(a0: &projection::FullDefinition) { let _: types::Result<Vec<projection::Aggregate>> = <projection::FullDefinition>::functions(a0); }
fn _833(a0: &projection::FullDefinition) { let _: Vec<&str> = <projection::FullDefinition>::group_labels(a0); }
fn _834(a0: &projection::FullDefinition) { let _: Vec<String> = <projection::FullDefinition>::warnings(a0); }
fn _835(a0: &projection::FullDefinition, a1: &[&projection::Census], a2: types::Edition) { let _: Vec<String> = <projection::FullDefinition>::remarks(a0, a1, a2); }
fn _836(a0: &projection::FullDefinition, a1: &projection::FullDefinition) { let _: Option<String> = <projection::FullDefinition>::difference(a0, a1); }
fn _837() { let _: &String = &any::<projection::FullSource>().table; }
fn _838() { let _: &bool = &any::<projection::FullSource>().counter; }
fn _839() { let _: &Option<String> = &any::<projection::FullSource>().filter; }
fn _840() { let _: &Option<String> = &any::<projection::FullSource>().for_each; }
fn _841() { let _: &bool = &any::<projection::FullSource>().distinct; }
fn _842() { let _: &std::collections::BTreeMap<String, String> = &any::<projection::FullSource>().fields; }
fn _843() { let _: &String = &any::<projection::FullSource>().partition_by; }
fn _844() { let _: &Vec<projection::PartitionValue> = &any::<projection::FullSource>().partition_values; }
fn _845() { let _: &Vec<projection::OrderBy> = &any::<projection::FullSource>().order_by; }
fn _846() { let _: &Option<Vec<String>> = &any::<projection::FullSource>().include; }
fn _847() { let _: &Option<String> = &any::<projection::FullSource>().part; }
fn _848() { let _: &Vec<String> = &any::<projection::FullSource>().group_by; }
fn _849() { let _: &Vec<(String, projection::Join)> = &any::<projection::FullSource>().joins; }
fn _850() { let _: &Vec<(String, projection::Fetch)> = &any::<projection::FullSource>().fetches; }
fn _851() { has!(projection::FullSource: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _852(a0: &projection::FullSource) { let _: std::borrow::Cow<'_, [projection::PartitionValue]> = <projection::FullSource>::partition(a0); }
fn _853(a0: &projection::FullSource) { let _: bool = <projection::FullSource>::has_row_per_element(a0); }
fn _854() { if let projection::Function::Count = &any::<projection::Function>() { } }
fn _855() { if let projection::Function::Sum(f0, ..) = &any::<projection::Function>() { let _: &String = f0; } }
fn _856() { if let projection::Function::Min(f0, ..) = &any::<projection::Function>() { let _: &String = f0; } }
fn _857() { if let projection::Function::Max(f0, ..) = &any::<projection::Function>() { let _: &String = f0; } }
fn _858() { if let projection::Function::Avg(f0, ..) = &any::<projection::Function>() { let _: &String = f0; } }
fn _859() { has!(projection::Function: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + std::str::FromStr); }
fn _860() { let _: &String = &any::<projection::Join>().table; }
fn _861() { let _: &Vec<(String, String)> = &any::<projection::Join>().on; }
fn _862() { let _: &bool = &any::<projection::Join>().many; }
fn _863() { let _: &Option<String> = &any::<projection::Join>().filter; }
fn _864() { let _: &Vec<projection::OrderBy> = &any::<projection::Join>().order_by; }
fn _865() { let _: &Option<Vec<String>> = &any::<projection::Join>().include; }
fn _866() { let _: &Vec<(String, projection::Join)> = &any::<projection::Join>().joins; }
fn _867() { let _: &Vec<(String, projection::Fetch)> = &any::<projection::Join>().fetches; }
fn _868() { has!(projection::Join: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _869() { has!(projection::KeyFormat: std::fmt::Debug); }
fn _870(a0: &projection::Definition) { let _: projection::KeyFormat = <projection::KeyFormat>::of(a0); }
fn _871(a0: &projection::FullDefinition, a1: types::Edition) { let _: projection::KeyFormat = <projection::KeyFormat>::compile(a0, a1); }
fn _872(a0: &projection::KeyFormat, a1: &str, a2: &types::Lookup) { let _: types::Result<(bytes::Bytes, bytes::Bytes)> = <projection::KeyFormat>::range(a0, a1, a2); }
fn _873<'a>(a0: &projection::KeyFormat, a1: impl std::iter::ExactSizeIterator<Item = &'a bytes::Bytes>) { let _: types::Result<Vec<types::ViewKey>> = <projection::KeyFormat>::decode(a0, a1); }
fn _874() { if let projection::Kind::Rekeyed = &any::<projection::Kind>() { } }
fn _875() { if let projection::Kind::Aggregate = &any::<projection::Kind>() { } }
fn _876() { if let projection::Kind::Merged = &any::<projection::Kind>() { } }
fn _877() { has!(projection::Kind: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + Copy); }
fn _878<This>(a0: &This, a1: &[u8]) where This: projection::Members { let _: types::Result<Option<bytes::Bytes>> = <This as projection::Members>::get(a0, a1); }
fn _879<This>(a0: &This, a1: &[u8], a2: Option<&[u8]>) where This: projection::Members { let _: types::Result<Option<(bytes::Bytes, bytes::Bytes)>> = <This as projection::Members>::first(a0, a1, a2); }
fn _880<This>(a0: &This, a1: &[u8], a2: Option<&[u8]>) where This: projection::Members { let _: types::Result<Option<(bytes::Bytes, bytes::Bytes)>> = <This as projection::Members>::last(a0, a1, a2); }
fn _881<This>(a0: &This, a1: bytes::Bytes) where This: projection::Members { let _: types::Result<bytes::Bytes> = <This as projection::Members>::hold(a0, a1); }
fn _882() { let _: &String = &any::<projection::OrderBy>().path; }
fn _883() { let _: &bool = &any::<projection::OrderBy>().descending; }
fn _884() { has!(projection::OrderBy: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _885() { if let projection::PartitionValue::Field(f0, ..) = &any::<projection::PartitionValue>() { let _: &String = f0; } }
fn _886() { if let projection::PartitionValue::Computed { name: f0, expression: f1, .. } = &any::<projection::PartitionValue>() { let _: &String = f0; let _: &String = f1; } }
fn _887() { has!(projection::PartitionValue: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _888(a0: &projection::PartitionValue) { let _: &str = <projection::PartitionValue>::name(a0); }
fn _889(a0: &projection::PartitionValue) { let _: &str = <projection::PartitionValue>::label(a0); }
fn _890(a0: &projection::Definition, a1: types::Edition) { let _: types::Result<projection::Preview> = <projection::Preview>::new(a0, a1); }
fn _891(a0: &projection::FullDefinition, a1: types::Edition) { let _: types::Result<projection::Preview> = <projection::Preview>::compile(a0, a1); }
fn _892(a0: &mut projection::Preview, a1: usize, a2: &[u8], a3: &[u8]) { let _: () = <projection::Preview>::add(a0, a1, a2, a3); }
fn _893(a0: &mut projection::Preview) { let _: types::Result<Option<(bytes::Bytes, bytes::Bytes)>> = <projection::Preview>::next_row(a0); }
fn _894(a0: projection::Preview) { let _: Vec<projection::Census> = <projection::Preview>::censuses(a0); }
fn _895() { let _: &Vec<projection::Effect> = &any::<projection::Projected>().effects; }
fn _896() { let _: &Option<String> = &any::<projection::Projected>().bad; }
fn _897() { has!(projection::Projected: Clone + std::cmp::Eq + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _898() { has!(projection::Projector: Clone); }
fn _899(a0: &projection::Definition, a1: types::Edition) { let _: types::Result<projection::Projector> = <projection::Projector>::new(a0, a1); }
fn _900(a0: &projection::Projector, a1: usize, a2: &[u8], a3: Option<&[u8]>, a4: Option<&[u8]>) { let _: projection::Projected = <projection::Projector>::effects(a0, a1, a2, a3, a4); }
fn _901(a0: &projection::Projector) { let _: projection::Kind = <projection::Projector>::kind(a0); }
fn _902(a0: &projection::Projector, a1: usize, a2: &[u8], a3: &[u8]) { let _: Result<Option<bytes::Bytes>, String> = <projection::Projector>::tag_of(a0, a1, a2, a3); }
fn _903(a0: &projection::Projector, a1: usize, a2: &[u8]) { let _: Option<String> = <projection::Projector>::possible_tag(a0, a1, a2); }
fn _904(a0: &projection::Projector, a1: usize, a2: &[u8], a3: impl std::ops::FnOnce(&[u8]) -> bool) { let _: bool = <projection::Projector>::may_have_tag(a0, a1, a2, a3); }
fn _905(a0: &projection::Projector, a1: usize, a2: &[u8], a3: &[u8]) { let _: Result<Vec<projection::Contribution>, String> = <projection::Projector>::contributions(a0, a1, a2, a3); }
fn _906(a0: &projection::FullDefinition, a1: types::Edition) { let _: types::Result<projection::Projector> = <projection::Projector>::compile(a0, a1); }
fn _907(a0: &projection::Definition, a1: types::Edition) { let _: types::Result<projection::Recompute> = <projection::Recompute>::new(a0, a1); }
fn _908(a0: &projection::FullDefinition, a1: types::Edition) { let _: types::Result<projection::Recompute> = <projection::Recompute>::compile(a0, a1); }
fn _909(a0: &mut projection::Recompute, a1: usize, a2: &[u8], a3: &[u8]) { let _: types::Result<()> = <projection::Recompute>::add(a0, a1, a2, a3); }
fn _910(a0: projection::Recompute) { let _: types::Result<std::collections::BTreeMap<bytes::Bytes, bytes::Bytes>> = <projection::Recompute>::rows(a0); }
fn _911() { if let projection::RowChange::Put { rest: f0, value: f1, .. } = &any::<projection::RowChange>() { let _: &bytes::Bytes = f0; let _: &bytes::Bytes = f1; } }
fn _912() { if let projection::RowChange::Delete { rest: f0, .. } = &any::<projection::RowChange>() { let _: &bytes::Bytes = f0; } }
fn _913() { if let projection::RowChange::Group { label: f0, told: f1, count: f2, sums: f3, .. } = &any::<projection::RowChange>() { let _: &String = f0; let _: &Vec<_> = f1; let _: &i64 = f2; let _: &Vec<_> = f3; } }
fn _914() { if let projection::RowChange::Merge { parts: f0, .. } = &any::<projection::RowChange>() { let _: &Vec<String> = f0; } }
fn _915() { has!(projection::RowChange: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _916() { let _: &u64 = &any::<projection::RowSum>().rows; }
fn _917() { has!(projection::RowSum: Clone + std::cmp::Eq + std::cmp::PartialEq + Default + std::fmt::Debug + Copy); }
fn _918(a0: &mut projection::RowSum, a1: &[u8], a2: &[u8]) { let _: () = <projection::RowSum>::add(a0, a1, a2); }
fn _919() { let _: &String = &any::<projection::Source>().table; }
fn _920() { let _: &bool = &any::<projection::Source>().counter; }
fn _921() { let _: &Option<String> = &any::<projection::Source>().filter; }
fn _922() { let _: &Option<String> = &any::<projection::Source>().for_each; }
fn _923() { let _: &bool = &any::<projection::Source>().distinct; }
fn _924() { let _: &String = &any::<projection::Source>().partition_by; }
fn _925() { let _: &Vec<projection::PartitionValue> = &any::<projection::Source>().partition_values; }
fn _926() { let _: &Vec<projection::OrderBy> = &any::<projection::Source>().order_by; }
fn _927() { let _: &Option<Vec<String>> = &any::<projection::Source>().include; }
fn _928() { let _: &Option<String> = &any::<projection::Source>().part; }
fn _929() { has!(projection::Source: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _930(a0: &projection::Source) { let _: std::borrow::Cow<'_, [projection::PartitionValue]> = <projection::Source>::partition(a0); }
fn _931(a0: &projection::Source) { let _: bool = <projection::Source>::has_row_per_element(a0); }
fn _932(a0: &projection::Definition, a1: usize, a2: projection::Projector, a3: types::Edition) { let _: types::Result<projection::Surveyor> = <projection::Surveyor>::new(a0, a1, a2, a3); }
fn _933(a0: &projection::FullDefinition, a1: usize, a2: projection::Projector, a3: types::Edition) { let _: types::Result<projection::Surveyor> = <projection::Surveyor>::compile(a0, a1, a2, a3); }
fn _934(a0: &mut projection::Surveyor, a1: &[u8], a2: &[u8]) { let _: () = <projection::Surveyor>::add(a0, a1, a2); }
fn _935(a0: &mut projection::Surveyor, a1: &[u8], a2: &[u8]) { let _: () = <projection::Surveyor>::add_left_out(a0, a1, a2); }
fn _936(a0: projection::Surveyor) { let _: projection::Census = <projection::Surveyor>::census(a0); }
fn _937() { let _: &usize = &projection::VIEW_KEY_BYTES_MAX; }
fn _938(a0: projection::Projector, a1: keyspace::Layout, a2: bytes::Bytes, a3: bool, a4: usize) { let _: projection::Window = <projection::Window>::new(a0, a1, a2, a3, a4); }
fn _939(a0: &projection::Window) { let _: Option<&bytes::Bytes> = <projection::Window>::end(a0); }
fn _940(a0: &projection::Window, a1: &[u8]) { let _: bool = <projection::Window>::covers(a0, a1); }
fn _941(a0: &mut projection::Window, a1: &projection::Contribution, a2: Option<&mut projection::RowSum>) { let _: () = <projection::Window>::add(a0, a1, a2); }
fn _942(a0: &mut projection::Window, a1: &[u8]) { let _: types::Result<Option<(bytes::Bytes, bytes::Bytes)>> = <projection::Window>::take_before(a0, a1); }
fn _943(a0: &[projection::Effect], a1: &dyn projection::Members) { let _: types::Result<Vec<(bytes::Bytes, Option<bytes::Bytes>)>> = projection::apply(a0, a1); }
fn _944(a0: Vec<projection::Effect>) { let _: Vec<projection::Effect> = projection::coalesce(a0); }
fn _945(a0: &[u8]) { let _: Option<&[u8]> = projection::hidden_prefix(a0); }
fn _946(a0: &[u8]) { let _: bool = projection::hides(a0); }
fn _947(a0: &[u8]) { let _: bool = projection::is_of_group(a0); }
fn _948(a0: &str) { let _: bool = projection::stops_at_bad_documents(a0); }
fn _949(a0: &str) { let _: String = projection::tag_of_text(a0); }
fn _950(a0: &[&str]) { let _: String = projection::tag_of_values(a0); }
fn _951(a0: &[u8], a1: usize) { let _: Vec<String> = projection::values_of_tag(a0, a1); }
fn _952() { if let raft::ChangeError::NotLeader { leader: f0, .. } = &any::<raft::ChangeError>() { let _: &raft::LeaderHint = f0; } }
fn _953() { if let raft::ChangeError::Conflict(f0, ..) = &any::<raft::ChangeError>() { let _: &String = f0; } }
fn _954() { if let raft::ChangeError::Invalid(f0, ..) = &any::<raft::ChangeError>() { let _: &String = f0; } }
fn _955() { if let raft::ChangeError::Undetermined = &any::<raft::ChangeError>() { } }
fn _956() { if let raft::ChangeError::Stopped = &any::<raft::ChangeError>() { } }
fn _957() { has!(raft::ChangeError: Clone + std::cmp::Eq + std::cmp::PartialEq + std::error::Error + std::fmt::Debug + std::fmt::Display); }
fn _958<This>(a0: &This) where This: raft::Cut { let _: &bytes::Bytes = <This as raft::Cut>::mark(a0); }
fn _959<This>(a0: &This) where This: raft::Cut { let _: bytes::Bytes = <This as raft::Cut>::summary(a0); }
fn _960<This>(a0: &mut This) where This: raft::Cut { let _: storage::Result<Option<std::path::PathBuf>> = <This as raft::Cut>::next_file(a0); }
fn _961<This>(a0: &This) where This: raft::Cutter { let _: storage::Result<Option<bytes::Bytes>> = <This as raft::Cutter>::mark(a0); }
fn _962<This>(a0: &This, a1: &bytes::Bytes) where This: raft::Cutter { let _: storage::Result<Result<(), String>> = <This as raft::Cutter>::may_install(a0, a1); }
fn _963<This>(a0: &This, a1: &std::path::Path) where This: raft::Cutter { let _: storage::Result<Box<dyn raft::Cut>> = <This as raft::Cutter>::cut(a0, a1); }
fn _964() { let _: &u64 = &any::<raft::Entry>().index; }
fn _965() { let _: &Option<bytes::Bytes> = &any::<raft::Entry>().payload; }
fn _966() { let _: &u64 = &any::<raft::Entry>().members_at; }
fn _967() { has!(raft::Entry: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _968() { has!(raft::Group: Clone + Send + Sync); }
async fn _969(a0: &raft::Group) { let _: Result<(), raft::ReadError> = <raft::Group>::confirm(a0).await; }
async fn _970(a0: &raft::Group) { let _: Result<u64, raft::ReadError> = <raft::Group>::read_index(a0).await; }
async fn _971(a0: &raft::Group) { let _: Result<u64, raft::ReadError> = <raft::Group>::read_index_for_followers(a0).await; }
async fn _972(a0: &raft::Group) { let _: Result<(), raft::GroupError> = <raft::Group>::stand(a0).await; }
async fn _973(a0: raft::Options, a1: std::sync::Arc<dyn storage::Engine>, a2: storage::LogWriter, a3: Box<dyn raft::Machine>, a4: std::sync::Arc<dyn raft::Transport>, a5: runtime::Clock) { let _: Result<raft::Group, raft::GroupError> = <raft::Group>::start(a0, a1, a2, a3, a4, a5).await; }
fn _974(a0: &raft::Group) { let _: types::ShardId = <raft::Group>::shard(a0); }
fn _975(a0: &raft::Group) { let _: types::ReplicaId = <raft::Group>::replica(a0); }
async fn _976(a0: &raft::Group, a1: std::collections::BTreeMap<types::ReplicaId, types::NodeId>) { let _: Result<(), raft::GroupError> = <raft::Group>::found(a0, a1).await; }
async fn _977(a0: &raft::Group) { let _: Result<(), raft::GroupError> = <raft::Group>::campaign(a0).await; }
async fn _978(a0: &raft::Group, a1: bytes::Bytes) { let _: Result<types::Outcomes, raft::ProposeError> = <raft::Group>::propose(a0, a1).await; }
fn _979(a0: &raft::Group) { let _: u64 = <raft::Group>::applied(a0); }
async fn _980(a0: &raft::Group, a1: u64) { let _: Result<(), raft::GroupError> = <raft::Group>::wait_applied(a0, a1).await; }
fn _981(a0: &raft::Group) { let _: raft::Status = <raft::Group>::status(a0); }
fn _982(a0: &raft::Group) { let _: bool = <raft::Group>::is_led(a0); }
fn _983(a0: &raft::Group) { let _: _ = <raft::Group>::watch(a0); }
fn _984(a0: &raft::Group, a1: types::ReplicaId, a2: types::ReplicaId, a3: raft::Kind, a4: bytes::Bytes) { let _: () = <raft::Group>::receive(a0, a1, a2, a3, a4, any()); }
async fn _985(a0: &raft::Group, a1: wire::proto::internal::SnapshotHeader, a2: raft::Staged) { let _: Result<wire::proto::internal::Vote, raft::SnapshotError> = <raft::Group>::receive_snapshot(a0, a1, a2).await; }
fn _986(a0: &raft::Group) { let _: u64 = <raft::Group>::log_bytes(a0); }
fn _987(a0: &raft::Group, a1: usize) { let _: () = <raft::Group>::keep_log_for(a0, a1); }
async fn _988(a0: &raft::Group) { let _: () = <raft::Group>::snapshot_and_purge(a0).await; }
async fn _989(a0: &raft::Group, a1: u64) { let _: () = <raft::Group>::purge_through(a0, a1).await; }
async fn _990(a0: &raft::Group) { let _: () = <raft::Group>::stop(a0).await; }
async fn _991(a0: &raft::Group, a1: types::ReplicaId, a2: types::NodeId) { let _: Result<(), raft::ChangeError> = <raft::Group>::add_learner(a0, a1, a2).await; }
async fn _992(a0: &raft::Group, a1: std::collections::BTreeSet<types::ReplicaId>) { let _: Result<(), raft::ChangeError> = <raft::Group>::change_voters(a0, a1).await; }
async fn _993(a0: &raft::Group, a1: std::collections::BTreeSet<types::ReplicaId>) { let _: Result<(), raft::ChangeError> = <raft::Group>::remove_learners(a0, a1).await; }
async fn _994(a0: &raft::Group) { let _: Result<(), raft::ChangeError> = <raft::Group>::finish_change(a0).await; }
async fn _995(a0: &raft::Group, a1: types::ReplicaId) { let _: Result<(), raft::TransferError> = <raft::Group>::transfer_leader(a0, a1).await; }
async fn _996(a0: &raft::Group, a1: types::ReplicaId) { let _: Result<bool, raft::GroupError> = <raft::Group>::take_over(a0, a1).await; }
fn _997(a0: &raft::Group) { let _: bool = <raft::Group>::is_behind(a0); }
fn _998(a0: &raft::Group, a1: bool) { let _: () = <raft::Group>::set_automatic_campaigns(a0, a1); }
fn _999() { if let raft::GroupError::Start(f0, ..) = &any::<raft::GroupError>() { let _: &String = f0; } }
fn _1000() { if let raft::GroupError::Stopped = &any::<raft::GroupError>() { } }
fn _1001() { has!(raft::GroupError: Clone + std::cmp::Eq + std::cmp::PartialEq + std::error::Error + std::fmt::Debug + std::fmt::Display); }
fn _1002() { if let raft::GroupRole::Leader = &any::<raft::GroupRole>() { } }
fn _1003() { if let raft::GroupRole::Follower = &any::<raft::GroupRole>() { } }
fn _1004() { if let raft::GroupRole::Candidate = &any::<raft::GroupRole>() { } }
fn _1005() { if let raft::GroupRole::Learner = &any::<raft::GroupRole>() { } }
fn _1006() { if let raft::GroupRole::Stopped = &any::<raft::GroupRole>() { } }
fn _1007() { has!(raft::GroupRole: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + std::hash::Hash + Copy); }
fn _1008(a0: raft::GroupRole) { let _: &'static str = <raft::GroupRole>::as_str(a0); }
fn _1009(a0: types::ShardId, a1: &std::collections::BTreeSet<types::ReplicaId>, a2: &std::collections::BTreeMap<types::ReplicaId, types::NodeId>) { let _: Result<raft::InitialState, String> = <raft::InitialState>::new(a0, a1, a2); }
fn _1010(a0: &raft::InitialState) { let _: bytes::Bytes = <raft::InitialState>::mark(a0); }
fn _1011(a0: &raft::InitialState, a1: &mut storage::Batch) { let _: () = <raft::InitialState>::put(a0, a1); }
fn _1012() { if let raft::Kind::Append = &any::<raft::Kind>() { } }
fn _1013() { if let raft::Kind::Vote = &any::<raft::Kind>() { } }
fn _1014() { if let raft::Kind::PreVote = &any::<raft::Kind>() { } }
fn _1015() { if let raft::Kind::Transfer = &any::<raft::Kind>() { } }
fn _1016() { if let raft::Kind::ReadIndex = &any::<raft::Kind>() { } }
fn _1017() { has!(raft::Kind: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + std::hash::Hash + Copy); }
fn _1018(a0: raft::Kind) { let _: u32 = <raft::Kind>::number(a0); }
fn _1019(a0: u32) { let _: Option<raft::Kind> = <raft::Kind>::from_number(a0); }
fn _1020() { let _: &u64 = &any::<raft::LogBounds>().bytes_max; }
fn _1021() { let _: &u64 = &any::<raft::LogBounds>().keep_bytes; }
fn _1022() { let _: &u64 = &any::<raft::LogBounds>().held_bytes_max; }
fn _1023() { let _: &u64 = &any::<raft::LogBounds>().held_keep_bytes; }
fn _1024() { has!(raft::LogBounds: Clone + std::cmp::Eq + std::cmp::PartialEq + Default + std::fmt::Debug + Copy); }
fn _1025<This>(a0: &This) where This: raft::Machine { let _: Option<bytes::Bytes> = <This as raft::Machine>::mark(a0); }
fn _1026<This>(a0: &mut This, a1: Vec<raft::Entry>, a2: bytes::Bytes) where This: raft::Machine { let _: storage::Result<Vec<types::Outcomes>> = <This as raft::Machine>::apply(a0, a1, a2); }
fn _1027<This>(a0: &mut This, a1: &[raft::Entry], a2: &dyn std::ops::Fn(usize) -> bytes::Bytes) where This: raft::Machine { let _: storage::Result<Vec<types::Outcomes>> = <This as raft::Machine>::apply_some(a0, a1, a2); }
fn _1028<This>(a0: &This) where This: raft::Machine { let _: std::sync::Arc<dyn raft::Cutter> = <This as raft::Machine>::cutter(a0); }
fn _1029<This>(a0: &mut This, a1: &str, a2: &bytes::Bytes, a3: Vec<std::path::PathBuf>) where This: raft::Machine { let _: storage::Result<()> = <This as raft::Machine>::install(a0, a1, a2, a3); }
fn _1030() { let _: &types::ShardId = &any::<raft::Options>().shard; }
fn _1031() { let _: &types::ReplicaId = &any::<raft::Options>().replica; }
fn _1032() { let _: &types::NodeId = &any::<raft::Options>().node; }
fn _1033() { let _: &raft::Timers = &any::<raft::Options>().timers; }
fn _1034() { let _: &raft::LogBounds = &any::<raft::Options>().log; }
fn _1035() { let _: &bool = &any::<raft::Options>().begins_with_snapshot; }
fn _1036() { has!(raft::Options: Clone + std::fmt::Debug); }
fn _1037(a0: types::ShardId, a1: types::ReplicaId, a2: types::NodeId) { let _: raft::Options = <raft::Options>::new(a0, a1, a2); }
fn _1038() { let _: &types::ShardId = &any::<raft::Outgoing>().group; }
fn _1039() { let _: &types::ReplicaId = &any::<raft::Outgoing>().from; }
fn _1040() { let _: &types::ReplicaId = &any::<raft::Outgoing>().to; }
fn _1041() { let _: &raft::Kind = &any::<raft::Outgoing>().kind; }
fn _1042() { let _: &bytes::Bytes = &any::<raft::Outgoing>().payload; }
fn _1043() { has!(raft::Outgoing: Clone + std::fmt::Debug); }
fn _1044() { let _: &u64 = &any::<raft::Position>().term; }
fn _1045() { let _: &types::ReplicaId = &any::<raft::Position>().leader; }
fn _1046() { let _: &u64 = &any::<raft::Position>().index; }
fn _1047() { has!(raft::Position: serde::Serialize + Clone + std::cmp::Eq + std::cmp::Ord + std::cmp::PartialEq + std::cmp::PartialOrd + std::fmt::Debug + Copy); }
fn _1048() { if let raft::ProposeError::NotLeader { leader: f0, .. } = &any::<raft::ProposeError>() { let _: &raft::LeaderHint = f0; } }
fn _1049() { if let raft::ProposeError::Undetermined = &any::<raft::ProposeError>() { } }
fn _1050() { if let raft::ProposeError::Stopped = &any::<raft::ProposeError>() { } }
fn _1051() { has!(raft::ProposeError: Clone + std::cmp::Eq + std::cmp::PartialEq + std::error::Error + std::fmt::Debug + std::fmt::Display); }
fn _1052() { if let raft::ReadError::NotLeader { leader: f0, .. } = &any::<raft::ReadError>() { let _: &raft::LeaderHint = f0; } }
fn _1053() { if let raft::ReadError::NoQuorum = &any::<raft::ReadError>() { } }
fn _1054() { if let raft::ReadError::Stopped = &any::<raft::ReadError>() { } }
fn _1055() { has!(raft::ReadError: Clone + std::cmp::Eq + std::cmp::PartialEq + std::error::Error + std::fmt::Debug + std::fmt::Display); }
fn _1056() { if let raft::SnapshotError::Refused(f0, ..) = &any::<raft::SnapshotError>() { let _: &String = f0; } }
fn _1057() { if let raft::SnapshotError::Stopped = &any::<raft::SnapshotError>() { } }
fn _1058() { has!(raft::SnapshotError: Clone + std::cmp::Eq + std::cmp::PartialEq + std::error::Error + std::fmt::Debug + std::fmt::Display); }
fn _1059() { has!(raft::Staged: std::fmt::Debug); }
fn _1060(a0: std::path::PathBuf) { let _: std::io::Result<raft::Staged> = <raft::Staged>::create(a0); }
fn _1061(a0: &raft::Staged) { let _: &std::path::Path = <raft::Staged>::directory(a0); }
fn _1062(a0: &raft::Staged) { let _: &[std::path::PathBuf] = <raft::Staged>::files(a0); }
fn _1063(a0: &mut raft::Staged, a1: std::path::PathBuf) { let _: () = <raft::Staged>::push(a0, a1); }
fn _1064() { let _: &types::ReplicaId = &any::<raft::Status>().replica; }
fn _1065() { let _: &u64 = &any::<raft::Status>().term; }
fn _1066() { let _: &Option<(types::ReplicaId, types::NodeId)> = &any::<raft::Status>().leader; }
fn _1067() { let _: &raft::GroupRole = &any::<raft::Status>().part; }
fn _1068() { let _: &u64 = &any::<raft::Status>().last_log; }
fn _1069() { let _: &u64 = &any::<raft::Status>().committed; }
fn _1070() { let _: &u64 = &any::<raft::Status>().applied; }
fn _1071() { let _: &Option<u64> = &any::<raft::Status>().snapshot; }
fn _1072() { let _: &Option<u64> = &any::<raft::Status>().purged; }
fn _1073() { let _: &std::collections::BTreeMap<types::ReplicaId, types::NodeId> = &any::<raft::Status>().voters; }
fn _1074() { let _: &std::collections::BTreeMap<types::ReplicaId, types::NodeId> = &any::<raft::Status>().learners; }
fn _1075() { let _: &u64 = &any::<raft::Status>().members_at; }
fn _1076() { let _: &bool = &any::<raft::Status>().joint; }
fn _1077() { let _: &std::collections::BTreeMap<types::ReplicaId, Option<u64>> = &any::<raft::Status>().matched; }
fn _1078() { let _: &Option<String> = &any::<raft::Status>().failure; }
fn _1079() { has!(raft::Status: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _1080(a0: &raft::Status) { let _: bool = <raft::Status>::is_leader(a0); }
fn _1081(a0: &raft::Status) { let _: _ = <raft::Status>::needing_snapshots(a0); }
fn _1082(a0: &raft::Status, a1: types::ReplicaId) { let _: Option<types::NodeId> = <raft::Status>::node_of(a0, a1); }
fn _1083() { let _: &u64 = &any::<raft::StoppedReplica>().voted_in; }
fn _1084() { let _: &Option<raft::Position> = &any::<raft::StoppedReplica>().last; }
fn _1085() { let _: &Option<raft::Position> = &any::<raft::StoppedReplica>().applied; }
fn _1086() { let _: &Vec<std::collections::BTreeSet<types::ReplicaId>> = &any::<raft::StoppedReplica>().quorums; }
fn _1087() { let _: &std::collections::BTreeMap<types::ReplicaId, types::NodeId> = &any::<raft::StoppedReplica>().members; }
fn _1088() { let _: &bool = &any::<raft::StoppedReplica>().ahead_of_log; }
fn _1089() { has!(raft::StoppedReplica: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _1090(a0: &dyn storage::Reader, a1: types::ShardId, a2: Option<bytes::Bytes>, a3: impl std::ops::FnMut(raft::Entry)) { let _: storage::Result<raft::StoppedReplica> = <raft::StoppedReplica>::read(a0, a1, a2, a3); }
fn _1091(a0: &raft::StoppedReplica, a1: impl std::ops::Fn(types::ReplicaId) -> bool) { let _: bool = <raft::StoppedReplica>::has_quorum(a0, a1); }
fn _1092(a0: &raft::StoppedReplica) { let _: u64 = <raft::StoppedReplica>::unapplied(a0); }
fn _1093(a0: &raft::StoppedReplica, a1: types::ShardId, a2: types::ReplicaId, a3: types::NodeId, a4: Vec<bytes::Bytes>, a5: &mut storage::Batch) { let _: () = <raft::StoppedReplica>::take_over(a0, a1, a2, a3, a4, a5); }
fn _1094() { let _: &std::time::Duration = &any::<raft::Timers>().heartbeat; }
fn _1095() { let _: &std::time::Duration = &any::<raft::Timers>().election_min; }
fn _1096() { let _: &std::time::Duration = &any::<raft::Timers>().election_max; }
fn _1097() { has!(raft::Timers: Clone + std::cmp::Eq + std::cmp::PartialEq + Default + std::fmt::Debug + Copy); }
fn _1098() { if let raft::TransferError::NotLeader { leader: f0, .. } = &any::<raft::TransferError>() { let _: &raft::LeaderHint = f0; } }
fn _1099() { if let raft::TransferError::NotAVoter = &any::<raft::TransferError>() { } }
fn _1100() { if let raft::TransferError::Lagging { behind: f0, .. } = &any::<raft::TransferError>() { let _: &u64 = f0; } }
fn _1101() { if let raft::TransferError::Silent = &any::<raft::TransferError>() { } }
fn _1102() { if let raft::TransferError::Busy = &any::<raft::TransferError>() { } }
fn _1103() { if let raft::TransferError::NotTaken = &any::<raft::TransferError>() { } }
fn _1104() { if let raft::TransferError::Stopped = &any::<raft::TransferError>() { } }
fn _1105() { has!(raft::TransferError: Clone + std::cmp::Eq + std::cmp::PartialEq + std::error::Error + std::fmt::Debug + std::fmt::Display); }
fn _1106<This>(a0: &This, a1: types::NodeId, a2: raft::Outgoing) where This: raft::Transport { let _: _ = <This as raft::Transport>::send(a0, a1, a2); }
fn _1107<This>(a0: &This, a1: types::NodeId, a2: wire::proto::internal::SnapshotHeader, a3: Box<dyn raft::Cut>) where This: raft::Transport { let _: _ = <This as raft::Transport>::send_snapshot(a0, a1, a2, a3); }
fn _1108() { if let raft::TransportError::Unreachable(f0, ..) = &any::<raft::TransportError>() { let _: &String = f0; } }
fn _1109() { if let raft::TransportError::Refused(f0, ..) = &any::<raft::TransportError>() { let _: &String = f0; } }
fn _1110() { if let raft::TransportError::Closed = &any::<raft::TransportError>() { } }
fn _1111() { has!(raft::TransportError: Clone + std::cmp::Eq + std::cmp::PartialEq + std::error::Error + std::fmt::Debug + std::fmt::Display); }
fn _1112(a0: raft::Kind, a1: &bytes::Bytes) { let _: bool = raft::carries_entries(a0, a1); }
fn _1113() { let _: &&str = &raft::metrics::APPENDS_OVERDUE; }
fn _1114() { let _: &&str = &raft::metrics::APPLY_ENTRIES; }
fn _1115() { let _: &&str = &raft::metrics::CACHE_READS; }
fn _1116() { let _: &&str = &raft::metrics::DISK_READS; }
fn _1117() { let _: &&str = &raft::metrics::ENTRIES_APPENDED; }
fn _1118() { let _: &&str = &raft::metrics::LEADER_CHANGES; }
fn _1119() { let _: &&str = &raft::metrics::LOG_TRIMMED; }
fn _1120() { let _: &&str = &raft::metrics::SNAPSHOTS_BUILT; }
fn _1121() { let _: &&str = &raft::metrics::SNAPSHOTS_INSTALLED; }
fn _1122() { let _: &&str = &raft::metrics::SNAPSHOTS_SENT; }
fn _1123() { let _: &&str = &raft::metrics::UNDETERMINED; }
fn _1124() { let _: () = raft::metrics::describe(); }
fn _1125(a0: &dyn storage::Engine, a1: types::ShardId, a2: types::ReplicaId, a3: &std::collections::BTreeMap<types::ReplicaId, types::NodeId>) { let _: storage::Result<()> = raft::write_first_entry(a0, a1, a2, a3); }
fn _1126() { if let recover::Applied::Before = &any::<recover::Applied>() { } }
fn _1127() { if let recover::Applied::Now(f0, ..) = &any::<recover::Applied>() { let _: &Vec<recover::ReplicaChange> = f0; } }
fn _1128() { has!(recover::Applied: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _1129() { let _: &types::ClusterId = &any::<recover::Collected>().cluster; }
fn _1130() { let _: &types::NodeId = &any::<recover::Collected>().node; }
fn _1131() { let _: &types::Incarnation = &any::<recover::Collected>().incarnation; }
fn _1132() { let _: &Option<catalog::RecoveryRow> = &any::<recover::Collected>().recovery; }
fn _1133() { let _: &types::Timestamp = &any::<recover::Collected>().revision; }
fn _1134() { let _: &Vec<(String, types::Timestamp, String)> = &any::<recover::Collected>().catalog; }
fn _1135() { let _: &Vec<recover::Replica> = &any::<recover::Collected>().replicas; }
fn _1136() { has!(recover::Collected: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _1137(a0: &dyn storage::Reader) { let _: types::Result<recover::Collected> = <recover::Collected>::from_store(a0); }
fn _1138(a0: &str) { let _: types::Result<recover::Collected> = <recover::Collected>::from_json(a0); }
fn _1139(a0: &recover::Collected) { let _: String = <recover::Collected>::to_json(a0); }
fn _1140(a0: &recover::Collected) { let _: u32 = <recover::Collected>::digest(a0); }
fn _1141(a0: &recover::Collected, a1: types::ShardId) { let _: Option<&recover::Replica> = <recover::Collected>::replica(a0, a1); }
fn _1142(a0: &recover::Collected) { let _: types::Result<catalog::Directory> = <recover::Collected>::directory(a0); }
fn _1143() { if let recover::Fate::Healthy = &any::<recover::Fate>() { } }
fn _1144() { if let recover::Fate::Recovered = &any::<recover::Fate>() { } }
fn _1145() { if let recover::Fate::Gone = &any::<recover::Fate>() { } }
fn _1146() { has!(recover::Fate: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + Copy); }
fn _1147() { let _: &types::ClusterId = &any::<recover::Plan>().cluster; }
fn _1148() { let _: &Vec<recover::PlannedNode> = &any::<recover::Plan>().nodes; }
fn _1149() { let _: &catalog::RecoveryRow = &any::<recover::Plan>().recovery; }
fn _1150() { let _: &Vec<recover::PlannedShard> = &any::<recover::Plan>().shards; }
fn _1151() { let _: &Vec<types::ShardId> = &any::<recover::Plan>().unknown; }
fn _1152() { let _: &Vec<(types::ShardId, types::ShardId)> = &any::<recover::Plan>().merges; }
fn _1153() { has!(recover::Plan: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _1154(a0: &[recover::Collected], a1: &std::collections::BTreeSet<types::NodeId>, a2: u64, a3: u64) { let _: types::Result<recover::Plan> = <recover::Plan>::make(a0, a1, a2, a3); }
fn _1155(a0: &str) { let _: types::Result<recover::Plan> = <recover::Plan>::from_json(a0); }
fn _1156(a0: &recover::Plan) { let _: String = <recover::Plan>::to_json(a0); }
fn _1157() { let _: &types::NodeId = &any::<recover::PlannedNode>().node; }
fn _1158() { let _: &types::Incarnation = &any::<recover::PlannedNode>().incarnation; }
fn _1159() { let _: &u32 = &any::<recover::PlannedNode>().digest; }
fn _1160() { has!(recover::PlannedNode: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + Copy); }
fn _1161() { let _: &types::ShardId = &any::<recover::PlannedShard>().shard; }
fn _1162() { let _: &String = &any::<recover::PlannedShard>().table; }
fn _1163() { let _: &recover::Fate = &any::<recover::PlannedShard>().fate; }
fn _1164() { let _: &Vec<types::NodeId> = &any::<recover::PlannedShard>().lost; }
fn _1165() { let _: &Vec<recover::Rest> = &any::<recover::PlannedShard>().rests; }
fn _1166() { has!(recover::PlannedShard: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _1167() { let _: &types::ShardId = &any::<recover::Replica>().shard; }
fn _1168() { let _: &types::ReplicaId = &any::<recover::Replica>().replica; }
fn _1169() { let _: &types::TableId = &any::<recover::Replica>().table; }
fn _1170() { let _: &Vec<u8> = &any::<recover::Replica>().start; }
fn _1171() { let _: &Vec<u8> = &any::<recover::Replica>().end; }
fn _1172() { let _: &types::Epoch = &any::<recover::Replica>().epoch; }
fn _1173() { let _: &Option<types::ShardId> = &any::<recover::Replica>().sealed_for; }
fn _1174() { let _: &u32 = &any::<recover::Replica>().generation; }
fn _1175() { let _: &types::Timestamp = &any::<recover::Replica>().newest; }
fn _1176() { let _: &raft::StoppedReplica = &any::<recover::Replica>().log; }
fn _1177() { has!(recover::Replica: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _1178(a0: &recover::Replica) { let _: bool = <recover::Replica>::holds_something(a0); }
fn _1179() { let _: &types::ShardId = &any::<recover::ReplicaChange>().shard; }
fn _1180() { let _: &types::ReplicaId = &any::<recover::ReplicaChange>().from; }
fn _1181() { let _: &types::ReplicaId = &any::<recover::ReplicaChange>().to; }
fn _1182() { let _: &bool = &any::<recover::ReplicaChange>().heir; }
fn _1183() { has!(recover::ReplicaChange: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + Copy); }
fn _1184() { let _: &types::NodeId = &any::<recover::Rest>().node; }
fn _1185() { let _: &types::ReplicaId = &any::<recover::Rest>().replica; }
fn _1186() { let _: &Option<raft::Position> = &any::<recover::Rest>().last; }
fn _1187() { let _: &u64 = &any::<recover::Rest>().unapplied; }
fn _1188() { let _: &types::Timestamp = &any::<recover::Rest>().newest; }
fn _1189() { has!(recover::Rest: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + Copy); }
fn _1190(a0: &dyn storage::Engine, a1: &recover::Plan, a2: u64, a3: bool) { let _: types::Result<recover::Applied> = recover::apply(a0, a1, a2, a3); }
fn _1191(a0: &std::path::Path) { let _: types::Result<std::sync::Arc<storage::Rocks>> = recover::open(a0); }
fn _1192() { let _: &Vec<replicas::SealedAsk> = &any::<replicas::AllSealedAsk>().0; }
fn _1193() { has!(replicas::AllSealedAsk: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + peers::ask::Question); }
fn _1194() { let _: &&str = &replicas::DECOMMISSIONED; }
fn _1195(a0: std::sync::Arc<membership::Member>, a1: std::sync::Arc<membership::MemberClocks>, a2: std::sync::Arc<replicas::Handover>) { let _: replicas::DiskSpace = <replicas::DiskSpace>::new(a0, a1, a2); }
fn _1196(a0: &replicas::DiskSpace) { let _: limits::FreeSpace = <replicas::DiskSpace>::level(a0); }
fn _1197(a0: &replicas::DiskSpace, a1: impl std::iter::Iterator<Item = types::NodeId>) { let _: bool = <replicas::DiskSpace>::is_enough_on(a0, a1); }
fn _1198(a0: &replicas::DiskSpace, a1: types::NodeId) { let _: bool = <replicas::DiskSpace>::can_lead(a0, a1); }
fn _1199(a0: &replicas::DiskSpace) { let _: types::Result<()> = <replicas::DiskSpace>::check(a0); }
fn _1200(a0: &replicas::DiskSpace, a1: &shard::Shard) { let _: types::Result<()> = <replicas::DiskSpace>::refuse_write(a0, a1); }
fn _1201(a0: &replicas::DiskSpace, a1: types::ShardId) { let _: bool = <replicas::DiskSpace>::takes_no_more_of(a0, a1); }
fn _1202(a0: &replicas::DiskSpace, a1: replicas::FreeSpaceAsk) { let _: bool = <replicas::DiskSpace>::answer(a0, a1); }
fn _1203() { let _: &types::ShardId = &any::<replicas::ExchangeEvent>().carrier; }
fn _1204() { let _: &types::Epoch = &any::<replicas::ExchangeEvent>().epoch; }
fn _1205() { let _: &bool = &any::<replicas::ExchangeEvent>().done; }
fn _1206() { has!(replicas::ExchangeEvent: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + Copy + peers::ask::Question); }
fn _1207(a0: std::sync::Arc<membership::Member>, a1: std::sync::Arc<membership::MemberClocks>, a2: std::sync::Arc<replicas::Handover>, a3: std::sync::Arc<replicas::DiskSpace>, a4: storage::LogWriter) { let _: replicas::Fitness = <replicas::Fitness>::new(a0, a1, a2, a3, a4); }
fn _1208(a0: &replicas::Fitness) { let _: &std::sync::Arc<replicas::DiskSpace> = <replicas::Fitness>::space(a0); }
fn _1209(a0: &replicas::Fitness) { let _: bool = <replicas::Fitness>::disk_is_stalled(a0); }
fn _1210(a0: &replicas::Fitness) { let _: bool = <replicas::Fitness>::was_unfit_lately(a0); }
fn _1211(a0: &replicas::Fitness, a1: bool) { let _: () = <replicas::Fitness>::set_damaged(a0, a1); }
fn _1212(a0: &replicas::Fitness) { let _: bool = <replicas::Fitness>::accepts_leaderships(a0); }
fn _1213(a0: &replicas::Fitness) { let _: types::Result<()> = <replicas::Fitness>::check_disk(a0); }
fn _1214(a0: &replicas::Fitness, a1: &shard::Shard) { let _: types::Result<()> = <replicas::Fitness>::refuse_write(a0, a1); }
fn _1215() { let _: &types::NodeId = &any::<replicas::FreeSpaceAsk>().node; }
fn _1216() { let _: &bool = &any::<replicas::FreeSpaceAsk>().enough; }
fn _1217() { has!(replicas::FreeSpaceAsk: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + Copy + peers::ask::Question); }
fn _1218(a0: std::sync::Arc<membership::Member>, a1: std::sync::Arc<membership::MemberClocks>) { let _: replicas::Handover = <replicas::Handover>::new(a0, a1); }
fn _1219(a0: &replicas::Handover, a1: replicas::StoppingAsk) { let _: bool = <replicas::Handover>::note_leaving(a0, a1); }
fn _1220(a0: &replicas::Handover, a1: types::NodeId) { let _: () = <replicas::Handover>::note_start(a0, a1); }
fn _1221(a0: &replicas::Handover, a1: types::NodeId, a2: types::NodeId) { let _: types::Result<()> = <replicas::Handover>::check_priority(a0, a1, a2); }
async fn _1222(a0: &replicas::Handover, a1: replicas::TransferAsk) { let _: types::Result<()> = <replicas::Handover>::transfer(a0, a1).await; }
async fn _1223(a0: &replicas::Handover) { let _: () = <replicas::Handover>::hand_over(a0).await; }
fn _1224(a0: &replicas::Handover, a1: replicas::NeededAsk) { let _: u32 = <replicas::Handover>::needed(a0, a1); }
async fn _1225(a0: &replicas::Handover, a1: impl std::ops::Fn(types::ShardId, types::NodeId) -> bool) { let _: Vec<(types::ShardId, bool)> = <replicas::Handover>::pass_on(a0, a1).await; }
async fn _1226(a0: &replicas::Host, a1: replicas::StoredAsk, a2: tokio::time::Instant) { let _: types::Result<()> = <replicas::Host>::stored(a0, a1, a2).await; }
fn _1227(a0: std::sync::Arc<membership::Member>, a1: std::sync::Arc<replicas::Fitness>, a2: storage::LogWriter, a3: (raft::Timers, raft::LogBounds)) { let _: (std::sync::Arc<replicas::Host>, _) = <replicas::Host>::new(a0, a1, a2, a3); }
fn _1228(a0: &replicas::Host) { let _: &shard::Registry = <replicas::Host>::replicas(a0); }
fn _1229(a0: &replicas::Host) { let _: () = <replicas::Host>::nudge(a0); }
async fn _1230(a0: &replicas::Host, a1: &shard::Record) { let _: types::Result<std::sync::Arc<shard::Shard>> = <replicas::Host>::start(a0, a1).await; }
fn _1231(a0: &replicas::Host, a1: &wire::proto::internal::SnapshotHeader) { let _: types::Result<std::sync::Arc<shard::Shard>, raft::SnapshotError> = <replicas::Host>::receiver_of(a0, a1); }
async fn _1232(a0: &replicas::Host, a1: &shard::Shard, a2: wire::proto::internal::SnapshotHeader, a3: &shard::Summary, a4: raft::Staged) { let _: types::Result<wire::proto::internal::Vote, raft::SnapshotError> = <replicas::Host>::install(a0, a1, a2, a3, a4).await; }
async fn _1233(a0: &replicas::Host, a1: replicas::MemberAsk, a2: tokio::time::Instant) { let _: types::Result<replicas::MemberAnswer> = <replicas::Host>::member(a0, a1, a2).await; }
async fn _1234(a0: &replicas::Host, a1: replicas::SealAsk, a2: tokio::time::Instant) { let _: types::Result<u64> = <replicas::Host>::seal(a0, a1, a2).await; }
async fn _1235(a0: &replicas::Host, a1: replicas::SealedAsk, a2: tokio::time::Instant) { let _: types::Result<()> = <replicas::Host>::sealed(a0, a1, a2).await; }
async fn _1236(a0: &replicas::Host, a1: &[replicas::SealedAsk], a2: tokio::time::Instant) { let _: types::Result<()> = <replicas::Host>::all_sealed(a0, a1, a2).await; }
async fn _1237(a0: &replicas::Host, a1: replicas::ReleaseAsk, a2: tokio::time::Instant) { let _: types::Result<()> = <replicas::Host>::release(a0, a1, a2).await; }
fn _1238(a0: &replicas::Host, a1: replicas::RemovableAsk) { let _: types::Result<Vec<types::ShardId>> = <replicas::Host>::removable(a0, a1); }
fn _1239() { let _: &bool = &any::<replicas::MemberAnswer>().member; }
fn _1240() { let _: &u64 = &any::<replicas::MemberAnswer>().members_at; }
fn _1241() { has!(replicas::MemberAnswer: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + Copy); }
fn _1242() { let _: &types::ShardId = &any::<replicas::MemberAsk>().shard; }
fn _1243() { let _: &types::ReplicaId = &any::<replicas::MemberAsk>().replica; }
fn _1244() { let _: &u32 = &any::<replicas::MemberAsk>().generation; }
fn _1245() { has!(replicas::MemberAsk: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + Copy + peers::ask::Question); }
fn _1246() { let _: &types::ShardId = &any::<replicas::MergeEvent>().shard; }
fn _1247() { let _: &types::Epoch = &any::<replicas::MergeEvent>().epoch; }
fn _1248() { let _: &bool = &any::<replicas::MergeEvent>().merged; }
fn _1249() { has!(replicas::MergeEvent: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + Copy + peers::ask::Question); }
fn _1250() { has!(replicas::NeededAsk: serde::Serialize + Clone + std::fmt::Debug + Copy + peers::ask::Question); }
fn _1251() { has!(replicas::ReleaseAsk: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + Copy + peers::ask::Question); }
fn _1252() { has!(replicas::RemovableAsk: serde::Serialize + Clone + std::fmt::Debug + peers::ask::Question); }
fn _1253() { let _: &usize = &replicas::SIGNS_MAX; }
fn _1254() { has!(replicas::SealAsk: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + peers::ask::Question); }
fn _1255() { has!(replicas::SealedAsk: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + Copy + peers::ask::Question); }
fn _1256() { let _: &types::ShardId = &any::<replicas::SplitEvent>().shard; }
fn _1257() { let _: &types::Epoch = &any::<replicas::SplitEvent>().epoch; }
fn _1258() { has!(replicas::SplitEvent: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + Copy + peers::ask::Question); }
fn _1259() { has!(replicas::StoppingAsk: serde::Serialize + Clone + std::fmt::Debug + Copy + peers::ask::Question); }
fn _1260() { let _: &types::ShardId = &any::<replicas::StoredAsk>().carrier; }
fn _1261() { let _: &types::ReplicaId = &any::<replicas::StoredAsk>().replica; }
fn _1262() { let _: &u64 = &any::<replicas::StoredAsk>().index; }
fn _1263() { has!(replicas::StoredAsk: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + Copy + peers::ask::Question); }
fn _1264(a0: std::sync::Arc<membership::Member>, a1: std::sync::Arc<replicas::Fitness>) { let _: replicas::Takeover = <replicas::Takeover>::new(a0, a1); }
async fn _1265(a0: &replicas::Takeover, a1: types::NodeId) { let _: () = <replicas::Takeover>::take_over(a0, a1).await; }
fn _1266() { let _: &types::ShardId = &any::<replicas::TransferAsk>().shard; }
fn _1267() { let _: &types::NodeId = &any::<replicas::TransferAsk>().to; }
fn _1268() { has!(replicas::TransferAsk: serde::Serialize + Clone + std::fmt::Debug + Copy + peers::ask::Question); }
fn _1269(a0: &std::sync::Arc<replicas::Host>) { let _: () = replicas::keep_reconciling(a0); }
fn _1270() { let _: &&str = &replicas::metrics::DISK_ROOM; }
fn _1271() { let _: &&str = &replicas::metrics::DISK_STALLED; }
fn _1272() { let _: &&str = &replicas::metrics::GUESTS; }
fn _1273() { let _: &&str = &replicas::metrics::LEADERS; }
fn _1274() { let _: &&str = &replicas::metrics::REPLICAS; }
fn _1275() { let _: &&str = &replicas::metrics::SHARDS_COMPACTED; }
fn _1276() { let _: &&str = &replicas::metrics::TAKEN_OVER; }
fn _1277() { let _: &&str = &replicas::metrics::WRITES_REFUSED_FULL; }
fn _1278() { let _: () = replicas::metrics::describe(); }
async fn _1279(a0: &std::sync::Arc<replicas::Host>) { let _: types::Result<()> = replicas::recover(a0).await; }
fn _1280(a0: &std::sync::Arc<replicas::Host>, a1: &std::sync::Arc<replicas::Takeover>) { let _: () = replicas::start(a0, a1, any(), any()); }
fn _1281() { let _: &usize = &router::ANSWER_BYTES_MAX; }
fn _1282(a0: &router::CachedGet, a1: &router::CachedGet) { let _: bool = <router::CachedGet>::shares_group_with(a0, a1); }
fn _1283(a0: &router::CachedGet) { let _: () = <router::CachedGet>::note_place(a0); }
fn _1284() { let _: &tokio::time::Instant = &any::<router::Context>().deadline; }
fn _1285() { let _: &bool = &any::<router::Context>().forwarded; }
fn _1286() { let _: &Option<types::TableId> = &any::<router::Context>().table; }
fn _1287() { let _: &types::Rank = &any::<router::Context>().rank; }
fn _1288() { let _: &bool = &any::<router::Context>().beyond_cut; }
fn _1289() { has!(router::Context: Clone + std::fmt::Debug + Copy); }
fn _1290(a0: tokio::time::Instant, a1: types::Rank) { let _: router::Context = <router::Context>::new(a0, a1); }
fn _1291(a0: std::sync::Arc<membership::Member>) { let _: router::Freshness = <router::Freshness>::new(a0); }
async fn _1292(a0: &std::sync::Arc<router::Freshness>, a1: &catalog::TableEntry, a2: &types::ViewDescriptor, a3: &shard::Shard, a4: types::ReadLevel, a5: tokio::time::Instant) { let _: types::Result<_> = <router::Freshness>::reach_view(a0, a1, a2, a3, a4, a5).await; }
async fn _1293(a0: &router::Freshness, a1: &catalog::TableEntry, a2: &[keyspace::Watermark]) { let _: types::Result<Vec<router::SourceLag>> = <router::Freshness>::view_is_behind(a0, a1, a2).await; }
fn _1294() { let _: &Vec<types::ShardId> = &any::<router::NewestAsk>().shards; }
fn _1295() { let _: &bool = &any::<router::NewestAsk>().awaited; }
fn _1296() { has!(router::NewestAsk: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + peers::ask::Question); }
fn _1297() { has!(router::NewestOfOneAsk: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + peers::ask::Question); }
fn _1298<T>() { if let router::Routed::Here(f0, f1, ..) = &any::<router::Routed<T>>() { let _: &shard::Served<T> = f0; let _: &std::sync::Arc<types::ShardDescriptor> = f1; } }
fn _1299<T>() { if let router::Routed::There(f0, ..) = &any::<router::Routed<T>>() { let _: &types::Response = f0; } }
fn _1300() { has!(router::Router: Send + Sync); }
fn _1301(a0: &router::Router, a1: &str) { let _: bool = <router::Router>::answers_at_cut(a0, a1); }
async fn _1302(a0: &router::Router, a1: &[String], a2: tokio::time::Instant) { let _: types::Result<Option<types::Timestamp>> = <router::Router>::snapshot_at_cut(a0, a1, a2).await; }
fn _1303(a0: &router::Router, a1: &str, a2: Option<types::TableId>, a3: &[u8]) { let _: Option<router::CachedGet> = <router::Router>::find_cached(a0, a1, a2, a3); }
async fn _1304(a0: &router::Router, a1: &[router::CachedGet], a2: tokio::time::Instant) { let _: Vec<Option<types::Answer<Option<types::Versioned>>>> = <router::Router>::answer_cached(a0, a1, a2).await; }
fn _1305(a0: std::sync::Arc<membership::Member>, a1: std::sync::Arc<router::Routing>, a2: std::sync::Arc<router::Freshness>, a3: std::sync::Arc<replicas::Fitness>, a4: types::Limits) { let _: router::Router = <router::Router>::new(a0, a1, a2, a3, a4); }
fn _1306(a0: &router::Router) { let _: &std::sync::Arc<node::transactions::Transactions> = <router::Router>::transactions(a0); }
async fn _1307(a0: &router::Router, a1: &str, a2: types::Request, a3: router::Context) { let _: types::Result<types::Response> = <router::Router>::execute(a0, a1, a2, a3).await; }
async fn _1308(a0: &router::Router, a1: &str, a2: tokio::time::Instant) { let _: types::Result<std::sync::Arc<catalog::TableEntry>> = <router::Router>::table(a0, a1, a2).await; }
async fn _1309(a0: &router::Router, a1: &str, a2: &bytes::Bytes, a3: tokio::time::Instant) { let _: types::Result<()> = <router::Router>::await_transactions(a0, a1, a2, a3).await; }
fn _1310(a0: std::sync::Arc<membership::Member>) { let _: router::Routing = <router::Routing>::new(a0); }
fn _1311(a0: &router::Routing) { let _: () = <router::Routing>::close(a0); }
async fn _1312<T, L, F, R>(a0: &router::Routing, a1: &std::sync::Arc<catalog::TableEntry>, a2: &[u8], a3: bool, a4: bool, a5: bool, a6: router::Context, a7: L, a8: R) where L: std::ops::Fn(std::sync::Arc<shard::Shard>, std::sync::Arc<types::ShardDescriptor>) -> F, F: std::future::Future<Output = types::Result<shard::Served<T>>>, R: std::ops::Fn() -> types::Request { let _: types::Result<router::Routed<T>> = <router::Routing>::route::<T, L, F, R>(a0, a1, a2, a3, a4, a5, a6, a7, a8).await; }
fn _1313() { let _: &types::TableId = &any::<router::SourceLag>().table; }
fn _1314() { let _: &bool = &any::<router::SourceLag>().building; }
fn _1315() { has!(router::SourceLag: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
async fn _1316(a0: &membership::Member, a1: router::NewestOfOneAsk, a2: tokio::time::Instant) { let _: types::Result<_> = router::answer_one(a0, a1, a2).await; }
async fn _1317(a0: &membership::Member, a1: router::NewestAsk, a2: tokio::time::Instant) { let _: Vec<Option<_>> = router::answer_several(a0, a1, a2).await; }
fn _1318() { let _: &&str = &router::metrics::BATCHED_GETS; }
fn _1319() { let _: &&str = &router::metrics::FORWARDED; }
fn _1320() { let _: &&str = &router::metrics::REQUESTS; }
fn _1321() { let _: () = router::metrics::describe(); }
fn _1322() { let _: types::Error = router::mismatched(); }
async fn _1323(a0: &membership::Member, a1: impl std::iter::Iterator<Item = &std::sync::Arc<types::ShardDescriptor>>, a2: bool) { let _: types::Result<Vec<_>> = router::newest_of_shards(a0, a1, a2).await; }
fn _1324() { has!(rules::DemandAsk: serde::Serialize + Clone + std::fmt::Debug + peers::ask::Question); }
fn _1325(a0: &rules::Rules, a1: &rules::DemandAsk) { let _: Vec<_> = <rules::Rules>::answer_demand(a0, a1); }
async fn _1326(a0: &rules::Rules, a1: &rules::TrialAsk) { let _: types::Result<Vec<wire::admin::RuleForecast>> = <rules::Rules>::observe(a0, a1).await; }
fn _1327(a0: std::sync::Arc<membership::Member>) { let _: std::sync::Arc<rules::Rules> = <rules::Rules>::start(a0); }
fn _1328(a0: &rules::Rules, a1: &types::Facts<'_>, a2: tokio::time::Instant) { let _: types::Result<rules::Verdict> = <rules::Rules>::judge(a0, a1, a2); }
fn _1329(a0: &rules::Rules, a1: &types::Facts<'_>) { let _: bool = <rules::Rules>::concern(a0, a1); }
fn _1330(a0: &rules::Rules, a1: &types::Facts<'_>) { let _: bool = <rules::Rules>::refuses(a0, a1); }
fn _1331(a0: &rules::Rules, a1: &types::Facts<'_>) { let _: bool = <rules::Rules>::counts_exactly(a0, a1); }
async fn _1332(a0: &rules::Rules, a1: &[types::Facts<'_>], a2: Option<&types::Request>, a3: tokio::time::Instant) { let _: types::Result<rules::Verdict> = <rules::Rules>::judge_exactly(a0, a1, a2, a3).await; }
async fn _1333(a0: &rules::Rules, a1: &types::Check, a2: Option<&str>, a3: types::Class, a4: tokio::time::Instant) { let _: types::Result<types::Allowance> = <rules::Rules>::check(a0, a1, a2, a3, a4).await; }
fn _1334(a0: &rules::Rules, a1: &str, a2: &types::Request) { let _: types::Result<()> = <rules::Rules>::check_quotas(a0, a1, a2); }
fn _1335(a0: &rules::Rules) { let _: std::sync::Arc<types::RuleSet> = <rules::Rules>::known(a0); }
fn _1336(a0: &rules::Rules) { let _: _ = <rules::Rules>::changes(a0); }
fn _1337() { let _: &std::time::Duration = &rules::TRIAL_TIME; }
fn _1338() { let _: &u64 = &any::<rules::TrialAsk>().number; }
fn _1339() { let _: &std::collections::BTreeMap<String, types::Rule> = &any::<rules::TrialAsk>().rules; }
fn _1340() { has!(rules::TrialAsk: serde::Serialize + Clone + std::fmt::Debug + peers::ask::Question); }
fn _1341() { let _: &Option<types::Class> = &any::<rules::Verdict>().class; }
fn _1342() { let _: &std::time::Duration = &any::<rules::Verdict>().wait; }
fn _1343() { let _: &bool = &any::<rules::Verdict>().fallback; }
fn _1344() { has!(rules::Verdict: Clone + std::cmp::Eq + std::cmp::PartialEq + Default + std::fmt::Debug + Copy); }
fn _1345() { let _: &&str = &rules::metrics::HITS; }
fn _1346() { let _: () = rules::metrics::describe(); }
fn _1347(a0: &str, a1: u64) { let _: types::Result<std::collections::BTreeMap<String, types::Rule>> = rules::parse(a0, a1); }
fn _1348() { let _: &std::net::IpAddr = &any::<security::CallerCount>().address; }
fn _1349() { let _: &bool = &any::<security::CallerCount>().tls; }
fn _1350() { let _: &String = &any::<security::CallerCount>().method; }
fn _1351() { let _: &u64 = &any::<security::CallerCount>().calls; }
fn _1352() { let _: &u64 = &any::<security::CallerCount>().idle_ms; }
fn _1353() { has!(security::CallerCount: serde::Serialize + Clone + std::fmt::Debug); }
fn _1354() { has!(security::CallersAsk: serde::Serialize + Clone + std::fmt::Debug + Copy + peers::ask::Question); }
fn _1355() { has!(security::Certificates: std::fmt::Debug); }
fn _1356(a0: &std::path::Path, a1: &str, a2: runtime::Clock) { let _: types::Result<std::sync::Arc<security::Certificates>> = <security::Certificates>::load(a0, a1, a2); }
fn _1357(a0: &std::path::Path, a1: Option<&std::path::Path>, a2: &str, a3: runtime::Clock) { let _: types::Result<std::sync::Arc<security::Certificates>> = <security::Certificates>::load_with_console(a0, a1, a2, a3); }
fn _1358(a0: &security::Certificates) { let _: &client::Tls = <security::Certificates>::outgoing(a0); }
async fn _1359(a0: &security::Certificates, a1: security::Port) { let _: std::io::Result<(security::MaybeTls, security::Peer)> = <security::Certificates>::accept(a0, a1, any()).await; }
fn _1360(a0: &security::Certificates, a1: &security::Peer) { let _: bool = <security::Certificates>::has_lapsed(a0, a1); }
fn _1361(a0: &security::Certificates) { let _: u64 = <security::Certificates>::expires_ms(a0); }
fn _1362(a0: &security::Certificates) { let _: Option<String> = <security::Certificates>::expiry_warning(a0); }
fn _1363(a0: &security::Certificates) { let _: Option<String> = <security::Certificates>::rejection(a0); }
fn _1364(a0: &std::sync::Arc<membership::Member>, a1: Option<security::SecurityOptions>) { let _: types::Result<Option<std::sync::Arc<security::Gatekeeper>>> = <security::Gatekeeper>::start(a0, a1); }
fn _1365(a0: &security::Gatekeeper) { let _: &std::sync::Arc<security::Certificates> = <security::Gatekeeper>::certificates(a0); }
fn _1366(a0: &security::Gatekeeper) { let _: &_ = <security::Gatekeeper>::passwords(a0); }
fn _1367(a0: &security::Gatekeeper) { let _: bool = <security::Gatekeeper>::enforces(a0); }
fn _1368(a0: &security::Gatekeeper) { let _: bool = <security::Gatekeeper>::admits_plaintext(a0); }
fn _1369(a0: &security::Gatekeeper, a1: &security::Peer) { let _: bool = <security::Gatekeeper>::must_close(a0, a1); }
fn _1370(a0: &security::Gatekeeper) { let _: Vec<security::CallerCount> = <security::Gatekeeper>::callers(a0); }
fn _1371(a0: &security::Gatekeeper) { let _: Option<String> = <security::Gatekeeper>::audit_failure(a0); }
async fn _1372(a0: &security::Gatekeeper) { let _: types::Result<()> = <security::Gatekeeper>::catch_up(a0).await; }
fn _1373() { let _: &String = &any::<security::NewSecret>().text; }
fn _1374() { let _: &String = &any::<security::NewSecret>().hash; }
fn _1375(a0: &str) { let _: security::NewSecret = <security::NewSecret>::named(a0); }
fn _1376() { let _: &std::net::IpAddr = &any::<security::Peer>().address; }
fn _1377() { let _: &bool = &any::<security::Peer>().tls; }
fn _1378() { has!(security::Peer: std::fmt::Debug); }
fn _1379(a0: std::net::IpAddr) { let _: security::Peer = <security::Peer>::plaintext(a0); }
fn _1380() { has!(security::Permit: std::fmt::Debug); }
fn _1381(a0: std::sync::Arc<security::Gatekeeper>, a1: std::sync::Arc<security::Peer>, a2: &'static str, a3: Option<&[u8]>) { let _: security::Permit = <security::Permit>::new(a0, a1, a2, a3); }
fn _1382(a0: &security::Permit) { let _: &std::sync::Arc<security::Gatekeeper> = <security::Permit>::keeper(a0); }
fn _1383(a0: &security::Permit) { let _: &security::Peer = <security::Permit>::peer(a0); }
async fn _1384(a0: &security::Permit) { let _: types::Result<()> = <security::Permit>::admit(a0).await; }
fn _1385(a0: &security::Permit) { let _: types::Result<()> = <security::Permit>::admit_node(a0); }
fn _1386<T>(a0: &security::Permit, a1: impl std::ops::FnOnce(&access::Principal<'_>) -> types::Result<T>) { let _: types::Result<T> = <security::Permit>::check::<T>(a0, a1); }
fn _1387<T>(a0: &security::Permit, a1: impl std::ops::FnOnce(&access::Principal<'_>) -> T) { let _: Option<T> = <security::Permit>::inspect::<T>(a0, a1); }
fn _1388(a0: &security::Permit, a1: access::Need<'_>) { let _: bool = <security::Permit>::meets(a0, a1); }
fn _1389(a0: &security::Permit, a1: &str) { let _: bool = <security::Permit>::sees(a0, a1); }
fn _1390(a0: &security::Permit, a1: &str, a2: &types::Request) { let _: bool = <security::Permit>::would_allow(a0, a1, a2); }
async fn _1391(a0: &security::Permit, a1: &str, a2: &types::Request) { let _: types::Result<()> = <security::Permit>::allow(a0, a1, a2).await; }
fn _1392(a0: &security::Permit, a1: &str) { let _: bool = <security::Permit>::audits(a0, a1); }
fn _1393(a0: &security::Permit) { let _: () = <security::Permit>::count(a0); }
fn _1394(a0: &security::Permit) { let _: bool = <security::Permit>::is_anonymous(a0); }
fn _1395(a0: &security::Permit) { let _: Option<String> = <security::Permit>::login(a0); }
fn _1396(a0: &security::Permit) { let _: Option<access::Proposer> = <security::Permit>::proposer(a0); }
async fn _1397(a0: &security::Permit, a1: &str) { let _: types::Result<()> = <security::Permit>::record(a0, a1, any()).await; }
fn _1398(a0: &security::Permit, a1: &str) { let _: () = <security::Permit>::note(a0, a1, any()); }
fn _1399(a0: &security::Permit, a1: &types::Error) { let _: () = <security::Permit>::deny(a0, a1, any()); }
fn _1400(a0: &security::Permit) { let _: bool = <security::Permit>::is_node(a0); }
fn _1401() { if let security::Port::Grpc = &any::<security::Port>() { } }
fn _1402() { if let security::Port::Http = &any::<security::Port>() { } }
fn _1403() { has!(security::Port: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + Copy); }
fn _1404() { let _: &std::sync::Arc<security::Certificates> = &any::<security::SecurityOptions>().certificates; }
fn _1405() { let _: &bool = &any::<security::SecurityOptions>().accepts_plaintext; }
fn _1406() { let _: &std::path::PathBuf = &any::<security::SecurityOptions>().audit_file; }
fn _1407() { has!(security::SecurityOptions: Clone + std::fmt::Debug); }
fn _1408() { has!(security::TrustedProxies: Clone + Default + std::fmt::Debug); }
fn _1409() { let _: &&str = &<security::TrustedProxies>::HEADER; }
fn _1410(a0: &[String]) { let _: Result<security::TrustedProxies, String> = <security::TrustedProxies>::parse(a0); }
fn _1411<'a>(a0: &security::TrustedProxies, a1: &security::Peer, a2: impl std::iter::DoubleEndedIterator<Item = &'a [u8]>) { let _: Option<security::Peer> = <security::TrustedProxies>::caller(a0, a1, a2); }
fn _1412(a0: &[u8]) { let _: bool = security::is_handshake(a0); }
fn _1413(a0: &str) { let _: String = security::login_name(a0); }
fn _1414() { let _: &&str = &security::metrics::AUDIT_DROPPED; }
fn _1415() { let _: &&str = &security::metrics::CERTIFICATE_EXPIRY; }
fn _1416() { let _: &&str = &security::metrics::DENIED; }
fn _1417() { let _: () = security::metrics::describe(); }
fn _1418() { let _: types::Error = security::refusal_of_plaintext(); }
fn _1419() { let _: &std::path::PathBuf = &any::<server::Audit>().file; }
fn _1420() { has!(server::Audit: serde::Serialize + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _1421() { let _: &types::NodeId = &any::<server::Config>().id; }
fn _1422() { let _: &std::path::PathBuf = &any::<server::Config>().data; }
fn _1423() { let _: &String = &any::<server::Config>().listen; }
fn _1424() { let _: &String = &any::<server::Config>().advertise; }
fn _1425() { let _: &String = &any::<server::Config>().http; }
fn _1426() { let _: &Vec<String> = &any::<server::Config>().http_hosts; }
fn _1427() { let _: &server::rest::HttpData = &any::<server::Config>().http_data; }
fn _1428() { let _: &Vec<String> = &any::<server::Config>().http_public_tables; }
fn _1429() { let _: &Vec<String> = &any::<server::Config>().trusted_proxies; }
fn _1430() { let _: &String = &any::<server::Config>().zone; }
fn _1431() { let _: &Vec<String> = &any::<server::Config>().found; }
fn _1432() { let _: &Vec<String> = &any::<server::Config>().join; }
fn _1433() { let _: &catalog::NodeState = &any::<server::Config>().join_as; }
fn _1434() { let _: &u64 = &any::<server::Config>().memory_mb; }
fn _1435() { let _: &u64 = &any::<server::Config>().block_cache_mb; }
fn _1436() { let _: &u64 = &any::<server::Config>().row_cache_mb; }
fn _1437() { let _: &u64 = &any::<server::Config>().write_buffer_mb; }
fn _1438() { let _: &u64 = &any::<server::Config>().worker_threads; }
fn _1439() { let _: &server::Log = &any::<server::Config>().log; }
fn _1440() { let _: &_ = &any::<server::Config>().trace; }
fn _1441() { let _: &server::Timers = &any::<server::Config>().timers; }
fn _1442() { let _: &_ = &any::<server::Config>().split; }
fn _1443() { let _: &_ = &any::<server::Config>().carriers; }
fn _1444() { let _: &_ = &any::<server::Config>().balance; }
fn _1445() { let _: &_ = &any::<server::Config>().overload; }
fn _1446() { let _: &_ = &any::<server::Config>().views; }
fn _1447() { let _: &_ = &any::<server::Config>().checks; }
fn _1448() { let _: &types::Limits = &any::<server::Config>().limits; }
fn _1449() { let _: &server::Tls = &any::<server::Config>().tls; }
fn _1450() { let _: &server::Audit = &any::<server::Config>().audit; }
fn _1451() { let _: &server::Links = &any::<server::Config>().links; }
fn _1452() { has!(server::Config: serde::Serialize + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _1453(a0: &server::Config) { let _: std::collections::BTreeMap<types::NodeId, String> = <server::Config>::founders(a0); }
fn _1454(a0: &server::Config, a1: usize) { let _: usize = <server::Config>::workers(a0, a1); }
fn _1455() { let _: &Vec<String> = &any::<server::ConfigError>().problems; }
fn _1456() { has!(server::ConfigError: std::cmp::Eq + std::cmp::PartialEq + std::error::Error + std::fmt::Debug + std::fmt::Display); }
fn _1457() { if let server::Error::Config(f0, ..) = &any::<server::Error>() { let _: &server::ConfigError = f0; } }
fn _1458() { if let server::Error::Listen { purpose: f0, address: f1, why: f2, .. } = &any::<server::Error>() { let _: &&'static str = f0; let _: &String = f1; let _: &String = f2; } }
fn _1459() { if let server::Error::Storage(f0, ..) = &any::<server::Error>() { let _: &storage::Error = f0; } }
fn _1460() { if let server::Error::Node(f0, ..) = &any::<server::Error>() { let _: &types::Error = f0; } }
fn _1461() { if let server::Error::System { what: f0, source: f1, .. } = &any::<server::Error>() { let _: &String = f0; let _: &std::io::Error = f1; } }
fn _1462() { has!(server::Error: std::error::Error + std::fmt::Debug + std::fmt::Display); }
fn _1463(a0: &server::Error) { let _: u8 = <server::Error>::exit_code(a0); }
fn _1464() { let _: &Option<std::path::PathBuf> = &any::<server::Flags>().config; }
fn _1465() { let _: &Option<u64> = &any::<server::Flags>().id; }
fn _1466() { let _: &Option<std::path::PathBuf> = &any::<server::Flags>().data; }
fn _1467() { let _: &Option<String> = &any::<server::Flags>().listen; }
fn _1468() { let _: &Option<String> = &any::<server::Flags>().advertise; }
fn _1469() { let _: &Option<String> = &any::<server::Flags>().http; }
fn _1470() { let _: &Option<String> = &any::<server::Flags>().zone; }
fn _1471() { let _: &Option<Vec<String>> = &any::<server::Flags>().found; }
fn _1472() { let _: &Option<Vec<String>> = &any::<server::Flags>().join; }
fn _1473() { let _: &bool = &any::<server::Flags>().spare; }
fn _1474() { let _: &Option<String> = &any::<server::Flags>().tls; }
fn _1475() { let _: &bool = &any::<server::Flags>().insecure; }
fn _1476() { let _: &Option<u64> = &any::<server::Flags>().block_cache_mb; }
fn _1477() { let _: &Option<u64> = &any::<server::Flags>().row_cache_mb; }
fn _1478() { let _: &Option<u64> = &any::<server::Flags>().write_buffer_mb; }
fn _1479() { let _: &Option<u64> = &any::<server::Flags>().worker_threads; }
fn _1480() { let _: &Option<String> = &any::<server::Flags>().log_level; }
fn _1481() { let _: &Option<String> = &any::<server::Flags>().log_format; }
fn _1482() { let _: &Vec<String> = &any::<server::Flags>().set; }
fn _1483() { let _: &bool = &any::<server::Flags>().check_config; }
fn _1484() { has!(server::Flags: Clone + Default + std::fmt::Debug); }
fn _1485() { let _: &std::path::PathBuf = &any::<server::Links>().connections; }
fn _1486() { let _: &std::path::PathBuf = &any::<server::Links>().token_file; }
fn _1487() { has!(server::Links: serde::Serialize + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
async fn _1488(a0: &server::Config) { let _: Result<server::Listeners, server::Error> = <server::Listeners>::bind(a0).await; }
fn _1489(a0: &server::Listeners) { let _: std::io::Result<std::net::SocketAddr> = <server::Listeners>::grpc_addr(a0); }
fn _1490(a0: &server::Listeners) { let _: std::io::Result<std::net::SocketAddr> = <server::Listeners>::http_addr(a0); }
fn _1491() { let _: &String = &any::<server::Log>().level; }
fn _1492() { let _: &ops::logs::Format = &any::<server::Log>().format; }
fn _1493() { let _: &u64 = &any::<server::Log>().slow_ms; }
fn _1494() { has!(server::Log: serde::Serialize + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _1495() { if let server::Plaintext::Refuse = &any::<server::Plaintext>() { } }
fn _1496() { if let server::Plaintext::Accept = &any::<server::Plaintext>() { } }
fn _1497() { has!(server::Plaintext: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + Copy); }
fn _1498(a0: &server::Running) { let _: std::net::SocketAddr = <server::Running>::grpc_addr(a0); }
fn _1499(a0: &server::Running) { let _: std::net::SocketAddr = <server::Running>::http_addr(a0); }
fn _1500(a0: &server::Running) { let _: &std::sync::Arc<node::Node> = <server::Running>::node(a0); }
fn _1501(a0: &server::Running) { let _: &ops::Checks = <server::Running>::ready(a0); }
async fn _1502(a0: server::Running) { let _: () = <server::Running>::stop(a0).await; }
fn _1503() { let _: &u64 = &any::<server::Timers>().heartbeat_ms; }
fn _1504() { let _: &u64 = &any::<server::Timers>().election_min_ms; }
fn _1505() { let _: &u64 = &any::<server::Timers>().election_max_ms; }
fn _1506() { let _: &u64 = &any::<server::Timers>().stop_delay_ms; }
fn _1507() { let _: &u64 = &any::<server::Timers>().drain_ms; }
fn _1508() { let _: &u64 = &any::<server::Timers>().replace_lost_ms; }
fn _1509() { has!(server::Timers: serde::Serialize + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _1510() { let _: &std::path::PathBuf = &any::<server::Tls>().dir; }
fn _1511() { let _: &std::path::PathBuf = &any::<server::Tls>().console_dir; }
fn _1512() { let _: &String = &any::<server::Tls>().name; }
fn _1513() { let _: &server::Plaintext = &any::<server::Tls>().plaintext; }
fn _1514() { has!(server::Tls: serde::Serialize + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _1515() { let _: Result<(), server::Error> = server::check_processor(); }
fn _1516(a0: &server::Flags, a1: &dyn std::ops::Fn(&str) -> Option<std::ffi::OsString>) { let _: Result<server::Config, server::ConfigError> = server::load(a0, a1); }
fn _1517() { let _: () = server::metrics::declare(); }
fn _1518(a0: &server::Config) { let _: String = server::print(a0); }
async fn _1519(a0: &server::rest::Caller, a1: &str, a2: &[u8]) { let _: _ = <server::rest::Caller>::call_json(a0, a1, a2).await; }
async fn _1520<Q, A>(a0: &server::rest::Caller, a1: &str, a2: &Q) where Q: prost::Message, A: prost::Message + Default { let _: types::Result<A> = <server::rest::Caller>::call::<Q, A>(a0, a1, a2).await; }
fn _1521() { if let server::rest::HttpData::Auto = &any::<server::rest::HttpData>() { } }
fn _1522() { if let server::rest::HttpData::On = &any::<server::rest::HttpData>() { } }
fn _1523() { if let server::rest::HttpData::Off = &any::<server::rest::HttpData>() { } }
fn _1524() { has!(server::rest::HttpData: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + Copy); }
fn _1525() { has!(server::rest::Refusal: std::fmt::Debug); }
fn _1526(a1: types::Error) { let _: server::rest::Refusal = <server::rest::Refusal>::with_status(any(), a1); }
fn _1527() { let _: Vec<(&'static str, &'static str)> = server::rest::routes(); }
async fn _1528(a0: server::Config) { let _: Result<(), server::Error> = server::run(a0).await; }
fn _1529(a0: &server::Flags) { let _: Result<(), server::Error> = server::serve(a0); }
async fn _1530(a0: server::Config) { let _: Result<server::Running, server::Error> = server::start(a0).await; }
async fn _1531(a0: server::Config, a1: server::Listeners) { let _: Result<server::Running, server::Error> = server::start_on(a0, a1).await; }
fn _1532() { let _: &std::time::Duration = &service::DEADLINE_DEFAULT; }
fn _1533() { let _: &std::time::Duration = &service::DEADLINE_MAX; }
fn _1534() { if let service::EntryPoint::Node(f0, f1, ..) = &any::<service::EntryPoint>() { let _: &std::sync::Arc<node::Node> = f0; let _: &std::sync::Arc<control::Control> = f1; } }
fn _1535() { has!(service::EntryPoint: Clone); }
fn _1536(a0: &service::EntryPoint) { let _: Option<(&std::sync::Arc<node::Node>, &std::sync::Arc<control::Control>)> = <service::EntryPoint>::node(a0); }
async fn _1537(a0: &service::EntryPoint, a1: &str, a2: types::Request, a3: router::Context) { let _: types::Result<types::Response> = <service::EntryPoint>::execute(a0, a1, a2, a3).await; }
async fn _1538(a1: service::EntryPoint, a2: types::Limits, a3: runtime::Clock) { let _: std::io::Result<service::Grpc> = <service::Grpc>::serve(any(), a1, a2, a3).await; }
async fn _1539(a1: service::EntryPoint, a2: types::Limits, a3: runtime::Clock, a4: service::GrpcOptions) { let _: std::io::Result<service::Grpc> = <service::Grpc>::serve_with(any(), a1, a2, a3, a4).await; }
fn _1540(a0: &service::Grpc) { let _: std::net::SocketAddr = <service::Grpc>::address(a0); }
async fn _1541(a0: &service::Grpc, a1: bool) { let _: () = <service::Grpc>::set_serving(a0, a1).await; }
fn _1542(a0: &service::Grpc) { let _: service::Health = <service::Grpc>::health(a0); }
async fn _1543(a0: &service::Grpc) { let _: () = <service::Grpc>::stop_accepting(a0).await; }
async fn _1544(a0: &service::Grpc, a1: tokio::time::Instant) { let _: bool = <service::Grpc>::drain(a0, a1).await; }
async fn _1545(a0: service::Grpc, a1: tokio::time::Instant) { let _: () = <service::Grpc>::close(a0, a1).await; }
fn _1546() { let _: &security::TrustedProxies = &any::<service::GrpcOptions>().proxies; }
fn _1547() { let _: &std::sync::Arc<dyn std::ops::Fn() + Send + Sync> = &any::<service::GrpcOptions>().on_health_check; }
fn _1548() { has!(service::GrpcOptions: Clone); }
fn _1549() { has!(service::Health: Clone); }
async fn _1550(a0: &service::Health, a1: bool) { let _: () = <service::Health>::set_serving(a0, a1).await; }
async fn _1551(a0: &service::Health, a1: bool) { let _: () = <service::Health>::set_serving_any(a0, a1).await; }
fn _1552() { let _: &&str = &service::metrics::CALLS; }
fn _1553() { let _: &&str = &service::metrics::CONNECTIONS; }
fn _1554() { let _: &&str = &service::metrics::CONNECTIONS_REFUSED; }
fn _1555() { let _: &&str = &service::metrics::FAILURES; }
fn _1556() { let _: &&str = &service::metrics::FLUSH_ANSWERS; }
fn _1557() { let _: &&str = &service::metrics::IN_FLIGHT; }
fn _1558() { let _: &_ = &any::<service::metrics::Meters>().in_flight; }
fn _1559() { let _: &_ = &any::<service::metrics::Meters>().pipelines; }
fn _1560() { let _: &_ = &any::<service::metrics::Meters>().flush_answers; }
fn _1561() { let _: &_ = &any::<service::metrics::Meters>().turn_wait; }
fn _1562() { let _: &_ = &any::<service::metrics::Meters>().abandoned; }
fn _1563() { let _: service::metrics::Meters = <service::metrics::Meters>::look_up(); }
fn _1564(a0: &service::metrics::Meters, a1: service::metrics::Method, a2: std::time::Duration) { let _: () = <service::metrics::Meters>::answered(a0, a1, a2); }
fn _1565(a0: &service::metrics::Meters, a1: types::Class) { let _: () = <service::metrics::Meters>::refused(a0, a1); }
fn _1566(a0: &service::metrics::Meters, a1: &types::Error) { let _: () = <service::metrics::Meters>::failed(a0, a1); }
fn _1567() { if let service::metrics::Method::Get = &any::<service::metrics::Method>() { } }
fn _1568() { if let service::metrics::Method::BatchGet = &any::<service::metrics::Method>() { } }
fn _1569() { if let service::metrics::Method::Put = &any::<service::metrics::Method>() { } }
fn _1570() { if let service::metrics::Method::Delete = &any::<service::metrics::Method>() { } }
fn _1571() { if let service::metrics::Method::Increment = &any::<service::metrics::Method>() { } }
fn _1572() { if let service::metrics::Method::CompareAndSwap = &any::<service::metrics::Method>() { } }
fn _1573() { if let service::metrics::Method::Batch = &any::<service::metrics::Method>() { } }
fn _1574() { if let service::metrics::Method::Transact = &any::<service::metrics::Method>() { } }
fn _1575() { if let service::metrics::Method::Scan = &any::<service::metrics::Method>() { } }
fn _1576() { if let service::metrics::Method::ScanPage = &any::<service::metrics::Method>() { } }
fn _1577() { if let service::metrics::Method::History = &any::<service::metrics::Method>() { } }
fn _1578() { if let service::metrics::Method::Changes = &any::<service::metrics::Method>() { } }
fn _1579() { if let service::metrics::Method::ChangesPage = &any::<service::metrics::Method>() { } }
fn _1580() { if let service::metrics::Method::Rollback = &any::<service::metrics::Method>() { } }
fn _1581() { if let service::metrics::Method::Snapshot = &any::<service::metrics::Method>() { } }
fn _1582() { if let service::metrics::Method::Administration = &any::<service::metrics::Method>() { } }
fn _1583() { if let service::metrics::Method::Check = &any::<service::metrics::Method>() { } }
fn _1584() { if let service::metrics::Method::CreateOrder = &any::<service::metrics::Method>() { } }
fn _1585() { if let service::metrics::Method::Checkout = &any::<service::metrics::Method>() { } }
fn _1586() { if let service::metrics::Method::Transition = &any::<service::metrics::Method>() { } }
fn _1587() { if let service::metrics::Method::UpdateOrder = &any::<service::metrics::Method>() { } }
fn _1588() { if let service::metrics::Method::GetSteps = &any::<service::metrics::Method>() { } }
fn _1589() { if let service::metrics::Method::SetSteps = &any::<service::metrics::Method>() { } }
fn _1590() { if let service::metrics::Method::GetOrder = &any::<service::metrics::Method>() { } }
fn _1591() { if let service::metrics::Method::ListUserOrders = &any::<service::metrics::Method>() { } }
fn _1592() { if let service::metrics::Method::UserStats = &any::<service::metrics::Method>() { } }
fn _1593() { if let service::metrics::Method::Archive = &any::<service::metrics::Method>() { } }
fn _1594() { if let service::metrics::Method::GetProduct = &any::<service::metrics::Method>() { } }
fn _1595() { if let service::metrics::Method::QueuePut = &any::<service::metrics::Method>() { } }
fn _1596() { if let service::metrics::Method::QueueTake = &any::<service::metrics::Method>() { } }
fn _1597() { if let service::metrics::Method::QueueStep = &any::<service::metrics::Method>() { } }
fn _1598() { if let service::metrics::Method::QueueRead = &any::<service::metrics::Method>() { } }
fn _1599() { if let service::metrics::Method::Lease = &any::<service::metrics::Method>() { } }
fn _1600() { if let service::metrics::Method::Feed = &any::<service::metrics::Method>() { } }
fn _1601() { has!(service::metrics::Method: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + Copy); }
fn _1602() { let _: &&'static [service::metrics::Method] = &<service::metrics::Method>::ALL; }
fn _1603(a0: service::metrics::Method) { let _: &'static str = <service::metrics::Method>::label(a0); }
fn _1604(a0: &types::Request) { let _: service::metrics::Method = <service::metrics::Method>::of(a0); }
fn _1605() { let _: &&str = &service::metrics::PIPELINES; }
fn _1606() { let _: &[&str; 4] = &service::metrics::PROTOCOLS; }
fn _1607() { let _: &&str = &service::metrics::QUEUE_JOBS; }
fn _1608() { let _: &&str = &service::metrics::QUEUE_OLDEST; }
fn _1609() { let _: &&str = &service::metrics::REFUSED; }
fn _1610() { let _: &&str = &service::metrics::SECONDS; }
fn _1611() { let _: () = service::metrics::describe(); }
fn _1612(a0: service::EntryPoint, a1: types::Limits, a2: runtime::Clock) { let _: _ = service::services(a0, a1, a2); }
fn _1613() { let _: &types::Epoch = &any::<shard::Abandon>().epoch; }
fn _1614() { let _: &types::Epoch = &any::<shard::Abandon>().next; }
fn _1615() { has!(shard::Abandon: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + Copy); }
fn _1616(a0: shard::Abandon) { let _: wire::proto::internal::Abandon = <shard::Abandon>::to_log(a0); }
fn _1617() { let _: &types::Epoch = &any::<shard::Absorb>().epoch; }
fn _1618() { let _: &types::ShardId = &any::<shard::Absorb>().right; }
fn _1619() { let _: &types::Epoch = &any::<shard::Absorb>().sealed; }
fn _1620() { let _: &bytes::Bytes = &any::<shard::Absorb>().end; }
fn _1621() { let _: &u64 = &any::<shard::Absorb>().members_at; }
fn _1622() { has!(shard::Absorb: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _1623(a0: &shard::Absorb) { let _: wire::proto::internal::Absorb = <shard::Absorb>::to_log(a0); }
fn _1624() { let _: &u64 = &any::<shard::Checksum>().index; }
fn _1625() { let _: &u32 = &any::<shard::Checksum>().checksum; }
fn _1626() { let _: &u64 = &any::<shard::Checksum>().versions; }
fn _1627() { has!(shard::Checksum: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + Copy); }
fn _1628() { let _: &types::ReplicaId = &any::<shard::ChildReplica>().replica; }
fn _1629() { let _: &types::NodeId = &any::<shard::ChildReplica>().node; }
fn _1630() { let _: &types::Incarnation = &any::<shard::ChildReplica>().incarnation; }
fn _1631() { let _: &bool = &any::<shard::ChildReplica>().voter; }
fn _1632() { has!(shard::ChildReplica: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + Copy); }
fn _1633() { let _: &types::Epoch = &any::<shard::Command>().epoch; }
fn _1634() { let _: &types::Write = &any::<shard::Command>().write; }
fn _1635() { let _: &shard::WriteSettings = &any::<shard::Command>().settings; }
fn _1636() { let _: &Option<Box<shard::transactions::TransactionStep>> = &any::<shard::Command>().step; }
fn _1637() { let _: &Option<shard::ViewCommand> = &any::<shard::Command>().view; }
fn _1638() { let _: &Option<Box<shard::FeedCommand>> = &any::<shard::Command>().feed; }
fn _1639() { let _: &types::Timestamp = &any::<shard::Command>().fence; }
fn _1640() { let _: &Option<Box<_>> = &any::<shard::Command>().round; }
fn _1641() { has!(shard::Command: Clone + std::cmp::Eq + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _1642(a0: types::Epoch, a1: types::Write) { let _: shard::Command = <shard::Command>::of(a0, a1); }
fn _1643(a0: shard::transactions::TransactionStep) { let _: shard::Command = <shard::Command>::of_step(a0); }
fn _1644(a0: &shard::Command) { let _: bytes::Bytes = <shard::Command>::encode(a0); }
fn _1645(a0: bytes::Bytes) { let _: types::Result<shard::Command> = <shard::Command>::decode(a0); }
fn _1646(a0: &shard::Command) { let _: u32 = <shard::Command>::fingerprint(a0); }
fn _1647() { let _: &types::ShardId = &any::<shard::CreatedReplica>().parent; }
fn _1648() { let _: &shard::Record = &any::<shard::CreatedReplica>().record; }
fn _1649() { has!(shard::CreatedReplica: Clone + std::fmt::Debug); }
fn _1650() { let _: &types::ShardId = &any::<shard::Departure>().shard; }
fn _1651() { let _: &types::ShardId = &any::<shard::Departure>().carrier; }
fn _1652() { has!(shard::Departure: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _1653(a0: &dyn storage::Reader) { let _: storage::Result<Vec<shard::Departure>> = <shard::Departure>::load_all(a0); }
fn _1654(a0: &shard::Departure, a1: &dyn storage::Engine, a2: &shard::Home) { let _: types::Result<Option<shard::Record>> = <shard::Departure>::create_replica(a0, a1, a2); }
fn _1655(a0: &shard::Departure, a1: &dyn storage::Engine) { let _: storage::Result<()> = <shard::Departure>::erase(a0, a1); }
fn _1656() { let _: &usize = &shard::EVENTS_MAX; }
fn _1657() { let _: &types::Epoch = &any::<shard::Exchange>().epoch; }
fn _1658() { let _: &types::Epoch = &any::<shard::Exchange>().sealed; }
fn _1659() { let _: &u64 = &any::<shard::Exchange>().members_at; }
fn _1660() { let _: &Vec<types::ShardId> = &any::<shard::Exchange>().joining; }
fn _1661() { let _: &Vec<shard::Leaver> = &any::<shard::Exchange>().leaving; }
fn _1662() { has!(shard::Exchange: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _1663(a0: &shard::Exchange) { let _: wire::proto::internal::Exchange = <shard::Exchange>::to_log(a0); }
fn _1664() { if let shard::FeedCommand::Claim { link: f0, token: f1, revision: f2, .. } = &any::<shard::FeedCommand>() { let _: &types::LinkId = f0; let _: &u64 = f1; let _: &types::Timestamp = f2; } }
fn _1665() { if let shard::FeedCommand::Feed(f0, ..) = &any::<shard::FeedCommand>() { let _: &types::Feed = f0; } }
fn _1666() { has!(shard::FeedCommand: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _1667() { has!(shard::Feeds: Clone + std::cmp::Eq + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _1668(a0: &shard::Feeds) { let _: Option<types::LinkId> = <shard::Feeds>::link(a0); }
fn _1669(a0: &shard::Feeds) { let _: Option<types::Timestamp> = <shard::Feeds>::mark(a0); }
fn _1670(a0: &shard::Feeds) { let _: Option<types::Timestamp> = <shard::Feeds>::cut(a0); }
fn _1671(a0: &shard::Feeds, a1: &bytes::Bytes, a2: &bytes::Bytes) { let _: Vec<types::FedRange> = <shard::Feeds>::ranges(a0, a1, a2); }
fn _1672() { let _: &bytes::Bytes = &any::<shard::FollowRequest>().start; }
fn _1673() { let _: &bytes::Bytes = &any::<shard::FollowRequest>().end; }
fn _1674() { let _: &types::Position = &any::<shard::FollowRequest>().position; }
fn _1675() { let _: &bool = &any::<shard::FollowRequest>().with_replaced; }
fn _1676() { let _: &storage::changes::PageLimits = &any::<shard::FollowRequest>().limits; }
fn _1677() { let _: &Option<types::Timestamp> = &any::<shard::FollowRequest>().until; }
fn _1678() { let _: &bool = &any::<shard::FollowRequest>().with_progress; }
fn _1679() { has!(shard::FollowRequest: Clone + std::fmt::Debug); }
fn _1680() { let _: &types::NodeId = &any::<shard::Home>().node; }
fn _1681() { let _: &types::Incarnation = &any::<shard::Home>().incarnation; }
fn _1682() { let _: &_ = &any::<shard::Home>().news; }
fn _1683() { has!(shard::Home: Clone + std::fmt::Debug); }
fn _1684() { has!(shard::KeySample: Clone + Default + std::fmt::Debug); }
fn _1685(a0: &mut shard::KeySample, a1: &[u8], a2: u64) { let _: () = <shard::KeySample>::record(a0, a1, a2); }
fn _1686(a0: &mut shard::KeySample) { let _: Vec<(bytes::Bytes, u64)> = <shard::KeySample>::take(a0); }
fn _1687() { let _: &types::ShardId = &any::<shard::Leaver>().shard; }
fn _1688() { let _: &u32 = &any::<shard::Leaver>().generation; }
fn _1689() { let _: &Vec<shard::ChildReplica> = &any::<shard::Leaver>().replicas; }
fn _1690() { has!(shard::Leaver: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _1691() { has!(shard::Load: Default); }
fn _1692(a0: &shard::Load, a1: &bytes::Bytes) { let _: () = <shard::Load>::count(a0, a1); }
fn _1693(a0: &shard::Load) { let _: u64 = <shard::Load>::requests(a0); }
fn _1694(a0: &shard::Load) { let _: u64 = <shard::Load>::written(a0); }
fn _1695(a0: &shard::Load) { let _: u64 = <shard::Load>::bytes(a0); }
fn _1696(a0: &shard::Load) { let _: Vec<(bytes::Bytes, u64)> = <shard::Load>::take_sample(a0); }
fn _1697() { let _: &bytes::Bytes = &any::<shard::PageRequest>().start; }
fn _1698() { let _: &bytes::Bytes = &any::<shard::PageRequest>().end; }
fn _1699() { let _: &bool = &any::<shard::PageRequest>().reverse; }
fn _1700() { let _: &bool = &any::<shard::PageRequest>().count_only; }
fn _1701() { let _: &usize = &any::<shard::PageRequest>().rows_max; }
fn _1702() { let _: &usize = &any::<shard::PageRequest>().bytes_max; }
fn _1703() { let _: &types::ReadLevel = &any::<shard::PageRequest>().level; }
fn _1704() { has!(shard::PageRequest: Clone + std::fmt::Debug); }
fn _1705() { let _: &Vec<u8> = &any::<shard::PieceBounds>().from; }
fn _1706() { let _: &Option<Vec<u8>> = &any::<shard::PieceBounds>().until; }
fn _1707() { let _: &usize = &any::<shard::PieceBounds>().weight_max; }
fn _1708() { has!(shard::PieceBounds: Clone + std::fmt::Debug); }
fn _1709(a0: &[u8], a1: &[u8]) { let _: usize = <shard::PieceBounds>::weight_of(a0, a1); }
fn _1710() { let _: &shard::Checksum = &any::<shard::PieceSum>().sum; }
fn _1711() { let _: &Option<Vec<u8>> = &any::<shard::PieceSum>().stopped_at; }
fn _1712() { has!(shard::PieceSum: Clone + std::fmt::Debug); }
fn _1713() { let _: &types::ShardId = &any::<shard::Record>().shard; }
fn _1714() { let _: &types::ReplicaId = &any::<shard::Record>().replica; }
fn _1715() { let _: &types::TableId = &any::<shard::Record>().table; }
fn _1716() { let _: &bytes::Bytes = &any::<shard::Record>().start; }
fn _1717() { let _: &bytes::Bytes = &any::<shard::Record>().end; }
fn _1718() { let _: &types::Epoch = &any::<shard::Record>().epoch; }
fn _1719() { let _: &u32 = &any::<shard::Record>().generation; }
fn _1720() { let _: &bool = &any::<shard::Record>().tombstone; }
fn _1721() { has!(shard::Record: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _1722(a0: &types::ShardDescriptor, a1: types::ReplicaId) { let _: shard::Record = <shard::Record>::of(a0, a1); }
fn _1723(a0: &dyn storage::Reader, a1: types::ShardId) { let _: types::Result<Option<shard::Record>> = <shard::Record>::load(a0, a1); }
fn _1724(a0: &dyn storage::Reader) { let _: types::Result<Vec<shard::Record>> = <shard::Record>::load_all(a0); }
fn _1725(a0: &shard::Record, a1: &dyn storage::Engine) { let _: types::Result<()> = <shard::Record>::store(a0, a1); }
fn _1726(a0: &shard::Record, a1: &mut storage::Batch) { let _: () = <shard::Record>::put(a0, a1); }
fn _1727(a0: &shard::Record, a1: &mut storage::Batch) { let _: () = <shard::Record>::entomb(a0, a1); }
fn _1728(a0: &shard::Record, a1: &dyn storage::Engine) { let _: storage::Result<bool> = <shard::Record>::remove_traces(a0, a1); }
fn _1729(a0: &shard::Record, a1: &dyn storage::Engine, a2: &bytes::Bytes, a3: &bytes::Bytes) { let _: storage::Result<()> = <shard::Record>::destroy(a0, a1, a2, a3); }
fn _1730() { has!(shard::Registry: Default); }
fn _1731(a0: &shard::Registry, a1: types::ShardId) { let _: Option<std::sync::Arc<shard::Shard>> = <shard::Registry>::get(a0, a1); }
fn _1732(a0: &shard::Registry) { let _: Vec<std::sync::Arc<shard::Shard>> = <shard::Registry>::all(a0); }
fn _1733(a0: &shard::Registry) { let _: Vec<std::sync::Arc<shard::Shard>> = <shard::Registry>::groups(a0); }
fn _1734(a0: &shard::Registry) { let _: Vec<std::sync::Arc<shard::Shard>> = <shard::Registry>::of_tables(a0); }
fn _1735(a0: &shard::Registry, a1: &[std::sync::Arc<shard::Shard>]) { let _: () = <shard::Registry>::update_guests(a0, a1); }
fn _1736(a0: &shard::Registry, a1: std::sync::Arc<shard::Shard>) { let _: () = <shard::Registry>::insert(a0, a1); }
fn _1737(a0: &shard::Registry, a1: types::ShardId) { let _: () = <shard::Registry>::remove(a0, a1); }
async fn _1738(a0: &shard::Registry, a1: types::ShardId) { let _: std::sync::Arc<shard::Shard> = <shard::Registry>::wait_for(a0, a1).await; }
fn _1739() { let _: &types::Timestamp = &any::<shard::Repair>().seen; }
fn _1740() { let _: &Vec<(bytes::Bytes, Option<bytes::Bytes>)> = &any::<shard::Repair>().rows; }
fn _1741() { has!(shard::Repair: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _1742() { if let shard::ReplicaEvent::Born(f0, ..) = &any::<shard::ReplicaEvent>() { let _: &shard::CreatedReplica = f0; } }
fn _1743() { if let shard::ReplicaEvent::Absorbed(f0, ..) = &any::<shard::ReplicaEvent>() { let _: &types::ShardId = f0; } }
fn _1744() { if let shard::ReplicaEvent::Guests = &any::<shard::ReplicaEvent>() { } }
fn _1745() { has!(shard::ReplicaEvent: Clone + std::fmt::Debug); }
fn _1746() { let _: &(bytes::Bytes, bytes::Bytes) = &any::<shard::Reset>().view; }
fn _1747() { let _: &(bytes::Bytes, bytes::Bytes) = &any::<shard::Reset>().source; }
fn _1748() { let _: &types::Position = &any::<shard::Reset>().expected; }
fn _1749() { has!(shard::Reset: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _1750() { let _: &usize = &shard::SAMPLE_MAX; }
fn _1751() { let _: &types::Epoch = &any::<shard::Seal>().epoch; }
fn _1752() { let _: &types::Epoch = &any::<shard::Seal>().sealed; }
fn _1753() { let _: &types::ShardId = &any::<shard::Seal>().into; }
fn _1754() { let _: &u64 = &any::<shard::Seal>().members_at; }
fn _1755() { has!(shard::Seal: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + Copy); }
fn _1756(a0: shard::Seal) { let _: wire::proto::internal::Seal = <shard::Seal>::to_log(a0); }
fn _1757<T>() { let _: &T = &any::<shard::Served<T>>().body; }
fn _1758<T>() { let _: &types::Role = &any::<shard::Served<T>>().role; }
fn _1759<T>() { let _: &types::Timestamp = &any::<shard::Served<T>>().as_of; }
fn _1760<T>() { let _: &Option<std::time::Duration> = &any::<shard::Served<T>>().age; }
fn _1761<T>() { let _: &types::Epoch = &any::<shard::Served<T>>().epoch; }
fn _1762<T>() { let _: &shard::SourceProof = &any::<shard::Served<T>>().source; }
fn _1763() { has!(shard::Shard: Send + Sync); }
async fn _1764(a0: &shard::Shard, a1: tokio::time::Instant) { let _: types::Result<types::SeenRequests> = <shard::Shard>::seen_requests(a0, a1).await; }
fn _1765(a0: &shard::Shard) { let _: types::Timestamp = <shard::Shard>::fence(a0); }
async fn _1766(a0: &shard::Shard, a1: types::Epoch, a2: types::Timestamp, a3: tokio::time::Instant) { let _: types::Result<()> = <shard::Shard>::raise_fence(a0, a1, a2, a3).await; }
async fn _1767(a0: &shard::Shard, a1: types::Epoch, a2: tokio::time::Instant) { let _: types::Result<types::SeenRequests> = <shard::Shard>::settle_behind_fence(a0, a1, a2).await; }
async fn _1768(a0: &shard::Shard, a1: tokio::time::Instant) { let _: types::Result<types::Timestamp> = <shard::Shard>::keep_expired(a0, a1).await; }
async fn _1769(a0: &shard::Shard, a1: types::Epoch, a2: shard::PageRequest, a3: tokio::time::Instant) { let _: types::Result<shard::Served<shard::ShardPage>> = <shard::Shard>::scan_stored(a0, a1, a2, a3).await; }
async fn _1770(a0: &shard::Shard, a1: types::Epoch, a2: &[bytes::Bytes], a3: u64, a4: tokio::time::Instant) { let _: types::Result<Option<types::Observed>> = <shard::Shard>::delete_expired(a0, a1, a2, a3, a4).await; }
fn _1771(a0: &shard::Shard, a1: types::TableId, a2: types::Timestamp) { let _: () = <shard::Shard>::pin_history(a0, a1, a2); }
fn _1772(a0: &shard::Shard, a1: types::Timestamp) { let _: () = <shard::Shard>::pin_version(a0, a1); }
async fn _1773(a0: &shard::Shard, a1: Option<types::Timestamp>, a2: tokio::time::Instant) { let _: () = <shard::Shard>::maintain(a0, a1, a2).await; }
async fn _1774(a0: &shard::Shard, a1: types::Timestamp, a2: Option<types::Timestamp>, a3: tokio::time::Instant) { let _: () = <shard::Shard>::maintain_up_to(a0, a1, a2, a3).await; }
async fn _1775(a0: &shard::Shard, a1: types::Epoch, a2: shard::FollowRequest, a3: tokio::time::Instant) { let _: types::Result<shard::Served<shard::ShardChanges>> = <shard::Shard>::changes(a0, a1, a2, a3).await; }
fn _1776(a0: &shard::Shard, a1: types::Timestamp) { let _: () = <shard::Shard>::hold_recent_changes(a0, a1); }
fn _1777(a0: &shard::Shard, a1: std::time::Duration) { let _: bool = <shard::Shard>::keeps_up(a0, a1); }
fn _1778(a0: &shard::Shard) { let _: Option<(types::LinkId, types::Timestamp)> = <shard::Shard>::claimant(a0); }
async fn _1779(a0: &shard::Shard, a1: types::Epoch, a2: &types::Claim, a3: types::Timestamp, a4: tokio::time::Instant) { let _: types::Result<shard::Served<Vec<types::FedRange>>> = <shard::Shard>::claim(a0, a1, a2, a3, a4).await; }
async fn _1780(a0: &shard::Shard, a1: types::Epoch, a2: types::Feed, a3: tokio::time::Instant) { let _: types::Result<shard::Served<types::Fed>> = <shard::Shard>::feed(a0, a1, a2, a3).await; }
fn _1781(a0: &shard::Shard, a1: impl std::ops::Fn(types::ShardId) -> bool) { let _: types::Result<()> = <shard::Shard>::remove_guests(a0, a1); }
async fn _1782(a0: &shard::Shard, a1: tokio::time::Instant) { let _: types::Result<()> = <shard::Shard>::retire(a0, a1).await; }
fn _1783(a0: &shard::Shard, a1: types::ShardId, a2: types::TableId) { let _: Option<u64> = <shard::Shard>::last_joint(a0, a1, a2); }
fn _1784(a0: &shard::Shard) { let _: Option<types::ShardId> = <shard::Shard>::carrier(a0); }
fn _1785(a0: &shard::Shard) { let _: bool = <shard::Shard>::is_carrier(a0); }
fn _1786(a0: &shard::Shard) { let _: Option<u32> = <shard::Shard>::generation(a0); }
fn _1787(a0: &shard::Shard) { let _: types::ShardId = <shard::Shard>::id(a0); }
fn _1788(a0: &shard::Shard) { let _: types::ReplicaId = <shard::Shard>::replica(a0); }
fn _1789(a0: &shard::Shard) { let _: &shard::Load = <shard::Shard>::load(a0); }
fn _1790(a0: &shard::Shard) { let _: u64 = <shard::Shard>::confirmations(a0); }
fn _1791(a0: &shard::Shard) { let _: &raft::Group = <shard::Shard>::group(a0); }
fn _1792(a0: &shard::Shard, a1: types::ReplicaId, a2: types::ReplicaId, a3: raft::Kind, a4: bytes::Bytes) { let _: () = <shard::Shard>::receive(a0, a1, a2, a3, a4, any()); }
fn _1793(a0: &shard::Shard) { let _: std::sync::Arc<shard::State> = <shard::Shard>::state(a0); }
fn _1794(a0: &shard::Shard) { let _: types::Epoch = <shard::Shard>::epoch(a0); }
fn _1795(a0: &shard::Shard) { let _: &std::sync::Arc<dyn storage::Engine> = <shard::Shard>::engine(a0); }
fn _1796(a0: &shard::Shard) { let _: _ = <shard::Shard>::applied(a0); }
fn _1797(a0: &shard::Shard) { let _: &_ = <shard::Shard>::awaited(a0); }
fn _1798(a0: &shard::Shard, a1: u64) { let _: () = <shard::Shard>::set_history_ms(a0, a1); }
fn _1799(a0: &shard::Shard) { let _: bool = <shard::Shard>::is_leader(a0); }
fn _1800(a0: &shard::Shard) { let _: Option<(types::ReplicaId, types::NodeId)> = <shard::Shard>::leader(a0); }
fn _1801(a0: &shard::Shard, a1: types::Rank) { let _: types::Result<()> = <shard::Shard>::admit(a0, a1); }
async fn _1802(a0: &shard::Shard, a1: types::Epoch, a2: types::Write, a3: tokio::time::Instant) { let _: types::Result<shard::Served<types::Outcome>> = <shard::Shard>::write(a0, a1, a2, a3).await; }
async fn _1803(a0: &shard::Shard, a1: &mut shard::Command, a2: tokio::time::Instant) { let _: types::Result<shard::Served<types::Outcome>> = <shard::Shard>::commit(a0, a1, a2).await; }
async fn _1804(a0: &shard::Shard, a1: tokio::time::Instant) { let _: types::Result<()> = <shard::Shard>::commit_empty(a0, a1).await; }
async fn _1805(a0: &shard::Shard, a1: types::Epoch, a2: shard::ViewCommand, a3: tokio::time::Instant) { let _: types::Result<types::Outcome> = <shard::Shard>::apply_to_view(a0, a1, a2, a3).await; }
async fn _1806(a0: &shard::Shard) { let _: () = <shard::Shard>::stop(a0).await; }
fn _1807(a0: &shard::Shard) { let _: bool = <shard::Shard>::has_ended(a0); }
fn _1808(a0: &shard::Shard, a1: types::Epoch, a2: &bytes::Bytes) { let _: Option<shard::Served<Option<types::Versioned>>> = <shard::Shard>::read_cached(a0, a1, a2); }
async fn _1809(a0: &shard::Shard, a1: usize, a2: tokio::time::Instant) { let _: types::Result<()> = <shard::Shard>::catch_up_for(a0, a1, a2).await; }
fn _1810(a0: &shard::Shard, a1: &shard::Shard) { let _: bool = <shard::Shard>::shares_group_with(a0, a1); }
async fn _1811(a0: &shard::Shard, a1: tokio::time::Instant) { let _: types::Result<()> = <shard::Shard>::confirm(a0, a1).await; }
async fn _1812(a0: &shard::Shard, a1: tokio::time::Instant, a2: bool) { let _: types::Result<()> = <shard::Shard>::catch_up(a0, a1, a2).await; }
fn _1813(a0: &shard::Shard) { let _: bool = <shard::Shard>::is_sealed(a0); }
async fn _1814(a0: &shard::Shard, a1: &[bytes::Bytes], a2: impl std::ops::Fn(usize) -> types::Result<()>) { let _: types::Result<shard::Served<Vec<Option<types::Versioned>>>> = <shard::Shard>::read_sealed(a0, a1, a2).await; }
async fn _1815(a0: &shard::Shard, a1: shard::PageRequest) { let _: types::Result<shard::Served<shard::ShardPage>> = <shard::Shard>::scan_sealed(a0, a1).await; }
async fn _1816(a0: &shard::Shard, a1: types::Epoch, a2: &[bytes::Bytes], a3: types::ReadLevel, a4: tokio::time::Instant) { let _: types::Result<shard::Served<Vec<Option<types::Versioned>>>> = <shard::Shard>::read(a0, a1, a2, a3, a4).await; }
async fn _1817(a0: &shard::Shard, a1: types::Epoch, a2: &[bytes::Bytes], a3: types::ReadLevel, a4: tokio::time::Instant, a5: impl std::ops::Fn(usize) -> types::Result<()>) { let _: types::Result<shard::Served<Vec<Option<types::Versioned>>>> = <shard::Shard>::read_within(a0, a1, a2, a3, a4, a5).await; }
async fn _1818(a0: &shard::Shard, a1: types::Epoch, a2: shard::PageRequest, a3: tokio::time::Instant) { let _: types::Result<shard::Served<shard::ShardPage>> = <shard::Shard>::scan(a0, a1, a2, a3).await; }
async fn _1819(a0: &shard::Shard, a1: types::Epoch, a2: bytes::Bytes, a3: types::Timestamp, a4: (usize, usize), a5: tokio::time::Instant) { let _: types::Result<shard::Served<Vec<storage::mvcc::Version>>> = <shard::Shard>::history(a0, a1, a2, a3, a4, a5).await; }
async fn _1820(a0: &shard::Shard, a1: types::Timestamp, a2: tokio::time::Instant) { let _: types::Result<()> = <shard::Shard>::pass(a0, a1, a2).await; }
async fn _1821(a0: &shard::Shard, a1: u64, a2: tokio::time::Instant) { let _: types::Result<()> = <shard::Shard>::note_checksum(a0, a1, a2).await; }
async fn _1822(a0: &shard::Shard, a1: u64, a2: tokio::time::Instant) { let _: types::Result<shard::Checksum> = <shard::Shard>::checksum(a0, a1, a2).await; }
async fn _1823(a0: &shard::Shard, a1: u64, a2: shard::PieceBounds, a3: tokio::time::Instant) { let _: types::Result<(shard::PieceSum, std::time::Duration)> = <shard::Shard>::piece_checksum(a0, a1, a2, a3).await; }
async fn _1824(a0: &shard::Shard, a1: u64, a2: tokio::time::Instant) { let _: types::Result<()> = <shard::Shard>::skip_checksum(a0, a1, a2).await; }
fn _1825(a0: &shard::Shard, a1: bool) { let _: () = <shard::Shard>::set_damaged(a0, a1); }
fn _1826(a0: &shard::Shard) { let _: bool = <shard::Shard>::is_damaged(a0); }
async fn _1827(a0: shard::ShardOptions, a1: std::sync::Arc<dyn storage::Engine>, a2: storage::LogWriter, a3: std::sync::Arc<dyn raft::Transport>) { let _: Result<std::sync::Arc<shard::Shard>, raft::GroupError> = <shard::Shard>::start(a0, a1, a2, a3).await; }
fn _1828(a0: &shard::Shard, a1: impl std::ops::Fn(types::ShardId) -> Option<std::sync::Arc<shard::Shard>>) { let _: Vec<std::sync::Arc<shard::Shard>> = <shard::Shard>::new_guests(a0, a1); }
async fn _1829(a0: &shard::Shard, a1: &shard::Split, a2: tokio::time::Instant) { let _: types::Result<()> = <shard::Shard>::split(a0, a1, a2).await; }
async fn _1830(a0: &shard::Shard, a1: shard::Seal, a2: tokio::time::Instant) { let _: types::Result<()> = <shard::Shard>::seal(a0, a1, a2).await; }
async fn _1831(a0: &shard::Shard, a1: &shard::Absorb, a2: tokio::time::Instant) { let _: types::Result<()> = <shard::Shard>::absorb(a0, a1, a2).await; }
async fn _1832(a0: &shard::Shard, a1: shard::Abandon, a2: tokio::time::Instant) { let _: types::Result<()> = <shard::Shard>::abandon(a0, a1, a2).await; }
async fn _1833(a0: &shard::Shard, a1: &shard::Exchange, a2: tokio::time::Instant) { let _: types::Result<()> = <shard::Shard>::exchange(a0, a1, a2).await; }
fn _1834(a0: &shard::Shard) { let _: bool = <shard::Shard>::has_log_of_the_past(a0); }
async fn _1835(a0: &shard::Shard) { let _: () = <shard::Shard>::forget_the_past(a0).await; }
async fn _1836(a0: &shard::Shard) { let _: types::Result<Option<bytes::Bytes>> = <shard::Shard>::middle(a0).await; }
fn _1837(a0: &std::sync::Arc<shard::Shard>, a1: bytes::Bytes) { let _: types::Result<shard::transactions::Coordinating> = <shard::Shard>::coordinate(a0, a1); }
fn _1838(a0: &shard::Shard, a1: &shard::transactions::Attempt) { let _: bool = <shard::Shard>::coordinates(a0, a1); }
fn _1839(a0: &shard::Shard, a1: shard::transactions::Attempt) { let _: () = <shard::Shard>::note_delivered(a0, a1); }
fn _1840(a0: &shard::Shard) { let _: std::collections::BTreeSet<shard::transactions::Attempt> = <shard::Shard>::delivered(a0); }
fn _1841(a0: &shard::Shard) { let _: bool = <shard::Shard>::owes_decisions(a0); }
async fn _1842(a0: &shard::Shard, a1: &shard::Command) { let _: Option<types::Result<types::Outcome>> = <shard::Shard>::first_answer(a0, a1).await; }
async fn _1843(a0: &shard::Shard, a1: shard::Command, a2: tokio::time::Instant) { let _: types::Result<types::Outcome> = <shard::Shard>::transact(a0, a1, a2).await; }
async fn _1844(a0: &shard::Shard, a1: &types::Write, a2: Option<types::Timestamp>, a3: tokio::time::Instant) { let _: types::Result<()> = <shard::Shard>::await_unlocked(a0, a1, a2, a3).await; }
async fn _1845(a0: &shard::Shard, a1: tokio::time::Instant) { let _: types::Result<()> = <shard::Shard>::await_transactions(a0, a1).await; }
fn _1846() { let _: &Vec<storage::changes::ChangedVersion> = &any::<shard::ShardChanges>().changes; }
fn _1847() { let _: &types::Position = &any::<shard::ShardChanges>().position; }
fn _1848() { has!(shard::ShardChanges: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _1849() { let _: &types::ShardId = &any::<shard::ShardOptions>().shard; }
fn _1850() { let _: &types::ReplicaId = &any::<shard::ShardOptions>().replica; }
fn _1851() { let _: &u32 = &any::<shard::ShardOptions>().generation; }
fn _1852() { let _: &shard::Home = &any::<shard::ShardOptions>().home; }
fn _1853() { let _: &shard::State = &any::<shard::ShardOptions>().fresh; }
fn _1854() { let _: &raft::Timers = &any::<shard::ShardOptions>().timers; }
fn _1855() { let _: &raft::LogBounds = &any::<shard::ShardOptions>().log; }
fn _1856() { let _: &u64 = &any::<shard::ShardOptions>().history_ms; }
fn _1857() { let _: &runtime::Clock = &any::<shard::ShardOptions>().clock; }
fn _1858() { has!(shard::ShardOptions: Clone + std::fmt::Debug); }
fn _1859() { let _: &Vec<(bytes::Bytes, storage::mvcc::Version)> = &any::<shard::ShardPage>().rows; }
fn _1860() { let _: &u64 = &any::<shard::ShardPage>().count; }
fn _1861() { let _: &Option<bytes::Bytes> = &any::<shard::ShardPage>().next; }
fn _1862() { has!(shard::ShardPage: Clone + Default + std::fmt::Debug); }
fn _1863() { if let shard::SourceProof::None = &any::<shard::SourceProof>() { } }
fn _1864() { if let shard::SourceProof::Mark(f0, ..) = &any::<shard::SourceProof>() { let _: &types::Timestamp = f0; } }
fn _1865() { if let shard::SourceProof::Time(f0, ..) = &any::<shard::SourceProof>() { let _: &tokio::time::Instant = f0; } }
fn _1866() { has!(shard::SourceProof: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + Copy); }
fn _1867() { let _: &types::Epoch = &any::<shard::Split>().epoch; }
fn _1868() { let _: &bytes::Bytes = &any::<shard::Split>().at; }
fn _1869() { let _: &types::ShardId = &any::<shard::Split>().child; }
fn _1870() { let _: &u64 = &any::<shard::Split>().members_at; }
fn _1871() { let _: &Vec<shard::ChildReplica> = &any::<shard::Split>().replicas; }
fn _1872() { has!(shard::Split: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _1873(a0: &shard::Split) { let _: wire::proto::internal::Split = <shard::Split>::to_log(a0); }
fn _1874() { let _: &types::TableId = &any::<shard::State>().table; }
fn _1875() { let _: &bytes::Bytes = &any::<shard::State>().start; }
fn _1876() { let _: &bytes::Bytes = &any::<shard::State>().end; }
fn _1877() { let _: &types::Epoch = &any::<shard::State>().epoch; }
fn _1878() { let _: &types::Timestamp = &any::<shard::State>().last_timestamp; }
fn _1879() { let _: &types::Timestamp = &any::<shard::State>().horizon; }
fn _1880() { let _: &u64 = &any::<shard::State>().requests_from_ms; }
fn _1881() { let _: &u64 = &any::<shard::State>().issued_max_ms; }
fn _1882() { let _: &types::Timestamp = &any::<shard::State>().carried_until; }
fn _1883() { let _: &u64 = &any::<shard::State>().divided_at; }
fn _1884() { let _: &Option<types::ShardId> = &any::<shard::State>().sealed_for; }
fn _1885() { let _: &Vec<types::ShardId> = &any::<shard::State>().absorbed; }
fn _1886() { let _: &_ = &any::<shard::State>().written; }
fn _1887() { let _: &_ = &any::<shard::State>().trimmed; }
fn _1888() { let _: &Option<types::Timestamp> = &any::<shard::State>().keeps_expired_after; }
fn _1889() { let _: &keyspace::Watermarks = &any::<shard::State>().watermarks; }
fn _1890() { let _: &_ = &any::<shard::State>().rounds; }
fn _1891() { let _: &shard::Feeds = &any::<shard::State>().feeds; }
fn _1892() { let _: &types::Timestamp = &any::<shard::State>().fence; }
fn _1893() { let _: &shard::transactions::Pending = &any::<shard::State>().pending; }
fn _1894() { let _: &u64 = &any::<shard::State>().joint_at; }
fn _1895() { let _: &Option<bytes::Bytes> = &any::<shard::State>().mark; }
fn _1896() { has!(shard::State: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _1897(a0: &dyn storage::Reader, a1: types::ShardId) { let _: storage::Result<Option<shard::State>> = <shard::State>::load(a0, a1); }
fn _1898(a0: types::TableId, a1: bytes::Bytes, a2: bytes::Bytes, a3: types::Epoch) { let _: shard::State = <shard::State>::fresh(a0, a1, a2, a3); }
fn _1899(a0: &shard::State, a1: &[u8]) { let _: bool = <shard::State>::owns(a0, a1); }
fn _1900(a0: &shard::State, a1: &[u8], a2: &[u8]) { let _: bool = <shard::State>::owns_all(a0, a1, a2); }
fn _1901(a0: &shard::State) { let _: types::Timestamp = <shard::State>::resolved(a0); }
fn _1902(a0: &shard::State, a1: &bytes::Bytes, a2: &bytes::Bytes) { let _: types::Timestamp = <shard::State>::resolved_within(a0, a1, a2); }
fn _1903(a0: shard::State, a1: &dyn storage::Reader) { let _: storage::Result<shard::State> = <shard::State>::with_pending(a0, a1); }
fn _1904(a0: &mut shard::State, a1: types::Timestamp) { let _: () = <shard::State>::raise_horizon(a0, a1); }
fn _1905(a0: &mut shard::State, a1: shard::State) { let _: () = <shard::State>::take_past(a0, a1); }
fn _1906(a0: &mut shard::State, a1: &bytes::Bytes) { let _: (_, keyspace::Watermarks) = <shard::State>::split_past(a0, a1); }
fn _1907(a0: &shard::State) { let _: bytes::Bytes = <shard::State>::encode(a0); }
fn _1908(a0: bytes::Bytes) { let _: types::Result<shard::State> = <shard::State>::decode(a0); }
fn _1909() { has!(shard::Summary: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _1910(a0: bytes::Bytes) { let _: types::Result<shard::Summary> = <shard::Summary>::decode(a0); }
fn _1911(a0: &shard::Summary) { let _: _ = <shard::Summary>::states(a0); }
fn _1912(a0: &shard::Summary, a1: &dyn storage::Reader) { let _: storage::Result<bool> = <shard::Summary>::concerns_others(a0, a1); }
fn _1913() { let _: &shard::Record = &any::<shard::Survivor>().record; }
fn _1914() { let _: &Option<shard::State> = &any::<shard::Survivor>().state; }
fn _1915() { let _: &shard::State = &any::<shard::Survivor>().end; }
fn _1916() { let _: &raft::StoppedReplica = &any::<shard::Survivor>().log; }
fn _1917() { let _: &Vec<(types::Timestamp, types::Write)> = &any::<shard::Survivor>().writes; }
fn _1918() { has!(shard::Survivor: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _1919(a0: &shard::Survivor, a1: types::ReplicaId, a2: &mut storage::Batch) { let _: () = <shard::Survivor>::begin_anew(a0, a1, a2); }
fn _1920(a0: &dyn storage::Reader) { let _: types::Result<Vec<shard::Survivor>> = <shard::Survivor>::load_all(a0); }
fn _1921(a0: &shard::Survivor) { let _: types::Timestamp = <shard::Survivor>::newest(a0); }
fn _1922(a0: &shard::Survivor, a1: types::ReplicaId, a2: types::NodeId, a3: types::Timestamp, a4: bool, a5: &mut storage::Batch) { let _: () = <shard::Survivor>::take_over(a0, a1, a2, a3, a4, a5); }
fn _1923(a0: &shard::Survivor, a1: types::ReplicaId, a2: &mut storage::Batch) { let _: () = <shard::Survivor>::reset(a0, a1, a2); }
fn _1924() { if let shard::ViewCommand::Update(f0, ..) = &any::<shard::ViewCommand>() { let _: &shard::ViewUpdate = f0; } }
fn _1925() { if let shard::ViewCommand::Repair(f0, ..) = &any::<shard::ViewCommand>() { let _: &shard::Repair = f0; } }
fn _1926() { if let shard::ViewCommand::Reset(f0, ..) = &any::<shard::ViewCommand>() { let _: &shard::Reset = f0; } }
fn _1927() { has!(shard::ViewCommand: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _1928(a0: &shard::ViewCommand) { let _: wire::proto::internal::Upkeep = <shard::ViewCommand>::to_log(a0); }
fn _1929(a0: wire::proto::internal::Upkeep) { let _: types::Result<shard::ViewCommand> = <shard::ViewCommand>::from_log(a0); }
fn _1930(a0: &shard::ViewCommand) { let _: bytes::Bytes = <shard::ViewCommand>::encode(a0); }
fn _1931(a0: bytes::Bytes) { let _: types::Result<shard::ViewCommand> = <shard::ViewCommand>::decode(a0); }
fn _1932(a0: &shard::ViewCommand) { let _: usize = <shard::ViewCommand>::bytes(a0); }
fn _1933(a0: &shard::ViewCommand, a1: &shard::State) { let _: bool = <shard::ViewCommand>::lies_within(a0, a1); }
fn _1934() { let _: &(bytes::Bytes, bytes::Bytes) = &any::<shard::ViewUpdate>().view; }
fn _1935() { let _: &(bytes::Bytes, bytes::Bytes) = &any::<shard::ViewUpdate>().source; }
fn _1936() { let _: &types::Position = &any::<shard::ViewUpdate>().from; }
fn _1937() { let _: &types::Position = &any::<shard::ViewUpdate>().to; }
fn _1938() { let _: &Vec<bytes::Bytes> = &any::<shard::ViewUpdate>().effects; }
fn _1939() { has!(shard::ViewUpdate: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _1940() { let _: &usize = &any::<shard::WriteSettings>().value_bytes_max; }
fn _1941() { let _: &Vec<(types::TableId, u64)> = &any::<shard::WriteSettings>().default_ttls; }
fn _1942() { let _: &Option<types::Timestamp> = &any::<shard::WriteSettings>().unfed_at; }
fn _1943() { let _: &bool = &any::<shard::WriteSettings>().limits_work; }
fn _1944() { has!(shard::WriteSettings: Clone + std::cmp::Eq + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _1945() { let _: &&str = &shard::metrics::ABANDONED; }
fn _1946() { let _: &&str = &shard::metrics::CHANGE_SEARCHES; }
fn _1947() { let _: &&str = &shard::metrics::COMMANDS_APPLIED; }
fn _1948() { let _: &&str = &shard::metrics::GATE_READS; }
fn _1949() { let _: &&str = &shard::metrics::OVERLOADED; }
fn _1950() { let _: &&str = &shard::metrics::PROOFS_ASKED; }
fn _1951() { let _: &&str = &shard::metrics::PROPOSAL_COMMANDS; }
fn _1952() { let _: &&str = &shard::metrics::PROPOSAL_GUESTS; }
fn _1953() { let _: &&str = &shard::metrics::QUEUE_WAIT; }
fn _1954() { let _: &&str = &shard::metrics::READS_FROM_DISK; }
fn _1955() { let _: &&str = &shard::metrics::RECENT_CHANGES_BYTES; }
fn _1956() { let _: &&str = &shard::metrics::REPEATS; }
fn _1957() { let _: () = shard::metrics::describe(); }
fn _1958(a0: &dyn storage::Engine, a1: types::ShardId, a2: &[u8], a3: &[u8]) { let _: storage::Result<Option<types::ShardId>> = shard::other_owner(a0, a1, a2, a3); }
fn _1959(a0: types::Timestamp) { let _: u64 = shard::requests_from(a0); }
fn _1960(a0: &dyn storage::Engine) { let _: storage::Result<Vec<shard::Record>> = shard::survivors(a0); }
fn _1961() { let _: &bytes::Bytes = &any::<shard::transactions::Attempt>().anchor; }
fn _1962() { let _: &types::Timestamp = &any::<shard::transactions::Attempt>().begun; }
fn _1963() { let _: &u64 = &any::<shard::transactions::Attempt>().nonce; }
fn _1964() { has!(shard::transactions::Attempt: Clone + std::cmp::Eq + std::cmp::Ord + std::cmp::PartialEq + std::cmp::PartialOrd + Default + std::fmt::Debug); }
fn _1965() { let _: &u64 = &shard::transactions::CLOCKS_APART_MS; }
fn _1966() { let _: &shard::transactions::Attempt = &any::<shard::transactions::Coordinating>().attempt; }
fn _1967() { let _: &shard::transactions::Attempt = &any::<shard::transactions::Decide>().attempt; }
fn _1968() { let _: &types::Timestamp = &any::<shard::transactions::Decide>().since; }
fn _1969() { let _: &u32 = &any::<shard::transactions::Decide>().fingerprint; }
fn _1970() { let _: &shard::transactions::Places = &any::<shard::transactions::Decide>().places; }
fn _1971() { let _: &shard::transactions::Ballot = &any::<shard::transactions::Decide>().ballot; }
fn _1972() { let _: &Vec<bytes::Bytes> = &any::<shard::transactions::Decide>().locked; }
fn _1973() { let _: &Vec<shard::transactions::Attempt> = &any::<shard::transactions::Decide>().forget; }
fn _1974() { has!(shard::transactions::Decide: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _1975() { let _: &types::Outcome = &any::<shard::transactions::Decided>().outcome; }
fn _1976() { let _: &bool = &any::<shard::transactions::Decided>().is_committed; }
fn _1977() { has!(shard::transactions::Decided: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _1978(a0: types::Outcome) { let _: shard::transactions::Decided = <shard::transactions::Decided>::of(a0); }
fn _1979() { let _: &shard::transactions::Attempt = &any::<shard::transactions::Decision>().attempt; }
fn _1980() { let _: &types::Timestamp = &any::<shard::transactions::Decision>().version; }
fn _1981() { let _: &Vec<bytes::Bytes> = &any::<shard::transactions::Decision>().locked; }
fn _1982() { has!(shard::transactions::Decision: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _1983() { if let shard::transactions::Effect::Shared = &any::<shard::transactions::Effect>() { } }
fn _1984() { if let shard::transactions::Effect::Exclusive = &any::<shard::transactions::Effect>() { } }
fn _1985() { if let shard::transactions::Effect::Write { version: f0, has_new_ttl: f1, .. } = &any::<shard::transactions::Effect>() { let _: &storage::mvcc::Version = f0; let _: &bool = f1; } }
fn _1986() { has!(shard::transactions::Effect: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _1987() { let _: &shard::transactions::Attempt = &any::<shard::transactions::Lock>().attempt; }
fn _1988() { let _: &types::Timestamp = &any::<shard::transactions::Lock>().since; }
fn _1989() { let _: &types::Timestamp = &any::<shard::transactions::Lock>().prepared; }
fn _1990() { let _: &shard::transactions::Effect = &any::<shard::transactions::Lock>().effect; }
fn _1991() { has!(shard::transactions::Lock: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _1992(a0: &shard::transactions::Lock) { let _: bool = <shard::transactions::Lock>::writes(a0); }
fn _1993() { let _: &types::Timestamp = &any::<shard::transactions::Pending>().voided; }
fn _1994() { has!(shard::transactions::Pending: Clone + std::cmp::Eq + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _1995(a0: &shard::transactions::Pending) { let _: bool = <shard::transactions::Pending>::is_empty(a0); }
fn _1996(a0: &shard::transactions::Pending) { let _: bool = <shard::transactions::Pending>::has_locks(a0); }
fn _1997(a0: &shard::transactions::Pending) { let _: _ = <shard::transactions::Pending>::locks(a0); }
fn _1998(a0: &shard::transactions::Pending) { let _: _ = <shard::transactions::Pending>::decisions(a0); }
fn _1999(a0: &shard::transactions::Pending, a1: &shard::transactions::Attempt) { let _: Option<&shard::transactions::Decision> = <shard::transactions::Pending>::decision(a0, a1); }
fn _2000() { let _: &Vec<u32> = &any::<shard::transactions::Places>().indexes; }
fn _2001() { let _: &u32 = &any::<shard::transactions::Places>().conditions; }
fn _2002() { let _: &u32 = &any::<shard::transactions::Places>().operations; }
fn _2003() { has!(shard::transactions::Places: Clone + std::cmp::Eq + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _2004() { if let shard::transactions::TransactionStep::Joint { others: f0, now: f1, .. } = &any::<shard::transactions::TransactionStep>() { let _: &Vec<types::ShardId> = f0; let _: &types::Timestamp = f1; } }
fn _2005() { if let shard::transactions::TransactionStep::Prepare { attempt: f0, since: f1, .. } = &any::<shard::transactions::TransactionStep>() { let _: &shard::transactions::Attempt = f0; let _: &types::Timestamp = f1; } }
fn _2006() { if let shard::transactions::TransactionStep::Decide(f0, ..) = &any::<shard::transactions::TransactionStep>() { let _: &shard::transactions::Decide = f0; } }
fn _2007() { if let shard::transactions::TransactionStep::Finish { attempt: f0, version: f1, keys: f2, .. } = &any::<shard::transactions::TransactionStep>() { let _: &shard::transactions::Attempt = f0; let _: &Option<types::Timestamp> = f1; let _: &Vec<bytes::Bytes> = f2; } }
fn _2008() { if let shard::transactions::TransactionStep::Resolve(f0, ..) = &any::<shard::transactions::TransactionStep>() { let _: &shard::transactions::Attempt = f0; } }
fn _2009() { if let shard::transactions::TransactionStep::Forget(f0, ..) = &any::<shard::transactions::TransactionStep>() { let _: &Vec<shard::transactions::Attempt> = f0; } }
fn _2010() { has!(shard::transactions::TransactionStep: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _2011() { let _: &types::Result<types::Outcome> = &any::<shard::transactions::Vote>().verdict; }
fn _2012() { let _: &Option<u64> = &any::<shard::transactions::Vote>().valid_until_ms; }
fn _2013() { has!(shard::transactions::Vote: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _2014(a0: types::Result<types::Outcome>, a1: &shard::transactions::Places) { let _: types::Result<shard::transactions::Vote> = <shard::transactions::Vote>::of(a0, a1); }
fn _2015() { let _: shard::transactions::Ballot = <shard::transactions::Vote>::empty(); }
fn _2016(a0: shard::transactions::Vote, a1: shard::transactions::Vote) { let _: shard::transactions::Ballot = <shard::transactions::Vote>::and(a0, a1); }
fn _2017(a0: types::Timestamp, a1: types::Timestamp, a2: types::Timestamp) { let _: types::Result<()> = shard::transactions::check_clocks(a0, a1, a2); }
fn _2018(a0: bytes::Bytes) { let _: types::Result<types::Outcome> = shard::transactions::decode_answer(a0); }
fn _2019(a0: &types::Result<types::Outcome>) { let _: bytes::Bytes = shard::transactions::encode_answer(a0); }
fn _2020(a0: types::Result<types::Outcome>, a1: types::Result<types::Outcome>) { let _: types::Result<types::Outcome> = shard::transactions::first_failure(a0, a1); }
fn _2021(a0: &dyn storage::Engine) { let _: storage::Result<storage::Ranges> = shard::unowned(a0); }
fn _2022() { let _: &Vec<storage::Mutation> = &any::<storage::Batch>().changes; }
fn _2023() { has!(storage::Batch: Clone + std::cmp::Eq + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _2024() { let _: storage::Batch = <storage::Batch>::new(); }
fn _2025(a0: &mut storage::Batch, a1: storage::Family, a2: impl std::convert::Into<bytes::Bytes>, a3: impl std::convert::Into<bytes::Bytes>) { let _: () = <storage::Batch>::put(a0, a1, a2, a3); }
fn _2026(a0: &mut storage::Batch, a1: storage::Family, a2: impl std::convert::Into<bytes::Bytes>) { let _: () = <storage::Batch>::delete(a0, a1, a2); }
fn _2027(a0: &mut storage::Batch, a1: storage::Family, a2: impl std::convert::Into<bytes::Bytes>, a3: impl std::convert::Into<bytes::Bytes>) { let _: () = <storage::Batch>::delete_range(a0, a1, a2, a3); }
fn _2028(a0: &storage::Batch) { let _: bool = <storage::Batch>::is_empty(a0); }
fn _2029<This>(a0: &mut This) where This: storage::Cursor { let _: () = <This as storage::Cursor>::seek_first(a0); }
fn _2030<This>(a0: &mut This) where This: storage::Cursor { let _: () = <This as storage::Cursor>::seek_last(a0); }
fn _2031<This>(a0: &mut This, a1: &[u8]) where This: storage::Cursor { let _: () = <This as storage::Cursor>::seek(a0, a1); }
fn _2032<This>(a0: &mut This, a1: &[u8]) where This: storage::Cursor { let _: () = <This as storage::Cursor>::seek_back(a0, a1); }
fn _2033<This>(a0: &mut This) where This: storage::Cursor { let _: () = <This as storage::Cursor>::next(a0); }
fn _2034<This>(a0: &mut This) where This: storage::Cursor { let _: () = <This as storage::Cursor>::previous(a0); }
fn _2035<This>(a0: &This) where This: storage::Cursor { let _: Option<(&[u8], &[u8])> = <This as storage::Cursor>::entry(a0); }
fn _2036<This>(a0: &This) where This: storage::Cursor { let _: storage::Result<()> = <This as storage::Cursor>::status(a0); }
fn _2037<This>(a0: &This, a1: storage::Batch) where This: storage::Engine { let _: storage::Result<()> = <This as storage::Engine>::write(a0, a1); }
fn _2038<This>(a0: &This) where This: storage::Engine { let _: storage::Result<()> = <This as storage::Engine>::sync(a0); }
fn _2039<This>(a0: &This) where This: storage::Engine { let _: storage::Result<()> = <This as storage::Engine>::ensure_unbroken(a0); }
fn _2040<This>(a0: &This, a1: storage::Batch) where This: storage::Engine { let _: storage::Result<()> = <This as storage::Engine>::erase(a0, a1); }
fn _2041<This>(a0: &This, a1: &storage::Ranges, a2: bool) where This: storage::Engine { let _: storage::Result<bool> = <This as storage::Engine>::reclaim(a0, a1, a2); }
fn _2042<This>(a0: &This, a1: &[(bytes::Bytes, types::Timestamp)], a2: &mut dyn std::ops::FnMut(storage::Result<Option<storage::mvcc::Version>>) -> std::ops::ControlFlow<()>) where This: storage::Engine { let _: () = <This as storage::Engine>::newest_versions(a0, a1, a2); }
fn _2043<This>(a0: &This) where This: storage::Engine { let _: Option<&std::sync::Arc<storage::misses::Misses>> = <This as storage::Engine>::misses(a0); }
fn _2044<This>(a0: &This) where This: storage::Engine { let _: std::sync::Arc<dyn storage::Reader> = <This as storage::Engine>::snapshot(a0); }
fn _2045<This>(a0: &This, a1: &std::path::Path) where This: storage::Engine { let _: storage::Result<Box<dyn storage::TableWriter>> = <This as storage::Engine>::table_writer(a0, a1); }
fn _2046<This>(a0: &This, a1: &str, a2: &storage::Ranges, a3: &[std::path::PathBuf]) where This: storage::Engine { let _: storage::Result<()> = <This as storage::Engine>::install(a0, a1, a2, a3); }
fn _2047<This>(a0: &This) where This: storage::Engine { let _: &storage::Horizons = <This as storage::Engine>::horizons(a0); }
fn _2048<This>(a0: &This) where This: storage::Engine { let _: std::path::PathBuf = <This as storage::Engine>::staging(a0); }
fn _2049<This>(a0: &This, a1: types::Level) where This: storage::Engine { let _: storage::Result<()> = <This as storage::Engine>::raise_level(a0, a1); }
fn _2050<This>(a0: &This, a1: &[u8], a2: &[u8]) where This: storage::Engine { let _: storage::Result<()> = <This as storage::Engine>::compact(a0, a1, a2); }
fn _2051<This>(a0: &This) where This: storage::Engine { let _: storage::Result<u64> = <This as storage::Engine>::free_bytes(a0); }
fn _2052<This>(a0: &This) where This: storage::Engine { let _: storage::Result<u64> = <This as storage::Engine>::reserve_bytes(a0); }
fn _2053<This>(a0: &This, a1: &[u8], a2: &[u8]) where This: storage::Engine { let _: storage::Result<u64> = <This as storage::Engine>::bytes_in(a0, a1, a2); }
fn _2054<This>(a0: &This) where This: storage::Engine { let _: () = <This as storage::Engine>::yield_processor(a0); }
fn _2055<This>(a0: &This) where This: storage::Engine { let _: Vec<(&'static str, f64)> = <This as storage::Engine>::gauges(a0); }
fn _2056() { if let storage::Error::Corruption(f0, ..) = &any::<storage::Error>() { let _: &String = f0; } }
fn _2057() { if let storage::Error::LogShrank { directory: f0, synced: f1, recovered: f2, .. } = &any::<storage::Error>() { let _: &std::path::PathBuf = f0; let _: &u64 = f1; let _: &u64 = f2; } }
fn _2058() { if let storage::Error::Locked(f0, ..) = &any::<storage::Error>() { let _: &std::path::PathBuf = f0; } }
fn _2059() { if let storage::Error::Foreign { directory: f0, why: f1, .. } = &any::<storage::Error>() { let _: &std::path::PathBuf = f0; let _: &String = f1; } }
fn _2060() { if let storage::Error::DiskFull(f0, ..) = &any::<storage::Error>() { let _: &String = f0; } }
fn _2061() { if let storage::Error::Io(f0, ..) = &any::<storage::Error>() { let _: &String = f0; } }
fn _2062() { if let storage::Error::Stopped = &any::<storage::Error>() { } }
fn _2063() { if let storage::Error::Invalid(f0, ..) = &any::<storage::Error>() { let _: &String = f0; } }
fn _2064() { has!(storage::Error: Clone + std::cmp::Eq + std::cmp::PartialEq + std::error::Error + std::fmt::Debug + std::fmt::Display); }
fn _2065(a0: impl std::convert::Into<String>) { let _: storage::Error = <storage::Error>::corruption(a0); }
fn _2066() { if let storage::Family::Log = &any::<storage::Family>() { } }
fn _2067() { if let storage::Family::Raft = &any::<storage::Family>() { } }
fn _2068() { if let storage::Family::Data = &any::<storage::Family>() { } }
fn _2069() { has!(storage::Family: Clone + std::cmp::Eq + std::cmp::Ord + std::cmp::PartialEq + std::cmp::PartialOrd + std::fmt::Debug + std::hash::Hash + Copy); }
fn _2070() { let _: &types::Timestamp = &any::<storage::Horizon>().history; }
fn _2071() { let _: &u64 = &any::<storage::Horizon>().outcomes_before_ms; }
fn _2072() { let _: &Option<types::Timestamp> = &any::<storage::Horizon>().keeps_expired_after; }
fn _2073() { has!(storage::Horizon: Clone + std::cmp::Eq + std::cmp::PartialEq + Default + std::fmt::Debug + Copy); }
fn _2074(a0: &storage::Horizon) { let _: types::Timestamp = <storage::Horizon>::expired_at(a0); }
fn _2075() { has!(storage::Horizons: Default + std::fmt::Debug); }
fn _2076() { let _: storage::Horizons = <storage::Horizons>::new(); }
fn _2077(a0: &storage::Horizons, a1: &[u8], a2: &[u8], a3: types::Timestamp, a4: u64) { let _: () = <storage::Horizons>::set(a0, a1, a2, a3, a4); }
fn _2078(a0: &storage::Horizons, a1: &[u8], a2: &[u8], a3: storage::Horizon) { let _: () = <storage::Horizons>::set_horizon(a0, a1, a2, a3); }
fn _2079(a0: &storage::Horizons, a1: &[u8], a2: &[u8]) { let _: () = <storage::Horizons>::clear(a0, a1, a2); }
fn _2080(a0: &storage::Horizons) { let _: std::sync::Arc<storage::Spans> = <storage::Horizons>::effective(a0); }
fn _2081() { if let storage::LogChange::Append(f0, ..) = &any::<storage::LogChange>() { let _: &Vec<(u64, bytes::Bytes)> = f0; } }
fn _2082() { if let storage::LogChange::Vote(f0, ..) = &any::<storage::LogChange>() { let _: &bytes::Bytes = f0; } }
fn _2083() { if let storage::LogChange::Committed(f0, ..) = &any::<storage::LogChange>() { let _: &bytes::Bytes = f0; } }
fn _2084() { if let storage::LogChange::Truncate { from: f0, .. } = &any::<storage::LogChange>() { let _: &u64 = f0; } }
fn _2085() { if let storage::LogChange::Purge { upto: f0, state: f1, .. } = &any::<storage::LogChange>() { let _: &u64 = f0; let _: &bytes::Bytes = f1; } }
fn _2086() { if let storage::LogChange::Barrier = &any::<storage::LogChange>() { } }
fn _2087() { has!(storage::LogChange: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _2088() { let _: &types::ShardId = &any::<storage::LogOp>().group; }
fn _2089() { let _: &storage::LogChange = &any::<storage::LogOp>().change; }
fn _2090() { let _: &Option<storage::Done> = &any::<storage::LogOp>().done; }
fn _2091() { has!(storage::LogWriter: Clone); }
fn _2092(a0: std::sync::Arc<dyn storage::Engine>) { let _: storage::Result<storage::LogWriter> = <storage::LogWriter>::start(a0); }
fn _2093(a0: std::sync::Arc<dyn storage::Engine>, a1: storage::FatalHook) { let _: storage::Result<storage::LogWriter> = <storage::LogWriter>::start_with(a0, a1); }
fn _2094(a0: &storage::LogWriter, a1: storage::LogOp) { let _: () = <storage::LogWriter>::submit(a0, a1); }
fn _2095(a0: &storage::LogWriter, a1: usize) { let _: () = <storage::LogWriter>::note_crowd(a0, a1); }
fn _2096(a0: &storage::LogWriter, a1: types::ShardId) { let _: std::sync::Arc<storage::Written> = <storage::LogWriter>::written(a0, a1); }
fn _2097(a0: &storage::LogWriter, a1: types::ShardId) { let _: () = <storage::LogWriter>::forget(a0, a1); }
fn _2098(a0: &storage::LogWriter) { let _: usize = <storage::LogWriter>::queue_bytes(a0); }
fn _2099(a0: &storage::LogWriter) { let _: Option<tokio::time::Instant> = <storage::LogWriter>::outstanding_since(a0); }
fn _2100(a0: &storage::LogWriter, a1: std::time::Duration, a2: tokio::time::Instant) { let _: std::time::Duration = <storage::LogWriter>::slow_within(a0, a1, a2); }
fn _2101(a0: &storage::LogWriter, a1: tokio::time::Instant) { let _: Option<String> = <storage::LogWriter>::slowness(a0, a1); }
fn _2102(a0: &storage::LogWriter) { let _: () = <storage::LogWriter>::stop(a0); }
fn _2103<T>() { if let storage::Lookup::Found(f0, ..) = &any::<storage::Lookup<T>>() { let _: &T = f0; } }
fn _2104<T>() { if let storage::Lookup::Missing = &any::<storage::Lookup<T>>() { } }
fn _2105<T>() { if let storage::Lookup::NeedsDisk = &any::<storage::Lookup<T>>() { } }
fn _2106() { has!(storage::Memory: storage::Engine + storage::Reader); }
fn _2107() { let _: storage::Result<std::sync::Arc<storage::Memory>> = <storage::Memory>::new(); }
fn _2108(a0: &storage::Memory, a1: u64) { let _: () = <storage::Memory>::set_free_bytes(a0, a1); }
fn _2109(a0: &storage::Memory) { let _: () = <storage::Memory>::crash(a0); }
fn _2110(a0: &storage::Memory) { let _: usize = <storage::Memory>::unsynced(a0); }
fn _2111(a0: &storage::Memory, a1: usize) { let _: storage::Result<std::sync::Arc<storage::Memory>> = <storage::Memory>::survivor(a0, a1); }
fn _2112(a0: &storage::Memory) { let _: u64 = <storage::Memory>::installs(a0); }
fn _2113() { if let storage::Mutation::Put(f0, f1, f2, ..) = &any::<storage::Mutation>() { let _: &storage::Family = f0; let _: &bytes::Bytes = f1; let _: &bytes::Bytes = f2; } }
fn _2114() { if let storage::Mutation::Delete(f0, f1, ..) = &any::<storage::Mutation>() { let _: &storage::Family = f0; let _: &bytes::Bytes = f1; } }
fn _2115() { if let storage::Mutation::DeleteRange(f0, f1, f2, ..) = &any::<storage::Mutation>() { let _: &storage::Family = f0; let _: &bytes::Bytes = f1; let _: &bytes::Bytes = f2; } }
fn _2116() { has!(storage::Mutation: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _2117(a0: &storage::Mutation) { let _: &bytes::Bytes = <storage::Mutation>::key(a0); }
fn _2118(a0: &storage::Mutation) { let _: usize = <storage::Mutation>::bytes(a0); }
fn _2119() { let _: &std::path::PathBuf = &any::<storage::Options>().directory; }
fn _2120() { let _: &usize = &any::<storage::Options>().block_cache_bytes; }
fn _2121() { let _: &usize = &any::<storage::Options>().row_cache_bytes; }
fn _2122() { let _: &usize = &any::<storage::Options>().write_buffer_bytes; }
fn _2123() { let _: &u16 = &any::<storage::Options>().background_jobs; }
fn _2124() { has!(storage::Options: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _2125(a0: impl std::convert::Into<std::path::PathBuf>) { let _: storage::Options = <storage::Options>::new(a0); }
fn _2126() { let _: &u64 = &storage::RESERVE_BYTES; }
fn _2127<This>(a0: &This, a1: storage::Family, a2: &[u8], a3: storage::Tier) where This: storage::Reader { let _: storage::Result<storage::Lookup<bytes::Bytes>> = <This as storage::Reader>::get(a0, a1, a2, a3); }
fn _2128<This>(a0: &This, a1: &[u8], a2: &[u8], a3: storage::Tier) where This: storage::Reader { let _: storage::Result<storage::Lookup<(bytes::Bytes, bytes::Bytes)>> = <This as storage::Reader>::first_version(a0, a1, a2, a3); }
fn _2129<'a, This>(a0: &'a This, a1: storage::Family, a2: &[u8], a3: &[u8]) where This: storage::Reader { let _: Box<dyn storage::Cursor + 'a> = <This as storage::Reader>::cursor(a0, a1, a2, a3); }
fn _2130<'a, This>(a0: &'a This, a1: storage::Family, a2: &[u8], a3: &[u8]) where This: storage::Reader { let _: Box<dyn storage::Cursor + 'a> = <This as storage::Reader>::bulk_cursor(a0, a1, a2, a3); }
fn _2131<'a, This>(a0: &'a This, a1: storage::Family, a2: &[u8], a3: &[u8]) where This: storage::Reader { let _: Option<Box<dyn storage::Cursor + 'a>> = <This as storage::Reader>::cached_cursor(a0, a1, a2, a3); }
fn _2132<This>(a0: &This) where This: storage::Reader { let _: Option<std::path::PathBuf> = <This as storage::Reader>::spill_directory(a0); }
fn _2133() { has!(storage::Rocks: storage::Engine + storage::Reader); }
fn _2134(a0: &storage::Options) { let _: storage::Result<std::sync::Arc<storage::Rocks>> = <storage::Rocks>::open(a0); }
fn _2135() { let _: &&str = &storage::STORE; }
fn _2136() { let _: &bytes::Bytes = &any::<storage::Span>().start; }
fn _2137() { let _: &bytes::Bytes = &any::<storage::Span>().end; }
fn _2138() { let _: &storage::Horizon = &any::<storage::Span>().horizon; }
fn _2139() { has!(storage::Span: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _2140() { has!(storage::Spans: Default + std::fmt::Debug); }
fn _2141(a0: &storage::Spans, a1: &[u8], a2: &mut usize) { let _: Option<&storage::Span> = <storage::Spans>::find(a0, a1, a2); }
fn _2142(a0: &storage::Spans) { let _: _ = <storage::Spans>::iter(a0); }
fn _2143() { let _: &u64 = &any::<storage::Survey>().bytes; }
fn _2144() { let _: &u64 = &any::<storage::Survey>().garbage_bytes; }
fn _2145() { let _: &Option<bytes::Bytes> = &any::<storage::Survey>().next; }
fn _2146() { has!(storage::Survey: Clone + std::cmp::Eq + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _2147(a0: &dyn storage::Reader, a1: &[u8], a2: &[u8], a3: types::Timestamp, a4: usize) { let _: storage::Result<storage::Survey> = <storage::Survey>::of(a0, a1, a2, a3, a4); }
fn _2148<This>(a0: &mut This, a1: &[u8], a2: &[u8]) where This: storage::TableWriter { let _: storage::Result<()> = <This as storage::TableWriter>::add(a0, a1, a2); }
fn _2149<This>(a0: Box<This>) where This: storage::TableWriter { let _: storage::Result<u64> = <This as storage::TableWriter>::finish(a0); }
fn _2150() { if let storage::Tier::Cache = &any::<storage::Tier>() { } }
fn _2151() { if let storage::Tier::Disk = &any::<storage::Tier>() { } }
fn _2152() { has!(storage::Tier: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + Copy); }
fn _2153() { has!(storage::Written: Default + std::fmt::Debug); }
fn _2154(a0: &storage::Written) { let _: u64 = <storage::Written>::index(a0); }
async fn _2155(a0: &storage::Written, a1: u64) { let _: () = <storage::Written>::wait(a0, a1).await; }
fn _2156() { let _: storage::FatalHook = storage::abort_on_fatal(); }
fn _2157() { let _: &bytes::Bytes = &any::<storage::changes::ChangedVersion>().key; }
fn _2158() { let _: &storage::mvcc::Version = &any::<storage::changes::ChangedVersion>().version; }
fn _2159() { let _: &Option<storage::mvcc::Version> = &any::<storage::changes::ChangedVersion>().replaced; }
fn _2160() { has!(storage::changes::ChangedVersion: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _2161(a0: &storage::changes::ChangedVersion) { let _: usize = <storage::changes::ChangedVersion>::bytes(a0); }
fn _2162() { let _: &types::Timestamp = &any::<storage::changes::Interval>().after; }
fn _2163() { let _: &types::Timestamp = &any::<storage::changes::Interval>().upto; }
fn _2164() { has!(storage::changes::Interval: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + Copy); }
fn _2165() { let _: &Vec<storage::changes::ChangedVersion> = &any::<storage::changes::Page>().changes; }
fn _2166() { let _: &Option<bytes::Bytes> = &any::<storage::changes::Page>().next; }
fn _2167() { has!(storage::changes::Page: Clone + std::cmp::Eq + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _2168() { let _: &usize = &any::<storage::changes::PageLimits>().changes_max; }
fn _2169() { let _: &usize = &any::<storage::changes::PageLimits>().bytes_max; }
fn _2170() { has!(storage::changes::PageLimits: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + Copy); }
fn _2171(a0: &dyn storage::Reader, a1: (&[u8], &[u8]), a2: storage::changes::Interval, a3: bool, a4: storage::changes::PageLimits) { let _: storage::Result<storage::changes::Page> = storage::changes::page(a0, a1, a2, a3, a4); }
fn _2172(a0: &dyn storage::Reader, a1: &bytes::Bytes, a2: types::Timestamp) { let _: storage::Result<Option<storage::mvcc::Version>> = storage::changes::replaced_by(a0, a1, a2); }
fn _2173(a0: storage::Ranges) { let _: storage::Ranges = storage::joined(a0); }
fn _2174() { let _: &usize = &storage::log_keys::ENTRY_BYTES; }
fn _2175(a0: types::ShardId) { let _: bytes::Bytes = storage::log_keys::committed(a0); }
fn _2176(a0: types::ShardId, a1: u64, a2: u64) { let _: (bytes::Bytes, bytes::Bytes) = storage::log_keys::entries_range(a0, a1, a2); }
fn _2177(a0: types::ShardId, a1: u64) { let _: bytes::Bytes = storage::log_keys::entry(a0, a1); }
fn _2178(a0: types::ShardId, a1: u64) { let _: [u8; 16] = storage::log_keys::entry_array(a0, a1); }
fn _2179(a0: &[u8]) { let _: Option<(types::ShardId, u64)> = storage::log_keys::entry_split(a0); }
fn _2180(a0: &str) { let _: bytes::Bytes = storage::log_keys::node(a0); }
fn _2181(a0: types::ShardId) { let _: bytes::Bytes = storage::log_keys::purged(a0); }
fn _2182(a0: types::ShardId) { let _: bytes::Bytes = storage::log_keys::replica(a0); }
fn _2183(a0: &[u8]) { let _: Option<types::ShardId> = storage::log_keys::replica_split(a0); }
fn _2184() { let _: (bytes::Bytes, bytes::Bytes) = storage::log_keys::replicas_range(); }
fn _2185(a0: types::ShardId) { let _: bytes::Bytes = storage::log_keys::vote(a0); }
fn _2186() { let _: &&str = &storage::metrics::BACKGROUND_PAUSES; }
fn _2187() { let _: &&str = &storage::metrics::BATCH_BYTES; }
fn _2188() { let _: &&str = &storage::metrics::BATCH_OPERATIONS; }
fn _2189() { let _: &&str = &storage::metrics::BLOCK_CACHE_BYTES; }
fn _2190() { let _: &&str = &storage::metrics::COMPACTION_PENDING_BYTES; }
fn _2191() { let _: &&str = &storage::metrics::DATA_KEYS; }
fn _2192() { let _: &&str = &storage::metrics::DATA_TABLE_BYTES; }
fn _2193() { let _: &&str = &storage::metrics::FREE_BYTES; }
fn _2194() { let _: &&str = &storage::metrics::LOG_TABLE_BYTES; }
fn _2195() { let _: &&str = &storage::metrics::MEMTABLE_BYTES; }
fn _2196() { let _: &&str = &storage::metrics::QUEUE_BYTES; }
fn _2197() { let _: &&str = &storage::metrics::ROW_CACHE_BYTES; }
fn _2198() { let _: &&str = &storage::metrics::SNAPSHOTS; }
fn _2199() { let _: &&str = &storage::metrics::SYNC_SECONDS; }
fn _2200() { let _: &&str = &storage::metrics::WRITES_STOPPED; }
fn _2201() { let _: &&str = &storage::metrics::WRITE_SECONDS; }
fn _2202() { let _: () = storage::metrics::describe(); }
async fn _2203(a0: &std::sync::Arc<dyn storage::Engine>, a1: &[bytes::Bytes], a2: types::Timestamp) { let _: Option<Vec<storage::Result<Option<storage::mvcc::Version>>>> = storage::misses::read(a0, a1, a2).await; }
fn _2204() { let _: &types::RequestId = &any::<storage::mvcc::Origin>().request; }
fn _2205() { let _: &u32 = &any::<storage::mvcc::Origin>().fingerprint; }
fn _2206() { has!(storage::mvcc::Origin: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + Copy); }
fn _2207(a0: &[u8]) { let _: Option<storage::mvcc::Origin> = <storage::mvcc::Origin>::of(a0); }
fn _2208() { let _: &u64 = &storage::mvcc::SCAN_STEPS_MAX; }
fn _2209() { let _: &usize = &any::<storage::mvcc::ScanLimits>().rows_max; }
fn _2210() { let _: &usize = &any::<storage::mvcc::ScanLimits>().bytes_max; }
fn _2211() { let _: &bool = &any::<storage::mvcc::ScanLimits>().count_only; }
fn _2212() { has!(storage::mvcc::ScanLimits: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + Copy); }
fn _2213() { let _: &Vec<(bytes::Bytes, storage::mvcc::Version)> = &any::<storage::mvcc::ScanResult>().rows; }
fn _2214() { let _: &u64 = &any::<storage::mvcc::ScanResult>().count; }
fn _2215() { let _: &Option<bytes::Bytes> = &any::<storage::mvcc::ScanResult>().next; }
fn _2216() { let _: &Option<u64> = &any::<storage::mvcc::ScanResult>().ran_out_ms; }
fn _2217() { has!(storage::mvcc::ScanResult: Clone + std::cmp::Eq + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _2218() { let _: &types::Timestamp = &any::<storage::mvcc::Version>().timestamp; }
fn _2219() { let _: &Option<bytes::Bytes> = &any::<storage::mvcc::Version>().value; }
fn _2220() { let _: &Option<u64> = &any::<storage::mvcc::Version>().expires_ms; }
fn _2221() { has!(storage::mvcc::Version: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _2222(a0: &storage::mvcc::Version, a1: u64) { let _: bool = <storage::mvcc::Version>::lives_at(a0, a1); }
fn _2223(a0: &storage::mvcc::Version) { let _: bytes::Bytes = <storage::mvcc::Version>::encode(a0); }
fn _2224(a0: &storage::mvcc::Version, a1: Option<&storage::mvcc::Origin>) { let _: bytes::Bytes = <storage::mvcc::Version>::encode_from(a0, a1); }
fn _2225(a0: types::Timestamp, a1: bytes::Bytes) { let _: storage::Result<storage::mvcc::Version> = <storage::mvcc::Version>::decode(a0, a1); }
fn _2226(a0: &dyn storage::Reader, a1: &[u8], a2: types::Timestamp, a3: usize, a4: usize) { let _: storage::Result<Vec<storage::mvcc::Version>> = storage::mvcc::history(a0, a1, a2, a3, a4); }
fn _2227(a0: &dyn storage::Reader, a1: &[u8], a2: types::Timestamp, a3: storage::Tier) { let _: storage::Result<storage::Lookup<storage::mvcc::Version>> = storage::mvcc::newest(a0, a1, a2, a3); }
fn _2228(a0: &dyn storage::Reader, a1: &[u8], a2: &[u8], a3: types::Timestamp, a4: u64, a5: bool, a6: storage::mvcc::ScanLimits) { let _: storage::Result<storage::mvcc::ScanResult> = storage::mvcc::scan(a0, a1, a2, a3, a4, a5, a6); }
fn _2229(a0: &dyn storage::Reader, a1: &[u8], a2: &[u8], a3: types::Timestamp, a4: u64, a5: storage::mvcc::ScanLimits) { let _: storage::Result<storage::mvcc::ScanResult> = storage::mvcc::scan_ascending(a0, a1, a2, a3, a4, a5); }
fn _2230(a0: &dyn storage::Reader, a1: &[u8], a2: &types::RequestId, a3: types::Timestamp, a4: types::Timestamp) { let _: storage::Result<Option<(types::Timestamp, storage::mvcc::Origin)>> = storage::mvcc::written_by(a0, a1, a2, a3, a4); }
async fn _2231() { let _: Result<testing::Cluster, server::Error> = <testing::Cluster>::start().await; }
async fn _2232(a0: types::Limits) { let _: Result<testing::Cluster, server::Error> = <testing::Cluster>::start_with_limits(a0).await; }
async fn _2233(a0: &std::path::Path) { let _: Result<testing::Cluster, server::Error> = <testing::Cluster>::start_with_data(a0).await; }
fn _2234(a0: &testing::Cluster) { let _: String = <testing::Cluster>::endpoint(a0); }
fn _2235(a0: &testing::Cluster) { let _: String = <testing::Cluster>::http_address(a0); }
async fn _2236(a0: &testing::Cluster) { let _: types::Result<client::Client> = <testing::Cluster>::client(a0).await; }
async fn _2237(a0: testing::Cluster) { let _: () = <testing::Cluster>::stop(a0).await; }
fn _2238() { let _: &types::TableId = &any::<views::BadDocument>().source; }
fn _2239() { let _: &Vec<u8> = &any::<views::BadDocument>().key; }
fn _2240() { let _: &String = &any::<views::BadDocument>().why; }
fn _2241() { has!(views::BadDocument: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _2242() { has!(views::CensusAsk: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + peers::ask::Question); }
fn _2243(a0: std::sync::Arc<membership::Member>) { let _: views::Censuses = <views::Censuses>::new(a0); }
async fn _2244(a0: &views::Censuses, a1: &[std::sync::Arc<catalog::TableEntry>], a2: std::time::Duration) { let _: std::collections::HashMap<types::TableId, Vec<views::SourceCensus>> = <views::Censuses>::of_views(a0, a1, a2).await; }
async fn _2245(a0: &views::Censuses, a1: views::CensusAsk) { let _: types::Result<Vec<_>> = <views::Censuses>::answer(a0, a1).await; }
fn _2246() { let _: &String = &any::<views::ChangeViewAsk>().name; }
fn _2247() { let _: &Option<bool> = &any::<views::ChangeViewAsk>().paused; }
fn _2248() { let _: &Option<bool> = &any::<views::ChangeViewAsk>().ready; }
fn _2249() { let _: &Option<bool> = &any::<views::ChangeViewAsk>().rebuilding; }
fn _2250() { has!(views::ChangeViewAsk: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + Default + std::fmt::Debug + peers::ask::Question); }
fn _2251(a0: &str) { let _: views::ChangeViewAsk = <views::ChangeViewAsk>::of(a0); }
fn _2252(a0: std::sync::Arc<membership::Member>, a1: std::sync::Arc<router::Routing>, a2: std::sync::Arc<views::ViewShards>) { let _: views::Comparison = <views::Comparison>::new(a0, a1, a2); }
async fn _2253(a0: &views::Comparison, a1: views::VerifyAsk) { let _: types::Result<views::ViewCheck> = <views::Comparison>::verify(a0, a1).await; }
fn _2254() { if let views::Difference::Missing = &any::<views::Difference>() { } }
fn _2255() { if let views::Difference::Invented = &any::<views::Difference>() { } }
fn _2256() { if let views::Difference::Other = &any::<views::Difference>() { } }
fn _2257() { has!(views::Difference: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _2258() { let _: &u32 = &any::<views::ScrubOptions>().percent; }
fn _2259() { let _: &std::time::Duration = &any::<views::ScrubOptions>().every; }
fn _2260() { has!(views::ScrubOptions: Clone + std::cmp::Eq + std::cmp::PartialEq + Default + std::fmt::Debug + Copy); }
fn _2261() { let _: &projection::Census = &any::<views::SourceCensus>().census; }
fn _2262() { let _: &bool = &any::<views::SourceCensus>().complete; }
fn _2263() { has!(views::SourceCensus: Clone + std::cmp::Eq + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _2264(a0: std::sync::Arc<membership::Member>) { let _: views::Stops = <views::Stops>::new(a0); }
fn _2265(a0: &views::Stops, a1: views::StopsAsk) { let _: types::Result<Option<views::BadDocument>> = <views::Stops>::answer(a0, a1); }
async fn _2266(a0: &views::Stops, a1: &catalog::TableEntry, a2: types::TableId) { let _: types::Result<Vec<views::BadDocument>> = <views::Stops>::of_source(a0, a1, a2).await; }
fn _2267() { has!(views::StopsAsk: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + Copy + peers::ask::Question); }
fn _2268() { let _: &std::time::Duration = &views::VERIFY_TIMEOUT; }
fn _2269() { let _: &&str = &views::VIEW_COMMAND; }
fn _2270() { let _: &types::TableId = &any::<views::VerifyAsk>().view; }
fn _2271() { let _: &Vec<types::ShardId> = &any::<views::VerifyAsk>().shards; }
fn _2272() { let _: &bool = &any::<views::VerifyAsk>().repair; }
fn _2273() { let _: &bool = &any::<views::VerifyAsk>().gently; }
fn _2274() { has!(views::VerifyAsk: serde::Serialize + Clone + std::fmt::Debug + peers::ask::Question); }
fn _2275() { let _: &u64 = &any::<views::ViewCheck>().rows; }
fn _2276() { let _: &u64 = &any::<views::ViewCheck>().missing; }
fn _2277() { let _: &u64 = &any::<views::ViewCheck>().invented; }
fn _2278() { let _: &u64 = &any::<views::ViewCheck>().other; }
fn _2279() { let _: &u64 = &any::<views::ViewCheck>().repaired; }
fn _2280() { let _: &Vec<(Vec<u8>, views::Difference)> = &any::<views::ViewCheck>().samples; }
fn _2281() { let _: &u64 = &any::<views::ViewCheck>().unfit; }
fn _2282() { let _: &Vec<views::BadDocument> = &any::<views::ViewCheck>().unfit_samples; }
fn _2283() { let _: &types::Timestamp = &any::<views::ViewCheck>().at; }
fn _2284() { has!(views::ViewCheck: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _2285(a0: &views::ViewCheck) { let _: u64 = <views::ViewCheck>::differing(a0); }
fn _2286(a0: &mut views::ViewCheck, a1: views::ViewCheck) { let _: () = <views::ViewCheck>::add(a0, a1); }
fn _2287(a0: std::sync::Arc<membership::Member>, a1: std::sync::Arc<replicas::Fitness>) { let _: views::ViewShards = <views::ViewShards>::new(a0, a1); }
async fn _2288(a0: &views::ViewShards, a1: bytes::Bytes, a2: tokio::time::Instant) { let _: types::Result<bool> = <views::ViewShards>::apply(a0, a1, a2).await; }
async fn _2289(a0: &views::ViewShards, a1: views::WatermarksAsk, a2: tokio::time::Instant) { let _: types::Result<views::WatermarksAnswer> = <views::ViewShards>::watermarks_here(a0, a1, a2).await; }
async fn _2290(a0: &views::ViewShards, a1: &catalog::TableEntry, a2: &[u8], a3: &shard::ViewCommand) { let _: types::Result<bool> = <views::ViewShards>::send(a0, a1, a2, a3).await; }
async fn _2291(a0: &views::ViewShards, a1: &catalog::TableEntry, a2: &[u8]) { let _: types::Result<views::WatermarksAnswer> = <views::ViewShards>::watermarks(a0, a1, a2).await; }
fn _2292() { let _: &std::sync::Arc<views::ViewShards> = &any::<views::Views>().shards; }
fn _2293() { let _: &std::sync::Arc<views::Stops> = &any::<views::Views>().stops; }
fn _2294() { let _: &std::sync::Arc<views::Comparison> = &any::<views::Views>().comparison; }
fn _2295() { let _: &views::Censuses = &any::<views::Views>().censuses; }
fn _2296() { let _: &runtime::Live<views::ScrubOptions> = &any::<views::Views>().scrub; }
fn _2297(a0: &std::sync::Arc<membership::Member>, a1: &std::sync::Arc<replicas::Fitness>, a2: &std::sync::Arc<router::Routing>, a3: views::ScrubOptions) { let _: views::Views = <views::Views>::start(a0, a1, a2, a3); }
fn _2298(a0: &views::Views) { let _: Vec<types::Problem> = <views::Views>::problems(a0); }
fn _2299() { let _: &Vec<u8> = &any::<views::WatermarksAnswer>().start; }
fn _2300() { let _: &Vec<u8> = &any::<views::WatermarksAnswer>().end; }
fn _2301() { let _: &types::Timestamp = &any::<views::WatermarksAnswer>().at; }
fn _2302() { let _: &Vec<u8> = &any::<views::WatermarksAnswer>().watermarks; }
fn _2303() { has!(views::WatermarksAnswer: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _2304(a0: &views::WatermarksAnswer, a1: &bytes::Bytes, a2: &bytes::Bytes) { let _: types::Result<Vec<keyspace::Watermark>> = <views::WatermarksAnswer>::sections(a0, a1, a2); }
fn _2305() { has!(views::WatermarksAsk: serde::Serialize + Clone + std::fmt::Debug + Copy + peers::ask::Question); }
fn _2306() { let _: &&str = &views::metrics::VIEW_BAD_DOCUMENTS; }
fn _2307() { let _: &&str = &views::metrics::VIEW_FELL_BEHIND; }
fn _2308() { let _: &&str = &views::metrics::VIEW_INTAKES; }
fn _2309() { let _: &&str = &views::metrics::VIEW_INTAKES_REFUSED; }
fn _2310() { let _: &&str = &views::metrics::VIEW_LAG; }
fn _2311() { let _: &&str = &views::metrics::VIEW_MISMATCHES; }
fn _2312() { let _: &&str = &views::metrics::VIEW_REPAIRS; }
fn _2313() { let _: &&str = &views::metrics::VIEW_ROWS_VERIFIED; }
fn _2314() { let _: &&str = &views::metrics::VIEW_SCRUBS; }
fn _2315() { let _: &&str = &views::metrics::VIEW_WORKERS; }
fn _2316() { let _: () = views::metrics::describe(); }
async fn _2317<T>(a0: impl std::ops::FnOnce() -> types::Result<T> + Send + 'static) where T: Send + 'static { let _: types::Result<T> = views::on_view_thread::<T>(a0).await; }
