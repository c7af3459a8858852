//! Keeps the present definitions of the linked tables.
//!
//! One query gives a checksum of each table's columns. The catalog reads a definition only if that has changed, or if a
//! statement in the log has named the table. That read waits for DDL, so a swap by `RENAME TABLE` shows no missing table.

use std::collections::{BTreeSet, HashMap};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};

use mysql_async::Conn;
use mysql_async::prelude::Queryable;
use parking_lot::Mutex;
use trivet_base::types::SourceTable;

use super::charset::Charsets;
use super::connect::{code, failure, is_denied, quoted, within};
use super::filters::Filters;
use super::gtid::Flavor;
use super::server::Server;
use super::session::{LOCKED, LockWait, QUERY_TIMEOUT, answer, repeated, row, rows, set_lock_wait, texts};
use super::table::{MysqlTable, is_missing, quoted_table};
use crate::context::Failure;
use crate::source::Scope;

/// Finds linked tables by their names.
#[derive(Clone)]
pub struct TableNameIndex {
    ignores_case: bool,
    indexes: HashMap<(String, String), Vec<usize>>,
}

impl TableNameIndex {
    /// An index of these tables.
    pub fn new(tables: &[SourceTable], ignores_case: bool) -> TableNameIndex {
        let mut names = TableNameIndex { ignores_case, indexes: HashMap::new() };
        for (index, table) in tables.iter().enumerate() {
            names.indexes.entry((names.folded(&table.schema), names.folded(&table.name))).or_default().push(index);
        }
        names
    }

    /// A name in the form in which it is compared.
    pub fn folded(&self, name: &str) -> String {
        if self.ignores_case { name.to_lowercase() } else { name.to_owned() }
    }

    /// A condition for `information_schema` that all these tables pass, with its parameters.
    pub fn condition(&self) -> (String, Vec<String>) {
        let (schemas, names): (BTreeSet<_>, BTreeSet<_>) = self.indexes.keys().cloned().unzip();
        let condition = format!(
            "TABLE_SCHEMA IN ({}) AND TABLE_NAME IN ({})",
            repeated("?", schemas.len(), ","),
            repeated("?", names.len(), ",")
        );
        (condition, schemas.into_iter().chain(names).collect())
    }

    /// The tables with this name.
    pub fn find(&self, schema: &str, name: &str) -> &[usize] {
        self.indexes.get(&(self.folded(schema), self.folded(name))).map_or(&[], Vec::as_slice)
    }
}

/// The answer to `SHOW CREATE TABLE`.
pub enum CreateStatement {
    /// The statement. It is empty if the table is missing.
    Text(String),
    /// The user may not read the table.
    Denied,
    /// Another session locks its definition, as while it loads a dump.
    Locked,
}

/// The linked tables of one server.
pub struct Catalog {
    /// The link, and the tables that it reads on this server.
    pub scope: Scope,
    /// Compares names as the server does.
    pub names: TableNameIndex,
    /// The quoted account of the user.
    pub account: String,
    /// The character sets of the server.
    pub charsets: Charsets,
    /// The filters of its log. The check reads them.
    pub filters: Mutex<Filters>,
    /// The tables that a cascade from a filtered database can reach.
    pub filtered_descendants: Mutex<BTreeSet<usize>>,
    flavor: Flavor,
    conn: tokio::sync::Mutex<Conn>,
    /// For each table, the checksum at its last read. `None` requests another read.
    checksums: Mutex<Vec<Option<String>>>,
    tables: Mutex<Vec<Option<Arc<MysqlTable>>>>,
    /// Whether no earlier start has saved the columns of a table.
    is_new_link: bool,
    /// Whether it has read each definition once.
    is_loaded: AtomicBool,
    /// The tables whose definitions were locked at their last read.
    locked: Mutex<BTreeSet<SourceTable>>,
}

