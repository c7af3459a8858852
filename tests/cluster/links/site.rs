//! A cluster with the table `t`, its runners, and the targets of the links `hook` and `files`.

use std::collections::BTreeMap;
use std::process::{Child, Command, Stdio};

use parking_lot::Mutex;
use rustix::process::{Pid, Signal, kill_process};
use serde_json::Value;
use trivet_base::types::ScanBounds;

use super::files;
use super::receiver::{PATH, Receiver, SECRET, State, TOKEN};
use super::records::{Record, assert_same, content, replay};
use crate::harness::{Cluster, Finished, HEALTHY_WITHIN, binary, eventually, finish, wait};
use crate::load::connect;

pub const LINKS: [&str; 2] = ["hook", "files"];
pub const HOOK: &str = "[links.hook]\nfrom = { table = 't' }\nto = { connection = 'web' }\n";
pub const FILES: &str = "[links.files]\nfrom = { table = 't' }\nto = { connection = 'disk', interval = '200ms' }\n";

/// Runs blocking work for all items at once.
pub fn in_parallel<T: Send>(items: impl IntoIterator<Item = T>, work: impl Fn(T) + Sync) {
    std::thread::scope(|scope| {
        for item in items {
            scope.spawn(|| work(item));
        }
    });
}

pub struct Site {
    pub cluster: Cluster,
    pub receiver: Receiver,
    runners: BTreeMap<String, Child>,
    /// All that the commands have printed.
    printed: Mutex<String>,
}

impl Site {
    /// One node, and the runner `first`.
    pub async fn small() -> Site {
        Site::on(Cluster::of(1).await, 1).await
    }

    /// Creates the table with this many shards, and starts the runner `first`.
    pub async fn on(cluster: Cluster, shards: u32) -> Site {
        cluster.create_hash_table("t", shards).await;
        Site::with(cluster, "").await
    }

    /// Starts the runner `first` with these further connections, in TOML. Creates no table.
    pub async fn with(cluster: Cluster, connections: &str) -> Site {
        std::fs::create_dir(cluster.root().join("out")).expect("a directory");
        let receiver = Receiver::start().await;
        let mut site = Site { cluster, receiver, runners: BTreeMap::new(), printed: Mutex::default() };
        site.write("secret", &format!("{SECRET}\n"));
        site.write("token", &format!("{TOKEN}\n"));
        site.write("connections.toml", &(site.connections("t") + connections));
        site.start_runner("first").await;
        site
    }

    /// A connections file in which the webhook allows this table, and the directory allows `t`.
    pub fn connections(&self, table: &str) -> String {
        let (root, address) = (self.cluster.root().display(), self.receiver.address);
        format!(
            "[web]\nurl = 'http://{address}{PATH}'\nallow_http = true\ntables = ['{table}']\n\
             secret_file = '{root}/secret'\ntoken_file = '{root}/token'\n\
             [disk]\nurl = 'file://{root}/out'\ntables = ['t']\n"
        )
    }

    /// Replaces a file atomically, because a runner may be reading it.
    pub fn write(&self, name: &str, text: &str) {
        let path = self.cluster.root().join(name);
        let draft = path.with_extension(format!("{:x}", trivet_base::runtime::random_u64()));
        std::fs::write(&draft, text).and_then(|()| std::fs::rename(draft, path)).expect("written");
    }

    /// A command with the clock of node 1. Spaces separate its arguments.
    fn command(&self, line: &str) -> Command {
        let mut command = binary();
        command.args(line.split(' ')).current_dir(self.cluster.root());
        command.envs(self.cluster.node(1).environment.clone());
        command.env("TRIVET_ENDPOINTS", self.cluster.endpoints().join(","));
        command
    }

    pub fn run(&self, line: &str) -> Finished {
        let finished = finish(self.command(line).args(["--deadline", "60s"]));
        self.printed.lock().push_str(&finished.said());
        finished
    }

