//! Limits lists and descriptions to what their caller may see.

use std::sync::Arc;

use tonic::Extensions;
use trivet_base::access::{Keys, Need, Right};
use trivet_base::types::{LINKS_TABLE, LinkReport, MirrorReport, MirrorSchema};
use trivet_control::without_key;
use trivet_node::security::Permit;
use trivet_wire::admin::{BalanceReport, SlowEntry, TableDetails, ViewDetails};
use trivet_wire::proto::v1;

use crate::service::parts::Caller;

/// The part of the cluster that a caller may see. On a node without TLS, that is all of it.
pub struct Visible(Option<Arc<Permit>>);

impl Visible {
    /// The part for the caller of a request with these extensions.
    pub fn to(extensions: &Extensions) -> Visible {
        Visible(Caller::permit(extensions))
    }

    /// Whether the caller may know that this table exists.
    pub fn table(&self, name: &str) -> bool {
        self.0.as_ref().is_none_or(|permit| permit.sees(name))
    }

    /// The tables that the caller's list has. Who may change a protected table sees its whole set. Otherwise a rollback
    /// could leave out a member without noticing.
    pub fn tables(&self, mut tables: Vec<TableDetails>) -> Vec<TableDetails> {
        let changed = tables.iter().map(|details| &details.table).filter_map(|table| {
            let member = table.protection()?;
            self.meets(Need::Table(Right::Schema, &table.name, Keys::ALL)).then(|| member.set.clone())
        });
        let sets: Vec<String> = changed.collect();

        tables.retain(|TableDetails { table, .. }| {
            self.table(&table.name) || (table.view.is_none() && sets.iter().any(|set| table.is_in_set(set)))
        });
        tables
    }

    /// Whether the caller may read all rows of this table.
    pub fn rows(&self, table: &str) -> bool {
        self.meets(Need::Table(Right::Read, table, Keys::ALL))
    }

    /// A link, if the caller may see it. A reader of the runners' table sees all: that table has their statuses and
    /// names their tables, and a runner must be able to report that it may not read one. Other callers see keys only
    /// if they may read all tables of the link.
    pub fn link(&self, mut report: LinkReport) -> Option<LinkReport> {
        if self.rows(LINKS_TABLE) {
            return Some(report);
        }

        let mut tables = report.row.link.table_names();
        let reads_all = tables.clone().all(|table| self.rows(table));
        let is_visible = tables.all(|table| self.table(table));
        drop(tables);

        if let Some(found) = report.status.verification.as_mut().filter(|_| !reads_all) {
            found.examples.clear();
        }
        is_visible.then_some(report)
    }

    /// Removes the keys from a report, and the names of tables, unless the caller may see them.
    pub fn mirror(&self, mut report: MirrorReport) -> MirrorReport {
        if self.rows(LINKS_TABLE) {
            return report;
        }

        let status = &mut report.status;
        status.verification.iter_mut().for_each(|found| found.examples.clear());
        if !self.table("*") {
            status.copying.clear();
            status.dropped.clear();
            status.error = None;
            status.verification = None;
            status.dropped_empty.clear();
            status.cause = None;
            status.review = None;

            report.cut = None;
            report.standby = None;
            report.row.cut = None;
            report.row.switch_error = None;
        }
        report
    }

    /// Removes all tables unless the caller sees all. A runner would take a part of them for the whole.
    pub fn mirror_schema(&self, mut schema: MirrorSchema) -> MirrorSchema {
        if !self.table("*") {
            schema.tables = None;
            schema.localities = None;
            schema.unmirrored.clear();
            if let Some(row) = &mut schema.row {
                row.cut = None;
                row.switch_error = None;
            }
        }
        if !self.rows("*") {
            schema.access.clear();
        }
        schema
    }

    /// Whether the caller may see all objects of this kind.
    pub fn all_objects(&self, kind: v1::ObjectKind) -> bool {
        match kind {
            v1::ObjectKind::Rule => true,
            v1::ObjectKind::Role => self.meets(Need::Cluster(Right::Users)),
            v1::ObjectKind::Setting => self.meets(Need::Cluster(Right::Monitor)),
            _ => self.table("*"),
        }
    }

    /// Whether the caller may see this object.
    pub fn object(&self, object: &v1::CatalogObject) -> bool {
        match object.kind() {
            v1::ObjectKind::Table | v1::ObjectKind::View => self.table(&object.name),
            v1::ObjectKind::Link => {
                let link: serde_json::Value = serde_json::from_str(&object.definition).unwrap_or_default();
                let only_table = link["from"]["table"].as_str().or(link["to"]["table"].as_str());
                match link["tables"].as_object() {
                    Some(tables) => tables.keys().all(|table| self.table(table)),
                    None => only_table.is_some_and(|table| self.table(table)),
                }
            }
            kind => self.all_objects(kind),
        }
    }

    /// Removes the keys and fields of documents from a description, unless the caller may read the view's sources.
    pub fn view(&self, mut view: ViewDetails) -> v1::ViewInfo {
        if !view.sources.iter().all(|source| self.meets(Need::Table(Right::Read, source, Keys::ALL))) {
            view.documents = None;
            for document in view.lags.iter_mut().flatten().flat_map(|lag| &mut lag.stopped_at) {
                document.key = "(hidden)".into();
                document.why = "only callers that may read the source see why".into();
            }
        }
        view.into()
    }

    /// Removes the tables and views that the caller may not see.
    pub fn locality(&self, mut locality: v1::Locality) -> v1::Locality {
        for names in [&mut locality.family, &mut locality.local_views, &mut locality.suitable_views] {
            names.retain(|name| self.table(name));
        }
        locality
    }

    /// Removes hot keys from notes, unless the caller may read all tables.
    pub fn notes(&self, notes: &mut [String]) {
        if !self.meets(Need::Table(Right::Read, "*", Keys::ALL)) {
            notes.iter_mut().for_each(|note| *note = without_key(note));
        }
    }

    /// Removes hot keys from a report of the balancer, in the same way.
    pub fn balance(&self, mut report: BalanceReport) -> BalanceReport {
        self.notes(&mut report.stuck);
        report
    }

    /// Removes the sender and the key from each slow call, unless the caller may read the whole table of that call.
    pub fn slow_calls(&self, entries: &mut [SlowEntry]) {
        for entry in entries {
            if !self.meets(Need::Table(Right::Read, entry.call.table.as_deref().unwrap_or("*"), Keys::ALL)) {
                entry.hide();
            }
        }
    }

    fn meets(&self, need: Need<'_>) -> bool {
        self.0.as_ref().is_none_or(|permit| permit.meets(need))
    }
}
