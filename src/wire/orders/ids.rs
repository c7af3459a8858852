//! Generates ids, and derives the keys that they lead to.
//!
//! A generated id ends in four digits that choose its slot, so that the rows of one call can share a Raft group. Only speed
//! depends on that: imported orders have ids in any slot.

use bytes::Bytes;
use trivet_base::keyspace::{ID_DIGITS, ending_in_slot, slot, slot_of_partition};
use trivet_base::runtime::random_u64;
use trivet_base::types::{percent_encoded, push_percent_encoded};

/// Prefix of all order ids.
const ORDER_PREFIX: &str = "o-";

/// Number of random digits in an order id: 60 bits.
const RANDOM_DIGITS: usize = 12;
/// Number of further digits, which choose its slot.
const SLOT_DIGITS: usize = 4;

/// Generates an order id in the slot of its user. The id may be in use.
pub fn new_order_id(user_id: &str) -> String {
    let mut id = String::with_capacity(ORDER_PREFIX.len() + RANDOM_DIGITS + SLOT_DIGITS);
    id.extend(ORDER_PREFIX.chars().chain(random_digits()));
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

/// The key of the row for a user or product, in views that have one row for each.
pub fn view_row(id: &str) -> Bytes {
    format!("{{{}}}", percent_encoded(id.as_bytes())).into()
}

/// The key of the row that reserves a business key.
pub fn reservation(business_key: &str) -> Bytes {
    prefixed("key/", business_key)
}

/// The key of the row that claims a request id.
pub fn claim(request_id: &str) -> Bytes {
    prefixed("request/", request_id)
}

fn prefixed(prefix: &str, id: &str) -> Bytes {
    let mut key = String::with_capacity(prefix.len() + id.len());
    key.push_str(prefix);
    push_percent_encoded(&mut key, id.as_bytes());
    key.into()
}

#[cfg(test)]
mod tests {
    use trivet_base::keyspace::tag;

    use super::*;

    #[test]
    fn all_generated_keys_lie_in_the_slot_of_the_user() {
        for user in ["ana", "Müller", "a}b", "{a}", "42", "50%25"] {
            let key = key_for(user, "{cart} 23");
            for row in [new_order_id(user).into(), reservation(&key), claim(&new_request_id(&key))] {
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
        for key in [reservation("{x}"), claim("{x}")] {
            assert_eq!(tag(&key), key, "the whole key is the tag");
        }
        assert_ne!(reservation("x"), claim("x"));
    }
}
