//! The subcommands of `trivet debug`: disaster recovery on the data directories of stopped nodes.
//!
//! Unlike all other commands, these open the store of a node directly, because no server is running. They lock the
//! store while they read or change it. Run them on the node's own machine, as a user who may read and write the node's
//! files.

mod render;

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use clap::Subcommand;
use trivet_base::runtime::{Clock, random_u64};
use trivet_base::types::NodeId;
use trivet_cli::common::exit::{Ended, Exit, Stop};
use trivet_cli::common::global::Global;
use trivet_control::recover::{self, Applied, Collected, Plan};

/// Works on the data directories of stopped nodes.
#[derive(Clone, Debug, Subcommand)]
pub enum Verb {
    #[command(subcommand)]
    Recover(Recover),
}

/// Recovers shards that have permanently lost a majority of their replicas.
///
/// Stop all nodes first.
///
/// 1. Run `collect` on each surviving node. Save the output to a file.
///
/// 2. Run `plan` with all these files. It reports what would be lost, and writes a plan.
///
/// 3. Run `apply` on each surviving node.
///
/// 4. Start the surviving nodes. The cluster restores the missing replicas automatically.
///
/// Acknowledged writes are lost if no chosen replica holds them. Destroy the data of the lost nodes: they must never
/// serve again.
#[derive(Clone, Debug, Subcommand)]
pub enum Recover {
    Collect(Collect),
    Plan(PlanArgs),
    Apply(Apply),
}

/// Prints what a stopped node holds, as JSON for `plan`. Changes nothing.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = "Example:\n  trivet debug recover collect --data /var/lib/trivet > node1.json")]
pub struct Collect {
    /// Data directory of the node
    #[arg(long, value_name = "DIR")]
    data: PathBuf,
}

/// Shows what happens to each shard and what may be lost, and writes the recovery plan. Changes no node.
///
/// Every node of the cluster must be given: a surviving one by its `collect` file or data directory, a lost one with
/// --lost.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = "Examples:
  trivet debug recover plan node1.json node2.json --lost 3,4,5 --save plan.json
  trivet debug recover plan --data /srv/n1 --data /srv/n2 --lost 3,4,5")]
pub struct PlanArgs {
    /// The files written by `collect`, one for each surviving node
    files: Vec<PathBuf>,
    /// Data directory of a surviving node, instead of its `collect` file; may be repeated
    #[arg(long, value_name = "DIR")]
    data: Vec<PathBuf>,
    /// Id of a node that will never come back; may be repeated
    #[arg(long, value_name = "ID", value_delimiter = ',')]
    lost: Vec<u64>,
    /// File to write the plan to
    #[arg(long, value_name = "FILE")]
    save: Option<PathBuf>,
}

/// Applies a recovery plan to one stopped node. This can lose data, so it needs your explicit consent.
///
/// The plan is applied completely or not at all, and applying it again is harmless. Apply it to every surviving node
/// before you start any of them.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = "Examples:
  trivet debug recover apply plan.json --data /var/lib/trivet --dry-run
  trivet debug recover apply plan.json --data /var/lib/trivet --yes-i-accept-that-data-may-be-lost")]
pub struct Apply {
    /// The plan file that `plan --save` wrote
    plan: PathBuf,
    /// Data directory of the node
    #[arg(long, value_name = "DIR")]
    data: PathBuf,
    /// Show what would be done; change nothing
    #[arg(long, conflicts_with = "accepted")]
    dry_run: bool,
    /// Apply the plan, and accept that writes which no chosen replica holds are lost, even acknowledged ones
    #[arg(long = "yes-i-accept-that-data-may-be-lost", required_unless_present = "dry_run")]
    accepted: bool,
}

/// Runs a `debug` subcommand.
pub fn run(verb: Verb, global: &Global) -> Ended {
    // Planning can work from files alone, so it may run on a machine that cannot run a node.
    if !matches!(verb, Verb::Recover(Recover::Plan(_))) {
        trivet_server::check_processor().map_err(|error| Stop::error(error.to_string()))?;
    }

    match verb {
        Verb::Recover(Recover::Collect(args)) => {
            global.say_document(&collected(&args.data)?.to_json())?;
            Ok(Exit::Ok)
        }
        Verb::Recover(Recover::Plan(args)) => plan(&args, global),
        Verb::Recover(Recover::Apply(args)) => apply(&args, global),
    }
}

fn collected(data: &Path) -> Ended<Collected> {
    let engine = recover::open(data)?;
    Collected::from_store(&*engine).map_err(|error| Stop::from(error).about(data.display()))
}

fn read(path: &Path) -> Ended<String> {
    /// Longest plan or report of a node: far more than the largest catalog needs.
    const FILE_BYTES_MAX: usize = 1 << 30;
    trivet_cli::common::files::read_text(path, FILE_BYTES_MAX)
}

fn plan(args: &PlanArgs, global: &Global) -> Ended {
    let mut survivors = Vec::new();
    for file in &args.files {
        survivors.push(Collected::from_json(&read(file)?).map_err(|error| Stop::from(error).about(file.display()))?);
    }
    for data in &args.data {
        survivors.push(collected(data)?);
    }

    let lost: BTreeSet<NodeId> = args.lost.iter().copied().map(NodeId).collect();
    let plan = Plan::make(&survivors, &lost, Clock::system().wall_ms(), random_u64())?;
    if let Some(path) = &args.save {
        std::fs::write(path, plan.to_json()).map_err(|error| Stop::error(error.to_string()).about(path.display()))?;
    }

    if global.json() {
        global.say_document(&plan.to_json())?;
        return Ok(Exit::Ok);
    }
    say_text!("{}", render::recovery_plan(&plan));
    if let Some(path) = &args.save {
        say!("wrote the plan to {}", path.display());
    }
    Ok(Exit::Ok)
}

fn apply(args: &Apply, global: &Global) -> Ended {
    let plan = Plan::from_json(&read(&args.plan)?).map_err(|error| Stop::from(error).about(args.plan.display()))?;
    let engine = recover::open(&args.data)?;
    let node = Collected::from_store(&*engine)?.node;
    let applied = recover::apply(&*engine, &plan, Clock::system().wall_ms(), !args.accepted)?;

    if global.json() {
        let changes: &[recover::ReplicaChange] = match &applied {
            Applied::Before => &[],
            Applied::Now(changes) => changes,
        };
        let changes: Vec<_> = changes
            .iter()
            .map(|change| {
                let shard = change.shard.0;
                let from = change.from.0;
                let to = change.to.0;
                serde_json::json!({"shard": shard, "from": from, "to": to, "keeps_data": change.heir})
            })
            .collect();
        let before = applied == Applied::Before;
        say!("{}", serde_json::json!({"node": node.0, "dry_run": args.dry_run, "before": before, "changes": changes}));
    } else {
        say_text!("{}", render::recovery_applied(node, &applied, args.dry_run));
    }
    Ok(Exit::Ok)
}
