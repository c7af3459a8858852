//! The command `rollback`: of one key, or of a tag, a prefix or a whole table.

use bytes::Bytes;
use serde_json::{Value, json};
use trivet_base::access::{Keys, Need, Right};
use trivet_base::runtime::Clock;
use trivet_base::types::{Answer, ReadLevel, Reason, Row, ScanBounds, Timestamp, Versioned};
use trivet_client::leftovers::is_staging;
use trivet_client::orders::Orders;
use trivet_client::orders::schema::{ORDERS, TIMEOUTS_TABLE};
use trivet_client::queue;
use trivet_client::{Client, Difference, Rollback, RollbackReport, Table};

use super::data::VALUE_WIDTH;
use super::render;
use crate::common::exit::{Ended, Exit, Stop};
use crate::common::global::Global;
use crate::common::{losses, output, text, time};
use crate::orders::held_timeouts_note;

/// Why a rollback deletes a key that had a value at the moment.
const EXPIRED: &str = "the value of that moment has expired";

/// Restores an earlier state of a key, a tag or a whole table by writing new versions.
///
/// Keys that were created since then are deleted, and deleted keys return. A tag changes atomically if its changes fit
/// into one batch; otherwise each key changes on its own. With --tag, --prefix or --all, a key that is written after its
/// comparison keeps its value, and the command exits with 3. After an interruption, run the same command again.
///
/// A rollback needs --yes if it replaces or deletes more than 100 keys, or covers the whole table.
///
/// With --all, a table of a set, such as `orders`, brings all tables of its set. Stop their writers first. A table that
/// only its service writes has no other rollback.
///
/// With --prefix or --all, a rollback of the orders or their queue holds the timeouts: see `trivet order expire`.
#[derive(Clone, Debug, clap::Args)]
#[command(group = clap::ArgGroup::new("keys").required(true))]
#[command(
    override_usage = "trivet rollback [OPTIONS] --to <VERSION|TIME> <TABLE> <KEY|--tag TAG|--prefix PREFIX|--all>"
)]
#[command(after_help = "\
Examples:
  trivet history prices p-1
  trivet rollback prices p-1 --to 115928374655 --dry-run
  trivet rollback carts --tag user:42 --to 2026-01-31T12:00:00Z
  trivet rollback prices --all --to 2026-01-31T12:00:00Z --dry-run")]
pub struct Args {
    /// Name of the table
    table: String,
    /// The key
    #[arg(group = "keys")]
    key: Option<String>,
    /// All keys with this tag (range tables: in this group)
    #[arg(long, value_name = "TAG", group = "keys")]
    tag: Option<String>,
    /// All keys that start with this prefix
    #[arg(long, value_name = "PREFIX", group = "keys")]
    prefix: Option<String>,
    /// All keys of the table
    #[arg(long, group = "keys")]
    all: bool,
    /// The version or time to restore
    #[arg(long, value_name = "VERSION|TIME", value_parser = parse_target)]
    to: Timestamp,
    /// Show the current and the restored state; change nothing
    #[arg(long)]
    dry_run: bool,
    /// Confirm that many keys, or those of the whole table, lose their present values
    #[arg(long)]
    yes: bool,
    /// The key, tag or prefix is given as hex digits
    #[arg(long)]
    hex: bool,
}

/// Refuses a year. As a version it lies before all writes, so the rollback would delete the keys.
fn parse_target(text: &str) -> Result<Timestamp, String> {
    match time::parse_version_or_time(text)? {
        Timestamp(year @ 1970..=2200) => Err(format!(
            "{year} looks like a year, but a number is a version: write a time like {year}-01-31T12:00:00Z"
        )),
        moment => Ok(moment),
    }
}

