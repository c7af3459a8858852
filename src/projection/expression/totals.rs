//! Finds the parts of an expression that only add up the matches of a join, such as `size(doc.sales)`.
//!
//! Such a part is the sum of its results for each match alone. So a step can keep that sum instead of the list, and the
//! join needs no limit on its matches.

use super::tree::{Constant, Expression, Function, Node, Operation, Reduction, Walk};

impl Expression {
    /// Makes the expression read sums instead of the list of a join, where it can. Appends to `summands` an expression
    /// for each sum, which gives the share of a document whose list has one match.
    ///
    /// Returns whether the expression now needs no list.
    pub fn replace_by_totals(&mut self, join: &str, summands: &mut Vec<Expression>) -> bool {
        let mut roots = Vec::new();
        let is_complete = replace(&mut self.root, join, summands.len(), &mut roots);
        summands.extend(roots.into_iter().map(|root| self.with_root(root)));
        is_complete
    }
}

/// `first` is the position of the first of the `summands` among all sums of the join.
fn replace(node: &mut Node, join: &str, first: usize, summands: &mut Vec<Node>) -> bool {
    let shares = summands_of(node, join);
    if !shares.is_empty() {
        let list = Node::leaf(Operation::Field(join.to_owned()));
        *node = Node::new(Operation::Total(first + summands.len()), [list, node.clone()]);
        summands.extend(shares);
        return true;
    }

    match &node.operation {
        Operation::Document => false,
        Operation::Field(name) | Operation::FieldOrComputed(name) => name != join,
        _ => node.operands.iter_mut().all(|operand| replace(operand, join, first, summands)),
    }
}

/// The sums that give the result of a node. Empty if the node does not just add up the list of the join.
fn summands_of(node: &Node, join: &str) -> Vec<Node> {
    let Some((list, others)) = node.operands.split_first() else { return Vec::new() };
    if !is_list_of(list, join) || !others.iter().all(|body| reads_only_variables(body, 1)) {
        return Vec::new();
    }

    let number = |number| Node::leaf(Operation::Constant(Constant::Int(number)));
    let counted = |if_true, otherwise| Node::new(Operation::Choose, [node.clone(), number(if_true), number(otherwise)]);
    let reduced = |reduction| Node::call(Function::Reduce(reduction), [list.clone()]);
    match node.operation {
        Operation::Call(Function::Size) | Operation::Walk(Walk::Count) => vec![node.clone()],
        Operation::Call(Function::Reduce(Reduction::Sum | Reduction::Avg)) => {
            vec![reduced(Reduction::Sum), reduced(Reduction::Count)]
        }
        Operation::Walk(Walk::Exists) => vec![counted(1, 0)],
        Operation::Walk(Walk::All) => vec![counted(0, 1)],
        _ => Vec::new(),
    }
}

/// Whether a node gives a list to which each match of the join adds its own elements.
fn is_list_of(node: &Node, join: &str) -> bool {
    match &node.operation {
        Operation::Field(name) => name == join,
        Operation::SelectEach(_) => is_list_of(&node.operands[0], join),
        Operation::Walk(Walk::Filter | Walk::Map) => {
            is_list_of(&node.operands[0], join) && reads_only_variables(&node.operands[1], 1)
        }
        _ => false,
    }
}

/// Whether a node reads nothing but this many of the innermost variables.
fn reads_only_variables(node: &Node, variables: usize) -> bool {
    match &node.operation {
        Operation::Variable(outward) => *outward < variables,
        Operation::Walk(_) => {
            reads_only_variables(&node.operands[0], variables) && reads_only_variables(&node.operands[1], variables + 1)
        }
        Operation::Key => false,
        operation if operation.reads_document() => false,
        _ => node.operands.iter().all(|operand| reads_only_variables(operand, variables)),
    }
}
