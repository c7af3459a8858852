//! Checks that the log continues the history that the link has applied, and records its files in the cursor.

use super::fault::BinlogFault;
use super::frames::Header;
use super::input::Input;
use crate::mysql::gtid::Flavor;
use crate::source::{Cursor, Event, EventKind, Point, Span};

/// The stream whose end identifies the newest file that the link has read: its time, then its [`file_id`].
pub const NEWEST_FILE: &str = "@file";
/// The stream whose end identifies the last file that the link has read: the number of its moves to another server, then
/// the [`file_id`].
pub const LAST_FILE: &str = "@last";
/// The highest bits of the count in a list of GTIDs are flags.
const LIST_COUNT_MASK: u64 = (1 << 28) - 1;

fn file_id(server: u64, number: u64) -> u64 {
    (server << 32) | number
}

/// The server and the number of a file.
pub fn split_file_id(id: u64) -> (u64, u64) {
    (id >> 32, id & u64::from(u32::MAX))
}

/// What one pass over the log knows about the history before it.
#[derive(Default)]
pub struct Trail {
    /// The number of linked tables.
    pub tables: usize,
    /// The part of the log that all shards have.
    pub from: Cursor,
    /// The transactions that the server must not send again.
    pub passed: Cursor,
    /// The applied transactions that the server lacks. The runner would skip them if they arrived.
    pub lacking: Cursor,
    /// The end of [`NEWEST_FILE`], until the first file of this pass.
    pub known_file: Option<Point>,
    /// How often the link has moved to another server.
    pub moves: u64,
    /// Whether the cursor may omit the former primaries of this server, as those of 0.4.0 do.
    pub omits_former_servers: bool,
}

impl Trail {
    /// The events for the start of a file. After a reset of its log, a server uses the same GTIDs again. The times of its
    /// files reveal that.
    pub fn open_file(&mut self, header: Header, number: u64) -> Result<[Event; 2], BinlogFault> {
        let file = Point(header.seconds, file_id(header.server, number));
        if let Some(known) = self.known_file.take().filter(|known| split_file_id(known.1).0 == header.server)
            && ((file.1 == known.1 && file.0 != known.0) || (file.1 < known.1 && file.0 > known.0))
        {
            return Err(BinlogFault::Diverged);
        }

        let event = |stream: &str, end| Event { span: Span::until(&stream.into(), end), kind: EventKind::Passed };
        Ok([event(NEWEST_FILE, file), event(LAST_FILE, Point(self.moves, file.1))])
    }

    /// Checks a transaction at its start.
    pub fn check(&self, transaction: &Span) -> Result<(), BinlogFault> {
        if self.passed.contains(transaction) {
            return Err(BinlogFault::NoGtid);
        }
        let alone = Span { start: Point(transaction.end.0 - 1, 0), ..transaction.clone() };
        if self.lacking.contains(&alone) { Err(BinlogFault::Diverged) } else { Ok(()) }
    }

    /// Notes a complete transaction.
    pub fn pass(&mut self, transaction: &Span) {
        self.passed.add(transaction);
    }

    /// The events for MariaDB's list of the last GTID of each server so far. It sends one at the start of each file, and
    /// one when it has found the position.
    ///
    /// A position has only one GTID for each domain, and the server skips all that precedes it. A promoted replica can have
    /// transactions there that the link has never seen. Then all tables need a copy.
    pub fn pass_list(&mut self, mut list: Input<'_>) -> Option<Vec<Event>> {
        let mut events = Vec::new();
        for _ in 0..list.little(4)? & LIST_COUNT_MASK {
            let domain = list.little(4)?;
            let server = list.little(4)?;
            let number = list.little(8)?;
            let span = Flavor::Mariadb.span(format!("{domain}-{server}").into(), number)?;
            if self.from.contains(&span) || self.passed.contains(&span) {
                continue;
            }

            self.passed.add(&span);
            let kind = if self.omits_former_servers {
                EventKind::Passed
            } else {
                EventKind::Altered((0..self.tables).collect())
            };
            events.push(Event { span, kind });
        }
        Some(events)
    }
}
