//! Cursor of a client that follows the changes of some keys of a table: an opaque position in the changes of these
//! keys.
//!
//! The cursor lists ranges of encoded keys that together cover all followed keys, each with the position that the
//! client has reached there. It does not mention shards, so it stays valid when shards are split, merged or moved. The
//! next owner of a range can continue from the range's position, because a shard that takes over a range gives its keys
//! only later timestamps. Adjacent ranges at the same position are joined.
//!
//! The checksum only detects accidental changes. A forged cursor can at most make its own user miss changes or get them
//! twice.

use bytes::{Buf, BufMut, Bytes};

use super::Layout;
use super::cursor::fingerprint;
use crate::types::{ChangesPage, Error, Position, Reason, Result, ScanBounds, Step, Timestamp};

const FORMAT: u8 = 1;
/// Longest cursor in bytes: enough for several thousand ranges, each with two or three long keys.
pub const CHANGES_CURSOR_BYTES_MAX: usize = 4 << 20;

/// The first byte of a part says what its position contains.
const NO_POSITION: u8 = 0;
const POSITION: u8 = 1;
const POSITION_IN_SEARCH: u8 = 2;
/// Added to that byte if the part begins where the previous one ends.
const ADJACENT: u8 = 4;

/// A range of encoded keys, and the consumer's position in its changes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Part {
    /// First encoded key.
    pub start: Bytes,
    /// First encoded key after the range.
    pub end: Bytes,
    /// The consumer's position. If it is `None`, the consumer gets only changes from now on.
    pub position: Option<Position>,
}

impl Part {
    /// The same range, but at this position.
    pub fn at(self, position: Position) -> Part {
        Part { position: Some(position), ..self }
    }

    /// Splits the part at a key inside it. A search of the stored versions ([`Step`]), if one is in progress, continues
    /// on each side that it has not covered completely. A side that it has covered gets the position at the end of the
    /// search.
    pub fn cut(self, at: &Bytes) -> (Part, Part) {
        assert!(self.start < *at && *at < self.end, "the split key lies inside the part");

        let mut left = self.position.clone();
        let mut right = self.position;
        for (position, start, end) in [(&mut left, &self.start, at), (&mut right, at, &self.end)] {
            let Some(Position { after, step }) = position else { continue };
            let Some(Step { upto, before, .. }) = step else { continue };
            if *before > *end {
                // The search has not reached this side yet, so it starts at the end of this side.
                *before = end.clone();
            } else if *before <= *start {
                *after = *upto;
                *step = None;
            }
        }

        let right = Part { start: at.clone(), end: self.end, position: right };
        (Part { start: self.start, end: at.clone(), position: left }, right)
    }
}

/// The position of a consumer in all followed ranges.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ChangesCursor {
    /// The ranges with their positions, in ascending order and without overlap.
    pub parts: Vec<Part>,
}

impl ChangesCursor {
    /// A new cursor for these bounds. It begins after the timestamp `after`, or now if `after` is `None`.
    pub fn begin(layout: &Layout, bounds: &ScanBounds, after: Option<Timestamp>) -> Result<ChangesCursor> {
        let plan = layout.scan_range(bounds)?;
        let parts =
            plan.ranges.into_iter().map(|(start, end)| Part { start, end, position: after.map(Position::after) });
        Ok(ChangesCursor { parts: parts.collect() })
    }

    /// Joins adjacent parts at the same position, unless a search of the stored versions ([`Step`]) is in progress
    /// there.
    pub fn join(&mut self) {
        let mut joined: Vec<Part> = Vec::with_capacity(self.parts.len());
        for part in self.parts.drain(..) {
            let has_no_search = |part: &Part| part.position.as_ref().is_none_or(|position| position.step.is_none());
            match joined.last_mut() {
                Some(last) if last.end == part.start && last.position == part.position && has_no_search(&part) => {
                    last.end = part.end;
                }
                _ => joined.push(part),
            }
        }
        self.parts = joined;
    }

