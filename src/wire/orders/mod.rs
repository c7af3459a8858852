//! Orders as plain values, and their protobuf messages. Clients and nodes share them. The crate `orders` has the rules by
//! which orders change.
//!
//! | file | job |
//! |---|---|
//! | `order`, `amount`, `status`, `own_fields`, `parsing` | an order and its JSON document |
//! | `money` | its money and its refunds |
//! | `steps` | the named steps of a shop |
//! | `requests`, `selection`, `results` | what calls take and return |
//! | `checks` | the limits of each request |
//! | `ids`, [`tables`] | generated ids, and the names of the tables |
//! | `messages`, [`encoded_page`] | the conversions from and to protobuf |

mod amount;
pub mod checks;
pub mod encoded_page;
pub mod ids;
mod messages;
mod money;
mod order;
pub mod own_fields;
mod parsing;
mod requests;
mod results;
mod selection;
mod status;
mod steps;
pub mod tables;

pub use amount::{Amount, WHOLE_DIGITS_MAX};
pub use ids::{key_for, new_request_id};
pub use messages::{refusal_by_order, refusal_of_checkout, status_number, status_of_refusal};
pub use money::{Money, Refund, ReturnedItem};
pub use order::{Change, Item, Order, Step, revision_after};
pub use own_fields::OwnFields;
pub use parsing::listed_order;
pub use requests::*;
pub use results::*;
pub use selection::{PageParams, ScanParams, Selection};
pub use status::Status;
pub use steps::{StepRule, Steps};
