//! `trivet.v1.Kv`: each unary call is one request to the node, and a scan stream requests its pages one by one.
//! `follow` implements the streams of changes, and `pipeline` the pipelined streams.

use std::pin::Pin;
use std::time::Duration;

use futures::stream::{self, Stream};
use prost::Message;
use tonic::metadata::MetadataMap;
use tonic::{Extensions, Request, Response, Status, Streaming};
use trivet_base::runtime::{self, Instant};
use trivet_base::types::{self, Class, Error, Rank, Reason, ScanRequest};
use trivet_node::router::Context;
use trivet_wire::proto::v1::{self, kv_server};
use trivet_wire::{Question, max_source_age, name_failed_operation, to_status};

use super::edge::{Edge, stopping_error};
use super::follow::ChangeStream;
use super::idempotency::IdSource;
use super::importance::Importance;
use super::inbound::PipelineBody;
use super::library::Library;
use super::measure::{TraceContext, trace_of};
use super::metrics::Method;
use super::outbound::{ReadAccount, streamed};
use super::parts::{ASK_FOR_LESS, Caller, Recheck, SizeLimit, distinct};
use super::pipeline::pipeline;
use super::row_call::{ReadOptions, RowCall};
use super::steering::{CallSender, Steered};
use super::{deadline, snapshot};

/// Shortest pause of a scan whose next page a rule does not allow yet.
const LIMITED_WAIT_MIN: Duration = Duration::from_millis(5);
/// Pause of a scan whose next page was refused because of overload.
const OVERLOADED_PAUSE: Duration = Duration::from_millis(100);
/// Longest pause of a scan for whose next page the node has no memory.
const MEMORY_WAIT_MAX: Duration = Duration::from_secs(60);

/// Serves rows. It checks the rights for each request itself, because the guard only admits the caller.
pub struct Kv {
    edge: Edge,
    library: Library,
}

type Answers<T> = Pin<Box<dyn Stream<Item = Result<T, Status>> + Send>>;

impl Kv {
    /// Creates the service. The pipelined stream passes the calls of other services to `library`.
    pub fn new(library: Library) -> Kv {
        Kv { edge: library.edge().clone(), library }
    }

    fn unary<Q, A>(&self, method: Method, request: Request<Q>) -> impl Future<Output = Result<Response<A>, Status>>
    where
        Q: Question,
        A: TryFrom<types::Response, Error = Error> + Message,
    {
        self.within(SizeLimit::on_stream(false), method, request)
    }

    /// Like `unary`, but `size_limit` limits the length of the response.
    async fn within<Q, A>(
        &self,
        size_limit: SizeLimit,
        method: Method,
        request: Request<Q>,
    ) -> Result<Response<A>, Status>
    where
        Q: Question,
        A: TryFrom<types::Response, Error = Error> + Message,
    {
        let (metadata, extensions, question) = request.into_parts();
        let decoded = self.decode(size_limit, method, &metadata, &extensions, question);
        let (call, request) = decoded.map_err(|error| self.refused(&error))?;
        let response = self.serve(&call, request, &metadata, &extensions).await.map_err(|error| to_status(&error))?;

        let is_unapplied = matches!(&response, types::Response::Written(outcome) if !outcome.body.applied);
        let answer = A::try_from(response).map_err(|error| self.refused(&error))?;
        size_limit.check(answer.encoded_len(), ASK_FOR_LESS).map_err(|error| self.refused(&error))?;
        // A write that is not applied has only read a value.
        if is_unapplied {
            self.edge.answers().admit(|| answer.encoded_len()).map_err(|error| self.refused(&error))?;
        }
        Ok(Response::new(answer))
    }

    /// Checks the message and the metadata of a unary call that arrives now.
    fn decode(
        &self,
        size_limit: SizeLimit,
        method: Method,
        metadata: &MetadataMap,
        extensions: &Extensions,
        question: impl Question,
    ) -> types::Result<(RowCall, types::Request)> {
        let arrived = self.edge.clock().now();
        let deadline = arrived + deadline::granted(deadline::requested(metadata));
        let options =
            ReadOptions { size_limit, older: question.older(), max_source_age: max_source_age(question.freshness()) };

        let (table, request) = question.decode(self.edge.limits())?;
        let importance = Importance::from_metadata(metadata)?;
        let rank = importance.rank(&self.edge, Class::of(&request));

        let call = RowCall {
            service: None,
            method,
            arrived,
            table: table.into(),
            user: importance.user,
            address: Caller::address(extensions),
            permit: Caller::permit(extensions),
            context: Context::new(deadline, rank),
            options,
            account: Some(ReadAccount::default()),
            is_pipelined: false,
        };
        Ok((call, request))
    }

