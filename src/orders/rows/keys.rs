//! The keys of the rows. Ids in them are percent-encoded, so their braces and slashes have no special meaning.

use bytes::Bytes;
use trivet_base::keyspace::{ending_in_slot, slot};
use trivet_base::transient;
use trivet_base::types::percent_encoded;
use trivet_wire::orders::ids;

use super::digest::digest_of;

pub use trivet_wire::orders::ids::reservation;

/// The shop's named steps, in `order_keys`.
pub const STEPS: &str = "shop/steps";
/// The row of `order_keys` that exists while the nodes must not run the timeouts of checkouts.
pub const TIMEOUTS_OFF: &str = "shop/timeouts_off";
/// The row of `order_keys` that says how far the upgrade to the current format has come.
pub const FORMAT: &str = "shop/format";
/// The row of `order_keys` that says when a restore or a rollback has last taken the orders back in time.
pub const REWOUND: &str = "shop/rewound_ms";
/// The row of `order_keys` with the own fields that an erasure keeps.
pub const KEPT_FIELDS: &str = "shop/kept_fields";

/// The key under which earlier releases keep the named steps in `orders`. Exported files have them under this key too.
pub const PREVIOUS_STEPS: &str = "{/shop}/steps";
/// The key of the whole steps, if [`PREVIOUS_STEPS`] has only a part of them.
pub const PREVIOUS_WHOLE_STEPS: &str = "{/shop}/whole_steps";
/// The row of `orders` that exists while the nodes of earlier releases run the timeouts.
pub const PREVIOUS_EXPIRY: &str = "{/shop}/expiry";
/// The keys of the settings that earlier releases keep in `orders`.
pub const PREVIOUS_SETTINGS: [&str; 3] = [PREVIOUS_STEPS, PREVIOUS_WHOLE_STEPS, PREVIOUS_EXPIRY];

/// The key of an order's row, as a [`transient`] string.
pub fn order(order_id: &str) -> Bytes {
    transient::copy(order_id.as_bytes())
}

/// The key of the row that claims a request id, which can belong to one caller.
pub fn claim(owner: Option<&str>, request_id: &str) -> Bytes {
    let Some(owner) = owner else { return ids::claim(request_id) };
    format!("request/{}/{}", percent_encoded(owner.as_bytes()), percent_encoded(request_id.as_bytes())).into()
}

/// The key of the row that leads an erasure from a user to an order that has moved away.
pub fn moved(former_user_id: &str, order_id: &str) -> Bytes {
    format!("{{{}}}/moved/{order_id}", percent_encoded(former_user_id.as_bytes())).into()
}

/// The order id in a key that [`moved`] has made.
pub fn order_of_moved(key: &[u8]) -> Option<&str> {
    Some(std::str::from_utf8(key).ok()?.split_once("}/moved/")?.1)
}

/// The tag of all rows of a user, in the views and in `order_keys`.
pub fn user_tag(user_id: &str) -> Bytes {
    percent_encoded(user_id.as_bytes()).into()
}

/// The key of a user's balance in a currency, or of the plain one.
pub fn balance(user_id: &str, currency: Option<&str>) -> String {
    currency.map_or_else(|| user_id.to_owned(), |currency| format!("{{{user_id}}}/{currency}"))
}

/// The key of the row that names the currency in which a user's plain balance pays. It lies in the slot of that balance.
///
/// An erasure leaves the balance, so this row must stay too. That is why it has only a digest of the user's id.
pub fn balance_currency(user_id: &str) -> Bytes {
    let mut key = format!("currency/{}", digest_of(&[user_id]));
    key.extend(ending_in_slot(key.as_bytes(), slot(balance(user_id, None).as_bytes())));
    key.into()
}
