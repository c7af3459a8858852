//! The subcommands of `trivet shard`.

use std::collections::BTreeMap;
use std::time::Duration;

use clap::Subcommand;
use trivet_base::runtime::{Attempts, Clock};
use trivet_base::types::{NodeId, ShardId, Slot, TableDescriptor};
use trivet_client::Client;
use trivet_wire::admin::{SplitPoint, SplitReport, TableDetails};

use super::{merge, render};
use crate::common::exit::{Ended, Exit, Stop};
use crate::common::global::Global;
use crate::common::wait::{WaitArgs, describe_wait};
use crate::common::{rights, text};

/// Poll interval of the subcommands that wait.
pub const POLL_EVERY: Duration = Duration::from_millis(100);

/// Lists, describes, checks, splits, merges and moves shards, and changes their leaders.
#[derive(Clone, Debug, Subcommand)]
pub enum Verb {
    List(List),
    Describe(Describe),
    Checksum(Checksum),
    Transfer(Transfer),
    Split(Split),
    Merge(merge::Merge),
    Move(Relocate),
}

/// Lists shards: the keys or slots each one owns, its leader and its replicas.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = "Examples:\n  trivet shard list\n  trivet shard list orders")]
pub struct List {
    /// Show only the shards of this table
    table: Option<String>,
}

/// Shows the state of one shard, as reported by its leader.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = "Example:\n  trivet shard describe 3")]
pub struct Describe {
    /// Id of the shard, as shown by `shard list`
    id: u64,
}

/// Checks that all replicas of a shard have the same content, by checksums at one log position.
///
/// Exits with 6 if they differ. With --all it checks every shard of every table, including the catalog.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = "Examples:\n  trivet shard checksum 3\n  trivet shard checksum --all")]
pub struct Checksum {
    /// Id of the shard, as shown by `shard list`
    #[arg(required_unless_present = "all", conflicts_with = "all")]
    id: Option<u64>,
    /// Check all shards
    #[arg(long)]
    all: bool,
}

/// Transfers the leadership of a shard to another voter.
///
/// If this leaves the leaders unevenly spread, automatic balancing may transfer a leadership back, unless it is paused
/// (`cluster pause`).
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = "Example:\n  trivet shard transfer 3 --to 2")]
pub struct Transfer {
    /// Id of the shard, as shown by `shard list`
    id: u64,
    /// Id of the node that becomes the leader; it must have a voter of the shard
    #[arg(long, value_name = "NODE")]
    to: u64,
    /// Show what would be done; change nothing
    #[arg(long)]
    dry_run: bool,
}

/// Splits a shard in two while it serves. No data is copied.
///
/// Without --at or --slot, the shard is split in the middle of its data. Keys with the same tag (hash tables) or in the
/// same group (range tables with a group delimiter) stay together.
#[derive(Clone, Debug, clap::Args)]
#[command(
    after_help = "Examples:\n  trivet shard split 3\n  trivet shard split 3 --slot 9000\n  trivet shard split 4 --at user:5000 --dry-run"
)]
pub struct Split {
    /// Id of the shard, as shown by `shard list`
    id: u64,
    /// First key of the new right shard
    #[arg(long, value_name = "KEY", conflicts_with = "slot")]
    at: Option<String>,
    /// The --at key is given as hex digits
    #[arg(long, requires = "at")]
    hex: bool,
    /// First slot of the new right shard (hash tables only)
    #[arg(long)]
    slot: Option<u16>,
    /// Show what would be done; change nothing
    #[arg(long)]
    dry_run: bool,
}

/// Moves a replica of a shard to another node while the shard serves.
///
/// The new replica gets a copy of the data, becomes a voter when it has caught up, and then the old replica is removed.
/// The command returns once the move is requested; the move continues in the cluster even if the command is stopped.
/// With --wait the command returns when the move is done.
#[derive(Clone, Debug, clap::Args)]
#[command(
    name = "move",
    after_help = "Examples:\n  trivet shard move 3 --from 1 --to 4 --wait 5m\n  trivet shard move 3 --from 1 --to 4 --dry-run"
)]
#[command(mut_arg(
    "wait",
    describe_wait("Wait up to this long until the move is done; exits with 4 if it takes longer", None)
))]
pub struct Relocate {
    /// Id of the shard, as shown by `shard list`
    id: u64,
    /// Id of the node that the replica leaves
    #[arg(long, value_name = "NODE")]
    from: u64,
    /// Id of the node that gets the new replica
    #[arg(long, value_name = "NODE")]
    to: u64,
    #[command(flatten)]
    wait: WaitArgs,
    /// Show what would be done; change nothing
    #[arg(long, conflicts_with_all = ["wait", "timeout"])]
    dry_run: bool,
}

