//! The security of one node: whether it enforces authentication, and the state that all its checks share.

use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use trivet_base::catalog::Directory;
use trivet_base::runtime::{Instant, sleep, sleep_until, spawn, spawn_blocking, timeout};
use trivet_base::types::{Error, Reason, Result, Timestamp};
use trivet_storage::Batch;

use super::audit::Audit;
use super::callers::{CallerCount, Callers};
use super::certificates::Certificates;
use super::handshake::Peer;
use super::passwords::Passwords;
use crate::membership::{Member, records};

/// How often the node reads its certificate files.
const RENEW_EVERY: Duration = Duration::from_secs(10);
/// Shortest time between two questions to the catalog's leader about unknown tokens and users.
const CATCH_UP_EVERY: Duration = Duration::from_millis(50);
/// How long a caller waits while the node catches up with the catalog. A client waits one second for a connection.
const CATCH_UP_TIMEOUT: Duration = Duration::from_millis(800);
/// The record with a revision of the catalog that enforces authentication, or null. With it, a node enforces from its
/// start, before it has read the catalog.
const ENFORCED_AT: &str = "enforced_at";

/// The settings of a node that runs with TLS.
#[derive(Clone, Debug)]
pub struct SecurityOptions {
    /// The certificate of the node, and the authorities that it trusts.
    pub certificates: Arc<Certificates>,
    /// Whether the node admits callers without TLS and without an identity, until the cluster enforces authentication.
    pub accepts_plaintext: bool,
    /// The file to which the node appends the records of its audit log.
    pub audit_file: PathBuf,
}

/// The security of a node that runs with TLS.
pub struct Gatekeeper {
    pub(super) member: Arc<Member>,
    pub(super) audit: Audit,
    pub(super) callers: Callers,
    options: SecurityOptions,
    passwords: Passwords,
    /// The record [`ENFORCED_AT`] at the node's start.
    enforced_at: Option<Timestamp>,
    /// When the last successful question to the catalog's leader began.
    caught_up: tokio::sync::Mutex<Option<Instant>>,
    /// Whether the node has tried to catch up since its start.
    has_tried: AtomicBool,
}

impl Gatekeeper {
    /// Starts the security of a node. Returns `None` for a node without TLS.
    ///
    /// Errors: `INVALID_REQUEST` if such a node belongs to a cluster that enforces authentication.
    pub fn start(member: &Arc<Member>, options: Option<SecurityOptions>) -> Result<Option<Arc<Gatekeeper>>> {
        let enforced_at = records::load::<Option<Timestamp>>(&**member.engine(), ENFORCED_AT)?.flatten();
        let Some(options) = options else {
            let text = "the cluster of this node enforces authentication: start the node with --tls DIR";
            return enforced_at.map_or(Ok(None), |_| Err(Error::invalid(text)));
        };

        let keeper = Arc::new(Gatekeeper {
            member: member.clone(),
            audit: Audit::start(options.audit_file.clone()),
            callers: Callers::default(),
            options,
            passwords: Passwords::new(),
            enforced_at,
            caught_up: tokio::sync::Mutex::default(),
            has_tried: AtomicBool::new(false),
        });
        keeper.certificates().outgoing().fall_back(keeper.admits_plaintext());

        let running = keeper.clone();
        spawn(async move {
            running
                .member
                .life()
                .run_until_stopping(async {
                    tokio::join!(running.follow(), running.renew());
                })
                .await;
        });
        Ok(Some(keeper))
    }

    /// The certificate of the node, and the authorities that it trusts.
    pub fn certificates(&self) -> &Arc<Certificates> {
        &self.options.certificates
    }

    /// Hashes and checks passwords.
    pub fn passwords(&self) -> &Passwords {
        &self.passwords
    }

    /// Whether the node refuses callers without an identity.
    pub fn enforces(&self) -> bool {
        self.setting(&self.member.directory()).unwrap_or(!self.options.accepts_plaintext)
    }

    /// Whether the node serves callers without TLS.
    pub fn admits_plaintext(&self) -> bool {
        self.options.accepts_plaintext && !self.enforces()
    }

