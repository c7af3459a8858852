//! Converts between the protobuf messages of orders and plain values, in both directions. An error names the field that
//! cannot be converted. The limits are in `checks`.

mod order;
mod received_requests;
mod received_responses;
mod refusals;
mod sent_requests;
mod sent_responses;
#[cfg(test)]
mod tests;

pub use order::status_number;
pub use refusals::{refusal_by_order, status_of_refusal};
pub use sent_responses::refusal_of_checkout;
