//! The subcommands of `trivet cluster`: the state of the cluster, and automatic balancing.

use std::time::Duration;

use clap::Subcommand;
use serde_json::json;
use trivet_base::runtime::{Attempts, Clock};
use trivet_base::types::{Error, Level, ProblemCode, Reason, Release, in_words};
use trivet_wire::admin::{ClusterStatus, LevelReport, NodeDetails};

use super::capacity::{self, Capacity};
use super::render::{self, PauseAction};
use crate::common::exit::{Ended, Exit, Stop};
use crate::common::global::Global;
use crate::common::wait::{WaitArgs, describe_wait};

/// Poll interval of `cluster status --wait` and `cluster balance --wait`.
const POLL_EVERY: Duration = Duration::from_millis(200);
/// How long a node that has just restarted may need to store its new version in the catalog.
const ANNOUNCED_WITHIN: Duration = Duration::from_secs(5);

/// Shows health and capacity, changes settings, pauses balancing, and finishes an upgrade.
#[derive(Clone, Debug, Subcommand)]
pub enum Verb {
    Status(Status),
    Balance(Balance),
    Capacity(Capacity),
    Pause(Pause),
    Resume(Resume),
    Settings(crate::settings::Settings),
    Upgrade(Upgrade),
}

/// Shows how evenly replicas, leaders and load are spread, what is moving and what would move next.
///
/// With --wait the command returns when nothing is left to move; it exits with 5 if that takes longer.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = "Examples:\n  trivet cluster balance\n  trivet cluster balance --wait 5m")]
#[command(mut_arg("wait", describe_wait("Wait up to this long until nothing is left to move", None)))]
pub struct Balance {
    #[command(flatten)]
    wait: WaitArgs,
}

/// Pauses automatic balancing until `cluster resume`.
///
/// Moves in progress are finished. While balancing is paused, replicas are not moved off draining or lost nodes either.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = "Examples:\n  trivet cluster pause\n  trivet cluster pause --dry-run")]
pub struct Pause {
    /// Show what would change; change nothing
    #[arg(long)]
    dry_run: bool,
}

/// Resumes the automatic balancing of replicas and leaders.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = "Examples:\n  trivet cluster resume --dry-run\n  trivet cluster resume")]
pub struct Resume {
    /// Show what would be moved first; change nothing
    #[arg(long)]
    dry_run: bool,
}

/// Raises the feature level of the cluster after all nodes run a newer build.
///
/// Some features need a higher level, because an older build would misread their data. Until you run this command, each
/// node can go back to the older build. Afterwards, the older build refuses the data.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = "Examples:\n  trivet cluster upgrade --dry-run\n  trivet cluster upgrade")]
pub struct Upgrade {
    /// Show what a higher level enables; change nothing
    #[arg(long)]
    dry_run: bool,
}

/// Shows nodes, tables and problems. Exits with 5 if the cluster is not healthy.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = "Examples:\n  trivet cluster status\n  trivet cluster status --wait 60s")]
#[command(mut_arg(
    "wait",
    describe_wait("Wait up to this long until the cluster is healthy and all new replicas are complete", None)
))]
pub struct Status {
    #[command(flatten)]
    wait: WaitArgs,
}

/// Runs a `cluster` subcommand.
pub async fn run(verb: Verb, global: &Global) -> Ended {
    match verb {
        Verb::Status(args) => status(&args, global).await,
        Verb::Balance(args) => balance(&args, global).await,
        Verb::Capacity(args) => capacity::run(&args, global).await,
        Verb::Pause(args) => set_balancing(PauseAction::Pause, args.dry_run, global).await,
        Verb::Resume(args) => set_balancing(PauseAction::Resume, args.dry_run, global).await,
        Verb::Settings(args) => crate::settings::run(args, global).await,
        Verb::Upgrade(args) => upgrade(args.dry_run, global).await,
    }
}

