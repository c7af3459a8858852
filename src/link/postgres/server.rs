//! One database as the source of a link.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use tokio::sync::Mutex;
use trivet_base::runtime::sleep;
use trivet_base::types::SourceTable;

use super::catalog::Catalog;
use super::checks::{Problems, Settings, VERSION_MIN};
use super::decoder::Decoder;
use super::errors::{DENIED, Error, explained, gap};
use super::rows::Reader;
use super::session::Session;
use super::slot;
use super::stream::Stream;
use super::timelines::{Timelines, last_point};
use super::visibility::Visibility;
use crate::connections::Database;
use crate::context::Failure;
use crate::source::{Call, Chunk, Cursor, Found, Log, Schema, Scope, Source, Tables};

/// How long a sweep waits for invisible transactions before the link starts again, and the pause between two looks.
const INVISIBLE_MAX: Duration = Duration::from_secs(600);
const INVISIBLE_PAUSE: Duration = Duration::from_millis(25);

struct Server {
    scope: Scope,
    /// The major version.
    version: u32,
    timelines: Timelines,
    /// The session for queries that wait for no lock.
    control: Arc<Mutex<Session>>,
    /// The session for rows, and for the creation of the slot.
    reading: Mutex<Session>,
    /// The session for the log, until the runner follows it.
    replication: Mutex<Option<Session>>,
    /// The last description, and the ids of its tables and partitions.
    described: parking_lot::Mutex<(Vec<Option<Schema>>, Vec<u32>)>,
    visibility: Arc<Visibility>,
    confirmed: Arc<AtomicU64>,
}

/// Connects to a database, and checks its settings, the tables and the user's rights. It changes nothing.
pub async fn source(database: &Database, scope: Scope) -> Result<Box<dyn Source>, Failure> {
    let name = slot::session_name(&scope);
    let mut control = Session::open(database, &name, false).await?;
    let settings = Settings::load(&mut control, &slot::name(&scope)).await?;
    let version = settings.version;
    if version < VERSION_MIN {
        return Err(Failure::stop(format!("the server is PostgreSQL {version}: upgrade it to {VERSION_MIN} or later")));
    }
    if settings.is_standby {
        return Err(Failure::restart("the server is a standby: name the primary in `url`".into()));
    }
    let catalog = Catalog::load(&mut control, version, &scope, &scope.tables).await?;
    let mut problems = Problems::default();
    problems.check_settings(&settings);
    // Hosted servers grant this right in ways of their own, so only a login shows it.
    let replication = Session::open(database, &name, true).await;
    if replication.as_ref().is_err_and(|error| error.is(DENIED)) {
        problems.correct("the user may not read the log", format!("ALTER ROLE {} REPLICATION", catalog.user));
    }
    problems.check_catalog(&scope, &catalog, version);
    problems.finish()?;
    let (mut replication, reading) = (replication?, Session::open(database, &name, false).await?);
    if replication.started != control.started || reading.started != control.started {
        return Err(Failure::restart("the sessions have reached different servers: name the primary in `url`".into()));
    }
    Ok(Box::new(Server {
        timelines: Timelines::load(&mut replication).await?,
        scope,
        version,
        control: Arc::new(Mutex::new(control)),
        reading: Mutex::new(reading),
        replication: Mutex::new(Some(replication)),
        described: Default::default(),
        visibility: Arc::default(),
        confirmed: Arc::default(),
    }))
}

impl Server {
    async fn checked_catalog(&self, tables: &[SourceTable]) -> Result<Catalog, Failure> {
        let catalog = Catalog::load(&mut *self.control.lock().await, self.version, &self.scope, tables).await?;
        let mut problems = Problems::default();
        problems.check_catalog(&self.scope, &catalog, self.version);
        problems.finish().map(|()| catalog)
    }

    /// A reader for the present columns of a table, which may be newer than the last description.
    async fn reader(&self, index: usize) -> Result<Reader, Failure> {
        let catalog = self.checked_catalog(&self.scope.tables[index..=index]).await?;
        let missing = || Failure::restart(format!("{} was dropped or renamed", self.scope.tables[index]));
        Reader::new(&self.scope, index, catalog.tables[0].as_ref().ok_or_else(missing)?, &catalog.types)
    }

    async fn add_writers(&self, control: &mut Session) -> Result<(), Error> {
        let oids = self.described.lock().1.clone();
        self.visibility.add_writers(control, &oids).await
    }
}

