//! One database as the source of a link.

use std::ops::Range;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use tokio::sync::Mutex;
use trivet_base::runtime::Attempts;

use super::catalog::{Catalog, LinkedTable};
use super::checks;
use super::description::Description;
use super::errors::{DENIED, Error, LOCKED, REMOVED};
use super::history::{self, HistoryVerdict, Witness};
use super::problems::{Problems, first_lines};
use super::rewrites::keep_storage;
use super::rows::RowReader;
use super::session::PostgresSession;
use super::settings::{ServerSettings, VERSION_MIN};
use super::shared::{SourceState, commit_marker};
use super::slot;
use super::stream::SlotStream;
use super::timelines::{Timelines, last_point};
use crate::connections::Database;
use crate::context::Failure;
use crate::source::{Call, Chunk, Cursor, Found, Log, Point, Schema, Scope, Source, Tables};

/// How long a sweep waits for invisible transactions before it lets other tables go first, and the pause between two checks.
const INVISIBLE_MAX: Duration = Duration::from_secs(2);
const INVISIBLE_PAUSE: Duration = Duration::from_millis(25);
/// The most bytes of causes and statements that a table shows. Thousands of tables can fail a check at once.
const OBSTACLE_BYTES_MAX: usize = 2_048;

struct PostgresSource {
    shared: Arc<SourceState>,
    /// The session for rows, and for the creation of the slot.
    reading: Mutex<PostgresSession>,
    /// The session for the log, until the runner follows it.
    replication: Mutex<Option<PostgresSession>>,
    /// The slot stays until the runner has stored this position, so that a doubt about the history survives a restart.
    confirms_from: AtomicU64,
}

/// Connects to a database, and checks its settings, the tables and the user's rights. It changes nothing.
pub async fn source(database: &Database, scope: Scope) -> Result<Box<dyn Source>, Failure> {
    let name = slot::session_name(&scope);
    let mut control = PostgresSession::open(database, &name, false).await?;
    let settings = ServerSettings::load(&mut control, &slot::name(&scope)).await?;
    let version = settings.version;
    if version < VERSION_MIN {
        return Err(Failure::stop(format!("the server is PostgreSQL {version}: upgrade it to {VERSION_MIN} or later")));
    }
    if settings.is_standby {
        return Err(Failure::restart("the server is a standby: name the primary in `url`".into()));
    }

    let charset = Arc::new(control.load_charset().await?);
    control.use_charset(&charset).await?;

    let catalog = Catalog::load(&mut control, version, &scope, 0..scope.tables.len()).await?;
    if let Some((_, misfit)) = catalog.misfits.values().next().filter(|_| !settings.has_slot) {
        return Err(misfit.clone());
    }

    let mut problems = Problems::default();
    settings.check(&mut problems);
    // Hosted servers grant this right in ways of their own, so only a login shows it.
    let replication = PostgresSession::open(database, &name, true).await;
    if replication.as_ref().is_err_and(|error| error.is(DENIED)) {
        problems.correct("the user may not read the log", format!("ALTER ROLE {} REPLICATION", catalog.user));
    }

    // A migration or the restore of a dump passes through states that the checks refuse, so a link with a slot waits.
    if !settings.has_slot || !problems.is_empty() {
        checks::check(&scope, &catalog, version, &mut problems);
    }
    problems.finish().map_err(Failure::stop)?;

    let mut replication = replication?;
    let mut reading = PostgresSession::open(database, &name, false).await?;
    if replication.started != control.started || reading.started != control.started {
        return Err(Error::other_server().into());
    }
    replication.use_charset(&charset).await?;
    reading.use_charset(&charset).await?;

    let shared = SourceState {
        database: database.clone(),
        scope,
        version,
        charset,
        timelines: Timelines::load(&mut replication).await?,
        control: Mutex::new(control),
        described: Default::default(),
        planned: Default::default(),
        renewals: Default::default(),
        visibility: Arc::default(),
        confirmed: Default::default(),
    };
    let replication = Mutex::new(Some(replication));
    Ok(Box::new(PostgresSource {
        shared: Arc::new(shared),
        reading: Mutex::new(reading),
        replication,
        confirms_from: AtomicU64::new(0),
    }))
}

