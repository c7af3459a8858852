//! Tests real `trivet` processes on free loopback ports, under faults.
//!
//! Each test bootstraps a cluster in its own directory and uses it as users do: by the command line, the Rust client
//! and bare gRPC. It causes the faults of the real world: kill -9, SIGSTOP, lost disks, flipped bits, garbage on a
//! port. The harness names them in the terms of the domain: `cluster.kill(2)`, `cluster.wipe(3)`,
//! `cluster.healthy().await`. When a test fails, it prints the ends of the nodes' logs and keeps their directory.
//!
//! A test that is not ignored belongs to the first tier: it is cheap with an unoptimised binary, and needs neither root
//! nor a foreign program. Every other test names its slice. Tests wait for counts and conditions, and give calls a long
//! deadline. A test that sets an upper bound on real time belongs to the slice `timing`, whose tests run alone.
//!
//! Some tests repeat their fault. `TRIVET_ROUNDS` multiplies the number of repetitions; `tests/faults/run` sets it for
//! long runs.
#![allow(clippy::disallowed_methods, reason = "the harness runs in real time, outside of the program that it tests")]

mod addresses;
mod apply;
mod attached_effects;
mod backups;
mod bad_bytes;
mod bad_disks;
mod bad_documents;
mod bad_neighbours;
mod batched_gets;
mod batches;
mod bench;
mod canaries;
mod capacity;
mod carriers;
mod changes;
mod checkouts;
mod clocks;
mod command_line;
mod connections;
mod console;
mod copies;
mod dead_rows;
mod deployment;
mod documents;
mod drills;
mod dumb_client;
mod edits;
mod elastic;
mod erasure;
mod expired_space;
mod failed_syncs;
mod failures;
mod filters;
mod first_steps;
mod follower;
mod harness;
mod histories;
mod hot_keys;
mod http;
mod http_mistakes;
mod imports;
mod incomplete_views;
mod joined_view_lifecycle;
mod large_answers;
mod leases;
mod limits;
mod link_nodes;
mod links;
mod list_costs;
mod load;
mod locality;
mod long;
mod lookups;
mod losses;
mod memory_budget;
mod merchant;
mod merges;
mod mirror;
mod moments;
mod monitoring;
mod names;
mod near_cache;
mod order_books;
mod order_costs;
mod order_imports;
mod order_placement;
mod order_tables;
mod order_views;
mod orders;
mod overload;
mod queue_priorities;
mod queue_streams;
mod queues;
mod quotas;
mod recovery;
mod refusals;
mod rejoining;
mod repeats;
mod request_cost;
mod restores;
mod rules;
mod scans;
mod scripts;
mod security;
mod self_checks;
mod settings;
mod shoppers;
mod sick_nodes;
mod snapshots;
mod splits;
mod spread;
mod stored_bytes;
mod switches;
mod table_sets;
mod tables;
mod together;
mod transactions;
mod view_kinds;
mod view_warnings;
mod views;
mod views_of_sql_rows;
mod zones;
