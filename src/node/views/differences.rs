//! Finds the differences between the stored rows of a view's shard and the computed ones. Both come in ascending order
//! of their encoded keys.

use bytes::Bytes;
use trivet_base::keyspace::Layout;
use trivet_base::types::Result;
use trivet_projection::{Suspects, Window};

use super::verify::{Difference, SAMPLES_MAX, ViewCheck};

/// The comparison of the suspect rows of one shard in one pass.
pub(super) struct Differences {
    layout: Layout,
    suspects: Suspects,
    /// The computed rows that are not compared yet.
    pub window: Window,
    /// The counts of differences.
    pub check: ViewCheck,
    /// For each row that differs: its encoded key, and the correct value or `None` if the row must not exist.
    pub wrong: Vec<(Bytes, Option<Bytes>)>,
}

impl Differences {
    /// Begins to compare the `suspects` of a shard with the computed rows in `window`.
    pub fn new(layout: Layout, window: Window, suspects: Suspects) -> Differences {
        Differences { layout, suspects, window, check: ViewCheck::default(), wrong: Vec::new() }
    }

    /// Compares the next stored row.
    pub fn add_stored(&mut self, encoded: Bytes, value: Option<Bytes>) -> Result<()> {
        let key = self.layout.decode(&encoded)?;
        let is_suspect = self.window.derives(&key) && self.suspects.contains(&key);
        if !is_suspect || self.window.end().is_some_and(|end| encoded >= *end) {
            return Ok(());
        }

        self.add_missing_before(&encoded)?;
        // No key lies between a key and that key with a zero byte appended.
        let expected = self.window.take_before(&[&encoded[..], &[0]].concat())?.map(|(_, value)| value);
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
            self.note(&key, Difference::Missing, encoded, Some(value));
        }
        Ok(())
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
    use trivet_projection::{Contribution, Definition, Projector, Recompute, StoredSum, ViewSum};

    use super::*;

    const LAYOUT: Layout = Layout { table: TableId(7), partitioning: Partitioning::Hash };

    /// An aggregate with three groups.
    struct View {
        projector: Projector,
        parts: Vec<Contribution>,
        right: BTreeMap<Bytes, Bytes>,
    }

    impl View {
        fn of(documents: u32) -> View {
            let text = "name = 'v'\nkind = 'aggregate'\n[[sources]]\ntable = 't'\npartition_by = 'user'\n\
                        [aggregates]\nmost = 'max(n)'";
            let definition = Definition::parse(text).unwrap();
            let projector = Projector::compile(&definition, Edition::Current).unwrap();

            let mut model = Recompute::compile(&definition, Edition::Current).unwrap();
            let mut parts = Vec::new();
            for n in 0..documents {
                let key = format!("k{n}");
                let value = format!(r#"{{"user":{},"n":{n}}}"#, n % 3);
                model.add(0, key.as_bytes(), value.as_bytes()).unwrap();
                parts.extend(projector.contributions(0, key.as_bytes(), value.as_bytes()).unwrap());
            }

            let right = model.rows().unwrap().into_iter().map(|(key, value)| (LAYOUT.encode(&key), value)).collect();
            View { projector, parts, right }
        }

        fn suspects(&self, stored: &BTreeMap<Bytes, Bytes>, buckets: usize) -> Suspects {
            let mut expected = ViewSum::new(self.projector.kind(), buckets);
            self.parts.iter().for_each(|part| expected.add(part));

            let mut sum = StoredSum::new(self.projector.clone(), buckets);
            stored.iter().for_each(|(key, value)| sum.add(&LAYOUT.decode(key).unwrap(), value.clone()).unwrap());
            sum.finish().unwrap().suspects(&expected)
        }

        /// Damages three rows that `number` chooses, and asserts that the search finds them. Returns its passes.
        fn passes(&self, number: usize, buckets: usize, bytes_max: usize) -> usize {
            let keys: Vec<&Bytes> = self.right.keys().collect();
            let mut stored = self.right.clone();
            stored.remove(keys[number]);
            stored.insert(keys[(number + 5) % keys.len()].clone(), "damaged".into());
            stored.insert(LAYOUT.encode(format!("{{{number}}}/invented").as_bytes()), "1".into());
            let suspects = self.suspects(&stored, buckets);

            let mut all = ViewCheck::default();
            let mut passes = 0;
            let mut next = Some(Bytes::new());
            while let Some(start) = next {
                let mut window = Window::new(self.projector.clone(), LAYOUT, start.clone(), false, bytes_max);
                self.parts.iter().for_each(|part| suspects.add_to(&mut window, part));
                next = window.end().cloned();
                passes += 1;

                let mut found = Differences::new(LAYOUT, window, suspects.clone());
                for (key, value) in stored.range(start..) {
                    found.add_stored(key.clone(), Some(value.clone())).unwrap();
                }
                found.add_missing_before(b"\xff").unwrap();
                for (key, value) in found.wrong {
                    stored.remove(&key);
                    stored.extend(value.map(|value| (key, value)));
                }
                all.add(found.check);
            }

            assert_eq!((all.missing, all.invented, all.other), (1, 1, 1), "{number}, {buckets}, {bytes_max}");
            assert_eq!(stored, self.right);
            passes
        }
    }

    #[test]
    fn each_damaged_row_is_found_in_exactly_one_pass() {
        let view = View::of(12);
        for number in 0..view.right.len() {
            for (buckets, bytes_max) in [(1, 1), (1, 1_500), (8, 1), (64, 1_500), (64, 1 << 20)] {
                view.passes(number, buckets, bytes_max);
            }
        }
    }

    #[test]
    fn one_pass_finds_a_few_damaged_rows_in_a_view_that_fills_many_windows() {
        let view = View::of(1_000);
        assert!(view.passes(500, 1, 10_000) > 20);
        assert_eq!(view.passes(500, 1_024, 10_000), 1);
    }
}
