//! One caller of one method: admits the caller, checks its rights, and records what it does.

use std::fmt;
use std::sync::Arc;

use serde_json::{Value, json};
use trivet_base::access::{Credential, Need, Principal, Proposer};
use trivet_base::catalog::Directory;
use trivet_base::types::{Error, MissingCredential, Reason, Request, Result, Transaction, Verb, percent_encoded};

use super::gatekeeper::Gatekeeper;
use super::handshake::Peer;
use super::metrics::DENIED;
use super::{data, secrets};

/// The error for a caller that must use TLS.
pub fn refusal_of_plaintext() -> Error {
    MissingCredential::Tls.error()
}

/// A caller of a method. It stores no decision: each check uses the current policy.
pub struct Permit {
    keeper: Arc<Gatekeeper>,
    peer: Arc<Peer>,
    method: &'static str,
    credential: Result<Credential>,
}

impl Permit {
    /// The same caller, in the call of another method on its stream.
    pub fn for_method(&self, method: &'static str) -> Permit {
        Permit { keeper: self.keeper.clone(), peer: self.peer.clone(), method, credential: self.credential.clone() }
    }

    /// The caller of a gRPC method or HTTP path. `authorization` is the value of that header.
    pub fn new(keeper: Arc<Gatekeeper>, peer: Arc<Peer>, method: &'static str, authorization: Option<&[u8]>) -> Permit {
        let credential = match authorization.filter(|_| peer.credential.is_ok()) {
            None => peer.credential.clone(),
            Some(_) if !peer.tls => Err(Error::new(
                Reason::Unauthenticated,
                "the token was sent without TLS: revoke it, and connect with TLS",
            )),
            Some(header) => {
                let words = std::str::from_utf8(header).ok().and_then(|header| header.split_once(' '));
                let bearer = words.filter(|(scheme, _)| scheme.eq_ignore_ascii_case("bearer"));
                secrets::credential(bearer.map_or("", |(_, token)| token.trim()))
            }
        };
        Permit { keeper, peer, method, credential }
    }

    /// The security of the node.
    pub fn keeper(&self) -> &Arc<Gatekeeper> {
        &self.keeper
    }

    /// The other end of the connection.
    pub fn peer(&self) -> &Peer {
        &self.peer
    }

    /// Admits the caller at the start of a call. A token or user that this node does not know may be new, so the node
    /// catches up with the catalog before it refuses the caller.
    ///
    /// Errors: `UNAUTHENTICATED`, `NOT_READY`.
    pub async fn admit(&self) -> Result<()> {
        let has_roles = matches!(self.credential, Ok(Credential::Token { .. } | Credential::Certificate(_)));
        if has_roles {
            self.keeper.catch_up_once().await;
        }

        if self.inspect(|_| ()).is_none() {
            if has_roles {
                Box::pin(self.keeper.catch_up()).await?;
            }
            self.check(|_| Ok(()))?;
        }

        self.count();
        Ok(())
    }

    /// Admits a caller that claims to be a node. While the node admits plaintext, nodes without TLS cannot prove that.
    pub fn admit_node(&self) -> Result<()> {
        if self.is_node() {
            return Ok(());
        }
        if !self.peer.tls && self.keeper.admits_plaintext_nodes() {
            self.count();
            return Ok(());
        }

        self.check(|caller| {
            Err(Error::new(
                Reason::PermissionDenied,
                format!("only nodes may make this call, and {} is not a node", caller.name),
            ))
        })
    }

