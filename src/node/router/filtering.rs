//! Applies the filter of a scan to one page, and warns of tests that cannot work.
//!
//! The first page has the warnings that follow from a view's definition. The others follow from the rows of the whole
//! scan, so the cursor carries the [`Evidence`] from page to page and from node to node. A cursor without evidence means
//! that no doubt is left. So a filter that works has ordinary cursors.

use bytes::Bytes;
use trivet_base::catalog::TableEntry;
use trivet_base::document::{Evidence, RowFilter};
use trivet_base::keyspace::CursorEvidence;
use trivet_base::types::{Error, FieldTest, Page, Result, ScanRequest, TableId};
use trivet_projection::{RowShape, sort_text};

use super::entry_point::Router;

/// The filter of one page, with the evidence of the scan so far.
pub(super) struct PageFilter<'a> {
    tests: &'a [FieldTest],
    filter: RowFilter<'a>,
    evidence: Evidence,
    /// The warnings from the view's definition, if this is the first page.
    warnings: Vec<String>,
}

impl Router {
    /// Checks and parses the filter of a scan. `None` if it has none.
    pub(super) fn page_filter<'a>(
        &self,
        entry: &TableEntry,
        scan: &'a ScanRequest,
    ) -> Result<Option<Box<PageFilter<'a>>>> {
        if scan.bounds.tests().is_empty() {
            return Ok(None);
        }
        // The service hides the hashes of credentials only in the answer. Comparisons would reveal them.
        if entry.descriptor.id == TableId::SYSTEM {
            return Err(Error::invalid("the system table takes no filter: select its rows by prefix"));
        }

        let format = entry.descriptor.view.is_some().then(|| self.view_format(entry)).transpose()?;
        let view = format.as_ref().map(|format| (entry.descriptor.name.as_str(), &format.rows));
        Ok(Some(Box::new(PageFilter::new(scan, view)?)))
    }
}

impl<'a> PageFilter<'a> {
    /// `view` is the name and the shape of the scanned view.
    pub(super) fn new(scan: &'a ScanRequest, view: Option<(&str, &RowShape)>) -> Result<PageFilter<'a>> {
        let tests = scan.bounds.tests();
        let mut filter = RowFilter::new(tests, sort_text)?;

        let mut evidence = scan.cursor.as_ref().map_or_else(Evidence::default, |cursor| {
            CursorEvidence::in_cursor(cursor, tests).map_or_else(Evidence::settled, Evidence::from_bytes)
        });
        let mut warnings = Vec::new();
        if let Some((name, shape)) = view {
            for (place, test) in filter.tests_mut().iter_mut().enumerate() {
                if let Some(warning) = shape.warning(name, test) {
                    warnings.extend(scan.cursor.is_none().then_some(warning));
                    test.has_warning = true;
                    evidence.settle(place);
                }
            }
        }
        Ok(PageFilter { tests, filter, evidence, warnings })
    }

    /// Whether a row within the bounds of the scan passes.
    pub(super) fn passes(&mut self, value: &[u8]) -> bool {
        self.filter.passes(value, &mut self.evidence)
    }

    /// Adds the evidence to a cursor, while a test is in doubt.
    pub(super) fn extend(&self, cursor: Bytes) -> Bytes {
        if self.evidence.is_settled(&self.filter) {
            return cursor;
        }
        CursorEvidence::new(self.tests, self.evidence.to_bytes()).add_to(&cursor)
    }

    /// Adds the warnings to a page that has its cursor. `is_own` is false if another node has built the page, which has
    /// received the evidence of this one.
    pub(super) fn add_warnings(&self, page: &mut Page, is_own: bool) {
        let mut warnings = self.warnings.clone();
        warnings.extend(self.evidence.shared_lists(&self.filter));
        warnings.append(&mut page.warnings);
        if is_own {
            let doubts = self.evidence.doubts(&self.filter);
            match page.cursor {
                Some(_) => page.provisional_warnings = distinct(doubts),
                None => warnings.extend(doubts),
            }
        }
        page.warnings = distinct(warnings);
    }
}

/// Two bounds on one field cause the same warning.
fn distinct(warnings: Vec<String>) -> Vec<String> {
    let mut kept = Vec::new();
    for warning in warnings {
        if !kept.contains(&warning) {
            kept.push(warning);
        }
    }
    kept
}

#[cfg(test)]
mod tests {
    use trivet_base::types::ScanBounds;

    use super::*;

    fn scan(tests: &[&str], cursor: Option<Bytes>) -> ScanRequest {
        let bounds = ScanBounds::All.filter(tests.iter().map(|test| test.parse().expect("a test")));
        ScanRequest { bounds, cursor, ..ScanRequest::default() }
    }

    /// The pages of a scan that examines one of these rows for each page.
    fn pages(tests: &[&str], rows: &[&str]) -> Vec<Page> {
        let mut pages: Vec<Page> = Vec::new();
        for row in rows {
            let scan = scan(tests, pages.last().and_then(|page| page.cursor.clone()));
            let mut filter = PageFilter::new(&scan, None).expect("a filter");
            let count = filter.passes(row.as_bytes()).into();
            let cursor = (pages.len() + 1 < rows.len()).then(|| filter.extend("position".into()));
            let mut page = Page { count, cursor, ..Page::default() };
            filter.add_warnings(&mut page, true);
            pages.push(page);
        }
        pages
    }

    fn warning_counts(pages: &[Page]) -> Vec<(usize, usize)> {
        pages.iter().map(|page| (page.warnings.len(), page.provisional_warnings.len())).collect()
    }

    #[test]
    fn a_doubt_becomes_a_warning_only_if_no_page_disproves_it() {
        let rows = ["{}", r#"{"a": 1}"#, "{}"];
        let disproved = pages(&["a = 1"], &rows);
        assert_eq!(warning_counts(&disproved), [(0, 1), (0, 0), (0, 0)]);
        assert_eq!(disproved[1].cursor, Some("position".into()));
        assert_eq!(warning_counts(&pages(&["a > x", "a < y"], &rows)), [(0, 1), (0, 1), (1, 0)]);
    }

    #[test]
    fn two_tests_that_can_pass_by_different_elements_get_a_warning() {
        let list = [r#"{"items": [{"n": 1}, {"n": 9}]}"#];
        for (tests, warnings) in [
            (["items.n > 4", "items.n < 6"], 1),
            (["items.n = 1", "items.n = 9"], 0),
            (["items.n = 1", "items.n != 2"], 0),
        ] {
            let found = pages(&tests, &list);
            assert_eq!((found[0].count, found[0].warnings.len()), (1, warnings), "{tests:?}");
        }
    }
}
