//! Causes are values: no code searches the text of an error, because a reworded message would silently change a decision.

use crate::source::{Source, code_of, line_of, report, rust_files};

/// The methods that search or edit a text.
const SEARCHES: &str = "contains starts_with ends_with find rfind strip_prefix strip_suffix split_once rsplit_once \
                        trim_start_matches trim_end_matches replace replacen";
/// The names of the variables, fields and methods that hold a text for people.
const MESSAGES: &str = "message msg error why cause note problem warning refusal failure sentence wording";
/// Calls that pass a text on.
const CONVERSIONS: [&str; 5] = [".to_string()", ".as_str()", ".to_lowercase()", ".to_ascii_lowercase()", "()"];

/// The files that may search messages. Each reads a text that this build does not control.
const ALLOWED: &[&str] = &[
    // Released nodes send only this text, in a released type without a field for the cause. Later nodes must send the
    // same words, so one file has the constructor, the words and the predicate.
    "src/base/types/credentials.rs",
    "src/base/types/outage.rs",
    "src/control/balancing/hot_keys.rs",
    "src/node/replicas/disk_space.rs",
    // The text comes from a node of an earlier release, and cannot change.
    "src/wire/errors.rs",
    // The text comes from a library that offers no value.
    "src/cli/link/define.rs",
    "src/link/bucket.rs",
    "src/link/kafka/native/callbacks.rs",
    "src/node/rules/text.rs",
    "src/projection/definition.rs",
    "src/projection/expression/syntax.rs",
    "src/storage/error.rs",
];

/// Whether the code ends with an expression that is named like a message.
fn ends_with_message(code: &str) -> bool {
    let code = code.trim_end();
    if let Some(rest) = CONVERSIONS.iter().find_map(|call| code.strip_suffix(call)) {
        return ends_with_message(rest);
    }
    let last_word = code.rsplit(|c: char| !c.is_alphanumeric()).next();
    MESSAGES.split(' ').any(|name| Some(name) == last_word)
}

/// Whether the arguments begin with a literal of several words.
fn begins_with_phrase(arguments: &str) -> bool {
    let literal = arguments.strip_prefix('"').and_then(|rest| rest.split('"').next()).unwrap_or_default();
    literal.as_bytes().windows(3).any(|it| it[0].is_ascii_alphabetic() && it[1] == b' ' && it[2].is_ascii_lowercase())
}

fn searches_in(file: &Source) -> Vec<String> {
    // In ASCII, an offset in the code is also one in the text.
    let text = file.text.replace(|c: char| !c.is_ascii(), "?");
    let text = text.split("#[cfg(test)]\nmod tests {").next().unwrap_or_default();
    let code = code_of(text);

    let mut offsets = Vec::new();
    for method in SEARCHES.split(' ') {
        for (at, call) in code.match_indices(&format!(".{method}(")) {
            let arguments = text[at + call.len()..].trim_start();
            let joins_lines = arguments.starts_with(r"'\n'");
            if !joins_lines && (ends_with_message(&code[..at]) || begins_with_phrase(arguments)) {
                offsets.push(at);
            }
        }
    }
    for comparison in [".message ==", ".message !=", ".message() ==", ".message() !="] {
        offsets.extend(code.match_indices(comparison).map(|(at, _)| at));
    }
    offsets.into_iter().map(|at| format!("{}:{}", file.path, line_of(&code, at))).collect()
}

#[test]
fn no_code_branches_on_the_text_of_a_message() {
    let mut problems = Vec::new();
    for file in rust_files().iter().filter(|file| file.in_src().is_some_and(|path| !path.contains("tests"))) {
        let searches = searches_in(file);
        if !ALLOWED.contains(&file.path.as_str()) {
            problems.extend(searches);
        } else if searches.is_empty() {
            problems.push(format!("{} searches no message: remove it from ALLOWED", file.path));
        }
    }
    report("Give the cause a value, such as a variant of an enum, and do not search the text:", &problems);
}

#[test]
fn searches_are_found_in_messages_but_not_in_data_or_tests() {
    let found_in = |text: &str| searches_in(&Source { path: "src/a.rs".into(), text: text.into() }).len();
    for text in [
        "error.message.contains(WORDS)",
        "status.message()\n    .starts_with(&prefix)",
        "last_error.to_string().ends_with(END)",
        "/* é */ text.contains(\"has dropped\")",
        "end.message == GONE",
    ] {
        assert_eq!(found_in(text), 1, "{text}");
    }
    for text in [
        "key.starts_with(\"trivet.\")",
        "causes.contains(&cause) // error.contains(\"a b\")",
        r#"error.replace('\n', " ")"#,
        "#[cfg(test)]\nmod tests { error.message.contains(WORDS) }",
    ] {
        assert_eq!(found_in(text), 0, "{text}");
    }
}
