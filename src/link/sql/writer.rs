//! The sink that writes to a SQL table. It has one connection, and restarts the link after any failure of it: the stored
//! position then tells whether the last commit took effect.

use std::time::Duration;

use bytes::Bytes;
use futures::future::BoxFuture;
use trivet_base::runtime::Instant;
use trivet_base::types::{Difference, Row, SourceTable};

use super::fence::{self, Fence};
use super::mapping::TableMapping;
use super::schema;
use super::session::{Cells, Dialect, SqlSession};
use super::statements::TargetTable;
use crate::connections::Database;
use crate::context::{Context, Failure};
use crate::position::Position;
use crate::record::Record;
use crate::sink::{Refused, Sent, Sink, TableSink, TargetKey};

/// How often the sink checks whether the table was altered. It also does so before it trusts a refusal.
const DESCRIBE_EVERY: Duration = Duration::from_secs(10);
/// The rights on the table. `trivet_links` needs all but the last.
const RIGHTS: [&str; 4] = ["SELECT", "INSERT", "UPDATE", "DELETE"];

/// Creates the sink of a link. Opens no connection.
pub fn sink(dialect: Dialect, database: &Database, context: Context) -> Result<Box<dyn Sink>, Failure> {
    let table = SourceTable::parse(&context.link.to.table).map_err(|error| Failure::stop(error.message))?;
    Ok(Box::new(SqlSink { dialect, database: database.clone(), table, context, will_sweep: false, open: None }))
}

/// Checks the tables and the rights of a link. Changes nothing.
pub async fn check(dialect: Dialect, database: &Database, context: Context) -> Result<(), Failure> {
    let table = SourceTable::parse(&context.link.to.table).map_err(|error| Failure::stop(error.message))?;
    let mut target = connect(dialect, database, &table, &context).await?;

    let note = |trigger: &String| {
        format!(
            "the trigger '{trigger}' of {table} can change rows, which makes them dead letters: name the columns that it \
             sets in `to.exclude`"
        )
    };
    context.notes.set("triggers", target.schema.triggers.iter().map(note).collect());
    Fence::check(&mut target, &context.name).await
}

/// Stops the link with all problems of its tables.
async fn connect(
    dialect: Dialect,
    database: &Database,
    table: &SourceTable,
    context: &Context,
) -> Result<TargetTable, Failure> {
    let mut session = SqlSession::open(dialect, database).await?;
    let user = &database.user;
    let schema = schema::describe(&mut session, table).await?;
    let mapping = TableMapping::new(&context.link, table, &schema);

    let mut problems = schema.problems.clone();
    problems.extend(mapping.as_ref().err().into_iter().flatten().cloned());
    problems.extend(schema::foreign_keys(&mut session, table).await?);
    if let Some(column) = schema.columns.iter().find(|column| schema.key.contains(&column.name) && !column.is_generated)
    {
        match schema::rights(&mut session, table, &column.name, &RIGHTS, user).await {
            // The database may refuse the statements because of a known problem.
            Err(_) if !problems.is_empty() => {}
            missing => problems.extend(missing?),
        }
    }

    let links = fence::table_for(table);
    let rights = &RIGHTS[..3];
    let found = schema::describe(&mut session, &links).await?;
    if found.key == fence::COLUMNS[..1] && found.columns.iter().map(|column| &column.name).eq(fence::COLUMNS) {
        problems.extend(found.storage_problem);
        problems.extend(schema::rights(&mut session, &links, fence::COLUMNS[0], rights, user).await?);
    } else {
        problems.push(format!(
            "the link keeps its position in {links}, but the user sees no such table with the right columns; run:\n\
             CREATE TABLE {name} {};\nGRANT {} ON {name} TO {};",
            fence::DEFINITION,
            rights.join(", "),
            dialect.quoted(user),
            name = dialect.table(&links),
        ));
    }

    problems.extend(schema.storage_problem.clone());
    let packet_bytes_max = session.packet_bytes_max().await?;
    match mapping {
        Ok(mapping) if problems.is_empty() => {
            Ok(TargetTable { session, schema, mapping, packet_bytes_max, has_refused: false, is_repeating: false })
        }
        _ => Err(Failure::stop(problems.join("\n"))),
    }
}

struct SqlSink {
    dialect: Dialect,
    database: Database,
    table: SourceTable,
    context: Context,
    will_sweep: bool,
    open: Option<OpenTarget>,
}

struct OpenTarget {
    target: TargetTable,
    fence: Fence,
    described_at: Instant,
}

impl OpenTarget {
    /// Restarts the link, and so prepares new statements, if the table was altered. Asks the database only after a
    /// refusal, or when that is due.
    async fn confirm_schema(&mut self, now: Instant) -> Result<(), Failure> {
        let TargetTable { session, schema, mapping, has_refused, .. } = &mut self.target;
        if !*has_refused && now < self.described_at + DESCRIBE_EVERY {
            return Ok(());
        }

        let table = &mapping.table;
        if schema::describe(session, table).await? != *schema {
            return Err(Failure::restart(format!("{table} was altered, so the link reads its columns again")));
        }
        *has_refused = false;
        self.described_at = now;
        Ok(())
    }
}

