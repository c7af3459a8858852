//! `trivet link list`, `describe` and `bad`.

use serde_json::{Map, Value, json};
use trivet_base::types::LinkReport;
use trivet_link::DeadLetter;

use super::define::Definitions;
use super::find;
use crate::common::exit::{Ended, Exit, Stop};
use crate::common::global::Global;
use crate::common::{text, time};
use crate::render::Table;

const COLUMNS: [&str; 8] = ["link", "table", "connection", "state", "lag", "rows", "dead letters", "runner"];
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
    for (label, cell) in COLUMNS.into_iter().zip(cells(&link)).chain(link.status.error.map(|error| ("error", error))) {
        table.row(vec![label.to_owned(), cell]);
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
        for DeadLetter { key, version, reason } in letters {
            table.row(vec![text::show(&key), version.to_string(), reason]);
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
    [
        link.name.clone(),
        link.row.link.from.table.clone(),
        link.row.link.to.connection.clone(),
        link.state().as_str().to_owned(),
        if lag_ms < COARSE_MS { format!("{lag_ms}ms") } else { time::show_duration_ms(lag_ms / 1_000 * 1_000) },
        link.status.rows.to_string(),
        link.status.bad_rows.to_string(),
        link.status.runner.clone(),
    ]
}

/// A link as JSON.
pub fn to_json(link: &LinkReport) -> Value {
    let LinkReport { name, row, status, .. } = link;
    json!({
        "name": name, "id": row.id.to_string(), "table": row.link.from.table, "connection": row.link.to.connection,
        "state": link.state(), "runner": status.runner, "lag_ms": lag_ms(link), "rows": status.rows,
        "bad_rows": status.bad_rows, "error": status.error, "definition": row.link,
    })
}

fn letter_json(letter: DeadLetter) -> Value {
    let mut object = Map::new();
    text::insert(&mut object, "key", &letter.key);
    object.insert("version".into(), letter.version.to_string().into());
    object.insert("reason".into(), letter.reason.into());
    object.into()
}
