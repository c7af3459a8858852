//! Planted faults: faults built in on purpose, which the tests must find.
//!
//! A fault takes effect only after a call of `plant`. The simulation calls it, so it tests the same library that is shipped. The
//! binary calls it only if it is built with the cargo feature `planted`; the shipped binary cannot have a fault.
//! Unit tests use `assert_found`.

use std::process::Command;
use std::sync::atomic::{AtomicU8, Ordering};

/// The environment variable that names the fault of a test's process.
const VARIABLE: &str = "TRIVET_PLANTED";
/// The value of [`PLANTED`] in a process without a fault.
const NONE: u8 = u8::MAX;
/// The exit code of a test binary in which a test has failed.
const TEST_FAILED: i32 = 101;

/// The fault of this process, as the number of its variant.
static PLANTED: AtomicU8 = AtomicU8::new(NONE);

/// A planted fault. The fault takes effect where the code calls [`is`] with it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Bug {
    /// A leader answers linearizable reads without confirming its leadership with a quorum.
    UnconfirmedRead,
    /// Any replica answers linearizable reads from its own state.
    FollowerRead,
    /// Snapshots omit the outcome records of requests.
    OutcomesLostInSnapshot,
    /// The log writer reports a batch as done before it is durable.
    AckBeforeSync,
    /// The log writer reports the newest append of a batch before the older ones, and before the sync.
    CallbacksOutOfOrder,
    /// A restarted leader continues its term without an election.
    LeaderRestore,
    /// An increment starts from the value of an expired version.
    TtlResurrection,
    /// Conditions are evaluated when a write is proposed, not when it is applied.
    ConditionBeforeLog,
    /// The effects of log entries and the applied position are written in two batches.
    TornBatch,
    /// A node that retries a client's write forgets that an earlier attempt may have taken effect.
    ForgottenAttempt,
    /// The child of a split is written in a second batch, after the one that takes its range from the parent.
    TornSplit,
    /// A shard accepts writes that were routed by an outdated range.
    WrongEpochAccepted,
    /// A proof of age contains the time at which the replica received it, not the time at which the replica requested
    /// it.
    AgeUnderReported,
    /// The right shard of a merge is not sealed and accepts writes until it is absorbed.
    UnsealedMerge,
    /// A scan skips the rest of a shard's range if that range has changed since the scan was planned.
    ScanSkipsAtSplit,
    /// A search of the stored versions for changes continues on a replica that lags behind the consumer's position.
    ChangesOfALaggard,
    /// The tail of recent changes does not restart after a snapshot or a merge, although these bring changes that are
    /// not in the shard's log.
    TailAcrossAGap,
    /// A consumer whose position is older than the history window gets the changes that are left, not an error.
    SilentTrim,
    /// When a document moves from one partition of a view to another, view maintenance sends the change only to the new
    /// partition.
    SkippedViewEvent,
    /// View maintenance advances the watermark first and writes the rows afterwards.
    CursorBeforeRows,
    /// A view's shard applies view updates from any start position, not only from its watermark.
    WatermarkFallsBack,
    /// A view's shard applies its last view update again if it is sent twice.
    IntakeTwice,
    /// A read of a view compares the session token with the view's own versions, not with those of its sources.
    TokenOfTheView,
    /// A view that stops at bad documents also stops at a bad version that has been replaced by a newer one.
    StopAtReplaced,
    /// A node stamps versions with its machine's wall clock, however far that has jumped.
    ClockFollowedAnywhere,
    /// A client that refuses calls because of overload also refuses writes that it has already sent.
    RefusedAfterSending,
    /// A client accepts the rules of a node that lags behind the others.
    OlderRules,
    /// An entry of the near cache states the age that it had when it was stored.
    CopyNeverAges,
    /// A caller of a hot key shares a read that the client has already sent.
    JoinsSentRead,
    /// A queue accepts the token of any delivery of a job, not only of the newest.
    OldTokenAccepted,
    /// A client schedules a job without regard to the floor of its lane.
    JobBeforeHead,
    /// The states of a carrier's guests are written in a second batch, after the carrier's log position.
    TornGuests,
    /// A guest does not end for its readers when it leaves its carrier, so the carrier's proofs of age still count.
    GuestReadAfterLeaving,
    /// A carrier acknowledges the writes of a guest that has left it.
    GuestWrittenAfterLeaving,
    /// A transaction commits although one of its shards has not answered.
    CommitWithoutVote,
    /// A transaction gets a version that is earlier than its locks.
    CommitBeforePrepare,
    /// A repeated transaction with two phases is evaluated a second time.
    TransactionTwice,
    /// An attempt of a transaction commits after its shards were told that it never would.
    VoidCommits,
    /// The coordinator of a transaction forgets its commit before all shards know of it.
    DecisionForgotten,
    /// A plain write changes a key that a transaction has locked.
    WriteIgnoresLock,
    /// A read does not wait for the transaction that has locked its key.
    ReadPassesLock,
    /// The child of a split does not get the locks of its keys.
    LocksLostInSplit,
    /// Snapshots of replicas omit the locks and commit records of transactions.
    LocksLostInSnapshot,
    /// The position of a follower of changes passes a prepared write.
    ChangesPassLock,
    /// Snapshots of tables and reads of views do not wait for prepared transactions.
    NewestSkipsLocks,
    /// A transaction in one log entry gives each of its shards another version.
    TornJoint,
    /// A voter confirms a leader although it has voted for a later one.
    VoteIgnored,
    /// A leader reads at its applied index, although it has sent a later commit index to its followers.
    IndexFromApplied,
    /// A batch of gets relies on a confirmation of leadership that began before the gets arrived.
    EarlierConfirmation,
    /// A view skips the change of a group whose sums stay the same, although the value for its `min` or `max` changes.
    UnmovedExtreme,
    /// A replica of a view uses a cached group although the stored group has changed since.
    StaleGroup,
    /// A shard accepts the claims and feeds of a runner whose token is older than that of the last claim.
    OldFeedToken,
    /// A sweep reads its source in a snapshot that lacks transactions which the link has already applied.
    SweepBeforeVisible,
    /// A link sends a mark before it has applied the logs of its sources up to their ends.
    MarkBeforeEnd,
    /// A table gives up its name in the catalog alone, without a fence in its shards.
    UnfencedName,
    /// The catalog forgets the request ids that the former table of a name has seen.
    FormerRequestsForgotten,
    /// A switch does not copy the writes that the primary has accepted just before its handover.
    SwitchWithoutLastRound,
    /// An incremental backup leaves out deletions.
    BackupWithoutDeletions,
    /// A computed field of a view multiplies in floating point.
    ProductThroughDouble,
    /// A view takes the offsets of a time zone from the node's build, and not from its definition.
    ZoneFromBuild,
    /// The checksum of a view covers the totals of a group, but not its visible row.
    UncheckedGroupRow,
    /// A view worker tells readers that a range needs no update, while that update is in flight.
    EffectCountedAsEmpty,
    /// The leader of a source reports quiet spans up to a version whose effects the worker has not computed.
    AnswerBeforeProjection,
    /// A replica of a view uses a quiet span although it lacks the last update before the span.
    QuietSpanFromAnywhere,
    /// A replica of a source reports the version that it had before its confirmation, although it had to catch up.
    StateBeforeConfirmation,
    /// A link takes a cut while its tables have only a part of a transaction.
    CutInsideTransaction,
    /// A link sends a mark before the cut that has its changes.
    MarkBeforeCut,
    /// A round of a view reads the newest rows of a table instead of those at its goal.
    RoundPassesGoal,
    /// A read of a view with cuts shows the newest rows instead of the cut.
    ReadIgnoresCut,
    /// A round lets an idle source shard write further versions before its goal.
    IdleShardNotRaised,
    /// A view accepts another goal for a round that has begun.
    SecondGoal,
    /// The child of a split has no cut.
    SplitLosesCut,
    /// A shard of a view does not record the pages of a round.
    PageAppliedTwice,
    /// A round deletes a row that it has just written.
    DeletionBeatsPut,
    /// A round skips the rest of a fan-out after its first page.
    CutDuringFanOut,
    /// A join subtracts the old version of a document with its new matches.
    OldChildNewParent,
    /// Readers see the rows of hidden steps.
    StepRowIsRead,
    /// No round follows the repair of a view with cuts.
    NoRoundAfterRepair,
    /// A fetch reads the newest version instead of that at the cut.
    FetchReadsNewest,
    /// The proof of a view with cuts omits its last table, unless it has only one.
    FetchedTableNotInProof,
    /// A page without rows has no cursor, so it ends its scan.
    EmptyPageEndsScan,
    /// A shard accepts a write to a foreign row that has no permit.
    ForeignWriteWithoutNotice,
    /// A write needs no notice for the owner of the value that it replaces.
    NoticeOnlyForNewOwner,
    /// A notice is removed while a transaction that it covers still holds its locks.
    LockedNoticeSkipped,
    /// A notice is removed before the local views have applied the writes that it covers.
    NoticeRemovedEarly,
    /// A notice is removed while the source shard still has its permit.
    PermitOutlivesNotice,
    /// A view becomes local before it has applied the writes that have left no notice.
    LocalBeforeFullProof,
    /// A local read does not confirm the replica of its view after notices were removed.
    ViewBeforeNotices,
    /// A delivery mark ignores the ranges of the view that have not applied their updates.
    MarkBeforeDelivery,
    /// A delivery mark also counts for a range of the view that was reset.
    MarkSurvivesReset,
    /// The index of live keys ignores a new value of a dead key, so scans skip its row.
    RevivedKeySkipped,
    /// A scan skips the keys that are dead by now, although it reads at an earlier version.
    LaterDeletionSkipped,
    /// An encoded list of orders copies an amount that the parser would reject or print in another form.
    AmountCopiedAsWritten,
    /// A state machine treats a key that the caches lack as absent.
    ColdKeyAbsent,
    /// A state machine treats the cached rows of a page as the whole page.
    PartlyCachedPage,
    /// A restarted replica does not search versions for the outcomes of requests from before its start.
    CarriedOutcomeSkipped,
    /// The time of an idle shard passes an expiry that has not left the history window.
    ExpiryPassedEarly,
}

