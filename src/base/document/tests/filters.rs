//! Compares filters with a naive model, and checks their warnings.

use bytes::Bytes;
use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};
use serde_json::{Value, json};

use crate::document::{
    DEPTH_MAX, Evidence, FILTER_VALUES_MAX, RowFilter, check_filter_test, check_test, holds, pass_all,
};
use crate::types::{Comparison, FieldTest};

const STEPS: [&str; 5] = ["a", "b", "a", "0", "1"];
const ORDERS: [Comparison; 4] =
    [Comparison::Less, Comparison::LessOrEqual, Comparison::Greater, Comparison::GreaterOrEqual];

struct Generator(StdRng);

impl Generator {
    fn below(&mut self, end: usize) -> usize {
        self.0.random_range(0..end)
    }

    fn ordered(&mut self) -> Value {
        [json!(-1), json!(1), json!(1.0), json!(2.5), json!("1"), json!("02.50"), json!("x"), json!("y\"")]
            [self.below(8)]
        .clone()
    }

    fn scalar(&mut self) -> Value {
        [json!(null), json!(true), json!(false)].get(self.below(9)).cloned().unwrap_or_else(|| self.ordered())
    }

    fn object(&mut self, depth: usize) -> Value {
        Value::Object((0..self.below(5)).map(|_| (STEPS[self.below(5)].to_owned(), self.value(depth))).collect())
    }

    fn value(&mut self, depth: usize) -> Value {
        match (depth, self.below(3)) {
            (0, _) | (_, 0) => self.scalar(),
            (_, 1) => self.object(depth - 1),
            _ => (0..self.below(4)).map(|_| self.value(depth - 1)).collect(),
        }
    }

    fn test(&mut self) -> FieldTest {
        let path = (0..=self.below(3)).map(|_| STEPS[self.below(5)]).collect::<Vec<_>>().join(".");
        let equality = [Comparison::Equal, Comparison::NotEqual][self.below(2)];
        match self.below(4) {
            0 => format!("{path} {}", ["present", "absent"][self.below(2)]).parse().expect("a test"),
            1 => FieldTest::compare(&path, ORDERS[self.below(4)], self.ordered()),
            2 => FieldTest::compare(&path, equality, self.scalar()),
            _ => FieldTest::compare(&path, equality, (0..self.below(5)).map(|_| self.scalar()).collect::<Value>()),
        }
    }
}

/// The values at a path, with `None` wherever it leads to no field. Sets `in_list` if it means all elements of a list.
fn values_at<'a>(value: &'a Value, steps: &[&str], in_list: &mut bool) -> Vec<Option<&'a Value>> {
    let Some((step, rest)) = steps.split_first() else {
        *in_list |= value.is_array();
        return vec![Some(value)];
    };
    match (value, step.parse::<usize>()) {
        (Value::Array(list), Ok(index)) => list.get(index).map_or(vec![None], |it| values_at(it, rest, in_list)),
        (Value::Array(list), Err(_)) => {
            *in_list = true;
            list.iter().flat_map(|element| values_at(element, steps, in_list)).collect()
        }
        _ => value.get(step).map_or(vec![None], |field| values_at(field, rest, in_list)),
    }
}

fn flattened(value: &Value) -> Vec<&Value> {
    value.as_array().map_or(vec![value], |list| list.iter().flat_map(flattened).collect())
}

fn passes_in_model(test: &FieldTest, document: &Value) -> bool {
    let mut in_list = false;
    let found = values_at(document, &test.path.split('.').collect::<Vec<_>>(), &mut in_list);
    let mut found: Vec<&Value> = found.into_iter().map(|value| value.unwrap_or(&Value::Null)).collect();
    if found.is_empty() {
        found.push(&Value::Null);
    }

    let operand: Value = serde_json::from_slice(&test.operand).unwrap_or_default();
    let number = |value: &Value| value.as_f64().or_else(|| value.as_str()?.parse().ok());
    let order = |one: &Value, other: &Value| match (one, other) {
        (Value::Null, Value::Null) => Some(std::cmp::Ordering::Equal),
        (Value::Bool(one), Value::Bool(other)) => Some(one.cmp(other)),
        (Value::String(left), Value::String(right)) => {
            let are_amounts = ORDERS.contains(&test.comparison) && (left.contains('.') || right.contains('.'));
            let numbers = number(one).zip(number(other)).filter(|_| are_amounts);
            numbers.map_or(Some(left.cmp(right)), |(one, other)| one.partial_cmp(&other))
        }
        _ => number(one)?.partial_cmp(&number(other)?),
    };
    let values = found.iter().flat_map(|value| flattened(value));
    let mut orders = values.flat_map(|value| flattened(&operand).into_iter().filter_map(move |it| order(value, it)));
    let is_known = in_list || flattened(&operand).iter().all(|it| it.is_null()) || found.iter().any(|it| !it.is_null());

    match test.comparison {
        Comparison::Present => !found.iter().all(|value| value.is_null()),
        Comparison::Absent => found.iter().all(|value| value.is_null()),
        Comparison::Equal => orders.any(|order| order.is_eq()),
        Comparison::NotEqual => is_known && !orders.any(|order| order.is_eq()),
        Comparison::Less => orders.any(|order| order.is_lt()),
        Comparison::LessOrEqual => orders.any(|order| order.is_le()),
        Comparison::Greater => orders.any(|order| order.is_gt()),
        Comparison::GreaterOrEqual => orders.any(|order| order.is_ge()),
    }
}