async fn upgrade(dry_run: bool, global: &Global) -> Ended {
    let admin = global.connect().await?.admin();
    let outdated_running = |status: &ClusterStatus| outdated_nodes(status.nodes.iter().filter(|node| node.alive));
    let is_settled =
        |status: &Result<ClusterStatus, Error>| !status.as_ref().is_ok_and(|it| outdated_running(it).is_some());
    let status =
        Attempts::within(&Clock::system(), ANNOUNCED_WITHIN, POLL_EVERY).poll(|| admin.status(), is_settled).await?;

    // A leader of the previous release would take its own level for the newest, and report success.
    if let Some(running) = outdated_running(&status) {
        return Err(Stop::error(running));
    }

    let report = admin.upgrade(dry_run).await?;
    if let Some(stopped) = outdated_nodes(status.nodes.iter()) {
        eprintln!("note: {stopped}");
    }

    if global.json() {
        let LevelReport { level, newest, nodes } = report;
        say!("{}", json!({"level": level.0, "newest": newest.0, "nodes": nodes, "dry_run": dry_run}));
    } else {
        say_text!("{}", render::upgrade(&report, dry_run));
    }
    Ok(Exit::Ok)
}

/// Names the nodes that run an older build than this command, and the next step.
fn outdated_nodes<'a>(nodes: impl Iterator<Item = &'a NodeDetails>) -> Option<String> {
    let old = nodes.filter(|node| Release::of_version(&node.version).is_some_and(|it| it < Release::CURRENT));
    let named: Vec<String> = old.map(|node| format!("node {} ({})", node.id.0, node.version)).collect();
    let (verb, pronoun) = match named.len() {
        0 => return None,
        1 => ("does", "it"),
        _ => ("do", "them"),
    };
    Some(format!("{} {verb} not know {}: restart {pronoun} with a newer build", in_words(&named), Level::NEWEST))
}

async fn balance(args: &Balance, global: &Global) -> Ended {
    let admin = global.connect().await?.admin();
    let attempts = Attempts::within(&Clock::system(), args.wait.limit_or_zero(), POLL_EVERY);
    let seen = attempts.poll(|| admin.balance(), |seen| seen.as_ref().is_ok_and(|report| report.settled)).await?;

    if global.json() {
        say!("{}", render::balance_json(&seen));
    } else {
        say_text!("{}", render::balance(&seen));
    }
    Ok(if args.wait.limit().is_some() && !seen.settled { Exit::Unhealthy } else { Exit::Ok })
}

async fn set_balancing(action: PauseAction, dry_run: bool, global: &Global) -> Ended {
    let paused = action == PauseAction::Pause;
    let client = global.connect().await?;
    let seen = if dry_run { Some(client.admin().balance().await?) } else { None };
    if !dry_run {
        client.admin().set_balancing(paused).await?;
    }

    if global.json() {
        say!("{}", render::balancing_json(paused, seen.as_ref()));
    } else {
        say_text!("{}", render::balancing(paused, seen.as_ref()));
    }
    Ok(Exit::Ok)
}

async fn status(args: &Status, global: &Global) -> Ended {
    // Keep polling while no node answers, but stop at errors that waiting cannot fix, such as a wrong command line.
    let is_final = |seen: &Ended<ClusterStatus>| match seen {
        Ok(status) => status.is_complete(),
        Err(stop) => stop.exit != Exit::Unavailable,
    };
    let attempts = Attempts::within(&Clock::system(), args.wait.limit_or_zero(), POLL_EVERY);
    let seen = attempts.poll(|| read_status(global), is_final).await?;

    if global.json() {
        say!("{}", render::status_json(&seen));
    } else {
        say_text!("{}", render::status(&seen));
    }

    // Moves alone are no fault. But a caller that has waited must not rely on copies that do not exist yet.
    let risks = [ProblemCode::ZoneCritical, ProblemCode::ReplicasMissing].map(ProblemCode::as_str);
    let is_critical = seen.findings.iter().any(|problem| risks.contains(&problem.code.as_str()));
    let has_waited_in_vain = args.wait.limit().is_some() && is_critical && !seen.is_complete();
    Ok(if seen.healthy && !has_waited_in_vain { Exit::Ok } else { Exit::Unhealthy })
}

async fn read_status(global: &Global) -> Ended<ClusterStatus> {
    let status = global.connect().await?.admin().within(global.deadline).status().await?;
    if status.nodes.is_empty() {
        return Err(Error::new(
            Reason::NotReady,
            "the node has not joined a cluster yet; wait, or connect to another node",
        )
        .into());
    }
    Ok(status)
}
