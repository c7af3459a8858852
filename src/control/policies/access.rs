//! Changes roles, users and tokens, and logs users in and out.
//!
//! The node that receives a request hashes its secrets. Only hashes reach the leader of shard 0 and the catalog.

use std::time::Duration;

use futures::future::{BoxFuture, join_all};
use serde_json::json;
use trivet_base::access::{Grant, Policy, PolicyChange, Renewal, Token, User};
use trivet_base::catalog::change;
use trivet_base::types::{Error, Result, Timestamp};
use trivet_node::Node;
use trivet_node::peers::ask::Question;
use trivet_node::security::{CallerCount, CallersAsk, NewSecret, Permit, login_name, refusal_of_plaintext};
use trivet_wire::access::{
    AccessChange, AccessList, AnonymousCaller, CallersResponse, GrantInfo, IssuedToken, LoginRequest, NewToken,
    TokenRenewal, UserChange,
};
use trivet_wire::admin::AccessEntry;

use crate::catalog_writes::revisions::{prepare_list, wait_for_newest, wait_until_known};
use crate::catalog_writes::writer::CatalogWriter;
use crate::handle::Control;
use crate::requests::ask_leader;

/// How long the token of a login lasts.
pub const LOGIN_LASTS: Duration = Duration::from_secs(12 * 3_600);
/// How long the old secrets of a renewed token stay valid, unless the caller chooses: one day.
const OVERLAP_MS_DEFAULT: u64 = 86_400_000;
/// How every hash of a password begins: the algorithm and its costs. A hash with higher costs would let one login take
/// all memory of a node.
const PASSWORD_HASH_START: &str = "$argon2id$v=19$m=19456,t=2,p=1$";
/// Maximum length of the hash of a password.
const PASSWORD_HASH_BYTES_MAX: usize = 256;
/// Length of the hash of a token: SHA-256 in hex.
const TOKEN_HASH_BYTES: usize = 64;

/// A request between nodes to change the policy.
#[derive(Clone, Debug, serde::Serialize, serde::Deserialize)]
pub struct AccessAsk(PolicyChange);

impl Question for AccessAsk {
    const KIND: &'static str = "access";
    type Answer = Timestamp;
}

/// A request between nodes to give a token a new secret.
#[derive(Clone, Debug, serde::Serialize, serde::Deserialize)]
pub struct RenewalAsk(Renewal);

impl Question for RenewalAsk {
    const KIND: &'static str = "renew_token";
    type Answer = Timestamp;
}

impl Control {
    /// All roles, users and tokens, without secrets.
    pub fn access(&self) -> BoxFuture<'_, Result<AccessList>> {
        Box::pin(access(&self.node))
    }

    /// Changes a role, a user, a token or a setting, and waits until all nodes that respond know the change.
    pub fn change_access<'a>(&'a self, caller: &'a Permit, change: AccessChange) -> BoxFuture<'a, Result<IssuedToken>> {
        Box::pin(change_access(&self.node, caller, change))
    }

    /// All roles, users and tokens, with the hashes of their secrets.
    pub fn export_access(&self) -> BoxFuture<'_, Result<Policy>> {
        Box::pin(export_access(&self.node))
    }

    /// Creates a user or token whose secret is hashed already.
    pub fn import_access(&self, entry: AccessEntry) -> BoxFuture<'_, Result<()>> {
        Box::pin(import_access(&self.node, entry))
    }

    /// Checks a password and issues a token.
    ///
    /// Errors: `UNAUTHENTICATED`; `RATE_LIMITED` after several failures.
    pub fn login<'a>(&'a self, caller: &'a Permit, request: LoginRequest) -> BoxFuture<'a, Result<IssuedToken>> {
        Box::pin(login(&self.node, caller, request))
    }

    /// Revokes the caller's token if a login has issued it.
    pub fn logout<'a>(&'a self, caller: &'a Permit) -> BoxFuture<'a, Result<()>> {
        Box::pin(logout(&self.node, caller))
    }

    /// The callers without an identity of all nodes, the most recent first.
    pub fn callers(&self) -> BoxFuture<'_, CallersResponse> {
        Box::pin(callers(&self.node))
    }
}

/// All roles, users and tokens, without secrets.
pub async fn access(node: &Node) -> Result<AccessList> {
    prepare_list(node).await?;
    Ok(node.directory().policy().into())
}

