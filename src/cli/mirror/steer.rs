//! `trivet mirror wait` and `resume`. Both succeed only when the mirror has stored a new cut.

use std::collections::BTreeSet;
use std::time::Duration;

use trivet_base::types::{MirrorCause, MirrorChange, MirrorReport, MirrorRole, Reason, TableId};

use super::show;
use super::watch::{MirrorWatch, has_stopped, later_cut, wrong_cluster};
use crate::common::exit::{Ended, Exit, Stop};
use crate::common::global::Global;
use crate::common::wait::{WaitArgs, describe_wait};

/// How long `resume --drop` waits until the runner has noticed a drop.
const NOTICE_MAX: Duration = Duration::from_secs(15);

/// Waits until the mirror has all writes that the primary had acknowledged before this command.
///
/// Run it on either cluster. The exit code is 1 if the mirror has stopped. It is 4 after the timeout, or after a minute
/// without a runner.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = "Example:\n  trivet mirror wait --timeout 1h")]
#[command(mut_arg("wait", describe_wait("How long to wait for the mirror", Some("5m"))))]
pub struct Wait {
    #[command(flatten)]
    wait: WaitArgs,
}

/// Continues a mirror that has stopped, and waits for its next cut.
///
/// Run it on the mirror. The exit code is 1 if the mirror stops again.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = "Examples:\n  trivet mirror resume\n  trivet mirror resume --drop carts")]
pub struct Resume {
    /// Delete the copy of this table, which the primary has dropped; can be repeated
    #[arg(long, value_name = "TABLE")]
    drop: Vec<String>,
    #[command(flatten)]
    wait: Wait,
}

/// Runs `mirror wait`.
pub async fn wait(Wait { wait }: Wait, global: &Global) -> Ended {
    let watch = MirrorWatch::connect(global).await?;
    let row = &watch.first.row;
    let deadline = watch.deadline(wait.limit_or_zero());

    // Only the primary can name its newest version. On the mirror, a cut that begins later covers that version.
    let report = if row.role == MirrorRole::Mirror {
        watch.while_running("caught up", deadline, later_cut(&watch.first)).await?
    } else if row.role == MirrorRole::Promoting || row.superseded || row.discarding {
        return Err(wrong_cluster(row, "a mirror or its primary"));
    } else {
        let version = watch.client.beyond_cut().snapshot(&[]).await?;
        watch.while_running("caught up", deadline, |report| report.status.source >= version).await?
    };
    show::print(&report, "the mirror has all writes from before this command", &[], global)
}

/// Runs `mirror resume`.
pub async fn resume(Resume { drop, wait: Wait { wait } }: Resume, global: &Global) -> Ended {
    let watch = MirrorWatch::connect(global).await?;
    watch.require(&[MirrorRole::Mirror], "the mirror")?;
    // The rights depend only on whether any table is dropped.
    let drops = drop.iter().map(|_| TableId::SYSTEM).collect();
    watch.require_rights(MirrorChange::Resume { number: 0, drops }).await?;

    let deadline = watch.deadline(wait.limit_or_zero());
    let drops = dropped_tables(&watch, &drop).await?;
    watch.change(MirrorChange::Resume { number: watch.read().await?.row.resumes + 1, drops }).await?;
    let report = watch.while_running("continued", deadline, later_cut(&watch.read().await?)).await?;
    show::print(&report, "the mirror follows its primary", &[], global)
}

/// The ids of these copies. Refuses a table that the primary still has, because its later drop would not stop the mirror.
async fn dropped_tables(watch: &MirrorWatch, names: &[String]) -> Ended<BTreeSet<TableId>> {
    let mut ids = BTreeSet::new();
    for name in names {
        let was_empty = |it: &MirrorReport| it.status.dropped_empty.contains(name);
        let id = match watch.client.admin().table(name).await {
            Err(error) if error.reason == Reason::UnknownTable && was_empty(&watch.read().await?) => continue,
            found => found?.table.id,
        };
        let is_dropped = |it: &MirrorReport| {
            it.status.dropped.contains(name) || was_empty(it) || watch.first.row.drops.contains(&id)
        };

        // While another drop stops the mirror, a request without drops only makes the runner look again.
        let now = watch.read().await?;
        let looks_again = !is_dropped(&now) && now.status.cause() == Some(MirrorCause::TablesDropped);
        if looks_again {
            watch.change(MirrorChange::Resume { number: now.row.resumes + 1, drops: BTreeSet::new() }).await?;
        }

        let has_looked = |it: &MirrorReport| looks_again && it.row.resumes > now.row.resumes && has_stopped(it);
        let mut follows = later_cut(&watch.first);
        let is_decided = |it: &MirrorReport| is_dropped(it) || has_looked(it) || follows(it);
        match watch.until("stopped", watch.deadline(NOTICE_MAX), is_decided).await {
            Ok(report) if was_empty(&report) => continue,
            Ok(report) if is_dropped(&report) => ids.insert(id),
            Err(stop) if stop.exit != Exit::Unavailable => return Err(stop),
            _ => {
                return Err(Stop::error(format!(
                    "the mirror has seen no drop of {name}: check `trivet mirror status`"
                )));
            }
        };
    }
    Ok(ids)
}
