//! One vocabulary: identifiers and file names use the same standard terms as the comments and the manual.

use std::collections::HashMap;
use std::sync::LazyLock;

use crate::source::{Source, code_of, line_of, report, rust_files};

/// Retired words, each with the terms to use instead.
const RETIRED: &[(&str, &str)] = &[
    ("anew", "reset or rebuilt"),
    ("birth", "initial state"),
    ("born", "created"),
    ("bury", "remove or tombstone"),
    ("door doors", "entry point or connection"),
    ("hear hears heard unheard", "receive or alive"),
    ("heir", "survivor or successor"),
    ("intake", "apply or view update"),
    ("mend mended mending", "repair"),
    ("mind", "plan"),
    ("news", "event or changes"),
    ("patience", "timeout or deadline"),
    ("room", "free space or size limit"),
    ("stand stands stood", "campaign or position"),
    ("standing", "node state"),
    ("tell tells telling told", "send, report, log or receive"),
    ("unasked", "automatic"),
    ("unfit", "bad document"),
    ("upkeep", "view maintenance"),
    ("wish wishes wished", "request or desired"),
];

/// Public or serialized fields that keep their released names, each with the path prefixes of the files that use it.
/// Variables may not have these names.
const RELEASED_FIELDS: &[(&str, &str)] = &[
    ("hears", "src/node/report src/control/"),
    ("heir", "src/"),
    ("news", "src/shard/ src/node/replicas/hosting"),
    ("patience", "src/wire/pipeline src/server/service/pipeline src/client/channel/fake tests/fuzz/"),
    ("standing", "src/ tests/ jepsen/"),
    ("stood upkeep", "src/shard/"),
    ("told", "src/projection/ src/shard/tests/cold_keys"),
    ("unasked", "src/"),
    ("unfit unfit_samples unfit_until_rebuilt", "src/ tests/ jepsen/"),
];

/// Other names that stay, with their path prefixes.
const RELEASED_NAMES: &[(&str, &str)] = &[
    // Generated from the protobuf files.
    ("set_standing SetStandingRequest", "src/client/channel/ src/server/service/"),
    ("UnfitDocument UnfitDocuments", "src/wire/admin/"),
    ("Intake Mend MendedRow Mending Upkeep upkeep", "src/shard/views/codec"),
    ("MendedRow", "src/shard/feeds/codec"),
    // Variants of public enums.
    ("Born", "src/shard/ src/node/replicas/splits"),
    ("IntakeTwice", "src/base/runtime/planted src/shard/views/ tests/simulation/"),
    // Spells the name of its metric.
    ("DISK_ROOM", "src/node/replicas/"),
    // About a node that is unfit to lead, not about documents.
    ("was_unfit_lately", "src/node/replicas/"),
    // A method of the Prometheus exporter.
    ("run_upkeep", "src/server/ops/"),
];

/// The words of a name in snake case or camel case, in lower case.
fn words_of(name: &str) -> Vec<String> {
    let mut spaced = String::new();
    let mut after_lower = false;
    for c in name.chars() {
        if c.is_ascii_uppercase() && after_lower {
            spaced.push(' ');
        }
        spaced.push(if c.is_ascii_alphabetic() { c.to_ascii_lowercase() } else { ' ' });
        after_lower = c.is_ascii_lowercase();
    }
    spaced.split_whitespace().map(str::to_owned).collect()
}

/// The advice for a name that contains a retired word.
fn advice(name: &str) -> Option<String> {
    static TERMS: LazyLock<HashMap<&str, &str>> = LazyLock::new(|| {
        RETIRED.iter().flat_map(|&(words, terms)| words.split(' ').map(move |word| (word, terms))).collect()
    });
    words_of(name).iter().find_map(|word| {
        let terms = TERMS.get(word.as_str())?;
        Some(format!("`{name}`: instead of \"{word}\", say {terms}"))
    })
}

/// Each identifier of the code, with its offset and whether it names a field there.
fn identifiers(code: &str) -> Vec<(usize, &str, bool)> {
    let is_part = |c: char| c.is_alphanumeric() || c == '_';
    let (mut found, mut open) = (Vec::new(), Vec::new());
    for (at, c) in code.char_indices() {
        match c {
            '(' | '[' | '{' => open.push(c),
            ')' | ']' | '}' => drop(open.pop()),
            _ if is_part(c) && !code[..at].ends_with(is_part) => {
                let end = code[at..].find(|c| !is_part(c)).map_or(code.len(), |length| at + length);
                let (before, after) = (code[..at].trim_end(), &code[end..]);
                let is_accessed = before.ends_with('.') && !before.ends_with("..") && !after.starts_with('(');
                let is_listed = open.last() == Some(&'{') && (before.ends_with(['{', ',']) || before.ends_with("pub"));
                let is_labelled = is_listed && after.starts_with(": ");
                let is_logged = before.ends_with(['(', ',']) && after.starts_with(" = ");
                found.push((at, &code[at..end], is_accessed || is_labelled || is_logged));
            }
            _ => {}
        }
    }
    found
}

fn retired_words_in(file: &Source) -> Vec<String> {
    let is_in = |list: &[(&str, &str)], name: &str| {
        list.iter().any(|(names, prefixes)| {
            names.split(' ').any(|listed| listed == name)
                && prefixes.split(' ').any(|prefix| file.path.starts_with(prefix))
        })
    };
    let mut problems = Vec::from_iter(advice(&file.path));
    let code = code_of(&file.text);
    for (at, name, is_field) in identifiers(&code) {
        let Some(advice) = advice(name) else { continue };
        if !(is_in(RELEASED_NAMES, name) || is_field && is_in(RELEASED_FIELDS, name)) {
            problems.push(format!("{}:{}: {advice}", file.path, line_of(&code, at)));
        }
    }
    problems
}

#[test]
fn identifiers_contain_no_retired_words() {
    let problems: Vec<String> = rust_files().iter().flat_map(retired_words_in).collect();
    report("Names must use the standard terms:", &problems);
}

#[test]
fn retired_words_are_found_in_names_but_not_in_text_or_released_fields() {
    let found_in = |path: &str, text: &str| retired_words_in(&Source { path: path.into(), text: text.into() });
    let clean = "// patience\nlet standard = Row { standing: row.standing, note: \"told\" }; info!(standing = 1);";
    assert_eq!(found_in("src/node/a.rs", clean), Vec::<String>::new());
    for text in [
        "struct ReadWish;",
        "const PAGE_PATIENCE: u8 = 1;",
        "struct Call { patience: u8 }",
        "fn set(node: u8, standing: u8) {}",
        "fn set() { let standing: u8 = 1; }",
        "row.standing()",
    ] {
        assert_eq!(found_in("src/node/a.rs", text).len(), 1, "{text}");
    }
    assert_eq!(
        found_in("src/door.rs", "\nfn mend() {}"),
        [
            "`src/door.rs`: instead of \"door\", say entry point or connection",
            "src/door.rs:2: `mend`: instead of \"mend\", say repair"
        ]
    );
}
