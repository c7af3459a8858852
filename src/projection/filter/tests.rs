//! Tests of `where` expressions: their results in each edition, their cost, and the errors for invalid ones.

use cel::parser::Parser;
use cel::{Context, ExecutionError};

use super::checks::{FUNCTIONS, METHODS, METHODS_OF_TIMES};
use super::syntax::{CHAIN_LENGTH_MAX, DEPTH_MAX, EXPRESSION_BYTES_MAX, NESTING_MAX};
use super::*;

const DOCUMENT: &str = r#"{"status":"paid","amount":7,"owed":-7,"share":1.5,"large":18446744073709551615,
    "tags":["new","red"],"lines":[{"n":1},{"n":5}],"by":{"a":1,"b":"x","c":5}}"#;

fn result_in(edition: Edition, expression: &str) -> std::result::Result<bool, String> {
    let filter = Filter::compile(expression, edition).unwrap_or_else(|error| panic!("{error}"));
    filter.passes(b"o1", DOCUMENT.as_bytes())
}

/// The result of an expression, which must be the same in all editions.
fn result_of(expression: &str) -> std::result::Result<bool, String> {
    let result_of = result_in(Edition::First, expression);
    assert_eq!(result_of, result_in(Edition::Second, expression), "{expression}");
    assert_eq!(result_of, result_in(Edition::Third, expression), "{expression}");
    assert_eq!(result_of, result_in(Edition::NEWEST, expression), "{expression}");
    result_of
}

