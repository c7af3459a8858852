//! Creates tables and views from backups.
//!
//! A table is restored from a chain of backups: one with all rows, and later ones with changes. The first pass reads
//! only the changes, and notes the newest version of each changed key. The second pass writes every row that no later
//! version has replaced. So each key is written once, and the order of the writes does not matter.

use std::collections::{BTreeMap, HashMap};
use std::io::IsTerminal;
use std::time::Duration;

use bytes::Bytes;
use futures::StreamExt;
use futures::stream::FuturesUnordered;
use indicatif::ProgressBar;
use sha2::{Digest, Sha256};
use trivet_base::runtime::Clock;
use trivet_base::types::{Reason, Row, Timestamp};
use trivet_client::Client;
use trivet_wire::admin::{NewTable, NewView, ViewState};

use super::manifest::{Backup, Backups, Table, View, asked_voters, none_in};
use super::place::Place;
use super::rows::Reader;
use super::{At, Keys};
use crate::common::exit::{Ended, Exit, Stop};
use crate::common::global::Global;
use crate::common::{text, time};
use crate::view;

/// Maximum number of writes in flight. Writes that wait together share log entries, so a smaller number makes a restore
/// slower.
const WRITES_MAX: usize = 512;
/// How long a write may take, retries included: long enough for several elections.
const WRITE_TIMEOUT: Duration = Duration::from_secs(60);
/// How long a restored view may take until it is ready.
const VIEW_TIMEOUT: Duration = Duration::from_secs(24 * 60 * 60);

/// Restores tables and views from a backup, into this or another cluster.
///
/// Tables get the settings and rows that they had, and rows keep their expiry times. Views are built again. Existing
/// tables are never changed: to restore a table beside the existing one, give it another name.
#[derive(Clone, Debug, clap::Args)]
#[command(
    after_help = "Examples:\n  trivet restore /backups/shop --dry-run\n  trivet restore /backups/shop --table orders=orders_noon --as-of 2026-12-18T12:00:00Z\n  trivet restore s3://backups/shop --endpoints new-1:7401"
)]
pub struct Args {
    #[command(flatten)]
    at: At,
    #[command(flatten)]
    keys: Keys,
    /// Restore only this table or view, under another name if given; may be repeated
    #[arg(long = "table", value_name = "NAME[=NEW_NAME]", value_parser = parse_name)]
    tables: Vec<(String, String)>,
    /// Restore the state at this version or time [default: that of the newest backup]
    #[arg(long, value_name = "VERSION|TIME", value_parser = time::parse_version_or_time)]
    as_of: Option<Timestamp>,
    /// Hash tables: number of shards to start with [default: as in the backup]
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..))]
    shards: Option<u32>,
    /// Show what would be restored; create nothing
    #[arg(long)]
    dry_run: bool,
}

fn parse_name(text: &str) -> Result<(String, String), String> {
    let (name, new) = text.split_once('=').unwrap_or((text, text));
    trivet_base::types::check_table_name(new).map_err(|error| error.message)?;
    Ok((name.to_owned(), new.to_owned()))
}

/// What a restore creates.
pub struct Plan<'a> {
    backup: &'a Backup,
    /// The moment whose state is restored. `None`: that of the backup.
    as_of: Option<Timestamp>,
    tables: Vec<PlannedTable<'a>>,
    views: Vec<(&'a View, String)>,
    /// The new names of tables and views that get another one.
    names: BTreeMap<String, String>,
}

struct PlannedTable<'a> {
    name: String,
    new_table: NewTable,
    /// The backups that contain the table, oldest first.
    chain: Vec<(&'a Backup, &'a Table)>,
}

/// The content of a restored table, for comparisons.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Content {
    /// Number of rows.
    pub rows: u64,
    /// Sum of the checksums of all rows without a time to live. It does not depend on the order of the rows.
    pub digest: u128,
}

impl Content {
    /// Adds a row.
    pub fn add(&mut self, key: &[u8], value: &[u8]) {
        let mut hash = Sha256::new();
        hash.update((key.len() as u64).to_le_bytes());
        hash.update(key);
        hash.update(value);
        let hash = hash.finalize();
        let part = hash.first_chunk().copied().map(u128::from_le_bytes).unwrap_or_default();
        self.rows += 1;
        self.digest = self.digest.wrapping_add(part);
    }
}

