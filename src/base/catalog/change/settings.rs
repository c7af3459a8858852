//! Changes the settings of the cluster. The server has checked keys and values, which also bounds their number and size.

use std::collections::BTreeMap;

use super::{Draft, Write};
use crate::catalog::directory::Directory;
use crate::catalog::rows::RowKey;
use crate::types::{Level, Result};

/// Stores settings, and removes those without a new value. Returns `None` if nothing changes.
///
/// Errors: `INVALID_REQUEST` if the cluster is below [`Level::SETTINGS`].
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
    if draft.is_empty() {
        return Ok(None);
    }

    directory.level().level.require(Level::SETTINGS, "cluster settings")?;
    draft.finish().map(Some)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_change_of_settings_needs_the_feature_level() {
        let change = |value| set_settings(&Directory::empty(), &BTreeMap::from([("split.mb".to_owned(), value)]));
        assert_eq!(change(None), Ok(None));
        assert!(change(Some("8".to_owned())).expect_err("level 0").message.contains("trivet cluster upgrade"));
    }
}
