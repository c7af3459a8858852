//! Pins the rows of edition 6 to those of version 0.6.0. During a rolling upgrade, one release subtracts what the other
//! has added, so both must derive the same bytes from each document.
//!
//! The code of 0.6.0 has computed the digests in `testdata/previous_release.txt`. Never record them with a later build.

use std::collections::BTreeMap;

use bytes::Bytes;
use serde_json::json;
use trivet_base::types::{Edition, Lookup};

use crate::{Definition, Effect, KeyFormat, MemoryView, Projector};

/// The values of fields, as JSON. The empty text stands for a missing field.
const VALUES: [&str; 26] = [
    "",
    "null",
    "true",
    "false",
    "0",
    "-0.0",
    "7",
    "42",
    "42.0",
    "4.2e1",
    "-2.50",
    "0.0033333333333333335",
    "18446744073709551617",
    "1e30",
    r#""""#,
    r#""42""#,
    r#""42.0""#,
    r#""9.90""#,
    r#"" Äb/1""#,
    r#""2026-03-02""#,
    r#""2026-03-02 00:00:00""#,
    r#""2026-03-02T01:00:00+01:00""#,
    r#""2026-03-01T23:30:00.50Z""#,
    r#"[42,null,"9.90",7.0]"#,
    "[]",
    r#"{"x":42}"#,
];
/// Expressions of one operand `A` or of two operands `A` and `B`, separated by semicolons.
const FORMS: &str = "A + B; A - B; A * B; A / B; A % B; A == B; A != B; A < B; A <= B; A >= B; A && B; A || B; \
    A in [B, 7]; !(A in B); A ? B : 1; A > 7 ? B : 'y'; coalesce(A, B); max(A, B); min([A, B]); avg([A, B]); \
    A.contains(B); A; !A; -A; A / 4; A / 4.0; A == null; A != null; A == 42; A != '42'; A > '2026-03-02'; \
    has(doc.a); has(doc.a.x); A.x; A[0]; {42: 'a', '42': 'b'}[A]; abs(A); bool(A); int(A); uint(A); double(A); \
    decimal(A); string(A); size(A); round(A, 1); sum(A); avg(A); max(A); type(A) == int; lower(A); upper(A); trim(A); \
    A.split('/')[0]; A.substring(1, 2); A.startsWith('4'); A.matches(r'^\\W?\\d'); date(A); date(A, 'Europe/Paris'); \
    timestamp(A).getHours('-01:30'); string(timestamp(A) + duration('1.5s')); A.exists(e, e == 42); \
    A.all(e, e != 7); A.exists_one(e, e > 7); size(A.filter(e, e != 42)); sum(A.map(e, e * 2)); \
    avg([A, B]) > 24; sum([A, B]) / 4 > 12; A / B > 0; A + B == 84; [A] == [B]; {'k': A} != {'k': B}; A[B]; \
    round(A, B); A.substring(B); date(A) == B; timestamp(A) <= B; int(A) == B; A.exists(e, e < B); 7 in [A, B]; \
    type(A * B) == int; abs(A) < B";
const DOCUMENTS_PER_TABLE: usize = 80;
const NESTED_EXPRESSIONS: usize = 100;

/// SplitMix64. The digests depend on its numbers, so no library may supply them.
struct Choices(u64);

