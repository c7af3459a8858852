//! Rules for single files: their place, their length, their first comment, and what must not be left in them.

use std::collections::BTreeSet;
use std::path::Path;

use crate::layers::{CRATES, Crate};
use crate::source::{Source, code_of, files, line_of, report, rust_files};

/// Names allowed at the top level of the repository.
const TOP_LEVEL: &[&str] = &[
    ".cargo",
    ".ci",
    ".clippy.toml",
    ".config",
    ".deny.toml",
    ".github",
    ".gitignore",
    ".rustfmt.toml",
    "CHANGELOG.md",
    "Cargo.lock",
    "Cargo.toml",
    "LICENSE",
    "README.md",
    "cluster",
    "docs",
    "jepsen",
    "proto",
    "src",
    "tests",
];

/// Limits for the number of lines in a file, without the tests at its end. Above `LINES_NOTED`, a note suggests
/// splitting the file. Above `LINES_MAX`, the test fails.
const LINES_NOTED: usize = 500;
const LINES_MAX: usize = 800;

/// Minimum number of words in the `//!` comment of a module's first file.
const ESSAY_WORDS: usize = 40;

#[test]
fn every_rust_file_starts_with_a_doc_comment() {
    let mut problems = Vec::new();
    for file in rust_files() {
        if !file.text.starts_with("//!") {
            problems.push(format!("{}:1: does not open with a //! line", file.path));
        }
        if CRATES.iter().flat_map(Crate::module_roots).any(|path| path == file.path) {
            let words: usize = file
                .text
                .lines()
                .take_while(|line| line.starts_with("//!"))
                .map(|line| line.trim_start_matches("//!").split_whitespace().count())
                .sum();
            if words < ESSAY_WORDS {
                problems.push(format!(
                    "{}:1: an essay of {words} words, not {ESSAY_WORDS}: state promise, invariants, flow and limits",
                    file.path
                ));
            }
        }
    }
    report("Every file must start with a //! comment, every module with an essay:", &problems);
}

#[test]
fn every_source_file_is_declared_as_a_module() {
    let sources = rust_files();
    let mut problems = Vec::new();
    for file in sources.iter().filter(|file| file.in_src().is_some()) {
        let path = Path::new(&file.path);
        let stem = path.file_stem().expect("a file").to_string_lossy();
        let directory = path.parent().expect("in src");
        let (name, parents) = match stem.as_ref() {
            "lib" | "main" | "build" => continue,
            "mod" => {
                let name = directory.file_name().expect("a module").to_string_lossy().into_owned();
                (name, declaring(directory.parent().expect("below src")))
            }
            _ => (stem.into_owned(), declaring(directory)),
        };
        let declared = sources.iter().filter(|source| parents.contains(&source.path)).any(|source| {
            code_of(&source.text).lines().any(|line| {
                let line = line.trim();
                line.strip_suffix(';').is_some_and(|line| line.ends_with(&format!("mod {name}")))
            })
        });
        if !declared {
            problems.push(format!("{}:1: no `mod {name};` in {}", file.path, parents.join(" or ")));
        }
    }
    report("Every file under src must be declared as a module:", &problems);
}

/// Files that may declare the modules in `directory`.
fn declaring(directory: &Path) -> Vec<String> {
    ["/mod.rs", ".rs", "/lib.rs", "/main.rs"].map(|end| format!("{}{end}", directory.display())).to_vec()
}

#[test]
fn files_contain_no_todo_markers_banner_comments_or_local_paths() {
    // Each word is split in two, so that this test does not find its own list.
    let words = [
        concat!("TO", "DO"),
        concat!("FIX", "ME"),
        concat!("XX", "X:"),
        concat!("to", "do!("),
        concat!("unimple", "mented!("),
        concat!("db", "g!("),
        concat!("#[ign", "ore]"),
        concat!("/ro", "ot/"),
        concat!("/ho", "me/"),
        concat!("/Us", "ers/"),
    ];
    let mut problems = Vec::new();
    for file in files() {
        if file.path == "LICENSE" || file.path == "Cargo.lock" {
            continue;
        }
        for (number, line) in file.text.lines().enumerate() {
            for word in words {
                if line.contains(word) {
                    problems.push(format!("{}:{}: {word}", file.path, number + 1));
                }
            }
            let comment = line.trim_start();
            if file.path.ends_with(".rs")
                && ["// ---", "// ===", "// ***", "//---", "//===", "////"].iter().any(|b| comment.starts_with(b))
            {
                problems.push(format!(
                    "{}:{}: banner comment; move the second topic to its own file",
                    file.path,
                    number + 1
                ));
            }
        }
    }
    report("Left-over markers, banner comments or paths of one machine:", &problems);
}

#[test]
fn the_console_never_turns_text_into_markup_or_code() {
    let words = "innerHTML outerHTML insertAdjacentHTML setHTML parseHTML createContextualFragment DOMParser \
                 document.write srcdoc eval( Function( createPolicy";
    let pages: Vec<Source> =
        files().into_iter().filter(|file| file.path.starts_with("src/server/console/web/")).collect();
    assert!(!pages.is_empty(), "the files of the console have moved");
    let mut problems = Vec::new();
    for file in pages {
        for (at, word) in words.split(' ').flat_map(|word| file.text.match_indices(word)) {
            problems.push(format!("{}:{}: {word}", file.path, line_of(&file.text, at)));
        }
    }
    report("Names come from users, so the console must insert text only by textContent (dom.js):", &problems);
}

#[test]
fn the_repository_root_contains_only_expected_files() {
    let found: BTreeSet<String> =
        files().iter().filter_map(|file| file.path.split('/').next().map(str::to_owned)).collect();
    let problems: Vec<String> = found.iter().filter(|name| !TOP_LEVEL.contains(&name.as_str())).cloned().collect();
    report("Unexpected at the top level of the repository:", &problems);
}

#[test]
fn no_source_file_has_too_many_lines() {
    let mut problems = Vec::new();
    let is_test = |path: &str| path.starts_with("tests/") || path.contains("/tests/") || path.ends_with("/tests.rs");
    for file in rust_files().into_iter().filter(|file| !is_test(&file.path)) {
        let lines = file.text.lines().take_while(|line| !line.starts_with("#[cfg(test)]")).count();
        if lines > LINES_NOTED {
            println!("note: {}: {lines} lines before its tests; consider splitting it", file.path);
        }
        if lines > LINES_MAX {
            problems.push(format!("{}: {lines} lines before its tests, at most {LINES_MAX}", file.path));
        }
    }
    report("These files are too long; split them by topic:", &problems);
}
