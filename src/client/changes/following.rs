//! Follows the changes of a table, with one request in flight per shard.
//!
//! The first request returns at once. Its response fixes the start position and divides the followed keys into ranges,
//! one per shard. A consumer that only wants changes made from now on can send this request early
//! ([`Following::begin_ahead`]).
//!
//! After that, each range has its own repeated request, which waits at the shard until there are changes. So a change
//! in one range does not interrupt the requests of the others. If a shard is split, its range is divided too. If shards
//! are merged, their ranges stay separate, but the cursor combines adjacent ranges at the same position.
//!
//! Promise: the cursor of a page covers exactly what was returned up to and including that page. Dropping the future of
//! [`Following::next`] loses nothing. Temporary errors are retried, while the age of the pages grows. Errors that
//! prevent any progress (`is_final`) are returned to the caller, which may call again.
//!
//! Bounds: for each range, at most one response is buffered, even if the caller reads slowly. The next request is sent
//! only while the caller waits for a page.
//!
//! The client uses this module, and so does the gRPC service of a node for change streams.

use std::time::Duration;

use bytes::Bytes;
use futures::StreamExt;
use futures::future::BoxFuture;
use futures::stream::FuturesUnordered;
use trivet_base::keyspace::{ChangesCursor, Layout, Part, bounds_of_view};
use trivet_base::runtime::{self, Backoff, Clock, Instant};
use trivet_base::types::{Answer, ChangesPage, ChangesRequest, Error, Header, Kind, Reason, Result};

/// How long a request waits at the shard for changes: half of the timeout of an attempt, so that the attempt does not
/// time out.
const WAIT: Duration = Duration::from_millis(500);
/// First and longest pause before a failed request is repeated.
const PAUSE_FIRST: Duration = Duration::from_millis(20);
const PAUSE_LONGEST: Duration = Duration::from_millis(500);

/// Sends the requests of a consumer.
pub trait Ask: Send {
    /// Requests one page. May be called again before the previous request has completed.
    fn ask(&self, request: ChangesRequest) -> BoxFuture<'static, Result<Answer<ChangesPage>>>;
    /// How the keys of the table are encoded. Known after the first response.
    fn layout(&self) -> Result<Layout>;
    /// Whether the table is known to be a view.
    fn is_view(&self) -> bool;
}

/// The response to the request of one range.
struct RangeResponse {
    number: usize,
    sent_at: Instant,
    result: Result<Answer<ChangesPage>>,
}

/// The request that fixes the start position.
struct FirstRequest {
    sent_at: Instant,
    answer: BoxFuture<'static, Result<Answer<ChangesPage>>>,
}

/// A followed key range within one shard, with its own requests.
struct FollowedRange {
    part: Part,
    proven: ProvenTimes,
    pauses: Backoff,
}

/// The times before which the caller has received all changes of a range.
#[derive(Clone, Copy)]
struct ProvenTimes {
    /// For the changes that this cluster has acknowledged.
    here: Option<Instant>,
    /// For the changes that the primary of a mirror has acknowledged.
    source: Option<Instant>,
}

impl ProvenTimes {
    /// The ages refer to the time at which the node answered. That time is unknown here, so this subtracts them from the
    /// time of the request, which was earlier.
    fn from_header(header: &Header, sent_at: Instant) -> ProvenTimes {
        let time = |age: Option<Duration>| sent_at.checked_sub(age?);
        ProvenTimes { here: time(header.age), source: time(header.source_age) }
    }
}

/// The pause before the next request of a range.
#[derive(Clone, Copy)]
enum Delay {
    None,
    /// The previous request failed with a temporary error. The pause grows with each such error.
    Backoff,
}

