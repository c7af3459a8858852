//! Compares the notices of a home with a naive list, and tests the conditions of the commands.

use std::collections::BTreeSet;

use proptest::prelude::*;
use trivet_base::keyspace::SlotRange;
use trivet_base::types::{Slot, TableId, Timestamp};
use trivet_projection::OwnerPath;

use super::state::{LocalViews, NOTICES_MAX, OwnerCommand, Ownership};

fn slots(first: u16, last: u16) -> SlotRange {
    SlotRange::from(u32::from(first) << 16 | u32::from(last))
}

/// Applies a command after both it and the state have passed through their formats.
fn apply(state: &mut Ownership, command: OwnerCommand) -> bool {
    assert_eq!(OwnerCommand::from_log(command.to_log()).unwrap(), command);
    assert_eq!(state.to_log().map(Ownership::from_log).unwrap_or_default(), *state);
    state.apply(&command, slots(0, 999))
}

fn settle(seen: u64, delivered: Vec<(SlotRange, u64)>) -> OwnerCommand {
    OwnerCommand::Settle { seen, delivered, views: LocalViews::from([(TableId(7), Timestamp(9))]) }
}

fn with_local_view() -> Ownership {
    let mut state = Ownership::default();
    assert!(apply(&mut state, OwnerCommand::Enforce(OwnerPath::stored("user"))));
    assert!(apply(&mut state, settle(1, Vec::new())));
    state
}

fn names(state: &Ownership, owner: u16, source: u16) -> bool {
    state.notices.iter().any(|notice| notice.owners.contains(Slot(owner)) && notice.source.contains(Slot(source)))
}

#[test]
fn a_permit_of_a_revoked_generation_is_refused() {
    let mut state = with_local_view();
    let permit = |generation| OwnerCommand::Permit { owners: vec![slots(2_000, 2_000)], generation };
    assert!(apply(&mut state, permit(0)) && state.permits(Slot(2_000)) && !state.permits(Slot(2_001)));

    assert!(apply(&mut state, OwnerCommand::Revoke(0)));
    assert!(!apply(&mut state, permit(0)) && !state.permits(Slot(2_000)));

    assert!(apply(&mut state, permit(1)) && apply(&mut state, OwnerCommand::Revoke(0)));
    assert!(state.permits(Slot(2_000)), "a late revocation leaves newer permits");
}

#[test]
fn a_shard_checks_its_owner_until_it_has_retired_and_nothing_has_changed_since() {
    let mut state = with_local_view();
    assert!(!apply(&mut state, OwnerCommand::Release { seen: 2 }));
    assert!(!apply(&mut state, OwnerCommand::Enforce(OwnerPath::stored("seller"))));

    assert!(apply(&mut state, OwnerCommand::Retire) && state.views.is_empty() && state.path.is_some());
    assert!(!apply(&mut state, settle(3, Vec::new())), "a retired shard gets no local view");

    assert!(apply(&mut state, OwnerCommand::Enforce(OwnerPath::stored("user"))));
    assert!(!apply(&mut state, settle(2, Vec::new())), "other shards may have ended their checks meanwhile");

    assert!(apply(&mut state, OwnerCommand::Retire) && !apply(&mut state, OwnerCommand::Release { seen: 3 }));
    assert!(apply(&mut state, OwnerCommand::Release { seen: 5 }) && state.path.is_none());
}

#[test]
fn the_halves_of_a_split_name_each_other_and_a_merge_ends_their_permits() {
    let mut whole = with_local_view();
    assert!(apply(&mut whole, OwnerCommand::Permit { owners: vec![slots(2_000, 2_000)], generation: 0 }));
    let notify = |owner| OwnerCommand::Notify { owners: vec![owner], source: slots(3_000, 3_999), generation: 4 };
    assert!(apply(&mut whole, notify(slots(700, 700))) && !apply(&mut whole, notify(slots(999, 1_000))));

    let left = whole.half(slots(0, 499), slots(500, 999));
    let mut right = whole.half(slots(500, 999), slots(0, 499));
    assert!(names(&left, 1, 600) && names(&right, 600, 1) && names(&right, 700, 3_000) && !names(&left, 700, 3_000));

    let merged = left.merged(&right, slots(0, 999));
    assert!(names(&merged, 700, 3_000) && merged.permits.is_empty() && merged.views == whole.views);

    assert!(apply(&mut right, OwnerCommand::Retire));
    let merged = left.merged(&right, slots(0, 999));
    assert!(merged.views.is_empty() && merged.is_retiring);

    let none = Ownership::default();
    assert_eq!(none.merged(&none.half(slots(0, 1), slots(2, 3)), slots(0, 3)).to_log(), None);
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 12, failure_persistence: None, ..ProptestConfig::default() })]

    /// Each source has two slots, which are delivered separately, as after its split.
    #[test]
    fn a_home_names_every_undelivered_source_of_an_owner_within_its_bound(
        sources in prop::sample::select(vec![2_u16, 20, 20_000]),
        steps in prop::collection::vec((0..1_000_u16, any::<u16>(), 0..4_u64, 0..30_u8), 1..700),
    ) {
        let mut state = with_local_view();
        let mut undelivered = BTreeSet::new();
        let mut was_full = false;
        for (owner, source, generation, kind) in steps {
            let first = 1_000 + 2 * (source % sources);
            if kind < 2 {
                let half = first + u16::from(kind);
                let command = settle(state.changes, vec![(slots(half, half), generation)]);
                prop_assert!(apply(&mut state, command));
                undelivered.retain(|&(_, slot, since)| slot != half || since >= generation);
            } else {
                let bound = state.notices.len().max(NOTICES_MAX);
                was_full |= state.notices.len() >= NOTICES_MAX;
                let owners = vec![slots(owner, owner)];
                let command = OwnerCommand::Notify { owners, source: slots(first, first + 1), generation };
                prop_assert!(apply(&mut state, command) && state.notices.len() <= bound);
                undelivered.extend([(owner, first, generation), (owner, first + 1, generation)]);
            }
        }

        prop_assert!(undelivered.iter().all(|&(owner, source, _)| names(&state, owner, source)));
        prop_assert!(was_full || state.notices.iter().all(|notice| notice.owners.only().is_some()));

        let command = settle(state.changes, vec![(SlotRange::ALL, 4)]);
        prop_assert!(apply(&mut state, command) && state.notices.is_empty());
    }
}
