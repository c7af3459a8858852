//! Requests the log after a cursor, and gives its events to the runner.
//!
//! Nothing reads the socket between the runner's calls, so a slow table makes the server wait.

use std::sync::Arc;
use std::time::Duration;

use trivet_base::runtime::{Instant, yield_now};

use super::decoder::{BinlogDecoder, HEARTBEAT, OutdatedDefinitions};
use super::fault::BinlogFault;
use super::frames::Frames;
use super::history::{self, BinlogStart};
use super::requests::{LOG_UNAVAILABLE, connect, dump_after, dump_file};
use super::wire::ReplicaConnection;
use crate::context::Failure;
use crate::mysql::catalog::Catalog;
use crate::mysql::connect::{code, failure, within};
use crate::mysql::gtid::{Flavor, mariadb_position, mysql_set};
use crate::mysql::server::Server;
use crate::mysql::session::answer;
use crate::mysql::unlogged::UnloggedWatch;
use crate::source::{CHUNK_BYTES_MAX, CHUNK_ROWS_MAX, Call, Cursor, Event, EventKind, Log, Point, Span};

/// The time without any byte after which the connection counts as lost.
const SILENCE_MAX: Duration = Duration::from_secs(30);
/// The same at the start, because MariaDB sends no heartbeats while it searches a file for the position.
const SEARCH_MAX: Duration = Duration::from_secs(300);
/// The time for which the server may send only heartbeats although it has reported a later end.
const STALL_MAX: Duration = Duration::from_secs(10);
/// Other tasks run after this many decoded bytes.
const TURN_BYTES_MAX: usize = 1 << 20;
/// The pause after a read of locked foreign keys is this many times as long as the read. MySQL cannot test a lock without
/// waiting, and the log stands still meanwhile.
const LOCK_PAUSE_FACTOR: u32 = 9;

struct Binlog {
    server: Arc<Server>,
    catalog: Arc<Catalog>,
    watch: Arc<UnloggedWatch>,
    wire: ReplicaConnection,
    frames: Frames,
    decoder: BinlogDecoder,
    /// All that the runner has received.
    read: Cursor,
    /// Whether the server has accepted the position.
    is_accepted: bool,
    silence_max: Duration,
    /// While only heartbeats arrive: since when, at which offset, and the end that the server had reported then.
    idle: Option<(Instant, Point, Cursor)>,
    /// The earliest time for another read of locked foreign keys.
    retry_keys_at: Option<Instant>,
    /// A failure that the runner gets only after all events before it.
    failure: Option<Failure>,
}

/// Opens the log after `from`, when the server has all of `applied`.
pub async fn follow(
    server: Arc<Server>,
    catalog: Arc<Catalog>,
    watch: Arc<UnloggedWatch>,
    from: &Cursor,
    applied: &Cursor,
) -> Result<Box<dyn Log>, Failure> {
    let diverged = || BinlogFault::Diverged.failure(&catalog.scope);
    let BinlogStart { position, mut events, trail, has_moved } =
        history::resume(&server, &catalog, from, applied).await?;
    let span = watch.resume(&server, &catalog, from, applied, has_moved).await?;
    events.push(Event { span, kind: EventKind::Passed });

    // DDL between the last refresh and a new cursor does not appear in the log.
    catalog.refresh().await?;
    let mut decoder = BinlogDecoder::new(
        catalog.scope.clone(),
        server.flavor,
        catalog.charsets.clone(),
        catalog.names.clone(),
        trail,
    );
    decoder.xa_commits = server.xa_commits.clone();
    decoder.foreign_keys.refresh(&server, &catalog, &Default::default()).await?;

    let mut wire = connect(&server).await?;
    let request = match server.flavor {
        Flavor::Mysql => dump_after(&mysql_set(&position).ok_or_else(diverged)?),
        Flavor::Mariadb => {
            let position = mariadb_position(&position).ok_or_else(diverged)?;
            answer(wire.query(&format!("SET @slave_connect_state = '{position}', @slave_gtid_strict_mode = 1")))
                .await?;
            dump_file("")
        }
    };
    answer(wire.command(&request)).await?;

    let mut log = Binlog {
        server,
        catalog,
        watch,
        wire,
        frames: Frames::default(),
        decoder,
        read: from.clone(),
        is_accepted: false,
        silence_max: SEARCH_MAX,
        idle: None,
        retry_keys_at: None,
        failure: None,
    };

    // Wait for a first event, so that a refused position already fails the start.
    log.wait().await?;
    log.is_accepted = true;
    events.into_iter().rev().for_each(|event| log.decoder.transactions.ready.push_front(event));
    Ok(Box::new(log))
}

impl Log for Binlog {
    fn next(&mut self) -> Call<'_, Vec<Event>> {
        Box::pin(async {
            self.wait().await?;

            let mut events = Vec::new();
            let mut bytes = 0;
            while events.len() < CHUNK_ROWS_MAX
                && bytes < CHUNK_BYTES_MAX
                && let Some(event) = self.decoder.transactions.ready.pop_front()
            {
                bytes += event.bytes();
                if !matches!(event.kind, EventKind::Changed { .. }) {
                    self.read.add(&event.span);
                }
                events.push(event);
            }
            Ok(events)
        })
    }
}

