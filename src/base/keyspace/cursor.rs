//! Cursor of a scan: an opaque position, refused if it was altered or belongs to another scan.
//!
//! The cursor contains an encoded key and nothing about shards. So it stays valid if shards are split, merged or moved
//! between two pages. The checksum only detects accidental changes. A forged cursor does no harm, because its key must
//! lie within the scan.

use bytes::{BufMut, Bytes};

use super::Layout;
use crate::types::{Error, FieldTest, Partitioning, Reason, Result, ScanBounds, Timestamp};

const FORMAT: u8 = 1;
/// The memory that [`fingerprint`] reserves for the table and the bounds of a scan.
const FINGERPRINTED_BYTES_USUAL: usize = 128;
/// Begins a [`CursorCut`]. No encoded key contains these bytes.
const CUT_MARK: &[u8] = b"\0\0cut\0\0";
/// Begins the optional first part of a [`CursorCut`]. No encoded key contains these bytes.
const BEGAN_MARK: &[u8] = b"\0\0began\0\0";
/// Begins a [`CursorEvidence`]. No encoded key contains these bytes.
const EVIDENCE_MARK: &[u8] = b"\0\0seen\0\0";

/// A position in a scan.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ScanCursor {
    /// In an ascending scan, the first encoded key not visited yet. In a descending scan, the exclusive end of the
    /// encoded keys not visited yet.
    pub next: Bytes,
}

impl ScanCursor {
    /// Encodes the cursor for the client. The bytes are valid only for this scan, in either direction.
    pub fn encode(&self, layout: &Layout, bounds: &ScanBounds, reverse: bool) -> Bytes {
        let mut out = Vec::with_capacity(9 + self.next.len());
        out.put_u8(FORMAT);
        out.put_u32(fingerprint(layout, bounds, reverse));
        out.put_slice(&self.next);
        out.put_u32(crc32fast::hash(&out));
        Bytes::from(out)
    }

    /// Decodes a cursor. `INVALID_CURSOR` if the bytes were altered, come from another scan or point outside of this
    /// scan; `INVALID_REQUEST` if the bounds themselves are wrong.
    pub fn decode(bytes: &[u8], layout: &Layout, bounds: &ScanBounds, reverse: bool) -> Result<ScanCursor> {
        let refuse =
            |what: &str| Err(Error::new(Reason::InvalidCursor, format!("the cursor {what}: begin the scan again")));

        let Some((body, checksum)) = bytes.split_last_chunk::<4>() else {
            return refuse("is too short");
        };
        if u32::from_be_bytes(*checksum) != crc32fast::hash(body) {
            return refuse("was altered");
        }

        let Some((&FORMAT, body)) = body.split_first() else {
            return refuse("is of another version");
        };
        let Some((scan, next)) = body.split_first_chunk::<4>() else {
            return refuse("is too short");
        };
        // A cursor lies between two keys, so a scan can turn around there.
        let is_of = |reverse| u32::from_be_bytes(*scan) == fingerprint(layout, bounds, reverse);
        if !is_of(reverse) && !is_of(!reverse) {
            return refuse("belongs to a scan of another table or of other bounds");
        }

        let next = CursorCut::split_off(next).map_or(next, |(key, _)| key);
        let next = CursorEvidence::split_off(next).map_or(next, |(key, _)| key);
        let plan = layout.scan_range(bounds.unfiltered())?;
        if !plan.ranges.iter().any(|(start, end)| &start[..] <= next && next <= &end[..]) {
            return refuse("points outside of the scan");
        }
        Ok(ScanCursor { next: Bytes::copy_from_slice(next) })
    }
}

/// The version at which a scan continues: a snapshot, or the cut of a view or mirror. It follows the key, so clients can
/// route by the cursor.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct CursorCut {
    /// The version of the first page.
    pub version: Timestamp,
    /// The time from which the source age of that page counts, in milliseconds since 1970.
    pub source_complete_ms: Option<u64>,
    /// Only for a snapshot: when the scan began. Its version is that of the last write, which can be much earlier, so
    /// this time decides which rows have expired.
    pub began_ms: Option<u64>,
}

impl CursorCut {
    /// The cut in an encoded cursor. [`ScanCursor::decode`] checks the cursor.
    pub fn in_cursor(cursor: &[u8]) -> Option<CursorCut> {
        let (body, _checksum) = cursor.split_last_chunk::<4>()?;
        CursorCut::split_off(body).map(|(_, cut)| cut)
    }

    /// Adds the cut to an encoded cursor without one.
    pub fn add_to(self, cursor: &[u8]) -> Bytes {
        let complete_ms = self.source_complete_ms.unwrap_or(0);
        let began = self.began_ms.map(|ms| [BEGAN_MARK, &ms.to_be_bytes()].concat()).unwrap_or_default();
        extended(cursor, &[&began, CUT_MARK, &self.version.0.to_be_bytes(), &complete_ms.to_be_bytes()])
    }