/// Runs a `shard` subcommand.
pub async fn run(verb: Verb, global: &Global) -> Ended {
    let client = global.connect().await?;
    match verb {
        Verb::List(args) => {
            let mut tables = match &args.table {
                Some(name) => vec![client.admin().table(name).await?],
                None => client.admin().tables().await?,
            };
            add_missing_leaders(&client, &mut tables).await;

            if global.json() {
                let of = |table: &TableDetails| -> Vec<_> {
                    table.shards.iter().map(|shard| render::shard_json(Some(&table.table), shard)).collect()
                };
                global.say_rows(tables.iter().flat_map(of).collect())?;
            } else {
                say_text!("{}", render::shards(&tables));
            }
        }
        Verb::Describe(args) => {
            let shard = client.admin().shard(ShardId(args.id)).await?;
            let table = table_of(&client, &shard.table).await?;
            if global.json() {
                say!("{}", render::shard_json(table.as_ref(), &shard));
            } else {
                say_text!("{}", render::shard(table.as_ref(), &shard));
            }
        }
        Verb::Checksum(args) => return checksum(&args, &client, global).await,
        Verb::Split(args) => return split(&args, &client, global).await,
        Verb::Merge(args) => return merge::run(&args, &client, global).await,
        Verb::Move(args) => return relocate(&args, &client, global).await,
        Verb::Transfer(args) => {
            let shard = ShardId(args.id);
            let to = NodeId(args.to);
            let before = client.admin().shard(shard).await?;
            if !before.replicas.iter().any(|replica| replica.node == to && replica.voter) {
                return Err(Stop::error(format!(
                    "{to} has no voter of shard {}; `trivet shard list` shows its replicas",
                    args.id
                )));
            }

            if !args.dry_run {
                client.admin().transfer_leader(shard, to).await?;
            }

            if global.json() {
                let from = before.leader.map(|node| node.0);
                say!("{}", serde_json::json!({"shard": args.id, "from": from, "to": args.to, "dry_run": args.dry_run}));
            } else {
                let from = before.leader.map_or_else(|| "no node".to_owned(), |node| node.to_string());
                let label = if args.dry_run { "would move" } else { "moved" };
                say!("the leadership of shard {} {label} from {from} to {to}", args.id);
            }
        }
    }
    Ok(Exit::Ok)
}

async fn split(args: &Split, client: &Client, global: &Global) -> Ended {
    let at = match (&args.at, args.slot) {
        (Some(key), _) => SplitPoint::Key(text::argument(key, args.hex).map_err(Stop::usage)?),
        (None, Some(slot)) => SplitPoint::Slot(Slot(slot)),
        (None, None) => SplitPoint::Middle,
    };
    let SplitReport { left, right } = client.admin().split_shard(ShardId(args.id), at, args.dry_run).await?;

    let table = table_of(client, &left.table).await?;
    if global.json() {
        let part = |shard| render::shard_json(table.as_ref(), shard);
        say!("{}", serde_json::json!({"left": part(&left), "right": part(&right), "dry_run": args.dry_run}));
    } else {
        let owned = |shard| table.as_ref().map_or_else(String::new, |table| render::owned(table, shard));
        let child = if args.dry_run { "a new shard".to_owned() } else { format!("shard {}", right.id.0) };
        let label = if args.dry_run { "would keep" } else { "keeps" };
        let gets = if args.dry_run { "would get" } else { "gets" };
        say!("shard {} {label} {}; {child} {gets} {}", left.id.0, owned(&left), owned(&right));
    }
    Ok(Exit::Ok)
}

