//! The replicas that a node hosts, by shard.

use std::collections::BTreeMap;
use std::sync::Arc;

use arc_swap::ArcSwap;
use tokio::sync::watch;
use trivet_base::types::ShardId;

use crate::handle::Shard;

/// The hosted replicas. Reads take no lock. A change copies the map, which is cheap enough because changes are rare.
#[derive(Default)]
pub struct Registry {
    replicas: ArcSwap<BTreeMap<ShardId, Arc<Shard>>>,
    changed: watch::Sender<u64>,
}

impl Registry {
    /// The replica of a shard, if there is one.
    pub fn get(&self, shard: ShardId) -> Option<Arc<Shard>> {
        self.replicas.load().get(&shard).cloned()
    }

    /// All replicas, including those of carriers and their guests, ordered by shard id.
    pub fn all(&self) -> Vec<Arc<Shard>> {
        self.replicas.load().values().cloned().collect()
    }

    /// The replicas that are members of a Raft group: all except guests.
    pub fn groups(&self) -> Vec<Arc<Shard>> {
        self.replicas.load().values().filter(|shard| shard.carrier().is_none()).cloned().collect()
    }

    /// The replicas of the shards of tables: all except carriers.
    pub fn of_tables(&self) -> Vec<Arc<Shard>> {
        self.replicas.load().values().filter(|shard| !shard.is_carrier()).cloned().collect()
    }

    /// Removes the guests that have ended, and adds these in place of the former replicas of their shards.
    pub fn update_guests(&self, guests: &[Arc<Shard>]) {
        self.replicas.rcu(|replicas| {
            let mut replicas = BTreeMap::clone(replicas);
            replicas.retain(|_, shard| shard.carrier().is_none() || !shard.has_ended());
            replicas.extend(guests.iter().map(|guest| (guest.id(), guest.clone())));
            replicas
        });
        self.changed.send_modify(|changes| *changes += 1);
    }

    /// Adds a replica. The registry must not contain one of the same shard.
    pub fn insert(&self, shard: Arc<Shard>) {
        self.replicas.rcu(|replicas| {
            assert!(!replicas.contains_key(&shard.id()), "a node hosts one replica of {}", shard.id());
            let mut replicas = BTreeMap::clone(replicas);
            replicas.insert(shard.id(), shard.clone());
            replicas
        });
        self.changed.send_modify(|changes| *changes += 1);
    }

    /// Removes the replica of a shard.
    pub fn remove(&self, shard: ShardId) {
        self.replicas.rcu(|replicas| {
            let mut replicas = BTreeMap::clone(replicas);
            replicas.remove(&shard);
            replicas
        });
        self.changed.send_modify(|changes| *changes += 1);
    }

    /// Waits until the node hosts a member of the shard's own group, and returns it.
    pub async fn wait_for(&self, shard: ShardId) -> Arc<Shard> {
        let mut changed = self.changed.subscribe();
        loop {
            if let Some(found) = self.get(shard).filter(|found| found.carrier().is_none()) {
                return found;
            }
            // `changed` cannot fail: `self` owns the sender.
            let _ = changed.changed().await;
        }
    }
}
