//! The rights of this client, so that work of several steps can fail before its first change.
//!
//! The nodes still check each call. This check uses the same code on the grants that a node has reported.

use trivet_base::access::{Credential, Grant, Keys, Need, Policy, Right, Role, User};
use trivet_base::types::Result;
use trivet_wire::access::{AccessList, WhoAmIResponse};

use crate::admin::Admin;

/// The roles of one caller. All checks pass for a caller without roles, such as a node, and if this build cannot
/// read the grants.
#[derive(Clone, Debug, Default)]
pub struct CallerRights {
    /// Has the caller as its only user, if the grants are known.
    policy: Policy,
}

impl Admin {
    /// Returns the rights of this client.
    #[doc(hidden)]
    pub async fn rights(&self) -> Result<CallerRights> {
        // Roles need TLS.
        if self.core.options.tls.is_none() {
            return Ok(CallerRights::default());
        }
        Ok(CallerRights::reported(self.who_am_i().await?).unwrap_or_default())
    }
}

impl CallerRights {
    /// `None` if the grants are missing, or name a right that this build does not know.
    fn reported(caller: WhoAmIResponse) -> Option<CallerRights> {
        if caller.role_grants.is_empty() {
            return None;
        }

        let mut policy = Policy::default();
        let built_in = AccessList::from(&policy).roles;
        for role in caller.role_grants.into_iter().filter(|role| !built_in.contains(role)) {
            let grants = role.grants.into_iter().map(Grant::try_from).collect::<Result<_>>().ok()?;
            policy.roles.insert(role.name, Role { grants });
        }
        policy.users.insert(caller.name, User { roles: caller.roles, password_hash: None });
        Some(CallerRights { policy })
    }

    /// Fails with `PERMISSION_DENIED`, as a node would, unless the caller meets a need.
    pub fn require(&self, need: Need<'_>) -> Result<()> {
        let Some(name) = self.policy.users.keys().next() else { return Ok(()) };
        let credential = Credential::Certificate(name.clone());
        self.policy.identify(&credential, 0)?.require(need)
    }

    /// Fails unless the caller has a right on some keys of a table. This suits work whose keys are not known yet.
    pub fn require_for_some_keys(&self, right: Right, table: &str) -> Result<()> {
        let under = |prefix: &str| self.require(Need::Table(right, table, Keys::Under(prefix.as_bytes())));
        let mut grants = self.policy.roles.values().flat_map(|role| &role.grants);
        if grants.any(|grant| under(&grant.prefix).is_ok()) { Ok(()) } else { under("") }
    }

    /// Whether the caller is known to have this role.
    pub fn has_role(&self, role: &str) -> bool {
        self.policy.users.values().any(|user| user.roles.iter().any(|own| own == role))
    }

    /// Assumes that a role has these grants from now on.
    pub fn assume_role(&mut self, role: &str, grants: Vec<Grant>) {
        self.policy.roles.insert(role.to_owned(), Role { grants });
    }
}
