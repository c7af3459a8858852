//! Evaluates all expressions of a view: `where`, `partition_by`, `fields`, the conditions of
//! joins, and the calculations in aggregates.
//!
//! The crate `cel` parses an expression. This module evaluates it, because its rules for null are those of SQL: a
//! missing field and a failed calculation give null, and null passes through operators and functions. A decimal text
//! counts as its number where a number is needed. `tree::Dialect` keeps the results of the previous release for the views
//! that are not rebuilt yet.
//!
//! | part | job |
//! |---|---|
//! | `syntax` | parses, and limits the size and the depth |
//! | `calculation` | translates `price * quantity` in an aggregate into CEL |
//! | `place` | names the setting that holds an expression |
//! | `compiler` | translates the parsed expression into a `tree` |
//! | `reads` | finds the fields that a tree reads |
//! | `totals` | finds the parts of a tree that only add up the matches of a join |
//! | `evaluator` | evaluates a tree for one document |
//! | `operators`, `functions`, `times` | compute with `value`s |
//! | `literals`, `patterns` | read decimals, durations and regular expressions from texts |
//! | `failure` | names why a calculation has failed, and counts the steps |

mod calculation;
mod compiler;
mod evaluator;
mod failure;
mod functions;
mod literals;
mod operators;
mod patterns;
mod place;
mod reads;
mod syntax;
#[cfg(test)]
mod tests;
mod times;
mod totals;
mod tree;
mod value;

pub use calculation::{calculation_with_names, is_calculation, split_arguments, token_length};
pub use compiler::{ExpressionNames, compile};
pub use evaluator::{Evaluator, Outcome};
pub use failure::Failure;
pub use place::{ExpressionPlace, ExpressionUsage};
#[cfg(test)]
pub use syntax::{CHAIN_LENGTH_MAX, DEPTH_MAX, EXPRESSION_BYTES_MAX, NESTING_MAX};
pub use tree::Expression;
#[cfg(test)]
pub use tree::FUNCTIONS;