impl PostgresSource {
    async fn catalog(&self, tables: Range<usize>) -> Result<Catalog, Failure> {
        let SourceState { control, version, scope, .. } = &*self.shared;
        Catalog::load(&mut *control.lock().await, *version, scope, tables).await
    }

    fn check(&self, catalog: &Catalog) -> Result<(), Failure> {
        let mut problems = Problems::default();
        checks::check(&self.shared.scope, catalog, self.shared.version, &mut problems);
        problems.finish().map_err(Failure::restart)
    }

    /// Describes all tables. Each one that fails a check shows the statements for all, so an operator needs only one.
    fn descriptions(&self, catalog: &Catalog) -> Result<Vec<Option<Description>>, Failure> {
        let SourceState { scope, version, .. } = &*self.shared;
        let obstacle = match self.check(catalog) {
            Err(failure) if catalog.publication.is_none() => return Err(failure),
            checked => checked.err().map(|failure| failure.at(&scope.connection).text),
        };

        let describe = |(index, table): (usize, &Option<LinkedTable>)| {
            if let Some((oid, misfit)) = catalog.misfits.get(&index) {
                let mut description = Description { oid: *oid, ..Description::default() };
                description.hold_up(misfit.clone().at(&scope.connection).text);
                return Some(description);
            }

            let mut description = Description::new(table.as_ref()?, &catalog.types);
            if let Some(text) = obstacle.as_ref().filter(|_| !checks::passes(scope, catalog, index, *version)) {
                description.hold_up(first_lines(text, OBSTACLE_BYTES_MAX));
            }
            Some(description)
        };
        Ok(catalog.tables.iter().enumerate().map(describe).collect())
    }

    /// A reader for the present columns of a table, which may be more than the last description has.
    async fn reader(&self, index: usize) -> Result<RowReader, Failure> {
        let catalog = self.catalog(index..index + 1).await?;
        self.check(&catalog).map_err(|failure| Failure::of_table(failure.text))?;

        // The runner must first decide whether the views can do without a column.
        let Catalog { mut tables, types, .. } = catalog;
        let described = self.shared.described.lock().clone();
        let mut fields = described.get(index).into_iter().flatten().flat_map(|table| table.schema.layout.names());
        let has_all = |table: &LinkedTable| fields.all(|name| table.used_columns().any(|column| column.name == *name));
        let table = tables.pop().flatten().filter(has_all).ok_or_else(|| self.changed(index))?;
        Ok(RowReader::new(table, &types)?)
    }

    fn changed(&self, index: usize) -> Failure {
        let name = &self.shared.scope.tables[index];
        Failure::of_table(format!("{name} was changed or dropped while the link read it: the link tries again"))
    }

    /// Describes the failed read of a table. The session stays usable after a refusal.
    fn failure_of_read(&self, index: usize, error: Error) -> Failure {
        let name = &self.shared.scope.tables[index];
        if error.is(LOCKED) {
            Failure::of_table(format!("another session locks the table {name}: the link continues when that lock ends"))
        } else if REMOVED.iter().any(|code| error.is(code)) {
            self.changed(index)
        } else {
            error.into()
        }
    }
}

impl Source for PostgresSource {
    fn begin(&self) -> Call<'_, Cursor> {
        Box::pin(async {
            let SourceState { scope, version, timelines, .. } = &*self.shared;
            let position = slot::create(&mut *self.reading.lock().await, scope, *version).await?;
            let mut cursor = timelines.cursor(position);
            cursor.add(&Witness::copy(position).span());
            Ok(cursor)
        })
    }

    fn follow<'a>(&'a self, from: &'a Cursor, applied: &'a Cursor) -> Call<'a, Box<dyn Log>> {
        Box::pin(async move {
            let replication = self.replication.lock().await.take().expect("the runner follows a source once");
            let history = history::check(&self.shared, applied).await?;
            let mut stream = SlotStream::start(self.shared.clone(), replication, last_point(from)).await?;
            if history == HistoryVerdict::Doubtful {
                // The marker gives the event of the copy a position that no shard has.
                let marker = commit_marker(&mut *self.shared.control.lock().await).await?;
                self.confirms_from.store(marker, Ordering::Relaxed);
                stream.begin_with_copy();
            }

            // The unread log may contain DDL.
            self.shared.distrust_log().await?;
            Ok(Box::new(stream) as Box<dyn Log>)
        })
    }

    fn end(&self) -> Call<'_, Cursor> {
        Box::pin(async { Ok(self.shared.timelines.cursor(self.shared.end().await?)) })
    }

    fn confirm(&self, stored: &Cursor) {
        // Inside a transaction, this is the start of its commit, so the server would send it again.
        let Point(position, _) = last_point(stored);
        if position >= self.confirms_from.load(Ordering::Relaxed) {
            self.shared.confirmed.fetch_max(position, Ordering::Relaxed);
        }
    }

    fn tables(&self) -> Option<&dyn Tables> {
        Some(self)
    }
}

