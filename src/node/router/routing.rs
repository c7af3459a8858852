//! Routes one request from this node to a replica that can answer it, and retries until the deadline.
//!
//! The target is the replica on this node if it leads the shard, or if any replica may answer the request. Otherwise it
//! is the node that leads the shard. A local replica that does not lead is asked only once: if it cannot prove the
//! required freshness, the leader is asked as if there were no local replica. The router skips a local replica whose
//! epoch is older than the catalog's.

use std::collections::HashMap;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use parking_lot::RwLock;
use tokio::sync::watch;
use trivet_base::catalog::{Directory, TableEntry};
use trivet_base::runtime::{Instant, Stopwatch, Wait, random_u64, timeout_at, waiting};
use trivet_base::types::{
    Error, Kind, NodeId, Rank, ReadLevel, Reason, ReplicaId, Request, Response, Result, ShardDescriptor, ShardId,
    TableId, TableRef,
};
use trivet_client::{Caller, Connection};
use trivet_raft::Status;
use trivet_shard::transactions::KeyAdmission;
use trivet_shard::{Served, Shard};

use super::metrics;
use super::names::{AtFence, has_lost_name, lost_name};
use super::route_failures::RouteFailures;
use crate::membership::Member;

/// Wait between attempts. It ends early when the shard gets a new leader ([`another_leads`]) or a new range. So no time
/// is lost after a leadership transfer, the first election of a new shard or an early election, which take only a few
/// milliseconds. Other elections take about a second, and more frequent attempts would only add load.
const RETRY_WAIT: Duration = Duration::from_millis(40);
/// Wait after a request has met a lock. The next attempt waits for the lock at the shard.
const LOCKED_WAIT: Duration = Duration::from_millis(1);
/// Timeout of one forwarded attempt that can be repeated safely: a node that hangs must not use up the whole deadline.
const ATTEMPT_TIMEOUT: Duration = Duration::from_millis(1_500);

/// The parameters of a call besides its request.
#[derive(Clone, Copy, Debug)]
pub struct Context {
    /// Give up at this time.
    pub deadline: Instant,
    /// Another node has forwarded the request, so answer or refuse it, but do not forward it again.
    pub forwarded: bool,
    /// The id of the intended table, if the caller knows it. Several tables may have had the same name over time.
    pub table: Option<TableId>,
    /// How important the call is.
    pub rank: Rank,
    /// A read gets the stored rows, whatever the role of the cluster, and also during a link's first copy.
    pub beyond_cut: bool,
    /// A write asks to change a protected table. The node that the client has contacted checks the right to do so.
    pub overrides_protection: bool,
}

impl Context {
    /// The context of a call that no other node has forwarded.
    pub fn new(deadline: Instant, rank: Rank) -> Context {
        Context { deadline, forwarded: false, table: None, rank, beyond_cut: false, overrides_protection: false }
    }
}

/// Which replicas may answer a request, and when it may be retried.
#[derive(Clone, Copy, Debug)]
pub(crate) struct RoutePolicy {
    /// A replica other than the leader may answer.
    pub any_replica: bool,
    /// The request changes nothing or has a request id, so it may be retried after an unknown outcome.
    pub repeatable: bool,
    /// The request concerns only the anchor, so it stays valid if the shard's range changes.
    pub only_anchor: bool,
    /// What happens to a local answer if the table may have lost its name.
    pub at_fence: AtFence,
}

impl RoutePolicy {
    /// Whether another attempt after this error is safe and may succeed.
    fn retries_after(self, error: &Error) -> bool {
        match error.kind() {
            // `freshness` has already waited for the lagging view until the deadline.
            _ if error.reason == Reason::ViewBehind => false,
            _ if error.reason == Reason::KeyLocked => true,
            Kind::Redirect | Kind::Refresh | Kind::Unavailable => true,
            Kind::Undetermined => self.repeatable,
            _ => false,
        }
    }
}

