//! Scenarios: conditions that are forced into the plan of a seed, so that a rare situation becomes a common one.
//!
//! Each planted fault has the scenario that exposes it. So its test needs no lucky seed, which any change of the
//! product would make useless. The seed still draws all that the scenario leaves open, such as the moments and the
//! targets of faults. A scenario should expose its fault in at least one seed of five. To measure that:
//!
//! ```text
//! TRIVET_SEEDS=0..30 tests/run simulation planted::a_torn_batch
//! ```

use std::time::Duration;

use trivet_base::runtime::planted::Bug;
use trivet_base::runtime::simulation::DiskPace;
use trivet_base::types::LinkAction;
use trivet_raft::{LogBounds, Timers};

use super::cuts::{CutPlan, ShopView};
use super::entropy::Random;
use super::flood::FloodPlan;
use super::links::{LinkFault, LinkPlan};
use super::names::NameCalls;
use super::owners::{OrderView, OwnerChore, OwnerPlan, WriteKind};
use super::plan::{Fault, Loss, Plan};
use super::rules::RulePlan;
use super::shop::{Chore, ShopPlan};
use super::transactions::TransactionPlan;
use super::views::ViewPlan;
use super::zones;

/// Conditions that replace a part of the plan.
#[derive(Clone, Copy, Debug)]
pub enum Scenario {
    /// The conditions that expose a planted fault. They do not plant it.
    Exposing(Bug),
    /// The first candidate of a new shard loses its disk after the other replicas have voted.
    LostFirstCandidate,
    /// The leader of a busy shard is killed while a deferred follower lacks entries.
    KilledBusyLeader,
    /// A link runs under the faults that the seed has drawn, and its shards split and merge.
    Link,
    /// Names change hands under the faults that the seed has drawn, and under pauses and partitions.
    Names,
    /// The leader of a coordinator is cut off after a commit, and its table loses its name before the next election.
    CutOffCoordinator,
    /// A shop has a mirror, with switches, promotions, rejoins, and backups of both clusters.
    Mirror,
    /// A shop takes backups and restores them.
    Backup,
    /// A shop has three to six nodes in three zones, which are evacuated, preferred and lost.
    Zones,
    /// A shop has one switch, one promotion and two backups, and few faults.
    ShortDay,
    /// Views with cuts run under the faults that the seed has drawn, with failing drivers, splits and merges.
    Cuts,
    /// A view with cuts runs with hardly any faults.
    CalmCuts,
    /// A table with an owner runs on three to nine nodes, under the drawn faults and with splits, merges and moves.
    Owners,
    /// A table with an owner runs with hardly any faults.
    CalmOwners,
    /// Like `Owners`, with a carrier and few foreign rows, so that most writes carry their effects on the views.
    AttachedEffects,
    /// Like `AttachedEffects`, but each write is a transaction with two phases, whose decision carries the effects.
    AttachedDecisions,
    /// Money moves under the drawn faults, and the shards share one carrier.
    MoneyInOneGroup,
    /// Money moves under the drawn faults and with splits, merges and moves. Each shard has its own group.
    MoneyInThreeGroups,
}

