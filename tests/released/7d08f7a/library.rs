//! A program written against this release: it uses every public item that the default features add to the light client.
//! It is compiled and never run. `tests/released/library` wrote it.
#![allow(deprecated, irrefutable_let_patterns, unused, clippy::all, clippy::pedantic)]
use trivet::*;
use crate::any;

use trivet::{console as _, control as _, membership as _, monitor as _, node as _, ops as _, peers as _, placement as _, projection as _, raft as _, recover as _, replicas as _, router as _, rules as _, security as _, server as _, service as _, shard as _, storage as _, testing as _, views as _};
use trivet::console::{ROUTES as _, start as _};
use trivet::control::{Control as _, LOGIN_LASTS as _, without_key as _};
use trivet::membership::{Around as _, Bootstrap as _, Given as _, Identity as _, LevelAnswer as _, LevelAsk as _, Member as _, MemberClocks as _, MemberOptions as _, Reach as _, RevisionAsk as _, Who as _, keep_looking_for_others as _, level as _, lineage as _, metrics as _, records as _, recovery as _, start as _};
use trivet::membership::level::{LevelAnswer as _, LevelAsk as _, answer as _};
use trivet::membership::lineage::{Start as _, StartAsk as _, admit as _, enter as _, first as _};
use trivet::membership::metrics::{CLOCK_OFFSET as _, describe as _};
use trivet::membership::records::{load as _, put as _};
use trivet::membership::recovery::{awaits_adoption as _, load as _, put as _};
use trivet::monitor::{Arrival as _, Collector as _, LoadAsk as _, Measured as _, Monitor as _, MonitorOptions as _, NodeLoad as _, Notices as _, Rates as _, SLOW_CALLS_MAX as _, ShardSize as _, SlowAsk as _, Usage as _, metrics as _};
use trivet::monitor::metrics::{PROBLEMS as _, SLOW_CALLS as _, SPANS_DROPPED as _, SPANS_SENT as _, describe as _, show_problems as _};
use trivet::node::{ChecksumAnswer as _, ChecksumAsk as _, KeysAsk as _, MiddleAsk as _, Node as _, NodeOptions as _, NodeReport as _, NoteChecksumAsk as _, PeerService as _, ProcessorReport as _, ProcessorTime as _, Processors as _, ReportAsk as _, ShardReport as _};
use trivet::ops::{Checks as _, Endpoints as _, Finding as _, Http as _, ProcessorTime as _, Recorder as _, declare as _, logs as _, metrics as _, processor_time as _};
use trivet::ops::logs::{Format as _, check as _, install as _};
use trivet::ops::metrics::{describe as _};
use trivet::peers::{MESSAGE_BYTES_MAX as _, PeerTransport as _, Peers as _, Sign as _, To as _, ask as _, endpoint as _, metrics as _, receive_header as _, stage as _};
use trivet::peers::ask::{ASK_TIMEOUT as _, Answers as _, IdentityAnswer as _, Introduction as _, JoinAnswer as _, JoinAsk as _, Question as _, ShardAsk as _, decode as _, encode as _, open_to_strangers as _, reply as _};
use trivet::peers::metrics::{FLUSH_FRAMES as _, FRAMES_REFUSED as _, FRAMES_SENT as _, LINKS_BROKEN as _, SNAPSHOTS_RECEIVED as _, SNAPSHOT_BYTES_SENT as _, describe as _};
use trivet::placement::{CAPACITY_MAX as _, Candidate as _, EPSILON as _, balance as _, carriers as _, place as _, place_readers as _, sizing as _};
use trivet::placement::balance::{Bounds as _, Inventory as _, Moving as _, NodeEntry as _, NodeParts as _, NodeState as _, Plan as _, Processors as _, ReplicaEntry as _, ShardEntry as _, ShareOf as _, Step as _, WORTH_SPLITTING as _, Why as _, Work as _, plan as _, work as _};
use trivet::placement::carriers::{Carrier as _, Group as _, Members as _, Plan as _, Planner as _, Shard as _, Step as _};
use trivet::placement::sizing::{HotFor as _, KeySample as _, Neighbours as _, Observed as _, SAMPLE_MAX as _, SAMPLE_MIN as _, SIDE_PERCENT_MAX as _, Sizes as _, Split as _, merge_wanted as _, split_wanted as _};
use trivet::projection::{Aggregate as _, BadDocuments as _, Census as _, DEFINITION_BYTES_MAX as _, Definition as _, Effect as _, Function as _, Kind as _, Members as _, OrderBy as _, Projected as _, Projector as _, Recompute as _, RowChange as _, Source as _, Surveyor as _, VIEW_KEY_BYTES_MAX as _, apply as _, coalesce as _, hidden_prefix as _, hides as _, stops_at_bad_documents as _, tag_of_text as _};
use trivet::raft::{ChangeError as _, Cut as _, Cutter as _, Entry as _, Group as _, GroupError as _, GroupRole as _, InitialState as _, Kind as _, LeaderHint as _, LogBounds as _, Machine as _, Options as _, Outgoing as _, Position as _, ProposeError as _, ReadError as _, SnapshotError as _, Staged as _, Status as _, StoppedReplica as _, Timers as _, TransferError as _, Transport as _, TransportError as _, carries_entries as _, metrics as _, write_first_entry as _};
use trivet::raft::metrics::{APPENDS_OVERDUE as _, APPLY_ENTRIES as _, CACHE_READS as _, DISK_READS as _, ENTRIES_APPENDED as _, LEADER_CHANGES as _, LOG_TRIMMED as _, SNAPSHOTS_BUILT as _, SNAPSHOTS_INSTALLED as _, SNAPSHOTS_SENT as _, UNDETERMINED as _, describe as _};
use trivet::recover::{Applied as _, Collected as _, Fate as _, Plan as _, PlannedNode as _, PlannedShard as _, Replica as _, ReplicaChange as _, Rest as _, apply as _, open as _};
use trivet::replicas::{AllSealedAsk as _, DiskSpace as _, ExchangeNews as _, Fitness as _, Handover as _, Host as _, MemberAnswer as _, MemberAsk as _, MergeNews as _, NeededAsk as _, ReleaseAsk as _, RoomAsk as _, SIGNS_MAX as _, SealAsk as _, SealedAsk as _, SplitNews as _, StoppingAsk as _, StoredAsk as _, Takeover as _, TransferAsk as _, keep_reconciling as _, metrics as _, recover as _, start as _};
use trivet::replicas::metrics::{DISK_ROOM as _, DISK_STALLED as _, GUESTS as _, LEADERS as _, REPLICAS as _, SHARDS_COMPACTED as _, TAKEN_OVER as _, WRITES_REFUSED_FULL as _, describe as _};
use trivet::router::{Context as _, Freshness as _, NewestAsk as _, NewestOfOneAsk as _, Routed as _, Router as _, Routing as _, SourceLag as _, answer_one as _, answer_several as _, metrics as _, mismatched as _, newest_of_shards as _};
use trivet::router::metrics::{FORWARDED as _, REQUESTS as _, describe as _};
use trivet::rules::{DemandAsk as _, Rules as _, TRIAL_TIME as _, TrialAsk as _, Verdict as _, metrics as _, parse as _};
use trivet::rules::metrics::{HITS as _, describe as _};
use trivet::security::{CallerCount as _, CallersAsk as _, Certificates as _, Gatekeeper as _, MaybeTls as _, NewSecret as _, Peer as _, Permit as _, Port as _, SecurityOptions as _, is_handshake as _, login_name as _, metrics as _, refusal_of_plaintext as _};
use trivet::security::metrics::{AUDIT_DROPPED as _, CERTIFICATE_EXPIRY as _, DENIED as _, describe as _};
use trivet::server::{Audit as _, Config as _, ConfigError as _, Error as _, Flags as _, Listeners as _, Log as _, Plaintext as _, Running as _, Timers as _, Tls as _, load as _, metrics as _, print as _, run as _, serve as _, start as _, start_on as _};
use trivet::server::metrics::{declare as _};
use trivet::service::{DEADLINE_DEFAULT as _, DEADLINE_MAX as _, Door as _, Grpc as _, Health as _, metrics as _, services as _};
use trivet::service::metrics::{CALLS as _, CONNECTIONS as _, CONNECTIONS_REFUSED as _, FAILURES as _, FLUSH_ANSWERS as _, IN_FLIGHT as _, Meters as _, Method as _, PIPELINES as _, PROTOCOLS as _, QUEUE_JOBS as _, QUEUE_OLDEST as _, REFUSED as _, SECONDS as _, describe as _};
use trivet::shard::{Abandon as _, Absorb as _, Born as _, Checksum as _, ChildReplica as _, Departure as _, Exchange as _, FollowRequest as _, Home as _, Leaver as _, Load as _, NEWS_MAX as _, News as _, PageRequest as _, Record as _, Registry as _, Repair as _, Reset as _, Seal as _, Served as _, Shard as _, ShardChanges as _, ShardOptions as _, ShardPage as _, Split as _, State as _, Summary as _, Survivor as _, ViewCommand as _, ViewUpdate as _, metrics as _, other_owner as _, requests_from as _, survivors as _, unowned as _};
use trivet::shard::metrics::{ABANDONED as _, COMMANDS_APPLIED as _, GATE_READS as _, OVERLOADED as _, PROOFS_ASKED as _, PROPOSAL_COMMANDS as _, PROPOSAL_GUESTS as _, QUEUE_WAIT as _, READS_FROM_DISK as _, REPEATS as _, describe as _};
use trivet::storage::{Batch as _, Cursor as _, Done as _, Engine as _, Error as _, Family as _, FatalHook as _, Horizon as _, Horizons as _, LogChange as _, LogOp as _, LogWriter as _, Lookup as _, Memory as _, Mutation as _, Options as _, RESERVE_BYTES as _, Ranges as _, Reader as _, Result as _, Rocks as _, STORE as _, Span as _, Spans as _, Survey as _, TableWriter as _, Tier as _, Written as _, abort_on_fatal as _, changes as _, joined as _, log_keys as _, metrics as _, mvcc as _};
use trivet::storage::changes::{ChangedVersion as _, Interval as _, Page as _, PageLimits as _, page as _, replaced_by as _};
use trivet::storage::log_keys::{ENTRY_BYTES as _, committed as _, entries_range as _, entry as _, entry_array as _, entry_split as _, node as _, purged as _, replica as _, replica_split as _, replicas_range as _, vote as _};
use trivet::storage::metrics::{BACKGROUND_PAUSES as _, BATCH_BYTES as _, BATCH_OPERATIONS as _, BLOCK_CACHE_BYTES as _, COMPACTION_PENDING_BYTES as _, DATA_KEYS as _, DATA_TABLE_BYTES as _, FREE_BYTES as _, LOG_TABLE_BYTES as _, MEMTABLE_BYTES as _, QUEUE_BYTES as _, ROW_CACHE_BYTES as _, SNAPSHOTS as _, SYNC_SECONDS as _, WRITES_STOPPED as _, WRITE_SECONDS as _, describe as _};
use trivet::storage::mvcc::{Origin as _, SCAN_STEPS_MAX as _, ScanLimits as _, ScanResult as _, Version as _, history as _, newest as _, scan as _, written_by as _};
use trivet::testing::{Cluster as _};
use trivet::views::{BadDocument as _, CensusAsk as _, Censuses as _, ChangeViewAsk as _, Comparison as _, Difference as _, ScrubOptions as _, SourceCensus as _, Stops as _, StopsAsk as _, VERIFY_TIMEOUT as _, VIEW_COMMAND as _, VerifyAsk as _, ViewCheck as _, ViewShards as _, Views as _, WatermarksAnswer as _, WatermarksAsk as _, metrics as _};
use trivet::views::metrics::{VIEW_BAD_DOCUMENTS as _, VIEW_FELL_BEHIND as _, VIEW_INTAKES as _, VIEW_INTAKES_REFUSED as _, VIEW_LAG as _, VIEW_MISMATCHES as _, VIEW_REPAIRS as _, VIEW_ROWS_VERIFIED as _, VIEW_SCRUBS as _, VIEW_WORKERS as _, describe as _};

