//! Fuzzes the decoders of Raft's stored data and messages: entries, votes, log ids, applied positions, requests and
//! responses.
//!
//! The decoders are private to `trivet-raft`, so the properties are in `src/raft/fuzz.rs`.
#![no_main]

mod support;

use libfuzzer_sys::fuzz_target;

fuzz_target!(|data: &[u8]| support::with_memory_limit(data, 1 << 20, trivet_raft::fuzz::check));
