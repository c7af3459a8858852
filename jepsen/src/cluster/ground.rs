//! Prepares network namespaces, disks, proxies and the fault-injecting shim on this machine, and assigns them to the
//! nodes of test clusters.

use std::net::{Ipv4Addr, SocketAddr, TcpListener};
use std::ops::RangeInclusive;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use anyhow::{Context, Result, bail, ensure};

use super::access::Certificate;
use super::node::NodeConfig;
use super::record::Record;
use crate::disk::image::Image;
use crate::disk::shim::{self, Shim};
use crate::net::proxy::Proxy;
use crate::net::{self, Net};

/// Loopback ports come from this range. It is below the ports that the kernel assigns to outgoing connections.
const LOOPBACK_PORTS: std::ops::Range<u16> = 20_000..32_000;

/// The facilities that the nodes of a run need, besides a process and a directory.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Needs {
    /// Network namespaces, and the permission to change them.
    pub network: bool,
    /// A file system of its own for each node.
    pub disk: bool,
    /// The preloaded shim, which makes system calls fail or lag, and shifts wall clocks.
    pub shim: bool,
    /// Proxies between the clients and the nodes.
    pub proxies: bool,
    /// The binary of an earlier release.
    pub older: bool,
    /// Certificates: nodes and clients use TLS.
    pub tls: bool,
}

impl Needs {
    /// The facilities that `self` or `other` needs.
    pub fn and(self, other: Needs) -> Needs {
        Needs {
            network: self.network || other.network,
            disk: self.disk || other.disk,
            shim: self.shim || other.shim,
            proxies: self.proxies || other.proxies,
            older: self.older || other.older,
            tls: self.tls || other.tls,
        }
    }
}

/// The nodes of one cluster, and how they are configured.
#[derive(Clone, Debug)]
pub struct Site {
    /// The ids of the nodes, which are also their ports at the bridge.
    pub ids: RangeInclusive<u64>,
    /// The connections file with which each node starts a link runner.
    pub connections: Option<PathBuf>,
    /// Whether the nodes keep their default settings, instead of those that make rare work frequent.
    pub default_settings: bool,
}

impl Site {
    /// The first `count` nodes, configured for a run with faults.
    pub fn of(count: u64) -> Site {
        Site { ids: 1..=count, connections: None, default_settings: false }
    }
}

/// The facilities that this machine offers to test clusters.
pub struct Machine {
    /// The binary under test.
    pub binary: PathBuf,
    /// The binary of an earlier release, if one was named.
    pub older: Option<PathBuf>,
    /// The largest number of nodes that a run may have.
    pub count: u64,
    /// The record of everything that the harness creates on this machine.
    pub record: Arc<Record>,
    /// The network namespaces; `None` without root.
    pub net: Option<Net>,
    shim: Option<PathBuf>,
    clusters: AtomicU64,
}

impl Machine {
    /// Checks what the machine offers, and creates the namespaces. Call this before starting any thread: the calling
    /// thread enters the clients' namespace, and only threads that start later run there too.
    pub fn prepare(binary: PathBuf, older: Option<PathBuf>, count: u64) -> Result<Machine> {
        let record = Arc::new(Record::begin()?);
        let root = rustix::process::geteuid().is_root();
        let net = if root { Some(Net::up(&record, count)?) } else { None };
        let shim = shim::compile(&record.directory).ok();
        Ok(Machine { binary, older, count, record, net, shim, clusters: AtomicU64::new(0) })
    }

