//! `Queue.Receive`: a stream of leased jobs, one for each credit that the worker has granted.
//!
//! The node admits the opening of the stream like a `Take`, so overload, rules and the budget of answers can refuse it.
//! Later they only pause the deliveries. The node leases further jobs only when the connection has accepted the
//! previous response.
//!
//! The stream ends when the worker closes its requests, loses its rights, or reaches its deadline. When the node stops or
//! dismisses its clients, the stream ends with NOT_READY. The leases belong to the queue, so the worker can finish its
//! jobs through another node.

use std::net::IpAddr;
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use futures::stream::{self, BoxStream};
use futures::{FutureExt, StreamExt};
use tonic::{Request, Response, Status, Streaming};
use trivet_base::access::Keys;
use trivet_base::runtime::{Instant, timeout};
use trivet_base::types::{Class, Error, Facts, Result, Verb};
use trivet_client::queue::{Job, Queue, Receiver, table_of_queue};
use trivet_node::security::Permit;
use trivet_wire::proto::queue::v1;
use trivet_wire::to_status;

use super::deadline::{self, Effect};
use super::edge::{Edge, stopping_error};
use super::importance::Importance;
use super::library::Library;
use super::metrics::Method;
use super::outbound::{Recipient, streamed};
use super::parts::{Caller, Dismissal};
use super::queue::{allow_queue, lease, while_allowed};
use super::steering::CallSender;

/// Interval after which a response is sent even without jobs.
const HEARTBEAT: Duration = Duration::from_secs(5);

type Responses = BoxStream<'static, Result<v1::ReceiveResponse, Status>>;

/// The state of one stream.
struct Deliveries {
    edge: Edge,
    name: String,
    queue: Queue,
    receiver: Receiver,
    requests: Streaming<v1::ReceiveRequest>,
    /// How the requests have ended. The stream ends in the same way, after the jobs that it is leasing.
    ended: Option<Result<()>>,
    /// The identity of the caller, on a node with TLS.
    permit: Option<Arc<Permit>>,
    /// The caller's deadline for the whole stream, if it set one.
    deadline: Option<Instant>,
    worker: QueueWorker,
    recipient: Option<Arc<Recipient>>,
    dismissal: Dismissal,
}

/// The worker, as rules see it.
struct QueueWorker {
    user: Option<String>,
    class: Class,
    address: Option<IpAddr>,
}

impl QueueWorker {
    /// Whether a rule refuses the worker's writes to this table.
    fn is_refused(&self, edge: &Edge, table: &str) -> bool {
        let facts =
            Facts { table, verb: Verb::Write, user: self.user.as_deref(), class: self.class, address: self.address };
        edge.rules().is_some_and(|rules| rules.refuses(&facts))
    }
}

/// Opens a stream. If its first response fails, the whole call fails.
pub async fn open(
    library: &Library,
    request: Request<Streaming<v1::ReceiveRequest>>,
) -> Result<Response<Responses>, Status> {
    let (metadata, extensions, mut requests) = request.into_parts();
    let edge = library.edge().clone();
    let permit = Caller::permit(&extensions);
    let whole = deadline::requested(&metadata).map(|requested| deadline::granted_within(requested, Duration::MAX));
    let deadline = whole.and_then(|whole| edge.clock().now().checked_add(whole));

    let first = edge.stopping().run_until_cancelled(timeout(deadline::DEFAULT, requests.message())).await;
    let Some(first) = first.ok_or_else(|| to_status(&stopping_error()))?.transpose()?.flatten() else {
        return Err(to_status(&Error::invalid("the stream has no request: send the name of the queue first")));
    };

    let importance = Importance::from_metadata(&metadata);
    let address = Caller::address(&extensions);
    let recipient = Caller::recipient(&extensions);
    let dismissal = Caller::dismissal(&extensions);
    let opened = library.call(Method::QueueTake, Effect::Change, metadata, extensions, move |call| {
        async move {
            let importance = importance?;
            if let Some(permit) = &permit {
                allow_queue(permit, &first.queue, None).await?;
            }
            let queue = call.queue(&first.queue).await?;

            // The opening counts as a write, even if no job is due.
            let table = table_of_queue(&first.queue);
            let sender = CallSender { user: importance.user.as_deref(), address, service: None };
            let rank = importance.rank(&edge, Class::Normal);
            let until = edge.clock().now() + call.timeout;
            edge.steer_and_wait(&table, Verb::Write, sender, rank, until).await?;

            let mut receiver = queue.receive(lease(first.lease_ms))?;
            receiver.credit().grant(first.credit as usize)?;
            let jobs = receiver.due().await?;
            let response = response(queue.clone(), jobs).await;

            let name = first.queue;
            let worker = QueueWorker { user: importance.user, class: rank.class(), address };
            let rest = Deliveries {
                edge,
                name,
                queue,
                receiver,
                requests,
                ended: None,
                permit,
                deadline,
                worker,
                recipient,
                dismissal,
            };
            Ok(stream::iter([Ok(response)]).chain(rest.responses()).boxed())
        }
        .boxed()
    });
    opened.await.map(|response| streamed(response.into_inner()))
}

