//! The subcommands of `trivet table`: create, list, describe, alter, rename, truncate, drop.

use std::time::Duration;

use clap::Subcommand;
use clap::builder::NonEmptyStringValueParser;
use trivet_base::types::{MirrorRole, Partitioning, Reason, is_mirrored};
use trivet_client::Client;
use trivet_wire::admin::{HISTORY_MS_DEFAULT, NewTable, TableDetails};
use trivet_wire::proto::v1::{AlterTableRequest, CreateTableRequest, Locality};

use super::edit::{Ttl, parse_ttl};
use super::loads::{self, SortBy};
use super::{locality, render};
use crate::common::exit::{Ended, Exit, Stop};
use crate::common::global::Global;
use crate::common::losses::{self, Retention};
use crate::common::replicas::hide_expected_shortage;
use crate::common::wait::{WaitArgs, describe_wait};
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
#[command(group = clap::ArgGroup::new("layout").args(["hash", "range", "beside", "owner"]).required(true).multiple(true))]
#[command(
    after_help = "Examples:\n  trivet table create orders --hash --shards 8\n  trivet table create names --range --split g --split p\n  trivet table create events --range --group-delimiter / --history 7d\n  trivet table create prices --hash --read-replicas 1 --read-replica-zone east\n  trivet table create tickets --beside customers --owner customer_id"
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
    #[arg(long, value_name = "KEY", conflicts_with_all = ["hash", "beside", "owner"])]
    split: Vec<String>,
    /// Range tables: keys that are equal up to this delimiter form a group; a group supports atomic batches and is
    /// never split
    #[arg(long, value_name = "TEXT", conflicts_with_all = ["hash", "beside", "owner"])]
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
    /// Join the family of this hash table, with its replication: keys with equal tags stay on the same nodes;
    /// implies --hash
    #[arg(long, value_name = "TABLE", value_parser = NonEmptyStringValueParser::new())]
    beside: Option<String>,
    /// The field that names the owner of a document; views that are partitioned by it become local; implies --hash
    #[arg(long, value_name = "PATH", value_parser = NonEmptyStringValueParser::new())]
    owner: Option<String>,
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

/// Shows a table with its family, its owner, its local views and its shards.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = "Example:\n  trivet table describe orders")]
pub struct Describe {
    /// Name of the table
    name: String,
}

/// Changes the settings of a table or view while it serves.
///
/// Replicas are added or removed one at a time; `trivet cluster balance` shows the steps. After --owner or
/// --no-owner, the command waits until all shards follow the change, and exits with 5 if that takes too long.
/// docs/build/locality.md explains families and owners.
#[derive(Clone, Debug, clap::Args)]
#[command(group = clap::ArgGroup::new("setting").required(true).multiple(true))]
#[command(mut_arg("wait", describe_wait("How long to wait for a change of the owner", Some("1m"))))]
#[command(
    after_help = "Examples:\n  trivet table alter orders --history 7d\n  trivet table alter orders --replication 5 --dry-run\n  trivet table alter prices --read-replicas 1 --read-replica-zone east\n  trivet table alter orders --owner user_id\n  trivet table alter carts --beside users"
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
    /// Join the family of this hash table: keys with equal tags stay on the same nodes
    #[arg(long, value_name = "TABLE", group = "setting", value_parser = NonEmptyStringValueParser::new())]
    beside: Option<String>,
    /// Leave the family
    #[arg(long, group = "setting", conflicts_with = "beside")]
    no_family: bool,
    /// The field that names the owner of a document; views that are partitioned by it become local
    #[arg(long, value_name = "PATH", group = "setting", value_parser = NonEmptyStringValueParser::new())]
    owner: Option<String>,
    /// Remove the owner; all views become global
    #[arg(long, group = "setting", conflicts_with = "owner")]
    no_owner: bool,
    #[command(flatten)]
    wait: WaitArgs,
    /// Confirm a shorter history or time to live
    #[arg(long)]
    yes: bool,
    /// Check whether the change is possible; change nothing
    #[arg(long)]
    dry_run: bool,
}

