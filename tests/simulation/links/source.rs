//! The runners' connections to the modelled servers. They promise as little as the traits of a source allow.
//!
//! Server 0 names its transactions one by one, so the end of its log has gaps while commits are not visible. Server 1
//! names everything up to a point, and purges the log that a runner confirms.

use std::collections::VecDeque;
use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use trivet_base::runtime::sleep;
use trivet_link::Failure;
use trivet_link::source::{
    CHUNK_ROWS_MAX, Call, Chunk, Cursor, Event, EventKind, Found, Log, Point, Reference, Schema, Scope, Shape, Source,
    SourceRow, Sources, Span, Tables,
};

use super::LinkPlan;
use super::databases::{Change, Commit, Databases, Defect, IDS, Order, PLACES, Place, Shared, USERS};
use crate::entropy::Random;
use crate::run::Report;

/// The number of names of each part of the link. The tables of the second part echo those of the first.
const NAMES: usize = 3;
const COLUMNS: [&str; 4] = ["region", "id", "user", "w"];
/// The log omits values only in this many first writes. The look-ups would make the end of a run long.
const OMITTING_WRITES_MAX: u64 = 300;
/// Pause between two checks of a condition.
const POLL: Duration = Duration::from_millis(10);
/// Of a thousand events, this many end a message of the log.
const LAST_EVENT_PER_MILLE: u64 = 100;
/// In a run with cuts, one of this many transactions is too large for a runner to hold it back.
const LARGE_EVERY: u64 = 16;
/// Maximum pause of the log inside such a transaction.
const LARGE_PAUSE_MAX: Duration = Duration::from_millis(500);

/// Connects runners to the model.
#[derive(Clone)]
pub struct Modelled {
    pub databases: Shared,
    pub plan: LinkPlan,
    pub random: Arc<Mutex<Random>>,
    pub report: Report,
}

impl Sources for Modelled {
    fn connect(&self, scope: Scope) -> Call<'_, Box<dyn Source>> {
        Box::pin(async move {
            let shapes =
                (0..scope.tables.len()).map(|table| Shape::new(&scope, table, COLUMNS.map(String::from).into()));
            let session = Session {
                model: self.clone(),
                server: usize::from(scope.connection == "db1"),
                token: scope.context.token,
                shapes: shapes.collect::<Result<_, _>>()?,
                opened_at: self.report.micros(),
            };
            session.travel().await?;
            Ok(Box::new(session) as Box<dyn Source>)
        })
    }
}

/// A connection to one server.
#[derive(Clone)]
struct Session {
    model: Modelled,
    server: usize,
    token: u64,
    shapes: Vec<Shape>,
    opened_at: u64,
}

impl Session {
    /// Waits for one message.
    async fn travel(&self) -> Result<(), Failure> {
        let latency = self.model.random.lock().span(Duration::ZERO, self.model.plan.latency);
        sleep(latency).await;
        if self.opened_at < self.model.databases.lock().servers[self.server].down_until {
            return Err(Failure::restart("the server is down".into()));
        }
        Ok(())
    }

    /// Runs a query, which gets the present time.
    async fn query<T>(&self, answer: impl FnOnce(&mut Databases, u64) -> T) -> Result<T, Failure> {
        self.travel().await?;
        let answer = answer(&mut self.model.databases.lock(), self.model.report.micros());
        self.travel().await.map(|()| answer)
    }

    fn span(&self, start: Point, end: Point) -> Span {
        Span { stream: "log".into(), start: if self.server == 0 { start } else { Point::default() }, end }
    }

    /// The commits that meet a condition.
    fn cursor(&self, databases: &Databases, condition: impl Fn(&Commit) -> bool) -> Cursor {
        let commits = (0..).zip(&databases.servers[self.server].log).filter(|(_, commit)| condition(commit));
        commits.map(|(number, _)| self.span(Point(number, 0), Point(number + 1, 0))).collect()
    }

    /// The place of a table of the scope.
    fn place(&self, table: usize) -> Place {
        Place::new(self.server, table % NAMES)
    }

