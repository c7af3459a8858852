//! Reads the limits of this process's control group (cgroup), in version 1 or 2. A limit of any enclosing group applies
//! too, so the tightest one counts.

use std::fs;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use parking_lot::Mutex;

/// Version 1 reports a number near 2^63 for "no limit". No real limit is as large as this.
const MEMORY_UNLIMITED: u64 = 1 << 60;

/// A limit of processor time.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct ProcessorQuota {
    /// Cores that the group may use; may be a fraction.
    pub cores: f64,
    /// Total length of the periods in which the group, or an enclosing one, has used up its quota, in milliseconds.
    pub throttled_ms: u64,
}

/// The groups of a process, as the files below a root directory describe them.
pub struct ControlGroups {
    root: PathBuf,
    /// The text of /proc/self/cgroup.
    memberships: String,
    /// The text of /proc/self/mountinfo.
    mounts: String,
}

impl ControlGroups {
    /// The groups of this process. Each call checks them, because a process can be moved while it runs.
    pub fn own() -> Option<Arc<ControlGroups>> {
        static KNOWN: Mutex<Option<Arc<ControlGroups>>> = Mutex::new(None);
        let mut known = KNOWN.lock();
        *known = ControlGroups::below(Path::new("/"), known.take());
        known.clone()
    }

    /// Returns `known` if the process is still in these groups, because the list of mounts is expensive to read.
    fn below(root: &Path, known: Option<Arc<ControlGroups>>) -> Option<Arc<ControlGroups>> {
        let memberships = text(root, "proc/self/cgroup")?;
        if known.as_ref().is_some_and(|known| known.memberships == memberships) {
            return known;
        }

        let mounts = text(root, "proc/self/mountinfo")?;
        Some(Arc::new(ControlGroups { root: root.to_owned(), memberships, mounts }))
    }

    /// The tightest limit of processor time, if there is one.
    pub fn quota(&self) -> Option<ProcessorQuota> {
        let quotas = self.directories("cpu")?.into_iter().filter_map(|group| quota_of(&group));
        quotas.reduce(|one, two| ProcessorQuota {
            cores: one.cores.min(two.cores),
            throttled_ms: one.throttled_ms.saturating_add(two.throttled_ms),
        })
    }

    /// The tightest limit of memory in bytes, if there is one. Above `memory.high`, the kernel slows the group down.
    pub fn memory_bytes(&self) -> Option<u64> {
        let groups = self.directories("memory")?;
        let files = ["memory.max", "memory.high", "memory.limit_in_bytes"];
        let limits = groups.iter().flat_map(|group| files.map(|file| number(group, file)));
        limits.flatten().filter(|&bytes| bytes < MEMORY_UNLIMITED).min()
    }

    /// The directory of the process's group for a controller, and those of the enclosing groups that are visible.
    fn directories(&self, controller: &str) -> Option<Vec<PathBuf>> {
        let lists = |names: &str| names.split(',').any(|name| name == controller);
        // A line is `number:controllers:path`. It lists no controllers for version 2.
        let mut lines = self.memberships.lines().filter_map(|line| line.split_once(':')?.1.split_once(':'));
        let version_1 = lines.clone().find(|(names, _)| lists(names));
        let (_, path) = version_1.or_else(|| lines.find(|(names, _)| names.is_empty()))?;

        // Before the dash, a line has the mounted part of the tree and the mount point as its fourth and fifth field.
        // After the dash, it has the type, the source and the options.
        self.mounts.lines().find_map(|line| {
            let (mount, system) = line.split_once(" - ")?;
            let mut mount = mount.split(' ').skip(3);
            let mut system = system.split(' ');
            let fits = match (system.next()?, version_1) {
                ("cgroup", Some(_)) => lists(system.nth(1)?),
                (kind, None) => kind == "cgroup2",
                _ => false,
            };
            if !fits {
                return None;
            }

            // A container often sees only its own part of the tree.
            let inner = Path::new(path).strip_prefix(mount.next()?).ok()?;
            let top = self.root.join(mount.next()?.trim_start_matches('/'));
            Some(inner.ancestors().map(|group| top.join(group)).collect())
        })
    }
}

/// The quota of one group, without those of the enclosing groups.
fn quota_of(group: &Path) -> Option<ProcessorQuota> {
    // Without a limit, version 2 has `max` and version 1 has -1 in place of the first number.
    let (quota_us, period_us): (u64, u64) = match text(group, "cpu.max") {
        Some(both) => {
            let (quota, period) = both.trim().split_once(' ')?;
            (quota.parse().ok()?, period.parse().ok()?)
        }
        None => (number(group, "cpu.cfs_quota_us")?, number(group, "cpu.cfs_period_us")?),
    };

    let stat = text(group, "cpu.stat").unwrap_or_default();
    let periods = stat.lines().find_map(|line| line.strip_prefix("nr_throttled ")?.parse::<u64>().ok());
    let throttled_ms = periods.unwrap_or(0).saturating_mul(period_us) / 1_000;
    (quota_us > 0 && period_us > 0).then(|| ProcessorQuota { cores: quota_us as f64 / period_us as f64, throttled_ms })
}

