//! Applies the filter of a scan to one page, and refuses tests that cannot work.
//!
//! A view's definition rules some tests out before a row is read. A comparison across types shows only in the rows of the
//! whole scan, so its last page fails. For that, the cursor carries the [`Evidence`] from page to page and from node to
//! node. A cursor without evidence means that no doubt is left. So a filter that works has ordinary cursors.
//!
//! A field that no row has gets only a warning, because a rare field looks like a misspelt one.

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
        let filter = RowFilter::new(tests, sort_text)?;
        if let Some((name, shape)) = view
            && let Some(cause) = filter.tests().iter().find_map(|test| shape.refusal(name, test))
        {
            return Err(Error::invalid(cause));
        }

        let evidence = scan.cursor.as_ref().map_or_else(Evidence::default, |cursor| {
            CursorEvidence::in_cursor(cursor, tests).map_or_else(Evidence::settled, Evidence::from_bytes)
        });
        Ok(PageFilter { tests, filter, evidence })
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

    /// Adds the warnings to a page that has its cursor. Fails if a row had no certain result, and at the end of a
    /// scan that has compared across types.
    pub(super) fn finish(&self, page: &mut Page) -> Result<()> {
        self.evidence.check_page(&self.filter)?;

        let missing = distinct(self.evidence.missing_fields(&self.filter));
        if page.cursor.is_some() {
            page.provisional_warnings = missing;
            return Ok(());
        }

        page.warnings = missing;
        self.evidence.check_types(&self.filter)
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
    fn pages(tests: &[&str], rows: &[&str]) -> Result<Vec<Page>> {
        let mut pages: Vec<Page> = Vec::new();
        for row in rows {
            let scan = scan(tests, pages.last().and_then(|page| page.cursor.clone()));
            let mut filter = PageFilter::new(&scan, None).expect("a filter");
            let count = filter.passes(row.as_bytes()).into();
            let cursor = (pages.len() + 1 < rows.len()).then(|| filter.extend("position".into()));
            let mut page = Page { count, cursor, ..Page::default() };
            filter.finish(&mut page)?;
            pages.push(page);
        }
        Ok(pages)
    }

    fn warning_counts(pages: &[Page]) -> Vec<(usize, usize)> {
        pages.iter().map(|page| (page.warnings.len(), page.provisional_warnings.len())).collect()
    }

    #[test]
    fn a_doubt_becomes_a_warning_only_if_no_page_disproves_it() {
        let rows = ["{}", r#"{"a": 1}"#, "{}"];
        let disproved = pages(&["a = 1"], &rows).expect("pages");
        assert_eq!(warning_counts(&disproved), [(0, 1), (0, 0), (0, 0)]);
        assert_eq!(disproved[1].cursor, Some("position".into()));
        let missing = pages(&["b > x", "b < y"], &rows).expect("pages");
        assert_eq!(warning_counts(&missing), [(0, 1), (0, 1), (1, 0)]);
    }

    #[test]
    fn a_comparison_across_types_is_refused_unless_some_page_has_a_value_that_fits() {
        let error = pages(&["a > x"], &["{}", r#"{"a": 1}"#, "{}"]).expect_err("only numbers");
        assert!(error.message.contains("a holds numbers"), "{error}");

        let odd = [r#"{"a": "none"}"#, r#"{"a": 2}"#, r#"{"a": true}"#];
        let equal = pages(&["a = 2"], &odd).expect("pages");
        assert_eq!(equal.iter().map(|page| page.count).sum::<u64>(), 1);
        assert_eq!(warning_counts(&equal), [(0, 0); 3]);
        assert!(
            pages(&["a > 1"], &odd[1..]).is_err_and(|error| error.message.contains("a holds booleans in some rows"))
        );
    }

    #[test]
    fn two_tests_that_can_pass_by_different_elements_are_refused() {
        let rows = [r#"{"items": [{"n": 1}, {"n": 9}], "a": {"tags": ["x"], "sizes": [1]}}"#];
        for tests in [["items.n > 4", "items.n < 6"], ["items.n = 1", "items.m = 2"]] {
            let refusal = pages(&tests, &rows).expect_err("a refusal");
            assert!(refusal.message.contains("different elements"), "{tests:?}: {refusal}");
        }

        for tests in [
            ["items.n = 1", "items.n = 9"],
            ["items.n = 1", "items.n != 2"],
            ["items.1.n > 4", "items.1.n < 10"],
            ["a.tags = x", "a.sizes = 1"],
        ] {
            let found = pages(&tests, &rows).expect("pages");
            assert_eq!((found[0].count, found[0].warnings.len()), (1, 0), "{tests:?}");
        }
    }
}
