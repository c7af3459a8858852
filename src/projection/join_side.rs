//! The rows that the two sides of a join store. Documents with equal join values share a tag.
//!
//! ```text
//! {STEP=VALUES}aORDER/KEY   a document of the joined table, called a match
//! {STEP=VALUES}dKEY         a document that gets these matches
//! {STEP!HASH}dKEY           a document without a join value; the hash of its key spreads such rows
//! ```
//!
//! A bad document is stored as `!REASON\0DOCUMENT`. It keeps its join values, so a bad line makes its order bad.

use std::borrow::Cow;
use std::collections::BTreeSet;

use trivet_base::types::Edition;

use super::contribution::{Contribution, order_of};
use super::document::{Document, Scalar, marked_bad, object_of, push_text, scalar_of, without_mark};
use super::filter::Filter;
use super::key::{self, VIEW_KEY_BYTES_MAX};
use super::order::{key_text, matching_text, sort_value, without_zero_fraction};
use super::related::{Join, KEY_FIELD};

/// The byte after the tag of a match. Matches sort before the documents that get them.
pub const MATCH: u8 = b'a';
/// The byte after the tag of a document that gets matches.
pub const DOCUMENT: u8 = b'd';
/// Longest encoded join value and longest key of a joined row, in bytes.
const JOIN_VALUE_BYTES_MAX: usize = 1_024;
const KEY_BYTES_MAX: usize = 2_048;
/// The bytes that remain for the encoded `order_by` values of a match.
const ORDER_BYTES_MAX: usize = VIEW_KEY_BYTES_MAX - JOIN_VALUE_BYTES_MAX - KEY_BYTES_MAX - 16;

/// An error says why a document is bad. Rows store it, so it must not name a table, which can be renamed.
type Result<T> = std::result::Result<T, String>;

/// Turns the documents of one input of a join into the rows at the top of this file.
pub(crate) struct JoinSide {
    pub name: String,
    pub join: Join,
    /// Whether this side has the matches.
    pub is_theirs: bool,
    /// Whether its documents come from another join, so that they may be marked as bad.
    pub is_joined: bool,
    pub tag_prefix: String,
    /// The outermost fields that later steps read; `None` means all.
    pub kept: Option<BTreeSet<String>>,
    pub filter: Option<Filter>,
    pub edition: Edition,
}

impl JoinSide {
    /// The row of a document. `None` for a document of the joined table that can match nothing.
    pub fn contribution(&self, key: &[u8], value: &[u8]) -> Option<Contribution> {
        let (marked, value) = if self.is_joined { without_mark(value) } else { (None, value) };
        let parsed = Document::parse(value);
        let bad = marked.or_else(|| parsed.as_ref().err().cloned());
        let document = parsed.unwrap_or_default();

        let join_value = self.join_value(key, &document);
        let is_long = key.len() > KEY_BYTES_MAX;
        let bad = bad.or_else(|| is_long.then(|| format!("its key has more than {KEY_BYTES_MAX} bytes")));
        let hash = || format!("{:016x}", stable_hash(key));
        let stored_key = if is_long { [&key[..KEY_BYTES_MAX / 2], hash().as_bytes()].concat() } else { key.to_vec() };

        let tag = match &join_value {
            Ok(Some(values)) => format!("{}={values}", self.tag_prefix),
            _ if self.is_theirs => return None,
            _ => format!("{}!{}", self.tag_prefix, hash()),
        };

        let (rest, row) = if self.is_theirs {
            let found = bad.map_or_else(|| self.as_match(key, value, &document), Err);
            let (order, row) = match found {
                Ok(Some(found)) => found,
                Ok(None) => return None,
                Err(why) => (String::new(), marked_bad(&why, b"{}")),
            };
            ([&[MATCH], order.as_bytes(), b"/", &stored_key].concat(), row)
        } else {
            let kept = self.kept_fields(&document);
            let row = bad.or(join_value.err()).map(|why| marked_bad(&why, &kept)).unwrap_or(kept);
            ([&[DOCUMENT][..], &stored_key].concat(), row)
        };
        Some(Contribution { tag: tag.into(), rows: vec![(rest.into(), row.into())], count: 1, sums: Vec::new() })
    }

