//! Decides what the free disk space still allows, with hysteresis so that the decision does not flap.

/// The operations that a node's free disk space still allows.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[repr(u8)]
pub enum Room {
    /// Too little to accept further log entries. The node can still serve reads and clean up.
    None = 0,
    /// The free space is below the reserve. The node should accept no new writes, but may still store log entries of
    /// writes that are in progress.
    Little = 1,
    /// No restrictions.
    Enough = 2,
}

impl Room {
    /// Converts from the number of the variant. Unknown numbers count as `Enough`.
    pub fn from_number(number: u8) -> Room {
        match number {
            0 => Room::None,
            1 => Room::Little,
            _ => Room::Enough,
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
    pub fn judge(self, before: Room, free: u64) -> Room {
        let half = self.bytes / 2;
        let line = |bytes: u64, crossed: bool| if crossed { bytes.saturating_add(bytes / 4) } else { bytes };
        if free < line(half, before == Room::None) {
            Room::None
        } else if free < line(self.bytes, before != Room::Enough) {
            Room::Little
        } else {
            Room::Enough
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_low_disk_space_state_ends_only_a_quarter_above_its_threshold() {
        let reserve = Reserve::new(800);
        let mut room = Room::Enough;
        let mut after = |free| {
            room = reserve.judge(room, free);
            room
        };
        assert_eq!(after(800), Room::Enough);
        assert_eq!(after(799), Room::Little);
        assert_eq!([after(800), after(999)], [Room::Little; 2]);
        assert_eq!(after(1_000), Room::Enough);
        assert_eq!(after(400), Room::Little);
        assert_eq!(after(399), Room::None);
        assert_eq!([after(400), after(499)], [Room::None; 2]);
        assert_eq!(after(500), Room::Little);
        assert_eq!(after(0), Room::None);
        assert_eq!(after(900), Room::Little, "above half of the reserve, but not above all of it");
        assert_eq!(after(u64::MAX), Room::Enough);
    }

    #[test]
    fn a_disk_reserve_of_zero_disables_the_check_of_free_space() {
        assert_eq!(Reserve::new(0).judge(Room::Enough, 0), Room::Enough);
    }

    #[test]
    fn disk_space_states_survive_conversion_to_numbers() {
        for room in [Room::None, Room::Little, Room::Enough] {
            assert_eq!(Room::from_number(room as u8), room);
        }
    }
}
