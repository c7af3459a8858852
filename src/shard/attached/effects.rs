//! The effects on local views that a write carries, and their log format.
//!
//! Every replica reads them once, so they stay in the bytes of their log entry. Numbers are the varints of protobuf.
//!
//! ```text
//! attached = source ‖ source ‖ …
//! source   = shard ‖ number of operations ‖ (position ‖ replaced version) for each ‖ number of views ‖ views
//! view     = table id ‖ epoch of the source ‖ recovery_ms ‖ target + 1, or 0 ‖ document + 1, or 0 ‖ length (u32) ‖ effects
//! ```

use bytes::{BufMut, Bytes};
use prost::encoding::{decode_varint, encode_varint};
use smallvec::SmallVec;
use trivet_base::types::{Action, Epoch, ShardId, TableId, Timestamp, Write};
use trivet_projection::{Effect, RowChange};

/// Memory reserved at once for the effects of a write, in bytes. It holds those of a new order.
const ATTACHED_BYTES_USUAL: usize = 640;

/// The encoded effects of one write on the views of its tables.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AttachedEffects(Bytes);

/// The effects of the operations in one shard.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct SourceEffects<E> {
    pub source: ShardId,
    /// The position of each of these operations in the write, with the version that it is assumed to replace. That is zero
    /// for a key without a value.
    pub replaced: SmallVec<(usize, Timestamp), 2>,
    pub views: SmallVec<ViewEffects<E>, 2>,
}

/// The effects of the operations in one shard on one view. `E` is a list of effects, or its bytes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct ViewEffects<E> {
    pub view: TableId,
    /// The epoch that names the range of the source.
    pub epoch: Epoch,
    /// Only a delivery mark from after this recovery counts.
    pub recovery_ms: u64,
    /// The shard of the view that has all changed rows. `None` without effects.
    pub target: Option<ShardId>,
    /// The operation whose value the effects put where they have an empty one. So the log has a document only once.
    pub document: Option<usize>,
    pub effects: E,
}

impl ViewEffects<Bytes> {
    /// The effects, with the document of their write. `None` if they are invalid.
    pub fn decode(&self, write: &Write) -> Option<SmallVec<Effect, 2>> {
        let document = match self.document {
            Some(operation) => Some(written_value(&write.operations.get(operation)?.action)?),
            None => None,
        };

        let mut effects = SmallVec::new();
        let mut rest = self.effects.clone();
        while !rest.is_empty() {
            let mut effect = Effect::take(&mut rest)?;
            if let (RowChange::Put { value, .. }, Some(document)) = (&mut effect.change, document)
                && value.is_empty()
            {
                value.clone_from(document);
            }
            effects.push(effect);
        }
        Some(effects)
    }
}

/// The value that an action writes, if that does not depend on the stored one.
pub(super) fn written_value(action: &Action) -> Option<&Bytes> {
    match action {
        Action::Put { value, .. } | Action::Replace { value } => Some(value),
        _ => None,
    }
}

impl AttachedEffects {
    /// Encodes the effects of some shards. `None` if there are none.
    pub(super) fn of(sources: &[SourceEffects<Vec<Effect>>]) -> Option<AttachedEffects> {
        if sources.is_empty() {
            return None;
        }

        let mut out = Vec::with_capacity(ATTACHED_BYTES_USUAL);
        for SourceEffects { source, replaced, views } in sources {
            put_numbers(&mut out, [source.0, replaced.len() as u64]);
            replaced.iter().for_each(|&(operation, version)| put_numbers(&mut out, [operation as u64, version.0]));
            put_numbers(&mut out, [views.len() as u64]);
            views.iter().for_each(|view| put_view(&mut out, view));
        }
        Some(AttachedEffects(out.into()))
    }

    /// The effects of each shard. Invalid bytes end the list, so the workers deliver the rest.
    pub(crate) fn sources(&self) -> impl Iterator<Item = SourceEffects<Bytes>> {
        let mut rest = &self.0[..];
        std::iter::from_fn(move || if rest.is_empty() { None } else { self.take_source(&mut rest) })
    }

