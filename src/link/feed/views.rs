//! Learns which views read the tables of a link, and which fields they use.
//!
//! If a migration renames or drops such a column, the next copy would empty the view, or fill it with nulls. So the table
//! waits with its present rows, until the column is back or no view uses it.

use std::collections::{BTreeMap, BTreeSet};

use trivet_base::types::{Reason, Result};
use trivet_client::Client;
use trivet_wire::proto::v1::LinkedView;

use super::writer::FeedWriter;

/// The views that read the tables of a link.
#[derive(Default)]
pub struct LinkedViews {
    checksum: Option<u32>,
    views: Vec<LinkedView>,
}

/// How the views use one table.
#[derive(Default)]
pub struct TableViews {
    /// The fields that they name, each with one of these views. Its name is empty if the runner may not see it.
    pub fields: BTreeMap<String, String>,
    /// The tables that a view with cuts reads together with this one.
    pub partners: BTreeSet<String>,
}

impl LinkedViews {
    /// Reads the views again. Returns whether they have changed. Nodes before release 0.6.0 know of none.
    pub async fn refresh(&mut self, client: &Client, link: &str) -> Result<bool> {
        let response = match client.admin().linked_views(link, self.checksum).await {
            Err(error) if error.reason == Reason::InvalidRequest => return Ok(false),
            response => response?,
        };

        let has_changed = self.checksum.replace(response.checksum) != Some(response.checksum);
        if has_changed {
            self.views = response.views;
        }
        Ok(has_changed)
    }

    /// How the views use a table.
    pub fn of_table(&self, table: &str) -> TableViews {
        let mut found = TableViews::default();
        for view in &self.views {
            let Some(used) = view.tables.iter().find(|used| used.table == table) else { continue };
            found.fields.extend(used.fields.iter().map(|field| (field.clone(), view.name.clone())));
            if view.has_cuts {
                found.partners.extend(view.tables.iter().map(|it| it.table.clone()).filter(|other| other != table));
            }
        }
        found
    }
}

impl FeedWriter<'_> {
    /// Why the table must wait, if a source table lacks a column that a view has used. `former` has the fields of the
    /// documents so far. An operator who excludes a column wants it gone.
    pub fn check_viewed_columns(&self, former: &BTreeSet<String>) -> Option<String> {
        let part = self.sources.part();
        let mut known = part.columns.lock();
        known.viewed.extend(former.iter().cloned());
        known.viewed.retain(|field| self.views.fields.contains_key(field) && !part.link.excludes(field));

        let mut readable = self.schemas.iter().enumerate().filter_map(|(table, it)| Some((table, it.as_ref()?)));
        readable.find_map(|(table, schema)| {
            let column = known.viewed.iter().find(|field| schema.obstacle.is_none() && !schema.layout.has(field))?;
            let view = match self.views.fields[column].as_str() {
                "" => "a view".to_owned(),
                name => format!("the view {name}"),
            };

            let source = self.origins.name(table)?;
            Some(if part.omits(column) {
                format!("`include` lacks the column '{column}' of {source}, which {view} uses: add it, or change the view")
            } else {
                format!(
                    "{source} has lost the column '{column}', which {view} uses, so the table and its views keep their \
                     rows: restore the column, or drop the view, run `trivet link wait {}`, and create the view with the \
                     present columns",
                    self.context.name
                )
            })
        })
    }

    /// Whether the table has all rows, and all fields that its views use, as far as the logs are applied.
    pub fn is_whole(&self) -> bool {
        let plan = &self.position.plan;
        plan.is_complete() && !plan.new_fields.iter().any(|field| self.views.fields.contains_key(field))
    }
}
