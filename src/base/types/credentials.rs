//! The errors for a caller that has connected without TLS or without an identity.
//!
//! They share their reasons with other errors, and [`Error`] has no field for a finer cause. So this file both writes
//! and recognizes their texts. Released nodes send these texts, so they must not change.

use super::error::{Error, Reason};

/// What a caller must add to its connection.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MissingCredential {
    /// The node refuses plain connections.
    Tls,
    /// The cluster refuses anonymous callers.
    Identity,
    /// The cluster admits anonymous callers, but they may not manage access.
    IdentityForAccess,
}

impl MissingCredential {
    /// The error that a node answers.
    pub fn error(self) -> Error {
        let (reason, text) = match self {
            MissingCredential::Tls => (
                Reason::Unauthenticated,
                "this node accepts TLS only: connect with TLS, and trust the ca.crt of the cluster",
            ),
            MissingCredential::Identity => {
                (Reason::Unauthenticated, "this cluster needs an identity: send a token or a client certificate")
            }
            MissingCredential::IdentityForAccess => (
                Reason::PermissionDenied,
                "managing access needs an identity: send a token, or the certificate of a node",
            ),
        };
        Error::new(reason, text)
    }

    /// The cause of an error, if it is one of these.
    pub fn behind(error: &Error) -> Option<MissingCredential> {
        let all = [MissingCredential::Tls, MissingCredential::Identity, MissingCredential::IdentityForAccess];
        all.into_iter().find(|missing| {
            let own = missing.error();
            error.reason == own.reason && error.message.contains(&own.message)
        })
    }
}
