//! Keys of the rows, and checks of the ids that they contain.
//!
//! The *tag* of a key determines its shard: the part in braces or, without braces, the whole key. The key of an order's
//! row is the order id. The key of its fence, a row that archiving leaves (see `archive`), has the order id in braces.
//! So both rows are in the same shard and can be written in one batch.
//!
//! The tag of a view's row is a field of the document, percent-encoded. So braces and slashes in the field have no
//! special meaning.
//!
//! Generated ids end in four digits that choose their slot, so that the rows of one call can share a Raft group. Only
//! speed depends on that: imported orders and those of released clients have ids in any slot.

use std::fmt::Display;

use bytes::Bytes;
use trivet_base::keyspace::{ID_DIGITS, ending_in_slot, slot, slot_of_partition};
use trivet_base::runtime::random_u64;
use trivet_base::types::{Error, Result, percent_encoded};

/// Maximum length of user ids, product ids and business keys, in bytes.
pub const ID_BYTES_MAX: usize = 256;
/// Maximum length of request ids, order ids and the names in traces, in bytes.
pub const NAME_BYTES_MAX: usize = 128;
/// Maximum length of the note on a step, in bytes.
pub const NOTE_BYTES_MAX: usize = 1_024;

/// The key of the shop's named steps in the table `orders`. No order id has a slash.
pub const STEPS: &str = "{/shop}/steps";
/// The key of the whole steps, if [`STEPS`] can have only a part of them.
pub const WHOLE_STEPS: &str = "{/shop}/whole_steps";
/// The key of the row of the table `orders` that exists while the nodes run the timeouts of checkouts.
pub const EXPIRY: &str = "{/shop}/expiry";

/// The keys of the shop's settings in the table `orders`.
pub const SETTING_KEYS: [&str; 3] = [STEPS, WHOLE_STEPS, EXPIRY];

/// Prefix of all order ids.
const ORDER_PREFIX: &str = "o-";
/// Number of random digits in an order id: 60 bits. Four more digits choose its slot.
const RANDOM_DIGITS: usize = 12;

/// Generates an order id in the slot of its user. The id may be in use: `create` says what happens then.
pub fn new_order_id(user_id: &str) -> String {
    let mut id: String = ORDER_PREFIX.chars().chain(random_digits()).collect();
    id.extend(ending_in_slot(id.as_bytes(), slot_of_partition(user_id)));
    id
}

/// Derives a business key that is stored beside the orders of its user, such as `ana/cart-23~383c`. One Raft group can
/// then create the order. The same arguments always give the same key, and different arguments never do.
///
/// The result is another business key than `key`. Use it only for carts that were never submitted under `key`.
pub fn key_for(user: &str, key: &str) -> String {
    // The digits alone would not keep apart two users of one slot. The encoded user has no slash.
    let mut business_key = format!("{}/{key}~", percent_encoded(user.as_bytes()));
    business_key.extend(ending_in_slot(&reservation(&business_key), slot_of_partition(user)));
    business_key
}

/// Generates a request id for a submission, from 120 random bits. It is stored beside the business key, so it adds no
/// shard to the transaction.
pub fn new_request_id(business_key: &str) -> String {
    let mut id: String = random_digits().chain(random_digits()).collect();
    id.extend(ending_in_slot(&claim(&id), slot(&reservation(business_key))));
    id
}

fn random_digits() -> impl Iterator<Item = char> {
    let bits = random_u64();
    (0..RANDOM_DIGITS).map(move |at| char::from(ID_DIGITS[(bits >> (5 * at)) as usize & 31]))
}

/// Rejects a text that cannot be an order id.
pub fn check_order_id(id: &str) -> Result<()> {
    check_text("the order id", id, NAME_BYTES_MAX)?;
    if id.bytes().any(|byte| matches!(byte, b'{' | b'}' | b'/') || !byte.is_ascii_graphic()) {
        return Err(Error::invalid("an order id consists of visible ASCII characters without braces and slashes"));
    }
    Ok(())
}

/// Rejects a text that is empty or too long.
pub fn check_text(what: impl Display, text: &str, bytes_max: usize) -> Result<()> {
    if text.is_empty() {
        return Err(Error::invalid(format!("{what} is missing")));
    }
    check_length(what, text, bytes_max)
}

/// Rejects a text that is too long.
pub fn check_length(what: impl Display, text: &str, bytes_max: usize) -> Result<()> {
    if text.len() > bytes_max {
        return Err(Error::invalid(format!("{what} has {} bytes; at most {bytes_max} are allowed", text.len())));
    }
    Ok(())
}

