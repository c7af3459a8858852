//! Simulates a whole cluster in one process, from one seed.
//!
//! Real nodes (openraft, log, state machine, catalog, control, request entry points, gRPC services) and real clients
//! run on one thread. Simulated time only moves when no task is ready. The disks are in memory, and a crash can lose
//! unsynced writes. [`network`] replaces the network. Everything that differs between runs is drawn from the seed:
//! parameters, faults, delays and the order of tasks.
//!
//! While clients work, [`nemesis`] causes faults and [`invariants`] checks every replica. Then all faults are repaired,
//! the cluster must recover in bounded time, and [`oracle`] checks all responses against the history of all keys.
//!
//! The runs of [`shop`] have a model of their own, for mirrors, backups and zones. So do those of [`cuts`], for joins,
//! and those of [`owners`], for local views.
//!
//! ```text
//! tests/run simulation        the default seeds, the planted faults, and the tests of the harness
//! TRIVET_SEEDS=1000..6000 tests/run simulation seeds
//! TRIVET_SEED=17 tests/run simulation seeds
//! ```
#![allow(clippy::disallowed_methods, reason = "the driver runs in real time, outside of the program that it tests")]

mod cluster;
mod counters;
mod crowd;
mod cuts;
mod deferral;
mod driver;
mod entropy;
mod first_candidate;
mod flood;
mod follow;
mod invariants;
mod links;
mod money;
mod names;
mod nemesis;
mod network;
mod oracle;
mod owners;
mod plan;
mod planted;
mod queue;
mod read_index;
mod rules;
mod run;
mod scenario;
mod shop;
mod transactions;
mod view_admin;
mod views;
mod walk;
mod workload;
mod zones;

use driver::Batch;
use scenario::Scenario;
use trivet_base::runtime::planted::Bug;

/// Seeds that run by default.
const SEEDS: std::ops::Range<u64> = 0..200;
/// Seeds of the first tier, whose build is not optimised.
const FIRST_TIER_SEEDS: std::ops::Range<u64> = 0..4;

/// Runs many seeds, each in its own process. All must pass, and together they must contain enough faults and calls to
/// be a meaningful test.
///
/// `TRIVET_SEED=17` runs only seed 17, in this process. With it, `TRIVET_TRACE=1` prints the whole trace,
/// `TRIVET_LOG=trivet=info` prints the nodes' logs, `TRIVET_SCENARIO` forces a [`Scenario`], and `TRIVET_PLANTED`
/// plants a fault.
#[test]
#[ignore = "slice simulation"]
fn seeds() {
    if let Some(seed) = driver::seed() {
        return driver::one_seed(seed);
    }
    let batch = Batch::of(driver::range("TRIVET_SEEDS").unwrap_or(SEEDS)).run();
    assert!(batch.failures.is_empty(), "{}", batch.report());
    println!("{}", batch.report());
    batch.floors(driver::FLOORS);
}

/// Too few seeds for `FLOORS`, but with the debug assertions of Trivet and openraft.
#[test]
fn the_first_runs_keep_all_promises() {
    let batch = Batch::of(FIRST_TIER_SEEDS).run();
    assert!(batch.failures.is_empty(), "{}", batch.report());
    for event in ["crashes", "leader elections", "writes applied", "reads", "rows of views compared"] {
        assert!(batch.count(event) > 0, "no {event}:\n{}", batch.report());
    }
}

/// Names change hands under the faults of each seed. `TRIVET_SEEDS` selects other seeds.
#[test]
#[ignore = "slice simulation"]
fn no_call_reaches_the_former_table_of_a_name() {
    let batch = Batch::of(driver::range("TRIVET_SEEDS").unwrap_or(0..40)).scenario(Scenario::Names).run();
    assert!(batch.failures.is_empty(), "{}", batch.report());
    println!("{}", batch.report());

    let floors = [
        ("names given to other tables", 60),
        ("names given to other views", 5),
        ("reads beside changes of names", 1_000),
        ("writes beside changes of names", 1_000),
        ("repeats refused after a change of a name", 50),
    ];
    for (event, least) in floors {
        assert!(batch.count(event) >= least, "too few {event}");
    }
}

/// Ordinary seeds seldom split a shard while it has locks.
#[test]
#[ignore = "slice simulation"]
fn locks_outlive_the_split_of_their_shard() {
    let batch = Batch::of(0..8).scenario(Scenario::Exposing(Bug::LocksLostInSplit)).run();
    assert!(batch.failures.is_empty(), "{}", batch.report());
    assert!(batch.count("locks that outlived a split") > 0, "no seed caused the situation:\n{}", batch.report());
}

/// The first candidate of a new shard loses its disk after the other replicas have voted.
#[test]
#[ignore = "slice simulation"]
fn a_new_shard_survives_the_loss_of_its_first_candidate() {
    let batch = Batch::of(0..4).scenario(Scenario::LostFirstCandidate).run();
    assert!(batch.failures.is_empty(), "{}", batch.report());
    assert!(batch.count("first candidates wiped") > 0, "no seed caused the situation:\n{}", batch.report());
}

/// The leader of a busy shard is killed while a deferred follower lacks entries.
#[test]
#[ignore = "slice simulation"]
fn a_deferred_follower_does_not_delay_the_next_leader() {
    let batch = Batch::of(0..12).scenario(Scenario::KilledBusyLeader).run();
    assert!(batch.failures.is_empty(), "{}", batch.report());
    assert!(
        batch.count("deferred followers that campaigned first") > 0,
        "no seed caused the situation:\n{}",
        batch.report()
    );
}

/// Two runs of a seed produce the same trace, byte for byte.
#[test]
#[ignore = "slice simulation"]
fn two_simulations_with_the_same_seed_produce_the_same_trace() {
    let mut lines = 0;
    let forced = [Scenario::Link, Scenario::Mirror, Scenario::Zones, Scenario::Cuts, Scenario::Owners]
        .map(|scenario| (1, Some(scenario)));
    for (seed, scenario) in (0..8).map(|seed| (seed, None)).chain(forced) {
        let (one, other) = (driver::trace(seed, scenario), driver::trace(seed, scenario));
        let difference = one.lines().zip(other.lines()).position(|(one, other)| one != other);
        assert!(one == other, "seed {seed}: two runs differ from line {difference:?} on");
        lines += one.lines().count();
    }
    assert!(lines > 1_000, "traces of {lines} lines are too short to show anything");
}
