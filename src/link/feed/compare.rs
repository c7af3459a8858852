//! Compares rows of the sources with the table, and repairs or counts the differences.
//!
//! A difference counts only if its key has no version after the snapshot that preceded the read. Otherwise the log has
//! changed the key, and the row that was read may be the older one.

use bytes::Bytes;
use futures::{StreamExt, TryStreamExt, stream};
use trivet_base::types::{Difference, Timestamp, Verification};

use super::origins::KeyEdit;
use super::writer::{FeedWriter, StoredValues};
use crate::context::Failure;
use crate::source::{SourceKey, SourceRow};

/// Maximum number of histories that are read at once.
const HISTORIES_MAX: usize = 64;

/// What a source table had under a key.
pub struct RowFinding {
    /// The number of the source table.
    pub table: usize,
    /// The key in Trivet, or a description of a row that has no valid key.
    pub key: SourceKey,
    /// The document, none, or why the row is bad.
    pub value: Result<Option<Bytes>, String>,
}

/// A key to look up in a source table.
#[derive(Clone)]
pub struct KeyProbe {
    /// The number of the source table. `None` if the document comes from no table of the link.
    pub table: Option<usize>,
    /// The key of the row in Trivet.
    pub key: Bytes,
    /// A document with the primary key of the row.
    pub document: Bytes,
}

impl RowFinding {
    fn document(&self) -> Option<&Bytes> {
        self.value.as_ref().ok()?.as_ref()
    }
}

