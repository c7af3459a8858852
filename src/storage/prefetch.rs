//! Reads for a state machine, which needs one row after the other and must not wait for the disk each time.
//!
//! Each read first tries the caches, so a batch of warm keys does nothing else. After a miss on a slow device, the reader
//! hands the runtime's tasks to another thread. It then asks for the *plan*, the reads that the batch will probably make,
//! and fetches the uncached ones in parallel.
//!
//! A fetch only fills the caches, and the state machine still makes each read itself. So a wrong plan costs time, but
//! never changes a result.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use bytes::Bytes;
use trivet_base::runtime::block_in_place;
use trivet_base::runtime::planted::{self, Bug};
use trivet_base::types::Timestamp;

use super::device::Device;
use super::mvcc::{self, ScanLimits, ScanResult, Version};
use super::{Engine, Lookup, Reader, Result, Tier, TierSeeker};

/// Maximum number of reads that one miss fetches. Their blocks fit into the smallest block cache.
const FETCHED_READS_MAX: usize = 256;
/// A batch stops fetching when the values of its planned reads reach this size. It may never use large values, because
/// it limits its own work.
const PLANNED_BYTES_MAX: usize = 8 << 20;
/// Maximum number of plans for one batch. A miss after the end of a plan may reveal reads that this plan lacked.
const PLANS_MAX: usize = 3;

/// A read that a batch will probably make.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum PlannedRead {
    /// The newest version of an encoded key at or before a timestamp.
    Version(Bytes, Timestamp),
    /// The first page of `[start, end)`.
    Page(Bytes, Bytes, ScanLimits),
}

impl PlannedRead {
    /// The encoded key, or the start of the range.
    pub fn key(&self) -> &Bytes {
        match self {
            PlannedRead::Version(key, _) | PlannedRead::Page(key, ..) => key,
        }
    }

    /// Makes the read, and returns the size of its values. `None` if the tier cannot answer, or after an error, which
    /// the state machine's own read reports.
    fn run(&self, tiers: &mut TieredReader<'_>, tier: Tier) -> Option<usize> {
        let size = |version: &Version| version.value.as_ref().map_or(0, Bytes::len);
        match self {
            PlannedRead::Version(key, at) => Some(tiers.newest(key, *at, tier).ok()??.as_ref().map_or(0, size)),
            PlannedRead::Page(start, end, limits) => {
                let reverse = false;
                let page = mvcc::scan_newest(tiers.reader, (&start[..], &end[..]), reverse, *limits, tier).ok()??;
                Some(page.rows.iter().map(|(_, version)| size(version)).sum::<usize>())
            }
        }
    }
}

/// Lists the reads of a batch in their order. It gets the encoded key that the caches have just missed.
pub type ReadPlanner<'a> = &'a (dyn Fn(&[u8]) -> Vec<PlannedRead> + Sync);

/// Makes the reads of one batch of log entries. Drop it soon, because it can keep old files.
pub struct BatchReader<'a> {
    tiers: TieredReader<'a>,
    prefetcher: Option<Prefetcher<'a>>,
}

impl<'a> BatchReader<'a> {
    /// A reader that waits for the disk on the caller's thread.
    pub fn new(reader: &'a dyn Reader) -> BatchReader<'a> {
        BatchReader { tiers: TieredReader::new(reader), prefetcher: None }
    }

    /// A reader that fetches the planned reads after a miss. Outside a runtime, it has no threads for that.
    pub fn prefetching(engine: &'a Arc<dyn Engine>, planner: ReadPlanner<'a>) -> BatchReader<'a> {
        let misses = engine.misses().filter(|_| tokio::runtime::Handle::try_current().is_ok());
        let prefetcher = misses.map(|misses| Prefetcher {
            engine,
            device: &misses.device,
            planner,
            planned: Vec::new().into_iter(),
            plans: 0,
            bytes: 0,
        });
        BatchReader { tiers: TieredReader::new(&**engine), prefetcher }
    }

    /// The newest version of an encoded key at or before `at`. It may be a deletion or an expired value.
    pub fn newest(&mut self, key: &[u8], at: Timestamp) -> Result<Option<Version>> {
        self.read(key, |tiers, tier| tiers.newest(key, at, tier))
    }