/// Runs `rollback`.
pub async fn run(args: Args, global: &Global) -> Ended {
    let bytes = |given: &str| text::argument(given, args.hex).map_err(Stop::usage);
    let bounds = match (&args.key, &args.tag, &args.prefix) {
        (Some(key), ..) => {
            let key = bytes(key)?;
            return one_key(&global.connect().await?.table(&*args.table), key, &args, global).await;
        }
        (None, Some(tag), _) => ScanBounds::Tag(bytes(tag)?),
        (None, None, Some(prefix)) => ScanBounds::Prefix(bytes(prefix)?),
        (None, None, None) if args.all => ScanBounds::All,
        (None, None, None) => return Err(Stop::usage("name a key, or give --tag, --prefix or --all")),
    };

    let client = global.connect_for_bulk().await?;
    let tables = if args.all { with_its_set(&client, &args.table).await? } else { vec![client.table(&*args.table)] };
    if !args.yes && !args.dry_run {
        let mut losses = Vec::new();
        for table in &tables {
            losses.extend(loss(table, &bounds, args.to).await?);
        }
        losses::confirm(losses, args.yes)?;
    }

    // Each plan checks the history of its table, so all of them come before the first change.
    let mut rollbacks = Vec::new();
    for table in &tables {
        rollbacks.push((table.name(), table.plan_rollback(bounds.clone(), args.to).await?));
    }
    if args.dry_run {
        return preview(rollbacks, global).await;
    }

    // The rollback of one order is a decision about that order. That of many undoes payments which nobody has looked at.
    let holds_timeouts = |table: &str| args.tag.is_none() && [ORDERS, TIMEOUTS_TABLE].contains(&table);
    let mut prepared = Vec::new();
    for (table, (name, mut rollback)) in tables.iter().zip(rollbacks) {
        if holds_timeouts(name) {
            rollback = hold_timeouts(rollback, table, bounds.clone(), &args, &client).await?;
        }
        prepared.push(rollback);
    }

    let report = apply(prepared).await?;
    if tables.iter().any(|table| holds_timeouts(table.name())) {
        add_missing_timeouts(&client).await?;
    }
    if tables.iter().any(|table| table.name() == ORDERS) {
        erase_again(&client).await?;
    }
    show(&report, global)
}

/// A table, or all tables of its set. The caller's rights on these are checked first, so that none changes alone.
async fn with_its_set(client: &Client, name: &str) -> Ended<Vec<Table>> {
    let admin = client.admin();
    let named = admin.table(name).await?.table;
    let Some(member) = named.set.filter(|_| named.view.is_none() && !is_staging(name)) else {
        return Ok(vec![client.table(name)]);
    };

    let mut members: Vec<_> = admin.tables().await?.into_iter().map(|details| details.table).collect();
    members.retain(|table| table.is_in_set(&member.set) && table.view.is_none() && !is_staging(&table.name));

    // The list also has the protected tables that the caller may not see.
    let rights = admin.rights().await?;
    let protected = members.iter().filter_map(|table| table.protection()).flat_map(|it| &it.protected_tables);
    let needs = protected.map(|table| (Right::Schema, table)).chain(members.iter().map(|it| (Right::Write, &it.name)));
    for (right, table) in needs {
        rights.require(Need::Table(right, table, Keys::ALL))?;
    }

    let names: Vec<&str> = members.iter().map(|table| table.name.as_str()).collect();
    eprintln!("note: the rollback takes the set {} whole: {}", member.set, names.join(", "));
    let client = client.overriding_protection();
    Ok(names.into_iter().map(|name| client.table(name)).collect())
}

/// Applies the rollbacks of several tables, and adds up their reports.
async fn apply(rollbacks: Vec<Rollback>) -> Ended<RollbackReport> {
    let mut total = RollbackReport { atomic: rollbacks.len() == 1, ..RollbackReport::default() };
    for rollback in rollbacks {
        let report = rollback.apply().await.map_err(|error| {
            let stop = Stop::from(error);
            let advice = "some keys may be rolled back already: remove the cause, and run the same command again";
            Stop { message: format!("{}\n{advice}", stop.message), ..stop }
        })?;

        total.restored += report.restored;
        total.deleted += report.deleted;
        total.conflicts += report.conflicts;
        total.conflict_keys.extend(report.conflict_keys);
        total.atomic &= report.atomic;
    }
    Ok(total)
}