impl Tables for PostgresSource {
    fn describe(&self) -> Call<'_, Vec<Option<Schema>>> {
        Box::pin(async {
            let SourceState { scope, version, control, described, planned, .. } = &*self.shared;
            let former = described.lock().clone();
            planned.send_replace(former.clone());

            let catalog = self.catalog(0..scope.tables.len()).await?;
            let mut warnings = checks::warnings(scope, &catalog, *version);
            warnings.extend(slot::standby_warning(&mut *control.lock().await, *version).await?);
            scope.context.notes.set(&format!("connection {}", scope.connection), warnings);

            let mut present = self.descriptions(&catalog)?;
            for (former, present) in former.iter().zip(&mut present) {
                if let Some((former, present)) = former.as_ref().zip(present.as_mut()) {
                    keep_storage(&mut *control.lock().await, former, present).await?;
                }
            }
            let present: Arc<[_]> = present.into();
            *described.lock() = present.clone();

            let identity = |table: &Option<Description>| Some(table.as_ref()?.schema.layout.identity.clone());
            if former.iter().zip(present.iter()).any(|(former, present)| identity(former) != identity(present)) {
                self.shared.distrust_log().await?;
            }
            Ok(present.iter().map(|table| Some(table.as_ref()?.schema.clone())).collect())
        })
    }

    fn wait_until_visible<'a>(&'a self, tables: Range<usize>, applied: &'a Cursor) -> Call<'a, ()> {
        let SourceState { control, visibility, scope, .. } = &*self.shared;
        Box::pin(async move {
            let mut session = control.lock().await;
            if visibility.take_overflow() {
                self.shared.add_writers(&mut session).await?;
            }
            visibility.refresh(&mut session).await?;
            drop(session);

            let mut attempts = Attempts::within(&scope.context.clock, INVISIBLE_MAX, INVISIBLE_PAUSE);
            while !visibility.is_visible(&tables, last_point(applied)) {
                if !attempts.wait_for_next().await {
                    let why = "the sweep waits for a transaction that has written to a linked table: end it, or check \
                               the synchronous standbys";
                    return Err(Failure::of_table(why.into()));
                }
                visibility.refresh(&mut *control.lock().await).await?;
            }
            Ok(())
        })
    }

    fn read<'a>(&'a self, table: usize, after: Option<&'a str>) -> Call<'a, Chunk> {
        Box::pin(async move {
            let chunk = self.reader(table).await?.read(&mut *self.reading.lock().await, after).await;
            chunk.map_err(|error| self.failure_of_read(table, error))
        })
    }

    fn look_up<'a>(&'a self, table: usize, keys: &'a [Vec<String>]) -> Call<'a, Found> {
        Box::pin(async move {
            let found = self.reader(table).await?.look_up(&mut *self.reading.lock().await, keys).await;
            found.map_err(|error| self.failure_of_read(table, error))
        })
    }

    fn estimate_rows(&self, table: usize) -> Call<'_, u64> {
        let described = self.shared.described.lock().clone();
        Box::pin(async move { Ok(described.get(table).and_then(Option::as_ref).map_or(0, |it| it.rows_estimate)) })
    }

    fn logs_schema_changes(&self) -> bool {
        false
    }

    /// Every user can read the catalog.
    fn is_gone(&self, table: usize) -> Call<'_, bool> {
        Box::pin(async move {
            let catalog = self.catalog(table..table + 1).await?;
            Ok(catalog.misfits.is_empty() && catalog.tables.iter().all(Option::is_none))
        })
    }
}