/// The state of one consumer.
pub struct Following<A> {
    ask: A,
    clock: Clock,
    /// The original request, with the cursor from which the consumer started.
    request: ChangesRequest,
    layout: Option<Layout>,
    pieces: Vec<Option<FollowedRange>>,
    in_flight: FuturesUnordered<BoxFuture<'static, RangeResponse>>,
    /// The first request. None after its response was processed.
    first: Option<FirstRequest>,
    /// The header of the latest response.
    header: Option<Header>,
}

/// Whether an error prevents any progress. Other errors are temporary.
pub(crate) fn is_final(error: &Error) -> bool {
    let passes =
        matches!(error.kind(), Kind::Redirect | Kind::Refresh | Kind::Unavailable | Kind::Undetermined | Kind::BackOff);
    !passes || matches!(error.reason, Reason::WrongCluster | Reason::SourceBehind)
}

impl<A: Ask> Following<A> {
    /// Creates a consumer for `request`, whose `wait` is the interval after which a page is returned even without
    /// changes.
    pub fn new(ask: A, clock: Clock, request: ChangesRequest) -> Following<A> {
        let pieces = Vec::new();
        let in_flight = FuturesUnordered::new();
        Following { ask, clock, request, layout: None, pieces, in_flight, first: None, header: None }
    }

    /// Sends the first request at once, in a separate task. `until_begun` is dropped when the request has completed,
    /// whether or not it succeeded.
    pub fn begin_ahead(&mut self, until_begun: impl Send + 'static) {
        let FirstRequest { sent_at, answer } = self.first_request();
        let task = runtime::spawn(async move {
            let _until_begun = until_begun;
            answer.await
        });
        let answer = async {
            task.await.unwrap_or_else(|_| Err(Error::internal("the first request for changes was cancelled")))
        };
        self.first = Some(FirstRequest { sent_at, answer: Box::pin(answer) });
    }

    /// Returns the next page as soon as there are changes. If there are none within the interval, returns an empty page
    /// with a cursor and an age.
    pub async fn next(&mut self) -> Result<Answer<ChangesPage>> {
        if self.layout.is_none() {
            let page = self.begin().await?;
            if !page.body.changes.is_empty() {
                return Ok(page);
            }
        }

        let until = self.clock.now() + self.request.wait;
        loop {
            // `timeout_at` polls the requests first, so an available response is returned even if the time is over.
            let Some(received) = runtime::timeout_at(until, self.in_flight.next()).await else { break };
            let Some(RangeResponse { number, sent_at, result }) = received else {
                // There is nothing to follow, because no key can lie within the bounds.
                runtime::sleep_until(until).await;
                break;
            };

            match result.and_then(|page| self.take(number, sent_at, page)) {
                Ok(changes) if changes.is_empty() => {}
                Ok(changes) => return self.page(changes),
                Err(error) => {
                    let last = is_final(&error);
                    self.ask_again(number, if last { Delay::None } else { Delay::Backoff });
                    if last {
                        return Err(error);
                    }
                }
            }
        }

        self.page(Vec::new())
    }

    /// If the table is a view, converts the bounds to the form in which the node uses them. This must happen before the
    /// cursor is decoded, because a cursor is only valid for exactly the same bounds.
    fn write_bounds_as_stored(&mut self) {
        if self.ask.is_view() {
            self.request.bounds = bounds_of_view(&self.request.bounds);
        }
    }

    /// Requests the start position for all followed keys, without waiting for changes.
    fn first_request(&mut self) -> FirstRequest {
        self.write_bounds_as_stored();
        let sent_at = self.clock.now();
        FirstRequest { sent_at, answer: self.ask.ask(ChangesRequest { wait: Duration::ZERO, ..self.request.clone() }) }
    }

    /// Returns the response to the first request, and when the request was sent. If this future is dropped, the request
    /// stays in `first` and the next call continues to wait for it.
    async fn first_answer(&mut self) -> (Instant, Result<Answer<ChangesPage>>) {
        let question = self.first.take().unwrap_or_else(|| self.first_request());
        let first = self.first.insert(question);
        let answered = (first.sent_at, (&mut first.answer).await);
        self.first = None;
        answered
    }