impl Bug {
    /// The planted faults of release 0.3.0. Programs rely on the length; [`Bug::all`] has every fault.
    pub const ALL: [Bug; 34] = [
        Bug::UnconfirmedRead,
        Bug::FollowerRead,
        Bug::OutcomesLostInSnapshot,
        Bug::AckBeforeSync,
        Bug::CallbacksOutOfOrder,
        Bug::LeaderRestore,
        Bug::TtlResurrection,
        Bug::ConditionBeforeLog,
        Bug::TornBatch,
        Bug::ForgottenAttempt,
        Bug::TornSplit,
        Bug::WrongEpochAccepted,
        Bug::AgeUnderReported,
        Bug::UnsealedMerge,
        Bug::ScanSkipsAtSplit,
        Bug::ChangesOfALaggard,
        Bug::TailAcrossAGap,
        Bug::SilentTrim,
        Bug::SkippedViewEvent,
        Bug::CursorBeforeRows,
        Bug::WatermarkFallsBack,
        Bug::IntakeTwice,
        Bug::TokenOfTheView,
        Bug::StopAtReplaced,
        Bug::ClockFollowedAnywhere,
        Bug::RefusedAfterSending,
        Bug::OlderRules,
        Bug::CopyNeverAges,
        Bug::JoinsSentRead,
        Bug::OldTokenAccepted,
        Bug::JobBeforeHead,
        Bug::TornGuests,
        Bug::GuestReadAfterLeaving,
        Bug::GuestWrittenAfterLeaving,
    ];

