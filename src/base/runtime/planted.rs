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

macro_rules! bugs {
    ($($(#[$doc:meta])* $variant:ident = $name:literal;)*) => {
        /// A planted fault. The fault takes effect where the code calls [`is`] with it.
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        pub enum Bug {
            $($(#[$doc])* $variant,)*
        }

        impl Bug {
            /// All planted faults.
            pub fn all() -> impl Iterator<Item = Bug> {
                [$(Bug::$variant,)*].into_iter()
            }

            /// The name of the fault in `TRIVET_PLANTED`.
            pub fn name(self) -> &'static str {
                match self { $(Bug::$variant => $name,)* }
            }
        }
    };
}

bugs! {
    /// A leader answers linearizable reads without confirming its leadership with a quorum.
    UnconfirmedRead = "unconfirmed-read";
    /// Any replica answers linearizable reads from its own state.
    FollowerRead = "follower-read";
    /// Snapshots omit the outcome records of requests.
    OutcomesLostInSnapshot = "outcomes-lost-in-snapshot";
    /// The log writer reports a batch as done before it is durable.
    AckBeforeSync = "ack-before-sync";
    /// The log writer reports the newest append of a batch before the older ones, and before the sync.
    CallbacksOutOfOrder = "callbacks-out-of-order";
    /// A restarted leader continues its term without an election.
    LeaderRestore = "leader-restore";
    /// An increment starts from the value of an expired version.
    TtlResurrection = "ttl-resurrection";
    /// Conditions are evaluated when a write is proposed, not when it is applied.
    ConditionBeforeLog = "condition-before-log";
    /// The effects of log entries and the applied position are written in two batches.
    TornBatch = "torn-batch";
    /// A node that retries a client's write forgets that an earlier attempt may have taken effect.
    ForgottenAttempt = "forgotten-attempt";
    /// The child of a split is written in a second batch, after the one that takes its range from the parent.
    TornSplit = "torn-split";
    /// A shard accepts writes that were routed by an outdated range.
    WrongEpochAccepted = "wrong-epoch-accepted";
    /// A proof of age contains the time at which the replica received it, not the time at which the replica requested
    /// it.
    AgeUnderReported = "age-under-reported";
    /// The right shard of a merge is not sealed and accepts writes until it is absorbed.
    UnsealedMerge = "unsealed-merge";
    /// A scan skips the rest of a shard's range if that range has changed since the scan was planned.
    ScanSkipsAtSplit = "scan-skips-at-split";
    /// A search of the stored versions for changes continues on a replica that lags behind the consumer's position.
    ChangesOfALaggard = "changes-of-a-laggard";
    /// The tail of recent changes does not restart after a snapshot or a merge, although these bring changes that are
    /// not in the shard's log.
    TailAcrossAGap = "tail-across-a-gap";
    /// A consumer whose position is older than the history window gets the changes that are left, not an error.
    SilentTrim = "silent-trim";
    /// When a document moves from one partition of a view to another, view maintenance sends the change only to the new
    /// partition.
    SkippedViewEvent = "skipped-view-event";
    /// View maintenance advances the watermark first and writes the rows afterwards.
    CursorBeforeRows = "cursor-before-rows";
    /// A view's shard applies view updates from any start position, not only from its watermark.
    WatermarkFallsBack = "watermark-falls-back";
    /// A view's shard applies its last view update again if it is sent twice.
    IntakeTwice = "intake-twice";
    /// A read of a view compares the session token with the view's own versions, not with those of its sources.
    TokenOfTheView = "token-of-the-view";
    /// A view that stops at bad documents also stops at a bad version that has been replaced by a newer one.
    StopAtReplaced = "stop-at-replaced";
    /// A node stamps versions with its machine's wall clock, however far that has jumped.
    ClockFollowedAnywhere = "clock-followed-anywhere";
    /// A client that refuses calls because of overload also refuses writes that it has already sent.
    RefusedAfterSending = "refused-after-sending";
    /// A client accepts the rules of a node that lags behind the others.
    OlderRules = "older-rules";
    /// An entry of the near cache states the age that it had when it was stored.
    CopyNeverAges = "copy-never-ages";
    /// A caller of a hot key shares a read that the client has already sent.
    JoinsSentRead = "joins-sent-read";
    /// A queue accepts the token of any delivery of a job, not only of the newest.
    OldTokenAccepted = "old-token-accepted";
    /// A client schedules a job without regard to the floor of its lane.
    JobBeforeHead = "job-before-head";
    /// The states of a carrier's guests are written in a second batch, after the carrier's log position.
    TornGuests = "torn-guests";
    /// A guest does not end for its readers when it leaves its carrier, so the carrier's proofs of age still count.
    GuestReadAfterLeaving = "guest-read-after-leaving";
    /// A carrier acknowledges the writes of a guest that has left it.
    GuestWrittenAfterLeaving = "guest-written-after-leaving";
    /// A transaction commits although one of its shards has not answered.
    CommitWithoutVote = "commit-without-vote";
    /// A transaction gets a version that is earlier than its locks.
    CommitBeforePrepare = "commit-before-prepare";
    /// A repeated transaction with two phases is evaluated a second time.
    TransactionTwice = "transaction-twice";
    /// An attempt of a transaction commits after its shards were told that it never would.
    VoidCommits = "void-commits";
    /// The coordinator of a transaction forgets its commit before all shards know of it.
    DecisionForgotten = "decision-forgotten";
    /// A plain write changes a key that a transaction has locked.
    WriteIgnoresLock = "write-ignores-lock";
    /// A read does not wait for the transaction that has locked its key.
    ReadPassesLock = "read-passes-lock";
    /// The child of a split does not get the locks of its keys.
    LocksLostInSplit = "locks-lost-in-split";
    /// Snapshots of replicas omit the locks and commit records of transactions.
    LocksLostInSnapshot = "locks-lost-in-snapshot";
    /// The position of a follower of changes passes a prepared write.
    ChangesPassLock = "changes-pass-lock";
    /// Snapshots of tables and reads of views do not wait for prepared transactions.
    NewestSkipsLocks = "newest-skips-locks";
    /// A transaction in one log entry gives each of its shards another version.
    TornJoint = "torn-joint";
    /// A voter confirms a leader although it has voted for a later one.
    VoteIgnored = "vote-ignored";
    /// A leader reads at its applied index, although it has sent a later commit index to its followers.
    IndexFromApplied = "index-from-applied";
    /// A batch of gets relies on a confirmation of leadership that began before the gets arrived.
    EarlierConfirmation = "earlier-confirmation";
    /// A view skips the change of a group whose sums stay the same, although the value for its `min` or `max` changes.
    UnmovedExtreme = "unmoved-extreme";
    /// A replica of a view uses a cached group although the stored group has changed since.
    StaleGroup = "stale-group";
    /// A shard accepts the claims and feeds of a runner whose token is older than that of the last claim.
    OldFeedToken = "old-feed-token";
    /// A sweep reads its source in a snapshot that lacks transactions which the link has already applied.
    SweepBeforeVisible = "sweep-before-visible";
    /// A link sends a mark before it has applied the logs of its sources up to their ends.
    MarkBeforeEnd = "mark-before-end";
    /// A table gives up its name in the catalog alone, without a fence in its shards.
    UnfencedName = "unfenced-name";
    /// The catalog forgets the request ids that the former table of a name has seen.
    FormerRequestsForgotten = "former-requests-forgotten";
    /// A switch does not copy the writes that the primary has accepted just before its handover.
    SwitchWithoutLastRound = "switch-without-last-round";
    /// An incremental backup leaves out deletions.
    BackupWithoutDeletions = "backup-without-deletions";
    /// A computed field of a view multiplies in floating point.
    ProductThroughDouble = "product-through-double";
    /// A view takes the offsets of a time zone from the node's build, and not from its definition.
    ZoneFromBuild = "zone-from-build";
    /// The checksum of a view covers the totals of a group, but not its visible row.
    UncheckedGroupRow = "unchecked-group-row";
    /// A view worker tells readers that a range needs no update, while that update is in flight.
    EffectCountedAsEmpty = "effect-counted-as-empty";
    /// The leader of a source reports quiet spans up to a version whose effects the worker has not computed.
    AnswerBeforeProjection = "answer-before-projection";
    /// A replica of a view uses a quiet span although it lacks the last update before the span.
    QuietSpanFromAnywhere = "quiet-span-from-anywhere";
    /// A replica of a source reports the version that it had before its confirmation, although it had to catch up.
    StateBeforeConfirmation = "state-before-confirmation";
    /// A link takes a cut while its tables have only a part of a transaction.
    CutInsideTransaction = "cut-inside-transaction";
    /// A link sends a mark before the cut that has its changes.
    MarkBeforeCut = "mark-before-cut";
    /// A round of a view reads the newest rows of a table instead of those at its goal.
    RoundPassesGoal = "round-passes-goal";
    /// A read of a view with cuts shows the newest rows instead of the cut.
    ReadIgnoresCut = "read-ignores-cut";
    /// A round lets an idle source shard write further versions before its goal.
    IdleShardNotRaised = "idle-shard-not-raised";
    /// A view accepts another goal for a round that has begun.
    SecondGoal = "second-goal";
    /// The child of a split has no cut.
    SplitLosesCut = "split-loses-cut";
    /// A shard of a view does not record the pages of a round.
    PageAppliedTwice = "page-applied-twice";
    /// A round deletes a row that it has just written.
    DeletionBeatsPut = "deletion-beats-put";
    /// A round skips the rest of a fan-out after its first page.
    CutDuringFanOut = "cut-during-fan-out";
    /// A join subtracts the old version of a document with its new matches.
    OldChildNewParent = "old-child-new-parent";
    /// Readers see the rows of hidden steps.
    StepRowIsRead = "step-row-is-read";
    /// No round follows the repair of a view with cuts.
    NoRoundAfterRepair = "no-round-after-repair";
    /// A fetch reads the newest version instead of that at the cut.
    FetchReadsNewest = "fetch-reads-newest";
    /// The proof of a view with cuts omits its last table, unless it has only one.
    FetchedTableNotInProof = "fetched-table-not-in-proof";
    /// A page without rows has no cursor, so it ends its scan.
    EmptyPageEndsScan = "empty-page-ends-scan";
    /// A shard accepts a write to a foreign row that has no permit.
    ForeignWriteWithoutNotice = "foreign-write-without-notice";
    /// A write needs no notice for the owner of the value that it replaces.
    NoticeOnlyForNewOwner = "notice-only-for-new-owner";
    /// A notice is removed while a transaction that it covers still holds its locks.
    LockedNoticeSkipped = "locked-notice-skipped";
    /// A notice is removed before the local views have applied the writes that it covers.
    NoticeRemovedEarly = "notice-removed-early";
    /// A notice is removed while the source shard still has its permit.
    PermitOutlivesNotice = "permit-outlives-notice";
    /// A view becomes local before it has applied the writes that have left no notice.
    LocalBeforeFullProof = "local-before-full-proof";
    /// A local read does not confirm the replica of its view after notices were removed.
    ViewBeforeNotices = "view-before-notices";
    /// A delivery mark ignores the ranges of the view that have not applied their updates.
    MarkBeforeDelivery = "mark-before-delivery";
    /// A delivery mark also counts for a range of the view that was reset.
    MarkSurvivesReset = "mark-survives-reset";
    /// A view takes the attached effects of a write although it lacks earlier changes.
    AttachedOutOfStep = "attached-out-of-step";
    /// A view takes attached effects that were derived from another version than the write replaces.
    AttachedToAnotherVersion = "attached-to-another-version";
    /// Attached effects leave the position of their view, so a worker can deliver them again.
    AttachedKeepsPosition = "attached-keeps-position";
    /// A read takes a view beside its source for current, whatever the delivery mark says.
    BesideWithoutMark = "beside-without-mark";
    /// The index of live keys ignores a new value of a dead key, so scans skip its row.
    RevivedKeySkipped = "revived-key-skipped";
    /// A scan skips the keys that are dead by now, although it reads at an earlier version.
    LaterDeletionSkipped = "later-deletion-skipped";
    /// An encoded list of orders copies an amount that the parser would reject or print in another form.
    AmountCopiedAsWritten = "amount-copied-as-written";
    /// A state machine treats a key that the caches lack as absent.
    ColdKeyAbsent = "cold-key-absent";
    /// A state machine treats the cached rows of a page as the whole page.
    PartlyCachedPage = "partly-cached-page";
    /// A cached page shows rows that are newer than its reader's timestamp.
    CachedPageTooNew = "cached-page-too-new";
    /// A cached page keeps a row after its deletion.
    CachedPageKeepsDeletedRow = "cached-page-keeps-deleted-row";
    /// A page is cached although its range was written during the scan.
    CachedPageMissesWrite = "cached-page-misses-write";
    /// A replica takes the leader's word that the keys of an entry are new for a later entry too.
    NewKeysOfAnotherEntry = "new-keys-of-another-entry";
    /// A version carries the outcome of a write whose result has sums, which a repeat then lacks.
    CarriedOutcomeLosesSums = "carried-outcome-loses-sums";
    /// A restarted replica does not search versions for the outcomes of requests from before its start.
    CarriedOutcomeSkipped = "carried-outcome-skipped";
    /// The time of an idle shard passes an expiry that has not left the history window.
    ExpiryPassedEarly = "expiry-passed-early";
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
