//! Runs one call: selects a node for each attempt and retries until the deadline.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use futures::future::{Either, select};
use parking_lot::Mutex;
use trivet_base::keyspace::Layout;
use trivet_base::limits::RetryBudget;
use trivet_base::runtime::{self, Clock, Instant, random_u64};
use trivet_base::types::{
    Class, Epoch, Error, Header, Kind, NodeId, ReadLevel, Reason, Request, RequestId, Response, Result, Role,
    ShardDescriptor, ShardId, TableId, TableRef,
};
use trivet_wire::proto::v1;

use crate::caching::flights::Flights;
use crate::caching::hot::HotKeys;
use crate::caching::near::NearCache;
use crate::changes::StartingConsumers;
use crate::channel::CallOptions;
use crate::channel::unary::CallKind;
use crate::origin::CallOrigin;
use crate::routing::endpoints::is_stale_page;
use crate::routing::known_rules::RuleEffects;
use crate::routing::map::{Anchor, ShardState};
use crate::routing::own_node::OwnNode;
use crate::routing::replicas::{ClientPlace, Requirements, choose};
use crate::routing::retry::{AfterFailure, RetryState};
use crate::routing::topologies::Topologies;
use crate::routing::window::UnaryWindow;
use crate::{Caller, Connection, Options, ReadFrom, metrics};

/// Retries per 100 calls that the retry budget allows in the long run. So a failing cluster receives little more load
/// than a healthy one.
const RETRY_PERCENT: f64 = 10.0;
/// Maximum number of retries that the budget saves up. The budget also gains this many per second, regardless of calls.
/// While it is empty, callers pause longer before each retry. The pause ends early if another caller reaches the
/// shard's leader.
const RETRY_BURST: f64 = 300.0;
/// Retries per second after refusals because of overload, regardless of calls: enough to notice the end of an overload.
/// While this budget is empty, calls wait for a retry that others have earned.
const REFUSED_RETRIES_PER_SECOND: f64 = 5.0;
/// How long one node may take to say whether a table exists. Then the client asks the next one.
const DESCRIBE_TIMEOUT: Duration = Duration::from_secs(2);

/// State shared by all handles of one client.
pub(crate) struct Core {
    pub(crate) topologies: Arc<Topologies>,
    pub(crate) options: Options,
    pub(crate) clock: Clock,
    pub(crate) starting_consumers: Arc<StartingConsumers>,
    /// The near cache, if the client has one.
    pub(crate) near: Option<NearCache>,
    pub(crate) hot: HotKeys,
    pub(crate) flights: Flights,
    pub(crate) window: UnaryWindow,
    /// Set in the client of a node.
    pub(crate) own_node: Option<Arc<dyn OwnNode>>,
    client: u64,
    sequence: AtomicU64,
    /// Counts the calls without a user, to draw a rank for each.
    pub(super) drawn: AtomicU64,
    pub(super) budget: Mutex<RetryBudget>,
    /// Limits the retries of calls that were refused because of overload. They would prolong it. Each class has its own
    /// budget, so that refused bulk work cannot use up the retries of critical calls.
    pub(super) refused: [Mutex<RetryBudget>; 3],
}

trivet_base::thread_safe!(
    Core: topologies, options, clock, starting_consumers, near, hot, flights, window, client, sequence, drawn, budget, refused,
    own_node
);

/// The node and shard that an attempt is sent to.
pub(super) struct AttemptTarget {
    pub node: NodeId,
    pub connection: Connection,
    pub state: Arc<ShardState>,
    shard: ShardId,
    table: TableId,
    /// Number of responses from the shard's leader when this target was selected.
    responses_seen: u64,
    /// Number of topology fetches that had ended when this target was selected. A retry can wait for a later fetch.
    seen: u64,
}

impl Drop for Core {
    fn drop(&mut self) {
        self.topologies.closed.cancel();
    }
}

