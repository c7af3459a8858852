//! Sizes the caches of a node. They grow with the available memory, and shrink if there is little, because the kernel
//! kills a process that exceeds its limit.

use super::Config;

/// Memory that the process needs without caches and replicas, in MiB.
const PROCESS_MB: u64 = 64;
/// The caches and the write buffer get at most one part in this many of the remaining memory. Replicas and the calls in
/// progress need the rest.
const CACHES_PART: u64 = 2;
/// No size shrinks below this many MiB, which is valid for all of them.
const SIZE_MB_MIN: u64 = 8;
/// The row cache grows to one part in this many of the memory.
const ROW_CACHE_PART: u64 = 8;
/// The block cache grows to one part in this many of the memory. The kernel caches the same blocks in compressed form.
const BLOCK_CACHE_PART: u64 = 16;
/// No cache grows beyond this many MiB, because a node may share a large machine with other programs.
const GROWN_MB_MAX: u64 = 1_024;

/// The memory of the machine, or the limit of the cgroup if that is lower, in bytes.
pub fn available() -> Option<u64> {
    let machine = std::fs::read_to_string("/proc/meminfo").ok().and_then(|text| machine_bytes(&text));
    machine.into_iter().chain(crate::ops::memory_limit()).min()
}

fn machine_bytes(meminfo: &str) -> Option<u64> {
    let total = meminfo.lines().find_map(|line| line.strip_prefix("MemTotal:"))?;
    total.strip_suffix("kB")?.trim().parse::<u64>().ok()?.checked_mul(1 << 10)
}

/// The share of the caches and the write buffer together, in MiB.
fn budget_mb(memory_mb: u64) -> u64 {
    memory_mb.saturating_sub(PROCESS_MB) / CACHES_PART
}

/// Grows the caches whose keys the operator has not set. They take only memory that the other sizes leave, so growth
/// never makes [`fit`] shrink a size. The configuration must be valid.
pub fn grow(config: &mut Config, memory_bytes: u64, is_set: impl Fn(&str) -> bool) {
    let memory_mb = memory_bytes >> 20;
    let taken = config.block_cache_mb + config.row_cache_mb + config.write_buffer_mb;
    let mut spare = budget_mb(memory_mb).saturating_sub(taken);
    let caches = [
        ("row_cache_mb", &mut config.row_cache_mb, ROW_CACHE_PART),
        ("block_cache_mb", &mut config.block_cache_mb, BLOCK_CACHE_PART),
    ];
    for (_, size, part) in caches.into_iter().filter(|(key, ..)| !is_set(key)) {
        let more = (memory_mb / part).min(GROWN_MB_MAX).saturating_sub(*size).min(spare);
        *size += more;
        spare -= more;
    }
}

/// Shrinks the sizes that have their default values, in proportion, until they fit. Other sizes are the operator's
/// choice and stay. Returns a warning if the result is still too large for the limit.
pub fn fit(config: &mut Config, limit_bytes: u64) -> Option<String> {
    let defaults = Config::default();
    let mut sizes = [
        (&mut config.block_cache_mb, defaults.block_cache_mb),
        (&mut config.row_cache_mb, defaults.row_cache_mb),
        (&mut config.write_buffer_mb, defaults.write_buffer_mb),
    ];
    let limit_mb = limit_bytes >> 20;
    let all: u64 = sizes.iter().map(|(size, _)| **size).sum();
    let flexible: u64 = sizes.iter().filter(|(size, default)| **size == *default).map(|(size, _)| **size).sum();
    let left = budget_mb(limit_mb).saturating_sub(all - flexible);
    for (size, default) in sizes.iter_mut().filter(|(size, default)| **size == *default && left < flexible) {
        **size = (*default * left / flexible).max(SIZE_MB_MIN);
    }
    let needed = PROCESS_MB + sizes.iter().map(|(size, _)| **size).sum::<u64>();
    (needed > limit_mb).then(|| {
        format!(
            "this node may need more than {needed} MiB, but its machine or cgroup allows {limit_mb} MiB: add memory, \
             or lower block_cache_mb, row_cache_mb and write_buffer_mb"
        )
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The three sizes for a limit in MiB, and whether there is a warning.
    fn fitted(block_cache_mb: u64, limit_mb: u64) -> ([u64; 3], bool) {
        let mut config = Config { block_cache_mb, ..Config::default() };
        let warning = fit(&mut config, limit_mb << 20);
        ([config.block_cache_mb, config.row_cache_mb, config.write_buffer_mb], warning.is_some())
    }

    /// The three sizes in a cgroup with this limit in MiB.
    fn grown(row_cache_mb: Option<u64>, limit_mb: u64) -> [u64; 3] {
        let mut config = Config::default();
        config.row_cache_mb = row_cache_mb.unwrap_or(config.row_cache_mb);
        grow(&mut config, limit_mb << 20, |key| key == "row_cache_mb" && row_cache_mb.is_some());
        assert_eq!(fit(&mut config, limit_mb << 20), None);
        [config.block_cache_mb, config.row_cache_mb, config.write_buffer_mb]
    }

    #[test]
    fn caches_grow_with_the_memory_unless_they_are_set() {
        assert_eq!(grown(None, 256), [24, 24, 48]);
        assert_eq!(grown(None, 576), [64, 64, 128]);
        assert_eq!(grown(None, 580), [64, 66, 128]);
        assert_eq!(grown(None, 2_048), [128, 256, 128]);
        assert_eq!(grown(None, 1 << 20), [1_024, 1_024, 128]);
        assert_eq!(grown(Some(0), 2_048), [128, 0, 128]);
        assert_eq!(grown(Some(790), 2_048), [74, 790, 128]);
    }

    #[test]
    fn the_memory_of_the_machine_is_parsed_from_meminfo() {
        assert_eq!(machine_bytes("MemTotal:     2048 kB\nMemFree: 1 kB\n"), Some(2 << 20));
        for broken in ["", "MemTotal: much kB", "MemTotal: 5", "MemTotal: 18446744073709551615 kB"] {
            assert_eq!(machine_bytes(broken), None, "{broken:?}");
        }
        assert!(available().is_some());
    }

    #[test]
    fn default_sizes_shrink_to_the_memory_limit_and_chosen_ones_stay() {
        assert_eq!(fitted(64, 1 << 20), ([64, 64, 128], false));
        assert_eq!(fitted(64, 576), ([64, 64, 128], false));
        assert_eq!(fitted(64, 256), ([24, 24, 48], false));
        assert_eq!(fitted(64, 64), ([8, 8, 8], true));
        assert_eq!(fitted(128, 512), ([128, 32, 64], false));
        assert_eq!(fitted(1_024, 512), ([1_024, 8, 8], true));
    }
}
