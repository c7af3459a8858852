//! The simulation finds each planted fault in the fault's [`Scenario`], and the seed that finds it passes in the same
//! scenario without the fault.

use trivet_base::runtime::planted::Bug;

use super::driver::{self, Batch};
use super::scenario::Scenario;

/// Seeds within which a fault must be found. If one seed of five exposes the fault, all miss it with a chance of 2 in
/// 10^10; if one of ten does, with a chance of 3 in 100,000.
const SEEDS: std::ops::Range<u64> = 0..100;

fn is_found(bug: Bug) {
    is_found_in(Scenario::Exposing(bug), bug);
}

#[test]
#[ignore = "slice planted"]
fn a_name_that_takes_a_transaction_with_it_is_found() {
    is_found_in(Scenario::CutOffCoordinator, Bug::UnfencedName);
}

#[test]
#[ignore = "slice planted"]
fn a_token_compared_with_the_local_version_of_a_cut_is_found() {
    is_found_in(Scenario::CalmCuts, Bug::TokenOfTheView);
}

/// Searches until a seed finds the fault. With `TRIVET_SEEDS`, runs all of these seeds, to show how many find it.
fn is_found_in(scenario: Scenario, bug: Bug) {
    let name = bug.name();
    let batch = match driver::range("TRIVET_SEEDS") {
        Some(seeds) => Batch::of(seeds).failures_max(usize::MAX),
        None => Batch::of(SEEDS).failures_max(1),
    };
    let ran = batch.scenario(scenario).planted(bug).run();
    let Some((seed, output)) = ran.failures.first() else {
        panic!("no seed finds the planted fault {name}: adjust its conditions in scenario.rs\n{}", ran.report());
    };
    let violation = output.lines().next().unwrap_or_default();
    println!("PLANTED {name}: found by {} of {} seeds: {violation}", ran.failures.len(), ran.seeds());
    let clean = Batch::of(*seed..seed + 1).scenario(scenario).run();
    assert!(clean.failures.is_empty(), "seed {seed} also fails without the planted fault:\n{}", clean.report());
}

macro_rules! found {
    (
        elsewhere { $($other_bug:ident;)* }
        first_tier { $($first_name:ident: $first_bug:ident;)* }
        $($name:ident: $bug:ident;)*
    ) => {
        $(#[test]
        fn $first_name() {
            is_found(Bug::$first_bug);
        })*

        $(#[test]
        #[ignore = "slice planted"]
        fn $name() {
            is_found(Bug::$bug);
        })*

        // Does not compile if a fault has no test.
        const _: fn(Bug) = |($(Bug::$first_bug)|* | $(Bug::$bug)|* | $(Bug::$other_bug)|*)| ();
    };
}

