//! Rules for the manual: the README is short, links lead somewhere, every error is named, and the named tests exist.

use std::fs;
use std::path::Path;

use crate::source::{files, report, root, rust_files};

/// A name of at least this many words in the guarantees is the name of a test.
const TEST_NAME_WORDS_MIN: usize = 5;

/// A newcomer reads the whole README. Words are counted as by `wc -w`.
const README_WORDS_MAX: usize = 800;

#[test]
fn the_readme_is_short() {
    let readme = fs::read_to_string(root().join("README.md")).expect("README.md");
    let words = readme.split_whitespace().count();
    assert!(words <= README_WORDS_MAX, "README.md has {words} words, over {README_WORDS_MAX}: move details to docs/");
}

#[test]
fn links_in_the_documentation_are_valid() {
    let all = files();
    let mut problems = Vec::new();
    for file in all.iter().filter(|file| file.path.ends_with(".md")) {
        let directory = Path::new(&file.path).parent().expect("a file has a parent").to_path_buf();
        for (number, line) in file.text.lines().enumerate() {
            for target in link_targets(line) {
                if let Some(why) = dead(&directory, &file.text, target) {
                    problems.push(format!("{}:{}: {target}: {why}", file.path, number + 1));
                }
            }
        }
    }
    // The tests of the manual's runner invent pages.
    for file in all.iter().filter(|file| file.path != "tests/manual/test_manual.py") {
        for (number, line) in file.text.lines().enumerate() {
            for (at, _) in line.match_indices("docs/") {
                let inside_longer =
                    line[..at].chars().last().is_some_and(|c| c.is_alphanumeric() || "/._-".contains(c));
                let name: String =
                    line[at..].chars().take_while(|c| c.is_ascii_alphanumeric() || "/._-".contains(*c)).collect();
                let name = name.trim_end_matches('.');
                if !inside_longer && name.ends_with(".md") && !root().join(name).exists() {
                    problems.push(format!("{}:{}: names {name}, which does not exist", file.path, number + 1));
                }
            }
        }
    }
    report("Dead links:", &problems);
}

/// Targets of the `[text](target)` links on a line.
fn link_targets(line: &str) -> Vec<&str> {
    line.match_indices("](").filter_map(|(at, _)| line[at + 2..].split(')').next()).collect()
}

/// Why a link is dead; `None` if it is valid. Web addresses are not checked.
fn dead(directory: &Path, own_text: &str, target: &str) -> Option<String> {
    if target.starts_with("http://") || target.starts_with("https://") {
        return None;
    }
    let (path, anchor) = target.split_once('#').unwrap_or((target, ""));
    let text = if path.is_empty() {
        own_text.to_owned()
    } else {
        let full = root().join(directory).join(path);
        if !full.exists() {
            return Some("no such file".to_owned());
        }
        fs::read_to_string(full).unwrap_or_default()
    };
    let anchors = text.lines().filter(|line| line.starts_with('#')).map(slug);
    (!anchor.is_empty() && !anchors.into_iter().any(|slug| slug == anchor)).then(|| "no such heading".to_owned())
}

/// Anchor of a heading, as Markdown renderers build it.
fn slug(heading: &str) -> String {
    heading
        .trim_start_matches('#')
        .trim()
        .to_lowercase()
        .chars()
        .filter_map(|c| match c {
            ' ' | '-' => Some('-'),
            c if c.is_alphanumeric() || c == '_' => Some(c),
            _ => None,
        })
        .collect()
}

#[test]
fn every_error_reason_is_documented() {
    let proto = fs::read_to_string(root().join("proto/trivet/v1/errors.proto")).expect("errors.proto");
    let page = fs::read_to_string(root().join("docs/reference/errors.md")).expect("docs/reference/errors.md");
    let problems: Vec<String> = proto
        .lines()
        .filter_map(|line| line.trim().split_once(" = "))
        .map(|(name, _)| name)
        .filter(|name| *name != "REASON_UNSPECIFIED" && name.chars().all(|c| c.is_ascii_uppercase() || c == '_'))
        .filter(|name| !page.contains(&format!("| `{name}` |")))
        .map(|name| format!("docs/reference/errors.md: no row for {name}"))
        .collect();
    report("Every error reason needs a row in docs/reference/errors.md:", &problems);
}

#[test]
fn every_test_that_the_guarantees_name_exists() {
    let page = fs::read_to_string(root().join("docs/reference/guarantees.md")).expect("the guarantees");
    let is_test_name = |name: &&str| {
        name.split('_').count() >= TEST_NAME_WORDS_MIN
            && name.bytes().all(|c| c.is_ascii_lowercase() || c.is_ascii_digit() || c == b'_')
    };
    let names: Vec<&str> = page.split('`').filter(is_test_name).filter(|name| !name.starts_with("trivet_")).collect();
    assert!(names.len() > 50, "only {} names of tests were found", names.len());
    let mut sources = rust_files();
    sources.retain(|file| file.path != "tests/cluster/long.rs");
    let exists = |name: &str| {
        [format!("fn {name}("), format!(" {name}:")]
            .iter()
            .any(|text| sources.iter().any(|file| file.text.contains(text)))
    };
    let problems: Vec<String> = names.into_iter().filter(|name| !exists(name)).map(str::to_owned).collect();
    report("docs/reference/guarantees.md names tests that do not exist, or that run only with --long:", &problems);
}

#[test]
fn dead_links_are_found() {
    assert_eq!(slug("## Reads, and *age*"), "reads-and-age");
    assert_eq!(link_targets("a [b](c.md#d) e [f](g)"), vec!["c.md#d", "g"]);
    assert!(dead(Path::new("docs"), "# A title", "#another-title").is_some());
    assert!(dead(Path::new("docs"), "# A title", "#a-title").is_none());
    assert!(dead(Path::new("docs"), "", "no-such-page.md").is_some());
}

#[test]
fn the_readme_and_the_help_describe_the_product_as_the_manifest_does() {
    let read = |path| fs::read_to_string(root().join(path)).expect(path);
    let manifest = read("Cargo.toml");
    let quoted = manifest.lines().find_map(|line| line.strip_prefix("description = ")).expect("a description");

    for path in ["README.md", "src/bin/trivet/golden/help.txt"] {
        assert!(read(path).contains(quoted.trim_matches('"')), "{path} lacks the description {quoted}");
    }
}
