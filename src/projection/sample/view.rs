//! Samples each source, joins its documents, computes the first rows of the view, and fetches for them.

use std::collections::{BTreeMap, VecDeque};

use bytes::Bytes;
use trivet_base::types::{Edition, Result, Row};

use super::fetches::FetchSample;
use super::findings::MatchFindings;
use super::joins::{JoinSample, SampledDocument};
use super::{SampleLimits, SampleRead, Sampler};
use crate::census::{Census, Surveyor};
use crate::contribution::Contribution;
use crate::definition::{Definition, Kind};
use crate::join_advice::JoinUses;
use crate::projector::Projector;
use crate::source_expressions::SourceExpressions;
use crate::steps::{MemoryView, ViewPlan, only_feeds_for_each};
use crate::warnings::SharedTagSearch;

/// Number of visible rows that a sample shows.
const FIRST_ROWS: usize = 20;
/// Maximum number of further rows for which a sample fetches. The first rows often share a partition, and so their
/// fetched keys.
const SPREAD_ROWS_MAX: usize = 100;

/// What a view makes of a document.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Acceptance {
    Accepted,
    Excluded,
    /// The document is bad for this reason.
    Bad(String),
    /// The document is not accepted with the matches that were read, but it may have others.
    Unknown,
}

/// A source whose documents are being read or joined.
#[derive(Default)]
struct OpenSource {
    joins: Vec<JoinSample>,
    documents: Vec<SampledDocument>,
    bytes: usize,
    /// The names of the fields before the joins, which keep only those that the view reads.
    fields: Census,
}

/// The findings about a source.
#[derive(Default)]
struct ExaminedSource {
    /// Covers the documents whose matches were all read.
    whole: Census,
    /// Also covers the documents whose matches were read in part.
    all: Census,
    /// The names of the fields in all its tables, as paths of the joined document.
    fields: Census,
    acceptances: BTreeMap<Bytes, Acceptance>,
    /// The joined documents from which the rows are computed.
    accepted: BTreeMap<Bytes, Bytes>,
    shared_tags: SharedTagSearch,
}

/// What a view with joins, fetches or steps makes of the first rows of its sources.
pub struct ViewSample {
    definition: Definition,
    edition: Edition,
    limits: SampleLimits,
    projector: Projector,
    open: VecDeque<OpenSource>,
    examined: Vec<ExaminedSource>,
    joins: Vec<MatchFindings>,
    fetches: FetchSample,
    read: Option<SampleRead>,
    is_complete: bool,
}

impl Definition {
    /// Whether a row of a source alone does not show what readers get, so that only a [`ViewSample`] can try the view.
    #[doc(hidden)]
    pub fn needs_view_sample(&self) -> bool {
        self.has_steps() || self.has_fetches() || self.has_formulas()
    }
}

impl ViewSample {
    /// Starts without rows. The first read is a scan of the first source.
    pub fn compile(definition: &Definition, edition: Edition, limits: SampleLimits) -> Result<ViewSample> {
        let plan = ViewPlan::with_lists(definition, edition, true)?;
        let grouped = definition.without_formulas()?;
        let mut steps = plan.steps.iter();
        let mut open = VecDeque::new();
        for source in &definition.sources {
            let mut joins = JoinSample::compile_all(&source.joins, "", &mut steps, limits)?;
            let expressions = SourceExpressions::compile(&grouped, source, edition)?;
            let uses = JoinUses::of(&grouped, source, &expressions);
            let feeds_for_each = only_feeds_for_each(&grouped, source, &expressions);
            for join in &mut joins {
                let is_added_up = expressions.summands_of(join.name()).is_some();
                let is_unlimited = is_added_up || (feeds_for_each && source.for_each.as_deref() == Some(join.name()));
                join.set_uses("", &uses, is_unlimited);
            }
            open.push_back(OpenSource { joins, ..OpenSource::default() });
        }

        Ok(ViewSample {
            definition: definition.clone(),
            edition,
            limits,
            projector: plan.steps[plan.main].projector.clone(),
            open,
            examined: Vec::new(),
            joins: Vec::new(),
            fetches: FetchSample::compile(definition, edition, limits.bytes)?,
            read: definition.sources.first().map(|source| SampleRead::scan(&source.table)),
            is_complete: true,
        })
    }