    /// Clears, admits, executes and counts a unary call.
    async fn serve(
        &self,
        call: &RowCall,
        mut request: types::Request,
        metadata: &MetadataMap,
        extensions: &Extensions,
    ) -> types::Result<types::Response> {
        let edge = &self.edge;
        let recheck = Recheck::for_request(call.permit.as_ref(), &request);
        let steered = call.clear(edge, &request).await?;
        let steered = steered.delayed().await;

        // A request id can cost a write to the table of idempotency keys, so only an admitted call gets one.
        let context = Context::new(call.context.deadline, steered.rank);
        let mut admitted = edge.processor().admit(context.rank);
        if admitted.is_ok()
            && let Some(source) = extensions.get::<IdSource>()
            && let Err(error) = source.assign(edge, call.permit.as_deref(), &mut request, context).await
        {
            admitted = Err(error);
        }

        let result = match admitted {
            Ok(_admitted) => call.execute(edge, request, steered, trace_of(metadata)).await,
            Err(error) => {
                edge.meters().failed(&error);
                call.refuse(edge, &request, steered, trace_of(metadata), error).await
            }
        };
        if let Err(error) = &result {
            edge.hold_back(error, context.rank, context.deadline).await;
        }
        edge.answered(call.method, call.arrived);

        match recheck {
            Some(recheck) => recheck.allow(&call.table, result).await,
            None => result,
        }
    }

    /// Begins a scan, and returns all its pages.
    pub(super) async fn scan_pages(
        &self,
        request: Request<v1::ScanRequest>,
    ) -> Result<Answers<v1::ScanResponse>, Status> {
        let mut pages = ScanPages::open(self.edge.clone(), request).map_err(|error| self.refused(&error))?;
        // If the first page fails, the whole call fails.
        let first = match pages.next().await {
            Ok(first) => first,
            Err(error) => {
                self.edge.hold_back(&error, pages.call.context.rank, self.edge.clock().now() + pages.timeout()).await;
                return Err(to_status(&error));
            }
        };

        let rest = stream::try_unfold(pages, |mut pages| async move {
            match pages.is_over() {
                true => Ok(None),
                false => pages.next().await.map(|page| Some((page, pages))).map_err(|error| to_status(&error)),
            }
        });
        Ok(Box::pin(stream::StreamExt::chain(stream::iter([Ok(first)]), rest)))
    }

    fn refused(&self, error: &Error) -> Status {
        self.edge.meters().failed(error);
        to_status(error)
    }
}

#[tonic::async_trait]
impl kv_server::Kv for Kv {
    async fn get(&self, request: Request<v1::GetRequest>) -> Result<Response<v1::GetResponse>, Status> {
        let unless_version = request.get_ref().unless_version;
        let mut response: Response<v1::GetResponse> = self.unary(Method::Get, request).await?;
        response.get_mut().omit_known_value(unless_version);
        Ok(response)
    }

    async fn batch_get(&self, request: Request<v1::BatchGetRequest>) -> Result<Response<v1::BatchGetResponse>, Status> {
        let size_limit = SizeLimit::for_call(request.extensions(), request.get_ref().partial, self.edge.limits());
        self.within(size_limit, Method::BatchGet, request).await
    }

    async fn put(&self, request: Request<v1::PutRequest>) -> Result<Response<v1::WriteResponse>, Status> {
        self.unary(Method::Put, request).await
    }

    async fn delete(&self, request: Request<v1::DeleteRequest>) -> Result<Response<v1::WriteResponse>, Status> {
        self.unary(Method::Delete, request).await
    }

    async fn increment(&self, request: Request<v1::IncrementRequest>) -> Result<Response<v1::WriteResponse>, Status> {
        self.unary(Method::Increment, request).await
    }

    async fn increment_at_least(
        &self,
        request: Request<v1::IncrementAtLeastRequest>,
    ) -> Result<Response<v1::WriteResponse>, Status> {
        self.unary(Method::Increment, request).await
    }

