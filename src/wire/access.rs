//! The messages of the service `trivet.v1.Auth`, and their conversion from and to the policy.

pub use super::proto::v1::access_change::Change as AccessChange;
pub use super::proto::v1::{
    AccessList, AnonymousCaller, AuditedTables, CallersResponse, GrantInfo, IssuedToken, LoginRequest, NewToken,
    RoleInfo, TokenInfo, TokenRenewal, UserChange, UserInfo, WhoAmIResponse,
};
use trivet_base::access::{Grant, Policy, built_in_roles};
use trivet_base::types::{Error, Result};

impl TryFrom<GrantInfo> for Grant {
    type Error = Error;

    fn try_from(GrantInfo { tables, prefix, allow }: GrantInfo) -> Result<Grant> {
        Ok(Grant { tables, prefix, allow: allow.iter().map(|right| right.parse()).collect::<Result<_>>()? })
    }
}

impl From<&Grant> for GrantInfo {
    fn from(Grant { tables, prefix, allow }: &Grant) -> GrantInfo {
        GrantInfo {
            tables: tables.clone(),
            prefix: prefix.clone(),
            allow: allow.iter().map(ToString::to_string).collect(),
        }
    }
}

impl From<&Policy> for AccessList {
    fn from(policy: &Policy) -> AccessList {
        let Policy { settings, roles, users, tokens } = policy.clone();
        let built_in = built_in_roles().iter().filter(|(name, _)| !policy.roles.contains_key(**name));
        let built_in = built_in.map(|(&name, grant)| RoleInfo { name: name.into(), grants: vec![grant.into()] });
        let roles = roles
            .into_iter()
            .map(|(name, role)| RoleInfo { name, grants: role.grants.iter().map(Into::into).collect() });

        let users = users.into_iter().map(|(name, user)| UserInfo {
            name,
            roles: user.roles,
            has_password: user.password_hash.is_some(),
        });
        let tokens = tokens.into_iter().map(|(name, token)| TokenInfo {
            name,
            roles: token.roles,
            user: token.user,
            created_ms: token.created_ms,
            expires_ms: token.expires_ms,
        });

        AccessList {
            roles: built_in.chain(roles).collect(),
            users: users.collect(),
            tokens: tokens.collect(),
            audited: settings.audited,
        }
    }
}
