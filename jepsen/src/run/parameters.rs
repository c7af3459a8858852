//! The parameters of one run, and the command that repeats it.

use std::path::PathBuf;
use std::sync::Arc;

use crate::cluster::Needs;
use crate::nemesis::Nemesis;
use crate::workload::{Workload, mirror};

/// The parameters of one run.
#[derive(Clone)]
pub(super) struct Run {
    pub name: String,
    pub workloads: Vec<Arc<dyn Workload>>,
    pub nemeses: Vec<Arc<dyn Nemesis>>,
    pub wants: Needs,
    pub nodes: u64,
    pub seconds: u64,
    pub seed: u64,
    pub rate: f64,
    /// Directory for the run's histories, logs and reports.
    pub directory: PathBuf,
    /// Whether the directory is kept even if the run passes.
    pub keep: bool,
}

impl Run {
    /// Whether this is a run of the workload `mirror`, on two clusters.
    pub(super) fn is_mirror(&self) -> bool {
        self.workloads.iter().any(|workload| workload.name() == mirror::NAME)
    }

    /// The name of the run in messages and tables.
    pub(super) fn title(&self) -> String {
        if self.is_mirror() { format!("{}: {}", mirror::NAME, self.name) } else { self.name.clone() }
    }

    /// The command that repeats the random choices of this run.
    pub(super) fn command(&self) -> String {
        let Run { seconds, nodes, seed, rate, .. } = self;
        let workloads: Vec<&str> = self.workloads.iter().map(|workload| workload.name()).collect();
        format!(
            "jepsen/run --time {seconds} --nodes {nodes} --seed {seed} --rate {rate} --workload {} --nemesis {}{}",
            workloads.join(","),
            self.name.replace('+', ","),
            if self.wants.tls { " --tls" } else { "" }
        )
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_command_repeats_a_run_with_or_without_tls() {
        let run = |tls| Run {
            name: "disk+kill".to_owned(),
            workloads: crate::run::workloads(&["set".to_owned()]).unwrap(),
            nemeses: Vec::new(),
            wants: Needs { tls, ..Needs::default() },
            nodes: 3,
            seconds: 50,
            seed: 7,
            rate: 435.0,
            directory: PathBuf::new(),
            keep: false,
        };
        let plain = "jepsen/run --time 50 --nodes 3 --seed 7 --rate 435 --workload set --nemesis disk,kill";
        assert_eq!(run(false).command(), plain);
        assert_eq!(run(true).command(), format!("{plain} --tls"));
    }
}