/// Names the connection in the failure of a call.
fn at<'a, T>(
    connection: String,
    call: impl Future<Output = Result<T, Failure>> + Send + 'a,
) -> BoxFuture<'a, Result<T, Failure>> {
    Box::pin(async move { call.await.map_err(|failure| failure.at(&connection)) })
}

impl SqlSink {
    fn connection(&self) -> String {
        self.context.link.to.connection.clone()
    }

    fn open(&mut self) -> &mut OpenTarget {
        self.open.as_mut().expect("the runner resumes a sink before it uses it")
    }
}

impl Sink for SqlSink {
    fn resume(&mut self, saved: Position) -> BoxFuture<'_, Result<Position, Failure>> {
        at(self.connection(), async move {
            let mut target = connect(self.dialect, &self.database, &self.table, &self.context).await?;
            let (fence, position) = Fence::claim(&mut target, &self.context, saved, self.will_sweep).await?;
            self.open = Some(OpenTarget { target, fence, described_at: self.context.clock.now() });
            Ok(position)
        })
    }

    fn send<'a>(&'a mut self, records: &'a [Record], after: &'a Position) -> BoxFuture<'a, Result<Sent, Failure>> {
        at(self.connection(), async move {
            let now = self.context.clock.now();
            let open = self.open();
            if records.is_empty() {
                open.fence.confirm(&mut open.target.session).await?;
                return Ok(Sent::Delivered(Vec::new()));
            }

            open.fence.begin(&mut open.target.session).await?;
            let refused = open.target.apply(records).await?;
            open.confirm_schema(now).await?;
            open.fence.advance(&mut open.target.session, after).await?;
            Ok(Sent::Uncommitted(refused))
        })
    }

    fn as_table(&mut self) -> Option<&mut dyn TableSink> {
        Some(self)
    }
}

impl TableSink for SqlSink {
    fn expect_sweep(&mut self) {
        self.will_sweep = true;
    }

    fn commit(&mut self) -> BoxFuture<'_, Result<(), Failure>> {
        at(self.connection(), async move { Ok(self.open().target.session.run("COMMIT").await?) })
    }

    fn repeat<'a>(&'a mut self, records: &'a [Record]) -> BoxFuture<'a, Result<Vec<Refused>, Failure>> {
        at(self.connection(), async move {
            let now = self.context.clock.now();
            let open = self.open();
            open.fence.begin(&mut open.target.session).await?;

            open.target.is_repeating = true;
            let refused = open.target.apply(records).await?;
            open.target.is_repeating = false;

            open.confirm_schema(now).await?;
            open.target.session.run("COMMIT").await?;
            Ok(refused)
        })
    }

    fn twin(&mut self, key: &[u8]) -> Option<Bytes> {
        self.open().target.mapping.twin(key)
    }

    fn compare<'a>(&'a mut self, rows: &'a [Row]) -> BoxFuture<'a, Result<Vec<(Bytes, Difference)>, Failure>> {
        at(self.connection(), async move {
            let now = self.context.clock.now();
            let open = self.open();
            open.fence.begin(&mut open.target.session).await?;
            let differences = open.target.compare(rows).await?;
            open.confirm_schema(now).await?;
            open.target.session.run("ROLLBACK").await?;
            Ok(differences)
        })
    }

    fn keys<'a>(&'a mut self, after: Option<&'a TargetKey>) -> BoxFuture<'a, Result<Vec<TargetKey>, Failure>> {
        at(self.connection(), async move {
            let target = &mut self.open().target;
            let after = after.map(|after| target.mapping.stored_key(&after.columns)).unwrap_or_default();
            let rows = target.keys(&after).await?;
            let listed = |cells: Cells| {
                let columns: Vec<Vec<u8>> = cells.into_iter().map(Option::unwrap_or_default).collect();
                TargetKey { key: target.mapping.key(&target.mapping.stored_key(&columns)), columns }
            };
            Ok(rows.into_iter().map(listed).collect())
        })
    }

    fn remove<'a>(&'a mut self, keys: &'a [TargetKey]) -> BoxFuture<'a, Result<Vec<Refused>, Failure>> {
        at(self.connection(), async move {
            let now = self.context.clock.now();
            let open = self.open();
            let keys: Vec<_> = keys.iter().map(|key| open.target.mapping.stored_key(&key.columns)).collect();

            open.fence.begin(&mut open.target.session).await?;
            let refused = open.target.remove(keys).await?;
            open.confirm_schema(now).await?;
            open.target.session.run("COMMIT").await?;
            Ok(refused)
        })
    }
}
