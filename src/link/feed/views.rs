//! Learns which views read the tables of a link, and which fields they use.
//!
//! If a migration renames or drops such a column, the next copy would empty the view, or fill it with nulls. So the table
//! waits with its present rows, until the column is back or no view uses it.
//!
//! For the same reason, a column that leaves `include` stays in the documents while a view uses it. So a definition and
//! its views can change in any order, and the old form of a changed view serves until the new one is built.

use std::collections::{BTreeMap, BTreeSet};

use trivet_base::types::{Reason, Result};
use trivet_client::Client;
use trivet_wire::proto::v1::LinkedView;

use super::writer::FeedWriter;
use crate::source::{KnownLayout, LinkPart};

/// The views that read the tables of a link.
#[derive(Default)]
pub struct LinkedViews {
    checksum: Option<u32>,
    views: Vec<LinkedView>,
}

/// How the views use one table.
#[derive(Default)]
pub struct TableViews {
    /// Maps each used field to the name of a view that uses it. The name is empty if the runner may not see that view.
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

    /// The columns that the documents of a part have and a view uses, although `include` no longer lists them.
    pub fn kept_columns(&self, part: &LinkPart) -> Vec<String> {
        let known = part.columns.lock();
        let key = part.link.to.key.as_deref().unwrap_or_default();
        let is_unlisted =
            |field: &String| !part.included.is_empty() && part.omits(field) && !key.contains(&format!("{{{field}}}"));
        let is_copied = |field: &String| {
            known.viewed.contains(field) || known.layout.iter().flat_map(KnownLayout::names).any(|name| name == field)
        };

        let used = self.of_table(part.link.table()).fields;
        used.into_keys().filter(|field| is_unlisted(field) && is_copied(field)).collect()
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
    /// Notes and reports the columns that the table gets only for its views.
    pub fn keep_columns(&mut self, columns: Vec<String>) {
        let table = self.table.name();
        let warning = |column: &String| {
            format!("`include` of {table} lacks the column '{column}', but the link copies it while a view uses it")
        };
        self.context.notes.set(&format!("kept columns {table}"), columns.iter().map(warning).collect());
        self.kept_columns = columns;
    }

    /// Whether no view uses one of these columns any more.
    pub fn keeps_unused_column(&self) -> bool {
        self.kept_columns.iter().any(|column| !self.views.fields.contains_key(column))
    }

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
            Some(format!(
                "{source} has lost the column '{column}', which {view} uses, so the table and its views keep their \
                 rows: restore the column, or drop the view, put a new name into `include`, run `trivet link wait {}`, \
                 and create the view with the present columns",
                self.context.name
            ))
        })
    }

    /// Whether the table has all rows, and all fields that its views use, as far as the logs are applied.
    pub fn is_whole(&self) -> bool {
        let plan = &self.position.plan;
        plan.is_complete() && !plan.new_fields.iter().any(|field| self.views.fields.contains_key(field))
    }
}