/// Changes a role, a user, a token or a setting, and waits until all nodes that respond know the change.
pub async fn change_access(node: &Node, caller: &Permit, change: AccessChange) -> Result<IssuedToken> {
    let grants = |grants: Vec<GrantInfo>| grants.into_iter().map(Grant::try_from).collect::<Result<Vec<_>>>();
    let passwords = caller.keeper().passwords();
    let mut issued = IssuedToken::default();

    let change = match change {
        AccessChange::CreateRole(role) => PolicyChange::CreateRole(role.name, grants(role.grants)?),
        AccessChange::Grant(role) => PolicyChange::Grant(role.name, grants(role.grants)?),
        AccessChange::Revoke(role) => PolicyChange::Revoke(role.name, grants(role.grants)?),
        AccessChange::DropRole(name) => PolicyChange::DropRole(name),
        AccessChange::CreateUser(UserChange { name, roles, password }) => {
            PolicyChange::CreateUser(name, User { roles, password_hash: passwords.hash(password).await? })
        }
        AccessChange::AlterUser(UserChange { name, roles, password }) => {
            PolicyChange::AlterUser(name, User { roles, password_hash: passwords.hash(password).await? })
        }
        AccessChange::DropUser(name) => PolicyChange::DropUser(name),
        AccessChange::CreateToken(NewToken { name, roles, lasts_ms }) => {
            let token;
            (issued, token) = issue(node, &name, lasts_ms);
            PolicyChange::CreateToken(name, Token { roles, ..token })
        }
        AccessChange::RenewToken(renewal) => return renew_token(node, renewal).await,
        AccessChange::RevokeToken(name) => PolicyChange::RevokeToken(name),
        AccessChange::Enforce(on) => {
            if on {
                check_all_have_tls(node).await?;
            }
            PolicyChange::Enforce(on)
        }
        AccessChange::Audit(tables) => PolicyChange::Audit(tables.patterns),
    };

    change_policy(node, change).await.map(|()| issued)
}

async fn renew_token(node: &Node, request: TokenRenewal) -> Result<IssuedToken> {
    let TokenRenewal { name, lasts_ms, overlap_ms } = request;
    wait_for_newest(node).await?;
    let directory = node.directory();

    let lifetime_ms = |token: &Token| Some(token.expires_ms?.saturating_sub(token.created_ms));
    let lasts_ms = lasts_ms.or_else(|| directory.policy().tokens.get(&name).and_then(lifetime_ms));
    let (issued, secret) = issue(node, &name, lasts_ms);

    let renewal = Renewal { name, secret, overlap_ms: overlap_ms.unwrap_or(OVERLAP_MS_DEFAULT) };
    let revision = ask_leader(node, &RenewalAsk(renewal)).await?;
    wait_until_known(node, revision).await;
    Ok(issued)
}

/// Writes the new secret of a token, on the leader of shard 0.
pub async fn renew_token_here(writer: &CatalogWriter, RenewalAsk(renewal): RenewalAsk) -> Result<Timestamp> {
    let now_ms = writer.node().clock().wall_ms();
    writer.write_if_due(|directory| change::renew_token(directory, &renewal, now_ms)).await?;
    Ok(writer.revision())
}

/// All roles, users and tokens, with their hashes. Reads the newest catalog, so that no revoked token is among them.
pub async fn export_access(node: &Node) -> Result<Policy> {
    wait_for_newest(node).await?;
    Ok(node.directory().policy().clone())
}

/// Creates a user or token from an export.
pub async fn import_access(node: &Node, entry: AccessEntry) -> Result<()> {
    change_policy(node, creation_of(entry)?).await
}

fn creation_of(entry: AccessEntry) -> Result<PolicyChange> {
    let (is_valid, change) = match entry {
        AccessEntry::User(user) => {
            let (name, user): (String, User) = user.into();
            let hash = user.password_hash.as_deref().unwrap_or(PASSWORD_HASH_START);
            let is_valid = hash.starts_with(PASSWORD_HASH_START) && hash.len() <= PASSWORD_HASH_BYTES_MAX;
            (is_valid, PolicyChange::CreateUser(name, user))
        }
        AccessEntry::Token(token) => {
            let (name, token): (String, Token) = token.into();
            let is_valid = token.hash.len() == TOKEN_HASH_BYTES && token.hash.bytes().all(|c| c.is_ascii_hexdigit());
            (is_valid, PolicyChange::CreateToken(name, token))
        }
    };

    if is_valid { Ok(change) } else { Err(Error::invalid("Trivet has not made this hash: import an export unchanged")) }
}

/// Checks a password and issues a token.
pub async fn login(node: &Node, caller: &Permit, request: LoginRequest) -> Result<IssuedToken> {
    let LoginRequest { user, password, new_password } = request;
    if !caller.peer().tls {
        return Err(refusal_of_plaintext());
    }

    caller.keeper().catch_up().await?;
    let known = node.directory().policy().users.get(&user).cloned();
    // An unknown name is not recorded, because it may be a password that was typed into the wrong field.
    let details = json!({ "user": known.as_ref().map(|_| &user) });
    let passwords = caller.keeper().passwords();
    let stored = known.and_then(|user| user.password_hash);
    let checked = passwords.verify(&user, password, stored, caller.peer().address, node.clock().now()).await;
    let checked = checked.inspect_err(|error| caller.deny(error, details))?;

    // Record the login before the token exists, so that a failed record issues no token.
    let name = login_name(&user);
    let new_password_hash = passwords.hash(new_password).await?;
    caller.record("login", json!({ "user": user, "token": name, "new_password": new_password_hash.is_some() })).await?;
    let (issued, token) = issue(node, &name, Some(LOGIN_LASTS.as_millis() as u64));
    let token = Token { user: Some(user), ..token };
    change_policy(node, PolicyChange::Login { name, token, checked, new_password_hash }).await.map(|()| issued)
}

