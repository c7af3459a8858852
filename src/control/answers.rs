//! Passes each request of another node to the part that answers it.

use std::sync::Arc;

use bytes::Bytes;
use futures::future::BoxFuture;
use serde::de::DeserializeOwned;
use trivet_base::runtime::Instant;
use trivet_base::types::{Error, Result};
use trivet_node::checks::{NewReplicaAsk, NewStoreAsk};
use trivet_node::peers::ask::{Answers, JoinAsk, Question, decode, reply};
use trivet_node::replicas::{ExchangeEvent, MergeEvent, SplitEvent};
use trivet_node::views::ChangeViewAsk;

use crate::balancing::balance::{BalanceAsk, Balancer};
use crate::balancing::carriers;
use crate::catalog_writes::approved_step::as_approved_step;
use crate::catalog_writes::conditions::ConditionalAsk;
use crate::catalog_writes::turns::InTurnAsk;
use crate::catalog_writes::writer::{CatalogWriter, STEP_TIMEOUT};
use crate::links::{self, LinkAsk};
use crate::mirror::{self, MirrorAsk};
use crate::nodes::levels::{self, UpgradeAsk};
use crate::nodes::node_states::{self, BalancingAsk, DecommissionAsk, NodeStateAsk};
use crate::nodes::{members, recovery, repairs};
use crate::policies::access::{self, AccessAsk, RenewalAsk};
use crate::policies::approvals::{self, PlansAsk};
use crate::policies::rules::{self, RulesAsk};
use crate::policies::settings::{self, SettingsAsk, ValuesAsk};
use crate::schema::alter::{self, AlterAsk, RenameAsk};
use crate::schema::holds::{self, HoldAsk};
use crate::schema::migration::changed_rows::{self, DigestsAsk};
use crate::schema::sets::{self, MarkAsk};
use crate::schema::tables::{self, CreateAsk, DropAsk};
use crate::schema::views;
use crate::sharding::guests::{self, LeaveAsk};
use crate::sharding::merges::{self, MergeAsk};
use crate::sharding::moves::{self, MoveAsk};
use crate::sharding::splits::{self, SplitAsk};
use crate::zones::{self, PriorityAsk, ZonesAsk};

/// Answers the requests of other nodes.
pub struct Dispatcher {
    pub writer: Arc<CatalogWriter>,
    pub balancer: Arc<Balancer>,
    /// When this node started.
    pub started: Instant,
}

impl Answers for Dispatcher {
    fn answer<'a>(&'a self, kind: &'a str, body: Bytes) -> BoxFuture<'a, Result<Bytes>> {
        Box::pin(async move { unwrap_and_answer(self, kind, &body).await })
    }
}

/// Answers a request that may be wrapped in an [`InTurnAsk`].
async fn unwrap_and_answer(dispatcher: &Dispatcher, kind: &str, body: &[u8]) -> Result<Bytes> {
    if kind != InTurnAsk::KIND {
        return answer_at_once(dispatcher, kind, body).await;
    }

    let writer = &*dispatcher.writer;
    writer.must_lead()?;
    let InTurnAsk { turn, kind, body, step } = decode(body)?;
    if turn.is_none() {
        // The sender gets the newest revision. Without a majority, it learns here that nothing has changed.
        writer.fresh_directory(writer.node().clock().now() + STEP_TIMEOUT).await?;
        // A change right after a recovery, such as a promotion, must know of the loss.
        recovery::record(writer).await?;
    }

    // The request may be wrapped once more, in the conditions of a step of `trivet apply`.
    let answer = Box::pin(async {
        if kind != ConditionalAsk::KIND {
            return answer_at_once(dispatcher, &kind, body.as_bytes()).await;
        }
        let ConditionalAsk { conditions, kind, body } = decode(body.as_bytes())?;
        conditions.guard(Box::pin(answer_at_once(dispatcher, &kind, body.as_bytes()))).await
    });
    reply::<InTurnAsk>(writer.turns().take(writer.node(), turn, as_approved_step(step, answer)).await)
}

