//! Why a calculation gives no value, and the limit on the work for one document.

use std::cell::Cell;
use std::fmt;

use trivet_base::document::UnorderedText;

use crate::exact_number::SIDE_DIGITS_MAX;

/// Maximum number of steps for one document. Another limit would change the rows of existing views.
const STEPS_MAX: u64 = 10_000_000;
/// Bytes of a text that count as one step.
const BYTES_PER_STEP: usize = 64;
/// A copy counts this many times, which limits the memory of an evaluation to about 100 MiB.
const COPY_FACTOR: u64 = 8;

/// The cause of a null that the document's values do not explain. It names no values, because logs must not.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Failure {
    NoNumber,
    NoBoolean,
    NoObject,
    NoList,
    NoOrder,
    UnorderedText(UnorderedText),
    /// A path leads into a list without naming an element.
    FieldOfList,
    /// The function of this name cannot use an argument.
    Argument(&'static str),
    /// The function of this name needs a time.
    NoTime(&'static str),
    /// `date` gets a number that is too small for milliseconds.
    EarlyDate,
    InvalidPattern,
    InvalidCall,
    TooManyDigits,
    KeyIsNoText,
    NoJson,
    TooManySteps,
}

/// The sentence lacks its subject, which is the place of the expression.
impl fmt::Display for Failure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Failure::NoNumber => f.write_str("calculates with a value that is not a number, nor a text such as \"19.90\""),
            Failure::NoBoolean => f.write_str("needs true or false, but gets another value"),
            Failure::NoObject => f.write_str("reads a field of a value that is no object"),
            Failure::NoList => f.write_str("iterates over a value that is no list"),
            Failure::NoOrder => f.write_str(
                "compares values of different types; convert one with string(FIELD) or timestamp(FIELD), and search a \
                 list with `in`",
            ),
            Failure::UnorderedText(text) => write!(f, "gets {}", text.description()),
            Failure::FieldOfList => {
                f.write_str("reads a field of a list; write LIST.exists(NAME, TEST) or LIST.sum(NAME, VALUE)")
            }
            Failure::Argument(function) => write!(f, "calls {function} with a value that it cannot use"),
            Failure::NoTime(function) => write!(
                f,
                "calls {function} with a value that is no time in the years 1 to 9999, such as 2026-03-02 or \
                 2026-03-02T12:00:00Z"
            ),
            Failure::EarlyDate => f.write_str(
                "calls date with a number whose milliseconds lie before 1980; for seconds, write date(timestamp(FIELD))",
            ),
            Failure::InvalidPattern => f.write_str("calls matches with a pattern that is invalid or too large"),
            Failure::InvalidCall => f.write_str("calls a function that does not exist, or with invalid arguments"),
            Failure::TooManyDigits => write!(f, "needs over {SIDE_DIGITS_MAX} digits before or after the point"),
            Failure::KeyIsNoText => f.write_str("reads a key that is not UTF-8"),
            Failure::NoJson => f.write_str("gives a value that is too large, or that JSON cannot hold"),
            Failure::TooManySteps => write!(
                f,
                "needs more than {STEPS_MAX} steps for the document: its lists or texts are too long for the expression"
            ),
        }
    }
}

/// Counts the steps of one expression for all elements of a document. The count depends on nothing else, so all nodes
/// agree on which documents are too expensive. Other numbers would change the rows of views.
#[derive(Default)]
pub struct StepCount(Cell<u64>);

impl StepCount {
    /// Counts steps before they are made.
    pub fn spend(&self, steps: u64) -> Result<(), Failure> {
        self.0.set(self.0.get().saturating_add(steps));
        if self.is_exhausted() { Err(Failure::TooManySteps) } else { Ok(()) }
    }

    /// Counts the reading of a text of this length.
    pub fn read(&self, bytes: usize) -> Result<(), Failure> {
        self.spend((bytes / BYTES_PER_STEP) as u64)
    }

    /// Counts a new text of this length.
    pub fn copy_text(&self, bytes: usize) -> Result<(), Failure> {
        self.copy_values(1 + bytes / BYTES_PER_STEP)
    }

    /// Counts this many elements of a new list or object.
    pub fn copy_values(&self, count: usize) -> Result<(), Failure> {
        self.spend(COPY_FACTOR.saturating_mul(count as u64))
    }

    /// Whether the evaluation has passed the limit.
    pub fn is_exhausted(&self) -> bool {
        self.0.get() > STEPS_MAX
    }
}
