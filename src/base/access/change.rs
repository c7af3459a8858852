//! Changes of the policy.

use std::collections::BTreeMap;

use super::grant::{Grant, MIRROR_ROLE, built_in_roles, check_pattern};
use super::policy::{Policy, Role, Token, User};
use crate::types::{Error, Reason, Result};

/// Maximum length of a name.
const NAME_BYTES_MAX: usize = 64;
/// Maximum number of roles, of users, and of tokens of programs. Every node keeps all of them in memory.
const ENTRIES_MAX: usize = 1_024;
/// Maximum number of grants of a role, roles of a user or token, and audited patterns. Each call searches these lists.
const LIST_MAX: usize = 64;
/// Maximum number of logins of one user. A further login ends the oldest one.
pub(super) const LOGINS_MAX: usize = 16;
/// Maximum number of expired logins that one new login removes, so that the change fits into one batch.
const PRUNED_MAX: usize = 128;

/// One change of the policy. The first text is the name of the role, user or token.
#[derive(Clone, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum PolicyChange {
    /// Creates a role with these grants.
    CreateRole(String, Vec<Grant>),
    /// Adds grants to a role.
    Grant(String, Vec<Grant>),
    /// Removes rights from the grants of a role that have the same tables and prefix.
    Revoke(String, Vec<Grant>),
    /// Drops a role that no user or token has.
    DropRole(String),
    /// Creates a user. Its roles must exist.
    CreateUser(String, User),
    /// Replaces the roles of a user unless the list is empty, and the password if there is one. A new password ends the
    /// user's logins.
    AlterUser(String, User),
    /// Drops a user and its logins.
    DropUser(String),
    /// Creates the token of a program.
    CreateToken(String, Token),
    /// Removes a token with its old secrets.
    RevokeToken(String),
    /// Creates the token of a login.
    Login {
        /// The name of the token.
        name: String,
        /// The token, which names its user.
        token: Token,
        /// The hash that the password was compared with. The login fails if the user has another one by now.
        checked: String,
        /// Set if the login also changes the user's password.
        new_password_hash: Option<String>,
    },
    /// Refuses callers without an identity, or admits them.
    Enforce(bool),
    /// Replaces the patterns of the tables whose writes are audited.
    Audit(Vec<String>),
}

/// Checks the name of a role, user or token. No valid name is markup or a formula of a spreadsheet.
pub fn check_name(name: &str) -> Result<()> {
    let plain = |byte: u8| byte.is_ascii_alphanumeric() || b"_-.@".contains(&byte);
    if !name.starts_with(|first: char| first.is_ascii_alphanumeric())
        || name.len() > NAME_BYTES_MAX
        || !name.bytes().all(plain)
    {
        return Err(Error::invalid(format!(
            "a name is 1 to {NAME_BYTES_MAX} letters, digits, '_', '-', '.' or '@', and begins with a letter or a digit"
        )));
    }
    if matches!(name, "node" | "anonymous") {
        return Err(Error::invalid(format!("the audit log reserves the name '{name}': choose another one")));
    }
    Ok(())
}