#[test]
fn where_expressions_evaluate_to_true_false_or_an_error() {
    for (expression, passes) in [
        ("doc.status != 'test' && doc.amount > 5 && !key.startsWith('x')", true),
        ("doc.status == 'test'", false),
        ("key == 'o1'", true),
        ("has(doc.missing) && doc.missing > 5", false),
        ("!has(doc.missing)", true),
        ("doc.missing == 1 || doc.amount == 7", true),
        ("doc['status'] in ['paid', 'sent']", true),
        ("doc.status.matches('^p')", true),
        ("doc.large > 0 && doc.large == 18446744073709551615u", true),
        ("type(doc.amount) == int && type(doc.share) == double", true),
        ("'red' in doc.tags && size(doc.tags) == 2", true),
    ] {
        assert_eq!(result_of(expression), Ok(passes), "{expression}");
    }
    for expression in ["doc.missing == 1", "doc.amount", "doc.status > 5", "1 / 0 == 1", "doc.status.matches('(')"] {
        assert!(result_of(expression).is_err(), "{expression}");
    }
    let filter = Filter::compile("true", Edition::NEWEST).expect("CEL");
    assert!(filter.passes(b"o", br#"{"n":1e400}"#).expect_err("beyond").contains("too large"));
    assert!(filter.passes(b"o", b"{").is_err());
}

#[test]
fn where_expressions_read_only_the_fields_that_they_select() {
    let read = |expression: &str| {
        let filter = Filter::compile(expression, Edition::NEWEST).expect("CEL");
        filter.read(br#"{"a":1,"b":{"c":2},"d":[3]}"#).expect("a document").to_string()
    };
    assert_eq!(read("key == 'o1'"), "{}");
    assert_eq!(read("has(doc.a) && doc.b.c == doc.missing"), r#"{"a":1,"b":{"c":2}}"#);
    assert_eq!(read("doc.d.exists(n, n == doc.a)"), r#"{"a":1,"d":[3]}"#);
    for whole in ["doc.a == size(doc)", "doc['a'] == 1", "'a' in doc", "doc.all(name, true)", "[doc][0].a == 1"] {
        assert_eq!(read(whole), r#"{"a":1,"b":{"c":2},"d":[3]}"#, "{whole}");
    }
}

/// Builds that parse the whole document must agree with this one on which documents are bad.
#[test]
fn fields_that_a_where_expression_does_not_select_can_make_a_document_bad() {
    let filter = Filter::compile("doc.a == 1", Edition::NEWEST).expect("CEL");
    let whole = Filter { selected: None, ..Filter::compile("doc.a == 1", Edition::NEWEST).expect("CEL") };
    let nested = (120..135).map(|depth| format!("{}{}", "[".repeat(depth), "]".repeat(depth)));
    let values = [
        "null",
        r#"[true,-1,1.5,18446744073709551616,"\n",{"b":{}}]"#,
        "[1e400]",
        r#""\ud800""#,
        r#"{"\ud800":1}"#,
        r#"2,"\u0061":2"#,
        r#"{"$serde_json::private::RawValue":"["}"#,
    ];
    let documents = nested.chain(values.map(str::to_owned)).map(|value| format!(r#"{{"a":1,"b":{value}}}"#));
    for document in documents.chain([r#"{"$serde_json::private::RawValue":"{\"a\":1}"}"#.to_owned()]) {
        assert_eq!(filter.passes(b"o", document.as_bytes()), whole.passes(b"o", document.as_bytes()), "{document}");
    }
}

#[test]
fn where_expressions_can_combine_integers_from_documents_with_literals() {
    for expression in
        ["doc.amount + 1 == 8", "doc.amount * 2 - 1 == 13", "doc.owed + doc.amount == 0", "-doc.amount < 0"]
    {
        assert_eq!(result_of(expression), Ok(true), "{expression}");
    }
}

#[test]
fn where_expressions_can_mix_number_types_in_arithmetic() {
    for expression in [
        "doc.amount * 1.1 > 7.0 && doc.amount * 1.1 == 7.7",
        "doc.amount + 0.5 == 7.5 && 0.5 + doc.amount == 7.5 && doc.amount - 0.5 == 6.5",
        "doc.amount / 2.0 == 3.5 && 7.7 / doc.amount == 1.1",
        "doc.share + doc.amount == 8.5 && -doc.share < doc.owed + 6",
        "0.1 + 0.2 == 0.3 && 1.1 * 3 == 3.3 && 0.3 / 0.1 == 3",
        "doc.amount % 2.5 == 2 && 5.5 % doc.amount == 5.5",
        "doc.large + 1 == 18446744073709551616.0 && doc.large - 1u == 18446744073709551614u",
        "-doc.large < doc.owed && doc.large * doc.large > doc.large",
        "9007199254740993 > 9007199254740992.0 && 9007199254740993 != 9007199254740992.0",
        "1e300 + 1 == 1e300 && 1e300 * 1e-300 == 1 && 1e308 * 10 > 1e308",
        "size(doc.tags) * 1.5 == 3",
        "timestamp('2026-01-02T03:04:05Z') - timestamp('2026-01-01T03:04:05Z') == duration('24h')",
        "timestamp(doc.amount * 86400).getDate() == 8",
        "timestamp('2026-01-01T00:30:00Z').getHours('-01:00') == 23",
    ] {
        assert_eq!(result_in(Edition::Second, expression), Ok(true), "{expression}");
        assert_eq!(result_in(Edition::Third, expression), Ok(true), "{expression}");
        assert!(result_in(Edition::First, expression) != Ok(true), "{expression}");
    }
    let compared = "doc.large < 1e300 && -1e300 < doc.large && 6.5 < doc.amount && doc.amount < 7.5 && doc.owed < -6.5";
    assert_eq!(result_of(compared), Ok(true));
    // Two whole numbers give a whole number in all editions.
    assert_eq!(result_of("doc.amount / 2 == 3 && doc.owed / 2 == -3 && doc.owed % 4 == -3"), Ok(true));
    for expression in ["doc.share / 0 > 1", "doc.share % 0 > 1", "doc.share > 'a'", "doc.status * 2 == 4"] {
        assert!(result_in(Edition::Second, expression).is_err(), "{expression}");
    }
}

#[test]
fn errors_about_unknown_functions_name_the_function() {
    let refused = |edition: Edition, expression: &str| {
        let checked = check_functions(expression, &ExpressionUsage::default(), edition);
        checked.err().map(|error| error.message).unwrap_or_default()
    };
    for (expression, says) in [
        ("lower(doc.status) == 'paid'", "calls lower, which does not exist"),
        ("doc.status.lower() == 'paid'", "calls lower, which does not exist"),
        ("contains(doc.status, 'a')", "calls contains"),
        ("doc.tags.exists(tag, tag.int() == 1)", "calls int"),
        ("doc.status == now()", "size, string"),
        ("timestamp(doc.at).getHours('Europe/Paris') == 1", "a time zone by name"),
        ("timestamp(doc.at).getHours(doc.zone) == 1", "a time zone by name"),
    ] {
        let message = refused(Edition::NEWEST, expression);
        assert!(message.contains(says), "{expression}: {message}");
    }
    let times = "timestamp('2026-01-02T03:04:05Z').getHours('+02:00') == 5";
    assert_eq!(refused(Edition::NEWEST, times), "");
    assert!(refused(Edition::First, times).contains("version 0.1.0"));
    // Checks that CEL has all functions that the message lists: a call with wrong arguments must fail because of
    // its arguments, not because the function is unknown.
    let context = Context::with_env(ENVIRONMENT.clone());
    let calls = FUNCTIONS.iter().map(|name| format!("{name}({{}}, {{}}, {{}})"));
    let methods = METHODS.iter().chain(METHODS_OF_TIMES).map(|name| format!("{{}}.{name}({{}}, {{}}, {{}})"));
    for call in calls.chain(methods) {
        assert!(!refused(Edition::NEWEST, &call).contains("does not exist"), "{call}");
        let expression = Parser::default().parse(&call).expect("CEL");
        let error = Value::resolve(&expression, &context).expect_err("no function takes these");
        assert!(!matches!(error, ExecutionError::UndeclaredReference(_)), "{call}: {error}");
    }
}

#[test]
fn where_expressions_can_iterate_over_lists_and_objects() {
    for (expression, passes) in [
        ("doc.tags.exists(tag, tag == 'red')", true),
        ("doc.lines.all(line, line.n > 1)", false),
        ("doc.lines.exists_one(line, line.n > 1)", true),
        ("doc.lines.all(line, line.n > 0) && doc.tags.exists(line, line == doc.tags[0])", true),
    ] {
        assert_eq!(result_of(expression), Ok(passes), "{expression}");
    }
    // An object is iterated in any order, but the result is always the same.
    for _ in 0..100 {
        assert_eq!(result_of("doc.by.exists(name, doc.by[name] > 3)"), Ok(true));
        assert!(result_of("doc.by.all(name, doc.by[name] > 0)").is_err());
        assert_eq!(result_of("doc.by.all(name, doc.by[name] != 5)"), Ok(false));
        assert!(result_of("doc.by.exists_one(name, doc.by[name] > 3)").is_err());
    }
}

#[test]
fn errors_for_invalid_where_expressions_name_the_cause() {
    let deep = |open: &str, inside: &str, close: &str, times: usize| {
        format!("{}{inside}{}", open.repeat(times), close.repeat(times))
    };
    for (bad, says) in [
        ("", "not a valid CEL"),
        ("doc.a ==", "not a valid CEL"),
        ("dok.a == 1", "'dok'"),
        ("doc.tags.exists(tag, tog == 'x')", "'tog'"),
        ("doc.tags.exists(tag, true) && tag == 'x'", "'tag'"),
        ("{'a': b}.a == 1", "'b'"),
        ("doc.a.all(x, doc.b.exists(y, x == y))", "square"),
        ("doc.a.map(x, x)[0] == 1", "makes a list"),
        ("doc.a.filter(x, x > 1).size() == 1", "makes a list"),
        (&format!("doc.a == '{}'", "x".repeat(EXPRESSION_BYTES_MAX)), "bytes"),
        (&deep("(", "true", ")", NESTING_MAX + 1), "brackets nested"),
        (&deep("[", "1", "]", NESTING_MAX + 1), "brackets nested"),
        (&deep("(", "", "", 4_000), "brackets nested"),
        (&deep("", "1", "+1", DEPTH_MAX), "32 operators"),
        (&deep("", "1", "+1", CHAIN_LENGTH_MAX - 1), "32 operators"),
        (&deep("", "1", " in 1", 800), "32 operators"),
        (&deep("!-", "1", "", 2_000), "in a chain"),
        (&deep("(1+1+1+", "1", "+1+1+1)", NESTING_MAX), "32 operators"),
        (&deep("", "1", "+1", 2_040), "in a chain"),
        (&deep("", "1", "<1", 2_040), "in a chain"),
        (&deep("", "doc", "[0]", 1_300), "in a chain"),
        (&deep("", "doc", ".a", 2_000), "in a chain"),
        (&deep("true?true:", "true", "", DEPTH_MAX), "32 operators"),
    ] {
        let error = Filter::compile(bad, Edition::NEWEST).err().unwrap_or_else(|| panic!("taken: {bad:.60}"));
        assert!(error.message.contains(says), "{bad:.60}: {error}");
    }
}

/// The deepest allowed expressions must fit on the stack of a test thread, which has the default size.
#[test]
fn where_expressions_with_the_maximum_nesting_depth_can_be_evaluated() {
    let chain = format!("1{} == {DEPTH_MAX} - 1", "+1".repeat(DEPTH_MAX - 2));
    assert_eq!(result_of(&chain), Ok(true));
    let brackets = format!("{}true{}", "(".repeat(NESTING_MAX), ")".repeat(NESTING_MAX));
    assert_eq!(result_of(&brackets), Ok(true));
    let both = format!("{}1{} == 22", "(1+1+1+".repeat(NESTING_MAX - 1), ")".repeat(NESTING_MAX - 1));
    assert_eq!(result_of(&both), Ok(true));
    let wide = format!("true{}", " && doc.amount == 7".repeat(200));
    assert_eq!(result_of(&wide), Ok(true));
}

#[test]
fn the_third_edition_follows_the_specification_and_the_second_keeps_its_results() {
    let late = "timestamp('2026-01-01T01:30:00+02:00')";
    let in_utc = [
        ("getFullYear", 2025),
        ("getMonth", 11),
        ("getDate", 31),
        ("getDayOfMonth", 30),
        ("getDayOfYear", 364),
        ("getDayOfWeek", 3),
        ("getHours", 23),
    ];
    let times = in_utc.map(|(method, value)| format!("{late}.{method}() == {value}"));
    let others = [
        "timestamp('2026-01-01T00:00:00+05:30').getMinutes() == 30",
        "(timestamp('2026-01-01T01:30:00+02:00') + duration('1m')).getHours() == 23",
        "duration('1.234s').getMilliseconds() == 234",
        "duration('1µs') == duration('1000ns')",
        "duration('9007199254740993ns') != duration('9007199254740992ns')",
        r"!'٣'.matches(r'\d') && 'é'.matches(r'^\W$') && 'é'.matches(r'^[^\w]$')",
        r"!'\u00a0'.matches(r'\s') && 'éa'.matches(r'\ba') && !'éa'.matches(r'\Ba')",
        r"matches('<a>', r'^\<a\>$')",
    ];
    for expression in times.iter().map(String::as_str).chain(others) {
        assert_eq!(result_in(Edition::Third, expression), Ok(true), "{expression}");
        assert_ne!(result_in(Edition::Second, expression), Ok(true), "{expression}");
    }
    for expression in [
        "duration('1h 30m') == duration('1h')",
        "duration('1h30') == duration('1h')",
        "duration('6months') == duration('6m')",
        "duration('1h-30m') == duration('30m')",
        "duration('1e3s') == duration('1000s')",
        "size([] + doc.by) == 3",
        "'b'.matches('[a-c&&b]')",
    ] {
        assert!(result_in(Edition::Third, expression).is_err(), "{expression}");
        assert_eq!(result_in(Edition::Second, expression), Ok(true), "{expression}");
    }
    for expression in [
        format!("{late}.getHours('+02:00') == 1 && {late}.getHours('UTC') == 23").as_str(),
        "timestamp('2026-01-01T00:00:00.5+02:00').getMilliseconds() == 500",
        "duration('-1.5h').getMinutes() == -90 && duration('0') == duration(duration('0s'))",
        r"'é'.matches(r'^\pL$') && 'é'.matches('^.$') && 'a b'.matches(r'(?x) ^ \w \s [\w.] $')",
        "doc.tags + ['x'] == ['new', 'red', 'x'] && doc.tags[1.0] == 'red' && 'a' in doc.by && !(2 in doc.tags)",
        "doc.tags.exists(tag, 'a red one'.matches(tag)) && {'a': doc.amount}.a == 7 && doc.tags.size() == 2",
    ] {
        for edition in [Edition::Second, Edition::Third] {
            assert_eq!(result_in(edition, expression), Ok(true), "{expression}");
        }
    }
}

#[test]
fn a_new_view_is_refused_if_a_literal_fails_for_every_document() {
    let many = (0..5).map(|number| format!("key.matches('{number}{{1000}}')")).collect::<Vec<_>>().join(" || ");
    for (expression, says) in [
        ("key.matches('(')", "unclosed group"),
        ("matches(key, '^(?!test)')", "look-around"),
        ("key.matches('(a{1000}){1000}')", "too large"),
        (many.as_str(), "too large"),
        ("key.matches('[a[bc]]')", "backslash"),
        ("doc.a.exists(x, duration(x) > duration('1h 30m'))", "'1h30m'"),
        ("timestamp(doc.at) > timestamp('2026-01-01')", "RFC 3339"),
        ("timestamp(doc.at).getHours('+25:00') == 1", "an offset"),
        ("doc.n > int('1.5')", "is no int"),
    ] {
        for edition in [Edition::Second, Edition::Third] {
            let error = check_literals(expression, edition).expect_err(expression);
            assert!(error.message.contains(says), "{expression}: {error}");
        }
    }
    // A view that exists is maintained all the same, and the reason blames the pattern.
    assert!(result_of("key.matches('(')").expect_err("invalid").contains("a pattern that is invalid"));
    let good = r"key.matches(r'^[\w.+-]{1,64}@[\w.-]+$') && timestamp(0).getHours('UTC') < int('3')";
    assert_eq!(
        check_literals(good, Edition::NEWEST).and(check_functions(good, &ExpressionUsage::default(), Edition::NEWEST)),
        Ok(())
    );
    let error =
        check_functions("key.matches('a', 'i')", &ExpressionUsage::default(), Edition::NEWEST).expect_err("no flags");
    assert!(error.message.contains("with 2 arguments, but it takes 1"), "{error}");
}

#[test]
fn a_syntax_error_names_the_column_and_the_correction() {
    for (expression, says) in [
        ("doc.status = 'paid'", "column 12: compare with =="),
        ("doc.a == 1 and doc.b == 2", "column 12: join conditions with &&"),
        ("doc.a == 1 | doc.b == 2", "column 12: join conditions with ||"),
        ("doc.a == 'paid", "column 10: the text has no closing quote"),
        (r"doc.a == 'paid\n", "column 10: the text has no closing quote"),
        (r"doc.a.matches('\d')", "column 15: the text has an unknown escape sequence"),
        ("true &&\n doc.a ==", "line 2, column 10: the expression is incomplete"),
        ("doc.a \u{1b}[2J", r"column 7: unexpected `\u{1b}[2J`"),
    ] {
        let error = Filter::check_syntax(expression, &ExpressionUsage::default()).expect_err(expression);
        assert!(error.message.contains(says), "{expression}: {error}");
    }
}

fn result_for(expression: &str, document: &serde_json::Value) -> std::result::Result<bool, String> {
    Filter::compile(expression, Edition::NEWEST).expect("CEL").passes(b"o", document.to_string().as_bytes())
}

#[test]
fn a_document_is_bad_if_the_expression_needs_too_many_steps_for_it() {
    let document = serde_json::json!({
        "few": (0..1_000).collect::<Vec<_>>(),
        "words": vec!["x".repeat(1_000); 100],
        "patterns": (0..100).map(|number| format!("{number}|x{{3000}}")).collect::<Vec<_>>(),
        "many": (0..10_000).collect::<Vec<_>>(),
        "text": "y".repeat(700_000),
    });
    for expression in [
        "doc.many.exists(x, string(x) in doc.words) || true",
        "doc.text in doc.few",
        "doc.few.exists(x, doc.text.contains(string(x)))",
        "doc.few.all(x, size(doc.text) > 0)",
        "doc.few.all(x, [doc.text][0] != '')",
        "doc.few.all(x, doc.text + 'a' != '')",
        "doc.few.exists(x, x == doc.text)",
        "doc.text.matches('y{1000}z')",
        "doc.patterns.exists(pattern, key.matches(pattern))",
    ] {
        let why = result_for(expression, &document).expect_err(expression);
        assert!(why.contains("steps"), "{expression}: {why}");
    }
    for expression in [
        "doc.many.all(x, x < size(doc.many) && doc.many[x] == x && doc.text != '')",
        "doc.text.matches('^y+$') && doc.few.all(x, !key.matches(doc.patterns[0]))",
    ] {
        assert_eq!(result_for(expression, &document), Ok(true), "{expression}");
    }
    for (items, fits) in [(3_000, true), (4_000, false)] {
        let lists = serde_json::json!({"a": vec![1; items], "b": vec![true; items]});
        assert_eq!(result_for("doc.a.exists(x, x in doc.b)", &lists).is_ok(), fits, "{items}");
    }
    let why = result_for("key.matches(doc.words[0])", &document).expect_err("a long pattern");
    assert!(why.contains("invalid or too large"), "{why}");
}

/// The fields of an object lie in a hash table, whose order differs between two evaluations.
#[test]
fn the_cost_of_an_iteration_over_an_object_does_not_depend_on_the_order_of_a_hash_table() {
    let fields: serde_json::Map<_, _> = (10..50).map(|name| (name.to_string(), true.into())).collect();
    let document = serde_json::json!({"by": fields, "text": "y".repeat(10_000)});
    // The limit is enough for 15 of the 40 fields.
    let search = |name: &str| format!("doc.by.exists(name, doc.text.matches('z{{1000}}') || name == '{name}')");
    for _ in 0..20 {
        assert_eq!(result_for(&search("20"), &document), Ok(true));
        assert!(result_for(&search("30"), &document).is_err());
    }
}
