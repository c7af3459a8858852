//! The connected sources of a link, as the whole link and as one of its parts sees them.

use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;

use bytes::Bytes;
use futures::future::{join_all, try_join_all};
use serde_json::value::RawValue;

use super::suitability::check_key;
use crate::context::{Context, Failure};
use crate::source::{CHUNK_ROWS_MAX, Call, Chunk, Cursor, LinkPart, Schema, Scope, Source, SourceRow, Sources, Tables};

/// For one part, the schema of each table of each server, or `None` if the server lacks it.
pub type Schemas = Vec<Option<Schema>>;

/// The tables that the link cannot copy or follow now, each with the reason.
pub fn obstacles(schemas: &Schemas) -> impl Iterator<Item = (usize, &str)> {
    schemas.iter().enumerate().filter_map(|(table, schema)| Some((table, schema.as_ref()?.obstacle.as_deref()?)))
}

/// The sources, in the order of `from.connections`.
pub struct Servers {
    /// What each source serves.
    pub scopes: Vec<Scope>,
    /// The source of each connection.
    pub sources: Vec<Box<dyn Source>>,
}

impl Servers {
    /// Connects to all sources.
    pub async fn connect(sources: &dyn Sources, scopes: Vec<Scope>) -> Result<Arc<Servers>, Failure> {
        let mut servers = Servers { scopes, sources: Vec::new() };
        let calls = servers.scopes.iter().map(|scope| sources.connect(scope.clone())).collect();
        servers.sources = servers.all(calls).await?;
        Ok(Arc::new(servers))
    }

    /// The whole link, which all scopes share.
    pub fn context(&self) -> &Context {
        &self.scopes[0].context
    }

    /// One part for each table that the link feeds.
    pub fn parts(&self) -> &[LinkPart] {
        &self.scopes[0].parts
    }

    /// Adds the name of a server's connection to the failure of a call.
    pub async fn named<T>(&self, server: usize, call: Call<'_, T>) -> Result<T, Failure> {
        call.await.map_err(|failure| failure.at(&self.scopes[server].connection))
    }

    /// Makes one call for each server at once. The failure is that of the first server that has one.
    pub async fn all<T>(&self, calls: Vec<Call<'_, T>>) -> Result<Vec<T>, Failure> {
        let named: Vec<_> = calls.into_iter().enumerate().map(|(server, call)| self.named(server, call)).collect();
        join_all(named).await.into_iter().collect()
    }

    /// The end of the log of each chosen server. The others get an empty cursor.
    pub async fn ends(&self, is_chosen: impl Fn(usize) -> bool) -> Result<Vec<Cursor>, Failure> {
        let end = |server: usize| match is_chosen(server) {
            true => self.named(server, self.sources[server].end()),
            false => self.named(server, Box::pin(async { Ok(Cursor::default()) })),
        };
        try_join_all((0..self.sources.len()).map(end).collect::<Vec<_>>()).await
    }

    /// Whether the sources are databases.
    pub fn have_tables(&self) -> bool {
        !self.scopes[0].tables.is_empty()
    }

    /// Whether the logs show all changes of schemas.
    pub fn log_schema_changes(&self) -> bool {
        self.sources.iter().filter_map(|source| source.tables()).all(Tables::logs_schema_changes)
    }

    fn tables(&self, server: usize) -> &dyn Tables {
        self.sources[server].tables().expect("only links from databases name tables")
    }

    /// Reads the schemas of each part. A table whose rows the key cannot identify gets an obstacle. A part that
    /// has its first source table gets its columns.
    pub async fn describe(&self) -> Result<Vec<Arc<Schemas>>, Failure> {
        let calls = self.sources.iter().filter_map(|source| Some(source.tables()?.describe())).collect();
        let by_server = self.all(calls).await?;

        let mut by_part = vec![Schemas::new(); self.parts().len()];
        for (scope, schemas) in self.scopes.iter().zip(by_server) {
            assert_eq!(schemas.len(), scope.tables.len(), "a source describes each table of its scope");
            for (table, mut schema) in schemas.into_iter().enumerate() {
                if let Some(schema) = schema.as_mut().filter(|schema| schema.obstacle.is_none()) {
                    schema.obstacle = check_key(scope, table, schema).err().map(|it| it.at(&scope.connection).text);
                    if !scope.part(table).included.is_empty() {
                        schema.columns = schema.layout.names().cloned().collect();
                    }
                }
                by_part[scope.part_of(table)].push(schema);
            }
        }

        for (part, schemas) in self.parts().iter().zip(&by_part).filter(|(part, _)| part.included.is_empty()) {
            part.choice.lock().fix(schemas.iter().flatten().flat_map(|schema| &schema.columns));
        }
        Ok(by_part.into_iter().map(Arc::new).collect())
    }
}

