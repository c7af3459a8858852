//! Feeds tables from their sources. One log for each server serves all tables of a link. Each table has its own position,
//! sweeps and marks.
//!
//! ```text
//!  logs   --events--> changes --+
//!  tables --rounds--> sweep ----+--> writer --feeds--> ranges of the table
//!  ends   ----------> marks ----+
//! ```
//!
//! | file | job |
//! |---|---|
//! | `position` | what each range stores: its cursors, and the plan of the link |
//! | `ranges` | claims the ranges, and sends each its part of a batch |
//! | `origins` | decides between source tables that have the same key |
//! | `suspects`, `duplicates` | stops the table while they keep having it |
//! | `servers` | calls the sources |
//! | `suitability` | checks their tables against the definition |
//! | `schemas` | follows their schemas, and waits for missing tables |
//! | `views` | learns what the views use, and keeps a migration from taking a column away from them |
//! | `definition` | adapts the plan to an altered link |
//! | `recent` | remembers which rows the logs have changed |
//! | `written` | knows which keys of a new table have no version yet |
//! | `budget` | bounds the documents that all tables hold in memory |
//! | `writer` | collects a batch, and saves its dead letters first |
//! | `shared_keys` | notices two rows of one source table that get the same key |
//! | `orphans` | looks up the rows that other tables have under a key |
//! | `references`, `doubts` | remember the rows that may have changed without events |
//! | `child_index`, `removed_parents` | find the children and the grandchildren of deleted rows |
//! | `changes` | applies the events of the logs |
//! | `finder` | finds the rows that a topic deletes without showing their keys |
//! | `rewrite` | empties the table of a topic, or removes its excluded fields |
//! | `compare` | compares rows of a source with the table, and repairs or counts the differences |
//! | `deletions` | keeps a sweep from deleting most rows by mistake |
//! | `start`, `feeder` | the start of a link, and the state that its activities share |
//! | `stream` | reads the logs, and gives each table its events |
//! | `unfinished` | holds back the first events of a transaction |
//! | `cuts` | takes the snapshots at which views show whole transactions |
//! | `pauses` | stops the stream for a cut, if cascades follow each other |
//! | `marks` | proves the age of the sources |
//! | `rounds` | reads rows so that they can be compared while the logs flow |
//! | `inquiry` | resolves doubts |
//! | `sweep` | schedules and runs copies, updates, repairs and verifications |
//!
//! Invariants
//! - A batch begins only when all ranges have their parts of the one before. So the runner, which is the only writer,
//!   can compute rows from the stored ones.
//! - A range gets an event only if its cursor lacks it.
//! - The plan with the greatest sequence number names every table that needs a copy. No mark flows while it names one.
//! - It also names every table with an unresolved doubt from an event that some range has passed.
//! - The cut of a table contains all changes that its mark promises, also those of the other tables that got this cut.
//! - A table that waits for its source is stale, and gets no rows.

mod budget;
mod changes;
mod child_index;
mod compare;
mod cuts;
mod definition;
mod deletions;
mod doubts;
mod duplicates;
mod feeder;
mod finder;
mod inquiry;
mod marks;
mod origins;
mod orphans;
mod pauses;
mod position;
mod ranges;
mod recent;
mod references;
mod removed_parents;
mod rewrite;
mod rounds;
mod schemas;
mod servers;
mod shared_keys;
mod start;
mod stream;
mod suitability;
mod suspects;
mod sweep;
mod unfinished;
mod views;
mod writer;
mod written;

use std::convert::Infallible;

use futures::StreamExt;
use futures::stream::FuturesUnordered;
use trivet_base::types::LinkRequests;
use trivet_client::Client;

use self::servers::{PartSources, Servers};
use crate::context::{Context, Failure};
use crate::progress::Saver;
use crate::source::{Scope, Sources};

/// Runs a link after these requests of operators, until it fails or is dropped.
pub async fn run(
    client: &Client,
    sources: &dyn Sources,
    context: &Context,
    saver: &Saver,
    requests: LinkRequests,
) -> Result<Infallible, Failure> {
    // Only such reads are served during the first copy of a table.
    let client = &client.beyond_cut();
    loop {
        let (link, logs) = start::start(client, sources, context, saver, requests).await?;

        // With over 30 futures, `try_join_all` reports a failure only after the earlier futures have ended, and no sweep
        // ends.
        let mut sweeps: FuturesUnordered<_> =
            link.feeders.iter().map(|feeder| sweep::keep_sweeping(&link, feeder)).collect();
        tokio::select! {
            biased;
            failed = marks::keep_marking(&link) => return failed,
            Some(failed) = sweeps.next(), if link.servers.have_tables() => return failed,
            () = link.watch_views(), if link.servers.have_tables() => {}
            failed = stream::keep_following(&link, logs) => return failed,
        }
    }
}

/// Checks the sources of a new link, and changes nothing.
pub async fn check(sources: &dyn Sources, context: &Context) -> Result<(), Failure> {
    let servers = Servers::connect(sources, Scope::all(context)).await?;
    let schemas = servers.describe().await?;
    if !servers.have_tables() {
        return Ok(());
    }

    let parts: Vec<PartSources> = (0..schemas.len()).map(|index| PartSources::new(&servers, index)).collect();
    let with_schemas = parts.iter().zip(schemas.iter().map(|schemas| &**schemas));
    for (sources, schemas) in with_schemas.clone() {
        suitability::check_new(sources, schemas).map_err(Failure::stop)?;
        suitability::warn(sources, schemas);
    }
    suitability::check_servers(with_schemas)
}
