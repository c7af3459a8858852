//! Changes and tests of single fields of a JSON document, as plain values. The module `document` evaluates them.

use bytes::Bytes;

/// A change of one field of a JSON object.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FieldChange {
    /// The field, such as `address.city`.
    pub path: String,
    /// Whether to set the field, remove it or add to it.
    pub edit: FieldEdit,
}

impl FieldChange {
    /// The number of bytes of the path and the operand.
    pub fn bytes(&self) -> usize {
        let operand = match &self.edit {
            FieldEdit::Set(value) => value.len(),
            FieldEdit::Remove => 0,
            FieldEdit::Add(number) => number.len(),
        };
        self.path.len() + operand
    }
}

/// What a [`FieldChange`] does to its field.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum FieldEdit {
    /// Set the field to this JSON text.
    Set(Bytes),
    /// Remove the field.
    Remove,
    /// Add this decimal number to the field. An absent field counts as 0.
    Add(String),
}

/// A test of one field of a JSON object. It never holds for an absent key, or for a value that is no JSON object.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FieldTest {
    /// The field, such as `address.city`.
    pub path: String,
    /// How the field must relate to `operand`.
    pub comparison: Comparison,
    /// A JSON text. Empty for [`Comparison::Present`] and [`Comparison::Absent`].
    pub operand: Bytes,
}

/// How a field must relate to the operand of a [`FieldTest`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Comparison {
    /// The field equals the operand.
    Equal,
    /// The field differs from the operand.
    NotEqual,
    /// The field is less than the operand.
    Less,
    /// The field is less than the operand, or equal.
    LessOrEqual,
    /// The field is greater than the operand.
    Greater,
    /// The field is greater than the operand, or equal.
    GreaterOrEqual,
    /// The document has the field.
    Present,
    /// The document lacks the field.
    Absent,
}