/// Each kind of request between nodes has one line here.
async fn answer_at_once(dispatcher: &Dispatcher, kind: &str, body: &[u8]) -> Result<Bytes> {
    let Dispatcher { ref writer, ref balancer, started } = *dispatcher;
    match kind {
        JoinAsk::KIND => reply::<JoinAsk>(members::admit(writer, decode(body)?).await),
        CreateAsk::KIND => lead(writer, body, |ask| tables::create_here(writer, started, ask)).await,
        AlterAsk::KIND => lead(writer, body, |ask| alter::alter_here(writer, ask)).await,
        RenameAsk::KIND => lead(writer, body, |ask| alter::rename_here(writer, ask)).await,
        MarkAsk::KIND => lead(writer, body, |ask| sets::mark_here(writer, ask)).await,
        DropAsk::KIND => lead(writer, body, |ask| tables::drop_here(writer, ask)).await,
        UpgradeAsk::KIND => lead(writer, body, |ask| levels::upgrade_here(writer, ask)).await,
        RulesAsk::KIND => lead(writer, body, |ask| rules::change_rules_here(writer, ask)).await,
        AccessAsk::KIND => lead(writer, body, |ask| access::change_access_here(writer, ask)).await,
        RenewalAsk::KIND => lead(writer, body, |ask| access::renew_token_here(writer, ask)).await,
        SettingsAsk::KIND => lead(writer, body, |ask| settings::change_here(writer, ask)).await,
        ValuesAsk::KIND => reply::<ValuesAsk>(settings::values_here(writer.node(), decode(body)?).await),
        PlansAsk::KIND => lead(writer, body, |ask| approvals::change_plans_here(writer, ask)).await,
        HoldAsk::KIND => lead(writer, body, |ask| holds::hold_here(writer, ask)).await,
        LinkAsk::KIND => lead(writer, body, |ask| links::change_here(writer, ask)).await,
        MirrorAsk::KIND => lead(writer, body, |ask| mirror::change_here(writer, ask)).await,
        ChangeViewAsk::KIND => lead(writer, body, |ask| views::change_view_here(writer, ask)).await,
        DigestsAsk::KIND => reply::<DigestsAsk>(changed_rows::digests_here(writer.node(), decode(body)?).await),
        SplitAsk::KIND => lead(writer, body, |ask| splits::split_here(writer, ask)).await,
        MergeAsk::KIND => lead(writer, body, |ask| merges::merge_here(writer, ask)).await,
        MoveAsk::KIND => lead(writer, body, |ask| moves::move_here(writer, ask)).await,
        NewReplicaAsk::KIND => lead(writer, body, |ask| repairs::replace_here(writer, ask)).await,
        NewStoreAsk::KIND => reply::<NewStoreAsk>(repairs::permit_new_store(writer.node(), decode(body)?).await),
        NodeStateAsk::KIND => lead(writer, body, |ask| node_states::set_node_state_here(writer, ask)).await,
        DecommissionAsk::KIND => lead(writer, body, |ask| node_states::decommission_here(writer, ask)).await,
        BalanceAsk::KIND => lead(writer, body, |ask| balancer.balance_here(ask)).await,
        BalancingAsk::KIND => lead(writer, body, |ask| node_states::set_balancing_here(writer, ask)).await,
        ZonesAsk::KIND => lead(writer, body, |ask| zones::change_here(writer, ask)).await,
        PriorityAsk::KIND => reply::<PriorityAsk>(Ok(zones::priority_here(writer.node(), started))),
        LeaveAsk::KIND => lead(writer, body, |ask| guests::leave_here(writer, ask)).await,
        ExchangeEvent::KIND => lead(writer, body, |ask| carriers::note_exchange(writer, ask)).await,
        SplitEvent::KIND => lead(writer, body, |ask| splits::note_split(writer, ask)).await,
        MergeEvent::KIND => lead(writer, body, |ask| merges::note_merge(writer, ask)).await,
        _ => Err(Error::invalid(format!("this node's version does not know the internal request '{kind}'"))),
    }
}

/// Answers a request that only the leader of shard 0 may answer.
async fn lead<Q, F>(writer: &CatalogWriter, body: &[u8], answer: impl FnOnce(Q) -> F) -> Result<Bytes>
where
    Q: Question + DeserializeOwned,
    F: Future<Output = Result<Q::Answer>>,
{
    writer.must_lead()?;
    reply::<Q>(answer(decode(body)?).await)
}
