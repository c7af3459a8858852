//! Delays, drops and reorders packets: all that arrive at a node, or those that the bridge forwards between regions.
//!
//! The kernel hands each packet to a program of the harness (NFQUEUE), which releases it later or drops it. The program
//! is this binary itself, started inside the namespace, because a queue belongs to the namespace in which it was
//! opened. If the program dies, packets pass unchanged (`--queue-bypass`). The kernel's netem would do the same, but
//! not every kernel has it.

use std::cmp::Reverse;
use std::collections::BinaryHeap;
use std::ops::RangeInclusive;
use std::path::PathBuf;
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

use anyhow::{Context, Result};
use clap::Args;
use rand::rngs::SmallRng;
use rand::{RngExt, SeedableRng};

use super::{Net, Port, address};
use crate::cluster::record::Record;

/// The number of the queue. All namespaces can use the same one, because each has its own queues.
const QUEUE: u16 = 7;
/// Maximum number of packets that are held at a time. This is more than all connections of a node can have in flight.
const HELD_MAX: u32 = 20_000;
/// Interval at which the program looks for packets to release.
const TICK: Duration = Duration::from_millis(1);

/// What happens to the packets.
#[derive(Args, Clone, Copy, Debug, PartialEq)]
pub struct Treatment {
    /// Delay of each packet, in milliseconds.
    #[arg(long, default_value_t = 0)]
    pub delay: u64,
    /// Maximum random deviation from the delay, in milliseconds.
    #[arg(long, default_value_t = 0)]
    pub jitter: u64,
    /// Percentage of packets to drop.
    #[arg(long, default_value_t = 0)]
    pub loss: u32,
    /// Percentage of packets to delay a second time, so that later packets overtake them.
    #[arg(long, default_value_t = 0)]
    pub reorder: u32,
    /// Seed of the random choices.
    #[arg(long, default_value_t = 0)]
    pub seed: u64,
}

/// A running program that delays, drops and reorders packets.
pub struct Treated {
    space: PathBuf,
    /// For each rule of `iptables` that selects the packets: its chain and its conditions.
    selectors: Vec<String>,
    child: Child,
    active: bool,
}

impl Net {
    /// Starts to delay, drop and reorder the packets that arrive at a node.
    pub fn treat(&self, record: &Record, node: Port, treatment: Treatment) -> Result<Treated> {
        Treated::start(record, self.space(node), vec!["INPUT".to_owned()], treatment)
    }

    /// Starts to delay the packets between two ranges of ports, in each direction. One program at the bridge holds
    /// these packets, and sees no others.
    pub fn delay_between(
        &self,
        record: &Record,
        one: &RangeInclusive<Port>,
        other: &RangeInclusive<Port>,
        delay: Duration,
    ) -> Result<Treated> {
        let range = |ports: &RangeInclusive<Port>| format!("{}-{}", address(*ports.start()), address(*ports.end()));
        let selector = |from, to| format!("FORWARD -m iprange --src-range {} --dst-range {}", range(from), range(to));
        let treatment = Treatment { delay: delay.as_millis() as u64, jitter: 0, loss: 0, reorder: 0, seed: 0 };
        Treated::start(record, self.hub(), vec![selector(one, other), selector(other, one)], treatment)
    }
}

impl Treated {
    fn start(record: &Record, space: PathBuf, selectors: Vec<String>, treatment: Treatment) -> Result<Treated> {
        let Treatment { delay, jitter, loss, reorder, seed } = treatment;
        let child = Command::new("nsenter")
            .arg(format!("--net={}", space.display()))
            .arg(std::env::current_exe().context("cannot find the path of this program")?)
            .arg("packets")
            .args([format!("--delay={delay}"), format!("--jitter={jitter}"), format!("--loss={loss}")])
            .args([format!("--reorder={reorder}"), format!("--seed={seed}")])
            .stdin(Stdio::null())
            .spawn()
            .context("cannot run nsenter; install util-linux")?;
        record.pid(child.id())?;
        let treated = Treated { space, selectors, child, active: true };
        treated.rule("-A")?;
        Ok(treated)
    }

