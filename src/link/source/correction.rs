//! A finding of the check of a database, with the statements that correct it.

/// Something that prevents a link.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Correction {
    /// The cause, and the steps that need a person.
    pub cause: String,
    /// The statements that remove the cause, without `;`. Empty if none can run unattended.
    pub statements: Vec<String>,
}
