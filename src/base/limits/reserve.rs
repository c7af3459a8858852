//! Decides what the free disk space still allows, with hysteresis so that the decision does not flap.

/// The operations that a node's free disk space still allows.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[repr(u8)]
pub enum FreeSpace {
    /// Too little to accept further log entries. The node can still serve reads and clean up.
    None = 0,
    /// The free space is below the reserve. The node should accept no new writes, but may still store log entries of
    /// writes that are in progress.
    Little = 1,
    /// No restrictions.
    Enough = 2,
}

impl FreeSpace {
    /// Converts from the number of the variant. Unknown numbers count as `Enough`.
    pub fn from_number(number: u8) -> FreeSpace {
        match number {
            0 => FreeSpace::None,
            1 => FreeSpace::Little,
            _ => FreeSpace::Enough,
        }
    }
}

/// Free disk space to keep in reserve, in bytes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Reserve {
    bytes: u64,
}

impl Reserve {
    /// A reserve of this many bytes. A reserve of 0 never runs out.
    pub fn new(bytes: u64) -> Reserve {
        Reserve { bytes }
    }

    /// The new state with `free` bytes left. `before` is the previous state. The thresholds are the reserve and half of
    /// it. The state gets worse as soon as free space falls below a threshold. It improves only when free space is a
    /// quarter above the threshold, because compaction alone makes free space vary.
    pub fn judge(self, before: FreeSpace, free: u64) -> FreeSpace {
        let half = self.bytes / 2;
        let line = |bytes: u64, crossed: bool| if crossed { above(bytes) } else { bytes };
        if free < line(half, before == FreeSpace::None) {
            FreeSpace::None
        } else if free < line(self.bytes, before != FreeSpace::Enough) {
            FreeSpace::Little
        } else {
            FreeSpace::Enough
        }
    }

    /// The free bytes at which a disk that has lacked space has enough again.
    #[doc(hidden)]
    pub fn recovered_at(self) -> u64 {
        above(self.bytes)
    }
}

fn above(threshold: u64) -> u64 {
    threshold.saturating_add(threshold / 4)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_low_disk_space_state_ends_only_a_quarter_above_its_threshold() {
        let reserve = Reserve::new(800);
        let mut free_space = FreeSpace::Enough;
        let mut after = |free| {
            free_space = reserve.judge(free_space, free);
            free_space
        };
        assert_eq!(after(800), FreeSpace::Enough);
        assert_eq!(after(799), FreeSpace::Little);
        assert_eq!([after(800), after(999)], [FreeSpace::Little; 2]);
        assert_eq!((reserve.recovered_at(), after(1_000)), (1_000, FreeSpace::Enough));
        assert_eq!(after(400), FreeSpace::Little);
        assert_eq!(after(399), FreeSpace::None);
        assert_eq!([after(400), after(499)], [FreeSpace::None; 2]);
        assert_eq!(after(500), FreeSpace::Little);
        assert_eq!(after(0), FreeSpace::None);
        assert_eq!(after(900), FreeSpace::Little, "above half of the reserve, but not above all of it");
        assert_eq!(after(u64::MAX), FreeSpace::Enough);
    }

    #[test]
    fn a_disk_reserve_of_zero_disables_the_check_of_free_space() {
        assert_eq!(Reserve::new(0).judge(FreeSpace::Enough, 0), FreeSpace::Enough);
    }

    #[test]
    fn disk_space_states_survive_conversion_to_numbers() {
        for free_space in [FreeSpace::None, FreeSpace::Little, FreeSpace::Enough] {
            assert_eq!(FreeSpace::from_number(free_space as u8), free_space);
        }
    }
}
