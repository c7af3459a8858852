//! Changes roles, users and tokens.

use std::collections::BTreeMap;

use super::tables::NEXT;
use super::{Draft, Write};
use crate::access::{Policy, PolicyChange, Renewal, Settings};
use crate::catalog::directory::Directory;
use crate::catalog::rows::{RowKey, encode_row};
use crate::types::{Action, Error, Operation, Result};

/// Writes a change of the policy. Returns `None` if nothing changes.
///
/// Errors: those of [`Policy::changed`](crate::access::Policy::changed).
pub fn change_access(directory: &Directory, change: PolicyChange, now_ms: u64) -> Result<Option<Write>> {
    if change == PolicyChange::Enforce(false) && directory.approvals().on {
        return Err(Error::invalid("approvals need callers with an identity: run `trivet auth approvals off` first"));
    }

    write_policy(directory, &directory.policy().changed(change, now_ms)?)
}

/// Gives a token a new secret. Returns `None` for a repeat.
///
/// Errors: those of [`Policy::renewed`].
pub fn renew_token(directory: &Directory, renewal: &Renewal, now_ms: u64) -> Result<Option<Write>> {
    write_policy(directory, &directory.policy().renewed(renewal, now_ms)?)
}

fn write_policy(directory: &Directory, new: &Policy) -> Result<Option<Write>> {
    let old = directory.policy();
    if new == old {
        return Ok(None);
    }

    let mut draft = Draft::new(directory);
    // Every change rewrites this row, so that two concurrent changes cannot both take effect.
    draft.put(&settings_key(), &new.settings);
    write_differences(&mut draft, "role", &old.roles, &new.roles);
    write_differences(&mut draft, "user", &old.users, &new.users);
    write_differences(&mut draft, "token", &old.tokens, &new.tokens);
    draft.finish().map(Some)
}

/// Adds to the first write of a cluster that it enforces authentication, so that no single node can opt out.
pub fn enforce_from_the_start(first: &mut Write) {
    let value = encode_row(&Settings { enforced: Some(true), ..Settings::default() });
    first.operations.push(Operation { key: settings_key().encode(), action: Action::Put { value, ttl_ms: None } });
}

impl Directory {
    /// The name under which grants apply to a table. The replacement of a view has the grants of that view.
    pub fn granted_name<'a>(&self, table: &'a str) -> &'a str {
        let Some(former) = table.strip_suffix(NEXT) else { return table };
        if self.table_by_name(former).is_none_or(|entry| entry.descriptor.view.is_none()) {
            return table;
        }

        // The replacement need not exist yet. But another table with its name has grants of its own.
        let is_replacement = match self.table_by_name(table) {
            Some(entry) => entry.descriptor.view.as_ref().is_some_and(|view| view.replaces.is_some()),
            None => true,
        };
        if is_replacement { former } else { table }
    }
}

fn settings_key() -> RowKey {
    RowKey::Access("settings".into())
}

fn write_differences<T: PartialEq + serde::Serialize>(
    draft: &mut Draft<'_>,
    kind: &str,
    old: &BTreeMap<String, T>,
    new: &BTreeMap<String, T>,
) {
    let key = |name: &str| RowKey::Access(format!("{kind}/{name}"));
    for name in old.keys().filter(|name| !new.contains_key(*name)) {
        draft.delete(&key(name));
    }
    for (name, row) in new.iter().filter(|(name, row)| old.get(*name) != Some(row)) {
        draft.put(&key(name), row);
    }
}
