//! Identifies a caller, and decides whether its roles allow a call.

use super::grant::{BACKUP_ROLE, Grant, MIRROR_ROLE, OWN_PREFIX, OWN_TABLES, Right, matches};
use super::policy::{Credential, Policy};
use crate::types::{Error, LINKS_TABLE, MissingCredential, Reason, Result};

/// The keys that a call touches.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Keys<'a> {
    /// One key, or all keys that begin with it.
    Under(&'a [u8]),
    /// The keys from the first bound up to, but not including, the second.
    Between(&'a [u8], &'a [u8]),
}

impl Keys<'_> {
    /// All keys of a table.
    pub const ALL: Keys<'static> = Keys::Under(&[]);

    /// Whether each of these keys begins with `prefix`.
    pub(super) fn begin_with(self, prefix: &[u8]) -> bool {
        match (self, prefix.split_last()) {
            (_, None) => true,
            (Keys::Under(key), _) => key.starts_with(prefix),
            (Keys::Between(from, to), Some((last, head))) => {
                // The end is exclusive, so it may also be the first key after the prefix.
                let ends_at_next = to.split_last().is_some_and(|to| (Some(*to.0), to.1) == (last.checked_add(1), head));
                from.starts_with(prefix) && (to.starts_with(prefix) || ends_at_next)
            }
        }
    }
}

/// Something that a call requires of its caller.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Need<'a> {
    /// A right on the whole cluster.
    Cluster(Right),
    /// A right on keys of a table.
    Table(Right, &'a str, Keys<'a>),
    /// Any right on this table, or the right to monitor the cluster.
    See(&'a str),
}

/// A caller whose credential is valid.
#[derive(Clone, Copy, Debug)]
pub struct Principal<'a> {
    /// The name of the user or token, `node`, or `anonymous`.
    pub name: &'a str,
    /// The names of the roles. Empty for a node and for an anonymous caller.
    pub roles: &'a [String],
    credential: &'a Credential,
    policy: &'a Policy,
}

impl Policy {
    /// Identifies a caller. The caller of this function decides whether anonymous callers are admitted at all.
    ///
    /// Errors: `UNAUTHENTICATED`.
    pub fn identify<'a>(&'a self, credential: &'a Credential, now_ms: u64) -> Result<Principal<'a>> {
        let refused = |text: String| Error::new(Reason::Unauthenticated, text);
        let user = |name: &'a String| match self.users.get(name) {
            Some(user) => Ok((name.as_str(), &user.roles[..])),
            None => Err(refused(format!("there is no user {name}: `trivet user create {name}` adds one"))),
        };

        let (name, roles): (&str, &[String]) = match credential {
            Credential::Anonymous => ("anonymous", &[]),
            Credential::Node => ("node", &[]),
            Credential::Certificate(name) => user(name)?,
            Credential::Token { name, hash } => {
                // The time of this comparison reveals only a part of a hash, which does not help to guess the token.
                let newest = self.tokens.get(name).filter(|token| token.hash == *hash);
                let old = || self.old_secrets(name).map(|(_, old)| old).find(|old| old.hash == *hash);
                let token = newest.or_else(old).ok_or_else(|| {
                    refused("the token is wrong or was revoked: log in again, or ask for a new token".into())
                })?;
                match (&token.user, token.has_expired(now_ms)) {
                    (Some(name), true) => {
                        return Err(refused(format!("the login has expired: run `trivet login {name}`")));
                    }
                    (None, true) if newest.is_none() => {
                        return Err(refused(format!("the token {name} was renewed: use its new secret")));
                    }
                    (None, true) => {
                        let text = format!("the token {name} has expired: ask for `trivet token renew {name}`");
                        return Err(refused(text));
                    }
                    (Some(name), false) => user(name)?,
                    (None, false) => (name, &token.roles),
                }
            }
        };

        Ok(Principal { name, roles, credential, policy: self })
    }
}