    fn row(&self, table: usize, order: Order) -> SourceRow {
        self.shapes[table].row(&mut |column, out| {
            let json = match (COLUMNS[column], order.defect) {
                ("region", Some(Defect::NullInKey)) => "null".to_owned(),
                ("region", _) => "\"eu\"".to_owned(),
                ("id", _) => order.id.to_string(),
                ("user", Some(Defect::Undecodable)) => return Err("the text is not UTF-8".into()),
                ("user", _) => format!("\"u{}\"", order.user),
                _ => order.w.to_string(),
            };
            out.extend_from_slice(json.as_bytes());
            Ok(())
        })
    }

    /// The events of a commit. As in a real log, only the rows of linked tables have numbers.
    fn events(&self, number: u64, commit: &Commit) -> VecDeque<Event> {
        let mut events = VecDeque::new();
        let mut at = Point(number, 0);
        for change in &commit.changes {
            for first in (0..self.shapes.len()).step_by(NAMES) {
                let kind = self.kind(first, *change);
                let end = if matches!(kind, EventKind::Cascaded { .. }) { at } else { Point(number, at.1 + 1) };
                let span = if end == at { Span { start: at, ..self.span(at, at) } } else { self.span(at, end) };
                events.push_back(Event { span, kind });
                at = end;
            }
        }
        events.push_back(Event { span: self.span(Point(number, 0), Point(number + 1, 0)), kind: EventKind::Passed });
        events
    }

    /// What a change does to the part whose tables begin with this index.
    fn kind(&self, first: usize, change: Change) -> EventKind {
        match change {
            Change::Truncate(place) => EventKind::Altered(vec![first + place.table]),
            Change::Cascade(place, user) => {
                let values = vec![format!("\"u{user}\"")];
                let parent =
                    Reference { columns: ["user".to_owned()].into(), values, is_exact: false, deletes_children: true };
                EventKind::Cascaded { table: first + place.table, parent: (user > 0).then_some(parent) }
            }
            Change::Row(old, new) => {
                let table = first + old.or(new).expect("a change has a row").place.table;
                let is_unchanged = |new: &Order| {
                    new.w <= OMITTING_WRITES_MAX && old.is_some_and(|old| (old.user, old.defect) == (new.user, None))
                };
                let logged =
                    |new: Order| match self.model.plan.omits_values && is_unchanged(&new) && new.defect.is_none() {
                        true => {
                            SourceRow { kept: vec!["user".to_owned()], ..self.row(table, Order { user: USERS, ..new }) }
                        }
                        false => self.row(table, new),
                    };
                EventKind::Changed { table, old: old.map(|old| self.row(table, old).key), new: new.map(logged) }
            }
        }
    }
}

impl Source for Session {
    fn begin(&self) -> Call<'_, Cursor> {
        Box::pin(self.query(|databases, _| self.cursor(databases, |_| true)))
    }

    fn follow<'a>(&'a self, from: &'a Cursor, applied: &'a Cursor) -> Call<'a, Box<dyn Log>> {
        Box::pin(async move {
            let Session { server, token, .. } = self;
            self.model
                .report
                .event(format_args!("token {token} follows db{server} from {from:?}, applied {applied:?}"));
            let is_kept = self.query(|databases, _| {
                assert!(applied.includes(from) && self.cursor(databases, |_| true).includes(applied), "a wrong cursor");
                databases.token = databases.token.max(*token);
                from.includes(&databases.servers[*server].purged)
            });
            if !is_kept.await? {
                return Err(Failure::stop("the runner needs a part of the log that was confirmed".into()));
            }
            // The log begins with the whole transaction in which the cursor ends.
            let next = from.intervals().next().map_or(0, |(_, _, end)| end.0);
            Ok(Box::new(Following { session: self.clone(), next, rest: VecDeque::new(), pause: Duration::ZERO })
                as Box<dyn Log>)
        })
    }

    fn end(&self) -> Call<'_, Cursor> {
        Box::pin(self.query(|databases, now| self.cursor(databases, |commit| commit.visible_at <= now)))
    }

    fn confirm(&self, stored: &Cursor) {
        if self.server == 1 {
            let server = &mut self.model.databases.lock().servers[self.server];
            server.purged = server.purged.union(stored);
        }
    }

    fn tables(&self) -> Option<&dyn Tables> {
        Some(self)
    }
}

