//! The places of expressions in a definition. Errors and warnings name them.

use std::fmt;

use trivet_base::types::Error;

/// The place of an expression in a definition.
#[derive(Clone, Default, PartialEq, Eq)]
pub enum ExpressionPlace {
    /// The condition of a source or of a join.
    #[default]
    Where,
    /// A value of `partition_by`.
    Partition,
    /// The computed field of this name.
    Field(String),
    /// This argument of an aggregate. Like a path, it gives null if a field is missing.
    Aggregate(String),
    /// The aggregate of this name, which is computed from others.
    Formula(String),
}

impl ExpressionPlace {
    /// The name by which paths read the result, if the expression is a computed field.
    pub fn computed_name(&self) -> Option<&str> {
        match self {
            ExpressionPlace::Where | ExpressionPlace::Partition => None,
            ExpressionPlace::Field(name) | ExpressionPlace::Aggregate(name) | ExpressionPlace::Formula(name) => {
                Some(name)
            }
        }
    }
}

impl fmt::Display for ExpressionPlace {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            ExpressionPlace::Where => f.write_str("`where`"),
            ExpressionPlace::Partition => f.write_str("`partition_by`"),
            // Only the field for an expression of `group_by` has a dot, after the name of that setting.
            ExpressionPlace::Field(name) if name.contains('.') => write!(f, "`{name}`"),
            ExpressionPlace::Field(name) => write!(f, "`fields.{name}`"),
            ExpressionPlace::Formula(name) => write!(f, "`aggregates.{name}`"),
            ExpressionPlace::Aggregate(calculation) => write!(f, "`{calculation}`"),
        }
    }
}

/// How a definition uses an expression. The default is a `where` without `for_each`.
#[derive(Clone, Default)]
pub struct ExpressionUsage {
    /// Decides which functions and numbers the expression has.
    pub place: ExpressionPlace,
    /// Whether its source has `for_each`, so that the variable `item` exists.
    pub has_item: bool,
}

impl ExpressionUsage {
    /// Completes an error of the parser or of the checks. Their sentences lack the subject: the place of the expression.
    pub fn locate(&self, error: Error) -> Error {
        Error::new(error.reason, format!("{} {}", self.place, error.message))
    }
}
