//! `trivet approve`, the subcommands of `trivet plan`, and `trivet auth approvals`.

use clap::{Subcommand, ValueEnum};
use serde_json::json;
use trivet_wire::proto::v1::PlanInfo;

use super::{list, report};
use crate::common::exit::{Ended, Exit, Stop};
use crate::common::global::Global;
use crate::common::text::count;
use crate::common::time::show_time_ms;

/// Shows the plan of another user, and approves it with --yes.
///
/// You need a login, and the rights for all steps. The proposer then repeats the command that makes the change.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = "Examples:\n  trivet approve 3f9c2a71d04e\n  trivet approve 3f9c2a71d04e --yes")]
pub struct Approve {
    /// Id of the plan
    id: String,
    /// Confirm that you have read the steps
    #[arg(long)]
    yes: bool,
}

/// Lists and withdraws the changes that need approval.
#[derive(Clone, Debug, Subcommand)]
pub enum Verb {
    /// Lists your plans of the last day, and those that you have the rights for.
    #[command(after_help = "Example:\n  trivet plan list")]
    List,
    /// Shows all steps of a plan.
    #[command(after_help = "Example:\n  trivet plan show 3f9c2a71d04e")]
    Show {
        /// Id of the plan
        id: String,
    },
    /// Removes a plan, also an approved one. Its used steps stay in effect.
    #[command(after_help = "Example:\n  trivet plan withdraw 3f9c2a71d04e")]
    Withdraw {
        /// Id of the plan
        id: String,
    },
}

/// The argument of `trivet auth approvals`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum Mode {
    /// Changes need a second user
    On,
    /// Changes need only the rights
    Off,
}

/// Runs a `plan` subcommand.
pub async fn run(verb: Verb, global: &Global) -> Ended {
    let admin = global.connect().await?.admin();
    match verb {
        Verb::List => {
            let rows = admin.plans().await?.plans.into_iter().map(|plan| {
                let expires = show_time_ms(plan.expires_ms);
                let first = plan.steps.first().map(|step| &step.title);
                [
                    json!(plan.id),
                    json!(plan.state),
                    json!(plan.proposer),
                    json!(expires),
                    json!(plan.step_count),
                    json!(first),
                ]
            });
            list(global, ["id", "state", "proposer", "expires", "steps", "first"], rows)
        }
        Verb::Show { id } => show(global, &admin.plan(&id).await?),
        Verb::Withdraw { id } => {
            admin.withdraw(&id).await?;
            report(global, &format!("withdrew plan {id}"))
        }
    }
}

/// Runs `trivet approve`.
pub async fn approve(args: Approve, global: &Global) -> Ended {
    let admin = global.connect().await?.admin();
    if !args.yes {
        show(global, &admin.plan(&args.id).await?)?;
        return Err(Stop::usage("read the steps, then add --yes to approve them"));
    }

    let plan = admin.approve(&args.id).await?;
    show(global, &plan)?;
    if !global.json() {
        say!("{}", next_step(&plan));
    }
    Ok(Exit::Ok)
}

/// Runs `trivet auth approvals`.
pub(super) async fn set(mode: Option<Mode>, global: &Global) -> Ended {
    let admin = global.connect().await?.admin();
    let on = match mode.map(|mode| mode == Mode::On) {
        Some(on) => admin.set_approvals(on).await.map(|()| on)?,
        None => admin.plans().await?.on,
    };

    if global.json() {
        say!("{}", json!({ "approvals": on }));
    } else {
        say!("approvals are {}", if on { "on" } else { "off" });
    }
    Ok(Exit::Ok)
}

/// Prints the id of a new plan, and what its proposer does next.
pub fn report_proposed(global: &Global, plan: &PlanInfo) -> Ended {
    if global.json() {
        return show(global, plan);
    }
    say!("proposed plan {} with {}; {}", plan.id, count(plan.steps.len(), "step"), next_step(plan));
    Ok(Exit::Ok)
}

fn next_step(plan: &PlanInfo) -> String {
    match plan.approvals_missing {
        0 => format!("{} can now make the change", plan.proposer),
        1 => format!("ask another user to run `trivet approve {}`", plan.id),
        missing => format!("ask {missing} users to run `trivet approve {}`", plan.id),
    }
}

fn show(global: &Global, plan: &PlanInfo) -> Ended {
    let PlanInfo { id, hash, proposer, approvers, approvals_missing, state, steps, .. } = plan;
    let expires = show_time_ms(plan.expires_ms);
    if global.json() {
        let steps = steps.iter().map(|step| json!({ "title": step.title, "details": step.details, "used": step.used }));
        let plan = json!({
            "id": id, "hash": hash, "state": state, "proposer": proposer, "approvers": approvers,
            "approvals_missing": approvals_missing, "expires": expires, "steps": steps.collect::<Vec<_>>(),
        });
        say!("{plan}");
        return Ok(Exit::Ok);
    }

    say!("plan {id} of {proposer} is {state}; it expires at {expires}");
    if !approvers.is_empty() {
        say!("approved by {}", approvers.join(", "));
    }
    for (at, step) in steps.iter().enumerate() {
        say!("{}. {}{}", at + 1, if step.used { "(used) " } else { "" }, step.title);
        for line in &step.details {
            say!("     {line}");
        }
    }
    Ok(Exit::Ok)
}