    async fn compare_and_swap(
        &self,
        request: Request<v1::CompareAndSwapRequest>,
    ) -> Result<Response<v1::WriteResponse>, Status> {
        self.unary(Method::CompareAndSwap, request).await
    }

    async fn batch(&self, request: Request<v1::WriteRequest>) -> Result<Response<v1::WriteResponse>, Status> {
        let conditions = request.get_ref().conditions.len();
        self.unary(Method::Batch, request).await.map(|response| with_failed_operation(response, conditions))
    }

    async fn transact(&self, request: Request<v1::TransactRequest>) -> Result<Response<v1::WriteResponse>, Status> {
        let conditions = request.get_ref().conditions.len();
        self.unary(Method::Transact, request).await.map(|response| with_failed_operation(response, conditions))
    }

    async fn claim(&self, request: Request<v1::ClaimRequest>) -> Result<Response<v1::ClaimResponse>, Status> {
        self.unary(Method::Feed, request).await
    }

    async fn feed(&self, request: Request<v1::FeedRequest>) -> Result<Response<v1::FeedResponse>, Status> {
        self.unary(Method::Feed, request).await
    }

    async fn scan_page(&self, request: Request<v1::ScanRequest>) -> Result<Response<v1::ScanResponse>, Status> {
        self.unary(Method::ScanPage, request).await
    }

    async fn lookup(&self, request: Request<v1::LookupRequest>) -> Result<Response<v1::LookupResponse>, Status> {
        self.unary(Method::ScanPage, request).await
    }

    async fn filtered_scan(
        &self,
        request: Request<v1::FilteredScanRequest>,
    ) -> Result<Response<v1::ScanResponse>, Status> {
        self.unary(Method::ScanPage, request).await
    }

    async fn filtered_lookup(
        &self,
        request: Request<v1::FilteredLookupRequest>,
    ) -> Result<Response<v1::LookupResponse>, Status> {
        self.unary(Method::ScanPage, request).await
    }

    async fn history(&self, request: Request<v1::HistoryRequest>) -> Result<Response<v1::ScanResponse>, Status> {
        let size_limit = SizeLimit::for_call(request.extensions(), request.get_ref().partial, self.edge.limits());
        self.within(size_limit, Method::History, request).await
    }

    async fn rollback(&self, request: Request<v1::RollbackRequest>) -> Result<Response<v1::WriteResponse>, Status> {
        self.unary(Method::Rollback, request).await
    }

    async fn snapshot(&self, request: Request<v1::SnapshotRequest>) -> Result<Response<v1::SnapshotResponse>, Status> {
        let started = self.edge.clock().now();
        let until = started + deadline::granted(deadline::requested(request.metadata()));
        let v1::SnapshotRequest { tables, beyond_cut } = request.into_inner();
        let chosen = snapshot::choose(&self.edge, &distinct(tables), beyond_cut, until).await;
        self.edge.answered(Method::Snapshot, started);
        let version = chosen.map_err(|error| self.refused(&error))?.0;
        Ok(Response::new(v1::SnapshotResponse { version }))
    }

    async fn scan(&self, request: Request<v1::ScanRequest>) -> Result<Response<Answers<v1::ScanResponse>>, Status> {
        self.scan_pages(request).await.map(streamed)
    }

    async fn changes_page(
        &self,
        request: Request<v1::ChangesRequest>,
    ) -> Result<Response<v1::ChangesResponse>, Status> {
        self.unary(Method::ChangesPage, request).await
    }

    async fn changes(
        &self,
        request: Request<v1::ChangesRequest>,
    ) -> Result<Response<Answers<v1::ChangesResponse>>, Status> {
        let address = Caller::address(request.extensions());
        let importance = Importance::from_metadata(request.metadata()).map_err(|error| self.refused(&error))?;
        let mut changes = ChangeStream::open(self.edge.clone(), request).map_err(|error| self.refused(&error))?;

        let sender = CallSender { user: importance.user.as_deref(), address, service: None };
        changes.clear(sender, importance.rank(&self.edge, Class::Normal)).await.map_err(|error| to_status(&error))?;
        // If the first page fails, the whole call fails.
        let first = changes.next().await.map_err(|error| to_status(&error))?;
        let all = stream::StreamExt::chain(stream::iter(first.map(Ok)), changes.pages());
        Ok(streamed(all))
    }

