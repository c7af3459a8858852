//! Joins the matches of a join value that fit into no list. Each match then gives each document a *piece*: a copy of the
//! document whose list has only that match. `for_each` makes the same of all pieces as of the whole list.

use std::collections::BTreeMap;

use bytes::Bytes;
use trivet_base::types::{RowPair, percent_encoded};

use super::matches::{JOINED_BYTES_MAX, JoinForm, Matches};
use crate::document::{marked_bad, marked_piece};
use crate::elements::ELEMENTS_MAX;

/// The documents of one join value in one snapshot.
#[derive(Clone, PartialEq, Eq)]
pub struct PieceOwners {
    name: String,
    keeps_bad: bool,
    bytes: usize,
    /// By key. `None` if they exceed the limits of a list too.
    documents: Option<BTreeMap<Bytes, Bytes>>,
}

impl PieceOwners {
    /// Begins without documents for the join of this name. `keeps_bad` is as for [`Matches::new`].
    pub fn new(name: &str, keeps_bad: bool) -> PieceOwners {
        PieceOwners { name: name.to_owned(), keeps_bad, bytes: 0, documents: Some(BTreeMap::new()) }
    }

    /// Whether further documents make no difference.
    pub fn is_full(&self) -> bool {
        self.documents.is_none()
    }

    /// Adds the next stored document.
    pub fn add(&mut self, key: &Bytes, stored: &Bytes) {
        let Some(documents) = &mut self.documents else { return };
        documents.insert(key.clone(), stored.clone());
        self.bytes += key.len() + stored.len();
        if documents.len() > ELEMENTS_MAX || self.bytes > JOINED_BYTES_MAX {
            self.bytes = 0;
            self.documents = None;
        }
    }

    /// The pieces of one match, by the keys of their documents. `rest` is the key of its row after the tag.
    fn pieces(&self, rest: &Bytes, stored: &[u8]) -> BTreeMap<Bytes, Bytes> {
        let Some(documents) = &self.documents else {
            let why = format!("join.{} has over {ELEMENTS_MAX} rows, or 1 MiB, on both sides for one value", self.name);
            return BTreeMap::from([(rest.clone(), marked_bad(&why, b"{}").into())]);
        };

        let mut single = Matches::new(&self.name, &JoinForm::Unlimited, self.keeps_bad);
        single.add(stored);
        let name = percent_encoded(rest);
        documents
            .iter()
            .map(|(key, document)| (key.clone(), marked_piece(&name, &single.join(document)).into()))
            .collect()
    }
}

/// The old and the new pieces of one match. A snapshot without `owners` has its matches in a list, and no pieces.
pub fn pieces_of(row: &RowPair, rest: &Bytes, old: Option<&PieceOwners>, new: Option<&PieceOwners>) -> Vec<RowPair> {
    let pieces = |owners: Option<&PieceOwners>, stored: &Option<Bytes>| {
        owners.zip(stored.as_ref()).map(|(owners, stored)| owners.pieces(rest, stored)).unwrap_or_default()
    };
    let old = pieces(old, &row.old);
    let mut new = pieces(new, &row.new);

    let mut pairs: Vec<_> =
        old.into_iter().map(|(key, old)| RowPair { new: new.remove(&key), old: Some(old), key }).collect();
    pairs.extend(new.into_iter().map(|(key, new)| RowPair { key, old: None, new: Some(new) }));
    pairs
}
