//! Splits the events that insert, update and delete rows into the values of their columns.

use super::cell::Cell;
use super::input::Input;

/// MySQL's update that has only the differences of JSON values.
const PARTIAL_UPDATE: u8 = 39;

/// The bytes of each value of a row. `None` is NULL.
pub type Image<'a> = Vec<Option<&'a [u8]>>;

/// Why the rows of an event cannot be read.
#[derive(Clone, Copy)]
pub enum Unreadable {
    /// They lack columns, or have only the difference of a JSON value.
    Partial,
    /// They do not fit their table map.
    Damaged,
}

/// The form of an event with rows.
#[derive(Clone, Copy)]
pub struct RowEventForm {
    /// Whether it updates or deletes.
    pub has_old: bool,
    /// Whether it inserts or updates.
    pub has_new: bool,
    has_extra_header: bool,
    is_compressed: bool,
    is_partial: bool,
}

impl RowEventForm {
    /// The form of a type of event, if it has rows. The types come in threes: insertion, update and deletion.
    pub fn for_event_type(kind: u8) -> Option<RowEventForm> {
        let (operation, has_extra_header, is_compressed) = match kind {
            23..=25 => (kind - 23, false, false),
            30..=32 => (kind - 30, true, false),
            166..=168 => (kind - 166, false, true),
            169..=171 => (kind - 169, true, true),
            PARTIAL_UPDATE => (1, true, false),
            _ => return None,
        };
        let is_partial = kind == PARTIAL_UPDATE;
        Some(RowEventForm {
            has_old: operation > 0,
            has_new: operation < 2,
            has_extra_header,
            is_compressed,
            is_partial,
        })
    }
}

/// Visits the old and the new image of each row, in the part of an event after its table id and its flags.
pub fn for_each_row(
    cells: &[Cell],
    form: RowEventForm,
    mut input: Input<'_>,
    mut visit: impl FnMut(Option<&Image<'_>>, Option<&Image<'_>>),
) -> Result<(), Unreadable> {
    if form.is_partial || !has_all_columns(cells.len(), form, &mut input).ok_or(Unreadable::Damaged)? {
        return Err(Unreadable::Partial);
    }

    let expanded = if form.is_compressed { Some(input.inflate().ok_or(Unreadable::Damaged)?) } else { None };
    let mut rows = Input(expanded.as_deref().unwrap_or(input.0));
    while !rows.0.is_empty() {
        let mut take =
            |is_logged: bool| is_logged.then(|| image(cells, &mut rows).ok_or(Unreadable::Damaged)).transpose();
        let old = take(form.has_old)?;
        let new = take(form.has_new)?;
        visit(old.as_ref(), new.as_ref());
    }
    Ok(())
}

fn has_all_columns(count: usize, form: RowEventForm, input: &mut Input<'_>) -> Option<bool> {
    if form.has_extra_header {
        let length = input.little(2)?;
        input.take(length.checked_sub(2)?)?;
    }
    input.number().filter(|logged| *logged == count as u64 && count > 0)?;
    let bitmaps = input.take(count.div_ceil(8) * (usize::from(form.has_old) + usize::from(form.has_new)))?;
    Some(bitmaps.chunks(count.div_ceil(8)).all(|present| (0..count).all(|index| bit(present, index))))
}

fn image<'a>(cells: &[Cell], input: &mut Input<'a>) -> Option<Image<'a>> {
    let nulls = input.take(cells.len().div_ceil(8))?;
    let mut values = Vec::with_capacity(cells.len());
    for (index, cell) in cells.iter().enumerate() {
        values.push(if bit(nulls, index) { None } else { Some(cell.take(input)?) });
    }
    Some(values)
}

fn bit(bitmap: &[u8], index: usize) -> bool {
    bitmap[index / 8] & (1 << (index % 8)) != 0
}
