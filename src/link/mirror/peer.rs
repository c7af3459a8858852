//! Chooses the connection to the other cluster of a pair, and checks that this cluster may be followed.

use std::collections::BTreeMap;

use trivet_base::types::{Error, MirrorCause, MirrorRole, MirrorRow, PeerOffer, Reason};
use trivet_client::Client;

use super::failure::MirrorFailure;

/// The probed connections of a runner to other clusters, by name.
pub type Peers = BTreeMap<String, PeerConnection>;

/// The state of a connection to another cluster.
#[derive(Clone)]
pub struct PeerConnection {
    /// A client of the cluster that has answered last.
    pub client: Option<Client>,
    /// Why the last probe has failed.
    pub error: Option<Error>,
}

impl PeerConnection {
    /// The connection as the runner offers it.
    pub fn offer(&self) -> PeerOffer {
        let error = self.error.as_ref().map(|error| error.message.clone());
        PeerOffer { cluster: self.client.as_ref().map(Client::cluster), error }
    }
}

/// A connection that reaches the peer of this row, or else the one that the row names.
pub fn connection_for(peers: &Peers, row: &MirrorRow) -> Option<(String, PeerConnection)> {
    let named = row.connection.as_ref().and_then(|name| peers.get_key_value(name));
    let reaching = named.into_iter().chain(peers).find(|(_, peer)| peer.offer().reaches(row.peer));
    reaching.or(named).map(|(name, peer)| (name.clone(), peer.clone()))
}

/// The name of the connection to the peer of this row, and its client.
pub fn reach(peers: &Peers, row: &MirrorRow) -> Result<(String, Client), MirrorFailure> {
    let missing = || MirrorFailure::passing("no connection leads to the other cluster: check the connections file");
    let (name, PeerConnection { client, error }) = connection_for(peers, row).ok_or_else(missing)?;
    if let Some(error) = error {
        return Err(refusal(error).at(&name));
    }

    let client = client.ok_or_else(missing)?;
    match row.peer.filter(|peer| *peer != client.cluster()) {
        None => Ok((name, client)),
        Some(peer) => Err(MirrorFailure::stop(
            MirrorCause::Other,
            format!(
                "the connection '{name}' leads to another cluster, {}, instead of {peer}: correct the connections file; if \
             the primary is lost, run `trivet mirror promote` on the mirror",
                client.cluster()
            ),
        )),
    }
}

/// Tells a refusal, which needs an operator, from an outage.
pub fn refusal(error: Error) -> MirrorFailure {
    MirrorFailure::stop_if(error, &[Reason::InvalidRequest, Reason::Unauthenticated, Reason::PermissionDenied])
}

/// Checks that a cluster with the row `theirs` is the primary of the mirror with the row `ours`.
pub fn check_primary(ours: &MirrorRow, theirs: Option<&MirrorRow>) -> Result<(), MirrorFailure> {
    let Some(theirs) = theirs.filter(|theirs| theirs.pair == ours.pair) else {
        let text = "the primary has dropped this mirror: run `trivet mirror promote` here to keep the copy, or `trivet \
                    mirror drop --discard` to delete it";
        return Err(MirrorFailure::stop(MirrorCause::PeerLeft, text));
    };
    if theirs.discarding {
        let text = "the other cluster is deleting its tables: run `trivet mirror promote` here to keep this copy";
        return Err(MirrorFailure::stop(MirrorCause::Other, text));
    }

    // A primary that an operator has fenced still has the newest writes. Copying them lets a promotion lose nothing.
    let has_writes = matches!(theirs.role, MirrorRole::Primary | MirrorRole::HandingOver | MirrorRole::Fenced);
    if has_writes && theirs.term == ours.term && !theirs.superseded {
        return Ok(());
    }
    Err(MirrorFailure::passing(format!(
        "the other cluster is {} in term {}, and this mirror follows the primary of term {}: run `trivet mirror \
         status` there",
        theirs.role.in_words(),
        theirs.term,
        ours.term
    )))
}
