//! Project rules that the compiler does not check. Each test reports file, line and rule.
//!
//! The tests read the source tree as text. Rules about code ignore comments and strings.
//! `imports_and_dead_links_are_found_but_comments_and_strings_are_ignored` runs the parsers on known violations, so a
//! rule that silently stopped working fails there.

#[path = "tidy/circles.rs"]
mod circles;

use std::collections::BTreeSet;
use std::fmt::Write as _;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::{env, fs};

/// Floors of modules, lowest first, as in docs/internals/architecture.md. A module uses only modules on lower floors, never
/// another one on its own floor.
const FLOORS: &[&[&str]] = &[
    &["types"],
    &["access", "keyspace", "limits", "projection", "runtime"],
    &["placement", "storage", "wire"],
    &["client", "raft"],
    &["catalog", "orders", "queue", "shard"],
    &["peers"],
    &["membership"],
    &["monitor", "replicas", "rules", "security"],
    &["router"],
    &["views"],
    &["node"],
    &["control", "recover"],
    &["console", "ops", "service"],
    &["server"],
    &["fuzzing", "testing"],
];

/// Modules that do no I/O, start no tasks, read no clock and do not use protobuf.
const PURE: &[&str] = &["types", "access", "keyspace", "limits", "projection", "placement"];
const IMPURE_WORDS: &[&str] = &[
    "tokio::",
    "std::fs",
    "TcpStream",
    "TcpListener",
    "UdpSocket",
    "ToSocketAddrs",
    "std::thread",
    "prost::",
    "tonic::",
    "wire::proto",
];

/// Crates that only some files may name, each with the path prefixes of these files under `src/`.
const CONFINED: &[(&str, &[&str])] = &[
    (
        "tonic::",
        &[
            "wire/",
            "service/",
            "client/channel",
            "peers/",
            "monitor/otlp",
            "node/peer_service",
            "node/testing",
            "bench/",
            "server/tests",
        ],
    ),
    ("prost::", &["backup/", "wire/", "service/", "client/channel", "peers/", "raft/", "shard/", "bench/"]),
    ("openraft::", &["raft/"]),
    ("rocksdb::", &["storage/"]),
];

