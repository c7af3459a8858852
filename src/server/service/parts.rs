//! Handles responses that are longer than the caller accepts.
//!
//! By default, gRPC clients accept messages of at most 4 MiB, and their own library reports an error for a longer
//! response. Responses with many keys, versions or tables can be longer. Callers that accept a partial response get a
//! shortened one. Other callers get an error with advice, because they could mistake a part for the whole.
//!
//! The Rust client accepts longer messages. The node recognizes this client by its pipelined stream, which it opens
//! before it makes unary calls on the same connection ([`Caller`]).

use std::net::IpAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use bytes::Bytes;
use futures::future::{BoxFuture, Either};
use prost::Message;
use tokio_util::sync::CancellationToken;
use tonic::Extensions;
use trivet_base::read_allowance;
use trivet_base::types::{Answer, Error, Limits, Page, Read, Reason, Request, Response, Result, Versioned};
use trivet_node::router::{ANSWER_BYTES_MAX, Context};
use trivet_node::security::{Peer, Permit};

use super::edge::Edge;
use super::outbound::Recipient;

/// The largest message that gRPC clients accept by default, in bytes.
const CLIENT_BYTES_MAX: usize = 4 << 20;
/// Upper limit of what a message needs for one value besides the value itself, in bytes: version, response header and
/// lengths.
const AROUND_VALUE_BYTES: usize = 128;

/// Advice for callers whose response is too long.
pub const ASK_FOR_LESS: &str =
    "request fewer keys or versions at once, or set `partial` and request the missing ones in further calls";

/// The client of a connection, and whether it has opened a pipelined stream. Each call has a copy of this record.
#[derive(Clone, Debug)]
pub struct Caller {
    pipelines: Arc<AtomicBool>,
    /// The other end of the connection.
    pub peer: Arc<Peer>,
    /// The identity of this call. `guard` sets it on a node with TLS.
    pub permit: Option<Arc<Permit>>,
    /// The large answers that wait for the connection. `None` for a call of the HTTP port, which counts them itself.
    pub recipient: Option<Arc<Recipient>>,
    /// Whether the node has asked the client to leave this connection.
    pub dismissal: Dismissal,
}

/// The state of a connection that a stream must know, because a stream would outlast the GOAWAY.
#[derive(Clone, Debug, Default)]
pub struct Dismissal(pub Option<CancellationToken>);

impl Dismissal {
    /// Errors: `NOT_READY` once the connection is dismissed.
    pub fn check(&self) -> Result<()> {
        if self.0.as_ref().is_some_and(CancellationToken::is_cancelled) {
            return Err(Error::new(Reason::NotReady, "this node is no longer ready: open the stream again"));
        }
        Ok(())
    }
}

impl Caller {
    /// The client of a new connection.
    pub fn new(peer: impl Into<Arc<Peer>>) -> Caller {
        Caller {
            pipelines: Arc::default(),
            peer: peer.into(),
            permit: None,
            recipient: None,
            dismissal: Dismissal::default(),
        }
    }

    /// The address that a call comes from. `None` in a simulation, which has no connections.
    pub fn address(extensions: &Extensions) -> Option<IpAddr> {
        Some(extensions.get::<Caller>()?.peer.address)
    }

    /// The identity of a call. `None` on a node without TLS.
    pub fn permit(extensions: &Extensions) -> Option<Arc<Permit>> {
        extensions.get::<Caller>()?.permit.clone()
    }

    /// The connection of a call, for the budget of answers.
    pub fn recipient(extensions: &Extensions) -> Option<Arc<Recipient>> {
        extensions.get::<Caller>()?.recipient.clone()
    }

    /// The dismissal of the connection of a call.
    pub fn dismissal(extensions: &Extensions) -> Dismissal {
        extensions.get::<Caller>().map(|caller| caller.dismissal.clone()).unwrap_or_default()
    }

    /// Records that the client of this call opens a pipelined stream.
    pub fn opens_stream(extensions: &Extensions) {
        if let Some(caller) = extensions.get::<Caller>() {
            caller.pipelines.store(true, Ordering::Relaxed);
        }
    }
}

/// A call that waits for changes. Its caller may lose its rights during the wait, so they are checked again after it.
pub struct Recheck(Box<(Arc<Permit>, Request)>);

impl Recheck {
    /// `None` if the request does not wait for changes, or the node checks no rights.
    pub fn for_request(permit: Option<&Arc<Permit>>, request: &Request) -> Option<Recheck> {
        let permit = permit.filter(|_| matches!(request, Request::Changes(_)))?;
        Some(Recheck(Box::new((permit.clone(), request.clone()))))
    }

    /// Returns the response if the caller may still read it. The future is boxed, because few calls need it.
    pub fn allow(self, table: &str, response: Result<Response>) -> BoxFuture<'_, Result<Response>> {
        Box::pin(async move {
            let (permit, request) = *self.0;
            permit.allow(table, &request).await.and(response)
        })
    }
}