/// Where the next attempt can be made.
enum AttemptTarget {
    Here(Arc<Shard>),
    There(NodeId),
    Nowhere,
}

/// An answer, with its origin.
pub enum Routed<T> {
    /// From a replica of this node.
    Here(Served<T>, Arc<ShardDescriptor>),
    /// From another node.
    There(Response),
}

/// Whether a replica other than the leader may answer a read, if it can. For a linearizable read, it would have to
/// contact the leader anyway, and the client would not learn where the leader is. So it answers such a read only if the
/// client accepts any replica.
pub fn copies_may_answer(level: ReadLevel, any_replica: bool) -> bool {
    any_replica || level != ReadLevel::Linearizable
}

/// What one call carries from one attempt to the next.
#[derive(Default)]
struct RouteState {
    /// Whether the local replica may still answer although it does not lead.
    any_replica: bool,
    /// The leader that the local replica knew before the last attempt.
    believed_leader: Option<(ReplicaId, NodeId)>,
    /// The leader that the last error has named.
    hint: Option<NodeId>,
    /// The node that could not serve the last attempt. The next attempt avoids it.
    failed: Option<NodeId>,
    /// The shard for which this call has already waited until a new leader on this node accepts writes.
    awaited_own_leader: Option<ShardId>,
    /// Boxed at the first failure, so that the future of a call stays small.
    failures: Option<Box<RouteFailures>>,
}

impl RouteState {
    /// Records an error of the local replica, and returns it. After a redirect, only the leader is asked.
    fn note_local_failure(&mut self, error: Error) -> Error {
        self.any_replica &= error.kind() != Kind::Redirect;
        error
    }

    /// Records the error of an attempt on another node, and returns it.
    fn note_remote_failure(&mut self, node: NodeId, error: Error) -> Error {
        // A leader whose disk is full remains the right target until it has transferred its leadership.
        let answered = error.kind() == Kind::Redirect || matches!(error.reason, Reason::DiskFull | Reason::KeyLocked);
        if error.leader != Some(node) && !answered {
            self.failed = Some(node);
            let failures = self.failures.get_or_insert_default();
            if !failures.unanswered.contains(&node) {
                failures.unanswered.push(node);
            }
        }
        error
    }

    fn take_failures(&mut self) -> RouteFailures {
        self.failures.take().map(|failures| *failures).unwrap_or_default()
    }
}

/// Finds the replica for a request.
pub struct Routing {
    member: Arc<Member>,
    /// Connections to the public services of other nodes, each with its address.
    connections: RwLock<HashMap<NodeId, (String, Arc<Connection>)>>,
}

impl Routing {
    /// Creates a `Routing` without connections. It connects to another node when the first request is forwarded there.
    pub fn new(member: Arc<Member>) -> Routing {
        Routing { member, connections: RwLock::default() }
    }

    /// Closes all connections.
    pub fn close(&self) {
        self.connections.write().clear();
    }

    /// A connection to the public services of another node.
    fn connection(&self, node: NodeId) -> Result<Arc<Connection>> {
        let address = self
            .member
            .peers()
            .address(node)
            .ok_or_else(|| Error::new(Reason::UnknownNode, format!("{node} has no known address")))?;
        if let Some((known, connection)) = self.connections.read().get(&node)
            && *known == address
        {
            return Ok(connection.clone());
        }

        let meant = self.member.identity().map(|identity| OnceLock::from(identity.cluster)).unwrap_or_default();
        let clock = self.member.clock().clone();
        let credentials = self.member.options().credentials.clone().for_forwarding();
        let connection = Connection::meant_for(Arc::new(meant), credentials, Arc::default(), address.as_str(), clock);
        let connection = Arc::new(connection);
        self.connections.write().insert(node, (address, connection.clone()));
        Ok(connection)
    }