    /// The other planted faults.
    const OTHERS: &[Bug] = &[
        Bug::CommitWithoutVote,
        Bug::CommitBeforePrepare,
        Bug::TransactionTwice,
        Bug::VoidCommits,
        Bug::DecisionForgotten,
        Bug::WriteIgnoresLock,
        Bug::ReadPassesLock,
        Bug::LocksLostInSplit,
        Bug::LocksLostInSnapshot,
        Bug::ChangesPassLock,
        Bug::NewestSkipsLocks,
        Bug::TornJoint,
        Bug::VoteIgnored,
        Bug::IndexFromApplied,
        Bug::EarlierConfirmation,
        Bug::UnmovedExtreme,
        Bug::StaleGroup,
        Bug::OldFeedToken,
        Bug::SweepBeforeVisible,
        Bug::MarkBeforeEnd,
        Bug::UnfencedName,
        Bug::FormerRequestsForgotten,
        Bug::SwitchWithoutLastRound,
        Bug::BackupWithoutDeletions,
        Bug::ProductThroughDouble,
        Bug::ZoneFromBuild,
        Bug::UncheckedGroupRow,
        Bug::EffectCountedAsEmpty,
        Bug::AnswerBeforeProjection,
        Bug::QuietSpanFromAnywhere,
        Bug::StateBeforeConfirmation,
        Bug::CutInsideTransaction,
        Bug::MarkBeforeCut,
        Bug::RoundPassesGoal,
        Bug::ReadIgnoresCut,
        Bug::IdleShardNotRaised,
        Bug::SecondGoal,
        Bug::SplitLosesCut,
        Bug::PageAppliedTwice,
        Bug::DeletionBeatsPut,
        Bug::CutDuringFanOut,
        Bug::OldChildNewParent,
        Bug::StepRowIsRead,
        Bug::NoRoundAfterRepair,
        Bug::FetchReadsNewest,
        Bug::FetchedTableNotInProof,
        Bug::EmptyPageEndsScan,
        Bug::ForeignWriteWithoutNotice,
        Bug::NoticeOnlyForNewOwner,
        Bug::LockedNoticeSkipped,
        Bug::NoticeRemovedEarly,
        Bug::PermitOutlivesNotice,
        Bug::LocalBeforeFullProof,
        Bug::ViewBeforeNotices,
        Bug::MarkBeforeDelivery,
        Bug::MarkSurvivesReset,
        Bug::RevivedKeySkipped,
        Bug::LaterDeletionSkipped,
        Bug::AmountCopiedAsWritten,
        Bug::ColdKeyAbsent,
        Bug::PartlyCachedPage,
        Bug::CarriedOutcomeSkipped,
        Bug::ExpiryPassedEarly,
    ];