/// Runs `restore`.
pub async fn run(args: &Args, global: &Global) -> Ended {
    let reader = Reader { place: args.at.open()?, keys: args.keys.read()? };
    let backups = Backups::load(&reader.place).await?;
    let plan = Plan::new(&backups, &reader.place, &args.tables, args.as_of, args.shards)?;
    let client = global.connect_for_bulk().await?;
    plan.check(&client).await?;
    let as_of = time::show_time_ms(args.as_of.unwrap_or(plan.backup.version).millis());
    let tables: Vec<&str> = plan.tables.iter().map(|table| table.name.as_str()).collect();
    let views: Vec<&str> = plan.views.iter().map(|(_, name)| name.as_str()).collect();
    if args.dry_run {
        if global.json() {
            say!("{}", serde_json::json!({"as_of": as_of, "tables": tables, "views": views, "dry_run": true}));
        } else {
            say!("would restore as of {as_of}; nothing done (--dry-run)");
            for name in tables {
                say!("  table {name}");
            }
            for name in views {
                say!("  view {name}");
            }
        }
        return Ok(Exit::Ok);
    }
    let clock = Clock::system();
    let started = clock.now();
    let restored = plan.restore(&client, &reader, global.deadline).await?;
    let rows: u64 = restored.values().map(|content| content.rows).sum();
    if global.json() {
        say!(
            "{}",
            serde_json::json!({"as_of": as_of, "tables": tables, "views": views, "rows": rows, "dry_run": false})
        );
    } else {
        let seconds = (clock.now() - started).as_secs_f64();
        let views = if views.is_empty() { String::new() } else { format!(" and {}", text::count(views.len(), "view")) };
        let tables = text::count(tables.len(), "table");
        say!("restored {tables}{views} as of {as_of}: {} in {seconds:.1} s", text::count(rows, "row"));
    }
    Ok(Exit::Ok)
}

impl<'a> Plan<'a> {
    /// Plans a restore. Without names, it includes all tables and views of the backup.
    pub fn new(
        backups: &'a Backups,
        place: &Place,
        names: &[(String, String)],
        as_of: Option<Timestamp>,
        shards: Option<u32>,
    ) -> Ended<Plan<'a>> {
        let backup = backups.covering(as_of).ok_or_else(|| {
            let Some(newest) = backups.newest() else { return none_in(place) };
            let message = format!(
                "the newest backup is as of {}: restore that time or an earlier one, or take a backup now",
                newest.manifest.time
            );
            Stop { exit: Exit::NotFound, message }
        })?;
        let new_name = |name: &str| {
            let asked = names.iter().find(|(of, _)| of == name).map(|(_, new)| new.clone());
            if names.is_empty() { Some(name.to_owned()) } else { asked }
        };
        let mut tables = Vec::new();
        for table in &backup.manifest.tables {
            let Some(name) = new_name(&table.name) else { continue };
            let chain = backups.chain(backup, &table.name)?;
            if let (Some(moment), Some((first, _))) = (as_of, chain.first())
                && first.version > moment
            {
                return Err(Stop::error(format!(
                    "the first backup with all rows of {} is as of {}: restore that time or a later one",
                    table.name, first.manifest.time
                )));
            }
            tables.push(PlannedTable { new_table: table.settings.new_table(&name, shards)?, name, chain });
        }
        let named = |view: &'a View| Some((view, new_name(&view.name)?));
        let views: Vec<_> = backup.manifest.views.iter().filter_map(named).collect();
        let known = |name: &String| backup.table(name).is_some() || views.iter().any(|(view, _)| view.name == *name);
        if let Some((name, _)) = names.iter().find(|(name, _)| !known(name)) {
            let message = format!("the backup as of {} has no table or view '{name}'", backup.manifest.time);
            return Err(Stop { exit: Exit::NotFound, message });
        }
        Ok(Plan { backup, as_of, tables, views, names: names.iter().cloned().collect() })
    }

    /// Checks that the restore replaces no existing table.
    async fn check(&self, client: &Client) -> Ended<()> {
        let existing = client.admin().tables().await?;
        let new = self.tables.iter().map(|table| &table.name).chain(self.views.iter().map(|(_, name)| name));
        let taken: Vec<&str> =
            new.filter(|name| existing.iter().any(|known| known.table.name == **name)).map(String::as_str).collect();
        match taken.first() {
            None => Ok(()),
            Some(first) => Err(Stop::error(format!(
                "{} already exists: restore it under another name with --table {first}=NEW_NAME",
                taken.join(", ")
            ))),
        }
    }

    /// Creates the tables with their rows, then the views. Returns the content of the tables, by their new names.
    /// `deadline` limits each administrative call.
    pub async fn restore(
        &self,
        client: &Client,
        reader: &Reader,
        deadline: Duration,
    ) -> Ended<BTreeMap<String, Content>> {
        let bar = if std::io::stderr().is_terminal() { ProgressBar::new_spinner() } else { ProgressBar::hidden() };
        bar.enable_steady_tick(Duration::from_millis(200));
        let mut restored = BTreeMap::new();
        for table in &self.tables {
            create(client, &table.new_table).await?;
            let written = self.write_rows(table, client, reader, &bar).await.map_err(|stop| {
                let advice = format!("{} is incomplete: drop it, then restore again", table.name);
                Stop { message: format!("{}\n{advice}", stop.message), ..stop }
            })?;
            restored.insert(table.name.clone(), written);
        }
        bar.finish_and_clear();
        for (view, name) in &self.views {
            let request = NewView {
                replication: asked_voters(view.replication),
                history_ms: Some(view.history_ms),
                ..NewView::of(&renamed(&view.definition, name, &self.names).to_string())
            };
            let created = match client.admin().create_view(request.clone()).await {
                Err(error) if error.reason == Reason::NotEnoughNodes => {
                    warn_of_few_nodes(name);
                    client.admin().create_view(NewView { replication: None, ..request }).await
                }
                created => created,
            };
            let created = created.map_err(|error| Stop::from(error).about(name))?;
            let ready = view::wait_until_ready(client, created, VIEW_TIMEOUT, deadline).await?;
            if ready.state != ViewState::Ready {
                let message = format!("the view {name} is still being built: `trivet view describe {name}` says why");
                return Err(Stop { exit: Exit::Unavailable, message });
            }
        }
        Ok(restored)
    }

    async fn write_rows(
        &self,
        table: &PlannedTable<'_>,
        client: &Client,
        reader: &Reader,
        bar: &ProgressBar,
    ) -> Ended<Content> {
        let moment = self.as_of.unwrap_or(self.backup.version);
        let changed = newest_changes(&table.chain, reader, moment).await?;
        let (target, clock) = (client.table(table.name.as_str()).within(WRITE_TIMEOUT), Clock::system());
        let mut in_flight = FuturesUnordered::new();
        let mut content = Content::default();
        for (backup, entry) in &table.chain {
            for file in &entry.files {
                for row in reader.rows(backup, file).await? {
                    let Row { key, timestamp, value: Some(value), expires_ms } = row else { continue };
                    if timestamp > moment || changed.get(&key).is_some_and(|newest| *newest != timestamp) {
                        continue;
                    }
                    let left = expires_ms.map(|end| Duration::from_millis(end.saturating_sub(clock.wall_ms())));
                    let target = target.clone();
                    match left {
                        Some(Duration::ZERO) => continue,
                        Some(_) => {}
                        None => content.add(&key, &value),
                    }
                    in_flight.push(async move {
                        match left {
                            None => target.put(key, value).await,
                            Some(left) => target.put_ttl(key, value, left).await,
                        }
                    });
                    if in_flight.len() >= WRITES_MAX
                        && let Some(written) = in_flight.next().await
                    {
                        written?;
                    }
                }
                bar.set_message(format!("{}: {}", table.name, text::count(content.rows, "row")));
            }
        }
        while let Some(written) = in_flight.next().await {
            written?;
        }
        Ok(content)
    }
}

