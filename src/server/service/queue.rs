//! `trivet.queue.v1`: converts the messages of the services `Queue` and `Leases`, and calls the module `queue`.

use std::time::Duration;

use futures::FutureExt;
use futures::future::BoxFuture;
use tonic::{Request, Response, Status};
use trivet_base::types::{Error, Reason, Result};
use trivet_client::queue::{ATTEMPTS_DEFAULT, Acquired, Counts, DEAD_PAGE_MAX, LEASE_DEFAULT, NewJob, Receipt, Take};
use trivet_wire::proto::queue::v1::{self, leases_server, queue_server};

use super::deadline::Effect;
use super::library::{Call, Library};
use super::metrics::Method;
use super::queue_gauges::COUNTED_MAX;

type Answered<A> = Result<Response<A>, Status>;
/// The work of a call, without its type. So the compiler generates `Library::call` once for each type of response.
type Work<'a, A> = Box<dyn FnOnce(Call) -> BoxFuture<'a, Result<A>> + Send + 'a>;

/// The implementation behind `QueueServer` and `LeasesServer`.
pub struct Queues(pub Library);

impl Queues {
    fn call<'a, Q: Send + 'a, A: Send + 'a, F: Future<Output = Result<A>> + Send + 'a>(
        &'a self,
        method: Method,
        request: Request<Q>,
        work: impl FnOnce(Call, Q) -> F + Send + 'a,
    ) -> BoxFuture<'a, Answered<A>> {
        let (metadata, _, asked) = request.into_parts();
        let effect = if method == Method::QueueRead { Effect::None } else { Effect::Change };
        let work: Work<'a, A> = Box::new(move |call| work(call, asked).boxed());
        self.0.call(method, effect, metadata, work).boxed()
    }

    /// Ends a call that may wait for long when the node begins to stop.
    async fn until_stop<T>(&self, waiting: impl Future<Output = Result<T>>) -> Result<T> {
        self.0.edge().stopping().run_until_cancelled(waiting).await.unwrap_or_else(|| {
            let text = "this node is stopping: use another node; a lease that this call has got ends with its time";
            Err(Error::new(Reason::ResultUndetermined, text))
        })
    }
}

#[tonic::async_trait]
impl queue_server::Queue for Queues {
    async fn put(&self, request: Request<v1::PutRequest>) -> Answered<v1::PutResponse> {
        self.call(Method::QueuePut, request, |call, asked| async move {
            let attempts = if asked.attempts_max == 0 { ATTEMPTS_DEFAULT } else { asked.attempts_max };
            let new =
                NewJob::new(asked.key, asked.body).after(Duration::from_millis(asked.delay_ms)).attempts(attempts);
            Ok(v1::PutResponse { created: call.queue(&asked.queue).await?.put(new).await? })
        })
        .await
    }

    async fn take(&self, request: Request<v1::TakeRequest>) -> Answered<v1::TakeResponse> {
        self.call(Method::QueueTake, request, |call, asked| async move {
            let limit = asked.limit.max(1) as usize;
            let take = Take { limit, lease: lease(asked.lease_ms), wait: wait(&call, asked.wait_ms) };
            let jobs = self.until_stop(call.queue(&asked.queue).await?.take(&take)).await?;
            Ok(v1::TakeResponse { jobs: jobs.into_iter().map(Into::into).collect() })
        })
        .await
    }

    async fn ack(&self, request: Request<v1::AckRequest>) -> Answered<v1::Job> {
        self.call(Method::QueueStep, request, |call, asked| async move {
            Ok(call.queue(&asked.queue).await?.ack(&Receipt::new(asked.key, asked.token)).await?.into())
        })
        .await
    }

    async fn fail(&self, request: Request<v1::FailRequest>) -> Answered<v1::Job> {
        self.call(Method::QueueStep, request, |call, asked| async move {
            let (receipt, pause) =
                (Receipt::new(asked.key, asked.token), asked.retry_after_ms.map(Duration::from_millis));
            Ok(call.queue(&asked.queue).await?.fail(&receipt, &asked.error, pause).await?.into())
        })
        .await
    }

