//! The subcommands of `trivet auth`: whoami, callers, enforce, relax, approvals, audit.

use std::time::Duration;

use clap::Subcommand;
use trivet_wire::access::{AccessChange, AuditedTables};

use super::{all, approvals, change, list};
use crate::common::exit::{Ended, Exit};
use crate::common::global::Global;
use crate::common::time;

/// Turns authentication and approvals on and off, and chooses what the audit log records.
#[derive(Clone, Debug, Subcommand)]
pub enum Verb {
    /// Shows the identity of this command, and whether the cluster enforces authentication.
    #[command(after_help = "Example:\n  trivet auth whoami")]
    Whoami,
    /// Lists the callers without TLS or without an identity, which `enforce` would refuse.
    ///
    /// Exits with 5 if a node runs without TLS or does not respond, because the list is then incomplete.
    #[command(after_help = "Example:\n  trivet auth callers --last 5m")]
    Callers {
        /// Only those that have called within this time; nodes keep them for an hour
        #[arg(long, value_name = "DURATION", default_value = "1h", value_parser = time::parse_duration)]
        last: Duration,
    },
    /// Makes all nodes refuse callers without TLS or without an identity.
    #[command(after_help = "Example:\n  trivet auth enforce --cert tls")]
    Enforce,
    /// Makes all nodes admit callers without an identity, with all rights except `users`.
    #[command(after_help = "Example:\n  trivet auth relax --cert tls")]
    Relax,
    /// Shows or sets whether changes need the approval of a second user.
    ///
    /// This covers tables, views, rules, links, settings, roles, users and tokens, and turning approvals off.
    #[command(after_help = "Example:\n  trivet auth approvals on")]
    Approvals {
        /// The new mode [default: show the current one]
        mode: Option<approvals::Mode>,
    },
    /// Shows or sets the tables whose writes the audit log records, with keys but without values.
    #[command(after_help = "Examples:\n  trivet auth audit --writes 'orders*,prices'\n  trivet auth audit --no-writes")]
    Audit {
        /// All audited tables from now on: names, beginnings of names followed by '*', or '*'
        #[arg(long, value_name = "PATTERN", value_delimiter = ',')]
        writes: Vec<String>,
        /// Record no writes
        #[arg(long, conflicts_with = "writes")]
        no_writes: bool,
    },
}

/// Runs an `auth` subcommand.
pub async fn run(verb: Verb, global: &Global) -> Ended {
    match verb {
        Verb::Whoami => {
            let me = global.connect().await?.admin().who_am_i().await?;
            if global.json() {
                say!("{}", serde_json::json!({ "name": me.name, "roles": me.roles, "enforced": me.enforced }));
            } else {
                let roles = if me.roles.is_empty() { String::new() } else { format!(" ({})", me.roles.join(", ")) };
                say!("{}{roles}; authentication is {}enforced", me.name, if me.enforced { "" } else { "not " });
            }
            Ok(Exit::Ok)
        }
        Verb::Callers { last } => callers(last, global).await,
        Verb::Enforce => change(global, AccessChange::Enforce(true), "authentication is enforced").await,
        Verb::Relax => change(global, AccessChange::Enforce(false), "callers without an identity are admitted").await,
        Verb::Approvals { mode } => approvals::set(mode, global).await,
        Verb::Audit { writes, no_writes: false } if writes.is_empty() => {
            list(global, ["tables"], all(global).await?.audited.into_iter().map(|pattern| [pattern.into()]))
        }
        Verb::Audit { writes, no_writes } => {
            let tables = if no_writes { "no table".into() } else { writes.join(", ") };
            let done = format!("the audit log records the writes to {tables}");
            change(global, AccessChange::Audit(AuditedTables { patterns: writes }), &done).await
        }
    }
}

async fn callers(last: Duration, global: &Global) -> Ended {
    let mut found = global.connect().await?.admin().callers().await?;
    found.callers.retain(|caller| Duration::from_millis(caller.idle_ms) <= last);

    found
        .without_tls
        .iter()
        .for_each(|node| eprintln!("trivet: node {node} runs without TLS, so it admits all callers"));
    found.silent.iter().for_each(|node| eprintln!("trivet: node {node} does not respond"));
    let is_complete = found.without_tls.is_empty() && found.silent.is_empty();
    if is_complete && found.callers.is_empty() && !global.json() {
        say!("all callers use TLS and have an identity");
        return Ok(Exit::Ok);
    }

    let rows = found.callers.into_iter().map(|one| {
        [
            one.address.into(),
            one.tls.into(),
            one.node.into(),
            one.method.into(),
            one.calls.into(),
            (one.idle_ms / 1_000).into(),
        ]
    });
    list(global, ["address", "tls", "node", "method", "calls", "idle_s"], rows)?;
    Ok(if is_complete { Exit::Ok } else { Exit::Unhealthy })
}
