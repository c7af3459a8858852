//! Answers scans with the cursors, lookups and filters of real nodes.

use bytes::Bytes;
use trivet_base::catalog::TableEntry;
use trivet_base::document::{Evidence, RowFilter};
use trivet_base::keyspace::ScanCursor;
use trivet_base::types::{Limits, Page, Result, Row, ScanBounds, ScanRequest, Versioned};
use trivet_projection::{KeyFormat, sort_text};

/// Returns one page, which examines at most `examined_max` of these rows.
pub fn page<'a>(
    table: &TableEntry,
    format: Option<&KeyFormat>,
    rows: impl Iterator<Item = (&'a Bytes, &'a Versioned)>,
    scan: &ScanRequest,
    examined_max: usize,
) -> Result<Page> {
    let layout = &table.layout;
    let bounds = keys_of(table, format, &scan.bounds)?;
    let plan = layout.scan_range(&bounds)?;
    let resumed = scan.cursor.as_ref().map(|cursor| ScanCursor::decode(cursor, layout, &bounds, scan.reverse));
    let resumed = resumed.transpose()?;

    let rows = rows.filter(|(key, _)| plan.filter.as_ref().is_none_or(|filter| filter.matches(key)));
    let mut rows = Vec::from_iter(rows.map(|(key, row)| (layout.encode(key), key, row)));
    rows.retain(|(encoded, ..)| {
        plan.ranges.iter().any(|(start, end)| (start..end).contains(&encoded))
            && resumed.as_ref().is_none_or(|cursor| (*encoded < cursor.next) == scan.reverse)
    });
    rows.sort_unstable_by(|one, other| if scan.reverse { other.0.cmp(&one.0) } else { one.0.cmp(&other.0) });

    let limits = Limits::default();
    let rows_max = if scan.rows_max == 0 { limits.page_rows_max } else { scan.rows_max };
    let filter = RowFilter::new(scan.bounds.tests(), sort_text)?;
    let mut evidence = Evidence::default();
    let mut page = Page::default();
    let mut bytes = 0;

    for (examined, (encoded, key, row)) in rows.iter().enumerate() {
        if page.count == rows_max as u64 || bytes >= limits.page_bytes_max || examined == examined_max {
            let next = if scan.reverse { &rows[examined - 1].0 } else { encoded };
            page.cursor = Some(ScanCursor { next: next.clone() }.encode(layout, &bounds, scan.reverse));
            break;
        }
        if !filter.tests().is_empty() && !filter.passes(&row.value, &mut evidence) {
            continue;
        }

        page.count += 1;
        if !scan.count_only {
            bytes += row.value.len();
            let Versioned { timestamp, value, expires_ms } = (*row).clone();
            page.rows.push(Row { key: (*key).clone(), timestamp, value: Some(value), expires_ms });
        }
    }
    evidence.check_page(&filter).map(|()| page)
}

/// The bounds without their filter, and with the range of keys in place of a lookup.
fn keys_of(table: &TableEntry, format: Option<&KeyFormat>, bounds: &ScanBounds) -> Result<ScanBounds> {
    let ScanBounds::Lookup(lookup) = bounds.unfiltered() else { return Ok(bounds.unfiltered().clone()) };
    let format = format.expect("only views have lookups");
    let (start, end) = format.range(&table.descriptor.name, lookup)?;
    Ok(ScanBounds::Range(Some(start), Some(end)))
}
