//! `trivet backup` and `trivet restore`: consistent backups of tables, in a directory or an S3 bucket.
//!
//! Promises:
//! - A backup contains the state of all its tables at one version, with every write that was acknowledged before the
//!   backup started (`Client::snapshot`).
//! - Later backups in the same place store only what has changed. Each version of a row since the first backup is there,
//!   so tables can be restored as of any moment in between.
//! - A backup exists completely or not at all: its manifest is written last. An interrupted run is continued by the next
//!   one, at the same version.
//! - A restore never changes an existing table.
//!
//! These commands are clients: they read and write the data themselves. So nodes need no access to the backups, and
//! clusters of any release can be backed up.
//!
//! | file | job |
//! |---|---|
//! | `place` | reads and writes files in a directory or a bucket |
//! | `manifest` | the contents of a backup, and which earlier backups it continues |
//! | `rows` | files of rows |
//! | `cipher` | encrypts them |
//! | `hold` | asks the cluster to keep the history that a backup needs |
//! | `take` | takes a backup |
//! | `progress` | what an unfinished backup contains |
//! | `restore` | creates tables and views from backups |
//! | `verify` | checks the files of all backups, and restores the newest one into a temporary cluster |
//!
//! Not included: settings of the cluster and of its nodes. Rows get new versions when they are restored.

mod cipher;
mod hold;
mod manifest;
mod place;
mod progress;
mod restore;
mod rows;
mod take;
#[cfg(test)]
mod tests;
mod verify;

pub use restore::Args as Restore;
pub use verify::{StartCluster, TemporaryCluster};

use std::path::PathBuf;

use clap::Subcommand;
use indicatif::HumanBytes;

use self::cipher::PrivateKeys;
use self::manifest::Backups;
use self::place::{Credentials, Place};
use crate::common::exit::{Ended, Exit, Stop};
use crate::common::global::Global;
use crate::render;

/// Backs up tables and views to a directory or an S3 bucket.
///
/// The first backup in a place contains all rows. Later ones contain only the changes if the tables still have the history
/// since the last one (see --hold). Run the same command again after an interruption: it continues where it stopped.
/// `trivet restore` restores backups.
#[derive(Clone, Debug, clap::Args)]
#[command(args_conflicts_with_subcommands = true, subcommand_negates_reqs = true)]
#[command(
    after_help = "Examples:\n  trivet backup /backups/shop\n  trivet backup s3://backups/shop --table orders --table stock\n  trivet backup list /backups/shop\n  trivet backup verify /backups/shop --restore\n\nS3 is configured by environment variables: AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY, AWS_REGION,\nand for other providers AWS_ENDPOINT."
)]
pub struct Args {
    #[command(subcommand)]
    verb: Option<Verb>,
    #[command(flatten)]
    take: take::Args,
}

/// The subcommands of `backup`.
#[derive(Clone, Debug, Subcommand)]
enum Verb {
    List(List),
    Verify(verify::Args),
}

/// Lists the backups in a place.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = "Example:\n  trivet backup list /backups/shop")]
struct List {
    #[command(flatten)]
    at: At,
}

/// Where the backups are.
#[derive(Clone, Debug, clap::Args)]
struct At {
    /// Directory, or s3://BUCKET/PREFIX
    // `None` only in `backup list` and `backup verify`, where the arguments of the subcommand contain the place.
    #[arg(value_name = "PLACE", required = true)]
    place: Option<String>,
    /// Where credentials for S3 come from: env (AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY), or instance (the role of
    /// this cloud machine)
    #[arg(long, value_enum, default_value_t = Credentials::Env, hide_possible_values = true)]
    credentials: Credentials,
}

/// The keys for encrypted backups.
#[derive(Clone, Debug, clap::Args)]
struct Keys {
    /// File with an age private key, for encrypted backups; may be repeated
    #[arg(long = "key", value_name = "FILE")]
    files: Vec<PathBuf>,
}

impl Keys {
    fn read(&self) -> Ended<PrivateKeys> {
        PrivateKeys::read(&self.files)
    }
}

impl At {
    fn name(&self) -> Ended<&str> {
        self.place.as_deref().ok_or_else(|| Stop::usage("the place of the backups is missing"))
    }

    fn open(&self) -> Ended<Place> {
        Place::open(self.name()?, self.credentials)
    }
}

/// Runs `backup`.
pub async fn run(args: Args, global: &Global, start_cluster: StartCluster) -> Ended {
    match args.verb {
        None => take::run(&args.take, global).await,
        Some(Verb::List(List { at })) => list(&at, global).await,
        Some(Verb::Verify(args)) => verify::run(&args, global, start_cluster).await,
    }
}

/// Runs `restore`.
pub async fn restore(args: Restore, global: &Global) -> Ended {
    restore::run(&args, global).await
}

async fn list(at: &At, global: &Global) -> Ended {
    let backups = Backups::load(&at.open()?).await?;
    if global.json() {
        return global.say_rows(backups.iter().map(|backup| backup.summary()).collect()).map(|()| Exit::Ok);
    }
    let mut table = render::Table::new(&["as of", "content", "rows", "size", "tables"]);
    for backup in backups.iter() {
        let manifest = &backup.manifest;
        let tables: Vec<&str> = manifest.tables.iter().map(|table| table.name.as_str()).collect();
        let whole = manifest.tables.iter().all(|table| table.continues.is_none());
        let content = if whole { "all rows" } else { "changes" };
        let (rows, size) = (backup.rows().to_string(), HumanBytes(backup.bytes()).to_string());
        table.row(vec![manifest.time.clone(), content.to_owned(), rows, size, tables.join(", ")]);
    }
    say_text!("{}", table.render());
    Ok(Exit::Ok)
}
