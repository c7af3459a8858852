//! Counts the documents for which a join or a fetch finds nothing, and finds the fields that its table lacks.

use std::collections::BTreeSet;

use trivet_base::text::count;
use trivet_base::types::{Edition, Result};

use crate::census::Census;
use crate::document::{Document, collect_values};
use crate::elements::path_inside;
use crate::related::{Fetch, Join, KEY_FIELD, our_fields};
use crate::source_expressions::SourceExpressions;

/// What one join or fetch has found for a sample.
#[derive(Clone, Debug, Default, serde::Serialize)]
#[non_exhaustive]
pub struct MatchFindings {
    /// The place of the join or fetch in the source, such as `join.lines.fetch.product`.
    pub name: String,
    /// The name of the joined or fetched table.
    pub table: String,
    /// Documents with a match. A fetch counts keys.
    pub matched: u64,
    /// Documents that are known to have no match.
    pub unmatched: u64,
    /// Documents whose matches the sample has not read completely.
    pub unknown: u64,
    /// The settings that decide what matches, to compare two definitions.
    #[serde(skip)]
    pub(crate) condition: String,
    #[serde(skip)]
    is_fetch: bool,
    /// The fields of the table in `on`.
    #[serde(skip)]
    on: Vec<String>,
    /// The fields of the rows that were read.
    #[serde(skip)]
    pub(super) fields: Census,
}

impl MatchFindings {
    pub(super) fn of_join(name: String, join: &Join) -> Result<MatchFindings> {
        let mut named: BTreeSet<String> = join.paths().chain(our_fields(&join.joins)).cloned().collect();
        named.extend(join.include.iter().flatten().cloned());
        if let Some(filter) = &join.filter {
            named.extend(
                SourceExpressions::of_condition(filter, Edition::Previous)?
                    .iter()
                    .flat_map(|it| it.expected_fields(None)),
            );
        }

        let mut findings = MatchFindings::new(name, &join.table, named, &join.fetches)?;
        let is_joined = |path: &str| join.joins.iter().any(|(name, _)| path_inside(name, path).is_some());
        findings.fields.lacking.retain(|path| path != KEY_FIELD && !is_joined(path));
        findings.on = join.on.iter().map(|(theirs, _)| theirs.clone()).collect();
        Ok(MatchFindings { condition: format!("{} {:?} {:?}", join.table, join.on, join.filter), ..findings })
    }

    pub(super) fn of_fetch(name: String, fetch: &Fetch) -> Result<MatchFindings> {
        let findings = MatchFindings::new(name, &fetch.table, fetch.include.iter().cloned().collect(), &fetch.fetches)?;
        Ok(MatchFindings { condition: format!("{} {}", fetch.table, fetch.key), is_fetch: true, ..findings })
    }

    fn new(name: String, table: &str, mut named: BTreeSet<String>, fetches: &[(String, Fetch)]) -> Result<Self> {
        for (field, fetch) in fetches {
            named.remove(field);
            named.extend(fetch.template()?.fields().map(str::to_owned));
        }
        let fields = Census { lacking: named, ..Census::default() };
        Ok(MatchFindings { name, table: table.to_owned(), fields, ..MatchFindings::default() })
    }

    /// Notes the fields of a row of the table.
    pub(super) fn examine(&mut self, value: &[u8], document: &Document<'_>) {
        self.fields.documents += 1;
        self.fields.remember_names(value, None);

        let is_in_list = |path: &str| {
            let mut values = Vec::new();
            collect_values(std::str::from_utf8(value).unwrap_or_default(), path, &mut values);
            !values.is_empty()
        };
        self.fields.lacking.retain(|path| document.raw(path).is_none() && !(path.contains('.') && is_in_list(path)));
    }

    /// Whether the join or fetch is known to find nothing. A fetch without keys finds nothing too.
    pub(crate) fn finds_nothing(&self) -> bool {
        self.matched == 0 && self.unknown == 0
    }

    /// Whether no row that was read has one of the fields in `on`.
    pub(crate) fn lacks_on(&self) -> bool {
        self.fields.documents > 0 && self.on.iter().any(|field| self.fields.lacking.contains(field))
    }

    /// The counts as a sentence.
    pub fn summary(&self) -> String {
        let MatchFindings { name, table, matched, unmatched, unknown, .. } = self;
        let all = count(matched + unmatched + unknown, if self.is_fetch { "sampled key" } else { "sampled document" });
        let known = format!("{name}: {unmatched} of {all} unmatched in {table}");
        if *unknown == 0 { known } else { format!("{known}; the matches of {unknown} were not read completely") }
    }

    /// Warns of misspelt fields, and of a join or fetch that finds nothing.
    pub(super) fn warnings(&self) -> Vec<String> {
        let MatchFindings { name, table, fields, .. } = self;
        let mut warnings = Vec::new();
        for field in fields.lacking.iter().filter(|_| fields.documents > 0) {
            let meant = fields.nearest(field).map(|nearest| format!("; did you mean {nearest}?")).unwrap_or_default();
            warnings.push(format!("{name}: no sampled document of {table} has the field {field}{meant}"));
        }

        if self.finds_nothing() && self.unmatched > 0 {
            let (sought, setting) = if self.is_fetch { ("key", "`key`") } else { ("document", "`on` and `where`") };
            warnings.push(format!("{name} finds no row of {table} for any sampled {sought}: check its {setting}"));
        }
        warnings.extend(fields.remarks.iter().map(|remark| format!("{name}: {remark}")));
        warnings
    }
}
