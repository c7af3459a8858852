//! Joins the sampled documents of a source. Each join reads its table once and keeps the rows with a wanted join value,
//! called *candidates*. The projectors of the view's steps then decide what matches.

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;
use trivet_base::types::Result;

use super::findings::MatchFindings;
use super::{SampleLimits, SampleRead};
use crate::document::{Document, without_mark};
use crate::elements::{ELEMENTS_MAX, path_inside};
use crate::join_side::value_in_pair;
use crate::projector::Projector;
use crate::related::{Join, KEY_FIELD};
use crate::steps::{Matches, ViewStep};

/// Rows that a join reads for their fields, if no document needs a match.
const EXAMINED_ROWS: u64 = 1_000;
/// Approximate memory of a document beyond its key and value, in bytes.
const DOCUMENT_OVERHEAD: usize = 128;

/// The values of the fields in `on`.
type JoinValues = Vec<String>;

/// A row of a table, with the joins that it has so far.
pub struct SampledDocument {
    pub key: Bytes,
    pub value: Bytes,
    /// Whether all its matches were read.
    pub is_whole: bool,
}

impl SampledDocument {
    /// Copies a row, which would keep its whole page in memory.
    pub fn copy(key: &[u8], value: &[u8]) -> SampledDocument {
        SampledDocument { key: Bytes::copy_from_slice(key), value: Bytes::copy_from_slice(value), is_whole: true }
    }

    /// The approximate memory of the document, in bytes.
    pub fn bytes(&self) -> usize {
        self.key.len() + self.value.len() + DOCUMENT_OVERHEAD
    }
}

/// Where a join is in its work.
#[derive(Clone, Copy, PartialEq, Eq)]
enum JoinPhase {
    Waiting,
    Reading,
    /// The candidates are getting their own joins.
    Inner {
        is_complete: bool,
    },
    Done,
}

/// Collects the candidates of one join, lets its inner joins complete them, and then adds them to the documents.
pub struct JoinSample {
    name: String,
    join: Join,
    /// The pairs of `on` whose field of the joined table is stored, and does not come from an inner join.
    stored_pairs: Vec<(String, String)>,
    projector: Projector,
    inner: Vec<JoinSample>,
    limits: SampleLimits,
    phase: JoinPhase,
    /// A value whose candidates exceed the memory is removed.
    candidates: BTreeMap<JoinValues, Vec<SampledDocument>>,
    candidate_bytes: usize,
    findings: MatchFindings,
}

impl JoinSample {
    /// Prepares the joins at this `place` of a source. They take their steps from `steps`, in the order of the plan.
    pub fn compile_all(
        joins: &[(String, Join)],
        place: &str,
        steps: &mut std::slice::Iter<'_, ViewStep>,
        limits: SampleLimits,
    ) -> Result<Vec<JoinSample>> {
        let mut all = Vec::new();
        for (name, join) in joins {
            let inner = JoinSample::compile_all(&join.joins, &format!("{place}join.{name}."), steps, limits)?;
            let is_stored = |path: &str| inner.iter().all(|inner| path_inside(&inner.name, path).is_none());

            all.push(JoinSample {
                name: name.clone(),
                join: join.clone(),
                stored_pairs: join.on.iter().filter(|(theirs, _)| is_stored(theirs)).cloned().collect(),
                projector: steps.next().expect("each join has a step").projector.clone(),
                inner,
                limits,
                phase: JoinPhase::Waiting,
                candidates: BTreeMap::new(),
                candidate_bytes: 0,
                findings: MatchFindings::of_join(format!("{place}join.{name}"), join)?,
            });
        }
        Ok(all)
    }

    /// Continues to join these documents. Returns the read that the join needs, or `None` once it has joined them.
    pub fn advance(
        &mut self,
        documents: &mut [&mut SampledDocument],
        is_late: &dyn Fn() -> bool,
    ) -> Option<SampleRead> {
        match self.phase {
            JoinPhase::Waiting | JoinPhase::Reading => {
                let wanted = documents.iter().filter_map(|document| self.our_values(document));
                self.candidates = wanted.map(|values| (values, Vec::new())).collect();
                self.phase = JoinPhase::Reading;
                Some(self.read())
            }
            JoinPhase::Inner { is_complete } => {
                let mut candidates: Vec<_> = self.candidates.values_mut().flatten().collect();
                let read = self.inner.iter_mut().find_map(|inner| inner.advance(&mut candidates, is_late));
                if read.is_none() {
                    self.add_matches(documents, is_complete, is_late);
                    self.phase = JoinPhase::Done;
                }
                read
            }
            JoinPhase::Done => None,
        }
    }

    fn read(&self) -> SampleRead {
        let Some(place) = self.stored_pairs.iter().position(|(theirs, _)| theirs == KEY_FIELD) else {
            return SampleRead::scan(&self.join.table);
        };
        let written = self.candidates.keys().map(|values| &values[place]);
        let with_fraction = written.clone().filter(|key| key.parse::<i128>().is_ok()).map(|key| format!("{key}.0"));
        let keys: BTreeSet<Bytes> = written.cloned().chain(with_fraction).map(Bytes::from).collect();
        SampleRead::of_keys(&self.join.table, keys.into_iter())
    }

