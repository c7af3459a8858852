//! The rows that the two sides of a join store. Documents with equal join values share a tag.
//!
//! ```text
//! {STEP=VALUES}aORDER/KEY   a document of the joined table, called a match
//! {STEP=VALUES}dKEY         a document that gets these matches
//! {STEP!HASH}dKEY           a document without a join value; the hash of its key spreads such rows
//! ```
//!
//! A join for the elements of a list has two steps. In the first, each element is an empty document whose key ends
//! with its index. The second joins the results back to the document by its key.
//!
//! A bad document is stored as `!REASON\0DOCUMENT`. It keeps its join values, so a bad line makes its order bad.
//! In a view that records gaps, a value that the join cannot use makes its document bad too. The mark then carries the
//! reason to the step that knows the partition.

use std::collections::BTreeSet;

use trivet_base::types::{Edition, percent_encoded};

use super::contribution::{Contribution, Findings, order_of};
use super::document::{Document, marked_bad, object_of, push_text, without_mark};
use super::elements::{DocumentFields, WHOLE_DOCUMENT, read_counter};
use super::join_totals::has_unusable_match;
use super::join_values::{JoinValueReader, MatchCopy, PairTexts};
use super::key::{self, VIEW_KEY_BYTES_MAX};
use super::order::sort_value;
use super::related::Join;
use super::source_expressions::{DocumentRun, SourceExpressions};

/// The byte after the tag of a match. Matches sort before the documents that get them.
pub const MATCH: u8 = b'a';
/// The byte after the tag of a document that gets matches.
pub const DOCUMENT: u8 = b'd';
/// Longest encoded join value and longest key of a joined row, in bytes.
const JOIN_VALUE_BYTES_MAX: usize = 1_024;
const KEY_BYTES_MAX: usize = 2_048;
/// The bytes that remain for the encoded `order_by` values of a match.
const ORDER_BYTES_MAX: usize = VIEW_KEY_BYTES_MAX - JOIN_VALUE_BYTES_MAX - KEY_BYTES_MAX - 16;
/// The digits of an element's index.
const INDEX_DIGITS: usize = 3;

/// An error says why a document is bad. Rows store it, so it must not name a table, which can be renamed.
type Result<T> = std::result::Result<T, String>;

/// What the documents of one input are to a join.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum SideRole {
    /// They get the matches.
    Documents,
    /// They are the matches.
    Matches,
    /// The elements of their lists get the matches.
    Elements,
    /// They get the results of their elements back.
    ListOwners,
    /// They are these results.
    ElementResults,
    /// Each holds the sums over all matches of one join value, and has that value as its key.
    Totals,
}

/// Turns the documents of one input of a join into the rows at the top of this file.
pub(crate) struct JoinSide {
    pub join: Join,
    pub role: SideRole,
    pub values: JoinValueReader,
    /// Whether its documents come from another join, so that they may be marked as bad.
    pub is_joined: bool,
    /// Whether a row that is a counter counts as the document `{"value": NUMBER}`.
    pub reads_counters: bool,
    pub tag_prefix: String,
    /// The outermost fields that later steps read; `None` means all.
    pub kept: Option<BTreeSet<String>>,
    /// The `where` of the join.
    pub condition: Option<SourceExpressions>,
    /// Whether the view records gaps.
    pub keeps_bad: bool,
    pub edition: Edition,
}

/// A document of an input.
struct SideDocument<'a> {
    key: &'a [u8],
    value: &'a [u8],
    /// Empty if the value is no JSON object.
    document: Document<'a>,
    bad: Option<String>,
}

/// A document of the joined table that can match.
pub(crate) struct FoundMatch {
    /// The tag of its join value.
    pub tag: String,
    /// Its encoded `order_by` values and its fields, or why it is bad.
    pub row: Result<(String, Vec<u8>)>,
}

impl JoinSide {
    /// The rows of a document. A document of the joined table that can match nothing has none.
    pub fn contributions(&self, key: &[u8], value: &[u8], findings: &mut Findings) -> Vec<Contribution> {
        match self.role {
            SideRole::Documents => self.with_document(key, value, |it| vec![self.of_document(it, findings)]),
            SideRole::Matches => self.of_match(key, value, findings),
            SideRole::Elements => self.with_document(key, value, |it| self.of_elements(&it, findings)),
            SideRole::ListOwners => self.with_document(key, value, |it| vec![self.of_list_owner(it)]),
            SideRole::ElementResults => Vec::from_iter(self.of_element_result(key, value)),
            SideRole::Totals => {
                let tag = format!("{}{}", self.tag_prefix, String::from_utf8_lossy(key));
                let is_bad = self.keeps_bad && has_unusable_match(value);
                let why = "one of those that are added up cannot be used; `trivet view verify` names it";
                vec![row(tag, vec![MATCH], if is_bad { marked_bad(why, value) } else { value.to_vec() })]
            }
        }
    }

