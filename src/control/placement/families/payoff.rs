//! Estimates how many calls a family answers with several homes, compared with one.
//!
//! The busiest node limits the rate. More homes give it a smaller part of the work, but each call that crosses homes
//! causes more work. The costs are fitted to the processor time of order jobs and checkouts on one, three and nine
//! carriers. Their unit is one call to a family with one home.

/// The part of a call's work that each voter does, compared with the leader's whole work.
const FOLLOWER_WORK: f64 = 1.0 / 3.0;
/// The cost of a call that stays in one of several homes.
const LOCAL_CALL: f64 = 1.1;
/// The further cost of a transaction in two phases.
const TWO_PHASES: f64 = 2.0;
/// The further cost of each slot of such a transaction beyond its first one.
const FURTHER_SLOT: f64 = 0.5;
/// The further cost of a fresh read of a global view, for each other home that it asks.
const ASKED_HOME: f64 = 2.0;
/// The cost of a transaction in two phases for the home of a key that many of them share.
const CONTENDED: f64 = 4.0;
/// All costs grow by this factor if homes share nodes, because a node then handles smaller batches.
const SMALLER_BATCHES: f64 = 1.3;
/// Calls count as independent if less than this part of them are transactions or fresh reads of views.
const COUPLED_MAX: f64 = 0.05;

/// Kinds of calls, each as a fraction of all calls to a family. They do not depend on its placement.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct CallMix {
    /// Transactions, and fresh reads of any view.
    pub coupled: f64,
    /// Transactions over several slots.
    pub crossing: f64,
    /// The slots of these transactions beyond the first one of each. This can exceed 1.
    pub further_slots: f64,
    /// Crossing transactions that share a slot with the one before, as all checkouts of one product do.
    pub contended: f64,
    /// Fresh reads that ask all shards of a view's sources.
    pub global_reads: f64,
}

/// How a family is spread.
#[derive(Clone, Copy, Debug)]
pub struct Shape {
    /// The number of homes.
    pub homes: usize,
    /// The most homes that one node belongs to.
    pub held: usize,
    /// The most homes that one node has to lead.
    pub led: usize,
}

impl CallMix {
    /// Whether the calls gain almost nothing from sharing a log.
    pub fn is_independent(&self) -> bool {
        self.coupled < COUPLED_MAX
    }

    /// The highest rate with this shape, divided by that with one home. `hot_key` is the part of the load that no cut
    /// can divide.
    pub fn gain(&self, shape: Shape, hot_key: f64) -> f64 {
        if shape.homes == 1 {
            return 1.0;
        }

        let homes = shape.homes as f64;
        let transactions = (TWO_PHASES * self.crossing + FURTHER_SLOT * self.further_slots) * (1.0 - 1.0 / homes);
        let cost = LOCAL_CALL + transactions + ASKED_HOME * self.global_reads * (homes - 1.0);
        let batches = if shape.held > 1 { SMALLER_BATCHES } else { 1.0 };

        let part = ((1.0 - FOLLOWER_WORK) * shape.led as f64 + FOLLOWER_WORK * shape.held as f64) / homes;
        1.0 / (part * cost * batches).max(CONTENDED * self.contended).max(hot_key)
    }
}
