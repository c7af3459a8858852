//! Checks that the processor has the instructions for which RocksDB was compiled.

use std::io;

use super::Error;

/// Fails if RocksDB would end the process with SIGILL on this processor. Call it before a store is opened.
pub fn check_processor() -> Result<(), Error> {
    match missing().filter(|_| trivet_storage::NEEDS_CHECKSUM_INSTRUCTIONS) {
        None => Ok(()),
        Some(name) => Err(Error::System {
            what: format!("this processor lacks {name}, which this build uses for checksums"),
            source: io::Error::other(
                "give a virtual machine the processor type `host`, or Westmere or newer; \
                 or build with `ROCKSDB_COMPILE=1 cargo build --release`, which runs on every processor",
            ),
        }),
    }
}

#[cfg(target_arch = "x86_64")]
fn missing() -> Option<&'static str> {
    let needed =
        [("SSE 4.2", is_x86_feature_detected!("sse4.2")), ("PCLMULQDQ", is_x86_feature_detected!("pclmulqdq"))];
    needed.into_iter().find(|(_, present)| !present).map(|(name, _)| name)
}

/// On ARM, RocksDB tests the processor itself.
#[cfg(not(target_arch = "x86_64"))]
fn missing() -> Option<&'static str> {
    None
}
