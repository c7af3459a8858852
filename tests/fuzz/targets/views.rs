//! Fuzzes the definitions of views, and the projection of documents to changes of view rows (effects).
//!
//! An input is a definition in TOML or JSON, then a line `---`, then documents, one per line. A definition is accepted,
//! or refused with an error that a user can read. The JSON form, which the catalog stores, reads back as the same
//! definition.
//!
//! Effects stay the same when they are encoded and decoded, use only valid keys, and do not differ between two runs.
//! After any sequence of documents under one key, the view has the rows that the last document alone makes. After the
//! deletion of the key it has no rows, even if all effects were merged before they were applied.
#![no_main]

mod support;

use std::collections::BTreeMap;
use std::ops::Bound;

use bytes::Bytes;
use libfuzzer_sys::fuzz_target;
use trivet_base::types::{Edition, Reason, Result};
use trivet_projection::{
    Definition, Effect, GapSearch, Members, Projector, Recompute, VIEW_KEY_BYTES_MAX, apply, coalesce, hides,
};

/// Memory that every input may use, whatever its length. Expressions become trees, and a document is parsed to several
/// forms.
const CONSTANT: usize = 16 << 20;
/// Maximum number of documents in one input. Each is projected once per source.
const DOCUMENTS_MAX: usize = 6;
/// A key with all the characters that keys of views escape.
const KEY: &[u8] = b"o/1 {%}\xff";

fuzz_target!(|data: &[u8]| support::with_memory_limit(data, CONSTANT, check));

fn check(data: &[u8]) {
    let text = String::from_utf8_lossy(data);
    let (definition, documents) = text.split_once("\n---\n").unwrap_or((&text, ""));
    let definition = match Definition::parse(definition) {
        Ok(definition) => definition,
        Err(error) => {
            assert!(error.reason == Reason::InvalidRequest && !error.to_string().is_empty(), "{error:?}");
            return;
        }
    };
    let kept = definition.to_json();
    assert!(!kept.contains('\n'), "the stored form must have one line: {kept}");
    assert_eq!(Definition::parse(&kept).as_ref(), Ok(&definition), "{kept}");
    assert!(!definition.source_tables().is_empty());
    let documents: Vec<&[u8]> = documents.lines().take(DOCUMENTS_MAX).map(str::as_bytes).collect();
    for edition in [Edition::Previous, Edition::Current] {
        // An expression can name an unknown time zone.
        let projector = match Projector::compile(&definition, edition) {
            Ok(projector) => projector,
            Err(error) => {
                assert!(error.reason == Reason::InvalidRequest, "{error:?}");
                continue;
            }
        };
        if Recompute::compile(&definition, edition).is_err() {
            continue;
        }
        for source in 0..definition.sources.len() {
            follow((&definition, edition), &projector, source, &documents);
        }
        // A source number that the definition does not have gives no effects.
        let nothing = projector.effects(definition.sources.len(), KEY, None, documents.first().copied());
        assert!(nothing.effects.is_empty() && nothing.bad.is_none());
    }
}

/// Projects the successive documents of one key, and finally its deletion.
fn follow((definition, edition): (&Definition, Edition), projector: &Projector, source: usize, documents: &[&[u8]]) {
    let (mut rows, mut gathered) = (Rows::default(), Vec::new());
    let mut before = None;
    for after in documents.iter().copied().map(Some).chain([None]) {
        let projected = projector.effects(source, KEY, before, after);
        assert_eq!(projected, projector.effects(source, KEY, before, after), "two projections must be equal");
        assert!(projected.bad.is_none() || after.is_some());
        if let Some(after) = after {
            let alone = projector.effects(source, KEY, None, Some(after));
            let tag = projector.tag_of(source, KEY, after);
            let is_gap = |effect: &Effect| GapSearch::default().add(&effect.key(), b"").is_some();
            let has_rows =
                alone.effects.iter().any(|effect| !is_counted_omission(projector, effect) && !is_gap(effect));
            assert_eq!(matches!(tag, Ok(Some(_))), has_rows);
            assert_eq!(tag.err(), alone.bad, "both must describe a bad document alike");
            assert!(alone.bad.is_none() || !has_rows);
        }
        for effect in &projected.effects {
            assert_eq!(Effect::decode(effect.encode()).as_ref(), Ok(effect));
            let key = effect.key();
            assert!(key.starts_with(b"{") && key.len() <= VIEW_KEY_BYTES_MAX, "{key:?}");
            assert_eq!(hides(&[b"{", &effect.tag[..], b"}"].concat()), is_counted_omission(projector, effect));
        }
        rows.carry_out(&projected.effects);
        gathered.extend(projected.effects);
        let mut alone = Recompute::compile(definition, edition).expect("an accepted definition can be compiled");
        after.into_iter().for_each(|after| alone.add(source, KEY, after).expect("rows in memory can be read"));
        assert_eq!(rows.0, alone.rows().expect("rows in memory can be read"), "{:?} after {:?}", after, before);
        before = after;
    }
    let mut folded = Rows::default();
    folded.carry_out(&coalesce(gathered));
    assert_eq!(folded.0, BTreeMap::new(), "the deletion must leave no rows");
}

fn is_counted_omission(projector: &Projector, effect: &Effect) -> bool {
    projector.omissions_key() == Some(effect.key())
}

/// Rows of a view in memory.
#[derive(Default)]
struct Rows(BTreeMap<Bytes, Bytes>);

impl Rows {
    fn carry_out(&mut self, effects: &[Effect]) {
        for (key, value) in apply(effects, self).expect("rows in memory can be read") {
            match value {
                Some(value) => self.0.insert(key, value),
                None => self.0.remove(&key),
            };
        }
    }
}

impl Members for Rows {
    fn get(&self, key: &[u8]) -> Result<Option<Bytes>> {
        Ok(self.0.get(key).cloned())
    }

    fn first(&self, prefix: &[u8], beyond: Option<&[u8]>) -> Result<Option<(Bytes, Bytes)>> {
        let from = beyond.map_or(Bound::Included(prefix), Bound::Excluded);
        let found = self.0.range::<[u8], _>((from, Bound::Unbounded)).find(|(key, _)| key.starts_with(prefix));
        Ok(found.map(|(key, value)| (key.clone(), value.clone())))
    }

    fn last(&self, prefix: &[u8], before: Option<&[u8]>) -> Result<Option<(Bytes, Bytes)>> {
        let to = before.map_or(Bound::Unbounded, Bound::Excluded);
        let mut found = self.0.range::<[u8], _>((Bound::Unbounded, to)).rev();
        Ok(found.find(|(key, _)| key.starts_with(prefix)).map(|(key, value)| (key.clone(), value.clone())))
    }
}
