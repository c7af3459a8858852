//! Replaces a damaged store: the node sets it aside, and joins its cluster again as after the loss of its disk.
//!
//! One file holds rows of many shards, and RocksDB cannot compact a damaged file. So new replicas would not suffice.
//!
//! 1. The node writes a [`DamageNote`] into the store's directory. It also does so if the damage ends the process.
//! 2. It stops as soon as another member says that all shards can do without its store.
//! 3. Before a node opens a store with a note, it asks again. If the answer is the same, it renames the store.
//! 4. It joins through the addresses in the note, and then removes the note.
//!
//! The note moves with the store, so the node continues after a crash at any point.

use std::fs::{self, File};
use std::io;
use std::path::Path;
use std::sync::{Arc, OnceLock, Weak};
use std::time::Duration;

use rustix::fs::{FlockOperation, flock, statvfs};
use serde::{Deserialize, Serialize};
use tokio::sync::mpsc;
use trivet_base::runtime::files::{Survives, replace_file};
use trivet_base::runtime::{Attempts, Clock, sleep, spawn_blocking, timeout};
use trivet_base::types::{self, ClusterId, Reason};
use trivet_node::Node;
use trivet_node::checks::{NewStoreAsk, metrics};
use trivet_node::peers::ask::{Question, encode};
use trivet_node::peers::{Peers, To};
use trivet_storage::{self as storage, FatalHook, STORE};

use super::{Config, Error};
use crate::ops::Recorder;

/// The name of a store that was set aside.
const ASIDE: &str = "store.damaged";
/// The name of the note in a store's directory.
const NOTE: &str = "DAMAGED";
/// Interval between two checks for damage, and between two requests.
const CHECK_EVERY: Duration = Duration::from_secs(1);
/// Timeout of the request to one member.
const ASK_TIMEOUT: Duration = Duration::from_secs(8);
/// How long the last tasks of a stopped node may keep its store open.
const CLOSE_TIMEOUT: Duration = Duration::from_secs(30);
/// How long a starting node asks. After a crash, its shards need some seconds to elect other leaders.
const START_TIMEOUT: Duration = Duration::from_secs(10);
/// A node that had to start with its damaged store runs at least this long before it stops again.
const RUN_MIN: Duration = Duration::from_secs(30);
/// The damaged store is kept only if the disk has this many times its size free.
const FREE_FACTOR_MIN: u64 = 2;

/// What a node needs to reach its cluster without its store.
#[derive(Debug, PartialEq, Serialize, Deserialize)]
struct DamageNote {
    cause: String,
    node: types::NodeId,
    cluster: ClusterId,
    addresses: Vec<String>,
}

impl DamageNote {
    fn read(store: &Path) -> Option<DamageNote> {
        serde_json::from_slice(&fs::read(store.join(NOTE)).ok()?).ok()
    }

    /// Makes the note of a running node durable, unless the node knows no other member.
    fn write(store: &Path, node: &Node, cause: String) -> io::Result<()> {
        let peers = node.member().peers();
        let addresses = peers.addresses();
        let Some(cluster) = peers.cluster().filter(|_| !addresses.is_empty()) else { return Ok(()) };

        let note = DamageNote { cause, node: node.id(), cluster, addresses };
        if DamageNote::read(store).as_ref() == Some(&note) {
            return Ok(());
        }
        replace_file(&store.join(NOTE), &encode(&note), Survives::PowerLoss)
    }
}

/// The hook that ends the process when the log cannot be written. It writes the note if the cause is a damaged file,
/// because RocksDB refuses all writes after a compaction has met one.
pub(super) fn fatal_hook(config: &Config, node: Arc<OnceLock<Weak<Node>>>) -> FatalHook {
    let store = config.data.join(STORE);
    let abort = storage::abort_on_fatal();
    Arc::new(move |error| {
        if matches!(error, storage::Error::Corruption(_))
            && let Some(node) = node.get().and_then(Weak::upgrade).filter(|node| node.member().damage().is_checked())
            && let Err(error) = DamageNote::write(&store, &node, "a file does not match its checksum".to_owned())
        {
            tracing::error!(%error, "cannot record that the store is damaged");
        }
        abort(error);
    })
}

