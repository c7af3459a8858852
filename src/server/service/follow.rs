//! `Kv.Changes`: a stream of pages with the changes of a table.
//!
//! Each page is requested only when the connection has accepted the previous one. So for a slow reader, the node
//! buffers at most one page for each range of keys (see `client::following`).
//!
//! The stream ends when the client disconnects, when the caller's deadline passes, or when an error prevents progress.
//! When the node stops, the stream ends with NOT_READY, and the client can continue at another node from its last
//! cursor.

use std::sync::Arc;
use std::time::Duration;

use futures::future::{BoxFuture, FutureExt};
use futures::stream::{self, Stream};
use tonic::{Request, Status};
use trivet_base::keyspace::Layout;
use trivet_base::runtime::{self, Instant};
use trivet_base::types::{self, Answer, ChangesPage, ChangesRequest, Error, Rank, Reason, Response, Result};
use trivet_client::following::{Ask, Following};
use trivet_node::router::Context;
use trivet_node::security::Permit;
use trivet_wire::proto::v1;
use trivet_wire::{Question, to_status};

use super::deadline;
use super::edge::{Edge, stopping_error};
use super::metrics::Method;
use super::outbound::ReadAccount;
use super::parts::{Caller, Dismissal};
use super::row_call::expected_bytes;
use super::steering::CallSender;

/// Default interval after which a page is sent even without changes.
const EVERY: Duration = Duration::from_secs(1);
/// The shortest interval that a caller can set.
const EVERY_MIN: Duration = Duration::from_millis(10);

/// Requests pages of changes from this node.
struct LocalChanges {
    edge: Edge,
    table: String,
    account: ReadAccount,
}

/// The state of one stream of changes.
pub struct ChangeStream {
    edge: Edge,
    following: Following<LocalChanges>,
    /// The caller's deadline for the whole stream, if it set one.
    deadline: Option<Instant>,
    /// The identity of the caller, on a node with TLS.
    permit: Option<Arc<Permit>>,
    dismissal: Dismissal,
    table: String,
    request: types::Request,
}

impl ChangeStream {
    /// Creates the stream for a call. Refuses a call that is incomplete or exceeds the limits.
    pub fn open(edge: Edge, request: Request<v1::ChangesRequest>) -> Result<ChangeStream> {
        let requested = deadline::requested(request.metadata());
        let deadline = requested.and_then(|requested| edge.clock().now().checked_add(requested));
        let permit = Caller::permit(request.extensions());
        let dismissal = Caller::dismissal(request.extensions());

        let (table, question) = request.into_inner().decode(edge.limits())?;
        let request = question.clone();
        let types::Request::Changes(mut changes) = question else {
            return Err(Error::internal("a request for changes was decoded as a request of a different type"));
        };
        if changes.until.is_some() {
            return Err(Error::invalid("a stream of changes has no end: use `until` with ChangesPage"));
        }

        changes.wait = if changes.wait.is_zero() { EVERY } else { changes.wait.max(EVERY_MIN) };
        let account = ReadAccount { stream: Some(edge.answers().reads().stream_share()), ..ReadAccount::default() };
        let source = LocalChanges { edge: edge.clone(), table: table.clone(), account };
        let following = Following::new(source, edge.clock().clone(), changes);
        Ok(ChangeStream { edge, following, deadline, permit, dismissal, table, request })
    }

    /// Checks that the stream may begin.
    pub async fn clear(&mut self, sender: CallSender<'_>, rank: Rank) -> Result<()> {
        let context = Context::new(self.edge.clock().now() + deadline::DEFAULT, rank);
        self.edge.clear(self.permit.as_deref(), sender, &self.table, &self.request, &context).await?.delayed().await;
        Ok(())
    }

    /// Returns the next page. `None` if the caller's deadline has passed.
    pub async fn next(&mut self) -> Result<Option<v1::ChangesResponse>> {
        if !self.edge.stopping().is_cancelled() {
            self.dismissal.check()?;
        }

        let started = self.edge.clock().now();
        let next = self.edge.stopping().run_until_cancelled(self.following.next());
        let page = match self.deadline {
            Some(deadline) => match runtime::timeout_at(deadline, next).await {
                Some(page) => page,
                None => return Ok(None),
            },
            None => next.await,
        };
        let page = page.ok_or_else(stopping_error)??;

        // The caller may have lost its right while the node waited for this page.
        if let Some(permit) = &self.permit {
            permit.allow(&self.table, &self.request).await?;
        }
        self.edge.answered(Method::Changes, started);
        v1::ChangesResponse::try_from(Response::Changes(page)).map(Some)
    }

    /// The stream of all further pages.
    pub fn pages(self) -> impl Stream<Item = std::result::Result<v1::ChangesResponse, Status>> + Send {
        stream::try_unfold(self, |mut changes| async move {
            let page = changes.next().await.map_err(|error| to_status(&error))?;
            Ok(page.map(|page| (page, changes)))
        })
    }
}

/// The size of the keys and values of a page.
fn bytes_of(page: &ChangesPage) -> usize {
    let sizes = page.changes.iter().map(|change| {
        let previous = change.previous.as_ref().map_or(0, |previous| previous.value.len());
        change.key.len() + change.value.as_ref().map_or(0, |value| value.len()) + previous
    });
    sizes.sum()
}

impl Ask for LocalChanges {
    fn ask(&self, request: ChangesRequest) -> BoxFuture<'static, Result<Answer<ChangesPage>>> {
        let edge = self.edge.clone();
        let table = self.table.clone();
        let account = self.account.clone();
        async move {
            // An overloaded node does not end streams: their clients would have to start again.
            let context = Context::new(edge.clock().now() + deadline::DEFAULT, Rank::TOP);
            let request = types::Request::Changes(request);
            let expected = expected_bytes(&request, edge.limits());
            let read = edge.metered(Some(&account), context.deadline);

            match read.run_expecting(expected, || edge.answer(&table, &request, context)).await? {
                Response::Changes(answer) => {
                    // `Following` requests a refused page again, unless it is the first.
                    edge.answers().admit(|| bytes_of(&answer.body)).inspect_err(|error| edge.meters().failed(error))?;
                    Ok(answer)
                }
                _ => Err(Error::internal("the response to a request for changes has the wrong type")),
            }
        }
        .boxed()
    }

    fn is_view(&self) -> bool {
        let node = self.edge.entry_point().node();
        let entry = node.and_then(|(node, _)| node.directory().table_by_name(&self.table).cloned());
        entry.is_some_and(|entry| entry.descriptor.view.is_some())
    }

    fn layout(&self) -> Result<Layout> {
        let node = self.edge.entry_point().node();
        let entry = node.and_then(|(node, _)| node.directory().table_by_name(&self.table).cloned());
        let gone = || {
            Error::new(
                Reason::UnknownTable,
                format!("there is no table '{}': create it first, or check the name", self.table),
            )
        };
        entry.map(|entry| entry.layout.clone()).ok_or_else(gone)
    }
}
