//! Finds the orders of a file, and checks them.
//!
//! Lines are first sorted by their order id, because the last line of the file may belong to the first order. The lines
//! of `--items` are sorted with them, which joins the two files. All orders then wait for the end of the file: a later
//! order may have the same id or business key, and only a day after the 12th shows that `--time-format` confuses day
//! and month.

use std::collections::BTreeSet;

use bytes::Bytes;
use trivet_base::runtime::Clock;
use trivet_client::orders::checks::ITEMS_MAX;
use trivet_orders::CheckedImport;

use super::convert::{Converter, ItemPlace};
use super::record::{FileRecord, Line};
use crate::common::text;
use crate::import::repeats::SeenKeys;
use crate::import::rows::{Format, Row, Rows};
use crate::import::sorter::{SORT_BYTES_MAX, SortEntry, Sorter, describe_failure};

/// Maximum size of the lines of one order. It is far above the size limit of a value.
const ORDER_BYTES_MAX: usize = 16 << 20;
/// Maximum length of an order id in a message, in characters.
const ID_WIDTH: usize = 60;
/// Marks a held entry as the reason for a rejection. Lines are counted from 1.
const REJECTED: u64 = 0;

/// A valid order with its first line, or the reason for rejecting an order.
pub type Candidate = Result<(u64, CheckedImport), String>;

/// What the reading has found besides orders.
pub struct FileSummary {
    /// Notes for the user.
    pub notes: Vec<String>,
    /// The number of lines that `--where` has skipped, with the items of skipped orders.
    pub skipped: u64,
}

/// The orders of a file.
pub struct OrderSource {
    rows: Rows,
    /// The file of `--items`.
    items: Option<Rows>,
    converter: Converter,
    /// Notes about the mapping.
    notes: Vec<String>,
    skipped: u64,
    /// Whether any line was not skipped.
    has_lines: bool,
    /// The fields of `--where` that no line has had so far.
    unseen: BTreeSet<String>,
    clock: Clock,
}

impl OrderSource {
    /// `items` are the rows of `--items`, and `notes` concern the mapping.
    pub fn new(rows: Rows, items: Option<Rows>, converter: Converter, notes: Vec<String>) -> OrderSource {
        let unseen = converter.mapping.condition.as_ref().map(|it| it.columns().clone()).unwrap_or_default();
        OrderSource { rows, items, converter, notes, skipped: 0, has_lines: false, unseen, clock: Clock::system() }
    }

    /// Passes each order to `accept` until that returns false.
    pub fn read(mut self, mut accept: impl FnMut(Candidate) -> bool) -> Result<FileSummary, String> {
        for entry in self.read_whole()?.sorted().map_err(describe_failure)? {
            let SortEntry { line, value, .. } = entry.map_err(describe_failure)?;
            let candidate = match line {
                REJECTED => Err(String::from_utf8_lossy(&value).into_owned()),
                _ => self.check(value.into(), line),
            };
            if !accept(candidate) {
                break;
            }
        }

        let of_items = self.items.iter().flat_map(Rows::notes).map(|note| format!("--items: {note}")).collect();
        let notes = [self.notes, self.rows.notes(), of_items, self.converter.into_notes()].concat();
        Ok(FileSummary { notes, skipped: self.skipped })
    }

    /// Holds all orders and rejections back, by their position. Fails if the file as a whole is ambiguous.
    fn read_whole(&mut self) -> Result<Sorter, String> {
        let mut held = Sorter::new(SORT_BYTES_MAX);
        let mut ids = SeenKeys::default();
        let mut business_keys = SeenKeys::default();
        let mut position = 0_u64;
        let mut hold = |candidate: Candidate| {
            let (line, value) = match candidate {
                Ok((line, checked)) => {
                    ids.add(checked.order().order_id.as_bytes(), line, checked.document())?;
                    business_keys.add(checked.order().business_key.as_bytes(), line, checked.document())?;
                    (line, checked.document()[..].into())
                }
                Err(why) => (REJECTED, why.as_bytes().into()),
            };
            position += 1;
            held.add(SortEntry { key: position.to_be_bytes().into(), line, value }).map_err(describe_failure)
        };
        self.read_at_once(&mut hold)?;

        self.check_condition()?;
        self.converter.check_time_format()?;
        for (field, keys) in [("order_id", ids), ("business_key", business_keys)] {
            let repeats = keys.repeats()?;
            if repeats.differing > 0 {
                return Err(format!(
                    "{} would be lost, because different orders have one {field}, first {}; remove or correct them",
                    text::count(repeats.differing, "order"),
                    repeats.example
                ));
            }
        }
        Ok(held)
    }

