//! One limit for the sum of many caches.
//!
//! The cache whose growth exceeds the limit shrinks the largest caches to a common size, idle ones included. So one
//! busy shard can use the memory that the others leave, but cannot take their equal part from them.
//!
//! Eviction skips a cache that is locked. So it never waits, and a cache loses nothing while its owner holds the lock.

use std::ops::{Deref, DerefMut};
use std::sync::atomic::AtomicUsize;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::{Arc, Weak};

use parking_lot::{Mutex, MutexGuard};

/// An eviction visits all caches, so it also frees the limit divided by this number. That makes evictions rare.
const EVICTION_PARTS: usize = 32;

/// A cache that can give up memory whenever it is not locked.
pub trait Evict: Send + 'static {
    /// The memory that the cache holds, in bytes. Each unlock calls this, so it must be cheap.
    fn memory(&self) -> usize;

    /// Drops entries until at most `bytes_max` bytes remain, or only entries that must stay.
    fn evict_to(&mut self, bytes_max: usize);
}

/// The part of the memory budget for one purpose.
pub struct Share {
    name: &'static str,
    ceiling: usize,
    limit: AtomicUsize,
    used: AtomicUsize,
    /// The bytes added since the last eviction. They space out evictions that cannot free enough.
    grown: AtomicUsize,
    caches: Mutex<Vec<Weak<CountedCache<dyn Evict>>>>,
}

impl Share {
    /// An unused share whose limit is its ceiling.
    pub const fn new(name: &'static str, ceiling: usize) -> Share {
        Share {
            name,
            ceiling,
            limit: AtomicUsize::new(ceiling),
            used: AtomicUsize::new(0),
            grown: AtomicUsize::new(0),
            caches: Mutex::new(Vec::new()),
        }
    }

    /// The label of the share in metrics.
    pub fn name(&self) -> &'static str {
        self.name
    }

    /// The limit that the share gets from the largest budgets, in bytes.
    pub fn ceiling(&self) -> usize {
        self.ceiling
    }

    /// The limit in bytes.
    pub fn limit(&self) -> usize {
        self.limit.load(Relaxed)
    }

    /// Sets the limit. Caches shrink to it at the next eviction.
    pub fn set_limit(&self, bytes: usize) {
        self.limit.store(bytes, Relaxed);
    }

    /// The bytes in use.
    pub fn used(&self) -> usize {
        self.used.load(Relaxed)
    }

    /// Records the size of a single cache that has the whole share, and evicts by itself.
    pub fn set_used(&self, bytes: usize) {
        self.used.store(bytes, Relaxed);
    }

    /// Reserves the free bytes, up to `bytes_max`. Reserves `bytes_min` even if fewer are free, so no caller waits.
    pub fn reserve(&'static self, bytes_min: usize, bytes_max: usize) -> Reserved {
        let _turn = self.caches.lock();
        let free = self.limit().saturating_sub(self.used());
        let bytes = free.max(bytes_min).min(bytes_max);
        self.used.fetch_add(bytes, Relaxed);
        Reserved { share: self, bytes }
    }

    /// Shrinks the largest caches if the share exceeds its limit, unless another thread is doing so.
    pub fn evict(&self) {
        let limit = self.limit();
        if self.used() <= limit {
            return;
        }
        let Some(registered) = self.caches.try_lock() else { return };
        self.grown.store(0, Relaxed);

        let caches: Vec<_> = registered.iter().filter_map(Weak::upgrade).collect();
        let sizes = caches.iter().map(|counted| counted.bytes.load(Relaxed)).collect();
        let bytes_max = common_size(sizes, limit - limit / EVICTION_PARTS);

        for counted in caches.iter().filter(|counted| counted.bytes.load(Relaxed) > bytes_max) {
            if let Some(mut cache) = counted.cache.try_lock() {
                cache.evict_to(bytes_max);
                counted.record(cache.memory());
            }
        }
    }
}

/// The largest size to which the caches above it can shrink, so that all take at most `total` bytes.
fn common_size(mut sizes: Vec<usize>, total: usize) -> usize {
    sizes.sort_unstable();
    let mut left = total;
    for (smaller, &size) in sizes.iter().enumerate() {
        let equal_part = left / (sizes.len() - smaller);
        if size > equal_part {
            return equal_part;
        }
        left -= size;
    }
    total
}

/// Bytes of a share. They return to it when this is dropped.
pub struct Reserved {
    share: &'static Share,
    bytes: usize,
}

impl Reserved {
    /// The bytes that the share has granted, which may be fewer than requested.
    pub fn bytes(&self) -> usize {
        self.bytes
    }
}

impl Drop for Reserved {
    fn drop(&mut self) {
        self.share.used.fetch_sub(self.bytes, Relaxed);
    }
}

/// A cache, and the size with which it counts in its share.
struct CountedCache<T: ?Sized> {
    share: &'static Share,
    bytes: AtomicUsize,
    cache: Mutex<T>,
}

