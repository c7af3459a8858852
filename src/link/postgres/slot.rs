//! The replication slot of a link.
//!
//! Only one session can hold a slot, and a frozen runner keeps its sessions. So the name of each session has the slot and
//! the runner's token. A runner ends the sessions with smaller tokens, and gives up if it finds a greater one.

use std::time::Duration;

use serde::Deserialize;
use serde::de::IgnoredAny;
use trivet_base::runtime::sleep;
use trivet_base::types::RetainedLog;

use super::catalog::publication;
use super::connection::quoted;
use super::errors::{Error, IN_USE, explained, gap};
use super::session::{PostgresSession, SILENCE_MAX};
use crate::connections::Database;
use crate::context::Failure;
use crate::source::Scope;

/// How often a runner checks whether the slot is free, and the pause between two checks.
const EVICTIONS_MAX: usize = 100;
const EVICTION_PAUSE: Duration = Duration::from_millis(50);
/// How long the creation of a slot may wait for the open transactions.
const CREATION_MAX: Duration = Duration::from_secs(3_600);
/// From this version on, standbys can synchronise a slot.
const VERSION_WITH_FAILOVER: u32 = 17;
/// What has happened to an invalidated slot.
const LOST: &str = "has lost its log, as when it exceeds max_slot_wal_keep_size";

#[derive(Deserialize)]
struct SlotState {
    is_active: bool,
    is_in_database: bool,
    is_lost: bool,
    /// Whether standbys could synchronise it, but it does not ask for that.
    lacks_failover: bool,
    confirmed: Option<u64>,
    retained_bytes: Option<u64>,
    /// Negative if there is no limit.
    retained_bytes_max: i64,
}

/// The name of the slot.
pub fn name(scope: &Scope) -> String {
    let index = scope.context.link.connections().iter().position(|name| *name == scope.connection);
    scope.context.id.slot(index.expect("a scope has a connection of its link"))
}

/// The `application_name` of the sessions of a source.
pub fn session_name(scope: &Scope) -> String {
    format!("{} {}", name(scope), scope.context.token)
}

async fn state(session: &mut PostgresSession, scope: &Scope) -> Result<Option<SlotState>, Error> {
    let sql = "SELECT json_build_object(
            'is_active', active, 'is_in_database', (database = current_database()) IS TRUE,
            'is_lost', (wal_status = 'lost') IS TRUE, 'confirmed', confirmed_flush_lsn - '0/0',
            'lacks_failover', (to_jsonb(s) ->> 'failover' = 'false') IS TRUE,
            'retained_bytes', pg_current_wal_insert_lsn() - restart_lsn,
            'retained_bytes_max', pg_size_bytes(current_setting('max_slot_wal_keep_size')))
        FROM pg_replication_slots s WHERE slot_name = $1";
    session.query(sql, &[&name(scope)]).await
}

/// Ends the sessions with smaller tokens and this start's own holder of the slot, and waits until the slot is free. A
/// session that is blocked in a write needs a second signal.
async fn evict(session: &mut PostgresSession, scope: &Scope, token: u64) -> Result<(), Error> {
    let sql = "WITH sessions AS (
            SELECT pid, substring(application_name FROM ' ([0-9]+)$')::numeric AS token FROM pg_stat_activity
            WHERE usename = session_user AND split_part(application_name, ' ', 1) = $1)
        SELECT json_build_array(
            EXISTS(SELECT FROM sessions WHERE token > $2),
            (SELECT count(pg_terminate_backend(pid)) FROM sessions WHERE token < $2
                OR token = $2 AND pid = (SELECT active_pid FROM pg_replication_slots WHERE slot_name::text = $1)))";

    for _ in 0..EVICTIONS_MAX {
        let (is_replaced, _ended): (bool, u64) = session.query(sql, &[&name(scope), &token.to_string()]).await?;
        if is_replaced {
            return Err(Error::Broken("another runner has taken the link".into()));
        }
        if !state(session, scope).await?.is_some_and(|slot| slot.is_active) {
            return Ok(());
        }
        sleep(EVICTION_PAUSE).await;
    }

    let slot = name(scope);
    Err(Error::Broken(format!("another session holds the slot {slot}: end the `active_pid` of pg_replication_slots")))
}

async fn drop_slot(session: &mut PostgresSession, scope: &Scope, token: u64) -> Result<(), Error> {
    evict(session, scope, token).await?;
    let sql = "SELECT count(pg_drop_replication_slot(slot_name)) FROM pg_replication_slots WHERE slot_name = $1";
    session.query::<IgnoredAny>(sql, &[&name(scope)]).await.map(drop)
}