/// The limit on the size of a response.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct SizeLimit {
    /// The largest size of the whole message, in bytes.
    pub bytes_max: usize,
    /// Whether the caller accepts a partial response if the whole one is too long.
    pub partial: bool,
}

impl SizeLimit {
    /// The limit for a unary call. `extensions` are those of the call's request. The limit always allows one value of
    /// the maximum size. If an operator raises that maximum above 4 MiB, the clients must be configured to accept such
    /// messages.
    pub fn for_call(extensions: &Extensions, partial: bool, limits: &Limits) -> SizeLimit {
        // Only calls on a connection have a `Caller`. A simulation has no connections, and all its clients are Rust
        // clients.
        let ours = extensions.get::<Caller>().is_none_or(|caller| caller.pipelines.load(Ordering::Relaxed));
        let one = limits.key_bytes_max + limits.value_bytes_max + AROUND_VALUE_BYTES;
        SizeLimit { bytes_max: if ours { ANSWER_BYTES_MAX } else { CLIENT_BYTES_MAX.max(one) }, partial }
    }

    /// The limit for a response on a pipelined stream.
    pub fn on_stream(partial: bool) -> SizeLimit {
        SizeLimit { bytes_max: ANSWER_BYTES_MAX, partial }
    }

    /// Refuses a response that is too long, with advice.
    pub fn check(&self, bytes: usize, remedy: &str) -> Result<()> {
        if bytes <= self.bytes_max {
            return Ok(());
        }
        let text = format!("the response has {bytes} bytes, but the caller accepts {}: {remedy}", self.bytes_max);
        Err(Error::invalid(text))
    }

    /// Executes a request. Returns a partial response only if the caller accepts that.
    ///
    /// This is not an `async fn`, whose future would keep further copies of the arguments.
    pub fn execute<'a>(
        &'a self,
        edge: &'a Edge,
        table: &'a str,
        request: &'a Request,
        context: Context,
    ) -> impl Future<Output = Result<Response>> + 'a {
        let in_parts: BoxFuture<'a, Result<Response>> = match request {
            Request::Read(read) if self.partial && read.keys.len() > 1 => {
                Box::pin(self.first_values(edge, table, read, context))
            }
            // The node returns the history in pages, but this caller needs all of it in one response.
            Request::History { .. } if !self.partial => Box::pin(self.whole_history(edge, table, request, context)),
            request => return Either::Left(edge.answer(table, request, context)),
        };
        Either::Right(in_parts)
    }

    /// Returns the values of the first keys, as many as fit. Reads the keys in groups and stops when the response is
    /// full, so that few values are read in vain. A group is so small that its response always fits in one message.
    async fn first_values(&self, edge: &Edge, table: &str, read: &Read, context: Context) -> Result<Response> {
        let value_bytes_max = edge.limits().value_bytes_max.max(1);
        let mut together_max = (ANSWER_BYTES_MAX / value_bytes_max).max(1);
        let mut together = (self.bytes_max / value_bytes_max).clamp(1, together_max);

        let mut values = Vec::<Answer<_>>::new();
        let mut bytes = 0;
        while values.len() < read.keys.len() {
            let end = read.keys.len().min(values.len() + together);
            let group = Read { keys: read.keys[values.len()..end].to_vec(), ..read.clone() };
            let answers = match edge.answer(table, &Request::Read(group), context).await {
                Ok(Response::Values(answers)) => answers,
                Ok(_) => return Err(Error::internal("the response to a read has the wrong type")),
                // The group was too long: a merged document of a view can be larger than the limit on values.
                Err(error) if error.reason == Reason::InvalidRequest && end > values.len() + 1 => {
                    together_max = (end - values.len()) / 2;
                    together = together_max;
                    continue;
                }
                Err(error) => return Err(error),
            };

            // One response of a mirror shows one cut.
            if values.first().zip(answers.first()).is_some_and(|(first, next)| first.header.as_of != next.header.as_of)
                && edge.entry_point().node().is_some_and(|(node, _)| node.router().answers_at_cut(table))
            {
                break;
            }

            for answer in answers {
                bytes += size(&answer);
                if bytes > self.bytes_max && !values.is_empty() {
                    return Ok(Response::Values(values));
                }
                values.push(answer);
            }
            read_allowance::hold(bytes).await;

            // Most values are far below the maximum, so the groups may grow.
            together = (2 * together).min(together_max);
        }
        Ok(Response::Values(values))
    }

    /// Reads all requested versions and combines the node's pages into one.
    async fn whole_history(&self, edge: &Edge, table: &str, request: &Request, context: Context) -> Result<Response> {
        let Request::History { key, mut before, rows_max } = request.clone() else {
            return Err(Error::internal("a request for the history of a key has the wrong type"));
        };

        let mut whole = Page::default();
        let mut bytes = 0;
        loop {
            let rows_max = rows_max - whole.rows.len();
            let next = Request::History { key: key.clone(), before, rows_max };
            let Response::Page(Answer { header, body: page }) = edge.answer(table, &next, context).await? else {
                return Err(Error::internal("the response to a request for the history of a key has the wrong type"));
            };

            bytes += page.rows.iter().map(|row| row.value.as_ref().map_or(0, Bytes::len)).sum::<usize>();
            self.check(bytes, ASK_FOR_LESS).inspect_err(|error| edge.meters().failed(error))?;
            read_allowance::hold(bytes).await;

            before = page.rows.last().map(|row| row.timestamp);
            let is_last = page.cursor.is_none() || before.is_none() || page.rows.len() >= rows_max;
            whole.rows.extend(page.rows);
            if is_last {
                whole.count = whole.rows.len() as u64;
                return Ok(Response::Page(Answer { header, body: whole }));
            }
        }
    }
}