    /// All planted faults.
    pub fn all() -> impl Iterator<Item = Bug> {
        Bug::ALL.into_iter().chain(Bug::OTHERS.iter().copied())
    }

    /// The name of the fault in `TRIVET_PLANTED`.
    pub fn name(self) -> &'static str {
        match self {
            Bug::UnconfirmedRead => "unconfirmed-read",
            Bug::FollowerRead => "follower-read",
            Bug::OutcomesLostInSnapshot => "outcomes-lost-in-snapshot",
            Bug::AckBeforeSync => "ack-before-sync",
            Bug::CallbacksOutOfOrder => "callbacks-out-of-order",
            Bug::LeaderRestore => "leader-restore",
            Bug::TtlResurrection => "ttl-resurrection",
            Bug::ConditionBeforeLog => "condition-before-log",
            Bug::TornBatch => "torn-batch",
            Bug::ForgottenAttempt => "forgotten-attempt",
            Bug::TornSplit => "torn-split",
            Bug::WrongEpochAccepted => "wrong-epoch-accepted",
            Bug::AgeUnderReported => "age-under-reported",
            Bug::UnsealedMerge => "unsealed-merge",
            Bug::EmptyPageEndsScan => "empty-page-ends-scan",
            Bug::ScanSkipsAtSplit => "scan-skips-at-split",
            Bug::ChangesOfALaggard => "changes-of-a-laggard",
            Bug::TailAcrossAGap => "tail-across-a-gap",
            Bug::SilentTrim => "silent-trim",
            Bug::SkippedViewEvent => "skipped-view-event",
            Bug::CursorBeforeRows => "cursor-before-rows",
            Bug::WatermarkFallsBack => "watermark-falls-back",
            Bug::IntakeTwice => "intake-twice",
            Bug::TokenOfTheView => "token-of-the-view",
            Bug::StopAtReplaced => "stop-at-replaced",
            Bug::ClockFollowedAnywhere => "clock-followed-anywhere",
            Bug::RefusedAfterSending => "refused-after-sending",
            Bug::OlderRules => "older-rules",
            Bug::CopyNeverAges => "copy-never-ages",
            Bug::JoinsSentRead => "joins-sent-read",
            Bug::OldTokenAccepted => "old-token-accepted",
            Bug::JobBeforeHead => "job-before-head",
            Bug::TornGuests => "torn-guests",
            Bug::GuestReadAfterLeaving => "guest-read-after-leaving",
            Bug::GuestWrittenAfterLeaving => "guest-written-after-leaving",
            Bug::CommitWithoutVote => "commit-without-vote",
            Bug::CommitBeforePrepare => "commit-before-prepare",
            Bug::TransactionTwice => "transaction-twice",
            Bug::VoidCommits => "void-commits",
            Bug::DecisionForgotten => "decision-forgotten",
            Bug::WriteIgnoresLock => "write-ignores-lock",
            Bug::ReadPassesLock => "read-passes-lock",
            Bug::LocksLostInSplit => "locks-lost-in-split",
            Bug::LocksLostInSnapshot => "locks-lost-in-snapshot",
            Bug::ChangesPassLock => "changes-pass-lock",
            Bug::NewestSkipsLocks => "newest-skips-locks",
            Bug::TornJoint => "torn-joint",
            Bug::VoteIgnored => "vote-ignored",
            Bug::IndexFromApplied => "index-from-applied",
            Bug::EarlierConfirmation => "earlier-confirmation",
            Bug::UnmovedExtreme => "unmoved-extreme",
            Bug::StaleGroup => "stale-group",
            Bug::OldFeedToken => "old-feed-token",
            Bug::SweepBeforeVisible => "sweep-before-visible",
            Bug::MarkBeforeEnd => "mark-before-end",
            Bug::CutInsideTransaction => "cut-inside-transaction",
            Bug::MarkBeforeCut => "mark-before-cut",
            Bug::UnfencedName => "unfenced-name",
            Bug::FormerRequestsForgotten => "former-requests-forgotten",
            Bug::SwitchWithoutLastRound => "switch-without-last-round",
            Bug::BackupWithoutDeletions => "backup-without-deletions",
            Bug::ProductThroughDouble => "product-through-double",
            Bug::ZoneFromBuild => "zone-from-build",
            Bug::UncheckedGroupRow => "unchecked-group-row",
            Bug::EffectCountedAsEmpty => "effect-counted-as-empty",
            Bug::AnswerBeforeProjection => "answer-before-projection",
            Bug::QuietSpanFromAnywhere => "quiet-span-from-anywhere",
            Bug::StateBeforeConfirmation => "state-before-confirmation",
            Bug::RoundPassesGoal => "round-passes-goal",
            Bug::ReadIgnoresCut => "read-ignores-cut",
            Bug::IdleShardNotRaised => "idle-shard-not-raised",
            Bug::SecondGoal => "second-goal",
            Bug::SplitLosesCut => "split-loses-cut",
            Bug::PageAppliedTwice => "page-applied-twice",
            Bug::DeletionBeatsPut => "deletion-beats-put",
            Bug::CutDuringFanOut => "cut-during-fan-out",
            Bug::OldChildNewParent => "old-child-new-parent",
            Bug::StepRowIsRead => "step-row-is-read",
            Bug::NoRoundAfterRepair => "no-round-after-repair",
            Bug::FetchReadsNewest => "fetch-reads-newest",
            Bug::FetchedTableNotInProof => "fetched-table-not-in-proof",
            Bug::ForeignWriteWithoutNotice => "foreign-write-without-notice",
            Bug::NoticeOnlyForNewOwner => "notice-only-for-new-owner",
            Bug::LockedNoticeSkipped => "locked-notice-skipped",
            Bug::NoticeRemovedEarly => "notice-removed-early",
            Bug::PermitOutlivesNotice => "permit-outlives-notice",
            Bug::LocalBeforeFullProof => "local-before-full-proof",
            Bug::ViewBeforeNotices => "view-before-notices",
            Bug::MarkBeforeDelivery => "mark-before-delivery",
            Bug::MarkSurvivesReset => "mark-survives-reset",
            Bug::RevivedKeySkipped => "revived-key-skipped",
            Bug::LaterDeletionSkipped => "later-deletion-skipped",
            Bug::AmountCopiedAsWritten => "amount-copied-as-written",
            Bug::ColdKeyAbsent => "cold-key-absent",
            Bug::PartlyCachedPage => "partly-cached-page",
            Bug::CarriedOutcomeSkipped => "carried-outcome-skipped",
            Bug::ExpiryPassedEarly => "expiry-passed-early",
        }
    }
}

