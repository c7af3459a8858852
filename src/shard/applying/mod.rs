//! Applies committed log entries, in the same way on every replica.

pub mod machine;
pub mod ledger;
pub mod evaluate;
pub mod scratch;
pub mod outcomes;
pub mod work_limits;
pub mod redating;
pub mod clients_ahead;
pub mod fence;