impl Scenario {
    /// The name of the scenario in `TRIVET_SCENARIO`.
    pub fn name(self) -> &'static str {
        match self {
            Scenario::Exposing(bug) => bug.name(),
            Scenario::LostFirstCandidate => "lost-first-candidate",
            Scenario::KilledBusyLeader => "killed-busy-leader",
            Scenario::Link => "link",
            Scenario::Names => "names",
            Scenario::CutOffCoordinator => "cut-off-coordinator",
            Scenario::Mirror => "mirror",
            Scenario::Backup => "backup",
            Scenario::Zones => "zones",
            Scenario::ShortDay => "short-day",
            Scenario::Cuts => "cuts",
            Scenario::CalmCuts => "calm-cuts",
            Scenario::Owners => "owners",
            Scenario::CalmOwners => "calm-owners",
            Scenario::AttachedEffects => "attached-effects",
            Scenario::AttachedDecisions => "attached-decisions",
            Scenario::MoneyInOneGroup => "money-in-one-group",
            Scenario::MoneyInThreeGroups => "money-in-three-groups",
        }
    }

    /// The scenario of this name.
    pub fn named(name: &str) -> Option<Scenario> {
        let mut all = Bug::all().map(Scenario::Exposing).chain([
            Scenario::LostFirstCandidate,
            Scenario::KilledBusyLeader,
            Scenario::Link,
            Scenario::Names,
            Scenario::CutOffCoordinator,
            Scenario::Mirror,
            Scenario::Backup,
            Scenario::Zones,
            Scenario::ShortDay,
            Scenario::Cuts,
            Scenario::CalmCuts,
            Scenario::Owners,
            Scenario::CalmOwners,
            Scenario::AttachedEffects,
            Scenario::AttachedDecisions,
            Scenario::MoneyInOneGroup,
            Scenario::MoneyInThreeGroups,
        ]);
        all.find(|scenario| scenario.name() == name)
    }

    /// Forces the conditions into a plan. `random` draws the choices that only scenarios have.
    pub fn force(self, drawn: Plan, mut random: Random) -> Plan {
        let link = LinkPlan::draw(&mut random);
        let plan = drawn.clone().minimal();
        match self {
            Scenario::Exposing(bug) => exposing(bug, plan, link),
            Scenario::Link => {
                let Plan { nodes, shards, timers, lasting, gather_after, mut faults, .. } = drawn;
                faults.extend([Fault::Split, Fault::Split, Fault::Merge, Fault::Merge]);
                let plan = Plan { nodes, shards, timers, lasting, gather_after, faults, storm: ms(18_000), ..plan };
                plan.link(link).every_ms(300, 3_000)
            }
            Scenario::Names => {
                let Plan { nodes, timers, lasting, gather_after, mut faults, .. } = drawn;
                // Request ids rely on clocks that are right within minutes.
                faults.retain(|&fault| fault != Fault::Hours);
                faults.extend([Fault::Pause, Fault::Partition, Fault::TruncateBehindPartition]);
                Plan { nodes, timers, lasting, gather_after, faults, ..plan }.names(NameCalls::All).every_ms(300, 2_500)
            }
            Scenario::CutOffCoordinator => {
                let plan = Plan { storm: ms(20_000), ..plan.names(NameCalls::NewWrites) }.latency_ms(5, 15);
                plan.faults(&[Fault::TruncateBehindPartition]).every_ms(5_000, 6_000).lasting_ms(3_000, 4_000)
            }
            Scenario::Mirror => {
                let shop = ShopPlan::draw(&mut random, &[Chore::Switch, Chore::Promote, Chore::Backup]);
                plan.shop(shop).faults_of(drawn).zones(zones::draw(&mut random, 3)).every_ms(2_000, 8_000)
            }
            Scenario::Backup => {
                let shop = ShopPlan::draw(&mut random, &[Chore::Backup]);
                plan.shop(shop).faults_of(drawn).every_ms(1_000, 5_000)
            }
            Scenario::Zones => {
                let nodes = random.within(3, 6);
                let plan = plan.shop(ShopPlan::draw(&mut random, &[])).faults_of(drawn);
                let mut plan = plan.zones(zones::draw(&mut random, nodes)).every_ms(300, 2_000);
                plan.faults.extend([Fault::Steer, Fault::LoseZone].repeat(plan.faults.len() / 2));
                plan
            }
            Scenario::ShortDay => plan
                .short_day(&[Chore::Switch, Chore::Promote, Chore::Backup])
                .faults(&[Fault::Pause, Fault::Partition])
                .every_ms(1_000, 2_000),
            Scenario::Cuts => {
                let plan = Plan { nodes: drawn.nodes, ..plan }.cuts(CutPlan::draw(&mut random));
                let mut plan = plan.faults_of(drawn).every_ms(200, 900).lasting_ms(50, 1_000);
                if random.per_mille(700) {
                    // With the drawn latencies, a run has only a few rounds.
                    plan = Plan { log: LogBounds::default(), ..plan.fast() }.latency_ms(0, 2);
                }
                plan.faults.retain(|&fault| fault != Fault::Void);
                plan.faults.push(Fault::Hurry);
                plan.faults.extend([Fault::Driver, Fault::Split, Fault::Merge].repeat(plan.faults.len() / 3));
                plan
            }
            Scenario::CalmCuts => plan.cuts(CutPlan::of(ShopView::UserOrders)),
            Scenario::Owners => {
                let nodes = *random.pick(&[3, 3, 3, 3, 4, 4, 5, 6, 6, 9]);
                let plan = Plan { nodes, ..plan }.owners(OwnerPlan::draw(&mut random));
                let mut plan = plan.faults_of(drawn).every_ms(300, 1_500).lasting_ms(50, 3_000);
                if random.per_mille(700) {
                    // A view lags only while a write takes longer than a read.
                    plan = Plan { log: LogBounds::default(), ..plan.fast() }.sync_ms(10);
                }
                plan.faults.retain(|&fault| fault != Fault::Void);
                plan.faults
                    .extend([Fault::Split, Fault::Merge, Fault::Move, Fault::SlowDisk].repeat(plan.faults.len() / 4));
                plan
            }
            Scenario::CalmOwners => {
                let owners = OwnerPlan { writes: WriteKind::ALL.to_vec(), ..OwnerPlan::simple() };
                Plan { storm: ms(3_000), ..plan.slow_views(owners) }
            }
            Scenario::AttachedEffects => {
                let drawn_owners = OwnerPlan::draw(&mut random);
                let writes = [WriteKind::Put; 24].into_iter().chain(WriteKind::ALL).collect();
                let foreign_per_mille = *random.pick(&[0, 0, 30]);
                let owners = OwnerPlan { writes, foreign_per_mille, think: ms(100), ..drawn_owners };

                let plan = Plan { log: LogBounds::default(), ..plan.owners(owners).faults_of(drawn).fast() }.sync_ms(5);
                let mut plan = Plan { gather_after: Some(ms(20)), storm: ms(10_000), ..plan };
                plan.faults.retain(|&fault| fault != Fault::Void);
                plan.faults.extend([Fault::Regroup, Fault::Split, Fault::Merge].repeat(plan.faults.len() / 6));
                plan.every_ms(1_000, 3_000).lasting_ms(50, 1_500)
            }
            Scenario::AttachedDecisions => {
                let plan = Scenario::AttachedEffects.force(drawn, random);
                let owners = plan.owners.clone().map(|owners| OwnerPlan { has_payments_apart: true, ..owners });
                Plan { nodes: 5, owners, ..plan }
            }
            Scenario::MoneyInOneGroup => Plan { gather_after: Some(ms(20)), ..plan.money(drawn) },
            Scenario::MoneyInThreeGroups => {
                let mut plan = Plan { gather_after: None, ..plan.money(drawn) };
                plan.faults.extend([Fault::Split, Fault::Merge, Fault::Move]);
                plan
            }
            // With equal latencies, no follower would respond after the commit.
            Scenario::KilledBusyLeader => Plan { log: LogBounds::default(), ..plan.fast() }.latency_ms(0, 2),
            // With equal latencies, both other replicas vote before the candidate can win.
            Scenario::LostFirstCandidate => plan.faults(&[Fault::WipeFirstCandidate]).latency_ms(10, 10).sync_ms(0),
        }
    }
}

