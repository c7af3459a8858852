//! Keys of the rows of views: visible rows, and hidden rows next to them.
//!
//! ```text
//! {TAG}:ORDER:ORDER/SOURCE/KEY           a row of a re-keyed view
//! {TAG}:ORDER:ORDER/SOURCE/KEY/INDEX     the same for an element of a list; INDEX has three digits
//! {TAG}                                  a row of an aggregate, or a merged document
//! {TAG}\x01t                             the totals of a group
//! {TAG}\x01mAGGREGATE:ORDER/SOURCE/KEY   a value of a document in a group, for a minimum or maximum
//! {TAG}\x01pSOURCE/KEY                   a document that can become a part of a merged document
//! {TAG}\x01nSOURCE/KEY                   the same, if a second one for the part fails the reads of the tag
//! {TAG}\x01oSTEP:SOURCE/HASH             a document that the tag lacks, wholly or in part (see `gaps`)
//! {TAG}:ORDER:ORDER/VALUES               the row of a group of `group_by` (see `group_keys`)
//! {TAG}\x01gGROUP\x01…                   its totals and members, in a view without steps
//! {\x01STEP:TAG}…                        any of these rows in a hidden step (see `steps`)
//! ```
//! The rows with `m`, `n` and `p` are called *members*. SOURCE and AGGREGATE are positions in the definition. `/SOURCE`
//! is omitted if the view has only one source. ORDER is an encoded field value (see `order`). In a visible row,
//! the last ORDER can be followed by the spellings of times (see `spelling`). GROUP is the JSON of the values of
//! `group_by`, encoded like a tag. All hidden rows of a tag lie before the rows of its groups, so a read of these
//! passes no member.
//!
//! TAG is percent-encoded, so that it contains no braces or slashes and people can read it. KEY is the key of the
//! source row. It is percent-encoded in visible rows only. Hidden rows must sort like the source's keys, and percent
//! signs would change that order (`a.b` comes before `a/b`, but not before `a%2Fb`).

use std::borrow::Cow;

use bytes::Bytes;
use compact_str::CompactString;
use smallvec::SmallVec;
use trivet_base::runtime::planted::{self, Bug};
use trivet_base::transient;
use trivet_base::types::{Edition, percent_decoded, percent_encoded};

use super::document::Scalar;
use super::order::matching_text;

/// Longest key of a view, in bytes.
pub const VIEW_KEY_BYTES_MAX: usize = 4_096;
/// The byte after the braces of the tag in every hidden key, and in no visible one.
pub const HIDDEN: u8 = 1;
/// The byte after [`HIDDEN`] in the keys of the totals and members of one of several groups under a tag.
const GROUP: u8 = b'g';
/// The byte after [`HIDDEN`] in the key of a member that must be the only one of its part.
pub const SOLE_MEMBER: u8 = b'n';
/// The byte after [`HIDDEN`] in the key of a gap. It follows [`SOLE_MEMBER`], so that one range has both.
pub const GAP: u8 = b'o';
/// The key of the hidden row whose versions are the cuts of a view.
pub const CUT_KEY: &[u8] = b"{\x01cut}";

/// The part after the tag in the key of a group's totals.
pub const TOTALS: &[u8] = &[HIDDEN, b't'];

/// A part of a key. Usual ones need no allocation.
pub type KeyPart = SmallVec<u8, 32>;

/// Whether a key of a view belongs to a hidden row, which only view maintenance uses.
pub fn hides(key: &[u8]) -> bool {
    hidden_prefix(key).is_some() || (has_hidden_tag(key) && !planted::is(Bug::StepRowIsRead))
}

/// Whether a key belongs to a hidden step, or is the [`CUT_KEY`]. No request can name such a tag.
pub fn has_hidden_tag(key: &[u8]) -> bool {
    key.starts_with(&[b'{', HIDDEN])
}

/// The beginning of all tags of a hidden step.
pub fn step_prefix(step: usize) -> String {
    format!("{}{step}:", char::from(HIDDEN))
}

