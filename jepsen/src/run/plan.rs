//! The runs that `--all` makes.

/// A planned run.
#[derive(Clone)]
pub(super) struct Planned {
    /// The nemeses that strike at the same time.
    pub nemeses: Vec<String>,
    /// Duration of the faults, in seconds.
    pub seconds: u64,
    /// Whether nodes and clients use TLS.
    pub tls: bool,
    /// Whether the run has two clusters and the workload `mirror`.
    pub mirror: bool,
}

/// Duration of the faults in a short run, in seconds. Half of the short plan must fit into a slice of `tests/run`.
const SHORT_SECONDS: u64 = 50;
/// Duration of the faults in a long run, in seconds. This is enough for twenty strikes of each nemesis.
const LONG_SECONDS: u64 = 300;

/// Duration of the faults in the short run of a mirror, in seconds. With its takeovers, the run takes about a minute.
const SHORT_MIRROR_SECONDS: u64 = 15;
/// The families of nemeses that can strike inside the regions of a mirror.
pub(super) const MIRROR_NEMESES: [&str; 3] = ["kill", "pause", "partition"];

/// The first run of a plan uses TLS, and so does each run this many after it.
const TLS_EVERY: usize = 3;

/// The short plan, with every family of nemeses.
const SHORT: [&str; 9] = [
    "kill,partition,packets",
    "pause,one-way",
    "power,flood",
    "disk",
    "clock,answers,storm",
    "damage,wipe",
    "rolling,split",
    "membership,partition",
    "half",
];

/// The long plan: every family alone, then the pairs that find the most bugs in other systems.
const LONG: [&str; 28] = [
    "kill",
    "kill-all",
    "pause",
    "partition",
    "one-way",
    "packets",
    "clock",
    "power",
    "power-all",
    "damage",
    "disk",
    "wipe",
    "answers",
    "rolling",
    "split",
    "membership",
    "storm",
    "flood",
    "half",
    "kill,partition",
    "power,kill",
    "one-way,pause",
    "disk,kill",
    "split,kill",
    "membership,partition",
    "membership,storm",
    "storm,kill",
    "storm,answers",
];

/// The runs of `--all`.
pub(super) fn runs(long: bool) -> Vec<Planned> {
    let (names, seconds) = if long { (LONG.as_slice(), LONG_SECONDS) } else { (SHORT.as_slice(), SHORT_SECONDS) };
    let planned = |(number, names): (usize, &&str)| Planned {
        nemeses: names.split(',').map(str::to_owned).collect(),
        seconds,
        // A node whose clock is hours behind rightly refuses certificates that are minutes old.
        tls: number.is_multiple_of(TLS_EVERY) && !names.contains("clock"),
        mirror: false,
    };
    let seconds = if long { LONG_SECONDS } else { SHORT_MIRROR_SECONDS };
    let mirror = Planned { nemeses: MIRROR_NEMESES.map(str::to_owned).to_vec(), seconds, tls: false, mirror: true };
    names.iter().enumerate().map(planned).chain([mirror]).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::nemesis;

    #[test]
    fn every_nemesis_in_the_plan_exists_and_the_plan_covers_every_nemesis_family() {
        for long in [false, true] {
            let planned: Vec<String> = runs(long).into_iter().flat_map(|run| run.nemeses).collect();
            for name in &planned {
                assert!(nemesis::named(name, |_| Ok(())).is_ok(), "{name}");
            }
            for nemesis in nemesis::all() {
                let family = nemesis.name().split_once('-').map_or(nemesis.name(), |(family, _)| family);
                let is_there = planned.iter().any(|name| name == family || name == nemesis.name());
                assert!(is_there, "{} is not planned", nemesis.name());
            }
        }
    }

    #[test]
    fn each_plan_has_runs_with_and_without_tls() {
        for long in [false, true] {
            for tls in [false, true] {
                assert!(runs(long).iter().any(|run| run.tls == tls), "long: {long}, tls: {tls}");
            }
        }
    }
}
