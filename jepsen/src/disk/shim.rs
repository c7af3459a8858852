//! The harness's side of the shim, a small library (`shim.c`) that injects faults into the node that loads it. The
//! harness and the shim communicate through a small shared file of numbers.
//!
//! The shim also shifts wall clocks, because libfaketime deadlocks with the allocator.

use std::ffi::CStr;
use std::fs::{File, OpenOptions};
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context, Result, ensure};

const SOURCE: &str = include_str!("shim.c");

/// The first six shared numbers, in their order in the file.
#[derive(Clone, Copy)]
enum Place {
    SyncsToFail,
    SyncDelayMs,
    WriteErrno,
    SyncsFailed,
    SyncsDelayed,
    WritesFailed,
}

/// Offsets of the next three numbers in the file. The clock offset has eight bytes. The others have four, like each of
/// the first six numbers.
const CLOCK_OFFSET: u64 = 24;
const CLOCK_READS: u64 = 32;
const LOG_STATE: u64 = 36;
/// The state of the log once a write has had to wait.
const LOG_HAS_BLOCKED: u32 = 2;
/// The file ends with two texts of this size: a pattern for the files whose syncs may fail, which the harness leaves
/// empty, and the path of the last failed sync.
const PATH_BYTES: usize = 512;
const LENGTH: usize = 40 + 2 * PATH_BYTES;

/// Counts of the shim's interventions since it was loaded.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Done {
    /// Syncs that failed.
    pub syncs_failed: u32,
    /// Syncs that were delayed.
    pub syncs_delayed: u32,
    /// Writes that failed.
    pub writes_failed: u32,
}

/// The harness's control of the shim in one node.
pub struct Shim {
    /// The file that the node and the harness share. The node gets its path in the environment variable `JEPSEN_SHIM`.
    pub path: PathBuf,
    file: File,
}

/// Compiles the shim into this directory, and returns the path of the library.
pub fn compile(directory: &Path) -> Result<PathBuf> {
    let (source, library) = (directory.join("shim.c"), directory.join("shim.so"));
    std::fs::write(&source, SOURCE)?;
    let said = Command::new("gcc")
        .args(["-shared", "-fPIC", "-O2", "-Wall", "-o"])
        .arg(&library)
        .arg(&source)
        .arg("-ldl")
        .output()
        .context("cannot run gcc")?;
    ensure!(said.status.success(), "gcc: {}", String::from_utf8_lossy(&said.stderr));
    Ok(library)
}

impl Shim {
    /// Creates the shared file. The shim injects nothing yet.
    pub fn new(path: PathBuf) -> Result<Shim> {
        let file = OpenOptions::new().create(true).truncate(true).read(true).write(true).open(&path)?;
        file.write_all_at(&[0; LENGTH], 0)?;
        Ok(Shim { path, file })
    }

    fn set(&self, place: Place, value: u32) -> Result<()> {
        self.file.write_all_at(&value.to_ne_bytes(), 4 * place as u64).context("cannot write the shim's file")
    }

    fn get(&self, place: Place) -> Result<u32> {
        let mut bytes = [0; 4];
        self.file.read_exact_at(&mut bytes, 4 * place as u64).context("cannot read the shim's file")?;
        Ok(u32::from_ne_bytes(bytes))
    }

    /// Makes the next `count` syncs fail.
    pub fn fail_syncs(&self, count: u32) -> Result<()> {
        self.set(Place::SyncsToFail, count)
    }

    /// The file of the last failed sync.
    pub fn failed_file(&self) -> Result<PathBuf> {
        let mut bytes = [0; PATH_BYTES];
        self.file.read_exact_at(&mut bytes, (LENGTH - PATH_BYTES) as u64).context("cannot read the shim's file")?;
        Ok(CStr::from_bytes_until_nul(&bytes)?.to_str()?.into())
    }

    /// Makes every sync take this much longer.
    pub fn delay_syncs(&self, milliseconds: u32) -> Result<()> {
        self.set(Place::SyncDelayMs, milliseconds)
    }

    /// Makes every write fail with this error.
    pub fn fail_writes(&self, errno: u32) -> Result<()> {
        self.set(Place::WriteErrno, errno)
    }