    /// Waits for the first response, which fixes the start position, and starts one request per range.
    async fn begin(&mut self) -> Result<Answer<ChangesPage>> {
        let ahead = self.first.is_some();
        let (mut sent_at, mut first) = self.first_answer().await;
        if ahead && first.is_err() {
            // The request was sent early and may have failed long ago, so try again.
            (sent_at, first) = self.first_answer().await;
        }
        let first = first?;

        let layout = self.ask.layout()?;
        // Convert the bounds again: before the first response, the client may not have known that the table is a view.
        self.write_bounds_as_stored();
        let cursor = ChangesCursor::decode(&first.body.cursor, &layout, &self.request.bounds)?;
        self.layout = Some(layout);

        let proven = ProvenTimes::from_header(&first.header, sent_at);
        self.header = Some(first.header);
        for part in cursor.parts {
            self.follow(part, proven);
        }
        self.page(first.body.changes)
    }

    /// Builds a page of these changes. Its cursor contains the current positions of all ranges.
    fn page(&self, changes: Vec<trivet_base::types::Change>) -> Result<Answer<ChangesPage>> {
        let unbegun = || Error::internal("a page of changes was built before the first response arrived");
        let layout = self.layout.as_ref().ok_or_else(unbegun)?;
        let mut header = self.header.clone().ok_or_else(unbegun)?;

        let mut pieces: Vec<&FollowedRange> = self.pieces.iter().flatten().collect();
        // A range without a request would miss changes, and one with two requests would report them twice.
        let ranges = pieces.len();
        let requests = self.in_flight.len();
        assert!(ranges == requests, "{ranges} ranges are followed with {requests} requests");
        pieces.sort_by(|one, other| one.part.start.cmp(&other.part.start));

        // The page is as old as its oldest range. If the age of any range is unknown, so is that of the page.
        let age = |oldest: Option<Option<Instant>>| Some(self.clock.now().saturating_duration_since(oldest??));
        header.age = age(pieces.iter().map(|piece| piece.proven.here).min());
        header.source_age = age(pieces.iter().map(|piece| piece.proven.source).min());

        let mut cursor = ChangesCursor { parts: pieces.into_iter().map(|piece| piece.part.clone()).collect() };
        cursor.join();
        let cursor: Bytes = cursor.encode(layout, &self.request.bounds);
        Ok(Answer { header, body: ChangesPage { changes, cursor } })
    }

    /// Moves a range to the position after this response, and returns the changes in the response.
    fn take(
        &mut self,
        number: usize,
        sent_at: Instant,
        page: Answer<ChangesPage>,
    ) -> Result<Vec<trivet_base::types::Change>> {
        let layout = self
            .layout
            .as_ref()
            .ok_or_else(|| Error::internal("a response for a key range arrived before the start position was known"))?;
        let cursor = ChangesCursor::decode(&page.body.cursor, layout, &self.request.bounds)?;
        let proven = ProvenTimes::from_header(&page.header, sent_at);
        self.header = Some(page.header);

        // Several parts mean that the shard was split. Each of them is then followed as a range of its own.
        let same = matches!(&cursor.parts[..], [_]);
        let Some(before) = self.pieces[number].take() else { return Ok(Vec::new()) };
        for part in cursor.parts {
            let proven = ProvenTimes { here: proven.here.max(before.proven.here), ..proven };
            if same {
                let pauses = Backoff::new(PAUSE_FIRST, PAUSE_LONGEST);
                self.pieces[number] = Some(FollowedRange { part, proven, pauses });
                self.ask_again(number, Delay::None);
            } else {
                self.follow(part, proven);
            }
        }
        Ok(page.body.changes)
    }