    /// Runs a command that must end with this code and print these words.
    #[track_caller]
    pub fn fails(&self, line: &str, code: i32, words: &str) {
        let finished = self.run(line);
        assert!(finished.code == code && finished.said().contains(words), "{line}: {finished:?}");
    }

    /// Runs `link create`, and leaves the definition in `links.toml`.
    pub fn create(&self, definition: &str) -> Finished {
        self.write("links.toml", definition);
        self.run_on_file("link create", definition)
    }

    #[track_caller]
    pub fn describe(&self, link: &str) -> Value {
        self.run(&format!("link describe {link} -o json")).json()
    }

    /// Runs `link check` on a definition.
    pub fn check(&self, definition: &str) -> Finished {
        self.run_on_file("link check --connections connections.toml", definition)
    }

    /// Each call has its own file, so that calls can run at once.
    fn run_on_file(&self, line: &str, definition: &str) -> Finished {
        let name = format!("links-{:x}.toml", trivet_base::runtime::random_u64());
        self.write(&name, definition);
        self.run(&format!("{line} {name}"))
    }

    /// Runs `link wait`.
    pub fn wait(&self, link: &str) -> Finished {
        self.run(&format!("link wait {link} --timeout 60s"))
    }

    /// Waits until the description of a link meets a condition, and returns it.
    pub async fn described(&self, link: &str, what: &str, condition: impl Fn(&Value) -> bool) -> Value {
        eventually(what, || async {
            let found = self.describe(link);
            if condition(&found) { Ok(found) } else { Err(found.to_string()) }
        })
        .await
    }

    /// Waits until the receiver meets a condition.
    pub async fn received(&self, what: &str, condition: impl Fn(&State) -> bool) {
        eventually(what, || async {
            let state = self.receiver.state();
            if condition(&state) { Ok(()) } else { Err(state.replies.clone()) }
        })
        .await;
    }

    /// Waits until `cluster status` shows exactly these problems of links, given in alphabetical order.
    pub async fn has_problems(&self, expected: &[&str]) {
        eventually(&format!("the problems are {expected:?}"), || async {
            let status = self.run("cluster status -o json").json_whatever();
            let codes = status["findings"].as_array().expect("a list").iter().filter_map(|one| one["code"].as_str());
            let mut codes: Vec<&str> = codes.filter(|code| code.starts_with("LINK_")).collect();
            codes.sort_unstable();
            if codes == expected { Ok(()) } else { Err(status["findings"].to_string()) }
        })
        .await;
    }

    /// Starts a runner, and waits until it has listed its connections.
    pub async fn start_runner(&mut self, name: &str) {
        self.start_runner_with(name, "connections.toml").await;
    }

    /// Like [`Site::start_runner`], with this connections file.
    pub async fn start_runner_with(&mut self, name: &str, file: &str) {
        let log = std::fs::File::options().create(true).append(true).open(self.cluster.root().join("runners.log"));
        let log = log.expect("a log file");
        let mut command = self.command(&format!("link run --connections {file} --name {name}"));
        command.arg("--until-stdin-closes").stdin(Stdio::piped());
        let child = command.stdout(log.try_clone().expect("a second handle")).stderr(log).spawn();
        self.runners.insert(name.to_owned(), child.expect("trivet starts"));
        self.offers(name, "connections").await;
    }

    /// Waits until the row in which a runner lists its connections contains these words.
    pub async fn offers(&self, runner: &str, words: &str) {
        eventually("the runner offers its connections", || async {
            let offer = self.run(&format!("get trivet.links {{runners}}/{runner}"));
            if offer.out.contains(words) { Ok(()) } else { Err(offer) }
        })
        .await;
    }

    /// The shards of a table, in the order of their keys.
    pub async fn shard_ids(&self, table: &str) -> Vec<u64> {
        let mut shards = self.cluster.shards(table).await;
        shards.sort_by(|one, other| one.start.cmp(&other.start));
        shards.iter().map(|shard| shard.id).collect()
    }

