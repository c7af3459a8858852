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
//! ```text
//! cargo test --release --test simulation                        the default seeds, and the tests of the harness
//! TRIVET_SEEDS=1000..6000 cargo test --release --test simulation seeds -- --nocapture
//! TRIVET_SEED=17 cargo test --release --test simulation seeds -- --nocapture
//! ```
#![allow(clippy::disallowed_methods, reason = "the driver runs in real time, outside of the program that it tests")]

mod cluster;
mod crowd;
mod driver;
mod entropy;
mod flood;
mod follow;
mod invariants;
mod nemesis;
mod network;
mod oracle;
mod plan;
mod queue;
mod rules;
mod run;
mod views;
mod walk;
mod workload;

use driver::Batch;

/// Seeds that run by default.
const SEEDS: std::ops::Range<u64> = 0..200;

/// Runs many seeds, each in its own process. All must pass, and together they must contain enough faults and calls to
/// be a meaningful test.
///
/// `TRIVET_SEED=17` runs only seed 17, in this process. With it, `TRIVET_TRACE=1` prints the whole trace, and
/// `TRIVET_LOG=trivet=info` prints the nodes' logs.
#[test]
fn seeds() {
    if let Some(seed) = driver::seed() {
        return driver::one_seed(seed);
    }
    let batch = Batch::of(driver::range().unwrap_or(SEEDS)).run();
    assert!(batch.failures.is_empty(), "{}", batch.report());
    println!("{}", batch.report());
    batch.floors();
}

/// The simulation finds each planted fault, and the seed that finds it passes without the fault.
///
/// One planted fault is missing here, because it shows only on a real disk (see docs/internals/testing.md).
mod planted {
    use trivet::runtime::planted::Bug;

    use super::driver::{self, Batch};

    /// Number of seeds within which a fault must be found.
    const WITHIN: u64 = 1_000;

    /// Searches for a fault from the seed `first` on. Most faults show within a few seeds. For the others, the test
    /// names a seed that has shown the fault, which saves minutes. After a change of the program another seed may show
    /// the fault, and the search takes longer.
    fn is_found(bug: Bug, first: u64) {
        let batch = Batch::of(driver::range().unwrap_or(first..first + WITHIN)).planted(bug.name()).run();
        let (seed, said) =
            batch.failures.first().unwrap_or_else(|| panic!("no seed finds the planted fault {}", bug.name()));
        let violation = said.lines().next().unwrap_or_default();
        println!("PLANTED {}: found after {} seeds: {violation}", bug.name(), batch.seeds());
        let clean = Batch::of(*seed..seed + 1).run();
        assert!(clean.failures.is_empty(), "seed {seed} also fails without the planted fault:\n{}", clean.report());
    }

    macro_rules! found {
        ($($name:ident: $bug:ident, $first:literal;)*) => {
            $(#[test]
            fn $name() {
                is_found(Bug::$bug, $first);
            })*
        };
    }

    found! {
        a_read_without_a_quorum_is_found: UnconfirmedRead, 40;
        a_linearizable_read_from_a_follower_is_found: FollowerRead, 0;
        outcomes_lost_in_a_snapshot_are_found: OutcomesLostInSnapshot, 0;
        an_acknowledgement_before_the_sync_is_found: AckBeforeSync, 174;
        log_callbacks_out_of_order_are_found: CallbacksOutOfOrder, 159;
        a_leader_that_restarts_without_an_election_is_found: LeaderRestore, 17;
        an_expired_value_that_returns_is_found: TtlResurrection, 0;
        a_condition_evaluated_when_proposed_is_found: ConditionBeforeLog, 0;
        a_torn_batch_is_found: TornBatch, 91;
        a_retry_that_forgets_an_earlier_attempt_is_found: ForgottenAttempt, 509;
        a_torn_split_is_found: TornSplit, 129;
        a_write_routed_by_an_outdated_range_is_found: WrongEpochAccepted, 0;
        an_understated_age_is_found: AgeUnderReported, 6;
        a_merge_of_an_unsealed_shard_is_found: UnsealedMerge, 0;
        a_scan_that_skips_keys_after_a_split_is_found: ScanSkipsAtSplit, 0;
        changes_from_a_lagging_replica_are_found: ChangesOfALaggard, 24;
        a_tail_of_changes_with_a_gap_is_found: TailAcrossAGap, 0;
        a_view_row_left_in_its_old_partition_is_found: SkippedViewEvent, 0;
        a_watermark_stored_before_its_rows_is_found: CursorBeforeRows, 0;
        a_watermark_that_moves_back_is_found: WatermarkFallsBack, 64;
        a_view_update_applied_twice_is_found: IntakeTwice, 64;
        a_token_compared_with_versions_of_the_view_is_found: TokenOfTheView, 21;
        a_view_that_stops_at_a_replaced_document_is_found: StopAtReplaced, 64;
        a_node_that_follows_a_wrong_clock_is_found: ClockFollowedAnywhere, 0;
        a_write_refused_after_it_was_sent_is_found: RefusedAfterSending, 144;
        a_client_that_returns_to_older_rules_is_found: OlderRules, 0;
        an_entry_of_the_near_cache_that_never_ages_is_found: CopyNeverAges, 0;
        a_caller_that_shares_a_read_already_sent_is_found: JoinsSentRead, 34;
        a_job_acknowledged_with_an_old_token_is_found: OldTokenAccepted, 0;
        a_job_scheduled_before_the_head_of_its_queue_is_found: JobBeforeHead, 0;
        states_of_guests_in_a_second_batch_are_found: TornGuests, 153;
        a_read_of_a_guest_that_has_left_is_found: GuestReadAfterLeaving, 0;
        a_write_to_a_guest_that_has_left_is_found: GuestWrittenAfterLeaving, 0;
    }
}

/// In seed 1154, the first candidate of a new shard loses its disk after the other replicas have voted.
#[test]
fn a_new_shard_survives_the_loss_of_its_first_candidate() {
    let batch = Batch::of(1_154..1_155).run();
    assert!(batch.failures.is_empty(), "{}", batch.report());
}

/// Two runs of a seed produce the same trace, byte for byte.
#[test]
fn two_simulations_with_the_same_seed_produce_the_same_trace() {
    let mut lines = 0;
    for seed in 0..8 {
        let (one, other) = (driver::trace(seed), driver::trace(seed));
        let difference = one.lines().zip(other.lines()).position(|(one, other)| one != other);
        assert!(one == other, "seed {seed}: two runs differ from line {difference:?} on");
        lines += one.lines().count();
    }
    assert!(lines > 1_000, "traces of {lines} lines are too short to show anything");
}