impl Source for Server {
    fn begin(&self) -> Call<'_, Cursor> {
        Box::pin(async { Ok(self.timelines.cursor(slot::create(&mut *self.reading.lock().await, &self.scope).await?)) })
    }

    fn follow<'a>(&'a self, from: &'a Cursor, applied: &'a Cursor) -> Call<'a, Box<dyn Log>> {
        Box::pin(async move {
            let mut replication = self.replication.lock().await.take().expect("the runner follows a source once");
            let (mut control, context) = (self.control.lock().await, self.scope.context.clone());
            let end = control.query("SELECT pg_current_wal_insert_lsn() - '0/0'", &[]).await?;
            if !self.timelines.includes(applied, end) {
                let cause = "the server lacks transactions that the link has applied, because it is another server, or \
                             was restored or promoted";
                return Err(gap(&context, cause));
            }
            let from = last_point(from);
            slot::acquire(&mut control, &mut replication, &self.scope, from.0).await?;
            self.add_writers(&mut control).await?;
            let decoder = Decoder::new(self.scope.clone(), self.timelines.clone(), self.visibility.clone(), from);
            let stream = Stream::start(context, replication, self.control.clone(), decoder, self.confirmed.clone());
            Ok(Box::new(stream) as Box<dyn Log>)
        })
    }

    /// The server sends only its durable log, but readers see asynchronous commits earlier. The commit of a marker makes
    /// them durable. An idle server needs no marker, so the link writes nothing there.
    fn end(&self) -> Call<'_, Cursor> {
        Box::pin(async {
            let mut control = self.control.lock().await;
            let position = match self.visibility.refresh(&mut control).await?.durable_end {
                Some(position) => position,
                None => control.query("SELECT pg_logical_emit_message(true, 'trivet', '') - '0/0'", &[]).await?,
            };
            Ok(self.timelines.cursor(position))
        })
    }

    fn confirm(&self, stored: &Cursor) {
        // Inside a transaction, this is the start of its commit, so the server would send it again.
        self.confirmed.fetch_max(last_point(stored).0, Ordering::Relaxed);
    }

    fn tables(&self) -> Option<&dyn Tables> {
        Some(self)
    }
}

impl Tables for Server {
    fn describe(&self) -> Call<'_, Vec<Option<Schema>>> {
        Box::pin(async {
            let Catalog { tables, types, .. } = self.checked_catalog(&self.scope.tables).await?;
            for (index, table) in tables.iter().enumerate() {
                table.as_ref().map(|table| Reader::new(&self.scope, index, table, &types)).transpose()?;
            }
            let schemas = Vec::from_iter(tables.iter().map(|table| Some(table.as_ref()?.schema(&self.scope, &types))));
            let oids = tables.iter().flatten().flat_map(|table| &table.parts).map(|part| part.oid).collect();
            let mut control = self.control.lock().await;
            let (known, _) = std::mem::replace(&mut *self.described.lock(), (schemas.clone(), oids));
            if known != schemas {
                // An open transaction may have written to a table before the publication had it.
                self.add_writers(&mut control).await?;
            }
            Ok(schemas)
        })
    }

    fn wait_until_visible<'a>(&'a self, applied: &'a Cursor) -> Call<'a, ()> {
        let wait = async move {
            let mut control = self.control.lock().await;
            if self.visibility.take_overflow() {
                self.add_writers(&mut control).await?;
            }
            self.visibility.refresh(&mut control).await?;
            drop(control);
            while !self.visibility.is_visible(last_point(applied)) {
                sleep(INVISIBLE_PAUSE).await;
                self.visibility.refresh(&mut *self.control.lock().await).await?;
            }
            Ok(())
        };
        let why = "the sweep waits for a transaction that has written to a linked table: end it, or check the \
                   synchronous standbys";
        Box::pin(async move { Ok(explained(&self.scope.context, why, INVISIBLE_MAX, wait).await?) })
    }

    fn read<'a>(&'a self, table: usize, after: Option<&'a str>) -> Call<'a, Chunk> {
        Box::pin(async move { Ok(self.reader(table).await?.read(&mut *self.reading.lock().await, after).await?) })
    }

    fn look_up<'a>(&'a self, table: usize, keys: &'a [Vec<String>]) -> Call<'a, Found> {
        Box::pin(
            async move { Ok(self.reader(table).await?.look_up(&mut *self.reading.lock().await, keys).await?.into()) },
        )
    }
}
