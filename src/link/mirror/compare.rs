//! Compares two tables of the same partitioning, each as of its own version.
//!
//! Such tables order their keys alike, whatever their shards are. The comparison divides the keys into *spans* and reads
//! them in parallel. Each span keeps at most one page of each table in memory.

use std::collections::BTreeMap;

use bytes::Bytes;
use futures::future::try_join;
use futures::stream::{self, BoxStream};
use futures::{StreamExt, TryFutureExt};
use serde::{Deserialize, Serialize};
use trivet_base::keyspace::Layout;
use trivet_base::types::{Partitioning, Result, Row, Slot, Timestamp};

use super::rows::Side;

/// Maximum number of spans of a table.
pub const SPANS_MAX: usize = 8;

/// A key whose value or expiry differs between two tables.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Mismatch {
    /// The key.
    pub key: Bytes,
    /// Its row in the table that is right.
    pub wanted: Option<Row>,
    /// Its row in the other table.
    pub found: Option<Row>,
}

impl Mismatch {
    /// The write that removes the difference.
    pub fn repair(self) -> Row {
        self.wanted.unwrap_or(Row { key: self.key, timestamp: Timestamp::ZERO, value: None, expires_ms: None })
    }
}

/// A range of encoded keys of the wanted table.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Span {
    /// The first key.
    pub start: Vec<u8>,
    /// The key after the range.
    pub end: Vec<u8>,
}

/// The result for some keys of a span.
pub struct Compared {
    /// The number of rows that the wanted table has there.
    pub rows: u64,
    /// The differences.
    pub mismatches: Vec<Mismatch>,
    /// The keys of the span that are still to compare.
    pub rest: Span,
}

/// Compares all keys. A row that has expired at the later version counts as absent.
pub fn compare(wanted: &Side, found: &Side) -> BoxStream<'static, Result<Compared>> {
    let (wanted, found) = (wanted.clone(), found.clone());
    async move { Ok(compare_spans(&wanted, &found, &spans(&wanted).await?)) }.try_flatten_stream().boxed()
}

/// Divides all keys of a table.
pub async fn spans(side: &Side) -> Result<Vec<Span>> {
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
    Ok(bounds.windows(2).map(|pair| Span { start: pair[0].to_vec(), end: pair[1].to_vec() }).collect())
}

/// Compares the keys in these spans. The results of each span come in order.
pub fn compare_spans(wanted: &Side, found: &Side, spans: &[Span]) -> BoxStream<'static, Result<Compared>> {
    let expired_ms = wanted.at.max(found.at).millis();
    let of_span = |span: &Span| {
        let reader = |side: &Side| Reader {
            side: side.clone(),
            order: Layout::of(&wanted.table),
            expired_ms,
            rows: BTreeMap::new(),
            next: span.start.clone().into(),
        };
        let state = (reader(wanted), reader(found), span.clone());
        let steps = stream::try_unfold(state, |(mut wanted, mut found, mut rest)| async move {
            if rest.start >= rest.end {
                return Ok(None);
            }
            try_join(wanted.fill(&rest), found.fill(&rest)).await?;
            rest.start = (&wanted.next).min(&found.next).to_vec().min(rest.end.clone());
            let rows = wanted.take_before(&rest.start);
            let (rows, mismatches) = (rows.len() as u64, differences(rows, found.take_before(&rest.start)));
            Ok(Some((Compared { rows, mismatches, rest: rest.clone() }, (wanted, found, rest))))
        });
        steps.boxed()
    };
    stream::select_all(spans.iter().map(of_span)).boxed()
}

/// Reads one table within a span. All its keys are encoded by `order`.
struct Reader {
    side: Side,
    order: Layout,
    expired_ms: u64,
    /// The rows before `next` that are not compared yet.
    rows: BTreeMap<Bytes, Row>,
    next: Bytes,
}

impl Reader {
    /// Reads a page if the comparison has used up the last one.
    async fn fill(&mut self, rest: &Span) -> Result<()> {
        if self.next > rest.start {
            return Ok(());
        }
        let own = Layout::of(&self.side.table);
        let (rows, next) = self.side.page(translate(&self.next, &self.order, &own)).await?;
        let live = rows.into_iter().filter(|row| row.expires_ms.is_none_or(|ms| ms > self.expired_ms));
        self.rows = live.map(|row| (self.order.encode(&row.key), row)).collect();
        self.next = translate(&next.unwrap_or_else(|| own.table_range().1), &own, &self.order);
        Ok(())
    }

    fn take_before(&mut self, end: &[u8]) -> BTreeMap<Bytes, Row> {
        let later = self.rows.split_off(end);
        std::mem::replace(&mut self.rows, later)
    }
}

/// The encoded key of one table that has the same place in the order of another table.
fn translate(key: &[u8], from: &Layout, to: &Layout) -> Bytes {
    match key.strip_prefix(&from.table.0.to_be_bytes()) {
        Some(rest) => [&to.table.0.to_be_bytes(), rest].concat().into(),
        None => to.table_range().1,
    }
}

fn differences(wanted: BTreeMap<Bytes, Row>, mut found: BTreeMap<Bytes, Row>) -> Vec<Mismatch> {
    let mut mismatches = Vec::new();
    for (encoded, row) in wanted {
        let found = found.remove(&encoded);
        if found.as_ref().is_none_or(|found| (&found.value, found.expires_ms) != (&row.value, row.expires_ms)) {
            mismatches.push(Mismatch { key: row.key.clone(), wanted: Some(row), found });
        }
    }
    mismatches.extend(found.into_values().map(|row| Mismatch { key: row.key.clone(), wanted: None, found: Some(row) }));
    mismatches
}
