//! `trivet.queue.v1`: converts the messages of the services `Queue` and `Leases`, and calls the module `queue`.

use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use futures::FutureExt;
use futures::future::BoxFuture;
use prost::Message;
use tonic::codegen::BoxStream;
use tonic::{Request, Response, Status, Streaming};
use trivet_base::access::{Keys, Need, Right};
use trivet_base::runtime::timeout;
use trivet_base::types::{self, Error, Reason, Result, TRANSACTION_OPERATIONS_MAX};
use trivet_client::queue::{
    ATTEMPTS_DEFAULT, Acquired, DEAD_PAGE_MAX, Due, KEY_BYTES_MAX, LEASE_DEFAULT, LEASES_TABLE, NewJob, Receipt,
    Reschedule, Take, table_of_queue,
};
use trivet_node::security::Permit;
use trivet_wire::proto::queue::v1::{self, leases_server, queue_server};
use trivet_wire::proto::v1::WriteResponse;
use trivet_wire::{Question, name_failed_operation};

use super::deadline::Effect;
use super::guard::visible::Visible;
use super::library::{AdmittedCall, Library};
use super::metrics::Method;
use super::parts::Caller;
use super::queue_gauges::COUNTED_MAX;
use super::{queue_list, queue_stream};

/// Interval at which a waiting call checks the rights of its caller.
const RIGHTS_CHECK_EVERY: Duration = Duration::from_millis(100);

type Answered<A> = Result<Response<A>, Status>;
/// The work of a call, without its type. So the compiler generates `Library::call` once for each type of response.
type BoxedWork<'a, A> = Box<dyn FnOnce(AdmittedCall) -> BoxFuture<'a, Result<A>> + Send + 'a>;

/// Runs the libraries of queues and leases for callers in other languages.
pub struct Queues(pub Library);

impl Queues {
    fn call<'a, Q: Send + 'a, A: Send + 'a, F: Future<Output = Result<A>> + Send + 'a>(
        &'a self,
        method: Method,
        request: Request<Q>,
        work: impl FnOnce(AdmittedCall, Q) -> F + Send + 'a,
    ) -> BoxFuture<'a, Answered<A>> {
        let (metadata, extensions, message) = request.into_parts();
        let effect = if method == Method::QueueRead { Effect::None } else { Effect::Change };
        let work: BoxedWork<'a, A> = Box::new(move |call| work(call, message).boxed());
        self.0.call(method, effect, metadata, extensions, work).boxed()
    }

    /// Ends a call that may wait for long when the node begins to stop.
    async fn until_stop<T>(&self, waiting: impl Future<Output = Result<T>>) -> Result<T> {
        self.0.edge().stopping().run_until_cancelled(waiting).await.unwrap_or_else(|| {
            let text = "this node is stopping: use another node; a lease that this call has got ends with its time";
            Err(Error::new(Reason::ResultUndetermined, text))
        })
    }
}

fn new_job(message: v1::PutRequest) -> NewJob {
    let attempts = if message.attempts_max == 0 { ATTEMPTS_DEFAULT } else { message.attempts_max };
    let delay = Duration::from_millis(message.delay_ms);
    NewJob::new(message.key, message.body).after(delay).attempts(attempts).priority(message.priority)
}

/// Requires the rights to change a queue, and records the call if the queue is audited. `key` is that of its job, if any.
pub async fn allow_queue(permit: &Permit, queue: &str, key: Option<&str>) -> Result<()> {
    let table = table_of_queue(queue);
    for right in [Right::Write, Right::Read] {
        permit.check(|caller| caller.require(Need::Table(right, &table, Keys::ALL)))?;
    }
    if permit.audits(&table) {
        let keys: Vec<String> = key.iter().map(|key| key.chars().take(KEY_BYTES_MAX).collect()).collect();
        permit.record("write", serde_json::json!({ "table": table, "keys": keys })).await?;
    }
    Ok(())
}

#[tonic::async_trait]
impl queue_server::Queue for Queues {
    async fn put(&self, request: Request<v1::PutRequest>) -> Answered<v1::PutResponse> {
        self.call(Method::QueuePut, request, |call, message| async move {
            let queue = call.job(&message.queue, &message.key).await?;
            Ok(v1::PutResponse { created: queue.put(new_job(message)).await? })
        })
        .await
    }

    async fn replace(&self, request: Request<v1::PutRequest>) -> Answered<v1::Job> {
        self.call(Method::QueuePut, request, |call, message| async move {
            let queue = call.job(&message.queue, &message.key).await?;
            Ok(queue.replace(new_job(message)).await?.into())
        })
        .await
    }

