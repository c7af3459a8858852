//! Plans the steps for rows, with one read for each table.
//!
//! A bad rule or role may refuse that read. It must not block the file that corrects it, so such rows are compared later.

use std::collections::BTreeMap;

use bytes::Bytes;
use trivet_base::types::{self, Error, Operation, Reason, Write};
use trivet_client::Client;
use trivet_wire::proto::v1::ObjectKind;

use super::file::DeclaredRow;
use super::plan::{ApplyPlan, ApplyStep, StepAction};
use super::{links, shop_settings};
use crate::common::exit::{Ended, Stop};
use crate::common::global::Global;
use crate::common::limits::DryRun;
use trivet_client::orders::schema::ORDER_KEYS;

/// The next step for a row that stays refused.
pub const REFUSAL_ADVICE: &str = "correct the rule or the role, or remove the row from the file";

/// Puts the rows whose values differ. Returns the rows whose read was refused.
pub async fn rows(plan: &mut ApplyPlan<'_>, client: &Client, global: &Global) -> Ended<Vec<(DeclaredRow, Error)>> {
    let mut by_table = BTreeMap::<&str, Vec<&DeclaredRow>>::new();
    let mut limits = DryRun::new(global);
    for row in plan.file.rows.iter().filter(|row| !shop_settings::is_superseded(row, &plan.file.rows)) {
        let action = types::Action::Put { value: row.text().into(), ttl_ms: None };
        let write = Write { operations: vec![Operation { key: row.key.clone().into(), action }], ..Write::default() };
        limits.check(write).await.map_err(|stop| Stop::error(plan.file.at(&row.table, stop.message)))?;
        by_table.entry(row.table.get_ref()).or_default().push(row);
    }

    let links = links::stored(plan)?;
    let mut unread = Vec::new();
    for (table, rows) in by_table {
        plan.need_table(&rows[0].table, table);
        if let Some((name, _)) =
            links.iter().find(|(_, (link, _))| link.is_source() && link.table_names().any(|fed| fed == table))
        {
            plan.refuse(&rows[0].table, format!("the link {name} feeds {table}: change the rows in its source"));
        }

        // A table that the plan creates has no id yet.
        let stored = if plan.object(ObjectKind::Table, table).is_some_and(|table| table.id != 0) {
            let has_shop = plan.object(ObjectKind::Table, ORDER_KEYS).is_some_and(|table| table.id != 0);
            match stored_rows(client, table, &rows, has_shop).await {
                Err(error) if is_refusal(&error) => {
                    unread.extend(rows.into_iter().map(|row| (row.clone(), error.clone())));
                    continue;
                }
                stored => stored?,
            }
        } else {
            vec![None; rows.len()]
        };

        for (row, old) in rows.into_iter().zip(stored) {
            if old.as_ref().is_none_or(|old| !row.equals(&old.value)) {
                plan.push(StepAction::Row {
                    table: table.to_owned(),
                    key: row.key.clone(),
                    old,
                    value: row.text().into(),
                });
            }
        }
    }
    Ok(unread)
}

async fn stored_rows(
    client: &Client,
    table: &str,
    rows: &[&DeclaredRow],
    has_shop: bool,
) -> types::Result<Vec<Option<types::Versioned>>> {
    let keys: Vec<Bytes> = rows.iter().map(|row| row.key.clone().into()).collect();
    let mut stored = Vec::from_iter(client.table(table).batch_get(&keys).await?.into_iter().map(|answer| answer.body));

    for (row, stored) in
        rows.iter().zip(&mut stored).filter(|(row, _)| has_shop && shop_settings::is_setting(table, &row.key))
    {
        *stored = Some(shop_settings::read(client, &row.key, &row.text()).await?);
    }
    Ok(stored)
}

/// Adds the steps for rows whose read was refused. Fails unless an earlier step can end the refusal.
pub fn unread_rows(plan: &mut ApplyPlan<'_>, unread: Vec<(DeclaredRow, Error)>) -> Ended<()> {
    for (row, error) in unread {
        let subject = format!("cannot read row {} {}", row.table, row.key);
        if !plan.steps.iter().any(ApplyStep::changes_access) {
            let stop = Stop::from(error).about(plan.file.at(&row.table, subject));
            return Err(Stop { message: format!("{}\n{REFUSAL_ADVICE}", stop.message), ..stop });
        }

        plan.warn(&row.table, format!("{subject} ({error}); a run compares it after it has changed rules and roles"));
        plan.push(StepAction::UnreadRow(row));
    }
    Ok(())
}

/// Whether a rule or a missing right has caused the error.
pub fn is_refusal(error: &Error) -> bool {
    matches!(error.reason, Reason::RefusedByRule | Reason::RateLimited | Reason::PermissionDenied)
}
