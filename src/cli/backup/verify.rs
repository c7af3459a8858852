//! Checks backups: the checksums of all files, and on request a restore into a temporary cluster of one node.

use futures::future::LocalBoxFuture;
use trivet_base::types::{Limits, Row};
use trivet_client::{Client, Options};

use super::damage::Survey;
use super::extras::{self, Access, USERS};
use super::manifest::{Backups, none_in};
use super::meter::Meter;
use super::restore::{self, Job, Restored};
use super::rows::Reader;
use super::{At, Keys};
use crate::common::exit::{Ended, Exit, Stop};
use crate::common::global::Global;
use crate::common::text;

/// Maximum number of damaged files that the command names.
const DAMAGE_SHOWN_MAX: usize = 20;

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

/// Starts a temporary cluster with these limits. The binary provides the function, because this crate does not depend on
/// the server.
pub type StartCluster = fn(Limits) -> LocalBoxFuture<'static, Ended<TemporaryCluster>>;

/// Runs `backup verify`.
pub async fn run(args: &Args, global: &Global, start_cluster: StartCluster) -> Ended {
    let reader = Reader { place: args.at.open()?, keys: args.keys.read()? };
    let backups = Backups::load(&reader.place).await?;
    let meter = Meter::start();
    for name in backups.unfinished() {
        meter.note(&format!("{name} has no manifest: this backup is unfinished, or its manifest was lost"));
    }
    let mut survey = Survey::new(&reader, &backups, &meter);
    let Checked { files, rows, limits, mut damage } = check(&reader, &backups, &meter, &mut survey).await?;
    if !damage.is_empty() {
        let is_newest_undamaged = advise(&backups, &mut survey, &mut damage).await?;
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
        let (count, files) = (text::count(count, "backup"), text::count(files, "file"));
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

/// Adds what to do about damage to `lines`. Returns whether the newest backup can be restored.
async fn advise<'a>(backups: &'a Backups, survey: &mut Survey<'a>, lines: &mut Vec<String>) -> Ended<bool> {
    if backups.damaged().iter().any(|damaged| damaged.is_newer) {
        // Any folder may belong to the chain of a backup that this release cannot read.
        return Ok(false);
    }
    let affected = survey.affected_folders().await?;
    let newest = backups.newest().filter(|newest| backups.damaged_after(newest).next().is_none());
    let first = match newest {
        Some(newest) if !affected.contains(newest.name.as_str()) => "",
        _ => "take a backup with --full, and then ",
    };
    lines.push(format!(
        "if there is no other copy, {first}remove these folders, which are damaged or need a damaged or missing one; \
         their undamaged tables go with them: {}",
        Vec::from_iter(affected).join(" ")
    ));
    let Some(newest) = newest else { return Ok(false) };
    let is_undamaged = survey.is_restorable(newest, |_| true, |_| true).await?;
    let state = if is_undamaged { "is undamaged" } else { "cannot be restored completely" };
    lines.push(format!("the newest backup, as of {}, {state}", newest.manifest.time));
    Ok(is_undamaged)
}

/// The content of the backups.
struct Checked {
    /// Number of files of rows.
    files: u64,
    /// Number of versions and deletions.
    rows: u64,
    /// Limits with which a cluster accepts all rows.
    limits: Limits,
    /// A sentence for each damaged manifest, chain and file, up to a limit.
    damage: Vec<String>,
}

/// Checks all manifests, chains and files, and records the state of each file in `survey`.
async fn check<'a>(reader: &Reader, backups: &'a Backups, meter: &Meter, survey: &mut Survey<'a>) -> Ended<Checked> {
    let mut damage: Vec<String> = backups.damaged().iter().map(|damaged| damaged.stop().message).collect();
    if backups.newest().is_none() && damage.is_empty() {
        return Err(none_in(&reader.place));
    }
    let mut record = |result: Ended<()>| match result {
        Err(Stop { exit: Exit::Mismatch, message }) => {
            if damage.len() < DAMAGE_SHOWN_MAX && !damage.contains(&message) {
                damage.push(message);
            }
            Ok(false)
        }
        other => other.map(|()| true),
    };
    let mut checked = Checked { files: 0, rows: 0, limits: Limits::default(), damage: Vec::new() };
    for (at, backup) in backups.iter().enumerate() {
        for table in &backup.manifest.tables {
            record(backups.chain(backup, &table.name).map(drop))?;
            for file in &table.files {
                checked.files += 1;
                checked.rows += file.rows;
                let count = backups.iter().count();
                meter.set(format!("checking backup {} of {count}: {}, file {}", at + 1, table.name, checked.files));
                let is_undamaged = record(if file.encrypted && reader.keys.is_empty() {
                    reader.check(backup, file).await
                } else {
                    reader
                        .rows(backup, file)
                        .await
                        .map(|rows| rows.iter().for_each(|row| admit(&mut checked.limits, row)))
                })?;
                survey.record(backup, file, is_undamaged);
            }
        }
        for (kind, file) in &backup.manifest.extras {
            let is_undamaged = record(if file.encrypted && reader.keys.is_empty() {
                reader.check(backup, file).await
            } else if kind == USERS {
                extras::read::<Access>(reader, backup, kind).await.map(drop)
            } else {
                reader.bytes(backup, file).await.map(drop)
            })?;
            survey.record(backup, file, is_undamaged);
        }
    }
    Ok(Checked { damage, ..checked })
}

/// Raises limits so that they admit a row.
fn admit(limits: &mut Limits, row: &Row) {
    let (key, value) = (row.key.len(), row.value.as_ref().map_or(0, |value| value.len()));
    limits.key_bytes_max = limits.key_bytes_max.max(key);
    limits.value_bytes_max = limits.value_bytes_max.max(value);
    limits.batch_bytes_max = limits.batch_bytes_max.max(key + value);
}

/// Restores the newest backup into a temporary cluster, compares it, and stops the cluster.
async fn drill(reader: &Reader, backups: &Backups, meter: &Meter, cluster: TemporaryCluster) -> Ended<Restored> {
    let compared = async {
        let client = Client::connect(&[cluster.endpoint], Options::default()).await?;
        Job { client: &client, reader, meter }.drill(backups).await
    };
    let compared = compared.await;
    cluster.stop.await;
    compared
}
