//! Converts between positions in the log and cursors.
//!
//! Each promotion of a standby begins a *timeline*, which may reuse positions of the former primary. So each timeline is
//! a stream of the cursor. Its name has the system id, its number and its first position.

use std::sync::Arc;

use super::errors::Error;
use super::session::PostgresSession;
use crate::source::{COMMIT_STREAM, Cursor, Point, Span};

/// The history of a server.
#[derive(Clone, Debug)]
pub struct Timelines {
    /// The former timelines in order, each whole.
    former: Vec<Span>,
    current: Arc<str>,
}

impl Timelines {
    /// Asks a session for replication.
    pub async fn load(session: &mut PostgresSession) -> Result<Timelines, Error> {
        let [system, timeline] = session.command("IDENTIFY_SYSTEM").await?;
        let timeline: u32 = timeline.parse().map_err(|_| Error::malformed())?;
        let [_, history] = match timeline {
            1 => Default::default(),
            _ => session.command(&format!("TIMELINE_HISTORY {timeline}")).await?,
        };
        Timelines::parse(&system, timeline, &history).ok_or_else(Error::malformed)
    }

    /// Each line of `history` has the number of a former timeline and its end.
    pub fn parse(system: &str, timeline: u32, history: &str) -> Option<Timelines> {
        let name = |timeline: u32, start: u64| Arc::from(format!("{system}/{timeline}/{start:X}"));
        let mut former = Vec::new();
        let mut start = 0;
        for line in history.lines().map(str::trim).filter(|line| !line.is_empty() && !line.starts_with('#')) {
            let mut words = line.split_whitespace();
            let stream = name(words.next()?.parse().ok()?, start);
            let (high, low) = words.next()?.split_once('/')?;
            start = u64::from_str_radix(&format!("{high}{low:0>8}"), 16).ok()?;
            former.push(Span::until(&stream, Point(start, 0)));
        }
        Some(Timelines { former, current: name(timeline, start) })
    }

    /// The rows before a point, in the timeline of that point.
    pub fn until(&self, point: Point) -> Span {
        Span::until(self.former.iter().find(|span| point <= span.end).map_or(&self.current, |span| &span.stream), point)
    }

    /// The timelines that a reader leaves between two points.
    pub fn left(&self, from: Point, to: Point) -> impl Iterator<Item = &Span> {
        self.former.iter().filter(move |span| (from..to).contains(&span.end))
    }

    /// The cursor of all commits before a position of the current timeline.
    pub fn cursor(&self, position: u64) -> Cursor {
        Cursor::from_iter([self.until(Point(position, 0))])
    }

    /// Whether a cursor comes from this server, or from one with a common ancestor.
    pub fn shares_system(&self, cursor: &Cursor) -> bool {
        without_witness(cursor)
            .intervals()
            .all(|(stream, ..)| stream.split('/').next() == self.current.split('/').next())
    }

    /// Whether a cursor is a part of this history, which ends at `end`.
    pub fn includes(&self, cursor: &Cursor, end: u64) -> bool {
        self.cursor(end).union(&self.former.iter().cloned().collect()).includes(&without_witness(cursor))
    }
}

/// The point after the last row of a cursor.
pub fn last_point(cursor: &Cursor) -> Point {
    without_witness(cursor).intervals().map(|(_, _, end)| end).max().unwrap_or_default()
}

fn without_witness(cursor: &Cursor) -> Cursor {
    let mut timelines = cursor.clone();
    timelines.remove(COMMIT_STREAM);
    timelines
}
