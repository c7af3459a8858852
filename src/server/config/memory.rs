//! Fits the caches of a node to the memory limit of its cgroup. The kernel kills a process that exceeds the limit.

use super::Config;

/// Memory that the process needs without caches and replicas, in MiB.
const PROCESS_MB: u64 = 64;
/// The caches and the write buffer get at most one part in this many of the remaining memory. Replicas and the calls in
/// progress need the rest.
const CACHES_PART: u64 = 2;
/// No size shrinks below this many MiB, which is valid for all of them.
const SIZE_MB_MIN: u64 = 8;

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
    let left = (limit_mb.saturating_sub(PROCESS_MB) / CACHES_PART).saturating_sub(all - flexible);
    for (size, default) in sizes.iter_mut().filter(|(size, default)| **size == *default && left < flexible) {
        **size = (*default * left / flexible).max(SIZE_MB_MIN);
    }
    let needed = PROCESS_MB + sizes.iter().map(|(size, _)| **size).sum::<u64>();
    (needed > limit_mb).then(|| {
        format!(
            "this node may need more than {needed} MiB, but its cgroup allows {limit_mb} MiB: raise the limit, or \
             lower block_cache_mb, row_cache_mb and write_buffer_mb"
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