    fn rule(&self, verb: &str) -> Result<()> {
        self.selectors.iter().try_for_each(|selector| {
            let rule = format!("iptables -w {verb} {selector} -j NFQUEUE --queue-num {QUEUE} --queue-bypass");
            super::feed(&self.space, &rule.split(' ').collect::<Vec<_>>(), "")
        })
    }

    /// Lets packets pass unchanged again. Packets that are still held are lost.
    pub fn end(mut self) -> Result<()> {
        self.active = false;
        self.rule("-D")?;
        self.child.kill().context("cannot kill the program that treats the packets")?;
        self.child.wait()?;
        Ok(())
    }
}

/// Lets packets pass unchanged again if the code of a fault returns early, without a call of [`Treated::end`]. Later
/// faults use the same network.
impl Drop for Treated {
    fn drop(&mut self) {
        if self.active {
            let _ = self.rule("-D");
            let _ = self.child.kill();
            let _ = self.child.wait();
        }
    }
}

/// A packet that is held until it is due.
struct Held {
    due: Instant,
    number: u64,
    message: nfq::Message,
}

impl PartialEq for Held {
    fn eq(&self, other: &Held) -> bool {
        self.number == other.number
    }
}

impl Eq for Held {}

impl PartialOrd for Held {
    fn partial_cmp(&self, other: &Held) -> Option<std::cmp::Ordering> {
        Some(self.cmp(other))
    }
}

impl Ord for Held {
    fn cmp(&self, other: &Held) -> std::cmp::Ordering {
        (self.due, self.number).cmp(&(other.due, other.number))
    }
}

/// Delays, drops and reorders the packets of the queue until the process is killed.
pub fn serve(treatment: Treatment) -> Result<()> {
    let mut queue = nfq::Queue::open().context("cannot open NFQUEUE: the kernel lacks it or does not allow it")?;
    queue.bind(QUEUE).context("cannot bind the packet queue: another program may use it")?;
    queue.set_queue_max_len(QUEUE, HELD_MAX)?;
    if matches!(treatment, Treatment { jitter: 0, loss: 0, reorder: 0, .. }) {
        // All packets are treated alike, so the kernel need neither split large ones nor copy their bytes.
        queue.set_recv_gso(QUEUE, true)?;
        queue.set_copy_range(QUEUE, 0)?;
    }
    queue.set_nonblocking(true);
    let mut random = SmallRng::seed_from_u64(treatment.seed);
    let mut held: BinaryHeap<Reverse<Held>> = BinaryHeap::new();
    let mut number = 0;
    loop {
        let mut idle = true;
        while let Ok(mut message) = queue.recv() {
            idle = false;
            if random.random_range(0..100) < treatment.loss {
                message.set_verdict(nfq::Verdict::Drop);
                queue.verdict(message)?;
                continue;
            }
            let mut wait = drawn(&mut random, treatment);
            if random.random_range(0..100) < treatment.reorder {
                wait += drawn(&mut random, treatment).max(TICK);
            }
            number += 1;
            held.push(Reverse(Held { due: Instant::now() + wait, number, message }));
        }
        let now = Instant::now();
        while held.peek().is_some_and(|Reverse(first)| first.due <= now) {
            let Some(Reverse(mut first)) = held.pop() else { break };
            first.message.set_verdict(nfq::Verdict::Accept);
            queue.verdict(first.message)?;
            idle = false;
        }
        if idle {
            std::thread::sleep(TICK);
        }
    }
}

fn drawn(random: &mut SmallRng, treatment: Treatment) -> Duration {
    let low = treatment.delay.saturating_sub(treatment.jitter);
    Duration::from_millis(random.random_range(low..=treatment.delay + treatment.jitter))
}
