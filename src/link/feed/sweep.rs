//! Schedules and runs the sweeps of one table. A sweep reads all rows of its source tables, and then looks up Trivet's
//! keys in them.
//!
//! | work, in order of precedence | tables | writes | survives a restart |
//! |---|---|---|---|
//! | copy | the stale ones | yes; no marks flow | yes |
//! | inquiry | the doubted rows | yes; later marks wait | it begins again |
//! | requested repair | all | yes | yes |
//! | update, after a migration | all | yes, at half speed | yes |
//! | verification | all | no | no |
//! | regular repair | all | yes, slowly | yes |

use std::convert::Infallible;
use std::time::Duration;

use futures::future::join;
use tokio::sync::SemaphorePermit;
use trivet_base::runtime::{Instant, sleep};
use trivet_base::types::{Timestamp, Verification};

use super::duplicates::check_keys;
use super::feeder::{Feeder, StartedLink};
use super::inquiry::inquire;
use super::position::{FeedPlan, Sweep, SweepStep, SweepTally, TableSet};
use super::rounds::SweepRound;
use super::suitability;
use crate::context::Failure;

/// How often an idle table checks whether a sweep is due.
const IDLE_EVERY: Duration = Duration::from_millis(100);
/// How long a sweep keeps its turn in a link with several tables.
const TURN_MAX: Duration = Duration::from_secs(5);
/// A regular repair pauses this many times as long as it works, up to the maximum.
const SLOW_PAUSE_FACTOR: u32 = 9;
const SLOW_PAUSE_MAX: Duration = Duration::from_secs(2);
/// The sweep that adds new fields to documents works only half of the time, so that new changes still arrive quickly.
const UPDATE_PAUSE_FACTOR: u32 = 1;
/// The pause before a table repeats a read that has failed, for example because of a lock.
const RETRY_PAUSE: Duration = Duration::from_secs(1);
/// A copy asks for the sizes of at most this many tables. Otherwise it states no estimate.
const ESTIMATES_MAX: usize = 256;

/// The sweeps that write.
#[derive(Clone, Copy, PartialEq, Eq)]
enum SweepKind {
    Copy,
    /// A repair that serves this number of requests.
    Requested(u64),
    /// A repair that gives the documents their present fields.
    Update,
    Regular,
}

impl SweepKind {
    fn slot(self, plan: &mut FeedPlan) -> &mut Option<Sweep> {
        if self == SweepKind::Copy { &mut plan.copy } else { &mut plan.repair }
    }

    fn retries(self) -> u64 {
        if let SweepKind::Requested(retries) = self { retries } else { 0 }
    }
}

/// What a table needs next, besides an inquiry.
enum DueWork {
    Obstacle,
    Sweep(SweepKind),
    Verification,
    Nothing,
}

/// Runs each sweep of a table that becomes due. If its source table cannot be read, only this table waits.
pub async fn keep_sweeping(link: &StartedLink<'_>, feeder: &Feeder<'_>) -> Result<Infallible, Failure> {
    let mut slow_until = link.context.clock.now();
    loop {
        if feeder.writer.lock().await.position.plan.has_suspects()
            && !has_succeeded(link, feeder, check_keys(feeder).await.map(drop), true).await?
        {
            continue;
        }
        if needs_inquiry(feeder).await
            && !has_succeeded(link, feeder, inquire(link, feeder).await.map(drop), true).await?
        {
            continue;
        }

        let work = due(feeder).await;
        let is_awaited = !matches!(work, DueWork::Sweep(SweepKind::Regular));
        has_succeeded(link, feeder, perform(link, feeder, work, &mut slow_until).await, is_awaited).await?;
    }
}

async fn needs_inquiry(feeder: &Feeder<'_>) -> bool {
    let writer = feeder.writer.lock().await;
    writer.doubts.are_open() && writer.position.plan.is_complete()
}

