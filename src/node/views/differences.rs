//! Finds the differences between the stored rows of a view's shard and the computed ones. Both come in ascending order
//! of their encoded keys.

use bytes::Bytes;
use trivet_base::keyspace::Layout;
use trivet_base::types::Result;
use trivet_projection::{Projector, StoredSum, Window, is_of_group};

use super::verify::{Difference, Pass, SAMPLES_MAX, ViewCheck};

/// The comparison of one shard in one pass.
pub(super) struct Differences {
    layout: Layout,
    only_groups: bool,
    /// The computed rows that are not compared yet.
    pub window: Window,
    /// The counts of rows and differences.
    pub check: ViewCheck,
    /// How many of the counted rows depend on all documents of their tag.
    pub group_rows: u64,
    /// In the first pass: the checksum of the stored rows.
    pub stored: Option<StoredSum>,
    /// For each row that differs: its encoded key, and the correct value or `None` if the row must not exist.
    pub wrong: Vec<(Bytes, Option<Bytes>)>,
}

impl Differences {
    /// Begins without findings.
    pub fn new(projector: &Projector, layout: Layout, window: Window, pass: &Pass) -> Differences {
        let stored = pass.is_first().then(|| StoredSum::new(projector.clone()));
        let check = ViewCheck::default();
        Differences { layout, only_groups: pass.only_groups, window, check, group_rows: 0, stored, wrong: Vec::new() }
    }

    /// Compares the next stored row.
    pub fn add_stored(&mut self, encoded: Bytes, value: Option<Bytes>) -> Result<()> {
        let key = self.layout.decode(&encoded)?;
        let is_single = !is_of_group(&key);
        if let Some(stored) = &mut self.stored {
            stored.add(&key, value.clone().unwrap_or_default())?;
        }
        if (is_single && self.only_groups) || self.window.end().is_some_and(|end| encoded >= *end) {
            return Ok(());
        }
        self.add_missing_before(&encoded)?;
        // No key lies between a key and that key with a zero byte appended.
        let expected = self.window.take_before(&[&encoded[..], &[0]].concat())?.map(|(_, value)| value);
        if expected.is_some() {
            self.count(&key);
        }
        match expected {
            None => self.note(&key, Difference::Invented, encoded, None),
            Some(_) if expected == value => {}
            Some(_) => self.note(&key, Difference::Other, encoded, expected),
        }
        Ok(())
    }

    /// Notes that the shard has no further row before this encoded key.
    pub fn add_missing_before(&mut self, before: &[u8]) -> Result<()> {
        while let Some((encoded, value)) = self.window.take_before(before)? {
            let key = self.layout.decode(&encoded)?;
            self.count(&key);
            self.note(&key, Difference::Missing, encoded, Some(value));
        }
        Ok(())
    }

    fn count(&mut self, key: &[u8]) {
        self.check.rows += 1;
        self.group_rows += u64::from(is_of_group(key));
    }

    fn note(&mut self, key: &[u8], difference: Difference, encoded: Bytes, value: Option<Bytes>) {
        match difference {
            Difference::Missing => self.check.missing += 1,
            Difference::Invented => self.check.invented += 1,
            Difference::Other => self.check.other += 1,
        }
        if self.check.samples.len() < SAMPLES_MAX {
            self.check.samples.push((key.to_vec(), difference));
        }
        self.wrong.push((encoded, value));
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use trivet_base::types::{Edition, Partitioning, TableId};
    use trivet_projection::{Definition, Recompute};

    use super::*;

    #[test]
    fn each_damaged_row_is_found_in_exactly_one_pass() {
        let text = "name = 'v'\nkind = 'aggregate'\n[[sources]]\ntable = 't'\npartition_by = 'user'\n\
                    [aggregates]\nmost = 'max(n)'";
        let definition = Definition::parse(text).expect("a definition");
        let projector = Projector::compile(&definition, Edition::NEWEST).expect("a definition");
        let layout = Layout { table: TableId(7), partitioning: Partitioning::Hash };
        let documents: Vec<_> =
            (0..12).map(|n| (format!("k{n}"), format!(r#"{{"user":{},"n":{n}}}"#, n % 3))).collect();
        let mut model = Recompute::compile(&definition, Edition::NEWEST).expect("a definition");
        documents.iter().for_each(|(key, value)| model.add(0, key.as_bytes(), value.as_bytes()).expect("added"));
        let right: BTreeMap<Bytes, Bytes> =
            model.rows().expect("rows").into_iter().map(|(key, value)| (layout.encode(&key), value)).collect();
        let keys: Vec<&Bytes> = right.keys().collect();
        for (number, bytes_max) in (0..keys.len()).flat_map(|number| [(number, 1), (number, 1_500), (number, 1 << 20)])
        {
            let mut stored = right.clone();
            stored.remove(keys[number]);
            stored.insert(keys[(number + 5) % keys.len()].clone(), "damaged".into());
            stored.insert(layout.encode(format!("{{{number}}}/invented").as_bytes()), "1".into());
            let (mut all, mut repaired, mut next) = (ViewCheck::default(), stored.clone(), Some(Bytes::new()));
            while let Some(start) = next {
                let pass = Pass { start, only_groups: false, bytes_max };
                let mut window = Window::new(projector.clone(), layout.clone(), pass.start.clone(), false, bytes_max);
                for (key, value) in &documents {
                    let parts = projector.contributions(0, key.as_bytes(), value.as_bytes()).expect("not bad");
                    parts.iter().for_each(|part| window.add(part, None));
                }
                next = window.end().cloned();
                let mut found = Differences::new(&projector, layout.clone(), window, &pass);
                for (key, value) in stored.range(pass.start.clone()..) {
                    found.add_stored(key.clone(), Some(value.clone())).expect("compared");
                }
                found.add_missing_before(b"\xff").expect("compared");
                for (key, value) in found.wrong {
                    match value {
                        Some(value) => repaired.insert(key, value),
                        None => repaired.remove(&key),
                    };
                }
                all.add(found.check);
            }
            assert_eq!(
                (all.rows, all.missing, all.invented, all.other),
                (right.len() as u64, 1, 1, 1),
                "{number}, {bytes_max}"
            );
            assert_eq!(repaired, right);
        }
    }
}
