//! Fuzzes the decoders of what a shard stores besides rows: proposals, outcomes of requests, and applied states.
//!
//! The decoders are private to `trivet-shard`, so the properties are in `src/shard/fuzz.rs`.
#![no_main]

mod support;

use libfuzzer_sys::fuzz_target;

fuzz_target!(|data: &[u8]| support::with_memory_limit(data, 1 << 20, trivet_shard::fuzz::check));
