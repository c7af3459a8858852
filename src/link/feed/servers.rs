//! The connected sources of a link, and the checks of their tables against its definition.

use std::collections::{BTreeMap, HashMap};

use bytes::Bytes;
use futures::future::{join_all, try_join_all};
use serde_json::value::RawValue;
use trivet_base::types::Template;

use crate::context::{Context, Failure};
use crate::source::{CHUNK_ROWS_MAX, Call, Cursor, Schema, Scope, Shape, Source, SourceRow, Sources, Tables};

/// The schema of each table of each server, or `None` if the server lacks it.
pub type Schemas = Vec<Option<Schema>>;

/// The sources, in the order of `from.connections`.
pub struct Servers {
    scopes: Vec<Scope>,
    /// The source of each connection.
    pub sources: Vec<Box<dyn Source>>,
    /// The number of names in `from.tables`.
    pub names: usize,
}

impl Servers {
    /// Connects to all sources.
    pub async fn connect(sources: &dyn Sources, context: &Context) -> Result<Servers, Failure> {
        let scopes = Scope::all(context);
        let mut servers = Servers { names: scopes[0].tables.len(), scopes, sources: Vec::new() };
        let calls = servers.scopes.iter().map(|scope| sources.connect(scope.clone())).collect();
        servers.sources = servers.all(calls).await?;
        Ok(servers)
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
        self.names > 0
    }

    /// The tables of a database.
    pub fn tables(&self, server: usize) -> &dyn Tables {
        self.sources[server].tables().expect("only links from databases name tables")
    }

    /// Waits until new reads of a database see this part of its log.
    pub async fn wait_until_visible(&self, server: usize, applied: &Cursor) -> Result<(), Failure> {
        self.named(server, self.tables(server).wait_until_visible(applied)).await?;
        self.scopes[server].context.error.clear();
        Ok(())
    }

    /// Reads the rows of a table that have the primary keys of these documents. Returns them by their keys in Trivet.
    pub async fn look_up(
        &self,
        table: usize,
        schema: &Schema,
        documents: Vec<&Bytes>,
    ) -> Result<HashMap<Bytes, SourceRow>, Failure> {
        let keys: Vec<_> = documents.into_iter().filter_map(|document| fields(document, &schema.primary)).collect();
        let (server, mut rows) = (table / self.names, HashMap::new());
        for keys in keys.chunks(CHUNK_ROWS_MAX) {
            let found = self.named(server, self.tables(server).look_up(table % self.names, keys)).await?;
            rows.extend(found.into_iter().filter_map(|row| Some((row.key.valid()?.clone(), row))));
        }
        Ok(rows)
    }

    /// The value of `_from` for each table.
    pub fn origins(&self) -> Vec<String> {
        self.scopes.iter().flat_map(|scope| (0..self.names).map(|name| scope.origin(name))).collect()
    }

    /// Reads the schemas. Stops the link if its key cannot identify the rows of a table.
    pub async fn describe(&self) -> Result<Schemas, Failure> {
        let calls = self.sources.iter().filter_map(|source| Some(source.tables()?.describe())).collect();
        let schemas = self.all(calls).await?.concat();
        assert_eq!(schemas.len(), self.names * self.scopes.len(), "a source describes each table of its scope");
        for (table, schema) in schemas.iter().enumerate() {
            let (scope, Some(schema)) = (&self.scopes[table / self.names], schema) else { continue };
            check_key(scope, table % self.names, schema).map_err(|failure| failure.at(&scope.connection))?;
        }
        Ok(schemas)
    }

    /// Refuses names in the definition of a new link that match nothing, because they are probably misspelled.
    pub fn check_new(&self, schemas: &Schemas) -> Result<(), Failure> {
        if !self.have_tables() {
            return Ok(());
        }
        let Scope { context, tables, .. } = &self.scopes[0];
        let advice = "correct `from.tables`, which takes groups such as {0..63} but no wildcards, or grant the user the right to read";
        if let Some(name) =
            (0..self.names).find(|name| schemas[*name..].iter().step_by(self.names).all(Option::is_none))
        {
            return Err(Failure::stop(format!("no connection has the table {}: {advice} it", tables[name])));
        }
        if let Some(server) = schemas.chunks(self.names).position(|own| own.iter().all(Option::is_none)) {
            let text = format!("the server has none of the tables: {advice} them");
            return Err(Failure::stop(text).at(&self.scopes[server].connection));
        }
        let columns = || schemas.iter().flatten().flat_map(|schema| &schema.columns);
        let is_unknown = |name: &&String| !columns().any(|column| column.to_lowercase() == name.to_lowercase());
        match context.link.to.exclude.iter().find(is_unknown) {
            Some(name) => Err(Failure::stop(format!("no table has the column '{name}': correct `to.exclude`"))),
            None => Ok(()),
        }
    }
}

/// The JSON of some fields of a document. `None` if it lacks one, as after a change of the primary key.
fn fields(document: &[u8], names: &[String]) -> Option<Vec<String>> {
    let all: BTreeMap<String, &RawValue> = serde_json::from_slice(document).ok()?;
    names.iter().map(|name| Some(all.get(name)?.get().to_owned())).collect()
}

fn check_key(scope: &Scope, name: usize, schema: &Schema) -> Result<(), Failure> {
    let table = &scope.tables[name];
    Shape::new(scope, name, schema.columns.clone())?;
    if schema.primary.is_empty() {
        return Err(Failure::stop(format!("{table} has no primary key: add one")));
    }
    let template = Template::parse(scope.context.link.to.key.as_deref().unwrap_or_default()).map_err(Failure::stop)?;
    if schema.primary.iter().all(|column| template.fields().any(|field| field == column)) {
        return Ok(());
    }
    Err(Failure::stop(format!(
        "`to.key` must contain the primary key of {table}: create the link with a key such as \"{{{}}}\"",
        schema.primary.join("}/{")
    )))
}