#[test]
fn filters_equal_a_naive_model() {
    let mut passed = 0;
    for seed in 0..6_000 {
        let mut generator = Generator(StdRng::seed_from_u64(seed));
        let tests: Vec<FieldTest> = (0..=generator.below(3)).map(|_| generator.test()).collect();
        let filter = RowFilter::new(&tests, |_| None).expect("a filter");

        for _ in 0..8 {
            let document = generator.object(3);
            let json = if seed % 2 == 0 { document.to_string() } else { format!(" {document:#}\n") };
            let expected = tests.iter().all(|test| passes_in_model(test, &document));
            assert_eq!(
                filter.passes(json.as_bytes(), &mut Evidence::default()),
                expected,
                "seed {seed}: {tests:?} on {json}"
            );
            passed += usize::from(expected);
        }
    }
    assert!(passed > 4_000, "only {passed} documents pass, so the comparison proves little");
}

fn passes(test: &str, document: &str) -> bool {
    pass_all(&[test.parse().expect("a test")], &[Bytes::from(document.to_owned())], |_| None)[0]
}

#[test]
fn filters_enter_lists_and_conditions_of_writes_do_not() {
    let order = r#"{"items": [{"id": "cup"}, {"id": "tea", "gift": true}], "tags": ["a", "b"], "notes": []}"#;
    for test in ["items.id = tea", "tags = b", "items.gift present", "tags > a"] {
        assert!(passes(test, order) && !holds(&test.parse().expect("a test"), order.as_bytes()), "{test}");
    }
    for test in ["items.id != pot", "items.1.id = tea", "notes present", "notes != a", "items.id in pot,tea"] {
        assert!(passes(test, order), "{test}");
    }
    for test in ["items.id != tea", "items.0.id = tea", "items.gift absent", "notes.a present", "tags not in b,c"] {
        assert!(!passes(test, order), "{test}");
    }
    assert!(check_test(&FieldTest::one_of("a", [1, 2])).is_err());
}

