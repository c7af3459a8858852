//! `trivet backup` and `trivet restore`: consistent backups of tables, in a directory or an S3 bucket.
//!
//! Promises:
//! - A backup contains the state of all its tables at one version, with every write that was acknowledged before the
//!   backup started (`Client::snapshot`).
//! - Later backups in the same place store only what has changed. Each version of a row since the first backup is there,
//!   so tables can be restored as of any moment within a chain. A restore refuses other moments.
//! - A backup exists completely or not at all: its manifest is written last. An interrupted run is continued by the next
//!   one, at the same version.
//! - A backup that succeeds can be restored: it checks the backups that it continues, and otherwise takes all rows.
//! - Every file has a checksum. A damaged backup affects only those that continue it.
//! - A restore checks everything before it changes anything. It never writes to an existing table.
//!
//! These commands are clients: they read and write the data themselves. So nodes need no access to the backups, and
//! clusters of any release can be backed up.
//!
//! | file | job |
//! |---|---|
//! | `place` | reads and writes files in a directory or a bucket |
//! | `seal` | JSON files with a checksum |
//! | `manifest` | the contents of a backup, and which earlier backups it continues |
//! | `order` | the order in which backups were taken |
//! | `rows` | files of rows |
//! | `cipher` | encrypts them |
//! | `meter` | shows progress |
//! | `claim` | lets one process at a time write to a place |
//! | `hold` | asks the cluster to keep the history that a backup needs |
//! | `check` | checks the files on which a new backup relies |
//! | `take` | decides what a backup contains |
//! | `copy` | copies the rows and changes |
//! | `extras` | rules and users in a backup |
//! | `progress` | what an unfinished backup contains |
//! | `keep` | removes old backups |
//! | `outage` | names the cause when the cluster cannot serve a backup |
//! | `damage` | which backups survive damage, and which folders can go |
//! | `list` | lists backups |
//! | `restore` | creates tables, views, rules and users from backups |
//! | `verify` | checks the files of all backups, and restores the newest one into a temporary cluster |
//!
//! Not included: settings of the cluster and of its nodes. Rows get new versions when they are restored.

mod check;
mod cipher;
mod claim;
mod copy;
mod damage;
mod extras;
mod hold;
mod keep;
mod list;
mod manifest;
mod meter;
mod order;
mod outage;
mod place;
mod progress;
mod restore;
mod rows;
mod seal;
mod take;
#[cfg(test)]
mod tests;
mod verify;

pub use restore::Args as Restore;
pub use verify::{StartCluster, TemporaryCluster};

use std::path::PathBuf;

use clap::Subcommand;

use self::cipher::PrivateKeys;
use self::place::{Credentials, Place};
use crate::common::exit::{Ended, Stop};
use crate::common::global::Global;

/// Backs up tables, views and rules to a directory or an S3 bucket.
///
/// The first backup in a place contains all rows. Later ones contain only the changes if the tables still have the history
/// since the last one (see --hold), and if the earlier backups are undamaged. Run the same command again after an
/// interruption: it continues where it stopped. `trivet restore` restores backups.
#[derive(Clone, Debug, clap::Args)]
#[command(args_conflicts_with_subcommands = true, subcommand_negates_reqs = true)]
#[command(
    after_help = "Examples:\n  trivet backup /backups/shop\n  trivet backup /backups/nightly --hold 25h --keep 30d\n  trivet backup s3://backups/shop --table orders --table stock\n  trivet backup list /backups/shop\n  trivet backup verify /backups/shop --restore\n\nS3 is configured by environment variables: AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY, AWS_REGION,\nand for other providers AWS_ENDPOINT and AWS_CA_BUNDLE."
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
    List(list::Args),
    Verify(verify::Args),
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
        Some(Verb::List(args)) => list::run(&args, global).await,
        Some(Verb::Verify(args)) => verify::run(&args, global, start_cluster).await,
    }
}

/// Runs `restore`.
pub async fn restore(args: Restore, global: &Global) -> Ended {
    restore::run(&args, global).await
}
