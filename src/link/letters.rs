//! Dead letters: the keys whose newest record the target has refused, or whose row a source cannot deliver.
//!
//! A dead letter has no value, so it is small and cannot bring an old value back. It disappears when the target accepts
//! the same or a newer version of its key, or the end of a newer sweep.

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;
use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};
use trivet_base::types::{Error, LINKS_TABLE, LinkId, Result, Row, ScanBounds, Timestamp, Versioned, hex_bytes};
use trivet_client::Client;

use crate::record::Record;
use crate::sink::Refused;

/// Maximum number of dead letters of one link.
pub const LETTERS_MAX: usize = 10_000;
/// The names of the rows of dead letters begin with this.
const PREFIX: &str = "bad/";

/// A row that a link could not copy.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct DeadLetter {
    /// The key of the row.
    #[serde(with = "hex_bytes")]
    pub key: Vec<u8>,
    /// The version of the refused record, or that of the fed table when the link met the row.
    pub version: Timestamp,
    /// What is wrong with it.
    pub reason: String,
    /// For a row of a database: its server and its table.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub from: Option<String>,
    /// In a link with `tables`: Trivet's table.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub table: Option<String>,
    /// Whether the link tries the row again by itself.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_retried: bool,
}

/// The id that distinguishes the dead letter of a key from all others of its link.
pub fn letter_id(table: Option<&str>, key: &[u8]) -> Vec<u8> {
    table.map_or_else(|| key.to_vec(), |table| [table.as_bytes(), b"\0", key].concat())
}

impl DeadLetter {
    fn id(&self) -> Vec<u8> {
        letter_id(self.table.as_deref(), &self.key)
    }

    /// The record that repeats this one, given the key's current value. `None` if that is newer: the link sends it in
    /// its turn, which keeps the versions of the key in order.
    pub(crate) fn repetition(&self, current: Option<Versioned>) -> Option<Record> {
        if current.as_ref().is_some_and(|current| current.timestamp > self.version) {
            return None;
        }
        let (value, expires_ms) = current.map_or((None, None), |current| (Some(current.value), current.expires_ms));
        Some(Record::Row(Row { key: self.key.clone().into(), timestamp: self.version, value, expires_ms }))
    }
}

/// Reads the dead letters of a link, ordered by table and key.
pub async fn dead_letters(client: &Client, link: LinkId) -> Result<Vec<DeadLetter>> {
    let scan = client.table(LINKS_TABLE).scan(ScanBounds::Prefix(link.key(PREFIX)));
    let decode = |row: Row| {
        serde_json::from_slice::<DeadLetter>(&row.value.unwrap_or_default()).map_err(|_| {
            let key = String::from_utf8_lossy(&row.key);
            Error::invalid(format!("the row {key} of {LINKS_TABLE} is no dead letter: delete it"))
        })
    };

    // An interrupted save can leave letters that it was about to remove.
    let rows = scan.limit(2 * LETTERS_MAX as u64).collect().await?;
    let mut letters = rows.into_iter().map(decode).collect::<Result<Vec<_>>>()?;
    letters.sort_by_cached_key(DeadLetter::id);
    Ok(letters)
}

/// The key of the row that stores the dead letter of `key`. It has a hash, because `key` may have the maximum length.
pub fn row_key(link: LinkId, key: &[u8]) -> Bytes {
    link.key(&format!("{PREFIX}{}", hex_bytes::encode(&Sha256::digest(key))))
}

/// The dead letters of a running link, by their [ids](letter_id).
#[derive(Default)]
pub struct Letters {
    by_key: BTreeMap<Vec<u8>, DeadLetter>,
    unsaved: BTreeSet<Vec<u8>>,
    is_saving: bool,
}

impl Letters {
    /// Begins with the saved letters.
    pub fn new(saved: Vec<DeadLetter>) -> Letters {
        Letters { by_key: saved.into_iter().map(|letter| (letter.id(), letter)).collect(), ..Letters::default() }
    }

    /// All letters, ordered by key.
    pub fn all(&self) -> impl ExactSizeIterator<Item = &DeadLetter> {
        self.by_key.values()
    }

    /// Notes what the target did with these records. Returns false if [`LETTERS_MAX`] left a refusal unrecorded.
    pub fn note(&mut self, records: &[Record], refused: Vec<Refused>) -> bool {
        let mut reasons: BTreeMap<usize, Refused> = refused.into_iter().map(|row| (row.index, row)).collect();
        let mut is_complete = true;
        for (index, record) in records.iter().enumerate() {
            match record {
                Record::Row(row) => is_complete &= self.note_row(row, reasons.remove(&index)),
                Record::SweepBegin(_) => {}
                Record::SweepEnd(version) => self.retain(|letter| letter.version >= *version),
            }
        }
        assert!(reasons.is_empty(), "a sink refuses only rows that it was given");
        is_complete
    }

    fn note_row(&mut self, row: &Row, refusal: Option<Refused>) -> bool {
        let key = &row.key[..];
        let version = row.timestamp;
        match refusal {
            // The record is a repetition from before the letter.
            _ if self.by_key.get(key).is_some_and(|letter| letter.version > version) => {}
            Some(Refused { reason, is_retried, .. }) => {
                return self.add(DeadLetter {
                    key: key.to_vec(),
                    version,
                    reason,
                    from: None,
                    table: None,
                    is_retried,
                });
            }
            None => self.remove(key, None),
        }
        true
    }

    /// Whether a key has a letter.
    pub fn contains(&self, key: &[u8]) -> bool {
        self.by_key.contains_key(key)
    }

