//! Finds out where the rows of a backup come from, and which time they have.
//!
//! The versions of a mirror tell when it has copied a row, and its tables agree only at a cut. So its backup has the
//! version of a cut and the primary's time. A table that a link is still filling lacks rows of its source.

use std::time::Duration;

use trivet_base::types::{
    ClusterId, Error, LinkState, MirrorCut, MirrorReport, MirrorSchema, MirrorState, Reason, Timestamp, is_mirrored,
    show_duration_ms,
};
use trivet_client::Client;
use trivet_wire::admin::TableDetails;

use crate::error::Result;
use crate::manifest::ViewEntry;
use crate::meter::Meter;

/// How long a backup waits for an answer that it can do without.
const OPTIONAL_CALL_TIMEOUT: Duration = Duration::from_secs(5);
/// The backup of a mirror gets a note if the cut is older than this, in milliseconds.
const LAG_MS_NOTED: u64 = 60_000;

/// The cluster of a backup.
pub struct BackupOrigin<'a> {
    client: &'a Client,
    meter: &'a Meter,
    /// Whether the catalog has not answered. The tables may serve without it.
    pub is_catalog_silent: bool,
}

/// The state that a new backup contains.
#[derive(Default)]
pub struct BackupMoment {
    /// The version at which the tables are read.
    pub version: Timestamp,
    /// For a mirror: the primary's time of that state, in milliseconds since 1970.
    pub primary_ms: Option<u64>,
    /// For a mirror: since when it has this role, in milliseconds since 1970.
    pub mirror_since_ms: Option<u64>,
    /// For a former mirror: the version from which its history is its own.
    pub history_from: Option<Timestamp>,
    /// For a primary: its mirror.
    pub mirrored_by: Option<ClusterId>,
    /// For a mirror: whether a table had another name at the cut. A round renames tables before it stores its cut.
    pub has_other_names: bool,
    /// The tables whose links have not copied all rows.
    pub incomplete: Vec<String>,
    /// A sentence for each kind of rows that the state lacks.
    pub notes: Vec<String>,
}

