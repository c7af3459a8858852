//! Adds the fetched fields to the first rows of a sample, as a read of the view does.

use bytes::Bytes;
use trivet_base::types::{Edition, Result};

use super::SampleRead;
use super::findings::MatchFindings;
use super::joins::SampledDocument;
use crate::definition::Definition;
use crate::document::Document;
use crate::elements::read_counter;
use crate::fetch::{FetchPage, Fetcher};
use crate::related::{Fetch, Join};

/// Requests the keys of one fetch after the other, and keeps the found rows within a limit on memory.
pub struct FetchSample {
    fetcher: Fetcher,
    /// One for each fetch, in the order in which a page requests their keys.
    pub findings: Vec<MatchFindings>,
    /// The visible rows as the view would store them.
    pub stored_rows: Vec<(Bytes, Bytes)>,
    /// The rows that each begun fetch has found.
    found: Vec<Vec<SampledDocument>>,
    bytes_left: usize,
}

impl FetchSample {
    /// Starts without rows. The fetched rows may take `bytes_max` bytes together.
    pub fn compile(definition: &Definition, edition: Edition, bytes_max: usize) -> Result<FetchSample> {
        let mut findings = Vec::new();
        for source in &definition.sources {
            list_fetches(&source.joins, &source.fetches, "", &mut findings)?;
        }
        let fetcher = Fetcher::compile(definition, edition)?;
        Ok(FetchSample { fetcher, findings, stored_rows: Vec::new(), found: Vec::new(), bytes_left: bytes_max })
    }

    /// A page of these rows after all begun fetches. A page borrows the fetcher, so the sample cannot keep one.
    fn page(&self, rows: &[(Bytes, Bytes)]) -> FetchPage<'_> {
        let mut page = self.fetcher.begin(rows);
        for found in &self.found {
            let Some((_, keys)) = page.next_keys() else { break };
            let needed = found.iter().filter(|row| keys.binary_search(&row.key).is_ok());
            needed.for_each(|row| page.add(&row.key, Some(&row.value)));
        }
        page
    }

    /// Begins the next fetch.
    pub fn begin_read(&mut self) -> Option<SampleRead> {
        // One page holds only some of the rows if their fetched fields are large.
        while self.stored_rows.len() > 1 && self.page(&self.stored_rows).is_too_large() {
            self.stored_rows.truncate(self.stored_rows.len() / 2);
        }
        let mut page = self.page(&self.stored_rows);
        let (_, keys) = page.next_keys()?;
        let wanted_rows = page.wanted_rows();
        let findings = self.findings.get_mut(self.found.len())?;

        self.found.push(Vec::new());
        findings.unknown = wanted_rows as u64;
        Some(SampleRead::of_keys(&findings.table, keys.into_iter()))
    }

    /// Takes a fetched row, unless it exceeds the memory.
    pub fn add_row(&mut self, key: &[u8], value: &[u8]) -> bool {
        let Some((found, findings)) = self.found.iter_mut().zip(&mut self.findings).next_back() else { return false };
        let value = &*read_counter(value, true);
        let Ok(document) = Document::parse(value) else { return true };
        let row = SampledDocument::copy(key, value);
        let Some(bytes_left) = self.bytes_left.checked_sub(row.bytes()) else { return false };

        self.bytes_left = bytes_left;
        findings.examine(value, &document);
        findings.matched += 1;
        findings.unknown = findings.unknown.saturating_sub(1);
        found.push(row);
        true
    }

    /// Ends the current fetch.
    pub fn end_read(&mut self, is_complete: bool) {
        if let Some(findings) = self.findings[..self.found.len()].last_mut().filter(|_| is_complete) {
            findings.unmatched = std::mem::take(&mut findings.unknown);
        }
    }

    /// The first rows with their fetched fields. Empty after an incomplete read, because an unread row would look like
    /// a missing one.
    pub fn rows(&self) -> Vec<(Bytes, Bytes)> {
        if self.findings.iter().any(|findings| findings.unknown > 0) {
            return Vec::new();
        }
        self.stored_rows.iter().map(|(key, _)| key.clone()).zip(self.page(&self.stored_rows).finish()).collect()
    }
}

fn list_fetches(
    joins: &[(String, Join)],
    fetches: &[(String, Fetch)],
    place: &str,
    all: &mut Vec<MatchFindings>,
) -> Result<()> {
    for (name, fetch) in fetches {
        all.push(MatchFindings::of_fetch(format!("{place}fetch.{name}"), fetch)?);
        list_fetches(&[], &fetch.fetches, &format!("{place}fetch.{name}."), all)?;
    }
    for (name, join) in joins {
        list_fetches(&join.joins, &join.fetches, &format!("{place}join.{name}."), all)?;
    }
    Ok(())
}