impl Policy {
    /// Returns the policy after a change. Creating what exists with the same content changes nothing.
    ///
    /// Errors: `INVALID_REQUEST`; `KEY_TAKEN` for a name in use; `UNKNOWN_DOCUMENT` for an unknown name.
    pub fn changed(&self, change: PolicyChange, now_ms: u64) -> Result<Policy> {
        let mut next = self.clone();
        match change {
            PolicyChange::CreateRole(name, grants) => {
                let mut role = Role::default();
                role.grant(grants)?;
                // A cluster may define its own role `mirror` while no user or token has the built-in one.
                if name != MIRROR_ROLE || self.holder_of(&name).is_some() {
                    self.changeable_role(&name)?;
                }
                create_entry(&mut next.roles, self.roles.len(), "role", &name, role)?;
            }
            PolicyChange::Grant(name, grants) => {
                existing(&mut next.roles, "role", self.changeable_role(&name)?)?.grant(grants)?
            }
            PolicyChange::Revoke(name, grants) => {
                existing(&mut next.roles, "role", self.changeable_role(&name)?)?.revoke(&grants)?
            }
            PolicyChange::DropRole(name) => {
                existing(&mut next.roles, "role", self.changeable_role(&name)?)?;
                if let Some(holder) = self.holder_of(&name) {
                    return Err(Error::invalid(format!(
                        "{holder} has the role {name}: change or remove {holder} first"
                    )));
                }
                next.roles.remove(&name);
            }

            PolicyChange::CreateUser(name, user) => {
                self.check_roles(&user.roles)?;
                create_entry(&mut next.users, self.users.len(), "user", &name, user)?;
            }
            PolicyChange::AlterUser(name, User { roles, password_hash }) => {
                if !roles.is_empty() {
                    self.check_roles(&roles)?;
                    existing(&mut next.users, "user", &name)?.roles = roles;
                }
                next.set_password(&name, password_hash)?;
            }
            PolicyChange::DropUser(name) => {
                existing(&mut next.users, "user", &name)?;
                next.users.remove(&name);
                next.end_logins(&name);
            }

            PolicyChange::CreateToken(name, token) => {
                self.check_roles(&token.roles)?;
                create_entry(&mut next.tokens, self.program_tokens().count(), "token", &name, token)?;
            }
            PolicyChange::RevokeToken(name) => {
                existing(&mut next.tokens, "token", &name)?;
                next.tokens.remove(&name);
                next.remove_old_secrets(&name);
            }

            // The repeat of a login whose answer was lost.
            PolicyChange::Login { name, token, .. } if self.tokens.get(&name) == Some(&token) => {}
            PolicyChange::Login { name, token, checked, new_password_hash } => {
                let user = token.user.as_deref().unwrap_or_default();
                if self.users.get(user).and_then(|user| user.password_hash.as_ref()) != Some(&checked) {
                    return Err(Error::new(Reason::PreconditionFailed, "the password has just changed: log in again"));
                }
                next.set_password(user, new_password_hash)?;
                next.prune_logins(user, now_ms);
                next.tokens.insert(name, token);
            }

            PolicyChange::Enforce(on) => next.settings.enforced = Some(on),
            PolicyChange::Audit(patterns) => {
                check_length(patterns.len(), "patterns")?;
                patterns.iter().try_for_each(|pattern| check_pattern(pattern))?;
                next.settings.audited = patterns;
            }
        }

        Ok(next)
    }

    /// Returns the name, unless it is that of a built-in role.
    fn changeable_role<'a>(&self, name: &'a str) -> Result<&'a str> {
        if built_in_roles().contains_key(name) && !self.roles.contains_key(name) {
            let text = format!("the role {name} is built in and cannot be changed: create another one");
            return Err(Error::invalid(text));
        }
        Ok(name)
    }

    /// A user or token that has this role.
    fn holder_of(&self, role: &str) -> Option<&String> {
        let users = self.users.iter().map(|(holder, user)| (holder, &user.roles));
        let tokens = self.tokens.iter().map(|(holder, token)| (holder, &token.roles));
        users.chain(tokens).find(|(_, roles)| roles.iter().any(|own| own == role)).map(|(holder, _)| holder)
    }

    fn check_roles(&self, roles: &[String]) -> Result<()> {
        if roles.is_empty() {
            return Err(Error::invalid("name at least one role; `trivet role list` shows them"));
        }
        check_length(roles.len(), "roles")?;
        roles.iter().try_for_each(|role| self.grants_of(role).map(drop).ok_or_else(|| unknown("role", role)))
    }

    fn set_password(&mut self, name: &str, hash: Option<String>) -> Result<()> {
        let user = existing(&mut self.users, "user", name)?;
        if hash.is_some() {
            user.password_hash = hash;
            self.end_logins(name);
        }
        Ok(())
    }

    fn end_logins(&mut self, user: &str) {
        self.tokens.retain(|_, token| token.user.as_deref() != Some(user));
    }

    /// Removes expired logins, and the user's oldest login if the user has the maximum number.
    fn prune_logins(&mut self, user: &str, now_ms: u64) {
        let mut pruned = 0;
        self.tokens.retain(|_, token| {
            let is_pruned = token.user.is_some() && token.has_expired(now_ms) && pruned < PRUNED_MAX;
            pruned += usize::from(is_pruned);
            !is_pruned
        });

        let own = || self.tokens.iter().filter(|(_, token)| token.user.as_deref() == Some(user));
        if own().count() >= LOGINS_MAX
            && let Some(oldest) = own().min_by_key(|(_, token)| token.created_ms).map(|(name, _)| name.clone())
        {
            self.tokens.remove(&oldest);
        }
    }
}

