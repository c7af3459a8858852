//! Runs the commands of containers as processes of this machine.
//!
//! Only names are translated: a mounted volume becomes a temporary directory, a host a loopback address, and a port a
//! free one. A command that names any other host, or a directory that is not mounted, fails the test before it runs.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::process::{Child, Command, Stdio};

use rustix::process::{Pid, Signal, kill_process};
use tempfile::TempDir;

use crate::harness::{Finished, HEALTHY_WITHIN, binary_path, finish, free_port, run, wait};

/// What a file says about one container.
#[derive(Clone, Default)]
pub struct Container {
    /// The last byte of its loopback address.
    pub number: u8,
    pub command: Vec<String>,
    pub environment: Vec<(String, String)>,
    /// The name of the volume at each path.
    pub mounts: BTreeMap<String, String>,
}

/// The volumes, the network and the running containers. Dropping it kills them.
pub struct Machine {
    root: TempDir,
    /// The number of the container behind each host name.
    hosts: BTreeMap<String, u8>,
    ports: BTreeMap<&'static str, u16>,
    running: BTreeMap<u8, Child>,
}

impl Machine {
    pub fn new(hosts: impl IntoIterator<Item = (String, u8)>) -> Machine {
        let machine = Machine {
            root: TempDir::with_prefix("trivet-").expect("a temporary directory"),
            hosts: hosts.into_iter().collect(),
            ports: [("7401", free_port()), ("7501", free_port())].into(),
            running: BTreeMap::new(),
        };
        std::os::unix::fs::symlink(binary_path(), machine.volume("bin").join("trivet")).expect("a link");
        machine
    }

    /// The directory of a volume.
    pub fn volume(&self, name: &str) -> PathBuf {
        let path = self.root.path().join(name);
        std::fs::create_dir_all(&path).expect("a directory");
        path
    }

    fn translate_word(&self, container: &Container, word: &str) -> String {
        if let Some((address, path)) = word.strip_prefix("http://").and_then(|rest| rest.split_once('/')) {
            return format!("http://{}/{path}", self.translate_word(container, address));
        }
        if word.starts_with('/') {
            let mounted = container.mounts.iter().find_map(|(path, volume)| Some((volume, word.strip_prefix(path)?)));
            let (volume, rest) = mounted.unwrap_or_else(|| panic!("{word} is on no volume"));
            return format!("{}{rest}", self.volume(volume).display());
        }
        let Some((host, port)) = word.rsplit_once(':') else { return word.to_owned() };
        let own = ["0.0.0.0", "[::]", "localhost"].contains(&host).then_some(&container.number);
        let number = own.or(self.hosts.get(host)).unwrap_or_else(|| panic!("no container has the name {host}"));
        format!("127.0.0.{number}:{}", self.ports[port])
    }

    fn command(&self, container: &Container, words: &[String]) -> Command {
        const SEPARATORS: [char; 5] = [' ', '\n', ',', '=', '"'];
        let translate = |text: &String| -> String {
            let part = |part: &str| {
                let word = part.trim_end_matches(SEPARATORS);
                self.translate_word(container, word) + &part[word.len()..]
            };
            text.split_inclusive(SEPARATORS).map(part).collect()
        };
        let mut command = run(words[0].as_ref());
        command.env("PATH", format!("{}:/usr/bin:/bin", self.volume("bin").display())).env("HOME", self.volume("user"));
        command.envs(container.environment.iter().map(|(name, value)| (name, translate(value))));
        command.args(words[1..].iter().map(translate));
        command
    }

    /// Runs a command in a container to its end.
    pub fn run(&self, container: &Container, words: &[String]) -> Finished {
        finish(&mut self.command(container, words))
    }

    /// Like [`Machine::run`], with words separated by spaces.
    pub fn exec(&self, container: &Container, line: &str) -> Finished {
        self.run(container, &line.split(' ').map(str::to_owned).collect::<Vec<_>>())
    }

    fn log(&self, number: u8) -> PathBuf {
        self.root.path().join(format!("{number}.log"))
    }

    pub fn start(&mut self, container: &Container) {
        let log = std::fs::File::create(self.log(container.number)).expect("a log file");
        let child = self.command(container, &container.command).stdin(Stdio::null()).stderr(log).spawn();
        self.running.insert(container.number, child.expect("the container starts"));
    }

    /// Sends SIGTERM to the first process of a container, which must then end with success.
    pub fn stop(&mut self, container: &Container) {
        let child = self.running.remove(&container.number).expect("the container runs");
        kill_process(Pid::from_child(&child), Signal::TERM).expect("a signal");
        wait(child, HEALTHY_WITHIN).ok();
    }
}

impl Drop for Machine {
    fn drop(&mut self) {
        for (number, mut child) in std::mem::take(&mut self.running) {
            let _ = child.kill();
            let _ = child.wait();
            if std::thread::panicking() {
                eprintln!("container {number}:\n{}", std::fs::read_to_string(self.log(number)).unwrap_or_default());
            }
        }
    }
}