/// Names allowed at the top level of the repository.
const TOP_LEVEL: &[&str] = &[
    ".ci",
    ".clippy.toml",
    ".config",
    ".deny.toml",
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

/// Maximum number of files that may import one another in a circle.
const CIRCLE_FILES_MAX: usize = 6;

/// Minimum number of words in the `//!` comment of a module's `mod.rs`.
const ESSAY_WORDS: usize = 40;

struct Source {
    /// Path relative to the repository root, with forward slashes.
    path: String,
    text: String,
}

impl Source {
    /// Path relative to `src/`; `None` for files elsewhere.
    fn in_src(&self) -> Option<&str> {
        self.path.strip_prefix("src/")
    }

    /// Module that the file belongs to; `None` for `lib.rs`, `main.rs` and `cli/`, which are on no floor.
    fn module(&self) -> Option<&str> {
        let first = self.in_src()?.split('/').next()?;
        let first = first.strip_suffix(".rs").unwrap_or(first);
        floor_of(first).map(|_| first)
    }
}

fn root() -> PathBuf {
    PathBuf::from(env!("CARGO_MANIFEST_DIR"))
}

/// All files of the project: those that git tracks or would add. Without git, all files except build output.
fn files() -> Vec<Source> {
    let listed = Command::new("git")
        .args(["ls-files", "-z", "--cached", "--others", "--exclude-standard"])
        .current_dir(root())
        .output();
    let mut paths: Vec<String> = match listed {
        Ok(output) if output.status.success() && !output.stdout.is_empty() => String::from_utf8_lossy(&output.stdout)
            .split('\0')
            .filter(|path| !path.is_empty())
            .map(str::to_owned)
            .collect(),
        _ => walk(&root(), &root()),
    };
    paths.sort();
    paths.dedup();
    paths
        .into_iter()
        .filter_map(|path| {
            let bytes = fs::read(root().join(&path)).ok()?;
            String::from_utf8(bytes).ok().map(|text| Source { path, text })
        })
        .collect()
}

fn walk(base: &Path, directory: &Path) -> Vec<String> {
    let mut found = Vec::new();
    for entry in fs::read_dir(directory).expect("a readable directory of the project").flatten() {
        let path = entry.path();
        let name = entry.file_name();
        if path.is_dir() {
            if name != ".git" && name != "target" && !path.ends_with("cluster/data") {
                found.extend(walk(base, &path));
            }
        } else {
            found.push(path.strip_prefix(base).expect("below the base").to_string_lossy().replace('\\', "/"));
        }
    }
    found
}

fn rust_files() -> Vec<Source> {
    files().into_iter().filter(|file| file.path.ends_with(".rs")).collect()
}

fn floor_of(module: &str) -> Option<usize> {
    FLOORS.iter().position(|floor| floor.contains(&module))
}

/// The text with comments, strings and character literals blanked. Line breaks stay, so line numbers remain valid.
fn code_of(text: &str) -> String {
    let bytes = text.as_bytes();
    let mut code = String::with_capacity(text.len());
    let mut at = 0;
    let blank = |code: &mut String, part: &str| code.extend(part.chars().map(|c| if c == '\n' { '\n' } else { ' ' }));
    while at < bytes.len() {
        let rest = &text[at..];
        let length = if rest.starts_with("//") {
            rest.find('\n').unwrap_or(rest.len())
        } else if rest.starts_with("/*") {
            block_comment(rest)
        } else if let Some(length) = raw_string(rest, code.chars().last()) {
            length
        } else if rest.starts_with('"') {
            quoted(rest)
        } else if let Some(length) = character(rest) {
            length
        } else {
            let next = rest.chars().next().expect("not at the end");
            code.push(next);
            at += next.len_utf8();
            continue;
        };
        blank(&mut code, &rest[..length]);
        at += length;
    }
    code
}

fn block_comment(rest: &str) -> usize {
    let mut depth = 0;
    let mut at = 0;
    while at < rest.len() {
        if rest[at..].starts_with("/*") {
            depth += 1;
            at += 2;
        } else if rest[at..].starts_with("*/") {
            depth -= 1;
            at += 2;
            if depth == 0 {
                return at;
            }
        } else {
            at += rest[at..].chars().next().map_or(1, char::len_utf8);
        }
    }
    rest.len()
}

fn raw_string(rest: &str, before: Option<char>) -> Option<usize> {
    if before.is_some_and(|c| c.is_alphanumeric() || c == '_') {
        return None;
    }
    let after = rest.strip_prefix("br").or_else(|| rest.strip_prefix('r'))?;
    let hashes = after.len() - after.trim_start_matches('#').len();
    let body = after[hashes..].strip_prefix('"')?;
    let end = format!("\"{}", "#".repeat(hashes));
    let prefix = rest.len() - body.len();
    Some(body.find(&end).map_or(rest.len(), |found| prefix + found + end.len()))
}

fn quoted(rest: &str) -> usize {
    let mut escaped = false;
    for (at, c) in rest.char_indices().skip(1) {
        match c {
            _ if escaped => escaped = false,
            '\\' => escaped = true,
            '"' => return at + 1,
            _ => {}
        }
    }
    rest.len()
}

/// Length of a character literal at the start of `rest`; `None` for a lifetime.
fn character(rest: &str) -> Option<usize> {
    let body = rest.strip_prefix('\'')?;
    if let Some(escaped) = body.strip_prefix('\\') {
        return escaped.char_indices().skip(1).find(|(_, c)| *c == '\'').map(|(at, _)| at + 3);
    }
    let first = body.chars().next()?;
    body[first.len_utf8()..].starts_with('\'').then_some(first.len_utf8() + 2)
}

fn line_of(text: &str, at: usize) -> usize {
    text[..at].matches('\n').count() + 1
}

/// Every module that the code names as `crate::module…`, also inside `crate::{…}`, with its line.
fn named_modules(code: &str) -> Vec<(usize, String)> {
    let mut named = Vec::new();
    for (at, _) in code.match_indices("crate::") {
        let word_before = code[..at].chars().last().is_some_and(|c| c.is_alphanumeric() || c == '_');
        if !word_before {
            let start = at + "crate::".len();
            named.extend(heads(&code[start..]).into_iter().map(|(offset, name)| (line_of(code, start + offset), name)));
        }
    }
    named
}

/// First identifier of a path, or of each path in a braced group, with its offset.
fn heads(path: &str) -> Vec<(usize, String)> {
    let identifier =
        |from: usize| -> String { path[from..].chars().take_while(|c| c.is_alphanumeric() || *c == '_').collect() };
    if !path.starts_with('{') {
        return vec![(0, identifier(0))];
    }
    let mut found = Vec::new();
    let mut depth = 0;
    let mut expecting = false;
    for (at, c) in path.char_indices() {
        match c {
            '{' => {
                depth += 1;
                expecting = depth == 1;
            }
            '}' => {
                depth -= 1;
                if depth == 0 {
                    break;
                }
            }
            ',' => expecting = depth == 1,
            c if c.is_whitespace() => {}
            _ if expecting => {
                found.push((at, identifier(at)));
                expecting = false;
            }
            _ => {}
        }
    }
    found
}

/// Fails if there are problems, and prints each on its own line.
fn report(rule: &str, problems: &[String]) {
    let mut text = String::new();
    for problem in problems {
        let _ = writeln!(text, "  {problem}");
    }
    assert!(problems.is_empty(), "{rule}\n{text}");
}

#[test]
fn modules_use_only_modules_of_lower_layers() {
    let mut problems = Vec::new();
    for file in rust_files() {
        let Some(module) = file.module() else { continue };
        let floor = floor_of(module).expect("a module on a floor");
        let code = code_of(&file.text);
        for (line, used) in named_modules(&code) {
            match floor_of(&used) {
                Some(other) if used != module && other >= floor => problems.push(format!(
                    "{}:{line}: {module} (floor {floor}) uses {used} (floor {other}); only lower floors may be used",
                    file.path
                )),
                _ => {}
            }
        }
        for climb in ["super::super::", "super::"] {
            let reaches_root = match climb {
                "super::" => file.path.ends_with("/mod.rs"),
                _ => file.in_src().is_some_and(|path| path.split('/').count() == 2),
            };
            for (at, _) in code.match_indices(climb).filter(|_| reaches_root) {
                let (_, used) = heads(&code[at + climb.len()..]).remove(0);
                if floor_of(&used).is_some_and(|other| other >= floor) && used != module {
                    problems.push(format!("{}:{}: reaches {used} through {climb}", file.path, line_of(&code, at)));
                }
            }
        }
    }
    report("A module may use only lower floors, not its own or a higher one (docs/internals/architecture.md):", &problems);
}

#[test]
fn no_import_cycle_exceeds_the_size_limit() {
    let sources = rust_files();
    let sources: Vec<(String, String)> =
        sources.iter().filter_map(|file| Some((file.in_src()?.to_owned(), code_of(&file.text)))).collect();
    let large = circles::circles(&sources).into_iter().filter(|circle| circle.len() > CIRCLE_FILES_MAX);
    let problems: Vec<String> = large.map(|circle| circle.join(", ")).collect();
    report("These files import one another in a circle; move what they share to a file of its own:", &problems);
}

#[test]
fn code_and_docs_list_all_modules_in_the_order_of_their_layers() {
    let lib = fs::read_to_string(root().join("src/lib.rs")).expect("src/lib.rs");
    let listed: Vec<&str> = lib
        .lines()
        .filter_map(|line| line.strip_prefix("pub mod "))
        .filter_map(|rest| rest.strip_suffix(';'))
        .collect();
    let mut problems: Vec<String> =
        listed.iter().filter(|m| floor_of(m).is_none()).map(|m| format!("src/lib.rs: {m} is on no floor")).collect();
    let floors: Vec<usize> = listed.iter().filter_map(|m| floor_of(m)).collect();
    if !floors.is_sorted() {
        problems.push(format!("src/lib.rs: modules are not in floor order: {listed:?}"));
    }
    let walked = fs::read_to_string(root().join("docs/internals/architecture.md")).expect("docs/internals/architecture.md");
    let order: Vec<Option<usize>> = listed.iter().map(|m| walked.find(&format!("\n### {m}\n"))).collect();
    for (module, place) in listed.iter().zip(&order) {
        if place.is_none() {
            problems.push(format!("docs/internals/architecture.md: no section ### {module}"));
        }
    }
    if !order.iter().flatten().is_sorted() {
        problems.push("docs/internals/architecture.md: sections are not in the order of src/lib.rs".to_owned());
    }
    report("src/lib.rs and docs/internals/architecture.md must list all modules in floor order:", &problems);
}

#[test]
fn pure_modules_do_no_io() {
    let mut problems = Vec::new();
    for file in rust_files() {
        if file.module().is_some_and(|module| PURE.contains(&module)) {
            let code = code_of(&file.text);
            for word in IMPURE_WORDS {
                for (at, _) in code.match_indices(word) {
                    problems.push(format!("{}:{}: {word}", file.path, line_of(&code, at)));
                }
            }
        }
    }
    report(
        "types, keyspace, limits, projection and placement must do no I/O, start no tasks and use no protobuf:",
        &problems,
    );
}

#[test]
fn crates_like_rocksdb_are_used_only_by_the_modules_that_wrap_them() {
    let mut problems = Vec::new();
    for file in rust_files() {
        let Some(path) = file.in_src() else { continue };
        let code = code_of(&file.text);
        for (word, allowed) in CONFINED {
            if allowed.iter().any(|prefix| path.starts_with(prefix)) {
                continue;
            }
            for (at, _) in code.match_indices(word) {
                let part_of_longer =
                    code[..at].chars().last().is_some_and(|c| c.is_alphanumeric() || c == '_' || c == ':');
                if !part_of_longer {
                    problems.push(format!(
                        "{}:{}: {word} may be named only in {}",
                        file.path,
                        line_of(&code, at),
                        allowed.join(", ")
                    ));
                }
            }
        }
    }
    report("These crates may be named only by the modules that wrap them:", &problems);
}

#[test]
fn the_command_line_accesses_the_cluster_only_through_the_client() {
    let mut problems = Vec::new();
    for file in rust_files() {
        let Some(path) = file.in_src().filter(|path| {
            ["backup/", "bench/", "cli/"].iter().any(|folder| path.starts_with(folder)) || *path == "main.rs"
        }) else {
            continue;
        };
        let code = code_of(&file.text);
        for (at, _) in code.match_indices("trivet::") {
            for (_, used) in heads(&code[at + "trivet::".len()..]) {
                let floor = floor_of(&used).unwrap_or(0);
                let serves = used == "server" && (path == "main.rs" || path == "cli/mod.rs");
                // `trivet debug` works on the data directories of stopped nodes, so it has no server to call.
                let offline = used == "recover" && (path == "cli/debug.rs" || path == "cli/render/recovery.rs");
                let develops = (path == "cli/dev.rs" && ["testing", "ops"].contains(&&*used))
                    || (path.starts_with("backup/") && used == "testing");
                // The modules `orders` and `queue` use only the client, like any application.
                let application = used == "orders" || used == "queue";
                if (floor > 3 || used == "raft" || used == "storage")
                    && !serves
                    && !develops
                    && !offline
                    && !application
                {
                    problems.push(format!("{}:{}: uses {used}", file.path, line_of(&code, at)));
                }
            }
        }
    }
    report("The command line may use only the client; only `serve` and `dev` may run a node:", &problems);
}

#[test]
fn every_rust_file_starts_with_a_doc_comment() {
    let mut problems = Vec::new();
    for file in rust_files() {
        if !file.text.starts_with("//!") {
            problems.push(format!("{}:1: does not open with a //! line", file.path));
        }
        let is_module_root = file.module().is_some_and(|module| file.path == format!("src/{module}/mod.rs"));
        if is_module_root {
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
            "lib" | "main" => continue,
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
    let text = directory.to_string_lossy();
    if text == "src" {
        return vec!["src/lib.rs".to_owned(), "src/main.rs".to_owned()];
    }
    vec![format!("{text}/mod.rs"), format!("{text}.rs")]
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
        concat!("/wo", "rk/"),
        concat!("/fa", "rm/"),
        concat!("/ro", "ot/"),
        concat!("/ho", "me/"),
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
    let pages: Vec<Source> = files().into_iter().filter(|file| file.path.starts_with("src/console/web/")).collect();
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
    for file in &all {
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
fn imports_and_dead_links_are_found_but_comments_and_strings_are_ignored() {
    let code = code_of(
        "use crate::{node::Node, types::{self, Key}};\n// crate::server\nlet s = \"crate::ops\"; crate::raft::x();\n",
    );
    assert_eq!(
        named_modules(&code),
        vec![(1, "node".to_owned()), (1, "types".to_owned()), (3, "raft".to_owned())],
        "modules named by paths"
    );
    let code = code_of("let c = '\"'; let l: &'static str = r#\"tonic::\"#; /* tonic:: /* a */ b */ tonic::x");
    assert_eq!(code.matches("tonic::").count(), 1, "{code}");
    assert_eq!(slug("## Reads, and *age*"), "reads-and-age");
    assert_eq!(link_targets("a [b](c.md#d) e [f](g)"), vec!["c.md#d", "g"]);
    assert!(dead(Path::new("docs"), "# A title", "#another-title").is_some());
    assert!(dead(Path::new("docs"), "# A title", "#a-title").is_none());
    assert!(dead(Path::new("docs"), "", "no-such-page.md").is_some());
}

#[test]
fn no_cargo_feature_enables_a_test_only_feature() {
    let manifest = fs::read_to_string(root().join("Cargo.toml")).expect("Cargo.toml");
    let features = manifest.split("\n[features]\n").nth(1).expect("the crate has features");
    let features = features.split("\n[").next().unwrap_or_default();
    let code: Vec<&str> = features.lines().filter(|line| !line.trim_start().starts_with('#')).collect();
    for alone in ["planted", "fuzzing"] {
        let naming: Vec<&str> = code.iter().copied().filter(|line| line.contains(alone)).collect();
        let expected = [format!("{alone} = []")];
        assert_eq!(naming, expected, "only tests use the feature `{alone}`: no other feature may enable it");
    }
}
