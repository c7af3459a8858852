//! The messages of the service `trivet.v1.Settings`. The responses contain only text and numbers, so they need no plain
//! form of their own.

use std::collections::{BTreeMap, BTreeSet};

use trivet_base::types::{Error, Result};

use crate::proto::v1;
pub use crate::proto::v1::{
    ChangeSettingsResponse as SettingsOutcome, ChangedSetting, ListSettingsResponse as SettingsReport, NodeSetting,
    Setting,
};

/// Maximum number of keys in one request.
const KEYS_MAX: usize = 256;
/// Maximum length of a key or a value, in bytes.
const TEXT_BYTES_MAX: usize = 1_024;

/// A request to change the settings of the cluster. It may name each key once.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct SettingsChange {
    /// The values to store, by configuration key. They are written as for `trivet serve --set`.
    pub set: BTreeMap<String, String>,
    /// The keys whose stored values are removed.
    pub reset: Vec<String>,
    /// Checks the request and reports its changes, but changes nothing.
    pub dry_run: bool,
}

impl From<SettingsChange> for v1::ChangeSettingsRequest {
    fn from(SettingsChange { set, reset, dry_run }: SettingsChange) -> v1::ChangeSettingsRequest {
        let set = set.into_iter().map(|(key, value)| v1::SettingValue { key, value }).collect();
        v1::ChangeSettingsRequest { set, reset, dry_run }
    }
}

impl TryFrom<v1::ChangeSettingsRequest> for SettingsChange {
    type Error = Error;

    fn try_from(v1::ChangeSettingsRequest { set, reset, dry_run }: v1::ChangeSettingsRequest) -> Result<Self> {
        if set.len() + reset.len() > KEYS_MAX {
            return Err(Error::invalid(format!("a request may name at most {KEYS_MAX} settings: send fewer")));
        }

        let keys = || set.iter().map(|setting| &setting.key).chain(&reset);
        let is_invalid = |text: &String| text.len() > TEXT_BYTES_MAX || text.chars().any(char::is_control);
        if keys().chain(set.iter().map(|setting| &setting.value)).any(is_invalid) {
            return Err(Error::invalid(format!(
                "the key and the value of a setting must each be at most {TEXT_BYTES_MAX} bytes of printable text"
            )));
        }

        let mut named = BTreeSet::new();
        if let Some(key) = keys().find(|key| !named.insert(*key)) {
            return Err(Error::invalid(format!("{key}: is named twice; name each setting once")));
        }

        let set = set.into_iter().map(|setting| (setting.key, setting.value)).collect();
        Ok(SettingsChange { set, reset, dry_run })
    }
}
