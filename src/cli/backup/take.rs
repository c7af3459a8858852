//! `trivet backup PLACE`: takes a backup.

use std::time::Duration;

use futures::future::{BoxFuture, FutureExt};
use indicatif::HumanBytes;
use trivet_backup::{BackupError, BackupOptions, Cause, Manifest, Place, parse_public_keys, take_until};
use trivet_base::runtime::Clock;

use super::{PlaceArgs, spinner};
use crate::common::exit::{Ended, Exit};
use crate::common::global::Global;
use crate::common::signals::Signals;
use crate::common::{text, time};

/// What to back up, and where.
#[derive(Clone, Debug, clap::Args)]
// clap names a group after each struct, and the `Args` that contain these have the same name.
#[group(skip)]
pub struct Args {
    #[command(flatten)]
    at: PlaceArgs,
    /// Back up only this table or view; may be repeated. A table of a set, such as orders, brings the whole set
    #[arg(long = "table", value_name = "NAME")]
    tables: Vec<String>,
    /// Back up all rows, even of tables that are in an earlier backup
    #[arg(long)]
    full: bool,
    /// Encrypt the backup with this age public key; may be repeated
    // Not parsed here, because the error of a parser repeats the value, which may be a private key.
    #[arg(long, value_name = "KEY")]
    encrypt_to: Vec<String>,
    /// Keep the history this long for the next backup, and report that backup as overdue afterwards; 0s keeps none
    /// [default: the last --hold of the place, or 25h without a report]
    #[arg(long, value_name = "DURATION", value_parser = time::parse_duration)]
    hold: Option<Duration>,
    /// Afterwards, remove the backups that are older than this and that no newer backup needs; back up all rows again
    /// after half of this time
    #[arg(long, value_name = "DURATION", value_parser = time::parse_duration)]
    keep: Option<Duration>,
    /// Fail unless the backup has the roles, users and tokens; includes them also with --table
    #[arg(long)]
    users: bool,
}

/// Runs `backup PLACE`.
pub async fn run(args: &Args, global: &Global) -> Ended {
    let keys = parse_public_keys(&args.encrypt_to)?;
    let options = BackupOptions {
        tables: args.tables.clone(),
        full: args.full,
        keys,
        hold: args.hold,
        keep: args.keep,
        users: args.users,
    };

    let mut stopped = stop_signal()?;
    let place = Place::create(args.at.name()?, args.at.credentials())?;
    let client = tokio::select! {
        client = global.connect_for_bulk() => client?,
        error = &mut stopped => return Err(error.into()),
    };

    let clock = Clock::system();
    let started = clock.now();
    let backup = take_until(&client, &place, &options, &spinner::meter(), clock.clone(), stopped).await?;

    if global.json() {
        say!("{}", backup.summary());
    } else {
        let Manifest { tables, views, time, .. } = &backup.manifest;
        let views = if views.is_empty() { String::new() } else { format!(" and {}", text::count(views.len(), "view")) };
        say!(
            "backed up {}{views} as of {time}: {} in {}, in {:.1} s",
            text::count(tables.len(), "table"),
            text::count(backup.rows(), "row"),
            HumanBytes(backup.bytes()),
            (clock.now() - started).as_secs_f64()
        );
    }
    Ok(Exit::Ok)
}

/// Ends at Ctrl-C or SIGTERM. A backup handles them, so that it releases its claim, and so that it also stops as the
/// first process of a container.
fn stop_signal() -> Ended<BoxFuture<'static, BackupError>> {
    let mut signals = Signals::catch()?;
    let stopped = async move {
        signals.next().await;
        BackupError::new(Cause::Interrupted, "the backup was interrupted: run the same command again to continue it")
    };
    Ok(stopped.boxed())
}
