//! The sink for webhooks.
//!
//! A call divides its records among *lanes* by the hash of their keys. Each lane has one batch in flight, and the call
//! ends after all lanes. So the versions of a key stay in order, although small calls use fewer lanes.
//!
//! A refused batch is halved until one record remains. That record counts as refused only if the receiver then accepts
//! an empty list and refuses the record again. So a receiver that refuses everything causes no dead letter, not even at
//! the moment of its repair. A batch that is too large, or may have overloaded the receiver, also makes later ones smaller.

use std::sync::atomic::AtomicUsize;
use std::sync::atomic::Ordering::Relaxed;
use std::time::Duration;

use futures::future::{BoxFuture, try_join_all};
use parking_lot::Mutex;
use tokio::sync::RwLock;
use trivet_base::runtime::{Instant, sleep, sleep_until};

use super::batch_size::{BYTES_MAX, BatchSize};
use super::interface::{Context, Failure, Refused, Sent, Sink};
use super::receiver::{Answer, TransientFailure, WebhookReceiver};
use super::transport;
use crate::connections::Webhook;
use crate::position::Position;
use crate::record::Record;

/// The default of `to.batch_rows`.
const BATCH_RECORDS_DEFAULT: usize = 500;
/// Maximum number of requests in flight.
const LANES_MAX: usize = 8;
/// After this many failures in a row, one lane probes the receiver and the others wait.
const FAILURES_MAX: usize = 5;

/// Posts the records of a link.
pub struct WebhookSink {
    receiver: WebhookReceiver,
    context: Context,
    /// Maximum number of records in a request.
    records_max: usize,
    size: Mutex<BatchSize>,
    /// The failures of all lanes since the last accepted request.
    failures: AtomicUsize,
    /// Requests share this lock. The lane that probes holds it alone, also during its pauses.
    turn: RwLock<()>,
    /// The end of the pause that the receiver has requested. It holds for all lanes.
    quiet_until: Mutex<Instant>,
}

/// The requests that decide about a single record.
#[derive(Clone, Copy)]
enum DeliveryStep {
    First,
    Empty,
    Again,
}

impl WebhookSink {
    /// The sink of a link to this webhook.
    pub fn new(webhook: &Webhook, context: Context) -> WebhookSink {
        let receiver = WebhookReceiver::new(webhook, &context.name, context.clock.clone());
        let quiet_until = Mutex::new(context.clock.now());
        let records_max = context.link.to.batch_rows.map_or(BATCH_RECORDS_DEFAULT, |rows| rows as usize);
        WebhookSink {
            receiver,
            context,
            records_max,
            size: Mutex::default(),
            failures: AtomicUsize::new(0),
            turn: RwLock::new(()),
            quiet_until,
        }
    }

    /// Sends the records with these indexes, in order.
    async fn send_lane(&self, records: &[Record], lane: Vec<usize>) -> Result<Vec<Refused>, Failure> {
        let mut stack = vec![lane.as_slice()];
        let mut refused = Vec::new();
        while let Some(part) = stack.pop() {
            let Some(&index) = part.first() else { continue };
            let (count, delivered) = self.deliver(records, part).await;
            stack.push(&part[count..]);
            match delivered {
                Ok(()) => {}
                Err(_) if count > 1 => stack.extend([&part[count / 2..count], &part[..count / 2]]),
                Err(reason) if matches!(records[index], Record::Row(_)) => {
                    refused.push(Refused::bad_row(index, reason))
                }
                Err(reason) => {
                    return Err(Failure::stop(format!(
                        "{reason} to a marker: make it accept the types sweep_begin and sweep_end, then run `trivet \
                         link resume {}`",
                        self.context.name
                    )));
                }
            }
        }
        Ok(refused)
    }

