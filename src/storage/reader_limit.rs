//! Lets fewer threads read from the disk at once while the values are large.
//!
//! A thread holds a value up to three times: compressed, in its block, and as the copy that it returns. No budget can
//! count that memory beforehand, because the size is unknown until the value is read. So the latest reads predict it.

use parking_lot::{Condvar, Mutex};

/// The expected size of the values that all threads read at one time.
const READING_BYTES_MAX: usize = 8 << 20;
/// After each read of smaller values, the expected size shrinks by itself divided by this number.
const DECAY_DIVISOR: usize = 4;

/// Limits the threads that read at once.
pub(crate) struct ReaderLimit {
    readers: Mutex<Readers>,
    has_place: Condvar,
}

struct Readers {
    active: usize,
    /// The expected size of the next value.
    value_bytes: usize,
}

/// The permission of one thread to read, until it is dropped.
pub(crate) struct ReaderPlace<'a> {
    limit: &'a ReaderLimit,
    largest_bytes: usize,
}

impl Readers {
    /// One thread may always read, whatever the size of its value.
    fn has_place(&self) -> bool {
        self.active == 0 || (self.active + 1) * self.value_bytes <= READING_BYTES_MAX
    }
}

impl ReaderLimit {
    pub(crate) const fn new() -> ReaderLimit {
        ReaderLimit { readers: Mutex::new(Readers { active: 0, value_bytes: 0 }), has_place: Condvar::new() }
    }

    /// Blocks the thread until it may read. The check runs on the thread, so that it uses the newest expected size.
    pub(crate) fn enter(&self) -> ReaderPlace<'_> {
        let mut readers = self.readers.lock();
        self.has_place.wait_while(&mut readers, |readers| !readers.has_place());
        readers.active += 1;

        // Smaller values may have freed several places at once.
        if readers.has_place() {
            self.has_place.notify_one();
        }
        ReaderPlace { limit: self, largest_bytes: 0 }
    }
}

impl ReaderPlace<'_> {
    /// Notes the size of a value that the thread has read.
    pub(crate) fn note(&mut self, bytes: usize) {
        self.largest_bytes = self.largest_bytes.max(bytes);
    }
}

impl Drop for ReaderPlace<'_> {
    fn drop(&mut self) {
        let mut readers = self.limit.readers.lock();
        readers.active -= 1;
        readers.value_bytes = self.largest_bytes.max(readers.value_bytes - readers.value_bytes / DECAY_DIVISOR);
        self.limit.has_place.notify_one();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The number of threads that can begin now, up to 128.
    fn places(limit: &ReaderLimit) -> usize {
        let enter = |_| {
            let has_place = limit.readers.lock().has_place();
            has_place.then(|| limit.enter())
        };
        Vec::from_iter((0..128).map_while(enter)).len()
    }

    #[test]
    fn large_values_leave_few_places_until_the_values_are_small_again() {
        let limit = ReaderLimit::new();
        for (bytes, expected) in [(1_000, 128), (1 << 20, 8), (100 << 20, 1)] {
            limit.enter().note(bytes);
            assert_eq!(places(&limit), expected, "{bytes} bytes");
        }

        (0..30).for_each(|_| limit.enter().note(1_000));
        assert_eq!(places(&limit), 128);
    }

    #[test]
    fn all_waiting_threads_get_their_turn_and_never_exceed_the_limit() {
        let limit = ReaderLimit::new();
        limit.enter().note(READING_BYTES_MAX / 2);
        let read = || {
            let mut place = limit.enter();
            std::thread::yield_now();
            assert!(limit.readers.lock().active <= 2);
            place.note(READING_BYTES_MAX / 2);
        };

        std::thread::scope(|scope| (0..16).for_each(|_| drop(scope.spawn(|| (0..100).for_each(|_| read())))));
        assert_eq!(limit.readers.lock().active, 0);
    }
}
