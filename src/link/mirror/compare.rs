//! Divides the keys of two tables into *spans*, and compares the spans in parallel. A runner can save and resume them.

use futures::stream::{self, BoxStream};
use futures::{StreamExt, TryFutureExt};
use serde::{Deserialize, Serialize};
use trivet_base::keyspace::Layout;
use trivet_base::types::{Partitioning, Result, Slot};
pub use trivet_client::bulk::Mismatch;
use trivet_client::bulk::{ComparedKeys, TableComparison};

use super::rows::TableSnapshot;

/// Maximum number of spans of a table.
pub const SPANS_MAX: usize = 8;

/// A range of encoded keys of the wanted table.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct KeySpan {
    /// The first key of the range.
    pub start: Vec<u8>,
    /// The key after the range.
    pub end: Vec<u8>,
}

/// The result for some keys of a span.
pub struct Compared {
    /// The number of rows that the wanted table has there.
    pub rows: u64,
    /// The keys whose rows differ.
    pub mismatches: Vec<Mismatch>,
    /// The keys of the span that are still to compare.
    pub rest: KeySpan,
}

/// Compares all keys. A row that has expired at the later version counts as absent.
pub fn compare(wanted: &TableSnapshot, found: &TableSnapshot) -> BoxStream<'static, Result<Compared>> {
    let wanted = wanted.clone();
    let found = found.clone();
    async move { Ok(compare_spans(&wanted, &found, &spans(&wanted).await?)) }.try_flatten_stream().boxed()
}

/// Divides all keys of a table.
pub async fn spans(side: &TableSnapshot) -> Result<Vec<KeySpan>> {
    let layout = Layout::of(&side.table);
    let inner = match layout.partitioning {
        Partitioning::Hash => {
            let slots = (0..=u16::MAX).step_by((1 << u16::BITS) / SPANS_MAX).skip(1);
            slots.map(|slot| layout.cut_before_slot(Slot(slot))).collect::<Result<_>>()?
        }
        Partitioning::Range { .. } => side.split_points(SPANS_MAX).await?,
    };

    let (start, end) = layout.table_range();
    let bounds = [vec![start], inner, vec![end]].concat();
    Ok(bounds.windows(2).map(|pair| KeySpan { start: pair[0].to_vec(), end: pair[1].to_vec() }).collect())
}

/// Compares the keys in these spans. The results of each span come in order.
pub fn compare_spans(
    wanted: &TableSnapshot,
    found: &TableSnapshot,
    spans: &[KeySpan],
) -> BoxStream<'static, Result<Compared>> {
    let expired_ms = wanted.at.max(found.at).millis();
    let of_span = |span: &KeySpan| {
        let positions = span.start.clone().into()..span.end.clone().into();
        let comparison = TableComparison::new(wanted.reader(), found.reader(), positions, expired_ms);
        let steps = stream::try_unfold(comparison, |mut comparison| async move {
            let Some(ComparedKeys { rows, mismatches, rest }) = comparison.step().await? else { return Ok(None) };
            let rest = KeySpan { start: rest.start.to_vec(), end: rest.end.to_vec() };
            Ok(Some((Compared { rows, mismatches, rest }, comparison)))
        });
        steps.boxed()
    };
    stream::select_all(spans.iter().map(of_span)).boxed()
}
