//! Sends the steps of a plan to the cluster.
//!
//! The command keeps no state. After a failure or a kill, the next run plans the differences that are left. A row that a
//! rule or a role refuses waits for the later steps, which may correct that rule or role.

use std::collections::VecDeque;
use std::time::Duration;

use bytes::Bytes;
use trivet_base::runtime::sleep;
use trivet_base::types::{Error, Reason, Result, Test, Versioned};
use trivet_client::Client;
use trivet_wire::proto::v1::step::Request;

use super::plan::{ApplyStep, StepAction};
use super::rows::{REFUSAL_ADVICE, is_refusal};
use super::show;
use super::waiting::Waiting;
use crate::common::exit::{Ended, Stop};
use crate::common::global::Global;
use crate::link::check_start;

/// How often a run repeats refused rows, while the nodes learn its rules and roles.
const RETRIES_MAX: usize = 10;
/// The pause before a refused row is repeated.
const RETRY_PAUSE: Duration = Duration::from_millis(200);

/// Runs the steps, until one fails. Counts the finished ones in `done`.
pub async fn run(
    steps: &[ApplyStep],
    done: &mut usize,
    mut waiting: Option<&mut Waiting<'_>>,
    client: &Client,
    global: &Global,
) -> Ended<()> {
    let mut left: VecDeque<&ApplyStep> = steps.iter().collect();
    let mut client = client.clone();
    let mut retries = if steps.iter().any(ApplyStep::changes_access) { RETRIES_MAX } else { 0 };

    while let Some(step) = left.pop_front() {
        if let Some(waiting) = &mut waiting
            && let Err(stop) = waiting.before(step, global).await
        {
            let message =
                format!("{}\nsteps done: {done} of {}; the next run plans the rest", stop.message, steps.len());
            return Err(Stop { message, ..stop });
        }

        let Err(error) = send(&step.action, &client).await else {
            *done += 1;
            if !global.json() {
                say_text!("{}", show::text(step));
            }
            continue;
        };

        let is_refused_row = step.catalog_change().is_none() && is_refusal(&error);
        if is_refused_row && left.iter().any(|later| later.changes_access()) {
            left.push_back(step);
        } else if is_refused_row && retries > 0 {
            retries -= 1;
            sleep(RETRY_PAUSE).await;
            // A client refuses calls by its cached rules, so use a new one.
            client = global.connect().await?;
            left.push_front(step);
        } else {
            let advice = if is_refused_row { REFUSAL_ADVICE } else { "the next run plans the rest" };
            let stop = Stop::from(error).about(format!("cannot {}", show::title(step)));
            let message = format!("{}\nsteps done: {done} of {}; {advice}", stop.message, steps.len());
            return Err(Stop { message, ..stop });
        }
    }

    for step in steps {
        if let Some(Request::CreateLink(link)) = step.request() {
            check_start(&link.name, link.alter, global).await?;
        }
    }
    Ok(())
}

async fn send(action: &StepAction, client: &Client) -> Result<()> {
    match action {
        StepAction::Catalog(step) => client.admin().run_step(step).await,
        StepAction::Row { table, key, old, value } => put(client, table, key, old.as_ref(), value).await,
        StepAction::UnreadRow(row) => {
            let table = row.table.get_ref().as_str();
            match client.table(table).get(row.key.clone()).await?.body {
                Some(old) if row.equals(&old.value) => Ok(()),
                old => put(client, table, &row.key, old.as_ref(), &row.text().into()).await,
            }
        }
    }
}

/// Writes a row if it still has the version of `old`.
async fn put(client: &Client, table: &str, key: &str, old: Option<&Versioned>, value: &Bytes) -> Result<()> {
    if super::shop_settings::is_setting(table, key)
        && client.admin().table(trivet_client::orders::schema::ORDER_KEYS).await.is_ok()
    {
        return super::shop_settings::write(client, key, value).await;
    }

    let table = client.table(table);
    let test = old.map_or(Test::Absent, |old| Test::Version(old.timestamp));

    // Another run of the same file may have written the value first, which is no conflict.
    if table.compare_and_swap(key.to_owned(), test, Some(value.clone())).await?.body.applied
        || table.get(key.to_owned()).await?.body.is_some_and(|row| row.value == value)
    {
        return Ok(());
    }
    Err(Error::new(Reason::PreconditionFailed, "the row has changed since the plan was made: plan again"))
}
