//! The node itself: it puts its parts together, starts them and stops them.

use std::sync::{Arc, Weak};

use futures::future::{BoxFuture, join_all};
use parking_lot::{Mutex, RwLock};
use tokio::sync::{mpsc, watch};
use trivet_base::catalog::{Directory, NodeState};
use trivet_base::runtime::{Clock, Instant, sleep, spawn};
use trivet_base::types::{Error, Level, NodeId, QUOTAS_TABLE, Rank, Reason, Request, Response, Result};
use trivet_shard::Registry;
use trivet_storage::{Engine, LogWriter};

use super::formation;
use super::options::NodeOptions;
use super::tuning::Tuning;
use crate::canaries::Canaries;
use crate::checks::Checks;
use crate::membership::{self, Member, MemberClocks, MemberOptions, Reach};
use crate::monitor::{Monitor, Notices};
use crate::peers::ask::Answers;
use crate::replicas::{self, DiskSpace, Fitness, Handover, Host, SIGNS_MAX, Takeover};
use crate::router::{CUT_RENEWAL_INTERVAL, Context, Freshness, Router, Routing};
use crate::rules::{CounterTable, Rules};
use crate::security::Gatekeeper;
use crate::views::Views;

/// A running node.
pub struct Node {
    options: NodeOptions,
    tuning: Tuning,
    member: Arc<Member>,
    gatekeeper: Option<Arc<Gatekeeper>>,
    clocks: Arc<MemberClocks>,
    reach: Arc<Reach>,
    host: Arc<Host>,
    handover: Arc<Handover>,
    fitness: Arc<Fitness>,
    takeover: Arc<Takeover>,
    routing: Arc<Routing>,
    freshness: Arc<Freshness>,
    router: Router,
    views: Views,
    canaries: Arc<Canaries>,
    checks: Arc<Checks>,
    monitor: Monitor,
    notices: Notices,
    rules: Arc<Rules>,
    /// Answers the requests that change the cluster.
    control: RwLock<Option<Arc<dyn Answers>>>,
    /// Held while this node checks and stores the start of another node. Otherwise two announcements could be checked
    /// against the same stored start.
    pub(super) admitting: Mutex<()>,
}

trivet_base::thread_safe!(
    Node: options, member, gatekeeper, clocks, reach, host, handover, fitness, takeover, routing, freshness, router,
    views, canaries, checks, monitor, notices, rules, control, admitting, tuning
);

impl Node {
    /// Starts the node and returns at once. In the background, a new node becomes a member of its cluster. A member
    /// waits until the other nodes agree that its data directory is the newest, and then recovers its replicas.
    /// [`Node::is_ready`] and [`Node::fatal`] report the progress. The caller must add [`super::PeerService`] to the
    /// node's gRPC server.
    ///
    /// Errors: the data directory belongs to another node, or to a cluster that requires TLS.
    pub async fn start(options: NodeOptions, engine: Arc<dyn Engine>, writer: LogWriter) -> Result<Arc<Node>> {
        Node::start_as(NodeState::Serving, options, engine, writer).await
    }

