//! Translates a parsed expression into a tree of operations.
//!
//! An unknown function or an invalid literal is only noted as the expression's `mistake`. An older view can have one,
//! and its documents are compared with those of the newest edition.

use cel::common::ast::{CallExpr, ComprehensionExpr, EntryExpr, Expr, IdedExpr, LiteralValue, operators};
use trivet_base::document::UnorderedText;
use trivet_base::types::{Error, Result};

use super::evaluator::value_of;
use super::failure::StepCount;
use super::functions::{CallContext, call};
use super::patterns::Pattern;
use super::place::{ExpressionPlace, ExpressionUsage};
use super::syntax::{DEPTH_MAX, TYPES, parse_tree, too_deep};
use super::times::offset_of;
use super::tree::{
    Arithmetic, Comparison, Constant, Dialect, Expression, FUNCTIONS, Function, Node, Operation, Reduction, Walk,
};
use crate::decimal::DIGITS;
use crate::exact_number::ExactNumber;
use crate::excerpt::shortened;
use crate::time_zone::TimeZones;

/// The names that an expression can use besides its variables.
#[derive(Clone, Copy, Default)]
pub struct ExpressionNames<'a> {
    /// The computed fields of the source. Their bare names read them.
    pub computed: &'a [String],
    /// Those of them that `doc.NAME` reads if the document has no such field.
    pub fallbacks: &'a [String],
    /// The joins that have a match for each element of `for_each`.
    pub element_joins: &'a [String],
}

/// Compiles an expression. An error says what is wrong with its syntax or its names.
pub fn compile(written: &str, usage: &ExpressionUsage, names: ExpressionNames<'_>) -> Result<Expression> {
    let mut compiler = Compiler {
        written,
        usage,
        names,
        variables: Vec::new(),
        depth: 0,
        adds_only_numbers: matches!(usage.place, ExpressionPlace::Aggregate(_)),
        pattern_size: 0,
        mistake: None,
    };

    let root = parse_tree(written).and_then(|parsed| compiler.node(&parsed)).map_err(|error| usage.locate(error))?;
    let mistake = compiler.mistake.map(|text| usage.locate(Error::invalid(text)));
    Ok(Expression { root, dialect: Dialect::Sql, place: usage.place.clone(), mistake })
}

struct Compiler<'a> {
    written: &'a str,
    usage: &'a ExpressionUsage,
    names: ExpressionNames<'a>,
    /// The variables of the enclosing iterations, the innermost last.
    variables: Vec<String>,
    depth: usize,
    adds_only_numbers: bool,
    /// The size of the literal patterns so far.
    pattern_size: u64,
    mistake: Option<String>,
}

