//! A view with cuts over the fed tables. One answer has all its rows, so it shows whether transactions are whole.

use std::collections::BTreeMap;

use serde_json::{Value, json};
use trivet_base::types::Row;

use super::databases::{Databases, Place, SETTLED, USERS};
use super::{ECHO, FED, LinkPlan, WHOLE, judge};

/// The tag of all rows of the view.
pub const TAG: &str = "eu";

/// The definition of the view. It fetches the echo of each row, if the run has that table.
pub fn definition(plan: &LinkPlan) -> String {
    let mut text = format!(
        "name = '{WHOLE}'\nkind = 'rekeyed'\nshards = 1\nwhole_transactions = true\n\
         [[sources]]\ntable = '{FED}'\npartition_by = 'region'\n"
    );
    if plan.has_echo {
        text += &format!("fetch.echo = {{ table = '{ECHO}', key = '{{region}}-{{id}}', include = ['w'] }}\n");
    }
    text
}

/// Checks that the rows are not older than a time.
pub fn judge_age(databases: &Databases, rows: &[Row], at: u64) -> Result<(), String> {
    let documents = judge::documents(rows);
    (0..USERS).try_for_each(|user| {
        let own = documents.iter().filter(|row| row["user"] == format!("u{user}"));
        let listed: Vec<Value> = own.map(|row| json!({ "id": row["id"], "w": row["w"] })).collect();
        judge::list(databases, user, &listed, at)
    })
}

/// Checks that the settled rows of each server, and their echoes, are those after one of its commits.
pub fn judge_transactions(databases: &Databases, rows: &[Row]) -> Result<(), String> {
    let mut found = [BTreeMap::new(), BTreeMap::new()];
    for row in judge::documents(rows) {
        let [id, w] = ["id", "w"].map(|field| row[field].as_u64().expect("a number"));
        if !SETTLED.contains(&id) {
            continue;
        }
        if row.get("echo").is_some_and(|echo| echo["w"] != w) {
            return Err(format!("the tables differ in {row}"));
        }
        found[Place::home(id).server].insert(id, w);
    }

    for (server, found) in databases.servers.iter().zip(found) {
        if !found.is_empty() && server.log.iter().all(|commit| commit.settled != found) {
            return Err(format!("no commit has left these ids with these writes: {found:?}"));
        }
    }
    Ok(())
}
