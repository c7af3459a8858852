//! The options that can change while the node runs.
//!
//! The node does not know the keys of the configuration. The server does: it registers a [`Configuration`], follows the
//! settings in the catalog, and sets the values here and in the parts of the node. A node without a server keeps the
//! options that it was started with.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, AtomicUsize};
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use trivet_base::runtime::Live;
use trivet_base::types::{Error, Reason, Result};

use super::options::NodeOptions;
use super::sizes::Sizes;

/// The configuration of a node, as far as the settings of the cluster can change it.
pub trait Configuration: Send + Sync {
    /// Checks that the cluster can store a key, and its value if one is given. Returns the value in its normal form.
    fn check(&self, key: &str, value: Option<&str>) -> Result<Option<String>>;

    /// Applies the settings in the node's catalog cache, and returns the values of all keys that the cluster can store.
    fn values(&self) -> BTreeMap<String, SettingValues>;
}

/// The values of one key on one node.
#[derive(Clone, Debug, serde::Serialize, serde::Deserialize)]
pub struct SettingValues {
    /// The value that the node uses.
    pub effective: String,
    /// The value that the node was started with.
    pub configured: String,
}

/// The current options of the components above the node.
pub struct Tuning {
    /// How long a node may be silent before its replicas are rebuilt on other nodes.
    pub replace_lost_after: Live<Duration>,
    /// The limits at which shards are split and merged automatically.
    pub sizes: Live<Sizes>,
    /// Maximum number of shards that the balancer moves at once; `None` for the default of the planner.
    pub moves_max: Live<Option<usize>>,
    /// Maximum number of calls in progress. Every call reads it.
    pub calls_max: AtomicUsize,
    /// Whether the node is a whole cluster for development or tests, which expects no further nodes.
    #[doc(hidden)]
    pub is_for_development: AtomicBool,
    configuration: OnceLock<Arc<dyn Configuration>>,
}

impl Tuning {
    /// The initial value of [`Tuning::calls_max`].
    pub const CALLS_MAX: usize = 32_768;

    pub(super) fn new(options: &NodeOptions) -> Tuning {
        Tuning {
            replace_lost_after: Live::new(options.replace_lost_after),
            sizes: Live::new(options.sizes),
            moves_max: Live::default(),
            calls_max: AtomicUsize::new(Tuning::CALLS_MAX),
            is_for_development: AtomicBool::new(false),
            configuration: OnceLock::new(),
        }
    }

    /// Registers the configuration of the node. It must not keep the node alive.
    pub fn register(&self, configuration: Arc<dyn Configuration>) {
        assert!(self.configuration.set(configuration).is_ok(), "a configuration is registered only once");
    }

    /// The configuration of the node. Fails with `NOT_READY` until it is registered.
    pub fn configuration(&self) -> Result<&dyn Configuration> {
        let missing = || Error::new(Reason::NotReady, "this node does not follow settings yet; use another node");
        self.configuration.get().map(|known| &**known).ok_or_else(missing)
    }
}