async fn relocate(args: &Relocate, client: &Client, global: &Global) -> Ended {
    if args.wait.limit().is_some() {
        rights::require_monitor(client).await?;
    }

    let id = ShardId(args.id);
    let from = NodeId(args.from);
    let to = NodeId(args.to);
    let mut shard = client.admin().move_shard(id, from, to, args.dry_run).await?;

    let mut settled = false;
    if let Some(timeout) = args.wait.limit() {
        let mut attempts = Attempts::within(&Clock::system(), timeout, POLL_EVERY);
        loop {
            // Ignore errors: the leadership may be in transfer, and the next leader will answer.
            if let Ok(seen) = client.admin().within(global.deadline).shard(id).await {
                // `settled` alone is not enough. If the node that answers has an old catalog cache, it does not know of
                // the move, and reports the shard as settled with the old replica.
                settled = seen.settled == Some(true) && seen.replicas.iter().all(|replica| replica.node != from);
                shard = seen;
            }
            if settled || !attempts.wait_for_next().await {
                break;
            }
        }
    }

    let table = table_of(client, &shard.table).await?;
    if global.json() {
        let shard = render::shard_json(table.as_ref(), &shard);
        say!("{}", serde_json::json!({"shard": shard, "from": args.from, "to": args.to, "dry_run": args.dry_run}));
    } else if args.dry_run {
        say!("the replica of shard {} would move from {from} to {to}", args.id);
    } else if settled {
        say!("the replica of shard {} has moved from {from} to {to}", args.id);
    } else {
        say!(
            "the replica of shard {} is moving from {from} to {to}; `trivet shard describe {}` shows the progress",
            args.id,
            args.id
        );
    }
    Ok(if args.wait.limit().is_some() && !settled { Exit::Unavailable } else { Exit::Ok })
}

/// The table with this id; `None` if it does not exist or is not ready.
pub async fn table_of(client: &Client, id: &trivet_base::types::TableId) -> Ended<Option<TableDescriptor>> {
    let tables = client.admin().tables().await?;
    Ok(tables.into_iter().map(|details| details.table).find(|table| table.id == *id))
}

async fn checksum(args: &Checksum, client: &Client, global: &Global) -> Ended {
    let ids = match args.id {
        Some(id) => vec![ShardId(id)],
        None => {
            let tables = client.admin().tables().await?;
            let shards = tables.iter().flat_map(|table| table.shards.iter().map(|shard| shard.id));
            // Check the catalog's shard first. The list of tables may contain it too, so remove it there.
            std::iter::once(ShardId::SYSTEM).chain(shards.filter(|id| *id != ShardId::SYSTEM)).collect()
        }
    };

    let mut exit = Exit::Ok;
    for id in ids {
        let report = client.admin().checksum(id).await?;
        if global.json() {
            say!("{}", render::checksum_json(&report));
        } else {
            say_text!("{}", render::checksum(&report));
        }

        // A replica that did not answer is not a mismatch, but it is not proven equal either.
        let contents: Vec<_> = report.replicas.iter().filter_map(|replica| replica.content.as_ref().ok()).collect();
        let differ = contents.windows(2).any(|pair| pair[0] != pair[1]);
        if differ {
            exit = Exit::Mismatch;
        } else if !report.equal && exit == Exit::Ok {
            exit = Exit::Unavailable;
        }
    }
    Ok(exit)
}

/// A node knows only the leaders of its own replicas. Takes the others from the status of the cluster, if the caller may
/// read it and it arrives soon.
async fn add_missing_leaders(client: &Client, tables: &mut [TableDetails]) {
    const STATUS_TIMEOUT: Duration = Duration::from_secs(2);

    let shards = tables.iter_mut().flat_map(|table| &mut table.shards);
    let mut missing: BTreeMap<_, _> =
        shards.filter(|shard| shard.leader.is_none()).map(|shard| (shard.id, shard)).collect();
    if missing.is_empty() {
        return;
    }

    let Ok(status) = client.within(STATUS_TIMEOUT).admin().status().await else { return };
    for reported in status.tables.iter().flat_map(|table| &table.shards) {
        if let Some(shard) = missing.get_mut(&reported.id) {
            shard.leader = reported.leader;
        }
    }
}
