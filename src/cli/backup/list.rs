//! `trivet backup list`: the backups in a place, in the order in which they were taken.

use indicatif::HumanBytes;
use trivet_backup::{Backup, Backups};

use super::PlaceArgs;
use crate::common::exit::{Ended, Exit};
use crate::common::global::Global;
use crate::render;

/// Lists the backups in a place.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = "Example:\n  trivet backup list /backups/shop")]
pub struct Args {
    #[command(flatten)]
    at: PlaceArgs,
}

/// Runs `backup list`.
pub async fn run(args: &Args, global: &Global) -> Ended {
    let backups = Backups::load(&args.at.open()?).await?;
    for note in backups.notes() {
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
        let rows = backup.rows().to_string();
        let size = HumanBytes(backup.bytes()).to_string();
        table.row(vec![manifest.time.clone(), content.to_owned(), rows, size, tables.join(", ")]);
    }
    say_text!("{}", table.render());
    Ok(Exit::Ok)
}