    async fn put_in_transaction(&self, request: Request<v1::PutInTransactionRequest>) -> Answered<WriteResponse> {
        let permit = Caller::permit(request.extensions());
        let limits = *self.0.edge().limits();
        self.call(Method::QueuePut, request, |call, message| async move {
            let (table, decoded) = message.transaction.unwrap_or_default().decode(&limits)?;
            if message.jobs.len() > TRANSACTION_OPERATIONS_MAX {
                return Err(Error::new(Reason::BatchTooLarge, "the transaction has too many jobs: split it"));
            }

            // The guard has only admitted the caller, and the node's client has all rights. So the rights are checked
            // here.
            if let Some(permit) = &permit {
                for job in &message.jobs {
                    allow_queue(permit, &job.queue, Some(&job.key)).await?;
                }
                permit.allow(&table, &decoded).await?;
            }

            let types::Request::Transact(transaction) = decoded else {
                return Err(Error::internal("a transaction was decoded as a request of a different type"));
            };
            for (table, verb) in transaction.tables() {
                call.check_refusals(table, verb).await?;
            }

            let mut jobs = Vec::new();
            for job in message.jobs {
                jobs.push((call.job(&job.queue, &job.key).await?, new_job(job)));
            }

            let conditions = transaction.conditions.len() as u32;
            let answer = call.client().commit_with_jobs(transaction, &jobs).await?;
            let mut response = WriteResponse::try_from(types::Response::Written(answer))?;
            name_failed_operation(&mut response, conditions);
            if !response.applied {
                self.0.edge().answers().admit(|| response.encoded_len())?;
            }
            Ok(response)
        })
        .await
    }

    async fn take(&self, request: Request<v1::TakeRequest>) -> Answered<v1::TakeResponse> {
        let permit = Caller::permit(request.extensions());
        self.call(Method::QueueTake, request, |call, message| async move {
            let limit = message.limit.max(1) as usize;
            let take = Take { limit, lease: lease(message.lease_ms), wait: wait(&call, message.wait_ms) };
            let queue = call.queue(&message.queue).await?;
            let table = table_of_queue(&message.queue);
            let queue = if message.existing { queue.existing() } else { queue };

            let jobs = while_allowed(permit, &table, Keys::ALL, self.until_stop(queue.take(&take))).await?;
            if jobs.is_empty() && message.existing {
                queue.require().await?;
            }
            Ok(v1::TakeResponse { jobs: jobs.into_iter().map(Into::into).collect() })
        })
        .await
    }

    async fn receive(
        &self,
        request: Request<Streaming<v1::ReceiveRequest>>,
    ) -> Answered<BoxStream<v1::ReceiveResponse>> {
        queue_stream::open(&self.0, request).await
    }

    async fn ack(&self, request: Request<v1::AckRequest>) -> Answered<v1::Job> {
        self.call(Method::QueueStep, request, |call, message| async move {
            Ok(call
                .job(&message.queue, &message.key)
                .await?
                .ack(&Receipt::new(message.key, message.token))
                .await?
                .into())
        })
        .await
    }

    async fn fail(&self, request: Request<v1::FailRequest>) -> Answered<v1::Job> {
        self.call(Method::QueueStep, request, |call, message| async move {
            let queue = call.job(&message.queue, &message.key).await?;
            let receipt = Receipt::new(message.key, message.token);
            let pause = message.retry_after_ms.map(Duration::from_millis);
            Ok(queue.fail(&receipt, &message.error, pause).await?.into())
        })
        .await
    }

    async fn renew(&self, request: Request<v1::RenewRequest>) -> Answered<v1::Job> {
        self.call(Method::QueueStep, request, |call, message| async move {
            let queue = call.job(&message.queue, &message.key).await?;
            let receipt = Receipt::new(message.key, message.token);
            Ok(queue.renew(&receipt, lease(message.lease_ms)).await?.into())
        })
        .await
    }

    async fn get(&self, request: Request<v1::JobRequest>) -> Answered<v1::Job> {
        let read = self.0.edge().metered_library_read(request.metadata());
        self.call(Method::QueueRead, request, move |call, message| async move {
            let queue = call.job(&message.queue, &message.key).await?;
            Ok(read.run(|| queue.get(&message.key)).await?.into())
        })
        .await
    }

    async fn cancel(&self, request: Request<v1::JobRequest>) -> Answered<v1::Job> {
        self.call(Method::QueueStep, request, |call, message| async move {
            Ok(call.job(&message.queue, &message.key).await?.cancel(&message.key).await?.into())
        })
        .await
    }

    async fn revive(&self, request: Request<v1::JobRequest>) -> Answered<v1::Job> {
        self.call(Method::QueueStep, request, |call, message| async move {
            Ok(call.job(&message.queue, &message.key).await?.revive(&message.key).await?.into())
        })
        .await
    }

