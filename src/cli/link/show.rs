//! `trivet link list`, `describe` and `bad`.

use serde_json::{Map, Value, json};
use trivet_base::types::{LinkCopy, LinkReport, Verification};
use trivet_link::DeadLetter;

use super::define::Definitions;
use super::find;
use crate::common::exit::{Ended, Exit, Stop};
use crate::common::global::Global;
use crate::common::{text, time};
use crate::render::Table;

const COLUMNS: [&str; 8] = ["link", "from", "to", "state", "lag", "rows", "dead letters", "runner"];
/// A lag of at least this many milliseconds is shown in whole seconds.
const COARSE_MS: u64 = 10_000;

/// Runs `link list`.
pub async fn list(global: &Global) -> Ended {
    let links = global.connect().await?.admin().links().await?;
    if global.json() {
        global.say_rows(links.iter().map(to_json).collect())?;
    } else if links.is_empty() {
        say!("there are no links; `trivet link create` adds one");
    } else {
        let mut table = Table::new(&COLUMNS);
        links.iter().for_each(|link| table.row(cells(link).into()));
        say_text!("{}", table.render());

        for link in &links {
            if let Some(error) = &link.status.error {
                say!("{}: {error}", link.name);
            }
        }
    }
    Ok(Exit::Ok)
}

/// Runs `link describe`.
pub async fn describe(name: &str, global: &Global) -> Ended {
    let link = find(&global.connect().await?, name).await?;
    if global.json() {
        say!("{}", to_json(&link));
        return Ok(Exit::Ok);
    }

    let mut table = Table::new(&[]);
    for (label, cell) in COLUMNS.into_iter().zip(cells(&link)).chain(details(&link)) {
        for (index, line) in cell.split('\n').enumerate() {
            table.row(vec![if index == 0 { label } else { "" }.to_owned(), line.to_owned()]);
        }
    }

    let definition = toml::to_string(&Definitions { links: [(link.name, link.row.link)].into() });
    say_text!("{}\n{}", table.render(), definition.map_err(|error| Stop::error(error.to_string()))?);
    Ok(Exit::Ok)
}

/// Runs `link bad`.
pub async fn dead_letters(name: &str, global: &Global) -> Ended {
    let client = global.connect().await?;
    let letters = trivet_link::dead_letters(&client, find(&client, name).await?.row.id).await?;

    if global.json() {
        global.say_rows(letters.into_iter().map(letter_json).collect())?;
    } else if letters.is_empty() {
        say!("link {name} has no dead letters");
    } else {
        let mut table = Table::new(&["key", "version", "reason"]);
        for DeadLetter { key, version, reason, from, table: fed, .. } in letters {
            let reason = from.map(|table| table + ": ").unwrap_or_default() + &reason;
            let key = fed.map(|name| name + " ").unwrap_or_default() + &text::show(&key);
            table.row(vec![key, version.to_string(), reason]);
        }
        say_text!("{}", table.render());
    }
    Ok(Exit::Ok)
}

fn lag_ms(link: &LinkReport) -> u64 {
    u64::try_from(link.lag().as_millis()).unwrap_or(u64::MAX)
}

fn cells(link: &LinkReport) -> [String; COLUMNS.len()] {
    let lag_ms = lag_ms(link);
    let [from, to] = link.row.link.ends();
    [
        link.name.clone(),
        from,
        to,
        link.state().as_str().to_owned(),
        if lag_ms < COARSE_MS { format!("{lag_ms}ms") } else { time::show_duration_ms(lag_ms / 1_000 * 1_000) },
        link.status.rows.to_string(),
        link.status.bad_rows.to_string(),
        link.status.runner.clone(),
    ]
}

/// The parts of a status that only some links have.
fn details(link: &LinkReport) -> impl Iterator<Item = (&'static str, String)> {
    let LinkReport { row, status, .. } = link;
    let retained = status.retained.map(|log| match log.bytes_max {
        0 => format!("{} MiB, without a limit", log.bytes >> 20),
        limit => format!("{} MiB of at most {} MiB", log.bytes >> 20, limit >> 20),
    });
    let repaired = (row.link.is_source() && row.link.sql_tables().is_some() || status.mismatches > 0)
        .then(|| status.mismatches.to_string());

    let lines = |lines: Vec<String>| Some(lines.join("\n")).filter(|text| !text.is_empty());
    let details = [
        ("copying", lines(status.copies.iter().map(copy).collect())),
        ("repaired rows", repaired),
        ("retained log", retained),
        ("last verify", status.verification.as_ref().map(verification)),
        ("warning", lines(status.warnings.clone())),
        ("error", status.error.clone()),
    ];
    details.into_iter().filter_map(|(label, text)| Some((label, text?)))
}

/// Why a table is copied and how far that is, or what it waits for.
fn copy(LinkCopy { table, reason, rows_read, rows_estimate, rows_checked, error, .. }: &LinkCopy) -> String {
    if let Some(error) = error {
        return format!("{table} waits: {}", error.lines().next().unwrap_or_default());
    }

    let read = match rows_estimate {
        _ if *rows_checked > 0 => {
            format!("read {}, and checked {rows_checked} for deletions", text::count(*rows_read, "row"))
        }
        estimate if estimate > rows_read => format!("read {rows_read} of about {}", text::count(*estimate, "row")),
        _ => format!("read {}", text::count(*rows_read, "row")),
    };
    format!("{table}, because {reason}; {read}")
}

/// The result of a verification, and a line for each example.
pub fn verification(found: &Verification) -> String {
    let Verification { rows, missing, extra, different, examples, .. } = found;
    let result = match found.differences() {
        0 => "no differences".to_owned(),
        _ => format!("{missing} missing, {extra} extra, {different} different"),
    };
    let summary = format!("compared {}, {result}", text::count(*rows, "row"));
    examples.iter().fold(summary, |text, example| text + "\n  " + example)
}

/// A link as JSON.
pub fn to_json(link: &LinkReport) -> Value {
    let LinkReport { name, row, status, .. } = link;
    json!({
        "name": name, "id": row.id.to_string(), "direction": if row.link.is_source() { "source" } else { "sink" },
        "kind": row.kind, "table": row.link.table(), "connections": row.link.connections(),
        "state": link.state(), "runner": status.runner, "lag_ms": lag_ms(link), "rows": status.rows,
        "bad_rows": status.bad_rows, "mismatches": status.mismatches, "collisions": status.collisions,
        "retained_bytes": status.retained.map(|log| log.bytes),
        "retained_bytes_max": status.retained.map(|log| log.bytes_max),
        "verification": status.verification, "error": status.error, "cause": status.cause(),
        "tables": row.link.table_names().collect::<Vec<_>>(), "copies": status.copies, "warnings": status.warnings,
        "definition": row.link,
    })
}

fn letter_json(letter: DeadLetter) -> Value {
    let mut object = Map::new();
    text::insert(&mut object, "key", &letter.key);
    object.insert("version".into(), letter.version.to_string().into());
    object.insert("reason".into(), letter.reason.into());
    object.insert("table".into(), letter.table.into());
    object.insert("from".into(), letter.from.into());
    object.into()
}
