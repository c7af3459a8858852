//! Restores links. They come back paused, because the old cluster may still run them, and the other systems are ahead.

use trivet_base::access::{Need, Right};
use trivet_base::types::{Error, Level, Reason};

use super::Restore;
use super::plan::RestorePlan;
use crate::error::Result;
use crate::extras::{self, LINKS, Links};
use crate::manifest::Backup;

impl Restore<'_> {
    /// Adds the links of the restored tables to a plan, except those whose names are taken.
    pub(super) async fn plan_links(&self, plan: &mut RestorePlan<'_>, backup: &Backup) -> Result<()> {
        let mut links: Links = extras::read(self.reader, backup, LINKS).await?.unwrap_or_default();
        if links.is_empty() {
            return Ok(());
        }

        let admin = self.client.admin();
        let existing = admin.links().await?;
        links.retain(|name, saved| {
            let is_restored = |table: &str| plan.tables.iter().any(|planned| planned.names.name == table);
            let note = if let Some(table) = saved.link.table_names().find(|table| !is_restored(table)) {
                format!("the link {name} is left out with its table {table}")
            } else if existing.iter().any(|report| report.name == *name) {
                format!("the link {name} stays as it is in the cluster, although the backup differs")
            } else {
                return true;
            };
            plan.notes.push(note);
            false
        });

        let right = admin.rights().await?.require(Need::Cluster(Right::Cluster));
        match right.and_then(|()| self.client.level().require(Level::RESTORED_LINKS, "restored links")) {
            Err(error) if !links.is_empty() => plan.gaps.push(format!("the links are left out: {}", error.message)),
            _ => plan.extras.links = links,
        }
        Ok(())
    }

    /// Creates the links, once their tables have their names. Returns a sentence for each one that has failed.
    pub(super) async fn create_links(&self, links: &Links) -> Vec<String> {
        let mut failed = Vec::new();
        for (name, saved) in links {
            self.meter.set(format!("creating the link {name}"));
            let created = async {
                match trivet_link::create_links_table(self.client).await {
                    Ok(()) | Err(Error { reason: Reason::TableExists, .. }) => {}
                    Err(error) => return Err(error),
                }
                self.client.admin().restore_link(name, &saved.link, saved.kind).await
            };

            if let Err(error) = created.await {
                let definition = extras::encode(&saved.link).unwrap_or_default();
                failed.push(format!("the link {name} is left out ({error}): create it with the fields {definition}"));
            }
        }
        failed
    }
}