/// Adds the conditions that expose a fault to a minimal plan.
fn exposing(bug: Bug, plan: Plan, link: LinkPlan) -> Plan {
    use Fault::*;
    let (faults, actions) = (vec![LinkFault::OldFeed], vec![LinkAction::Verify]);
    let link = LinkPlan { faults, actions, truncates: false, latency: ms(1), chunk_rows: 100, ..link };
    match bug {
        // Clients must still reach the old leader while a new one accepts writes. Short deadlines keep the clients from
        // waiting for the old leader all the time.
        Bug::UnconfirmedRead => Plan { hasty: true, clients: 6, ..plan }
            .faults(&[Partition])
            .every_ms(1_000, 1_500)
            .lasting_ms(1_000, 1_500),
        // A leader must resume after the election of another one, and ask a voter before it learns of that.
        Bug::VoteIgnored => {
            Plan { crowd: true, ..plan }.fast().faults(&[Pause]).every_ms(1_500, 2_000).lasting_ms(1_200, 1_500)
        }
        // Followers must apply an entry before the leader has written it.
        Bug::IndexFromApplied | Bug::EarlierConfirmation => Plan { crowd: true, ..plan }.fast().faults(&[SlowDisk]),
        // A follower must lag behind an acknowledged write.
        Bug::FollowerRead => plan.faults(&[SlowDisk]),
        // A replica must miss more entries than the leader keeps.
        Bug::OutcomesLostInSnapshot => plan.short_logs().faults(&[Partition, Snapshot, Pause]),
        // A consumer must lag behind the right shard of a merge.
        Bug::TailAcrossAGap => Plan { shards: 3, log: LogBounds::default(), ..plan }.faults(&[Merge, Split]),
        // A crash must lose entries that were reported as durable.
        Bug::AckBeforeSync | Bug::CallbacksOutOfOrder => {
            Plan { loss: Loss::All, ..plan }.sync_ms(50).faults(&[Crash, CrashAll]).lasting_ms(50, 200)
        }
        // A leader must lose entries that it has sent, and be back before the others elect a new leader.
        Bug::LeaderRestore => {
            let timers = Timers { heartbeat: ms(200), election_min: ms(600), election_max: ms(1_200) };
            let plan = Plan { loss: Loss::All, timers, clients: 6, storm: ms(8_000), ..plan };
            plan.sync_ms(200).latency_ms(1, 2).faults(&[Crash]).every_ms(500, 900).lasting_ms(1, 10)
        }
        // The ordinary calls increment expired counters.
        Bug::TtlResurrection => plan,
        // Two writes of one key must be in the log at the same time.
        Bug::ConditionBeforeLog => Plan { tags: 1, clients: 6, think: ms(5), ..plan }.sync_ms(20),
        // A crash must keep the first of the two batches and lose the second.
        Bug::TornBatch => Plan { loss: Loss::LastBatch, ..plan }.faults(&[Crash]).lasting_ms(50, 200),
        Bug::TornSplit => Plan { loss: Loss::LastBatch, ..plan }.sync_ms(20).faults(&[Split]).lasting_ms(50, 200),
        Bug::TornGuests => Plan { loss: Loss::LastBatch, ..plan }.carriers().faults(&[Crash]).lasting_ms(50, 200),
        // A forwarded write must lose its response, and its deadline must end before a retry succeeds.
        Bug::ForgottenAttempt => Plan { hasty: true, ..plan }.resets_per_100k(2_000),
        // A scan must be forwarded to an empty shard.
        Bug::EmptyPageEndsScan => Plan { tags: 1, shards: 3, ..plan },
        // A ranked row must move among dead keys, and scans must read the versions before and after that.
        Bug::RevivedKeySkipped | Bug::LaterDeletionSkipped => plan.cuts(CutPlan::of(ShopView::BestSellers)),
        // A call must be under way while its shard is split.
        Bug::WrongEpochAccepted | Bug::ScanSkipsAtSplit => plan.latency_ms(1, 15).faults(&[Split, Split, Merge]),
        // A write must be acknowledged while a follower waits for a proof of its age.
        Bug::AgeUnderReported => {
            let plan = Plan { tags: 1, clients: 6, think: ms(2), ..plan }.fast();
            plan.faults(&[SlowDisk]).every_ms(1_000, 1_500).lasting_ms(500, 1_000)
        }
        // The right shard must get a write during the merge.
        Bug::UnsealedMerge => Plan { shards: 3, ..plan }.faults(&[Merge, Split]),
        // A consumer must continue a search on a replica that lags. A restarted replica has no tail, so it searches.
        Bug::ChangesOfALaggard => {
            let plan = Plan { clients: 6, storm: ms(10_000), log: LogBounds::default(), ..plan };
            let plan = plan.sync_ms(0).latency_ms(0, 2).lost_per_mille(0);
            plan.faults(&[Crash, SlowDisk, SlowDisk]).every_ms(500, 1_000).lasting_ms(300, 1_000)
        }
        // No simulated run exposes this fault, because it needs a disk that compaction has cleared.
        Bug::SilentTrim => plan,
        // Unit tests find these faults.
        Bug::AmountCopiedAsWritten
        | Bug::ColdKeyAbsent
        | Bug::PartlyCachedPage
        | Bug::CachedPageTooNew
        | Bug::CachedPageKeepsDeletedRow
        | Bug::CachedPageMissesWrite
        | Bug::NewKeysOfAnotherEntry
        | Bug::CarriedOutcomeLosesSums
        | Bug::CarriedOutcomeSkipped
        | Bug::ExpiryPassedEarly
        | Bug::AttachedOutOfStep
        | Bug::AttachedToAnotherVersion
        | Bug::AttachedKeepsPosition => plan,
        // The ordinary calls suffice: documents that move to another user, reads with a token.
        Bug::SkippedViewEvent | Bug::TokenOfTheView | Bug::UncheckedGroupRow => plan.views(false),
        // View maintenance must be interrupted between the two commands.
        Bug::CursorBeforeRows => plan.views(false).faults(&[Crash, Transfer]),
        // The new leader of a source must send an update while that of the old leader is not yet applied.
        Bug::WatermarkFallsBack | Bug::IntakeTwice => {
            let views = vec![OrderView::BuyerTotals];
            let plan = plan.slow_views(OwnerPlan { shards: 1, views, think: ms(30), ..OwnerPlan::simple() });
            plan.sync_ms(50).faults(&[Transfer, Transfer, SlowDisk]).every_ms(100, 300)
        }
        // A read must confirm the sources faster than the view applies an update.
        Bug::EffectCountedAsEmpty => plan.views_with_quiet_shards().fast().sync_ms(20),
        // A write and its read must come while the worker waits for the update of another range.
        Bug::AnswerBeforeProjection => {
            let plan = plan.slow_views(OwnerPlan { foreign_per_mille: 1_000, think: ms(20), ..OwnerPlan::simple() });
            Plan { clients: 3, storm: ms(3_000), ..plan }.sync_ms(50)
        }
        // A follower of the view must lag by more than one page.
        Bug::QuietSpanFromAnywhere => plan.views_with_quiet_shards().fast().faults(&[SlowDisk, Partition]),
        // A view must be read on a node whose replica of the source lags.
        Bug::StateBeforeConfirmation => plan.views(false).fast().sync_ms(20).faults(&[SlowDisk]),
        Bug::StopAtReplaced => plan.views(true),
        // An order must change only its time, and a read must come before the next change of its group.
        Bug::UnmovedExtreme => plan.views(false).fast(),
        // This number of orders selects the view with computed fields.
        Bug::ProductThroughDouble | Bug::ZoneFromBuild => {
            let plan = plan.views(false);
            Plan { views: plan.views.map(|views| ViewPlan { orders: 10, ..views }), ..plan }
        }
        // A running replica of a view must miss more entries than the leader keeps, and apply more after the snapshot.
        Bug::StaleGroup => {
            let plan = Plan { storm: ms(8_000), ..plan }.views(false).fast().short_logs();
            plan.faults(&[Partition, Snapshot, Pause]).every_ms(800, 1_500).lasting_ms(500, 1_500)
        }
        // The ordinary calls suffice: writes and reads during a round, changed foreign keys, scans of the whole view.
        Bug::RoundPassesGoal | Bug::ReadIgnoresCut | Bug::StepRowIsRead | Bug::OldChildNewParent => {
            plan.cuts(CutPlan::of(ShopView::BestSellers))
        }
        // A page must end among the lines of a changed product.
        Bug::CutDuringFanOut => plan.cuts(CutPlan::of(ShopView::CityOrders)).fast(),
        // Both join values must lead to the same row of the next step.
        Bug::DeletionBeatsPut => plan.cuts(CutPlan::of(ShopView::CityOrders)),
        // A fetched row must change alone, just before a read.
        Bug::FetchReadsNewest | Bug::FetchedTableNotInProof => {
            plan.cuts(CutPlan::of(ShopView::UserOrders)).fast().sync_ms(5)
        }
        // One shard must be ahead, and another one must write after the round.
        Bug::IdleShardNotRaised => {
            let plan = Plan { nodes: 5, skew_ms: 0, ..plan }.cuts(CutPlan::of(ShopView::Parts));
            plan.fast().faults(&[Hurry])
        }
        // Another driver must finish a round that has changed a sum.
        Bug::SecondGoal | Bug::PageAppliedTwice => plan.cuts(CutPlan::of(ShopView::Demand)).faults(&[Driver]),
        Bug::SplitLosesCut => plan.cuts(CutPlan::of(ShopView::Parts)).faults(&[Split]),
        // No write may cause the round instead.
        Bug::NoRoundAfterRepair => Plan {
            storm: ms(1),
            ..plan.cuts(CutPlan { is_damaged_at_rest: true, ..CutPlan::of(ShopView::BestSellers) })
        },
        // While one clock is hours off, the others must agree.
        Bug::ClockFollowedAnywhere => Plan { jump_ms: 2_000, ..plan }.faults(&[Hours]),
        // Calls must wait so long that the client refuses some, while others are unanswered.
        Bug::RefusedAfterSending => {
            Plan { flood: Some(FloodPlan { after: Duration::ZERO, waves: 6, calls: 1_000 }), ..plan }.sync_ms(100)
        }
        // A client must connect again to a node that lags, which then sends its rules.
        Bug::OlderRules => {
            let plan = Plan { rules: Some(RulePlan { pause: ms(20) }), ..plan }.resets_per_100k(200);
            plan.faults(&[SlowDisk, Reset, Reset, Reset]).every_ms(50, 200)
        }
        // Another client must overwrite a key that is in the near cache.
        Bug::CopyNeverAges => Plan { near: true, tags: 1, clients: 6, ..plan }.sync_ms(0).latency_ms(0, 3),
        // A write must be acknowledged while a lost packet delays the answer to a shared read.
        Bug::JoinsSentRead => Plan { crowd: true, storm: ms(5_000), ..plan }.fast().lost_per_mille(5),
        Bug::OldTokenAccepted | Bug::JobBeforeHead => Plan { queue: true, ..plan },
        // A call must be under way while its guest leaves.
        Bug::GuestReadAfterLeaving | Bug::GuestWrittenAfterLeaving => plan.carriers().faults(&[Regroup]),
        // The ordinary calls suffice, if locks last for some milliseconds.
        Bug::TransactionTwice | Bug::WriteIgnoresLock | Bug::ReadPassesLock | Bug::ChangesPassLock => {
            plan.transactions().sync_ms(20)
        }
        // One shard of a transaction must be ahead of another.
        Bug::CommitBeforePrepare => plan.transactions().faults(&[Hurry]),
        // Also, a snapshot must be chosen between the commit and the end of the locks.
        Bug::NewestSkipsLocks => {
            Plan { storm: ms(8_000), ..plan }.transactions().sync_ms(50).latency_ms(0, 1).faults(&[Hurry])
        }
        // A shard must fail between the steps of a transaction.
        Bug::CommitWithoutVote | Bug::DecisionForgotten => plan.transactions().faults(&[Crash]).lasting_ms(50, 200),
        // An attempt must become void while its coordinator waits for votes.
        Bug::VoidCommits => plan.transactions().sync_ms(20).faults(&[Void]).every_ms(50, 200),
        Bug::LocksLostInSplit => plan.transactions().sync_ms(20).faults(&[Split]).lasting_ms(50, 200),
        Bug::LocksLostInSnapshot => plan.transactions().short_logs().faults(&[Partition, Snapshot, Pause]),
        Bug::TornJoint => plan.transactions().carriers(),
        // A node must miss the change, and still get reads.
        Bug::UnfencedName => {
            let plan = Plan { nodes: 5, ..plan }.names(NameCalls::Reads).fast();
            Plan { storm: ms(25_000), ..plan }
                .faults(&[TruncateBehindPartition])
                .every_ms(10_000, 11_000)
                .lasting_ms(8_000, 9_000)
        }
        Bug::FormerRequestsForgotten => plan.names(NameCalls::All),
        // A purchase must commit between the first round of a switch and the handover.
        Bug::SwitchWithoutLastRound => plan.short_day(&[Chore::Switch]).latency_ms(2, 8),
        Bug::BackupWithoutDeletions => plan.short_day(&[Chore::Backup]),
        // The position must stay the same until the feed arrives.
        Bug::OldFeedToken => plan.fast().link(LinkPlan { think: ms(500), ..link }),
        // A sweep must read a row whose change is applied, but not yet visible.
        Bug::SweepBeforeVisible => {
            plan.fast().link(LinkPlan { think: ms(150), invisible: ms(400), lag: ms(0), ..link })
        }
        // A cut must fall between two messages of a transaction, or between a commit and its arrival.
        Bug::CutInsideTransaction | Bug::MarkBeforeCut => {
            let link = LinkPlan { think: ms(100), invisible: ms(0), lag: ms(150), latency: ms(30), ..link };
            Plan { storm: ms(8_000), ..plan }.fast().link(link.with_whole_transactions())
        }
        // The log must lag by more than the interval of the marks.
        Bug::MarkBeforeEnd => {
            let link = LinkPlan { think: ms(100), invisible: ms(0), lag: ms(0), ..link };
            Plan { storm: ms(8_000), ..plan }.fast().link(LinkPlan { faults: vec![LinkFault::Stall], ..link })
        }
        // A read must overtake the update of the view, and find no notice of another write.
        Bug::ForeignWriteWithoutNotice | Bug::PermitOutlivesNotice => plan.slow_views(OwnerPlan::simple()),
        Bug::NoticeOnlyForNewOwner => plan.slow_views(OwnerPlan { foreign_per_mille: 0, ..OwnerPlan::simple() }),
        // A lock must last from the end of a permit until its notice is gone.
        Bug::LockedNoticeSkipped => {
            let writes = vec![WriteKind::Transaction];
            let plan =
                plan.slow_views(OwnerPlan { writes, foreign_per_mille: 1_000, think: ms(20), ..OwnerPlan::simple() });
            Plan { clients: 1, storm: ms(15_000), ..plan }.faults(&[SlowDisk])
        }
        // The worker of a foreign row must lag for seconds.
        Bug::NoticeRemovedEarly => plan.slow_views(OwnerPlan { has_stalls: true, ..OwnerPlan::simple() }),
        Bug::LocalBeforeFullProof => {
            plan.slow_views(OwnerPlan { has_stalls: true, is_owned_late: true, ..OwnerPlan::simple() })
        }
        // A follower of the view must lack a foreign write whose notice is gone, and no write of the home shard.
        Bug::ViewBeforeNotices => {
            let plan = plan.slow_views(OwnerPlan { foreign_per_mille: 1_000, think: ms(2_000), ..OwnerPlan::simple() });
            Plan { storm: ms(15_000), ..plan }.faults(&[OneWay]).every_ms(3_000, 4_000).lasting_ms(3_000, 4_000)
        }
        // A range of the view must miss an update just before a mark.
        Bug::MarkBeforeDelivery => {
            let plan = Plan { storm: ms(15_000), ..plan.slow_views(OwnerPlan::simple()) };
            plan.faults(&[OneWay, Crash]).every_ms(1_000, 3_000).lasting_ms(1_000, 4_000)
        }
        // A read must overtake the worker of a view beside its source.
        Bug::BesideWithoutMark => Plan { gather_after: Some(ms(20)), ..plan.slow_views(OwnerPlan::simple()) },
        // A range must be reset after a mark.
        Bug::MarkSurvivesReset => {
            plan.slow_views(OwnerPlan { chores: vec![OwnerChore::TrimHistory], ..OwnerPlan::simple() })
        }
    }
}