fn text(directory: &Path, file: &str) -> Option<String> {
    fs::read_to_string(directory.join(file)).ok()
}

fn number(directory: &Path, file: &str) -> Option<u64> {
    text(directory, file)?.trim().parse().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    const VERSION_1: &str = "36 27 0:32 / /cg rw - tmpfs tmpfs rw\n\
                             37 36 0:33 / /cg/cpuset rw - cgroup cgroup rw,cpuset\n\
                             38 36 0:34 / /cg/cpu,cpuacct rw shared:5 - cgroup cgroup rw,cpu,cpuacct\n\
                             39 36 0:35 /box /cg/memory rw - cgroup cgroup rw,memory\n\
                             40 36 0:36 / /cg/unified rw - cgroup2 cgroup2 rw\n";
    const VERSION_2: &str = "30 24 0:26 / /cg rw,nosuid shared:4 - cgroup2 cgroup2 rw,nsdelegate\n";

    fn limits(memberships: &str, mounts: &str, files: &[(&str, &str)]) -> (Option<ProcessorQuota>, Option<u64>) {
        let root = tempfile::tempdir().expect("a directory");
        for (path, content) in [("proc/self/cgroup", memberships), ("proc/self/mountinfo", mounts)].iter().chain(files)
        {
            let path = root.path().join(path);
            fs::create_dir_all(path.parent().expect("a folder")).expect("created");
            fs::write(path, content).expect("written");
        }
        let groups = ControlGroups::below(root.path(), None).expect("both files exist");
        (groups.quota(), groups.memory_bytes())
    }

    #[test]
    fn version_1_has_a_tree_for_each_controller_and_a_container_may_see_only_its_part() {
        let files = [
            ("cg/cpu,cpuacct/cpu.cfs_quota_us", "-1\n"),
            ("cg/cpu,cpuacct/cpu.cfs_period_us", "100000\n"),
            ("cg/cpu,cpuacct/box/cpu.cfs_quota_us", "1500\n"),
            ("cg/cpu,cpuacct/box/cpu.cfs_period_us", "10000\n"),
            ("cg/cpu,cpuacct/box/cpu.stat", "nr_periods 90\nnr_throttled 7\nthrottled_time 5\n"),
            ("cg/memory/memory.limit_in_bytes", "268435456\n"),
            ("cg/memory/node/memory.limit_in_bytes", "9223372036854771712\n"),
        ];
        let found = limits("4:memory:/box/node\n3:cpuset:/\n2:cpu,cpuacct:/box\n0::/\n", VERSION_1, &files);
        assert_eq!(found, (Some(ProcessorQuota { cores: 0.15, throttled_ms: 70 }), Some(256 << 20)));
        assert_eq!(limits("4:memory:/elsewhere\n2:cpu,cpuacct:/\n", VERSION_1, &files), (None, None));
    }

    #[test]
    fn the_tightest_limit_of_the_enclosing_groups_counts() {
        let files = [
            ("cg/pods/cpu.max", "250000 100000\n"),
            ("cg/pods/cpu.stat", "usage_usec 5\nnr_throttled 2\n"),
            ("cg/pods/memory.max", "2000\n"),
            ("cg/pods/one/cpu.max", "max 100000\n"),
            ("cg/pods/one/memory.max", "max\n"),
            ("cg/pods/one/node/cpu.max", "400000 100000\n"),
            ("cg/pods/one/node/cpu.stat", "nr_throttled 1\n"),
            ("cg/pods/one/node/memory.high", "1000\n"),
        ];
        let found = limits("0::/pods/one/node\n", VERSION_2, &files);
        assert_eq!(found, (Some(ProcessorQuota { cores: 2.5, throttled_ms: 300 }), Some(1_000)));
        let own_namespace = limits("0::/\n", VERSION_2, &[("cg/cpu.max", "50000 100000\n")]);
        assert_eq!(own_namespace, (Some(ProcessorQuota { cores: 0.5, throttled_ms: 0 }), None));
    }

    #[test]
    fn missing_and_damaged_files_mean_no_limit() {
        for content in ["", "5", "0 0", "1 0", "x y", "-1 100"] {
            let files = [("cg/cpu.max", content), ("cg/memory.max", "much")];
            assert_eq!(limits("0::/\n", VERSION_2, &files), (None, None), "{content:?}");
        }
        assert_eq!(limits("nonsense", "a - b\n - \n", &[]), (None, None));
    }

    #[test]
    fn the_mounts_are_read_again_only_after_the_process_has_moved() {
        let root = tempfile::tempdir().expect("a directory");
        let own = root.path().join("proc/self");
        fs::create_dir_all(&own).expect("created");

        let mut known = None;
        for (memberships, mounts, expected) in [("0::/a", "1", "1"), ("0::/a", "2", "1"), ("0::/b", "3", "3")] {
            fs::write(own.join("cgroup"), memberships).expect("written");
            fs::write(own.join("mountinfo"), mounts).expect("written");
            known = ControlGroups::below(root.path(), known);
            assert_eq!(known.as_ref().expect("both files exist").mounts, expected);
        }
    }
}