    /// Finds the replica that can answer for the key `anchor` and sends it the request. Retries until the deadline as
    /// long as no attempt can have taken effect or a repeat is safe. If `only_anchor` is false, the request concerns
    /// more keys than `anchor` and was planned for the current range of the shard. If that range changes, the caller
    /// receives `WRONG_EPOCH` and has to plan again.
    #[allow(clippy::too_many_arguments)]
    pub async fn route<T, L, F, R>(
        &self,
        entry: &Arc<TableEntry>,
        anchor: &[u8],
        copies: bool,
        repeatable: bool,
        only_anchor: bool,
        context: Context,
        local: L,
        remote: R,
    ) -> Result<Routed<T>>
    where
        L: Fn(Arc<Shard>, Arc<ShardDescriptor>) -> F,
        F: Future<Output = Result<Served<T>>>,
        R: Fn() -> Request,
    {
        let policy = RoutePolicy { any_replica: copies, repeatable, only_anchor, at_fence: AtFence::Pass };
        self.route_with(entry, anchor, policy, context, local, remote).await
    }

    /// Like [`Routing::route`], with named options.
    pub(crate) async fn route_with<T, L, F, R>(
        &self,
        entry: &Arc<TableEntry>,
        anchor: &[u8],
        policy: RoutePolicy,
        context: Context,
        local: L,
        remote: R,
    ) -> Result<Routed<T>>
    where
        L: Fn(Arc<Shard>, Arc<ShardDescriptor>) -> F,
        F: Future<Output = Result<Served<T>>>,
        R: Fn() -> Request,
    {
        // Requests name the table by id too, because another table may get the name meanwhile.
        let table = TableRef { name: &entry.descriptor.name, id: Some(entry.descriptor.id) };
        let mut entry = entry.clone();
        let mut state = RouteState { any_replica: policy.any_replica, ..RouteState::default() };

        loop {
            let descriptor = entry.shards.locate(anchor).clone();
            Stopwatch::note_place(entry.descriptor.id, descriptor.id);

            let error = match self.begin_attempt(&mut state, &descriptor, &context) {
                // This arm stays inline: another async function around `local` would enlarge the future of every call.
                AttemptTarget::Here(shard) => 'local: {
                    let revision = match policy.at_fence.before_read(&self.member, &entry) {
                        Ok(revision) => revision,
                        Err(error) => break 'local error,
                    };
                    let result = local(shard.clone(), descriptor.clone()).await;
                    match policy.at_fence.after_read(&self.member, (&entry, &shard), revision, result) {
                        Ok(served) => return Ok(Routed::Here(served, descriptor)),
                        Err(error) => state.note_local_failure(error),
                    }
                }
                AttemptTarget::There(node) => match self.connection(node) {
                    Ok(connection) => {
                        let request = remote();
                        let forward = Box::pin(self.forward(&connection, table, &request, policy, &context));
                        match waiting(Wait::Forward, forward).await {
                            Ok(response) => return Ok(Routed::There(response)),
                            Err(error) => state.note_remote_failure(node, error),
                        }
                    }
                    Err(error) => state.note_remote_failure(node, error),
                },
                AttemptTarget::Nowhere => self.member.no_leader(&descriptor).with_retry_after(RETRY_WAIT),
            };

            let reason = error.reason;
            let pause = self.retry_or_fail(&mut state, error, &descriptor, policy, &context)?;
            let wait = Box::pin(self.wait_before_retry(&mut state, &entry, anchor, &descriptor, reason, pause));
            waiting(if reason == Reason::DiskFull { Wait::Disk } else { Wait::Leader }, wait).await;

            // The name or the range may have changed meanwhile.
            if let Err(error) = self.refresh_entry(&mut entry, table.name, anchor, &descriptor, policy) {
                return Err(state.take_failures().last_word(error));
            }
        }
    }

    /// Selects the target of the next attempt, and counts the attempt if it goes to another node.
    fn begin_attempt(&self, state: &mut RouteState, descriptor: &ShardDescriptor, context: &Context) -> AttemptTarget {
        state.believed_leader = self.member.replicas().get(descriptor.id).and_then(|shard| shard.leader());
        let target = self.select_target(descriptor, state.any_replica, state.hint.take(), state.failed.take(), context);

        if let AttemptTarget::There(node) = target {
            // Either case could send a request in circles.
            assert!(!context.forwarded, "a forwarded request for {} is forwarded to {node}", descriptor.id);
            assert!(node != self.member.id(), "{node} forwards a request for {} to itself", descriptor.id);
            ::metrics::counter!(metrics::FORWARDED).increment(1);
        }
        target
    }

    /// Makes one attempt on another node. A request that cannot be repeated gets all the remaining time.
    async fn forward(
        &self,
        connection: &Connection,
        table: TableRef<'_>,
        request: &Request,
        policy: RoutePolicy,
        context: &Context,
    ) -> Result<Response> {
        let now = self.member.clock().now();
        let timeout = if policy.repeatable { ATTEMPT_TIMEOUT } else { context.deadline.duration_since(now) };
        let deadline = context.deadline.min(now + timeout);

        // The rules were applied by this node, so the other one need not know the user.
        let caller = Caller { rank: context.rank, ruled: None, user: None, trace: None };
        connection.forward(table, request, deadline, context.beyond_cut, caller).await
    }

    /// After a failed attempt, returns the longest pause before the next one, or the final error of the call.
    fn retry_or_fail(
        &self,
        state: &mut RouteState,
        error: Error,
        descriptor: &ShardDescriptor,
        policy: RoutePolicy,
        context: &Context,
    ) -> Result<Duration> {
        let redirect = error.leader.filter(|&leader| leader != self.member.id());
        let pause = if redirect.is_some() && error.kind() == Kind::Redirect {
            Duration::ZERO
        } else if error.reason == Reason::KeyLocked {
            error.retry_after.unwrap_or(LOCKED_WAIT)
        } else {
            RETRY_WAIT + Duration::from_millis(random_u64() % 20)
        };

        // The node that has forwarded a request also repeats it.
        let now = self.member.clock().now();
        let is_late = now + pause >= context.deadline || KeyAdmission::ends_call(&error, now, context.deadline);
        if !policy.retries_after(&error) || context.forwarded || is_late {
            return Err(self.explain(error, state.take_failures(), descriptor));
        }

        let failures = state.failures.get_or_insert_default();
        failures.note(&error);
        assert!(
            policy.repeatable || !failures.attempts.may_have_taken_effect(),
            "a write without a request id is retried after {:?}",
            error.reason
        );

        state.hint = redirect;
        Ok(pause)
    }

    /// Waits for a change after which an attempt that failed for this `reason` may succeed, but at most for `pause`.
    async fn wait_before_retry(
        &self,
        state: &mut RouteState,
        entry: &TableEntry,
        anchor: &[u8],
        descriptor: &ShardDescriptor,
        reason: Reason,
        pause: Duration,
    ) {
        match self.member.replicas().get(descriptor.id) {
            Some(hosted) if reason != Reason::WrongEpoch => {
                // Wait only once: if the leader refuses for another reason, it will do so again.
                let begins =
                    hosted.is_leader() && state.awaited_own_leader.replace(descriptor.id) != Some(descriptor.id);
                self.wait_for_another_leader(&hosted, state.believed_leader, begins, pause).await;
            }
            // The shard's range has changed, or this node has no replica of the shard. In both cases, only the catalog
            // shows when to try again.
            _ => self.wait_for_another_range(entry, anchor, descriptor, pause).await,
        }
    }

    /// Replaces `entry` by the current one. Fails if the table has lost its `name`, or if the request is valid only for
    /// the range in `descriptor` and that range has changed.
    fn refresh_entry(
        &self,
        entry: &mut Arc<TableEntry>,
        name: &str,
        anchor: &[u8],
        descriptor: &ShardDescriptor,
        policy: RoutePolicy,
    ) -> Result<()> {
        let directory = self.member.directory();
        if has_lost_name(&directory, entry.descriptor.id, name) {
            return Err(dropped(&directory, name));
        }

        if let Some(newer) = directory.table(entry.descriptor.id) {
            *entry = newer.clone();
            if !policy.only_anchor && entry.shards.locate(anchor).epoch != descriptor.epoch {
                return Err(Error::new(Reason::WrongEpoch, "the range of the shard has changed"));
            }
        }
        Ok(())
    }

    /// The final error of a call, in the user's terms. A replica knows neither the name of its table nor which nodes
    /// are down.
    fn explain(&self, mut error: Error, mut failures: RouteFailures, shard: &ShardDescriptor) -> Error {
        let follows = self.member.replicas().get(shard.id).is_some_and(|replica| !replica.is_leader());
        if error.reason == Reason::NotLeader && error.leader.is_none() && follows {
            error.message = self.member.no_leader(shard).message;
        }

        let is_about_shard = matches!(error.reason, Reason::NotLeader | Reason::WrongEpoch | Reason::ShardNotHere);
        if is_about_shard {
            // The caller may have no right to see the tables of other shards.
            let name =
                |id: ShardId| if id == shard.id { self.member.name_shard(id) } else { format!("shard {}", id.0) };
            error = error.with_ids_in_words(name);
        }

        let unanswered = std::mem::take(&mut failures.unanswered);
        self.member.explain_outage(failures.last_word(error), shard, &unanswered)
    }

    /// Waits until the local replica `hosted` knows a leader other than `believed`, or until the timeout. If `begins`
    /// is set, `hosted` was just elected, and the wait also ends when it accepts writes.
    async fn wait_for_another_leader(
        &self,
        hosted: &Shard,
        believed: Option<(ReplicaId, NodeId)>,
        begins: bool,
        timeout: Duration,
    ) {
        let until = self.member.clock().now() + timeout;
        timeout_at(until, async {
            tokio::select! {
                () = another_leads(hosted.group().watch(), believed) => {}
                () = may_write(hosted, until), if begins => {}
            }
        })
        .await;
    }

    /// Waits until the catalog shows a new epoch for the range around `anchor`, or until the timeout. A shard that was
    /// just split knows its new range some milliseconds before the catalog does.
    async fn wait_for_another_range(
        &self,
        entry: &TableEntry,
        anchor: &[u8],
        known: &ShardDescriptor,
        timeout: Duration,
    ) {
        let mut changes = self.member.directory_changes();
        let deadline = self.member.clock().now() + timeout;
        loop {
            changes.borrow_and_update();
            let directory = self.member.directory();
            let now = directory.table(entry.descriptor.id).map(|table| table.shards.locate(anchor).epoch);
            // A table that the catalog does not list has no new range. Returning at once would make the caller spin.
            if now.is_some_and(|now| now != known.epoch) || timeout_at(deadline, changes.changed()).await.is_none() {
                return;
            }
        }
    }

    /// The node to which the next attempt at a write would go. `hint` is the leader that the last attempt has named,
    /// and `failed` its target.
    pub(crate) fn leader_of(
        &self,
        descriptor: &ShardDescriptor,
        hint: Option<NodeId>,
        failed: Option<NodeId>,
        context: &Context,
    ) -> Option<NodeId> {
        match self.select_target(descriptor, false, hint, failed, context) {
            AttemptTarget::Here(_) => Some(self.member.id()),
            AttemptTarget::There(node) => Some(node),
            AttemptTarget::Nowhere => None,
        }
    }

    /// Selects the target of the next attempt.
    fn select_target(
        &self,
        descriptor: &ShardDescriptor,
        any_replica: bool,
        hint: Option<NodeId>,
        failed: Option<NodeId>,
        context: &Context,
    ) -> AttemptTarget {
        if context.forwarded {
            return self.member.replicas().get(descriptor.id).map_or(AttemptTarget::Nowhere, AttemptTarget::Here);
        }

        let hosted = self.member.current_replica(descriptor);
        // A leader that transfers its leadership refuses requests and names its successor before it stops being the
        // leader itself. Asking it again at once would loop until the successor leads.
        if let Some(shard) = &hosted
            && (any_replica || (shard.is_leader() && hint.is_none()))
        {
            return AttemptTarget::Here(shard.clone());
        }

        let elsewhere = |node: &NodeId| *node != self.member.id();
        let mut others = descriptor.replicas.iter().map(|replica| replica.node).filter(elsewhere);
        let known = match &hosted {
            Some(shard) => shard.leader().map(|(_, node)| node),
            // This node has no current replica. Ask a node that has one: it answers or names the leader.
            None => others.clone().find(|&node| self.member.is_alive(node)),
        };
        match hint.or(known).filter(elsewhere).filter(|node| Some(*node) != failed) {
            Some(node) => AttemptTarget::There(node),
            None if hosted.is_some() => AttemptTarget::Nowhere,
            None => others.find(|node| Some(*node) != failed).map_or(AttemptTarget::Nowhere, AttemptTarget::There),
        }
    }
}

