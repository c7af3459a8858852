//! The state of one evaluation: the steps that it has used, its compiled patterns and its time zones.
//!
//! The functions of the crate `cel` are plain function pointers. So a function that needs this state gets it as its
//! last argument, from a variable whose name no expression can contain.

use std::any::Any;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use cel::common::ast::Expr;
use cel::common::types::{DYN_TYPE, Type};
use cel::common::value::{CowVal, StaticVal, Val};
use cel::{Env, ExecutionError};

pub use cel::common::functions::Function;

use super::patterns::{LastPattern, Patterns};
use crate::time_zone::TimeZones;

/// The name of the variable that holds the [`Evaluation`].
pub const EVALUATION: &str = "@evaluation";
/// Maximum number of steps for one document. The limit is part of the third edition: another one changes rows of views.
pub const STEPS_MAX: u64 = 10_000_000;

/// The result of a function.
pub type Evaluated<'b, 'v> = Result<CowVal<'b, 'v>, ExecutionError>;

/// Declares a function that takes this many arguments of any type. No expression may be able to contain its name.
pub fn declare_function(env: &mut Env, name: &str, arguments: usize, function: Function) {
    let types = (0..arguments).map(|_| DYN_TYPE).collect();
    env.add_overload(name, name, types, function).expect("CEL has no function of such a name");
}

/// The state of one evaluation. Clones share it.
#[derive(Clone, Debug)]
pub struct Evaluation(Arc<EvaluationState>);

#[derive(Debug)]
struct EvaluationState {
    steps: AtomicU64,
    patterns: Arc<Patterns>,
    last_pattern: LastPattern,
    zones: Arc<TimeZones>,
}

impl Evaluation {
    /// Begins an evaluation of the expression that has these patterns and time zones.
    pub fn new(patterns: Arc<Patterns>, zones: Arc<TimeZones>) -> Evaluation {
        Evaluation(Arc::new(EvaluationState {
            steps: AtomicU64::new(0),
            patterns,
            last_pattern: LastPattern::default(),
            zones,
        }))
    }

    /// The argument that passes the evaluation to a function.
    pub fn argument() -> Expr {
        Expr::Ident(EVALUATION.to_owned())
    }

    /// The evaluation in the arguments of a function.
    pub fn from_arguments<'a>(values: &'a [CowVal<'_, '_>]) -> &'a Evaluation {
        let last = values.last().and_then(|value| value.as_ref().as_any());
        last.and_then(|value| value.downcast_ref()).expect("the last argument is the evaluation")
    }

    /// Counts steps before they are made. Fails if they pass the limit; `steps` is not called after that.
    pub fn spend(&self, steps: impl FnOnce() -> u64) -> Result<(), ExecutionError> {
        if !self.is_exhausted() {
            self.0.steps.fetch_add(steps().min(STEPS_MAX + 1), Ordering::Relaxed);
        }
        if self.is_exhausted() { Err(ExecutionError::function_error("where", "too many steps")) } else { Ok(()) }
    }

    /// Whether the evaluation has passed the limit.
    pub fn is_exhausted(&self) -> bool {
        self.0.steps.load(Ordering::Relaxed) > STEPS_MAX
    }

    /// The time zones that the definition names.
    pub fn zones(&self) -> &TimeZones {
        &self.0.zones
    }

    /// The literal patterns of the expression, and the last other pattern that this evaluation has compiled.
    pub fn patterns(&self) -> (&Patterns, &LastPattern) {
        (&self.0.patterns, &self.0.last_pattern)
    }
}

impl Val for Evaluation {
    fn get_type(&self) -> &Type {
        Self::cel_type()
    }

    fn cel_type() -> &'static Type {
        static TYPE: Type = DYN_TYPE;
        &TYPE
    }

    fn clone_as_boxed<'v>(&self) -> Box<dyn Val + 'v>
    where
        Self: 'v,
    {
        Box::new(self.clone())
    }

    fn as_any(&self) -> Option<&dyn Any> {
        Some(self)
    }
}

impl StaticVal for Evaluation {}