    /// The reason why this machine cannot meet these needs; `None` if it can.
    pub fn lacks(&self, wants: Needs) -> Option<&'static str> {
        let root = self.net.is_some();
        match () {
            () if wants.network && !root => Some("network namespaces need root"),
            () if wants.disk && !root => Some("separate file systems for the nodes need root"),
            () if wants.shim && self.shim.is_none() => Some("the shim could not be compiled; install the package gcc"),
            () if wants.older && self.older.is_none() => Some("a rolling upgrade needs --older FILE"),
            () => None,
        }
    }

    /// Creates the addresses, disks and proxies for the nodes of a new cluster.
    pub(super) async fn nodes(
        &self,
        site: &Site,
        wants: Needs,
        logs: &Path,
    ) -> Result<(Vec<Arc<NodeConfig>>, Vec<Proxy>)> {
        if let Some(lack) = self.lacks(wants) {
            bail!("{lack}");
        }
        let count = *site.ids.end();
        ensure!(count <= self.count, "{count} nodes requested, but only {} are prepared", self.count);
        let number = self.clusters.fetch_add(1, Ordering::Relaxed);
        // A rolling upgrade begins with a cluster of the earlier release.
        let older = self.older.as_ref().filter(|_| wants.older);
        let create = || Certificate::create(&self.binary, &self.record.directory.join(format!("c{number}-tls")));
        let certificate = wants.tls.then(create).transpose()?;
        let mut proxies = Vec::new();
        let mut nodes = Vec::new();
        for id in site.ids.clone() {
            let name = format!("c{number}n{id}");
            let image = if wants.disk { Some(Image::make(&self.record, &name)?) } else { None };
            // The data directory is in memory if possible, because the tests do not measure the speed of this machine's
            // disk.
            let below = if self.record.memory.is_dir() { &self.record.memory } else { &self.record.directory };
            let data = image.as_ref().map_or_else(|| below.join(format!("{name}-data")), Image::data);
            std::fs::create_dir_all(&data).with_context(|| format!("{}", data.display()))?;
            let shim = match &self.shim {
                Some(library) if wants.shim => {
                    Some((library.clone(), Shim::new(self.record.directory.join(format!("{name}.shim")))?))
                }
                _ => None,
            };
            let (listen, http) = match &self.net {
                Some(_) => {
                    (SocketAddr::from((net::address(id), net::GRPC)), SocketAddr::from((net::address(id), net::HTTP)))
                }
                None => (free_port()?, free_port()?),
            };
            let mut advertise = listen;
            if wants.proxies {
                // With network namespaces, a firewall rule redirects the clients to the proxy. On loopback, the node
                // advertises the address of the proxy instead, so the other nodes use the proxy too.
                let (on, source) = match &self.net {
                    Some(_) => (SocketAddr::from((Ipv4Addr::UNSPECIFIED, 0)), Some(net::PROXY_SOURCE)),
                    None => (free_port()?, None),
                };
                let proxy = Proxy::start(on, listen, source).await?;
                if self.net.is_none() {
                    advertise = on;
                }
                proxies.push(proxy);
            }
            nodes.push(Arc::new(NodeConfig {
                id,
                binary: older.unwrap_or(&self.binary).clone(),
                other: older.map(|_| self.binary.clone()),
                listen,
                advertise,
                http,
                space: self.net.as_ref().map(|net| net.space(id)),
                data,
                image,
                log: logs.join(format!("n{id}.log")),
                shim,
                certificate: certificate.clone(),
                connections: site.connections.clone(),
                default_settings: site.default_settings,
            }));
        }
        if let Some(net) = &self.net {
            let ports: Vec<_> = site.ids.clone().zip(proxies.iter().map(|proxy| proxy.port)).collect();
            net.lead_clients(&ports)?;
        }
        Ok((nodes, proxies))
    }
}

/// A free loopback port.
fn free_port() -> Result<SocketAddr> {
    static NEXT: AtomicU64 = AtomicU64::new(0);
    let count = u64::from(LOOPBACK_PORTS.end - LOOPBACK_PORTS.start);
    // Each harness process starts at a different port, so that two processes rarely try the same port at the same time.
    let begin = u64::from(std::process::id()) * 101;
    for _ in 0..count {
        let offset = (begin + NEXT.fetch_add(1, Ordering::Relaxed)) % count;
        let port = LOOPBACK_PORTS.start + u16::try_from(offset).expect("below the length of the range");
        let address = SocketAddr::from((Ipv4Addr::LOCALHOST, port));
        if TcpListener::bind(address).is_ok() {
            return Ok(address);
        }
    }
    bail!("there is no free loopback port")
}
