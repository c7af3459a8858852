//! Decides where a link continues, and whether the server still has the history that the link has applied.
//!
//! A GTID alone does not prove that. Each doubt below starts a copy of all tables, and no mark flows before its event.
//!
//! | doubt | proof |
//! |---|---|
//! | The server has lost the end of a file, and used its GTIDs again. | A file that the link has not read begins before an applied transaction of that server. |
//! | A crash may have removed commits from only the log or only the tables. | `crashes` finds a file without a clean end. |
//! | The filters of the log may have hidden a statement. | The server has restarted or is another one, so its counters are new. |
//! | MariaDB: the link has moved to a server that lacks local writes of the former one. | The server's last GTID of some origin is lower than the link's. |
//! | MariaDB: the server has further transactions before the position. | `trail` finds them in the log. |
//! | MySQL: the server has logged transactions without GTIDs, which it would skip. | An unread file begins with one, or is purged. |
//! | MySQL: the purged transactions that the cursor omits are other ones. | Their checksum differs. |

use std::collections::BTreeSet;
use std::time::Duration;

use trivet_base::runtime::Attempts;

use super::crashes::may_have_lost_commits;
use super::fault::BinlogFault;
use super::trail::{LAST_FILE, NEWEST_FILE, Trail, split_file_id};
use crate::context::Failure;
use crate::mysql::catalog::Catalog;
use crate::mysql::gtid::{Flavor, mariadb_position, only, origin};
use crate::mysql::server::Server;
use crate::progress::to_json;
use crate::source::{Cursor, Event, EventKind, Point, Scope, Span, has_transactions};

/// The stream whose end counts the doubts about the history.
const DOUBTS: &str = "@doubts";
/// The stream whose end stands for the omitted transactions: the number of such sets so far, then a checksum.
const OMITTED: &str = "@omitted";
/// The cursors of all servers of a link list about this many origins, before they omit those that are purged.
const ORIGINS_MAX: usize = 100;
/// How long a link waits for a server that lacks applied transactions, and the pause between two queries.
const LAG_WAIT: Duration = Duration::from_secs(600);
const LAG_PAUSE: Duration = Duration::from_millis(500);

/// The start of a pass over the log.
pub struct BinlogStart {
    /// The transactions after which the server must begin.
    pub position: Cursor,
    /// The events before those of the log.
    pub events: Vec<Event>,
    /// What the decoder must check.
    pub trail: Trail,
    /// Whether the last pass was on another server.
    pub has_moved: bool,
}

/// The cursor at which a new link begins. It must fit into a position, although MySQL never forgets a former server.
pub async fn begin(server: &Server, scope: &Scope) -> Result<Cursor, Failure> {
    let all = server.logged().await?;
    let origins: BTreeSet<&str> = all.intervals().map(|(stream, ..)| stream).collect();
    if server.flavor == Flavor::Mariadb || origins.len() * scope.context.link.from.connections.len() <= ORIGINS_MAX {
        return Ok(all);
    }

    let in_log = all.difference(&server.purged().await?);
    let mut cursor = only(&all, |stream| server.is_own(stream) || in_log.end(stream).is_some());
    let omitted = all.difference(&cursor);
    cursor.add(&Span::until(&OMITTED.into(), Point(1, checksum(&omitted))));
    Ok(cursor)
}

/// Prepares a pass after `from`. Some shards already have `applied`.
pub async fn resume(
    server: &Server,
    catalog: &Catalog,
    from: &Cursor,
    applied: &Cursor,
) -> Result<BinlogStart, Failure> {
    let scope = &catalog.scope;
    let last_file = last_file(applied);
    let has_moved = last_file.is_some_and(|(writer, _)| writer != server.id);
    let has_lost = match last_file {
        Some((_, number)) if !has_moved => has_lost_transactions(server, number, applied).await?,
        _ => false,
    };
    let history = wait_for(server, scope, applied, has_lost).await?;
    let lacking = only(applied, has_transactions).difference(&history);

    let has_filters = !catalog.filters.lock().are_empty();
    let mut is_doubted = has_lost || (has_moved && (has_filters || lacking != Cursor::default()));
    if let Some((_, number)) = last_file.filter(|_| !is_doubted) {
        is_doubted = may_have_lost_commits(server, (!has_moved).then_some(number), applied, has_filters).await?;
    }

    if let Some((_, number)) = last_file.filter(|_| !is_doubted && !has_moved && server.flavor == Flavor::Mysql) {
        is_doubted = may_skip_transactions(server, number).await?;
    }

    let mut omitted = Cursor::default();
    let mut events = Vec::new();
    if let Some(Point(_, stored)) = from.end(OMITTED) {
        omitted = server.purged().await?.difference(from);
        if checksum(&omitted) != stored {
            let end = Point(count(applied, OMITTED) + 1, checksum(&omitted));
            events.push(Event { span: Span::until(&OMITTED.into(), end), kind: EventKind::Passed });
            is_doubted = true;
        }
    }

    // After an interrupted start, only some shards have the last doubt.
    let doubts = Span::until(&DOUBTS.into(), Point(count(applied, DOUBTS) + u64::from(is_doubted), 0));
    if !from.contains(&doubts) {
        tracing::warn!(
            link = scope.context.name,
            connection = scope.connection,
            "the server has crashed or has another history"
        );
        events.insert(0, Event { span: doubts.clone(), kind: EventKind::Altered((0..scope.tables.len()).collect()) });
    }

    let position = match server.flavor {
        Flavor::Mysql => from.union(&omitted),
        Flavor::Mariadb => mariadb_start(server, from).await?.ok_or_else(|| BinlogFault::Diverged.failure(scope))?,
    };
    server.adjust_ends(omitted, Cursor::from_iter([doubts]));

    let trail = Trail {
        tables: scope.tables.len(),
        from: from.clone(),
        passed: position.clone(),
        lacking,
        known_file: from.end(NEWEST_FILE),
        moves: count(applied, LAST_FILE) + u64::from(has_moved),
        omits_former_servers: from.end(LAST_FILE).is_none() && !has_moved,
    };
    Ok(BinlogStart { position, events, trail, has_moved })
}