    fn follow(&mut self, part: Part, proven: ProvenTimes) {
        let free = self.pieces.iter().position(Option::is_none);
        let piece = Some(FollowedRange { part, proven, pauses: Backoff::new(PAUSE_FIRST, PAUSE_LONGEST) });
        let number = match free {
            Some(free) => {
                self.pieces[free] = piece;
                free
            }
            None => {
                self.pieces.push(piece);
                self.pieces.len() - 1
            }
        };
        self.ask_again(number, Delay::None);
    }

    /// Sends the next request for a range.
    fn ask_again(&mut self, number: usize, delay: Delay) {
        let (Some(layout), Some(piece)) = (&self.layout, &mut self.pieces[number]) else { return };
        let alone = ChangesCursor { parts: vec![piece.part.clone()] };
        let cursor = Some(alone.encode(layout, &self.request.bounds));
        let wait = WAIT.min(self.request.wait);
        let question = self.ask.ask(ChangesRequest { cursor, after: None, wait, ..self.request.clone() });
        let pause = match delay {
            Delay::None => Duration::ZERO,
            Delay::Backoff => piece.pauses.next(),
        };

        let clock = self.clock.clone();
        self.in_flight.push(Box::pin(async move {
            if !pause.is_zero() {
                runtime::sleep(pause).await;
            }
            let sent_at = clock.now();
            RangeResponse { number, sent_at, result: question.await }
        }));
    }
}

#[cfg(test)]
mod tests {
    use std::collections::VecDeque;
    use std::sync::Arc;

    use parking_lot::Mutex;
    use trivet_base::types::{ClusterId, Epoch, NodeId, Position, Role, ScanBounds, ShardId, Timestamp};

    use super::*;

    /// A table that returns prepared pages.
    struct Script(Arc<Mutex<VecDeque<ChangesPage>>>);

    impl Ask for Script {
        fn ask(&self, _: ChangesRequest) -> BoxFuture<'static, Result<Answer<ChangesPage>>> {
            let pages = self.0.clone();
            Box::pin(async move {
                let page = pages.lock().pop_front();
                let page = page.ok_or_else(|| Error::new(Reason::Internal, "the script is over"))?;
                let header = Header {
                    cluster: ClusterId(1),
                    node: NodeId(1),
                    shard: ShardId(1),
                    epoch: Epoch(1),
                    role: Role::Leader,
                    as_of: Timestamp(2),
                    age: None,
                    degraded: false,
                    source_age: None,
                };
                Ok(Answer { header, body: page })
            })
        }

        fn layout(&self) -> Result<Layout> {
            Ok(Layout::system())
        }

        fn is_view(&self) -> bool {
            false
        }
    }

    #[tokio::test(start_paused = true)]
    async fn a_change_consumer_continues_after_a_response_with_an_invalid_cursor() {
        let (start, end) = Layout::system().table_range();
        let part = Part { start, end, position: Some(Position::after(Timestamp(1))) };
        let cursor = ChangesCursor { parts: vec![part] }.encode(&Layout::system(), &ScanBounds::All);
        let change = trivet_base::types::Change {
            key: Bytes::from_static(b"k"),
            timestamp: Timestamp(2),
            value: None,
            expires_ms: None,
            previous: None,
        };
        let page = |changes, cursor: &Bytes| ChangesPage { changes, cursor: cursor.clone() };
        let pages =
            [page(vec![], &cursor), page(vec![], &Bytes::from_static(b"invalid")), page(vec![change.clone()], &cursor)];
        let request = ChangesRequest {
            bounds: ScanBounds::All,
            cursor: None,
            after: None,
            with_previous: false,
            only: None,
            changes_max: 10,
            wait: Duration::from_secs(5),
            until: None,
        };
        let script = Script(Arc::new(Mutex::new(pages.into())));
        let mut following = Following::new(script, Clock::system(), request);
        following.next().await.expect_err("the cursor is invalid");
        assert_eq!(following.next().await.expect("the next response is valid").body.changes, [change]);
    }
}
