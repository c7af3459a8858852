//! The steps that several takeovers share.

use std::time::Duration;

use futures::future::BoxFuture;
use futures::{StreamExt, TryStreamExt, stream};
use trivet_base::runtime::{Backoff, sleep};
use trivet_base::types::{Error, LEASES_TABLE, MirrorReport, MirrorRow, Reason, Result, TableDescriptor, no_mirror};
use trivet_client::Client;

use crate::mirror::schema::ClusterSchema;
use crate::mirror::transfer::TABLES_MAX;
use crate::mirror::writer::MirrorWriter;

/// The token of all claims. The processes that work on one role write the same rows, so none must exclude another.
const TOKEN: u64 = 1;
/// How often a step begins because another process has interfered, and the first and longest pause.
const ATTEMPTS_MAX: usize = 10;
const PAUSE_FIRST: Duration = Duration::from_millis(20);
const PAUSE_LONGEST: Duration = Duration::from_millis(500);

/// A cluster whose shards are claimed for its role. Neither clients nor an earlier role can change its tables.
pub struct ClaimedCluster {
    /// The tables and views.
    pub schema: ClusterSchema,
    /// The tables, each with the writer that has claimed its shards.
    pub tables: Vec<(TableDescriptor, MirrorWriter)>,
}

/// Claims all shards. This waits for prepared transactions, and stops the writes through nodes with an outdated
/// catalog.
pub async fn claim_all(client: &Client, row: &MirrorRow) -> Result<ClaimedCluster> {
    let mut schema = ClusterSchema::default();
    schema.refresh(client).await?;
    if schema.row.as_ref().is_none_or(|now| now.link != row.link) {
        return Err(role_changed());
    }

    let mut claims = Vec::new();
    for table in schema.tables().into_iter().cloned() {
        claims.push(
            async move { MirrorWriter::claim(client, &table, row.link, TOKEN).await.map(|writer| (table, writer)) },
        );
    }
    let tables = stream::iter(claims).buffered(TABLES_MAX).try_collect().await.map_err(as_conflict)?;
    if let Some(leases) = schema.own_table(LEASES_TABLE) {
        MirrorWriter::claim(client, leases, row.link, TOKEN).await.map_err(as_conflict)?;
    }
    Ok(ClaimedCluster { schema, tables })
}

/// Reads the mirror row. This needs only the catalog.
pub async fn read_row(client: &Client) -> Result<MirrorRow> {
    client.admin().mirror_schema(None).await?.row.ok_or_else(no_mirror)
}

/// Reads the row of the peer of the cluster that has the row `ours`.
pub async fn read_peer_row(peer: &Client, ours: &MirrorRow) -> Result<MirrorRow> {
    find_peer_row(peer, ours).await?.ok_or_else(|| Error::invalid(not_paired(peer)))
}

/// Like [`read_peer_row`]. `None` if that cluster is not paired with this one.
pub async fn find_peer_row(peer: &Client, ours: &MirrorRow) -> Result<Option<MirrorRow>> {
    let row = peer.admin().mirror_schema(None).await?.row;
    Ok(row.filter(|row| row.pair == ours.pair && ours.peer == Some(peer.cluster())))
}

/// Says that a cluster is not the peer.
pub fn not_paired(peer: &Client) -> String {
    let cluster = peer.cluster();
    format!("the cluster {cluster} is not paired with this one: check the connection, or run `trivet mirror drop` here")
}

/// Reads the mirror row with the newest cut and status.
pub async fn read_report(client: &Client) -> Result<MirrorReport> {
    client.admin().mirror().await?.ok_or_else(no_mirror)
}

/// Repeats a step while other processes change the role, the positions or the names that it has read.
pub async fn repeat_on_conflict<'a, T>(mut step: impl FnMut() -> BoxFuture<'a, Result<T>>) -> Result<T> {
    use Reason::{InvalidCursor, PreconditionFailed, UnknownTable};
    let mut pauses = Backoff::new(PAUSE_FIRST, PAUSE_LONGEST);
    for _ in 1..ATTEMPTS_MAX {
        match step().await {
            Err(error) if matches!(error.reason, InvalidCursor | PreconditionFailed | UnknownTable) => {}
            result => return result,
        }
        sleep(pauses.next()).await;
    }
    step().await
}

/// Turns an error into a conflict if it can mean that the table's name has passed to another table or to a view.
pub fn as_conflict(error: Error) -> Error {
    match error.reason {
        Reason::InvalidRequest | Reason::ReadOnlyTable | Reason::WrongEpoch => refused(error.message),
        _ => error,
    }
}

/// The error of a step that the state of the pair does not allow.
pub fn refused(text: impl Into<String>) -> Error {
    Error::new(Reason::PreconditionFailed, text.into())
}

/// The error of a step whose role has ended.
pub fn role_changed() -> Error {
    refused("another command has changed the role of the cluster: check `trivet mirror status`")
}
