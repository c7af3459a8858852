//! Converts scans and lookups with a filter between protobuf and their plain form.
//!
//! They have methods of their own.

use trivet_base::document::{FILTER_TESTS_MAX, check_filter_test};
use trivet_base::types::{Error, FieldTest, Request, Result, ScanRequest};

use super::proto::v1::{self, call::Call};
use super::questions::{Question, encode_scan};
use super::writes::{encode_field_test, field_test};

/// Maximum number of bytes of the paths and operands of a filter.
const BYTES_MAX: usize = 4 << 10;

/// Refuses a filter that is too large, or has an invalid test.
pub(super) fn check_filter(tests: &[FieldTest]) -> Result<()> {
    if tests.len() > FILTER_TESTS_MAX || tests.iter().map(FieldTest::bytes).sum::<usize>() > BYTES_MAX {
        let text =
            format!("a filter has at most {FILTER_TESTS_MAX} tests, with {BYTES_MAX} bytes together: shorten it");
        return Err(Error::invalid(text));
    }
    tests.iter().try_for_each(check_filter_test)
}

impl Question for v1::FilteredScanRequest {
    fn convert(self) -> Result<(String, Request)> {
        with_filter(self.scan.unwrap_or_default(), self.filter)
    }

    fn freshness(&self) -> Option<v1::ReadLevel> {
        self.scan.as_ref()?.level
    }
}

impl Question for v1::FilteredLookupRequest {
    fn convert(self) -> Result<(String, Request)> {
        with_filter(self.lookup.unwrap_or_default(), self.filter)
    }

    fn freshness(&self) -> Option<v1::ReadLevel> {
        self.lookup.as_ref()?.level
    }
}

fn with_filter(question: impl Question, filter: Vec<v1::FieldTest>) -> Result<(String, Request)> {
    if filter.iter().any(|test| test.test.is_none()) {
        return Err(Error::invalid("a test of the filter has no comparison: set one, such as `equal`"));
    }
    let tests = filter.into_iter().map(field_test).collect::<Result<Vec<_>>>()?;

    let (table, Request::Scan(scan)) = question.convert()? else { unreachable!("scans and lookups become scans") };
    Ok((table, Request::Scan(ScanRequest { bounds: scan.bounds.filter(tests), ..scan })))
}

pub(super) fn encode_filtered(table: &str, scan: &ScanRequest) -> Call {
    let filter = scan.bounds.tests().iter().map(encode_field_test).collect();
    let unfiltered = ScanRequest { bounds: scan.bounds.unfiltered().clone(), ..scan.clone() };
    match encode_scan(table, &unfiltered) {
        Call::ScanPage(scan) => Call::FilteredScan(Box::new(v1::FilteredScanRequest { scan: Some(scan), filter })),
        Call::Lookup(lookup) => {
            Call::FilteredLookup(Box::new(v1::FilteredLookupRequest { lookup: Some(lookup), filter }))
        }
        _ => unreachable!("a scan without a filter is a page of a scan or of a lookup"),
    }
}

#[cfg(test)]
mod tests {
    use trivet_base::types::{Comparison, Limits, Lookup, Reason, ScanBounds};

    use super::*;

    fn received(scan: &ScanRequest) -> Result<Request> {
        let decoded = match encode_scan("t", scan) {
            Call::FilteredScan(question) => (*question).decode(&Limits::default()),
            Call::FilteredLookup(question) => (*question).decode(&Limits::default()),
            other => panic!("{other:?} has no filter"),
        };
        Ok(decoded?.1)
    }

    #[test]
    fn a_filter_travels_in_a_call_of_its_own_and_is_checked() {
        let test = FieldTest::compare("total", Comparison::Greater, 100);
        for bounds in [ScanBounds::Prefix("p".into()), Lookup::all().into()] {
            let scan = |tests| ScanRequest { bounds: bounds.clone().filter(tests), rows_max: 5, ..Default::default() };
            let longest = scan(vec![test.clone(); FILTER_TESTS_MAX]);
            assert_eq!(received(&longest), Ok(Request::Scan(longest)));

            for wrong in [
                vec![test.clone(); FILTER_TESTS_MAX + 1],
                vec![FieldTest::compare("a", Comparison::Equal, "x".repeat(BYTES_MAX))],
                vec![FieldTest::compare("a", Comparison::Less, true)],
                vec![FieldTest::compare("a..b", Comparison::Equal, 1)],
            ] {
                assert_eq!(received(&scan(wrong)).expect_err("refused").reason, Reason::InvalidRequest);
            }
        }
    }
}
