//! Reads the logs, and gives each table of the link its events.

use std::convert::Infallible;
use std::time::Duration;

use futures::future::{try_join, try_join_all};
use tokio::sync::{Semaphore, mpsc};
use trivet_base::runtime::planted::{self, Bug};
use trivet_base::runtime::sleep_until;

use super::feeder::StartedLink;
use super::pauses::StreamPauses;
use super::unfinished::UnfinishedTransaction;
use crate::context::Failure;
use crate::source::{CHUNK_BYTES_MAX, EVENT_BYTES_MIN, Event, EventKind, Log, Scope, Span};

/// Maximum number of bytes of events that wait for the writers. Each log can hold one more list.
const QUEUE_BYTES_MAX: usize = 4 * CHUNK_BYTES_MAX;
/// The least time between the starts of two batches with rows, so that a busy source causes few log entries.
const BATCH_EVERY: Duration = Duration::from_millis(20);

/// Events, each with the number of its server.
type Events = Vec<(usize, Event)>;

/// Reads the logs while the writers apply their earlier events.
pub async fn keep_following(link: &StartedLink<'_>, logs: Vec<Box<dyn Log>>) -> Result<Infallible, Failure> {
    let space = &Semaphore::new(QUEUE_BYTES_MAX);
    let lists_max = QUEUE_BYTES_MAX / EVENT_BYTES_MIN;
    let (sender, mut queue) = mpsc::channel(lists_max);
    let sender = &sender;

    let read = |(server, mut log): (usize, Box<dyn Log>)| async move {
        loop {
            // A failure waits in the queue, so that the events before it take effect.
            let events = link.servers.named(server, log.next()).await;
            let bytes: usize = events.iter().flatten().map(Event::queued_bytes).sum();
            let has_failed = events.is_err();
            let permit = space.acquire_many(bytes.min(QUEUE_BYTES_MAX) as u32).await;
            if sender.send((server, events, permit)).await.is_err() || has_failed {
                return Ok(());
            }
        }
    };

    let apply = async {
        let mut lists = Vec::new();
        let mut pauses = StreamPauses::default();
        let mut unfinished: Vec<_> = link.servers.sources.iter().map(|_| UnfinishedTransaction::default()).collect();
        loop {
            queue.recv_many(&mut lists, lists_max).await;
            let next = link.context.clock.now() + BATCH_EVERY;

            let holds_back = link.cutter.is_active() && !planted::is(Bug::CutInsideTransaction);
            let mut all = release(&mut unfinished, |_| !holds_back);
            let mut failure = None;
            for (server, events, _) in lists.drain(..) {
                match events.map(|events| if holds_back { unfinished[server].add(events) } else { events }) {
                    Ok(events) => all.extend(events.into_iter().map(|event| (server, event))),
                    Err(failed) => failure = Some(failed),
                }
            }

            let has_rows = all.iter().any(|(_, event)| event.bytes() > 0);
            let has_cascade = all.iter().any(|(_, event)| event.kind.is_cascade());
            link.apply(distribute(&link.servers.scopes[0], all)).await?;
            if let Some(failure) = failure {
                return Err(failure);
            }
            if has_cascade && holds_back {
                pauses.after_cascade(link).await?;
            }

            let large = release(&mut unfinished, UnfinishedTransaction::is_too_large);
            if !large.is_empty() {
                // If large transactions follow each other, this is the only moment between them.
                link.cut_now().await?;
                link.apply(distribute(&link.servers.scopes[0], large)).await?;
                link.note_progress();
            }
            if has_rows {
                link.note_progress();
                sleep_until(next).await;
            }
        }
    };

    let readers: Vec<_> = logs.into_iter().enumerate().map(read).collect();
    try_join(try_join_all(readers), apply).await.map(|(_, never)| never)
}

/// Takes the held events of the chosen servers.
fn release(unfinished: &mut [UnfinishedTransaction], is_chosen: impl Fn(&UnfinishedTransaction) -> bool) -> Events {
    let chosen = unfinished.iter_mut().enumerate().filter(|(_, held)| is_chosen(held));
    chosen.flat_map(|(server, held)| held.release().map(move |event| (server, event))).collect()
}

/// The events of each part, with the indexes that the tables have in that part. Every part passes all spans.
fn distribute(scope: &Scope, events: Events) -> Vec<Events> {
    if scope.parts.len() == 1 {
        return vec![events];
    }

    let mut by_part = vec![Events::new(); scope.parts.len()];
    for (server, Event { span, kind }) in events {
        let mut kind = Some(kind);
        for (part, events) in scope.parts.iter().zip(&mut by_part) {
            let first = part.tables.start;
            let own = match &mut kind {
                Some(
                    EventKind::Changed { table, .. } | EventKind::Cascaded { table, .. } | EventKind::Reshaped(table),
                ) if part.tables.contains(table) => {
                    *table -= first;
                    kind.take()
                }
                Some(EventKind::Altered(tables)) => {
                    let own = tables.iter().filter(|table| part.tables.contains(table));
                    Some(EventKind::Altered(own.map(|table| table - first).collect()))
                }
                Some(EventKind::Descended(key))
                    if part.tables.contains(&key.parent) || part.tables.contains(&key.child) =>
                {
                    Some(EventKind::Descended(key.clone()))
                }
                _ => None,
            };
            match own {
                Some(kind) => events.push((server, Event { span: span.clone(), kind })),
                None => pass(events, server, &span),
            }
        }
    }
    by_part
}

/// Adds a span without an effect. It extends the last one if it can, so that a link with many tables stays cheap.
fn pass(events: &mut Events, server: usize, span: &Span) {
    if span.start >= span.end {
        return;
    }

    if let Some((last_server, Event { span: last, kind: EventKind::Passed })) = events.last_mut()
        && (*last_server, &last.stream) == (server, &span.stream)
        && span.start <= last.end
        && last.start <= span.end
    {
        last.start = last.start.min(span.start);
        last.end = last.end.max(span.end);
    } else {
        events.push((server, Event { span: span.clone(), kind: EventKind::Passed }));
    }
}
