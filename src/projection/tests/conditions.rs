//! Tests of `where`: its results, its cost, and the errors for invalid expressions.

use serde_json::{Value, json};
use trivet_base::types::{self, Edition};

use crate::expression::{CHAIN_LENGTH_MAX, DEPTH_MAX, EXPRESSION_BYTES_MAX, NESTING_MAX};
use crate::{Definition, Projector};

const DOCUMENT: &str = r#"{"status":"paid","amount":7,"owed":-7,"share":1.5,"large":18446744073709551615,
    "tags":["new","red"],"lines":[{"n":1},{"n":5}],"by":{"a":1,"b":"x","c":5}}"#;

/// Checks and compiles a view with this `where`, as a node does.
fn compile(expression: &str) -> types::Result<Projector> {
    let source = json!({"table": "t", "partition_by": [], "where": expression});
    let definition = Definition::parse(&json!({"name": "v", "kind": "rekeyed", "sources": [source]}).to_string())?;
    definition.check_expressions(Edition::Current)?;
    Projector::compile(&definition, Edition::Current)
}

fn refusal(expression: &str) -> String {
    compile(expression).err().unwrap_or_else(|| panic!("accepted: {expression:.60}")).message
}

/// Whether a document belongs to the view, or why it is bad.
fn result_for(expression: &str, document: &Value) -> Result<bool, String> {
    let projector = compile(expression).unwrap_or_else(|error| panic!("{expression}: {error}"));
    Ok(projector.tag_of(0, b"o1", document.to_string().as_bytes())?.is_some())
}

fn result_of(expression: &str) -> Result<bool, String> {
    result_for(expression, &serde_json::from_str(DOCUMENT).expect("JSON"))
}

#[test]
fn where_expressions_evaluate_to_true_false_or_an_error() {
    for (expression, passes) in [
        ("doc.status != 'test' && doc.amount > 5 && !key.startsWith('x')", true),
        ("doc.status == 'test'", false),
        ("key == 'o1'", true),
        ("doc.amount / 0 == 1", false),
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
    for expression in ["doc.amount", "doc.status > 5", "doc.status * 2 == 4"] {
        assert!(result_of(expression).is_err(), "{expression}");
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
        "doc.large + 1 == decimal('18446744073709551616') && doc.large - 1u == 18446744073709551614u",
        "-doc.large < doc.owed && doc.large * doc.large > doc.large",
        "1e300 + 1 > 1e300 && 1e300 * 1e-300 == 1 && 1e308 * 10 > 1e308",
        "size(doc.tags) * 1.5 == 3",
        "timestamp('2026-01-02T03:04:05Z') - timestamp('2026-01-01T03:04:05Z') == duration('24h')",
        "timestamp(doc.amount * 86400).getDate() == 8",
        "timestamp('2026-01-01T00:30:00Z').getHours('-01:00') == 23",
    ] {
        assert_eq!(result_of(expression), Ok(true), "{expression}");
    }
}

#[test]
fn errors_about_unknown_functions_name_the_function() {
    for (expression, says) in [
        ("doc.status == now()", "calls now"),
        ("doc.tags.exists(tag, tag.shout() == 1)", "calls shout"),
        ("key.matches('a', 'i')", "calls matches"),
    ] {
        assert!(refusal(expression).contains(says), "{expression}: {}", refusal(expression));
    }
}

#[test]
fn a_date_that_does_not_sort_is_no_bound() {
    assert!(refusal("doc.at >= '03/01/2017'").contains("write it like 2026-01-31"));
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
        assert!(refusal(bad).contains(says), "{bad:.60}: {}", refusal(bad));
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
fn times_durations_and_patterns_follow_the_specification_of_cel() {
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
        assert_eq!(result_of(expression), Ok(true), "{expression}");
    }
    for expression in [
        format!("{late}.getHours('+02:00') == 1 && {late}.getHours('UTC') == 23").as_str(),
        "timestamp('2026-01-01T00:00:00.5+02:00').getMilliseconds() == 500",
        "duration('-1.5h').getMinutes() == -90 && duration('0') == duration(duration('0s'))",
        r"'é'.matches(r'^\pL$') && 'é'.matches('^.$') && 'a b'.matches(r'(?x) ^ \w \s [\w.] $')",
        "doc.tags + ['x'] == ['new', 'red', 'x'] && doc.tags[1.0] == 'red' && 'a' in doc.by && !('2' in doc.tags)",
        "doc.tags.exists(tag, 'a red one'.matches(tag)) && {'a': doc.amount}.a == 7 && doc.tags.size() == 2",
    ] {
        assert_eq!(result_of(expression), Ok(true), "{expression}");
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
        ("timestamp(doc.at) > timestamp('soon')", "calls timestamp"),
        ("timestamp(doc.at).getHours('+25:00') == 1", "an offset"),
        ("doc.n > int('1.5')", "calls int with '1.5'"),
    ] {
        assert!(refusal(expression).contains(says), "{expression}: {}", refusal(expression));
    }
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
        assert!(refusal(expression).contains(says), "{expression}: {}", refusal(expression));
    }
}

#[test]
fn a_document_is_bad_if_its_patterns_need_too_many_steps() {
    let document = json!({
        "patterns": (0..100).map(|number| format!("{number}0|x{{3000}}")).collect::<Vec<_>>(),
        "text": "y".repeat(700_000),
    });
    for expression in ["doc.text.matches('y{1000}z')", "doc.patterns.exists(pattern, key.matches(pattern))"] {
        let why = result_for(expression, &document).expect_err(expression);
        assert!(why.contains("steps"), "{expression}: {why}");
    }
    assert_eq!(result_for("doc.text.matches('^y+$')", &document), Ok(true));
}
