//! Counts the bytes that the thread of a test allocates.

use std::alloc::{GlobalAlloc, Layout, System};
use std::cell::Cell;

/// The allocations of some work, in bytes.
#[derive(Clone, Copy, Debug)]
pub struct HeapUse {
    held: usize,
    /// The most that was allocated at one time.
    pub peak: usize,
    /// The sum of all allocations.
    pub total: usize,
}

const UNUSED: HeapUse = HeapUse { held: 0, peak: 0, total: 0 };

thread_local! {
    static USED: Cell<HeapUse> = const { Cell::new(UNUSED) };
}

/// Runs the work, and counts its allocations.
pub fn measure<T>(work: impl FnOnce() -> T) -> (T, HeapUse) {
    USED.set(UNUSED);
    (work(), USED.get())
}

struct Counting;

#[global_allocator]
static ALLOCATOR: Counting = Counting;

// SAFETY: every call is passed on to the system's allocator; only the sizes are counted.
unsafe impl GlobalAlloc for Counting {
    unsafe fn alloc(&self, layout: Layout) -> *mut u8 {
        let HeapUse { held, peak, total } = USED.get();
        let held = held + layout.size();
        USED.set(HeapUse { held, peak: if held > peak { held } else { peak }, total: total + layout.size() });
        // SAFETY: the caller meets the requirements of this function, and the system's allocator has the same ones.
        unsafe { System.alloc(layout) }
    }

    unsafe fn dealloc(&self, pointer: *mut u8, layout: Layout) {
        let used = USED.get();
        USED.set(HeapUse { held: used.held.saturating_sub(layout.size()), ..used });
        // SAFETY: as above.
        unsafe { System.dealloc(pointer, layout) }
    }
}
