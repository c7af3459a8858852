//! All roles, users and tokens of a cluster.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::grant::{Grant, built_in_roles, matches};

/// All roles, users and tokens, by name.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Policy {
    /// The settings of the whole cluster.
    pub settings: Settings,
    /// The roles, without the built-in ones.
    pub roles: BTreeMap<String, Role>,
    /// The people who log in, and the programs with a client certificate.
    pub users: BTreeMap<String, User>,
    /// The tokens of programs and of logins, and the old secrets of renewed tokens.
    pub tokens: BTreeMap<String, Token>,
}

/// The settings of the whole cluster.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Settings {
    /// Whether callers without an identity are refused. `None` leaves that to the configuration of each node.
    pub enforced: Option<bool>,
    /// Patterns of the tables whose writes the audit log records.
    pub audited: Vec<String>,
}

/// A list of grants.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Role {
    /// The grants. No two have the same tables and prefix.
    pub grants: Vec<Grant>,
}

/// A person with a password, or a program with a client certificate.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct User {
    /// The names of the roles.
    pub roles: Vec<String>,
    /// The argon2id hash of the password. `None` if the user cannot log in.
    pub password_hash: Option<String>,
}

/// A token of a program, or of a login.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Token {
    /// The SHA-256 of the token's text, in hex.
    pub hash: String,
    /// The names of the roles. The token of a login has the roles of its user instead.
    pub roles: Vec<String>,
    /// The user that has logged in.
    pub user: Option<String>,
    /// When the token was created, in milliseconds since 1970.
    pub created_ms: u64,
    /// When the token expires, in milliseconds since 1970.
    pub expires_ms: Option<u64>,
}

impl Token {
    pub(super) fn has_expired(&self, now_ms: u64) -> bool {
        self.expires_ms.is_some_and(|expires_ms| expires_ms <= now_ms)
    }
}

/// The proof of identity that a caller has presented.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Credential {
    /// The caller has presented neither a token nor a certificate.
    Anonymous,
    /// A valid node certificate.
    Node,
    /// A valid client certificate with this common name.
    Certificate(String),
    /// A text in the form of a token.
    Token {
        /// The name in the text.
        name: String,
        /// The SHA-256 of the text, in hex.
        hash: String,
    },
}

impl Policy {
    /// The grants of a role. `None` if there is no such role.
    pub(super) fn grants_of(&self, role: &str) -> Option<&[Grant]> {
        let own = self.roles.get(role).map(|role| &role.grants[..]);
        own.or_else(|| built_in_roles().get(role).map(std::slice::from_ref))
    }

    /// Whether the audit log records the writes to this table.
    pub fn audits(&self, table: &str) -> bool {
        self.settings.audited.iter().any(|pattern| matches(pattern, table))
    }
}
