//! Finds the crashes after which the tables of a server may differ from its log.
//!
//! Unless each commit waits for the disk, a loss of power can remove it from only the log or only the tables. No GTID
//! shows that, and the server keeps no record of its settings at that time. So every crash counts.
//!
//! Each start opens a new file, and only a shutdown ends the former one with a stop event. A request by GTID can skip that
//! end, so this module requests the files by their names.

use trivet_base::runtime::yield_now;

use super::frames::{FORMAT, Frame, Frames};
use super::requests::{LOG_UNAVAILABLE, connect, dump_file};
use super::trail::NEWEST_FILE;
use super::wire::ReplicaConnection;
use crate::context::Failure;
use crate::mysql::connect::{code, failure};
use crate::mysql::server::Server;
use crate::mysql::session::{answer, unexpected};
use crate::source::Cursor;

/// The last event before a shutdown.
const STOP: u8 = 3;
/// The place of the time of the server's start in the first event of a file. Later files of that start have zero.
const START_TIME: std::ops::Range<usize> = 52..56;
/// The error of a start time that is computed from two queries with whole seconds.
const ROUNDING_SECONDS: u64 = 2;

/// Whether a crash may have changed rows after `applied`. `last_file` is the last file that the link has read, if that
/// was on this server. With filters, a shutdown counts too, because it resets the counters of filtered statements.
pub async fn may_have_lost_commits(
    server: &Server,
    last_file: Option<u64>,
    applied: &Cursor,
    has_filters: bool,
) -> Result<bool, Failure> {
    let files = server.files().await?;
    for (index, (number, name)) in files.iter().enumerate().rev() {
        let is_ahead = match last_file {
            Some(last) => *number > last,
            None => index > 0 && server.logged_before(name).await?.is_none_or(|it| server.flavor.has(&it, applied)),
        };
        if !is_ahead {
            return Ok(false);
        }

        let follows_start = follows_start(server, name).await?;
        let Some((_, former)) = files[..index].last() else {
            // The ends of purged files are unknown.
            return Ok(follows_start || has_restarted(server, applied).await?);
        };
        if follows_start && (has_filters || !ends_with_shutdown(server, former).await?) {
            return Ok(true);
        }
    }
    Ok(false)
}

/// Whether a start of the server may have opened a file.
async fn follows_start(server: &Server, file: &str) -> Result<bool, Failure> {
    let first = BinlogFileReader::open(server, file).await?.find(&[FORMAT]).await?;
    Ok(first.is_none_or(|(_, body)| body.get(START_TIME) != Some(&[0; 4])))
}

/// Reads a whole file that has a successor. A guessed offset would make the server parse arbitrary bytes as an event.
async fn ends_with_shutdown(server: &Server, file: &str) -> Result<bool, Failure> {
    let mut reader = BinlogFileReader::open(server, file).await?;
    if reader.find(&[FORMAT]).await?.is_none() {
        return Ok(false);
    }
    Ok(reader.find(&[STOP, FORMAT]).await?.is_some_and(|(header, _)| header.kind == STOP))
}

/// Whether the server has started after the creation of the newest file that the link has read.
async fn has_restarted(server: &Server, applied: &Cursor) -> Result<bool, Failure> {
    let seconds = async |query| {
        let rows: Vec<[String; 2]> = server.rows(query).await?;
        rows.first().and_then(|[_, value]| value.parse::<u64>().ok()).ok_or_else(unexpected)
    };
    let now = seconds("SELECT 'now', UNIX_TIMESTAMP()").await?;
    let uptime = seconds("SHOW GLOBAL STATUS LIKE 'Uptime'").await?;

    let created = applied.end(NEWEST_FILE).unwrap_or_default().0;
    Ok(now.saturating_sub(uptime) >= created + ROUNDING_SECONDS)
}

/// The events from the start of a file.
struct BinlogFileReader {
    wire: ReplicaConnection,
    frames: Frames,
}

impl BinlogFileReader {
    async fn open(server: &Server, file: &str) -> Result<BinlogFileReader, Failure> {
        let mut wire = connect(server).await?;
        answer(wire.command(&dump_file(file))).await?;
        Ok(BinlogFileReader { wire, frames: Frames::default() })
    }

    /// The next event of one of these types. `None` if the log is damaged or gone before it.
    async fn find(&mut self, kinds: &[u8]) -> Result<Option<Frame>, Failure> {
        loop {
            match self.frames.pop() {
                Ok(Some(frame)) if kinds.contains(&frame.0.kind) => return Ok(Some(frame)),
                Ok(Some(_)) => continue,
                Ok(None) => {}
                Err(_) => return Ok(None),
            }

            match self.wire.log_bytes() {
                Ok(Some(received)) => self.frames.push(&received),
                Ok(None) => {
                    yield_now().await;
                    answer(self.wire.fill()).await?;
                }
                Err(error) if code(&error) == Some(LOG_UNAVAILABLE) => return Ok(None),
                Err(error) => return Err(failure(error)),
            }
        }
    }
}