/// The source tables of one part. A table has the number `server * names + name`.
#[derive(Clone)]
pub struct PartSources {
    /// The sources of the link.
    pub servers: Arc<Servers>,
    /// The index of the part.
    pub index: usize,
    /// The number of names in the part's `from.tables`.
    pub names: usize,
}

/// The result of a look-up.
#[derive(Default)]
pub struct LookedUp {
    /// The rows, by their keys in Trivet.
    pub rows: HashMap<Bytes, SourceRow>,
    /// The indexes of the documents whose primary keys the source cannot look up.
    pub unknown: Vec<usize>,
}

impl PartSources {
    /// The tables of the part with this index.
    pub fn new(servers: &Arc<Servers>, index: usize) -> PartSources {
        PartSources { servers: servers.clone(), index, names: servers.parts()[index].tables.len() }
    }

    /// The definition of this part, and its range in the tables of the scope.
    pub fn part(&self) -> &LinkPart {
        &self.servers.parts()[self.index]
    }

    /// The number of tables.
    pub fn count(&self) -> usize {
        self.names * self.servers.sources.len()
    }

    /// The index in `from.connections` of the server that has a table.
    pub fn server_of(&self, table: usize) -> usize {
        table / self.names
    }

    /// The server of a table, and its index in the scope.
    fn locate(&self, table: usize) -> (usize, usize) {
        (self.server_of(table), self.part().tables.start + table % self.names)
    }

    /// The value of `_from` for each table.
    pub fn origins(&self) -> Vec<String> {
        let of_server = |scope: &Scope| self.part().tables.clone().map(|name| scope.origin(name)).collect::<Vec<_>>();
        self.servers.scopes.iter().flat_map(of_server).collect()
    }

    /// Waits until new reads of this part's tables on a server see this part of its log.
    pub async fn wait_until_visible(&self, server: usize, applied: &Cursor) -> Result<(), Failure> {
        let wait = self.servers.tables(server).wait_until_visible(self.part().tables.clone(), applied);
        self.servers.named(server, wait).await?;
        self.servers.context().error.clear();
        Ok(())
    }

    /// Reads the next chunk of a table from its server, as [`Tables::read`] does.
    pub async fn read(&self, table: usize, after: Option<&str>) -> Result<Chunk, Failure> {
        let (server, name) = self.locate(table);
        self.servers.named(server, self.servers.tables(server).read(name, after)).await
    }

    /// About how many rows a table has. Zero if its server does not know.
    pub async fn estimate_rows(&self, table: usize) -> Result<u64, Failure> {
        let (server, name) = self.locate(table);
        self.servers.named(server, self.servers.tables(server).estimate_rows(name)).await
    }

    /// Whether a table certainly does not exist, and is not merely hidden from the user.
    pub async fn is_gone(&self, table: usize) -> Result<bool, Failure> {
        let (server, name) = self.locate(table);
        self.servers.named(server, self.servers.tables(server).is_gone(name)).await
    }

    /// Reads the rows of a table that have the primary keys of these documents.
    ///
    /// A document that lacks a column of the primary key is from before a change of that key, so it matches no row.
    pub async fn look_up(&self, table: usize, schema: &Schema, documents: Vec<&Bytes>) -> Result<LookedUp, Failure> {
        let (server, name) = self.locate(table);
        let with_key = |(index, document): (usize, &Bytes)| Some((index, fields(document, &schema.primary)?));
        let (indexes, keys): (Vec<_>, Vec<_>) = documents.into_iter().enumerate().filter_map(with_key).unzip();

        let mut all = LookedUp::default();
        for (indexes, keys) in indexes.chunks(CHUNK_ROWS_MAX).zip(keys.chunks(CHUNK_ROWS_MAX)) {
            let found = self.servers.named(server, self.servers.tables(server).look_up(name, keys)).await?;
            all.rows.extend(found.rows.into_iter().filter_map(|row| Some((row.key.valid()?.clone(), row))));
            all.unknown.extend(found.unknown.into_iter().map(|index| indexes[index]));
        }
        Ok(all)
    }

    /// The tables whose rows can change at any time without an event.
    pub fn unlogged_tables(&self) -> Vec<usize> {
        let is_unlogged = |&table: &usize| {
            let (server, name) = self.locate(table);
            self.servers.tables(server).has_unlogged_changes(name)
        };
        (0..self.count()).filter(is_unlogged).collect()
    }
}

/// The JSON of some fields of a document. `None` if it lacks one.
pub fn fields(document: &[u8], names: &[String]) -> Option<Vec<String>> {
    let all: BTreeMap<String, &RawValue> = serde_json::from_slice(document).ok()?;
    names.iter().map(|name| Some(all.get(name)?.get().to_owned())).collect()
}
