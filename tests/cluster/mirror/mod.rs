//! The mirror, tested from outside on a pair of real clusters with real runners.

mod backups;
mod commands;
mod cuts;
mod features;
mod following;
mod load;
mod model;
mod monitoring;
mod old_disks;
mod orders;
pub mod pair;
mod probes;
mod promises;
mod reads;
mod roles;
mod security;
mod takeovers;
mod timeouts;
mod views;