/// The prefix that all hidden rows with the tag and the group of this key share; `None` if the key does not belong to a
/// hidden row.
pub fn hidden_prefix(key: &[u8]) -> Option<&[u8]> {
    let close = key.iter().position(|&byte| byte == b'}')?;
    let (_, in_group) = split_group(&key[close + 1..]);
    (close > 1 && key.starts_with(b"{") && hides_rest(in_group)).then(|| &key[..=key.len() - in_group.len()])
}

/// The tag of the rows whose `partition_by` field is this text, or a number with this shortest form. The users 42, 42.0
/// and `"42"` share the tag `42`.
pub fn tag_of_text(text: &str) -> String {
    percent_encoded(text.as_bytes())
}

/// The tag of the rows whose `partition_by` has these values. Several values are joined by commas, as in
/// `acme,2026-03-01`, and a comma or a backslash inside one of them gets a backslash before it. The result is encoded
/// like a single text, so reads and grants treat it like any other tag.
pub fn tag_of_values(values: &[&str]) -> String {
    match values {
        [] => return "all".to_owned(),
        [value] => return tag_of_text(value),
        _ => {}
    }

    let mut joined = CompactString::default();
    for (place, value) in values.iter().enumerate() {
        joined.extend((place > 0).then_some(','));
        for sign in value.chars() {
            joined.extend(matches!(sign, '\\' | ',').then_some('\\'));
            joined.push(sign);
        }
    }
    tag_of_text(&joined)
}

/// The values in a tag of a view whose `partition_by` has `count` values: the inverse of [`tag_of_values`].
pub fn values_of_tag(tag: &[u8], count: usize) -> Vec<String> {
    borrowed_values_of_tag(tag, count).into_iter().map(Cow::into_owned).collect()
}

/// The values in a tag. Usual ones need no allocation.
pub type TagValues<'a> = SmallVec<Cow<'a, str>, 2>;

/// Like [`values_of_tag`], but copies only what it must decode.
pub fn borrowed_values_of_tag(tag: &[u8], count: usize) -> TagValues<'_> {
    let text = match tag.contains(&b'%').then(|| percent_decoded(tag)).flatten() {
        Some(decoded) => Cow::Owned(String::from_utf8_lossy(&decoded).into_owned()),
        None => String::from_utf8_lossy(tag),
    };
    if count <= 1 {
        return TagValues::from_iter([text]);
    }

    let mut values = TagValues::with_capacity(count);
    let mut value = String::new();
    let mut signs = text.chars();
    while let Some(sign) = signs.next() {
        match sign {
            ',' => values.push(std::mem::take(&mut value).into()),
            '\\' => value.extend(signs.next()),
            _ => value.push(sign),
        }
    }
    values.push(value.into());
    values
}