    /// Identifies the caller and runs a check of its rights. Records a denial.
    pub fn check<T>(&self, check: impl FnOnce(&Principal<'_>) -> Result<T>) -> Result<T> {
        let directory = self.keeper.member.directory();
        self.principal(&directory).and_then(|caller| check(&caller)).inspect_err(|error| self.deny(error, Value::Null))
    }

    /// Looks at the caller without recording a denial. `None` if the caller is not admitted.
    pub fn inspect<T>(&self, look: impl FnOnce(&Principal<'_>) -> T) -> Option<T> {
        self.principal(&self.keeper.member.directory()).ok().as_ref().map(look)
    }

    /// Whether the caller meets a need. Records no denial.
    pub fn meets(&self, need: Need<'_>) -> bool {
        self.inspect(|caller| caller.meets(need)) == Some(true)
    }

    /// Whether the caller may know that this table exists.
    pub fn sees(&self, table: &str) -> bool {
        self.meets(Need::See(self.keeper.member.directory().granted_name(table)))
    }

    /// Whether the caller has the rights for a request. Unlike [`Permit::allow`], it records nothing.
    pub fn would_allow(&self, table: &str, request: &Request) -> bool {
        let directory = self.keeper.member.directory();
        self.principal(&directory).and_then(|caller| data::require(&caller, &directory, table, request)).is_ok()
    }

    /// Checks a request for rows, and records it if it is an audited write.
    pub async fn allow(&self, table: &str, request: &Request) -> Result<()> {
        let directory = self.keeper.member.directory();
        let allowed = self.principal(&directory).and_then(|caller| data::require(&caller, &directory, table, request));
        allowed.inspect_err(|error| self.deny(error, Value::Null))?;

        match request {
            Request::Write(write) if directory.policy().audits(table) => {
                let keys: Vec<Value> = write.operations.iter().map(|operation| shown(&operation.key)).collect();
                Box::pin(self.record("write", json!({ "table": table, "keys": keys }))).await
            }
            Request::Feed(feed) if !feed.rows.is_empty() && directory.policy().audits(table) => {
                let keys: Vec<Value> = feed.rows.iter().map(|(key, _)| shown(key)).collect();
                Box::pin(self.record("write", json!({ "table": table, "keys": keys }))).await
            }
            Request::Transact(transaction) => Box::pin(self.record_transaction(transaction)).await,
            _ => Ok(()),
        }
    }

    /// Records a write for each audited table that a transaction changes.
    async fn record_transaction(&self, transaction: &Transaction) -> Result<()> {
        for (table, verb) in transaction.tables() {
            if verb == Verb::Write && self.audits(table) {
                let written = transaction.operations.iter().filter(|(of, _)| of == table);
                let keys: Vec<Value> = written.map(|(_, operation)| shown(&operation.key)).collect();
                self.record("write", json!({ "table": table, "keys": keys })).await?;
            }
        }
        Ok(())
    }

    /// Whether the audit log records the writes to this table.
    pub fn audits(&self, table: &str) -> bool {
        self.keeper.member.directory().policy().audits(table)
    }

    /// Counts a call, if the caller has no identity.
    pub fn count(&self) {
        if self.is_anonymous() {
            self.keeper.callers.count(&self.peer, self.method, self.keeper.member.clock().now());
        }
    }

    /// Whether the caller has presented neither a token nor a certificate.
    pub fn is_anonymous(&self) -> bool {
        matches!(self.credential, Ok(Credential::Anonymous))
    }

    /// The name of the caller's token, if it is valid and a login has issued it.
    pub fn login(&self) -> Option<String> {
        let Ok(Credential::Token { name, .. }) = &self.credential else { return None };
        self.inspect(|caller| (caller.name != name).then(|| name.clone()))?
    }

    /// The caller as plans name it. `None` for a node, and for a caller without a valid identity.
    pub fn proposer(&self) -> Option<Proposer> {
        self.inspect(|caller| match self.credential.as_ref().ok()? {
            Credential::Token { name, .. } if caller.name != name => Some(Proposer::User(caller.name.to_owned())),
            Credential::Token { name, .. } => Some(Proposer::Program(format!("token:{name}"))),
            Credential::Certificate(name) => Some(Proposer::Program(format!("certificate:{name}"))),
            Credential::Node | Credential::Anonymous => None,
        })?
    }

    /// Writes to the audit log before a call takes effect. If that fails, only a caller with a node certificate may
    /// continue, so that an operator can repair the cluster.
    ///
    /// Errors: `NOT_READY`.
    pub async fn record(&self, event: &str, details: Value) -> Result<()> {
        let written = self.keeper.audit.write(self.entry(event, details)).await;
        if self.is_node() { Ok(()) } else { written }
    }

    /// Writes to the audit log without waiting.
    pub fn note(&self, event: &str, details: Value) {
        self.keeper.audit.note(&self.entry(event, details));
    }

    /// Records an error if it denies access.
    #[cold]
    pub fn deny(&self, error: &Error, mut details: Value) {
        use Reason::{ApprovalRequired, PermissionDenied, RateLimited, Unauthenticated};
        if matches!(error.reason, Unauthenticated | PermissionDenied | RateLimited | ApprovalRequired) {
            ::metrics::counter!(DENIED).increment(1);
            self.keeper.audit.note_denial(self.keeper.member.clock().wall_ms(), || {
                details["error"] = error.to_string().into();
                self.entry("denied", details)
            });
        }
    }

    /// Whether the caller has a node certificate.
    pub fn is_node(&self) -> bool {
        matches!(self.credential, Ok(Credential::Node))
    }

    fn principal<'a>(&'a self, directory: &'a Directory) -> Result<Principal<'a>> {
        let credential = self.credential.as_ref().map_err(Error::clone)?;
        if !self.peer.tls && !self.keeper.admits_plaintext() {
            return Err(refusal_of_plaintext());
        }
        if !self.is_node() && !self.keeper.knows_policy(directory) {
            return Err(Error::new(Reason::NotReady, "this node has not read the catalog yet; use another node"));
        }
        if self.is_anonymous() && self.keeper.enforces() {
            return Err(MissingCredential::Identity.error());
        }

        directory.policy().identify(credential, self.keeper.member.clock().wall_ms())
    }

    fn entry(&self, event: &str, details: Value) -> Value {
        let caller = match &self.credential {
            Ok(Credential::Anonymous) | Err(_) => "anonymous".to_owned(),
            Ok(Credential::Node) => "node".to_owned(),
            Ok(Credential::Certificate(name)) => format!("certificate:{name}"),
            Ok(Credential::Token { name, .. }) => format!("token:{name}"),
        };

        let member = &self.keeper.member;
        let time = chrono::DateTime::from_timestamp_millis(member.clock().wall_ms() as i64).unwrap_or_default();
        let mut entry = json!({
            "time": time.to_rfc3339_opts(chrono::SecondsFormat::Millis, true),
            "node": member.id().0,
            "event": event,
            "caller": caller,
            "address": self.peer.address,
            "method": self.method,
        });

        if let (Value::Object(entry), Value::Object(details)) = (&mut entry, details) {
            entry.extend(details);
        }
        entry
    }
}

impl fmt::Debug for Permit {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Permit").field(&self.peer.address).field(&self.method).finish()
    }
}

/// A key in the audit log.
fn shown(key: &[u8]) -> Value {
    std::str::from_utf8(key).map_or_else(|_| json!({ "percent_encoded": percent_encoded(key) }), Value::from)
}