/// The loss of a rollback that covers many keys. A key that returns loses nothing.
async fn loss(table: &Table, bounds: &ScanBounds, to: Timestamp) -> Ended<Option<String>> {
    let mut rollback = table.plan_rollback(bounds.clone(), to).await?;
    let mut replaced = 0_u64;
    let mut deleted = 0_u64;
    while let Some(Difference { now, then, .. }) = rollback.next_difference().await? {
        replaced += u64::from(now.is_some() && then.is_some());
        deleted += u64::from(then.is_none());
    }

    Ok(losses::is_wide(table, bounds, replaced + deleted).await?.then(|| {
        let replaced = text::count(replaced, "key");
        let deleted = text::count(deleted, "key");
        format!("this replaces {replaced} and deletes {deleted} of {}, which --dry-run lists", table.name())
    }))
}

/// Repeats the erasures of customers that the rollback has undone.
async fn erase_again(client: &Client) -> Ended<()> {
    let orders = Orders::new(client.clone()).erase_again().await.map_err(|error| {
        let stop = Stop::from(error);
        let advice = "the tables are rolled back, but may have erased customers: run `trivet order erase --again`";
        Stop { message: format!("{}\n{advice}", stop.message), ..stop }
    })?;
    if orders > 0 {
        eprintln!("note: earlier erasures were repeated in {}", text::count(orders as u64, "order"));
    }
    Ok(())
}

/// Gives held timeouts to the checkouts that the rollback has left without one, and says how to release them.
async fn add_missing_timeouts(client: &Client) -> Ended<()> {
    if let Err(error) = Orders::new(client.clone()).add_missing_timeouts().await {
        eprintln!(
            "warning: unpaid checkouts may lack their timeouts until you run `trivet order expire --release`: {error}"
        );
    }
    if let Some(note) = held_timeouts_note(client).await {
        eprintln!("note: {note}");
    }
    Ok(())
}

/// Holds the timeouts of checkouts, and returns the rollback that leaves them held.
async fn hold_timeouts(
    planned: Rollback,
    table: &Table,
    bounds: ScanBounds,
    args: &Args,
    client: &Client,
) -> Ended<Rollback> {
    let orders = Orders::new(client.clone());
    if table.name() == TIMEOUTS_TABLE {
        return Ok(without_new_timeouts(&orders, table, bounds, args.to).await?);
    }

    match orders.hold_timeouts().await {
        Err(error) if error.reason == Reason::PermissionDenied => {
            let loss = format!("timeouts can cancel the orders whose payments this rollback undoes ({error})");
            losses::confirm([loss], args.yes)?;
        }
        held => held?,
    }
    Ok(planned)
}

/// Prepares the rollback of many keys of the timeouts' own table. The timeouts that it brings back are held at once, and it
/// ends no hold.
async fn without_new_timeouts(
    orders: &Orders,
    table: &Table,
    bounds: ScanBounds,
    to: Timestamp,
) -> trivet_base::types::Result<Rollback> {
    let mut preview = table.plan_rollback(bounds.clone(), to).await?;
    orders.hold_timeouts().await?;

    while let Some(Difference { key, then, .. }) = preview.next_difference().await? {
        if let Some(held) = queue::held_key(&key).filter(|_| then.is_some()) {
            table.put(held, Bytes::new()).await?;
        }
    }

    let lets_run = |difference: &Difference| match difference.then {
        Some(_) => queue::held_key(&difference.key).is_some(),
        None => queue::is_held_key(&difference.key),
    };
    Ok(table.plan_rollback(bounds, to).await?.leaving_out(lets_run))
}

async fn one_key(table: &Table, key: Bytes, args: &Args, global: &Global) -> Ended {
    let past = table.at(ReadLevel::AsOf(args.to));
    if !args.dry_run {
        let answer = table.rollback(key.clone(), args.to).await?;
        let exit = super::data::show(&answer, "rolled back, version", global)?;
        // The outcome does not say what was written. The rollback is complete, so a failed read only omits the note.
        if !global.json()
            && let Ok(then) = past.get(key.clone()).await
            && Difference::new(key, None, then.body, answer.body.timestamp.millis()).expired
        {
            eprintln!("trivet: the key is absent now, because {EXPIRED}");
        }
        return Ok(exit);
    }

    let now = table.get(key.clone()).await?;
    let Answer { header, body } = past.get(key.clone()).await?;
    let Difference { then, expired, .. } = Difference::new(key.clone(), None, body, Clock::system().wall_ms());

    if global.json() {
        let then = render::get_json(&key, &Answer { header, body: then });
        say!("{}", json!({"now": render::get_json(&key, &now), "would_become": then, "expired": expired}));
    } else {
        let shown = |found: &Option<Versioned>| match found {
            Some(found) => format!("{} (version {}){}", text::show(&found.value), found.timestamp, until(found)),
            None => "absent".to_owned(),
        };
        let then = if expired { format!("absent, because {EXPIRED}") } else { shown(&then) };
        say!("now:          {}\nwould become: {then}\nnothing changed (--dry-run)", shown(&now.body));
    }
    Ok(Exit::Ok)
}

