//! Holds docs/reference/views.md against the code: the page lists exactly the names that a definition can use, and its
//! examples give the results that it shows.

use std::collections::BTreeMap;
use std::fmt::Debug;

use bytes::Bytes;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};
use trivet_base::types::{Edition, Result, SHARDS_MAX};

use crate::aggregates::NAMES;
use crate::definition::{AGGREGATES_MAX, PATH_BYTES_MAX, SOURCES_MAX};
use crate::expression::FUNCTIONS;
use crate::expression::{DEPTH_MAX, EXPRESSION_BYTES_MAX, NESTING_MAX};
use crate::source::PARTITION_VALUES_MAX;
use crate::{BadDocuments, DEFINITION_BYTES_MAX, Definition, Fetch, Join, Kind, MemoryView, Source};

const PAGE: &str = include_str!("../../../docs/reference/views.md");

/// The sections that list functions.
const FUNCTION_SECTIONS: [&str; 5] =
    ["Texts and fields", "Lists", "Numbers", "Conversions", "Timestamps and durations"];
/// The macros of CEL. The crate `cel` keeps its own list private.
const MACROS: [&str; 7] = ["has", "all", "exists", "exists_one", "existsOne", "filter", "map"];
/// The number in the key of a section's first document, `order/7`.
const FIRST_ORDER: usize = 7;

/// The text between this heading and the next one.
fn section(heading: &str) -> &'static str {
    let (_, rest) = PAGE.split_once(&format!("# {heading}\n")).unwrap_or_else(|| panic!("no heading '{heading}'"));
    rest.split_once("\n##").map_or(rest, |(text, _)| text)
}

/// The cells in each row of a section's table, without its head.
fn rows(heading: &str) -> Vec<Vec<&'static str>> {
    let table = section(heading).lines().skip_while(|line| !line.starts_with('|')).take_while(|line| !line.is_empty());
    let lines = table.filter_map(|line| line.strip_prefix("| ")?.strip_suffix(" |"));
    let rows: Vec<Vec<&str>> = lines.skip(1).map(|line| line.split(" | ").collect()).collect();
    assert!(!rows.is_empty(), "'{heading}' has no table");
    rows
}

fn code(cell: &str) -> &str {
    cell.trim_matches('`')
}

/// The last two columns of a section's table: an example and its result.
fn examples(heading: &str) -> Vec<(String, &'static str)> {
    rows(heading).iter().map(|row| (code(row[row.len() - 2]).replace(r"\|", "|"), code(row[row.len() - 1]))).collect()
}

fn blocks<'a>(text: &'a str, language: &str) -> Vec<&'a str> {
    text.split("```").skip(1).step_by(2).filter_map(|block| block.strip_prefix(language)).collect()
}

/// The name in a first cell. `TEXT.contains(PART)` gives `contains`.
fn name_in(cell: &str) -> &str {
    let name: &str = code(cell).trim_start_matches(|sign: char| sign.is_ascii_uppercase() || sign == '.');
    name.split_once('(').map_or(name, |(name, _)| name)
}

fn names(heading: &str) -> Vec<&'static str> {
    rows(heading).iter().map(|row| name_in(row[0])).collect()
}

#[track_caller]
fn assert_same_names(listed: &[&str], real: &[impl AsRef<str>]) {
    let real: Vec<&str> = real.iter().map(AsRef::as_ref).collect();
    let missing: Vec<&&str> = real.iter().filter(|name| !listed.contains(name)).collect();
    let unknown: Vec<&&str> = listed.iter().filter(|name| !real.contains(name)).collect();
    assert!(
        missing.is_empty() && unknown.is_empty(),
        "in docs/reference/views.md, add {missing:?} and remove {unknown:?}"
    );
}

fn quoted_names(message: &str) -> Vec<String> {
    message.split('`').skip(1).step_by(2).map(str::to_owned).collect()
}

/// The fields or variants of a type, which serde lists when it refuses an unknown one.
fn accepted_names<T: DeserializeOwned + Debug>(unknown: Value) -> Vec<String> {
    let message: String = serde_json::from_value::<T>(unknown).expect_err("an unknown name").to_string();
    quoted_names(message.split_once("expected").expect("a list of names").1)
}