    /// Encodes the cursor for the client. The bytes are valid only for changes of the same keys.
    pub fn encode(&self, layout: &Layout, bounds: &ScanBounds) -> Bytes {
        let mut out = Vec::with_capacity(16 + 48 * self.parts.len());
        out.put_u8(FORMAT);
        out.put_u32(fingerprint(layout, bounds, false));
        put_number(&mut out, self.parts.len() as u64);

        let mut before: &[u8] = &[];
        for part in &self.parts {
            // Parts are nearly always adjacent. If so, the start of a part is the end of the previous one, and is left
            // out.
            let is_adjacent = before == &part.start[..];
            let kind = match &part.position {
                None => NO_POSITION,
                Some(Position { step: None, .. }) => POSITION,
                Some(Position { step: Some(_), .. }) => POSITION_IN_SEARCH,
            };
            out.put_u8(kind | if is_adjacent { ADJACENT } else { 0 });
            if !is_adjacent {
                put_bytes(&mut out, &part.start);
            }
            put_bytes(&mut out, &part.end);

            if let Some(Position { after, step }) = &part.position {
                out.put_u64(after.0);
                if let Some(Step { upto, before, .. }) = step {
                    out.put_u64(upto.0);
                    put_bytes(&mut out, before);
                }
            }
            before = &part.end;
        }

        out.put_u32(crc32fast::hash(&out));
        Bytes::from(out)
    }

    /// Decodes a cursor. `INVALID_CURSOR` if the bytes were altered, belong to other keys, or contain a range outside
    /// of the followed keys; `INVALID_REQUEST` if the bounds themselves are wrong.
    pub fn decode(bytes: &Bytes, layout: &Layout, bounds: &ScanBounds) -> Result<ChangesCursor> {
        let refuse = |what: &str| {
            let text = format!("the cursor {what}: start following the changes again, without a cursor");
            Error::new(Reason::InvalidCursor, text)
        };

        let Some((body, checksum)) = bytes.split_last_chunk::<4>() else { return Err(refuse("is too short")) };
        if u32::from_be_bytes(*checksum) != crc32fast::hash(body) {
            return Err(refuse("was altered"));
        }

        let mut rest = bytes.slice(..body.len());
        if rest.try_get_u8().ok() != Some(FORMAT) {
            return Err(refuse("is of another version"));
        }
        let stored_fingerprint = rest.try_get_u32().map_err(|_| refuse("is too short"))?;
        if stored_fingerprint != fingerprint(layout, bounds, false) {
            let text = "the cursor belongs to other bounds, to another cluster, or to a table that was emptied, \
                        restored or replaced since: discard it or its checkpoint, and follow after version 0, which \
                        returns all rows of a new table";
            return Err(Error::new(Reason::InvalidCursor, text));
        }
        let parts = read_parts(&mut rest).filter(|_| rest.is_empty()).ok_or_else(|| refuse("cannot be decoded"))?;

        // A valid checksum proves nothing about a forged cursor, so each part must lie within the followed keys.
        let plan = layout.scan_range(bounds)?;
        let inside = |part: &Part| {
            let covers = |(start, end): &(Bytes, Bytes)| *start <= part.start && part.end <= *end;
            plan.ranges.iter().any(covers)
        };
        let mut before = Bytes::new();
        for part in &parts {
            let step = part.position.as_ref().and_then(|position| Some((position.after, position.step.as_ref()?)));
            let step_fits = |(after, step): (Timestamp, &Step)| {
                after <= step.upto && part.start < step.before && step.before <= part.end
            };
            if part.start >= part.end || part.start < before || !inside(part) || !step.is_none_or(step_fits) {
                return Err(refuse("names keys outside of the bounds"));
            }
            before.clone_from(&part.end);
        }
        Ok(ChangesCursor { parts })
    }
}

