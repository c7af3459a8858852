//! Checks the caller's rights for all steps, before the first one runs.
//!
//! A plan can change the caller's own roles. So the check follows the order of `steps`, which repeats a refused row last.

use trivet_base::access::{Keys, Need, Right};
use trivet_base::types::{Error, Result};
use trivet_client::CallerRights;
use trivet_wire::proto::v1::step::Request;
use trivet_wire::proto::v1::{self, ObjectKind};

use super::file::RoleFields;
use super::plan::{Action, Step};
use super::show;
use crate::common::exit::{Ended, Stop};
use crate::common::rights::require_for_link;

/// Fails if the cluster would refuse a step for a missing right.
pub fn check(steps: &[Step], mut rights: CallerRights) -> Ended<()> {
    let refusal = |step: &Step, error: Error| Stop::from(error).about(format!("cannot {}", show::title(step)));

    let mut refused_rows = Vec::new();
    for step in steps {
        let allowed = require(&rights, &step.action);
        let Some(change) = step.of_catalog() else {
            refused_rows.extend(allowed.is_err().then_some(step));
            continue;
        };
        allowed.map_err(|error| refusal(step, error))?;

        for role in change.expected.iter().filter(|object| object.kind() == ObjectKind::Role) {
            let grants = serde_json::from_str(&role.after).map(RoleFields::grants).unwrap_or_default();
            rights.assume_role(&role.name, grants);
        }
    }

    refused_rows.into_iter().try_for_each(|step| require(&rights, &step.action).map_err(|error| refusal(step, error)))
}

fn require(rights: &CallerRights, action: &Action) -> Result<()> {
    let (table, key) = match action {
        Action::Catalog(step) => return require_for_catalog(rights, step),
        Action::Row { table, key, .. } => (table, key),
        Action::UnreadRow(row) => (row.table.get_ref(), &row.key),
    };

    // The put has a condition, which needs the right to read.
    let keys = Keys::Under(key.as_bytes());
    rights.require(Need::Table(Right::Write, table, keys))?;
    rights.require(Need::Table(Right::Read, table, keys))
}

fn require_for_catalog(rights: &CallerRights, step: &v1::Step) -> Result<()> {
    if let Some(Request::CreateLink(request)) = &step.request {
        return require_for_link(rights, &request.link()?);
    }

    // The first object is the subject of the step. Further tables are the sources of a view.
    step.expected.iter().enumerate().try_for_each(|(index, object)| {
        rights.require(match object.kind() {
            ObjectKind::Table if index > 0 => Need::Table(Right::Read, &object.name, Keys::ALL),
            ObjectKind::Table | ObjectKind::View => Need::Table(Right::Schema, &object.name, Keys::ALL),
            ObjectKind::Role => Need::Cluster(Right::Users),
            ObjectKind::Setting | ObjectKind::Link | ObjectKind::Rule | ObjectKind::Unspecified => {
                Need::Cluster(Right::Cluster)
            }
        })
    })
}
