//! Derives a file for `trivet apply` from the tables of a schema: one link, with the keys that the database has.
//!
//! | file | job |
//! |---|---|
//! | `selection` | what the user wants to see |
//! | `choice` | chooses the tables and their columns |
//! | `spelling` | suggests a name for a misspelt one |
//! | `fetches` | finds the fetches that do not fit a primary key |
//! | `file` | writes the file |

mod choice;
mod fetches;
mod file;
mod selection;
mod spelling;
#[cfg(test)]
mod tests;

use trivet_base::types::{Error, Result};

pub use self::file::DerivedFile;
pub use self::selection::Selection;
use crate::connections::{ConnectionTarget, Connections};
use crate::context::Failure;
use crate::{mysql, postgres};

/// Reads the selected tables of a schema, and returns the file that links them. It changes nothing in the database.
///
/// Errors: `INVALID_REQUEST`, with what to correct.
pub async fn derive_file(
    connections: &Connections,
    connection: &str,
    schema: &str,
    selection: &Selection,
) -> Result<DerivedFile> {
    let names = selection.names();
    let listing = match connections.target(connection)? {
        Some(ConnectionTarget::Mysql(database)) => mysql::list_tables(database, schema, &names).await,
        Some(ConnectionTarget::Postgres(database)) => postgres::list_tables(database, schema, &names).await,
        _ => Err(Failure::stop("it has no schemas: name a connection to MySQL, MariaDB or PostgreSQL".into())),
    };

    let place = file::Place { connection, schema, allowed_tables: connections.allowed_tables(connection) };
    let file = listing.and_then(|listing| file::write(&place, &listing, selection).map_err(Failure::stop));
    file.map_err(|failure| Error::invalid(failure.at(connection).text))
}
