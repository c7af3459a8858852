//! Arithmetic in `where`, from the second edition of views on.
//!
//! JSON has one kind of number, and CEL has three: 12 is an `int`, 12.5 a `double`, and CEL adds only numbers of one
//! kind. Documents with 12 and documents with 12.5 would need two expressions. So the operators of an expression are
//! replaced by those below ([`replace`]), which take numbers of any kind and calculate in decimals. 12 * 1.1 is 13.2
//! and equals 13.2, where floating-point arithmetic gives 13.200000000000001. Two whole numbers give a whole number, as
//! in CEL: 7 / 2 is 3, and 7 / 2.0 is 3.5.
//!
//! Values that are not numbers are left to CEL's own operators.

use std::cmp::Ordering;

use cel::common::ast::operators;
use cel::common::types::{CelBool, CelDouble, CelInt, CelList, CelUInt};
use cel::common::value::{CowVal, Val};
use cel::{Env, ExecutionError};
use trivet_base::types::Edition;

use super::evaluation::{Evaluated, Function, declare_function};
use super::exact_values::number_of;

/// Replaces `+` from the third edition on.
const STRICT_ADD: &str = "strict +";

/// For each of CEL's operators: its name, the name of its replacement (which no expression can contain), the number of
/// operands, and the function of the replacement.
const OPERATORS: [(&str, &str, usize, Function); 12] = [
    (operators::ADD, "+", 2, add),
    (operators::SUBSTRACT, "-", 2, subtract),
    (operators::MULTIPLY, "*", 2, multiply),
    (operators::DIVIDE, "/", 2, divide),
    (operators::MODULO, "%", 2, remainder),
    (operators::NEGATE, "-1", 1, negate),
    (operators::EQUALS, "==", 2, equal),
    (operators::NOT_EQUALS, "!=", 2, unequal),
    (operators::LESS, "<", 2, less),
    (operators::LESS_EQUALS, "<=", 2, at_most),
    (operators::GREATER, ">", 2, greater),
    (operators::GREATER_EQUALS, ">=", 2, at_least),
];

/// Declares the replacement operators.
pub fn declare(env: &mut Env) {
    for (_, name, operands, operator) in OPERATORS {
        declare_function(env, name, operands, operator);
    }
    declare_function(env, STRICT_ADD, 2, strict_add);
}

/// The name of the operator that replaces one of CEL's.
pub fn replace(operator: &str, edition: Edition) -> Option<&'static str> {
    if operator == operators::ADD && edition >= Edition::Third {
        return Some(STRICT_ADD);
    }
    OPERATORS.iter().find(|(replaced, ..)| *replaced == operator).map(|&(_, name, ..)| name)
}

/// A number of a document or an expression.
#[derive(Clone, Copy, Debug)]
enum Number {
    /// An `int` or a `uint`.
    Whole(i128),
    /// A `double`.
    Real(f64),
}

/// A decimal number: `digits` times ten to the power of `power`.
#[derive(Clone, Copy, Debug)]
struct Decimal {
    digits: i128,
    power: i32,
}

impl Number {
    fn from_value(value: &dyn Val) -> Option<Number> {
        if let Some(number) = value.downcast_ref::<CelInt>() {
            return Some(Number::Whole((*number.inner()).into()));
        }
        if let Some(number) = value.downcast_ref::<CelUInt>() {
            return Some(Number::Whole((*number.inner()).into()));
        }
        value.downcast_ref::<CelDouble>().map(|number| Number::Real(*number.inner()))
    }

    fn real(self) -> f64 {
        match self {
            Number::Whole(number) => number as f64,
            Number::Real(number) => number,
        }
    }

    /// The shortest decimal that parses to this number; `None` for infinity and NaN.
    fn decimal(self) -> Option<Decimal> {
        let number = match self {
            Number::Whole(digits) => return Some(Decimal { digits, power: 0 }),
            Number::Real(number) => format!("{number:e}"),
        };
        let (digits, power) = number.split_once('e')?;
        let (whole, fraction) = digits.split_once('.').unwrap_or((digits, ""));
        let digits = format!("{whole}{fraction}").parse().ok()?;
        Some(Decimal { digits, power: power.parse::<i32>().ok()? - i32::try_from(fraction.len()).ok()? })
    }

