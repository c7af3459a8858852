//! The network of a cluster: one network namespace for each node, one for the clients, and one for the bridge that
//! connects them.
//!
//! The machine's own network namespace stays unchanged. The harness runs in the clients' namespace, which it enters
//! before it starts a thread. The bridge connects this namespace like that of a node, so the same faults can cut off
//! clients and nodes.
//!
//! Every fault is a set of [`Rule`]s for directed pairs of ports. All active faults together form one `nft` rule set,
//! which is always replaced as a whole. So faults can overlap, and ending one never ends another. Packets are dropped
//! silently, as in a real partition. Probes (UDP datagrams between the namespaces) prove which packets pass and how
//! long they take.

mod probe;
pub mod proxy;
pub mod queue;

use std::collections::{BTreeMap, BTreeSet};
use std::net::Ipv4Addr;
use std::os::fd::AsFd;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::Mutex;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

use anyhow::{Context, Result, bail, ensure};
use rustix::thread::{LinkNameSpaceType, move_into_link_name_space};

pub use probe::Passed;
use probe::Probes;

use crate::cluster::record::Record;

/// A port of the bridge: the id of a node, or [`CLIENTS`].
pub type Port = u64;
/// The clients' port.
pub const CLIENTS: Port = 100;
/// The source address of the proxies' own connections. The rule that redirects clients to the proxies does not match
/// this address, so these connections reach the nodes.
pub const PROXY_SOURCE: Ipv4Addr = Ipv4Addr::new(10, 77, 0, 101);
/// The port on which nodes serve gRPC.
pub const GRPC: u16 = 7400;
/// The port on which nodes serve metrics and health.
pub const HTTP: u16 = 7500;

/// Timeout of a probe on a healthy link, which normally takes microseconds.
const PROBE_WITHIN: Duration = Duration::from_millis(250);
/// Number of probes in each direction by which a round trip is measured.
const ROUND_TRIP_PROBES: u32 = 9;
/// Maximum time that [`Net::probe`] waits for a link without a fault.
const CALM_WITHIN: Duration = Duration::from_secs(40);

/// A rule that drops packets from one port to another.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Rule {
    pub from: Port,
    pub to: Port,
    /// The percentage of packets to drop.
    pub percent: u8,
}

/// The id of an active network fault.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct FaultId(u64);

/// The network namespaces of a cluster, and the bridge that connects them.
pub struct Net {
    prefix: String,
    probes: Probes,
    faults: Mutex<BTreeMap<FaultId, BTreeSet<Rule>>>,
    next: AtomicU64,
    /// Incremented before and after every change of the faults, so that [`Net::probe`] notices changes during its
    /// probes.
    changes: AtomicU64,
}

/// The IP address of a port.
pub fn address(port: Port) -> Ipv4Addr {
    Ipv4Addr::new(10, 77, 0, u8::try_from(port).expect("ports are nodes 1 to 99 or the clients"))
}

/// Rules that drop all packets between two sides, in both directions.
pub fn between(one: &[Port], other: &[Port]) -> BTreeSet<Rule> {
    one_way(one, other).into_iter().chain(one_way(other, one)).collect()
}

/// Rules that drop all packets from one side to the other.
pub fn one_way(from: &[Port], to: &[Port]) -> BTreeSet<Rule> {
    let pairs = from.iter().flat_map(|&from| to.iter().map(move |&to| (from, to)));
    pairs.filter(|(from, to)| from != to).map(|(from, to)| Rule { from, to, percent: 100 }).collect()
}

impl Net {
    /// Creates the namespaces, and moves the calling thread into the clients' namespace. Threads that it starts later
    /// run there too.
    pub fn up(record: &Record, nodes: u64) -> Result<Net> {
        let prefix = format!("tv{}", std::process::id());
        let hub = format!("{prefix}hub");
        make_namespace(record, &hub)?;
        ip(&["-n", &hub, "link", "add", "hub0", "type", "bridge"])?;
        ip(&["-n", &hub, "link", "set", "hub0", "up"])?;
        for port in (1..=nodes).chain([CLIENTS]) {
            let space = format!("{prefix}n{port}");
            make_namespace(record, &space)?;
            let plug = plug(port);
            ip(&["-n", &hub, "link", "add", &plug, "type", "veth", "peer", "name", "eth0", "netns", &space])?;
            ip(&["-n", &hub, "link", "set", &plug, "master", "hub0", "up"])?;
            ip(&["-n", &space, "addr", "add", &format!("{}/24", address(port)), "dev", "eth0"])?;
            if port == CLIENTS {
                ip(&["-n", &space, "addr", "add", &format!("{PROXY_SOURCE}/24"), "dev", "eth0"])?;
            }
            ip(&["-n", &space, "link", "set", "eth0", "up"])?;
            ip(&["-n", &space, "link", "set", "lo", "up"])?;
        }
        let space = |port: Port| path_of(&format!("{prefix}n{port}"));
        let probes = Probes::between((1..=nodes).chain([CLIENTS]).map(|port| (port, space(port))))?;
        enter(&space(CLIENTS))?;
        Ok(Net { prefix, probes, faults: Mutex::default(), next: AtomicU64::new(1), changes: AtomicU64::new(0) })
    }

