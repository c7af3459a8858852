//! `trivet mirror fence` and `rejoin`, the commands for the old primary around a promotion.

use std::path::{Path, PathBuf};
use std::time::Duration;

use serde_json::json;
use trivet_base::runtime::{sleep, timeout};
use trivet_base::types::{LINKS_TABLE, MirrorChange, MirrorRole, MirrorRow};
use trivet_client::Client;
use trivet_link::Connections;
use trivet_link::mirror::takeover::{self, Rejoined};

use super::show;
use super::takeover::undone;
use super::watch::{MirrorWatch, POLL_EVERY, refusal, without_peer, wrong_cluster};
use crate::common::exit::{Ended, Stop};
use crate::common::global::Global;
use crate::common::losses;
use crate::common::text;

/// How long a rejoin waits for the runner's next check of the peer.
const CHECK_MAX: Duration = Duration::from_secs(2);

/// Makes a primary refuse all writes, and reads of the present.
///
/// Run it on the old primary, before or after a promotion, if clients reach it but the runners cannot connect the
/// clusters. Otherwise a runner does this after the promotion.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = "Examples:\n  trivet mirror fence --yes\n  trivet mirror fence --undo --yes")]
pub struct Fence {
    /// Accept writes again; refused if this cluster knows of a promotion
    #[arg(long)]
    undo: bool,
    /// Confirm that clients are refused or, with --undo, that the mirror was not promoted
    #[arg(long)]
    yes: bool,
}

/// Makes the old primary the mirror of the cluster that was promoted.
///
/// Run it on the old primary. It saves the writes that the promotion has lost, and then rolls them back. After an
/// interruption, repeat it with the same file. `trivet order import --replay` brings the lost orders back.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = "Example:\n  trivet mirror rejoin --save lost.jsonl --connections /etc/trivet/connections.toml")]
pub struct Rejoin {
    /// New file for the lost writes, as lines of JSON
    #[arg(long, value_name = "FILE")]
    save: PathBuf,
    /// File with the connection to the new primary; needed if no runner has fenced this cluster, or if its history since
    /// the cut is gone
    #[arg(long, value_name = "FILE")]
    connections: Option<PathBuf>,
}

/// Runs `mirror fence`.
pub async fn fence(Fence { undo, yes }: Fence, global: &Global) -> Ended {
    let watch = MirrorWatch::connect(global).await?;
    let row = &watch.first.row;
    if undo {
        watch.require(&[MirrorRole::Fenced], "the fenced cluster")?;
    } else if row.role.reads_at_cut() {
        return Err(wrong_cluster(row, "the old primary"));
    }

    let effect = match (undo, row.peer_may_write) {
        (true, _) => "if the mirror was promoted meanwhile, both clusters will accept writes",
        (false, true) => "this cluster is the promoted one, not the old primary, and will refuse its clients",
        (false, false) => "this cluster will refuse all writes, and reads of the present",
    };
    losses::confirm([effect], yes)?;

    let text = if undo {
        watch.change(MirrorChange::Unfence).await?;
        "this cluster is the primary again, and accepts writes"
    } else {
        takeover::fence(&watch.client).await.map_err(refusal)?;
        "this cluster is fenced, and accepts no writes"
    };
    show::print(&watch.read().await?, text, &[], global)
}

/// Runs `mirror rejoin`.
pub async fn rejoin(Rejoin { save, connections }: Rejoin, global: &Global) -> Ended {
    let watch = MirrorWatch::connect(global).await?;
    let row = &watch.first.row;
    // Either condition identifies the promoted cluster, whose writes a rejoin must not roll back.
    if row.peer_may_write || row.role == MirrorRole::Promoting {
        return Err(wrong_cluster(row, "the old primary"));
    }

    let peer = match connections {
        Some(file) => Some(connect_peer(&file, row).await?),
        None => None,
    };
    if peer.is_none() && row.superseded && !row.rejoining {
        check_peer(&watch).await?;
    }

    let Rejoined { term, already, saved, undone: rolled_back, has_cut, warnings } =
        takeover::rejoin(&watch.client, peer.as_ref(), &save).await.map_err(refusal)?;
    if already && saved.is_none() {
        return Err(wrong_cluster(&watch.read().await?.row, "the old primary"));
    }
    for warning in &warnings {
        eprintln!("trivet: {warning}");
    }

    let file = save.display().to_string();
    let mut totals = json!(saved);
    let mut lines = String::new();
    if let Some(saved) = saved {
        let rows = text::count(saved.rows, "lost write");
        let changes = text::count(saved.schema_changes, "change");
        lines = format!("saved {rows} and {changes} of tables or views to {file}\n");
        totals["file"] = file.into();
    }
    let reads = if has_cut { "" } else { "; it serves no reads until its runner has compared all tables" };
    let text = format!("{lines}{}this cluster is now the mirror, in term {term}{reads}", undone(&rolled_back));
    let fields = [("saved", totals), ("undone", json!(rolled_back)), ("warnings", warnings.into())];
    show::print(&watch.read().await?, &text, &fields, global)
}

/// Fails if the runner finds that the peer has left the pair. Warns if no runner can tell.
async fn check_peer(watch: &MirrorWatch) -> Ended<()> {
    let links = watch.client.table(LINKS_TABLE);
    let version = || async { Some(links.get(watch.first.row.standby_key()).await.ok()?.body?.timestamp) };
    let next_check = async {
        let before = version().await;
        while version().await == before {
            sleep(POLL_EVERY).await;
        }
    };
    let is_new = watch.first.standby.is_some() && timeout(CHECK_MAX, next_check).await.is_some();

    let report = watch.read().await?;
    if let Some(advice) = without_peer(&report) {
        return Err(Stop::error(advice));
    }
    if !is_new || report.standby.is_none_or(|standby| standby.error.is_some()) {
        eprintln!(
            "trivet: no runner confirms that the new primary is still paired: run `trivet mirror wait` afterwards"
        );
    }
    Ok(())
}

/// Connects to the peer. The row names no connection if this cluster has never had a runner.
async fn connect_peer(file: &Path, row: &MirrorRow) -> Ended<Client> {
    let connections = Connections::read(file)?;
    let mut names: Vec<String> = connections.offer().clusters.into_keys().collect();
    names.sort_by_key(|name| row.connection.as_ref() != Some(name));

    let mut failure = None;
    for name in names {
        match connections.connect(&name).await {
            Ok(peer) if Some(peer.cluster()) == row.peer => return Ok(peer),
            Ok(_) => {}
            Err(error) => failure = failure.or(Some(Stop::from(error).about(format!("connection {name}")))),
        }
    }

    let missing = || Stop::error(format!("{} has no connection to the other cluster: add one", file.display()));
    Err(failure.unwrap_or_else(missing))
}