/// Checks the names, defaults and examples in a table of fields. `minimal` has only the required fields.
fn check_fields<T: DeserializeOwned + Debug + PartialEq>(heading: &str, minimal: &Value) {
    assert_same_names(&names(heading), &accepted_names::<T>(json!({"?": 0})));
    let with_defaults: T = serde_json::from_value(minimal.clone()).expect("all required fields");

    for row in rows(heading) {
        let [field, _, default, _, example] = row[..] else { panic!("{row:?} needs five cells") };
        let field: &str = code(field);
        let parse_with = |line: &str| -> T {
            let written: Value = toml::from_str(line).expect(line);
            let mut whole: Value = minimal.clone();
            whole[field] = written.get(field).expect(line).clone();
            serde_json::from_value(whole).expect(line)
        };

        let mut without: Value = minimal.clone();
        without.as_object_mut().expect("an object").remove(field);
        assert_eq!(serde_json::from_value::<T>(without).is_err(), default == "required", "{heading}: {field}");

        if default.starts_with('`') {
            assert_eq!(parse_with(&format!("{field} = {}", code(default))), with_defaults, "the default of {field}");
        }
        assert_ne!(parse_with(code(example)), with_defaults, "{example} has no effect");
    }
}

/// Checks a definition as a node does, and computes its rows from these documents of its first table.
fn compute(definition: &str, documents: BTreeMap<Bytes, Bytes>) -> Result<Vec<(Bytes, Bytes)>> {
    let definition: Definition = Definition::parse(definition)?.for_edition(Edition::Current)?;
    definition.check_expressions(Edition::Current)?;
    MemoryView::compute(&definition, Edition::Current, vec![documents])?.rows()
}

/// The documents in a section's block of JSON, by key.
fn documents(heading: &str) -> BTreeMap<Bytes, Bytes> {
    let values = serde_json::Deserializer::from_str(blocks(section(heading), "json")[0]).into_iter::<Value>();
    let keys = (FIRST_ORDER..).map(|number| Bytes::from(format!("order/{number}")));
    keys.zip(values.map(|value| Bytes::from(value.expect("JSON").to_string()))).collect()
}

/// A view with these fields in its source. If it has an aggregate, that is called `x`.
fn view(mut source: Value, aggregate: Option<&str>) -> String {
    source["table"] = json!("orders");
    source.as_object_mut().expect("an object").entry("partition_by").or_insert(json!([]));

    let mut view: Value = json!({"name": "view", "kind": "rekeyed", "sources": [source]});
    if let Some(aggregate) = aggregate {
        view["kind"] = json!("aggregate");
        view["aggregates"] = json!({"x": aggregate});
    }
    view.to_string()
}

/// The JSON of `x` in the view's row for the documents of a section.
fn result_of(view: &str, heading: &str) -> String {
    let rows: Vec<(Bytes, Bytes)> = compute(view, documents(heading)).expect(view);
    let (_, row) = rows.first().expect(view);
    serde_json::from_slice::<Value>(row).expect("JSON").get("x").expect(view).to_string()
}

fn in_fields(expression: &str) -> String {
    let source: Value = json!({"for_each": "items", "fields": {"x": expression}, "include": ["x"]});
    result_of(&view(source, None), "Expressions")
}

/// Whether the page's document gets a row with this `where`. An error means that the definition is refused.
fn passes(condition: &str) -> Result<bool> {
    let view: String = view(json!({"for_each": "items", "where": condition}), None);
    Ok(!compute(&view, documents("Expressions"))?.is_empty())
}

/// Whether an expression has this result in `where`.
fn gives_in_where(expression: &str, result: &str) -> bool {
    passes(&format!("({expression}) == {result}")).expect(expression)
}

/// The fields of a source that has `count` of a quantity whose constant is private.
fn source_with(quantity: &str, count: usize) -> Value {
    let paths: Vec<String> = (0..count).map(|number| format!("f{number}")).collect();
    let named = |value: Value| -> Value { paths.iter().map(|path| (path.clone(), value.clone())).collect() };

    match quantity {
        "joins, including nested ones" => json!({"join": named(json!({"table": "t", "on": {"a": "b"}}))}),
        "fetches, including nested ones" => {
            json!({"fetch": named(json!({"table": "t", "key": "{a}", "include": ["b"]}))})
        }
        "named time zones" => {
            let days: Vec<String> = (1..=count).map(|hours| format!("date(doc.at, 'Etc/GMT-{hours}')")).collect();
            json!({"fields": {"days": days.join(" + ")}})
        }
        "computed fields of a source" => json!({"fields": named(json!("key"))}),
        "paths in `group_by`" => json!({"group_by": paths}),
        "paths in `order_by`" => json!({"order_by": paths}),
        "paths in `include`" => json!({"include": paths}),
        "pairs in `on`" => json!({"join": {"other": {"table": "t", "on": named(json!("a"))}}}),
        "size of the patterns in an expression" => {
            // Written out, the pattern would exceed the length of an expression.
            json!({"where": format!("key.matches('{}{}')", "a{100}".repeat(count / 100), "b".repeat(count % 100))})
        }
        _ => panic!("the limit on '{quantity}' has no test: add one here"),
    }
}

