//! CPU time of this process and of the machine, from /proc, and the limits of the process's cgroup.

mod cgroup;
mod meter;

use std::fs;

use parking_lot::Mutex;
use trivet_control::ProcessorReading;

use cgroup::ControlGroups;
use meter::QuotaMeter;

/// Clock ticks per second in /proc (USER_HZ). It is 100 on every Linux platform that Trivet supports.
const TICKS_PER_SECOND: f64 = 100.0;

/// Processor time over all cores, in milliseconds. `used_ms` counts from the start of this process, `idle_ms` and
/// `all_ms` from the start of the machine. Under a processor quota, the quota takes the place of the machine, and a
/// quota below one core counts as one slow core.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ProcessorTime {
    /// Cores of the machine.
    pub cores: u32,
    /// Time that this process used.
    pub used_ms: u64,
    /// Time that no process used.
    pub idle_ms: u64,
    /// Total time.
    pub all_ms: u64,
}

/// Reads the current processor time; `None` if the system does not report it.
pub fn processor_time() -> Option<ProcessorTime> {
    static METER: Mutex<QuotaMeter> = Mutex::new(QuotaMeter::new());
    // Lock first, so that the meter gets the readings in their order.
    let mut meter = METER.lock();
    Some(meter.read(real_time()?, ControlGroups::own().and_then(|groups| groups.quota())))
}

/// Reads the counters of the real machine and of the quota, for a node with this many threads.
pub fn processor_reading(machine: u64, threads: u32) -> Option<ProcessorReading> {
    let ProcessorTime { cores, used_ms, idle_ms, .. } = real_time()?;
    let quota = ControlGroups::own().and_then(|groups| groups.quota());
    let throttled_ms = quota.map_or(0, |quota| quota.throttled_ms);
    let quota = quota.map(|quota| quota.cores);
    Some(ProcessorReading { machine, cores: cores.min(threads).into(), quota, used_ms, idle_ms, throttled_ms })
}

fn real_time() -> Option<ProcessorTime> {
    let machine = machine_time(&fs::read_to_string("/proc/stat").ok()?)?;
    let used_ms = (cpu_seconds(&fs::read_to_string("/proc/self/stat").ok()?)? * 1_000.0) as u64;
    Some(ProcessorTime { used_ms, ..machine })
}

/// The memory that the cgroup of this process allows, in bytes; `None` without a limit.
pub fn memory_limit() -> Option<u64> {
    ControlGroups::own()?.memory_bytes()
}

/// Returns the user and system time of a process in seconds, from its /proc/PID/stat.
fn cpu_seconds(stat: &str) -> Option<f64> {
    // The program name is in parentheses and can contain any character. The fields after it are plain.
    let after: Vec<&str> = stat.rsplit_once(')')?.1.split_whitespace().collect();
    let ticks = |at: usize| after.get(at)?.parse::<f64>().ok();
    // Index 0 is the third field of the file. utime is the 14th field, stime the 15th.
    Some((ticks(11)? + ticks(12)?) / TICKS_PER_SECOND)
}

/// Parses /proc/stat: one line for all cores together, one for each core, and other lines.
fn machine_time(stat: &str) -> Option<ProcessorTime> {
    let cores = stat.lines().filter(|line| line.starts_with("cpu") && !line.starts_with("cpu ")).count();
    let all = stat.lines().find_map(|line| line.strip_prefix("cpu "))?;
    // The fields are user, nice, system, idle, iowait, irq, softirq and steal. The later fields are guest times, which
    // user and nice already include.
    let ticks: Vec<f64> = all.split_whitespace().take(8).map_while(|field| field.parse().ok()).collect();

    let ms = |ticks: f64| (ticks * 1_000.0 / TICKS_PER_SECOND) as u64;
    Some(ProcessorTime {
        cores: u32::try_from(cores).ok().filter(|&cores| cores > 0)?,
        used_ms: 0,
        idle_ms: ms(ticks.get(3)? + ticks.get(4)?),
        all_ms: ms(ticks.iter().sum()),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn cpu_time_of_a_process_is_parsed_from_its_stat_file() {
        let stat = "42 (tri) vet) S 1 42 42 0 -1 4194560 100 0 0 0 250 150 0 0 20 0 9 0 1000 1 1";
        assert_eq!(cpu_seconds(stat), Some(4.0));
        for broken in ["", "1 (x", "1 (x) S 1"] {
            assert_eq!(cpu_seconds(broken), None, "{broken:?}");
        }
    }

    #[test]
    fn cpu_time_of_the_machine_is_parsed_from_proc_stat() {
        let stat = "cpu  100 20 30 400 50 0 5 10 7 0\ncpu0 50 10 15 200 25 0 2 5 3 0\n\
                    cpu1 50 10 15 200 25 0 3 5 4 0\nintr 1\n";
        let expected = ProcessorTime { cores: 2, used_ms: 0, idle_ms: 4_500, all_ms: 6_150 };
        assert_eq!(machine_time(stat), Some(expected));
        for broken in ["", "cpu  1 2 3 4 5 6 7 8\n", "cpu  1 2 x\ncpu0 1\n"] {
            assert_eq!(machine_time(broken), None, "{broken:?}");
        }
        let now = processor_time().expect("this system reports it");
        assert!(now.cores > 0 && now.idle_ms <= now.all_ms, "{now:?}");
    }
}
