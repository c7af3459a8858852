//! The row in `trivet_links` that names the only writer of a table, and its position.
//!
//! Each transaction first locks that row, on the condition that it is as this runner left it. So a former runner writes
//! nothing, and a restored database is noticed. A new runner ends the session of the former one, which may be frozen
//! with its locks. Each session carries a name with its token for that purpose.

use trivet_base::types::SourceTable;

use super::fault::SqlFault;
use super::session::{Dialect, SqlSession};
use super::statements::TargetTable;
use crate::context::{Context, Failure};
use crate::position::Position;

/// The columns of `trivet_links`.
pub const COLUMNS: [&str; 5] = ["target", "link", "link_id", "token", "progress"];
/// The columns of `trivet_links` with their types, for `CREATE TABLE`.
pub const DEFINITION: &str = "(target VARCHAR(200) PRIMARY KEY, link TEXT NOT NULL, link_id TEXT NOT NULL, token TEXT NOT NULL, progress TEXT NOT NULL)";

/// The table `trivet_links` that serves this table.
pub fn table_for(target: &SourceTable) -> SourceTable {
    SourceTable { schema: target.schema.clone(), name: "trivet_links".to_owned() }
}

/// A row of `trivet_links`.
#[derive(Clone)]
pub struct Fence {
    target: SourceTable,
    link: String,
    link_id: String,
    token: String,
    progress: String,
}

impl Fence {
    async fn read(TargetTable { session, mapping, .. }: &mut TargetTable) -> Result<Option<Fence>, SqlFault> {
        let dialect = session.dialect();
        let target = mapping.table.clone();
        let table = dialect.table(&table_for(&target));
        let name = dialect.placeholders()();
        let query = format!("SELECT link, link_id, token, progress FROM {table} WHERE target = {name}");
        let row = session.texts(&query, &[&target.name]).await?.pop();
        Ok(row.map(|[link, link_id, token, progress]| Fence { target, link, link_id, token, progress }))
    }

    /// Fails if a link with this name could not begin. A definition has no id, so a row with its name may be its own.
    pub async fn check(target: &mut TargetTable, name: &str) -> Result<(), Failure> {
        match Fence::read(target).await? {
            Some(found) if found.link == name => Ok(()),
            found => Fence::admit(target, found.as_ref(), name).await,
        }
    }

    /// A new link needs an empty table that no other link writes to.
    async fn admit(target: &mut TargetTable, found: Option<&Fence>, name: &str) -> Result<(), Failure> {
        let cause = match found {
            Some(other) if other.link != name => format!("belongs to the link {}: choose another table", other.link),
            _ if target.keys(&[]).await?.is_empty() => return Ok(()),
            _ => "has rows that this link has not written: choose an empty table".to_owned(),
        };
        Err(Failure::stop(format!(
            "{} {cause}, or run `trivet link sweep {name}` once the link exists. That overwrites the table, and DELETES \
             all rows that Trivet does not have",
            target.mapping.table
        )))
    }

    /// Makes this runner the only writer, and returns the position at which it continues.
    pub async fn claim(
        target: &mut TargetTable,
        context: &Context,
        saved: Position,
        will_sweep: bool,
    ) -> Result<(Fence, Position), Failure> {
        let found = Fence::read(target).await?;
        let link_id = context.id.to_string();
        let link = context.name.clone();
        let own = found.as_ref().filter(|found| found.link_id == link_id);
        if own.is_some_and(|own| own.token.parse().is_ok_and(|token: u64| token > context.token)) {
            return Err(Failure::restart("another runner has taken the link".into()));
        }

        // A position without new records is not written, so the saved one can be later.
        let position = match own.and_then(|own| serde_json::from_str::<Position>(&own.progress).ok()) {
            Some(stored) if stored.records > saved.records => stored,
            Some(stored) if stored.records == saved.records => saved,
            _ if will_sweep => saved,
            _ if saved.records == 0 || found.as_ref().is_some_and(|found| found.link != link) => {
                Fence::admit(target, found.as_ref(), &link).await?;
                saved
            }
            _ => {
                return Err(Failure::position_lost(format!(
                    "{} lacks changes that the link has committed, as after a restore or a failover of the database: \
                     run `trivet link sweep {link}` to make it equal to Trivet's table",
                    target.mapping.table
                )));
            }
        };

        let session = &mut target.session;
        let target = target.mapping.table.clone();
        let fence = Fence { target, link, link_id, token: context.token.to_string(), progress: json(&position) };
        // The claim is a single statement, so only the session with the stored token can hold locks for long.
        match found {
            Some(former) => {
                former.end_session(session).await;
                former.replace(session, &fence).await?;
            }
            None => fence.insert(session).await?,
        }

        // The update has no effect if another runner was faster. The confirmation notices that.
        fence.name_session(session).await?;
        fence.confirm(session).await?;
        Ok((fence, position))
    }