fn count(cursor: &Cursor, stream: &str) -> u64 {
    cursor.end(stream).unwrap_or_default().0
}

fn checksum(transactions: &Cursor) -> u64 {
    crc32fast::hash(&to_json(transactions)).into()
}

/// The server and the number of the last file that the link has read. Runners of 0.4.0 advance only [`NEWEST_FILE`].
fn last_file(applied: &Cursor) -> Option<(u64, u64)> {
    let [last, newest] = [LAST_FILE, NEWEST_FILE].map(|stream| applied.end(stream).map(|end| split_file_id(end.1)));
    match last.zip(newest) {
        Some((last, newest)) if last.0 == newest.0 => Some(last.max(newest)),
        _ => last.or(newest),
    }
}

/// Whether the files up to this number lack own transactions that the link has read there. A restart opens a new file.
async fn has_lost_transactions(server: &Server, last_file: u64, applied: &Cursor) -> Result<bool, Failure> {
    let files = server.files().await?;
    let Some((_, next)) = files.iter().find(|(number, _)| *number > last_file) else { return Ok(false) };
    let own = only(applied, |stream| server.is_own(stream));
    Ok(server.logged_before(next).await?.is_some_and(|earlier| !earlier.includes(&own)))
}

/// Whether MySQL may have logged transactions without GTIDs after this file. Each change of `gtid_mode` opens a new file,
/// and a request by GTID skips all files before the first unread GTID.
async fn may_skip_transactions(server: &Server, last_file: u64) -> Result<bool, Failure> {
    let unread = server.files().await?.into_iter().filter(|(number, _)| *number > last_file);
    for (expected, (number, name)) in (last_file + 1..).zip(unread) {
        let events = server.first_events(&name).await?;
        let has = |wanted: &str| events.iter().any(|(kind, _)| kind == wanted);
        if number != expected || has("Anonymous_Gtid") {
            return Ok(true);
        }
        if has("Gtid") {
            break;
        }
    }
    Ok(false)
}

/// Waits until the server has the applied GTIDs, and returns all that it has. A replica catches up, and a server that has
/// lost transactions uses their GTIDs again.
async fn wait_for(server: &Server, scope: &Scope, applied: &Cursor, has_lost: bool) -> Result<Cursor, Failure> {
    let context = &scope.context;
    let mut attempts = Attempts::within(&context.clock, LAG_WAIT, LAG_PAUSE);
    loop {
        let history = server.history().await?;
        if server.flavor.has(&history, applied) {
            return Ok(history);
        }

        // Without the proof of a loss, nothing would reveal later that the server's own GTIDs have another meaning.
        let was_reset = !has_lost && !history.includes(&only(applied, |stream| server.is_own(stream)));
        if was_reset || attempts.time_left().is_zero() {
            return Err(BinlogFault::Diverged.failure(scope));
        }

        let text = format!(
            "the server lacks transactions that the link has applied, as after a failover or a loss of power: the link \
             waits up to {} minutes for their GTIDs, or run `trivet link sweep {}` to copy the tables again",
            LAG_WAIT.as_secs() / 60,
            context.name
        );
        context.error.note(Failure::restart(text).at(&scope.connection));
        if !attempts.wait_for_next().await {
            return Err(BinlogFault::Diverged.failure(scope));
        }

        // The address may lead to another server by now.
        server.session().await?;
    }
}

/// One GTID for each domain, such that the link has all transactions up to it.
///
/// That is the one with the highest number. But local writes on a replica put the numbers out of order. If that GTID is
/// purged, the server accepts only the last purged one in the order of the log.
async fn mariadb_start(server: &Server, from: &Cursor) -> Result<Option<Cursor>, Failure> {
    let Some(highest) = mariadb_position(from).and_then(|text| Flavor::Mariadb.parse(&text)) else { return Ok(None) };
    if highest.includes(&only(from, |stream| origin(stream).is_some())) {
        return Ok(Some(highest));
    }

    let files = server.files().await?;
    let Some((_, oldest)) = files.first() else { return Ok(Some(highest)) };
    let purged = server.logged_before(oldest).await?.unwrap_or_default();
    let last_purged = server.position_before(oldest).await?;

    let mut position = Cursor::default();
    for (stream, ..) in highest.intervals() {
        let domain = |stream: &str| origin(stream).map(|(domain, _)| domain);
        let [highest, last_purged] =
            [&highest, &last_purged].map(|it| only(it, |other| domain(other) == domain(stream)));
        let is_replaced = purged.includes(&highest) && from.includes(&last_purged) && last_purged != Cursor::default();
        position = position.union(if is_replaced { &last_purged } else { &highest });
    }
    Ok(Some(position))
}
