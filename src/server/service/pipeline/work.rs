//! The entries that run on a stream: calls, batches of gets, the probe, and the wait for new rules.

use std::net::{IpAddr, Ipv4Addr};
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use prost::Message;
use tokio::sync::watch;
use trivet_base::runtime::{self, Instant, Wait, waiting};
use trivet_base::types::{Class, Error, Result};
use trivet_node::router;
use trivet_node::security::Permit;
use trivet_wire::proto::v1::{self, Answer, Call};
use trivet_wire::{self as wire, IncomingCall};

use super::gets::{BatchAnswers, GetBatch};
use crate::service::deadline;
use crate::service::edge::Edge;
use crate::service::measure::SentBy;
use crate::service::metrics::Method;
use crate::service::parts::{Recheck, SizeLimit};
use crate::service::steering::{CallSender, Steered};
use crate::service::subjects::RowCall;

/// An entry of a stream.
pub(super) struct StartedEntry {
    pub edge: Edge,
    pub work: EntryWork,
    pub size: usize,
    /// When the call arrived, or when the probe ends its sleep.
    pub at: Instant,
}

/// What an entry does.
pub(super) enum EntryWork {
    /// Executes a call from this address. It is boxed, because its future keeps this value until the end.
    Call(Box<Call>, Option<IpAddr>, Option<Arc<Permit>>),
    /// Executes a batch of gets.
    Gets(Box<GetBatch>, Option<IpAddr>, Option<Arc<Permit>>),
    /// Measures how long calls wait for their turn.
    Probe,
    /// Waits until the rules change.
    Rules(watch::Receiver<u64>),
}

/// How an entry has ended.
#[allow(clippy::large_enum_variant, reason = "nearly all entries are calls")]
pub(super) enum EntryResult {
    Answer(Answer),
    Gets(BatchAnswers),
    Probe,
    Rules,
}

/// An entry that has ended.
pub(super) struct FinishedEntry {
    pub done: EntryResult,
    pub size: usize,
    pub method: Option<Method>,
    pub at: Instant,
}

