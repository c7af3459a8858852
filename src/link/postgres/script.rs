//! Finds the statements that prepare a server for a link, for a script.

use std::sync::Arc;

use super::catalog::Catalog;
use super::errors::DENIED;
use super::problems::Problems;
use super::session::PostgresSession;
use super::settings::{ServerSettings, VERSION_MIN};
use super::{checks, slot};
use crate::connections::Database;
use crate::context::Failure;
use crate::source::{Correction, Scope};

/// What the settings, the user's rights and the tables lack. It changes nothing.
pub async fn corrections(database: &Database, scope: Scope) -> Result<Vec<Correction>, Failure> {
    let name = slot::session_name(&scope);
    let mut session = PostgresSession::open(database, &name, false).await?;
    let settings = ServerSettings::load(&mut session, &slot::name(&scope)).await?;
    if settings.version < VERSION_MIN || settings.is_standby {
        let text = format!("the server is a standby or too old: name a primary with PostgreSQL {VERSION_MIN} or later");
        return Err(Failure::stop(text));
    }

    let charset = Arc::new(session.load_charset().await?);
    session.use_charset(&charset).await?;
    let catalog = Catalog::load(&mut session, settings.version, &scope, 0..scope.tables.len()).await?;
    session.close().await;

    let mut problems = Problems::for_script();
    settings.check(&mut problems);
    match PostgresSession::open(database, &name, true).await {
        Ok(replication) => replication.close().await,
        Err(error) if error.is(DENIED) => {
            problems.correct("the user may not read the log", format!("ALTER ROLE {} REPLICATION", catalog.user));
        }
        // A server with wrong settings can refuse such a session.
        Err(_) if !problems.is_empty() => {}
        Err(error) => return Err(error.into()),
    }

    checks::check(&scope, &catalog, settings.version, &mut problems);
    Ok(problems.into_corrections())
}
