//! Sends requests ([`ask`]) to other nodes.

use std::time::Duration;

use bytes::Bytes;
use serde::de::DeserializeOwned;
use trivet_base::runtime;
use trivet_base::types::{Error, NodeId, Reason, Result};
use trivet_wire::proto::internal::AskRequest;
use trivet_wire::{self as wire, Channel};

use super::ask::{self, ASK_TIMEOUT, IdentityAnswer, Introduction, Question};
use super::connections::{Peers, endpoint, peer_client, root_cause};

/// The intended receiver of a request; any other node refuses it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum To {
    /// Any node at the address, of any cluster or of none.
    Anyone,
    /// A member of this node's cluster, or any node if this one belongs to no cluster yet.
    Member,
    /// The member with this id.
    Node(NodeId),
}

impl Peers {
    /// Sends a request to a node, which may be this one.
    pub async fn ask<Q: Question>(&self, node: NodeId, question: &Q) -> Result<Q::Answer> {
        self.ask_for(node, question, ASK_TIMEOUT).await
    }

    /// Like [`Peers::ask`], but waits for the response for at most `timeout`.
    pub async fn ask_for<Q: Question>(&self, node: NodeId, question: &Q, timeout: Duration) -> Result<Q::Answer> {
        self.ask_encoded(node, Q::KIND, ask::encode(question), timeout).await
    }

    /// Like [`Peers::ask_for`], with an encoded request.
    pub async fn ask_encoded<A: DeserializeOwned>(
        &self,
        node: NodeId,
        kind: &str,
        body: Bytes,
        timeout: Duration,
    ) -> Result<A> {
        if node == self.me() {
            let own = self.own_answers().ok_or_else(|| Error::new(Reason::NotReady, "this node is stopping"))?;
            return ask::decode(&own.answer(kind, body).await?);
        }

        let address = self
            .address(node)
            .ok_or_else(|| Error::new(Reason::UnknownNode, format!("{node} has no known address")))?;
        match self.ask_at(&address, To::Node(node), kind, body, timeout).await {
            Ok(answer) => ask::decode(&answer),
            Err(error) => {
                if matches!(error.reason, Reason::NotReady | Reason::DeadlineExceeded) {
                    self.miss(node, &address);
                }
                Err(error)
            }
        }
    }

    /// Like [`Peers::ask_for`], for requests that follow each other within seconds: keeps the connection. `timeout` may
    /// be so short that a busy node does not respond in time.
    pub async fn ask_often<Q: Question>(&self, node: NodeId, question: &Q, timeout: Duration) -> Result<Q::Answer> {
        let address = self
            .address(node)
            .ok_or_else(|| Error::new(Reason::UnknownNode, format!("{node} has no known address")))?;
        let request = self.request(To::Node(node), Q::KIND, ask::encode(question));

        let call = async {
            let answer = peer_client(self.kept_channel(node, &address).await?).ask(request).await;
            answer.map_err(|status| wire::error_of_status(&status, false))
        };

        match runtime::timeout(timeout, call).await.unwrap_or_else(|| Err(no_answer_in_time(&address))) {
            Ok(answer) => ask::decode(&answer.into_inner().body),
            Err(error) => {
                self.kept.lock().remove(&node);
                Err(error)
            }
        }
    }

    fn request(&self, to: To, kind: &str, body: Bytes) -> AskRequest {
        AskRequest {
            cluster: self.cluster().filter(|_| to != To::Anyone).map_or(0, |cluster| cluster.0),
            from_node: self.me().0,
            to_node: if let To::Node(node) = to { node.0 } else { 0 },
            kind: kind.to_owned(),
            body,
        }
    }

    /// The open connection to a node, or a new one that stays open.
    async fn kept_channel(&self, node: NodeId, address: &str) -> Result<Channel> {
        let kept = self.kept.lock().get(&node).filter(|(known, _)| known == address).cloned();
        if let Some((_, channel)) = kept {
            return Ok(channel);
        }

        let channel = self.connect(address).await?;
        self.kept.lock().insert(node, (address.to_owned(), channel.clone()));
        Ok(channel)
    }

    async fn connect(&self, address: &str) -> Result<Channel> {
        let endpoint = endpoint(address)?;
        Channel::connect_as(&self.credentials, address, &endpoint).await.map_err(|error| {
            Error::new(Reason::NotReady, format!("cannot reach the node at {address}: {}", root_cause(&*error)))
        })
    }

    /// Requests the identity of the node at an address.
    pub async fn who_is_at(&self, address: &str, timeout: Duration) -> Result<IdentityAnswer> {
        let introduction = self.cluster().map(|cluster| Introduction {
            cluster,
            node: self.me(),
            address: self.own_address().to_owned(),
        });
        let body = introduction.as_ref().map(ask::encode).unwrap_or_default();
        ask::decode(&self.ask_at(address, To::Anyone, Introduction::KIND, body, timeout).await?)
    }

    /// Sends an infrequent request to an address; see [`super::ask`].
    pub async fn ask_at(&self, address: &str, to: To, kind: &str, body: Bytes, within: Duration) -> Result<Bytes> {
        let request = self.request(to, kind, body);

        // Keep the connection only with TLS, whose handshake costs more than most requests.
        let kept = if let (To::Node(node), true) = (to, self.credentials.is_node()) { Some(node) } else { None };

        let call = async {
            let channel = match kept {
                Some(node) => self.kept_channel(node, address).await?,
                None => self.connect(address).await?,
            };
            let answer = peer_client(channel).ask(request).await.map_err(|status| {
                let error = wire::error_of_status(&status, false);
                match (to, error.reason) {
                    // The address now belongs to another cluster, so treat it as if no node had responded.
                    (To::Node(node), Reason::WrongCluster) => {
                        Error::new(Reason::NotReady, format!("{node} is not at {address}: {}", error.message))
                    }
                    // The fault lies with this node, not with the client that it may be serving.
                    (_, Reason::Unauthenticated | Reason::PermissionDenied) => {
                        let why =
                            if self.credentials.is_node() { &error.message } else { "start this node with --tls DIR" };
                        Error::new(Reason::NotReady, format!("the node at {address} refuses this node: {why}"))
                    }
                    _ => error,
                }
            })?;

            Ok(answer.into_inner().body)
        };

        // A kept connection that has failed may be half-open, so the next request opens a new one.
        let answer = runtime::timeout(within, call).await.unwrap_or_else(|| Err(no_answer_in_time(address)));
        if let (Some(node), Err(Error { reason: Reason::NotReady | Reason::DeadlineExceeded, .. })) = (kept, &answer) {
            self.kept.lock().remove(&node);
        }
        answer
    }
}

/// The error for a node that did not respond in time.
fn no_answer_in_time(address: &str) -> Error {
    Error::new(Reason::DeadlineExceeded, format!("the node at {address} did not answer in time"))
}
