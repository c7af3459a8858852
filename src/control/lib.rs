//! Changes the desired state of the cluster, which the catalog holds.
//!
//! Every node runs a [`Control`]. The one on the leader of shard 0 makes the changes, and the others forward requests
//! to it. A change is computed from the current catalog and written by compare-and-swap, so two nodes that both believe
//! they lead cannot both succeed. A change that loses the race is computed again.
//!
//! - `tables`: creates tables, places their replicas, and drops tables; `alter`: renames, changes and empties them;
//!   `arrivals`: waits for nodes that are still starting.
//! - `levels`: raises the feature level; `holds`: keeps history for backups; `rules`: changes rules.
//! - `access`: changes roles, users and tokens, and logs users in.
//! - `members`: nodes that join, return with new addresses, or return with an empty data directory; `standing`: node
//!   states that operators request.
//! - `shards`: leaders, checksums and descriptions of shards; `splits`, `merges` and `moves`: splits, merges and moves
//!   that operators request.
//! - `views`: creates, describes and compares views; `documents`: reports bad documents, which a view cannot use.
//! - `status`: combines the reports of the nodes and lists problems; `clocks`: notes about clocks; `copies`: how many
//!   voters each table has and how many are desired.
//! - `problems`: finds problems for the status and the metrics; `activity`: slow calls and table loads of all nodes.
//! - `recovery`: completes a recovery from a lost quorum once the nodes run again.
//! - `duties`: automatic work of the leader of shard 0: writes the first rows of a new cluster, replaces replicas whose
//!   disk was lost, finishes drops; `editions`: has views repaired after the rules for their rows have changed;
//!   `balance`: moves replicas and leaderships; `sizes`: splits shards that hold or serve too much, and merges small
//!   ones; `carriers`: lets shards share logs, and has a guest leave its carrier before it is changed.
//!
//! Out of scope: carrying out the changes (the reconciler in `replicas`), and deciding what to move (`placement`).

pub mod placement;
pub mod recover;

mod access;
mod activity;
mod alter;
mod arrivals;
mod balance;
mod carriers;
mod clocks;
mod copies;
mod documents;
mod duties;
mod editions;
mod holds;
mod levels;
mod members;
mod merges;
mod moves;
mod problems;
mod recovery;
mod rules;
mod shards;
mod sizes;
mod splits;
mod standing;
mod status;
mod tables;
#[cfg(test)]
mod tests;
mod views;

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures::future::BoxFuture;
use serde::de::DeserializeOwned;

use access::AccessAsk;
pub use access::LOGIN_LASTS;
use alter::AlterAsk;
use balance::BalanceAsk;
use carriers::LeaveAsk;
use holds::HoldAsk;
use levels::UpgradeAsk;
use merges::MergeAsk;
use moves::MoveAsk;
use rules::RulesAsk;
pub use sizes::without_key;
use splits::SplitAsk;
use standing::{BalancingAsk, DecommissionAsk, StandingAsk};
use tables::{CreateAsk, DropAsk};

use trivet_base::catalog::Directory;
use trivet_base::keyspace::Layout;
use trivet_base::runtime::{Instant, Task, spawn, timeout_at};
use trivet_base::types::{Error, Outcome, Reason, Result, Write};
use trivet_node::Node;
use trivet_node::peers::ask::{Answers, JoinAnswer, JoinAsk, Question, decode, reply};
use trivet_node::replicas::{ExchangeNews, MergeNews, SplitNews};
use trivet_node::views::ChangeViewAsk;

/// Maximum number of attempts to write a change that loses the race to other writers.
const CHANGE_TRIES: usize = 8;
/// Timeout of one attempt at a change.
const STEP_TIMEOUT: Duration = Duration::from_secs(3);
/// Timeout of a request for a change, on the node that received it from the client. It allows for elections.
const VERB_TIMEOUT: Duration = Duration::from_secs(20);

/// Changes the desired state of the cluster. Every node has one `Control`.
pub struct Control {
    node: Arc<Node>,
    started: Instant,
    /// Held while this node changes the catalog, one change at a time. A race with another leader is still possible,
    /// and safe.
    changing: tokio::sync::Mutex<()>,
    duties: parking_lot::Mutex<Vec<Task<()>>>,
    /// The balancer's state between rounds.
    balancing: parking_lot::Mutex<balance::BalancerState>,
}

impl Control {
    /// Starts a node's `Control`, which handles requests of other nodes and runs the background tasks.
    pub fn start(node: Arc<Node>) -> Arc<Control> {
        let control = Arc::new(Control {
            node: node.clone(),
            started: node.clock().now(),
            changing: tokio::sync::Mutex::new(()),
            duties: parking_lot::Mutex::default(),
            balancing: parking_lot::Mutex::default(),
        });
        node.set_control(control.clone());
        *control.duties.lock() = vec![
            spawn(duties::run(control.clone())),
            spawn(duties::look_after_views(control.clone())),
            spawn(editions::run(control.clone())),
            spawn(balance::run(control.clone())),
        ];
        control
    }

    /// Waits until the background tasks have ended. They end when the node begins to stop.
    pub async fn stop(&self) {
        let duties = std::mem::take(&mut *self.duties.lock());
        for duty in duties {
            let _ = duty.await;
        }
    }

    /// Returns a catalog cache that contains every write acknowledged before the call. Works only on the leader of
    /// shard 0.
    async fn fresh_directory(&self, deadline: Instant) -> Result<Arc<Directory>> {
        let system = self.node.member().system_shard()?;
        system.confirm(deadline).await?;
        let newest = system.state().last_timestamp;
        timeout_at(deadline, self.node.member().wait_for_revision(newest)).await.ok_or_else(|| {
            Error::new(Reason::DeadlineExceeded, "the catalog could not be read in time; try again in a moment")
        })?;
        Ok(self.node.directory())
    }

