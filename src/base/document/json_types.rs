//! Sets of JSON types, and the refusal of a comparison of different types.

use std::ops::{BitOr, Sub};

/// A set of the types of JSON values.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct JsonTypes(u8);

/// Each type with its name for one value, and for several.
const NAMES: [(JsonTypes, &str, &str); 6] = [
    (JsonTypes::NULL, "null", "null"),
    (JsonTypes::BOOLEAN, "a boolean", "booleans"),
    (JsonTypes::NUMBER, "a number", "numbers"),
    (JsonTypes::TEXT, "a text", "texts"),
    (JsonTypes::OBJECT, "an object", "objects"),
    (JsonTypes::LIST, "a list", "lists"),
];

impl JsonTypes {
    /// Only null.
    pub const NULL: JsonTypes = JsonTypes(1);
    /// True and false.
    pub const BOOLEAN: JsonTypes = JsonTypes(1 << 1);
    /// All numbers.
    pub const NUMBER: JsonTypes = JsonTypes(1 << 2);
    /// All texts, including times.
    pub const TEXT: JsonTypes = JsonTypes(1 << 3);
    /// All objects.
    pub const OBJECT: JsonTypes = JsonTypes(1 << 4);
    /// All lists.
    pub const LIST: JsonTypes = JsonTypes(1 << 5);
    /// Every type.
    pub const ALL: JsonTypes = JsonTypes((1 << 6) - 1);

    /// The type of the valid JSON value with which `json` begins.
    pub fn of(json: &[u8]) -> JsonTypes {
        match json.trim_ascii_start().first() {
            Some(b'n') => JsonTypes::NULL,
            Some(b't' | b'f') => JsonTypes::BOOLEAN,
            Some(b'"') => JsonTypes::TEXT,
            Some(b'{') => JsonTypes::OBJECT,
            Some(b'[') => JsonTypes::LIST,
            _ => JsonTypes::NUMBER,
        }
    }

    /// Whether the set has no type.
    pub fn is_empty(self) -> bool {
        self.0 == 0
    }

    /// Whether the set has all types of the other one.
    pub fn contains(self, other: JsonTypes) -> bool {
        (other - self).is_empty()
    }

    /// Why a field that holds these types cannot be compared with an operand of another one. `rows` says where it holds
    /// them. Null fits every type, and a list has the types of its elements, so neither counts.
    pub fn mismatch(self, operands: JsonTypes, path: &str, rows: &str) -> Option<String> {
        let held = self.held();
        let given = operands - JsonTypes::NULL - held;
        if held.is_empty() || given.is_empty() {
            return None;
        }

        let advice = match held - JsonTypes::OBJECT {
            scalars if scalars.is_empty() => "name a field inside it".to_owned(),
            JsonTypes::TEXT if given == JsonTypes::NUMBER => "give a text in double quotes".to_owned(),
            JsonTypes::NUMBER if given == JsonTypes::TEXT => {
                "give a number, and a time in the unit of the field, such as milliseconds since 1970".to_owned()
            }
            scalars => format!("give {}", scalars.names(false).join(" or ")),
        };
        let held = held.names(true).join(" and ");
        let given = given.names(false).join(" and ");
        Some(format!("{path} holds {held} in {rows}, but is compared with {given}: {advice}"))
    }

    /// The types that count in a comparison.
    pub(super) fn held(self) -> JsonTypes {
        self - JsonTypes::NULL - JsonTypes::LIST
    }

    pub(super) fn bits(self) -> u8 {
        self.0
    }

    /// Ignores the bits that mean no type.
    pub(super) fn from_bits(bits: u8) -> JsonTypes {
        JsonTypes(bits & JsonTypes::ALL.0)
    }

    pub(super) fn names(self, is_plural: bool) -> Vec<&'static str> {
        let members = NAMES.into_iter().filter(|(member, ..)| self.contains(*member));
        members.map(|(_, one, several)| if is_plural { several } else { one }).collect()
    }
}

impl BitOr for JsonTypes {
    type Output = JsonTypes;

    fn bitor(self, other: JsonTypes) -> JsonTypes {
        JsonTypes(self.0 | other.0)
    }
}

impl Sub for JsonTypes {
    type Output = JsonTypes;

    fn sub(self, other: JsonTypes) -> JsonTypes {
        JsonTypes(self.0 & !other.0)
    }
}
