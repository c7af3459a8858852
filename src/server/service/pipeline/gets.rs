//! Serves the plain gets of a stream in batches. A batch has one future, one timer and one place at the shard's gate.
//!
//! A get joins a batch if it is linearizable, its key is in the memory of a local leader, its caller may read it, and no
//! rule concerns it. A batch refuses nothing. It returns each get that it cannot answer, uncounted, and the stream serves
//! that get like any other call.

use std::future::poll_fn;
use std::net::IpAddr;
use std::sync::Arc;
use std::task::Poll;
use std::time::Duration;

use trivet_base::runtime::{Instant, Wait};
use trivet_base::types::{Class, Facts, ReadLevel, Request, Response, Result, TraceParent, Verb};
use trivet_node::router::CachedGet;
use trivet_node::security::Permit;
use trivet_wire::proto::v1::{self, Answer, Call};
use trivet_wire::{self as wire, IncomingCall};

use crate::service::deadline;
use crate::service::edge::Edge;
use crate::service::measure::SentBy;
use crate::service::metrics::Method;
use crate::service::steering::CallSender;
use crate::service::subjects::RowSubject;

/// Longest wait of a batch for its confirmation, from the arrival of its gets.
const WAIT_MAX: Duration = Duration::from_millis(250);

/// A get that can join a batch.
pub struct PlainGet {
    cached: CachedGet,
    decoded: DecodedGet,
    timeout: Duration,
}

struct DecodedGet {
    table: String,
    request: Request,
    unless_version: Option<u64>,
    trace: Option<TraceParent>,
}

impl PlainGet {
    /// Checks a call from this sender. `None` if it must be served by itself.
    pub fn from_call(call: &Call, edge: &Edge, address: Option<IpAddr>, permit: Option<&Permit>) -> Option<PlainGet> {
        let Some(v1::call::Call::Get(get)) = &call.call else { return None };
        let (node, _) = edge.entry_point().node().filter(|_| !call.forwarded && call.caller_address.is_empty())?;
        let IncomingCall {
            question,
            unless_version,
            patience: timeout,
            table: table_id,
            rank,
            older: None,
            max_source_age: None,
            trace,
            ..
        } = wire::call(call.clone(), edge.limits())
        else {
            return None;
        };

        let (table, request) = question.ok()?;
        let class = rank.map_or(Class::of(&request), |rank| rank.class());
        let user = Some(&*call.user).filter(|user| !user.is_empty());
        let is_plain = matches!(&request, Request::Read(read) if read.level == ReadLevel::Linearizable)
            && permit.is_none_or(|permit| permit.would_allow(&table, &request))
            && !node.rules().concern(&Facts { table: &table, verb: Verb::of(&request), user, class, address });
        if !is_plain {
            return None;
        }

        let cached = node.router().find_cached(&table, table_id, &get.key)?;
        let decoded = DecodedGet { table, request, unless_version, trace };
        Some(PlainGet { cached, decoded, timeout: deadline::granted(timeout) })
    }
}

/// Gets of one Raft group that have arrived in one message.
pub struct GetBatch {
    /// When the message arrived.
    pub at: Instant,
    /// The size of the calls.
    pub bytes: usize,
    /// Half of the shortest timeout at most, so that a returned get still has time.
    wait: Duration,
    cached: Vec<CachedGet>,
    calls: Vec<(Call, DecodedGet)>,
}

/// The result of a batch.
pub struct BatchAnswers {
    /// The answers to the gets that the batch has served.
    pub answers: Vec<Answer>,
    /// The gets that must be served by themselves.
    pub returned: Vec<Call>,
}

impl GetBatch {
    /// An empty batch for the message that arrived `at` this time.
    pub fn new(at: Instant) -> GetBatch {
        GetBatch { at, bytes: 0, wait: WAIT_MAX, cached: Vec::new(), calls: Vec::new() }
    }

    /// Whether the batch has fewer than `calls_max` gets, of the same group as this one.
    pub fn accepts(&self, get: &PlainGet, calls_max: usize) -> bool {
        self.calls.len() < calls_max && self.cached.first().is_none_or(|first| first.shares_group_with(&get.cached))
    }

    /// Adds a call of this size.
    pub fn push(&mut self, call: Call, get: PlainGet, bytes: usize) {
        self.bytes += bytes;
        self.wait = self.wait.min(get.timeout / 2);
        self.cached.push(get.cached);
        self.calls.push((call, get.decoded));
    }

    /// Answers the gets, and measures each as a call.
    pub async fn serve(self, edge: &Edge, address: Option<IpAddr>, permit: Option<Arc<Permit>>) -> BatchAnswers {
        let slots: Result<Vec<_>> = self.calls.iter().map(|_| edge.admit()).collect();
        let begun = edge.clock().now();
        let values = match (edge.entry_point().node(), &slots) {
            (Some((node, _)), Ok(_)) => node.router().answer_cached(&self.cached, self.at + self.wait).await,
            _ => vec![None; self.calls.len()],
        };

        let mut answered = BatchAnswers { answers: Vec::with_capacity(values.len()), returned: Vec::new() };
        for (((call, decoded), cached), value) in self.calls.into_iter().zip(&self.cached).zip(values) {
            let value = value.filter(|value| {
                edge.answers().admit(|| value.body.as_ref().map_or(0, |found| found.value.len())).is_ok()
            });
            let Some(value) = value else {
                answered.returned.push(call);
                continue;
            };

            if let Some(permit) = &permit {
                permit.count();
            }

            // The work is done already. This future only lets the monitor record each get as a call.
            let sender = CallSender { user: Some(&call.user), address, service: None };
            let subject = RowSubject::new(&decoded.table, &decoded.request, sender, permit.as_deref());
            let done = poll_fn(|_| {
                cached.note_place();
                Poll::Ready(Ok(()))
            });
            let measured = edge.measure(Method::Get, self.at, SentBy::Client, decoded.trace, done);
            let result: Result<()> = measured.after(Wait::Quorum, begun).about(&subject).await;

            let mut answer = wire::answer(call.id, true, result.map(|()| Response::Values(vec![value])));
            if let Some(v1::answer::Answer::Get(response)) = &mut answer.answer {
                response.omit_known_value(decoded.unless_version);
            }
            answered.answers.push(answer);
        }
        answered
    }
}