    /// Adds or replaces the letter of a key. Returns false if [`LETTERS_MAX`] prevents that.
    pub fn add(&mut self, letter: DeadLetter) -> bool {
        let id = letter.id();
        let fits = self.by_key.len() < LETTERS_MAX || self.contains(&id);
        if fits {
            self.unsaved.insert(id.clone());
            self.by_key.insert(id, letter);
        }
        fits
    }

    /// Removes the letter of a key, unless it is about a row of another source table.
    pub fn remove(&mut self, key: &[u8], from: Option<&str>) {
        if self.by_key.get(key).is_some_and(|letter| letter.from.as_deref() == from) {
            self.by_key.remove(key);
            self.unsaved.insert(key.to_vec());
        }
    }

    /// Removes the letters that fail a test.
    pub fn retain(&mut self, stays: impl Fn(&DeadLetter) -> bool) {
        self.unsaved.extend(self.by_key.values().filter(|letter| !stays(letter)).map(DeadLetter::id));
        self.by_key.retain(|_, letter| stays(letter));
    }

    /// Gives each letter the table that `assign` returns for its present one, or removes it.
    pub fn reassign(&mut self, assign: impl Fn(Option<&str>) -> Option<Option<String>>) {
        let stays = |letter: &DeadLetter| assign(letter.table.as_deref()).as_ref() == Some(&letter.table);
        let moved: Vec<DeadLetter> = self.all().filter(|letter| !stays(letter)).cloned().collect();
        self.retain(stays);
        for letter in moved {
            if let Some(table) = assign(letter.table.as_deref()) {
                self.add(DeadLetter { table, ..letter });
            }
        }
    }

    /// Whether the stored letters may differ from these.
    pub fn are_unsaved(&self) -> bool {
        self.is_saving || !self.unsaved.is_empty()
    }

    /// Notes that the result of [`Letters::take_unsaved`] is stored.
    pub fn note_saved(&mut self) {
        self.is_saving = false;
    }

    /// The keys that have changed since the last call, each with its letter if it has one.
    pub fn take_unsaved(&mut self) -> Vec<(Vec<u8>, Option<DeadLetter>)> {
        self.is_saving = self.are_unsaved();
        let with_letter = |key: Vec<u8>| (key.clone(), self.by_key.get(&key).cloned());
        std::mem::take(&mut self.unsaved).into_iter().map(with_letter).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn row(key: u64, version: u64) -> Record {
        Record::Row(Row { key: key.to_string().into(), timestamp: Timestamp(version), value: None, expires_ms: None })
    }

    fn refusals(indexes: impl Iterator<Item = usize>) -> Vec<Refused> {
        indexes.map(|index| Refused::bad_row(index, "422".into())).collect()
    }

    #[test]
    fn the_saved_letters_are_the_keys_whose_last_record_was_refused_despite_crashes() {
        for seed in 0..300_u64 {
            let mut step = 0;
            let mut draw = |below: usize| {
                step += 1;
                usize::from(Sha256::digest(format!("{seed} {step}"))[0]) % below
            };
            let mut model = BTreeMap::new();
            let mut records = Vec::new();
            let mut is_bad = Vec::new();
            for version in 1..60 {
                let key = draw(6) as u64;
                let kind = draw(30);
                records.push(if kind == 0 { Record::SweepEnd(Timestamp(version)) } else { row(key, version) });
                is_bad.push(kind > 15);
                model.retain(|other, _| kind != 0 && *other != key);
                model.extend((kind > 15).then_some((key, version)));
            }

            let mut letters = Letters::default();
            let mut saved = BTreeMap::new();
            let mut sent = 0;
            let mut saved_position = 0;
            while saved_position < records.len() {
                let end = records.len().min(sent + draw(8));
                assert!(letters.note(&records[sent..end], refusals((0..end - sent).filter(|at| is_bad[sent + at]))));
                sent = end;
                let crashes = draw(4) == 0;
                for (key, letter) in letters.take_unsaved().into_iter().take(if crashes { draw(4) } else { 99 }) {
                    saved.insert(key, letter);
                }
                if crashes {
                    letters = Letters::new(saved.values().flatten().cloned().collect());
                    sent = saved_position;
                }
                saved_position = sent;
            }

            let found = saved.into_values().flatten().map(|letter| (u64::from(letter.key[0] - b'0'), letter.version.0));
            assert_eq!(found.collect::<BTreeMap<_, _>>(), model, "seed {seed}");
        }
    }

    #[test]
    fn a_refusal_beyond_the_limit_is_reported() {
        let records: Vec<Record> = (0..LETTERS_MAX as u64).map(|key| row(key, 1)).collect();
        let mut letters = Letters::default();
        assert!(letters.note(&records, refusals(0..LETTERS_MAX)));
        assert!(letters.note(&[row(0, 2)], refusals(0..1)), "a key that has a letter needs no second one");
        assert!(!letters.note(&[row(u64::MAX, 2)], refusals(0..1)));
        assert_eq!(letters.all().len(), LETTERS_MAX);
    }

    #[test]
    fn a_repetition_has_the_current_value_unless_a_newer_change_follows() {
        let letter = DeadLetter {
            key: b"1".to_vec(),
            version: Timestamp(5),
            reason: String::new(),
            from: None,
            table: None,
            is_retried: false,
        };
        let current =
            |version| Some(Versioned { timestamp: Timestamp(version), value: "v".into(), expires_ms: Some(9) });
        let put = Row { key: "1".into(), timestamp: Timestamp(5), value: Some("v".into()), expires_ms: Some(9) };
        assert_eq!(letter.repetition(current(3)), Some(Record::Row(put)));
        assert_eq!(letter.repetition(current(6)), None);
        assert_eq!(letter.repetition(None), Some(row(1, 5)));
    }
}
