//! The calls that concern all orders of a shop: pages by status and time, counts, exports, and the erasure of a user.
//!
//! Each reads views where the shop has them, and otherwise scans the tables.
//!
//! | file | job |
//! |---|---|
//! | `query` | which orders a call concerns |
//! | `index`, `index_lists` | the optional views that spare pages and counts a scan |
//! | `positions` | finds the orders next to a position in time |
//! | `paging` | pages in both directions |
//! | `scans` | a series of scans that continues over several calls |
//! | `count`, `export` | counts, and the orders at one moment |
//! | `erasure` | erases a user |

mod count;
mod erasure;
mod export;
pub mod index;
mod index_lists;
mod paging;
pub mod positions;
mod query;
mod scans;

pub use erasure::erasure_needs;
pub use paging::goes_back;
