//! Tests that take minutes and show no guarantee. `tests/run --long` runs them.

use std::path::Path;
use std::process::Command;

use crate::harness::{binary_path, finish};

/// Whether this process can create a cgroup with a processor quota, in version 2 or in version 1.
fn can_set_quotas() -> bool {
    [("/sys/fs/cgroup", "cpu.max"), ("/sys/fs/cgroup/cpu", "cpu.cfs_quota_us")].into_iter().any(|(parent, quota)| {
        let group = Path::new(parent).join(format!("trivet-probe-{}", std::process::id()));
        if std::fs::create_dir(&group).is_err() {
            return false;
        }
        let has_quota = group.join(quota).exists();
        std::fs::remove_dir(&group).expect("an empty cgroup can be removed");
        has_quota
    })
}

/// Each script creates its own cluster on its own ports and removes it again. The test does not judge the measured
/// times.
#[test]
#[ignore = "long"]
fn each_benchmark_script_prints_its_result_table() {
    let binary = binary_path().display().to_string();
    let compare = "--only counts,ycsb,large,views,long --peers none --rounds 1 --seconds 1 --keys 100 \
                   --large-keys 1000 --long-seconds 5";
    let compare: Vec<&str> = compare.split(' ').collect();
    let job = "--only job,phases,build,import-cost --peers none --rounds 1 --nodes 3,5 --job-orders 512 \
               --build-orders 2000 --import-orders 1000";
    let job: Vec<&str> = job.split(' ').collect();
    let scripts: [(&str, &[&str], &str, usize); 19] = [
        ("backups", &["--rows", "400", "--rounds", "1", "--seconds", "1"], " a backup | ", 2),
        ("backups", &["--rows", "400", "--rounds", "1", "--changes"], "| ratio | ", 2),
        ("compare", &compare, " | trivet | ", 26),
        ("compare", &job, " | Trivet, 3 nodes | ", 7),
        ("cost", &[&binary, "--rounds", "1", "--seconds", "1"], " | nodes | ", 3),
        ("cost", &[&binary, "--rounds", "1", "--orders", "100"], "| order create | ", 1),
        ("failover", &["--kills", "1", "--shards", "4", "--clients", "4"], "| 1 | 4 | ", 1),
        ("hot", &["--rounds", "1", "--seconds", "1", "--callers", "64", "--cores", "0"], "shared, first", 3),
        ("idle", &["--groups", "8", "--seconds", "1"], " | 9 | ", 3),
        ("jobs", &["--jobs", "5000", "--kills", "1", "--takes", "2", "--lease", "2s"], "| lost jobs | 0 |", 1),
        ("links", &["--rows", "2000", "--rate", "200", "--seconds", "1"], ", records/s | ", 4),
        ("lookups", &["--rounds", "1", "--seconds", "1"], " times |", 2),
        ("pauses", &["--times", "1", "--keys", "400", "--rate", "50"], " | 1 | ", 7),
        ("profile", &["--shards", "2", "--rounds", "1", "--seconds", "1", "--callers", "8"], "| put | 2 | ", 3),
        ("quota", &["--nodes", "1", "--cores", "1", "--rest", "0", "--seconds", "1", "--timeout", "40"], "| 1 | ", 1),
        ("scale", &["--nodes", "1", "--cores", "0.5", "--seconds", "1", "--timeout", "1"], " | 1 node | ", 3),
        ("switch", &["--clients", "2", "--switches", "2", "--seconds", "1"], "still off", 1),
        ("versus", &[&binary, &binary, "--rounds", "1", "--keys", "400", "--orders", "400"], " | new ÷ old | ", 9),
        ("views", &["--rounds", "1", "--seconds", "1", "--orders", "400", "--rows", "2000"], " | 100% |", 1),
    ];
    for (name, arguments, row, rows) in scripts {
        if ["quota", "scale"].contains(&name) && !can_set_quotas() {
            println!("skipped: cluster/benchmark {name} (it needs root and writable cgroups)");
            continue;
        }
        let is_script = ["compare", "jobs"].contains(&name);
        let (script, benchmark) = if is_script { (name, None) } else { ("benchmark", Some(name)) };
        let path = crate::harness::root().join("cluster").join(script);
        let said = finish(Command::new(path).args(benchmark).args(arguments).env("TRIVET_BIN", binary_path()));
        assert_eq!(said.code, 0, "{name}: {said:?}");
        assert_eq!(said.out.lines().filter(|line| line.contains(row)).count(), rows, "{name}: {said:?}");
        if ["failover", "pauses"].contains(&name) {
            let failed = said.out.lines().skip(2).filter(|line| !line.ends_with(" 0 |")).count();
            assert_eq!(failed, 0, "calls failed: {}", said.out);
        }
    }
}
