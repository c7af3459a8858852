//! The entries that run on a stream: calls, batches of gets, the probe, and the wait for new rules.

use std::net::IpAddr;
use std::pin::pin;
use std::sync::Arc;

use futures::future::BoxFuture;
use prost::Message;
use tokio::sync::watch;
use trivet_base::read_allowance::{self, Shortage};
use trivet_base::runtime::{self, Instant};
use trivet_base::types::{Class, Error, Request, Response, Result, TraceParent};
use trivet_node::router;
use trivet_node::security::Permit;
use trivet_wire::proto::v1::{self, Answer, Call};
use trivet_wire::{self as wire, IncomingCall};

use super::gets::{BatchAnswers, GetBatch};
use crate::service::deadline;
use crate::service::edge::Edge;
use crate::service::metrics::Method;
use crate::service::outbound::{ReadAccount, ReadOrigin, StreamShare};
use crate::service::parts::{Recheck, SizeLimit};
use crate::service::row_call::{ReadOptions, RowCall};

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
    Call(Box<Call>, Option<IpAddr>, Option<Arc<Permit>>, StreamShare),
    /// Executes the call of another service.
    Service(BoxFuture<'static, Answer>),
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

impl FinishedEntry {
    /// The size of its answer. Zero if it is no single call.
    pub fn answer_bytes(&self) -> usize {
        if let EntryResult::Answer(answer) = &self.done { answer.encoded_len() } else { 0 }
    }
}

/// How to encode the answer to a call.
struct AnswerForm {
    id: u64,
    /// Whether the call is a get of one key, whose answer has a type of its own.
    single: bool,
    /// The version whose value the caller has already.
    unless_version: Option<u64>,
    /// The number of conditions of a write.
    conditions: u32,
    /// Whether a node has forwarded the call, or if one of the previous release relays it for orders or queues.
    is_from_node: bool,
}

/// A valid call.
struct DecodedCall {
    call: RowCall,
    /// `None` once the call executes. The future of a call would keep a copy of a request that it had moved.
    request: Option<Request>,
    trace: Option<TraceParent>,
    /// The memory that the sending node has reserved for the answer of a read.
    reserved_bytes: Option<usize>,
}

/// Runs an entry to its end. Each kind has its own future, so none needs the memory of another.
pub(super) fn serve_entry(entry: StartedEntry) -> BoxFuture<'static, FinishedEntry> {
    let StartedEntry { edge, work, size, at } = entry;
    let finished = move |done, method| FinishedEntry { done, size, method, at };

    match work {
        EntryWork::Call(call, address, permit, stream) => Box::pin(async move {
            let (form, mut decoded) = decode_call(&edge, *call, address, permit, stream, at);
            let method = decoded.as_ref().ok().map(|decoded| decoded.call.method);
            let result = match decoded {
                Ok(ref mut decoded) => {
                    read_allowance::within(decoded.reserved_bytes, pin!(serve_call(&edge, decoded))).await
                }
                Err(error) => {
                    edge.meters().failed(&error);
                    Ok(Err(error))
                }
            };
            match result {
                Ok(result) => finished(EntryResult::Answer(encode_answer(&edge, form, result)), method),
                // The sender repeats the call, which counts then.
                Err(shortage) => finished(EntryResult::Answer(ask_for_memory(form.id, shortage)), None),
            }
        }),
        EntryWork::Service(serving) => Box::pin(async move { finished(EntryResult::Answer(serving.await), None) }),
        EntryWork::Gets(gets, address, permit) => {
            Box::pin(
                async move { finished(EntryResult::Gets(gets.serve(&edge, address, permit).await), Some(Method::Get)) },
            )
        }
        EntryWork::Probe => Box::pin(async move {
            runtime::sleep_until(at).await;
            finished(EntryResult::Probe, None)
        }),
        EntryWork::Rules(changes) => Box::pin(async move {
            await_new_rules(changes).await;
            finished(EntryResult::Rules, None)
        }),
    }
}

/// Never returns once the node has dropped its rules. The stream would otherwise start this entry again and again.
async fn await_new_rules(mut changes: watch::Receiver<u64>) {
    if changes.changed().await.is_err() {
        std::future::pending::<()>().await;
    }
}