    /// Fails if `--where` seems to be misspelled.
    fn check_condition(&self) -> Result<(), String> {
        match self.unseen.first() {
            Some(name) if self.has_lines || self.skipped > 0 => {
                Err(format!("--where reads '{name}', which no line of the file has: correct the name"))
            }
            _ if self.converter.mapping.condition.is_some() && !self.has_lines => Err(format!(
                "--where keeps nothing, and skips {}: check its values and their letter case",
                text::count(self.skipped, "line")
            )),
            _ => Ok(()),
        }
    }

    /// Applies `--where` to the last row of the orders' file.
    fn skips(&mut self, row: &Row) -> Result<bool, String> {
        let Some(condition) = &self.converter.mapping.condition else { return Ok(false) };
        let is_kept = self.unwrapped(row).and_then(|record| {
            self.unseen.retain(|name| !record.fields.contains_key(name));
            condition.keeps(&record)
        });

        let is_skipped = is_kept == Ok(false);
        self.has_lines |= !is_skipped;
        if is_skipped {
            self.skipped += 1;
            self.rows.disregard(row.line);
        }
        is_kept.map(|_| is_skipped)
    }

    /// The next row of the orders' file, and whether `--where` skips it.
    fn next_row(&mut self) -> Option<(Result<Row, String>, bool)> {
        let row = self.rows.next()?;
        self.has_lines |= row.is_err();
        Some(match row.and_then(|row| Ok((self.skips(&row)?, row))) {
            Ok((is_skipped, row)) => (Ok(row), is_skipped),
            Err(why) => (Err(why), false),
        })
    }

    fn read_at_once(&mut self, mut accept: impl FnMut(Candidate) -> Result<(), String>) -> Result<(), String> {
        if self.items.is_some() {
            let lines = self.sort(None)?;
            return self.read_sorted(lines, ItemPlace::OtherFile, accept);
        }

        let is_csv = self.rows.format() == Format::Csv;
        let mut has_orders = false;
        let mut first_error = None;
        while let Some((row, is_skipped)) = self.next_row() {
            if is_skipped {
                continue;
            }

            // The first order or item shows what the file consists of.
            let is_item = |row: &Row| {
                FileRecord::parse(&row.value, Line(row.line)).is_ok_and(|record| self.converter.is_item(&record))
            };
            let are_items = !has_orders && row.as_ref().is_ok_and(is_item);
            if is_csv || are_items {
                let lines = self.sort(Some(first_error.map_or(row, Err)))?;
                let place = if are_items { ItemPlace::Lines } else { ItemPlace::List };
                return self.read_sorted(lines, place, accept);
            }

            let candidate = row.and_then(|row| self.convert_document(row));
            has_orders |= candidate.is_ok();
            first_error = first_error.or_else(|| candidate.as_ref().err().cloned());
            accept(candidate)?;
        }
        Ok(())
    }

    fn convert_document(&self, row: Row) -> Candidate {
        if self.converter.mapping.keeps_valid_orders
            && let Ok(valid) = self.check(row.value.clone(), row.line)
            && !FileRecord::parse(&row.value, Line(row.line)).is_ok_and(|record| self.converter.adds_currency(&record))
        {
            return Ok(valid);
        }

        let mut record = self.unwrapped(&row)?;
        let id = self.order_id(&mut record)?;
        let document = self.converter.order(&mut [record], ItemPlace::List);
        document.and_then(|json| self.check(json.into(), row.line)).map_err(|why| about_order(&why, id.as_bytes()))
    }

