//! Changes an order.
//!
//! | file | job |
//! |---|---|
//! | `state`, `steps` | which statuses and named steps can follow each other |
//! | `update` | the order after a request |
//! | `stock` | what a change does with the stock of a checkout |
//! | `transition` | reads the order, and writes the result |

pub mod state;
pub mod steps;
pub mod stock;
mod transition;
pub mod update;
