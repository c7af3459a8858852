//! The start of a link, and the state that its activities share.

use std::sync::{Arc, Once};

use tokio::sync::{Mutex, watch};
use trivet_base::types::{FEED_BYTES_MAX, ScanBounds};
use trivet_client::{Client, Table};

use super::origins::{Origins, has_origin};
use super::position::{Plan, Position};
use super::ranges::{Batch, Ranges};
use super::recent::Recent;
use super::servers::{Schemas, Servers};
use super::writer::Writer;
use super::written::Written;
use crate::context::{Context, Failure};
use crate::progress::Saver;
use crate::source::{Cursor, Event, Log, Schema, Sources};

/// A started link.
pub struct Feeder<'a> {
    /// The client of the runner.
    pub client: &'a Client,
    /// The link.
    pub context: &'a Context,
    /// Its dead letters and its status.
    pub saver: &'a Saver,
    /// Its sources.
    pub servers: Arc<Servers>,
    /// The writer. Its batch is empty whenever the lock is free.
    pub writer: Mutex<Writer<'a>>,
    /// The schemas that the plan knows. Lock them before the writer.
    pub schemas: Mutex<Arc<Schemas>>,
    /// For each server, the part of its log whose rows all ranges have.
    applied: watch::Sender<Vec<Cursor>>,
    recovered: Once,
}

impl<'a> Feeder<'a> {
    /// Claims the table, and opens the logs at the oldest position of its ranges.
    pub async fn start(
        client: &'a Client,
        sources: &dyn Sources,
        context: &'a Context,
        saver: &'a Saver,
        sweeps: u64,
    ) -> Result<(Feeder<'a>, Vec<Box<dyn Log>>), Failure> {
        let table = client.table(context.link.table());
        let mut ranges = Ranges::claim(&table, context).await?;
        // The two keys of one change must fit into a feed.
        ranges.value_bytes_max = ranges.value_bytes_max.min((FEED_BYTES_MAX / 3).saturating_sub(ranges.key_bytes_max));
        let servers = Arc::new(Servers::connect(sources, context).await?);
        let schemas = Arc::new(servers.describe().await?);

        let mut position = ranges.positions().max_by_key(|it| it.plan.order()).cloned().unwrap_or_default();
        let mut ahead = position.cursors.clone();
        let Plan { generation, floor, .. } = position.plan;
        // A range is below the floor after an interrupted start, or if it has lost writes with its quorum.
        let is_intact = generation > 0 && ranges.positions().all(|it| it.plan.order() >= (generation, floor));
        if is_intact && position.plan.sweeps >= sweeps {
            for (server, cursor) in ranges.positions().flat_map(|it| it.cursors.iter().enumerate()) {
                position.cursors[server] = position.cursors[server].intersection(cursor);
                ahead[server] = ahead[server].union(cursor);
            }
        } else {
            let plan = Plan { sweeps, ..new_plan(&table, context, &servers, &schemas, &position.plan).await? };
            ahead = servers.all(servers.sources.iter().map(|source| source.begin()).collect()).await?;
            position = Position { cursors: ahead.clone(), plan };
            // The copy finds the rows that are still bad.
            saver.progress.lock().letters.retain(|_| false);
        }

        let follow = |server: usize| servers.sources[server].follow(&position.cursors[server], &ahead[server]);
        let logs = servers.all((0..servers.sources.len()).map(follow).collect()).await?;
        let written = (generation == 0 && position.plan.was_empty).then(Written::none);
        let origins = Origins::new(servers.origins(), ranges.value_bytes_max);
        let (applied, batch) = (watch::Sender::new(position.cursors.clone()), Batch::default());
        let mut writer = Writer {
            context,
            saver,
            table,
            ranges,
            origins,
            position,
            ahead,
            written,
            batch,
            has_bad_row: false,
            recent: Recent::default(),
            servers: servers.clone(),
            schemas: schemas.clone(),
        };
        note_schemas(&mut writer, &servers, None, &schemas)?;
        writer.flush_all().await?;
        let (writer, schemas) = (Mutex::new(writer), Mutex::new(schemas));
        Ok((Feeder { client, context, saver, servers, writer, schemas, applied, recovered: Once::new() }, logs))
    }

