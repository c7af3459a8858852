//! A document as a tree that keeps every byte. One scan checks the document and builds the tree.
//!
//! Only the members that a path names become nodes. The others stay text, so the size of the tree depends on the paths
//! and not on the document.

use std::borrow::Cow;
use std::collections::BTreeSet;
use std::ops::Range;
use std::rc::Rc;

use super::path_tree::{PathTree, Removals};
use super::{DEPTH_MAX, scan};

/// A valid JSON value.
pub enum JsonNode<'a> {
    /// The value as written, without white space around it.
    Written(Cow<'a, [u8]>),
    /// An object or a list that a path enters.
    Open(Container<'a>),
}

/// An object or a list.
pub struct Container<'a> {
    is_object: bool,
    path_tree: Rc<PathTree<'a>>,
    /// The original text from after the opening bracket to the end of the last value.
    text: &'a [u8],
    /// The white space before the closing bracket.
    end: &'a [u8],
    /// The members that paths name, in their order. Of several fields with one name, this has only the last.
    members: Vec<JsonMember<'a>>,
    removals: Removals,
    /// The names of removed fields that `text` has more than once.
    removed_repeats: BTreeSet<&'a [u8]>,
}

/// A field of an object, or an element of a list.
pub struct JsonMember<'a> {
    /// The paths that reach the member. The address identifies the member's name or original index.
    path_tree: Rc<PathTree<'a>>,
    /// The place in the container's text, without commas. `None` for a new field.
    span: Option<Range<usize>>,
    /// All bytes between the preceding comma or bracket and the value.
    before: Cow<'a, [u8]>,
    /// The current value, which a change may replace.
    pub value: JsonNode<'a>,
    /// Whether an earlier field has the same name.
    is_repeat: bool,
    is_removed: bool,
}

impl<'a> JsonNode<'a> {
    /// The root of a document; `None` if the bytes are no JSON object, or are nested too deeply.
    pub fn document(json: &'a [u8], path_tree: &Rc<PathTree<'a>>) -> Option<JsonNode<'a>> {
        std::str::from_utf8(json).ok()?;
        let start = Some(scan::blank_end(json, 0)).filter(|&start| json.get(start) == Some(&b'{'))?;
        let (root, end) = JsonNode::scan(json, start, DEPTH_MAX, path_tree)?;
        (scan::blank_end(json, end) == json.len()).then_some(root)
    }

    /// The node of a value that is known to be valid.
    fn of_valid(json: &'a [u8], path_tree: &Rc<PathTree<'a>>) -> JsonNode<'a> {
        let scanned = if path_tree.is_entered { JsonNode::scan(json, 0, DEPTH_MAX, path_tree) } else { None };
        scanned.map_or(JsonNode::Written(Cow::Borrowed(json)), |(node, _)| node)
    }

    /// The value that begins at `at`, and the position after it. `None` if it is invalid or has over `depth` levels.
    fn scan(json: &'a [u8], at: usize, depth: usize, path_tree: &Rc<PathTree<'a>>) -> Option<(JsonNode<'a>, usize)> {
        if path_tree.is_entered && matches!(json.get(at), Some(b'{' | b'[')) {
            let (container, length) = Container::scan(json.get(at..)?, depth.checked_sub(1)?, path_tree)?;
            return Some((JsonNode::Open(container), at + length));
        }
        let end = scan::value_end(json, at, depth)?;
        Some((JsonNode::Written(Cow::Borrowed(json.get(at..end)?)), end))
    }

    /// The object or list that one of the paths enters; `None` for any other value.
    pub fn open(&mut self) -> Option<&mut Container<'a>> {
        match self {
            JsonNode::Open(container) => Some(container),
            JsonNode::Written(_) => None,
        }
    }

    /// The value at one of the paths, if there is one.
    pub fn find(&mut self, steps: &[String]) -> Option<&mut JsonNode<'a>> {
        steps.iter().try_fold(self, |node, step| Some(&mut node.open()?.member(step)?.value))
    }

    /// Appends the JSON text.
    pub fn write(&self, out: &mut Vec<u8>) {
        match self {
            JsonNode::Written(json) => out.extend_from_slice(json),
            JsonNode::Open(container) => container.write(out),
        }
    }
}

impl<'a> JsonMember<'a> {
    /// Replaces the value by the valid JSON of the change `number`.
    pub fn set(&mut self, json: &'a [u8], number: usize) {
        self.value = JsonNode::of_valid(json, &self.path_tree.since(number + 1));
    }
}