    /// One page of the newest rows of `[start, end)`, expired ones included.
    pub fn page(&mut self, start: &[u8], end: &[u8], reverse: bool, limits: ScanLimits) -> Result<ScanResult> {
        // A scan seeks in every file, so a failed attempt in the caches costs about as much as the scan of a fast device.
        let fast_device = self.prefetcher.as_ref().map(|prefetcher| prefetcher.device).filter(|it| !it.is_slow());

        self.read(start, |tiers, tier| {
            let scan = || mvcc::scan_newest(tiers.reader, (start, end), reverse, limits, tier);
            let Some(device) = fast_device.filter(|_| tier == Tier::Cache) else { return scan() };
            device.scan_probes.run_scan(scan)
        })
    }

    /// Makes a read in the cheapest way. `attempt` returns `None` if its tier cannot answer.
    fn read<T>(&mut self, key: &[u8], attempt: impl Fn(&mut TieredReader<'a>, Tier) -> Result<Option<T>>) -> Result<T> {
        let tiers = &mut self.tiers;
        let from_disk = |tiers: &mut TieredReader<'a>| -> Result<T> {
            Ok(attempt(tiers, Tier::Disk)?.expect("a read of the disk tier always finds the answer"))
        };
        let Some(prefetcher) = &mut self.prefetcher else { return from_disk(tiers) };

        if let Some(found) = attempt(tiers, Tier::Cache)? {
            return Ok(found);
        }
        let device = prefetcher.device;
        if !device.is_slow() {
            return device.timed(|| from_disk(tiers));
        }

        block_in_place(|| -> Result<T> {
            prefetcher.fetch_next(key);
            match attempt(tiers, Tier::Cache)? {
                Some(found) => Ok(found),
                None => device.timed(|| from_disk(tiers)),
            }
        })
    }
}

/// A reader with one seeker for each tier, created by its first lookup.
struct TieredReader<'a> {
    reader: &'a dyn Reader,
    seekers: [Option<TierSeeker<'a>>; 2],
}

impl<'a> TieredReader<'a> {
    fn new(reader: &'a dyn Reader) -> TieredReader<'a> {
        TieredReader { reader, seekers: [None, None] }
    }

    /// Like [`BatchReader::newest`]. Returns `None` if the tier cannot answer.
    fn newest(&mut self, key: &[u8], at: Timestamp, tier: Tier) -> Result<Option<Option<Version>>> {
        let reader = self.reader;
        let seek = self.seekers[tier as usize].get_or_insert_with(|| reader.seeker_in(tier));
        match seek(key, at)? {
            Lookup::NeedsDisk if planted::is(Bug::ColdKeyAbsent) => Ok(Some(None)),
            Lookup::NeedsDisk if tier == Tier::Cache => Ok(None),
            found => mvcc::from_disk(found).map(Some),
        }
    }
}

/// Brings the planned reads of one batch into the caches.
struct Prefetcher<'a> {
    engine: &'a Arc<dyn Engine>,
    device: &'a Arc<Device>,
    planner: ReadPlanner<'a>,
    /// The rest of the last plan.
    planned: std::vec::IntoIter<PlannedRead>,
    plans: usize,
    /// The size of the values that the planned reads have found.
    bytes: usize,
}

impl Prefetcher<'_> {
    /// Fetches the next uncached reads of the plan, and blocks until they have ended.
    fn fetch_next(&mut self, missed: &[u8]) {
        if self.planned.as_slice().is_empty() && self.plans < PLANS_MAX {
            self.planned = (self.planner)(missed).into_iter();
            self.plans += 1;
        }

        let uncached = self.next_uncached();
        let threads = uncached.len();
        let next = AtomicUsize::new(0);
        let total = Arc::new(AtomicUsize::new(self.bytes));
        let bytes = total.clone();
        let engine = Arc::clone(self.engine);
        let device = Arc::clone(self.device);

        self.device.in_parallel(threads, move || {
            let mut tiers = TieredReader::new(&*engine);
            while bytes.load(Ordering::Relaxed) < PLANNED_BYTES_MAX
                && let Some(read) = uncached.get(next.fetch_add(1, Ordering::Relaxed))
            {
                let size = device.timed(|| read.run(&mut tiers, Tier::Disk));
                bytes.fetch_add(size.unwrap_or(0), Ordering::Relaxed);
            }
        });
        self.bytes = total.load(Ordering::Relaxed);
    }

    fn next_uncached(&mut self) -> Vec<PlannedRead> {
        let engine = self.engine;
        let mut tiers = TieredReader::new(&**engine);
        let mut uncached = Vec::new();
        while uncached.len() < FETCHED_READS_MAX
            && self.bytes < PLANNED_BYTES_MAX
            && let Some(read) = self.planned.next()
        {
            match read.run(&mut tiers, Tier::Cache) {
                Some(size) => self.bytes += size,
                None => uncached.push(read),
            }
        }
        uncached
    }
}