/// Runs an entry to its end.
pub(super) async fn serve_call(started: StartedEntry) -> FinishedEntry {
    let StartedEntry { edge, work, size, at } = started;
    let (call, address, permit) = match work {
        EntryWork::Call(call, address, permit) => (call, address, permit),
        // These futures are boxed, because every call's future has space for them.
        EntryWork::Gets(gets, address, permit) => {
            let answered = Box::pin(gets.serve(&edge, address, permit)).await;
            return FinishedEntry { done: EntryResult::Gets(answered), size, method: Some(Method::Get), at };
        }
        EntryWork::Probe => {
            Box::pin(runtime::sleep_until(at)).await;
            return FinishedEntry { done: EntryResult::Probe, size, method: None, at };
        }
        EntryWork::Rules(mut changes) => {
            Box::pin(async move {
                if changes.changed().await.is_err() {
                    std::future::pending::<()>().await;
                }
            })
            .await;
            return FinishedEntry { done: EntryResult::Rules, size, method: None, at };
        }
    };
    let address = match caller_address(&call, permit.as_deref()) {
        Ok(named) => named.or(address),
        Err(error) => {
            edge.meters().failed(&error);
            return FinishedEntry {
                done: EntryResult::Answer(wire::answer(call.id, false, Err(error))),
                size,
                method: None,
                at,
            };
        }
    };
    // A call that a node relays for orders or queues may belong to a write that is half done.
    let is_from_node = call.forwarded || !call.caller_address.is_empty();
    let conditions = match &call.call {
        Some(v1::call::Call::Write(write)) => write.conditions.len() as u32,
        Some(v1::call::Call::Transact(transaction)) => transaction.conditions.len() as u32,
        _ => 0,
    };
    // Taken apart, because the future would otherwise keep the whole call.
    let IncomingCall {
        id,
        question,
        single,
        unless_version,
        partial,
        patience: timeout,
        forwarded,
        beyond_cut,
        table: table_id,
        rank,
        user,
        older,
        max_source_age,
        trace,
    } = wire::call(*call, edge.limits());
    // Few calls have these, so the future keeps only a pointer.
    let ages = match (older, max_source_age) {
        (None, None) => None,
        ages => Some(Box::new(ages)),
    };
    let (method, result) = match question {
        Ok((table, request)) => {
            let method = Method::of(&request);
            let deadline = at + deadline::granted(timeout);
            let rank = rank.unwrap_or_else(|| edge.processor().any_rank(Class::of(&request)));
            let recheck = Recheck::for_request(permit.as_ref().filter(|_| !forwarded), &request);
            if let Some(permit) = permit.as_ref().filter(|_| !forwarded) {
                permit.count();
            }

            let sender = CallSender { user: Some(&*user).filter(|user| !user.is_empty()), address };
            let mut context = router::Context { deadline, forwarded, table: table_id, rank, beyond_cut };
            let steered = edge.clear(permit.as_deref(), sender, &table, &request, &context).await;
            let result = match steered {
                Ok(Steered { rank, fallback, wait, attempt }) => {
                    context.rank = rank;
                    let size_limit = SizeLimit::on_stream(partial);
                    let sent_by = if forwarded { SentBy::Node } else { SentBy::Client };
                    let subject =
                        RowCall::new(&table, &request, CallSender { user: Some(&user), address }, permit.as_deref());
                    let result = match ages {
                        None if matches!(wait, Duration::ZERO) => {
                            let work = pin!(size_limit.execute(&edge, &table, request, context));
                            edge.measure(method, at, sent_by, trace, work).about(&subject).await
                        }
                        // Few calls get here, so they do not enlarge the future of every call.
                        _ => {
                            let edge = &edge;
                            let table = &table;
                            let (older, max_source_age) = ages.map(|ages| *ages).unwrap_or_default();
                            let work = Box::pin(async move {
                                if !wait.is_zero() {
                                    waiting(Wait::Queue, pin!(runtime::sleep(wait))).await;
                                }
                                let response = match older {
                                    Some(age) => {
                                        size_limit.execute_or_older(edge, table, request, context, age, fallback).await
                                    }
                                    None => size_limit.execute(edge, table, request, context).await,
                                };
                                response?
                                    .within_source_age(table, max_source_age)
                                    .inspect_err(|error| edge.meters().failed(error))
                            });
                            edge.measure(method, at, sent_by, trace, work).about(&subject).await
                        }
                    };
                    if let Some(attempt) = attempt {
                        edge.attempts().finish(*attempt, &result);
                    }
                    result
                }
                Err(error) => Err(error),
            };
            match recheck {
                Some(recheck) => (Some(method), recheck.allow(&table, result).await),
                None => (Some(method), result),
            }
        }
        Err(error) => {
            edge.meters().failed(&error);
            (None, Err(error))
        }
    };
    let mut answer = wire::answer(id, single, result);
    match &mut answer.answer {
        Some(v1::answer::Answer::Write(response)) => wire::name_failed_operation(response, conditions),
        Some(v1::answer::Answer::Get(response)) => response.omit_known_value(unless_version),
        _ => {}
    }
    if !is_from_node && let Err(error) = edge.answers().admit(|| bytes_read(&answer)) {
        edge.meters().failed(&error);
        answer = wire::answer(id, single, Err(error));
    }
    FinishedEntry { done: EntryResult::Answer(answer), size, method, at }
}

/// Executes a call of this node's own client, which has all rights. Limits, rules and metrics apply as on a stream.
pub(in crate::service) async fn serve_own_call(edge: Edge, call: Box<Call>) -> Answer {
    let at = edge.clock().now();
    let work = EntryWork::Call(call, Some(Ipv4Addr::LOCALHOST.into()), None);
    let finished = serve_call(StartedEntry { edge: edge.clone(), work, size: 0, at }).await;

    if let Some(method) = finished.method {
        edge.answered(method, at);
    }
    let EntryResult::Answer(answer) = finished.done else { unreachable!("a call ends with its answer") };
    answer
}

/// The size of an answer, or 0 if its call has had an effect.
fn bytes_read(answer: &Answer) -> usize {
    use v1::answer::Answer::{Claim, Feed, Write};
    match &answer.answer {
        Some(Write(v1::WriteResponse { applied: true, .. }) | Claim(_) | Feed(_)) => 0,
        _ => answer.encoded_len(),
    }
}

/// The address on whose behalf a node makes this call.
fn caller_address(call: &Call, permit: Option<&Permit>) -> Result<Option<IpAddr>> {
    if call.caller_address.is_empty() {
        return Ok(None);
    }
    permit.map_or(Ok(()), Permit::admit_node)?;
    call.caller_address.parse().map(Some).map_err(|_| Error::invalid("`caller_address` is no IP address: leave it out"))
}