impl ChangesPage {
    /// This page and those before it contain every change up to the returned version. `None` if the position in a part
    /// of the keys is not known yet.
    pub fn complete_until(&self) -> Option<Timestamp> {
        // The format and the fingerprint come before the parts, and the checksum after them.
        const HEAD_BYTES: usize = 5;
        let end = self.cursor.len().checked_sub(4).filter(|end| *end >= HEAD_BYTES && self.cursor[0] == FORMAT)?;
        let parts = read_parts(&mut self.cursor.slice(HEAD_BYTES..end))?;
        parts.iter().map(|part| part.position.as_ref().map(|position| position.after)).min()?
    }
}

fn read_parts(rest: &mut Bytes) -> Option<Vec<Part>> {
    let count = take_number(rest)?;
    // Every part takes at least two bytes, so a forged count reserves little memory.
    let mut parts = Vec::with_capacity(usize::try_from(count).ok()?.min(rest.len() / 2));
    let mut before = Bytes::new();
    for _ in 0..count {
        let kind = rest.try_get_u8().ok()?;
        let start = if kind & ADJACENT != 0 { before } else { take_bytes(rest)? };
        let end = take_bytes(rest)?;

        let position = match kind & !ADJACENT {
            NO_POSITION => None,
            POSITION => Some(Position::after(Timestamp(rest.try_get_u64().ok()?))),
            POSITION_IN_SEARCH => {
                let after = Timestamp(rest.try_get_u64().ok()?);
                let upto = Timestamp(rest.try_get_u64().ok()?);
                let before = take_bytes(rest)?;
                Some(Position { after, step: Some(Step { upto, before, whole: false }) })
            }
            _ => return None,
        };

        before = end.clone();
        parts.push(Part { start, end, position });
    }
    Some(parts)
}

/// Writes a number with seven bits per byte, the lowest first.
fn put_number(out: &mut Vec<u8>, mut number: u64) {
    while number >= 0x80 {
        out.put_u8(number as u8 | 0x80);
        number >>= 7;
    }
    out.put_u8(number as u8);
}

fn take_number(rest: &mut Bytes) -> Option<u64> {
    let mut number = 0;
    for shift in (0..63).step_by(7) {
        let byte = rest.try_get_u8().ok()?;
        number |= u64::from(byte & 0x7F) << shift;
        if byte < 0x80 {
            return Some(number);
        }
    }
    None
}

fn put_bytes(out: &mut Vec<u8>, bytes: &[u8]) {
    put_number(out, bytes.len() as u64);
    out.put_slice(bytes);
}