#[test]
fn filters_give_the_results_of_sql_and_conditions_of_writes_keep_their_own() {
    let order = r#"{"coupon": null, "zip": "10115", "total": 80, "status": "paid"}"#;
    for (test, as_filter) in [
        ("coupon != A", false),
        ("tax != 5", false),
        ("tax = null", true),
        ("tax != null", false),
        ("coupon present", false),
        ("coupon absent", true),
        ("zip = 10115", true),
        ("zip > 9999", true),
        (r#"total = "80.0""#, true),
    ] {
        assert_eq!(passes(test, order), as_filter, "{test}");
        assert_eq!(holds(&test.parse().expect("a test"), order.as_bytes()), !as_filter, "{test}");
    }
}

#[test]
fn a_filter_reads_the_last_of_two_fields_and_no_invalid_document() {
    assert!(passes("a.b absent", r#"{"a": {"b": 1}, "a": {}}"#));
    assert!(passes("a.b = 1", r#"{"a": [{"b": 2, "\u0062": 1}, {"b": 3}]}"#));

    let nested = |depth: usize| format!("{{\"a\":{}1{}}}", "[".repeat(depth - 1), "]".repeat(depth - 1));
    assert!(passes("a = 1", &nested(DEPTH_MAX)));
    for invalid in ["", "[]", "7", "{", r#"{"a":}"#, r#"{"a":[1,]}"#, r#"{"a":1,}"#, r#"{"a":[1}}"#, "{} 1"] {
        assert!(!passes("b absent", invalid), "{invalid}");
    }
    assert!(!passes("a != 2", &nested(DEPTH_MAX + 1)));
}

#[test]
fn a_very_deep_field_that_no_test_reads_hides_no_document() {
    let deep = format!("{}1{}", "[".repeat(100 * DEPTH_MAX), "]".repeat(100 * DEPTH_MAX));
    let document = |deep: &str| format!(r#"{{"a":1,"deep":{deep},"b":{{"deep":{deep},"c":2}}}}"#);
    for (test, expected) in [("a = 1", true), ("b.c = 2", true), ("d absent", true), ("b.c = 3", false)] {
        assert_eq!(passes(test, &document(&deep)), expected, "{test}");
    }
    assert!(!passes("a = 1", &document(&deep.replace('1', "1,"))), "the deep field must still be JSON");
}

#[test]
fn in_takes_a_bounded_list_of_scalars() {
    assert_eq!(check_filter_test(&FieldTest::one_of("a", 0..FILTER_VALUES_MAX)), Ok(()));
    for (wrong, cause) in [
        (FieldTest::none_of("a", 0..=FILTER_VALUES_MAX), "at most 100 values"),
        (FieldTest::one_of("a", [json!([1])]), "must be a JSON number"),
        (FieldTest::compare("a", Comparison::Less, json!([1])), "give one value"),
        (FieldTest { operand: "[1".into(), ..FieldTest::one_of("a", [1]) }, "no JSON"),
    ] {
        let error = check_filter_test(&wrong).expect_err(cause);
        assert!(error.message.contains(cause), "{error}");
    }
}

#[test]
fn a_value_of_another_type_is_unequal_and_fails_a_bound_that_decides_on_its_row() {
    let rows = [r#"{"kids": "0", "town": "a"}"#, r#"{"kids": "2", "town": "a"}"#, r#"{"kids": "3+", "town": "b"}"#];
    let count = |tests: &[&str]| {
        let tests: Vec<FieldTest> = tests.iter().map(|test| test.parse().expect("a test")).collect();
        let filter = RowFilter::new(&tests, |_| None).ok()?;
        let mut evidence = Evidence::default();
        let count = rows.iter().filter(|row| filter.passes(row.as_bytes(), &mut evidence)).count();
        evidence.check_page(&filter).ok().map(|()| count)
    };

    assert_eq!(count(&["kids != 0"]), Some(2));
    assert_eq!(count(&["kids not in 0,2"]), Some(1));
    assert_eq!(count(&["kids > 0"]), None);
    assert_eq!(count(&["kids > 0", "town = a"]), Some(1));
    assert_eq!(count(&["kids > 0", "kids != 3+"]), Some(1));
    assert_eq!(count(&["town >= 03/01/2017"]), None);
}

#[test]
fn a_bound_fails_on_a_stored_date_or_amount_that_does_not_sort() {
    let row = br#"{"day": "31-12-2018", "price": "$1,275", "town": "a"}"#;
    let refusal = |tests: &[&str]| {
        let tests: Vec<FieldTest> = tests.iter().map(|test| test.parse().expect("a test")).collect();
        let checked = RowFilter::new(&tests, |_| None).and_then(|filter| {
            let mut evidence = Evidence::default();
            filter.passes(row, &mut evidence);
            evidence.check_page(&filter)
        });
        checked.err().map(|error| error.message).unwrap_or_default()
    };

    assert!(refusal(&["day >= 2019-01-01"]).starts_with("day holds a date"));
    assert!(refusal(&["price > 1000"]).starts_with("price holds an amount"));
    assert!(refusal(&["price > \"1000\""]).starts_with("price holds an amount"));
    assert!(refusal(&["price > $1000"]).contains("the amount $1000 has no order"));
    for tests in [&["day = 31-12-2018"][..], &["day >= 2019-01-01", "town = b"], &["price < M"]] {
        assert_eq!(refusal(tests), "", "{tests:?}");
    }
}

#[test]
fn a_test_is_refused_if_its_field_always_had_another_type_and_doubted_if_it_was_missing() {
    let rows = [r#"{"at": 5, "zip": null, "tags": [], "to": {}}"#, r#"{"at": 6, "zip": "01", "note": null}"#, "7"];
    for (test, doubt) in [
        ("stauts = paid", Some("no examined row has the field stauts")),
        ("stauts present", Some("no examined row has the field stauts")),
        ("at >= 2020-01-01", Some("at holds numbers in the examined rows, but is compared with a text: give a number")),
        ("zip = true", Some("zip holds texts in the examined rows, but is compared with a boolean")),
        ("zip in 01,10115", None),
        ("at = \"5\"", None),
        ("to = 1", Some("name a field inside it")),
        ("at in 5,soon", None),
        ("at > 100", None),
        ("at = null", None),
        ("zip = x", None),
        ("zip absent", None),
        ("note > 1", None),
        ("tags = gift", None),
    ] {
        let tests = [test.parse().expect("a test")];
        let filter = RowFilter::new(&tests, |_| None).expect("a filter");
        let mut evidence = Evidence::default();
        assert!(evidence.missing_fields(&filter).is_empty(), "{test} without rows");

        for row in rows {
            filter.passes(row.as_bytes(), &mut evidence);
        }
        let refusal = evidence.check_types(&filter).err().map(|error| error.message);
        assert_eq!(refusal.is_some(), doubt.is_some_and(|doubt| !doubt.starts_with("no examined")), "{test}");
        let doubts: Vec<String> = evidence.missing_fields(&filter).into_iter().chain(refusal).collect();
        assert_eq!(doubts.len(), usize::from(doubt.is_some()), "{test}: {doubts:?}");
        assert!(doubt.is_none_or(|doubt| doubts[0].contains(doubt) && !evidence.is_settled(&filter)), "{doubts:?}");
    }
}
