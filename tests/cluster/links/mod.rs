//! Links, tested from outside: real runners use webhooks, directories, databases and brokers that the test owns.

mod connections;
mod faults;
mod files;
mod letters;
mod lifecycle;
mod long;
mod receiver;
mod records;
mod replaced;
mod servers;
mod site;
mod writers;
