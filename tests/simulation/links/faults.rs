//! The runners, and the faults that concern only the link. The nemesis causes its own faults at the same time.

use std::convert::Infallible;
use std::future::pending;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use trivet_base::runtime::simulation::Scope;
use trivet_base::runtime::{Clock, sleep};
use trivet_base::types::{FedRange, Feed, LinkId};
use trivet_client::{Client, Options};
use trivet_link::{Connections, Runner};

use super::source::Modelled;
use super::{ECHO, FED};
use crate::entropy::Random;
use crate::network::{Host, Network};
use crate::run::connect;

/// The runners share the hosts of two clients, so partitions also reach them.
const HOSTS: [Host; 2] = [102, 103];
/// Maximum pause between two faults.
const BETWEEN_MAX: Duration = Duration::from_secs(4);
/// Maximum duration of a fault of a server.
const LASTING_MAX: Duration = Duration::from_secs(2);
/// Maximum time for which a runner is frozen. Often its lease ends meanwhile.
const FROZEN_MAX: Duration = Duration::from_secs(9);

/// A fault of a runner or a server.
#[derive(Clone, Copy, Debug)]
pub enum LinkFault {
    /// A runner is killed, and a new one starts.
    Kill,
    /// A runner is frozen for a while.
    Freeze,
    /// A server breaks its connections, and refuses new ones for a while.
    Outage,
    /// A log delivers nothing for a while.
    Stall,
    /// A feed with an old token arrives, and has the right position.
    OldFeed,
}

/// Runs the runners, and causes the faults.
pub struct Faults {
    model: Modelled,
    network: Network,
    nodes: Vec<String>,
    random: Random,
    runners: Vec<Scope>,
}

impl Faults {
    /// Starts the runners.
    pub fn new(model: Modelled, network: Network, nodes: Vec<String>, random: Random) -> Faults {
        let mut faults = Faults { model, network, nodes, random, runners: Vec::new() };
        faults.runners = HOSTS.map(|host| faults.start_runner(host)).into();
        faults
    }

    fn start_runner(&self, host: Host) -> Scope {
        let (scope, model, nodes) = (Scope::start(), Arc::new(self.model.clone()), self.nodes.clone());
        self.network.place(scope, host);
        let text = ["db0", "db1"]
            .map(|name| format!("[{name}]\nurl = 'mysql://t@{name}.invalid'\ntables = ['{FED}', '{ECHO}']\n"));
        let connections = Connections::parse(&text.concat()).expect("valid connections");
        scope.spawn(async move {
            let client = connect(&nodes, Options::default()).await;
            let runner = Runner { client, name: format!("runner{host}"), file: PathBuf::new(), clock: Clock::system() };
            let ended = runner.run_with(connections, model.clone(), pending::<()>()).await;
            model.report.violation(format!("a runner has ended: {ended:?}"));
        });
        scope
    }

    /// Causes faults until the future is dropped.
    pub async fn run(&mut self, client: &Client, link: LinkId) -> Infallible {
        let Modelled { databases, plan, report, .. } = self.model.clone();
        loop {
            sleep(self.random.span(Duration::ZERO, BETWEEN_MAX)).await;
            let (fault, at) = (*self.random.pick(&plan.faults), *self.random.pick(&[0, 1]));
            let until = report.micros() + self.random.span(Duration::ZERO, LASTING_MAX).as_micros() as u64;
            report.event(format_args!("{fault:?} of runner or server {at}"));
            match fault {
                LinkFault::Kill => {
                    report.count("runners killed");
                    self.runners[at].end();
                    self.runners[at] = self.start_runner(HOSTS[at]);
                }
                LinkFault::Freeze => {
                    report.count("runners frozen");
                    self.runners[at].pause();
                    sleep(self.random.span(Duration::ZERO, FROZEN_MAX)).await;
                    self.thaw();
                }
                LinkFault::Outage => {
                    report.count("outages of sources");
                    databases.lock().servers[at].down_until = until;
                }
                LinkFault::Stall => databases.lock().servers[at].stalled_until = until,
                LinkFault::OldFeed => self.feed_with_old_token(client, link).await,
            }
        }
    }

    /// Lets frozen runners continue.
    pub fn thaw(&self) {
        self.runners.iter().for_each(|runner| runner.resume());
    }

    /// Ends the runners, so that the replicas can become equal.
    pub fn end_runners(self) {
        self.runners.into_iter().for_each(Scope::end);
    }

    /// A frozen runner mostly has an outdated position too, so its feeds alone would not show that tokens fence.
    async fn feed_with_old_token(&self, client: &Client, link: LinkId) {
        let (table, report, newest) = (client.table(FED), &self.model.report, self.model.databases.lock().token);
        let Some(token) = newest.checked_sub(1) else { return };
        let Ok(claimed) = table.claim(link, newest).await else { return };
        for FedRange { start, end, position } in claimed.ranges {
            let feed = Feed { link, token, start, end, from: position.clone(), to: position, ..Feed::default() };
            match table.feed(feed).await {
                Ok(fed) if fed.applied => report.violation(format!("token {token} feeds after the claim of {newest}")),
                Ok(_) => report.count("feeds with old tokens refused"),
                Err(_) => {}
            }
        }
    }
}
