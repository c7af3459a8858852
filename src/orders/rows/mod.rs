//! The rows of the service.
//!
//! | table | key | value |
//! |---|---|---|
//! | `orders` | order id | the order's document, with its trace (`document`) |
//! | `orders_archive` | order id | the document, and the version that it had (`archive`) |
//! | `order_keys` | `key/BUSINESS KEY` | the order's id, and a digest of its submission (`reservation`) |
//! | `order_keys` | `request/REQUEST ID` | for a week: a digest of the submission under this request id |
//! | `order_keys` | `{USER}/moved/ORDER ID` | empty: the order has moved from this user to another one |
//! | `order_keys` | `currency/DIGEST` | the currency in which a user's plain balance has paid (`submissions::balances`) |
//! | `order_keys` | `shop/steps`, `shop/timeouts_off`, `shop/kept_fields`, `shop/rewound_ms`, `shop/format` | the settings of the shop |
//! | `product_stock`, `user_balances` | product id; user id or `{USER}/CURRENCY` | a decimal integer: pieces, or hundredths |
//! | `trivet.erasures` | `ORDER ID/DIGEST` | that a user was erased from this order (`erasure::record`) |
//!
//! `upgrade::previous` describes the rows of earlier releases.

pub mod digest;
pub mod document;
pub mod keys;
pub mod reservation;
