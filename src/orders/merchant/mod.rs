//! The calls that concern all orders of a shop: pages by status and time, counts and exports.
//!
//! Each reads views where the shop has them, and otherwise scans the tables.
//!
//! | file | job |
//! |---|---|
//! | `query` | which orders a call concerns |
//! | `index`, `index_lists` | the optional views that spare pages and counts a scan |
//! | `positions` | finds the orders next to a position in time |
//! | `changed` | finds the orders that have changed since a time |
//! | `paging` | pages in both directions |
//! | `scans` | a series of scans that continues over several calls |
//! | `count`, `export` | counts, and the orders at one moment |

mod changed;
mod count;
mod export;
pub mod index;
mod index_lists;
mod paging;
pub mod positions;
mod query;
pub mod scans;

pub use paging::goes_back;