/// Renames a table or view. Programs that use the old name get an error at once.
///
/// Views follow the renamed table, and rules keep matching the old name. A rename that separates a view from the name, or
/// a rule from the table, needs --yes. To put a restored table and its views in the place of others, use
/// `trivet restore --replace`.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = "Example:\n  trivet table rename prices_new prices")]
pub struct Rename {
    /// Current name
    name: String,
    /// New name
    new_name: String,
    /// Confirm that views follow the table, and that rules stop applying to it
    #[arg(long)]
    yes: bool,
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
        let base = if self.range {
            let points = self.split.iter().map(|key| text::argument(key, self.hex)).collect::<Result<_, _>>()?;
            let partitioning = Partitioning::Range { group_delimiter: self.group_delimiter.clone() };
            NewTable { partitioning, ..NewTable::range(&self.name, points) }
        } else {
            NewTable::hash(&self.name, self.shards.unwrap_or(0))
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

impl Alter {
    fn request(self) -> AlterTableRequest {
        AlterTableRequest {
            name: self.name,
            replication: self.replication.unwrap_or(0),
            history_ms: self.history.map(millis),
            default_ttl_ms: self.ttl.map(|Ttl(ttl)| ttl.map_or(0, millis)),
            read_replicas: self.read_replicas,
            read_replica_zone: self.read_replica_zone,
            beside: self.beside.or(self.no_family.then(String::new)),
            owner: self.owner.or(self.no_owner.then(String::new)),
            dry_run: self.dry_run,
            ..AlterTableRequest::default()
        }
    }
}

fn millis(duration: Duration) -> u64 {
    u64::try_from(duration.as_millis()).unwrap_or(u64::MAX)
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
            let details = client.admin().table(&args.name).await?;
            let locality = client.admin().locality(&args.name).await?;
            show("", details, Some(&locality), &client, global).await?;
        }
        Verb::Alter(args) => {
            let wait = args.wait.limit_or_zero();
            let is_confirmed = args.yes;
            let change = args.request();
            let client = global.connect().await?;
            confirm_change(&client, &change, is_confirmed).await?;
            alter(&client, &change, wait, global).await?;
        }
        Verb::Rename(Rename { name, new_name, yes, dry_run }) => {
            let change = AlterTableRequest { name, new_name: Some(new_name), dry_run, ..AlterTableRequest::default() };
            let client = global.connect().await?;
            confirm_change(&client, &change, yes).await?;
            alter(&client, &change, Duration::ZERO, global).await?;
        }
        Verb::Truncate(args) => truncate(args, global).await?,
        Verb::Drop(args) => drop(args, global).await?,
    }
    Ok(Exit::Ok)
}

async fn create(args: Create, global: &Global) -> Ended<()> {
    let new = args.table().map_err(Stop::usage)?;
    let client = global.connect().await?;
    let default_ttl_ms = args.ttl.and_then(|ttl| ttl.0).map(millis);
    let request = CreateTableRequest { default_ttl_ms, beside: args.beside, owner: args.owner, ..new.encode() };
    let details = client.admin().create_table_from(&request).await?;
    if args.dry_run {
        return show("would create (--dry-run; nothing done) ", details, None, &client, global).await;
    }

    // The table exists, so a failure to describe it must not fail the command.
    let has_locality = request.beside.is_some() || request.owner.is_some();
    let locality = if has_locality { client.admin().locality(&request.name).await.ok() } else { None };
    show("created ", details, locality.as_ref(), &client, global).await
}

/// Prints a table or view after a label.
async fn show(
    label: &str,
    mut details: TableDetails,
    locality: Option<&Locality>,
    client: &Client,
    global: &Global,
) -> Ended<()> {
    if global.json() {
        let mut output = render::table_json(&details);
        if let Some(locality) = locality {
            locality::add_json(&mut output, locality);
        }
        say!("{output}");
    } else {
        hide_expected_shortage(client, &mut details.table).await;
        let lines = if details.table.view.is_some() { locality::view_line } else { locality::table_lines };
        let lines = locality.map(lines).unwrap_or_default();
        say_text!("{label}{}", locality::below_heading(&render::table(&details), &lines));
    }
    Ok(())
}

