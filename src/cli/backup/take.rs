//! Takes a backup: all rows of new tables, and the changes of tables that an earlier backup contains.

use std::collections::BTreeSet;
use std::io::IsTerminal;
use std::time::Duration;

use indicatif::{HumanBytes, ProgressBar};
use parking_lot::Mutex;
use trivet_base::keyspace::{ChangesCursor, Layout, ScanCursor};
use trivet_base::runtime::{Clock, Instant, sleep};
use trivet_base::types::{ReadLevel, Reason, Row, ScanBounds, ScanRequest, TableId, Timestamp};
use trivet_client::{Client, ReadFrom};
use trivet_wire::admin::TableDetails;

use super::At;
use super::cipher::{self, PublicKey};
use super::hold::Hold;
use super::manifest::{self, Backup, Backups, FORMAT, Manifest, Settings, Table, View};
use super::place::Place;
use super::progress::{Part, Progress, Work};
use super::rows::Writer;
use crate::common::exit::{Ended, Exit, Stop};
use crate::common::global::Global;
use crate::common::{text, time};

/// Pause after each page, as a multiple of the time that the page took. So the backup is idle for most of the time, and a
/// typical call of a client does not meet it.
const REST_FACTOR: u32 = 2;
/// Rows or changes requested per page.
const PAGE_ROWS: usize = 4_096;
/// How long a page may take, retries included: long enough for several elections.
const PAGE_TIMEOUT: Duration = Duration::from_secs(60);
/// Interval at which pages without changes are returned.
const CHANGES_STEP: Duration = Duration::from_millis(100);
/// How often the progress is saved. An interrupted run repeats at most the work of this time.
const SAVE_EVERY: Duration = Duration::from_secs(5);

/// What to back up, and where.
#[derive(Clone, Debug, clap::Args)]
pub struct Args {
    #[command(flatten)]
    at: At,
    /// Back up only this table or view; may be repeated
    #[arg(long = "table", value_name = "NAME")]
    tables: Vec<String>,
    /// Back up all rows, even of tables that are in an earlier backup
    #[arg(long)]
    full: bool,
    /// Encrypt the rows with this age public key; may be repeated
    #[arg(long, value_name = "KEY", value_parser = cipher::parse_public_key)]
    encrypt_to: Vec<PublicKey>,
    /// Keep the history of the tables for the next backup, so that it only has to contain the changes; at most one day
    /// beyond the history of each table
    #[arg(long, value_name = "DURATION", value_parser = time::parse_duration)]
    hold: Option<Duration>,
}

/// A backup that is being taken.
struct Run<'a> {
    client: &'a Client,
    place: &'a Place,
    clock: Clock,
    /// The folder of the backup.
    name: String,
    version: Timestamp,
    tables: &'a [TableDetails],
    keys: &'a [PublicKey],
    hold: Hold<'a>,
    progress: Mutex<Progress>,
    bar: ProgressBar,
}

/// How a part has ended.
enum Finished {
    /// The part is complete.
    Complete,
    /// Changes that the part needs are no longer in the history of the table.
    HistoryGone,
}

/// Runs `backup PLACE`.
pub async fn run(args: &Args, global: &Global) -> Ended {
    let place = Place::create(args.at.name()?, args.at.credentials)?;
    let client = global.connect_for_bulk().await?;
    let clock = Clock::system();
    let started = clock.now();
    let backup = take(&client, &place, &args.tables, args.full, &args.encrypt_to, args.hold).await?;
    if global.json() {
        say!("{}", backup.summary());
    } else {
        let Manifest { tables, views, time, .. } = &backup.manifest;
        let views = if views.is_empty() { String::new() } else { format!(" and {}", text::count(views.len(), "view")) };
        say!(
            "backed up {}{views} as of {time}: {} in {}, in {:.1} s",
            text::count(tables.len(), "table"),
            text::count(backup.rows(), "row"),
            HumanBytes(backup.bytes()),
            (clock.now() - started).as_secs_f64()
        );
    }
    Ok(Exit::Ok)
}