    /// Forgets the error that has caused this start, because the link has made progress.
    pub fn note_progress(&self) {
        self.recovered.call_once(|| self.context.error.clear());
    }

    /// Applies events, each with the number of its server.
    pub async fn apply(&self, events: Vec<(usize, Event)>) -> Result<(), Failure> {
        let mut writer = self.writer.lock().await;
        writer.apply(events, self.servers.names).await?;
        self.applied.send_replace(writer.position.cursors.clone());
        Ok(())
    }

    /// Whether the table has the log of each server up to its cursor.
    pub fn has_applied(&self, ends: &[Cursor]) -> bool {
        self.applied.borrow().iter().zip(ends).all(|(applied, end)| applied.includes(end))
    }

    /// Waits until that is so.
    pub async fn until_applied(&self, ends: &[Cursor]) {
        let mut applied = self.applied.subscribe();
        while !self.has_applied(ends) {
            applied.changed().await.expect("the feeder owns the sender");
        }
    }

    /// Reads the schemas, and plans a copy of each table that is new or has changed.
    pub async fn refresh_schemas(&self) -> Result<(), Failure> {
        let mut known = self.schemas.lock().await;
        let schemas = Arc::new(self.servers.describe().await?);
        if schemas != *known {
            note_schemas(&mut *self.writer.lock().await, &self.servers, Some(&known), &schemas)?;
            *known = schemas;
        }
        Ok(())
    }
}

/// The plan of a link that begins, or that begins again after the plan `former`.
async fn new_plan(
    table: &Table,
    context: &Context,
    servers: &Servers,
    schemas: &Schemas,
    former: &Plan,
) -> Result<Plan, Failure> {
    let (generation, stale) = (context.token, (0..schemas.len()).collect());
    let mut plan = Plan { generation, stale, counts: former.counts, largest: former.largest, ..Plan::default() };
    if former.generation > 0 || !servers.have_tables() {
        return Ok(plan);
    }
    servers.check_new(schemas)?;
    let mut scan = table.scan(ScanBounds::All);
    while let Some(page) = scan.next_page().await? {
        for value in page.body.rows.into_iter().filter_map(|row| row.value) {
            if !has_origin(&value) {
                return Err(Failure::stop(format!(
                    "the table {} has rows that no link has written, and the link would delete them: run `trivet link \
                     drop {}`, and link an empty table",
                    table.name(),
                    context.name
                )));
            }
            plan.largest = plan.largest.max(value.len());
        }
    }
    Ok(Plan { was_empty: plan.largest == 0, ..plan })
}

/// Brings the schemas into the plan. Without the `known` ones, a change on a server counts for all its tables.
fn note_schemas(
    writer: &mut Writer<'_>,
    servers: &Servers,
    known: Option<&Schemas>,
    schemas: &Arc<Schemas>,
) -> Result<(), Failure> {
    let (plan, link) = (&mut writer.position.plan, &writer.context.name);
    if let Some(name) = plan.present.iter().find(|it| schemas[*it].is_none()).and_then(|it| writer.origins.name(it)) {
        return Err(Failure::stop(format!(
            "the table {name} is missing: restore it and run `trivet link resume {link}`, or run `trivet link sweep \
             {link}` to continue without its rows"
        )));
    }
    let checksums: Vec<u32> = schemas.chunks(servers.names.max(1)).map(checksum).collect();
    for (table, schema) in schemas.iter().enumerate() {
        let server = table / servers.names;
        let has_changed = match known {
            Some(known) => known[table] != *schema,
            None => plan.schemas.get(server).is_some_and(|former| *former != checksums[server]),
        };
        if has_changed {
            plan.make_stale(table);
        }
    }
    plan.present = (0..schemas.len()).filter(|table| schemas[*table].is_some()).collect();
    plan.schemas = checksums;
    writer.schemas = schemas.clone();
    Ok(())
}

fn checksum(schemas: &[Option<Schema>]) -> u32 {
    let fields = schemas.iter().map(|it| it.as_ref().map(|it| (&it.columns, &it.primary, &it.fingerprint)));
    crc32fast::hash(&crate::progress::to_json(&fields.collect::<Vec<_>>()))
}