    /// Like [`Node::start`]. If the node is new to its cluster, it joins in the state `join_as`.
    pub async fn start_as(
        join_as: NodeState,
        options: NodeOptions,
        engine: Arc<dyn Engine>,
        writer: LogWriter,
    ) -> Result<Arc<Node>> {
        let (signs, signs_seen) = mpsc::channel(SIGNS_MAX);
        let member = Member::load(member_options(&options), engine, signs)?;
        // The migration of an older store has no way back, and begins before anything else writes to the store.
        if member.identity().is_some() && member.engine().level() < Level::PREVIOUS {
            member.mark(Level::NEWEST)?;
        }

        let gatekeeper = Gatekeeper::start(&member, options.security.clone())?;
        let clocks = Arc::new(MemberClocks::new(member.clone()));
        let reach = Arc::new(Reach::new(member.clone()));
        membership::start(&member, &clocks, &reach);

        let handover = Arc::new(Handover::new(member.clone(), clocks.clone()));
        let space = Arc::new(DiskSpace::new(member.clone(), clocks.clone(), handover.clone()));
        let fitness = Fitness::new(member.clone(), clocks.clone(), handover.clone(), space, writer.clone());
        let fitness = Arc::new(fitness);
        let takeover = Arc::new(Takeover::new(member.clone(), fitness.clone()));
        let monitor = Monitor::new(member.clone(), writer.clone());
        let (host, events) = Host::new(member.clone(), fitness.clone(), writer, (options.timers, options.log));
        replicas::start(&host, &takeover, signs_seen, events);

        let routing = Arc::new(Routing::new(member.clone()));
        let freshness = Arc::new(Freshness::new(member.clone()));
        let router = Router::new(member.clone(), routing.clone(), freshness.clone(), fitness.clone(), options.limits);

        let swept = member.clone();
        let transactions = router.transactions().clone();
        spawn(async move {
            tokio::select! {
                biased;
                () = swept.life().stopped() => {}
                () = transactions.sweep() => {}
            }
        });

        let views = Views::start(&member, &fitness, &routing, options.scrub);
        spawn(crate::owners::run(member.clone(), views.shards.clone()));
        let canaries = Arc::new(Canaries::new(member.clone(), routing.clone(), fitness.clone()));
        let checks = Checks::new(member.clone(), fitness.clone(), handover.clone());

        let rules = Rules::start(member.clone());
        formation::start(&member, &clocks, &reach, &host, join_as);

        let node = Arc::new(Node {
            tuning: Tuning::new(&options),
            options,
            member,
            gatekeeper,
            clocks,
            reach,
            host,
            handover,
            fitness,
            takeover,
            routing,
            freshness,
            router,
            views,
            canaries,
            checks,
            monitor,
            notices: Notices::default(),
            rules,
            control: RwLock::default(),
            admitting: Mutex::default(),
        });

        // The parts refer to the node only weakly, because it owns them.
        let own: Arc<dyn Answers> = node.clone();
        node.member.peers().set_own_answers(Arc::downgrade(&own));
        let rows: Arc<dyn CounterTable> = node.clone();
        node.rules.connect(Arc::downgrade(&rows));
        spawn(renew_cuts(node.member.clone(), Arc::downgrade(&node)));
        Ok(node)
    }

    /// The options that the node was started with.
    pub fn options(&self) -> &NodeOptions {
        &self.options
    }

    /// The current values of the options that can change while the node runs.
    pub fn tuning(&self) -> &Tuning {
        &self.tuning
    }

    /// This node as a member of its cluster.
    pub fn member(&self) -> &Arc<Member> {
        &self.member
    }

    /// The security of the node; `None` without TLS.
    pub fn gatekeeper(&self) -> Option<&Arc<Gatekeeper>> {
        self.gatekeeper.as_ref()
    }

    /// The id that the operator has given this node.
    pub fn id(&self) -> NodeId {
        self.member.id()
    }

    /// The source of this node's monotonic time, wall time and timestamps.
    pub fn clock(&self) -> &Clock {
        self.member.clock()
    }

    /// This node's catalog cache.
    pub fn directory(&self) -> Arc<Directory> {
        self.member.directory()
    }

    /// The replicas hosted here.
    pub fn replicas(&self) -> &Registry {
        self.member.replicas()
    }

    /// The component that starts and removes the replicas on this node.
    pub fn host(&self) -> &Arc<Host> {
        &self.host
    }

    /// The component that compares the clocks of the members.
    pub fn clocks(&self) -> &MemberClocks {
        &self.clocks
    }

    /// Whether this node reaches the leaders that it needs.
    pub fn reach(&self) -> &Reach {
        &self.reach
    }

    /// Whether this node is fit to lead.
    pub fn fitness(&self) -> &Fitness {
        &self.fitness
    }

    /// The component that transfers leaderships to other nodes.
    pub fn handover(&self) -> &Handover {
        &self.handover
    }

    /// The component that campaigns for the shards of nodes that are gone.
    pub fn takeover(&self) -> &Takeover {
        &self.takeover
    }

    /// The entry point for requests about data.
    pub fn router(&self) -> &Router {
        &self.router
    }