    async fn reschedule(&self, request: Request<v1::RescheduleRequest>) -> Answered<v1::Job> {
        self.call(Method::QueueStep, request, |call, message| async move {
            let due = message.due.map(|due| match due {
                v1::reschedule_request::Due::DelayMs(delay_ms) => Due::After(Duration::from_millis(delay_ms)),
                v1::reschedule_request::Due::DueMs(due_ms) => Due::At(due_ms),
            });
            let change = Reschedule { due, priority: message.priority };
            Ok(call.job(&message.queue, &message.key).await?.reschedule(&message.key, &change).await?.into())
        })
        .await
    }

    async fn list(&self, request: Request<v1::ListRequest>) -> Answered<v1::ListResponse> {
        let visible = Visible::to(request.extensions());
        let clock = self.0.edge().clock();
        self.call(Method::QueueRead, request, |call, message| queue_list::page(call, clock, visible, message)).await
    }

    async fn count(&self, request: Request<v1::CountRequest>) -> Answered<v1::CountResponse> {
        let read = self.0.edge().metered_library_read(request.metadata());
        self.call(Method::QueueRead, request, move |call, message| async move {
            let limit = if message.limit == 0 { COUNTED_MAX } else { message.limit };
            let queue = call.queue(&message.queue).await?;
            Ok(read.run(|| queue.count(Some(limit))).await?.into())
        })
        .await
    }

    async fn list_dead(&self, request: Request<v1::ListDeadRequest>) -> Answered<v1::ListDeadResponse> {
        let read = self.0.edge().metered_library_read(request.metadata());
        self.call(Method::QueueRead, request, move |call, message| async move {
            let limit = if message.limit == 0 { DEAD_PAGE_MAX } else { message.limit as usize };
            let queue = call.queue(&message.queue).await?;
            let page = read.run(|| queue.dead(message.after.as_deref(), limit)).await?;
            Ok(v1::ListDeadResponse { jobs: page.jobs.into_iter().map(Into::into).collect(), next: page.next })
        })
        .await
    }
}

#[tonic::async_trait]
impl leases_server::Leases for Queues {
    async fn acquire(&self, request: Request<v1::AcquireRequest>) -> Answered<v1::AcquireResponse> {
        let permit = Caller::permit(request.extensions());
        self.call(Method::Lease, request, |call, message| async move {
            let leases = call.leases().await?;
            let lasts = lease(message.lease_ms);
            let wait = wait(&call, message.wait_ms);

            let acquired = self.until_stop(leases.acquire(&message.name, &message.holder, lasts, wait));
            Ok(match while_allowed(permit, LEASES_TABLE, Keys::Under(message.name.as_bytes()), acquired).await? {
                Acquired::Granted(lease) => v1::AcquireResponse { granted: true, lease: Some(lease.into()) },
                Acquired::Busy(lease) => v1::AcquireResponse { granted: false, lease: Some(lease.into()) },
            })
        })
        .await
    }

    async fn renew(&self, request: Request<v1::RenewLeaseRequest>) -> Answered<v1::Lease> {
        self.call(Method::Lease, request, |call, message| async move {
            Ok(call.leases().await?.renew(&message.name, message.token, lease(message.lease_ms)).await?.into())
        })
        .await
    }

    async fn release(&self, request: Request<v1::ReleaseRequest>) -> Answered<v1::ReleaseResponse> {
        self.call(Method::Lease, request, |call, message| async move {
            Ok(v1::ReleaseResponse { released: call.leases().await?.release(&message.name, message.token).await? })
        })
        .await
    }
}

/// Ends a waiting call when its caller loses the right to read and write these keys. The call must not wait on, because
/// it would take a job or a lease from other callers.
pub async fn while_allowed<T>(
    permit: Option<Arc<Permit>>,
    table: &str,
    keys: Keys<'_>,
    waiting: impl Future<Output = Result<T>>,
) -> Result<T> {
    let Some(permit) = permit else { return waiting.await };
    let mut waiting = pin!(waiting);
    loop {
        let ended = timeout(RIGHTS_CHECK_EVERY, &mut waiting).await;
        permit.check(|caller| {
            [Right::Write, Right::Read]
                .into_iter()
                .try_for_each(|right| caller.require(Need::Table(right, table, keys)))
        })?;
        if let Some(result) = ended {
            return result;
        }
    }
}

/// The length of a lease that a request names.
pub fn lease(lease_ms: u64) -> Duration {
    if lease_ms == 0 { LEASE_DEFAULT } else { Duration::from_millis(lease_ms) }
}

/// How long a call may wait. The other half of its time remains for the work after the wait.
fn wait(call: &AdmittedCall, wait_ms: u64) -> Duration {
    Duration::from_millis(wait_ms).min(call.timeout / 2)
}
