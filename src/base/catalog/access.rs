//! The rows that store the [`Policy`]: `access/settings`, `access/role/…`, `access/user/…` and `access/token/…`.
//! The [`Approvals`] are in `access/approvals`, `access/plan/…` and `access/progress/…`.

use std::collections::BTreeMap;

use bytes::Bytes;
use serde::de::DeserializeOwned;

use super::rows::{RowKey, decode_row};
use crate::access::{Approvals, Plan, PlanProgress, Policy, Role, Token, User};
use crate::types::{Response, Result};

/// The value that clients read instead of a row with a hash.
const HIDDEN: Bytes = Bytes::from_static(br#"{"hidden":true}"#);

/// Applies a changed row to the policy or the approvals. `path` is the key without `access/`.
pub(super) fn set(
    policy: &mut Policy,
    approvals: &mut Approvals,
    key: &RowKey,
    path: &str,
    value: Option<&[u8]>,
) -> Result<()> {
    fn entry<T: DeserializeOwned>(
        all: &mut BTreeMap<String, impl From<T>>,
        key: &RowKey,
        name: &str,
        value: Option<&[u8]>,
    ) -> Result<()> {
        match value {
            Some(value) => all.insert(name.to_owned(), decode_row::<T>(key, value)?.into()),
            None => all.remove(name),
        };
        Ok(())
    }

    match path.split_once('/').unwrap_or((path, "")) {
        ("settings", _) => policy.settings = value.map(|value| decode_row(key, value)).transpose()?.unwrap_or_default(),
        ("role", name) => entry::<Role>(&mut policy.roles, key, name, value)?,
        ("user", name) => entry::<User>(&mut policy.users, key, name, value)?,
        ("token", name) => entry::<Token>(&mut policy.tokens, key, name, value)?,
        ("approvals", _) => approvals.on = value.map(|value| decode_row(key, value)).transpose()?.unwrap_or_default(),
        ("plan", id) => entry::<Plan>(&mut approvals.plans, key, id, value)?,
        ("progress", id) => entry::<PlanProgress>(&mut approvals.progress, key, id, value)?,
        _ => {}
    }
    Ok(())
}

/// Replaces the values of the policy's rows in a response from the system table, because they hold hashes of secrets.
/// `keys` are the keys of the request, if it is a read of single keys.
pub fn hide_secrets(keys: &[Bytes], response: &mut Response) {
    let hide = |key: &Bytes, value: Option<&mut Bytes>| {
        if let Some(value) = value.filter(|_| key.starts_with(b"access/")) {
            *value = HIDDEN;
        }
    };

    match response {
        Response::Values(values) => {
            for (key, answer) in keys.iter().zip(values) {
                hide(key, answer.body.as_mut().map(|found| &mut found.value));
            }
        }
        Response::Page(page) => page.body.rows.iter_mut().for_each(|row| hide(&row.key, row.value.as_mut())),
        Response::Changes(page) => {
            for change in &mut page.body.changes {
                hide(&change.key, change.value.as_mut());
                hide(&change.key, change.previous.as_mut().map(|previous| &mut previous.value));
            }
        }
        // The system table refuses writes before it tests their conditions.
        Response::Written(_) | Response::Claimed(_) | Response::Fed(_) => {}
    }
}
