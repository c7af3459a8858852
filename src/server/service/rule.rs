//! `trivet.v1.Rule`: the administration of rules.

use tonic::{Request, Response, Status};
use trivet_wire::proto::v1::{self, rule_server};

use super::deadline::Effect;
use super::edge::Edge;

/// The implementation behind `RuleServer`.
pub struct Rule {
    edge: Edge,
}

impl Rule {
    /// Creates the service. `edge` gives access to the node.
    pub fn new(edge: Edge) -> Rule {
        Rule { edge }
    }
}

#[tonic::async_trait]
impl rule_server::Rule for Rule {
    async fn apply(&self, request: Request<v1::ApplyRulesRequest>) -> Result<Response<v1::ApplyRulesResponse>, Status> {
        let (metadata, _, change) = request.into_parts();
        let effect = if change.dry_run { Effect::None } else { Effect::Change };
        self.edge.administer(&metadata, effect, async |control| control.apply_rules(change.into()).await).await
    }

    async fn list(&self, request: Request<v1::ListRulesRequest>) -> Result<Response<v1::RuleSet>, Status> {
        let list = async |control: &trivet_control::Control| Ok(v1::RuleSet::from(&control.rules()));
        self.edge.administer(request.metadata(), Effect::None, list).await
    }
}
