//! Chooses the source or the sink for each kind of connection.

use std::collections::BTreeMap;

use trivet_base::types::{Error, Link, RetainedLog};

use crate::connections::{Connection, ConnectionTarget, Connections};
use crate::context::{Context, Failure};
#[cfg(feature = "kafka")]
use crate::kafka;
use crate::sink::{FileSink, Folder, Sink, WebhookReceiver, WebhookSink, try_folder};
use crate::source::{Call, Scope, Source, Sources};
use crate::sql::{self, Dialect};
use crate::{feed, mysql, postgres};

/// The systems that one link may reach, by the names of their connections.
#[derive(Clone, PartialEq)]
pub struct Systems(BTreeMap<String, Connection>);

impl Systems {
    /// The systems of the link `name`.
    ///
    /// Errors: `INVALID_REQUEST` if the connections do not permit the link.
    pub fn for_link(connections: &Connections, name: &str, link: &Link) -> trivet_base::types::Result<Systems> {
        // The check keeps files below the connection's directory, whatever the catalog says.
        link.check(name)?;
        connections.for_link(link).map(Systems)
    }

    /// Creates the sink of the link. Opens no file and sends no request.
    pub fn sink(&self, context: Context) -> Result<Box<dyn Sink>, Failure> {
        let path = context.link.path(&context.name);
        Ok(match &self.0[&context.link.to.connection].target {
            ConnectionTarget::Webhook(webhook) => Box::new(WebhookSink::new(webhook, context)),
            ConnectionTarget::Files(directory) => {
                Box::new(FileSink::new(Folder::in_directory(directory, path), context))
            }
            ConnectionTarget::S3(s3) => Box::new(FileSink::new(Folder::in_bucket(s3, path), context)),
            ConnectionTarget::Mysql(database) => sql::sink(Dialect::Mysql, database, context)?,
            ConnectionTarget::Postgres(database) => sql::sink(Dialect::Postgres, database, context)?,
            #[cfg(feature = "kafka")]
            ConnectionTarget::Kafka(brokers) => kafka::sink(brokers, context)?,
        })
    }

    async fn check_sink(&self, context: &Context) -> Result<(), Failure> {
        let Context { name, link, clock, .. } = context;
        let folder = async |folder| try_folder(folder, name, link).await.map_err(Failure::stop);
        match &self.0[&link.to.connection].target {
            ConnectionTarget::Webhook(hook) => {
                WebhookReceiver::new(hook, name, clock.clone()).check().await.map_err(Failure::stop)
            }
            ConnectionTarget::Files(directory) => folder(Folder::in_directory(directory, link.path(name))).await,
            ConnectionTarget::S3(s3) => folder(Folder::in_bucket(s3, link.path(name))).await,
            ConnectionTarget::Mysql(database) => sql::check(Dialect::Mysql, database, context.clone()).await,
            ConnectionTarget::Postgres(database) => sql::check(Dialect::Postgres, database, context.clone()).await,
            #[cfg(feature = "kafka")]
            ConnectionTarget::Kafka(brokers) => kafka::check(brokers, context.clone()).await,
        }
    }
}

impl Sources for Systems {
    fn connect(&self, scope: Scope) -> Call<'_, Box<dyn Source>> {
        match &self.0[&scope.connection].target {
            ConnectionTarget::Mysql(database) => Box::pin(mysql::source(database, scope)),
            ConnectionTarget::Postgres(database) => {
                Box::pin(postgres::source(database, Scope { appends_columns: true, ..scope }))
            }
            #[cfg(feature = "kafka")]
            ConnectionTarget::Kafka(brokers) => Box::pin(kafka::source(brokers, scope)),
            ConnectionTarget::Webhook(_) | ConnectionTarget::Files(_) | ConnectionTarget::S3(_) => {
                unreachable!("no runner permits such a source")
            }
        }
    }

    fn retained(&self, scope: Scope) -> Call<'_, Option<RetainedLog>> {
        match &self.0[&scope.connection].target {
            ConnectionTarget::Postgres(database) => Box::pin(postgres::retained(database, scope)),
            _ => Box::pin(async { Ok(None) }),
        }
    }

    fn remove(&self, scope: Scope) -> Call<'_, ()> {
        match &self.0[&scope.connection].target {
            ConnectionTarget::Postgres(database) => Box::pin(postgres::remove(database, scope)),
            _ => Box::pin(async { Ok(()) }),
        }
    }
}

/// Tries the other systems of the link `name` once. Sends no row, and leaves nothing behind. Returns warnings.
///
/// Errors: `INVALID_REQUEST`, with what to correct.
pub async fn check(connections: &Connections, name: &str, link: &Link) -> trivet_base::types::Result<Vec<String>> {
    let systems = Systems::for_link(connections, name, link)?;
    let context = Context::for_check(name, link.clone());
    let tried = match link.is_source() {
        true => feed::check(&systems, &context).await,
        false => systems.check_sink(&context).await.map_err(|failure| failure.at(&link.to.connection)),
    };
    tried.map(|()| context.notes.all()).map_err(|failure| Error::invalid(failure.text))
}
