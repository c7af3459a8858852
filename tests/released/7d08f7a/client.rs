//! A program written against this release: it uses every public item of the light client with its types. It is compiled and
//! never run. `tests/released/program` wrote it.
#![allow(deprecated, irrefutable_let_patterns, unused, clippy::all, clippy::pedantic)]
use trivet::wire::{admin, proto};
use trivet::{access, catalog, client, keyspace, limits, orders, queue, runtime, types, wire};

use crate::any;

async fn trivet_access() {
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
    has!(client::Admin: Clone + Send + Sync);
    let _: types::Result<wire::access::WhoAmIResponse> = client::Admin::who_am_i(any::<&client::Admin>()).await;
    let _: types::Result<wire::access::AccessList> = client::Admin::access(any::<&client::Admin>()).await;
    let _: types::Result<Option<wire::access::IssuedToken>> = client::Admin::change_access(any::<&client::Admin>(), any::<wire::access::AccessChange>()).await;
    let _: types::Result<wire::access::CallersResponse> = client::Admin::callers(any::<&client::Admin>()).await;
    let _: types::Result<()> = client::Admin::logout(any::<&client::Admin>()).await;
    let _: client::Admin = client::Admin::within(any::<&client::Admin>(), any::<std::time::Duration>());
    let _: types::Result<admin::Topology> = client::Admin::topology(any::<&client::Admin>()).await;
    let _: types::Result<admin::ClusterStatus> = client::Admin::status(any::<&client::Admin>()).await;
    let _: types::Result<admin::SlowCalls> = client::Admin::slow_calls(any::<&client::Admin>(), any::<std::time::Duration>(), any::<u32>()).await;
    let _: types::Result<admin::TableLoads> = client::Admin::table_loads(any::<&client::Admin>()).await;
    let _: types::Result<Vec<admin::TableDetails>> = client::Admin::tables(any::<&client::Admin>()).await;
    let _: types::Result<admin::TableDetails> = client::Admin::table(any::<&client::Admin>(), any::<&str>()).await;
    let _: types::Result<admin::ShardDetails> = client::Admin::shard(any::<&client::Admin>(), any::<types::ShardId>()).await;
    let _: types::Result<admin::ChecksumReport> = client::Admin::checksum(any::<&client::Admin>(), any::<types::ShardId>()).await;
    let _: types::Result<admin::TableDetails> = client::Admin::create_table(any::<&client::Admin>(), any::<admin::NewTable>()).await;
    let _: types::Result<()> = client::Admin::drop_table(any::<&client::Admin>(), any::<&str>(), any::<bool>()).await;
    let _: types::Result<admin::TableDetails> = client::Admin::alter_table(any::<&client::Admin>(), any::<admin::TableChange>()).await;
    let _: types::Result<admin::TableDetails> = client::Admin::truncate_table(any::<&client::Admin>(), any::<&str>(), any::<bool>()).await;
    let _: types::Result<Vec<admin::ViewDetails>> = client::Admin::views(any::<&client::Admin>()).await;
    let _: types::Result<admin::ViewDetails> = client::Admin::view(any::<&client::Admin>(), any::<&str>()).await;
    let _: types::Result<admin::ViewDetails> = client::Admin::create_view(any::<&client::Admin>(), any::<admin::NewView>()).await;
    let _: types::Result<admin::ViewDetails> = client::Admin::pause_view(any::<&client::Admin>(), any::<&str>(), any::<bool>()).await;
    let _: types::Result<admin::ViewVerification> = client::Admin::verify_view(any::<&client::Admin>(), any::<&str>(), any::<Option<types::ShardId>>(), any::<bool>()).await;
    let _: types::Result<()> = client::Admin::transfer_leader(any::<&client::Admin>(), any::<types::ShardId>(), any::<types::NodeId>()).await;
    let _: types::Result<admin::SplitReport> = client::Admin::split_shard(any::<&client::Admin>(), any::<types::ShardId>(), any::<admin::SplitPoint>(), any::<bool>()).await;
    let _: types::Result<admin::ShardDetails> = client::Admin::merge_shards(any::<&client::Admin>(), any::<types::ShardId>(), any::<types::ShardId>(), any::<bool>()).await;
    let _: types::Result<admin::ShardDetails> = client::Admin::move_shard(any::<&client::Admin>(), any::<types::ShardId>(), any::<types::NodeId>(), any::<types::NodeId>(), any::<bool>()).await;
    let _: types::Result<admin::BalanceReport> = client::Admin::balance(any::<&client::Admin>()).await;
    let _: types::Result<()> = client::Admin::set_balancing(any::<&client::Admin>(), any::<bool>()).await;
    let _: types::Result<admin::BalanceReport> = client::Admin::set_standing(any::<&client::Admin>(), any::<types::NodeId>(), any::<&str>(), any::<bool>()).await;
    let _: types::Result<()> = client::Admin::decommission(any::<&client::Admin>(), any::<types::NodeId>(), any::<bool>()).await;
    let _: types::Result<admin::LevelReport> = client::Admin::upgrade(any::<&client::Admin>(), any::<bool>()).await;
    let _: types::Result<()> = client::Admin::hold_history(any::<&client::Admin>(), any::<admin::HistoryHold>()).await;
    let _: types::Result<admin::RulesReport> = client::Admin::apply_rules(any::<&client::Admin>(), any::<admin::RulesChange>()).await;
    let _: types::Result<types::RuleSet> = client::Admin::rules(any::<&client::Admin>()).await;
    has!(client::Caller: Clone + std::fmt::Debug + Copy + Send + Sync);
    fields!(client::Caller { rank: types::Rank, ruled: Option<types::Rank>, user: Option<&str>, trace: Option<&types::TraceParent> });
    has!(client::Changes: Clone + Send + Sync);
    let _: client::Changes = client::Changes::resume(any::<client::Changes>(), any::<bytes::Bytes>());
    let _: client::Changes = client::Changes::after(any::<client::Changes>(), any::<types::Timestamp>());
    let _: client::Changes = client::Changes::with_previous(any::<client::Changes>());
    let _: client::Changes = client::Changes::only(any::<client::Changes>(), any::<types::ChangeKind>());
    let _: client::Changes = client::Changes::page(any::<client::Changes>(), any::<usize>());
    let _: client::Changes = client::Changes::every(any::<client::Changes>(), any::<std::time::Duration>());
    let _: client::Followed = client::Changes::follow(any::<client::Changes>());
    has!(client::Client: Clone + Send + Sync);
    let _: types::Result<types::Timestamp> = client::Client::snapshot(any::<&client::Client>(), any::<&[&str]>()).await;
    let _: types::Result<client::Client> = client::Client::connect(any::<&[String]>(), any::<client::Options>()).await;
    let _: types::Result<client::Client> = client::Client::connect_with(any::<&[String]>(), any::<client::Options>(), any::<runtime::Clock>()).await;
    let _: types::Result<client::Client> = client::Client::connect_within(any::<&[String]>(), any::<client::Options>(), any::<runtime::Clock>(), any::<std::time::Duration>()).await;
    let _: client::Table = client::Client::table(any::<&client::Client>(), any::<std::sync::Arc<str>>());
    let _: client::Client = client::Client::class(any::<&client::Client>(), any::<types::Class>());
    let _: client::Client = client::Client::on_behalf_of(any::<&client::Client>(), any::<std::sync::Arc<str>>());
    let _: client::Client = client::Client::traced(any::<&client::Client>(), any::<types::TraceParent>());
    let _: bool = client::Client::is_on(any::<&client::Client>(), any::<&str>());
    let _: Option<bool> = client::Client::switch(any::<&client::Client>(), any::<&str>());
    let _: client::Session = client::Client::session(any::<&client::Client>());
    let _: client::Admin = client::Client::admin(any::<&client::Client>());
    let _: types::ClusterId = client::Client::cluster(any::<&client::Client>());
    let _: Option<(types::ShardId, types::Epoch, Option<types::NodeId>, )> = client::Client::locate(any::<&client::Client>(), any::<&str>(), any::<&[u8]>());
    let _: types::Result<queue::Queue> = client::Client::queue(any::<&client::Client>(), any::<&str>());
    let _: queue::Leases = client::Client::leases(any::<&client::Client>());
    has!(client::Connection: Clone + Send + Sync);
    let _: types::Result<wire::access::WhoAmIResponse> = client::Connection::who_am_i(any::<&client::Connection>(), any::<tokio::time::Instant>()).await;
    let _: types::Result<wire::access::AccessList> = client::Connection::list_access(any::<&client::Connection>(), any::<tokio::time::Instant>()).await;
    let _: types::Result<wire::access::IssuedToken> = client::Connection::change_access(any::<&client::Connection>(), any::<wire::access::AccessChange>(), any::<tokio::time::Instant>()).await;
    let _: types::Result<wire::access::CallersResponse> = client::Connection::callers(any::<&client::Connection>(), any::<tokio::time::Instant>()).await;
    let _: types::Result<()> = client::Connection::logout(any::<&client::Connection>(), any::<tokio::time::Instant>()).await;
    let _: types::Result<types::Response> = client::Connection::call_unary(any::<&client::Connection>(), any::<&str>(), any::<&types::Request>(), any::<tokio::time::Instant>()).await;
    let _: types::Result<admin::Topology> = client::Connection::topology(any::<&client::Connection>(), any::<tokio::time::Instant>()).await;
    let _: types::Result<admin::ClusterStatus> = client::Connection::status(any::<&client::Connection>(), any::<tokio::time::Instant>()).await;
    let _: types::Result<admin::SlowCalls> = client::Connection::slow_calls(any::<&client::Connection>(), any::<std::time::Duration>(), any::<u32>(), any::<tokio::time::Instant>()).await;
    let _: types::Result<admin::TableLoads> = client::Connection::table_loads(any::<&client::Connection>(), any::<tokio::time::Instant>()).await;
    let _: types::Result<admin::ShardDetails> = client::Connection::describe_shard(any::<&client::Connection>(), any::<types::ShardId>(), any::<tokio::time::Instant>()).await;
    let _: types::Result<admin::ChecksumReport> = client::Connection::checksum(any::<&client::Connection>(), any::<types::ShardId>(), any::<tokio::time::Instant>()).await;
    let _: types::Result<admin::SplitReport> = client::Connection::split_shard(any::<&client::Connection>(), any::<types::ShardId>(), any::<admin::SplitPoint>(), any::<bool>(), any::<tokio::time::Instant>()).await;
    let _: types::Result<admin::ShardDetails> = client::Connection::merge_shards(any::<&client::Connection>(), any::<types::ShardId>(), any::<types::ShardId>(), any::<bool>(), any::<tokio::time::Instant>()).await;
    let _: types::Result<admin::ShardDetails> = client::Connection::move_shard(any::<&client::Connection>(), any::<types::ShardId>(), any::<types::NodeId>(), any::<types::NodeId>(), any::<bool>(), any::<tokio::time::Instant>()).await;
    let _: types::Result<admin::BalanceReport> = client::Connection::balance(any::<&client::Connection>(), any::<tokio::time::Instant>()).await;
    let _: types::Result<()> = client::Connection::set_balancing(any::<&client::Connection>(), any::<bool>(), any::<tokio::time::Instant>()).await;
    let _: types::Result<admin::BalanceReport> = client::Connection::set_standing(any::<&client::Connection>(), any::<types::NodeId>(), any::<&str>(), any::<bool>(), any::<tokio::time::Instant>()).await;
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
    let _: types::Result<Vec<admin::ViewDetails>> = client::Connection::list_views(any::<&client::Connection>(), any::<tokio::time::Instant>()).await;
    let _: types::Result<admin::ViewDetails> = client::Connection::pause_view(any::<&client::Connection>(), any::<&str>(), any::<bool>(), any::<tokio::time::Instant>()).await;
    let _: types::Result<admin::ViewVerification> = client::Connection::verify_view(any::<&client::Connection>(), any::<&str>(), any::<Option<types::ShardId>>(), any::<bool>(), any::<tokio::time::Instant>()).await;
    let _: client::Connection = client::Connection::new(any::<std::sync::Arc<str>>(), any::<runtime::Clock>());
    let _: &str = client::Connection::address(any::<&client::Connection>());
    let _: bool = client::Connection::is_healthy(any::<&client::Connection>());
    let _: types::Result<types::Response> = client::Connection::call(any::<&client::Connection>(), any::<types::TableRef>(), any::<&types::Request>(), any::<tokio::time::Instant>(), any::<bool>()).await;
    let _: types::Result<types::Response> = client::Connection::call_for(any::<&client::Connection>(), any::<types::TableRef>(), any::<&types::Request>(), any::<tokio::time::Instant>(), any::<bool>(), any::<client::Caller>()).await;
    has!(client::Followed: Send);
    let _: types::Result<types::Answer<types::ChangesPage>> = client::Followed::next_page(any::<&mut client::Followed>()).await;
    let _ = client::Followed::each(any::<client::Followed>());
    has!(client::Options: Clone + Eq + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(client::Options { deadline: std::time::Duration, admin_deadline: std::time::Duration, pipelined: bool, read_from: client::ReadFrom, zone: Option<String>, near_cache_bytes: usize, share_reads: bool, tls: Option<wire::Tls>, token: Option<wire::AccessToken> });
    let _ = client::Options { deadline: any(), admin_deadline: any(), pipelined: any(), read_from: any(), zone: any(), near_cache_bytes: any(), share_reads: any(), tls: any(), token: any(), ..Default::default() };
    has!(client::ReadFrom: Clone + Eq + PartialEq + Default + std::fmt::Debug + Copy + Send + Sync);
    let _ = client::ReadFrom::Leader;
    let _ = client::ReadFrom::Nearest;
    let _ = client::ReadFrom::LeastLoaded;
    has!(client::Scan: Send + Sync);
    let _: client::Scan = client::Scan::limit(any::<client::Scan>(), any::<u64>());
    let _: client::Scan = client::Scan::reverse(any::<client::Scan>());
    let _: types::Result<Option<types::Answer<types::Page>>> = client::Scan::next_page(any::<&mut client::Scan>()).await;
    let _: Option<&bytes::Bytes> = client::Scan::cursor(any::<&client::Scan>());
    let _ = client::Scan::rows(any::<client::Scan>());
    let _: types::Result<Vec<types::Row>> = client::Scan::collect(any::<client::Scan>()).await;
    has!(client::Session: Clone + Send + Sync);
    let _: client::Table = client::Session::table(any::<&client::Session>(), any::<std::sync::Arc<str>>());
    let _: types::Token = client::Session::token(any::<&client::Session>());
    let _: () = client::Session::catch_up(any::<&client::Session>(), any::<types::Token>());
    has!(client::Table: Clone + Send + Sync);
    let _: client::Table = client::Table::or_older(any::<&client::Table>(), any::<std::time::Duration>());
    let _: client::Table = client::Table::or_value(any::<&client::Table>(), any::<bytes::Bytes>());
    let _: &str = client::Table::name(any::<&client::Table>());
    let _: client::Table = client::Table::within(any::<&client::Table>(), any::<std::time::Duration>());
    let _: client::Table = client::Table::at(any::<&client::Table>(), any::<types::ReadLevel>());
    let _: client::Table = client::Table::read_from(any::<&client::Table>(), any::<client::ReadFrom>());
    let _: client::Table = client::Table::class(any::<&client::Table>(), any::<types::Class>());
    let _: client::Table = client::Table::on_behalf_of(any::<&client::Table>(), any::<std::sync::Arc<str>>());
    let _: client::Table = client::Table::traced(any::<&client::Table>(), any::<types::TraceParent>());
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
    let _: types::Result<wire::access::IssuedToken> = client::login(any::<&[String]>(), any::<wire::Tls>(), any::<wire::access::LoginRequest>(), any::<std::time::Duration>()).await;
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
    let _: bytes::Bytes = keyspace::Layout::cut_before(any::<&keyspace::Layout>(), any::<&[u8]>());
    let _: types::Result<bytes::Bytes> = keyspace::Layout::cut_before_slot(any::<&keyspace::Layout>(), any::<types::Slot>());
    let _: types::Result<bytes::Bytes> = keyspace::Layout::cut_near(any::<&keyspace::Layout>(), any::<&[u8]>(), any::<&[u8]>(), any::<&[u8]>());
    let _: types::Result<()> = keyspace::Layout::check_cut(any::<&keyspace::Layout>(), any::<&[u8]>(), any::<&[u8]>(), any::<&[u8]>());
    let _: keyspace::Layout = keyspace::Layout::of(any::<&types::TableDescriptor>());
    let _: keyspace::Layout = keyspace::Layout::system();
    let _: types::Result<bytes::Bytes> = keyspace::Layout::decode(any::<&keyspace::Layout>(), any::<&[u8]>());
    let _: Option<bytes::Bytes> = keyspace::Layout::some_key(any::<&keyspace::Layout>(), any::<&[u8]>(), any::<&[u8]>());
    let _: (bytes::Bytes, bytes::Bytes, ) = keyspace::Layout::table_range(any::<&keyspace::Layout>());
    let _: types::Result<Vec<(bytes::Bytes, bytes::Bytes, )>> = keyspace::Layout::initial_ranges(any::<&keyspace::Layout>(), any::<u32>(), any::<&[bytes::Bytes]>());
    let _: &[u8] = keyspace::Layout::atom(any::<&keyspace::Layout>(), any::<&[u8]>());
    let _: String = keyspace::Layout::describe(any::<&keyspace::Layout>(), any::<&[u8]>(), any::<&[u8]>());
    let _: types::Result<keyspace::ScanPlan> = keyspace::Layout::scan_range(any::<&keyspace::Layout>(), any::<&types::ScanBounds>());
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
    let _: bool = keyspace::Watermarks::is_empty(any::<&keyspace::Watermarks>());
    let _: Vec<keyspace::Watermark> = keyspace::Watermarks::sections(any::<&keyspace::Watermarks>(), any::<&bytes::Bytes>(), any::<&bytes::Bytes>());
    let _: bool = keyspace::Watermarks::stands(any::<&keyspace::Watermarks>(), any::<(&bytes::Bytes, &bytes::Bytes, )>(), any::<(&bytes::Bytes, &bytes::Bytes, )>(), any::<&types::Position>());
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
    has!(orders::ArchiveWish: Clone + Eq + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(orders::ArchiveWish { older_than: std::time::Duration, dry_run: bool, limit: u32, page_token: Option<bytes::Bytes> });
    let _ = orders::ArchiveWish { older_than: any(), dry_run: any(), limit: any(), page_token: any(), ..Default::default() };
    has!(orders::Archived: Clone + Eq + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(orders::Archived { examined: u64, order_ids: Vec<String>, resumed: u32, changed: u32, unreadable: u32, page_token: Option<bytes::Bytes> });
    has!(orders::Created: Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync);
    fields!(orders::Created { found: orders::Found, duplicate: bool });
    let _: [(orders::Status, orders::Status, orders::Way, ); 11] = orders::EDGES;
    has!(orders::Found: Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync);
    fields!(orders::Found { order: orders::Order, version: types::Timestamp, archived: bool });
    let _: usize = orders::ID_BYTES_MAX;
    let _: usize = orders::ITEMS_MAX;
    has!(orders::Item: serde::Serialize + serde::de::DeserializeOwned + Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync);
    fields!(orders::Item { product_id: String, quantity: u32, price: Option<orders::Amount> });
    let _ = orders::Item { product_id: any(), quantity: any(), price: any() };
    has!(orders::ListWish: Clone + Eq + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(orders::ListWish { user_id: String, statuses: Vec<orders::Status>, page_size: u32, page_token: Option<bytes::Bytes>, level: types::ReadLevel });
    let _ = orders::ListWish { user_id: any(), statuses: any(), page_size: any(), page_token: any(), level: any(), ..Default::default() };
    has!(orders::Listed: Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync);
    fields!(orders::Listed { orders: Vec<orders::ListedOrder>, page_token: Option<bytes::Bytes>, unreadable: u32 });
    has!(orders::ListedOrder: Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync);
    fields!(orders::ListedOrder { order: orders::Order, version: types::Timestamp });
    has!(orders::Move: Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync);
    fields!(orders::Move { to: orders::Status, who: String, note: String, request_id: String });
    let _ = orders::Move { to: any(), who: any(), note: any(), request_id: any() };
    let _: types::Result<()> = orders::Move::check(any::<&orders::Move>());
    let _: bool = orders::Move::made(any::<&orders::Move>(), any::<&orders::Step>());
    has!(orders::Moved: Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync);
    fields!(orders::Moved { found: orders::Found, step: orders::Step, repeated: bool });
    let _: usize = orders::NAME_BYTES_MAX;
    let _: usize = orders::NOTE_BYTES_MAX;
    has!(orders::NewOrder: Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync);
    fields!(orders::NewOrder { request_id: String, submission: orders::Submission });
    let _ = orders::NewOrder { request_id: any(), submission: any() };
    let _: types::Result<()> = orders::NewOrder::check(any::<&orders::NewOrder>(), any::<u64>());
    has!(orders::Order: serde::Serialize + serde::de::DeserializeOwned + Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync);
    fields!(orders::Order { order_id: String, business_key: String, user_id: String, status: orders::Status, amount: orders::Amount, items: Vec<orders::Item>, created_ms: u64, updated_ms: u64, trace: Vec<orders::Step> });
    let _: Option<orders::Status> = orders::Order::refund_origin(any::<&orders::Order>());
    let _: types::Result<orders::Order> = orders::Order::moved(any::<&orders::Order>(), any::<&orders::Move>(), any::<u64>());
    has!(orders::Orders: Clone + Send + Sync);
    let _: types::Result<types::Answer<orders::Archived>> = orders::Orders::archive(any::<&orders::Orders>(), any::<&orders::ArchiveWish>()).await;
    let _: types::Result<types::Answer<orders::Created>> = orders::Orders::create(any::<&orders::Orders>(), any::<&orders::NewOrder>()).await;
    let _: types::Result<types::Answer<orders::Found>> = orders::Orders::get(any::<&orders::Orders>(), any::<&str>(), any::<types::ReadLevel>()).await;
    let _: types::Result<types::Answer<orders::Listed>> = orders::Orders::list(any::<&orders::Orders>(), any::<&orders::ListWish>()).await;
    let _: types::Result<types::Answer<orders::UserStats>> = orders::Orders::user_stats(any::<&orders::Orders>(), any::<&str>(), any::<types::ReadLevel>()).await;
    let _: types::Result<types::Answer<orders::Product>> = orders::Orders::product(any::<&orders::Orders>(), any::<&str>(), any::<types::ReadLevel>()).await;
    let _: types::Result<types::Answer<orders::Moved>> = orders::Orders::transition(any::<&orders::Orders>(), any::<&orders::TransitionWish>()).await;
    let _: orders::Orders = orders::Orders::new(any::<client::Client>());
    let _: orders::Orders = orders::Orders::with_clock(any::<client::Client>(), any::<runtime::Clock>());
    let _: orders::Orders = orders::Orders::within(any::<&orders::Orders>(), any::<std::time::Duration>());
    let _: orders::Orders = orders::Orders::called_by(any::<&orders::Orders>(), any::<Option<types::Class>>(), any::<Option<&str>>());
    let _: u32 = orders::PAGE_SIZE_DEFAULT;
    let _: u32 = orders::PAGE_SIZE_MAX;
    has!(orders::Product: Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync);
    fields!(orders::Product { product_id: String, base: Option<String>, spec: Option<String>, price: Option<String>, version: types::Timestamp });
    let _: u32 = orders::QUANTITY_MAX;
    let _: usize = orders::REFUNDS_MAX;
    has!(orders::ReadWish: Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync);
    fields!(orders::ReadWish { id: String, level: types::ReadLevel });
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
    has!(orders::Submission: serde::Serialize + serde::de::DeserializeOwned + Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync);
    fields!(orders::Submission { business_key: String, user_id: String, amount: orders::Amount, items: Vec<orders::Item>, created_ms: Option<u64> });
    let _ = orders::Submission { business_key: any(), user_id: any(), amount: any(), items: any(), created_ms: any() };
    has!(orders::TransitionWish: Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync);
    fields!(orders::TransitionWish { order_id: String, step: orders::Move, if_version: Option<types::Timestamp> });
    let _ = orders::TransitionWish { order_id: any(), step: any(), if_version: any() };
    has!(orders::UserStats: Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync);
    fields!(orders::UserStats { user_id: String, orders: u64, spent: String, first_ms: Option<u64>, last_ms: Option<u64>, version: Option<types::Timestamp> });
    has!(orders::Way: Clone + Eq + PartialEq + std::fmt::Debug + Copy + Send + Sync);
    let _ = matches!(any::<orders::Way>(), orders::Way::Forward);
    let _ = matches!(any::<orders::Way>(), orders::Way::Reverse);
    let _ = matches!(any::<orders::Way>(), orders::Way::Back);
    let _ = orders::allowed(any::<orders::Status>(), any::<Option<orders::Status>>());
}

async fn trivet_orders_schema() {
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
    has!(orders::schema::SetUp: Clone + Eq + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(orders::schema::SetUp { shards: u32, dry_run: bool });
    let _ = orders::schema::SetUp { shards: any(), dry_run: any(), ..Default::default() };
    let _: [&str; 6] = orders::schema::TABLES;
    let _: &str = orders::schema::USER_STATS;
    let _: [(&str, &str, ); 3] = orders::schema::VIEWS;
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
    let _: usize = queue::DEAD_PAGE_MAX;
    let _: std::time::Duration = queue::DELAY_MAX;
    let _: std::time::Duration = queue::DONE_KEPT;
    has!(queue::DeadLetters: Clone + Eq + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(queue::DeadLetters { jobs: Vec<queue::Job>, next: Option<String> });
    has!(queue::Job: Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync);
    fields!(queue::Job { key: String, body: bytes::Bytes, state: queue::State, due_ms: u64, attempts: u32, attempts_max: u32, error: String, token: u64 });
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
    has!(queue::Queue: Clone + Send + Sync);
    let _: queue::Queue = queue::Queue::within(any::<&queue::Queue>(), any::<std::time::Duration>());
    let _: queue::Queue = queue::Queue::called_by(any::<&queue::Queue>(), any::<Option<types::Class>>(), any::<Option<&str>>());
    let _: types::Result<queue::Counts> = queue::Queue::count(any::<&queue::Queue>(), any::<Option<u64>>()).await;
    let _: types::Result<bool> = queue::Queue::is_empty(any::<&queue::Queue>()).await;
    let _: types::Result<queue::DeadLetters> = queue::Queue::dead(any::<&queue::Queue>(), any::<Option<&str>>(), any::<usize>()).await;
    let _: types::Result<bool> = queue::Queue::put(any::<&queue::Queue>(), any::<queue::NewJob>()).await;
    let _: types::Result<queue::Job> = queue::Queue::get(any::<&queue::Queue>(), any::<&str>()).await;
    let _: types::Result<queue::Job> = queue::Queue::ack(any::<&queue::Queue>(), any::<&queue::Receipt>()).await;
    let _: types::Result<queue::Job> = queue::Queue::fail(any::<&queue::Queue>(), any::<&queue::Receipt>(), any::<&str>(), any::<Option<std::time::Duration>>()).await;
    let _: types::Result<queue::Job> = queue::Queue::renew(any::<&queue::Queue>(), any::<&queue::Receipt>(), any::<std::time::Duration>()).await;
    let _: types::Result<queue::Job> = queue::Queue::cancel(any::<&queue::Queue>(), any::<&str>()).await;
    let _: types::Result<queue::Job> = queue::Queue::revive(any::<&queue::Queue>(), any::<&str>()).await;
    let _: types::Result<Vec<queue::Job>> = queue::Queue::take(any::<&queue::Queue>(), any::<&queue::Take>()).await;
    has!(queue::Receipt: Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync);
    let _: queue::Receipt = queue::Receipt::new(any::<String>(), any::<u64>());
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
    let _: Option<&str> = queue::queue_of_table(any::<&str>());
    let _: String = queue::table_of_queue(any::<&str>());
}

async fn trivet_runtime() {
    has!(runtime::Clock: Clone + Default + std::fmt::Debug + Send + Sync);
    let _: runtime::Clock = runtime::Clock::system();
    let _: (runtime::Clock, std::sync::Arc<runtime::ManualClock>, ) = runtime::Clock::manual(any::<u64>());
    let _: runtime::Clock = runtime::Clock::steady();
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
    has!(runtime::ManualClock: Default + std::fmt::Debug + Send + Sync);
    let _: () = runtime::ManualClock::set_wall_ms(any::<&runtime::ManualClock>(), any::<u64>());
    has!(runtime::Stopwatch: std::fmt::Debug + Send + Sync);
    let _: runtime::Stopwatch = runtime::Stopwatch::since(any::<tokio::time::Instant>());
    let _: () = runtime::Stopwatch::note_place(any::<types::TableId>(), any::<types::ShardId>());
    let _: Option<types::TraceParent> = runtime::Stopwatch::current_trace();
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
    fields!(types::Answer::<u64> { header: types::Header, body: u64 });
    has!(types::Attempts: Clone + Default + std::fmt::Debug + Copy + Send + Sync);
    let _: () = types::Attempts::note(any::<&mut types::Attempts>(), any::<&types::Error>());
    let _: bool = types::Attempts::may_have_taken_effect(any::<types::Attempts>());
    let _: types::Error = types::Attempts::last_word(any::<types::Attempts>(), any::<types::Error>());
    has!(types::BoundedIncrement: Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync);
    fields!(types::BoundedIncrement { key: bytes::Bytes, delta: i64, min: i64 });
    let _: types::Write = types::BoundedIncrement::write(any::<&types::BoundedIncrement>(), any::<Option<types::RequestId>>());
    let _: Option<types::Outcome> = types::BoundedIncrement::refused(any::<&types::BoundedIncrement>(), any::<Option<types::Versioned>>(), any::<types::Timestamp>());
    has!(types::Change: Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync);
    fields!(types::Change { key: bytes::Bytes, timestamp: types::Timestamp, value: Option<bytes::Bytes>, expires_ms: Option<u64>, previous: Option<types::Versioned> });
    has!(types::ChangeKind: Clone + Eq + PartialEq + std::fmt::Debug + Copy + Send + Sync);
    let _ = types::ChangeKind::Put;
    let _ = types::ChangeKind::Delete;
    has!(types::ChangesPage: Clone + Eq + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(types::ChangesPage { changes: Vec<types::Change>, cursor: bytes::Bytes });
    has!(types::ChangesRequest: Clone + Eq + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(types::ChangesRequest { bounds: types::ScanBounds, cursor: Option<bytes::Bytes>, after: Option<types::Timestamp>, with_previous: bool, only: Option<types::ChangeKind>, changes_max: usize, wait: std::time::Duration });
    has!(types::Class: serde::Serialize + serde::de::DeserializeOwned + Clone + Eq + Ord + PartialEq + PartialOrd + std::fmt::Debug + std::hash::Hash + Copy + Send + Sync + std::str::FromStr);
    let _ = types::Class::Bulk;
    let _ = types::Class::Normal;
    let _ = types::Class::Critical;
    let _: [types::Class; 3] = types::Class::ALL;
    let _: &str = types::Class::as_str(any::<types::Class>());
    let _: types::Class = types::Class::of(any::<&types::Request>());
    has!(types::ClusterId: serde::Serialize + serde::de::DeserializeOwned + Clone + Eq + Ord + PartialEq + PartialOrd + Default + std::fmt::Debug + std::fmt::Display + std::hash::Hash + Copy + Send + Sync);
    fields!(types::ClusterId { 0: u64 });
    has!(types::Condition: Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync);
    fields!(types::Condition { key: bytes::Bytes, test: types::Test });
    let _ = types::Condition { key: any(), test: any() };
    has!(types::Edition: serde::Serialize + serde::de::DeserializeOwned + Clone + Eq + Ord + PartialEq + PartialOrd + From<u32> + Default + std::fmt::Debug + Copy + Send + Sync);
    let _ = matches!(any::<types::Edition>(), types::Edition::First);
    let _ = matches!(any::<types::Edition>(), types::Edition::Second);
    let _: types::Edition = types::Edition::NEWEST;
    let _: types::Edition = types::Edition::of_version(any::<&str>());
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
    has!(types::ExchangeIntent: serde::Serialize + serde::de::DeserializeOwned + Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync);
    fields!(types::ExchangeIntent { sealed: types::Epoch, joining: Vec<types::ShardId>, leaving: Vec<(types::ShardId, Vec<types::ReplicaDescriptor>, )> });
    has!(types::Facts: Clone + std::fmt::Debug + Copy + Send + Sync);
    fields!(types::Facts { table: &str, verb: types::Verb, user: Option<&str>, class: types::Class, address: Option<std::net::IpAddr> });
    has!(types::Header: Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync);
    fields!(types::Header { cluster: types::ClusterId, node: types::NodeId, shard: types::ShardId, epoch: types::Epoch, role: types::Role, as_of: types::Timestamp, age: Option<std::time::Duration>, degraded: bool });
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
    has!(types::Level: serde::Serialize + serde::de::DeserializeOwned + Clone + Eq + Ord + PartialEq + PartialOrd + Default + std::fmt::Debug + std::fmt::Display + Copy + Send + Sync);
    fields!(types::Level { 0: u32 });
    let _: types::Level = types::Level::FIRST;
    let _: types::Level = types::Level::HISTORY_HOLDS;
    let _: types::Level = types::Level::ACCESS;
    let _: types::Level = types::Level::CARRIERS;
    let _: types::Level = types::Level::NEWEST;
    let _: types::Level = types::Level::of_version(any::<&str>());
    let _: Option<&str> = types::Level::enables(any::<types::Level>());
    let _: Option<&str> = types::Level::since(any::<types::Level>());
    has!(types::Limits: serde::Serialize + serde::de::DeserializeOwned + Clone + Eq + PartialEq + Default + std::fmt::Debug + Copy + Send + Sync);
    fields!(types::Limits { key_bytes_max: usize, value_bytes_max: usize, batch_operations_max: usize, batch_bytes_max: usize, page_rows_max: usize, page_bytes_max: usize, batch_get_keys_max: usize });
    has!(types::Matches: serde::Serialize + serde::de::DeserializeOwned + Clone + Eq + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(types::Matches { table: Vec<String>, verb: Vec<types::Verb>, user: Vec<String>, class: Vec<types::Class>, address: Vec<std::net::IpAddr> });
    let _: bool = types::Matches::is_empty(any::<&types::Matches>());
    has!(types::MergeIntent: serde::Serialize + serde::de::DeserializeOwned + Clone + Eq + PartialEq + std::fmt::Debug + Copy + Send + Sync);
    fields!(types::MergeIntent { right: types::ShardId, sealed: types::Epoch });
    has!(types::NodeId: serde::Serialize + serde::de::DeserializeOwned + Clone + Eq + Ord + PartialEq + PartialOrd + Default + std::fmt::Debug + std::fmt::Display + std::hash::Hash + Copy + Send + Sync);
    fields!(types::NodeId { 0: u64 });
    let _ = types::NodeId(any());
    has!(types::Observed: Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync);
    fields!(types::Observed { condition: u32, current: Option<types::Versioned> });
    has!(types::Operation: Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync);
    fields!(types::Operation { key: bytes::Bytes, action: types::Action });
    let _ = types::Operation { key: any(), action: any() };
    has!(types::Outcome: Clone + Eq + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(types::Outcome { applied: bool, timestamp: types::Timestamp, integers: Vec<Option<i64>>, observed: Option<types::Observed> });
    let _: Option<types::Outcomes> = None;
    has!(types::Page: Clone + Eq + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(types::Page { rows: Vec<types::Row>, count: u64, cursor: Option<bytes::Bytes> });
    has!(types::Partitioning: serde::Serialize + serde::de::DeserializeOwned + Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync);
    let _ = types::Partitioning::Hash;
    let _ = types::Partitioning::Range { group_delimiter: any() };
    if let types::Partitioning::Range { group_delimiter, .. } = any::<types::Partitioning>() { let _: Option<String> = group_delimiter; }
    has!(types::Period: Clone + Eq + PartialEq + std::fmt::Debug + Copy + Send + Sync);
    let _ = matches!(any::<types::Period>(), types::Period::Second);
    let _ = matches!(any::<types::Period>(), types::Period::Minute);
    let _ = matches!(any::<types::Period>(), types::Period::Hour);
    let _: std::time::Duration = types::Period::length(any::<types::Period>());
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
    let _ = matches!(any::<types::ProblemCode>(), types::ProblemCode::CertificateExpires);
    let _ = matches!(any::<types::ProblemCode>(), types::ProblemCode::NoTls);
    let _ = matches!(any::<types::ProblemCode>(), types::ProblemCode::AuthNotEnforced);
    let _: &[types::ProblemCode] = types::ProblemCode::ALL;
    let _: &str = types::ProblemCode::as_str(any::<types::ProblemCode>());
    let _: types::Severity = types::ProblemCode::severity(any::<types::ProblemCode>());
    let _: &str = types::ProblemCode::meaning(any::<types::ProblemCode>());
    let _: &str = types::ProblemCode::remedy(any::<types::ProblemCode>());
    let _: Option<types::ProblemCode> = types::ProblemCode::named(any::<&str>());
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
    let _ = matches!(any::<types::Reason>(), types::Reason::WrongCluster);
    let _ = matches!(any::<types::Reason>(), types::Reason::NodeIdTaken);
    let _ = matches!(any::<types::Reason>(), types::Reason::UnknownNode);
    let _ = matches!(any::<types::Reason>(), types::Reason::UnknownShard);
    let _ = matches!(any::<types::Reason>(), types::Reason::NotEnoughNodes);
    let _ = matches!(any::<types::Reason>(), types::Reason::Conflict);
    let _ = matches!(any::<types::Reason>(), types::Reason::RefusedByRule);
    let _ = matches!(any::<types::Reason>(), types::Reason::Unauthenticated);
    let _ = matches!(any::<types::Reason>(), types::Reason::PermissionDenied);
    let _ = matches!(any::<types::Reason>(), types::Reason::UnknownDocument);
    let _ = matches!(any::<types::Reason>(), types::Reason::PreconditionFailed);
    let _ = matches!(any::<types::Reason>(), types::Reason::KeyTaken);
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
    let _: Option<types::ReadLevel> = types::Request::level(any::<&types::Request>());
    let _: Option<types::Request> = types::Request::older(any::<&types::Request>(), any::<std::time::Duration>());
    has!(types::RequestId: Clone + Eq + Ord + PartialEq + PartialOrd + std::fmt::Debug + std::hash::Hash + Copy + Send + Sync);
    fields!(types::RequestId { client: u64, sequence: u64, issued_ms: u64 });
    let _ = types::RequestId { client: any(), sequence: any(), issued_ms: any() };
    has!(types::Response: Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync);
    if let types::Response::Values(_0) = any::<types::Response>() { let _: Vec<types::Answer<Option<types::Versioned>>> = _0; }
    if let types::Response::Written(_0) = any::<types::Response>() { let _: types::Answer<types::Outcome> = _0; }
    if let types::Response::Page(_0) = any::<types::Response>() { let _: types::Answer<types::Page> = _0; }
    if let types::Response::Changes(_0) = any::<types::Response>() { let _: types::Answer<types::ChangesPage> = _0; }
    let _: types::Response = types::Response::degraded(any::<types::Response>(), any::<types::ReadLevel>());
    let _: Option<types::Result<()>> = None;
    has!(types::Role: Clone + Eq + PartialEq + std::fmt::Debug + Copy + Send + Sync);
    let _ = matches!(any::<types::Role>(), types::Role::Leader);
    let _ = matches!(any::<types::Role>(), types::Role::Follower);
    let _ = matches!(any::<types::Role>(), types::Role::Learner);
    has!(types::Row: Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync);
    fields!(types::Row { key: bytes::Bytes, timestamp: types::Timestamp, value: Option<bytes::Bytes>, expires_ms: Option<u64> });
    has!(types::Rule: serde::Serialize + serde::de::DeserializeOwned + Clone + Eq + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(types::Rule { matches: types::Matches, except: types::Matches, on: bool, share_per_mille: u16, refuse: bool, limit: Option<types::RateLimit>, wait_ms: u32, class: Option<types::Class>, fallback: bool, observe: bool, off_until_ms: Option<u64>, until_ms: Option<u64> });
    let _: bool = types::Rule::concerns(any::<&types::Rule>(), any::<&str>(), any::<&types::Facts>(), any::<u64>());
    let _: bool = types::Rule::is_on_for(any::<&types::Rule>(), any::<&str>(), any::<Option<&str>>(), any::<u64>());
    let _: bool = types::Rule::is_on(any::<&types::Rule>(), any::<u64>());
    let _: bool = types::Rule::has_ended(any::<&types::Rule>(), any::<u64>());
    let _: bool = types::Rule::has_effect(any::<&types::Rule>());
    let _: types::Result<()> = types::Rule::check(any::<&types::Rule>(), any::<&str>());
    has!(types::RuleSet: Clone + Eq + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(types::RuleSet { revision: u64, rules: std::collections::BTreeMap<String, types::Rule> });
    let _: u32 = types::SHARDS_MAX;
    has!(types::ScanBounds: Clone + Eq + PartialEq + Default + std::fmt::Debug + Send + Sync);
    let _ = types::ScanBounds::All;
    let _ = types::ScanBounds::Tag(any());
    if let types::ScanBounds::Tag(_0) = any::<types::ScanBounds>() { let _: bytes::Bytes = _0; }
    let _ = types::ScanBounds::Prefix(any());
    if let types::ScanBounds::Prefix(_0) = any::<types::ScanBounds>() { let _: bytes::Bytes = _0; }
    let _ = types::ScanBounds::Range(any(), any());
    if let types::ScanBounds::Range(_0, _1) = any::<types::ScanBounds>() { let _: Option<bytes::Bytes> = _0; let _: Option<bytes::Bytes> = _1; }
    has!(types::ScanRequest: Clone + Eq + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(types::ScanRequest { bounds: types::ScanBounds, reverse: bool, rows_max: usize, cursor: Option<bytes::Bytes>, count_only: bool, level: types::ReadLevel, any_replica: bool });
    let _ = types::ScanRequest { bounds: any(), reverse: any(), rows_max: any(), cursor: any(), count_only: any(), level: any(), any_replica: any(), ..Default::default() };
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
    has!(types::ShardId: serde::Serialize + serde::de::DeserializeOwned + Clone + Eq + Ord + PartialEq + PartialOrd + Default + std::fmt::Debug + std::fmt::Display + std::hash::Hash + Copy + Send + Sync);
    fields!(types::ShardId { 0: u64 });
    let _ = types::ShardId(any());
    let _: types::ShardId = types::ShardId::SYSTEM;
    has!(types::Sharing: Clone + Eq + PartialEq + std::fmt::Debug + Copy + Send + Sync);
    let _ = matches!(any::<types::Sharing>(), types::Sharing::User);
    let _ = matches!(any::<types::Sharing>(), types::Sharing::Address);
    let _ = matches!(any::<types::Sharing>(), types::Sharing::All);
    has!(types::Slot: serde::Serialize + serde::de::DeserializeOwned + Clone + Eq + Ord + PartialEq + PartialOrd + Default + std::fmt::Debug + std::fmt::Display + std::hash::Hash + Copy + Send + Sync);
    fields!(types::Slot { 0: u16 });
    let _ = types::Slot(any());
    has!(types::SplitIntent: serde::Serialize + serde::de::DeserializeOwned + Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync);
    fields!(types::SplitIntent { at: Vec<u8>, child: types::ShardId, replicas: Vec<types::ReplicaDescriptor>, unasked: bool });
    has!(types::Step: Clone + Eq + PartialEq + std::fmt::Debug + std::hash::Hash + Send + Sync);
    fields!(types::Step { upto: types::Timestamp, before: bytes::Bytes, whole: bool });
    let _: usize = types::TABLE_NAME_BYTES_MAX;
    has!(types::TableDescriptor: serde::Serialize + serde::de::DeserializeOwned + Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync);
    fields!(types::TableDescriptor { id: types::TableId, name: String, partitioning: types::Partitioning, replication: u32, desired_replication: Option<u32>, read_replicas: u32, read_replica_zone: Option<String>, history_ms: u64, state: types::TableState, view: Option<types::ViewDescriptor> });
    let _: u32 = types::TableDescriptor::desired_voters(any::<&types::TableDescriptor>());
    has!(types::TableId: serde::Serialize + serde::de::DeserializeOwned + Clone + Eq + Ord + PartialEq + PartialOrd + Default + std::fmt::Debug + std::fmt::Display + std::hash::Hash + Copy + Send + Sync);
    fields!(types::TableId { 0: u32 });
    let _: types::TableId = types::TableId::SYSTEM;
    let _: u32 = types::TableId::RESERVED;
    let _: types::TableId = types::TableId::CARRIERS;
    has!(types::TableRef: Clone + Eq + PartialEq + From<&'static str> + std::fmt::Debug + Copy + Send + Sync);
    fields!(types::TableRef { name: &str, id: Option<types::TableId> });
    has!(types::TableState: serde::Serialize + serde::de::DeserializeOwned + Clone + Eq + PartialEq + std::fmt::Debug + Copy + Send + Sync);
    let _ = matches!(any::<types::TableState>(), types::TableState::Ready);
    let _ = matches!(any::<types::TableState>(), types::TableState::Dropping);
    has!(types::Test: Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync);
    let _ = types::Test::Version(any());
    if let types::Test::Version(_0) = any::<types::Test>() { let _: types::Timestamp = _0; }
    let _ = types::Test::Absent;
    let _ = types::Test::Present;
    let _ = types::Test::Value(any());
    if let types::Test::Value(_0) = any::<types::Test>() { let _: bytes::Bytes = _0; }
    has!(types::Timestamp: serde::Serialize + serde::de::DeserializeOwned + Clone + Eq + Ord + PartialEq + PartialOrd + Default + std::fmt::Debug + std::fmt::Display + std::hash::Hash + Copy + Send + Sync);
    fields!(types::Timestamp { 0: u64 });
    let _ = types::Timestamp(any());
    let _: types::Timestamp = types::Timestamp::ZERO;
    let _: types::Timestamp = types::Timestamp::MAX;
    let _: types::Timestamp = types::Timestamp::from_millis(any::<u64>());
    let _: u64 = types::Timestamp::millis(any::<types::Timestamp>());
    let _: u16 = types::Timestamp::counter(any::<types::Timestamp>());
    let _: types::Timestamp = types::Timestamp::next(any::<types::Timestamp>());
    let _: types::Timestamp = types::Timestamp::previous(any::<types::Timestamp>());
    has!(types::Token: Clone + Eq + Ord + PartialEq + PartialOrd + std::fmt::Debug + std::hash::Hash + Copy + Send + Sync);
    fields!(types::Token { timestamp: types::Timestamp });
    let _ = types::Token { timestamp: any() };
    has!(types::TraceParent: Clone + Eq + PartialEq + std::fmt::Debug + std::fmt::Display + Copy + Send + Sync + std::str::FromStr);
    fields!(types::TraceParent { trace: [u8; 16], span: [u8; 8], sampled: bool });
    let _ = types::TraceParent { trace: any(), span: any(), sampled: any() };
    let _: &str = types::TraceParent::HEADER;
    let _: Option<types::TraceParent> = types::TraceParent::parse(any::<&str>());
    let _: String = types::TraceParent::trace_id(any::<&types::TraceParent>());
    has!(types::Verb: serde::Serialize + serde::de::DeserializeOwned + Clone + Eq + Ord + PartialEq + PartialOrd + std::fmt::Debug + std::hash::Hash + Copy + Send + Sync);
    let _ = matches!(any::<types::Verb>(), types::Verb::Read);
    let _ = matches!(any::<types::Verb>(), types::Verb::Write);
    let _ = matches!(any::<types::Verb>(), types::Verb::Scan);
    let _ = matches!(any::<types::Verb>(), types::Verb::History);
    let _ = matches!(any::<types::Verb>(), types::Verb::Changes);
    let _: types::Verb = types::Verb::of(any::<&types::Request>());
    has!(types::Versioned: Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync);
    fields!(types::Versioned { timestamp: types::Timestamp, value: bytes::Bytes, expires_ms: Option<u64> });
    has!(types::ViewDescriptor: serde::Serialize + serde::de::DeserializeOwned + Clone + Eq + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(types::ViewDescriptor { definition: String, sources: Vec<types::TableId>, ready: bool, rebuilding: bool, paused: bool, replaces: Option<types::TableId>, edition: types::Edition });
    has!(types::Write: Clone + Eq + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(types::Write { request: Option<types::RequestId>, conditions: Vec<types::Condition>, operations: Vec<types::Operation> });
    let _ = types::Write { request: any(), conditions: any(), operations: any(), ..Default::default() };
    let _: types::Result<()> = types::check_table_name(any::<&str>());
    let _: Result<std::time::Duration, String> = types::parse_duration(any::<&str>());
    let _: Option<Vec<u8>> = types::percent_decoded(any::<&[u8]>());
    let _: String = types::percent_encoded(any::<&[u8]>());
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
    has!(wire::access::RoleInfo: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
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
    fields!(wire::access::WhoAmIResponse { name: String, roles: Vec<String>, enforced: bool });
}

async fn trivet_wire_admin() {
    has!(admin::BalanceReport: serde::Serialize + serde::de::DeserializeOwned + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(admin::BalanceReport { paused: bool, settled: bool, moving: Vec<types::ShardId>, steps: Vec<String>, stuck: Vec<String>, nodes: Vec<admin::NodeShare> });
    has!(admin::ChecksumReport: Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync);
    fields!(admin::ChecksumReport { shard: types::ShardId, equal: bool, replicas: Vec<admin::ReplicaChecksum> });
    has!(admin::ClusterStatus: Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync);
    fields!(admin::ClusterStatus { cluster: types::ClusterId, node: types::NodeId, healthy: bool, problems: Vec<String>, findings: Vec<types::Problem>, notes: Vec<String>, nodes: Vec<admin::NodeDetails>, tables: Vec<admin::TableDetails>, system: Option<admin::ShardDetails> });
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
    has!(admin::NodeShare: serde::Serialize + serde::de::DeserializeOwned + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(admin::NodeShare { node: types::NodeId, standing: String, lost: bool, replicas: u64, replicas_fair: f64, leaders: u64, leaders_fair: f64, load: u64, load_fair: f64, silent: Option<std::time::Duration>, replaced_in: Option<std::time::Duration> });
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
    has!(admin::RulesChange: Clone + Eq + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(admin::RulesChange { definitions: String, switches: Vec<admin::RuleSwitch>, drop: Vec<String>, dry_run: bool });
    let _ = admin::RulesChange { definitions: any(), switches: any(), drop: any(), dry_run: any(), ..Default::default() };
    has!(admin::RulesReport: Clone + Eq + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(admin::RulesReport { rules: types::RuleSet, forecasts: Vec<admin::RuleForecast> });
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
    fields!(admin::Topology { cluster: types::ClusterId, revision: u64, nodes: Vec<admin::NodeDetails>, tables: Vec<admin::TableDetails> });
    has!(admin::UnfitDocument: Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync);
    fields!(admin::UnfitDocument { table: String, key: bytes::Bytes, why: String });
    has!(admin::UnfitDocuments: Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync);
    fields!(admin::UnfitDocuments { table: String, why: String, documents: u64, key: bytes::Bytes });
    has!(admin::ViewDetails: Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync);
    fields!(admin::ViewDetails { table: admin::TableDetails, definition: String, sources: Vec<String>, state: admin::ViewState, lags: Option<Vec<admin::ViewLag>>, documents: Option<admin::ViewDocuments> });
    has!(admin::ViewDocuments: Clone + Eq + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(admin::ViewDocuments { documents: u64, complete: bool, belonging: u64, unfit: Vec<admin::UnfitDocuments>, unfit_until_rebuilt: u64, lacking: Vec<admin::LackingField>, left_out: Vec<String> });
    let _: u64 = admin::ViewDocuments::unfit_documents(any::<&admin::ViewDocuments>());
    has!(admin::ViewLag: Clone + Eq + PartialEq + std::fmt::Debug + Send + Sync);
    fields!(admin::ViewLag { table: String, building: bool, stopped_at: Vec<admin::UnfitDocument> });
    has!(admin::ViewState: Clone + Eq + PartialEq + std::fmt::Debug + Copy + Send + Sync);
    let _ = matches!(any::<admin::ViewState>(), admin::ViewState::Building);
    let _ = matches!(any::<admin::ViewState>(), admin::ViewState::Ready);
    let _ = matches!(any::<admin::ViewState>(), admin::ViewState::Rebuilding);
    let _ = matches!(any::<admin::ViewState>(), admin::ViewState::Paused);
    let _: &str = admin::ViewState::as_str(any::<admin::ViewState>());
    has!(admin::ViewVerification: Clone + Eq + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(admin::ViewVerification { rows: u64, missing: u64, invented: u64, other: u64, repaired: u64, samples: Vec<(bytes::Bytes, admin::RowDifference, )>, unfit: u64, unfit_samples: Vec<admin::UnfitDocument> });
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
    has!(proto::orders::v1::CreateOrderRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::orders::v1::CreateOrderRequest { request_id: String, business_key: String, user_id: String, amount: String, items: Vec<proto::orders::v1::Item>, created_ms: Option<u64> });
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
    has!(proto::orders::v1::Item: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::orders::v1::Item { product_id: String, quantity: u32, price: String });
    has!(proto::orders::v1::ListUserOrdersRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::orders::v1::ListUserOrdersRequest { user_id: String, statuses: Vec<i32>, page_size: u32, page_token: bytes::Bytes, level: Option<proto::v1::ReadLevel> });
    let _: () = proto::orders::v1::ListUserOrdersRequest::push_statuses(any::<&mut proto::orders::v1::ListUserOrdersRequest>(), any::<proto::orders::v1::OrderStatus>());
    has!(proto::orders::v1::ListUserOrdersResponse: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::orders::v1::ListUserOrdersResponse { header: Option<proto::v1::Header>, orders: Vec<proto::orders::v1::ListedOrder>, page_token: Option<bytes::Bytes>, unreadable: u32 });
    let _: &[u8] = proto::orders::v1::ListUserOrdersResponse::page_token(any::<&proto::orders::v1::ListUserOrdersResponse>());
    has!(proto::orders::v1::ListedOrder: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::orders::v1::ListedOrder { order: Option<proto::orders::v1::Order>, version: u64 });
    has!(proto::orders::v1::Order: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::orders::v1::Order { order_id: String, business_key: String, user_id: String, status: i32, amount: String, items: Vec<proto::orders::v1::Item>, created_ms: u64, updated_ms: u64, trace: Vec<proto::orders::v1::Step> });
    let _: proto::orders::v1::OrderStatus = proto::orders::v1::Order::status(any::<&proto::orders::v1::Order>());
    let _: () = proto::orders::v1::Order::set_status(any::<&mut proto::orders::v1::Order>(), any::<proto::orders::v1::OrderStatus>());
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
    has!(proto::orders::v1::Step: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::orders::v1::Step { from: i32, to: i32, at_ms: u64, who: String, note: String, request_id: String });
    let _: proto::orders::v1::OrderStatus = proto::orders::v1::Step::from(any::<&proto::orders::v1::Step>());
    let _: () = proto::orders::v1::Step::set_from(any::<&mut proto::orders::v1::Step>(), any::<proto::orders::v1::OrderStatus>());
    let _: proto::orders::v1::OrderStatus = proto::orders::v1::Step::to(any::<&proto::orders::v1::Step>());
    let _: () = proto::orders::v1::Step::set_to(any::<&mut proto::orders::v1::Step>(), any::<proto::orders::v1::OrderStatus>());
    has!(proto::orders::v1::TransitionRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::orders::v1::TransitionRequest { order_id: String, to: i32, who: String, if_version: Option<u64>, note: String, request_id: String });
    let _: proto::orders::v1::OrderStatus = proto::orders::v1::TransitionRequest::to(any::<&proto::orders::v1::TransitionRequest>());
    let _: () = proto::orders::v1::TransitionRequest::set_to(any::<&mut proto::orders::v1::TransitionRequest>(), any::<proto::orders::v1::OrderStatus>());
    let _: u64 = proto::orders::v1::TransitionRequest::if_version(any::<&proto::orders::v1::TransitionRequest>());
    has!(proto::orders::v1::TransitionResponse: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::orders::v1::TransitionResponse { header: Option<proto::v1::Header>, order: Option<proto::orders::v1::Order>, version: u64, step: Option<proto::orders::v1::Step>, repeated: bool });
    has!(proto::orders::v1::UserStatsRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::orders::v1::UserStatsRequest { user_id: String, level: Option<proto::v1::ReadLevel> });
    has!(proto::orders::v1::UserStatsResponse: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::orders::v1::UserStatsResponse { header: Option<proto::v1::Header>, user_id: String, orders: u64, spent: String, first_ms: Option<u64>, last_ms: Option<u64>, version: Option<u64> });
    let _: u64 = proto::orders::v1::UserStatsResponse::first_ms(any::<&proto::orders::v1::UserStatsResponse>());
    let _: u64 = proto::orders::v1::UserStatsResponse::last_ms(any::<&proto::orders::v1::UserStatsResponse>());
    let _: u64 = proto::orders::v1::UserStatsResponse::version(any::<&proto::orders::v1::UserStatsResponse>());
}

async fn trivet_wire_proto_orders_v1_orders_client() {
    let _: Result<proto::orders::v1::orders_client::OrdersClient::<tonic::transport::Channel>, tonic::transport::Error> = proto::orders::v1::orders_client::OrdersClient::<tonic::transport::Channel>::connect(any::<String>()).await;
    let _: proto::orders::v1::orders_client::OrdersClient::<tonic::transport::Channel> = proto::orders::v1::orders_client::OrdersClient::<tonic::transport::Channel>::new(any::<tonic::transport::Channel>());
    let _: proto::orders::v1::orders_client::OrdersClient::<tonic::transport::Channel> = proto::orders::v1::orders_client::OrdersClient::<tonic::transport::Channel>::send_compressed(any::<proto::orders::v1::orders_client::OrdersClient::<tonic::transport::Channel>>(), any::<tonic::codec::CompressionEncoding>());
    let _: proto::orders::v1::orders_client::OrdersClient::<tonic::transport::Channel> = proto::orders::v1::orders_client::OrdersClient::<tonic::transport::Channel>::accept_compressed(any::<proto::orders::v1::orders_client::OrdersClient::<tonic::transport::Channel>>(), any::<tonic::codec::CompressionEncoding>());
    let _: proto::orders::v1::orders_client::OrdersClient::<tonic::transport::Channel> = proto::orders::v1::orders_client::OrdersClient::<tonic::transport::Channel>::max_decoding_message_size(any::<proto::orders::v1::orders_client::OrdersClient::<tonic::transport::Channel>>(), any::<usize>());
    let _: proto::orders::v1::orders_client::OrdersClient::<tonic::transport::Channel> = proto::orders::v1::orders_client::OrdersClient::<tonic::transport::Channel>::max_encoding_message_size(any::<proto::orders::v1::orders_client::OrdersClient::<tonic::transport::Channel>>(), any::<usize>());
    let _: Result<tonic::Response<proto::orders::v1::CreateOrderResponse>, tonic::Status> = proto::orders::v1::orders_client::OrdersClient::<tonic::transport::Channel>::create_order(any::<&mut proto::orders::v1::orders_client::OrdersClient::<tonic::transport::Channel>>(), any::<proto::orders::v1::CreateOrderRequest>()).await;
    let _: Result<tonic::Response<proto::orders::v1::TransitionResponse>, tonic::Status> = proto::orders::v1::orders_client::OrdersClient::<tonic::transport::Channel>::transition(any::<&mut proto::orders::v1::orders_client::OrdersClient::<tonic::transport::Channel>>(), any::<proto::orders::v1::TransitionRequest>()).await;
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
    fields!(proto::queue::v1::Job { key: String, body: bytes::Bytes, state: i32, due_ms: u64, attempts: u32, attempts_max: u32, error: String, token: u64 });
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
    has!(proto::queue::v1::PutRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::queue::v1::PutRequest { queue: String, key: String, body: bytes::Bytes, delay_ms: u64, attempts_max: u32 });
    has!(proto::queue::v1::PutResponse: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::queue::v1::PutResponse { created: bool });
    has!(proto::queue::v1::ReleaseRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::queue::v1::ReleaseRequest { name: String, token: u64 });
    has!(proto::queue::v1::ReleaseResponse: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::queue::v1::ReleaseResponse { released: bool });
    has!(proto::queue::v1::RenewLeaseRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::queue::v1::RenewLeaseRequest { name: String, token: u64, lease_ms: u64 });
    has!(proto::queue::v1::RenewRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::queue::v1::RenewRequest { queue: String, key: String, token: u64, lease_ms: u64 });
    has!(proto::queue::v1::TakeRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::queue::v1::TakeRequest { queue: String, limit: u32, lease_ms: u64, wait_ms: u64 });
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
    let _: Result<tonic::Response<proto::queue::v1::TakeResponse>, tonic::Status> = proto::queue::v1::queue_client::QueueClient::<tonic::transport::Channel>::take(any::<&mut proto::queue::v1::queue_client::QueueClient::<tonic::transport::Channel>>(), any::<proto::queue::v1::TakeRequest>()).await;
    let _: Result<tonic::Response<proto::queue::v1::Job>, tonic::Status> = proto::queue::v1::queue_client::QueueClient::<tonic::transport::Channel>::ack(any::<&mut proto::queue::v1::queue_client::QueueClient::<tonic::transport::Channel>>(), any::<proto::queue::v1::AckRequest>()).await;
    let _: Result<tonic::Response<proto::queue::v1::Job>, tonic::Status> = proto::queue::v1::queue_client::QueueClient::<tonic::transport::Channel>::fail(any::<&mut proto::queue::v1::queue_client::QueueClient::<tonic::transport::Channel>>(), any::<proto::queue::v1::FailRequest>()).await;
    let _: Result<tonic::Response<proto::queue::v1::Job>, tonic::Status> = proto::queue::v1::queue_client::QueueClient::<tonic::transport::Channel>::renew(any::<&mut proto::queue::v1::queue_client::QueueClient::<tonic::transport::Channel>>(), any::<proto::queue::v1::RenewRequest>()).await;
    let _: Result<tonic::Response<proto::queue::v1::Job>, tonic::Status> = proto::queue::v1::queue_client::QueueClient::<tonic::transport::Channel>::get(any::<&mut proto::queue::v1::queue_client::QueueClient::<tonic::transport::Channel>>(), any::<proto::queue::v1::JobRequest>()).await;
    let _: Result<tonic::Response<proto::queue::v1::Job>, tonic::Status> = proto::queue::v1::queue_client::QueueClient::<tonic::transport::Channel>::cancel(any::<&mut proto::queue::v1::queue_client::QueueClient::<tonic::transport::Channel>>(), any::<proto::queue::v1::JobRequest>()).await;
    let _: Result<tonic::Response<proto::queue::v1::Job>, tonic::Status> = proto::queue::v1::queue_client::QueueClient::<tonic::transport::Channel>::revive(any::<&mut proto::queue::v1::queue_client::QueueClient::<tonic::transport::Channel>>(), any::<proto::queue::v1::JobRequest>()).await;
    let _: Result<tonic::Response<proto::queue::v1::CountResponse>, tonic::Status> = proto::queue::v1::queue_client::QueueClient::<tonic::transport::Channel>::count(any::<&mut proto::queue::v1::queue_client::QueueClient::<tonic::transport::Channel>>(), any::<proto::queue::v1::CountRequest>()).await;
    let _: Result<tonic::Response<proto::queue::v1::ListDeadResponse>, tonic::Status> = proto::queue::v1::queue_client::QueueClient::<tonic::transport::Channel>::list_dead(any::<&mut proto::queue::v1::queue_client::QueueClient::<tonic::transport::Channel>>(), any::<proto::queue::v1::ListDeadRequest>()).await;
}

async fn trivet_wire_proto_v1() {
    has!(proto::v1::AccessChange: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::AccessChange { change: Option<wire::access::AccessChange> });
    has!(proto::v1::AlterTableRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::AlterTableRequest { name: String, new_name: Option<String>, replication: u32, history_ms: Option<u64>, dry_run: bool, read_replicas: Option<u32>, read_replica_zone: Option<String> });
    let _: &str = proto::v1::AlterTableRequest::new_name(any::<&proto::v1::AlterTableRequest>());
    let _: u64 = proto::v1::AlterTableRequest::history_ms(any::<&proto::v1::AlterTableRequest>());
    let _: u32 = proto::v1::AlterTableRequest::read_replicas(any::<&proto::v1::AlterTableRequest>());
    let _: &str = proto::v1::AlterTableRequest::read_replica_zone(any::<&proto::v1::AlterTableRequest>());
    has!(proto::v1::Answer: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::Answer { id: u64, answer: Option<proto::v1::answer::Answer> });
    has!(proto::v1::ApplyRulesRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::ApplyRulesRequest { definitions: String, switches: Vec<proto::v1::RuleSwitch>, drop: Vec<String>, dry_run: bool });
    has!(proto::v1::ApplyRulesResponse: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::ApplyRulesResponse { rules: Option<proto::v1::RuleSet>, forecasts: Vec<proto::v1::RuleForecast> });
    has!(proto::v1::BalanceRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    has!(proto::v1::BalanceResponse: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::BalanceResponse { paused: bool, settled: bool, moving: Vec<u64>, steps: Vec<String>, stuck: Vec<String>, nodes: Vec<proto::v1::NodeShare> });
    has!(proto::v1::BatchGetRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::BatchGetRequest { table: String, keys: Vec<bytes::Bytes>, level: Option<proto::v1::ReadLevel>, partial: bool });
    has!(proto::v1::BatchGetResponse: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::BatchGetResponse { answers: Vec<proto::v1::GetResponse> });
    has!(proto::v1::Call: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::Call { id: u64, deadline_ms: u32, forwarded: bool, table_id: u32, rank: u32, user: String, traceparent: String, call: Option<proto::v1::call::Call> });
    has!(proto::v1::CallWait: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::CallWait { name: String, took_us: u64 });
    has!(proto::v1::CallersRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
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
    has!(proto::v1::ChangesRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::ChangesRequest { table: String, cursor: bytes::Bytes, after: Option<u64>, with_previous: bool, only: i32, limit: u64, wait_ms: u32, bounds: Option<proto::v1::changes_request::Bounds> });
    let _: u64 = proto::v1::ChangesRequest::after(any::<&proto::v1::ChangesRequest>());
    let _: proto::v1::ChangeKind = proto::v1::ChangesRequest::only(any::<&proto::v1::ChangesRequest>());
    let _: () = proto::v1::ChangesRequest::set_only(any::<&mut proto::v1::ChangesRequest>(), any::<proto::v1::ChangeKind>());
    has!(proto::v1::ChangesResponse: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::ChangesResponse { header: Option<proto::v1::Header>, changes: Vec<proto::v1::Change>, cursor: bytes::Bytes });
    has!(proto::v1::ChecksumRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::ChecksumRequest { shard: u64 });
    has!(proto::v1::ChecksumResponse: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::ChecksumResponse { shard: u64, equal: bool, replicas: Vec<proto::v1::ReplicaChecksum> });
    has!(proto::v1::CompareAndSwapRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::CompareAndSwapRequest { table: String, key: bytes::Bytes, new_value: Option<bytes::Bytes>, request: Option<proto::v1::RequestId>, ttl_ms: Option<u64>, expected: Option<proto::v1::compare_and_swap_request::Expected> });
    let _: &[u8] = proto::v1::CompareAndSwapRequest::new_value(any::<&proto::v1::CompareAndSwapRequest>());
    let _: u64 = proto::v1::CompareAndSwapRequest::ttl_ms(any::<&proto::v1::CompareAndSwapRequest>());
    has!(proto::v1::Condition: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::Condition { key: bytes::Bytes, test: Option<proto::v1::condition::Test> });
    has!(proto::v1::CreateTableRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::CreateTableRequest { name: String, partitioning: i32, shards: u32, split_points: Vec<bytes::Bytes>, group_delimiter: Option<String>, replication: u32, history_ms: Option<u64>, dry_run: bool, read_replicas: u32, read_replica_zone: Option<String> });
    let _: proto::v1::Partitioning = proto::v1::CreateTableRequest::partitioning(any::<&proto::v1::CreateTableRequest>());
    let _: () = proto::v1::CreateTableRequest::set_partitioning(any::<&mut proto::v1::CreateTableRequest>(), any::<proto::v1::Partitioning>());
    let _: &str = proto::v1::CreateTableRequest::group_delimiter(any::<&proto::v1::CreateTableRequest>());
    let _: u64 = proto::v1::CreateTableRequest::history_ms(any::<&proto::v1::CreateTableRequest>());
    let _: &str = proto::v1::CreateTableRequest::read_replica_zone(any::<&proto::v1::CreateTableRequest>());
    has!(proto::v1::CreateViewRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::CreateViewRequest { definition: String, replication: u32, history_ms: Option<u64>, dry_run: bool, replace: bool });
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
    fields!(proto::v1::DescribeViewRequest { name: String });
    has!(proto::v1::DropTableRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::DropTableRequest { name: String, dry_run: bool });
    has!(proto::v1::DropTableResponse: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::DropTableResponse { id: u32 });
    has!(proto::v1::Failure: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::Failure { code: i32, reason: String, message: String, leader: Option<u64>, retry_after_ms: Option<u64> });
    let _: u64 = proto::v1::Failure::leader(any::<&proto::v1::Failure>());
    let _: u64 = proto::v1::Failure::retry_after_ms(any::<&proto::v1::Failure>());
    has!(proto::v1::GetRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::GetRequest { table: String, key: bytes::Bytes, level: Option<proto::v1::ReadLevel> });
    has!(proto::v1::GetResponse: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::GetResponse { header: Option<proto::v1::Header>, found: Option<proto::v1::Versioned> });
    has!(proto::v1::Header: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::Header { cluster: u64, node: u64, shard: u64, epoch: u64, role: i32, as_of: u64, age_us: Option<u64>, degraded: bool });
    let _: proto::v1::Role = proto::v1::Header::role(any::<&proto::v1::Header>());
    let _: () = proto::v1::Header::set_role(any::<&mut proto::v1::Header>(), any::<proto::v1::Role>());
    let _: u64 = proto::v1::Header::age_us(any::<&proto::v1::Header>());
    has!(proto::v1::HistoryRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::HistoryRequest { table: String, key: bytes::Bytes, limit: u64, before: Option<u64>, partial: bool });
    let _: u64 = proto::v1::HistoryRequest::before(any::<&proto::v1::HistoryRequest>());
    has!(proto::v1::HoldHistoryRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::HoldHistoryRequest { place: String, tables: Vec<String>, from: u64, lasts_ms: u64, awaits_next: bool });
    has!(proto::v1::HoldHistoryResponse: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    has!(proto::v1::IncrementAtLeastRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::IncrementAtLeastRequest { table: String, key: bytes::Bytes, delta: i64, min: i64, request: Option<proto::v1::RequestId> });
    has!(proto::v1::IncrementRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::IncrementRequest { table: String, key: bytes::Bytes, delta: i64, request: Option<proto::v1::RequestId> });
    has!(proto::v1::Integer: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::Integer { value: Option<i64> });
    let _: i64 = proto::v1::Integer::value(any::<&proto::v1::Integer>());
    has!(proto::v1::LackingField: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::LackingField { table: String, field: String, nearest: String });
    has!(proto::v1::ListAccessRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    has!(proto::v1::ListRulesRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    has!(proto::v1::ListTablesRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::ListTablesRequest { partial: bool, after: u32 });
    has!(proto::v1::ListTablesResponse: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::ListTablesResponse { tables: Vec<proto::v1::TableInfo>, more: bool });
    has!(proto::v1::ListViewsRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::ListViewsRequest { partial: bool, after: u32 });
    has!(proto::v1::ListViewsResponse: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::ListViewsResponse { views: Vec<proto::v1::ViewInfo>, more: bool });
    has!(proto::v1::LogoutRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    has!(proto::v1::LogoutResponse: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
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
    has!(proto::v1::NodeShare: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::NodeShare { node: u64, standing: String, lost: bool, replicas: u64, replicas_fair: f64, leaders: u64, leaders_fair: f64, load: u64, load_fair: f64, silent_ms: Option<u64>, replaced_in_ms: Option<u64> });
    let _: u64 = proto::v1::NodeShare::silent_ms(any::<&proto::v1::NodeShare>());
    let _: u64 = proto::v1::NodeShare::replaced_in_ms(any::<&proto::v1::NodeShare>());
    has!(proto::v1::Observed: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::Observed { condition: u32, current: Option<proto::v1::Versioned> });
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
    has!(proto::v1::PauseViewRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::PauseViewRequest { name: String, paused: bool });
    has!(proto::v1::PipelineRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::PipelineRequest { calls: Vec<proto::v1::Call> });
    has!(proto::v1::PipelineResponse: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::PipelineResponse { answers: Vec<proto::v1::Answer>, window: u32, rules: Option<proto::v1::RuleSet> });
    has!(proto::v1::Problem: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::Problem { code: String, warning: bool, node: Option<u64>, sentence: String, remedy: String });
    let _: u64 = proto::v1::Problem::node(any::<&proto::v1::Problem>());
    has!(proto::v1::Put: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::Put { value: bytes::Bytes, ttl_ms: Option<u64> });
    let _: u64 = proto::v1::Put::ttl_ms(any::<&proto::v1::Put>());
    has!(proto::v1::PutRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::PutRequest { table: String, key: bytes::Bytes, value: bytes::Bytes, ttl_ms: Option<u64>, request: Option<proto::v1::RequestId> });
    let _: u64 = proto::v1::PutRequest::ttl_ms(any::<&proto::v1::PutRequest>());
    has!(proto::v1::ReadLevel: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::ReadLevel { any_replica: bool, or_older_ms: u64, level: Option<proto::v1::read_level::Level> });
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
    let _ = matches!(any::<proto::v1::Reason>(), proto::v1::Reason::WrongCluster);
    let _ = matches!(any::<proto::v1::Reason>(), proto::v1::Reason::NodeIdTaken);
    let _ = matches!(any::<proto::v1::Reason>(), proto::v1::Reason::UnknownNode);
    let _ = matches!(any::<proto::v1::Reason>(), proto::v1::Reason::UnknownShard);
    let _ = matches!(any::<proto::v1::Reason>(), proto::v1::Reason::NotEnoughNodes);
    let _ = matches!(any::<proto::v1::Reason>(), proto::v1::Reason::Conflict);
    let _ = matches!(any::<proto::v1::Reason>(), proto::v1::Reason::RefusedByRule);
    let _ = matches!(any::<proto::v1::Reason>(), proto::v1::Reason::Unauthenticated);
    let _ = matches!(any::<proto::v1::Reason>(), proto::v1::Reason::PermissionDenied);
    let _ = matches!(any::<proto::v1::Reason>(), proto::v1::Reason::Corruption);
    let _ = matches!(any::<proto::v1::Reason>(), proto::v1::Reason::Internal);
    let _ = matches!(any::<proto::v1::Reason>(), proto::v1::Reason::UnknownDocument);
    let _ = matches!(any::<proto::v1::Reason>(), proto::v1::Reason::PreconditionFailed);
    let _ = matches!(any::<proto::v1::Reason>(), proto::v1::Reason::KeyTaken);
    let _: bool = proto::v1::Reason::is_valid(any::<i32>());
    let _: Option<proto::v1::Reason> = proto::v1::Reason::from_i32(any::<i32>());
    let _: &str = proto::v1::Reason::as_str_name(any::<&proto::v1::Reason>());
    let _: Option<proto::v1::Reason> = proto::v1::Reason::from_str_name(any::<&str>());
    has!(proto::v1::ReplicaChecksum: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::ReplicaChecksum { replica: u64, node: u64, applied: u64, checksum: u32, versions: u64, failure: Option<proto::v1::Failure> });
    has!(proto::v1::ReplicaInfo: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::ReplicaInfo { id: u64, node: u64, voter: bool });
    has!(proto::v1::RequestId: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::RequestId { client: u64, sequence: u64, issued_ms: u64 });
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
    let _: u32 = proto::v1::RuleSwitch::share_per_mille(any::<&proto::v1::RuleSwitch>());
    let _: u64 = proto::v1::RuleSwitch::lasts_ms(any::<&proto::v1::RuleSwitch>());
    has!(proto::v1::ScanRange: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::ScanRange { from: Option<bytes::Bytes>, to: Option<bytes::Bytes> });
    let _: &[u8] = proto::v1::ScanRange::from(any::<&proto::v1::ScanRange>());
    let _: &[u8] = proto::v1::ScanRange::to(any::<&proto::v1::ScanRange>());
    has!(proto::v1::ScanRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::ScanRequest { table: String, reverse: bool, limit: u64, cursor: bytes::Bytes, count_only: bool, level: Option<proto::v1::ReadLevel>, bounds: Option<proto::v1::scan_request::Bounds> });
    has!(proto::v1::ScanResponse: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::ScanResponse { header: Option<proto::v1::Header>, rows: Vec<proto::v1::Row>, count: u64, cursor: Option<bytes::Bytes> });
    let _: &[u8] = proto::v1::ScanResponse::cursor(any::<&proto::v1::ScanResponse>());
    has!(proto::v1::SetBalancingRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::SetBalancingRequest { paused: bool });
    has!(proto::v1::SetBalancingResponse: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    has!(proto::v1::SetStandingRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::SetStandingRequest { node: u64, standing: String, dry_run: bool });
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
    has!(proto::v1::SlowCall: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::SlowCall { time_ms: u64, node: u64, method: String, table: Option<String>, shard: Option<u64>, forwarded: bool, took_us: u64, waits: Vec<proto::v1::CallWait>, failure: Option<String>, problem: Option<String>, trace: Option<String> });
    let _: &str = proto::v1::SlowCall::table(any::<&proto::v1::SlowCall>());
    let _: u64 = proto::v1::SlowCall::shard(any::<&proto::v1::SlowCall>());
    let _: &str = proto::v1::SlowCall::failure(any::<&proto::v1::SlowCall>());
    let _: &str = proto::v1::SlowCall::problem(any::<&proto::v1::SlowCall>());
    let _: &str = proto::v1::SlowCall::trace(any::<&proto::v1::SlowCall>());
    has!(proto::v1::SlowCallsRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::SlowCallsRequest { last_ms: u64, limit: u32 });
    has!(proto::v1::SlowCallsResponse: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::SlowCallsResponse { calls: Vec<proto::v1::SlowCall>, missing: Vec<u64> });
    has!(proto::v1::SnapshotRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::SnapshotRequest { tables: Vec<String> });
    has!(proto::v1::SnapshotResponse: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::SnapshotResponse { version: u64 });
    has!(proto::v1::SplitShardRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::SplitShardRequest { shard: u64, dry_run: bool, at: Option<proto::v1::split_shard_request::At> });
    has!(proto::v1::SplitShardResponse: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::SplitShardResponse { left: Option<proto::v1::ShardInfo>, right: Option<proto::v1::ShardInfo> });
    has!(proto::v1::StatusRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    has!(proto::v1::StatusResponse: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::StatusResponse { cluster: u64, node: u64, healthy: bool, problems: Vec<String>, nodes: Vec<proto::v1::NodeInfo>, tables: Vec<proto::v1::TableInfo>, system: Option<proto::v1::ShardInfo>, notes: Vec<String>, findings: Vec<proto::v1::Problem> });
    has!(proto::v1::TableInfo: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::TableInfo { id: u32, name: String, partitioning: i32, group_delimiter: Option<String>, replication: u32, history_ms: u64, shards: Vec<proto::v1::ShardInfo>, read_replicas: u32, read_replica_zone: Option<String>, view: bool, desired_replication: Option<u32> });
    let _: proto::v1::Partitioning = proto::v1::TableInfo::partitioning(any::<&proto::v1::TableInfo>());
    let _: () = proto::v1::TableInfo::set_partitioning(any::<&mut proto::v1::TableInfo>(), any::<proto::v1::Partitioning>());
    let _: &str = proto::v1::TableInfo::group_delimiter(any::<&proto::v1::TableInfo>());
    let _: &str = proto::v1::TableInfo::read_replica_zone(any::<&proto::v1::TableInfo>());
    let _: u32 = proto::v1::TableInfo::desired_replication(any::<&proto::v1::TableInfo>());
    has!(proto::v1::TableLoad: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::TableLoad { id: u32, name: String, rows: Option<u64>, bytes: Option<u64>, reads_per_second: f64, writes_per_second: f64 });
    let _: u64 = proto::v1::TableLoad::rows(any::<&proto::v1::TableLoad>());
    let _: u64 = proto::v1::TableLoad::bytes(any::<&proto::v1::TableLoad>());
    has!(proto::v1::TableLoadsRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    has!(proto::v1::TableLoadsResponse: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::TableLoadsResponse { tables: Vec<proto::v1::TableLoad>, missing: Vec<u64> });
    has!(proto::v1::TopologyRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    has!(proto::v1::TopologyResponse: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::TopologyResponse { cluster: u64, revision: u64, nodes: Vec<proto::v1::NodeInfo>, tables: Vec<proto::v1::TableInfo>, rules: Option<proto::v1::RuleSet> });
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
    fields!(proto::v1::VerifyViewResponse { rows: u64, missing: u64, invented: u64, other: u64, repaired: u64, samples: Vec<proto::v1::RowSample>, unfit: u64, unfit_samples: Vec<proto::v1::UnfitDocument> });
    has!(proto::v1::Versioned: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::Versioned { version: u64, value: bytes::Bytes, expires_ms: Option<u64> });
    let _: u64 = proto::v1::Versioned::expires_ms(any::<&proto::v1::Versioned>());
    has!(proto::v1::ViewDocuments: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::ViewDocuments { documents: u64, complete: bool, belonging: u64, unfit: Vec<proto::v1::UnfitDocuments>, unfit_until_rebuilt: u64, lacking: Vec<proto::v1::LackingField>, left_out: Vec<String> });
    has!(proto::v1::ViewInfo: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::ViewInfo { table: Option<proto::v1::TableInfo>, definition: String, sources: Vec<String>, state: i32, lags_known: bool, lags: Vec<proto::v1::ViewLag>, documents: Option<proto::v1::ViewDocuments> });
    let _: proto::v1::ViewState = proto::v1::ViewInfo::state(any::<&proto::v1::ViewInfo>());
    let _: () = proto::v1::ViewInfo::set_state(any::<&mut proto::v1::ViewInfo>(), any::<proto::v1::ViewState>());
    has!(proto::v1::ViewLag: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::ViewLag { table: String, building: bool, stopped_at: Vec<proto::v1::UnfitDocument> });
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
    has!(proto::v1::WriteRequest: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::WriteRequest { table: String, request: Option<proto::v1::RequestId>, conditions: Vec<proto::v1::Condition>, operations: Vec<proto::v1::Operation> });
    has!(proto::v1::WriteResponse: prost::Message + Clone + PartialEq + Default + std::fmt::Debug + Send + Sync);
    fields!(proto::v1::WriteResponse { header: Option<proto::v1::Header>, applied: bool, version: u64, integers: Vec<proto::v1::Integer>, observed: Option<proto::v1::Observed> });
}

async fn trivet_wire_proto_v1_answer() {
    has!(proto::v1::answer::Answer: Clone + PartialEq + std::fmt::Debug + Send + Sync);
    if let proto::v1::answer::Answer::Get(_0) = any::<proto::v1::answer::Answer>() { let _: proto::v1::GetResponse = _0; }
    if let proto::v1::answer::Answer::Write(_0) = any::<proto::v1::answer::Answer>() { let _: proto::v1::WriteResponse = _0; }
    if let proto::v1::answer::Answer::ScanPage(_0) = any::<proto::v1::answer::Answer>() { let _: proto::v1::ScanResponse = _0; }
    if let proto::v1::answer::Answer::BatchGet(_0) = any::<proto::v1::answer::Answer>() { let _: proto::v1::BatchGetResponse = _0; }
    if let proto::v1::answer::Answer::Failure(_0) = any::<proto::v1::answer::Answer>() { let _: proto::v1::Failure = _0; }
    if let proto::v1::answer::Answer::Changes(_0) = any::<proto::v1::answer::Answer>() { let _: proto::v1::ChangesResponse = _0; }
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

async fn trivet_wire_proto_v1_call() {
    has!(proto::v1::call::Call: Clone + PartialEq + std::fmt::Debug + Send + Sync);
    if let proto::v1::call::Call::Get(_0) = any::<proto::v1::call::Call>() { let _: proto::v1::GetRequest = _0; }
    if let proto::v1::call::Call::Write(_0) = any::<proto::v1::call::Call>() { let _: proto::v1::WriteRequest = _0; }
    if let proto::v1::call::Call::ScanPage(_0) = any::<proto::v1::call::Call>() { let _: proto::v1::ScanRequest = _0; }
    if let proto::v1::call::Call::History(_0) = any::<proto::v1::call::Call>() { let _: proto::v1::HistoryRequest = _0; }
    if let proto::v1::call::Call::BatchGet(_0) = any::<proto::v1::call::Call>() { let _: proto::v1::BatchGetRequest = _0; }
    if let proto::v1::call::Call::Changes(_0) = any::<proto::v1::call::Call>() { let _: proto::v1::ChangesRequest = _0; }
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
    let _: Result<tonic::Response<proto::v1::ShardInfo>, tonic::Status> = proto::v1::cluster_client::ClusterClient::<tonic::transport::Channel>::describe_shard(any::<&mut proto::v1::cluster_client::ClusterClient::<tonic::transport::Channel>>(), any::<proto::v1::DescribeShardRequest>()).await;
    let _: Result<tonic::Response<proto::v1::ChecksumResponse>, tonic::Status> = proto::v1::cluster_client::ClusterClient::<tonic::transport::Channel>::checksum(any::<&mut proto::v1::cluster_client::ClusterClient::<tonic::transport::Channel>>(), any::<proto::v1::ChecksumRequest>()).await;
    let _: Result<tonic::Response<proto::v1::TransferLeaderResponse>, tonic::Status> = proto::v1::cluster_client::ClusterClient::<tonic::transport::Channel>::transfer_leader(any::<&mut proto::v1::cluster_client::ClusterClient::<tonic::transport::Channel>>(), any::<proto::v1::TransferLeaderRequest>()).await;
    let _: Result<tonic::Response<proto::v1::SplitShardResponse>, tonic::Status> = proto::v1::cluster_client::ClusterClient::<tonic::transport::Channel>::split_shard(any::<&mut proto::v1::cluster_client::ClusterClient::<tonic::transport::Channel>>(), any::<proto::v1::SplitShardRequest>()).await;
    let _: Result<tonic::Response<proto::v1::MergeShardsResponse>, tonic::Status> = proto::v1::cluster_client::ClusterClient::<tonic::transport::Channel>::merge_shards(any::<&mut proto::v1::cluster_client::ClusterClient::<tonic::transport::Channel>>(), any::<proto::v1::MergeShardsRequest>()).await;
    let _: Result<tonic::Response<proto::v1::MoveShardResponse>, tonic::Status> = proto::v1::cluster_client::ClusterClient::<tonic::transport::Channel>::move_shard(any::<&mut proto::v1::cluster_client::ClusterClient::<tonic::transport::Channel>>(), any::<proto::v1::MoveShardRequest>()).await;
    let _: Result<tonic::Response<proto::v1::BalanceResponse>, tonic::Status> = proto::v1::cluster_client::ClusterClient::<tonic::transport::Channel>::balance(any::<&mut proto::v1::cluster_client::ClusterClient::<tonic::transport::Channel>>(), any::<proto::v1::BalanceRequest>()).await;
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
    let _: Result<tonic::Response<tonic::Streaming<proto::v1::ScanResponse>>, tonic::Status> = proto::v1::kv_client::KvClient::<tonic::transport::Channel>::scan(any::<&mut proto::v1::kv_client::KvClient::<tonic::transport::Channel>>(), any::<proto::v1::ScanRequest>()).await;
    let _: Result<tonic::Response<proto::v1::ScanResponse>, tonic::Status> = proto::v1::kv_client::KvClient::<tonic::transport::Channel>::scan_page(any::<&mut proto::v1::kv_client::KvClient::<tonic::transport::Channel>>(), any::<proto::v1::ScanRequest>()).await;
    let _: Result<tonic::Response<proto::v1::ScanResponse>, tonic::Status> = proto::v1::kv_client::KvClient::<tonic::transport::Channel>::history(any::<&mut proto::v1::kv_client::KvClient::<tonic::transport::Channel>>(), any::<proto::v1::HistoryRequest>()).await;
    let _: Result<tonic::Response<proto::v1::WriteResponse>, tonic::Status> = proto::v1::kv_client::KvClient::<tonic::transport::Channel>::rollback(any::<&mut proto::v1::kv_client::KvClient::<tonic::transport::Channel>>(), any::<proto::v1::RollbackRequest>()).await;
    let _: Result<tonic::Response<tonic::Streaming<proto::v1::ChangesResponse>>, tonic::Status> = proto::v1::kv_client::KvClient::<tonic::transport::Channel>::changes(any::<&mut proto::v1::kv_client::KvClient::<tonic::transport::Channel>>(), any::<proto::v1::ChangesRequest>()).await;
    let _: Result<tonic::Response<proto::v1::ChangesResponse>, tonic::Status> = proto::v1::kv_client::KvClient::<tonic::transport::Channel>::changes_page(any::<&mut proto::v1::kv_client::KvClient::<tonic::transport::Channel>>(), any::<proto::v1::ChangesRequest>()).await;
    let _: Result<tonic::Response<proto::v1::SnapshotResponse>, tonic::Status> = proto::v1::kv_client::KvClient::<tonic::transport::Channel>::snapshot(any::<&mut proto::v1::kv_client::KvClient::<tonic::transport::Channel>>(), any::<proto::v1::SnapshotRequest>()).await;
}

async fn trivet_wire_proto_v1_operation() {
    has!(proto::v1::operation::Action: Clone + Eq + PartialEq + std::fmt::Debug + std::hash::Hash + Send + Sync);
    if let proto::v1::operation::Action::Put(_0) = any::<proto::v1::operation::Action>() { let _: proto::v1::Put = _0; }
    if let proto::v1::operation::Action::Delete(_0) = any::<proto::v1::operation::Action>() { let _: bool = _0; }
    if let proto::v1::operation::Action::Increment(_0) = any::<proto::v1::operation::Action>() { let _: i64 = _0; }
    if let proto::v1::operation::Action::RollbackTo(_0) = any::<proto::v1::operation::Action>() { let _: u64 = _0; }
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
}

async fn trivet_wire_proto_v1_scan_request() {
    has!(proto::v1::scan_request::Bounds: Clone + Eq + PartialEq + std::fmt::Debug + std::hash::Hash + Send + Sync);
    if let proto::v1::scan_request::Bounds::Tag(_0) = any::<proto::v1::scan_request::Bounds>() { let _: bytes::Bytes = _0; }
    if let proto::v1::scan_request::Bounds::Prefix(_0) = any::<proto::v1::scan_request::Bounds>() { let _: bytes::Bytes = _0; }
    if let proto::v1::scan_request::Bounds::Range(_0) = any::<proto::v1::scan_request::Bounds>() { let _: proto::v1::ScanRange = _0; }
}

async fn trivet_wire_proto_v1_split_shard_request() {
    has!(proto::v1::split_shard_request::At: Clone + Eq + PartialEq + std::fmt::Debug + std::hash::Hash + Send + Sync);
    if let proto::v1::split_shard_request::At::Key(_0) = any::<proto::v1::split_shard_request::At>() { let _: bytes::Bytes = _0; }
    if let proto::v1::split_shard_request::At::Slot(_0) = any::<proto::v1::split_shard_request::At>() { let _: u32 = _0; }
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

async fn trivet_wire_tls() {
    has!(wire::tls::Distrust: std::error::Error + std::fmt::Debug + std::fmt::Display + Send + Sync);
    let _: &str = wire::tls::NODE_NAME;
}

/// Every public path, and the items that the functions above do not use.
mod rest {
use trivet::*;
use crate::any;

use trivet::{access as _, catalog as _, client as _, keyspace as _, limits as _, orders as _, queue as _, runtime as _, types as _, wire as _};
use trivet::access::{Credential as _, Grant as _, Keys as _, Need as _, Policy as _, PolicyChange as _, Principal as _, Right as _, Role as _, Settings as _, Token as _, User as _, built_in_roles as _, check_name as _, matches as _};
use trivet::catalog::{BalancingRow as _, ClusterRow as _, Counter as _, Directory as _, HoldRow as _, LeftRow as _, LevelRow as _, Load as _, LostNode as _, NextIds as _, NodeRow as _, NodeState as _, RecoveredReplica as _, RecoveredShard as _, RecoveryRow as _, RowKey as _, TableEntry as _, change as _, decode_row as _, encode_row as _, hide_secrets as _};
use trivet::catalog::change::{Alteration as _, CHANGE_MAX as _, Creation as _, JOINING_MAX as _, NewTable as _, REMOVALS_MAX as _, REPLACEMENTS_MAX as _, REPLICATION_DEFAULT as _, REPLICATION_MAX as _, SHARDS_MAX as _, SYSTEM_HISTORY_MS as _, SYSTEM_TABLE as _, SYSTEM_VOTERS_MAX as _, abandon_merge as _, add_replica as _, add_system_replica as _, admit_node as _, adopt_survivor as _, alter_table as _, begin_joining as _, begin_leaving as _, begin_merge as _, begin_split as _, bootstrap_cluster as _, change_access as _, change_view as _, check_level as _, create_carrier as _, create_table as _, drop_table as _, enforce_from_the_start as _, finish_drop as _, finish_exchange as _, finish_merge as _, finish_split as _, hold_history as _, join_node as _, mark_ready as _, move_replica as _, name_of_next as _, note_desired as _, note_recovery as _, relieve_lost as _, remove_carrier as _, remove_node as _, remove_replica as _, replace_former_view as _, replace_incarnation as _, replace_stale_replicas as _, rows_of as _, set_balancing as _, set_level as _, set_rules as _, set_standing as _, system_shard as _, unknown_table as _, view_named as _};
use trivet::client::{AccessToken as _, Admin as _, Caller as _, Changes as _, Client as _, Connection as _, Followed as _, Options as _, ReadFrom as _, Scan as _, Session as _, Table as _, Tls as _, login as _, metrics as _};
use trivet::client::metrics::{BROKEN as _, CALLS as _, CONNECTED as _, FLUSHES as _, HOT_KEYS as _, NEAR as _, REFRESHES as _, RETRIES as _, SHARED_READS as _, THROTTLED as _, TIMED_OUT as _, describe as _};
use trivet::keyspace::{CHANGES_CURSOR_BYTES_MAX as _, ChangesCursor as _, Filter as _, Layout as _, Part as _, ScanCursor as _, ScanPlan as _, ShardMap as _, Watermark as _, Watermarks as _, bounds_of_view as _, key_of_view as _, of_view as _, prefix_end as _, side as _, slot as _, tag as _, version as _};
use trivet::keyspace::side::{APPLIED as _, OUTCOMES as _, all_departures as _, all_guests as _, applied as _, carrier_range as _, content as _, departure as _, guest as _, guests_of as _, outcome as _, outcome_range as _, outcome_split as _, shard_of as _};
use trivet::keyspace::version::{TIMESTAMP_BYTES as _, key as _, lower as _, prefix as _, split as _, upper as _};
use trivet::limits::{Admission as _, CLOCKS_AGREE_MS as _, CLOCK_NOTED_MS as _, ClockJudge as _, Clocks as _, Judgement as _, NEW_TIME_AFTER as _, Reserve as _, RetryBudget as _, Room as _, Sliding as _, Window as _, apart as _, clocks_agree as _, part as _};
use trivet::orders::{ARCHIVE_LIMIT_DEFAULT as _, ARCHIVE_LIMIT_MAX as _, Amount as _, ArchiveWish as _, Archived as _, Created as _, EDGES as _, Found as _, ID_BYTES_MAX as _, ITEMS_MAX as _, Item as _, ListWish as _, Listed as _, ListedOrder as _, Move as _, Moved as _, NAME_BYTES_MAX as _, NOTE_BYTES_MAX as _, NewOrder as _, Order as _, Orders as _, PAGE_SIZE_DEFAULT as _, PAGE_SIZE_MAX as _, Product as _, QUANTITY_MAX as _, REFUNDS_MAX as _, ReadWish as _, Status as _, Step as _, Submission as _, TransitionWish as _, UserStats as _, Way as _, allowed as _, schema as _};
use trivet::orders::schema::{Made as _, ORDERS as _, ORDERS_ARCHIVE as _, ORDERS_BY_USER as _, ORDER_KEYS as _, PRODUCTS as _, PRODUCT_BASE as _, PRODUCT_PRICE as _, PRODUCT_SPEC as _, SetUp as _, TABLES as _, USER_STATS as _, VIEWS as _, set_up as _};
use trivet::queue::{ATTEMPTS_DEFAULT as _, Acquired as _, BODY_BYTES_MAX as _, CONCURRENCY_MAX as _, Counts as _, DEAD_PAGE_MAX as _, DELAY_MAX as _, DONE_KEPT as _, DeadLetters as _, Job as _, KEY_BYTES_MAX as _, LEASES_TABLE as _, LEASE_DEFAULT as _, LEASE_MAX as _, LEASE_MIN as _, Lease as _, Leases as _, NewJob as _, Queue as _, Receipt as _, State as _, TAKE_MAX as _, Take as _, Work as _, queue_of_table as _, table_of_queue as _};
use trivet::runtime::{Clock as _, Guard as _, Guarded as _, Instant as _, Lifecycle as _, ManualClock as _, Stopwatch as _, Task as _, Timekeeper as _, Wait as _, cryptography as _, lead_of as _, planted as _, random_u64 as _, secret_bytes as _, simulation as _, sleep as _, sleep_until as _, spawn as _, spawn_blocking as _, timeout as _, timeout_at as _, waiting as _, yield_now as _};
use trivet::runtime::planted::{Bug as _, is as _};
use trivet::runtime::simulation::{DiskPace as _, Entered as _, Scope as _, Settings as _, active as _, disk_syncs as _, disk_writes as _, enter as _};
use trivet::types::{Action as _, Answer as _, Attempts as _, BoundedIncrement as _, Change as _, ChangeKind as _, ChangesPage as _, ChangesRequest as _, Class as _, ClusterId as _, Condition as _, Edition as _, Epoch as _, Error as _, ExchangeIntent as _, Facts as _, Header as _, Incarnation as _, Kind as _, Level as _, Limits as _, Matches as _, MergeIntent as _, NodeId as _, Observed as _, Operation as _, Outcome as _, Outcomes as _, Page as _, Partitioning as _, Period as _, Position as _, Problem as _, ProblemCode as _, Rank as _, RateLimit as _, Read as _, ReadLevel as _, Reason as _, ReplicaDescriptor as _, ReplicaId as _, ReplicaRole as _, Request as _, RequestId as _, Response as _, Result as _, Role as _, Row as _, Rule as _, RuleSet as _, SHARDS_MAX as _, ScanBounds as _, ScanRequest as _, Severity as _, ShardDescriptor as _, ShardId as _, Sharing as _, Slot as _, SplitIntent as _, Step as _, TABLE_NAME_BYTES_MAX as _, TableDescriptor as _, TableId as _, TableRef as _, TableState as _, Test as _, Timestamp as _, Token as _, TraceParent as _, Verb as _, Versioned as _, ViewDescriptor as _, Write as _, check_table_name as _, parse_duration as _, percent_decoded as _, percent_encoded as _, show_duration_ms as _, split_address as _, split_target as _};
use trivet::wire::{AccessToken as _, CLASS_HEADER as _, Channel as _, Credentials as _, IncomingCall as _, Question as _, REQUEST_BYTES_MAX as _, RESPONSE_BYTES_MAX as _, Tls as _, USER_HEADER as _, access as _, admin as _, answer as _, call as _, channel as _, check as _, decode_answer as _, encode_call as _, encode_header as _, encode_patience as _, error_of_failure as _, error_of_status as _, errors as _, explain as _, pem as _, proto as _, read_level as _, tls as _, to_failure as _, to_status as _, waits_for_changes as _};
use trivet::wire::access::{AccessChange as _, AccessList as _, AnonymousCaller as _, AuditedTables as _, CallersResponse as _, GrantInfo as _, IssuedToken as _, LoginRequest as _, NewToken as _, RoleInfo as _, TokenInfo as _, UserChange as _, UserInfo as _, WhoAmIResponse as _};
use trivet::wire::admin::{BalanceReport as _, ChecksumReport as _, ClusterStatus as _, Content as _, DEFINITION_BYTES_MAX as _, GROUP_DELIMITER_BYTES_MAX as _, HISTORY_MS_DEFAULT as _, HistoryHold as _, LackingField as _, LevelReport as _, NewTable as _, NewView as _, NodeDetails as _, NodeShare as _, ReplicaChecksum as _, ReplicaDetails as _, RowDifference as _, RuleForecast as _, RuleSwitch as _, RulesChange as _, RulesReport as _, SHARDS_MAX as _, ShardDetails as _, ShardLoad as _, SlowCall as _, SlowCalls as _, SplitPoint as _, SplitReport as _, TableChange as _, TableDetails as _, TableLoad as _, TableLoads as _, Topology as _, UnfitDocument as _, UnfitDocuments as _, ViewDetails as _, ViewDocuments as _, ViewLag as _, ViewState as _, ViewVerification as _};
use trivet::wire::channel::{CLUSTER_HEADER as _, Channel as _, Dial as _, Meant as _, Simulated as _, dial_with as _, distrust as _, resolve as _, why_not as _};
use trivet::wire::errors::{DOMAIN as _, code as _, error_of_failure as _, error_of_status as _, explain as _, to_failure as _, to_status as _};
use trivet::wire::pem::{CA_FILE as _, CERTIFICATE_FILE as _, KEY_FILE as _, Pem as _, certificates as _, flaw as _, provider as _};
use trivet::wire::proto::{DESCRIPTORS as _, internal as _, orders as _, queue as _, v1 as _};
use trivet::wire::proto::internal::{Abandon as _, Absorb as _, AppendRequest as _, AppendResponse as _, AppliedState as _, AskRequest as _, AskResponse as _, ChildReplica as _, Clearing as _, Command as _, Condition as _, Config as _, ConfirmQuestion as _, ConfirmedIndex as _, Departure as _, Entry as _, Exchange as _, Frame as _, FrameBatch as _, GuestList as _, Intake as _, Leaver as _, ListedGuest as _, LogId as _, Member as _, Membership as _, MendedRow as _, Mending as _, ObservedValue as _, Operation as _, OptionalInteger as _, OutcomeRecord as _, Piece as _, Position as _, PositionStep as _, Proposal as _, RaftMark as _, ReplicaRecord as _, RequestId as _, Seal as _, SnapshotChunk as _, SnapshotData as _, SnapshotDone as _, SnapshotHeader as _, Split as _, StoredMembership as _, TransferRequest as _, Trimmed as _, Upkeep as _, Vote as _, VoteRequest as _, VoteResponse as _, append_response as _, condition as _, entry as _, operation as _, peer_client as _, peer_server as _, snapshot_chunk as _, upkeep as _};
use trivet::wire::proto::internal::append_response::{Outcome as _};
use trivet::wire::proto::internal::condition::{Test as _};
use trivet::wire::proto::internal::entry::{Payload as _};
use trivet::wire::proto::internal::operation::{Action as _};
use trivet::wire::proto::internal::peer_client::{PeerClient as _};
use trivet::wire::proto::internal::peer_server::{Peer as _, PeerServer as _, SERVICE_NAME as _};
use trivet::wire::proto::internal::snapshot_chunk::{Part as _};
use trivet::wire::proto::internal::upkeep::{What as _};
use trivet::wire::proto::orders::{v1 as _};
use trivet::wire::proto::orders::v1::{ArchiveRequest as _, ArchiveResponse as _, CreateOrderRequest as _, CreateOrderResponse as _, GetOrderRequest as _, GetOrderResponse as _, GetProductRequest as _, GetProductResponse as _, Item as _, ListUserOrdersRequest as _, ListUserOrdersResponse as _, ListedOrder as _, Order as _, OrderStatus as _, Step as _, TransitionRequest as _, TransitionResponse as _, UserStatsRequest as _, UserStatsResponse as _, orders_client as _, orders_server as _};
use trivet::wire::proto::orders::v1::orders_client::{OrdersClient as _};
use trivet::wire::proto::orders::v1::orders_server::{Orders as _, OrdersServer as _, SERVICE_NAME as _};
use trivet::wire::proto::queue::{v1 as _};
use trivet::wire::proto::queue::v1::{AckRequest as _, AcquireRequest as _, AcquireResponse as _, CountRequest as _, CountResponse as _, FailRequest as _, Job as _, JobRequest as _, JobState as _, Lease as _, ListDeadRequest as _, ListDeadResponse as _, PutRequest as _, PutResponse as _, ReleaseRequest as _, ReleaseResponse as _, RenewLeaseRequest as _, RenewRequest as _, TakeRequest as _, TakeResponse as _, leases_client as _, leases_server as _, queue_client as _, queue_server as _};
use trivet::wire::proto::queue::v1::leases_client::{LeasesClient as _};
use trivet::wire::proto::queue::v1::leases_server::{Leases as _, LeasesServer as _, SERVICE_NAME as _};
use trivet::wire::proto::queue::v1::queue_client::{QueueClient as _};
use trivet::wire::proto::queue::v1::queue_server::{Queue as _, QueueServer as _, SERVICE_NAME as _};
use trivet::wire::proto::v1::{AccessChange as _, AccessList as _, AlterTableRequest as _, AnonymousCaller as _, Answer as _, ApplyRulesRequest as _, ApplyRulesResponse as _, AuditedTables as _, BalanceRequest as _, BalanceResponse as _, BatchGetRequest as _, BatchGetResponse as _, Call as _, CallWait as _, CallersRequest as _, CallersResponse as _, Change as _, ChangeKind as _, ChangesRequest as _, ChangesResponse as _, ChecksumRequest as _, ChecksumResponse as _, CompareAndSwapRequest as _, Condition as _, CreateTableRequest as _, CreateViewRequest as _, DecommissionRequest as _, DecommissionResponse as _, DeleteRequest as _, DescribeShardRequest as _, DescribeTableRequest as _, DescribeViewRequest as _, DropTableRequest as _, DropTableResponse as _, Failure as _, GetRequest as _, GetResponse as _, GrantInfo as _, Header as _, HistoryRequest as _, HoldHistoryRequest as _, HoldHistoryResponse as _, IncrementAtLeastRequest as _, IncrementRequest as _, Integer as _, IssuedToken as _, LackingField as _, ListAccessRequest as _, ListRulesRequest as _, ListTablesRequest as _, ListTablesResponse as _, ListViewsRequest as _, ListViewsResponse as _, LoginRequest as _, LogoutRequest as _, LogoutResponse as _, MergeShardsRequest as _, MergeShardsResponse as _, MoveShardRequest as _, MoveShardResponse as _, NewToken as _, NodeInfo as _, NodeShare as _, Observed as _, Operation as _, Partitioning as _, PauseViewRequest as _, PipelineRequest as _, PipelineResponse as _, Problem as _, Put as _, PutRequest as _, ReadLevel as _, Reason as _, ReplicaChecksum as _, ReplicaInfo as _, RequestId as _, Role as _, RoleInfo as _, RollbackRequest as _, Row as _, RowDifference as _, RowSample as _, RuleForecast as _, RuleInfo as _, RuleSet as _, RuleSwitch as _, ScanRange as _, ScanRequest as _, ScanResponse as _, SetBalancingRequest as _, SetBalancingResponse as _, SetStandingRequest as _, ShardInfo as _, ShardLoad as _, SlowCall as _, SlowCallsRequest as _, SlowCallsResponse as _, SnapshotRequest as _, SnapshotResponse as _, SplitShardRequest as _, SplitShardResponse as _, StatusRequest as _, StatusResponse as _, TableInfo as _, TableLoad as _, TableLoadsRequest as _, TableLoadsResponse as _, TokenInfo as _, TopologyRequest as _, TopologyResponse as _, TransferLeaderRequest as _, TransferLeaderResponse as _, TruncateTableRequest as _, UnfitDocument as _, UnfitDocuments as _, UpgradeRequest as _, UpgradeResponse as _, UserChange as _, UserInfo as _, VerifyViewRequest as _, VerifyViewResponse as _, Versioned as _, ViewDocuments as _, ViewInfo as _, ViewLag as _, ViewState as _, WhoAmIRequest as _, WhoAmIResponse as _, WriteRequest as _, WriteResponse as _, access_change as _, answer as _, auth_client as _, auth_server as _, call as _, changes_request as _, cluster_client as _, cluster_server as _, compare_and_swap_request as _, condition as _, kv_client as _, kv_server as _, operation as _, read_level as _, rule_client as _, rule_server as _, scan_request as _, split_shard_request as _, table_client as _, table_server as _, view_client as _, view_server as _};
use trivet::wire::proto::v1::access_change::{Change as _};
use trivet::wire::proto::v1::answer::{Answer as _};
use trivet::wire::proto::v1::auth_client::{AuthClient as _};
use trivet::wire::proto::v1::auth_server::{Auth as _, AuthServer as _, SERVICE_NAME as _};
use trivet::wire::proto::v1::call::{Call as _};
use trivet::wire::proto::v1::changes_request::{Bounds as _};
use trivet::wire::proto::v1::cluster_client::{ClusterClient as _};
use trivet::wire::proto::v1::cluster_server::{Cluster as _, ClusterServer as _, SERVICE_NAME as _};
use trivet::wire::proto::v1::compare_and_swap_request::{Expected as _};
use trivet::wire::proto::v1::condition::{Test as _};
use trivet::wire::proto::v1::kv_client::{KvClient as _};
use trivet::wire::proto::v1::kv_server::{Kv as _, KvServer as _, SERVICE_NAME as _};
use trivet::wire::proto::v1::operation::{Action as _};
use trivet::wire::proto::v1::read_level::{Level as _};
use trivet::wire::proto::v1::rule_client::{RuleClient as _};
use trivet::wire::proto::v1::rule_server::{Rule as _, RuleServer as _, SERVICE_NAME as _};
use trivet::wire::proto::v1::scan_request::{Bounds as _};
use trivet::wire::proto::v1::split_shard_request::{At as _};
use trivet::wire::proto::v1::table_client::{TableClient as _};
use trivet::wire::proto::v1::table_server::{SERVICE_NAME as _, Table as _, TableServer as _};
use trivet::wire::proto::v1::view_client::{ViewClient as _};
use trivet::wire::proto::v1::view_server::{SERVICE_NAME as _, View as _, ViewServer as _};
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
fn _10() { has!(catalog::Directory: Clone + std::cmp::Eq + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _11<'a>(a0: &catalog::Directory, a1: &'a str) { let _: &'a str = <catalog::Directory>::granted_name(a0, a1); }
fn _12() { let _: catalog::Directory = <catalog::Directory>::empty(); }
fn _13(a0: types::Timestamp, a1: impl std::iter::IntoIterator<Item = (bytes::Bytes, types::Timestamp, bytes::Bytes)>) { let _: types::Result<catalog::Directory> = <catalog::Directory>::from_rows(a0, a1); }
fn _14(a0: &catalog::Directory, a1: impl std::iter::IntoIterator<Item = (bytes::Bytes, types::Timestamp, Option<bytes::Bytes>)>) { let _: types::Result<catalog::Directory> = <catalog::Directory>::apply(a0, a1); }
fn _15(a0: &catalog::Directory) { let _: types::Timestamp = <catalog::Directory>::revision(a0); }
fn _16(a0: &catalog::Directory) { let _: Option<types::ClusterId> = <catalog::Directory>::cluster(a0); }
fn _17(a0: &catalog::Directory) { let _: Option<&catalog::ClusterRow> = <catalog::Directory>::cluster_row(a0); }
fn _18(a0: &catalog::Directory, a1: types::NodeId) { let _: Option<&catalog::NodeRow> = <catalog::Directory>::node(a0, a1); }
fn _19(a0: &catalog::Directory) { let _: _ = <catalog::Directory>::nodes(a0); }
fn _20(a0: &catalog::Directory) { let _: types::Edition = <catalog::Directory>::edition(a0); }
fn _21(a0: &catalog::Directory, a1: types::NodeId) { let _: Option<&catalog::LeftRow> = <catalog::Directory>::left(a0, a1); }
fn _22(a0: &catalog::Directory) { let _: bool = <catalog::Directory>::balancing_is_paused(a0); }
fn _23(a0: &catalog::Directory) { let _: Option<&catalog::RecoveryRow> = <catalog::Directory>::recovery(a0); }
fn _24(a0: &catalog::Directory) { let _: catalog::LevelRow = <catalog::Directory>::level(a0); }
fn _25(a0: &catalog::Directory) { let _: _ = <catalog::Directory>::holds(a0); }
fn _26(a0: &catalog::Directory) { let _: _ = <catalog::Directory>::rules(a0); }
fn _27(a0: &catalog::Directory) { let _: &access::Policy = <catalog::Directory>::policy(a0); }
fn _28(a0: &catalog::Directory, a1: types::TableId, a2: u64) { let _: Option<types::Timestamp> = <catalog::Directory>::held_from(a0, a1, a2); }
fn _29(a0: &catalog::Directory, a1: types::TableId) { let _: Option<&std::sync::Arc<catalog::TableEntry>> = <catalog::Directory>::table(a0, a1); }
fn _30(a0: &catalog::Directory, a1: &str) { let _: Option<&std::sync::Arc<catalog::TableEntry>> = <catalog::Directory>::table_by_name(a0, a1); }
fn _31(a0: &catalog::Directory) { let _: _ = <catalog::Directory>::tables(a0); }
fn _32(a0: &catalog::Directory, a1: &str) { let _: bool = <catalog::Directory>::name_is_taken(a0, a1); }
fn _33(a0: &catalog::Directory, a1: types::TableId) { let _: Option<&types::TableDescriptor> = <catalog::Directory>::descriptor(a0, a1); }
fn _34(a0: &catalog::Directory) { let _: _ = <catalog::Directory>::dropping(a0); }
fn _35(a0: &catalog::Directory, a1: types::ShardId) { let _: Option<&std::sync::Arc<types::ShardDescriptor>> = <catalog::Directory>::shard(a0, a1); }
fn _36(a0: &catalog::Directory, a1: types::ShardId) { let _: Option<&std::sync::Arc<types::ShardDescriptor>> = <catalog::Directory>::serving(a0, a1); }
fn _37(a0: &catalog::Directory) { let _: _ = <catalog::Directory>::shards(a0); }
fn _38(a0: &catalog::Directory) { let _: _ = <catalog::Directory>::carriers(a0); }
fn _39(a0: &catalog::Directory, a1: types::ShardId) { let _: _ = <catalog::Directory>::guests_of(a0, a1); }
fn _40(a0: &catalog::Directory) { let _: _ = <catalog::Directory>::groups(a0); }
fn _41(a0: &catalog::Directory, a1: types::TableId) { let _: _ = <catalog::Directory>::shards_of(a0, a1); }
fn _42(a0: &catalog::Directory, a1: types::ShardId) { let _: bool = <catalog::Directory>::was_dropped(a0, a1); }
fn _43(a0: &catalog::Directory, a1: types::NodeId, a2: types::Incarnation) { let _: _ = <catalog::Directory>::shards_on(a0, a1, a2); }
fn _44(a0: &catalog::Directory) { let _: _ = <catalog::Directory>::stale_replicas(a0); }
fn _45(a0: &catalog::Directory) { let _: std::collections::BTreeMap<types::NodeId, catalog::Load> = <catalog::Directory>::loads(a0); }
fn _46(a0: &catalog::Directory, a1: catalog::Counter) { let _: u64 = <catalog::Directory>::next_id(a0, a1); }
fn _47(a0: &catalog::Directory, a1: &catalog::RowKey) { let _: Option<types::Timestamp> = <catalog::Directory>::version(a0, a1); }
fn _48() { let _: &Vec<types::TableId> = &any::<catalog::HoldRow>().tables; }
fn _49() { let _: &types::Timestamp = &any::<catalog::HoldRow>().from; }
fn _50() { let _: &u64 = &any::<catalog::HoldRow>().until_ms; }
fn _51() { let _: &bool = &any::<catalog::HoldRow>().awaits_next; }
fn _52() { has!(catalog::HoldRow: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _53() { let _: &types::Incarnation = &any::<catalog::LeftRow>().incarnation; }
fn _54() { let _: &u64 = &any::<catalog::LeftRow>().left_ms; }
fn _55() { has!(catalog::LeftRow: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _56() { let _: &types::Level = &any::<catalog::LevelRow>().level; }
fn _57() { let _: &Option<types::Level> = &any::<catalog::LevelRow>().next; }
fn _58() { has!(catalog::LevelRow: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + Default + std::fmt::Debug + Copy); }
fn _59(a0: &catalog::LevelRow) { let _: types::Level = <catalog::LevelRow>::required(a0); }
fn _60() { let _: &u32 = &any::<catalog::Load>().replicas; }
fn _61() { let _: &u32 = &any::<catalog::Load>().leaders; }
fn _62() { has!(catalog::Load: Clone + std::cmp::Eq + std::cmp::PartialEq + Default + std::fmt::Debug + Copy); }
fn _63() { let _: &types::NodeId = &any::<catalog::LostNode>().node; }
fn _64() { let _: &types::Incarnation = &any::<catalog::LostNode>().incarnation; }
fn _65() { let _: &String = &any::<catalog::LostNode>().address; }
fn _66() { has!(catalog::LostNode: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _67() { let _: &u64 = &any::<catalog::NextIds>().table; }
fn _68() { let _: &u64 = &any::<catalog::NextIds>().shard; }
fn _69() { let _: &u64 = &any::<catalog::NextIds>().replica; }
fn _70() { has!(catalog::NextIds: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + Default + std::fmt::Debug + Copy); }
fn _71() { let _: &types::NodeId = &any::<catalog::NodeRow>().id; }
fn _72() { let _: &types::Incarnation = &any::<catalog::NodeRow>().incarnation; }
fn _73() { let _: &String = &any::<catalog::NodeRow>().address; }
fn _74() { let _: &String = &any::<catalog::NodeRow>().http_address; }
fn _75() { let _: &String = &any::<catalog::NodeRow>().zone; }
fn _76() { let _: &String = &any::<catalog::NodeRow>().version; }
fn _77() { let _: &u64 = &any::<catalog::NodeRow>().joined_ms; }
fn _78() { let _: &catalog::NodeState = &any::<catalog::NodeRow>().standing; }
fn _79() { has!(catalog::NodeRow: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _80() { if let catalog::NodeState::Serving = &any::<catalog::NodeState>() { } }
fn _81() { if let catalog::NodeState::Spare = &any::<catalog::NodeState>() { } }
fn _82() { if let catalog::NodeState::Draining = &any::<catalog::NodeState>() { } }
fn _83() { has!(catalog::NodeState: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + Default + std::fmt::Debug + std::hash::Hash + Copy); }
fn _84(a0: &catalog::NodeState) { let _: bool = <catalog::NodeState>::is_serving(a0); }
fn _85(a0: &str) { let _: types::Result<catalog::NodeState> = <catalog::NodeState>::named(a0); }
fn _86(a0: catalog::NodeState) { let _: &'static str = <catalog::NodeState>::as_str(a0); }
fn _87() { let _: &types::ReplicaId = &any::<catalog::RecoveredReplica>().id; }
fn _88() { let _: &types::NodeId = &any::<catalog::RecoveredReplica>().node; }
fn _89() { let _: &types::Incarnation = &any::<catalog::RecoveredReplica>().incarnation; }
fn _90() { has!(catalog::RecoveredReplica: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + Copy); }
fn _91() { let _: &types::ShardId = &any::<catalog::RecoveredShard>().shard; }
fn _92() { let _: &catalog::RecoveredReplica = &any::<catalog::RecoveredShard>().heir; }
fn _93() { let _: &Vec<catalog::RecoveredReplica> = &any::<catalog::RecoveredShard>().others; }
fn _94() { let _: &bool = &any::<catalog::RecoveredShard>().released; }
fn _95() { has!(catalog::RecoveredShard: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _96() { let _: &u64 = &any::<catalog::RecoveryRow>().id; }
fn _97() { let _: &u64 = &any::<catalog::RecoveryRow>().made_ms; }
fn _98() { let _: &Vec<catalog::LostNode> = &any::<catalog::RecoveryRow>().lost; }
fn _99() { let _: &Vec<catalog::RecoveredShard> = &any::<catalog::RecoveryRow>().shards; }
fn _100() { let _: &Vec<types::ShardId> = &any::<catalog::RecoveryRow>().gone; }
fn _101() { let _: &catalog::NextIds = &any::<catalog::RecoveryRow>().next_ids; }
fn _102() { has!(catalog::RecoveryRow: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _103(a0: &catalog::RecoveryRow, a1: &catalog::RecoveryRow) { let _: catalog::RecoveryRow = <catalog::RecoveryRow>::after(a0, a1); }
fn _104(a0: &catalog::RecoveryRow, a1: types::ShardId) { let _: Option<&catalog::RecoveredShard> = <catalog::RecoveryRow>::of(a0, a1); }
fn _105(a0: &catalog::RecoveryRow, a1: types::ShardId) { let _: bool = <catalog::RecoveryRow>::concerns(a0, a1); }
fn _106(a0: &catalog::RecoveryRow, a1: types::NodeId, a2: types::Incarnation) { let _: bool = <catalog::RecoveryRow>::has_lost(a0, a1, a2); }
fn _107() { if let catalog::RowKey::Cluster = &any::<catalog::RowKey>() { } }
fn _108() { if let catalog::RowKey::Node(f0, ..) = &any::<catalog::RowKey>() { let _: &types::NodeId = f0; } }
fn _109() { if let catalog::RowKey::Left(f0, ..) = &any::<catalog::RowKey>() { let _: &types::NodeId = f0; } }
fn _110() { if let catalog::RowKey::Balancing = &any::<catalog::RowKey>() { } }
fn _111() { if let catalog::RowKey::Recovery = &any::<catalog::RowKey>() { } }
fn _112() { if let catalog::RowKey::Level = &any::<catalog::RowKey>() { } }
fn _113() { if let catalog::RowKey::Hold(f0, ..) = &any::<catalog::RowKey>() { let _: &String = f0; } }
fn _114() { if let catalog::RowKey::Rule(f0, ..) = &any::<catalog::RowKey>() { let _: &String = f0; } }
fn _115() { if let catalog::RowKey::Access(f0, ..) = &any::<catalog::RowKey>() { let _: &String = f0; } }
fn _116() { if let catalog::RowKey::Table(f0, ..) = &any::<catalog::RowKey>() { let _: &types::TableId = f0; } }
fn _117() { if let catalog::RowKey::TableName(f0, ..) = &any::<catalog::RowKey>() { let _: &String = f0; } }
fn _118() { if let catalog::RowKey::Shard(f0, f1, ..) = &any::<catalog::RowKey>() { let _: &types::TableId = f0; let _: &types::ShardId = f1; } }
fn _119() { if let catalog::RowKey::Counter(f0, ..) = &any::<catalog::RowKey>() { let _: &catalog::Counter = f0; } }
fn _120() { has!(catalog::RowKey: Clone + std::cmp::Eq + std::cmp::Ord + std::cmp::PartialEq + std::cmp::PartialOrd + std::fmt::Debug + std::hash::Hash); }
fn _121(a0: &catalog::RowKey) { let _: bytes::Bytes = <catalog::RowKey>::encode(a0); }
fn _122(a0: &[u8]) { let _: types::Result<Option<catalog::RowKey>> = <catalog::RowKey>::parse(a0); }
fn _123() { let _: &types::TableDescriptor = &any::<catalog::TableEntry>().descriptor; }
fn _124() { let _: &keyspace::Layout = &any::<catalog::TableEntry>().layout; }
fn _125() { let _: &keyspace::ShardMap = &any::<catalog::TableEntry>().shards; }
fn _126() { has!(catalog::TableEntry: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _127() { let _: &Option<String> = &any::<catalog::change::Alteration>().name; }
fn _128() { let _: &Option<u32> = &any::<catalog::change::Alteration>().replication; }
fn _129() { let _: &Option<u64> = &any::<catalog::change::Alteration>().history_ms; }
fn _130() { let _: &Option<u32> = &any::<catalog::change::Alteration>().read_replicas; }
fn _131() { let _: &Option<String> = &any::<catalog::change::Alteration>().read_replica_zone; }
fn _132() { has!(catalog::change::Alteration: serde::Serialize + Clone + std::cmp::Eq + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _133() { let _: &usize = &catalog::change::CHANGE_MAX; }
fn _134() { let _: &types::TableDescriptor = &any::<catalog::change::Creation>().table; }
fn _135() { let _: &Vec<types::ShardDescriptor> = &any::<catalog::change::Creation>().shards; }
fn _136() { let _: &types::Write = &any::<catalog::change::Creation>().write; }
fn _137() { has!(catalog::change::Creation: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _138() { let _: &usize = &catalog::change::JOINING_MAX; }
fn _139() { let _: &String = &any::<catalog::change::NewTable>().name; }
fn _140() { let _: &types::Partitioning = &any::<catalog::change::NewTable>().partitioning; }
fn _141() { let _: &u32 = &any::<catalog::change::NewTable>().shards; }
fn _142() { let _: &Vec<bytes::Bytes> = &any::<catalog::change::NewTable>().split_points; }
fn _143() { let _: &u32 = &any::<catalog::change::NewTable>().replication; }
fn _144() { let _: &u32 = &any::<catalog::change::NewTable>().desired_replication; }
fn _145() { let _: &u32 = &any::<catalog::change::NewTable>().read_replicas; }
fn _146() { let _: &Option<String> = &any::<catalog::change::NewTable>().read_replica_zone; }
fn _147() { let _: &u64 = &any::<catalog::change::NewTable>().history_ms; }
fn _148() { let _: &Option<types::ViewDescriptor> = &any::<catalog::change::NewTable>().view; }
fn _149() { let _: &bool = &any::<catalog::change::NewTable>().empties; }
fn _150() { has!(catalog::change::NewTable: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _151() { let _: &usize = &catalog::change::REMOVALS_MAX; }
fn _152() { let _: &usize = &catalog::change::REPLACEMENTS_MAX; }
fn _153() { let _: &u32 = &catalog::change::REPLICATION_DEFAULT; }
fn _154() { let _: &u32 = &catalog::change::REPLICATION_MAX; }
fn _155() { let _: &usize = &catalog::change::SHARDS_MAX; }
fn _156() { let _: &u64 = &catalog::change::SYSTEM_HISTORY_MS; }
fn _157() { let _: &&str = &catalog::change::SYSTEM_TABLE; }
fn _158() { let _: &usize = &catalog::change::SYSTEM_VOTERS_MAX; }
fn _159(a0: &catalog::Directory, a1: types::ShardId, a2: types::Epoch) { let _: types::Result<Option<types::Write>> = catalog::change::abandon_merge(a0, a1, a2); }
fn _160(a0: &catalog::Directory, a1: types::ShardId, a2: types::NodeId, a3: types::ReplicaRole) { let _: types::Result<Option<types::Write>> = catalog::change::add_replica(a0, a1, a2, a3); }
fn _161(a0: &catalog::Directory, a1: types::NodeId) { let _: types::Result<Option<types::Write>> = catalog::change::add_system_replica(a0, a1); }
fn _162(a0: &catalog::Directory, a1: &catalog::NodeRow, a2: Option<types::Incarnation>) { let _: types::Result<Option<types::Write>> = catalog::change::admit_node(a0, a1, a2); }
fn _163(a0: &catalog::Directory, a1: types::ShardId, a2: types::Epoch) { let _: types::Result<Option<types::Write>> = catalog::change::adopt_survivor(a0, a1, a2); }
fn _164(a0: &catalog::Directory, a1: &str, a2: &catalog::change::Alteration) { let _: types::Result<(types::TableDescriptor, Option<types::Write>)> = catalog::change::alter_table(a0, a1, a2); }
fn _165(a0: &catalog::Directory, a1: types::ShardId, a2: &[types::ShardId]) { let _: types::Result<Option<types::Write>> = catalog::change::begin_joining(a0, a1, a2); }
fn _166(a0: &catalog::Directory, a1: types::ShardId, a2: &[types::ShardId]) { let _: types::Result<Option<types::Write>> = catalog::change::begin_leaving(a0, a1, a2); }
fn _167(a0: &catalog::Directory, a1: types::ShardId) { let _: types::Result<(types::MergeIntent, Option<types::Write>)> = catalog::change::begin_merge(a0, a1); }
fn _168(a0: &catalog::Directory, a1: types::ShardId, a2: &bytes::Bytes, a3: bool) { let _: types::Result<(types::SplitIntent, Option<types::Write>)> = catalog::change::begin_split(a0, a1, a2, a3); }
fn _169(a0: types::ClusterId, a1: u64, a2: &[catalog::NodeRow]) { let _: types::Result<types::Write> = catalog::change::bootstrap_cluster(a0, a1, a2); }
fn _170(a0: &catalog::Directory, a1: access::PolicyChange, a2: u64) { let _: types::Result<Option<types::Write>> = catalog::change::change_access(a0, a1, a2); }
fn _171(a0: &catalog::Directory, a1: &str, a2: impl std::ops::FnOnce(&mut types::ViewDescriptor)) { let _: types::Result<(types::TableDescriptor, Option<types::Write>)> = catalog::change::change_view(a0, a1, a2); }
fn _172(a0: &catalog::Directory, a1: types::Level) { let _: types::Result<()> = catalog::change::check_level(a0, a1); }
fn _173(a0: &catalog::Directory, a1: types::ShardId, a2: types::NodeId) { let _: types::Result<(types::ShardId, types::Write)> = catalog::change::create_carrier(a0, a1, a2); }
fn _174(a0: &catalog::Directory, a1: &catalog::change::NewTable, a2: impl std::ops::FnOnce(&[types::ShardId]) -> types::Result<Vec<Vec<types::NodeId>>>) { let _: types::Result<catalog::change::Creation> = catalog::change::create_table(a0, a1, a2); }
fn _175(a0: &catalog::Directory, a1: &str) { let _: types::Result<(types::TableId, types::Write)> = catalog::change::drop_table(a0, a1); }
fn _176(a0: &mut types::Write) { let _: () = catalog::change::enforce_from_the_start(a0); }
fn _177(a0: &catalog::Directory, a1: types::TableId) { let _: types::Result<types::Write> = catalog::change::finish_drop(a0, a1); }
fn _178(a0: &catalog::Directory, a1: types::ShardId, a2: types::Epoch, a3: bool) { let _: types::Result<Option<types::Write>> = catalog::change::finish_exchange(a0, a1, a2, a3); }
fn _179(a0: &catalog::Directory, a1: types::ShardId, a2: types::Epoch) { let _: types::Result<Option<types::Write>> = catalog::change::finish_merge(a0, a1, a2); }
fn _180(a0: &catalog::Directory, a1: types::ShardId, a2: types::Epoch) { let _: types::Result<Option<types::Write>> = catalog::change::finish_split(a0, a1, a2); }
fn _181(a0: &catalog::Directory, a1: &str, a2: Option<&catalog::HoldRow>, a3: u64) { let _: types::Result<Option<types::Write>> = catalog::change::hold_history(a0, a1, a2, a3); }
fn _182(a0: &catalog::Directory, a1: &catalog::NodeRow) { let _: types::Result<Option<types::Write>> = catalog::change::join_node(a0, a1); }
fn _183(a0: &catalog::Directory, a1: &types::TableDescriptor) { let _: types::Result<Option<(String, types::Write)>> = catalog::change::mark_ready(a0, a1); }
fn _184(a0: &catalog::Directory, a1: types::ShardId, a2: types::ReplicaId, a3: types::NodeId) { let _: types::Result<(types::ReplicaId, types::Write)> = catalog::change::move_replica(a0, a1, a2, a3); }
fn _185(a0: &str) { let _: String = catalog::change::name_of_next(a0); }
fn _186(a0: &catalog::Directory) { let _: types::Result<Option<types::Write>> = catalog::change::note_desired(a0); }
fn _187(a0: &catalog::Directory, a1: &catalog::RecoveryRow) { let _: types::Result<Option<types::Write>> = catalog::change::note_recovery(a0, a1); }
fn _188(a0: &catalog::Directory, a1: &std::collections::BTreeSet<types::NodeId>, a2: impl std::ops::Fn(types::NodeId) -> bool) { let _: types::Result<Option<types::Write>> = catalog::change::relieve_lost(a0, a1, a2); }
fn _189(a0: &catalog::Directory, a1: types::ShardId, a2: types::Epoch) { let _: types::Result<Option<types::Write>> = catalog::change::remove_carrier(a0, a1, a2); }
fn _190(a0: &catalog::Directory, a1: types::NodeId, a2: u64, a3: impl std::ops::Fn(types::NodeId) -> bool) { let _: types::Result<Option<types::Write>> = catalog::change::remove_node(a0, a1, a2, a3); }
fn _191(a0: &catalog::Directory, a1: types::ShardId, a2: types::ReplicaId) { let _: types::Result<Option<types::Write>> = catalog::change::remove_replica(a0, a1, a2); }
fn _192(a0: &catalog::Directory, a1: types::TableId) { let _: types::Result<(String, types::Write)> = catalog::change::replace_former_view(a0, a1); }
fn _193(a0: &catalog::Directory, a1: &catalog::NodeRow) { let _: types::Result<types::Write> = catalog::change::replace_incarnation(a0, a1); }
fn _194(a0: &catalog::Directory, a1: types::NodeId) { let _: types::Result<Option<types::Write>> = catalog::change::replace_stale_replicas(a0, a1); }
fn _195(a0: &types::Write) { let _: _ = catalog::change::rows_of(a0); }
fn _196(a0: &catalog::Directory, a1: bool) { let _: types::Result<Option<types::Write>> = catalog::change::set_balancing(a0, a1); }
fn _197(a0: &catalog::Directory, a1: catalog::LevelRow) { let _: types::Result<Option<types::Write>> = catalog::change::set_level(a0, a1); }
fn _198(a0: &catalog::Directory, a1: &std::collections::BTreeMap<String, Option<types::Rule>>) { let _: types::Result<Option<types::Write>> = catalog::change::set_rules(a0, a1); }
fn _199(a0: &catalog::Directory, a1: types::NodeId, a2: catalog::NodeState) { let _: types::Result<Option<types::Write>> = catalog::change::set_standing(a0, a1, a2); }
fn _200(a0: &[catalog::NodeRow]) { let _: types::ShardDescriptor = catalog::change::system_shard(a0); }
fn _201(a0: &str) { let _: types::Error = catalog::change::unknown_table(a0); }
fn _202<'a>(a0: &'a catalog::Directory, a1: &str) { let _: types::Result<&'a std::sync::Arc<catalog::TableEntry>> = catalog::change::view_named(a0, a1); }
fn _203<T>(a0: &catalog::RowKey, a1: &[u8]) where T: serde::de::DeserializeOwned { let _: types::Result<T> = catalog::decode_row::<T>(a0, a1); }
fn _204<T>(a0: &T) where T: serde::Serialize { let _: bytes::Bytes = catalog::encode_row::<T>(a0); }
fn _205(a0: &[bytes::Bytes], a1: &mut types::Response) { let _: () = catalog::hide_secrets(a0, a1); }
fn _206(a0: &keyspace::ChangesCursor, a1: &keyspace::Layout, a2: &types::ScanBounds) { let _: bytes::Bytes = <keyspace::ChangesCursor>::encode(a0, a1, a2); }
fn _207(a0: &keyspace::Layout, a1: &[u8]) { let _: bytes::Bytes = <keyspace::Layout>::encode(a0, a1); }
fn _208(a0: &keyspace::ScanCursor, a1: &keyspace::Layout, a2: &types::ScanBounds, a3: bool) { let _: bytes::Bytes = <keyspace::ScanCursor>::encode(a0, a1, a2, a3); }
fn _209(a0: &keyspace::Watermarks) { let _: bytes::Bytes = <keyspace::Watermarks>::encode(a0); }
fn _210() { let _: &u32 = &keyspace::side::APPLIED; }
fn _211() { let _: &u32 = &keyspace::side::OUTCOMES; }
fn _212() { let _: (bytes::Bytes, bytes::Bytes) = keyspace::side::all_departures(); }
fn _213() { let _: (bytes::Bytes, bytes::Bytes) = keyspace::side::all_guests(); }
fn _214(a0: types::ShardId) { let _: bytes::Bytes = keyspace::side::applied(a0); }
fn _215(a0: types::ShardId) { let _: (bytes::Bytes, bytes::Bytes) = keyspace::side::carrier_range(a0); }
fn _216(a0: &bytes::Bytes, a1: &bytes::Bytes) { let _: [(bytes::Bytes, bytes::Bytes); 2] = keyspace::side::content(a0, a1); }
fn _217(a0: types::ShardId) { let _: bytes::Bytes = keyspace::side::departure(a0); }
fn _218(a0: types::ShardId, a1: types::ShardId) { let _: bytes::Bytes = keyspace::side::guest(a0, a1); }
fn _219(a0: types::ShardId) { let _: (bytes::Bytes, bytes::Bytes) = keyspace::side::guests_of(a0); }
fn _220(a0: &[u8], a1: &types::RequestId) { let _: bytes::Bytes = keyspace::side::outcome(a0, a1); }
fn _221(a0: &[u8], a1: &[u8]) { let _: (bytes::Bytes, bytes::Bytes) = keyspace::side::outcome_range(a0, a1); }
fn _222(a0: &[u8]) { let _: Option<(&[u8], types::RequestId)> = keyspace::side::outcome_split(a0); }
fn _223(a0: &[u8]) { let _: Option<types::ShardId> = keyspace::side::shard_of(a0); }
fn _224() { let _: &usize = &keyspace::version::TIMESTAMP_BYTES; }
fn _225(a0: &[u8], a1: types::Timestamp) { let _: bytes::Bytes = keyspace::version::key(a0, a1); }
fn _226(a0: &[u8]) { let _: bytes::Bytes = keyspace::version::lower(a0); }
fn _227(a0: &[u8]) { let _: &[u8] = keyspace::version::prefix(a0); }
fn _228(a0: &[u8]) { let _: Option<(&[u8], types::Timestamp)> = keyspace::version::split(a0); }
fn _229(a0: &[u8]) { let _: bytes::Bytes = keyspace::version::upper(a0); }
fn _230(a0: std::time::Duration, a1: impl std::convert::Into<std::time::Instant>) { let _: limits::Admission = <limits::Admission>::new(a0, a1); }
fn _231<T>(a0: &limits::Admission, a1: types::Rank, a2: impl std::ops::FnOnce() -> T) where T: std::convert::Into<std::time::Instant> { let _: bool = <limits::Admission>::admits::<T>(a0, a1, a2); }
fn _232(a0: &limits::Admission, a1: types::Rank) { let _: bool = <limits::Admission>::still_admits(a0, a1); }
fn _233(a0: &limits::Admission, a1: u32) { let _: () = <limits::Admission>::complete(a0, a1); }
fn _234(a0: &limits::Admission, a1: std::time::Duration, a2: impl std::convert::Into<std::time::Instant>) { let _: Option<std::time::Duration> = <limits::Admission>::note_wait(a0, a1, a2); }
fn _235() { let _: &u64 = &limits::CLOCKS_AGREE_MS; }
fn _236() { let _: &u64 = &limits::CLOCK_NOTED_MS; }
fn _237() { has!(limits::ClockJudge: Default + std::fmt::Debug); }
fn _238(a0: &limits::ClockJudge) { let _: bool = <limits::ClockJudge>::is_confirmed(a0); }
fn _239(a0: &mut limits::ClockJudge, a1: (i64, i64), a2: &[limits::Clocks], a3: usize, a4: impl std::convert::Into<std::time::Instant>) { let _: limits::Judgement = <limits::ClockJudge>::judge(a0, a1, a2, a3, a4); }
fn _240() { let _: &i64 = &any::<limits::Clocks>().machine; }
fn _241() { let _: &Option<i64> = &any::<limits::Clocks>().kept; }
fn _242() { has!(limits::Clocks: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + Copy); }
fn _243() { let _: &i64 = &any::<limits::Judgement>().kept; }
fn _244() { let _: &Option<i64> = &any::<limits::Judgement>().agreed; }
fn _245() { let _: &bool = &any::<limits::Judgement>().disputed; }
fn _246() { has!(limits::Judgement: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + Copy); }
fn _247() { let _: &std::time::Duration = &limits::NEW_TIME_AFTER; }
fn _248() { has!(limits::Reserve: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + Copy); }
fn _249(a0: u64) { let _: limits::Reserve = <limits::Reserve>::new(a0); }
fn _250(a0: limits::Reserve, a1: limits::Room, a2: u64) { let _: limits::Room = <limits::Reserve>::judge(a0, a1, a2); }
fn _251() { has!(limits::RetryBudget: Clone + std::fmt::Debug); }
fn _252(a0: f64, a1: f64, a2: impl std::convert::Into<std::time::Instant>) { let _: limits::RetryBudget = <limits::RetryBudget>::new(a0, a1, a2); }
fn _253(a0: limits::RetryBudget, a1: f64) { let _: limits::RetryBudget = <limits::RetryBudget>::with_gain(a0, a1); }
fn _254(a0: &mut limits::RetryBudget, a1: impl std::convert::Into<std::time::Instant>) { let _: () = <limits::RetryBudget>::earn(a0, a1); }
fn _255(a0: &mut limits::RetryBudget, a1: impl std::convert::Into<std::time::Instant>) { let _: bool = <limits::RetryBudget>::try_spend(a0, a1); }
fn _256(a0: &mut limits::RetryBudget) { let _: () = <limits::RetryBudget>::refund(a0); }
fn _257() { if let limits::Room::None = &any::<limits::Room>() { } }
fn _258() { if let limits::Room::Little = &any::<limits::Room>() { } }
fn _259() { if let limits::Room::Enough = &any::<limits::Room>() { } }
fn _260() { has!(limits::Room: Clone + std::cmp::Eq + std::cmp::Ord + std::cmp::PartialEq + std::cmp::PartialOrd + std::fmt::Debug + Copy); }
fn _261(a0: u8) { let _: limits::Room = <limits::Room>::from_number(a0); }
fn _262() { has!(limits::Sliding: Clone + std::fmt::Debug + Copy); }
fn _263(a0: impl std::convert::Into<std::time::Instant>) { let _: limits::Sliding = <limits::Sliding>::new(a0); }
fn _264(a0: &mut limits::Sliding) { let _: () = <limits::Sliding>::add(a0); }
fn _265(a0: &mut limits::Sliding, a1: std::time::Duration, a2: impl std::convert::Into<std::time::Instant>) { let _: f64 = <limits::Sliding>::count(a0, a1, a2); }
fn _266(a0: &mut limits::Sliding, a1: f64, a2: std::time::Duration, a3: impl std::convert::Into<std::time::Instant>) { let _: std::time::Duration = <limits::Sliding>::wait(a0, a1, a2, a3); }
fn _267() { has!(limits::Window: std::fmt::Debug); }
fn _268() { let _: &usize = &<limits::Window>::FIRST; }
fn _269(a0: std::time::Duration) { let _: bool = <limits::Window>::is_busy(a0); }
fn _270(a0: impl std::convert::Into<std::time::Instant>) { let _: limits::Window = <limits::Window>::new(a0); }
fn _271(a0: &limits::Window) { let _: usize = <limits::Window>::size(a0); }
fn _272(a0: &limits::Window, a1: usize) { let _: bool = <limits::Window>::is_tight(a0, a1); }
fn _273(a0: &mut limits::Window, a1: impl std::convert::Into<std::time::Instant>) { let _: () = <limits::Window>::begin(a0, a1); }
fn _274(a0: &mut limits::Window, a1: usize) { let _: () = <limits::Window>::note_calls(a0, a1); }
fn _275(a0: &mut limits::Window) { let _: () = <limits::Window>::note_answer(a0); }
fn _276(a0: &mut limits::Window, a1: std::time::Duration, a2: impl std::convert::Into<std::time::Instant>) { let _: Option<std::time::Duration> = <limits::Window>::note_wait(a0, a1, a2); }
fn _277(a0: i64) { let _: String = limits::apart(a0); }
fn _278(a0: i64, a1: i64) { let _: bool = limits::clocks_agree(a0, a1); }
fn _279(a0: f64, a1: &mut [f64]) { let _: f64 = limits::part(a0, a1); }
async fn _280<T>(a0: &queue::Leases, a1: &queue::Lease, a2: std::time::Duration, a3: impl std::future::Future<Output = T>) { let _: types::Result<T> = <queue::Leases>::hold::<T>(a0, a1, a2, a3).await; }
async fn _281<F, E>(a0: &queue::Queue, a1: &queue::Work, a2: impl std::ops::Fn(queue::Job) -> F + Sync) where F: std::future::Future<Output = types::Result<(), E>> + Send, E: std::fmt::Display { let _: types::Result<()> = <queue::Queue>::work::<F, E>(a0, a1, a2).await; }
fn _282() { let _: &_ = &any::<queue::Work>().stop; }
fn _283<This>(a0: &This, a1: &mut std::task::Context<'_>) where This: runtime::Guard { let _: std::io::Result<()> = <This as runtime::Guard>::may_read(a0, a1); }
fn _284<S, G>(a0: S, a1: G) { let _: runtime::Guarded<S, G> = <runtime::Guarded<S, G>>::new(a0, a1); }
fn _285<S, G>(a0: &runtime::Guarded<S, G>) { let _: &G = <runtime::Guarded<S, G>>::guard(a0); }
fn _286<S, G>(a0: &runtime::Guarded<S, G>) { let _: &S = <runtime::Guarded<S, G>>::stream(a0); }
async fn _287(a0: &runtime::Lifecycle, a1: impl std::future::Future<Output = ()>) { let _: () = <runtime::Lifecycle>::run_until_stopping(a0, a1).await; }
fn _288<T>(a0: &mut runtime::Stopwatch, a1: &runtime::Clock, a2: Option<types::TraceParent>, a3: impl std::ops::FnOnce() -> T) { let _: T = <runtime::Stopwatch>::lap::<T>(a0, a1, a2, a3); }
fn _289() { let _: _ = runtime::cryptography(); }
fn _290() { if let runtime::planted::Bug::UnconfirmedRead = &any::<runtime::planted::Bug>() { } }
fn _291() { if let runtime::planted::Bug::FollowerRead = &any::<runtime::planted::Bug>() { } }
fn _292() { if let runtime::planted::Bug::OutcomesLostInSnapshot = &any::<runtime::planted::Bug>() { } }
fn _293() { if let runtime::planted::Bug::AckBeforeSync = &any::<runtime::planted::Bug>() { } }
fn _294() { if let runtime::planted::Bug::CallbacksOutOfOrder = &any::<runtime::planted::Bug>() { } }
fn _295() { if let runtime::planted::Bug::LeaderRestore = &any::<runtime::planted::Bug>() { } }
fn _296() { if let runtime::planted::Bug::TtlResurrection = &any::<runtime::planted::Bug>() { } }
fn _297() { if let runtime::planted::Bug::ConditionBeforeLog = &any::<runtime::planted::Bug>() { } }
fn _298() { if let runtime::planted::Bug::TornBatch = &any::<runtime::planted::Bug>() { } }
fn _299() { if let runtime::planted::Bug::ForgottenAttempt = &any::<runtime::planted::Bug>() { } }
fn _300() { if let runtime::planted::Bug::TornSplit = &any::<runtime::planted::Bug>() { } }
fn _301() { if let runtime::planted::Bug::WrongEpochAccepted = &any::<runtime::planted::Bug>() { } }
fn _302() { if let runtime::planted::Bug::AgeUnderReported = &any::<runtime::planted::Bug>() { } }
fn _303() { if let runtime::planted::Bug::UnsealedMerge = &any::<runtime::planted::Bug>() { } }
fn _304() { if let runtime::planted::Bug::ScanSkipsAtSplit = &any::<runtime::planted::Bug>() { } }
fn _305() { if let runtime::planted::Bug::ChangesOfALaggard = &any::<runtime::planted::Bug>() { } }
fn _306() { if let runtime::planted::Bug::TailAcrossAGap = &any::<runtime::planted::Bug>() { } }
fn _307() { if let runtime::planted::Bug::SilentTrim = &any::<runtime::planted::Bug>() { } }
fn _308() { if let runtime::planted::Bug::SkippedViewEvent = &any::<runtime::planted::Bug>() { } }
fn _309() { if let runtime::planted::Bug::CursorBeforeRows = &any::<runtime::planted::Bug>() { } }
fn _310() { if let runtime::planted::Bug::WatermarkFallsBack = &any::<runtime::planted::Bug>() { } }
fn _311() { if let runtime::planted::Bug::IntakeTwice = &any::<runtime::planted::Bug>() { } }
fn _312() { if let runtime::planted::Bug::TokenOfTheView = &any::<runtime::planted::Bug>() { } }
fn _313() { if let runtime::planted::Bug::StopAtReplaced = &any::<runtime::planted::Bug>() { } }
fn _314() { if let runtime::planted::Bug::ClockFollowedAnywhere = &any::<runtime::planted::Bug>() { } }
fn _315() { if let runtime::planted::Bug::RefusedAfterSending = &any::<runtime::planted::Bug>() { } }
fn _316() { if let runtime::planted::Bug::OlderRules = &any::<runtime::planted::Bug>() { } }
fn _317() { if let runtime::planted::Bug::CopyNeverAges = &any::<runtime::planted::Bug>() { } }
fn _318() { if let runtime::planted::Bug::JoinsSentRead = &any::<runtime::planted::Bug>() { } }
fn _319() { if let runtime::planted::Bug::OldTokenAccepted = &any::<runtime::planted::Bug>() { } }
fn _320() { if let runtime::planted::Bug::JobBeforeHead = &any::<runtime::planted::Bug>() { } }
fn _321() { if let runtime::planted::Bug::TornGuests = &any::<runtime::planted::Bug>() { } }
fn _322() { if let runtime::planted::Bug::GuestReadAfterLeaving = &any::<runtime::planted::Bug>() { } }
fn _323() { if let runtime::planted::Bug::GuestWrittenAfterLeaving = &any::<runtime::planted::Bug>() { } }
fn _324() { has!(runtime::planted::Bug: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug + Copy); }
fn _325() { let _: &[runtime::planted::Bug; 34] = &<runtime::planted::Bug>::ALL; }
fn _326(a0: runtime::planted::Bug) { let _: &'static str = <runtime::planted::Bug>::name(a0); }
fn _327(a0: runtime::planted::Bug) { let _: bool = runtime::planted::is(a0); }
fn _328<const N: usize>() { let _: [u8; N] = runtime::secret_bytes::<N>(); }
fn _329() { let _: &std::time::Duration = &any::<runtime::simulation::DiskPace>().write; }
fn _330() { let _: &std::time::Duration = &any::<runtime::simulation::DiskPace>().sync; }
fn _331() { let _: &std::time::Duration = &any::<runtime::simulation::DiskPace>().work; }
fn _332() { has!(runtime::simulation::DiskPace: Clone + Default + std::fmt::Debug + Copy); }
fn _333() { has!(runtime::simulation::Scope: Clone + std::cmp::Eq + std::cmp::Ord + std::cmp::PartialEq + std::cmp::PartialOrd + std::fmt::Debug + std::hash::Hash + Copy); }
fn _334() { let _: runtime::simulation::Scope = <runtime::simulation::Scope>::start(); }
fn _335() { let _: runtime::simulation::Scope = <runtime::simulation::Scope>::current(); }
fn _336<F>(a0: runtime::simulation::Scope, a1: F) where F: std::future::Future + Send + 'static, <F as std::future::Future>::Output: Send + 'static { let _: runtime::Task<F::Output> = <runtime::simulation::Scope>::spawn::<F>(a0, a1); }
fn _337(a0: runtime::simulation::Scope) { let _: () = <runtime::simulation::Scope>::pause(a0); }
fn _338(a0: runtime::simulation::Scope) { let _: () = <runtime::simulation::Scope>::resume(a0); }
fn _339(a0: runtime::simulation::Scope) { let _: () = <runtime::simulation::Scope>::end(a0); }
fn _340(a0: runtime::simulation::Scope, a1: i64) { let _: () = <runtime::simulation::Scope>::set_skew_ms(a0, a1); }
fn _341(a0: runtime::simulation::Scope, a1: runtime::simulation::DiskPace) { let _: () = <runtime::simulation::Scope>::set_pace(a0, a1); }
fn _342() { let _: &u64 = &any::<runtime::simulation::Settings>().seed; }
fn _343() { let _: &u64 = &any::<runtime::simulation::Settings>().wall_ms; }
fn _344() { let _: &u64 = &any::<runtime::simulation::Settings>().put_off_per_mille; }
fn _345() { has!(runtime::simulation::Settings: Clone + std::fmt::Debug + Copy); }
fn _346() { let _: bool = runtime::simulation::active(); }
async fn _347() { let _: () = runtime::simulation::disk_syncs().await; }
async fn _348() { let _: () = runtime::simulation::disk_writes().await; }
fn _349(a0: runtime::simulation::Settings) { let _: runtime::simulation::Entered = runtime::simulation::enter(a0); }
fn _350<F>(a0: runtime::Wait, a1: F) where F: std::future::Future + std::marker::Unpin { let _: _ = runtime::waiting::<F>(a0, a1); }
fn _351() { has!(wire::AccessToken: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _352(a0: &str) { let _: types::Result<wire::AccessToken> = <wire::AccessToken>::new(a0); }
fn _353() { let _: &&str = &wire::CLASS_HEADER; }
fn _354() { has!(wire::Channel: Clone + std::fmt::Debug); }
async fn _355(a0: &str, a1: &tonic::transport::Endpoint) { let _: Result<wire::Channel, tonic::codegen::StdError> = <wire::Channel>::connect(a0, a1).await; }
async fn _356(a0: &wire::Credentials, a1: &str, a2: &tonic::transport::Endpoint) { let _: Result<wire::Channel, tonic::codegen::StdError> = <wire::Channel>::connect_as(a0, a1, a2).await; }
fn _357(a0: wire::Channel, a1: wire::channel::Meant) { let _: wire::Channel = <wire::Channel>::meant_for(a0, a1); }
fn _358() { has!(wire::Credentials: Clone + Default + std::fmt::Debug); }
fn _359(a0: Option<wire::Tls>, a1: Option<wire::AccessToken>) { let _: types::Result<wire::Credentials> = <wire::Credentials>::new(a0, a1); }
fn _360(a0: &wire::Credentials) { let _: bool = <wire::Credentials>::is_node(a0); }
fn _361() { let _: &u64 = &any::<wire::IncomingCall>().id; }
fn _362() { let _: &types::Result<(String, types::Request)> = &any::<wire::IncomingCall>().question; }
fn _363() { let _: &bool = &any::<wire::IncomingCall>().single; }
fn _364() { let _: &bool = &any::<wire::IncomingCall>().partial; }
fn _365() { let _: &Option<std::time::Duration> = &any::<wire::IncomingCall>().patience; }
fn _366() { let _: &bool = &any::<wire::IncomingCall>().forwarded; }
fn _367() { let _: &Option<types::TableId> = &any::<wire::IncomingCall>().table; }
fn _368() { let _: &Option<types::Rank> = &any::<wire::IncomingCall>().rank; }
fn _369() { let _: &String = &any::<wire::IncomingCall>().user; }
fn _370() { let _: &Option<std::time::Duration> = &any::<wire::IncomingCall>().older; }
fn _371() { let _: &Option<types::TraceParent> = &any::<wire::IncomingCall>().trace; }
fn _372() { has!(wire::IncomingCall: std::fmt::Debug); }
fn _373<This>(a0: This) where This: wire::Question { let _: types::Result<(String, types::Request)> = <This as wire::Question>::convert(a0); }
fn _374<This>(a0: &This) where This: wire::Question { let _: Option<std::time::Duration> = <This as wire::Question>::older(a0); }
fn _375<This>(a0: This, a1: &types::Limits) where This: wire::Question { let _: types::Result<(String, types::Request)> = <This as wire::Question>::decode(a0, a1); }
fn _376() { let _: &usize = &wire::REQUEST_BYTES_MAX; }
fn _377() { let _: &usize = &wire::RESPONSE_BYTES_MAX; }
fn _378() { has!(wire::Tls: Clone + std::cmp::Eq + std::cmp::PartialEq + std::fmt::Debug); }
fn _379(a0: impl std::convert::AsRef<std::path::Path>) { let _: types::Result<wire::Tls> = <wire::Tls>::with_ca(a0); }
fn _380(a0: impl std::convert::AsRef<std::path::Path>) { let _: types::Result<wire::Tls> = <wire::Tls>::with_certificate(a0); }
fn _381(a0: &std::path::Path, a1: Option<&std::path::Path>, a2: &str) { let _: types::Result<wire::Tls> = <wire::Tls>::new(a0, a1, a2); }
fn _382() { let _: &&str = &wire::USER_HEADER; }
fn _383(a0: &wire::access::AccessChange, a1: &mut impl bytes::BufMut) { let _: () = <wire::access::AccessChange>::encode(a0, a1); }
fn _384(a0: &mut Option<wire::access::AccessChange>, a1: u32, a3: &mut impl bytes::Buf) { let _: Result<(), _> = <wire::access::AccessChange>::merge(a0, a1, any(), a3, any()); }
fn _385(a0: &wire::access::AccessChange) { let _: usize = <wire::access::AccessChange>::encoded_len(a0); }
fn _386(a0: wire::admin::NewTable) { let _: wire::proto::v1::CreateTableRequest = <wire::admin::NewTable>::encode(a0); }
fn _387(a0: wire::admin::NewView) { let _: wire::proto::v1::CreateViewRequest = <wire::admin::NewView>::encode(a0); }
fn _388(a0: wire::admin::SplitPoint) { let _: Option<wire::proto::v1::split_shard_request::At> = <wire::admin::SplitPoint>::encode(a0); }
fn _389(a0: u64, a1: bool, a2: types::Result<types::Response>) { let _: wire::proto::v1::Answer = wire::answer(a0, a1, a2); }
fn _390(a0: wire::proto::v1::Call, a1: &types::Limits) { let _: wire::IncomingCall = wire::call(a0, a1); }
fn _391() { let _: &&str = &wire::channel::CLUSTER_HEADER; }
fn _392(a0: Option<std::rc::Rc<wire::channel::Dial>>) { let _: () = wire::channel::dial_with(a0); }
fn _393<'a>(a0: &'a (dyn std::error::Error + 'static)) { let _: Option<&'a wire::tls::Distrust> = wire::channel::distrust(a0); }
async fn _394(a0: &str) { let _: std::io::Result<Vec<String>> = wire::channel::resolve(a0).await; }
fn _395(a0: &(dyn std::error::Error + 'static)) { let _: String = wire::channel::why_not(a0); }
fn _396(a0: &mut types::Request, a1: &types::Limits) { let _: types::Result<()> = wire::check(a0, a1); }
fn _397(a0: wire::proto::v1::Answer, a1: bool) { let _: types::Result<types::Response> = wire::decode_answer(a0, a1); }
fn _398<'a>(a0: u64, a1: impl std::convert::Into<types::TableRef<'a>>, a2: &types::Request, a3: std::time::Duration, a4: bool) { let _: wire::proto::v1::Call = wire::encode_call(a0, a1, a2, a3, a4); }
fn _399(a0: types::Header) { let _: wire::proto::v1::Header = wire::encode_header(a0); }
fn _400(a0: std::time::Duration) { let _: u32 = wire::encode_patience(a0); }
fn _401(a0: wire::proto::v1::Failure, a1: bool) { let _: types::Error = wire::error_of_failure(a0, a1); }
fn _402(a0: &tonic::Status, a1: bool) { let _: types::Error = wire::error_of_status(a0, a1); }
fn _403() { let _: &&str = &wire::errors::DOMAIN; }
fn _404(a0: types::Reason) { let _: _ = wire::errors::code(a0); }
fn _405(a0: &tonic::Status) { let _: Option<tonic::Status> = wire::explain(a0); }
fn _406() { let _: &Vec<_> = &any::<wire::pem::Pem>().authorities; }
fn _407() { let _: &std::sync::Arc<_> = &any::<wire::pem::Pem>().roots; }
fn _408() { let _: &Option<std::sync::Arc<_>> = &any::<wire::pem::Pem>().own; }
fn _409(a0: &wire::pem::Pem) { let _: &[_] = <wire::pem::Pem>::chain(a0); }
fn _410(a0: &std::path::Path) { let _: types::Result<Vec<_>> = wire::pem::certificates(a0); }
fn _411() { let _: String = wire::pem::flaw(any()); }
fn _412() { let _: std::sync::Arc<_> = wire::pem::provider(); }
fn _413() { let _: &u64 = &any::<wire::proto::internal::Abandon>().epoch; }
fn _414() { let _: &u64 = &any::<wire::proto::internal::Abandon>().next; }
fn _415() { has!(wire::proto::internal::Abandon: prost::Message + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _416() { let _: &u64 = &any::<wire::proto::internal::Absorb>().epoch; }
fn _417() { let _: &u64 = &any::<wire::proto::internal::Absorb>().right; }
fn _418() { let _: &u64 = &any::<wire::proto::internal::Absorb>().sealed; }
fn _419() { let _: &bytes::Bytes = &any::<wire::proto::internal::Absorb>().end; }
fn _420() { let _: &u64 = &any::<wire::proto::internal::Absorb>().members_at; }
fn _421() { has!(wire::proto::internal::Absorb: prost::Message + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _422() { let _: &Option<wire::proto::internal::Vote> = &any::<wire::proto::internal::AppendRequest>().vote; }
fn _423() { let _: &Option<wire::proto::internal::LogId> = &any::<wire::proto::internal::AppendRequest>().previous; }
fn _424() { let _: &Option<wire::proto::internal::LogId> = &any::<wire::proto::internal::AppendRequest>().commit; }
fn _425() { let _: &Vec<bytes::Bytes> = &any::<wire::proto::internal::AppendRequest>().entries; }
fn _426() { let _: &u64 = &any::<wire::proto::internal::AppendRequest>().held; }
fn _427() { has!(wire::proto::internal::AppendRequest: prost::Message + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _428() { let _: &Option<wire::proto::internal::append_response::Outcome> = &any::<wire::proto::internal::AppendResponse>().outcome; }
fn _429() { has!(wire::proto::internal::AppendResponse: prost::Message + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _430() { let _: &bytes::Bytes = &any::<wire::proto::internal::AppliedState>().mark; }
fn _431() { let _: &u64 = &any::<wire::proto::internal::AppliedState>().last_timestamp; }
fn _432() { let _: &u64 = &any::<wire::proto::internal::AppliedState>().horizon; }
fn _433() { let _: &u64 = &any::<wire::proto::internal::AppliedState>().epoch; }
fn _434() { let _: &bytes::Bytes = &any::<wire::proto::internal::AppliedState>().start; }
fn _435() { let _: &bytes::Bytes = &any::<wire::proto::internal::AppliedState>().end; }
fn _436() { let _: &u32 = &any::<wire::proto::internal::AppliedState>().table; }
fn _437() { let _: &u64 = &any::<wire::proto::internal::AppliedState>().requests_from_ms; }
fn _438() { let _: &u64 = &any::<wire::proto::internal::AppliedState>().issued_max_ms; }
fn _439() { let _: &u64 = &any::<wire::proto::internal::AppliedState>().carried_until; }
fn _440() { let _: &u64 = &any::<wire::proto::internal::AppliedState>().divided_at; }
fn _441() { let _: &u64 = &any::<wire::proto::internal::AppliedState>().sealed_for; }
fn _442() { let _: &Vec<u64> = &any::<wire::proto::internal::AppliedState>().absorbed; }
fn _443() { let _: &u64 = &any::<wire::proto::internal::AppliedState>().written_last; }
fn _444() { let _: &u64 = &any::<wire::proto::internal::AppliedState>().written_since; }
fn _445() { let _: &u64 = &any::<wire::proto::internal::AppliedState>().written_before; }
fn _446() { let _: &Vec<wire::proto::internal::Trimmed> = &any::<wire::proto::internal::AppliedState>().trimmed; }
fn _447() { let _: &bytes::Bytes = &any::<wire::proto::internal::AppliedState>().watermarks; }
fn _448() { has!(wire::proto::internal::AppliedState: prost::Message + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _449() { let _: &u64 = &any::<wire::proto::internal::AskRequest>().cluster; }
fn _450() { let _: &u64 = &any::<wire::proto::internal::AskRequest>().from_node; }
fn _451() { let _: &String = &any::<wire::proto::internal::AskRequest>().kind; }
fn _452() { let _: &bytes::Bytes = &any::<wire::proto::internal::AskRequest>().body; }
fn _453() { let _: &u64 = &any::<wire::proto::internal::AskRequest>().to_node; }
fn _454() { has!(wire::proto::internal::AskRequest: prost::Message + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _455() { let _: &bytes::Bytes = &any::<wire::proto::internal::AskResponse>().body; }
fn _456() { has!(wire::proto::internal::AskResponse: prost::Message + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _457() { let _: &u64 = &any::<wire::proto::internal::ChildReplica>().replica; }
fn _458() { let _: &u64 = &any::<wire::proto::internal::ChildReplica>().node; }
fn _459() { let _: &bool = &any::<wire::proto::internal::ChildReplica>().voter; }
fn _460() { let _: &u64 = &any::<wire::proto::internal::ChildReplica>().incarnation; }
fn _461() { has!(wire::proto::internal::ChildReplica: prost::Message + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _462() { let _: &bytes::Bytes = &any::<wire::proto::internal::Clearing>().view_start; }
fn _463() { let _: &bytes::Bytes = &any::<wire::proto::internal::Clearing>().view_end; }
fn _464() { let _: &bytes::Bytes = &any::<wire::proto::internal::Clearing>().source_start; }
fn _465() { let _: &bytes::Bytes = &any::<wire::proto::internal::Clearing>().source_end; }
fn _466() { let _: &Option<wire::proto::internal::Position> = &any::<wire::proto::internal::Clearing>().stood; }
fn _467() { has!(wire::proto::internal::Clearing: prost::Message + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _468() { let _: &Option<wire::proto::internal::RequestId> = &any::<wire::proto::internal::Command>().request; }
fn _469() { let _: &u64 = &any::<wire::proto::internal::Command>().epoch; }
fn _470() { let _: &Vec<wire::proto::internal::Condition> = &any::<wire::proto::internal::Command>().conditions; }
fn _471() { let _: &Vec<wire::proto::internal::Operation> = &any::<wire::proto::internal::Command>().operations; }
fn _472() { let _: &Option<Box<wire::proto::internal::Upkeep>> = &any::<wire::proto::internal::Command>().upkeep; }
fn _473() { has!(wire::proto::internal::Command: prost::Message + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _474() { let _: &bytes::Bytes = &any::<wire::proto::internal::Condition>().key; }
fn _475() { let _: &Option<wire::proto::internal::condition::Test> = &any::<wire::proto::internal::Condition>().test; }
fn _476() { has!(wire::proto::internal::Condition: prost::Message + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _477() { let _: &Vec<u64> = &any::<wire::proto::internal::Config>().voters; }
fn _478() { has!(wire::proto::internal::Config: prost::Message + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _479() { let _: &bool = &any::<wire::proto::internal::ConfirmQuestion>().awaited; }
fn _480() { has!(wire::proto::internal::ConfirmQuestion: prost::Message + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _481() { let _: &u64 = &any::<wire::proto::internal::ConfirmedIndex>().index; }
fn _482() { has!(wire::proto::internal::ConfirmedIndex: prost::Message + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _483() { let _: &bytes::Bytes = &any::<wire::proto::internal::Departure>().state; }
fn _484() { let _: &u64 = &any::<wire::proto::internal::Departure>().carrier; }
fn _485() { let _: &Option<wire::proto::internal::Leaver> = &any::<wire::proto::internal::Departure>().leaver; }
fn _486() { has!(wire::proto::internal::Departure: prost::Message + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _487() { let _: &Option<wire::proto::internal::LogId> = &any::<wire::proto::internal::Entry>().id; }
fn _488() { let _: &Option<wire::proto::internal::entry::Payload> = &any::<wire::proto::internal::Entry>().payload; }
fn _489() { has!(wire::proto::internal::Entry: prost::Message + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _490() { let _: &u64 = &any::<wire::proto::internal::Exchange>().epoch; }
fn _491() { let _: &u64 = &any::<wire::proto::internal::Exchange>().sealed; }
fn _492() { let _: &u64 = &any::<wire::proto::internal::Exchange>().members_at; }
fn _493() { let _: &Vec<u64> = &any::<wire::proto::internal::Exchange>().joining; }
fn _494() { let _: &Vec<wire::proto::internal::Leaver> = &any::<wire::proto::internal::Exchange>().leaving; }
fn _495() { has!(wire::proto::internal::Exchange: prost::Message + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _496() { let _: &u64 = &any::<wire::proto::internal::Frame>().group; }
fn _497() { let _: &u64 = &any::<wire::proto::internal::Frame>().from_replica; }
fn _498() { let _: &u64 = &any::<wire::proto::internal::Frame>().to_replica; }
fn _499() { let _: &u32 = &any::<wire::proto::internal::Frame>().kind; }
fn _500() { let _: &u64 = &any::<wire::proto::internal::Frame>().correlation; }
fn _501() { let _: &bool = &any::<wire::proto::internal::Frame>().answer; }
fn _502() { let _: &bytes::Bytes = &any::<wire::proto::internal::Frame>().payload; }
fn _503() { let _: &Option<String> = &any::<wire::proto::internal::Frame>().refused; }
fn _504() { has!(wire::proto::internal::Frame: prost::Message + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _505(a0: &wire::proto::internal::Frame) { let _: &str = <wire::proto::internal::Frame>::refused(a0); }
fn _506() { let _: &u64 = &any::<wire::proto::internal::FrameBatch>().cluster; }
fn _507() { let _: &u64 = &any::<wire::proto::internal::FrameBatch>().from_node; }
fn _508() { let _: &u64 = &any::<wire::proto::internal::FrameBatch>().to_node; }
fn _509() { let _: &Vec<wire::proto::internal::Frame> = &any::<wire::proto::internal::FrameBatch>().frames; }
fn _510() { has!(wire::proto::internal::FrameBatch: prost::Message + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _511() { let _: &Vec<wire::proto::internal::ListedGuest> = &any::<wire::proto::internal::GuestList>().guests; }
fn _512() { has!(wire::proto::internal::GuestList: prost::Message + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _513() { let _: &bytes::Bytes = &any::<wire::proto::internal::Intake>().view_start; }
fn _514() { let _: &bytes::Bytes = &any::<wire::proto::internal::Intake>().view_end; }
fn _515() { let _: &bytes::Bytes = &any::<wire::proto::internal::Intake>().source_start; }
fn _516() { let _: &bytes::Bytes = &any::<wire::proto::internal::Intake>().source_end; }
fn _517() { let _: &Option<wire::proto::internal::Position> = &any::<wire::proto::internal::Intake>().from; }
fn _518() { let _: &Option<wire::proto::internal::Position> = &any::<wire::proto::internal::Intake>().to; }
fn _519() { let _: &Vec<bytes::Bytes> = &any::<wire::proto::internal::Intake>().effects; }
fn _520() { has!(wire::proto::internal::Intake: prost::Message + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _521() { let _: &u64 = &any::<wire::proto::internal::Leaver>().shard; }
fn _522() { let _: &u32 = &any::<wire::proto::internal::Leaver>().generation; }
fn _523() { let _: &Vec<wire::proto::internal::ChildReplica> = &any::<wire::proto::internal::Leaver>().replicas; }
fn _524() { has!(wire::proto::internal::Leaver: prost::Message + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _525() { let _: &u64 = &any::<wire::proto::internal::ListedGuest>().shard; }
fn _526() { let _: &bytes::Bytes = &any::<wire::proto::internal::ListedGuest>().state; }
fn _527() { has!(wire::proto::internal::ListedGuest: prost::Message + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _528() { let _: &u64 = &any::<wire::proto::internal::LogId>().term; }
fn _529() { let _: &u64 = &any::<wire::proto::internal::LogId>().node; }
fn _530() { let _: &u64 = &any::<wire::proto::internal::LogId>().index; }
fn _531() { has!(wire::proto::internal::LogId: prost::Message + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _532() { let _: &u64 = &any::<wire::proto::internal::Member>().replica; }
fn _533() { let _: &u64 = &any::<wire::proto::internal::Member>().node; }
fn _534() { has!(wire::proto::internal::Member: prost::Message + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _535() { let _: &Vec<wire::proto::internal::Config> = &any::<wire::proto::internal::Membership>().configs; }
fn _536() { let _: &Vec<wire::proto::internal::Member> = &any::<wire::proto::internal::Membership>().members; }
fn _537() { has!(wire::proto::internal::Membership: prost::Message + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _538() { let _: &bytes::Bytes = &any::<wire::proto::internal::MendedRow>().key; }
fn _539() { let _: &Option<bytes::Bytes> = &any::<wire::proto::internal::MendedRow>().value; }
fn _540() { has!(wire::proto::internal::MendedRow: prost::Message + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _541(a0: &wire::proto::internal::MendedRow) { let _: &[u8] = <wire::proto::internal::MendedRow>::value(a0); }
fn _542() { let _: &u64 = &any::<wire::proto::internal::Mending>().seen; }
fn _543() { let _: &Vec<wire::proto::internal::MendedRow> = &any::<wire::proto::internal::Mending>().rows; }
fn _544() { has!(wire::proto::internal::Mending: prost::Message + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _545() { let _: &u64 = &any::<wire::proto::internal::ObservedValue>().timestamp; }
fn _546() { let _: &bytes::Bytes = &any::<wire::proto::internal::ObservedValue>().value; }
fn _547() { let _: &Option<u64> = &any::<wire::proto::internal::ObservedValue>().expires_ms; }
fn _548() { has!(wire::proto::internal::ObservedValue: prost::Message + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _549(a0: &wire::proto::internal::ObservedValue) { let _: u64 = <wire::proto::internal::ObservedValue>::expires_ms(a0); }
fn _550() { let _: &bytes::Bytes = &any::<wire::proto::internal::Operation>().key; }
fn _551() { let _: &Option<u64> = &any::<wire::proto::internal::Operation>().ttl_ms; }
fn _552() { let _: &Option<wire::proto::internal::operation::Action> = &any::<wire::proto::internal::Operation>().action; }
fn _553() { has!(wire::proto::internal::Operation: prost::Message + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _554(a0: &wire::proto::internal::Operation) { let _: u64 = <wire::proto::internal::Operation>::ttl_ms(a0); }
fn _555() { let _: &Option<i64> = &any::<wire::proto::internal::OptionalInteger>().value; }
fn _556() { has!(wire::proto::internal::OptionalInteger: prost::Message + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _557(a0: &wire::proto::internal::OptionalInteger) { let _: i64 = <wire::proto::internal::OptionalInteger>::value(a0); }
fn _558() { let _: &u32 = &any::<wire::proto::internal::OutcomeRecord>().fingerprint; }
fn _559() { let _: &bool = &any::<wire::proto::internal::OutcomeRecord>().applied; }
fn _560() { let _: &u64 = &any::<wire::proto::internal::OutcomeRecord>().timestamp; }
fn _561() { let _: &Vec<wire::proto::internal::OptionalInteger> = &any::<wire::proto::internal::OutcomeRecord>().integers; }
fn _562() { let _: &Option<u32> = &any::<wire::proto::internal::OutcomeRecord>().failed_condition; }
fn _563() { let _: &Option<wire::proto::internal::ObservedValue> = &any::<wire::proto::internal::OutcomeRecord>().observed; }
fn _564() { let _: &Option<String> = &any::<wire::proto::internal::OutcomeRecord>().reason; }
fn _565() { let _: &Option<String> = &any::<wire::proto::internal::OutcomeRecord>().message; }
fn _566() { has!(wire::proto::internal::OutcomeRecord: prost::Message + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _567(a0: &wire::proto::internal::OutcomeRecord) { let _: u32 = <wire::proto::internal::OutcomeRecord>::failed_condition(a0); }
fn _568(a0: &wire::proto::internal::OutcomeRecord) { let _: &str = <wire::proto::internal::OutcomeRecord>::reason(a0); }
fn _569(a0: &wire::proto::internal::OutcomeRecord) { let _: &str = <wire::proto::internal::OutcomeRecord>::message(a0); }
fn _570() { let _: &u64 = &any::<wire::proto::internal::Piece>().shard; }
fn _571() { let _: &u64 = &any::<wire::proto::internal::Piece>().epoch; }
fn _572() { let _: &Option<wire::proto::internal::Proposal> = &any::<wire::proto::internal::Piece>().proposal; }
fn _573() { has!(wire::proto::internal::Piece: prost::Message + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _574() { let _: &u64 = &any::<wire::proto::internal::Position>().after; }
fn _575() { let _: &Option<wire::proto::internal::PositionStep> = &any::<wire::proto::internal::Position>().step; }
fn _576() { has!(wire::proto::internal::Position: prost::Message + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _577() { let _: &u64 = &any::<wire::proto::internal::PositionStep>().upto; }
fn _578() { let _: &bytes::Bytes = &any::<wire::proto::internal::PositionStep>().before; }
fn _579() { let _: &bool = &any::<wire::proto::internal::PositionStep>().whole; }
fn _580() { has!(wire::proto::internal::PositionStep: prost::Message + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _581() { let _: &u64 = &any::<wire::proto::internal::Proposal>().stamped; }
fn _582() { let _: &Vec<wire::proto::internal::Command> = &any::<wire::proto::internal::Proposal>().commands; }
fn _583() { let _: &Option<u64> = &any::<wire::proto::internal::Proposal>().horizon; }
fn _584() { let _: &Option<u64> = &any::<wire::proto::internal::Proposal>().checksum; }
fn _585() { let _: &Option<u64> = &any::<wire::proto::internal::Proposal>().passed; }
fn _586() { let _: &bool = &any::<wire::proto::internal::Proposal>().versions_carry_outcomes; }
fn _587() { let _: &Option<wire::proto::internal::Split> = &any::<wire::proto::internal::Proposal>().split; }
fn _588() { let _: &Option<wire::proto::internal::Seal> = &any::<wire::proto::internal::Proposal>().seal; }
fn _589() { let _: &Option<wire::proto::internal::Absorb> = &any::<wire::proto::internal::Proposal>().absorb; }
fn _590() { let _: &Option<wire::proto::internal::Abandon> = &any::<wire::proto::internal::Proposal>().abandon; }
fn _591() { let _: &Vec<wire::proto::internal::Piece> = &any::<wire::proto::internal::Proposal>().pieces; }
fn _592() { let _: &Option<wire::proto::internal::Exchange> = &any::<wire::proto::internal::Proposal>().exchange; }
fn _593() { has!(wire::proto::internal::Proposal: prost::Message + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _594(a0: &wire::proto::internal::Proposal) { let _: u64 = <wire::proto::internal::Proposal>::horizon(a0); }
fn _595(a0: &wire::proto::internal::Proposal) { let _: u64 = <wire::proto::internal::Proposal>::checksum(a0); }
fn _596(a0: &wire::proto::internal::Proposal) { let _: u64 = <wire::proto::internal::Proposal>::passed(a0); }
fn _597() { let _: &Option<wire::proto::internal::LogId> = &any::<wire::proto::internal::RaftMark>().applied; }
fn _598() { let _: &Option<wire::proto::internal::StoredMembership> = &any::<wire::proto::internal::RaftMark>().membership; }
fn _599() { has!(wire::proto::internal::RaftMark: prost::Message + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _600() { let _: &u64 = &any::<wire::proto::internal::ReplicaRecord>().shard; }
fn _601() { let _: &u64 = &any::<wire::proto::internal::ReplicaRecord>().replica; }
fn _602() { let _: &u32 = &any::<wire::proto::internal::ReplicaRecord>().table; }
fn _603() { let _: &bytes::Bytes = &any::<wire::proto::internal::ReplicaRecord>().start; }
fn _604() { let _: &bytes::Bytes = &any::<wire::proto::internal::ReplicaRecord>().end; }
fn _605() { let _: &u64 = &any::<wire::proto::internal::ReplicaRecord>().epoch; }
fn _606() { let _: &bool = &any::<wire::proto::internal::ReplicaRecord>().tombstone; }
fn _607() { let _: &u32 = &any::<wire::proto::internal::ReplicaRecord>().generation; }
fn _608() { has!(wire::proto::internal::ReplicaRecord: prost::Message + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _609() { let _: &u64 = &any::<wire::proto::internal::RequestId>().client; }
fn _610() { let _: &u64 = &any::<wire::proto::internal::RequestId>().sequence; }
fn _611() { let _: &u64 = &any::<wire::proto::internal::RequestId>().issued_ms; }
fn _612() { has!(wire::proto::internal::RequestId: prost::Message + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _613() { let _: &u64 = &any::<wire::proto::internal::Seal>().epoch; }
fn _614() { let _: &u64 = &any::<wire::proto::internal::Seal>().into; }
fn _615() { let _: &u64 = &any::<wire::proto::internal::Seal>().members_at; }
fn _616() { let _: &u64 = &any::<wire::proto::internal::Seal>().sealed; }
fn _617() { has!(wire::proto::internal::Seal: prost::Message + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _618() { let _: &Option<wire::proto::internal::snapshot_chunk::Part> = &any::<wire::proto::internal::SnapshotChunk>().part; }
fn _619() { has!(wire::proto::internal::SnapshotChunk: prost::Message + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _620() { let _: &u32 = &any::<wire::proto::internal::SnapshotData>().file; }
fn _621() { let _: &bytes::Bytes = &any::<wire::proto::internal::SnapshotData>().bytes; }
fn _622() { let _: &u32 = &any::<wire::proto::internal::SnapshotData>().checksum; }
fn _623() { has!(wire::proto::internal::SnapshotData: prost::Message + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _624() { let _: &Option<wire::proto::internal::Vote> = &any::<wire::proto::internal::SnapshotDone>().vote; }
fn _625() { has!(wire::proto::internal::SnapshotDone: prost::Message + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _626() { let _: &u64 = &any::<wire::proto::internal::SnapshotHeader>().cluster; }
fn _627() { let _: &u64 = &any::<wire::proto::internal::SnapshotHeader>().group; }
fn _628() { let _: &u64 = &any::<wire::proto::internal::SnapshotHeader>().from_replica; }
fn _629() { let _: &u64 = &any::<wire::proto::internal::SnapshotHeader>().to_replica; }
fn _630() { let _: &Option<wire::proto::internal::Vote> = &any::<wire::proto::internal::SnapshotHeader>().vote; }
fn _631() { let _: &Option<wire::proto::internal::RaftMark> = &any::<wire::proto::internal::SnapshotHeader>().mark; }
fn _632() { let _: &String = &any::<wire::proto::internal::SnapshotHeader>().snapshot_id; }
fn _633() { let _: &bytes::Bytes = &any::<wire::proto::internal::SnapshotHeader>().summary; }
fn _634() { has!(wire::proto::internal::SnapshotHeader: prost::Message + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _635() { let _: &u64 = &any::<wire::proto::internal::Split>().epoch; }
fn _636() { let _: &bytes::Bytes = &any::<wire::proto::internal::Split>().at; }
fn _637() { let _: &u64 = &any::<wire::proto::internal::Split>().child; }
fn _638() { let _: &u64 = &any::<wire::proto::internal::Split>().members_at; }
fn _639() { let _: &Vec<wire::proto::internal::ChildReplica> = &any::<wire::proto::internal::Split>().replicas; }
fn _640() { has!(wire::proto::internal::Split: prost::Message + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _641() { let _: &Option<wire::proto::internal::LogId> = &any::<wire::proto::internal::StoredMembership>().log_id; }
fn _642() { let _: &Option<wire::proto::internal::Membership> = &any::<wire::proto::internal::StoredMembership>().membership; }
fn _643() { has!(wire::proto::internal::StoredMembership: prost::Message + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _644() { let _: &Option<wire::proto::internal::Vote> = &any::<wire::proto::internal::TransferRequest>().from; }
fn _645() { let _: &u64 = &any::<wire::proto::internal::TransferRequest>().to_replica; }
fn _646() { let _: &Option<wire::proto::internal::LogId> = &any::<wire::proto::internal::TransferRequest>().last_log; }
fn _647() { has!(wire::proto::internal::TransferRequest: prost::Message + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _648() { let _: &bytes::Bytes = &any::<wire::proto::internal::Trimmed>().start; }
fn _649() { let _: &u64 = &any::<wire::proto::internal::Trimmed>().upto; }
fn _650() { has!(wire::proto::internal::Trimmed: prost::Message + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _651() { let _: &Option<wire::proto::internal::upkeep::What> = &any::<wire::proto::internal::Upkeep>().what; }
fn _652() { has!(wire::proto::internal::Upkeep: prost::Message + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _653() { let _: &u64 = &any::<wire::proto::internal::Vote>().term; }
fn _654() { let _: &u64 = &any::<wire::proto::internal::Vote>().node; }
fn _655() { let _: &bool = &any::<wire::proto::internal::Vote>().committed; }
fn _656() { has!(wire::proto::internal::Vote: prost::Message + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _657() { let _: &Option<wire::proto::internal::Vote> = &any::<wire::proto::internal::VoteRequest>().vote; }
fn _658() { let _: &Option<wire::proto::internal::LogId> = &any::<wire::proto::internal::VoteRequest>().last_log; }
fn _659() { let _: &bool = &any::<wire::proto::internal::VoteRequest>().leadership_transfer; }
fn _660() { has!(wire::proto::internal::VoteRequest: prost::Message + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _661() { let _: &Option<wire::proto::internal::Vote> = &any::<wire::proto::internal::VoteResponse>().vote; }
fn _662() { let _: &bool = &any::<wire::proto::internal::VoteResponse>().granted; }
fn _663() { let _: &Option<wire::proto::internal::LogId> = &any::<wire::proto::internal::VoteResponse>().last_log; }
fn _664() { has!(wire::proto::internal::VoteResponse: prost::Message + Clone + std::cmp::PartialEq + Default + std::fmt::Debug); }
fn _665() { if let wire::proto::internal::append_response::Outcome::Success(f0, ..) = &any::<wire::proto::internal::append_response::Outcome>() { let _: &bool = f0; } }
fn _666() { if let wire::proto::internal::append_response::Outcome::PartialSuccess(f0, ..) = &any::<wire::proto::internal::append_response::Outcome>() { let _: &wire::proto::internal::LogId = f0; } }
fn _667() { if let wire::proto::internal::append_response::Outcome::Conflict(f0, ..) = &any::<wire::proto::internal::append_response::Outcome>() { let _: &bool = f0; } }
fn _668() { if let wire::proto::internal::append_response::Outcome::HigherVote(f0, ..) = &any::<wire::proto::internal::append_response::Outcome>() { let _: &wire::proto::internal::Vote = f0; } }
fn _669() { has!(wire::proto::internal::append_response::Outcome: Clone + std::cmp::PartialEq + std::fmt::Debug); }
fn _670(a0: &wire::proto::internal::append_response::Outcome, a1: &mut impl bytes::BufMut) { let _: () = <wire::proto::internal::append_response::Outcome>::encode(a0, a1); }
fn _671(a0: &mut Option<wire::proto::internal::append_response::Outcome>, a1: u32, a3: &mut impl bytes::Buf) { let _: Result<(), _> = <wire::proto::internal::append_response::Outcome>::merge(a0, a1, any(), a3, any()); }
fn _672(a0: &wire::proto::internal::append_response::Outcome) { let _: usize = <wire::proto::internal::append_response::Outcome>::encoded_len(a0); }
fn _673() { if let wire::proto::internal::condition::Test::Version(f0, ..) = &any::<wire::proto::internal::condition::Test>() { let _: &u64 = f0; } }
fn _674() { if let wire::proto::internal::condition::Test::Absent(f0, ..) = &any::<wire::proto::internal::condition::Test>() { let _: &bool = f0; } }
fn _675() { if let wire::proto::internal::condition::Test::Present(f0, ..) = &any::<wire::proto::internal::condition::Test>() { let _: &bool = f0; } }
fn _676() { if let wire::proto::internal::condition::Test::Value(f0, ..) = &any::<wire::proto::internal::condition::Test>() { let _: &bytes::Bytes = f0; } }
fn _677() { has!(wire::proto::internal::condition::Test: Clone + std::cmp::PartialEq + std::fmt::Debug); }
fn _678(a0: &wire::proto::internal::condition::Test, a1: &mut impl bytes::BufMut) { let _: () = <wire::proto::internal::condition::Test>::encode(a0, a1); }
fn _679(a0: &mut Option<wire::proto::internal::condition::Test>, a1: u32, a3: &mut impl bytes::Buf) { let _: Result<(), _> = <wire::proto::internal::condition::Test>::merge(a0, a1, any(), a3, any()); }
fn _680(a0: &wire::proto::internal::condition::Test) { let _: usize = <wire::proto::internal::condition::Test>::encoded_len(a0); }
fn _681() { if let wire::proto::internal::entry::Payload::Blank(f0, ..) = &any::<wire::proto::internal::entry::Payload>() { let _: &bool = f0; } }
fn _682() { if let wire::proto::internal::entry::Payload::Normal(f0, ..) = &any::<wire::proto::internal::entry::Payload>() { let _: &bytes::Bytes = f0; } }
fn _683() { if let wire::proto::internal::entry::Payload::Membership(f0, ..) = &any::<wire::proto::internal::entry::Payload>() { let _: &wire::proto::internal::Membership = f0; } }
fn _684() { has!(wire::proto::internal::entry::Payload: Clone + std::cmp::PartialEq + std::fmt::Debug); }
fn _685(a0: &wire::proto::internal::entry::Payload, a1: &mut impl bytes::BufMut) { let _: () = <wire::proto::internal::entry::Payload>::encode(a0, a1); }
fn _686(a0: &mut Option<wire::proto::internal::entry::Payload>, a1: u32, a3: &mut impl bytes::Buf) { let _: Result<(), _> = <wire::proto::internal::entry::Payload>::merge(a0, a1, any(), a3, any()); }
fn _687(a0: &wire::proto::internal::entry::Payload) { let _: usize = <wire::proto::internal::entry::Payload>::encoded_len(a0); }
fn _688() { if let wire::proto::internal::operation::Action::Put(f0, ..) = &any::<wire::proto::internal::operation::Action>() { let _: &bytes::Bytes = f0; } }
fn _689() { if let wire::proto::internal::operation::Action::Delete(f0, ..) = &any::<wire::proto::internal::operation::Action>() { let _: &bool = f0; } }
fn _690() { if let wire::proto::internal::operation::Action::Increment(f0, ..) = &any::<wire::proto::internal::operation::Action>() { let _: &i64 = f0; } }
fn _691() { if let wire::proto::internal::operation::Action::RollbackTo(f0, ..) = &any::<wire::proto::internal::operation::Action>() { let _: &u64 = f0; } }
fn _692() { has!(wire::proto::internal::operation::Action: Clone + std::cmp::PartialEq + std::fmt::Debug); }
fn _693(a0: &wire::proto::internal::operation::Action, a1: &mut impl bytes::BufMut) { let _: () = <wire::proto::internal::operation::Action>::encode(a0, a1); }
fn _694(a0: &mut Option<wire::proto::internal::operation::Action>, a1: u32, a3: &mut impl bytes::Buf) { let _: Result<(), _> = <wire::proto::internal::operation::Action>::merge(a0, a1, any(), a3, any()); }
fn _695(a0: &wire::proto::internal::operation::Action) { let _: usize = <wire::proto::internal::operation::Action>::encoded_len(a0); }
async fn _696<D>(a0: D) where D: std::convert::TryInto<tonic::transport::Endpoint>, <D as std::convert::TryInto<tonic::transport::Endpoint>>::Error: std::convert::Into<tonic::codegen::StdError> { let _: Result<wire::proto::internal::peer_client::PeerClient<tonic::transport::Channel>, _> = <wire::proto::internal::peer_client::PeerClient<tonic::transport::Channel>>::connect::<D>(a0).await; }
fn _697<T>(a0: T) where T: tonic::client::GrpcService<tonic::body::Body>, <T as tonic::client::GrpcService<tonic::body::Body>>::Error: std::convert::Into<tonic::codegen::StdError>, <T as tonic::client::GrpcService<tonic::body::Body>>::ResponseBody: tonic::codegen::Body<Data = bytes::Bytes> + Send + 'static, <T::ResponseBody as tonic::codegen::Body>::Error: std::convert::Into<tonic::codegen::StdError> + Send { let _: wire::proto::internal::peer_client::PeerClient<T> = <wire::proto::internal::peer_client::PeerClient<T>>::new(a0); }
fn _698<T>(a0: T) where T: tonic::client::GrpcService<tonic::body::Body>, <T as tonic::client::GrpcService<tonic::body::Body>>::Error: std::convert::Into<tonic::codegen::StdError>, <T as tonic::client::GrpcService<tonic::body::Body>>::ResponseBody: tonic::codegen::Body<Data = bytes::Bytes> + Send + 'static, <T::ResponseBody as tonic::codegen::Body>::Error: std::convert::Into<tonic::codegen::StdError> + Send { let _: wire::proto::internal::peer_client::PeerClient<T> = <wire::proto::internal::peer_client::PeerClient<T>>::with_origin(a0, any()); }
fn _699<T, F>(a0: T, a1: F) where T: tonic::client::GrpcService<tonic::body::Body>, <T as tonic::client::GrpcService<tonic::body::Body>>::Error: std::convert::Into<tonic::codegen::StdError>, <T as tonic::client::GrpcService<tonic::body::Body>>::ResponseBody: tonic::codegen::Body<Data = bytes::Bytes> + Send + 'static, <T::ResponseBody as tonic::codegen::Body>::Error: std::convert::Into<tonic::codegen::StdError> + Send, F: tonic::service::Interceptor, <T as tonic::client::GrpcService<tonic::body::Body>>::ResponseBody: Default, T: tonic::codegen::Service<tonic::codegen::http::Request<tonic::body::Body>, Response = tonic::codegen::http::Response<<T as tonic::client::GrpcService<tonic::body::Body>>::ResponseBody>>, <T as tonic::codegen::Service<tonic::codegen::http::Request<tonic::body::Body>>>::Error: std::convert::Into<tonic::codegen::StdError> + Send + Sync { let _: wire::proto::internal::peer_client::PeerClient<_> = <wire::proto::internal::peer_client::PeerClient<T>>::with_interceptor::<F>(a0, a1); }
fn _700<T>(a0: wire::proto::internal::peer_client::PeerClient<T>, a1: tonic::codec::CompressionEncoding) where T: tonic::client::GrpcService<tonic::body::Body>, <T as tonic::client::GrpcService<tonic::body::Body>>::Error: std::convert::Into<tonic::codegen::StdError>, <T as tonic::client::GrpcService<tonic::body::Body>>::ResponseBody: tonic::codegen::Body<Data = bytes::Bytes> + Send + 'static, <T::ResponseBody as tonic::codegen::Body>::Error: std::convert::Into<tonic::codegen::StdError> + Send { let _: wire::proto::internal::peer_client::PeerClient<T> = <wire::proto::internal::peer_client::PeerClient<T>>::send_compressed(a0, a1); }
fn _701<T>(a0: wire::proto::internal::peer_client::PeerClient<T>, a1: tonic::codec::CompressionEncoding) where T: tonic::client::GrpcService<tonic::body::Body>, <T as tonic::client::GrpcService<tonic::body::Body>>::Error: std::convert::Into<tonic::codegen::StdError>, <T as tonic::client::GrpcService<tonic::body::Body>>::ResponseBody: tonic::codegen::Body<Data = bytes::Bytes> + Send + 'static, <T::ResponseBody as tonic::codegen::Body>::Error: std::convert::Into<tonic::codegen::StdError> + Send { let _: wire::proto::internal::peer_client::PeerClient<T> = <wire::proto::internal::peer_client::PeerClient<T>>::accept_compressed(a0, a1); }
fn _702<T>(a0: wire::proto::internal::peer_client::PeerClient<T>, a1: usize) where T: tonic::client::GrpcService<tonic::body::Body>, <T as tonic::client::GrpcService<tonic::body::Body>>::Error: std::convert::Into<tonic::codegen::StdError>, <T as tonic::client::GrpcService<tonic::body::Body>>::ResponseBody: tonic::codegen::Body<Data = bytes::Bytes> + Send + 'static, <T::ResponseBody as tonic::codegen::Body>::Error: std::convert::Into<tonic::codegen::StdError> + Send { let _: wire::proto::internal::peer_client::PeerClient<T> = <wire::proto::internal::peer_client::PeerClient<T>>::max_decoding_message_size(a0, a1); }
fn _703<T>(a0: wire::proto::internal::peer_client::PeerClient<T>, a1: usize) where T: tonic::client::GrpcService<tonic::body::Body>, <T as tonic::client::GrpcService<tonic::body::Body>>::Error: std::convert::Into<tonic::codegen::StdError>, <T as tonic::client::GrpcService<tonic::body::Body>>::ResponseBody: tonic::codegen::Body<Data = bytes::Bytes> + Send + 'static, <T::ResponseBody as tonic::codegen::Body>::Error: std::convert::Into<tonic::codegen::StdError> + Send { let _: wire::proto::internal::peer_client::PeerClient<T> = <wire::proto::internal::peer_client::PeerClient<T>>::max_encoding_message_size(a0, a1); }
async fn _704<T>(a0: &mut wire::proto::internal::peer_client::PeerClient<T>, a1: impl tonic::IntoStreamingRequest<Message = wire::proto::internal::FrameBatch>) where T: tonic::client::GrpcService<tonic::body::Body>, <T as tonic::client::GrpcService<tonic::body::Body>>::Error: std::convert::Into<tonic::codegen::StdError>, <T as tonic::client::GrpcService<tonic::body::Body>>::ResponseBody: tonic::codegen::Body<Data = bytes::Bytes> + Send + 'static, <T::ResponseBody as tonic::codegen::Body>::Error: std::convert::Into<tonic::codegen::StdError> + Send { let _: Result<tonic::Response<tonic::Streaming<wire::proto::internal::FrameBatch>>, tonic::Status> = <wire::proto::internal::peer_client::PeerClient<T>>::frames(a0, a1).await; }
async fn _705<T>(a0: &mut wire::proto::internal::peer_client::PeerClient<T>, a1: impl tonic::IntoStreamingRequest<Message = wire::proto::internal::SnapshotChunk>) where T: tonic::client::GrpcService<tonic::body::Body>, <T as tonic::client::GrpcService<tonic::body::Body>>::Error: std::convert::Into<tonic::codegen::StdError>, <T as tonic::client::GrpcService<tonic::body::Body>>::ResponseBody: tonic::codegen::Body<Data = bytes::Bytes> + Send + 'static, <T::ResponseBody as tonic::codegen::Body>::Error: std::convert::Into<tonic::codegen::StdError> + Send { let _: Result<tonic::Response<wire::proto::internal::SnapshotDone>, tonic::Status> = <wire::proto::internal::peer_client::PeerClient<T>>::snapshot(a0, a1).await; }
async fn _706<T>(a0: &mut wire::proto::internal::peer_client::PeerClient<T>, a1: impl tonic::IntoRequest<wire::proto::internal::AskRequest>) where T: tonic::client::GrpcService<tonic::body::Body>, <T as tonic::client::GrpcService<tonic::body::Body>>::Error: std::convert::Into<tonic::codegen::StdError>, <T as tonic::client::GrpcService<tonic::body::Body>>::ResponseBody: tonic::codegen::Body<Data = bytes::Bytes> + Send + 'static, <T::ResponseBody as tonic::codegen::Body>::Error: std::convert::Into<tonic::codegen::StdError> + Send { let _: Result<tonic::Response<wire::proto::internal::AskResponse>, tonic::Status> = <wire::proto::internal::peer_client::PeerClient<T>>::ask(a0, a1).await; }
fn _707<This>() where This: wire::proto::internal::peer_server::Peer { let _: std::marker::PhantomData<<This as wire::proto::internal::peer_server::Peer>::FramesStream>; }
fn _708<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<tonic::Streaming<wire::proto::internal::FrameBatch>>) where This: wire::proto::internal::peer_server::Peer, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<This::FramesStream>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::internal::peer_server::Peer>::frames(a0, a1); }
fn _709<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<tonic::Streaming<wire::proto::internal::SnapshotChunk>>) where This: wire::proto::internal::peer_server::Peer, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::internal::SnapshotDone>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::internal::peer_server::Peer>::snapshot(a0, a1); }
fn _710<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::internal::AskRequest>) where This: wire::proto::internal::peer_server::Peer, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::internal::AskResponse>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::internal::peer_server::Peer>::ask(a0, a1); }
fn _711<T>(a0: T) { let _: wire::proto::internal::peer_server::PeerServer<T> = <wire::proto::internal::peer_server::PeerServer<T>>::new(a0); }
fn _712<T>(a0: std::sync::Arc<T>) { let _: wire::proto::internal::peer_server::PeerServer<T> = <wire::proto::internal::peer_server::PeerServer<T>>::from_arc(a0); }
fn _713<T, F>(a0: T, a1: F) where F: tonic::service::Interceptor { let _: _ = <wire::proto::internal::peer_server::PeerServer<T>>::with_interceptor::<F>(a0, a1); }
fn _714<T>(a0: wire::proto::internal::peer_server::PeerServer<T>, a1: tonic::codec::CompressionEncoding) { let _: wire::proto::internal::peer_server::PeerServer<T> = <wire::proto::internal::peer_server::PeerServer<T>>::accept_compressed(a0, a1); }
fn _715<T>(a0: wire::proto::internal::peer_server::PeerServer<T>, a1: tonic::codec::CompressionEncoding) { let _: wire::proto::internal::peer_server::PeerServer<T> = <wire::proto::internal::peer_server::PeerServer<T>>::send_compressed(a0, a1); }
fn _716<T>(a0: wire::proto::internal::peer_server::PeerServer<T>, a1: usize) { let _: wire::proto::internal::peer_server::PeerServer<T> = <wire::proto::internal::peer_server::PeerServer<T>>::max_decoding_message_size(a0, a1); }
fn _717<T>(a0: wire::proto::internal::peer_server::PeerServer<T>, a1: usize) { let _: wire::proto::internal::peer_server::PeerServer<T> = <wire::proto::internal::peer_server::PeerServer<T>>::max_encoding_message_size(a0, a1); }
fn _718() { let _: &&str = &wire::proto::internal::peer_server::SERVICE_NAME; }
fn _719() { if let wire::proto::internal::snapshot_chunk::Part::Header(f0, ..) = &any::<wire::proto::internal::snapshot_chunk::Part>() { let _: &wire::proto::internal::SnapshotHeader = f0; } }
fn _720() { if let wire::proto::internal::snapshot_chunk::Part::Data(f0, ..) = &any::<wire::proto::internal::snapshot_chunk::Part>() { let _: &wire::proto::internal::SnapshotData = f0; } }
fn _721() { if let wire::proto::internal::snapshot_chunk::Part::End(f0, ..) = &any::<wire::proto::internal::snapshot_chunk::Part>() { let _: &u32 = f0; } }
fn _722() { has!(wire::proto::internal::snapshot_chunk::Part: Clone + std::cmp::PartialEq + std::fmt::Debug); }
fn _723(a0: &wire::proto::internal::snapshot_chunk::Part, a1: &mut impl bytes::BufMut) { let _: () = <wire::proto::internal::snapshot_chunk::Part>::encode(a0, a1); }
fn _724(a0: &mut Option<wire::proto::internal::snapshot_chunk::Part>, a1: u32, a3: &mut impl bytes::Buf) { let _: Result<(), _> = <wire::proto::internal::snapshot_chunk::Part>::merge(a0, a1, any(), a3, any()); }
fn _725(a0: &wire::proto::internal::snapshot_chunk::Part) { let _: usize = <wire::proto::internal::snapshot_chunk::Part>::encoded_len(a0); }
fn _726() { if let wire::proto::internal::upkeep::What::Intake(f0, ..) = &any::<wire::proto::internal::upkeep::What>() { let _: &wire::proto::internal::Intake = f0; } }
fn _727() { if let wire::proto::internal::upkeep::What::Mend(f0, ..) = &any::<wire::proto::internal::upkeep::What>() { let _: &wire::proto::internal::Mending = f0; } }
fn _728() { if let wire::proto::internal::upkeep::What::Clear(f0, ..) = &any::<wire::proto::internal::upkeep::What>() { let _: &wire::proto::internal::Clearing = f0; } }
fn _729() { has!(wire::proto::internal::upkeep::What: Clone + std::cmp::PartialEq + std::fmt::Debug); }
fn _730(a0: &wire::proto::internal::upkeep::What, a1: &mut impl bytes::BufMut) { let _: () = <wire::proto::internal::upkeep::What>::encode(a0, a1); }
fn _731(a0: &mut Option<wire::proto::internal::upkeep::What>, a1: u32, a3: &mut impl bytes::Buf) { let _: Result<(), _> = <wire::proto::internal::upkeep::What>::merge(a0, a1, any(), a3, any()); }
fn _732(a0: &wire::proto::internal::upkeep::What) { let _: usize = <wire::proto::internal::upkeep::What>::encoded_len(a0); }
fn _733(a0: &wire::proto::orders::v1::ListUserOrdersRequest) { let _: std::iter::FilterMap<std::iter::Cloned<std::slice::Iter<'_, i32>>, _> = <wire::proto::orders::v1::ListUserOrdersRequest>::statuses(a0); }
fn _734<T>(a0: T) where T: tonic::client::GrpcService<tonic::body::Body>, <T as tonic::client::GrpcService<tonic::body::Body>>::Error: std::convert::Into<tonic::codegen::StdError>, <T as tonic::client::GrpcService<tonic::body::Body>>::ResponseBody: tonic::codegen::Body<Data = bytes::Bytes> + Send + 'static, <T::ResponseBody as tonic::codegen::Body>::Error: std::convert::Into<tonic::codegen::StdError> + Send { let _: wire::proto::orders::v1::orders_client::OrdersClient<T> = <wire::proto::orders::v1::orders_client::OrdersClient<T>>::with_origin(a0, any()); }
fn _735<T, F>(a0: T, a1: F) where T: tonic::client::GrpcService<tonic::body::Body>, <T as tonic::client::GrpcService<tonic::body::Body>>::Error: std::convert::Into<tonic::codegen::StdError>, <T as tonic::client::GrpcService<tonic::body::Body>>::ResponseBody: tonic::codegen::Body<Data = bytes::Bytes> + Send + 'static, <T::ResponseBody as tonic::codegen::Body>::Error: std::convert::Into<tonic::codegen::StdError> + Send, F: tonic::service::Interceptor, <T as tonic::client::GrpcService<tonic::body::Body>>::ResponseBody: Default, T: tonic::codegen::Service<tonic::codegen::http::Request<tonic::body::Body>, Response = tonic::codegen::http::Response<<T as tonic::client::GrpcService<tonic::body::Body>>::ResponseBody>>, <T as tonic::codegen::Service<tonic::codegen::http::Request<tonic::body::Body>>>::Error: std::convert::Into<tonic::codegen::StdError> + Send + Sync { let _: wire::proto::orders::v1::orders_client::OrdersClient<_> = <wire::proto::orders::v1::orders_client::OrdersClient<T>>::with_interceptor::<F>(a0, a1); }
fn _736<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::orders::v1::CreateOrderRequest>) where This: wire::proto::orders::v1::orders_server::Orders, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::orders::v1::CreateOrderResponse>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::orders::v1::orders_server::Orders>::create_order(a0, a1); }
fn _737<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::orders::v1::TransitionRequest>) where This: wire::proto::orders::v1::orders_server::Orders, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::orders::v1::TransitionResponse>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::orders::v1::orders_server::Orders>::transition(a0, a1); }
fn _738<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::orders::v1::GetOrderRequest>) where This: wire::proto::orders::v1::orders_server::Orders, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::orders::v1::GetOrderResponse>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::orders::v1::orders_server::Orders>::get_order(a0, a1); }
fn _739<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::orders::v1::ListUserOrdersRequest>) where This: wire::proto::orders::v1::orders_server::Orders, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::orders::v1::ListUserOrdersResponse>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::orders::v1::orders_server::Orders>::list_user_orders(a0, a1); }
fn _740<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::orders::v1::UserStatsRequest>) where This: wire::proto::orders::v1::orders_server::Orders, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::orders::v1::UserStatsResponse>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::orders::v1::orders_server::Orders>::user_stats(a0, a1); }
fn _741<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::orders::v1::ArchiveRequest>) where This: wire::proto::orders::v1::orders_server::Orders, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::orders::v1::ArchiveResponse>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::orders::v1::orders_server::Orders>::archive(a0, a1); }
fn _742<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::orders::v1::GetProductRequest>) where This: wire::proto::orders::v1::orders_server::Orders, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::orders::v1::GetProductResponse>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::orders::v1::orders_server::Orders>::get_product(a0, a1); }
fn _743<T>(a0: T) { let _: wire::proto::orders::v1::orders_server::OrdersServer<T> = <wire::proto::orders::v1::orders_server::OrdersServer<T>>::new(a0); }
fn _744<T>(a0: std::sync::Arc<T>) { let _: wire::proto::orders::v1::orders_server::OrdersServer<T> = <wire::proto::orders::v1::orders_server::OrdersServer<T>>::from_arc(a0); }
fn _745<T, F>(a0: T, a1: F) where F: tonic::service::Interceptor { let _: _ = <wire::proto::orders::v1::orders_server::OrdersServer<T>>::with_interceptor::<F>(a0, a1); }
fn _746<T>(a0: wire::proto::orders::v1::orders_server::OrdersServer<T>, a1: tonic::codec::CompressionEncoding) { let _: wire::proto::orders::v1::orders_server::OrdersServer<T> = <wire::proto::orders::v1::orders_server::OrdersServer<T>>::accept_compressed(a0, a1); }
fn _747<T>(a0: wire::proto::orders::v1::orders_server::OrdersServer<T>, a1: tonic::codec::CompressionEncoding) { let _: wire::proto::orders::v1::orders_server::OrdersServer<T> = <wire::proto::orders::v1::orders_server::OrdersServer<T>>::send_compressed(a0, a1); }
fn _748<T>(a0: wire::proto::orders::v1::orders_server::OrdersServer<T>, a1: usize) { let _: wire::proto::orders::v1::orders_server::OrdersServer<T> = <wire::proto::orders::v1::orders_server::OrdersServer<T>>::max_decoding_message_size(a0, a1); }
fn _749<T>(a0: wire::proto::orders::v1::orders_server::OrdersServer<T>, a1: usize) { let _: wire::proto::orders::v1::orders_server::OrdersServer<T> = <wire::proto::orders::v1::orders_server::OrdersServer<T>>::max_encoding_message_size(a0, a1); }
fn _750() { let _: &&str = &wire::proto::orders::v1::orders_server::SERVICE_NAME; }
fn _751<T>(a0: T) where T: tonic::client::GrpcService<tonic::body::Body>, <T as tonic::client::GrpcService<tonic::body::Body>>::Error: std::convert::Into<tonic::codegen::StdError>, <T as tonic::client::GrpcService<tonic::body::Body>>::ResponseBody: tonic::codegen::Body<Data = bytes::Bytes> + Send + 'static, <T::ResponseBody as tonic::codegen::Body>::Error: std::convert::Into<tonic::codegen::StdError> + Send { let _: wire::proto::queue::v1::leases_client::LeasesClient<T> = <wire::proto::queue::v1::leases_client::LeasesClient<T>>::with_origin(a0, any()); }
fn _752<T, F>(a0: T, a1: F) where T: tonic::client::GrpcService<tonic::body::Body>, <T as tonic::client::GrpcService<tonic::body::Body>>::Error: std::convert::Into<tonic::codegen::StdError>, <T as tonic::client::GrpcService<tonic::body::Body>>::ResponseBody: tonic::codegen::Body<Data = bytes::Bytes> + Send + 'static, <T::ResponseBody as tonic::codegen::Body>::Error: std::convert::Into<tonic::codegen::StdError> + Send, F: tonic::service::Interceptor, <T as tonic::client::GrpcService<tonic::body::Body>>::ResponseBody: Default, T: tonic::codegen::Service<tonic::codegen::http::Request<tonic::body::Body>, Response = tonic::codegen::http::Response<<T as tonic::client::GrpcService<tonic::body::Body>>::ResponseBody>>, <T as tonic::codegen::Service<tonic::codegen::http::Request<tonic::body::Body>>>::Error: std::convert::Into<tonic::codegen::StdError> + Send + Sync { let _: wire::proto::queue::v1::leases_client::LeasesClient<_> = <wire::proto::queue::v1::leases_client::LeasesClient<T>>::with_interceptor::<F>(a0, a1); }
fn _753<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::queue::v1::AcquireRequest>) where This: wire::proto::queue::v1::leases_server::Leases, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::queue::v1::AcquireResponse>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::queue::v1::leases_server::Leases>::acquire(a0, a1); }
fn _754<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::queue::v1::RenewLeaseRequest>) where This: wire::proto::queue::v1::leases_server::Leases, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::queue::v1::Lease>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::queue::v1::leases_server::Leases>::renew(a0, a1); }
fn _755<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::queue::v1::ReleaseRequest>) where This: wire::proto::queue::v1::leases_server::Leases, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::queue::v1::ReleaseResponse>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::queue::v1::leases_server::Leases>::release(a0, a1); }
fn _756<T>(a0: T) { let _: wire::proto::queue::v1::leases_server::LeasesServer<T> = <wire::proto::queue::v1::leases_server::LeasesServer<T>>::new(a0); }
fn _757<T>(a0: std::sync::Arc<T>) { let _: wire::proto::queue::v1::leases_server::LeasesServer<T> = <wire::proto::queue::v1::leases_server::LeasesServer<T>>::from_arc(a0); }
fn _758<T, F>(a0: T, a1: F) where F: tonic::service::Interceptor { let _: _ = <wire::proto::queue::v1::leases_server::LeasesServer<T>>::with_interceptor::<F>(a0, a1); }
fn _759<T>(a0: wire::proto::queue::v1::leases_server::LeasesServer<T>, a1: tonic::codec::CompressionEncoding) { let _: wire::proto::queue::v1::leases_server::LeasesServer<T> = <wire::proto::queue::v1::leases_server::LeasesServer<T>>::accept_compressed(a0, a1); }
fn _760<T>(a0: wire::proto::queue::v1::leases_server::LeasesServer<T>, a1: tonic::codec::CompressionEncoding) { let _: wire::proto::queue::v1::leases_server::LeasesServer<T> = <wire::proto::queue::v1::leases_server::LeasesServer<T>>::send_compressed(a0, a1); }
fn _761<T>(a0: wire::proto::queue::v1::leases_server::LeasesServer<T>, a1: usize) { let _: wire::proto::queue::v1::leases_server::LeasesServer<T> = <wire::proto::queue::v1::leases_server::LeasesServer<T>>::max_decoding_message_size(a0, a1); }
fn _762<T>(a0: wire::proto::queue::v1::leases_server::LeasesServer<T>, a1: usize) { let _: wire::proto::queue::v1::leases_server::LeasesServer<T> = <wire::proto::queue::v1::leases_server::LeasesServer<T>>::max_encoding_message_size(a0, a1); }
fn _763() { let _: &&str = &wire::proto::queue::v1::leases_server::SERVICE_NAME; }
fn _764<T>(a0: T) where T: tonic::client::GrpcService<tonic::body::Body>, <T as tonic::client::GrpcService<tonic::body::Body>>::Error: std::convert::Into<tonic::codegen::StdError>, <T as tonic::client::GrpcService<tonic::body::Body>>::ResponseBody: tonic::codegen::Body<Data = bytes::Bytes> + Send + 'static, <T::ResponseBody as tonic::codegen::Body>::Error: std::convert::Into<tonic::codegen::StdError> + Send { let _: wire::proto::queue::v1::queue_client::QueueClient<T> = <wire::proto::queue::v1::queue_client::QueueClient<T>>::with_origin(a0, any()); }
fn _765<T, F>(a0: T, a1: F) where T: tonic::client::GrpcService<tonic::body::Body>, <T as tonic::client::GrpcService<tonic::body::Body>>::Error: std::convert::Into<tonic::codegen::StdError>, <T as tonic::client::GrpcService<tonic::body::Body>>::ResponseBody: tonic::codegen::Body<Data = bytes::Bytes> + Send + 'static, <T::ResponseBody as tonic::codegen::Body>::Error: std::convert::Into<tonic::codegen::StdError> + Send, F: tonic::service::Interceptor, <T as tonic::client::GrpcService<tonic::body::Body>>::ResponseBody: Default, T: tonic::codegen::Service<tonic::codegen::http::Request<tonic::body::Body>, Response = tonic::codegen::http::Response<<T as tonic::client::GrpcService<tonic::body::Body>>::ResponseBody>>, <T as tonic::codegen::Service<tonic::codegen::http::Request<tonic::body::Body>>>::Error: std::convert::Into<tonic::codegen::StdError> + Send + Sync { let _: wire::proto::queue::v1::queue_client::QueueClient<_> = <wire::proto::queue::v1::queue_client::QueueClient<T>>::with_interceptor::<F>(a0, a1); }
fn _766<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::queue::v1::PutRequest>) where This: wire::proto::queue::v1::queue_server::Queue, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::queue::v1::PutResponse>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::queue::v1::queue_server::Queue>::put(a0, a1); }
fn _767<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::queue::v1::TakeRequest>) where This: wire::proto::queue::v1::queue_server::Queue, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::queue::v1::TakeResponse>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::queue::v1::queue_server::Queue>::take(a0, a1); }
fn _768<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::queue::v1::AckRequest>) where This: wire::proto::queue::v1::queue_server::Queue, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::queue::v1::Job>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::queue::v1::queue_server::Queue>::ack(a0, a1); }
fn _769<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::queue::v1::FailRequest>) where This: wire::proto::queue::v1::queue_server::Queue, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::queue::v1::Job>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::queue::v1::queue_server::Queue>::fail(a0, a1); }
fn _770<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::queue::v1::RenewRequest>) where This: wire::proto::queue::v1::queue_server::Queue, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::queue::v1::Job>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::queue::v1::queue_server::Queue>::renew(a0, a1); }
fn _771<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::queue::v1::JobRequest>) where This: wire::proto::queue::v1::queue_server::Queue, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::queue::v1::Job>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::queue::v1::queue_server::Queue>::get(a0, a1); }
fn _772<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::queue::v1::JobRequest>) where This: wire::proto::queue::v1::queue_server::Queue, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::queue::v1::Job>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::queue::v1::queue_server::Queue>::cancel(a0, a1); }
fn _773<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::queue::v1::JobRequest>) where This: wire::proto::queue::v1::queue_server::Queue, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::queue::v1::Job>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::queue::v1::queue_server::Queue>::revive(a0, a1); }
fn _774<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::queue::v1::CountRequest>) where This: wire::proto::queue::v1::queue_server::Queue, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::queue::v1::CountResponse>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::queue::v1::queue_server::Queue>::count(a0, a1); }
fn _775<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::queue::v1::ListDeadRequest>) where This: wire::proto::queue::v1::queue_server::Queue, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::queue::v1::ListDeadResponse>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::queue::v1::queue_server::Queue>::list_dead(a0, a1); }
fn _776<T>(a0: T) { let _: wire::proto::queue::v1::queue_server::QueueServer<T> = <wire::proto::queue::v1::queue_server::QueueServer<T>>::new(a0); }
fn _777<T>(a0: std::sync::Arc<T>) { let _: wire::proto::queue::v1::queue_server::QueueServer<T> = <wire::proto::queue::v1::queue_server::QueueServer<T>>::from_arc(a0); }
fn _778<T, F>(a0: T, a1: F) where F: tonic::service::Interceptor { let _: _ = <wire::proto::queue::v1::queue_server::QueueServer<T>>::with_interceptor::<F>(a0, a1); }
fn _779<T>(a0: wire::proto::queue::v1::queue_server::QueueServer<T>, a1: tonic::codec::CompressionEncoding) { let _: wire::proto::queue::v1::queue_server::QueueServer<T> = <wire::proto::queue::v1::queue_server::QueueServer<T>>::accept_compressed(a0, a1); }
fn _780<T>(a0: wire::proto::queue::v1::queue_server::QueueServer<T>, a1: tonic::codec::CompressionEncoding) { let _: wire::proto::queue::v1::queue_server::QueueServer<T> = <wire::proto::queue::v1::queue_server::QueueServer<T>>::send_compressed(a0, a1); }
fn _781<T>(a0: wire::proto::queue::v1::queue_server::QueueServer<T>, a1: usize) { let _: wire::proto::queue::v1::queue_server::QueueServer<T> = <wire::proto::queue::v1::queue_server::QueueServer<T>>::max_decoding_message_size(a0, a1); }
fn _782<T>(a0: wire::proto::queue::v1::queue_server::QueueServer<T>, a1: usize) { let _: wire::proto::queue::v1::queue_server::QueueServer<T> = <wire::proto::queue::v1::queue_server::QueueServer<T>>::max_encoding_message_size(a0, a1); }
fn _783() { let _: &&str = &wire::proto::queue::v1::queue_server::SERVICE_NAME; }
fn _784(a0: &wire::proto::v1::answer::Answer, a1: &mut impl bytes::BufMut) { let _: () = <wire::proto::v1::answer::Answer>::encode(a0, a1); }
fn _785(a0: &mut Option<wire::proto::v1::answer::Answer>, a1: u32, a3: &mut impl bytes::Buf) { let _: Result<(), _> = <wire::proto::v1::answer::Answer>::merge(a0, a1, any(), a3, any()); }
fn _786(a0: &wire::proto::v1::answer::Answer) { let _: usize = <wire::proto::v1::answer::Answer>::encoded_len(a0); }
fn _787<T>(a0: T) where T: tonic::client::GrpcService<tonic::body::Body>, <T as tonic::client::GrpcService<tonic::body::Body>>::Error: std::convert::Into<tonic::codegen::StdError>, <T as tonic::client::GrpcService<tonic::body::Body>>::ResponseBody: tonic::codegen::Body<Data = bytes::Bytes> + Send + 'static, <T::ResponseBody as tonic::codegen::Body>::Error: std::convert::Into<tonic::codegen::StdError> + Send { let _: wire::proto::v1::auth_client::AuthClient<T> = <wire::proto::v1::auth_client::AuthClient<T>>::with_origin(a0, any()); }
fn _788<T, F>(a0: T, a1: F) where T: tonic::client::GrpcService<tonic::body::Body>, <T as tonic::client::GrpcService<tonic::body::Body>>::Error: std::convert::Into<tonic::codegen::StdError>, <T as tonic::client::GrpcService<tonic::body::Body>>::ResponseBody: tonic::codegen::Body<Data = bytes::Bytes> + Send + 'static, <T::ResponseBody as tonic::codegen::Body>::Error: std::convert::Into<tonic::codegen::StdError> + Send, F: tonic::service::Interceptor, <T as tonic::client::GrpcService<tonic::body::Body>>::ResponseBody: Default, T: tonic::codegen::Service<tonic::codegen::http::Request<tonic::body::Body>, Response = tonic::codegen::http::Response<<T as tonic::client::GrpcService<tonic::body::Body>>::ResponseBody>>, <T as tonic::codegen::Service<tonic::codegen::http::Request<tonic::body::Body>>>::Error: std::convert::Into<tonic::codegen::StdError> + Send + Sync { let _: wire::proto::v1::auth_client::AuthClient<_> = <wire::proto::v1::auth_client::AuthClient<T>>::with_interceptor::<F>(a0, a1); }
fn _789<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::access::LoginRequest>) where This: wire::proto::v1::auth_server::Auth, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::access::IssuedToken>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::v1::auth_server::Auth>::login(a0, a1); }
fn _790<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::v1::LogoutRequest>) where This: wire::proto::v1::auth_server::Auth, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::v1::LogoutResponse>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::v1::auth_server::Auth>::logout(a0, a1); }
fn _791<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::v1::WhoAmIRequest>) where This: wire::proto::v1::auth_server::Auth, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::access::WhoAmIResponse>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::v1::auth_server::Auth>::who_am_i(a0, a1); }
fn _792<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::v1::ListAccessRequest>) where This: wire::proto::v1::auth_server::Auth, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::access::AccessList>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::v1::auth_server::Auth>::list(a0, a1); }
fn _793<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::v1::AccessChange>) where This: wire::proto::v1::auth_server::Auth, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::access::IssuedToken>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::v1::auth_server::Auth>::change(a0, a1); }
fn _794<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::v1::CallersRequest>) where This: wire::proto::v1::auth_server::Auth, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::access::CallersResponse>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::v1::auth_server::Auth>::callers(a0, a1); }
fn _795<T>(a0: T) { let _: wire::proto::v1::auth_server::AuthServer<T> = <wire::proto::v1::auth_server::AuthServer<T>>::new(a0); }
fn _796<T>(a0: std::sync::Arc<T>) { let _: wire::proto::v1::auth_server::AuthServer<T> = <wire::proto::v1::auth_server::AuthServer<T>>::from_arc(a0); }
fn _797<T, F>(a0: T, a1: F) where F: tonic::service::Interceptor { let _: _ = <wire::proto::v1::auth_server::AuthServer<T>>::with_interceptor::<F>(a0, a1); }
fn _798<T>(a0: wire::proto::v1::auth_server::AuthServer<T>, a1: tonic::codec::CompressionEncoding) { let _: wire::proto::v1::auth_server::AuthServer<T> = <wire::proto::v1::auth_server::AuthServer<T>>::accept_compressed(a0, a1); }
fn _799<T>(a0: wire::proto::v1::auth_server::AuthServer<T>, a1: tonic::codec::CompressionEncoding) { let _: wire::proto::v1::auth_server::AuthServer<T> = <wire::proto::v1::auth_server::AuthServer<T>>::send_compressed(a0, a1); }
fn _800<T>(a0: wire::proto::v1::auth_server::AuthServer<T>, a1: usize) { let _: wire::proto::v1::auth_server::AuthServer<T> = <wire::proto::v1::auth_server::AuthServer<T>>::max_decoding_message_size(a0, a1); }
fn _801<T>(a0: wire::proto::v1::auth_server::AuthServer<T>, a1: usize) { let _: wire::proto::v1::auth_server::AuthServer<T> = <wire::proto::v1::auth_server::AuthServer<T>>::max_encoding_message_size(a0, a1); }
fn _802() { let _: &&str = &wire::proto::v1::auth_server::SERVICE_NAME; }
fn _803(a0: &wire::proto::v1::call::Call, a1: &mut impl bytes::BufMut) { let _: () = <wire::proto::v1::call::Call>::encode(a0, a1); }
fn _804(a0: &mut Option<wire::proto::v1::call::Call>, a1: u32, a3: &mut impl bytes::Buf) { let _: Result<(), _> = <wire::proto::v1::call::Call>::merge(a0, a1, any(), a3, any()); }
fn _805(a0: &wire::proto::v1::call::Call) { let _: usize = <wire::proto::v1::call::Call>::encoded_len(a0); }
fn _806(a0: &wire::proto::v1::changes_request::Bounds, a1: &mut impl bytes::BufMut) { let _: () = <wire::proto::v1::changes_request::Bounds>::encode(a0, a1); }
fn _807(a0: &mut Option<wire::proto::v1::changes_request::Bounds>, a1: u32, a3: &mut impl bytes::Buf) { let _: Result<(), _> = <wire::proto::v1::changes_request::Bounds>::merge(a0, a1, any(), a3, any()); }
fn _808(a0: &wire::proto::v1::changes_request::Bounds) { let _: usize = <wire::proto::v1::changes_request::Bounds>::encoded_len(a0); }
fn _809<T>(a0: T) where T: tonic::client::GrpcService<tonic::body::Body>, <T as tonic::client::GrpcService<tonic::body::Body>>::Error: std::convert::Into<tonic::codegen::StdError>, <T as tonic::client::GrpcService<tonic::body::Body>>::ResponseBody: tonic::codegen::Body<Data = bytes::Bytes> + Send + 'static, <T::ResponseBody as tonic::codegen::Body>::Error: std::convert::Into<tonic::codegen::StdError> + Send { let _: wire::proto::v1::cluster_client::ClusterClient<T> = <wire::proto::v1::cluster_client::ClusterClient<T>>::with_origin(a0, any()); }
fn _810<T, F>(a0: T, a1: F) where T: tonic::client::GrpcService<tonic::body::Body>, <T as tonic::client::GrpcService<tonic::body::Body>>::Error: std::convert::Into<tonic::codegen::StdError>, <T as tonic::client::GrpcService<tonic::body::Body>>::ResponseBody: tonic::codegen::Body<Data = bytes::Bytes> + Send + 'static, <T::ResponseBody as tonic::codegen::Body>::Error: std::convert::Into<tonic::codegen::StdError> + Send, F: tonic::service::Interceptor, <T as tonic::client::GrpcService<tonic::body::Body>>::ResponseBody: Default, T: tonic::codegen::Service<tonic::codegen::http::Request<tonic::body::Body>, Response = tonic::codegen::http::Response<<T as tonic::client::GrpcService<tonic::body::Body>>::ResponseBody>>, <T as tonic::codegen::Service<tonic::codegen::http::Request<tonic::body::Body>>>::Error: std::convert::Into<tonic::codegen::StdError> + Send + Sync { let _: wire::proto::v1::cluster_client::ClusterClient<_> = <wire::proto::v1::cluster_client::ClusterClient<T>>::with_interceptor::<F>(a0, a1); }
fn _811<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::v1::TopologyRequest>) where This: wire::proto::v1::cluster_server::Cluster, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::v1::TopologyResponse>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::v1::cluster_server::Cluster>::topology(a0, a1); }
fn _812<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::v1::StatusRequest>) where This: wire::proto::v1::cluster_server::Cluster, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::v1::StatusResponse>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::v1::cluster_server::Cluster>::status(a0, a1); }
fn _813<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::v1::SlowCallsRequest>) where This: wire::proto::v1::cluster_server::Cluster, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::v1::SlowCallsResponse>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::v1::cluster_server::Cluster>::slow_calls(a0, a1); }
fn _814<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::v1::TableLoadsRequest>) where This: wire::proto::v1::cluster_server::Cluster, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::v1::TableLoadsResponse>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::v1::cluster_server::Cluster>::table_loads(a0, a1); }
fn _815<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::v1::DescribeShardRequest>) where This: wire::proto::v1::cluster_server::Cluster, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::v1::ShardInfo>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::v1::cluster_server::Cluster>::describe_shard(a0, a1); }
fn _816<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::v1::ChecksumRequest>) where This: wire::proto::v1::cluster_server::Cluster, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::v1::ChecksumResponse>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::v1::cluster_server::Cluster>::checksum(a0, a1); }
fn _817<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::v1::TransferLeaderRequest>) where This: wire::proto::v1::cluster_server::Cluster, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::v1::TransferLeaderResponse>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::v1::cluster_server::Cluster>::transfer_leader(a0, a1); }
fn _818<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::v1::SplitShardRequest>) where This: wire::proto::v1::cluster_server::Cluster, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::v1::SplitShardResponse>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::v1::cluster_server::Cluster>::split_shard(a0, a1); }
fn _819<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::v1::MergeShardsRequest>) where This: wire::proto::v1::cluster_server::Cluster, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::v1::MergeShardsResponse>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::v1::cluster_server::Cluster>::merge_shards(a0, a1); }
fn _820<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::v1::MoveShardRequest>) where This: wire::proto::v1::cluster_server::Cluster, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::v1::MoveShardResponse>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::v1::cluster_server::Cluster>::move_shard(a0, a1); }
fn _821<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::v1::BalanceRequest>) where This: wire::proto::v1::cluster_server::Cluster, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::v1::BalanceResponse>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::v1::cluster_server::Cluster>::balance(a0, a1); }
fn _822<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::v1::SetBalancingRequest>) where This: wire::proto::v1::cluster_server::Cluster, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::v1::SetBalancingResponse>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::v1::cluster_server::Cluster>::set_balancing(a0, a1); }
fn _823<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::v1::SetStandingRequest>) where This: wire::proto::v1::cluster_server::Cluster, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::v1::BalanceResponse>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::v1::cluster_server::Cluster>::set_standing(a0, a1); }
fn _824<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::v1::DecommissionRequest>) where This: wire::proto::v1::cluster_server::Cluster, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::v1::DecommissionResponse>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::v1::cluster_server::Cluster>::decommission(a0, a1); }
fn _825<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::v1::UpgradeRequest>) where This: wire::proto::v1::cluster_server::Cluster, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::v1::UpgradeResponse>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::v1::cluster_server::Cluster>::upgrade(a0, a1); }
fn _826<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::v1::HoldHistoryRequest>) where This: wire::proto::v1::cluster_server::Cluster, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::v1::HoldHistoryResponse>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::v1::cluster_server::Cluster>::hold_history(a0, a1); }
fn _827<T>(a0: T) { let _: wire::proto::v1::cluster_server::ClusterServer<T> = <wire::proto::v1::cluster_server::ClusterServer<T>>::new(a0); }
fn _828<T>(a0: std::sync::Arc<T>) { let _: wire::proto::v1::cluster_server::ClusterServer<T> = <wire::proto::v1::cluster_server::ClusterServer<T>>::from_arc(a0); }
fn _829<T, F>(a0: T, a1: F) where F: tonic::service::Interceptor { let _: _ = <wire::proto::v1::cluster_server::ClusterServer<T>>::with_interceptor::<F>(a0, a1); }
fn _830<T>(a0: wire::proto::v1::cluster_server::ClusterServer<T>, a1: tonic::codec::CompressionEncoding) { let _: wire::proto::v1::cluster_server::ClusterServer<T> = <wire::proto::v1::cluster_server::ClusterServer<T>>::accept_compressed(a0, a1); }
fn _831<T>(a0: wire::proto::v1::cluster_server::ClusterServer<T>, a1: tonic::codec::CompressionEncoding) { let _: wire::proto::v1::cluster_server::ClusterServer<T> = <wire::proto::v1::cluster_server::ClusterServer<T>>::send_compressed(a0, a1); }
fn _832<T>(a0: wire::proto::v1::cluster_server::ClusterServer<T>, a1: usize) { let _: wire::proto::v1::cluster_server::ClusterServer<T> = <wire::proto::v1::cluster_server::ClusterServer<T>>::max_decoding_message_size(a0, a1); }
fn _833<T>(a0: wire::proto::v1::cluster_server::ClusterServer<T>, a1: usize) { let _: wire::proto::v1::cluster_server::ClusterServer<T> = <wire::proto::v1::cluster_server::ClusterServer<T>>::max_encoding_message_size(a0, a1); }
fn _834() { let _: &&str = &wire::proto::v1::cluster_server::SERVICE_NAME; }
fn _835(a0: &wire::proto::v1::compare_and_swap_request::Expected, a1: &mut impl bytes::BufMut) { let _: () = <wire::proto::v1::compare_and_swap_request::Expected>::encode(a0, a1); }
fn _836(a0: &mut Option<wire::proto::v1::compare_and_swap_request::Expected>, a1: u32, a3: &mut impl bytes::Buf) { let _: Result<(), _> = <wire::proto::v1::compare_and_swap_request::Expected>::merge(a0, a1, any(), a3, any()); }
fn _837(a0: &wire::proto::v1::compare_and_swap_request::Expected) { let _: usize = <wire::proto::v1::compare_and_swap_request::Expected>::encoded_len(a0); }
fn _838(a0: &wire::proto::v1::condition::Test, a1: &mut impl bytes::BufMut) { let _: () = <wire::proto::v1::condition::Test>::encode(a0, a1); }
fn _839(a0: &mut Option<wire::proto::v1::condition::Test>, a1: u32, a3: &mut impl bytes::Buf) { let _: Result<(), _> = <wire::proto::v1::condition::Test>::merge(a0, a1, any(), a3, any()); }
fn _840(a0: &wire::proto::v1::condition::Test) { let _: usize = <wire::proto::v1::condition::Test>::encoded_len(a0); }
fn _841<T>(a0: T) where T: tonic::client::GrpcService<tonic::body::Body>, <T as tonic::client::GrpcService<tonic::body::Body>>::Error: std::convert::Into<tonic::codegen::StdError>, <T as tonic::client::GrpcService<tonic::body::Body>>::ResponseBody: tonic::codegen::Body<Data = bytes::Bytes> + Send + 'static, <T::ResponseBody as tonic::codegen::Body>::Error: std::convert::Into<tonic::codegen::StdError> + Send { let _: wire::proto::v1::kv_client::KvClient<T> = <wire::proto::v1::kv_client::KvClient<T>>::with_origin(a0, any()); }
fn _842<T, F>(a0: T, a1: F) where T: tonic::client::GrpcService<tonic::body::Body>, <T as tonic::client::GrpcService<tonic::body::Body>>::Error: std::convert::Into<tonic::codegen::StdError>, <T as tonic::client::GrpcService<tonic::body::Body>>::ResponseBody: tonic::codegen::Body<Data = bytes::Bytes> + Send + 'static, <T::ResponseBody as tonic::codegen::Body>::Error: std::convert::Into<tonic::codegen::StdError> + Send, F: tonic::service::Interceptor, <T as tonic::client::GrpcService<tonic::body::Body>>::ResponseBody: Default, T: tonic::codegen::Service<tonic::codegen::http::Request<tonic::body::Body>, Response = tonic::codegen::http::Response<<T as tonic::client::GrpcService<tonic::body::Body>>::ResponseBody>>, <T as tonic::codegen::Service<tonic::codegen::http::Request<tonic::body::Body>>>::Error: std::convert::Into<tonic::codegen::StdError> + Send + Sync { let _: wire::proto::v1::kv_client::KvClient<_> = <wire::proto::v1::kv_client::KvClient<T>>::with_interceptor::<F>(a0, a1); }
async fn _843<T>(a0: &mut wire::proto::v1::kv_client::KvClient<T>, a1: impl tonic::IntoStreamingRequest<Message = wire::proto::v1::PipelineRequest>) where T: tonic::client::GrpcService<tonic::body::Body>, <T as tonic::client::GrpcService<tonic::body::Body>>::Error: std::convert::Into<tonic::codegen::StdError>, <T as tonic::client::GrpcService<tonic::body::Body>>::ResponseBody: tonic::codegen::Body<Data = bytes::Bytes> + Send + 'static, <T::ResponseBody as tonic::codegen::Body>::Error: std::convert::Into<tonic::codegen::StdError> + Send { let _: Result<tonic::Response<tonic::Streaming<wire::proto::v1::PipelineResponse>>, tonic::Status> = <wire::proto::v1::kv_client::KvClient<T>>::pipeline(a0, a1).await; }
fn _844<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::v1::GetRequest>) where This: wire::proto::v1::kv_server::Kv, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::v1::GetResponse>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::v1::kv_server::Kv>::get(a0, a1); }
fn _845<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::v1::BatchGetRequest>) where This: wire::proto::v1::kv_server::Kv, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::v1::BatchGetResponse>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::v1::kv_server::Kv>::batch_get(a0, a1); }
fn _846<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::v1::PutRequest>) where This: wire::proto::v1::kv_server::Kv, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::v1::WriteResponse>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::v1::kv_server::Kv>::put(a0, a1); }
fn _847<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::v1::DeleteRequest>) where This: wire::proto::v1::kv_server::Kv, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::v1::WriteResponse>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::v1::kv_server::Kv>::delete(a0, a1); }
fn _848<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::v1::IncrementRequest>) where This: wire::proto::v1::kv_server::Kv, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::v1::WriteResponse>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::v1::kv_server::Kv>::increment(a0, a1); }
fn _849<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::v1::IncrementAtLeastRequest>) where This: wire::proto::v1::kv_server::Kv, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::v1::WriteResponse>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::v1::kv_server::Kv>::increment_at_least(a0, a1); }
fn _850<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::v1::CompareAndSwapRequest>) where This: wire::proto::v1::kv_server::Kv, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::v1::WriteResponse>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::v1::kv_server::Kv>::compare_and_swap(a0, a1); }
fn _851<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::v1::WriteRequest>) where This: wire::proto::v1::kv_server::Kv, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::v1::WriteResponse>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::v1::kv_server::Kv>::batch(a0, a1); }
fn _852<This>() where This: wire::proto::v1::kv_server::Kv { let _: std::marker::PhantomData<<This as wire::proto::v1::kv_server::Kv>::ScanStream>; }
fn _853<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::v1::ScanRequest>) where This: wire::proto::v1::kv_server::Kv, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<This::ScanStream>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::v1::kv_server::Kv>::scan(a0, a1); }
fn _854<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::v1::ScanRequest>) where This: wire::proto::v1::kv_server::Kv, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::v1::ScanResponse>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::v1::kv_server::Kv>::scan_page(a0, a1); }
fn _855<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::v1::HistoryRequest>) where This: wire::proto::v1::kv_server::Kv, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::v1::ScanResponse>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::v1::kv_server::Kv>::history(a0, a1); }
fn _856<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::v1::RollbackRequest>) where This: wire::proto::v1::kv_server::Kv, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::v1::WriteResponse>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::v1::kv_server::Kv>::rollback(a0, a1); }
fn _857<This>() where This: wire::proto::v1::kv_server::Kv { let _: std::marker::PhantomData<<This as wire::proto::v1::kv_server::Kv>::ChangesStream>; }
fn _858<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::v1::ChangesRequest>) where This: wire::proto::v1::kv_server::Kv, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<This::ChangesStream>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::v1::kv_server::Kv>::changes(a0, a1); }
fn _859<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::v1::ChangesRequest>) where This: wire::proto::v1::kv_server::Kv, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::v1::ChangesResponse>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::v1::kv_server::Kv>::changes_page(a0, a1); }
fn _860<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::v1::SnapshotRequest>) where This: wire::proto::v1::kv_server::Kv, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::v1::SnapshotResponse>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::v1::kv_server::Kv>::snapshot(a0, a1); }
fn _861<This>() where This: wire::proto::v1::kv_server::Kv { let _: std::marker::PhantomData<<This as wire::proto::v1::kv_server::Kv>::PipelineStream>; }
fn _862<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<tonic::Streaming<wire::proto::v1::PipelineRequest>>) where This: wire::proto::v1::kv_server::Kv, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<This::PipelineStream>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::v1::kv_server::Kv>::pipeline(a0, a1); }
fn _863<T>(a0: T) { let _: wire::proto::v1::kv_server::KvServer<T> = <wire::proto::v1::kv_server::KvServer<T>>::new(a0); }
fn _864<T>(a0: std::sync::Arc<T>) { let _: wire::proto::v1::kv_server::KvServer<T> = <wire::proto::v1::kv_server::KvServer<T>>::from_arc(a0); }
fn _865<T, F>(a0: T, a1: F) where F: tonic::service::Interceptor { let _: _ = <wire::proto::v1::kv_server::KvServer<T>>::with_interceptor::<F>(a0, a1); }
fn _866<T>(a0: wire::proto::v1::kv_server::KvServer<T>, a1: tonic::codec::CompressionEncoding) { let _: wire::proto::v1::kv_server::KvServer<T> = <wire::proto::v1::kv_server::KvServer<T>>::accept_compressed(a0, a1); }
fn _867<T>(a0: wire::proto::v1::kv_server::KvServer<T>, a1: tonic::codec::CompressionEncoding) { let _: wire::proto::v1::kv_server::KvServer<T> = <wire::proto::v1::kv_server::KvServer<T>>::send_compressed(a0, a1); }
fn _868<T>(a0: wire::proto::v1::kv_server::KvServer<T>, a1: usize) { let _: wire::proto::v1::kv_server::KvServer<T> = <wire::proto::v1::kv_server::KvServer<T>>::max_decoding_message_size(a0, a1); }
fn _869<T>(a0: wire::proto::v1::kv_server::KvServer<T>, a1: usize) { let _: wire::proto::v1::kv_server::KvServer<T> = <wire::proto::v1::kv_server::KvServer<T>>::max_encoding_message_size(a0, a1); }
fn _870() { let _: &&str = &wire::proto::v1::kv_server::SERVICE_NAME; }
fn _871(a0: &wire::proto::v1::operation::Action, a1: &mut impl bytes::BufMut) { let _: () = <wire::proto::v1::operation::Action>::encode(a0, a1); }
fn _872(a0: &mut Option<wire::proto::v1::operation::Action>, a1: u32, a3: &mut impl bytes::Buf) { let _: Result<(), _> = <wire::proto::v1::operation::Action>::merge(a0, a1, any(), a3, any()); }
fn _873(a0: &wire::proto::v1::operation::Action) { let _: usize = <wire::proto::v1::operation::Action>::encoded_len(a0); }
fn _874(a0: &wire::proto::v1::read_level::Level, a1: &mut impl bytes::BufMut) { let _: () = <wire::proto::v1::read_level::Level>::encode(a0, a1); }
fn _875(a0: &mut Option<wire::proto::v1::read_level::Level>, a1: u32, a3: &mut impl bytes::Buf) { let _: Result<(), _> = <wire::proto::v1::read_level::Level>::merge(a0, a1, any(), a3, any()); }
fn _876(a0: &wire::proto::v1::read_level::Level) { let _: usize = <wire::proto::v1::read_level::Level>::encoded_len(a0); }
fn _877<T>(a0: T) where T: tonic::client::GrpcService<tonic::body::Body>, <T as tonic::client::GrpcService<tonic::body::Body>>::Error: std::convert::Into<tonic::codegen::StdError>, <T as tonic::client::GrpcService<tonic::body::Body>>::ResponseBody: tonic::codegen::Body<Data = bytes::Bytes> + Send + 'static, <T::ResponseBody as tonic::codegen::Body>::Error: std::convert::Into<tonic::codegen::StdError> + Send { let _: wire::proto::v1::rule_client::RuleClient<T> = <wire::proto::v1::rule_client::RuleClient<T>>::with_origin(a0, any()); }
fn _878<T, F>(a0: T, a1: F) where T: tonic::client::GrpcService<tonic::body::Body>, <T as tonic::client::GrpcService<tonic::body::Body>>::Error: std::convert::Into<tonic::codegen::StdError>, <T as tonic::client::GrpcService<tonic::body::Body>>::ResponseBody: tonic::codegen::Body<Data = bytes::Bytes> + Send + 'static, <T::ResponseBody as tonic::codegen::Body>::Error: std::convert::Into<tonic::codegen::StdError> + Send, F: tonic::service::Interceptor, <T as tonic::client::GrpcService<tonic::body::Body>>::ResponseBody: Default, T: tonic::codegen::Service<tonic::codegen::http::Request<tonic::body::Body>, Response = tonic::codegen::http::Response<<T as tonic::client::GrpcService<tonic::body::Body>>::ResponseBody>>, <T as tonic::codegen::Service<tonic::codegen::http::Request<tonic::body::Body>>>::Error: std::convert::Into<tonic::codegen::StdError> + Send + Sync { let _: wire::proto::v1::rule_client::RuleClient<_> = <wire::proto::v1::rule_client::RuleClient<T>>::with_interceptor::<F>(a0, a1); }
fn _879<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::v1::ApplyRulesRequest>) where This: wire::proto::v1::rule_server::Rule, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::v1::ApplyRulesResponse>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::v1::rule_server::Rule>::apply(a0, a1); }
fn _880<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::v1::ListRulesRequest>) where This: wire::proto::v1::rule_server::Rule, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::v1::RuleSet>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::v1::rule_server::Rule>::list(a0, a1); }
fn _881<T>(a0: T) { let _: wire::proto::v1::rule_server::RuleServer<T> = <wire::proto::v1::rule_server::RuleServer<T>>::new(a0); }
fn _882<T>(a0: std::sync::Arc<T>) { let _: wire::proto::v1::rule_server::RuleServer<T> = <wire::proto::v1::rule_server::RuleServer<T>>::from_arc(a0); }
fn _883<T, F>(a0: T, a1: F) where F: tonic::service::Interceptor { let _: _ = <wire::proto::v1::rule_server::RuleServer<T>>::with_interceptor::<F>(a0, a1); }
fn _884<T>(a0: wire::proto::v1::rule_server::RuleServer<T>, a1: tonic::codec::CompressionEncoding) { let _: wire::proto::v1::rule_server::RuleServer<T> = <wire::proto::v1::rule_server::RuleServer<T>>::accept_compressed(a0, a1); }
fn _885<T>(a0: wire::proto::v1::rule_server::RuleServer<T>, a1: tonic::codec::CompressionEncoding) { let _: wire::proto::v1::rule_server::RuleServer<T> = <wire::proto::v1::rule_server::RuleServer<T>>::send_compressed(a0, a1); }
fn _886<T>(a0: wire::proto::v1::rule_server::RuleServer<T>, a1: usize) { let _: wire::proto::v1::rule_server::RuleServer<T> = <wire::proto::v1::rule_server::RuleServer<T>>::max_decoding_message_size(a0, a1); }
fn _887<T>(a0: wire::proto::v1::rule_server::RuleServer<T>, a1: usize) { let _: wire::proto::v1::rule_server::RuleServer<T> = <wire::proto::v1::rule_server::RuleServer<T>>::max_encoding_message_size(a0, a1); }
fn _888() { let _: &&str = &wire::proto::v1::rule_server::SERVICE_NAME; }
fn _889(a0: &wire::proto::v1::scan_request::Bounds, a1: &mut impl bytes::BufMut) { let _: () = <wire::proto::v1::scan_request::Bounds>::encode(a0, a1); }
fn _890(a0: &mut Option<wire::proto::v1::scan_request::Bounds>, a1: u32, a3: &mut impl bytes::Buf) { let _: Result<(), _> = <wire::proto::v1::scan_request::Bounds>::merge(a0, a1, any(), a3, any()); }
fn _891(a0: &wire::proto::v1::scan_request::Bounds) { let _: usize = <wire::proto::v1::scan_request::Bounds>::encoded_len(a0); }
fn _892(a0: &wire::proto::v1::split_shard_request::At, a1: &mut impl bytes::BufMut) { let _: () = <wire::proto::v1::split_shard_request::At>::encode(a0, a1); }
fn _893(a0: &mut Option<wire::proto::v1::split_shard_request::At>, a1: u32, a3: &mut impl bytes::Buf) { let _: Result<(), _> = <wire::proto::v1::split_shard_request::At>::merge(a0, a1, any(), a3, any()); }
fn _894(a0: &wire::proto::v1::split_shard_request::At) { let _: usize = <wire::proto::v1::split_shard_request::At>::encoded_len(a0); }
fn _895<T>(a0: T) where T: tonic::client::GrpcService<tonic::body::Body>, <T as tonic::client::GrpcService<tonic::body::Body>>::Error: std::convert::Into<tonic::codegen::StdError>, <T as tonic::client::GrpcService<tonic::body::Body>>::ResponseBody: tonic::codegen::Body<Data = bytes::Bytes> + Send + 'static, <T::ResponseBody as tonic::codegen::Body>::Error: std::convert::Into<tonic::codegen::StdError> + Send { let _: wire::proto::v1::table_client::TableClient<T> = <wire::proto::v1::table_client::TableClient<T>>::with_origin(a0, any()); }
fn _896<T, F>(a0: T, a1: F) where T: tonic::client::GrpcService<tonic::body::Body>, <T as tonic::client::GrpcService<tonic::body::Body>>::Error: std::convert::Into<tonic::codegen::StdError>, <T as tonic::client::GrpcService<tonic::body::Body>>::ResponseBody: tonic::codegen::Body<Data = bytes::Bytes> + Send + 'static, <T::ResponseBody as tonic::codegen::Body>::Error: std::convert::Into<tonic::codegen::StdError> + Send, F: tonic::service::Interceptor, <T as tonic::client::GrpcService<tonic::body::Body>>::ResponseBody: Default, T: tonic::codegen::Service<tonic::codegen::http::Request<tonic::body::Body>, Response = tonic::codegen::http::Response<<T as tonic::client::GrpcService<tonic::body::Body>>::ResponseBody>>, <T as tonic::codegen::Service<tonic::codegen::http::Request<tonic::body::Body>>>::Error: std::convert::Into<tonic::codegen::StdError> + Send + Sync { let _: wire::proto::v1::table_client::TableClient<_> = <wire::proto::v1::table_client::TableClient<T>>::with_interceptor::<F>(a0, a1); }
fn _897() { let _: &&str = &wire::proto::v1::table_server::SERVICE_NAME; }
fn _898<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::v1::CreateTableRequest>) where This: wire::proto::v1::table_server::Table, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::v1::TableInfo>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::v1::table_server::Table>::create(a0, a1); }
fn _899<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::v1::DropTableRequest>) where This: wire::proto::v1::table_server::Table, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::v1::DropTableResponse>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::v1::table_server::Table>::drop(a0, a1); }
fn _900<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::v1::AlterTableRequest>) where This: wire::proto::v1::table_server::Table, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::v1::TableInfo>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::v1::table_server::Table>::alter(a0, a1); }
fn _901<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::v1::TruncateTableRequest>) where This: wire::proto::v1::table_server::Table, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::v1::TableInfo>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::v1::table_server::Table>::truncate(a0, a1); }
fn _902<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::v1::DescribeTableRequest>) where This: wire::proto::v1::table_server::Table, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::v1::TableInfo>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::v1::table_server::Table>::describe(a0, a1); }
fn _903<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::v1::ListTablesRequest>) where This: wire::proto::v1::table_server::Table, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::v1::ListTablesResponse>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::v1::table_server::Table>::list(a0, a1); }
fn _904<T>(a0: T) { let _: wire::proto::v1::table_server::TableServer<T> = <wire::proto::v1::table_server::TableServer<T>>::new(a0); }
fn _905<T>(a0: std::sync::Arc<T>) { let _: wire::proto::v1::table_server::TableServer<T> = <wire::proto::v1::table_server::TableServer<T>>::from_arc(a0); }
fn _906<T, F>(a0: T, a1: F) where F: tonic::service::Interceptor { let _: _ = <wire::proto::v1::table_server::TableServer<T>>::with_interceptor::<F>(a0, a1); }
fn _907<T>(a0: wire::proto::v1::table_server::TableServer<T>, a1: tonic::codec::CompressionEncoding) { let _: wire::proto::v1::table_server::TableServer<T> = <wire::proto::v1::table_server::TableServer<T>>::accept_compressed(a0, a1); }
fn _908<T>(a0: wire::proto::v1::table_server::TableServer<T>, a1: tonic::codec::CompressionEncoding) { let _: wire::proto::v1::table_server::TableServer<T> = <wire::proto::v1::table_server::TableServer<T>>::send_compressed(a0, a1); }
fn _909<T>(a0: wire::proto::v1::table_server::TableServer<T>, a1: usize) { let _: wire::proto::v1::table_server::TableServer<T> = <wire::proto::v1::table_server::TableServer<T>>::max_decoding_message_size(a0, a1); }
fn _910<T>(a0: wire::proto::v1::table_server::TableServer<T>, a1: usize) { let _: wire::proto::v1::table_server::TableServer<T> = <wire::proto::v1::table_server::TableServer<T>>::max_encoding_message_size(a0, a1); }
fn _911<T>(a0: T) where T: tonic::client::GrpcService<tonic::body::Body>, <T as tonic::client::GrpcService<tonic::body::Body>>::Error: std::convert::Into<tonic::codegen::StdError>, <T as tonic::client::GrpcService<tonic::body::Body>>::ResponseBody: tonic::codegen::Body<Data = bytes::Bytes> + Send + 'static, <T::ResponseBody as tonic::codegen::Body>::Error: std::convert::Into<tonic::codegen::StdError> + Send { let _: wire::proto::v1::view_client::ViewClient<T> = <wire::proto::v1::view_client::ViewClient<T>>::with_origin(a0, any()); }
fn _912<T, F>(a0: T, a1: F) where T: tonic::client::GrpcService<tonic::body::Body>, <T as tonic::client::GrpcService<tonic::body::Body>>::Error: std::convert::Into<tonic::codegen::StdError>, <T as tonic::client::GrpcService<tonic::body::Body>>::ResponseBody: tonic::codegen::Body<Data = bytes::Bytes> + Send + 'static, <T::ResponseBody as tonic::codegen::Body>::Error: std::convert::Into<tonic::codegen::StdError> + Send, F: tonic::service::Interceptor, <T as tonic::client::GrpcService<tonic::body::Body>>::ResponseBody: Default, T: tonic::codegen::Service<tonic::codegen::http::Request<tonic::body::Body>, Response = tonic::codegen::http::Response<<T as tonic::client::GrpcService<tonic::body::Body>>::ResponseBody>>, <T as tonic::codegen::Service<tonic::codegen::http::Request<tonic::body::Body>>>::Error: std::convert::Into<tonic::codegen::StdError> + Send + Sync { let _: wire::proto::v1::view_client::ViewClient<_> = <wire::proto::v1::view_client::ViewClient<T>>::with_interceptor::<F>(a0, a1); }
fn _913() { let _: &&str = &wire::proto::v1::view_server::SERVICE_NAME; }
fn _914<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::v1::CreateViewRequest>) where This: wire::proto::v1::view_server::View, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::v1::ViewInfo>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::v1::view_server::View>::create(a0, a1); }
fn _915<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::v1::DescribeViewRequest>) where This: wire::proto::v1::view_server::View, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::v1::ViewInfo>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::v1::view_server::View>::describe(a0, a1); }
fn _916<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::v1::ListViewsRequest>) where This: wire::proto::v1::view_server::View, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::v1::ListViewsResponse>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::v1::view_server::View>::list(a0, a1); }
fn _917<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::v1::PauseViewRequest>) where This: wire::proto::v1::view_server::View, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::v1::ViewInfo>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::v1::view_server::View>::pause(a0, a1); }
fn _918<'life0, 'async_trait, This>(a0: &'life0 This, a1: tonic::Request<wire::proto::v1::VerifyViewRequest>) where This: wire::proto::v1::view_server::View, This: 'async_trait, 'life0: 'async_trait { let _: std::pin::Pin<Box<dyn std::future::Future<Output = Result<tonic::Response<wire::proto::v1::VerifyViewResponse>, tonic::Status>> + Send + 'async_trait>> = <This as wire::proto::v1::view_server::View>::verify(a0, a1); }
fn _919<T>(a0: T) { let _: wire::proto::v1::view_server::ViewServer<T> = <wire::proto::v1::view_server::ViewServer<T>>::new(a0); }
fn _920<T>(a0: std::sync::Arc<T>) { let _: wire::proto::v1::view_server::ViewServer<T> = <wire::proto::v1::view_server::ViewServer<T>>::from_arc(a0); }
fn _921<T, F>(a0: T, a1: F) where F: tonic::service::Interceptor { let _: _ = <wire::proto::v1::view_server::ViewServer<T>>::with_interceptor::<F>(a0, a1); }
fn _922<T>(a0: wire::proto::v1::view_server::ViewServer<T>, a1: tonic::codec::CompressionEncoding) { let _: wire::proto::v1::view_server::ViewServer<T> = <wire::proto::v1::view_server::ViewServer<T>>::accept_compressed(a0, a1); }
fn _923<T>(a0: wire::proto::v1::view_server::ViewServer<T>, a1: tonic::codec::CompressionEncoding) { let _: wire::proto::v1::view_server::ViewServer<T> = <wire::proto::v1::view_server::ViewServer<T>>::send_compressed(a0, a1); }
fn _924<T>(a0: wire::proto::v1::view_server::ViewServer<T>, a1: usize) { let _: wire::proto::v1::view_server::ViewServer<T> = <wire::proto::v1::view_server::ViewServer<T>>::max_decoding_message_size(a0, a1); }
fn _925<T>(a0: wire::proto::v1::view_server::ViewServer<T>, a1: usize) { let _: wire::proto::v1::view_server::ViewServer<T> = <wire::proto::v1::view_server::ViewServer<T>>::max_encoding_message_size(a0, a1); }
fn _926(a0: Option<wire::proto::v1::ReadLevel>) { let _: types::Result<types::ReadLevel> = wire::read_level(a0); }
fn _927(a0: &types::Error) { let _: wire::proto::v1::Failure = wire::to_failure(a0); }
fn _928(a0: &types::Error) { let _: tonic::Status = wire::to_status(a0); }
fn _929(a0: &wire::proto::v1::Call) { let _: bool = wire::waits_for_changes(a0); }
}
