//! The pages for users describe one version. Only the changelog and the upgrade page name older ones, or feature levels.

use crate::source::{Source, files, report};

/// The pages whose subject is the change from one version to another.
const PAGES_OF_UPGRADES: &[&str] = &["CHANGELOG.md", "docs/operate/upgrade.md"];

/// The mentions that a page may have. A level with its number is never among them.
const EXCEPTIONS: &[(&str, &[&str])] = &[
    // The command and the call that raise the level, and the term's definition.
    ("docs/reference/commands.md", &["feature level", "older build"]),
    ("docs/reference/glossary.md", &["feature level", "older builds"]),
    // Two fields for restores and mirrors also have the name `edition`.
    ("docs/reference/grpc.md", &["feature level", "older builds", "edition"]),
    // A measured figure names its build.
    ("docs/reference/performance.md", &["trivet 0.6.0"]),
];

/// After "older", these words name a program of another version.
const PROGRAMS: &str = "build builds client clients libraries library node nodes release releases runner runners";

fn is_for_users(path: &str) -> bool {
    let is_guide = path == "README.md" || path.starts_with("cluster/") || path.starts_with("src/sdk/");
    let is_manual = path.starts_with("docs/") && !path.starts_with("docs/internals/");
    path.ends_with(".md") && (is_guide || is_manual) && !PAGES_OF_UPGRADES.contains(&path)
}

/// The words and numbers of a text in lower case, each with its line. The targets of links are left out.
fn words(text: &str) -> Vec<(usize, String)> {
    let mut found = Vec::new();
    for (at, line) in text.lines().enumerate() {
        // A cell of a table ends like a sentence.
        let line = line.replace(" |", " .");
        let mut parts = line.split("](");
        let first = parts.next();
        let after_targets = parts.map(|part| part.split_once(')').map_or("", |(_, rest)| rest));
        let visible = first.into_iter().chain(after_targets);
        let names = visible.flat_map(|part| part.split(|c: char| !c.is_alphanumeric() && !"._".contains(c)));
        // The name of a test is one word, but the name of a package contains its version.
        let split = names.flat_map(|name| name.split(move |c| c == '_' && name.contains("_0.")));
        found.extend(split.filter(|word| !word.is_empty()).map(|word| (at + 1, word.to_lowercase())));
    }
    found
}

/// The minor number of a word such as `0.5` or `0.5.0`, and whether the word has all three parts.
fn minor_of(word: &str) -> Option<(u32, bool)> {
    match word.split('.').collect::<Vec<_>>()[..] {
        ["0", minor] if minor.len() == 1 => Some((minor.parse().ok()?, false)),
        ["0", minor, patch] if patch.parse::<u32>().is_ok() => Some((minor.parse().ok()?, true)),
        _ => None,
    }
}

/// The mention that `word` makes between its neighbours, if any. A dot at the end of `before` ends a sentence.
fn mention(before: &str, word: &str, after: [&str; 2], present_minor: u32) -> Option<String> {
    let word = word.trim_end_matches('.');
    let with_before = format!("{before} {word}");

    if let Some((minor, is_complete)) = minor_of(word) {
        // Without its third part, a version looks like any fraction.
        let is_named = matches!(before, "version" | "release" | "trivet");
        let is_bound = matches!(after, ["and" | "or", "older" | "earlier" | "later" | "newer"]);
        let is_older = (1..present_minor).contains(&minor) && (is_complete || is_named || is_bound);
        return is_older.then(|| if is_named { with_before } else { word.to_owned() });
    }

    match (before, word) {
        (_, "edition" | "editions") => Some(word.to_owned()),
        ("feature", "level" | "levels") | ("earlier", "release" | "releases") => Some(with_before),
        ("level", _) if word.parse::<u8>().is_ok() => Some(with_before),
        ("older", _) if PROGRAMS.split(' ').any(|program| program == word) => Some(with_before),
        _ => None,
    }
}

fn mentions_in(page: &Source, present_minor: u32) -> Vec<String> {
    let allowed = EXCEPTIONS.iter().find(|(path, _)| *path == page.path).map_or(&[][..], |(_, allowed)| allowed);
    let words = words(&page.text);
    let text_at = |at: usize| words.get(at).map_or("", |(_, word)| word.as_str());

    let mut problems = Vec::new();
    for (at, (line, word)) in words.iter().enumerate() {
        let before = at.checked_sub(1).map_or("", text_at);
        let after = [at + 1, at + 2].map(|next| text_at(next).trim_end_matches('.'));
        let found = mention(before, word, after, present_minor).filter(|text| !allowed.contains(&text.as_str()));
        problems.extend(found.map(|text| format!("{}:{line}: {text}", page.path)));
    }
    problems
}

#[test]
fn pages_for_users_mention_no_older_version_and_no_feature_level() {
    let present_minor = env!("CARGO_PKG_VERSION_MINOR").parse().expect("cargo gives a number");
    assert!(present_minor > 1, "this package must have the version of the workspace");
    let mut pages = files();
    pages.retain(|file| is_for_users(&file.path));
    assert!(pages.len() > 50, "only {} pages were found", pages.len());

    let problems: Vec<String> = pages.iter().flat_map(|page| mentions_in(page, present_minor)).collect();
    report("Describe the present version, and move the rest to CHANGELOG.md:", &problems);
}

#[test]
fn versions_and_levels_are_found_but_not_addresses_or_fractions() {
    let found_in = |path: &str, text: &str| mentions_in(&Source { path: path.into(), text: text.into() }, 7);
    let clean = "trivet_0.7.0_amd64.deb on 10.0.2.1 waits 0.5 s or older, with openraft 0.10.2. Choose a level. 3 nodes \
                 [finish](upgrade.md#raise-the-feature-level) `data_of_older_nodes`. | `level` | 3 |";
    assert_eq!(found_in("a.md", clean), Vec::<String>::new());

    for (text, found) in [
        ("Clients up to 0.5.0.", "1: 0.5.0"),
        ("install trivet_0.6.0_amd64.deb", "1: trivet 0.6.0"),
        ("as [in version 0.4](a.md)", "1: version 0.4"),
        ("Nodes of 0.3 and older.", "1: 0.3"),
        ("It needs a [feature\nlevel](a.md).", "2: feature level"),
        ("Level 4: `fields`", "1: level 4"),
        ("any join of that edition", "1: edition"),
        ("Older nodes refuse it.", "1: older nodes"),
    ] {
        assert_eq!(found_in("a.md", text), [format!("a.md:{found}")], "{text}");
    }

    let excepted = found_in("docs/reference/commands.md", "Raises the feature level.\nNeeds feature level 3.");
    assert_eq!(excepted, ["docs/reference/commands.md:2: level 3"]);
    assert!(is_for_users("docs/build/views.md") && !is_for_users("docs/internals/formats.md"));
}
