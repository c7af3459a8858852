//! The records that a link sends, and their JSON.
//!
//! Keys and values are text if they are UTF-8. Otherwise they are in base64, under a name that ends with `_base64`.
//! Versions are strings, because they exceed 2^53.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use serde::ser::{SerializeMap, Serializer};
use trivet_base::types::{Row, Timestamp};

/// What a link sends to its target: a row, or a marker of a sweep.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Record {
    /// The state of a key at a version. In a sweep, this is the version of the snapshot.
    Row(Row),
    /// All rows of this snapshot follow.
    SweepBegin(Timestamp),
    /// All rows of this snapshot were sent. So the table has no row whose newest record is older.
    SweepEnd(Timestamp),
}

impl Record {
    /// The number of bytes of key and value.
    pub fn bytes(&self) -> usize {
        match self {
            Record::Row(row) => row.key.len() + row.value.as_ref().map_or(0, |value| value.len()),
            Record::SweepBegin(_) | Record::SweepEnd(_) => 0,
        }
    }

    /// Appends the record as one JSON object without line breaks.
    pub fn write_json(&self, table: &str, out: &mut Vec<u8>) {
        self.serialize(table, &mut serde_json::Serializer::new(out)).expect("writing text to memory cannot fail");
    }

    fn serialize<S: Serializer>(&self, table: &str, serializer: S) -> Result<S::Ok, S::Error> {
        let (kind, version) = match self {
            Record::Row(row) => (if row.value.is_some() { "put" } else { "delete" }, row.timestamp),
            Record::SweepBegin(version) => ("sweep_begin", *version),
            Record::SweepEnd(version) => ("sweep_end", *version),
        };

        let mut object = serializer.serialize_map(None)?;
        object.serialize_entry("type", kind)?;
        object.serialize_entry("table", table)?;
        object.serialize_entry("version", &format_args!("{version}"))?;

        if let Record::Row(Row { key, value, expires_ms, .. }) = self {
            for (name, binary_name, bytes) in
                [("key", "key_base64", Some(key)), ("value", "value_base64", value.as_ref())]
            {
                match bytes.map(|bytes| std::str::from_utf8(bytes).map_err(|_| bytes)).transpose() {
                    Ok(text) => object.serialize_entry(name, &text)?,
                    Err(bytes) => object.serialize_entry(binary_name, &STANDARD.encode(bytes))?,
                }
            }
            object.serialize_entry("expires_ms", expires_ms)?;
        }
        object.end()
    }
}

#[cfg(test)]
mod tests {
    use bytes::Bytes;

    use super::*;

    #[test]
    fn records_have_the_documented_json() {
        let row = |key: &'static [u8], value: Option<&'static [u8]>, expires_ms| {
            Record::Row(Row { key: key.into(), timestamp: Timestamp(7), value: value.map(Bytes::from), expires_ms })
        };
        for (record, kind, rest) in [
            (row(b"k", Some(b"null\n"), None), "put", r#","key":"k","value":"null\n","expires_ms":null"#),
            (row(b"k", None, None), "delete", r#","key":"k","value":null,"expires_ms":null"#),
            (
                row(b"\xff", Some(b"\xfe"), Some(9)),
                "put",
                r#","key_base64":"/w==","value_base64":"/g==","expires_ms":9"#,
            ),
            (Record::SweepBegin(Timestamp(7)), "sweep_begin", ""),
            (Record::SweepEnd(Timestamp(7)), "sweep_end", ""),
        ] {
            let mut out = Vec::new();
            record.write_json("t", &mut out);
            let expected = format!(r#"{{"type":"{kind}","table":"t","version":"7"{rest}}}"#);
            assert_eq!(String::from_utf8(out).unwrap(), expected);
        }
    }
}