fn _0() { let _: &&[&str] = &console::ROUTES; }
fn _1(a0: &std::sync::Arc<node::Node>, a1: &std::sync::Arc<control::Control>, a2: impl std::ops::Fn() -> String + Send + Sync + 'static) { let _: _ = console::start(a0, a1, a2); }
fn _2() { has!(control::Control: peers::ask::Answers); }
async fn _3(a0: &control::Control) { let _: types::Result<wire::access::AccessList> = <control::Control>::access(a0).await; }
async fn _4(a0: &control::Control, a1: &security::Permit, a2: wire::access::AccessChange) { let _: types::Result<wire::access::IssuedToken> = <control::Control>::change_access(a0, a1, a2).await; }
async fn _5(a0: &control::Control, a1: &security::Permit, a2: wire::access::LoginRequest) { let _: types::Result<wire::access::IssuedToken> = <control::Control>::login(a0, a1, a2).await; }
async fn _6(a0: &control::Control, a1: &security::Permit) { let _: types::Result<()> = <control::Control>::logout(a0, a1).await; }
async fn _7(a0: &control::Control) { let _: wire::access::CallersResponse = <control::Control>::callers(a0).await; }
async fn _8(a0: &control::Control, a1: std::time::Duration, a2: usize) { let _: wire::admin::SlowCalls = <control::Control>::slow_calls(a0, a1, a2).await; }
async fn _9(a0: &control::Control) { let _: wire::admin::TableLoads = <control::Control>::table_loads(a0).await; }
async fn _10(a0: &control::Control, a1: wire::admin::TableChange) { let _: types::Result<wire::admin::TableDetails> = <control::Control>::alter_table(a0, a1).await; }
async fn _11(a0: &control::Control, a1: &str, a2: bool) { let _: types::Result<wire::admin::TableDetails> = <control::Control>::truncate_table(a0, a1, a2).await; }
async fn _12(a0: &control::Control, a1: Option<(types::NodeId, catalog::NodeState)>) { let _: types::Result<wire::admin::BalanceReport> = <control::Control>::balance(a0, a1).await; }
async fn _13(a0: &control::Control, a1: wire::admin::HistoryHold) { let _: types::Result<()> = <control::Control>::hold_history(a0, a1).await; }
async fn _14(a0: &control::Control, a1: bool) { let _: types::Result<wire::admin::LevelReport> = <control::Control>::upgrade(a0, a1).await; }
async fn _15(a0: &control::Control, a1: types::ShardId, a2: types::ShardId, a3: bool) { let _: types::Result<wire::admin::ShardDetails> = <control::Control>::merge_shards(a0, a1, a2, a3).await; }
async fn _16(a0: &control::Control, a1: types::ShardId, a2: types::NodeId, a3: types::NodeId, a4: bool) { let _: types::Result<wire::admin::ShardDetails> = <control::Control>::move_shard(a0, a1, a2, a3, a4).await; }
fn _17(a0: &std::sync::Arc<control::Control>) { let _: () = <control::Control>::show_problems(a0); }
fn _18(a0: &control::Control) { let _: Vec<types::Problem> = <control::Control>::problems_seen_here(a0); }
async fn _19(a0: &control::Control, a1: wire::admin::RulesChange) { let _: types::Result<wire::admin::RulesReport> = <control::Control>::apply_rules(a0, a1).await; }
fn _20(a0: &control::Control) { let _: types::RuleSet = <control::Control>::rules(a0); }
fn _21(a0: &control::Control, a1: &types::ShardDescriptor) { let _: wire::admin::ShardDetails = <control::Control>::details_of(a0, a1); }
async fn _22(a0: &control::Control, a1: types::ShardId) { let _: types::Result<wire::admin::ShardDetails> = <control::Control>::describe_shard(a0, a1).await; }
async fn _23(a0: &control::Control, a1: types::ShardId) { let _: types::Result<wire::admin::ChecksumReport> = <control::Control>::checksum(a0, a1).await; }
async fn _24(a0: &control::Control, a1: types::ShardId, a2: types::NodeId) { let _: types::Result<()> = <control::Control>::transfer_leader(a0, a1, a2).await; }
async fn _25(a0: &control::Control, a1: types::ShardId, a2: wire::admin::SplitPoint, a3: bool) { let _: types::Result<wire::admin::SplitReport> = <control::Control>::split_shard(a0, a1, a2, a3).await; }
async fn _26(a0: &control::Control, a1: types::NodeId, a2: catalog::NodeState, a3: bool) { let _: types::Result<()> = <control::Control>::set_standing(a0, a1, a2, a3).await; }
async fn _27(a0: &control::Control, a1: types::NodeId, a2: bool) { let _: types::Result<()> = <control::Control>::decommission(a0, a1, a2).await; }
async fn _28(a0: &control::Control, a1: bool) { let _: types::Result<()> = <control::Control>::set_balancing(a0, a1).await; }
fn _29(a0: &control::Control) { let _: wire::admin::Topology = <control::Control>::topology(a0); }
async fn _30(a0: &control::Control) { let _: wire::admin::ClusterStatus = <control::Control>::status(a0).await; }
async fn _31(a0: &control::Control, a1: wire::admin::NewTable) { let _: types::Result<wire::admin::TableDetails> = <control::Control>::create_table(a0, a1).await; }
async fn _32(a0: &control::Control, a1: &str, a2: bool) { let _: types::Result<types::TableId> = <control::Control>::drop_table(a0, a1, a2).await; }
async fn _33(a0: &control::Control, a1: &str) { let _: types::Result<wire::admin::TableDetails> = <control::Control>::describe_table(a0, a1).await; }
async fn _34(a0: &control::Control) { let _: types::Result<()> = <control::Control>::prepare_list(a0).await; }
fn _35(a0: &control::Control, a1: bool) { let _: Vec<wire::admin::TableDetails> = <control::Control>::tables(a0, a1); }
async fn _36(a0: &control::Control, a1: wire::admin::NewView) { let _: types::Result<wire::admin::ViewDetails> = <control::Control>::create_view(a0, a1).await; }
async fn _37(a0: &control::Control, a1: &str) { let _: types::Result<wire::admin::ViewDetails> = <control::Control>::describe_view(a0, a1).await; }
async fn _38(a0: &control::Control) { let _: Vec<wire::admin::ViewDetails> = <control::Control>::views(a0).await; }
async fn _39(a0: &control::Control, a1: &str, a2: bool) { let _: types::Result<wire::admin::ViewDetails> = <control::Control>::pause_view(a0, a1, a2).await; }
async fn _40(a0: &control::Control, a1: &str, a2: Option<types::ShardId>, a3: bool) { let _: types::Result<wire::admin::ViewVerification> = <control::Control>::verify_view(a0, a1, a2, a3).await; }
fn _41(a0: std::sync::Arc<node::Node>) { let _: std::sync::Arc<control::Control> = <control::Control>::start(a0); }
async fn _42(a0: &control::Control) { let _: () = <control::Control>::stop(a0).await; }
fn _43() { let _: &std::time::Duration = &control::LOGIN_LASTS; }
fn _44(a0: &str) { let _: String = control::without_key(a0); }
fn _45() { let _: &Vec<(membership::Given, membership::Who)> = &any::<membership::Around>().given; }
fn _46() { let _: &std::collections::BTreeMap<types::NodeId, String> = &any::<membership::Around>().members; }
fn _47() { has!(membership::Around: Default + std::fmt::Debug); }
fn _48(a0: &membership::Around, a1: types::ClusterId) { let _: types::Result<()> = <membership::Around>::refuse_strangers(a0, a1); }
fn _49() { if let membership::Bootstrap::Found { peers: f0, .. } = &any::<membership::Bootstrap>() { let _: &std::collections::BTreeMap<types::NodeId, String> = f0; } }
fn _50() { if let membership::Bootstrap::Join { addresses: f0, .. } = &any::<membership::Bootstrap>() { let _: &Vec<String> = f0; } }
fn _51() { has!(membership::Bootstrap: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _52() { let _: &String = &any::<membership::Given>().address; }
fn _53() { let _: &Option<types::NodeId> = &any::<membership::Given>().node; }
fn _54() { has!(membership::Given: Clone + std::cmp::Eq + std::cmp::Ord + std::cmp::PartialEq + std::cmp::PartialOrd + std::fmt::Debug); }
fn _55() { let _: &types::ClusterId = &any::<membership::Identity>().cluster; }
fn _56() { let _: &types::NodeId = &any::<membership::Identity>().node; }
fn _57() { let _: &types::Incarnation = &any::<membership::Identity>().incarnation; }
fn _58() { has!(membership::Identity: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + Copy); }
fn _59(a0: &dyn storage::Reader) { let _: types::Result<Option<membership::Identity>> = <membership::Identity>::load(a0); }
fn _60(a0: &membership::Identity, a1: &mut storage::Batch) { let _: () = <membership::Identity>::put(a0, a1); }
fn _61(a0: &membership::Identity, a1: types::NodeId) { let _: types::Result<()> = <membership::Identity>::check(a0, a1); }
fn _62() { let _: &types::Level = &any::<membership::LevelAnswer>().newest; }
fn _63() { let _: &types::Incarnation = &any::<membership::LevelAnswer>().incarnation; }
fn _64() { has!(membership::LevelAnswer: serde::Serialize + Clone + std::fmt::Debug + Copy); }
fn _65() { let _: &Option<types::Level> = &any::<membership::LevelAsk>().mark; }
fn _66() { has!(membership::LevelAsk: serde::Serialize + Clone + std::fmt::Debug + Copy + peers::ask::Question); }
fn _67(a0: &membership::Member) { let _: types::Result<std::sync::Arc<shard::Shard>> = <membership::Member>::system_shard(a0); }
fn _68(a0: &membership::Member, a1: &types::ShardDescriptor) { let _: Option<std::sync::Arc<shard::Shard>> = <membership::Member>::current_replica(a0, a1); }
fn _69(a0: &membership::Member) { let _: Option<types::NodeId> = <membership::Member>::system_leader(a0); }
fn _70(a0: &membership::Member) { let _: bool = <membership::Member>::leads_system(a0); }
async fn _71(a0: &membership::Member) { let _: types::Result<types::Timestamp> = <membership::Member>::newest_revision(a0).await; }
async fn _72(a0: &membership::Member, a1: tokio::time::Instant) { let _: types::Result<types::Timestamp> = <membership::Member>::confirmed_revision(a0, a1).await; }
async fn _73<Q>(a0: &membership::Member, a1: &types::ShardDescriptor, a2: &Q) where Q: peers::ask::Question { let _: types::Result<Q::Answer> = <membership::Member>::ask_shard_leader::<Q>(a0, a1, a2).await; }
async fn _74<A>(a0: &membership::Member, a1: &types::ShardDescriptor, a2: &str, a3: bytes::Bytes) where A: serde::de::DeserializeOwned { let _: types::Result<A> = <membership::Member>::ask_shard_leader_encoded::<A>(a0, a1, a2, a3).await; }
async fn _75<Q>(a0: &membership::Member, a1: &Q) where Q: peers::ask::Question { let _: types::Result<Q::Answer> = <membership::Member>::ask_system_leader::<Q>(a0, a1).await; }
async fn _76<Q>(a0: &membership::Member, a1: &Q, a2: std::time::Duration) where Q: peers::ask::Question { let _: types::Result<Q::Answer> = <membership::Member>::ask_system_leader_for::<Q>(a0, a1, a2).await; }
fn _77(a0: membership::MemberOptions, a1: std::sync::Arc<dyn storage::Engine>) { let _: types::Result<std::sync::Arc<membership::Member>> = <membership::Member>::load(a0, a1, any()); }
fn _78(a0: &membership::Member, a1: membership::Identity) { let _: () = <membership::Member>::adopt(a0, a1); }
fn _79(a0: &membership::Member) { let _: types::NodeId = <membership::Member>::id(a0); }
fn _80(a0: &membership::Member) { let _: &membership::MemberOptions = <membership::Member>::options(a0); }
fn _81(a0: &membership::Member) { let _: types::Incarnation = <membership::Member>::incarnation(a0); }
fn _82(a0: &membership::Member) { let _: Option<&membership::Identity> = <membership::Member>::identity(a0); }
fn _83(a0: &membership::Member) { let _: Option<&catalog::RecoveryRow> = <membership::Member>::recovery(a0); }
fn _84(a0: &membership::Member) { let _: &runtime::Clock = <membership::Member>::clock(a0); }
fn _85(a0: &membership::Member) { let _: &std::sync::Arc<dyn storage::Engine> = <membership::Member>::engine(a0); }
fn _86(a0: &membership::Member) { let _: &std::sync::Arc<peers::Peers> = <membership::Member>::peers(a0); }
fn _87(a0: &membership::Member) { let _: &shard::Registry = <membership::Member>::replicas(a0); }
fn _88(a0: &membership::Member) { let _: &runtime::Lifecycle = <membership::Member>::life(a0); }
fn _89(a0: &membership::Member, a1: types::NodeId) { let _: bool = <membership::Member>::hears(a0, a1); }
fn _90(a0: &membership::Member) { let _: std::sync::Arc<catalog::Directory> = <membership::Member>::directory(a0); }
fn _91(a0: &membership::Member) { let _: _ = <membership::Member>::directory_changes(a0); }
async fn _92(a0: &membership::Member, a1: types::Timestamp) { let _: () = <membership::Member>::wait_for_revision(a0, a1).await; }
fn _93(a0: &membership::Member) { let _: catalog::NodeRow = <membership::Member>::row(a0); }
fn _94(a0: &membership::Member, a1: types::ShardId) { let _: types::Result<std::sync::Arc<shard::Shard>> = <membership::Member>::hosted(a0, a1); }
fn _95(a0: &membership::Member) { let _: Vec<membership::Given> = <membership::Member>::given(a0); }
fn _96(a0: &membership::Member) { let _: bool = <membership::Member>::has_hints(a0); }
async fn _97(a0: &membership::Member) { let _: membership::Around = <membership::Member>::look_around(a0).await; }
fn _98(a0: std::sync::Arc<membership::Member>) { let _: membership::MemberClocks = <membership::MemberClocks>::new(a0); }
fn _99(a0: &membership::MemberClocks) { let _: bool = <membership::MemberClocks>::is_wrong(a0); }
fn _100(a0: &membership::MemberClocks, a1: types::NodeId) { let _: bool = <membership::MemberClocks>::is_wrong_on(a0, a1); }
fn _101(a0: &membership::MemberClocks) { let _: types::Result<()> = <membership::MemberClocks>::check(a0); }
fn _102(a0: &membership::MemberClocks) { let _: Option<String> = <membership::MemberClocks>::problem(a0); }
fn _103(a0: &membership::MemberClocks) { let _: Option<i64> = <membership::MemberClocks>::off_ms(a0); }
async fn _104(a0: &membership::MemberClocks) { let _: () = <membership::MemberClocks>::settle(a0).await; }
fn _105(a0: &membership::MemberClocks) { let _: Option<u64> = <membership::MemberClocks>::confirmed_wall_ms(a0); }
fn _106() { let _: &types::NodeId = &any::<membership::MemberOptions>().id; }
fn _107() { let _: &String = &any::<membership::MemberOptions>().address; }
fn _108() { let _: &String = &any::<membership::MemberOptions>().http_address; }
fn _109() { let _: &String = &any::<membership::MemberOptions>().zone; }
fn _110() { let _: &String = &any::<membership::MemberOptions>().version; }
fn _111() { let _: &membership::Bootstrap = &any::<membership::MemberOptions>().bootstrap; }
fn _112() { let _: &wire::Credentials = &any::<membership::MemberOptions>().credentials; }
fn _113() { let _: &runtime::Clock = &any::<membership::MemberOptions>().clock; }
fn _114() { has!(membership::MemberOptions: Clone + std::fmt::Debug); }
fn _115(a0: std::sync::Arc<membership::Member>) { let _: membership::Reach = <membership::Reach>::new(a0); }
fn _116(a0: &membership::Reach) { let _: types::Result<()> = <membership::Reach>::check_catalog(a0); }
fn _117(a0: &membership::Reach) { let _: types::Result<()> = <membership::Reach>::check_shards(a0); }
fn _118() { has!(membership::RevisionAsk: serde::Serialize + Clone + std::fmt::Debug + Copy + peers::ask::Question); }
fn _119() { if let membership::Who::Myself = &any::<membership::Who>() { } }
fn _120() { if let membership::Who::Member(f0, ..) = &any::<membership::Who>() { let _: &peers::ask::IdentityAnswer = f0; } }
fn _121() { if let membership::Who::Newcomer = &any::<membership::Who>() { } }
fn _122() { if let membership::Who::Stranger(f0, ..) = &any::<membership::Who>() { let _: &types::ClusterId = f0; } }
fn _123() { if let membership::Who::Nobody = &any::<membership::Who>() { } }
fn _124() { has!(membership::Who: Clone + std::fmt::Debug); }
fn _125(a0: &std::sync::Arc<membership::Member>, a1: &std::sync::Arc<membership::Reach>) { let _: () = membership::keep_looking_for_others(a0, a1); }
fn _126(a0: &membership::Member, a1: membership::LevelAsk) { let _: types::Result<membership::LevelAnswer> = membership::level::answer(a0, a1); }
fn _127() { has!(membership::lineage::Start: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + Copy); }
fn _128() { has!(membership::lineage::StartAsk: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + peers::ask::Question); }
fn _129(a0: &membership::lineage::StartAsk) { let _: types::NodeId = <membership::lineage::StartAsk>::node(a0); }
fn _130(a0: &dyn storage::Engine, a1: &membership::lineage::StartAsk) { let _: types::Result<bool> = membership::lineage::admit(a0, a1); }
async fn _131(a0: &std::sync::Arc<membership::Member>) { let _: types::Result<()> = membership::lineage::enter(a0).await; }
fn _132(a0: &std::sync::Arc<membership::Member>) { let _: types::Result<()> = membership::lineage::first(a0); }
fn _133() { let _: &&str = &membership::metrics::CLOCK_OFFSET; }
fn _134() { let _: () = membership::metrics::describe(); }
fn _135<T>(a0: &dyn storage::Reader, a1: &str) where T: serde::de::DeserializeOwned { let _: types::Result<Option<T>> = membership::records::load::<T>(a0, a1); }
fn _136<T>(a0: &mut storage::Batch, a1: &str, a2: &T) where T: serde::Serialize { let _: () = membership::records::put::<T>(a0, a1, a2); }
fn _137(a0: Option<&catalog::RecoveryRow>, a1: Option<&catalog::RecoveryRow>, a2: types::ShardId, a3: types::ReplicaId) { let _: bool = membership::recovery::awaits_adoption(a0, a1, a2, a3); }
fn _138(a0: &dyn storage::Reader) { let _: types::Result<Option<catalog::RecoveryRow>> = membership::recovery::load(a0); }
fn _139(a0: &catalog::RecoveryRow, a1: &mut storage::Batch) { let _: () = membership::recovery::put(a0, a1); }
fn _140(a0: &std::sync::Arc<membership::Member>, a1: &std::sync::Arc<membership::MemberClocks>, a2: &std::sync::Arc<membership::Reach>) { let _: () = membership::start(a0, a1, a2); }
fn _141() { let _: &tokio::time::Instant = &any::<monitor::Arrival>().at; }
fn _142() { let _: &&'static str = &any::<monitor::Arrival>().method; }
fn _143() { let _: &monitor::Usage = &any::<monitor::Arrival>().usage; }
fn _144() { let _: &bool = &any::<monitor::Arrival>().forwarded; }
fn _145() { let _: &Option<types::TraceParent> = &any::<monitor::Arrival>().parent; }
fn _146() { has!(monitor::Arrival: Clone + std::fmt::Debug + Copy); }
fn _147() { has!(monitor::Collector: Clone + std::fmt::Debug); }
fn _148(a0: &str) { let _: Result<Option<monitor::Collector>, String> = <monitor::Collector>::parse(a0); }
fn _149() { has!(monitor::LoadAsk: serde::Serialize + Clone + std::fmt::Debug + Copy + peers::ask::Question); }
fn _150<'a, F>(a0: Option<&'a monitor::Monitor>, a1: monitor::Arrival, a2: F) { let _: monitor::Measured<'a, F> = <monitor::Measured<'a, F>>::new(a0, a1, a2); }
fn _151(a0: std::sync::Arc<membership::Member>, a1: storage::LogWriter) { let _: monitor::Monitor = <monitor::Monitor>::new(a0, a1); }
fn _152(a0: &monitor::Monitor, a1: monitor::MonitorOptions) { let _: () = <monitor::Monitor>::start(a0, a1); }
fn _153(a0: &monitor::Monitor, a1: monitor::SlowAsk) { let _: Vec<wire::admin::SlowCall> = <monitor::Monitor>::slow_calls(a0, a1); }
async fn _154(a0: &monitor::Monitor) { let _: monitor::NodeLoad = <monitor::Monitor>::load(a0).await; }
fn _155(a0: &monitor::Monitor) { let _: String = <monitor::Monitor>::table_metrics(a0); }
fn _156(a0: &monitor::Monitor) { let _: Option<types::Problem> = <monitor::Monitor>::slow_disk(a0); }
fn _157() { let _: &u64 = &any::<monitor::MonitorOptions>().slow_ms; }
fn _158() { let _: &Option<monitor::Collector> = &any::<monitor::MonitorOptions>().collector; }
fn _159() { let _: &u64 = &any::<monitor::MonitorOptions>().sample_one_in; }
fn _160() { has!(monitor::MonitorOptions: Clone + std::fmt::Debug); }
fn _161() { let _: &std::collections::BTreeMap<types::TableId, monitor::Rates> = &any::<monitor::NodeLoad>().rates; }
fn _162() { let _: &std::collections::BTreeMap<types::ShardId, monitor::ShardSize> = &any::<monitor::NodeLoad>().shards; }
fn _163() { has!(monitor::NodeLoad: serde::Serialize + Clone + std::fmt::Debug); }
fn _164() { has!(monitor::Notices: Default + std::fmt::Debug); }
fn _165(a0: &monitor::Notices, a1: types::ProblemCode, a2: Option<String>) { let _: () = <monitor::Notices>::set(a0, a1, a2); }
fn _166(a0: &monitor::Notices, a1: types::NodeId) { let _: Vec<types::Problem> = <monitor::Notices>::problems(a0, a1); }
fn _167() { let _: &f64 = &any::<monitor::Rates>().reads; }
fn _168() { let _: &f64 = &any::<monitor::Rates>().writes; }
fn _169() { has!(monitor::Rates: serde::Serialize + Clone + Default + std::fmt::Debug + Copy); }
fn _170() { let _: &usize = &monitor::SLOW_CALLS_MAX; }
fn _171() { let _: &u64 = &any::<monitor::ShardSize>().bytes; }
fn _172() { let _: &Option<u64> = &any::<monitor::ShardSize>().rows; }
fn _173() { has!(monitor::ShardSize: serde::Serialize + Clone + std::fmt::Debug + Copy); }
fn _174() { let _: &std::time::Duration = &any::<monitor::SlowAsk>().last; }
fn _175() { let _: &usize = &any::<monitor::SlowAsk>().limit; }
fn _176() { has!(monitor::SlowAsk: serde::Serialize + Clone + std::fmt::Debug + Copy + peers::ask::Question); }
fn _177() { if let monitor::Usage::Read = &any::<monitor::Usage>() { } }
fn _178() { if let monitor::Usage::Write = &any::<monitor::Usage>() { } }
fn _179() { if let monitor::Usage::Poll = &any::<monitor::Usage>() { } }
fn _180() { has!(monitor::Usage: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + Copy); }
fn _181() { let _: &&str = &monitor::metrics::PROBLEMS; }
fn _182() { let _: &&str = &monitor::metrics::SLOW_CALLS; }
fn _183() { let _: &&str = &monitor::metrics::SPANS_DROPPED; }
fn _184() { let _: &&str = &monitor::metrics::SPANS_SENT; }
fn _185() { let _: () = monitor::metrics::describe(); }
fn _186(a0: &[types::Problem]) { let _: () = monitor::metrics::show_problems(a0); }
fn _187() { let _: &u64 = &any::<node::ChecksumAnswer>().index; }
fn _188() { let _: &u32 = &any::<node::ChecksumAnswer>().checksum; }
fn _189() { let _: &u64 = &any::<node::ChecksumAnswer>().versions; }
fn _190() { has!(node::ChecksumAnswer: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + Copy); }
fn _191() { let _: &types::ShardId = &any::<node::ChecksumAsk>().shard; }
fn _192() { let _: &u64 = &any::<node::ChecksumAsk>().name; }
fn _193() { has!(node::ChecksumAsk: serde::Serialize + Clone + std::fmt::Debug + Copy + peers::ask::Question); }
fn _194() { has!(node::KeysAsk: serde::Serialize + Clone + std::fmt::Debug + Copy + peers::ask::Question); }
fn _195(a0: types::ShardId) { let _: node::KeysAsk = <node::KeysAsk>::of(a0); }
fn _196() { has!(node::MiddleAsk: serde::Serialize + Clone + std::fmt::Debug + Copy + peers::ask::Question); }
fn _197(a0: types::ShardId) { let _: node::MiddleAsk = <node::MiddleAsk>::of(a0); }
fn _198() { has!(node::Node: peers::ask::Answers); }
fn _199(a0: &node::Node) { let _: peers::ask::IdentityAnswer = <node::Node>::introduction(a0); }
async fn _200(a0: node::NodeOptions, a1: std::sync::Arc<dyn storage::Engine>, a2: storage::LogWriter) { let _: types::Result<std::sync::Arc<node::Node>> = <node::Node>::start(a0, a1, a2).await; }
fn _201(a0: &node::Node) { let _: &node::NodeOptions = <node::Node>::options(a0); }
fn _202(a0: &node::Node) { let _: &std::sync::Arc<membership::Member> = <node::Node>::member(a0); }
fn _203(a0: &node::Node) { let _: Option<&std::sync::Arc<security::Gatekeeper>> = <node::Node>::gatekeeper(a0); }
fn _204(a0: &node::Node) { let _: types::NodeId = <node::Node>::id(a0); }
fn _205(a0: &node::Node) { let _: &runtime::Clock = <node::Node>::clock(a0); }
fn _206(a0: &node::Node) { let _: std::sync::Arc<catalog::Directory> = <node::Node>::directory(a0); }
fn _207(a0: &node::Node) { let _: &shard::Registry = <node::Node>::replicas(a0); }
fn _208(a0: &node::Node) { let _: &std::sync::Arc<replicas::Host> = <node::Node>::host(a0); }
fn _209(a0: &node::Node) { let _: &membership::MemberClocks = <node::Node>::clocks(a0); }
fn _210(a0: &node::Node) { let _: &membership::Reach = <node::Node>::reach(a0); }
fn _211(a0: &node::Node) { let _: &replicas::Fitness = <node::Node>::fitness(a0); }
fn _212(a0: &node::Node) { let _: &replicas::Handover = <node::Node>::handover(a0); }
fn _213(a0: &node::Node) { let _: &replicas::Takeover = <node::Node>::takeover(a0); }
fn _214(a0: &node::Node) { let _: &router::Router = <node::Node>::router(a0); }
fn _215(a0: &node::Node) { let _: &router::Freshness = <node::Node>::freshness(a0); }
fn _216(a0: &node::Node) { let _: &monitor::Monitor = <node::Node>::monitor(a0); }
fn _217(a0: &node::Node) { let _: &monitor::Notices = <node::Node>::notices(a0); }
fn _218(a0: &node::Node) { let _: &views::Views = <node::Node>::views(a0); }
fn _219(a0: &node::Node) { let _: &std::sync::Arc<rules::Rules> = <node::Node>::rules(a0); }
fn _220(a0: &node::Node, a1: std::sync::Arc<dyn peers::ask::Answers>) { let _: () = <node::Node>::set_control(a0, a1); }
fn _221(a0: &node::Node) { let _: types::Result<()> = <node::Node>::is_ready(a0); }
fn _222(a0: &node::Node) { let _: _ = <node::Node>::fatal(a0); }
async fn _223(a0: &node::Node) { let _: () = <node::Node>::stop(a0).await; }
fn _224(a0: &node::Node) { let _: Option<node::ProcessorReport> = <node::Node>::processors(a0); }
fn _225(a0: &node::Node) { let _: node::NodeReport = <node::Node>::report(a0); }
fn _226() { let _: &types::NodeId = &any::<node::NodeOptions>().id; }
fn _227() { let _: &String = &any::<node::NodeOptions>().address; }
fn _228() { let _: &String = &any::<node::NodeOptions>().http_address; }
fn _229() { let _: &String = &any::<node::NodeOptions>().zone; }
fn _230() { let _: &membership::Bootstrap = &any::<node::NodeOptions>().bootstrap; }
fn _231() { let _: &raft::Timers = &any::<node::NodeOptions>().timers; }
fn _232() { let _: &raft::LogBounds = &any::<node::NodeOptions>().log; }
fn _233() { let _: &types::Limits = &any::<node::NodeOptions>().limits; }
fn _234() { let _: &std::time::Duration = &any::<node::NodeOptions>().replace_lost_after; }
fn _235() { let _: &placement::sizing::Sizes = &any::<node::NodeOptions>().sizes; }
fn _236() { let _: &views::ScrubOptions = &any::<node::NodeOptions>().scrub; }
fn _237() { let _: &Option<node::Processors> = &any::<node::NodeOptions>().processors; }
fn _238() { let _: &Option<security::SecurityOptions> = &any::<node::NodeOptions>().security; }
fn _239() { let _: &String = &any::<node::NodeOptions>().version; }
fn _240() { let _: &runtime::Clock = &any::<node::NodeOptions>().clock; }
fn _241() { has!(node::NodeOptions: Clone + std::fmt::Debug); }
fn _242() { let _: &types::NodeId = &any::<node::NodeReport>().node; }
fn _243() { let _: &types::Timestamp = &any::<node::NodeReport>().revision; }
fn _244() { let _: &Vec<types::NodeId> = &any::<node::NodeReport>().hears; }
fn _245() { let _: &Option<String> = &any::<node::NodeReport>().disk; }
fn _246() { let _: &Option<String> = &any::<node::NodeReport>().clock; }
fn _247() { let _: &Option<i64> = &any::<node::NodeReport>().clock_off_ms; }
fn _248() { let _: &Option<node::ProcessorReport> = &any::<node::NodeReport>().processors; }
fn _249() { let _: &Vec<types::Problem> = &any::<node::NodeReport>().problems; }
fn _250() { let _: &Vec<node::ShardReport> = &any::<node::NodeReport>().shards; }
fn _251() { has!(node::NodeReport: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _252() { let _: &types::ShardId = &any::<node::NoteChecksumAsk>().shard; }
fn _253() { let _: &u64 = &any::<node::NoteChecksumAsk>().name; }
fn _254() { has!(node::NoteChecksumAsk: serde::Serialize + Clone + std::fmt::Debug + Copy + peers::ask::Question); }
fn _255() { has!(node::PeerService: Clone + wire::proto::internal::peer_server::Peer); }
fn _256(a0: std::sync::Arc<node::Node>) { let _: wire::proto::internal::peer_server::PeerServer<node::PeerService> = <node::PeerService>::server(a0); }
fn _257() { let _: &u32 = &any::<node::ProcessorReport>().threads; }
fn _258() { let _: &node::ProcessorTime = &any::<node::ProcessorReport>().time; }
fn _259() { has!(node::ProcessorReport: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + Copy); }
fn _260() { let _: &u32 = &any::<node::ProcessorTime>().cores; }
fn _261() { let _: &u64 = &any::<node::ProcessorTime>().used_ms; }
fn _262() { let _: &u64 = &any::<node::ProcessorTime>().idle_ms; }
fn _263() { let _: &u64 = &any::<node::ProcessorTime>().all_ms; }
fn _264() { has!(node::ProcessorTime: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + Default + std::fmt::Debug + Copy); }
fn _265() { let _: &u32 = &any::<node::Processors>().threads; }
fn _266() { let _: &_ = &any::<node::Processors>().read; }
fn _267() { has!(node::Processors: Clone + std::fmt::Debug + Copy); }
fn _268() { has!(node::ReportAsk: serde::Serialize + Clone + std::fmt::Debug + Copy + peers::ask::Question); }
fn _269() { let _: &types::ShardId = &any::<node::ShardReport>().shard; }
fn _270() { let _: &types::ReplicaId = &any::<node::ShardReport>().replica; }
fn _271() { let _: &String = &any::<node::ShardReport>().part; }
fn _272() { let _: &Option<types::NodeId> = &any::<node::ShardReport>().leader; }
fn _273() { let _: &u64 = &any::<node::ShardReport>().term; }
fn _274() { let _: &u64 = &any::<node::ShardReport>().last_log; }
fn _275() { let _: &u64 = &any::<node::ShardReport>().applied; }
fn _276() { let _: &Vec<types::ReplicaId> = &any::<node::ShardReport>().voters; }
fn _277() { let _: &Vec<types::ReplicaId> = &any::<node::ShardReport>().learners; }
fn _278() { let _: &bool = &any::<node::ShardReport>().joint; }
fn _279() { let _: &u64 = &any::<node::ShardReport>().requests; }
fn _280() { let _: &u64 = &any::<node::ShardReport>().written; }
fn _281() { let _: &u64 = &any::<node::ShardReport>().bytes; }
fn _282() { let _: &types::Epoch = &any::<node::ShardReport>().epoch; }
fn _283() { let _: &bool = &any::<node::ShardReport>().members_applied; }
fn _284() { let _: &u64 = &any::<node::ShardReport>().ahead_ms; }
fn _285() { let _: &Vec<types::NodeId> = &any::<node::ShardReport>().needing_snapshots; }
fn _286() { let _: &Option<String> = &any::<node::ShardReport>().failure; }
fn _287() { has!(node::ShardReport: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _288(a0: &node::ShardReport, a1: &types::ShardDescriptor) { let _: bool = <node::ShardReport>::is_settled(a0, a1); }
fn _289() { has!(ops::Checks: Clone + Default); }
fn _290() { let _: ops::Checks = <ops::Checks>::new(); }
fn _291(a0: &ops::Checks, a1: &'static str, a2: impl std::ops::Fn() -> Result<(), String> + Send + Sync + 'static) { let _: () = <ops::Checks>::set(a0, a1, a2); }
fn _292(a0: &ops::Checks, a1: &'static str, a2: impl std::convert::Into<String>) { let _: () = <ops::Checks>::fail(a0, a1, a2); }
fn _293(a0: &ops::Checks) { let _: Vec<ops::Finding> = <ops::Checks>::run(a0); }
fn _294(a0: &ops::Checks) { let _: bool = <ops::Checks>::pass(a0); }
fn _295() { let _: &String = &any::<ops::Endpoints>().title; }
fn _296() { let _: &ops::Recorder = &any::<ops::Endpoints>().recorder; }
fn _297() { let _: &ops::Checks = &any::<ops::Endpoints>().live; }
fn _298() { let _: &ops::Checks = &any::<ops::Endpoints>().ready; }
fn _299() { let _: &Option<std::sync::Arc<security::Certificates>> = &any::<ops::Endpoints>().certificates; }
fn _300() { let _: &Vec<String> = &any::<ops::Endpoints>().hosts; }
fn _301() { has!(ops::Endpoints: Clone); }
fn _302() { let _: &&'static str = &any::<ops::Finding>().name; }
fn _303() { let _: &Option<String> = &any::<ops::Finding>().problem; }
fn _304() { has!(ops::Finding: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _305(a1: ops::Endpoints) { let _: std::io::Result<ops::Http> = <ops::Http>::serve(any(), a1); }
fn _306(a0: &ops::Http, a1: &std::sync::Arc<security::Gatekeeper>, a2: &std::sync::Arc<control::Control>) { let _: () = <ops::Http>::identify_with(a0, a1, a2); }
fn _307(a0: &ops::Http) { let _: () = <ops::Http>::mount(a0, any()); }
fn _308(a0: &ops::Http) { let _: std::net::SocketAddr = <ops::Http>::address(a0); }
async fn _309(a0: ops::Http) { let _: () = <ops::Http>::close(a0).await; }
fn _310() { let _: &u32 = &any::<ops::ProcessorTime>().cores; }
fn _311() { let _: &u64 = &any::<ops::ProcessorTime>().used_ms; }
fn _312() { let _: &u64 = &any::<ops::ProcessorTime>().idle_ms; }
fn _313() { let _: &u64 = &any::<ops::ProcessorTime>().all_ms; }
fn _314() { has!(ops::ProcessorTime: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + Copy); }
fn _315() { has!(ops::Recorder: Clone); }
fn _316() { let _: ops::Recorder = <ops::Recorder>::install(); }
fn _317(a0: &ops::Recorder, a1: impl std::ops::Fn() -> String + Send + Sync + 'static) { let _: () = <ops::Recorder>::append(a0, a1); }
fn _318(a0: &ops::Recorder) { let _: String = <ops::Recorder>::render(a0); }
async fn _319(a0: ops::Recorder) { let _: () = <ops::Recorder>::fold_samples(a0).await; }
fn _320(a0: impl std::ops::FnOnce()) { let _: () = ops::declare(a0); }
fn _321() { if let ops::logs::Format::Text = &any::<ops::logs::Format>() { } }
fn _322() { if let ops::logs::Format::Json = &any::<ops::logs::Format>() { } }
fn _323() { has!(ops::logs::Format: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + Copy); }
fn _324(a0: &str) { let _: Result<(), String> = ops::logs::check(a0); }
fn _325(a0: &str, a1: ops::logs::Format) { let _: Result<(), String> = ops::logs::install(a0, a1); }
fn _326() { let _: () = ops::metrics::describe(); }
fn _327() { let _: Option<ops::ProcessorTime> = ops::processor_time(); }
fn _328() { let _: &usize = &peers::MESSAGE_BYTES_MAX; }
fn _329() { let _: &std::sync::Arc<peers::Peers> = &any::<peers::PeerTransport>().0; }
fn _330() { has!(peers::PeerTransport: raft::Transport); }
async fn _331<Q>(a0: &peers::Peers, a1: types::NodeId, a2: &Q) where Q: peers::ask::Question { let _: types::Result<Q::Answer> = <peers::Peers>::ask::<Q>(a0, a1, a2).await; }
async fn _332<Q>(a0: &peers::Peers, a1: types::NodeId, a2: &Q, a3: std::time::Duration) where Q: peers::ask::Question { let _: types::Result<Q::Answer> = <peers::Peers>::ask_for::<Q>(a0, a1, a2, a3).await; }
async fn _333<A>(a0: &peers::Peers, a1: types::NodeId, a2: &str, a3: bytes::Bytes, a4: std::time::Duration) where A: serde::de::DeserializeOwned { let _: types::Result<A> = <peers::Peers>::ask_encoded::<A>(a0, a1, a2, a3, a4).await; }
async fn _334<Q>(a0: &peers::Peers, a1: types::NodeId, a2: &Q, a3: std::time::Duration) where Q: peers::ask::Question { let _: types::Result<Q::Answer> = <peers::Peers>::ask_often::<Q>(a0, a1, a2, a3).await; }
async fn _335(a0: &peers::Peers, a1: &str, a2: std::time::Duration) { let _: types::Result<peers::ask::IdentityAnswer> = <peers::Peers>::who_is_at(a0, a1, a2).await; }
async fn _336(a0: &peers::Peers, a1: &str, a2: peers::To, a3: &str, a4: bytes::Bytes, a5: std::time::Duration) { let _: types::Result<bytes::Bytes> = <peers::Peers>::ask_at(a0, a1, a2, a3, a4, a5).await; }
async fn _337(a0: &peers::Peers, a1: &str, a2: peers::To, a3: &str, a4: bytes::Bytes, a5: std::time::Duration) { let _: types::Result<(bytes::Bytes, Option<u64>)> = <peers::Peers>::ask_dated(a0, a1, a2, a3, a4, a5).await; }
fn _338(a0: types::NodeId, a1: &str, a2: wire::Credentials, a3: runtime::Clock) { let _: std::sync::Arc<peers::Peers> = <peers::Peers>::new(a0, a1, a2, a3, any()); }
fn _339(a0: &peers::Peers) { let _: types::NodeId = <peers::Peers>::me(a0); }
fn _340(a0: &peers::Peers) { let _: &str = <peers::Peers>::own_address(a0); }
fn _341(a0: &peers::Peers, a1: std::sync::Weak<dyn peers::ask::Answers>) { let _: () = <peers::Peers>::set_own_answers(a0, a1); }
fn _342(a0: &peers::Peers, a1: types::ClusterId) { let _: () = <peers::Peers>::set_cluster(a0, a1); }
fn _343(a0: &peers::Peers) { let _: Option<types::ClusterId> = <peers::Peers>::cluster(a0); }
fn _344(a0: &peers::Peers, a1: types::NodeId, a2: &str) { let _: () = <peers::Peers>::set_address(a0, a1, a2); }
fn _345(a0: &peers::Peers, a1: types::NodeId, a2: &str) { let _: () = <peers::Peers>::see(a0, a1, a2); }
fn _346(a0: &peers::Peers, a1: types::NodeId, a2: &str) { let _: () = <peers::Peers>::miss(a0, a1, a2); }
fn _347(a0: &peers::Peers, a1: types::NodeId) { let _: Option<String> = <peers::Peers>::address(a0, a1); }
fn _348(a0: &peers::Peers) { let _: Vec<String> = <peers::Peers>::addresses(a0); }
fn _349(a0: &peers::Peers) { let _: Vec<types::NodeId> = <peers::Peers>::known(a0); }
fn _350(a0: &peers::Peers, a1: types::NodeId) { let _: bool = <peers::Peers>::is_alive(a0, a1); }
fn _351(a0: &peers::Peers, a1: peers::Sign) { let _: () = <peers::Peers>::tell(a0, a1); }
fn _352(a0: &peers::Peers, a1: types::NodeId, a2: tokio::time::Instant) { let _: () = <peers::Peers>::silence(a0, a1, a2); }
fn _353(a0: &peers::Peers) { let _: () = <peers::Peers>::close(a0); }
fn _354() { if let peers::Sign::LinkBroke(f0, ..) = &any::<peers::Sign>() { let _: &types::NodeId = f0; } }
fn _355() { if let peers::Sign::StartedAgain(f0, ..) = &any::<peers::Sign>() { let _: &types::NodeId = f0; } }
fn _356() { has!(peers::Sign: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + Copy); }
fn _357() { if let peers::To::Anyone = &any::<peers::To>() { } }
fn _358() { if let peers::To::Member = &any::<peers::To>() { } }
fn _359() { if let peers::To::Node(f0, ..) = &any::<peers::To>() { let _: &types::NodeId = f0; } }
fn _360() { has!(peers::To: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + Copy); }
fn _361() { let _: &std::time::Duration = &peers::ask::ASK_TIMEOUT; }
fn _362<'a, This>(a0: &'a This, a1: &'a str, a2: bytes::Bytes) where This: peers::ask::Answers { let _: _ = <This as peers::ask::Answers>::answer(a0, a1, a2); }
fn _363() { let _: &types::NodeId = &any::<peers::ask::IdentityAnswer>().node; }
fn _364() { let _: &Option<types::ClusterId> = &any::<peers::ask::IdentityAnswer>().cluster; }
fn _365() { let _: &types::Incarnation = &any::<peers::ask::IdentityAnswer>().incarnation; }
fn _366() { let _: &String = &any::<peers::ask::IdentityAnswer>().address; }
fn _367() { let _: &Vec<String> = &any::<peers::ask::IdentityAnswer>().others; }
fn _368() { let _: &Option<u64> = &any::<peers::ask::IdentityAnswer>().machine_ms; }
fn _369() { let _: &Option<u64> = &any::<peers::ask::IdentityAnswer>().wall_ms; }
fn _370() { has!(peers::ask::IdentityAnswer: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _371() { let _: &types::ClusterId = &any::<peers::ask::Introduction>().cluster; }
fn _372() { let _: &types::NodeId = &any::<peers::ask::Introduction>().node; }
fn _373() { let _: &String = &any::<peers::ask::Introduction>().address; }
fn _374() { has!(peers::ask::Introduction: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + peers::ask::Question); }
fn _375() { if let peers::ask::JoinAnswer::Empty { node: f0, .. } = &any::<peers::ask::JoinAnswer>() { let _: &types::NodeId = f0; } }
fn _376() { if let peers::ask::JoinAnswer::Member { cluster: f0, system: f1, nodes: f2, level: f3, .. } = &any::<peers::ask::JoinAnswer>() { let _: &types::ClusterId = f0; let _: &Box<types::ShardDescriptor> = f1; let _: &Vec<catalog::NodeRow> = f2; let _: &types::Level = f3; } }
fn _377() { has!(peers::ask::JoinAnswer: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _378() { let _: &Option<types::ClusterId> = &any::<peers::ask::JoinAsk>().cluster; }
fn _379() { let _: &catalog::NodeRow = &any::<peers::ask::JoinAsk>().row; }
fn _380() { let _: &bool = &any::<peers::ask::JoinAsk>().passed_on; }
fn _381() { let _: &types::Level = &any::<peers::ask::JoinAsk>().level; }
fn _382() { has!(peers::ask::JoinAsk: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + peers::ask::Question); }
fn _383<This>() where This: peers::ask::Question { let _: &&'static str = &<This as peers::ask::Question>::KIND; }
fn _384<This>() where This: peers::ask::Question { let _: std::marker::PhantomData<<This as peers::ask::Question>::Answer>; }
fn _385() { let _: &types::ShardId = &any::<peers::ask::ShardAsk>().shard; }
fn _386() { has!(peers::ask::ShardAsk: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + Copy); }
fn _387<T>(a0: &[u8]) where T: serde::de::DeserializeOwned { let _: types::Result<T> = peers::ask::decode::<T>(a0); }
fn _388<T>(a0: &T) where T: serde::Serialize { let _: bytes::Bytes = peers::ask::encode::<T>(a0); }
fn _389(a0: &str) { let _: bool = peers::ask::open_to_strangers(a0); }
fn _390<Q>(a0: types::Result<Q::Answer>) where Q: peers::ask::Question { let _: types::Result<bytes::Bytes> = peers::ask::reply::<Q>(a0); }
fn _391(a0: &str) { let _: types::Result<tonic::transport::Endpoint> = peers::endpoint(a0); }
fn _392() { let _: &&str = &peers::metrics::FLUSH_FRAMES; }
fn _393() { let _: &&str = &peers::metrics::FRAMES_REFUSED; }
fn _394() { let _: &&str = &peers::metrics::FRAMES_SENT; }
fn _395() { let _: &&str = &peers::metrics::LINKS_BROKEN; }
fn _396() { let _: &&str = &peers::metrics::SNAPSHOTS_RECEIVED; }
fn _397() { let _: &&str = &peers::metrics::SNAPSHOT_BYTES_SENT; }
fn _398() { let _: () = peers::metrics::describe(); }
async fn _399(a0: &mut tonic::Streaming<wire::proto::internal::SnapshotChunk>) { let _: Result<wire::proto::internal::SnapshotHeader, tonic::Status> = peers::receive_header(a0).await; }
async fn _400(a0: &std::path::Path, a1: types::ShardId, a2: tonic::Streaming<wire::proto::internal::SnapshotChunk>) { let _: Result<raft::Staged, tonic::Status> = peers::stage(a0, a1, a2).await; }
fn _401() { let _: &u32 = &placement::CAPACITY_MAX; }
fn _402() { let _: &types::NodeId = &any::<placement::Candidate>().node; }
fn _403() { let _: &String = &any::<placement::Candidate>().zone; }
fn _404() { let _: &u32 = &any::<placement::Candidate>().capacity; }
fn _405() { let _: &u32 = &any::<placement::Candidate>().load; }
fn _406() { let _: &u32 = &any::<placement::Candidate>().leaders; }
fn _407() { has!(placement::Candidate: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _408() { let _: &f64 = &placement::EPSILON; }
fn _409() { let _: &usize = &any::<placement::balance::Bounds>().moves_max; }
fn _410() { let _: &usize = &any::<placement::balance::Bounds>().moves_per_node_max; }
fn _411() { let _: &usize = &any::<placement::balance::Bounds>().transfers_max; }
fn _412() { let _: &f64 = &any::<placement::balance::Bounds>().tolerance; }
fn _413() { let _: &f64 = &any::<placement::balance::Bounds>().load_tolerance; }
fn _414() { let _: &u64 = &any::<placement::balance::Bounds>().load_min; }
fn _415() { has!(placement::balance::Bounds: Clone + std::cmp::PartialEq + Default + std::fmt::Debug + Copy); }
fn _416() { let _: &Vec<placement::balance::NodeEntry> = &any::<placement::balance::Inventory>().nodes; }
fn _417() { let _: &Vec<placement::balance::ShardEntry> = &any::<placement::balance::Inventory>().shards; }
fn _418() { has!(placement::balance::Inventory: Clone + std::cmp::Eq + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _419() { let _: &types::ReplicaId = &any::<placement::balance::Moving>().replica; }
fn _420() { let _: &types::NodeId = &any::<placement::balance::Moving>().to; }
fn _421() { has!(placement::balance::Moving: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + Copy); }
fn _422() { let _: &types::NodeId = &any::<placement::balance::NodeEntry>().node; }
fn _423() { let _: &String = &any::<placement::balance::NodeEntry>().zone; }
fn _424() { let _: &u32 = &any::<placement::balance::NodeEntry>().capacity; }
fn _425() { let _: &placement::balance::NodeState = &any::<placement::balance::NodeEntry>().standing; }
fn _426() { let _: &bool = &any::<placement::balance::NodeEntry>().reachable; }
fn _427() { let _: &bool = &any::<placement::balance::NodeEntry>().leaves; }
fn _428() { let _: &bool = &any::<placement::balance::NodeEntry>().spare; }
fn _429() { let _: &Option<placement::balance::Processors> = &any::<placement::balance::NodeEntry>().processors; }
fn _430() { has!(placement::balance::NodeEntry: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _431() { let _: &types::NodeId = &any::<placement::balance::NodeParts>().node; }
fn _432() { let _: &placement::balance::ShareOf = &any::<placement::balance::NodeParts>().replicas; }
fn _433() { let _: &placement::balance::ShareOf = &any::<placement::balance::NodeParts>().leaders; }
fn _434() { let _: &placement::balance::ShareOf = &any::<placement::balance::NodeParts>().load; }
fn _435() { has!(placement::balance::NodeParts: Clone + std::cmp::PartialEq + std::fmt::Debug + Copy); }
fn _436() { if let placement::balance::NodeState::Serving = &any::<placement::balance::NodeState>() { } }
fn _437() { if let placement::balance::NodeState::Draining = &any::<placement::balance::NodeState>() { } }
fn _438() { if let placement::balance::NodeState::Lost = &any::<placement::balance::NodeState>() { } }
fn _439() { has!(placement::balance::NodeState: Clone + std::cmp::Eq + std::cmp::Ord + std::cmp::PartialEq + std::cmp::PartialOrd + std::fmt::Debug + Copy); }
fn _440() { let _: &Vec<placement::balance::Step> = &any::<placement::balance::Plan>().steps; }
fn _441() { let _: &Vec<String> = &any::<placement::balance::Plan>().stuck; }
fn _442() { let _: &bool = &any::<placement::balance::Plan>().settled; }
fn _443() { let _: &Vec<placement::balance::NodeParts> = &any::<placement::balance::Plan>().nodes; }
fn _444() { has!(placement::balance::Plan: Clone + std::cmp::PartialEq + std::fmt::Debug); }
fn _445(a0: &placement::balance::Plan, a1: impl std::ops::Fn(&placement::balance::NodeParts) -> placement::balance::ShareOf) { let _: Option<(placement::balance::NodeParts, placement::balance::NodeParts)> = <placement::balance::Plan>::extremes(a0, a1); }
fn _446() { let _: &u64 = &any::<placement::balance::Processors>().usable; }
fn _447() { let _: &u64 = &any::<placement::balance::Processors>().used; }
fn _448() { let _: &u64 = &any::<placement::balance::Processors>().idle; }
fn _449() { has!(placement::balance::Processors: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + Copy); }
fn _450() { let _: &types::ReplicaId = &any::<placement::balance::ReplicaEntry>().replica; }
fn _451() { let _: &types::NodeId = &any::<placement::balance::ReplicaEntry>().node; }
fn _452() { let _: &bool = &any::<placement::balance::ReplicaEntry>().voter; }
fn _453() { let _: &bool = &any::<placement::balance::ReplicaEntry>().reader; }
fn _454() { has!(placement::balance::ReplicaEntry: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + Copy); }
fn _455() { let _: &types::ShardId = &any::<placement::balance::ShardEntry>().shard; }
fn _456() { let _: &types::TableId = &any::<placement::balance::ShardEntry>().table; }
fn _457() { let _: &Vec<placement::balance::ReplicaEntry> = &any::<placement::balance::ShardEntry>().replicas; }
fn _458() { let _: &usize = &any::<placement::balance::ShardEntry>().desired; }
fn _459() { let _: &usize = &any::<placement::balance::ShardEntry>().desired_readers; }
fn _460() { let _: &Option<String> = &any::<placement::balance::ShardEntry>().reader_zone; }
fn _461() { let _: &usize = &any::<placement::balance::ShardEntry>().least; }
fn _462() { let _: &Option<types::NodeId> = &any::<placement::balance::ShardEntry>().leader; }
fn _463() { let _: &Option<types::ShardId> = &any::<placement::balance::ShardEntry>().carrier; }
fn _464() { let _: &u64 = &any::<placement::balance::ShardEntry>().bytes; }
fn _465() { let _: &u64 = &any::<placement::balance::ShardEntry>().load; }
fn _466() { let _: &bool = &any::<placement::balance::ShardEntry>().busy; }
fn _467() { let _: &Option<placement::balance::Moving> = &any::<placement::balance::ShardEntry>().moving; }
fn _468() { has!(placement::balance::ShardEntry: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _469(a0: &placement::balance::ShardEntry) { let _: bool = <placement::balance::ShardEntry>::is_busy(a0); }
fn _470() { let _: &u64 = &any::<placement::balance::ShareOf>().count; }
fn _471() { let _: &f64 = &any::<placement::balance::ShareOf>().fair; }
fn _472() { has!(placement::balance::ShareOf: Clone + std::cmp::PartialEq + std::fmt::Debug + Copy); }
fn _473(a0: &placement::balance::ShareOf) { let _: f64 = <placement::balance::ShareOf>::ratio(a0); }
fn _474() { if let placement::balance::Step::Move { shard: f0, replica: f1, to: f2, why: f3, .. } = &any::<placement::balance::Step>() { let _: &types::ShardId = f0; let _: &types::ReplicaId = f1; let _: &types::NodeId = f2; let _: &placement::balance::Why = f3; } }
fn _475() { if let placement::balance::Step::Add { shard: f0, to: f1, voter: f2, why: f3, .. } = &any::<placement::balance::Step>() { let _: &types::ShardId = f0; let _: &types::NodeId = f1; let _: &bool = f2; let _: &placement::balance::Why = f3; } }
fn _476() { if let placement::balance::Step::Remove { shard: f0, replica: f1, why: f2, .. } = &any::<placement::balance::Step>() { let _: &types::ShardId = f0; let _: &types::ReplicaId = f1; let _: &placement::balance::Why = f2; } }
fn _477() { if let placement::balance::Step::Transfer { shard: f0, to: f1, why: f2, .. } = &any::<placement::balance::Step>() { let _: &types::ShardId = f0; let _: &types::NodeId = f1; let _: &placement::balance::Why = f2; } }
fn _478() { has!(placement::balance::Step: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + std::fmt::Display + Copy); }
fn _479(a0: &placement::balance::Step) { let _: types::ShardId = <placement::balance::Step>::shard(a0); }
fn _480() { let _: &u64 = &placement::balance::WORTH_SPLITTING; }
fn _481() { if let placement::balance::Why::NodeLost = &any::<placement::balance::Why>() { } }
fn _482() { if let placement::balance::Why::NodeDrains = &any::<placement::balance::Why>() { } }
fn _483() { if let placement::balance::Why::CopiesMissing = &any::<placement::balance::Why>() { } }
fn _484() { if let placement::balance::Why::CopiesSurplus = &any::<placement::balance::Why>() { } }
fn _485() { if let placement::balance::Why::ReadersMissing = &any::<placement::balance::Why>() { } }
fn _486() { if let placement::balance::Why::ReadersSurplus = &any::<placement::balance::Why>() { } }
fn _487() { if let placement::balance::Why::ZonesUneven = &any::<placement::balance::Why>() { } }
fn _488() { if let placement::balance::Why::ReplicasUneven = &any::<placement::balance::Why>() { } }
fn _489() { if let placement::balance::Why::LeadersUneven = &any::<placement::balance::Why>() { } }
fn _490() { if let placement::balance::Why::LoadUneven = &any::<placement::balance::Why>() { } }
fn _491() { has!(placement::balance::Why: Clone + std::cmp::Eq + std::cmp::Ord + std::cmp::PartialEq + std::cmp::PartialOrd + std::fmt::Debug + std::fmt::Display + Copy); }
fn _492() { let _: &u64 = &any::<placement::balance::Work>().weight; }
fn _493() { let _: &bool = &any::<placement::balance::Work>().is_too_much; }
fn _494() { has!(placement::balance::Work: Clone + std::cmp::Eq + std::cmp::PartialEq + Default + std::fmt::Debug + Copy); }
fn _495(a0: &placement::balance::Inventory, a1: &placement::balance::Bounds) { let _: placement::balance::Plan = placement::balance::plan(a0, a1); }
fn _496(a0: &placement::balance::Inventory) { let _: std::collections::HashMap<types::ShardId, placement::balance::Work> = placement::balance::work(a0); }
fn _497() { let _: &placement::carriers::Group = &any::<placement::carriers::Carrier>().group; }
fn _498() { let _: &bool = &any::<placement::carriers::Carrier>().is_changing; }
fn _499() { let _: &bool = &any::<placement::carriers::Carrier>().needs_snapshot; }
fn _500() { has!(placement::carriers::Carrier: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _501() { let _: &types::ShardId = &any::<placement::carriers::Group>().id; }
fn _502() { let _: &placement::carriers::Members = &any::<placement::carriers::Group>().members; }
fn _503() { let _: &Option<types::NodeId> = &any::<placement::carriers::Group>().leader; }
fn _504() { let _: &bool = &any::<placement::carriers::Group>().is_steady; }
fn _505() { let _: &bool = &any::<placement::carriers::Group>().is_hot; }
fn _506() { has!(placement::carriers::Group: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _507() { let _: &Vec<placement::carriers::Step> = &any::<placement::carriers::Plan>().steps; }
fn _508() { let _: &bool = &any::<placement::carriers::Plan>().waits; }
fn _509() { has!(placement::carriers::Plan: Clone + std::cmp::Eq + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _510() { has!(placement::carriers::Planner: Default + std::fmt::Debug); }
fn _511(a0: &mut placement::carriers::Planner, a1: &[placement::carriers::Shard], a2: &[placement::carriers::Carrier], a3: &placement::sizing::Sizes, a4: std::time::Duration) { let _: placement::carriers::Plan = <placement::carriers::Planner>::plan(a0, a1, a2, a3, a4); }
fn _512() { let _: &placement::carriers::Group = &any::<placement::carriers::Shard>().group; }
fn _513() { let _: &Option<types::ShardId> = &any::<placement::carriers::Shard>().carrier; }
fn _514() { let _: &types::Epoch = &any::<placement::carriers::Shard>().epoch; }
fn _515() { let _: &bool = &any::<placement::carriers::Shard>().has_left; }
fn _516() { let _: &u64 = &any::<placement::carriers::Shard>().bytes; }
fn _517() { let _: &u64 = &any::<placement::carriers::Shard>().load; }
fn _518() { has!(placement::carriers::Shard: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _519() { if let placement::carriers::Step::Create(f0, f1, ..) = &any::<placement::carriers::Step>() { let _: &types::ShardId = f0; let _: &types::NodeId = f1; } }
fn _520() { if let placement::carriers::Step::Join(f0, f1, ..) = &any::<placement::carriers::Step>() { let _: &types::ShardId = f0; let _: &Vec<types::ShardId> = f1; } }
fn _521() { if let placement::carriers::Step::Leave(f0, ..) = &any::<placement::carriers::Step>() { let _: &Vec<types::ShardId> = f0; } }
fn _522() { if let placement::carriers::Step::Transfer(f0, f1, ..) = &any::<placement::carriers::Step>() { let _: &types::ShardId = f0; let _: &types::NodeId = f1; } }
fn _523() { if let placement::carriers::Step::Remove(f0, ..) = &any::<placement::carriers::Step>() { let _: &types::ShardId = f0; } }
fn _524() { has!(placement::carriers::Step: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _525(a0: &[placement::Candidate], a1: &[types::ShardId], a2: usize, a3: f64) { let _: types::Result<Vec<Vec<types::NodeId>>> = placement::place(a0, a1, a2, a3); }
fn _526(a0: &[placement::Candidate], a1: &[(types::ShardId, Vec<types::NodeId>)], a2: usize, a3: Option<&str>) { let _: types::Result<Vec<Vec<types::NodeId>>> = placement::place_readers(a0, a1, a2, a3); }
fn _527() { has!(placement::sizing::HotFor: Clone + std::cmp::Eq + std::cmp::PartialEq + Default + std::fmt::Debug + Copy); }
fn _528(a0: &mut placement::sizing::HotFor, a1: u64, a2: placement::balance::Work, a3: &placement::sizing::Sizes) { let _: () = <placement::sizing::HotFor>::observe(a0, a1, a2, a3); }
fn _529(a0: &placement::sizing::HotFor, a1: &placement::sizing::Sizes) { let _: bool = <placement::sizing::HotFor>::is_due(a0, a1); }
fn _530(a0: &mut placement::sizing::HotFor) { let _: () = <placement::sizing::HotFor>::reset(a0); }
fn _531() { has!(placement::sizing::KeySample: Clone + Default + std::fmt::Debug); }
fn _532(a0: &mut placement::sizing::KeySample, a1: &[u8], a2: u64) { let _: () = <placement::sizing::KeySample>::record(a0, a1, a2); }
fn _533(a0: &mut placement::sizing::KeySample) { let _: Vec<(bytes::Bytes, u64)> = <placement::sizing::KeySample>::take(a0); }
fn _534() { let _: &u64 = &any::<placement::sizing::Neighbours>().bytes; }
fn _535() { let _: &u64 = &any::<placement::sizing::Neighbours>().load; }
fn _536() { let _: &u64 = &any::<placement::sizing::Neighbours>().weight; }
fn _537() { let _: &std::time::Duration = &any::<placement::sizing::Neighbours>().small_for; }
fn _538() { let _: &bool = &any::<placement::sizing::Neighbours>().unasked; }
fn _539() { has!(placement::sizing::Neighbours: Clone + std::fmt::Debug + Copy); }
fn _540(a0: &placement::sizing::Neighbours, a1: &placement::sizing::Sizes) { let _: bool = <placement::sizing::Neighbours>::are_small(a0, a1); }
fn _541<'a>() { let _: &&'a [u8] = &any::<placement::sizing::Observed<'a>>().start; }
fn _542<'a>() { let _: &&'a [u8] = &any::<placement::sizing::Observed<'a>>().end; }
fn _543<'a>() { let _: &u64 = &any::<placement::sizing::Observed<'a>>().bytes; }
fn _544<'a>() { let _: &placement::sizing::HotFor = &any::<placement::sizing::Observed<'a>>().hot_for; }
fn _545<'a>() { let _: &&'a [(bytes::Bytes, u64)] = &any::<placement::sizing::Observed<'a>>().sample; }
fn _546() { let _: &usize = &placement::sizing::SAMPLE_MAX; }
fn _547() { let _: &u64 = &placement::sizing::SAMPLE_MIN; }
fn _548() { let _: &u64 = &placement::sizing::SIDE_PERCENT_MAX; }
fn _549() { let _: &u64 = &any::<placement::sizing::Sizes>().split_bytes; }
fn _550() { let _: &u64 = &any::<placement::sizing::Sizes>().split_load; }
fn _551() { let _: &bool = &any::<placement::sizing::Sizes>().split_for_work; }
fn _552() { let _: &u32 = &any::<placement::sizing::Sizes>().split_observations; }
fn _553() { let _: &std::time::Duration = &any::<placement::sizing::Sizes>().merge_after; }
fn _554() { let _: &Option<std::time::Duration> = &any::<placement::sizing::Sizes>().gather_after; }
fn _555() { has!(placement::sizing::Sizes: Clone + std::cmp::Eq + std::cmp::PartialEq + Default + std::fmt::Debug + Copy); }
fn _556(a0: &placement::sizing::Sizes, a1: u64, a2: placement::balance::Work) { let _: bool = <placement::sizing::Sizes>::are_exceeded(a0, a1, a2); }
fn _557() { if let placement::sizing::Split::Keep = &any::<placement::sizing::Split>() { } }
fn _558() { if let placement::sizing::Split::ForBytes = &any::<placement::sizing::Split>() { } }
fn _559() { if let placement::sizing::Split::ForLoad { at: f0, left_percent: f1, .. } = &any::<placement::sizing::Split>() { let _: &bytes::Bytes = f0; let _: &u64 = f1; } }
fn _560() { if let placement::sizing::Split::OneHotKey { key: f0, percent: f1, .. } = &any::<placement::sizing::Split>() { let _: &bytes::Bytes = f0; let _: &u64 = f1; } }
fn _561() { has!(placement::sizing::Split: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _562(a0: &placement::sizing::Neighbours, a1: &placement::sizing::Sizes) { let _: bool = placement::sizing::merge_wanted(a0, a1); }
fn _563(a0: &placement::sizing::Observed<'_>, a1: &keyspace::Layout, a2: &placement::sizing::Sizes) { let _: placement::sizing::Split = placement::sizing::split_wanted(a0, a1, a2); }
fn _564() { let _: &String = &any::<projection::Aggregate>().name; }
fn _565() { let _: &projection::Function = &any::<projection::Aggregate>().function; }
fn _566() { has!(projection::Aggregate: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _567() { if let projection::BadDocuments::Skip = &any::<projection::BadDocuments>() { } }
fn _568() { if let projection::BadDocuments::Stop = &any::<projection::BadDocuments>() { } }
fn _569() { has!(projection::BadDocuments: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + Default + std::fmt::Debug + Copy); }
fn _570() { let _: &u64 = &any::<projection::Census>().documents; }
fn _571() { let _: &u64 = &any::<projection::Census>().belonging; }
fn _572() { let _: &std::collections::BTreeMap<String, (u64, Vec<u8>)> = &any::<projection::Census>().unfit; }
fn _573() { let _: &u64 = &any::<projection::Census>().outdated; }
fn _574() { let _: &std::collections::BTreeSet<String> = &any::<projection::Census>().lacking; }
fn _575() { let _: &std::collections::BTreeSet<String> = &any::<projection::Census>().names; }
fn _576() { has!(projection::Census: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _577(a0: &mut projection::Census, a1: projection::Census) { let _: () = <projection::Census>::add(a0, a1); }
fn _578(a0: &projection::Census, a1: &str) { let _: Option<&str> = <projection::Census>::nearest(a0, a1); }
fn _579() { let _: &usize = &projection::DEFINITION_BYTES_MAX; }
fn _580() { let _: &String = &any::<projection::Definition>().name; }
fn _581() { let _: &projection::Kind = &any::<projection::Definition>().kind; }
fn _582() { let _: &u32 = &any::<projection::Definition>().shards; }
fn _583() { let _: &projection::BadDocuments = &any::<projection::Definition>().on_bad_document; }
fn _584() { let _: &Vec<projection::Source> = &any::<projection::Definition>().sources; }
fn _585() { let _: &_ = &any::<projection::Definition>().aggregates; }
fn _586() { has!(projection::Definition: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _587(a0: &projection::Definition, a1: &[&projection::Census]) { let _: types::Result<Vec<(usize, String, Option<String>)>> = <projection::Definition>::lacking(a0, a1); }
fn _588(a0: &str) { let _: types::Result<projection::Definition> = <projection::Definition>::parse(a0); }
fn _589(a0: &projection::Definition, a1: types::Edition) { let _: types::Result<()> = <projection::Definition>::check_functions(a0, a1); }
fn _590(a0: &projection::Definition) { let _: String = <projection::Definition>::to_json(a0); }
fn _591(a0: &projection::Definition) { let _: Vec<&str> = <projection::Definition>::source_tables(a0); }
fn _592(a0: &projection::Definition) { let _: &str = <projection::Definition>::label(a0); }
fn _593(a0: &projection::Definition) { let _: types::Result<Vec<projection::Aggregate>> = <projection::Definition>::functions(a0); }
fn _594() { let _: &bytes::Bytes = &any::<projection::Effect>().tag; }
fn _595() { let _: &projection::RowChange = &any::<projection::Effect>().change; }
fn _596() { has!(projection::Effect: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _597(a0: &projection::Effect) { let _: bytes::Bytes = <projection::Effect>::encode(a0); }
fn _598(a0: bytes::Bytes) { let _: types::Result<projection::Effect> = <projection::Effect>::decode(a0); }
fn _599(a0: &projection::Effect) { let _: bytes::Bytes = <projection::Effect>::key(a0); }
fn _600(a0: &projection::Effect) { let _: bool = <projection::Effect>::reads_members(a0); }
fn _601() { if let projection::Function::Count = &any::<projection::Function>() { } }
fn _602() { if let projection::Function::Sum(f0, ..) = &any::<projection::Function>() { let _: &String = f0; } }
fn _603() { if let projection::Function::Min(f0, ..) = &any::<projection::Function>() { let _: &String = f0; } }
fn _604() { if let projection::Function::Max(f0, ..) = &any::<projection::Function>() { let _: &String = f0; } }
fn _605() { has!(projection::Function: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + std::str::FromStr); }
fn _606() { if let projection::Kind::Rekeyed = &any::<projection::Kind>() { } }
fn _607() { if let projection::Kind::Aggregate = &any::<projection::Kind>() { } }
fn _608() { if let projection::Kind::Merged = &any::<projection::Kind>() { } }
fn _609() { has!(projection::Kind: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + Copy); }
fn _610<This>(a0: &This, a1: &[u8]) where This: projection::Members { let _: types::Result<Option<bytes::Bytes>> = <This as projection::Members>::get(a0, a1); }
fn _611<This>(a0: &This, a1: &[u8], a2: Option<&[u8]>) where This: projection::Members { let _: types::Result<Option<(bytes::Bytes, bytes::Bytes)>> = <This as projection::Members>::first(a0, a1, a2); }
fn _612<This>(a0: &This, a1: &[u8], a2: Option<&[u8]>) where This: projection::Members { let _: types::Result<Option<(bytes::Bytes, bytes::Bytes)>> = <This as projection::Members>::last(a0, a1, a2); }
fn _613() { let _: &String = &any::<projection::OrderBy>().path; }
fn _614() { let _: &bool = &any::<projection::OrderBy>().descending; }
fn _615() { has!(projection::OrderBy: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _616() { let _: &Vec<projection::Effect> = &any::<projection::Projected>().effects; }
fn _617() { let _: &Option<String> = &any::<projection::Projected>().bad; }
fn _618() { has!(projection::Projected: Clone + std::cmp::Eq + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _619(a0: &projection::Definition, a1: types::Edition) { let _: types::Result<projection::Projector> = <projection::Projector>::new(a0, a1); }
fn _620(a0: &projection::Projector, a1: usize, a2: &[u8], a3: Option<&[u8]>, a4: Option<&[u8]>) { let _: projection::Projected = <projection::Projector>::effects(a0, a1, a2, a3, a4); }
fn _621(a0: &projection::Projector, a1: usize, a2: &[u8], a3: &[u8]) { let _: Result<Option<bytes::Bytes>, String> = <projection::Projector>::tag_of(a0, a1, a2, a3); }
fn _622(a0: &projection::Projector, a1: usize, a2: &[u8]) { let _: Option<String> = <projection::Projector>::possible_tag(a0, a1, a2); }
fn _623(a0: &projection::Definition, a1: types::Edition) { let _: types::Result<projection::Recompute> = <projection::Recompute>::new(a0, a1); }
fn _624(a0: &mut projection::Recompute, a1: usize, a2: &[u8], a3: &[u8]) { let _: types::Result<()> = <projection::Recompute>::add(a0, a1, a2, a3); }
fn _625(a0: projection::Recompute) { let _: types::Result<std::collections::BTreeMap<bytes::Bytes, bytes::Bytes>> = <projection::Recompute>::rows(a0); }
fn _626() { if let projection::RowChange::Put { rest: f0, value: f1, .. } = &any::<projection::RowChange>() { let _: &bytes::Bytes = f0; let _: &bytes::Bytes = f1; } }
fn _627() { if let projection::RowChange::Delete { rest: f0, .. } = &any::<projection::RowChange>() { let _: &bytes::Bytes = f0; } }
fn _628() { if let projection::RowChange::Group { label: f0, told: f1, count: f2, sums: f3, .. } = &any::<projection::RowChange>() { let _: &String = f0; let _: &Vec<_> = f1; let _: &i64 = f2; let _: &Vec<_> = f3; } }
fn _629() { if let projection::RowChange::Merge { parts: f0, .. } = &any::<projection::RowChange>() { let _: &Vec<String> = f0; } }
fn _630() { has!(projection::RowChange: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _631() { let _: &String = &any::<projection::Source>().table; }
fn _632() { let _: &Option<String> = &any::<projection::Source>().filter; }
fn _633() { let _: &String = &any::<projection::Source>().partition_by; }
fn _634() { let _: &Vec<projection::OrderBy> = &any::<projection::Source>().order_by; }
fn _635() { let _: &Option<Vec<String>> = &any::<projection::Source>().include; }
fn _636() { let _: &Option<String> = &any::<projection::Source>().part; }
fn _637() { has!(projection::Source: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _638(a0: &projection::Definition, a1: usize, a2: projection::Projector, a3: types::Edition) { let _: types::Result<projection::Surveyor> = <projection::Surveyor>::new(a0, a1, a2, a3); }
fn _639(a0: &mut projection::Surveyor, a1: &[u8], a2: &[u8]) { let _: () = <projection::Surveyor>::add(a0, a1, a2); }
fn _640(a0: projection::Surveyor) { let _: projection::Census = <projection::Surveyor>::census(a0); }
fn _641() { let _: &usize = &projection::VIEW_KEY_BYTES_MAX; }
fn _642(a0: &[projection::Effect], a1: &dyn projection::Members) { let _: types::Result<Vec<(bytes::Bytes, Option<bytes::Bytes>)>> = projection::apply(a0, a1); }
fn _643(a0: Vec<projection::Effect>) { let _: Vec<projection::Effect> = projection::coalesce(a0); }
fn _644(a0: &[u8]) { let _: Option<&[u8]> = projection::hidden_prefix(a0); }
fn _645(a0: &[u8]) { let _: bool = projection::hides(a0); }
fn _646(a0: &str) { let _: bool = projection::stops_at_bad_documents(a0); }
fn _647(a0: &str) { let _: String = projection::tag_of_text(a0); }
fn _648() { if let raft::ChangeError::NotLeader { leader: f0, .. } = &any::<raft::ChangeError>() { let _: &raft::LeaderHint = f0; } }
fn _649() { if let raft::ChangeError::Conflict(f0, ..) = &any::<raft::ChangeError>() { let _: &String = f0; } }
fn _650() { if let raft::ChangeError::Invalid(f0, ..) = &any::<raft::ChangeError>() { let _: &String = f0; } }
fn _651() { if let raft::ChangeError::Undetermined = &any::<raft::ChangeError>() { } }
fn _652() { if let raft::ChangeError::Stopped = &any::<raft::ChangeError>() { } }
fn _653() { has!(raft::ChangeError: Clone + std::cmp::Eq + std::cmp::PartialEq + std::error::Error + std::fmt::Debug + std::fmt::Display); }
fn _654<This>(a0: &This) where This: raft::Cut { let _: &bytes::Bytes = <This as raft::Cut>::mark(a0); }
fn _655<This>(a0: &This) where This: raft::Cut { let _: bytes::Bytes = <This as raft::Cut>::summary(a0); }
fn _656<This>(a0: &mut This) where This: raft::Cut { let _: storage::Result<Option<std::path::PathBuf>> = <This as raft::Cut>::next_file(a0); }
fn _657<This>(a0: &This) where This: raft::Cutter { let _: storage::Result<Option<bytes::Bytes>> = <This as raft::Cutter>::mark(a0); }
fn _658<This>(a0: &This, a1: &bytes::Bytes) where This: raft::Cutter { let _: storage::Result<Result<(), String>> = <This as raft::Cutter>::may_install(a0, a1); }
fn _659<This>(a0: &This, a1: &std::path::Path) where This: raft::Cutter { let _: storage::Result<Box<dyn raft::Cut>> = <This as raft::Cutter>::cut(a0, a1); }
fn _660() { let _: &u64 = &any::<raft::Entry>().index; }
fn _661() { let _: &Option<bytes::Bytes> = &any::<raft::Entry>().payload; }
fn _662() { let _: &u64 = &any::<raft::Entry>().members_at; }
fn _663() { has!(raft::Entry: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _664() { has!(raft::Group: Clone); }
async fn _665(a0: raft::Options, a1: std::sync::Arc<dyn storage::Engine>, a2: storage::LogWriter, a3: Box<dyn raft::Machine>, a4: std::sync::Arc<dyn raft::Transport>, a5: runtime::Clock) { let _: Result<raft::Group, raft::GroupError> = <raft::Group>::start(a0, a1, a2, a3, a4, a5).await; }
fn _666(a0: &raft::Group) { let _: types::ShardId = <raft::Group>::shard(a0); }
fn _667(a0: &raft::Group) { let _: types::ReplicaId = <raft::Group>::replica(a0); }
async fn _668(a0: &raft::Group, a1: std::collections::BTreeMap<types::ReplicaId, types::NodeId>) { let _: Result<(), raft::GroupError> = <raft::Group>::found(a0, a1).await; }
async fn _669(a0: &raft::Group) { let _: Result<(), raft::GroupError> = <raft::Group>::stand(a0).await; }
async fn _670(a0: &raft::Group, a1: bytes::Bytes) { let _: Result<types::Outcomes, raft::ProposeError> = <raft::Group>::propose(a0, a1).await; }
async fn _671(a0: &raft::Group) { let _: Result<(), raft::ReadError> = <raft::Group>::confirm(a0).await; }
async fn _672(a0: &raft::Group) { let _: Result<u64, raft::ReadError> = <raft::Group>::read_index(a0).await; }
fn _673(a0: &raft::Group) { let _: u64 = <raft::Group>::applied(a0); }
async fn _674(a0: &raft::Group, a1: u64) { let _: Result<(), raft::GroupError> = <raft::Group>::wait_applied(a0, a1).await; }
fn _675(a0: &raft::Group) { let _: raft::Status = <raft::Group>::status(a0); }
fn _676(a0: &raft::Group) { let _: bool = <raft::Group>::is_led(a0); }
fn _677(a0: &raft::Group) { let _: _ = <raft::Group>::watch(a0); }
fn _678(a0: &raft::Group, a1: types::ReplicaId, a2: types::ReplicaId, a3: raft::Kind, a4: bytes::Bytes) { let _: () = <raft::Group>::receive(a0, a1, a2, a3, a4, any()); }
async fn _679(a0: &raft::Group, a1: wire::proto::internal::SnapshotHeader, a2: raft::Staged) { let _: Result<wire::proto::internal::Vote, raft::SnapshotError> = <raft::Group>::receive_snapshot(a0, a1, a2).await; }
fn _680(a0: &raft::Group) { let _: u64 = <raft::Group>::log_bytes(a0); }
fn _681(a0: &raft::Group, a1: usize) { let _: () = <raft::Group>::keep_log_for(a0, a1); }
async fn _682(a0: &raft::Group) { let _: () = <raft::Group>::snapshot_and_purge(a0).await; }
async fn _683(a0: &raft::Group, a1: u64) { let _: () = <raft::Group>::purge_through(a0, a1).await; }
async fn _684(a0: &raft::Group) { let _: () = <raft::Group>::stop(a0).await; }
async fn _685(a0: &raft::Group, a1: types::ReplicaId, a2: types::NodeId) { let _: Result<(), raft::ChangeError> = <raft::Group>::add_learner(a0, a1, a2).await; }
async fn _686(a0: &raft::Group, a1: std::collections::BTreeSet<types::ReplicaId>) { let _: Result<(), raft::ChangeError> = <raft::Group>::change_voters(a0, a1).await; }
async fn _687(a0: &raft::Group, a1: std::collections::BTreeSet<types::ReplicaId>) { let _: Result<(), raft::ChangeError> = <raft::Group>::remove_learners(a0, a1).await; }
async fn _688(a0: &raft::Group) { let _: Result<(), raft::ChangeError> = <raft::Group>::finish_change(a0).await; }
async fn _689(a0: &raft::Group, a1: types::ReplicaId) { let _: Result<(), raft::TransferError> = <raft::Group>::transfer_leader(a0, a1).await; }
async fn _690(a0: &raft::Group, a1: types::ReplicaId) { let _: Result<bool, raft::GroupError> = <raft::Group>::take_over(a0, a1).await; }
fn _691(a0: &raft::Group) { let _: bool = <raft::Group>::is_behind(a0); }
fn _692(a0: &raft::Group, a1: bool) { let _: () = <raft::Group>::set_automatic_campaigns(a0, a1); }
fn _693() { if let raft::GroupError::Start(f0, ..) = &any::<raft::GroupError>() { let _: &String = f0; } }
fn _694() { if let raft::GroupError::Stopped = &any::<raft::GroupError>() { } }
fn _695() { has!(raft::GroupError: Clone + std::cmp::Eq + std::cmp::PartialEq + std::error::Error + std::fmt::Debug + std::fmt::Display); }
fn _696() { if let raft::GroupRole::Leader = &any::<raft::GroupRole>() { } }
fn _697() { if let raft::GroupRole::Follower = &any::<raft::GroupRole>() { } }
fn _698() { if let raft::GroupRole::Candidate = &any::<raft::GroupRole>() { } }
fn _699() { if let raft::GroupRole::Learner = &any::<raft::GroupRole>() { } }
fn _700() { if let raft::GroupRole::Stopped = &any::<raft::GroupRole>() { } }
fn _701() { has!(raft::GroupRole: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + std::hash::Hash + Copy); }
fn _702(a0: raft::GroupRole) { let _: &'static str = <raft::GroupRole>::as_str(a0); }
fn _703(a0: types::ShardId, a1: &std::collections::BTreeSet<types::ReplicaId>, a2: &std::collections::BTreeMap<types::ReplicaId, types::NodeId>) { let _: Result<raft::InitialState, String> = <raft::InitialState>::new(a0, a1, a2); }
fn _704(a0: &raft::InitialState) { let _: bytes::Bytes = <raft::InitialState>::mark(a0); }
fn _705(a0: &raft::InitialState, a1: &mut storage::Batch) { let _: () = <raft::InitialState>::put(a0, a1); }
fn _706() { if let raft::Kind::Append = &any::<raft::Kind>() { } }
fn _707() { if let raft::Kind::Vote = &any::<raft::Kind>() { } }
fn _708() { if let raft::Kind::PreVote = &any::<raft::Kind>() { } }
fn _709() { if let raft::Kind::Transfer = &any::<raft::Kind>() { } }
fn _710() { if let raft::Kind::ReadIndex = &any::<raft::Kind>() { } }
fn _711() { has!(raft::Kind: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + std::hash::Hash + Copy); }
fn _712(a0: raft::Kind) { let _: u32 = <raft::Kind>::number(a0); }
fn _713(a0: u32) { let _: Option<raft::Kind> = <raft::Kind>::from_number(a0); }
fn _714() { let _: &u64 = &any::<raft::LogBounds>().bytes_max; }
fn _715() { let _: &u64 = &any::<raft::LogBounds>().keep_bytes; }
fn _716() { let _: &u64 = &any::<raft::LogBounds>().held_bytes_max; }
fn _717() { let _: &u64 = &any::<raft::LogBounds>().held_keep_bytes; }
fn _718() { has!(raft::LogBounds: Clone + std::cmp::Eq + std::cmp::PartialEq + Default + std::fmt::Debug + Copy); }
fn _719<This>(a0: &This) where This: raft::Machine { let _: Option<bytes::Bytes> = <This as raft::Machine>::mark(a0); }
fn _720<This>(a0: &mut This, a1: Vec<raft::Entry>, a2: bytes::Bytes) where This: raft::Machine { let _: storage::Result<Vec<types::Outcomes>> = <This as raft::Machine>::apply(a0, a1, a2); }
fn _721<This>(a0: &This) where This: raft::Machine { let _: std::sync::Arc<dyn raft::Cutter> = <This as raft::Machine>::cutter(a0); }
fn _722<This>(a0: &mut This, a1: &str, a2: &bytes::Bytes, a3: Vec<std::path::PathBuf>) where This: raft::Machine { let _: storage::Result<()> = <This as raft::Machine>::install(a0, a1, a2, a3); }
fn _723() { let _: &types::ShardId = &any::<raft::Options>().shard; }
fn _724() { let _: &types::ReplicaId = &any::<raft::Options>().replica; }
fn _725() { let _: &types::NodeId = &any::<raft::Options>().node; }
fn _726() { let _: &raft::Timers = &any::<raft::Options>().timers; }
fn _727() { let _: &raft::LogBounds = &any::<raft::Options>().log; }
fn _728() { let _: &bool = &any::<raft::Options>().begins_with_snapshot; }
fn _729() { has!(raft::Options: Clone + std::fmt::Debug); }
fn _730(a0: types::ShardId, a1: types::ReplicaId, a2: types::NodeId) { let _: raft::Options = <raft::Options>::new(a0, a1, a2); }
fn _731() { let _: &types::ShardId = &any::<raft::Outgoing>().group; }
fn _732() { let _: &types::ReplicaId = &any::<raft::Outgoing>().from; }
fn _733() { let _: &types::ReplicaId = &any::<raft::Outgoing>().to; }
fn _734() { let _: &raft::Kind = &any::<raft::Outgoing>().kind; }
fn _735() { let _: &bytes::Bytes = &any::<raft::Outgoing>().payload; }
fn _736() { has!(raft::Outgoing: Clone + std::fmt::Debug); }
fn _737() { let _: &u64 = &any::<raft::Position>().term; }
fn _738() { let _: &types::ReplicaId = &any::<raft::Position>().leader; }
fn _739() { let _: &u64 = &any::<raft::Position>().index; }
fn _740() { has!(raft::Position: serde::Serialize + Clone + std::cmp::Eq + std::cmp::Ord + std::cmp::PartialEq + std::cmp::PartialOrd + std::fmt::Debug + Copy); }
fn _741() { if let raft::ProposeError::NotLeader { leader: f0, .. } = &any::<raft::ProposeError>() { let _: &raft::LeaderHint = f0; } }
fn _742() { if let raft::ProposeError::Undetermined = &any::<raft::ProposeError>() { } }
fn _743() { if let raft::ProposeError::Stopped = &any::<raft::ProposeError>() { } }
fn _744() { has!(raft::ProposeError: Clone + std::cmp::Eq + std::cmp::PartialEq + std::error::Error + std::fmt::Debug + std::fmt::Display); }
fn _745() { if let raft::ReadError::NotLeader { leader: f0, .. } = &any::<raft::ReadError>() { let _: &raft::LeaderHint = f0; } }
fn _746() { if let raft::ReadError::NoQuorum = &any::<raft::ReadError>() { } }
fn _747() { if let raft::ReadError::Stopped = &any::<raft::ReadError>() { } }
fn _748() { has!(raft::ReadError: Clone + std::cmp::Eq + std::cmp::PartialEq + std::error::Error + std::fmt::Debug + std::fmt::Display); }
fn _749() { if let raft::SnapshotError::Refused(f0, ..) = &any::<raft::SnapshotError>() { let _: &String = f0; } }
fn _750() { if let raft::SnapshotError::Stopped = &any::<raft::SnapshotError>() { } }
fn _751() { has!(raft::SnapshotError: Clone + std::cmp::Eq + std::cmp::PartialEq + std::error::Error + std::fmt::Debug + std::fmt::Display); }
fn _752() { has!(raft::Staged: std::fmt::Debug); }
fn _753(a0: std::path::PathBuf) { let _: std::io::Result<raft::Staged> = <raft::Staged>::create(a0); }
fn _754(a0: &raft::Staged) { let _: &std::path::Path = <raft::Staged>::directory(a0); }
fn _755(a0: &raft::Staged) { let _: &[std::path::PathBuf] = <raft::Staged>::files(a0); }
fn _756(a0: &mut raft::Staged, a1: std::path::PathBuf) { let _: () = <raft::Staged>::push(a0, a1); }
fn _757() { let _: &types::ReplicaId = &any::<raft::Status>().replica; }
fn _758() { let _: &u64 = &any::<raft::Status>().term; }
fn _759() { let _: &Option<(types::ReplicaId, types::NodeId)> = &any::<raft::Status>().leader; }
fn _760() { let _: &raft::GroupRole = &any::<raft::Status>().part; }
fn _761() { let _: &u64 = &any::<raft::Status>().last_log; }
fn _762() { let _: &u64 = &any::<raft::Status>().committed; }
fn _763() { let _: &u64 = &any::<raft::Status>().applied; }
fn _764() { let _: &Option<u64> = &any::<raft::Status>().snapshot; }
fn _765() { let _: &Option<u64> = &any::<raft::Status>().purged; }
fn _766() { let _: &std::collections::BTreeMap<types::ReplicaId, types::NodeId> = &any::<raft::Status>().voters; }
fn _767() { let _: &std::collections::BTreeMap<types::ReplicaId, types::NodeId> = &any::<raft::Status>().learners; }
fn _768() { let _: &u64 = &any::<raft::Status>().members_at; }
fn _769() { let _: &bool = &any::<raft::Status>().joint; }
fn _770() { let _: &std::collections::BTreeMap<types::ReplicaId, Option<u64>> = &any::<raft::Status>().matched; }
fn _771() { let _: &Option<String> = &any::<raft::Status>().failure; }
fn _772() { has!(raft::Status: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _773(a0: &raft::Status) { let _: bool = <raft::Status>::is_leader(a0); }
fn _774(a0: &raft::Status) { let _: _ = <raft::Status>::needing_snapshots(a0); }
fn _775(a0: &raft::Status, a1: types::ReplicaId) { let _: Option<types::NodeId> = <raft::Status>::node_of(a0, a1); }
fn _776() { let _: &u64 = &any::<raft::StoppedReplica>().voted_in; }
fn _777() { let _: &Option<raft::Position> = &any::<raft::StoppedReplica>().last; }
fn _778() { let _: &Option<raft::Position> = &any::<raft::StoppedReplica>().applied; }
fn _779() { let _: &Vec<std::collections::BTreeSet<types::ReplicaId>> = &any::<raft::StoppedReplica>().quorums; }
fn _780() { let _: &std::collections::BTreeMap<types::ReplicaId, types::NodeId> = &any::<raft::StoppedReplica>().members; }
fn _781() { let _: &bool = &any::<raft::StoppedReplica>().ahead_of_log; }
fn _782() { has!(raft::StoppedReplica: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _783(a0: &dyn storage::Reader, a1: types::ShardId, a2: Option<bytes::Bytes>, a3: impl std::ops::FnMut(raft::Entry)) { let _: storage::Result<raft::StoppedReplica> = <raft::StoppedReplica>::read(a0, a1, a2, a3); }
fn _784(a0: &raft::StoppedReplica, a1: impl std::ops::Fn(types::ReplicaId) -> bool) { let _: bool = <raft::StoppedReplica>::has_quorum(a0, a1); }
fn _785(a0: &raft::StoppedReplica) { let _: u64 = <raft::StoppedReplica>::unapplied(a0); }
fn _786(a0: &raft::StoppedReplica, a1: types::ShardId, a2: types::ReplicaId, a3: types::NodeId, a4: Vec<bytes::Bytes>, a5: &mut storage::Batch) { let _: () = <raft::StoppedReplica>::take_over(a0, a1, a2, a3, a4, a5); }
fn _787() { let _: &std::time::Duration = &any::<raft::Timers>().heartbeat; }
fn _788() { let _: &std::time::Duration = &any::<raft::Timers>().election_min; }
fn _789() { let _: &std::time::Duration = &any::<raft::Timers>().election_max; }
fn _790() { has!(raft::Timers: Clone + std::cmp::Eq + std::cmp::PartialEq + Default + std::fmt::Debug + Copy); }
fn _791() { if let raft::TransferError::NotLeader { leader: f0, .. } = &any::<raft::TransferError>() { let _: &raft::LeaderHint = f0; } }
fn _792() { if let raft::TransferError::NotAVoter = &any::<raft::TransferError>() { } }
fn _793() { if let raft::TransferError::Lagging { behind: f0, .. } = &any::<raft::TransferError>() { let _: &u64 = f0; } }
fn _794() { if let raft::TransferError::Silent = &any::<raft::TransferError>() { } }
fn _795() { if let raft::TransferError::Busy = &any::<raft::TransferError>() { } }
fn _796() { if let raft::TransferError::NotTaken = &any::<raft::TransferError>() { } }
fn _797() { if let raft::TransferError::Stopped = &any::<raft::TransferError>() { } }
fn _798() { has!(raft::TransferError: Clone + std::cmp::Eq + std::cmp::PartialEq + std::error::Error + std::fmt::Debug + std::fmt::Display); }
fn _799<This>(a0: &This, a1: types::NodeId, a2: raft::Outgoing) where This: raft::Transport { let _: _ = <This as raft::Transport>::send(a0, a1, a2); }
fn _800<This>(a0: &This, a1: types::NodeId, a2: wire::proto::internal::SnapshotHeader, a3: Box<dyn raft::Cut>) where This: raft::Transport { let _: _ = <This as raft::Transport>::send_snapshot(a0, a1, a2, a3); }
fn _801() { if let raft::TransportError::Unreachable(f0, ..) = &any::<raft::TransportError>() { let _: &String = f0; } }
fn _802() { if let raft::TransportError::Refused(f0, ..) = &any::<raft::TransportError>() { let _: &String = f0; } }
fn _803() { if let raft::TransportError::Closed = &any::<raft::TransportError>() { } }
fn _804() { has!(raft::TransportError: Clone + std::cmp::Eq + std::cmp::PartialEq + std::error::Error + std::fmt::Debug + std::fmt::Display); }
fn _805(a0: raft::Kind, a1: &bytes::Bytes) { let _: bool = raft::carries_entries(a0, a1); }
fn _806() { let _: &&str = &raft::metrics::APPENDS_OVERDUE; }
fn _807() { let _: &&str = &raft::metrics::APPLY_ENTRIES; }
fn _808() { let _: &&str = &raft::metrics::CACHE_READS; }
fn _809() { let _: &&str = &raft::metrics::DISK_READS; }
fn _810() { let _: &&str = &raft::metrics::ENTRIES_APPENDED; }
fn _811() { let _: &&str = &raft::metrics::LEADER_CHANGES; }
fn _812() { let _: &&str = &raft::metrics::LOG_TRIMMED; }
fn _813() { let _: &&str = &raft::metrics::SNAPSHOTS_BUILT; }
fn _814() { let _: &&str = &raft::metrics::SNAPSHOTS_INSTALLED; }
fn _815() { let _: &&str = &raft::metrics::SNAPSHOTS_SENT; }
fn _816() { let _: &&str = &raft::metrics::UNDETERMINED; }
fn _817() { let _: () = raft::metrics::describe(); }
fn _818(a0: &dyn storage::Engine, a1: types::ShardId, a2: types::ReplicaId, a3: &std::collections::BTreeMap<types::ReplicaId, types::NodeId>) { let _: storage::Result<()> = raft::write_first_entry(a0, a1, a2, a3); }
fn _819() { if let recover::Applied::Before = &any::<recover::Applied>() { } }
fn _820() { if let recover::Applied::Now(f0, ..) = &any::<recover::Applied>() { let _: &Vec<recover::ReplicaChange> = f0; } }
fn _821() { has!(recover::Applied: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _822() { let _: &types::ClusterId = &any::<recover::Collected>().cluster; }
fn _823() { let _: &types::NodeId = &any::<recover::Collected>().node; }
fn _824() { let _: &types::Incarnation = &any::<recover::Collected>().incarnation; }
fn _825() { let _: &Option<catalog::RecoveryRow> = &any::<recover::Collected>().recovery; }
fn _826() { let _: &types::Timestamp = &any::<recover::Collected>().revision; }
fn _827() { let _: &Vec<(String, types::Timestamp, String)> = &any::<recover::Collected>().catalog; }
fn _828() { let _: &Vec<recover::Replica> = &any::<recover::Collected>().replicas; }
fn _829() { has!(recover::Collected: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _830(a0: &dyn storage::Reader) { let _: types::Result<recover::Collected> = <recover::Collected>::from_store(a0); }
fn _831(a0: &str) { let _: types::Result<recover::Collected> = <recover::Collected>::from_json(a0); }
fn _832(a0: &recover::Collected) { let _: String = <recover::Collected>::to_json(a0); }
fn _833(a0: &recover::Collected) { let _: u32 = <recover::Collected>::digest(a0); }
fn _834(a0: &recover::Collected, a1: types::ShardId) { let _: Option<&recover::Replica> = <recover::Collected>::replica(a0, a1); }
fn _835(a0: &recover::Collected) { let _: types::Result<catalog::Directory> = <recover::Collected>::directory(a0); }
fn _836() { if let recover::Fate::Healthy = &any::<recover::Fate>() { } }
fn _837() { if let recover::Fate::Recovered = &any::<recover::Fate>() { } }
fn _838() { if let recover::Fate::Gone = &any::<recover::Fate>() { } }
fn _839() { has!(recover::Fate: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + Copy); }
fn _840() { let _: &types::ClusterId = &any::<recover::Plan>().cluster; }
fn _841() { let _: &Vec<recover::PlannedNode> = &any::<recover::Plan>().nodes; }
fn _842() { let _: &catalog::RecoveryRow = &any::<recover::Plan>().recovery; }
fn _843() { let _: &Vec<recover::PlannedShard> = &any::<recover::Plan>().shards; }
fn _844() { let _: &Vec<types::ShardId> = &any::<recover::Plan>().unknown; }
fn _845() { let _: &Vec<(types::ShardId, types::ShardId)> = &any::<recover::Plan>().merges; }
fn _846() { has!(recover::Plan: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _847(a0: &[recover::Collected], a1: &std::collections::BTreeSet<types::NodeId>, a2: u64, a3: u64) { let _: types::Result<recover::Plan> = <recover::Plan>::make(a0, a1, a2, a3); }
fn _848(a0: &str) { let _: types::Result<recover::Plan> = <recover::Plan>::from_json(a0); }
fn _849(a0: &recover::Plan) { let _: String = <recover::Plan>::to_json(a0); }
fn _850() { let _: &types::NodeId = &any::<recover::PlannedNode>().node; }
fn _851() { let _: &types::Incarnation = &any::<recover::PlannedNode>().incarnation; }
fn _852() { let _: &u32 = &any::<recover::PlannedNode>().digest; }
fn _853() { has!(recover::PlannedNode: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + Copy); }
fn _854() { let _: &types::ShardId = &any::<recover::PlannedShard>().shard; }
fn _855() { let _: &String = &any::<recover::PlannedShard>().table; }
fn _856() { let _: &recover::Fate = &any::<recover::PlannedShard>().fate; }
fn _857() { let _: &Vec<types::NodeId> = &any::<recover::PlannedShard>().lost; }
fn _858() { let _: &Vec<recover::Rest> = &any::<recover::PlannedShard>().rests; }
fn _859() { has!(recover::PlannedShard: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _860() { let _: &types::ShardId = &any::<recover::Replica>().shard; }
fn _861() { let _: &types::ReplicaId = &any::<recover::Replica>().replica; }
fn _862() { let _: &types::TableId = &any::<recover::Replica>().table; }
fn _863() { let _: &Vec<u8> = &any::<recover::Replica>().start; }
fn _864() { let _: &Vec<u8> = &any::<recover::Replica>().end; }
fn _865() { let _: &types::Epoch = &any::<recover::Replica>().epoch; }
fn _866() { let _: &Option<types::ShardId> = &any::<recover::Replica>().sealed_for; }
fn _867() { let _: &u32 = &any::<recover::Replica>().generation; }
fn _868() { let _: &types::Timestamp = &any::<recover::Replica>().newest; }
fn _869() { let _: &raft::StoppedReplica = &any::<recover::Replica>().log; }
fn _870() { has!(recover::Replica: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _871(a0: &recover::Replica) { let _: bool = <recover::Replica>::holds_something(a0); }
fn _872() { let _: &types::ShardId = &any::<recover::ReplicaChange>().shard; }
fn _873() { let _: &types::ReplicaId = &any::<recover::ReplicaChange>().from; }
fn _874() { let _: &types::ReplicaId = &any::<recover::ReplicaChange>().to; }
fn _875() { let _: &bool = &any::<recover::ReplicaChange>().heir; }
fn _876() { has!(recover::ReplicaChange: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + Copy); }
fn _877() { let _: &types::NodeId = &any::<recover::Rest>().node; }
fn _878() { let _: &types::ReplicaId = &any::<recover::Rest>().replica; }
fn _879() { let _: &Option<raft::Position> = &any::<recover::Rest>().last; }
fn _880() { let _: &u64 = &any::<recover::Rest>().unapplied; }
fn _881() { let _: &types::Timestamp = &any::<recover::Rest>().newest; }
fn _882() { has!(recover::Rest: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + Copy); }
fn _883(a0: &dyn storage::Engine, a1: &recover::Plan, a2: u64, a3: bool) { let _: types::Result<recover::Applied> = recover::apply(a0, a1, a2, a3); }
fn _884(a0: &std::path::Path) { let _: types::Result<std::sync::Arc<storage::Rocks>> = recover::open(a0); }
fn _885() { let _: &Vec<replicas::SealedAsk> = &any::<replicas::AllSealedAsk>().0; }
fn _886() { has!(replicas::AllSealedAsk: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + peers::ask::Question); }
fn _887(a0: std::sync::Arc<membership::Member>, a1: std::sync::Arc<membership::MemberClocks>, a2: std::sync::Arc<replicas::Handover>) { let _: replicas::DiskSpace = <replicas::DiskSpace>::new(a0, a1, a2); }
fn _888(a0: &replicas::DiskSpace) { let _: limits::Room = <replicas::DiskSpace>::level(a0); }
fn _889(a0: &replicas::DiskSpace, a1: impl std::iter::Iterator<Item = types::NodeId>) { let _: bool = <replicas::DiskSpace>::is_enough_on(a0, a1); }
fn _890(a0: &replicas::DiskSpace, a1: types::NodeId) { let _: bool = <replicas::DiskSpace>::can_lead(a0, a1); }
fn _891(a0: &replicas::DiskSpace) { let _: types::Result<()> = <replicas::DiskSpace>::check(a0); }
fn _892(a0: &replicas::DiskSpace, a1: &shard::Shard) { let _: types::Result<()> = <replicas::DiskSpace>::refuse_write(a0, a1); }
fn _893(a0: &replicas::DiskSpace, a1: types::ShardId) { let _: bool = <replicas::DiskSpace>::takes_no_more_of(a0, a1); }
fn _894(a0: &replicas::DiskSpace, a1: replicas::RoomAsk) { let _: bool = <replicas::DiskSpace>::answer(a0, a1); }
fn _895() { let _: &types::ShardId = &any::<replicas::ExchangeNews>().carrier; }
fn _896() { let _: &types::Epoch = &any::<replicas::ExchangeNews>().epoch; }
fn _897() { let _: &bool = &any::<replicas::ExchangeNews>().done; }
fn _898() { has!(replicas::ExchangeNews: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + Copy + peers::ask::Question); }
fn _899(a0: std::sync::Arc<membership::Member>, a1: std::sync::Arc<membership::MemberClocks>, a2: std::sync::Arc<replicas::Handover>, a3: std::sync::Arc<replicas::DiskSpace>, a4: storage::LogWriter) { let _: replicas::Fitness = <replicas::Fitness>::new(a0, a1, a2, a3, a4); }
fn _900(a0: &replicas::Fitness) { let _: &std::sync::Arc<replicas::DiskSpace> = <replicas::Fitness>::space(a0); }
fn _901(a0: &replicas::Fitness) { let _: bool = <replicas::Fitness>::disk_is_stalled(a0); }
fn _902(a0: &replicas::Fitness) { let _: bool = <replicas::Fitness>::was_unfit_lately(a0); }
fn _903(a0: &replicas::Fitness) { let _: types::Result<()> = <replicas::Fitness>::check_disk(a0); }
fn _904(a0: &replicas::Fitness, a1: &shard::Shard) { let _: types::Result<()> = <replicas::Fitness>::refuse_write(a0, a1); }
fn _905(a0: std::sync::Arc<membership::Member>, a1: std::sync::Arc<membership::MemberClocks>) { let _: replicas::Handover = <replicas::Handover>::new(a0, a1); }
fn _906(a0: &replicas::Handover, a1: replicas::StoppingAsk) { let _: bool = <replicas::Handover>::note_leaving(a0, a1); }
fn _907(a0: &replicas::Handover, a1: types::NodeId) { let _: () = <replicas::Handover>::note_start(a0, a1); }
async fn _908(a0: &replicas::Handover, a1: replicas::TransferAsk) { let _: types::Result<()> = <replicas::Handover>::transfer(a0, a1).await; }
async fn _909(a0: &replicas::Handover) { let _: () = <replicas::Handover>::hand_over(a0).await; }
fn _910(a0: &replicas::Handover, a1: replicas::NeededAsk) { let _: u32 = <replicas::Handover>::needed(a0, a1); }
async fn _911(a0: &replicas::Handover, a1: impl std::ops::Fn(types::ShardId, types::NodeId) -> bool) { let _: Vec<(types::ShardId, bool)> = <replicas::Handover>::pass_on(a0, a1).await; }
async fn _912(a0: &replicas::Host, a1: replicas::StoredAsk, a2: tokio::time::Instant) { let _: types::Result<()> = <replicas::Host>::stored(a0, a1, a2).await; }
fn _913(a0: std::sync::Arc<membership::Member>, a1: std::sync::Arc<replicas::Fitness>, a2: storage::LogWriter, a3: (raft::Timers, raft::LogBounds)) { let _: (std::sync::Arc<replicas::Host>, _) = <replicas::Host>::new(a0, a1, a2, a3); }
fn _914(a0: &replicas::Host) { let _: &shard::Registry = <replicas::Host>::replicas(a0); }
fn _915(a0: &replicas::Host) { let _: () = <replicas::Host>::nudge(a0); }
async fn _916(a0: &replicas::Host, a1: &shard::Record) { let _: types::Result<std::sync::Arc<shard::Shard>> = <replicas::Host>::start(a0, a1).await; }
fn _917(a0: &replicas::Host, a1: &wire::proto::internal::SnapshotHeader) { let _: types::Result<std::sync::Arc<shard::Shard>, raft::SnapshotError> = <replicas::Host>::receiver_of(a0, a1); }
async fn _918(a0: &replicas::Host, a1: &shard::Shard, a2: wire::proto::internal::SnapshotHeader, a3: &shard::Summary, a4: raft::Staged) { let _: types::Result<wire::proto::internal::Vote, raft::SnapshotError> = <replicas::Host>::install(a0, a1, a2, a3, a4).await; }
async fn _919(a0: &replicas::Host, a1: replicas::MemberAsk, a2: tokio::time::Instant) { let _: types::Result<replicas::MemberAnswer> = <replicas::Host>::member(a0, a1, a2).await; }
async fn _920(a0: &replicas::Host, a1: replicas::SealAsk, a2: tokio::time::Instant) { let _: types::Result<u64> = <replicas::Host>::seal(a0, a1, a2).await; }
async fn _921(a0: &replicas::Host, a1: replicas::SealedAsk, a2: tokio::time::Instant) { let _: types::Result<()> = <replicas::Host>::sealed(a0, a1, a2).await; }
async fn _922(a0: &replicas::Host, a1: &[replicas::SealedAsk], a2: tokio::time::Instant) { let _: types::Result<()> = <replicas::Host>::all_sealed(a0, a1, a2).await; }
async fn _923(a0: &replicas::Host, a1: replicas::ReleaseAsk, a2: tokio::time::Instant) { let _: types::Result<()> = <replicas::Host>::release(a0, a1, a2).await; }
fn _924() { let _: &bool = &any::<replicas::MemberAnswer>().member; }
fn _925() { let _: &u64 = &any::<replicas::MemberAnswer>().members_at; }
fn _926() { has!(replicas::MemberAnswer: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + Copy); }
fn _927() { let _: &types::ShardId = &any::<replicas::MemberAsk>().shard; }
fn _928() { let _: &types::ReplicaId = &any::<replicas::MemberAsk>().replica; }
fn _929() { let _: &u32 = &any::<replicas::MemberAsk>().generation; }
fn _930() { has!(replicas::MemberAsk: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + Copy + peers::ask::Question); }
fn _931() { let _: &types::ShardId = &any::<replicas::MergeNews>().shard; }
fn _932() { let _: &types::Epoch = &any::<replicas::MergeNews>().epoch; }
fn _933() { let _: &bool = &any::<replicas::MergeNews>().merged; }
fn _934() { has!(replicas::MergeNews: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + Copy + peers::ask::Question); }
fn _935() { has!(replicas::NeededAsk: serde::Serialize + Clone + std::fmt::Debug + Copy + peers::ask::Question); }
fn _936() { has!(replicas::ReleaseAsk: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + Copy + peers::ask::Question); }
fn _937() { let _: &types::NodeId = &any::<replicas::RoomAsk>().node; }
fn _938() { let _: &bool = &any::<replicas::RoomAsk>().enough; }
fn _939() { has!(replicas::RoomAsk: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + Copy + peers::ask::Question); }
fn _940() { let _: &usize = &replicas::SIGNS_MAX; }
fn _941() { has!(replicas::SealAsk: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + peers::ask::Question); }
fn _942() { has!(replicas::SealedAsk: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + Copy + peers::ask::Question); }
fn _943() { let _: &types::ShardId = &any::<replicas::SplitNews>().shard; }
fn _944() { let _: &types::Epoch = &any::<replicas::SplitNews>().epoch; }
fn _945() { has!(replicas::SplitNews: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + Copy + peers::ask::Question); }
fn _946() { has!(replicas::StoppingAsk: serde::Serialize + Clone + std::fmt::Debug + Copy + peers::ask::Question); }
fn _947() { let _: &types::ShardId = &any::<replicas::StoredAsk>().carrier; }
fn _948() { let _: &types::ReplicaId = &any::<replicas::StoredAsk>().replica; }
fn _949() { let _: &u64 = &any::<replicas::StoredAsk>().index; }
fn _950() { has!(replicas::StoredAsk: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + Copy + peers::ask::Question); }
fn _951(a0: std::sync::Arc<membership::Member>, a1: std::sync::Arc<replicas::Fitness>) { let _: replicas::Takeover = <replicas::Takeover>::new(a0, a1); }
async fn _952(a0: &replicas::Takeover, a1: types::NodeId) { let _: () = <replicas::Takeover>::take_over(a0, a1).await; }
fn _953() { let _: &types::ShardId = &any::<replicas::TransferAsk>().shard; }
fn _954() { let _: &types::NodeId = &any::<replicas::TransferAsk>().to; }
fn _955() { has!(replicas::TransferAsk: serde::Serialize + Clone + std::fmt::Debug + Copy + peers::ask::Question); }
fn _956(a0: &std::sync::Arc<replicas::Host>) { let _: () = replicas::keep_reconciling(a0); }
fn _957() { let _: &&str = &replicas::metrics::DISK_ROOM; }
fn _958() { let _: &&str = &replicas::metrics::DISK_STALLED; }
fn _959() { let _: &&str = &replicas::metrics::GUESTS; }
fn _960() { let _: &&str = &replicas::metrics::LEADERS; }
fn _961() { let _: &&str = &replicas::metrics::REPLICAS; }
fn _962() { let _: &&str = &replicas::metrics::SHARDS_COMPACTED; }
fn _963() { let _: &&str = &replicas::metrics::TAKEN_OVER; }
fn _964() { let _: &&str = &replicas::metrics::WRITES_REFUSED_FULL; }
fn _965() { let _: () = replicas::metrics::describe(); }
async fn _966(a0: &std::sync::Arc<replicas::Host>) { let _: types::Result<()> = replicas::recover(a0).await; }
fn _967(a0: &std::sync::Arc<replicas::Host>, a1: &std::sync::Arc<replicas::Takeover>) { let _: () = replicas::start(a0, a1, any(), any()); }
fn _968() { let _: &tokio::time::Instant = &any::<router::Context>().deadline; }
fn _969() { let _: &bool = &any::<router::Context>().forwarded; }
fn _970() { let _: &Option<types::TableId> = &any::<router::Context>().table; }
fn _971() { let _: &types::Rank = &any::<router::Context>().rank; }
fn _972() { has!(router::Context: Clone + std::fmt::Debug + Copy); }
fn _973(a0: tokio::time::Instant, a1: types::Rank) { let _: router::Context = <router::Context>::new(a0, a1); }
fn _974(a0: std::sync::Arc<membership::Member>) { let _: router::Freshness = <router::Freshness>::new(a0); }
async fn _975(a0: &std::sync::Arc<router::Freshness>, a1: &catalog::TableEntry, a2: &types::ViewDescriptor, a3: &shard::Shard, a4: types::ReadLevel, a5: tokio::time::Instant) { let _: types::Result<_> = <router::Freshness>::reach_view(a0, a1, a2, a3, a4, a5).await; }
async fn _976(a0: &router::Freshness, a1: &catalog::TableEntry, a2: &[keyspace::Watermark]) { let _: types::Result<Vec<router::SourceLag>> = <router::Freshness>::view_is_behind(a0, a1, a2).await; }
fn _977() { let _: &Vec<types::ShardId> = &any::<router::NewestAsk>().shards; }
fn _978() { let _: &bool = &any::<router::NewestAsk>().awaited; }
fn _979() { has!(router::NewestAsk: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + peers::ask::Question); }
fn _980() { has!(router::NewestOfOneAsk: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + peers::ask::Question); }
fn _981<T>() { if let router::Routed::Here(f0, f1, ..) = &any::<router::Routed<T>>() { let _: &shard::Served<T> = f0; let _: &std::sync::Arc<types::ShardDescriptor> = f1; } }
fn _982<T>() { if let router::Routed::There(f0, ..) = &any::<router::Routed<T>>() { let _: &types::Response = f0; } }
fn _983(a0: std::sync::Arc<membership::Member>, a1: std::sync::Arc<router::Routing>, a2: std::sync::Arc<router::Freshness>, a3: std::sync::Arc<replicas::Fitness>, a4: types::Limits) { let _: router::Router = <router::Router>::new(a0, a1, a2, a3, a4); }
async fn _984(a0: &router::Router, a1: &str, a2: types::Request, a3: router::Context) { let _: types::Result<types::Response> = <router::Router>::execute(a0, a1, a2, a3).await; }
async fn _985(a0: &router::Router, a1: &str, a2: tokio::time::Instant) { let _: types::Result<std::sync::Arc<catalog::TableEntry>> = <router::Router>::table(a0, a1, a2).await; }
fn _986(a0: std::sync::Arc<membership::Member>) { let _: router::Routing = <router::Routing>::new(a0); }
fn _987(a0: &router::Routing) { let _: () = <router::Routing>::close(a0); }
async fn _988<T, L, F, R>(a0: &router::Routing, a1: &std::sync::Arc<catalog::TableEntry>, a2: &[u8], a3: bool, a4: bool, a5: bool, a6: router::Context, a7: L, a8: R) where L: std::ops::Fn(std::sync::Arc<shard::Shard>, std::sync::Arc<types::ShardDescriptor>) -> F, F: std::future::Future<Output = types::Result<shard::Served<T>>>, R: std::ops::Fn() -> types::Request { let _: types::Result<router::Routed<T>> = <router::Routing>::route::<T, L, F, R>(a0, a1, a2, a3, a4, a5, a6, a7, a8).await; }
fn _989() { let _: &types::TableId = &any::<router::SourceLag>().table; }
fn _990() { let _: &bool = &any::<router::SourceLag>().building; }
fn _991() { has!(router::SourceLag: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
async fn _992(a0: &membership::Member, a1: router::NewestOfOneAsk, a2: tokio::time::Instant) { let _: types::Result<_> = router::answer_one(a0, a1, a2).await; }
async fn _993(a0: &membership::Member, a1: router::NewestAsk, a2: tokio::time::Instant) { let _: Vec<Option<_>> = router::answer_several(a0, a1, a2).await; }
fn _994() { let _: &&str = &router::metrics::FORWARDED; }
fn _995() { let _: &&str = &router::metrics::REQUESTS; }
fn _996() { let _: () = router::metrics::describe(); }
fn _997() { let _: types::Error = router::mismatched(); }
async fn _998(a0: &membership::Member, a1: impl std::iter::Iterator<Item = &std::sync::Arc<types::ShardDescriptor>>, a2: bool) { let _: types::Result<Vec<_>> = router::newest_of_shards(a0, a1, a2).await; }
fn _999() { has!(rules::DemandAsk: serde::Serialize + Clone + std::fmt::Debug + peers::ask::Question); }
fn _1000(a0: &rules::Rules, a1: &rules::DemandAsk) { let _: Vec<_> = <rules::Rules>::answer_demand(a0, a1); }
async fn _1001(a0: &rules::Rules, a1: &rules::TrialAsk) { let _: types::Result<Vec<wire::admin::RuleForecast>> = <rules::Rules>::observe(a0, a1).await; }
fn _1002(a0: std::sync::Arc<membership::Member>) { let _: std::sync::Arc<rules::Rules> = <rules::Rules>::start(a0); }
fn _1003(a0: &rules::Rules, a1: &types::Facts<'_>, a2: tokio::time::Instant) { let _: types::Result<rules::Verdict> = <rules::Rules>::judge(a0, a1, a2); }
fn _1004(a0: &rules::Rules) { let _: std::sync::Arc<types::RuleSet> = <rules::Rules>::known(a0); }
fn _1005(a0: &rules::Rules) { let _: _ = <rules::Rules>::changes(a0); }
fn _1006() { let _: &std::time::Duration = &rules::TRIAL_TIME; }
fn _1007() { let _: &u64 = &any::<rules::TrialAsk>().number; }
fn _1008() { let _: &std::collections::BTreeMap<String, types::Rule> = &any::<rules::TrialAsk>().rules; }
fn _1009() { has!(rules::TrialAsk: serde::Serialize + Clone + std::fmt::Debug + peers::ask::Question); }
fn _1010() { let _: &Option<types::Class> = &any::<rules::Verdict>().class; }
fn _1011() { let _: &std::time::Duration = &any::<rules::Verdict>().wait; }
fn _1012() { let _: &bool = &any::<rules::Verdict>().fallback; }
fn _1013() { has!(rules::Verdict: Clone + std::cmp::Eq + std::cmp::PartialEq + Default + std::fmt::Debug + Copy); }
fn _1014() { let _: &&str = &rules::metrics::HITS; }
fn _1015() { let _: () = rules::metrics::describe(); }
fn _1016(a0: &str, a1: u64) { let _: types::Result<std::collections::BTreeMap<String, types::Rule>> = rules::parse(a0, a1); }
fn _1017() { let _: &std::net::IpAddr = &any::<security::CallerCount>().address; }
fn _1018() { let _: &bool = &any::<security::CallerCount>().tls; }
fn _1019() { let _: &String = &any::<security::CallerCount>().method; }
fn _1020() { let _: &u64 = &any::<security::CallerCount>().calls; }
fn _1021() { let _: &u64 = &any::<security::CallerCount>().idle_ms; }
fn _1022() { has!(security::CallerCount: serde::Serialize + Clone + std::fmt::Debug); }
fn _1023() { has!(security::CallersAsk: serde::Serialize + Clone + std::fmt::Debug + Copy + peers::ask::Question); }
fn _1024() { has!(security::Certificates: std::fmt::Debug); }
fn _1025(a0: &std::path::Path, a1: &str, a2: runtime::Clock) { let _: types::Result<std::sync::Arc<security::Certificates>> = <security::Certificates>::load(a0, a1, a2); }
fn _1026(a0: &security::Certificates) { let _: &wire::Tls = <security::Certificates>::outgoing(a0); }
async fn _1027(a0: &security::Certificates, a1: security::Port) { let _: std::io::Result<(security::MaybeTls, security::Peer)> = <security::Certificates>::accept(a0, a1, any()).await; }
fn _1028(a0: &security::Certificates, a1: &security::Peer) { let _: bool = <security::Certificates>::has_lapsed(a0, a1); }
fn _1029(a0: &security::Certificates) { let _: u64 = <security::Certificates>::expires_ms(a0); }
fn _1030(a0: &security::Certificates) { let _: Option<String> = <security::Certificates>::expiry_warning(a0); }
fn _1031(a0: &security::Certificates) { let _: Option<String> = <security::Certificates>::rejection(a0); }
fn _1032(a0: &std::sync::Arc<membership::Member>, a1: Option<security::SecurityOptions>) { let _: types::Result<Option<std::sync::Arc<security::Gatekeeper>>> = <security::Gatekeeper>::start(a0, a1); }
fn _1033(a0: &security::Gatekeeper) { let _: &std::sync::Arc<security::Certificates> = <security::Gatekeeper>::certificates(a0); }
fn _1034(a0: &security::Gatekeeper) { let _: &_ = <security::Gatekeeper>::passwords(a0); }
fn _1035(a0: &security::Gatekeeper) { let _: bool = <security::Gatekeeper>::enforces(a0); }
fn _1036(a0: &security::Gatekeeper) { let _: bool = <security::Gatekeeper>::admits_plaintext(a0); }
fn _1037(a0: &security::Gatekeeper, a1: &security::Peer) { let _: bool = <security::Gatekeeper>::must_close(a0, a1); }
fn _1038(a0: &security::Gatekeeper) { let _: Vec<security::CallerCount> = <security::Gatekeeper>::callers(a0); }
fn _1039(a0: &security::Gatekeeper) { let _: Option<String> = <security::Gatekeeper>::audit_failure(a0); }
async fn _1040(a0: &security::Gatekeeper) { let _: types::Result<()> = <security::Gatekeeper>::catch_up(a0).await; }
fn _1041() { let _: &String = &any::<security::NewSecret>().text; }
fn _1042() { let _: &String = &any::<security::NewSecret>().hash; }
fn _1043(a0: &str) { let _: security::NewSecret = <security::NewSecret>::named(a0); }
fn _1044() { let _: &std::net::IpAddr = &any::<security::Peer>().address; }
fn _1045() { let _: &bool = &any::<security::Peer>().tls; }
fn _1046() { has!(security::Peer: std::fmt::Debug); }
fn _1047(a0: std::net::IpAddr) { let _: security::Peer = <security::Peer>::plaintext(a0); }
fn _1048() { has!(security::Permit: std::fmt::Debug); }
fn _1049(a0: std::sync::Arc<security::Gatekeeper>, a1: std::sync::Arc<security::Peer>, a2: &'static str, a3: Option<&[u8]>) { let _: security::Permit = <security::Permit>::new(a0, a1, a2, a3); }
fn _1050(a0: &security::Permit) { let _: &std::sync::Arc<security::Gatekeeper> = <security::Permit>::keeper(a0); }
fn _1051(a0: &security::Permit) { let _: &security::Peer = <security::Permit>::peer(a0); }
async fn _1052(a0: &security::Permit) { let _: types::Result<()> = <security::Permit>::admit(a0).await; }
fn _1053(a0: &security::Permit) { let _: types::Result<()> = <security::Permit>::admit_node(a0); }
fn _1054<T>(a0: &security::Permit, a1: impl std::ops::FnOnce(&access::Principal<'_>) -> types::Result<T>) { let _: types::Result<T> = <security::Permit>::check::<T>(a0, a1); }
fn _1055<T>(a0: &security::Permit, a1: impl std::ops::FnOnce(&access::Principal<'_>) -> T) { let _: Option<T> = <security::Permit>::inspect::<T>(a0, a1); }
fn _1056(a0: &security::Permit, a1: access::Need<'_>) { let _: bool = <security::Permit>::meets(a0, a1); }
fn _1057(a0: &security::Permit, a1: &str) { let _: bool = <security::Permit>::sees(a0, a1); }
async fn _1058(a0: &security::Permit, a1: &str, a2: &types::Request) { let _: types::Result<()> = <security::Permit>::allow(a0, a1, a2).await; }
fn _1059(a0: &security::Permit, a1: &str) { let _: bool = <security::Permit>::audits(a0, a1); }
fn _1060(a0: &security::Permit) { let _: () = <security::Permit>::count(a0); }
fn _1061(a0: &security::Permit) { let _: bool = <security::Permit>::is_anonymous(a0); }
fn _1062(a0: &security::Permit) { let _: Option<String> = <security::Permit>::login(a0); }
async fn _1063(a0: &security::Permit, a1: &str) { let _: types::Result<()> = <security::Permit>::record(a0, a1, any()).await; }
fn _1064(a0: &security::Permit, a1: &str) { let _: () = <security::Permit>::note(a0, a1, any()); }
fn _1065(a0: &security::Permit, a1: &types::Error) { let _: () = <security::Permit>::deny(a0, a1, any()); }
fn _1066() { if let security::Port::Grpc = &any::<security::Port>() { } }
fn _1067() { if let security::Port::Http = &any::<security::Port>() { } }
fn _1068() { has!(security::Port: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + Copy); }
fn _1069() { let _: &std::sync::Arc<security::Certificates> = &any::<security::SecurityOptions>().certificates; }
fn _1070() { let _: &bool = &any::<security::SecurityOptions>().accepts_plaintext; }
fn _1071() { let _: &std::path::PathBuf = &any::<security::SecurityOptions>().audit_file; }
fn _1072() { has!(security::SecurityOptions: Clone + std::fmt::Debug); }
fn _1073(a0: &[u8]) { let _: bool = security::is_handshake(a0); }
fn _1074(a0: &str) { let _: String = security::login_name(a0); }
fn _1075() { let _: &&str = &security::metrics::AUDIT_DROPPED; }
fn _1076() { let _: &&str = &security::metrics::CERTIFICATE_EXPIRY; }
fn _1077() { let _: &&str = &security::metrics::DENIED; }
fn _1078() { let _: () = security::metrics::describe(); }
fn _1079() { let _: types::Error = security::refusal_of_plaintext(); }
fn _1080() { let _: &std::path::PathBuf = &any::<server::Audit>().file; }
fn _1081() { has!(server::Audit: serde::Serialize + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _1082() { let _: &types::NodeId = &any::<server::Config>().id; }
fn _1083() { let _: &std::path::PathBuf = &any::<server::Config>().data; }
fn _1084() { let _: &String = &any::<server::Config>().listen; }
fn _1085() { let _: &String = &any::<server::Config>().advertise; }
fn _1086() { let _: &String = &any::<server::Config>().http; }
fn _1087() { let _: &Vec<String> = &any::<server::Config>().http_hosts; }
fn _1088() { let _: &String = &any::<server::Config>().zone; }
fn _1089() { let _: &Vec<String> = &any::<server::Config>().found; }
fn _1090() { let _: &Vec<String> = &any::<server::Config>().join; }
fn _1091() { let _: &u64 = &any::<server::Config>().block_cache_mb; }
fn _1092() { let _: &u64 = &any::<server::Config>().row_cache_mb; }
fn _1093() { let _: &u64 = &any::<server::Config>().write_buffer_mb; }
fn _1094() { let _: &u64 = &any::<server::Config>().worker_threads; }
fn _1095() { let _: &server::Log = &any::<server::Config>().log; }
fn _1096() { let _: &_ = &any::<server::Config>().trace; }
fn _1097() { let _: &server::Timers = &any::<server::Config>().timers; }
fn _1098() { let _: &_ = &any::<server::Config>().split; }
fn _1099() { let _: &_ = &any::<server::Config>().carriers; }
fn _1100() { let _: &_ = &any::<server::Config>().views; }
fn _1101() { let _: &types::Limits = &any::<server::Config>().limits; }
fn _1102() { let _: &server::Tls = &any::<server::Config>().tls; }
fn _1103() { let _: &server::Audit = &any::<server::Config>().audit; }
fn _1104() { has!(server::Config: serde::Serialize + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _1105(a0: &server::Config) { let _: std::collections::BTreeMap<types::NodeId, String> = <server::Config>::founders(a0); }
fn _1106(a0: &server::Config, a1: usize) { let _: usize = <server::Config>::workers(a0, a1); }
fn _1107() { let _: &Vec<String> = &any::<server::ConfigError>().problems; }
fn _1108() { has!(server::ConfigError: std::cmp::Eq + std::cmp::PartialEq + std::error::Error + std::fmt::Debug + std::fmt::Display); }
fn _1109() { if let server::Error::Config(f0, ..) = &any::<server::Error>() { let _: &server::ConfigError = f0; } }
fn _1110() { if let server::Error::Listen { purpose: f0, address: f1, why: f2, .. } = &any::<server::Error>() { let _: &&'static str = f0; let _: &String = f1; let _: &String = f2; } }
fn _1111() { if let server::Error::Storage(f0, ..) = &any::<server::Error>() { let _: &storage::Error = f0; } }
fn _1112() { if let server::Error::Node(f0, ..) = &any::<server::Error>() { let _: &types::Error = f0; } }
fn _1113() { if let server::Error::System { what: f0, source: f1, .. } = &any::<server::Error>() { let _: &String = f0; let _: &std::io::Error = f1; } }
fn _1114() { has!(server::Error: std::error::Error + std::fmt::Debug + std::fmt::Display); }
fn _1115(a0: &server::Error) { let _: u8 = <server::Error>::exit_code(a0); }
fn _1116() { let _: &Option<std::path::PathBuf> = &any::<server::Flags>().config; }
fn _1117() { let _: &Option<u64> = &any::<server::Flags>().id; }
fn _1118() { let _: &Option<std::path::PathBuf> = &any::<server::Flags>().data; }
fn _1119() { let _: &Option<String> = &any::<server::Flags>().listen; }
fn _1120() { let _: &Option<String> = &any::<server::Flags>().advertise; }
fn _1121() { let _: &Option<String> = &any::<server::Flags>().http; }
fn _1122() { let _: &Option<String> = &any::<server::Flags>().zone; }
fn _1123() { let _: &Option<Vec<String>> = &any::<server::Flags>().found; }
fn _1124() { let _: &Option<Vec<String>> = &any::<server::Flags>().join; }
fn _1125() { let _: &Option<String> = &any::<server::Flags>().tls; }
fn _1126() { let _: &bool = &any::<server::Flags>().insecure; }
fn _1127() { let _: &Option<u64> = &any::<server::Flags>().block_cache_mb; }
fn _1128() { let _: &Option<u64> = &any::<server::Flags>().row_cache_mb; }
fn _1129() { let _: &Option<u64> = &any::<server::Flags>().write_buffer_mb; }
fn _1130() { let _: &Option<u64> = &any::<server::Flags>().worker_threads; }
fn _1131() { let _: &Option<String> = &any::<server::Flags>().log_level; }
fn _1132() { let _: &Option<String> = &any::<server::Flags>().log_format; }
fn _1133() { let _: &Vec<String> = &any::<server::Flags>().set; }
fn _1134() { let _: &bool = &any::<server::Flags>().check_config; }
fn _1135() { has!(server::Flags: Clone + Default + std::fmt::Debug); }
async fn _1136(a0: &server::Config) { let _: Result<server::Listeners, server::Error> = <server::Listeners>::bind(a0).await; }
fn _1137(a0: &server::Listeners) { let _: std::io::Result<std::net::SocketAddr> = <server::Listeners>::grpc_addr(a0); }
fn _1138(a0: &server::Listeners) { let _: std::io::Result<std::net::SocketAddr> = <server::Listeners>::http_addr(a0); }
fn _1139() { let _: &String = &any::<server::Log>().level; }
fn _1140() { let _: &ops::logs::Format = &any::<server::Log>().format; }
fn _1141() { let _: &u64 = &any::<server::Log>().slow_ms; }
fn _1142() { has!(server::Log: serde::Serialize + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _1143() { if let server::Plaintext::Refuse = &any::<server::Plaintext>() { } }
fn _1144() { if let server::Plaintext::Accept = &any::<server::Plaintext>() { } }
fn _1145() { has!(server::Plaintext: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + Copy); }
fn _1146(a0: &server::Running) { let _: std::net::SocketAddr = <server::Running>::grpc_addr(a0); }
fn _1147(a0: &server::Running) { let _: std::net::SocketAddr = <server::Running>::http_addr(a0); }
fn _1148(a0: &server::Running) { let _: &std::sync::Arc<node::Node> = <server::Running>::node(a0); }
fn _1149(a0: &server::Running) { let _: &ops::Checks = <server::Running>::ready(a0); }
async fn _1150(a0: server::Running) { let _: () = <server::Running>::stop(a0).await; }
fn _1151() { let _: &u64 = &any::<server::Timers>().heartbeat_ms; }
fn _1152() { let _: &u64 = &any::<server::Timers>().election_min_ms; }
fn _1153() { let _: &u64 = &any::<server::Timers>().election_max_ms; }
fn _1154() { let _: &u64 = &any::<server::Timers>().drain_ms; }
fn _1155() { let _: &u64 = &any::<server::Timers>().replace_lost_ms; }
fn _1156() { has!(server::Timers: serde::Serialize + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _1157() { let _: &std::path::PathBuf = &any::<server::Tls>().dir; }
fn _1158() { let _: &String = &any::<server::Tls>().name; }
fn _1159() { let _: &server::Plaintext = &any::<server::Tls>().plaintext; }
fn _1160() { has!(server::Tls: serde::Serialize + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _1161(a0: &server::Flags, a1: &dyn std::ops::Fn(&str) -> Option<std::ffi::OsString>) { let _: Result<server::Config, server::ConfigError> = server::load(a0, a1); }
fn _1162() { let _: () = server::metrics::declare(); }
fn _1163(a0: &server::Config) { let _: String = server::print(a0); }
async fn _1164(a0: server::Config) { let _: Result<(), server::Error> = server::run(a0).await; }
fn _1165(a0: &server::Flags) { let _: Result<(), server::Error> = server::serve(a0); }
async fn _1166(a0: server::Config) { let _: Result<server::Running, server::Error> = server::start(a0).await; }
async fn _1167(a0: server::Config, a1: server::Listeners) { let _: Result<server::Running, server::Error> = server::start_on(a0, a1).await; }
fn _1168() { let _: &std::time::Duration = &service::DEADLINE_DEFAULT; }
fn _1169() { let _: &std::time::Duration = &service::DEADLINE_MAX; }
fn _1170() { if let service::Door::Node(f0, f1, ..) = &any::<service::Door>() { let _: &std::sync::Arc<node::Node> = f0; let _: &std::sync::Arc<control::Control> = f1; } }
fn _1171() { has!(service::Door: Clone); }
fn _1172(a0: &service::Door) { let _: Option<(&std::sync::Arc<node::Node>, &std::sync::Arc<control::Control>)> = <service::Door>::node(a0); }
async fn _1173(a0: &service::Door, a1: &str, a2: types::Request, a3: router::Context) { let _: types::Result<types::Response> = <service::Door>::execute(a0, a1, a2, a3).await; }
async fn _1174(a1: service::Door, a2: types::Limits, a3: runtime::Clock) { let _: std::io::Result<service::Grpc> = <service::Grpc>::serve(any(), a1, a2, a3).await; }
fn _1175(a0: &service::Grpc) { let _: std::net::SocketAddr = <service::Grpc>::address(a0); }
async fn _1176(a0: &service::Grpc, a1: bool) { let _: () = <service::Grpc>::set_serving(a0, a1).await; }
fn _1177(a0: &service::Grpc) { let _: service::Health = <service::Grpc>::health(a0); }
async fn _1178(a0: &service::Grpc, a1: tokio::time::Instant) { let _: bool = <service::Grpc>::drain(a0, a1).await; }
async fn _1179(a0: service::Grpc, a1: tokio::time::Instant) { let _: () = <service::Grpc>::close(a0, a1).await; }
fn _1180() { has!(service::Health: Clone); }
async fn _1181(a0: &service::Health, a1: bool) { let _: () = <service::Health>::set_serving(a0, a1).await; }
fn _1182() { let _: &&str = &service::metrics::CALLS; }
fn _1183() { let _: &&str = &service::metrics::CONNECTIONS; }
fn _1184() { let _: &&str = &service::metrics::CONNECTIONS_REFUSED; }
fn _1185() { let _: &&str = &service::metrics::FAILURES; }
fn _1186() { let _: &&str = &service::metrics::FLUSH_ANSWERS; }
fn _1187() { let _: &&str = &service::metrics::IN_FLIGHT; }
fn _1188() { let _: &_ = &any::<service::metrics::Meters>().in_flight; }
fn _1189() { let _: &_ = &any::<service::metrics::Meters>().pipelines; }
fn _1190() { let _: &_ = &any::<service::metrics::Meters>().flush_answers; }
fn _1191() { let _: &_ = &any::<service::metrics::Meters>().turn_wait; }
fn _1192() { let _: &_ = &any::<service::metrics::Meters>().abandoned; }
fn _1193() { let _: service::metrics::Meters = <service::metrics::Meters>::look_up(); }
fn _1194(a0: &service::metrics::Meters, a1: service::metrics::Method, a2: std::time::Duration) { let _: () = <service::metrics::Meters>::answered(a0, a1, a2); }
fn _1195(a0: &service::metrics::Meters, a1: types::Class) { let _: () = <service::metrics::Meters>::refused(a0, a1); }
fn _1196(a0: &service::metrics::Meters, a1: &types::Error) { let _: () = <service::metrics::Meters>::failed(a0, a1); }
fn _1197() { if let service::metrics::Method::Get = &any::<service::metrics::Method>() { } }
fn _1198() { if let service::metrics::Method::BatchGet = &any::<service::metrics::Method>() { } }
fn _1199() { if let service::metrics::Method::Put = &any::<service::metrics::Method>() { } }
fn _1200() { if let service::metrics::Method::Delete = &any::<service::metrics::Method>() { } }
fn _1201() { if let service::metrics::Method::Increment = &any::<service::metrics::Method>() { } }
fn _1202() { if let service::metrics::Method::CompareAndSwap = &any::<service::metrics::Method>() { } }
fn _1203() { if let service::metrics::Method::Batch = &any::<service::metrics::Method>() { } }
fn _1204() { if let service::metrics::Method::Scan = &any::<service::metrics::Method>() { } }
fn _1205() { if let service::metrics::Method::ScanPage = &any::<service::metrics::Method>() { } }
fn _1206() { if let service::metrics::Method::History = &any::<service::metrics::Method>() { } }
fn _1207() { if let service::metrics::Method::Changes = &any::<service::metrics::Method>() { } }
fn _1208() { if let service::metrics::Method::ChangesPage = &any::<service::metrics::Method>() { } }
fn _1209() { if let service::metrics::Method::Rollback = &any::<service::metrics::Method>() { } }
fn _1210() { if let service::metrics::Method::Snapshot = &any::<service::metrics::Method>() { } }
fn _1211() { if let service::metrics::Method::Administration = &any::<service::metrics::Method>() { } }
fn _1212() { if let service::metrics::Method::CreateOrder = &any::<service::metrics::Method>() { } }
fn _1213() { if let service::metrics::Method::Transition = &any::<service::metrics::Method>() { } }
fn _1214() { if let service::metrics::Method::GetOrder = &any::<service::metrics::Method>() { } }
fn _1215() { if let service::metrics::Method::ListUserOrders = &any::<service::metrics::Method>() { } }
fn _1216() { if let service::metrics::Method::UserStats = &any::<service::metrics::Method>() { } }
fn _1217() { if let service::metrics::Method::Archive = &any::<service::metrics::Method>() { } }
fn _1218() { if let service::metrics::Method::GetProduct = &any::<service::metrics::Method>() { } }
fn _1219() { if let service::metrics::Method::QueuePut = &any::<service::metrics::Method>() { } }
fn _1220() { if let service::metrics::Method::QueueTake = &any::<service::metrics::Method>() { } }
fn _1221() { if let service::metrics::Method::QueueStep = &any::<service::metrics::Method>() { } }
fn _1222() { if let service::metrics::Method::QueueRead = &any::<service::metrics::Method>() { } }
fn _1223() { if let service::metrics::Method::Lease = &any::<service::metrics::Method>() { } }
fn _1224() { has!(service::metrics::Method: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + Copy); }
fn _1225() { let _: &&'static [service::metrics::Method] = &<service::metrics::Method>::ALL; }
fn _1226(a0: service::metrics::Method) { let _: &'static str = <service::metrics::Method>::label(a0); }
fn _1227(a0: &types::Request) { let _: service::metrics::Method = <service::metrics::Method>::of(a0); }
fn _1228() { let _: &&str = &service::metrics::PIPELINES; }
fn _1229() { let _: &[&str; 4] = &service::metrics::PROTOCOLS; }
fn _1230() { let _: &&str = &service::metrics::QUEUE_JOBS; }
fn _1231() { let _: &&str = &service::metrics::QUEUE_OLDEST; }
fn _1232() { let _: &&str = &service::metrics::REFUSED; }
fn _1233() { let _: &&str = &service::metrics::SECONDS; }
fn _1234() { let _: () = service::metrics::describe(); }
fn _1235(a0: service::Door, a1: types::Limits, a2: runtime::Clock) { let _: _ = service::services(a0, a1, a2); }
fn _1236() { let _: &types::Epoch = &any::<shard::Abandon>().epoch; }
fn _1237() { let _: &types::Epoch = &any::<shard::Abandon>().next; }
fn _1238() { has!(shard::Abandon: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + Copy); }
fn _1239(a0: shard::Abandon) { let _: wire::proto::internal::Abandon = <shard::Abandon>::to_log(a0); }
fn _1240() { let _: &types::Epoch = &any::<shard::Absorb>().epoch; }
fn _1241() { let _: &types::ShardId = &any::<shard::Absorb>().right; }
fn _1242() { let _: &types::Epoch = &any::<shard::Absorb>().sealed; }
fn _1243() { let _: &bytes::Bytes = &any::<shard::Absorb>().end; }
fn _1244() { let _: &u64 = &any::<shard::Absorb>().members_at; }
fn _1245() { has!(shard::Absorb: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _1246(a0: &shard::Absorb) { let _: wire::proto::internal::Absorb = <shard::Absorb>::to_log(a0); }
fn _1247() { let _: &types::ShardId = &any::<shard::Born>().parent; }
fn _1248() { let _: &shard::Record = &any::<shard::Born>().record; }
fn _1249() { has!(shard::Born: Clone + std::fmt::Debug); }
fn _1250() { let _: &u64 = &any::<shard::Checksum>().index; }
fn _1251() { let _: &u32 = &any::<shard::Checksum>().checksum; }
fn _1252() { let _: &u64 = &any::<shard::Checksum>().versions; }
fn _1253() { has!(shard::Checksum: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + Copy); }
fn _1254() { let _: &types::ReplicaId = &any::<shard::ChildReplica>().replica; }
fn _1255() { let _: &types::NodeId = &any::<shard::ChildReplica>().node; }
fn _1256() { let _: &types::Incarnation = &any::<shard::ChildReplica>().incarnation; }
fn _1257() { let _: &bool = &any::<shard::ChildReplica>().voter; }
fn _1258() { has!(shard::ChildReplica: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + Copy); }
fn _1259() { let _: &types::ShardId = &any::<shard::Departure>().shard; }
fn _1260() { let _: &types::ShardId = &any::<shard::Departure>().carrier; }
fn _1261() { has!(shard::Departure: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _1262(a0: &dyn storage::Reader) { let _: storage::Result<Vec<shard::Departure>> = <shard::Departure>::load_all(a0); }
fn _1263(a0: &shard::Departure, a1: &dyn storage::Engine, a2: &shard::Home) { let _: types::Result<Option<shard::Record>> = <shard::Departure>::create_replica(a0, a1, a2); }
fn _1264(a0: &shard::Departure, a1: &dyn storage::Engine) { let _: storage::Result<()> = <shard::Departure>::erase(a0, a1); }
fn _1265() { let _: &types::Epoch = &any::<shard::Exchange>().epoch; }
fn _1266() { let _: &types::Epoch = &any::<shard::Exchange>().sealed; }
fn _1267() { let _: &u64 = &any::<shard::Exchange>().members_at; }
fn _1268() { let _: &Vec<types::ShardId> = &any::<shard::Exchange>().joining; }
fn _1269() { let _: &Vec<shard::Leaver> = &any::<shard::Exchange>().leaving; }
fn _1270() { has!(shard::Exchange: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _1271(a0: &shard::Exchange) { let _: wire::proto::internal::Exchange = <shard::Exchange>::to_log(a0); }
fn _1272() { let _: &bytes::Bytes = &any::<shard::FollowRequest>().start; }
fn _1273() { let _: &bytes::Bytes = &any::<shard::FollowRequest>().end; }
fn _1274() { let _: &types::Position = &any::<shard::FollowRequest>().position; }
fn _1275() { let _: &bool = &any::<shard::FollowRequest>().with_replaced; }
fn _1276() { let _: &storage::changes::PageLimits = &any::<shard::FollowRequest>().limits; }
fn _1277() { let _: &Option<types::Timestamp> = &any::<shard::FollowRequest>().until; }
fn _1278() { let _: &bool = &any::<shard::FollowRequest>().with_progress; }
fn _1279() { has!(shard::FollowRequest: Clone + std::fmt::Debug); }
fn _1280() { let _: &types::NodeId = &any::<shard::Home>().node; }
fn _1281() { let _: &types::Incarnation = &any::<shard::Home>().incarnation; }
fn _1282() { let _: &_ = &any::<shard::Home>().news; }
fn _1283() { has!(shard::Home: Clone + std::fmt::Debug); }
fn _1284() { let _: &types::ShardId = &any::<shard::Leaver>().shard; }
fn _1285() { let _: &u32 = &any::<shard::Leaver>().generation; }
fn _1286() { let _: &Vec<shard::ChildReplica> = &any::<shard::Leaver>().replicas; }
fn _1287() { has!(shard::Leaver: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _1288() { has!(shard::Load: Default); }
fn _1289(a0: &shard::Load, a1: &bytes::Bytes) { let _: () = <shard::Load>::count(a0, a1); }
fn _1290(a0: &shard::Load) { let _: u64 = <shard::Load>::requests(a0); }
fn _1291(a0: &shard::Load) { let _: u64 = <shard::Load>::written(a0); }
fn _1292(a0: &shard::Load) { let _: u64 = <shard::Load>::bytes(a0); }
fn _1293(a0: &shard::Load) { let _: Vec<(bytes::Bytes, u64)> = <shard::Load>::take_sample(a0); }
fn _1294() { let _: &usize = &shard::NEWS_MAX; }
fn _1295() { if let shard::News::Born(f0, ..) = &any::<shard::News>() { let _: &shard::Born = f0; } }
fn _1296() { if let shard::News::Absorbed(f0, ..) = &any::<shard::News>() { let _: &types::ShardId = f0; } }
fn _1297() { if let shard::News::Guests = &any::<shard::News>() { } }
fn _1298() { has!(shard::News: Clone + std::fmt::Debug); }
fn _1299() { let _: &bytes::Bytes = &any::<shard::PageRequest>().start; }
fn _1300() { let _: &bytes::Bytes = &any::<shard::PageRequest>().end; }
fn _1301() { let _: &bool = &any::<shard::PageRequest>().reverse; }
fn _1302() { let _: &bool = &any::<shard::PageRequest>().count_only; }
fn _1303() { let _: &usize = &any::<shard::PageRequest>().rows_max; }
fn _1304() { let _: &usize = &any::<shard::PageRequest>().bytes_max; }
fn _1305() { let _: &types::ReadLevel = &any::<shard::PageRequest>().level; }
fn _1306() { has!(shard::PageRequest: Clone + std::fmt::Debug); }
fn _1307() { let _: &types::ShardId = &any::<shard::Record>().shard; }
fn _1308() { let _: &types::ReplicaId = &any::<shard::Record>().replica; }
fn _1309() { let _: &types::TableId = &any::<shard::Record>().table; }
fn _1310() { let _: &bytes::Bytes = &any::<shard::Record>().start; }
fn _1311() { let _: &bytes::Bytes = &any::<shard::Record>().end; }
fn _1312() { let _: &types::Epoch = &any::<shard::Record>().epoch; }
fn _1313() { let _: &u32 = &any::<shard::Record>().generation; }
fn _1314() { let _: &bool = &any::<shard::Record>().tombstone; }
fn _1315() { has!(shard::Record: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _1316(a0: &types::ShardDescriptor, a1: types::ReplicaId) { let _: shard::Record = <shard::Record>::of(a0, a1); }
fn _1317(a0: &dyn storage::Reader, a1: types::ShardId) { let _: types::Result<Option<shard::Record>> = <shard::Record>::load(a0, a1); }
fn _1318(a0: &dyn storage::Reader) { let _: types::Result<Vec<shard::Record>> = <shard::Record>::load_all(a0); }
fn _1319(a0: &shard::Record, a1: &dyn storage::Engine) { let _: types::Result<()> = <shard::Record>::store(a0, a1); }
fn _1320(a0: &shard::Record, a1: &mut storage::Batch) { let _: () = <shard::Record>::put(a0, a1); }
fn _1321(a0: &shard::Record, a1: &mut storage::Batch) { let _: () = <shard::Record>::entomb(a0, a1); }
fn _1322(a0: &shard::Record, a1: &dyn storage::Engine) { let _: storage::Result<bool> = <shard::Record>::remove_traces(a0, a1); }
fn _1323(a0: &shard::Record, a1: &dyn storage::Engine, a2: &bytes::Bytes, a3: &bytes::Bytes) { let _: storage::Result<()> = <shard::Record>::destroy(a0, a1, a2, a3); }
fn _1324() { has!(shard::Registry: Default); }
fn _1325(a0: &shard::Registry, a1: types::ShardId) { let _: Option<std::sync::Arc<shard::Shard>> = <shard::Registry>::get(a0, a1); }
fn _1326(a0: &shard::Registry) { let _: Vec<std::sync::Arc<shard::Shard>> = <shard::Registry>::all(a0); }
fn _1327(a0: &shard::Registry) { let _: Vec<std::sync::Arc<shard::Shard>> = <shard::Registry>::groups(a0); }
fn _1328(a0: &shard::Registry) { let _: Vec<std::sync::Arc<shard::Shard>> = <shard::Registry>::of_tables(a0); }
fn _1329(a0: &shard::Registry, a1: &[std::sync::Arc<shard::Shard>]) { let _: () = <shard::Registry>::update_guests(a0, a1); }
fn _1330(a0: &shard::Registry, a1: std::sync::Arc<shard::Shard>) { let _: () = <shard::Registry>::insert(a0, a1); }
fn _1331(a0: &shard::Registry, a1: types::ShardId) { let _: () = <shard::Registry>::remove(a0, a1); }
async fn _1332(a0: &shard::Registry, a1: types::ShardId) { let _: std::sync::Arc<shard::Shard> = <shard::Registry>::wait_for(a0, a1).await; }
fn _1333() { let _: &types::Timestamp = &any::<shard::Repair>().seen; }
fn _1334() { let _: &Vec<(bytes::Bytes, Option<bytes::Bytes>)> = &any::<shard::Repair>().rows; }
fn _1335() { has!(shard::Repair: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _1336() { let _: &(bytes::Bytes, bytes::Bytes) = &any::<shard::Reset>().view; }
fn _1337() { let _: &(bytes::Bytes, bytes::Bytes) = &any::<shard::Reset>().source; }
fn _1338() { let _: &types::Position = &any::<shard::Reset>().expected; }
fn _1339() { has!(shard::Reset: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _1340() { let _: &types::Epoch = &any::<shard::Seal>().epoch; }
fn _1341() { let _: &types::Epoch = &any::<shard::Seal>().sealed; }
fn _1342() { let _: &types::ShardId = &any::<shard::Seal>().into; }
fn _1343() { let _: &u64 = &any::<shard::Seal>().members_at; }
fn _1344() { has!(shard::Seal: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + Copy); }
fn _1345(a0: shard::Seal) { let _: wire::proto::internal::Seal = <shard::Seal>::to_log(a0); }
fn _1346<T>() { let _: &T = &any::<shard::Served<T>>().body; }
fn _1347<T>() { let _: &types::Role = &any::<shard::Served<T>>().role; }
fn _1348<T>() { let _: &types::Timestamp = &any::<shard::Served<T>>().as_of; }
fn _1349<T>() { let _: &Option<std::time::Duration> = &any::<shard::Served<T>>().age; }
fn _1350<T>() { let _: &types::Epoch = &any::<shard::Served<T>>().epoch; }
async fn _1351(a0: &shard::Shard, a1: types::Epoch, a2: shard::FollowRequest, a3: tokio::time::Instant) { let _: types::Result<shard::Served<shard::ShardChanges>> = <shard::Shard>::changes(a0, a1, a2, a3).await; }
fn _1352(a0: &shard::Shard, a1: std::time::Duration) { let _: bool = <shard::Shard>::keeps_up(a0, a1); }
fn _1353(a0: &shard::Shard, a1: impl std::ops::Fn(types::ShardId) -> bool) { let _: types::Result<()> = <shard::Shard>::remove_guests(a0, a1); }
fn _1354(a0: &shard::Shard) { let _: Option<types::ShardId> = <shard::Shard>::carrier(a0); }
fn _1355(a0: &shard::Shard) { let _: bool = <shard::Shard>::is_carrier(a0); }
fn _1356(a0: &shard::Shard) { let _: Option<u32> = <shard::Shard>::generation(a0); }
fn _1357(a0: &shard::Shard) { let _: types::ShardId = <shard::Shard>::id(a0); }
fn _1358(a0: &shard::Shard) { let _: types::ReplicaId = <shard::Shard>::replica(a0); }
fn _1359(a0: &shard::Shard) { let _: &shard::Load = <shard::Shard>::load(a0); }
fn _1360(a0: &shard::Shard) { let _: &raft::Group = <shard::Shard>::group(a0); }
fn _1361(a0: &shard::Shard, a1: types::ReplicaId, a2: types::ReplicaId, a3: raft::Kind, a4: bytes::Bytes) { let _: () = <shard::Shard>::receive(a0, a1, a2, a3, a4, any()); }
fn _1362(a0: &shard::Shard) { let _: std::sync::Arc<shard::State> = <shard::Shard>::state(a0); }
fn _1363(a0: &shard::Shard) { let _: types::Epoch = <shard::Shard>::epoch(a0); }
fn _1364(a0: &shard::Shard) { let _: &std::sync::Arc<dyn storage::Engine> = <shard::Shard>::engine(a0); }
fn _1365(a0: &shard::Shard) { let _: _ = <shard::Shard>::applied(a0); }
fn _1366(a0: &shard::Shard) { let _: &_ = <shard::Shard>::awaited(a0); }
fn _1367(a0: &shard::Shard, a1: u64) { let _: () = <shard::Shard>::set_history_ms(a0, a1); }
fn _1368(a0: &shard::Shard) { let _: bool = <shard::Shard>::is_leader(a0); }
fn _1369(a0: &shard::Shard) { let _: Option<(types::ReplicaId, types::NodeId)> = <shard::Shard>::leader(a0); }
fn _1370(a0: &shard::Shard, a1: types::Rank) { let _: types::Result<()> = <shard::Shard>::admit(a0, a1); }
async fn _1371(a0: &shard::Shard, a1: types::Epoch, a2: types::Write, a3: tokio::time::Instant) { let _: types::Result<shard::Served<types::Outcome>> = <shard::Shard>::write(a0, a1, a2, a3).await; }
async fn _1372(a0: &shard::Shard, a1: types::Epoch, a2: shard::ViewCommand, a3: tokio::time::Instant) { let _: types::Result<types::Outcome> = <shard::Shard>::apply_to_view(a0, a1, a2, a3).await; }
async fn _1373(a0: &shard::Shard, a1: &shard::Split, a2: tokio::time::Instant) { let _: types::Result<()> = <shard::Shard>::split(a0, a1, a2).await; }
async fn _1374(a0: &shard::Shard, a1: shard::Seal, a2: tokio::time::Instant) { let _: types::Result<()> = <shard::Shard>::seal(a0, a1, a2).await; }
async fn _1375(a0: &shard::Shard, a1: &shard::Absorb, a2: tokio::time::Instant) { let _: types::Result<()> = <shard::Shard>::absorb(a0, a1, a2).await; }
async fn _1376(a0: &shard::Shard, a1: shard::Abandon, a2: tokio::time::Instant) { let _: types::Result<()> = <shard::Shard>::abandon(a0, a1, a2).await; }
async fn _1377(a0: &shard::Shard, a1: &shard::Exchange, a2: tokio::time::Instant) { let _: types::Result<()> = <shard::Shard>::exchange(a0, a1, a2).await; }
fn _1378(a0: &shard::Shard) { let _: bool = <shard::Shard>::has_log_of_the_past(a0); }
async fn _1379(a0: &shard::Shard) { let _: () = <shard::Shard>::forget_the_past(a0).await; }
async fn _1380(a0: &shard::Shard, a1: u64, a2: tokio::time::Instant) { let _: types::Result<()> = <shard::Shard>::note_checksum(a0, a1, a2).await; }
async fn _1381(a0: &shard::Shard, a1: u64, a2: tokio::time::Instant) { let _: types::Result<shard::Checksum> = <shard::Shard>::checksum(a0, a1, a2).await; }
async fn _1382(a0: &shard::Shard) { let _: () = <shard::Shard>::stop(a0).await; }
fn _1383(a0: &shard::Shard) { let _: bool = <shard::Shard>::has_ended(a0); }
async fn _1384(a0: &shard::Shard) { let _: types::Result<Option<bytes::Bytes>> = <shard::Shard>::middle(a0).await; }
async fn _1385(a0: &shard::Shard, a1: types::Epoch, a2: &[bytes::Bytes], a3: types::ReadLevel, a4: tokio::time::Instant) { let _: types::Result<shard::Served<Vec<Option<types::Versioned>>>> = <shard::Shard>::read(a0, a1, a2, a3, a4).await; }
async fn _1386(a0: &shard::Shard, a1: types::Epoch, a2: shard::PageRequest, a3: tokio::time::Instant) { let _: types::Result<shard::Served<shard::ShardPage>> = <shard::Shard>::scan(a0, a1, a2, a3).await; }
async fn _1387(a0: &shard::Shard, a1: types::Epoch, a2: bytes::Bytes, a3: types::Timestamp, a4: (usize, usize), a5: tokio::time::Instant) { let _: types::Result<shard::Served<Vec<storage::mvcc::Version>>> = <shard::Shard>::history(a0, a1, a2, a3, a4, a5).await; }
async fn _1388(a0: &shard::Shard, a1: tokio::time::Instant) { let _: types::Result<()> = <shard::Shard>::confirm(a0, a1).await; }
async fn _1389(a0: &shard::Shard, a1: tokio::time::Instant, a2: bool) { let _: types::Result<()> = <shard::Shard>::catch_up(a0, a1, a2).await; }
async fn _1390(a0: shard::ShardOptions, a1: std::sync::Arc<dyn storage::Engine>, a2: storage::LogWriter, a3: std::sync::Arc<dyn raft::Transport>) { let _: Result<std::sync::Arc<shard::Shard>, raft::GroupError> = <shard::Shard>::start(a0, a1, a2, a3).await; }
fn _1391(a0: &shard::Shard, a1: impl std::ops::Fn(types::ShardId) -> Option<std::sync::Arc<shard::Shard>>) { let _: Vec<std::sync::Arc<shard::Shard>> = <shard::Shard>::new_guests(a0, a1); }
fn _1392(a0: &shard::Shard, a1: types::TableId, a2: types::Timestamp) { let _: () = <shard::Shard>::pin_history(a0, a1, a2); }
async fn _1393(a0: &shard::Shard, a1: Option<types::Timestamp>, a2: tokio::time::Instant) { let _: () = <shard::Shard>::maintain(a0, a1, a2).await; }
fn _1394() { let _: &Vec<storage::changes::ChangedVersion> = &any::<shard::ShardChanges>().changes; }
fn _1395() { let _: &types::Position = &any::<shard::ShardChanges>().position; }
fn _1396() { has!(shard::ShardChanges: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _1397() { let _: &types::ShardId = &any::<shard::ShardOptions>().shard; }
fn _1398() { let _: &types::ReplicaId = &any::<shard::ShardOptions>().replica; }
fn _1399() { let _: &u32 = &any::<shard::ShardOptions>().generation; }
fn _1400() { let _: &shard::Home = &any::<shard::ShardOptions>().home; }
fn _1401() { let _: &shard::State = &any::<shard::ShardOptions>().fresh; }
fn _1402() { let _: &raft::Timers = &any::<shard::ShardOptions>().timers; }
fn _1403() { let _: &raft::LogBounds = &any::<shard::ShardOptions>().log; }
fn _1404() { let _: &u64 = &any::<shard::ShardOptions>().history_ms; }
fn _1405() { let _: &runtime::Clock = &any::<shard::ShardOptions>().clock; }
fn _1406() { has!(shard::ShardOptions: Clone + std::fmt::Debug); }
fn _1407() { let _: &Vec<(bytes::Bytes, storage::mvcc::Version)> = &any::<shard::ShardPage>().rows; }
fn _1408() { let _: &u64 = &any::<shard::ShardPage>().count; }
fn _1409() { let _: &Option<bytes::Bytes> = &any::<shard::ShardPage>().next; }
fn _1410() { has!(shard::ShardPage: Clone + Default + std::fmt::Debug); }
fn _1411() { let _: &types::Epoch = &any::<shard::Split>().epoch; }
fn _1412() { let _: &bytes::Bytes = &any::<shard::Split>().at; }
fn _1413() { let _: &types::ShardId = &any::<shard::Split>().child; }
fn _1414() { let _: &u64 = &any::<shard::Split>().members_at; }
fn _1415() { let _: &Vec<shard::ChildReplica> = &any::<shard::Split>().replicas; }
fn _1416() { has!(shard::Split: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _1417(a0: &shard::Split) { let _: wire::proto::internal::Split = <shard::Split>::to_log(a0); }
fn _1418() { let _: &types::TableId = &any::<shard::State>().table; }
fn _1419() { let _: &bytes::Bytes = &any::<shard::State>().start; }
fn _1420() { let _: &bytes::Bytes = &any::<shard::State>().end; }
fn _1421() { let _: &types::Epoch = &any::<shard::State>().epoch; }
fn _1422() { let _: &types::Timestamp = &any::<shard::State>().last_timestamp; }
fn _1423() { let _: &types::Timestamp = &any::<shard::State>().horizon; }
fn _1424() { let _: &u64 = &any::<shard::State>().requests_from_ms; }
fn _1425() { let _: &u64 = &any::<shard::State>().issued_max_ms; }
fn _1426() { let _: &types::Timestamp = &any::<shard::State>().carried_until; }
fn _1427() { let _: &u64 = &any::<shard::State>().divided_at; }
fn _1428() { let _: &Option<types::ShardId> = &any::<shard::State>().sealed_for; }
fn _1429() { let _: &Vec<types::ShardId> = &any::<shard::State>().absorbed; }
fn _1430() { let _: &_ = &any::<shard::State>().written; }
fn _1431() { let _: &_ = &any::<shard::State>().trimmed; }
fn _1432() { let _: &keyspace::Watermarks = &any::<shard::State>().watermarks; }
fn _1433() { let _: &Option<bytes::Bytes> = &any::<shard::State>().mark; }
fn _1434() { has!(shard::State: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _1435(a0: &dyn storage::Reader, a1: types::ShardId) { let _: storage::Result<Option<shard::State>> = <shard::State>::load(a0, a1); }
fn _1436(a0: types::TableId, a1: bytes::Bytes, a2: bytes::Bytes, a3: types::Epoch) { let _: shard::State = <shard::State>::fresh(a0, a1, a2, a3); }
fn _1437(a0: &shard::State, a1: &[u8]) { let _: bool = <shard::State>::owns(a0, a1); }
fn _1438(a0: &shard::State, a1: &[u8], a2: &[u8]) { let _: bool = <shard::State>::owns_all(a0, a1, a2); }
fn _1439(a0: &mut shard::State, a1: types::Timestamp) { let _: () = <shard::State>::raise_horizon(a0, a1); }
fn _1440(a0: &mut shard::State, a1: shard::State) { let _: () = <shard::State>::take_past(a0, a1); }
fn _1441(a0: &mut shard::State, a1: &bytes::Bytes) { let _: (_, keyspace::Watermarks) = <shard::State>::split_past(a0, a1); }
fn _1442(a0: &shard::State) { let _: bytes::Bytes = <shard::State>::encode(a0); }
fn _1443(a0: bytes::Bytes) { let _: types::Result<shard::State> = <shard::State>::decode(a0); }
fn _1444() { has!(shard::Summary: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _1445(a0: bytes::Bytes) { let _: types::Result<shard::Summary> = <shard::Summary>::decode(a0); }
fn _1446(a0: &shard::Summary, a1: &dyn storage::Reader) { let _: storage::Result<bool> = <shard::Summary>::concerns_others(a0, a1); }
fn _1447() { let _: &shard::Record = &any::<shard::Survivor>().record; }
fn _1448() { let _: &Option<shard::State> = &any::<shard::Survivor>().state; }
fn _1449() { let _: &shard::State = &any::<shard::Survivor>().end; }
fn _1450() { let _: &raft::StoppedReplica = &any::<shard::Survivor>().log; }
fn _1451() { let _: &Vec<(types::Timestamp, types::Write)> = &any::<shard::Survivor>().writes; }
fn _1452() { has!(shard::Survivor: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _1453(a0: &dyn storage::Reader) { let _: types::Result<Vec<shard::Survivor>> = <shard::Survivor>::load_all(a0); }
fn _1454(a0: &shard::Survivor) { let _: types::Timestamp = <shard::Survivor>::newest(a0); }
fn _1455(a0: &shard::Survivor, a1: types::ReplicaId, a2: types::NodeId, a3: types::Timestamp, a4: bool, a5: &mut storage::Batch) { let _: () = <shard::Survivor>::take_over(a0, a1, a2, a3, a4, a5); }
fn _1456(a0: &shard::Survivor, a1: types::ReplicaId, a2: &mut storage::Batch) { let _: () = <shard::Survivor>::begin_anew(a0, a1, a2); }
fn _1457() { if let shard::ViewCommand::Update(f0, ..) = &any::<shard::ViewCommand>() { let _: &shard::ViewUpdate = f0; } }
fn _1458() { if let shard::ViewCommand::Repair(f0, ..) = &any::<shard::ViewCommand>() { let _: &shard::Repair = f0; } }
fn _1459() { if let shard::ViewCommand::Reset(f0, ..) = &any::<shard::ViewCommand>() { let _: &shard::Reset = f0; } }
fn _1460() { has!(shard::ViewCommand: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _1461(a0: &shard::ViewCommand) { let _: wire::proto::internal::Upkeep = <shard::ViewCommand>::to_log(a0); }
fn _1462(a0: wire::proto::internal::Upkeep) { let _: types::Result<shard::ViewCommand> = <shard::ViewCommand>::from_log(a0); }
fn _1463(a0: &shard::ViewCommand) { let _: bytes::Bytes = <shard::ViewCommand>::encode(a0); }
fn _1464(a0: bytes::Bytes) { let _: types::Result<shard::ViewCommand> = <shard::ViewCommand>::decode(a0); }
fn _1465(a0: &shard::ViewCommand) { let _: usize = <shard::ViewCommand>::bytes(a0); }
fn _1466(a0: &shard::ViewCommand, a1: &shard::State) { let _: bool = <shard::ViewCommand>::lies_within(a0, a1); }
fn _1467() { let _: &(bytes::Bytes, bytes::Bytes) = &any::<shard::ViewUpdate>().view; }
fn _1468() { let _: &(bytes::Bytes, bytes::Bytes) = &any::<shard::ViewUpdate>().source; }
fn _1469() { let _: &types::Position = &any::<shard::ViewUpdate>().from; }
fn _1470() { let _: &types::Position = &any::<shard::ViewUpdate>().to; }
fn _1471() { let _: &Vec<bytes::Bytes> = &any::<shard::ViewUpdate>().effects; }
fn _1472() { has!(shard::ViewUpdate: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _1473() { let _: &&str = &shard::metrics::ABANDONED; }
fn _1474() { let _: &&str = &shard::metrics::COMMANDS_APPLIED; }
fn _1475() { let _: &&str = &shard::metrics::GATE_READS; }
fn _1476() { let _: &&str = &shard::metrics::OVERLOADED; }
fn _1477() { let _: &&str = &shard::metrics::PROOFS_ASKED; }
fn _1478() { let _: &&str = &shard::metrics::PROPOSAL_COMMANDS; }
fn _1479() { let _: &&str = &shard::metrics::PROPOSAL_GUESTS; }
fn _1480() { let _: &&str = &shard::metrics::QUEUE_WAIT; }
fn _1481() { let _: &&str = &shard::metrics::READS_FROM_DISK; }
fn _1482() { let _: &&str = &shard::metrics::REPEATS; }
fn _1483() { let _: () = shard::metrics::describe(); }
fn _1484(a0: &dyn storage::Engine, a1: types::ShardId, a2: &[u8], a3: &[u8]) { let _: storage::Result<Option<types::ShardId>> = shard::other_owner(a0, a1, a2, a3); }
fn _1485(a0: types::Timestamp) { let _: u64 = shard::requests_from(a0); }
fn _1486(a0: &dyn storage::Engine) { let _: storage::Result<Vec<shard::Record>> = shard::survivors(a0); }
fn _1487(a0: &dyn storage::Engine) { let _: storage::Result<storage::Ranges> = shard::unowned(a0); }
fn _1488() { let _: &Vec<storage::Mutation> = &any::<storage::Batch>().changes; }
fn _1489() { has!(storage::Batch: Clone + std::cmp::Eq + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _1490() { let _: storage::Batch = <storage::Batch>::new(); }
fn _1491(a0: &mut storage::Batch, a1: storage::Family, a2: impl std::convert::Into<bytes::Bytes>, a3: impl std::convert::Into<bytes::Bytes>) { let _: () = <storage::Batch>::put(a0, a1, a2, a3); }
fn _1492(a0: &mut storage::Batch, a1: storage::Family, a2: impl std::convert::Into<bytes::Bytes>) { let _: () = <storage::Batch>::delete(a0, a1, a2); }
fn _1493(a0: &mut storage::Batch, a1: storage::Family, a2: impl std::convert::Into<bytes::Bytes>, a3: impl std::convert::Into<bytes::Bytes>) { let _: () = <storage::Batch>::delete_range(a0, a1, a2, a3); }
fn _1494(a0: &storage::Batch) { let _: bool = <storage::Batch>::is_empty(a0); }
fn _1495<This>(a0: &mut This) where This: storage::Cursor { let _: () = <This as storage::Cursor>::seek_first(a0); }
fn _1496<This>(a0: &mut This) where This: storage::Cursor { let _: () = <This as storage::Cursor>::seek_last(a0); }
fn _1497<This>(a0: &mut This, a1: &[u8]) where This: storage::Cursor { let _: () = <This as storage::Cursor>::seek(a0, a1); }
fn _1498<This>(a0: &mut This, a1: &[u8]) where This: storage::Cursor { let _: () = <This as storage::Cursor>::seek_back(a0, a1); }
fn _1499<This>(a0: &mut This) where This: storage::Cursor { let _: () = <This as storage::Cursor>::next(a0); }
fn _1500<This>(a0: &mut This) where This: storage::Cursor { let _: () = <This as storage::Cursor>::previous(a0); }
fn _1501<This>(a0: &This) where This: storage::Cursor { let _: Option<(&[u8], &[u8])> = <This as storage::Cursor>::entry(a0); }
fn _1502<This>(a0: &This) where This: storage::Cursor { let _: storage::Result<()> = <This as storage::Cursor>::status(a0); }
fn _1503<This>(a0: &This, a1: storage::Batch) where This: storage::Engine { let _: storage::Result<()> = <This as storage::Engine>::write(a0, a1); }
fn _1504<This>(a0: &This) where This: storage::Engine { let _: storage::Result<()> = <This as storage::Engine>::sync(a0); }
fn _1505<This>(a0: &This) where This: storage::Engine { let _: storage::Result<()> = <This as storage::Engine>::ensure_unbroken(a0); }
fn _1506<This>(a0: &This, a1: storage::Batch) where This: storage::Engine { let _: storage::Result<()> = <This as storage::Engine>::erase(a0, a1); }
fn _1507<This>(a0: &This, a1: &storage::Ranges, a2: bool) where This: storage::Engine { let _: storage::Result<bool> = <This as storage::Engine>::reclaim(a0, a1, a2); }
fn _1508<This>(a0: &This) where This: storage::Engine { let _: std::sync::Arc<dyn storage::Reader> = <This as storage::Engine>::snapshot(a0); }
fn _1509<This>(a0: &This, a1: &std::path::Path) where This: storage::Engine { let _: storage::Result<Box<dyn storage::TableWriter>> = <This as storage::Engine>::table_writer(a0, a1); }
fn _1510<This>(a0: &This, a1: &str, a2: &storage::Ranges, a3: &[std::path::PathBuf]) where This: storage::Engine { let _: storage::Result<()> = <This as storage::Engine>::install(a0, a1, a2, a3); }
fn _1511<This>(a0: &This) where This: storage::Engine { let _: &storage::Horizons = <This as storage::Engine>::horizons(a0); }
fn _1512<This>(a0: &This) where This: storage::Engine { let _: std::path::PathBuf = <This as storage::Engine>::staging(a0); }
fn _1513<This>(a0: &This, a1: types::Level) where This: storage::Engine { let _: storage::Result<()> = <This as storage::Engine>::raise_level(a0, a1); }
fn _1514<This>(a0: &This, a1: &[u8], a2: &[u8]) where This: storage::Engine { let _: storage::Result<()> = <This as storage::Engine>::compact(a0, a1, a2); }
fn _1515<This>(a0: &This) where This: storage::Engine { let _: storage::Result<u64> = <This as storage::Engine>::free_bytes(a0); }
fn _1516<This>(a0: &This) where This: storage::Engine { let _: storage::Result<u64> = <This as storage::Engine>::reserve_bytes(a0); }
fn _1517<This>(a0: &This, a1: &[u8], a2: &[u8]) where This: storage::Engine { let _: storage::Result<u64> = <This as storage::Engine>::bytes_in(a0, a1, a2); }
fn _1518<This>(a0: &This) where This: storage::Engine { let _: () = <This as storage::Engine>::yield_processor(a0); }
fn _1519<This>(a0: &This) where This: storage::Engine { let _: Vec<(&'static str, f64)> = <This as storage::Engine>::gauges(a0); }
fn _1520() { if let storage::Error::Corruption(f0, ..) = &any::<storage::Error>() { let _: &String = f0; } }
fn _1521() { if let storage::Error::LogShrank { directory: f0, synced: f1, recovered: f2, .. } = &any::<storage::Error>() { let _: &std::path::PathBuf = f0; let _: &u64 = f1; let _: &u64 = f2; } }
fn _1522() { if let storage::Error::Locked(f0, ..) = &any::<storage::Error>() { let _: &std::path::PathBuf = f0; } }
fn _1523() { if let storage::Error::Foreign { directory: f0, why: f1, .. } = &any::<storage::Error>() { let _: &std::path::PathBuf = f0; let _: &String = f1; } }
fn _1524() { if let storage::Error::DiskFull(f0, ..) = &any::<storage::Error>() { let _: &String = f0; } }
fn _1525() { if let storage::Error::Io(f0, ..) = &any::<storage::Error>() { let _: &String = f0; } }
fn _1526() { if let storage::Error::Stopped = &any::<storage::Error>() { } }
fn _1527() { if let storage::Error::Invalid(f0, ..) = &any::<storage::Error>() { let _: &String = f0; } }
fn _1528() { has!(storage::Error: Clone + std::cmp::Eq + std::cmp::PartialEq + std::error::Error + std::fmt::Debug + std::fmt::Display); }
fn _1529(a0: impl std::convert::Into<String>) { let _: storage::Error = <storage::Error>::corruption(a0); }
fn _1530() { if let storage::Family::Log = &any::<storage::Family>() { } }
fn _1531() { if let storage::Family::Raft = &any::<storage::Family>() { } }
fn _1532() { if let storage::Family::Data = &any::<storage::Family>() { } }
fn _1533() { has!(storage::Family: Clone + std::cmp::Eq + std::cmp::Ord + std::cmp::PartialEq + std::cmp::PartialOrd + std::fmt::Debug + std::hash::Hash + Copy); }
fn _1534() { let _: &types::Timestamp = &any::<storage::Horizon>().history; }
fn _1535() { let _: &u64 = &any::<storage::Horizon>().outcomes_before_ms; }
fn _1536() { has!(storage::Horizon: Clone + std::cmp::Eq + std::cmp::PartialEq + Default + std::fmt::Debug + Copy); }
fn _1537() { has!(storage::Horizons: Default + std::fmt::Debug); }
fn _1538() { let _: storage::Horizons = <storage::Horizons>::new(); }
fn _1539(a0: &storage::Horizons, a1: &[u8], a2: &[u8], a3: types::Timestamp, a4: u64) { let _: () = <storage::Horizons>::set(a0, a1, a2, a3, a4); }
fn _1540(a0: &storage::Horizons, a1: &[u8], a2: &[u8]) { let _: () = <storage::Horizons>::clear(a0, a1, a2); }
fn _1541(a0: &storage::Horizons) { let _: std::sync::Arc<storage::Spans> = <storage::Horizons>::effective(a0); }
fn _1542() { if let storage::LogChange::Append(f0, ..) = &any::<storage::LogChange>() { let _: &Vec<(u64, bytes::Bytes)> = f0; } }
fn _1543() { if let storage::LogChange::Vote(f0, ..) = &any::<storage::LogChange>() { let _: &bytes::Bytes = f0; } }
fn _1544() { if let storage::LogChange::Committed(f0, ..) = &any::<storage::LogChange>() { let _: &bytes::Bytes = f0; } }
fn _1545() { if let storage::LogChange::Truncate { from: f0, .. } = &any::<storage::LogChange>() { let _: &u64 = f0; } }
fn _1546() { if let storage::LogChange::Purge { upto: f0, state: f1, .. } = &any::<storage::LogChange>() { let _: &u64 = f0; let _: &bytes::Bytes = f1; } }
fn _1547() { if let storage::LogChange::Barrier = &any::<storage::LogChange>() { } }
fn _1548() { has!(storage::LogChange: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _1549() { let _: &types::ShardId = &any::<storage::LogOp>().group; }
fn _1550() { let _: &storage::LogChange = &any::<storage::LogOp>().change; }
fn _1551() { let _: &Option<storage::Done> = &any::<storage::LogOp>().done; }
fn _1552() { has!(storage::LogWriter: Clone); }
fn _1553(a0: std::sync::Arc<dyn storage::Engine>) { let _: storage::Result<storage::LogWriter> = <storage::LogWriter>::start(a0); }
fn _1554(a0: std::sync::Arc<dyn storage::Engine>, a1: storage::FatalHook) { let _: storage::Result<storage::LogWriter> = <storage::LogWriter>::start_with(a0, a1); }
fn _1555(a0: &storage::LogWriter, a1: storage::LogOp) { let _: () = <storage::LogWriter>::submit(a0, a1); }
fn _1556(a0: &storage::LogWriter, a1: usize) { let _: () = <storage::LogWriter>::note_crowd(a0, a1); }
fn _1557(a0: &storage::LogWriter, a1: types::ShardId) { let _: std::sync::Arc<storage::Written> = <storage::LogWriter>::written(a0, a1); }
fn _1558(a0: &storage::LogWriter, a1: types::ShardId) { let _: () = <storage::LogWriter>::forget(a0, a1); }
fn _1559(a0: &storage::LogWriter) { let _: usize = <storage::LogWriter>::queue_bytes(a0); }
fn _1560(a0: &storage::LogWriter) { let _: Option<tokio::time::Instant> = <storage::LogWriter>::outstanding_since(a0); }
fn _1561(a0: &storage::LogWriter, a1: std::time::Duration, a2: tokio::time::Instant) { let _: std::time::Duration = <storage::LogWriter>::slow_within(a0, a1, a2); }
fn _1562(a0: &storage::LogWriter, a1: tokio::time::Instant) { let _: Option<String> = <storage::LogWriter>::slowness(a0, a1); }
fn _1563(a0: &storage::LogWriter) { let _: () = <storage::LogWriter>::stop(a0); }
fn _1564<T>() { if let storage::Lookup::Found(f0, ..) = &any::<storage::Lookup<T>>() { let _: &T = f0; } }
fn _1565<T>() { if let storage::Lookup::Missing = &any::<storage::Lookup<T>>() { } }
fn _1566<T>() { if let storage::Lookup::NeedsDisk = &any::<storage::Lookup<T>>() { } }
fn _1567() { has!(storage::Memory: storage::Engine + storage::Reader); }
fn _1568() { let _: storage::Result<std::sync::Arc<storage::Memory>> = <storage::Memory>::new(); }
fn _1569(a0: &storage::Memory, a1: u64) { let _: () = <storage::Memory>::set_free_bytes(a0, a1); }
fn _1570(a0: &storage::Memory) { let _: () = <storage::Memory>::crash(a0); }
fn _1571(a0: &storage::Memory) { let _: usize = <storage::Memory>::unsynced(a0); }
fn _1572(a0: &storage::Memory, a1: usize) { let _: storage::Result<std::sync::Arc<storage::Memory>> = <storage::Memory>::survivor(a0, a1); }
fn _1573(a0: &storage::Memory) { let _: u64 = <storage::Memory>::installs(a0); }
fn _1574() { if let storage::Mutation::Put(f0, f1, f2, ..) = &any::<storage::Mutation>() { let _: &storage::Family = f0; let _: &bytes::Bytes = f1; let _: &bytes::Bytes = f2; } }
fn _1575() { if let storage::Mutation::Delete(f0, f1, ..) = &any::<storage::Mutation>() { let _: &storage::Family = f0; let _: &bytes::Bytes = f1; } }
fn _1576() { if let storage::Mutation::DeleteRange(f0, f1, f2, ..) = &any::<storage::Mutation>() { let _: &storage::Family = f0; let _: &bytes::Bytes = f1; let _: &bytes::Bytes = f2; } }
fn _1577() { has!(storage::Mutation: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _1578(a0: &storage::Mutation) { let _: &bytes::Bytes = <storage::Mutation>::key(a0); }
fn _1579(a0: &storage::Mutation) { let _: usize = <storage::Mutation>::bytes(a0); }
fn _1580() { let _: &std::path::PathBuf = &any::<storage::Options>().directory; }
fn _1581() { let _: &usize = &any::<storage::Options>().block_cache_bytes; }
fn _1582() { let _: &usize = &any::<storage::Options>().row_cache_bytes; }
fn _1583() { let _: &usize = &any::<storage::Options>().write_buffer_bytes; }
fn _1584() { let _: &u16 = &any::<storage::Options>().background_jobs; }
fn _1585() { has!(storage::Options: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _1586(a0: impl std::convert::Into<std::path::PathBuf>) { let _: storage::Options = <storage::Options>::new(a0); }
fn _1587() { let _: &u64 = &storage::RESERVE_BYTES; }
fn _1588<This>(a0: &This, a1: storage::Family, a2: &[u8], a3: storage::Tier) where This: storage::Reader { let _: storage::Result<storage::Lookup<bytes::Bytes>> = <This as storage::Reader>::get(a0, a1, a2, a3); }
fn _1589<This>(a0: &This, a1: &[u8], a2: &[u8], a3: storage::Tier) where This: storage::Reader { let _: storage::Result<storage::Lookup<(bytes::Bytes, bytes::Bytes)>> = <This as storage::Reader>::first_version(a0, a1, a2, a3); }
fn _1590<'a, This>(a0: &'a This, a1: storage::Family, a2: &[u8], a3: &[u8]) where This: storage::Reader { let _: Box<dyn storage::Cursor + 'a> = <This as storage::Reader>::cursor(a0, a1, a2, a3); }
fn _1591() { has!(storage::Rocks: storage::Engine + storage::Reader); }
fn _1592(a0: &storage::Options) { let _: storage::Result<std::sync::Arc<storage::Rocks>> = <storage::Rocks>::open(a0); }
fn _1593() { let _: &&str = &storage::STORE; }
fn _1594() { let _: &bytes::Bytes = &any::<storage::Span>().start; }
fn _1595() { let _: &bytes::Bytes = &any::<storage::Span>().end; }
fn _1596() { let _: &storage::Horizon = &any::<storage::Span>().horizon; }
fn _1597() { has!(storage::Span: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _1598() { has!(storage::Spans: Default + std::fmt::Debug); }
fn _1599(a0: &storage::Spans, a1: &[u8], a2: &mut usize) { let _: Option<&storage::Span> = <storage::Spans>::find(a0, a1, a2); }
fn _1600(a0: &storage::Spans) { let _: _ = <storage::Spans>::iter(a0); }
fn _1601() { let _: &u64 = &any::<storage::Survey>().bytes; }
fn _1602() { let _: &u64 = &any::<storage::Survey>().garbage_bytes; }
fn _1603() { let _: &Option<bytes::Bytes> = &any::<storage::Survey>().next; }
fn _1604() { has!(storage::Survey: Clone + std::cmp::Eq + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _1605(a0: &dyn storage::Reader, a1: &[u8], a2: &[u8], a3: types::Timestamp, a4: usize) { let _: storage::Result<storage::Survey> = <storage::Survey>::of(a0, a1, a2, a3, a4); }
fn _1606<This>(a0: &mut This, a1: &[u8], a2: &[u8]) where This: storage::TableWriter { let _: storage::Result<()> = <This as storage::TableWriter>::add(a0, a1, a2); }
fn _1607<This>(a0: Box<This>) where This: storage::TableWriter { let _: storage::Result<u64> = <This as storage::TableWriter>::finish(a0); }
fn _1608() { if let storage::Tier::Cache = &any::<storage::Tier>() { } }
fn _1609() { if let storage::Tier::Disk = &any::<storage::Tier>() { } }
fn _1610() { has!(storage::Tier: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + Copy); }
fn _1611() { has!(storage::Written: Default + std::fmt::Debug); }
fn _1612(a0: &storage::Written) { let _: u64 = <storage::Written>::index(a0); }
async fn _1613(a0: &storage::Written, a1: u64) { let _: () = <storage::Written>::wait(a0, a1).await; }
fn _1614() { let _: storage::FatalHook = storage::abort_on_fatal(); }
fn _1615() { let _: &bytes::Bytes = &any::<storage::changes::ChangedVersion>().key; }
fn _1616() { let _: &storage::mvcc::Version = &any::<storage::changes::ChangedVersion>().version; }
fn _1617() { let _: &Option<storage::mvcc::Version> = &any::<storage::changes::ChangedVersion>().replaced; }
fn _1618() { has!(storage::changes::ChangedVersion: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _1619(a0: &storage::changes::ChangedVersion) { let _: usize = <storage::changes::ChangedVersion>::bytes(a0); }
fn _1620() { let _: &types::Timestamp = &any::<storage::changes::Interval>().after; }
fn _1621() { let _: &types::Timestamp = &any::<storage::changes::Interval>().upto; }
fn _1622() { has!(storage::changes::Interval: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + Copy); }
fn _1623() { let _: &Vec<storage::changes::ChangedVersion> = &any::<storage::changes::Page>().changes; }
fn _1624() { let _: &Option<bytes::Bytes> = &any::<storage::changes::Page>().next; }
fn _1625() { has!(storage::changes::Page: Clone + std::cmp::Eq + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _1626() { let _: &usize = &any::<storage::changes::PageLimits>().changes_max; }
fn _1627() { let _: &usize = &any::<storage::changes::PageLimits>().bytes_max; }
fn _1628() { has!(storage::changes::PageLimits: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + Copy); }
fn _1629(a0: &dyn storage::Reader, a1: (&[u8], &[u8]), a2: storage::changes::Interval, a3: bool, a4: storage::changes::PageLimits) { let _: storage::Result<storage::changes::Page> = storage::changes::page(a0, a1, a2, a3, a4); }
fn _1630(a0: &dyn storage::Reader, a1: &bytes::Bytes, a2: types::Timestamp) { let _: storage::Result<Option<storage::mvcc::Version>> = storage::changes::replaced_by(a0, a1, a2); }
fn _1631(a0: storage::Ranges) { let _: storage::Ranges = storage::joined(a0); }
fn _1632() { let _: &usize = &storage::log_keys::ENTRY_BYTES; }
fn _1633(a0: types::ShardId) { let _: bytes::Bytes = storage::log_keys::committed(a0); }
fn _1634(a0: types::ShardId, a1: u64, a2: u64) { let _: (bytes::Bytes, bytes::Bytes) = storage::log_keys::entries_range(a0, a1, a2); }
fn _1635(a0: types::ShardId, a1: u64) { let _: bytes::Bytes = storage::log_keys::entry(a0, a1); }
fn _1636(a0: types::ShardId, a1: u64) { let _: [u8; 16] = storage::log_keys::entry_array(a0, a1); }
fn _1637(a0: &[u8]) { let _: Option<(types::ShardId, u64)> = storage::log_keys::entry_split(a0); }
fn _1638(a0: &str) { let _: bytes::Bytes = storage::log_keys::node(a0); }
fn _1639(a0: types::ShardId) { let _: bytes::Bytes = storage::log_keys::purged(a0); }
fn _1640(a0: types::ShardId) { let _: bytes::Bytes = storage::log_keys::replica(a0); }
fn _1641(a0: &[u8]) { let _: Option<types::ShardId> = storage::log_keys::replica_split(a0); }
fn _1642() { let _: (bytes::Bytes, bytes::Bytes) = storage::log_keys::replicas_range(); }
fn _1643(a0: types::ShardId) { let _: bytes::Bytes = storage::log_keys::vote(a0); }
fn _1644() { let _: &&str = &storage::metrics::BACKGROUND_PAUSES; }
fn _1645() { let _: &&str = &storage::metrics::BATCH_BYTES; }
fn _1646() { let _: &&str = &storage::metrics::BATCH_OPERATIONS; }
fn _1647() { let _: &&str = &storage::metrics::BLOCK_CACHE_BYTES; }
fn _1648() { let _: &&str = &storage::metrics::COMPACTION_PENDING_BYTES; }
fn _1649() { let _: &&str = &storage::metrics::DATA_KEYS; }
fn _1650() { let _: &&str = &storage::metrics::DATA_TABLE_BYTES; }
fn _1651() { let _: &&str = &storage::metrics::FREE_BYTES; }
fn _1652() { let _: &&str = &storage::metrics::LOG_TABLE_BYTES; }
fn _1653() { let _: &&str = &storage::metrics::MEMTABLE_BYTES; }
fn _1654() { let _: &&str = &storage::metrics::QUEUE_BYTES; }
fn _1655() { let _: &&str = &storage::metrics::ROW_CACHE_BYTES; }
fn _1656() { let _: &&str = &storage::metrics::SNAPSHOTS; }
fn _1657() { let _: &&str = &storage::metrics::SYNC_SECONDS; }
fn _1658() { let _: &&str = &storage::metrics::WRITES_STOPPED; }
fn _1659() { let _: &&str = &storage::metrics::WRITE_SECONDS; }
fn _1660() { let _: () = storage::metrics::describe(); }
fn _1661() { let _: &types::RequestId = &any::<storage::mvcc::Origin>().request; }
fn _1662() { let _: &u32 = &any::<storage::mvcc::Origin>().fingerprint; }
fn _1663() { has!(storage::mvcc::Origin: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + Copy); }
fn _1664(a0: &[u8]) { let _: Option<storage::mvcc::Origin> = <storage::mvcc::Origin>::of(a0); }
fn _1665() { let _: &u64 = &storage::mvcc::SCAN_STEPS_MAX; }
fn _1666() { let _: &usize = &any::<storage::mvcc::ScanLimits>().rows_max; }
fn _1667() { let _: &usize = &any::<storage::mvcc::ScanLimits>().bytes_max; }
fn _1668() { let _: &bool = &any::<storage::mvcc::ScanLimits>().count_only; }
fn _1669() { has!(storage::mvcc::ScanLimits: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + Copy); }
fn _1670() { let _: &Vec<(bytes::Bytes, storage::mvcc::Version)> = &any::<storage::mvcc::ScanResult>().rows; }
fn _1671() { let _: &u64 = &any::<storage::mvcc::ScanResult>().count; }
fn _1672() { let _: &Option<bytes::Bytes> = &any::<storage::mvcc::ScanResult>().next; }
fn _1673() { let _: &Option<u64> = &any::<storage::mvcc::ScanResult>().ran_out_ms; }
fn _1674() { has!(storage::mvcc::ScanResult: Clone + std::cmp::Eq + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _1675() { let _: &types::Timestamp = &any::<storage::mvcc::Version>().timestamp; }
fn _1676() { let _: &Option<bytes::Bytes> = &any::<storage::mvcc::Version>().value; }
fn _1677() { let _: &Option<u64> = &any::<storage::mvcc::Version>().expires_ms; }
fn _1678() { has!(storage::mvcc::Version: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _1679(a0: &storage::mvcc::Version, a1: u64) { let _: bool = <storage::mvcc::Version>::lives_at(a0, a1); }
fn _1680(a0: &storage::mvcc::Version) { let _: bytes::Bytes = <storage::mvcc::Version>::encode(a0); }
fn _1681(a0: &storage::mvcc::Version, a1: Option<&storage::mvcc::Origin>) { let _: bytes::Bytes = <storage::mvcc::Version>::encode_from(a0, a1); }
fn _1682(a0: types::Timestamp, a1: bytes::Bytes) { let _: storage::Result<storage::mvcc::Version> = <storage::mvcc::Version>::decode(a0, a1); }
fn _1683(a0: &dyn storage::Reader, a1: &[u8], a2: types::Timestamp, a3: usize, a4: usize) { let _: storage::Result<Vec<storage::mvcc::Version>> = storage::mvcc::history(a0, a1, a2, a3, a4); }
fn _1684(a0: &dyn storage::Reader, a1: &[u8], a2: types::Timestamp, a3: storage::Tier) { let _: storage::Result<storage::Lookup<storage::mvcc::Version>> = storage::mvcc::newest(a0, a1, a2, a3); }
fn _1685(a0: &dyn storage::Reader, a1: &[u8], a2: &[u8], a3: types::Timestamp, a4: u64, a5: bool, a6: storage::mvcc::ScanLimits) { let _: storage::Result<storage::mvcc::ScanResult> = storage::mvcc::scan(a0, a1, a2, a3, a4, a5, a6); }
fn _1686(a0: &dyn storage::Reader, a1: &[u8], a2: &types::RequestId, a3: types::Timestamp, a4: types::Timestamp) { let _: storage::Result<Option<(types::Timestamp, storage::mvcc::Origin)>> = storage::mvcc::written_by(a0, a1, a2, a3, a4); }
async fn _1687() { let _: Result<testing::Cluster, server::Error> = <testing::Cluster>::start().await; }
async fn _1688(a0: &std::path::Path) { let _: Result<testing::Cluster, server::Error> = <testing::Cluster>::start_with_data(a0).await; }
fn _1689(a0: &testing::Cluster) { let _: String = <testing::Cluster>::endpoint(a0); }
fn _1690(a0: &testing::Cluster) { let _: String = <testing::Cluster>::http_address(a0); }
async fn _1691(a0: &testing::Cluster) { let _: types::Result<client::Client> = <testing::Cluster>::client(a0).await; }
async fn _1692(a0: testing::Cluster) { let _: () = <testing::Cluster>::stop(a0).await; }
fn _1693() { let _: &types::TableId = &any::<views::BadDocument>().source; }
fn _1694() { let _: &Vec<u8> = &any::<views::BadDocument>().key; }
fn _1695() { let _: &String = &any::<views::BadDocument>().why; }
fn _1696() { has!(views::BadDocument: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _1697() { has!(views::CensusAsk: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + peers::ask::Question); }
fn _1698(a0: std::sync::Arc<membership::Member>) { let _: views::Censuses = <views::Censuses>::new(a0); }
async fn _1699(a0: &views::Censuses, a1: &[std::sync::Arc<catalog::TableEntry>], a2: std::time::Duration) { let _: std::collections::HashMap<types::TableId, Vec<views::SourceCensus>> = <views::Censuses>::of_views(a0, a1, a2).await; }
async fn _1700(a0: &views::Censuses, a1: views::CensusAsk) { let _: types::Result<Vec<_>> = <views::Censuses>::answer(a0, a1).await; }
fn _1701() { let _: &String = &any::<views::ChangeViewAsk>().name; }
fn _1702() { let _: &Option<bool> = &any::<views::ChangeViewAsk>().paused; }
fn _1703() { let _: &Option<bool> = &any::<views::ChangeViewAsk>().ready; }
fn _1704() { let _: &Option<bool> = &any::<views::ChangeViewAsk>().rebuilding; }
fn _1705() { has!(views::ChangeViewAsk: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + Default + std::fmt::Debug + peers::ask::Question); }
fn _1706(a0: &str) { let _: views::ChangeViewAsk = <views::ChangeViewAsk>::of(a0); }
fn _1707(a0: std::sync::Arc<membership::Member>, a1: std::sync::Arc<router::Routing>, a2: std::sync::Arc<views::ViewShards>) { let _: views::Comparison = <views::Comparison>::new(a0, a1, a2); }
async fn _1708(a0: &views::Comparison, a1: views::VerifyAsk) { let _: types::Result<views::ViewCheck> = <views::Comparison>::verify(a0, a1).await; }
fn _1709() { if let views::Difference::Missing = &any::<views::Difference>() { } }
fn _1710() { if let views::Difference::Invented = &any::<views::Difference>() { } }
fn _1711() { if let views::Difference::Other = &any::<views::Difference>() { } }
fn _1712() { has!(views::Difference: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _1713() { let _: &u32 = &any::<views::ScrubOptions>().percent; }
fn _1714() { let _: &std::time::Duration = &any::<views::ScrubOptions>().every; }
fn _1715() { has!(views::ScrubOptions: Clone + std::cmp::Eq + std::cmp::PartialEq + Default + std::fmt::Debug + Copy); }
fn _1716() { let _: &projection::Census = &any::<views::SourceCensus>().census; }
fn _1717() { let _: &bool = &any::<views::SourceCensus>().complete; }
fn _1718() { has!(views::SourceCensus: Clone + std::cmp::Eq + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _1719(a0: std::sync::Arc<membership::Member>) { let _: views::Stops = <views::Stops>::new(a0); }
fn _1720(a0: &views::Stops, a1: views::StopsAsk) { let _: types::Result<Option<views::BadDocument>> = <views::Stops>::answer(a0, a1); }
async fn _1721(a0: &views::Stops, a1: &catalog::TableEntry, a2: types::TableId) { let _: types::Result<Vec<views::BadDocument>> = <views::Stops>::of_source(a0, a1, a2).await; }
fn _1722() { has!(views::StopsAsk: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + Copy + peers::ask::Question); }
fn _1723() { let _: &std::time::Duration = &views::VERIFY_TIMEOUT; }
fn _1724() { let _: &&str = &views::VIEW_COMMAND; }
fn _1725() { let _: &types::TableId = &any::<views::VerifyAsk>().view; }
fn _1726() { let _: &Vec<types::ShardId> = &any::<views::VerifyAsk>().shards; }
fn _1727() { let _: &bool = &any::<views::VerifyAsk>().repair; }
fn _1728() { let _: &bool = &any::<views::VerifyAsk>().gently; }
fn _1729() { has!(views::VerifyAsk: serde::Serialize + Clone + std::fmt::Debug + peers::ask::Question); }
fn _1730() { let _: &u64 = &any::<views::ViewCheck>().rows; }
fn _1731() { let _: &u64 = &any::<views::ViewCheck>().missing; }
fn _1732() { let _: &u64 = &any::<views::ViewCheck>().invented; }
fn _1733() { let _: &u64 = &any::<views::ViewCheck>().other; }
fn _1734() { let _: &u64 = &any::<views::ViewCheck>().repaired; }
fn _1735() { let _: &Vec<(Vec<u8>, views::Difference)> = &any::<views::ViewCheck>().samples; }
fn _1736() { let _: &u64 = &any::<views::ViewCheck>().unfit; }
fn _1737() { let _: &Vec<views::BadDocument> = &any::<views::ViewCheck>().unfit_samples; }
fn _1738() { let _: &types::Timestamp = &any::<views::ViewCheck>().at; }
fn _1739() { has!(views::ViewCheck: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _1740(a0: &views::ViewCheck) { let _: u64 = <views::ViewCheck>::differing(a0); }
fn _1741(a0: &mut views::ViewCheck, a1: views::ViewCheck) { let _: () = <views::ViewCheck>::add(a0, a1); }
fn _1742(a0: std::sync::Arc<membership::Member>, a1: std::sync::Arc<replicas::Fitness>) { let _: views::ViewShards = <views::ViewShards>::new(a0, a1); }
async fn _1743(a0: &views::ViewShards, a1: bytes::Bytes, a2: tokio::time::Instant) { let _: types::Result<bool> = <views::ViewShards>::apply(a0, a1, a2).await; }
async fn _1744(a0: &views::ViewShards, a1: views::WatermarksAsk, a2: tokio::time::Instant) { let _: types::Result<views::WatermarksAnswer> = <views::ViewShards>::watermarks_here(a0, a1, a2).await; }
async fn _1745(a0: &views::ViewShards, a1: &catalog::TableEntry, a2: &[u8], a3: &shard::ViewCommand) { let _: types::Result<bool> = <views::ViewShards>::send(a0, a1, a2, a3).await; }
async fn _1746(a0: &views::ViewShards, a1: &catalog::TableEntry, a2: &[u8]) { let _: types::Result<views::WatermarksAnswer> = <views::ViewShards>::watermarks(a0, a1, a2).await; }
fn _1747() { let _: &std::sync::Arc<views::ViewShards> = &any::<views::Views>().shards; }
fn _1748() { let _: &std::sync::Arc<views::Stops> = &any::<views::Views>().stops; }
fn _1749() { let _: &std::sync::Arc<views::Comparison> = &any::<views::Views>().comparison; }
fn _1750() { let _: &views::Censuses = &any::<views::Views>().censuses; }
fn _1751(a0: &std::sync::Arc<membership::Member>, a1: &std::sync::Arc<replicas::Fitness>, a2: &std::sync::Arc<router::Routing>, a3: views::ScrubOptions) { let _: views::Views = <views::Views>::start(a0, a1, a2, a3); }
fn _1752(a0: &views::Views) { let _: Vec<types::Problem> = <views::Views>::problems(a0); }
fn _1753() { let _: &Vec<u8> = &any::<views::WatermarksAnswer>().start; }
fn _1754() { let _: &Vec<u8> = &any::<views::WatermarksAnswer>().end; }
fn _1755() { let _: &types::Timestamp = &any::<views::WatermarksAnswer>().at; }
fn _1756() { let _: &Vec<u8> = &any::<views::WatermarksAnswer>().watermarks; }
fn _1757() { has!(views::WatermarksAnswer: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _1758(a0: &views::WatermarksAnswer, a1: &bytes::Bytes, a2: &bytes::Bytes) { let _: types::Result<Vec<keyspace::Watermark>> = <views::WatermarksAnswer>::sections(a0, a1, a2); }
fn _1759() { has!(views::WatermarksAsk: serde::Serialize + Clone + std::fmt::Debug + Copy + peers::ask::Question); }
fn _1760() { let _: &&str = &views::metrics::VIEW_BAD_DOCUMENTS; }
fn _1761() { let _: &&str = &views::metrics::VIEW_FELL_BEHIND; }
fn _1762() { let _: &&str = &views::metrics::VIEW_INTAKES; }
fn _1763() { let _: &&str = &views::metrics::VIEW_INTAKES_REFUSED; }
fn _1764() { let _: &&str = &views::metrics::VIEW_LAG; }
fn _1765() { let _: &&str = &views::metrics::VIEW_MISMATCHES; }
fn _1766() { let _: &&str = &views::metrics::VIEW_REPAIRS; }
fn _1767() { let _: &&str = &views::metrics::VIEW_ROWS_VERIFIED; }
fn _1768() { let _: &&str = &views::metrics::VIEW_SCRUBS; }
fn _1769() { let _: &&str = &views::metrics::VIEW_WORKERS; }
fn _1770() { let _: () = views::metrics::describe(); }
