//! Applies committed log entries, in the same way on every replica.

pub mod clients_ahead;
pub mod evaluate;
pub mod fence;
pub mod ledger;
pub mod machine;
pub mod outcomes;
pub mod redating;
pub mod scratch;
pub mod work_limits;
