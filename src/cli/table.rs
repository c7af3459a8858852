//! The subcommands of `trivet table`: create, list, describe, alter, rename, truncate, drop.

use std::time::Duration;

use clap::Subcommand;
use trivet_base::types::{MirrorRole, Partitioning, is_mirrored};
use trivet_client::Client;
use trivet_wire::admin::{HISTORY_MS_DEFAULT, NewTable, TableChange};

use super::edit::{Ttl, parse_ttl};
use super::loads::{self, SortBy};
use super::render;
use super::view::serving::{ServingView, ttl_warnings};
use crate::common::exit::{Ended, Exit, Stop};
use crate::common::global::Global;
use crate::common::replicas::hide_expected_shortage;
use crate::common::{pair, text, time};

/// Creates, lists, describes, alters, renames, truncates and drops tables.
#[derive(Clone, Debug, Subcommand)]
pub enum Verb {
    Create(Create),
    List(List),
    Describe(Describe),
    Alter(Alter),
    Rename(Rename),
    Truncate(Truncate),
    Drop(Drop),
}

/// Creates a table.
///
/// A hash table spreads its keys over all shards but keeps keys with the same {tag} together. A range table keeps its
/// keys in order; it starts with one shard, or with the shards that --split defines.
#[derive(Clone, Debug, clap::Args)]
#[command(group = clap::ArgGroup::new("kind").required(true))]
#[command(
    after_help = "Examples:\n  trivet table create orders --hash --shards 8\n  trivet table create names --range --split g --split p\n  trivet table create events --range --group-delimiter / --history 7d\n  trivet table create prices --hash --read-replicas 1 --read-replica-zone east"
)]
pub struct Create {
    /// Name of the new table
    name: String,
    /// Spread keys over the shards by hash
    #[arg(long, group = "kind")]
    hash: bool,
    /// Keep keys in order
    #[arg(long, group = "kind")]
    range: bool,
    /// Hash tables: number of shards to start with [default: 1; busy shards are split automatically]
    #[arg(long, value_name = "N", conflicts_with = "range", value_parser = clap::value_parser!(u32).range(1..))]
    shards: Option<u32>,
    /// Range tables: start a new shard at this key; may be repeated
    #[arg(long, value_name = "KEY", conflicts_with = "hash")]
    split: Vec<String>,
    /// Range tables: keys that are equal up to this delimiter form a group; a group supports atomic batches and is
    /// never split
    #[arg(long, value_name = "TEXT", conflicts_with = "hash")]
    group_delimiter: Option<String>,
    /// Voters per shard [default: 3; in a smaller cluster one per node, and more are added when nodes join]
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..))]
    replication: Option<u32>,
    /// Read replicas per shard: learners on nodes without a voter; they answer reads that need not go to the leader
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..))]
    read_replicas: Option<u32>,
    /// Place read replicas on nodes of this zone if possible
    #[arg(long, value_name = "ZONE", requires = "read_replicas")]
    read_replica_zone: Option<String>,
    /// How long replaced versions stay readable [default: 1h]
    #[arg(long, value_name = "DURATION", value_parser = time::parse_duration)]
    history: Option<Duration>,
    /// Default time to live of the puts and new counters that name none [default: never]
    #[arg(long, value_name = "DURATION|never", value_parser = parse_ttl)]
    ttl: Option<Ttl>,
    /// The --split keys are given as hex digits
    #[arg(long)]
    hex: bool,
    /// Show what would be created and where; create nothing
    #[arg(long)]
    dry_run: bool,
}

/// Lists the tables.
///
/// With --sort, the command also shows the estimated rows and the size on disk of each table, and its reads and writes
/// per second over the last five seconds.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = "Examples:\n  trivet table list\n  trivet table list --sort size")]
pub struct List {
    /// Show sizes and rates; sort by name, rows, size, reads, writes or requests
    #[arg(long, value_enum, value_name = "COLUMN", hide_possible_values = true)]
    sort: Option<SortBy>,
}

/// Shows a table and its shards.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = "Example:\n  trivet table describe orders")]
pub struct Describe {
    /// Name of the table
    name: String,
}

