//! Bounds the memory of values that must exist at the same time, by moving the excess to temporary files.
//!
//! A short log entry can restore or report a gigabyte of stored values, and its effects must be stored atomically. A
//! spilled value is still a [`Bytes`], now of a mapped file, so no other code depends on where a value is. The kernel
//! reads such pages on demand and can always drop them. The files have no names, and end with their last value.

use std::fs::File;
use std::io;
use std::os::fd::AsRawFd;
use std::os::unix::fs::FileExt;
use std::path::Path;
use std::sync::{Arc, Weak};

use bytes::Bytes;
use parking_lot::Mutex;
use trivet_base::runtime::block_in_place;
use trivet_base::transient;

use super::{Error, Reader, Result};

/// The bytes of values that one [`Spill`] leaves in memory.
const IN_MEMORY_BYTES_MAX: usize = 48 << 20;
/// A shorter value stays in memory, because its handle would not be much smaller.
/// It may also share its memory with others.
const SPILLED_BYTES_MIN: usize = transient::SHARED_BYTES_MAX + 1;
/// The size of a file, unless one value needs more.
const FILE_BYTES: usize = 64 << 20;
/// Mapped pages are released each time that this many bytes have been copied.
const RELEASE_EVERY_BYTES: usize = 8 << 20;

/// All mappings of this process. The lock of a transaction keeps its value after the end of its [`Spill`].
static MAPPINGS: Mutex<Vec<Weak<FileMapping>>> = Mutex::new(Vec::new());

/// Holds the values of one piece of work: the first ones in memory, and the others in files.
pub struct Spill<'a> {
    store: &'a dyn Reader,
    held_bytes: usize,
    file: Option<SpillFile>,
    pages: PageRelease,
}

impl<'a> Spill<'a> {
    /// Starts without values. The files will lie in the [directory of the store](Reader::spill_directory).
    pub fn new(store: &'a dyn Reader) -> Spill<'a> {
        Spill { store, held_bytes: 0, file: None, pages: PageRelease::default() }
    }

    /// The size of all values so far.
    pub fn held_bytes(&self) -> usize {
        self.held_bytes
    }

    /// Whether the values exceed the limit on memory.
    pub fn is_overflowing(&self) -> bool {
        self.held_bytes > IN_MEMORY_BYTES_MAX
    }

    /// Counts a value, and returns an equal one for the caller to keep.
    pub fn hold(&mut self, value: Bytes) -> Result<Bytes> {
        self.held_bytes += value.len();
        if !self.is_overflowing() || value.len() < SPILLED_BYTES_MIN {
            return Ok(value);
        }
        let Some(directory) = self.store.spill_directory() else { return Ok(value) };
        block_in_place(|| self.append(&value, &directory))
            .map_err(|error| Error::io("cannot write a temporary file in", &directory, error))
    }

    fn append(&mut self, value: &[u8], directory: &Path) -> io::Result<Bytes> {
        self.file.take_if(|file| file.used + value.len() > file.mapping.length);
        let file = match &mut self.file {
            Some(file) => file,
            none => none.insert(SpillFile::create(directory, FILE_BYTES.max(value.len()))?),
        };

        // A write through the mapping would report a full disk by a signal.
        file.file.write_all_at(value, file.used as u64)?;
        let spilled = SpilledValue { mapping: file.mapping.clone(), start: file.used, length: value.len() };
        file.used += value.len();
        self.pages.note_copied(value.len());
        Ok(Bytes::from_owner(spilled))
    }
}

/// Keeps the pages of spilled values out of the resident size of the process, while a caller copies many values.
#[derive(Default)]
pub(crate) struct PageRelease {
    copied_bytes: usize,
}

impl PageRelease {
    /// Counts the bytes of a value that may be spilled, and releases all pages when that is due.
    pub fn note_copied(&mut self, bytes: usize) {
        self.copied_bytes += bytes;
        if self.copied_bytes < RELEASE_EVERY_BYTES {
            return;
        }

        self.copied_bytes = 0;
        for mapping in MAPPINGS.lock().iter().filter_map(Weak::upgrade) {
            // SAFETY: the range is a live, shared mapping of a file, so the next access finds the same content.
            unsafe { libc::madvise(mapping.address, mapping.length, libc::MADV_DONTNEED) };
        }
    }
}

/// The file that receives the next values.
struct SpillFile {
    file: File,
    mapping: Arc<FileMapping>,
    used: usize,
}

impl SpillFile {
    fn create(directory: &Path, length: usize) -> io::Result<SpillFile> {
        let file = tempfile::tempfile_in(directory)?;
        file.set_len(length as u64)?;
        // SAFETY: the kernel chooses an unused address, and the file is open and has this length.
        let address =
            unsafe { libc::mmap(std::ptr::null_mut(), length, libc::PROT_READ, libc::MAP_SHARED, file.as_raw_fd(), 0) };
        if address == libc::MAP_FAILED {
            return Err(io::Error::last_os_error());
        }

        let mapping = Arc::new(FileMapping { address, length });
        let mut all = MAPPINGS.lock();
        all.retain(|known| known.strong_count() > 0);
        all.push(Arc::downgrade(&mapping));
        Ok(SpillFile { file, mapping, used: 0 })
    }
}

/// A read-only mapping of a whole file.
struct FileMapping {
    address: *mut libc::c_void,
    length: usize,
}

// SAFETY: a mapping belongs to the process, so any thread may remove it.
unsafe impl Send for FileMapping {}
// SAFETY: threads only read through the mapping.
unsafe impl Sync for FileMapping {}

impl Drop for FileMapping {
    fn drop(&mut self) {
        // SAFETY: `mmap` has returned this range, and no value refers to it any more.
        unsafe { libc::munmap(self.address, self.length) };
    }
}

struct SpilledValue {
    mapping: Arc<FileMapping>,
    start: usize,
    length: usize,
}

impl AsRef<[u8]> for SpilledValue {
    fn as_ref(&self) -> &[u8] {
        // SAFETY: the range lies in the mapping, which `self` keeps alive. It was written before `self` was created and
        // never changes: the file has no name, and `Spill` only appends.
        unsafe { std::slice::from_raw_parts(self.mapping.address.cast::<u8>().add(self.start), self.length) }
    }
}
