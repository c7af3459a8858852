//! Replicas that take shortcuts give the same answers as one that looks up every key and stores every outcome.

use std::sync::atomic::Ordering;

use super::*;

/// Log entries, each with whether the follower restarts before it, and whether it ends a storage batch.
fn any_log() -> impl Strategy<Value = Vec<(Proposal, bool, bool)>> {
    prop::collection::vec((any_proposal(), prop::bool::weighted(0.2), any::<bool>()), 1..24)
}

fn cases() -> ProptestConfig {
    ProptestConfig { failure_persistence: None, ..ProptestConfig::with_cases(128) }
}

fn create(key: &str) -> Proposal {
    let commands = vec![Command::of(Epoch(1), when(put(key, "new"), key, Test::Absent))];
    Proposal { stamped: Timestamp::from_millis(NOW_MS), commands, ..Proposal::default() }
}

impl Replica {
    /// What the proposer would add to its next entry.
    fn take_new_keys_at(&self) -> u64 {
        self.machine.shared().new_keys_at.swap(0, Ordering::Relaxed)
    }

    /// Applies entries as a follower that also has the next one in its log.
    fn follow(&mut self, proposals: &[Proposal], following: Option<&Proposal>) -> Vec<Outcomes> {
        let numbered = proposals.iter().zip(self.index + 1..);
        let entries = numbered.map(|(it, index)| Entry { index, payload: Some(it.encode()), members_at: 0 });
        let following = following.map(Proposal::encode);
        self.index += proposals.len() as u64;
        self.machine.apply_some(&Vec::from_iter(entries), following.as_ref(), &|_| "mark".into()).unwrap()
    }
}

fn check_new_keys() {
    proptest!(cases(), |(log in any_log(), keys in prop::collection::vec((0..8_u8, any::<bool>()), 24))| {
        let mut leader = Replica::new();
        let mut proposals = Vec::new();
        let mut answers = Vec::new();
        for ((proposal, ..), (key, is_late)) in log.iter().zip(keys) {
            let mut proposal = proposal.clone();
            proposal.commands.extend(create(&char::from(b'b' + key).to_string()).commands);

            // A leader may propose again before it has applied its last entry.
            while answers.len() + usize::from(is_late) < proposals.len() {
                answers.extend(leader.apply(&proposals[answers.len()..][..1]));
            }
            proposal.new_keys_at = leader.take_new_keys_at();
            proposals.push(proposal);
        }
        for proposal in &proposals[answers.len()..] {
            answers.extend(leader.apply(std::slice::from_ref(proposal)));
        }

        let mut follower = Replica::new();
        let mut followed = Vec::new();
        for (last, &(_, restarts, ends_batch)) in log.iter().enumerate() {
            if restarts {
                follower.reopen();
            }
            if ends_batch || last + 1 == log.len() {
                followed.extend(follower.follow(&proposals[followed.len()..=last], proposals.get(last + 1)));
            }
        }
        prop_assert_eq!(followed, answers);
        prop_assert_eq!(follower.checksum(), leader.checksum());
    });
}

#[test]
fn a_follower_that_skips_the_lookups_of_new_keys_equals_its_leader() {
    planted::assert_found(Bug::NewKeysOfAnotherEntry, check_new_keys);
}

#[test]
fn a_leader_names_only_entries_whose_tested_keys_had_no_version() {
    let mut leader = Replica::new();
    let named_after = |leader: &mut Replica, proposal| {
        leader.apply(&[proposal]);
        leader.take_new_keys_at()
    };
    let with_write = |write| Proposal { commands: vec![Command::of(Epoch(1), write)], ..create("k") };
    let delete = Write { operations: vec![operation("k", Action::Delete)], ..Write::default() };

    assert_eq!(named_after(&mut leader, create("k")), 1);
    assert_eq!(named_after(&mut leader, create("k")), 0);
    assert_eq!(named_after(&mut leader, with_write(delete)), 0);
    assert_eq!(named_after(&mut leader, create("k")), 0, "a deletion is a version");
    assert_eq!(named_after(&mut leader, with_write(put("l", "v"))), 0, "a put tests no key");
}

#[test]
fn a_follower_looks_up_no_key_of_a_named_entry() {
    // No leader would name this entry. So the write is applied only if the follower has not looked.
    for (named, is_applied) in [(2, true), (1, false), (0, false)] {
        let mut follower = Replica::new();
        follower.follow(&[create("k")], None);
        let next = Proposal { new_keys_at: named, ..Proposal::default() };
        let outcome = follower.follow(&[create("k")], Some(&next)).remove(0).remove(0).unwrap();
        assert_eq!(outcome.applied, is_applied, "{named}");
    }
}

fn with_carried_outcomes(mut proposal: Proposal) -> Proposal {
    proposal.versions_carry_outcomes = true;
    proposal.commands.iter_mut().for_each(|command| command.settings.carries_outcome = true);
    proposal
}

fn check_carried_outcomes() {
    proptest!(cases(), |(log in any_log())| {
        let mut recording = Replica::new();
        let mut carrying = Replica::new();

        // The second pass repeats every request.
        for (proposal, restarts, _) in log.iter().chain(&log) {
            if *restarts {
                carrying.reopen();
            }

            // Carried outcomes delay the horizon, on which rollbacks depend.
            let proposal = Proposal { horizon: None, versions_carry_outcomes: false, ..proposal.clone() };
            let expected = recording.apply(std::slice::from_ref(&proposal));
            prop_assert_eq!(carrying.apply(&[with_carried_outcomes(proposal)]), expected);
        }
    });
}

#[test]
fn a_repeat_gets_the_same_answer_from_a_version_as_from_a_record() {
    planted::assert_found(Bug::CarriedOutcomeLosesSums, check_carried_outcomes);
}

#[test]
fn an_applied_write_needs_a_record_only_for_sums_or_a_deleted_first_key() {
    let both = |first, second: Write| Write { operations: [first, second.operations].concat(), ..Write::default() };
    let delete = || vec![operation("old", Action::Delete)];
    for (write, expected) in [
        (when(put("k", "v"), "k", Test::Absent), 0),
        (both(put("k", "v").operations, put("l", "v")), 0),
        (both(put("k", "v").operations, Write { operations: delete(), ..Write::default() }), 0),
        (both(delete(), put("k", "v")), 1),
        (both(put("k", "v").operations, increment("n", 1)), 1),
        (when(put("k", "v"), "old", Test::Absent), 1),
    ] {
        let mut replica = Replica::new();
        replica.run(put("old", "v")).unwrap();
        let commands = vec![Command::of(Epoch(1), with_id(write.clone(), 9, 1, NOW_MS))];
        replica.apply(&[with_carried_outcomes(Proposal { commands, ..create("k") })]);
        assert_eq!(records(&replica), expected, "{write:?}");
    }
}
