//! Changes an order.
//!
//! | file | job |
//! |---|---|
//! | `state`, `steps` | which statuses and named steps can follow each other |
//! | `update` | the order after a request |
//! | `refunds`, `payments` | its money: refunds, returned items, and payments after a cancellation |
//! | `stock` | what a change does with the stock of a checkout |
//! | `transition` | reads the order, and writes the result |

mod payments;
mod refunds;
pub mod state;
pub mod steps;
pub mod stock;
mod transition;
pub mod update;
