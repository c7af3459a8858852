//! Sinks: they write the records of a link to another system.
//!
//! | file | job |
//! |---|---|
//! | `interface` | what the runner needs from a sink |
//! | `webhook` | lanes, batches, retries and refused rows |
//! | `receiver` | one signed request to a webhook |
//! | `files` | collects records in files, and chains their manifests |
//! | `manifest` | the format of a manifest |
//! | `store` | one request to a directory or a bucket |
//! | `trial` | tests a directory or a bucket for `link check` |
//! | `transport` | the HTTP client, and the pauses between retries |
//! | `cause` | describes errors without addresses and secrets |

mod cause;
mod files;
mod interface;
mod manifest;
mod receiver;
mod store;
#[cfg(test)]
mod tests;
mod transport;
mod trial;
mod webhook;

use trivet_base::runtime::Clock;
use trivet_base::types::{Error, Link};

use self::files::FileSink;
pub use self::interface::*;
use self::receiver::Receiver;
use self::store::Folder;
use self::webhook::WebhookSink;
use crate::connections::{Connection, Connections, Target};

/// Creates the sink of a link. Opens no file and sends no request.
pub fn open(connection: &Connection, context: Context) -> Result<Box<dyn Sink>, Failure> {
    // The runner does not rely on the catalog to keep a path inside the connection's directory.
    context.link.check(&context.name).map_err(|error| Failure::Stop(error.message))?;
    let path = context.link.path(&context.name);
    Ok(match &connection.target {
        Target::Webhook(webhook) => Box::new(WebhookSink::new(webhook, context)),
        Target::Files(directory) => Box::new(FileSink::new(Folder::in_directory(directory, path), context)),
        Target::S3(s3) => Box::new(FileSink::new(Folder::in_bucket(s3, path), context)),
    })
}

/// Tries the target of the link `name` once. Sends no row, and leaves no file behind.
///
/// Errors: `INVALID_REQUEST`, with what to correct.
pub async fn check(connections: &Connections, name: &str, link: &Link) -> trivet_base::types::Result<()> {
    link.check(name)?;
    let tried = match &connections.for_link(link)?.target {
        Target::Webhook(webhook) => Receiver::new(webhook, name, Clock::system()).check().await,
        Target::Files(directory) => trial::run(Folder::in_directory(directory, link.path(name)), name, link).await,
        Target::S3(s3) => trial::run(Folder::in_bucket(s3, link.path(name)), name, link).await,
    };
    tried.map_err(|why| Error::invalid(format!("connection '{}': {why}", link.to.connection)))
}
