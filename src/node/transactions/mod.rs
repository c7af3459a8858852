//! Drives transactions over several shards. `shard::transactions` describes the protocol and applies its steps.
//!
//! - `parts` divides a transaction among its shards.
//! - `driver` runs it on the node that leads the shard of its first key: as a plain write, as one command of a carrier,
//!   or in two phases.
//! - `steps` sends a step to the leader of a shard, and ends attempts.
//! - `sweeper` ends the attempts that their drivers have left behind, and reports those that it cannot end.
//! - `partners` finds the tables that often share a transaction, and `call_counts` shows what spreading them would cost.
//!
//! Clients send a transaction whole and never hold a lock. The logs contain everything that is needed to end an
//! attempt, so any driver may disappear at any time.

mod call_counts;
mod driver;
pub mod metrics;
mod partners;
mod parts;
mod steps;
mod sweeper;

use std::sync::Arc;
use std::time::Duration;

pub use call_counts::CallCounts;
use parking_lot::Mutex;
pub use partners::{PartnersAsk, TablePair};
pub(crate) use sweeper::CommitRecordAsk;
use trivet_shard::transactions::KeyAdmission;

use crate::membership::Member;
use crate::replicas::Fitness;

/// The transactions of one node.
pub struct Transactions {
    member: Arc<Member>,
    fitness: Arc<Fitness>,
    admission: Arc<KeyAdmission>,
    /// A sentence about the transaction that has held its locks longest, if that is too long.
    stuck: Mutex<Option<String>>,
    partners: Mutex<partners::Partners>,
    calls: Mutex<call_counts::CallCounter>,
    paths: metrics::PathCounters,
}

impl Transactions {
    /// Creates the `Transactions` of a node. [`Transactions::sweep`] must run beside them.
    pub fn new(member: Arc<Member>, fitness: Arc<Fitness>) -> Arc<Transactions> {
        let admission = Arc::default();
        Arc::new(Transactions {
            member,
            fitness,
            admission,
            stuck: Mutex::default(),
            partners: Mutex::default(),
            calls: Mutex::default(),
            paths: metrics::PathCounters::look_up(),
        })
    }

    /// Answers a [`PartnersAsk`].
    pub(crate) fn exchange_partners(&self, question: PartnersAsk) -> Vec<(TablePair, Duration)> {
        let directory = self.member.directory();
        self.partners.lock().exchange(question, |table| directory.table(table).is_some(), self.member.clock().now())
    }

    /// A sentence about a transaction that cannot end, which names the shard to repair.
    pub fn stuck(&self) -> Option<String> {
        self.stuck.lock().clone()
    }
}
