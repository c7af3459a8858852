//! Keys of the rows, and checks of the ids that they contain.
//!
//! The *tag* of a key determines its shard: the part in braces or, without braces, the whole key. The key of an order's
//! row is the order id. The key of its fence, a row that archiving leaves (see `archive`), has the order id in braces.
//! So both rows are in the same shard and can be written in one batch.
//!
//! The tag of a view's row is a field of the document, percent-encoded. So braces and slashes in the field have no
//! special meaning.

use bytes::Bytes;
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
/// The key of the row of the table `orders` that exists while the nodes run the timeouts of checkouts.
pub const EXPIRY: &str = "{/shop}/expiry";

/// Prefix of all order ids.
const ORDER_PREFIX: &str = "o-";
/// Characters of an order id: Crockford's base 32, which leaves out letters that look like others.
const DIGITS: &[u8; 32] = b"0123456789abcdefghjkmnpqrstvwxyz";
/// Number of characters after the prefix: 80 random bits.
const ORDER_DIGITS: usize = 16;

/// Generates an order id from 80 random bits. Even if the id is already in use, the existing order is safe: a new order
/// is only written if its row does not exist.
pub fn new_order_id() -> String {
    let mut id = String::from(ORDER_PREFIX);
    for half in [random_u64(), random_u64()] {
        id.extend((0..ORDER_DIGITS / 2).map(|at| char::from(DIGITS[(half >> (5 * at)) as usize & 31])));
    }
    id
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
pub fn check_text(what: &str, text: &str, bytes_max: usize) -> Result<()> {
    if text.is_empty() {
        return Err(Error::invalid(format!("{what} is missing")));
    }
    check_length(what, text, bytes_max)
}

/// Rejects a text that is too long.
pub fn check_length(what: &str, text: &str, bytes_max: usize) -> Result<()> {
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
    format!("key/{}", percent_encoded(business_key.as_bytes())).into()
}

/// The key of the row that stores the submission made under a request id.
pub fn claim(request_id: &str) -> Bytes {
    format!("request/{}", percent_encoded(request_id.as_bytes())).into()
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
    format!("{{{order_id}}}/taken").into()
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
        let id = new_order_id();
        assert_eq!(id.len(), ORDER_PREFIX.len() + ORDER_DIGITS);
        assert!(check_order_id(&id).is_ok(), "{id}");
        assert_eq!(tag(&order(&id)), tag(&fence(&id)));
        assert!(is_fence(&fence(&id)) && !is_fence(&order(&id)));
        assert_ne!(id, new_order_id());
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
