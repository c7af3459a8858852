//! Links, tested from outside: real runners use webhooks, directories, databases and brokers that the test owns.

mod certificates;
pub mod commands;
mod connections;
mod declared;
mod faults;
mod feeds;
mod files;
mod first_copies;
#[cfg(feature = "kafka")]
mod kafka;
mod letters;
mod lifecycle;
mod listing;
mod long;
mod memory;
mod mysql;
mod postgres;
mod receiver;
mod records;
mod replaced;
pub mod servers;
mod site;
mod source_age;
mod sources;
mod write_behind;
mod writers;