fn ms(millis: u64) -> Duration {
    Duration::from_millis(millis)
}

impl Plan {
    /// A short run of three nodes and one busy shard, without optional workloads. Its only fault is a broken
    /// connection now and then. Such a run is cheap, and no unrelated fault stalls the clients.
    fn minimal(self) -> Plan {
        let plan = Plan {
            nodes: 3,
            shards: 1,
            read_replicas: 0,
            timers: Timers { heartbeat: ms(100), election_min: ms(300), election_max: ms(600) },
            storm: ms(4_000),
            think: ms(20),
            views: None,
            flood: None,
            rules: None,
            near: false,
            crowd: false,
            queue: false,
            hasty: false,
            gather_after: None,
            transactions: None,
            ..self
        };
        plan.faults(&[Fault::Reset]).every_ms(200, 600).lasting_ms(200, 800)
    }

    fn faults(self, faults: &[Fault]) -> Plan {
        Plan { faults: faults.to_vec(), ..self }
    }

    fn every_ms(self, min: u64, max: u64) -> Plan {
        Plan { between: (ms(min), ms(max)), ..self }
    }

    fn lasting_ms(self, min: u64, max: u64) -> Plan {
        Plan { lasting: (ms(min), ms(max)), ..self }
    }

    fn sync_ms(self, sync: u64) -> Plan {
        Plan { pace: DiskPace { write: ms(sync / 4), sync: ms(sync), ..self.pace }, ..self }
    }

