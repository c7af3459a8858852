//! The work of an operator on the owner and the views, while clients write and faults strike.

use std::time::Duration;

use trivet_base::runtime::sleep;
use trivet_base::types::Reason;
use trivet_wire::admin::{HISTORY_MS_DEFAULT, NewView};

use super::schema::{BUYER, ORDERS, OrderView, SELLER};
use super::stage::OwnerActor;
use crate::run::insist;

/// Maximum pause before a chore, and within one. Some pauses end before all shards have followed the catalog.
const PAUSE_MAX: Duration = Duration::from_millis(2_500);
/// The name of a table or a view while it is renamed.
const OTHER_NAME: &str = "renamed";

/// A piece of the operator's work.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum OwnerChore {
    /// Removes the owner, and sets it again.
    RemoveOwner,
    /// Makes the seller the owner, and sometimes the buyer again.
    ChangeOwner,
    /// Creates a view that the run lacks.
    Create,
    /// Pauses a view and resumes it.
    Pause,
    /// Renames a view or a table, and gives it its name back.
    Rename,
    /// Replaces a view by one with the same definition.
    Replace,
    /// Trims the history that a paused view needs, so that its ranges are reset.
    TrimHistory,
}

impl OwnerChore {
    /// All chores.
    pub const ALL: [OwnerChore; 7] = [
        OwnerChore::RemoveOwner,
        OwnerChore::ChangeOwner,
        OwnerChore::Create,
        OwnerChore::Pause,
        OwnerChore::Rename,
        OwnerChore::Replace,
        OwnerChore::TrimHistory,
    ];
}

impl OwnerActor {
    /// Does the chores of the plan, each to its end.
    pub async fn do_chores(&mut self) -> Result<(), String> {
        if self.plan.is_owned_late {
            self.linger().await;
            self.set_owner(Some(BUYER)).await;
        }

        for chore in self.plan.chores.clone() {
            self.linger().await;
            self.do_chore(chore).await?;
            self.report.count(&format!("chores of the kind {chore:?}"));
        }
        Ok(())
    }

    async fn do_chore(&mut self, chore: OwnerChore) -> Result<(), String> {
        let views = self.journal.lock().views.clone();
        let view = *self.random.pick(&views);
        self.report.event(format_args!("the operator begins {chore:?} with {view:?}"));

        match chore {
            OwnerChore::RemoveOwner => {
                self.set_owner(None).await;
                self.linger().await;
                self.set_owner(Some(BUYER)).await;
            }
            OwnerChore::ChangeOwner => {
                self.set_owner(Some(SELLER)).await;
                if self.random.per_mille(500) {
                    self.linger().await;
                    self.set_owner(Some(BUYER)).await;
                }
            }
            OwnerChore::Create => {
                if let Some(missing) = OrderView::ALL.into_iter().find(|view| !views.contains(view)) {
                    self.create_view(missing).await?;
                }
            }
            OwnerChore::Pause | OwnerChore::TrimHistory => {
                self.view_admin().set_paused(view.name(), true).await;
                self.linger().await;
                if chore == OwnerChore::TrimHistory {
                    self.view_admin().trim_history(ORDERS, &self.nodes).await;
                    self.view_admin().set_history(ORDERS, HISTORY_MS_DEFAULT).await;
                }
                self.view_admin().set_paused(view.name(), false).await;
            }
            OwnerChore::Rename => {
                let name = *self.random.pick(&[ORDERS, view.name(), view.name()]);
                self.view_admin().rename(name, OTHER_NAME).await;
                self.linger().await;
                self.view_admin().rename(OTHER_NAME, name).await;
            }
            OwnerChore::Replace => {
                self.view_admin().replace(view.name(), &view.definition(&self.plan), views.len()).await
            }
        }
        Ok(())
    }

    async fn linger(&mut self) {
        sleep(self.random.span(Duration::ZERO, PAUSE_MAX)).await;
    }

    /// Writes the owner to the catalog. The shards follow later.
    pub async fn set_owner(&self, path: Option<&str>) {
        self.view_admin().insist(async || self.client.admin().set_owner(ORDERS, path).await).await;
        self.report.event(format_args!("the owner is {path:?}"));
    }

    /// Creates a view. Readers use it at once.
    pub async fn create_view(&self, view: OrderView) -> Result<(), String> {
        // A view with fewer voters might not survive a lost disk.
        let request = NewView { replication: Some(3), ..NewView::of(&view.definition(&self.plan)) };
        let admin = self.client.admin();
        insist(Reason::TableExists, || admin.create_view(request.clone())).await?;
        self.journal.lock().views.push(view);
        Ok(())
    }
}
