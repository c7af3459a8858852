//! Clusters with TLS and authentication, and a harness for them.

pub mod approvals;
mod audit;
mod backups;
mod capture;
mod certificates;
mod data_routes;
mod idempotency;
mod identities;
mod links;
mod matrix;
mod model;
mod securing;
mod transports;

use std::sync::Arc;

use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio_util::either::Either;
use tonic::transport::Endpoint;
use trivet_client::{AccessToken, Client, Options, Tls};
use trivet_wire::pem::{Pem, provider};
use trivet_wire::{Channel, Credentials};

use crate::harness::{Cluster, Finished, client_options, command_line, finish};

/// The password in the file `password`.
pub const PASSWORD: &str = "correct horse battery";

/// A cluster whose directory has an authority in `ca`, a node certificate in `tls`, and a file `password`. Commands run
/// in that directory, and their arguments are separated by spaces.
pub struct Secured(pub Cluster);

impl Secured {
    /// Starts nodes that enforce authentication.
    pub fn of(count: u64) -> Secured {
        Secured::prepare(Cluster::unstarted(count)).start()
    }

    /// Creates the files, and changes no node.
    pub fn prepare(cluster: Cluster) -> Secured {
        let secured = Secured(cluster);
        secured.run("cert ca --out ca").ok();
        secured.run("cert node --ca ca --out tls").ok();
        secured.write("password", &format!("{PASSWORD}\r\n"));
        secured
    }

    /// Starts all nodes with the certificate in `tls`, unless they name another one.
    pub fn start(mut self) -> Secured {
        for id in self.0.ids() {
            let setting = format!("tls.dir={}", self.path("tls"));
            self.0.node_mut(id).settings.insert(0, setting);
            self.0.start(id);
        }
        self.healthy();
        self
    }

    #[track_caller]
    pub fn healthy(&self) {
        self.admin("cluster status --wait 60s --deadline 60s");
    }

    pub fn path(&self, name: &str) -> String {
        self.0.root().join(name).display().to_string()
    }

    pub fn read(&self, name: &str) -> String {
        std::fs::read_to_string(self.path(name)).unwrap_or_default()
    }

    pub fn write(&self, name: &str, text: &str) {
        std::fs::write(self.path(name), text).expect("written");
    }

    /// Runs a command without TLS or an identity, unless `line` has options for them.
    pub fn run(&self, line: &str) -> Finished {
        let mut command = command_line(&Vec::from_iter(line.split(' ')));
        command.current_dir(self.0.root()).env("XDG_CONFIG_HOME", self.path("config"));
        finish(command.env("TRIVET_ENDPOINTS", self.0.endpoints().join(",")))
    }

    /// Runs a command with the node certificate, and returns its output.
    #[track_caller]
    pub fn admin(&self, line: &str) -> String {
        self.run(&format!("--cert tls {line}")).ok()
    }

    /// Asserts that a command fails with this exit code and says these words.
    #[track_caller]
    pub fn refuses(&self, line: &str, code: i32, words: &str) {
        let ended = self.run(line);
        assert!(ended.code == code && ended.said().contains(words), "{line}: {ended:?}");
    }

    /// Creates a token, stores it in the file `name`, and returns it.
    #[track_caller]
    pub fn token(&self, name: &str, roles: &str) -> String {
        let text = self.admin(&format!("token create {name} --role {roles}"));
        self.write(name, &text);
        text.trim().to_owned()
    }

    pub fn tls(&self) -> Tls {
        Tls::with_ca(self.path("ca/ca.crt")).expect("an authority")
    }

    pub async fn client(&self, token: &str) -> Client {
        let token = Some(AccessToken::new(token).expect("a token"));
        let options = Options { tls: Some(self.tls()), token, ..client_options() };
        Client::connect(&self.0.endpoints(), options).await.expect("connected")
    }

    /// A connection to a node for bare gRPC clients.
    pub async fn channel(&self, id: u64, token: &str) -> Channel {
        let address = self.0.node(id).address();
        let credentials = Credentials::new(Some(self.tls()), AccessToken::new(token).ok()).expect("with TLS");
        let endpoint = Endpoint::from_shared(format!("http://{address}")).expect("an address");
        Channel::connect_as(&credentials, &address, &endpoint).await.expect("connected")
    }

    /// Sends a request to the HTTP port of node 1. Each of the `headers` ends with CRLF. Returns the status, and the
    /// whole response.
    pub async fn http(&self, tls: bool, request: &str, headers: &str, body: &str) -> (u16, String) {
        let stream = TcpStream::connect(("127.0.0.1", self.0.node(1).http)).await.expect("the port is open");
        // Otherwise the request waits 40 ms for the acknowledgement of the handshake.
        stream.set_nodelay(true).expect("an option");
        let mut stream = if tls {
            let roots = Pem::read(self.path("ca/ca.crt").as_ref(), None).expect("an authority").roots;
            let config = rustls::ClientConfig::builder_with_provider(provider()).with_safe_default_protocol_versions();
            let config = Arc::new(config.expect("versions").with_root_certificates(roots).with_no_client_auth());
            let connected =
                tokio_rustls::TlsConnector::from(config).connect("localhost".try_into().expect("a name"), stream);
            Either::Left(connected.await.expect("a handshake"))
        } else {
            Either::Right(stream)
        };
        let host = if headers.contains("host:") { "" } else { "host: localhost\r\n" };
        let rest = format!(
            "connection: close\r\ncontent-type: application/json\r\ncontent-length: {}\r\n\r\n{body}",
            body.len()
        );
        stream.write_all(format!("{request} HTTP/1.1\r\n{host}{headers}{rest}").as_bytes()).await.expect("written");
        let mut answer = String::new();
        stream.read_to_string(&mut answer).await.expect("an answer");
        (answer[9..12].parse().expect("a status"), answer)
    }

    /// Waits until the status has these words, or no longer has them.
    pub async fn status_shows(&self, words: &str, shown: bool) {
        let look = || async {
            let status = self.run("--cert tls cluster status").said();
            if status.contains(words) == shown { Ok(()) } else { Err(status) }
        };
        crate::harness::eventually(words, look).await;
    }
}