    async fn pipeline(
        &self,
        mut request: Request<Streaming<v1::PipelineRequest>>,
    ) -> Result<Response<Answers<v1::PipelineResponse>>, Status> {
        Caller::opens_stream(request.extensions());
        let caller = request.extensions().get::<Caller>().cloned();
        let importance = Importance::from_metadata(request.metadata()).map_err(|error| self.refused(&error))?;

        let edge = self.edge.clone();
        let body: PipelineBody = request.extensions_mut().remove().expect("`inbound` wraps every service");
        let calls = stream::TryStreamExt::map_ok(body.arrivals(), move |mut arrivals| {
            arrivals.calls.iter_mut().for_each(|(call, _)| impose(&importance, &edge, call));
            arrivals
        });
        Ok(streamed(pipeline(self.library.clone(), caller, calls)))
    }
}

/// Completes the response to a write that had this number of conditions.
fn with_failed_operation(mut response: Response<v1::WriteResponse>, conditions: usize) -> Response<v1::WriteResponse> {
    name_failed_operation(response.get_mut(), conditions as u32);
    response
}

/// Applies the metadata of a pipelined stream to one of its calls. A gateway sets the metadata, so it overrides what
/// the client has written into the call.
fn impose(importance: &Importance, edge: &Edge, call: &mut v1::Call) {
    if let Some(user) = &importance.user {
        call.user.clone_from(user);
    }
    let own_class = Rank::from_number(call.rank).filter(|rank| *rank != Rank::TOP).map(Rank::class);
    if let Some(class) = importance.class.or(own_class.filter(|_| importance.user.is_some())) {
        call.rank = edge.rank_of(class, Some(&*call.user).filter(|user| !user.is_empty())).number().into();
    }
}

/// A scan in progress. The next page is requested only when the connection has accepted the previous one. So for a slow
/// reader, at most one page is held in memory.
struct ScanPages {
    edge: Edge,
    /// Each page counts as a call, and sets the time of arrival and the deadline again.
    call: RowCall,
    scan: ScanRequest,
    /// Number of rows still to return. `None` if there is no limit.
    rows_left: Option<u64>,
    /// The caller's deadline for the whole scan, if it set one.
    deadline: Option<Instant>,
    /// The trace context that the caller sent.
    trace: TraceContext,
    /// Whether the first page has been requested.
    begun: bool,
    over: bool,
}

impl ScanPages {
    fn open(edge: Edge, request: Request<v1::ScanRequest>) -> types::Result<ScanPages> {
        let deadline = whole_deadline(&edge, request.metadata());
        let (metadata, extensions, question) = request.into_parts();
        // Here, `limit` is the number of rows on all pages together. In other methods, it is the number of rows on one
        // page.
        let rows_left = Some(question.limit).filter(|&limit| limit != 0);
        let max_source_age = max_source_age(question.level);
        let (table, request) = question.decode(edge.limits())?;
        let types::Request::Scan(scan) = request else {
            return Err(Error::internal("a scan request was decoded as a request of a different type"));
        };

        let class = if rows_left.is_some() { Class::of(&types::Request::Scan(scan.clone())) } else { Class::Bulk };
        let importance = Importance::from_metadata(&metadata)?;
        let rank = importance.rank(&edge, class);

        let arrived = edge.clock().now();
        let call = RowCall {
            service: None,
            method: Method::Scan,
            arrived,
            table: table.into(),
            user: importance.user,
            address: Caller::address(&extensions),
            permit: Caller::permit(&extensions),
            context: Context::new(arrived, rank),
            options: ReadOptions { size_limit: SizeLimit::on_stream(false), older: None, max_source_age },
            account: Some(ReadAccount::default()),
            is_pipelined: false,
        };
        Ok(ScanPages { edge, call, scan, rows_left, deadline, trace: trace_of(&metadata), begun: false, over: false })
    }

    fn is_over(&self) -> bool {
        self.over
    }

