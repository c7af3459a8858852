//! Offers one server to the runner.

use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use trivet_base::runtime::Instant;

use super::catalog::Catalog;
use super::check::check;
use super::copy::Copier;
use super::foreign_keys::ForeignKeys;
use super::server::Server;
use super::unlogged::UnloggedWatch;
use super::{binlog, warnings};
use crate::connections::Database;
use crate::context::Failure;
use crate::source::{Call, Chunk, Cursor, Exclusions, Found, Log, Schema, Scope, Source, Tables};

/// How often a running link renews its warnings.
const WARNINGS_EVERY: Duration = Duration::from_secs(10);

struct MysqlSource {
    server: Arc<Server>,
    catalog: Arc<Catalog>,
    copier: Copier,
    watch: Arc<UnloggedWatch>,
    /// The tables whose columns an earlier start has seen.
    known_tables: Vec<usize>,
    warnings_due: Mutex<Instant>,
}

/// Connects to a server, and checks its settings, the user's rights and the tables.
pub async fn source(database: &Database, scope: Scope) -> Result<Box<dyn Source>, Failure> {
    let known_parts = scope.parts.iter().filter(|part| *part.exclusions.lock() != Exclusions::default());
    let known_tables = known_parts.flat_map(|part| part.tables.clone()).collect();

    let server = Arc::new(Server::open(database).await?);
    let catalog = Arc::new(Catalog::open(&server, scope).await?);
    let mut conn = server.session().await?;
    check(&server, &catalog, &mut conn).await?;
    if catalog.scope.context.is_check() {
        // A running link gets these warnings when it opens the log.
        ForeignKeys::default().refresh(&server, &catalog, &Default::default()).await?;
    }

    let warnings_due = catalog.scope.context.clock.now().into();
    let copier = Copier::new(catalog.clone(), conn).await?;
    Ok(Box::new(MysqlSource { server, catalog, copier, watch: Arc::default(), known_tables, warnings_due }))
}

impl Source for MysqlSource {
    fn begin(&self) -> Call<'_, Cursor> {
        self.known_tables.iter().for_each(|table| self.catalog.note_gap(*table));
        Box::pin(binlog::begin(&self.server, &self.catalog.scope))
    }

    fn follow<'a>(&'a self, from: &'a Cursor, applied: &'a Cursor) -> Call<'a, Box<dyn Log>> {
        Box::pin(binlog::follow(self.server.clone(), self.catalog.clone(), self.watch.clone(), from, applied))
    }

    fn end(&self) -> Call<'_, Cursor> {
        Box::pin(self.watch.end(&self.server, &self.catalog))
    }

    fn tables(&self) -> Option<&dyn Tables> {
        Some(self)
    }
}

impl Tables for MysqlSource {
    fn describe(&self) -> Call<'_, Vec<Option<Schema>>> {
        Box::pin(async {
            self.catalog.refresh().await?;
            let now = self.catalog.scope.context.clock.now();
            if now >= *self.warnings_due.lock() {
                *self.warnings_due.lock() = now + WARNINGS_EVERY;
                warnings::refresh(&self.server, &self.catalog).await?;
            }

            let scope = &self.catalog.scope;
            Ok((0..scope.tables.len()).map(|index| Some(self.catalog.table(index)?.schema(scope, index))).collect())
        })
    }

    fn wait_until_visible<'a>(&'a self, _tables: Range<usize>, applied: &'a Cursor) -> Call<'a, ()> {
        Box::pin(self.server.wait_until_visible(applied))
    }

    fn read<'a>(&'a self, table: usize, after: Option<&'a str>) -> Call<'a, Chunk> {
        Box::pin(self.copier.read(table, after))
    }

    fn look_up<'a>(&'a self, table: usize, keys: &'a [Vec<String>]) -> Call<'a, Found> {
        Box::pin(self.copier.look_up(table, keys))
    }

    fn logs_schema_changes(&self) -> bool {
        self.catalog.filters.lock().are_empty()
    }

    fn has_unlogged_changes(&self, table: usize) -> bool {
        self.catalog.filtered_descendants.lock().contains(&table)
    }

    fn estimate_rows(&self, table: usize) -> Call<'_, u64> {
        Box::pin(self.catalog.estimate_rows(table))
    }

    fn is_gone(&self, table: usize) -> Call<'_, bool> {
        // Without the right to read a table, the catalog has it as unreadable.
        Box::pin(async move {
            self.catalog.invalidate(table);
            self.catalog.refresh().await?;
            Ok(self.catalog.table(table).is_none())
        })
    }
}
