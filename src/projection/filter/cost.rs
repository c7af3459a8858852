//! Counts the steps of an evaluation, so that no document takes unbounded time or memory.
//!
//! The count depends only on the expression and the document, so all nodes agree on which documents are too expensive.
//! [`count_steps`] wraps the operands whose size matters in functions that count and then return their argument:
//!
//! | work | steps |
//! |---|---|
//! | one round of an iteration | one for each part of its condition |
//! | reading a value, for example to compare it | its [`weight`] |
//! | copying a value with `+`, or into a list or an object | [`COPY_FACTOR`] times its weight |
//! | a regular expression | see `patterns` |
//!
//! Parts outside of iterations run once, so the length of an expression bounds them. An operand counts as read even if
//! its type is wrong, because the errors of the crate `cel` hold copies of the operands.
//!
//! These numbers are part of the third edition: other ones change rows of views.

use cel::common::ast::{CallExpr, EntryExpr, Expr, IdedExpr, LiteralValue, operators};
use cel::common::types::{CelBool, CelBytes, CelDouble, CelInt, CelList, CelMap, CelString};
use cel::common::value::{CowVal, Val};
use cel::{Env, ExecutionError};
use trivet_base::types::Result;

use super::evaluation::{Evaluated, Evaluation, declare_function};
use super::syntax::{parts, wrap};
use crate::exact_number::ExactNumber;

/// Bytes of a text that count as one step.
const BYTES_PER_STEP: usize = 64;
/// A copy counts this many times, which limits the memory of an evaluation to about 100 MiB.
const COPY_FACTOR: u64 = 8;

const READ: &str = "cost of reading";
const COPY: &str = "cost of copying";
const SIZE: &str = "cost of size";
const INDEX: &str = "cost of an index";
const RANGE: &str = "cost of a range";
const ROUND: &str = "cost of a round";
const IN: &str = "cost of in";

/// Declares the functions that count steps.
pub fn declare(env: &mut Env) {
    declare_function(env, READ, 2, read);
    declare_function(env, COPY, 2, copy);
    declare_function(env, SIZE, 2, size);
    declare_function(env, INDEX, 2, index);
    declare_function(env, RANGE, 2, range);
    declare_function(env, ROUND, 3, round);
    declare_function(env, IN, 3, is_in);
}

/// An index as it was written, before [`count_steps`].
pub fn written_index(index: &IdedExpr) -> &IdedExpr {
    match &index.expr {
        Expr::Call(call) if call.func_name == INDEX => &call.args[0],
        _ => index,
    }
}

/// Makes an expression count its steps. It must still have CEL's own operators.
pub fn count_steps(expression: &mut IdedExpr) -> Result<()> {
    parts(expression, &mut |part| {
        match part {
            Expr::Call(call) => count_call(call),
            Expr::List(list) => list.elements.iter_mut().for_each(|element| count(element, COPY)),
            Expr::Map(map) => {
                for entry in &mut map.entries {
                    if let EntryExpr::MapEntry(entry) = &mut entry.expr {
                        count(&mut entry.key, COPY);
                        count(&mut entry.value, COPY);
                    }
                }
            }
            Expr::Comprehension(walk) => {
                let mut steps = 0;
                parts(&mut walk.loop_step, &mut |part| {
                    steps += match part {
                        Expr::Literal(literal) => weight(literal.to_val().as_ref()),
                        _ => 1,
                    };
                    Ok(())
                })?;
                let steps = Expr::Literal(LiteralValue::Int(CelInt::from(steps as i64)));

                // An error in the condition ends an iteration. An error in the step does not.
                wrap(&mut walk.loop_cond, ROUND, [steps, Evaluation::argument()]);
                wrap(&mut walk.iter_range, RANGE, [Evaluation::argument()]);
            }
            _ => {}
        }
        Ok(())
    })
}

fn count_call(call: &mut CallExpr) {
    let ends_with_literal = call.args.last().is_some_and(|last| matches!(last.expr, Expr::Literal(_)));
    let function = match call.func_name.as_str() {
        READ | COPY | SIZE | INDEX | RANGE | ROUND | IN | "matches" | "type" | "dyn" => return,
        operators::LOGICAL_AND | operators::LOGICAL_OR | operators::LOGICAL_NOT => return,
        operators::CONDITIONAL | operators::NOT_STRICTLY_FALSE => return,
        // A comparison with a literal reads no more than the literal has.
        operators::EQUALS | operators::NOT_EQUALS if ends_with_literal => return,
        operators::INDEX => {
            call.args.iter_mut().skip(1).for_each(|index| wrap(index, INDEX, [Evaluation::argument()]));
            return;
        }
        operators::IN => {
            IN.clone_into(&mut call.func_name);
            call.args.push(IdedExpr { id: 0, expr: Evaluation::argument() });
            return;
        }
        operators::ADD => COPY,
        "size" => SIZE,
        _ => READ,
    };

    call.target.as_deref_mut().into_iter().chain(&mut call.args).for_each(|operand| count(operand, function));
}

