//! Divides the memory budget of a node, `memory_mb`.
//!
//! The process and a reserve come first. Each cache then gets a fixed part of the budget. If these parts do not fit
//! beside the sizes that the operator has set, they all shrink in proportion.

use trivet_storage::budget::{self, Share};

use super::Config;
use super::validation::MEMORY_MB_MAX;

/// The smallest budget, in MiB. It holds the process and the smallest size of each cache.
pub(super) const BUDGET_MB_MIN: u64 = 160;
/// The default budget in percent of the available memory. The kernel caches the store's files in the rest.
const DEFAULT_PERCENT: u64 = 75;
/// The default budget if the available memory is unknown, and the smallest one with the full limits for calls, in MiB.
const USUAL_BUDGET_MB: u64 = 1_536;
/// With smaller limits for calls, the largest valid request could be refused by an idle node.
const CALLS_PERCENT_MIN: u64 = 50;
/// Memory that the process needs without caches, with a few hundred replicas, in MiB.
const PROCESS_MB: u64 = 96;
/// One of this many parts of the remaining budget is for calls, compactions and the free pages of the allocator.
const RESERVE_PART: u64 = 3;

/// The row cache gets one of this many parts of the budget.
const ROW_CACHE_PART: u64 = 6;
/// The block cache gets one of this many parts. The kernel caches the same blocks in compressed form.
const BLOCK_CACHE_PART: u64 = 12;
/// The write buffer gets one of this many parts.
const WRITE_BUFFER_PART: u64 = 6;
/// The limit of both caches with the default budget, in MiB. A node may share a large machine with other programs.
const DEFAULT_CACHE_MB_MAX: u64 = 1_024;
/// The smallest size of a cache that has a configuration key, in MiB. Each of these keys accepts it.
const KEY_MB_MIN: u64 = 8;
/// No share shrinks below this many MiB.
const SHARE_MB_MIN: u64 = 2;

/// The caches without a configuration key. Each gets one of this many parts of the budget, up to its ceiling.
pub static SHARES: [(&Share, u64); 9] = [
    (&budget::CHANGES, 12),
    (&budget::GROUPS, 24),
    (&budget::COMPARISONS, 24),
    (&budget::LOGS, 48),
    (&budget::OUTCOMES, 48),
    (&budget::EXPIRIES, 96),
    (&budget::REPLACED, 96),
    (&budget::SEARCHES, 96),
    (&budget::LIVE_KEYS, 96),
];

/// The memory of the machine, or the limit of the cgroup if that is lower, in bytes.
pub fn available() -> Option<u64> {
    let machine = std::fs::read_to_string("/proc/meminfo").ok().and_then(|text| machine_bytes(&text));
    machine.into_iter().chain(crate::ops::memory_limit()).min()
}

fn machine_bytes(meminfo: &str) -> Option<u64> {
    let total = meminfo.lines().find_map(|line| line.strip_prefix("MemTotal:"))?;
    total.strip_suffix("kB")?.trim().parse::<u64>().ok()?.checked_mul(1 << 10)
}

/// The configured budget or the default one, in MiB.
pub fn budget_mb(config: &Config, available_bytes: Option<u64>) -> u64 {
    let desired = match config.memory_mb {
        0 => available_bytes.map_or(USUAL_BUDGET_MB, |bytes| (bytes >> 20) * DEFAULT_PERCENT / 100),
        chosen => chosen,
    };
    desired.clamp(BUDGET_MB_MIN, MEMORY_MB_MAX)
}

/// The part of a budget for all caches and the write buffer, in MiB.
fn caches_mb(budget_mb: u64) -> u64 {
    let remaining = budget_mb - PROCESS_MB;
    remaining - remaining / RESERVE_PART
}

/// The sum of the sizes that have configuration keys, in MiB.
fn keys_mb(config: &Config) -> u64 {
    config.block_cache_mb + config.row_cache_mb + config.write_buffer_mb
}

/// The sizes of [`SHARES`] if none has to shrink, in MiB.
fn full_shares_mb(budget_mb: u64) -> [u64; 9] {
    SHARES.map(|(share, part)| (budget_mb / part).min(share.ceiling() as u64 >> 20))
}

/// Sets the budget, and the sizes whose keys the operator has not set. The configuration must be valid.
pub fn derive(config: &mut Config, available_bytes: Option<u64>, is_set: impl Fn(&str) -> bool) {
    let cache_mb_max = if config.memory_mb == 0 { DEFAULT_CACHE_MB_MAX } else { MEMORY_MB_MAX };
    let buffer_mb_max = Config::default().write_buffer_mb;
    let budget = budget_mb(config, available_bytes);
    config.memory_mb = budget;

    let sizes = [
        ("row_cache_mb", &mut config.row_cache_mb, (budget / ROW_CACHE_PART).min(cache_mb_max)),
        ("block_cache_mb", &mut config.block_cache_mb, (budget / BLOCK_CACHE_PART).min(cache_mb_max)),
        ("write_buffer_mb", &mut config.write_buffer_mb, (budget / WRITE_BUFFER_PART).min(buffer_mb_max)),
    ];
    let (chosen, automatic): (Vec<_>, Vec<_>) = sizes.into_iter().partition(|(key, ..)| is_set(key));

    // The operator's sizes stay as they are. All others shrink by the same factor until they fit.
    let taken: u64 = chosen.iter().map(|(_, size, _)| **size).sum();
    let desired: u64 = automatic.iter().map(|(.., full)| *full).chain(full_shares_mb(budget)).sum();
    let granted = caches_mb(budget).saturating_sub(taken).min(desired);
    for (_, size, full) in automatic {
        *size = (full * granted / desired).max(KEY_MB_MIN);
    }
}

