//! Lets the node follow the settings of the cluster.
//!
//! The *effective* configuration is the one that the node was started with, overridden by the settings in its catalog
//! cache. The node computes it again whenever these change. `keys` decides which keys and values are allowed, and
//! `effects` passes the result to the parts of the node.
//!
//! A stored value never stops a node. If another release has stored a key or a value that this one refuses, the node
//! logs a warning and keeps its own value.

pub(super) mod effects;
mod keys;

use std::collections::BTreeMap;
use std::sync::{Arc, Weak};

use parking_lot::Mutex;
use trivet_base::runtime::spawn;
use trivet_base::types::{Error, Result};
use trivet_node::{Configuration, Node, SettingValues};

use crate::config::Config;
use crate::ops::logs;

/// The configuration of a running node.
pub(super) struct LiveSettings {
    node: Weak<Node>,
    configured: Config,
    applied: Mutex<AppliedSettings>,
}

struct AppliedSettings {
    /// The settings of the cluster, once the node has read the catalog.
    stored: Option<BTreeMap<String, String>>,
    effective: Config,
}

impl LiveSettings {
    /// Applies the configuration, and follows the catalog until the node stops.
    pub(super) fn start(config: &Config, node: &Arc<Node>) -> Arc<LiveSettings> {
        effects::apply(config, false, node);
        let applied = Mutex::new(AppliedSettings { stored: None, effective: config.clone() });
        let settings = Arc::new(LiveSettings { node: Arc::downgrade(node), configured: config.clone(), applied });
        node.tuning().register(settings.clone());

        // Subscribe before the first update, so that a change in between is not missed.
        let member = node.member().clone();
        let follower = settings.clone();
        let mut changes = member.directory_changes();
        settings.update();

        let follow = async move {
            while changes.changed().await.is_ok() {
                follower.update();
            }
        };
        spawn(async move { member.life().run_until_stopping(follow).await });
        settings
    }

    /// The configuration that the node uses now.
    pub(super) fn effective(&self) -> Config {
        self.update();
        self.applied.lock().effective.clone()
    }

    fn update(&self) {
        let Some(node) = self.node.upgrade() else { return };
        // The catalog is read under the lock, so an older state never replaces a newer one.
        let mut applied = self.applied.lock();
        let directory = node.directory();
        let stored = directory.settings().map(|(key, value)| (key.to_owned(), value.to_owned())).collect();
        if directory.cluster().is_none() || applied.stored.as_ref() == Some(&stored) {
            return;
        }

        let effective = effective(&self.configured, &stored);
        effects::apply(&effective, true, &node);
        if effective.log.level != applied.effective.log.level {
            logs::set_level(&effective.log.level);
        }

        let before = keys::live_values(&applied.effective);
        for (key, value) in keys::live_values(&effective) {
            if before.get(&key) != Some(&value) {
                tracing::info!(%key, %value, "a setting has changed");
            }
        }
        *applied = AppliedSettings { stored: Some(stored), effective };
    }
}

fn effective(configured: &Config, stored: &BTreeMap<String, String>) -> Config {
    stored.iter().fold(configured.clone(), |config, (key, value)| {
        keys::overridden(&config, key, value).unwrap_or_else(|why| {
            tracing::warn!("this node ignores a setting of the cluster ({why}): reset it, or update the node");
            config
        })
    })
}

impl Configuration for LiveSettings {
    fn check(&self, key: &str, value: Option<&str>) -> Result<Option<String>> {
        let normal = |changed| keys::live_values(&changed).remove(key);
        let checked = match value {
            Some(value) => keys::overridden(&self.configured, key, value).map(normal),
            None => keys::check_key(key).map(|()| None),
        };
        checked.map_err(Error::invalid)
    }

    fn values(&self) -> BTreeMap<String, SettingValues> {
        let effective = keys::live_values(&self.effective());
        let configured = keys::live_values(&self.configured);
        let both = effective.into_iter().zip(configured.into_values());
        both.map(|((key, effective), configured)| (key, SettingValues { effective, configured })).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_node_ignores_only_the_stored_settings_that_it_refuses() {
        let stored = [("a.new_key", "1"), ("id", "9"), ("log.slow_ms", "7"), ("split.mb", "0")];
        let stored = stored.map(|(key, value)| (key.to_owned(), value.to_owned())).into();
        let mut expected = Config::default();
        expected.log.slow_ms = 7;
        assert_eq!(effective(&Config::default(), &stored), expected);
    }
}
