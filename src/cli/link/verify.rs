//! `trivet link verify`. The runner compares, because only it has the connections; the command waits for its result.

use serde_json::json;
use trivet_base::types::{LinkAction, LinkReport, Verification};

use super::show;
use super::watch::{LinkWatch, is_halted, refuse_dead_letters, refuse_stop, unavailable};
use crate::common::exit::{Ended, Exit, Stop};
use crate::common::global::Global;
use crate::common::text;
use crate::common::wait::{WaitArgs, describe_wait};

/// The command gives up before its long timeout if no runner has reported for this many milliseconds.
const ABANDONED_MS: u64 = 60_000;

/// Compares all rows of a link's table with its MySQL or PostgreSQL database, while writes continue.
///
/// A row is missing if only the link's source has it, and extra if only its target has it. The exit code is 6 if rows
/// differ or the link has dead letters, and 1 if it is paused, has stopped or has no database. It is 4 after the
/// timeout, after a minute without a runner, or if a table waits for its source.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = "Examples:\n  trivet link verify orders-in\n  trivet link verify orders-in --repair")]
#[command(mut_arg("wait", describe_wait("How long to wait for the result", Some("24h"))))]
pub struct Args {
    /// Name of the link
    name: String,
    /// Correct the link's target, and compare again; the exit code is that of the second comparison
    #[arg(long)]
    repair: bool,
    #[command(flatten)]
    wait: WaitArgs,
}

/// Runs `link verify`.
pub async fn run(Args { name, repair, wait }: Args, global: &Global) -> Ended {
    let watch = LinkWatch::new(name.clone(), wait.limit_or_zero(), global).await?;
    let (mut link, mut found) = compare(&watch).await?;

    let mut before_repair = None;
    if repair && (found.differences() > 0 || link.status.bad_rows > 0) {
        if !global.json() {
            say!("link {name}: {}\nlink {name}: repairing", show::verification(&found));
        }
        // A sweep would make a source link give up its position, and with it the age of its rows.
        watch.perform(if link.row.link.is_source() { LinkAction::Retry } else { LinkAction::Sweep }).await?;
        if refuse_waiting_table(&link).is_ok() {
            watch.until_delivered().await?;
        }
        before_repair = Some(found);
        (link, found) = compare(&watch).await?;
    }

    if global.json() {
        let mut object = show::to_json(&link);
        object["before_repair"] = json!(before_repair);
        say!("{object}");
    } else {
        say!("link {name}: {}", show::verification(&found));
    }

    refuse_dead_letters(&link)?;
    if found.differences() == 0 {
        return refuse_waiting_table(&link).map(|()| Exit::Ok);
    }
    let step = if repair {
        "check what else writes these rows".into()
    } else {
        format!("run `trivet link verify {name} --repair`")
    };
    let message = format!("link {name} has {}: {step}", text::count(found.differences(), "difference"));
    Err(Stop { exit: Exit::Mismatch, message })
}

/// Fails if the comparison has omitted a table.
fn refuse_waiting_table(link: &LinkReport) -> Ended<()> {
    let mut waiting = link.status.copies.iter().filter_map(|copy| Some((&copy.table, copy.error.as_ref()?)));
    let Some((table, error)) = waiting.next() else { return Ok(()) };
    Err(Stop { exit: Exit::Unavailable, message: format!("link {} has not compared {table}: {error}", link.name) })
}

/// Returns the result of a comparison that has begun after this call.
async fn compare(watch: &LinkWatch) -> Ended<(LinkReport, Verification)> {
    let goal = "compared its rows";
    let before = watch.read().await?;
    watch.request(LinkAction::Verify).await?;

    let result = |link: &LinkReport| {
        link.status.verification.clone().filter(|found| found.request > before.row.requests.verifies)
    };
    let is_replaced = |link: &LinkReport| link.row.id != before.row.id;
    let has_ended = |link: &LinkReport| {
        result(link).is_some() || is_halted(link) || is_replaced(link) || link.status_age_ms > ABANDONED_MS
    };
    let link = watch.until(goal, has_ended).await?;

    if is_replaced(&link) {
        return Err(Stop::error(format!("link {} was dropped and created again: repeat the command", link.name)));
    }
    refuse_stop(&link)?;
    let found = result(&link).ok_or_else(|| unavailable(&link, goal))?;
    Ok((link, found))
}