/// Changes the settings of a table or view while it serves.
///
/// Replicas are added or removed one at a time; `trivet cluster balance` shows the steps.
#[derive(Clone, Debug, clap::Args)]
#[command(group = clap::ArgGroup::new("setting").required(true).multiple(true))]
#[command(
    after_help = "Examples:\n  trivet table alter orders --history 7d\n  trivet table alter orders --replication 5 --dry-run\n  trivet table alter prices --read-replicas 1 --read-replica-zone east"
)]
pub struct Alter {
    /// Name of the table or view
    name: String,
    /// Voters per shard
    #[arg(long, value_name = "N", group = "setting", value_parser = clap::value_parser!(u32).range(1..))]
    replication: Option<u32>,
    /// How long replaced versions stay readable
    #[arg(long, value_name = "DURATION", group = "setting", value_parser = time::parse_duration)]
    history: Option<Duration>,
    /// Default time to live of later puts and new counters that name none; stored rows keep their expiry
    #[arg(long, value_name = "DURATION|never", group = "setting", value_parser = parse_ttl)]
    ttl: Option<Ttl>,
    /// Read replicas per shard
    #[arg(long, value_name = "N", group = "setting")]
    read_replicas: Option<u32>,
    /// Place new read replicas on nodes of this zone if possible; an empty name means any zone
    #[arg(long, value_name = "ZONE", group = "setting")]
    read_replica_zone: Option<String>,
    /// Check whether the change is possible; change nothing
    #[arg(long)]
    dry_run: bool,
}

/// Renames a table or view. Programs that use the old name get an error at once.
///
/// Views that are derived from a renamed table follow it under its new name; the command lists them. To put a restored
/// table and its views in the place of others, use `trivet restore --replace`.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = "Example:\n  trivet table rename orders_new orders")]
pub struct Rename {
    /// Current name
    name: String,
    /// New name
    new_name: String,
    /// Check whether the change is possible; change nothing
    #[arg(long)]
    dry_run: bool,
}

/// Deletes all rows of a table at once, with their history. This cannot be undone.
///
/// An empty table with the same settings takes its place. A table with views or links cannot be truncated: use
/// `del --prefix`, or delete the rows in the source if a link feeds the table.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = "Example:\n  trivet table truncate sessions --yes")]
pub struct Truncate {
    /// Name of the table
    name: String,
    /// Confirm that the rows are to be deleted
    #[arg(long)]
    yes: bool,
    /// Check whether the table can be emptied; change nothing
    #[arg(long)]
    dry_run: bool,
}

/// Drops a table and all its data. This cannot be undone.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = "Example:\n  trivet table drop orders --yes")]
pub struct Drop {
    /// Name of the table
    name: String,
    /// Confirm that the table and its data are to be deleted
    #[arg(long)]
    yes: bool,
    /// Drop the table or view even if a shard has no majority. Nodes that are cut off may still acknowledge writes to it,
    /// and other tables may lose its last transactions
    #[arg(long)]
    accept_loss: bool,
    /// Show what would be dropped; drop nothing
    #[arg(long)]
    dry_run: bool,
}

impl Create {
    fn table(&self) -> Result<NewTable, String> {
        let history_ms = self.history.map_or(HISTORY_MS_DEFAULT, |history| history.as_millis() as u64);
        let base = if self.hash {
            NewTable::hash(&self.name, self.shards.unwrap_or(0))
        } else {
            let points = self.split.iter().map(|key| text::argument(key, self.hex)).collect::<Result<_, _>>()?;
            let partitioning = Partitioning::Range { group_delimiter: self.group_delimiter.clone() };
            NewTable { partitioning, ..NewTable::range(&self.name, points) }
        };

        Ok(NewTable {
            replication: self.replication,
            read_replicas: self.read_replicas.unwrap_or(0),
            read_replica_zone: self.read_replica_zone.clone(),
            history_ms,
            dry_run: self.dry_run,
            ..base
        })
    }
}

/// Runs a `table` subcommand.
pub async fn run(verb: Verb, global: &Global) -> Ended {
    match verb {
        Verb::Create(args) => create(args, global).await?,
        Verb::List(List { sort: Some(sort) }) => return loads::list(sort, global).await,
        Verb::List(List { sort: None }) => {
            let list = global.connect().await?.admin().tables().await?;
            if global.json() {
                global.say_rows(list.iter().map(render::table_json).collect())?;
            } else {
                say_text!("{}", render::tables(&list));
            }
        }
        Verb::Describe(args) => {
            let client = global.connect().await?;
            let mut details = client.admin().table(&args.name).await?;
            if global.json() {
                say!("{}", render::table_json(&details));
            } else {
                hide_expected_shortage(&client, &mut details.table).await;
                say_text!("{}", render::table(&details));
            }
        }
        Verb::Alter(args) => {
            let history_ms = args.history.map(|history| u64::try_from(history.as_millis()).unwrap_or(u64::MAX));
            let change = TableChange {
                table: args.name,
                new_name: None,
                replication: args.replication,
                history_ms,
                read_replicas: args.read_replicas,
                read_replica_zone: args.read_replica_zone,
                dry_run: args.dry_run,
            };
            alter(&global.connect().await?, change, args.ttl, global).await?;
        }
        Verb::Rename(Rename { name: table, new_name, dry_run }) => {
            let new_name = Some(new_name);
            rename(TableChange { table, new_name, dry_run, ..TableChange::default() }, global).await?;
        }
        Verb::Truncate(args) => truncate(args, global).await?,
        Verb::Drop(args) => drop(args, global).await?,
    }
    Ok(Exit::Ok)
}

