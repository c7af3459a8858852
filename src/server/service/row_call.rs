//! The one path of a call about rows: rights and rules, then the measured execution, then the check of the source age.
//!
//! Unary calls, pipelined calls and the pages of a scan call [`RowCall::clear`] and then [`RowCall::execute`]. Between the
//! two, a call outside of a pipeline needs the admission of the processor.
//!
//! The future of every call contains those of this file, so they must stay small. Rare branches are boxed, and the
//! frequent steps are no `async fn`, whose future would keep a second copy of its arguments.

use std::borrow::Borrow;
use std::future::ready;
use std::net::IpAddr;
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use compact_str::CompactString;
use futures::FutureExt;
use trivet_base::access::{Keys, Need, Right};
use trivet_base::runtime::{self, Instant, Wait, waiting};
use trivet_base::types::{Error, Limits, Reason, Request, Response, Result};
use trivet_node::router::Context;
use trivet_node::security::Permit;

use super::edge::Edge;
use super::measure::{SentBy, TraceContext};
use super::metrics::Method;
use super::outbound::ReadAccount;
use super::parts::SizeLimit;
use super::steering::{CallSender, Steered};
use super::subjects::RowSubject;

/// A page with a higher limit of rows is probably large.
const SHORT_PAGE_ROWS_MAX: usize = 128;

/// Everything about a call except its request, which the execution consumes.
pub struct RowCall {
    pub method: Method,
    /// When the call arrived. Its measurement begins there.
    pub arrived: Instant,
    pub table: CompactString,
    /// The end user, if the caller names one.
    pub user: Option<String>,
    /// The address of the caller. `None` in a simulation.
    pub address: Option<IpAddr>,
    /// Set if a service of this node makes the call.
    pub service: Option<trivet_client::ServiceWork>,
    /// The identity of the caller, on a node with TLS.
    pub permit: Option<Arc<Permit>>,
    /// The deadline, and the rank before any rule has changed it.
    pub context: Context,
    pub options: ReadOptions,
    /// Where a read reserves memory. `None` for a part of a call of this node's own client.
    pub account: Option<ReadAccount>,
    /// Only for a pipelined call does the monitor record an excessive source age as a failure.
    pub is_pipelined: bool,
}

/// Which responses the caller accepts.
pub struct ReadOptions {
    pub size_limit: SizeLimit,
    /// The age that a read accepts during an outage (`or_older_ms`). The Rust client falls back by itself instead.
    pub older: Option<Duration>,
    /// How far the table may be behind the source of its link.
    pub max_source_age: Option<Duration>,
}

