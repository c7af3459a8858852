//! Remembers the keys at which rows of several source tables have collided, until `duplicates` has checked them.

use std::collections::BTreeSet;

use bytes::Bytes;

/// Maximum number of keys that a writer remembers, and that one round looks up. A scan finds the others.
pub const SUSPECTS_MAX: usize = 256;

/// The keys that several source tables may have.
#[derive(Default)]
pub struct Suspects {
    /// The keys of the collisions since the last check.
    pub keys: BTreeSet<Bytes>,
    /// Whether only a scan of the table finds all suspects.
    pub are_unknown: bool,
    /// The key that has stopped the table, if this start has seen it.
    pub proven: Option<Bytes>,
}

impl Suspects {
    /// The suspects at a start. `is_due` says that an earlier start has left some unchecked.
    pub fn at_start(is_due: bool) -> Suspects {
        Suspects { are_unknown: is_due, ..Suspects::default() }
    }

    /// Notes that a further table has a key.
    pub fn add(&mut self, key: &Bytes) {
        if self.keys.len() < SUSPECTS_MAX {
            self.keys.insert(key.clone());
        } else {
            self.are_unknown = true;
        }
    }
}