/// Creates a table. If the cluster has too few nodes for the replicas that the table had, the table gets the default
/// number, which grows with the cluster.
async fn create(client: &Client, new_table: &NewTable) -> Ended<()> {
    match client.admin().create_table(new_table.clone()).await {
        Err(error) if error.reason == Reason::NotEnoughNodes => {
            warn_of_few_nodes(&new_table.name);
            let fewer = NewTable { replication: None, read_replicas: 0, read_replica_zone: None, ..new_table.clone() };
            client.admin().create_table(fewer).await?;
        }
        created => drop(created?),
    }
    Ok(())
}

fn warn_of_few_nodes(name: &str) {
    eprintln!("note: this cluster has too few nodes for the replicas that {name} had, so it gets the default number");
}

/// The newest version of each key that was changed after the first backup of a chain, up to the given moment.
async fn newest_changes(
    chain: &[(&Backup, &Table)],
    reader: &Reader,
    moment: Timestamp,
) -> Ended<HashMap<Bytes, Timestamp>> {
    let mut newest: HashMap<Bytes, Timestamp> = HashMap::new();
    for (backup, entry) in chain.iter().skip(1) {
        for file in &entry.files {
            for row in reader.rows(backup, file).await?.into_iter().filter(|row| row.timestamp <= moment) {
                let known = newest.entry(row.key).or_default();
                *known = row.timestamp.max(*known);
            }
        }
    }
    Ok(newest)
}

/// The definition of a view that is created under the name `name`, over sources that may have new names too.
fn renamed(definition: &serde_json::Value, name: &str, names: &BTreeMap<String, String>) -> serde_json::Value {
    let mut definition = definition.clone();
    definition["name"] = name.into();
    for source in definition["sources"].as_array_mut().into_iter().flatten() {
        if let Some(new) = source["table"].as_str().and_then(|table| names.get(table)) {
            source["table"] = new.as_str().into();
        }
    }
    definition
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_restored_view_follows_the_new_names_of_its_sources() {
        let definition = serde_json::json!({"name": "v", "sources": [{"table": "a"}, {"table": "b"}]});
        let names = BTreeMap::from([("a".to_owned(), "a2".to_owned()), ("v".to_owned(), "v2".to_owned())]);
        let expected = serde_json::json!({"name": "v2", "sources": [{"table": "a2"}, {"table": "b"}]});
        assert_eq!(renamed(&definition, "v2", &names), expected);
    }

    #[test]
    fn the_digest_of_a_table_covers_keys_and_values_in_any_order() {
        let of = |rows: &[(&str, &str)]| {
            let mut content = Content::default();
            rows.iter().for_each(|(key, value)| content.add(key.as_bytes(), value.as_bytes()));
            content
        };
        assert_eq!(of(&[("a", "1"), ("b", "2")]), of(&[("b", "2"), ("a", "1")]));
        for other in [&[("a", "2"), ("b", "1")][..], &[("a1", ""), ("b", "2")], &[("a", "1")]] {
            assert_ne!(of(other), of(&[("a", "1"), ("b", "2")]));
        }
    }
}