    /// This join or an inner one, if it waits for rows.
    pub fn reading(&mut self) -> Option<&mut JoinSample> {
        match self.phase {
            JoinPhase::Reading => Some(self),
            _ => self.inner.iter_mut().find_map(JoinSample::reading),
        }
    }

    /// Takes a row of the joined table. Returns false if the join has read enough.
    pub fn add_row(&mut self, key: &[u8], value: &[u8]) -> bool {
        let rows_max = if self.candidates.is_empty() { EXAMINED_ROWS } else { self.limits.joined_rows };
        if self.findings.fields.documents >= rows_max {
            return false;
        }
        let document = Document::parse(value).unwrap_or_default();
        self.findings.examine(value, &document);

        let theirs = self.stored_pairs.iter().map(|pair| (pair, &pair.0));
        let Some(values) = join_values(theirs, key, &document) else { return true };
        let Some(candidates) = self.candidates.get_mut(&values) else { return true };
        // One match beyond the limit makes a document bad, so further ones change nothing.
        let has_enough = candidates.len() > if self.join.many { ELEMENTS_MAX } else { 1 };
        if self.inner.is_empty() && (has_enough || self.projector.tag_of(1, key, value) == Ok(None)) {
            return true;
        }

        let candidate = SampledDocument::copy(key, value);
        self.candidate_bytes += candidate.bytes();
        candidates.push(candidate);
        if self.candidate_bytes > self.limits.bytes {
            self.candidate_bytes -= candidates.iter().map(SampledDocument::bytes).sum::<usize>();
            self.candidates.remove(&values);
        }
        true
    }

    /// Ends the read of the joined table.
    pub fn end_read(&mut self, is_complete: bool) {
        self.phase = JoinPhase::Inner { is_complete };
    }

    fn our_values(&self, sampled: &SampledDocument) -> Option<JoinValues> {
        let document = Document::parse(without_mark(&sampled.value).1).ok()?;
        join_values(self.stored_pairs.iter().map(|pair| (pair, &pair.1)), &sampled.key, &document)
    }

    /// The tag, the rest of the key and the value of the row that the step stores for one side.
    fn stored_row(&self, side: usize, document: &SampledDocument) -> Option<(Bytes, Bytes, Bytes)> {
        let mut part = self.projector.contributions(side, &document.key, &document.value).ok()?.pop()?;
        let (rest, value) = part.rows.pop()?;
        Some((part.tag, rest, value))
    }

    /// Turns the candidates into the matches of each tag. Also returns the values whose candidates were all whole.
    fn take_matches(&mut self, is_late: &dyn Fn() -> bool) -> (BTreeMap<Bytes, Matches>, BTreeSet<JoinValues>) {
        let mut rows = BTreeSet::new();
        let mut whole_values = BTreeSet::new();
        for (values, candidates) in std::mem::take(&mut self.candidates) {
            let in_time = candidates.iter().take_while(|_| !is_late());
            rows.extend(in_time.filter_map(|candidate| self.stored_row(1, candidate)));
            if !is_late() && candidates.iter().all(|candidate| candidate.is_whole) {
                whole_values.insert(values);
            }
        }

        let mut matches = BTreeMap::new();
        for (tag, _, value) in rows {
            matches.entry(tag).or_insert_with(|| Matches::new(&self.name, self.join.many)).add(&value);
        }
        (matches, whole_values)
    }

    fn add_matches(&mut self, documents: &mut [&mut SampledDocument], is_complete: bool, is_late: &dyn Fn() -> bool) {
        let (matches, whole_values) = self.take_matches(is_late);
        let no_matches = Matches::new(&self.name, self.join.many);
        let mut added_bytes = 0;

        for document in documents {
            let Some((tag, _, stored)) = self.stored_row(0, document) else { continue };
            let fits = added_bytes <= self.limits.bytes;
            let found = matches.get(&tag).filter(|_| fits);
            // Without `many`, the sample assumes that the unread rows hold no second match.
            let is_settled = is_complete || found.is_some_and(|found| !self.join.many || found.is_bad());
            let values = self.our_values(document);
            let has_all = values.as_ref().is_none_or(|values| fits && is_settled && whole_values.contains(values));

            // A missing join value proves nothing if an earlier join, which may supply it, is incomplete.
            match (has_all && (values.is_some() || document.is_whole), found) {
                (false, _) => self.findings.unknown += 1,
                (true, Some(_)) => self.findings.matched += 1,
                (true, None) => self.findings.unmatched += 1,
            }
            document.is_whole &= has_all;
            document.value = found.unwrap_or(&no_matches).join(&stored);
            added_bytes += document.value.len() - stored.len();
        }
    }

    /// Appends the findings of this join and the inner ones, each with the path of its field below `outer`.
    pub fn report(self, outer: &str, all: &mut Vec<(String, MatchFindings)>) {
        let path = format!("{outer}{}.", self.name);
        all.push((path.clone(), self.findings));
        self.inner.into_iter().for_each(|inner| inner.report(&path, all));
    }
}

/// `None` if one of the fields can match nothing.
fn join_values<'a>(
    paths: impl Iterator<Item = (&'a (String, String), &'a String)>,
    key: &[u8],
    document: &Document<'_>,
) -> Option<JoinValues> {
    paths.map(|(pair, path)| Some(value_in_pair(pair, path, key, document).ok()??.into_owned())).collect()
}
