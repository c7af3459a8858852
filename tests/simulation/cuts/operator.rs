//! The work of an operator on views, while clients write and faults strike.

use std::time::Duration;

use bytes::Bytes;
use trivet_base::runtime::{sleep, spawn};
use trivet_base::types::{Error, Reason, Result, Slot, Timestamp};
use trivet_shard::{Repair, ViewCommand};
use trivet_wire::admin::{HISTORY_MS_DEFAULT, SplitPoint};

use super::ShopView;
use super::stage::Actor;
use super::stores::HostedReplica;

/// Maximum pause before a chore, and within one.
const PAUSE_MAX: Duration = Duration::from_millis(800);
/// The name of a table or a view while it is renamed.
const OTHER_NAME: &str = "renamed";

/// A piece of the operator's work.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ViewChore {
    /// Pauses a view and resumes it.
    Pause,
    /// Renames a view or a table, and gives it its name back.
    Rename,
    /// Replaces a view by one with the same definition.
    Replace,
    /// Compares a view with its tables, which must find no difference.
    Verify,
    /// Trims the history of a table beyond the cut of a paused view.
    TrimHistory,
    /// Damages a row of a view, visible or hidden, and repairs the view.
    Damage,
}

impl ViewChore {
    /// All chores.
    pub const ALL: [ViewChore; 6] = [
        ViewChore::Pause,
        ViewChore::Rename,
        ViewChore::Replace,
        ViewChore::Verify,
        ViewChore::TrimHistory,
        ViewChore::Damage,
    ];
}

impl Actor {
    /// Does the chores of the plan, each to its end.
    pub async fn do_chores(&mut self) {
        for chore in self.plan.chores.clone() {
            self.linger().await;
            let view = *self.random.pick(&self.plan.views);
            self.report.event(format_args!("the operator begins {chore:?} of {view:?}"));

            match chore {
                ViewChore::Pause => self.pause_briefly(view).await,
                ViewChore::Rename => self.rename_briefly().await,
                ViewChore::Replace => self.replace(view).await,
                ViewChore::Verify => self.view_admin().verify(view.name()).await,
                ViewChore::TrimHistory => self.trim_history(view).await,
                ViewChore::Damage => self.damage_and_repair(view, false).await,
            }
        }
    }

    async fn linger(&mut self) {
        sleep(self.random.span(Duration::ZERO, PAUSE_MAX)).await;
    }

    async fn pause_briefly(&mut self, view: ShopView) {
        self.view_admin().set_paused(view.name(), true).await;
        self.linger().await;
        self.view_admin().set_paused(view.name(), false).await;
        self.report.count("views paused and resumed");
    }

    async fn rename_briefly(&mut self) {
        let name = self.plan.draw_table(&mut self.random);
        self.view_admin().rename(name, OTHER_NAME).await;
        self.linger().await;
        self.view_admin().rename(OTHER_NAME, name).await;
        self.report.count("views and their tables renamed");
    }

    async fn replace(&mut self, view: ShopView) {
        let definition = view.definition(*self.random.pick(&[1, 2]));
        self.view_admin().replace(view.name(), &definition, self.plan.views.len()).await;
        self.report.count("views with cuts replaced");
    }

    async fn trim_history(&mut self, view: ShopView) {
        let table = *self.random.pick(view.tables());
        self.view_admin().set_paused(view.name(), true).await;
        self.insist(Actor::fill_tables).await;
        self.view_admin().trim_history(table, &self.nodes).await;

        let horizon = self.replicas_of(table).iter().map(|replica| replica.shard.state().horizon).max();
        let cuts = self.replicas_of(view.name()).into_iter().map(|it| it.shard.state().rounds.cut.clone());
        if cuts.flat_map(|cut| cut.tables.into_values()).max() < horizon {
            self.report.count("cuts whose history was trimmed");
        }

        self.view_admin().set_history(table, HISTORY_MS_DEFAULT).await;
        self.view_admin().set_paused(view.name(), false).await;
    }

    /// Damages a row, lets rounds spread the damage, and repairs the view. The judge excuses the cuts in between.
    ///
    /// A repair skips rows that have changed since the comparison, so one request must suffice only at rest.
    pub async fn damage_and_repair(&mut self, view: ShopView, is_at_rest: bool) {
        // Otherwise this repair would hide an earlier fault.
        self.view_admin().compare(view.name(), false).await;
        if let Err(violation) = self.counters.check_mismatches() {
            self.report.violation(violation);
        }

        let intact = self.insist(async |actor| actor.read_whole(view).await).await;
        let table = self.insist(async |actor| actor.client.admin().table(view.name()).await).await.table.id;
        self.insist(async |actor| actor.damage(view).await).await;

        // A comparison sees only cuts, and this write makes one.
        let row = (*self.random.pick(view.tables()), 0);
        self.insist(async |actor| actor.rewrite(row).await).await;
        self.insist(async |actor| actor.read_whole(view).await).await;

        if self.random.per_mille(500) {
            self.begin_split(view).await;
        }
        while self.view_admin().compare(view.name(), true).await > 0 {
            self.report.count("damaged views repaired");
            if is_at_rest {
                break;
            }
        }

        let repaired = self.insist(async |actor| actor.read_whole(view).await).await;
        self.journal.lock().damaged.push((table, intact.next()..repaired));
        self.counters.forget_mismatches();
    }

    /// Moves most rows of the first shard to a new one, which a comparison that begins now must not miss.
    async fn begin_split(&mut self, view: ShopView) {
        let admin = self.client.admin();
        let first = self.insist(async |_| admin.table(view.name()).await).await.shards[0].id;
        spawn(async move { admin.split_shard(first, SplitPoint::Slot(Slot(1)), false).await });
    }

    /// Deletes a row, overwrites it, or stores it under a second key.
    async fn damage(&mut self, view: ShopView) -> Result<()> {
        let replicas = self.replicas_of(view.name());
        let rows: Vec<(Bytes, Bytes)> = replicas.iter().flat_map(HostedReplica::rows).collect();
        if rows.is_empty() {
            return Ok(());
        }

        let (key, value) = self.random.pick(&rows).clone();
        let other_digits = value.iter().map(|&byte| if (b'1'..b'9').contains(&byte) { byte + 1 } else { byte });
        let (key, value) = match self.random.below(6) {
            0 | 1 => (key, None),
            2 | 3 => (key, Some(other_digits.collect::<Bytes>())),
            4 => (key, Some("damaged".into())),
            _ => ([&key[..], b"x"].concat().into(), Some(value)),
        };
        self.report.event(format_args!("the row {key:?} of {view:?} becomes {value:?}"));

        let HostedReplica { host, entry, .. } = self.random.pick(&replicas);
        let (node, entry, encoded) = (host.node.clone(), entry.clone(), entry.layout.encode(&key));
        let command = ViewCommand::Repair(Repair { seen: Timestamp::MAX, rows: vec![(encoded.clone(), value)] });
        let sent = host.scope.spawn(async move { node.views().shards.send(&entry, &encoded, &command).await });
        sent.await.map_err(|_| Error::new(Reason::NoQuorum, "the node has crashed"))??;

        self.report.count(if key.starts_with(b"{\x01") { "rows of steps damaged" } else { "rows of views damaged" });
        Ok(())
    }
}
