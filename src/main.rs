//! The `trivet` binary: it runs a node and contains all command-line tools.

#[macro_use]
extern crate trivet_cli;

mod commands;

use std::process::ExitCode;

use tikv_jemallocator::Jemalloc;
use trivet::ops::CountingAllocator;

/// RocksDB and the server allocate from many threads at once. jemalloc keeps allocation fast and resident memory small.
#[global_allocator]
static ALLOCATOR: CountingAllocator<Jemalloc> = CountingAllocator(Jemalloc);

fn main() -> ExitCode {
    if let Some(code) = trivet_cli::common::supervisor::run_if_requested() {
        return code;
    }
    #[cfg(feature = "planted")]
    trivet::runtime::planted::plant_from_environment();

    let arguments: Vec<_> = std::env::args_os().collect();
    commands::Cli::from_arguments(&arguments).unwrap_or_else(|error| error.exit()).run().into()
}