impl Core {
    pub(crate) fn new(
        topologies: Arc<Topologies>,
        options: Options,
        clock: Clock,
        own_node: Option<Arc<dyn OwnNode>>,
    ) -> Core {
        let ratio = RETRY_PERCENT / 100.0;
        let now = clock.now();
        let budget = Mutex::new(RetryBudget::new(ratio, RETRY_BURST, now));
        let refused = Class::ALL
            .map(|_| Mutex::new(RetryBudget::new(ratio, RETRY_BURST, now).with_gain(REFUSED_RETRIES_PER_SECOND)));

        let client = random_u64();
        let sequence = AtomicU64::new(1);
        let drawn = AtomicU64::new(0);
        let near =
            Some(options.near_cache_bytes).filter(|bytes| *bytes > 0).map(|bytes| NearCache::new(bytes, clock.clone()));
        let starting_consumers = Arc::default();
        let hot = HotKeys::new();
        let flights = Flights::default();
        let window = UnaryWindow::new();
        Core {
            topologies,
            options,
            clock,
            starting_consumers,
            near,
            hot,
            flights,
            window,
            own_node,
            client,
            sequence,
            drawn,
            budget,
            refused,
        }
    }

    /// A unique id for a write. Its time comes from this machine's wall clock, which must be correct to within minutes:
    /// a shard uses that time to decide when to forget the write's outcome.
    pub(crate) fn request_id(&self) -> RequestId {
        RequestId {
            client: self.client,
            sequence: self.sequence.fetch_add(1, Ordering::Relaxed),
            issued_ms: self.clock.wall_ms(),
        }
    }

    /// Whether a table is a view, according to the newest cluster map. False if the map lacks the table. That is safe,
    /// because the node also recognizes views.
    pub(crate) fn is_view(&self, table: &str) -> bool {
        if let Some(node) = &self.own_node {
            return node.directory().table_by_name(table).is_some_and(|entry| entry.descriptor.view.is_some());
        }
        self.topologies.current().as_ref().and_then(|map| map.table(table)).is_some_and(|entry| entry.is_view)
    }

    /// How the keys of a table are encoded, according to the newest cluster map.
    pub(crate) fn layout(&self, table: &str) -> Option<Layout> {
        match &self.own_node {
            Some(node) => node.directory().table_by_name(table).map(|entry| entry.layout.clone()),
            None => self.topologies.current().as_ref()?.table(table).map(|entry| entry.layout.clone()),
        }
    }

    /// The shard that owns a key, and the shard's epoch, according to the newest cluster map.
    pub(crate) fn shard_of(&self, table: &str, key: &[u8]) -> Option<(ShardId, Epoch)> {
        let map = self.topologies.current();
        let entry = map.as_ref()?.table(table)?;
        let (shard, _) = entry.locate(Anchor::Key(key)).ok()?;
        Some((shard.id, shard.epoch))
    }

    /// The shard that a request is sent to, and what the client knows about it.
    pub(crate) fn shard_at(&self, table: &str, anchor: Anchor<'_>) -> Option<(Arc<ShardDescriptor>, Arc<ShardState>)> {
        let map = self.topologies.current();
        let (shard, state) = map.as_ref()?.table(table)?.locate(anchor).ok()?;
        Some((shard.clone(), state.clone()))
    }

    /// The effects of the rules on how a call is sent.
    pub(crate) fn rule_effects(&self, table: &str, request: &Request, origin: &CallOrigin) -> RuleEffects {
        let user = origin.user.as_deref();
        self.topologies.rules().rule_effects(table, request, origin.class, user, || self.clock.wall_ms())
    }

    /// The id of a table, according to the newest cluster map.
    pub(crate) fn table_id(&self, table: &str) -> Option<TableId> {
        self.topologies.current().as_ref()?.table(table).map(|entry| entry.id)
    }

    /// The node that leads the key's shard, if known.
    pub(crate) fn leader_of(&self, table: &str, key: &[u8]) -> Option<NodeId> {
        let map = self.topologies.current();
        let (_, state) = map.as_ref()?.table(table)?.locate(Anchor::Key(key)).ok()?;
        state.leader()
    }