/// Takes a backup of the tables and views with these names, or of all if there are no names. Encrypts the rows if there
/// are keys. `next` is the time for which the history is kept for the next backup.
pub async fn take(
    client: &Client,
    place: &Place,
    names: &[String],
    full: bool,
    keys: &[PublicKey],
    next: Option<Duration>,
) -> Ended<Backup> {
    let clock = Clock::system();
    let bar = if std::io::stderr().is_terminal() { ProgressBar::new_spinner() } else { ProgressBar::hidden() };
    bar.enable_steady_tick(Duration::from_millis(200));
    let backups = Backups::load(place).await?;
    let mut unfinished = Progress::find(place, clock.wall_ms()).await?;
    loop {
        let (tables, views) = selected(client, names).await?;
        let (name, progress, continued) = match unfinished.take() {
            Some((name, progress)) if is_same(&progress, client, &tables) => (name, progress, true),
            found => {
                if let Some((other, _)) = found {
                    place.remove_folder(&other).await?;
                }
                let (name, progress) = begin(client, place, &tables, views, &backups, full).await?;
                (name, progress, false)
            }
        };
        let version = time::parse_version(&progress.manifest.version).map_err(Stop::error)?;
        if continued {
            eprintln!("continuing the backup as of {}", progress.manifest.time);
        }
        let names = tables.iter().map(|details| details.table.name.clone()).collect();
        let hold = Hold::new(client, place, names, next);
        let progress = Mutex::new(progress);
        let (clock, bar) = (clock.clone(), bar.clone());
        let run = Run { client, place, clock, name, version, tables: &tables, keys, hold, progress, bar };
        match run.complete().await {
            // The interrupted run was too long ago, so start again at a new version.
            Err(Failure::HistoryTrimmed(_)) if continued => place.remove_folder(&run.name).await?,
            Err(Failure::HistoryTrimmed(stop) | Failure::Other(stop)) => return Err(stop),
            Ok(manifest) => {
                run.bar.finish_and_clear();
                return Ok(Backup { name: run.name, version, manifest });
            }
        }
    }
}

/// Why a backup stopped.
enum Failure {
    /// The version of the backup is no longer in the history of a table.
    HistoryTrimmed(Stop),
    Other(Stop),
}

impl From<Stop> for Failure {
    fn from(stop: Stop) -> Failure {
        Failure::Other(stop)
    }
}

/// The tables and views with these names, or all.
async fn selected(client: &Client, names: &[String]) -> Ended<(Vec<TableDetails>, Vec<View>)> {
    let admin = client.admin();
    let wanted = |name: &String| names.is_empty() || names.contains(name);
    let all = admin.tables().await?;
    let known: BTreeSet<&str> = all.iter().map(|details| details.table.name.as_str()).collect();
    if let Some(name) = names.iter().find(|name| !known.contains(name.as_str())) {
        return Err(Stop { exit: Exit::NotFound, message: format!("there is no table or view '{name}'") });
    }
    let is_stored = |details: &TableDetails| details.table.view.is_none() && details.table.id != TableId::SYSTEM;
    let tables = all.iter().filter(|details| is_stored(details) && wanted(&details.table.name)).cloned().collect();
    let mut views = Vec::new();
    if all.iter().any(|details| details.table.view.is_some()) {
        for view in admin.views().await?.into_iter().filter(|view| wanted(&view.table.table.name)) {
            let table = view.table.table;
            let definition = serde_json::from_str(&view.definition).map_err(|error| Stop::error(error.to_string()))?;
            let replication = table.desired_replication.unwrap_or(table.replication);
            views.push(View { name: table.name, definition, replication, history_ms: table.history_ms });
        }
    }
    if all.is_empty() {
        return Err(Stop { exit: Exit::NotFound, message: "the cluster has no tables to back up".to_owned() });
    }
    Ok((tables, views))
}

/// Whether an unfinished backup has the same tables of the same cluster.
fn is_same(progress: &Progress, client: &Client, tables: &[TableDetails]) -> bool {
    let Manifest { cluster, tables: begun, .. } = &progress.manifest;
    let id = |details: &TableDetails| details.table.id.0;
    *cluster == client.cluster().to_string() && begun.iter().map(|table| table.id).eq(tables.iter().map(id))
}

/// Chooses the version of a new backup, and plans the work.
async fn begin(
    client: &Client,
    place: &Place,
    tables: &[TableDetails],
    views: Vec<View>,
    backups: &Backups,
    full: bool,
) -> Ended<(String, Progress)> {
    let names: Vec<&str> = tables.iter().map(|details| details.table.name.as_str()).collect();
    let version = if names.is_empty() {
        Timestamp::from_millis(Clock::system().wall_ms())
    } else {
        client.snapshot(&names).await?
    };
    let (mut entries, mut parts) = (Vec::new(), Vec::new());
    for (at, details) in tables.iter().enumerate() {
        let (name, id) = (details.table.name.clone(), details.table.id.0);
        let before = backups.newest_with(&name, id).filter(|before| {
            !full && before.version <= version && before.manifest.cluster == client.cluster().to_string()
        });
        match before {
            Some(before) => parts.push(Part::changes(at, &before.manifest.version)),
            None => parts.extend(Part::rows(at, details)),
        }
        let continues = before.map(|before| before.name.clone());
        entries.push(Table { name, id, settings: Settings::of(details), continues, files: Vec::new() });
    }
    let manifest = Manifest {
        format: FORMAT,
        trivet: env!("CARGO_PKG_VERSION").to_owned(),
        cluster: client.cluster().to_string(),
        version: version.to_string(),
        time: time::show_time_ms(version.millis()),
        tables: entries,
        views,
    };
    Ok((manifest::new_folder(place, version).await?, Progress::new(manifest, parts)))
}

