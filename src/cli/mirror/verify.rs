//! `trivet mirror verify`. The runner compares, because only it has the connection; the command waits for its result.

use trivet_base::runtime::Instant;
use trivet_base::types::{MirrorChange, MirrorReport, MirrorRole, MirrorVerification};

use super::show;
use super::watch::MirrorWatch;
use crate::common::exit::{Ended, Exit, Stop};
use crate::common::global::Global;
use crate::common::text;
use crate::common::wait::{WaitArgs, describe_wait};

/// Compares the rows, expiry times and definitions of both clusters at one cut, while writes continue.
///
/// Run it on the mirror. A row is missing if only the primary has it, and extra if only the mirror has it. The exit code
/// is 6 if the clusters differ, 1 if the mirror has stopped, and 4 if the comparison did not finish.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = "Examples:\n  trivet mirror verify\n  trivet mirror verify --repair")]
#[command(mut_arg("wait", describe_wait("How long to wait for the result", Some("24h"))))]
pub struct Args {
    /// Make the mirror equal to the primary, which deletes its extra rows, and compare again; the exit code is that of
    /// the second comparison
    #[arg(long)]
    repair: bool,
    #[command(flatten)]
    wait: WaitArgs,
}

/// Runs `mirror verify`.
pub async fn run(Args { repair, wait }: Args, global: &Global) -> Ended {
    let watch = MirrorWatch::connect(global).await?;
    watch.require(&[MirrorRole::Mirror], "the mirror")?;
    watch.require_rights(MirrorChange::Verify(0)).await?;

    let deadline = watch.deadline(wait.limit_or_zero());
    let (mut report, mut found) = compare(&watch, &watch.first, deadline).await?;

    // A sweep reports no differences, so only a second comparison shows that the repair has worked.
    let mut before_repair = None;
    if repair && found.differences > 0 {
        if !global.json() {
            say!("{}\nrepairing", with_examples(&found));
        }
        before_repair = Some(show::verification_json(&found));
        let sweep = watch.change(MirrorChange::Sweep(report.row.sweeps + 1)).await?.sweeps;
        let swept = watch.while_running("repaired its rows", deadline, |it| it.status.sweeps >= sweep).await?;
        (report, found) = compare(&watch, &swept, deadline).await?;
    }

    show::print(&report, &with_examples(&found), &[("before_repair", before_repair.into())], global)?;
    if found.differences == 0 {
        return Ok(Exit::Ok);
    }
    let step = if repair {
        "for rows, run `trivet shard checksum` on both clusters; for tables and views, `trivet mirror switch --dry-run` \
         names the cause"
    } else {
        "`trivet mirror verify --repair` deletes the rows that only the mirror has, and overwrites those that differ; \
         export them first if you need them"
    };
    let message = format!("the mirror has {}: {step}", text::count(found.differences, "difference"));
    Err(Stop { exit: Exit::Mismatch, message })
}

/// Returns the result of a comparison that has begun after the report `before`.
async fn compare(
    watch: &MirrorWatch,
    before: &MirrorReport,
    deadline: Instant,
) -> Ended<(MirrorReport, MirrorVerification)> {
    let request = watch.change(MirrorChange::Verify(before.row.verifies + 1)).await?.verifies;
    let is_answered = |it: &MirrorReport| it.status.verification.as_ref().is_some_and(|it| it.request >= request);
    let report = watch.while_running("compared its rows", deadline, is_answered).await?;

    let found = report.status.verification.clone().expect("the wait ends with a result");
    if let Some(error) = &found.error {
        let message = format!("the comparison did not finish: {error}; repeat the command");
        return Err(Stop { exit: Exit::Unavailable, message });
    }
    Ok((report, found))
}

fn with_examples(found: &MirrorVerification) -> String {
    found.examples.iter().fold(show::verification(found), |text, example| text + "\n  " + example)
}