    /// The values of a document in `on`, or those of each element of its list.
    pub fn values_of(&self, key: &[u8], value: &[u8]) -> Vec<PairTexts> {
        self.with_document(key, value, |it| self.values.read(key, &it.document, &mut None).unwrap_or_default())
    }

    fn with_document<T>(&self, key: &[u8], value: &[u8], work: impl FnOnce(SideDocument<'_>) -> T) -> T {
        let (marked, value) = if self.is_joined { without_mark(value) } else { (None, value) };
        let value = read_counter(value, self.reads_counters);
        let parsed = Document::parse(&value);

        let bad = marked.or_else(|| parsed.as_ref().err().cloned());
        let bad = bad.or_else(|| (key.len() > KEY_BYTES_MAX).then(|| too_long_key(KEY_BYTES_MAX)));
        work(SideDocument { key, value: &value, document: parsed.unwrap_or_default(), bad })
    }

    /// The tag of the rows with these values in `on`. `None` if they match nothing.
    fn tag_of(&self, texts: PairTexts) -> Result<Option<String>> {
        let Some(texts) = texts else { return Ok(None) };
        let encoded = texts.iter().map(|text| key::tag_of_text(text)).collect::<Vec<_>>().join("/");
        if encoded.len() > JOIN_VALUE_BYTES_MAX {
            return Err(format!("its value for join.{} has more than {JOIN_VALUE_BYTES_MAX} bytes", self.values.name));
        }
        Ok(Some(format!("{}={encoded}", self.tag_prefix)))
    }

    /// The row of a document that gets the matches with this tag. An error instead of the tag makes it bad.
    fn document_row(
        &self,
        key: &[u8],
        tag: Result<Option<String>>,
        bad: Option<String>,
        kept: Vec<u8>,
    ) -> Contribution {
        let bad = bad.or_else(|| tag.as_ref().err().cloned());
        let tag = tag.ok().flatten().unwrap_or_else(|| format!("{}!{:016x}", self.tag_prefix, stable_hash(key)));
        let value = bad.map(|why| marked_bad(&why, &kept)).unwrap_or(kept);
        row(tag, [&[DOCUMENT][..], &stored_key(key)].concat(), value)
    }

    fn of_document(&self, input: SideDocument<'_>, findings: &mut Findings) -> Contribution {
        let values = self.values.read(input.key, &input.document, &mut findings.flaw);
        let tag = values.and_then(|mut values| self.tag_of(values.pop().flatten()));
        let flaw = findings.flaw.take_if(|_| self.keeps_bad);
        self.document_row(input.key, tag, input.bad.or(flaw), self.kept_fields(&input.document))
    }

    fn of_match(&self, key: &[u8], value: &[u8], findings: &mut Findings) -> Vec<Contribution> {
        let bad_fields = || match self.keeps_bad {
            true => self.with_document(key, value, |it| self.fields_of_match(&it.document)),
            false => b"{}".to_vec(),
        };
        let row_of = |found: FoundMatch| {
            let (order, value) = found.row.unwrap_or_else(|why| (String::new(), marked_bad(&why, &bad_fields())));
            row(found.tag, [&[MATCH], order.as_bytes(), b"/", &stored_key(key)].concat(), value)
        };
        self.find_matches(key, value, findings).into_iter().map(row_of).collect()
    }

    /// Reads a document of the joined table. It is a match for each of its join values for which it passes `where`.
    pub fn find_matches(&self, key: &[u8], value: &[u8], findings: &mut Findings) -> Vec<FoundMatch> {
        self.with_document(key, value, |input| {
            let copies = self.values.read_match(key, input.value, &input.document, &mut findings.flaw);
            let found = |copy: MatchCopy| {
                let tag = self.tag_of(Some(copy.texts)).ok()??;
                let row = match (&input.bad, &copy.shortened) {
                    (Some(why), _) => Err(why.clone()),
                    (None, None) => self.as_match(&input, findings).transpose()?,
                    (None, Some(value)) => {
                        self.with_document(key, value, |it| self.as_match(&it, findings)).transpose()?
                    }
                };
                Some(FoundMatch { tag, row })
            };
            copies.into_iter().filter_map(found).collect()
        })
    }

    /// The encoded `order_by` values and the fields of a match. `None` if `where` excludes it.
    fn as_match(&self, input: &SideDocument<'_>, findings: &mut Findings) -> Result<Option<(String, Vec<u8>)>> {
        let fields = DocumentFields::of(input.document.clone(), None);

        // `None` if the condition cannot decide.
        let decision = match &self.condition {
            None => Some(true),
            Some(condition) => {
                let run = DocumentRun { key: input.key, fields: &fields, zones: &self.values.zones };
                let passes = condition.evaluate(run).map(|document| !document.elements.is_empty());
                passes.map_err(|why| fields.note_flaw(why)).ok()
            }
        };
        let passes = decision == Some(true);

        let mut order = String::new();
        for field in self.join.order_by.iter().filter(|_| passes) {
            let value = sort_value(&fields.scalar(&field.path, &WHOLE_DOCUMENT)?, self.edition);
            order.push_str(&order_of(&value, field.descending, &field.path)?);
        }
        findings.flaw = findings.flaw.take().or(fields.flaw());
        if order.len() > ORDER_BYTES_MAX {
            return Err(format!("its values in order_by have more than {} bytes", ORDER_BYTES_MAX / 2));
        }

        if let Some(why) = fields.flaw().filter(|_| self.keeps_bad && decision != Some(false)) {
            return Err(why);
        }
        Ok(passes.then(|| (order, self.fields_of_match(&input.document))))
    }

    fn fields_of_match(&self, document: &Document<'_>) -> Vec<u8> {
        match &self.join.include {
            Some(paths) => object_of(paths.iter().filter_map(|path| Some((&**path, document.raw(path)?)))).into(),
            None => self.kept_fields(document),
        }
    }

    /// An empty document for each element that can have a match. The owner of the list reports a bad one.
    fn of_elements(&self, input: &SideDocument<'_>, findings: &mut Findings) -> Vec<Contribution> {
        let values = self.values.read(input.key, &input.document, &mut findings.flaw).unwrap_or_default();
        findings.flaw.take_if(|_| self.keeps_bad);
        let of_element = |(index, texts): (usize, PairTexts)| {
            let key = [input.key, format!("{index:0INDEX_DIGITS$}").as_bytes()].concat();
            texts.is_some().then(|| self.document_row(&key, self.tag_of(texts), None, b"{}".to_vec()))
        };
        let is_usable = (input.bad.is_none() || self.keeps_bad) && self.tag_of_owner(input.key).is_ok();
        values.into_iter().enumerate().filter(|_| is_usable).filter_map(of_element).collect()
    }

    fn tag_of_owner(&self, key: &[u8]) -> Result<Option<String>> {
        let encoded = percent_encoded(key);
        if encoded.len() > JOIN_VALUE_BYTES_MAX {
            return Err(too_long_key(JOIN_VALUE_BYTES_MAX));
        }
        Ok(Some(format!("{}={encoded}", self.tag_prefix)))
    }

    fn of_list_owner(&self, input: SideDocument<'_>) -> Contribution {
        let mut flaw = None;
        let bad = input.bad.or_else(|| self.values.read(input.key, &input.document, &mut flaw).err());
        let bad = bad.or(flaw.filter(|_| self.keeps_bad));
        self.document_row(input.key, self.tag_of_owner(input.key), bad, self.kept_fields(&input.document))
    }

    /// Stores the result of an element as `[INDEX,RESULT]`, unless the element has no match.
    fn of_element_result(&self, key: &[u8], value: &[u8]) -> Option<Contribution> {
        let (owner, digits) = key.split_at_checked(key.len().checked_sub(INDEX_DIGITS)?)?;
        let index: usize = std::str::from_utf8(digits).ok()?.parse().ok()?;

        let stored = match without_mark(value) {
            (Some(why), joined) if self.keeps_bad => {
                let result = Document::parse(joined).ok().and_then(|joined| joined.field(&self.values.name));
                marked_bad(&why, format!("[{index},{}]", result.unwrap_or("null")).as_bytes())
            }
            (Some(why), _) => marked_bad(&why, b"{}"),
            (None, joined) => {
                let result = Document::parse(joined).ok()?.field(&self.values.name);
                format!("[{index},{}]", result.filter(|result| !["null", "[]"].contains(result))?).into()
            }
        };
        Some(row(self.tag_of_owner(owner).ok()??, [&[MATCH], digits].concat(), stored))
    }

    /// The document without white space, without unused fields, and without the field that the join replaces.
    fn kept_fields(&self, document: &Document<'_>) -> Vec<u8> {
        let mut object = String::from("{");
        for (name, value) in document.entries() {
            let is_replaced = self.role != SideRole::Matches && name == self.values.name;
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

fn row(tag: String, rest: Vec<u8>, value: Vec<u8>) -> Contribution {
    Contribution::new(tag.into(), vec![(rest.into(), value.into())], 1, Vec::new())
}

fn too_long_key(bytes_max: usize) -> String {
    format!("its key has more than {bytes_max} bytes")
}

/// The key of a document in the key of its row. A document with a longer one is bad.
fn stored_key(key: &[u8]) -> Vec<u8> {
    if key.len() <= KEY_BYTES_MAX {
        return key.to_vec();
    }
    [&key[..KEY_BYTES_MAX / 2], format!("{:016x}", stable_hash(key)).as_bytes()].concat()
}

/// FNV-1a. Stored keys contain the result, so it must be the same in all builds.
pub(crate) fn stable_hash(bytes: &[u8]) -> u64 {
    bytes.iter().fold(0xcbf2_9ce4_8422_2325, |hash, &byte| (hash ^ u64::from(byte)).wrapping_mul(0x0100_0000_01b3))
}
