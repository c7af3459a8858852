//! Sends the steps of a plan to the cluster.
//!
//! The command keeps no state. After a failure or a kill, the next run plans the differences that are left.

use trivet_base::types::{Error, Reason, Result, Test};
use trivet_client::Client;
use trivet_wire::proto::v1;
use trivet_wire::proto::v1::step::Request;

use super::plan::{Action, Step};
use super::show;
use crate::common::exit::{Ended, Stop};
use crate::common::global::Global;
use crate::link::check_start;

/// Has the cluster check the changes of tables before any step runs. They depend on its nodes and its feature level.
pub async fn rehearse(steps: &[Step], client: &Client) -> Ended<()> {
    for step in steps {
        let mut request = step.of_catalog().and_then(|step| step.request.clone());
        match &mut request {
            Some(Request::CreateTable(request)) => request.dry_run = true,
            Some(Request::AlterTable(request)) => request.dry_run = true,
            _ => continue,
        }
        // Another run may just have created the table. The conditions of the step decide about that.
        if let Err(error) = client.admin().run_step(&v1::Step { expected: Vec::new(), request }).await
            && error.reason != Reason::TableExists
        {
            return Err(Stop::from(error).about(format!("cannot {}", show::title(step))));
        }
    }
    Ok(())
}

/// Runs the steps in their order, until one fails. Counts the finished ones in `done`.
pub async fn run(steps: &[Step], done: &mut usize, client: &Client, global: &Global) -> Ended<()> {
    for step in steps {
        send(&step.action, client).await.map_err(|error| {
            let advice = match error.reason {
                Reason::ApprovalRequired => "request the approval with `trivet apply FILE --propose`",
                _ => "the next run plans the rest",
            };
            let stop = Stop::from(error).about(format!("cannot {}", show::title(step)));
            Stop { message: format!("{}\nsteps done: {done} of {}; {advice}", stop.message, steps.len()), ..stop }
        })?;
        *done += 1;
        if !global.json() {
            say_text!("{}", show::text(step));
        }
    }
    for step in steps.iter().filter_map(Step::of_catalog) {
        if let Some(Request::CreateLink(link)) = &step.request {
            check_start(&link.name, global).await?;
        }
    }
    Ok(())
}

async fn send(action: &Action, client: &Client) -> Result<()> {
    match action {
        Action::Catalog(step) => client.admin().run_step(step).await,
        Action::Row { table, key, old, value } => {
            let (table, test) =
                (client.table(&**table), old.as_ref().map_or(Test::Absent, |old| Test::Version(old.timestamp)));
            if table.compare_and_swap(key.clone(), test, Some(value.clone())).await?.body.applied
                || table.get(key.clone()).await?.body.is_some_and(|row| row.value == value)
            {
                return Ok(());
            }
            Err(Error::new(Reason::PreconditionFailed, "the row has changed since the plan was made: plan again"))
        }
    }
}
