//! The subcommands of `trivet node`.

use std::time::Duration;

use clap::Subcommand;
use trivet_base::runtime::{Attempts, Clock};
use trivet_base::types::NodeId;
use trivet_client::Client;

use super::render;
use crate::common::exit::{Ended, Exit};
use crate::common::global::Global;
use crate::common::rights;
use crate::common::wait::{WaitArgs, describe_wait};

/// Poll interval of the subcommands that wait.
const POLL_EVERY: Duration = Duration::from_millis(200);

/// Lists, drains and decommissions nodes, keeps them as spares, and returns them to service.
#[derive(Clone, Debug, Subcommand)]
pub enum Verb {
    List(List),
    Drain(Drain),
    Serve(Serve),
    Spare(Spare),
    Decommission(Decommission),
}

/// Lists the nodes: which are alive, and how many replicas and leaders each has.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = "Example:\n  trivet node list")]
pub struct List {}

/// Moves everything off a node while it keeps serving: first leaderships, then replicas.
///
/// Draining continues in the cluster even if this command is stopped; `node serve` aborts it. With --wait the command
/// returns when the node holds nothing but its replica of the catalog.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = "Examples:\n  trivet node drain 4 --dry-run\n  trivet node drain 4 --wait 10m")]
#[command(mut_arg(
    "wait",
    describe_wait("Wait up to this long until the node is empty; exits with 4 if it takes longer", None)
))]
pub struct Drain {
    /// Id of the node, as shown by `node list`
    id: u64,
    #[command(flatten)]
    wait: WaitArgs,
    /// Show what would be moved first; change nothing
    #[arg(long, conflicts_with_all = ["wait", "timeout"])]
    dry_run: bool,
}

/// Puts a draining or spare node back into service, so that it gets its share of replicas again.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = "Example:\n  trivet node serve 4")]
pub struct Serve {
    /// Id of the node, as shown by `node list`
    id: u64,
    /// Show what would be moved first; change nothing
    #[arg(long)]
    dry_run: bool,
}

/// Keeps a node as a hot spare: it gets no replicas until it has to replace those of a lost or draining node.
///
/// From then on it serves like any other node. Replicas that the node already has stay on it. To get an empty spare,
/// start a new node with `serve --spare`, or drain the node first.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = "Example:\n  trivet node spare 5")]
pub struct Spare {
    /// Id of the node, as shown by `node list`
    id: u64,
    /// Show what would be moved first; change nothing
    #[arg(long)]
    dry_run: bool,
}

/// Removes a node from the cluster for good. Its data directory cannot be used in the cluster again.
///
/// The node must be empty; with --wait it is drained first. A node that is lost for good can be decommissioned once its
/// replicas have been replaced on other nodes.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = "Examples:\n  trivet node decommission 4 --wait 10m\n  trivet node decommission 4 --dry-run")]
#[command(mut_arg(
    "wait",
    describe_wait("Drain the node first and wait up to this long; exits with 4 if it takes longer", None)
))]
pub struct Decommission {
    /// Id of the node, as shown by `node list`
    id: u64,
    #[command(flatten)]
    wait: WaitArgs,
    /// Check whether the node could leave now; change nothing
    #[arg(long, conflicts_with_all = ["wait", "timeout"])]
    dry_run: bool,
}

/// Runs a `node` subcommand.
pub async fn run(verb: Verb, global: &Global) -> Ended {
    let client = global.connect().await?;
    match verb {
        Verb::List(List {}) => {
            let status = client.admin().within(global.deadline).status().await?;
            if global.json() {
                global.say_rows(status.nodes.iter().map(render::node_json).collect())?;
            } else {
                say_text!("{}", render::nodes(&status.nodes));
            }
            Ok(Exit::Ok)
        }
        Verb::Drain(args) => {
            let Some(timeout) = args.wait.limit() else {
                return request_state(&client, args.id, "draining", args.dry_run, global).await;
            };

            rights::require_monitor(&client).await?;
            if global.json() {
                client.admin().set_node_state(NodeId(args.id), "draining", false).await?;
            } else {
                request_state(&client, args.id, "draining", false, global).await?;
            }

            let empty = until_empty(&client, args.id, timeout, global).await;
            if global.json() {
                // With JSON output, print one document only: the final state.
                let report = render::balance_json(&client.admin().balance().await?);
                say!(
                    "{}",
                    serde_json::json!({
                        "node": args.id, "standing": "draining", "dry_run": false, "empty": empty, "balance": report,
                    })
                );
            } else if empty {
                say!("node {} is empty now", args.id);
            } else {
                say!("{}", not_empty(args.id, &obstacles(&client).await));
            }
            Ok(if empty { Exit::Ok } else { Exit::Unavailable })
        }
        Verb::Serve(args) => request_state(&client, args.id, "serving", args.dry_run, global).await,
        Verb::Spare(args) => request_state(&client, args.id, "spare", args.dry_run, global).await,
        Verb::Decommission(args) => decommission(&client, &args, global).await,
    }
}

