//! The context of the calls of a handle: their class, end user, trace and timeout.

use std::net::IpAddr;
use std::sync::Arc;
use std::sync::atomic::AtomicU64;
use std::time::Duration;

use trivet_base::types::{Class, Rank, Request, Timestamp, TraceParent};

/// The class and the end user of all calls of a handle. An overloaded node uses it to decide which calls to refuse.
#[derive(Clone, Debug, Default)]
pub(super) struct CallOrigin {
    /// How important the calls are. `None`: the kind of each request decides.
    pub(super) class: Option<Class>,
    /// The end user on whose behalf the calls are made. Rules and the rank of a call depend on it.
    pub(super) user: Option<Arc<str>>,
    /// In the client of a node: the address of the node's caller.
    pub(super) address: Option<IpAddr>,
    /// In the client of a node: set if a service makes the calls for its own tables.
    pub(super) service: Option<crate::ServiceWork>,
    /// In the client of a node: the end of the call that these calls serve.
    pub(super) until: Option<trivet_base::runtime::Instant>,
    /// The span within which the calls are made.
    pub(super) trace: Option<TraceParent>,
    /// The timeout that replaces those of the client's options.
    pub(super) timeout: Option<Duration>,
    /// The version whose value the caller has. A read of one key that finds this version may get an empty value.
    pub(super) unless_version: Option<Timestamp>,
    /// Whether reads want the stored rows, whatever the role of the cluster.
    pub(super) beyond_cut: bool,
    /// Whether writes ask to change protected tables.
    pub(super) overrides_protection: bool,
    /// The id of the node that received the last call. The next call goes there too, while that node is healthy.
    pub(super) last_node: Option<Arc<AtomicU64>>,
}

impl CallOrigin {
    /// The class of a request. `ruled` is the class that a rule gives it.
    pub(super) fn class_of(&self, request: &Request, ruled: Option<Class>) -> Class {
        ruled.or(self.class).unwrap_or_else(|| Class::of(request))
    }

    /// The rank of a request at this wall time. `ruled` is the class that a rule gives the request. `drawn` counts the
    /// calls without a user.
    pub(super) fn rank(
        &self,
        request: &Request,
        ruled: Option<Class>,
        drawn: &AtomicU64,
        wall_ms: impl FnOnce() -> u64,
    ) -> Rank {
        let class = self.class_of(request, ruled);
        match &self.user {
            Some(user) => Rank::of_user(class, user, wall_ms()),
            None => Rank::drawn(class, drawn),
        }
    }
}