    /// The path of a port's namespace.
    pub fn space(&self, port: Port) -> PathBuf {
        path_of(&format!("{}n{port}", self.prefix))
    }

    fn hub(&self) -> PathBuf {
        path_of(&format!("{}hub", self.prefix))
    }

    /// Starts a fault. Other active faults continue.
    pub fn inject(&self, rules: BTreeSet<Rule>) -> Result<FaultId> {
        let id = FaultId(self.next.fetch_add(1, Ordering::Relaxed));
        let mut faults = self.faults.lock().expect("no holder panics");
        faults.insert(id, rules);
        self.put(&faults)?;
        Ok(id)
    }

    /// Ends a fault. Other active faults continue.
    pub fn heal(&self, id: FaultId) -> Result<()> {
        let mut faults = self.faults.lock().expect("no holder panics");
        faults.remove(&id);
        self.put(&faults)
    }

    /// Ends all faults.
    pub fn heal_all(&self) -> Result<()> {
        let mut faults = self.faults.lock().expect("no holder panics");
        faults.clear();
        self.put(&faults)
    }

    fn put(&self, faults: &BTreeMap<FaultId, BTreeSet<Rule>>) -> Result<()> {
        // Increment before and after the change, because the change may affect a probe that is in flight at either
        // time.
        self.changes.fetch_add(1, Ordering::SeqCst);
        let put = feed(&self.hub(), &["nft", "-f", "-"], &rule_set(faults.values().flatten()));
        self.changes.fetch_add(1, Ordering::SeqCst);
        put
    }

    /// Whether an active fault affects this pair of ports in either direction.
    fn is_disturbed(&self, one: Port, other: Port) -> bool {
        let faults = self.faults.lock().expect("no holder panics");
        faults.values().flatten().any(|rule| [(one, other), (other, one)].contains(&(rule.from, rule.to)))
    }

    /// Proves with probes that no datagram passes where a rule drops all packets. If only one direction of a link is
    /// cut, also proves that datagrams pass in the other direction.
    pub async fn prove_cut(&self, rules: &BTreeSet<Rule>) -> Result<String> {
        let mut cut = 0;
        for rule in rules.iter().filter(|rule| rule.percent == 100) {
            let passed = self.probes.send(rule.from, rule.to, 1, Duration::from_millis(50)).await?;
            ensure!(
                passed.count == 0,
                "a probe passed from {} to {}, although this direction is cut",
                rule.from,
                rule.to
            );
            cut += 1;
        }
        // The opposite direction of a one-way cut must still be open. Otherwise the fault would be a cut in both
        // directions.
        let mut open = 0;
        for rule in rules {
            let back = Rule { from: rule.to, to: rule.from, percent: 100 };
            if !rules.contains(&back) && !self.is_cut(back) {
                let passed = self.probes.send(back.from, back.to, 1, PROBE_WITHIN).await?;
                ensure!(
                    passed.count == 1,
                    "no probe passed from {} to {}, although this direction is open",
                    back.from,
                    back.to
                );
                open += 1;
            }
        }
        Ok(match open {
            0 => format!("{cut} directed links let no probe pass"),
            _ => format!("{cut} directed links let no probe pass, the {open} opposite ones do"),
        })
    }

    fn is_cut(&self, rule: Rule) -> bool {
        self.faults.lock().expect("no holder panics").values().flatten().any(|other| *other == rule)
    }

    /// Proves with probes that packets pass again where these rules dropped them. Skips links that another fault still
    /// affects.
    pub async fn prove_open(&self, rules: &BTreeSet<Rule>) -> Result<()> {
        for rule in rules {
            // Send several probes: if the kernel failed to resolve the receiver's address during the cut, it tries
            // again only about a second later.
            let mut passed = 0;
            for _ in 0..20 {
                if passed == 0 && !self.is_disturbed(rule.from, rule.to) {
                    passed = self.probes.send(rule.from, rule.to, 1, PROBE_WITHIN).await?.count;
                }
            }
            ensure!(
                passed > 0 || self.is_disturbed(rule.from, rule.to),
                "no probe passes from {} to {}, although the fault has ended",
                rule.from,
                rule.to
            );
        }
        Ok(())
    }

