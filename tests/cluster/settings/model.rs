//! Seeded changes, kills and restarts agree with a naive model: a node uses the stored value, or else its own flag.

use std::collections::BTreeMap;

use rand::rngs::SmallRng;
use rand::{RngExt, SeedableRng};
use trivet_base::types::Reason;
use trivet_client::Admin;
use trivet_wire::admin::{NodeSetting, Setting, SettingsChange};

use crate::harness::{Cluster, eventually};
use crate::load::connect;

/// These keys accept all values of the model, and none of the values disturbs the cluster.
const KEYS: [&str; 3] = ["log.slow_ms", "split.mb", "views.scrub_every_ms"];

struct Model {
    cluster: Cluster,
    random: SmallRng,
    stored: BTreeMap<String, String>,
    /// The running nodes, each with the value that its flags give all keys.
    flags: BTreeMap<u64, String>,
}

impl Model {
    fn start(&mut self, id: u64) {
        // No flag equals a stored value, so a node that lacks a change always differs from the model.
        let value = self.random.random_range(2_000..3_000).to_string();
        self.cluster.node_mut(id).settings = KEYS.map(|key| format!("{key}={value}")).into();
        self.cluster.start(id);
        self.flags.insert(id, value);
    }

    fn kill(&mut self, id: u64) {
        self.cluster.kill(id);
        self.flags.remove(&id);
    }

    /// Sends a random request. It is repeated until it has an answer, as after a lost response.
    async fn change(&mut self, admin: &Admin) {
        let mut change = SettingsChange { dry_run: self.random.random_ratio(1, 5), ..SettingsChange::default() };
        let mut after = self.stored.clone();
        for key in KEYS.map(String::from) {
            if self.random.random_ratio(1, 2) {
                let value = self.random.random_range(1_000..1_005).to_string();
                change.set.insert(key.clone(), format!("0{value}"));
                after.insert(key, value);
            } else if self.random.random_ratio(1, 2) {
                after.remove(&key);
                change.reset.push(key);
            }
        }
        let is_valid = self.random.random_ratio(4, 5);
        if !is_valid {
            change.set.insert("views.scrub_percent".into(), "51".into());
        }
        let answer = eventually("the request has an answer", || async {
            match admin.change_settings(&change).await {
                Err(error) if error.reason != Reason::InvalidRequest => Err(error),
                answer => Ok(answer),
            }
        });
        let answer = answer.await;
        assert_eq!(answer.is_ok(), is_valid, "{change:?}: {answer:?}");
        let Ok(outcome) = answer else { return };
        assert_eq!(outcome.changes.len(), change.set.len() + change.reset.len());
        for one in &outcome.changes {
            assert_eq!(one.after.as_ref(), after.get(&one.key));
            let may_be_repeat = !change.dry_run && one.before == one.after;
            assert!(one.before.as_ref() == self.stored.get(&one.key) || may_be_repeat, "{one:?}");
        }
        if !change.dry_run {
            let is_accounted = |id| self.flags.contains_key(&id) || outcome.pending_nodes.contains(&id);
            assert!(self.cluster.ids().into_iter().all(is_accounted), "{outcome:?}");
            self.stored = after;
        }
    }

    async fn check(&self, admin: &Admin) {
        let has_quorum = self.flags.len() > 1;
        if has_quorum {
            assert_eq!(eventually("the catalog is read", || admin.stored_settings()).await, self.stored);
        }
        let expected = KEYS.map(|key| {
            let value = self.stored.get(key);
            let nodes = self.flags.iter().map(|(&node, own)| NodeSetting {
                node,
                effective: value.unwrap_or(own).clone(),
                configured: own.clone(),
            });
            Setting { key: key.into(), value: value.cloned(), nodes: nodes.collect() }
        });
        eventually(&format!("the nodes report {expected:?}"), || async {
            let mut report = admin.settings().await.map_err(|error| error.to_string())?;
            report.settings.retain(|setting| KEYS.contains(&&*setting.key));
            (report.settings == expected && report.stale != has_quorum).then_some(()).ok_or(format!("{report:?}"))
        })
        .await;
    }

    async fn steps(&mut self, admin: &Admin) {
        for _ in 0..6 {
            self.change(admin).await;
            self.check(admin).await;
        }
    }
}

pub async fn run(seed: u64, kills: u32) {
    println!("seed {seed}");
    let (stored, flags) = Default::default();
    let mut model = Model { cluster: Cluster::unstarted(3), random: SmallRng::seed_from_u64(seed), stored, flags };
    (1..=3).for_each(|id| model.start(id));
    model.cluster.healthy().await;
    let admin = connect(&model.cluster).await.admin();
    for _ in 0..kills {
        model.steps(&admin).await;
        let id = model.random.random_range(1..=3);
        model.kill(id);
        model.steps(&admin).await;
        model.start(id);
    }
    while model.stored.is_empty() {
        model.change(&admin).await;
    }
    model.check(&admin).await;

    // The last node still reports without a quorum. Then all nodes restart, and a new one joins.
    (1..=2).for_each(|id| model.kill(id));
    model.check(&admin).await;
    model.kill(3);
    (1..=3).for_each(|id| model.start(id));
    model.check(&admin).await;
    model.cluster.newcomer(4);
    model.start(4);
    model.check(&admin).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn settings_agree_with_a_model_through_restarts_and_reach_a_new_node() {
    run(1, 1).await;
}
