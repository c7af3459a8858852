//! A program written against this release: it uses every public item of the light client with its types. It is compiled and
//! never run. `tests/released/program` wrote it.
#![allow(deprecated, irrefutable_let_patterns, unused, clippy::all, clippy::pedantic)]
use trivet::wire::{admin, proto};
use trivet::{access, catalog, client, keyspace, limits, orders, queue, runtime, types, wire};

use crate::any;

async fn trivet_access() {
    has!(access::Approvals: Clone + Eq + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(access::Approvals { on: bool, plans: std::collections::BTreeMap<String, std::sync::Arc<access::Plan>>, progress: std::collections::BTreeMap<String, std::sync::Arc<access::PlanProgress>> });
    has!(access::Credential: Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync);
    let _ = matches!(any::<access::Credential>(), access::Credential::Anonymous);
    let _ = matches!(any::<access::Credential>(), access::Credential::Node);
    if let access::Credential::Certificate(_0) = any::<access::Credential>() { let _: String = _0; }
    if let access::Credential::Token { name, hash, .. } = any::<access::Credential>() { let _: String = name; let _: String = hash; }
    has!(access::Grant: serde::Serialize + serde::de::DeserializeOwned + Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync);
    fields!(access::Grant { tables: String, prefix: String, allow: std::collections::BTreeSet<access::Right> });
    has!(access::Keys: Clone + Eq + PartialEq + std::fmt::Debug + Copy + Send + Sync);
    if let access::Keys::Under(_0) = any::<access::Keys>() { let _: &[u8] = _0; }
    if let access::Keys::Between(_0, _1) = any::<access::Keys>() { let _: &[u8] = _0; let _: &[u8] = _1; }
    let _: access::Keys = access::Keys::ALL;
    has!(access::Need: Clone + Eq + PartialEq + std::fmt::Debug + Copy + Send + Sync);
    if let access::Need::Cluster(_0) = any::<access::Need>() { let _: access::Right = _0; }
    if let access::Need::Table(_0, _1, _2) = any::<access::Need>() { let _: access::Right = _0; let _: &str = _1; let _: access::Keys = _2; }
    if let access::Need::See(_0) = any::<access::Need>() { let _: &str = _0; }
    has!(access::Plan: serde::Serialize + serde::de::DeserializeOwned + Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync);
    fields!(access::Plan { proposer: access::Proposer, expires_ms: u64, hash: String, steps: Vec<access::PlanStep>, seen: std::collections::BTreeMap<String, String> });
    has!(access::PlanProgress: serde::Serialize + serde::de::DeserializeOwned + Clone + Eq + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(access::PlanProgress { approvers: std::collections::BTreeSet<String>, started: std::collections::BTreeSet<usize>, used: std::collections::BTreeSet<usize>, left: std::collections::BTreeMap<String, Option<String>> });
    has!(access::PlanStep: serde::Serialize + serde::de::DeserializeOwned + Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync);
    fields!(access::PlanStep { method: String, request: Vec<u8>, objects: Vec<String>, reads: Vec<String> });
    has!(access::Policy: Clone + Eq + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(access::Policy { settings: access::Settings, roles: std::collections::BTreeMap<String, access::Role>, users: std::collections::BTreeMap<String, access::User>, tokens: std::collections::BTreeMap<String, access::Token> });
    let _: types::Result<access::Policy> = access::Policy::changed(any::<&access::Policy>(), any::<access::PolicyChange>(), any::<u64>());
    let _: bool = access::Policy::audits(any::<&access::Policy>(), any::<&str>());
    let _: types::Result<access::Principal> = access::Policy::identify(any::<&access::Policy>(), any::<&access::Credential>(), any::<u64>());
    has!(access::PolicyChange: serde::Serialize + serde::de::DeserializeOwned + Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync);
    if let access::PolicyChange::CreateRole(_0, _1) = any::<access::PolicyChange>() { let _: String = _0; let _: Vec<access::Grant> = _1; }
    if let access::PolicyChange::Grant(_0, _1) = any::<access::PolicyChange>() { let _: String = _0; let _: Vec<access::Grant> = _1; }
    if let access::PolicyChange::Revoke(_0, _1) = any::<access::PolicyChange>() { let _: String = _0; let _: Vec<access::Grant> = _1; }
    if let access::PolicyChange::DropRole(_0) = any::<access::PolicyChange>() { let _: String = _0; }
    if let access::PolicyChange::CreateUser(_0, _1) = any::<access::PolicyChange>() { let _: String = _0; let _: access::User = _1; }
    if let access::PolicyChange::AlterUser(_0, _1) = any::<access::PolicyChange>() { let _: String = _0; let _: access::User = _1; }
    if let access::PolicyChange::DropUser(_0) = any::<access::PolicyChange>() { let _: String = _0; }
    if let access::PolicyChange::CreateToken(_0, _1) = any::<access::PolicyChange>() { let _: String = _0; let _: access::Token = _1; }
    if let access::PolicyChange::RevokeToken(_0) = any::<access::PolicyChange>() { let _: String = _0; }
    if let access::PolicyChange::Login { name, token, checked, new_password_hash, .. } = any::<access::PolicyChange>() { let _: String = name; let _: access::Token = token; let _: String = checked; let _: Option<String> = new_password_hash; }
    if let access::PolicyChange::Enforce(_0) = any::<access::PolicyChange>() { let _: bool = _0; }
    if let access::PolicyChange::Audit(_0) = any::<access::PolicyChange>() { let _: Vec<String> = _0; }
    has!(access::Principal: Clone + std::fmt::Debug + Copy + Send + Sync);
    fields!(access::Principal { name: &str, roles: &[String] });
    let _: bool = access::Principal::meets(any::<&access::Principal>(), any::<access::Need>());
    let _: types::Result<()> = access::Principal::require(any::<&access::Principal>(), any::<access::Need>());
    let _: bool = access::Principal::runs_mirror(any::<&access::Principal>());
    has!(access::Proposer: serde::Serialize + serde::de::DeserializeOwned + Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync);
    if let access::Proposer::User(_0) = any::<access::Proposer>() { let _: String = _0; }
    if let access::Proposer::Program(_0) = any::<access::Proposer>() { let _: String = _0; }
    let _: &str = access::Proposer::name(any::<&access::Proposer>());
    let _: usize = access::Proposer::approvals_needed(any::<&access::Proposer>());
    has!(access::Right: serde::Serialize + serde::de::DeserializeOwned + Clone + Eq + Ord + PartialEq + PartialOrd + std::fmt::Debug + std::fmt::Display + Copy + Send + Sync + std::str::FromStr);
    let _ = matches!(any::<access::Right>(), access::Right::Read);
    let _ = matches!(any::<access::Right>(), access::Right::Write);
    let _ = matches!(any::<access::Right>(), access::Right::Schema);
    let _ = matches!(any::<access::Right>(), access::Right::Monitor);
    let _ = matches!(any::<access::Right>(), access::Right::Cluster);
    let _ = matches!(any::<access::Right>(), access::Right::Backup);
    let _ = matches!(any::<access::Right>(), access::Right::Users);
    let _: [access::Right; 7] = access::Right::ALL;
    let _: &str = access::Right::as_str(any::<access::Right>());
    let _: bool = access::Right::is_for_tables(any::<access::Right>());
    has!(access::Role: serde::Serialize + serde::de::DeserializeOwned + Clone + Eq + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(access::Role { grants: Vec<access::Grant> });
    has!(access::Settings: serde::Serialize + serde::de::DeserializeOwned + Clone + Eq + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(access::Settings { enforced: Option<bool>, audited: Vec<String> });
    has!(access::Token: serde::Serialize + serde::de::DeserializeOwned + Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync);
    fields!(access::Token { hash: String, roles: Vec<String>, user: Option<String>, created_ms: u64, expires_ms: Option<u64> });
    has!(access::User: serde::Serialize + serde::de::DeserializeOwned + Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync);
    fields!(access::User { roles: Vec<String>, password_hash: Option<String> });
    let _: &std::collections::BTreeMap<&str, access::Grant> = access::built_in_roles();
    let _: types::Result<()> = access::check_name(any::<&str>());
    let _: bool = access::matches(any::<&str>(), any::<&str>());
}

async fn trivet_client() {
    has!(client::AccessToken: Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync);
    let _: types::Result<client::AccessToken> = client::AccessToken::new(any::<&str>());
    has!(client::Admin: Clone + Send + Sync);
    let _: types::Result<wire::access::WhoAmIResponse> = client::Admin::who_am_i(any::<&client::Admin>()).await;
    let _: types::Result<wire::access::AccessList> = client::Admin::access(any::<&client::Admin>()).await;
    let _: types::Result<Option<wire::access::IssuedToken>> = client::Admin::change_access(any::<&client::Admin>(), any::<wire::access::AccessChange>()).await;
    let _: types::Result<wire::access::CallersResponse> = client::Admin::callers(any::<&client::Admin>()).await;
    let _: types::Result<()> = client::Admin::logout(any::<&client::Admin>()).await;
    let _: types::Result<proto::v1::ListObjectsResponse> = client::Admin::objects(any::<&client::Admin>()).await;
    let _: types::Result<()> = client::Admin::run_step(any::<&client::Admin>(), any::<&proto::v1::Step>()).await;
    let _: types::Result<std::collections::BTreeMap<String, types::Edition>> = client::Admin::view_editions(any::<&client::Admin>()).await;
    let _: types::Result<()> = client::Admin::restore_view(any::<&client::Admin>(), any::<&str>(), any::<admin::NewView>(), any::<types::Edition>()).await;
    let _: types::Result<()> = client::Admin::set_approvals(any::<&client::Admin>(), any::<bool>()).await;
    let _: types::Result<proto::v1::PlanInfo> = client::Admin::propose(any::<&client::Admin>(), any::<Vec<proto::v1::ProposedStep>>()).await;
    let _: types::Result<()> = client::Admin::check_approved(any::<&client::Admin>(), any::<Vec<proto::v1::ProposedStep>>()).await;
    let _: types::Result<proto::v1::ListPlansResponse> = client::Admin::plans(any::<&client::Admin>()).await;
    let _: types::Result<proto::v1::PlanInfo> = client::Admin::plan(any::<&client::Admin>(), any::<&str>()).await;
    let _: types::Result<proto::v1::PlanInfo> = client::Admin::approve(any::<&client::Admin>(), any::<&str>()).await;
    let _: types::Result<()> = client::Admin::withdraw(any::<&client::Admin>(), any::<&str>()).await;
    let _: types::Result<Option<types::Limits>> = client::Admin::limits(any::<&client::Admin>()).await;
    let _: types::Result<()> = client::Admin::rename_tables(any::<&client::Admin>(), any::<&[catalog::change::Renaming]>()).await;
    let _: types::Result<access::Policy> = client::Admin::export_access(any::<&client::Admin>()).await;
    let _: types::Result<()> = client::Admin::import_access(any::<&client::Admin>(), any::<admin::AccessEntry>()).await;
    let _: types::Result<Vec<types::LinkReport>> = client::Admin::links(any::<&client::Admin>()).await;
    let _: types::Result<bool> = client::Admin::create_link(any::<&client::Admin>(), any::<&str>(), any::<&types::Link>()).await;
    let _: types::Result<bool> = client::Admin::alter_link(any::<&client::Admin>(), any::<&str>(), any::<&types::Link>()).await;
    let _: types::Result<()> = client::Admin::dismiss_dead_letters(any::<&client::Admin>(), any::<&str>()).await;
    let _: types::Result<()> = client::Admin::change_link(any::<&client::Admin>(), any::<&str>(), any::<types::LinkAction>()).await;
    let _: types::Result<Option<types::MirrorReport>> = client::Admin::mirror(any::<&client::Admin>()).await;
    let _: types::Result<()> = client::Admin::check_mirror_rights(any::<&client::Admin>(), any::<&types::MirrorChange>()).await;
    let _: types::Result<types::MirrorSchema> = client::Admin::mirror_schema(any::<&client::Admin>(), any::<Option<u64>>()).await;
    let _: types::Result<types::MirrorSchema> = client::Admin::mirror_survey(any::<&client::Admin>(), any::<Option<u64>>()).await;
    let _: types::Result<types::MirrorRow> = client::Admin::create_mirror(any::<&client::Admin>(), any::<&str>(), any::<u64>()).await;
    let _: types::Result<types::MirrorRow> = client::Admin::accept_mirror(any::<&client::Admin>(), any::<types::ClusterId>(), any::<&types::MirrorRow>()).await;
    let _: types::Result<types::MirrorRow> = client::Admin::change_mirror(any::<&client::Admin>(), any::<&types::MirrorRow>(), any::<types::MirrorChange>()).await;
    let _: types::Result<()> = client::Admin::drop_mirror(any::<&client::Admin>(), any::<&types::MirrorRow>(), any::<bool>()).await;
    let _: types::Result<()> = client::Admin::discard_mirror(any::<&client::Admin>(), any::<&types::MirrorRow>()).await;
    let _: client::MirroredSchema = client::Admin::mirrored(any::<&client::Admin>(), any::<types::LinkId>());
    let _: types::Result<admin::SettingsReport> = client::Admin::settings(any::<&client::Admin>()).await;
    let _: types::Result<std::collections::BTreeMap<String, String>> = client::Admin::stored_settings(any::<&client::Admin>()).await;
    let _: types::Result<admin::SettingsOutcome> = client::Admin::change_settings(any::<&client::Admin>(), any::<&admin::SettingsChange>()).await;
    let _: types::Result<types::ZoneReport> = client::Admin::zones(any::<&client::Admin>()).await;
    let _: types::Result<types::ZoneReport> = client::Admin::change_zones(any::<&client::Admin>(), any::<&types::ZoneChange>(), any::<bool>()).await;
    let _: client::Admin = client::Admin::within(any::<&client::Admin>(), any::<std::time::Duration>());
    let _: types::Result<admin::Topology> = client::Admin::topology(any::<&client::Admin>()).await;
    let _: types::Result<admin::ClusterStatus> = client::Admin::status(any::<&client::Admin>()).await;
    let _: types::Result<admin::SlowCalls> = client::Admin::slow_calls(any::<&client::Admin>(), any::<std::time::Duration>(), any::<u32>()).await;
    let _: types::Result<admin::SlowReport> = client::Admin::slow_report(any::<&client::Admin>(), any::<&admin::SlowFilter>()).await;
    let _: types::Result<proto::v1::CapacityResponse> = client::Admin::capacity(any::<&client::Admin>()).await;
    let _: types::Result<admin::TableLoads> = client::Admin::table_loads(any::<&client::Admin>()).await;
    let _: types::Result<admin::ProbeReport> = client::Admin::probe(any::<&client::Admin>(), any::<types::ShardId>()).await;
    let _: types::Result<Vec<admin::TableDetails>> = client::Admin::tables(any::<&client::Admin>()).await;
    let _: types::Result<admin::TableDetails> = client::Admin::table(any::<&client::Admin>(), any::<&str>()).await;
    let _: types::Result<admin::ShardDetails> = client::Admin::shard(any::<&client::Admin>(), any::<types::ShardId>()).await;
    let _: types::Result<admin::ChecksumReport> = client::Admin::checksum(any::<&client::Admin>(), any::<types::ShardId>()).await;
    let _: types::Result<admin::TableDetails> = client::Admin::create_table(any::<&client::Admin>(), any::<admin::NewTable>()).await;
    let _: types::Result<admin::TableDetails> = client::Admin::create_table_with_ttl(any::<&client::Admin>(), any::<admin::NewTable>(), any::<Option<std::time::Duration>>()).await;
    let _: types::Result<()> = client::Admin::drop_table(any::<&client::Admin>(), any::<&str>(), any::<bool>()).await;
    let _: types::Result<()> = client::Admin::drop_table_accepting_loss(any::<&client::Admin>(), any::<&str>(), any::<bool>()).await;
    let _: types::Result<admin::TableDetails> = client::Admin::alter_table(any::<&client::Admin>(), any::<admin::TableChange>()).await;
    let _: types::Result<admin::TableDetails> = client::Admin::alter_table_with_ttl(any::<&client::Admin>(), any::<admin::TableChange>(), any::<Option<std::time::Duration>>()).await;
    let _: types::Result<admin::TableDetails> = client::Admin::truncate_table(any::<&client::Admin>(), any::<&str>(), any::<bool>()).await;
    let _: types::Result<Vec<admin::ViewDetails>> = client::Admin::views(any::<&client::Admin>()).await;
    let _: types::Result<admin::ViewDetails> = client::Admin::view(any::<&client::Admin>(), any::<&str>()).await;
    let _: types::Result<Option<String>> = client::Admin::view_difference(any::<&client::Admin>(), any::<&str>(), any::<&str>()).await;
    let _: types::Result<admin::ViewDetails> = client::Admin::create_view(any::<&client::Admin>(), any::<admin::NewView>()).await;
    let _: types::Result<admin::ViewDetails> = client::Admin::pause_view(any::<&client::Admin>(), any::<&str>(), any::<bool>()).await;
    let _: types::Result<admin::ViewVerification> = client::Admin::verify_view(any::<&client::Admin>(), any::<&str>(), any::<Option<types::ShardId>>(), any::<bool>()).await;
    let _: types::Result<()> = client::Admin::transfer_leader(any::<&client::Admin>(), any::<types::ShardId>(), any::<types::NodeId>()).await;
    let _: types::Result<admin::SplitReport> = client::Admin::split_shard(any::<&client::Admin>(), any::<types::ShardId>(), any::<admin::SplitPoint>(), any::<bool>()).await;
    let _: types::Result<admin::ShardDetails> = client::Admin::merge_shards(any::<&client::Admin>(), any::<types::ShardId>(), any::<types::ShardId>(), any::<bool>()).await;
    let _: types::Result<admin::ShardDetails> = client::Admin::move_shard(any::<&client::Admin>(), any::<types::ShardId>(), any::<types::NodeId>(), any::<types::NodeId>(), any::<bool>()).await;
    let _: types::Result<admin::BalanceReport> = client::Admin::balance(any::<&client::Admin>()).await;
    let _: types::Result<()> = client::Admin::set_balancing(any::<&client::Admin>(), any::<bool>()).await;
    let _: types::Result<admin::BalanceReport> = client::Admin::set_node_state(any::<&client::Admin>(), any::<types::NodeId>(), any::<&str>(), any::<bool>()).await;
    let _: types::Result<()> = client::Admin::decommission(any::<&client::Admin>(), any::<types::NodeId>(), any::<bool>()).await;
    let _: types::Result<admin::LevelReport> = client::Admin::upgrade(any::<&client::Admin>(), any::<bool>()).await;
    let _: types::Result<()> = client::Admin::hold_history(any::<&client::Admin>(), any::<admin::HistoryHold>()).await;
    let _: types::Result<admin::RulesPreview> = client::Admin::preview_rules(any::<&client::Admin>(), any::<admin::RulesChange>()).await;
    let _: types::Result<admin::RulesReport> = client::Admin::apply_rules(any::<&client::Admin>(), any::<admin::RulesChange>()).await;
    let _: types::Result<types::RuleSet> = client::Admin::rules(any::<&client::Admin>()).await;
    let _: types::Result<Vec<String>> = client::Admin::ensure_table(any::<&client::Admin>(), any::<admin::NewTable>(), any::<Option<std::time::Duration>>()).await;
    let _: types::Result<Vec<String>> = client::Admin::ensure_view(any::<&client::Admin>(), any::<admin::NewView>()).await;
    let _: types::Result<admin::ViewDetails> = client::Admin::wait_for_view(any::<&client::Admin>(), any::<&str>(), any::<std::time::Duration>()).await;
    let _: types::Result<admin::BalanceReport> = client::Admin::set_standing(any::<&client::Admin>(), any::<types::NodeId>(), any::<&str>(), any::<bool>()).await;
    has!(client::Caching: Clone + PartialEq + std::fmt::Debug + Copy + Send + Sync);
    fields!(client::Caching { ttl: std::time::Duration, absent_ttl: std::time::Duration, stale_if_error: std::time::Duration, load_timeout: std::time::Duration, spread: f64 });
    let _ = client::Caching { ttl: any(), absent_ttl: any(), stale_if_error: any(), load_timeout: any(), spread: any() };
    let _: client::Caching = client::Caching::new(any::<std::time::Duration>());
    has!(client::Caller: Clone + std::fmt::Debug + Copy + Send + Sync);
    fields!(client::Caller { rank: types::Rank, ruled: Option<types::Rank>, user: Option<&str>, trace: Option<&types::TraceParent> });
    has!(client::ChangeGroup: Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync);
    fields!(client::ChangeGroup { version: types::Timestamp, changes: Vec<(std::sync::Arc<str>, types::Change, )> });
    has!(client::Changes: Clone + Send + Sync);
    let _: client::Changes = client::Changes::resume(any::<client::Changes>(), any::<bytes::Bytes>());
    let _: client::Changes = client::Changes::after(any::<client::Changes>(), any::<types::Timestamp>());
    let _: client::Changes = client::Changes::with_previous(any::<client::Changes>());
    let _: client::Changes = client::Changes::only(any::<client::Changes>(), any::<types::ChangeKind>());
    let _: client::Changes = client::Changes::page(any::<client::Changes>(), any::<usize>());
    let _: client::Changes = client::Changes::every(any::<client::Changes>(), any::<std::time::Duration>());
    let _: client::Followed = client::Changes::follow(any::<client::Changes>());
    has!(client::ChangesBetween: Send + Sync);
    let _: types::Result<client::ChangesBetween> = client::ChangesBetween::of(any::<client::ChangesBetween>(), any::<&keyspace::Layout>());
    let _: types::Result<Option<Vec<types::Change>>> = client::ChangesBetween::next_page(any::<&mut client::ChangesBetween>()).await;
    has!(client::Claimed: Clone + std::fmt::Debug + Send + Sync);
    fields!(client::Claimed { layout: keyspace::Layout, ranges: Vec<types::FedRange>, key_bytes_max: usize, value_bytes_max: usize });
    has!(client::Client: Clone + Send + Sync);
    let _: types::Result<queue::Queue> = client::Client::queue(any::<&client::Client>(), any::<&str>());
    let _: types::Result<Vec<String>> = client::Client::queues(any::<&client::Client>()).await;
    let _: queue::Leases = client::Client::leases(any::<&client::Client>());
    let _: queue::Leases = client::Client::leases_in(any::<&client::Client>(), any::<&str>());
    let _: types::Result<types::Answer<types::Outcome>> = client::Client::commit_with_jobs(any::<&client::Client>(), any::<types::Transaction>(), any::<&[(queue::Queue, queue::NewJob, )]>()).await;
    let _: types::Result<client::Table> = client::Client::table_with_id(any::<&client::Client>(), any::<&str>(), any::<types::TableId>()).await;
    let _: types::Result<types::Answer<types::Outcome>> = client::Client::commit(any::<&client::Client>(), any::<types::Transaction>()).await;
    let _: types::Result<types::Timestamp> = client::Client::snapshot(any::<&client::Client>(), any::<&[&str]>()).await;
    let _: types::Result<client::FollowedTransactions> = client::Client::follow_transactions(any::<&client::Client>(), any::<&[&str]>(), any::<Option<types::Timestamp>>()).await;
    let _: types::Result<client::Client> = client::Client::connect(any::<&[String]>(), any::<client::Options>()).await;
    let _: types::Result<client::Client> = client::Client::connect_with(any::<&[String]>(), any::<client::Options>(), any::<runtime::Clock>()).await;
    let _: types::Result<client::Client> = client::Client::connect_within(any::<&[String]>(), any::<client::Options>(), any::<runtime::Clock>(), any::<std::time::Duration>()).await;
    let _: client::Table = client::Client::table(any::<&client::Client>(), any::<std::sync::Arc<str>>());
    let _: client::Client = client::Client::within(any::<&client::Client>(), any::<std::time::Duration>());
    let _: client::Client = client::Client::class(any::<&client::Client>(), any::<types::Class>());
    let _: client::Client = client::Client::on_behalf_of(any::<&client::Client>(), any::<std::sync::Arc<str>>());
    let _: client::Client = client::Client::traced(any::<&client::Client>(), any::<types::TraceParent>());
    let _: client::Client = client::Client::beyond_cut(any::<&client::Client>());
    let _: bool = client::Client::is_on(any::<&client::Client>(), any::<&str>());
    let _: Option<bool> = client::Client::switch(any::<&client::Client>(), any::<&str>());
    let _: Vec<types::NodeId> = client::Client::evacuated_nodes(any::<&client::Client>());
    let _: types::Result<types::Allowance> = client::Client::check(any::<&client::Client>(), any::<types::Check>()).await;
    let _: client::Session = client::Client::session(any::<&client::Client>());
    let _: client::Admin = client::Client::admin(any::<&client::Client>());
    let _: types::ClusterId = client::Client::cluster(any::<&client::Client>());
    let _: types::Level = client::Client::level(any::<&client::Client>());
    let _: Option<(types::ShardId, types::Epoch, Option<types::NodeId>, )> = client::Client::locate(any::<&client::Client>(), any::<&str>(), any::<&[u8]>());
    fields!(client::Committed::<u64> { value: u64, version: types::Timestamp });
    has!(client::Connection: Clone + Send + Sync);
    let _: types::Result<admin::Topology> = client::Connection::topology(any::<&client::Connection>(), any::<tokio::time::Instant>()).await;
    let _: types::Result<admin::ClusterStatus> = client::Connection::status(any::<&client::Connection>(), any::<tokio::time::Instant>()).await;
    let _: types::Result<admin::SlowCalls> = client::Connection::slow_calls(any::<&client::Connection>(), any::<std::time::Duration>(), any::<u32>(), any::<tokio::time::Instant>()).await;
    let _: types::Result<admin::SlowReport> = client::Connection::slow_report(any::<&client::Connection>(), any::<&admin::SlowFilter>(), any::<tokio::time::Instant>()).await;
    let _: types::Result<proto::v1::CapacityResponse> = client::Connection::capacity(any::<&client::Connection>(), any::<tokio::time::Instant>()).await;
    let _: types::Result<admin::TableLoads> = client::Connection::table_loads(any::<&client::Connection>(), any::<tokio::time::Instant>()).await;
    let _: types::Result<admin::ProbeReport> = client::Connection::probe(any::<&client::Connection>(), any::<types::ShardId>(), any::<tokio::time::Instant>()).await;
    let _: types::Result<admin::ShardDetails> = client::Connection::describe_shard(any::<&client::Connection>(), any::<types::ShardId>(), any::<tokio::time::Instant>()).await;
    let _: types::Result<admin::ChecksumReport> = client::Connection::checksum(any::<&client::Connection>(), any::<types::ShardId>(), any::<tokio::time::Instant>()).await;
    let _: types::Result<admin::SplitReport> = client::Connection::split_shard(any::<&client::Connection>(), any::<types::ShardId>(), any::<admin::SplitPoint>(), any::<bool>(), any::<tokio::time::Instant>()).await;
    let _: types::Result<admin::ShardDetails> = client::Connection::merge_shards(any::<&client::Connection>(), any::<types::ShardId>(), any::<types::ShardId>(), any::<bool>(), any::<tokio::time::Instant>()).await;
    let _: types::Result<admin::ShardDetails> = client::Connection::move_shard(any::<&client::Connection>(), any::<types::ShardId>(), any::<types::NodeId>(), any::<types::NodeId>(), any::<bool>(), any::<tokio::time::Instant>()).await;
    let _: types::Result<admin::BalanceReport> = client::Connection::balance(any::<&client::Connection>(), any::<tokio::time::Instant>()).await;
    let _: types::Result<()> = client::Connection::set_balancing(any::<&client::Connection>(), any::<bool>(), any::<tokio::time::Instant>()).await;
    let _: types::Result<admin::BalanceReport> = client::Connection::set_node_state(any::<&client::Connection>(), any::<types::NodeId>(), any::<&str>(), any::<bool>(), any::<tokio::time::Instant>()).await;
    let _: types::Result<()> = client::Connection::decommission(any::<&client::Connection>(), any::<types::NodeId>(), any::<bool>(), any::<tokio::time::Instant>()).await;
    let _: types::Result<admin::LevelReport> = client::Connection::upgrade(any::<&client::Connection>(), any::<bool>(), any::<tokio::time::Instant>()).await;
    let _: types::Result<()> = client::Connection::hold_history(any::<&client::Connection>(), any::<admin::HistoryHold>(), any::<tokio::time::Instant>()).await;
    let _: types::Result<admin::RulesReport> = client::Connection::apply_rules(any::<&client::Connection>(), any::<admin::RulesChange>(), any::<tokio::time::Instant>()).await;
    let _: types::Result<types::RuleSet> = client::Connection::list_rules(any::<&client::Connection>(), any::<tokio::time::Instant>()).await;
    let _: types::Result<()> = client::Connection::transfer_leader(any::<&client::Connection>(), any::<types::ShardId>(), any::<types::NodeId>(), any::<tokio::time::Instant>()).await;
    let _: types::Result<admin::TableDetails> = client::Connection::create_table(any::<&client::Connection>(), any::<admin::NewTable>(), any::<tokio::time::Instant>()).await;
    let _: types::Result<()> = client::Connection::drop_table(any::<&client::Connection>(), any::<&str>(), any::<bool>(), any::<tokio::time::Instant>()).await;
    let _: types::Result<admin::TableDetails> = client::Connection::alter_table(any::<&client::Connection>(), any::<admin::TableChange>(), any::<tokio::time::Instant>()).await;
    let _: types::Result<admin::TableDetails> = client::Connection::truncate_table(any::<&client::Connection>(), any::<&str>(), any::<bool>(), any::<tokio::time::Instant>()).await;
    let _: types::Result<admin::TableDetails> = client::Connection::describe_table(any::<&client::Connection>(), any::<&str>(), any::<tokio::time::Instant>()).await;
    let _: types::Result<Vec<admin::TableDetails>> = client::Connection::list_tables(any::<&client::Connection>(), any::<tokio::time::Instant>()).await;
    let _: types::Result<admin::ViewDetails> = client::Connection::create_view(any::<&client::Connection>(), any::<admin::NewView>(), any::<tokio::time::Instant>()).await;
    let _: types::Result<admin::ViewDetails> = client::Connection::describe_view(any::<&client::Connection>(), any::<&str>(), any::<tokio::time::Instant>()).await;
    let _: types::Result<Option<String>> = client::Connection::view_difference(any::<&client::Connection>(), any::<&str>(), any::<&str>(), any::<tokio::time::Instant>()).await;
    let _: types::Result<Vec<admin::ViewDetails>> = client::Connection::list_views(any::<&client::Connection>(), any::<tokio::time::Instant>()).await;
    let _: types::Result<admin::ViewDetails> = client::Connection::pause_view(any::<&client::Connection>(), any::<&str>(), any::<bool>(), any::<tokio::time::Instant>()).await;
    let _: types::Result<admin::ViewVerification> = client::Connection::verify_view(any::<&client::Connection>(), any::<&str>(), any::<Option<types::ShardId>>(), any::<bool>(), any::<tokio::time::Instant>()).await;
    let _: types::Result<wire::access::WhoAmIResponse> = client::Connection::who_am_i(any::<&client::Connection>(), any::<tokio::time::Instant>()).await;
    let _: types::Result<wire::access::AccessList> = client::Connection::list_access(any::<&client::Connection>(), any::<tokio::time::Instant>()).await;
    let _: types::Result<wire::access::IssuedToken> = client::Connection::change_access(any::<&client::Connection>(), any::<wire::access::AccessChange>(), any::<tokio::time::Instant>()).await;
    let _: types::Result<wire::access::CallersResponse> = client::Connection::callers(any::<&client::Connection>(), any::<tokio::time::Instant>()).await;
    let _: types::Result<()> = client::Connection::logout(any::<&client::Connection>(), any::<tokio::time::Instant>()).await;
    let _: types::Result<types::Response> = client::Connection::call_unary(any::<&client::Connection>(), any::<&str>(), any::<&types::Request>(), any::<tokio::time::Instant>()).await;
    let _: client::Connection = client::Connection::new(any::<std::sync::Arc<str>>(), any::<runtime::Clock>());
    let _: &str = client::Connection::address(any::<&client::Connection>());
    let _: bool = client::Connection::is_healthy(any::<&client::Connection>());
    let _: types::Result<types::Response> = client::Connection::call(any::<&client::Connection>(), any::<types::TableRef>(), any::<&types::Request>(), any::<tokio::time::Instant>(), any::<bool>()).await;
    let _: types::Result<types::Response> = client::Connection::call_for(any::<&client::Connection>(), any::<types::TableRef>(), any::<&types::Request>(), any::<tokio::time::Instant>(), any::<bool>(), any::<client::Caller>()).await;
    let _: types::Result<admin::BalanceReport> = client::Connection::set_standing(any::<&client::Connection>(), any::<types::NodeId>(), any::<&str>(), any::<bool>(), any::<tokio::time::Instant>()).await;
    has!(client::Counter: Clone + Eq + PartialEq + Default + std::fmt::Debug + Copy + Send + Sync);
    fields!(client::Counter { min: Option<i64>, max: Option<i64>, ttl: Option<std::time::Duration> });
    let _ = client::Counter { min: any(), max: any(), ttl: any(), ..Default::default() };
    has!(client::Difference: Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync);
    fields!(client::Difference { key: bytes::Bytes, now: Option<types::Versioned>, then: Option<types::Versioned>, expired: bool });
    let _: client::Difference = client::Difference::new(any::<bytes::Bytes>(), any::<Option<types::Versioned>>(), any::<Option<types::Versioned>>(), any::<u64>());
    has!(client::Followed: Send);
    let _: types::Result<types::Answer<types::ChangesPage>> = client::Followed::next_page(any::<&mut client::Followed>()).await;
    let _ = client::Followed::each(any::<client::Followed>());
    has!(client::FollowedTransactions: Send);
    let _: client::FollowedTransactions = client::FollowedTransactions::with_previous(any::<client::FollowedTransactions>());
    let _: types::Timestamp = client::FollowedTransactions::position(any::<&client::FollowedTransactions>());
    let _: types::Result<client::TransactionsPage> = client::FollowedTransactions::next_page(any::<&mut client::FollowedTransactions>()).await;
    has!(client::LoadError: Clone + From<types::Error> + std::error::Error + std::fmt::Debug + std::fmt::Display + Send + Sync);
    if let client::LoadError::Trivet(_0) = any::<client::LoadError>() { let _: types::Error = _0; }
    has!(client::Loaded: Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync);
    fields!(client::Loaded { value: Option<bytes::Bytes>, source: client::Source });
    has!(client::MirroredSchema: Clone + Send + Sync);
    let _: types::Result<admin::TableDetails> = client::MirroredSchema::create_table(any::<&client::MirroredSchema>(), any::<admin::NewTable>(), any::<Option<u64>>()).await;
    let _: types::Result<()> = client::MirroredSchema::alter_table(any::<&client::MirroredSchema>(), any::<admin::TableChange>(), any::<Option<u64>>()).await;
    let _: types::Result<()> = client::MirroredSchema::rename_tables(any::<&client::MirroredSchema>(), any::<Vec<catalog::change::Renaming>>()).await;
    let _: types::Result<()> = client::MirroredSchema::drop_table(any::<&client::MirroredSchema>(), any::<&str>()).await;
    let _: types::Result<()> = client::MirroredSchema::create_view(any::<&client::MirroredSchema>(), any::<admin::NewView>()).await;
    let _: types::Result<()> = client::MirroredSchema::copy_view(any::<&client::MirroredSchema>(), any::<admin::NewView>(), any::<Option<types::Edition>>()).await;
    has!(client::Options: Clone + Eq + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(client::Options { deadline: std::time::Duration, admin_deadline: std::time::Duration, pipelined: bool, read_from: client::ReadFrom, zone: Option<String>, near_cache_bytes: usize, share_reads: bool, tls: Option<client::Tls>, token: Option<client::AccessToken> });
    let _ = client::Options { deadline: any(), admin_deadline: any(), pipelined: any(), read_from: any(), zone: any(), near_cache_bytes: any(), share_reads: any(), tls: any(), token: any(), ..Default::default() };
    has!(client::ReadFrom: Clone + Eq + PartialEq + Default + std::fmt::Debug + Copy + Send + Sync);
    let _ = client::ReadFrom::Leader;
    let _ = client::ReadFrom::Nearest;
    let _ = client::ReadFrom::LeastLoaded;
    has!(client::Refreshed: Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync);
    let _ = matches!(any::<client::Refreshed>(), client::Refreshed::Unchanged);
    if let client::Refreshed::Changed(_0) = any::<client::Refreshed>() { let _: types::Versioned = _0; }
    let _ = matches!(any::<client::Refreshed>(), client::Refreshed::Absent);
    has!(client::Rollback: Send + Sync);
    let _: types::Result<Option<client::Difference>> = client::Rollback::next_difference(any::<&mut client::Rollback>()).await;
    let _: bool = client::Rollback::is_atomic(any::<&client::Rollback>());
    let _: types::Result<client::RollbackReport> = client::Rollback::apply(any::<client::Rollback>()).await;
    has!(client::RollbackReport: Clone + Eq + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(client::RollbackReport { restored: u64, deleted: u64, conflicts: u64, conflict_keys: Vec<bytes::Bytes>, atomic: bool });
    has!(client::Scan: Send + Sync);
    let _: types::Result<Vec<types::ViewRow>> = client::Scan::collect_view_rows(any::<client::Scan>()).await;
    let _: client::Scan = client::Scan::limit(any::<client::Scan>(), any::<u64>());
    let _: client::Scan = client::Scan::reverse(any::<client::Scan>());
    let _: types::Result<Option<types::Answer<types::Page>>> = client::Scan::next_page(any::<&mut client::Scan>()).await;
    let _: Option<&bytes::Bytes> = client::Scan::cursor(any::<&client::Scan>());
    let _ = client::Scan::rows(any::<client::Scan>());
    let _: types::Result<Vec<types::Row>> = client::Scan::collect(any::<client::Scan>()).await;
    has!(client::Session: Clone + Send + Sync);
    let _: client::Table = client::Session::table(any::<&client::Session>(), any::<std::sync::Arc<str>>());
    let _: types::Result<types::Answer<types::Outcome>> = client::Session::commit(any::<&client::Session>(), any::<types::Transaction>()).await;
    let _: types::Token = client::Session::token(any::<&client::Session>());
    let _: () = client::Session::catch_up(any::<&client::Session>(), any::<types::Token>());
    has!(client::Source: Clone + Eq + PartialEq + std::fmt::Debug + Copy + Send + Sync);
    let _ = matches!(any::<client::Source>(), client::Source::Cache);
    let _ = matches!(any::<client::Source>(), client::Source::Loader);
    let _ = matches!(any::<client::Source>(), client::Source::Stale);
    has!(client::Table: Clone + Send + Sync);
    let _: types::Result<client::Claimed> = client::Table::claim(any::<&client::Table>(), any::<types::LinkId>(), any::<u64>()).await;
    let _: types::Result<types::Fed> = client::Table::feed(any::<&client::Table>(), any::<types::Feed>()).await;
    let _: types::Result<client::Rollback> = client::Table::plan_rollback(any::<&client::Table>(), any::<types::ScanBounds>(), any::<types::Timestamp>()).await;
    let _: client::ChangesBetween = client::Table::changes_between(any::<&client::Table>(), any::<types::Timestamp>(), any::<types::Timestamp>());
    let _: client::Table = client::Table::or_older(any::<&client::Table>(), any::<std::time::Duration>());
    let _: client::Table = client::Table::or_value(any::<&client::Table>(), any::<bytes::Bytes>());
    let _: types::Result<types::Answer<client::Refreshed>> = client::Table::get_unless(any::<&client::Table>(), any::<bytes::Bytes>(), any::<types::Timestamp>()).await;
    let _: types::Result<types::Answer<types::Outcome>> = client::Table::increment_with(any::<&client::Table>(), any::<bytes::Bytes>(), any::<i64>(), any::<client::Counter>()).await;
    let _: types::Result<types::Answer<types::Outcome>> = client::Table::patch(any::<&client::Table>(), any::<bytes::Bytes>(), any::<Vec<types::FieldChange>>(), any::<Vec<types::Test>>()).await;
    let _: types::Result<types::Answer<types::Outcome>> = client::Table::expire(any::<&client::Table>(), any::<bytes::Bytes>(), any::<Option<std::time::Duration>>()).await;
    let _: types::Result<types::Answer<types::Outcome>> = client::Table::put_without_ttl(any::<&client::Table>(), any::<bytes::Bytes>(), any::<bytes::Bytes>()).await;
    let _: client::Scan = client::Table::lookup(any::<&client::Table>(), any::<types::Lookup>());
    let _: &str = client::Table::name(any::<&client::Table>());
    let _: client::Table = client::Table::within(any::<&client::Table>(), any::<std::time::Duration>());
    let _: client::Table = client::Table::at(any::<&client::Table>(), any::<types::ReadLevel>());
    let _: client::Table = client::Table::max_source_age(any::<&client::Table>(), any::<std::time::Duration>());
    let _: client::Table = client::Table::read_from(any::<&client::Table>(), any::<client::ReadFrom>());
    let _: client::Table = client::Table::class(any::<&client::Table>(), any::<types::Class>());
    let _: client::Table = client::Table::on_behalf_of(any::<&client::Table>(), any::<std::sync::Arc<str>>());
    let _: client::Table = client::Table::traced(any::<&client::Table>(), any::<types::TraceParent>());
    let _: bool = client::Table::is_view(any::<&client::Table>());
    let _: types::Result<types::Answer<Option<types::Versioned>>> = client::Table::get(any::<&client::Table>(), any::<bytes::Bytes>()).await;
    let _: types::Result<types::Answer<Option<types::Versioned>>> = client::Table::get_with(any::<&client::Table>(), any::<bytes::Bytes>(), any::<types::ReadLevel>()).await;
    let _: types::Result<Vec<types::Answer<Option<types::Versioned>>>> = client::Table::batch_get(any::<&client::Table>(), any::<&[bytes::Bytes]>()).await;
    let _: types::Result<types::Answer<types::Outcome>> = client::Table::put(any::<&client::Table>(), any::<bytes::Bytes>(), any::<bytes::Bytes>()).await;
    let _: types::Result<types::Answer<types::Outcome>> = client::Table::put_ttl(any::<&client::Table>(), any::<bytes::Bytes>(), any::<bytes::Bytes>(), any::<std::time::Duration>()).await;
    let _: types::Result<types::Answer<types::Outcome>> = client::Table::delete(any::<&client::Table>(), any::<bytes::Bytes>()).await;
    let _: types::Result<types::Answer<i64>> = client::Table::increment(any::<&client::Table>(), any::<bytes::Bytes>(), any::<i64>()).await;
    let _: types::Result<types::Answer<types::Outcome>> = client::Table::increment_at_least(any::<&client::Table>(), any::<bytes::Bytes>(), any::<i64>(), any::<i64>()).await;
    let _: types::Result<types::Answer<types::Outcome>> = client::Table::compare_and_swap(any::<&client::Table>(), any::<bytes::Bytes>(), any::<types::Test>(), any::<Option<bytes::Bytes>>()).await;
    let _: types::Result<types::Answer<types::Outcome>> = client::Table::compare_and_swap_ttl(any::<&client::Table>(), any::<bytes::Bytes>(), any::<types::Test>(), any::<bytes::Bytes>(), any::<std::time::Duration>()).await;
    let _: types::Result<types::Answer<types::Outcome>> = client::Table::rollback(any::<&client::Table>(), any::<bytes::Bytes>(), any::<types::Timestamp>()).await;
    let _: types::Result<types::Answer<types::Outcome>> = client::Table::batch(any::<&client::Table>(), any::<types::Write>()).await;
    let _: client::Scan = client::Table::scan(any::<&client::Table>(), any::<types::ScanBounds>());
    let _: client::Scan = client::Table::scan_with(any::<&client::Table>(), any::<types::ScanRequest>());
    let _: types::Result<types::Answer<types::Page>> = client::Table::scan_page(any::<&client::Table>(), any::<types::ScanRequest>()).await;
    let _: types::Result<u64> = client::Table::count(any::<&client::Table>(), any::<types::ScanBounds>()).await;
    let _: types::Result<types::Answer<types::Page>> = client::Table::history(any::<&client::Table>(), any::<bytes::Bytes>(), any::<Option<types::Timestamp>>(), any::<usize>()).await;
    let _: types::Result<types::Answer<types::Page>> = client::Table::history_page(any::<&client::Table>(), any::<bytes::Bytes>(), any::<Option<types::Timestamp>>(), any::<usize>()).await;
    let _: client::Changes = client::Table::changes(any::<&client::Table>(), any::<types::ScanBounds>());
    has!(client::Tls: Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync);
    let _: types::Result<client::Tls> = client::Tls::with_ca(any::<&std::path::Path>());
    let _: types::Result<client::Tls> = client::Tls::with_certificate(any::<&std::path::Path>());
    let _: types::Result<client::Tls> = client::Tls::new(any::<&std::path::Path>(), any::<Option<&std::path::Path>>(), any::<&str>());
    has!(client::TransactionsPage: Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync);
    fields!(client::TransactionsPage { groups: Vec<client::ChangeGroup>, complete_until: types::Timestamp });
    has!(client::Tx: Clone + Send + Sync);
    let _: types::Result<Option<types::Versioned>> = client::Tx::get(any::<&client::Tx>(), any::<&str>(), any::<bytes::Bytes>()).await;
    let _: () = client::Tx::require(any::<&client::Tx>(), any::<&str>(), any::<bytes::Bytes>(), any::<types::Test>());
    let _: () = client::Tx::put(any::<&client::Tx>(), any::<&str>(), any::<bytes::Bytes>(), any::<bytes::Bytes>());
    let _: () = client::Tx::put_ttl(any::<&client::Tx>(), any::<&str>(), any::<bytes::Bytes>(), any::<bytes::Bytes>(), any::<std::time::Duration>());
    let _: () = client::Tx::delete(any::<&client::Tx>(), any::<&str>(), any::<bytes::Bytes>());
    let _: () = client::Tx::increment(any::<&client::Tx>(), any::<&str>(), any::<bytes::Bytes>(), any::<i64>());
    let _: () = client::Tx::increment_with(any::<&client::Tx>(), any::<&str>(), any::<bytes::Bytes>(), any::<i64>(), any::<client::Counter>());
    let _: () = client::Tx::patch(any::<&client::Tx>(), any::<&str>(), any::<bytes::Bytes>(), any::<Vec<types::FieldChange>>());
    let _: () = client::Tx::expire(any::<&client::Tx>(), any::<&str>(), any::<bytes::Bytes>(), any::<Option<std::time::Duration>>());
    let _: () = client::Tx::put_job(any::<&client::Tx>(), any::<&queue::Queue>(), any::<queue::NewJob>());
    let _: types::Result<wire::access::IssuedToken> = client::login(any::<&[String]>(), any::<client::Tls>(), any::<wire::access::LoginRequest>(), any::<std::time::Duration>()).await;
}

async fn trivet_client_metrics() {
    let _: &str = client::metrics::BROKEN;
    let _: &str = client::metrics::CALLS;
    let _: &str = client::metrics::CONNECTED;
    let _: &str = client::metrics::FLUSHES;
    let _: &str = client::metrics::HOT_KEYS;
    let _: &str = client::metrics::NEAR;
    let _: &str = client::metrics::REFRESHES;
    let _: &str = client::metrics::RETRIES;
    let _: &str = client::metrics::SHARED_READS;
    let _: &str = client::metrics::THROTTLED;
    let _: &str = client::metrics::TIMED_OUT;
    let _: () = client::metrics::describe();
}

async fn trivet_keyspace() {
    let _: usize = keyspace::CHANGES_CURSOR_BYTES_MAX;
    has!(keyspace::ChangesCursor: Clone + Eq + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(keyspace::ChangesCursor { parts: Vec<keyspace::Part> });
    let _: types::Result<keyspace::ChangesCursor> = keyspace::ChangesCursor::begin(any::<&keyspace::Layout>(), any::<&types::ScanBounds>(), any::<Option<types::Timestamp>>());
    let _: () = keyspace::ChangesCursor::join(any::<&mut keyspace::ChangesCursor>());
    let _: types::Result<keyspace::ChangesCursor> = keyspace::ChangesCursor::decode(any::<&bytes::Bytes>(), any::<&keyspace::Layout>(), any::<&types::ScanBounds>());
    has!(keyspace::Filter: Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync);
    if let keyspace::Filter::Tag(_0) = any::<keyspace::Filter>() { let _: bytes::Bytes = _0; }
    if let keyspace::Filter::Prefix(_0) = any::<keyspace::Filter>() { let _: bytes::Bytes = _0; }
    if let keyspace::Filter::Range(_0, _1) = any::<keyspace::Filter>() { let _: Option<bytes::Bytes> = _0; let _: Option<bytes::Bytes> = _1; }
    let _: bool = keyspace::Filter::matches(any::<&keyspace::Filter>(), any::<&[u8]>());
    has!(keyspace::Layout: Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync);
    fields!(keyspace::Layout { table: types::TableId, partitioning: types::Partitioning });
    let _ = keyspace::Layout { table: any(), partitioning: any() };
    let _: keyspace::Layout = keyspace::Layout::of(any::<&types::TableDescriptor>());
    let _: keyspace::Layout = keyspace::Layout::system();
    let _: types::Result<bytes::Bytes> = keyspace::Layout::decode(any::<&keyspace::Layout>(), any::<&[u8]>());
    let _: types::Result<bytes::Bytes> = keyspace::Layout::decode_shared(any::<&keyspace::Layout>(), any::<&bytes::Bytes>());
    let _: Option<bytes::Bytes> = keyspace::Layout::some_key(any::<&keyspace::Layout>(), any::<&[u8]>(), any::<&[u8]>());
    let _: (bytes::Bytes, bytes::Bytes, ) = keyspace::Layout::table_range(any::<&keyspace::Layout>());
    let _: types::Result<Vec<(bytes::Bytes, bytes::Bytes, )>> = keyspace::Layout::initial_ranges(any::<&keyspace::Layout>(), any::<u32>(), any::<&[bytes::Bytes]>());
    let _: &[u8] = keyspace::Layout::atom(any::<&keyspace::Layout>(), any::<&[u8]>());
    let _: String = keyspace::Layout::describe(any::<&keyspace::Layout>(), any::<&[u8]>(), any::<&[u8]>());
    let _: types::Result<keyspace::ScanPlan> = keyspace::Layout::scan_range(any::<&keyspace::Layout>(), any::<&types::ScanBounds>());
    let _: bytes::Bytes = keyspace::Layout::cut_before(any::<&keyspace::Layout>(), any::<&[u8]>());
    let _: types::Result<bytes::Bytes> = keyspace::Layout::cut_before_slot(any::<&keyspace::Layout>(), any::<types::Slot>());
    let _: types::Result<bytes::Bytes> = keyspace::Layout::cut_near(any::<&keyspace::Layout>(), any::<&[u8]>(), any::<&[u8]>(), any::<&[u8]>());
    let _: types::Result<()> = keyspace::Layout::check_cut(any::<&keyspace::Layout>(), any::<&[u8]>(), any::<&[u8]>(), any::<&[u8]>());
    has!(keyspace::Part: Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync);
    fields!(keyspace::Part { start: bytes::Bytes, end: bytes::Bytes, position: Option<types::Position> });
    let _: keyspace::Part = keyspace::Part::at(any::<keyspace::Part>(), any::<types::Position>());
    let _: (keyspace::Part, keyspace::Part, ) = keyspace::Part::cut(any::<keyspace::Part>(), any::<&bytes::Bytes>());
    has!(keyspace::ScanCursor: Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync);
    fields!(keyspace::ScanCursor { next: bytes::Bytes });
    let _: types::Result<keyspace::ScanCursor> = keyspace::ScanCursor::decode(any::<&[u8]>(), any::<&keyspace::Layout>(), any::<&types::ScanBounds>(), any::<bool>());
    has!(keyspace::ScanPlan: Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync);
    fields!(keyspace::ScanPlan { ranges: Vec<(bytes::Bytes, bytes::Bytes, )>, filter: Option<keyspace::Filter> });
    has!(keyspace::ShardMap: Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync);
    let _: types::Result<keyspace::ShardMap> = keyspace::ShardMap::new(any::<Vec<types::ShardDescriptor>>(), any::<&keyspace::Layout>());
    let _: &std::sync::Arc<types::ShardDescriptor> = keyspace::ShardMap::locate(any::<&keyspace::ShardMap>(), any::<&[u8]>());
    let _: Option<&std::sync::Arc<types::ShardDescriptor>> = keyspace::ShardMap::by_id(any::<&keyspace::ShardMap>(), any::<types::ShardId>());
    let _: std::slice::Iter<std::sync::Arc<types::ShardDescriptor>> = keyspace::ShardMap::iter(any::<&keyspace::ShardMap>());
    let _: usize = keyspace::ShardMap::len(any::<&keyspace::ShardMap>());
    let _: std::slice::Iter<std::sync::Arc<types::ShardDescriptor>> = keyspace::ShardMap::overlapping(any::<&keyspace::ShardMap>(), any::<&[u8]>(), any::<&[u8]>());
    has!(keyspace::Watermark: Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync);
    fields!(keyspace::Watermark { start: bytes::Bytes, end: bytes::Bytes, parts: Vec<keyspace::Part> });
    let _: Vec<keyspace::Part> = keyspace::Watermark::within(any::<&keyspace::Watermark>(), any::<&bytes::Bytes>(), any::<&bytes::Bytes>());
    has!(keyspace::Watermarks: Clone + Eq + PartialEq + Default + std::fmt::Debug + Send + Sync);
    let _: bool = keyspace::Watermarks::stands(any::<&keyspace::Watermarks>(), any::<(&bytes::Bytes, &bytes::Bytes, )>(), any::<(&bytes::Bytes, &bytes::Bytes, )>(), any::<&types::Position>());
    let _: bool = keyspace::Watermarks::is_empty(any::<&keyspace::Watermarks>());
    let _: Vec<keyspace::Watermark> = keyspace::Watermarks::sections(any::<&keyspace::Watermarks>(), any::<&bytes::Bytes>(), any::<&bytes::Bytes>());
    let _: std::borrow::Cow<[keyspace::Watermark]> = keyspace::Watermarks::borrowed_sections(any::<&keyspace::Watermarks>(), any::<&bytes::Bytes>(), any::<&bytes::Bytes>());
    let _: bool = keyspace::Watermarks::is_at(any::<&keyspace::Watermarks>(), any::<(&bytes::Bytes, &bytes::Bytes, )>(), any::<(&bytes::Bytes, &bytes::Bytes, )>(), any::<&types::Position>());
    let _: bool = keyspace::Watermarks::advance(any::<&mut keyspace::Watermarks>(), any::<(&bytes::Bytes, &bytes::Bytes, )>(), any::<(&bytes::Bytes, &bytes::Bytes, )>(), any::<&types::Position>(), any::<&types::Position>());
    let _: () = keyspace::Watermarks::remove(any::<&mut keyspace::Watermarks>(), any::<&bytes::Bytes>(), any::<&bytes::Bytes>());
    let _: () = keyspace::Watermarks::forget(any::<&mut keyspace::Watermarks>(), any::<&bytes::Bytes>(), any::<&bytes::Bytes>());
    let _: keyspace::Watermarks = keyspace::Watermarks::split_off(any::<&mut keyspace::Watermarks>(), any::<&bytes::Bytes>());
    let _: () = keyspace::Watermarks::append(any::<&mut keyspace::Watermarks>(), any::<keyspace::Watermarks>());
    let _: Option<keyspace::Watermarks> = keyspace::Watermarks::decode(any::<bytes::Bytes>());
    let _: types::ScanBounds = keyspace::bounds_of_view(any::<&types::ScanBounds>());
    let _: bytes::Bytes = keyspace::key_of_view(any::<&bytes::Bytes>());
    let _: types::Request = keyspace::of_view(any::<types::Request>());
    let _: Option<bytes::Bytes> = keyspace::prefix_end(any::<&[u8]>());
    let _: types::ScanBounds = keyspace::scanned_in_view(any::<&types::ScanBounds>());
    let _: types::Slot = keyspace::slot(any::<&[u8]>());
    let _: &[u8] = keyspace::tag(any::<&[u8]>());
}

async fn trivet_orders() {
    let _: u32 = orders::ARCHIVE_LIMIT_DEFAULT;
    let _: u32 = orders::ARCHIVE_LIMIT_MAX;
    has!(orders::Amount: serde::Serialize + serde::de::DeserializeOwned + Clone + Eq + Ord + PartialEq + PartialOrd + Default + std::fmt::Debug + std::fmt::Display + std::hash::Hash + Copy + Send + Sync);
    let _: Option<orders::Amount> = orders::Amount::of_hundredths(any::<u64>());
    let _: u64 = orders::Amount::hundredths(any::<orders::Amount>());
    let _: types::Result<orders::Amount> = orders::Amount::parse(any::<&str>());
    has!(orders::ArchiveParams: Clone + Eq + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(orders::ArchiveParams { older_than: std::time::Duration, dry_run: bool, limit: u32, page_token: Option<bytes::Bytes> });
    let _ = orders::ArchiveParams { older_than: any(), dry_run: any(), limit: any(), page_token: any(), ..Default::default() };
    has!(orders::Archived: Clone + Eq + PartialEq + Default + std::fmt::Debug + Send + Sync + wire::Responds<proto::orders::v1::ArchiveResponse>);
    fields!(orders::Archived { examined: u64, order_ids: Vec<String>, resumed: u32, changed: u32, unreadable: u32, page_token: Option<bytes::Bytes> });
    let _: usize = orders::CHANGES_BYTES_MAX;
    let _: usize = orders::CHECKOUT_JOBS_MAX;
    let _: usize = orders::CHECKOUT_PRODUCTS_MAX;
    let _: &str = orders::CREDIT_FIELD;
    has!(orders::Change: serde::Serialize + serde::de::DeserializeOwned + Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync);
    fields!(orders::Change { at_ms: u64, who: String, note: String, request_id: String, to: Option<String>, refund: Option<orders::Amount>, fields: orders::OwnFields });
    has!(orders::CheckedOut: Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync + wire::Responds<proto::orders::v1::CheckoutResponse>);
    if let orders::CheckedOut::Ordered(_0) = any::<orders::CheckedOut>() { let _: Box<orders::Created> = _0; }
    if let orders::CheckedOut::Short { product_id, wanted, available, .. } = any::<orders::CheckedOut>() { let _: String = product_id; let _: u64 = wanted; let _: i64 = available; }
    if let orders::CheckedOut::BalanceTooLow { available, .. } = any::<orders::CheckedOut>() { let _: i64 = available; }
    has!(orders::Checkout: Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync);
    fields!(orders::Checkout { order: orders::NewOrder, fields: orders::OwnFields, debit: orders::Amount, pay_within: std::time::Duration, jobs: Vec<orders::CheckoutJob> });
    let _ = orders::Checkout { order: any(), fields: any(), debit: any(), pay_within: any(), jobs: any() };
    let _: orders::Checkout = orders::Checkout::of(any::<orders::NewOrder>());
    has!(orders::CheckoutJob: Clone + Eq + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(orders::CheckoutJob { queue: String, body: bytes::Bytes, delay: std::time::Duration });
    let _ = orders::CheckoutJob { queue: any(), body: any(), delay: any(), ..Default::default() };
    has!(orders::Created: Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync + wire::Responds<proto::orders::v1::CreateOrderResponse>);
    fields!(orders::Created { found: orders::Found, duplicate: bool });
    let _: [(orders::Status, orders::Status, orders::Way, ); 11] = orders::EDGES;
    has!(orders::Expired: Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync);
    let _ = matches!(any::<orders::Expired>(), orders::Expired::Cancelled);
    let _ = matches!(any::<orders::Expired>(), orders::Expired::Returned);
    let _ = matches!(any::<orders::Expired>(), orders::Expired::Unchanged);
    if let orders::Expired::Failed(_0) = any::<orders::Expired>() { let _: types::Error = _0; }
    has!(orders::Found: Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync + wire::Responds<proto::orders::v1::GetOrderResponse>);
    fields!(orders::Found { order: orders::Order, version: types::Timestamp, archived: bool });
    let _: usize = orders::ID_BYTES_MAX;
    let _: usize = orders::IMPORT_DOCUMENTS_MAX;
    let _: usize = orders::ITEMS_MAX;
    let _: usize = orders::ITEM_FIELDS_BYTES_MAX;
    has!(orders::Imported: Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync);
    let _ = matches!(any::<orders::Imported>(), orders::Imported::Written);
    let _ = matches!(any::<orders::Imported>(), orders::Imported::Present);
    if let orders::Imported::Rejected(_0) = any::<orders::Imported>() { let _: String = _0; }
    has!(orders::Item: serde::Serialize + serde::de::DeserializeOwned + Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync);
    fields!(orders::Item { product_id: String, quantity: u32, price: Option<orders::Amount> });
    let _ = orders::Item { product_id: any(), quantity: any(), price: any() };
    has!(orders::ListParams: Clone + Eq + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(orders::ListParams { user_id: String, statuses: Vec<orders::Status>, since_ms: Option<u64>, until_ms: Option<u64>, page_size: u32, page_token: Option<bytes::Bytes>, level: types::ReadLevel });
    let _ = orders::ListParams { user_id: any(), statuses: any(), since_ms: any(), until_ms: any(), page_size: any(), page_token: any(), level: any(), ..Default::default() };
    has!(orders::Listed: Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync + wire::Responds<proto::orders::v1::ListUserOrdersResponse>);
    fields!(orders::Listed { orders: Vec<orders::ListedOrder>, page_token: Option<bytes::Bytes>, unreadable: u32 });
    has!(orders::ListedOrder: Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync);
    fields!(orders::ListedOrder { order: orders::Order, version: types::Timestamp });
    has!(orders::Move: Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync);
    fields!(orders::Move { to: orders::Status, who: String, note: String, request_id: String });
    let _ = orders::Move { to: any(), who: any(), note: any(), request_id: any() };
    let _: types::Result<()> = orders::Move::check(any::<&orders::Move>());
    let _: bool = orders::Move::made(any::<&orders::Move>(), any::<&orders::Step>());
    has!(orders::Moved: Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync + wire::Responds<proto::orders::v1::TransitionResponse>);
    fields!(orders::Moved { found: orders::Found, step: orders::Step, repeated: bool });
    let _: usize = orders::NAME_BYTES_MAX;
    let _: usize = orders::NOTE_BYTES_MAX;
    has!(orders::NewOrder: Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync);
    fields!(orders::NewOrder { request_id: String, submission: orders::Submission });
    let _ = orders::NewOrder { request_id: any(), submission: any() };
    let _: types::Result<()> = orders::NewOrder::check(any::<&orders::NewOrder>(), any::<u64>());
    let _: usize = orders::OWN_FIELDS_BYTES_MAX;
    has!(orders::Order: serde::Serialize + serde::de::DeserializeOwned + Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync);
    fields!(orders::Order { order_id: String, business_key: String, user_id: String, status: orders::Status, amount: orders::Amount, items: Vec<orders::Item>, created_ms: u64, updated_ms: u64, trace: Vec<orders::Step>, fields: orders::OwnFields });
    let _: Option<orders::Amount> = orders::Order::credit(any::<&orders::Order>());
    let _: orders::Amount = orders::Order::refunded(any::<&orders::Order>());
    let _: Option<String> = orders::Order::step(any::<&orders::Order>());
    let _: Vec<orders::Change> = orders::Order::changes(any::<&orders::Order>());
    let _: orders::OwnFields = orders::Order::own_fields(any::<&orders::Order>());
    let _: Option<orders::Status> = orders::Order::refund_origin(any::<&orders::Order>());
    let _: types::Result<orders::Order> = orders::Order::moved(any::<&orders::Order>(), any::<&orders::Move>(), any::<u64>());
    has!(orders::Orders: Clone + Send + Sync);
    let _: types::Result<types::Answer<orders::Archived>> = orders::Orders::archive(any::<&orders::Orders>(), any::<&orders::ArchiveParams>()).await;
    let _: types::Result<types::Answer<orders::CheckedOut>> = orders::Orders::checkout(any::<&orders::Orders>(), any::<&orders::Checkout>()).await;
    let _: bool = orders::Orders::can_check_out(any::<&orders::Orders>());
    let _: types::Result<types::Answer<orders::Created>> = orders::Orders::create(any::<&orders::Orders>(), any::<&orders::NewOrder>()).await;
    let _: types::Result<types::Answer<orders::Created>> = orders::Orders::create_with(any::<&orders::Orders>(), any::<&orders::NewOrder>(), any::<&orders::OwnFields>()).await;
    let _: types::Result<types::Answer<orders::Created>> = orders::Orders::create_credit_note(any::<&orders::Orders>(), any::<&orders::NewOrder>(), any::<&orders::OwnFields>()).await;
    let _: types::Result<Vec<orders::Imported>> = orders::Orders::import(any::<&orders::Orders>(), any::<&[bytes::Bytes]>()).await;
    let _: types::Result<types::Answer<orders::Found>> = orders::Orders::get(any::<&orders::Orders>(), any::<&str>(), any::<types::ReadLevel>()).await;
    let _: types::Result<types::Answer<orders::Listed>> = orders::Orders::list(any::<&orders::Orders>(), any::<&orders::ListParams>()).await;
    let _: types::Result<types::Answer<orders::Product>> = orders::Orders::product(any::<&orders::Orders>(), any::<&str>(), any::<types::ReadLevel>()).await;
    let _: types::Result<Vec<(String, orders::Expired, )>> = orders::Orders::expire(any::<&orders::Orders>(), any::<std::time::Duration>()).await;
    let _: types::Result<()> = orders::Orders::expire_on_nodes(any::<&orders::Orders>(), any::<bool>()).await;
    let _: types::Result<bool> = orders::Orders::expires_on_nodes(any::<&orders::Orders>()).await;
    let _: types::Result<types::Answer<orders::Steps>> = orders::Orders::steps(any::<&orders::Orders>()).await;
    let _: types::Result<types::Answer<orders::Steps>> = orders::Orders::set_steps(any::<&orders::Orders>(), any::<&orders::Steps>()).await;
    let _: types::Result<types::Answer<orders::UserStats>> = orders::Orders::user_stats(any::<&orders::Orders>(), any::<&str>(), any::<types::ReadLevel>()).await;
    let _: types::Result<types::Answer<orders::Totals>> = orders::Orders::totals(any::<&orders::Orders>(), any::<&str>(), any::<types::ReadLevel>()).await;
    let _: types::Result<types::Answer<orders::UserStats>> = orders::Orders::user_stats_with_archived(any::<&orders::Orders>(), any::<&str>(), any::<types::ReadLevel>()).await;
    let _: types::Result<types::Answer<orders::Totals>> = orders::Orders::totals_with_archived(any::<&orders::Orders>(), any::<&str>(), any::<types::ReadLevel>()).await;
    let _: types::Result<types::Answer<orders::Moved>> = orders::Orders::transition(any::<&orders::Orders>(), any::<&orders::TransitionParams>()).await;
    let _: types::Result<types::Answer<orders::Updated>> = orders::Orders::update(any::<&orders::Orders>(), any::<&orders::Update>()).await;
    let _: orders::Orders = orders::Orders::new(any::<client::Client>());
    let _: orders::Orders = orders::Orders::with_clock(any::<client::Client>(), any::<runtime::Clock>());
    let _: orders::Orders = orders::Orders::within(any::<&orders::Orders>(), any::<std::time::Duration>());
    let _: orders::Orders = orders::Orders::max_source_age(any::<&orders::Orders>(), any::<Option<std::time::Duration>>());
    let _: orders::Orders = orders::Orders::called_by(any::<&orders::Orders>(), any::<Option<types::Class>>(), any::<Option<&str>>());
    has!(orders::OwnFields: serde::Serialize + serde::de::DeserializeOwned + Clone + Eq + PartialEq + Default + std::fmt::Debug + std::fmt::Display + Send + Sync);
    let _: types::Result<orders::OwnFields> = orders::OwnFields::parse(any::<&str>());
    let _: orders::OwnFields = orders::OwnFields::with_text(any::<orders::OwnFields>(), any::<&str>(), any::<&str>());
    let _: orders::OwnFields = orders::OwnFields::with_item(any::<orders::OwnFields>(), any::<usize>(), any::<orders::OwnFields>());
    let _: &orders::OwnFields = orders::OwnFields::of_item(any::<&orders::OwnFields>(), any::<usize>());
    let _: Option<&str> = orders::OwnFields::get(any::<&orders::OwnFields>(), any::<&str>());
    let _ = orders::OwnFields::iter(any::<&orders::OwnFields>());
    let _: bool = orders::OwnFields::is_empty(any::<&orders::OwnFields>());
    let _: u32 = orders::PAGE_SIZE_DEFAULT;
    let _: u32 = orders::PAGE_SIZE_MAX;
    let _: std::time::Duration = orders::PAY_WITHIN_DEFAULT;
    has!(orders::Product: Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync + wire::Responds<proto::orders::v1::GetProductResponse>);
    fields!(orders::Product { product_id: String, base: Option<String>, spec: Option<String>, price: Option<String>, version: types::Timestamp });
    let _: u32 = orders::QUANTITY_MAX;
    let _: usize = orders::REFUNDS_MAX;
    has!(orders::ReadParams: Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync);
    fields!(orders::ReadParams { id: String, level: types::ReadLevel });
    let _: usize = orders::STEPS_MAX;
    has!(orders::Status: serde::Serialize + serde::de::DeserializeOwned + Clone + Eq + Ord + PartialEq + PartialOrd + std::fmt::Debug + std::fmt::Display + std::hash::Hash + Copy + Send + Sync);
    let _ = orders::Status::AwaitingPayment;
    let _ = orders::Status::Paid;
    let _ = orders::Status::Shipped;
    let _ = orders::Status::Completed;
    let _ = orders::Status::Cancelled;
    let _ = orders::Status::Refunding;
    let _ = orders::Status::Refunded;
    let _: [orders::Status; 7] = orders::Status::ALL;
    let _: &str = orders::Status::as_str(any::<orders::Status>());
    let _: types::Result<orders::Status> = orders::Status::parse(any::<&str>());
    let _: bool = orders::Status::is_closed(any::<orders::Status>());
    has!(orders::Step: serde::Serialize + serde::de::DeserializeOwned + Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync);
    fields!(orders::Step { from: Option<orders::Status>, to: orders::Status, at_ms: u64, who: String, note: String, request_id: String });
    let _ = orders::Step { from: any(), to: any(), at_ms: any(), who: any(), note: any(), request_id: any() };
    has!(orders::StepRule: serde::Serialize + serde::de::DeserializeOwned + Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync);
    fields!(orders::StepRule { status: Option<orders::Status>, after: std::collections::BTreeSet<String> });
    has!(orders::Steps: serde::Serialize + serde::de::DeserializeOwned + Clone + Eq + PartialEq + Default + std::fmt::Debug + Send + Sync + wire::Responds<proto::orders::v1::StepsResponse>);
    let _: orders::Steps = orders::Steps::with_step(any::<orders::Steps>(), any::<&str>(), any::<orders::Status>(), any::<&[&str]>());
    let _: orders::Steps = orders::Steps::with_restriction(any::<orders::Steps>(), any::<orders::Status>(), any::<&[&str]>());
    let _ = orders::Steps::iter(any::<&orders::Steps>());
    has!(orders::Submission: serde::Serialize + serde::de::DeserializeOwned + Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync);
    fields!(orders::Submission { business_key: String, user_id: String, amount: orders::Amount, items: Vec<orders::Item>, created_ms: Option<u64> });
    let _ = orders::Submission { business_key: any(), user_id: any(), amount: any(), items: any(), created_ms: any() };
    let _: usize = orders::TOTALS_ORDERS_MAX;
    has!(orders::Totals: Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync + wire::Responds<proto::orders::v1::UserStatsResponse>);
    fields!(orders::Totals { stats: orders::UserStats, credited: Option<String> });
    let _: orders::Totals = orders::Totals::new(any::<orders::UserStats>(), any::<Option<String>>());
    let _: Option<String> = orders::Totals::net(any::<&orders::Totals>());
    has!(orders::TransitionParams: Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync);
    fields!(orders::TransitionParams { order_id: String, step: orders::Move, if_version: Option<types::Timestamp> });
    let _ = orders::TransitionParams { order_id: any(), step: any(), if_version: any() };
    has!(orders::Update: Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync);
    fields!(orders::Update { order_id: String, request_id: String, who: String, note: String, if_version: Option<types::Timestamp>, to: Option<String>, refund: Option<orders::Amount>, fields: orders::OwnFields });
    let _: orders::Update = orders::Update::new(any::<&str>(), any::<&str>(), any::<&str>());
    let _: orders::Update = orders::Update::moving_to(any::<orders::Update>(), any::<&str>());
    let _: orders::Update = orders::Update::refunding(any::<orders::Update>(), any::<orders::Amount>());
    let _: orders::Update = orders::Update::setting(any::<orders::Update>(), any::<orders::OwnFields>());
    has!(orders::Updated: Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync + wire::Responds<proto::orders::v1::UpdateOrderResponse>);
    fields!(orders::Updated { found: orders::Found, repeated: bool });
    has!(orders::UserStats: Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync + wire::Responds<proto::orders::v1::UserStatsResponse>);
    fields!(orders::UserStats { user_id: String, orders: u64, spent: String, first_ms: Option<u64>, last_ms: Option<u64>, version: Option<types::Timestamp> });
    let _ = orders::UserStats { user_id: any(), orders: any(), spent: any(), first_ms: any(), last_ms: any(), version: any() };
    has!(orders::Way: Clone + Eq + PartialEq + std::fmt::Debug + Copy + Send + Sync);
    let _ = matches!(any::<orders::Way>(), orders::Way::Forward);
    let _ = matches!(any::<orders::Way>(), orders::Way::Reverse);
    let _ = matches!(any::<orders::Way>(), orders::Way::Back);
    let _ = orders::allowed(any::<orders::Status>(), any::<Option<orders::Status>>());
}

async fn trivet_orders_schema() {
    let _: &str = orders::schema::ARCHIVE_BY_USER;
    let _: [&str; 3] = orders::schema::CHECKOUT_TABLES;
    has!(orders::schema::Made: Clone + Eq + PartialEq + std::fmt::Debug + Copy + Send + Sync);
    let _ = matches!(any::<orders::schema::Made>(), orders::schema::Made::Created);
    let _ = matches!(any::<orders::schema::Made>(), orders::schema::Made::Present);
    let _ = matches!(any::<orders::schema::Made>(), orders::schema::Made::Missing);
    let _: &str = orders::schema::Made::as_str(any::<orders::schema::Made>());
    let _: &str = orders::schema::ORDERS;
    let _: &str = orders::schema::ORDERS_ARCHIVE;
    let _: &str = orders::schema::ORDERS_BY_USER;
    let _: &str = orders::schema::ORDER_KEYS;
    let _: &str = orders::schema::PRODUCTS;
    let _: &str = orders::schema::PRODUCT_BASE;
    let _: &str = orders::schema::PRODUCT_PRICE;
    let _: &str = orders::schema::PRODUCT_SPEC;
    let _: &str = orders::schema::PRODUCT_STOCK;
    has!(orders::schema::SetUp: Clone + Eq + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(orders::schema::SetUp { shards: u32, dry_run: bool, checkout: bool, archived_stats: bool });
    let _ = orders::schema::SetUp { shards: any(), dry_run: any(), checkout: any(), archived_stats: any(), ..Default::default() };
    let _: [&str; 6] = orders::schema::TABLES;
    let _: &str = orders::schema::TIMEOUTS;
    let _: &str = orders::schema::USER_BALANCES;
    let _: &str = orders::schema::USER_STATS;
    let _: [(&str, &str, ); 3] = orders::schema::VIEWS;
    let _: types::Result<()> = orders::schema::check_views(any::<&client::Admin>(), any::<&[&str]>()).await;
    let _: types::Result<Vec<(&str, orders::schema::Made, )>> = orders::schema::set_up(any::<&client::Client>(), any::<&orders::schema::SetUp>()).await;
}

async fn trivet_queue() {
    let _: u32 = queue::ATTEMPTS_DEFAULT;
    has!(queue::Acquired: Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync);
    if let queue::Acquired::Granted(_0) = any::<queue::Acquired>() { let _: queue::Lease = _0; }
    if let queue::Acquired::Busy(_0) = any::<queue::Acquired>() { let _: queue::Lease = _0; }
    let _: usize = queue::BODY_BYTES_MAX;
    let _: usize = queue::CONCURRENCY_MAX;
    has!(queue::Counts: Clone + Eq + PartialEq + Default + std::fmt::Debug + Copy + Send + Sync);
    fields!(queue::Counts { ready: u64, leased: u64, delayed: u64, dead: u64, oldest: std::time::Duration, partial: bool });
    has!(queue::Credit: Clone + std::fmt::Debug + Send + Sync);
    let _: types::Result<()> = queue::Credit::grant(any::<&queue::Credit>(), any::<usize>());
    let _: usize = queue::Credit::unused(any::<&queue::Credit>());
    let _: () = queue::Credit::close(any::<&queue::Credit>());
    let _: usize = queue::DEAD_PAGE_MAX;
    let _: std::time::Duration = queue::DELAY_MAX;
    let _: std::time::Duration = queue::DONE_KEPT;
    has!(queue::DeadLetters: Clone + Eq + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(queue::DeadLetters { jobs: Vec<queue::Job>, next: Option<String> });
    has!(queue::Due: Clone + Eq + PartialEq + std::fmt::Debug + Copy + Send + Sync);
    if let queue::Due::After(_0) = any::<queue::Due>() { let _: std::time::Duration = _0; }
    if let queue::Due::At(_0) = any::<queue::Due>() { let _: u64 = _0; }
    has!(queue::Expiry: Clone + std::fmt::Debug + Send + Sync);
    let _: tokio::time::Instant = queue::Expiry::at(any::<&queue::Expiry>());
    let _: () = queue::Expiry::renewed(any::<&mut queue::Expiry>()).await;
    has!(queue::Handled: Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync);
    let _ = matches!(any::<queue::Handled>(), queue::Handled::Done);
    if let queue::Handled::Failed(_0) = any::<queue::Handled>() { let _: String = _0; }
    let _ = matches!(any::<queue::Handled>(), queue::Handled::NotStarted);
    has!(queue::Job: Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync);
    fields!(queue::Job { key: String, body: bytes::Bytes, state: queue::State, due_ms: u64, attempts: u32, attempts_max: u32, error: String, token: u64, priority: u32 });
    let _: queue::Receipt = queue::Job::receipt(any::<&queue::Job>());
    let _: usize = queue::KEY_BYTES_MAX;
    let _: &str = queue::LEASES_TABLE;
    let _: std::time::Duration = queue::LEASE_DEFAULT;
    let _: std::time::Duration = queue::LEASE_MAX;
    let _: std::time::Duration = queue::LEASE_MIN;
    has!(queue::Lease: Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync);
    fields!(queue::Lease { name: String, holder: String, token: u64, expires_ms: u64 });
    has!(queue::Leases: Clone + Send + Sync);
    let _: queue::Leases = queue::Leases::within(any::<&queue::Leases>(), any::<std::time::Duration>());
    let _: types::Result<queue::Acquired> = queue::Leases::acquire(any::<&queue::Leases>(), any::<&str>(), any::<&str>(), any::<std::time::Duration>(), any::<std::time::Duration>()).await;
    let _: types::Result<Option<queue::Lease>> = queue::Leases::get(any::<&queue::Leases>(), any::<&str>()).await;
    let _: types::Result<queue::Lease> = queue::Leases::renew(any::<&queue::Leases>(), any::<&str>(), any::<u64>(), any::<std::time::Duration>()).await;
    let _: types::Result<bool> = queue::Leases::release(any::<&queue::Leases>(), any::<&str>(), any::<u64>()).await;
    has!(queue::NewJob: Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync);
    let _: queue::NewJob = queue::NewJob::new(any::<String>(), any::<bytes::Bytes>());
    let _: queue::NewJob = queue::NewJob::after(any::<queue::NewJob>(), any::<std::time::Duration>());
    let _: queue::NewJob = queue::NewJob::attempts(any::<queue::NewJob>(), any::<u32>());
    let _: queue::NewJob = queue::NewJob::priority(any::<queue::NewJob>(), any::<u32>());
    let _: u32 = queue::PRIORITY_MAX;
    has!(queue::Queue: Clone + Send + Sync);
    let _: queue::Queue = queue::Queue::within(any::<&queue::Queue>(), any::<std::time::Duration>());
    let _: queue::Queue = queue::Queue::called_by(any::<&queue::Queue>(), any::<Option<types::Class>>(), any::<Option<&str>>());
    let _: queue::Queue = queue::Queue::existing(any::<&queue::Queue>());
    let _: types::Result<queue::Counts> = queue::Queue::count(any::<&queue::Queue>(), any::<Option<u64>>()).await;
    let _: types::Result<bool> = queue::Queue::is_empty(any::<&queue::Queue>()).await;
    let _: types::Result<()> = queue::Queue::until_empty(any::<&queue::Queue>()).await;
    let _: types::Result<bool> = queue::Queue::exists(any::<&queue::Queue>()).await;
    let _: types::Result<()> = queue::Queue::require(any::<&queue::Queue>()).await;
    let _: types::Result<queue::DeadLetters> = queue::Queue::dead(any::<&queue::Queue>(), any::<Option<&str>>(), any::<usize>()).await;
    let _: types::Result<Vec<bool>> = queue::Queue::put_many(any::<&queue::Queue>(), any::<Vec<queue::NewJob>>()).await;
    let _: types::Result<queue::Receiver> = queue::Queue::receive(any::<&queue::Queue>(), any::<std::time::Duration>());
    let _: types::Result<bool> = queue::Queue::put(any::<&queue::Queue>(), any::<queue::NewJob>()).await;
    let _: types::Result<queue::Job> = queue::Queue::replace(any::<&queue::Queue>(), any::<queue::NewJob>()).await;
    let _: types::Result<queue::Job> = queue::Queue::get(any::<&queue::Queue>(), any::<&str>()).await;
    let _: types::Result<queue::Job> = queue::Queue::ack(any::<&queue::Queue>(), any::<&queue::Receipt>()).await;
    let _: types::Result<queue::Job> = queue::Queue::fail(any::<&queue::Queue>(), any::<&queue::Receipt>(), any::<&str>(), any::<Option<std::time::Duration>>()).await;
    let _: types::Result<queue::Job> = queue::Queue::renew(any::<&queue::Queue>(), any::<&queue::Receipt>(), any::<std::time::Duration>()).await;
    let _: types::Result<queue::Job> = queue::Queue::cancel(any::<&queue::Queue>(), any::<&str>()).await;
    let _: types::Result<queue::Job> = queue::Queue::revive(any::<&queue::Queue>(), any::<&str>()).await;
    let _: types::Result<queue::Job> = queue::Queue::reschedule(any::<&queue::Queue>(), any::<&str>(), any::<&queue::Reschedule>()).await;
    let _: types::Result<Vec<queue::Job>> = queue::Queue::take(any::<&queue::Queue>(), any::<&queue::Take>()).await;
    has!(queue::Receipt: Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync);
    let _: queue::Receipt = queue::Receipt::new(any::<String>(), any::<u64>());
    has!(queue::Receiver: Send + Sync);
    let _: queue::Credit = queue::Receiver::credit(any::<&queue::Receiver>());
    let _: types::Result<Vec<queue::Job>> = queue::Receiver::due(any::<&mut queue::Receiver>()).await;
    let _: types::Result<Option<Vec<queue::Job>>> = queue::Receiver::next(any::<&mut queue::Receiver>(), any::<std::time::Duration>()).await;
    has!(queue::Reschedule: Clone + Eq + PartialEq + Default + std::fmt::Debug + Copy + Send + Sync);
    fields!(queue::Reschedule { due: Option<queue::Due>, priority: Option<u32> });
    has!(queue::State: serde::Serialize + serde::de::DeserializeOwned + Clone + Eq + PartialEq + std::fmt::Debug + Copy + Send + Sync);
    let _ = matches!(any::<queue::State>(), queue::State::Waiting);
    let _ = matches!(any::<queue::State>(), queue::State::Leased);
    let _ = matches!(any::<queue::State>(), queue::State::Dead);
    let _ = matches!(any::<queue::State>(), queue::State::Done);
    let _ = matches!(any::<queue::State>(), queue::State::Cancelled);
    let _: &str = queue::State::as_str(any::<queue::State>());
    let _: usize = queue::TAKE_MAX;
    has!(queue::Take: Clone + Eq + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(queue::Take { limit: usize, lease: std::time::Duration, wait: std::time::Duration });
    has!(queue::Work: Clone + Default + std::fmt::Debug + Send + Sync);
    fields!(queue::Work { concurrency: usize, lease: std::time::Duration, retry_after: Option<std::time::Duration> });
    let _: Vec<bytes::Bytes> = queue::head_keys();
    let _: Option<&str> = queue::queue_of_table(any::<&str>());
    let _: String = queue::table_of_queue(any::<&str>());
}

async fn trivet_runtime() {
    has!(runtime::Clock: Clone + Default + std::fmt::Debug + Send + Sync);
    let _: runtime::Clock = runtime::Clock::system();
    let _: (runtime::Clock, std::sync::Arc<runtime::ManualClock>, ) = runtime::Clock::manual(any::<u64>());
    let _: runtime::Clock = runtime::Clock::steady();
    let _: runtime::Clock = runtime::Clock::with_seen_versions(any::<runtime::Clock>());
    let _: () = runtime::Clock::observe(any::<&runtime::Clock>(), any::<types::Timestamp>());
    let _: types::Timestamp = runtime::Clock::newest_seen(any::<&runtime::Clock>());
    let _: bool = runtime::Clock::is_near(any::<&runtime::Clock>(), any::<types::Timestamp>());
    let _: types::Timestamp = runtime::Clock::stamp(any::<&runtime::Clock>());
    let _: Option<&std::sync::Arc<runtime::Timekeeper>> = runtime::Clock::keeper(any::<&runtime::Clock>());
    let _: tokio::time::Instant = runtime::Clock::now(any::<&runtime::Clock>());
    let _: u64 = runtime::Clock::wall_ms(any::<&runtime::Clock>());
    let _: u64 = runtime::Clock::machine_ms(any::<&runtime::Clock>());
    let _: u64 = runtime::Clock::machine_us(any::<&runtime::Clock>());
    fn _guard<T: runtime::Guard>() {}
    has!(runtime::Lifecycle: Default + std::fmt::Debug + Send + Sync);
    let _: () = runtime::Lifecycle::begin_to_stop(any::<&runtime::Lifecycle>());
    let _: bool = runtime::Lifecycle::is_stopping(any::<&runtime::Lifecycle>());
    let _: () = runtime::Lifecycle::stopping(any::<&runtime::Lifecycle>()).await;
    let _: () = runtime::Lifecycle::stop(any::<&runtime::Lifecycle>());
    let _: bool = runtime::Lifecycle::is_stopped(any::<&runtime::Lifecycle>());
    let _: () = runtime::Lifecycle::stopped(any::<&runtime::Lifecycle>()).await;
    let _: () = runtime::Lifecycle::fail(any::<&runtime::Lifecycle>(), any::<types::Error>());
    let _: tokio::sync::watch::Receiver<Option<types::Error>> = runtime::Lifecycle::failure(any::<&runtime::Lifecycle>());
    let _: runtime::Live<u64> = runtime::Live::<u64>::new(any::<u64>());
    let _: u64 = runtime::Live::<u64>::get(any::<&runtime::Live::<u64>>());
    let _: () = runtime::Live::<u64>::set(any::<&runtime::Live::<u64>>(), any::<u64>());
    let _: tokio::sync::watch::Receiver<u64> = runtime::Live::<u64>::subscribe(any::<&runtime::Live::<u64>>());
    has!(runtime::ManualClock: Default + std::fmt::Debug + Send + Sync);
    let _: () = runtime::ManualClock::set_wall_ms(any::<&runtime::ManualClock>(), any::<u64>());
    has!(runtime::Pool: std::fmt::Debug + Send + Sync);
    let _: runtime::Pool = runtime::Pool::new(any::<usize>());
    let _: u64 = runtime::SEEN_AHEAD_MAX_MS;
    has!(runtime::Stopwatch: std::fmt::Debug + Send + Sync);
    let _: runtime::Stopwatch = runtime::Stopwatch::since(any::<tokio::time::Instant>());
    let _: () = runtime::Stopwatch::note_place(any::<types::TableId>(), any::<types::ShardId>());
    let _: Option<types::TraceParent> = runtime::Stopwatch::current_trace();
    let _: () = runtime::Stopwatch::begin(any::<&mut runtime::Stopwatch>(), any::<runtime::Wait>(), any::<tokio::time::Instant>());
    let _: Option<(types::TableId, types::ShardId, )> = runtime::Stopwatch::place(any::<&runtime::Stopwatch>());
    let _: u64 = runtime::Stopwatch::took_us(any::<&runtime::Stopwatch>());
    let _: u64 = runtime::Stopwatch::waited_us(any::<&runtime::Stopwatch>(), any::<runtime::Wait>());
    let _: u64 = runtime::Stopwatch::shift(any::<&mut runtime::Stopwatch>(), any::<runtime::Wait>(), any::<runtime::Wait>(), any::<std::time::Duration>());
    let _: Option<runtime::Task<()>> = None;
    has!(runtime::Timekeeper: std::fmt::Debug + Send + Sync);
    let _: i64 = runtime::Timekeeper::lead(any::<&runtime::Timekeeper>());
    let _: () = runtime::Timekeeper::set_lead(any::<&runtime::Timekeeper>(), any::<i64>());
    let _: bool = runtime::Timekeeper::is_disputed(any::<&runtime::Timekeeper>());
    let _: () = runtime::Timekeeper::set_disputed(any::<&runtime::Timekeeper>(), any::<bool>());
    has!(runtime::Wait: Clone + Eq + PartialEq + std::fmt::Debug + Copy + Send + Sync);
    let _ = matches!(any::<runtime::Wait>(), runtime::Wait::Queue);
    let _ = matches!(any::<runtime::Wait>(), runtime::Wait::Forward);
    let _ = matches!(any::<runtime::Wait>(), runtime::Wait::Leader);
    let _ = matches!(any::<runtime::Wait>(), runtime::Wait::Quorum);
    let _ = matches!(any::<runtime::Wait>(), runtime::Wait::Replication);
    let _ = matches!(any::<runtime::Wait>(), runtime::Wait::Disk);
    let _ = matches!(any::<runtime::Wait>(), runtime::Wait::View);
    let _ = matches!(any::<runtime::Wait>(), runtime::Wait::Other);
    let _: [runtime::Wait; 8] = runtime::Wait::ALL;
    let _: &str = runtime::Wait::as_str(any::<runtime::Wait>());
    let _: i64 = runtime::lead_of(any::<u64>());
    let _: u64 = runtime::random_u64();
    let _: () = runtime::sleep(any::<std::time::Duration>()).await;
    let _: () = runtime::sleep_until(any::<tokio::time::Instant>()).await;
    let _: runtime::Task<u64> = runtime::spawn(async { 1 });
    let _: runtime::Task<u64> = runtime::spawn_blocking(|| 1);
    let _: Option<u64> = runtime::timeout(any::<std::time::Duration>(), async { 1 }).await;
    let _: Option<u64> = runtime::timeout_at(any::<tokio::time::Instant>(), async { 1 }).await;
    let _: () = runtime::yield_now().await;
}

async fn trivet_types() {
    has!(types::Action: Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync);
    let _ = types::Action::Put { value: any(), ttl_ms: any() };
    if let types::Action::Put { value, ttl_ms, .. } = any::<types::Action>() { let _: bytes::Bytes = value; let _: Option<u64> = ttl_ms; }
    let _ = types::Action::Delete;
    let _ = types::Action::Increment { delta: any() };
    if let types::Action::Increment { delta, .. } = any::<types::Action>() { let _: i64 = delta; }
    let _ = types::Action::Rollback { to: any() };
    if let types::Action::Rollback { to, .. } = any::<types::Action>() { let _: types::Timestamp = to; }
    let _ = types::Action::Add { delta: any(), min: any(), max: any(), ttl_ms: any() };
    if let types::Action::Add { delta, min, max, ttl_ms, .. } = any::<types::Action>() { let _: i64 = delta; let _: Option<i64> = min; let _: Option<i64> = max; let _: Option<u64> = ttl_ms; }
    let _ = types::Action::Patch { changes: any() };
    if let types::Action::Patch { changes, .. } = any::<types::Action>() { let _: Vec<types::FieldChange> = changes; }
    let _ = types::Action::Expire { ttl_ms: any() };
    if let types::Action::Expire { ttl_ms, .. } = any::<types::Action>() { let _: Option<u64> = ttl_ms; }
    let _ = types::Action::Replace { value: any() };
    if let types::Action::Replace { value, .. } = any::<types::Action>() { let _: bytes::Bytes = value; }
    let _: usize = types::Action::bytes(any::<&types::Action>());
    has!(types::Afterwards: serde::Serialize + serde::de::DeserializeOwned + Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync);
    fields!(types::Afterwards { on: bool, share_per_mille: u16, off_until_ms: Option<u64> });
    has!(types::Allowance: Clone + Eq + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(types::Allowance { allowed: bool, remaining: Option<u32>, retry_after: Option<std::time::Duration>, rule: Option<String>, limit: Option<types::RateLimit>, known: bool });
    fields!(types::Answer::<u64> { header: types::Header, body: u64 });
    has!(types::Attempts: Clone + Default + std::fmt::Debug + Copy + Send + Sync);
    let _: () = types::Attempts::note(any::<&mut types::Attempts>(), any::<&types::Error>());
    let _: bool = types::Attempts::may_have_taken_effect(any::<types::Attempts>());
    let _: types::Error = types::Attempts::last_word(any::<types::Attempts>(), any::<types::Error>());
    has!(types::AutoOff: serde::Serialize + serde::de::DeserializeOwned + Clone + Eq + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(types::AutoOff { table: String, errors_per_mille: Option<u16>, latency_ms: Option<u64>, min_calls: u32, after_ms: u64, pause_ms: u64 });
    has!(types::BoundedIncrement: Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync);
    fields!(types::BoundedIncrement { key: bytes::Bytes, delta: i64, min: i64 });
    let _: types::Write = types::BoundedIncrement::write(any::<&types::BoundedIncrement>(), any::<Option<types::RequestId>>());
    let _: Option<types::Outcome> = types::BoundedIncrement::refused(any::<&types::BoundedIncrement>(), any::<Option<types::Versioned>>(), any::<types::Timestamp>());
    has!(types::Cascades: serde::Serialize + serde::de::DeserializeOwned + Clone + Eq + PartialEq + std::fmt::Debug + Copy + Send + Sync);
    let _ = types::Cascades::Sweep;
    has!(types::Change: Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync);
    fields!(types::Change { key: bytes::Bytes, timestamp: types::Timestamp, value: Option<bytes::Bytes>, expires_ms: Option<u64>, previous: Option<types::Versioned> });
    has!(types::ChangeKind: Clone + Eq + PartialEq + std::fmt::Debug + Copy + Send + Sync);
    let _ = types::ChangeKind::Put;
    let _ = types::ChangeKind::Delete;
    has!(types::ChangesPage: Clone + Eq + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(types::ChangesPage { changes: Vec<types::Change>, cursor: bytes::Bytes });
    let _: Option<types::Timestamp> = types::ChangesPage::complete_until(any::<&types::ChangesPage>());
    has!(types::ChangesRequest: Clone + Eq + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(types::ChangesRequest { bounds: types::ScanBounds, cursor: Option<bytes::Bytes>, after: Option<types::Timestamp>, with_previous: bool, only: Option<types::ChangeKind>, changes_max: usize, wait: std::time::Duration, until: Option<types::Timestamp> });
    has!(types::Check: Clone + Eq + PartialEq + From<&'static str> + Default + std::fmt::Debug + Send + Sync);
    fields!(types::Check { action: String, address: Option<std::net::IpAddr>, key: String, cost: u32, dry_run: bool });
    let _ = types::Check { action: any(), address: any(), key: any(), cost: any(), dry_run: any(), ..Default::default() };
    let _: types::Result<()> = types::Check::validate(any::<&types::Check>());
    has!(types::Claim: Clone + Eq + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(types::Claim { link: types::LinkId, token: u64, start: bytes::Bytes });
    has!(types::ClaimedShard: Clone + Eq + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(types::ClaimedShard { ranges: Vec<types::FedRange>, key_bytes_max: usize, value_bytes_max: usize });
    has!(types::Class: serde::Serialize + serde::de::DeserializeOwned + Clone + Eq + Ord + PartialEq + PartialOrd + std::fmt::Debug + std::hash::Hash + Copy + Send + Sync + std::str::FromStr);
    let _ = types::Class::Bulk;
    let _ = types::Class::Normal;
    let _ = types::Class::Critical;
    let _: [types::Class; 3] = types::Class::ALL;
    let _: &str = types::Class::as_str(any::<types::Class>());
    let _: types::Class = types::Class::of(any::<&types::Request>());
    has!(types::ClusterId: serde::Serialize + serde::de::DeserializeOwned + Clone + Eq + Ord + PartialEq + PartialOrd + Default + std::fmt::Debug + std::fmt::Display + std::hash::Hash + Copy + Send + Sync);
    fields!(types::ClusterId { 0: u64 });
    let _ = types::ClusterId(any());
    has!(types::Comparison: Clone + Eq + PartialEq + std::fmt::Debug + Copy + Send + Sync);
    let _ = types::Comparison::Equal;
    let _ = types::Comparison::NotEqual;
    let _ = types::Comparison::Less;
    let _ = types::Comparison::LessOrEqual;
    let _ = types::Comparison::Greater;
    let _ = types::Comparison::GreaterOrEqual;
    let _ = types::Comparison::Present;
    let _ = types::Comparison::Absent;
    has!(types::Condition: Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync);
    fields!(types::Condition { key: bytes::Bytes, test: types::Test });
    let _ = types::Condition { key: any(), test: any() };
    has!(types::ConnectionKind: serde::Serialize + serde::de::DeserializeOwned + Clone + Eq + PartialEq + std::fmt::Debug + Copy + Send + Sync);
    let _ = matches!(any::<types::ConnectionKind>(), types::ConnectionKind::Webhook);
    let _ = matches!(any::<types::ConnectionKind>(), types::ConnectionKind::Files);
    let _ = matches!(any::<types::ConnectionKind>(), types::ConnectionKind::S3);
    let _ = matches!(any::<types::ConnectionKind>(), types::ConnectionKind::Mysql);
    let _ = matches!(any::<types::ConnectionKind>(), types::ConnectionKind::Postgres);
    let _ = matches!(any::<types::ConnectionKind>(), types::ConnectionKind::Kafka);
    let _: bool = types::ConnectionKind::has_folders(any::<types::ConnectionKind>());
    has!(types::ConnectionOffer: serde::Serialize + serde::de::DeserializeOwned + Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync);
    fields!(types::ConnectionOffer { kind: types::ConnectionKind, tables: Vec<String> });
    has!(types::CutSchema: serde::Serialize + serde::de::DeserializeOwned + Clone + Eq + PartialEq + Default + std::fmt::Debug + std::hash::Hash + Send + Sync);
    fields!(types::CutSchema { names: std::collections::BTreeMap<types::TableId, String>, settings: std::collections::BTreeMap<String, (u64, Option<u64>, )>, views: std::collections::BTreeMap<String, String>, editions: std::collections::BTreeMap<String, types::Edition> });
    let _ = types::CutSchema { names: any(), settings: any(), views: any(), editions: any(), ..Default::default() };
    has!(types::Difference: Clone + Eq + PartialEq + std::fmt::Debug + Copy + Send + Sync);
    let _ = matches!(any::<types::Difference>(), types::Difference::Missing);
    let _ = matches!(any::<types::Difference>(), types::Difference::Extra);
    let _ = matches!(any::<types::Difference>(), types::Difference::Different);
    has!(types::Edition: serde::Serialize + serde::de::DeserializeOwned + Clone + Eq + Ord + PartialEq + PartialOrd + From<u32> + Default + std::fmt::Debug + std::hash::Hash + Copy + Send + Sync);
    let _ = types::Edition::First;
    let _ = types::Edition::Second;
    let _ = types::Edition::Third;
    let _ = types::Edition::Fourth;
    let _ = types::Edition::Fifth;
    let _: types::Edition = types::Edition::NEWEST;
    let _: types::Edition = types::Edition::of_version(any::<&str>());
    let _: types::Edition = types::Edition::of_level(any::<types::Level>());
    let _: bool = types::Edition::reads_time_texts(any::<types::Edition>());
    let _: bool = types::Edition::calculates_in_aggregates(any::<types::Edition>());
    let _: bool = types::Edition::shares_members(any::<types::Edition>());
    let _: bool = types::Edition::has_expiring_rows(any::<types::Edition>());
    let _: bool = types::Edition::is_first(any::<&types::Edition>());
    has!(types::Epoch: serde::Serialize + serde::de::DeserializeOwned + Clone + Eq + Ord + PartialEq + PartialOrd + Default + std::fmt::Debug + std::fmt::Display + std::hash::Hash + Copy + Send + Sync);
    fields!(types::Epoch { 0: u64 });
    has!(types::Error: Clone + Eq + PartialEq + std::error::Error + std::fmt::Debug + std::fmt::Display + Send + Sync);
    fields!(types::Error { reason: types::Reason, message: String, leader: Option<types::NodeId>, retry_after: Option<std::time::Duration> });
    let _: types::Error = types::Error::new(any::<types::Reason>(), any::<String>());
    let _: types::Kind = types::Error::kind(any::<&types::Error>());
    let _: bool = types::Error::is_outage(any::<&types::Error>());
    let _: types::Error = types::Error::with_leader(any::<types::Error>(), any::<Option<types::NodeId>>());
    let _: types::Error = types::Error::with_retry_after(any::<types::Error>(), any::<std::time::Duration>());
    let _: types::Error = types::Error::of_repeat(any::<types::Error>());
    let _: types::Error = types::Error::invalid(any::<String>());
    let _: types::Error = types::Error::internal(any::<String>());
    let _: types::Error = types::Error::caused_by(any::<types::Error>(), any::<&str>());
    has!(types::Evacuation: serde::Serialize + serde::de::DeserializeOwned + Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync);
    fields!(types::Evacuation { site: types::Site, since_ms: u64, until_ms: Option<u64>, drill: Option<u64> });
    let _: bool = types::Evacuation::is_active(any::<&types::Evacuation>(), any::<u64>());
    has!(types::ExchangeIntent: serde::Serialize + serde::de::DeserializeOwned + Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync);
    fields!(types::ExchangeIntent { sealed: types::Epoch, joining: Vec<types::ShardId>, leaving: Vec<(types::ShardId, Vec<types::ReplicaDescriptor>, )> });
    let _: usize = types::FEED_BYTES_MAX;
    let _: usize = types::FEED_POSITION_BYTES_MAX;
    let _: usize = types::FEED_ROWS_MAX;
    has!(types::Facts: Clone + std::fmt::Debug + Copy + Send + Sync);
    fields!(types::Facts { table: &str, verb: types::Verb, user: Option<&str>, class: types::Class, address: Option<std::net::IpAddr> });
    has!(types::Failed: Clone + Eq + PartialEq + std::fmt::Debug + Copy + Send + Sync);
    if let types::Failed::Condition(_0) = any::<types::Failed>() { let _: usize = _0; }
    if let types::Failed::Operation(_0) = any::<types::Failed>() { let _: usize = _0; }
    let _: types::Failed = types::Failed::of(any::<&types::Observed>(), any::<usize>());
    has!(types::Fed: Clone + Eq + PartialEq + Default + std::fmt::Debug + Copy + Send + Sync);
    fields!(types::Fed { applied: bool, version: types::Timestamp, skipped: u32, needs_cuts: bool });
    has!(types::FedRange: Clone + Eq + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(types::FedRange { start: bytes::Bytes, end: bytes::Bytes, position: bytes::Bytes });
    has!(types::Feed: Clone + Eq + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(types::Feed { link: types::LinkId, token: u64, start: bytes::Bytes, end: bytes::Bytes, from: bytes::Bytes, to: bytes::Bytes, mark: Option<types::Timestamp>, seen: Option<types::Timestamp>, rows: Vec<(bytes::Bytes, Option<bytes::Bytes>, )>, expires_ms: Vec<Option<u64>>, cut: Option<types::Timestamp> });
    let _ = types::Feed { link: any(), token: any(), start: any(), end: any(), from: any(), to: any(), mark: any(), seen: any(), rows: any(), expires_ms: any(), cut: any(), ..Default::default() };
    let _: () = types::Feed::push(any::<&mut types::Feed>(), any::<bytes::Bytes>(), any::<Option<bytes::Bytes>>(), any::<Option<u64>>());
    let _ = types::Feed::rows_with_expiry(any::<&types::Feed>());
    let _: usize = types::Feed::row_bytes(any::<&types::Feed>());
    let _: usize = types::Feed::bytes(any::<&types::Feed>());
    let _: bool = types::Feed::is_repeatable(any::<&types::Feed>());
    has!(types::FieldChange: Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync);
    fields!(types::FieldChange { path: String, edit: types::FieldEdit });
    let _ = types::FieldChange { path: any(), edit: any() };
    let _: usize = types::FieldChange::bytes(any::<&types::FieldChange>());
    has!(types::FieldEdit: Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync);
    let _ = types::FieldEdit::Set(any());
    if let types::FieldEdit::Set(_0) = any::<types::FieldEdit>() { let _: bytes::Bytes = _0; }
    let _ = types::FieldEdit::Remove;
    let _ = types::FieldEdit::Add(any());
    if let types::FieldEdit::Add(_0) = any::<types::FieldEdit>() { let _: String = _0; }
    has!(types::FieldTest: Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync + std::str::FromStr);
    fields!(types::FieldTest { path: String, comparison: types::Comparison, operand: bytes::Bytes });
    let _ = types::FieldTest { path: any(), comparison: any(), operand: any() };
    let _: types::FieldTest = types::FieldTest::compare(any::<&str>(), any::<types::Comparison>(), any::<u64>());
    let _: usize = types::FieldTest::bytes(any::<&types::FieldTest>());
    has!(types::FilteredBounds: Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync);
    has!(types::Header: Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync);
    fields!(types::Header { cluster: types::ClusterId, node: types::NodeId, shard: types::ShardId, epoch: types::Epoch, role: types::Role, as_of: types::Timestamp, age: Option<std::time::Duration>, degraded: bool, source_age: Option<std::time::Duration> });
    let _: () = types::Header::include_source_age(any::<&mut types::Header>(), any::<Option<std::time::Duration>>());
    let _: bool = types::Header::is_within_source_age(any::<&types::Header>(), any::<Option<std::time::Duration>>());
    let _: &str = types::IDEMPOTENCY_TABLE;
    has!(types::Incarnation: serde::Serialize + serde::de::DeserializeOwned + Clone + Eq + Ord + PartialEq + PartialOrd + Default + std::fmt::Debug + std::fmt::Display + std::hash::Hash + Copy + Send + Sync);
    fields!(types::Incarnation { 0: u64 });
    has!(types::Kind: Clone + Eq + PartialEq + std::fmt::Debug + std::hash::Hash + Copy + Send + Sync);
    let _ = matches!(any::<types::Kind>(), types::Kind::Redirect);
    let _ = matches!(any::<types::Kind>(), types::Kind::Refresh);
    let _ = matches!(any::<types::Kind>(), types::Kind::BackOff);
    let _ = matches!(any::<types::Kind>(), types::Kind::Invalid);
    let _ = matches!(any::<types::Kind>(), types::Kind::NotFound);
    let _ = matches!(any::<types::Kind>(), types::Kind::Unavailable);
    let _ = matches!(any::<types::Kind>(), types::Kind::Undetermined);
    let _ = matches!(any::<types::Kind>(), types::Kind::Corrupt);
    let _ = matches!(any::<types::Kind>(), types::Kind::Internal);
    let _: bool = types::Kind::leaves_open(any::<types::Kind>());
    has!(types::KnownOutage: Clone + Default + std::fmt::Debug + Send + Sync);
    let _: () = types::KnownOutage::note(any::<&mut types::KnownOutage>(), any::<&types::Error>());
    let _: types::Error = types::KnownOutage::explain(any::<&types::KnownOutage>(), any::<types::Error>());
    let _: &str = types::LINKS_TABLE;
    has!(types::LeaderPriority: serde::Serialize + serde::de::DeserializeOwned + Clone + Eq + Ord + PartialEq + PartialOrd + std::fmt::Debug + Copy + Send + Sync);
    let _ = matches!(any::<types::LeaderPriority>(), types::LeaderPriority::Evacuated);
    let _ = matches!(any::<types::LeaderPriority>(), types::LeaderPriority::Draining);
    let _ = matches!(any::<types::LeaderPriority>(), types::LeaderPriority::Normal);
    let _ = matches!(any::<types::LeaderPriority>(), types::LeaderPriority::Preferred);
    has!(types::Level: serde::Serialize + serde::de::DeserializeOwned + Clone + Eq + Ord + PartialEq + PartialOrd + Default + std::fmt::Debug + std::fmt::Display + Copy + Send + Sync);
    fields!(types::Level { 0: u32 });
    let _: types::Level = types::Level::FIRST;
    let _: types::Level = types::Level::HISTORY_HOLDS;
    let _: types::Level = types::Level::ACCESS;
    let _: types::Level = types::Level::CARRIERS;
    let _: types::Level = types::Level::TRANSACTIONS;
    let _: types::Level = types::Level::RULES;
    let _: types::Level = types::Level::LINKS;
    let _: types::Level = types::Level::ZONES;
    let _: types::Level = types::Level::APPROVALS;
    let _: types::Level = types::Level::SETTINGS;
    let _: types::Level = types::Level::CHECKS;
    let _: types::Level = types::Level::MIRROR;
    let _: types::Level = types::Level::FENCES;
    let _: types::Level = types::Level::REPLACING;
    let _: types::Level = types::Level::LINK_CHANGES;
    let _: types::Level = types::Level::MIRROR_PROMISES;
    let _: types::Level = types::Level::RESTORED_EDITIONS;
    let _: types::Level = types::Level::TIME_ORDER;
    let _: types::Level = types::Level::COMPUTED_FIELDS;
    let _: types::Level = types::Level::WORK_LIMITS;
    let _: types::Level = types::Level::REHEARSALS;
    let _: types::Level = types::Level::CATALOG_VOTES;
    let _: types::Level = types::Level::QUOTAS;
    let _: types::Level = types::Level::ORDER_CHANGES;
    let _: types::Level = types::Level::ZSTD;
    let _: types::Level = types::Level::TABLE_GROUPS;
    let _: types::Level = types::Level::SHARD_RESULTS;
    let _: types::Level = types::Level::QUIET_SPANS;
    let _: types::Level = types::Level::VIEW_CUTS;
    let _: types::Level = types::Level::FILTERS;
    let _: types::Level = types::Level::NEWEST;
    let _: types::Result<()> = types::Level::require(any::<types::Level>(), any::<types::Level>(), any::<&str>());
    let _: types::Level = types::Level::of_version(any::<&str>());
    let _: Option<&str> = types::Level::enables(any::<types::Level>());
    let _: Option<&str> = types::Level::since(any::<types::Level>());
    has!(types::Limits: serde::Serialize + serde::de::DeserializeOwned + Clone + Eq + PartialEq + Default + std::fmt::Debug + Copy + Send + Sync);
    fields!(types::Limits { key_bytes_max: usize, value_bytes_max: usize, batch_operations_max: usize, batch_bytes_max: usize, page_rows_max: usize, page_bytes_max: usize, batch_get_keys_max: usize });
    let _: usize = types::Limits::USER_BYTES_MAX;
    let _: usize = types::Limits::ZONE_BYTES_MAX;
    let _: types::Result<()> = types::Limits::check_user(any::<&str>());
    let _: types::Result<()> = types::Limits::check_zone(any::<&str>());
    has!(types::Link: serde::Serialize + serde::de::DeserializeOwned + Clone + Eq + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(types::Link { from: types::LinkSource, to: types::LinkTarget, tables: std::collections::BTreeMap<String, types::LinkedTable>, on_bad_row: types::OnBadRow, max_lag: Option<String> });
    let _ = types::Link { from: any(), to: any(), tables: any(), on_bad_row: any(), max_lag: any(), ..Default::default() };
    let _: Option<&str> = types::Link::fixed_difference(any::<&types::Link>(), any::<&types::Link>(), any::<&str>());
    let _: bool = types::Link::sweeps_for(any::<&types::Link>(), any::<&types::Link>());
    let _: types::Result<()> = types::Link::check(any::<&types::Link>(), any::<&str>());
    let _: String = types::Link::about_part(any::<&types::Link>(), any::<&types::Link>(), any::<&str>());
    let _: types::Result<()> = types::Link::check_connection_name(any::<&str>());
    let _: bool = types::Link::is_source(any::<&types::Link>());
    let _: &str = types::Link::table(any::<&types::Link>());
    let _ = types::Link::table_names(any::<&types::Link>());
    let _: Vec<types::Link> = types::Link::parts(any::<&types::Link>());
    let _: &[String] = types::Link::connections(any::<&types::Link>());
    let _: Option<&str> = types::Link::sql_tables(any::<&types::Link>());
    let _: Option<&str> = types::Link::topic(any::<&types::Link>());
    let _: [String; 2] = types::Link::ends(any::<&types::Link>());
    let _: types::Result<Vec<types::SourceTable>> = types::Link::source_tables(any::<&types::Link>());
    let _: bool = types::Link::excludes(any::<&types::Link>(), any::<&str>());
    let _: std::time::Duration = types::Link::sweep_every(any::<&types::Link>());
    let _: &str = types::Link::path(any::<&types::Link>(), any::<&str>());
    let _: std::time::Duration = types::Link::interval(any::<&types::Link>());
    let _: std::time::Duration = types::Link::max_lag(any::<&types::Link>());
    has!(types::LinkAction: serde::Serialize + serde::de::DeserializeOwned + Clone + Eq + PartialEq + std::fmt::Debug + Copy + Send + Sync);
    let _ = types::LinkAction::Pause;
    let _ = types::LinkAction::Resume;
    let _ = types::LinkAction::Sweep;
    let _ = types::LinkAction::Retry;
    let _ = types::LinkAction::Verify;
    let _ = types::LinkAction::Drop;
    has!(types::LinkCause: serde::Serialize + serde::de::DeserializeOwned + Clone + Eq + PartialEq + std::fmt::Debug + Copy + Send + Sync);
    let _ = matches!(any::<types::LinkCause>(), types::LinkCause::PositionLost);
    let _ = matches!(any::<types::LinkCause>(), types::LinkCause::BadRow);
    let _ = matches!(any::<types::LinkCause>(), types::LinkCause::TooManyBadRows);
    let _ = matches!(any::<types::LinkCause>(), types::LinkCause::ClusterRefuses);
    let _ = matches!(any::<types::LinkCause>(), types::LinkCause::ClusterUnavailable);
    let _ = matches!(any::<types::LinkCause>(), types::LinkCause::WouldDeleteRows);
    let _ = matches!(any::<types::LinkCause>(), types::LinkCause::Other);
    let _: types::LinkCause = types::LinkCause::of(any::<&types::Error>());
    has!(types::LinkCopy: serde::Serialize + serde::de::DeserializeOwned + Clone + Eq + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(types::LinkCopy { table: String, reason: String, rows_read: u64, rows_estimate: u64, rows_checked: u64 });
    has!(types::LinkId: serde::Serialize + serde::de::DeserializeOwned + Clone + Eq + Ord + PartialEq + PartialOrd + Default + std::fmt::Debug + std::fmt::Display + std::hash::Hash + Copy + Send + Sync);
    fields!(types::LinkId { 0: u64 });
    let _ = types::LinkId(any());
    let _: bytes::Bytes = types::LinkId::key(any::<types::LinkId>(), any::<&str>());
    let _: bytes::Bytes = types::LinkId::status_key(any::<types::LinkId>());
    let _: Option<types::LinkId> = types::LinkId::of_key(any::<&[u8]>());
    let _: String = types::LinkId::slot(any::<types::LinkId>(), any::<usize>());
    has!(types::LinkReport: Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync);
    fields!(types::LinkReport { name: String, row: types::LinkRow, status: types::LinkStatus, status_age_ms: u64 });
    let _: types::LinkState = types::LinkReport::state(any::<&types::LinkReport>());
    let _: std::time::Duration = types::LinkReport::lag(any::<&types::LinkReport>());
    has!(types::LinkRequests: serde::Serialize + serde::de::DeserializeOwned + Clone + Eq + PartialEq + Default + std::fmt::Debug + Copy + Send + Sync);
    fields!(types::LinkRequests { sweeps: u64, retries: u64, resumes: u64, verifies: u64, alterations: u64, dismissals: u64 });
    has!(types::LinkRow: serde::Serialize + serde::de::DeserializeOwned + Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync);
    fields!(types::LinkRow { id: types::LinkId, link: types::Link, kind: Option<types::ConnectionKind>, table: types::TableId, created_ms: u64, paused: bool, requests: types::LinkRequests, keep_from: types::Timestamp });
    let _: bool = types::LinkRow::uses(any::<&types::LinkRow>(), any::<&types::TableDescriptor>());
    has!(types::LinkSource: serde::Serialize + serde::de::DeserializeOwned + Clone + Eq + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(types::LinkSource { table: String, connections: Vec<String>, tables: Option<String>, topic: Option<String>, format: Option<types::TopicFormat>, types: std::collections::BTreeMap<String, String>, cascades: Option<types::Cascades>, publication: Option<String>, sweep_every: Option<String> });
    let _ = types::LinkSource { table: any(), connections: any(), tables: any(), topic: any(), format: any(), types: any(), cascades: any(), publication: any(), sweep_every: any(), ..Default::default() };
    has!(types::LinkState: serde::Serialize + serde::de::DeserializeOwned + Clone + Eq + PartialEq + Default + std::fmt::Debug + Copy + Send + Sync);
    let _ = matches!(any::<types::LinkState>(), types::LinkState::Starting);
    let _ = matches!(any::<types::LinkState>(), types::LinkState::Sweeping);
    let _ = matches!(any::<types::LinkState>(), types::LinkState::Following);
    let _ = matches!(any::<types::LinkState>(), types::LinkState::Paused);
    let _ = matches!(any::<types::LinkState>(), types::LinkState::Stopped);
    let _ = matches!(any::<types::LinkState>(), types::LinkState::NotRunning);
    let _: &str = types::LinkState::as_str(any::<types::LinkState>());
    has!(types::LinkStatus: serde::Serialize + serde::de::DeserializeOwned + Clone + Eq + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(types::LinkStatus { state: types::LinkState, runner: String, lag_ms: u64, rows: u64, bad_rows: u64, error: Option<String>, cause: Option<types::LinkCause>, handled: types::LinkRequests, keep_from: types::Timestamp, mismatches: u64, collisions: u64, retained: Option<types::RetainedLog>, verification: Option<types::Verification>, copies: Vec<types::LinkCopy>, warnings: Vec<String> });
    let _: Option<types::LinkCause> = types::LinkStatus::cause(any::<&types::LinkStatus>());
    has!(types::LinkTarget: serde::Serialize + serde::de::DeserializeOwned + Clone + Eq + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(types::LinkTarget { connection: String, path: Option<String>, interval: Option<String>, table: String, key: Option<String>, exclude: Vec<String>, topic: Option<String>, batch_rows: Option<u32> });
    let _ = types::LinkTarget { connection: any(), path: any(), interval: any(), table: any(), key: any(), exclude: any(), topic: any(), batch_rows: any(), ..Default::default() };
    has!(types::LinkedTable: serde::Serialize + serde::de::DeserializeOwned + Clone + Eq + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(types::LinkedTable { from: String, key: String, exclude: Vec<String> });
    let _: types::LinkedTable = types::LinkedTable::new(any::<String>(), any::<String>());
    has!(types::Lookup: Clone + Eq + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(types::Lookup { partition: Vec<String>, conditions: Vec<types::FieldTest> });
    let _ = types::Lookup { partition: any(), conditions: any(), ..Default::default() };
    let _: types::Lookup = types::Lookup::all();
    let _: types::Lookup = types::Lookup::equal(any::<types::Lookup>(), any::<&str>(), any::<u64>());
    let _: types::Lookup = types::Lookup::at_least(any::<types::Lookup>(), any::<&str>(), any::<u64>());
    let _: types::Lookup = types::Lookup::above(any::<types::Lookup>(), any::<&str>(), any::<u64>());
    let _: types::Lookup = types::Lookup::at_most(any::<types::Lookup>(), any::<&str>(), any::<u64>());
    let _: types::Lookup = types::Lookup::below(any::<types::Lookup>(), any::<&str>(), any::<u64>());
    let _: String = types::Lookup::tag(any::<&types::Lookup>());
    let _: usize = types::Lookup::bytes(any::<&types::Lookup>());
    let _: u64 = types::MIRROR_HOLD_MS_DEFAULT;
    has!(types::Matches: serde::Serialize + serde::de::DeserializeOwned + Clone + Eq + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(types::Matches { table: Vec<String>, verb: Vec<types::Verb>, user: Vec<String>, class: Vec<types::Class>, address: Vec<std::net::IpAddr>, action: Vec<String> });
    let _: bool = types::Matches::is_empty(any::<&types::Matches>());
    let _: bool = types::Matches::covers_table(any::<&types::Matches>(), any::<&str>());
    let _: bool = types::Matches::names_addresses(any::<&types::Matches>());
    has!(types::MergeIntent: serde::Serialize + serde::de::DeserializeOwned + Clone + Eq + PartialEq + std::fmt::Debug + Copy + Send + Sync);
    fields!(types::MergeIntent { right: types::ShardId, sealed: types::Epoch });
    has!(types::MirrorCause: serde::Serialize + serde::de::DeserializeOwned + Clone + Eq + PartialEq + std::fmt::Debug + Copy + Send + Sync);
    let _ = matches!(any::<types::MirrorCause>(), types::MirrorCause::PeerLeft);
    let _ = matches!(any::<types::MirrorCause>(), types::MirrorCause::ApprovalRequired);
    let _ = matches!(any::<types::MirrorCause>(), types::MirrorCause::TablesDropped);
    let _ = matches!(any::<types::MirrorCause>(), types::MirrorCause::WritesLost);
    let _ = matches!(any::<types::MirrorCause>(), types::MirrorCause::Other);
    has!(types::MirrorChange: serde::Serialize + serde::de::DeserializeOwned + Clone + Eq + PartialEq + std::fmt::Debug + std::hash::Hash + Send + Sync);
    let _ = types::MirrorChange::Create { connection: any(), hold_ms: any() };
    if let types::MirrorChange::Create { connection, hold_ms, .. } = any::<types::MirrorChange>() { let _: String = connection; let _: u64 = hold_ms; }
    let _ = types::MirrorChange::Accept { mirror: any(), pair: any(), hold_ms: any() };
    if let types::MirrorChange::Accept { mirror, pair, hold_ms, .. } = any::<types::MirrorChange>() { let _: types::ClusterId = mirror; let _: u64 = pair; let _: u64 = hold_ms; }
    let _ = types::MirrorChange::Paired(any());
    if let types::MirrorChange::Paired(_0) = any::<types::MirrorChange>() { let _: types::ClusterId = _0; }
    let _ = types::MirrorChange::Connect(any());
    if let types::MirrorChange::Connect(_0) = any::<types::MirrorChange>() { let _: String = _0; }
    let _ = types::MirrorChange::Resume { number: any(), drops: any() };
    if let types::MirrorChange::Resume { number, drops, .. } = any::<types::MirrorChange>() { let _: u64 = number; let _: std::collections::BTreeSet<types::TableId> = drops; }
    let _ = types::MirrorChange::Verify(any());
    if let types::MirrorChange::Verify(_0) = any::<types::MirrorChange>() { let _: u64 = _0; }
    let _ = types::MirrorChange::Sweep(any());
    if let types::MirrorChange::Sweep(_0) = any::<types::MirrorChange>() { let _: u64 = _0; }
    let _ = types::MirrorChange::RequestSwitch(any());
    if let types::MirrorChange::RequestSwitch(_0) = any::<types::MirrorChange>() { let _: u64 = _0; }
    let _ = types::MirrorChange::EndSwitch { number: any(), error: any() };
    if let types::MirrorChange::EndSwitch { number, error, .. } = any::<types::MirrorChange>() { let _: u64 = number; let _: String = error; }
    let _ = types::MirrorChange::HandOver(any());
    if let types::MirrorChange::HandOver(_0) = any::<types::MirrorChange>() { let _: Box<types::MirrorRow> = _0; }
    let _ = types::MirrorChange::Cancel;
    let _ = types::MirrorChange::Yield(any());
    if let types::MirrorChange::Yield(_0) = any::<types::MirrorChange>() { let _: types::MirrorCut = _0; }
    let _ = types::MirrorChange::TakeOver(any());
    if let types::MirrorChange::TakeOver(_0) = any::<types::MirrorChange>() { let _: Box<types::MirrorRow> = _0; }
    let _ = types::MirrorChange::Promote;
    let _ = types::MirrorChange::FinishPromotion(any());
    if let types::MirrorChange::FinishPromotion(_0) = any::<types::MirrorChange>() { let _: types::MirrorCut = _0; }
    let _ = types::MirrorChange::Fence;
    let _ = types::MirrorChange::Unfence;
    let _ = types::MirrorChange::Supersede(any());
    if let types::MirrorChange::Supersede(_0) = any::<types::MirrorChange>() { let _: Box<types::MirrorRow> = _0; }
    let _ = types::MirrorChange::ConfirmFence(any());
    if let types::MirrorChange::ConfirmFence(_0) = any::<types::MirrorChange>() { let _: Box<types::MirrorRow> = _0; }
    let _ = types::MirrorChange::BeginRejoin;
    let _ = types::MirrorChange::FinishRejoin(any());
    if let types::MirrorChange::FinishRejoin(_0) = any::<types::MirrorChange>() { let _: Option<types::MirrorCut> = _0; }
    let _ = types::MirrorChange::Drop { force: any() };
    if let types::MirrorChange::Drop { force, .. } = any::<types::MirrorChange>() { let _: bool = force; }
    let _ = types::MirrorChange::Discard;
    let _: &str = types::MirrorChange::name(any::<&types::MirrorChange>());
    let _: types::Result<Option<types::MirrorRow>> = types::MirrorChange::apply(any::<&types::MirrorChange>(), any::<Option<&types::MirrorRow>>(), any::<types::LinkId>(), any::<types::MirrorFacts>());
    let _: types::Result<()> = types::MirrorChange::check(any::<&types::MirrorChange>());
    has!(types::MirrorCut: serde::Serialize + serde::de::DeserializeOwned + Clone + Eq + PartialEq + Default + std::fmt::Debug + std::hash::Hash + Send + Sync);
    fields!(types::MirrorCut { source: types::Timestamp, local: types::Timestamp, requested_ms: u64, tables: std::collections::BTreeMap<types::TableId, types::TableId>, schema: types::CutSchema, fed_until_ms: std::collections::BTreeMap<types::TableId, Option<u64>>, requests: types::SeenRequests, restored: Option<types::Timestamp> });
    let _ = types::MirrorCut { source: any(), local: any(), requested_ms: any(), tables: any(), schema: any(), fed_until_ms: any(), requests: any(), restored: any(), ..Default::default() };
    let _: types::Timestamp = types::MirrorCut::mark(any::<types::Timestamp>(), any::<types::Timestamp>());
    let _: bool = types::MirrorCut::is_marked(any::<types::Timestamp>());
    let _: types::MirrorCut = types::MirrorCut::reversed(any::<&types::MirrorCut>(), any::<u64>());
    has!(types::MirrorFacts: Clone + std::fmt::Debug + Copy + Send + Sync);
    fields!(types::MirrorFacts { cluster: types::ClusterId, now_ms: u64, random: u64, has_cut: bool });
    has!(types::MirrorReport: serde::Serialize + serde::de::DeserializeOwned + Clone + Eq + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(types::MirrorReport { cluster: types::ClusterId, now_ms: u64, row: types::MirrorRow, cut: Option<types::MirrorCut>, status: types::MirrorStatus, status_age_ms: u64, standby: Option<types::MirrorStatus> });
    let _: bool = types::MirrorReport::is_recent(any::<u64>());
    let _: types::MirrorState = types::MirrorReport::state(any::<&types::MirrorReport>());
    let _: types::Timestamp = types::MirrorReport::needed_from(any::<&types::MirrorReport>());
    let _: Option<std::time::Duration> = types::MirrorReport::lag(any::<&types::MirrorReport>());
    has!(types::MirrorRole: serde::Serialize + serde::de::DeserializeOwned + Clone + Eq + PartialEq + Default + std::fmt::Debug + std::hash::Hash + Copy + Send + Sync);
    let _ = types::MirrorRole::Primary;
    let _ = types::MirrorRole::Mirror;
    let _ = types::MirrorRole::Promoting;
    let _ = types::MirrorRole::HandingOver;
    let _ = types::MirrorRole::Fenced;
    let _: &str = types::MirrorRole::as_str(any::<types::MirrorRole>());
    let _: &str = types::MirrorRole::in_words(any::<types::MirrorRole>());
    let _: bool = types::MirrorRole::reads_at_cut(any::<types::MirrorRole>());
    has!(types::MirrorRow: serde::Serialize + serde::de::DeserializeOwned + Clone + Eq + PartialEq + Default + std::fmt::Debug + std::hash::Hash + Send + Sync);
    fields!(types::MirrorRow { pair: u64, peer: Option<types::ClusterId>, connection: Option<String>, term: u64, role: types::MirrorRole, since_ms: u64, link: types::LinkId, previous_link: Option<types::LinkId>, cut: Option<types::MirrorCut>, keep_from: types::Timestamp, hold_ms: u64, peer_may_write: bool, superseded: bool, rejoining: bool, discarding: bool, switches: u64, switch_requested_ms: Option<u64>, switch_error: Option<String>, resumes: u64, drops: std::collections::BTreeSet<types::TableId>, verifies: u64, sweeps: u64 });
    let _ = types::MirrorRow { pair: any(), peer: any(), connection: any(), term: any(), role: any(), since_ms: any(), link: any(), previous_link: any(), cut: any(), keep_from: any(), hold_ms: any(), peer_may_write: any(), superseded: any(), rejoining: any(), discarding: any(), switches: any(), switch_requested_ms: any(), switch_error: any(), resumes: any(), drops: any(), verifies: any(), sweeps: any(), ..Default::default() };
    let _: bool = types::MirrorRow::is_primary(any::<&types::MirrorRow>());
    let _: types::LinkId = types::MirrorRow::rows_id(any::<&types::MirrorRow>());
    let _: [types::LinkId; 3] = types::MirrorRow::kept_rows_ids(any::<&types::MirrorRow>());
    let _: bytes::Bytes = types::MirrorRow::cut_key(any::<&types::MirrorRow>());
    let _: bytes::Bytes = types::MirrorRow::status_key(any::<&types::MirrorRow>());
    let _: bytes::Bytes = types::MirrorRow::standby_key(any::<&types::MirrorRow>());
    let _: types::Timestamp = types::MirrorRow::held_from(any::<&types::MirrorRow>(), any::<u64>());
    has!(types::MirrorSchema: serde::Serialize + serde::de::DeserializeOwned + Clone + Eq + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(types::MirrorSchema { cluster: types::ClusterId, now_ms: u64, row: Option<types::MirrorRow>, recovered_ms: u64, fingerprint: u64, tables: Option<Vec<types::MirroredTable>>, level: types::Level, history_from: types::Timestamp, unmirrored: Vec<types::TableDescriptor>, access: std::collections::BTreeMap<String, u32>, survey: types::ShardSurvey });
    has!(types::MirrorState: serde::Serialize + serde::de::DeserializeOwned + Clone + Eq + PartialEq + Default + std::fmt::Debug + Copy + Send + Sync);
    let _ = matches!(any::<types::MirrorState>(), types::MirrorState::Starting);
    let _ = matches!(any::<types::MirrorState>(), types::MirrorState::Copying);
    let _ = matches!(any::<types::MirrorState>(), types::MirrorState::Following);
    let _ = matches!(any::<types::MirrorState>(), types::MirrorState::Stopped);
    let _ = matches!(any::<types::MirrorState>(), types::MirrorState::NotRunning);
    let _: &str = types::MirrorState::as_str(any::<types::MirrorState>());
    has!(types::MirrorStatus: serde::Serialize + serde::de::DeserializeOwned + Clone + Eq + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(types::MirrorStatus { state: types::MirrorState, runner: String, source: types::Timestamp, lag_ms: Option<u64>, rows: u64, copying: Vec<String>, dropped: Vec<String>, dropped_empty: Vec<String>, error: Option<String>, cause: Option<types::MirrorCause>, resumes: u64, sweeps: u64, verification: Option<types::MirrorVerification>, review: Option<types::SwitchReview> });
    let _: Option<types::MirrorCause> = types::MirrorStatus::cause(any::<&types::MirrorStatus>());
    has!(types::MirrorVerification: serde::Serialize + serde::de::DeserializeOwned + Clone + Eq + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(types::MirrorVerification { request: u64, source: types::Timestamp, local: types::Timestamp, tables: u64, rows: u64, differences: u64, examples: Vec<String>, error: Option<String> });
    has!(types::MirroredTable: serde::Serialize + serde::de::DeserializeOwned + Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync);
    fields!(types::MirroredTable { table: types::TableDescriptor, shards: u32, created: types::Timestamp });
    has!(types::NodeId: serde::Serialize + serde::de::DeserializeOwned + Clone + Eq + Ord + PartialEq + PartialOrd + Default + std::fmt::Debug + std::fmt::Display + std::hash::Hash + Copy + Send + Sync);
    fields!(types::NodeId { 0: u64 });
    let _ = types::NodeId(any());
    has!(types::Observed: Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync);
    fields!(types::Observed { condition: u32, current: Option<types::Versioned> });
    has!(types::OnBadRow: serde::Serialize + serde::de::DeserializeOwned + Clone + Eq + PartialEq + Default + std::fmt::Debug + Copy + Send + Sync);
    let _ = types::OnBadRow::Record;
    let _ = types::OnBadRow::Stop;
    has!(types::Operation: Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync);
    fields!(types::Operation { key: bytes::Bytes, action: types::Action });
    let _ = types::Operation { key: any(), action: any() };
    has!(types::Outcome: Clone + Eq + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(types::Outcome { applied: bool, timestamp: types::Timestamp, integers: Vec<Option<i64>>, observed: Option<types::Observed> });
    let _: Option<types::Outcomes> = None;
    has!(types::Page: Clone + Eq + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(types::Page { rows: Vec<types::Row>, count: u64, cursor: Option<bytes::Bytes>, view_keys: Option<Vec<types::ViewKey>> });
    let _ = types::Page::into_view_rows(any::<types::Page>());
    has!(types::Partitioning: serde::Serialize + serde::de::DeserializeOwned + Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync);
    let _ = types::Partitioning::Hash;
    let _ = types::Partitioning::Range { group_delimiter: any() };
    if let types::Partitioning::Range { group_delimiter, .. } = any::<types::Partitioning>() { let _: Option<String> = group_delimiter; }
    has!(types::PeerOffer: serde::Serialize + serde::de::DeserializeOwned + Clone + Eq + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(types::PeerOffer { cluster: Option<types::ClusterId>, error: Option<String> });
    let _: bool = types::PeerOffer::reaches(any::<&types::PeerOffer>(), any::<Option<types::ClusterId>>());
    has!(types::Period: Clone + Eq + PartialEq + std::fmt::Debug + Copy + Send + Sync);
    let _ = matches!(any::<types::Period>(), types::Period::Second);
    let _ = matches!(any::<types::Period>(), types::Period::Minute);
    let _ = matches!(any::<types::Period>(), types::Period::Hour);
    let _ = matches!(any::<types::Period>(), types::Period::Day);
    let _: std::time::Duration = types::Period::length(any::<types::Period>());
    has!(types::Plan: serde::Serialize + serde::de::DeserializeOwned + Clone + Eq + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(types::Plan { on: Vec<String>, off: Vec<String>, since_ms: Option<u64> });
    let _ = types::Plan::members(any::<&types::Plan>());
    has!(types::Planned: serde::Serialize + serde::de::DeserializeOwned + Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync);
    fields!(types::Planned { plans: Vec<String>, was_on: bool, was_off_until_ms: Option<u64> });
    has!(types::Position: Clone + Eq + PartialEq + Default + std::fmt::Debug + std::hash::Hash + Send + Sync);
    fields!(types::Position { after: types::Timestamp, step: Option<types::Step> });
    let _: types::Position = types::Position::BEGINNING;
    let _: types::Position = types::Position::after(any::<types::Timestamp>());
    let _: types::Position = types::Position::removing(any::<bytes::Bytes>());
    let _: bool = types::Position::is_removing(any::<&types::Position>());
    let _: bool = types::Position::covers(any::<&types::Position>(), any::<types::Timestamp>());
    has!(types::Problem: serde::Serialize + serde::de::DeserializeOwned + Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync);
    fields!(types::Problem { code: String, severity: types::Severity, node: Option<types::NodeId>, sentence: String, remedy: String });
    let _: types::Problem = types::Problem::new(any::<types::ProblemCode>(), any::<String>());
    let _: types::Problem = types::Problem::of_node(any::<types::ProblemCode>(), any::<types::NodeId>(), any::<&str>());
    let _: types::Problem = types::Problem::on(any::<types::Problem>(), any::<types::NodeId>());
    has!(types::ProblemCode: Clone + Eq + Ord + PartialEq + PartialOrd + std::fmt::Debug + std::hash::Hash + Copy + Send + Sync);
    let _ = matches!(any::<types::ProblemCode>(), types::ProblemCode::NotBootstrapped);
    let _ = matches!(any::<types::ProblemCode>(), types::ProblemCode::NodeNotJoined);
    let _ = matches!(any::<types::ProblemCode>(), types::ProblemCode::NodeDown);
    let _ = matches!(any::<types::ProblemCode>(), types::ProblemCode::NoLeader);
    let _ = matches!(any::<types::ProblemCode>(), types::ProblemCode::ReplicaFailed);
    let _ = matches!(any::<types::ProblemCode>(), types::ProblemCode::ReplicaJoining);
    let _ = matches!(any::<types::ProblemCode>(), types::ProblemCode::DiskStalled);
    let _ = matches!(any::<types::ProblemCode>(), types::ProblemCode::DiskFull);
    let _ = matches!(any::<types::ProblemCode>(), types::ProblemCode::ClockWrong);
    let _ = matches!(any::<types::ProblemCode>(), types::ProblemCode::CertificateRejected);
    let _ = matches!(any::<types::ProblemCode>(), types::ProblemCode::AuditFails);
    let _ = matches!(any::<types::ProblemCode>(), types::ProblemCode::DiskSlow);
    let _ = matches!(any::<types::ProblemCode>(), types::ProblemCode::ReplicasMissing);
    let _ = matches!(any::<types::ProblemCode>(), types::ProblemCode::BackupOverdue);
    let _ = matches!(any::<types::ProblemCode>(), types::ProblemCode::ViewLags);
    let _ = matches!(any::<types::ProblemCode>(), types::ProblemCode::ViewStopped);
    let _ = matches!(any::<types::ProblemCode>(), types::ProblemCode::ViewRebuilding);
    let _ = matches!(any::<types::ProblemCode>(), types::ProblemCode::TransactionStuck);
    let _ = matches!(any::<types::ProblemCode>(), types::ProblemCode::CertificateExpires);
    let _ = matches!(any::<types::ProblemCode>(), types::ProblemCode::NoTls);
    let _ = matches!(any::<types::ProblemCode>(), types::ProblemCode::AuthNotEnforced);
    let _ = matches!(any::<types::ProblemCode>(), types::ProblemCode::LinkNotRunning);
    let _ = matches!(any::<types::ProblemCode>(), types::ProblemCode::LinkLags);
    let _ = matches!(any::<types::ProblemCode>(), types::ProblemCode::LinkStopped);
    let _ = matches!(any::<types::ProblemCode>(), types::ProblemCode::LinkBadRows);
    let _ = matches!(any::<types::ProblemCode>(), types::ProblemCode::LinkRetainsLog);
    let _ = matches!(any::<types::ProblemCode>(), types::ProblemCode::ReplicaDamaged);
    let _ = matches!(any::<types::ProblemCode>(), types::ProblemCode::ReplicasDiffer);
    let _ = matches!(any::<types::ProblemCode>(), types::ProblemCode::Evacuated);
    let _ = matches!(any::<types::ProblemCode>(), types::ProblemCode::MirrorNotRunning);
    let _ = matches!(any::<types::ProblemCode>(), types::ProblemCode::MirrorLags);
    let _ = matches!(any::<types::ProblemCode>(), types::ProblemCode::MirrorStopped);
    let _ = matches!(any::<types::ProblemCode>(), types::ProblemCode::MirrorSwitching);
    let _ = matches!(any::<types::ProblemCode>(), types::ProblemCode::MirrorFenced);
    let _ = matches!(any::<types::ProblemCode>(), types::ProblemCode::MirrorPeerNotFenced);
    let _ = matches!(any::<types::ProblemCode>(), types::ProblemCode::ZoneCritical);
    let _ = matches!(any::<types::ProblemCode>(), types::ProblemCode::ReplicaLags);
    let _: &[types::ProblemCode] = types::ProblemCode::ALL;
    let _: &str = types::ProblemCode::as_str(any::<types::ProblemCode>());
    let _: types::Severity = types::ProblemCode::severity(any::<types::ProblemCode>());
    let _: &str = types::ProblemCode::meaning(any::<types::ProblemCode>());
    let _: &str = types::ProblemCode::remedy(any::<types::ProblemCode>());
    let _: Option<types::ProblemCode> = types::ProblemCode::named(any::<&str>());
    let _: &str = types::QUEUE_TABLE_PREFIX;
    let _: &str = types::QUOTAS_TABLE;
    let _: &str = types::RUNNERS_TAG;
    has!(types::Rank: Clone + Eq + Ord + PartialEq + PartialOrd + std::fmt::Debug + std::hash::Hash + Copy + Send + Sync);
    let _: types::Rank = types::Rank::TOP;
    let _: types::Rank = types::Rank::new(any::<types::Class>(), any::<u64>());
    let _: types::Rank = types::Rank::drawn(any::<types::Class>(), any::<&std::sync::atomic::AtomicU64>());
    let _: types::Rank = types::Rank::of_user(any::<types::Class>(), any::<&str>(), any::<u64>());
    let _: types::Class = types::Rank::class(any::<types::Rank>());
    let _: u16 = types::Rank::number(any::<types::Rank>());
    let _: Option<types::Rank> = types::Rank::from_number(any::<u32>());
    has!(types::RateLimit: serde::Serialize + serde::de::DeserializeOwned + Clone + Eq + PartialEq + TryFrom<String> + std::fmt::Debug + std::fmt::Display + Copy + Send + Sync + std::str::FromStr);
    fields!(types::RateLimit { calls: u32, period: types::Period, per: types::Sharing });
    has!(types::Read: Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync);
    fields!(types::Read { keys: Vec<bytes::Bytes>, level: types::ReadLevel, any_replica: bool });
    has!(types::ReadLevel: Clone + Eq + PartialEq + Default + std::fmt::Debug + Copy + Send + Sync);
    let _ = types::ReadLevel::Linearizable;
    let _ = types::ReadLevel::AtLeast(any());
    if let types::ReadLevel::AtLeast(_0) = any::<types::ReadLevel>() { let _: types::Token = _0; }
    let _ = types::ReadLevel::MaxAge(any());
    if let types::ReadLevel::MaxAge(_0) = any::<types::ReadLevel>() { let _: std::time::Duration = _0; }
    let _ = types::ReadLevel::Any;
    let _ = types::ReadLevel::AsOf(any());
    if let types::ReadLevel::AsOf(_0) = any::<types::ReadLevel>() { let _: types::Timestamp = _0; }
    has!(types::Reason: Clone + Eq + PartialEq + std::fmt::Debug + std::hash::Hash + Copy + Send + Sync);
    let _ = matches!(any::<types::Reason>(), types::Reason::EmptyKey);
    let _ = matches!(any::<types::Reason>(), types::Reason::KeyTooLarge);
    let _ = matches!(any::<types::Reason>(), types::Reason::ValueTooLarge);
    let _ = matches!(any::<types::Reason>(), types::Reason::BatchTooLarge);
    let _ = matches!(any::<types::Reason>(), types::Reason::InvalidRequest);
    let _ = matches!(any::<types::Reason>(), types::Reason::CrossShard);
    let _ = matches!(any::<types::Reason>(), types::Reason::NotAnInteger);
    let _ = matches!(any::<types::Reason>(), types::Reason::UnknownTable);
    let _ = matches!(any::<types::Reason>(), types::Reason::TableExists);
    let _ = matches!(any::<types::Reason>(), types::Reason::ReadOnlyTable);
    let _ = matches!(any::<types::Reason>(), types::Reason::HistoryTrimmed);
    let _ = matches!(any::<types::Reason>(), types::Reason::RequestExpired);
    let _ = matches!(any::<types::Reason>(), types::Reason::RequestMismatch);
    let _ = matches!(any::<types::Reason>(), types::Reason::InvalidCursor);
    let _ = matches!(any::<types::Reason>(), types::Reason::CursorTrimmed);
    let _ = matches!(any::<types::Reason>(), types::Reason::TableInUse);
    let _ = matches!(any::<types::Reason>(), types::Reason::NotADocument);
    let _ = matches!(any::<types::Reason>(), types::Reason::NotLeader);
    let _ = matches!(any::<types::Reason>(), types::Reason::WrongEpoch);
    let _ = matches!(any::<types::Reason>(), types::Reason::ShardNotHere);
    let _ = matches!(any::<types::Reason>(), types::Reason::NoQuorum);
    let _ = matches!(any::<types::Reason>(), types::Reason::TooStale);
    let _ = matches!(any::<types::Reason>(), types::Reason::Overloaded);
    let _ = matches!(any::<types::Reason>(), types::Reason::NotReady);
    let _ = matches!(any::<types::Reason>(), types::Reason::DeadlineExceeded);
    let _ = matches!(any::<types::Reason>(), types::Reason::ResultUndetermined);
    let _ = matches!(any::<types::Reason>(), types::Reason::DiskFull);
    let _ = matches!(any::<types::Reason>(), types::Reason::ViewBehind);
    let _ = matches!(any::<types::Reason>(), types::Reason::RateLimited);
    let _ = matches!(any::<types::Reason>(), types::Reason::KeyLocked);
    let _ = matches!(any::<types::Reason>(), types::Reason::SourceBehind);
    let _ = matches!(any::<types::Reason>(), types::Reason::WrongCluster);
    let _ = matches!(any::<types::Reason>(), types::Reason::NodeIdTaken);
    let _ = matches!(any::<types::Reason>(), types::Reason::UnknownNode);
    let _ = matches!(any::<types::Reason>(), types::Reason::UnknownShard);
    let _ = matches!(any::<types::Reason>(), types::Reason::NotEnoughNodes);
    let _ = matches!(any::<types::Reason>(), types::Reason::Conflict);
    let _ = matches!(any::<types::Reason>(), types::Reason::RefusedByRule);
    let _ = matches!(any::<types::Reason>(), types::Reason::Unauthenticated);
    let _ = matches!(any::<types::Reason>(), types::Reason::PermissionDenied);
    let _ = matches!(any::<types::Reason>(), types::Reason::ClocksApart);
    let _ = matches!(any::<types::Reason>(), types::Reason::UnknownDocument);
    let _ = matches!(any::<types::Reason>(), types::Reason::PreconditionFailed);
    let _ = matches!(any::<types::Reason>(), types::Reason::KeyTaken);
    let _ = matches!(any::<types::Reason>(), types::Reason::ApprovalRequired);
    let _ = matches!(any::<types::Reason>(), types::Reason::Corruption);
    let _ = matches!(any::<types::Reason>(), types::Reason::Internal);
    let _: &[types::Reason] = types::Reason::ALL;
    let _: &str = types::Reason::as_str(any::<types::Reason>());
    let _: Option<types::Reason> = types::Reason::parse(any::<&str>());
    let _: types::Kind = types::Reason::kind(any::<types::Reason>());
    let _: bool = types::Reason::is_verdict(any::<types::Reason>());
    has!(types::ReplicaDescriptor: serde::Serialize + serde::de::DeserializeOwned + Clone + Eq + PartialEq + std::fmt::Debug + Copy + Send + Sync);
    fields!(types::ReplicaDescriptor { id: types::ReplicaId, node: types::NodeId, incarnation: types::Incarnation, role: types::ReplicaRole });
    has!(types::ReplicaId: serde::Serialize + serde::de::DeserializeOwned + Clone + Eq + Ord + PartialEq + PartialOrd + Default + std::fmt::Debug + std::fmt::Display + std::hash::Hash + Copy + Send + Sync);
    fields!(types::ReplicaId { 0: u64 });
    has!(types::ReplicaRole: serde::Serialize + serde::de::DeserializeOwned + Clone + Eq + PartialEq + std::fmt::Debug + Copy + Send + Sync);
    let _ = matches!(any::<types::ReplicaRole>(), types::ReplicaRole::Voter);
    let _ = matches!(any::<types::ReplicaRole>(), types::ReplicaRole::Learner);
    has!(types::Request: Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync);
    if let types::Request::Read(_0) = any::<types::Request>() { let _: types::Read = _0; }
    if let types::Request::Write(_0) = any::<types::Request>() { let _: types::Write = _0; }
    if let types::Request::Scan(_0) = any::<types::Request>() { let _: types::ScanRequest = _0; }
    if let types::Request::History { key, before, rows_max, .. } = any::<types::Request>() { let _: bytes::Bytes = key; let _: Option<types::Timestamp> = before; let _: usize = rows_max; }
    if let types::Request::Changes(_0) = any::<types::Request>() { let _: types::ChangesRequest = _0; }
    if let types::Request::Transact(_0) = any::<types::Request>() { let _: types::Transaction = _0; }
    if let types::Request::Claim(_0) = any::<types::Request>() { let _: types::Claim = _0; }
    if let types::Request::Feed(_0) = any::<types::Request>() { let _: Box<types::Feed> = _0; }
    let _: Option<types::ReadLevel> = types::Request::level(any::<&types::Request>());
    let _: Option<types::Request> = types::Request::older(any::<&types::Request>(), any::<std::time::Duration>());
    let _: bool = types::Request::is_write(any::<&types::Request>());
    has!(types::RequestId: Clone + Eq + Ord + PartialEq + PartialOrd + std::fmt::Debug + std::hash::Hash + Copy + Send + Sync);
    fields!(types::RequestId { client: u64, sequence: u64, issued_ms: u64 });
    let _ = types::RequestId { client: any(), sequence: any(), issued_ms: any() };
    has!(types::Response: Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync);
    if let types::Response::Values(_0) = any::<types::Response>() { let _: Vec<types::Answer<Option<types::Versioned>>> = _0; }
    if let types::Response::Written(_0) = any::<types::Response>() { let _: types::Answer<types::Outcome> = _0; }
    if let types::Response::Page(_0) = any::<types::Response>() { let _: types::Answer<types::Page> = _0; }
    if let types::Response::Changes(_0) = any::<types::Response>() { let _: types::Answer<types::ChangesPage> = _0; }
    if let types::Response::Claimed(_0) = any::<types::Response>() { let _: types::Answer<types::ClaimedShard> = _0; }
    if let types::Response::Fed(_0) = any::<types::Response>() { let _: types::Answer<types::Fed> = _0; }
    let _: types::Response = types::Response::degraded(any::<types::Response>(), any::<types::ReadLevel>());
    let _: types::Timestamp = types::Response::as_of(any::<&types::Response>());
    let _: types::Result<types::Response> = types::Response::within_source_age(any::<types::Response>(), any::<&str>(), any::<Option<std::time::Duration>>());
    let _: Option<types::Result<()>> = None;
    has!(types::RetainedLog: serde::Serialize + serde::de::DeserializeOwned + Clone + Eq + PartialEq + Default + std::fmt::Debug + Copy + Send + Sync);
    fields!(types::RetainedLog { bytes: u64, bytes_max: u64 });
    let _: bool = types::RetainedLog::is_high(any::<types::RetainedLog>());
    has!(types::Role: Clone + Eq + PartialEq + std::fmt::Debug + Copy + Send + Sync);
    let _ = matches!(any::<types::Role>(), types::Role::Leader);
    let _ = matches!(any::<types::Role>(), types::Role::Follower);
    let _ = matches!(any::<types::Role>(), types::Role::Learner);
    has!(types::Row: Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync);
    fields!(types::Row { key: bytes::Bytes, timestamp: types::Timestamp, value: Option<bytes::Bytes>, expires_ms: Option<u64> });
    has!(types::Rule: serde::Serialize + serde::de::DeserializeOwned + Clone + Eq + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(types::Rule { matches: types::Matches, except: types::Matches, on: bool, share_per_mille: u16, refuse: bool, limit: Option<types::RateLimit>, quota_bytes: Option<u64>, used_bytes: Option<u64>, wait_ms: u32, class: Option<types::Class>, fallback: bool, observe: bool, off_until_ms: Option<u64>, until_ms: Option<u64>, afterwards: Option<types::Afterwards>, plan: Option<types::Plan>, planned: Option<types::Planned>, auto_off: Option<types::AutoOff>, tripped: Option<types::Tripped>, overruled: bool });
    let _: bool = types::Rule::is_switch(any::<&types::Rule>());
    let _: types::Afterwards = types::Rule::state_to_return_to(any::<&types::Rule>(), any::<u16>(), any::<u64>());
    let _: bool = types::Rule::is_due_to_return(any::<&types::Rule>(), any::<u64>());
    let _: std::borrow::Cow<types::Rule> = types::Rule::at(any::<&types::Rule>(), any::<u64>());
    let _: bool = types::Rule::counts_bytes_of(any::<&types::Rule>(), any::<&str>());
    let _: bool = types::Rule::exceeds_quota(any::<&types::Rule>());
    let _: Option<types::Rule> = types::Rule::with_used_bytes(any::<&types::Rule>(), any::<u64>(), any::<bool>());
    let _: Option<String> = types::Rule::quota_in_words(any::<&types::Rule>());
    let _: Option<types::Error> = types::Rule::quota_refusal(any::<&types::Rule>(), any::<&str>(), any::<&str>(), any::<&types::Request>());
    let _: bool = types::Rule::concerns(any::<&types::Rule>(), any::<&str>(), any::<&types::Facts>(), any::<u64>());
    let _: bool = types::Rule::is_on_for(any::<&types::Rule>(), any::<&str>(), any::<Option<&str>>(), any::<u64>());
    let _: bool = types::Rule::is_on(any::<&types::Rule>(), any::<u64>());
    let _: bool = types::Rule::has_ended(any::<&types::Rule>(), any::<u64>());
    let _: bool = types::Rule::has_effect(any::<&types::Rule>());
    let _: bool = types::Rule::is_for_actions(any::<&types::Rule>());
    let _: bool = types::Rule::names_addresses(any::<&types::Rule>());
    let _: types::Rule = types::Rule::for_any_address(any::<types::Rule>());
    let _: bool = types::Rule::has_daily_limit(any::<&types::Rule>());
    let _: types::Level = types::Rule::level(any::<&types::Rule>());
    let _: types::Result<()> = types::Rule::require_level(any::<&types::Rule>(), any::<&str>(), any::<types::Level>());
    let _: Option<String> = types::Rule::reason(any::<&types::Rule>());
    let _: () = types::Rule::overrule(any::<&mut types::Rule>(), any::<bool>());
    let _: types::Rule = types::Rule::replacing(any::<types::Rule>(), any::<&types::Rule>());
    let _: types::Result<()> = types::Rule::check(any::<&types::Rule>(), any::<&str>());
    has!(types::RuleSet: Clone + Eq + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(types::RuleSet { revision: u64, rules: std::collections::BTreeMap<String, types::Rule> });
    let _: Option<u64> = types::RuleSet::next_change_ms(any::<&types::RuleSet>(), any::<u64>());
    has!(types::RunnerOffer: serde::Serialize + serde::de::DeserializeOwned + Clone + Eq + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(types::RunnerOffer { connections: std::collections::BTreeMap<String, types::ConnectionOffer>, clusters: std::collections::BTreeMap<String, types::PeerOffer>, level: Option<types::Level> });
    let _: Option<&str> = types::RunnerOffer::connection_to(any::<&types::RunnerOffer>(), any::<types::ClusterId>());
    let _: types::Result<()> = types::RunnerOffer::permits(any::<&types::RunnerOffer>(), any::<&types::Link>());
    let _: types::Result<types::ConnectionKind> = types::RunnerOffer::kind_for(any::<&types::RunnerOffer>(), any::<&str>(), any::<&str>());
    let _: u32 = types::SHARDS_MAX;
    has!(types::ScanBounds: Clone + Eq + PartialEq + From<types::Lookup> + Default + std::fmt::Debug + Send + Sync);
    let _ = types::ScanBounds::All;
    let _ = types::ScanBounds::Tag(any());
    if let types::ScanBounds::Tag(_0) = any::<types::ScanBounds>() { let _: bytes::Bytes = _0; }
    let _ = types::ScanBounds::Prefix(any());
    if let types::ScanBounds::Prefix(_0) = any::<types::ScanBounds>() { let _: bytes::Bytes = _0; }
    let _ = types::ScanBounds::Range(any(), any());
    if let types::ScanBounds::Range(_0, _1) = any::<types::ScanBounds>() { let _: Option<bytes::Bytes> = _0; let _: Option<bytes::Bytes> = _1; }
    let _ = types::ScanBounds::Lookup(any());
    if let types::ScanBounds::Lookup(_0) = any::<types::ScanBounds>() { let _: std::sync::Arc<types::Lookup> = _0; }
    let _ = types::ScanBounds::Stored;
    let _ = types::ScanBounds::Filtered(any());
    if let types::ScanBounds::Filtered(_0) = any::<types::ScanBounds>() { let _: std::sync::Arc<types::FilteredBounds> = _0; }
    let _: &types::ScanBounds = types::ScanBounds::unfiltered(any::<&types::ScanBounds>());
    let _: &[types::FieldTest] = types::ScanBounds::tests(any::<&types::ScanBounds>());
    has!(types::ScanRequest: Clone + Eq + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(types::ScanRequest { bounds: types::ScanBounds, reverse: bool, rows_max: usize, cursor: Option<bytes::Bytes>, count_only: bool, level: types::ReadLevel, any_replica: bool });
    let _ = types::ScanRequest { bounds: any(), reverse: any(), rows_max: any(), cursor: any(), count_only: any(), level: any(), any_replica: any(), ..Default::default() };
    has!(types::SeenRequests: serde::Serialize + serde::de::DeserializeOwned + Clone + Eq + PartialEq + Default + std::fmt::Debug + std::hash::Hash + Send + Sync);
    let _: types::SeenRequests = types::SeenRequests::all_before(any::<u64>());
    let _: bool = types::SeenRequests::may_contain(any::<&types::SeenRequests>(), any::<&types::RequestId>());
    let _: u64 = types::SeenRequests::before_ms(any::<&types::SeenRequests>());
    let _: u64 = types::SeenRequests::newest_ms(any::<&types::SeenRequests>());
    let _: bool = types::SeenRequests::is_empty(any::<&types::SeenRequests>());
    let _: () = types::SeenRequests::insert(any::<&mut types::SeenRequests>(), any::<&types::RequestId>());
    let _: () = types::SeenRequests::insert_client(any::<&mut types::SeenRequests>(), any::<&types::RequestId>());
    has!(types::Severity: serde::Serialize + serde::de::DeserializeOwned + Clone + Eq + Ord + PartialEq + PartialOrd + std::fmt::Debug + Copy + Send + Sync);
    let _ = matches!(any::<types::Severity>(), types::Severity::Error);
    let _ = matches!(any::<types::Severity>(), types::Severity::Warning);
    let _: &str = types::Severity::as_str(any::<types::Severity>());
    has!(types::ShardDescriptor: serde::Serialize + serde::de::DeserializeOwned + Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync);
    fields!(types::ShardDescriptor { id: types::ShardId, table: types::TableId, start: Vec<u8>, end: Vec<u8>, epoch: types::Epoch, replicas: Vec<types::ReplicaDescriptor>, founders: Vec<types::ReplicaId>, founded: bool, split: Option<types::SplitIntent>, unasked: bool, merge: Option<types::MergeIntent>, merging_into: Option<types::ShardId>, carrier: Option<types::ShardId>, generation: u32, exchange: Option<types::ExchangeIntent> });
    let _: types::ShardDescriptor = types::ShardDescriptor::new(any::<types::ShardId>(), any::<types::TableId>(), any::<(Vec<u8>, Vec<u8>, )>(), any::<Vec<types::ReplicaDescriptor>>());
    let _: bool = types::ShardDescriptor::is_changing(any::<&types::ShardDescriptor>());
    let _: bool = types::ShardDescriptor::is_carrier(any::<&types::ShardDescriptor>());
    let _: bool = types::ShardDescriptor::contains(any::<&types::ShardDescriptor>(), any::<&[u8]>());
    let _: Option<&types::ReplicaDescriptor> = types::ShardDescriptor::replica_on(any::<&types::ShardDescriptor>(), any::<types::NodeId>());
    let _ = types::ShardDescriptor::voter_nodes(any::<&types::ShardDescriptor>());
    has!(types::ShardId: serde::Serialize + serde::de::DeserializeOwned + Clone + Eq + Ord + PartialEq + PartialOrd + Default + std::fmt::Debug + std::fmt::Display + std::hash::Hash + Copy + Send + Sync);
    fields!(types::ShardId { 0: u64 });
    let _ = types::ShardId(any());
    let _: types::ShardId = types::ShardId::SYSTEM;
    has!(types::ShardSurvey: serde::Serialize + serde::de::DeserializeOwned + Clone + Eq + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(types::ShardSurvey { source_ages_ms: std::collections::BTreeMap<types::TableId, Option<u64>>, requests: types::SeenRequests });
    has!(types::Sharing: Clone + Eq + PartialEq + std::fmt::Debug + Copy + Send + Sync);
    let _ = matches!(any::<types::Sharing>(), types::Sharing::User);
    let _ = matches!(any::<types::Sharing>(), types::Sharing::Address);
    let _ = matches!(any::<types::Sharing>(), types::Sharing::All);
    let _ = matches!(any::<types::Sharing>(), types::Sharing::Key);
    has!(types::Site: serde::Serialize + serde::de::DeserializeOwned + Clone + Eq + Ord + PartialEq + PartialOrd + std::fmt::Debug + std::fmt::Display + Send + Sync);
    let _ = types::Site::Zone(any());
    if let types::Site::Zone(_0) = any::<types::Site>() { let _: String = _0; }
    let _ = types::Site::Node(any());
    if let types::Site::Node(_0) = any::<types::Site>() { let _: types::NodeId = _0; }
    let _: bool = types::Site::contains(any::<&types::Site>(), any::<types::NodeId>(), any::<&str>());
    let _: String = types::Site::serve_command(any::<&types::Site>());
    has!(types::Slot: serde::Serialize + serde::de::DeserializeOwned + Clone + Eq + Ord + PartialEq + PartialOrd + Default + std::fmt::Debug + std::fmt::Display + std::hash::Hash + Copy + Send + Sync);
    fields!(types::Slot { 0: u16 });
    let _ = types::Slot(any());
    has!(types::Source: serde::Serialize + serde::de::DeserializeOwned + Clone + Eq + Ord + PartialEq + PartialOrd + TryFrom<String> + std::fmt::Debug + Copy + Send + Sync + std::str::FromStr);
    if let types::Source::Single(_0) = any::<types::Source>() { let _: std::net::IpAddr = _0; }
    has!(types::SourceTable: Clone + Eq + Ord + PartialEq + PartialOrd + Default + std::fmt::Debug + std::fmt::Display + std::hash::Hash + Send + Sync);
    fields!(types::SourceTable { schema: String, name: String });
    let _: types::Result<types::SourceTable> = types::SourceTable::parse(any::<&str>());
    has!(types::SplitIntent: serde::Serialize + serde::de::DeserializeOwned + Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync);
    fields!(types::SplitIntent { at: Vec<u8>, child: types::ShardId, replicas: Vec<types::ReplicaDescriptor>, unasked: bool });
    has!(types::Step: Clone + Eq + PartialEq + std::fmt::Debug + std::hash::Hash + Send + Sync);
    fields!(types::Step { upto: types::Timestamp, before: bytes::Bytes, whole: bool });
    has!(types::SwitchReview: serde::Serialize + serde::de::DeserializeOwned + Clone + Eq + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(types::SwitchReview { began_ms: u64, obstacle: Option<String>, differences: Vec<String> });
    let _: types::SwitchReview = types::SwitchReview::new(any::<u64>(), any::<Option<String>>(), any::<Vec<String>>());
    let _: usize = types::TABLE_NAME_BYTES_MAX;
    let _: usize = types::TRANSACTION_BYTES_MAX;
    let _: usize = types::TRANSACTION_OPERATIONS_MAX;
    has!(types::TableDescriptor: serde::Serialize + serde::de::DeserializeOwned + Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync);
    fields!(types::TableDescriptor { id: types::TableId, name: String, partitioning: types::Partitioning, replication: u32, desired_replication: Option<u32>, read_replicas: u32, read_replica_zone: Option<String>, history_ms: u64, default_ttl_ms: Option<u64>, state: types::TableState, view: Option<types::ViewDescriptor> });
    let _: u32 = types::TableDescriptor::desired_voters(any::<&types::TableDescriptor>());
    let _: bool = types::TableDescriptor::has_cuts(any::<&types::TableDescriptor>());
    let _: types::Result<()> = types::TableDescriptor::check_writable(any::<&types::TableDescriptor>());
    has!(types::TableId: serde::Serialize + serde::de::DeserializeOwned + Clone + Eq + Ord + PartialEq + PartialOrd + Default + std::fmt::Debug + std::fmt::Display + std::hash::Hash + Copy + Send + Sync);
    fields!(types::TableId { 0: u32 });
    let _ = types::TableId(any());
    let _: types::TableId = types::TableId::SYSTEM;
    let _: u32 = types::TableId::RESERVED;
    let _: types::TableId = types::TableId::CARRIERS;
    has!(types::TableRef: Clone + Eq + PartialEq + From<&'static str> + std::fmt::Debug + Copy + Send + Sync);
    fields!(types::TableRef { name: &str, id: Option<types::TableId> });
    has!(types::TableState: serde::Serialize + serde::de::DeserializeOwned + Clone + Eq + PartialEq + std::fmt::Debug + Copy + Send + Sync);
    let _ = matches!(any::<types::TableState>(), types::TableState::Ready);
    let _ = matches!(any::<types::TableState>(), types::TableState::Dropping);
    has!(types::Template: Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync);
    let _: Result<types::Template, String> = types::Template::parse(any::<&str>());
    let _ = types::Template::fields(any::<&types::Template>());
    let _: bool = types::Template::is_reversible(any::<&types::Template>());
    let _: Option<Vec<&str>> = types::Template::values(any::<&types::Template>(), any::<&str>());
    has!(types::Test: Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync);
    let _ = types::Test::Version(any());
    if let types::Test::Version(_0) = any::<types::Test>() { let _: types::Timestamp = _0; }
    let _ = types::Test::Absent;
    let _ = types::Test::Present;
    let _ = types::Test::Value(any());
    if let types::Test::Value(_0) = any::<types::Test>() { let _: bytes::Bytes = _0; }
    let _ = types::Test::Field(any());
    if let types::Test::Field(_0) = any::<types::Test>() { let _: Box<types::FieldTest> = _0; }
    let _: usize = types::Test::bytes(any::<&types::Test>());
    has!(types::Timestamp: serde::Serialize + serde::de::DeserializeOwned + Clone + Eq + Ord + PartialEq + PartialOrd + Default + std::fmt::Debug + std::fmt::Display + std::hash::Hash + Copy + Send + Sync);
    fields!(types::Timestamp { 0: u64 });
    let _ = types::Timestamp(any());
    let _: types::Timestamp = types::Timestamp::ZERO;
    let _: types::Timestamp = types::Timestamp::MAX;
    let _: &str = types::Timestamp::SEEN_HEADER;
    let _: types::Timestamp = types::Timestamp::from_millis(any::<u64>());
    let _: u64 = types::Timestamp::millis(any::<types::Timestamp>());
    let _: u16 = types::Timestamp::counter(any::<types::Timestamp>());
    let _: types::Timestamp = types::Timestamp::end_of_millisecond(any::<types::Timestamp>());
    let _: types::Timestamp = types::Timestamp::next(any::<types::Timestamp>());
    let _: types::Timestamp = types::Timestamp::previous(any::<types::Timestamp>());
    has!(types::Token: Clone + Eq + Ord + PartialEq + PartialOrd + std::fmt::Debug + std::hash::Hash + Copy + Send + Sync);
    fields!(types::Token { timestamp: types::Timestamp });
    let _ = types::Token { timestamp: any() };
    has!(types::TopicFormat: serde::Serialize + serde::de::DeserializeOwned + Clone + Eq + PartialEq + Default + std::fmt::Debug + Copy + Send + Sync);
    let _ = types::TopicFormat::Json;
    let _ = types::TopicFormat::Debezium;
    has!(types::TraceParent: Clone + Eq + PartialEq + std::fmt::Debug + std::fmt::Display + Copy + Send + Sync + std::str::FromStr);
    fields!(types::TraceParent { trace: [u8; 16], span: [u8; 8], sampled: bool });
    let _ = types::TraceParent { trace: any(), span: any(), sampled: any() };
    let _: &str = types::TraceParent::HEADER;
    let _: Option<types::TraceParent> = types::TraceParent::parse(any::<&str>());
    let _: String = types::TraceParent::trace_id(any::<&types::TraceParent>());
    has!(types::Transaction: Clone + Eq + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(types::Transaction { request: Option<types::RequestId>, conditions: Vec<(String, types::Condition, )>, operations: Vec<(String, types::Operation, )> });
    let _ = types::Transaction { request: any(), conditions: any(), operations: any(), ..Default::default() };
    let _: types::Transaction = types::Transaction::when(any::<types::Transaction>(), any::<String>(), any::<bytes::Bytes>(), any::<types::Test>());
    let _: types::Transaction = types::Transaction::then(any::<types::Transaction>(), any::<String>(), any::<bytes::Bytes>(), any::<types::Action>());
    let _: Option<types::Failed> = types::Transaction::failed(any::<&types::Transaction>(), any::<&types::Outcome>());
    let _: Vec<(&str, types::Verb, )> = types::Transaction::tables(any::<&types::Transaction>());
    let _ = types::Transaction::keys(any::<&types::Transaction>());
    let _: Option<(&str, &bytes::Bytes, )> = types::Transaction::anchor(any::<&types::Transaction>());
    let _: types::Result<(&str, &bytes::Bytes, )> = types::Transaction::require_anchor(any::<&types::Transaction>());
    has!(types::Tripped: serde::Serialize + serde::de::DeserializeOwned + Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync);
    fields!(types::Tripped { reason: String, since_ms: u64, pause_ms: u64 });
    has!(types::Verb: serde::Serialize + serde::de::DeserializeOwned + Clone + Eq + Ord + PartialEq + PartialOrd + std::fmt::Debug + std::hash::Hash + Copy + Send + Sync);
    let _ = matches!(any::<types::Verb>(), types::Verb::Read);
    let _ = matches!(any::<types::Verb>(), types::Verb::Write);
    let _ = matches!(any::<types::Verb>(), types::Verb::Scan);
    let _ = matches!(any::<types::Verb>(), types::Verb::History);
    let _ = matches!(any::<types::Verb>(), types::Verb::Changes);
    let _ = matches!(any::<types::Verb>(), types::Verb::Check);
    let _: types::Verb = types::Verb::of(any::<&types::Request>());
    has!(types::Verification: serde::Serialize + serde::de::DeserializeOwned + Clone + Eq + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(types::Verification { request: u64, rows: u64, missing: u64, extra: u64, different: u64, examples: Vec<String> });
    let _: usize = types::Verification::EXAMPLES_MAX;
    let _: () = types::Verification::note(any::<&mut types::Verification>(), any::<types::Difference>(), any::<&[u8]>());
    let _: u64 = types::Verification::differences(any::<&types::Verification>());
    has!(types::Versioned: Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync);
    fields!(types::Versioned { timestamp: types::Timestamp, value: bytes::Bytes, expires_ms: Option<u64> });
    let _ = types::Versioned { timestamp: any(), value: any(), expires_ms: any() };
    has!(types::ViewDescriptor: serde::Serialize + serde::de::DeserializeOwned + Clone + Eq + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(types::ViewDescriptor { definition: String, sources: Vec<types::TableId>, ready: bool, rebuilding: bool, paused: bool, replaces: Option<types::TableId>, edition: types::Edition });
    let _: bool = types::ViewDescriptor::has_cuts(any::<&types::ViewDescriptor>());
    has!(types::ViewKey: Clone + Eq + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(types::ViewKey { order_by: bytes::Bytes, source: u32, source_key: bytes::Bytes, element: Option<u32> });
    has!(types::ViewRow: Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync);
    fields!(types::ViewRow { key: types::ViewKey, timestamp: types::Timestamp, value: bytes::Bytes });
    has!(types::Write: Clone + Eq + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(types::Write { request: Option<types::RequestId>, conditions: Vec<types::Condition>, operations: Vec<types::Operation> });
    let _ = types::Write { request: any(), conditions: any(), operations: any(), ..Default::default() };
    let _ = types::Write::keys(any::<&types::Write>());
    let _: types::Level = types::Write::level(any::<&types::Write>());
    has!(types::WriteFloor: serde::Serialize + serde::de::DeserializeOwned + Clone + Eq + PartialEq + Default + std::fmt::Debug + Copy + Send + Sync);
    fields!(types::WriteFloor { requests_from_ms: u64, versions_after: types::Timestamp });
    has!(types::ZoneChange: serde::Serialize + serde::de::DeserializeOwned + Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync);
    let _ = types::ZoneChange::Evacuate { site: any(), for_ms: any(), drill: any() };
    if let types::ZoneChange::Evacuate { site, for_ms, drill, .. } = any::<types::ZoneChange>() { let _: types::Site = site; let _: Option<u64> = for_ms; let _: Option<u64> = drill; }
    let _ = types::ZoneChange::Serve { site: any(), drill: any() };
    if let types::ZoneChange::Serve { site, drill, .. } = any::<types::ZoneChange>() { let _: types::Site = site; let _: Option<u64> = drill; }
    let _ = types::ZoneChange::Prefer { zone: any() };
    if let types::ZoneChange::Prefer { zone, .. } = any::<types::ZoneChange>() { let _: Option<String> = zone; }
    has!(types::ZoneNode: serde::Serialize + serde::de::DeserializeOwned + Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync);
    fields!(types::ZoneNode { id: types::NodeId, zone: String, alive: bool, evacuated: bool, draining: bool, replicas: u32, leaders: u32, misplaced: u32 });
    has!(types::ZoneReport: serde::Serialize + serde::de::DeserializeOwned + Clone + Eq + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(types::ZoneReport { nodes: Vec<types::ZoneNode>, evacuations: Vec<types::Evacuation>, preferred: Option<String>, now_ms: u64, changed: bool, at_risk: Vec<types::ShardId>, electing: u32 });
    let _ = types::ZoneReport::nodes_of(any::<&types::ZoneReport>(), any::<&types::Site>());
    let _: u32 = types::ZoneReport::moving(any::<&types::ZoneReport>());
    let _: types::Result<()> = types::check_table_name(any::<&str>());
    let _: bool = types::is_mirrored(any::<&str>());
    let _: Option<String> = types::lost_majority(any::<&str>(), any::<usize>(), any::<&[types::NodeId]>());
    let _: types::Error = types::no_mirror();
    let _: String = types::nodes_are_down(any::<&[types::NodeId]>());
    let _: Result<std::time::Duration, String> = types::parse_duration(any::<&str>());
    let _: Option<Vec<u8>> = types::percent_decoded(any::<&[u8]>());
    let _: String = types::percent_encoded(any::<&[u8]>());
    let _: types::Result<()> = types::settle_plans(any::<&std::collections::BTreeMap<String, types::Rule>>(), any::<&mut std::collections::BTreeMap<String, types::Rule>>(), any::<u64>());
    let _: String = types::show_duration_ms(any::<u64>());
    let _: Result<(&str, u16, ), String> = types::split_address(any::<&str>());
    let _: Result<(&str, u16, ), String> = types::split_target(any::<&str>());
}

async fn trivet_wire_access() {
    has!(wire::access::AccessChange: Clone + PartialEq + std::fmt::Debug + Send + Sync);
    let _ = wire::access::AccessChange::CreateRole(any());
    if let wire::access::AccessChange::CreateRole(_0) = any::<wire::access::AccessChange>() { let _: wire::access::RoleInfo = _0; }
    let _ = wire::access::AccessChange::Grant(any());
    if let wire::access::AccessChange::Grant(_0) = any::<wire::access::AccessChange>() { let _: wire::access::RoleInfo = _0; }
    let _ = wire::access::AccessChange::Revoke(any());
    if let wire::access::AccessChange::Revoke(_0) = any::<wire::access::AccessChange>() { let _: wire::access::RoleInfo = _0; }
    let _ = wire::access::AccessChange::DropRole(any());
    if let wire::access::AccessChange::DropRole(_0) = any::<wire::access::AccessChange>() { let _: String = _0; }
    let _ = wire::access::AccessChange::CreateUser(any());
    if let wire::access::AccessChange::CreateUser(_0) = any::<wire::access::AccessChange>() { let _: wire::access::UserChange = _0; }
    let _ = wire::access::AccessChange::AlterUser(any());
    if let wire::access::AccessChange::AlterUser(_0) = any::<wire::access::AccessChange>() { let _: wire::access::UserChange = _0; }
    let _ = wire::access::AccessChange::DropUser(any());
    if let wire::access::AccessChange::DropUser(_0) = any::<wire::access::AccessChange>() { let _: String = _0; }
    let _ = wire::access::AccessChange::CreateToken(any());
    if let wire::access::AccessChange::CreateToken(_0) = any::<wire::access::AccessChange>() { let _: wire::access::NewToken = _0; }
    let _ = wire::access::AccessChange::RevokeToken(any());
    if let wire::access::AccessChange::RevokeToken(_0) = any::<wire::access::AccessChange>() { let _: String = _0; }
    let _ = wire::access::AccessChange::Enforce(any());
    if let wire::access::AccessChange::Enforce(_0) = any::<wire::access::AccessChange>() { let _: bool = _0; }
    let _ = wire::access::AccessChange::Audit(any());
    if let wire::access::AccessChange::Audit(_0) = any::<wire::access::AccessChange>() { let _: wire::access::AuditedTables = _0; }
    has!(wire::access::AccessList: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(wire::access::AccessList { roles: Vec<wire::access::RoleInfo>, users: Vec<wire::access::UserInfo>, tokens: Vec<wire::access::TokenInfo>, audited: Vec<String> });
    has!(wire::access::AnonymousCaller: prost::Message + Clone + Eq + PartialEq + Default + std::fmt::Debug + std::hash::Hash + Send + Sync);
    fields!(wire::access::AnonymousCaller { node: u64, address: String, tls: bool, method: String, calls: u64, idle_ms: u64 });
    has!(wire::access::AuditedTables: prost::Message + Clone + Eq + PartialEq + Default + std::fmt::Debug + std::hash::Hash + Send + Sync);
    fields!(wire::access::AuditedTables { patterns: Vec<String> });
    let _ = wire::access::AuditedTables { patterns: any(), ..Default::default() };
    has!(wire::access::CallersResponse: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(wire::access::CallersResponse { callers: Vec<wire::access::AnonymousCaller>, without_tls: Vec<u64>, silent: Vec<u64> });
    has!(wire::access::GrantInfo: prost::Message + Clone + Eq + PartialEq + Default + std::fmt::Debug + std::hash::Hash + Send + Sync);
    fields!(wire::access::GrantInfo { tables: String, prefix: String, allow: Vec<String> });
    let _ = wire::access::GrantInfo { tables: any(), prefix: any(), allow: any(), ..Default::default() };
    has!(wire::access::IssuedToken: prost::Message + Clone + Eq + PartialEq + Default + std::fmt::Debug + std::hash::Hash + Send + Sync);
    fields!(wire::access::IssuedToken { token: String, expires_ms: Option<u64> });
    let _: u64 = wire::access::IssuedToken::expires_ms(any::<&wire::access::IssuedToken>());
    has!(wire::access::LoginRequest: prost::Message + Clone + Eq + PartialEq + Default + std::fmt::Debug + std::hash::Hash + Send + Sync);
    fields!(wire::access::LoginRequest { user: String, password: String, new_password: Option<String> });
    let _ = wire::access::LoginRequest { user: any(), password: any(), new_password: any(), ..Default::default() };
    let _: &str = wire::access::LoginRequest::new_password(any::<&wire::access::LoginRequest>());
    has!(wire::access::NewToken: prost::Message + Clone + Eq + PartialEq + Default + std::fmt::Debug + std::hash::Hash + Send + Sync);
    fields!(wire::access::NewToken { name: String, roles: Vec<String>, lasts_ms: Option<u64> });
    let _ = wire::access::NewToken { name: any(), roles: any(), lasts_ms: any(), ..Default::default() };
    let _: u64 = wire::access::NewToken::lasts_ms(any::<&wire::access::NewToken>());
    has!(wire::access::RoleInfo: prost::Message + Clone + Eq + PartialEq + Default + std::fmt::Debug + std::hash::Hash + Send + Sync);
    fields!(wire::access::RoleInfo { name: String, grants: Vec<wire::access::GrantInfo> });
    let _ = wire::access::RoleInfo { name: any(), grants: any(), ..Default::default() };
    has!(wire::access::TokenInfo: prost::Message + Clone + Eq + PartialEq + Default + std::fmt::Debug + std::hash::Hash + Send + Sync);
    fields!(wire::access::TokenInfo { name: String, roles: Vec<String>, user: Option<String>, created_ms: u64, expires_ms: Option<u64> });
    let _: &str = wire::access::TokenInfo::user(any::<&wire::access::TokenInfo>());
    let _: u64 = wire::access::TokenInfo::expires_ms(any::<&wire::access::TokenInfo>());
    has!(wire::access::UserChange: prost::Message + Clone + Eq + PartialEq + Default + std::fmt::Debug + std::hash::Hash + Send + Sync);
    fields!(wire::access::UserChange { name: String, roles: Vec<String>, password: Option<String> });
    let _ = wire::access::UserChange { name: any(), roles: any(), password: any(), ..Default::default() };
    let _: &str = wire::access::UserChange::password(any::<&wire::access::UserChange>());
    has!(wire::access::UserInfo: prost::Message + Clone + Eq + PartialEq + Default + std::fmt::Debug + std::hash::Hash + Send + Sync);
    fields!(wire::access::UserInfo { name: String, roles: Vec<String>, has_password: bool });
    has!(wire::access::WhoAmIResponse: prost::Message + Clone + Eq + PartialEq + Default + std::fmt::Debug + std::hash::Hash + Send + Sync);
    fields!(wire::access::WhoAmIResponse { name: String, roles: Vec<String>, enforced: bool, role_grants: Vec<wire::access::RoleInfo>, address: String });
}

async fn trivet_wire_admin() {
    has!(admin::AccessEntry: Clone + Eq + PartialEq + std::fmt::Debug + std::hash::Hash + Send + Sync);
    let _ = admin::AccessEntry::User(any());
    if let admin::AccessEntry::User(_0) = any::<admin::AccessEntry>() { let _: proto::v1::StoredUser = _0; }
    let _ = admin::AccessEntry::Token(any());
    if let admin::AccessEntry::Token(_0) = any::<admin::AccessEntry>() { let _: proto::v1::StoredToken = _0; }
    has!(admin::BadDocumentDetails: Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync);
    fields!(admin::BadDocumentDetails { table: String, key: bytes::Bytes, why: String });
    has!(admin::BadDocumentGroup: Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync);
    fields!(admin::BadDocumentGroup { table: String, why: String, documents: u64, key: bytes::Bytes });
    has!(admin::BalanceReport: serde::Serialize + serde::de::DeserializeOwned + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(admin::BalanceReport { paused: bool, settled: bool, moving: Vec<types::ShardId>, steps: Vec<String>, stuck: Vec<String>, nodes: Vec<admin::NodeShare> });
    has!(admin::ChangedSetting: prost::Message + Clone + Eq + PartialEq + Default + std::fmt::Debug + std::hash::Hash + Send + Sync);
    fields!(admin::ChangedSetting { key: String, before: Option<String>, after: Option<String> });
    let _: &str = admin::ChangedSetting::before(any::<&admin::ChangedSetting>());
    let _: &str = admin::ChangedSetting::after(any::<&admin::ChangedSetting>());
    has!(admin::ChecksumReport: Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync);
    fields!(admin::ChecksumReport { shard: types::ShardId, equal: bool, replicas: Vec<admin::ReplicaChecksum> });
    has!(admin::ClusterStatus: Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync);
    fields!(admin::ClusterStatus { cluster: types::ClusterId, node: types::NodeId, healthy: bool, problems: Vec<String>, findings: Vec<types::Problem>, notes: Vec<String>, nodes: Vec<admin::NodeDetails>, tables: Vec<admin::TableDetails>, system: Option<admin::ShardDetails> });
    let _: bool = admin::ClusterStatus::is_complete(any::<&admin::ClusterStatus>());
    has!(admin::Content: Clone + Eq + PartialEq + std::fmt::Debug + Copy + Send + Sync);
    fields!(admin::Content { applied: u64, checksum: u32, versions: u64 });
    let _: usize = admin::DEFINITION_BYTES_MAX;
    let _: usize = admin::GROUP_DELIMITER_BYTES_MAX;
    let _: u64 = admin::HISTORY_MS_DEFAULT;
    has!(admin::HistoryHold: Clone + Eq + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(admin::HistoryHold { place: String, tables: Vec<String>, from: types::Timestamp, lasts: std::time::Duration, awaits_next: bool });
    let _ = admin::HistoryHold { place: any(), tables: any(), from: any(), lasts: any(), awaits_next: any(), ..Default::default() };
    has!(admin::LackingField: Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync);
    fields!(admin::LackingField { table: String, field: String, nearest: Option<String> });
    has!(admin::LevelReport: serde::Serialize + serde::de::DeserializeOwned + Clone + Eq + PartialEq + std::fmt::Debug + Copy + Send + Sync);
    fields!(admin::LevelReport { level: types::Level, newest: types::Level, nodes: u32 });
    has!(admin::NewTable: Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync);
    fields!(admin::NewTable { name: String, partitioning: types::Partitioning, shards: u32, split_points: Vec<bytes::Bytes>, replication: Option<u32>, read_replicas: u32, read_replica_zone: Option<String>, history_ms: u64, dry_run: bool });
    let _ = admin::NewTable { name: any(), partitioning: any(), shards: any(), split_points: any(), replication: any(), read_replicas: any(), read_replica_zone: any(), history_ms: any(), dry_run: any() };
    let _: admin::NewTable = admin::NewTable::hash(any::<String>(), any::<u32>());
    let _: admin::NewTable = admin::NewTable::range(any::<String>(), any::<Vec<bytes::Bytes>>());
    let _: types::Result<admin::NewTable> = admin::NewTable::decode(any::<proto::v1::CreateTableRequest>(), any::<&types::Limits>());
    has!(admin::NewView: Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync);
    fields!(admin::NewView { definition: String, replication: Option<u32>, history_ms: Option<u64>, dry_run: bool, replace: bool });
    let _ = admin::NewView { definition: any(), replication: any(), history_ms: any(), dry_run: any(), replace: any() };
    let _: admin::NewView = admin::NewView::of(any::<&str>());
    let _: types::Result<admin::NewView> = admin::NewView::decode(any::<proto::v1::CreateViewRequest>());
    has!(admin::NodeDetails: Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync);
    fields!(admin::NodeDetails { id: types::NodeId, address: String, http_address: String, zone: String, incarnation: types::Incarnation, alive: bool, version: String, standing: String, replicas: Option<u32>, leaders: Option<u32> });
    has!(admin::NodeProbes: serde::Serialize + serde::de::DeserializeOwned + Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync);
    fields!(admin::NodeProbes { node: types::NodeId, probes: Vec<admin::Probe>, calls: limits::Health });
    has!(admin::NodeSetting: prost::Message + Clone + Eq + PartialEq + Default + std::fmt::Debug + std::hash::Hash + Send + Sync);
    fields!(admin::NodeSetting { node: u64, effective: String, configured: String });
    has!(admin::NodeShare: serde::Serialize + serde::de::DeserializeOwned + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(admin::NodeShare { node: types::NodeId, standing: String, lost: bool, replicas: u64, replicas_fair: f64, leaders: u64, leaders_fair: f64, load: u64, load_fair: f64, silent: Option<std::time::Duration>, replaced_in: Option<std::time::Duration> });
    has!(admin::Probe: serde::Serialize + serde::de::DeserializeOwned + Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync);
    fields!(admin::Probe { group: types::ShardId, write: bool, took_us: u64, failure: Option<String> });
    has!(admin::ProbeReport: Clone + Eq + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(admin::ProbeReport { nodes: Vec<admin::NodeProbes>, missing: Vec<types::NodeId>, next: Option<types::ShardId> });
    has!(admin::ReplicaChecksum: Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync);
    fields!(admin::ReplicaChecksum { replica: types::ReplicaId, node: types::NodeId, content: types::Result<admin::Content> });
    has!(admin::ReplicaDetails: Clone + Eq + PartialEq + std::fmt::Debug + Copy + Send + Sync);
    fields!(admin::ReplicaDetails { id: types::ReplicaId, node: types::NodeId, voter: bool });
    has!(admin::RowDifference: Clone + Eq + PartialEq + std::fmt::Debug + Copy + Send + Sync);
    let _ = matches!(any::<admin::RowDifference>(), admin::RowDifference::Missing);
    let _ = matches!(any::<admin::RowDifference>(), admin::RowDifference::Invented);
    let _ = matches!(any::<admin::RowDifference>(), admin::RowDifference::Other);
    let _: &str = admin::RowDifference::as_str(any::<admin::RowDifference>());
    has!(admin::RuleForecast: serde::Serialize + serde::de::DeserializeOwned + Clone + Eq + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(admin::RuleForecast { name: String, calls: u64, refused: u64 });
    has!(admin::RuleSwitch: serde::Serialize + serde::de::DeserializeOwned + Clone + Eq + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(admin::RuleSwitch { name: String, on: bool, share_per_mille: Option<u16>, lasts: Option<std::time::Duration> });
    let _ = admin::RuleSwitch { name: any(), on: any(), share_per_mille: any(), lasts: any(), ..Default::default() };
    let _: types::Rule = admin::RuleSwitch::applied_to(any::<&admin::RuleSwitch>(), any::<types::Rule>(), any::<u64>());
    has!(admin::RulesChange: Clone + Eq + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(admin::RulesChange { definitions: String, switches: Vec<admin::RuleSwitch>, drop: Vec<String>, dry_run: bool });
    let _ = admin::RulesChange { definitions: any(), switches: any(), drop: any(), dry_run: any(), ..Default::default() };
    has!(admin::RulesPreview: Clone + Eq + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(admin::RulesPreview { report: admin::RulesReport, after: Option<types::RuleSet> });
    has!(admin::RulesReport: Clone + Eq + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(admin::RulesReport { rules: types::RuleSet, forecasts: Vec<admin::RuleForecast> });
    has!(admin::Setting: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(admin::Setting { key: String, value: Option<String>, nodes: Vec<admin::NodeSetting> });
    let _: &str = admin::Setting::value(any::<&admin::Setting>());
    has!(admin::SettingsChange: Clone + Eq + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(admin::SettingsChange { set: std::collections::BTreeMap<String, String>, reset: Vec<String>, dry_run: bool });
    let _ = admin::SettingsChange { set: any(), reset: any(), dry_run: any(), ..Default::default() };
    has!(admin::SettingsOutcome: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(admin::SettingsOutcome { changes: Vec<admin::ChangedSetting>, pending_nodes: Vec<u64> });
    has!(admin::SettingsReport: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(admin::SettingsReport { settings: Vec<admin::Setting>, silent_nodes: Vec<u64>, stale: bool });
    has!(admin::ShardDetails: Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync);
    fields!(admin::ShardDetails { id: types::ShardId, table: types::TableId, start: bytes::Bytes, end: bytes::Bytes, epoch: types::Epoch, replicas: Vec<admin::ReplicaDetails>, leader: Option<types::NodeId>, term: Option<u64>, last_log: Option<u64>, applied: Option<u64>, settled: Option<bool>, load: Option<admin::ShardLoad>, carrier: Option<types::ShardId> });
    let _: admin::ShardDetails = admin::ShardDetails::of(any::<&types::ShardDescriptor>());
    let _: types::ShardDescriptor = admin::ShardDetails::descriptor(any::<&admin::ShardDetails>());
    has!(admin::ShardLoad: Clone + Eq + PartialEq + Default + std::fmt::Debug + Copy + Send + Sync);
    fields!(admin::ShardLoad { bytes: u64, requests: u64, written: u64 });
    has!(admin::SlowCall: serde::Serialize + serde::de::DeserializeOwned + Clone + Eq + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(admin::SlowCall { time_ms: u64, node: types::NodeId, method: String, table: Option<String>, shard: Option<types::ShardId>, forwarded: bool, took_us: u64, waits: Vec<(String, u64, )>, failure: Option<String>, problem: Option<String>, trace: Option<String> });
    has!(admin::SlowCalls: serde::Serialize + Clone + Eq + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(admin::SlowCalls { calls: Vec<admin::SlowCall>, missing: Vec<types::NodeId> });
    has!(admin::SlowDetails: serde::Serialize + serde::de::DeserializeOwned + Clone + Eq + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(admin::SlowDetails { caller: Option<String>, address: Option<String>, user: Option<String>, key: Option<String>, keys: u32 });
    has!(admin::SlowEntry: serde::Serialize + serde::de::DeserializeOwned + Clone + Eq + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(admin::SlowEntry { call: admin::SlowCall, details: admin::SlowDetails, hidden: bool });
    let _: admin::SlowEntry = admin::SlowEntry::new(any::<admin::SlowCall>(), any::<admin::SlowDetails>());
    let _: &str = admin::SlowEntry::cause(any::<&admin::SlowEntry>());
    let _: () = admin::SlowEntry::hide(any::<&mut admin::SlowEntry>());
    has!(admin::SlowFilter: Clone + Eq + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(admin::SlowFilter { last: std::time::Duration, limit: u32, at_least: std::time::Duration, node: Option<types::NodeId>, method: Option<String>, table: Option<String>, cause: Option<String>, caller: Option<String>, user: Option<String>, key: Option<String> });
    let _: types::Result<()> = admin::SlowFilter::check(any::<&admin::SlowFilter>());
    has!(admin::SlowGroup: serde::Serialize + Clone + Eq + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(admin::SlowGroup { method: String, table: Option<String>, cause: String, count: u32, failed: u32, worst_us: u64, total_us: u64, last_ms: u64, problem: Option<String> });
    has!(admin::SlowReport: serde::Serialize + Clone + Eq + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(admin::SlowReport { calls: Vec<admin::SlowEntry>, groups: Vec<admin::SlowGroup>, matching: u32, missing: Vec<types::NodeId> });
    let _: admin::SlowReport = admin::SlowReport::of(any::<Vec<admin::SlowEntry>>(), any::<Vec<types::NodeId>>(), any::<&admin::SlowFilter>());
    has!(admin::SplitPoint: Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync);
    let _ = admin::SplitPoint::Middle;
    let _ = admin::SplitPoint::Key(any());
    if let admin::SplitPoint::Key(_0) = any::<admin::SplitPoint>() { let _: bytes::Bytes = _0; }
    let _ = admin::SplitPoint::Slot(any());
    if let admin::SplitPoint::Slot(_0) = any::<admin::SplitPoint>() { let _: types::Slot = _0; }
    let _: types::Result<admin::SplitPoint> = admin::SplitPoint::decode(any::<Option<proto::v1::split_shard_request::At>>());
    has!(admin::SplitReport: Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync);
    fields!(admin::SplitReport { left: admin::ShardDetails, right: admin::ShardDetails });
    has!(admin::TableChange: Clone + Eq + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(admin::TableChange { table: String, new_name: Option<String>, replication: Option<u32>, history_ms: Option<u64>, read_replicas: Option<u32>, read_replica_zone: Option<String>, dry_run: bool });
    let _ = admin::TableChange { table: any(), new_name: any(), replication: any(), history_ms: any(), read_replicas: any(), read_replica_zone: any(), dry_run: any(), ..Default::default() };
    has!(admin::TableDetails: Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync);
    fields!(admin::TableDetails { table: types::TableDescriptor, shards: Vec<admin::ShardDetails> });
    has!(admin::TableLoad: serde::Serialize + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(admin::TableLoad { id: types::TableId, name: String, rows: Option<u64>, bytes: Option<u64>, reads_per_second: f64, writes_per_second: f64 });
    has!(admin::TableLoads: serde::Serialize + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(admin::TableLoads { tables: Vec<admin::TableLoad>, missing: Vec<types::NodeId> });
    has!(admin::Topology: Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync);
    fields!(admin::Topology { cluster: types::ClusterId, revision: u64, nodes: Vec<admin::NodeDetails>, tables: Vec<admin::TableDetails>, level: types::Level });
    has!(admin::ViewDetails: Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync);
    fields!(admin::ViewDetails { table: admin::TableDetails, definition: String, sources: Vec<String>, state: admin::ViewState, lags: Option<Vec<admin::ViewLag>>, documents: Option<admin::ViewDocuments> });
    let _: Vec<String> = admin::ViewDetails::warnings(any::<&admin::ViewDetails>());
    has!(admin::ViewDocuments: Clone + Eq + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(admin::ViewDocuments { documents: u64, complete: bool, belonging: u64, unfit: Vec<admin::BadDocumentGroup>, unfit_until_rebuilt: u64, changed_by_rebuild: u64, lacking: Vec<admin::LackingField>, left_out: Vec<String>, remarks: Vec<String> });
    let _: u64 = admin::ViewDocuments::bad_documents(any::<&admin::ViewDocuments>());
    let _: Vec<String> = admin::ViewDocuments::mismatches(any::<&admin::ViewDocuments>());
    let _: u64 = admin::ViewDocuments::unfit_documents(any::<&admin::ViewDocuments>());
    has!(admin::ViewLag: Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync);
    fields!(admin::ViewLag { table: String, building: bool, stopped_at: Vec<admin::BadDocumentDetails> });
    has!(admin::ViewState: Clone + Eq + PartialEq + std::fmt::Debug + Copy + Send + Sync);
    let _ = matches!(any::<admin::ViewState>(), admin::ViewState::Building);
    let _ = matches!(any::<admin::ViewState>(), admin::ViewState::Ready);
    let _ = matches!(any::<admin::ViewState>(), admin::ViewState::Rebuilding);
    let _ = matches!(any::<admin::ViewState>(), admin::ViewState::Paused);
    let _: &str = admin::ViewState::as_str(any::<admin::ViewState>());
    has!(admin::ViewVerification: Clone + Eq + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(admin::ViewVerification { rows: u64, missing: u64, invented: u64, other: u64, repaired: u64, samples: Vec<(bytes::Bytes, admin::RowDifference, )>, unfit: u64, unfit_samples: Vec<admin::BadDocumentDetails>, shards: Vec<(types::ShardId, admin::ViewVerification, )> });
    let _: u64 = admin::ViewVerification::differing(any::<&admin::ViewVerification>());
}

async fn trivet_wire_pem() {
    let _: &str = wire::pem::CA_FILE;
    let _: &str = wire::pem::CERTIFICATE_FILE;
    let _: &str = wire::pem::KEY_FILE;
    has!(wire::pem::Pem: Clone + PartialEq + Send + Sync);
    let _: types::Result<wire::pem::Pem> = wire::pem::Pem::read(any::<&std::path::Path>(), any::<Option<&std::path::Path>>());
}

async fn trivet_wire_proto() {
    let _: &[u8] = proto::DESCRIPTORS;
}

async fn trivet_wire_proto_orders_v1() {
    has!(proto::orders::v1::ArchiveRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::orders::v1::ArchiveRequest { older_than_ms: u64, dry_run: bool, limit: u32, page_token: bytes::Bytes });
    has!(proto::orders::v1::ArchiveResponse: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::orders::v1::ArchiveResponse { header: Option<proto::v1::Header>, examined: u64, order_ids: Vec<String>, resumed: u32, changed: u32, unreadable: u32, page_token: Option<bytes::Bytes> });
    let _: &[u8] = proto::orders::v1::ArchiveResponse::page_token(any::<&proto::orders::v1::ArchiveResponse>());
    has!(proto::orders::v1::CheckoutJob: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::orders::v1::CheckoutJob { queue: String, body: bytes::Bytes, delay_ms: u64 });
    has!(proto::orders::v1::CheckoutRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::orders::v1::CheckoutRequest { order: Option<proto::orders::v1::CreateOrderRequest>, debit: String, pay_within_ms: Option<u64>, jobs: Vec<proto::orders::v1::CheckoutJob> });
    let _: u64 = proto::orders::v1::CheckoutRequest::pay_within_ms(any::<&proto::orders::v1::CheckoutRequest>());
    has!(proto::orders::v1::CheckoutResponse: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::orders::v1::CheckoutResponse { header: Option<proto::v1::Header>, order: Option<proto::orders::v1::Order>, version: u64, duplicate: bool, archived: bool, shortage: Option<proto::orders::v1::Shortage>, low_balance: Option<i64> });
    let _: i64 = proto::orders::v1::CheckoutResponse::low_balance(any::<&proto::orders::v1::CheckoutResponse>());
    has!(proto::orders::v1::CreateOrderRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::orders::v1::CreateOrderRequest { request_id: String, business_key: String, user_id: String, amount: String, items: Vec<proto::orders::v1::Item>, created_ms: Option<u64>, fields: String, credit: String });
    let _: u64 = proto::orders::v1::CreateOrderRequest::created_ms(any::<&proto::orders::v1::CreateOrderRequest>());
    has!(proto::orders::v1::CreateOrderResponse: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::orders::v1::CreateOrderResponse { header: Option<proto::v1::Header>, order: Option<proto::orders::v1::Order>, version: u64, duplicate: bool, archived: bool });
    has!(proto::orders::v1::GetOrderRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::orders::v1::GetOrderRequest { order_id: String, level: Option<proto::v1::ReadLevel> });
    has!(proto::orders::v1::GetOrderResponse: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::orders::v1::GetOrderResponse { header: Option<proto::v1::Header>, order: Option<proto::orders::v1::Order>, version: u64, archived: bool });
    has!(proto::orders::v1::GetProductRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::orders::v1::GetProductRequest { product_id: String, level: Option<proto::v1::ReadLevel> });
    has!(proto::orders::v1::GetProductResponse: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::orders::v1::GetProductResponse { header: Option<proto::v1::Header>, product_id: String, version: u64, base: Option<String>, spec: Option<String>, price: Option<String> });
    let _: &str = proto::orders::v1::GetProductResponse::base(any::<&proto::orders::v1::GetProductResponse>());
    let _: &str = proto::orders::v1::GetProductResponse::spec(any::<&proto::orders::v1::GetProductResponse>());
    let _: &str = proto::orders::v1::GetProductResponse::price(any::<&proto::orders::v1::GetProductResponse>());
    has!(proto::orders::v1::GetStepsRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    has!(proto::orders::v1::Item: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::orders::v1::Item { product_id: String, quantity: u32, price: String, fields: String });
    has!(proto::orders::v1::ListUserOrdersRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::orders::v1::ListUserOrdersRequest { user_id: String, statuses: Vec<i32>, page_size: u32, page_token: bytes::Bytes, level: Option<proto::v1::ReadLevel>, since_ms: Option<u64>, until_ms: Option<u64> });
    let _: () = proto::orders::v1::ListUserOrdersRequest::push_statuses(any::<&mut proto::orders::v1::ListUserOrdersRequest>(), any::<proto::orders::v1::OrderStatus>());
    let _: u64 = proto::orders::v1::ListUserOrdersRequest::since_ms(any::<&proto::orders::v1::ListUserOrdersRequest>());
    let _: u64 = proto::orders::v1::ListUserOrdersRequest::until_ms(any::<&proto::orders::v1::ListUserOrdersRequest>());
    has!(proto::orders::v1::ListUserOrdersResponse: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::orders::v1::ListUserOrdersResponse { header: Option<proto::v1::Header>, orders: Vec<proto::orders::v1::ListedOrder>, page_token: Option<bytes::Bytes>, unreadable: u32 });
    let _: &[u8] = proto::orders::v1::ListUserOrdersResponse::page_token(any::<&proto::orders::v1::ListUserOrdersResponse>());
    has!(proto::orders::v1::ListedOrder: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::orders::v1::ListedOrder { order: Option<proto::orders::v1::Order>, version: u64 });
    has!(proto::orders::v1::Order: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::orders::v1::Order { order_id: String, business_key: String, user_id: String, status: i32, amount: String, items: Vec<proto::orders::v1::Item>, created_ms: u64, updated_ms: u64, trace: Vec<proto::orders::v1::Step>, fields: String, credit: String, refunded: String, step: String, changes: Vec<proto::orders::v1::OrderChange> });
    let _: proto::orders::v1::OrderStatus = proto::orders::v1::Order::status(any::<&proto::orders::v1::Order>());
    let _: () = proto::orders::v1::Order::set_status(any::<&mut proto::orders::v1::Order>(), any::<proto::orders::v1::OrderStatus>());
    has!(proto::orders::v1::OrderChange: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::orders::v1::OrderChange { at_ms: u64, who: String, note: String, request_id: String, to: String, refund: String, fields: String });
    has!(proto::orders::v1::OrderStatus: Clone + Eq + Ord + PartialEq + PartialOrd + Default + std::fmt::Debug + std::hash::Hash + Copy + Send + Sync);
    let _ = matches!(any::<proto::orders::v1::OrderStatus>(), proto::orders::v1::OrderStatus::Unspecified);
    let _ = matches!(any::<proto::orders::v1::OrderStatus>(), proto::orders::v1::OrderStatus::AwaitingPayment);
    let _ = matches!(any::<proto::orders::v1::OrderStatus>(), proto::orders::v1::OrderStatus::Paid);
    let _ = matches!(any::<proto::orders::v1::OrderStatus>(), proto::orders::v1::OrderStatus::Shipped);
    let _ = matches!(any::<proto::orders::v1::OrderStatus>(), proto::orders::v1::OrderStatus::Completed);
    let _ = matches!(any::<proto::orders::v1::OrderStatus>(), proto::orders::v1::OrderStatus::Cancelled);
    let _ = matches!(any::<proto::orders::v1::OrderStatus>(), proto::orders::v1::OrderStatus::Refunding);
    let _ = matches!(any::<proto::orders::v1::OrderStatus>(), proto::orders::v1::OrderStatus::Refunded);
    let _: bool = proto::orders::v1::OrderStatus::is_valid(any::<i32>());
    let _: Option<proto::orders::v1::OrderStatus> = proto::orders::v1::OrderStatus::from_i32(any::<i32>());
    let _: &str = proto::orders::v1::OrderStatus::as_str_name(any::<&proto::orders::v1::OrderStatus>());
    let _: Option<proto::orders::v1::OrderStatus> = proto::orders::v1::OrderStatus::from_str_name(any::<&str>());
    has!(proto::orders::v1::SetStepsRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::orders::v1::SetStepsRequest { steps: Vec<proto::orders::v1::StepRule> });
    has!(proto::orders::v1::Shortage: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::orders::v1::Shortage { product_id: String, wanted: u64, available: i64 });
    has!(proto::orders::v1::Step: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::orders::v1::Step { from: i32, to: i32, at_ms: u64, who: String, note: String, request_id: String });
    let _: proto::orders::v1::OrderStatus = proto::orders::v1::Step::from(any::<&proto::orders::v1::Step>());
    let _: () = proto::orders::v1::Step::set_from(any::<&mut proto::orders::v1::Step>(), any::<proto::orders::v1::OrderStatus>());
    let _: proto::orders::v1::OrderStatus = proto::orders::v1::Step::to(any::<&proto::orders::v1::Step>());
    let _: () = proto::orders::v1::Step::set_to(any::<&mut proto::orders::v1::Step>(), any::<proto::orders::v1::OrderStatus>());
    has!(proto::orders::v1::StepRule: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::orders::v1::StepRule { name: String, status: i32, after: Vec<String> });
    let _: proto::orders::v1::OrderStatus = proto::orders::v1::StepRule::status(any::<&proto::orders::v1::StepRule>());
    let _: () = proto::orders::v1::StepRule::set_status(any::<&mut proto::orders::v1::StepRule>(), any::<proto::orders::v1::OrderStatus>());
    has!(proto::orders::v1::StepsResponse: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::orders::v1::StepsResponse { header: Option<proto::v1::Header>, steps: Vec<proto::orders::v1::StepRule> });
    has!(proto::orders::v1::TransitionRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::orders::v1::TransitionRequest { order_id: String, to: i32, who: String, if_version: Option<u64>, note: String, request_id: String });
    let _: proto::orders::v1::OrderStatus = proto::orders::v1::TransitionRequest::to(any::<&proto::orders::v1::TransitionRequest>());
    let _: () = proto::orders::v1::TransitionRequest::set_to(any::<&mut proto::orders::v1::TransitionRequest>(), any::<proto::orders::v1::OrderStatus>());
    let _: u64 = proto::orders::v1::TransitionRequest::if_version(any::<&proto::orders::v1::TransitionRequest>());
    has!(proto::orders::v1::TransitionResponse: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::orders::v1::TransitionResponse { header: Option<proto::v1::Header>, order: Option<proto::orders::v1::Order>, version: u64, step: Option<proto::orders::v1::Step>, repeated: bool });
    has!(proto::orders::v1::UpdateOrderRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::orders::v1::UpdateOrderRequest { order_id: String, request_id: String, who: String, note: String, if_version: Option<u64>, to: Option<String>, refund: Option<String>, fields: String });
    let _: u64 = proto::orders::v1::UpdateOrderRequest::if_version(any::<&proto::orders::v1::UpdateOrderRequest>());
    let _: &str = proto::orders::v1::UpdateOrderRequest::to(any::<&proto::orders::v1::UpdateOrderRequest>());
    let _: &str = proto::orders::v1::UpdateOrderRequest::refund(any::<&proto::orders::v1::UpdateOrderRequest>());
    has!(proto::orders::v1::UpdateOrderResponse: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::orders::v1::UpdateOrderResponse { header: Option<proto::v1::Header>, order: Option<proto::orders::v1::Order>, version: u64, repeated: bool, archived: bool });
    has!(proto::orders::v1::UserStatsRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::orders::v1::UserStatsRequest { user_id: String, level: Option<proto::v1::ReadLevel>, with_archived: bool });
    has!(proto::orders::v1::UserStatsResponse: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::orders::v1::UserStatsResponse { header: Option<proto::v1::Header>, user_id: String, orders: u64, spent: String, first_ms: Option<u64>, last_ms: Option<u64>, version: Option<u64>, credited: Option<String>, net: Option<String> });
    let _: u64 = proto::orders::v1::UserStatsResponse::first_ms(any::<&proto::orders::v1::UserStatsResponse>());
    let _: u64 = proto::orders::v1::UserStatsResponse::last_ms(any::<&proto::orders::v1::UserStatsResponse>());
    let _: u64 = proto::orders::v1::UserStatsResponse::version(any::<&proto::orders::v1::UserStatsResponse>());
    let _: &str = proto::orders::v1::UserStatsResponse::credited(any::<&proto::orders::v1::UserStatsResponse>());
    let _: &str = proto::orders::v1::UserStatsResponse::net(any::<&proto::orders::v1::UserStatsResponse>());
}

async fn trivet_wire_proto_orders_v1_orders_client() {
    let _: Result<proto::orders::v1::orders_client::OrdersClient::<tonic::transport::Channel>, tonic::transport::Error> = proto::orders::v1::orders_client::OrdersClient::<tonic::transport::Channel>::connect(any::<String>()).await;
    let _: proto::orders::v1::orders_client::OrdersClient::<tonic::transport::Channel> = proto::orders::v1::orders_client::OrdersClient::<tonic::transport::Channel>::new(any::<tonic::transport::Channel>());
    let _: proto::orders::v1::orders_client::OrdersClient::<tonic::transport::Channel> = proto::orders::v1::orders_client::OrdersClient::<tonic::transport::Channel>::send_compressed(any::<proto::orders::v1::orders_client::OrdersClient::<tonic::transport::Channel>>(), any::<tonic::codec::CompressionEncoding>());
    let _: proto::orders::v1::orders_client::OrdersClient::<tonic::transport::Channel> = proto::orders::v1::orders_client::OrdersClient::<tonic::transport::Channel>::accept_compressed(any::<proto::orders::v1::orders_client::OrdersClient::<tonic::transport::Channel>>(), any::<tonic::codec::CompressionEncoding>());
    let _: proto::orders::v1::orders_client::OrdersClient::<tonic::transport::Channel> = proto::orders::v1::orders_client::OrdersClient::<tonic::transport::Channel>::max_decoding_message_size(any::<proto::orders::v1::orders_client::OrdersClient::<tonic::transport::Channel>>(), any::<usize>());
    let _: proto::orders::v1::orders_client::OrdersClient::<tonic::transport::Channel> = proto::orders::v1::orders_client::OrdersClient::<tonic::transport::Channel>::max_encoding_message_size(any::<proto::orders::v1::orders_client::OrdersClient::<tonic::transport::Channel>>(), any::<usize>());
    let _: Result<tonic::Response<proto::orders::v1::CreateOrderResponse>, tonic::Status> = proto::orders::v1::orders_client::OrdersClient::<tonic::transport::Channel>::create_order(any::<&mut proto::orders::v1::orders_client::OrdersClient::<tonic::transport::Channel>>(), any::<proto::orders::v1::CreateOrderRequest>()).await;
    let _: Result<tonic::Response<proto::orders::v1::CheckoutResponse>, tonic::Status> = proto::orders::v1::orders_client::OrdersClient::<tonic::transport::Channel>::checkout(any::<&mut proto::orders::v1::orders_client::OrdersClient::<tonic::transport::Channel>>(), any::<proto::orders::v1::CheckoutRequest>()).await;
    let _: Result<tonic::Response<proto::orders::v1::TransitionResponse>, tonic::Status> = proto::orders::v1::orders_client::OrdersClient::<tonic::transport::Channel>::transition(any::<&mut proto::orders::v1::orders_client::OrdersClient::<tonic::transport::Channel>>(), any::<proto::orders::v1::TransitionRequest>()).await;
    let _: Result<tonic::Response<proto::orders::v1::UpdateOrderResponse>, tonic::Status> = proto::orders::v1::orders_client::OrdersClient::<tonic::transport::Channel>::update_order(any::<&mut proto::orders::v1::orders_client::OrdersClient::<tonic::transport::Channel>>(), any::<proto::orders::v1::UpdateOrderRequest>()).await;
    let _: Result<tonic::Response<proto::orders::v1::StepsResponse>, tonic::Status> = proto::orders::v1::orders_client::OrdersClient::<tonic::transport::Channel>::get_steps(any::<&mut proto::orders::v1::orders_client::OrdersClient::<tonic::transport::Channel>>(), any::<proto::orders::v1::GetStepsRequest>()).await;
    let _: Result<tonic::Response<proto::orders::v1::StepsResponse>, tonic::Status> = proto::orders::v1::orders_client::OrdersClient::<tonic::transport::Channel>::set_steps(any::<&mut proto::orders::v1::orders_client::OrdersClient::<tonic::transport::Channel>>(), any::<proto::orders::v1::SetStepsRequest>()).await;
    let _: Result<tonic::Response<proto::orders::v1::GetOrderResponse>, tonic::Status> = proto::orders::v1::orders_client::OrdersClient::<tonic::transport::Channel>::get_order(any::<&mut proto::orders::v1::orders_client::OrdersClient::<tonic::transport::Channel>>(), any::<proto::orders::v1::GetOrderRequest>()).await;
    let _: Result<tonic::Response<proto::orders::v1::ListUserOrdersResponse>, tonic::Status> = proto::orders::v1::orders_client::OrdersClient::<tonic::transport::Channel>::list_user_orders(any::<&mut proto::orders::v1::orders_client::OrdersClient::<tonic::transport::Channel>>(), any::<proto::orders::v1::ListUserOrdersRequest>()).await;
    let _: Result<tonic::Response<proto::orders::v1::UserStatsResponse>, tonic::Status> = proto::orders::v1::orders_client::OrdersClient::<tonic::transport::Channel>::user_stats(any::<&mut proto::orders::v1::orders_client::OrdersClient::<tonic::transport::Channel>>(), any::<proto::orders::v1::UserStatsRequest>()).await;
    let _: Result<tonic::Response<proto::orders::v1::ArchiveResponse>, tonic::Status> = proto::orders::v1::orders_client::OrdersClient::<tonic::transport::Channel>::archive(any::<&mut proto::orders::v1::orders_client::OrdersClient::<tonic::transport::Channel>>(), any::<proto::orders::v1::ArchiveRequest>()).await;
    let _: Result<tonic::Response<proto::orders::v1::GetProductResponse>, tonic::Status> = proto::orders::v1::orders_client::OrdersClient::<tonic::transport::Channel>::get_product(any::<&mut proto::orders::v1::orders_client::OrdersClient::<tonic::transport::Channel>>(), any::<proto::orders::v1::GetProductRequest>()).await;
}

async fn trivet_wire_proto_queue_v1() {
    has!(proto::queue::v1::AckRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::queue::v1::AckRequest { queue: String, key: String, token: u64 });
    has!(proto::queue::v1::AcquireRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::queue::v1::AcquireRequest { name: String, holder: String, lease_ms: u64, wait_ms: u64 });
    has!(proto::queue::v1::AcquireResponse: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::queue::v1::AcquireResponse { granted: bool, lease: Option<proto::queue::v1::Lease> });
    has!(proto::queue::v1::CountRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::queue::v1::CountRequest { queue: String, limit: u64 });
    has!(proto::queue::v1::CountResponse: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::queue::v1::CountResponse { ready: u64, leased: u64, delayed: u64, dead: u64, oldest_ms: u64, partial: bool });
    has!(proto::queue::v1::FailRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::queue::v1::FailRequest { queue: String, key: String, token: u64, error: String, retry_after_ms: Option<u64> });
    let _: u64 = proto::queue::v1::FailRequest::retry_after_ms(any::<&proto::queue::v1::FailRequest>());
    has!(proto::queue::v1::Job: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::queue::v1::Job { key: String, body: bytes::Bytes, state: i32, due_ms: u64, attempts: u32, attempts_max: u32, error: String, token: u64, priority: u32 });
    let _: proto::queue::v1::JobState = proto::queue::v1::Job::state(any::<&proto::queue::v1::Job>());
    let _: () = proto::queue::v1::Job::set_state(any::<&mut proto::queue::v1::Job>(), any::<proto::queue::v1::JobState>());
    has!(proto::queue::v1::JobRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::queue::v1::JobRequest { queue: String, key: String });
    has!(proto::queue::v1::JobState: Clone + Eq + Ord + PartialEq + PartialOrd + Default + std::fmt::Debug + std::hash::Hash + Copy + Send + Sync);
    let _ = matches!(any::<proto::queue::v1::JobState>(), proto::queue::v1::JobState::Unspecified);
    let _ = matches!(any::<proto::queue::v1::JobState>(), proto::queue::v1::JobState::Waiting);
    let _ = matches!(any::<proto::queue::v1::JobState>(), proto::queue::v1::JobState::Leased);
    let _ = matches!(any::<proto::queue::v1::JobState>(), proto::queue::v1::JobState::Dead);
    let _ = matches!(any::<proto::queue::v1::JobState>(), proto::queue::v1::JobState::Done);
    let _ = matches!(any::<proto::queue::v1::JobState>(), proto::queue::v1::JobState::Cancelled);
    let _: bool = proto::queue::v1::JobState::is_valid(any::<i32>());
    let _: Option<proto::queue::v1::JobState> = proto::queue::v1::JobState::from_i32(any::<i32>());
    let _: &str = proto::queue::v1::JobState::as_str_name(any::<&proto::queue::v1::JobState>());
    let _: Option<proto::queue::v1::JobState> = proto::queue::v1::JobState::from_str_name(any::<&str>());
    has!(proto::queue::v1::Lease: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::queue::v1::Lease { name: String, holder: String, token: u64, expires_ms: u64 });
    has!(proto::queue::v1::ListDeadRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::queue::v1::ListDeadRequest { queue: String, after: Option<String>, limit: u32 });
    let _: &str = proto::queue::v1::ListDeadRequest::after(any::<&proto::queue::v1::ListDeadRequest>());
    has!(proto::queue::v1::ListDeadResponse: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::queue::v1::ListDeadResponse { jobs: Vec<proto::queue::v1::Job>, next: Option<String> });
    let _: &str = proto::queue::v1::ListDeadResponse::next(any::<&proto::queue::v1::ListDeadResponse>());
    has!(proto::queue::v1::ListRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::queue::v1::ListRequest { after: Option<String>, limit: u32, count_limit: u64 });
    let _: &str = proto::queue::v1::ListRequest::after(any::<&proto::queue::v1::ListRequest>());
    has!(proto::queue::v1::ListResponse: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::queue::v1::ListResponse { queues: Vec<proto::queue::v1::QueueInfo>, next: Option<String> });
    let _: &str = proto::queue::v1::ListResponse::next(any::<&proto::queue::v1::ListResponse>());
    has!(proto::queue::v1::PutInTransactionRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::queue::v1::PutInTransactionRequest { transaction: Option<proto::v1::TransactRequest>, jobs: Vec<proto::queue::v1::PutRequest> });
    has!(proto::queue::v1::PutRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::queue::v1::PutRequest { queue: String, key: String, body: bytes::Bytes, delay_ms: u64, attempts_max: u32, priority: u32 });
    has!(proto::queue::v1::PutResponse: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::queue::v1::PutResponse { created: bool });
    has!(proto::queue::v1::QueueInfo: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::queue::v1::QueueInfo { name: String, counts: Option<proto::queue::v1::CountResponse>, error: String });
    has!(proto::queue::v1::ReceiveRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::queue::v1::ReceiveRequest { queue: String, lease_ms: u64, credit: u32 });
    has!(proto::queue::v1::ReceiveResponse: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::queue::v1::ReceiveResponse { jobs: Vec<proto::queue::v1::Job>, queue_missing: bool });
    has!(proto::queue::v1::ReleaseRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::queue::v1::ReleaseRequest { name: String, token: u64 });
    has!(proto::queue::v1::ReleaseResponse: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::queue::v1::ReleaseResponse { released: bool });
    has!(proto::queue::v1::RenewLeaseRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::queue::v1::RenewLeaseRequest { name: String, token: u64, lease_ms: u64 });
    has!(proto::queue::v1::RenewRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::queue::v1::RenewRequest { queue: String, key: String, token: u64, lease_ms: u64 });
    has!(proto::queue::v1::RescheduleRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::queue::v1::RescheduleRequest { queue: String, key: String, priority: Option<u32>, due: Option<proto::queue::v1::reschedule_request::Due> });
    let _: u32 = proto::queue::v1::RescheduleRequest::priority(any::<&proto::queue::v1::RescheduleRequest>());
    has!(proto::queue::v1::TakeRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::queue::v1::TakeRequest { queue: String, limit: u32, lease_ms: u64, wait_ms: u64, existing: bool });
    has!(proto::queue::v1::TakeResponse: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::queue::v1::TakeResponse { jobs: Vec<proto::queue::v1::Job> });
}

async fn trivet_wire_proto_queue_v1_leases_client() {
    let _: Result<proto::queue::v1::leases_client::LeasesClient::<tonic::transport::Channel>, tonic::transport::Error> = proto::queue::v1::leases_client::LeasesClient::<tonic::transport::Channel>::connect(any::<String>()).await;
    let _: proto::queue::v1::leases_client::LeasesClient::<tonic::transport::Channel> = proto::queue::v1::leases_client::LeasesClient::<tonic::transport::Channel>::new(any::<tonic::transport::Channel>());
    let _: proto::queue::v1::leases_client::LeasesClient::<tonic::transport::Channel> = proto::queue::v1::leases_client::LeasesClient::<tonic::transport::Channel>::send_compressed(any::<proto::queue::v1::leases_client::LeasesClient::<tonic::transport::Channel>>(), any::<tonic::codec::CompressionEncoding>());
    let _: proto::queue::v1::leases_client::LeasesClient::<tonic::transport::Channel> = proto::queue::v1::leases_client::LeasesClient::<tonic::transport::Channel>::accept_compressed(any::<proto::queue::v1::leases_client::LeasesClient::<tonic::transport::Channel>>(), any::<tonic::codec::CompressionEncoding>());
    let _: proto::queue::v1::leases_client::LeasesClient::<tonic::transport::Channel> = proto::queue::v1::leases_client::LeasesClient::<tonic::transport::Channel>::max_decoding_message_size(any::<proto::queue::v1::leases_client::LeasesClient::<tonic::transport::Channel>>(), any::<usize>());
    let _: proto::queue::v1::leases_client::LeasesClient::<tonic::transport::Channel> = proto::queue::v1::leases_client::LeasesClient::<tonic::transport::Channel>::max_encoding_message_size(any::<proto::queue::v1::leases_client::LeasesClient::<tonic::transport::Channel>>(), any::<usize>());
    let _: Result<tonic::Response<proto::queue::v1::AcquireResponse>, tonic::Status> = proto::queue::v1::leases_client::LeasesClient::<tonic::transport::Channel>::acquire(any::<&mut proto::queue::v1::leases_client::LeasesClient::<tonic::transport::Channel>>(), any::<proto::queue::v1::AcquireRequest>()).await;
    let _: Result<tonic::Response<proto::queue::v1::Lease>, tonic::Status> = proto::queue::v1::leases_client::LeasesClient::<tonic::transport::Channel>::renew(any::<&mut proto::queue::v1::leases_client::LeasesClient::<tonic::transport::Channel>>(), any::<proto::queue::v1::RenewLeaseRequest>()).await;
    let _: Result<tonic::Response<proto::queue::v1::ReleaseResponse>, tonic::Status> = proto::queue::v1::leases_client::LeasesClient::<tonic::transport::Channel>::release(any::<&mut proto::queue::v1::leases_client::LeasesClient::<tonic::transport::Channel>>(), any::<proto::queue::v1::ReleaseRequest>()).await;
}

async fn trivet_wire_proto_queue_v1_queue_client() {
    let _: Result<proto::queue::v1::queue_client::QueueClient::<tonic::transport::Channel>, tonic::transport::Error> = proto::queue::v1::queue_client::QueueClient::<tonic::transport::Channel>::connect(any::<String>()).await;
    let _: proto::queue::v1::queue_client::QueueClient::<tonic::transport::Channel> = proto::queue::v1::queue_client::QueueClient::<tonic::transport::Channel>::new(any::<tonic::transport::Channel>());
    let _: proto::queue::v1::queue_client::QueueClient::<tonic::transport::Channel> = proto::queue::v1::queue_client::QueueClient::<tonic::transport::Channel>::send_compressed(any::<proto::queue::v1::queue_client::QueueClient::<tonic::transport::Channel>>(), any::<tonic::codec::CompressionEncoding>());
    let _: proto::queue::v1::queue_client::QueueClient::<tonic::transport::Channel> = proto::queue::v1::queue_client::QueueClient::<tonic::transport::Channel>::accept_compressed(any::<proto::queue::v1::queue_client::QueueClient::<tonic::transport::Channel>>(), any::<tonic::codec::CompressionEncoding>());
    let _: proto::queue::v1::queue_client::QueueClient::<tonic::transport::Channel> = proto::queue::v1::queue_client::QueueClient::<tonic::transport::Channel>::max_decoding_message_size(any::<proto::queue::v1::queue_client::QueueClient::<tonic::transport::Channel>>(), any::<usize>());
    let _: proto::queue::v1::queue_client::QueueClient::<tonic::transport::Channel> = proto::queue::v1::queue_client::QueueClient::<tonic::transport::Channel>::max_encoding_message_size(any::<proto::queue::v1::queue_client::QueueClient::<tonic::transport::Channel>>(), any::<usize>());
    let _: Result<tonic::Response<proto::queue::v1::PutResponse>, tonic::Status> = proto::queue::v1::queue_client::QueueClient::<tonic::transport::Channel>::put(any::<&mut proto::queue::v1::queue_client::QueueClient::<tonic::transport::Channel>>(), any::<proto::queue::v1::PutRequest>()).await;
    let _: Result<tonic::Response<proto::queue::v1::Job>, tonic::Status> = proto::queue::v1::queue_client::QueueClient::<tonic::transport::Channel>::replace(any::<&mut proto::queue::v1::queue_client::QueueClient::<tonic::transport::Channel>>(), any::<proto::queue::v1::PutRequest>()).await;
    let _: Result<tonic::Response<proto::v1::WriteResponse>, tonic::Status> = proto::queue::v1::queue_client::QueueClient::<tonic::transport::Channel>::put_in_transaction(any::<&mut proto::queue::v1::queue_client::QueueClient::<tonic::transport::Channel>>(), any::<proto::queue::v1::PutInTransactionRequest>()).await;
    let _: Result<tonic::Response<proto::queue::v1::TakeResponse>, tonic::Status> = proto::queue::v1::queue_client::QueueClient::<tonic::transport::Channel>::take(any::<&mut proto::queue::v1::queue_client::QueueClient::<tonic::transport::Channel>>(), any::<proto::queue::v1::TakeRequest>()).await;
    let _: Result<tonic::Response<proto::queue::v1::Job>, tonic::Status> = proto::queue::v1::queue_client::QueueClient::<tonic::transport::Channel>::ack(any::<&mut proto::queue::v1::queue_client::QueueClient::<tonic::transport::Channel>>(), any::<proto::queue::v1::AckRequest>()).await;
    let _: Result<tonic::Response<proto::queue::v1::Job>, tonic::Status> = proto::queue::v1::queue_client::QueueClient::<tonic::transport::Channel>::fail(any::<&mut proto::queue::v1::queue_client::QueueClient::<tonic::transport::Channel>>(), any::<proto::queue::v1::FailRequest>()).await;
    let _: Result<tonic::Response<proto::queue::v1::Job>, tonic::Status> = proto::queue::v1::queue_client::QueueClient::<tonic::transport::Channel>::renew(any::<&mut proto::queue::v1::queue_client::QueueClient::<tonic::transport::Channel>>(), any::<proto::queue::v1::RenewRequest>()).await;
    let _: Result<tonic::Response<proto::queue::v1::Job>, tonic::Status> = proto::queue::v1::queue_client::QueueClient::<tonic::transport::Channel>::get(any::<&mut proto::queue::v1::queue_client::QueueClient::<tonic::transport::Channel>>(), any::<proto::queue::v1::JobRequest>()).await;
    let _: Result<tonic::Response<proto::queue::v1::Job>, tonic::Status> = proto::queue::v1::queue_client::QueueClient::<tonic::transport::Channel>::cancel(any::<&mut proto::queue::v1::queue_client::QueueClient::<tonic::transport::Channel>>(), any::<proto::queue::v1::JobRequest>()).await;
    let _: Result<tonic::Response<proto::queue::v1::Job>, tonic::Status> = proto::queue::v1::queue_client::QueueClient::<tonic::transport::Channel>::revive(any::<&mut proto::queue::v1::queue_client::QueueClient::<tonic::transport::Channel>>(), any::<proto::queue::v1::JobRequest>()).await;
    let _: Result<tonic::Response<proto::queue::v1::Job>, tonic::Status> = proto::queue::v1::queue_client::QueueClient::<tonic::transport::Channel>::reschedule(any::<&mut proto::queue::v1::queue_client::QueueClient::<tonic::transport::Channel>>(), any::<proto::queue::v1::RescheduleRequest>()).await;
    let _: Result<tonic::Response<proto::queue::v1::CountResponse>, tonic::Status> = proto::queue::v1::queue_client::QueueClient::<tonic::transport::Channel>::count(any::<&mut proto::queue::v1::queue_client::QueueClient::<tonic::transport::Channel>>(), any::<proto::queue::v1::CountRequest>()).await;
    let _: Result<tonic::Response<proto::queue::v1::ListResponse>, tonic::Status> = proto::queue::v1::queue_client::QueueClient::<tonic::transport::Channel>::list(any::<&mut proto::queue::v1::queue_client::QueueClient::<tonic::transport::Channel>>(), any::<proto::queue::v1::ListRequest>()).await;
    let _: Result<tonic::Response<proto::queue::v1::ListDeadResponse>, tonic::Status> = proto::queue::v1::queue_client::QueueClient::<tonic::transport::Channel>::list_dead(any::<&mut proto::queue::v1::queue_client::QueueClient::<tonic::transport::Channel>>(), any::<proto::queue::v1::ListDeadRequest>()).await;
}

async fn trivet_wire_proto_queue_v1_reschedule_request() {
    has!(proto::queue::v1::reschedule_request::Due: Clone + Eq + PartialEq + std::fmt::Debug + std::hash::Hash + Copy + Send + Sync);
    if let proto::queue::v1::reschedule_request::Due::DelayMs(_0) = any::<proto::queue::v1::reschedule_request::Due>() { let _: u64 = _0; }
    if let proto::queue::v1::reschedule_request::Due::DueMs(_0) = any::<proto::queue::v1::reschedule_request::Due>() { let _: u64 = _0; }
}

async fn trivet_wire_proto_v1() {
    has!(proto::v1::AccessChange: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::AccessChange { change: Option<wire::access::AccessChange> });
    let _ = proto::v1::AccessChange { change: any(), ..Default::default() };
    has!(proto::v1::AccessExport: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::AccessExport { roles: Vec<wire::access::RoleInfo>, users: Vec<proto::v1::StoredUser>, tokens: Vec<proto::v1::StoredToken>, audited: Vec<String> });
    has!(proto::v1::Add: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::Add { delta: i64, min: Option<i64>, max: Option<i64>, ttl_ms: Option<u64> });
    let _: i64 = proto::v1::Add::min(any::<&proto::v1::Add>());
    let _: i64 = proto::v1::Add::max(any::<&proto::v1::Add>());
    let _: u64 = proto::v1::Add::ttl_ms(any::<&proto::v1::Add>());
    has!(proto::v1::AlterTableRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::AlterTableRequest { name: String, new_name: Option<String>, replication: u32, history_ms: Option<u64>, dry_run: bool, read_replicas: Option<u32>, read_replica_zone: Option<String>, default_ttl_ms: Option<u64> });
    let _ = proto::v1::AlterTableRequest { name: any(), new_name: any(), replication: any(), history_ms: any(), dry_run: any(), read_replicas: any(), read_replica_zone: any(), default_ttl_ms: any(), ..Default::default() };
    let _: &str = proto::v1::AlterTableRequest::new_name(any::<&proto::v1::AlterTableRequest>());
    let _: u64 = proto::v1::AlterTableRequest::history_ms(any::<&proto::v1::AlterTableRequest>());
    let _: u32 = proto::v1::AlterTableRequest::read_replicas(any::<&proto::v1::AlterTableRequest>());
    let _: &str = proto::v1::AlterTableRequest::read_replica_zone(any::<&proto::v1::AlterTableRequest>());
    let _: u64 = proto::v1::AlterTableRequest::default_ttl_ms(any::<&proto::v1::AlterTableRequest>());
    has!(proto::v1::Answer: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::Answer { id: u64, answer: Option<proto::v1::answer::Answer> });
    has!(proto::v1::ApplyRulesRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::ApplyRulesRequest { definitions: String, switches: Vec<proto::v1::RuleSwitch>, drop: Vec<String>, dry_run: bool });
    let _ = proto::v1::ApplyRulesRequest { definitions: any(), switches: any(), drop: any(), dry_run: any(), ..Default::default() };
    has!(proto::v1::ApplyRulesResponse: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::ApplyRulesResponse { rules: Option<proto::v1::RuleSet>, forecasts: Vec<proto::v1::RuleForecast>, preview: Option<proto::v1::RuleSet> });
    has!(proto::v1::ApproveRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::ApproveRequest { id: String });
    has!(proto::v1::BalanceRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    has!(proto::v1::BalanceResponse: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::BalanceResponse { paused: bool, settled: bool, moving: Vec<u64>, steps: Vec<String>, stuck: Vec<String>, nodes: Vec<proto::v1::NodeShare> });
    has!(proto::v1::BatchGetRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::BatchGetRequest { table: String, keys: Vec<bytes::Bytes>, level: Option<proto::v1::ReadLevel>, partial: bool });
    has!(proto::v1::BatchGetResponse: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::BatchGetResponse { answers: Vec<proto::v1::GetResponse> });
    has!(proto::v1::Call: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::Call { id: u64, deadline_ms: u32, forwarded: bool, table_id: u32, rank: u32, user: String, traceparent: String, seen: u64, beyond_cut: bool, caller_address: String, call: Option<proto::v1::call::Call> });
    has!(proto::v1::CallWait: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::CallWait { name: String, took_us: u64 });
    has!(proto::v1::CallersRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    has!(proto::v1::CapacityLoss: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::CapacityLoss { node: Option<u64>, zone: Option<String>, survives: Option<bool>, quorum: bool, processor: Option<bool>, disk: Option<bool>, peak_node: Option<u64>, peak_share: Option<f64>, failover_cores: Option<f64>, copy_bytes: Option<u64>, reasons: Vec<String> });
    let _: u64 = proto::v1::CapacityLoss::node(any::<&proto::v1::CapacityLoss>());
    let _: &str = proto::v1::CapacityLoss::zone(any::<&proto::v1::CapacityLoss>());
    let _: bool = proto::v1::CapacityLoss::survives(any::<&proto::v1::CapacityLoss>());
    let _: bool = proto::v1::CapacityLoss::processor(any::<&proto::v1::CapacityLoss>());
    let _: bool = proto::v1::CapacityLoss::disk(any::<&proto::v1::CapacityLoss>());
    let _: u64 = proto::v1::CapacityLoss::peak_node(any::<&proto::v1::CapacityLoss>());
    let _: f64 = proto::v1::CapacityLoss::peak_share(any::<&proto::v1::CapacityLoss>());
    let _: f64 = proto::v1::CapacityLoss::failover_cores(any::<&proto::v1::CapacityLoss>());
    let _: u64 = proto::v1::CapacityLoss::copy_bytes(any::<&proto::v1::CapacityLoss>());
    has!(proto::v1::CapacityNode: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::CapacityNode { node: u64, zone: String, state: String, cores_used: Option<f64>, cores_available: Option<f64>, disk_left_bytes: Option<u64>, disk_fills: Option<bool>, disk_full_in_seconds: Option<u64> });
    let _: f64 = proto::v1::CapacityNode::cores_used(any::<&proto::v1::CapacityNode>());
    let _: f64 = proto::v1::CapacityNode::cores_available(any::<&proto::v1::CapacityNode>());
    let _: u64 = proto::v1::CapacityNode::disk_left_bytes(any::<&proto::v1::CapacityNode>());
    let _: bool = proto::v1::CapacityNode::disk_fills(any::<&proto::v1::CapacityNode>());
    let _: u64 = proto::v1::CapacityNode::disk_full_in_seconds(any::<&proto::v1::CapacityNode>());
    has!(proto::v1::CapacityRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    has!(proto::v1::CapacityResponse: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::CapacityResponse { survives: Option<bool>, nodes: Vec<proto::v1::CapacityNode>, losses: Vec<proto::v1::CapacityLoss>, nodes_serving: u32, nodes_needed: Option<u32>, needed_for: Option<String>, nodes_recommended: Option<u32>, notes: Vec<String> });
    let _: bool = proto::v1::CapacityResponse::survives(any::<&proto::v1::CapacityResponse>());
    let _: u32 = proto::v1::CapacityResponse::nodes_needed(any::<&proto::v1::CapacityResponse>());
    let _: &str = proto::v1::CapacityResponse::needed_for(any::<&proto::v1::CapacityResponse>());
    let _: u32 = proto::v1::CapacityResponse::nodes_recommended(any::<&proto::v1::CapacityResponse>());
    has!(proto::v1::CatalogObject: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::CatalogObject { kind: i32, name: String, id: u64, definition: String, shards: u32, paused: bool, replaced: String, replaced_paused: bool, edition: Option<u32> });
    let _: proto::v1::ObjectKind = proto::v1::CatalogObject::kind(any::<&proto::v1::CatalogObject>());
    let _: () = proto::v1::CatalogObject::set_kind(any::<&mut proto::v1::CatalogObject>(), any::<proto::v1::ObjectKind>());
    let _: u32 = proto::v1::CatalogObject::edition(any::<&proto::v1::CatalogObject>());
    has!(proto::v1::Change: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::Change { key: bytes::Bytes, version: u64, value: Option<bytes::Bytes>, expires_ms: Option<u64>, previous: Option<proto::v1::Versioned> });
    let _: &[u8] = proto::v1::Change::value(any::<&proto::v1::Change>());
    let _: u64 = proto::v1::Change::expires_ms(any::<&proto::v1::Change>());
    has!(proto::v1::ChangeKind: Clone + Eq + Ord + PartialEq + PartialOrd + Default + std::fmt::Debug + std::hash::Hash + Copy + Send + Sync);
    let _ = matches!(any::<proto::v1::ChangeKind>(), proto::v1::ChangeKind::Unspecified);
    let _ = matches!(any::<proto::v1::ChangeKind>(), proto::v1::ChangeKind::Put);
    let _ = matches!(any::<proto::v1::ChangeKind>(), proto::v1::ChangeKind::Delete);
    let _: bool = proto::v1::ChangeKind::is_valid(any::<i32>());
    let _: Option<proto::v1::ChangeKind> = proto::v1::ChangeKind::from_i32(any::<i32>());
    let _: &str = proto::v1::ChangeKind::as_str_name(any::<&proto::v1::ChangeKind>());
    let _: Option<proto::v1::ChangeKind> = proto::v1::ChangeKind::from_str_name(any::<&str>());
    has!(proto::v1::ChangeLinkRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::ChangeLinkRequest { name: String, action: i32 });
    let _ = proto::v1::ChangeLinkRequest { name: any(), action: any(), ..Default::default() };
    let _: proto::v1::LinkAction = proto::v1::ChangeLinkRequest::action(any::<&proto::v1::ChangeLinkRequest>());
    let _: () = proto::v1::ChangeLinkRequest::set_action(any::<&mut proto::v1::ChangeLinkRequest>(), any::<proto::v1::LinkAction>());
    has!(proto::v1::ChangeLinkResponse: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    has!(proto::v1::ChangeMirrorRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::ChangeMirrorRequest { link: u64, change: String });
    let _: proto::v1::ChangeMirrorRequest = proto::v1::ChangeMirrorRequest::new(any::<types::LinkId>(), any::<&types::MirrorChange>());
    let _: types::Result<types::MirrorChange> = proto::v1::ChangeMirrorRequest::decoded(any::<&proto::v1::ChangeMirrorRequest>());
    has!(proto::v1::ChangeMirrorResponse: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::ChangeMirrorResponse { row: Option<String> });
    let _: proto::v1::ChangeMirrorResponse = proto::v1::ChangeMirrorResponse::new(any::<Option<types::MirrorRow>>());
    let _: types::Result<Option<types::MirrorRow>> = proto::v1::ChangeMirrorResponse::decoded(any::<&proto::v1::ChangeMirrorResponse>());
    let _: &str = proto::v1::ChangeMirrorResponse::row(any::<&proto::v1::ChangeMirrorResponse>());
    has!(proto::v1::ChangeSettingsRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::ChangeSettingsRequest { set: Vec<proto::v1::SettingValue>, reset: Vec<String>, dry_run: bool });
    let _ = proto::v1::ChangeSettingsRequest { set: any(), reset: any(), dry_run: any(), ..Default::default() };
    has!(proto::v1::ChangeZonesRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::ChangeZonesRequest { for_ms: Option<u64>, drill: Option<u64>, dry_run: bool, change: Option<proto::v1::change_zones_request::Change> });
    let _: u64 = proto::v1::ChangeZonesRequest::for_ms(any::<&proto::v1::ChangeZonesRequest>());
    let _: u64 = proto::v1::ChangeZonesRequest::drill(any::<&proto::v1::ChangeZonesRequest>());
    has!(proto::v1::ChangesRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::ChangesRequest { table: String, cursor: bytes::Bytes, after: Option<u64>, with_previous: bool, only: i32, limit: u64, wait_ms: u32, until: Option<u64>, bounds: Option<proto::v1::changes_request::Bounds> });
    let _: u64 = proto::v1::ChangesRequest::after(any::<&proto::v1::ChangesRequest>());
    let _: proto::v1::ChangeKind = proto::v1::ChangesRequest::only(any::<&proto::v1::ChangesRequest>());
    let _: () = proto::v1::ChangesRequest::set_only(any::<&mut proto::v1::ChangesRequest>(), any::<proto::v1::ChangeKind>());
    let _: u64 = proto::v1::ChangesRequest::until(any::<&proto::v1::ChangesRequest>());
    has!(proto::v1::ChangesResponse: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::ChangesResponse { header: Option<proto::v1::Header>, changes: Vec<proto::v1::Change>, cursor: bytes::Bytes, complete_until: u64 });
    has!(proto::v1::CheckRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::CheckRequest { action: String, user: String, address: String, key: String, cost: u32, dry_run: bool });
    has!(proto::v1::CheckResponse: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::CheckResponse { allowed: bool, remaining: Option<u32>, retry_after_ms: Option<u64>, rule: String, limit: String, known: bool });
    let _: u32 = proto::v1::CheckResponse::remaining(any::<&proto::v1::CheckResponse>());
    let _: u64 = proto::v1::CheckResponse::retry_after_ms(any::<&proto::v1::CheckResponse>());
    has!(proto::v1::ChecksumRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::ChecksumRequest { shard: u64 });
    has!(proto::v1::ChecksumResponse: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::ChecksumResponse { shard: u64, equal: bool, replicas: Vec<proto::v1::ReplicaChecksum> });
    has!(proto::v1::ClaimRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::ClaimRequest { table: String, link: u64, token: u64, start: bytes::Bytes });
    has!(proto::v1::ClaimResponse: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::ClaimResponse { header: Option<proto::v1::Header>, ranges: Vec<proto::v1::FedRange>, key_bytes_max: u64, value_bytes_max: u64 });
    has!(proto::v1::CompareAndSwapRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::CompareAndSwapRequest { table: String, key: bytes::Bytes, new_value: Option<bytes::Bytes>, request: Option<proto::v1::RequestId>, ttl_ms: Option<u64>, expected: Option<proto::v1::compare_and_swap_request::Expected> });
    let _: &[u8] = proto::v1::CompareAndSwapRequest::new_value(any::<&proto::v1::CompareAndSwapRequest>());
    let _: u64 = proto::v1::CompareAndSwapRequest::ttl_ms(any::<&proto::v1::CompareAndSwapRequest>());
    has!(proto::v1::Condition: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::Condition { key: bytes::Bytes, test: Option<proto::v1::condition::Test> });
    has!(proto::v1::ConnectionKind: Clone + Eq + Ord + PartialEq + PartialOrd + Default + std::fmt::Debug + std::hash::Hash + Copy + Send + Sync);
    let _ = matches!(any::<proto::v1::ConnectionKind>(), proto::v1::ConnectionKind::Unspecified);
    let _ = matches!(any::<proto::v1::ConnectionKind>(), proto::v1::ConnectionKind::Webhook);
    let _ = matches!(any::<proto::v1::ConnectionKind>(), proto::v1::ConnectionKind::Files);
    let _ = matches!(any::<proto::v1::ConnectionKind>(), proto::v1::ConnectionKind::S3);
    let _ = matches!(any::<proto::v1::ConnectionKind>(), proto::v1::ConnectionKind::Mysql);
    let _ = matches!(any::<proto::v1::ConnectionKind>(), proto::v1::ConnectionKind::Postgres);
    let _ = matches!(any::<proto::v1::ConnectionKind>(), proto::v1::ConnectionKind::Kafka);
    let _: bool = proto::v1::ConnectionKind::is_valid(any::<i32>());
    let _: Option<proto::v1::ConnectionKind> = proto::v1::ConnectionKind::from_i32(any::<i32>());
    let _: &str = proto::v1::ConnectionKind::as_str_name(any::<&proto::v1::ConnectionKind>());
    let _: Option<proto::v1::ConnectionKind> = proto::v1::ConnectionKind::from_str_name(any::<&str>());
    has!(proto::v1::CreateLinkRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::CreateLinkRequest { name: String, definition: String, dry_run: Option<proto::v1::EarlierChanges>, alter: bool });
    let _ = proto::v1::CreateLinkRequest { name: any(), definition: any(), dry_run: any(), alter: any(), ..Default::default() };
    let _: proto::v1::CreateLinkRequest = proto::v1::CreateLinkRequest::of(any::<&str>(), any::<&types::Link>());
    let _: proto::v1::CreateLinkRequest = proto::v1::CreateLinkRequest::altering(any::<&str>(), any::<&types::Link>());
    let _: types::Result<types::Link> = proto::v1::CreateLinkRequest::link(any::<&proto::v1::CreateLinkRequest>());
    has!(proto::v1::CreateLinkResponse: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::CreateLinkResponse { created: bool });
    has!(proto::v1::CreateTableRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::CreateTableRequest { name: String, partitioning: i32, shards: u32, split_points: Vec<bytes::Bytes>, group_delimiter: Option<String>, replication: u32, history_ms: Option<u64>, dry_run: bool, read_replicas: u32, read_replica_zone: Option<String>, default_ttl_ms: Option<u64> });
    let _ = proto::v1::CreateTableRequest { name: any(), partitioning: any(), shards: any(), split_points: any(), group_delimiter: any(), replication: any(), history_ms: any(), dry_run: any(), read_replicas: any(), read_replica_zone: any(), default_ttl_ms: any(), ..Default::default() };
    let _: proto::v1::Partitioning = proto::v1::CreateTableRequest::partitioning(any::<&proto::v1::CreateTableRequest>());
    let _: () = proto::v1::CreateTableRequest::set_partitioning(any::<&mut proto::v1::CreateTableRequest>(), any::<proto::v1::Partitioning>());
    let _: &str = proto::v1::CreateTableRequest::group_delimiter(any::<&proto::v1::CreateTableRequest>());
    let _: u64 = proto::v1::CreateTableRequest::history_ms(any::<&proto::v1::CreateTableRequest>());
    let _: &str = proto::v1::CreateTableRequest::read_replica_zone(any::<&proto::v1::CreateTableRequest>());
    let _: u64 = proto::v1::CreateTableRequest::default_ttl_ms(any::<&proto::v1::CreateTableRequest>());
    has!(proto::v1::CreateViewRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::CreateViewRequest { definition: String, replication: u32, history_ms: Option<u64>, dry_run: bool, replace: bool });
    let _ = proto::v1::CreateViewRequest { definition: any(), replication: any(), history_ms: any(), dry_run: any(), replace: any(), ..Default::default() };
    let _: u64 = proto::v1::CreateViewRequest::history_ms(any::<&proto::v1::CreateViewRequest>());
    has!(proto::v1::DecommissionRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::DecommissionRequest { node: u64, dry_run: bool });
    has!(proto::v1::DecommissionResponse: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    has!(proto::v1::DeleteRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::DeleteRequest { table: String, key: bytes::Bytes, request: Option<proto::v1::RequestId> });
    has!(proto::v1::DescribeShardRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::DescribeShardRequest { shard: u64 });
    has!(proto::v1::DescribeTableRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::DescribeTableRequest { name: String });
    has!(proto::v1::DescribeViewRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::DescribeViewRequest { name: String, compare_with: String });
    has!(proto::v1::DropTableRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::DropTableRequest { name: String, dry_run: bool, accept_loss: bool });
    let _ = proto::v1::DropTableRequest { name: any(), dry_run: any(), accept_loss: any(), ..Default::default() };
    has!(proto::v1::DropTableResponse: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::DropTableResponse { id: u32 });
    has!(proto::v1::EarlierChanges: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::EarlierChanges { dropped: Vec<String>, created: Vec<proto::v1::EarlierLink>, prepares_table: bool });
    let _ = proto::v1::EarlierChanges { dropped: any(), created: any(), prepares_table: any(), ..Default::default() };
    has!(proto::v1::EarlierLink: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::EarlierLink { name: String, definition: String });
    let _ = proto::v1::EarlierLink { name: any(), definition: any(), ..Default::default() };
    has!(proto::v1::Evacuation: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::Evacuation { site: Option<proto::v1::Site>, since_ms: u64, until_ms: Option<u64>, drill: Option<u64> });
    let _: u64 = proto::v1::Evacuation::until_ms(any::<&proto::v1::Evacuation>());
    let _: u64 = proto::v1::Evacuation::drill(any::<&proto::v1::Evacuation>());
    has!(proto::v1::ExpectedObject: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::ExpectedObject { kind: i32, name: String, id: u64, before: String, after: String });
    let _ = proto::v1::ExpectedObject { kind: any(), name: any(), id: any(), before: any(), after: any(), ..Default::default() };
    let _: proto::v1::ObjectKind = proto::v1::ExpectedObject::kind(any::<&proto::v1::ExpectedObject>());
    let _: () = proto::v1::ExpectedObject::set_kind(any::<&mut proto::v1::ExpectedObject>(), any::<proto::v1::ObjectKind>());
    has!(proto::v1::Expire: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::Expire { ttl_ms: Option<u64> });
    let _: u64 = proto::v1::Expire::ttl_ms(any::<&proto::v1::Expire>());
    has!(proto::v1::ExportAccessRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    has!(proto::v1::Failure: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::Failure { code: i32, reason: String, message: String, leader: Option<u64>, retry_after_ms: Option<u64> });
    let _: u64 = proto::v1::Failure::leader(any::<&proto::v1::Failure>());
    let _: u64 = proto::v1::Failure::retry_after_ms(any::<&proto::v1::Failure>());
    has!(proto::v1::FedRange: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::FedRange { start: bytes::Bytes, end: bytes::Bytes, position: bytes::Bytes });
    has!(proto::v1::FedRow: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::FedRow { key: bytes::Bytes, value: Option<bytes::Bytes>, expires_ms: Option<u64> });
    let _: &[u8] = proto::v1::FedRow::value(any::<&proto::v1::FedRow>());
    let _: u64 = proto::v1::FedRow::expires_ms(any::<&proto::v1::FedRow>());
    has!(proto::v1::FeedRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::FeedRequest { table: String, link: u64, token: u64, start: bytes::Bytes, end: bytes::Bytes, from_position: bytes::Bytes, to_position: bytes::Bytes, mark: Option<u64>, seen: Option<u64>, rows: Vec<proto::v1::FedRow>, cut: Option<u64> });
    let _: u64 = proto::v1::FeedRequest::mark(any::<&proto::v1::FeedRequest>());
    let _: u64 = proto::v1::FeedRequest::seen(any::<&proto::v1::FeedRequest>());
    let _: u64 = proto::v1::FeedRequest::cut(any::<&proto::v1::FeedRequest>());
    has!(proto::v1::FeedResponse: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::FeedResponse { header: Option<proto::v1::Header>, applied: bool, version: u64, skipped: u32, needs_cuts: bool });
    has!(proto::v1::FieldChange: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::FieldChange { path: String, edit: Option<proto::v1::field_change::Edit> });
    has!(proto::v1::FieldTest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::FieldTest { path: String, test: Option<proto::v1::field_test::Test> });
    has!(proto::v1::FilteredLookupRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::FilteredLookupRequest { lookup: Option<proto::v1::LookupRequest>, filter: Vec<proto::v1::FieldTest> });
    has!(proto::v1::FilteredScanRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::FilteredScanRequest { scan: Option<proto::v1::ScanRequest>, filter: Vec<proto::v1::FieldTest> });
    has!(proto::v1::GetMirrorRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::GetMirrorRequest { intended: Option<String> });
    let _: proto::v1::GetMirrorRequest = proto::v1::GetMirrorRequest::new(any::<Option<&types::MirrorChange>>());
    let _: types::Result<Option<types::MirrorChange>> = proto::v1::GetMirrorRequest::decoded(any::<&proto::v1::GetMirrorRequest>());
    let _: &str = proto::v1::GetMirrorRequest::intended(any::<&proto::v1::GetMirrorRequest>());
    has!(proto::v1::GetMirrorResponse: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::GetMirrorResponse { role: String, term: u64, state: String, lag_ms: Option<u64>, report: Option<String> });
    let _: proto::v1::GetMirrorResponse = proto::v1::GetMirrorResponse::new(any::<Option<types::MirrorReport>>());
    let _: types::Result<Option<types::MirrorReport>> = proto::v1::GetMirrorResponse::decoded(any::<&proto::v1::GetMirrorResponse>());
    let _: u64 = proto::v1::GetMirrorResponse::lag_ms(any::<&proto::v1::GetMirrorResponse>());
    let _: &str = proto::v1::GetMirrorResponse::report(any::<&proto::v1::GetMirrorResponse>());
    has!(proto::v1::GetMirrorSchemaRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::GetMirrorSchemaRequest { known: Option<u64>, survey: bool });
    let _: u64 = proto::v1::GetMirrorSchemaRequest::known(any::<&proto::v1::GetMirrorSchemaRequest>());
    has!(proto::v1::GetMirrorSchemaResponse: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::GetMirrorSchemaResponse { schema: String });
    let _: proto::v1::GetMirrorSchemaResponse = proto::v1::GetMirrorSchemaResponse::new(any::<&types::MirrorSchema>());
    let _: types::Result<types::MirrorSchema> = proto::v1::GetMirrorSchemaResponse::decoded(any::<&proto::v1::GetMirrorSchemaResponse>());
    has!(proto::v1::GetRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::GetRequest { table: String, key: bytes::Bytes, level: Option<proto::v1::ReadLevel>, unless_version: Option<u64> });
    let _: u64 = proto::v1::GetRequest::unless_version(any::<&proto::v1::GetRequest>());
    has!(proto::v1::GetResponse: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::GetResponse { header: Option<proto::v1::Header>, found: Option<proto::v1::Versioned>, unchanged: bool });
    let _: () = proto::v1::GetResponse::omit_known_value(any::<&mut proto::v1::GetResponse>(), any::<Option<u64>>());
    has!(proto::v1::Header: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::Header { cluster: u64, node: u64, shard: u64, epoch: u64, role: i32, as_of: u64, age_us: Option<u64>, degraded: bool, source_age_us: Option<u64> });
    let _: proto::v1::Role = proto::v1::Header::role(any::<&proto::v1::Header>());
    let _: () = proto::v1::Header::set_role(any::<&mut proto::v1::Header>(), any::<proto::v1::Role>());
    let _: u64 = proto::v1::Header::age_us(any::<&proto::v1::Header>());
    let _: u64 = proto::v1::Header::source_age_us(any::<&proto::v1::Header>());
    has!(proto::v1::HistoryRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::HistoryRequest { table: String, key: bytes::Bytes, limit: u64, before: Option<u64>, partial: bool });
    let _: u64 = proto::v1::HistoryRequest::before(any::<&proto::v1::HistoryRequest>());
    has!(proto::v1::HoldHistoryRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::HoldHistoryRequest { place: String, tables: Vec<String>, from: u64, lasts_ms: u64, awaits_next: bool });
    has!(proto::v1::HoldHistoryResponse: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    has!(proto::v1::ImportAccessRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::ImportAccessRequest { entry: Option<admin::AccessEntry> });
    has!(proto::v1::ImportAccessResponse: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    has!(proto::v1::IncrementAtLeastRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::IncrementAtLeastRequest { table: String, key: bytes::Bytes, delta: i64, min: i64, request: Option<proto::v1::RequestId> });
    has!(proto::v1::IncrementRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::IncrementRequest { table: String, key: bytes::Bytes, delta: i64, request: Option<proto::v1::RequestId> });
    has!(proto::v1::Integer: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::Integer { value: Option<i64> });
    let _: i64 = proto::v1::Integer::value(any::<&proto::v1::Integer>());
    has!(proto::v1::LackingField: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::LackingField { table: String, field: String, nearest: String });
    has!(proto::v1::LimitsRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    has!(proto::v1::LimitsResponse: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::LimitsResponse { key_bytes_max: u64, value_bytes_max: u64, batch_operations_max: u64, batch_bytes_max: u64 });
    has!(proto::v1::LinkAction: Clone + Eq + Ord + PartialEq + PartialOrd + Default + std::fmt::Debug + std::hash::Hash + Copy + Send + Sync);
    let _ = matches!(any::<proto::v1::LinkAction>(), proto::v1::LinkAction::Unspecified);
    let _ = matches!(any::<proto::v1::LinkAction>(), proto::v1::LinkAction::Pause);
    let _ = matches!(any::<proto::v1::LinkAction>(), proto::v1::LinkAction::Resume);
    let _ = matches!(any::<proto::v1::LinkAction>(), proto::v1::LinkAction::Sweep);
    let _ = matches!(any::<proto::v1::LinkAction>(), proto::v1::LinkAction::Retry);
    let _ = matches!(any::<proto::v1::LinkAction>(), proto::v1::LinkAction::Drop);
    let _ = matches!(any::<proto::v1::LinkAction>(), proto::v1::LinkAction::Verify);
    let _ = matches!(any::<proto::v1::LinkAction>(), proto::v1::LinkAction::Dismiss);
    let _: bool = proto::v1::LinkAction::is_valid(any::<i32>());
    let _: Option<proto::v1::LinkAction> = proto::v1::LinkAction::from_i32(any::<i32>());
    let _: &str = proto::v1::LinkAction::as_str_name(any::<&proto::v1::LinkAction>());
    let _: Option<proto::v1::LinkAction> = proto::v1::LinkAction::from_str_name(any::<&str>());
    has!(proto::v1::LinkCause: Clone + Eq + Ord + PartialEq + PartialOrd + Default + std::fmt::Debug + std::hash::Hash + Copy + Send + Sync);
    let _ = matches!(any::<proto::v1::LinkCause>(), proto::v1::LinkCause::Unspecified);
    let _ = matches!(any::<proto::v1::LinkCause>(), proto::v1::LinkCause::Other);
    let _ = matches!(any::<proto::v1::LinkCause>(), proto::v1::LinkCause::PositionLost);
    let _ = matches!(any::<proto::v1::LinkCause>(), proto::v1::LinkCause::BadRow);
    let _ = matches!(any::<proto::v1::LinkCause>(), proto::v1::LinkCause::TooManyBadRows);
    let _ = matches!(any::<proto::v1::LinkCause>(), proto::v1::LinkCause::ClusterRefuses);
    let _ = matches!(any::<proto::v1::LinkCause>(), proto::v1::LinkCause::ClusterUnavailable);
    let _ = matches!(any::<proto::v1::LinkCause>(), proto::v1::LinkCause::WouldDeleteRows);
    let _: bool = proto::v1::LinkCause::is_valid(any::<i32>());
    let _: Option<proto::v1::LinkCause> = proto::v1::LinkCause::from_i32(any::<i32>());
    let _: &str = proto::v1::LinkCause::as_str_name(any::<&proto::v1::LinkCause>());
    let _: Option<proto::v1::LinkCause> = proto::v1::LinkCause::from_str_name(any::<&str>());
    has!(proto::v1::LinkCopy: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::LinkCopy { table: String, reason: String, rows_read: u64, rows_estimate: u64, rows_checked: u64 });
    has!(proto::v1::LinkInfo: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::LinkInfo { name: String, id: u64, definition: String, table_id: u32, created_ms: u64, paused: bool, requests: Option<proto::v1::LinkRequests>, keep_from: u64, status: Option<proto::v1::LinkStatus>, status_age_ms: u64, state: i32, lag_ms: u64, kind: i32, full_definition: String });
    let _: proto::v1::LinkState = proto::v1::LinkInfo::state(any::<&proto::v1::LinkInfo>());
    let _: () = proto::v1::LinkInfo::set_state(any::<&mut proto::v1::LinkInfo>(), any::<proto::v1::LinkState>());
    let _: proto::v1::ConnectionKind = proto::v1::LinkInfo::kind(any::<&proto::v1::LinkInfo>());
    let _: () = proto::v1::LinkInfo::set_kind(any::<&mut proto::v1::LinkInfo>(), any::<proto::v1::ConnectionKind>());
    has!(proto::v1::LinkRequests: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::LinkRequests { sweeps: u64, retries: u64, resumes: u64, verifies: u64, alterations: u64, dismissals: u64 });
    has!(proto::v1::LinkState: Clone + Eq + Ord + PartialEq + PartialOrd + Default + std::fmt::Debug + std::hash::Hash + Copy + Send + Sync);
    let _ = matches!(any::<proto::v1::LinkState>(), proto::v1::LinkState::Unspecified);
    let _ = matches!(any::<proto::v1::LinkState>(), proto::v1::LinkState::Starting);
    let _ = matches!(any::<proto::v1::LinkState>(), proto::v1::LinkState::Sweeping);
    let _ = matches!(any::<proto::v1::LinkState>(), proto::v1::LinkState::Following);
    let _ = matches!(any::<proto::v1::LinkState>(), proto::v1::LinkState::Paused);
    let _ = matches!(any::<proto::v1::LinkState>(), proto::v1::LinkState::Stopped);
    let _ = matches!(any::<proto::v1::LinkState>(), proto::v1::LinkState::NotRunning);
    let _: bool = proto::v1::LinkState::is_valid(any::<i32>());
    let _: Option<proto::v1::LinkState> = proto::v1::LinkState::from_i32(any::<i32>());
    let _: &str = proto::v1::LinkState::as_str_name(any::<&proto::v1::LinkState>());
    let _: Option<proto::v1::LinkState> = proto::v1::LinkState::from_str_name(any::<&str>());
    has!(proto::v1::LinkStatus: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::LinkStatus { state: i32, runner: String, lag_ms: u64, rows: u64, bad_rows: u64, error: Option<String>, handled: Option<proto::v1::LinkRequests>, keep_from: u64, mismatches: u64, collisions: u64, retained: Option<proto::v1::RetainedLog>, verification: Option<proto::v1::LinkVerification>, cause: i32, copies: Vec<proto::v1::LinkCopy>, warnings: Vec<String> });
    let _: proto::v1::LinkState = proto::v1::LinkStatus::state(any::<&proto::v1::LinkStatus>());
    let _: () = proto::v1::LinkStatus::set_state(any::<&mut proto::v1::LinkStatus>(), any::<proto::v1::LinkState>());
    let _: &str = proto::v1::LinkStatus::error(any::<&proto::v1::LinkStatus>());
    let _: proto::v1::LinkCause = proto::v1::LinkStatus::cause(any::<&proto::v1::LinkStatus>());
    let _: () = proto::v1::LinkStatus::set_cause(any::<&mut proto::v1::LinkStatus>(), any::<proto::v1::LinkCause>());
    has!(proto::v1::LinkVerification: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::LinkVerification { request: u64, rows: u64, missing: u64, extra: u64, different: u64, examples: Vec<String> });
    has!(proto::v1::ListAccessRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    has!(proto::v1::ListLinksRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    has!(proto::v1::ListLinksResponse: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::ListLinksResponse { links: Vec<proto::v1::LinkInfo> });
    has!(proto::v1::ListObjectsRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::ListObjectsRequest { after_kind: i32, after_name: String });
    let _: proto::v1::ObjectKind = proto::v1::ListObjectsRequest::after_kind(any::<&proto::v1::ListObjectsRequest>());
    let _: () = proto::v1::ListObjectsRequest::set_after_kind(any::<&mut proto::v1::ListObjectsRequest>(), any::<proto::v1::ObjectKind>());
    has!(proto::v1::ListObjectsResponse: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::ListObjectsResponse { objects: Vec<proto::v1::CatalogObject>, more: bool, hidden: Vec<i32>, tls: bool });
    let _: () = proto::v1::ListObjectsResponse::push_hidden(any::<&mut proto::v1::ListObjectsResponse>(), any::<proto::v1::ObjectKind>());
    has!(proto::v1::ListPlansRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::ListPlansRequest { id: String });
    has!(proto::v1::ListPlansResponse: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::ListPlansResponse { on: bool, plans: Vec<proto::v1::PlanInfo> });
    has!(proto::v1::ListRulesRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    has!(proto::v1::ListSettingsRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::ListSettingsRequest { stored_only: bool });
    has!(proto::v1::ListTablesRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::ListTablesRequest { partial: bool, after: u32 });
    has!(proto::v1::ListTablesResponse: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::ListTablesResponse { tables: Vec<proto::v1::TableInfo>, more: bool });
    has!(proto::v1::ListViewsRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::ListViewsRequest { partial: bool, after: u32 });
    has!(proto::v1::ListViewsResponse: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::ListViewsResponse { views: Vec<proto::v1::ViewInfo>, more: bool });
    has!(proto::v1::ListZonesRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    has!(proto::v1::LogoutRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    has!(proto::v1::LogoutResponse: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    has!(proto::v1::LookupRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::LookupRequest { table: String, partition: Vec<String>, conditions: Vec<proto::v1::FieldTest>, reverse: bool, limit: u64, cursor: bytes::Bytes, count_only: bool, level: Option<proto::v1::ReadLevel> });
    has!(proto::v1::LookupResponse: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::LookupResponse { header: Option<proto::v1::Header>, rows: Vec<proto::v1::ViewRow>, count: u64, cursor: Option<bytes::Bytes> });
    let _: &[u8] = proto::v1::LookupResponse::cursor(any::<&proto::v1::LookupResponse>());
    has!(proto::v1::MergeShardsRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::MergeShardsRequest { left: u64, right: u64, dry_run: bool });
    has!(proto::v1::MergeShardsResponse: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::MergeShardsResponse { shard: Option<proto::v1::ShardInfo> });
    has!(proto::v1::MoveShardRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::MoveShardRequest { shard: u64, from_node: u64, to_node: u64, dry_run: bool });
    has!(proto::v1::MoveShardResponse: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::MoveShardResponse { shard: Option<proto::v1::ShardInfo> });
    has!(proto::v1::NodeInfo: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::NodeInfo { id: u64, address: String, http_address: String, zone: String, incarnation: u64, alive: bool, version: String, standing: String, replicas: Option<u32>, leaders: Option<u32> });
    let _: u32 = proto::v1::NodeInfo::replicas(any::<&proto::v1::NodeInfo>());
    let _: u32 = proto::v1::NodeInfo::leaders(any::<&proto::v1::NodeInfo>());
    has!(proto::v1::NodeProbes: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::NodeProbes { node: u64, probes: Vec<proto::v1::ProbeResult>, calls: u64, failed_calls: u64, calls_took_us: u64 });
    has!(proto::v1::NodeShare: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::NodeShare { node: u64, standing: String, lost: bool, replicas: u64, replicas_fair: f64, leaders: u64, leaders_fair: f64, load: u64, load_fair: f64, silent_ms: Option<u64>, replaced_in_ms: Option<u64> });
    let _: u64 = proto::v1::NodeShare::silent_ms(any::<&proto::v1::NodeShare>());
    let _: u64 = proto::v1::NodeShare::replaced_in_ms(any::<&proto::v1::NodeShare>());
    has!(proto::v1::ObjectKind: Clone + Eq + Ord + PartialEq + PartialOrd + Default + std::fmt::Debug + std::hash::Hash + Copy + Send + Sync);
    let _ = matches!(any::<proto::v1::ObjectKind>(), proto::v1::ObjectKind::Unspecified);
    let _ = matches!(any::<proto::v1::ObjectKind>(), proto::v1::ObjectKind::Setting);
    let _ = matches!(any::<proto::v1::ObjectKind>(), proto::v1::ObjectKind::Table);
    let _ = matches!(any::<proto::v1::ObjectKind>(), proto::v1::ObjectKind::View);
    let _ = matches!(any::<proto::v1::ObjectKind>(), proto::v1::ObjectKind::Role);
    let _ = matches!(any::<proto::v1::ObjectKind>(), proto::v1::ObjectKind::Link);
    let _ = matches!(any::<proto::v1::ObjectKind>(), proto::v1::ObjectKind::Rule);
    let _: &str = proto::v1::ObjectKind::noun(any::<proto::v1::ObjectKind>());
    let _: bool = proto::v1::ObjectKind::is_valid(any::<i32>());
    let _: Option<proto::v1::ObjectKind> = proto::v1::ObjectKind::from_i32(any::<i32>());
    let _: &str = proto::v1::ObjectKind::as_str_name(any::<&proto::v1::ObjectKind>());
    let _: Option<proto::v1::ObjectKind> = proto::v1::ObjectKind::from_str_name(any::<&str>());
    has!(proto::v1::Observed: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::Observed { condition: u32, current: Option<proto::v1::Versioned>, operation: Option<u32> });
    let _: u32 = proto::v1::Observed::operation(any::<&proto::v1::Observed>());
    has!(proto::v1::Operation: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::Operation { key: bytes::Bytes, action: Option<proto::v1::operation::Action> });
    has!(proto::v1::Partitioning: Clone + Eq + Ord + PartialEq + PartialOrd + Default + std::fmt::Debug + std::hash::Hash + Copy + Send + Sync);
    let _ = matches!(any::<proto::v1::Partitioning>(), proto::v1::Partitioning::Unspecified);
    let _ = matches!(any::<proto::v1::Partitioning>(), proto::v1::Partitioning::Hash);
    let _ = matches!(any::<proto::v1::Partitioning>(), proto::v1::Partitioning::Range);
    let _: bool = proto::v1::Partitioning::is_valid(any::<i32>());
    let _: Option<proto::v1::Partitioning> = proto::v1::Partitioning::from_i32(any::<i32>());
    let _: &str = proto::v1::Partitioning::as_str_name(any::<&proto::v1::Partitioning>());
    let _: Option<proto::v1::Partitioning> = proto::v1::Partitioning::from_str_name(any::<&str>());
    has!(proto::v1::Patch: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::Patch { changes: Vec<proto::v1::FieldChange> });
    has!(proto::v1::PauseViewRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::PauseViewRequest { name: String, paused: bool });
    has!(proto::v1::PipelineRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::PipelineRequest { calls: Vec<proto::v1::Call> });
    has!(proto::v1::PipelineResponse: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::PipelineResponse { answers: Vec<proto::v1::Answer>, window: u32, rules: Option<proto::v1::RuleSet>, evacuated: Vec<u64> });
    has!(proto::v1::PlanInfo: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::PlanInfo { id: String, hash: String, proposer: String, approvers: Vec<String>, approvals_missing: u32, state: String, expires_ms: u64, step_count: u32, steps: Vec<proto::v1::PlanStepInfo> });
    has!(proto::v1::PlanStepInfo: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::PlanStepInfo { title: String, details: Vec<String>, used: bool });
    has!(proto::v1::ProbeRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::ProbeRequest { first_group: u64 });
    has!(proto::v1::ProbeResponse: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::ProbeResponse { nodes: Vec<proto::v1::NodeProbes>, missing: Vec<u64>, next_group: Option<u64> });
    let _: u64 = proto::v1::ProbeResponse::next_group(any::<&proto::v1::ProbeResponse>());
    has!(proto::v1::ProbeResult: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::ProbeResult { group: u64, write: bool, took_us: u64, failure: Option<String> });
    let _: &str = proto::v1::ProbeResult::failure(any::<&proto::v1::ProbeResult>());
    has!(proto::v1::Problem: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::Problem { code: String, warning: bool, node: Option<u64>, sentence: String, remedy: String });
    let _: u64 = proto::v1::Problem::node(any::<&proto::v1::Problem>());
    has!(proto::v1::ProposeRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::ProposeRequest { steps: Vec<proto::v1::ProposedStep>, check_only: bool });
    has!(proto::v1::ProposedStep: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::ProposedStep { method: String, request: bytes::Bytes });
    let _ = proto::v1::ProposedStep { method: any(), request: any(), ..Default::default() };
    has!(proto::v1::Put: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::Put { value: bytes::Bytes, ttl_ms: Option<u64> });
    let _: u64 = proto::v1::Put::ttl_ms(any::<&proto::v1::Put>());
    has!(proto::v1::PutRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::PutRequest { table: String, key: bytes::Bytes, value: bytes::Bytes, ttl_ms: Option<u64>, request: Option<proto::v1::RequestId> });
    let _: u64 = proto::v1::PutRequest::ttl_ms(any::<&proto::v1::PutRequest>());
    has!(proto::v1::ReadLevel: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::ReadLevel { any_replica: bool, or_older_ms: u64, max_source_age_ms: Option<u64>, level: Option<proto::v1::read_level::Level> });
    let _: u64 = proto::v1::ReadLevel::max_source_age_ms(any::<&proto::v1::ReadLevel>());
    has!(proto::v1::Reason: Clone + Eq + Ord + PartialEq + PartialOrd + Default + std::fmt::Debug + std::hash::Hash + Copy + Send + Sync);
    let _ = matches!(any::<proto::v1::Reason>(), proto::v1::Reason::Unspecified);
    let _ = matches!(any::<proto::v1::Reason>(), proto::v1::Reason::EmptyKey);
    let _ = matches!(any::<proto::v1::Reason>(), proto::v1::Reason::KeyTooLarge);
    let _ = matches!(any::<proto::v1::Reason>(), proto::v1::Reason::ValueTooLarge);
    let _ = matches!(any::<proto::v1::Reason>(), proto::v1::Reason::BatchTooLarge);
    let _ = matches!(any::<proto::v1::Reason>(), proto::v1::Reason::InvalidRequest);
    let _ = matches!(any::<proto::v1::Reason>(), proto::v1::Reason::CrossShard);
    let _ = matches!(any::<proto::v1::Reason>(), proto::v1::Reason::NotAnInteger);
    let _ = matches!(any::<proto::v1::Reason>(), proto::v1::Reason::UnknownTable);
    let _ = matches!(any::<proto::v1::Reason>(), proto::v1::Reason::TableExists);
    let _ = matches!(any::<proto::v1::Reason>(), proto::v1::Reason::ReadOnlyTable);
    let _ = matches!(any::<proto::v1::Reason>(), proto::v1::Reason::HistoryTrimmed);
    let _ = matches!(any::<proto::v1::Reason>(), proto::v1::Reason::RequestExpired);
    let _ = matches!(any::<proto::v1::Reason>(), proto::v1::Reason::RequestMismatch);
    let _ = matches!(any::<proto::v1::Reason>(), proto::v1::Reason::InvalidCursor);
    let _ = matches!(any::<proto::v1::Reason>(), proto::v1::Reason::CursorTrimmed);
    let _ = matches!(any::<proto::v1::Reason>(), proto::v1::Reason::TableInUse);
    let _ = matches!(any::<proto::v1::Reason>(), proto::v1::Reason::NotADocument);
    let _ = matches!(any::<proto::v1::Reason>(), proto::v1::Reason::NotLeader);
    let _ = matches!(any::<proto::v1::Reason>(), proto::v1::Reason::WrongEpoch);
    let _ = matches!(any::<proto::v1::Reason>(), proto::v1::Reason::ShardNotHere);
    let _ = matches!(any::<proto::v1::Reason>(), proto::v1::Reason::NoQuorum);
    let _ = matches!(any::<proto::v1::Reason>(), proto::v1::Reason::TooStale);
    let _ = matches!(any::<proto::v1::Reason>(), proto::v1::Reason::Overloaded);
    let _ = matches!(any::<proto::v1::Reason>(), proto::v1::Reason::NotReady);
    let _ = matches!(any::<proto::v1::Reason>(), proto::v1::Reason::DeadlineExceeded);
    let _ = matches!(any::<proto::v1::Reason>(), proto::v1::Reason::ResultUndetermined);
    let _ = matches!(any::<proto::v1::Reason>(), proto::v1::Reason::DiskFull);
    let _ = matches!(any::<proto::v1::Reason>(), proto::v1::Reason::ViewBehind);
    let _ = matches!(any::<proto::v1::Reason>(), proto::v1::Reason::RateLimited);
    let _ = matches!(any::<proto::v1::Reason>(), proto::v1::Reason::KeyLocked);
    let _ = matches!(any::<proto::v1::Reason>(), proto::v1::Reason::SourceBehind);
    let _ = matches!(any::<proto::v1::Reason>(), proto::v1::Reason::WrongCluster);
    let _ = matches!(any::<proto::v1::Reason>(), proto::v1::Reason::NodeIdTaken);
    let _ = matches!(any::<proto::v1::Reason>(), proto::v1::Reason::UnknownNode);
    let _ = matches!(any::<proto::v1::Reason>(), proto::v1::Reason::UnknownShard);
    let _ = matches!(any::<proto::v1::Reason>(), proto::v1::Reason::NotEnoughNodes);
    let _ = matches!(any::<proto::v1::Reason>(), proto::v1::Reason::Conflict);
    let _ = matches!(any::<proto::v1::Reason>(), proto::v1::Reason::RefusedByRule);
    let _ = matches!(any::<proto::v1::Reason>(), proto::v1::Reason::Unauthenticated);
    let _ = matches!(any::<proto::v1::Reason>(), proto::v1::Reason::PermissionDenied);
    let _ = matches!(any::<proto::v1::Reason>(), proto::v1::Reason::ClocksApart);
    let _ = matches!(any::<proto::v1::Reason>(), proto::v1::Reason::Corruption);
    let _ = matches!(any::<proto::v1::Reason>(), proto::v1::Reason::Internal);
    let _ = matches!(any::<proto::v1::Reason>(), proto::v1::Reason::UnknownDocument);
    let _ = matches!(any::<proto::v1::Reason>(), proto::v1::Reason::PreconditionFailed);
    let _ = matches!(any::<proto::v1::Reason>(), proto::v1::Reason::KeyTaken);
    let _ = matches!(any::<proto::v1::Reason>(), proto::v1::Reason::ApprovalRequired);
    let _: bool = proto::v1::Reason::is_valid(any::<i32>());
    let _: Option<proto::v1::Reason> = proto::v1::Reason::from_i32(any::<i32>());
    let _: &str = proto::v1::Reason::as_str_name(any::<&proto::v1::Reason>());
    let _: Option<proto::v1::Reason> = proto::v1::Reason::from_str_name(any::<&str>());
    has!(proto::v1::RenameTablesRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::RenameTablesRequest { tables: Vec<proto::v1::TableRenaming> });
    let _ = proto::v1::RenameTablesRequest { tables: any(), ..Default::default() };
    has!(proto::v1::RenameTablesResponse: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    has!(proto::v1::ReplicaChecksum: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::ReplicaChecksum { replica: u64, node: u64, applied: u64, checksum: u32, versions: u64, failure: Option<proto::v1::Failure> });
    has!(proto::v1::ReplicaInfo: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::ReplicaInfo { id: u64, node: u64, voter: bool });
    has!(proto::v1::RequestId: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::RequestId { client: u64, sequence: u64, issued_ms: u64 });
    has!(proto::v1::RetainedLog: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::RetainedLog { bytes: u64, bytes_max: u64 });
    has!(proto::v1::Role: Clone + Eq + Ord + PartialEq + PartialOrd + Default + std::fmt::Debug + std::hash::Hash + Copy + Send + Sync);
    let _ = matches!(any::<proto::v1::Role>(), proto::v1::Role::Unspecified);
    let _ = matches!(any::<proto::v1::Role>(), proto::v1::Role::Leader);
    let _ = matches!(any::<proto::v1::Role>(), proto::v1::Role::Follower);
    let _ = matches!(any::<proto::v1::Role>(), proto::v1::Role::Learner);
    let _: bool = proto::v1::Role::is_valid(any::<i32>());
    let _: Option<proto::v1::Role> = proto::v1::Role::from_i32(any::<i32>());
    let _: &str = proto::v1::Role::as_str_name(any::<&proto::v1::Role>());
    let _: Option<proto::v1::Role> = proto::v1::Role::from_str_name(any::<&str>());
    has!(proto::v1::RollbackRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::RollbackRequest { table: String, key: bytes::Bytes, to: u64, request: Option<proto::v1::RequestId> });
    has!(proto::v1::Row: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::Row { key: bytes::Bytes, version: u64, value: Option<bytes::Bytes>, expires_ms: Option<u64> });
    let _: &[u8] = proto::v1::Row::value(any::<&proto::v1::Row>());
    let _: u64 = proto::v1::Row::expires_ms(any::<&proto::v1::Row>());
    has!(proto::v1::RowDifference: Clone + Eq + Ord + PartialEq + PartialOrd + Default + std::fmt::Debug + std::hash::Hash + Copy + Send + Sync);
    let _ = matches!(any::<proto::v1::RowDifference>(), proto::v1::RowDifference::Unspecified);
    let _ = matches!(any::<proto::v1::RowDifference>(), proto::v1::RowDifference::Missing);
    let _ = matches!(any::<proto::v1::RowDifference>(), proto::v1::RowDifference::Invented);
    let _ = matches!(any::<proto::v1::RowDifference>(), proto::v1::RowDifference::Other);
    let _: bool = proto::v1::RowDifference::is_valid(any::<i32>());
    let _: Option<proto::v1::RowDifference> = proto::v1::RowDifference::from_i32(any::<i32>());
    let _: &str = proto::v1::RowDifference::as_str_name(any::<&proto::v1::RowDifference>());
    let _: Option<proto::v1::RowDifference> = proto::v1::RowDifference::from_str_name(any::<&str>());
    has!(proto::v1::RowSample: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::RowSample { key: bytes::Bytes, difference: i32 });
    let _: proto::v1::RowDifference = proto::v1::RowSample::difference(any::<&proto::v1::RowSample>());
    let _: () = proto::v1::RowSample::set_difference(any::<&mut proto::v1::RowSample>(), any::<proto::v1::RowDifference>());
    has!(proto::v1::RuleForecast: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::RuleForecast { name: String, calls: u64, refused: u64 });
    has!(proto::v1::RuleInfo: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::RuleInfo { name: String, definition: String });
    has!(proto::v1::RuleSet: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::RuleSet { revision: u64, rules: Vec<proto::v1::RuleInfo> });
    has!(proto::v1::RuleSwitch: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::RuleSwitch { name: String, on: bool, share_per_mille: Option<u32>, lasts_ms: Option<u64> });
    let _ = proto::v1::RuleSwitch { name: any(), on: any(), share_per_mille: any(), lasts_ms: any(), ..Default::default() };
    let _: u32 = proto::v1::RuleSwitch::share_per_mille(any::<&proto::v1::RuleSwitch>());
    let _: u64 = proto::v1::RuleSwitch::lasts_ms(any::<&proto::v1::RuleSwitch>());
    has!(proto::v1::RunStepRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::RunStepRequest { step: Option<proto::v1::Step>, mirror: Option<u64>, view_edition: Option<u32> });
    let _: u64 = proto::v1::RunStepRequest::mirror(any::<&proto::v1::RunStepRequest>());
    let _: u32 = proto::v1::RunStepRequest::view_edition(any::<&proto::v1::RunStepRequest>());
    has!(proto::v1::RunStepResponse: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    has!(proto::v1::ScanRange: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::ScanRange { from: Option<bytes::Bytes>, to: Option<bytes::Bytes> });
    let _: &[u8] = proto::v1::ScanRange::from(any::<&proto::v1::ScanRange>());
    let _: &[u8] = proto::v1::ScanRange::to(any::<&proto::v1::ScanRange>());
    has!(proto::v1::ScanRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::ScanRequest { table: String, reverse: bool, limit: u64, cursor: bytes::Bytes, count_only: bool, level: Option<proto::v1::ReadLevel>, bounds: Option<proto::v1::scan_request::Bounds> });
    has!(proto::v1::ScanResponse: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::ScanResponse { header: Option<proto::v1::Header>, rows: Vec<proto::v1::Row>, count: u64, cursor: Option<bytes::Bytes> });
    let _: &[u8] = proto::v1::ScanResponse::cursor(any::<&proto::v1::ScanResponse>());
    has!(proto::v1::SetApprovalsRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::SetApprovalsRequest { on: bool });
    has!(proto::v1::SetApprovalsResponse: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    has!(proto::v1::SetBalancingRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::SetBalancingRequest { paused: bool });
    has!(proto::v1::SetBalancingResponse: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    has!(proto::v1::SetStandingRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::SetStandingRequest { node: u64, standing: String, dry_run: bool });
    has!(proto::v1::SettingValue: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::SettingValue { key: String, value: String });
    let _ = proto::v1::SettingValue { key: any(), value: any(), ..Default::default() };
    has!(proto::v1::ShardInfo: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::ShardInfo { id: u64, table: u32, start: bytes::Bytes, end: bytes::Bytes, epoch: u64, replicas: Vec<proto::v1::ReplicaInfo>, leader: Option<u64>, term: Option<u64>, last_log: Option<u64>, applied: Option<u64>, settled: Option<bool>, load: Option<proto::v1::ShardLoad>, carrier: Option<u64> });
    let _: u64 = proto::v1::ShardInfo::leader(any::<&proto::v1::ShardInfo>());
    let _: u64 = proto::v1::ShardInfo::term(any::<&proto::v1::ShardInfo>());
    let _: u64 = proto::v1::ShardInfo::last_log(any::<&proto::v1::ShardInfo>());
    let _: u64 = proto::v1::ShardInfo::applied(any::<&proto::v1::ShardInfo>());
    let _: bool = proto::v1::ShardInfo::settled(any::<&proto::v1::ShardInfo>());
    let _: u64 = proto::v1::ShardInfo::carrier(any::<&proto::v1::ShardInfo>());
    has!(proto::v1::ShardLoad: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::ShardLoad { bytes: u64, requests: u64, written: u64 });
    has!(proto::v1::ShardVerification: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::ShardVerification { shard: u64, rows: u64, missing: u64, invented: u64, other: u64, repaired: u64, samples: Vec<proto::v1::RowSample>, unfit: u64, unfit_samples: Vec<proto::v1::UnfitDocument> });
    has!(proto::v1::Site: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::Site { site: Option<proto::v1::site::Site> });
    has!(proto::v1::SlowCall: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::SlowCall { time_ms: u64, node: u64, method: String, table: Option<String>, shard: Option<u64>, forwarded: bool, took_us: u64, waits: Vec<proto::v1::CallWait>, failure: Option<String>, problem: Option<String>, trace: Option<String>, caller: Option<String>, address: Option<String>, user: Option<String>, key: Option<String>, keys: u32, hidden: bool });
    let _: &str = proto::v1::SlowCall::table(any::<&proto::v1::SlowCall>());
    let _: u64 = proto::v1::SlowCall::shard(any::<&proto::v1::SlowCall>());
    let _: &str = proto::v1::SlowCall::failure(any::<&proto::v1::SlowCall>());
    let _: &str = proto::v1::SlowCall::problem(any::<&proto::v1::SlowCall>());
    let _: &str = proto::v1::SlowCall::trace(any::<&proto::v1::SlowCall>());
    let _: &str = proto::v1::SlowCall::caller(any::<&proto::v1::SlowCall>());
    let _: &str = proto::v1::SlowCall::address(any::<&proto::v1::SlowCall>());
    let _: &str = proto::v1::SlowCall::user(any::<&proto::v1::SlowCall>());
    let _: &str = proto::v1::SlowCall::key(any::<&proto::v1::SlowCall>());
    has!(proto::v1::SlowCallsRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::SlowCallsRequest { last_ms: u64, limit: u32, at_least_ms: u64, node: Option<u64>, method: Option<String>, table: Option<String>, cause: Option<String>, caller: Option<String>, user: Option<String>, key: Option<String> });
    let _: u64 = proto::v1::SlowCallsRequest::node(any::<&proto::v1::SlowCallsRequest>());
    let _: &str = proto::v1::SlowCallsRequest::method(any::<&proto::v1::SlowCallsRequest>());
    let _: &str = proto::v1::SlowCallsRequest::table(any::<&proto::v1::SlowCallsRequest>());
    let _: &str = proto::v1::SlowCallsRequest::cause(any::<&proto::v1::SlowCallsRequest>());
    let _: &str = proto::v1::SlowCallsRequest::caller(any::<&proto::v1::SlowCallsRequest>());
    let _: &str = proto::v1::SlowCallsRequest::user(any::<&proto::v1::SlowCallsRequest>());
    let _: &str = proto::v1::SlowCallsRequest::key(any::<&proto::v1::SlowCallsRequest>());
    has!(proto::v1::SlowCallsResponse: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::SlowCallsResponse { calls: Vec<proto::v1::SlowCall>, missing: Vec<u64>, groups: Vec<proto::v1::SlowGroup>, matching: Option<u32> });
    let _: u32 = proto::v1::SlowCallsResponse::matching(any::<&proto::v1::SlowCallsResponse>());
    has!(proto::v1::SlowGroup: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::SlowGroup { method: String, table: Option<String>, cause: String, count: u32, failed: u32, worst_us: u64, total_us: u64, last_ms: u64, problem: Option<String> });
    let _: &str = proto::v1::SlowGroup::table(any::<&proto::v1::SlowGroup>());
    let _: &str = proto::v1::SlowGroup::problem(any::<&proto::v1::SlowGroup>());
    has!(proto::v1::SnapshotRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::SnapshotRequest { tables: Vec<String>, beyond_cut: bool });
    has!(proto::v1::SnapshotResponse: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::SnapshotResponse { version: u64 });
    has!(proto::v1::SplitShardRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::SplitShardRequest { shard: u64, dry_run: bool, at: Option<proto::v1::split_shard_request::At> });
    has!(proto::v1::SplitShardResponse: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::SplitShardResponse { left: Option<proto::v1::ShardInfo>, right: Option<proto::v1::ShardInfo> });
    has!(proto::v1::StatusRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    has!(proto::v1::StatusResponse: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::StatusResponse { cluster: u64, node: u64, healthy: bool, problems: Vec<String>, nodes: Vec<proto::v1::NodeInfo>, tables: Vec<proto::v1::TableInfo>, system: Option<proto::v1::ShardInfo>, notes: Vec<String>, findings: Vec<proto::v1::Problem> });
    has!(proto::v1::Step: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::Step { expected: Vec<proto::v1::ExpectedObject>, request: Option<proto::v1::step::Request> });
    let _ = proto::v1::Step { expected: any(), request: any(), ..Default::default() };
    let _: Option<(&str, bytes::Bytes, )> = proto::v1::Step::call(any::<&proto::v1::Step>());
    has!(proto::v1::StoredToken: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::StoredToken { name: String, roles: Vec<String>, hash: String, created_ms: u64, expires_ms: Option<u64> });
    let _ = proto::v1::StoredToken { name: any(), roles: any(), hash: any(), created_ms: any(), expires_ms: any(), ..Default::default() };
    let _: u64 = proto::v1::StoredToken::expires_ms(any::<&proto::v1::StoredToken>());
    has!(proto::v1::StoredUser: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::StoredUser { name: String, roles: Vec<String>, password_hash: Option<String> });
    let _ = proto::v1::StoredUser { name: any(), roles: any(), password_hash: any(), ..Default::default() };
    let _: &str = proto::v1::StoredUser::password_hash(any::<&proto::v1::StoredUser>());
    has!(proto::v1::Switch: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::Switch { name: String, on: bool, share_per_mille: u32, on_for_user: bool, off_until_ms: Option<u64>, until_ms: Option<u64>, reason: String });
    let _: u64 = proto::v1::Switch::off_until_ms(any::<&proto::v1::Switch>());
    let _: u64 = proto::v1::Switch::until_ms(any::<&proto::v1::Switch>());
    has!(proto::v1::SwitchesRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::SwitchesRequest { after_revision: u64, after_time_ms: u64, wait_ms: u32, user: String });
    has!(proto::v1::SwitchesResponse: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::SwitchesResponse { revision: u64, time_ms: u64, switches: Vec<proto::v1::Switch> });
    let _: proto::v1::SwitchesResponse = proto::v1::SwitchesResponse::of(any::<&types::RuleSet>(), any::<Option<&str>>(), any::<u64>());
    has!(proto::v1::TableCondition: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::TableCondition { table: String, condition: Option<proto::v1::Condition> });
    has!(proto::v1::TableInfo: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::TableInfo { id: u32, name: String, partitioning: i32, group_delimiter: Option<String>, replication: u32, history_ms: u64, shards: Vec<proto::v1::ShardInfo>, read_replicas: u32, read_replica_zone: Option<String>, view: bool, desired_replication: Option<u32>, default_ttl_ms: Option<u64> });
    let _: proto::v1::Partitioning = proto::v1::TableInfo::partitioning(any::<&proto::v1::TableInfo>());
    let _: () = proto::v1::TableInfo::set_partitioning(any::<&mut proto::v1::TableInfo>(), any::<proto::v1::Partitioning>());
    let _: &str = proto::v1::TableInfo::group_delimiter(any::<&proto::v1::TableInfo>());
    let _: &str = proto::v1::TableInfo::read_replica_zone(any::<&proto::v1::TableInfo>());
    let _: u32 = proto::v1::TableInfo::desired_replication(any::<&proto::v1::TableInfo>());
    let _: u64 = proto::v1::TableInfo::default_ttl_ms(any::<&proto::v1::TableInfo>());
    has!(proto::v1::TableLoad: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::TableLoad { id: u32, name: String, rows: Option<u64>, bytes: Option<u64>, reads_per_second: f64, writes_per_second: f64 });
    let _: u64 = proto::v1::TableLoad::rows(any::<&proto::v1::TableLoad>());
    let _: u64 = proto::v1::TableLoad::bytes(any::<&proto::v1::TableLoad>());
    has!(proto::v1::TableLoadsRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    has!(proto::v1::TableLoadsResponse: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::TableLoadsResponse { tables: Vec<proto::v1::TableLoad>, missing: Vec<u64> });
    has!(proto::v1::TableOperation: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::TableOperation { table: String, operation: Option<proto::v1::Operation> });
    has!(proto::v1::TableRenaming: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::TableRenaming { name: String, id: u32, new_name: String, restart_history: bool });
    let _ = proto::v1::TableRenaming { name: any(), id: any(), new_name: any(), restart_history: any(), ..Default::default() };
    has!(proto::v1::TopologyRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    has!(proto::v1::TopologyResponse: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::TopologyResponse { cluster: u64, revision: u64, nodes: Vec<proto::v1::NodeInfo>, tables: Vec<proto::v1::TableInfo>, rules: Option<proto::v1::RuleSet>, level: u32 });
    has!(proto::v1::TransactRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::TransactRequest { request: Option<proto::v1::RequestId>, conditions: Vec<proto::v1::TableCondition>, operations: Vec<proto::v1::TableOperation> });
    has!(proto::v1::TransferLeaderRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::TransferLeaderRequest { shard: u64, to_node: u64 });
    has!(proto::v1::TransferLeaderResponse: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    has!(proto::v1::TruncateTableRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::TruncateTableRequest { name: String, dry_run: bool });
    has!(proto::v1::UnfitDocument: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::UnfitDocument { table: String, key: bytes::Bytes, why: String });
    has!(proto::v1::UnfitDocuments: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::UnfitDocuments { table: String, why: String, documents: u64, key: bytes::Bytes });
    has!(proto::v1::UpgradeRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::UpgradeRequest { dry_run: bool });
    has!(proto::v1::UpgradeResponse: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::UpgradeResponse { level: u32, newest: u32, nodes: u32 });
    has!(proto::v1::VerifyViewRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::VerifyViewRequest { name: String, shard: Option<u64>, repair: bool });
    let _: u64 = proto::v1::VerifyViewRequest::shard(any::<&proto::v1::VerifyViewRequest>());
    has!(proto::v1::VerifyViewResponse: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::VerifyViewResponse { rows: u64, missing: u64, invented: u64, other: u64, repaired: u64, samples: Vec<proto::v1::RowSample>, unfit: u64, unfit_samples: Vec<proto::v1::UnfitDocument>, shards: Vec<proto::v1::ShardVerification> });
    has!(proto::v1::Versioned: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::Versioned { version: u64, value: bytes::Bytes, expires_ms: Option<u64> });
    let _: u64 = proto::v1::Versioned::expires_ms(any::<&proto::v1::Versioned>());
    has!(proto::v1::ViewDocuments: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::ViewDocuments { documents: u64, complete: bool, belonging: u64, unfit: Vec<proto::v1::UnfitDocuments>, unfit_until_rebuilt: u64, lacking: Vec<proto::v1::LackingField>, left_out: Vec<String>, changed_by_rebuild: u64, remarks: Vec<String> });
    has!(proto::v1::ViewInfo: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::ViewInfo { table: Option<proto::v1::TableInfo>, definition: String, sources: Vec<String>, state: i32, lags_known: bool, lags: Vec<proto::v1::ViewLag>, documents: Option<proto::v1::ViewDocuments>, warnings: Vec<String>, difference: Option<String> });
    let _: proto::v1::ViewState = proto::v1::ViewInfo::state(any::<&proto::v1::ViewInfo>());
    let _: () = proto::v1::ViewInfo::set_state(any::<&mut proto::v1::ViewInfo>(), any::<proto::v1::ViewState>());
    let _: &str = proto::v1::ViewInfo::difference(any::<&proto::v1::ViewInfo>());
    has!(proto::v1::ViewLag: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::ViewLag { table: String, building: bool, stopped_at: Vec<proto::v1::UnfitDocument> });
    has!(proto::v1::ViewRow: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::ViewRow { order_by: bytes::Bytes, source: u32, source_key: bytes::Bytes, element: Option<u32>, value: bytes::Bytes, version: u64, key: bytes::Bytes });
    let _: u32 = proto::v1::ViewRow::element(any::<&proto::v1::ViewRow>());
    has!(proto::v1::ViewState: Clone + Eq + Ord + PartialEq + PartialOrd + Default + std::fmt::Debug + std::hash::Hash + Copy + Send + Sync);
    let _ = matches!(any::<proto::v1::ViewState>(), proto::v1::ViewState::Unspecified);
    let _ = matches!(any::<proto::v1::ViewState>(), proto::v1::ViewState::Building);
    let _ = matches!(any::<proto::v1::ViewState>(), proto::v1::ViewState::Ready);
    let _ = matches!(any::<proto::v1::ViewState>(), proto::v1::ViewState::Rebuilding);
    let _ = matches!(any::<proto::v1::ViewState>(), proto::v1::ViewState::Paused);
    let _: bool = proto::v1::ViewState::is_valid(any::<i32>());
    let _: Option<proto::v1::ViewState> = proto::v1::ViewState::from_i32(any::<i32>());
    let _: &str = proto::v1::ViewState::as_str_name(any::<&proto::v1::ViewState>());
    let _: Option<proto::v1::ViewState> = proto::v1::ViewState::from_str_name(any::<&str>());
    has!(proto::v1::WhoAmIRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    has!(proto::v1::WithdrawRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::WithdrawRequest { id: String });
    has!(proto::v1::WithdrawResponse: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    has!(proto::v1::WriteRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::WriteRequest { table: String, request: Option<proto::v1::RequestId>, conditions: Vec<proto::v1::Condition>, operations: Vec<proto::v1::Operation> });
    has!(proto::v1::WriteResponse: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::WriteResponse { header: Option<proto::v1::Header>, applied: bool, version: u64, integers: Vec<proto::v1::Integer>, observed: Option<proto::v1::Observed> });
    has!(proto::v1::ZoneNode: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::ZoneNode { id: u64, zone: String, alive: bool, evacuated: bool, draining: bool, replicas: u32, leaders: u32, misplaced: u32 });
    has!(proto::v1::ZoneReport: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::ZoneReport { nodes: Vec<proto::v1::ZoneNode>, evacuations: Vec<proto::v1::Evacuation>, preferred: Option<String>, now_ms: u64, changed: bool, at_risk: Vec<u64>, electing: u32 });
    let _: &str = proto::v1::ZoneReport::preferred(any::<&proto::v1::ZoneReport>());
}

async fn trivet_wire_proto_v1_answer() {
    has!(proto::v1::answer::Answer: Clone + PartialEq + std::fmt::Debug + Send + Sync);
    if let proto::v1::answer::Answer::Get(_0) = any::<proto::v1::answer::Answer>() { let _: proto::v1::GetResponse = _0; }
    if let proto::v1::answer::Answer::Write(_0) = any::<proto::v1::answer::Answer>() { let _: proto::v1::WriteResponse = _0; }
    if let proto::v1::answer::Answer::ScanPage(_0) = any::<proto::v1::answer::Answer>() { let _: proto::v1::ScanResponse = _0; }
    if let proto::v1::answer::Answer::BatchGet(_0) = any::<proto::v1::answer::Answer>() { let _: proto::v1::BatchGetResponse = _0; }
    if let proto::v1::answer::Answer::Failure(_0) = any::<proto::v1::answer::Answer>() { let _: proto::v1::Failure = _0; }
    if let proto::v1::answer::Answer::Changes(_0) = any::<proto::v1::answer::Answer>() { let _: proto::v1::ChangesResponse = _0; }
    if let proto::v1::answer::Answer::Lookup(_0) = any::<proto::v1::answer::Answer>() { let _: proto::v1::LookupResponse = _0; }
    if let proto::v1::answer::Answer::Claim(_0) = any::<proto::v1::answer::Answer>() { let _: proto::v1::ClaimResponse = _0; }
    if let proto::v1::answer::Answer::Feed(_0) = any::<proto::v1::answer::Answer>() { let _: proto::v1::FeedResponse = _0; }
}

async fn trivet_wire_proto_v1_apply_client() {
    let _: Result<proto::v1::apply_client::ApplyClient::<tonic::transport::Channel>, tonic::transport::Error> = proto::v1::apply_client::ApplyClient::<tonic::transport::Channel>::connect(any::<String>()).await;
    let _: proto::v1::apply_client::ApplyClient::<tonic::transport::Channel> = proto::v1::apply_client::ApplyClient::<tonic::transport::Channel>::new(any::<tonic::transport::Channel>());
    let _: proto::v1::apply_client::ApplyClient::<tonic::transport::Channel> = proto::v1::apply_client::ApplyClient::<tonic::transport::Channel>::send_compressed(any::<proto::v1::apply_client::ApplyClient::<tonic::transport::Channel>>(), any::<tonic::codec::CompressionEncoding>());
    let _: proto::v1::apply_client::ApplyClient::<tonic::transport::Channel> = proto::v1::apply_client::ApplyClient::<tonic::transport::Channel>::accept_compressed(any::<proto::v1::apply_client::ApplyClient::<tonic::transport::Channel>>(), any::<tonic::codec::CompressionEncoding>());
    let _: proto::v1::apply_client::ApplyClient::<tonic::transport::Channel> = proto::v1::apply_client::ApplyClient::<tonic::transport::Channel>::max_decoding_message_size(any::<proto::v1::apply_client::ApplyClient::<tonic::transport::Channel>>(), any::<usize>());
    let _: proto::v1::apply_client::ApplyClient::<tonic::transport::Channel> = proto::v1::apply_client::ApplyClient::<tonic::transport::Channel>::max_encoding_message_size(any::<proto::v1::apply_client::ApplyClient::<tonic::transport::Channel>>(), any::<usize>());
    let _: Result<tonic::Response<proto::v1::ListObjectsResponse>, tonic::Status> = proto::v1::apply_client::ApplyClient::<tonic::transport::Channel>::list_objects(any::<&mut proto::v1::apply_client::ApplyClient::<tonic::transport::Channel>>(), any::<proto::v1::ListObjectsRequest>()).await;
    let _: Result<tonic::Response<proto::v1::RunStepResponse>, tonic::Status> = proto::v1::apply_client::ApplyClient::<tonic::transport::Channel>::run_step(any::<&mut proto::v1::apply_client::ApplyClient::<tonic::transport::Channel>>(), any::<proto::v1::RunStepRequest>()).await;
}

async fn trivet_wire_proto_v1_approval_client() {
    let _: Result<proto::v1::approval_client::ApprovalClient::<tonic::transport::Channel>, tonic::transport::Error> = proto::v1::approval_client::ApprovalClient::<tonic::transport::Channel>::connect(any::<String>()).await;
    let _: proto::v1::approval_client::ApprovalClient::<tonic::transport::Channel> = proto::v1::approval_client::ApprovalClient::<tonic::transport::Channel>::new(any::<tonic::transport::Channel>());
    let _: proto::v1::approval_client::ApprovalClient::<tonic::transport::Channel> = proto::v1::approval_client::ApprovalClient::<tonic::transport::Channel>::send_compressed(any::<proto::v1::approval_client::ApprovalClient::<tonic::transport::Channel>>(), any::<tonic::codec::CompressionEncoding>());
    let _: proto::v1::approval_client::ApprovalClient::<tonic::transport::Channel> = proto::v1::approval_client::ApprovalClient::<tonic::transport::Channel>::accept_compressed(any::<proto::v1::approval_client::ApprovalClient::<tonic::transport::Channel>>(), any::<tonic::codec::CompressionEncoding>());
    let _: proto::v1::approval_client::ApprovalClient::<tonic::transport::Channel> = proto::v1::approval_client::ApprovalClient::<tonic::transport::Channel>::max_decoding_message_size(any::<proto::v1::approval_client::ApprovalClient::<tonic::transport::Channel>>(), any::<usize>());
    let _: proto::v1::approval_client::ApprovalClient::<tonic::transport::Channel> = proto::v1::approval_client::ApprovalClient::<tonic::transport::Channel>::max_encoding_message_size(any::<proto::v1::approval_client::ApprovalClient::<tonic::transport::Channel>>(), any::<usize>());
    let _: Result<tonic::Response<proto::v1::SetApprovalsResponse>, tonic::Status> = proto::v1::approval_client::ApprovalClient::<tonic::transport::Channel>::set_approvals(any::<&mut proto::v1::approval_client::ApprovalClient::<tonic::transport::Channel>>(), any::<proto::v1::SetApprovalsRequest>()).await;
    let _: Result<tonic::Response<proto::v1::PlanInfo>, tonic::Status> = proto::v1::approval_client::ApprovalClient::<tonic::transport::Channel>::propose(any::<&mut proto::v1::approval_client::ApprovalClient::<tonic::transport::Channel>>(), any::<proto::v1::ProposeRequest>()).await;
    let _: Result<tonic::Response<proto::v1::ListPlansResponse>, tonic::Status> = proto::v1::approval_client::ApprovalClient::<tonic::transport::Channel>::list_plans(any::<&mut proto::v1::approval_client::ApprovalClient::<tonic::transport::Channel>>(), any::<proto::v1::ListPlansRequest>()).await;
    let _: Result<tonic::Response<proto::v1::PlanInfo>, tonic::Status> = proto::v1::approval_client::ApprovalClient::<tonic::transport::Channel>::approve(any::<&mut proto::v1::approval_client::ApprovalClient::<tonic::transport::Channel>>(), any::<proto::v1::ApproveRequest>()).await;
    let _: Result<tonic::Response<proto::v1::WithdrawResponse>, tonic::Status> = proto::v1::approval_client::ApprovalClient::<tonic::transport::Channel>::withdraw(any::<&mut proto::v1::approval_client::ApprovalClient::<tonic::transport::Channel>>(), any::<proto::v1::WithdrawRequest>()).await;
}

async fn trivet_wire_proto_v1_auth_client() {
    let _: Result<proto::v1::auth_client::AuthClient::<tonic::transport::Channel>, tonic::transport::Error> = proto::v1::auth_client::AuthClient::<tonic::transport::Channel>::connect(any::<String>()).await;
    let _: proto::v1::auth_client::AuthClient::<tonic::transport::Channel> = proto::v1::auth_client::AuthClient::<tonic::transport::Channel>::new(any::<tonic::transport::Channel>());
    let _: proto::v1::auth_client::AuthClient::<tonic::transport::Channel> = proto::v1::auth_client::AuthClient::<tonic::transport::Channel>::send_compressed(any::<proto::v1::auth_client::AuthClient::<tonic::transport::Channel>>(), any::<tonic::codec::CompressionEncoding>());
    let _: proto::v1::auth_client::AuthClient::<tonic::transport::Channel> = proto::v1::auth_client::AuthClient::<tonic::transport::Channel>::accept_compressed(any::<proto::v1::auth_client::AuthClient::<tonic::transport::Channel>>(), any::<tonic::codec::CompressionEncoding>());
    let _: proto::v1::auth_client::AuthClient::<tonic::transport::Channel> = proto::v1::auth_client::AuthClient::<tonic::transport::Channel>::max_decoding_message_size(any::<proto::v1::auth_client::AuthClient::<tonic::transport::Channel>>(), any::<usize>());
    let _: proto::v1::auth_client::AuthClient::<tonic::transport::Channel> = proto::v1::auth_client::AuthClient::<tonic::transport::Channel>::max_encoding_message_size(any::<proto::v1::auth_client::AuthClient::<tonic::transport::Channel>>(), any::<usize>());
    let _: Result<tonic::Response<wire::access::IssuedToken>, tonic::Status> = proto::v1::auth_client::AuthClient::<tonic::transport::Channel>::login(any::<&mut proto::v1::auth_client::AuthClient::<tonic::transport::Channel>>(), any::<wire::access::LoginRequest>()).await;
    let _: Result<tonic::Response<proto::v1::LogoutResponse>, tonic::Status> = proto::v1::auth_client::AuthClient::<tonic::transport::Channel>::logout(any::<&mut proto::v1::auth_client::AuthClient::<tonic::transport::Channel>>(), any::<proto::v1::LogoutRequest>()).await;
    let _: Result<tonic::Response<wire::access::WhoAmIResponse>, tonic::Status> = proto::v1::auth_client::AuthClient::<tonic::transport::Channel>::who_am_i(any::<&mut proto::v1::auth_client::AuthClient::<tonic::transport::Channel>>(), any::<proto::v1::WhoAmIRequest>()).await;
    let _: Result<tonic::Response<wire::access::AccessList>, tonic::Status> = proto::v1::auth_client::AuthClient::<tonic::transport::Channel>::list(any::<&mut proto::v1::auth_client::AuthClient::<tonic::transport::Channel>>(), any::<proto::v1::ListAccessRequest>()).await;
    let _: Result<tonic::Response<wire::access::IssuedToken>, tonic::Status> = proto::v1::auth_client::AuthClient::<tonic::transport::Channel>::change(any::<&mut proto::v1::auth_client::AuthClient::<tonic::transport::Channel>>(), any::<proto::v1::AccessChange>()).await;
    let _: Result<tonic::Response<wire::access::CallersResponse>, tonic::Status> = proto::v1::auth_client::AuthClient::<tonic::transport::Channel>::callers(any::<&mut proto::v1::auth_client::AuthClient::<tonic::transport::Channel>>(), any::<proto::v1::CallersRequest>()).await;
}

async fn trivet_wire_proto_v1_backup_client() {
    let _: Result<proto::v1::backup_client::BackupClient::<tonic::transport::Channel>, tonic::transport::Error> = proto::v1::backup_client::BackupClient::<tonic::transport::Channel>::connect(any::<String>()).await;
    let _: proto::v1::backup_client::BackupClient::<tonic::transport::Channel> = proto::v1::backup_client::BackupClient::<tonic::transport::Channel>::new(any::<tonic::transport::Channel>());
    let _: proto::v1::backup_client::BackupClient::<tonic::transport::Channel> = proto::v1::backup_client::BackupClient::<tonic::transport::Channel>::send_compressed(any::<proto::v1::backup_client::BackupClient::<tonic::transport::Channel>>(), any::<tonic::codec::CompressionEncoding>());
    let _: proto::v1::backup_client::BackupClient::<tonic::transport::Channel> = proto::v1::backup_client::BackupClient::<tonic::transport::Channel>::accept_compressed(any::<proto::v1::backup_client::BackupClient::<tonic::transport::Channel>>(), any::<tonic::codec::CompressionEncoding>());
    let _: proto::v1::backup_client::BackupClient::<tonic::transport::Channel> = proto::v1::backup_client::BackupClient::<tonic::transport::Channel>::max_decoding_message_size(any::<proto::v1::backup_client::BackupClient::<tonic::transport::Channel>>(), any::<usize>());
    let _: proto::v1::backup_client::BackupClient::<tonic::transport::Channel> = proto::v1::backup_client::BackupClient::<tonic::transport::Channel>::max_encoding_message_size(any::<proto::v1::backup_client::BackupClient::<tonic::transport::Channel>>(), any::<usize>());
    let _: Result<tonic::Response<proto::v1::LimitsResponse>, tonic::Status> = proto::v1::backup_client::BackupClient::<tonic::transport::Channel>::limits(any::<&mut proto::v1::backup_client::BackupClient::<tonic::transport::Channel>>(), any::<proto::v1::LimitsRequest>()).await;
    let _: Result<tonic::Response<proto::v1::RenameTablesResponse>, tonic::Status> = proto::v1::backup_client::BackupClient::<tonic::transport::Channel>::rename(any::<&mut proto::v1::backup_client::BackupClient::<tonic::transport::Channel>>(), any::<proto::v1::RenameTablesRequest>()).await;
    let _: Result<tonic::Response<proto::v1::AccessExport>, tonic::Status> = proto::v1::backup_client::BackupClient::<tonic::transport::Channel>::export_access(any::<&mut proto::v1::backup_client::BackupClient::<tonic::transport::Channel>>(), any::<proto::v1::ExportAccessRequest>()).await;
    let _: Result<tonic::Response<proto::v1::ImportAccessResponse>, tonic::Status> = proto::v1::backup_client::BackupClient::<tonic::transport::Channel>::import_access(any::<&mut proto::v1::backup_client::BackupClient::<tonic::transport::Channel>>(), any::<proto::v1::ImportAccessRequest>()).await;
}

async fn trivet_wire_proto_v1_call() {
    has!(proto::v1::call::Call: Clone + PartialEq + std::fmt::Debug + Send + Sync);
    if let proto::v1::call::Call::Get(_0) = any::<proto::v1::call::Call>() { let _: proto::v1::GetRequest = _0; }
    if let proto::v1::call::Call::Write(_0) = any::<proto::v1::call::Call>() { let _: proto::v1::WriteRequest = _0; }
    if let proto::v1::call::Call::ScanPage(_0) = any::<proto::v1::call::Call>() { let _: proto::v1::ScanRequest = _0; }
    if let proto::v1::call::Call::History(_0) = any::<proto::v1::call::Call>() { let _: proto::v1::HistoryRequest = _0; }
    if let proto::v1::call::Call::BatchGet(_0) = any::<proto::v1::call::Call>() { let _: proto::v1::BatchGetRequest = _0; }
    if let proto::v1::call::Call::Changes(_0) = any::<proto::v1::call::Call>() { let _: proto::v1::ChangesRequest = _0; }
    if let proto::v1::call::Call::Transact(_0) = any::<proto::v1::call::Call>() { let _: proto::v1::TransactRequest = _0; }
    if let proto::v1::call::Call::Lookup(_0) = any::<proto::v1::call::Call>() { let _: proto::v1::LookupRequest = _0; }
    if let proto::v1::call::Call::FilteredScan(_0) = any::<proto::v1::call::Call>() { let _: Box<proto::v1::FilteredScanRequest> = _0; }
    if let proto::v1::call::Call::FilteredLookup(_0) = any::<proto::v1::call::Call>() { let _: Box<proto::v1::FilteredLookupRequest> = _0; }
    if let proto::v1::call::Call::Claim(_0) = any::<proto::v1::call::Call>() { let _: proto::v1::ClaimRequest = _0; }
    if let proto::v1::call::Call::Feed(_0) = any::<proto::v1::call::Call>() { let _: Box<proto::v1::FeedRequest> = _0; }
}

async fn trivet_wire_proto_v1_change_zones_request() {
    has!(proto::v1::change_zones_request::Change: Clone + Eq + PartialEq + std::fmt::Debug + std::hash::Hash + Send + Sync);
    if let proto::v1::change_zones_request::Change::Evacuate(_0) = any::<proto::v1::change_zones_request::Change>() { let _: proto::v1::Site = _0; }
    if let proto::v1::change_zones_request::Change::Serve(_0) = any::<proto::v1::change_zones_request::Change>() { let _: proto::v1::Site = _0; }
    if let proto::v1::change_zones_request::Change::Prefer(_0) = any::<proto::v1::change_zones_request::Change>() { let _: String = _0; }
}

async fn trivet_wire_proto_v1_changes_request() {
    has!(proto::v1::changes_request::Bounds: Clone + Eq + PartialEq + std::fmt::Debug + std::hash::Hash + Send + Sync);
    if let proto::v1::changes_request::Bounds::Tag(_0) = any::<proto::v1::changes_request::Bounds>() { let _: bytes::Bytes = _0; }
    if let proto::v1::changes_request::Bounds::Prefix(_0) = any::<proto::v1::changes_request::Bounds>() { let _: bytes::Bytes = _0; }
    if let proto::v1::changes_request::Bounds::Range(_0) = any::<proto::v1::changes_request::Bounds>() { let _: proto::v1::ScanRange = _0; }
}

async fn trivet_wire_proto_v1_cluster_client() {
    let _: Result<proto::v1::cluster_client::ClusterClient::<tonic::transport::Channel>, tonic::transport::Error> = proto::v1::cluster_client::ClusterClient::<tonic::transport::Channel>::connect(any::<String>()).await;
    let _: proto::v1::cluster_client::ClusterClient::<tonic::transport::Channel> = proto::v1::cluster_client::ClusterClient::<tonic::transport::Channel>::new(any::<tonic::transport::Channel>());
    let _: proto::v1::cluster_client::ClusterClient::<tonic::transport::Channel> = proto::v1::cluster_client::ClusterClient::<tonic::transport::Channel>::send_compressed(any::<proto::v1::cluster_client::ClusterClient::<tonic::transport::Channel>>(), any::<tonic::codec::CompressionEncoding>());
    let _: proto::v1::cluster_client::ClusterClient::<tonic::transport::Channel> = proto::v1::cluster_client::ClusterClient::<tonic::transport::Channel>::accept_compressed(any::<proto::v1::cluster_client::ClusterClient::<tonic::transport::Channel>>(), any::<tonic::codec::CompressionEncoding>());
    let _: proto::v1::cluster_client::ClusterClient::<tonic::transport::Channel> = proto::v1::cluster_client::ClusterClient::<tonic::transport::Channel>::max_decoding_message_size(any::<proto::v1::cluster_client::ClusterClient::<tonic::transport::Channel>>(), any::<usize>());
    let _: proto::v1::cluster_client::ClusterClient::<tonic::transport::Channel> = proto::v1::cluster_client::ClusterClient::<tonic::transport::Channel>::max_encoding_message_size(any::<proto::v1::cluster_client::ClusterClient::<tonic::transport::Channel>>(), any::<usize>());
    let _: Result<tonic::Response<proto::v1::TopologyResponse>, tonic::Status> = proto::v1::cluster_client::ClusterClient::<tonic::transport::Channel>::topology(any::<&mut proto::v1::cluster_client::ClusterClient::<tonic::transport::Channel>>(), any::<proto::v1::TopologyRequest>()).await;
    let _: Result<tonic::Response<proto::v1::StatusResponse>, tonic::Status> = proto::v1::cluster_client::ClusterClient::<tonic::transport::Channel>::status(any::<&mut proto::v1::cluster_client::ClusterClient::<tonic::transport::Channel>>(), any::<proto::v1::StatusRequest>()).await;
    let _: Result<tonic::Response<proto::v1::SlowCallsResponse>, tonic::Status> = proto::v1::cluster_client::ClusterClient::<tonic::transport::Channel>::slow_calls(any::<&mut proto::v1::cluster_client::ClusterClient::<tonic::transport::Channel>>(), any::<proto::v1::SlowCallsRequest>()).await;
    let _: Result<tonic::Response<proto::v1::TableLoadsResponse>, tonic::Status> = proto::v1::cluster_client::ClusterClient::<tonic::transport::Channel>::table_loads(any::<&mut proto::v1::cluster_client::ClusterClient::<tonic::transport::Channel>>(), any::<proto::v1::TableLoadsRequest>()).await;
    let _: Result<tonic::Response<proto::v1::ProbeResponse>, tonic::Status> = proto::v1::cluster_client::ClusterClient::<tonic::transport::Channel>::probe(any::<&mut proto::v1::cluster_client::ClusterClient::<tonic::transport::Channel>>(), any::<proto::v1::ProbeRequest>()).await;
    let _: Result<tonic::Response<proto::v1::ShardInfo>, tonic::Status> = proto::v1::cluster_client::ClusterClient::<tonic::transport::Channel>::describe_shard(any::<&mut proto::v1::cluster_client::ClusterClient::<tonic::transport::Channel>>(), any::<proto::v1::DescribeShardRequest>()).await;
    let _: Result<tonic::Response<proto::v1::ChecksumResponse>, tonic::Status> = proto::v1::cluster_client::ClusterClient::<tonic::transport::Channel>::checksum(any::<&mut proto::v1::cluster_client::ClusterClient::<tonic::transport::Channel>>(), any::<proto::v1::ChecksumRequest>()).await;
    let _: Result<tonic::Response<proto::v1::TransferLeaderResponse>, tonic::Status> = proto::v1::cluster_client::ClusterClient::<tonic::transport::Channel>::transfer_leader(any::<&mut proto::v1::cluster_client::ClusterClient::<tonic::transport::Channel>>(), any::<proto::v1::TransferLeaderRequest>()).await;
    let _: Result<tonic::Response<proto::v1::SplitShardResponse>, tonic::Status> = proto::v1::cluster_client::ClusterClient::<tonic::transport::Channel>::split_shard(any::<&mut proto::v1::cluster_client::ClusterClient::<tonic::transport::Channel>>(), any::<proto::v1::SplitShardRequest>()).await;
    let _: Result<tonic::Response<proto::v1::MergeShardsResponse>, tonic::Status> = proto::v1::cluster_client::ClusterClient::<tonic::transport::Channel>::merge_shards(any::<&mut proto::v1::cluster_client::ClusterClient::<tonic::transport::Channel>>(), any::<proto::v1::MergeShardsRequest>()).await;
    let _: Result<tonic::Response<proto::v1::MoveShardResponse>, tonic::Status> = proto::v1::cluster_client::ClusterClient::<tonic::transport::Channel>::move_shard(any::<&mut proto::v1::cluster_client::ClusterClient::<tonic::transport::Channel>>(), any::<proto::v1::MoveShardRequest>()).await;
    let _: Result<tonic::Response<proto::v1::BalanceResponse>, tonic::Status> = proto::v1::cluster_client::ClusterClient::<tonic::transport::Channel>::balance(any::<&mut proto::v1::cluster_client::ClusterClient::<tonic::transport::Channel>>(), any::<proto::v1::BalanceRequest>()).await;
    let _: Result<tonic::Response<proto::v1::CapacityResponse>, tonic::Status> = proto::v1::cluster_client::ClusterClient::<tonic::transport::Channel>::capacity(any::<&mut proto::v1::cluster_client::ClusterClient::<tonic::transport::Channel>>(), any::<proto::v1::CapacityRequest>()).await;
    let _: Result<tonic::Response<proto::v1::SetBalancingResponse>, tonic::Status> = proto::v1::cluster_client::ClusterClient::<tonic::transport::Channel>::set_balancing(any::<&mut proto::v1::cluster_client::ClusterClient::<tonic::transport::Channel>>(), any::<proto::v1::SetBalancingRequest>()).await;
    let _: Result<tonic::Response<proto::v1::BalanceResponse>, tonic::Status> = proto::v1::cluster_client::ClusterClient::<tonic::transport::Channel>::set_standing(any::<&mut proto::v1::cluster_client::ClusterClient::<tonic::transport::Channel>>(), any::<proto::v1::SetStandingRequest>()).await;
    let _: Result<tonic::Response<proto::v1::DecommissionResponse>, tonic::Status> = proto::v1::cluster_client::ClusterClient::<tonic::transport::Channel>::decommission(any::<&mut proto::v1::cluster_client::ClusterClient::<tonic::transport::Channel>>(), any::<proto::v1::DecommissionRequest>()).await;
    let _: Result<tonic::Response<proto::v1::UpgradeResponse>, tonic::Status> = proto::v1::cluster_client::ClusterClient::<tonic::transport::Channel>::upgrade(any::<&mut proto::v1::cluster_client::ClusterClient::<tonic::transport::Channel>>(), any::<proto::v1::UpgradeRequest>()).await;
    let _: Result<tonic::Response<proto::v1::HoldHistoryResponse>, tonic::Status> = proto::v1::cluster_client::ClusterClient::<tonic::transport::Channel>::hold_history(any::<&mut proto::v1::cluster_client::ClusterClient::<tonic::transport::Channel>>(), any::<proto::v1::HoldHistoryRequest>()).await;
}

async fn trivet_wire_proto_v1_compare_and_swap_request() {
    has!(proto::v1::compare_and_swap_request::Expected: Clone + Eq + PartialEq + std::fmt::Debug + std::hash::Hash + Send + Sync);
    if let proto::v1::compare_and_swap_request::Expected::Version(_0) = any::<proto::v1::compare_and_swap_request::Expected>() { let _: u64 = _0; }
    if let proto::v1::compare_and_swap_request::Expected::Value(_0) = any::<proto::v1::compare_and_swap_request::Expected>() { let _: bytes::Bytes = _0; }
    if let proto::v1::compare_and_swap_request::Expected::Absent(_0) = any::<proto::v1::compare_and_swap_request::Expected>() { let _: bool = _0; }
}

async fn trivet_wire_proto_v1_condition() {
    has!(proto::v1::condition::Test: Clone + Eq + PartialEq + std::fmt::Debug + std::hash::Hash + Send + Sync);
    if let proto::v1::condition::Test::IfVersion(_0) = any::<proto::v1::condition::Test>() { let _: u64 = _0; }
    if let proto::v1::condition::Test::IfAbsent(_0) = any::<proto::v1::condition::Test>() { let _: bool = _0; }
    if let proto::v1::condition::Test::IfPresent(_0) = any::<proto::v1::condition::Test>() { let _: bool = _0; }
    if let proto::v1::condition::Test::IfValue(_0) = any::<proto::v1::condition::Test>() { let _: bytes::Bytes = _0; }
    if let proto::v1::condition::Test::IfField(_0) = any::<proto::v1::condition::Test>() { let _: proto::v1::FieldTest = _0; }
}

async fn trivet_wire_proto_v1_field_change() {
    has!(proto::v1::field_change::Edit: Clone + Eq + PartialEq + std::fmt::Debug + std::hash::Hash + Send + Sync);
    if let proto::v1::field_change::Edit::Set(_0) = any::<proto::v1::field_change::Edit>() { let _: String = _0; }
    if let proto::v1::field_change::Edit::Remove(_0) = any::<proto::v1::field_change::Edit>() { let _: bool = _0; }
    if let proto::v1::field_change::Edit::Add(_0) = any::<proto::v1::field_change::Edit>() { let _: String = _0; }
}

async fn trivet_wire_proto_v1_field_test() {
    has!(proto::v1::field_test::Test: Clone + Eq + PartialEq + std::fmt::Debug + std::hash::Hash + Send + Sync);
    if let proto::v1::field_test::Test::Equal(_0) = any::<proto::v1::field_test::Test>() { let _: String = _0; }
    if let proto::v1::field_test::Test::NotEqual(_0) = any::<proto::v1::field_test::Test>() { let _: String = _0; }
    if let proto::v1::field_test::Test::Less(_0) = any::<proto::v1::field_test::Test>() { let _: String = _0; }
    if let proto::v1::field_test::Test::LessOrEqual(_0) = any::<proto::v1::field_test::Test>() { let _: String = _0; }
    if let proto::v1::field_test::Test::Greater(_0) = any::<proto::v1::field_test::Test>() { let _: String = _0; }
    if let proto::v1::field_test::Test::GreaterOrEqual(_0) = any::<proto::v1::field_test::Test>() { let _: String = _0; }
    if let proto::v1::field_test::Test::Present(_0) = any::<proto::v1::field_test::Test>() { let _: bool = _0; }
}

async fn trivet_wire_proto_v1_kv_client() {
    let _: Result<proto::v1::kv_client::KvClient::<tonic::transport::Channel>, tonic::transport::Error> = proto::v1::kv_client::KvClient::<tonic::transport::Channel>::connect(any::<String>()).await;
    let _: proto::v1::kv_client::KvClient::<tonic::transport::Channel> = proto::v1::kv_client::KvClient::<tonic::transport::Channel>::new(any::<tonic::transport::Channel>());
    let _: proto::v1::kv_client::KvClient::<tonic::transport::Channel> = proto::v1::kv_client::KvClient::<tonic::transport::Channel>::send_compressed(any::<proto::v1::kv_client::KvClient::<tonic::transport::Channel>>(), any::<tonic::codec::CompressionEncoding>());
    let _: proto::v1::kv_client::KvClient::<tonic::transport::Channel> = proto::v1::kv_client::KvClient::<tonic::transport::Channel>::accept_compressed(any::<proto::v1::kv_client::KvClient::<tonic::transport::Channel>>(), any::<tonic::codec::CompressionEncoding>());
    let _: proto::v1::kv_client::KvClient::<tonic::transport::Channel> = proto::v1::kv_client::KvClient::<tonic::transport::Channel>::max_decoding_message_size(any::<proto::v1::kv_client::KvClient::<tonic::transport::Channel>>(), any::<usize>());
    let _: proto::v1::kv_client::KvClient::<tonic::transport::Channel> = proto::v1::kv_client::KvClient::<tonic::transport::Channel>::max_encoding_message_size(any::<proto::v1::kv_client::KvClient::<tonic::transport::Channel>>(), any::<usize>());
    let _: Result<tonic::Response<proto::v1::GetResponse>, tonic::Status> = proto::v1::kv_client::KvClient::<tonic::transport::Channel>::get(any::<&mut proto::v1::kv_client::KvClient::<tonic::transport::Channel>>(), any::<proto::v1::GetRequest>()).await;
    let _: Result<tonic::Response<proto::v1::BatchGetResponse>, tonic::Status> = proto::v1::kv_client::KvClient::<tonic::transport::Channel>::batch_get(any::<&mut proto::v1::kv_client::KvClient::<tonic::transport::Channel>>(), any::<proto::v1::BatchGetRequest>()).await;
    let _: Result<tonic::Response<proto::v1::WriteResponse>, tonic::Status> = proto::v1::kv_client::KvClient::<tonic::transport::Channel>::put(any::<&mut proto::v1::kv_client::KvClient::<tonic::transport::Channel>>(), any::<proto::v1::PutRequest>()).await;
    let _: Result<tonic::Response<proto::v1::WriteResponse>, tonic::Status> = proto::v1::kv_client::KvClient::<tonic::transport::Channel>::delete(any::<&mut proto::v1::kv_client::KvClient::<tonic::transport::Channel>>(), any::<proto::v1::DeleteRequest>()).await;
    let _: Result<tonic::Response<proto::v1::WriteResponse>, tonic::Status> = proto::v1::kv_client::KvClient::<tonic::transport::Channel>::increment(any::<&mut proto::v1::kv_client::KvClient::<tonic::transport::Channel>>(), any::<proto::v1::IncrementRequest>()).await;
    let _: Result<tonic::Response<proto::v1::WriteResponse>, tonic::Status> = proto::v1::kv_client::KvClient::<tonic::transport::Channel>::increment_at_least(any::<&mut proto::v1::kv_client::KvClient::<tonic::transport::Channel>>(), any::<proto::v1::IncrementAtLeastRequest>()).await;
    let _: Result<tonic::Response<proto::v1::WriteResponse>, tonic::Status> = proto::v1::kv_client::KvClient::<tonic::transport::Channel>::compare_and_swap(any::<&mut proto::v1::kv_client::KvClient::<tonic::transport::Channel>>(), any::<proto::v1::CompareAndSwapRequest>()).await;
    let _: Result<tonic::Response<proto::v1::WriteResponse>, tonic::Status> = proto::v1::kv_client::KvClient::<tonic::transport::Channel>::batch(any::<&mut proto::v1::kv_client::KvClient::<tonic::transport::Channel>>(), any::<proto::v1::WriteRequest>()).await;
    let _: Result<tonic::Response<proto::v1::WriteResponse>, tonic::Status> = proto::v1::kv_client::KvClient::<tonic::transport::Channel>::transact(any::<&mut proto::v1::kv_client::KvClient::<tonic::transport::Channel>>(), any::<proto::v1::TransactRequest>()).await;
    let _: Result<tonic::Response<tonic::Streaming<proto::v1::ScanResponse>>, tonic::Status> = proto::v1::kv_client::KvClient::<tonic::transport::Channel>::scan(any::<&mut proto::v1::kv_client::KvClient::<tonic::transport::Channel>>(), any::<proto::v1::ScanRequest>()).await;
    let _: Result<tonic::Response<proto::v1::ScanResponse>, tonic::Status> = proto::v1::kv_client::KvClient::<tonic::transport::Channel>::scan_page(any::<&mut proto::v1::kv_client::KvClient::<tonic::transport::Channel>>(), any::<proto::v1::ScanRequest>()).await;
    let _: Result<tonic::Response<proto::v1::LookupResponse>, tonic::Status> = proto::v1::kv_client::KvClient::<tonic::transport::Channel>::lookup(any::<&mut proto::v1::kv_client::KvClient::<tonic::transport::Channel>>(), any::<proto::v1::LookupRequest>()).await;
    let _: Result<tonic::Response<proto::v1::ScanResponse>, tonic::Status> = proto::v1::kv_client::KvClient::<tonic::transport::Channel>::filtered_scan(any::<&mut proto::v1::kv_client::KvClient::<tonic::transport::Channel>>(), any::<proto::v1::FilteredScanRequest>()).await;
    let _: Result<tonic::Response<proto::v1::LookupResponse>, tonic::Status> = proto::v1::kv_client::KvClient::<tonic::transport::Channel>::filtered_lookup(any::<&mut proto::v1::kv_client::KvClient::<tonic::transport::Channel>>(), any::<proto::v1::FilteredLookupRequest>()).await;
    let _: Result<tonic::Response<proto::v1::ScanResponse>, tonic::Status> = proto::v1::kv_client::KvClient::<tonic::transport::Channel>::history(any::<&mut proto::v1::kv_client::KvClient::<tonic::transport::Channel>>(), any::<proto::v1::HistoryRequest>()).await;
    let _: Result<tonic::Response<proto::v1::WriteResponse>, tonic::Status> = proto::v1::kv_client::KvClient::<tonic::transport::Channel>::rollback(any::<&mut proto::v1::kv_client::KvClient::<tonic::transport::Channel>>(), any::<proto::v1::RollbackRequest>()).await;
    let _: Result<tonic::Response<tonic::Streaming<proto::v1::ChangesResponse>>, tonic::Status> = proto::v1::kv_client::KvClient::<tonic::transport::Channel>::changes(any::<&mut proto::v1::kv_client::KvClient::<tonic::transport::Channel>>(), any::<proto::v1::ChangesRequest>()).await;
    let _: Result<tonic::Response<proto::v1::ChangesResponse>, tonic::Status> = proto::v1::kv_client::KvClient::<tonic::transport::Channel>::changes_page(any::<&mut proto::v1::kv_client::KvClient::<tonic::transport::Channel>>(), any::<proto::v1::ChangesRequest>()).await;
    let _: Result<tonic::Response<proto::v1::SnapshotResponse>, tonic::Status> = proto::v1::kv_client::KvClient::<tonic::transport::Channel>::snapshot(any::<&mut proto::v1::kv_client::KvClient::<tonic::transport::Channel>>(), any::<proto::v1::SnapshotRequest>()).await;
    let _: Result<tonic::Response<proto::v1::ClaimResponse>, tonic::Status> = proto::v1::kv_client::KvClient::<tonic::transport::Channel>::claim(any::<&mut proto::v1::kv_client::KvClient::<tonic::transport::Channel>>(), any::<proto::v1::ClaimRequest>()).await;
    let _: Result<tonic::Response<proto::v1::FeedResponse>, tonic::Status> = proto::v1::kv_client::KvClient::<tonic::transport::Channel>::feed(any::<&mut proto::v1::kv_client::KvClient::<tonic::transport::Channel>>(), any::<proto::v1::FeedRequest>()).await;
}

async fn trivet_wire_proto_v1_link_client() {
    let _: Result<proto::v1::link_client::LinkClient::<tonic::transport::Channel>, tonic::transport::Error> = proto::v1::link_client::LinkClient::<tonic::transport::Channel>::connect(any::<String>()).await;
    let _: proto::v1::link_client::LinkClient::<tonic::transport::Channel> = proto::v1::link_client::LinkClient::<tonic::transport::Channel>::new(any::<tonic::transport::Channel>());
    let _: proto::v1::link_client::LinkClient::<tonic::transport::Channel> = proto::v1::link_client::LinkClient::<tonic::transport::Channel>::send_compressed(any::<proto::v1::link_client::LinkClient::<tonic::transport::Channel>>(), any::<tonic::codec::CompressionEncoding>());
    let _: proto::v1::link_client::LinkClient::<tonic::transport::Channel> = proto::v1::link_client::LinkClient::<tonic::transport::Channel>::accept_compressed(any::<proto::v1::link_client::LinkClient::<tonic::transport::Channel>>(), any::<tonic::codec::CompressionEncoding>());
    let _: proto::v1::link_client::LinkClient::<tonic::transport::Channel> = proto::v1::link_client::LinkClient::<tonic::transport::Channel>::max_decoding_message_size(any::<proto::v1::link_client::LinkClient::<tonic::transport::Channel>>(), any::<usize>());
    let _: proto::v1::link_client::LinkClient::<tonic::transport::Channel> = proto::v1::link_client::LinkClient::<tonic::transport::Channel>::max_encoding_message_size(any::<proto::v1::link_client::LinkClient::<tonic::transport::Channel>>(), any::<usize>());
    let _: Result<tonic::Response<proto::v1::ListLinksResponse>, tonic::Status> = proto::v1::link_client::LinkClient::<tonic::transport::Channel>::list_links(any::<&mut proto::v1::link_client::LinkClient::<tonic::transport::Channel>>(), any::<proto::v1::ListLinksRequest>()).await;
    let _: Result<tonic::Response<proto::v1::CreateLinkResponse>, tonic::Status> = proto::v1::link_client::LinkClient::<tonic::transport::Channel>::create_link(any::<&mut proto::v1::link_client::LinkClient::<tonic::transport::Channel>>(), any::<proto::v1::CreateLinkRequest>()).await;
    let _: Result<tonic::Response<proto::v1::ChangeLinkResponse>, tonic::Status> = proto::v1::link_client::LinkClient::<tonic::transport::Channel>::change_link(any::<&mut proto::v1::link_client::LinkClient::<tonic::transport::Channel>>(), any::<proto::v1::ChangeLinkRequest>()).await;
}

async fn trivet_wire_proto_v1_mirror_client() {
    let _: Result<proto::v1::mirror_client::MirrorClient::<tonic::transport::Channel>, tonic::transport::Error> = proto::v1::mirror_client::MirrorClient::<tonic::transport::Channel>::connect(any::<String>()).await;
    let _: proto::v1::mirror_client::MirrorClient::<tonic::transport::Channel> = proto::v1::mirror_client::MirrorClient::<tonic::transport::Channel>::new(any::<tonic::transport::Channel>());
    let _: proto::v1::mirror_client::MirrorClient::<tonic::transport::Channel> = proto::v1::mirror_client::MirrorClient::<tonic::transport::Channel>::send_compressed(any::<proto::v1::mirror_client::MirrorClient::<tonic::transport::Channel>>(), any::<tonic::codec::CompressionEncoding>());
    let _: proto::v1::mirror_client::MirrorClient::<tonic::transport::Channel> = proto::v1::mirror_client::MirrorClient::<tonic::transport::Channel>::accept_compressed(any::<proto::v1::mirror_client::MirrorClient::<tonic::transport::Channel>>(), any::<tonic::codec::CompressionEncoding>());
    let _: proto::v1::mirror_client::MirrorClient::<tonic::transport::Channel> = proto::v1::mirror_client::MirrorClient::<tonic::transport::Channel>::max_decoding_message_size(any::<proto::v1::mirror_client::MirrorClient::<tonic::transport::Channel>>(), any::<usize>());
    let _: proto::v1::mirror_client::MirrorClient::<tonic::transport::Channel> = proto::v1::mirror_client::MirrorClient::<tonic::transport::Channel>::max_encoding_message_size(any::<proto::v1::mirror_client::MirrorClient::<tonic::transport::Channel>>(), any::<usize>());
    let _: Result<tonic::Response<proto::v1::GetMirrorResponse>, tonic::Status> = proto::v1::mirror_client::MirrorClient::<tonic::transport::Channel>::get_mirror(any::<&mut proto::v1::mirror_client::MirrorClient::<tonic::transport::Channel>>(), any::<proto::v1::GetMirrorRequest>()).await;
    let _: Result<tonic::Response<proto::v1::GetMirrorSchemaResponse>, tonic::Status> = proto::v1::mirror_client::MirrorClient::<tonic::transport::Channel>::get_mirror_schema(any::<&mut proto::v1::mirror_client::MirrorClient::<tonic::transport::Channel>>(), any::<proto::v1::GetMirrorSchemaRequest>()).await;
    let _: Result<tonic::Response<proto::v1::ChangeMirrorResponse>, tonic::Status> = proto::v1::mirror_client::MirrorClient::<tonic::transport::Channel>::change_mirror(any::<&mut proto::v1::mirror_client::MirrorClient::<tonic::transport::Channel>>(), any::<proto::v1::ChangeMirrorRequest>()).await;
}

async fn trivet_wire_proto_v1_operation() {
    has!(proto::v1::operation::Action: Clone + Eq + PartialEq + std::fmt::Debug + std::hash::Hash + Send + Sync);
    if let proto::v1::operation::Action::Put(_0) = any::<proto::v1::operation::Action>() { let _: proto::v1::Put = _0; }
    if let proto::v1::operation::Action::Delete(_0) = any::<proto::v1::operation::Action>() { let _: bool = _0; }
    if let proto::v1::operation::Action::Increment(_0) = any::<proto::v1::operation::Action>() { let _: i64 = _0; }
    if let proto::v1::operation::Action::RollbackTo(_0) = any::<proto::v1::operation::Action>() { let _: u64 = _0; }
    if let proto::v1::operation::Action::Add(_0) = any::<proto::v1::operation::Action>() { let _: proto::v1::Add = _0; }
    if let proto::v1::operation::Action::Patch(_0) = any::<proto::v1::operation::Action>() { let _: proto::v1::Patch = _0; }
    if let proto::v1::operation::Action::Expire(_0) = any::<proto::v1::operation::Action>() { let _: proto::v1::Expire = _0; }
    if let proto::v1::operation::Action::Replace(_0) = any::<proto::v1::operation::Action>() { let _: bytes::Bytes = _0; }
}

async fn trivet_wire_proto_v1_read_level() {
    has!(proto::v1::read_level::Level: Clone + Eq + PartialEq + std::fmt::Debug + std::hash::Hash + Copy + Send + Sync);
    if let proto::v1::read_level::Level::Linearizable(_0) = any::<proto::v1::read_level::Level>() { let _: bool = _0; }
    if let proto::v1::read_level::Level::AtLeast(_0) = any::<proto::v1::read_level::Level>() { let _: u64 = _0; }
    if let proto::v1::read_level::Level::MaxAgeMs(_0) = any::<proto::v1::read_level::Level>() { let _: u64 = _0; }
    if let proto::v1::read_level::Level::Any(_0) = any::<proto::v1::read_level::Level>() { let _: bool = _0; }
    if let proto::v1::read_level::Level::AsOf(_0) = any::<proto::v1::read_level::Level>() { let _: u64 = _0; }
}

async fn trivet_wire_proto_v1_rule_client() {
    let _: Result<proto::v1::rule_client::RuleClient::<tonic::transport::Channel>, tonic::transport::Error> = proto::v1::rule_client::RuleClient::<tonic::transport::Channel>::connect(any::<String>()).await;
    let _: proto::v1::rule_client::RuleClient::<tonic::transport::Channel> = proto::v1::rule_client::RuleClient::<tonic::transport::Channel>::new(any::<tonic::transport::Channel>());
    let _: proto::v1::rule_client::RuleClient::<tonic::transport::Channel> = proto::v1::rule_client::RuleClient::<tonic::transport::Channel>::send_compressed(any::<proto::v1::rule_client::RuleClient::<tonic::transport::Channel>>(), any::<tonic::codec::CompressionEncoding>());
    let _: proto::v1::rule_client::RuleClient::<tonic::transport::Channel> = proto::v1::rule_client::RuleClient::<tonic::transport::Channel>::accept_compressed(any::<proto::v1::rule_client::RuleClient::<tonic::transport::Channel>>(), any::<tonic::codec::CompressionEncoding>());
    let _: proto::v1::rule_client::RuleClient::<tonic::transport::Channel> = proto::v1::rule_client::RuleClient::<tonic::transport::Channel>::max_decoding_message_size(any::<proto::v1::rule_client::RuleClient::<tonic::transport::Channel>>(), any::<usize>());
    let _: proto::v1::rule_client::RuleClient::<tonic::transport::Channel> = proto::v1::rule_client::RuleClient::<tonic::transport::Channel>::max_encoding_message_size(any::<proto::v1::rule_client::RuleClient::<tonic::transport::Channel>>(), any::<usize>());
    let _: Result<tonic::Response<proto::v1::ApplyRulesResponse>, tonic::Status> = proto::v1::rule_client::RuleClient::<tonic::transport::Channel>::apply(any::<&mut proto::v1::rule_client::RuleClient::<tonic::transport::Channel>>(), any::<proto::v1::ApplyRulesRequest>()).await;
    let _: Result<tonic::Response<proto::v1::RuleSet>, tonic::Status> = proto::v1::rule_client::RuleClient::<tonic::transport::Channel>::list(any::<&mut proto::v1::rule_client::RuleClient::<tonic::transport::Channel>>(), any::<proto::v1::ListRulesRequest>()).await;
    let _: Result<tonic::Response<proto::v1::SwitchesResponse>, tonic::Status> = proto::v1::rule_client::RuleClient::<tonic::transport::Channel>::switches(any::<&mut proto::v1::rule_client::RuleClient::<tonic::transport::Channel>>(), any::<proto::v1::SwitchesRequest>()).await;
    let _: Result<tonic::Response<proto::v1::CheckResponse>, tonic::Status> = proto::v1::rule_client::RuleClient::<tonic::transport::Channel>::check(any::<&mut proto::v1::rule_client::RuleClient::<tonic::transport::Channel>>(), any::<proto::v1::CheckRequest>()).await;
}

async fn trivet_wire_proto_v1_scan_request() {
    has!(proto::v1::scan_request::Bounds: Clone + Eq + PartialEq + std::fmt::Debug + std::hash::Hash + Send + Sync);
    if let proto::v1::scan_request::Bounds::Tag(_0) = any::<proto::v1::scan_request::Bounds>() { let _: bytes::Bytes = _0; }
    if let proto::v1::scan_request::Bounds::Prefix(_0) = any::<proto::v1::scan_request::Bounds>() { let _: bytes::Bytes = _0; }
    if let proto::v1::scan_request::Bounds::Range(_0) = any::<proto::v1::scan_request::Bounds>() { let _: proto::v1::ScanRange = _0; }
    if let proto::v1::scan_request::Bounds::Stored(_0) = any::<proto::v1::scan_request::Bounds>() { let _: bool = _0; }
}

async fn trivet_wire_proto_v1_settings_client() {
    let _: Result<proto::v1::settings_client::SettingsClient::<tonic::transport::Channel>, tonic::transport::Error> = proto::v1::settings_client::SettingsClient::<tonic::transport::Channel>::connect(any::<String>()).await;
    let _: proto::v1::settings_client::SettingsClient::<tonic::transport::Channel> = proto::v1::settings_client::SettingsClient::<tonic::transport::Channel>::new(any::<tonic::transport::Channel>());
    let _: proto::v1::settings_client::SettingsClient::<tonic::transport::Channel> = proto::v1::settings_client::SettingsClient::<tonic::transport::Channel>::send_compressed(any::<proto::v1::settings_client::SettingsClient::<tonic::transport::Channel>>(), any::<tonic::codec::CompressionEncoding>());
    let _: proto::v1::settings_client::SettingsClient::<tonic::transport::Channel> = proto::v1::settings_client::SettingsClient::<tonic::transport::Channel>::accept_compressed(any::<proto::v1::settings_client::SettingsClient::<tonic::transport::Channel>>(), any::<tonic::codec::CompressionEncoding>());
    let _: proto::v1::settings_client::SettingsClient::<tonic::transport::Channel> = proto::v1::settings_client::SettingsClient::<tonic::transport::Channel>::max_decoding_message_size(any::<proto::v1::settings_client::SettingsClient::<tonic::transport::Channel>>(), any::<usize>());
    let _: proto::v1::settings_client::SettingsClient::<tonic::transport::Channel> = proto::v1::settings_client::SettingsClient::<tonic::transport::Channel>::max_encoding_message_size(any::<proto::v1::settings_client::SettingsClient::<tonic::transport::Channel>>(), any::<usize>());
    let _: Result<tonic::Response<admin::SettingsReport>, tonic::Status> = proto::v1::settings_client::SettingsClient::<tonic::transport::Channel>::list_settings(any::<&mut proto::v1::settings_client::SettingsClient::<tonic::transport::Channel>>(), any::<proto::v1::ListSettingsRequest>()).await;
    let _: Result<tonic::Response<admin::SettingsOutcome>, tonic::Status> = proto::v1::settings_client::SettingsClient::<tonic::transport::Channel>::change_settings(any::<&mut proto::v1::settings_client::SettingsClient::<tonic::transport::Channel>>(), any::<proto::v1::ChangeSettingsRequest>()).await;
}

async fn trivet_wire_proto_v1_site() {
    has!(proto::v1::site::Site: Clone + Eq + PartialEq + std::fmt::Debug + std::hash::Hash + Send + Sync);
    if let proto::v1::site::Site::Zone(_0) = any::<proto::v1::site::Site>() { let _: String = _0; }
    if let proto::v1::site::Site::Node(_0) = any::<proto::v1::site::Site>() { let _: u64 = _0; }
}

async fn trivet_wire_proto_v1_split_shard_request() {
    has!(proto::v1::split_shard_request::At: Clone + Eq + PartialEq + std::fmt::Debug + std::hash::Hash + Send + Sync);
    if let proto::v1::split_shard_request::At::Key(_0) = any::<proto::v1::split_shard_request::At>() { let _: bytes::Bytes = _0; }
    if let proto::v1::split_shard_request::At::Slot(_0) = any::<proto::v1::split_shard_request::At>() { let _: u32 = _0; }
}

async fn trivet_wire_proto_v1_step() {
    has!(proto::v1::step::Request: Clone + PartialEq + std::fmt::Debug + Send + Sync);
    let _ = proto::v1::step::Request::CreateTable(any());
    if let proto::v1::step::Request::CreateTable(_0) = any::<proto::v1::step::Request>() { let _: proto::v1::CreateTableRequest = _0; }
    let _ = proto::v1::step::Request::AlterTable(any());
    if let proto::v1::step::Request::AlterTable(_0) = any::<proto::v1::step::Request>() { let _: proto::v1::AlterTableRequest = _0; }
    let _ = proto::v1::step::Request::DropTable(any());
    if let proto::v1::step::Request::DropTable(_0) = any::<proto::v1::step::Request>() { let _: proto::v1::DropTableRequest = _0; }
    let _ = proto::v1::step::Request::CreateView(any());
    if let proto::v1::step::Request::CreateView(_0) = any::<proto::v1::step::Request>() { let _: proto::v1::CreateViewRequest = _0; }
    let _ = proto::v1::step::Request::ApplyRules(any());
    if let proto::v1::step::Request::ApplyRules(_0) = any::<proto::v1::step::Request>() { let _: proto::v1::ApplyRulesRequest = _0; }
    let _ = proto::v1::step::Request::CreateLink(any());
    if let proto::v1::step::Request::CreateLink(_0) = any::<proto::v1::step::Request>() { let _: proto::v1::CreateLinkRequest = _0; }
    let _ = proto::v1::step::Request::ChangeLink(any());
    if let proto::v1::step::Request::ChangeLink(_0) = any::<proto::v1::step::Request>() { let _: proto::v1::ChangeLinkRequest = _0; }
    let _ = proto::v1::step::Request::ChangeAccess(any());
    if let proto::v1::step::Request::ChangeAccess(_0) = any::<proto::v1::step::Request>() { let _: proto::v1::AccessChange = _0; }
    let _ = proto::v1::step::Request::ChangeSettings(any());
    if let proto::v1::step::Request::ChangeSettings(_0) = any::<proto::v1::step::Request>() { let _: proto::v1::ChangeSettingsRequest = _0; }
    let _ = proto::v1::step::Request::RenameTables(any());
    if let proto::v1::step::Request::RenameTables(_0) = any::<proto::v1::step::Request>() { let _: proto::v1::RenameTablesRequest = _0; }
}

async fn trivet_wire_proto_v1_table_client() {
    let _: Result<proto::v1::table_client::TableClient::<tonic::transport::Channel>, tonic::transport::Error> = proto::v1::table_client::TableClient::<tonic::transport::Channel>::connect(any::<String>()).await;
    let _: proto::v1::table_client::TableClient::<tonic::transport::Channel> = proto::v1::table_client::TableClient::<tonic::transport::Channel>::new(any::<tonic::transport::Channel>());
    let _: proto::v1::table_client::TableClient::<tonic::transport::Channel> = proto::v1::table_client::TableClient::<tonic::transport::Channel>::send_compressed(any::<proto::v1::table_client::TableClient::<tonic::transport::Channel>>(), any::<tonic::codec::CompressionEncoding>());
    let _: proto::v1::table_client::TableClient::<tonic::transport::Channel> = proto::v1::table_client::TableClient::<tonic::transport::Channel>::accept_compressed(any::<proto::v1::table_client::TableClient::<tonic::transport::Channel>>(), any::<tonic::codec::CompressionEncoding>());
    let _: proto::v1::table_client::TableClient::<tonic::transport::Channel> = proto::v1::table_client::TableClient::<tonic::transport::Channel>::max_decoding_message_size(any::<proto::v1::table_client::TableClient::<tonic::transport::Channel>>(), any::<usize>());
    let _: proto::v1::table_client::TableClient::<tonic::transport::Channel> = proto::v1::table_client::TableClient::<tonic::transport::Channel>::max_encoding_message_size(any::<proto::v1::table_client::TableClient::<tonic::transport::Channel>>(), any::<usize>());
    let _: Result<tonic::Response<proto::v1::TableInfo>, tonic::Status> = proto::v1::table_client::TableClient::<tonic::transport::Channel>::create(any::<&mut proto::v1::table_client::TableClient::<tonic::transport::Channel>>(), any::<proto::v1::CreateTableRequest>()).await;
    let _: Result<tonic::Response<proto::v1::DropTableResponse>, tonic::Status> = proto::v1::table_client::TableClient::<tonic::transport::Channel>::drop(any::<&mut proto::v1::table_client::TableClient::<tonic::transport::Channel>>(), any::<proto::v1::DropTableRequest>()).await;
    let _: Result<tonic::Response<proto::v1::TableInfo>, tonic::Status> = proto::v1::table_client::TableClient::<tonic::transport::Channel>::alter(any::<&mut proto::v1::table_client::TableClient::<tonic::transport::Channel>>(), any::<proto::v1::AlterTableRequest>()).await;
    let _: Result<tonic::Response<proto::v1::TableInfo>, tonic::Status> = proto::v1::table_client::TableClient::<tonic::transport::Channel>::truncate(any::<&mut proto::v1::table_client::TableClient::<tonic::transport::Channel>>(), any::<proto::v1::TruncateTableRequest>()).await;
    let _: Result<tonic::Response<proto::v1::TableInfo>, tonic::Status> = proto::v1::table_client::TableClient::<tonic::transport::Channel>::describe(any::<&mut proto::v1::table_client::TableClient::<tonic::transport::Channel>>(), any::<proto::v1::DescribeTableRequest>()).await;
    let _: Result<tonic::Response<proto::v1::ListTablesResponse>, tonic::Status> = proto::v1::table_client::TableClient::<tonic::transport::Channel>::list(any::<&mut proto::v1::table_client::TableClient::<tonic::transport::Channel>>(), any::<proto::v1::ListTablesRequest>()).await;
}

async fn trivet_wire_proto_v1_view_client() {
    let _: Result<proto::v1::view_client::ViewClient::<tonic::transport::Channel>, tonic::transport::Error> = proto::v1::view_client::ViewClient::<tonic::transport::Channel>::connect(any::<String>()).await;
    let _: proto::v1::view_client::ViewClient::<tonic::transport::Channel> = proto::v1::view_client::ViewClient::<tonic::transport::Channel>::new(any::<tonic::transport::Channel>());
    let _: proto::v1::view_client::ViewClient::<tonic::transport::Channel> = proto::v1::view_client::ViewClient::<tonic::transport::Channel>::send_compressed(any::<proto::v1::view_client::ViewClient::<tonic::transport::Channel>>(), any::<tonic::codec::CompressionEncoding>());
    let _: proto::v1::view_client::ViewClient::<tonic::transport::Channel> = proto::v1::view_client::ViewClient::<tonic::transport::Channel>::accept_compressed(any::<proto::v1::view_client::ViewClient::<tonic::transport::Channel>>(), any::<tonic::codec::CompressionEncoding>());
    let _: proto::v1::view_client::ViewClient::<tonic::transport::Channel> = proto::v1::view_client::ViewClient::<tonic::transport::Channel>::max_decoding_message_size(any::<proto::v1::view_client::ViewClient::<tonic::transport::Channel>>(), any::<usize>());
    let _: proto::v1::view_client::ViewClient::<tonic::transport::Channel> = proto::v1::view_client::ViewClient::<tonic::transport::Channel>::max_encoding_message_size(any::<proto::v1::view_client::ViewClient::<tonic::transport::Channel>>(), any::<usize>());
    let _: Result<tonic::Response<proto::v1::ViewInfo>, tonic::Status> = proto::v1::view_client::ViewClient::<tonic::transport::Channel>::create(any::<&mut proto::v1::view_client::ViewClient::<tonic::transport::Channel>>(), any::<proto::v1::CreateViewRequest>()).await;
    let _: Result<tonic::Response<proto::v1::ViewInfo>, tonic::Status> = proto::v1::view_client::ViewClient::<tonic::transport::Channel>::describe(any::<&mut proto::v1::view_client::ViewClient::<tonic::transport::Channel>>(), any::<proto::v1::DescribeViewRequest>()).await;
    let _: Result<tonic::Response<proto::v1::ListViewsResponse>, tonic::Status> = proto::v1::view_client::ViewClient::<tonic::transport::Channel>::list(any::<&mut proto::v1::view_client::ViewClient::<tonic::transport::Channel>>(), any::<proto::v1::ListViewsRequest>()).await;
    let _: Result<tonic::Response<proto::v1::ViewInfo>, tonic::Status> = proto::v1::view_client::ViewClient::<tonic::transport::Channel>::pause(any::<&mut proto::v1::view_client::ViewClient::<tonic::transport::Channel>>(), any::<proto::v1::PauseViewRequest>()).await;
    let _: Result<tonic::Response<proto::v1::VerifyViewResponse>, tonic::Status> = proto::v1::view_client::ViewClient::<tonic::transport::Channel>::verify(any::<&mut proto::v1::view_client::ViewClient::<tonic::transport::Channel>>(), any::<proto::v1::VerifyViewRequest>()).await;
}

async fn trivet_wire_proto_v1_zone_client() {
    let _: Result<proto::v1::zone_client::ZoneClient::<tonic::transport::Channel>, tonic::transport::Error> = proto::v1::zone_client::ZoneClient::<tonic::transport::Channel>::connect(any::<String>()).await;
    let _: proto::v1::zone_client::ZoneClient::<tonic::transport::Channel> = proto::v1::zone_client::ZoneClient::<tonic::transport::Channel>::new(any::<tonic::transport::Channel>());
    let _: proto::v1::zone_client::ZoneClient::<tonic::transport::Channel> = proto::v1::zone_client::ZoneClient::<tonic::transport::Channel>::send_compressed(any::<proto::v1::zone_client::ZoneClient::<tonic::transport::Channel>>(), any::<tonic::codec::CompressionEncoding>());
    let _: proto::v1::zone_client::ZoneClient::<tonic::transport::Channel> = proto::v1::zone_client::ZoneClient::<tonic::transport::Channel>::accept_compressed(any::<proto::v1::zone_client::ZoneClient::<tonic::transport::Channel>>(), any::<tonic::codec::CompressionEncoding>());
    let _: proto::v1::zone_client::ZoneClient::<tonic::transport::Channel> = proto::v1::zone_client::ZoneClient::<tonic::transport::Channel>::max_decoding_message_size(any::<proto::v1::zone_client::ZoneClient::<tonic::transport::Channel>>(), any::<usize>());
    let _: proto::v1::zone_client::ZoneClient::<tonic::transport::Channel> = proto::v1::zone_client::ZoneClient::<tonic::transport::Channel>::max_encoding_message_size(any::<proto::v1::zone_client::ZoneClient::<tonic::transport::Channel>>(), any::<usize>());
    let _: Result<tonic::Response<proto::v1::ZoneReport>, tonic::Status> = proto::v1::zone_client::ZoneClient::<tonic::transport::Channel>::list_zones(any::<&mut proto::v1::zone_client::ZoneClient::<tonic::transport::Channel>>(), any::<proto::v1::ListZonesRequest>()).await;
    let _: Result<tonic::Response<proto::v1::ZoneReport>, tonic::Status> = proto::v1::zone_client::ZoneClient::<tonic::transport::Channel>::change_zones(any::<&mut proto::v1::zone_client::ZoneClient::<tonic::transport::Channel>>(), any::<proto::v1::ChangeZonesRequest>()).await;
}

async fn trivet_wire_tls() {
    has!(wire::tls::Distrust: std::error::Error + std::fmt::Debug + std::fmt::Display + Send + Sync);
    let _: &str = wire::tls::NODE_NAME;
}

/// Every public path, and the items that the functions above do not use.
mod rest {
use trivet::*;
use crate::any;

use trivet::{access as _, catalog as _, client as _, keyspace as _, limits as _, orders as _, queue as _, runtime as _, types as _, wire as _};
use trivet::access::{Approvals as _, Credential as _, Grant as _, Keys as _, Need as _, Plan as _, PlanProgress as _, PlanStep as _, Policy as _, PolicyChange as _, Principal as _, Proposer as _, Right as _, Role as _, Settings as _, Token as _, User as _, built_in_roles as _, check_name as _, matches as _};
use trivet::catalog::{BalancingRow as _, ClusterRow as _, Counter as _, CurrentPlan as _, Directory as _, HistoryRow as _, HoldRow as _, LeftRow as _, LevelRow as _, Load as _, LostNode as _, NextIds as _, NodeRow as _, NodeState as _, PlanState as _, RecoveredReplica as _, RecoveredShard as _, RecoveryRow as _, RowKey as _, TableEntry as _, ZonesRow as _, change as _, decode_row as _, encode_row as _, hide_secrets as _};
use trivet::catalog::change::{Alteration as _, CHANGE_MAX as _, Creation as _, JOINING_MAX as _, NewTable as _, PLAN_LASTS_MS as _, PLAN_STEPS_MAX as _, PlanChange as _, PlanOutcome as _, REMOVALS_MAX as _, REPLACEMENTS_MAX as _, REPLICATION_DEFAULT as _, REPLICATION_MAX as _, RULES_MAX as _, Renaming as _, SHARDS_MAX as _, SYSTEM_HISTORY_MS as _, SYSTEM_TABLE as _, SYSTEM_VOTERS_MAX as _, abandon_merge as _, add_replica as _, add_system_replica as _, admit_node as _, adopt_survivor as _, advance_links as _, advance_mirror as _, alter_table as _, begin_joining as _, begin_leaving as _, begin_merge as _, begin_split as _, bootstrap_cluster as _, change_access as _, change_link as _, change_mirror as _, change_plans as _, change_view as _, check_drain as _, check_level as _, check_link as _, create_carrier as _, create_link as _, create_table as _, current_zones as _, drop_table as _, enforce_from_the_start as _, finish_drop as _, finish_exchange as _, finish_merge as _, finish_split as _, hold_history as _, join_node as _, mark_ready as _, move_replica as _, name_of_next as _, no_runner as _, note_desired as _, note_recovery as _, plan_zones as _, relieve_lost as _, remove_carrier as _, remove_node as _, remove_replica as _, rename_tables as _, replace_former_view as _, replace_incarnation as _, replace_stale_replicas as _, require_default_ttl as _, rows_of as _, set_balancing as _, set_level as _, set_node_state as _, set_rules as _, set_settings as _, set_zones as _, system_shard as _, unknown_table as _, view_named as _};
use trivet::client::{AccessToken as _, Admin as _, Caching as _, Caller as _, ChangeGroup as _, Changes as _, ChangesBetween as _, Claimed as _, Client as _, Committed as _, Connection as _, Counter as _, Difference as _, Followed as _, FollowedTransactions as _, LoadError as _, Loaded as _, MirroredSchema as _, Options as _, ReadFrom as _, Refreshed as _, Rollback as _, RollbackReport as _, Scan as _, Session as _, Source as _, Table as _, Tls as _, TransactionsPage as _, Tx as _, login as _, metrics as _, orders as _, queue as _};
use trivet::client::metrics::{BROKEN as _, CALLS as _, CONNECTED as _, FLUSHES as _, HOT_KEYS as _, NEAR as _, REFRESHES as _, RETRIES as _, SHARED_READS as _, THROTTLED as _, TIMED_OUT as _, describe as _};
use trivet::client::orders::{ARCHIVE_LIMIT_DEFAULT as _, ARCHIVE_LIMIT_MAX as _, Amount as _, ArchiveParams as _, Archived as _, CHANGES_BYTES_MAX as _, CHECKOUT_JOBS_MAX as _, CHECKOUT_PRODUCTS_MAX as _, CREDIT_FIELD as _, Change as _, CheckedOut as _, Checkout as _, CheckoutJob as _, Created as _, EDGES as _, Expired as _, Found as _, ID_BYTES_MAX as _, IMPORT_DOCUMENTS_MAX as _, ITEMS_MAX as _, ITEM_FIELDS_BYTES_MAX as _, Imported as _, Item as _, ListParams as _, Listed as _, ListedOrder as _, Move as _, Moved as _, NAME_BYTES_MAX as _, NOTE_BYTES_MAX as _, NewOrder as _, OWN_FIELDS_BYTES_MAX as _, Order as _, Orders as _, OwnFields as _, PAGE_SIZE_DEFAULT as _, PAGE_SIZE_MAX as _, PAY_WITHIN_DEFAULT as _, Product as _, QUANTITY_MAX as _, REFUNDS_MAX as _, ReadParams as _, STEPS_MAX as _, Status as _, Step as _, StepRule as _, Steps as _, Submission as _, TOTALS_ORDERS_MAX as _, Totals as _, TransitionParams as _, Update as _, Updated as _, UserStats as _, Way as _, allowed as _, schema as _};
use trivet::client::orders::schema::{ARCHIVE_BY_USER as _, CHECKOUT_TABLES as _, Made as _, ORDERS as _, ORDERS_ARCHIVE as _, ORDERS_BY_USER as _, ORDER_KEYS as _, PRODUCTS as _, PRODUCT_BASE as _, PRODUCT_PRICE as _, PRODUCT_SPEC as _, PRODUCT_STOCK as _, SetUp as _, TABLES as _, TIMEOUTS as _, USER_BALANCES as _, USER_STATS as _, VIEWS as _, check_views as _, set_up as _};
use trivet::client::queue::{ATTEMPTS_DEFAULT as _, Acquired as _, BODY_BYTES_MAX as _, CONCURRENCY_MAX as _, Counts as _, Credit as _, DEAD_PAGE_MAX as _, DELAY_MAX as _, DONE_KEPT as _, DeadLetters as _, Due as _, Expiry as _, Handled as _, Job as _, KEY_BYTES_MAX as _, LEASES_TABLE as _, LEASE_DEFAULT as _, LEASE_MAX as _, LEASE_MIN as _, Lease as _, Leases as _, NewJob as _, PRIORITY_MAX as _, Queue as _, Receipt as _, Receiver as _, Reschedule as _, State as _, TAKE_MAX as _, Take as _, Work as _, head_keys as _, queue_of_table as _, table_of_queue as _};
use trivet::keyspace::{CHANGES_CURSOR_BYTES_MAX as _, ChangesCursor as _, Filter as _, Layout as _, Part as _, ScanCursor as _, ScanPlan as _, ShardMap as _, Watermark as _, Watermarks as _, bounds_of_view as _, key_of_view as _, of_view as _, prefix_end as _, scanned_in_view as _, side as _, slot as _, tag as _, version as _};
use trivet::keyspace::side::{APPLIED as _, OUTCOMES as _, PENDING as _, PendingKind as _, all_departures as _, all_guests as _, applied as _, carrier_range as _, content as _, departure as _, guest as _, guests_of as _, outcome as _, outcome_range as _, outcome_split as _, pending as _, pending_range as _, pending_split as _, shard_of as _, stored as _};
use trivet::keyspace::version::{TIMESTAMP_BYTES as _, key as _, lower as _, prefix as _, split as _, upper as _};
use trivet::limits::{Admission as _, Breaker as _, CLOCKS_AGREE_MS as _, CLOCK_NOTED_MS as _, ClockJudge as _, Clocks as _, FreeSpace as _, Health as _, Judgement as _, NEW_TIME_AFTER as _, Reserve as _, RetryBudget as _, Sliding as _, Window as _, apart as _, clocks_agree as _, part as _};
use trivet::orders::{ARCHIVE_LIMIT_DEFAULT as _, ARCHIVE_LIMIT_MAX as _, Amount as _, ArchiveParams as _, Archived as _, CHANGES_BYTES_MAX as _, CHECKOUT_JOBS_MAX as _, CHECKOUT_PRODUCTS_MAX as _, CREDIT_FIELD as _, Change as _, CheckedOut as _, Checkout as _, CheckoutJob as _, Created as _, EDGES as _, Expired as _, Found as _, ID_BYTES_MAX as _, IMPORT_DOCUMENTS_MAX as _, ITEMS_MAX as _, ITEM_FIELDS_BYTES_MAX as _, Imported as _, Item as _, ListParams as _, Listed as _, ListedOrder as _, Move as _, Moved as _, NAME_BYTES_MAX as _, NOTE_BYTES_MAX as _, NewOrder as _, OWN_FIELDS_BYTES_MAX as _, Order as _, Orders as _, OwnFields as _, PAGE_SIZE_DEFAULT as _, PAGE_SIZE_MAX as _, PAY_WITHIN_DEFAULT as _, Product as _, QUANTITY_MAX as _, REFUNDS_MAX as _, ReadParams as _, STEPS_MAX as _, Status as _, Step as _, StepRule as _, Steps as _, Submission as _, TOTALS_ORDERS_MAX as _, Totals as _, TransitionParams as _, Update as _, Updated as _, UserStats as _, Way as _, allowed as _, schema as _};
use trivet::orders::schema::{ARCHIVE_BY_USER as _, CHECKOUT_TABLES as _, Made as _, ORDERS as _, ORDERS_ARCHIVE as _, ORDERS_BY_USER as _, ORDER_KEYS as _, PRODUCTS as _, PRODUCT_BASE as _, PRODUCT_PRICE as _, PRODUCT_SPEC as _, PRODUCT_STOCK as _, SetUp as _, TABLES as _, TIMEOUTS as _, USER_BALANCES as _, USER_STATS as _, VIEWS as _, check_views as _, set_up as _};
use trivet::queue::{ATTEMPTS_DEFAULT as _, Acquired as _, BODY_BYTES_MAX as _, CONCURRENCY_MAX as _, Counts as _, Credit as _, DEAD_PAGE_MAX as _, DELAY_MAX as _, DONE_KEPT as _, DeadLetters as _, Due as _, Expiry as _, Handled as _, Job as _, KEY_BYTES_MAX as _, LEASES_TABLE as _, LEASE_DEFAULT as _, LEASE_MAX as _, LEASE_MIN as _, Lease as _, Leases as _, NewJob as _, PRIORITY_MAX as _, Queue as _, Receipt as _, Receiver as _, Reschedule as _, State as _, TAKE_MAX as _, Take as _, Work as _, head_keys as _, queue_of_table as _, table_of_queue as _};
use trivet::runtime::{Clock as _, Guard as _, Guarded as _, Instant as _, Lifecycle as _, Live as _, ManualClock as _, Pool as _, SEEN_AHEAD_MAX_MS as _, Stopwatch as _, Task as _, Timekeeper as _, Wait as _, cryptography as _, lead_of as _, planted as _, random_u64 as _, secret_bytes as _, simulation as _, sleep as _, sleep_until as _, spawn as _, spawn_blocking as _, timeout as _, timeout_at as _, waiting as _, yield_now as _};
use trivet::runtime::planted::{Bug as _, is as _};
use trivet::runtime::simulation::{DiskPace as _, Entered as _, Scope as _, Settings as _, active as _, disk_syncs as _, disk_writes as _, enter as _};
use trivet::types::{Action as _, Afterwards as _, Allowance as _, Answer as _, Attempts as _, AutoOff as _, BoundedIncrement as _, Cascades as _, Change as _, ChangeKind as _, ChangesPage as _, ChangesRequest as _, Check as _, Claim as _, ClaimedShard as _, Class as _, ClusterId as _, Comparison as _, Condition as _, ConnectionKind as _, ConnectionOffer as _, CutSchema as _, Difference as _, Edition as _, Epoch as _, Error as _, Evacuation as _, ExchangeIntent as _, FEED_BYTES_MAX as _, FEED_POSITION_BYTES_MAX as _, FEED_ROWS_MAX as _, Facts as _, Failed as _, Fed as _, FedRange as _, Feed as _, FieldChange as _, FieldEdit as _, FieldTest as _, FilteredBounds as _, Header as _, IDEMPOTENCY_TABLE as _, Incarnation as _, Kind as _, KnownOutage as _, LINKS_TABLE as _, LeaderPriority as _, Level as _, Limits as _, Link as _, LinkAction as _, LinkCause as _, LinkCopy as _, LinkId as _, LinkReport as _, LinkRequests as _, LinkRow as _, LinkSource as _, LinkState as _, LinkStatus as _, LinkTarget as _, LinkedTable as _, Lookup as _, MIRROR_HOLD_MS_DEFAULT as _, Matches as _, MergeIntent as _, MirrorCause as _, MirrorChange as _, MirrorCut as _, MirrorFacts as _, MirrorReport as _, MirrorRole as _, MirrorRow as _, MirrorSchema as _, MirrorState as _, MirrorStatus as _, MirrorVerification as _, MirroredTable as _, NodeId as _, Observed as _, OnBadRow as _, Operation as _, Outcome as _, Outcomes as _, Page as _, Partitioning as _, PeerOffer as _, Period as _, Plan as _, Planned as _, Position as _, Problem as _, ProblemCode as _, QUEUE_TABLE_PREFIX as _, QUOTAS_TABLE as _, RUNNERS_TAG as _, Rank as _, RateLimit as _, Read as _, ReadLevel as _, Reason as _, ReplicaDescriptor as _, ReplicaId as _, ReplicaRole as _, Request as _, RequestId as _, Response as _, Result as _, RetainedLog as _, Role as _, Row as _, Rule as _, RuleSet as _, RunnerOffer as _, SHARDS_MAX as _, ScanBounds as _, ScanRequest as _, SeenRequests as _, Severity as _, ShardDescriptor as _, ShardId as _, ShardSurvey as _, Sharing as _, Site as _, Slot as _, Source as _, SourceTable as _, SplitIntent as _, Step as _, SwitchReview as _, TABLE_NAME_BYTES_MAX as _, TRANSACTION_BYTES_MAX as _, TRANSACTION_OPERATIONS_MAX as _, TableDescriptor as _, TableId as _, TableRef as _, TableState as _, Template as _, Test as _, Timestamp as _, Token as _, TopicFormat as _, TraceParent as _, Transaction as _, Tripped as _, Verb as _, Verification as _, Versioned as _, ViewDescriptor as _, ViewKey as _, ViewRow as _, Write as _, WriteFloor as _, ZoneChange as _, ZoneNode as _, ZoneReport as _, check_table_name as _, in_words as _, is_mirrored as _, lost_majority as _, no_mirror as _, nodes_are_down as _, parse_duration as _, percent_decoded as _, percent_encoded as _, settle_plans as _, show_duration_ms as _, split_address as _, split_target as _};
use trivet::wire::{AccessToken as _, CLASS_HEADER as _, Channel as _, Credentials as _, IncomingCall as _, Question as _, REQUEST_BYTES_MAX as _, RESPONSE_BYTES_MAX as _, Responds as _, Tls as _, USER_HEADER as _, access as _, admin as _, answer as _, call as _, channel as _, check as _, decode_answer as _, encode_call as _, encode_header as _, encode_timeout as _, error_of_failure as _, error_of_status as _, errors as _, explain as _, explain_old_node as _, max_source_age as _, name_failed_operation as _, pem as _, proto as _, read_level as _, tls as _, to_failure as _, to_status as _, waits_for_changes as _};
use trivet::wire::access::{AccessChange as _, AccessList as _, AnonymousCaller as _, AuditedTables as _, CallersResponse as _, GrantInfo as _, IssuedToken as _, LoginRequest as _, NewToken as _, RoleInfo as _, TokenInfo as _, UserChange as _, UserInfo as _, WhoAmIResponse as _};
use trivet::wire::admin::{AccessEntry as _, BadDocumentDetails as _, BadDocumentGroup as _, BalanceReport as _, ChangedSetting as _, ChecksumReport as _, ClusterStatus as _, Content as _, DEFINITION_BYTES_MAX as _, GROUP_DELIMITER_BYTES_MAX as _, HISTORY_MS_DEFAULT as _, HistoryHold as _, LackingField as _, LevelReport as _, NewTable as _, NewView as _, NodeDetails as _, NodeProbes as _, NodeSetting as _, NodeShare as _, Probe as _, ProbeReport as _, Renaming as _, ReplicaChecksum as _, ReplicaDetails as _, RowDifference as _, RuleForecast as _, RuleSwitch as _, RulesChange as _, RulesPreview as _, RulesReport as _, SHARDS_MAX as _, Setting as _, SettingsChange as _, SettingsOutcome as _, SettingsReport as _, ShardDetails as _, ShardLoad as _, SlowCall as _, SlowCalls as _, SlowDetails as _, SlowEntry as _, SlowFilter as _, SlowGroup as _, SlowReport as _, SplitPoint as _, SplitReport as _, TableChange as _, TableDetails as _, TableLoad as _, TableLoads as _, Topology as _, ViewDetails as _, ViewDocuments as _, ViewLag as _, ViewState as _, ViewVerification as _, role_definition as _, rule_definition as _, table_definition as _, view_definition as _};
use trivet::wire::channel::{CLUSTER_HEADER as _, Channel as _, Dial as _, Meant as _, Simulated as _, awaits_name_server as _, dial_with as _, distrust as _, resolve as _, why_not as _};
use trivet::wire::errors::{DOMAIN as _, REASON_TRAILER as _, code as _, error_of_failure as _, error_of_status as _, explain as _, to_failure as _, to_status as _};
use trivet::wire::pem::{CA_FILE as _, CERTIFICATE_FILE as _, KEY_FILE as _, Pem as _, certificates as _, certified_key as _, flaw as _, provider as _};
use trivet::wire::proto::{DESCRIPTORS as _, internal as _, orders as _, queue as _, v1 as _};
use trivet::wire::proto::internal::{Abandon as _, Absorb as _, Add as _, AppendRequest as _, AppendResponse as _, AppliedState as _, AskRequest as _, AskResponse as _, Attempt as _, ChildReplica as _, Clearing as _, Command as _, CommitRecord as _, Condition as _, Config as _, ConfirmQuestion as _, ConfirmedIndex as _, Decide as _, DefaultTtl as _, Departure as _, Entry as _, Exchange as _, FedPart as _, Feed as _, FeedCommand as _, Feeds as _, FieldChange as _, FieldTest as _, Finish as _, Forget as _, Frame as _, FrameBatch as _, GuestList as _, Intake as _, Joint as _, Leaver as _, ListedGuest as _, LockRecord as _, LogId as _, Member as _, Membership as _, MendedRow as _, Mending as _, ObservedValue as _, Operation as _, OptionalInteger as _, OutcomeRecord as _, Patch as _, Piece as _, Position as _, PositionStep as _, Proposal as _, RaftMark as _, ReplicaRecord as _, RequestId as _, Seal as _, SnapshotChunk as _, SnapshotData as _, SnapshotDone as _, SnapshotHeader as _, Split as _, StepAnswer as _, StoredMembership as _, TransactionStep as _, TransferRequest as _, Trimmed as _, Upkeep as _, Vote as _, VoteRequest as _, VoteResponse as _, append_response as _, condition as _, entry as _, feed_command as _, field_change as _, operation as _, peer_client as _, peer_server as _, snapshot_chunk as _, transaction_step as _, upkeep as _};
use trivet::wire::proto::internal::append_response::{Outcome as _};
use trivet::wire::proto::internal::condition::{Test as _};
use trivet::wire::proto::internal::entry::{Payload as _};
use trivet::wire::proto::internal::feed_command::{What as _};
use trivet::wire::proto::internal::field_change::{Edit as _};
use trivet::wire::proto::internal::operation::{Action as _};
use trivet::wire::proto::internal::peer_client::{PeerClient as _};
use trivet::wire::proto::internal::peer_server::{Peer as _, PeerServer as _, SERVICE_NAME as _};
use trivet::wire::proto::internal::snapshot_chunk::{Part as _};
use trivet::wire::proto::internal::transaction_step::{Step as _};
use trivet::wire::proto::internal::upkeep::{What as _};
use trivet::wire::proto::orders::{v1 as _};
use trivet::wire::proto::orders::v1::{ArchiveRequest as _, ArchiveResponse as _, CheckoutJob as _, CheckoutRequest as _, CheckoutResponse as _, CreateOrderRequest as _, CreateOrderResponse as _, GetOrderRequest as _, GetOrderResponse as _, GetProductRequest as _, GetProductResponse as _, GetStepsRequest as _, Item as _, ListUserOrdersRequest as _, ListUserOrdersResponse as _, ListedOrder as _, Order as _, OrderChange as _, OrderStatus as _, SetStepsRequest as _, Shortage as _, Step as _, StepRule as _, StepsResponse as _, TransitionRequest as _, TransitionResponse as _, UpdateOrderRequest as _, UpdateOrderResponse as _, UserStatsRequest as _, UserStatsResponse as _, orders_client as _, orders_server as _};
use trivet::wire::proto::orders::v1::orders_client::{OrdersClient as _};
use trivet::wire::proto::orders::v1::orders_server::{Orders as _, OrdersServer as _, SERVICE_NAME as _};
use trivet::wire::proto::queue::{v1 as _};
use trivet::wire::proto::queue::v1::{AckRequest as _, AcquireRequest as _, AcquireResponse as _, CountRequest as _, CountResponse as _, FailRequest as _, Job as _, JobRequest as _, JobState as _, Lease as _, ListDeadRequest as _, ListDeadResponse as _, ListRequest as _, ListResponse as _, PutInTransactionRequest as _, PutRequest as _, PutResponse as _, QueueInfo as _, ReceiveRequest as _, ReceiveResponse as _, ReleaseRequest as _, ReleaseResponse as _, RenewLeaseRequest as _, RenewRequest as _, RescheduleRequest as _, TakeRequest as _, TakeResponse as _, leases_client as _, leases_server as _, queue_client as _, queue_server as _, reschedule_request as _};
use trivet::wire::proto::queue::v1::leases_client::{LeasesClient as _};
use trivet::wire::proto::queue::v1::leases_server::{Leases as _, LeasesServer as _, SERVICE_NAME as _};
use trivet::wire::proto::queue::v1::queue_client::{QueueClient as _};
use trivet::wire::proto::queue::v1::queue_server::{Queue as _, QueueServer as _, SERVICE_NAME as _};
use trivet::wire::proto::queue::v1::reschedule_request::{Due as _};
use trivet::wire::proto::v1::{AccessChange as _, AccessExport as _, AccessList as _, Add as _, AlterTableRequest as _, AnonymousCaller as _, Answer as _, ApplyRulesRequest as _, ApplyRulesResponse as _, ApproveRequest as _, AuditedTables as _, BalanceRequest as _, BalanceResponse as _, BatchGetRequest as _, BatchGetResponse as _, Call as _, CallWait as _, CallersRequest as _, CallersResponse as _, CapacityLoss as _, CapacityNode as _, CapacityRequest as _, CapacityResponse as _, CatalogObject as _, Change as _, ChangeKind as _, ChangeLinkRequest as _, ChangeLinkResponse as _, ChangeMirrorRequest as _, ChangeMirrorResponse as _, ChangeSettingsRequest as _, ChangeSettingsResponse as _, ChangeZonesRequest as _, ChangedSetting as _, ChangesRequest as _, ChangesResponse as _, CheckRequest as _, CheckResponse as _, ChecksumRequest as _, ChecksumResponse as _, ClaimRequest as _, ClaimResponse as _, CompareAndSwapRequest as _, Condition as _, ConnectionKind as _, CreateLinkRequest as _, CreateLinkResponse as _, CreateTableRequest as _, CreateViewRequest as _, DecommissionRequest as _, DecommissionResponse as _, DeleteRequest as _, DescribeShardRequest as _, DescribeTableRequest as _, DescribeViewRequest as _, DropTableRequest as _, DropTableResponse as _, EarlierChanges as _, EarlierLink as _, Evacuation as _, ExpectedObject as _, Expire as _, ExportAccessRequest as _, Failure as _, FedRange as _, FedRow as _, FeedRequest as _, FeedResponse as _, FieldChange as _, FieldTest as _, FilteredLookupRequest as _, FilteredScanRequest as _, GetMirrorRequest as _, GetMirrorResponse as _, GetMirrorSchemaRequest as _, GetMirrorSchemaResponse as _, GetRequest as _, GetResponse as _, GrantInfo as _, Header as _, HistoryRequest as _, HoldHistoryRequest as _, HoldHistoryResponse as _, ImportAccessRequest as _, ImportAccessResponse as _, IncrementAtLeastRequest as _, IncrementRequest as _, Integer as _, IssuedToken as _, LackingField as _, LimitsRequest as _, LimitsResponse as _, LinkAction as _, LinkCause as _, LinkCopy as _, LinkInfo as _, LinkRequests as _, LinkState as _, LinkStatus as _, LinkVerification as _, ListAccessRequest as _, ListLinksRequest as _, ListLinksResponse as _, ListObjectsRequest as _, ListObjectsResponse as _, ListPlansRequest as _, ListPlansResponse as _, ListRulesRequest as _, ListSettingsRequest as _, ListSettingsResponse as _, ListTablesRequest as _, ListTablesResponse as _, ListViewsRequest as _, ListViewsResponse as _, ListZonesRequest as _, LoginRequest as _, LogoutRequest as _, LogoutResponse as _, LookupRequest as _, LookupResponse as _, MergeShardsRequest as _, MergeShardsResponse as _, MoveShardRequest as _, MoveShardResponse as _, NewToken as _, NodeInfo as _, NodeProbes as _, NodeSetting as _, NodeShare as _, ObjectKind as _, Observed as _, Operation as _, Partitioning as _, Patch as _, PauseViewRequest as _, PipelineRequest as _, PipelineResponse as _, PlanInfo as _, PlanStepInfo as _, ProbeRequest as _, ProbeResponse as _, ProbeResult as _, Problem as _, ProposeRequest as _, ProposedStep as _, Put as _, PutRequest as _, ReadLevel as _, Reason as _, RenameTablesRequest as _, RenameTablesResponse as _, ReplicaChecksum as _, ReplicaInfo as _, RequestId as _, RetainedLog as _, Role as _, RoleInfo as _, RollbackRequest as _, Row as _, RowDifference as _, RowSample as _, RuleForecast as _, RuleInfo as _, RuleSet as _, RuleSwitch as _, RunStepRequest as _, RunStepResponse as _, ScanRange as _, ScanRequest as _, ScanResponse as _, SetApprovalsRequest as _, SetApprovalsResponse as _, SetBalancingRequest as _, SetBalancingResponse as _, SetStandingRequest as _, Setting as _, SettingValue as _, ShardInfo as _, ShardLoad as _, ShardVerification as _, Site as _, SlowCall as _, SlowCallsRequest as _, SlowCallsResponse as _, SlowGroup as _, SnapshotRequest as _, SnapshotResponse as _, SplitShardRequest as _, SplitShardResponse as _, StatusRequest as _, StatusResponse as _, Step as _, StoredToken as _, StoredUser as _, Switch as _, SwitchesRequest as _, SwitchesResponse as _, TableCondition as _, TableInfo as _, TableLoad as _, TableLoadsRequest as _, TableLoadsResponse as _, TableOperation as _, TableRenaming as _, TokenInfo as _, TopologyRequest as _, TopologyResponse as _, TransactRequest as _, TransferLeaderRequest as _, TransferLeaderResponse as _, TruncateTableRequest as _, UnfitDocument as _, UnfitDocuments as _, UpgradeRequest as _, UpgradeResponse as _, UserChange as _, UserInfo as _, VerifyViewRequest as _, VerifyViewResponse as _, Versioned as _, ViewDocuments as _, ViewInfo as _, ViewLag as _, ViewRow as _, ViewState as _, WhoAmIRequest as _, WhoAmIResponse as _, WithdrawRequest as _, WithdrawResponse as _, WriteRequest as _, WriteResponse as _, ZoneNode as _, ZoneReport as _, access_change as _, answer as _, apply_client as _, apply_server as _, approval_client as _, approval_server as _, auth_client as _, auth_server as _, backup_client as _, backup_server as _, call as _, change_zones_request as _, changes_request as _, cluster_client as _, cluster_server as _, compare_and_swap_request as _, condition as _, field_change as _, field_test as _, import_access_request as _, kv_client as _, kv_server as _, link_client as _, link_server as _, mirror_client as _, mirror_server as _, operation as _, read_level as _, rule_client as _, rule_server as _, scan_request as _, settings_client as _, settings_server as _, site as _, split_shard_request as _, step as _, table_client as _, table_server as _, view_client as _, view_server as _, zone_client as _, zone_server as _};
use trivet::wire::proto::v1::access_change::{Change as _};
use trivet::wire::proto::v1::answer::{Answer as _};
use trivet::wire::proto::v1::apply_client::{ApplyClient as _};
use trivet::wire::proto::v1::apply_server::{Apply as _, ApplyServer as _, SERVICE_NAME as _};
use trivet::wire::proto::v1::approval_client::{ApprovalClient as _};
use trivet::wire::proto::v1::approval_server::{Approval as _, ApprovalServer as _, SERVICE_NAME as _};
use trivet::wire::proto::v1::auth_client::{AuthClient as _};
use trivet::wire::proto::v1::auth_server::{Auth as _, AuthServer as _, SERVICE_NAME as _};
use trivet::wire::proto::v1::backup_client::{BackupClient as _};
use trivet::wire::proto::v1::backup_server::{Backup as _, BackupServer as _, SERVICE_NAME as _};
use trivet::wire::proto::v1::call::{Call as _};
use trivet::wire::proto::v1::change_zones_request::{Change as _};
use trivet::wire::proto::v1::changes_request::{Bounds as _};
use trivet::wire::proto::v1::cluster_client::{ClusterClient as _};
use trivet::wire::proto::v1::cluster_server::{Cluster as _, ClusterServer as _, SERVICE_NAME as _};
use trivet::wire::proto::v1::compare_and_swap_request::{Expected as _};
use trivet::wire::proto::v1::condition::{Test as _};
use trivet::wire::proto::v1::field_change::{Edit as _};
use trivet::wire::proto::v1::field_test::{Test as _};
use trivet::wire::proto::v1::import_access_request::{Entry as _};
use trivet::wire::proto::v1::kv_client::{KvClient as _};
use trivet::wire::proto::v1::kv_server::{Kv as _, KvServer as _, SERVICE_NAME as _};
use trivet::wire::proto::v1::link_client::{LinkClient as _};
use trivet::wire::proto::v1::link_server::{Link as _, LinkServer as _, SERVICE_NAME as _};
use trivet::wire::proto::v1::mirror_client::{MirrorClient as _};
use trivet::wire::proto::v1::mirror_server::{Mirror as _, MirrorServer as _, SERVICE_NAME as _};
use trivet::wire::proto::v1::operation::{Action as _};
use trivet::wire::proto::v1::read_level::{Level as _};
use trivet::wire::proto::v1::rule_client::{RuleClient as _};
use trivet::wire::proto::v1::rule_server::{Rule as _, RuleServer as _, SERVICE_NAME as _};
use trivet::wire::proto::v1::scan_request::{Bounds as _};
use trivet::wire::proto::v1::settings_client::{SettingsClient as _};
use trivet::wire::proto::v1::settings_server::{SERVICE_NAME as _, Settings as _, SettingsServer as _};
use trivet::wire::proto::v1::site::{Site as _};
use trivet::wire::proto::v1::split_shard_request::{At as _};
use trivet::wire::proto::v1::step::{Request as _};
use trivet::wire::proto::v1::table_client::{TableClient as _};
use trivet::wire::proto::v1::table_server::{SERVICE_NAME as _, Table as _, TableServer as _};
use trivet::wire::proto::v1::view_client::{ViewClient as _};
use trivet::wire::proto::v1::view_server::{SERVICE_NAME as _, View as _, ViewServer as _};
use trivet::wire::proto::v1::zone_client::{ZoneClient as _};
use trivet::wire::proto::v1::zone_server::{SERVICE_NAME as _, Zone as _, ZoneServer as _};
use trivet::wire::tls::{AccessToken as _, Credentials as _, Distrust as _, NODE_NAME as _, Tls as _};

fn _0() { let _: &bool = &any::<catalog::BalancingRow>().paused; }
fn _1() { has!(catalog::BalancingRow: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _2() { let _: &types::ClusterId = &any::<catalog::ClusterRow>().id; }
fn _3() { let _: &u64 = &any::<catalog::ClusterRow>().created_ms; }
fn _4() { has!(catalog::ClusterRow: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _5() { if let catalog::Counter::Table = &any::<catalog::Counter>() { } }
fn _6() { if let catalog::Counter::Shard = &any::<catalog::Counter>() { } }
fn _7() { if let catalog::Counter::Replica = &any::<catalog::Counter>() { } }
fn _8() { has!(catalog::Counter: Clone + std::cmp::Eq + std::cmp::Ord + std::cmp::PartialEq + std::cmp::PartialOrd + std::fmt::Debug + std::hash::Hash + Copy); }
fn _9() { let _: &[catalog::Counter; 3] = &<catalog::Counter>::ALL; }
fn _10<'a>() { let _: &&'a str = &any::<catalog::CurrentPlan<'a>>().id; }
fn _11<'a>() { let _: &&'a access::Plan = &any::<catalog::CurrentPlan<'a>>().plan; }
fn _12<'a>() { let _: &access::PlanProgress = &any::<catalog::CurrentPlan<'a>>().progress; }
fn _13<'a>(a0: &catalog::CurrentPlan<'a>) { let _: catalog::PlanState = <catalog::CurrentPlan<'a>>::state(a0); }
fn _14<'a>(a0: &catalog::CurrentPlan<'a>) { let _: usize = <catalog::CurrentPlan<'a>>::approvals_missing(a0); }
fn _15() { has!(catalog::Directory: Clone + std::cmp::Eq + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _16<'a>(a0: &catalog::Directory, a1: &'a str) { let _: &'a str = <catalog::Directory>::granted_name(a0, a1); }
fn _17() { let _: catalog::Directory = <catalog::Directory>::empty(); }
fn _18(a0: types::Timestamp, a1: impl std::iter::IntoIterator<Item = (bytes::Bytes, types::Timestamp, bytes::Bytes)>) { let _: types::Result<catalog::Directory> = <catalog::Directory>::from_rows(a0, a1); }
fn _19(a0: &catalog::Directory, a1: types::Timestamp, a2: impl std::iter::IntoIterator<Item = (bytes::Bytes, types::Timestamp, Option<bytes::Bytes>)>) { let _: types::Result<catalog::Directory> = <catalog::Directory>::advance(a0, a1, a2); }
fn _20(a0: &catalog::Directory, a1: impl std::iter::IntoIterator<Item = (bytes::Bytes, types::Timestamp, Option<bytes::Bytes>)>) { let _: types::Result<catalog::Directory> = <catalog::Directory>::apply(a0, a1); }
fn _21(a0: &catalog::Directory) { let _: types::Timestamp = <catalog::Directory>::revision(a0); }
fn _22(a0: &catalog::Directory) { let _: Option<types::ClusterId> = <catalog::Directory>::cluster(a0); }
fn _23(a0: &catalog::Directory) { let _: Option<&catalog::ClusterRow> = <catalog::Directory>::cluster_row(a0); }
fn _24(a0: &catalog::Directory, a1: types::NodeId) { let _: Option<&catalog::NodeRow> = <catalog::Directory>::node(a0, a1); }
fn _25(a0: &catalog::Directory) { let _: _ = <catalog::Directory>::nodes(a0); }
fn _26(a0: &catalog::Directory) { let _: types::Edition = <catalog::Directory>::edition(a0); }
fn _27(a0: &catalog::Directory, a1: types::NodeId) { let _: Option<&catalog::LeftRow> = <catalog::Directory>::left(a0, a1); }
fn _28(a0: &catalog::Directory) { let _: bool = <catalog::Directory>::balancing_is_paused(a0); }
fn _29(a0: &catalog::Directory) { let _: &catalog::ZonesRow = <catalog::Directory>::zones(a0); }
fn _30(a0: &catalog::Directory, a1: catalog::ZonesRow) { let _: catalog::Directory = <catalog::Directory>::with_zones(a0, a1); }
fn _31(a0: &catalog::Directory) { let _: Option<&catalog::RecoveryRow> = <catalog::Directory>::recovery(a0); }
fn _32(a0: &catalog::Directory) { let _: catalog::LevelRow = <catalog::Directory>::level(a0); }
fn _33(a0: &catalog::Directory) { let _: _ = <catalog::Directory>::holds(a0); }
fn _34(a0: &catalog::Directory) { let _: _ = <catalog::Directory>::links(a0); }
fn _35(a0: &catalog::Directory, a1: &str) { let _: Option<&types::LinkRow> = <catalog::Directory>::link(a0, a1); }
fn _36(a0: &catalog::Directory, a1: types::TableId) { let _: Option<(&str, &types::LinkRow)> = <catalog::Directory>::feeding_link(a0, a1); }
fn _37(a0: &catalog::Directory) { let _: Option<&types::MirrorRow> = <catalog::Directory>::mirror(a0); }
fn _38(a0: &catalog::Directory) { let _: types::WriteFloor = <catalog::Directory>::write_floor(a0); }
fn _39(a0: &catalog::Directory) { let _: &_ = <catalog::Directory>::takeovers(a0); }
fn _40(a0: &catalog::Directory) { let _: _ = <catalog::Directory>::rules(a0); }
fn _41(a0: &catalog::Directory) { let _: _ = <catalog::Directory>::settings(a0); }
fn _42(a0: &catalog::Directory, a1: &str) { let _: Option<&str> = <catalog::Directory>::setting(a0, a1); }
fn _43(a0: &catalog::Directory) { let _: &access::Policy = <catalog::Directory>::policy(a0); }
fn _44(a0: &catalog::Directory) { let _: &access::Approvals = <catalog::Directory>::approvals(a0); }
fn _45(a0: &catalog::Directory, a1: types::TableId, a2: u64) { let _: Option<types::Timestamp> = <catalog::Directory>::held_from(a0, a1, a2); }
fn _46(a0: &catalog::Directory, a1: types::TableId) { let _: types::Timestamp = <catalog::Directory>::created(a0, a1); }
fn _47(a0: &catalog::Directory, a1: types::TableId) { let _: Option<types::Timestamp> = <catalog::Directory>::replaced_at(a0, a1); }
fn _48(a0: &catalog::Directory) { let _: _ = <catalog::Directory>::fenced_tables(a0); }
fn _49(a0: &catalog::Directory, a1: &str) { let _: Option<&types::SeenRequests> = <catalog::Directory>::former_requests(a0, a1); }
fn _50(a0: &catalog::Directory, a1: u64) { let _: _ = <catalog::Directory>::former_requests_before(a0, a1); }
fn _51(a0: &catalog::Directory, a1: types::TableId) { let _: Option<&std::sync::Arc<catalog::TableEntry>> = <catalog::Directory>::table(a0, a1); }
fn _52(a0: &catalog::Directory, a1: &str) { let _: Option<&std::sync::Arc<catalog::TableEntry>> = <catalog::Directory>::table_by_name(a0, a1); }
fn _53(a0: &catalog::Directory) { let _: _ = <catalog::Directory>::tables(a0); }
fn _54(a0: &catalog::Directory, a1: &str) { let _: bool = <catalog::Directory>::name_is_taken(a0, a1); }
fn _55(a0: &catalog::Directory, a1: types::TableId) { let _: Option<&types::TableDescriptor> = <catalog::Directory>::descriptor(a0, a1); }
fn _56(a0: &catalog::Directory) { let _: _ = <catalog::Directory>::dropping(a0); }
fn _57(a0: &catalog::Directory, a1: types::ShardId) { let _: Option<&std::sync::Arc<types::ShardDescriptor>> = <catalog::Directory>::shard(a0, a1); }
fn _58(a0: &catalog::Directory, a1: types::ShardId) { let _: Option<&std::sync::Arc<types::ShardDescriptor>> = <catalog::Directory>::serving(a0, a1); }
fn _59(a0: &catalog::Directory) { let _: _ = <catalog::Directory>::shards(a0); }
fn _60(a0: &catalog::Directory) { let _: _ = <catalog::Directory>::carriers(a0); }
fn _61(a0: &catalog::Directory, a1: types::ShardId) { let _: _ = <catalog::Directory>::guests_of(a0, a1); }
fn _62(a0: &catalog::Directory) { let _: _ = <catalog::Directory>::groups(a0); }
fn _63(a0: &catalog::Directory, a1: types::TableId) { let _: _ = <catalog::Directory>::shards_of(a0, a1); }
fn _64(a0: &catalog::Directory, a1: types::ShardId) { let _: bool = <catalog::Directory>::was_dropped(a0, a1); }
fn _65(a0: &catalog::Directory, a1: types::NodeId, a2: types::Incarnation) { let _: _ = <catalog::Directory>::shards_on(a0, a1, a2); }
fn _66(a0: &catalog::Directory) { let _: _ = <catalog::Directory>::stale_replicas(a0); }
fn _67(a0: &catalog::Directory) { let _: std::collections::BTreeMap<types::NodeId, catalog::Load> = <catalog::Directory>::loads(a0); }
fn _68(a0: &catalog::Directory, a1: types::TableId) { let _: bool = <catalog::Directory>::is_dropped(a0, a1); }
fn _69(a0: &catalog::Directory, a1: catalog::Counter) { let _: u64 = <catalog::Directory>::next_id(a0, a1); }
fn _70(a0: &catalog::Directory, a1: &catalog::RowKey) { let _: Option<types::Timestamp> = <catalog::Directory>::version(a0, a1); }
fn _71(a0: &catalog::Directory) { let _: Option<&types::MirrorRow> = <catalog::Directory>::passive_mirror(a0); }
fn _72(a0: &catalog::Directory, a1: types::TableId) { let _: Option<&types::MirrorRow> = <catalog::Directory>::feeding_mirror(a0, a1); }
fn _73(a0: &catalog::Directory, a1: types::TableId) { let _: Option<&types::MirrorRow> = <catalog::Directory>::refusing_mirror(a0, a1); }
fn _74(a0: &catalog::Directory) { let _: Option<&types::SeenRequests> = <catalog::Directory>::requests_of_former_primary(a0); }
fn _75(a0: &catalog::Directory, a1: types::TableId) { let _: Option<types::LinkId> = <catalog::Directory>::fed_by(a0, a1); }
fn _76(a0: &catalog::Directory) { let _: _ = <catalog::Directory>::mirrored_tables(a0); }
fn _77(a0: &catalog::Directory, a1: Option<u64>, a2: u64) { let _: types::MirrorSchema = <catalog::Directory>::mirror_schema(a0, a1, a2); }
fn _78(a0: &catalog::Directory, a1: types::TableId) { let _: bool = <catalog::Directory>::has_mirrored_rows(a0, a1); }
fn _79(a0: &catalog::Directory, a1: u64) { let _: Vec<catalog::CurrentPlan<'_>> = <catalog::Directory>::plans(a0, a1); }
fn _80(a0: &catalog::Directory, a1: &str, a2: u64) { let _: types::Result<catalog::CurrentPlan<'_>> = <catalog::Directory>::plan(a0, a1, a2); }
fn _81(a0: &catalog::Directory, a1: types::NodeId, a2: u64) { let _: Option<&types::Evacuation> = <catalog::Directory>::evacuation_of(a0, a1, a2); }
fn _82(a0: &catalog::Directory, a1: types::NodeId, a2: u64) { let _: types::LeaderPriority = <catalog::Directory>::leader_priority(a0, a1, a2); }
fn _83(a0: &catalog::Directory, a1: types::NodeId, a2: u64) { let _: bool = <catalog::Directory>::is_in_service(a0, a1, a2); }
fn _84(a0: &catalog::Directory, a1: types::NodeId, a2: u64) { let _: Option<String> = <catalog::Directory>::why_out_of_service(a0, a1, a2); }
fn _85(a0: &catalog::Directory) { let _: std::collections::BTreeMap<&str, Vec<types::ShardId>> = <catalog::Directory>::critical_zones(a0); }
fn _86(a0: &catalog::Directory, a1: u64, a2: impl std::ops::Fn(types::NodeId) -> bool) { let _: Vec<types::ShardId> = <catalog::Directory>::shards_at_risk(a0, a1, a2); }
fn _87() { let _: &types::Timestamp = &any::<catalog::HistoryRow>().created; }
fn _88() { let _: &bool = &any::<catalog::HistoryRow>().replaces; }
fn _89() { has!(catalog::HistoryRow: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + Default + std::fmt::Debug + Copy); }
fn _90() { let _: &Vec<types::TableId> = &any::<catalog::HoldRow>().tables; }
fn _91() { let _: &types::Timestamp = &any::<catalog::HoldRow>().from; }
fn _92() { let _: &u64 = &any::<catalog::HoldRow>().until_ms; }
fn _93() { let _: &bool = &any::<catalog::HoldRow>().awaits_next; }
fn _94() { has!(catalog::HoldRow: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _95() { let _: &types::Incarnation = &any::<catalog::LeftRow>().incarnation; }
fn _96() { let _: &u64 = &any::<catalog::LeftRow>().left_ms; }
fn _97() { has!(catalog::LeftRow: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _98() { let _: &types::Level = &any::<catalog::LevelRow>().level; }
fn _99() { let _: &Option<types::Level> = &any::<catalog::LevelRow>().next; }
fn _100() { has!(catalog::LevelRow: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + Default + std::fmt::Debug + Copy); }
fn _101(a0: &catalog::LevelRow) { let _: types::Level = <catalog::LevelRow>::required(a0); }
fn _102() { let _: &u32 = &any::<catalog::Load>().replicas; }
fn _103() { let _: &u32 = &any::<catalog::Load>().leaders; }
fn _104() { has!(catalog::Load: Clone + std::cmp::Eq + std::cmp::PartialEq + Default + std::fmt::Debug + Copy); }
fn _105() { let _: &types::NodeId = &any::<catalog::LostNode>().node; }
fn _106() { let _: &types::Incarnation = &any::<catalog::LostNode>().incarnation; }
fn _107() { let _: &String = &any::<catalog::LostNode>().address; }
fn _108() { has!(catalog::LostNode: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _109() { let _: &u64 = &any::<catalog::NextIds>().table; }
fn _110() { let _: &u64 = &any::<catalog::NextIds>().shard; }
fn _111() { let _: &u64 = &any::<catalog::NextIds>().replica; }
fn _112() { has!(catalog::NextIds: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + Default + std::fmt::Debug + Copy); }
fn _113() { let _: &types::NodeId = &any::<catalog::NodeRow>().id; }
fn _114() { let _: &types::Incarnation = &any::<catalog::NodeRow>().incarnation; }
fn _115() { let _: &String = &any::<catalog::NodeRow>().address; }
fn _116() { let _: &String = &any::<catalog::NodeRow>().http_address; }
fn _117() { let _: &String = &any::<catalog::NodeRow>().zone; }
fn _118() { let _: &String = &any::<catalog::NodeRow>().version; }
fn _119() { let _: &u64 = &any::<catalog::NodeRow>().joined_ms; }
fn _120() { let _: &catalog::NodeState = &any::<catalog::NodeRow>().standing; }
fn _121() { has!(catalog::NodeRow: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _122() { if let catalog::NodeState::Serving = &any::<catalog::NodeState>() { } }
fn _123() { if let catalog::NodeState::Spare = &any::<catalog::NodeState>() { } }
fn _124() { if let catalog::NodeState::Draining = &any::<catalog::NodeState>() { } }
fn _125() { has!(catalog::NodeState: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + Default + std::fmt::Debug + std::hash::Hash + Copy); }
fn _126(a0: &catalog::NodeState) { let _: bool = <catalog::NodeState>::is_serving(a0); }
fn _127(a0: &str) { let _: types::Result<catalog::NodeState> = <catalog::NodeState>::named(a0); }
fn _128(a0: catalog::NodeState) { let _: &'static str = <catalog::NodeState>::as_str(a0); }
fn _129() { if let catalog::PlanState::Approved = &any::<catalog::PlanState>() { } }
fn _130() { if let catalog::PlanState::Waiting = &any::<catalog::PlanState>() { } }
fn _131() { if let catalog::PlanState::Stale = &any::<catalog::PlanState>() { } }
fn _132() { if let catalog::PlanState::Used = &any::<catalog::PlanState>() { } }
fn _133() { has!(catalog::PlanState: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + Copy); }
fn _134(a0: catalog::PlanState) { let _: &'static str = <catalog::PlanState>::as_str(a0); }
fn _135(a0: catalog::PlanState) { let _: bool = <catalog::PlanState>::is_open(a0); }
fn _136() { let _: &types::ReplicaId = &any::<catalog::RecoveredReplica>().id; }
fn _137() { let _: &types::NodeId = &any::<catalog::RecoveredReplica>().node; }
fn _138() { let _: &types::Incarnation = &any::<catalog::RecoveredReplica>().incarnation; }
fn _139() { has!(catalog::RecoveredReplica: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + Copy); }
fn _140() { let _: &types::ShardId = &any::<catalog::RecoveredShard>().shard; }
fn _141() { let _: &catalog::RecoveredReplica = &any::<catalog::RecoveredShard>().heir; }
fn _142() { let _: &Vec<catalog::RecoveredReplica> = &any::<catalog::RecoveredShard>().others; }
fn _143() { let _: &bool = &any::<catalog::RecoveredShard>().released; }
fn _144() { has!(catalog::RecoveredShard: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _145() { let _: &u64 = &any::<catalog::RecoveryRow>().id; }
fn _146() { let _: &u64 = &any::<catalog::RecoveryRow>().made_ms; }
fn _147() { let _: &Vec<catalog::LostNode> = &any::<catalog::RecoveryRow>().lost; }
fn _148() { let _: &Vec<catalog::RecoveredShard> = &any::<catalog::RecoveryRow>().shards; }
fn _149() { let _: &Vec<types::ShardId> = &any::<catalog::RecoveryRow>().gone; }
fn _150() { let _: &catalog::NextIds = &any::<catalog::RecoveryRow>().next_ids; }
fn _151() { has!(catalog::RecoveryRow: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _152(a0: &catalog::RecoveryRow, a1: &catalog::RecoveryRow) { let _: catalog::RecoveryRow = <catalog::RecoveryRow>::after(a0, a1); }
fn _153(a0: &catalog::RecoveryRow, a1: types::ShardId) { let _: Option<&catalog::RecoveredShard> = <catalog::RecoveryRow>::of(a0, a1); }
fn _154(a0: &catalog::RecoveryRow, a1: types::ShardId) { let _: bool = <catalog::RecoveryRow>::concerns(a0, a1); }
fn _155(a0: &catalog::RecoveryRow, a1: types::NodeId, a2: types::Incarnation) { let _: bool = <catalog::RecoveryRow>::has_lost(a0, a1, a2); }
fn _156() { if let catalog::RowKey::Cluster = &any::<catalog::RowKey>() { } }
fn _157() { if let catalog::RowKey::Node(f0, ..) = &any::<catalog::RowKey>() { let _: &types::NodeId = f0; } }
fn _158() { if let catalog::RowKey::Left(f0, ..) = &any::<catalog::RowKey>() { let _: &types::NodeId = f0; } }
fn _159() { if let catalog::RowKey::Balancing = &any::<catalog::RowKey>() { } }
fn _160() { if let catalog::RowKey::Recovery = &any::<catalog::RowKey>() { } }
fn _161() { if let catalog::RowKey::Level = &any::<catalog::RowKey>() { } }
fn _162() { if let catalog::RowKey::Hold(f0, ..) = &any::<catalog::RowKey>() { let _: &String = f0; } }
fn _163() { if let catalog::RowKey::Rule(f0, ..) = &any::<catalog::RowKey>() { let _: &String = f0; } }
fn _164() { if let catalog::RowKey::Access(f0, ..) = &any::<catalog::RowKey>() { let _: &String = f0; } }
fn _165() { if let catalog::RowKey::Table(f0, ..) = &any::<catalog::RowKey>() { let _: &types::TableId = f0; } }
fn _166() { if let catalog::RowKey::TableName(f0, ..) = &any::<catalog::RowKey>() { let _: &String = f0; } }
fn _167() { if let catalog::RowKey::History(f0, ..) = &any::<catalog::RowKey>() { let _: &types::TableId = f0; } }
fn _168() { if let catalog::RowKey::Shard(f0, f1, ..) = &any::<catalog::RowKey>() { let _: &types::TableId = f0; let _: &types::ShardId = f1; } }
fn _169() { if let catalog::RowKey::Counter(f0, ..) = &any::<catalog::RowKey>() { let _: &catalog::Counter = f0; } }
fn _170() { if let catalog::RowKey::Link(f0, ..) = &any::<catalog::RowKey>() { let _: &String = f0; } }
fn _171() { if let catalog::RowKey::Zones = &any::<catalog::RowKey>() { } }
fn _172() { if let catalog::RowKey::Setting(f0, ..) = &any::<catalog::RowKey>() { let _: &String = f0; } }
fn _173() { if let catalog::RowKey::Mirror = &any::<catalog::RowKey>() { } }
fn _174() { if let catalog::RowKey::WriteFloor = &any::<catalog::RowKey>() { } }
fn _175() { if let catalog::RowKey::Fence(f0, ..) = &any::<catalog::RowKey>() { let _: &types::TableId = f0; } }
fn _176() { if let catalog::RowKey::FormerRequests(f0, ..) = &any::<catalog::RowKey>() { let _: &String = f0; } }
fn _177() { has!(catalog::RowKey: Clone + std::cmp::Eq + std::cmp::Ord + std::cmp::PartialEq + std::cmp::PartialOrd + std::fmt::Debug + std::hash::Hash); }
fn _178(a0: &catalog::RowKey) { let _: bytes::Bytes = <catalog::RowKey>::encode(a0); }
fn _179(a0: &[u8]) { let _: types::Result<Option<catalog::RowKey>> = <catalog::RowKey>::parse(a0); }
fn _180() { let _: &types::TableDescriptor = &any::<catalog::TableEntry>().descriptor; }
fn _181() { let _: &keyspace::Layout = &any::<catalog::TableEntry>().layout; }
fn _182() { let _: &keyspace::ShardMap = &any::<catalog::TableEntry>().shards; }
fn _183() { has!(catalog::TableEntry: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _184() { let _: &Vec<types::Evacuation> = &any::<catalog::ZonesRow>().evacuations; }
fn _185() { let _: &Option<String> = &any::<catalog::ZonesRow>().preferred; }
fn _186() { has!(catalog::ZonesRow: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _187(a0: &catalog::ZonesRow) { let _: bool = <catalog::ZonesRow>::is_empty(a0); }
fn _188(a0: &catalog::ZonesRow, a1: u64) { let _: _ = <catalog::ZonesRow>::active(a0, a1); }
fn _189() { let _: &Option<String> = &any::<catalog::change::Alteration>().name; }
fn _190() { let _: &Option<u32> = &any::<catalog::change::Alteration>().replication; }
fn _191() { let _: &Option<u64> = &any::<catalog::change::Alteration>().history_ms; }
fn _192() { let _: &Option<u64> = &any::<catalog::change::Alteration>().default_ttl_ms; }
fn _193() { let _: &Option<u32> = &any::<catalog::change::Alteration>().read_replicas; }
fn _194() { let _: &Option<String> = &any::<catalog::change::Alteration>().read_replica_zone; }
fn _195() { has!(catalog::change::Alteration: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _196() { let _: &usize = &catalog::change::CHANGE_MAX; }
fn _197() { let _: &types::TableDescriptor = &any::<catalog::change::Creation>().table; }
fn _198() { let _: &Vec<types::ShardDescriptor> = &any::<catalog::change::Creation>().shards; }
fn _199() { let _: &types::Write = &any::<catalog::change::Creation>().write; }
fn _200() { has!(catalog::change::Creation: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _201(a0: catalog::change::Creation, a1: catalog::HistoryRow) { let _: catalog::change::Creation = <catalog::change::Creation>::dated(a0, a1); }
fn _202() { let _: &usize = &catalog::change::JOINING_MAX; }
fn _203() { let _: &String = &any::<catalog::change::NewTable>().name; }
fn _204() { let _: &types::Partitioning = &any::<catalog::change::NewTable>().partitioning; }
fn _205() { let _: &u32 = &any::<catalog::change::NewTable>().shards; }
fn _206() { let _: &Vec<bytes::Bytes> = &any::<catalog::change::NewTable>().split_points; }
fn _207() { let _: &u32 = &any::<catalog::change::NewTable>().replication; }
fn _208() { let _: &u32 = &any::<catalog::change::NewTable>().desired_replication; }
fn _209() { let _: &u32 = &any::<catalog::change::NewTable>().read_replicas; }
fn _210() { let _: &Option<String> = &any::<catalog::change::NewTable>().read_replica_zone; }
fn _211() { let _: &u64 = &any::<catalog::change::NewTable>().history_ms; }
fn _212() { let _: &Option<u64> = &any::<catalog::change::NewTable>().default_ttl_ms; }
fn _213() { let _: &Option<types::ViewDescriptor> = &any::<catalog::change::NewTable>().view; }
fn _214() { let _: &bool = &any::<catalog::change::NewTable>().empties; }
fn _215() { has!(catalog::change::NewTable: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _216() { let _: &u64 = &catalog::change::PLAN_LASTS_MS; }
fn _217() { let _: &usize = &catalog::change::PLAN_STEPS_MAX; }
fn _218() { if let catalog::change::PlanChange::Require(f0, ..) = &any::<catalog::change::PlanChange>() { let _: &bool = f0; } }
fn _219() { if let catalog::change::PlanChange::Propose { id: f0, proposer: f1, hash: f2, steps: f3, .. } = &any::<catalog::change::PlanChange>() { let _: &String = f0; let _: &access::Proposer = f1; let _: &String = f2; let _: &Vec<access::PlanStep> = f3; } }
fn _220() { if let catalog::change::PlanChange::Approve { id: f0, user: f1, .. } = &any::<catalog::change::PlanChange>() { let _: &String = f0; let _: &String = f1; } }
fn _221() { if let catalog::change::PlanChange::Withdraw(f0, ..) = &any::<catalog::change::PlanChange>() { let _: &String = f0; } }
fn _222() { if let catalog::change::PlanChange::Start(f0, f1, ..) = &any::<catalog::change::PlanChange>() { let _: &access::Proposer = f0; let _: &access::PlanStep = f1; } }
fn _223() { if let catalog::change::PlanChange::Finish { id: f0, at: f1, succeeded: f2, .. } = &any::<catalog::change::PlanChange>() { let _: &String = f0; let _: &usize = f1; let _: &bool = f2; } }
fn _224() { has!(catalog::change::PlanChange: serde::Serialize + Clone + std::fmt::Debug); }
fn _225() { if let catalog::change::PlanOutcome::Done = &any::<catalog::change::PlanOutcome>() { } }
fn _226() { if let catalog::change::PlanOutcome::Stored(f0, ..) = &any::<catalog::change::PlanOutcome>() { let _: &String = f0; } }
fn _227() { if let catalog::change::PlanOutcome::Started(f0, f1, ..) = &any::<catalog::change::PlanOutcome>() { let _: &String = f0; let _: &usize = f1; } }
fn _228() { if let catalog::change::PlanOutcome::Unplanned(f0, ..) = &any::<catalog::change::PlanOutcome>() { let _: &String = f0; } }
fn _229() { has!(catalog::change::PlanOutcome: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _230() { let _: &usize = &catalog::change::REMOVALS_MAX; }
fn _231() { let _: &usize = &catalog::change::REPLACEMENTS_MAX; }
fn _232() { let _: &u32 = &catalog::change::REPLICATION_DEFAULT; }
fn _233() { let _: &u32 = &catalog::change::REPLICATION_MAX; }
fn _234() { let _: &usize = &catalog::change::RULES_MAX; }
fn _235() { let _: &String = &any::<catalog::change::Renaming>().name; }
fn _236() { let _: &types::TableId = &any::<catalog::change::Renaming>().id; }
fn _237() { let _: &String = &any::<catalog::change::Renaming>().new_name; }
fn _238() { let _: &bool = &any::<catalog::change::Renaming>().restart_history; }
fn _239() { has!(catalog::change::Renaming: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _240() { let _: &usize = &catalog::change::SHARDS_MAX; }
fn _241() { let _: &u64 = &catalog::change::SYSTEM_HISTORY_MS; }
fn _242() { let _: &&str = &catalog::change::SYSTEM_TABLE; }
fn _243() { let _: &usize = &catalog::change::SYSTEM_VOTERS_MAX; }
fn _244(a0: &catalog::Directory, a1: types::ShardId, a2: types::Epoch) { let _: types::Result<Option<types::Write>> = catalog::change::abandon_merge(a0, a1, a2); }
fn _245(a0: &catalog::Directory, a1: types::ShardId, a2: types::NodeId, a3: types::ReplicaRole) { let _: types::Result<Option<types::Write>> = catalog::change::add_replica(a0, a1, a2, a3); }
fn _246(a0: &catalog::Directory, a1: types::NodeId) { let _: types::Result<Option<types::Write>> = catalog::change::add_system_replica(a0, a1); }
fn _247(a0: &catalog::Directory, a1: &catalog::NodeRow, a2: Option<types::Incarnation>) { let _: types::Result<Option<types::Write>> = catalog::change::admit_node(a0, a1, a2); }
fn _248(a0: &catalog::Directory, a1: types::ShardId, a2: types::Epoch) { let _: types::Result<Option<types::Write>> = catalog::change::adopt_survivor(a0, a1, a2); }
fn _249(a0: &catalog::Directory, a1: &std::collections::BTreeMap<types::LinkId, types::Timestamp>) { let _: types::Result<Option<types::Write>> = catalog::change::advance_links(a0, a1); }
fn _250(a0: &catalog::Directory, a1: types::LinkId, a2: types::Timestamp) { let _: types::Result<Option<types::Write>> = catalog::change::advance_mirror(a0, a1, a2); }
fn _251(a0: &catalog::Directory, a1: &str, a2: &catalog::change::Alteration) { let _: types::Result<(types::TableDescriptor, Option<types::Write>)> = catalog::change::alter_table(a0, a1, a2); }
fn _252(a0: &catalog::Directory, a1: types::ShardId, a2: &[types::ShardId]) { let _: types::Result<Option<types::Write>> = catalog::change::begin_joining(a0, a1, a2); }
fn _253(a0: &catalog::Directory, a1: types::ShardId, a2: &[types::ShardId]) { let _: types::Result<Option<types::Write>> = catalog::change::begin_leaving(a0, a1, a2); }
fn _254(a0: &catalog::Directory, a1: types::ShardId) { let _: types::Result<(types::MergeIntent, Option<types::Write>)> = catalog::change::begin_merge(a0, a1); }
fn _255(a0: &catalog::Directory, a1: types::ShardId, a2: &bytes::Bytes, a3: bool) { let _: types::Result<(types::SplitIntent, Option<types::Write>)> = catalog::change::begin_split(a0, a1, a2, a3); }
fn _256(a0: types::ClusterId, a1: u64, a2: &[catalog::NodeRow]) { let _: types::Result<types::Write> = catalog::change::bootstrap_cluster(a0, a1, a2); }
fn _257(a0: &catalog::Directory, a1: access::PolicyChange, a2: u64) { let _: types::Result<Option<types::Write>> = catalog::change::change_access(a0, a1, a2); }
fn _258(a0: &catalog::Directory, a1: &str, a2: types::LinkAction) { let _: types::Result<Option<types::Write>> = catalog::change::change_link(a0, a1, a2); }
fn _259(a0: &catalog::Directory, a1: types::LinkId, a2: &types::MirrorChange, a3: types::MirrorFacts) { let _: types::Result<(Option<types::MirrorRow>, Option<types::Write>)> = catalog::change::change_mirror(a0, a1, a2, a3); }
fn _260(a0: &catalog::Directory, a1: &catalog::change::PlanChange, a2: u64) { let _: types::Result<(catalog::change::PlanOutcome, Option<types::Write>)> = catalog::change::change_plans(a0, a1, a2); }
fn _261(a0: &catalog::Directory, a1: &str, a2: impl std::ops::FnOnce(&mut types::ViewDescriptor)) { let _: types::Result<(types::TableDescriptor, Option<types::Write>)> = catalog::change::change_view(a0, a1, a2); }
fn _262(a0: &catalog::Directory, a1: types::NodeId, a2: u64) { let _: types::Result<()> = catalog::change::check_drain(a0, a1, a2); }
fn _263(a0: &catalog::Directory, a1: types::Level) { let _: types::Result<()> = catalog::change::check_level(a0, a1); }
fn _264<'a>(a0: &'a catalog::Directory, a1: &str, a2: &types::Link) { let _: types::Result<Option<&'a types::TableDescriptor>> = catalog::change::check_link(a0, a1, a2); }
fn _265(a0: &catalog::Directory, a1: types::ShardId, a2: types::NodeId) { let _: types::Result<(types::ShardId, types::Write)> = catalog::change::create_carrier(a0, a1, a2); }
fn _266(a0: &catalog::Directory, a1: &str, a2: &types::Link, a3: types::ConnectionKind, a4: types::LinkId, a5: u64) { let _: types::Result<Option<types::Write>> = catalog::change::create_link(a0, a1, a2, a3, a4, a5); }
fn _267(a0: &catalog::Directory, a1: &catalog::change::NewTable, a2: impl std::ops::FnOnce(&[types::ShardId]) -> types::Result<Vec<Vec<types::NodeId>>>) { let _: types::Result<catalog::change::Creation> = catalog::change::create_table(a0, a1, a2); }
fn _268(a0: &catalog::Directory, a1: u64) { let _: catalog::ZonesRow = catalog::change::current_zones(a0, a1); }
fn _269(a0: &catalog::Directory, a1: &str) { let _: types::Result<(types::TableId, types::Write)> = catalog::change::drop_table(a0, a1); }
fn _270(a0: &mut types::Write) { let _: () = catalog::change::enforce_from_the_start(a0); }
fn _271(a0: &catalog::Directory, a1: types::TableId) { let _: types::Result<types::Write> = catalog::change::finish_drop(a0, a1); }
fn _272(a0: &catalog::Directory, a1: types::ShardId, a2: types::Epoch, a3: bool) { let _: types::Result<Option<types::Write>> = catalog::change::finish_exchange(a0, a1, a2, a3); }
fn _273(a0: &catalog::Directory, a1: types::ShardId, a2: types::Epoch) { let _: types::Result<Option<types::Write>> = catalog::change::finish_merge(a0, a1, a2); }
fn _274(a0: &catalog::Directory, a1: types::ShardId, a2: types::Epoch) { let _: types::Result<Option<types::Write>> = catalog::change::finish_split(a0, a1, a2); }
fn _275(a0: &catalog::Directory, a1: &str, a2: Option<&catalog::HoldRow>, a3: u64) { let _: types::Result<Option<types::Write>> = catalog::change::hold_history(a0, a1, a2, a3); }
fn _276(a0: &catalog::Directory, a1: &catalog::NodeRow) { let _: types::Result<Option<types::Write>> = catalog::change::join_node(a0, a1); }
fn _277(a0: &catalog::Directory, a1: &types::TableDescriptor) { let _: types::Result<Option<(String, types::Write)>> = catalog::change::mark_ready(a0, a1); }
fn _278(a0: &catalog::Directory, a1: types::ShardId, a2: types::ReplicaId, a3: types::NodeId) { let _: types::Result<(types::ReplicaId, types::Write)> = catalog::change::move_replica(a0, a1, a2, a3); }
fn _279(a0: &str) { let _: String = catalog::change::name_of_next(a0); }
fn _280() { let _: types::Error = catalog::change::no_runner(); }
fn _281(a0: &catalog::Directory) { let _: types::Result<Option<types::Write>> = catalog::change::note_desired(a0); }
fn _282(a0: &catalog::Directory, a1: &catalog::RecoveryRow) { let _: types::Result<Option<types::Write>> = catalog::change::note_recovery(a0, a1); }
fn _283(a0: &catalog::Directory, a1: &types::ZoneChange, a2: u64, a3: &std::collections::BTreeSet<types::NodeId>) { let _: types::Result<catalog::ZonesRow> = catalog::change::plan_zones(a0, a1, a2, a3); }
fn _284(a0: &catalog::Directory, a1: &std::collections::BTreeSet<types::NodeId>, a2: impl std::ops::Fn(types::NodeId) -> bool) { let _: types::Result<Option<types::Write>> = catalog::change::relieve_lost(a0, a1, a2); }
fn _285(a0: &catalog::Directory, a1: types::ShardId, a2: types::Epoch) { let _: types::Result<Option<types::Write>> = catalog::change::remove_carrier(a0, a1, a2); }
fn _286(a0: &catalog::Directory, a1: types::NodeId, a2: u64, a3: impl std::ops::Fn(types::NodeId) -> bool) { let _: types::Result<Option<types::Write>> = catalog::change::remove_node(a0, a1, a2, a3); }
fn _287(a0: &catalog::Directory, a1: types::ShardId, a2: types::ReplicaId) { let _: types::Result<Option<types::Write>> = catalog::change::remove_replica(a0, a1, a2); }
fn _288(a0: &catalog::Directory, a1: &[catalog::change::Renaming]) { let _: types::Result<Option<types::Write>> = catalog::change::rename_tables(a0, a1); }
fn _289(a0: &catalog::Directory, a1: types::TableId) { let _: types::Result<(String, types::Write)> = catalog::change::replace_former_view(a0, a1); }
fn _290(a0: &catalog::Directory, a1: &catalog::NodeRow) { let _: types::Result<types::Write> = catalog::change::replace_incarnation(a0, a1); }
fn _291(a0: &catalog::Directory, a1: types::NodeId) { let _: types::Result<Option<types::Write>> = catalog::change::replace_stale_replicas(a0, a1); }
fn _292(a0: &catalog::Directory) { let _: types::Result<()> = catalog::change::require_default_ttl(a0); }
fn _293(a0: &types::Write) { let _: _ = catalog::change::rows_of(a0); }
fn _294(a0: &catalog::Directory, a1: bool) { let _: types::Result<Option<types::Write>> = catalog::change::set_balancing(a0, a1); }
fn _295(a0: &catalog::Directory, a1: catalog::LevelRow) { let _: types::Result<Option<types::Write>> = catalog::change::set_level(a0, a1); }
fn _296(a0: &catalog::Directory, a1: types::NodeId, a2: catalog::NodeState) { let _: types::Result<Option<types::Write>> = catalog::change::set_node_state(a0, a1, a2); }
fn _297(a0: &catalog::Directory, a1: &std::collections::BTreeMap<String, Option<types::Rule>>) { let _: types::Result<Option<types::Write>> = catalog::change::set_rules(a0, a1); }
fn _298(a0: &catalog::Directory, a1: &std::collections::BTreeMap<String, Option<String>>) { let _: types::Result<Option<types::Write>> = catalog::change::set_settings(a0, a1); }
fn _299(a0: &catalog::Directory, a1: &catalog::ZonesRow) { let _: types::Result<Option<types::Write>> = catalog::change::set_zones(a0, a1); }
fn _300(a0: &[catalog::NodeRow]) { let _: types::ShardDescriptor = catalog::change::system_shard(a0); }
fn _301(a0: &str) { let _: types::Error = catalog::change::unknown_table(a0); }
fn _302<'a>(a0: &'a catalog::Directory, a1: &str) { let _: types::Result<&'a std::sync::Arc<catalog::TableEntry>> = catalog::change::view_named(a0, a1); }
fn _303<T>(a0: &catalog::RowKey, a1: &[u8]) where T: serde::de::DeserializeOwned { let _: types::Result<T> = catalog::decode_row::<T>(a0, a1); }
fn _304<T>(a0: &T) where T: serde::Serialize { let _: bytes::Bytes = catalog::encode_row::<T>(a0); }
fn _305(a0: &[bytes::Bytes], a1: &mut types::Response) { let _: () = catalog::hide_secrets(a0, a1); }
async fn _306<T, F>(a0: &client::Client, a1: impl std::ops::FnMut(client::Tx) -> F) where F: std::future::Future<Output = types::Result<T>> { let _: types::Result<client::Committed<T>> = <client::Client>::transact::<T, F>(a0, a1).await; }
fn _307() { if let client::LoadError::Loader(f0, ..) = &any::<client::LoadError>() { let _: &std::sync::Arc<dyn std::error::Error + Send + Sync> = f0; } }
fn _308(a0: client::Scan, a1: impl std::iter::IntoIterator<Item = types::FieldTest>) { let _: client::Scan = <client::Scan>::filter(a0, a1); }
async fn _309<E>(a0: &client::Table, a1: impl std::convert::Into<bytes::Bytes>, a2: client::Caching, a3: impl std::future::Future<Output = Result<Option<bytes::Bytes>, E>> + Send + 'static) where E: std::convert::Into<Box<dyn std::error::Error + Send + Sync>> + 'static { let _: Result<client::Loaded, client::LoadError> = <client::Table>::get_or_load::<E>(a0, a1, a2, a3).await; }
async fn _310(a0: &client::Table, a1: impl std::convert::Into<bytes::Bytes>, a2: impl std::ops::FnMut(Option<bytes::Bytes>) -> types::Result<bytes::Bytes>) { let _: types::Result<client::Committed<bytes::Bytes>> = <client::Table>::update(a0, a1, a2).await; }
async fn _311(a0: &client::Table, a1: impl std::convert::Into<bytes::Bytes>, a2: Option<std::time::Duration>, a3: impl std::ops::FnMut(Option<bytes::Bytes>) -> types::Result<bytes::Bytes>) { let _: types::Result<client::Committed<bytes::Bytes>> = <client::Table>::update_ttl(a0, a1, a2, a3).await; }
fn _312(a0: &client::Tx, a1: &str, a2: impl std::convert::Into<bytes::Bytes>, a3: i64, a4: impl std::ops::RangeBounds<i64>) { let _: () = <client::Tx>::increment_within(a0, a1, a2, a3, a4); }
fn _313(a0: &keyspace::ChangesCursor, a1: &keyspace::Layout, a2: &types::ScanBounds) { let _: bytes::Bytes = <keyspace::ChangesCursor>::encode(a0, a1, a2); }
fn _314(a0: &keyspace::Layout, a1: &[u8]) { let _: bytes::Bytes = <keyspace::Layout>::encode(a0, a1); }
fn _315(a0: &keyspace::ScanCursor, a1: &keyspace::Layout, a2: &types::ScanBounds, a3: bool) { let _: bytes::Bytes = <keyspace::ScanCursor>::encode(a0, a1, a2, a3); }
fn _316(a0: &keyspace::Watermarks) { let _: bytes::Bytes = <keyspace::Watermarks>::encode(a0); }
fn _317() { let _: &u32 = &keyspace::side::APPLIED; }
fn _318() { let _: &u32 = &keyspace::side::OUTCOMES; }
fn _319() { let _: &u32 = &keyspace::side::PENDING; }
fn _320() { if let keyspace::side::PendingKind::Lock = &any::<keyspace::side::PendingKind>() { } }
fn _321() { if let keyspace::side::PendingKind::Decision = &any::<keyspace::side::PendingKind>() { } }
fn _322() { has!(keyspace::side::PendingKind: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + Copy); }
fn _323() { let _: (bytes::Bytes, bytes::Bytes) = keyspace::side::all_departures(); }
fn _324() { let _: (bytes::Bytes, bytes::Bytes) = keyspace::side::all_guests(); }
fn _325(a0: types::ShardId) { let _: bytes::Bytes = keyspace::side::applied(a0); }
fn _326(a0: types::ShardId) { let _: (bytes::Bytes, bytes::Bytes) = keyspace::side::carrier_range(a0); }
fn _327(a0: &bytes::Bytes, a1: &bytes::Bytes) { let _: [(bytes::Bytes, bytes::Bytes); 2] = keyspace::side::content(a0, a1); }
fn _328(a0: types::ShardId) { let _: bytes::Bytes = keyspace::side::departure(a0); }
fn _329(a0: types::ShardId, a1: types::ShardId) { let _: bytes::Bytes = keyspace::side::guest(a0, a1); }
fn _330(a0: types::ShardId) { let _: (bytes::Bytes, bytes::Bytes) = keyspace::side::guests_of(a0); }
fn _331(a0: &[u8], a1: &types::RequestId) { let _: bytes::Bytes = keyspace::side::outcome(a0, a1); }
fn _332(a0: &[u8], a1: &[u8]) { let _: (bytes::Bytes, bytes::Bytes) = keyspace::side::outcome_range(a0, a1); }
fn _333(a0: &[u8]) { let _: Option<(&[u8], types::RequestId)> = keyspace::side::outcome_split(a0); }
fn _334(a0: &[u8], a1: keyspace::side::PendingKind, a2: u64) { let _: bytes::Bytes = keyspace::side::pending(a0, a1, a2); }
fn _335(a0: &[u8], a1: &[u8]) { let _: (bytes::Bytes, bytes::Bytes) = keyspace::side::pending_range(a0, a1); }
fn _336(a0: &[u8]) { let _: Option<(&[u8], keyspace::side::PendingKind, u64)> = keyspace::side::pending_split(a0); }
fn _337(a0: &[u8]) { let _: Option<types::ShardId> = keyspace::side::shard_of(a0); }
fn _338(a0: &bytes::Bytes, a1: &bytes::Bytes) { let _: [(bytes::Bytes, bytes::Bytes); 3] = keyspace::side::stored(a0, a1); }
fn _339() { let _: &usize = &keyspace::version::TIMESTAMP_BYTES; }
fn _340(a0: &[u8], a1: types::Timestamp) { let _: bytes::Bytes = keyspace::version::key(a0, a1); }
fn _341(a0: &[u8]) { let _: bytes::Bytes = keyspace::version::lower(a0); }
fn _342(a0: &[u8]) { let _: &[u8] = keyspace::version::prefix(a0); }
fn _343(a0: &[u8]) { let _: Option<(&[u8], types::Timestamp)> = keyspace::version::split(a0); }
fn _344(a0: &[u8]) { let _: bytes::Bytes = keyspace::version::upper(a0); }
fn _345(a0: std::time::Duration, a1: impl std::convert::Into<std::time::Instant>) { let _: limits::Admission = <limits::Admission>::new(a0, a1); }
fn _346<T>(a0: &limits::Admission, a1: types::Rank, a2: impl std::ops::FnOnce() -> T) where T: std::convert::Into<std::time::Instant> { let _: bool = <limits::Admission>::admits::<T>(a0, a1, a2); }
fn _347(a0: &limits::Admission, a1: types::Rank) { let _: bool = <limits::Admission>::still_admits(a0, a1); }
fn _348(a0: &limits::Admission, a1: u32) { let _: () = <limits::Admission>::complete(a0, a1); }
fn _349(a0: &limits::Admission, a1: std::time::Duration, a2: impl std::convert::Into<std::time::Instant>) { let _: Option<std::time::Duration> = <limits::Admission>::note_wait(a0, a1, a2); }
fn _350() { has!(limits::Breaker: Clone + Default + std::fmt::Debug); }
fn _351(a0: &mut limits::Breaker, a1: &types::Rule, a2: limits::Health, a3: std::time::Duration, a4: u64) { let _: Option<types::Rule> = <limits::Breaker>::observe(a0, a1, a2, a3, a4); }
fn _352() { let _: &u64 = &limits::CLOCKS_AGREE_MS; }
fn _353() { let _: &u64 = &limits::CLOCK_NOTED_MS; }
fn _354() { has!(limits::ClockJudge: Default + std::fmt::Debug); }
fn _355(a0: &limits::ClockJudge) { let _: bool = <limits::ClockJudge>::is_confirmed(a0); }
fn _356(a0: &mut limits::ClockJudge, a1: (i64, i64), a2: &[limits::Clocks], a3: usize, a4: impl std::convert::Into<std::time::Instant>) { let _: limits::Judgement = <limits::ClockJudge>::judge(a0, a1, a2, a3, a4); }
fn _357() { let _: &i64 = &any::<limits::Clocks>().machine; }
fn _358() { let _: &Option<i64> = &any::<limits::Clocks>().kept; }
fn _359() { has!(limits::Clocks: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + Copy); }
fn _360() { if let limits::FreeSpace::None = &any::<limits::FreeSpace>() { } }
fn _361() { if let limits::FreeSpace::Little = &any::<limits::FreeSpace>() { } }
fn _362() { if let limits::FreeSpace::Enough = &any::<limits::FreeSpace>() { } }
fn _363() { has!(limits::FreeSpace: Clone + std::cmp::Eq + std::cmp::Ord + std::cmp::PartialEq + std::cmp::PartialOrd + std::fmt::Debug + Copy); }
fn _364(a0: u8) { let _: limits::FreeSpace = <limits::FreeSpace>::from_number(a0); }
fn _365() { let _: &u64 = &any::<limits::Health>().calls; }
fn _366() { let _: &u64 = &any::<limits::Health>().faults; }
fn _367() { let _: &u64 = &any::<limits::Health>().micros; }
fn _368() { has!(limits::Health: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + Default + std::fmt::Debug + Copy); }
fn _369(a0: &mut limits::Health, a1: limits::Health) { let _: () = <limits::Health>::add(a0, a1); }
fn _370() { let _: &i64 = &any::<limits::Judgement>().kept; }
fn _371() { let _: &Option<i64> = &any::<limits::Judgement>().agreed; }
fn _372() { let _: &bool = &any::<limits::Judgement>().disputed; }
fn _373() { has!(limits::Judgement: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + Copy); }
fn _374() { let _: &std::time::Duration = &limits::NEW_TIME_AFTER; }
fn _375() { has!(limits::Reserve: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + Copy); }
fn _376(a0: u64) { let _: limits::Reserve = <limits::Reserve>::new(a0); }
fn _377(a0: limits::Reserve, a1: limits::FreeSpace, a2: u64) { let _: limits::FreeSpace = <limits::Reserve>::judge(a0, a1, a2); }
fn _378() { has!(limits::RetryBudget: Clone + std::fmt::Debug); }
fn _379(a0: f64, a1: f64, a2: impl std::convert::Into<std::time::Instant>) { let _: limits::RetryBudget = <limits::RetryBudget>::new(a0, a1, a2); }
fn _380(a0: limits::RetryBudget, a1: f64) { let _: limits::RetryBudget = <limits::RetryBudget>::with_gain(a0, a1); }
fn _381(a0: &mut limits::RetryBudget, a1: impl std::convert::Into<std::time::Instant>) { let _: () = <limits::RetryBudget>::earn(a0, a1); }
fn _382(a0: &mut limits::RetryBudget, a1: impl std::convert::Into<std::time::Instant>) { let _: bool = <limits::RetryBudget>::try_spend(a0, a1); }
fn _383(a0: &mut limits::RetryBudget) { let _: () = <limits::RetryBudget>::refund(a0); }
fn _384() { has!(limits::Sliding: Clone + std::fmt::Debug + Copy); }
fn _385(a0: impl std::convert::Into<std::time::Instant>) { let _: limits::Sliding = <limits::Sliding>::new(a0); }
fn _386(a0: &mut limits::Sliding) { let _: () = <limits::Sliding>::add(a0); }
fn _387(a0: &mut limits::Sliding, a1: u32) { let _: () = <limits::Sliding>::add_many(a0, a1); }
fn _388(a0: &mut limits::Sliding, a1: std::time::Duration, a2: impl std::convert::Into<std::time::Instant>) { let _: f64 = <limits::Sliding>::count(a0, a1, a2); }
fn _389(a0: &mut limits::Sliding, a1: f64, a2: std::time::Duration, a3: impl std::convert::Into<std::time::Instant>) { let _: std::time::Duration = <limits::Sliding>::wait(a0, a1, a2, a3); }
fn _390() { has!(limits::Window: std::fmt::Debug); }
fn _391() { let _: &usize = &<limits::Window>::FIRST; }
fn _392(a0: std::time::Duration) { let _: bool = <limits::Window>::is_busy(a0); }
fn _393(a0: impl std::convert::Into<std::time::Instant>) { let _: limits::Window = <limits::Window>::new(a0); }
fn _394(a0: &limits::Window) { let _: usize = <limits::Window>::size(a0); }
fn _395(a0: &limits::Window, a1: usize) { let _: bool = <limits::Window>::is_tight(a0, a1); }
fn _396(a0: &mut limits::Window, a1: impl std::convert::Into<std::time::Instant>) { let _: () = <limits::Window>::begin(a0, a1); }
fn _397(a0: &mut limits::Window, a1: usize) { let _: () = <limits::Window>::note_calls(a0, a1); }
fn _398(a0: &mut limits::Window) { let _: () = <limits::Window>::note_answer(a0); }
fn _399(a0: &mut limits::Window, a1: std::time::Duration, a2: impl std::convert::Into<std::time::Instant>) { let _: Option<std::time::Duration> = <limits::Window>::note_wait(a0, a1, a2); }
fn _400(a0: i64) { let _: String = limits::apart(a0); }
fn _401(a0: i64, a1: i64) { let _: bool = limits::clocks_agree(a0, a1); }
fn _402(a0: f64, a1: &mut [f64]) { let _: f64 = limits::part(a0, a1); }
async fn _403<T>(a0: &queue::Leases, a1: &queue::Lease, a2: std::time::Duration, a3: impl std::future::Future<Output = T>) { let _: types::Result<T> = <queue::Leases>::hold::<T>(a0, a1, a2, a3).await; }
async fn _404<F>(a0: &queue::Leases, a1: &queue::Lease, a2: std::time::Duration, a3: impl std::ops::FnOnce(queue::Expiry) -> F) where F: std::future::Future { let _: types::Result<F::Output> = <queue::Leases>::hold_with_expiry::<F>(a0, a1, a2, a3).await; }
async fn _405<F, E>(a0: &queue::Queue, a1: &queue::Work, a2: impl std::ops::Fn(queue::Job) -> F + Sync) where F: std::future::Future<Output = types::Result<(), E>> + Send, E: std::fmt::Display { let _: types::Result<()> = <queue::Queue>::work::<F, E>(a0, a1, a2).await; }
async fn _406<F>(a0: &queue::Queue, a1: &queue::Work, a2: impl std::ops::Fn(queue::Job, queue::Expiry) -> F + Sync) where F: std::future::Future<Output = queue::Handled> + Send { let _: types::Result<()> = <queue::Queue>::work_with_expiry::<F>(a0, a1, a2).await; }
async fn _407(a0: &mut queue::Receiver, a1: std::time::Duration, a2: impl std::ops::Fn() -> bool) { let _: types::Result<Option<Vec<queue::Job>>> = <queue::Receiver>::next_unless(a0, a1, a2).await; }
fn _408() { let _: &_ = &any::<queue::Work>().stop; }
fn _409<This>(a0: &This, a1: &mut std::task::Context<'_>) where This: runtime::Guard { let _: std::io::Result<()> = <This as runtime::Guard>::may_read(a0, a1); }
fn _410<S, G>(a0: S, a1: G) { let _: runtime::Guarded<S, G> = <runtime::Guarded<S, G>>::new(a0, a1); }
fn _411<S, G>(a0: &runtime::Guarded<S, G>) { let _: &G = <runtime::Guarded<S, G>>::guard(a0); }
fn _412<S, G>(a0: &runtime::Guarded<S, G>) { let _: &S = <runtime::Guarded<S, G>>::stream(a0); }
async fn _413(a0: &runtime::Lifecycle, a1: impl std::future::Future<Output = ()>) { let _: () = <runtime::Lifecycle>::run_until_stopping(a0, a1).await; }
async fn _414<T, F>(a0: &runtime::Live<T>, a1: impl std::ops::FnMut(T) -> F) where T: Clone + std::cmp::PartialEq, F: std::future::Future<Output = ()> { let _: () = <runtime::Live<T>>::restart_on_change::<F>(a0, a1).await; }
async fn _415<T>(a0: &'static runtime::Pool, a1: impl std::ops::FnOnce() -> T + Send + 'static) where T: Send + 'static { let _: Option<T> = <runtime::Pool>::run::<T>(a0, a1).await; }
fn _416<T>(a0: &mut runtime::Stopwatch, a1: &runtime::Clock, a2: Option<types::TraceParent>, a3: impl std::ops::FnOnce() -> T) { let _: T = <runtime::Stopwatch>::lap::<T>(a0, a1, a2, a3); }
fn _417() { let _: _ = runtime::cryptography(); }
fn _418() { if let runtime::planted::Bug::UnconfirmedRead = &any::<runtime::planted::Bug>() { } }
fn _419() { if let runtime::planted::Bug::FollowerRead = &any::<runtime::planted::Bug>() { } }
fn _420() { if let runtime::planted::Bug::OutcomesLostInSnapshot = &any::<runtime::planted::Bug>() { } }
fn _421() { if let runtime::planted::Bug::AckBeforeSync = &any::<runtime::planted::Bug>() { } }
fn _422() { if let runtime::planted::Bug::CallbacksOutOfOrder = &any::<runtime::planted::Bug>() { } }
fn _423() { if let runtime::planted::Bug::LeaderRestore = &any::<runtime::planted::Bug>() { } }
fn _424() { if let runtime::planted::Bug::TtlResurrection = &any::<runtime::planted::Bug>() { } }
fn _425() { if let runtime::planted::Bug::ConditionBeforeLog = &any::<runtime::planted::Bug>() { } }
fn _426() { if let runtime::planted::Bug::TornBatch = &any::<runtime::planted::Bug>() { } }
fn _427() { if let runtime::planted::Bug::ForgottenAttempt = &any::<runtime::planted::Bug>() { } }
fn _428() { if let runtime::planted::Bug::TornSplit = &any::<runtime::planted::Bug>() { } }
fn _429() { if let runtime::planted::Bug::WrongEpochAccepted = &any::<runtime::planted::Bug>() { } }
fn _430() { if let runtime::planted::Bug::AgeUnderReported = &any::<runtime::planted::Bug>() { } }
fn _431() { if let runtime::planted::Bug::UnsealedMerge = &any::<runtime::planted::Bug>() { } }
fn _432() { if let runtime::planted::Bug::ScanSkipsAtSplit = &any::<runtime::planted::Bug>() { } }
fn _433() { if let runtime::planted::Bug::ChangesOfALaggard = &any::<runtime::planted::Bug>() { } }
fn _434() { if let runtime::planted::Bug::TailAcrossAGap = &any::<runtime::planted::Bug>() { } }
fn _435() { if let runtime::planted::Bug::SilentTrim = &any::<runtime::planted::Bug>() { } }
fn _436() { if let runtime::planted::Bug::SkippedViewEvent = &any::<runtime::planted::Bug>() { } }
fn _437() { if let runtime::planted::Bug::CursorBeforeRows = &any::<runtime::planted::Bug>() { } }
fn _438() { if let runtime::planted::Bug::WatermarkFallsBack = &any::<runtime::planted::Bug>() { } }
fn _439() { if let runtime::planted::Bug::IntakeTwice = &any::<runtime::planted::Bug>() { } }
fn _440() { if let runtime::planted::Bug::TokenOfTheView = &any::<runtime::planted::Bug>() { } }
fn _441() { if let runtime::planted::Bug::StopAtReplaced = &any::<runtime::planted::Bug>() { } }
fn _442() { if let runtime::planted::Bug::ClockFollowedAnywhere = &any::<runtime::planted::Bug>() { } }
fn _443() { if let runtime::planted::Bug::RefusedAfterSending = &any::<runtime::planted::Bug>() { } }
fn _444() { if let runtime::planted::Bug::OlderRules = &any::<runtime::planted::Bug>() { } }
fn _445() { if let runtime::planted::Bug::CopyNeverAges = &any::<runtime::planted::Bug>() { } }
fn _446() { if let runtime::planted::Bug::JoinsSentRead = &any::<runtime::planted::Bug>() { } }
fn _447() { if let runtime::planted::Bug::OldTokenAccepted = &any::<runtime::planted::Bug>() { } }
fn _448() { if let runtime::planted::Bug::JobBeforeHead = &any::<runtime::planted::Bug>() { } }
fn _449() { if let runtime::planted::Bug::TornGuests = &any::<runtime::planted::Bug>() { } }
fn _450() { if let runtime::planted::Bug::GuestReadAfterLeaving = &any::<runtime::planted::Bug>() { } }
fn _451() { if let runtime::planted::Bug::GuestWrittenAfterLeaving = &any::<runtime::planted::Bug>() { } }
fn _452() { if let runtime::planted::Bug::CommitWithoutVote = &any::<runtime::planted::Bug>() { } }
fn _453() { if let runtime::planted::Bug::CommitBeforePrepare = &any::<runtime::planted::Bug>() { } }
fn _454() { if let runtime::planted::Bug::TransactionTwice = &any::<runtime::planted::Bug>() { } }
fn _455() { if let runtime::planted::Bug::VoidCommits = &any::<runtime::planted::Bug>() { } }
fn _456() { if let runtime::planted::Bug::DecisionForgotten = &any::<runtime::planted::Bug>() { } }
fn _457() { if let runtime::planted::Bug::WriteIgnoresLock = &any::<runtime::planted::Bug>() { } }
fn _458() { if let runtime::planted::Bug::ReadPassesLock = &any::<runtime::planted::Bug>() { } }
fn _459() { if let runtime::planted::Bug::LocksLostInSplit = &any::<runtime::planted::Bug>() { } }
fn _460() { if let runtime::planted::Bug::LocksLostInSnapshot = &any::<runtime::planted::Bug>() { } }
fn _461() { if let runtime::planted::Bug::ChangesPassLock = &any::<runtime::planted::Bug>() { } }
fn _462() { if let runtime::planted::Bug::NewestSkipsLocks = &any::<runtime::planted::Bug>() { } }
fn _463() { if let runtime::planted::Bug::TornJoint = &any::<runtime::planted::Bug>() { } }
fn _464() { if let runtime::planted::Bug::VoteIgnored = &any::<runtime::planted::Bug>() { } }
fn _465() { if let runtime::planted::Bug::IndexFromApplied = &any::<runtime::planted::Bug>() { } }
fn _466() { if let runtime::planted::Bug::EarlierConfirmation = &any::<runtime::planted::Bug>() { } }
fn _467() { if let runtime::planted::Bug::UnmovedExtreme = &any::<runtime::planted::Bug>() { } }
fn _468() { if let runtime::planted::Bug::StaleGroup = &any::<runtime::planted::Bug>() { } }
fn _469() { if let runtime::planted::Bug::OldFeedToken = &any::<runtime::planted::Bug>() { } }
fn _470() { if let runtime::planted::Bug::SweepBeforeVisible = &any::<runtime::planted::Bug>() { } }
fn _471() { if let runtime::planted::Bug::MarkBeforeEnd = &any::<runtime::planted::Bug>() { } }
fn _472() { if let runtime::planted::Bug::UnfencedName = &any::<runtime::planted::Bug>() { } }
fn _473() { if let runtime::planted::Bug::FormerRequestsForgotten = &any::<runtime::planted::Bug>() { } }
fn _474() { if let runtime::planted::Bug::SwitchWithoutLastRound = &any::<runtime::planted::Bug>() { } }
fn _475() { if let runtime::planted::Bug::BackupWithoutDeletions = &any::<runtime::planted::Bug>() { } }
fn _476() { if let runtime::planted::Bug::ProductThroughDouble = &any::<runtime::planted::Bug>() { } }
fn _477() { if let runtime::planted::Bug::ZoneFromBuild = &any::<runtime::planted::Bug>() { } }
fn _478() { if let runtime::planted::Bug::UncheckedGroupRow = &any::<runtime::planted::Bug>() { } }
fn _479() { if let runtime::planted::Bug::EffectCountedAsEmpty = &any::<runtime::planted::Bug>() { } }
fn _480() { if let runtime::planted::Bug::AnswerBeforeProjection = &any::<runtime::planted::Bug>() { } }
fn _481() { if let runtime::planted::Bug::QuietSpanFromAnywhere = &any::<runtime::planted::Bug>() { } }
fn _482() { if let runtime::planted::Bug::StateBeforeConfirmation = &any::<runtime::planted::Bug>() { } }
fn _483() { if let runtime::planted::Bug::CutInsideTransaction = &any::<runtime::planted::Bug>() { } }
fn _484() { if let runtime::planted::Bug::MarkBeforeCut = &any::<runtime::planted::Bug>() { } }
fn _485() { if let runtime::planted::Bug::RoundPassesGoal = &any::<runtime::planted::Bug>() { } }
fn _486() { if let runtime::planted::Bug::ReadIgnoresCut = &any::<runtime::planted::Bug>() { } }
fn _487() { if let runtime::planted::Bug::IdleShardNotRaised = &any::<runtime::planted::Bug>() { } }
fn _488() { if let runtime::planted::Bug::SecondGoal = &any::<runtime::planted::Bug>() { } }
fn _489() { if let runtime::planted::Bug::SplitLosesCut = &any::<runtime::planted::Bug>() { } }
fn _490() { if let runtime::planted::Bug::PageAppliedTwice = &any::<runtime::planted::Bug>() { } }
fn _491() { if let runtime::planted::Bug::DeletionBeatsPut = &any::<runtime::planted::Bug>() { } }
fn _492() { if let runtime::planted::Bug::CutDuringFanOut = &any::<runtime::planted::Bug>() { } }
fn _493() { if let runtime::planted::Bug::OldChildNewParent = &any::<runtime::planted::Bug>() { } }
fn _494() { if let runtime::planted::Bug::StepRowIsRead = &any::<runtime::planted::Bug>() { } }
fn _495() { if let runtime::planted::Bug::NoRoundAfterRepair = &any::<runtime::planted::Bug>() { } }
fn _496() { if let runtime::planted::Bug::FetchReadsNewest = &any::<runtime::planted::Bug>() { } }
fn _497() { if let runtime::planted::Bug::FetchedTableNotInProof = &any::<runtime::planted::Bug>() { } }
fn _498() { if let runtime::planted::Bug::EmptyPageEndsScan = &any::<runtime::planted::Bug>() { } }
fn _499() { has!(runtime::planted::Bug: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + Copy); }
fn _500() { let _: &[runtime::planted::Bug; 34] = &<runtime::planted::Bug>::ALL; }
fn _501() { let _: _ = <runtime::planted::Bug>::all(); }
fn _502(a0: runtime::planted::Bug) { let _: &'static str = <runtime::planted::Bug>::name(a0); }
fn _503(a0: runtime::planted::Bug) { let _: bool = runtime::planted::is(a0); }
fn _504<const N: usize>() { let _: [u8; N] = runtime::secret_bytes::<N>(); }
fn _505() { let _: &std::time::Duration = &any::<runtime::simulation::DiskPace>().write; }
fn _506() { let _: &std::time::Duration = &any::<runtime::simulation::DiskPace>().sync; }
fn _507() { let _: &std::time::Duration = &any::<runtime::simulation::DiskPace>().work; }
fn _508() { has!(runtime::simulation::DiskPace: Clone + Default + std::fmt::Debug + Copy); }
fn _509() { has!(runtime::simulation::Scope: Clone + std::cmp::Eq + std::cmp::Ord + std::cmp::PartialEq + std::cmp::PartialOrd + std::fmt::Debug + std::hash::Hash + Copy); }
fn _510() { let _: runtime::simulation::Scope = <runtime::simulation::Scope>::start(); }
fn _511() { let _: runtime::simulation::Scope = <runtime::simulation::Scope>::current(); }
fn _512<F>(a0: runtime::simulation::Scope, a1: F) where F: std::future::Future + Send + 'static, <F as std::future::Future>::Output: Send + 'static { let _: runtime::Task<F::Output> = <runtime::simulation::Scope>::spawn::<F>(a0, a1); }
fn _513<T>(a0: runtime::simulation::Scope, a1: impl std::ops::FnOnce() -> T) { let _: T = <runtime::simulation::Scope>::within::<T>(a0, a1); }
fn _514(a0: runtime::simulation::Scope) { let _: () = <runtime::simulation::Scope>::pause(a0); }
fn _515(a0: runtime::simulation::Scope) { let _: () = <runtime::simulation::Scope>::resume(a0); }
fn _516(a0: runtime::simulation::Scope) { let _: () = <runtime::simulation::Scope>::end(a0); }
fn _517(a0: runtime::simulation::Scope, a1: i64) { let _: () = <runtime::simulation::Scope>::set_skew_ms(a0, a1); }
fn _518(a0: runtime::simulation::Scope, a1: runtime::simulation::DiskPace) { let _: () = <runtime::simulation::Scope>::set_pace(a0, a1); }
fn _519() { let _: &u64 = &any::<runtime::simulation::Settings>().seed; }
fn _520() { let _: &u64 = &any::<runtime::simulation::Settings>().wall_ms; }
fn _521() { let _: &u64 = &any::<runtime::simulation::Settings>().put_off_per_mille; }
fn _522() { has!(runtime::simulation::Settings: Clone + std::fmt::Debug + Copy); }
fn _523() { let _: bool = runtime::simulation::active(); }
async fn _524() { let _: () = runtime::simulation::disk_syncs().await; }
async fn _525() { let _: () = runtime::simulation::disk_writes().await; }
fn _526(a0: runtime::simulation::Settings) { let _: runtime::simulation::Entered = runtime::simulation::enter(a0); }
fn _527<F>(a0: runtime::Wait, a1: F) where F: std::future::Future + std::marker::Unpin { let _: _ = runtime::waiting::<F>(a0, a1); }
fn _528(a0: types::Error, a1: impl std::ops::Fn(types::ShardId) -> String) { let _: types::Error = <types::Error>::with_ids_in_words(a0, a1); }
fn _529(a0: impl std::iter::IntoIterator<Item = impl std::convert::Into<String>>) { let _: types::Lookup = <types::Lookup>::of(a0); }
fn _530() { let _: &Vec<_> = &any::<types::Matches>().network; }
fn _531() { let _: &_ = &any::<types::MirrorSchema>().takeovers; }
fn _532(a0: &str, a2: bool, a3: &dyn std::ops::Fn(&str) -> types::Result<u64, String>) { let _: types::Result<types::Rule> = <types::Rule>::from_written(a0, any(), a2, a3); }
fn _533(a0: types::ScanBounds, a1: impl std::iter::IntoIterator<Item = types::FieldTest>) { let _: types::ScanBounds = <types::ScanBounds>::filter(a0, a1); }
fn _534(a0: &mut types::SeenRequests, a1: &types::SeenRequests) { let _: () = <types::SeenRequests>::merge(a0, a1); }
fn _535() { if let types::Source::Range(f0, ..) = &any::<types::Source>() { let _: &_ = f0; } }
fn _536<'a>(a0: &types::Template, a1: impl std::ops::Fn(&str) -> Result<std::borrow::Cow<'a, str>, String>) { let _: Result<bytes::Bytes, String> = <types::Template>::key(a0, a1); }
fn _537(a0: &[impl std::string::ToString]) { let _: String = types::in_words(a0); }
fn _538() { let _: &&str = &wire::CLASS_HEADER; }
fn _539() { has!(wire::Channel: Clone + std::fmt::Debug); }
async fn _540(a0: &str, a1: &tonic::transport::Endpoint) { let _: Result<wire::Channel, tonic::codegen::StdError> = <wire::Channel>::connect(a0, a1).await; }
async fn _541(a0: &wire::Credentials, a1: &str, a2: &tonic::transport::Endpoint) { let _: Result<wire::Channel, tonic::codegen::StdError> = <wire::Channel>::connect_as(a0, a1, a2).await; }
fn _542(a0: wire::Channel, a1: wire::channel::Meant) { let _: wire::Channel = <wire::Channel>::meant_for(a0, a1); }
fn _543() { has!(wire::Credentials: Clone + Default + std::fmt::Debug); }
fn _544(a0: Option<client::Tls>, a1: Option<client::AccessToken>) { let _: types::Result<wire::Credentials> = <wire::Credentials>::new(a0, a1); }
fn _545(a0: &wire::Credentials) { let _: bool = <wire::Credentials>::is_node(a0); }
fn _546() { let _: &u64 = &any::<wire::IncomingCall>().id; }
fn _547() { let _: &types::Result<(String, types::Request)> = &any::<wire::IncomingCall>().question; }
fn _548() { let _: &bool = &any::<wire::IncomingCall>().single; }
fn _549() { let _: &Option<u64> = &any::<wire::IncomingCall>().unless_version; }
fn _550() { let _: &bool = &any::<wire::IncomingCall>().partial; }
fn _551() { let _: &Option<std::time::Duration> = &any::<wire::IncomingCall>().patience; }
fn _552() { let _: &bool = &any::<wire::IncomingCall>().forwarded; }
fn _553() { let _: &bool = &any::<wire::IncomingCall>().beyond_cut; }
fn _554() { let _: &Option<types::TableId> = &any::<wire::IncomingCall>().table; }
fn _555() { let _: &Option<types::Rank> = &any::<wire::IncomingCall>().rank; }
fn _556() { let _: &String = &any::<wire::IncomingCall>().user; }
fn _557() { let _: &Option<std::time::Duration> = &any::<wire::IncomingCall>().older; }
fn _558() { let _: &Option<std::time::Duration> = &any::<wire::IncomingCall>().max_source_age; }
fn _559() { let _: &Option<types::TraceParent> = &any::<wire::IncomingCall>().trace; }
fn _560() { has!(wire::IncomingCall: std::fmt::Debug); }
fn _561<This>(a0: This) where This: wire::Question { let _: types::Result<(String, types::Request)> = <This as wire::Question>::convert(a0); }
fn _562<This>(a0: &This) where This: wire::Question { let _: Option<wire::proto::v1::ReadLevel> = <This as wire::Question>::freshness(a0); }
fn _563<This>(a0: &This) where This: wire::Question { let _: Option<std::time::Duration> = <This as wire::Question>::older(a0); }
fn _564<This>(a0: This, a1: &types::Limits) where This: wire::Question { let _: types::Result<(String, types::Request)> = <This as wire::Question>::decode(a0, a1); }
fn _565() { let _: &usize = &wire::REQUEST_BYTES_MAX; }
fn _566() { let _: &usize = &wire::RESPONSE_BYTES_MAX; }
fn _567<R, This>(a0: types::Answer<This>) where This: wire::Responds<R> { let _: R = <This as wire::Responds<R>>::respond(a0); }
fn _568() { let _: &&str = &wire::USER_HEADER; }
fn _569(a0: &wire::access::AccessChange, a1: &mut impl bytes::BufMut) { let _: () = <wire::access::AccessChange>::encode(a0, a1); }
fn _570(a0: &mut Option<wire::access::AccessChange>, a1: u32, a3: &mut impl bytes::Buf) { let _: Result<(), _> = <wire::access::AccessChange>::merge(a0, a1, any(), a3, any()); }
fn _571(a0: &wire::access::AccessChange) { let _: usize = <wire::access::AccessChange>::encoded_len(a0); }
fn _572(a0: &wire::admin::AccessEntry, a1: &mut impl bytes::BufMut) { let _: () = <wire::admin::AccessEntry>::encode(a0, a1); }
fn _573(a0: &mut Option<wire::admin::AccessEntry>, a1: u32, a3: &mut impl bytes::Buf) { let _: Result<(), _> = <wire::admin::AccessEntry>::merge(a0, a1, any(), a3, any()); }
fn _574(a0: &wire::admin::AccessEntry) { let _: usize = <wire::admin::AccessEntry>::encoded_len(a0); }
fn _575(a0: wire::admin::NewTable) { let _: wire::proto::v1::CreateTableRequest = <wire::admin::NewTable>::encode(a0); }
fn _576(a0: wire::admin::NewView) { let _: wire::proto::v1::CreateViewRequest = <wire::admin::NewView>::encode(a0); }
fn _577(a0: wire::admin::SplitPoint) { let _: Option<wire::proto::v1::split_shard_request::At> = <wire::admin::SplitPoint>::encode(a0); }
fn _578(a0: &[access::Grant]) { let _: _ = wire::admin::role_definition(a0); }
fn _579(a0: &types::Rule) { let _: _ = wire::admin::rule_definition(a0); }
fn _580(a0: &wire::admin::NewTable, a1: Option<u64>) { let _: _ = wire::admin::table_definition(a0, a1); }
fn _581(a0: &str, a1: u32, a2: u64) { let _: _ = wire::admin::view_definition(a0, a1, a2); }
fn _582(a0: u64, a1: bool, a2: types::Result<types::Response>) { let _: wire::proto::v1::Answer = wire::answer(a0, a1, a2); }
fn _583(a0: wire::proto::v1::Call, a1: &types::Limits) { let _: wire::IncomingCall = wire::call(a0, a1); }
fn _584() { let _: &&str = &wire::channel::CLUSTER_HEADER; }
fn _585(a0: &str) { let _: bool = wire::channel::awaits_name_server(a0); }
fn _586(a0: Option<std::rc::Rc<wire::channel::Dial>>) { let _: () = wire::channel::dial_with(a0); }
fn _587<'a>(a0: &'a (dyn std::error::Error + 'static)) { let _: Option<&'a wire::tls::Distrust> = wire::channel::distrust(a0); }
async fn _588(a0: &str) { let _: std::io::Result<Vec<String>> = wire::channel::resolve(a0).await; }
fn _589(a0: &(dyn std::error::Error + 'static)) { let _: String = wire::channel::why_not(a0); }
fn _590(a0: &mut types::Request, a1: &types::Limits) { let _: types::Result<()> = wire::check(a0, a1); }
fn _591(a0: wire::proto::v1::Answer, a1: bool) { let _: types::Result<types::Response> = wire::decode_answer(a0, a1); }
fn _592<'a>(a0: u64, a1: impl std::convert::Into<types::TableRef<'a>>, a2: &types::Request, a3: std::time::Duration, a4: bool) { let _: wire::proto::v1::Call = wire::encode_call(a0, a1, a2, a3, a4); }
fn _593(a0: types::Header) { let _: wire::proto::v1::Header = wire::encode_header(a0); }
fn _594(a0: std::time::Duration) { let _: u32 = wire::encode_timeout(a0); }
fn _595(a0: wire::proto::v1::Failure, a1: bool) { let _: types::Error = wire::error_of_failure(a0, a1); }
fn _596(a0: &tonic::Status, a1: bool) { let _: types::Error = wire::error_of_status(a0, a1); }
fn _597() { let _: &&str = &wire::errors::DOMAIN; }
fn _598() { let _: &&str = &wire::errors::REASON_TRAILER; }
fn _599(a0: types::Reason) { let _: _ = wire::errors::code(a0); }
fn _600(a0: &tonic::Status) { let _: Option<tonic::Status> = wire::explain(a0); }
fn _601(a0: types::Error, a1: &types::Request) { let _: types::Error = wire::explain_old_node(a0, a1); }
fn _602(a0: Option<wire::proto::v1::ReadLevel>) { let _: Option<std::time::Duration> = wire::max_source_age(a0); }
fn _603(a0: &mut wire::proto::v1::WriteResponse, a1: u32) { let _: () = wire::name_failed_operation(a0, a1); }
fn _604() { let _: &Vec<_> = &any::<wire::pem::Pem>().authorities; }
fn _605() { let _: &std::sync::Arc<_> = &any::<wire::pem::Pem>().roots; }
fn _606() { let _: &Option<std::sync::Arc<_>> = &any::<wire::pem::Pem>().own; }
fn _607(a0: &wire::pem::Pem) { let _: &[_] = <wire::pem::Pem>::chain(a0); }
fn _608(a0: &std::path::Path) { let _: types::Result<Vec<_>> = wire::pem::certificates(a0); }
fn _609(a0: &std::path::Path) { let _: types::Result<std::sync::Arc<_>> = wire::pem::certified_key(a0); }
fn _610() { let _: String = wire::pem::flaw(any()); }
fn _611() { let _: std::sync::Arc<_> = wire::pem::provider(); }
fn _612() { let _: &u64 = &any::<wire::proto::internal::Abandon>().epoch; }
fn _613() { let _: &u64 = &any::<wire::proto::internal::Abandon>().next; }
fn _614() { has!(wire::proto::internal::Abandon: prost::Message + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _615() { let _: &u64 = &any::<wire::proto::internal::Absorb>().epoch; }
fn _616() { let _: &u64 = &any::<wire::proto::internal::Absorb>().right; }
fn _617() { let _: &u64 = &any::<wire::proto::internal::Absorb>().sealed; }
fn _618() { let _: &bytes::Bytes = &any::<wire::proto::internal::Absorb>().end; }
fn _619() { let _: &u64 = &any::<wire::proto::internal::Absorb>().members_at; }
fn _620() { has!(wire::proto::internal::Absorb: prost::Message + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _621() { let _: &i64 = &any::<wire::proto::internal::Add>().delta; }
fn _622() { let _: &Option<i64> = &any::<wire::proto::internal::Add>().min; }
fn _623() { let _: &Option<i64> = &any::<wire::proto::internal::Add>().max; }
fn _624() { has!(wire::proto::internal::Add: prost::Message + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _625(a0: &wire::proto::internal::Add) { let _: i64 = <wire::proto::internal::Add>::min(a0); }
fn _626(a0: &wire::proto::internal::Add) { let _: i64 = <wire::proto::internal::Add>::max(a0); }
fn _627() { let _: &Option<wire::proto::internal::Vote> = &any::<wire::proto::internal::AppendRequest>().vote; }
fn _628() { let _: &Option<wire::proto::internal::LogId> = &any::<wire::proto::internal::AppendRequest>().previous; }
fn _629() { let _: &Option<wire::proto::internal::LogId> = &any::<wire::proto::internal::AppendRequest>().commit; }
fn _630() { let _: &Vec<bytes::Bytes> = &any::<wire::proto::internal::AppendRequest>().entries; }
fn _631() { let _: &u64 = &any::<wire::proto::internal::AppendRequest>().held; }
fn _632() { let _: &bool = &any::<wire::proto::internal::AppendRequest>().confirmation; }
fn _633() { has!(wire::proto::internal::AppendRequest: prost::Message + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _634() { let _: &Option<wire::proto::internal::append_response::Outcome> = &any::<wire::proto::internal::AppendResponse>().outcome; }
fn _635() { has!(wire::proto::internal::AppendResponse: prost::Message + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _636() { let _: &bytes::Bytes = &any::<wire::proto::internal::AppliedState>().mark; }
fn _637() { let _: &u64 = &any::<wire::proto::internal::AppliedState>().last_timestamp; }
fn _638() { let _: &u64 = &any::<wire::proto::internal::AppliedState>().horizon; }
fn _639() { let _: &u64 = &any::<wire::proto::internal::AppliedState>().epoch; }
fn _640() { let _: &bytes::Bytes = &any::<wire::proto::internal::AppliedState>().start; }
fn _641() { let _: &bytes::Bytes = &any::<wire::proto::internal::AppliedState>().end; }
fn _642() { let _: &u32 = &any::<wire::proto::internal::AppliedState>().table; }
fn _643() { let _: &u64 = &any::<wire::proto::internal::AppliedState>().requests_from_ms; }
fn _644() { let _: &u64 = &any::<wire::proto::internal::AppliedState>().issued_max_ms; }
fn _645() { let _: &u64 = &any::<wire::proto::internal::AppliedState>().carried_until; }
fn _646() { let _: &u64 = &any::<wire::proto::internal::AppliedState>().divided_at; }
fn _647() { let _: &u64 = &any::<wire::proto::internal::AppliedState>().sealed_for; }
fn _648() { let _: &Vec<u64> = &any::<wire::proto::internal::AppliedState>().absorbed; }
fn _649() { let _: &u64 = &any::<wire::proto::internal::AppliedState>().written_last; }
fn _650() { let _: &u64 = &any::<wire::proto::internal::AppliedState>().written_since; }
fn _651() { let _: &u64 = &any::<wire::proto::internal::AppliedState>().written_before; }
fn _652() { let _: &Vec<wire::proto::internal::Trimmed> = &any::<wire::proto::internal::AppliedState>().trimmed; }
fn _653() { let _: &bytes::Bytes = &any::<wire::proto::internal::AppliedState>().watermarks; }
fn _654() { let _: &u64 = &any::<wire::proto::internal::AppliedState>().voided; }
fn _655() { let _: &bool = &any::<wire::proto::internal::AppliedState>().has_pending; }
fn _656() { let _: &u64 = &any::<wire::proto::internal::AppliedState>().joint_at; }
fn _657() { let _: &Option<u64> = &any::<wire::proto::internal::AppliedState>().keeps_expired_after; }
fn _658() { let _: &Option<wire::proto::internal::Feeds> = &any::<wire::proto::internal::AppliedState>().feeds; }
fn _659() { let _: &u64 = &any::<wire::proto::internal::AppliedState>().fence; }
fn _660() { let _: &Option<_> = &any::<wire::proto::internal::AppliedState>().rounds; }
fn _661() { has!(wire::proto::internal::AppliedState: prost::Message + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _662(a0: &wire::proto::internal::AppliedState) { let _: u64 = <wire::proto::internal::AppliedState>::keeps_expired_after(a0); }
fn _663() { let _: &u64 = &any::<wire::proto::internal::AskRequest>().cluster; }
fn _664() { let _: &u64 = &any::<wire::proto::internal::AskRequest>().from_node; }
fn _665() { let _: &String = &any::<wire::proto::internal::AskRequest>().kind; }
fn _666() { let _: &bytes::Bytes = &any::<wire::proto::internal::AskRequest>().body; }
fn _667() { let _: &u64 = &any::<wire::proto::internal::AskRequest>().to_node; }
fn _668() { has!(wire::proto::internal::AskRequest: prost::Message + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _669() { let _: &bytes::Bytes = &any::<wire::proto::internal::AskResponse>().body; }
fn _670() { has!(wire::proto::internal::AskResponse: prost::Message + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _671() { let _: &bytes::Bytes = &any::<wire::proto::internal::Attempt>().anchor; }
fn _672() { let _: &u64 = &any::<wire::proto::internal::Attempt>().begun; }
fn _673() { let _: &u64 = &any::<wire::proto::internal::Attempt>().nonce; }
fn _674() { has!(wire::proto::internal::Attempt: prost::Message + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _675() { let _: &u64 = &any::<wire::proto::internal::ChildReplica>().replica; }
fn _676() { let _: &u64 = &any::<wire::proto::internal::ChildReplica>().node; }
fn _677() { let _: &bool = &any::<wire::proto::internal::ChildReplica>().voter; }
fn _678() { let _: &u64 = &any::<wire::proto::internal::ChildReplica>().incarnation; }
fn _679() { has!(wire::proto::internal::ChildReplica: prost::Message + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _680() { let _: &bytes::Bytes = &any::<wire::proto::internal::Clearing>().view_start; }
fn _681() { let _: &bytes::Bytes = &any::<wire::proto::internal::Clearing>().view_end; }
fn _682() { let _: &bytes::Bytes = &any::<wire::proto::internal::Clearing>().source_start; }
fn _683() { let _: &bytes::Bytes = &any::<wire::proto::internal::Clearing>().source_end; }
fn _684() { let _: &Option<wire::proto::internal::Position> = &any::<wire::proto::internal::Clearing>().stood; }
fn _685() { has!(wire::proto::internal::Clearing: prost::Message + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _686() { let _: &Option<wire::proto::internal::RequestId> = &any::<wire::proto::internal::Command>().request; }
fn _687() { let _: &u64 = &any::<wire::proto::internal::Command>().epoch; }
fn _688() { let _: &Vec<wire::proto::internal::Condition> = &any::<wire::proto::internal::Command>().conditions; }
fn _689() { let _: &Vec<wire::proto::internal::Operation> = &any::<wire::proto::internal::Command>().operations; }
fn _690() { let _: &Option<Box<wire::proto::internal::Upkeep>> = &any::<wire::proto::internal::Command>().upkeep; }
fn _691() { let _: &Option<Box<wire::proto::internal::TransactionStep>> = &any::<wire::proto::internal::Command>().step; }
fn _692() { let _: &u64 = &any::<wire::proto::internal::Command>().value_bytes_max; }
fn _693() { let _: &Vec<wire::proto::internal::DefaultTtl> = &any::<wire::proto::internal::Command>().default_ttls; }
fn _694() { let _: &Option<u64> = &any::<wire::proto::internal::Command>().unfed_at; }
fn _695() { let _: &Option<Box<wire::proto::internal::FeedCommand>> = &any::<wire::proto::internal::Command>().feed; }
fn _696() { let _: &u64 = &any::<wire::proto::internal::Command>().fence; }
fn _697() { let _: &bool = &any::<wire::proto::internal::Command>().limits_work; }
fn _698() { let _: &Option<Box<_>> = &any::<wire::proto::internal::Command>().round; }
fn _699() { has!(wire::proto::internal::Command: prost::Message + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _700(a0: &wire::proto::internal::Command) { let _: u64 = <wire::proto::internal::Command>::unfed_at(a0); }
fn _701() { let _: &Option<wire::proto::internal::Attempt> = &any::<wire::proto::internal::CommitRecord>().attempt; }
fn _702() { let _: &u64 = &any::<wire::proto::internal::CommitRecord>().version; }
fn _703() { let _: &Vec<bytes::Bytes> = &any::<wire::proto::internal::CommitRecord>().locked; }
fn _704() { has!(wire::proto::internal::CommitRecord: prost::Message + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _705() { let _: &bytes::Bytes = &any::<wire::proto::internal::Condition>().key; }
fn _706() { let _: &Option<wire::proto::internal::condition::Test> = &any::<wire::proto::internal::Condition>().test; }
fn _707() { has!(wire::proto::internal::Condition: prost::Message + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _708() { let _: &Vec<u64> = &any::<wire::proto::internal::Config>().voters; }
fn _709() { has!(wire::proto::internal::Config: prost::Message + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _710() { let _: &bool = &any::<wire::proto::internal::ConfirmQuestion>().awaited; }
fn _711() { has!(wire::proto::internal::ConfirmQuestion: prost::Message + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _712() { let _: &u64 = &any::<wire::proto::internal::ConfirmedIndex>().index; }
fn _713() { has!(wire::proto::internal::ConfirmedIndex: prost::Message + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _714() { let _: &u64 = &any::<wire::proto::internal::Decide>().since; }
fn _715() { let _: &u32 = &any::<wire::proto::internal::Decide>().fingerprint; }
fn _716() { let _: &Vec<u32> = &any::<wire::proto::internal::Decide>().indexes; }
fn _717() { let _: &u32 = &any::<wire::proto::internal::Decide>().conditions; }
fn _718() { let _: &u32 = &any::<wire::proto::internal::Decide>().operations; }
fn _719() { let _: &bytes::Bytes = &any::<wire::proto::internal::Decide>().votes; }
fn _720() { let _: &Option<u64> = &any::<wire::proto::internal::Decide>().valid_until_ms; }
fn _721() { let _: &Vec<bytes::Bytes> = &any::<wire::proto::internal::Decide>().locked; }
fn _722() { let _: &Vec<wire::proto::internal::Attempt> = &any::<wire::proto::internal::Decide>().forget; }
fn _723() { has!(wire::proto::internal::Decide: prost::Message + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _724(a0: &wire::proto::internal::Decide) { let _: u64 = <wire::proto::internal::Decide>::valid_until_ms(a0); }
fn _725() { let _: &u32 = &any::<wire::proto::internal::DefaultTtl>().table; }
fn _726() { let _: &u64 = &any::<wire::proto::internal::DefaultTtl>().ttl_ms; }
fn _727() { has!(wire::proto::internal::DefaultTtl: prost::Message + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _728() { let _: &bytes::Bytes = &any::<wire::proto::internal::Departure>().state; }
fn _729() { let _: &u64 = &any::<wire::proto::internal::Departure>().carrier; }
fn _730() { let _: &Option<wire::proto::internal::Leaver> = &any::<wire::proto::internal::Departure>().leaver; }
fn _731() { has!(wire::proto::internal::Departure: prost::Message + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _732() { let _: &Option<wire::proto::internal::LogId> = &any::<wire::proto::internal::Entry>().id; }
fn _733() { let _: &Option<wire::proto::internal::entry::Payload> = &any::<wire::proto::internal::Entry>().payload; }
fn _734() { has!(wire::proto::internal::Entry: prost::Message + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _735() { let _: &u64 = &any::<wire::proto::internal::Exchange>().epoch; }
fn _736() { let _: &u64 = &any::<wire::proto::internal::Exchange>().sealed; }
fn _737() { let _: &u64 = &any::<wire::proto::internal::Exchange>().members_at; }
fn _738() { let _: &Vec<u64> = &any::<wire::proto::internal::Exchange>().joining; }
fn _739() { let _: &Vec<wire::proto::internal::Leaver> = &any::<wire::proto::internal::Exchange>().leaving; }
fn _740() { has!(wire::proto::internal::Exchange: prost::Message + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _741() { let _: &bytes::Bytes = &any::<wire::proto::internal::FedPart>().start; }
fn _742() { let _: &bytes::Bytes = &any::<wire::proto::internal::FedPart>().end; }
fn _743() { let _: &bytes::Bytes = &any::<wire::proto::internal::FedPart>().position; }
fn _744() { let _: &u64 = &any::<wire::proto::internal::FedPart>().mark; }
fn _745() { let _: &u64 = &any::<wire::proto::internal::FedPart>().cut; }
fn _746() { has!(wire::proto::internal::FedPart: prost::Message + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _747() { let _: &bytes::Bytes = &any::<wire::proto::internal::Feed>().start; }
fn _748() { let _: &bytes::Bytes = &any::<wire::proto::internal::Feed>().end; }
fn _749() { let _: &bytes::Bytes = &any::<wire::proto::internal::Feed>().from; }
fn _750() { let _: &bytes::Bytes = &any::<wire::proto::internal::Feed>().to; }
fn _751() { let _: &Option<u64> = &any::<wire::proto::internal::Feed>().mark; }
fn _752() { let _: &Option<u64> = &any::<wire::proto::internal::Feed>().seen; }
fn _753() { let _: &Vec<wire::proto::internal::MendedRow> = &any::<wire::proto::internal::Feed>().rows; }
fn _754() { let _: &Vec<u64> = &any::<wire::proto::internal::Feed>().expires_ms; }
fn _755() { let _: &Option<u64> = &any::<wire::proto::internal::Feed>().cut; }
fn _756() { has!(wire::proto::internal::Feed: prost::Message + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _757(a0: &wire::proto::internal::Feed) { let _: u64 = <wire::proto::internal::Feed>::mark(a0); }
fn _758(a0: &wire::proto::internal::Feed) { let _: u64 = <wire::proto::internal::Feed>::seen(a0); }
fn _759(a0: &wire::proto::internal::Feed) { let _: u64 = <wire::proto::internal::Feed>::cut(a0); }
fn _760() { let _: &u64 = &any::<wire::proto::internal::FeedCommand>().link; }
fn _761() { let _: &u64 = &any::<wire::proto::internal::FeedCommand>().token; }
fn _762() { let _: &Option<wire::proto::internal::feed_command::What> = &any::<wire::proto::internal::FeedCommand>().what; }
fn _763() { has!(wire::proto::internal::FeedCommand: prost::Message + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _764() { let _: &u64 = &any::<wire::proto::internal::Feeds>().revision; }
fn _765() { let _: &u64 = &any::<wire::proto::internal::Feeds>().link; }
fn _766() { let _: &u64 = &any::<wire::proto::internal::Feeds>().token; }
fn _767() { let _: &Vec<wire::proto::internal::FedPart> = &any::<wire::proto::internal::Feeds>().parts; }
fn _768() { has!(wire::proto::internal::Feeds: prost::Message + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _769() { let _: &String = &any::<wire::proto::internal::FieldChange>().path; }
fn _770() { let _: &Option<wire::proto::internal::field_change::Edit> = &any::<wire::proto::internal::FieldChange>().edit; }
fn _771() { has!(wire::proto::internal::FieldChange: prost::Message + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _772() { let _: &String = &any::<wire::proto::internal::FieldTest>().path; }
fn _773() { let _: &u32 = &any::<wire::proto::internal::FieldTest>().comparison; }
fn _774() { let _: &bytes::Bytes = &any::<wire::proto::internal::FieldTest>().operand; }
fn _775() { has!(wire::proto::internal::FieldTest: prost::Message + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _776() { let _: &Option<u64> = &any::<wire::proto::internal::Finish>().version; }
fn _777() { let _: &Vec<bytes::Bytes> = &any::<wire::proto::internal::Finish>().keys; }
fn _778() { has!(wire::proto::internal::Finish: prost::Message + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _779(a0: &wire::proto::internal::Finish) { let _: u64 = <wire::proto::internal::Finish>::version(a0); }
fn _780() { let _: &Vec<wire::proto::internal::Attempt> = &any::<wire::proto::internal::Forget>().attempts; }
fn _781() { has!(wire::proto::internal::Forget: prost::Message + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _782() { let _: &u64 = &any::<wire::proto::internal::Frame>().group; }
fn _783() { let _: &u64 = &any::<wire::proto::internal::Frame>().from_replica; }
fn _784() { let _: &u64 = &any::<wire::proto::internal::Frame>().to_replica; }
fn _785() { let _: &u32 = &any::<wire::proto::internal::Frame>().kind; }
fn _786() { let _: &u64 = &any::<wire::proto::internal::Frame>().correlation; }
fn _787() { let _: &bool = &any::<wire::proto::internal::Frame>().answer; }
fn _788() { let _: &bytes::Bytes = &any::<wire::proto::internal::Frame>().payload; }
fn _789() { let _: &Option<String> = &any::<wire::proto::internal::Frame>().refused; }
fn _790() { has!(wire::proto::internal::Frame: prost::Message + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _791(a0: &wire::proto::internal::Frame) { let _: &str = <wire::proto::internal::Frame>::refused(a0); }
fn _792() { let _: &u64 = &any::<wire::proto::internal::FrameBatch>().cluster; }
fn _793() { let _: &u64 = &any::<wire::proto::internal::FrameBatch>().from_node; }
fn _794() { let _: &u64 = &any::<wire::proto::internal::FrameBatch>().to_node; }
fn _795() { let _: &Vec<wire::proto::internal::Frame> = &any::<wire::proto::internal::FrameBatch>().frames; }
fn _796() { let _: &u64 = &any::<wire::proto::internal::FrameBatch>().seen; }
fn _797() { has!(wire::proto::internal::FrameBatch: prost::Message + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _798() { let _: &Vec<wire::proto::internal::ListedGuest> = &any::<wire::proto::internal::GuestList>().guests; }
fn _799() { has!(wire::proto::internal::GuestList: prost::Message + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _800() { let _: &bytes::Bytes = &any::<wire::proto::internal::Intake>().view_start; }
fn _801() { let _: &bytes::Bytes = &any::<wire::proto::internal::Intake>().view_end; }
fn _802() { let _: &bytes::Bytes = &any::<wire::proto::internal::Intake>().source_start; }
fn _803() { let _: &bytes::Bytes = &any::<wire::proto::internal::Intake>().source_end; }
fn _804() { let _: &Option<wire::proto::internal::Position> = &any::<wire::proto::internal::Intake>().from; }
fn _805() { let _: &Option<wire::proto::internal::Position> = &any::<wire::proto::internal::Intake>().to; }
fn _806() { let _: &Vec<bytes::Bytes> = &any::<wire::proto::internal::Intake>().effects; }
fn _807() { has!(wire::proto::internal::Intake: prost::Message + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _808() { let _: &Vec<u64> = &any::<wire::proto::internal::Joint>().others; }
fn _809() { let _: &u64 = &any::<wire::proto::internal::Joint>().now; }
fn _810() { has!(wire::proto::internal::Joint: prost::Message + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _811() { let _: &u64 = &any::<wire::proto::internal::Leaver>().shard; }
fn _812() { let _: &u32 = &any::<wire::proto::internal::Leaver>().generation; }
fn _813() { let _: &Vec<wire::proto::internal::ChildReplica> = &any::<wire::proto::internal::Leaver>().replicas; }
fn _814() { has!(wire::proto::internal::Leaver: prost::Message + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _815() { let _: &u64 = &any::<wire::proto::internal::ListedGuest>().shard; }
fn _816() { let _: &bytes::Bytes = &any::<wire::proto::internal::ListedGuest>().state; }
fn _817() { has!(wire::proto::internal::ListedGuest: prost::Message + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _818() { let _: &Option<wire::proto::internal::Attempt> = &any::<wire::proto::internal::LockRecord>().attempt; }
fn _819() { let _: &u64 = &any::<wire::proto::internal::LockRecord>().since; }
fn _820() { let _: &u64 = &any::<wire::proto::internal::LockRecord>().prepared; }
fn _821() { let _: &bool = &any::<wire::proto::internal::LockRecord>().exclusive; }
fn _822() { let _: &bool = &any::<wire::proto::internal::LockRecord>().writes; }
fn _823() { let _: &Option<bytes::Bytes> = &any::<wire::proto::internal::LockRecord>().value; }
fn _824() { let _: &Option<u64> = &any::<wire::proto::internal::LockRecord>().expires_ms; }
fn _825() { let _: &bool = &any::<wire::proto::internal::LockRecord>().has_new_ttl; }
fn _826() { has!(wire::proto::internal::LockRecord: prost::Message + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _827(a0: &wire::proto::internal::LockRecord) { let _: &[u8] = <wire::proto::internal::LockRecord>::value(a0); }
fn _828(a0: &wire::proto::internal::LockRecord) { let _: u64 = <wire::proto::internal::LockRecord>::expires_ms(a0); }
fn _829() { let _: &u64 = &any::<wire::proto::internal::LogId>().term; }
fn _830() { let _: &u64 = &any::<wire::proto::internal::LogId>().node; }
fn _831() { let _: &u64 = &any::<wire::proto::internal::LogId>().index; }
fn _832() { has!(wire::proto::internal::LogId: prost::Message + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _833() { let _: &u64 = &any::<wire::proto::internal::Member>().replica; }
fn _834() { let _: &u64 = &any::<wire::proto::internal::Member>().node; }
fn _835() { has!(wire::proto::internal::Member: prost::Message + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _836() { let _: &Vec<wire::proto::internal::Config> = &any::<wire::proto::internal::Membership>().configs; }
fn _837() { let _: &Vec<wire::proto::internal::Member> = &any::<wire::proto::internal::Membership>().members; }
fn _838() { has!(wire::proto::internal::Membership: prost::Message + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _839() { let _: &bytes::Bytes = &any::<wire::proto::internal::MendedRow>().key; }
fn _840() { let _: &Option<bytes::Bytes> = &any::<wire::proto::internal::MendedRow>().value; }
fn _841() { has!(wire::proto::internal::MendedRow: prost::Message + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _842(a0: &wire::proto::internal::MendedRow) { let _: &[u8] = <wire::proto::internal::MendedRow>::value(a0); }
fn _843() { let _: &u64 = &any::<wire::proto::internal::Mending>().seen; }
fn _844() { let _: &Vec<wire::proto::internal::MendedRow> = &any::<wire::proto::internal::Mending>().rows; }
fn _845() { has!(wire::proto::internal::Mending: prost::Message + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _846() { let _: &u64 = &any::<wire::proto::internal::ObservedValue>().timestamp; }
fn _847() { let _: &bytes::Bytes = &any::<wire::proto::internal::ObservedValue>().value; }
fn _848() { let _: &Option<u64> = &any::<wire::proto::internal::ObservedValue>().expires_ms; }
fn _849() { has!(wire::proto::internal::ObservedValue: prost::Message + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _850(a0: &wire::proto::internal::ObservedValue) { let _: u64 = <wire::proto::internal::ObservedValue>::expires_ms(a0); }
fn _851() { let _: &bytes::Bytes = &any::<wire::proto::internal::Operation>().key; }
fn _852() { let _: &Option<u64> = &any::<wire::proto::internal::Operation>().ttl_ms; }
fn _853() { let _: &Option<wire::proto::internal::operation::Action> = &any::<wire::proto::internal::Operation>().action; }
fn _854() { has!(wire::proto::internal::Operation: prost::Message + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _855(a0: &wire::proto::internal::Operation) { let _: u64 = <wire::proto::internal::Operation>::ttl_ms(a0); }
fn _856() { let _: &Option<i64> = &any::<wire::proto::internal::OptionalInteger>().value; }
fn _857() { has!(wire::proto::internal::OptionalInteger: prost::Message + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _858(a0: &wire::proto::internal::OptionalInteger) { let _: i64 = <wire::proto::internal::OptionalInteger>::value(a0); }
fn _859() { let _: &u32 = &any::<wire::proto::internal::OutcomeRecord>().fingerprint; }
fn _860() { let _: &bool = &any::<wire::proto::internal::OutcomeRecord>().applied; }
fn _861() { let _: &u64 = &any::<wire::proto::internal::OutcomeRecord>().timestamp; }
fn _862() { let _: &Vec<wire::proto::internal::OptionalInteger> = &any::<wire::proto::internal::OutcomeRecord>().integers; }
fn _863() { let _: &Option<u32> = &any::<wire::proto::internal::OutcomeRecord>().failed_condition; }
fn _864() { let _: &Option<wire::proto::internal::ObservedValue> = &any::<wire::proto::internal::OutcomeRecord>().observed; }
fn _865() { let _: &Option<String> = &any::<wire::proto::internal::OutcomeRecord>().reason; }
fn _866() { let _: &Option<String> = &any::<wire::proto::internal::OutcomeRecord>().message; }
fn _867() { let _: &Option<u64> = &any::<wire::proto::internal::OutcomeRecord>().tested; }
fn _868() { has!(wire::proto::internal::OutcomeRecord: prost::Message + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _869(a0: &wire::proto::internal::OutcomeRecord) { let _: u32 = <wire::proto::internal::OutcomeRecord>::failed_condition(a0); }
fn _870(a0: &wire::proto::internal::OutcomeRecord) { let _: &str = <wire::proto::internal::OutcomeRecord>::reason(a0); }
fn _871(a0: &wire::proto::internal::OutcomeRecord) { let _: &str = <wire::proto::internal::OutcomeRecord>::message(a0); }
fn _872(a0: &wire::proto::internal::OutcomeRecord) { let _: u64 = <wire::proto::internal::OutcomeRecord>::tested(a0); }
fn _873() { let _: &Vec<wire::proto::internal::FieldChange> = &any::<wire::proto::internal::Patch>().changes; }
fn _874() { has!(wire::proto::internal::Patch: prost::Message + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _875() { let _: &u64 = &any::<wire::proto::internal::Piece>().shard; }
fn _876() { let _: &u64 = &any::<wire::proto::internal::Piece>().epoch; }
fn _877() { let _: &Option<wire::proto::internal::Proposal> = &any::<wire::proto::internal::Piece>().proposal; }
fn _878() { has!(wire::proto::internal::Piece: prost::Message + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _879() { let _: &u64 = &any::<wire::proto::internal::Position>().after; }
fn _880() { let _: &Option<wire::proto::internal::PositionStep> = &any::<wire::proto::internal::Position>().step; }
fn _881() { has!(wire::proto::internal::Position: prost::Message + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _882() { let _: &u64 = &any::<wire::proto::internal::PositionStep>().upto; }
fn _883() { let _: &bytes::Bytes = &any::<wire::proto::internal::PositionStep>().before; }
fn _884() { let _: &bool = &any::<wire::proto::internal::PositionStep>().whole; }
fn _885() { has!(wire::proto::internal::PositionStep: prost::Message + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _886() { let _: &u64 = &any::<wire::proto::internal::Proposal>().stamped; }
fn _887() { let _: &Vec<wire::proto::internal::Command> = &any::<wire::proto::internal::Proposal>().commands; }
fn _888() { let _: &Option<u64> = &any::<wire::proto::internal::Proposal>().horizon; }
fn _889() { let _: &Option<u64> = &any::<wire::proto::internal::Proposal>().checksum; }
fn _890() { let _: &Option<u64> = &any::<wire::proto::internal::Proposal>().passed; }
fn _891() { let _: &bool = &any::<wire::proto::internal::Proposal>().versions_carry_outcomes; }
fn _892() { let _: &Option<wire::proto::internal::Split> = &any::<wire::proto::internal::Proposal>().split; }
fn _893() { let _: &Option<wire::proto::internal::Seal> = &any::<wire::proto::internal::Proposal>().seal; }
fn _894() { let _: &Option<wire::proto::internal::Absorb> = &any::<wire::proto::internal::Proposal>().absorb; }
fn _895() { let _: &Option<wire::proto::internal::Abandon> = &any::<wire::proto::internal::Proposal>().abandon; }
fn _896() { let _: &Vec<wire::proto::internal::Piece> = &any::<wire::proto::internal::Proposal>().pieces; }
fn _897() { let _: &Option<wire::proto::internal::Exchange> = &any::<wire::proto::internal::Proposal>().exchange; }
fn _898() { let _: &bool = &any::<wire::proto::internal::Proposal>().retire; }
fn _899() { let _: &bool = &any::<wire::proto::internal::Proposal>().keep_expired; }
fn _900() { has!(wire::proto::internal::Proposal: prost::Message + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _901(a0: &wire::proto::internal::Proposal) { let _: u64 = <wire::proto::internal::Proposal>::horizon(a0); }
fn _902(a0: &wire::proto::internal::Proposal) { let _: u64 = <wire::proto::internal::Proposal>::checksum(a0); }
fn _903(a0: &wire::proto::internal::Proposal) { let _: u64 = <wire::proto::internal::Proposal>::passed(a0); }
fn _904() { let _: &Option<wire::proto::internal::LogId> = &any::<wire::proto::internal::RaftMark>().applied; }
fn _905() { let _: &Option<wire::proto::internal::StoredMembership> = &any::<wire::proto::internal::RaftMark>().membership; }
fn _906() { has!(wire::proto::internal::RaftMark: prost::Message + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _907() { let _: &u64 = &any::<wire::proto::internal::ReplicaRecord>().shard; }
fn _908() { let _: &u64 = &any::<wire::proto::internal::ReplicaRecord>().replica; }
fn _909() { let _: &u32 = &any::<wire::proto::internal::ReplicaRecord>().table; }
fn _910() { let _: &bytes::Bytes = &any::<wire::proto::internal::ReplicaRecord>().start; }
fn _911() { let _: &bytes::Bytes = &any::<wire::proto::internal::ReplicaRecord>().end; }
fn _912() { let _: &u64 = &any::<wire::proto::internal::ReplicaRecord>().epoch; }
fn _913() { let _: &bool = &any::<wire::proto::internal::ReplicaRecord>().tombstone; }
fn _914() { let _: &u32 = &any::<wire::proto::internal::ReplicaRecord>().generation; }
fn _915() { has!(wire::proto::internal::ReplicaRecord: prost::Message + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _916() { let _: &u64 = &any::<wire::proto::internal::RequestId>().client; }
fn _917() { let _: &u64 = &any::<wire::proto::internal::RequestId>().sequence; }
fn _918() { let _: &u64 = &any::<wire::proto::internal::RequestId>().issued_ms; }
fn _919() { has!(wire::proto::internal::RequestId: prost::Message + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _920() { let _: &u64 = &any::<wire::proto::internal::Seal>().epoch; }
fn _921() { let _: &u64 = &any::<wire::proto::internal::Seal>().into; }
fn _922() { let _: &u64 = &any::<wire::proto::internal::Seal>().members_at; }
fn _923() { let _: &u64 = &any::<wire::proto::internal::Seal>().sealed; }
fn _924() { has!(wire::proto::internal::Seal: prost::Message + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _925() { let _: &Option<wire::proto::internal::snapshot_chunk::Part> = &any::<wire::proto::internal::SnapshotChunk>().part; }
fn _926() { has!(wire::proto::internal::SnapshotChunk: prost::Message + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _927() { let _: &u32 = &any::<wire::proto::internal::SnapshotData>().file; }
fn _928() { let _: &bytes::Bytes = &any::<wire::proto::internal::SnapshotData>().bytes; }
fn _929() { let _: &u32 = &any::<wire::proto::internal::SnapshotData>().checksum; }
fn _930() { has!(wire::proto::internal::SnapshotData: prost::Message + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _931() { let _: &Option<wire::proto::internal::Vote> = &any::<wire::proto::internal::SnapshotDone>().vote; }
fn _932() { has!(wire::proto::internal::SnapshotDone: prost::Message + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _933() { let _: &u64 = &any::<wire::proto::internal::SnapshotHeader>().cluster; }
fn _934() { let _: &u64 = &any::<wire::proto::internal::SnapshotHeader>().group; }
fn _935() { let _: &u64 = &any::<wire::proto::internal::SnapshotHeader>().from_replica; }
fn _936() { let _: &u64 = &any::<wire::proto::internal::SnapshotHeader>().to_replica; }
fn _937() { let _: &Option<wire::proto::internal::Vote> = &any::<wire::proto::internal::SnapshotHeader>().vote; }
fn _938() { let _: &Option<wire::proto::internal::RaftMark> = &any::<wire::proto::internal::SnapshotHeader>().mark; }
fn _939() { let _: &String = &any::<wire::proto::internal::SnapshotHeader>().snapshot_id; }
fn _940() { let _: &bytes::Bytes = &any::<wire::proto::internal::SnapshotHeader>().summary; }
fn _941() { has!(wire::proto::internal::SnapshotHeader: prost::Message + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _942() { let _: &u64 = &any::<wire::proto::internal::Split>().epoch; }
fn _943() { let _: &bytes::Bytes = &any::<wire::proto::internal::Split>().at; }
fn _944() { let _: &u64 = &any::<wire::proto::internal::Split>().child; }
fn _945() { let _: &u64 = &any::<wire::proto::internal::Split>().members_at; }
fn _946() { let _: &Vec<wire::proto::internal::ChildReplica> = &any::<wire::proto::internal::Split>().replicas; }
fn _947() { has!(wire::proto::internal::Split: prost::Message + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _948() { let _: &bytes::Bytes = &any::<wire::proto::internal::StepAnswer>().verdict; }
fn _949() { let _: &Option<u64> = &any::<wire::proto::internal::StepAnswer>().leader; }
fn _950() { has!(wire::proto::internal::StepAnswer: prost::Message + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _951(a0: &wire::proto::internal::StepAnswer) { let _: u64 = <wire::proto::internal::StepAnswer>::leader(a0); }
fn _952() { let _: &Option<wire::proto::internal::LogId> = &any::<wire::proto::internal::StoredMembership>().log_id; }
fn _953() { let _: &Option<wire::proto::internal::Membership> = &any::<wire::proto::internal::StoredMembership>().membership; }
fn _954() { has!(wire::proto::internal::StoredMembership: prost::Message + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _955() { let _: &Option<wire::proto::internal::Attempt> = &any::<wire::proto::internal::TransactionStep>().attempt; }
fn _956() { let _: &Option<wire::proto::internal::transaction_step::Step> = &any::<wire::proto::internal::TransactionStep>().step; }
fn _957() { has!(wire::proto::internal::TransactionStep: prost::Message + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _958() { let _: &Option<wire::proto::internal::Vote> = &any::<wire::proto::internal::TransferRequest>().from; }
fn _959() { let _: &u64 = &any::<wire::proto::internal::TransferRequest>().to_replica; }
fn _960() { let _: &Option<wire::proto::internal::LogId> = &any::<wire::proto::internal::TransferRequest>().last_log; }
fn _961() { has!(wire::proto::internal::TransferRequest: prost::Message + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _962() { let _: &bytes::Bytes = &any::<wire::proto::internal::Trimmed>().start; }
fn _963() { let _: &u64 = &any::<wire::proto::internal::Trimmed>().upto; }
fn _964() { has!(wire::proto::internal::Trimmed: prost::Message + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _965() { let _: &Option<wire::proto::internal::upkeep::What> = &any::<wire::proto::internal::Upkeep>().what; }
fn _966() { has!(wire::proto::internal::Upkeep: prost::Message + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _967() { let _: &u64 = &any::<wire::proto::internal::Vote>().term; }
fn _968() { let _: &u64 = &any::<wire::proto::internal::Vote>().node; }
fn _969() { let _: &bool = &any::<wire::proto::internal::Vote>().committed; }
fn _970() { has!(wire::proto::internal::Vote: prost::Message + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _971() { let _: &Option<wire::proto::internal::Vote> = &any::<wire::proto::internal::VoteRequest>().vote; }
fn _972() { let _: &Option<wire::proto::internal::LogId> = &any::<wire::proto::internal::VoteRequest>().last_log; }
fn _973() { let _: &bool = &any::<wire::proto::internal::VoteRequest>().leadership_transfer; }
fn _974() { has!(wire::proto::internal::VoteRequest: prost::Message + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _975() { let _: &Option<wire::proto::internal::Vote> = &any::<wire::proto::internal::VoteResponse>().vote; }
fn _976() { let _: &bool = &any::<wire::proto::internal::VoteResponse>().granted; }
fn _977() { let _: &Option<wire::proto::internal::LogId> = &any::<wire::proto::internal::VoteResponse>().last_log; }
fn _978() { has!(wire::proto::internal::VoteResponse: prost::Message + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _979() { if let wire::proto::internal::append_response::Outcome::Success(f0, ..) = &any::<wire::proto::internal::append_response::Outcome>() { let _: &bool = f0; } }
fn _980() { if let wire::proto::internal::append_response::Outcome::PartialSuccess(f0, ..) = &any::<wire::proto::internal::append_response::Outcome>() { let _: &wire::proto::internal::LogId = f0; } }
fn _981() { if let wire::proto::internal::append_response::Outcome::Conflict(f0, ..) = &any::<wire::proto::internal::append_response::Outcome>() { let _: &bool = f0; } }
fn _982() { if let wire::proto::internal::append_response::Outcome::HigherVote(f0, ..) = &any::<wire::proto::internal::append_response::Outcome>() { let _: &wire::proto::internal::Vote = f0; } }
fn _983() { has!(wire::proto::internal::append_response::Outcome: Clone + std::cmp::PartialEq + std::fmt::Debug); }
fn _984(a0: &wire::proto::internal::append_response::Outcome, a1: &mut impl bytes::BufMut) { let _: () = <wire::proto::internal::append_response::Outcome>::encode(a0, a1); }
fn _985(a0: &mut Option<wire::proto::internal::append_response::Outcome>, a1: u32, a3: &mut impl bytes::Buf) { let _: Result<(), _> = <wire::proto::internal::append_response::Outcome>::merge(a0, a1, any(), a3, any()); }
fn _986(a0: &wire::proto::internal::append_response::Outcome) { let _: usize = <wire::proto::internal::append_response::Outcome>::encoded_len(a0); }
fn _987() { if let wire::proto::internal::condition::Test::Version(f0, ..) = &any::<wire::proto::internal::condition::Test>() { let _: &u64 = f0; } }
fn _988() { if let wire::proto::internal::condition::Test::Absent(f0, ..) = &any::<wire::proto::internal::condition::Test>() { let _: &bool = f0; } }
fn _989() { if let wire::proto::internal::condition::Test::Present(f0, ..) = &any::<wire::proto::internal::condition::Test>() { let _: &bool = f0; } }
fn _990() { if let wire::proto::internal::condition::Test::Value(f0, ..) = &any::<wire::proto::internal::condition::Test>() { let _: &bytes::Bytes = f0; } }
fn _991() { if let wire::proto::internal::condition::Test::Field(f0, ..) = &any::<wire::proto::internal::condition::Test>() { let _: &wire::proto::internal::FieldTest = f0; } }
fn _992() { has!(wire::proto::internal::condition::Test: Clone + std::cmp::PartialEq + std::fmt::Debug); }
fn _993(a0: &wire::proto::internal::condition::Test, a1: &mut impl bytes::BufMut) { let _: () = <wire::proto::internal::condition::Test>::encode(a0, a1); }
fn _994(a0: &mut Option<wire::proto::internal::condition::Test>, a1: u32, a3: &mut impl bytes::Buf) { let _: Result<(), _> = <wire::proto::internal::condition::Test>::merge(a0, a1, any(), a3, any()); }
fn _995(a0: &wire::proto::internal::condition::Test) { let _: usize = <wire::proto::internal::condition::Test>::encoded_len(a0); }
fn _996() { if let wire::proto::internal::entry::Payload::Blank(f0, ..) = &any::<wire::proto::internal::entry::Payload>() { let _: &bool = f0; } }
fn _997() { if let wire::proto::internal::entry::Payload::Normal(f0, ..) = &any::<wire::proto::internal::entry::Payload>() { let _: &bytes::Bytes = f0; } }
fn _998() { if let wire::proto::internal::entry::Payload::Membership(f0, ..) = &any::<wire::proto::internal::entry::Payload>() { let _: &wire::proto::internal::Membership = f0; } }
fn _999() { has!(wire::proto::internal::entry::Payload: Clone + std::cmp::PartialEq + std::fmt::Debug); }
fn _1000(a0: &wire::proto::internal::entry::Payload, a1: &mut impl bytes::BufMut) { let _: () = <wire::proto::internal::entry::Payload>::encode(a0, a1); }
fn _1001(a0: &mut Option<wire::proto::internal::entry::Payload>, a1: u32, a3: &mut impl bytes::Buf) { let _: Result<(), _> = <wire::proto::internal::entry::Payload>::merge(a0, a1, any(), a3, any()); }
fn _1002(a0: &wire::proto::internal::entry::Payload) { let _: usize = <wire::proto::internal::entry::Payload>::encoded_len(a0); }
fn _1003() { if let wire::proto::internal::feed_command::What::ClaimAt(f0, ..) = &any::<wire::proto::internal::feed_command::What>() { let _: &u64 = f0; } }
fn _1004() { if let wire::proto::internal::feed_command::What::Feed(f0, ..) = &any::<wire::proto::internal::feed_command::What>() { let _: &wire::proto::internal::Feed = f0; } }
fn _1005() { has!(wire::proto::internal::feed_command::What: Clone + std::cmp::PartialEq + std::fmt::Debug); }
fn _1006(a0: &wire::proto::internal::feed_command::What, a1: &mut impl bytes::BufMut) { let _: () = <wire::proto::internal::feed_command::What>::encode(a0, a1); }
fn _1007(a0: &mut Option<wire::proto::internal::feed_command::What>, a1: u32, a3: &mut impl bytes::Buf) { let _: Result<(), _> = <wire::proto::internal::feed_command::What>::merge(a0, a1, any(), a3, any()); }
fn _1008(a0: &wire::proto::internal::feed_command::What) { let _: usize = <wire::proto::internal::feed_command::What>::encoded_len(a0); }
fn _1009() { if let wire::proto::internal::field_change::Edit::Set(f0, ..) = &any::<wire::proto::internal::field_change::Edit>() { let _: &bytes::Bytes = f0; } }
fn _1010() { if let wire::proto::internal::field_change::Edit::Add(f0, ..) = &any::<wire::proto::internal::field_change::Edit>() { let _: &String = f0; } }
fn _1011() { has!(wire::proto::internal::field_change::Edit: Clone + std::cmp::PartialEq + std::fmt::Debug); }
fn _1012(a0: &wire::proto::internal::field_change::Edit, a1: &mut impl bytes::BufMut) { let _: () = <wire::proto::internal::field_change::Edit>::encode(a0, a1); }
fn _1013(a0: &mut Option<wire::proto::internal::field_change::Edit>, a1: u32, a3: &mut impl bytes::Buf) { let _: Result<(), _> = <wire::proto::internal::field_change::Edit>::merge(a0, a1, any(), a3, any()); }
fn _1014(a0: &wire::proto::internal::field_change::Edit) { let _: usize = <wire::proto::internal::field_change::Edit>::encoded_len(a0); }
fn _1015() { if let wire::proto::internal::operation::Action::Put(f0, ..) = &any::<wire::proto::internal::operation::Action>() { let _: &bytes::Bytes = f0; } }
fn _1016() { if let wire::proto::internal::operation::Action::Delete(f0, ..) = &any::<wire::proto::internal::operation::Action>() { let _: &bool = f0; } }
fn _1017() { if let wire::proto::internal::operation::Action::Increment(f0, ..) = &any::<wire::proto::internal::operation::Action>() { let _: &i64 = f0; } }
fn _1018() { if let wire::proto::internal::operation::Action::RollbackTo(f0, ..) = &any::<wire::proto::internal::operation::Action>() { let _: &u64 = f0; } }
fn _1019() { if let wire::proto::internal::operation::Action::Add(f0, ..) = &any::<wire::proto::internal::operation::Action>() { let _: &wire::proto::internal::Add = f0; } }
fn _1020() { if let wire::proto::internal::operation::Action::Patch(f0, ..) = &any::<wire::proto::internal::operation::Action>() { let _: &wire::proto::internal::Patch = f0; } }
fn _1021() { if let wire::proto::internal::operation::Action::Expire(f0, ..) = &any::<wire::proto::internal::operation::Action>() { let _: &bool = f0; } }
fn _1022() { if let wire::proto::internal::operation::Action::Replace(f0, ..) = &any::<wire::proto::internal::operation::Action>() { let _: &bytes::Bytes = f0; } }
fn _1023() { has!(wire::proto::internal::operation::Action: Clone + std::cmp::PartialEq + std::fmt::Debug); }
fn _1024(a0: &wire::proto::internal::operation::Action, a1: &mut impl bytes::BufMut) { let _: () = <wire::proto::internal::operation::Action>::encode(a0, a1); }
fn _1025(a0: &mut Option<wire::proto::internal::operation::Action>, a1: u32, a3: &mut impl bytes::Buf) { let _: Result<(), _> = <wire::proto::internal::operation::Action>::merge(a0, a1, any(), a3, any()); }
fn _1026(a0: &wire::proto::internal::operation::Action) { let _: usize = <wire::proto::internal::operation::Action>::encoded_len(a0); }
async fn _1027<D>(a0: D) where D: std::convert::TryInto<tonic::transport::Endpoint>, <D as std::convert::TryInto<tonic::transport::Endpoint>>::Error: std::convert::Into<tonic::codegen::StdError> { let _: Result<wire::proto::internal::peer_client::PeerClient<tonic::transport::Channel>, _> = <wire::proto::internal::peer_client::PeerClient<tonic::transport::Channel>>::connect::<D>(a0).await; }
fn _1028<T>(a0: T) where T: tonic::client::GrpcService<tonic::body::Body>, <T as tonic::client::GrpcService<tonic::body::Body>>::Error: std::convert::Into<tonic::codegen::StdError>, <T as tonic::client::GrpcService<tonic::body::Body>>::ResponseBody: tonic::codegen::Body<Data = bytes::Bytes> + Send + 'static, <T::ResponseBody as tonic::codegen::Body>::Error: std::convert::Into<tonic::codegen::StdError> + Send { let _: wire::proto::internal::peer_client::PeerClient<T> = <wire::proto::internal::peer_client::PeerClient<T>>::new(a0); }
fn _1029<T>(a0: T) where T: tonic::client::GrpcService<tonic::body::Body>, <T as tonic::client::GrpcService<tonic::body::Body>>::Error: std::convert::Into<tonic::codegen::StdError>, <T as tonic::client::GrpcService<tonic::body::Body>>::ResponseBody: tonic::codegen::Body<Data = bytes::Bytes> + Send + 'static, <T::ResponseBody as tonic::codegen::Body>::Error: std::convert::Into<tonic::codegen::StdError> + Send { let _: wire::proto::internal::peer_client::PeerClient<T> = <wire::proto::internal::peer_client::PeerClient<T>>::with_origin(a0, any()); }
fn _1030<T, F>(a0: T, a1: F) where T: tonic::client::GrpcService<tonic::body::Body>, <T as tonic::client::GrpcService<tonic::body::Body>>::Error: std::convert::Into<tonic::codegen::StdError>, <T as tonic::client::GrpcService<tonic::body::Body>>::ResponseBody: tonic::codegen::Body<Data = bytes::Bytes> + Send + 'static, <T::ResponseBody as tonic::codegen::Body>::Error: std::convert::Into<tonic::codegen::StdError> + Send, F: tonic::service::Interceptor, <T as tonic::client::GrpcService<tonic::body::Body>>::ResponseBody: Default, T: tonic::codegen::Service<tonic::codegen::http::Request<tonic::body::Body>, Response = tonic::codegen::http::Response<<T as tonic::client::GrpcService<tonic::body::Body>>::ResponseBody>>, <T as tonic::codegen::Service<tonic::codegen::http::Request<tonic::body::Body>>>::Error: std::convert::Into<tonic::codegen::StdError> + Send + Sync { let _: wire::proto::internal::peer_client::PeerClient<_> = <wire::proto::internal::peer_client::PeerClient<T>>::with_interceptor::<F>(a0, a1); }
fn _1031<T>(a0: wire::proto::internal::peer_client::PeerClient<T>, a1: tonic::codec::CompressionEncoding) where T: tonic::client::GrpcService<tonic::body::Body>, <T as tonic::client::GrpcService<tonic::body::Body>>::Error: std::convert::Into<tonic::codegen::StdError>, <T as tonic::client::GrpcService<tonic::body::Body>>::ResponseBody: tonic::codegen::Body<Data = bytes::Bytes> + Send + 'static, <T::ResponseBody as tonic::codegen::Body>::Error: std::convert::Into<tonic::codegen::StdError> + Send { let _: wire::proto::internal::peer_client::PeerClient<T> = <wire::proto::internal::peer_client::PeerClient<T>>::send_compressed(a0, a1); }
fn _1032<T>(a0: wire::proto::internal::peer_client::PeerClient<T>, a1: tonic::codec::CompressionEncoding) where T: tonic::client::GrpcService<tonic::body::Body>, <T as tonic::client::GrpcService<tonic::body::Body>>::Error: std::convert::Into<tonic::codegen::StdError>, <T as tonic::client::GrpcService<tonic::body::Body>>::ResponseBody: tonic::codegen::Body<Data = bytes::Bytes> + Send + 'static, <T::ResponseBody as tonic::codegen::Body>::Error: std::convert::Into<tonic::codegen::StdError> + Send { let _: wire::proto::internal::peer_client::PeerClient<T> = <wire::proto::internal::peer_client::PeerClient<T>>::accept_compressed(a0, a1); }
fn _1033<T>(a0: wire::proto::internal::peer_client::PeerClient<T>, a1: usize) where T: tonic::client::GrpcService<tonic::body::Body>, <T as tonic::client::GrpcService<tonic::body::Body>>::Error: std::convert::Into<tonic::codegen::StdError>, <T as tonic::client::GrpcService<tonic::body::Body>>::ResponseBody: tonic::codegen::Body<Data = bytes::Bytes> + Send + 'static, <T::ResponseBody as tonic::codegen::Body>::Error: std::convert::Into<tonic::codegen::StdError> + Send { let _: wire::proto::internal::peer_client::PeerClient<T> = <wire::proto::internal::peer_client::PeerClient<T>>::max_decoding_message_size(a0, a1); }
fn _1034<T>(a0: wire::proto::internal::peer_client::PeerClient<T>, a1: usize) where T: tonic::client::GrpcService<tonic::body::Body>, <T as tonic::client::GrpcService<tonic::body::Body>>::Error: std::convert::Into<tonic::codegen::StdError>, <T as tonic::client::GrpcService<tonic::body::Body>>::ResponseBody: tonic::codegen::Body<Data = bytes::Bytes> + Send + 'static, <T::ResponseBody as tonic::codegen::Body>::Error: std::convert::Into<tonic::codegen::StdError> + Send { let _: wire::proto::internal::peer_client::PeerClient<T> = <wire::proto::internal::peer_client::PeerClient<T>>::max_encoding_message_size(a0, a1); }
async fn _1035<T>(a0: &mut wire::proto::internal::peer_client::PeerClient<T>, a1: impl tonic::IntoStreamingRequest<Message = wire::proto::internal::FrameBatch>) where T: tonic::client::GrpcService<tonic::body::Body>, <T as tonic::client::GrpcService<tonic::body::Body>>::Error: std::convert::Into<tonic::codegen::StdError>, <T as tonic::client::GrpcService<tonic::body::Body>>::ResponseBody: tonic::codegen::Body<Data = bytes::Bytes> + Send + 'static, <T::ResponseBody as tonic::codegen::Body>::Error: std::convert::Into<tonic::codegen::StdError> + Send { let _: Result<tonic::Response<tonic::Streaming<wire::proto::internal::FrameBatch>>, tonic::Status> = <wire::proto::internal::peer_client::PeerClient<T>>::frames(a0, a1).await; }
async fn _1036<T>(a0: &mut wire::proto::internal::peer_client::PeerClient<T>, a1: impl tonic::IntoStreamingRequest<Message = wire::proto::internal::SnapshotChunk>) where T: tonic::client::GrpcService<tonic::body::Body>, <T as tonic::client::GrpcService<tonic::body::Body>>::Error: std::convert::Into<tonic::codegen::StdError>, <T as tonic::client::GrpcService<tonic::body::Body>>::ResponseBody: tonic::codegen::Body<Data = bytes::Bytes> + Send + 'static, <T::ResponseBody as tonic::codegen::Body>::Error: std::convert::Into<tonic::codegen::StdError> + Send { let _: Result<tonic::Response<wire::proto::internal::SnapshotDone>, tonic::Status> = <wire::proto::internal::peer_client::PeerClient<T>>::snapshot(a0, a1).await; }
async fn _1037<T>(a0: &mut wire::proto::internal::peer_client::PeerClient<T>, a1: impl tonic::IntoRequest<wire::proto::internal::AskRequest>) where T: tonic::client::GrpcService<tonic::body::Body>, <T as tonic::client::GrpcService<tonic::body::Body>>::Error: std::convert::Into<tonic::codegen::StdError>, <T as tonic::client::GrpcService<tonic::body::Body>>::ResponseBody: tonic::codegen::Body<Data = bytes::Bytes> + Send + 'static, <T::ResponseBody as tonic::codegen::Body>::Error: std::convert::Into<tonic::codegen::StdError> + Send { let _: Result<tonic::Response<wire::proto::internal::AskResponse>, tonic::Status> = <wire::proto::internal::peer_client::PeerClient<T>>::ask(a0, a1).await; }
fn _1038<This>() where This: wire::proto::internal::peer_server::Peer { let _: std::marker::PhantomData<<This as wire::proto::internal::peer_server::Peer>::FramesStream>; }
fn _1039<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<tonic::Streaming<wire::proto::internal::FrameBatch>>) where This: wire::proto::internal::peer_server::Peer, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<This::FramesStream>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::internal::peer_server::Peer>::frames(a0, a1); }
fn _1040<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<tonic::Streaming<wire::proto::internal::SnapshotChunk>>) where This: wire::proto::internal::peer_server::Peer, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::internal::SnapshotDone>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::internal::peer_server::Peer>::snapshot(a0, a1); }
fn _1041<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::internal::AskRequest>) where This: wire::proto::internal::peer_server::Peer, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::internal::AskResponse>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::internal::peer_server::Peer>::ask(a0, a1); }
fn _1042<T>(a0: T) { let _: wire::proto::internal::peer_server::PeerServer<T> = <wire::proto::internal::peer_server::PeerServer<T>>::new(a0); }
fn _1043<T>(a0: std::sync::Arc<T>) { let _: wire::proto::internal::peer_server::PeerServer<T> = <wire::proto::internal::peer_server::PeerServer<T>>::from_arc(a0); }
fn _1044<T, F>(a0: T, a1: F) where F: tonic::service::Interceptor { let _: _ = <wire::proto::internal::peer_server::PeerServer<T>>::with_interceptor::<F>(a0, a1); }
fn _1045<T>(a0: wire::proto::internal::peer_server::PeerServer<T>, a1: tonic::codec::CompressionEncoding) { let _: wire::proto::internal::peer_server::PeerServer<T> = <wire::proto::internal::peer_server::PeerServer<T>>::accept_compressed(a0, a1); }
fn _1046<T>(a0: wire::proto::internal::peer_server::PeerServer<T>, a1: tonic::codec::CompressionEncoding) { let _: wire::proto::internal::peer_server::PeerServer<T> = <wire::proto::internal::peer_server::PeerServer<T>>::send_compressed(a0, a1); }
fn _1047<T>(a0: wire::proto::internal::peer_server::PeerServer<T>, a1: usize) { let _: wire::proto::internal::peer_server::PeerServer<T> = <wire::proto::internal::peer_server::PeerServer<T>>::max_decoding_message_size(a0, a1); }
fn _1048<T>(a0: wire::proto::internal::peer_server::PeerServer<T>, a1: usize) { let _: wire::proto::internal::peer_server::PeerServer<T> = <wire::proto::internal::peer_server::PeerServer<T>>::max_encoding_message_size(a0, a1); }
fn _1049() { let _: &&str = &wire::proto::internal::peer_server::SERVICE_NAME; }
fn _1050() { if let wire::proto::internal::snapshot_chunk::Part::Header(f0, ..) = &any::<wire::proto::internal::snapshot_chunk::Part>() { let _: &wire::proto::internal::SnapshotHeader = f0; } }
fn _1051() { if let wire::proto::internal::snapshot_chunk::Part::Data(f0, ..) = &any::<wire::proto::internal::snapshot_chunk::Part>() { let _: &wire::proto::internal::SnapshotData = f0; } }
fn _1052() { if let wire::proto::internal::snapshot_chunk::Part::End(f0, ..) = &any::<wire::proto::internal::snapshot_chunk::Part>() { let _: &u32 = f0; } }
fn _1053() { has!(wire::proto::internal::snapshot_chunk::Part: Clone + std::cmp::PartialEq + std::fmt::Debug); }
fn _1054(a0: &wire::proto::internal::snapshot_chunk::Part, a1: &mut impl bytes::BufMut) { let _: () = <wire::proto::internal::snapshot_chunk::Part>::encode(a0, a1); }
fn _1055(a0: &mut Option<wire::proto::internal::snapshot_chunk::Part>, a1: u32, a3: &mut impl bytes::Buf) { let _: Result<(), _> = <wire::proto::internal::snapshot_chunk::Part>::merge(a0, a1, any(), a3, any()); }
fn _1056(a0: &wire::proto::internal::snapshot_chunk::Part) { let _: usize = <wire::proto::internal::snapshot_chunk::Part>::encoded_len(a0); }
fn _1057() { if let wire::proto::internal::transaction_step::Step::Joint(f0, ..) = &any::<wire::proto::internal::transaction_step::Step>() { let _: &wire::proto::internal::Joint = f0; } }
fn _1058() { if let wire::proto::internal::transaction_step::Step::PrepareSince(f0, ..) = &any::<wire::proto::internal::transaction_step::Step>() { let _: &u64 = f0; } }
fn _1059() { if let wire::proto::internal::transaction_step::Step::Decide(f0, ..) = &any::<wire::proto::internal::transaction_step::Step>() { let _: &wire::proto::internal::Decide = f0; } }
fn _1060() { if let wire::proto::internal::transaction_step::Step::Finish(f0, ..) = &any::<wire::proto::internal::transaction_step::Step>() { let _: &wire::proto::internal::Finish = f0; } }
fn _1061() { if let wire::proto::internal::transaction_step::Step::Resolve(f0, ..) = &any::<wire::proto::internal::transaction_step::Step>() { let _: &bool = f0; } }
fn _1062() { if let wire::proto::internal::transaction_step::Step::Forget(f0, ..) = &any::<wire::proto::internal::transaction_step::Step>() { let _: &wire::proto::internal::Forget = f0; } }
fn _1063() { has!(wire::proto::internal::transaction_step::Step: Clone + std::cmp::PartialEq + std::fmt::Debug); }
fn _1064(a0: &wire::proto::internal::transaction_step::Step, a1: &mut impl bytes::BufMut) { let _: () = <wire::proto::internal::transaction_step::Step>::encode(a0, a1); }
fn _1065(a0: &mut Option<wire::proto::internal::transaction_step::Step>, a1: u32, a3: &mut impl bytes::Buf) { let _: Result<(), _> = <wire::proto::internal::transaction_step::Step>::merge(a0, a1, any(), a3, any()); }
fn _1066(a0: &wire::proto::internal::transaction_step::Step) { let _: usize = <wire::proto::internal::transaction_step::Step>::encoded_len(a0); }
fn _1067() { if let wire::proto::internal::upkeep::What::Intake(f0, ..) = &any::<wire::proto::internal::upkeep::What>() { let _: &wire::proto::internal::Intake = f0; } }
fn _1068() { if let wire::proto::internal::upkeep::What::Mend(f0, ..) = &any::<wire::proto::internal::upkeep::What>() { let _: &wire::proto::internal::Mending = f0; } }
fn _1069() { if let wire::proto::internal::upkeep::What::Clear(f0, ..) = &any::<wire::proto::internal::upkeep::What>() { let _: &wire::proto::internal::Clearing = f0; } }
fn _1070() { has!(wire::proto::internal::upkeep::What: Clone + std::cmp::PartialEq + std::fmt::Debug); }
fn _1071(a0: &wire::proto::internal::upkeep::What, a1: &mut impl bytes::BufMut) { let _: () = <wire::proto::internal::upkeep::What>::encode(a0, a1); }
fn _1072(a0: &mut Option<wire::proto::internal::upkeep::What>, a1: u32, a3: &mut impl bytes::Buf) { let _: Result<(), _> = <wire::proto::internal::upkeep::What>::merge(a0, a1, any(), a3, any()); }
fn _1073(a0: &wire::proto::internal::upkeep::What) { let _: usize = <wire::proto::internal::upkeep::What>::encoded_len(a0); }
fn _1074(a0: &wire::proto::orders::v1::ListUserOrdersRequest) { let _: std::iter::FilterMap<std::iter::Cloned<std::slice::Iter<'_, i32>>, _> = <wire::proto::orders::v1::ListUserOrdersRequest>::statuses(a0); }
fn _1075<T>(a0: T) where T: tonic::client::GrpcService<tonic::body::Body>, <T as tonic::client::GrpcService<tonic::body::Body>>::Error: std::convert::Into<tonic::codegen::StdError>, <T as tonic::client::GrpcService<tonic::body::Body>>::ResponseBody: tonic::codegen::Body<Data = bytes::Bytes> + Send + 'static, <T::ResponseBody as tonic::codegen::Body>::Error: std::convert::Into<tonic::codegen::StdError> + Send { let _: wire::proto::orders::v1::orders_client::OrdersClient<T> = <wire::proto::orders::v1::orders_client::OrdersClient<T>>::with_origin(a0, any()); }
fn _1076<T, F>(a0: T, a1: F) where T: tonic::client::GrpcService<tonic::body::Body>, <T as tonic::client::GrpcService<tonic::body::Body>>::Error: std::convert::Into<tonic::codegen::StdError>, <T as tonic::client::GrpcService<tonic::body::Body>>::ResponseBody: tonic::codegen::Body<Data = bytes::Bytes> + Send + 'static, <T::ResponseBody as tonic::codegen::Body>::Error: std::convert::Into<tonic::codegen::StdError> + Send, F: tonic::service::Interceptor, <T as tonic::client::GrpcService<tonic::body::Body>>::ResponseBody: Default, T: tonic::codegen::Service<tonic::codegen::http::Request<tonic::body::Body>, Response = tonic::codegen::http::Response<<T as tonic::client::GrpcService<tonic::body::Body>>::ResponseBody>>, <T as tonic::codegen::Service<tonic::codegen::http::Request<tonic::body::Body>>>::Error: std::convert::Into<tonic::codegen::StdError> + Send + Sync { let _: wire::proto::orders::v1::orders_client::OrdersClient<_> = <wire::proto::orders::v1::orders_client::OrdersClient<T>>::with_interceptor::<F>(a0, a1); }
fn _1077<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::orders::v1::CreateOrderRequest>) where This: wire::proto::orders::v1::orders_server::Orders, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::orders::v1::CreateOrderResponse>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::orders::v1::orders_server::Orders>::create_order(a0, a1); }
fn _1078<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::orders::v1::CheckoutRequest>) where This: wire::proto::orders::v1::orders_server::Orders, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::orders::v1::CheckoutResponse>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::orders::v1::orders_server::Orders>::checkout(a0, a1); }
fn _1079<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::orders::v1::TransitionRequest>) where This: wire::proto::orders::v1::orders_server::Orders, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::orders::v1::TransitionResponse>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::orders::v1::orders_server::Orders>::transition(a0, a1); }
fn _1080<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::orders::v1::UpdateOrderRequest>) where This: wire::proto::orders::v1::orders_server::Orders, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::orders::v1::UpdateOrderResponse>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::orders::v1::orders_server::Orders>::update_order(a0, a1); }
fn _1081<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::orders::v1::GetStepsRequest>) where This: wire::proto::orders::v1::orders_server::Orders, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::orders::v1::StepsResponse>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::orders::v1::orders_server::Orders>::get_steps(a0, a1); }
fn _1082<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::orders::v1::SetStepsRequest>) where This: wire::proto::orders::v1::orders_server::Orders, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::orders::v1::StepsResponse>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::orders::v1::orders_server::Orders>::set_steps(a0, a1); }
fn _1083<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::orders::v1::GetOrderRequest>) where This: wire::proto::orders::v1::orders_server::Orders, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::orders::v1::GetOrderResponse>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::orders::v1::orders_server::Orders>::get_order(a0, a1); }
fn _1084<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::orders::v1::ListUserOrdersRequest>) where This: wire::proto::orders::v1::orders_server::Orders, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::orders::v1::ListUserOrdersResponse>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::orders::v1::orders_server::Orders>::list_user_orders(a0, a1); }
fn _1085<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::orders::v1::UserStatsRequest>) where This: wire::proto::orders::v1::orders_server::Orders, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::orders::v1::UserStatsResponse>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::orders::v1::orders_server::Orders>::user_stats(a0, a1); }
fn _1086<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::orders::v1::ArchiveRequest>) where This: wire::proto::orders::v1::orders_server::Orders, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::orders::v1::ArchiveResponse>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::orders::v1::orders_server::Orders>::archive(a0, a1); }
fn _1087<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::orders::v1::GetProductRequest>) where This: wire::proto::orders::v1::orders_server::Orders, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::orders::v1::GetProductResponse>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::orders::v1::orders_server::Orders>::get_product(a0, a1); }
fn _1088<T>(a0: T) { let _: wire::proto::orders::v1::orders_server::OrdersServer<T> = <wire::proto::orders::v1::orders_server::OrdersServer<T>>::new(a0); }
fn _1089<T>(a0: std::sync::Arc<T>) { let _: wire::proto::orders::v1::orders_server::OrdersServer<T> = <wire::proto::orders::v1::orders_server::OrdersServer<T>>::from_arc(a0); }
fn _1090<T, F>(a0: T, a1: F) where F: tonic::service::Interceptor { let _: _ = <wire::proto::orders::v1::orders_server::OrdersServer<T>>::with_interceptor::<F>(a0, a1); }
fn _1091<T>(a0: wire::proto::orders::v1::orders_server::OrdersServer<T>, a1: tonic::codec::CompressionEncoding) { let _: wire::proto::orders::v1::orders_server::OrdersServer<T> = <wire::proto::orders::v1::orders_server::OrdersServer<T>>::accept_compressed(a0, a1); }
fn _1092<T>(a0: wire::proto::orders::v1::orders_server::OrdersServer<T>, a1: tonic::codec::CompressionEncoding) { let _: wire::proto::orders::v1::orders_server::OrdersServer<T> = <wire::proto::orders::v1::orders_server::OrdersServer<T>>::send_compressed(a0, a1); }
fn _1093<T>(a0: wire::proto::orders::v1::orders_server::OrdersServer<T>, a1: usize) { let _: wire::proto::orders::v1::orders_server::OrdersServer<T> = <wire::proto::orders::v1::orders_server::OrdersServer<T>>::max_decoding_message_size(a0, a1); }
fn _1094<T>(a0: wire::proto::orders::v1::orders_server::OrdersServer<T>, a1: usize) { let _: wire::proto::orders::v1::orders_server::OrdersServer<T> = <wire::proto::orders::v1::orders_server::OrdersServer<T>>::max_encoding_message_size(a0, a1); }
fn _1095() { let _: &&str = &wire::proto::orders::v1::orders_server::SERVICE_NAME; }
fn _1096<T>(a0: T) where T: tonic::client::GrpcService<tonic::body::Body>, <T as tonic::client::GrpcService<tonic::body::Body>>::Error: std::convert::Into<tonic::codegen::StdError>, <T as tonic::client::GrpcService<tonic::body::Body>>::ResponseBody: tonic::codegen::Body<Data = bytes::Bytes> + Send + 'static, <T::ResponseBody as tonic::codegen::Body>::Error: std::convert::Into<tonic::codegen::StdError> + Send { let _: wire::proto::queue::v1::leases_client::LeasesClient<T> = <wire::proto::queue::v1::leases_client::LeasesClient<T>>::with_origin(a0, any()); }
fn _1097<T, F>(a0: T, a1: F) where T: tonic::client::GrpcService<tonic::body::Body>, <T as tonic::client::GrpcService<tonic::body::Body>>::Error: std::convert::Into<tonic::codegen::StdError>, <T as tonic::client::GrpcService<tonic::body::Body>>::ResponseBody: tonic::codegen::Body<Data = bytes::Bytes> + Send + 'static, <T::ResponseBody as tonic::codegen::Body>::Error: std::convert::Into<tonic::codegen::StdError> + Send, F: tonic::service::Interceptor, <T as tonic::client::GrpcService<tonic::body::Body>>::ResponseBody: Default, T: tonic::codegen::Service<tonic::codegen::http::Request<tonic::body::Body>, Response = tonic::codegen::http::Response<<T as tonic::client::GrpcService<tonic::body::Body>>::ResponseBody>>, <T as tonic::codegen::Service<tonic::codegen::http::Request<tonic::body::Body>>>::Error: std::convert::Into<tonic::codegen::StdError> + Send + Sync { let _: wire::proto::queue::v1::leases_client::LeasesClient<_> = <wire::proto::queue::v1::leases_client::LeasesClient<T>>::with_interceptor::<F>(a0, a1); }
fn _1098<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::queue::v1::AcquireRequest>) where This: wire::proto::queue::v1::leases_server::Leases, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::queue::v1::AcquireResponse>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::queue::v1::leases_server::Leases>::acquire(a0, a1); }
fn _1099<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::queue::v1::RenewLeaseRequest>) where This: wire::proto::queue::v1::leases_server::Leases, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::queue::v1::Lease>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::queue::v1::leases_server::Leases>::renew(a0, a1); }
fn _1100<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::queue::v1::ReleaseRequest>) where This: wire::proto::queue::v1::leases_server::Leases, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::queue::v1::ReleaseResponse>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::queue::v1::leases_server::Leases>::release(a0, a1); }
fn _1101<T>(a0: T) { let _: wire::proto::queue::v1::leases_server::LeasesServer<T> = <wire::proto::queue::v1::leases_server::LeasesServer<T>>::new(a0); }
fn _1102<T>(a0: std::sync::Arc<T>) { let _: wire::proto::queue::v1::leases_server::LeasesServer<T> = <wire::proto::queue::v1::leases_server::LeasesServer<T>>::from_arc(a0); }
fn _1103<T, F>(a0: T, a1: F) where F: tonic::service::Interceptor { let _: _ = <wire::proto::queue::v1::leases_server::LeasesServer<T>>::with_interceptor::<F>(a0, a1); }
fn _1104<T>(a0: wire::proto::queue::v1::leases_server::LeasesServer<T>, a1: tonic::codec::CompressionEncoding) { let _: wire::proto::queue::v1::leases_server::LeasesServer<T> = <wire::proto::queue::v1::leases_server::LeasesServer<T>>::accept_compressed(a0, a1); }
fn _1105<T>(a0: wire::proto::queue::v1::leases_server::LeasesServer<T>, a1: tonic::codec::CompressionEncoding) { let _: wire::proto::queue::v1::leases_server::LeasesServer<T> = <wire::proto::queue::v1::leases_server::LeasesServer<T>>::send_compressed(a0, a1); }
fn _1106<T>(a0: wire::proto::queue::v1::leases_server::LeasesServer<T>, a1: usize) { let _: wire::proto::queue::v1::leases_server::LeasesServer<T> = <wire::proto::queue::v1::leases_server::LeasesServer<T>>::max_decoding_message_size(a0, a1); }
fn _1107<T>(a0: wire::proto::queue::v1::leases_server::LeasesServer<T>, a1: usize) { let _: wire::proto::queue::v1::leases_server::LeasesServer<T> = <wire::proto::queue::v1::leases_server::LeasesServer<T>>::max_encoding_message_size(a0, a1); }
fn _1108() { let _: &&str = &wire::proto::queue::v1::leases_server::SERVICE_NAME; }
fn _1109<T>(a0: T) where T: tonic::client::GrpcService<tonic::body::Body>, <T as tonic::client::GrpcService<tonic::body::Body>>::Error: std::convert::Into<tonic::codegen::StdError>, <T as tonic::client::GrpcService<tonic::body::Body>>::ResponseBody: tonic::codegen::Body<Data = bytes::Bytes> + Send + 'static, <T::ResponseBody as tonic::codegen::Body>::Error: std::convert::Into<tonic::codegen::StdError> + Send { let _: wire::proto::queue::v1::queue_client::QueueClient<T> = <wire::proto::queue::v1::queue_client::QueueClient<T>>::with_origin(a0, any()); }
fn _1110<T, F>(a0: T, a1: F) where T: tonic::client::GrpcService<tonic::body::Body>, <T as tonic::client::GrpcService<tonic::body::Body>>::Error: std::convert::Into<tonic::codegen::StdError>, <T as tonic::client::GrpcService<tonic::body::Body>>::ResponseBody: tonic::codegen::Body<Data = bytes::Bytes> + Send + 'static, <T::ResponseBody as tonic::codegen::Body>::Error: std::convert::Into<tonic::codegen::StdError> + Send, F: tonic::service::Interceptor, <T as tonic::client::GrpcService<tonic::body::Body>>::ResponseBody: Default, T: tonic::codegen::Service<tonic::codegen::http::Request<tonic::body::Body>, Response = tonic::codegen::http::Response<<T as tonic::client::GrpcService<tonic::body::Body>>::ResponseBody>>, <T as tonic::codegen::Service<tonic::codegen::http::Request<tonic::body::Body>>>::Error: std::convert::Into<tonic::codegen::StdError> + Send + Sync { let _: wire::proto::queue::v1::queue_client::QueueClient<_> = <wire::proto::queue::v1::queue_client::QueueClient<T>>::with_interceptor::<F>(a0, a1); }
async fn _1111<T>(a0: &mut wire::proto::queue::v1::queue_client::QueueClient<T>, a1: impl tonic::IntoStreamingRequest<Message = wire::proto::queue::v1::ReceiveRequest>) where T: tonic::client::GrpcService<tonic::body::Body>, <T as tonic::client::GrpcService<tonic::body::Body>>::Error: std::convert::Into<tonic::codegen::StdError>, <T as tonic::client::GrpcService<tonic::body::Body>>::ResponseBody: tonic::codegen::Body<Data = bytes::Bytes> + Send + 'static, <T::ResponseBody as tonic::codegen::Body>::Error: std::convert::Into<tonic::codegen::StdError> + Send { let _: Result<tonic::Response<tonic::Streaming<wire::proto::queue::v1::ReceiveResponse>>, tonic::Status> = <wire::proto::queue::v1::queue_client::QueueClient<T>>::receive(a0, a1).await; }
fn _1112<This>() where This: wire::proto::queue::v1::queue_server::Queue { let _: std::marker::PhantomData<<This as wire::proto::queue::v1::queue_server::Queue>::ReceiveStream>; }
fn _1113<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::queue::v1::PutRequest>) where This: wire::proto::queue::v1::queue_server::Queue, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::queue::v1::PutResponse>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::queue::v1::queue_server::Queue>::put(a0, a1); }
fn _1114<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::queue::v1::PutRequest>) where This: wire::proto::queue::v1::queue_server::Queue, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::queue::v1::Job>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::queue::v1::queue_server::Queue>::replace(a0, a1); }
fn _1115<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::queue::v1::PutInTransactionRequest>) where This: wire::proto::queue::v1::queue_server::Queue, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::v1::WriteResponse>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::queue::v1::queue_server::Queue>::put_in_transaction(a0, a1); }
fn _1116<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::queue::v1::TakeRequest>) where This: wire::proto::queue::v1::queue_server::Queue, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::queue::v1::TakeResponse>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::queue::v1::queue_server::Queue>::take(a0, a1); }
fn _1117<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<tonic::Streaming<wire::proto::queue::v1::ReceiveRequest>>) where This: wire::proto::queue::v1::queue_server::Queue, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<This::ReceiveStream>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::queue::v1::queue_server::Queue>::receive(a0, a1); }
fn _1118<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::queue::v1::AckRequest>) where This: wire::proto::queue::v1::queue_server::Queue, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::queue::v1::Job>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::queue::v1::queue_server::Queue>::ack(a0, a1); }
fn _1119<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::queue::v1::FailRequest>) where This: wire::proto::queue::v1::queue_server::Queue, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::queue::v1::Job>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::queue::v1::queue_server::Queue>::fail(a0, a1); }
fn _1120<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::queue::v1::RenewRequest>) where This: wire::proto::queue::v1::queue_server::Queue, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::queue::v1::Job>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::queue::v1::queue_server::Queue>::renew(a0, a1); }
fn _1121<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::queue::v1::JobRequest>) where This: wire::proto::queue::v1::queue_server::Queue, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::queue::v1::Job>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::queue::v1::queue_server::Queue>::get(a0, a1); }
fn _1122<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::queue::v1::JobRequest>) where This: wire::proto::queue::v1::queue_server::Queue, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::queue::v1::Job>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::queue::v1::queue_server::Queue>::cancel(a0, a1); }
fn _1123<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::queue::v1::JobRequest>) where This: wire::proto::queue::v1::queue_server::Queue, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::queue::v1::Job>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::queue::v1::queue_server::Queue>::revive(a0, a1); }
fn _1124<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::queue::v1::RescheduleRequest>) where This: wire::proto::queue::v1::queue_server::Queue, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::queue::v1::Job>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::queue::v1::queue_server::Queue>::reschedule(a0, a1); }
fn _1125<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::queue::v1::CountRequest>) where This: wire::proto::queue::v1::queue_server::Queue, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::queue::v1::CountResponse>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::queue::v1::queue_server::Queue>::count(a0, a1); }
fn _1126<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::queue::v1::ListRequest>) where This: wire::proto::queue::v1::queue_server::Queue, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::queue::v1::ListResponse>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::queue::v1::queue_server::Queue>::list(a0, a1); }
fn _1127<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::queue::v1::ListDeadRequest>) where This: wire::proto::queue::v1::queue_server::Queue, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::queue::v1::ListDeadResponse>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::queue::v1::queue_server::Queue>::list_dead(a0, a1); }
fn _1128<T>(a0: T) { let _: wire::proto::queue::v1::queue_server::QueueServer<T> = <wire::proto::queue::v1::queue_server::QueueServer<T>>::new(a0); }
fn _1129<T>(a0: std::sync::Arc<T>) { let _: wire::proto::queue::v1::queue_server::QueueServer<T> = <wire::proto::queue::v1::queue_server::QueueServer<T>>::from_arc(a0); }
fn _1130<T, F>(a0: T, a1: F) where F: tonic::service::Interceptor { let _: _ = <wire::proto::queue::v1::queue_server::QueueServer<T>>::with_interceptor::<F>(a0, a1); }
fn _1131<T>(a0: wire::proto::queue::v1::queue_server::QueueServer<T>, a1: tonic::codec::CompressionEncoding) { let _: wire::proto::queue::v1::queue_server::QueueServer<T> = <wire::proto::queue::v1::queue_server::QueueServer<T>>::accept_compressed(a0, a1); }
fn _1132<T>(a0: wire::proto::queue::v1::queue_server::QueueServer<T>, a1: tonic::codec::CompressionEncoding) { let _: wire::proto::queue::v1::queue_server::QueueServer<T> = <wire::proto::queue::v1::queue_server::QueueServer<T>>::send_compressed(a0, a1); }
fn _1133<T>(a0: wire::proto::queue::v1::queue_server::QueueServer<T>, a1: usize) { let _: wire::proto::queue::v1::queue_server::QueueServer<T> = <wire::proto::queue::v1::queue_server::QueueServer<T>>::max_decoding_message_size(a0, a1); }
fn _1134<T>(a0: wire::proto::queue::v1::queue_server::QueueServer<T>, a1: usize) { let _: wire::proto::queue::v1::queue_server::QueueServer<T> = <wire::proto::queue::v1::queue_server::QueueServer<T>>::max_encoding_message_size(a0, a1); }
fn _1135() { let _: &&str = &wire::proto::queue::v1::queue_server::SERVICE_NAME; }
fn _1136(a0: &wire::proto::queue::v1::reschedule_request::Due, a1: &mut impl bytes::BufMut) { let _: () = <wire::proto::queue::v1::reschedule_request::Due>::encode(a0, a1); }
fn _1137(a0: &mut Option<wire::proto::queue::v1::reschedule_request::Due>, a1: u32, a3: &mut impl bytes::Buf) { let _: Result<(), _> = <wire::proto::queue::v1::reschedule_request::Due>::merge(a0, a1, any(), a3, any()); }
fn _1138(a0: &wire::proto::queue::v1::reschedule_request::Due) { let _: usize = <wire::proto::queue::v1::reschedule_request::Due>::encoded_len(a0); }
fn _1139(a0: &wire::proto::v1::ListObjectsResponse) { let _: std::iter::FilterMap<std::iter::Cloned<std::slice::Iter<'_, i32>>, _> = <wire::proto::v1::ListObjectsResponse>::hidden(a0); }
fn _1140(a0: &wire::proto::v1::answer::Answer, a1: &mut impl bytes::BufMut) { let _: () = <wire::proto::v1::answer::Answer>::encode(a0, a1); }
fn _1141(a0: &mut Option<wire::proto::v1::answer::Answer>, a1: u32, a3: &mut impl bytes::Buf) { let _: Result<(), _> = <wire::proto::v1::answer::Answer>::merge(a0, a1, any(), a3, any()); }
fn _1142(a0: &wire::proto::v1::answer::Answer) { let _: usize = <wire::proto::v1::answer::Answer>::encoded_len(a0); }
fn _1143<T>(a0: T) where T: tonic::client::GrpcService<tonic::body::Body>, <T as tonic::client::GrpcService<tonic::body::Body>>::Error: std::convert::Into<tonic::codegen::StdError>, <T as tonic::client::GrpcService<tonic::body::Body>>::ResponseBody: tonic::codegen::Body<Data = bytes::Bytes> + Send + 'static, <T::ResponseBody as tonic::codegen::Body>::Error: std::convert::Into<tonic::codegen::StdError> + Send { let _: wire::proto::v1::apply_client::ApplyClient<T> = <wire::proto::v1::apply_client::ApplyClient<T>>::with_origin(a0, any()); }
fn _1144<T, F>(a0: T, a1: F) where T: tonic::client::GrpcService<tonic::body::Body>, <T as tonic::client::GrpcService<tonic::body::Body>>::Error: std::convert::Into<tonic::codegen::StdError>, <T as tonic::client::GrpcService<tonic::body::Body>>::ResponseBody: tonic::codegen::Body<Data = bytes::Bytes> + Send + 'static, <T::ResponseBody as tonic::codegen::Body>::Error: std::convert::Into<tonic::codegen::StdError> + Send, F: tonic::service::Interceptor, <T as tonic::client::GrpcService<tonic::body::Body>>::ResponseBody: Default, T: tonic::codegen::Service<tonic::codegen::http::Request<tonic::body::Body>, Response = tonic::codegen::http::Response<<T as tonic::client::GrpcService<tonic::body::Body>>::ResponseBody>>, <T as tonic::codegen::Service<tonic::codegen::http::Request<tonic::body::Body>>>::Error: std::convert::Into<tonic::codegen::StdError> + Send + Sync { let _: wire::proto::v1::apply_client::ApplyClient<_> = <wire::proto::v1::apply_client::ApplyClient<T>>::with_interceptor::<F>(a0, a1); }
fn _1145<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::v1::ListObjectsRequest>) where This: wire::proto::v1::apply_server::Apply, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::v1::ListObjectsResponse>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::v1::apply_server::Apply>::list_objects(a0, a1); }
fn _1146<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::v1::RunStepRequest>) where This: wire::proto::v1::apply_server::Apply, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::v1::RunStepResponse>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::v1::apply_server::Apply>::run_step(a0, a1); }
fn _1147<T>(a0: T) { let _: wire::proto::v1::apply_server::ApplyServer<T> = <wire::proto::v1::apply_server::ApplyServer<T>>::new(a0); }
fn _1148<T>(a0: std::sync::Arc<T>) { let _: wire::proto::v1::apply_server::ApplyServer<T> = <wire::proto::v1::apply_server::ApplyServer<T>>::from_arc(a0); }
fn _1149<T, F>(a0: T, a1: F) where F: tonic::service::Interceptor { let _: _ = <wire::proto::v1::apply_server::ApplyServer<T>>::with_interceptor::<F>(a0, a1); }
fn _1150<T>(a0: wire::proto::v1::apply_server::ApplyServer<T>, a1: tonic::codec::CompressionEncoding) { let _: wire::proto::v1::apply_server::ApplyServer<T> = <wire::proto::v1::apply_server::ApplyServer<T>>::accept_compressed(a0, a1); }
fn _1151<T>(a0: wire::proto::v1::apply_server::ApplyServer<T>, a1: tonic::codec::CompressionEncoding) { let _: wire::proto::v1::apply_server::ApplyServer<T> = <wire::proto::v1::apply_server::ApplyServer<T>>::send_compressed(a0, a1); }
fn _1152<T>(a0: wire::proto::v1::apply_server::ApplyServer<T>, a1: usize) { let _: wire::proto::v1::apply_server::ApplyServer<T> = <wire::proto::v1::apply_server::ApplyServer<T>>::max_decoding_message_size(a0, a1); }
fn _1153<T>(a0: wire::proto::v1::apply_server::ApplyServer<T>, a1: usize) { let _: wire::proto::v1::apply_server::ApplyServer<T> = <wire::proto::v1::apply_server::ApplyServer<T>>::max_encoding_message_size(a0, a1); }
fn _1154() { let _: &&str = &wire::proto::v1::apply_server::SERVICE_NAME; }
fn _1155<T>(a0: T) where T: tonic::client::GrpcService<tonic::body::Body>, <T as tonic::client::GrpcService<tonic::body::Body>>::Error: std::convert::Into<tonic::codegen::StdError>, <T as tonic::client::GrpcService<tonic::body::Body>>::ResponseBody: tonic::codegen::Body<Data = bytes::Bytes> + Send + 'static, <T::ResponseBody as tonic::codegen::Body>::Error: std::convert::Into<tonic::codegen::StdError> + Send { let _: wire::proto::v1::approval_client::ApprovalClient<T> = <wire::proto::v1::approval_client::ApprovalClient<T>>::with_origin(a0, any()); }
fn _1156<T, F>(a0: T, a1: F) where T: tonic::client::GrpcService<tonic::body::Body>, <T as tonic::client::GrpcService<tonic::body::Body>>::Error: std::convert::Into<tonic::codegen::StdError>, <T as tonic::client::GrpcService<tonic::body::Body>>::ResponseBody: tonic::codegen::Body<Data = bytes::Bytes> + Send + 'static, <T::ResponseBody as tonic::codegen::Body>::Error: std::convert::Into<tonic::codegen::StdError> + Send, F: tonic::service::Interceptor, <T as tonic::client::GrpcService<tonic::body::Body>>::ResponseBody: Default, T: tonic::codegen::Service<tonic::codegen::http::Request<tonic::body::Body>, Response = tonic::codegen::http::Response<<T as tonic::client::GrpcService<tonic::body::Body>>::ResponseBody>>, <T as tonic::codegen::Service<tonic::codegen::http::Request<tonic::body::Body>>>::Error: std::convert::Into<tonic::codegen::StdError> + Send + Sync { let _: wire::proto::v1::approval_client::ApprovalClient<_> = <wire::proto::v1::approval_client::ApprovalClient<T>>::with_interceptor::<F>(a0, a1); }
fn _1157<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::v1::SetApprovalsRequest>) where This: wire::proto::v1::approval_server::Approval, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::v1::SetApprovalsResponse>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::v1::approval_server::Approval>::set_approvals(a0, a1); }
fn _1158<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::v1::ProposeRequest>) where This: wire::proto::v1::approval_server::Approval, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::v1::PlanInfo>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::v1::approval_server::Approval>::propose(a0, a1); }
fn _1159<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::v1::ListPlansRequest>) where This: wire::proto::v1::approval_server::Approval, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::v1::ListPlansResponse>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::v1::approval_server::Approval>::list_plans(a0, a1); }
fn _1160<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::v1::ApproveRequest>) where This: wire::proto::v1::approval_server::Approval, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::v1::PlanInfo>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::v1::approval_server::Approval>::approve(a0, a1); }
fn _1161<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::v1::WithdrawRequest>) where This: wire::proto::v1::approval_server::Approval, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::v1::WithdrawResponse>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::v1::approval_server::Approval>::withdraw(a0, a1); }
fn _1162<T>(a0: T) { let _: wire::proto::v1::approval_server::ApprovalServer<T> = <wire::proto::v1::approval_server::ApprovalServer<T>>::new(a0); }
fn _1163<T>(a0: std::sync::Arc<T>) { let _: wire::proto::v1::approval_server::ApprovalServer<T> = <wire::proto::v1::approval_server::ApprovalServer<T>>::from_arc(a0); }
fn _1164<T, F>(a0: T, a1: F) where F: tonic::service::Interceptor { let _: _ = <wire::proto::v1::approval_server::ApprovalServer<T>>::with_interceptor::<F>(a0, a1); }
fn _1165<T>(a0: wire::proto::v1::approval_server::ApprovalServer<T>, a1: tonic::codec::CompressionEncoding) { let _: wire::proto::v1::approval_server::ApprovalServer<T> = <wire::proto::v1::approval_server::ApprovalServer<T>>::accept_compressed(a0, a1); }
fn _1166<T>(a0: wire::proto::v1::approval_server::ApprovalServer<T>, a1: tonic::codec::CompressionEncoding) { let _: wire::proto::v1::approval_server::ApprovalServer<T> = <wire::proto::v1::approval_server::ApprovalServer<T>>::send_compressed(a0, a1); }
fn _1167<T>(a0: wire::proto::v1::approval_server::ApprovalServer<T>, a1: usize) { let _: wire::proto::v1::approval_server::ApprovalServer<T> = <wire::proto::v1::approval_server::ApprovalServer<T>>::max_decoding_message_size(a0, a1); }
fn _1168<T>(a0: wire::proto::v1::approval_server::ApprovalServer<T>, a1: usize) { let _: wire::proto::v1::approval_server::ApprovalServer<T> = <wire::proto::v1::approval_server::ApprovalServer<T>>::max_encoding_message_size(a0, a1); }
fn _1169() { let _: &&str = &wire::proto::v1::approval_server::SERVICE_NAME; }
fn _1170<T>(a0: T) where T: tonic::client::GrpcService<tonic::body::Body>, <T as tonic::client::GrpcService<tonic::body::Body>>::Error: std::convert::Into<tonic::codegen::StdError>, <T as tonic::client::GrpcService<tonic::body::Body>>::ResponseBody: tonic::codegen::Body<Data = bytes::Bytes> + Send + 'static, <T::ResponseBody as tonic::codegen::Body>::Error: std::convert::Into<tonic::codegen::StdError> + Send { let _: wire::proto::v1::auth_client::AuthClient<T> = <wire::proto::v1::auth_client::AuthClient<T>>::with_origin(a0, any()); }
fn _1171<T, F>(a0: T, a1: F) where T: tonic::client::GrpcService<tonic::body::Body>, <T as tonic::client::GrpcService<tonic::body::Body>>::Error: std::convert::Into<tonic::codegen::StdError>, <T as tonic::client::GrpcService<tonic::body::Body>>::ResponseBody: tonic::codegen::Body<Data = bytes::Bytes> + Send + 'static, <T::ResponseBody as tonic::codegen::Body>::Error: std::convert::Into<tonic::codegen::StdError> + Send, F: tonic::service::Interceptor, <T as tonic::client::GrpcService<tonic::body::Body>>::ResponseBody: Default, T: tonic::codegen::Service<tonic::codegen::http::Request<tonic::body::Body>, Response = tonic::codegen::http::Response<<T as tonic::client::GrpcService<tonic::body::Body>>::ResponseBody>>, <T as tonic::codegen::Service<tonic::codegen::http::Request<tonic::body::Body>>>::Error: std::convert::Into<tonic::codegen::StdError> + Send + Sync { let _: wire::proto::v1::auth_client::AuthClient<_> = <wire::proto::v1::auth_client::AuthClient<T>>::with_interceptor::<F>(a0, a1); }
fn _1172<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::access::LoginRequest>) where This: wire::proto::v1::auth_server::Auth, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::access::IssuedToken>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::v1::auth_server::Auth>::login(a0, a1); }
fn _1173<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::v1::LogoutRequest>) where This: wire::proto::v1::auth_server::Auth, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::v1::LogoutResponse>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::v1::auth_server::Auth>::logout(a0, a1); }
fn _1174<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::v1::WhoAmIRequest>) where This: wire::proto::v1::auth_server::Auth, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::access::WhoAmIResponse>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::v1::auth_server::Auth>::who_am_i(a0, a1); }
fn _1175<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::v1::ListAccessRequest>) where This: wire::proto::v1::auth_server::Auth, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::access::AccessList>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::v1::auth_server::Auth>::list(a0, a1); }
fn _1176<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::v1::AccessChange>) where This: wire::proto::v1::auth_server::Auth, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::access::IssuedToken>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::v1::auth_server::Auth>::change(a0, a1); }
fn _1177<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::v1::CallersRequest>) where This: wire::proto::v1::auth_server::Auth, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::access::CallersResponse>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::v1::auth_server::Auth>::callers(a0, a1); }
fn _1178<T>(a0: T) { let _: wire::proto::v1::auth_server::AuthServer<T> = <wire::proto::v1::auth_server::AuthServer<T>>::new(a0); }
fn _1179<T>(a0: std::sync::Arc<T>) { let _: wire::proto::v1::auth_server::AuthServer<T> = <wire::proto::v1::auth_server::AuthServer<T>>::from_arc(a0); }
fn _1180<T, F>(a0: T, a1: F) where F: tonic::service::Interceptor { let _: _ = <wire::proto::v1::auth_server::AuthServer<T>>::with_interceptor::<F>(a0, a1); }
fn _1181<T>(a0: wire::proto::v1::auth_server::AuthServer<T>, a1: tonic::codec::CompressionEncoding) { let _: wire::proto::v1::auth_server::AuthServer<T> = <wire::proto::v1::auth_server::AuthServer<T>>::accept_compressed(a0, a1); }
fn _1182<T>(a0: wire::proto::v1::auth_server::AuthServer<T>, a1: tonic::codec::CompressionEncoding) { let _: wire::proto::v1::auth_server::AuthServer<T> = <wire::proto::v1::auth_server::AuthServer<T>>::send_compressed(a0, a1); }
fn _1183<T>(a0: wire::proto::v1::auth_server::AuthServer<T>, a1: usize) { let _: wire::proto::v1::auth_server::AuthServer<T> = <wire::proto::v1::auth_server::AuthServer<T>>::max_decoding_message_size(a0, a1); }
fn _1184<T>(a0: wire::proto::v1::auth_server::AuthServer<T>, a1: usize) { let _: wire::proto::v1::auth_server::AuthServer<T> = <wire::proto::v1::auth_server::AuthServer<T>>::max_encoding_message_size(a0, a1); }
fn _1185() { let _: &&str = &wire::proto::v1::auth_server::SERVICE_NAME; }
fn _1186<T>(a0: T) where T: tonic::client::GrpcService<tonic::body::Body>, <T as tonic::client::GrpcService<tonic::body::Body>>::Error: std::convert::Into<tonic::codegen::StdError>, <T as tonic::client::GrpcService<tonic::body::Body>>::ResponseBody: tonic::codegen::Body<Data = bytes::Bytes> + Send + 'static, <T::ResponseBody as tonic::codegen::Body>::Error: std::convert::Into<tonic::codegen::StdError> + Send { let _: wire::proto::v1::backup_client::BackupClient<T> = <wire::proto::v1::backup_client::BackupClient<T>>::with_origin(a0, any()); }
fn _1187<T, F>(a0: T, a1: F) where T: tonic::client::GrpcService<tonic::body::Body>, <T as tonic::client::GrpcService<tonic::body::Body>>::Error: std::convert::Into<tonic::codegen::StdError>, <T as tonic::client::GrpcService<tonic::body::Body>>::ResponseBody: tonic::codegen::Body<Data = bytes::Bytes> + Send + 'static, <T::ResponseBody as tonic::codegen::Body>::Error: std::convert::Into<tonic::codegen::StdError> + Send, F: tonic::service::Interceptor, <T as tonic::client::GrpcService<tonic::body::Body>>::ResponseBody: Default, T: tonic::codegen::Service<tonic::codegen::http::Request<tonic::body::Body>, Response = tonic::codegen::http::Response<<T as tonic::client::GrpcService<tonic::body::Body>>::ResponseBody>>, <T as tonic::codegen::Service<tonic::codegen::http::Request<tonic::body::Body>>>::Error: std::convert::Into<tonic::codegen::StdError> + Send + Sync { let _: wire::proto::v1::backup_client::BackupClient<_> = <wire::proto::v1::backup_client::BackupClient<T>>::with_interceptor::<F>(a0, a1); }
fn _1188<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::v1::LimitsRequest>) where This: wire::proto::v1::backup_server::Backup, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::v1::LimitsResponse>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::v1::backup_server::Backup>::limits(a0, a1); }
fn _1189<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::v1::RenameTablesRequest>) where This: wire::proto::v1::backup_server::Backup, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::v1::RenameTablesResponse>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::v1::backup_server::Backup>::rename(a0, a1); }
fn _1190<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::v1::ExportAccessRequest>) where This: wire::proto::v1::backup_server::Backup, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::v1::AccessExport>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::v1::backup_server::Backup>::export_access(a0, a1); }
fn _1191<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::v1::ImportAccessRequest>) where This: wire::proto::v1::backup_server::Backup, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::v1::ImportAccessResponse>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::v1::backup_server::Backup>::import_access(a0, a1); }
fn _1192<T>(a0: T) { let _: wire::proto::v1::backup_server::BackupServer<T> = <wire::proto::v1::backup_server::BackupServer<T>>::new(a0); }
fn _1193<T>(a0: std::sync::Arc<T>) { let _: wire::proto::v1::backup_server::BackupServer<T> = <wire::proto::v1::backup_server::BackupServer<T>>::from_arc(a0); }
fn _1194<T, F>(a0: T, a1: F) where F: tonic::service::Interceptor { let _: _ = <wire::proto::v1::backup_server::BackupServer<T>>::with_interceptor::<F>(a0, a1); }
fn _1195<T>(a0: wire::proto::v1::backup_server::BackupServer<T>, a1: tonic::codec::CompressionEncoding) { let _: wire::proto::v1::backup_server::BackupServer<T> = <wire::proto::v1::backup_server::BackupServer<T>>::accept_compressed(a0, a1); }
fn _1196<T>(a0: wire::proto::v1::backup_server::BackupServer<T>, a1: tonic::codec::CompressionEncoding) { let _: wire::proto::v1::backup_server::BackupServer<T> = <wire::proto::v1::backup_server::BackupServer<T>>::send_compressed(a0, a1); }
fn _1197<T>(a0: wire::proto::v1::backup_server::BackupServer<T>, a1: usize) { let _: wire::proto::v1::backup_server::BackupServer<T> = <wire::proto::v1::backup_server::BackupServer<T>>::max_decoding_message_size(a0, a1); }
fn _1198<T>(a0: wire::proto::v1::backup_server::BackupServer<T>, a1: usize) { let _: wire::proto::v1::backup_server::BackupServer<T> = <wire::proto::v1::backup_server::BackupServer<T>>::max_encoding_message_size(a0, a1); }
fn _1199() { let _: &&str = &wire::proto::v1::backup_server::SERVICE_NAME; }
fn _1200(a0: &wire::proto::v1::call::Call, a1: &mut impl bytes::BufMut) { let _: () = <wire::proto::v1::call::Call>::encode(a0, a1); }
fn _1201(a0: &mut Option<wire::proto::v1::call::Call>, a1: u32, a3: &mut impl bytes::Buf) { let _: Result<(), _> = <wire::proto::v1::call::Call>::merge(a0, a1, any(), a3, any()); }
fn _1202(a0: &wire::proto::v1::call::Call) { let _: usize = <wire::proto::v1::call::Call>::encoded_len(a0); }
fn _1203(a0: &wire::proto::v1::change_zones_request::Change, a1: &mut impl bytes::BufMut) { let _: () = <wire::proto::v1::change_zones_request::Change>::encode(a0, a1); }
fn _1204(a0: &mut Option<wire::proto::v1::change_zones_request::Change>, a1: u32, a3: &mut impl bytes::Buf) { let _: Result<(), _> = <wire::proto::v1::change_zones_request::Change>::merge(a0, a1, any(), a3, any()); }
fn _1205(a0: &wire::proto::v1::change_zones_request::Change) { let _: usize = <wire::proto::v1::change_zones_request::Change>::encoded_len(a0); }
fn _1206(a0: &wire::proto::v1::changes_request::Bounds, a1: &mut impl bytes::BufMut) { let _: () = <wire::proto::v1::changes_request::Bounds>::encode(a0, a1); }
fn _1207(a0: &mut Option<wire::proto::v1::changes_request::Bounds>, a1: u32, a3: &mut impl bytes::Buf) { let _: Result<(), _> = <wire::proto::v1::changes_request::Bounds>::merge(a0, a1, any(), a3, any()); }
fn _1208(a0: &wire::proto::v1::changes_request::Bounds) { let _: usize = <wire::proto::v1::changes_request::Bounds>::encoded_len(a0); }
fn _1209<T>(a0: T) where T: tonic::client::GrpcService<tonic::body::Body>, <T as tonic::client::GrpcService<tonic::body::Body>>::Error: std::convert::Into<tonic::codegen::StdError>, <T as tonic::client::GrpcService<tonic::body::Body>>::ResponseBody: tonic::codegen::Body<Data = bytes::Bytes> + Send + 'static, <T::ResponseBody as tonic::codegen::Body>::Error: std::convert::Into<tonic::codegen::StdError> + Send { let _: wire::proto::v1::cluster_client::ClusterClient<T> = <wire::proto::v1::cluster_client::ClusterClient<T>>::with_origin(a0, any()); }
fn _1210<T, F>(a0: T, a1: F) where T: tonic::client::GrpcService<tonic::body::Body>, <T as tonic::client::GrpcService<tonic::body::Body>>::Error: std::convert::Into<tonic::codegen::StdError>, <T as tonic::client::GrpcService<tonic::body::Body>>::ResponseBody: tonic::codegen::Body<Data = bytes::Bytes> + Send + 'static, <T::ResponseBody as tonic::codegen::Body>::Error: std::convert::Into<tonic::codegen::StdError> + Send, F: tonic::service::Interceptor, <T as tonic::client::GrpcService<tonic::body::Body>>::ResponseBody: Default, T: tonic::codegen::Service<tonic::codegen::http::Request<tonic::body::Body>, Response = tonic::codegen::http::Response<<T as tonic::client::GrpcService<tonic::body::Body>>::ResponseBody>>, <T as tonic::codegen::Service<tonic::codegen::http::Request<tonic::body::Body>>>::Error: std::convert::Into<tonic::codegen::StdError> + Send + Sync { let _: wire::proto::v1::cluster_client::ClusterClient<_> = <wire::proto::v1::cluster_client::ClusterClient<T>>::with_interceptor::<F>(a0, a1); }
fn _1211<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::v1::TopologyRequest>) where This: wire::proto::v1::cluster_server::Cluster, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::v1::TopologyResponse>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::v1::cluster_server::Cluster>::topology(a0, a1); }
fn _1212<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::v1::StatusRequest>) where This: wire::proto::v1::cluster_server::Cluster, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::v1::StatusResponse>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::v1::cluster_server::Cluster>::status(a0, a1); }
fn _1213<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::v1::SlowCallsRequest>) where This: wire::proto::v1::cluster_server::Cluster, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::v1::SlowCallsResponse>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::v1::cluster_server::Cluster>::slow_calls(a0, a1); }
fn _1214<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::v1::TableLoadsRequest>) where This: wire::proto::v1::cluster_server::Cluster, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::v1::TableLoadsResponse>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::v1::cluster_server::Cluster>::table_loads(a0, a1); }
fn _1215<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::v1::ProbeRequest>) where This: wire::proto::v1::cluster_server::Cluster, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::v1::ProbeResponse>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::v1::cluster_server::Cluster>::probe(a0, a1); }
fn _1216<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::v1::DescribeShardRequest>) where This: wire::proto::v1::cluster_server::Cluster, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::v1::ShardInfo>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::v1::cluster_server::Cluster>::describe_shard(a0, a1); }
fn _1217<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::v1::ChecksumRequest>) where This: wire::proto::v1::cluster_server::Cluster, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::v1::ChecksumResponse>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::v1::cluster_server::Cluster>::checksum(a0, a1); }
fn _1218<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::v1::TransferLeaderRequest>) where This: wire::proto::v1::cluster_server::Cluster, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::v1::TransferLeaderResponse>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::v1::cluster_server::Cluster>::transfer_leader(a0, a1); }
fn _1219<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::v1::SplitShardRequest>) where This: wire::proto::v1::cluster_server::Cluster, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::v1::SplitShardResponse>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::v1::cluster_server::Cluster>::split_shard(a0, a1); }
fn _1220<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::v1::MergeShardsRequest>) where This: wire::proto::v1::cluster_server::Cluster, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::v1::MergeShardsResponse>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::v1::cluster_server::Cluster>::merge_shards(a0, a1); }
fn _1221<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::v1::MoveShardRequest>) where This: wire::proto::v1::cluster_server::Cluster, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::v1::MoveShardResponse>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::v1::cluster_server::Cluster>::move_shard(a0, a1); }
fn _1222<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::v1::BalanceRequest>) where This: wire::proto::v1::cluster_server::Cluster, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::v1::BalanceResponse>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::v1::cluster_server::Cluster>::balance(a0, a1); }
fn _1223<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::v1::CapacityRequest>) where This: wire::proto::v1::cluster_server::Cluster, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::v1::CapacityResponse>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::v1::cluster_server::Cluster>::capacity(a0, a1); }
fn _1224<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::v1::SetBalancingRequest>) where This: wire::proto::v1::cluster_server::Cluster, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::v1::SetBalancingResponse>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::v1::cluster_server::Cluster>::set_balancing(a0, a1); }
fn _1225<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::v1::SetStandingRequest>) where This: wire::proto::v1::cluster_server::Cluster, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::v1::BalanceResponse>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::v1::cluster_server::Cluster>::set_standing(a0, a1); }
fn _1226<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::v1::DecommissionRequest>) where This: wire::proto::v1::cluster_server::Cluster, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::v1::DecommissionResponse>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::v1::cluster_server::Cluster>::decommission(a0, a1); }
fn _1227<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::v1::UpgradeRequest>) where This: wire::proto::v1::cluster_server::Cluster, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::v1::UpgradeResponse>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::v1::cluster_server::Cluster>::upgrade(a0, a1); }
fn _1228<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::v1::HoldHistoryRequest>) where This: wire::proto::v1::cluster_server::Cluster, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::v1::HoldHistoryResponse>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::v1::cluster_server::Cluster>::hold_history(a0, a1); }
fn _1229<T>(a0: T) { let _: wire::proto::v1::cluster_server::ClusterServer<T> = <wire::proto::v1::cluster_server::ClusterServer<T>>::new(a0); }
fn _1230<T>(a0: std::sync::Arc<T>) { let _: wire::proto::v1::cluster_server::ClusterServer<T> = <wire::proto::v1::cluster_server::ClusterServer<T>>::from_arc(a0); }
fn _1231<T, F>(a0: T, a1: F) where F: tonic::service::Interceptor { let _: _ = <wire::proto::v1::cluster_server::ClusterServer<T>>::with_interceptor::<F>(a0, a1); }
fn _1232<T>(a0: wire::proto::v1::cluster_server::ClusterServer<T>, a1: tonic::codec::CompressionEncoding) { let _: wire::proto::v1::cluster_server::ClusterServer<T> = <wire::proto::v1::cluster_server::ClusterServer<T>>::accept_compressed(a0, a1); }
fn _1233<T>(a0: wire::proto::v1::cluster_server::ClusterServer<T>, a1: tonic::codec::CompressionEncoding) { let _: wire::proto::v1::cluster_server::ClusterServer<T> = <wire::proto::v1::cluster_server::ClusterServer<T>>::send_compressed(a0, a1); }
fn _1234<T>(a0: wire::proto::v1::cluster_server::ClusterServer<T>, a1: usize) { let _: wire::proto::v1::cluster_server::ClusterServer<T> = <wire::proto::v1::cluster_server::ClusterServer<T>>::max_decoding_message_size(a0, a1); }
fn _1235<T>(a0: wire::proto::v1::cluster_server::ClusterServer<T>, a1: usize) { let _: wire::proto::v1::cluster_server::ClusterServer<T> = <wire::proto::v1::cluster_server::ClusterServer<T>>::max_encoding_message_size(a0, a1); }
fn _1236() { let _: &&str = &wire::proto::v1::cluster_server::SERVICE_NAME; }
fn _1237(a0: &wire::proto::v1::compare_and_swap_request::Expected, a1: &mut impl bytes::BufMut) { let _: () = <wire::proto::v1::compare_and_swap_request::Expected>::encode(a0, a1); }
fn _1238(a0: &mut Option<wire::proto::v1::compare_and_swap_request::Expected>, a1: u32, a3: &mut impl bytes::Buf) { let _: Result<(), _> = <wire::proto::v1::compare_and_swap_request::Expected>::merge(a0, a1, any(), a3, any()); }
fn _1239(a0: &wire::proto::v1::compare_and_swap_request::Expected) { let _: usize = <wire::proto::v1::compare_and_swap_request::Expected>::encoded_len(a0); }
fn _1240(a0: &wire::proto::v1::condition::Test, a1: &mut impl bytes::BufMut) { let _: () = <wire::proto::v1::condition::Test>::encode(a0, a1); }
fn _1241(a0: &mut Option<wire::proto::v1::condition::Test>, a1: u32, a3: &mut impl bytes::Buf) { let _: Result<(), _> = <wire::proto::v1::condition::Test>::merge(a0, a1, any(), a3, any()); }
fn _1242(a0: &wire::proto::v1::condition::Test) { let _: usize = <wire::proto::v1::condition::Test>::encoded_len(a0); }
fn _1243(a0: &wire::proto::v1::field_change::Edit, a1: &mut impl bytes::BufMut) { let _: () = <wire::proto::v1::field_change::Edit>::encode(a0, a1); }
fn _1244(a0: &mut Option<wire::proto::v1::field_change::Edit>, a1: u32, a3: &mut impl bytes::Buf) { let _: Result<(), _> = <wire::proto::v1::field_change::Edit>::merge(a0, a1, any(), a3, any()); }
fn _1245(a0: &wire::proto::v1::field_change::Edit) { let _: usize = <wire::proto::v1::field_change::Edit>::encoded_len(a0); }
fn _1246(a0: &wire::proto::v1::field_test::Test, a1: &mut impl bytes::BufMut) { let _: () = <wire::proto::v1::field_test::Test>::encode(a0, a1); }
fn _1247(a0: &mut Option<wire::proto::v1::field_test::Test>, a1: u32, a3: &mut impl bytes::Buf) { let _: Result<(), _> = <wire::proto::v1::field_test::Test>::merge(a0, a1, any(), a3, any()); }
fn _1248(a0: &wire::proto::v1::field_test::Test) { let _: usize = <wire::proto::v1::field_test::Test>::encoded_len(a0); }
fn _1249<T>(a0: T) where T: tonic::client::GrpcService<tonic::body::Body>, <T as tonic::client::GrpcService<tonic::body::Body>>::Error: std::convert::Into<tonic::codegen::StdError>, <T as tonic::client::GrpcService<tonic::body::Body>>::ResponseBody: tonic::codegen::Body<Data = bytes::Bytes> + Send + 'static, <T::ResponseBody as tonic::codegen::Body>::Error: std::convert::Into<tonic::codegen::StdError> + Send { let _: wire::proto::v1::kv_client::KvClient<T> = <wire::proto::v1::kv_client::KvClient<T>>::with_origin(a0, any()); }
fn _1250<T, F>(a0: T, a1: F) where T: tonic::client::GrpcService<tonic::body::Body>, <T as tonic::client::GrpcService<tonic::body::Body>>::Error: std::convert::Into<tonic::codegen::StdError>, <T as tonic::client::GrpcService<tonic::body::Body>>::ResponseBody: tonic::codegen::Body<Data = bytes::Bytes> + Send + 'static, <T::ResponseBody as tonic::codegen::Body>::Error: std::convert::Into<tonic::codegen::StdError> + Send, F: tonic::service::Interceptor, <T as tonic::client::GrpcService<tonic::body::Body>>::ResponseBody: Default, T: tonic::codegen::Service<tonic::codegen::http::Request<tonic::body::Body>, Response = tonic::codegen::http::Response<<T as tonic::client::GrpcService<tonic::body::Body>>::ResponseBody>>, <T as tonic::codegen::Service<tonic::codegen::http::Request<tonic::body::Body>>>::Error: std::convert::Into<tonic::codegen::StdError> + Send + Sync { let _: wire::proto::v1::kv_client::KvClient<_> = <wire::proto::v1::kv_client::KvClient<T>>::with_interceptor::<F>(a0, a1); }
async fn _1251<T>(a0: &mut wire::proto::v1::kv_client::KvClient<T>, a1: impl tonic::IntoStreamingRequest<Message = wire::proto::v1::PipelineRequest>) where T: tonic::client::GrpcService<tonic::body::Body>, <T as tonic::client::GrpcService<tonic::body::Body>>::Error: std::convert::Into<tonic::codegen::StdError>, <T as tonic::client::GrpcService<tonic::body::Body>>::ResponseBody: tonic::codegen::Body<Data = bytes::Bytes> + Send + 'static, <T::ResponseBody as tonic::codegen::Body>::Error: std::convert::Into<tonic::codegen::StdError> + Send { let _: Result<tonic::Response<tonic::Streaming<wire::proto::v1::PipelineResponse>>, tonic::Status> = <wire::proto::v1::kv_client::KvClient<T>>::pipeline(a0, a1).await; }
fn _1252<This>() where This: wire::proto::v1::kv_server::Kv { let _: std::marker::PhantomData<<This as wire::proto::v1::kv_server::Kv>::PipelineStream>; }
fn _1253<This>() where This: wire::proto::v1::kv_server::Kv { let _: std::marker::PhantomData<<This as wire::proto::v1::kv_server::Kv>::ChangesStream>; }
fn _1254<This>() where This: wire::proto::v1::kv_server::Kv { let _: std::marker::PhantomData<<This as wire::proto::v1::kv_server::Kv>::ScanStream>; }
fn _1255<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::v1::GetRequest>) where This: wire::proto::v1::kv_server::Kv, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::v1::GetResponse>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::v1::kv_server::Kv>::get(a0, a1); }
fn _1256<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::v1::BatchGetRequest>) where This: wire::proto::v1::kv_server::Kv, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::v1::BatchGetResponse>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::v1::kv_server::Kv>::batch_get(a0, a1); }
fn _1257<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::v1::PutRequest>) where This: wire::proto::v1::kv_server::Kv, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::v1::WriteResponse>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::v1::kv_server::Kv>::put(a0, a1); }
fn _1258<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::v1::DeleteRequest>) where This: wire::proto::v1::kv_server::Kv, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::v1::WriteResponse>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::v1::kv_server::Kv>::delete(a0, a1); }
fn _1259<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::v1::IncrementRequest>) where This: wire::proto::v1::kv_server::Kv, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::v1::WriteResponse>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::v1::kv_server::Kv>::increment(a0, a1); }
fn _1260<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::v1::IncrementAtLeastRequest>) where This: wire::proto::v1::kv_server::Kv, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::v1::WriteResponse>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::v1::kv_server::Kv>::increment_at_least(a0, a1); }
fn _1261<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::v1::CompareAndSwapRequest>) where This: wire::proto::v1::kv_server::Kv, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::v1::WriteResponse>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::v1::kv_server::Kv>::compare_and_swap(a0, a1); }
fn _1262<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::v1::WriteRequest>) where This: wire::proto::v1::kv_server::Kv, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::v1::WriteResponse>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::v1::kv_server::Kv>::batch(a0, a1); }
fn _1263<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::v1::TransactRequest>) where This: wire::proto::v1::kv_server::Kv, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::v1::WriteResponse>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::v1::kv_server::Kv>::transact(a0, a1); }
fn _1264<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::v1::ScanRequest>) where This: wire::proto::v1::kv_server::Kv, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<This::ScanStream>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::v1::kv_server::Kv>::scan(a0, a1); }
fn _1265<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::v1::ScanRequest>) where This: wire::proto::v1::kv_server::Kv, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::v1::ScanResponse>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::v1::kv_server::Kv>::scan_page(a0, a1); }
fn _1266<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::v1::LookupRequest>) where This: wire::proto::v1::kv_server::Kv, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::v1::LookupResponse>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::v1::kv_server::Kv>::lookup(a0, a1); }
fn _1267<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::v1::FilteredScanRequest>) where This: wire::proto::v1::kv_server::Kv, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::v1::ScanResponse>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::v1::kv_server::Kv>::filtered_scan(a0, a1); }
fn _1268<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::v1::FilteredLookupRequest>) where This: wire::proto::v1::kv_server::Kv, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::v1::LookupResponse>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::v1::kv_server::Kv>::filtered_lookup(a0, a1); }
fn _1269<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::v1::HistoryRequest>) where This: wire::proto::v1::kv_server::Kv, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::v1::ScanResponse>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::v1::kv_server::Kv>::history(a0, a1); }
fn _1270<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::v1::RollbackRequest>) where This: wire::proto::v1::kv_server::Kv, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::v1::WriteResponse>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::v1::kv_server::Kv>::rollback(a0, a1); }
fn _1271<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::v1::ChangesRequest>) where This: wire::proto::v1::kv_server::Kv, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<This::ChangesStream>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::v1::kv_server::Kv>::changes(a0, a1); }
fn _1272<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::v1::ChangesRequest>) where This: wire::proto::v1::kv_server::Kv, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::v1::ChangesResponse>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::v1::kv_server::Kv>::changes_page(a0, a1); }
fn _1273<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::v1::SnapshotRequest>) where This: wire::proto::v1::kv_server::Kv, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::v1::SnapshotResponse>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::v1::kv_server::Kv>::snapshot(a0, a1); }
fn _1274<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::v1::ClaimRequest>) where This: wire::proto::v1::kv_server::Kv, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::v1::ClaimResponse>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::v1::kv_server::Kv>::claim(a0, a1); }
fn _1275<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::v1::FeedRequest>) where This: wire::proto::v1::kv_server::Kv, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::v1::FeedResponse>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::v1::kv_server::Kv>::feed(a0, a1); }
fn _1276<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<tonic::Streaming<wire::proto::v1::PipelineRequest>>) where This: wire::proto::v1::kv_server::Kv, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<This::PipelineStream>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::v1::kv_server::Kv>::pipeline(a0, a1); }
fn _1277<T>(a0: T) { let _: wire::proto::v1::kv_server::KvServer<T> = <wire::proto::v1::kv_server::KvServer<T>>::new(a0); }
fn _1278<T>(a0: std::sync::Arc<T>) { let _: wire::proto::v1::kv_server::KvServer<T> = <wire::proto::v1::kv_server::KvServer<T>>::from_arc(a0); }
fn _1279<T, F>(a0: T, a1: F) where F: tonic::service::Interceptor { let _: _ = <wire::proto::v1::kv_server::KvServer<T>>::with_interceptor::<F>(a0, a1); }
fn _1280<T>(a0: wire::proto::v1::kv_server::KvServer<T>, a1: tonic::codec::CompressionEncoding) { let _: wire::proto::v1::kv_server::KvServer<T> = <wire::proto::v1::kv_server::KvServer<T>>::accept_compressed(a0, a1); }
fn _1281<T>(a0: wire::proto::v1::kv_server::KvServer<T>, a1: tonic::codec::CompressionEncoding) { let _: wire::proto::v1::kv_server::KvServer<T> = <wire::proto::v1::kv_server::KvServer<T>>::send_compressed(a0, a1); }
fn _1282<T>(a0: wire::proto::v1::kv_server::KvServer<T>, a1: usize) { let _: wire::proto::v1::kv_server::KvServer<T> = <wire::proto::v1::kv_server::KvServer<T>>::max_decoding_message_size(a0, a1); }
fn _1283<T>(a0: wire::proto::v1::kv_server::KvServer<T>, a1: usize) { let _: wire::proto::v1::kv_server::KvServer<T> = <wire::proto::v1::kv_server::KvServer<T>>::max_encoding_message_size(a0, a1); }
fn _1284() { let _: &&str = &wire::proto::v1::kv_server::SERVICE_NAME; }
fn _1285<T>(a0: T) where T: tonic::client::GrpcService<tonic::body::Body>, <T as tonic::client::GrpcService<tonic::body::Body>>::Error: std::convert::Into<tonic::codegen::StdError>, <T as tonic::client::GrpcService<tonic::body::Body>>::ResponseBody: tonic::codegen::Body<Data = bytes::Bytes> + Send + 'static, <T::ResponseBody as tonic::codegen::Body>::Error: std::convert::Into<tonic::codegen::StdError> + Send { let _: wire::proto::v1::link_client::LinkClient<T> = <wire::proto::v1::link_client::LinkClient<T>>::with_origin(a0, any()); }
fn _1286<T, F>(a0: T, a1: F) where T: tonic::client::GrpcService<tonic::body::Body>, <T as tonic::client::GrpcService<tonic::body::Body>>::Error: std::convert::Into<tonic::codegen::StdError>, <T as tonic::client::GrpcService<tonic::body::Body>>::ResponseBody: tonic::codegen::Body<Data = bytes::Bytes> + Send + 'static, <T::ResponseBody as tonic::codegen::Body>::Error: std::convert::Into<tonic::codegen::StdError> + Send, F: tonic::service::Interceptor, <T as tonic::client::GrpcService<tonic::body::Body>>::ResponseBody: Default, T: tonic::codegen::Service<tonic::codegen::http::Request<tonic::body::Body>, Response = tonic::codegen::http::Response<<T as tonic::client::GrpcService<tonic::body::Body>>::ResponseBody>>, <T as tonic::codegen::Service<tonic::codegen::http::Request<tonic::body::Body>>>::Error: std::convert::Into<tonic::codegen::StdError> + Send + Sync { let _: wire::proto::v1::link_client::LinkClient<_> = <wire::proto::v1::link_client::LinkClient<T>>::with_interceptor::<F>(a0, a1); }
fn _1287<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::v1::ListLinksRequest>) where This: wire::proto::v1::link_server::Link, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::v1::ListLinksResponse>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::v1::link_server::Link>::list_links(a0, a1); }
fn _1288<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::v1::CreateLinkRequest>) where This: wire::proto::v1::link_server::Link, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::v1::CreateLinkResponse>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::v1::link_server::Link>::create_link(a0, a1); }
fn _1289<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::v1::ChangeLinkRequest>) where This: wire::proto::v1::link_server::Link, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::v1::ChangeLinkResponse>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::v1::link_server::Link>::change_link(a0, a1); }
fn _1290<T>(a0: T) { let _: wire::proto::v1::link_server::LinkServer<T> = <wire::proto::v1::link_server::LinkServer<T>>::new(a0); }
fn _1291<T>(a0: std::sync::Arc<T>) { let _: wire::proto::v1::link_server::LinkServer<T> = <wire::proto::v1::link_server::LinkServer<T>>::from_arc(a0); }
fn _1292<T, F>(a0: T, a1: F) where F: tonic::service::Interceptor { let _: _ = <wire::proto::v1::link_server::LinkServer<T>>::with_interceptor::<F>(a0, a1); }
fn _1293<T>(a0: wire::proto::v1::link_server::LinkServer<T>, a1: tonic::codec::CompressionEncoding) { let _: wire::proto::v1::link_server::LinkServer<T> = <wire::proto::v1::link_server::LinkServer<T>>::accept_compressed(a0, a1); }
fn _1294<T>(a0: wire::proto::v1::link_server::LinkServer<T>, a1: tonic::codec::CompressionEncoding) { let _: wire::proto::v1::link_server::LinkServer<T> = <wire::proto::v1::link_server::LinkServer<T>>::send_compressed(a0, a1); }
fn _1295<T>(a0: wire::proto::v1::link_server::LinkServer<T>, a1: usize) { let _: wire::proto::v1::link_server::LinkServer<T> = <wire::proto::v1::link_server::LinkServer<T>>::max_decoding_message_size(a0, a1); }
fn _1296<T>(a0: wire::proto::v1::link_server::LinkServer<T>, a1: usize) { let _: wire::proto::v1::link_server::LinkServer<T> = <wire::proto::v1::link_server::LinkServer<T>>::max_encoding_message_size(a0, a1); }
fn _1297() { let _: &&str = &wire::proto::v1::link_server::SERVICE_NAME; }
fn _1298<T>(a0: T) where T: tonic::client::GrpcService<tonic::body::Body>, <T as tonic::client::GrpcService<tonic::body::Body>>::Error: std::convert::Into<tonic::codegen::StdError>, <T as tonic::client::GrpcService<tonic::body::Body>>::ResponseBody: tonic::codegen::Body<Data = bytes::Bytes> + Send + 'static, <T::ResponseBody as tonic::codegen::Body>::Error: std::convert::Into<tonic::codegen::StdError> + Send { let _: wire::proto::v1::mirror_client::MirrorClient<T> = <wire::proto::v1::mirror_client::MirrorClient<T>>::with_origin(a0, any()); }
fn _1299<T, F>(a0: T, a1: F) where T: tonic::client::GrpcService<tonic::body::Body>, <T as tonic::client::GrpcService<tonic::body::Body>>::Error: std::convert::Into<tonic::codegen::StdError>, <T as tonic::client::GrpcService<tonic::body::Body>>::ResponseBody: tonic::codegen::Body<Data = bytes::Bytes> + Send + 'static, <T::ResponseBody as tonic::codegen::Body>::Error: std::convert::Into<tonic::codegen::StdError> + Send, F: tonic::service::Interceptor, <T as tonic::client::GrpcService<tonic::body::Body>>::ResponseBody: Default, T: tonic::codegen::Service<tonic::codegen::http::Request<tonic::body::Body>, Response = tonic::codegen::http::Response<<T as tonic::client::GrpcService<tonic::body::Body>>::ResponseBody>>, <T as tonic::codegen::Service<tonic::codegen::http::Request<tonic::body::Body>>>::Error: std::convert::Into<tonic::codegen::StdError> + Send + Sync { let _: wire::proto::v1::mirror_client::MirrorClient<_> = <wire::proto::v1::mirror_client::MirrorClient<T>>::with_interceptor::<F>(a0, a1); }
fn _1300<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::v1::GetMirrorRequest>) where This: wire::proto::v1::mirror_server::Mirror, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::v1::GetMirrorResponse>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::v1::mirror_server::Mirror>::get_mirror(a0, a1); }
fn _1301<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::v1::GetMirrorSchemaRequest>) where This: wire::proto::v1::mirror_server::Mirror, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::v1::GetMirrorSchemaResponse>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::v1::mirror_server::Mirror>::get_mirror_schema(a0, a1); }
fn _1302<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::v1::ChangeMirrorRequest>) where This: wire::proto::v1::mirror_server::Mirror, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::v1::ChangeMirrorResponse>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::v1::mirror_server::Mirror>::change_mirror(a0, a1); }
fn _1303<T>(a0: T) { let _: wire::proto::v1::mirror_server::MirrorServer<T> = <wire::proto::v1::mirror_server::MirrorServer<T>>::new(a0); }
fn _1304<T>(a0: std::sync::Arc<T>) { let _: wire::proto::v1::mirror_server::MirrorServer<T> = <wire::proto::v1::mirror_server::MirrorServer<T>>::from_arc(a0); }
fn _1305<T, F>(a0: T, a1: F) where F: tonic::service::Interceptor { let _: _ = <wire::proto::v1::mirror_server::MirrorServer<T>>::with_interceptor::<F>(a0, a1); }
fn _1306<T>(a0: wire::proto::v1::mirror_server::MirrorServer<T>, a1: tonic::codec::CompressionEncoding) { let _: wire::proto::v1::mirror_server::MirrorServer<T> = <wire::proto::v1::mirror_server::MirrorServer<T>>::accept_compressed(a0, a1); }
fn _1307<T>(a0: wire::proto::v1::mirror_server::MirrorServer<T>, a1: tonic::codec::CompressionEncoding) { let _: wire::proto::v1::mirror_server::MirrorServer<T> = <wire::proto::v1::mirror_server::MirrorServer<T>>::send_compressed(a0, a1); }
fn _1308<T>(a0: wire::proto::v1::mirror_server::MirrorServer<T>, a1: usize) { let _: wire::proto::v1::mirror_server::MirrorServer<T> = <wire::proto::v1::mirror_server::MirrorServer<T>>::max_decoding_message_size(a0, a1); }
fn _1309<T>(a0: wire::proto::v1::mirror_server::MirrorServer<T>, a1: usize) { let _: wire::proto::v1::mirror_server::MirrorServer<T> = <wire::proto::v1::mirror_server::MirrorServer<T>>::max_encoding_message_size(a0, a1); }
fn _1310() { let _: &&str = &wire::proto::v1::mirror_server::SERVICE_NAME; }
fn _1311(a0: &wire::proto::v1::operation::Action, a1: &mut impl bytes::BufMut) { let _: () = <wire::proto::v1::operation::Action>::encode(a0, a1); }
fn _1312(a0: &mut Option<wire::proto::v1::operation::Action>, a1: u32, a3: &mut impl bytes::Buf) { let _: Result<(), _> = <wire::proto::v1::operation::Action>::merge(a0, a1, any(), a3, any()); }
fn _1313(a0: &wire::proto::v1::operation::Action) { let _: usize = <wire::proto::v1::operation::Action>::encoded_len(a0); }
fn _1314(a0: &wire::proto::v1::read_level::Level, a1: &mut impl bytes::BufMut) { let _: () = <wire::proto::v1::read_level::Level>::encode(a0, a1); }
fn _1315(a0: &mut Option<wire::proto::v1::read_level::Level>, a1: u32, a3: &mut impl bytes::Buf) { let _: Result<(), _> = <wire::proto::v1::read_level::Level>::merge(a0, a1, any(), a3, any()); }
fn _1316(a0: &wire::proto::v1::read_level::Level) { let _: usize = <wire::proto::v1::read_level::Level>::encoded_len(a0); }
fn _1317<T>(a0: T) where T: tonic::client::GrpcService<tonic::body::Body>, <T as tonic::client::GrpcService<tonic::body::Body>>::Error: std::convert::Into<tonic::codegen::StdError>, <T as tonic::client::GrpcService<tonic::body::Body>>::ResponseBody: tonic::codegen::Body<Data = bytes::Bytes> + Send + 'static, <T::ResponseBody as tonic::codegen::Body>::Error: std::convert::Into<tonic::codegen::StdError> + Send { let _: wire::proto::v1::rule_client::RuleClient<T> = <wire::proto::v1::rule_client::RuleClient<T>>::with_origin(a0, any()); }
fn _1318<T, F>(a0: T, a1: F) where T: tonic::client::GrpcService<tonic::body::Body>, <T as tonic::client::GrpcService<tonic::body::Body>>::Error: std::convert::Into<tonic::codegen::StdError>, <T as tonic::client::GrpcService<tonic::body::Body>>::ResponseBody: tonic::codegen::Body<Data = bytes::Bytes> + Send + 'static, <T::ResponseBody as tonic::codegen::Body>::Error: std::convert::Into<tonic::codegen::StdError> + Send, F: tonic::service::Interceptor, <T as tonic::client::GrpcService<tonic::body::Body>>::ResponseBody: Default, T: tonic::codegen::Service<tonic::codegen::http::Request<tonic::body::Body>, Response = tonic::codegen::http::Response<<T as tonic::client::GrpcService<tonic::body::Body>>::ResponseBody>>, <T as tonic::codegen::Service<tonic::codegen::http::Request<tonic::body::Body>>>::Error: std::convert::Into<tonic::codegen::StdError> + Send + Sync { let _: wire::proto::v1::rule_client::RuleClient<_> = <wire::proto::v1::rule_client::RuleClient<T>>::with_interceptor::<F>(a0, a1); }
fn _1319<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::v1::ApplyRulesRequest>) where This: wire::proto::v1::rule_server::Rule, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::v1::ApplyRulesResponse>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::v1::rule_server::Rule>::apply(a0, a1); }
fn _1320<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::v1::ListRulesRequest>) where This: wire::proto::v1::rule_server::Rule, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::v1::RuleSet>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::v1::rule_server::Rule>::list(a0, a1); }
fn _1321<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::v1::SwitchesRequest>) where This: wire::proto::v1::rule_server::Rule, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::v1::SwitchesResponse>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::v1::rule_server::Rule>::switches(a0, a1); }
fn _1322<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::v1::CheckRequest>) where This: wire::proto::v1::rule_server::Rule, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::v1::CheckResponse>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::v1::rule_server::Rule>::check(a0, a1); }
fn _1323<T>(a0: T) { let _: wire::proto::v1::rule_server::RuleServer<T> = <wire::proto::v1::rule_server::RuleServer<T>>::new(a0); }
fn _1324<T>(a0: std::sync::Arc<T>) { let _: wire::proto::v1::rule_server::RuleServer<T> = <wire::proto::v1::rule_server::RuleServer<T>>::from_arc(a0); }
fn _1325<T, F>(a0: T, a1: F) where F: tonic::service::Interceptor { let _: _ = <wire::proto::v1::rule_server::RuleServer<T>>::with_interceptor::<F>(a0, a1); }
fn _1326<T>(a0: wire::proto::v1::rule_server::RuleServer<T>, a1: tonic::codec::CompressionEncoding) { let _: wire::proto::v1::rule_server::RuleServer<T> = <wire::proto::v1::rule_server::RuleServer<T>>::accept_compressed(a0, a1); }
fn _1327<T>(a0: wire::proto::v1::rule_server::RuleServer<T>, a1: tonic::codec::CompressionEncoding) { let _: wire::proto::v1::rule_server::RuleServer<T> = <wire::proto::v1::rule_server::RuleServer<T>>::send_compressed(a0, a1); }
fn _1328<T>(a0: wire::proto::v1::rule_server::RuleServer<T>, a1: usize) { let _: wire::proto::v1::rule_server::RuleServer<T> = <wire::proto::v1::rule_server::RuleServer<T>>::max_decoding_message_size(a0, a1); }
fn _1329<T>(a0: wire::proto::v1::rule_server::RuleServer<T>, a1: usize) { let _: wire::proto::v1::rule_server::RuleServer<T> = <wire::proto::v1::rule_server::RuleServer<T>>::max_encoding_message_size(a0, a1); }
fn _1330() { let _: &&str = &wire::proto::v1::rule_server::SERVICE_NAME; }
fn _1331(a0: &wire::proto::v1::scan_request::Bounds, a1: &mut impl bytes::BufMut) { let _: () = <wire::proto::v1::scan_request::Bounds>::encode(a0, a1); }
fn _1332(a0: &mut Option<wire::proto::v1::scan_request::Bounds>, a1: u32, a3: &mut impl bytes::Buf) { let _: Result<(), _> = <wire::proto::v1::scan_request::Bounds>::merge(a0, a1, any(), a3, any()); }
fn _1333(a0: &wire::proto::v1::scan_request::Bounds) { let _: usize = <wire::proto::v1::scan_request::Bounds>::encoded_len(a0); }
fn _1334<T>(a0: T) where T: tonic::client::GrpcService<tonic::body::Body>, <T as tonic::client::GrpcService<tonic::body::Body>>::Error: std::convert::Into<tonic::codegen::StdError>, <T as tonic::client::GrpcService<tonic::body::Body>>::ResponseBody: tonic::codegen::Body<Data = bytes::Bytes> + Send + 'static, <T::ResponseBody as tonic::codegen::Body>::Error: std::convert::Into<tonic::codegen::StdError> + Send { let _: wire::proto::v1::settings_client::SettingsClient<T> = <wire::proto::v1::settings_client::SettingsClient<T>>::with_origin(a0, any()); }
fn _1335<T, F>(a0: T, a1: F) where T: tonic::client::GrpcService<tonic::body::Body>, <T as tonic::client::GrpcService<tonic::body::Body>>::Error: std::convert::Into<tonic::codegen::StdError>, <T as tonic::client::GrpcService<tonic::body::Body>>::ResponseBody: tonic::codegen::Body<Data = bytes::Bytes> + Send + 'static, <T::ResponseBody as tonic::codegen::Body>::Error: std::convert::Into<tonic::codegen::StdError> + Send, F: tonic::service::Interceptor, <T as tonic::client::GrpcService<tonic::body::Body>>::ResponseBody: Default, T: tonic::codegen::Service<tonic::codegen::http::Request<tonic::body::Body>, Response = tonic::codegen::http::Response<<T as tonic::client::GrpcService<tonic::body::Body>>::ResponseBody>>, <T as tonic::codegen::Service<tonic::codegen::http::Request<tonic::body::Body>>>::Error: std::convert::Into<tonic::codegen::StdError> + Send + Sync { let _: wire::proto::v1::settings_client::SettingsClient<_> = <wire::proto::v1::settings_client::SettingsClient<T>>::with_interceptor::<F>(a0, a1); }
fn _1336() { let _: &&str = &wire::proto::v1::settings_server::SERVICE_NAME; }
fn _1337<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::v1::ListSettingsRequest>) where This: wire::proto::v1::settings_server::Settings, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::admin::SettingsReport>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::v1::settings_server::Settings>::list_settings(a0, a1); }
fn _1338<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::v1::ChangeSettingsRequest>) where This: wire::proto::v1::settings_server::Settings, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::admin::SettingsOutcome>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::v1::settings_server::Settings>::change_settings(a0, a1); }
fn _1339<T>(a0: T) { let _: wire::proto::v1::settings_server::SettingsServer<T> = <wire::proto::v1::settings_server::SettingsServer<T>>::new(a0); }
fn _1340<T>(a0: std::sync::Arc<T>) { let _: wire::proto::v1::settings_server::SettingsServer<T> = <wire::proto::v1::settings_server::SettingsServer<T>>::from_arc(a0); }
fn _1341<T, F>(a0: T, a1: F) where F: tonic::service::Interceptor { let _: _ = <wire::proto::v1::settings_server::SettingsServer<T>>::with_interceptor::<F>(a0, a1); }
fn _1342<T>(a0: wire::proto::v1::settings_server::SettingsServer<T>, a1: tonic::codec::CompressionEncoding) { let _: wire::proto::v1::settings_server::SettingsServer<T> = <wire::proto::v1::settings_server::SettingsServer<T>>::accept_compressed(a0, a1); }
fn _1343<T>(a0: wire::proto::v1::settings_server::SettingsServer<T>, a1: tonic::codec::CompressionEncoding) { let _: wire::proto::v1::settings_server::SettingsServer<T> = <wire::proto::v1::settings_server::SettingsServer<T>>::send_compressed(a0, a1); }
fn _1344<T>(a0: wire::proto::v1::settings_server::SettingsServer<T>, a1: usize) { let _: wire::proto::v1::settings_server::SettingsServer<T> = <wire::proto::v1::settings_server::SettingsServer<T>>::max_decoding_message_size(a0, a1); }
fn _1345<T>(a0: wire::proto::v1::settings_server::SettingsServer<T>, a1: usize) { let _: wire::proto::v1::settings_server::SettingsServer<T> = <wire::proto::v1::settings_server::SettingsServer<T>>::max_encoding_message_size(a0, a1); }
fn _1346(a0: &wire::proto::v1::site::Site, a1: &mut impl bytes::BufMut) { let _: () = <wire::proto::v1::site::Site>::encode(a0, a1); }
fn _1347(a0: &mut Option<wire::proto::v1::site::Site>, a1: u32, a3: &mut impl bytes::Buf) { let _: Result<(), _> = <wire::proto::v1::site::Site>::merge(a0, a1, any(), a3, any()); }
fn _1348(a0: &wire::proto::v1::site::Site) { let _: usize = <wire::proto::v1::site::Site>::encoded_len(a0); }
fn _1349(a0: &wire::proto::v1::split_shard_request::At, a1: &mut impl bytes::BufMut) { let _: () = <wire::proto::v1::split_shard_request::At>::encode(a0, a1); }
fn _1350(a0: &mut Option<wire::proto::v1::split_shard_request::At>, a1: u32, a3: &mut impl bytes::Buf) { let _: Result<(), _> = <wire::proto::v1::split_shard_request::At>::merge(a0, a1, any(), a3, any()); }
fn _1351(a0: &wire::proto::v1::split_shard_request::At) { let _: usize = <wire::proto::v1::split_shard_request::At>::encoded_len(a0); }
fn _1352(a0: &wire::proto::v1::step::Request, a1: &mut impl bytes::BufMut) { let _: () = <wire::proto::v1::step::Request>::encode(a0, a1); }
fn _1353(a0: &mut Option<wire::proto::v1::step::Request>, a1: u32, a3: &mut impl bytes::Buf) { let _: Result<(), _> = <wire::proto::v1::step::Request>::merge(a0, a1, any(), a3, any()); }
fn _1354(a0: &wire::proto::v1::step::Request) { let _: usize = <wire::proto::v1::step::Request>::encoded_len(a0); }
fn _1355<T>(a0: T) where T: tonic::client::GrpcService<tonic::body::Body>, <T as tonic::client::GrpcService<tonic::body::Body>>::Error: std::convert::Into<tonic::codegen::StdError>, <T as tonic::client::GrpcService<tonic::body::Body>>::ResponseBody: tonic::codegen::Body<Data = bytes::Bytes> + Send + 'static, <T::ResponseBody as tonic::codegen::Body>::Error: std::convert::Into<tonic::codegen::StdError> + Send { let _: wire::proto::v1::table_client::TableClient<T> = <wire::proto::v1::table_client::TableClient<T>>::with_origin(a0, any()); }
fn _1356<T, F>(a0: T, a1: F) where T: tonic::client::GrpcService<tonic::body::Body>, <T as tonic::client::GrpcService<tonic::body::Body>>::Error: std::convert::Into<tonic::codegen::StdError>, <T as tonic::client::GrpcService<tonic::body::Body>>::ResponseBody: tonic::codegen::Body<Data = bytes::Bytes> + Send + 'static, <T::ResponseBody as tonic::codegen::Body>::Error: std::convert::Into<tonic::codegen::StdError> + Send, F: tonic::service::Interceptor, <T as tonic::client::GrpcService<tonic::body::Body>>::ResponseBody: Default, T: tonic::codegen::Service<tonic::codegen::http::Request<tonic::body::Body>, Response = tonic::codegen::http::Response<<T as tonic::client::GrpcService<tonic::body::Body>>::ResponseBody>>, <T as tonic::codegen::Service<tonic::codegen::http::Request<tonic::body::Body>>>::Error: std::convert::Into<tonic::codegen::StdError> + Send + Sync { let _: wire::proto::v1::table_client::TableClient<_> = <wire::proto::v1::table_client::TableClient<T>>::with_interceptor::<F>(a0, a1); }
fn _1357() { let _: &&str = &wire::proto::v1::table_server::SERVICE_NAME; }
fn _1358<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::v1::CreateTableRequest>) where This: wire::proto::v1::table_server::Table, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::v1::TableInfo>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::v1::table_server::Table>::create(a0, a1); }
fn _1359<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::v1::DropTableRequest>) where This: wire::proto::v1::table_server::Table, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::v1::DropTableResponse>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::v1::table_server::Table>::drop(a0, a1); }
fn _1360<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::v1::AlterTableRequest>) where This: wire::proto::v1::table_server::Table, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::v1::TableInfo>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::v1::table_server::Table>::alter(a0, a1); }
fn _1361<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::v1::TruncateTableRequest>) where This: wire::proto::v1::table_server::Table, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::v1::TableInfo>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::v1::table_server::Table>::truncate(a0, a1); }
fn _1362<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::v1::DescribeTableRequest>) where This: wire::proto::v1::table_server::Table, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::v1::TableInfo>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::v1::table_server::Table>::describe(a0, a1); }
fn _1363<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::v1::ListTablesRequest>) where This: wire::proto::v1::table_server::Table, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::v1::ListTablesResponse>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::v1::table_server::Table>::list(a0, a1); }
fn _1364<T>(a0: T) { let _: wire::proto::v1::table_server::TableServer<T> = <wire::proto::v1::table_server::TableServer<T>>::new(a0); }
fn _1365<T>(a0: std::sync::Arc<T>) { let _: wire::proto::v1::table_server::TableServer<T> = <wire::proto::v1::table_server::TableServer<T>>::from_arc(a0); }
fn _1366<T, F>(a0: T, a1: F) where F: tonic::service::Interceptor { let _: _ = <wire::proto::v1::table_server::TableServer<T>>::with_interceptor::<F>(a0, a1); }
fn _1367<T>(a0: wire::proto::v1::table_server::TableServer<T>, a1: tonic::codec::CompressionEncoding) { let _: wire::proto::v1::table_server::TableServer<T> = <wire::proto::v1::table_server::TableServer<T>>::accept_compressed(a0, a1); }
fn _1368<T>(a0: wire::proto::v1::table_server::TableServer<T>, a1: tonic::codec::CompressionEncoding) { let _: wire::proto::v1::table_server::TableServer<T> = <wire::proto::v1::table_server::TableServer<T>>::send_compressed(a0, a1); }
fn _1369<T>(a0: wire::proto::v1::table_server::TableServer<T>, a1: usize) { let _: wire::proto::v1::table_server::TableServer<T> = <wire::proto::v1::table_server::TableServer<T>>::max_decoding_message_size(a0, a1); }
fn _1370<T>(a0: wire::proto::v1::table_server::TableServer<T>, a1: usize) { let _: wire::proto::v1::table_server::TableServer<T> = <wire::proto::v1::table_server::TableServer<T>>::max_encoding_message_size(a0, a1); }
fn _1371<T>(a0: T) where T: tonic::client::GrpcService<tonic::body::Body>, <T as tonic::client::GrpcService<tonic::body::Body>>::Error: std::convert::Into<tonic::codegen::StdError>, <T as tonic::client::GrpcService<tonic::body::Body>>::ResponseBody: tonic::codegen::Body<Data = bytes::Bytes> + Send + 'static, <T::ResponseBody as tonic::codegen::Body>::Error: std::convert::Into<tonic::codegen::StdError> + Send { let _: wire::proto::v1::view_client::ViewClient<T> = <wire::proto::v1::view_client::ViewClient<T>>::with_origin(a0, any()); }
fn _1372<T, F>(a0: T, a1: F) where T: tonic::client::GrpcService<tonic::body::Body>, <T as tonic::client::GrpcService<tonic::body::Body>>::Error: std::convert::Into<tonic::codegen::StdError>, <T as tonic::client::GrpcService<tonic::body::Body>>::ResponseBody: tonic::codegen::Body<Data = bytes::Bytes> + Send + 'static, <T::ResponseBody as tonic::codegen::Body>::Error: std::convert::Into<tonic::codegen::StdError> + Send, F: tonic::service::Interceptor, <T as tonic::client::GrpcService<tonic::body::Body>>::ResponseBody: Default, T: tonic::codegen::Service<tonic::codegen::http::Request<tonic::body::Body>, Response = tonic::codegen::http::Response<<T as tonic::client::GrpcService<tonic::body::Body>>::ResponseBody>>, <T as tonic::codegen::Service<tonic::codegen::http::Request<tonic::body::Body>>>::Error: std::convert::Into<tonic::codegen::StdError> + Send + Sync { let _: wire::proto::v1::view_client::ViewClient<_> = <wire::proto::v1::view_client::ViewClient<T>>::with_interceptor::<F>(a0, a1); }
fn _1373() { let _: &&str = &wire::proto::v1::view_server::SERVICE_NAME; }
fn _1374<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::v1::CreateViewRequest>) where This: wire::proto::v1::view_server::View, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::v1::ViewInfo>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::v1::view_server::View>::create(a0, a1); }
fn _1375<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::v1::DescribeViewRequest>) where This: wire::proto::v1::view_server::View, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::v1::ViewInfo>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::v1::view_server::View>::describe(a0, a1); }
fn _1376<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::v1::ListViewsRequest>) where This: wire::proto::v1::view_server::View, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::v1::ListViewsResponse>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::v1::view_server::View>::list(a0, a1); }
fn _1377<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::v1::PauseViewRequest>) where This: wire::proto::v1::view_server::View, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::v1::ViewInfo>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::v1::view_server::View>::pause(a0, a1); }
fn _1378<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::v1::VerifyViewRequest>) where This: wire::proto::v1::view_server::View, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::v1::VerifyViewResponse>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::v1::view_server::View>::verify(a0, a1); }
fn _1379<T>(a0: T) { let _: wire::proto::v1::view_server::ViewServer<T> = <wire::proto::v1::view_server::ViewServer<T>>::new(a0); }
fn _1380<T>(a0: std::sync::Arc<T>) { let _: wire::proto::v1::view_server::ViewServer<T> = <wire::proto::v1::view_server::ViewServer<T>>::from_arc(a0); }
fn _1381<T, F>(a0: T, a1: F) where F: tonic::service::Interceptor { let _: _ = <wire::proto::v1::view_server::ViewServer<T>>::with_interceptor::<F>(a0, a1); }
fn _1382<T>(a0: wire::proto::v1::view_server::ViewServer<T>, a1: tonic::codec::CompressionEncoding) { let _: wire::proto::v1::view_server::ViewServer<T> = <wire::proto::v1::view_server::ViewServer<T>>::accept_compressed(a0, a1); }
fn _1383<T>(a0: wire::proto::v1::view_server::ViewServer<T>, a1: tonic::codec::CompressionEncoding) { let _: wire::proto::v1::view_server::ViewServer<T> = <wire::proto::v1::view_server::ViewServer<T>>::send_compressed(a0, a1); }
fn _1384<T>(a0: wire::proto::v1::view_server::ViewServer<T>, a1: usize) { let _: wire::proto::v1::view_server::ViewServer<T> = <wire::proto::v1::view_server::ViewServer<T>>::max_decoding_message_size(a0, a1); }
fn _1385<T>(a0: wire::proto::v1::view_server::ViewServer<T>, a1: usize) { let _: wire::proto::v1::view_server::ViewServer<T> = <wire::proto::v1::view_server::ViewServer<T>>::max_encoding_message_size(a0, a1); }
fn _1386<T>(a0: T) where T: tonic::client::GrpcService<tonic::body::Body>, <T as tonic::client::GrpcService<tonic::body::Body>>::Error: std::convert::Into<tonic::codegen::StdError>, <T as tonic::client::GrpcService<tonic::body::Body>>::ResponseBody: tonic::codegen::Body<Data = bytes::Bytes> + Send + 'static, <T::ResponseBody as tonic::codegen::Body>::Error: std::convert::Into<tonic::codegen::StdError> + Send { let _: wire::proto::v1::zone_client::ZoneClient<T> = <wire::proto::v1::zone_client::ZoneClient<T>>::with_origin(a0, any()); }
fn _1387<T, F>(a0: T, a1: F) where T: tonic::client::GrpcService<tonic::body::Body>, <T as tonic::client::GrpcService<tonic::body::Body>>::Error: std::convert::Into<tonic::codegen::StdError>, <T as tonic::client::GrpcService<tonic::body::Body>>::ResponseBody: tonic::codegen::Body<Data = bytes::Bytes> + Send + 'static, <T::ResponseBody as tonic::codegen::Body>::Error: std::convert::Into<tonic::codegen::StdError> + Send, F: tonic::service::Interceptor, <T as tonic::client::GrpcService<tonic::body::Body>>::ResponseBody: Default, T: tonic::codegen::Service<tonic::codegen::http::Request<tonic::body::Body>, Response = tonic::codegen::http::Response<<T as tonic::client::GrpcService<tonic::body::Body>>::ResponseBody>>, <T as tonic::codegen::Service<tonic::codegen::http::Request<tonic::body::Body>>>::Error: std::convert::Into<tonic::codegen::StdError> + Send + Sync { let _: wire::proto::v1::zone_client::ZoneClient<_> = <wire::proto::v1::zone_client::ZoneClient<T>>::with_interceptor::<F>(a0, a1); }
fn _1388() { let _: &&str = &wire::proto::v1::zone_server::SERVICE_NAME; }
fn _1389<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::v1::ListZonesRequest>) where This: wire::proto::v1::zone_server::Zone, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::v1::ZoneReport>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::v1::zone_server::Zone>::list_zones(a0, a1); }
fn _1390<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::v1::ChangeZonesRequest>) where This: wire::proto::v1::zone_server::Zone, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::v1::ZoneReport>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::v1::zone_server::Zone>::change_zones(a0, a1); }
fn _1391<T>(a0: T) { let _: wire::proto::v1::zone_server::ZoneServer<T> = <wire::proto::v1::zone_server::ZoneServer<T>>::new(a0); }
fn _1392<T>(a0: std::sync::Arc<T>) { let _: wire::proto::v1::zone_server::ZoneServer<T> = <wire::proto::v1::zone_server::ZoneServer<T>>::from_arc(a0); }
fn _1393<T, F>(a0: T, a1: F) where F: tonic::service::Interceptor { let _: _ = <wire::proto::v1::zone_server::ZoneServer<T>>::with_interceptor::<F>(a0, a1); }
fn _1394<T>(a0: wire::proto::v1::zone_server::ZoneServer<T>, a1: tonic::codec::CompressionEncoding) { let _: wire::proto::v1::zone_server::ZoneServer<T> = <wire::proto::v1::zone_server::ZoneServer<T>>::accept_compressed(a0, a1); }
fn _1395<T>(a0: wire::proto::v1::zone_server::ZoneServer<T>, a1: tonic::codec::CompressionEncoding) { let _: wire::proto::v1::zone_server::ZoneServer<T> = <wire::proto::v1::zone_server::ZoneServer<T>>::send_compressed(a0, a1); }
fn _1396<T>(a0: wire::proto::v1::zone_server::ZoneServer<T>, a1: usize) { let _: wire::proto::v1::zone_server::ZoneServer<T> = <wire::proto::v1::zone_server::ZoneServer<T>>::max_decoding_message_size(a0, a1); }
fn _1397<T>(a0: wire::proto::v1::zone_server::ZoneServer<T>, a1: usize) { let _: wire::proto::v1::zone_server::ZoneServer<T> = <wire::proto::v1::zone_server::ZoneServer<T>>::max_encoding_message_size(a0, a1); }
fn _1398(a0: Option<wire::proto::v1::ReadLevel>) { let _: types::Result<types::ReadLevel> = wire::read_level(a0); }
fn _1399(a0: &types::Error) { let _: wire::proto::v1::Failure = wire::to_failure(a0); }
fn _1400(a0: &types::Error) { let _: tonic::Status = wire::to_status(a0); }
fn _1401(a0: &wire::proto::v1::Call) { let _: bool = wire::waits_for_changes(a0); }
}

/// Patterns and literals that name all variants and fields, wherever the manual allows them.
mod exhaustive {
use trivet::*;
use crate::any;


fn _0(mut value: client::Caching) { let client::Caching { ttl: _, absent_ttl: _, stale_if_error: _, load_timeout: _, spread: _ } = value; value = client::Caching { ttl: any(), absent_ttl: any(), stale_if_error: any(), load_timeout: any(), spread: any() }; }
fn _1(mut value: client::Caller<'static>) { let client::Caller { rank: _, ruled: _, user: _, trace: _ } = value; value = client::Caller { rank: any(), ruled: any(), user: any(), trace: any() }; }
fn _2(mut value: client::ChangeGroup) { let client::ChangeGroup { version: _, changes: _ } = value; value = client::ChangeGroup { version: any(), changes: any() }; }
fn _3(mut value: client::Claimed) { let client::Claimed { layout: _, ranges: _, key_bytes_max: _, value_bytes_max: _ } = value; value = client::Claimed { layout: any(), ranges: any(), key_bytes_max: any(), value_bytes_max: any() }; }
fn _4(mut value: client::Committed<u64>) { let client::Committed { value: _, version: _ } = value; value = client::Committed { value: any(), version: any() }; }
fn _5(mut value: client::Counter) { value = client::Counter { ..Default::default() }; }
fn _6(mut value: client::Difference) { let client::Difference { key: _, now: _, then: _, expired: _ } = value; value = client::Difference { key: any(), now: any(), then: any(), expired: any() }; }
fn _7(mut value: client::LoadError) { match value { client::LoadError::Loader(_) => {} client::LoadError::Trivet(_) => {} } value = client::LoadError::Loader(any()); value = client::LoadError::Trivet(any()); }
fn _8(mut value: client::Loaded) { let client::Loaded { value: _, source: _ } = value; value = client::Loaded { value: any(), source: any() }; }
fn _9(mut value: client::Options) { value = client::Options { ..Default::default() }; }
fn _10(mut value: client::ReadFrom) { match value { client::ReadFrom::Leader => {} client::ReadFrom::Nearest => {} client::ReadFrom::LeastLoaded => {} } }
fn _11(mut value: client::Refreshed) { match value { client::Refreshed::Unchanged => {} client::Refreshed::Changed(_) => {} client::Refreshed::Absent => {} } value = client::Refreshed::Changed(any()); }
fn _12(mut value: client::RollbackReport) { value = client::RollbackReport { ..Default::default() }; }
fn _13(mut value: client::Source) { match value { client::Source::Cache => {} client::Source::Loader => {} client::Source::Stale => {} } }
fn _14(mut value: client::TransactionsPage) { let client::TransactionsPage { groups: _, complete_until: _ } = value; value = client::TransactionsPage { groups: any(), complete_until: any() }; }
fn _15(mut value: keyspace::ChangesCursor) { value = keyspace::ChangesCursor { ..Default::default() }; }
fn _16(mut value: keyspace::Filter) { match value { keyspace::Filter::Tag(_) => {} keyspace::Filter::Prefix(_) => {} keyspace::Filter::Range(_, _) => {} } value = keyspace::Filter::Tag(any()); value = keyspace::Filter::Prefix(any()); value = keyspace::Filter::Range(any(), any()); }
fn _17(mut value: keyspace::Layout) { let keyspace::Layout { table: _, partitioning: _ } = value; value = keyspace::Layout { table: any(), partitioning: any() }; }
fn _18(mut value: keyspace::Part) { let keyspace::Part { start: _, end: _, position: _ } = value; value = keyspace::Part { start: any(), end: any(), position: any() }; }
fn _19(mut value: keyspace::ScanCursor) { let keyspace::ScanCursor { next: _ } = value; value = keyspace::ScanCursor { next: any() }; }
fn _20(mut value: keyspace::ScanPlan) { let keyspace::ScanPlan { ranges: _, filter: _ } = value; value = keyspace::ScanPlan { ranges: any(), filter: any() }; }
fn _21(mut value: keyspace::Watermark) { let keyspace::Watermark { start: _, end: _, parts: _ } = value; value = keyspace::Watermark { start: any(), end: any(), parts: any() }; }
fn _22(mut value: keyspace::side::PendingKind) { match value { keyspace::side::PendingKind::Lock => {} keyspace::side::PendingKind::Decision => {} } }
fn _23(mut value: orders::ArchiveParams) { value = orders::ArchiveParams { ..Default::default() }; }
fn _24(mut value: orders::Archived) { value = orders::Archived { ..Default::default() }; }
fn _25(mut value: orders::CheckedOut) { match value { orders::CheckedOut::Ordered(_) => {} orders::CheckedOut::Short { product_id: _, wanted: _, available: _ } => {} orders::CheckedOut::BalanceTooLow { available: _ } => {} } value = orders::CheckedOut::Ordered(any()); value = orders::CheckedOut::Short { product_id: any(), wanted: any(), available: any() }; value = orders::CheckedOut::BalanceTooLow { available: any() }; }
fn _26(mut value: orders::Checkout) { let orders::Checkout { order: _, fields: _, debit: _, pay_within: _, jobs: _ } = value; value = orders::Checkout { order: any(), fields: any(), debit: any(), pay_within: any(), jobs: any() }; }
fn _27(mut value: orders::CheckoutJob) { value = orders::CheckoutJob { ..Default::default() }; }
fn _28(mut value: orders::Created) { let orders::Created { found: _, duplicate: _ } = value; value = orders::Created { found: any(), duplicate: any() }; }
fn _29(mut value: orders::Expired) { match value { orders::Expired::Cancelled => {} orders::Expired::Returned => {} orders::Expired::Unchanged => {} orders::Expired::Failed(_) => {} } value = orders::Expired::Failed(any()); }
fn _30(mut value: orders::Found) { let orders::Found { order: _, version: _, archived: _ } = value; value = orders::Found { order: any(), version: any(), archived: any() }; }
fn _31(mut value: orders::Imported) { match value { orders::Imported::Written => {} orders::Imported::Present => {} orders::Imported::Rejected(_) => {} } value = orders::Imported::Rejected(any()); }
fn _32(mut value: orders::Item) { let orders::Item { product_id: _, quantity: _, price: _ } = value; value = orders::Item { product_id: any(), quantity: any(), price: any() }; }
fn _33(mut value: orders::ListParams) { value = orders::ListParams { ..Default::default() }; }
fn _34(mut value: orders::Listed) { let orders::Listed { orders: _, page_token: _, unreadable: _ } = value; value = orders::Listed { orders: any(), page_token: any(), unreadable: any() }; }
fn _35(mut value: orders::ListedOrder) { let orders::ListedOrder { order: _, version: _ } = value; value = orders::ListedOrder { order: any(), version: any() }; }
fn _36(mut value: orders::Move) { let orders::Move { to: _, who: _, note: _, request_id: _ } = value; value = orders::Move { to: any(), who: any(), note: any(), request_id: any() }; }
fn _37(mut value: orders::Moved) { let orders::Moved { found: _, step: _, repeated: _ } = value; value = orders::Moved { found: any(), step: any(), repeated: any() }; }
fn _38(mut value: orders::NewOrder) { let orders::NewOrder { request_id: _, submission: _ } = value; value = orders::NewOrder { request_id: any(), submission: any() }; }
fn _39(mut value: orders::Order) { let orders::Order { order_id: _, business_key: _, user_id: _, status: _, amount: _, items: _, created_ms: _, updated_ms: _, trace: _, fields: _ } = value; value = orders::Order { order_id: any(), business_key: any(), user_id: any(), status: any(), amount: any(), items: any(), created_ms: any(), updated_ms: any(), trace: any(), fields: any() }; }
fn _40(mut value: orders::Product) { let orders::Product { product_id: _, base: _, spec: _, price: _, version: _ } = value; value = orders::Product { product_id: any(), base: any(), spec: any(), price: any(), version: any() }; }
fn _41(mut value: orders::ReadParams) { let orders::ReadParams { id: _, level: _ } = value; value = orders::ReadParams { id: any(), level: any() }; }
fn _42(mut value: orders::Status) { match value { orders::Status::AwaitingPayment => {} orders::Status::Paid => {} orders::Status::Shipped => {} orders::Status::Completed => {} orders::Status::Cancelled => {} orders::Status::Refunding => {} orders::Status::Refunded => {} } }
fn _43(mut value: orders::Step) { let orders::Step { from: _, to: _, at_ms: _, who: _, note: _, request_id: _ } = value; value = orders::Step { from: any(), to: any(), at_ms: any(), who: any(), note: any(), request_id: any() }; }
fn _44(mut value: orders::Submission) { let orders::Submission { business_key: _, user_id: _, amount: _, items: _, created_ms: _ } = value; value = orders::Submission { business_key: any(), user_id: any(), amount: any(), items: any(), created_ms: any() }; }
fn _45(mut value: orders::TransitionParams) { let orders::TransitionParams { order_id: _, step: _, if_version: _ } = value; value = orders::TransitionParams { order_id: any(), step: any(), if_version: any() }; }
fn _46(mut value: orders::UserStats) { let orders::UserStats { user_id: _, orders: _, spent: _, first_ms: _, last_ms: _, version: _ } = value; value = orders::UserStats { user_id: any(), orders: any(), spent: any(), first_ms: any(), last_ms: any(), version: any() }; }
fn _47(mut value: orders::Way) { match value { orders::Way::Forward => {} orders::Way::Reverse => {} orders::Way::Back => {} } }
fn _48(mut value: orders::schema::Made) { match value { orders::schema::Made::Created => {} orders::schema::Made::Present => {} orders::schema::Made::Missing => {} } }
fn _49(mut value: orders::schema::SetUp) { value = orders::schema::SetUp { ..Default::default() }; }
fn _50(mut value: queue::Acquired) { match value { queue::Acquired::Granted(_) => {} queue::Acquired::Busy(_) => {} } value = queue::Acquired::Granted(any()); value = queue::Acquired::Busy(any()); }
fn _51(mut value: queue::Counts) { value = queue::Counts { ..Default::default() }; }
fn _52(mut value: queue::DeadLetters) { value = queue::DeadLetters { ..Default::default() }; }
fn _53(mut value: queue::Due) { match value { queue::Due::After(_) => {} queue::Due::At(_) => {} } value = queue::Due::After(any()); value = queue::Due::At(any()); }
fn _54(mut value: queue::Handled) { match value { queue::Handled::Done => {} queue::Handled::Failed(_) => {} queue::Handled::NotStarted => {} } value = queue::Handled::Failed(any()); }
fn _55(mut value: queue::Lease) { let queue::Lease { name: _, holder: _, token: _, expires_ms: _ } = value; value = queue::Lease { name: any(), holder: any(), token: any(), expires_ms: any() }; }
fn _56(mut value: queue::Reschedule) { value = queue::Reschedule { ..Default::default() }; }
fn _57(mut value: queue::State) { match value { queue::State::Waiting => {} queue::State::Leased => {} queue::State::Dead => {} queue::State::Done => {} queue::State::Cancelled => {} } }
fn _58(mut value: queue::Take) { value = queue::Take { ..Default::default() }; }
fn _59(mut value: queue::Work) { value = queue::Work { ..Default::default() }; }
fn _60(mut value: runtime::Wait) { match value { runtime::Wait::Queue => {} runtime::Wait::Forward => {} runtime::Wait::Leader => {} runtime::Wait::Quorum => {} runtime::Wait::Replication => {} runtime::Wait::Disk => {} runtime::Wait::View => {} runtime::Wait::Other => {} } }
fn _61(mut value: runtime::planted::Bug) { match value { runtime::planted::Bug::UnconfirmedRead => {} runtime::planted::Bug::FollowerRead => {} runtime::planted::Bug::OutcomesLostInSnapshot => {} runtime::planted::Bug::AckBeforeSync => {} runtime::planted::Bug::CallbacksOutOfOrder => {} runtime::planted::Bug::LeaderRestore => {} runtime::planted::Bug::TtlResurrection => {} runtime::planted::Bug::ConditionBeforeLog => {} runtime::planted::Bug::TornBatch => {} runtime::planted::Bug::ForgottenAttempt => {} runtime::planted::Bug::TornSplit => {} runtime::planted::Bug::WrongEpochAccepted => {} runtime::planted::Bug::AgeUnderReported => {} runtime::planted::Bug::UnsealedMerge => {} runtime::planted::Bug::ScanSkipsAtSplit => {} runtime::planted::Bug::ChangesOfALaggard => {} runtime::planted::Bug::TailAcrossAGap => {} runtime::planted::Bug::SilentTrim => {} runtime::planted::Bug::SkippedViewEvent => {} runtime::planted::Bug::CursorBeforeRows => {} runtime::planted::Bug::WatermarkFallsBack => {} runtime::planted::Bug::IntakeTwice => {} runtime::planted::Bug::TokenOfTheView => {} runtime::planted::Bug::StopAtReplaced => {} runtime::planted::Bug::ClockFollowedAnywhere => {} runtime::planted::Bug::RefusedAfterSending => {} runtime::planted::Bug::OlderRules => {} runtime::planted::Bug::CopyNeverAges => {} runtime::planted::Bug::JoinsSentRead => {} runtime::planted::Bug::OldTokenAccepted => {} runtime::planted::Bug::JobBeforeHead => {} runtime::planted::Bug::TornGuests => {} runtime::planted::Bug::GuestReadAfterLeaving => {} runtime::planted::Bug::GuestWrittenAfterLeaving => {} runtime::planted::Bug::CommitWithoutVote => {} runtime::planted::Bug::CommitBeforePrepare => {} runtime::planted::Bug::TransactionTwice => {} runtime::planted::Bug::VoidCommits => {} runtime::planted::Bug::DecisionForgotten => {} runtime::planted::Bug::WriteIgnoresLock => {} runtime::planted::Bug::ReadPassesLock => {} runtime::planted::Bug::LocksLostInSplit => {} runtime::planted::Bug::LocksLostInSnapshot => {} runtime::planted::Bug::ChangesPassLock => {} runtime::planted::Bug::NewestSkipsLocks => {} runtime::planted::Bug::TornJoint => {} runtime::planted::Bug::VoteIgnored => {} runtime::planted::Bug::IndexFromApplied => {} runtime::planted::Bug::EarlierConfirmation => {} runtime::planted::Bug::UnmovedExtreme => {} runtime::planted::Bug::StaleGroup => {} runtime::planted::Bug::OldFeedToken => {} runtime::planted::Bug::SweepBeforeVisible => {} runtime::planted::Bug::MarkBeforeEnd => {} runtime::planted::Bug::UnfencedName => {} runtime::planted::Bug::FormerRequestsForgotten => {} runtime::planted::Bug::SwitchWithoutLastRound => {} runtime::planted::Bug::BackupWithoutDeletions => {} runtime::planted::Bug::ProductThroughDouble => {} runtime::planted::Bug::ZoneFromBuild => {} runtime::planted::Bug::UncheckedGroupRow => {} runtime::planted::Bug::EffectCountedAsEmpty => {} runtime::planted::Bug::AnswerBeforeProjection => {} runtime::planted::Bug::QuietSpanFromAnywhere => {} runtime::planted::Bug::StateBeforeConfirmation => {} runtime::planted::Bug::CutInsideTransaction => {} runtime::planted::Bug::MarkBeforeCut => {} runtime::planted::Bug::RoundPassesGoal => {} runtime::planted::Bug::ReadIgnoresCut => {} runtime::planted::Bug::IdleShardNotRaised => {} runtime::planted::Bug::SecondGoal => {} runtime::planted::Bug::SplitLosesCut => {} runtime::planted::Bug::PageAppliedTwice => {} runtime::planted::Bug::DeletionBeatsPut => {} runtime::planted::Bug::CutDuringFanOut => {} runtime::planted::Bug::OldChildNewParent => {} runtime::planted::Bug::StepRowIsRead => {} runtime::planted::Bug::NoRoundAfterRepair => {} runtime::planted::Bug::FetchReadsNewest => {} runtime::planted::Bug::FetchedTableNotInProof => {} runtime::planted::Bug::EmptyPageEndsScan => {} _ => {} } }
fn _62(mut value: runtime::simulation::DiskPace) { value = runtime::simulation::DiskPace { ..Default::default() }; }
fn _63(mut value: runtime::simulation::Settings) { let runtime::simulation::Settings { seed: _, wall_ms: _, put_off_per_mille: _ } = value; value = runtime::simulation::Settings { seed: any(), wall_ms: any(), put_off_per_mille: any() }; }
fn _64(mut value: types::Action) { match value { types::Action::Put { value: _, ttl_ms: _ } => {} types::Action::Delete => {} types::Action::Increment { delta: _ } => {} types::Action::Rollback { to: _ } => {} types::Action::Add { delta: _, min: _, max: _, ttl_ms: _ } => {} types::Action::Patch { changes: _ } => {} types::Action::Expire { ttl_ms: _ } => {} types::Action::Replace { value: _ } => {} _ => {} } value = types::Action::Put { value: any(), ttl_ms: any() }; value = types::Action::Increment { delta: any() }; value = types::Action::Rollback { to: any() }; value = types::Action::Add { delta: any(), min: any(), max: any(), ttl_ms: any() }; value = types::Action::Patch { changes: any() }; value = types::Action::Expire { ttl_ms: any() }; value = types::Action::Replace { value: any() }; }
fn _65(mut value: types::Allowance) { value = types::Allowance { ..Default::default() }; }
fn _66(mut value: types::Answer<u64>) { let types::Answer { header: _, body: _ } = value; value = types::Answer { header: any(), body: any() }; }
fn _67(mut value: types::AutoOff) { value = types::AutoOff { ..Default::default() }; }
fn _68(mut value: types::BoundedIncrement) { let types::BoundedIncrement { key: _, delta: _, min: _ } = value; value = types::BoundedIncrement { key: any(), delta: any(), min: any() }; }
fn _69(mut value: types::Cascades) { match value { types::Cascades::Sweep => {} } }
fn _70(mut value: types::Change) { let types::Change { key: _, timestamp: _, value: _, expires_ms: _, previous: _ } = value; value = types::Change { key: any(), timestamp: any(), value: any(), expires_ms: any(), previous: any() }; }
fn _71(mut value: types::ChangeKind) { match value { types::ChangeKind::Put => {} types::ChangeKind::Delete => {} } }
fn _72(mut value: types::ChangesPage) { value = types::ChangesPage { ..Default::default() }; }
fn _73(mut value: types::ChangesRequest) { value = types::ChangesRequest { ..Default::default() }; }
fn _74(mut value: types::Check) { value = types::Check { ..Default::default() }; }
fn _75(mut value: types::Claim) { value = types::Claim { ..Default::default() }; }
fn _76(mut value: types::ClaimedShard) { value = types::ClaimedShard { ..Default::default() }; }
fn _77(mut value: types::Class) { match value { types::Class::Bulk => {} types::Class::Normal => {} types::Class::Critical => {} } }
fn _78(mut value: types::ClusterId) { let types::ClusterId(_) = value; value = types::ClusterId(any()); }
fn _79(mut value: types::Comparison) { match value { types::Comparison::Equal => {} types::Comparison::NotEqual => {} types::Comparison::Less => {} types::Comparison::LessOrEqual => {} types::Comparison::Greater => {} types::Comparison::GreaterOrEqual => {} types::Comparison::Present => {} types::Comparison::Absent => {} } }
fn _80(mut value: types::Condition) { let types::Condition { key: _, test: _ } = value; value = types::Condition { key: any(), test: any() }; }
fn _81(mut value: types::ConnectionKind) { match value { types::ConnectionKind::Webhook => {} types::ConnectionKind::Files => {} types::ConnectionKind::S3 => {} types::ConnectionKind::Mysql => {} types::ConnectionKind::Postgres => {} types::ConnectionKind::Kafka => {} } }
fn _82(mut value: types::ConnectionOffer) { let types::ConnectionOffer { kind: _, tables: _ } = value; value = types::ConnectionOffer { kind: any(), tables: any() }; }
fn _83(mut value: types::CutSchema) { value = types::CutSchema { ..Default::default() }; }
fn _84(mut value: types::Difference) { match value { types::Difference::Missing => {} types::Difference::Extra => {} types::Difference::Different => {} } }
fn _85(mut value: types::Edition) { match value { types::Edition::First => {} types::Edition::Second => {} types::Edition::Third => {} types::Edition::Fourth => {} types::Edition::Fifth => {} _ => {} } }
fn _86(mut value: types::Epoch) { let types::Epoch(_) = value; value = types::Epoch(any()); }
fn _87(mut value: types::Error) { let types::Error { reason: _, message: _, leader: _, retry_after: _ } = value; value = types::Error { reason: any(), message: any(), leader: any(), retry_after: any() }; }
fn _88(mut value: types::Evacuation) { let types::Evacuation { site: _, since_ms: _, until_ms: _, drill: _ } = value; value = types::Evacuation { site: any(), since_ms: any(), until_ms: any(), drill: any() }; }
fn _89(mut value: types::ExchangeIntent) { let types::ExchangeIntent { sealed: _, joining: _, leaving: _ } = value; value = types::ExchangeIntent { sealed: any(), joining: any(), leaving: any() }; }
fn _90(mut value: types::Facts<'static>) { let types::Facts { table: _, verb: _, user: _, class: _, address: _ } = value; value = types::Facts { table: any(), verb: any(), user: any(), class: any(), address: any() }; }
fn _91(mut value: types::Failed) { match value { types::Failed::Condition(_) => {} types::Failed::Operation(_) => {} } value = types::Failed::Condition(any()); value = types::Failed::Operation(any()); }
fn _92(mut value: types::Fed) { value = types::Fed { ..Default::default() }; }
fn _93(mut value: types::FedRange) { value = types::FedRange { ..Default::default() }; }
fn _94(mut value: types::Feed) { value = types::Feed { ..Default::default() }; }
fn _95(mut value: types::FieldChange) { let types::FieldChange { path: _, edit: _ } = value; value = types::FieldChange { path: any(), edit: any() }; }
fn _96(mut value: types::FieldEdit) { match value { types::FieldEdit::Set(_) => {} types::FieldEdit::Remove => {} types::FieldEdit::Add(_) => {} } value = types::FieldEdit::Set(any()); value = types::FieldEdit::Add(any()); }
fn _97(mut value: types::FieldTest) { let types::FieldTest { path: _, comparison: _, operand: _ } = value; value = types::FieldTest { path: any(), comparison: any(), operand: any() }; }
fn _98(mut value: types::Header) { let types::Header { cluster: _, node: _, shard: _, epoch: _, role: _, as_of: _, age: _, degraded: _, source_age: _ } = value; value = types::Header { cluster: any(), node: any(), shard: any(), epoch: any(), role: any(), as_of: any(), age: any(), degraded: any(), source_age: any() }; }
fn _99(mut value: types::Incarnation) { let types::Incarnation(_) = value; value = types::Incarnation(any()); }
fn _100(mut value: types::Kind) { match value { types::Kind::Redirect => {} types::Kind::Refresh => {} types::Kind::BackOff => {} types::Kind::Invalid => {} types::Kind::NotFound => {} types::Kind::Unavailable => {} types::Kind::Undetermined => {} types::Kind::Corrupt => {} types::Kind::Internal => {} } }
fn _101(mut value: types::LeaderPriority) { match value { types::LeaderPriority::Evacuated => {} types::LeaderPriority::Draining => {} types::LeaderPriority::Normal => {} types::LeaderPriority::Preferred => {} } }
fn _102(mut value: types::Level) { let types::Level(_) = value; value = types::Level(any()); }
fn _103(mut value: types::Limits) { value = types::Limits { ..Default::default() }; }
fn _104(mut value: types::Link) { value = types::Link { ..Default::default() }; }
fn _105(mut value: types::LinkAction) { match value { types::LinkAction::Pause => {} types::LinkAction::Resume => {} types::LinkAction::Sweep => {} types::LinkAction::Retry => {} types::LinkAction::Verify => {} types::LinkAction::Drop => {} } }
fn _106(mut value: types::LinkCause) { match value { types::LinkCause::PositionLost => {} types::LinkCause::BadRow => {} types::LinkCause::TooManyBadRows => {} types::LinkCause::ClusterRefuses => {} types::LinkCause::ClusterUnavailable => {} types::LinkCause::WouldDeleteRows => {} types::LinkCause::Other => {} _ => {} } }
fn _107(mut value: types::LinkId) { let types::LinkId(_) = value; value = types::LinkId(any()); }
fn _108(mut value: types::LinkReport) { let types::LinkReport { name: _, row: _, status: _, status_age_ms: _ } = value; value = types::LinkReport { name: any(), row: any(), status: any(), status_age_ms: any() }; }
fn _109(mut value: types::LinkRequests) { value = types::LinkRequests { ..Default::default() }; }
fn _110(mut value: types::LinkRow) { let types::LinkRow { id: _, link: _, kind: _, table: _, created_ms: _, paused: _, requests: _, keep_from: _ } = value; value = types::LinkRow { id: any(), link: any(), kind: any(), table: any(), created_ms: any(), paused: any(), requests: any(), keep_from: any() }; }
fn _111(mut value: types::LinkSource) { value = types::LinkSource { ..Default::default() }; }
fn _112(mut value: types::LinkState) { match value { types::LinkState::Starting => {} types::LinkState::Sweeping => {} types::LinkState::Following => {} types::LinkState::Paused => {} types::LinkState::Stopped => {} types::LinkState::NotRunning => {} } }
fn _113(mut value: types::LinkStatus) { value = types::LinkStatus { ..Default::default() }; }
fn _114(mut value: types::LinkTarget) { value = types::LinkTarget { ..Default::default() }; }
fn _115(mut value: types::Lookup) { value = types::Lookup { ..Default::default() }; }
fn _116(mut value: types::Matches) { value = types::Matches { ..Default::default() }; }
fn _117(mut value: types::MergeIntent) { let types::MergeIntent { right: _, sealed: _ } = value; value = types::MergeIntent { right: any(), sealed: any() }; }
fn _118(mut value: types::MirrorCause) { match value { types::MirrorCause::PeerLeft => {} types::MirrorCause::ApprovalRequired => {} types::MirrorCause::TablesDropped => {} types::MirrorCause::WritesLost => {} types::MirrorCause::Other => {} _ => {} } }
fn _119(mut value: types::MirrorChange) { match value { types::MirrorChange::Create { connection: _, hold_ms: _ } => {} types::MirrorChange::Accept { mirror: _, pair: _, hold_ms: _ } => {} types::MirrorChange::Paired(_) => {} types::MirrorChange::Connect(_) => {} types::MirrorChange::Resume { number: _, drops: _ } => {} types::MirrorChange::Verify(_) => {} types::MirrorChange::Sweep(_) => {} types::MirrorChange::RequestSwitch(_) => {} types::MirrorChange::EndSwitch { number: _, error: _ } => {} types::MirrorChange::HandOver(_) => {} types::MirrorChange::Cancel => {} types::MirrorChange::Yield(_) => {} types::MirrorChange::TakeOver(_) => {} types::MirrorChange::Promote => {} types::MirrorChange::FinishPromotion(_) => {} types::MirrorChange::Fence => {} types::MirrorChange::Unfence => {} types::MirrorChange::Supersede(_) => {} types::MirrorChange::ConfirmFence(_) => {} types::MirrorChange::BeginRejoin => {} types::MirrorChange::FinishRejoin(_) => {} types::MirrorChange::Drop { force: _ } => {} types::MirrorChange::Discard => {} } value = types::MirrorChange::Create { connection: any(), hold_ms: any() }; value = types::MirrorChange::Accept { mirror: any(), pair: any(), hold_ms: any() }; value = types::MirrorChange::Paired(any()); value = types::MirrorChange::Connect(any()); value = types::MirrorChange::Resume { number: any(), drops: any() }; value = types::MirrorChange::Verify(any()); value = types::MirrorChange::Sweep(any()); value = types::MirrorChange::RequestSwitch(any()); value = types::MirrorChange::EndSwitch { number: any(), error: any() }; value = types::MirrorChange::HandOver(any()); value = types::MirrorChange::Yield(any()); value = types::MirrorChange::TakeOver(any()); value = types::MirrorChange::FinishPromotion(any()); value = types::MirrorChange::Supersede(any()); value = types::MirrorChange::ConfirmFence(any()); value = types::MirrorChange::FinishRejoin(any()); value = types::MirrorChange::Drop { force: any() }; }
fn _120(mut value: types::MirrorCut) { value = types::MirrorCut { ..Default::default() }; }
fn _121(mut value: types::MirrorFacts) { let types::MirrorFacts { cluster: _, now_ms: _, random: _, has_cut: _ } = value; value = types::MirrorFacts { cluster: any(), now_ms: any(), random: any(), has_cut: any() }; }
fn _122(mut value: types::MirrorReport) { value = types::MirrorReport { ..Default::default() }; }
fn _123(mut value: types::MirrorRole) { match value { types::MirrorRole::Primary => {} types::MirrorRole::Mirror => {} types::MirrorRole::Promoting => {} types::MirrorRole::HandingOver => {} types::MirrorRole::Fenced => {} } }
fn _124(mut value: types::MirrorRow) { value = types::MirrorRow { ..Default::default() }; }
fn _125(mut value: types::MirrorSchema) { value = types::MirrorSchema { ..Default::default() }; }
fn _126(mut value: types::MirrorState) { match value { types::MirrorState::Starting => {} types::MirrorState::Copying => {} types::MirrorState::Following => {} types::MirrorState::Stopped => {} types::MirrorState::NotRunning => {} } }
fn _127(mut value: types::MirrorStatus) { value = types::MirrorStatus { ..Default::default() }; }
fn _128(mut value: types::MirrorVerification) { value = types::MirrorVerification { ..Default::default() }; }
fn _129(mut value: types::MirroredTable) { let types::MirroredTable { table: _, shards: _, created: _ } = value; value = types::MirroredTable { table: any(), shards: any(), created: any() }; }
fn _130(mut value: types::NodeId) { let types::NodeId(_) = value; value = types::NodeId(any()); }
fn _131(mut value: types::Observed) { let types::Observed { condition: _, current: _ } = value; value = types::Observed { condition: any(), current: any() }; }
fn _132(mut value: types::OnBadRow) { match value { types::OnBadRow::Record => {} types::OnBadRow::Stop => {} } }
fn _133(mut value: types::Operation) { let types::Operation { key: _, action: _ } = value; value = types::Operation { key: any(), action: any() }; }
fn _134(mut value: types::Outcome) { value = types::Outcome { ..Default::default() }; }
fn _135(mut value: types::Page) { value = types::Page { ..Default::default() }; }
fn _136(mut value: types::Partitioning) { match value { types::Partitioning::Hash => {} types::Partitioning::Range { group_delimiter: _ } => {} } value = types::Partitioning::Range { group_delimiter: any() }; }
fn _137(mut value: types::PeerOffer) { value = types::PeerOffer { ..Default::default() }; }
fn _138(mut value: types::Period) { match value { types::Period::Second => {} types::Period::Minute => {} types::Period::Hour => {} types::Period::Day => {} _ => {} } }
fn _139(mut value: types::Plan) { value = types::Plan { ..Default::default() }; }
fn _140(mut value: types::Planned) { let types::Planned { plans: _, was_on: _, was_off_until_ms: _ } = value; value = types::Planned { plans: any(), was_on: any(), was_off_until_ms: any() }; }
fn _141(mut value: types::Position) { value = types::Position { ..Default::default() }; }
fn _142(mut value: types::Problem) { let types::Problem { code: _, severity: _, node: _, sentence: _, remedy: _ } = value; value = types::Problem { code: any(), severity: any(), node: any(), sentence: any(), remedy: any() }; }
fn _143(mut value: types::ProblemCode) { match value { types::ProblemCode::NotBootstrapped => {} types::ProblemCode::NodeNotJoined => {} types::ProblemCode::NodeDown => {} types::ProblemCode::NoLeader => {} types::ProblemCode::ReplicaFailed => {} types::ProblemCode::ReplicaJoining => {} types::ProblemCode::DiskStalled => {} types::ProblemCode::DiskFull => {} types::ProblemCode::ClockWrong => {} types::ProblemCode::CertificateRejected => {} types::ProblemCode::AuditFails => {} types::ProblemCode::DiskSlow => {} types::ProblemCode::ReplicasMissing => {} types::ProblemCode::BackupOverdue => {} types::ProblemCode::ViewLags => {} types::ProblemCode::ViewStopped => {} types::ProblemCode::ViewRebuilding => {} types::ProblemCode::TransactionStuck => {} types::ProblemCode::CertificateExpires => {} types::ProblemCode::NoTls => {} types::ProblemCode::AuthNotEnforced => {} types::ProblemCode::LinkNotRunning => {} types::ProblemCode::LinkLags => {} types::ProblemCode::LinkStopped => {} types::ProblemCode::LinkBadRows => {} types::ProblemCode::LinkRetainsLog => {} types::ProblemCode::ReplicaDamaged => {} types::ProblemCode::ReplicasDiffer => {} types::ProblemCode::Evacuated => {} types::ProblemCode::MirrorNotRunning => {} types::ProblemCode::MirrorLags => {} types::ProblemCode::MirrorStopped => {} types::ProblemCode::MirrorSwitching => {} types::ProblemCode::MirrorFenced => {} types::ProblemCode::MirrorPeerNotFenced => {} types::ProblemCode::ZoneCritical => {} types::ProblemCode::ReplicaLags => {} _ => {} } }
fn _144(mut value: types::RateLimit) { let types::RateLimit { calls: _, period: _, per: _ } = value; value = types::RateLimit { calls: any(), period: any(), per: any() }; }
fn _145(mut value: types::Read) { let types::Read { keys: _, level: _, any_replica: _ } = value; value = types::Read { keys: any(), level: any(), any_replica: any() }; }
fn _146(mut value: types::ReadLevel) { match value { types::ReadLevel::Linearizable => {} types::ReadLevel::AtLeast(_) => {} types::ReadLevel::MaxAge(_) => {} types::ReadLevel::Any => {} types::ReadLevel::AsOf(_) => {} } value = types::ReadLevel::AtLeast(any()); value = types::ReadLevel::MaxAge(any()); value = types::ReadLevel::AsOf(any()); }
fn _147(mut value: types::Reason) { match value { types::Reason::EmptyKey => {} types::Reason::KeyTooLarge => {} types::Reason::ValueTooLarge => {} types::Reason::BatchTooLarge => {} types::Reason::InvalidRequest => {} types::Reason::CrossShard => {} types::Reason::NotAnInteger => {} types::Reason::UnknownTable => {} types::Reason::TableExists => {} types::Reason::ReadOnlyTable => {} types::Reason::HistoryTrimmed => {} types::Reason::RequestExpired => {} types::Reason::RequestMismatch => {} types::Reason::InvalidCursor => {} types::Reason::CursorTrimmed => {} types::Reason::TableInUse => {} types::Reason::NotADocument => {} types::Reason::NotLeader => {} types::Reason::WrongEpoch => {} types::Reason::ShardNotHere => {} types::Reason::NoQuorum => {} types::Reason::TooStale => {} types::Reason::Overloaded => {} types::Reason::NotReady => {} types::Reason::DeadlineExceeded => {} types::Reason::ResultUndetermined => {} types::Reason::DiskFull => {} types::Reason::ViewBehind => {} types::Reason::RateLimited => {} types::Reason::KeyLocked => {} types::Reason::SourceBehind => {} types::Reason::WrongCluster => {} types::Reason::NodeIdTaken => {} types::Reason::UnknownNode => {} types::Reason::UnknownShard => {} types::Reason::NotEnoughNodes => {} types::Reason::Conflict => {} types::Reason::RefusedByRule => {} types::Reason::Unauthenticated => {} types::Reason::PermissionDenied => {} types::Reason::ClocksApart => {} types::Reason::UnknownDocument => {} types::Reason::PreconditionFailed => {} types::Reason::KeyTaken => {} types::Reason::ApprovalRequired => {} types::Reason::Corruption => {} types::Reason::Internal => {} _ => {} } }
fn _148(mut value: types::ReplicaDescriptor) { let types::ReplicaDescriptor { id: _, node: _, incarnation: _, role: _ } = value; value = types::ReplicaDescriptor { id: any(), node: any(), incarnation: any(), role: any() }; }
fn _149(mut value: types::ReplicaId) { let types::ReplicaId(_) = value; value = types::ReplicaId(any()); }
fn _150(mut value: types::ReplicaRole) { match value { types::ReplicaRole::Voter => {} types::ReplicaRole::Learner => {} } }
fn _151(mut value: types::Request) { match value { types::Request::Read(_) => {} types::Request::Write(_) => {} types::Request::Scan(_) => {} types::Request::History { key: _, before: _, rows_max: _ } => {} types::Request::Changes(_) => {} types::Request::Transact(_) => {} types::Request::Claim(_) => {} types::Request::Feed(_) => {} _ => {} } value = types::Request::Read(any()); value = types::Request::Write(any()); value = types::Request::Scan(any()); value = types::Request::History { key: any(), before: any(), rows_max: any() }; value = types::Request::Changes(any()); value = types::Request::Transact(any()); value = types::Request::Claim(any()); value = types::Request::Feed(any()); }
fn _152(mut value: types::RequestId) { let types::RequestId { client: _, sequence: _, issued_ms: _ } = value; value = types::RequestId { client: any(), sequence: any(), issued_ms: any() }; }
fn _153(mut value: types::Response) { match value { types::Response::Values(_) => {} types::Response::Written(_) => {} types::Response::Page(_) => {} types::Response::Changes(_) => {} types::Response::Claimed(_) => {} types::Response::Fed(_) => {} } value = types::Response::Values(any()); value = types::Response::Written(any()); value = types::Response::Page(any()); value = types::Response::Changes(any()); value = types::Response::Claimed(any()); value = types::Response::Fed(any()); }
fn _154(mut value: types::RetainedLog) { value = types::RetainedLog { ..Default::default() }; }
fn _155(mut value: types::Role) { match value { types::Role::Leader => {} types::Role::Follower => {} types::Role::Learner => {} } }
fn _156(mut value: types::Row) { let types::Row { key: _, timestamp: _, value: _, expires_ms: _ } = value; value = types::Row { key: any(), timestamp: any(), value: any(), expires_ms: any() }; }
fn _157(mut value: types::Rule) { value = types::Rule { ..Default::default() }; }
fn _158(mut value: types::RuleSet) { value = types::RuleSet { ..Default::default() }; }
fn _159(mut value: types::RunnerOffer) { value = types::RunnerOffer { ..Default::default() }; }
fn _160(mut value: types::ScanBounds) { match value { types::ScanBounds::All => {} types::ScanBounds::Tag(_) => {} types::ScanBounds::Prefix(_) => {} types::ScanBounds::Range(_, _) => {} types::ScanBounds::Lookup(_) => {} types::ScanBounds::Stored => {} types::ScanBounds::Filtered(_) => {} _ => {} } value = types::ScanBounds::Tag(any()); value = types::ScanBounds::Prefix(any()); value = types::ScanBounds::Range(any(), any()); value = types::ScanBounds::Lookup(any()); value = types::ScanBounds::Filtered(any()); }
fn _161(mut value: types::ScanRequest) { value = types::ScanRequest { ..Default::default() }; }
fn _162(mut value: types::Severity) { match value { types::Severity::Error => {} types::Severity::Warning => {} } }
fn _163(mut value: types::ShardDescriptor) { let types::ShardDescriptor { id: _, table: _, start: _, end: _, epoch: _, replicas: _, founders: _, founded: _, split: _, unasked: _, merge: _, merging_into: _, carrier: _, generation: _, exchange: _ } = value; value = types::ShardDescriptor { id: any(), table: any(), start: any(), end: any(), epoch: any(), replicas: any(), founders: any(), founded: any(), split: any(), unasked: any(), merge: any(), merging_into: any(), carrier: any(), generation: any(), exchange: any() }; }
fn _164(mut value: types::ShardId) { let types::ShardId(_) = value; value = types::ShardId(any()); }
fn _165(mut value: types::Sharing) { match value { types::Sharing::User => {} types::Sharing::Address => {} types::Sharing::All => {} types::Sharing::Key => {} _ => {} } }
fn _166(mut value: types::Site) { match value { types::Site::Zone(_) => {} types::Site::Node(_) => {} } value = types::Site::Zone(any()); value = types::Site::Node(any()); }
fn _167(mut value: types::Slot) { let types::Slot(_) = value; value = types::Slot(any()); }
fn _168(mut value: types::Source) { match value { types::Source::Single(_) => {} types::Source::Range(_) => {} } value = types::Source::Single(any()); value = types::Source::Range(any()); }
fn _169(mut value: types::SourceTable) { value = types::SourceTable { ..Default::default() }; }
fn _170(mut value: types::SplitIntent) { let types::SplitIntent { at: _, child: _, replicas: _, unasked: _ } = value; value = types::SplitIntent { at: any(), child: any(), replicas: any(), unasked: any() }; }
fn _171(mut value: types::Step) { let types::Step { upto: _, before: _, whole: _ } = value; value = types::Step { upto: any(), before: any(), whole: any() }; }
fn _172(mut value: types::TableDescriptor) { let types::TableDescriptor { id: _, name: _, partitioning: _, replication: _, desired_replication: _, read_replicas: _, read_replica_zone: _, history_ms: _, default_ttl_ms: _, state: _, view: _ } = value; value = types::TableDescriptor { id: any(), name: any(), partitioning: any(), replication: any(), desired_replication: any(), read_replicas: any(), read_replica_zone: any(), history_ms: any(), default_ttl_ms: any(), state: any(), view: any() }; }
fn _173(mut value: types::TableId) { let types::TableId(_) = value; value = types::TableId(any()); }
fn _174(mut value: types::TableRef<'static>) { let types::TableRef { name: _, id: _ } = value; value = types::TableRef { name: any(), id: any() }; }
fn _175(mut value: types::TableState) { match value { types::TableState::Ready => {} types::TableState::Dropping => {} } }
fn _176(mut value: types::Test) { match value { types::Test::Version(_) => {} types::Test::Absent => {} types::Test::Present => {} types::Test::Value(_) => {} types::Test::Field(_) => {} _ => {} } value = types::Test::Version(any()); value = types::Test::Value(any()); value = types::Test::Field(any()); }
fn _177(mut value: types::Timestamp) { let types::Timestamp(_) = value; value = types::Timestamp(any()); }
fn _178(mut value: types::Token) { let types::Token { timestamp: _ } = value; value = types::Token { timestamp: any() }; }
fn _179(mut value: types::TopicFormat) { match value { types::TopicFormat::Json => {} types::TopicFormat::Debezium => {} } }
fn _180(mut value: types::TraceParent) { let types::TraceParent { trace: _, span: _, sampled: _ } = value; value = types::TraceParent { trace: any(), span: any(), sampled: any() }; }
fn _181(mut value: types::Transaction) { value = types::Transaction { ..Default::default() }; }
fn _182(mut value: types::Tripped) { let types::Tripped { reason: _, since_ms: _, pause_ms: _ } = value; value = types::Tripped { reason: any(), since_ms: any(), pause_ms: any() }; }
fn _183(mut value: types::Verb) { match value { types::Verb::Read => {} types::Verb::Write => {} types::Verb::Scan => {} types::Verb::History => {} types::Verb::Changes => {} types::Verb::Check => {} _ => {} } }
fn _184(mut value: types::Verification) { value = types::Verification { ..Default::default() }; }
fn _185(mut value: types::Versioned) { let types::Versioned { timestamp: _, value: _, expires_ms: _ } = value; value = types::Versioned { timestamp: any(), value: any(), expires_ms: any() }; }
fn _186(mut value: types::ViewDescriptor) { value = types::ViewDescriptor { ..Default::default() }; }
fn _187(mut value: types::ViewKey) { value = types::ViewKey { ..Default::default() }; }
fn _188(mut value: types::ViewRow) { let types::ViewRow { key: _, timestamp: _, value: _ } = value; value = types::ViewRow { key: any(), timestamp: any(), value: any() }; }
fn _189(mut value: types::Write) { value = types::Write { ..Default::default() }; }
fn _190(mut value: types::WriteFloor) { value = types::WriteFloor { ..Default::default() }; }
fn _191(mut value: types::ZoneChange) { match value { types::ZoneChange::Evacuate { site: _, for_ms: _, drill: _ } => {} types::ZoneChange::Serve { site: _, drill: _ } => {} types::ZoneChange::Prefer { zone: _ } => {} } value = types::ZoneChange::Evacuate { site: any(), for_ms: any(), drill: any() }; value = types::ZoneChange::Serve { site: any(), drill: any() }; value = types::ZoneChange::Prefer { zone: any() }; }
fn _192(mut value: types::ZoneNode) { let types::ZoneNode { id: _, zone: _, alive: _, evacuated: _, draining: _, replicas: _, leaders: _, misplaced: _ } = value; value = types::ZoneNode { id: any(), zone: any(), alive: any(), evacuated: any(), draining: any(), replicas: any(), leaders: any(), misplaced: any() }; }
fn _193(mut value: types::ZoneReport) { value = types::ZoneReport { ..Default::default() }; }
fn _194(mut value: wire::admin::BadDocumentDetails) { let wire::admin::BadDocumentDetails { table: _, key: _, why: _ } = value; value = wire::admin::BadDocumentDetails { table: any(), key: any(), why: any() }; }
fn _195(mut value: wire::admin::BadDocumentGroup) { let wire::admin::BadDocumentGroup { table: _, why: _, documents: _, key: _ } = value; value = wire::admin::BadDocumentGroup { table: any(), why: any(), documents: any(), key: any() }; }
fn _196(mut value: wire::admin::BalanceReport) { value = wire::admin::BalanceReport { ..Default::default() }; }
fn _197(mut value: wire::admin::ChecksumReport) { let wire::admin::ChecksumReport { shard: _, equal: _, replicas: _ } = value; value = wire::admin::ChecksumReport { shard: any(), equal: any(), replicas: any() }; }
fn _198(mut value: wire::admin::ClusterStatus) { let wire::admin::ClusterStatus { cluster: _, node: _, healthy: _, problems: _, findings: _, notes: _, nodes: _, tables: _, system: _ } = value; value = wire::admin::ClusterStatus { cluster: any(), node: any(), healthy: any(), problems: any(), findings: any(), notes: any(), nodes: any(), tables: any(), system: any() }; }
fn _199(mut value: wire::admin::Content) { let wire::admin::Content { applied: _, checksum: _, versions: _ } = value; value = wire::admin::Content { applied: any(), checksum: any(), versions: any() }; }
fn _200(mut value: wire::admin::HistoryHold) { value = wire::admin::HistoryHold { ..Default::default() }; }
fn _201(mut value: wire::admin::LackingField) { let wire::admin::LackingField { table: _, field: _, nearest: _ } = value; value = wire::admin::LackingField { table: any(), field: any(), nearest: any() }; }
fn _202(mut value: wire::admin::LevelReport) { let wire::admin::LevelReport { level: _, newest: _, nodes: _ } = value; value = wire::admin::LevelReport { level: any(), newest: any(), nodes: any() }; }
fn _203(mut value: wire::admin::NewTable) { let wire::admin::NewTable { name: _, partitioning: _, shards: _, split_points: _, replication: _, read_replicas: _, read_replica_zone: _, history_ms: _, dry_run: _ } = value; value = wire::admin::NewTable { name: any(), partitioning: any(), shards: any(), split_points: any(), replication: any(), read_replicas: any(), read_replica_zone: any(), history_ms: any(), dry_run: any() }; }
fn _204(mut value: wire::admin::NewView) { let wire::admin::NewView { definition: _, replication: _, history_ms: _, dry_run: _, replace: _ } = value; value = wire::admin::NewView { definition: any(), replication: any(), history_ms: any(), dry_run: any(), replace: any() }; }
fn _205(mut value: wire::admin::NodeDetails) { let wire::admin::NodeDetails { id: _, address: _, http_address: _, zone: _, incarnation: _, alive: _, version: _, standing: _, replicas: _, leaders: _ } = value; value = wire::admin::NodeDetails { id: any(), address: any(), http_address: any(), zone: any(), incarnation: any(), alive: any(), version: any(), standing: any(), replicas: any(), leaders: any() }; }
fn _206(mut value: wire::admin::NodeProbes) { let wire::admin::NodeProbes { node: _, probes: _, calls: _ } = value; value = wire::admin::NodeProbes { node: any(), probes: any(), calls: any() }; }
fn _207(mut value: wire::admin::NodeShare) { value = wire::admin::NodeShare { ..Default::default() }; }
fn _208(mut value: wire::admin::Probe) { let wire::admin::Probe { group: _, write: _, took_us: _, failure: _ } = value; value = wire::admin::Probe { group: any(), write: any(), took_us: any(), failure: any() }; }
fn _209(mut value: wire::admin::ProbeReport) { value = wire::admin::ProbeReport { ..Default::default() }; }
fn _210(mut value: wire::admin::Renaming) { let wire::admin::Renaming { name: _, id: _, new_name: _, restart_history: _ } = value; value = wire::admin::Renaming { name: any(), id: any(), new_name: any(), restart_history: any() }; }
fn _211(mut value: wire::admin::ReplicaChecksum) { let wire::admin::ReplicaChecksum { replica: _, node: _, content: _ } = value; value = wire::admin::ReplicaChecksum { replica: any(), node: any(), content: any() }; }
fn _212(mut value: wire::admin::ReplicaDetails) { let wire::admin::ReplicaDetails { id: _, node: _, voter: _ } = value; value = wire::admin::ReplicaDetails { id: any(), node: any(), voter: any() }; }
fn _213(mut value: wire::admin::RowDifference) { match value { wire::admin::RowDifference::Missing => {} wire::admin::RowDifference::Invented => {} wire::admin::RowDifference::Other => {} } }
fn _214(mut value: wire::admin::RuleForecast) { value = wire::admin::RuleForecast { ..Default::default() }; }
fn _215(mut value: wire::admin::RuleSwitch) { value = wire::admin::RuleSwitch { ..Default::default() }; }
fn _216(mut value: wire::admin::RulesChange) { value = wire::admin::RulesChange { ..Default::default() }; }
fn _217(mut value: wire::admin::RulesPreview) { value = wire::admin::RulesPreview { ..Default::default() }; }
fn _218(mut value: wire::admin::RulesReport) { value = wire::admin::RulesReport { ..Default::default() }; }
fn _219(mut value: wire::admin::SettingsChange) { value = wire::admin::SettingsChange { ..Default::default() }; }
fn _220(mut value: wire::admin::ShardDetails) { let wire::admin::ShardDetails { id: _, table: _, start: _, end: _, epoch: _, replicas: _, leader: _, term: _, last_log: _, applied: _, settled: _, load: _, carrier: _ } = value; value = wire::admin::ShardDetails { id: any(), table: any(), start: any(), end: any(), epoch: any(), replicas: any(), leader: any(), term: any(), last_log: any(), applied: any(), settled: any(), load: any(), carrier: any() }; }
fn _221(mut value: wire::admin::ShardLoad) { value = wire::admin::ShardLoad { ..Default::default() }; }
fn _222(mut value: wire::admin::SlowCall) { value = wire::admin::SlowCall { ..Default::default() }; }
fn _223(mut value: wire::admin::SlowCalls) { value = wire::admin::SlowCalls { ..Default::default() }; }
fn _224(mut value: wire::admin::SplitPoint) { match value { wire::admin::SplitPoint::Middle => {} wire::admin::SplitPoint::Key(_) => {} wire::admin::SplitPoint::Slot(_) => {} } value = wire::admin::SplitPoint::Key(any()); value = wire::admin::SplitPoint::Slot(any()); }
fn _225(mut value: wire::admin::SplitReport) { let wire::admin::SplitReport { left: _, right: _ } = value; value = wire::admin::SplitReport { left: any(), right: any() }; }
fn _226(mut value: wire::admin::TableChange) { value = wire::admin::TableChange { ..Default::default() }; }
fn _227(mut value: wire::admin::TableDetails) { let wire::admin::TableDetails { table: _, shards: _ } = value; value = wire::admin::TableDetails { table: any(), shards: any() }; }
fn _228(mut value: wire::admin::TableLoad) { value = wire::admin::TableLoad { ..Default::default() }; }
fn _229(mut value: wire::admin::TableLoads) { value = wire::admin::TableLoads { ..Default::default() }; }
fn _230(mut value: wire::admin::Topology) { let wire::admin::Topology { cluster: _, revision: _, nodes: _, tables: _, level: _ } = value; value = wire::admin::Topology { cluster: any(), revision: any(), nodes: any(), tables: any(), level: any() }; }
fn _231(mut value: wire::admin::ViewDetails) { let wire::admin::ViewDetails { table: _, definition: _, sources: _, state: _, lags: _, documents: _ } = value; value = wire::admin::ViewDetails { table: any(), definition: any(), sources: any(), state: any(), lags: any(), documents: any() }; }
fn _232(mut value: wire::admin::ViewDocuments) { value = wire::admin::ViewDocuments { ..Default::default() }; }
fn _233(mut value: wire::admin::ViewLag) { let wire::admin::ViewLag { table: _, building: _, stopped_at: _ } = value; value = wire::admin::ViewLag { table: any(), building: any(), stopped_at: any() }; }
fn _234(mut value: wire::admin::ViewState) { match value { wire::admin::ViewState::Building => {} wire::admin::ViewState::Ready => {} wire::admin::ViewState::Rebuilding => {} wire::admin::ViewState::Paused => {} } }
fn _235(mut value: wire::admin::ViewVerification) { value = wire::admin::ViewVerification { ..Default::default() }; }
}