impl Role {
    /// The grant that has the same tables and prefix as `other`.
    fn grant_for_same_keys(&mut self, other: &Grant) -> Option<&mut Grant> {
        self.grants.iter_mut().find(|grant| grant.tables == other.tables && grant.prefix == other.prefix)
    }

    fn grant(&mut self, grants: Vec<Grant>) -> Result<()> {
        for grant in grants {
            grant.check()?;
            match self.grant_for_same_keys(&grant) {
                Some(existing) => existing.allow.extend(grant.allow),
                None => self.grants.push(grant),
            }
            check_length(self.grants.len(), "grants")?;
        }
        Ok(())
    }

    fn revoke(&mut self, grants: &[Grant]) -> Result<()> {
        for grant in grants {
            // Success without an effect would let the administrator believe that the right is gone.
            let existing = self
                .grant_for_same_keys(grant)
                .filter(|existing| grant.allow.is_subset(&existing.allow))
                .ok_or_else(|| {
                    Error::invalid(
                        "the role has no such grant: name tables, prefix and rights as `trivet role list` does",
                    )
                })?;
            existing.allow.retain(|right| !grant.allow.contains(right));
        }

        self.grants.retain(|grant| !grant.allow.is_empty());
        Ok(())
    }
}

/// Adds an entry unless an equal one exists. `count` is the number of entries that count against the limit.
fn create_entry<T: PartialEq>(
    all: &mut BTreeMap<String, T>,
    count: usize,
    kind: &str,
    name: &str,
    new: T,
) -> Result<()> {
    check_name(name)?;
    match all.get(name) {
        Some(existing) if *existing == new => Ok(()),
        Some(_) => {
            let other_way = if kind == "token" { ", or give it a new secret with `trivet token renew`" } else { "" };
            Err(Error::new(Reason::KeyTaken, format!("the {kind} {name} exists: choose another name{other_way}")))
        }
        None if count >= ENTRIES_MAX => {
            Err(Error::invalid(format!("there can be at most {ENTRIES_MAX} {kind}s: remove some first")))
        }
        None => {
            all.insert(name.to_owned(), new);
            Ok(())
        }
    }
}

fn existing<'a, T>(all: &'a mut BTreeMap<String, T>, kind: &str, name: &str) -> Result<&'a mut T> {
    all.get_mut(name).ok_or_else(|| unknown(kind, name))
}

pub(super) fn unknown(kind: &str, name: &str) -> Error {
    let name: String = name.escape_default().take(2 * NAME_BYTES_MAX).collect();
    Error::new(Reason::UnknownDocument, format!("there is no {kind} '{name}'; `trivet {kind} list` shows them"))
}

fn check_length(length: usize, items: &str) -> Result<()> {
    if length > LIST_MAX { Err(Error::invalid(format!("at most {LIST_MAX} {items} are allowed"))) } else { Ok(()) }
}
