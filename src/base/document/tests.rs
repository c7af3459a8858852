//! Pins the results and messages of patches and tests, and compares them with a naive model.

mod filters;
mod naive;
mod one_scan;

use proptest::prelude::*;
use serde_json::{Value, json};

use super::*;
use crate::types::{Comparison, FieldChange, FieldEdit, FieldTest, Reason};

fn set(path: &str, json: &str) -> FieldChange {
    FieldChange { path: path.to_owned(), edit: FieldEdit::Set(json.to_owned().into()) }
}

fn add(path: &str, number: &str) -> FieldChange {
    FieldChange { path: path.to_owned(), edit: FieldEdit::Add(number.to_owned()) }
}

fn remove(path: &str) -> FieldChange {
    FieldChange { path: path.to_owned(), edit: FieldEdit::Remove }
}

fn test(path: &str, comparison: Comparison, operand: &str) -> FieldTest {
    FieldTest { path: path.to_owned(), comparison, operand: operand.to_owned().into() }
}

/// The patched document, or the reason and the message of the error.
fn outcome(document: &str, changes: &[FieldChange]) -> String {
    match patched(document.as_bytes(), changes, 1_000) {
        Ok(json) => String::from_utf8(json.to_vec()).expect("UTF-8"),
        Err(error) => format!("{}: {}", error.reason.as_str(), error.message),
    }
}