impl<T: ?Sized> CountedCache<T> {
    /// Records the size of the locked cache. Returns by how much it has grown.
    fn record(&self, bytes: usize) -> usize {
        let before = self.bytes.load(Relaxed);
        if bytes != before {
            self.bytes.store(bytes, Relaxed);
            self.share.used.fetch_add(bytes.wrapping_sub(before), Relaxed);
        }
        bytes.saturating_sub(before)
    }
}

impl<T: ?Sized> Drop for CountedCache<T> {
    fn drop(&mut self) {
        self.record(0);
    }
}

/// A mutex around a cache that counts against a [`Share`].
pub struct Budgeted<T>(Arc<CountedCache<T>>);

impl<T: Evict> Budgeted<T> {
    /// Adds an empty cache to a share.
    pub fn new(share: &'static Share, cache: T) -> Budgeted<T> {
        let counted = Arc::new(CountedCache { share, bytes: AtomicUsize::new(0), cache: Mutex::new(cache) });
        let weak: Weak<CountedCache<T>> = Arc::downgrade(&counted);

        let mut registered = share.caches.lock();
        if registered.len() == registered.capacity() {
            registered.retain(|other| other.strong_count() > 0);
        }
        registered.push(weak);
        Budgeted(counted)
    }

    /// Locks the cache. Its new size counts when the guard is dropped.
    pub fn lock(&self) -> BudgetedGuard<'_, T> {
        let counted = &*self.0;
        BudgetedGuard { cache: counted.cache.lock(), counted, growth: Growth { share: counted.share, bytes: 0 } }
    }
}

/// The lock of a [`Budgeted`] cache.
pub struct BudgetedGuard<'a, T: Evict> {
    cache: MutexGuard<'a, T>,
    counted: &'a CountedCache<T>,
    /// This field is dropped after `cache`, so its eviction can shrink this cache too.
    growth: Growth,
}

impl<T: Evict> Deref for BudgetedGuard<'_, T> {
    type Target = T;

    fn deref(&self) -> &T {
        &self.cache
    }
}

impl<T: Evict> DerefMut for BudgetedGuard<'_, T> {
    fn deref_mut(&mut self) -> &mut T {
        &mut self.cache
    }
}

impl<T: Evict> Drop for BudgetedGuard<'_, T> {
    fn drop(&mut self) {
        self.growth.bytes = self.counted.record(self.cache.memory());
    }
}

/// Bytes that a cache has added. Dropping this evicts, if that is due.
struct Growth {
    share: &'static Share,
    bytes: usize,
}

impl Drop for Growth {
    fn drop(&mut self) {
        let Growth { share, bytes } = *self;
        if bytes > 0 && share.grown.fetch_add(bytes, Relaxed) + bytes >= share.limit() / EVICTION_PARTS {
            share.evict();
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    struct Filled(usize);

    impl Evict for Filled {
        fn memory(&self) -> usize {
            self.0
        }

        fn evict_to(&mut self, bytes_max: usize) {
            self.0 = self.0.min(bytes_max);
        }
    }

    #[test]
    fn the_largest_caches_shrink_even_if_they_are_idle_and_small_ones_stay() {
        static SHARE: Share = Share::new("test", 3_200);
        let [small, idle, busy] = [(); 3].map(|()| Budgeted::new(&SHARE, Filled(0)));
        small.lock().0 = 100;
        idle.lock().0 = 3_100;
        assert_eq!(SHARE.used(), 3_200);

        busy.lock().0 = 2_000;
        assert_eq!([&small, &idle, &busy].map(|cache| cache.lock().0), [100, 1_500, 1_500]);

        drop((idle, busy));
        assert_eq!(SHARE.used(), 100);
    }

    #[test]
    fn the_sum_of_many_caches_never_exceeds_the_limit() {
        static SHARE: Share = Share::new("test", 100_000);
        let caches: Vec<_> = (0..256).map(|_| Budgeted::new(&SHARE, Filled(0))).collect();
        for step in 0..5_000 {
            caches[step * step % 251].lock().0 += step % 900;
            assert!(SHARE.used() <= SHARE.limit(), "step {step}");
        }
        assert_eq!(caches.iter().map(|cache| cache.lock().0).sum::<usize>(), SHARE.used());
        assert!(SHARE.used() > 95_000, "{}", SHARE.used());
    }

    #[test]
    fn a_locked_cache_loses_nothing_until_a_later_eviction() {
        static SHARE: Share = Share::new("test", 3_200);
        let [locked, other] = [(); 2].map(|()| Budgeted::new(&SHARE, Filled(0)));
        locked.lock().0 = 3_000;

        let guard = locked.lock();
        other.lock().0 = 1_000;
        assert_eq!((guard.0, SHARE.used()), (3_000, 4_000));

        drop(guard);
        SHARE.evict();
        assert_eq!((locked.lock().0, SHARE.used()), (2_100, 3_100));
    }

    #[test]
    fn reservations_take_the_free_bytes_and_return_them() {
        static SHARE: Share = Share::new("test", 100);
        let reserved = [(); 3].map(|()| SHARE.reserve(5, 64));
        assert_eq!(reserved.each_ref().map(Reserved::bytes), [64, 36, 5]);
        drop(reserved);
        assert_eq!(SHARE.used(), 0);
    }
}