    /// Starts again with `source_rows` rows, if that is more, and the sampled ones of some source gave no row.
    pub(crate) fn widen_if_empty(&mut self, source_rows: u64) -> Result<()> {
        let is_too_small =
            |source: &ExaminedSource| source.all.belonging == 0 && source.all.documents == self.limits.source_rows;
        if source_rows > self.limits.source_rows && self.examined.iter().any(is_too_small) {
            *self = ViewSample::compile(&self.definition, self.edition, SampleLimits { source_rows, ..self.limits })?;
        }
        Ok(())
    }

    /// Whether the sample covers all rows of the sources, with all their matches.
    pub fn is_complete(&self) -> bool {
        self.is_complete
    }

    /// The first visible rows in the order of a scan. They come only from documents whose matches were all read.
    pub fn rows(&self) -> Vec<(Bytes, Bytes)> {
        self.fetches.rows().into_iter().take(FIRST_ROWS).collect()
    }

    /// For each source: the findings about the documents whose matches were all read.
    pub fn censuses(&self) -> Vec<Census> {
        self.examined.iter().map(|source| source.whole.clone()).collect()
    }

    /// The findings of all joins, and then of all fetches.
    pub fn matches(&self) -> impl Iterator<Item = &MatchFindings> {
        self.joins.iter().chain(&self.fetches.findings)
    }

    /// Warns of joins and fetches that find nothing or name unknown fields, and of hidden rows of a merged view.
    pub fn warnings(&self) -> Vec<String> {
        let sources = self.definition.sources.iter().zip(&self.examined);
        let hidden = sources.filter_map(|(source, it)| it.shared_tags.warning(&source.table, &self.definition));
        self.matches().flat_map(MatchFindings::warnings).chain(hidden).collect()
    }

    /// Like [`Definition::lacking`], but it also knows the fields that joined documents do not keep. `found` may hold
    /// findings about further documents.
    pub fn lacking(&self, found: &[&Census]) -> Result<Vec<(usize, String, Option<String>)>> {
        let mut censuses = Vec::new();
        for (number, source) in self.examined.iter().enumerate() {
            let mut census = source.all.clone();
            census.add(found.get(number).copied().cloned().unwrap_or_default());
            census.lacking.retain(|path| !source.fields.names.contains(path));
            census.names.extend(source.fields.names.iter().cloned());
            censuses.push(census);
        }
        self.definition.lacking(&Vec::from_iter(&censuses))
    }

    pub(crate) fn is_finished(&self) -> bool {
        self.read.is_none()
    }

    /// What the view makes of a row with its matches. `None` if the source has no join.
    pub(crate) fn acceptance(&self, source: usize, key: &[u8]) -> Option<Acceptance> {
        let known = self.examined.get(source).and_then(|source| source.acceptances.get(key));
        (!self.definition.sources[source].joins.is_empty()).then(|| known.cloned().unwrap_or(Acceptance::Unknown))
    }