impl Catalog {
    /// Connects, and reads no definition yet.
    pub async fn open(server: &Server, scope: Scope) -> Result<Catalog, Failure> {
        let mut conn = server.session().await?;
        let [account, lower_case] = row(&mut conn, "SELECT CURRENT_USER(), @@lower_case_table_names").await?;
        let (user, host) = account.rsplit_once('@').unwrap_or((&account, "%"));

        let shares_collations = server.flavor == Flavor::Mariadb && server.version >= (10, 10);
        let table = if shares_collations { "COLLATION_CHARACTER_SET_APPLICABILITY" } else { "COLLATIONS" };
        let collations =
            rows(&mut conn, &format!("SELECT ID, CHARACTER_SET_NAME FROM information_schema.{table}")).await?;
        let charset_names = collations.into_iter().filter_map(|[id, name]| Some((id.parse().ok()?, name))).collect();

        Ok(Catalog {
            charsets: Charsets { version: server.release.clone(), names: charset_names },
            names: TableNameIndex::new(&scope.tables, lower_case != "0"),
            account: format!("{}@{}", quoted(user), quoted(host)),
            filters: Mutex::default(),
            filtered_descendants: Mutex::default(),
            flavor: server.flavor,
            conn: conn.into(),
            checksums: vec![None; scope.tables.len()].into(),
            tables: vec![None; scope.tables.len()].into(),
            is_new_link: scope.parts.iter().all(|part| part.columns.lock().layout.is_none()),
            is_loaded: AtomicBool::new(false),
            locked: Mutex::default(),
            scope,
        })
    }

    /// The last known definition of a table.
    pub fn table(&self, index: usize) -> Option<Arc<MysqlTable>> {
        self.tables.lock()[index].clone()
    }

    /// Makes the next refresh read the definition of a table.
    pub fn invalidate(&self, index: usize) {
        self.checksums.lock()[index] = None;
    }

    /// Notes that the link will never read some statements before the known definition of a table.
    pub fn note_gap(&self, index: usize) {
        let Some(table) = self.table(index).filter(|table| !table.columns.is_empty()) else { return };
        let part = self.scope.part(index);
        let mut exclusions = part.exclusions.lock();
        exclusions.note(&part.link, &table.names(), self.scope.appends_columns);
        exclusions.note_gap();
    }

    /// Reads the definitions that may have changed. `link check` fails with all their problems. In a running link, each
    /// table keeps its own.
    pub async fn refresh(&self) -> Result<(), Failure> {
        let mut conn = self.conn.lock().await;
        let mut problems = BTreeSet::new();
        for (index, checksum) in self.read_checksums(&mut conn).await?.into_iter().enumerate() {
            if self.checksums.lock()[index].replace(checksum.clone()) == Some(checksum) {
                continue;
            }

            // A table that is locked or has a problem loses its checksum, so the next refresh reads it again.
            let is_read = self.load(&mut conn, index).await.inspect_err(|_| self.invalidate(index))?;
            let obstacle = self.table(index).and_then(|table| table.obstacle(&self.scope.tables[index]));
            if !is_read || obstacle.is_some() {
                self.invalidate(index);
            }
            problems.extend(obstacle.filter(|_| self.scope.context.is_check()));
        }

        self.is_loaded.store(true, Relaxed);
        if problems.is_empty() { Ok(()) } else { Err(Failure::stop(Vec::from_iter(problems).join("\n"))) }
    }

    /// The result of `SHOW CREATE TABLE` for any table.
    pub async fn create_statement(&self, name: &SourceTable) -> Result<CreateStatement, Failure> {
        let mut conn = self.conn.lock().await;
        set_lock_wait(&mut conn, self.lock_wait(name)).await?;

        let found =
            within(QUERY_TIMEOUT, conn.query_first(format!("SHOW CREATE TABLE {}", quoted_table(name)))).await?;
        let is_locked = self.note_lock(name, found.as_ref().err());
        match found {
            Ok(found) => {
                let [_, statement] = found.as_ref().map(texts).unwrap_or_default();
                Ok(CreateStatement::Text(statement))
            }
            Err(error) if is_missing(&error) => Ok(CreateStatement::Text(String::new())),
            Err(error) if is_denied(&error) => Ok(CreateStatement::Denied),
            Err(_) if is_locked => Ok(CreateStatement::Locked),
            Err(error) => Err(failure(error)),
        }
    }

