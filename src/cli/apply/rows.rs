//! Plans the steps for rows, with one read for each table.

use std::collections::BTreeMap;

use bytes::Bytes;
use trivet_base::types::{self, Operation, Write};
use trivet_client::Client;
use trivet_wire::proto::v1::ObjectKind;

use super::file::Row;
use super::links;
use super::plan::{Action, Plan};
use crate::common::exit::{Ended, Stop};
use crate::common::global::Global;
use crate::common::limits::DryRun;

/// Puts the rows whose values differ.
pub async fn rows(plan: &mut Plan<'_>, client: &Client, global: &Global) -> Ended<()> {
    let (mut by_table, mut limits) = (BTreeMap::<&str, Vec<&Row>>::new(), DryRun::new(global));
    for row in &plan.file.rows {
        let action = types::Action::Put { value: row.text().into(), ttl_ms: None };
        let write = Write { operations: vec![Operation { key: row.key.clone().into(), action }], ..Write::default() };
        limits.check(write).await.map_err(|stop| Stop::error(plan.file.at(&row.table, stop.message)))?;
        by_table.entry(row.table.get_ref()).or_default().push(row);
    }
    let links = links::stored(plan)?;
    for (table, rows) in by_table {
        plan.need_table(&rows[0].table, table);
        if let Some((name, _)) = links.iter().find(|(_, (link, _))| link.is_source() && link.table() == table) {
            plan.refuse(&rows[0].table, format!("the link {name} feeds {table}: change the rows in its source"));
        }
        // A table that the plan creates has no id yet.
        let stored = if plan.object(ObjectKind::Table, table).is_some_and(|table| table.id != 0) {
            let keys: Vec<Bytes> = rows.iter().map(|row| row.key.clone().into()).collect();
            client.table(table).batch_get(&keys).await?.into_iter().map(|answer| answer.body).collect()
        } else {
            vec![None; rows.len()]
        };
        for (row, old) in rows.into_iter().zip(stored) {
            if old.as_ref().is_none_or(|old| !row.equals(&old.value)) {
                plan.push(Action::Row { table: table.to_owned(), key: row.key.clone(), old, value: row.text().into() });
            }
        }
    }
    Ok(())
}
