//! The `trivet` binary: it runs a node and contains all command-line tools.
//!
//! The commands in this folder need the server: `serve` and `dev` run a node, and `debug` opens the data directories of
//! stopped nodes. `completions` and `man` describe the whole command line. All other commands come from `trivet_cli`
//! and `trivet_bench`, which use only the client.

#[macro_use]
extern crate trivet_cli;

mod command_line;
mod completions;
mod debug;
mod dev;
mod overview;
mod serve;

use std::process::ExitCode;

use tikv_jemallocator::Jemalloc;
use trivet_server::ops::CountingAllocator;

/// RocksDB and the server allocate from many threads at once. jemalloc keeps allocation fast and resident memory small.
#[global_allocator]
static ALLOCATOR: CountingAllocator<Jemalloc> = CountingAllocator(Jemalloc);

fn main() -> ExitCode {
    if let Some(code) = trivet_cli::common::supervisor::run_if_requested() {
        return code;
    }
    #[cfg(feature = "planted")]
    trivet_base::runtime::planted::plant_from_environment();

    let arguments: Vec<_> = std::env::args_os().collect();
    command_line::Cli::from_arguments(&arguments).unwrap_or_else(|error| error.exit()).run().into()
}
