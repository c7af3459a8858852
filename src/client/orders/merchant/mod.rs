//! The calls that concern all orders of a shop: pages by status and time, counts, exports, and the erasure of a user.
//!
//! None of them needs a view, so a shop that makes none of these calls pays nothing for them.
//!
//! | file | job |
//! |---|---|
//! | `selection` | which orders a call concerns, as filters of scans |
//! | `index` | the optional views that spare pages and counts a scan |
//! | `positions` | finds the orders next to a position in time |
//! | `paging` | pages in both directions |
//! | `scans` | a series of scans that continues over several calls |
//! | `export` | counts and exports |
//! | `erasure` | erases a user |
//! | `convert` | the protobuf messages of these calls |

mod convert;
mod erasure;
mod export;
pub(super) mod index;
mod paging;
mod positions;
mod scans;
mod selection;

pub use erasure::{EraseParams, Erased};
pub use export::{Counted, ScanParams};
pub use paging::{OrderPage, PageParams};
pub use selection::Selection;