fn count(operand: &mut IdedExpr, function: &str) {
    if !matches!(operand.expr, Expr::Literal(_)) {
        wrap(operand, function, [Evaluation::argument()]);
    }
}

/// The steps of reading a value: one for it and for each value in it, and one for each [`BYTES_PER_STEP`] of a text.
fn weight(value: &dyn Val) -> u64 {
    1 + if let Some(text) = value.downcast_ref::<CelString>() {
        (text.inner().len() / BYTES_PER_STEP) as u64
    } else if let Some(list) = value.downcast_ref::<CelList>() {
        list.inner().iter().map(|item| weight(item.as_ref())).sum::<u64>()
    } else if let Some(map) = value.downcast_ref::<CelMap>() {
        map.inner().iter().map(|(name, field)| weight(name.inner()) + weight(field.as_ref())).sum::<u64>()
    } else if let Some(number) = value.downcast_ref::<ExactNumber>() {
        number.weight()
    } else {
        value.downcast_ref::<CelBytes>().map_or(0, |bytes| (bytes.inner().len() / BYTES_PER_STEP) as u64)
    }
}

/// Counts steps for the first argument, and returns it.
fn counted<'b, 'v>(mut values: Vec<CowVal<'b, 'v>>, steps: impl FnOnce(&dyn Val) -> u64) -> Evaluated<'b, 'v> {
    Evaluation::from_arguments(&values).spend(|| steps(values[0].as_ref()))?;
    Ok(values.swap_remove(0))
}

fn read<'b, 'v>(values: Vec<CowVal<'b, 'v>>) -> Evaluated<'b, 'v> {
    counted(values, weight)
}

fn copy<'b, 'v>(values: Vec<CowVal<'b, 'v>>) -> Evaluated<'b, 'v> {
    counted(values, |value| COPY_FACTOR * weight(value))
}

/// Lists and objects know their size. The characters of a text must be counted.
fn size<'b, 'v>(values: Vec<CowVal<'b, 'v>>) -> Evaluated<'b, 'v> {
    counted(values, |value| if value.downcast_ref::<CelString>().is_some() { weight(value) } else { 1 })
}

/// Refuses a number that is no `int`, because the crate `cel` would copy the whole list into its error.
fn index<'b, 'v>(values: Vec<CowVal<'b, 'v>>) -> Evaluated<'b, 'v> {
    let real = values[0].downcast_ref::<CelDouble>().map(|number| *number.inner());
    let is_decimal = values[0].downcast_ref::<ExactNumber>().is_some();
    if is_decimal || real.is_some_and(|number| number.fract() != 0.0 || number.abs() >= i64::MAX as f64) {
        return Err(ExecutionError::function_error("index", "it is no whole number"));
    }
    counted(values, weight)
}

/// The items of an iteration. The names of an object are sorted, because an iteration can end early: in the order of
/// a hash table, its cost would differ between nodes.
fn range<'b, 'v>(values: Vec<CowVal<'b, 'v>>) -> Evaluated<'b, 'v> {
    if let Some(map) = values[0].downcast_ref::<CelMap>() {
        Evaluation::from_arguments(&values)
            .spend(|| map.inner().keys().map(|name| COPY_FACTOR * weight(name.inner())).sum())?;
        let mut names: Vec<_> = map.inner().keys().collect();
        names.sort_unstable();
        let names: Vec<Box<dyn Val + 'v>> = names.into_iter().map(|name| name.inner().clone_as_boxed()).collect();
        return Ok(CowVal::owned(CelList::from(names)));
    }
    counted(values, weight)
}

fn round<'b, 'v>(values: Vec<CowVal<'b, 'v>>) -> Evaluated<'b, 'v> {
    let steps = values[1].downcast_ref::<CelInt>().map_or(1, |steps| steps.inner().unsigned_abs());
    counted(values, |_| steps)
}

/// The operator `in`. It compares the value with each item of a list, but looks it up only once in an object.
fn is_in<'b, 'v>(values: Vec<CowVal<'b, 'v>>) -> Evaluated<'b, 'v> {
    let value = values[0].as_ref();
    let within = values[1].as_ref();
    Evaluation::from_arguments(&values).spend(|| match within.downcast_ref::<CelList>() {
        Some(list) => weight(value) + weight(within) + list.inner().len() as u64 * (weight(value) - 1),
        None => weight(value),
    })?;
    let container = within.as_container().ok_or_else(|| ExecutionError::function_error("in", "it needs a list"))?;
    Ok(CowVal::owned(CelBool::from(container.contains(value)?)))
}