    /// Runs a call until it succeeds or fails for good. Every attempt sends the same request with the same request id.
    pub(crate) async fn execute(
        &self,
        table: &str,
        request: &Request,
        anchor: Anchor<'_>,
        read_from: ReadFrom,
        origin: &CallOrigin,
        deadline: Instant,
    ) -> Result<Response> {
        if let Some(node) = &self.own_node {
            return self.execute_inside(&**node, table, request, origin, deadline).await;
        }

        let (level, repeatable) = level_and_repeatability(request);
        let is_read = matches!(request, Request::Read(_) | Request::Scan(_) | Request::Changes(_));

        // Each call earns a fraction of a retry.
        let mut now = self.clock.now();
        self.budget.lock().earn(now);
        let ruled = self.rule_effects(table, request, origin).class;
        let refused = &self.refused[origin.class_of(request, ruled) as usize];
        refused.lock().earn(now);
        let mut retries = RetryState::new(repeatable, now, deadline);

        let mut is_first = true;
        // Unary calls cannot read beyond the cut, or override a protection.
        let is_pipelined = self.options.pipelined || origin.beyond_cut || origin.overrides_protection;
        // A request for changes waits in the node, where it would keep its place from other calls.
        let needs_place = !is_pipelined
            && !matches!(request, Request::Changes(_))
            && origin.class_of(request, ruled) != Class::Critical;

        loop {
            let mut place = None;
            if needs_place {
                let entered = Box::pin(self.window.enter(now, deadline)).await;
                place = Some(entered.map_err(|error| retries.last_word(error))?);
                now = self.clock.now();
            }

            let requirements = Requirements { level, read_from: if is_read { read_from } else { ReadFrom::Leader } };
            let mut target = match self.target(table, anchor, requirements, &retries)? {
                Some(target) => target,
                None => {
                    let target =
                        Box::pin(self.target_of_new_table(table, anchor, requirements, &retries, deadline)).await?;
                    now = self.clock.now();
                    target
                }
            };

            // The attempts of a transaction with jobs go to one node, which counts them once for the limits of rules.
            if let Some(last_node) = &origin.last_node {
                if std::mem::take(&mut is_first) {
                    self.redirect(&mut target, NodeId(last_node.load(Ordering::Relaxed)));
                }
                last_node.store(target.node.0, Ordering::Relaxed);
            }

            let until = retries.attempt_until(now, deadline);
            let result = if is_pipelined {
                let table = TableRef { name: table, id: Some(target.table) };
                let (caller, options) = self.caller_and_options(request, origin, ruled);
                target.connection.call_with(table, request, until, caller, options).await
            } else {
                // Boxed, so that this large future does not enlarge that of every pipelined call.
                Box::pin(target.connection.call_unary_for(origin, table, request, until)).await
            };
            drop(place);

            // A shard's verdict, such as "too little is left", shows free capacity as well as a success does.
            if retries.was_refused() && result.as_ref().err().is_none_or(|error| error.reason.is_verdict()) {
                refused.lock().refund();
            }

            let error = match result {
                Ok(response) => {
                    self.note_success(table, request, &response, &target, now);
                    return Ok(response);
                }
                // Only the caller can divide a feed among new shards.
                Err(error) if error.reason == Reason::WrongEpoch && matches!(request, Request::Feed(_)) => {
                    self.topologies.request_refresh();
                    return Err(retries.last_word(error));
                }
                Err(error) => error,
            };

            now = Box::pin(self.prepare_retry(error, &target, until, &mut retries, refused, deadline)).await?;
        }
    }

