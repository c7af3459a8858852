//! Starts a link: claims its tables, and opens the logs at the oldest position of their ranges.
//!
//! A table without a usable position joins the others where they are, and is copied. Only if no table has one, the
//! sources begin again. A returning table that has been further than the others joins at the end of the logs, because
//! their next events would take its keys back.

use std::sync::Arc;

use futures::future::try_join_all;
use trivet_base::types::{FEED_BYTES_MAX, LinkRequests, ScanBounds};
use trivet_client::{Client, Table};

use super::cuts::cut_before_first_copy;
use super::definition;
use super::feeder::StartedLink;
use super::origins::{has_origin, has_several_origins};
use super::position::{CopyCause, FedDefinition, FeedPlan, FeedPosition};
use super::ranges::ClaimedRanges;
use super::servers::{PartSources, Schemas, Servers};
use super::suitability;
use super::views::LinkedViews;
use super::writer::FeedWriter;
use super::written::WrittenKeys;
use crate::context::{Context, Failure};
use crate::progress::{SavedTable, Saver};
use crate::source::{ColumnChoice, Cursor, Log, Scope, Sources};

/// A claimed table, with what its ranges have stored.
struct ClaimedTable {
    context: Context,
    table: Table,
    ranges: ClaimedRanges,
    /// The newest plan, unless the table is new in the link.
    plan: FeedPlan,
    /// The cursors, if the table can continue at them.
    resumed: Option<ResumedCursors>,
}

impl ClaimedTable {
    /// Whether the table begins again, although it has applied events beyond these cursors.
    fn returns_from_beyond(&self, cursors: &[Cursor]) -> bool {
        let mut pairs = self.ranges.positions().flat_map(|position| position.cursors.iter().zip(cursors));
        self.resumed.is_none() && pairs.any(|(former, cursor)| !cursor.includes(former))
    }
}

/// For each server, the part of its log that all ranges have, and the part that some range has.
#[derive(Clone)]
struct ResumedCursors {
    all: Vec<Cursor>,
    some: Vec<Cursor>,
}

impl ResumedCursors {
    fn at(cursors: &[Cursor]) -> ResumedCursors {
        ResumedCursors { all: cursors.to_vec(), some: cursors.to_vec() }
    }

    fn join(self, other: ResumedCursors) -> ResumedCursors {
        ResumedCursors {
            all: self.all.iter().zip(&other.all).map(|(one, other)| one.intersection(other)).collect(),
            some: self.some.iter().zip(&other.some).map(|(one, other)| one.union(other)).collect(),
        }
    }
}