/// Returns when the store of a running node is damaged, and the node should stop to replace it.
pub(super) async fn must_be_replaced(data: &Path, node: &Arc<Node>) {
    let store = data.join(STORE);
    let member = node.member();

    // A note at the start means that the node had to open its damaged store.
    let mut stop_from = node.clock().now();
    let mut has_note = false;
    if let Some(note) = DamageNote::read(&store) {
        member.damage().note_store(note.cause);
        stop_from += RUN_MIN;
        has_note = true;
    }

    while member.identity().is_none() {
        sleep(CHECK_EVERY).await;
    }
    // The node is a member again, so the note of a replaced store has done its job. Usually there is none.
    let _ = fs::remove_file(data.join(ASIDE).join(NOTE));

    loop {
        sleep(CHECK_EVERY).await;
        let Some(cause) = member.damage().of_store() else {
            has_note = has_note && fs::remove_file(store.join(NOTE)).is_err();
            continue;
        };

        // The note must be durable before the node stops, because the next start acts only on the note.
        has_note = true;
        let path = store.clone();
        let own = node.clone();
        let obstacle = match on_disk(move || DamageNote::write(&path, &own, cause)).await {
            Ok(()) => ask(member.peers(), &member.peers().addresses()).await.err(),
            Err(error) => Some(format!("the file {STORE}/{NOTE} cannot be written: {error}")),
        };

        if obstacle.is_none() && node.clock().now() >= stop_from && member.damage().is_checked() {
            return;
        }
        node.checks().set_obstacle(obstacle);
    }
}

/// Asks the other members whether all shards can do without this node's store. The error says why not.
async fn ask(peers: &Peers, addresses: &[String]) -> Result<(), String> {
    for address in addresses {
        match peers.ask_at(address, To::Member, NewStoreAsk::KIND, encode(&NewStoreAsk(peers.me())), ASK_TIMEOUT).await
        {
            Ok(_) => return Ok(()),
            Err(error) if error.reason == Reason::Conflict => return Err(error.message),
            Err(error) => tracing::debug!(address, %error, "a member cannot say whether the store may be replaced"),
        }
    }
    Err("no other node confirms that it has the data".to_owned())
}

/// Sets a closed store aside, if it has a note and the cluster can do without it.
pub(super) async fn replace_if_permitted(config: &Config) -> Result<(), Error> {
    let store = config.data.join(STORE);
    let Some(note) = DamageNote::read(&store).filter(|note| note.node == config.id) else { return Ok(()) };

    // If the store cannot be locked, the start reports that.
    let Ok(lock) = File::open(store.join("LOCK")) else { return Ok(()) };
    let clock = Clock::steady();
    let mut attempts = Attempts::within(&clock, CLOSE_TIMEOUT, CHECK_EVERY);
    while flock(&lock, FlockOperation::NonBlockingLockExclusive).is_err() {
        if !attempts.wait_for_next().await {
            return Ok(());
        }
    }

    let tls = config.security(&clock)?.map(|security| security.certificates.outgoing().clone());
    let credentials = tls.map(Into::into).unwrap_or_default();
    let peers = Peers::new(config.id, &config.advertise, credentials, clock, mpsc::channel(1).0);
    peers.set_cluster(note.cluster);

    // The cluster may have lost another node since this one stopped, so it asks again.
    let permitted = timeout(START_TIMEOUT, async {
        while let Err(obstacle) = ask(&peers, &note.addresses).await {
            tracing::warn!("the damaged store cannot be replaced yet: {obstacle}");
            sleep(CHECK_EVERY).await;
        }
    });

    if permitted.await.is_some() {
        let data = config.data.clone();
        let what = format!("the damaged store {} cannot be set aside", store.display());
        on_disk(move || set_aside(&data)).await.map_err(|source| Error::System { what, source })?;
        // A new process has no recorder yet.
        Recorder::install();
        ::metrics::counter!(metrics::REPAIRS).increment(1);
    }
    Ok(())
}

/// Renames the store, in place of one that was set aside before.
fn set_aside(data: &Path) -> io::Result<()> {
    let aside = data.join(ASIDE);
    if aside.exists() {
        fs::remove_dir_all(&aside)?;
    }

    fs::rename(data.join(STORE), &aside)?;
    File::open(data)?.sync_all()?;
    tracing::warn!(path = %aside.display(), "the damaged store was set aside; delete it when the cluster is healthy");

    let files = aside.join("db");
    let space = statvfs(data)?;
    let bytes = fs::read_dir(&files)?.map(|file| Ok(file?.metadata()?.len())).sum::<io::Result<u64>>()?;
    if space.f_bavail.saturating_mul(space.f_frsize) < bytes.saturating_mul(FREE_FACTOR_MIN) {
        tracing::warn!("deleting the files of the damaged store, because the new store needs their disk space");
        fs::remove_dir_all(files)?;
    }
    Ok(())
}

/// The addresses through which the node must join, if it has set its store aside and has not joined since.
pub(super) fn addresses_to_rejoin(config: &Config) -> Option<Vec<String>> {
    let mut addresses = DamageNote::read(&config.data.join(ASIDE))?.addresses;
    addresses.extend(config.founders().into_values().chain(config.join.iter().cloned()));
    addresses.retain(|address| *address != config.advertise);
    addresses.sort();
    addresses.dedup();
    Some(addresses)
}

async fn on_disk(work: impl FnOnce() -> io::Result<()> + Send + 'static) -> io::Result<()> {
    spawn_blocking(work).await.map_err(io::Error::other)?
}
