//! The nulls that Debezium may have sent for unchanged values.
//!
//! Without `REPLICA IDENTITY FULL`, PostgreSQL's log omits an unchanged value that is stored outside its row. For numbers,
//! bits and many arrays, Debezium then sends the same null as for NULL. Only the size of the stored value can exclude that.

use super::decoder::Decoder;
use super::mapping::Fields;
use super::schema::{Encoding, NUMBER_DIGITS_MIN, Placeholder, Schema};
use super::warnings::Warning;

/// The shortest JSON of an array that fills the 2 kB at which PostgreSQL moves values out of a row.
const ARRAY_BYTES_MIN: usize = 500;

/// The reason of a dead letter, if a doubtful null may stand for the stored value with this JSON.
pub fn why_lost(stored: &str) -> Option<&'static str> {
    let bytes_min = match stored.bytes().next()? {
        b'[' => ARRAY_BYTES_MIN,
        b'-' | b'0'..=b'9' => NUMBER_DIGITS_MIN,
        _ => return None,
    };
    (stored.len() >= bytes_min).then_some(
        "the row now has null in place of a large value, which Debezium also sends if that value has not changed: give \
         the source table REPLICA IDENTITY FULL, update the row, and dismiss the letter",
    )
}

impl Decoder {
    /// The fields of an update without an old row whose null may stand for an unchanged value. Warns if the stored value
    /// cannot decide that: a row with a new key has none, and a wide row loses small arrays too.
    pub(super) fn doubtful_nulls(&mut self, row: Fields<'_>, schema: &Schema, has_new_key: bool) -> Vec<String> {
        let mut doubtful = Vec::new();
        for (name, _) in row.0.0.iter().filter(|(name, json)| *json == "null" && !self.mapping.link.excludes(name)) {
            let encoding = self.mapping.encoding(row, name);
            let placeholder = match schema.encoding {
                Encoding::Plain => Placeholder::of_declared(encoding),
                _ => schema.columns.get(name).map_or(Placeholder::Reliable, |column| column.placeholder),
            };

            let is_number = matches!(encoding, Encoding::Decimal(_) | Encoding::AnyDecimal);
            if placeholder == Placeholder::Missing && (has_new_key || !is_number) {
                self.warnings.add(Warning::DoubtfulNull(name));
            }
            if placeholder != Placeholder::Reliable {
                doubtful.push(name.clone());
            }
        }
        doubtful
    }
}
