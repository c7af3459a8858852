//! Counts the memory allocations of the process. Unlike processor time, allocations per call do not depend on the speed
//! of the machine.
//!
//! Each thread counts by itself and adds to the total in steps, so that threads do not compete for one cache line.
//! RocksDB calls `malloc` directly, so its allocations are not counted.

use std::alloc::{GlobalAlloc, Layout};
use std::cell::Cell;
use std::sync::atomic::{AtomicU64, Ordering};

/// A thread adds this many allocations to the total at once. So the total lags by less than this for each thread.
const BATCH_SIZE: u64 = 256;

static TOTAL: AtomicU64 = AtomicU64::new(0);

thread_local! {
    // A constant without a destructor needs no allocation, and stays accessible while its thread ends.
    static OWN: Cell<u64> = const { Cell::new(0) };
}

/// Wraps the global allocator of a program, and counts its allocations and reallocations for the metric
/// `trivet_allocations_total`. Without it, the metric stays 0.
#[derive(Debug)]
pub struct CountingAllocator<A>(pub A);

/// The allocations of all threads since the start of the process.
pub(super) fn total() -> u64 {
    TOTAL.load(Ordering::Relaxed)
}

#[inline(always)]
fn count() {
    let own = OWN.get().wrapping_add(1);
    OWN.set(own);
    if own.is_multiple_of(BATCH_SIZE) {
        TOTAL.fetch_add(BATCH_SIZE, Ordering::Relaxed);
    }
}

// SAFETY: each method passes its arguments unchanged to the inner allocator, whose contract is the same. Counting
// neither allocates nor panics.
unsafe impl<A: GlobalAlloc> GlobalAlloc for CountingAllocator<A> {
    #[inline]
    unsafe fn alloc(&self, layout: Layout) -> *mut u8 {
        count();
        unsafe { self.0.alloc(layout) }
    }

    #[inline]
    unsafe fn alloc_zeroed(&self, layout: Layout) -> *mut u8 {
        count();
        unsafe { self.0.alloc_zeroed(layout) }
    }

    #[inline]
    unsafe fn realloc(&self, pointer: *mut u8, layout: Layout, size: usize) -> *mut u8 {
        count();
        unsafe { self.0.realloc(pointer, layout, size) }
    }

    #[inline]
    unsafe fn dealloc(&self, pointer: *mut u8, layout: Layout) {
        unsafe { self.0.dealloc(pointer, layout) }
    }
}

#[cfg(test)]
mod tests {
    use std::alloc::System;

    use super::*;

    #[test]
    fn allocations_of_all_threads_are_counted() {
        let allocator = CountingAllocator(System);
        let small = Layout::new::<u8>();
        let large = Layout::new::<[u8; 64]>();
        // SAFETY: each block is freed once, with its current layout.
        let three = |_| unsafe {
            allocator.dealloc(allocator.realloc(allocator.alloc(small), small, large.size()), large);
            allocator.dealloc(allocator.alloc_zeroed(small), small);
        };
        std::thread::scope(|threads| {
            threads.spawn(|| (0..BATCH_SIZE).for_each(three));
            threads.spawn(|| (0..BATCH_SIZE).for_each(three));
        });
        assert_eq!(total(), 2 * 3 * BATCH_SIZE);
    }
}
