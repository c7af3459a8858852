//! Schedules and runs sweeps. A sweep reads all rows of its source tables, and then looks up Trivet's keys in them.
//!
//! | sweep, in order of precedence | tables | writes | survives a restart |
//! |---|---|---|---|
//! | copy | the stale ones | yes; no marks flow | yes |
//! | requested repair | all | yes | yes |
//! | verification | all | no | no |
//! | regular repair | all | yes, slowly | yes |

use std::convert::Infallible;
use std::time::Duration;

use futures::future::try_join;
use trivet_base::runtime::sleep;
use trivet_base::types::{Timestamp, Verification};

use super::feeder::Feeder;
use super::position::{Plan, Step, Sweep, TableSet};
use super::rounds::Round;
use crate::context::Failure;

/// How often an idle link checks whether a sweep is due.
const IDLE_EVERY: Duration = Duration::from_millis(100);
/// A regular repair pauses this many times as long as it works, up to the maximum.
const SLOW_PAUSE_FACTOR: u32 = 9;
const SLOW_PAUSE_MAX: Duration = Duration::from_secs(2);
/// How often a sweep reads a key again that other tables keep inserting and deleting.
const REREADS_MAX: usize = 16;

/// The sweeps that write.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Kind {
    Copy,
    /// A repair that serves this number of requests.
    Requested(u64),
    Regular,
}

impl Kind {
    fn slot(self, plan: &mut Plan) -> &mut Option<Sweep> {
        if self == Kind::Copy { &mut plan.copy } else { &mut plan.repair }
    }

    fn retries(self) -> u64 {
        if let Kind::Requested(retries) = self { retries } else { 0 }
    }
}

/// Runs each sweep that becomes due.
pub async fn keep_sweeping(feeder: &Feeder<'_>) -> Result<Infallible, Failure> {
    loop {
        let (is_complete, is_due, retries, verifies) = {
            let writer = feeder.writer.lock().await;
            let (plan, progress) = (&writer.position.plan, feeder.saver.progress.lock());
            let idle = Duration::from_millis(writer.ranges.newest.millis().saturating_sub(plan.swept.millis()));
            let is_due = plan.repair.is_some() || idle >= feeder.context.link.sweep_every();
            (plan.is_complete(), is_due, progress.needs_retry(), progress.needs_verification())
        };
        match retries {
            _ if !is_complete => sweep(feeder, Kind::Copy).await?,
            Some(retries) => sweep(feeder, Kind::Requested(retries)).await?,
            None if verifies => verify(feeder).await?,
            None if is_due => sweep(feeder, Kind::Regular).await?,
            None => sleep(IDLE_EVERY).await,
        }
    }
}

/// Applies the logs up to the present schemas, and returns their checksums. Otherwise, an event with the former columns
/// could give a key a new version, and so hide it from the sweep.
async fn catch_up(feeder: &Feeder<'_>) -> Result<Vec<u32>, Failure> {
    feeder.refresh_schemas().await?;
    let schemas = feeder.writer.lock().await.position.plan.schemas.clone();
    feeder.until_applied(&feeder.servers.ends(|_| true).await?).await;
    Ok(schemas)
}

fn all_tables(feeder: &Feeder<'_>) -> TableSet {
    (0..feeder.servers.names * feeder.servers.sources.len()).collect()
}

/// Adds a sweep to the plan, unless tables change meanwhile.
async fn begin(feeder: &Feeder<'_>, kind: Kind) -> Result<(), Failure> {
    let schemas = catch_up(feeder).await?;
    let mut writer = feeder.writer.lock().await;
    writer.flush_all().await?;
    let (began, plan) = (writer.ranges.newest, &mut writer.position.plan);
    if plan.schemas == schemas && (kind == Kind::Copy || plan.is_complete()) {
        let tables = if kind == Kind::Copy { std::mem::take(&mut plan.stale) } else { all_tables(feeder) };
        *kind.slot(plan) = Some(Sweep { tables, began, retries: kind.retries(), step: Step::Rows(0, None) });
    }
    Ok(())
}