impl Run<'_> {
    /// Does all remaining work, and completes the backup.
    async fn complete(&self) -> Result<Manifest, Failure> {
        let needed = self.needed_from()?;
        self.hold.begin(needed).await;
        self.save().await?;
        loop {
            let left: Vec<usize> = {
                let progress = self.progress.lock();
                (0..progress.parts.len()).filter(|&part| !progress.parts[part].done).collect()
            };
            if left.is_empty() {
                break;
            }
            let work = async {
                let mut finished = Vec::with_capacity(left.len());
                for part in left {
                    finished.push((part, self.part(part).await?));
                }
                Ok(finished)
            };
            let saving = async {
                loop {
                    sleep(SAVE_EVERY).await;
                    self.save().await?;
                }
            };
            let finished: Result<_, Failure> = tokio::select! {
                finished = work => finished,
                Err::<(), Stop>(stop) = saving => Err(stop.into()),
                () = self.hold.renew(needed) => unreachable!("it never ends"),
            };
            // Save also after a failure, so that the next run continues from here.
            self.save().await?;
            for (part, finished) in finished? {
                match finished {
                    Finished::Complete => {}
                    Finished::HistoryGone => self.read_all_rows(part).await?,
                }
            }
        }
        let manifest = self.progress.lock().manifest.clone();
        manifest::complete(self.place, &self.name, &manifest).await?;
        Progress::remove(self.place, &self.name).await?;
        self.hold.finish(self.version).await;
        Ok(manifest)
    }

    /// The version from which the backup needs the history of its tables.
    fn needed_from(&self) -> Ended<Timestamp> {
        let progress = self.progress.lock();
        let after = progress.parts.iter().filter_map(|part| match &part.work {
            Work::Changes { after } => Some(time::parse_version(after)),
            Work::Rows { .. } => None,
        });
        let versions = after.collect::<Result<Vec<_>, _>>().map_err(Stop::error)?;
        Ok(versions.into_iter().min().unwrap_or(self.version))
    }

    async fn save(&self) -> Ended<()> {
        let progress = self.progress.lock().clone();
        progress.save(self.place, &self.name, self.clock.wall_ms()).await
    }

    /// Replaces the part with the changes of a table by parts with all its rows.
    async fn read_all_rows(&self, part: usize) -> Ended<()> {
        let files = {
            let mut progress = self.progress.lock();
            let at = progress.parts[part].table;
            progress.parts[part].done = true;
            progress.parts.extend(Part::rows(at, &self.tables[at]));
            let table = &mut progress.manifest.tables[at];
            eprintln!(
                "note: the history of {0} no longer reaches back to its last backup, so this backup contains all rows of \
                 {0}; back up more often, or give the table a longer --history",
                table.name
            );
            table.continues = None;
            std::mem::take(&mut table.files)
        };
        for file in files {
            self.place.remove(&format!("{}/{}", self.name, file.name)).await?;
        }
        Ok(())
    }

    async fn part(&self, part: usize) -> Result<Finished, Failure> {
        let (at, work, cursor) = {
            let progress = self.progress.lock();
            let Part { table, work, cursor, .. } = &progress.parts[part];
            (*table, work.clone(), cursor.clone())
        };
        let cursor = cursor.map(|cursor| text::unhex(&cursor)).transpose().map_err(Stop::error)?;
        let details = &self.tables[at];
        let finished = match work {
            Work::Rows { start, end } => {
                let (start, end) = (text::unhex(&start).map_err(Stop::error)?, text::unhex(&end).map_err(Stop::error)?);
                self.rows(part, details, start, &end, cursor).await?;
                Finished::Complete
            }
            Work::Changes { after } => {
                let after = time::parse_version(&after).map_err(Stop::error)?;
                self.changes(part, details, after, cursor).await?
            }
        };
        self.progress.lock().parts[part].done = matches!(finished, Finished::Complete);
        Ok(finished)
    }

    /// Reads the rows in a range of encoded keys.
    async fn rows(
        &self,
        part: usize,
        details: &TableDetails,
        start: bytes::Bytes,
        end: &[u8],
        cursor: Option<bytes::Bytes>,
    ) -> Result<(), Failure> {
        let (layout, bounds) = (Layout::of(&details.table), ScanBounds::All);
        let name = &details.table.name;
        let cursor = cursor.unwrap_or_else(|| ScanCursor { next: start }.encode(&layout, &bounds, false));
        let level = ReadLevel::AsOf(self.version);
        let request = ScanRequest { rows_max: PAGE_ROWS, cursor: Some(cursor), level, ..ScanRequest::default() };
        let table = self.client.table(name.as_str()).read_from(ReadFrom::LeastLoaded).within(PAGE_TIMEOUT);
        let mut scan = table.scan_with(request);
        let mut file = Writer::new().map_err(Stop::from)?;
        loop {
            let began = self.clock.now();
            let page = match scan.next_page().await {
                Ok(Some(page)) => page.body,
                Ok(None) => break,
                Err(error) if error.reason == Reason::HistoryTrimmed => {
                    return Err(Failure::HistoryTrimmed(Stop::error(format!(
                        "the backup took longer than the history of {name} reaches back: give the table a longer --history"
                    ))));
                }
                Err(error) => return Err(Stop::from(error).about(name).into()),
            };
            // After a merge, a page can contain rows beyond the end of the part. They belong to the next part.
            let rows = page.rows.into_iter().take_while(|row| &layout.encode(&row.key)[..] < end);
            for row in rows {
                file.add(row).map_err(Stop::from)?;
            }
            let Some(cursor) = page.cursor else { break };
            let next = ScanCursor::decode(&cursor, &layout, &bounds, false).map_err(Stop::from)?.next;
            if &next[..] >= end {
                break;
            }
            if file.is_full() {
                let full = std::mem::replace(&mut file, Writer::new().map_err(Stop::from)?);
                self.store(part, full, Some(&cursor)).await?;
            }
            self.rest(began).await;
        }
        self.store(part, file, None).await?;
        Ok(())
    }

    /// Reads the changes after the last backup, up to the version of this one.
    async fn changes(
        &self,
        part: usize,
        details: &TableDetails,
        after: Timestamp,
        cursor: Option<bytes::Bytes>,
    ) -> Result<Finished, Failure> {
        let (layout, bounds) = (Layout::of(&details.table), ScanBounds::All);
        let changes = self.client.table(details.table.name.as_str()).changes(bounds.clone());
        let changes = changes.every(CHANGES_STEP).page(PAGE_ROWS);
        let mut followed = match cursor {
            Some(cursor) => changes.resume(cursor),
            None => changes.after(after),
        }
        .follow();
        let mut file = Writer::new().map_err(Stop::from)?;
        loop {
            let began = self.clock.now();
            let page = match followed.next_page().await {
                Ok(page) => page.body,
                Err(error) if error.reason == Reason::CursorTrimmed => return Ok(Finished::HistoryGone),
                Err(error) => return Err(Stop::from(error).about(&details.table.name).into()),
            };
            for change in page.changes.into_iter().filter(|change| change.timestamp <= self.version) {
                let trivet_base::types::Change { key, timestamp, value, expires_ms, .. } = change;
                file.add(Row { key, timestamp, value, expires_ms }).map_err(Stop::from)?;
            }
            let reached = ChangesCursor::decode(&page.cursor, &layout, &bounds).map_err(Stop::from)?.parts;
            if reached.iter().all(|part| part.position.as_ref().is_some_and(|at| at.covers(self.version))) {
                break;
            }
            if file.is_full() {
                let full = std::mem::replace(&mut file, Writer::new().map_err(Stop::from)?);
                self.store(part, full, Some(&page.cursor)).await?;
            }
            self.rest(began).await;
        }
        self.store(part, file, None).await?;
        Ok(Finished::Complete)
    }

    /// Rests after a page, so that clients of the cluster notice little of the backup.
    async fn rest(&self, began: Instant) {
        sleep((self.clock.now() - began) * REST_FACTOR).await;
    }

    /// Writes a file, and records it.
    async fn store(&self, part: usize, file: Writer, cursor: Option<&[u8]>) -> Ended<()> {
        if file.is_empty() {
            return Ok(());
        }
        let name = self.progress.lock().next_file(part);
        let (content, entry) = file.finish(name.clone(), self.keys)?;
        self.place.write(&format!("{}/{name}", self.name), content).await?;
        let mut progress = self.progress.lock();
        progress.add_file(part, entry, cursor);
        let files = progress.manifest.tables.iter().flat_map(|table| &table.files);
        let (rows, bytes) = files.fold((0, 0), |(rows, bytes), file| (rows + file.rows, bytes + file.bytes));
        self.bar.set_message(format!("{}, {}", text::count(rows, "row"), HumanBytes(bytes)));
        Ok(())
    }
}