impl FeedWriter<'_> {
    /// The finding that a table has this row.
    pub fn finding(&self, table: usize, mut row: SourceRow) -> RowFinding {
        self.screen(&mut row);
        RowFinding { table, key: row.key, value: row.value.map(Some) }
    }

    async fn read_for(&self, findings: &[RowFinding]) -> Result<StoredValues, Failure> {
        self.read(findings.iter().filter_map(|finding| finding.key.valid()).cloned().collect()).await
    }

    /// Corrects the table. Returns the number of corrected rows, and the keys that still differ because of a later
    /// version. With several tables, the sweep must read these again: the version may come from another table.
    pub async fn repair(
        &mut self,
        findings: Vec<RowFinding>,
        seen: Timestamp,
    ) -> Result<(u64, Vec<KeyProbe>), Failure> {
        let (mut corrected, others) = self.insert_new(findings).await?;

        let mut findings = &others[..];
        let mut probes = Vec::new();
        while !findings.is_empty() {
            let slice = &findings[..findings.len().min(self.slice_rows())];
            let mut stored = self.read_for(slice).await?;
            let mut done = 0;
            let mut is_whole = true;
            while done < slice.len() && !self.is_full() {
                is_whole &= self.add_repair(&slice[done], &stored, seen)?;
                done += 1;
            }

            let mut written = self.batch.rows.clone();
            self.batch.seen = Some(seen);
            // A read does not show deletions, so only the shard knows all later versions.
            is_whole &= self.flush().await?;
            if !is_whole {
                stored = self.read_for(&slice[..done]).await?;
                written.retain(|key, value| self.value(&stored, key) == value.as_ref());
                probes.extend(slice[..done].iter().filter_map(|finding| self.probe(finding, &stored)));
                self.flush().await?;
            }

            corrected += written.len() as u64;
            findings = &findings[done..];
        }
        Ok((corrected, probes))
    }

    /// Writes the rows whose keys are known to have no version. Returns their number, and the other findings.
    async fn insert_new(&mut self, findings: Vec<RowFinding>) -> Result<(u64, Vec<RowFinding>), Failure> {
        let mut inserted = 0;
        let mut others = Vec::new();
        for finding in findings {
            let is_new = self.written.as_ref().is_some_and(|written| written.lacks(finding.key.as_bytes()));
            match finding {
                RowFinding { key: SourceKey::Valid(key), value: Ok(value @ Some(_)), .. } if is_new => {
                    self.push(key, KeyEdit { value, ..KeyEdit::default() });
                    inserted += 1;
                }
                other => others.push(other),
            }
            if self.is_full() {
                self.flush().await?;
            }
        }

        self.flush().await?;
        Ok((inserted, others))
    }

    /// Adds the correction of a key to the open batch. Returns false if a later version prevents that.
    fn add_repair(&mut self, finding: &RowFinding, stored: &StoredValues, seen: Timestamp) -> Result<bool, Failure> {
        let later = stored.get(finding.key.as_bytes()).filter(|stored| stored.timestamp > seen);
        if let Err(reason) = &finding.value
            && !self.origins.holders(later.map(|later| &later.value)).contains(&finding.table)
        {
            self.has_bad_row |= self.add_letter(finding.table, &finding.key, reason)?;
        }

        let Some(key) = finding.key.valid() else { return Ok(true) };
        let value = self.value(stored, key);
        self.check_same_row(key, value, finding.document())?;

        let edit = self.origins.edit(value, finding.table, finding.document(), false);
        // A client can have set a time to live before the link was created.
        if edit.value.as_ref() == value && stored.get(key).is_none_or(|stored| stored.expires_ms.is_none()) {
            return Ok(true);
        }
        if later.is_none() {
            self.note_replaced(stored, key, finding.value == Ok(None));
            self.push(key.clone(), edit);
        }
        Ok(later.is_none())
    }

    /// What to read again, if the key still differs. Another table can keep changing its own row with this key, so that
    /// no round would succeed. Such a key joins the open batch as an orphan instead.
    fn probe(&mut self, finding: &RowFinding, stored: &StoredValues) -> Option<KeyProbe> {
        let table = finding.table;
        let key = finding.key.valid()?.clone();
        let value = self.value(stored, &key);
        let may_be_of_another_row = self.origins.are_several() || (value.is_none() && self.may_be_shared(&key));
        if !may_be_of_another_row {
            return None;
        }

        let edit = self.origins.edit(value, table, finding.document(), false);
        let document = finding.document().or(value).filter(|_| edit.value.as_ref() != value)?.clone();
        let is_of_another_table = self.origins.holders(value).first().is_some_and(|owner| *owner != table);
        if !is_of_another_table || finding.value.is_err() || self.is_full() {
            return Some(KeyProbe { table: Some(table), key, document });
        }

        let edit = KeyEdit { value: value.cloned(), orphans: vec![(table, document)], ..edit };
        self.push(key, edit);
        None
    }

    /// Counts the differences. A row is also missing if the row of another table has its key.
    pub async fn verify(
        &self,
        findings: &[RowFinding],
        seen: Timestamp,
        result: &mut Verification,
    ) -> Result<(), Failure> {
        for slice in findings.chunks(self.slice_rows()) {
            let stored = self.read_for(slice).await?;
            let mut absent = Vec::new();
            for finding in slice {
                let key = finding.key.as_bytes();
                let is_reported = finding.value.is_err() && self.has_letter(key);
                result.rows += u64::from(finding.value != Ok(None));
                match (finding.key.valid(), stored.get(key)) {
                    _ if is_reported => {}
                    (None, _) => result.note(Difference::Missing, key),
                    (Some(key), None) if finding.value != Ok(None) => absent.push(self.unless_changed(key, seen)),
                    (Some(_), Some(stored)) if stored.timestamp <= seen => {
                        self.difference(finding, &stored.value).into_iter().for_each(|kind| result.note(kind, key));
                    }
                    (Some(_), _) => {}
                }
            }

            // A read does not show deletions. The history tells whether the log has just deleted a key.
            let missing: Vec<_> = stream::iter(absent).buffered(HISTORIES_MAX).try_collect().await?;
            missing.into_iter().flatten().for_each(|key| result.note(Difference::Missing, &key));
        }
        Ok(())
    }

    fn difference(&self, finding: &RowFinding, value: &Bytes) -> Option<Difference> {
        if finding.document() == Some(value) {
            return None;
        }

        let edit = self.origins.edit(Some(value), finding.table, finding.document(), false);
        let differs = edit.value.as_ref() != Some(value);
        match finding.value {
            Ok(None) => differs.then_some(Difference::Extra),
            _ if self.origins.holders(Some(value)).first() != Some(&finding.table) => Some(Difference::Missing),
            _ => differs.then_some(Difference::Different),
        }
    }

    /// The key, if it has no version after `seen`.
    async fn unless_changed(&self, key: &Bytes, seen: Timestamp) -> Result<Option<Bytes>, Failure> {
        let newest = self.table.history_page(key.clone(), None, 1).await?.body.rows;
        Ok(newest.iter().all(|version| version.timestamp <= seen).then(|| key.clone()))
    }
}