    /// Shifts the node's time of day by this many milliseconds.
    pub fn shift_clock(&self, milliseconds: i64) -> Result<()> {
        let nanoseconds = milliseconds.saturating_mul(1_000_000);
        // One write of eight aligned bytes, so the node sees either the old offset or the new one.
        self.file.write_all_at(&nanoseconds.to_ne_bytes(), CLOCK_OFFSET).context("cannot write the shim's file")
    }

    /// Number of times that the node has read its clock while the clock was shifted.
    pub fn clock_reads(&self) -> Result<u32> {
        let mut bytes = [0; 4];
        self.file.read_exact_at(&mut bytes, CLOCK_READS).context("cannot read the shim's file")?;
        Ok(u32::from_ne_bytes(bytes))
    }

    /// Sets whether writes to the node's log wait, as if its reader had stopped.
    pub fn block_log(&self, is_blocked: bool) -> Result<()> {
        self.file.write_all_at(&u32::from(is_blocked).to_ne_bytes(), LOG_STATE).context("cannot write the shim's file")
    }

    /// Whether a write waits for the blocked log.
    pub fn log_has_blocked(&self) -> Result<bool> {
        let mut bytes = [0; 4];
        self.file.read_exact_at(&mut bytes, LOG_STATE).context("cannot read the shim's file")?;
        Ok(u32::from_ne_bytes(bytes) == LOG_HAS_BLOCKED)
    }

    /// Ends all injected errors and delays of the disk and the log. The clock stays shifted, because another fault may have shifted
    /// it.
    pub fn end_disk_faults(&self) -> Result<()> {
        for place in [Place::SyncsToFail, Place::SyncDelayMs, Place::WriteErrno] {
            self.set(place, 0)?;
        }
        self.block_log(false)
    }

    /// Reads the counters of the shim.
    pub fn done(&self) -> Result<Done> {
        Ok(Done {
            syncs_failed: self.get(Place::SyncsFailed)?,
            syncs_delayed: self.get(Place::SyncsDelayed)?,
            writes_failed: self.get(Place::WritesFailed)?,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A directory that is removed at the end of the test.
    struct Scratch(PathBuf);

    impl Drop for Scratch {
        fn drop(&mut self) {
            let _ = std::fs::remove_dir_all(&self.0);
        }
    }

    #[test]
    fn the_preloaded_shim_injects_failed_syncs_slow_syncs_and_wrong_clocks() {
        let scratch = Scratch(std::env::temp_dir().join(format!("trivet-shim-{}", std::process::id())));
        std::fs::create_dir_all(&scratch.0).expect("a directory");
        let library = compile(&scratch.0).expect("gcc is there and the shim compiles");
        let shim = Shim::new(scratch.0.join("control")).expect("a control file");
        let sync = || {
            let file = scratch.0.join("file");
            let program = format!("printf x > '{0}' && exec sync -d '{0}'", file.display());
            let mut command = Command::new("bash");
            command.args(["-c", &program]).env("LD_PRELOAD", &library).env("JEPSEN_SHIM", &shim.path);
            command.output().expect("bash runs").status.success()
        };
        assert!(sync());
        shim.fail_syncs(1).expect("a writable control file");
        assert!(!sync(), "the sync must fail");
        assert_eq!(shim.done().expect("a readable control file").syncs_failed, 1);
        assert!(shim.failed_file().expect("a readable control file").ends_with("file"));
        assert!(sync(), "only one sync must fail");
        shim.delay_syncs(1).expect("a writable control file");
        assert!(sync());
        assert_eq!(shim.done().expect("a readable control file").syncs_delayed, 1);
        let year = || {
            let mut command = Command::new("date");
            command.arg("+%Y").env("LD_PRELOAD", &library).env("JEPSEN_SHIM", &shim.path);
            let said = command.output().expect("date runs").stdout;
            String::from_utf8_lossy(&said).trim().parse::<i32>().expect("a year")
        };
        let this_year = year();
        shim.shift_clock(-400 * 24 * 3_600_000).expect("a writable control file");
        assert!(year() < this_year);
        assert!(shim.clock_reads().expect("a readable control file") > 0);
        shim.end_disk_faults().expect("a writable control file");
        assert!(year() < this_year, "the clock stays shifted");
        shim.shift_clock(0).expect("a writable control file");
        assert_eq!(year(), this_year);
        assert!(sync());
        assert_eq!(shim.done().expect("a readable control file").syncs_delayed, 1);
    }
}