    fn latency_ms(mut self, min: u64, max: u64) -> Plan {
        self.weather.latency = (ms(min), ms(max));
        self
    }

    fn resets_per_100k(mut self, resets: u64) -> Plan {
        self.weather.reset_per_100k = resets;
        self
    }

    fn lost_per_mille(mut self, lost: u64) -> Plan {
        self.weather.lost_per_mille = lost;
        self
    }

    /// Disks without delay, and short links that lose nothing.
    fn fast(self) -> Plan {
        Plan { pace: DiskPace::default(), ..self }.latency_ms(0, 1).lost_per_mille(0).resets_per_100k(0)
    }

    fn short_logs(self) -> Plan {
        Plan { log: LogBounds { bytes_max: 2 << 10, keep_bytes: 0, held_bytes_max: 512, held_keep_bytes: 0 }, ..self }
    }

    fn carriers(self) -> Plan {
        Plan { shards: 3, gather_after: Some(ms(20)), ..self }
    }

    /// Busy transactions over three shards. The clients of the main table make few calls.
    fn transactions(self) -> Plan {
        let transactions = TransactionPlan {
            shards: 1,
            tags: 4,
            clients: 3,
            think: ms(20),
            share_per_mille: 1_000,
            view: false,
            dropped_after: None,
            far_jumps: false,
        };
        Plan { transactions: Some(transactions), think: ms(1_000), skew_ms: 0, ..self }
    }

