//! Rows as JSON. Keys and values are text if they are UTF-8. Otherwise they are in base64, under a name that ends with
//! `_base64`. Versions are strings, because they exceed 2^53.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use serde::ser::{Serialize, SerializeMap, Serializer};
use trivet_wire::proto::v1;

/// A row of a page, a change, or the value that a change has replaced.
pub(super) struct JsonRow<'a> {
    key: Option<&'a [u8]>,
    /// `None` for a deletion.
    value: Option<&'a [u8]>,
    version: u64,
    expires_ms: Option<u64>,
    previous: Option<&'a v1::Versioned>,
}

impl<'a> From<&'a v1::Row> for JsonRow<'a> {
    fn from(row: &'a v1::Row) -> JsonRow<'a> {
        let v1::Row { key, version, value, expires_ms } = row;
        JsonRow { key: Some(key), value: value.as_deref(), version: *version, expires_ms: *expires_ms, previous: None }
    }
}

impl<'a> From<&'a v1::Change> for JsonRow<'a> {
    fn from(change: &'a v1::Change) -> JsonRow<'a> {
        let v1::Change { key, version, value, expires_ms, previous } = change;
        let value = value.as_deref();
        let previous = previous.as_ref();
        JsonRow { key: Some(key), value, version: *version, expires_ms: *expires_ms, previous }
    }
}

impl Serialize for JsonRow<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let mut object = serializer.serialize_map(None)?;
        for (name, binary_name, bytes) in [("key", "key_base64", self.key), ("value", "value_base64", self.value)] {
            let Some(bytes) = bytes else { continue };
            match std::str::from_utf8(bytes) {
                Ok(text) => object.serialize_entry(name, text)?,
                Err(_) => object.serialize_entry(binary_name, &STANDARD.encode(bytes))?,
            }
        }
        if self.value.is_none() {
            object.serialize_entry("deleted", &true)?;
        }

        object.serialize_entry("version", &self.version.to_string())?;
        if let Some(expires_ms) = self.expires_ms {
            object.serialize_entry("expires_ms", &expires_ms)?;
        }

        if let Some(v1::Versioned { version, value, expires_ms }) = self.previous {
            let version = *version;
            let expires_ms = *expires_ms;
            let previous = JsonRow { key: None, value: Some(value), version, expires_ms, previous: None };
            object.serialize_entry("previous", &previous)?;
        }
        object.end()
    }
}
