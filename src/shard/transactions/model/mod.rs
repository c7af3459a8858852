//! An exhaustive test of the two phases, with two shards and two transactions.
//!
//! The shards are real state machines (`shards`). The nodes that drive the transactions are a model (`drivers`), in
//! which every message may arrive late or never. The search visits every state that the two can reach together, and
//! checks each one (`checks`). To show that it can fail, it also runs drivers with a fault.

mod checks;
mod drivers;
mod shards;

use std::collections::{HashSet, VecDeque};

use drivers::{DriverFault, RequestPart, Scenario, World};
use shards::Shards;

/// Visits all states of a scenario. Returns their number, or a violation with the shortest sequence of moves to it.
fn search(scenario: &Scenario, fault: Option<DriverFault>) -> Result<usize, String> {
    let mut shards = Shards::new(scenario.clocks);
    let first = World::first(scenario);
    let mut seen = HashSet::from([first]);
    let mut checked = HashSet::new();
    // For each state: the number of the state before it, and the move between the two.
    let mut trail = vec![None];
    let mut open = VecDeque::from([(first, 0)]);

    while let Some((world, number)) = open.pop_front() {
        for step in world.moves(scenario, fault) {
            let visited = world.after(step, scenario, fault, &mut shards).and_then(|next| {
                let is_new = next != world && seen.insert(next);
                if is_new && checked.insert((next.shards, next.answers)) {
                    checks::check(&next, scenario, &mut shards)?;
                }
                Ok(is_new.then_some(next))
            });

            match visited {
                Ok(None) => {}
                Ok(Some(next)) => {
                    open.push_back((next, trail.len()));
                    trail.push(Some((number, step)));
                }
                Err(violation) => {
                    let back = std::iter::successors(Some((number, step)), |&(before, _)| trail[before]);
                    let mut moves: Vec<_> = back.map(|(_, step)| step).collect();
                    moves.reverse();
                    return Err(format!("{violation}, after {moves:?}"));
                }
            }
        }
    }
    Ok(seen.len())
}

/// Fails if a state violates an invariant, or if there are fewer states than a meaningful search has.
fn holds(scenario: &Scenario, states_min: usize) {
    let states = search(scenario, None).unwrap_or_else(|violation| panic!("{violation}"));
    println!("{states} states");
    assert!(states >= states_min, "the search has visited only {states} states");
}

/// Each transaction changes both keys and is coordinated by another shard. Both are sent twice.
const CROSSING: Scenario = Scenario {
    transactions: [(0, [RequestPart::Add(1), RequestPart::Add(1)]), (1, [RequestPart::Add(10), RequestPart::Add(10)])],
    attempts: &[0, 1, 0, 1],
    prepares: 1,
    has_plain_write: false,
    clocks: [0, 0],
};

#[test]
fn transactions_that_lock_in_opposite_orders_are_serializable_and_apply_once() {
    holds(&CROSSING, 1_000);
}

#[test]
fn transactions_of_one_coordinator_are_serializable_when_the_other_shard_is_ahead() {
    let transactions =
        [(0, [RequestPart::Add(1), RequestPart::Add(1)]), (0, [RequestPart::Add(10), RequestPart::Add(10)])];
    holds(&Scenario { transactions, clocks: [0, 100], ..CROSSING }, 1_000);
}

#[test]
fn conditions_on_the_key_of_the_other_transaction_allow_no_write_skew() {
    let transactions =
        [(0, [RequestPart::Add(1), RequestPart::IfAbsent]), (1, [RequestPart::IfAbsent, RequestPart::Add(10)])];
    holds(&Scenario { transactions, ..CROSSING }, 1_000);
}

#[test]
fn shared_locks_and_repeated_prepares_keep_a_plain_write_in_order() {
    for second in [RequestPart::IfAbsent, RequestPart::Add(10)] {
        let transactions = [(0, [RequestPart::Add(1), RequestPart::IfAbsent]), (0, [RequestPart::Add(10), second])];
        holds(
            &Scenario { transactions, attempts: &[0, 1], prepares: 2, has_plain_write: true, clocks: [100, 0] },
            1_000,
        );
    }
}

#[test]
fn the_search_finds_each_fault_of_a_driver() {
    for fault in DriverFault::ALL {
        let found = search(&Scenario { clocks: [0, 100], ..CROSSING }, Some(fault));
        println!("{fault:?}: {}", found.expect_err("the fault is found"));
    }
}
