//! Compares a table with the target of its link, while the link continues.
//!
//! Between two deliveries, the verifier compares a page of current rows, or looks up a page of the target's keys. A
//! difference may be a change that is still on its way, so its key only becomes a *suspect*, and the verifier takes a
//! snapshot. The difference counts if the link passes that snapshot without writing the key.

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;
use trivet_base::types::{Difference, Reason, Result, Timestamp, Verification};
use trivet_client::bulk::PageReader;
use trivet_client::{Client, Table};

use crate::reader::read_failure;
use crate::record::Record;
use crate::sink::{Context, Failure, Refused, TableSink, TargetKey};

/// With this many suspects, the verifier waits for the link.
const SUSPECTS_MAX: usize = 20_000;
/// Number of keys that are looked up together. Each value can have a megabyte.
const LOOKUP_KEYS_MAX: usize = 128;

/// Finds the rows that only the target has.
pub struct ExtraRowFinder {
    table: Table,
    context: Context,
    after: Option<TargetKey>,
}

impl ExtraRowFinder {
    /// Compares with this table, at its read level.
    pub fn new(table: Table, context: &Context) -> ExtraRowFinder {
        ExtraRowFinder { table, context: context.clone(), after: None }
    }

    /// Returns the extra rows of the target's next page, or `None` at its end.
    pub async fn next(&mut self, target: &mut dyn TableSink) -> Result<Option<Vec<TargetKey>>, Failure> {
        let mut listed = target.keys(self.after.as_ref()).await?;
        let Some(last) = listed.last() else { return Ok(None) };
        self.after = Some(last.clone());

        let mut keys: Vec<Bytes> = listed.iter().filter_map(|row| row.key.clone()).collect();
        let twins: BTreeMap<Bytes, Bytes> =
            keys.iter().filter_map(|key| Some((key.clone(), target.twin(key)?))).collect();
        keys.extend(twins.values().cloned());

        let present = self.present(&keys).await.map_err(|error| read_failure(&error, &self.context))?;
        let has_twin = |key: &Bytes| twins.get(key).is_some_and(|twin| present.get(twin) == Some(&true));
        listed.retain_mut(|row| {
            row.key.take_if(|key| !present.contains_key(&*key));
            row.key.as_ref().is_none_or(|key| !present[key] && !has_twin(key))
        });
        Ok(Some(listed))
    }

    /// Whether the table has each key. Omits the keys that are too large for it.
    async fn present<'a>(&self, keys: &'a [Bytes]) -> Result<BTreeMap<&'a Bytes, bool>> {
        let mut parts = Vec::from_iter(keys.chunks(LOOKUP_KEYS_MAX));
        let mut present = BTreeMap::new();
        while let Some(part) = parts.pop() {
            match self.table.batch_get(part).await {
                Ok(rows) => present.extend(part.iter().zip(rows).map(|(key, row)| (key, row.body.is_some()))),
                Err(error) if error.reason != Reason::KeyTooLarge => return Err(error),
                Err(_) if part.len() > 1 => parts.extend(part.chunks(1)),
                Err(_) => {}
            }
        }
        Ok(present)
    }
}

enum Pass {
    /// Compares the table's rows after this cursor.
    Rows(Option<Bytes>),
    Extras,
    Ended,
}

/// A running verification. It advances page by page between the deliveries of its link.
pub struct Verifier {
    /// The result so far.
    pub found: Verification,
    client: Client,
    pass: Pass,
    extras: ExtraRowFinder,
    suspects: BTreeMap<Bytes, (Difference, Timestamp)>,
}

impl Verifier {
    /// Begins a verification of this link.
    pub fn new(client: &Client, context: &Context) -> Verifier {
        let found = Verification::default();
        let extras = ExtraRowFinder::new(client.table(&*context.link.from.table), context);
        Verifier { found, client: client.clone(), pass: Pass::Rows(None), extras, suspects: BTreeMap::new() }
    }

    /// Notes that the target has these records, except for the refused ones.
    pub fn delivered(&mut self, records: &[Record], refused: &[Refused]) {
        let key = |index: usize| if let Record::Row(row) = &records[index] { Some(&row.key) } else { None };
        let refused: BTreeSet<&Bytes> = refused.iter().filter_map(|row| key(row.index)).collect();
        for written in (0..records.len()).filter_map(key).filter(|key| !refused.contains(key)) {
            self.suspects.remove(written);
        }
    }

    /// Compares a page with a target that has all changes up to `delivered`. Returns false if it must wait for the link.
    pub async fn step(&mut self, target: &mut dyn TableSink, delivered: Timestamp) -> Result<bool, Failure> {
        // A suspect counts once the link has passed its snapshot without writing its key.
        self.suspects.retain(|key, &mut (difference, snapshot)| {
            if snapshot <= delivered {
                self.found.note(difference, key);
            }
            snapshot > delivered
        });

        let differences = match &self.pass {
            _ if self.suspects.len() >= SUSPECTS_MAX => return Ok(false),
            Pass::Rows(cursor) => self.compare_rows(target, cursor.clone()).await?,
            Pass::Extras => self.find_extras(target).await?,
            Pass::Ended => return Ok(false),
        };

        if !differences.is_empty() {
            let ExtraRowFinder { table, context, .. } = &self.extras;
            let snapshot =
                self.client.snapshot(&[table.name()]).await.map_err(|error| read_failure(&error, context))?;
            self.suspects.extend(differences.into_iter().map(|(key, difference)| (key, (difference, snapshot))));
        }
        Ok(true)
    }

    /// Whether the result is complete.
    pub fn has_ended(&self) -> bool {
        matches!(self.pass, Pass::Ended) && self.suspects.is_empty()
    }

    async fn compare_rows(
        &mut self,
        target: &mut dyn TableSink,
        cursor: Option<Bytes>,
    ) -> Result<Vec<(Bytes, Difference)>, Failure> {
        let ExtraRowFinder { table, context, .. } = &self.extras;
        let page = PageReader::new(table.clone()).page(cursor).await;
        let (rows, next) = page.map_err(|error| read_failure(&error, context))?;

        self.pass = if next.is_some() { Pass::Rows(next) } else { Pass::Extras };
        self.found.rows += rows.len() as u64;
        target.compare(&rows).await
    }

    async fn find_extras(&mut self, target: &mut dyn TableSink) -> Result<Vec<(Bytes, Difference)>, Failure> {
        let Some(extras) = self.extras.next(target).await? else {
            self.pass = Pass::Ended;
            return Ok(Vec::new());
        };

        // No change can reach a row without a key.
        for row in extras.iter().filter(|row| row.key.is_none()) {
            self.found.note(Difference::Extra, &row.columns.join(&b','));
        }
        Ok(extras.into_iter().filter_map(|row| Some((row.key?, Difference::Extra))).collect())
    }
}