/// Pauses after a failure of the table. That failure is only a warning unless somebody waits for the work.
async fn has_succeeded(
    link: &StartedLink<'_>,
    feeder: &Feeder<'_>,
    outcome: Result<(), Failure>,
    is_awaited: bool,
) -> Result<bool, Failure> {
    let delay = match outcome {
        Err(failure) if failure.is_of_table => Some(failure.text),
        outcome => outcome.map(|()| None)?,
    };
    let has_failed = delay.is_some();
    let table = feeder.context.link.table();
    let warning =
        delay.iter().filter(|_| !is_awaited).map(|text| format!("the regular repair of {table} waits: {text}"));
    link.context.notes.set(&format!("repair {table}"), warning.collect());
    feeder.writer.lock().await.delay = delay.filter(|_| is_awaited);

    if has_failed {
        link.refresh_schemas().await?;
        sleep(RETRY_PAUSE).await;
    }
    Ok(!has_failed)
}

/// Does a part of the work. Slow sweeps pause until `slow_until`.
async fn perform(
    link: &StartedLink<'_>,
    feeder: &Feeder<'_>,
    work: DueWork,
    slow_until: &mut Instant,
) -> Result<(), Failure> {
    let clock = &link.context.clock;
    let began = clock.now();
    match work {
        DueWork::Obstacle => {
            feeder.accept_dropped_tables().await?;
            sleep(IDLE_EVERY).await;
        }
        DueWork::Sweep(SweepKind::Regular | SweepKind::Update) if began < *slow_until => {
            sleep(IDLE_EVERY.min(*slow_until - began)).await;
        }
        DueWork::Sweep(kind @ (SweepKind::Regular | SweepKind::Update)) => {
            sweep(link, feeder, kind).await?;
            let factor = if kind == SweepKind::Update { UPDATE_PAUSE_FACTOR } else { SLOW_PAUSE_FACTOR };
            *slow_until = clock.now() + SLOW_PAUSE_MAX.min((clock.now() - began) * factor);
        }
        DueWork::Sweep(kind) => sweep(link, feeder, kind).await?,
        DueWork::Verification => verify(link, feeder).await?,
        DueWork::Nothing if needs_inquiry(feeder).await && link.cutter.awaits_inquiry().await => {}
        DueWork::Nothing => sleep(IDLE_EVERY).await,
    }
    Ok(())
}

async fn due(feeder: &Feeder<'_>) -> DueWork {
    let writer = feeder.writer.lock().await;
    let plan = &writer.position.plan;
    let mut progress = feeder.saver.progress.lock();
    if writer.obstacle().is_some() {
        progress.skip_table(feeder.sources.index);
        return DueWork::Obstacle;
    }
    progress.stop_skipping_table(feeder.sources.index);

    let idle = Duration::from_millis(writer.ranges.newest.millis().saturating_sub(plan.swept.millis()));
    match progress.table_needs_retry(feeder.sources.index) {
        _ if !plan.is_complete() => DueWork::Sweep(SweepKind::Copy),
        Some(retries) => DueWork::Sweep(SweepKind::Requested(retries)),
        None if plan.is_updating() => DueWork::Sweep(SweepKind::Update),
        None if progress.table_needs_verification(feeder.sources.index) => DueWork::Verification,
        None if plan.repair.is_some() || idle >= feeder.context.link.sweep_every() => {
            DueWork::Sweep(SweepKind::Regular)
        }
        None => DueWork::Nothing,
    }
}

/// Waits until few enough tables of the link hold rows in memory.
pub async fn take_turn<'a>(link: &'a StartedLink<'_>) -> SemaphorePermit<'a> {
    link.sweep_turns.acquire().await.expect("the link never closes its semaphore")
}

/// Applies the logs up to the present schemas, and returns their checksums. Otherwise, an event with the former columns
/// could give a key a new version, and so hide it from the sweep.
async fn catch_up(link: &StartedLink<'_>, feeder: &Feeder<'_>) -> Result<Vec<u32>, Failure> {
    link.refresh_schemas().await?;
    let schemas = feeder.writer.lock().await.schemas.clone();
    let exclusions = &feeder.sources.part().exclusions;
    let known = exclusions.lock().clone();
    feeder.catch_up(|_| true).await?;

    // No later event has the columns that were gone before.
    let writer = feeder.writer.lock().await;
    if writer.schemas == schemas && writer.obstacle().is_none() && *exclusions.lock() == known {
        exclusions.lock().keep_only(&schemas.iter().flatten().flat_map(|schema| &schema.columns).collect());
        suitability::warn(&feeder.sources, &schemas);
    }
    Ok(super::schemas::checksums(&schemas, feeder.sources.names))
}