    /// Writes to the system table. The outcome says whether the write's conditions held.
    async fn write(&self, mut write: Write, deadline: Instant) -> Result<Outcome> {
        let layout = Layout::system();
        for condition in &mut write.conditions {
            condition.key = layout.encode(&condition.key);
        }
        for operation in &mut write.operations {
            operation.key = layout.encode(&operation.key);
        }
        let system = self.node.member().system_shard()?;
        let epoch = system.state().epoch;
        Ok(system.write(epoch, write, deadline).await?.body)
    }

    /// Builds a change from the current catalog and writes it, and repeats both until the write takes effect. `build`
    /// returns `None` if nothing has to change, and an error if the change is impossible.
    async fn change<T>(&self, build: impl Fn(&Directory) -> Result<Option<(T, Write)>>) -> Result<Option<T>> {
        let _one_at_a_time = self.changing.lock().await;
        for _ in 0..CHANGE_TRIES {
            let deadline = self.node.clock().now() + STEP_TIMEOUT;
            let directory = self.fresh_directory(deadline).await?;
            let Some((result, write)) = build(&directory)? else { return Ok(None) };
            if self.write(write, deadline).await?.applied {
                // The caller may read this node's catalog cache next, so the cache must contain the change.
                self.fresh_directory(deadline).await?;
                return Ok(Some(result));
            }
        }
        Err(Error::new(Reason::Conflict, "other changes of the catalog kept interfering with this one; try again"))
    }

    fn must_lead(&self) -> Result<()> {
        if self.node.member().leads_system() {
            return Ok(());
        }
        Err(Error::new(Reason::NotLeader, "this node does not lead the system table")
            .with_leader(self.node.member().system_leader()))
    }
}

/// A duration of minutes, hours or days, for notes about something that has happened.
fn age_text(age: Duration) -> String {
    match age.as_secs() / 60 {
        minutes @ ..120 => format!("{minutes} minutes"),
        minutes @ ..2_880 => format!("{} hours", minutes / 60),
        minutes => format!("{} days", minutes / 1_440),
    }
}

impl Answers for Control {
    fn answer<'a>(&'a self, kind: &'a str, body: Bytes) -> BoxFuture<'a, Result<Bytes>> {
        Box::pin(async move {
            match kind {
                JoinAsk::KIND => reply::<JoinAsk>(self.admit(decode(&body)?).await),
                CreateAsk::KIND => self.lead(&body, |question| self.create_here(question)).await,
                AlterAsk::KIND => self.lead(&body, |question| self.alter_here(question)).await,
                DropAsk::KIND => self.lead(&body, |question| self.drop_here(question)).await,
                UpgradeAsk::KIND => self.lead(&body, |question| self.upgrade_here(question)).await,
                RulesAsk::KIND => self.lead(&body, |question| self.change_rules_here(question)).await,
                AccessAsk::KIND => self.lead(&body, |question| self.change_access_here(question)).await,
                HoldAsk::KIND => self.lead(&body, |question| self.hold_here(question)).await,
                ChangeViewAsk::KIND => self.lead(&body, |question| self.change_view_here(question)).await,
                SplitAsk::KIND => self.lead(&body, |question| self.split_here(question)).await,
                MergeAsk::KIND => self.lead(&body, |question| self.merge_here(question)).await,
                MoveAsk::KIND => self.lead(&body, |question| self.move_here(question)).await,
                StandingAsk::KIND => self.lead(&body, |question| self.set_standing_here(question)).await,
                DecommissionAsk::KIND => self.lead(&body, |question| self.decommission_here(question)).await,
                BalanceAsk::KIND => self.lead(&body, |question| self.balance_here(question)).await,
                BalancingAsk::KIND => self.lead(&body, |question| self.set_balancing_here(question)).await,
                LeaveAsk::KIND => self.lead(&body, |question| self.leave_here(question)).await,
                ExchangeNews::KIND => self.lead(&body, |news| self.note_exchange(news)).await,
                SplitNews::KIND => self.lead(&body, |news| self.note_split(news)).await,
                MergeNews::KIND => self.lead(&body, |news| self.note_merge(news)).await,
                _ => Err(Error::invalid(format!("this node's version does not know the internal request '{kind}'"))),
            }
        })
    }
}

impl Control {
    /// Answers a request that only the leader of shard 0 may answer.
    async fn lead<Q, F>(&self, body: &[u8], answer: impl FnOnce(Q) -> F) -> Result<Bytes>
    where
        Q: Question + DeserializeOwned,
        F: Future<Output = Result<Q::Answer>>,
    {
        self.must_lead()?;
        reply::<Q>(answer(decode(body)?).await)
    }

    /// Admits a node to the cluster, on the leader of shard 0. A new node may send its request to any node, which
    /// forwards it to the leader. Two kinds of requests are answered by the leader alone and rejected by other nodes:
    /// those that were forwarded already, and those of existing members, which know the leader.
    async fn admit(&self, mut question: JoinAsk) -> Result<JoinAnswer> {
        if question.cluster.is_some() || question.passed_on {
            self.must_lead()?;
        }
        if self.node.member().leads_system() {
            return self.join(question).await;
        }
        question.passed_on = true;
        self.node.member().ask_system_leader_for(&question, VERB_TIMEOUT).await
    }
}