impl Compiler<'_> {
    fn node(&mut self, part: &IdedExpr) -> Result<Node> {
        self.depth += 1;
        if self.depth > DEPTH_MAX {
            return Err(too_deep());
        }

        let node = match &part.expr {
            Expr::Literal(literal) => Node::leaf(Operation::Constant(self.constant(literal)?)),
            Expr::Ident(name) => Node::leaf(self.name(name)?),
            Expr::Select(select) => {
                let object = self.node(&select.operand)?;
                let field = self.select(object, &select.field);
                if select.test { is_not_null(field) } else { field }
            }
            Expr::List(list) => Node::new(Operation::List, self.nodes(&list.elements)?),
            Expr::Map(map) => {
                let pairs = map.entries.iter().filter_map(|entry| match &entry.expr {
                    EntryExpr::MapEntry(entry) => Some([&entry.key, &entry.value]),
                    EntryExpr::StructField(_) => None,
                });
                Node::new(Operation::Object, self.nodes(pairs.flatten())?)
            }
            Expr::Call(call) => self.call(call)?,
            Expr::Comprehension(walk) => self.comprehension(walk)?,
            Expr::Unspecified | Expr::Struct(_) => self.invalid("creates a message, which views lack".to_owned()),
        };
        self.depth -= 1;
        Ok(node)
    }

    fn nodes<'p>(&mut self, parts: impl IntoIterator<Item = &'p IdedExpr>) -> Result<Vec<Node>> {
        parts.into_iter().map(|part| self.node(part)).collect()
    }

    fn invalid(&mut self, mistake: String) -> Node {
        self.mistake.get_or_insert(mistake);
        Node::leaf(Operation::Invalid)
    }

    fn constant(&self, literal: &LiteralValue) -> Result<Constant> {
        Ok(match literal {
            LiteralValue::Null => Constant::Null,
            LiteralValue::Boolean(value) => Constant::Bool(*value.inner()),
            LiteralValue::Int(number) => Constant::Int((*number.inner()).into()),
            LiteralValue::UInt(number) => Constant::Int((*number.inner()).into()),
            LiteralValue::Double(number) => Constant::Decimal(self.exact_number(*number.inner())?),
            LiteralValue::String(text) => Constant::Text(text.inner().to_owned()),
            LiteralValue::Bytes(bytes) => Constant::Bytes(bytes.inner().to_vec()),
        })
    }

    /// The number that the expression writes, which the parser has rounded to floating point.
    fn exact_number(&self, rounded: f64) -> Result<ExactNumber> {
        let words = self.written.split(|sign: char| !sign.is_ascii_alphanumeric() && !matches!(sign, '.' | '\'' | '"'));
        let spellings = words.filter(|word| word.contains('.') && word.parse::<f64>() == Ok(rounded.abs()));
        let mut numbers: Vec<_> = spellings.filter_map(|word| ExactNumber::parse(&format!("0{word}"))).collect();
        numbers.dedup();

        let number = match &numbers[..] {
            [] => ExactNumber::parse(&format!("{:e}", rounded.abs())),
            [number] => Some(number.clone()),
            _ => None,
        };
        let number =
            number.ok_or_else(|| Error::invalid("has a number with too many digits: write decimal('NUMBER')"))?;
        Ok(if rounded < 0.0 { number.negated() } else { number })
    }

    fn name(&self, name: &str) -> Result<Operation> {
        if let Some(outward) = self.variables.iter().rev().position(|variable| variable == name) {
            return Ok(Operation::Variable(outward));
        }

        let is_computed = self.names.computed.iter().any(|computed| computed == name);
        match (name, TYPES.iter().find(|known| **known == name)) {
            ("doc", _) => Ok(Operation::Document),
            ("key", _) => Ok(Operation::Key),
            ("item", _) if self.usage.has_item => Ok(Operation::Item),
            (_, Some(name)) => Ok(Operation::Constant(Constant::Type(name))),
            _ if is_computed => Ok(Operation::Computed(name.to_owned())),
            ("item", _) => Err(Error::invalid("uses the name 'item', which only a source with for_each has")),
            _ => Err(Error::invalid(format!(
                "uses the unknown name '{}': use `doc`, the document, `key`, its key, with for_each `item`, or the \
                 name of a computed field",
                shortened(name)
            ))),
        }
    }

    fn select(&self, object: Node, name: &str) -> Node {
        let name = name.to_owned();
        match object.operation {
            Operation::Document if self.names.element_joins.contains(&name) => {
                Node::leaf(Operation::ElementMatch(name))
            }
            Operation::Document if self.names.fallbacks.contains(&name) => Node::leaf(Operation::FieldOrComputed(name)),
            Operation::Document => Node::leaf(Operation::Field(name)),
            _ => Node::new(Operation::Select(name), [object]),
        }
    }

    /// Compiles the body of an iteration.
    fn with_variable(&mut self, variable: &str, body: &IdedExpr) -> Result<Node> {
        self.variables.push(variable.to_owned());
        let body = self.node(body);
        self.variables.pop();
        body
    }

    /// Recognizes the macro that the parser has expanded into a loop.
    fn comprehension(&mut self, expanded: &ComprehensionExpr) -> Result<Node> {
        let list = self.node(&expanded.iter_range)?;
        let mut walk = |walk: Walk, list: Node, body: &IdedExpr| {
            Ok::<_, Error>(Node::new(Operation::Walk(walk), [list, self.with_variable(&expanded.iter_var, body)?]))
        };

        let (operator, arguments) = operator_of(&expanded.loop_step);
        let is_list = matches!(expanded.accu_init.expr, Expr::List(_));
        match (operator, arguments) {
            (operators::LOGICAL_OR, [_, test]) => walk(Walk::Exists, list, test),
            (operators::LOGICAL_AND, [_, test]) => walk(Walk::All, list, test),
            (operators::CONDITIONAL, [test, _, _]) if !is_list => {
                let one = Node::leaf(Operation::Constant(Constant::Int(1)));
                Ok(Node::new(Operation::Compare(Comparison::Equal), [walk(Walk::Count, list, test)?, one]))
            }
            (operators::CONDITIONAL, [test, step, _]) => {
                let kept = walk(Walk::Filter, list, test)?;
                match appended_value(step)? {
                    IdedExpr { expr: Expr::Ident(name), .. } if *name == expanded.iter_var => Ok(kept),
                    value => walk(Walk::Map, kept, value),
                }
            }
            _ => walk(Walk::Map, list, appended_value(&expanded.loop_step)?),
        }
    }

    fn call(&mut self, call: &CallExpr) -> Result<Node> {
        let known = FUNCTIONS.iter().find(|(name, ..)| *name == call.func_name);

        // `LIST.sum(NAME, VALUE)` is short for `LIST.map(NAME, VALUE).sum()`.
        if let (Some((_, function @ Function::Reduce(_), _)), Some(list)) = (known, &call.target)
            && let [IdedExpr { expr: Expr::Ident(variable), .. }, value] = &call.args[..]
        {
            let values = [self.node(list)?, self.with_variable(variable, value)?];
            return Ok(Node::call(*function, [Node::new(Operation::Walk(Walk::Map), values)]));
        }

        let adds_only_numbers = self.adds_only_numbers;
        self.adds_only_numbers |= matches!(known, Some((_, Function::Decimal, _)));
        let operands = self.nodes(call.target.as_deref().into_iter().chain(&call.args));
        self.adds_only_numbers = adds_only_numbers;
        let operands = operands?;

        match known {
            None => Ok(self.operator(&call.func_name, operands)),
            Some((name, _, taken)) if !taken.contains(&operands.len()) => {
                let given = call.args.len();
                let target = usize::from(call.target.is_some());
                let (least, most) = (taken.start() - target, taken.end() - target);
                let taken = if least == most { least.to_string() } else { format!("{least} to {most}") };
                Ok(self.invalid(format!("calls {name} with {given} arguments, but it takes {taken}")))
            }
            Some((_, function, _)) => Ok(self.function(*function, operands)),
        }
    }

    fn operator(&mut self, name: &str, mut operands: Vec<Node>) -> Node {
        let is_null = |operand: &Node| matches!(operand.operation, Operation::Constant(Constant::Null));
        if let (operators::EQUALS | operators::NOT_EQUALS, Some(null)) = (name, operands.iter().position(is_null)) {
            let tested = operands.swap_remove(1 - null);
            return if name == operators::EQUALS {
                Node::new(Operation::IsNull, [tested])
            } else {
                is_not_null(tested)
            };
        }
        if let (operators::INDEX, Some(field)) = (name, operands.get(1).and_then(Node::literal_text).map(str::to_owned))
        {
            return self.select(operands.swap_remove(0), &field);
        }

        if matches!(name, operators::LESS | operators::LESS_EQUALS | operators::GREATER | operators::GREATER_EQUALS)
            && let Some(cause) =
                operands.iter().find_map(|operand| UnorderedText::refusal_of_bound(operand.literal_text()?.as_bytes()))
        {
            self.mistake.get_or_insert(format!("has a bound that cannot work, because {cause}"));
        }

        let arithmetic = |operator| Operation::Call(Function::Arithmetic(operator));
        let operation = match name {
            operators::CONDITIONAL => Operation::Choose,
            operators::LOGICAL_AND => Operation::And,
            operators::LOGICAL_OR => Operation::Or,
            operators::LOGICAL_NOT => Operation::Call(Function::Not),
            operators::NEGATE => Operation::Call(Function::Negate),
            operators::INDEX => Operation::Call(Function::Index),
            operators::IN => Operation::In,
            operators::ADD if self.adds_only_numbers => arithmetic(Arithmetic::AddNumbers),
            operators::ADD => arithmetic(Arithmetic::Add),
            operators::SUBSTRACT => arithmetic(Arithmetic::Subtract),
            operators::MULTIPLY => arithmetic(Arithmetic::Multiply),
            operators::DIVIDE => arithmetic(Arithmetic::Divide),
            operators::MODULO => arithmetic(Arithmetic::Remainder),
            operators::EQUALS => Operation::Compare(Comparison::Equal),
            operators::NOT_EQUALS => Operation::Compare(Comparison::NotEqual),
            operators::LESS => Operation::Compare(Comparison::Less),
            operators::LESS_EQUALS => Operation::Compare(Comparison::LessOrEqual),
            operators::GREATER => Operation::Compare(Comparison::Greater),
            operators::GREATER_EQUALS => Operation::Compare(Comparison::GreaterOrEqual),
            _ => {
                let names: Vec<&str> = FUNCTIONS.iter().map(|(name, ..)| *name).collect();
                return self.invalid(format!(
                    "calls {}, which does not exist. There are has(FIELD); LIST.exists(NAME, TEST), and .exists_one, \
                     .all, .filter and .map in the same way; and {}",
                    shortened(name),
                    names.join(", ")
                ));
            }
        };
        Node::new(operation, operands)
    }

    fn function(&mut self, function: Function, mut operands: Vec<Node>) -> Node {
        if let Some(mistake) = mistake_in_arguments(function, &operands) {
            return self.invalid(mistake);
        }

        match function {
            Function::Coalesce => Node::new(Operation::Coalesce, operands),
            Function::Matches => self.matches(operands),
            Function::Reduce(Reduction::Min | Reduction::Max) if operands.len() > 1 => {
                Node::call(function, [Node::new(Operation::List, operands)])
            }
            Function::Reduce(_) => {
                select_through_lists(&mut operands[0]);
                Node::call(function, operands)
            }
            _ => Node::call(function, operands),
        }
    }

    fn matches(&mut self, operands: Vec<Node>) -> Node {
        let Some(written) = operands[1].literal_text() else { return Node::new(Operation::Matches(None), operands) };
        match Pattern::of_expression(written, &mut self.pattern_size) {
            Ok(pattern) => Node::new(Operation::Matches(Some(pattern)), operands),
            Err(cause) => {
                self.invalid(format!("calls matches with '{}', which is invalid: {cause}", shortened(written)))
            }
        }
    }
}

