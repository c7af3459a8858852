//! Decides where the tables of a *family* lie: tables whose rows with equal slots are used together, and their views.
//!
//! One slot range of all members is a *slice*. Each slice belongs to a *home*: a set of nodes with one carrier, where a
//! transaction inside the slice is one log entry. The homes have equal shares of the slots. A family has one home until
//! its load, its size or the disks require more, because calls that cross homes are expensive.
//!
//! - `survey` sums up the inventory for one family.
//! - `width` decides how many homes it has, and `payoff` estimates whether more homes would be faster.
//! - `home_map` chooses the nodes of the homes, and `slot_map` their slots.
//! - `adoption` finds the homes in an existing placement. Nothing is stored, so each new planner begins there.
//!
//! The result is an [`Arrangement`]. Members are cut only where the home changes, because every further shard on a
//! carrier costs processor time. A range table has no slots: it lies in the family's only home, or else is placed like
//! any other table. Correctness never depends on placement.

mod adoption;
mod home_map;
mod payoff;
mod slot_map;
mod survey;
#[cfg(test)]
mod tests;
mod width;

use std::collections::{BTreeMap, BTreeSet};

use trivet_base::types::{ShardId, TableId};

use super::homes::{Arrangement, Home};
use home_map::HomeMap;
pub use payoff::CallMix;
pub use slot_map::{SLOTS, Slots, slot_at};
pub use survey::Situation;
use survey::Survey;
use width::WidthHistory;

/// The load of a family is known after this many observations.
const MEASURED_AFTER: u32 = 3;

/// Tables that are placed together. All desire the same number of voters, and none has read replicas.
#[derive(Clone, Debug, Default)]
pub struct Family {
    /// The tables and views.
    pub tables: BTreeSet<TableId>,
    /// The slots of each shard of the hash tables among them.
    pub slots: BTreeMap<ShardId, Slots>,
    /// The recent calls.
    pub mix: CallMix,
}

/// What the planner keeps about one family.
#[derive(Clone, Debug, Default)]
struct FamilyState {
    tables: BTreeSet<TableId>,
    /// Whether the family is older than the planner. Its homes may then have reasons that the planner has not seen.
    is_inherited: bool,
    observations: u32,
    homes: Option<HomeMap>,
    history: WidthHistory,
}

/// Plans the homes of all families, and keeps them between rounds.
#[derive(Clone, Debug, Default)]
pub struct FamilyPlanner {
    /// In the order of the families. `None` before the first round.
    states: Option<Vec<FamilyState>>,
}

impl FamilyPlanner {
    /// Takes one observation into account, and returns where the shards belong. No table may be in two families.
    pub fn plan(&mut self, families: &[Family], situation: &Situation<'_>) -> Arrangement {
        let mut arrangement = Arrangement::default();
        let mut states = Vec::new();
        for survey in Survey::of_all(families, situation) {
            let mut state = self.state_of(&survey);
            state.observe(&survey);
            arrange(state.homes.as_ref(), &survey, &mut arrangement);
            states.push(state);
        }

        self.states = Some(states);
        arrangement
    }

    /// Whether further observations may soon change the number of a family's homes.
    pub fn is_deciding(&self) -> bool {
        self.states.iter().flatten().any(|state| state.history.is_deciding())
    }

    /// The number of homes of a table's family, once that is decided.
    pub fn width_of(&self, table: TableId) -> Option<usize> {
        Some(self.states.iter().flatten().find(|state| state.tables.contains(&table))?.homes.as_ref()?.width())
    }

    /// Members come and go, so a family continues the known one that had most of its data.
    fn state_of(&self, survey: &Survey<'_>) -> FamilyState {
        let tables = survey.family.tables.clone();
        let related = self.states.iter().flatten().filter(|known| !known.tables.is_disjoint(&tables));
        let shared = |known: &&FamilyState| {
            let shards = survey.shards.iter().filter(|shard| known.tables.contains(&shard.table));
            shards.map(|shard| u128::from(shard.bytes) + 1).sum::<u128>()
        };

        match related.max_by_key(shared) {
            Some(known) => FamilyState { tables, ..known.clone() },
            None => FamilyState { tables, is_inherited: self.states.is_none(), ..FamilyState::default() },
        }
    }
}

impl FamilyState {
    fn observe(&mut self, survey: &Survey<'_>) {
        self.observations = self.observations.saturating_add(1);
        if self.homes.is_none() {
            self.homes = adoption::adopt(survey, self.is_inherited, self.observations >= MEASURED_AFTER);
        }

        let Some(homes) = &mut self.homes else { return };
        if let Some(resized) = self.history.observe(homes, survey) {
            *homes = resized;
        }
        homes.maintain(survey);
    }
}

/// Adds one family to the arrangement.
fn arrange(map: Option<&HomeMap>, survey: &Survey<'_>, arrangement: &mut Arrangement) {
    let Some(map) = map else {
        arrangement.is_undecided = true;
        arrangement.bound.extend(survey.shards.iter().map(|shard| shard.shard));
        return;
    };

    let mut homes: Vec<Home> =
        map.voters.iter().map(|voters| Home { voters: voters.clone(), shards: Vec::new() }).collect();
    for (shard, slots) in survey.bound_shards(map.width()) {
        arrangement.bound.insert(shard.shard);
        match map.slots.cut_within(&slots) {
            Some(cut) => arrangement.cuts.push((shard.shard, slot_at(cut))),
            None => homes[map.slots.home_at(slots.start)].shards.push(shard.shard),
        }
    }
    arrangement.families.push(homes);
}
