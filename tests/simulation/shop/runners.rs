//! The real runners of both clusters, which are killed and frozen.

use std::future::pending;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use trivet_base::runtime::simulation::Scope;
use trivet_base::runtime::{Clock, sleep};
use trivet_client::Options;
use trivet_link::source::{self, Call, Source, Sources};
use trivet_link::{Connections, Runner};

use super::journal::Region;
use super::stage::Shop;
use crate::entropy::Random;
use crate::network::Host;
use crate::run::connect;

/// The name of the connection to the other cluster.
pub const PEER: &str = "peer";
/// The hosts of each region's runners. They count as clients, so partitions also reach them.
pub const HOSTS: [[Host; 2]; 2] = [[102, 103], [104, 105]];
/// Maximum time for which a runner is frozen. Often its lease ends meanwhile.
const FROZEN_MAX: Duration = Duration::from_secs(9);

/// Starts the runners of a region, and causes their faults until the storm is over.
pub async fn run(shop: Shop, region: Region, mut random: Random) {
    let mut runners = HOSTS[region].map(|host| start(&shop, region, host));
    loop {
        sleep(random.span(Duration::ZERO, shop.plan.runner_pause)).await;
        if shop.calm.is_cancelled() {
            return;
        }

        let at = *random.pick(&[0, 1]);
        let host = HOSTS[region][at];
        if random.per_mille(500) {
            shop.report.event(format_args!("runner {host} is killed"));
            shop.report.count("runners killed");
            runners[at].end();
            runners[at] = start(&shop, region, host);
        } else {
            let lasting = random.span(Duration::ZERO, FROZEN_MAX);
            shop.report.event(format_args!("runner {host} is frozen for {lasting:?}"));
            shop.report.count("runners frozen");
            runners[at].pause();
            sleep(lasting).await;
            runners[at].resume();
        }
    }
}

fn start(shop: &Shop, region: Region, host: Host) -> Scope {
    let (first, others) = shop.addresses[1 - region].split_first().expect("a cluster has nodes");
    let text = format!("[{PEER}]\nurl = 'trivet://{first}'\nendpoints = {others:?}\ntls = false\n");
    let connections = Connections::parse(&text).expect("valid connections");

    let scope = shop.start_process(host);
    let shop = shop.clone();
    scope.spawn(async move {
        let client = connect(&shop.addresses[region], Options::default()).await;
        let runner = Runner { client, name: format!("runner{host}"), file: PathBuf::new(), clock: Clock::system() };
        let ended = runner.run_with(connections, Arc::new(NoSources), pending::<()>()).await;
        shop.report.violation(format!("a runner has ended: {ended:?}"));
    });
    scope
}

/// With these sources, a runner reads no connections file.
struct NoSources;

impl Sources for NoSources {
    fn connect(&self, _: source::Scope) -> Call<'_, Box<dyn Source>> {
        unreachable!("a shop has no links")
    }
}