    async fn next(&mut self) -> types::Result<v1::ScanResponse> {
        // Without a cursor, the scan would start again from its first row.
        assert!(!self.over, "a scan of {} continues after its last page", self.call.table);
        if self.edge.stopping().is_cancelled() {
            return Err(stopping_error());
        }

        let rows_max = self.edge.limits().page_rows_max;
        self.scan.rows_max = self.rows_left.map_or(rows_max, |rows_left| rows_max.min(rows_left as usize));
        let request = types::Request::Scan(self.scan.clone());
        let rank = self.clear(&request).await?;
        // Only the first page can be refused. Otherwise the work for the earlier pages would be wasted.
        let is_first = !std::mem::replace(&mut self.begun, true);

        let latest = self.edge.clock().now() + MEMORY_WAIT_MAX;
        let until = self.deadline.map_or(latest, |deadline| deadline.min(latest));
        let page = loop {
            let page = match self.read(request.clone(), rank, is_first).await {
                Err(error) if error.reason == Reason::Overloaded && !is_first && self.edge.clock().now() < until => {
                    runtime::sleep(OVERLOADED_PAUSE).await;
                    continue;
                }
                page => page?,
            };
            let Err(refusal) = self.edge.answers().admit(|| page.encoded_len()) else { break page };
            // The page must not use memory during the pause.
            drop(page);
            if is_first || !self.await_memory(until).await? {
                self.edge.meters().failed(&refusal);
                return Err(refusal);
            }
        };

        self.scan.cursor.clone_from(&page.cursor);
        self.rows_left = self.rows_left.map(|rows_left| rows_left.saturating_sub(page.count));
        self.over = page.cursor.is_none() || self.rows_left == Some(0);
        Ok(page)
    }

    /// Waits for the budget of answers. Returns whether it is free in time.
    async fn await_memory(&self, until: Instant) -> types::Result<bool> {
        let freed = runtime::timeout_at(until, self.edge.answers().freed());
        let freed = self.edge.stopping().run_until_cancelled(freed).await.ok_or_else(stopping_error)?;
        Ok(freed.is_some() && self.edge.clock().now() < until)
    }

    async fn read(&mut self, request: types::Request, rank: Rank, is_first: bool) -> types::Result<v1::ScanResponse> {
        self.restart_call();
        let ScanPages { edge, call, trace, .. } = &*self;
        let steered = Steered::unchanged(rank);

        let result = match is_first.then(|| edge.processor().admit(rank)).transpose() {
            Ok(_admitted) => {
                let result = Box::pin(call.execute(edge, request, steered, trace.clone())).await;
                edge.answered(call.method, call.arrived);
                result
            }
            Err(error) => call.refuse(edge, &request, steered, trace.clone(), error).await,
        };
        v1::ScanResponse::try_from(result?)
    }

    /// Lets the call begin now, with the timeout of one page.
    fn restart_call(&mut self) {
        self.call.arrived = self.edge.clock().now();
        self.call.context.deadline = self.call.arrived + self.timeout();
    }

    /// Clears the next page, and returns its rank. A limit only delays the pages after the first.
    async fn clear(&mut self, request: &types::Request) -> types::Result<Rank> {
        loop {
            self.restart_call();
            let rules_change = self.edge.rules_change();
            let wait = match self.call.clear(&self.edge, request).await {
                Ok(steered) => return Ok(steered.delayed().await.rank),
                Err(Error { reason: Reason::RateLimited, retry_after: Some(wait), .. }) if self.begun => wait,
                Err(error) => return Err(error),
            };

            let wait = wait.max(LIMITED_WAIT_MIN);
            if self.deadline.is_some_and(|deadline| self.call.arrived + wait >= deadline) {
                let text = "a rule limits these calls, and the next page would come after the deadline";
                return Err(Error::new(Reason::RateLimited, text).with_retry_after(wait));
            }
            let waited = self.edge.stopping().run_until_cancelled(runtime::timeout(wait, rules_change)).await;
            waited.ok_or_else(stopping_error)?;
        }
    }

    fn timeout(&self) -> Duration {
        let left = self.deadline.map(|deadline| deadline.saturating_duration_since(self.edge.clock().now()));
        left.unwrap_or(deadline::DEFAULT).min(deadline::DEFAULT)
    }
}

/// The caller's deadline for a whole stream. It may be later than the maximum for single calls.
fn whole_deadline(edge: &Edge, metadata: &MetadataMap) -> Option<Instant> {
    edge.clock().now().checked_add(deadline::requested(metadata)?)
}