impl<'a> Container<'a> {
    /// The container at the start of `json`, and its length. Its members may have `depth` levels.
    fn scan(json: &'a [u8], depth: usize, path_tree: &Rc<PathTree<'a>>) -> Option<(Container<'a>, usize)> {
        let is_object = json.starts_with(b"{");
        let close = if is_object { b'}' } else { b']' };
        let inside = json.get(1..)?;

        let mut members: Vec<JsonMember<'a>> = Vec::new();
        let mut start = 0;
        let mut index = 0;
        let mut value_end = 0;
        let mut next = scan::blank_end(inside, 0);
        let mut has_more = *inside.get(next)? != close;
        while has_more {
            let (at, paths) = if is_object {
                let (name, at) = scan::field_name(inside, start)?;
                (at, path_tree.field(&name))
            } else {
                (scan::blank_end(inside, start), path_tree.element(index))
            };

            if let Some(paths) = paths {
                let (value, end) = JsonNode::scan(inside, at, depth, paths)?;
                // If an object has a name twice, the last one counts.
                let earlier = members.iter().position(|member| Rc::ptr_eq(&member.path_tree, paths));
                let is_repeat = earlier.map(|place| members.swap_remove(place)).is_some();
                let span = Some(start..scan::blank_end(inside, end));
                let before = Cow::Borrowed(inside.get(start..at)?);
                members.push(JsonMember {
                    path_tree: paths.clone(),
                    span,
                    before,
                    value,
                    is_repeat,
                    is_removed: false,
                });
                value_end = end;
            } else {
                value_end = scan::value_end(inside, at, depth)?;
            }

            next = scan::blank_end(inside, value_end);
            has_more = *inside.get(next)? == b',';
            start = next + 1;
            index += 1;
        }
        members.sort_unstable_by_key(|member| member.span.as_ref().map(|span| span.start));

        let container = Container {
            is_object,
            path_tree: path_tree.clone(),
            text: inside.get(..value_end)?,
            end: inside.get(value_end..next)?,
            members,
            removals: Removals::default(),
            removed_repeats: BTreeSet::new(),
        };
        (*inside.get(next)? == close).then_some((container, next + 2))
    }

    fn member(&mut self, step: &str) -> Option<&mut JsonMember<'a>> {
        let paths = if self.is_object {
            self.path_tree.field(step.as_bytes())?
        } else {
            self.path_tree.element(self.removals.original_index(step)?)?
        };
        self.members.iter_mut().find(|member| !member.is_removed && Rc::ptr_eq(&member.path_tree, paths))
    }

    /// The member that a step of the change `number` names. An object that lacks it gets a last field with the value
    /// `initial`. `None` if a list lacks it.
    pub fn member_or(&mut self, step: &str, number: usize, initial: &'static [u8]) -> Option<&mut JsonMember<'a>> {
        if self.is_object && self.member(step).is_none() {
            let path_tree = self.path_tree.field(step.as_bytes())?.clone();
            let value = JsonNode::of_valid(initial, &path_tree.since(number));
            let mut before = scan::encode_string(step);
            before.push(b':');
            let before = Cow::Owned(before);
            self.members.push(JsonMember { path_tree, span: None, before, value, is_repeat: false, is_removed: false });
        }
        self.member(step)
    }

    /// Removes an element of a list, or all fields of an object that have this name.
    pub fn remove(&mut self, step: &'a str) {
        if let Some(member) = self.member(step) {
            member.is_removed = true;
            if member.is_repeat {
                self.removed_repeats.insert(step.as_bytes());
            }
        }
        if !self.is_object {
            self.removals.remove(step);
        }
    }

    fn write(&self, out: &mut Vec<u8>) {
        out.push(if self.is_object { b'{' } else { b'[' });

        let mut commas = Commas::default();
        let length = self.text.len();
        let mut copied = 0;
        for member in &self.members {
            // A new field comes after the whole text and a comma.
            let span = member.span.clone().unwrap_or(length + 1..length + 1);
            self.copy(copied..span.start.saturating_sub(1), &mut commas, out);
            copied = span.end + 1;
            if !member.is_removed {
                commas.begin(self.text.get(span.start..span.end.min(length)).unwrap_or_default(), out);
                out.extend_from_slice(&member.before);
                member.value.write(out);
            }
        }
        self.copy(copied..length, &mut commas, out);

        out.extend_from_slice(self.end);
        out.push(if self.is_object { b'}' } else { b']' });
    }

    /// Appends the members in a range of the text, except the repeats of removed fields.
    fn copy(&self, range: Range<usize>, commas: &mut Commas<'a>, out: &mut Vec<u8>) {
        let Some(text) = self.text.get(range).filter(|text| !text.is_empty()) else { return };
        let mut append = |members: &'a [u8]| {
            commas.begin(members, out);
            out.extend_from_slice(members.trim_ascii_end());
        };
        if self.removed_repeats.is_empty() {
            return append(text);
        }

        let mut start = 0;
        while let Some((name, at)) = scan::field_name(text, start)
            && let Some(value_end) = scan::value_end(text, at, DEPTH_MAX)
        {
            let next = scan::blank_end(text, value_end);
            if !self.removed_repeats.contains(&*name) {
                append(&text[start..next]);
            }
            start = next + 1;
        }
    }
}

/// Separates the members of a container. The white space after a member is kept only if a comma follows it.
#[derive(Default)]
struct Commas<'a> {
    /// The white space after the previous member.
    blank: Option<&'a [u8]>,
}

impl<'a> Commas<'a> {
    /// Ends the previous member. `original` is the original text of the next one.
    fn begin(&mut self, original: &'a [u8], out: &mut Vec<u8>) {
        if let Some(blank) = self.blank.replace(&original[original.trim_ascii_end().len()..]) {
            out.extend_from_slice(blank);
            out.push(b',');
        }
    }
}