fn take_bytes(rest: &mut Bytes) -> Option<Bytes> {
    let length = usize::try_from(take_number(rest)?).ok()?;
    (length <= rest.len()).then(|| rest.split_to(length))
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;
    use crate::types::{Partitioning, TableId};

    fn layout() -> Layout {
        Layout { table: TableId(3), partitioning: Partitioning::Range { group_delimiter: None } }
    }

    fn key(text: &str) -> Bytes {
        layout().encode(text.as_bytes())
    }

    fn part(start: &str, end: &str, position: Option<Position>) -> Part {
        Part { start: key(start), end: key(end), position }
    }

    fn step(after: u64, upto: u64, at: &str) -> Option<Position> {
        Some(Position {
            after: Timestamp(after),
            step: Some(Step { upto: Timestamp(upto), before: key(at), whole: false }),
        })
    }

    fn at(after: u64) -> Option<Position> {
        Some(Position::after(Timestamp(after)))
    }

    #[test]
    fn the_encoding_of_change_cursors_is_stable_and_reversible() {
        let cursor =
            ChangesCursor { parts: vec![part("a", "c", at(9)), part("c", "e", step(3, 9, "d")), part("k", "m", None)] };
        let bytes = cursor.encode(&layout(), &ScanBounds::All);
        let hex: String = bytes.iter().map(|byte| format!("{byte:02x}")).collect();
        let (body, checksum) = hex.split_at(hex.len() - 8);
        assert_eq!(
            body,
            "01b3841ffa03010700000003610001070000000363000100000000000000090607000000036500010000000000000003\
             000000000000000907000000036400010007000000036b000107000000036d0001"
        );
        assert_eq!(checksum, "3dfabbf9");
        assert_eq!(ChangesCursor::decode(&bytes, &layout(), &ScanBounds::All), Ok(cursor));
    }

    #[test]
    fn a_change_cursor_for_another_table_or_key_range_is_refused() {
        let cursor = ChangesCursor { parts: vec![part("aa", "ab", at(9))] };
        let prefix = ScanBounds::Prefix("a".into());
        let bytes = cursor.encode(&layout(), &prefix);
        assert_eq!(ChangesCursor::decode(&bytes, &layout(), &prefix), Ok(cursor.clone()));
        let other = Layout { table: TableId(4), ..layout() };
        let refused = |bytes: &Bytes, layout: &Layout, bounds: &ScanBounds| {
            ChangesCursor::decode(bytes, layout, bounds).expect_err("refused").reason
        };
        assert_eq!(refused(&bytes, &other, &prefix), Reason::InvalidCursor);
        assert_eq!(refused(&bytes, &layout(), &ScanBounds::All), Reason::InvalidCursor);
        for parts in [
            vec![part("b", "c", None)],
            vec![part("ab", "aa", None)],
            vec![part("ab", "ac", None), part("aa", "ab", None)],
            vec![part("aa", "ac", None), part("ab", "ad", None)],
            vec![part("aa", "ab", step(3, 9, "ac"))],
            vec![part("aa", "ab", step(3, 9, "aa"))],
            vec![part("aa", "ab", step(10, 9, "ab"))],
        ] {
            let forged = ChangesCursor { parts }.encode(&layout(), &prefix);
            assert_eq!(refused(&forged, &layout(), &prefix), Reason::InvalidCursor);
        }
    }

    #[test]
    fn adjacent_parts_of_a_change_cursor_with_equal_positions_are_joined() {
        let mut cursor = ChangesCursor {
            parts: vec![
                part("a", "b", at(9)),
                part("b", "c", at(9)),
                part("d", "e", at(9)),
                part("e", "f", at(8)),
                part("f", "g", step(8, 9, "g")),
                part("g", "h", step(8, 9, "g")),
                part("h", "i", None),
                part("i", "j", None),
            ],
        };
        cursor.join();
        let ends: Vec<Bytes> = cursor.parts.iter().map(|part| part.end.clone()).collect();
        assert_eq!(ends, ["c", "e", "f", "g", "h", "j"].map(key));
    }

    #[test]
    fn splitting_a_part_of_a_change_cursor_keeps_the_progress_of_both_halves() {
        let whole = |position| part("b", "h", position);
        for (position, left, right) in [
            (None, None, None),
            (at(9), at(9), at(9)),
            (step(3, 9, "c"), step(3, 9, "c"), at(9)),
            (step(3, 9, "e"), step(3, 9, "e"), at(9)),
            (step(3, 9, "f"), step(3, 9, "e"), step(3, 9, "f")),
            (step(3, 9, "h"), step(3, 9, "e"), step(3, 9, "h")),
        ] {
            assert_eq!(whole(position).cut(&key("e")), (part("b", "e", left), part("e", "h", right)));
        }
    }

    proptest! {
        #[test]
        fn arbitrary_bytes_decode_to_a_valid_change_cursor_or_are_refused(bytes in prop::collection::vec(any::<u8>(), 0..80)) {
            let mut sealed = vec![FORMAT];
            sealed.put_u32(fingerprint(&layout(), &ScanBounds::All, false));
            sealed.extend_from_slice(&bytes);
            sealed.put_u32(crc32fast::hash(&sealed));
            for bytes in [Bytes::from(sealed), Bytes::from(bytes)] {
                match ChangesCursor::decode(&bytes, &layout(), &ScanBounds::All) {
                    Ok(cursor) => {
                        let again = cursor.encode(&layout(), &ScanBounds::All);
                        prop_assert_eq!(ChangesCursor::decode(&again, &layout(), &ScanBounds::All), Ok(cursor));
                    }
                    Err(error) => prop_assert_eq!(error.reason, Reason::InvalidCursor),
                }
            }
        }
    }
}