/// The text of a scalar in the tag of a view of this edition. `None` as for [`text_of`].
pub fn text_in_tag(scalar: Scalar<'_>, edition: Edition) -> Option<Cow<'_, str>> {
    match scalar {
        Scalar::Number(_) if edition.gives_sql_results() => matching_text(scalar),
        _ => text_of(scalar),
    }
}

/// The text of a scalar as it is written; `None` for null, an absent field or an empty text.
pub fn text_of(scalar: Scalar<'_>) -> Option<Cow<'_, str>> {
    match scalar {
        Scalar::Nothing => None,
        Scalar::Bool(value) => Some(Cow::Borrowed(if value { "true" } else { "false" })),
        Scalar::Number(text) => Some(Cow::Borrowed(text)),
        Scalar::Text(text) => Some(text).filter(|text| !text.is_empty()),
    }
}

/// The key that consists of this tag, in braces, and `rest`.
pub fn under(tag: &[u8], rest: &[u8]) -> Bytes {
    [b"{", tag, b"}", rest].concat().into()
}

/// Like [`under`], as a [`transient`] string.
pub fn transient_under(tag: &[u8], rest: &[u8]) -> Bytes {
    transient::concat(&[b"{", tag, b"}", rest])
}

/// The tag of a key, and the part after it.
pub fn split_key(row_key: &[u8]) -> Option<(&[u8], &[u8])> {
    let inside = row_key.strip_prefix(b"{")?;
    let close = inside.iter().position(|&byte| byte == b'}')?;
    Some((&inside[..close], &inside[close + 1..]))
}

/// The part after the tag in the key of a hidden row of a group. The empty group is the only one of its tag, and adds
/// nothing to `rest`.
pub fn in_group(group: &[u8], rest: &[u8]) -> KeyPart {
    let mut part = KeyPart::new();
    if !group.is_empty() {
        part.extend_from_slice_copy(&[HIDDEN, GROUP]);
        part.extend_from_slice_copy(group);
    }
    part.extend_from_slice_copy(rest);
    part
}

/// The inverse of [`in_group`].
pub fn split_group(rest: &[u8]) -> (&[u8], &[u8]) {
    let named = rest.strip_prefix(&[HIDDEN, GROUP]).unwrap_or_default();
    match named.iter().position(|&byte| byte == HIDDEN) {
        None | Some(0) => (&[], rest),
        Some(length) => named.split_at(length),
    }
}

/// Whether a key with this part after the tag belongs to a hidden row.
pub fn hides_rest(rest: &[u8]) -> bool {
    rest.first() == Some(&HIDDEN)
}

/// The prefix, after the tag, of the keys of one aggregate's hidden rows. These rows hold the values of single
/// documents.
pub fn members_of(aggregate: usize) -> KeyPart {
    let mut prefix = KeyPart::from([HIDDEN, b'm']);
    let digits = (0..=aggregate.max(1).ilog10()).rev().map(|place| aggregate / 10_usize.pow(place) % 10);
    prefix.extend(digits.map(|digit| b'0' + digit as u8));
    prefix.push(b':');
    prefix
}

/// The prefix, after the tag, of the keys of one part's hidden rows. These rows hold the documents from which the part
/// is chosen. With `is_sole`, a second one is a gap.
pub fn members_of_part(part: usize, is_sole: bool) -> Vec<u8> {
    [&[HIDDEN, if is_sole { SOLE_MEMBER } else { b'p' }], format!("{part}/").as_bytes()].concat()
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use trivet_base::keyspace::key_of_view;

    use super::*;

    #[test]
    fn keys_of_internal_view_rows_are_distinguished_from_visible_ones() {
        assert!(hides(&under(b"42", TOTALS)) && hides(&under(b"4", &members_of(3))));
        assert!(hides(&under(b"x", &members_of_part(0, false))));
        for seen in
            [&b"{42}"[..], b"{42}:ff/o", b"{42}/\x01", b"\x01", b"", b"{%01}", b"{}\x01", b"42}\x01t", b"{42\x01"]
        {
            assert!(!hides(seen), "{seen:?}");
        }
        assert_eq!(text_of(Scalar::Number("42")), text_of(Scalar::Text("42".into())));
        assert_eq!(text_of(Scalar::Text("".into())), None);
    }

    #[test]
    fn the_hidden_rows_of_each_group_have_a_prefix_of_their_own() {
        let member = [&members_of(0)[..], b"10/\x01g\x01"].concat();
        for (group, prefix) in [(&b""[..], &b"{7}\x01"[..]), (b"null", b"{7}\x01gnull\x01")] {
            for rest in [TOTALS.to_vec(), member.clone()] {
                let stored = in_group(group, &rest);
                assert_eq!(split_group(&stored), (group, &rest[..]));
                assert_eq!(hidden_prefix(&under(b"7", &stored)), Some(prefix));
            }
        }
        assert!(hides(b"{7}\x01g") && hides(b"{7}\x01gnull") && hides(b"{7}\x01g\x01t"));
    }

    #[test]
    fn a_tag_of_several_values_is_readable() {
        assert_eq!(tag_of_values(&["acme", "2026-03-01"]), "acme,2026-03-01");
        assert_eq!(tag_of_values(&["a, b", r"c\d"]), r"a\,%20b,c\\d");
        assert_eq!(tag_of_values(&["a,b"]), "a,b");
    }

    proptest! {
        #[test]
        fn a_tag_keeps_its_values_apart(values in prop::collection::vec(r"[a,\\%2C ä{}]{1,4}", 1..4)) {
            let tag = tag_of_values(&values.iter().map(String::as_str).collect::<Vec<_>>());
            prop_assert_eq!(values_of_tag(tag.as_bytes(), values.len()), values);
            let key = under(tag.as_bytes(), b"");
            prop_assert_eq!(key_of_view(&key), key);
        }
    }
}