/// Checks a call. An invalid one has an [`AnswerForm`] too, so that its error reaches the caller.
fn decode_call(
    edge: &Edge,
    call: Call,
    address: Option<IpAddr>,
    permit: Option<Arc<Permit>>,
    stream: StreamShare,
    arrived: Instant,
) -> (AnswerForm, Result<DecodedCall>) {
    let named_address = caller_address(&call, permit.as_deref());
    let is_from_node = call.forwarded || !call.caller_address.is_empty();
    let origin = match (call.forwarded, is_from_node) {
        (true, _) => ReadOrigin::Router,
        (false, true) => ReadOrigin::Library,
        (false, false) => ReadOrigin::Client,
    };
    let reserved_bytes = usize::try_from(call.reserved_bytes).ok().filter(|&bytes| bytes > 0);
    let conditions = match &call.call {
        Some(v1::call::Call::Write(write)) => write.conditions.len() as u32,
        Some(v1::call::Call::Transact(transaction)) => transaction.conditions.len() as u32,
        _ => 0,
    };

    let incoming = wire::call(call, edge.limits());
    let IncomingCall { id, single, unless_version, forwarded, beyond_cut, older, max_source_age, .. } = incoming;
    let form = AnswerForm { id, single, unless_version, conditions, is_from_node };
    let (address, table, request) = match (named_address, incoming.question) {
        (Ok(named), Ok((table, request))) => (named.or(address), table, request),
        (Err(error), _) | (_, Err(error)) => return (form, Err(error)),
    };

    let deadline = arrived + deadline::granted(incoming.patience);
    let rank = incoming.rank.unwrap_or_else(|| edge.processor().any_rank(Class::of(&request)));
    let call = RowCall {
        method: Method::of(&request),
        arrived,
        table: table.into(),
        user: Some(incoming.user).filter(|user| !user.is_empty()),
        address,
        permit,
        context: router::Context {
            deadline,
            forwarded,
            table: incoming.table,
            rank,
            beyond_cut,
            overrides_protection: incoming.overrides_protection,
        },
        options: ReadOptions { size_limit: SizeLimit::on_stream(incoming.partial), older, max_source_age },
        account: Some(ReadAccount { origin, stream: Some(stream) }),
        service: None,
        is_pipelined: true,
    };
    // A write must not be abandoned.
    let reserved_bytes = reserved_bytes.filter(|_| !request.is_write());
    (form, Ok(DecodedCall { call, request: Some(request), trace: incoming.trace, reserved_bytes }))
}

/// Clears and executes a call.
async fn serve_call(edge: &Edge, decoded: &mut DecodedCall) -> Result<Response> {
    let call = &decoded.call;
    let request = decoded.request.as_ref().expect("a call is served once");

    // The permit of a forwarded call is that of the other node, not of the client.
    let client = call.permit.as_ref().filter(|_| !call.context.forwarded);
    let recheck = Recheck::for_request(client, request);
    if let Some(client) = client {
        client.count();
    }

    let cleared = call.clear(edge, request).await;
    let result = match cleared {
        Ok(steered) => {
            let request = decoded.request.take().expect("a call is served once");
            call.execute(edge, request, steered, decoded.trace).await
        }
        Err(error) => Err(error),
    };

    match recheck {
        Some(recheck) => recheck.allow(&call.table, result).await,
        None => result,
    }
}

/// Encodes a result, or the refusal of an answer that does not fit into the budget of answers.
fn encode_answer(edge: &Edge, form: AnswerForm, result: Result<Response>) -> Answer {
    let mut answer = wire::answer(form.id, form.single, result);
    match &mut answer.answer {
        Some(v1::answer::Answer::Write(response)) => wire::name_failed_operation(response, form.conditions),
        Some(v1::answer::Answer::Get(response)) => response.omit_known_value(form.unless_version),
        _ => {}
    }

    // A call that a node relays for orders or queues may belong to a write that is half done.
    if !form.is_from_node
        && let Err(error) = edge.answers().admit(|| bytes_read(&answer))
    {
        edge.meters().failed(&error);
        return wire::answer(form.id, form.single, Err(error));
    }
    answer
}

/// The answer to a read that exceeds the memory which its sender has reserved.
fn ask_for_memory(id: u64, shortage: Shortage) -> Answer {
    Answer { id, answer: Some(v1::answer::Answer::NeededBytes(shortage.bytes as u64)) }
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
