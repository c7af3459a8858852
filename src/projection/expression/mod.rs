//! Evaluates all expressions of a view from the sixth edition on: `where`, `partition_by`, `fields`, the conditions of
//! joins, and the calculations in aggregates. Views of older editions use `filter`.
//!
//! The crate `cel` parses an expression. This module evaluates it, because its rules for null are those of SQL: a
//! missing field and a failed calculation give null, and null passes through operators and functions. `tree::Dialect` names
//! the results of earlier editions that differ from SQL's, and that programs can rely on.
//!
//! | part | job |
//! |---|---|
//! | `compiler` | translates the parsed expression into a `tree` |
//! | `reads` | finds the fields that a tree reads |
//! | `totals` | finds the parts of a tree that only add up the matches of a join |
//! | `evaluator` | evaluates a tree for one document |
//! | `operators`, `functions`, `times` | compute with `value`s |
//! | `failure` | names why a calculation has failed, and counts the steps |

mod compiler;
mod evaluator;
mod failure;
mod functions;
mod operators;
mod reads;
#[cfg(test)]
mod tests;
mod times;
mod totals;
mod tree;
mod value;

pub use compiler::{ExpressionNames, compile};
pub use evaluator::{Evaluator, Outcome};
pub use failure::Failure;
pub use tree::Expression;
#[cfg(test)]
pub use tree::FUNCTIONS;
