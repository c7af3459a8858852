//! Reads the documents that a table or a step has at a cut, from whichever shards own them.

use std::sync::Arc;

use bytes::Bytes;
use trivet_base::catalog::TableEntry;
use trivet_base::runtime::Instant;
use trivet_base::types::{Error, Reason, Result, ShardId, TableId, Timestamp};
use trivet_projection::{InputReader, StepInput};
use trivet_shard::ShardSnapshots;
use trivet_storage::changes::Interval;

use crate::membership::Member;
use crate::peers::ask::{ASK_TIMEOUT, HexBytes, Question};
use crate::views::projector::CompiledView;

/// A page of documents ends after this many bytes.
const PAGE_BYTES: usize = 1 << 20;
/// Work on a page ends after this time, so that its request does not time out.
pub const PAGE_TIME: std::time::Duration = std::time::Duration::from_millis(250);

/// Asks a replica for the first documents in a key range of an input.
#[derive(Clone, Debug, serde::Serialize, serde::Deserialize)]
pub struct DocumentsAsk {
    view: TableId,
    input: StepInput,
    shard: ShardId,
    start: HexBytes,
    end: HexBytes,
    at: Timestamp,
    rows_max: usize,
}

/// Keys with their documents, and the encoded key at which the range continues.
type DocumentPage<B> = (Vec<(B, B)>, Option<B>);

impl Question for DocumentsAsk {
    const KIND: &'static str = "view_documents";
    type Answer = DocumentPage<HexBytes>;
}

impl DocumentsAsk {
    /// Reads one page from the local replica, within limits on rows, bytes and time.
    pub async fn answer(&self, member: &Member, deadline: Instant) -> Result<DocumentPage<HexBytes>> {
        let view = entry_of(member, self.view)?;
        let compiled = CompiledView::for_view(&view).await?;
        let layout = table_of(member, &view, self.input)?.layout.clone();
        let shard = member.hosted(self.shard)?;
        if matches!(self.input, StepInput::Table(_)) {
            shard.keep_expired(deadline).await?;
            shard.pass(self.at, deadline).await?;
        }

        let range = (self.start.0.clone(), self.end.0.clone());
        let snapshots = shard.snapshots(&range, Interval { after: Timestamp::ZERO, upto: self.at }, deadline).await?;
        let reader = InputReader::new(compiled.plan()?, self.input, layout, range, snapshots);

        let clock = member.clock().clone();
        let until = clock.now() + PAGE_TIME;
        let rows_max = self.rows_max;
        let mut bytes = 0;
        let step = move |(reader, documents): &mut (InputReader<ShardSnapshots>, Vec<_>)| {
            for document in reader.advance()? {
                bytes += document.bytes();
                documents.extend(document.new.map(|value| (HexBytes(document.key), HexBytes(value))));
            }
            Ok(reader.position().is_some() && documents.len() < rows_max && bytes < PAGE_BYTES && clock.now() < until)
        };
        let (reader, documents) = compiled.repeat(member.clock(), (reader, Vec::new()), step).await?;

        // The shard may have trimmed this version while it was read.
        shard.check_history(&self.start.0, &self.end.0, self.at)?;
        Ok((documents, reader.position().cloned().map(HexBytes)))
    }
}

/// Reads the first documents of an input in `[start, end)`, a range of encoded keys of [its table](table_of). `at` is
/// the version that a cut has for that table.
pub async fn documents_at_cut(
    member: &Member,
    view: &TableEntry,
    input: StepInput,
    (start, end): (&Bytes, &Bytes),
    at: Timestamp,
    rows_max: usize,
) -> Result<DocumentPage<Bytes>> {
    let table = table_of(member, view, input)?;
    let shard = table.shards.locate(start);
    let shard_end = Bytes::copy_from_slice(&shard.end).min(end.clone());
    let question = DocumentsAsk {
        view: view.descriptor.id,
        input,
        shard: shard.id,
        start: HexBytes(start.clone()),
        end: HexBytes(shard_end.clone()),
        at,
        rows_max,
    };

    // A local replica can answer even if it does not lead.
    let (documents, next) = match question.answer(member, member.clock().now() + ASK_TIMEOUT).await {
        Ok(page) => page,
        Err(_) => member.ask_shard_leader(shard, &question).await?,
    };
    let next = Some(next.map_or(shard_end, |next| next.0)).filter(|next| next < end);
    Ok((documents.into_iter().map(|(key, value)| (key.0, value.0)).collect(), next))
}

/// The current entry of the table that stores an input. For a step, that is the view.
pub fn table_of(member: &Member, view: &TableEntry, input: StepInput) -> Result<Arc<TableEntry>> {
    let StepInput::Table(place) = input else { return entry_of(member, view.descriptor.id) };
    let table = view.descriptor.view.as_ref().and_then(|view| view.sources.get(place));
    entry_of(member, *table.ok_or_else(|| Error::internal("the catalog lacks a table of a view's definition"))?)
}

/// The current entry of a view or of one of its tables.
pub fn entry_of(member: &Member, table: TableId) -> Result<Arc<TableEntry>> {
    let entry = member.directory().table(table).cloned();
    entry.ok_or_else(|| Error::new(Reason::UnknownTable, "the view was dropped, or a node does not know it yet"))
}