/// Revokes the caller's token if a login has issued it.
pub async fn logout(node: &Node, caller: &Permit) -> Result<()> {
    if caller.inspect(|_| ()).is_none() && !caller.is_anonymous() {
        // The login may be newer than this node's catalog cache.
        caller.keeper().catch_up().await?;
    }

    let Some(name) = caller.login() else { return Ok(()) };
    change_policy(node, PolicyChange::RevokeToken(name)).await?;
    caller.note("logout", json!({}));
    Ok(())
}

/// The callers without an identity of all nodes, the most recent first.
pub async fn callers(node: &Node) -> CallersResponse {
    let directory = node.directory();
    let peers = node.member().peers();
    let answers = join_all(directory.nodes().map(|row| peers.ask(row.id, &CallersAsk))).await;

    let mut all = CallersResponse::default();
    for (node, answer) in directory.nodes().map(|row| row.id.0).zip(answers) {
        let caller = |CallerCount { address, tls, method, calls, idle_ms }| AnonymousCaller {
            node,
            address: address.to_string(),
            tls,
            method,
            calls,
            idle_ms,
        };
        match answer {
            Ok(Some(callers)) => all.callers.extend(callers.into_iter().map(caller)),
            Ok(None) => all.without_tls.push(node),
            Err(_) => all.silent.push(node),
        }
    }

    all.callers.sort_by_key(|caller| caller.idle_ms);
    all
}

/// Writes a change of the policy, on the leader of shard 0.
pub async fn change_access_here(writer: &CatalogWriter, AccessAsk(change): AccessAsk) -> Result<Timestamp> {
    let now_ms = writer.node().clock().wall_ms();
    writer.write_if_due(|directory| change::change_access(directory, change.clone(), now_ms)).await?;
    Ok(writer.revision())
}

async fn change_policy(node: &Node, change: PolicyChange) -> Result<()> {
    let revision = ask_leader(node, &AccessAsk(change)).await?;
    wait_until_known(node, revision).await;
    Ok(())
}

/// A node without TLS would be cut off by enforcement, and would still serve its data to every caller.
async fn check_all_have_tls(node: &Node) -> Result<()> {
    let CallersResponse { without_tls, silent, .. } = callers(node).await;
    match (without_tls.first(), silent.first()) {
        (Some(node), _) => Err(Error::invalid(format!(
            "node {node} runs without TLS: restart it with --tls DIR --set tls.plaintext=accept first"
        ))),
        (_, Some(node)) => Err(Error::invalid(format!("node {node} does not respond: start it, or decommission it"))),
        (None, None) => Ok(()),
    }
}

/// Creates a token without roles: the text for the caller, and the row for the catalog.
fn issue(node: &Node, name: &str, lasts_ms: Option<u64>) -> (IssuedToken, Token) {
    let NewSecret { text, hash } = NewSecret::named(name);
    let created_ms = node.clock().wall_ms();
    let expires_ms = lasts_ms.map(|lasts_ms| created_ms.saturating_add(lasts_ms));
    (IssuedToken { token: text, expires_ms }, Token { hash, roles: Vec::new(), user: None, created_ms, expires_ms })
}

#[cfg(test)]
mod tests {
    use trivet_wire::proto::v1::{StoredToken, StoredUser};

    use super::*;

    #[test]
    fn only_hashes_in_the_form_that_nodes_make_can_be_imported() {
        let user = |hash: Option<String>| {
            creation_of(AccessEntry::User(StoredUser { password_hash: hash, ..StoredUser::default() })).is_ok()
        };
        assert!(user(None) && user(Some(format!("{PASSWORD_HASH_START}c2FsdHNhbHQ$aGFzaA"))));
        assert!(!user(Some("$argon2id$v=19$m=4194304,t=2,p=1$c2FsdHNhbHQ$aGFzaA".into())), "it would take 4 GiB");
        assert!(!user(Some(format!("{PASSWORD_HASH_START}{}", "a".repeat(300)))));
        let token = |hash| creation_of(AccessEntry::Token(StoredToken { hash, ..StoredToken::default() })).is_ok();
        assert!(token("0f".repeat(32)) && !token("0f".repeat(31)) && !token("zz".repeat(32)));
    }
}