    /// Fails unless the row is as this runner left it.
    pub async fn confirm(&self, session: &mut SqlSession) -> Result<(), Failure> {
        self.find(session, "").await
    }

    /// Begins a transaction, and locks the row. Fails like [`Fence::confirm`].
    pub async fn begin(&self, session: &mut SqlSession) -> Result<(), Failure> {
        // A deferred trigger must fail with its row, not with the commit.
        let is_mysql = session.dialect() == Dialect::Mysql;
        session.run(if is_mysql { "BEGIN" } else { "BEGIN; SET CONSTRAINTS ALL IMMEDIATE" }).await?;
        self.find(session, "FOR UPDATE").await
    }

    /// Stores a position in the open transaction.
    pub async fn advance(&mut self, session: &mut SqlSession, position: &Position) -> Result<(), SqlFault> {
        let next = Fence { progress: json(position), ..self.clone() };
        self.replace(session, &next).await?;
        *self = next;
        Ok(())
    }

    fn values(&self) -> [&str; 5] {
        [&self.target.name, &self.link, &self.link_id, &self.token, &self.progress]
    }

    async fn find(&self, session: &mut SqlSession, lock: &str) -> Result<(), Failure> {
        let dialect = session.dialect();
        let table = table_for(&self.target);
        let condition = equations(dialect.placeholders()).join(" AND ");
        let query = format!("SELECT link FROM {} WHERE {condition} {lock}", dialect.table(&table));
        if session.texts::<1>(&query, &self.values()).await?.is_empty() {
            return Err(Failure::restart(format!("another runner or a restore has changed the link's row in {table}")));
        }
        Ok(())
    }

    async fn insert(&self, session: &mut SqlSession) -> Result<(), SqlFault> {
        let table = session.dialect().table(&table_for(&self.target));
        let mut next = session.dialect().placeholders();
        let insert =
            format!("INSERT INTO {table} ({}) VALUES ({})", COLUMNS.join(","), COLUMNS.map(|_| next()).join(","));
        session.texts::<0>(&insert, &self.values()).await.map(drop)
    }

    /// Has no effect if the row has changed.
    async fn replace(&self, session: &mut SqlSession, new: &Fence) -> Result<(), SqlFault> {
        let table = session.dialect().table(&table_for(&self.target));
        let mut next = session.dialect().placeholders();
        let set = equations(&mut next).join(", ");
        let condition = equations(next).join(" AND ");
        let update = format!("UPDATE {table} SET {set} WHERE {condition}");
        session.texts::<0>(&update, &[new.values(), self.values()].concat()).await.map(drop)
    }

    fn session_name(&self) -> String {
        format!("trivet_{}_{}", self.link_id, self.token)
    }

    async fn name_session(&self, session: &mut SqlSession) -> Result<(), SqlFault> {
        let statement = match session.dialect() {
            Dialect::Mysql => "SELECT get_lock(?, 0)",
            Dialect::Postgres => "SELECT set_config('application_name', $1, false)",
        };
        session.texts::<1>(statement, &[&self.session_name()]).await.map(drop)
    }

    /// Ignores errors: the session may just have ended, and that of another user ends by its timeout.
    async fn end_session(&self, session: &mut SqlSession) {
        let name = self.session_name();
        if session.dialect() == Dialect::Postgres {
            let end = "SELECT pg_terminate_backend(pid)::text FROM pg_stat_activity WHERE application_name = $1";
            let _ = session.texts::<1>(end, &[&name]).await;
        } else if let Some([holder]) = session.texts("SELECT is_used_lock(?)", &[&name]).await.unwrap_or_default().pop()
            && let Ok(holder) = holder.parse::<u64>()
        {
            let _ = session.run(&format!("KILL {holder}")).await;
        }
    }
}

fn equations(mut placeholder: impl FnMut() -> String) -> [String; 5] {
    COLUMNS.map(|column| format!("{column} = {}", placeholder()))
}

fn json(position: &Position) -> String {
    serde_json::to_string(position).expect("a position is plain data")
}
