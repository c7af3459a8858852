//! Gives request ids to the writes of HTTP callers.
//!
//! The time of issue is part of a request id, so all attempts with one `Idempotency-Key` need the same time. A UUID of
//! version 7 contains a time. For any other key, the first attempt stores its time in [`IDEMPOTENCY_TABLE`]. That
//! happens after the checks of rights, rules and load, so a refused call stores nothing.
//!
//! The id is a hash of the key and the caller's name, as in all releases. A user and a token can have the same name. Then
//! all their keys pass through the table: the first caller gets that hash, and the other one that of its qualified name.
//!
//! A write without a key gets a new id, which lets the node repeat it when a leader fails.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use bytes::Bytes;
use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};
use tokio::sync::Mutex;
use tonic::Extensions;
use trivet_base::access::Principal;
use trivet_base::runtime::{random_u64, sleep, timeout_at};
use trivet_base::types::{Error, IDEMPOTENCY_TABLE, Kind, Limits, Reason, Request, RequestId, Response, Result};
use trivet_node::router::Context;
use trivet_node::security::Permit;
use trivet_wire::Question;
use trivet_wire::admin::NewTable;
use trivet_wire::proto::v1::{self, compare_and_swap_request::Expected};

use super::edge::Edge;
use super::parts::Caller;

/// How long the table keeps a key: one day.
const KEPT_MS: u64 = 86_400_000;
/// Maximum length of a key.
const KEY_BYTES_MAX: usize = 255;
/// Pause while another call creates the table.
const CREATION_PAUSE: Duration = Duration::from_millis(50);

/// The caller's name for one logical write.
#[derive(Clone, Debug)]
pub struct IdempotencyKey {
    text: String,
    /// A hash of the method and the message.
    payload: u128,
}

/// Makes the request ids of one node.
pub(super) struct RequestIds {
    client: u64,
    sequence: AtomicU64,
    /// Held while a call creates the table, so that a node asks for it only once at a time.
    creating: Mutex<()>,
}

/// The extension of a call whose write needs a request id from the node.
#[derive(Clone)]
pub(super) struct IdSource {
    pub(super) ids: Arc<RequestIds>,
    pub(super) key: Option<IdempotencyKey>,
}

/// A row of [`IDEMPOTENCY_TABLE`].
#[derive(Clone, Serialize, Deserialize)]
struct FirstUse {
    issued_ms: u64,
    payload: String,
    /// The qualified name of the caller. Empty without TLS, and in the rows of 0.4.0.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    owner: String,
}

/// The caller that a key belongs to. The default stands for all callers of a node without TLS.
#[derive(Default)]
struct KeyOwner {
    name: String,
    qualified_name: String,
    has_namesake: bool,
}

impl KeyOwner {
    fn from_principal(caller: &Principal<'_>) -> KeyOwner {
        KeyOwner {
            name: caller.name.to_owned(),
            qualified_name: caller.qualified_name(),
            has_namesake: caller.has_namesake(),
        }
    }
}

impl IdempotencyKey {
    /// Checks the value of the header, which may be in quotes, and returns the key in it.
    pub fn parse(header: &[u8]) -> Result<&str> {
        let bare = header.strip_prefix(b"\"").and_then(|rest| rest.strip_suffix(b"\"")).unwrap_or(header);
        let is_valid = (1..=KEY_BYTES_MAX).contains(&bare.len()) && bare.iter().all(u8::is_ascii_graphic);
        std::str::from_utf8(bare).ok().filter(|_| is_valid).ok_or_else(|| {
            Error::invalid(format!(
                "the Idempotency-Key must have 1 to {KEY_BYTES_MAX} ASCII characters without blanks: send a UUID"
            ))
        })
    }

    /// The key `text` of a call that sends this encoded message to this method.
    pub fn new(text: &str, method: &str, message: &[u8]) -> IdempotencyKey {
        IdempotencyKey { text: text.to_owned(), payload: hash(method, message) }
    }
}

impl RequestIds {
    pub(super) fn new() -> RequestIds {
        RequestIds { client: random_u64(), sequence: AtomicU64::new(1), creating: Mutex::new(()) }
    }

    fn next(&self, edge: &Edge) -> RequestId {
        let sequence = self.sequence.fetch_add(1, Ordering::Relaxed);
        RequestId { client: self.client, sequence, issued_ms: edge.clock().wall_ms() }
    }