async fn truncate(args: Truncate, global: &Global) -> Ended<()> {
    losses::confirm([format!("this permanently deletes all rows of {}", args.name)], args.yes || args.dry_run)?;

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
    let loss = format!("this permanently deletes table {} with its {shards}", args.name);
    losses::confirm([loss], args.yes || args.dry_run)?;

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

/// Refuses a change with losses that the user has not confirmed. A dry run names them.
async fn confirm_change(client: &Client, change: &AlterTableRequest, is_confirmed: bool) -> Ended<()> {
    if is_confirmed && !change.dry_run {
        return Ok(());
    }
    let found = match &change.new_name {
        Some(new) => losses_of_rename(client, &change.name, new).await?,
        None => losses_of_retention(client, change).await?,
    };

    if change.dry_run {
        found.iter().for_each(|loss| eprintln!("note: the change needs --yes: {loss}"));
    } else if !found.is_empty() {
        // A confirmation would not help with a request that the cluster refuses.
        client.admin().alter_table_from(&AlterTableRequest { dry_run: true, ..change.clone() }).await?;
    }
    losses::confirm(found, change.dry_run)
}

async fn losses_of_retention(client: &Client, change: &AlterTableRequest) -> Ended<Vec<String>> {
    if change.history_ms.is_none() && change.default_ttl_ms.is_none() {
        return Ok(Vec::new());
    }

    let table = client.admin().table(&change.name).await?.table;
    let old = Retention { history_ms: table.history_ms, ttl_ms: table.default_ttl_ms };
    let ttl_ms = change.default_ttl_ms.or(old.ttl_ms).filter(|ttl_ms| *ttl_ms > 0);
    let new = Retention { history_ms: change.history_ms.unwrap_or(old.history_ms), ttl_ms };
    Ok(old.losses(new).into_iter().map(|loss| format!("in {}, {loss}", change.name)).collect())
}

/// Names the views that stay with a renamed table, and the rules that do not.
async fn losses_of_rename(client: &Client, old: &str, new: &str) -> Ended<Vec<String>> {
    let mut found = Vec::new();
    let views = client.admin().views().await?;
    let derived = views.iter().filter(|view| view.sources.iter().any(|source| source == old));
    let derived: Vec<&str> = derived.map(|view| view.table.table.name.as_str()).collect();
    if !derived.is_empty() {
        let names = derived.join(", ");
        found.push(format!("these views stay with the renamed table, and ignore any new table {old}: {names}"));
    }

    let mut rules = match client.admin().rules().await {
        Err(error) if error.reason == Reason::PermissionDenied => {
            found.push(format!("you may not list the rules, so some may stop applying to {old}"));
            return Ok(found);
        }
        set => set?.rules,
    };
    rules.retain(|_, rule| rule.matches.covers_table(old) && !rule.matches.covers_table(new));
    if !rules.is_empty() {
        let names = Vec::from_iter(rules.into_keys()).join(", ");
        found.push(format!("these rules match the name {old}, and stop applying to the renamed table: {names}"));
    }
    Ok(found)
}

/// Alters a table. After a change of the owner, waits up to `wait` until the shards follow it.
async fn alter(client: &Client, change: &AlterTableRequest, wait: Duration, global: &Global) -> Ended<()> {
    let name = &change.name;
    let details = client.admin().alter_table_from(change).await?;
    if change.beside.is_none() && (change.replication > 0 || change.read_replicas.is_some()) {
        note_family(client, name).await;
    }
    if change.dry_run || (change.beside.is_none() && change.owner.is_none()) {
        let label = if change.dry_run { "would alter (--dry-run; nothing done) " } else { "altered " };
        return show(label, details, None, client, global).await;
    }

    let wait = if change.owner.is_some() { wait } else { Duration::ZERO };
    let locality = locality::wait_until_settled(&client.admin(), name, wait).await;
    let locality =
        locality.map_err(|error| Stop::from(error).about("the change is stored, but its effect is unknown"))?;
    show("altered ", details, Some(&locality), client, global).await?;
    if let Some(warning) = locality::warning(name, &locality).filter(|_| change.owner.is_some()) {
        eprintln!("warning: {warning}");
    }

    if locality.settled || wait.is_zero() {
        return Ok(());
    }
    let message = format!(
        "the change is stored, and takes effect once all shards of {name} and its views serve: see `trivet cluster \
         status` and `trivet table describe {name}`"
    );
    Err(Stop { exit: Exit::Unhealthy, message })
}

/// Says that the other tables of a family need the same replicas. They change one by one, so this is no refusal.
async fn note_family(client: &Client, table: &str) {
    let mut others = client.admin().locality(table).await.unwrap_or_default().family;
    others.retain(|name| name != table);
    if !others.is_empty() {
        eprintln!(
            "note: {table} stays beside these tables only if they have the same replication: {}",
            others.join(", ")
        );
    }
}