fn is_not_null(value: Node) -> Node {
    Node::call(Function::Not, [Node::new(Operation::IsNull, [value])])
}

/// Lets the path in `sum(doc.items.price)` lead through lists.
fn select_through_lists(path: &mut Node) {
    if let Operation::Select(name) = &mut path.operation {
        path.operation = Operation::SelectEach(std::mem::take(name));
        select_through_lists(&mut path.operands[0]);
    }
}

fn operator_of(part: &IdedExpr) -> (&str, &[IdedExpr]) {
    if let Expr::Call(call) = &part.expr { (&call.func_name, &call.args) } else { ("", &[]) }
}

/// The VALUE in the step `@result + [VALUE]` of `map` and `filter`.
fn appended_value(step: &IdedExpr) -> Result<&IdedExpr> {
    match operator_of(step) {
        (operators::ADD, [_, IdedExpr { expr: Expr::List(list), .. }]) if list.elements.len() == 1 => {
            Ok(&list.elements[0])
        }
        _ => Err(Error::invalid("has an iteration that views lack")),
    }
}

/// Describes arguments with which a function fails for every document.
fn mistake_in_arguments(function: Function, operands: &[Node]) -> Option<String> {
    let name = function.name();
    let is_named_zone = |zone: &str| zone.starts_with(|sign: char| sign.is_ascii_alphabetic());

    match (function, operands) {
        (Function::Date | Function::TimePart(_), [_, zone]) => match zone.literal_text() {
            Some(zone) if is_named_zone(zone) || offset_of(zone).is_some() => None,
            _ => Some(format!(
                "calls {name} with an invalid time zone: write a name such as 'Europe/Berlin', or an offset between \
                 '-23:59' and '+23:59'"
            )),
        },
        (Function::Round, [_, Node { operation: Operation::Constant(places), .. }]) => {
            let fits = matches!(places, Constant::Int(places) if (0..=DIGITS as i128).contains(places));
            (!fits).then(|| format!("calls round with other places than 0 to {DIGITS}"))
        }
        (_, [Node { operation: Operation::Constant(constant @ Constant::Text(text)), .. }]) => {
            let context =
                CallContext { dialect: Dialect::Field, zones: &TimeZones::new(), steps: StepCount::default() };
            call(function, &[value_of(constant)], &context).err()?;
            let cause = match function {
                Function::Duration => "write numbers with the units h, m, s, ms, us or ns and no blanks, as in '1h30m'",
                Function::Timestamp | Function::Date => "write a time in RFC 3339, as in '2026-01-31T12:00:00Z'",
                Function::Decimal => "write a number, as in '24.90'",
                _ => "the text is no such value",
            };
            Some(format!("calls {name} with '{}', which is invalid: {cause}", shortened(text)))
        }
        _ => None,
    }
}