/// Starts a link after these requests of operators. Returns it with the log of each server.
pub async fn start<'a>(
    client: &'a Client,
    sources: &dyn Sources,
    context: &'a Context,
    saver: &'a Saver,
    requests: LinkRequests,
) -> Result<(StartedLink<'a>, Vec<Box<dyn Log>>), Failure> {
    let mut views = LinkedViews::default();
    if context.link.from.tables.is_some() || !context.link.tables.is_empty() {
        views.refresh(client, &context.name).await?;
    }

    let defined = restored_scopes(context, saver);
    let kept_columns: Vec<Vec<String>> = defined[0].parts.iter().map(|part| views.kept_columns(part)).collect();
    let scopes = restored_scopes(&with_columns(context, &kept_columns), saver);

    let mut claims = Vec::new();
    for part in scopes[0].parts.iter() {
        let is_member = saver.progress.lock().fed.saved(part.link.table()).is_some();
        claims.push(claim(client, Context { link: part.link.clone(), ..context.clone() }, is_member, requests));
    }
    let mut claimed = try_join_all(claims).await?;

    // Runners of 0.4.0 have stored neither a definition nor columns.
    for (part, ClaimedTable { plan, .. }) in scopes[0].parts.iter().zip(&claimed) {
        if plan.generation > 0 && plan.definition.is_none() {
            part.adopt_choice(ColumnChoice::inherited());
        }
    }

    let servers = Servers::connect(sources, scopes).await?;
    let parts: Vec<PartSources> = (0..claimed.len()).map(|index| PartSources::new(&servers, index)).collect();
    let schemas = servers.describe().await?;

    // A new link must be right as a whole. In a running one, only the unsuitable table waits.
    if servers.have_tables() && claimed.iter().all(|table| table.plan.generation == 0) {
        let with_schemas = parts.iter().zip(schemas.iter().map(|schemas| &**schemas));
        with_schemas
            .clone()
            .try_for_each(|(part, schemas)| suitability::check_new(part, schemas))
            .map_err(Failure::stop)?;
        suitability::check_servers(with_schemas)?;
    }
    for (((table, sources), schemas), defined) in claimed.iter().zip(&parts).zip(&schemas).zip(&*defined[0].parts) {
        // A table that has joined before its source existed waits instead.
        if !table.plan.is_unchecked {
            suitability::check_columns(sources, schemas, defined.named_columns()).map_err(Failure::stop)?;
        }
    }
    for ((table, sources), schemas) in claimed.iter_mut().zip(&parts).zip(&schemas) {
        if table.resumed.is_none() {
            table.plan = new_plan(table, sources, schemas, requests).await?;
        }
    }

    // One log serves all tables, so it opens at the oldest position of any range.
    let common = match claimed.iter().filter_map(|table| table.resumed.clone()).reduce(ResumedCursors::join) {
        Some(common) => common,
        None => ResumedCursors::at(&servers.all(servers.sources.iter().map(|source| source.begin()).collect()).await?),
    };
    let follow = |server: usize| servers.sources[server].follow(&common.all[server], &common.some[server]);
    let logs = servers.all((0..servers.sources.len()).map(follow).collect()).await?;

    let is_resumed = claimed.iter().any(|table| table.resumed.is_some());
    let has_returning = is_resumed && claimed.iter().any(|table| table.returns_from_beyond(&common.all));
    let ends = servers.ends(|_| has_returning).await?;
    let joining: Vec<Cursor> = common.all.iter().zip(&ends).map(|(all, end)| all.union(end)).collect();

    saver.progress.lock().begin_feeding(&context.link);
    let mut first_copy = None;
    let mut writers = Vec::new();
    for ((table, sources), schemas) in claimed.into_iter().zip(parts).zip(schemas) {
        let is_empty = table.resumed.is_none() && table.plan.is_first && table.plan.was_empty;
        let written = is_empty.then(|| first_copy.get_or_insert_with(WrittenKeys::none).for_table(sources.index));
        let mut writer = open_writer(table, sources, schemas, &joining, saver, requests);
        writer.written = written;
        writer.views = views.of_table(writer.table.name());
        writer.keep_columns(kept_columns[writer.sources.index].clone());
        writer.note_first_schemas();
        writers.push(writer);
    }
    try_join_all(writers.iter_mut().map(FeedWriter::flush_all).collect::<Vec<_>>()).await?;
    cut_before_first_copy(client, &mut writers).await?;

    // From now on, the sources discard the log that a removed table would need.
    saver.progress.lock().note_columns(servers.parts());
    saver.save().await?;
    for writer in &mut writers {
        writer.remove_excluded_fields().await?;
    }
    Ok((StartedLink::new(client, context, writers, views), logs))
}

/// The scopes of a link, with what earlier starts have saved about its columns.
fn restored_scopes(context: &Context, saver: &Saver) -> Vec<Scope> {
    let scopes = Scope::all(context);
    for part in scopes[0].parts.iter() {
        let saved = saver.progress.lock().fed.saved(part.link.table());
        let SavedTable { exclusions, columns, choice } = saved.unwrap_or_default();
        part.adopt_choice(choice);
        *part.exclusions.lock() = exclusions;
        *part.columns.lock() = columns;
    }
    scopes
}

/// The same link, in which the `include` of each part also has these columns.
fn with_columns(context: &Context, by_part: &[Vec<String>]) -> Context {
    let mut widened = context.clone();
    for (part, columns) in context.link.parts().iter().zip(by_part) {
        if let Some(entry) = widened.link.tables.get_mut(part.table()) {
            entry.include.extend_from_slice(columns);
        }
    }
    widened
}

/// Claims a table. `is_member` says that the link has fed the table until now. Otherwise its stored plan is outdated.
async fn claim(
    client: &Client,
    context: Context,
    is_member: bool,
    requests: LinkRequests,
) -> Result<ClaimedTable, Failure> {
    let table = client.table(context.link.table());
    let mut ranges = ClaimedRanges::claim(&table, &context).await?;
    // The two keys of one change must fit into a feed.
    ranges.value_bytes_max = ranges.value_bytes_max.min((FEED_BYTES_MAX / 3).saturating_sub(ranges.key_bytes_max));

    let newest = ranges.positions().map(|position| &position.plan).max_by_key(|plan| plan.order());
    let plan = newest.filter(|_| is_member).cloned().unwrap_or_default();

    // A range is below the floor after an interrupted start, or if it has lost writes with its quorum.
    let is_intact =
        plan.generation > 0 && ranges.positions().all(|it| it.plan.order() >= (plan.generation, plan.floor));
    let cursors = ranges.positions().map(|position| ResumedCursors::at(&position.cursors));
    let resumed = cursors.filter(|_| is_intact && plan.sweeps >= requests.sweeps).reduce(ResumedCursors::join);
    Ok(ClaimedTable { context, table, ranges, plan, resumed })
}