impl RowCall {
    /// Checks the rights of the caller, and applies the rules. See [`Edge::clear`].
    pub fn clear<'a>(&'a self, edge: &'a Edge, request: &'a Request) -> impl Future<Output = Result<Steered>> {
        edge.clear(self.permit.as_deref(), self.sender(), &self.table, request, &self.context)
    }

    /// Executes a request as [`RowCall::clear`] has decided, and measures it. The metrics count each failure, but the
    /// caller counts the call with [`Edge::answered`].
    pub fn execute(
        &self,
        edge: &Edge,
        request: impl Borrow<Request>,
        steered: Steered,
        trace: impl Into<TraceContext>,
    ) -> impl Future<Output = Result<Response>> {
        let subject = self.subject(request.borrow());
        async move {
            let request = request.borrow();
            let result = if steered.wait.is_zero() && self.options.older.is_none() {
                let work = pin!(self.send(edge, request, self.context_of(&steered)));
                self.measure(edge, &subject, trace, work).await
            } else {
                let work = Box::pin(self.send_late_or_older(edge, request, &steered));
                self.measure(edge, &subject, trace, work).await
            };

            if let Some(attempt) = steered.attempt {
                edge.attempts().finish(*attempt, &result);
            }
            self.check_source_age(edge, result.map_err(|error| self.without_hidden_key(edge, error))?)
        }
    }

    /// Ends a request that was cleared but not admitted. The monitor sees it like an executed one.
    pub async fn refuse(
        &self,
        edge: &Edge,
        request: &Request,
        steered: Steered,
        trace: TraceContext,
        error: Error,
    ) -> Result<Response> {
        let result = self.measure(edge, &self.subject(request), trace, ready(Err(error))).await;
        if let Some(attempt) = steered.attempt {
            edge.attempts().finish(*attempt, &result);
        }
        result
    }

    /// Removes the document that an incomplete view names, unless the caller may read all sources of the view.
    fn without_hidden_key(&self, edge: &Edge, error: Error) -> Error {
        let names_document = error.reason == Reason::ViewIncomplete && !self.context.forwarded;
        let Some(permit) = self.permit.as_ref().filter(|_| names_document) else { return error };

        let reads_sources = || {
            let directory = edge.entry_point().node()?.0.directory();
            let view = directory.table_by_name(&self.table)?.descriptor.view.as_ref()?;
            let may_read = |table: &str| permit.meets(Need::Table(Right::Read, table, Keys::ALL));
            let mut sources = view.sources.iter().map(|source| directory.table(*source));
            Some(sources.all(|source| source.is_some_and(|source| may_read(&source.descriptor.name))))
        };
        if reads_sources() == Some(true) {
            return error;
        }

        let text = format!(
            "a partition of {} is incomplete, because the view cannot use a document: ask a user who may read its sources \
             to repeat this read, and to correct the document that the error then names",
            self.table
        );
        Error::new(error.reason, text)
    }

    fn sender(&self) -> CallSender<'_> {
        CallSender { user: self.user.as_deref(), address: self.address, service: self.service }
    }

    fn subject(&self, request: &Request) -> RowSubject<'_> {
        RowSubject::new(&self.table, request, self.sender(), self.permit.as_deref())
    }

    fn context_of(&self, steered: &Steered) -> Context {
        Context { rank: steered.rank, ..self.context }
    }

    fn measure<'a>(
        &'a self,
        edge: &'a Edge,
        subject: &'a RowSubject<'a>,
        trace: impl Into<TraceContext>,
        work: impl Future<Output = Result<Response>> + Unpin,
    ) -> impl Future<Output = Result<Response>> {
        let sent_by = if self.context.forwarded { SentBy::Node } else { SentBy::Client };
        let work =
            work.map(move |result| if self.is_pipelined { self.check_source_age(edge, result?) } else { result });
        edge.measure(self.method, self.arrived, sent_by, trace, work).about(subject)
    }

    fn check_source_age(&self, edge: &Edge, response: Response) -> Result<Response> {
        let checked = response.within_source_age(&self.table, self.options.max_source_age);
        checked.inspect_err(|error| edge.meters().failed(error))
    }

    fn send<'a>(
        &'a self,
        edge: &'a Edge,
        request: &'a Request,
        context: Context,
    ) -> impl Future<Output = Result<Response>> {
        let account = self.account.as_ref().filter(|_| !request.is_write());
        let begin = move || self.options.size_limit.execute(edge, &self.table, request, context);
        edge.metered(account, context.deadline).run_expecting(expected_bytes(request, edge.limits()), begin)
    }

    /// Sends a request that a rule delays, or a read that accepts an older state from any replica.
    async fn send_late_or_older(&self, edge: &Edge, request: &Request, steered: &Steered) -> Result<Response> {
        if !steered.wait.is_zero() {
            waiting(Wait::Queue, pin!(runtime::sleep(steered.wait))).await;
        }

        let context = self.context_of(steered);
        let older = self.options.older.and_then(|age| request.older(age));
        let Some((level, older)) = request.level().zip(older) else { return self.send(edge, request, context).await };

        // The requested level gets half of the time, unless a rule orders the older state at once.
        if !steered.fallback {
            let now = edge.clock().now();
            let half = context.deadline.saturating_duration_since(now) / 2;
            let first = self.send(edge, request, Context { deadline: now + half, ..context }).await;
            if !first.as_ref().is_err_and(Error::is_outage) {
                return first;
            }
        }

        self.send(edge, &older, context).await.map(|response| response.degraded(level))
    }
}

/// The memory that a read probably needs. A request that waits for changes would keep it while nothing happens.
pub fn expected_bytes(request: &Request, limits: &Limits) -> usize {
    let is_large = match request {
        Request::Scan(scan) => scan.rows_max > SHORT_PAGE_ROWS_MAX && !scan.count_only,
        Request::Changes(changes) => changes.wait.is_zero() || changes.until.is_some(),
        _ => false,
    };
    if is_large { limits.page_bytes_max } else { 0 }
}