/// Requests a state for a node, such as `draining`, and prints what the cluster will do next.
async fn request_state(client: &Client, id: u64, state: &str, dry_run: bool, global: &Global) -> Ended {
    let report = client.admin().set_node_state(NodeId(id), state, dry_run).await?;
    if global.json() {
        let report = render::balance_json(&report);
        say!("{}", serde_json::json!({"node": id, "standing": state, "dry_run": dry_run, "balance": report}));
        return Ok(Exit::Ok);
    }

    let would = if dry_run { "would be" } else { "is" };
    say!("node {id} {would} {state}");
    for step in &report.steps {
        say!("  next: {step}");
    }
    for stuck in &report.stuck {
        say!("  stuck: {stuck}");
    }
    Ok(Exit::Ok)
}

/// Waits until a draining node has no replica except that of the catalog; returns false if the timeout expires first.
/// If the node does not report its replicas, only the catalog's list of replicas counts.
async fn until_empty(client: &Client, id: u64, timeout: Duration, global: &Global) -> bool {
    let mut attempts = Attempts::within(&Clock::system(), timeout, POLL_EVERY);
    loop {
        let admin = client.admin().within(global.deadline);
        if let (Ok(balance), Ok(status)) = (admin.balance().await, admin.status().await) {
            let desired = balance.nodes.iter().find(|share| share.node.0 == id).map_or(0, |share| share.replicas);
            let held = status.nodes.iter().find(|node| node.id.0 == id).and_then(|node| node.replicas);
            if desired == 0 && held.is_none_or(|held| held <= 1) {
                return true;
            }
        }
        if !attempts.wait_for_next().await {
            return false;
        }
    }
}

/// What keeps replicas from moving, each with its remedy. Empty if the cluster does not say.
async fn obstacles(client: &Client) -> Vec<String> {
    let Ok(mut report) = client.admin().balance().await else { return Vec::new() };
    if report.paused {
        report.stuck.push("balancing is paused; `trivet cluster resume` resumes it".to_owned());
    }
    report.stuck
}

fn not_empty(id: u64, obstacles: &[String]) -> String {
    match obstacles {
        [] => format!("node {id} is not empty yet; `trivet cluster status` shows the progress"),
        _ => format!("node {id} is not empty yet\n  stuck: {}", obstacles.join("\n  stuck: ")),
    }
}

async fn decommission(client: &Client, args: &Decommission, global: &Global) -> Ended {
    let node = NodeId(args.id);
    if let Some(timeout) = args.wait.limit() {
        rights::require_monitor(client).await?;
        // The operator can remove an obstacle while the command waits.
        for obstacle in client.admin().set_node_state(node, "draining", false).await?.stuck {
            eprintln!("trivet: stuck: {obstacle}");
        }
        if !until_empty(client, args.id, timeout, global).await {
            let stuck = obstacles(client).await;
            if global.json() {
                say!("{}", serde_json::json!({"node": args.id, "dry_run": false, "left": false, "stuck": stuck}));
            } else {
                say!("{}", not_empty(args.id, &stuck));
            }
            return Ok(Exit::Unavailable);
        }
    }

    client.admin().decommission(node, args.dry_run).await?;
    if global.json() {
        say!("{}", serde_json::json!({"node": args.id, "dry_run": args.dry_run, "left": !args.dry_run}));
    } else if args.dry_run {
        say!("node {} can be decommissioned now; nothing changed (--dry-run)", args.id);
    } else {
        say!(
            "node {} has left the cluster; its process stops automatically, and its data directory cannot be used again",
            args.id
        );
    }
    Ok(Exit::Ok)
}
