//! Finds what an expression reads, without evaluating it.

use std::collections::BTreeSet;

use super::times::offset_of;
use super::tree::{Expression, Function, Node, Operation, Walk};
use crate::elements::path_inside;

/// How an expression uses a path.
#[derive(Clone, Copy, PartialEq, Eq)]
enum PathUse {
    Value,
    /// It only tests the path for null, or has a default for it.
    Optional,
    /// It counts the elements, or iterates over them. It may use further paths inside them.
    Elements,
}

/// Collects the paths of a tree.
struct PathSearch<'a> {
    /// The path in `for_each`.
    list: Option<&'a str>,
    /// The paths of the lists of the enclosing iterations, the innermost last.
    variables: Vec<Option<String>>,
    found: Vec<(String, PathUse)>,
}

impl PathSearch<'_> {
    fn add(&mut self, node: &Node, used: PathUse) {
        let path = self.path_of(node);
        self.found.extend(path.map(|path| (path, used)));
    }

    /// The path of the document that a node gives, if it gives one. Adds the other paths that it reads.
    fn path_of(&mut self, node: &Node) -> Option<String> {
        let operands = &node.operands[..];
        match &node.operation {
            Operation::Document => return Some(String::new()),
            Operation::Item => return self.list.map(str::to_owned),
            Operation::Field(name) | Operation::ElementMatch(name) => return Some(name.clone()),
            Operation::Variable(outward) => return self.variables.iter().rev().nth(*outward).cloned().flatten(),
            Operation::Select(name) | Operation::SelectEach(name) => {
                return self.path_of(&operands[0]).map(|outer| format!("{outer}.{name}"));
            }
            Operation::FieldOrComputed(name) => {
                self.found.extend([(name.clone(), PathUse::Value), (name.clone(), PathUse::Optional)]);
            }
            Operation::Walk(walk) => {
                let list = self.path_of(&operands[0]);
                self.found.extend(list.clone().map(|list| (list, PathUse::Elements)));
                self.variables.push(list.clone().filter(|list| !list.is_empty()));
                self.add(&operands[1], PathUse::Value);
                self.variables.pop();
                return list.filter(|_| *walk == Walk::Filter);
            }
            Operation::IsNull => self.add(&operands[0], PathUse::Optional),
            Operation::Call(Function::Size) => self.add(&operands[0], PathUse::Elements),
            Operation::Total(_) => self.add(&operands[1], PathUse::Value),
            _ => operands.iter().for_each(|operand| self.add(operand, PathUse::Value)),
        }
        None
    }
}

impl Expression {
    fn path_uses(&self, list: Option<&str>) -> Vec<(String, PathUse)> {
        let mut search = PathSearch { list, variables: Vec::new(), found: Vec::new() };
        search.add(&self.root, PathUse::Value);
        search.found
    }

    /// All paths whose values can change the result. The empty path means the whole document. A path ends with `..` if
    /// the expression needs none of its fields. `list` is the path in `for_each`, and `lists` are known to be lists.
    pub fn read_paths(&self, list: Option<&str>, lists: &[String]) -> BTreeSet<String> {
        let written = |(path, used): (String, PathUse)| match used {
            PathUse::Optional if !path.is_empty() => format!("{path}.."),
            PathUse::Elements if lists.contains(&path) => format!("{path}.."),
            _ => path,
        };
        self.path_uses(list).into_iter().map(written).collect()
    }

    /// The fields that documents should have: those that the expression reads, and does not test for null.
    pub fn expected_fields(&self, list: Option<&str>) -> BTreeSet<String> {
        let uses = self.path_uses(list);
        let is_tested = |path: &str| {
            uses.iter().any(|(outer, used)| *used == PathUse::Optional && path_inside(outer, path).is_some())
        };
        uses.iter().map(|(path, _)| path.clone()).filter(|path| !path.is_empty() && !is_tested(path)).collect()
    }

    fn names_in<'a>(&'a self, name_of: impl Fn(&'a Node) -> Option<&'a str>) -> BTreeSet<&'a str> {
        let mut names = BTreeSet::new();
        self.root.visit(&mut |node| names.extend(name_of(node)));
        names
    }

    /// The names of the computed fields that the expression can read.
    pub fn computed_fields(&self) -> BTreeSet<&str> {
        self.names_in(|node| match &node.operation {
            Operation::Computed(name) | Operation::FieldOrComputed(name) => Some(name),
            _ => None,
        })
    }

    /// The outermost fields that the expression reads through `doc`. The empty name means the whole document.
    pub fn document_fields(&self) -> BTreeSet<&str> {
        self.names_in(|node| match &node.operation {
            Operation::Field(name) | Operation::FieldOrComputed(name) => Some(name),
            Operation::Document => Some(""),
            _ => None,
        })
    }

    /// The names of the time zones in the expression.
    pub fn zone_names(&self) -> BTreeSet<&str> {
        self.names_in(|node| match &node.operation {
            Operation::Call(Function::Date | Function::TimePart(_)) => {
                node.operands.get(1).and_then(Node::literal_text).filter(|zone| offset_of(zone).is_none())
            }
            _ => None,
        })
    }

    /// Whether the expression reads the element of `for_each`, other than through computed fields.
    pub fn reads_element(&self) -> bool {
        let mut reads = false;
        self.root.visit(&mut |node| reads |= matches!(node.operation, Operation::Item | Operation::ElementMatch(_)));
        reads
    }

    /// The conditions that `&&` joins in this one, and that read nothing but the key.
    pub fn tests_of_key(&self) -> Vec<Expression> {
        self.tests_where(|node| !node.reads_document())
    }

    /// All conditions that `&&` joins in this one.
    pub fn tests(&self) -> Vec<Expression> {
        self.tests_where(|_| true)
    }

    fn tests_where(&self, is_wanted: impl Fn(&Node) -> bool) -> Vec<Expression> {
        let mut tests = Vec::new();
        let mut unread = vec![&self.root];
        while let Some(node) = unread.pop() {
            match node.operation {
                Operation::And => unread.extend(&node.operands),
                _ if is_wanted(node) => tests.push(self.with_root(node.clone())),
                _ => {}
            }
        }
        tests
    }
}
