//! Links the RocksDB that `cluster/rocksdb` compiles once for all profiles and target directories of a machine.
//!
//! This happens only in a checkout, whose `.cargo/config.toml` requests it. Elsewhere, as in `cargo install --git` or
//! in a program that depends on Trivet, librocksdb-sys compiles its own copy.

use std::env;
use std::process::{Command, Stdio};

/// The value of `ROCKSDB_LIB_DIR` in `.cargo/config.toml`.
const REQUEST: &str = "provided-by-trivet-storage";
const SCRIPT: &str = "../../cluster/rocksdb";

fn main() {
    println!("cargo::rustc-check-cfg=cfg(shared_rocksdb)");
    println!("cargo::rerun-if-env-changed=ROCKSDB_LIB_DIR");
    println!("cargo::rerun-if-env-changed=ROCKSDB_COMPILE");

    let compiles_itself = matches!(variable("ROCKSDB_COMPILE").to_lowercase().as_str(), "1" | "true");
    let directory = variable("ROCKSDB_LIB_DIR");
    let is_requested = directory == REQUEST;
    // A user can also run the script, and name the directory that it prints.
    if compiles_itself || !(is_requested || directory.contains("/trivet/rocksdb/")) {
        return;
    }

    println!("cargo::rustc-cfg=shared_rocksdb");
    if is_requested {
        match compile() {
            Ok(directory) => link(&directory),
            Err(cause) => println!("cargo::error={cause}. Set ROCKSDB_COMPILE=1, and cargo compiles RocksDB itself."),
        }
    }
}

/// The value of an environment variable; empty if it is not set.
fn variable(name: &str) -> String {
    env::var(name).unwrap_or_default()
}

/// Compiles RocksDB unless the cache has it, and returns the directory of the library.
fn compile() -> Result<String, String> {
    if variable("TARGET") != variable("HOST") || variable("CARGO_CFG_TARGET_OS") != "linux" {
        return Err("cluster/rocksdb compiles only on Linux, and only for this machine".to_owned());
    }

    let mut script = Command::new(SCRIPT);
    script.args(["DEP_ROCKSDB_CARGO_MANIFEST_DIR", "DEP_LZ4_INCLUDE", "DEP_ZSTD_INCLUDE"].map(variable));
    let output = script.stderr(Stdio::inherit()).output().map_err(|error| format!("cluster/rocksdb: {error}"))?;
    if !output.status.success() {
        return Err("cluster/rocksdb failed; run it to see why".to_owned());
    }
    Ok(String::from_utf8_lossy(&output.stdout).trim().to_owned())
}

fn link(directory: &str) {
    println!("cargo::rerun-if-changed={SCRIPT}");
    // Cargo runs this script again if the cache was removed.
    println!("cargo::rerun-if-changed={directory}/librocksdb.a");

    println!("cargo::rustc-link-search=native={directory}");
    // GNU ld reads each archive once, and this one precedes the crate `rocksdb`, which calls it.
    println!("cargo::rustc-link-lib=static:-bundle,+whole-archive=rocksdb");
}