fn all_tables(feeder: &Feeder<'_>) -> TableSet {
    (0..feeder.sources.count()).collect()
}

/// Adds a sweep to the plan, unless tables change meanwhile.
async fn begin(link: &StartedLink<'_>, feeder: &Feeder<'_>, kind: SweepKind) -> Result<(), Failure> {
    let schemas = catch_up(link, feeder).await?;
    let estimate = if kind == SweepKind::Copy { estimate_rows(feeder).await? } else { 0 };

    let writer = &mut *feeder.writer.lock().await;
    writer.flush_all().await?;
    let is_ready = writer.position.plan.schemas == schemas && writer.obstacle().is_none();
    let plan = &mut writer.position.plan;
    if !is_ready || (kind != SweepKind::Copy && !plan.is_complete()) {
        return Ok(());
    }

    if kind == SweepKind::Copy {
        let reason = plan.cause.unwrap_or_default().in_words();
        tracing::info!(link = feeder.context.name, table = writer.table.name(), reason, "the link copies a table");
        writer.doubts.forget_rows(&plan.stale);
    }

    // A sweep of all tables gives each document its present fields.
    let covers_all = kind != SweepKind::Copy || plan.present.iter().all(|table| plan.stale.contains(table));
    let is_update = covers_all && plan.is_updating();
    if is_update {
        plan.needs_update = false;
        plan.repair = None;
    }
    if kind == SweepKind::Update {
        tracing::info!(
            link = feeder.context.name,
            table = writer.table.name(),
            "the link updates the documents of a table"
        );
    }

    let tables = if kind == SweepKind::Copy { std::mem::take(&mut plan.stale) } else { all_tables(feeder) };
    let tally = SweepTally { estimate, ..SweepTally::default() };
    let sweep = Sweep {
        tables,
        began: writer.ranges.newest,
        retries: kind.retries(),
        step: SweepStep::Rows(0, None),
        tally,
        is_update,
    };
    *kind.slot(plan) = Some(sweep);
    Ok(())
}

/// About how many rows the stale tables have. Zero if that is unknown.
async fn estimate_rows(feeder: &Feeder<'_>) -> Result<u64, Failure> {
    let tables: Vec<usize> = {
        let writer = feeder.writer.lock().await;
        writer.position.plan.stale.iter().filter(|&table| writer.schemas[table].is_some()).collect()
    };

    let mut rows = 0_u64;
    if tables.len() <= ESTIMATES_MAX {
        for table in tables {
            rows = rows.saturating_add(feeder.sources.estimate_rows(table).await?);
        }
    }
    Ok(rows)
}

/// Begins or continues a sweep. It reads one round while it writes another, and returns early if other work is waiting.
async fn sweep(link: &StartedLink<'_>, feeder: &Feeder<'_>, kind: SweepKind) -> Result<(), Failure> {
    let _turn = take_turn(link).await;
    let turn_ends = link.context.clock.now() + TURN_MAX;
    let mut plan = feeder.writer.lock().await.position.plan.clone();
    let has_missed_fields = kind != SweepKind::Copy && plan.needs_update;
    let running = kind.slot(&mut plan).take().filter(|sweep| sweep.retries >= kind.retries() && !has_missed_fields);
    let Some(Sweep { tables, step, mut tally, is_update, .. }) = running else {
        return begin(link, feeder, kind).await;
    };

    let mut round = SweepRound::begin(feeder).await?;
    let mut next = round.read(&tables, step).await?;
    loop {
        let must_yield = match kind {
            SweepKind::Regular | SweepKind::Update => true,
            SweepKind::Requested(_) if feeder.writer.lock().await.doubts.are_open() => true,
            _ => link.feeders.len() > 1 && link.context.clock.now() >= turn_ends,
        };
        let read_ahead = async {
            if must_yield || next == SweepStep::End {
                return Ok(None);
            }
            let mut following = SweepRound::begin(feeder).await?;
            let later = following.read(&tables, next.clone()).await?;
            Ok::<_, Failure>(Some((following, later)))
        };
        // The writer survives a failure of the table, so that failure must not interrupt a write.
        let (written, following) = join(round.write(&plan.stale, &mut tally), read_ahead).await;
        let Some(corrected) = written? else { return Ok(()) };

        // Rows that differ only by a new column are no mismatches.
        let may_count = kind != SweepKind::Copy && !is_update && corrected > 0;
        if may_count {
            link.refresh_schemas().await?;
        }

        // Store the next step only after the write, so that a restart skips no rows.
        let mut writer = feeder.writer.lock().await;
        if writer.position.plan.stale != plan.stale {
            return Ok(());
        }
        if may_count && !writer.position.plan.needs_update {
            writer.position.plan.counts.mismatches += corrected;
        }
        let stored = kind.slot(&mut writer.position.plan).as_mut().expect("only this task ends a sweep");
        stored.step = next.clone();
        stored.tally = tally;
        drop(writer);

        match following? {
            Some(following) => (round, next) = following,
            None if next != SweepStep::End => return Ok(()),
            None if kind == SweepKind::Copy && !check_keys(feeder).await? => return Ok(()),
            None => return end(feeder, kind).await,
        }
    }
}

