//! Moves a text into a chosen slot by appending four digits.
//!
//! CRC-32 is linear: replacing the ending `0000` by another one flips the same bits of the slot, whatever text precedes
//! it. A table knows the flips of the last three digits. It has 42 % of all flips, and the first digit leads to one of
//! them. So an ending costs 2.5 look-ups on average, and 23 at most.
//!
//! Programs store the results, and derive them again. So the choice among the possible endings must never change, and
//! the libraries for Python and TypeScript make the same one.

use std::sync::LazyLock;

use super::tag::{explicit_tag, slot_of_tag};
use crate::types::{Error, Result, Slot, percent_encoded};

/// The digits of generated ids: Crockford's base 32, which leaves out letters that look like others.
pub const ID_DIGITS: &[u8; 32] = b"0123456789abcdefghjkmnpqrstvwxyz";

static FLIPS: LazyLock<SlotFlips> = LazyLock::new(SlotFlips::new);

/// The bits of a slot that digits flip, compared with zeros in their places.
struct SlotFlips {
    /// The flip of each first digit.
    of_first: [u16; 32],
    /// For each flip, the alphabetically last three final digits that cause it.
    tails: Vec<Option<[u8; 3]>>,
}

impl SlotFlips {
    fn new() -> SlotFlips {
        let flips_at = |place: usize| {
            ID_DIGITS.map(|digit| {
                let mut ending = *b"0000";
                ending[place] = digit;
                slot_of_tag(&ending).0 ^ slot_of_tag(b"0000").0
            })
        };
        let [of_first, of_second, of_third, of_fourth] = [0, 1, 2, 3].map(flips_at);

        let mut tails = vec![None; 1 << u16::BITS];
        for second in 0..ID_DIGITS.len() {
            for third in 0..ID_DIGITS.len() {
                for (&last, flip) in ID_DIGITS.iter().zip(of_fourth) {
                    let flip = of_second[second] ^ of_third[third] ^ flip;
                    tails[usize::from(flip)] = Some([ID_DIGITS[second], ID_DIGITS[third], last]);
                }
            }
        }
        SlotFlips { of_first, tails }
    }
}

/// Appends four digits to `text`, so that the result, as a key, lies in the slot of the view rows of `tag`. `tag` is the
/// value as the document has it, such as `Müller` or `42`. The same arguments always give the same result, but two
/// tags can give the same digits: `text` must be unique by itself.
///
/// Errors: `INVALID_REQUEST` if `tag` is empty, or if `text` has a tag in braces, which alone decides its slot.
pub fn beside(text: &str, tag: &str) -> Result<String> {
    if tag.is_empty() {
        return Err(Error::invalid("the tag is empty: name the owner of the id, such as a user"));
    }
    if explicit_tag(text.as_bytes()).is_some() {
        return Err(Error::invalid("the text has a tag in braces, which alone decides its slot: remove the braces"));
    }
    Ok(text.chars().chain(ending_in_slot(text.as_bytes(), slot_of_partition(tag))).collect())
}

/// The slot of the view rows whose `partition_by` field has this text.
pub fn slot_of_partition(text: &str) -> Slot {
    slot_of_tag(percent_encoded(text.as_bytes()).as_bytes())
}

/// The digits that move `key` into `slot` when they are appended. `key` must have no tag in braces.
pub fn ending_in_slot(key: &[u8], slot: Slot) -> [char; 4] {
    assert!(explicit_tag(key).is_none(), "no ending changes the slot of a key with a tag in braces");
    let needed = slot_of_tag(&[key, b"0000"].concat()).0 ^ slot.0;

    let ending = ID_DIGITS.iter().zip(FLIPS.of_first).find_map(|(&first, flip)| {
        let [second, third, fourth] = FLIPS.tails[usize::from(needed ^ flip)]?;
        Some([first, second, third, fourth])
    });
    ending.expect("four digits reach every slot").map(char::from)
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;
    use crate::keyspace::slot;
    use crate::types::Reason;

    /// The tests of the other libraries have the same checksum.
    #[test]
    fn every_slot_has_a_stable_ending() {
        let mut endings = String::new();
        for wanted in (0..=u16::MAX).map(Slot) {
            let ending = String::from_iter(ending_in_slot(b"id-", wanted));
            assert_eq!(slot(format!("id-{ending}").as_bytes()), wanted);
            endings += &ending;
        }
        assert_eq!(crc32fast::hash(endings.as_bytes()), 672_596_535);
    }

    #[test]
    fn tags_are_encoded_as_in_views() {
        for (tag, row, id) in [
            ("ana", "{ana}", "invoice-7-0etg"),
            ("Müller", "{M%C3%BCller}", "invoice-7-0tff"),
            ("a}b", "{a%7Db}", "invoice-7-1rvc"),
            ("42", "{42}", "invoice-7-2ng1"),
        ] {
            assert_eq!(beside("invoice-7-", tag).as_deref(), Ok(id));
            assert_eq!(slot(id.as_bytes()), slot(row.as_bytes()));
        }
    }

    #[test]
    fn an_empty_tag_and_a_text_with_its_own_tag_are_rejected() {
        for (text, tag) in [("id-", ""), ("{ana}-", "ana"), ("a}b{c}", "ana")] {
            assert_eq!(beside(text, tag).map_err(|error| error.reason), Err(Reason::InvalidRequest), "{text}");
        }
    }

    proptest! {
        #[test]
        fn any_text_gets_the_slot_of_any_tag(text in r"[^{]{0,20}(\{|\{\}\{a\})?", tag in ".{1,12}") {
            let id = beside(&text, &tag).expect("no tag in braces");
            let row = format!("{{{}}}", percent_encoded(tag.as_bytes()));
            prop_assert_eq!(slot(id.as_bytes()), slot(row.as_bytes()));
            prop_assert_eq!(&id[..id.len() - 4], text);
        }
    }
}
