//! Applies the changes of a patch to a document.

use std::borrow::Cow;

use bytes::Bytes;

use super::number::Number;
use super::path_tree::{PathTree, RemainingPath};
use super::tree::{JsonMember, JsonNode};
use super::{CHANGES_MAX, DEPTH_MAX, DIGITS_MAX, path, scan};
use crate::types::{Error, FieldChange, FieldEdit, Reason, Result};

/// A change whose path and operand are valid.
struct ParsedChange<'a> {
    steps: Vec<String>,
    edit: ParsedEdit<'a>,
}

#[derive(Clone, Copy)]
enum ParsedEdit<'a> {
    Set(&'a [u8]),
    Remove,
    Add(Number<'a>),
}

/// Refuses, with `INVALID_REQUEST`, a patch that no document could take.
pub fn check_changes(changes: &[FieldChange]) -> Result<()> {
    parse(changes).map(drop)
}

/// Like [`check_changes`], for one change. The message does not number it.
pub fn check_change(change: &FieldChange) -> Result<()> {
    ParsedChange::parse(change).map(drop).map_err(Error::invalid)
}

/// The document after all changes, which are applied in order.
///
/// Setting and adding create missing objects on the path, and put a new field last. They never create an element of a
/// list. Removing a field that does not exist changes nothing.
///
/// Errors: those of [`check_changes`]; `NOT_A_DOCUMENT` if `document` is no JSON object or a change is not possible;
/// `VALUE_TOO_LARGE` if the result has more than `bytes_max` bytes.
pub fn patched(document: &[u8], changes: &[FieldChange], bytes_max: usize) -> Result<Bytes> {
    let added_bytes: usize = changes.iter().map(FieldChange::bytes).sum();
    let changes = parse(changes)?;
    let path_tree = PathTree::new(changes.iter().enumerate().map(|(number, change)| change.path(number)).collect());
    let Some(mut root) = JsonNode::document(document, &path_tree) else {
        let text = format!("the value is not a JSON object of at most {DEPTH_MAX} levels: replace it with a put");
        return Err(Error::new(Reason::NotADocument, text));
    };

    for (index, change) in changes.iter().enumerate() {
        change.apply(index, &mut root).map_err(|cause| failure(Reason::NotADocument, index, &cause))?;
    }

    // The white space around the document is kept too.
    let inside = document.trim_ascii_start();
    let mut out = Vec::with_capacity(document.len() + added_bytes);
    out.extend(document.iter().take(document.len() - inside.len()));
    root.write(&mut out);
    out.extend(inside.iter().skip(inside.trim_ascii_end().len()));

    if out.len() > bytes_max {
        let text = format!("the patched document would have {} bytes; at most {bytes_max} are allowed", out.len());
        return Err(Error::new(Reason::ValueTooLarge, text));
    }

    // The caller counts the length as the memory of the value.
    out.shrink_to_fit();
    Ok(out.into())
}

fn parse(changes: &[FieldChange]) -> Result<Vec<ParsedChange<'_>>> {
    if changes.is_empty() || changes.len() > CHANGES_MAX {
        return Err(Error::invalid(format!("a patch has 1 to {CHANGES_MAX} changes, not {}", changes.len())));
    }
    let parsed = changes.iter().map(ParsedChange::parse).enumerate();
    parsed.map(|(index, change)| change.map_err(|cause| failure(Reason::InvalidRequest, index, &cause))).collect()
}

fn failure(reason: Reason, index: usize, cause: &str) -> Error {
    Error::new(reason, format!("change {} of the patch: {cause}", index + 1))
}

impl<'a> ParsedChange<'a> {
    fn parse(change: &'a FieldChange) -> Result<ParsedChange<'a>, String> {
        let steps = path::steps(&change.path).map_err(|cause| format!("the path {cause}"))?;
        let edit = match &change.edit {
            FieldEdit::Set(json) => {
                ParsedEdit::Set(scan::single_value(json, DEPTH_MAX - steps.len()).ok_or_else(|| {
                    format!("the value is not JSON, or nests the document over {DEPTH_MAX} levels; a text needs quotes")
                })?)
            }
            FieldEdit::Remove => ParsedEdit::Remove,
            FieldEdit::Add(number) => {
                let number = Number::parse(number.as_bytes()).filter(|&number| number.plus(Number::ZERO).is_some());
                ParsedEdit::Add(number.ok_or_else(|| {
                    format!("the amount is not a JSON number of at most {DIGITS_MAX} digits, such as 5 or -0.25")
                })?)
            }
        };
        Ok(ParsedChange { steps, edit })
    }

    fn path(&self, number: usize) -> RemainingPath<'_> {
        RemainingPath { number, steps: &self.steps, removes: matches!(self.edit, ParsedEdit::Remove) }
    }

    /// Applies the change, which has this index in its patch.
    fn apply(&'a self, index: usize, root: &mut JsonNode<'a>) -> Result<(), String> {
        let (name, parents) = self.steps.split_last().expect("a path has a step");
        match self.edit {
            ParsedEdit::Set(json) => field(root, parents, name, index)?.set(json, index),
            ParsedEdit::Remove => {
                if let Some(parent) = root.find(parents).and_then(JsonNode::open) {
                    parent.remove(name);
                }
            }
            ParsedEdit::Add(amount) => {
                let field = &mut field(root, parents, name, index)?.value;
                let number = match &*field {
                    JsonNode::Written(json) => Number::parse(json),
                    JsonNode::Open(_) => None,
                };
                let number = number.ok_or("the field is not a number: set it instead of adding to it")?;

                let sum = number.plus(amount).ok_or_else(|| {
                    format!("the exact sum needs more than {DIGITS_MAX} digits: set the field instead of adding to it")
                })?;
                *field = JsonNode::Written(Cow::Owned(sum.into_bytes()));
            }
        }
        Ok(())
    }
}

/// The field of the change with this index. If it is absent, it is created with the value 0.
fn field<'n, 'a>(
    mut node: &'n mut JsonNode<'a>,
    parents: &[String],
    name: &str,
    index: usize,
) -> Result<&'n mut JsonMember<'a>, &'static str> {
    for step in parents {
        node = &mut enter(node, step, index, b"{}")?.value;
    }
    enter(node, name, index, b"0")
}

fn enter<'n, 'a>(
    node: &'n mut JsonNode<'a>,
    step: &str,
    index: usize,
    initial: &'static [u8],
) -> Result<&'n mut JsonMember<'a>, &'static str> {
    let container = node.open().ok_or("the path leads into a value that is no object or list: set that value first")?;
    container
        .member_or(step, index, initial)
        .ok_or("the path names an element that its list lacks: use an index from 0")
}