    /// The same position without a cut. A scan continues there with the newest rows, however late.
    pub fn remove_from(cursor: Bytes) -> Bytes {
        let rest = cursor.split_last_chunk::<4>().and_then(|(body, _checksum)| CursorCut::split_off(body));
        match rest {
            Some((rest, _)) => [rest, &crc32fast::hash(rest).to_be_bytes()].concat().into(),
            None => cursor,
        }
    }

    fn split_off(body: &[u8]) -> Option<(&[u8], CursorCut)> {
        let (body, complete_ms) = body.split_last_chunk()?;
        let (body, version) = body.split_last_chunk()?;
        let body = body.strip_suffix(CUT_MARK)?;
        let began = body.split_last_chunk().and_then(|(body, ms)| Some((body.strip_suffix(BEGAN_MARK)?, *ms)));

        let cut = CursorCut {
            version: Timestamp(u64::from_be_bytes(*version)),
            source_complete_ms: Some(u64::from_be_bytes(*complete_ms)).filter(|&ms| ms > 0),
            began_ms: began.map(|(_, ms)| u64::from_be_bytes(ms)),
        };
        Some((began.map_or(body, |(body, _)| body), cut))
    }
}

/// What the earlier pages have met at the paths of a filter. It follows the key, and comes before a [`CursorCut`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct CursorEvidence {
    /// The checksum of the tests, because the filter may change between pages.
    filter: u32,
    seen: [u8; 16],
}

impl CursorEvidence {
    /// The encoded evidence of a filter with these tests.
    pub fn new(tests: &[FieldTest], seen: [u8; 16]) -> CursorEvidence {
        let mut filter = crc32fast::Hasher::new();
        for test in tests {
            for part in [test.path.as_bytes(), &[0, test.comparison as u8], &test.operand, &[0]] {
                filter.update(part);
            }
        }
        CursorEvidence { filter: filter.finalize(), seen }
    }

    /// The evidence that an encoded cursor has for these tests. [`ScanCursor::decode`] checks the cursor.
    pub fn in_cursor(cursor: &[u8], tests: &[FieldTest]) -> Option<[u8; 16]> {
        let (body, _checksum) = cursor.split_last_chunk::<4>()?;
        let (_, evidence) = CursorEvidence::split_off(CursorCut::split_off(body).map_or(body, |(body, _)| body))?;
        (evidence == CursorEvidence::new(tests, evidence.seen)).then_some(evidence.seen)
    }

    /// Adds the evidence to an encoded cursor that has only a key.
    pub fn add_to(self, cursor: &[u8]) -> Bytes {
        extended(cursor, &[EVIDENCE_MARK, &self.filter.to_be_bytes(), &self.seen])
    }

    fn split_off(body: &[u8]) -> Option<(&[u8], CursorEvidence)> {
        let (body, seen) = body.split_last_chunk()?;
        let (body, filter) = body.split_last_chunk()?;
        Some((body.strip_suffix(EVIDENCE_MARK)?, CursorEvidence { filter: u32::from_be_bytes(*filter), seen: *seen }))
    }
}

/// An encoded cursor with further parts before its checksum.
fn extended(cursor: &[u8], parts: &[&[u8]]) -> Bytes {
    let mut out = cursor[..cursor.len().saturating_sub(4)].to_vec();
    parts.iter().for_each(|part| out.put_slice(part));
    out.put_u32(crc32fast::hash(&out));
    out.into()
}

