//! Changes roles, users and tokens.

use std::collections::BTreeMap;

use super::{Draft, Write};
use crate::access::PolicyChange;
use crate::catalog::directory::Directory;
use crate::catalog::rows::RowKey;
use crate::types::{Error, Level, Result};

/// Writes a change of the policy. Returns `None` if nothing changes.
///
/// Errors: those of [`Policy::changed`](crate::access::Policy::changed); `INVALID_REQUEST` at a feature level whose
/// builds would ignore the policy and show its hashes.
pub fn change_access(directory: &Directory, change: PolicyChange, now_ms: u64) -> Result<Option<Write>> {
    if directory.level().level < Level::ACCESS {
        let text = format!("users, roles and tokens need {}: run `trivet cluster upgrade` first", Level::ACCESS);
        return Err(Error::invalid(text));
    }
    let old = directory.policy();
    let new = old.changed(change, now_ms)?;
    if new == *old {
        return Ok(None);
    }
    let mut draft = Draft::new(directory);
    // Every change rewrites this row, so that two concurrent changes cannot both take effect.
    draft.put(&RowKey::Access("settings".into()), &new.settings);
    write_differences(&mut draft, "role", &old.roles, &new.roles);
    write_differences(&mut draft, "user", &old.users, &new.users);
    write_differences(&mut draft, "token", &old.tokens, &new.tokens);
    draft.finish().map(Some)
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
