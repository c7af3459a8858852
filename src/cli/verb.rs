//! The list of the commands that call a cluster, and the function that runs one.

use clap::Subcommand;
use futures::FutureExt;
use futures::future::LocalBoxFuture;

use crate::backup::StartCluster;
use crate::common::exit::Ended;
use crate::common::global::Global;
use crate::{
    apply, backup, batch, cluster, data, drill, edit, export, import, lease, link, lookup, mirror, node, orders, queue,
    rollback, rule, scan, security, shard, slow, snapshot, table, view, watch, zone,
};

#[allow(missing_docs, reason = "clap prints the comments of the arguments' types, which a comment here would replace")]
#[derive(Debug, Subcommand)]
pub enum Verb {
    Get(data::Get),
    Put(data::Put),
    Del(data::Del),
    Cas(data::Cas),
    Incr(data::Incr),
    Patch(edit::Patch),
    Expire(edit::Expire),
    Batch(batch::Args),
    Transact(batch::transact::Args),
    Scan(scan::Scan),
    Lookup(lookup::Args),
    History(scan::History),
    Rollback(rollback::Args),
    Snapshot(snapshot::Args),
    Watch(watch::Args),
    Import(import::Args),
    Export(export::Args),
    Backup(backup::Args),
    Restore(backup::Restore),
    Apply(apply::Args),
    #[command(subcommand)]
    Table(table::Verb),
    #[command(subcommand)]
    View(view::Verb),
    #[command(subcommand)]
    Order(orders::Verb),
    #[command(subcommand)]
    Queue(queue::Verb),
    #[command(subcommand)]
    Lease(lease::Verb),
    #[command(subcommand)]
    Link(link::Verb),
    #[command(subcommand)]
    Mirror(mirror::Verb),
    #[command(subcommand)]
    Shard(shard::Verb),
    #[command(subcommand)]
    Node(node::Verb),
    #[command(subcommand)]
    Zone(zone::Verb),
    #[command(subcommand)]
    Rule(rule::Verb),
    #[command(subcommand)]
    Cluster(cluster::Verb),
    #[command(subcommand)]
    Drill(drill::Verb),
    #[command(subcommand)]
    Cert(security::cert::Verb),
    #[command(subcommand)]
    Role(security::role::Verb),
    #[command(subcommand)]
    User(security::user::Verb),
    #[command(subcommand)]
    Token(security::token::Verb),
    #[command(subcommand)]
    Auth(security::auth::Verb),
    Approve(security::approvals::Approve),
    #[command(subcommand)]
    Plan(security::approvals::Verb),
    Login(security::login::Login),
    Logout(security::login::Logout),
    Slow(slow::Args),
}

impl Verb {
    /// Number of threads that the command needs. One is enough for a client, and costs the least on a machine with few
    /// cores. `with_node` is the number for a process that may also run a node.
    pub fn threads(&self, with_node: usize) -> usize {
        match self {
            Verb::Backup(_) => with_node,
            _ => 1,
        }
    }
}

/// Runs a command. Only `backup verify --restore` calls `start_cluster`.
///
/// The future is boxed, so the compiler generates the commands once, in this crate.
pub fn run(verb: Verb, global: &Global, start_cluster: StartCluster) -> LocalBoxFuture<'_, Ended> {
    dispatch(verb, global, start_cluster).boxed_local()
}

async fn dispatch(verb: Verb, global: &Global, start_cluster: StartCluster) -> Ended {
    match verb {
        Verb::Get(args) => data::get(args, global).await,
        Verb::Put(args) => data::put(args, global).await,
        Verb::Del(args) => data::del(args, global).await,
        Verb::Cas(args) => data::cas(args, global).await,
        Verb::Incr(args) => data::incr(args, global).await,
        Verb::Patch(args) => edit::patch(args, global).await,
        Verb::Expire(args) => edit::expire(args, global).await,
        Verb::Batch(args) => batch::run(args, global).await,
        Verb::Transact(args) => batch::transact::run(args, global).await,
        Verb::Scan(args) => scan::scan(args, global).await,
        Verb::Lookup(args) => lookup::lookup(args, global).await,
        Verb::History(args) => scan::history(args, global).await,
        Verb::Rollback(args) => rollback::run(args, global).await,
        Verb::Snapshot(args) => snapshot::run(args, global).await,
        Verb::Watch(args) => watch::run(args, global).await,
        Verb::Import(args) => import::run(args, global).await,
        Verb::Export(args) => export::run(args, global).await,
        Verb::Backup(args) => backup::run(args, global, start_cluster).await,
        Verb::Restore(args) => backup::restore(args, global).await,
        Verb::Apply(args) => apply::run(args, global).await,
        Verb::Table(verb) => table::run(verb, global).await,
        Verb::View(verb) => view::run(verb, global).await,
        Verb::Order(verb) => orders::run(verb, global).await,
        Verb::Queue(verb) => queue::run(verb, global).await,
        Verb::Lease(verb) => lease::run(verb, global).await,
        Verb::Link(verb) => link::run(verb, global).await,
        Verb::Mirror(verb) => mirror::run(verb, global).await,
        Verb::Shard(verb) => shard::run(verb, global).await,
        Verb::Node(verb) => node::run(verb, global).await,
        Verb::Zone(verb) => zone::run(verb, global).await,
        Verb::Rule(verb) => rule::run(verb, global).await,
        Verb::Cluster(verb) => cluster::run(verb, global).await,
        Verb::Drill(verb) => drill::run(verb, global).await,
        Verb::Cert(verb) => security::cert::run(verb, global),
        Verb::Role(verb) => security::role::run(verb, global).await,
        Verb::User(verb) => security::user::run(verb, global).await,
        Verb::Token(verb) => security::token::run(verb, global).await,
        Verb::Auth(verb) => security::auth::run(verb, global).await,
        Verb::Approve(args) => security::approvals::approve(args, global).await,
        Verb::Plan(verb) => security::approvals::run(verb, global).await,
        Verb::Login(args) => security::login::login(args, global).await,
        Verb::Logout(_) => security::login::logout(global).await,
        Verb::Slow(args) => slow::run(args, global).await,
    }
}