    /// Posts a batch from the start of `part` until the receiver accepts or refuses it. Returns the number of its records,
    /// and the reason of a refusal.
    async fn deliver(&self, records: &[Record], part: &[usize]) -> (usize, Result<(), String>) {
        let mut pauses = transport::pauses();
        let mut step = DeliveryStep::First;
        let mut probing = None;
        let mut last_count = 0;
        let is_down = || self.failures.load(Relaxed) >= FAILURES_MAX;

        loop {
            let quiet_until = *self.quiet_until.lock();
            if self.context.clock.now() < quiet_until {
                sleep_until(quiet_until).await;
                continue;
            }

            // While the receiver is down, one lane takes the lock alone and probes it. The others wait for the lock.
            let shared = if probing.is_none() { Some(self.turn.read().await) } else { None };
            if shared.is_some() && is_down() {
                drop(shared);
                let alone = self.turn.write().await;
                probing = is_down().then_some(alone);
                continue;
            }

            let (count, answer) = match step {
                DeliveryStep::First => self.post(records, part).await,
                DeliveryStep::Empty => (0, self.receiver.post_empty().await),
                DeliveryStep::Again => self.post(records, &part[..1]).await,
            };
            drop(shared);

            // The search for a size that works must not wait longer at each step.
            if (2..last_count).contains(&count) {
                pauses.reset();
            }
            last_count = count;
            if matches!(answer, Answer::Accepted) {
                self.failures.store(0, Relaxed);
                probing = None;
                pauses.reset();
            }

            step = match (answer, step) {
                (Answer::Accepted, DeliveryStep::Empty) => DeliveryStep::Again,
                (Answer::Accepted, _) => return (count, Ok(())),
                (Answer::TooLarge(_), _) if count > 1 => DeliveryStep::First,
                (Answer::Refused(_) | Answer::TooLarge(_), DeliveryStep::First) if count == 1 => DeliveryStep::Empty,
                (Answer::Refused(why), DeliveryStep::Empty) => {
                    self.fail(why, pauses.next()).await;
                    DeliveryStep::First
                }
                (Answer::Refused(reason) | Answer::TooLarge(reason), _) => return (count, Err(reason)),
                (Answer::Failed(TransientFailure { why, pause, .. }), _) => {
                    let until = (self.context.clock.now() + pause).max(*self.quiet_until.lock());
                    *self.quiet_until.lock() = until;
                    self.fail(why, pauses.next()).await;
                    step
                }
            };
        }
    }

    /// Posts as many of the first records of `part` as a request may have, and learns from the answer. Returns their number.
    async fn post(&self, records: &[Record], part: &[usize]) -> (usize, Answer) {
        let allowance = self.size.lock().allow();
        let offered = &part[..part.len().min(self.records_max)];
        let table = &self.context.link.from.table;
        let (body, count) = self.receiver.body(table, offered.iter().map(|at| &records[*at]), allowance.bytes);

        let bytes = body.len();
        let answer = self.receiver.post(body).await;
        match answer {
            Answer::Accepted => self.size.lock().note_accepted(allowance, bytes, count < offered.len()),
            Answer::TooLarge(_) if count > 1 => self.size.lock().note_too_large(allowance, bytes),
            Answer::Failed(TransientFailure { may_be_overload: true, .. }) if count > 1 => {
                self.size.lock().note_failed(allowance, bytes, self.context.clock.now());
            }
            _ => {}
        }
        (count, answer)
    }

    async fn fail(&self, why: String, pause: Duration) {
        self.failures.fetch_add(1, Relaxed);
        self.context.error.set(why);
        sleep(pause).await;
    }
}

impl Sink for WebhookSink {
    fn resume(&mut self, saved: Position) -> BoxFuture<'_, Result<Position, Failure>> {
        Box::pin(async { Ok(saved) })
    }

    fn send<'a>(&'a mut self, records: &'a [Record], _: &'a Position) -> BoxFuture<'a, Result<Sent, Failure>> {
        Box::pin(async move {
            let lanes = lanes(records, self.records_max);
            let lanes = try_join_all(lanes.into_iter().map(|lane| self.send_lane(records, lane))).await?;
            let mut refused: Vec<Refused> = lanes.into_iter().flatten().collect();
            refused.sort_unstable_by_key(|row| row.index);
            Ok(Sent::Delivered(refused))
        })
    }
}

/// The indexes of the records of each lane. A smaller [`BatchSize`] adds no lanes, because the receiver may be overloaded.
fn lanes(records: &[Record], records_max: usize) -> Vec<Vec<usize>> {
    let bytes: usize = records.iter().map(Record::bytes).sum();
    let batches = records.len().div_ceil(records_max).max(bytes.div_ceil(BYTES_MAX));
    // Lanes fill unevenly. With a spare one, they rarely need a second request.
    let count = if batches > 1 { LANES_MAX.min(batches + 1) } else { 1 };

    let mut lanes = vec![Vec::new(); count];
    for (index, record) in records.iter().enumerate() {
        let hash = if let Record::Row(row) = record { crc32fast::hash(&row.key) } else { 0 };
        lanes[hash as usize % count].push(index);
    }
    lanes
}
