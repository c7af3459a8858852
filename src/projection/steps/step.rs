//! One step of a view: what it reads, and what its rows are.

use super::matches::JoinForm;
use crate::projector::Projector;

/// Where a step gets documents.
#[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub enum StepInput {
    /// The table at this position of [`Definition::source_tables`](crate::Definition::source_tables).
    Table(usize),
    /// The earlier step with this number.
    Step(usize),
}

/// What the rows of a step are.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum StepKind {
    /// Both sides of a join. The first input has the documents, and the second their matches.
    Join {
        /// The field that gets the matches.
        name: String,
        /// How it holds them.
        form: JoinForm,
        /// Whether a bad document still gets its matches, because these can say which partition lacks it.
        keeps_bad: bool,
    },
    /// The sums over the matches of each join value.
    Totals {
        /// The name of the join.
        name: String,
    },
    /// The values that `count_distinct` counts, each with its group.
    DistinctValues,
    /// The groups of an aggregate, before they are sorted or get their formulas.
    Groups {
        /// The names of the values of `partition_by`, and then of `group_by`.
        labels: Vec<String>,
        /// How many of them belong to `partition_by`.
        partition_values: usize,
        /// Whether a row ends with a count for each value of `group_by`: the documents that write it as a number.
        counts_numbers: bool,
    },
    /// The rows that readers see.
    Visible,
}

/// A projector with its inputs. Its rows are hidden, unless it is the last step.
#[derive(Clone)]
pub struct ViewStep {
    /// What the rows of the step are.
    pub kind: StepKind,
    /// The input of each source of the projector.
    pub inputs: Vec<StepInput>,
    /// Derives the step's rows from the documents of its inputs.
    pub projector: Projector,
}
