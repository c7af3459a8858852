//! Checks backups: the checksums of all files, and on request a restore into a temporary cluster of one node.

use std::time::Duration;

use futures::future::LocalBoxFuture;
use trivet_base::types::ScanBounds;
use trivet_client::{Client, Options};

use super::manifest::{Backups, none_in};
use super::restore::{Content, Plan};
use super::rows::Reader;
use super::{At, Keys};
use crate::common::exit::{Ended, Exit, Stop};
use crate::common::global::Global;
use crate::common::text;

/// Checks that the backups in a place can be restored.
///
/// Reads every file and compares its SHA-256. The rows of encrypted backups are read only with --key. With --restore, it
/// also restores the newest backup into a temporary cluster on this machine, and compares all rows. Exits with 6 if
/// something is missing or damaged.
#[derive(Clone, Debug, clap::Args)]
#[command(
    after_help = "Examples:\n  trivet backup verify /backups/shop\n  trivet backup verify s3://backups/shop --restore"
)]
pub struct Args {
    #[command(flatten)]
    at: At,
    #[command(flatten)]
    keys: Keys,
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

/// Starts a temporary cluster. The binary provides the function, because this crate does not depend on the server.
pub type StartCluster = fn() -> LocalBoxFuture<'static, Ended<TemporaryCluster>>;

/// Runs `backup verify`.
pub async fn run(args: &Args, global: &Global, start_cluster: StartCluster) -> Ended {
    let reader = Reader { place: args.at.open()?, keys: args.keys.read()? };
    let backups = Backups::load(&reader.place).await?;
    if backups.newest().is_none() {
        return Err(none_in(&reader.place));
    }
    let (mut files, mut rows) = (0u64, 0u64);
    for backup in backups.iter() {
        for table in &backup.manifest.tables {
            backups.chain(backup, &table.name)?;
            for file in &table.files {
                if file.encrypted && reader.keys.is_empty() {
                    reader.check(backup, file).await?;
                } else {
                    reader.rows(backup, file).await?;
                }
                rows += file.rows;
                files += 1;
            }
        }
    }
    let restored =
        if args.restore { Some(restore(&reader, &backups, global.deadline, start_cluster).await?) } else { None };
    if global.json() {
        let count = backups.iter().count();
        say!("{}", serde_json::json!({"backups": count, "files": files, "rows": rows, "restored_rows": restored}));
        return Ok(Exit::Ok);
    }
    let count = text::count(backups.iter().count(), "backup");
    say!("{count}: {} with {}, all undamaged", text::count(files, "file"), text::count(rows, "row"));
    if let Some(restored) = restored {
        say!("restored the newest one into a temporary cluster: {}, all equal", text::count(restored, "row"));
    }
    Ok(Exit::Ok)
}

/// Restores the newest backup into a temporary cluster, and compares it. Returns the number of rows.
async fn restore(reader: &Reader, backups: &Backups, deadline: Duration, start_cluster: StartCluster) -> Ended<u64> {
    let plan = Plan::new(backups, &reader.place, &[], None, None)?;
    let cluster = start_cluster().await?;
    let compared = async {
        let client = Client::connect(&[cluster.endpoint], Options::default()).await?;
        let mut rows = 0;
        for (table, expected) in plan.restore(&client, reader, deadline).await? {
            let found = content(&client, &table).await?;
            if found != expected {
                let message = format!(
                    "{table} differs after the restore: it has {}, the backup {}",
                    text::count(found.rows, "row"),
                    expected.rows
                );
                return Err(Stop { exit: Exit::Mismatch, message });
            }
            rows += expected.rows;
        }
        Ok(rows)
    };
    let compared = compared.await;
    cluster.stop.await;
    compared
}

/// Reads the content of a table. Rows with a time to live are left out, because they can expire at any time.
async fn content(client: &Client, table: &str) -> Ended<Content> {
    let mut content = Content::default();
    let mut scan = client.table(table).scan(ScanBounds::All);
    while let Some(page) = scan.next_page().await? {
        for row in page.body.rows.iter().filter(|row| row.expires_ms.is_none()) {
            content.add(&row.key, row.value.as_deref().unwrap_or_default());
        }
    }
    Ok(content)
}
