//! Reads the files of the project, and separates code from comments and strings.

use std::fmt::Write as _;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

/// The ends of the paths of directories that tools fill. `.gitignore` names them too.
const GENERATED: &[&str] = &[
    ".git",
    ".mypy_cache",
    ".pytest_cache",
    ".ruff_cache",
    "__pycache__",
    "cluster/data",
    "dist",
    "node_modules",
    "src/sdk/python/build",
    "src/sdk/typescript/build",
    "target",
];

/// A text file of the project.
pub struct Source {
    /// Path relative to the repository root, with forward slashes.
    pub path: String,
    pub text: String,
}

impl Source {
    /// Path relative to `src/`; `None` for files elsewhere.
    pub fn in_src(&self) -> Option<&str> {
        self.path.strip_prefix("src/")
    }
}

pub fn root() -> PathBuf {
    // Read at run time, because clones share the target directory, and another clone may have built this program.
    let package = std::env::var_os("CARGO_MANIFEST_DIR").expect("cargo starts this test");
    Path::new(&package).ancestors().nth(2).expect("tests/tidy is in the repository").to_owned()
}

/// Output of a cargo command in the repository.
pub fn cargo(arguments: &[&str]) -> String {
    let output =
        Command::new(env!("CARGO")).args(arguments).arg("--locked").current_dir(root()).output().expect("cargo runs");
    assert!(output.status.success(), "cargo {arguments:?}: {}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8(output.stdout).expect("cargo prints text")
}

/// All files of the project: those that git tracks or would add. Without git, all files except build output.
pub fn files() -> Vec<Source> {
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
        if path.is_dir() && !path.is_symlink() {
            let is_generated = GENERATED.iter().any(|end| path.ends_with(end))
                || path.extension().is_some_and(|extension| extension == "egg-info");
            if !is_generated {
                found.extend(walk(base, &path));
            }
        } else {
            found.push(path.strip_prefix(base).expect("below the base").to_string_lossy().replace('\\', "/"));
        }
    }
    found
}

pub fn rust_files() -> Vec<Source> {
    files().into_iter().filter(|file| file.path.ends_with(".rs")).collect()
}

/// The text with comments, strings and character literals blanked. Line breaks stay, so line numbers remain valid.
pub fn code_of(text: &str) -> String {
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

pub fn line_of(text: &str, at: usize) -> usize {
    text[..at].matches('\n').count() + 1
}

/// Fails if there are problems, and prints each on its own line.
pub fn report(rule: &str, problems: &[String]) {
    let mut text = String::new();
    for problem in problems {
        let _ = writeln!(text, "  {problem}");
    }
    assert!(problems.is_empty(), "{rule}\n{text}");
}

#[test]
fn comments_and_strings_are_not_code() {
    let code = code_of("let c = '\"'; let l: &'static str = r#\"tonic::\"#; /* tonic:: /* a */ b */ tonic::x");
    assert_eq!(code.matches("tonic::").count(), 1, "{code}");
}
