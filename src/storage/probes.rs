//! Decides whether a read first searches RocksDB's memory.
//!
//! A successful search, or *probe*, shows that the read need not wait for the disk. A failed one is repeated, so its time is
//! wasted. While most probes fail, only a sample of them runs, to notice when that changes.

use std::sync::atomic::{AtomicU32, Ordering};

use super::{Lookup, Result};

/// Probes stop when the failures exceed the successes by this number.
const FAILURES_MAX: u32 = 16;
/// After that, one in this many probes still runs.
const SAMPLE_ONE_IN: u32 = 16;

/// The recent results of probes. Concurrent probes may lose a result, which does no harm.
#[derive(Default)]
pub struct Probes {
    /// Failures minus successes, from 0 to twice [`FAILURES_MAX`].
    failures: AtomicU32,
    skipped: AtomicU32,
}

impl Probes {
    /// Runs the probe, or returns [`Lookup::NeedsDisk`] if it would probably fail.
    pub fn run<T>(&self, probe: impl FnOnce() -> Result<Lookup<T>>) -> Result<Lookup<T>> {
        let failures = self.failures.load(Ordering::Relaxed);
        if failures >= FAILURES_MAX && !self.skipped.fetch_add(1, Ordering::Relaxed).is_multiple_of(SAMPLE_ONE_IN) {
            return Ok(Lookup::NeedsDisk);
        }

        let found = probe()?;
        let failures = if matches!(found, Lookup::NeedsDisk) { failures + 1 } else { failures.saturating_sub(1) };
        self.failures.store(failures.min(2 * FAILURES_MAX), Ordering::Relaxed);
        Ok(found)
    }

    /// Tries a scan in memory. Returns `None` if the scan needs the disk, or was skipped because it probably would.
    pub fn run_scan<T>(&self, probe: impl FnOnce() -> Result<Option<T>>) -> Result<Option<T>> {
        Ok(match self.run(|| Ok(probe()?.map_or(Lookup::NeedsDisk, Lookup::Found)))? {
            Lookup::Found(page) => Some(page),
            Lookup::Missing | Lookup::NeedsDisk => None,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn probes_pause_while_they_fail_and_resume_when_they_succeed() {
        let probes = Probes::default();
        let runs = |result: Lookup<()>| {
            let mut count = 0;
            for _ in 0..320 {
                let probe = || {
                    count += 1;
                    Ok(result.clone())
                };
                probes.run(probe).unwrap();
            }
            count
        };
        assert_eq!([Lookup::Missing, Lookup::NeedsDisk, Lookup::NeedsDisk].map(runs), [320, 35, 20]);
        assert_eq!([Lookup::Found(()), Lookup::Found(())].map(runs), [80, 320]);
    }
}