found! {
    elsewhere {
        // Only jepsen finds this fault, because it needs a real disk.
        SilentTrim;
        // Unit tests find these faults, with `planted::assert_found`.
        AmountCopiedAsWritten;
        ColdKeyAbsent;
        PartlyCachedPage;
        CachedPageTooNew;
        CachedPageKeepsDeletedRow;
        CachedPageMissesWrite;
        NewKeysOfAnotherEntry;
        CarriedOutcomeLosesSums;
        CarriedOutcomeSkipped;
        ExpiryPassedEarly;
        AttachedOutOfStep;
        AttachedToAnotherVersion;
        AttachedKeepsPosition;
    }
    first_tier {
        a_linearizable_read_from_a_follower_is_found: FollowerRead;
    }
    a_read_without_a_quorum_is_found: UnconfirmedRead;
    a_voter_that_confirms_a_replaced_leader_is_found: VoteIgnored;
    a_read_index_behind_the_followers_is_found: IndexFromApplied;
    a_batch_of_gets_with_an_earlier_confirmation_is_found: EarlierConfirmation;
    outcomes_lost_in_a_snapshot_are_found: OutcomesLostInSnapshot;
    an_acknowledgement_before_the_sync_is_found: AckBeforeSync;
    log_callbacks_out_of_order_are_found: CallbacksOutOfOrder;
    a_leader_that_restarts_without_an_election_is_found: LeaderRestore;
    an_expired_value_that_returns_is_found: TtlResurrection;
    a_condition_evaluated_when_proposed_is_found: ConditionBeforeLog;
    a_torn_batch_is_found: TornBatch;
    a_retry_that_forgets_an_earlier_attempt_is_found: ForgottenAttempt;
    a_torn_split_is_found: TornSplit;
    a_write_routed_by_an_outdated_range_is_found: WrongEpochAccepted;
    an_understated_age_is_found: AgeUnderReported;
    a_merge_of_an_unsealed_shard_is_found: UnsealedMerge;
    a_scan_that_skips_keys_after_a_split_is_found: ScanSkipsAtSplit;
    an_empty_page_that_ends_its_scan_is_found: EmptyPageEndsScan;
    a_scan_that_skips_a_revived_key_is_found: RevivedKeySkipped;
    a_scan_that_skips_a_row_before_its_deletion_is_found: LaterDeletionSkipped;
    changes_from_a_lagging_replica_are_found: ChangesOfALaggard;
    a_tail_of_changes_with_a_gap_is_found: TailAcrossAGap;
    a_view_row_left_in_its_old_partition_is_found: SkippedViewEvent;
    a_watermark_stored_before_its_rows_is_found: CursorBeforeRows;
    a_watermark_that_moves_back_is_found: WatermarkFallsBack;
    an_effect_that_counts_as_empty_is_found: EffectCountedAsEmpty;
    quiet_spans_beyond_the_projected_changes_are_found: AnswerBeforeProjection;
    a_quiet_span_used_by_a_lagging_replica_is_found: QuietSpanFromAnywhere;
    a_source_that_reports_an_unconfirmed_version_is_found: StateBeforeConfirmation;
    a_view_update_applied_twice_is_found: IntakeTwice;
    a_token_compared_with_versions_of_the_view_is_found: TokenOfTheView;
    a_view_that_stops_at_a_replaced_document_is_found: StopAtReplaced;
    a_group_that_misses_its_new_maximum_is_found: UnmovedExtreme;
    a_product_in_floating_point_is_found: ProductThroughDouble;
    a_time_zone_from_the_build_is_found: ZoneFromBuild;
    a_comparison_that_misses_a_damaged_group_is_found: UncheckedGroupRow;
    a_stale_group_in_the_cache_is_found: StaleGroup;
    a_round_that_passes_its_goal_is_found: RoundPassesGoal;
    a_read_that_ignores_the_cut_is_found: ReadIgnoresCut;
    an_idle_shard_that_writes_before_a_cut_is_found: IdleShardNotRaised;
    a_second_goal_of_a_round_is_found: SecondGoal;
    a_cut_lost_in_a_split_is_found: SplitLosesCut;
    a_page_of_a_round_applied_twice_is_found: PageAppliedTwice;
    a_deletion_that_beats_a_put_of_its_round_is_found: DeletionBeatsPut;
    a_cut_during_a_fan_out_is_found: CutDuringFanOut;
    an_old_document_joined_with_new_matches_is_found: OldChildNewParent;
    a_visible_row_of_a_step_is_found: StepRowIsRead;
    a_repair_without_a_round_is_found: NoRoundAfterRepair;
    a_fetch_beyond_the_cut_is_found: FetchReadsNewest;
    a_proof_without_a_fetched_table_is_found: FetchedTableNotInProof;
    a_node_that_follows_a_wrong_clock_is_found: ClockFollowedAnywhere;
    a_write_refused_after_it_was_sent_is_found: RefusedAfterSending;
    a_client_that_returns_to_older_rules_is_found: OlderRules;
    an_entry_of_the_near_cache_that_never_ages_is_found: CopyNeverAges;
    a_caller_that_shares_a_read_already_sent_is_found: JoinsSentRead;
    a_job_acknowledged_with_an_old_token_is_found: OldTokenAccepted;
    a_job_scheduled_before_the_head_of_its_queue_is_found: JobBeforeHead;
    states_of_guests_in_a_second_batch_are_found: TornGuests;
    a_read_of_a_guest_that_has_left_is_found: GuestReadAfterLeaving;
    a_write_to_a_guest_that_has_left_is_found: GuestWrittenAfterLeaving;
    a_transaction_that_commits_without_a_vote_is_found: CommitWithoutVote;
    a_transaction_with_a_version_before_its_locks_is_found: CommitBeforePrepare;
    a_transaction_that_is_applied_twice_is_found: TransactionTwice;
    a_transaction_that_commits_although_it_is_void_is_found: VoidCommits;
    a_transaction_whose_commit_is_forgotten_is_found: DecisionForgotten;
    a_write_that_ignores_the_lock_of_a_transaction_is_found: WriteIgnoresLock;
    a_read_that_passes_the_lock_of_a_transaction_is_found: ReadPassesLock;
    locks_of_transactions_lost_in_a_split_are_found: LocksLostInSplit;
    locks_of_transactions_lost_in_a_snapshot_are_found: LocksLostInSnapshot;
    a_follower_that_passes_a_prepared_transaction_is_found: ChangesPassLock;
    a_snapshot_that_does_not_wait_for_transactions_is_found: NewestSkipsLocks;
    a_transaction_with_two_versions_in_one_entry_is_found: TornJoint;
    a_feed_with_an_old_token_is_found: OldFeedToken;
    a_sweep_that_reads_before_a_fed_commit_is_visible_is_found: SweepBeforeVisible;
    a_mark_that_is_fed_before_the_end_of_the_log_is_found: MarkBeforeEnd;
    a_cut_of_a_link_inside_a_transaction_is_found: CutInsideTransaction;
    a_mark_that_is_fed_before_its_cut_is_found: MarkBeforeCut;
    a_name_that_changes_hands_without_a_fence_is_found: UnfencedName;
    a_name_that_forgets_the_requests_of_its_former_table_is_found: FormerRequestsForgotten;
    a_switch_that_loses_the_last_writes_is_found: SwitchWithoutLastRound;
    a_backup_that_leaves_out_deletions_is_found: BackupWithoutDeletions;
    a_foreign_write_without_a_notice_is_found: ForeignWriteWithoutNotice;
    a_former_owner_without_a_notice_is_found: NoticeOnlyForNewOwner;
    a_notice_removed_under_a_lock_is_found: LockedNoticeSkipped;
    a_notice_removed_before_the_views_have_its_writes_is_found: NoticeRemovedEarly;
    a_permit_that_outlives_its_notice_is_found: PermitOutlivesNotice;
    a_view_that_is_local_before_a_full_proof_is_found: LocalBeforeFullProof;
    a_replica_that_lags_behind_a_removed_notice_is_found: ViewBeforeNotices;
    a_delivery_mark_ahead_of_a_range_is_found: MarkBeforeDelivery;
    a_delivery_mark_that_survives_a_reset_is_found: MarkSurvivesReset;
    a_read_beside_a_source_without_its_mark_is_found: BesideWithoutMark;
}
