//! Plans the steps for roles. All roles get their new rights before any loses an old one, so that no call fails which
//! both the old and the new roles allow.

use trivet_base::access::{Grant, Policy, PolicyChange, Right};
use trivet_client::{Admin, CallerRights};
use trivet_wire::access::{AccessChange, RoleInfo};
use trivet_wire::admin::role_definition;
use trivet_wire::proto::v1::step::Request;
use trivet_wire::proto::v1::{self, ObjectKind};

use super::file::RoleFields;
use super::plan::{ApplyPlan, ApplyStep};
use crate::common::exit::Ended;

/// Creates roles, and grants rights.
pub fn grants(plan: &mut ApplyPlan<'_>) -> Ended<()> {
    for (place, desired) in &plan.file.roles {
        let name = place.get_ref();
        let info = |grants: &[Grant]| RoleInfo { name: name.clone(), grants: grants.iter().map(Into::into).collect() };
        let Some(old) = plan.read(ObjectKind::Role, name)?.map(RoleFields::grants) else {
            add(plan, name, Some(desired), AccessChange::CreateRole(info(desired)));
            continue;
        };

        let granted = without(desired, &old);
        if !granted.is_empty() {
            match Policy::default().changed(PolicyChange::CreateRole(name.clone(), [&old[..], &granted].concat()), 0) {
                Ok(both) => _ = add(plan, name, Some(&both.roles[name].grants), AccessChange::Grant(info(&granted))),
                Err(error) => plan.refuse(place, format!("role {name}: {}: remove the old ones first", error.message)),
            }
        }
    }
    Ok(())
}

/// Revokes rights. The roles that lose `users` come last, and those of the caller at the very end, because each step
/// needs that right.
pub fn revokes(plan: &mut ApplyPlan<'_>, caller: &CallerRights) -> Ended<()> {
    let mut all = Vec::new();
    for (place, desired) in &plan.file.roles {
        let old = plan.read(ObjectKind::Role, place.get_ref())?.map(RoleFields::grants).unwrap_or_default();
        all.push((place.get_ref(), desired, without(&old, desired)));
    }
    all.retain(|(_, _, revoked)| !revoked.is_empty());

    all.sort_by_key(|(name, _, revoked)| {
        let loses_users = revoked.iter().any(|grant| grant.allow.contains(&Right::Users));
        loses_users.then(|| caller.has_role(name))
    });

    for (name, desired, revoked) in all {
        let info = RoleInfo { name: name.clone(), grants: revoked.iter().map(Into::into).collect() };
        add(plan, name, Some(desired), AccessChange::Revoke(info));
    }
    Ok(())
}

/// Drops the roles that the file omits.
pub async fn prune_roles(plan: &mut ApplyPlan<'_>, admin: &Admin) -> Ended<()> {
    let names = plan.pruned(ObjectKind::Role, &plan.file.roles);
    if names.is_empty() {
        return Ok(());
    }

    let all = admin.access().await?;
    let users = all.users.iter().map(|user| (&user.name, &user.roles));
    let holders = users.chain(all.tokens.iter().map(|token| (&token.name, &token.roles)));

    for name in names {
        if let Some((holder, _)) = holders.clone().find(|(_, roles)| roles.contains(&name)) {
            plan.obstacles
                .push(format!("{holder} has the role {name}: add the role to the file, or change {holder} first"));
        }
        add(plan, &name, None, AccessChange::DropRole(name.clone())).loses("its grants are deleted");
    }
    Ok(())
}

fn add<'a>(
    plan: &'a mut ApplyPlan<'_>,
    name: &str,
    after: Option<&[Grant]>,
    change: AccessChange,
) -> &'a mut ApplyStep {
    let expected = vec![plan.change(ObjectKind::Role, name, after.map(role_definition).as_ref())];
    plan.add(expected, Request::ChangeAccess(v1::AccessChange { change: Some(change) }))
}

/// The rights of `grants` that `others` lack for the same tables and prefix.
fn without(grants: &[Grant], others: &[Grant]) -> Vec<Grant> {
    let rest = |grant: &Grant| match others.iter().find(|it| it.tables == grant.tables && it.prefix == grant.prefix) {
        Some(other) => Grant { allow: &grant.allow - &other.allow, ..grant.clone() },
        None => grant.clone(),
    };
    grants.iter().map(rest).filter(|grant| !grant.allow.is_empty()).collect()
}
