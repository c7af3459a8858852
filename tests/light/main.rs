//! The Rust program of docs/start.md, which `build.rs` takes from that page.

include!(concat!(env!("OUT_DIR"), "/tutorial.rs"));