fn size(answer: &Answer<Option<Versioned>>) -> usize {
    AROUND_VALUE_BYTES + answer.body.as_ref().map_or(0, |found| found.value.len())
}

/// Removes repeated names. A request can repeat a table's name a million times, and each name costs a search.
pub fn distinct(mut names: Vec<String>) -> Vec<String> {
    names.sort_unstable();
    names.dedup();
    names
}

/// Returns the first items, as many as fit, and whether more follow. Fails if not all items fit and the caller does not
/// accept a partial response.
pub fn first_items<T: Message>(mut items: Vec<T>, size_limit: SizeLimit, remedy: &str) -> Result<(Vec<T>, bool)> {
    /// Upper limit of what an item needs besides its content, in bytes: a tag and a length.
    const AROUND: usize = 6;
    let mut bytes = 0;
    let fitting = items.iter().position(|item| {
        bytes += item.encoded_len() + AROUND;
        bytes > size_limit.bytes_max
    });
    let Some(fitting) = fitting else { return Ok((items, false)) };

    if !size_limit.partial {
        let all: usize = items.iter().map(|item| item.encoded_len() + AROUND).sum();
        size_limit.check(all, remedy)?;
    }

    // A part has at least one item, so that the caller makes progress.
    let kept = fitting.max(1);
    let more = kept < items.len();
    items.truncate(kept);
    Ok((items, more))
}

#[cfg(test)]
mod tests {
    use trivet_wire::proto::v1::{GetRequest, ListTablesResponse, TableInfo};

    use super::*;

    #[test]
    fn a_list_too_long_for_one_response_is_returned_in_parts_or_refused() {
        let table = |id: u32| TableInfo { id, name: "t".repeat(1 << 10), ..Default::default() };
        let all: Vec<TableInfo> = (1..=9_000).map(table).collect();
        let size_limit = |partial| {
            let mut extensions = Extensions::new();
            extensions.insert(Caller::new(Peer::plaintext([127, 0, 0, 1].into())));
            SizeLimit::for_call(&extensions, partial, &Limits::default())
        };
        let refusal = first_items(all.clone(), size_limit(false), "go on").expect_err("nine mebibytes");
        assert!(refusal.message.ends_with("go on"), "{refusal}");
        let mut seen = Vec::new();
        let mut more = true;
        while more {
            let rest = all.iter().filter(|table| Some(table.id) > seen.last().copied()).cloned().collect();
            let (tables, more_now) = first_items(rest, size_limit(true), "").expect("a part");
            seen.extend(tables.iter().map(|table| table.id));
            more = more_now;
            assert!(ListTablesResponse { tables, more }.encoded_len() <= CLIENT_BYTES_MAX);
        }
        assert!(seen.into_iter().eq(1..=9_000));
        let (alone, more) =
            first_items(vec![GetRequest { key: vec![0; 5 << 20].into(), ..Default::default() }], size_limit(true), "")
                .expect("one always goes out");
        assert_eq!((alone.len(), more), (1, false));
    }

    #[test]
    fn only_clients_with_a_pipelined_stream_get_long_responses() {
        let mut extensions = Extensions::new();
        let limits = Limits::default();
        assert_eq!(SizeLimit::for_call(&extensions, false, &limits), SizeLimit::on_stream(false), "in a simulation");
        extensions.insert(Caller::new(Peer::plaintext([127, 0, 0, 1].into())));
        assert_eq!(SizeLimit::for_call(&extensions, false, &limits).bytes_max, CLIENT_BYTES_MAX);
        Caller::opens_stream(&extensions);
        assert_eq!(SizeLimit::for_call(&extensions, false, &limits), SizeLimit::on_stream(false));
    }
}