    /// Whether callers without TLS may act as nodes. A node without a catalog cannot know whether its cluster enforces
    /// authentication, so it admits them only after it has itself met a node without TLS.
    pub(super) fn admits_plaintext_nodes(&self) -> bool {
        let is_open = self.knows_policy(&self.member.directory()) || self.certificates().outgoing().has_fallen_back();
        is_open && self.admits_plaintext()
    }

    /// Whether a connection has lost the right to stay open.
    pub fn must_close(&self, peer: &Peer) -> bool {
        if peer.tls { self.certificates().has_lapsed(peer) } else { !self.admits_plaintext() }
    }

    /// The callers without an identity.
    pub fn callers(&self) -> Vec<CallerCount> {
        self.callers.list(self.member.clock().now())
    }

    /// Why the audit log cannot be written.
    pub fn audit_failure(&self) -> Option<String> {
        self.audit.failure()
    }

    /// Whether the catalog cache is at least as new as this node's membership. A new node replays older states of the
    /// catalog first, in which revoked tokens are still valid.
    pub(super) fn knows_policy(&self, directory: &Directory) -> bool {
        self.member.is_listed_in(directory)
    }

    /// Waits until the catalog cache contains every change that was confirmed before this call. Concurrent callers
    /// share one question, so wrong tokens cannot flood the catalog's leader.
    ///
    /// Errors: `NOT_READY`.
    pub async fn catch_up(&self) -> Result<()> {
        let arrived = self.member.clock().now();
        let asked = timeout(CATCH_UP_TIMEOUT, async {
            let mut last = self.caught_up.lock().await;
            if last.is_none_or(|last| last < arrived) {
                sleep_until(last.map_or(arrived, |last| last + CATCH_UP_EVERY)).await;
                let began = self.member.clock().now();
                self.member.wait_for_revision(self.member.newest_revision().await.ok()?).await;
                *last = Some(began);
            }
            Some(())
        });

        let text =
            "this node cannot confirm the caller, because the catalog's leader does not respond: use another node";
        asked.await.flatten().ok_or_else(|| Error::new(Reason::NotReady, text))
    }

    /// Catches up with the changes that the node has missed while it was down. Without a quorum, the stored policy
    /// has to do.
    pub(super) async fn catch_up_once(&self) {
        if !self.has_tried.load(Ordering::Relaxed) {
            let knew = self.knows_policy(&self.member.directory());
            self.has_tried.fetch_or(Box::pin(self.catch_up()).await.is_ok() || knew, Ordering::Relaxed);
        }
    }

    /// The last choice of `trivet auth enforce` or `relax`.
    fn setting(&self, directory: &Directory) -> Option<bool> {
        let is_older = self.enforced_at.is_some_and(|revision| directory.revision() < revision);
        if is_older { Some(true) } else { directory.policy().settings.enforced }
    }

    /// Applies the setting to the node's own connections, and stores it for the next start.
    async fn follow(&self) {
        let mut changes = self.member.directory_changes();
        let mut stored = self.enforced_at.is_some();
        loop {
            self.certificates().outgoing().fall_back(self.admits_plaintext());

            let directory = self.member.directory();
            let enforced = self.setting(&directory) == Some(true);
            if enforced != stored {
                let mut batch = Batch::new();
                let engine = self.member.engine().clone();
                records::put(&mut batch, ENFORCED_AT, &enforced.then(|| directory.revision()));
                match spawn_blocking(move || engine.write(batch).and_then(|()| engine.sync())).await {
                    Ok(Ok(())) => stored = enforced,
                    failed => tracing::error!(?failed, "cannot store whether authentication is enforced"),
                }
            }

            // The member owns the sender, so this cannot fail.
            let _ = changes.changed().await;
        }
    }

    async fn renew(&self) {
        loop {
            let certificates = self.certificates().clone();
            let _ = spawn_blocking(move || certificates.renew()).await;
            sleep(RENEW_EVERY).await;
        }
    }
}
