//! `trivet.v1.Rule`: the administration of rules, switches for applications, and checks of their actions.

use std::time::Duration;

use tonic::{Request, Response, Status};
use trivet_base::runtime::{self, Instant};
use trivet_base::types::{Allowance, Check, Class, Error, Limits, Reason, Result, RuleSet};
use trivet_node::Node;
use trivet_wire::proto::v1::{self, rule_server};
use trivet_wire::to_status;

use super::deadline::{self, Effect};
use super::edge::{Edge, stopping_error};
use super::importance::Importance;
use super::metrics::Method;
use super::parts::Caller;

/// Longest wait for a change of the switches.
const WAIT_MAX: Duration = Duration::from_secs(30);

/// Passes changes of rules to `control`. Switches and checks use the rules that this node knows.
pub struct Rule {
    edge: Edge,
}

impl Rule {
    /// Creates the service. `edge` gives access to the node.
    pub fn new(edge: Edge) -> Rule {
        Rule { edge }
    }

    /// The node, once it follows the rules. Before that, it would report every switch as missing and allow every action.
    fn node(&self) -> Result<&Node> {
        let node = self.edge.entry_point().node().map(|(node, _)| &**node);
        let not_ready = || Error::new(Reason::NotReady, "this node does not know the rules yet: use another node");
        node.filter(|node| node.rules().known().revision > 0).ok_or_else(not_ready)
    }

    /// Waits until the switches differ from those that the caller has, at most until `end`, and returns them.
    async fn next_switches(&self, message: &v1::SwitchesRequest, end: Instant) -> Result<v1::SwitchesResponse> {
        Limits::check_user(&message.user)?;
        let _slot = self.edge.admit()?;
        let node = self.node()?;
        let clock = self.edge.clock();

        let after_ms = if message.after_time_ms == 0 { clock.wall_ms() } else { message.after_time_ms };
        loop {
            // Subscribe before reading the rules, so that a change in between is not missed.
            let changed = self.edge.rules_change();
            let known = node.rules().known();
            let now_ms = clock.wall_ms();
            let due = known.next_change_ms(after_ms).map(|due_ms| Duration::from_millis(due_ms.saturating_sub(now_ms)));
            let wait = end.saturating_duration_since(clock.now()).min(due.unwrap_or(Duration::MAX));
            if known.revision > message.after_revision || wait.is_zero() {
                break;
            }
            self.edge
                .stopping()
                .run_until_cancelled(runtime::timeout(wait, changed))
                .await
                .ok_or_else(stopping_error)?;
        }

        // The revision of the catalog, unlike that of the known rules, is comparable between nodes.
        let directory = node.directory();
        let rules = directory.rules().map(|(name, rule)| (name.to_owned(), rule.clone())).collect();
        let set = RuleSet { revision: directory.revision().0, rules };
        Ok(v1::SwitchesResponse::of(&set, Some(&*message.user).filter(|user| !user.is_empty()), clock.wall_ms()))
    }

    async fn decide(&self, request: Request<v1::CheckRequest>, started: Instant) -> Result<Allowance> {
        let (metadata, extensions, mut message) = request.into_parts();
        let mut importance = Importance::from_metadata(&metadata)?;
        Limits::check_user(&message.user)?;
        importance.user = Some(std::mem::take(&mut message.user)).filter(|user| !user.is_empty()).or(importance.user);

        let mut check = Check::try_from(message)?;
        check.address = check.address.or(Caller::address(&extensions));

        let _slot = self.edge.admit()?;
        let rank = importance.rank(&self.edge, Class::Normal);
        let _admitted = self.edge.processor().admit(rank)?;

        let deadline = started + deadline::granted(deadline::requested(&metadata));
        self.node()?.rules().check(&check, importance.user.as_deref(), rank.class(), deadline).await
    }

    fn respond<T>(&self, result: Result<T>) -> Result<Response<T>, Status> {
        result.map(Response::new).map_err(|error| {
            self.edge.meters().failed(&error);
            to_status(&error)
        })
    }
}

#[tonic::async_trait]
impl rule_server::Rule for Rule {
    async fn apply(&self, request: Request<v1::ApplyRulesRequest>) -> Result<Response<v1::ApplyRulesResponse>, Status> {
        let (metadata, _, change) = request.into_parts();
        let effect = if change.dry_run { Effect::None } else { Effect::Change };
        let apply = async |control: &trivet_control::Control| match change.dry_run {
            true => control.preview_rules(change.into()).await.map(v1::ApplyRulesResponse::from),
            false => control.apply_rules(change.into()).await.map(v1::ApplyRulesResponse::from),
        };
        self.edge.administer(&metadata, effect, apply).await
    }

    async fn list(&self, request: Request<v1::ListRulesRequest>) -> Result<Response<v1::RuleSet>, Status> {
        let list = async |control: &trivet_control::Control| Ok(v1::RuleSet::from(&control.rules()));
        self.edge.administer(request.metadata(), Effect::None, list).await
    }

    async fn switches(&self, request: Request<v1::SwitchesRequest>) -> Result<Response<v1::SwitchesResponse>, Status> {
        // A tenth of the caller's time is left for the answer.
        let granted = deadline::requested(request.metadata()).map_or(WAIT_MAX, |timeout| timeout - timeout / 10);
        let wait = Duration::from_millis(request.get_ref().wait_ms.into()).min(granted).min(WAIT_MAX);
        self.respond(self.next_switches(request.get_ref(), self.edge.clock().now() + wait).await)
    }

    async fn check(&self, request: Request<v1::CheckRequest>) -> Result<Response<v1::CheckResponse>, Status> {
        let started = self.edge.clock().now();
        let decided = self.decide(request, started).await;
        self.edge.answered(Method::Check, started);
        self.respond(decided.map(Into::into))
    }
}