    async fn renew(&self, request: Request<v1::RenewRequest>) -> Answered<v1::Job> {
        self.call(Method::QueueStep, request, |call, asked| async move {
            let receipt = Receipt::new(asked.key, asked.token);
            Ok(call.queue(&asked.queue).await?.renew(&receipt, lease(asked.lease_ms)).await?.into())
        })
        .await
    }

    async fn get(&self, request: Request<v1::JobRequest>) -> Answered<v1::Job> {
        self.call(Method::QueueRead, request, |call, asked| async move {
            Ok(call.queue(&asked.queue).await?.get(&asked.key).await?.into())
        })
        .await
    }

    async fn cancel(&self, request: Request<v1::JobRequest>) -> Answered<v1::Job> {
        self.call(Method::QueueStep, request, |call, asked| async move {
            Ok(call.queue(&asked.queue).await?.cancel(&asked.key).await?.into())
        })
        .await
    }

    async fn revive(&self, request: Request<v1::JobRequest>) -> Answered<v1::Job> {
        self.call(Method::QueueStep, request, |call, asked| async move {
            Ok(call.queue(&asked.queue).await?.revive(&asked.key).await?.into())
        })
        .await
    }

    async fn count(&self, request: Request<v1::CountRequest>) -> Answered<v1::CountResponse> {
        self.call(Method::QueueRead, request, |call, asked| async move {
            let limit = if asked.limit == 0 { COUNTED_MAX } else { asked.limit };
            let Counts { ready, leased, delayed, dead, oldest, partial } =
                call.queue(&asked.queue).await?.count(Some(limit)).await?;
            Ok(v1::CountResponse { ready, leased, delayed, dead, oldest_ms: oldest.as_millis() as u64, partial })
        })
        .await
    }

    async fn list_dead(&self, request: Request<v1::ListDeadRequest>) -> Answered<v1::ListDeadResponse> {
        self.call(Method::QueueRead, request, |call, asked| async move {
            let limit = if asked.limit == 0 { DEAD_PAGE_MAX } else { asked.limit as usize };
            let page = call.queue(&asked.queue).await?.dead(asked.after.as_deref(), limit).await?;
            Ok(v1::ListDeadResponse { jobs: page.jobs.into_iter().map(Into::into).collect(), next: page.next })
        })
        .await
    }
}

#[tonic::async_trait]
impl leases_server::Leases for Queues {
    async fn acquire(&self, request: Request<v1::AcquireRequest>) -> Answered<v1::AcquireResponse> {
        self.call(Method::Lease, request, |call, asked| async move {
            let (leases, lasts, wait) = (call.leases().await?, lease(asked.lease_ms), wait(&call, asked.wait_ms));
            Ok(match self.until_stop(leases.acquire(&asked.name, &asked.holder, lasts, wait)).await? {
                Acquired::Granted(lease) => v1::AcquireResponse { granted: true, lease: Some(lease.into()) },
                Acquired::Busy(lease) => v1::AcquireResponse { granted: false, lease: Some(lease.into()) },
            })
        })
        .await
    }

    async fn renew(&self, request: Request<v1::RenewLeaseRequest>) -> Answered<v1::Lease> {
        self.call(Method::Lease, request, |call, asked| async move {
            Ok(call.leases().await?.renew(&asked.name, asked.token, lease(asked.lease_ms)).await?.into())
        })
        .await
    }

    async fn release(&self, request: Request<v1::ReleaseRequest>) -> Answered<v1::ReleaseResponse> {
        self.call(Method::Lease, request, |call, asked| async move {
            Ok(v1::ReleaseResponse { released: call.leases().await?.release(&asked.name, asked.token).await? })
        })
        .await
    }
}

fn lease(lease_ms: u64) -> Duration {
    if lease_ms == 0 { LEASE_DEFAULT } else { Duration::from_millis(lease_ms) }
}

/// How long a call may wait. The other half of its time remains for the work after the wait.
fn wait(call: &Call, wait_ms: u64) -> Duration {
    Duration::from_millis(wait_ms).min(call.timeout / 2)
}
