//! Workloads. Each consists of clients that use the cluster for one purpose, such as counters or scans, and of a check
//! whether the cluster kept its promises to them.
//!
//! A workload uses only the public client, and records every request and every response. Its check must hold under any
//! faults. All workloads run at the same time on one cluster, each on its own tables. Half of a workload's clients are
//! each bound to one node, which forwards their requests. The other half route their requests themselves. So nodes that
//! lag get requests too.
//!
//! A run has three stages. [`Workload::run`] sends requests while there are faults, until the stop signal. After all
//! faults have ended, [`Workload::finish`] reads the workload's data through every node. Then [`Workload::check`]
//! judges the run by its history alone, so a stored history can be checked again without a cluster. A history with too
//! few operations (below its [`Floors`]) proves nothing, so such a run fails.

pub mod access;
mod ages;
mod append;
mod bank;
mod catalog;
mod changes;
mod counter;
mod denials;
mod follower;
pub(crate) mod mirror;
mod past;
mod queue;
mod register;
mod scan;
mod set;
mod transactions;
mod ttl;
mod views;
pub mod worker;

use std::path::PathBuf;
use std::sync::Arc;

use futures::future::BoxFuture;
use tokio::sync::watch;
use trivet_wire::admin::NewTable;

use crate::check::Verdict;
use crate::cluster::Access;
use crate::history::{History, Kind, Recorder, Stopwatch};

/// The share of the rate for `bank`, `append` and the workloads of transactions.
const HALF_SHARE: f64 = 0.5;

/// The cluster and settings available to a workload.
#[derive(Clone)]
pub struct Context {
    /// How clients reach the cluster.
    pub cluster: Access,
    /// How clients reach the second cluster, if the run has one.
    pub peer: Option<Access>,
    /// Path of the binary under test.
    pub binary: PathBuf,
    /// The directory of the run. It is kept if the run fails.
    pub directory: PathBuf,
    /// The history that the workload writes.
    pub history: Arc<Recorder>,
    /// The seed of everything random in the workload.
    pub seed: u64,
    /// Becomes true when [`Workload::run`] must end. Operations in flight are finished first.
    pub stop: watch::Receiver<bool>,
    /// The clock of all histories.
    pub clock: Stopwatch,
    /// Target rate of all clients of the workload together, in operations per second.
    pub rate: f64,
}

/// Clients that use the cluster for one purpose, and the check of their history.
pub trait Workload: Send + Sync {
    /// The name of the workload and of its history.
    fn name(&self) -> &'static str;

    /// The guarantee that the workload checks, in one sentence.
    fn promise(&self) -> &'static str;

    /// Whether the workload runs transactions.
    fn transacts(&self) -> bool {
        false
    }

    /// Whether the workload gives a table an owner.
    fn has_owner(&self) -> bool {
        false
    }

    /// The workload's weight when the rate of a run is divided among its workloads.
    fn share(&self) -> f64 {
        1.0
    }

    /// The tables to create before the workload starts.
    fn tables(&self) -> Vec<NewTable>;

    /// The definitions of views to create before the workload starts. The workload does not wait until the views are
    /// ready.
    fn views(&self) -> Vec<&'static str> {
        Vec::new()
    }

    /// Runs all clients of the workload until the stop signal.
    fn run(&self, context: Context) -> BoxFuture<'_, anyhow::Result<()>>;

    /// Reads the workload's data through every node, after all faults have ended. Returns an error if the data cannot
    /// be read.
    fn finish(&self, context: Context) -> BoxFuture<'_, anyhow::Result<()>>;

    /// Decides from a history whether the cluster kept the workload's promise.
    fn check(&self, history: &History) -> Verdict;

    /// The minimum that a history must contain to prove something. `short` means a run of at most two minutes.
    fn floors(&self, short: bool) -> Floors;
}

/// The minimum that a history must contain to prove something.
#[derive(Clone, Debug, PartialEq)]
pub struct Floors {
    /// Least number of successful operations, by name of the operation.
    pub ok: Vec<(&'static str, usize)>,
    /// Largest share of operations with an unknown outcome.
    pub info_share_max: f64,
}

impl Floors {
    /// The reasons why a history proves too little: operations that are too rare, or too many unknown outcomes.
    pub fn shortfalls(&self, history: &History) -> Vec<String> {
        let mut shortfalls = Vec::new();
        for &(f, least) in &self.ok {
            let seen = history.oks(f).count();
            if seen < least {
                shortfalls.push(format!("{seen} answered {f} operations; at least {least} are needed"));
            }
        }
        let all = history.operations.len();
        let unknown = history.operations.iter().filter(|operation| operation.outcome == Kind::Info).count();
        if unknown as f64 > self.info_share_max * all as f64 {
            shortfalls.push(format!(
                "{unknown} of {all} operations have an unknown outcome; at most {:.0} % are allowed",
                self.info_share_max * 100.0
            ));
        }
        shortfalls
    }
}

/// The workloads of [`all`], and `mirror`, which runs alone on two clusters.
pub fn known() -> Vec<Box<dyn Workload>> {
    let mut known = all();
    known.push(Box::new(mirror::Mirror));
    known
}

/// All workloads that share one cluster.
pub fn all() -> Vec<Box<dyn Workload>> {
    vec![
        Box::new(register::Registers),
        Box::new(counter::Counters),
        Box::new(set::Sets),
        Box::new(append::Appends),
        Box::new(transactions::append::AppendsOverShards),
        Box::new(bank::Bank),
        Box::new(transactions::bank::BankOverTables),
        Box::new(transactions::names::ChangingNames),
        Box::new(transactions::orders::WholeOrders),
        Box::new(scan::Scans),
        Box::new(ttl::Lives),
        Box::new(past::Past),
        Box::new(ages::Ages),
        Box::<changes::Changes>::default(),
        Box::new(views::Views),
        Box::new(catalog::Catalog),
        Box::new(queue::Jobs),
        Box::new(denials::Denials),
    ]
}