/// Whether this process has the planted fault.
#[inline]
pub fn is(bug: Bug) -> bool {
    PLANTED.load(Ordering::Relaxed) == bug as u8
}

/// Gives this process a fault, for the rest of its life. Only tests of the tests may call this.
#[doc(hidden)]
pub fn plant(bug: Bug) {
    PLANTED.store(bug as u8, Ordering::Relaxed);
}

/// Plants the fault that `TRIVET_PLANTED` names, if any, and returns it. Panics if there is no fault of this name.
#[doc(hidden)]
pub fn plant_from_environment() -> Option<Bug> {
    let name = std::env::var(VARIABLE).ok().filter(|name| !name.is_empty())?;
    let found = Bug::all().find(|bug| bug.name() == name);
    let bug = found.unwrap_or_else(|| panic!("{VARIABLE}={name} names no planted fault; see `Bug::name`"));
    plant(bug);
    Some(bug)
}

/// Asserts that `check` passes without the fault and panics with it. This call must be the whole body of a unit test.
///
/// The tests of a crate share a process, so the calling test runs again in a child process, which gets the fault.
#[doc(hidden)]
pub fn assert_found(bug: Bug, check: fn()) {
    let is_child = plant_from_environment().is_some();
    check();
    if is_child {
        return;
    }

    let thread = std::thread::current();
    let test = thread.name().expect("the thread of a test has the test's name");
    let binary = std::env::current_exe().expect("the path of this test binary is known");
    let child = Command::new(binary).args(["--exact", test]).env(VARIABLE, bug.name()).output().expect("it starts");

    let printed = String::from_utf8_lossy(&child.stdout);
    assert_eq!(child.status.code(), Some(TEST_FAILED), "{test} does not find the fault {}:\n{printed}", bug.name());
}