    /// Transfers under the faults of another plan. The clients of the main table make few calls.
    fn money(self, drawn: Plan) -> Plan {
        let plan = Plan { money: true, clients: 3, think: ms(1_000), storm: ms(8_000), jump_ms: 2_000, ..self };
        let mut plan = plan.fast().faults_of(drawn).every_ms(500, 2_000).lasting_ms(50, 1_000);
        plan.faults.retain(|fault| ![Fault::Void, Fault::Regroup].contains(fault));
        plan
    }

    /// Changes of names. The clients of the main table make few calls.
    fn names(self, calls: NameCalls) -> Plan {
        Plan { names: Some(calls), clients: 3, think: ms(1_000), storm: ms(12_000), jump_ms: 2_000, ..self }
    }

    /// A link. The clients of the main table make few calls. Clocks differ little, because leases and the snapshots of
    /// sweeps wait for the slowest one.
    fn link(self, link: LinkPlan) -> Plan {
        Plan { link: Some(link), clients: 3, think: ms(2_000), skew_ms: self.skew_ms.min(300), jump_ms: 300, ..self }
    }

    /// A shop. Clocks differ little, because a switch needs that.
    fn shop(self, shop: ShopPlan) -> Plan {
        Plan { shop: Some(shop), clients: 5, storm: ms(25_000), skew_ms: self.skew_ms.min(100), jump_ms: 100, ..self }
    }