impl Choices {
    fn pick<'a>(&mut self, options: &[&'a str]) -> &'a str {
        self.0 = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mixed = (self.0 ^ (self.0 >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        let mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        options[((mixed ^ (mixed >> 31)) % options.len() as u64) as usize]
    }

    fn document(&mut self) -> String {
        let items = [(); 3].map(|()| object(&[("a", self.pick(&VALUES)), ("n", self.pick(&VALUES[..14]))]));
        let items = format!("[{}]", items.join(","));
        object(&[
            ("u", self.pick(&["42", "42", "42.0", r#""42""#, r#""ana""#, "7", "null"])),
            ("a", self.pick(&VALUES)),
            ("b", self.pick(&VALUES)),
            ("n", self.pick(&VALUES[..18])),
            ("at", self.pick(&VALUES[19..23])),
            ("items", self.pick(&[&items, &items, &items, "[]", "null", "7"])),
        ])
    }
}

/// The number of some byte strings, and their FNV-1a hash.
fn digest(name: &str, parts: impl IntoIterator<Item = Bytes>) -> String {
    let mut count = 0;
    let mut hash = 0xcbf2_9ce4_8422_2325_u64;
    for part in parts {
        count += 1;
        for byte in (part.len() as u64).to_be_bytes().into_iter().chain(part) {
            hash = (hash ^ u64::from(byte)).wrapping_mul(0x0100_0000_01b3);
        }
    }
    format!("{hash:016x} {count:5} {name}")
}

fn object(fields: &[(&str, &str)]) -> String {
    let present = fields.iter().filter(|(_, value)| !value.is_empty());
    format!("{{{}}}", present.map(|(name, value)| format!("\"{name}\":{value}")).collect::<Vec<_>>().join(","))
}

fn definition(text: &str) -> Definition {
    let stored = Definition::parse(text).and_then(|parsed| parsed.for_edition(Edition::Previous));
    stored.unwrap_or_else(|error| panic!("{text}: {error}"))
}

/// The effects of the documents on views that have the expression as a condition, as a tag and as a field.
fn effects_of(expression: &str, documents: &[String]) -> Vec<Bytes> {
    let mut all = Vec::new();
    for source in [
        json!({"table": "t", "partition_by": [], "where": expression, "include": ["a"]}),
        json!({"table": "t", "partition_by": {"x": expression}, "include": ["a"]}),
        json!({"table": "t", "partition_by": [], "fields": {"x": expression}, "include": ["x"]}),
    ] {
        let view = definition(&json!({"name": "v", "kind": "rekeyed", "sources": [source]}).to_string());
        let projector = Projector::compile(&view, Edition::Previous).expect(expression);
        for (number, document) in documents.iter().enumerate() {
            let projected = projector.effects(0, &number.to_be_bytes(), None, Some(document.as_bytes()));
            all.extend(projected.effects.iter().map(Effect::encode));
        }
    }
    all
}

fn digests_of_expressions() -> Vec<String> {
    let forms: Vec<&str> = FORMS.split("; ").collect();
    let fill = |form: &str, a: &str, b: &str| form.replace('A', a).replace('B', b);
    let mut digests = Vec::new();

    for form in &forms {
        let others = if fill(form, "A", "") == *form { &VALUES[..1] } else { &VALUES[..] };
        let pairs = VALUES.iter().flat_map(|a| others.iter().map(move |b| object(&[("a", a), ("b", b)])));
        digests.push(digest(form, effects_of(&fill(form, "doc.a", "doc.b"), &Vec::from_iter(pairs))));
    }

    let mut choices = Choices(1);
    let documents: Vec<String> = (0..20).map(|_| choices.document()).collect();
    let nested = (0..NESTED_EXPRESSIONS).flat_map(|_| {
        let [a, b] = ["doc.n", "doc.b"].map(|operand| format!("({})", fill(choices.pick(&forms), operand, "doc.u")));
        effects_of(&fill(choices.pick(&forms[..20]), &a, &b), &documents)
    });
    digests.push(digest("nested expressions", nested));
    digests
}

/// For each view: all its stored rows, the rows that readers get, and the ranges of lookups by its order.
fn digests_of_views() -> Vec<String> {
    let mut choices = Choices(2);
    let mut table = |name: &str| -> BTreeMap<Bytes, Bytes> {
        let mut row = |number: usize| match name {
            "counters" => (number.to_string().into(), choices.pick(&["3", "-1", "0", "1.5"]).into()),
            _ => (number.to_string().into(), choices.document().into()),
        };
        (0..DOCUMENTS_PER_TABLE).map(&mut row).chain([("bad".into(), "no JSON".into())]).collect()
    };
    let tables = BTreeMap::from(["orders", "lines", "counters"].map(|name| (name, table(name))));

    let of_view = |text: &str| {
        let definition = definition(text);
        let sources = definition.source_tables().into_iter().map(|name| tables[name].clone()).collect();
        let view = MemoryView::compute(&definition, Edition::Previous, sources).expect(text);
        let shown = view.rows().expect(text);
        assert!(!shown.is_empty(), "{text}");

        let format = KeyFormat::of(&definition).in_edition(Edition::Previous);
        let lookups = ["42", "42.0", "2026-03-02", "2026-03-02 00:00:00"]
            .into_iter()
            .flat_map(|text| [Lookup::of([text]), Lookup::of(["42"]).at_most("a", text)]);
        let ranges = lookups.filter_map(|lookup| format.range("v", &lookup).ok());

        let pairs = view.stored.0.clone().into_iter().chain(shown).chain(ranges);
        digest(&definition.name, pairs.flat_map(|(key, value)| [key, value]))
    };
    include_str!("../../testdata/previous_release.toml").split("\n\n").map(of_view).collect()
}

#[test]
fn the_rows_of_edition_6_are_those_of_the_previous_release() {
    let computed = [digests_of_expressions(), digests_of_views()].concat();
    let recorded: Vec<&str> = include_str!("../../testdata/previous_release.txt").lines().collect();

    let changed: Vec<&str> = computed.iter().map(String::as_str).filter(|line| !recorded.contains(line)).collect();
    assert!(changed.is_empty(), "these cases give other rows than in version 0.6.0:\n{}", changed.join("\n"));
    assert_eq!(computed.len(), recorded.len());
}
