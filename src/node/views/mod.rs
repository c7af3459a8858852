//! View maintenance. The node that leads a source shard runs one worker for each view derived from that source.
//!
//! A worker reads the changes of its source shard, computes their effects on the view (`projection`), and sends each
//! shard of the view the effects on its rows. The view's shard changes its rows and its watermark in one step
//! (`shard::views`). The watermark says which changes of the sources the shard has applied. The next leader of the
//! source shard starts a new worker that continues from the watermarks, or from the source's delivery mark if that is
//! later. The view's shards refuse commands from a former leader that still believes it leads. View maintenance
//! therefore needs no lease and no election.
//!
//! A new view first copies the state of each source at one moment, and then applies the changes since (`worker`).
//!
//! Parts:
//! - `workers` starts the workers. A `worker` updates one view from one source shard, one `page` at a time. It sends
//!   changes together to all ranges of the view that are at the same position in the source (`feed`), and slows down
//!   under client load (`throttle`). `delivery` sends a page to the ranges that it changes, `marks` stores how far
//!   all ranges have come, and `positions` finds out where they continue.
//! - `attaching` lets the writes of a source carry their effects on a local view, so that its worker has none to send.
//! - `rounds` maintains the views with cuts, which have no workers.
//! - `expiry` deletes the expired rows of sources, so that they leave the views. `expiries` knows which are next.
//! - `shards` sends commands to the shards of a view, and reads their watermarks.
//! - `lag` measures how far views lag behind their sources, and `problems` reports those that lag or have stopped.
//! - `verify` compares views with their sources, and `verify_cuts` chooses the cut for that. `readings` and
//!   `source_pages` read the sources, `expected` computes the correct rows, and `search` repairs the `differences`.
//!   `time_share` limits the processor time, `progress` lets long comparisons finish, and `scrub` runs comparisons
//!   automatically.
//! - `projector` compiles definitions, and has the threads on which all of these evaluate them.
//! - `meter` measures the load of clients.
//! - `bad_documents` reports the bad document at which a view has stopped, and `census` counts bad documents: those
//!   that the definition of the view cannot use. `omissions` reads the exact numbers that views keep.
//!
//! Out of scope: how fresh a replica of a view is, and reads of views (`router`).

mod attaching;
mod bad_documents;
mod census;
mod delivery;
mod differences;
mod expected;
mod expiries;
mod expiry;
mod faults;
mod feed;
mod lag;
mod marks;
mod meter;
pub mod metrics;
mod omissions;
mod page;
mod positions;
mod problems;
mod progress;
mod projector;
mod readings;
mod rounds;
mod scrub;
mod search;
mod shards;
mod source_pages;
mod throttle;
mod time_share;
mod verify;
mod verify_cuts;
mod worker;
mod workers;

pub use bad_documents::{BadDocument, Stops, StopsAsk};
pub use census::{CensusAsk, Censuses, SourceCensus};
pub use omissions::OmissionCounts;
pub(crate) use omissions::OmissionsAsk;
pub(crate) use progress::ProgressAsk;
pub use progress::verify_on;
pub use projector::on_view_thread;
pub use rounds::Rounds;
pub(crate) use rounds::{AwaitWriteAsk, DocumentsAsk, ROUND_COMMAND, RoundPageAsk, RoundStatusAsk};
pub use scrub::ScrubOptions;
pub use shards::{VIEW_COMMAND, ViewShards, WatermarksAnswer, WatermarksAsk};
pub use verify::{Comparison, Difference, ShardChecks, VERIFY_TIMEOUT, VerifyAsk, ViewCheck};

use std::sync::Arc;

use parking_lot::Mutex;
use trivet_base::runtime::{Live, spawn};
use trivet_base::types::{Edition, Problem, Timestamp};

use crate::membership::Member;
use crate::peers::ask::Question;
use crate::replicas::Fitness;
use crate::router::Routing;

/// Tells the leader of shard 0 to change a view's row in the catalog. Fields that are `None` stay as they are.
#[derive(Clone, Debug, Default, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct ChangeViewAsk {
    /// The view's name.
    pub name: String,
    /// Whether its maintenance is paused.
    pub paused: Option<bool>,
    /// Whether it is complete and was compared with its sources.
    pub ready: Option<bool>,
    /// Whether it is being rebuilt.
    pub rebuilding: Option<bool>,
    /// Its edition. The sender must know that the view has the same rows in that one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub edition: Option<Edition>,
}

impl ChangeViewAsk {
    /// Creates a request that changes nothing. The caller then sets the fields to change.
    pub fn of(name: &str) -> ChangeViewAsk {
        ChangeViewAsk { name: name.to_owned(), ..ChangeViewAsk::default() }
    }
}

impl Question for ChangeViewAsk {
    const KIND: &'static str = "change_view";
    /// A revision of the catalog that contains the change.
    type Answer = Timestamp;
}

/// The maintenance of views on this node.
pub struct Views {
    /// Sends commands to the shards of views, and reads their watermarks.
    pub shards: Arc<ViewShards>,
    /// The bad documents at which views have stopped.
    pub stops: Arc<Stops>,
    /// Compares views with their sources.
    pub comparison: Arc<Comparison>,
    /// Counts the bad documents of each view.
    pub censuses: Censuses,
    /// Reads how many documents and values each view leaves out.
    #[doc(hidden)]
    pub omissions: Arc<OmissionCounts>,
    /// Maintains the views with cuts.
    #[doc(hidden)]
    pub rounds: Arc<Rounds>,
    /// The options of automatic comparisons.
    pub scrub: Live<ScrubOptions>,
    problems: Arc<Mutex<Vec<Problem>>>,
}

impl Views {
    /// Starts to maintain views, and to compare them with their sources.
    pub fn start(member: &Arc<Member>, fitness: &Arc<Fitness>, routing: &Arc<Routing>, scrub: ScrubOptions) -> Views {
        let shards = Arc::new(ViewShards::new(member.clone(), fitness.clone()));
        let stops = Arc::new(Stops::new(member.clone()));
        let comparison = Arc::new(Comparison::new(member.clone(), routing.clone(), shards.clone()));

        let maintenance = worker::Maintenance { member: member.clone(), shards: shards.clone(), stops: stops.clone() };
        let problems = Arc::new(Mutex::default());
        let rounds = Arc::new(Rounds::new(member.clone(), fitness.clone()));
        spawn(workers::run(Arc::new(maintenance), rounds.clone(), fitness.clone(), problems.clone()));

        let scrub = Live::new(scrub);
        spawn(scrub::run(comparison.clone(), scrub.clone()));

        let omissions = Arc::new(OmissionCounts::new(member.clone()));
        spawn(omissions.clone().keep_reporting());

        Views { shards, stops, comparison, censuses: Censuses::new(member.clone()), omissions, rounds, scrub, problems }
    }

    /// The problems of the views that this node maintains.
    pub fn problems(&self) -> Vec<Problem> {
        let mut problems = self.problems.lock().clone();
        problems.extend(self.omissions.problems());
        problems
    }
}
