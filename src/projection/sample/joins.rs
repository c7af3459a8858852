//! Joins the sampled documents of a source. Each join reads its table once and keeps the rows with a wanted join value,
//! called *candidates*. The projectors of the view's steps then decide what matches.

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;
use trivet_base::types::Result;

use super::findings::MatchFindings;
use super::{SampleLimits, SampleRead};
use crate::contribution::Findings;
use crate::document::Document;
use crate::elements::{ELEMENTS_MAX, path_inside, read_counter};
use crate::join_advice::{FetchAdvice, JoinUses};
use crate::join_side::{JoinSide, SideRole};
use crate::join_values::{JoinValueReader, MatchCopy};
use crate::related::{Join, KEY_FIELD};
use crate::steps::{JoinForm, Matches, StepKind, ViewStep};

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

/// One step of a join, which runs in memory.
struct SampledStep {
    step: ViewStep,
    no_matches: Matches,
}

impl SampledStep {
    fn next_of(name: &str, steps: &mut std::slice::Iter<'_, ViewStep>) -> SampledStep {
        let step = steps.next().expect("each join has its steps").clone();
        let form = if let StepKind::Join { form, .. } = &step.kind { form } else { &JoinForm::One };
        // A sample only counts bad documents, so they need no matches.
        SampledStep { no_matches: Matches::new(name, form, false), step }
    }

    fn side(&self, input: usize) -> &JoinSide {
        self.step.projector.join_side(input).expect("the plan of a sample has only joins before the sources")
    }

    /// The tag, the rest of the key and the value of each row that the step stores for a document of one input.
    fn rows(&self, input: usize, key: &[u8], value: &[u8]) -> Vec<(Bytes, Bytes, Bytes)> {
        let parts = self.side(input).contributions(key, value, &mut Findings::default());
        parts.into_iter().filter_map(|mut part| part.rows.pop().map(|(rest, value)| (part.tag, rest, value))).collect()
    }

    /// A document with the results of its elements, which are given with their keys.
    fn join_results(&self, document: &SampledDocument, results: &[(Bytes, Bytes)]) -> Option<Bytes> {
        let mut matches = self.no_matches.clone();
        results.iter().flat_map(|(key, result)| self.rows(1, key, result)).for_each(|(.., row)| matches.add(&row));
        self.rows(0, &document.key, &document.value).pop().map(|(.., stored)| matches.join(&stored))
    }
}

/// Collects the candidates of one join, lets its inner joins complete them, and then adds them to the documents.
pub struct JoinSample {
    name: String,
    join: Join,
    /// Reads the pairs of `on` whose field of the joined table is stored, and does not come from an inner join.
    stored_values: JoinValueReader,
    step: SampledStep,
    /// For a join of the elements of a list: the step that brings their results back to the document.
    step_of_list: Option<SampledStep>,
    /// Whether the view has no limit on the matches, although the sample has.
    is_unlimited: bool,
    advice: Option<FetchAdvice>,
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
            let stored_pairs = join.on.iter().filter(|(theirs, _)| is_stored(theirs)).cloned().collect();
            let step = SampledStep::next_of(name, steps);
            let step_of_list = (step.side(0).role == SideRole::Elements).then(|| SampledStep::next_of(name, steps));

