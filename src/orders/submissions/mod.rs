//! The three ways in which an order comes to exist: a submission, a checkout and an import. Each is one transaction.

mod balances;
mod checkout;
mod create;
pub mod flaws;
pub mod import;
pub mod recent_sales;
