//! The formats in which the models run each of their sequences: the previous one, the current one, and an upgrade midway.

use trivet_base::types::Level;
use trivet_wire::orders::tables::ORDERS;

use super::{Fault, Store, numbers};
use crate::upgrade::Format;

/// What happens to the format of a shop during one sequence.
#[derive(Clone, Copy, Debug)]
pub(super) struct Course {
    pub(super) seed: u64,
    /// The level at which the shop is set up.
    pub(super) level: Level,
    /// The step before which the cluster gets the newest level.
    raised_at: Option<usize>,
}

impl Course {
    /// Three courses for each seed, for sequences with this many steps.
    pub(super) fn all(seeds: u64, steps: usize) -> impl Iterator<Item = Course> {
        (0..seeds).flat_map(move |seed| {
            let midway = numbers(!seed)(steps as u64) as usize;
            [(Level::PREVIOUS, None), (Level::NEWEST, None), (Level::PREVIOUS, Some(midway))]
                .map(|(level, raised_at)| Course { seed, level, raised_at })
        })
    }

    /// Once the level is raised, attempts the upgrade before some steps. One write of each attempt fails.
    pub(super) async fn before_step(self, store: &Store, number: usize) {
        if self.raised_at.is_none_or(|raised_at| number < raised_at) {
            return;
        }
        store.raise_level();

        let mut random = numbers(self.seed << 32 | number as u64);
        if random(3) == 0 {
            store.fail(random(6) as usize, Fault::any(&mut random));
            drop(store.orders.upgrade().await);
            store.heal();
        }
    }

    /// Completes the upgrade, if the course has one.
    pub(super) async fn finish(self, store: &Store) {
        if self.raised_at.is_some() {
            store.upgrade().await;
        }
        if store.level() == Level::NEWEST {
            assert_eq!(store.orders.format().await, Ok(Format::Current), "{self:?}");
            assert!(!store.keys(ORDERS).iter().any(|key| key.starts_with('{')), "{self:?}: {:?}", store.keys(ORDERS));
        }
    }
}