    /// Examines the joined documents of the next source.
    fn examine(&mut self, source: OpenSource, is_late: &dyn Fn() -> bool) -> Result<()> {
        let number = self.examined.len();
        let surveyor = || Surveyor::compile(&self.definition, number, self.projector.clone(), self.edition);
        let mut whole = surveyor()?;
        let mut partial = surveyor()?;
        let mut examined = ExaminedSource { fields: source.fields, ..ExaminedSource::default() };

        let mut produced = 0;
        for SampledDocument { key, value, is_whole } in source.documents {
            if is_late() || produced > self.limits.bytes {
                self.is_complete = false;
                break;
            }
            self.is_complete &= is_whole;
            let surveyor = if is_whole { &mut whole } else { &mut partial };
            surveyor.add(&key, &value);

            // Unread matches could change the result. So only a whole document gives rows, or counts as excluded or
            // bad.
            let acceptance = match self.projector.contributions(number, &key, &value) {
                Ok(parts) if !parts.is_empty() && is_whole => {
                    produced += parts.iter().map(bytes_of).sum::<usize>();
                    examined.accepted.insert(key.clone(), value);
                    if self.definition.kind == Kind::Merged && !source.joins.is_empty() {
                        examined.shared_tags.add(&key, &parts);
                    }
                    Acceptance::Accepted
                }
                Ok(parts) if !parts.is_empty() => Acceptance::Accepted,
                _ if !is_whole => Acceptance::Unknown,
                Ok(_) => Acceptance::Excluded,
                Err(why) => Acceptance::Bad(why),
            };
            examined.acceptances.insert(key, acceptance);
        }

        examined.whole = whole.census();
        examined.all = partial.census();
        examined.all.add(examined.whole.clone());

        let mut joins = Vec::new();
        source.joins.into_iter().for_each(|join| join.report("", &mut joins));
        for (path, findings) in joins {
            examined.fields.names.insert(path.trim_end_matches('.').to_owned());
            examined.fields.names.extend(findings.fields.names.iter().map(|name| format!("{path}{name}")));
            self.joins.push(findings);
        }
        self.examined.push(examined);
        Ok(())
    }

    /// Runs the steps after the joins. Returns the first rows, and some of the others.
    fn stored_rows(&mut self) -> Result<Vec<(Bytes, Bytes)>> {
        let joined = self.examined.iter_mut().map(|source| std::mem::take(&mut source.accepted)).collect();
        let rows = MemoryView::after_joins(&self.definition, self.edition, joined)?.stored_rows();

        let spread = rows.iter().skip(FIRST_ROWS).step_by(1 + rows.len() / SPREAD_ROWS_MAX);
        Ok(rows.iter().take(FIRST_ROWS).chain(spread).cloned().collect())
    }
}

impl Sampler for ViewSample {
    fn next_read(&self) -> Option<SampleRead> {
        self.read.clone()
    }

    fn add_row(&mut self, row: &Row) -> bool {
        let Some(value) = row.value.as_deref() else { return true };
        let Some(source) = self.open.front_mut() else { return self.fetches.add_row(&row.key, value) };
        if let Some(join) = source.joins.iter_mut().find_map(JoinSample::reading) {
            return join.add_row(&row.key, value);
        }
        if source.fields.documents >= self.limits.source_rows || source.bytes > self.limits.bytes {
            return false;
        }

        let document = SampledDocument::copy(&row.key, value);
        source.bytes += document.bytes();
        source.documents.push(document);
        source.fields.documents += 1;
        source.fields.remember_names(value, None);
        true
    }

    fn end_read(&mut self, is_complete: bool, is_late: &dyn Fn() -> bool) -> Result<()> {
        let Some(mut source) = self.open.pop_front() else {
            self.fetches.end_read(is_complete);
            self.read = self.fetches.begin_read();
            return Ok(());
        };
        match source.joins.iter_mut().find_map(JoinSample::reading) {
            Some(join) => join.end_read(is_complete),
            None => self.is_complete &= is_complete,
        }

        let mut documents = Vec::from_iter(&mut source.documents);
        self.read = source.joins.iter_mut().find_map(|join| join.advance(&mut documents, is_late));
        if self.read.is_some() {
            self.open.push_front(source);
            return Ok(());
        }

        // All joins of this source are done. The next source follows, and after the last one the fetches.
        self.examine(source, is_late)?;
        self.read = self.definition.sources.get(self.examined.len()).map(|next| SampleRead::scan(&next.table));
        if self.read.is_none() {
            self.fetches.stored_rows = self.stored_rows()?;
            self.read = self.fetches.begin_read();
        }
        Ok(())
    }
}

fn bytes_of(part: &Contribution) -> usize {
    let rows: usize = part.rows.iter().map(|(rest, value)| rest.len() + value.len()).sum();
    size_of::<Contribution>() + part.tag.len() + rows
}
