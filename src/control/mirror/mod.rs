//! Changes the mirror row, and reads what the runners report about the pair.
//!
//! As for links, nodes call neither a runner nor the other cluster. Runners and commands request each step (`changes`).
//! `reports` combines the row with the cut and the statuses in `trivet.links`, and `problems` judges the result.
//! `survey` asks the shards for what a cut needs besides their rows.

mod changes;
mod problems;
mod reports;
mod survey;

pub use changes::{MirrorAsk, change_here, keep_releasing};
pub use problems::findings;
