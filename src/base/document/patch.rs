//! Applies the changes of a patch to a document.

use std::borrow::Cow;

use bytes::Bytes;

use super::number::Number;
use super::tree::Node;
use super::{CHANGES_MAX, DEPTH_MAX, DIGITS_MAX, path, scan};
use crate::types::{Error, FieldChange, FieldEdit, Reason, Result};

/// A change whose path and operand are valid.
struct Change<'a> {
    parents: Vec<String>,
    name: String,
    edit: Edit<'a>,
}

#[derive(Clone, Copy)]
enum Edit<'a> {
    Set(&'a [u8]),
    Remove,
    Add(Number<'a>),
}

/// Refuses, with `INVALID_REQUEST`, a patch that no document could take.
pub fn check_changes(changes: &[FieldChange]) -> Result<()> {
    parse(changes).map(drop)
}

/// The document after all changes, which are applied in order.
///
/// Setting and adding create missing objects on the path, and put a new field last. They never create an element of a
/// list. Removing a field that does not exist changes nothing.
///
/// Errors: those of [`check_changes`]; `NOT_A_DOCUMENT` if `document` is no JSON object or a change is not possible;
/// `VALUE_TOO_LARGE` if the result has more than `bytes_max` bytes.
pub fn patched(document: &[u8], changes: &[FieldChange], bytes_max: usize) -> Result<Bytes> {
    let changes = parse(changes)?;
    let Some(mut root) = Node::document(document) else {
        let text = format!("the value is not a JSON object of at most {DEPTH_MAX} levels: replace it with a put");
        return Err(Error::new(Reason::NotADocument, text));
    };
    for (index, change) in changes.iter().enumerate() {
        change.apply(&mut root).map_err(|cause| failure(Reason::NotADocument, index, &cause))?;
    }
    let inside = document.trim_ascii_start();
    let mut out = Vec::with_capacity(document.len());
    out.extend(document.iter().take(document.len() - inside.len()));
    root.write(&mut out);
    out.extend(inside.iter().skip(inside.trim_ascii_end().len()));
    if out.len() > bytes_max {
        let text = format!("the patched document would have {} bytes; at most {bytes_max} are allowed", out.len());
        return Err(Error::new(Reason::ValueTooLarge, text));
    }
    Ok(out.into())
}

fn parse(changes: &[FieldChange]) -> Result<Vec<Change<'_>>> {
    if changes.is_empty() || changes.len() > CHANGES_MAX {
        return Err(Error::invalid(format!("a patch has 1 to {CHANGES_MAX} changes, not {}", changes.len())));
    }
    let parsed = changes.iter().map(Change::parse).enumerate();
    parsed.map(|(index, change)| change.map_err(|cause| failure(Reason::InvalidRequest, index, &cause))).collect()
}

fn failure(reason: Reason, index: usize, cause: &str) -> Error {
    Error::new(reason, format!("change {} of the patch: {cause}", index + 1))
}

impl<'a> Change<'a> {
    fn parse(change: &'a FieldChange) -> Result<Change<'a>, String> {
        let mut parents = path::steps(&change.path).map_err(|cause| format!("the path {cause}"))?;
        let edit = match &change.edit {
            FieldEdit::Set(json) => {
                Edit::Set(scan::single_value(json, DEPTH_MAX - parents.len()).ok_or_else(|| {
                    format!("the value is not JSON, or nests the document over {DEPTH_MAX} levels; a text needs quotes")
                })?)
            }
            FieldEdit::Remove => Edit::Remove,
            FieldEdit::Add(number) => {
                let number = Number::parse(number.as_bytes()).filter(|&number| number.plus(Number::ZERO).is_some());
                Edit::Add(number.ok_or_else(|| {
                    format!("the amount is not a JSON number of at most {DIGITS_MAX} digits, such as 5 or -0.25")
                })?)
            }
        };
        let name = parents.pop().unwrap_or_default();
        Ok(Change { parents, name, edit })
    }

    fn apply(&self, root: &mut Node<'a>) -> Result<(), String> {
        match self.edit {
            Edit::Set(json) => *self.field(root)? = Node::Written(Cow::Borrowed(json)),
            Edit::Remove => {
                if let Some(parent) = root.find(&self.parents).and_then(Node::open) {
                    parent.remove(&self.name);
                }
            }
            Edit::Add(amount) => {
                let field = self.field(root)?;
                let number = match &*field {
                    Node::Written(json) => Number::parse(json),
                    Node::Open(_) => None,
                };
                let number = number.ok_or("the field is not a number: set it instead of adding to it")?;
                let sum = number.plus(amount).ok_or_else(|| {
                    format!("the exact sum needs more than {DIGITS_MAX} digits: set the field instead of adding to it")
                })?;
                *field = Node::Written(Cow::Owned(sum.into_bytes()));
            }
        }
        Ok(())
    }

    /// The field to change. If it is absent, it is created with the value 0.
    fn field<'n>(&self, root: &'n mut Node<'a>) -> Result<&'n mut Node<'a>, &'static str> {
        let parent = self.parents.iter().try_fold(root, |node, step| enter(node, step, b"{}"))?;
        enter(parent, &self.name, b"0")
    }
}

fn enter<'n, 'a>(node: &'n mut Node<'a>, step: &str, initial: &'static [u8]) -> Result<&'n mut Node<'a>, &'static str> {
    let container = node.open().ok_or("the path leads into a value that is no object or list: set that value first")?;
    container.member_or(step, initial).ok_or("the path names an element that its list lacks: use an index from 0")
}