    fn compare(self, other: Number) -> Option<Ordering> {
        match (self, other) {
            (Number::Whole(one), Number::Whole(other)) => Some(one.cmp(&other)),
            (Number::Real(one), Number::Real(other)) => one.partial_cmp(&other),
            (Number::Real(_), Number::Whole(_)) => other.compare(self).map(Ordering::reverse),
            // Compares exactly: as a double, 2^53 + 1 would equal 2^53. A double beyond all 128-bit integers is
            // clamped, which keeps the order.
            (Number::Whole(one), Number::Real(other)) => {
                let order = one.cmp(&(other.trunc() as i128));
                (!other.is_nan()).then(|| order.then_with(|| 0.0_f64.partial_cmp(&other.fract()).unwrap_or(order)))
            }
        }
    }

    fn into_value<'b, 'v>(self) -> CowVal<'b, 'v> {
        match self {
            Number::Real(number) => CowVal::owned(CelDouble::from(number)),
            Number::Whole(number) => match (i64::try_from(number), u64::try_from(number)) {
                (Ok(number), _) => CowVal::owned(CelInt::from(number)),
                (_, Ok(number)) => CowVal::owned(CelUInt::from(number)),
                _ => CowVal::owned(CelDouble::from(number as f64)),
            },
        }
    }
}

impl Decimal {
    /// The digits of both numbers for the same power of ten, and that power; `None` if a number would have too many
    /// digits.
    fn aligned(self, other: Decimal) -> Option<(i128, i128, i32)> {
        let power = self.power.min(other.power);
        let digits = |of: Decimal| of.digits.checked_mul(10_i128.checked_pow((of.power - power).try_into().ok()?)?);
        Some((digits(self)?, digits(other)?, power))
    }

    fn times(self, other: Decimal) -> Option<Decimal> {
        Some(Decimal { digits: self.digits.checked_mul(other.digits)?, power: self.power + other.power })
    }

    /// The nearest floating-point number.
    fn real(self) -> Option<f64> {
        format!("{}e{}", self.digits, self.power).parse().ok()
    }
}

/// Two numbers, or the values unchanged if one of them is not a number.
fn numbers<'b, 'v>(values: Vec<CowVal<'b, 'v>>) -> Result<(Number, Number), [CowVal<'b, 'v>; 2]> {
    let values: [CowVal<'b, 'v>; 2] = values.try_into().expect("an operator has two operands");
    let [one, other] = &values;
    Number::from_value(one.as_ref()).zip(Number::from_value(other.as_ref())).ok_or(values)
}

fn undefined(operator: &str) -> ExecutionError {
    ExecutionError::function_error(operator, "it has no result for these values")
}

fn add<'b, 'v>(values: Vec<CowVal<'b, 'v>>) -> Evaluated<'b, 'v> {
    match numbers(values) {
        Ok((one, other)) => Ok(sum(one, other).into_value()),
        Err([one, other]) => {
            let adder = one.as_adder().ok_or_else(|| undefined("+"))?;
            Ok(CowVal::Owned(adder.add(other.as_ref())?.into_owned()))
        }
    }
}

/// Adds only a list to a list. The crate `cel` would append the names of an object, in the order of a hash table.
pub fn strict_add<'b, 'v>(values: Vec<CowVal<'b, 'v>>) -> Evaluated<'b, 'v> {
    let lists = values.iter().filter(|value| value.downcast_ref::<CelList>().is_some()).count();
    if lists == 1 { Err(undefined("+")) } else { add(values) }
}

/// Subtracts numbers, times or durations.
pub fn subtract<'b, 'v>(values: Vec<CowVal<'b, 'v>>) -> Evaluated<'b, 'v> {
    match numbers(values) {
        Ok((one, other)) => Ok(sum(one, opposite(other)).into_value()),
        Err([one, other]) => {
            let subtractor = one.as_subtractor().ok_or_else(|| undefined("-"))?;
            Ok(CowVal::Owned(subtractor.sub(other.as_ref())?.into_owned()))
        }
    }
}

fn sum(one: Number, other: Number) -> Number {
    if let (Number::Whole(one), Number::Whole(other)) = (one, other) {
        return Number::Whole(one + other);
    }
    let exact = || {
        let (digits, others, power) = one.decimal()?.aligned(other.decimal()?)?;
        Decimal { digits: digits.checked_add(others)?, power }.real()
    };
    Number::Real(exact().unwrap_or_else(|| one.real() + other.real()))
}

fn opposite(number: Number) -> Number {
    match number {
        Number::Whole(number) => Number::Whole(-number),
        Number::Real(number) => Number::Real(-number),
    }
}