async fn create(args: Create, global: &Global) -> Ended<()> {
    let new = args.table().map_err(Stop::usage)?;
    let client = global.connect().await?;
    let mut details = client.admin().create_table_with_ttl(new, args.ttl.and_then(|ttl| ttl.0)).await?;
    if global.json() {
        say!("{}", render::table_json(&details));
    } else {
        hide_expected_shortage(&client, &mut details.table).await;
        let label = if args.dry_run { "would create (--dry-run; nothing done)" } else { "created" };
        say_text!("{label} {}", render::table(&details));
    }
    Ok(())
}

async fn truncate(args: Truncate, global: &Global) -> Ended<()> {
    if !args.yes && !args.dry_run {
        let text = format!("this permanently deletes all rows of {}; add --yes to confirm", args.name);
        return Err(Stop::usage(text));
    }

    let details = global.connect().await?.admin().truncate_table(&args.name, args.dry_run).await?;
    if global.json() {
        say!("{}", render::table_json(&details));
    } else if args.dry_run {
        say!("would delete all rows of {}; nothing done (--dry-run)", args.name);
    } else {
        say!("deleted all rows of {}", args.name);
    }
    Ok(())
}

async fn drop(args: Drop, global: &Global) -> Ended<()> {
    let client = global.connect().await?;
    let details = client.admin().table(&args.name).await?;
    let shards = text::count(details.shards.len(), "shard");
    // The note comes before the refusal, so that the operator reads it before confirming.
    if details.table.view.is_none() {
        note_mirror(&client, &args.name).await;
    }
    if !args.yes && !args.dry_run {
        let text = format!("this permanently deletes table {} with its {shards}; add --yes to confirm", args.name);
        return Err(Stop::usage(text));
    }

    if args.accept_loss {
        client.admin().drop_table_accepting_loss(&args.name, args.dry_run).await?;
    } else {
        client.admin().drop_table(&args.name, args.dry_run).await?;
    }

    if global.json() {
        say!("{}", serde_json::json!({"dropped": args.name, "id": details.table.id.0, "dry_run": args.dry_run}));
    } else if args.dry_run {
        say!("would drop table {} with its {shards}; nothing done (--dry-run)", args.name);
    } else {
        say!("dropped table {}", args.name);
    }
    Ok(())
}

/// Says that the drop of a primary's table stops the mirror.
async fn note_mirror(client: &Client, table: &str) {
    if is_mirrored(table) && pair::role(client).await == Some(MirrorRole::Primary) {
        eprintln!(
            "note: unless {table} is empty, the drop stops the mirror, which keeps its copy until you run `trivet mirror \
             resume --drop {table}` there; but if you create {table} again before the mirror has stopped, the new table \
             replaces that copy"
        );
    }
}

/// Renames a table, and names the views that stay with it and the rules that do not.
async fn rename(change: TableChange, global: &Global) -> Ended<()> {
    let client = global.connect().await?;
    let old = change.table.clone();
    let views = client.admin().views().await?;
    let derived = views.iter().filter(|view| view.sources.contains(&old));
    let derived: Vec<&str> = derived.map(|view| view.table.table.name.as_str()).collect();

    let new = change.new_name.clone().unwrap_or_default();
    alter(&client, change, None, global).await?;

    // The rename has succeeded, even if the caller may not list the rules or the cluster's release has none.
    let mut rules = client.admin().rules().await.map(|set| set.rules).unwrap_or_default();
    rules.retain(|_, rule| rule.matches.covers_table(&old) && !rule.matches.covers_table(&new));
    if !rules.is_empty() {
        let names = Vec::from_iter(rules.into_keys()).join(", ");
        eprintln!("note: these rules match the name {old}, and stop applying to the renamed table: {names}");
    }

    if !derived.is_empty() {
        eprintln!(
            "note: these views stay with the renamed table, and ignore any new table {old}: {}",
            derived.join(", ")
        );
    }
    Ok(())
}

async fn alter(client: &Client, change: TableChange, ttl: Option<Ttl>, global: &Global) -> Ended<()> {
    if matches!(ttl, Some(Ttl(Some(_)))) {
        let views = ServingView::list(client).await?;
        ttl_warnings(&change.table, views).iter().for_each(|warning| eprintln!("warning: {warning}"));
    }

    let dry_run = change.dry_run;
    let mut details = match ttl {
        Some(Ttl(ttl)) => client.admin().alter_table_with_ttl(change, ttl).await?,
        None => client.admin().alter_table(change).await?,
    };
    if global.json() {
        say!("{}", render::table_json(&details));
    } else {
        hide_expected_shortage(client, &mut details.table).await;
        let label = if dry_run { "would alter (--dry-run; nothing done)" } else { "altered" };
        say_text!("{label} {}", render::table(&details));
    }
    Ok(())
}
