//! Finds the views whose definition in the file is stored, but does not serve.
//!
//! Such a view needs no step, so a plan without steps does not prove that the cluster matches the file.

use std::time::Duration;

use futures::{StreamExt, stream};
use trivet_base::catalog::change::name_of_next;
use trivet_base::runtime::{Attempts, Clock, Instant};
use trivet_base::types::{Reason, Result};
use trivet_client::Admin;
use trivet_wire::admin::{ViewDetails, ViewState};
use trivet_wire::proto::v1::{CatalogObject, ObjectKind};

use super::file::ApplyFile;
use super::plan::ApplyPlan;

/// How long a run waits for views that are being built. So a check right after a small change passes.
const BUILD_WAIT_MAX: Duration = Duration::from_secs(10);
/// The poll interval of that wait.
const POLL_EVERY: Duration = Duration::from_millis(250);
/// Number of views that are described at the same time.
const VIEWS_AT_ONCE: usize = 16;

/// Notes the views of the file that do not serve by its definition, and warns of those that have stopped.
pub async fn find(plan: &mut ApplyPlan<'_>, admin: &Admin) {
    let places = plan.file.views.keys();
    let views: Vec<_> =
        places.filter_map(|it| Some((it, plan.object(ObjectKind::View, it.get_ref())?.clone()))).collect();
    let deadline = Clock::system().now() + BUILD_WAIT_MAX;
    let verdicts = judge_all(views.iter().map(|(_, object)| object).collect(), admin, deadline).await;

    for ((place, _), (serves, trouble)) in views.iter().zip(verdicts) {
        if let Some(trouble) = trouble {
            plan.warn(place, trouble);
        }
        if !serves {
            plan.pending.push(place.to_string());
        }
    }
}

/// Waits for the builds of the file's views. Returns the cause for each view that does not serve by its definition.
pub async fn wait_until(file: &ApplyFile, objects: &[CatalogObject], admin: &Admin, deadline: Instant) -> Vec<String> {
    let is_declared = |it: &&CatalogObject| it.kind() == ObjectKind::View && file.views.contains_key(it.name.as_str());
    let views: Vec<&CatalogObject> = objects.iter().filter(is_declared).collect();
    let verdicts = judge_all(views.clone(), admin, deadline).await;

    let unexplained = |name: &str| format!("the view {name} does not serve yet; see `trivet view describe {name}`");
    let failed = views.iter().zip(verdicts).filter(|(_, (serves, _))| !serves);
    failed.map(|(view, (_, trouble))| trouble.unwrap_or_else(|| unexplained(&view.name))).collect()
}

/// The result of [`judge`] for each view, once its build has ended or the deadline has passed.
async fn judge_all(views: Vec<&CatalogObject>, admin: &Admin, deadline: Instant) -> Vec<(bool, Option<String>)> {
    let clock = Clock::system();
    let attempts = || Attempts::until(&clock, deadline, POLL_EVERY);
    let descriptions = stream::iter(&views).map(|object| wait_for_build(admin, object, attempts()));
    let seen: Vec<_> = descriptions.buffered(VIEWS_AT_ONCE).collect().await;

    let verdict = |(object, seen): (&&CatalogObject, Result<ViewDetails>)| match seen {
        Ok(view) => judge(object, &view),
        Err(error) => (false, Some(format!("cannot check whether the view {} serves ({error})", object.name))),
    };
    views.iter().zip(seen).map(verdict).collect()
}

/// Whether the newest definition of a view serves, and the warning about it. The plan has warned of pauses.
fn judge(object: &CatalogObject, view: &ViewDetails) -> (bool, Option<String>) {
    let table = &view.table.table;
    if u64::from(table.id.0) != object.id {
        return (false, Some(format!("the view {} has changed meanwhile: run the command again", object.name)));
    }

    let name = &table.name;
    let is_built = view.lags.iter().flatten().all(|lag| !lag.building);
    let (is_readable, trouble) = match view.state {
        ViewState::Ready => (true, None),
        ViewState::Paused => (is_built, None),
        ViewState::Building | ViewState::Rebuilding => (false, Some("is still being built".to_owned())),
    };
    let trouble = stop_cause(view).map(|why| format!("has stopped at a bad document ({why})")).or(trouble);
    let warning = trouble.map(|trouble| format!("the view {name} {trouble}; see `trivet view describe {name}`"));
    (is_readable && *name == object.name, warning)
}

/// Describes the newest definition of a view, once its build has ended or stopped, or the time is over.
async fn wait_for_build(admin: &Admin, object: &CatalogObject, mut attempts: Attempts) -> Result<ViewDetails> {
    let mut name = if object.replaced.is_empty() { object.name.clone() } else { name_of_next(&object.name) };
    loop {
        match admin.view(&name).await {
            // The replacement has taken the name of the view, or was dropped.
            Err(error) if error.reason == Reason::UnknownTable && name != object.name => name.clone_from(&object.name),
            Ok(view) if is_on_its_way(object, &view) && stop_cause(&view).is_none() => {
                if !attempts.wait_for_next().await {
                    return Ok(view);
                }
            }
            seen => return seen,
        }
    }
}

/// Whether a view is being built, or is a complete replacement that has yet to take its name.
fn is_on_its_way(object: &CatalogObject, view: &ViewDetails) -> bool {
    view.state == ViewState::Building || (view.state == ViewState::Ready && view.table.table.name != object.name)
}

fn stop_cause(view: &ViewDetails) -> Option<&str> {
    view.lags.iter().flatten().flat_map(|lag| &lag.stopped_at).map(|bad| bad.why.as_str()).next()
}
