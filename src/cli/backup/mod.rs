//! `trivet backup` and `trivet restore`: their arguments, their output and their exit codes.
//!
//! The crate `trivet-backup` does the work. Each command here opens the place, connects to the cluster, and calls that
//! crate. A spinner shows the progress, and the cause of an error decides the exit code.

mod list;
mod restore;
mod spinner;
mod take;
mod verify;

pub use restore::Args as Restore;
pub use verify::{StartCluster, TemporaryCluster};

use std::path::PathBuf;

use clap::{Subcommand, ValueEnum};
use trivet_backup::{BackupError, Cause, Credentials, Place, PrivateKeys};
use trivet_base::types::Error;

use crate::common::exit::{Ended, Exit, Stop};
use crate::common::global::Global;

/// Backs up the cluster to a directory or an S3 bucket.
///
/// A backup has the tables, views, rules, roles, users, tokens, settings and links. A place refuses other values of
/// --table and --encrypt-to than its backups have.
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
struct PlaceArgs {
    /// Directory, or s3://BUCKET/PREFIX
    // `None` only in `backup list` and `backup verify`, where the arguments of the subcommand contain the place.
    #[arg(value_name = "PLACE", required = true)]
    place: Option<String>,
    /// Where credentials for S3 come from: env (AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY), or instance (the role of
    /// this cloud machine)
    #[arg(long, value_enum, default_value_t = CredentialsOption::Env, hide_possible_values = true)]
    credentials: CredentialsOption,
}

/// The values of `--credentials`.
#[derive(Clone, Copy, Debug, ValueEnum)]
enum CredentialsOption {
    /// The environment variables AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY
    Env,
    /// The role of this cloud machine
    Instance,
}

/// The keys for encrypted backups.
#[derive(Clone, Debug, clap::Args)]
struct KeyArgs {
    /// File with an age private key, for encrypted backups; may be repeated
    #[arg(long = "key", value_name = "FILE")]
    files: Vec<PathBuf>,
}

impl KeyArgs {
    fn read(&self) -> Ended<PrivateKeys> {
        Ok(PrivateKeys::read(&self.files)?)
    }
}

impl PlaceArgs {
    fn name(&self) -> Ended<&str> {
        self.place.as_deref().ok_or_else(|| Stop::usage("the place of the backups is missing"))
    }

    fn open(&self) -> Ended<Place> {
        Ok(Place::open(self.name()?, self.credentials())?)
    }

    fn credentials(&self) -> Credentials {
        match self.credentials {
            CredentialsOption::Env => Credentials::Env,
            CredentialsOption::Instance => Credentials::Instance,
        }
    }
}

impl From<BackupError> for Stop {
    fn from(error: BackupError) -> Stop {
        let exit = match &error.cause {
            Cause::Cluster(answer) => {
                let stop = Stop::from(Error::clone(answer));
                return Stop { message: error.reworded(&stop.message), ..stop };
            }
            Cause::InvalidOptions => Exit::Usage,
            Cause::NotFound => Exit::NotFound,
            Cause::Stalled => Exit::Unavailable,
            Cause::Damaged => Exit::Mismatch,
            Cause::Refused
            | Cause::Conflict
            | Cause::Busy
            | Cause::Interrupted
            | Cause::Store
            | Cause::NewerFormat
            | Cause::Internal => Exit::Error,
        };
        Stop { exit, message: error.to_string() }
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
