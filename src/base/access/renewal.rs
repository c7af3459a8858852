//! Gives the token of a program a new secret under the same name.
//!
//! The name owns the program's idempotency keys, and appears in the audit log and in plans. A deployment needs both
//! secrets for a while, so the replaced secret of `shop` stays in the policy as `shop~old1` until it expires. That entry
//! is listed and revoked like any token. It is no caller of its own, because the text of its secret says `shop`.

use std::ops::Bound;

use serde::{Deserialize, Serialize};

use super::change::unknown;
use super::policy::{Policy, Token};
use crate::types::{Error, Result};

/// Follows the token's name in the name of an old secret. The name of a login has hex digits after its `~`.
const OLD: &str = "~old";
/// Maximum number of old secrets of one token. One would not do: if the answer to a renewal is lost, its repeat must
/// spare the secret that programs still use.
pub(super) const OLD_SECRETS_MAX: usize = 8;

/// A new secret for the token of a program.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Renewal {
    /// The name of the token.
    pub name: String,
    /// The new secret with its times. It gets the roles of the token.
    pub secret: Token,
    /// How long the token's earlier secrets stay valid at most, in milliseconds.
    pub overlap_ms: u64,
}

impl Policy {
    /// Returns the policy after a renewal. Repeating the renewal changes nothing.
    ///
    /// Errors: `UNKNOWN_DOCUMENT`; `INVALID_REQUEST` for a login or an old secret, and for too many old secrets.
    #[doc(hidden)]
    pub fn renewed(&self, renewal: &Renewal, now_ms: u64) -> Result<Policy> {
        let Renewal { name, secret, overlap_ms } = renewal;
        let present = self.tokens.get(name).ok_or_else(|| unknown("token", name))?;
        if !is_program(name) {
            return Err(Error::invalid(format!("{name} is a login or an old secret: name the token of a program")));
        }
        if present.hash == secret.hash || self.old_secrets(name).any(|(_, old)| old.hash == secret.hash) {
            return Ok(self.clone());
        }

        let end_ms = now_ms.saturating_add(*overlap_ms);
        let until_end = |old: &Token| {
            let expires_ms = Some(old.expires_ms.map_or(end_ms, |expires_ms| expires_ms.min(end_ms)));
            Some(Token { expires_ms, ..old.clone() }).filter(|old| !old.has_expired(now_ms))
        };

        let mut next = self.clone();
        next.remove_old_secrets(name);
        next.tokens.extend(self.old_secrets(name).filter_map(|(key, old)| Some((key.clone(), until_end(old)?))));

        if let Some(replaced) = until_end(present) {
            let mut keys = (1..=OLD_SECRETS_MAX).map(|number| format!("{name}{OLD}{number}"));
            let key = keys.find(|key| !next.tokens.contains_key(key)).ok_or_else(|| {
                Error::invalid(format!(
                    "the token {name} has {OLD_SECRETS_MAX} old secrets: revoke one of those that `trivet token list` shows"
                ))
            })?;
            next.tokens.insert(key, replaced);
        }

        next.tokens.insert(name.clone(), Token { roles: present.roles.clone(), user: None, ..secret.clone() });
        Ok(next)
    }

    /// The tokens of programs, without logins and old secrets.
    #[doc(hidden)]
    pub fn program_tokens(&self) -> impl Iterator<Item = (&String, &Token)> {
        self.tokens.iter().filter(|(name, token)| token.user.is_none() && is_program(name))
    }

    /// The secrets that renewals of this token have replaced, each with the name of its entry.
    pub(super) fn old_secrets<'a>(&'a self, name: &'a str) -> impl Iterator<Item = (&'a String, &'a Token)> {
        let later = self.tokens.range::<str, _>((Bound::Excluded(name), Bound::Unbounded));
        later.take_while(move |(key, _)| key.starts_with(name)).filter(move |(key, _)| is_old_secret(key, name))
    }

    pub(super) fn remove_old_secrets(&mut self, name: &str) {
        self.tokens.retain(|key, _| !is_old_secret(key, name));
    }
}

fn is_program(name: &str) -> bool {
    !name.contains('~')
}

fn is_old_secret(key: &str, name: &str) -> bool {
    key.strip_prefix(name).is_some_and(|rest| rest.starts_with(OLD))
}