    /// About how many rows a table has. Zero if the server does not know.
    pub async fn estimate_rows(&self, index: usize) -> Result<u64, Failure> {
        let name = &self.scope.tables[index];
        let query = "SELECT TABLE_ROWS FROM information_schema.TABLES WHERE TABLE_SCHEMA = ? AND TABLE_NAME = ?";
        let found = answer(self.conn.lock().await.exec_first(query, (&name.schema, &name.name))).await?;
        let [count] = found.as_ref().map(texts).unwrap_or_default();
        Ok(count.parse().unwrap_or(0))
    }

    /// Replaces the warnings about one subject of this server.
    pub fn warn(&self, subject: &str, warnings: Vec<String>) {
        let connection = &self.scope.connection;
        let warnings = warnings.iter().map(|text| format!("connection '{connection}': {text}")).collect();
        self.scope.context.notes.set(&format!("connection {connection} {subject}"), warnings);
    }

    /// Reads one definition. Returns false if DDL locks the table. The former definition then stays, because the log
    /// names the columns of its rows.
    async fn load(&self, conn: &mut Conn, index: usize) -> Result<bool, Failure> {
        let name = &self.scope.tables[index];
        set_lock_wait(conn, self.lock_wait(name)).await?;
        let loaded =
            within(QUERY_TIMEOUT, MysqlTable::load(conn, self.flavor, &self.charsets, &self.scope, index)).await?;
        let is_locked = self.note_lock(name, loaded.as_ref().err());

        let table = match loaded {
            Ok(mut table) => {
                table.problems = table.find_problems(name);
                table.problems.extend(self.filters.lock().problem(&self.names, &name.schema));
                Some(table)
            }
            Err(error) if is_missing(&error) => None,
            Err(_) if is_locked && self.is_loaded.load(Relaxed) => return Ok(false),
            Err(_) if is_locked && !self.is_new_link => Some(MysqlTable::unreadable(format!(
                "another session locks {name}: the link continues after that lock"
            ))),
            // Without the right, the server does not reveal whether the table exists, or which columns the log will have.
            Err(error) if is_denied(&error) => {
                let grant = format!("GRANT SELECT ON {}.* TO {};", quoted(&name.schema), self.account);
                let problem =
                    format!("the user may not read all columns of the tables in {}: run\n{grant}", name.schema);
                Some(MysqlTable::unreadable(problem))
            }
            Err(error) => return Err(failure(error)),
        };
        self.tables.lock()[index] = table.map(Arc::new);
        Ok(true)
    }

    /// A new link needs all definitions. Later, a locked table must not hold up the others.
    fn lock_wait(&self, name: &SourceTable) -> LockWait {
        if self.is_new_link && !self.is_loaded.load(Relaxed) {
            LockWait::Long
        } else if self.locked.lock().contains(name) {
            LockWait::None
        } else {
            LockWait::Short
        }
    }

    /// Returns whether the read of a definition has failed because of a lock.
    fn note_lock(&self, name: &SourceTable, error: Option<&mysql_async::Error>) -> bool {
        let is_locked = error.and_then(code) == Some(LOCKED);
        let mut locked = self.locked.lock();
        if is_locked {
            locked.insert(name.clone());
        } else {
            locked.remove(name);
        }
        is_locked
    }

    async fn read_checksums(&self, conn: &mut Conn) -> Result<Vec<String>, Failure> {
        let (condition, parameters) = self.names.condition();
        let query = format!(
            "SELECT CAST(TABLE_SCHEMA AS BINARY), CAST(TABLE_NAME AS BINARY), SUM(CRC32(CONCAT_WS(' ', ORDINAL_POSITION, \
             CAST(COLUMN_NAME AS BINARY), COLUMN_TYPE, COLLATION_NAME, COLUMN_KEY))) FROM information_schema.COLUMNS \
             WHERE {condition} GROUP BY 1, 2"
        );

        let mut checksums = vec![String::new(); self.scope.tables.len()];
        for [schema, name, checksum] in answer(conn.exec(query, parameters)).await?.iter().map(texts) {
            self.names.find(&schema, &name).iter().for_each(|index| checksums[*index].clone_from(&checksum));
        }
        Ok(checksums)
    }
}
