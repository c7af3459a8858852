//! Offers one server to the runner.

use std::sync::Arc;

use super::binlog;
use super::catalog::Catalog;
use super::check::check;
use super::copy::Copier;
use super::server::Server;
use crate::connections::Database;
use crate::context::Failure;
use crate::source::{Call, Chunk, Cursor, Found, Log, Schema, Scope, Source, Tables};

struct Mysql {
    server: Arc<Server>,
    catalog: Arc<Catalog>,
    copier: Copier,
}

/// Connects to a server, and checks its settings, the user's rights and the tables.
pub async fn source(database: &Database, scope: Scope) -> Result<Box<dyn Source>, Failure> {
    let server = Arc::new(Server::open(database).await?);
    let catalog = Arc::new(Catalog::open(&server, scope).await?);
    let mut conn = server.session().await?;
    check(&server, &catalog, &mut conn).await?;
    Ok(Box::new(Mysql { server, copier: Copier::new(catalog.clone(), conn), catalog }))
}

impl Source for Mysql {
    fn begin(&self) -> Call<'_, Cursor> {
        Box::pin(self.server.begin())
    }

    fn follow<'a>(&'a self, from: &'a Cursor, applied: &'a Cursor) -> Call<'a, Box<dyn Log>> {
        Box::pin(binlog::follow(self.server.clone(), self.catalog.clone(), from, applied))
    }

    fn end(&self) -> Call<'_, Cursor> {
        Box::pin(self.server.end())
    }

    fn tables(&self) -> Option<&dyn Tables> {
        Some(self)
    }
}

impl Tables for Mysql {
    fn describe(&self) -> Call<'_, Vec<Option<Schema>>> {
        Box::pin(async {
            self.catalog.refresh().await?;
            Ok((0..self.catalog.scope.tables.len()).map(|index| Some(self.catalog.table(index)?.schema())).collect())
        })
    }

    fn wait_until_visible<'a>(&'a self, applied: &'a Cursor) -> Call<'a, ()> {
        Box::pin(self.server.wait_until_visible(applied))
    }

    fn read<'a>(&'a self, table: usize, after: Option<&'a str>) -> Call<'a, Chunk> {
        Box::pin(self.copier.read(table, after))
    }

    fn look_up<'a>(&'a self, table: usize, keys: &'a [Vec<String>]) -> Call<'a, Found> {
        Box::pin(async move { self.copier.look_up(table, keys).await.map(Found::from) })
    }
}