    /// The record of a document, which may be wrapped in `{"order": …}`.
    fn unwrapped<'a>(&self, row: &'a Row) -> Result<FileRecord<'a>, String> {
        let mut record = FileRecord::parse(&row.value, Line(row.line))?;
        if record.fields.len() == 1
            && let Some(wrapped) = record.fields.get("order").copied()
            && self.converter.order_id(&mut record).is_err()
        {
            return FileRecord::parse(wrapped.as_bytes(), record.line);
        }
        Ok(record)
    }

    /// The order id of a record. A document without one may only wrap the orders.
    fn order_id(&self, record: &mut FileRecord<'_>) -> Result<String, String> {
        self.converter.order_id(record).map_err(|why| {
            let items = self.converter.mapping.order["items"].column.as_ref();
            match record.largest_list().filter(|path| Some(path) != items && !record.line.is_of_items()) {
                Some(path) => format!("{why}; if the orders are in the list {path}, give --list {path}"),
                None => why,
            }
        })
    }

    /// Reads the rest of the files. An import never changes an order, so a line that was left out would stay missing.
    fn sort(&mut self, mut first: Option<Result<Row, String>>) -> Result<Sorter, String> {
        let mut lines = Sorter::new(SORT_BYTES_MAX);
        while let Some((row, is_skipped)) = first.take().map(|row| (row, false)).or_else(|| self.next_row()) {
            if !is_skipped {
                lines.add(self.sort_entry(row, Line)?).map_err(describe_failure)?;
            } else if self.items.is_some()
                && let Ok(entry) = self.sort_entry(row, Line)
            {
                // An entry without a value marks a skipped order, so that its items are skipped too.
                lines.add(SortEntry { value: Default::default(), ..entry }).map_err(describe_failure)?;
            }
        }
        while let Some(row) = self.items.as_mut().and_then(Rows::next) {
            let row = row.map_err(|why| format!("--items: {why}"));
            lines.add(self.sort_entry(row, Line::of_items)?).map_err(describe_failure)?;
        }
        Ok(lines)
    }

    fn sort_entry(&self, row: Result<Row, String>, in_file: fn(u64) -> Line) -> Result<SortEntry, String> {
        let entry = row.and_then(|row| {
            let line = in_file(row.line);
            let id = self.order_id(&mut FileRecord::parse(&row.value, line)?)?;
            Ok(SortEntry { key: id.as_bytes().into(), line: line.0, value: row.value[..].into() })
        });
        entry.map_err(|why| format!("{why}\nnothing was imported, because this line may belong to any order"))
    }

    fn read_sorted(
        &mut self,
        lines: Sorter,
        place: ItemPlace,
        mut accept: impl FnMut(Candidate) -> Result<(), String>,
    ) -> Result<(), String> {
        let mut sorted = lines.sorted().map_err(describe_failure)?.map(|entry| entry.map_err(describe_failure));
        let mut next = sorted.next().transpose()?;
        while let Some((id, line)) = next.as_ref().map(|first| (first.key.clone(), Line(first.line))) {
            let mut kept = Vec::new();
            let mut count = 0;
            let mut bytes = 0;
            // The order's own line is no item.
            let others = usize::from(place == ItemPlace::OtherFile);
            let mut has_skipped_line = false;
            while let Some(entry) = next.take_if(|entry| entry.key == id) {
                next = sorted.next().transpose()?;
                if entry.value.is_empty() {
                    has_skipped_line = true;
                    continue;
                }

                count += 1;
                bytes += entry.value.len();
                // Count all lines for the error, but keep only those that a valid order can have.
                if count <= ITEMS_MAX + others && bytes <= ORDER_BYTES_MAX {
                    kept.push(entry);
                }
            }

            if has_skipped_line && kept.iter().all(|entry| Line(entry.line).is_of_items()) {
                self.skipped += count as u64;
                continue;
            }

            let count = count - others;
            let candidate = if count > ITEMS_MAX {
                Err(format!("line {line}: the order has {count} items; at most {ITEMS_MAX} are allowed: split it"))
            } else if bytes > ORDER_BYTES_MAX {
                Err(format!(
                    "line {line}: the lines of the order have {bytes} bytes: remove large columns from the file"
                ))
            } else {
                self.convert_lines(&kept, place)
            };
            accept(candidate.map_err(|why| about_order(&why, &id)))?;
        }
        Ok(())
    }

    fn convert_lines(&self, lines: &[SortEntry], place: ItemPlace) -> Candidate {
        let records = lines.iter().map(|entry| FileRecord::parse(&entry.value, Line(entry.line)));
        let document = self.converter.order(&mut records.collect::<Result<Vec<_>, _>>()?, place)?;
        self.check(document.into(), lines[0].line)
    }

    fn check(&self, document: Bytes, line: u64) -> Candidate {
        let checked =
            CheckedImport::new(document, self.clock.wall_ms()).map_err(|why| format!("line {line}: {why}"))?;
        Ok((line, checked))
    }
}

fn about_order(why: &str, id: &[u8]) -> String {
    format!("{why} (order {})", text::show_within(id, Some(ID_WIDTH)))
}
