//! Links, tested from outside: real runners send to a webhook and to a directory that the test owns.

mod connections;
mod faults;
mod files;
mod letters;
mod lifecycle;
mod long;
mod receiver;
mod records;
mod replaced;
mod site;
mod writers;
