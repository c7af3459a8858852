//! The messages of the service `trivet.v1.Backup`, and their conversion from and to plain values.

use trivet_base::access::{Grant, Policy, Role, Settings, Token, User};
pub use trivet_base::catalog::change::Renaming;
use trivet_base::types::{Error, Limits, Result, TableId};

use crate::proto::v1;
pub use crate::proto::v1::import_access_request::Entry as AccessEntry;

impl From<&Limits> for v1::LimitsResponse {
    fn from(limits: &Limits) -> v1::LimitsResponse {
        v1::LimitsResponse {
            key_bytes_max: limits.key_bytes_max as u64,
            value_bytes_max: limits.value_bytes_max as u64,
            batch_operations_max: limits.batch_operations_max as u64,
            batch_bytes_max: limits.batch_bytes_max as u64,
        }
    }
}

impl From<v1::LimitsResponse> for Limits {
    /// The limits on reads get their default values.
    fn from(limits: v1::LimitsResponse) -> Limits {
        let size = |number: u64| usize::try_from(number).unwrap_or(usize::MAX);
        Limits {
            key_bytes_max: size(limits.key_bytes_max),
            value_bytes_max: size(limits.value_bytes_max),
            batch_operations_max: size(limits.batch_operations_max),
            batch_bytes_max: size(limits.batch_bytes_max),
            ..Limits::default()
        }
    }
}

impl From<Renaming> for v1::TableRenaming {
    fn from(Renaming { name, id, new_name, restart_history, set }: Renaming) -> v1::TableRenaming {
        v1::TableRenaming { name, id: id.0, new_name, restart_history, set: set.map(Into::into) }
    }
}

impl From<v1::TableRenaming> for Renaming {
    fn from(v1::TableRenaming { name, id, new_name, restart_history, set }: v1::TableRenaming) -> Renaming {
        Renaming { name, id: TableId(id), new_name, restart_history, set: set.map(Into::into) }
    }
}

impl From<(String, User)> for v1::StoredUser {
    fn from((name, User { roles, password_hash }): (String, User)) -> v1::StoredUser {
        v1::StoredUser { name, roles, password_hash }
    }
}

impl From<v1::StoredUser> for (String, User) {
    fn from(v1::StoredUser { name, roles, password_hash }: v1::StoredUser) -> (String, User) {
        (name, User { roles, password_hash })
    }
}

impl From<(String, Token)> for v1::StoredToken {
    fn from((name, Token { hash, roles, created_ms, expires_ms, .. }): (String, Token)) -> v1::StoredToken {
        v1::StoredToken { name, roles, hash, created_ms, expires_ms }
    }
}

impl From<v1::StoredToken> for (String, Token) {
    fn from(v1::StoredToken { name, roles, hash, created_ms, expires_ms }: v1::StoredToken) -> (String, Token) {
        (name, Token { hash, roles, user: None, created_ms, expires_ms })
    }
}

impl From<Policy> for v1::AccessExport {
    /// Leaves out the tokens of logins, the old secrets of renewed tokens, and whether authentication is enforced.
    fn from(policy: Policy) -> v1::AccessExport {
        let tokens = policy.program_tokens().map(|(name, token)| (name.clone(), token.clone()).into()).collect();
        let Policy { settings, roles, users, .. } = policy;
        let role = |(name, role): (String, Role)| {
            let grants = role.grants.iter().map(Into::into).collect();
            v1::RoleInfo { name, grants }
        };
        v1::AccessExport {
            roles: roles.into_iter().map(role).collect(),
            users: users.into_iter().map(Into::into).collect(),
            tokens,
            audited: settings.audited,
        }
    }
}

impl TryFrom<v1::AccessExport> for Policy {
    type Error = Error;

    fn try_from(v1::AccessExport { roles, users, tokens, audited }: v1::AccessExport) -> Result<Policy> {
        let role = |role: v1::RoleInfo| -> Result<(String, Role)> {
            let grants = role.grants.into_iter().map(Grant::try_from).collect::<Result<_>>()?;
            Ok((role.name, Role { grants }))
        };
        Ok(Policy {
            settings: Settings { enforced: None, audited },
            roles: roles.into_iter().map(role).collect::<Result<_>>()?,
            users: users.into_iter().map(<(String, User)>::from).collect(),
            tokens: tokens.into_iter().map(<(String, Token)>::from).collect(),
        })
    }
}