    /// The request id of a key, from the table.
    async fn stored(&self, edge: &Edge, owner: KeyOwner, key: &IdempotencyKey, context: Context) -> Result<RequestId> {
        let shared = hash(&owner.name, key.text.as_bytes());
        let separate = hash(&owner.qualified_name, key.text.as_bytes());
        let issued_ms = time_of_uuid(&key.text).unwrap_or_else(|| edge.clock().wall_ms());
        let own = FirstUse { issued_ms, payload: format!("{:032x}", key.payload), owner: owner.qualified_name };

        // The row of the namesake is older, so it may have expired between two attempts of this caller.
        let is_separate = owner.has_namesake && self.has_row(edge, separate, context).await?;
        let mut name = if is_separate { separate } else { shared };
        let mut first = self.first_use(edge, name, &own, context).await?;
        if !first.owner.is_empty() && first.owner != own.owner {
            name = separate;
            first = self.first_use(edge, name, &own, context).await?;
        }

        if first.payload == own.payload { Ok(request_id(name, first.issued_ms)) } else { Err(mismatch()) }
    }

    async fn has_row(&self, edge: &Edge, name: u128, context: Context) -> Result<bool> {
        let read = v1::GetRequest { table: IDEMPOTENCY_TABLE.to_owned(), key: row_key(name), ..Default::default() };
        let response = self.execute(edge, read, context).await.map_err(unstored)?;
        Ok(v1::GetResponse::try_from(response)?.found.is_some())
    }

    /// Stores `own` under a hash, unless an earlier use is stored there. Returns the stored use.
    async fn first_use(&self, edge: &Edge, name: u128, own: &FirstUse, context: Context) -> Result<FirstUse> {
        let RequestId { client, sequence, issued_ms } = self.next(edge);
        let value = serde_json::to_vec(own).map_err(|error| Error::internal(error.to_string()))?;
        let write = v1::CompareAndSwapRequest {
            table: IDEMPOTENCY_TABLE.to_owned(),
            key: row_key(name),
            expected: Some(Expected::Absent(true)),
            new_value: Some(value.into()),
            request: Some(v1::RequestId { client, sequence, issued_ms }),
            ttl_ms: Some(KEPT_MS),
        };

        let outcome = v1::WriteResponse::try_from(self.execute(edge, write, context).await.map_err(unstored)?)?;
        match outcome.observed.and_then(|observed| observed.current) {
            Some(stored) => serde_json::from_slice(&stored.value).map_err(|_| mismatch()),
            None => Ok(own.clone()),
        }
    }

    /// Makes a request to the table, and creates it if it is missing.
    async fn execute(&self, edge: &Edge, question: impl Question, context: Context) -> Result<Response> {
        let (_, request) = question.decode(&Limits::default())?;
        loop {
            match edge.entry_point().execute(IDEMPOTENCY_TABLE, request.clone(), context).await {
                Err(error) if error.reason == Reason::UnknownTable => {
                    timeout_at(context.deadline, self.create_table(edge)).await.ok_or(error)??;
                }
                answered => return answered,
            }
        }
    }

    async fn create_table(&self, edge: &Edge) -> Result<()> {
        if let (Ok(_creating), Some((_, control))) = (self.creating.try_lock(), edge.entry_point().node()) {
            match control.create_table(NewTable::hash(IDEMPOTENCY_TABLE, 0)).await {
                Err(error) if error.reason != Reason::TableExists => return Err(error),
                _ => {}
            }
        }
        sleep(CREATION_PAUSE).await;
        Ok(())
    }
}

impl IdSource {
    /// Sets the id of a write that has none. Other requests stay as they are.
    pub(super) async fn assign(
        &self,
        edge: &Edge,
        permit: Option<&Permit>,
        request: &mut Request,
        context: Context,
    ) -> Result<()> {
        let id = match request {
            Request::Write(write) => &mut write.request,
            Request::Transact(transaction) => &mut transaction.request,
            Request::Feed(feed) if self.key.is_some() && !feed.is_repeatable() => {
                let text = "an Idempotency-Key does not protect a feed: give the feed a new position, or set `seen`";
                return Err(Error::invalid(text));
            }
            // Repeating one of these requests changes nothing.
            Request::Feed(_)
            | Request::Claim(_)
            | Request::Read(_)
            | Request::Scan(_)
            | Request::History { .. }
            | Request::Changes(_) => return Ok(()),
        };

        let Some(key) = &self.key else {
            id.get_or_insert_with(|| self.ids.next(edge));
            return Ok(());
        };
        if id.is_some() {
            return Err(key_beside_id());
        }

        let owner = permit
            .map(|permit| permit.check(|caller| Ok(KeyOwner::from_principal(caller))))
            .transpose()?
            .unwrap_or_default();
        *id = Some(match time_of_uuid(&key.text).filter(|_| !owner.has_namesake) {
            Some(issued_ms) => request_id(hash(&owner.name, key.text.as_bytes()), issued_ms),
            None => Box::pin(self.ids.stored(edge, owner, key, context)).await?,
        });
        Ok(())
    }

