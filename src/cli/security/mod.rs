//! The commands of a secured cluster: `cert`, `role`, `user`, `token`, `auth`, `approve`, `plan`, `login` and `logout`.
//!
//! No command takes a secret as an argument, because other users of the machine can see arguments. Passwords come from
//! the terminal or from a file. Tokens come from the environment, from a file, or from the last login (`common::identity`).

pub mod approvals;
pub mod auth;
pub mod cert;
pub mod login;
pub mod role;
pub mod token;
pub mod user;

use trivet_wire::access::{AccessChange, AccessList};

use super::render;
use crate::common::exit::{Ended, Exit};
use crate::common::global::Global;

/// Makes a change, and prints `done`.
async fn change(global: &Global, change: AccessChange, done: &str) -> Ended {
    global.connect().await?.admin().change_access(change).await?;
    report(global, done)
}

fn report(global: &Global, done: &str) -> Ended {
    if global.json() {
        say!("{}", serde_json::json!({ "done": done }));
    } else {
        say!("{done}");
    }
    Ok(Exit::Ok)
}

async fn all(global: &Global) -> Ended<AccessList> {
    Ok(global.connect().await?.admin().access().await?)
}

/// Prints rows as a table, or as JSON with the columns as fields.
fn list<const N: usize>(
    global: &Global,
    columns: [&str; N],
    rows: impl Iterator<Item = [serde_json::Value; N]>,
) -> Ended {
    if global.json() {
        global.say_rows(rows.map(|row| columns.into_iter().zip(row).collect()).collect())?;
    } else {
        let mut table = render::Table::new(&columns);
        rows.for_each(|row| table.row(row.iter().map(cell).collect()));
        say_text!("{}", table.render());
    }
    Ok(Exit::Ok)
}

fn cell(value: &serde_json::Value) -> String {
    use serde_json::Value;
    match value {
        Value::Null => "-".into(),
        Value::Bool(yes) => if *yes { "yes" } else { "no" }.into(),
        Value::String(text) => text.clone(),
        Value::Array(items) => items.iter().map(cell).collect::<Vec<_>>().join(","),
        other => other.to_string(),
    }
}
