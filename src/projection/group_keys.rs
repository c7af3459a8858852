//! The values of `group_by` in the visible row of a group, and the key of that row in a view without steps.
//!
//! 42 and `"42"` are one group, whose name has the number. So its totals count the documents that write each value as a
//! number. Without any, the row gets the text, and a field that holds only texts keeps its type. The row sorts by the
//! values that it shows, so it moves when one of them changes its type.
//!
//! Shards compute these keys while they apply effects, so the results belong to the format of the log.

use trivet_base::types::{Edition, push_percent_encoded};

use super::document::scalar_of;
use super::key::{TagValues, borrowed_values_of_tag, values_of_tag};
use super::order::{push_ordering, sort_value};
use super::spelling::Spelling;

/// Memory reserved at once for the part of a key after its tag, in bytes.
const REST_BYTES_USUAL: usize = 48;

/// Turns a value of a group into a text if it is a number, for a group in which no document writes it as one.
pub fn show_as_text(json: &mut String) {
    if is_number(json) {
        *json = format!("\"{json}\"");
    }
}

fn is_number(json: &str) -> bool {
    json.starts_with(|sign: char| sign == '-' || sign.is_ascii_digit())
}

/// The JSON of the values that the row of a group shows. `has_number` says for each whether a document writes it as a
/// number.
pub fn shown_values(group: &[u8], has_number: impl ExactSizeIterator<Item = bool>) -> TagValues<'_> {
    let mut values = borrowed_values_of_tag(group, has_number.len());
    for (value, has_number) in values.iter_mut().zip(has_number) {
        if !has_number && is_number(value) {
            show_as_text(value.to_mut());
        }
    }
    values
}

/// The part after the tag in the key of the row that shows these values. It equals the key that the step for sorting
/// gives the row in a view with cuts. `None` if a number has too many digits.
pub fn visible_rest(values: &[impl AsRef<str>]) -> Option<Vec<u8>> {
    let mut rest = String::with_capacity(REST_BYTES_USUAL);
    let mut spellings = String::new();
    for (place, json) in values.iter().map(AsRef::as_ref).enumerate() {
        let written = scalar_of(json)?;
        let sorted = sort_value(&written, Edition::Current);
        rest.push(':');
        push_ordering(&mut rest, &sorted, false)?;
        spellings.extend(Spelling::between(place, &written, &sorted).map(|spelling| spelling.encode()));
    }

    rest.push_str(&spellings);
    rest.push('/');
    for (place, json) in values.iter().enumerate() {
        rest.extend((place > 0).then_some(','));
        push_percent_encoded(&mut rest, json.as_ref().as_bytes());
    }
    Some(rest.into_bytes())
}

/// Each [`visible_rest`] that the row of a group with this number of values can have. Each number doubles them.
pub fn possible_rests(group: &[u8], fields: usize) -> Vec<Vec<u8>> {
    let mut forms = vec![values_of_tag(group, fields)];
    for place in 0..forms[0].len() {
        let mut text = forms[0][place].clone();
        show_as_text(&mut text);
        if text != forms[0][place] {
            let count = forms.len();
            forms.extend_from_within(..);
            forms[count..].iter_mut().for_each(|form| form[place].clone_from(&text));
        }
    }
    forms.iter().filter_map(|values| visible_rest(values)).collect()
}