    /// The encoded values of the fields in `on`. `None` if one of them is null or missing.
    fn join_value(&self, key: &[u8], document: &Document<'_>) -> Result<Option<String>> {
        let mut values = Vec::with_capacity(self.join.on.len());
        for pair in &self.join.on {
            let path = if self.is_theirs { &pair.0 } else { &pair.1 };
            let Some(text) = value_in_pair(pair, path, key, document)? else { return Ok(None) };
            values.push(key::tag_of_text(&text));
        }

        let encoded = values.join("/");
        if encoded.len() > JOIN_VALUE_BYTES_MAX {
            return Err(format!("its value for join.{} has more than {JOIN_VALUE_BYTES_MAX} bytes", self.name));
        }
        Ok(Some(encoded))
    }

    /// The encoded `order_by` values and the fields of a match. `None` if `where` excludes it.
    fn as_match(&self, key: &[u8], value: &[u8], document: &Document<'_>) -> Result<Option<(String, Vec<u8>)>> {
        if let Some(filter) = &self.filter
            && !filter.passes(key, value)?
        {
            return Ok(None);
        }

        let mut order = String::new();
        for field in &self.join.order_by {
            let value = sort_value(&scalar_at(document, &field.path)?, self.edition);
            order.push_str(&order_of(&value, field.descending, &field.path)?);
        }
        if order.len() > ORDER_BYTES_MAX {
            return Err(format!("its values in order_by have more than {} bytes", ORDER_BYTES_MAX / 2));
        }

        let row = match &self.join.include {
            Some(paths) => object_of(paths.iter().filter_map(|path| Some((&**path, document.raw(path)?)))).into(),
            None => self.kept_fields(document),
        };
        Ok(Some((order, row)))
    }

    /// The document without white space, without unused fields, and without the field that the join replaces.
    fn kept_fields(&self, document: &Document<'_>) -> Vec<u8> {
        let mut object = String::from("{");
        for (name, value) in document.entries() {
            let is_replaced = !self.is_theirs && name == self.name;
            if is_replaced || self.kept.as_ref().is_some_and(|kept| !kept.contains(name)) {
                continue;
            }
            if object.len() > 1 {
                object.push(',');
            }
            push_text(&mut object, name);
            object.extend([":", value]);
        }
        object.push('}');
        object.into()
    }
}

/// The text by which the field at `path` matches the other field of a pair in `on`. `None` if it matches nothing.
pub fn value_in_pair<'a>(
    pair: &(String, String),
    path: &str,
    key: &'a [u8],
    document: &Document<'a>,
) -> Result<Option<Cow<'a, str>>> {
    let scalar = match path {
        KEY_FIELD => std::str::from_utf8(key).map_or(Scalar::Nothing, |key| Scalar::Text(key.into())),
        _ => scalar_at(document, path)?,
    };
    let has_key = pair.0 == KEY_FIELD || pair.1 == KEY_FIELD;
    Ok(if has_key { key_text(scalar).map(without_zero_fraction) } else { matching_text(scalar) })
}

fn scalar_at<'a>(document: &Document<'a>, path: &str) -> Result<Scalar<'a>> {
    let scalar = document.raw(path).map_or(Some(Scalar::Nothing), scalar_of);
    scalar.ok_or_else(|| format!("the field {path} is neither a text nor a number nor true or false"))
}

/// FNV-1a. Stored keys contain the result, so it must be the same in all builds.
fn stable_hash(bytes: &[u8]) -> u64 {
    bytes.iter().fold(0xcbf2_9ce4_8422_2325, |hash, &byte| (hash ^ u64::from(byte)).wrapping_mul(0x0100_0000_01b3))
}