/// Identifies a scan by the keys that it visits. Page size, filter, counting and freshness may change between pages.
pub(super) fn fingerprint(layout: &Layout, bounds: &ScanBounds, reverse: bool) -> u32 {
    let mut out = Vec::with_capacity(FINGERPRINTED_BYTES_USUAL);
    out.put_u32(layout.table.0);
    out.put_u8(u8::from(layout.partitioning == Partitioning::Hash));
    out.put_u8(u8::from(reverse));

    // Length first, so that two different pairs of bounds never give the same bytes.
    let mut put = |bytes: Option<&Bytes>| match bytes {
        None => out.put_u8(0),
        Some(bytes) => {
            out.put_u8(1);
            out.put_u64(bytes.len() as u64);
            out.put_slice(bytes);
        }
    };
    match bounds {
        ScanBounds::Filtered(_) => return fingerprint(layout, bounds.unfiltered(), reverse),
        ScanBounds::All => {}
        // A lookup gets the cursor of the range of keys that it is translated into.
        ScanBounds::Stored | ScanBounds::Lookup(_) => put(None),
        ScanBounds::Tag(tag) => put(Some(tag)),
        ScanBounds::Prefix(prefix) => {
            put(None);
            put(Some(prefix));
        }
        ScanBounds::Range(from, to) => {
            put(None);
            put(None);
            put(from.as_ref());
            put(to.as_ref());
        }
    }

    crc32fast::hash(&out)
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;
    use crate::types::TableId;

    fn layout() -> Layout {
        Layout { table: TableId(3), partitioning: Partitioning::Range { group_delimiter: None } }
    }

    fn prefix(text: &str) -> ScanBounds {
        ScanBounds::Prefix(Bytes::copy_from_slice(text.as_bytes()))
    }

    #[test]
    fn the_encoding_of_scan_cursors_is_stable() {
        let cursor = ScanCursor { next: layout().encode(b"k") };
        let bytes = cursor.encode(&layout(), &ScanBounds::All, false);
        let hex: String = bytes.iter().map(|byte| format!("{byte:02x}")).collect();
        assert_eq!(hex, "01b3841ffa000000036b0001f5150562");
        assert_eq!(ScanCursor::decode(&bytes, &layout(), &ScanBounds::All, false), Ok(cursor));
    }

    #[test]
    fn a_scan_cursor_may_be_at_either_end_of_the_table() {
        let (start, end) = layout().table_range();
        for next in [start, end] {
            let cursor = ScanCursor { next };
            let bytes = cursor.encode(&layout(), &ScanBounds::All, true);
            assert_eq!(ScanCursor::decode(&bytes, &layout(), &ScanBounds::All, true), Ok(cursor));
        }
    }

    #[test]
    fn a_cursor_carries_evidence_for_one_filter_beside_its_key_and_its_cut() {
        let [tests, other] = ["a = 1", "a != 1"].map(|test| [test.parse().expect("a test")]);
        let cursor = ScanCursor { next: layout().table_range().1 };
        let plain = cursor.encode(&layout(), &ScanBounds::All, true);
        assert_eq!(CursorEvidence::in_cursor(&plain, &tests), None);

        let cut = CursorCut { version: Timestamp(9), source_complete_ms: None, began_ms: None };
        let snapshot = CursorCut { began_ms: Some(12), ..cut };
        let doubting = CursorEvidence::new(&tests, [7; 16]).add_to(&plain);
        for cut in [Some(cut), Some(snapshot), None] {
            let bytes = cut.map_or(doubting.clone(), |cut| cut.add_to(&doubting));
            assert_eq!(CursorCut::remove_from(bytes.clone()), doubting);
            assert_eq!(ScanCursor::decode(&bytes, &layout(), &ScanBounds::All, true).as_ref(), Ok(&cursor));
            assert_eq!(CursorCut::in_cursor(&bytes), cut);
            assert_eq!(CursorEvidence::in_cursor(&bytes, &tests), Some([7; 16]));
            assert_eq!(CursorEvidence::in_cursor(&bytes, &other), None);
        }
    }

    #[test]
    fn a_cursor_of_another_scan_is_refused() {
        let cursor = ScanCursor { next: layout().encode(b"ab") };
        let bytes = cursor.encode(&layout(), &prefix("a"), false);
        assert_eq!(ScanCursor::decode(&bytes, &layout(), &prefix("a"), true), Ok(cursor), "the scan turns around");

        let other = Layout { table: TableId(4), ..layout() };
        let some = |text: &str| Some(Bytes::copy_from_slice(text.as_bytes()));
        for (layout, bounds, reverse) in [
            (&layout(), prefix("ab"), true),
            (&layout(), prefix("ab"), false),
            (&layout(), ScanBounds::All, false),
            (&layout(), ScanBounds::Range(some("a"), None), false),
            (&layout(), ScanBounds::Range(None, some("b")), false),
            (&other, prefix("a"), false),
        ] {
            let error = ScanCursor::decode(&bytes, layout, &bounds, reverse).expect_err("refused");
            assert_eq!(error.reason, Reason::InvalidCursor);
        }
    }

    #[test]
    fn a_scan_cursor_that_points_outside_the_scanned_range_is_refused() {
        let cursor = ScanCursor { next: layout().encode(b"z") };
        let bytes = cursor.encode(&layout(), &prefix("a"), false);
        let error = ScanCursor::decode(&bytes, &layout(), &prefix("a"), false).expect_err("outside");
        assert_eq!(error.reason, Reason::InvalidCursor);
    }

    proptest! {
        #[test]
        fn a_modified_or_truncated_scan_cursor_is_refused(at in 0usize..64, bit in 0u8..8, cut in 0usize..64, rest in "[a-z]{0,8}") {
            let cursor = ScanCursor { next: layout().encode(format!("a{rest}").as_bytes()) };
            let good = cursor.encode(&layout(), &prefix("a"), false);
            prop_assert_eq!(ScanCursor::decode(&good, &layout(), &prefix("a"), false)?, cursor);
            let mut flipped = good.to_vec();
            let at = at % flipped.len();
            flipped[at] ^= 1 << bit;
            let shorter = &good[..cut % good.len()];
            for bad in [&flipped[..], shorter] {
                let error = ScanCursor::decode(bad, &layout(), &prefix("a"), false).expect_err("refused");
                prop_assert_eq!(error.reason, Reason::InvalidCursor);
            }
        }
    }
}
