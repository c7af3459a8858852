//! Checks the caller's rights for all steps, and the rules for all rows, before the first step runs.
//!
//! A plan can change the rules and the caller's own roles. So the check follows the order of `steps`, which repeats a
//! refused row last.

use trivet_base::access::{Keys, Need, Right};
use trivet_base::types::{Error, Result};
use trivet_client::CallerRights;
use trivet_wire::proto::v1::step::Request;
use trivet_wire::proto::v1::{self, ObjectKind};

use super::file::RoleFields;
use super::plan::{ApplyStep, StepAction};
use super::row_rules::RowRules;
use super::rows::REFUSAL_ADVICE;
use super::show;
use crate::common::exit::Stop;
use crate::common::rights::require_for_link;

/// The steps that the cluster would refuse.
pub struct Refusals {
    /// The first step that lacks a right.
    pub by_rights: Option<Stop>,
    /// The first row that a rule refuses.
    pub by_rules: Option<Stop>,
}

/// Finds the steps that the cluster would refuse for a missing right or by a rule.
pub fn check(steps: &[ApplyStep], mut rights: CallerRights, mut rules: RowRules<'_>) -> Refusals {
    let refusal = |step: &ApplyStep, error: Error| Stop::from(error).about(format!("cannot {}", show::title(step)));

    let mut by_rights = None;
    let mut refused_rows = Vec::new();
    for step in steps {
        let allowed = require(&rights, &step.action).and_then(|()| rules.admit(&step.action));
        let Some(change) = step.catalog_change() else {
            refused_rows.extend(allowed.is_err().then_some(step));
            continue;
        };
        by_rights = by_rights.or(allowed.err().map(|error| refusal(step, error)));

        rules.assume(change);
        for role in change.expected.iter().filter(|object| object.kind() == ObjectKind::Role) {
            let grants = serde_json::from_str(&role.after).map(RoleFields::grants).unwrap_or_default();
            rights.assume_role(&role.name, grants);
        }
    }

    // A run repeats refused rows at the end, so only the final rules and roles decide about them.
    let mut by_rules = None;
    for step in refused_rows {
        let with_advice = |error| {
            let stop = refusal(step, error);
            Stop { message: format!("{}\n{REFUSAL_ADVICE}", stop.message), ..stop }
        };
        by_rights = by_rights.or(require(&rights, &step.action).err().map(with_advice));
        by_rules = by_rules.or(rules.admit(&step.action).err().map(with_advice));
    }
    Refusals { by_rights, by_rules }
}

fn require(rights: &CallerRights, action: &StepAction) -> Result<()> {
    let (table, key) = match action {
        StepAction::Catalog(step) => return require_for_catalog(rights, step),
        StepAction::Row { table, key, .. } => (table, key),
        StepAction::UnreadRow(row) => (row.table.get_ref(), &row.key),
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

    // The first object is the subject of the step. Further tables are the sources of a view, or a new family.
    let has_sources = matches!(step.request, Some(Request::CreateView(_)));
    step.expected.iter().enumerate().try_for_each(|(index, object)| {
        rights.require(match object.kind() {
            ObjectKind::Table if index > 0 && has_sources => Need::Table(Right::Read, &object.name, Keys::ALL),
            ObjectKind::Table | ObjectKind::View => Need::Table(Right::Schema, &object.name, Keys::ALL),
            ObjectKind::Role => Need::Cluster(Right::Users),
            ObjectKind::Setting | ObjectKind::Link | ObjectKind::Rule | ObjectKind::Unspecified => {
                Need::Cluster(Right::Cluster)
            }
        })
    })
}