/// Begins or continues a sweep. Returns early if another table becomes stale. It reads one round while it writes another.
async fn sweep(feeder: &Feeder<'_>, kind: Kind) -> Result<(), Failure> {
    let mut plan = feeder.writer.lock().await.position.plan.clone();
    let Some(Sweep { tables, step, .. }) = kind.slot(&mut plan).take().filter(|it| it.retries >= kind.retries()) else {
        return begin(feeder, kind).await;
    };
    let mut round = Round::begin(feeder).await?;
    let mut next = round.read(&tables, step).await?;
    loop {
        let before = feeder.context.clock.now();
        let mut following = Round::begin(feeder).await?;
        let (is_done, later) =
            try_join(repair(feeder, kind, round, &plan.stale, &next), following.read(&tables, next.clone())).await?;
        if !is_done {
            return Ok(());
        }
        if next == Step::End {
            return end(feeder, kind).await;
        }
        (round, next) = (following, later);
        if kind == Kind::Regular {
            sleep(SLOW_PAUSE_MAX.min((feeder.context.clock.now() - before) * SLOW_PAUSE_FACTOR)).await;
        }
    }
}

/// Writes the differences of a round, and moves the sweep to `next`. Returns false if the stale tables have changed,
/// because the round may then have rows that a truncation has removed.
async fn repair<'a, 'link>(
    feeder: &'a Feeder<'link>,
    kind: Kind,
    mut round: Round<'a, 'link>,
    stale: &TableSet,
    next: &Step,
) -> Result<bool, Failure> {
    let mut rereads = 0;
    loop {
        round.settle().await?;
        let mut writer = feeder.writer.lock().await;
        if writer.position.plan.stale != *stale {
            return Ok(false);
        }
        let changed = round.forget_changed_bad_rows(&writer.recent);
        let (corrected, mut probes) = writer.repair(round.findings, round.seen).await?;
        // The log of a row's own table has brought its present state.
        probes.retain(|probe| probe.table.is_none_or(|table| !changed.contains(table, &probe.key)));
        let plan = &mut writer.position.plan;
        plan.counts.rows += corrected;
        plan.counts.mismatches += if kind == Kind::Copy { 0 } else { corrected };
        if probes.is_empty() || rereads == REREADS_MAX {
            kind.slot(plan).as_mut().expect("only this task ends a sweep").step = next.clone();
            return Ok(true);
        }
        drop(writer);
        (round, rereads) = (Round::begin(feeder).await?, rereads + 1);
        round.look_up(probes).await?;
    }
}

/// Removes a finished sweep from the plan, with the dead letters whose rows it has not found to be bad.
async fn end(feeder: &Feeder<'_>, kind: Kind) -> Result<(), Failure> {
    let writer = &mut *feeder.writer.lock().await;
    let plan = &mut writer.position.plan;
    let sweep = kind.slot(plan).take().expect("only this task ends a sweep");
    (plan.was_empty, writer.written) = (false, None);
    if kind != Kind::Copy || plan.swept == Timestamp::ZERO {
        plan.swept = writer.ranges.newest;
    }
    feeder.saver.progress.lock().letters.retain(|letter| {
        let table = letter.from.as_deref().and_then(|name| writer.origins.number(name));
        letter.version >= sweep.began || table.is_some_and(|table| !sweep.tables.contains(table))
    });
    writer.flush_all().await?;
    if let Kind::Requested(retries) = kind {
        feeder.saver.progress.lock().handled.retries = retries;
    }
    Ok(())
}

/// Compares all tables, and reports the result. Returns without one if a table becomes stale.
async fn verify(feeder: &Feeder<'_>) -> Result<(), Failure> {
    catch_up(feeder).await?;
    let (tables, mut step, mut result) = (all_tables(feeder), Step::Rows(0, None), Verification::default());
    while step != Step::End {
        let mut round = Round::begin(feeder).await?;
        step = round.read(&tables, step).await?;
        // A row that has moved here collides until the log of its former server brings the deletion.
        feeder.until_applied(&feeder.servers.ends(|_| true).await?).await;
        let writer = feeder.writer.lock().await;
        if !writer.position.plan.is_complete() {
            return Ok(());
        }
        if !round.forget_changed_bad_rows(&writer.recent).is_complete {
            // Rows without a key have no versions that would show which of them have changed.
            round.findings.retain(|finding| finding.key.valid().is_some());
        }
        writer.verify(&round.findings, round.seen, &mut result).await?;
    }
    if result.differences() > 0 {
        feeder.refresh_schemas().await?;
    }
    if feeder.writer.lock().await.position.plan.is_complete() {
        feeder.saver.progress.lock().verified(result);
    }
    Ok(())
}
