//! Converts view keys in requests to the stored form.
//!
//! The key of every row of a view begins with a tag: the value of a field, percent-encoded. For example, the keys of
//! the rows for `spare parts` begin with `{spare%20parts}`. A request may contain either the value, as in the document,
//! or the tag, as in the stored key.
//!
//! A text counts as a tag if it could be the result of the encoding: it is printable ASCII without braces, slashes and
//! blanks, and two hex digits follow every `%`. So `50%25` means the value `50%`, and so does `50%`. Only a value that
//! itself looks encoded must be written encoded: `a%20b` is the tag of `a b`, and the value `a%20b` has the tag
//! `a%2520b`.

use std::borrow::Cow;

use bytes::Bytes;

use super::tag::explicit_tag;
use crate::types::{
    ChangesRequest, Read, Request, ScanBounds, ScanRequest, needs_percent, percent_decoded, percent_encoded,
};

/// Converts the text in a request to a stored tag. A text that can be a tag stays as it is, except that its escapes are
/// normalized. Any other text is encoded.
fn tag_named(text: &[u8]) -> Cow<'_, [u8]> {
    if !text.iter().copied().any(needs_percent) {
        return Cow::Borrowed(text);
    }

    // Bytes that occur in tags: those that encoding does not change, and `%`.
    let plain = |byte: &u8| !needs_percent(*byte) || *byte == b'%';
    let value = percent_decoded(text).filter(|_| text.iter().all(plain));
    let tag = percent_encoded(value.as_deref().unwrap_or(text)).into_bytes();
    if tag == text { Cow::Borrowed(text) } else { Cow::Owned(tag) }
}

/// Converts the keys in a request for a view to their stored form.
pub fn of_view(request: Request) -> Request {
    match request {
        Request::Write(_) | Request::Transact(_) | Request::Claim(_) | Request::Feed(_) => request,
        Request::Read(read) => Request::Read(Read { keys: read.keys.iter().map(key_of_view).collect(), ..read }),
        Request::Scan(scan) => Request::Scan(ScanRequest { bounds: bounds_of_view(&scan.bounds), ..scan }),
        Request::History { key, before, rows_max } => Request::History { key: key_of_view(&key), before, rows_max },
        Request::Changes(changes) => {
            Request::Changes(ChangesRequest { bounds: bounds_of_view(&changes.bounds), ..changes })
        }
    }
}

/// Converts a view key to its stored form.
pub fn key_of_view(key: &Bytes) -> Bytes {
    let Some(tag) = explicit_tag(key).filter(|_| key.starts_with(b"{")) else { return key.clone() };
    match tag_named(tag) {
        Cow::Borrowed(_) => key.clone(),
        Cow::Owned(stored) => [b"{", &stored[..], &key[1 + tag.len()..]].concat().into(),
    }
}

/// Converts the bounds of a view scan to match stored keys.
pub fn bounds_of_view(bounds: &ScanBounds) -> ScanBounds {
    match bounds {
        ScanBounds::All | ScanBounds::Stored | ScanBounds::Lookup(_) => bounds.clone(),
        ScanBounds::Filtered(_) => bounds_of_view(bounds.unfiltered()).filter(bounds.tests().to_vec()),
        ScanBounds::Tag(tag) => match tag_named(tag) {
            Cow::Borrowed(_) => bounds.clone(),
            Cow::Owned(stored) => ScanBounds::Tag(stored.into()),
        },
        ScanBounds::Prefix(prefix) => ScanBounds::Prefix(key_of_view(prefix)),
        ScanBounds::Range(from, to) => ScanBounds::Range(from.as_ref().map(key_of_view), to.as_ref().map(key_of_view)),
    }
}

/// The keys that a scan of a view has to visit, for bounds in their stored form. All rows of a tag begin with it, so
/// the scan and its cursors need not touch the other tags of the slot. A lookup visits at most the keys of its tag.
pub fn scanned_in_view(bounds: &ScanBounds) -> ScanBounds {
    match bounds.unfiltered() {
        ScanBounds::Tag(tag) if !tag.is_empty() => ScanBounds::Prefix([b"{", &tag[..], b"}"].concat().into()),
        ScanBounds::Lookup(lookup) => ScanBounds::Prefix(format!("{{{}}}", lookup.tag()).into()),
        other => other.clone(),
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;
    #[test]
    fn raw_and_percent_encoded_tags_select_the_same_rows_of_a_view() {
        for (written, tag) in [
            ("spare parts", "spare%20parts"),
            ("spare%20parts", "spare%20parts"),
            ("Müller", "M%C3%BCller"),
            ("M%c3%bcller", "M%C3%BCller"),
            ("a/b", "a%2Fb"),
            ("50%", "50%25"),
            ("50%25", "50%25"),
            ("5% of a%20b", "5%25%20of%20a%2520b"),
            ("user-42", "user-42"),
            ("%", "%25"),
            ("%2", "%252"),
        ] {
            let bounds = |tag: &str| ScanBounds::Tag(Bytes::copy_from_slice(tag.as_bytes()));
            assert_eq!(bounds_of_view(&bounds(written)), bounds(tag), "{written}");
            let key = |tag: &str| Bytes::from(format!("{{{tag}}}:80/o 1"));
            assert_eq!(key_of_view(&key(written)), key(tag), "{written}");
        }
        for key in ["", "spare parts", "{spare parts", "{}x y", "x{a b}"] {
            let key = Bytes::from_static(key.as_bytes());
            assert_eq!(key_of_view(&key), key, "no row of a view has such a key");
        }
    }

    proptest! {
        #[test]
        fn view_tags_that_are_already_percent_encoded_stay_unchanged(value in prop::collection::vec(any::<u8>(), 1..12)) {
            let tag = percent_encoded(&value);
            prop_assert_eq!(&tag_named(tag.as_bytes())[..], tag.as_bytes());
        }

        /// Plain values are those that do not look encoded.
        #[test]
        fn the_view_tag_of_a_plain_value_is_its_percent_encoded_form(value in "[a-z ä/{}]{1,8}%?") {
            let tag = percent_encoded(value.as_bytes());
            prop_assert_eq!(&tag_named(value.as_bytes())[..], tag.as_bytes());
        }
    }
}