async fn response(queue: Queue, jobs: Vec<Job>) -> v1::ReceiveResponse {
    // An outage must not delay the heartbeat for long.
    let queue_missing = jobs.is_empty() && queue.within(HEARTBEAT / 5).exists().await == Ok(false);
    v1::ReceiveResponse { jobs: jobs.into_iter().map(Into::into).collect(), queue_missing }
}

impl Deliveries {
    fn responses(self) -> Responses {
        let responses = stream::try_unfold(self, |mut deliveries| async move {
            let response = deliveries.next().boxed().await.map_err(|error| to_status(&error))?;
            Ok(response.map(|response| (response, deliveries)))
        });
        responses.boxed()
    }

    /// Returns the next response. `None` at the end of the stream.
    async fn next(&mut self) -> Result<Option<v1::ReceiveResponse>> {
        let edge = self.edge.clone();
        let permit = self.permit.clone();
        let table = table_of_queue(&self.name);
        let started = edge.clock().now();
        let wait =
            self.deadline.map_or(HEARTBEAT, |deadline| deadline.saturating_duration_since(started).min(HEARTBEAT));
        if wait.is_zero() {
            return Ok(None);
        }
        if self.ended.is_none() && !edge.stopping().is_cancelled() {
            self.dismissal.check()?;
        }

        let jobs = while_allowed(permit, &table, Keys::ALL, self.jobs(wait).boxed());
        let Some(jobs) = edge.stopping().run_until_cancelled(jobs).await.ok_or_else(stopping_error)?? else {
            return self.ended.take().transpose().map(|_| None);
        };

        if !jobs.is_empty() {
            edge.answered(Method::QueueTake, started);
        }
        Ok(Some(response(self.queue.clone(), jobs).await))
    }

    /// Waits for jobs, and meanwhile reads the worker's requests.
    async fn jobs(&mut self, wait: Duration) -> Result<Option<Vec<Job>>> {
        let credit = self.receiver.credit();
        let table = table_of_queue(&self.name);
        let is_paused = || {
            self.worker.is_refused(&self.edge, &table)
                || self.edge.answers().admit_change(self.recipient.as_deref()).is_err()
        };

        let mut jobs = pin!(self.receiver.next_unless(wait, is_paused));
        loop {
            let request = tokio::select! {
                biased;
                request = self.requests.message(), if self.ended.is_none() => request,
                jobs = &mut jobs => return jobs,
            };

            self.ended = match request {
                Ok(Some(request)) if request.queue.is_empty() || request.queue == self.name => {
                    credit.grant(request.credit as usize).err().map(Err)
                }
                Ok(Some(_)) => Some(Err(Error::invalid("a stream has one queue: open another stream for this one"))),
                Ok(None) => Some(Ok(())),
                Err(status) => Some(Err(Error::invalid(format!("a request cannot be read: {}", status.message())))),
            };
            // Returning here would lose the jobs that are being leased. So the loop still waits for them.
            if self.ended.is_some() {
                credit.close();
            }
        }
    }
}