    pub fn signal(&self, runner: &str, signal: Signal) {
        kill_process(Pid::from_child(&self.runners[runner]), signal).expect("the runner takes the signal");
    }

    /// The most memory that a runner has had so far.
    pub fn peak_bytes(&self, runner: &str) -> u64 {
        let status = std::fs::read_to_string(format!("/proc/{}/status", self.runners[runner].id())).expect("a status");
        let kibibytes =
            status.lines().find_map(|line| line.strip_prefix("VmHWM:")?.strip_suffix("kB")).expect("a peak");
        kibibytes.trim().parse::<u64>().expect("a number") << 10
    }

    /// Ends a runner that must still be running. After SIGTERM, its exit code must be 0.
    pub fn end_runner(&mut self, name: &str, signal: Signal) {
        let child = self.runners.get_mut(name).expect("a runner");
        assert_eq!(child.try_wait().expect("a child"), None, "{name} has ended by itself");
        // Waiting would close the input, which also ends a runner.
        let _input = child.stdin.take();
        self.signal(name, signal);
        let code = wait(self.runners.remove(name).expect("a runner"), HEALTHY_WITHIN).code;
        assert_eq!(code, if signal == Signal::TERM { 0 } else { -1 }, "the exit code of {name}");
    }

    /// The records that the target of a link has.
    pub fn records(&self, link: &str) -> Vec<Record> {
        match link {
            "hook" => self.receiver.state().records.clone(),
            _ => files::read(&self.cluster.root().join("out").join(link)),
        }
    }

    /// The content of the target of a link, such as `a=1 b=2`.
    pub fn shown(&self, link: &str) -> String {
        let rows = replay(&self.records(link)).into_iter();
        let rows = rows.map(|(key, (value, _))| format!("{}={}", key.escape_ascii(), value.escape_ascii()));
        rows.collect::<Vec<_>>().join(" ")
    }

    /// Runs `link wait`, and compares the target with the table.
    pub async fn assert_delivered(&self, link: &str) {
        self.wait(link).ok();
        let found = replay(&self.records(link));
        let table = connect(&self.cluster).await.table("t").within(HEALTHY_WITHIN);
        assert_same(&found, &content(&table.scan(ScanBounds::All).collect().await.expect("scanned")), link);
    }

    /// The log of all runners.
    pub fn log(&self) -> String {
        std::fs::read_to_string(self.cluster.root().join("runners.log")).unwrap_or_default()
    }

    /// Searches the catalog, the table of the links, all logs and all outputs so far.
    #[track_caller]
    pub fn assert_hidden(&self, secrets: &[&str]) {
        self.assert_hidden_by("hook", secrets);
    }

    /// Like [`Site::assert_hidden`], with the description of this link.
    #[track_caller]
    pub fn assert_hidden_by(&self, link: &str, secrets: &[&str]) {
        let describe = format!("link describe {link}");
        for line in ["scan system -o json", "scan trivet.links -o json", "link list", &describe] {
            assert!(!self.run(line).ok().is_empty(), "{line}");
        }
        let texts = [self.printed.lock().clone(), self.log(), self.cluster.node(1).log_tail(usize::MAX)];
        for line in texts.iter().flat_map(|text| text.lines()) {
            let shows = |secret: &&str| line.contains(secret) || line.contains(&files::hex(secret));
            assert!(!secrets.iter().any(shows), "a secret in: {line}");
        }
    }
}

impl Drop for Site {
    fn drop(&mut self) {
        for child in self.runners.values_mut() {
            let _ = child.kill();
            let _ = child.wait();
        }
        let (log, violation) = (self.log(), self.receiver.state().violations.first().cloned());
        if std::thread::panicking() {
            eprintln!("the log of the runners:\n{log}\nthe first invalid request: {violation:?}");
        } else {
            assert_eq!(violation, None);
            assert!(!log.contains("panicked"), "{log}");
        }
    }
}