    /// Views with cuts. Clocks differ by seconds at most, because transactions need that.
    fn cuts(self, cuts: CutPlan) -> Plan {
        Plan { cuts: Some(cuts), clients: 2, storm: ms(3_000), jump_ms: 2_000, ..self }
    }

    /// A table with an owner, for the lives of several notices. Clocks differ little, so orders expire in time.
    fn owners(self, owners: OwnerPlan) -> Plan {
        Plan {
            owners: Some(owners),
            clients: 2,
            storm: ms(7_000),
            skew_ms: self.skew_ms.min(300),
            jump_ms: 2_000,
            ..self
        }
    }

    /// A table with an owner, on fast links and slow disks. A read is then faster than the update of a view.
    fn slow_views(self, owners: OwnerPlan) -> Plan {
        Plan { log: LogBounds::default(), ..self.owners(owners).fast().sync_ms(20) }
    }

    /// A busy shop whose operator does each chore about once, on fast disks and links.
    fn short_day(self, chores: &[Chore]) -> Plan {
        let shop = ShopPlan {
            chores: chores.to_vec(),
            think: ms(200),
            rename_pause: ms(8_000),
            runner_pause: ms(20_000),
            has_owners: false,
        };
        Plan { storm: ms(4_000), ..self.shop(shop).fast() }
    }

    /// Pauses, partitions, and the carriers and faults of another plan, except for clocks that are hours off.
    fn faults_of(self, Plan { lasting, gather_after, mut faults, .. }: Plan) -> Plan {
        faults.retain(|&fault| fault != Fault::Hours);
        faults.extend([Fault::Pause, Fault::Partition].repeat(2));
        Plan { lasting, gather_after, faults, ..self }
    }

    /// One node for each entry, with evacuations and preferences.
    fn zones(mut self, zones: Vec<&'static str>) -> Plan {
        self.faults.push(Fault::Steer);
        Plan { nodes: zones.len() as u64, zones, ..self }
    }

    /// Views that exist before the first write. With `stops`, they stop at bad documents.
    fn views(self, stops: bool) -> Plan {
        let views =
            ViewPlan { users: 3, orders: 8, shards: (1, 1), clerks: 2, created_after: None, stops, has_owner: false };
        Plan { views: Some(views), ..self }
    }

    /// Views with several shards, so that most changes leave some of them as they are.
    fn views_with_quiet_shards(self) -> Plan {
        let plan = self.views(false);
        Plan { views: plan.views.map(|views| ViewPlan { shards: (1, 3), ..views }), ..plan }
    }
}