    /// The component that decides whether a view is fresh enough for a read.
    pub fn freshness(&self) -> &Arc<Freshness> {
        &self.freshness
    }

    /// The measurements of this node's calls.
    pub fn monitor(&self) -> &Monitor {
        &self.monitor
    }

    /// The problems of this node that higher modules raise and clear.
    pub fn notices(&self) -> &Notices {
        &self.notices
    }

    /// The maintenance of views.
    pub fn views(&self) -> &Views {
        &self.views
    }

    /// The canary reads and writes of this node.
    pub fn canaries(&self) -> &Arc<Canaries> {
        &self.canaries
    }

    /// The background checks of this node's data. They are off until they get options.
    pub fn checks(&self) -> &Arc<Checks> {
        &self.checks
    }

    /// The rules for calls.
    pub fn rules(&self) -> &Arc<Rules> {
        &self.rules
    }

    /// Registers the handler of the requests that change the cluster.
    pub fn set_control(&self, control: Arc<dyn Answers>) {
        let before = self.control.write().replace(control);
        assert!(before.is_none(), "the request handler is registered only once");
    }

    pub(super) fn control(&self) -> Option<Arc<dyn Answers>> {
        self.control.read().clone()
    }

    /// Whether the node is a member, is listed in its catalog cache, and knows a leader of shard 0.
    pub fn is_ready(&self) -> Result<()> {
        let why = match &self.member {
            member if member.identity().is_none() => {
                let looking = || "it is looking for the nodes that --found or --join names".to_owned();
                let why = format!(
                    "this node is not a member of a cluster yet; {}",
                    self.reach.missing().unwrap_or_else(looking)
                );
                return Err(Error::new(Reason::NotReady, why));
            }
            member if member.directory().node(self.id()).is_none() => "the catalog does not name this node yet",
            member if member.system_leader().is_none() => {
                "no leader of the system table is known: check that most nodes are running"
            }
            member if member.life().is_stopping() => "the node is stopping",
            _ => return Ok(()),
        };
        Err(Error::new(Reason::NotReady, why))
    }

    /// Contains an error once the node cannot continue, for example because another node uses its id, or because its
    /// data directory belongs to another cluster. The process then ends.
    pub fn fatal(&self) -> watch::Receiver<Option<Error>> {
        self.member.life().failure()
    }

    /// Stops the replicas and releases all resources. The data stays. Call [`Handover::hand_over`] first.
    pub async fn stop(&self) {
        self.member.life().stop();

        // Each replica finishes what it is applying. The replicas stop concurrently, so the node waits only for the
        // slowest.
        let replicas = self.replicas().all();
        join_all(replicas.iter().map(|shard| shard.stop())).await;
        for shard in replicas {
            self.replicas().remove(shard.id());
        }

        *self.control.write() = None;
        self.routing.close();
        self.member.peers().close();
    }
}

impl CounterTable for Node {
    fn execute(&self, request: Request, rank: Rank, deadline: Instant) -> BoxFuture<'_, Result<Response>> {
        Box::pin(self.router.execute(QUOTAS_TABLE, request, Context::new(deadline, rank)))
    }
}

/// Keeps the node's knowledge of the cut recent while the cluster is a mirror.
async fn renew_cuts(member: Arc<Member>, node: Weak<Node>) {
    let mut catalog = member.directory_changes();
    let renew = async {
        while let Some(node) = node.upgrade() {
            let is_mirror = node.router.renew_cut().await;
            drop(node);
            if is_mirror {
                sleep(CUT_RENEWAL_INTERVAL).await;
            } else if catalog.changed().await.is_err() {
                return;
            }
        }
    };

    tokio::select! {
        biased;
        () = member.life().stopped() => {}
        () = renew => {}
    }
}

pub(super) fn member_options(options: &NodeOptions) -> MemberOptions {
    let NodeOptions { id, address, http_address, zone, bootstrap, version, clock, .. } = options.clone();
    let tls = options.security.as_ref().map(|security| security.certificates.outgoing().clone());
    let credentials = tls.map(Into::into).unwrap_or_default();
    MemberOptions { id, address, http_address, zone, version, bootstrap, credentials, clock }
}