    /// The `Idempotency-Key` of a call with these extensions.
    pub(super) fn key_of(extensions: &Extensions) -> Option<&str> {
        Some(&extensions.get::<IdSource>()?.key.as_ref()?.text)
    }
}

/// A pseudonym of the caller, if a call has an `Idempotency-Key` and an identity. Orders store it with their request ids.
pub(super) fn owner_of_key(extensions: &Extensions) -> Result<Option<String>> {
    let permit = IdSource::key_of(extensions).and_then(|_| Caller::permit(extensions));
    let Some(permit) = permit.filter(|permit| !permit.is_anonymous()) else { return Ok(None) };
    permit.check(|caller| Ok(Some(format!("{:016x}", hash(&caller.qualified_name(), &[]) >> 64))))
}

/// The error for a request with both an idempotency key and a request id.
pub(super) fn key_beside_id() -> Error {
    Error::invalid("the request has both an Idempotency-Key and a request id: send only one")
}

fn mismatch() -> Error {
    let text = "the Idempotency-Key was already used for a different request: use a new key for each write";
    Error::new(Reason::RequestMismatch, text)
}

/// Converts an error of the table. The caller's own write has not begun, so its result is not undetermined.
fn unstored(error: Error) -> Error {
    let is_open = error.kind() == Kind::Undetermined || error.reason == Reason::UnknownTable;
    let reason = if is_open { Reason::NotReady } else { error.reason };
    Error::new(reason, format!("{IDEMPOTENCY_TABLE} cannot store the key ({}): repeat the request", error.message))
}

fn request_id(name: u128, issued_ms: u64) -> RequestId {
    RequestId { client: (name >> 64) as u64, sequence: name as u64, issued_ms }
}

fn row_key(name: u128) -> Bytes {
    format!("{name:032x}").into()
}

/// The first half of the SHA-256 of a name and further bytes. Nodes of all releases must compute the same hash.
fn hash(name: &str, bytes: &[u8]) -> u128 {
    let digest = Sha256::new().chain_update(name).chain_update([0]).chain_update(bytes).finalize();
    digest[..16].iter().fold(0, |number, byte| (number << 8) | u128::from(*byte))
}

/// The milliseconds since 1970 in a UUID of version 7. `None` for any other text.
fn time_of_uuid(text: &str) -> Option<u64> {
    let groups: Vec<&str> = text.split('-').collect();
    let is_uuid = groups.iter().map(|group| group.len()).eq([8, 4, 4, 4, 12])
        && groups.iter().all(|group| group.bytes().all(|digit| digit.is_ascii_hexdigit()));
    if !is_uuid || !groups[2].starts_with('7') || !groups[3].starts_with(['8', '9', 'a', 'b', 'A', 'B']) {
        return None;
    }
    u64::from_str_radix(&groups[..2].concat(), 16).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_uuid_of_version_7_has_a_time() {
        assert_eq!(time_of_uuid("019b76da-a800-7abc-9def-0123456789ab"), Some(0x019b_76da_a800));
        assert_eq!(time_of_uuid("019B76DA-A800-7ABC-BDEF-0123456789AB"), Some(0x019b_76da_a800));
        for other in [
            "019b76da-a800-4abc-9def-0123456789ab",
            "019b76da-a800-7abc-cdef-0123456789ab",
            "+19b76da-a800-7abc-9def-0123456789ab",
            "019b76daa8007abc9def0123456789ab",
            "order-17",
        ] {
            assert_eq!(time_of_uuid(other), None, "{other}");
        }
    }

    #[test]
    fn a_key_is_short_visible_ascii_with_optional_quotes() {
        assert_eq!(IdempotencyKey::parse(b"\"a-1\""), Ok("a-1"));
        assert_eq!(IdempotencyKey::parse(b"a-1"), Ok("a-1"));
        for wrong in [&b""[..], b"\"\"", b"a b", b"\xff", &[b'k'; KEY_BYTES_MAX + 1]] {
            assert!(IdempotencyKey::parse(wrong).is_err(), "{wrong:?}");
        }
    }

    #[test]
    fn the_hash_of_a_key_never_changes() {
        assert_eq!(format!("{:032x}", hash("shop", b"order-17")), "e0f17bd06dad679fc8631ff9b5e5f9be");
    }
}
