//! Lets the cluster check a plan before any step runs, so that a file is rarely applied in part.
//!
//! Tables depend on the nodes, links on the runners and on other links, and all steps on approvals.

use serde::Deserialize;
use serde_json::Value;
use trivet_base::types::{Link, MirrorRole, Reason};
use trivet_client::Client;
use trivet_wire::proto::v1::step::Request;
use trivet_wire::proto::v1::{self, EarlierChanges, EarlierLink, ObjectKind, ProposedStep};

use super::export::fields;
use super::plan::{ApplyPlan, ApplyStep, StepAction};
use super::show;
use crate::common::exit::{Ended, Stop};
use crate::common::pair;

/// Notes the steps that only the primary of a pair can take. The dry run decides about other settings of a table.
pub async fn refuse_mirrored(plan: &mut ApplyPlan<'_>, client: &Client) {
    let is_mirrored = |step: &&ApplyStep| {
        matches!(step.action, StepAction::Row { .. })
            || matches!(step.request(), Some(Request::CreateTable(_) | Request::CreateView(_) | Request::DropTable(_)))
    };
    let titles: Vec<String> = plan.steps.iter().filter(is_mirrored).map(show::title).collect();

    if !titles.is_empty()
        && let Some(role) = pair::role(client).await.filter(|&role| role != MirrorRole::Primary)
    {
        let role = role.in_words();
        let advice = "apply the file to the primary first, then run `trivet mirror wait`";
        plan.obstacles.extend(titles.iter().map(|title| format!("cannot {title}: this cluster is {role}; {advice}")));
    }
}

/// Sends the changes of tables and the new links as dry runs.
pub async fn rehearse(steps: &[ApplyStep], client: &Client) -> Ended<()> {
    let mut earlier = EarlierChanges::default();
    // The tables that earlier steps free from the link that feeds them, and those that they prepare for a link.
    let mut freed = Vec::new();
    let mut prepared = Vec::new();

    // A dry run does not see the effects of earlier steps, so its request must account for them.
    for step in steps {
        let Some(v1::Step { expected, mut request }) = step.catalog_change().cloned() else { continue };
        match &mut request {
            Some(Request::ChangeLink(request)) => {
                earlier.dropped.push(request.name.clone());
                let old = Link::deserialize(Value::from(fields(ObjectKind::Link, &expected[0].before)));
                freed.extend(old.iter().filter(|link| link.is_source()).flat_map(Link::table_names).map(str::to_owned));
                continue;
            }
            Some(Request::CreateTable(request)) => {
                request.dry_run = true;
                prepared.push(request.name.clone());
            }
            // The plan has checked these against the results of the earlier steps.
            Some(Request::AlterTable(request))
                if step.shown.is_some() && needs_earlier_step(steps, &expected, request) =>
            {
                continue;
            }
            Some(Request::AlterTable(request)) => {
                request.dry_run = true;
                if request.default_ttl_ms == Some(0) {
                    prepared.push(request.name.clone());
                } else if freed.contains(&request.name) {
                    request.default_ttl_ms = None;
                }
            }
            Some(Request::CreateLink(request)) => {
                earlier.prepares_table =
                    request.link()?.table_names().any(|table| prepared.contains(&table.to_owned()));
                request.dry_run = Some(earlier.clone());
                earlier
                    .created
                    .push(EarlierLink { name: request.name.clone(), definition: request.definition.clone() });
            }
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

/// Whether another step may make a change of locality valid: it creates or alters one of the tables, or creates a view
/// that is partitioned by the new owner.
fn needs_earlier_step(steps: &[ApplyStep], tables: &[v1::ExpectedObject], request: &v1::AlterTableRequest) -> bool {
    let mut changed = steps
        .iter()
        .filter_map(ApplyStep::catalog_change)
        .flat_map(|step| &step.expected)
        .filter(|it| it.before != it.after);
    changed.any(|object| match object.kind() {
        ObjectKind::Table => {
            (object.before.is_empty() || request.beside.is_some())
                && tables.iter().any(|table| table.name == object.name)
        }
        ObjectKind::View => {
            let view: Value = serde_json::from_str(&object.after).unwrap_or_default();
            let source = &view["sources"][0];
            source["table"] == request.name && source["partition_by"] == request.owner()
        }
        _ => false,
    })
}

/// The calls that can need approval.
pub fn calls(steps: &[ApplyStep]) -> Vec<ProposedStep> {
    let calls = steps.iter().filter_map(|step| step.catalog_change()?.call());
    calls.map(|(method, request)| ProposedStep { method: method.into(), request }).collect()
}

/// Fails if a step lacks an approval that it needs.
pub async fn check_approvals(steps: &[ApplyStep], client: &Client) -> Ended<()> {
    let calls = calls(steps);
    if calls.is_empty() {
        return Ok(());
    }
    Ok(client.admin().check_approved(calls).await?)
}