/// Replaces the slot by one at the end of the log, and returns its position.
pub async fn create(session: &mut PostgresSession, scope: &Scope, version: u32) -> Result<u64, Error> {
    drop_slot(session, scope, scope.context.token).await?;

    // The creation waits for all open transactions, which can outlast the usual timeouts.
    let [] = session.command("SET statement_timeout = 0").await?;
    session.silence_max = CREATION_MAX + SILENCE_MAX;

    let why = "the new replication slot waits for the server's open transactions: end old ones, which \
               pg_stat_activity and pg_prepared_xacts list";
    let sql = match version {
        ..VERSION_WITH_FAILOVER => "SELECT lsn - '0/0' FROM pg_create_logical_replication_slot($1, 'pgoutput')",
        _ => "SELECT lsn - '0/0' FROM pg_create_logical_replication_slot($1, 'pgoutput', failover => true)",
    };
    let position = explained(&scope.context, why, CREATION_MAX, session.query(sql, &[&name(scope)])).await?;

    session.silence_max = SILENCE_MAX;
    session.command("RESET statement_timeout").await.map(|[]| position)
}

/// Frees the slot, and returns the position from which it can send the log. `None` without a slot.
pub async fn confirmed(session: &mut PostgresSession, scope: &Scope) -> Result<Option<u64>, Error> {
    evict(session, scope, scope.context.token).await?;
    Ok(state(session, scope).await?.and_then(|state| state.confirmed))
}

/// Makes `replication` receive the transactions that commit at `from` or later.
///
/// The slot may be behind, as after a crash of the server. If it is ahead, the server skips changes without an error.
/// The check follows the start, because no other session can move the slot from then on.
pub async fn acquire(
    control: &mut PostgresSession,
    replication: &mut PostgresSession,
    scope: &Scope,
    from: u64,
) -> Result<(), Failure> {
    evict(control, scope, scope.context.token).await?;
    let slot = name(scope);
    let publication = quoted(publication(scope)).replace('\'', "''");

    // Release 0.4.0 has created its slots without this option. After a refusal, the start below finds the cause.
    if state(control, scope).await?.is_some_and(|state| state.lacks_failover)
        && let Err(error @ Error::Broken(_)) =
            replication.command::<0>(&format!("ALTER_REPLICATION_SLOT {} (FAILOVER true)", quoted(&slot))).await
    {
        return Err(error.into());
    }

    let options = format!("proto_version '1', publication_names '{publication}', messages 'true'");
    let start =
        format!("START_REPLICATION SLOT {} LOGICAL {:X}/{:X} ({options})", quoted(&slot), from >> 32, from as u32);
    let started = match replication.command(&start).await {
        Err(error) if error.is(IN_USE) => return Err(error.into()),
        started => started.map(|[]| ()),
    };

    let cause = match state(control, scope).await? {
        None => "is missing",
        Some(state) if state.is_lost => LOST,
        Some(state) if !state.is_in_database => "belongs to another database",
        Some(state) if state.confirmed > Some(from) => "is ahead of the link, because it was recreated or advanced",
        Some(_) => return Ok(started?),
    };
    Err(gap(&scope.context, &format!("the replication slot {slot} {cause}")))
}

/// A warning if the server holds the log back for a standby that is not connected. It reports no error to the link.
pub async fn standby_warning(session: &mut PostgresSession, version: u32) -> Result<Option<String>, Error> {
    if version < VERSION_WITH_FAILOVER {
        return Ok(None);
    }

    let sql = "SELECT to_json(min(name[1]))
        FROM regexp_matches(lower(current_setting('synchronized_standby_slots')), '[a-z0-9_]+', 'g') name
        WHERE name[1] NOT IN (SELECT slot_name::text FROM pg_replication_slots WHERE active)";
    let unused: Option<String> = session.query(sql, &[]).await?;
    Ok(unused.map(|slot| {
        format!(
            "the server sends no changes while no standby uses the slot {slot}: start that standby, or remove the slot \
             from synchronized_standby_slots"
        )
    }))
}

/// The log that the server keeps for a link. `None` without a slot. Fails with a lost position if the slot is invalid.
pub async fn retained(database: &Database, scope: Scope) -> Result<Option<RetainedLog>, Failure> {
    let mut session = PostgresSession::open(database, "trivet", false).await?;
    let state = state(&mut session, &scope).await?;
    session.close().await;

    if state.as_ref().is_some_and(|state| state.is_lost) {
        let cause = format!("the replication slot {} {LOST}", name(&scope));
        return Err(gap(&scope.context, &cause).at(&scope.connection));
    }
    Ok(state.and_then(|it| {
        Some(RetainedLog { bytes: it.retained_bytes?, bytes_max: it.retained_bytes_max.try_into().unwrap_or(0) })
    }))
}

/// Ends all sessions of a dropped link, and removes its slot.
pub async fn remove(database: &Database, scope: Scope) -> Result<(), Failure> {
    Ok(drop_slot(&mut PostgresSession::open(database, "trivet", false).await?, &scope, u64::MAX).await?)
}
