//! Keeps a delayed copy of a request from changing the catalog.
//!
//! A node repeats a request for a change if its connection to the leader of shard 0 breaks. The network can still deliver
//! the first copy, even after the client has its answer. A delayed drop would then remove a new table of the same name,
//! and a delayed grant would undo a revocation.
//!
//! So a request names a [`Turn`], which the sender has just received from the leader. The turn ends when the leader
//! answers any request, or when another leader is elected. The leader carries out only requests of the current turn, and
//! answers the others with that turn. A sender that still waits sends its request again. Nobody repeats a delayed copy.
//!
//! An attempt without an answer may have taken effect. So all attempts state the same revision (`issued`), and a later
//! refusal is reported as an unknown outcome.

use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use bytes::Bytes;
use trivet_base::types::{Error, Reason, Result, Timestamp};
use trivet_node::Node;
use trivet_node::peers::ask::Question;

use crate::catalog_writes::approved_step::{self, ApprovedStep};
use crate::catalog_writes::issued::{self, issued_at};

/// The time between two answers of the leader of shard 0.
#[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct Turn {
    term: u64,
    answered: u64,
    /// From the leader: its revision of the catalog. From a sender: the revision at which the request was issued.
    #[serde(default)]
    revision: Option<Timestamp>,
}

/// Another request, with the turn in which the leader may carry it out.
#[derive(Clone, Debug, serde::Serialize, serde::Deserialize)]
pub struct InTurnAsk {
    /// `None` in the first attempt, which only fetches the turn.
    pub turn: Option<Turn>,
    /// The kind of the other request.
    pub kind: String,
    /// The other request, as JSON.
    pub body: String,
    /// The approved step that the request carries out.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub step: Option<ApprovedStep>,
}

/// The response to [`InTurnAsk`].
#[derive(Clone, Debug, serde::Serialize, serde::Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum InTurn {
    /// The leader has done nothing, because this is the current turn.
    Again(Turn),
    /// The JSON document of the other request's response.
    Answered(String),
}

impl Question for InTurnAsk {
    const KIND: &'static str = "in_turn";
    type Answer = InTurn;
}

/// Counts the requests that this node has answered as the leader of shard 0.
#[derive(Default)]
pub struct Turns(AtomicU64);

impl Turns {
    /// Runs `answer` if `turn` is the current turn of this node, which leads shard 0.
    pub async fn take(
        &self,
        node: &Node,
        turn: Option<Turn>,
        answer: impl Future<Output = Result<Bytes>>,
    ) -> Result<InTurn> {
        let term = node.member().system_shard()?.group().status().term;
        let answered = self.0.load(Ordering::SeqCst);
        let Some(turn) = turn.filter(|turn| turn.term == term && turn.answered == answered) else {
            return Ok(InTurn::Again(Turn { term, answered, revision: Some(node.directory().revision()) }));
        };

        let answered = issued_at(turn.revision, answer).await;
        self.0.fetch_add(1, Ordering::SeqCst);
        Ok(InTurn::Answered(text(&answered?)))
    }
}

/// Sends an encoded request to the leader of shard 0 until it arrives in its turn, and returns the encoded response.
pub async fn send(node: &Node, kind: &str, body: &[u8], timeout: Duration) -> Result<String> {
    let mut question =
        InTurnAsk { turn: None, kind: kind.to_owned(), body: text(body), step: approved_step::current() };
    let mut revision = issued::revision();
    let mut may_have_taken_effect = false;

    let deadline = node.clock().now() + timeout;
    while question.turn.is_none() || node.clock().now() < deadline {
        let note_failure = |error: &Error| may_have_taken_effect |= question.turn.is_some() && is_interrupted(error);
        match node.member().ask_system_leader_noting(&question, timeout, note_failure).await {
            Ok(InTurn::Answered(answer)) => return Ok(answer),
            Ok(InTurn::Again(turn)) => {
                revision = revision.or(turn.revision);
                question.turn = Some(Turn { revision, ..turn });
            }
            Err(error) if may_have_taken_effect => return Err(undetermined(&error)),
            Err(error) => return Err(error),
        }
    }

    // An earlier attempt may have been carried out, and its response lost.
    let text = "the catalog is busy with other changes: check whether this one was made, and then try again";
    Err(Error::new(Reason::ResultUndetermined, text))
}

/// Whether an attempt can end with this error after its write: the connection broke, or the leader lost its role.
fn is_interrupted(error: &Error) -> bool {
    matches!(error.reason, Reason::NotReady | Reason::NotLeader | Reason::DeadlineExceeded)
}

fn undetermined(last: &Error) -> Error {
    let advice = "the change was interrupted: check whether it was made before you repeat it";
    Error::new(Reason::ResultUndetermined, format!("{advice}. Its last attempt said: {}", last.message))
}

fn text(json: &[u8]) -> String {
    String::from_utf8_lossy(json).into_owned()
}