/// The plan of a table that begins, or that begins again.
async fn new_plan(
    claimed: &ClaimedTable,
    sources: &PartSources,
    schemas: &Schemas,
    requests: LinkRequests,
) -> Result<FeedPlan, Failure> {
    let former = &claimed.plan;
    let is_requested = former.sweeps < requests.sweeps;
    let cause = match former.generation {
        0 => CopyCause::First,
        _ if is_requested => CopyCause::Requested,
        _ => CopyCause::LostPosition,
    };

    let mut plan = FeedPlan {
        generation: claimed.context.token,
        sweeps: requests.sweeps,
        stale: (0..schemas.len()).collect(),
        cause: Some(cause),
        counts: former.counts,
        checked_collisions: former.checked_collisions,
        largest: former.largest,
        definition: sources.servers.have_tables().then(|| FedDefinition::for_part(sources)),
        may_delete_bad_rows: former.has_asked && is_requested,
        may_have_excluded_fields: former.generation > 0
            && !sources.servers.have_tables()
            && !claimed.context.link.to.exclude.is_empty(),
        is_first: former.generation == 0,
        is_unchecked: former.is_unchecked,
        cut: former.cut,
        ..FeedPlan::default()
    };
    if former.generation > 0 || !sources.servers.have_tables() {
        return Ok(plan);
    }

    (plan.largest, plan.counts.collisions) = survey_documents(claimed).await?;
    Ok(FeedPlan { was_empty: plan.largest == 0, is_unchecked: true, ..plan })
}

/// The size of the largest document of a new table, and the number of those that name several source tables. Stops the
/// link if a client has written a document.
async fn survey_documents(ClaimedTable { context, table, .. }: &ClaimedTable) -> Result<(usize, u64), Failure> {
    let mut largest = 0;
    let mut collisions = 0;
    let mut scan = table.scan(ScanBounds::All);
    while let Some(page) = scan.next_page().await? {
        for value in page.body.rows.into_iter().filter_map(|row| row.value) {
            if !has_origin(&value) {
                return Err(Failure::stop(format!(
                    "the table {} has rows that no link has written, and the link would delete them: link an empty \
                     table with `trivet link alter`, or run `trivet link drop {}`",
                    table.name(),
                    context.name
                )));
            }
            largest = largest.max(value.len());
            collisions += u64::from(has_several_origins(&value));
        }
    }
    Ok((largest, collisions))
}

/// The writer of a table, with the present definition in its plan. If it cannot resume, it begins at `joining`.
fn open_writer<'a>(
    claimed: ClaimedTable,
    sources: PartSources,
    schemas: Arc<Schemas>,
    joining: &[Cursor],
    saver: &'a Saver,
    requests: LinkRequests,
) -> FeedWriter<'a> {
    let ClaimedTable { context, table, ranges, mut plan, resumed } = claimed;
    let begins = resumed.is_none();
    let mut cursors = resumed.unwrap_or_else(|| ResumedCursors::at(joining));

    if !begins && sources.servers.have_tables() {
        // With other numbers, the rest of a transaction is unknown. So the table skips it, and is copied.
        let is_altered = requests.alterations > 0;
        let is_inside_transaction = ranges.positions().flat_map(|it| &it.cursors).any(|it| *it != it.rounded_up());
        let skips_events = is_inside_transaction && definition::has_other_stream(&plan, &sources, is_altered);
        if skips_events {
            cursors = ResumedCursors::at(&cursors.some.iter().map(Cursor::rounded_up).collect::<Vec<_>>());
        }
        definition::adapt(&mut plan, &sources, &schemas, is_altered, skips_events);
    }

    let position = FeedPosition { cursors: cursors.all, plan };
    let mut writer = FeedWriter::new(context, saver, table, ranges, sources, schemas, position);
    writer.ahead = cursors.some;
    if begins {
        // The copy finds the rows that are still bad.
        saver.progress.lock().letters.retain(|letter| letter.table != writer.letter_table);
    }
    writer
}
