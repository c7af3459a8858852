//! A compiled expression: a tree of operations.

use std::ops::RangeInclusive;
use std::sync::Arc;

use trivet_base::types::{Edition, Error};

use super::patterns::Pattern;
use super::place::ExpressionPlace;
use crate::exact_number::ExactNumber;

/// The rules of an expression. A view keeps those of the previous release until it is rebuilt, because nodes of both
/// releases maintain it during an upgrade.
///
/// In both previous dialects, a null that a document holds is unequal to every other value, instead of unknown. A text
/// is never a number, and a day is earlier than its midnight.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Dialect {
    /// The results of SQL, in all places.
    Sql,
    /// Previously in `where` and `partition_by`: the quotient of two numbers without a point loses its fraction.
    Condition,
    /// Previously in `fields` and aggregates: a null that a document holds is neither less nor greater than a value. A
    /// calculation with it gives such a null again.
    Field,
}

/// A compiled expression.
#[derive(Clone)]
pub struct Expression {
    pub(super) root: Node,
    pub(super) dialect: Dialect,
    /// The setting that holds the expression. Errors and warnings name it.
    pub place: ExpressionPlace,
    /// The first part that fails for every document, such as an unknown function. A new view is refused for it.
    pub mistake: Option<Error>,
}

/// An operation with its operands.
#[derive(Clone, Debug)]
pub struct Node {
    pub operation: Operation,
    pub operands: Vec<Node>,
}

/// What a node computes.
#[derive(Clone, Debug)]
pub enum Operation {
    Constant(Constant),
    /// `key`
    Key,
    /// `item`
    Item,
    /// `doc` as a whole.
    Document,
    /// `doc.NAME`
    Field(String),
    /// `doc.NAME` for a join of each element of `for_each`: the match of the current element.
    ElementMatch(String),
    /// The computed field of this name.
    Computed(String),
    /// `doc.NAME` if the document has this field, and otherwise the computed field.
    FieldOrComputed(String),
    /// The element of an enclosing iteration; 0 is the innermost one.
    Variable(usize),
    /// A field of the operand.
    Select(String),
    /// Like `Select`, but a list gives the fields of all its elements.
    SelectEach(String),
    List,
    /// The operands are names and values in turns.
    Object,
    And,
    Or,
    Choose,
    IsNull,
    Coalesce,
    /// Evaluates the second operand for each element of the first.
    Walk(Walk),
    Compare(Comparison),
    In,
    /// The text in the operand has this pattern. Without one, the pattern is the second operand.
    Matches(Option<Arc<Pattern>>),
    /// Gives null if an operand is null.
    Call(Function),
    /// The sum at this position, which a step keeps for the join in the first operand. The second operand computes the
    /// same from the list of the matches.
    Total(usize),
    /// A call that fails for every document.
    Invalid,
}

/// A literal.
#[derive(Clone, Debug)]
pub enum Constant {
    Null,
    Bool(bool),
    Int(i128),
    Decimal(ExactNumber),
    Text(String),
    Bytes(Vec<u8>),
    Type(&'static str),
}

/// The iterations over a list.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Walk {
    Exists,
    All,
    /// The number of elements that pass the test.
    Count,
    Filter,
    Map,
}

/// The operators that compare two values.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Comparison {
    Equal,
    NotEqual,
    Less,
    LessOrEqual,
    Greater,
    GreaterOrEqual,
}

/// The operators of arithmetic.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Arithmetic {
    /// Also joins texts and lists.
    Add,
    /// Joins no texts, where a number is expected: `"10" + "2.50"` would pass for 102.5.
    AddNumbers,
    Subtract,
    Multiply,
    Divide,
    Remainder,
}

/// The functions that turn a list into one value. They ignore nulls.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Reduction {
    Sum,
    Avg,
    Min,
    Max,
    /// The number of values.
    Count,
}

/// The methods such as `getHours`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TimePart {
    Date,
    DayOfMonth,
    DayOfWeek,
    DayOfYear,
    FullYear,
    Hours,
    Milliseconds,
    Minutes,
    Month,
    Seconds,
}

/// The operators and functions of values.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Function {
    Arithmetic(Arithmetic),
    Negate,
    Not,
    Index,
    Reduce(Reduction),
    TimePart(TimePart),
    Abs,
    Bool,
    Bytes,
    Coalesce,
    Contains,
    Date,
    Decimal,
    Duration,
    Dyn,
    EndsWith,
    Int,
    Lower,
    LowerAscii,
    Matches,
    Replace,
    Round,
    Size,
    Split,
    StartsWith,
    String,
    Substring,
    Timestamp,
    Trim,
    Type,
    Uint,
    Upper,
}

/// Maximum number of arguments of `coalesce`, `min` and `max`.
const ARGUMENTS_MAX: usize = 16;

