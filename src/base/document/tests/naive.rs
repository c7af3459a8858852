//! The naive patch of version 0.4.0, whose results every build must reproduce byte by byte. It splits each object and
//! list on a path into all its members.

use std::borrow::Cow;

use crate::document::number::Number;
use crate::document::{DEPTH_MAX, path, scan};
use crate::types::{FieldChange, FieldEdit};

/// The patched document, or the index of the first change that is not possible. The document must be valid, and have no
/// white space around it.
pub fn patched(document: &[u8], changes: &[FieldChange]) -> Result<Vec<u8>, usize> {
    let mut root = Node::document(document).expect("a document");
    for (index, change) in changes.iter().enumerate() {
        apply(change, &mut root).ok_or(index)?;
    }
    let mut out = Vec::new();
    root.write(&mut out);
    Ok(out)
}

/// The text of a field.
pub fn field(document: &[u8], path: &str) -> Option<Vec<u8>> {
    let mut out = Vec::new();
    Node::document(document)?.find(&path::steps(path).ok()?)?.write(&mut out);
    Some(out)
}

fn apply<'a>(change: &'a FieldChange, root: &mut Node<'a>) -> Option<()> {
    let steps = path::steps(&change.path).expect("a path");
    let (name, parents) = steps.split_last()?;
    if change.edit == FieldEdit::Remove {
        if let Some(parent) = root.find(parents).and_then(Node::open) {
            parent.remove(name);
        }
        return Some(());
    }
    let parent = parents.iter().try_fold(root, |node, step| node.open()?.member_or(step, b"{}"))?;
    let field = parent.open()?.member_or(name, b"0")?;
    *field = Node::Written(match (&change.edit, &*field) {
        (FieldEdit::Set(json), _) => Cow::Borrowed(json.trim_ascii()),
        (FieldEdit::Add(amount), Node::Written(json)) => {
            Cow::Owned(Number::parse(json)?.plus(Number::parse(amount.as_bytes())?)?.into_bytes())
        }
        _ => return None,
    });
    Some(())
}

/// A valid JSON value.
enum Node<'a> {
    /// The value as written, without white space around it.
    Written(Cow<'a, [u8]>),
    /// An object or a list that a path has entered.
    Open(Container<'a>),
}

/// An object or a list.
struct Container<'a> {
    is_object: bool,
    members: Vec<Member<'a>>,
    /// The white space before the closing bracket.
    end: &'a [u8],
}

/// A field of an object, or an element of a list.
struct Member<'a> {
    /// The decoded name; empty in a list.
    name: Cow<'a, [u8]>,
    /// All bytes between the preceding comma or bracket and the value.
    before: Cow<'a, [u8]>,
    value: Node<'a>,
    /// The white space before the following comma.
    after: &'a [u8],
}

impl<'a> Node<'a> {
    /// The root of a document; `None` if the bytes are no JSON object, or are nested too deeply.
    fn document(json: &'a [u8]) -> Option<Node<'a>> {
        let value = scan::single_value(json, DEPTH_MAX).filter(|value| value.starts_with(b"{"))?;
        Some(Node::Written(Cow::Borrowed(value)))
    }

    /// The members of an object or a list; `None` for any other value.
    fn open(&mut self) -> Option<&mut Container<'a>> {
        // Only sums are owned, and they have no members.
        if let Node::Written(Cow::Borrowed(json)) = *self {
            *self = Node::Open(Container::split(json)?);
        }
        match self {
            Node::Open(container) => Some(container),
            Node::Written(_) => None,
        }
    }

    /// The value at a path, if there is one.
    fn find(&mut self, steps: &[String]) -> Option<&mut Node<'a>> {
        steps.iter().try_fold(self, |node, step| node.open()?.member(step))
    }

    /// Appends the JSON text.
    fn write(&self, out: &mut Vec<u8>) {
        let container = match self {
            Node::Written(json) => return out.extend_from_slice(json),
            Node::Open(container) => container,
        };
        out.push(if container.is_object { b'{' } else { b'[' });
        for (index, member) in container.members.iter().enumerate() {
            out.extend_from_slice(&member.before);
            member.value.write(out);
            if index + 1 < container.members.len() {
                out.extend_from_slice(member.after);
                out.push(b',');
            }
        }
        out.extend_from_slice(container.end);
        out.push(if container.is_object { b'}' } else { b']' });
    }
}

impl<'a> Container<'a> {
    fn split(json: &'a [u8]) -> Option<Container<'a>> {
        let is_object = json.starts_with(b"{");
        if !is_object && !json.starts_with(b"[") {
            return None;
        }
        let close = json.len() - 1;
        let mut members = Vec::new();
        let mut start = 1;
        if scan::blank_end(json, start) == close {
            return Some(Container { is_object, members, end: json.get(start..close)? });
        }
        loop {
            let mut at = scan::blank_end(json, start);
            let mut name = Cow::default();
            if is_object {
                let name_end = scan::string_end(json, at)?;
                name = scan::decode_string(json.get(at..name_end)?);
                at = scan::colon_end(json, name_end)?;
            }
            let value_end = scan::value_end(json, at, DEPTH_MAX)?;
            let next = scan::blank_end(json, value_end);
            let before = Cow::Borrowed(json.get(start..at)?);
            let blank = json.get(value_end..next)?;
            let value = Node::Written(Cow::Borrowed(json.get(at..value_end)?));
            if next == close {
                members.push(Member { name, before, value, after: &[] });
                return Some(Container { is_object, members, end: blank });
            }
            members.push(Member { name, before, value, after: blank });
            start = next + 1;
        }
    }

    fn position(&self, step: &str) -> Option<usize> {
        if self.is_object {
            self.members.iter().rposition(|member| *member.name == *step.as_bytes())
        } else {
            path::index(step).filter(|&index| index < self.members.len())
        }
    }

    fn member(&mut self, step: &str) -> Option<&mut Node<'a>> {
        let position = self.position(step)?;
        self.members.get_mut(position).map(|member| &mut member.value)
    }

    /// The member that a step names. An object that lacks it gets a last field with the value `initial`. `None` if a
    /// list lacks it.
    fn member_or(&mut self, step: &str, initial: &'static [u8]) -> Option<&mut Node<'a>> {
        let position = self.position(step).unwrap_or(self.members.len());
        if self.is_object && position == self.members.len() {
            let mut before = scan::encode_string(step);
            before.push(b':');
            let name = Cow::Owned(step.as_bytes().to_vec());
            let value = Node::Written(Cow::Borrowed(initial));
            self.members.push(Member { name, before: Cow::Owned(before), value, after: &[] });
        }
        self.members.get_mut(position).map(|member| &mut member.value)
    }

    /// Removes an element of a list, or all fields of an object that have this name.
    fn remove(&mut self, step: &str) {
        if self.is_object {
            self.members.retain(|member| *member.name != *step.as_bytes());
        } else if let Some(position) = self.position(step) {
            self.members.remove(position);
        }
    }
}