    /// Waits until the next attempt may begin, and returns that time. Otherwise returns the final error of the call.
    /// `until` is the end of the failed attempt's time, and `refused` the budget of the call's class.
    pub(super) async fn prepare_retry(
        &self,
        error: Error,
        target: &AttemptTarget,
        until: Instant,
        retries: &mut RetryState,
        refused: &Mutex<RetryBudget>,
        deadline: Instant,
    ) -> Result<Instant> {
        match self.after_failure(error, target, until, retries) {
            AfterFailure::Fail(error) => return Err(error),
            AfterFailure::Again => self.spend(retries, target, deadline).await,
            AfterFailure::Refresh => {
                self.topologies.newer(target.seen, deadline).await;
                self.spend(retries, target, deadline).await;
            }
            AfterFailure::Pause(pause) => {
                target.pause(pause).await;
                self.spend(retries, target, deadline).await;
            }
            AfterFailure::BackOff(pause) => self.back_off(refused, pause, retries).await,
        }

        let now = self.clock.now();
        if retries.is_late(now) {
            return Err(retries.give_up());
        }
        ::metrics::counter!(metrics::RETRIES).increment(1);
        Ok(now)
    }

    /// The context that a pipelined attempt sends with its request. `ruled` is the class that a rule gives the request.
    fn caller_and_options<'a>(
        &self,
        request: &Request,
        origin: &'a CallOrigin,
        ruled: Option<Class>,
    ) -> (Caller<'a>, CallOptions) {
        let rank = |class| origin.rank(request, class, &self.drawn, || self.clock.wall_ms());
        let caller = Caller {
            rank: rank(None),
            ruled: ruled.map(|class| rank(Some(class))),
            user: origin.user.as_deref(),
            trace: origin.trace.as_ref(),
        };
        let options = CallOptions {
            forwarded: false,
            beyond_cut: origin.beyond_cut,
            overrides_protection: origin.overrides_protection,
            unless_version: origin.unless_version,
        };
        (caller, options)
    }

    /// Learns the node's latency, the newest version and the shard's leader from a response.
    fn note_success(
        &self,
        table: &str,
        request: &Request,
        response: &Response,
        target: &AttemptTarget,
        sent_at: Instant,
    ) {
        // A request for changes waits at the node until there is something to return, so its duration says
        // nothing about the node's latency.
        if !matches!(request, Request::Changes(_)) {
            target.connection.note_latency(self.clock.now().saturating_duration_since(sent_at));
        }
        if let (Request::Changes(asked), Response::Changes(page)) = (request, response)
            && is_stale_page(asked, page)
        {
            self.topologies.suspect(&target.connection);
        }

        self.topologies.clock.observe(response.as_of());
        if let Some(header) = first_header(response) {
            self.learn(table, header, target);
        }
    }

    /// Stores the leader that has answered an attempt, and wakes the callers that pause.
    pub(super) fn learn(&self, table: &str, header: &Header, target: &AttemptTarget) {
        if header.role == Role::Leader && header.shard == target.shard {
            target.state.note_response(header.node);
        }

        // Nodes forward calls without an error, so only the header shows a split, a merge or a new node.
        let is_expected = header.shard == target.shard && header.node == target.node;
        if !is_expected && self.topologies.current().as_ref().is_some_and(|map| !map.knows_sender(table, header)) {
            self.topologies.request_refresh();
        }
    }

    /// Records a failed attempt whose time ended at `until`, and decides how the call continues.
    fn after_failure(
        &self,
        error: Error,
        target: &AttemptTarget,
        until: Instant,
        retries: &mut RetryState,
    ) -> AfterFailure {
        let now = self.clock.now();
        // A leader that answers other calls is only busy, so it stays the known leader. A second timeout may have
        // another cause: a leader with a stalled disk also answers some calls.
        let is_busy = now >= until && !retries.has_timed_out() && target.is_leader_alive();
        if !is_busy {
            self.note(&error, target);
        }

        let next = retries.record_failure(error, target.node, now);
        if is_busy {
            // Another node would only forward the call to this one.
            retries.avoid = None;
        }
        next
    }

    /// Selects the target of the next attempt from the newest cluster map. None if the map lacks the table.
    pub(super) fn target(
        &self,
        table: &str,
        anchor: Anchor<'_>,
        requirements: Requirements,
        retries: &RetryState,
    ) -> Result<Option<AttemptTarget>> {
        let seen = self.topologies.ended();
        let current = self.topologies.current();
        let map = current.as_ref().ok_or_else(|| Error::internal("the client has no topology of the cluster"))?;
        let Some(entry) = map.table(table) else { return Ok(None) };
        let (shard, state) = entry.locate(anchor).map_err(|error| retries.last_word(error))?;

        let endpoints = self.topologies.unlisted_endpoints(map);
        let place = ClientPlace { zone: self.options.zone.as_deref(), endpoints };

        let nobody = || Error::new(Reason::NotReady, "the cluster's topology names no node: try again later");
        let (node, connection) = choose(map, shard, state, requirements, place, self.topologies.rules(), retries)
            .ok_or_else(|| retries.last_word(nobody()))?;

        let responses_seen = state.responses.load(Ordering::Relaxed);
        Ok(Some(AttemptTarget {
            node,
            connection,
            state: state.clone(),
            shard: shard.id,
            table: shard.table,
            responses_seen,
            seen,
        }))
    }

    /// Sends an attempt through this node, if it is known and healthy.
    fn redirect(&self, target: &mut AttemptTarget, node: NodeId) {
        let map = self.topologies.current();
        let connection = map.as_ref().and_then(|map| map.nodes.get(&node));
        if let Some(connection) = connection.filter(|connection| connection.is_healthy()) {
            target.node = node;
            target.connection = connection.clone();
        }
    }

    /// Fetches newer cluster maps until one contains the table, and selects the target from it. Fails if a node confirms
    /// that the table does not exist. A map alone does not prove that, because its node may lag or be cut off.
    async fn target_of_new_table(
        &self,
        table: &str,
        anchor: Anchor<'_>,
        requirements: Requirements,
        retries: &RetryState,
        deadline: Instant,
    ) -> Result<AttemptTarget> {
        loop {
            let seen = self.topologies.ended();
            self.topologies.newer(seen, deadline).await;
            if let Some(target) = self.target(table, anchor, requirements, retries)? {
                return Ok(target);
            }

            let cause = match self.exists(table, deadline).await {
                Ok(false) => return Err(retries.no_such_table(table)),
                Ok(true) => Error::new(Reason::NotReady, format!("the nodes do not serve \"{table}\" yet: try again")),
                Err(error) if error.is_outage() => {
                    let message = format!("no node can confirm that \"{table}\" exists: {}", error.message);
                    Error { message, ..error }
                }
                // For example, a secured cluster leaves out the tables that this client may not see.
                Err(error) => return Err(retries.last_word(error)),
            };
            if retries.is_late(self.clock.now()) {
                return Err(retries.last_word(cause));
            }
        }
    }

    /// Asks one node whether the newest catalog has a table.
    async fn exists(&self, table: &str, deadline: Instant) -> Result<bool> {
        let node = self.topologies.connections().into_iter().next().expect("a client has an endpoint");
        let request = v1::DescribeTableRequest { name: table.to_owned() };
        let until = deadline.min(self.clock.now() + DESCRIBE_TIMEOUT);

        match node.send(request, CallKind::Read, until).await {
            Ok(_) => Ok(true),
            Err(error) if matches!(error.reason, Reason::UnknownTable | Reason::InvalidRequest) => Ok(false),
            Err(error) => {
                self.topologies.note_failure(&node, &error);
                Err(error)
            }
        }
    }

    /// After a failed attempt, updates the routing state that all callers share.
    fn note(&self, error: &Error, target: &AttemptTarget) {
        self.topologies.note_failure(&target.connection, error);
        match error.kind() {
            Kind::Redirect if error.reason == Reason::NotLeader => match error.leader {
                Some(leader) if leader != target.node => {
                    target.state.set_leader(Some(leader));
                    let known = self.topologies.current().as_ref().is_some_and(|map| map.nodes.contains_key(&leader));
                    if !known {
                        self.topologies.request_refresh();
                    }
                }
                _ => target.state.forget_leader(target.node),
            },
            Kind::Unavailable | Kind::Undetermined | Kind::Corrupt => {
                target.state.forget_leader(target.node);
                self.topologies.request_refresh();
            }
            _ => {}
        }
    }

    /// Waits until the budget for calls that were refused because of overload allows a retry, or until it is too late
    /// for one. Answers to other callers do not shorten the wait, because they say nothing about the overload.
    async fn back_off(&self, budget: &Mutex<RetryBudget>, first: Duration, retries: &mut RetryState) {
        let mut pause = first;
        loop {
            runtime::sleep(pause).await;
            let now = self.clock.now();
            if retries.is_late(now) || budget.lock().try_spend(now) {
                return;
            }
            ::metrics::counter!(metrics::THROTTLED).increment(1);
            pause = retries.refused_again(now);
        }
    }

    /// Takes a retry from the budget. If the budget is empty, pauses instead, so that callers retry slowly but do not
    /// fail.
    async fn spend(&self, retries: &mut RetryState, target: &AttemptTarget, deadline: Instant) {
        let now = self.clock.now();
        if !self.budget.lock().try_spend(now) {
            ::metrics::counter!(metrics::THROTTLED).increment(1);
            target.pause(retries.throttled().min(deadline.saturating_duration_since(now))).await;
        }
    }
}