impl Tables for Session {
    fn describe(&self) -> Call<'_, Vec<Option<Schema>>> {
        let schema = move |table| {
            let (columns, primary) = (COLUMNS.map(String::from).into(), vec!["id".to_owned()]);
            let schema = Schema { columns, primary, fingerprint: "constant".into(), ..Schema::default() };
            PLACES.contains(&self.place(table)).then_some(schema)
        };
        Box::pin(self.query(move |_, _| (0..self.shapes.len()).map(schema).collect()))
    }

    fn wait_until_visible<'a>(&'a self, _tables: Range<usize>, applied: &'a Cursor) -> Call<'a, ()> {
        Box::pin(async move {
            let rest = self.query(|databases, now| {
                let end = applied.end("log").unwrap_or_default();
                let begun =
                    (0..).zip(&databases.servers[self.server].log).filter(|(number, _)| Point(*number, 0) < end);
                begun.map(|(_, commit)| commit.visible_at.saturating_sub(now)).max()
            });
            sleep(Duration::from_micros(rest.await?.unwrap_or(0))).await;
            Ok(())
        })
    }

    fn read<'a>(&'a self, table: usize, after: Option<&'a str>) -> Call<'a, Chunk> {
        Box::pin(self.query(move |databases, now| {
            let first = after.map_or(0, |after| after.parse::<u64>().expect("an id") + 1);
            let limit = self.model.random.lock().within(1, self.model.plan.chunk_rows) as usize;
            let rows = (first..IDS.end).filter_map(|id| databases.visible(self.place(table), id, now));
            let rows: Vec<Order> = rows.take(limit).collect();
            let next = rows.get(limit - 1).map(|last| last.id.to_string());
            Chunk { rows: rows.into_iter().map(|row| self.row(table, row)).collect(), next }
        }))
    }

    fn look_up<'a>(&'a self, table: usize, keys: &'a [Vec<String>]) -> Call<'a, Found> {
        Box::pin(self.query(move |databases, now| {
            let ids = IDS.rev().filter(|id| keys.contains(&vec![id.to_string()]));
            let rows = ids.filter_map(|id| databases.visible(self.place(table), id, now));
            rows.map(|row| self.row(table, row)).collect::<Vec<_>>().into()
        }))
    }
}

/// An open log.
struct Following {
    session: Session,
    /// The number of the next commit, and the events of the last one that are not sent yet.
    next: u64,
    rest: VecDeque<Event>,
    /// The pause before the next message.
    pause: Duration,
}

impl Following {
    /// Some of the events that are due. They can end inside a transaction.
    fn take(&mut self) -> Vec<Event> {
        let Modelled { databases, random, report, plan } = &self.session.model;
        let (server, now, mut events) = (&databases.lock().servers[self.session.server], report.micros(), Vec::new());
        let is_due = |commit: &&Commit| commit.sent_at.max(server.stalled_until) <= now;
        loop {
            if self.rest.is_empty()
                && let Some(commit) = server.log.get(self.next as usize).filter(is_due)
            {
                self.rest = self.session.events(self.next, commit);
                self.next += 1;
            }
            let Some(event) = (server.stalled_until <= now).then(|| self.rest.pop_front()).flatten() else { break };
            let Point(number, rows) = event.span.end;
            let filler = Event { span: event.span.clone(), kind: EventKind::Passed };
            events.push(event);
            if plan.has_cuts && rows == 1 && number.is_multiple_of(LARGE_EVERY) {
                report.count("large transactions sent");
                events.extend(std::iter::repeat_n(filler, CHUNK_ROWS_MAX + 100));
                self.pause = random.lock().span(Duration::ZERO, LARGE_PAUSE_MAX);
                break;
            }
            if random.lock().per_mille(LAST_EVENT_PER_MILLE) {
                break;
            }
        }
        events
    }
}

impl Log for Following {
    fn next(&mut self) -> Call<'_, Vec<Event>> {
        Box::pin(async {
            sleep(std::mem::take(&mut self.pause)).await;
            loop {
                let events = self.take();
                self.session.travel().await?;
                if !events.is_empty() {
                    return Ok(events);
                }
                sleep(POLL).await;
            }
        })
    }
}
