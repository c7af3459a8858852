//! Changes the settings of the cluster. The server has checked keys and values, which also bounds their number and size.

use std::collections::BTreeMap;

use super::{Draft, Write};
use crate::catalog::directory::Directory;
use crate::catalog::rows::RowKey;
use crate::types::Result;

/// Stores settings, and removes those without a new value. Returns `None` if nothing changes.
pub fn set_settings(directory: &Directory, values: &BTreeMap<String, Option<String>>) -> Result<Option<Write>> {
    let mut draft = Draft::new(directory);
    for (key, value) in values {
        let row = RowKey::Setting(key.clone());
        match value {
            _ if directory.setting(key) == value.as_deref() => draft.rely_on(&row),
            Some(value) => draft.put(&row, value),
            None => draft.delete(&row),
        }
    }
    draft.finish_if_changed()
}