    /// Sends probes to a port and reports how they arrived. The sender is a port whose link to the receiver has no
    /// fault during the probes. So the result shows only what happens to packets at the receiver.
    pub async fn probe(&self, to: Port, count: u32, within: Duration) -> Result<Passed> {
        let until = Instant::now() + CALM_WITHIN;
        while Instant::now() < until {
            if let Some(from) = self.calm_link(to) {
                let before = self.changes.load(Ordering::SeqCst);
                let passed = self.probes.send(from, to, count, within).await?;
                if self.changes.load(Ordering::SeqCst) == before {
                    return Ok(passed);
                }
            }
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
        bail!("cannot probe port {to}: other faults affected all its links for {CALM_WITHIN:?}")
    }

    /// Measures the round trip between two ports: the sum of the median times of probes in both directions.
    pub async fn round_trip(&self, one: Port, other: Port) -> Result<Duration> {
        let mut sum = Duration::ZERO;
        for (from, to) in [(one, other), (other, one)] {
            let passed = self.probes.send(from, to, ROUND_TRIP_PROBES, PROBE_WITHIN).await?;
            ensure!(passed.count == ROUND_TRIP_PROBES, "probes from {from} to {to} are lost");
            sum += passed.median();
        }
        Ok(sum)
    }

    /// A port whose link to `to` has no fault.
    fn calm_link(&self, to: Port) -> Option<Port> {
        self.probes.ports().find(|&from| from != to && !self.is_disturbed(from, to))
    }

    /// Redirects connections from clients to a node: they go to the local port on which the node's proxy listens.
    pub fn lead_clients(&self, proxies: &[(Port, u16)]) -> Result<()> {
        let mut rules =
            "table ip clients\ndelete table ip clients\ntable ip clients {\n chain out {\n  type nat hook output priority -100;\n"
                .to_owned();
        for (node, port) in proxies {
            let (from, to) = (address(CLIENTS), address(*node));
            rules += &format!("  ip saddr {from} ip daddr {to} tcp dport {GRPC} redirect to :{port}\n");
        }
        feed(&self.space(CLIENTS), &["nft", "-f", "-"], &(rules + " }\n}\n"))
    }
}

/// The input for `nft` that replaces the rule set with these rules.
fn rule_set<'a>(rules: impl Iterator<Item = &'a Rule>) -> String {
    let mut text = "table bridge faults\ndelete table bridge faults\ntable bridge faults {\n chain between {\n  type filter hook forward priority 0;\n".to_owned();
    for rule in rules {
        let chance = match rule.percent {
            100 => String::new(),
            percent => format!("numgen random mod 100 < {percent} "),
        };
        text += &format!("  iifname \"{}\" oifname \"{}\" {chance}counter drop\n", plug(rule.from), plug(rule.to));
    }
    text + " }\n}\n"
}

/// The name of the interface that connects the bridge to a port.
fn plug(port: Port) -> String {
    format!("v{port}")
}

fn path_of(space: &str) -> PathBuf {
    PathBuf::from("/run/netns").join(space)
}

fn make_namespace(record: &Record, name: &str) -> Result<()> {
    record.netns(name)?;
    ip(&["netns", "add", name])
}

/// Moves the calling thread into a network namespace.
fn enter(space: &Path) -> Result<()> {
    let file = std::fs::File::open(space).with_context(|| format!("{}", space.display()))?;
    move_into_link_name_space(file.as_fd(), Some(LinkNameSpaceType::Network))
        .with_context(|| format!("cannot enter the network namespace {}", space.display()))
}

fn ip(arguments: &[&str]) -> Result<()> {
    let said =
        Command::new("ip").args(arguments).stdin(Stdio::null()).output().context("cannot run ip; install iproute2")?;
    if !said.status.success() {
        bail!("ip {}: {}", arguments.join(" "), String::from_utf8_lossy(&said.stderr).trim());
    }
    Ok(())
}

/// Runs a command in a network namespace, and writes `input` to the command's standard input.
pub fn feed(space: &Path, command: &[&str], input: &str) -> Result<()> {
    let mut child = Command::new("nsenter")
        .arg(format!("--net={}", space.display()))
        .args(command)
        .stdin(Stdio::piped())
        .stdout(Stdio::null())
        .stderr(Stdio::piped())
        .spawn()
        .context("cannot run nsenter; install util-linux")?;
    let mut stdin = child.stdin.take().context("the command has no input pipe")?;
    std::io::Write::write_all(&mut stdin, input.as_bytes())?;
    drop(stdin);
    let said = child.wait_with_output()?;
    if !said.status.success() {
        bail!("{}: {}\n{input}", command.join(" "), String::from_utf8_lossy(&said.stderr).trim());
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_network_partition_has_one_firewall_rule_per_direction_and_pair_of_nodes() {
        assert_eq!(one_way(&[1], &[1, 2]).len(), 1);
        assert_eq!(between(&[1, 2], &[3]).len(), 4);
    }

    #[test]
    fn new_firewall_rules_replace_the_whole_rule_set() {
        let rules = [Rule { from: 1, to: 2, percent: 100 }, Rule { from: CLIENTS, to: 1, percent: 30 }];
        let text = rule_set(rules.iter());
        assert!(text.starts_with("table bridge faults\ndelete table bridge faults\n"));
        assert!(text.contains("iifname \"v1\" oifname \"v2\" counter drop\n"));
        assert!(text.contains("iifname \"v100\" oifname \"v1\" numgen random mod 100 < 30 counter drop\n"));
    }
}