/// The sizes of [`SHARES`] in MiB. They divide the memory that the caches with configuration keys leave.
pub fn shares_mb(config: &Config, budget_mb: u64) -> [u64; 9] {
    let full = full_shares_mb(budget_mb);
    let desired: u64 = full.iter().sum();
    let granted = caches_mb(budget_mb).saturating_sub(keys_mb(config)).min(desired);
    full.map(|size| (size * granted / desired).max(SHARE_MB_MIN))
}

/// The percentage of their full size that the limits on requests and answers get.
pub fn calls_percent(budget_mb: u64) -> usize {
    (100 * budget_mb / USUAL_BUDGET_MB).clamp(CALLS_PERCENT_MIN, 100) as usize
}

/// A warning if the budget exceeds the available memory, or the sizes exceed their part of the budget.
pub fn warning(config: &Config, available_bytes: Option<u64>) -> Option<String> {
    let budget = budget_mb(config, available_bytes);
    if let Some(limit) = available_bytes.map(|bytes| bytes >> 20).filter(|limit| *limit < budget) {
        return Some(format!(
            "this node may need {budget} MiB, but its machine or cgroup allows {limit} MiB: add memory, or lower \
             memory_mb"
        ));
    }

    let taken = keys_mb(config);
    (taken > caches_mb(budget)).then(|| {
        format!(
            "this node may need more than its budget of {budget} MiB, because block_cache_mb, row_cache_mb and \
             write_buffer_mb take {taken} MiB and leave too little for the other caches: lower them, or raise memory_mb"
        )
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    const LARGE_MACHINE_MB: u64 = 1 << 20;

    fn derived(memory_mb: u64, row_cache_mb: Option<u64>, available_mb: u64) -> Config {
        let mut config = Config { memory_mb, row_cache_mb: row_cache_mb.unwrap_or_default(), ..Config::default() };
        derive(&mut config, Some(available_mb << 20), |key| key == "row_cache_mb" && row_cache_mb.is_some());
        config
    }

    fn sizes(config: &Config) -> [u64; 4] {
        [config.memory_mb, config.row_cache_mb, config.block_cache_mb, config.write_buffer_mb]
    }

    fn all_caches_mb(config: &Config) -> u64 {
        keys_mb(config) + shares_mb(config, config.memory_mb).iter().sum::<u64>()
    }

    #[test]
    fn the_default_budget_grows_with_the_memory_and_a_chosen_one_ignores_it() {
        assert_eq!(sizes(&derived(0, None, 2_048)), [1_536, 256, 128, 128]);
        assert_eq!(sizes(&derived(0, None, 8_192)), [6_144, 1_024, 512, 128]);
        assert_eq!(sizes(&derived(0, None, 65_536)), [49_152, 1_024, 1_024, 128]);
        assert_eq!(sizes(&derived(49_152, None, 65_536)), [49_152, 8_192, 4_096, 128]);
        assert_eq!(sizes(&derived(512, None, 65_536)), [512, 70, 34, 70]);
        assert_eq!([512, 1_152, 1_536, 49_152].map(calls_percent), [50, 75, 100, 100]);
    }

    #[test]
    fn all_caches_fit_into_every_budget() {
        for budget in (BUDGET_MB_MIN..4_096).chain([MEMORY_MB_MAX]) {
            let config = derived(budget, None, LARGE_MACHINE_MB);
            // The smallest sizes take a part of the reserve of a tiny budget.
            let allowed = if budget < 320 { budget - PROCESS_MB } else { caches_mb(budget) };
            assert!(all_caches_mb(&config) <= allowed, "{budget} MiB");
            assert_eq!(warning(&config, Some(LARGE_MACHINE_MB << 20)), None);
        }
    }

    #[test]
    fn a_chosen_size_stays_and_the_others_shrink_around_it() {
        assert_eq!(sizes(&derived(0, Some(0), 2_048)), [1_536, 0, 128, 128]);

        let config = derived(0, Some(650), 2_048);
        assert_eq!(sizes(&config), [1_536, 650, 62, 62]);
        assert_eq!(shares_mb(&config, 1_536), [62, 31, 31, 15, 15, 7, 5, 7, 7]);
    }

    #[test]
    fn a_budget_or_a_size_that_does_not_fit_gives_a_warning() {
        let warned = |config: Config| warning(&config, Some(512 << 20)).unwrap_or_default();
        assert!(warned(derived(600, None, 512)).contains("allows 512 MiB"));
        assert!(warned(derived(0, Some(300), 512)).contains("budget of 384 MiB"));
    }

    #[test]
    fn the_memory_of_the_machine_is_parsed_from_meminfo() {
        assert_eq!(machine_bytes("MemTotal:     2048 kB\nMemFree: 1 kB\n"), Some(2 << 20));
        for broken in ["", "MemTotal: much kB", "MemTotal: 5", "MemTotal: 18446744073709551615 kB"] {
            assert_eq!(machine_bytes(broken), None, "{broken:?}");
        }
        assert!(available().is_some());
    }
}