/// The freshness that a request needs, and whether a repeat of it has no second effect.
fn level_and_repeatability(request: &Request) -> (ReadLevel, bool) {
    match request {
        Request::Read(read) => (read.level, true),
        Request::Scan(scan) => (scan.level, true),
        Request::History { .. } | Request::Changes(_) | Request::Claim(_) => (ReadLevel::Linearizable, true),
        Request::Feed(feed) => (ReadLevel::Linearizable, feed.is_repeatable()),
        Request::Write(write) => (ReadLevel::Linearizable, write.request.is_some()),
        Request::Transact(transaction) => (ReadLevel::Linearizable, transaction.request.is_some()),
    }
}

fn first_header(response: &Response) -> Option<&Header> {
    match response {
        Response::Values(values) => values.first().map(|answer| &answer.header),
        Response::Written(answer) => Some(&answer.header),
        Response::Page(answer) => Some(&answer.header),
        Response::Changes(answer) => Some(&answer.header),
        Response::Claimed(answer) => Some(&answer.header),
        Response::Fed(answer) => Some(&answer.header),
    }
}

impl AttemptTarget {
    /// A healthy node for a call that concerns no known shard.
    pub(super) fn anywhere(topologies: &Topologies) -> AttemptTarget {
        AttemptTarget {
            node: NodeId(0),
            connection: topologies.connections().into_iter().next().expect("a client has an endpoint"),
            state: Arc::new(ShardState::new()),
            shard: ShardId::default(),
            table: TableId(0),
            responses_seen: 0,
            seen: topologies.ended(),
        }
    }

    /// Whether the attempt was sent for this shard.
    pub(super) fn is_for(&self, shard: ShardId) -> bool {
        self.shard == shard
    }

    /// Whether this is the shard's leader and has responded to other calls since this target was selected. If a call
    /// times out nevertheless, the node is busy.
    fn is_leader_alive(&self) -> bool {
        self.state.leader() == Some(self.node) && self.state.responses.load(Ordering::Relaxed) != self.responses_seen
    }

    /// Waits for the given time, or until another caller gets a response from the shard's leader.
    async fn pause(&self, pause: Duration) {
        struct Pausing<'a>(&'a ShardState);
        impl Drop for Pausing<'_> {
            fn drop(&mut self) {
                self.0.pausing.fetch_sub(1, Ordering::Relaxed);
            }
        }

        self.state.pausing.fetch_add(1, Ordering::Relaxed);
        let _counted = Pausing(&self.state);
        let sleep = std::pin::pin!(runtime::sleep(pause));
        let recovered = std::pin::pin!(self.state.recovered.notified());
        match select(sleep, recovered).await {
            Either::Left(_) | Either::Right(_) => {}
        }
    }
}
