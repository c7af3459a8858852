//! Reports what the nodes have left, whether the cluster survives a loss, and how many nodes it needs.
//!
//! Each node measures itself (`usage`, `growth`). Any node can collect these measurements (`survey`), so a report needs
//! no quorum. The rest is a pure function of the resulting `inventory`:
//!
//! - `work` divides a node's measured processor time among its replicas.
//! - `loss` removes a node or a zone, and moves its work and its data as the cluster would.
//! - `size` derives the number of nodes, and steadies it for autoscalers.
//! - `report` puts the results together.
//!
//! Nothing is stored, and nothing here changes the cluster. Out of scope: memory, the network, and the speed of disks.

mod growth;
mod inventory;
mod loss;
mod report;
mod size;
mod survey;
#[cfg(test)]
mod tests;
mod usage;
mod work;

pub use survey::{Capacity, UsageAsk};
pub use usage::{DiskReading, ProcessorReading};
