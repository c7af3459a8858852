//! `trivet watch --transactions`: prints the changes of several tables, grouped by version.

use std::sync::Arc;

use serde_json::json;
use trivet_base::fingerprint::FingerprintText;
use trivet_base::types::{Change, ScanBounds};
use trivet_client::ChangeGroup;

use super::consumer::Consumer;
use super::{Args, ChangeFormat};
use crate::checkpoint::Checkpoint;
use crate::common::exit::{Ended, Exit, Stop};
use crate::common::global::Global;
use crate::common::time;
use crate::render;

/// The position reached, as saved in the checkpoint file.
#[derive(serde::Serialize, serde::Deserialize)]
struct SavedVersion {
    after: String,
}

pub(super) async fn run(args: Args, global: &Global) -> Ended {
    if args.bounds.decode().map_err(Stop::usage)? != ScanBounds::All {
        return Err(Stop::usage("--transactions follows whole tables: leave out the bounds of the keys"));
    }

    let mut tables: Vec<&str> = args.table.split(',').collect();
    tables.sort_unstable();
    let fingerprint = format!("transactions {}", tables.fingerprint_text());
    let checkpoint = args.checkpoint.clone().map(|path| Checkpoint::new(path, fingerprint));
    let saved = checkpoint.as_ref().map(Checkpoint::load::<SavedVersion>).transpose().map_err(Stop::error)?.flatten();
    let saved = saved.map(|saved| time::parse_version(&saved.after)).transpose().map_err(Stop::error)?;
    let save = |after: String| match &checkpoint {
        Some(checkpoint) => checkpoint.save(&SavedVersion { after }).map_err(Stop::error),
        None => Ok(()),
    };

    let followed = global.connect().await?.follow_transactions(&tables, saved.or(args.after)).await?;
    let mut followed = if args.previous { followed.with_previous() } else { followed };
    let consumer = Consumer::new(&args.command, checkpoint.is_some())?;
    let format = ChangeFormat::from_args(&args, global);

    let mut left = args.limit.map_or(usize::MAX, |limit| usize::try_from(limit).unwrap_or(usize::MAX));
    let mut unsaved_start = saved.is_none().then(|| followed.position());
    while left > 0 {
        let page = followed.next_page().await?;
        if let Some(start) = unsaved_start.take() {
            // The cluster has accepted the start. If the first page is not delivered, the next run must begin there.
            save(start.to_string())?;
        }

        // Deliver before saving: an interruption may repeat a page, but never skips one.
        let (shown, rest) = page.groups.split_at(left.min(page.groups.len()));
        left -= shown.len();
        consumer.deliver(&shown.iter().map(|group| lines(group, format)).collect::<String>()).await?;
        save(rest.first().map_or(page.complete_until, |next| next.version.previous()).to_string())?;
    }
    Ok(Exit::Ok)
}

/// A group as one line of JSON, or as a heading and a line for each change.
fn lines(
    ChangeGroup { version, changes }: &ChangeGroup,
    ChangeFormat { previous, width, json }: ChangeFormat,
) -> String {
    let time = time::show_time_ms(version.millis());
    if json {
        let change = |(table, change): &(Arc<str>, Change)| {
            let mut object = render::change_json(change, previous);
            object["table"] = json!(&**table);
            object
        };
        let changes: Vec<_> = changes.iter().map(change).collect();
        return format!("{}\n", json!({"version": version.to_string(), "time": time, "changes": changes}));
    }

    let table_width = changes.iter().map(|(table, _)| table.len()).max().unwrap_or(0);
    let mut lines = format!("{time}  version {version}\n");
    for (table, change) in changes {
        let line = render::change_line(change, previous, width);
        lines += &format!("  {table:table_width$}{}\n", line.strip_prefix(&time).unwrap_or(&line));
    }
    lines
}