/// The tag that all view rows of a user or product have.
pub fn view_tag(id: &str) -> Bytes {
    percent_encoded(id.as_bytes()).into()
}

/// The key of the row for a user or product, in views that have one row for each.
pub fn view_row(id: &str) -> Bytes {
    format!("{{{}}}", percent_encoded(id.as_bytes())).into()
}

/// The key of the row that reserves a business key.
pub fn reservation(business_key: &str) -> Bytes {
    ["key/", percent_encoded(business_key.as_bytes()).as_str()].concat().into()
}

/// The key of the row that stores the submission made under a request id.
pub fn claim(request_id: &str) -> Bytes {
    ["request/", percent_encoded(request_id.as_bytes()).as_str()].concat().into()
}

/// Like [`claim`], for a request id that belongs to one caller.
pub fn claim_of(owner: &str, request_id: &str) -> Bytes {
    format!("request/{}/{}", percent_encoded(owner.as_bytes()), percent_encoded(request_id.as_bytes())).into()
}

/// The key of an order's row.
pub fn order(order_id: &str) -> Bytes {
    Bytes::copy_from_slice(order_id.as_bytes())
}

/// The key of the fence, which stops a delayed write from restoring an archived order.
pub fn fence(order_id: &str) -> Bytes {
    format!("{{{order_id}}}/archived").into()
}

/// The key of the row that lists what a checkout has taken. It lies in the shard of the order.
pub fn taken(order_id: &str) -> Bytes {
    ["{", order_id, "}/taken"].concat().into()
}

/// The order id in a key that [`taken`] has made; `None` for all other keys.
pub fn order_of_taken(key: &[u8]) -> Option<&str> {
    std::str::from_utf8(key).ok()?.strip_prefix('{')?.strip_suffix("}/taken")
}

/// Whether a row of the table `orders` is no order: a fence, what a checkout has taken, or a setting of the shop.
pub fn is_fence(key: &[u8]) -> bool {
    key.first() == Some(&b'{')
}

#[cfg(test)]
mod tests {
    use trivet_base::keyspace::tag;

    use super::*;

    #[test]
    fn the_row_that_archiving_leaves_is_in_the_same_shard_as_the_order() {
        let id = new_order_id("ana");
        assert_eq!(id.len(), "o-4hn01kmy9fksvd3z".len());
        assert!(check_order_id(&id).is_ok(), "{id}");
        assert_eq!(tag(&order(&id)), tag(&fence(&id)));
        assert!(is_fence(&fence(&id)) && !is_fence(&order(&id)));
        assert_ne!(id, new_order_id("ana"));
    }

    #[test]
    fn all_generated_keys_lie_in_the_slot_of_the_user() {
        for user in ["ana", "Müller", "a}b", "{a}", "42", "50%25"] {
            let key = key_for(user, "{cart} 23");
            for row in [order(&new_order_id(user)), reservation(&key), claim(&new_request_id(&key))] {
                assert_eq!(slot(&row), slot(&view_row(user)), "{row:?}");
            }
        }
    }

    /// If these keys change, a repeated submission creates a second order.
    #[test]
    fn derived_business_keys_are_stable() {
        assert_eq!(key_for("ana", "cart-23"), "ana/cart-23~383c");
        assert_eq!(key_for("Müller", "{a} b"), "M%C3%BCller/{a} b~3g4r");
    }

    #[test]
    fn two_users_of_one_slot_get_different_business_keys() {
        let neighbour = trivet_base::keyspace::beside("user-", "ana").expect("valid");
        assert_ne!(key_for("ana", "cart-1"), key_for(&neighbour, "cart-1"));
    }

    #[test]
    fn braces_in_ids_do_not_define_a_tag() {
        assert_eq!(tag(&view_row("a}b")), b"a%7Db");
        assert_eq!(tag(&view_row("a}b")), view_tag("a}b"));
        for key in [reservation("{x}"), claim("{x}")] {
            assert_eq!(tag(&key), key, "the whole key is the tag");
        }
        assert_ne!(reservation("x"), claim("x"));
    }

    #[test]
    fn invalid_and_too_long_ids_are_rejected() {
        for wrong in ["", "a b", "{a}", "a/b", "ä", "a\n"] {
            assert!(check_order_id(wrong).is_err(), "{wrong:?}");
        }
        assert!(check_text("it", &"x".repeat(256), ID_BYTES_MAX).is_ok());
        let long = check_text("it", &"x".repeat(257), ID_BYTES_MAX).expect_err("too long");
        assert_eq!(long.message, "it has 257 bytes; at most 256 are allowed");
        assert_eq!(check_text("it", "", 5).expect_err("empty").message, "it is missing");
    }
}
