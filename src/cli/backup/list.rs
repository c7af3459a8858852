//! `trivet backup list`: the backups in a place, in the order in which they were taken.

use std::collections::BTreeSet;

use indicatif::HumanBytes;

use super::At;
use super::manifest::{Backup, Backups};
use crate::common::exit::{Ended, Exit};
use crate::common::global::Global;
use crate::render;

/// Lists the backups in a place.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = "Example:\n  trivet backup list /backups/shop")]
pub struct Args {
    #[command(flatten)]
    at: At,
}

/// Runs `backup list`.
pub async fn run(args: &Args, global: &Global) -> Ended {
    let backups = Backups::load(&args.at.open()?).await?;
    for note in notes(&backups) {
        eprintln!("note: {note}");
    }
    if global.json() {
        return global.say_rows(backups.iter().map(Backup::summary).collect()).map(|()| Exit::Ok);
    }
    let mut table = render::Table::new(&["as of", "content", "rows", "size", "tables"]);
    for backup in backups.iter() {
        let manifest = &backup.manifest;
        let tables: Vec<&str> = manifest.tables.iter().map(|table| table.name.as_str()).collect();
        let content = if backup.continued().next().is_none() { "all rows" } else { "changes" };
        let (rows, size) = (backup.rows().to_string(), HumanBytes(backup.bytes()).to_string());
        table.row(vec![manifest.time.clone(), content.to_owned(), rows, size, tables.join(", ")]);
    }
    say_text!("{}", table.render());
    Ok(Exit::Ok)
}

/// What the list does not show: damaged and unfinished backups, and gaps in chains.
pub fn notes(backups: &Backups) -> Vec<String> {
    let mut notes: Vec<String> = backups.damaged().iter().map(|damaged| damaged.message.clone()).collect();
    notes.extend(
        backups.unfinished().iter().map(|name| {
            format!("{name} has no manifest: its backup is running, was interrupted, or has lost this file")
        }),
    );
    let gaps: BTreeSet<&str> =
        backups.iter().flat_map(Backup::continued).filter(|name| backups.named(name).is_none()).collect();
    notes.extend(gaps.into_iter().map(|name| {
        format!("the backups that continue {name} cannot be restored without it: restore its folder from another copy")
    }));
    notes
}