/// The error for a call whose table lost its name while it ran. After a truncation, a repeat reaches the new table.
fn dropped(directory: &Directory, name: &str) -> Error {
    if directory.table_by_name(name).is_some() {
        Error::new(Reason::ShardNotHere, format!("the name {name} now belongs to another table: repeat the request"))
    } else {
        lost_name(name)
    }
}

/// Waits until a local replica knows a leader other than `believed`, which was its leader before the failed attempt.
/// The node that refused the request cannot be used instead, because `believed` may have redirected the call to it. The
/// wait would then end at once, and the call would alternate between the two nodes without a pause.
async fn another_leads(mut status: watch::Receiver<Status>, believed: Option<(ReplicaId, NodeId)>) {
    if status.wait_for(|status| status.leader.is_some() && status.leader != believed).await.is_err() {
        // The replica has stopped, so wait until the caller's timeout.
        std::future::pending::<()>().await;
    }
}

/// Waits until a new leader on this node is confirmed by a majority; it accepts no writes earlier.
async fn may_write(shard: &Shard, until: Instant) {
    if shard.confirm(until).await.is_err() {
        std::future::pending::<()>().await;
    }
}

#[cfg(test)]
mod tests {
    use trivet_base::runtime::timeout;

    use super::*;
    use crate::replicas::real;

    #[tokio::test(start_paused = true)]
    async fn a_request_is_retried_as_soon_as_another_replica_leads() {
        let at = |node: u64| Status { leader: Some((ReplicaId(node), NodeId(node))), ..real(1, &[1, 2, 3], &[], &[]) };
        let unled = Status { leader: None, ..at(1) };
        let (sender, status) = watch::channel(at(1));
        let time_limit = Duration::from_secs(1);
        let waits = |believed: Option<u64>| {
            let believed = believed.map(|node| (ReplicaId(node), NodeId(node)));
            timeout(time_limit, another_leads(status.clone(), believed))
        };
        assert_eq!(waits(Some(2)).await, Some(()), "another replica leads than before");
        assert_eq!(waits(None).await, Some(()), "a new shard had no leader before");
        assert_eq!(waits(Some(1)).await, None, "the same replica still leads");
        let (waited, ()) = tokio::join!(waits(Some(1)), async {
            sender.send_replace(unled.clone());
            tokio::task::yield_now().await;
            sender.send_replace(at(3));
        });
        assert_eq!(waited, Some(()));
        sender.send_replace(unled);
        drop(sender);
        assert_eq!(waits(Some(1)).await, None, "a stopped replica does not end the wait");
    }
}