/// The name of each function, and its number of arguments. `X.f(Y)` is the same call as `f(X, Y)`.
pub const FUNCTIONS: [(&str, Function, RangeInclusive<usize>); 41] = [
    ("abs", Function::Abs, 1..=1),
    ("avg", Function::Reduce(Reduction::Avg), 1..=1),
    ("bool", Function::Bool, 1..=1),
    ("bytes", Function::Bytes, 1..=1),
    ("coalesce", Function::Coalesce, 2..=ARGUMENTS_MAX),
    ("contains", Function::Contains, 2..=2),
    ("date", Function::Date, 1..=2),
    ("decimal", Function::Decimal, 1..=1),
    ("double", Function::Decimal, 1..=1),
    ("duration", Function::Duration, 1..=1),
    ("dyn", Function::Dyn, 1..=1),
    ("endsWith", Function::EndsWith, 2..=2),
    ("getDate", Function::TimePart(TimePart::Date), 1..=2),
    ("getDayOfMonth", Function::TimePart(TimePart::DayOfMonth), 1..=2),
    ("getDayOfWeek", Function::TimePart(TimePart::DayOfWeek), 1..=2),
    ("getDayOfYear", Function::TimePart(TimePart::DayOfYear), 1..=2),
    ("getFullYear", Function::TimePart(TimePart::FullYear), 1..=2),
    ("getHours", Function::TimePart(TimePart::Hours), 1..=2),
    ("getMilliseconds", Function::TimePart(TimePart::Milliseconds), 1..=2),
    ("getMinutes", Function::TimePart(TimePart::Minutes), 1..=2),
    ("getMonth", Function::TimePart(TimePart::Month), 1..=2),
    ("getSeconds", Function::TimePart(TimePart::Seconds), 1..=2),
    ("int", Function::Int, 1..=1),
    ("lower", Function::Lower, 1..=1),
    ("lowerAscii", Function::LowerAscii, 1..=1),
    ("matches", Function::Matches, 2..=2),
    ("max", Function::Reduce(Reduction::Max), 1..=ARGUMENTS_MAX),
    ("min", Function::Reduce(Reduction::Min), 1..=ARGUMENTS_MAX),
    ("replace", Function::Replace, 3..=3),
    ("round", Function::Round, 1..=2),
    ("size", Function::Size, 1..=1),
    ("split", Function::Split, 2..=2),
    ("startsWith", Function::StartsWith, 2..=2),
    ("string", Function::String, 1..=1),
    ("substring", Function::Substring, 2..=3),
    ("sum", Function::Reduce(Reduction::Sum), 1..=1),
    ("timestamp", Function::Timestamp, 1..=1),
    ("trim", Function::Trim, 1..=1),
    ("type", Function::Type, 1..=1),
    ("uint", Function::Uint, 1..=1),
    ("upper", Function::Upper, 1..=1),
];

impl Function {
    /// The name by which an expression calls the function.
    pub fn name(self) -> &'static str {
        FUNCTIONS.iter().find(|(_, function, _)| *function == self).map_or("an operator", |(name, ..)| name)
    }
}

impl Operation {
    /// Whether the operation itself reads the document, or a value that is computed from it.
    pub fn reads_document(&self) -> bool {
        matches!(
            self,
            Operation::Item
                | Operation::Document
                | Operation::Field(_)
                | Operation::ElementMatch(_)
                | Operation::Computed(_)
                | Operation::FieldOrComputed(_)
        )
    }
}

impl Node {
    pub fn new(operation: Operation, operands: impl Into<Vec<Node>>) -> Node {
        Node { operation, operands: operands.into() }
    }

    pub fn leaf(operation: Operation) -> Node {
        Node::new(operation, [])
    }

    pub fn call(function: Function, operands: impl Into<Vec<Node>>) -> Node {
        Node::new(Operation::Call(function), operands)
    }

    /// The text of a literal.
    pub fn literal_text(&self) -> Option<&str> {
        if let Operation::Constant(Constant::Text(text)) = &self.operation { Some(text) } else { None }
    }

    /// Whether this node, or one below it, reads the document or a value that is computed from it.
    pub fn reads_document(&self) -> bool {
        self.operation.reads_document() || self.operands.iter().any(Node::reads_document)
    }

    /// Visits this node and all nodes below it.
    pub fn visit<'a>(&'a self, each: &mut impl FnMut(&'a Node)) {
        each(self);
        self.operands.iter().for_each(|operand| operand.visit(each));
    }
}

impl Expression {
    /// Gives the expression the rules of a view of this edition.
    pub fn follow(&mut self, edition: Edition) {
        self.dialect = match self.place.computed_name() {
            _ if edition.gives_sql_results() => Dialect::Sql,
            Some(_) => Dialect::Field,
            None => Dialect::Condition,
        };

        // Nodes of the previous release lack this function, and would compute other rows.
        let mut replaces = false;
        self.root.visit(&mut |node| replaces |= matches!(node.operation, Operation::Call(Function::Replace)));
        if replaces && self.dialect != Dialect::Sql {
            let cause = "calls replace, which needs the newest feature level: run `trivet cluster upgrade`";
            self.mistake.get_or_insert(Error::invalid(format!("{} {cause}", self.place)));
        }
    }

    /// The number of operations that an evaluation makes at most. `None` if it loops, or can multiply the size of a text.
    pub fn operations_max(&self) -> Option<usize> {
        let mut operations = Some(0);
        self.root.visit(&mut |node| {
            operations = match node.operation {
                Operation::Walk(_) | Operation::Matches(_) => None,
                Operation::Call(Function::Matches | Function::Replace | Function::Split) => None,
                _ => operations.map(|count| count + 1),
            };
        });
        operations
    }

    /// An expression with the place and the rules of this one.
    pub(super) fn with_root(&self, root: Node) -> Expression {
        Expression { root, dialect: self.dialect, place: self.place.clone(), mistake: None }
    }
}
