//! Finds the views whose definition in the file is stored, but does not serve.
//!
//! Such a view needs no step, so a plan without steps does not prove that the cluster matches the file.

use std::time::Duration;

use futures::{StreamExt, stream};
use trivet_base::catalog::change::name_of_next;
use trivet_base::runtime::{Attempts, Clock};
use trivet_base::types::{Reason, Result};
use trivet_client::Admin;
use trivet_wire::admin::{ViewDetails, ViewState};
use trivet_wire::proto::v1::{CatalogObject, ObjectKind};

use super::plan::ApplyPlan;

/// How long a run waits for views that are being built. So a check right after a small change passes.
const BUILD_WAIT_MAX: Duration = Duration::from_secs(10);
/// The poll interval of that wait.
const POLL_EVERY: Duration = Duration::from_millis(250);
/// Number of views that are described at the same time.
const VIEWS_AT_ONCE: usize = 16;

/// Notes the views of the file that do not serve by its definition, and warns of those that have stopped.
pub async fn find(plan: &mut ApplyPlan<'_>, admin: &Admin) {
    let clock = Clock::system();
    let deadline = clock.now() + BUILD_WAIT_MAX;
    let attempts = || Attempts::until(&clock, deadline, POLL_EVERY);

    let places = plan.file.views.keys();
    let views: Vec<_> =
        places.filter_map(|it| Some((it, plan.object(ObjectKind::View, it.get_ref())?.clone()))).collect();
    let descriptions = stream::iter(&views).map(|(_, object)| wait_for_build(admin, object, attempts()));
    let seen: Vec<_> = descriptions.buffered(VIEWS_AT_ONCE).collect().await;

    for ((place, object), seen) in views.iter().zip(seen) {
        let (serves, trouble) = match seen {
            Ok(view) => judge(object, &view),
            Err(error) => (false, Some(format!("cannot check whether the view {place} serves ({error})"))),
        };
        if let Some(trouble) = trouble {
            plan.warn(place, trouble);
        }
        if !serves {
            plan.pending.push(place.to_string());
        }
    }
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
            Ok(view) if view.state == ViewState::Building && stop_cause(&view).is_none() => {
                if !attempts.wait_for_next().await {
                    return Ok(view);
                }
            }
            seen => return seen,
        }
    }
}

fn stop_cause(view: &ViewDetails) -> Option<&str> {
    view.lags.iter().flatten().flat_map(|lag| &lag.stopped_at).map(|bad| bad.why.as_str()).next()
}