impl<'a> BackupOrigin<'a> {
    /// Finds out whether the catalog answers.
    pub async fn probe(client: &'a Client, meter: &'a Meter) -> BackupOrigin<'a> {
        let mut origin = BackupOrigin { client, meter, is_catalog_silent: false };
        meter.set("the backup waits for the catalog".to_owned());
        if let Err(error) = client.admin().within(OPTIONAL_CALL_TIMEOUT).mirror_schema(None).await {
            origin.is_catalog_silent = true;
            meter.note(&format!(
                "the catalog does not answer, so the backup may lack the newest changes of tables, views and rules; see \
                 `trivet cluster status` ({})", error.message
            ));
        }
        origin
    }

    async fn schema(&self) -> Option<MirrorSchema> {
        if self.is_catalog_silent {
            return None;
        }
        self.meter.set("the backup waits for the catalog".to_owned());
        self.client.admin().mirror_schema(None).await.ok()
    }

    /// The newest cut, if the cluster is known to be a mirror.
    pub async fn cut(&self) -> Result<Option<MirrorCut>> {
        if !self.schema().await.as_ref().is_some_and(is_mirror) {
            return Ok(None);
        }
        Ok(self.client.admin().mirror().await?.and_then(|report| report.cut))
    }

    /// Chooses the newest consistent state of these tables.
    pub async fn moment(&self, tables: &[TableDetails]) -> Result<BackupMoment> {
        assert!(!tables.is_empty(), "a snapshot without names would cover all tables");

        // A link that ends its copy after the snapshot still leaves the backup incomplete.
        let mut moment = BackupMoment::default();
        self.find_incomplete(tables, &mut moment).await?;

        let names: Vec<&str> = tables.iter().map(|details| details.table.name.as_str()).collect();
        self.meter.set("choosing the version of the backup".to_owned());
        moment.version = self.client.snapshot(&names).await?;

        // The role is read after the snapshot, so it shows each change of roles up to that version.
        let schema = self.schema().await;
        let reads_at_cut = match &schema {
            Some(schema) => is_mirror(schema),
            None => self.has_stale_snapshots(&names).await?,
        };

        if reads_at_cut
            && names.iter().any(|name| is_mirrored(name))
            && let Some(report) = self.client.admin().mirror().await?.filter(|report| report.row.role.reads_at_cut())
        {
            let primary_ms = if let Some(cut) = &report.cut {
                moment.version = cut.local;
                moment.has_other_names = tables.iter().any(|TableDetails { table, .. }| {
                    cut.schema.names.get(&table.id).is_some_and(|name| *name != table.name)
                });
                cut.source.millis()
            } else {
                // Only a caller that sees all tables gets the cut. A later snapshot has all that the runner has reported.
                moment.version = self.client.snapshot(&names).await?;
                reported_time_ms(&report)?
            };

            moment.primary_ms = Some(primary_ms);
            moment.mirror_since_ms = Some(report.row.since_ms);
            moment.notes.extend(lag_note(&report, primary_ms));
        } else {
            moment.history_from = schema.as_ref().and_then(own_history_from);
            moment.mirrored_by = schema.and_then(|schema| schema.row?.peer);
        }
        Ok(moment)
    }

    /// Recognises a mirror without its catalog: it makes no cuts then, so its snapshots lie behind the present.
    async fn has_stale_snapshots(&self, tables: &[&str]) -> Result<bool> {
        let present = self.client.beyond_cut().snapshot(tables).await?;
        Ok(self.client.snapshot(tables).await? < present)
    }

    /// These views with the editions that the cluster reports.
    pub async fn with_editions(&self, mut views: Vec<ViewEntry>) -> Result<Vec<ViewEntry>> {
        if views.is_empty() || self.is_catalog_silent {
            return Ok(views);
        }

        let editions = self.client.admin().view_editions().await?;
        for view in &mut views {
            view.edition = editions.get(&view.name).copied();
        }
        Ok(views)
    }

    /// Fails if a table refuses reads during its first copy. Records the other tables whose links are copying them.
    async fn find_incomplete(&self, tables: &[TableDetails], moment: &mut BackupMoment) -> Result<()> {
        if self.is_catalog_silent {
            return Ok(());
        }

        self.meter.set("reading the states of the links".to_owned());
        for link in self.client.admin().within(OPTIONAL_CALL_TIMEOUT).links().await.unwrap_or_default() {
            if !link.row.link.is_source() || link.status.state == LinkState::Following {
                continue;
            }

            // The state of a paused link does not say how far it has come. A table has a source age once it is complete.
            for fed in tables.iter().filter(|details| link.row.uses(&details.table)) {
                let name = &fed.table.name;
                let probed = self.client.table(name.as_str()).within(OPTIONAL_CALL_TIMEOUT).get("any key").await;
                let has_age = match probed {
                    Err(error) if error.reason == Reason::SourceBehind => return Err(error.into()),
                    probed => probed.is_ok_and(|answer| answer.header.source_age.is_some()),
                };
                if !has_age {
                    moment.notes.push(format!(
                        "{name} may lack rows, because its link has not finished copying: run `trivet link wait {}`, \
                         then back up again",
                        link.name
                    ));
                    moment.incomplete.push(name.clone());
                }
            }
        }
        Ok(())
    }
}

fn lag_note(report: &MirrorReport, primary_ms: u64) -> Option<String> {
    let lag_ms = report.now_ms.saturating_sub(primary_ms);
    let is_stalled = matches!(report.state(), MirrorState::Stopped | MirrorState::NotRunning);
    (is_stalled || lag_ms > LAG_MS_NOTED).then(|| {
        let lag = show_duration_ms(lag_ms.next_multiple_of(1_000));
        format!("this mirror lacks the primary's writes of the last {lag}: see `trivet mirror status`")
    })
}

/// A time up to which the mirror has all writes of the primary, in milliseconds since 1970.
fn reported_time_ms(report: &MirrorReport) -> Result<u64> {
    match report.status.source {
        // The first cut of a pair is later than its creation.
        Timestamp::ZERO if report.row.term == 1 => Ok(report.row.since_ms),
        Timestamp::ZERO => {
            let text = "the mirror has not reported the time of its rows yet: `trivet mirror wait` waits for that";
            Err(Error::new(Reason::SourceBehind, text).into())
        }
        source => Ok(source.millis()),
    }
}

fn is_mirror(schema: &MirrorSchema) -> bool {
    schema.row.as_ref().is_some_and(|row| row.role.reads_at_cut())
}

/// The version at which the cluster has last ceased to be a mirror, or a later one.
fn own_history_from(schema: &MirrorSchema) -> Option<Timestamp> {
    if schema.history_from > Timestamp::ZERO {
        return Some(schema.history_from);
    }

    // A takeover by version 0.4.0 has left only the start of the role.
    let row = schema.row.as_ref().filter(|row| row.term > 1)?;
    Some(Timestamp::from_millis(row.since_ms))
}
