//! An operator's commands for views. Each is repeated until it succeeds, whatever faults strike meanwhile.

use std::time::Duration;

use trivet_base::runtime::{Clock, sleep};
use trivet_base::types::{Reason, Result};
use trivet_client::Client;
use trivet_wire::admin::{NewView, TableChange};

use super::cluster::RunningNodes;
use super::run::Report;

/// The pause before a failed call is repeated.
pub const RETRY_PAUSE: Duration = Duration::from_millis(100);
/// Time limit for a replica to trim its history.
const TRIM_TIMEOUT: Duration = Duration::from_millis(800);

/// Sends the commands through a client.
pub struct ViewAdmin<'a> {
    pub client: &'a Client,
    pub report: &'a Report,
}

impl ViewAdmin<'_> {
    /// Repeats a call until it succeeds. The trace shows its errors.
    pub async fn insist<T>(&self, call: impl AsyncFn() -> Result<T>) -> T {
        loop {
            match call().await {
                Ok(answer) => return answer,
                Err(error) => self.report.event(format_args!("the operator waits: {error}")),
            }
            sleep(RETRY_PAUSE).await;
        }
    }

    /// Pauses or resumes a view.
    pub async fn set_paused(&self, view: &str, paused: bool) {
        self.insist(async || self.client.admin().pause_view(view, paused).await).await;
    }

    /// Renames a view or a table.
    pub async fn rename(&self, from: &str, to: &str) {
        let admin = self.client.admin();
        let change = TableChange { table: from.to_owned(), new_name: Some(to.to_owned()), ..TableChange::default() };
        let rename = async || match admin.alter_table(change.clone()).await {
            Err(error) if error.reason == Reason::UnknownTable => admin.table(to).await.map(drop),
            renamed => renamed.map(drop),
        };
        self.insist(rename).await;
    }

    /// Replaces a view, and waits until the new one has the name and the cluster has `view_count` views again.
    pub async fn replace(&self, view: &str, definition: &str, view_count: usize) {
        let admin = self.client.admin();
        let former = self.insist(async || admin.table(view).await).await.table.id;

        let request = NewView { replace: true, ..NewView::of(definition) };
        loop {
            let views = self.insist(async || admin.views().await).await;
            if views.len() == view_count {
                if views.iter().all(|it| it.table.table.id != former) {
                    return;
                }
                let created = admin.create_view(request.clone()).await.map(drop);
                self.report.event(format_args!("a replacement was requested: {created:?}"));
            }
            sleep(3 * RETRY_PAUSE).await;
        }
    }

    /// Demands that Trivet's own comparison finds no difference.
    pub async fn verify(&self, view: &str) {
        match self.compare(view, false).await {
            0 => self.report.count("comparisons without a difference"),
            rows => self.report.violation(format!("a comparison finds {rows} wrong rows in {view}")),
        }
    }

    /// Compares a view with its tables, and returns the number of rows that differ.
    pub async fn compare(&self, view: &str, repair: bool) -> u64 {
        let found = self.insist(async || self.client.admin().verify_view(view, None, repair).await).await;
        self.report.event(format_args!("a comparison has repaired {} of {:?}", found.repaired, found.samples));
        found.missing + found.invented + found.other
    }

    /// Sets the history window of a table.
    pub async fn set_history(&self, table: &str, history_ms: u64) {
        let change = TableChange { table: table.to_owned(), history_ms: Some(history_ms), ..TableChange::default() };
        self.insist(async || self.client.admin().alter_table(change.clone()).await).await;
    }

    /// Gives a table the shortest history window, and makes its running replicas trim their history at once.
    pub async fn trim_history(&self, table: &str, nodes: &RunningNodes) {
        self.set_history(table, 1).await;

        for host in nodes.lock().values() {
            let id = host.node.directory().table_by_name(table).map(|entry| entry.descriptor.id);
            for shard in host.node.replicas().all().into_iter().filter(|shard| Some(shard.state().table) == id) {
                host.scope.spawn(async move {
                    sleep(RETRY_PAUSE).await;
                    shard.expire_pins();
                    shard.maintain(None, Clock::system().now() + TRIM_TIMEOUT).await;
                });
            }
        }
        sleep(3 * RETRY_PAUSE).await;
    }
}