fn multiply<'b, 'v>(values: Vec<CowVal<'b, 'v>>) -> Evaluated<'b, 'v> {
    let (one, other) = numbers(values).map_err(|_| undefined("*"))?;
    if let (Number::Whole(one), Number::Whole(other)) = (one, other)
        && let Some(product) = one.checked_mul(other)
    {
        return Ok(Number::Whole(product).into_value());
    }
    let exact = || one.decimal()?.times(other.decimal()?)?.real();
    Ok(Number::Real(exact().unwrap_or_else(|| one.real() * other.real())).into_value())
}

fn divide<'b, 'v>(values: Vec<CowVal<'b, 'v>>) -> Evaluated<'b, 'v> {
    let (one, other) = numbers(values).map_err(|_| undefined("/"))?;
    if other.real() == 0.0 {
        return Err(undefined("/"));
    }
    if let (Number::Whole(one), Number::Whole(other)) = (one, other) {
        return Ok(Number::Whole(one / other).into_value());
    }

    // Floating-point division can miss a short decimal quotient by a tiny error. So the quotient is also rounded to 15
    // digits. If the rounded quotient times the divisor gives the dividend, the rounded quotient is exact and is
    // returned.
    let quotient = one.real() / other.real();
    let short: f64 = format!("{quotient:.14e}").parse().unwrap_or(quotient);
    let exact = || {
        let product = Number::Real(short).decimal()?.times(other.decimal()?)?;
        let (product, dividend, _) = product.aligned(one.decimal()?)?;
        (product == dividend).then_some(short)
    };
    Ok(Number::Real(exact().unwrap_or(quotient)).into_value())
}

fn remainder<'b, 'v>(values: Vec<CowVal<'b, 'v>>) -> Evaluated<'b, 'v> {
    let (one, other) = numbers(values).map_err(|_| undefined("%"))?;
    if other.real() == 0.0 {
        return Err(undefined("%"));
    }
    if let (Number::Whole(one), Number::Whole(other)) = (one, other) {
        return Ok(Number::Whole(one % other).into_value());
    }

    let exact = || {
        let (dividend, divisor, power) = one.decimal()?.aligned(other.decimal()?)?;
        Decimal { digits: dividend % divisor, power }.real()
    };
    Ok(Number::Real(exact().unwrap_or_else(|| one.real() % other.real())).into_value())
}

fn negate<'b, 'v>(values: Vec<CowVal<'b, 'v>>) -> Evaluated<'b, 'v> {
    let value = values.first().ok_or_else(|| undefined("-"))?;
    match Number::from_value(value.as_ref()) {
        Some(number) => Ok(opposite(number).into_value()),
        None => Ok(CowVal::Owned(value.as_negator().ok_or_else(|| undefined("-"))?.negate()?)),
    }
}

/// A result that is true or false.
pub fn boolean<'b, 'v>(holds: bool) -> CowVal<'b, 'v> {
    CowVal::owned(CelBool::from(holds))
}

fn is_equal(values: Vec<CowVal<'_, '_>>) -> bool {
    match numbers(values) {
        Ok((one, other)) => one.compare(other) == Some(Ordering::Equal),
        Err([one, other]) => one == other,
    }
}

fn equal<'b, 'v>(values: Vec<CowVal<'b, 'v>>) -> Evaluated<'b, 'v> {
    Ok(boolean(is_equal(values)))
}

fn unequal<'b, 'v>(values: Vec<CowVal<'b, 'v>>) -> Evaluated<'b, 'v> {
    Ok(boolean(!is_equal(values)))
}

/// The order of two operands.
pub fn order(values: Vec<CowVal<'_, '_>>) -> Result<Ordering, ExecutionError> {
    match numbers(values) {
        Ok((one, other)) => one.compare(other).ok_or_else(|| undefined("<")),
        Err([one, other]) => match number_of(one.as_ref()).zip(number_of(other.as_ref())) {
            Some((one, other)) => Ok(one.compare(&other)),
            None => one.as_comparer().ok_or_else(|| undefined("<"))?.compare(other.as_ref()),
        },
    }
}

fn less<'b, 'v>(values: Vec<CowVal<'b, 'v>>) -> Evaluated<'b, 'v> {
    order(values).map(|order| boolean(order.is_lt()))
}

fn at_most<'b, 'v>(values: Vec<CowVal<'b, 'v>>) -> Evaluated<'b, 'v> {
    order(values).map(|order| boolean(order.is_le()))
}

fn greater<'b, 'v>(values: Vec<CowVal<'b, 'v>>) -> Evaluated<'b, 'v> {
    order(values).map(|order| boolean(order.is_gt()))
}

fn at_least<'b, 'v>(values: Vec<CowVal<'b, 'v>>) -> Evaluated<'b, 'v> {
    order(values).map(|order| boolean(order.is_ge()))
}