    fn take_source(&self, rest: &mut &[u8]) -> Option<SourceEffects<Bytes>> {
        let mut source =
            SourceEffects { source: ShardId(take_number(rest)?), replaced: SmallVec::new(), views: SmallVec::new() };
        for _ in 0..take_number::<u64>(rest)? {
            source.replaced.push((take_number(rest)?, Timestamp(take_number(rest)?)));
        }

        for _ in 0..take_number::<u64>(rest)? {
            let view = TableId(take_number(rest)?);
            let epoch = Epoch(take_number(rest)?);
            let recovery_ms = take_number(rest)?;
            let target = take_number::<u64>(rest)?.checked_sub(1).map(ShardId);
            let document = take_number::<usize>(rest)?.checked_sub(1);

            let length = u32::from_be_bytes(*rest.split_off(..size_of::<u32>())?.first_chunk()?);
            let effects = self.0.slice_ref(rest.split_off(..length as usize)?);
            source.views.push(ViewEffects { view, epoch, recovery_ms, target, document, effects });
        }
        Some(source)
    }

    /// The size in the log, in bytes.
    pub(crate) fn bytes(&self) -> usize {
        self.0.len()
    }

    pub(crate) fn to_log(&self) -> Bytes {
        self.0.clone()
    }

    pub(crate) fn from_log(attached: Bytes) -> Option<AttachedEffects> {
        (!attached.is_empty()).then_some(AttachedEffects(attached))
    }
}

fn put_view(out: &mut Vec<u8>, view: &ViewEffects<Vec<Effect>>) {
    let target = view.target.map_or(0, |shard| shard.0 + 1);
    let document = view.document.map_or(0, |operation| operation as u64 + 1);
    put_numbers(out, [view.view.0.into(), view.epoch.0, view.recovery_ms, target, document]);

    // The length is known only afterwards, so it has four bytes.
    out.put_u32(0);
    let start = out.len();
    view.effects.iter().for_each(|effect| effect.put(out));
    let length = u32::try_from(out.len() - start).expect("the effects of one write are bounded");
    out[start - size_of::<u32>()..start].copy_from_slice(&length.to_be_bytes());
}

fn put_numbers<const N: usize>(out: &mut Vec<u8>, numbers: [u64; N]) {
    numbers.into_iter().for_each(|number| encode_varint(number, out));
}

fn take_number<T: TryFrom<u64>>(rest: &mut &[u8]) -> Option<T> {
    decode_varint(rest).ok()?.try_into().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn source(shard: u64) -> SourceEffects<Vec<Effect>> {
        let change = RowChange::Put { rest: ":1".into(), value: Bytes::new() };
        let effects = vec![Effect { tag: "7".into(), change }];
        let target = Some(ShardId(0));
        let view =
            ViewEffects { view: TableId(9), epoch: Epoch(2), recovery_ms: 0, target, document: Some(0), effects };
        SourceEffects { source: ShardId(shard), replaced: [(0, Timestamp(300))].into(), views: [view].into() }
    }

    #[test]
    fn the_log_format_stays_the_same() {
        let header = b"\x05\x01\x00\xac\x02\x01\x09\x02\x00\x01\x01\0\0\0\x11";
        let effect = b"\x01\0\0\0\x017\x00\0\0\0\x02:1\0\0\0\0";
        assert_eq!(AttachedEffects::of(&[source(5)]).unwrap().to_log(), [&header[..], effect].concat());
    }

    #[test]
    fn bytes_that_end_too_early_give_only_their_whole_sources() {
        let encoded = AttachedEffects::of(&[source(5), source(6)]).unwrap().to_log();
        for length in 1..=encoded.len() {
            let attached = AttachedEffects::from_log(encoded.slice(..length)).unwrap();
            let shards = Vec::from_iter(attached.sources().map(|it| it.source.0));
            assert_eq!(shards, [5, 6][..2 * length / encoded.len()]);
        }
    }
}