impl Binlog {
    /// Waits until an event is ready.
    async fn wait(&mut self) -> Result<(), Failure> {
        self.idle = None;
        while self.decoder.transactions.ready.is_empty() {
            if let Some(failure) = &self.failure {
                return Err(failure.clone());
            }
            let now = self.catalog.scope.context.clock.now();
            let explains = |table, second| self.decoder.explains(table, second);
            if let Some(finding) = self.watch.take(&self.read, now, explains) {
                self.decoder.add_finding(finding);
            }

            self.retry_locked_keys().await?;

            let needs_bytes = match self.decode_received() {
                Ok(needs_bytes) => needs_bytes,
                Err(failure) => {
                    self.failure = Some(failure);
                    false
                }
            };
            // The runner must not resolve the doubts of a statement before the link knows the new foreign keys.
            if let Err(failure) = self.refresh().await {
                self.failure.get_or_insert(failure);
            }

            let offset = self.server.offsets().map(|stream| Span::until(&stream, self.decoder.offset));
            let offset = offset.filter(|span| span.end.1 > 0 && !self.read.contains(span));
            self.decoder.transactions.ready.extend(offset.map(|span| Event { span, kind: EventKind::Passed }));

            if needs_bytes && self.decoder.transactions.ready.is_empty() {
                tokio::select! {
                    biased;
                    filled = within(self.silence_max, self.wire.fill()) => filled?.map_err(failure)?,
                    () = self.watch.has_found.notified() => {}
                }
            } else if !needs_bytes {
                yield_now().await;
            }
        }
        Ok(())
    }

    /// Reads the foreign keys of the tables that were locked.
    async fn retry_locked_keys(&mut self) -> Result<(), Failure> {
        let clock = &self.catalog.scope.context.clock;
        let began = clock.now();
        if self.decoder.foreign_keys.await_lock() && self.retry_keys_at.is_none_or(|due| began >= due) {
            self.decoder.foreign_keys.refresh(&self.server, &self.catalog, &Default::default()).await?;
            self.decoder.forget_parents();
            self.retry_keys_at = Some(clock.now() + (clock.now() - began) * LOCK_PAUSE_FACTOR);
        }
        Ok(())
    }

    /// Reads the definitions that statements have changed or used.
    async fn refresh(&mut self) -> Result<(), Failure> {
        let OutdatedDefinitions { tables, keys, unlogged, bookkeeping } = std::mem::take(&mut self.decoder.outdated);
        let scope = &self.catalog.scope;
        if let Some(targets) = bookkeeping
            && self.decoder.bookkeeping.has_side_effects(&self.server, &targets, scope.context.clock.now()).await?
        {
            self.decoder.doubt_all().map_err(|fault| fault.failure(scope))?;
        }

        if !tables.is_empty() {
            tables.iter().for_each(|table| self.catalog.invalidate(*table));
            self.catalog.refresh().await?;
        }
        unlogged.into_iter().for_each(|table| self.catalog.note_gap(table));
        if !keys.is_empty() {
            self.decoder.foreign_keys.refresh(&self.server, &self.catalog, &keys).await?;
        }
        Ok(())
    }

    /// Decodes some of the received bytes. Returns whether it needs more.
    fn decode_received(&mut self) -> Result<bool, Failure> {
        let catalog = self.catalog.clone();
        let mut bytes = 0;
        let stop = |fault: BinlogFault| fault.failure(&catalog.scope);
        while bytes < TURN_BYTES_MAX && self.decoder.outdated == OutdatedDefinitions::default() {
            let Some((header, body)) = self.frames.pop().map_err(stop)? else {
                match self.wire.log_bytes() {
                    Ok(Some(received)) => self.frames.push(&received),
                    Ok(None) => return Ok(true),
                    // A later error may pass: the next start skips the end of a file that a crash has torn.
                    Err(error) if code(&error) == Some(LOG_UNAVAILABLE) && !self.is_accepted => {
                        return Err(stop(BinlogFault::Purged));
                    }
                    Err(error) => return Err(failure(error)),
                }
                continue;
            };

            bytes += size_of_val(&header) + body.len();
            let was_open = self.decoder.transactions.is_open();
            self.decoder.decode(header, &body, &|table| catalog.table(table)).map_err(stop)?;

            if header.kind == HEARTBEAT || (was_open && !self.decoder.transactions.is_open()) {
                self.is_accepted = true;
                self.silence_max = SILENCE_MAX;
            }
            if header.kind == HEARTBEAT {
                self.check_progress()?;
            } else {
                self.idle = None;
            }
        }
        Ok(false)
    }

    /// A restored dump adds GTIDs without events. The server refuses the position only at the next start.
    fn check_progress(&mut self) -> Result<(), Failure> {
        let now = self.catalog.scope.context.clock.now();
        match self.idle.as_ref().filter(|(_, offset, _)| *offset == self.decoder.offset) {
            Some((since, _, end)) if !self.read.includes(end) => {
                let text = "the server has transactions that its binary log lacks: check whether a dump was restored";
                if now - *since > STALL_MAX { Err(Failure::restart(text.into())) } else { Ok(()) }
            }
            _ => {
                self.idle = Some((now, self.decoder.offset, self.server.last_end()));
                Ok(())
            }
        }
    }
}
