//! `trivet cluster settings`: lists, sets and resets the settings that take effect without a restart.

use std::collections::BTreeMap;

use serde_json::{Value, json};
use trivet_base::types::in_words;
use trivet_wire::admin::{ChangedSetting, NodeSetting, Setting, SettingsChange, SettingsReport};

use crate::common::exit::{Ended, Exit, Stop};
use crate::common::global::Global;
use crate::render::Table;

/// Shows and changes settings of all nodes, without a restart.
///
/// A value of the cluster overrides the file, the variables and the flags of every node. Without a subcommand, this
/// command lists the settings.
#[derive(Clone, Debug, clap::Args)]
pub struct Settings {
    #[command(subcommand)]
    verb: Option<Verb>,
}

#[derive(Clone, Debug, clap::Subcommand)]
enum Verb {
    /// Lists the settings that the cluster can store, and the values that the nodes use.
    #[command(after_help = "Examples:\n  trivet cluster settings list\n  trivet cluster settings list split")]
    List {
        /// Show only the keys that begin with this text
        prefix: Option<String>,
    },
    /// Stores values for all nodes, all together or not at all.
    #[command(after_help = "Examples:\n  trivet cluster settings set log.slow_ms=100 split.mb=512\n  \
                            trivet cluster settings set log.level=warn --dry-run")]
    Set {
        /// The keys with their new values
        #[arg(required = true, value_name = "KEY=VALUE", value_parser = assignment)]
        values: Vec<(String, String)>,
        /// Check the values and show what would change; change nothing
        #[arg(long)]
        dry_run: bool,
    },
    /// Removes stored values, so that each node follows its own configuration again.
    #[command(after_help = "Examples:\n  trivet cluster settings reset log.slow_ms split.mb")]
    Reset {
        /// The keys to reset
        #[arg(required = true, value_name = "KEY")]
        keys: Vec<String>,
        /// Show what would change; change nothing
        #[arg(long)]
        dry_run: bool,
    },
}

fn assignment(text: &str) -> Result<(String, String), &'static str> {
    let (key, value) = text.split_once('=').ok_or("write KEY=VALUE, such as split.mb=512")?;
    Ok((key.trim().to_owned(), value.to_owned()))
}

/// Runs a `cluster settings` subcommand.
pub async fn run(args: Settings, global: &Global) -> Ended {
    match args.verb.unwrap_or(Verb::List { prefix: None }) {
        Verb::List { prefix } => list(&prefix.unwrap_or_default(), global).await,
        Verb::Set { values, dry_run } => {
            let mut set = BTreeMap::new();
            for (key, value) in values {
                if set.insert(key.clone(), value).is_some() {
                    return Err(Stop::usage(format!("{key}: is named twice; name each setting once")));
                }
            }
            change(&SettingsChange { set, reset: Vec::new(), dry_run }, global).await
        }
        Verb::Reset { keys, dry_run } => {
            change(&SettingsChange { set: BTreeMap::new(), reset: keys, dry_run }, global).await
        }
    }
}

async fn list(prefix: &str, global: &Global) -> Ended {
    let SettingsReport { mut settings, silent_nodes, stale } = global.connect().await?.admin().settings().await?;
    settings.retain(|setting| setting.key.starts_with(prefix));
    if settings.is_empty() && !prefix.is_empty() {
        return Err(Stop::usage(format!("no setting begins with `{prefix}`; `trivet cluster settings` lists them")));
    }

    if global.json() {
        let settings: Vec<Value> = settings.iter().map(setting_json).collect();
        say!("{}", json!({"settings": settings, "silent_nodes": silent_nodes, "stale": stale}));
        return Ok(Exit::Ok);
    }

    let mut table = Table::new(&["key", "effective", "cluster", "configured"]);
    for Setting { key, value, nodes } in settings {
        let effective = by_node(&nodes, |one| &one.effective);
        let configured = by_node(&nodes, |one| &one.configured);
        table.row(vec![key, effective, value.unwrap_or_else(|| "-".to_owned()), configured]);
    }
    say_text!("{}", table.render());

    if !silent_nodes.is_empty() {
        say!("no values from {}: check `trivet cluster status`", named(&silent_nodes));
    }
    if stale {
        say!("the catalog could not be read in time, so the values of the cluster may be outdated");
    }
    Ok(Exit::Ok)
}

fn setting_json(setting: &Setting) -> Value {
    let node = |one: &NodeSetting| json!({"node": one.node, "effective": one.effective, "configured": one.configured});
    json!({"key": setting.key, "value": setting.value, "nodes": setting.nodes.iter().map(node).collect::<Vec<_>>()})
}

/// The value that all nodes have, or each value with its nodes.
fn by_node(nodes: &[NodeSetting], value: fn(&NodeSetting) -> &String) -> String {
    let mut groups: BTreeMap<&String, Vec<u64>> = BTreeMap::new();
    for one in nodes {
        groups.entry(value(one)).or_default().push(one.node);
    }
    if groups.len() <= 1 {
        return nodes.first().map_or("-", |one| value(one)).to_owned();
    }
    groups.iter().map(|(value, ids)| format!("{value} ({})", named(ids))).collect::<Vec<_>>().join(", ")
}

fn named(nodes: &[u64]) -> String {
    format!("{} {}", if nodes.len() == 1 { "node" } else { "nodes" }, in_words(nodes))
}

async fn change(change: &SettingsChange, global: &Global) -> Ended {
    let outcome = global.connect().await?.admin().change_settings(change).await?;
    if global.json() {
        let entry = |one: &ChangedSetting| json!({"key": one.key, "before": one.before, "after": one.after});
        let changes: Vec<Value> = outcome.changes.iter().map(entry).collect();
        say!("{}", json!({"changes": changes, "pending_nodes": outcome.pending_nodes, "dry_run": change.dry_run}));
        return Ok(Exit::Ok);
    }

    for ChangedSetting { key, before, after } in &outcome.changes {
        let [old, new] = [before, after].map(|value| value.as_deref().unwrap_or("not set"));
        say!("{key}: {}", if before == after { format!("{new} (unchanged)") } else { format!("{old} -> {new}") });
    }
    if change.dry_run {
        say!("dry run: nothing was changed");
    }
    if !outcome.pending_nodes.is_empty() {
        say!("stored, but not confirmed by {}: check `trivet cluster settings`", named(&outcome.pending_nodes));
    }
    Ok(Exit::Ok)
}