            all.push(JoinSample {
                name: name.clone(),
                join: join.clone(),
                stored_values: JoinValueReader { on: stored_pairs, ..step.side(1).values.clone() },
                step,
                step_of_list,
                is_unlimited: false,
                advice: None,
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

    /// The name of the join's field.
    pub fn name(&self) -> &str {
        &self.name
    }

    /// Tells the join, whose field lies below the path `outer`, and its inner ones how the view uses them.
    pub fn set_uses(&mut self, outer: &str, uses: &JoinUses<'_>, is_unlimited: bool) {
        let path = format!("{outer}{}", self.name);
        self.is_unlimited = is_unlimited;
        self.advice = uses.fetch_advice(&path, &self.join);
        self.inner.iter_mut().for_each(|inner| inner.set_uses(&format!("{path}."), uses, false));
    }

    /// Continues to join these documents. Returns the read that the join needs, or `None` once it has joined them.
    pub fn advance(
        &mut self,
        documents: &mut [&mut SampledDocument],
        is_late: &dyn Fn() -> bool,
    ) -> Option<SampleRead> {
        match self.phase {
            JoinPhase::Waiting | JoinPhase::Reading => {
                let wanted = documents.iter().flat_map(|document| self.our_values(document));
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
        let Some(place) = self.stored_values.on.iter().position(|(theirs, _)| theirs == KEY_FIELD) else {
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
        let value = &*read_counter(value, self.step.side(1).reads_counters);
        let document = Document::parse(value).unwrap_or_default();
        self.findings.examine(value, &document);

        let mut findings = Findings::default();
        let can_match = !self.inner.is_empty() || !self.step.side(1).find_matches(key, value, &mut findings).is_empty();
        self.findings.fields.remarks.extend(findings.into_remark(&self.join.table));

        for MatchCopy { texts, .. } in self.stored_values.read_match(key, value, &document, &mut None) {
            self.advice.iter_mut().zip(texts.first()).for_each(|(advice, text)| advice.examine(key, text));
            if can_match {
                self.add_candidate(&texts, key, value);
            }
        }
        true
    }

    fn add_candidate(&mut self, values: &JoinValues, key: &[u8], value: &[u8]) {
        let Some(candidates) = self.candidates.get_mut(values) else { return };
        // One match beyond the limit makes a document bad, so further ones change nothing.
        let has_enough = candidates.len() > if self.join.many { ELEMENTS_MAX } else { 1 };
        if has_enough && self.inner.is_empty() {
            return;
        }

        let candidate = SampledDocument::copy(key, value);
        self.candidate_bytes += candidate.bytes();
        candidates.push(candidate);
        if self.candidate_bytes > self.limits.bytes {
            self.candidate_bytes -= candidates.iter().map(SampledDocument::bytes).sum::<usize>();
            self.candidates.remove(values);
        }
    }

    /// Ends the read of the joined table.
    pub fn end_read(&mut self, is_complete: bool) {
        self.phase = JoinPhase::Inner { is_complete };
    }

    /// The values of the stored pairs for a document, or for each element of its list.
    fn our_values(&self, sampled: &SampledDocument) -> Vec<JoinValues> {
        let stored = |texts: Vec<String>| {
            let pairs = self.join.on.iter().zip(texts);
            pairs.filter(|(pair, _)| self.stored_values.on.contains(pair)).map(|(_, text)| text).collect()
        };
        self.step.side(0).values_of(&sampled.key, &sampled.value).into_iter().flatten().map(stored).collect()
    }

    /// Turns the candidates into the matches of each tag. Also returns the values whose candidates were all whole.
    fn take_matches(&mut self, is_late: &dyn Fn() -> bool) -> (BTreeMap<Bytes, Matches>, BTreeSet<JoinValues>) {
        let mut rows = BTreeSet::new();
        let mut whole_values = BTreeSet::new();
        for (values, candidates) in std::mem::take(&mut self.candidates) {
            let in_time = candidates.iter().take_while(|_| !is_late());
            rows.extend(in_time.flat_map(|candidate| self.step.rows(1, &candidate.key, &candidate.value)));
            if !is_late() && candidates.iter().all(|candidate| candidate.is_whole) {
                whole_values.insert(values);
            }
        }

        let mut matches = BTreeMap::new();
        for (tag, _, value) in rows {
            matches.entry(tag).or_insert_with(|| self.step.no_matches.clone()).add(&value);
        }
        (matches, whole_values)
    }

    fn add_matches(&mut self, documents: &mut [&mut SampledDocument], is_complete: bool, is_late: &dyn Fn() -> bool) {
        let (matches, whole_values) = self.take_matches(is_late);
        let mut added_bytes = 0;

        for document in documents {
            let fits = added_bytes <= self.limits.bytes;
            let values = self.our_values(document);
            let mut has_all = values.is_empty() || (fits && values.iter().all(|values| whole_values.contains(values)));
            let mut is_matched = false;

            let mut findings = Findings::default();
            self.step.side(0).contributions(&document.key, &document.value, &mut findings);
            self.findings.fields.remarks.extend(findings.flaw);

            let mut results = Vec::new();
            for (tag, rest, stored) in self.step.rows(0, &document.key, &document.value) {
                let found = matches.get(&tag).filter(|_| fits);
                // Without `many`, the sample assumes that the unread rows hold no second match.
                let is_settled = is_complete || found.is_some_and(|found| !self.join.many || found.is_bad());
                let exceeds_sample = self.is_unlimited && found.is_some_and(Matches::is_bad);
                has_all &= values.is_empty() || (is_settled && !exceeds_sample);
                is_matched |= found.is_some();

                let joined = found.unwrap_or(&self.step.no_matches).join(&stored);
                added_bytes += joined.len() - stored.len();
                results.push((rest.slice(1..), joined));
            }

            // A missing join value proves nothing if an earlier join, which may supply it, is incomplete.
            match (has_all && (!values.is_empty() || document.is_whole), is_matched) {
                (false, _) => self.findings.unknown += 1,
                (true, true) => self.findings.matched += 1,
                (true, false) => self.findings.unmatched += 1,
            }
            document.is_whole &= has_all;
            let joined = match &self.step_of_list {
                Some(step) => step.join_results(document, &results),
                None => results.pop().map(|(_, joined)| joined),
            };
            document.value = joined.unwrap_or_default();
        }
    }

    /// Appends the findings of this join and the inner ones, each with the path of its field below `outer`.
    pub fn report(mut self, outer: &str, all: &mut Vec<(String, MatchFindings)>) {
        let path = format!("{outer}{}.", self.name);
        let advice = self.advice.filter(|_| self.findings.matched > 0);
        self.findings.fields.remarks.extend(advice.and_then(FetchAdvice::warning));
        all.push((path.clone(), self.findings));
        self.inner.into_iter().for_each(|inner| inner.report(&path, all));
    }
}
