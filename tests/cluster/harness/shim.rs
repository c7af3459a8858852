//! Fails or slows the syncs of a node and shifts its wall clock, with the preloaded library of the jepsen harness.

use std::fs::OpenOptions;
use std::io::{Seek, SeekFrom, Write};
use std::path::PathBuf;
use std::process::Command;
use std::time::Duration;

use super::Cluster;

/// Control file from which the preloaded library of one node reads its settings.
pub struct Shim {
    control: PathBuf,
}

impl Shim {
    // Layout of the control file, as in `struct control` of the library.
    const SYNCS_TO_FAIL_AT: u64 = 0;
    const DELAY_AT: u64 = 4;
    const CLOCK_OFFSET_AT: u64 = 24;
    const FAILING_PATHS_AT: u64 = 40;
    const PATH_BYTES: usize = 512;
    const LENGTH: usize = 40 + 2 * Shim::PATH_BYTES;

    /// Preloads the library into a node that is not started yet; `None` if the library cannot be compiled.
    pub fn of_node(cluster: &mut Cluster, id: u64) -> Option<Shim> {
        let source = crate::harness::root().join("jepsen/src/disk/shim.c");
        let (library, control) = (cluster.root().join("shim.so"), cluster.root().join(format!("shim{id}")));
        let mut compiler = Command::new("cc");
        compiler.args(["-shared", "-fPIC", "-O2", "-o"]).arg(&library).arg(&source).arg("-ldl");
        if !library.exists() && !compiler.status().is_ok_and(|status| status.success()) {
            println!("skipped: bad disks and wrong clocks (their library needs a C compiler)");
            return None;
        }
        std::fs::write(&control, [0; Shim::LENGTH]).expect("a control file");
        cluster.node_mut(id).environment = vec![("LD_PRELOAD", library), ("JEPSEN_SHIM", control.clone())];
        Some(Shim { control })
    }

    fn write_at(&self, at: u64, value: &[u8]) {
        let mut file = OpenOptions::new().write(true).open(&self.control).expect("the control file is there");
        file.seek(SeekFrom::Start(at)).and_then(|_| file.write_all(value)).expect("written");
    }

    /// Fails the next sync of a file whose path matches this shell pattern.
    pub fn fail_sync_of(&self, pattern: &str) {
        self.write_at(Shim::FAILING_PATHS_AT, format!("{pattern}\0").as_bytes());
        self.write_at(Shim::SYNCS_TO_FAIL_AT, &1_u32.to_ne_bytes());
    }

    /// Whether the sync that [`Shim::fail_sync_of`] has selected has failed.
    pub fn sync_has_failed(&self) -> bool {
        let control = std::fs::read(&self.control).expect("the control file is there");
        control[Shim::SYNCS_TO_FAIL_AT as usize..].starts_with(&0_u32.to_ne_bytes())
    }

    /// Delays every sync by this much.
    pub fn delay_syncs(&self, longer: Duration) {
        let ms = u32::try_from(longer.as_millis()).expect("seconds");
        self.write_at(Shim::DELAY_AT, &ms.to_ne_bytes());
    }

    /// Sets the node's wall clock this many hours ahead of the machine's.
    pub fn shift_clock(&self, hours: i64) {
        self.shift_clock_ms(hours * 3_600_000);
    }

    /// Sets the node's wall clock this many milliseconds ahead of the machine's.
    pub fn shift_clock_ms(&self, millis: i64) {
        self.write_at(Shim::CLOCK_OFFSET_AT, &(millis * 1_000_000).to_ne_bytes());
    }
}