/// Removes a finished sweep from the plan, with the dead letters whose rows it has not found to be bad.
async fn end(feeder: &Feeder<'_>, kind: SweepKind) -> Result<(), Failure> {
    let writer = &mut *feeder.writer.lock().await;
    let plan = &mut writer.position.plan;
    let sweep = kind.slot(plan).take().expect("only this task ends a sweep");
    if kind != SweepKind::Copy || plan.swept == Timestamp::ZERO {
        plan.swept = writer.ranges.newest;
    }
    if plan.is_complete() && !plan.is_updating() {
        plan.new_fields.clear();
    }
    plan.was_empty = false;
    plan.has_asked = false;
    plan.may_delete_bad_rows = false;
    plan.cause = plan.cause.filter(|_| !plan.stale.is_empty());
    writer.written = None;

    feeder.saver.progress.lock().letters.retain(|letter| {
        let table = letter.from.as_deref().and_then(|name| writer.origins.number(name));
        let is_unread = letter.table != writer.letter_table || table.is_some_and(|table| !sweep.tables.contains(table));
        is_unread || letter.version >= sweep.began
    });
    writer.flush_all().await?;
    if let SweepKind::Requested(retries) = kind {
        feeder.saver.progress.lock().table_retried(feeder.sources.index, retries);
    }
    Ok(())
}

/// Compares all tables, and reports the result. Returns without one if a table needs a copy or an update.
async fn verify(link: &StartedLink<'_>, feeder: &Feeder<'_>) -> Result<(), Failure> {
    catch_up(link, feeder).await?;
    let tables = all_tables(feeder);
    let mut step = SweepStep::Rows(0, None);
    let mut result = Verification::default();
    while step != SweepStep::End {
        let turn = take_turn(link).await;
        let mut round = SweepRound::begin(feeder).await?;
        step = round.read(&tables, step).await?;

        // A row that has moved here collides until the log of its former server brings the deletion.
        feeder.catch_up(|_| true).await?;
        drop(turn);
        let doubts = feeder.writer.lock().await.doubts.raised();
        while !feeder.writer.lock().await.doubts.have_resolved(doubts) {
            if !inquire(link, feeder).await? {
                return Ok(());
            }
        }

        let mut writer = feeder.writer.lock().await;
        if !writer.position.plan.is_complete() || writer.position.plan.is_updating() {
            return Ok(());
        }
        writer.delay = None;
        if !round.forget_changed_bad_rows(&writer.recent).is_complete {
            // Rows without a key have no versions that would show which of them have changed.
            round.findings.retain(|finding| finding.key.valid().is_some());
        }
        writer.verify(&round.findings, round.seen, &mut result).await?;
    }

    if result.differences() > 0 {
        link.refresh_schemas().await?;
    }
    let plan = &feeder.writer.lock().await.position.plan;
    if plan.is_complete() && !plan.is_updating() {
        feeder.saver.progress.lock().table_verified(feeder.sources.index, result);
    }
    Ok(())
}
