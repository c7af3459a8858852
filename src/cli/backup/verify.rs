//! Checks backups: the checksums of all files, and on request a restore into a temporary cluster of one node.

use futures::future::LocalBoxFuture;
use trivet_backup::{BackupReader, Backups, Meter, Restore, Restored, Verification, verify};
use trivet_base::types::Limits;
use trivet_client::{Client, Options};

use super::{KeyArgs, PlaceArgs, restore, spinner};
use crate::common::exit::{Ended, Exit, Stop};
use crate::common::global::Global;
use crate::common::text;

/// Checks that the backups in a place can be restored.
///
/// Reads every file and compares its SHA-256. The rows of encrypted backups are read only with --key. With --restore, it
/// also restores the newest backup into a temporary cluster on this machine, and compares all rows and rules. Exits
/// with 6 if something is missing or damaged, and with 5 if a restored view has stopped or cannot be created.
#[derive(Clone, Debug, clap::Args)]
#[command(
    after_help = "Examples:\n  trivet backup verify /backups/shop\n  trivet backup verify s3://backups/shop --restore"
)]
pub struct Args {
    #[command(flatten)]
    at: PlaceArgs,
    #[command(flatten)]
    keys: KeyArgs,
    /// Restore the newest backup into a temporary cluster, and compare the rows
    #[arg(long)]
    restore: bool,
}

/// An empty cluster that runs until its `stop` is awaited.
pub struct TemporaryCluster {
    /// The address of its gRPC port.
    pub endpoint: String,
    /// Stops the cluster and removes its data.
    pub stop: LocalBoxFuture<'static, ()>,
}

/// Starts a temporary cluster with these limits. The binary provides the function, because this crate does not depend on
/// the server.
pub type StartCluster = fn(Limits) -> LocalBoxFuture<'static, Ended<TemporaryCluster>>;

/// Runs `backup verify`.
pub async fn run(args: &Args, global: &Global, start_cluster: StartCluster) -> Ended {
    let reader = BackupReader { place: args.at.open()?, keys: args.keys.read()? };
    let backups = Backups::load(&reader.place).await?;
    let meter = spinner::meter();

    let Verification { files, rows, limits, mut damage, is_newest_undamaged } =
        verify(&reader, &backups, &meter).await?;
    if !damage.is_empty() {
        // Damage to an older backup need not affect the newest one, so still try to restore that.
        if args.restore && is_newest_undamaged {
            let drilled = async { drill(&reader, &backups, &meter, start_cluster(limits).await?).await };
            match drilled.await {
                Ok(restored) => {
                    damage.push(all_equal(restored.rows));
                    damage.extend(restored.failed_views);
                }
                Err(stop) => damage.push(stop.about("the restore of the newest backup failed").message),
            }
        }
        return Err(Stop { exit: Exit::Mismatch, message: damage.join("\n") });
    }

    let restored =
        if args.restore { Some(drill(&reader, &backups, &meter, start_cluster(limits).await?).await?) } else { None };
    drop(meter);

    let count = backups.iter().count();
    if global.json() {
        let restored = restored.as_ref().map(|restored| restored.rows);
        say!("{}", serde_json::json!({"backups": count, "files": files, "rows": rows, "restored_rows": restored}));
    } else {
        let count = text::count(count, "backup");
        let files = text::count(files, "file");
        say!("{count}: {files} with {}, all undamaged", text::count(rows, "row"));
        if let Some(Restored { rows, expired, .. }) = restored {
            say!("{}", all_equal(rows));
            if expired > 0 {
                say!("left out {} whose time to live has ended", text::count(expired, "row"));
            }
        }
    }
    restore::exit(&restored.unwrap_or_default().failed_views)
}

fn all_equal(rows: u64) -> String {
    format!("restored the newest one into a temporary cluster: {}, all equal", text::count(rows, "row"))
}

/// Restores the newest backup into a temporary cluster, compares it, and stops the cluster.
async fn drill(reader: &BackupReader, backups: &Backups, meter: &Meter, cluster: TemporaryCluster) -> Ended<Restored> {
    let compared = async {
        let client = Client::connect(&[cluster.endpoint], Options::default()).await?;
        Restore { client: &client, reader, meter }.drill(backups).await
    };
    let compared = compared.await;
    cluster.stop.await;
    Ok(compared?)
}