#[test]
fn fields_and_defaults_are_those_of_the_parser() {
    check_fields::<Definition>("Fields of a view", &json!({"name": "v", "kind": "merged", "sources": []}));
    check_fields::<Source>("Fields of a source", &json!({"table": "t", "partition_by": "a"}));
    check_fields::<Join>("Fields of a join", &json!({"table": "t", "on": {}}));
    check_fields::<Fetch>("Fields of a fetch", &json!({"table": "t", "key": "{a}", "include": []}));
}

#[test]
fn kinds_and_policies_are_those_of_the_code() {
    assert_same_names(&names("Kinds"), &accepted_names::<Kind>(json!("?")));
    assert_same_names(&names("Bad documents"), &accepted_names::<BadDocuments>(json!("?")));
}

#[test]
fn variables_and_aggregates_are_those_that_the_parser_offers() {
    let message: String = passes("unknown").expect_err("no variable").message;
    assert_same_names(&names("Variables"), &quoted_names(&message)[1..]);
    assert_same_names(&names("Aggregates"), &NAMES);
}

#[test]
fn functions_are_those_that_a_new_view_may_call() {
    let functions: Vec<&str> = FUNCTIONS.iter().map(|(name, ..)| *name).chain(MACROS).collect();
    assert_same_names(&FUNCTION_SECTIONS.map(names).concat(), &functions);
}

#[test]
fn each_example_uses_the_name_in_its_row() {
    for row in FUNCTION_SECTIONS.into_iter().chain(["Variables", "Aggregates"]).flat_map(rows) {
        assert!(row[2].contains(name_in(row[0])), "{row:?}");
    }
}

#[test]
fn expressions_give_the_shown_results_in_where_and_in_fields() {
    let others =
        ["Variables", "Operators", "Null and missing fields", "Numbers in texts", "Common calculations with times"];
    for (example, result) in FUNCTION_SECTIONS.into_iter().chain(others).flat_map(examples) {
        assert_eq!(in_fields(&example), result, "{example}");
        assert!(gives_in_where(&example, result), "{example} is not {result} in where");
    }
}

#[test]
fn aggregates_give_the_shown_results() {
    for (example, result) in ["Aggregates", "Calculations", "Formulas"].map(examples).concat() {
        assert_eq!(result_of(&view(json!({}), Some(&example)), "Aggregates"), result, "{example}");
    }
}

#[test]
fn complete_definitions_are_accepted() {
    for definitions in [blocks(PAGE, "toml"), blocks(section("Structure"), "json")] {
        assert!(!definitions.is_empty());
        for definition in definitions {
            assert_eq!(compute(definition, BTreeMap::new()).expect(definition), []);
        }
    }
}

#[test]
fn limits_of_a_definition_are_those_of_the_code() {
    let mut constants: BTreeMap<&str, usize> = BTreeMap::from([
        ("bytes of the definition", DEFINITION_BYTES_MAX),
        ("initial shards", SHARDS_MAX as usize),
        ("sources", SOURCES_MAX),
        ("aggregates, and different functions in their formulas", AGGREGATES_MAX),
        ("values in `partition_by`", PARTITION_VALUES_MAX),
        ("bytes of a path or a calculation", PATH_BYTES_MAX),
        ("bytes of an expression", EXPRESSION_BYTES_MAX),
        ("levels of brackets in an expression", NESTING_MAX),
        ("levels of operators, fields and indexes in an expression", DEPTH_MAX),
    ]);

    for row in rows("Limits of a definition") {
        let quantity: &str = row[0];
        let limit: usize = row[1].replace(',', "").parse().expect(quantity);
        if let Some(constant) = constants.remove(quantity) {
            assert_eq!(limit, constant, "{quantity}");
            continue;
        }

        let aggregate: Option<&str> = quantity.contains("group_by").then_some("count");
        let compute_with = |count: usize| compute(&view(source_with(quantity, count), aggregate), BTreeMap::new());
        compute_with(limit).expect(quantity);
        compute_with(limit + 1).expect_err(quantity);
    }
    assert!(constants.is_empty(), "the page lacks {constants:?}");
}
