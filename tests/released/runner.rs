//! The link runner of a stored cluster.

use std::fs::File;
use std::process::{Child, Stdio};

use rustix::process::{Pid, Signal, kill_process};

use crate::dialogue::ask;
use crate::harness::{Cluster, HEALTHY_WITHIN, command_line, eventually, finish, run, wait};

/// A process of `trivet link run` with the connections of `dialogue.sh`. Dropping it kills the process.
pub struct Runner {
    process: Option<Child>,
}

impl Runner {
    /// Starts a runner with the binary and the address of this node, and waits until it has announced its connections.
    pub async fn start(cluster: &Cluster, node: u64) -> Runner {
        let connections = cluster.root().join("connections.toml");
        if !connections.exists() {
            std::fs::write(&connections, ask(cluster, "connections")).expect("written");
        }

        let name = format!("runner{node}");
        let address = cluster.node(node).address();
        let log = File::create(cluster.root().join(format!("{name}.log"))).expect("a log file");
        let mut command = run(&cluster.node(node).program);
        command.args(["link", "run", "--name", &name, "--endpoints", &address, "--connections"]).arg(connections);
        command.stdin(Stdio::null()).stdout(Stdio::null()).stderr(log);
        let runner = Runner { process: Some(command.spawn().expect("trivet starts")) };

        let key = format!("{{runners}}/{name}");
        eventually("the runner has announced its connections", || async {
            let found = finish(&mut command_line(&["get", "trivet.links", &key, "--endpoints", &address]));
            if found.code == 0 { Ok(()) } else { Err(found) }
        })
        .await;
        runner
    }

    /// Stops the runner, which must end cleanly.
    pub fn stop(mut self) {
        let process = self.process.take().expect("the runner was started");
        kill_process(Pid::from_child(&process), Signal::TERM).expect("the process takes the signal");
        wait(process, HEALTHY_WITHIN).ok();
    }
}

impl Drop for Runner {
    fn drop(&mut self) {
        if let Some(process) = &mut self.process {
            let _ = process.kill();
            let _ = process.wait();
        }
    }
}