/// Prints each difference as soon as it is found. If there are several tables, each line names its own.
async fn preview(rollbacks: Vec<(&str, Rollback)>, global: &Global) -> Ended {
    let is_one_table = rollbacks.len() == 1;
    let mut is_atomic = is_one_table;
    let mut restored = 0_u64;
    let mut deleted = 0_u64;
    for (table, mut rollback) in rollbacks {
        while let Some(difference) = rollback.next_difference().await? {
            match difference.then {
                Some(_) => restored += 1,
                None => deleted += 1,
            }

            let table = (!is_one_table).then_some(table);
            let line = if global.json() {
                difference_json(difference, table).to_string()
            } else {
                difference_line(&difference, table)
            };
            output::stream(&(line + "\n"))?;
        }
        is_atomic &= rollback.is_atomic();
    }

    if !global.json() {
        let restored = text::count(restored, "key");
        let deleted = text::count(deleted, "key");
        say!("would restore {restored} and delete {deleted}, {}; nothing changed (--dry-run)", how(is_atomic));
    }
    Ok(Exit::Ok)
}

/// The words that follow a value with an expiry.
fn until(found: &Versioned) -> String {
    found.expires_ms.map(|end| format!(" until {}", time::show_time_ms(end))).unwrap_or_default()
}

fn difference_line(Difference { key, now, then, expired }: &Difference, table: Option<&str>) -> String {
    let shown = |found: &Versioned| text::show_within(&found.value, Some(VALUE_WIDTH)) + &until(found);
    let key = table.map(|table| format!("{table} ")).unwrap_or_default() + &text::show(key);
    let now = now.as_ref().map_or("absent".to_owned(), shown);
    match then {
        Some(then) => format!("restore  {key}  {}  (now {now})", shown(then)),
        None if *expired => format!("delete   {key}  (now {now}; {EXPIRED})"),
        None => format!("delete   {key}  (now {now})"),
    }
}

fn difference_json(Difference { key, now, then, expired }: Difference, table: Option<&str>) -> Value {
    let row = |Versioned { timestamp, value, expires_ms }| {
        render::row_json(&Row { key: key.clone(), timestamp, value: Some(value), expires_ms })
    };
    let mut json = json!({"now": now.map(row), "would_become": then.map(row), "expired": expired});
    if let Some(table) = table {
        json["table"] = table.into();
    }
    json
}

fn how(is_atomic: bool) -> &'static str {
    if is_atomic { "atomically" } else { "each on its own (not atomically)" }
}

fn show(report: &RollbackReport, global: &Global) -> Ended {
    let RollbackReport { restored, deleted, conflicts, atomic, .. } = *report;
    if global.json() {
        say!("{}", json!({"restored": restored, "deleted": deleted, "conflicts": conflicts, "atomic": atomic}));
    } else if restored + deleted > 0 {
        say!("restored {} and deleted {}, {}", text::count(restored, "key"), text::count(deleted, "key"), how(atomic));
    } else {
        say!("{}", if conflicts == 0 { "nothing changed: no key differs" } else { "nothing changed" });
    }

    if conflicts == 0 {
        return Ok(Exit::Ok);
    }
    let keys: Vec<String> = report.conflict_keys.iter().map(|key| text::show(key)).collect();
    let message = format!(
        "{} changed during the rollback and kept the new state ({}{}): stop the writers, and run it again",
        text::count(conflicts, "key"),
        keys.join(", "),
        if conflicts > keys.len() as u64 { ", …" } else { "" },
    );
    Err(Stop { exit: Exit::NotFound, message })
}