impl Principal<'_> {
    /// Whether the caller meets a need. A node meets all. An anonymous caller may do everything except change users.
    pub fn meets(&self, need: Need<'_>) -> bool {
        match (self.credential, need) {
            (Credential::Node, _) => true,
            (Credential::Anonymous, _) => need != Need::Cluster(Right::Users),
            (_, Need::Cluster(right)) => self.grants().any(|grant| grant.allow.contains(&right)),
            (_, Need::Table(right, table, keys)) => {
                self.prefixes(right, table).any(|prefix| keys.begin_with(prefix.as_bytes()))
            }
            (_, Need::See(table)) => {
                let shows = |right: &Right| right.is_for_tables() || *right == Right::Monitor;
                self.grants().any(|grant| self.reaches(grant, Right::Read, table) && grant.allow.iter().any(shows))
            }
        }
    }

    /// Like [`Principal::meets`], but returns `PERMISSION_DENIED` with the missing right.
    pub fn require(&self, need: Need<'_>) -> Result<()> {
        if self.meets(need) { Ok(()) } else { Err(Error::new(Reason::PermissionDenied, self.explain_refusal(need))) }
    }

    /// The name with its kind, such as `user:ana` or `token:shop`.
    #[doc(hidden)]
    pub fn qualified_name(&self) -> String {
        match self.credential {
            Credential::Anonymous | Credential::Node => self.name.to_owned(),
            Credential::Token { name, .. } if name == self.name => format!("token:{name}"),
            Credential::Token { .. } | Credential::Certificate(_) => format!("user:{}", self.name),
        }
    }

    /// Whether both a user and a token have the caller's name.
    #[doc(hidden)]
    pub fn has_namesake(&self) -> bool {
        self.policy.users.contains_key(self.name) && self.policy.tokens.contains_key(self.name)
    }

    /// Whether the caller has the built-in role `backup`.
    pub fn takes_backups(&self) -> bool {
        self.roles.iter().any(|role| role == BACKUP_ROLE)
    }

    /// Whether the caller has the built-in role `mirror`.
    pub fn runs_mirror(&self) -> bool {
        self.roles.iter().any(|role| role == MIRROR_ROLE) && !self.policy.roles.contains_key(MIRROR_ROLE)
    }

    #[cold]
    fn explain_refusal(&self, need: Need<'_>) -> String {
        const ASK: &str = "ask an administrator for a role that allows it";
        let name = self.name;
        // The name of the table has not been checked yet.
        let shown = |table: &str| table.escape_default().take(128).collect::<String>();

        match need {
            _ if *self.credential == Credential::Anonymous => MissingCredential::IdentityForAccess.error().message,
            Need::Cluster(right) => format!("{name} lacks the right '{right}': {ASK}"),
            Need::See(table) => format!("{name} has no right on {}: {ASK}", shown(table)),
            Need::Table(right, table, _) => match self.prefixes(right, table).collect::<Vec<_>>().join(" or ") {
                none if none.is_empty() && OWN_TABLES.contains(&table) => {
                    format!(
                        "{name} lacks the right '{right}' on {table}: ask an administrator for a grant that names it"
                    )
                }
                none if none.is_empty() => format!("{name} lacks the right '{right}' on {}: {ASK}", shown(table)),
                prefixes => format!("{name} may {right} only keys of {} that begin with {prefixes}", shown(table)),
            },
        }
    }

    fn grants(&self) -> impl Iterator<Item = &Grant> {
        self.roles.iter().filter_map(|role| self.policy.grants_of(role)).flatten()
    }

    /// Whether a grant applies to a table. A write to the cluster's own tables can falsify a mirror's cut or make a repeat
    /// count twice. So an application's pattern must not reach them by accident, while operators and backups need `*` to.
    fn reaches(&self, grant: &Grant, right: Right, table: &str) -> bool {
        if !OWN_TABLES.contains(&table) || grant.tables.starts_with(OWN_PREFIX) {
            return matches(&grant.tables, table);
        }

        let has = |right| self.meets(Need::Cluster(right));
        let is_operator = has(Right::Cluster) || has(Right::Backup) || (right == Right::Read && has(Right::Monitor));
        grant.tables == "*" && (is_operator || (table == LINKS_TABLE && self.may_run_links_by_pattern()))
    }

    /// Whether the caller may be a link runner that has all its rights through `*`, as version 0.4 allowed. In a cluster
    /// with a mirror, the table of links has the cut, and runners have the role `mirror`.
    fn may_run_links_by_pattern(&self) -> bool {
        let is_unlimited = |grant: &&Grant| grant.tables == "*" && grant.prefix.is_empty();
        let has_everywhere =
            |right: &Right| self.grants().filter(is_unlimited).any(|grant| grant.allow.contains(right));

        let of_users = self.policy.users.values().flat_map(|user| &user.roles);
        let of_tokens = self.policy.tokens.values().flat_map(|token| &token.roles);
        [Right::Read, Right::Write, Right::Schema].iter().all(has_everywhere)
            && of_users.chain(of_tokens).all(|role| role != MIRROR_ROLE)
    }

    fn prefixes(&self, right: Right, table: &str) -> impl Iterator<Item = &str> {
        let applies = move |grant: &&Grant| grant.allow.contains(&right) && self.reaches(grant, right, table);
        self.grants().filter(applies).map(|grant| grant.prefix.as_str())
    }
}
