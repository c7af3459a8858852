//! Plans the step for the settings. Only the nodes know the keys and their ranges, so a dry run checks the new values.

use serde_json::json;
use trivet_base::types::{Error, Reason};
use trivet_client::Admin;
use trivet_wire::admin::SettingsChange;
use trivet_wire::proto::v1::ObjectKind;
use trivet_wire::proto::v1::step::Request;

use super::plan::ApplyPlan;
use crate::common::exit::{Ended, Stop};

/// Sets and resets settings, in one step.
pub async fn settings(plan: &mut ApplyPlan<'_>, admin: &Admin) -> Ended<()> {
    let file = plan.file;
    let expect = |key: &str, value: &str| plan.change(ObjectKind::Setting, key, Some(&json!({"value": value})));
    let differs = |(key, value): &(String, String)| expect(key, value) != plan.keep(ObjectKind::Setting, key);
    let set = file.settings.iter().map(|(key, value)| (key.to_string(), value.clone())).filter(differs).collect();
    let mut change = SettingsChange { set, reset: plan.pruned(ObjectKind::Setting, &file.settings), dry_run: true };

    // The dry run returns the values in their canonical form, which may turn out to equal the stored ones.
    if !change.set.is_empty() {
        match admin.change_settings(&change).await {
            Ok(normal) => {
                change.set =
                    normal.changes.into_iter().filter_map(|it| Some((it.key, it.after?))).filter(differs).collect()
            }
            // A caller that may only read still gets the differences.
            Err(error) if error.reason == Reason::PermissionDenied => {}
            Err(error) => return Err(locate(error, plan, admin).await),
        }
    }

    let mut expected: Vec<_> = change.set.iter().map(|(key, value)| expect(key, value)).collect();
    expected.extend(change.reset.iter().map(|key| plan.change(ObjectKind::Setting, key, None)));
    if !expected.is_empty() {
        let resets = !change.reset.is_empty();
        let step = plan.add(expected, Request::ChangeSettings(SettingsChange { dry_run: false, ..change }.into()));
        if resets {
            step.loses("each node returns to its own value of a dropped setting");
        }
    }
    Ok(())
}

/// Adds the line of the setting that the nodes refuse. A dry run of each single setting finds it.
async fn locate(error: Error, plan: &ApplyPlan<'_>, admin: &Admin) -> Stop {
    if error.reason != Reason::InvalidRequest {
        return error.into();
    }

    for (key, value) in &plan.file.settings {
        let set = [(key.to_string(), value.clone())].into();
        let single = SettingsChange { set, reset: Vec::new(), dry_run: true };
        match admin.change_settings(&single).await {
            Ok(_) => {}
            Err(own) if own.reason == Reason::InvalidRequest => return Stop::error(plan.file.at(key, own.message)),
            Err(_) => break,
        }
    }
    error.into()
}