#[test]
fn a_patch_keeps_every_byte_that_it_does_not_change() {
    let spaced = " { \"b\" : 1.50 , \"\\u0061\":[ 1e2, {\"x\": 7} ] }\n";
    for (document, changes, expected) in [
        (spaced, vec![remove("a.1.y"), remove("b.c"), remove("a.2"), remove("z.z")], spaced),
        (spaced, vec![add("a.1.x", "1")], " { \"b\" : 1.50 , \"\\u0061\":[ 1e2, {\"x\": 8} ] }\n"),
        (spaced, vec![remove("a"), set("c", " 2.0 ")], " { \"b\" : 1.50 ,\"c\":2.0 }\n"),
        ("{ }", vec![set("a.b", "[1, 2]"), remove("a.b.0"), add("n.0", "-1")], r#"{"a":{"b":[ 2]},"n":{"0":-1} }"#),
        ("{}", vec![set("a\\.b\\\\.\"é\n", "null")], r#"{"a.b\\":{"\"é\u000a":null}}"#),
        (r#"{"a":1,"b":2,"a":3}"#, vec![add("a", "1"), add("a", "1")], r#"{"a":1,"b":2,"a":5}"#),
        (r#"{"a":1,"b":2,"a":3}"#, vec![remove("a")], r#"{"b":2}"#),
        (r#"{"\ud83d\ude00":1,"\ud83d":1}"#, vec![add("😀", "1")], r#"{"\ud83d\ude00":2,"\ud83d":1}"#),
    ] {
        assert_eq!(outcome(document, &changes), expected);
    }
}

#[test]
fn sums_are_exact_and_keep_their_decimal_places() {
    let nines = "9".repeat(38);
    for (field, amount, sum) in [
        ("19.90", "0.10", "20.00"),
        ("0.1", "0.2", "0.3"),
        ("5", "-5.0", "0.0"),
        ("-0", "0", "0"),
        ("0.05", "-1", "-0.95"),
        ("1e3", "1E+2", "1100"),
        ("1.50e1", "25e-3", "15.025"),
        ("0e999999", "1", "1"),
        ("9007199254740993", "18446744073709551616", "18455751272964292609"),
        (&nines, &format!("-{nines}"), "0"),
    ] {
        assert_eq!(outcome(&format!("{{\"n\":{field}}}"), &[add("n", amount)]), format!("{{\"n\":{sum}}}"));
    }
    for (field, amount) in [(&*nines, "1"), (&nines, &nines), ("1e999999", "1"), ("1e-999999", "1"), ("1e37", "0.1")] {
        assert!(outcome(&format!("{{\"n\":{field}}}"), &[add("n", amount)]).contains("more than 38 digits"), "{field}");
    }
}

/// Shards store these messages, so all builds must produce the same ones.
#[test]
fn the_messages_of_refused_patches_never_change() {
    let document = r#"{"text":"x","list":[1],"huge":1e99999999999999999999}"#;
    let mut messages = vec![outcome("[]", &[remove("a")]), outcome(document, &[])];
    for change in [
        add("text", "1"),
        add("huge", "1"),
        set("text.a", "1"),
        set("list.1", "1"),
        set("long", &"1".repeat(1_000)),
        set("a", "paid"),
        add("a", "1e999999"),
        remove("a..b"),
        remove("a\\b"),
        remove(&["a"; 17].join(".")),
        remove(&"a".repeat(1_025)),
    ] {
        messages.push(outcome(document, &[remove("other"), change]));
    }
    let expected = "\
NOT_A_DOCUMENT: the value is not a JSON object of at most 128 levels: replace it with a put
INVALID_REQUEST: a patch has 1 to 128 changes, not 0
NOT_A_DOCUMENT: #: the field is not a number: set it instead of adding to it
NOT_A_DOCUMENT: #: the exact sum needs more than 38 digits: set the field instead of adding to it
NOT_A_DOCUMENT: #: the path leads into a value that is no object or list: set that value first
NOT_A_DOCUMENT: #: the path names an element that its list lacks: use an index from 0
VALUE_TOO_LARGE: the patched document would have 1061 bytes; at most 1000 are allowed
INVALID_REQUEST: #: the value is not JSON, or nests the document over 128 levels; a text needs quotes
INVALID_REQUEST: #: the amount is not a JSON number of at most 38 digits, such as 5 or -0.25
INVALID_REQUEST: #: the path has an empty name: write it like address.city
INVALID_REQUEST: #: the path has a backslash that is followed by neither a dot nor a backslash
INVALID_REQUEST: #: the path has more than 16 steps
INVALID_REQUEST: #: the path is longer than 1024 bytes";
    assert_eq!(messages.join("\n"), expected.replace('#', "change 2 of the patch"));
}

#[test]
fn nesting_and_the_number_of_changes_are_bounded() {
    let lists = |depth: usize| "[".repeat(depth) + &"]".repeat(depth);
    let deepest = patched(b"{}", &[set("a.b", &lists(DEPTH_MAX - 2))], usize::MAX).expect("it fits");
    assert!(holds(&test("a.b.0", Comparison::Present, ""), &deepest));
    assert!(check_changes(&[set("a.b", &lists(DEPTH_MAX - 1))]).is_err());
    for depth in [DEPTH_MAX, 500_000] {
        assert!(outcome(&format!("{{\"a\":{}}}", lists(depth)), &[remove("a")]).starts_with("NOT_A_DOCUMENT"));
    }
    assert_eq!(outcome("{}", &vec![add("n", "1"); CHANGES_MAX]), r#"{"n":128}"#);
    assert!(check_changes(&vec![add("n", "1"); CHANGES_MAX + 1]).is_err());
    let refused = patched(b"{\"a\":\"\xFF\"}", &[remove("a")], usize::MAX);
    assert_eq!(refused.map_err(|error| error.reason), Err(Reason::NotADocument));
}

#[test]
fn numbers_compare_by_value_and_texts_by_code_points() {
    use Comparison::{Absent, Equal, Greater, Less, NotEqual, Present};
    for (field, comparison, operand) in [
        ("1.0", Equal, "1"),
        ("-0.0", Equal, " 0e5 "),
        ("0.0120", Equal, "12E-3"),
        ("9007199254740993", Greater, "9007199254740992"),
        ("1e999999", Greater, "9e999998"),
        ("-1e99999999999999999999", Less, "-1e999999999"),
        ("1e-99999999999999999999", Greater, "0"),
        (r#""\u00e9\/""#, Equal, r#""é/""#),
        (r#""\ud83d\ude00""#, Greater, r#""\uffff""#),
        (r#""\ud83d""#, Less, r#""\ue000""#),
        (r#""1""#, NotEqual, "1"),
        ("[]", NotEqual, "null"),
        ("null", Equal, "null"),
        ("null", Present, ""),
    ] {
        let document = format!("{{\"f\":{field}}}");
        assert!(holds(&test("f", comparison, operand), document.as_bytes()), "{field} {comparison:?} {operand}");
    }
    assert!(!holds(&test("f", Absent, ""), b"[]") && !holds(&test("f", NotEqual, "1"), b"{"));
    for (comparison, operand) in [(Equal, "x"), (Equal, "[]"), (Less, "true"), (Absent, "1"), (Less, "1e1000000000")] {
        let refused = test("f", comparison, operand);
        assert!(check_test(&refused).is_err() && !holds(&refused, b"{}"), "{refused:?}");
    }
}

fn scalars() -> impl Strategy<Value = Value> {
    let others = vec![json!(null), json!(true), json!(false), json!(""), json!("a\n"), json!("é\"")];
    prop_oneof![(-3..4_i64).prop_map(Value::from), prop::sample::select(others)]
}

fn names() -> impl Strategy<Value = &'static str> {
    prop::sample::select(vec!["a", "b.", "0", "1"])
}

fn objects(values: impl Strategy<Value = Value>) -> impl Strategy<Value = Value> {
    prop::collection::vec((names(), values), 0..5).prop_map(|fields| fields.into_iter().collect::<Value>())
}

fn values() -> impl Strategy<Value = Value> {
    scalars().prop_recursive(3, 12, 3, |inner| {
        prop_oneof![prop::collection::vec(inner.clone(), 0..3).prop_map(Value::Array), objects(inner)]
    })
}

fn paths() -> impl Strategy<Value = Vec<&'static str>> {
    prop::collection::vec(names(), 1..4)
}

fn path_of(steps: &[&str]) -> String {
    steps.iter().map(|step| step.replace('.', "\\.")).collect::<Vec<_>>().join(".")
}

/// The model's field, which is created if an object lacks it.
fn model_field<'a>(mut value: &'a mut Value, steps: &[&str]) -> Option<&'a mut Value> {
    for (index, step) in steps.iter().enumerate() {
        value = match value {
            Value::Object(fields) => {
                fields.entry(*step).or_insert(if index + 1 == steps.len() { json!(0) } else { json!({}) })
            }
            Value::Array(elements) => elements.get_mut(step.parse::<usize>().ok()?)?,
            _ => return None,
        };
    }
    Some(value)
}

fn model_remove(document: &mut Value, steps: &[&str]) {
    let (name, parents) = steps.split_last().expect("a step");
    let pointer: String = parents.iter().flat_map(|step| ["/", step]).collect();
    match (document.pointer_mut(&pointer), name.parse::<usize>()) {
        (Some(Value::Object(fields)), _) => drop(fields.shift_remove(*name)),
        (Some(Value::Array(elements)), Ok(index)) if index < elements.len() => drop(elements.remove(index)),
        _ => {}
    }
}

proptest! {
    #[test]
    fn patches_equal_a_naive_model(
        document in objects(values()),
        edits in prop::collection::vec((0..3, paths(), values(), -5..5_i64), 1..5),
    ) {
        let (mut model, mut possible, mut changes) = (document.clone(), true, Vec::new());
        for (kind, steps, value, amount) in edits {
            let path = path_of(&steps);
            if kind == 0 {
                changes.push(remove(&path));
                model_remove(&mut model, &steps);
                continue;
            }
            changes.push(if kind == 1 { set(&path, &value.to_string()) } else { add(&path, &amount.to_string()) });
            match model_field(&mut model, &steps) {
                Some(field) if kind == 1 => *field = value,
                Some(field) if field.is_i64() => *field = json!(field.as_i64().expect("an integer") + amount),
                _ => possible = false,
            }
        }
        let expected = if possible { Ok(model.to_string().into()) } else { Err(Reason::NotADocument) };
        let compact = patched(document.to_string().as_bytes(), &changes, usize::MAX);
        prop_assert_eq!(compact.map_err(|error| error.reason), expected);
        let pretty = patched(format!("{document:#}").as_bytes(), &changes, usize::MAX).ok();
        let pretty = pretty.map(|json| serde_json::from_slice::<Value>(&json).expect("JSON"));
        prop_assert_eq!(pretty, possible.then_some(model));
    }

    #[test]
    fn tests_of_fields_equal_a_naive_model(document in objects(values()), steps in paths(), operand in scalars()) {
        let field = document.pointer(&format!("/{}", steps.join("/")));
        let order = match (field, &operand) {
            (Some(Value::Number(field)), Value::Number(operand)) => Some(field.as_i64().cmp(&operand.as_i64())),
            (Some(Value::String(field)), Value::String(operand)) => Some(field.cmp(operand)),
            _ => None,
        };
        let (json, text) = (format!("{document:#}"), operand.to_string());
        for (comparison, text, expected) in [
            (Comparison::Present, "", field.is_some()),
            (Comparison::Absent, "", field.is_none()),
            (Comparison::Equal, text.as_str(), field == Some(&operand)),
            (Comparison::NotEqual, text.as_str(), field != Some(&operand)),
            (Comparison::Less, text.as_str(), order.is_some_and(|order| order.is_lt())),
            (Comparison::LessOrEqual, text.as_str(), order.is_some_and(|order| order.is_le())),
            (Comparison::Greater, text.as_str(), order.is_some_and(|order| order.is_gt())),
            (Comparison::GreaterOrEqual, text.as_str(), order.is_some_and(|order| order.is_ge())),
        ] {
            let actual = holds(&test(&path_of(&steps), comparison, text), json.as_bytes());
            prop_assert_eq!(actual, expected, "{:?}", comparison);
        }
    }

    #[test]
    fn decimals_add_and_compare_like_scaled_integers(
        (left, left_places) in (-2_000..2_000_i64, 0..5_u32),
        (right, right_places) in (-2_000..2_000_i64, 0..5_u32),
    ) {
        let places = left_places.max(right_places);
        let scaled = (left * 10_i64.pow(places - left_places), right * 10_i64.pow(places - right_places));
        let (document, operand) = (format!("{{\"n\":{left}e-{left_places}}}"), format!("{right}e-{right_places}"));
        let sum = (scaled.0 + scaled.1) as f64 / 10_f64.powi(places as i32);
        let expected = format!("{{\"n\":{:.*}}}", places as usize, sum);
        prop_assert_eq!(outcome(&document, &[add("n", &operand)]), expected);
        prop_assert_eq!(holds(&test("n", Comparison::Less, &operand), document.as_bytes()), scaled.0 < scaled.1);
    }

    /// Damages a document, and compares the verdict with that of another parser.
    #[test]
    fn exactly_the_valid_objects_are_documents(
        document in objects(values()),
        place in any::<prop::sample::Index>(),
        byte in prop::sample::select(b"{}[]\",:\\-+.0e \n\x0Cu".to_vec()),
        inserts in any::<bool>(),
    ) {
        let mut json = document.to_string().into_bytes();
        let place = place.index(json.len());
        if inserts { json.insert(place, byte) } else { json[place] = byte }
        let is_object = serde_json::from_slice::<Value>(&json).is_ok_and(|value| value.is_object());
        let result = patched(&json, &[remove("a.0.z")], usize::MAX).ok();
        prop_assert_eq!(result.as_deref(), is_object.then_some(json.as_slice()));
    }
}
