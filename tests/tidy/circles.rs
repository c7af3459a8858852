//! Finds files that import one another in a circle.
//!
//! Only `use` lines outside of tests count. A `mod.rs` does not depend on the files that it only re-exports.

use std::collections::{BTreeMap, BTreeSet};

/// Groups of files in which each file imports every other one, directly or through others. `sources` are paths in
/// one crate and their code. Files that are in no circle are left out.
pub fn circles(sources: &[(String, String)]) -> Vec<Vec<String>> {
    let files: BTreeSet<&str> = sources.iter().map(|(path, _)| path.as_str()).collect();
    let imports: BTreeMap<&str, BTreeSet<&str>> =
        sources.iter().map(|(path, code)| (path.as_str(), imports_of(path, code, &files))).collect();
    let reached: BTreeMap<&str, BTreeSet<&str>> = files.iter().map(|&file| (file, reach(file, &imports))).collect();
    let mut found: Vec<Vec<String>> = Vec::new();
    let mut seen = BTreeSet::new();
    for &file in &files {
        let circle = reached[file].iter().filter(|other| reached[**other].contains(file));
        let circle: Vec<String> = circle.map(|other| (*other).to_owned()).collect();
        if !circle.is_empty() && seen.insert(circle.clone()) {
            found.push(circle);
        }
    }
    found
}

/// All files that a file imports, directly or through others.
fn reach<'a>(from: &str, imports: &BTreeMap<&'a str, BTreeSet<&'a str>>) -> BTreeSet<&'a str> {
    let mut reached = BTreeSet::new();
    let mut next: Vec<&str> = imports[from].iter().copied().collect();
    while let Some(file) = next.pop() {
        if reached.insert(file) {
            next.extend(&imports[file]);
        }
    }
    reached
}

fn imports_of<'a>(path: &str, code: &str, files: &BTreeSet<&'a str>) -> BTreeSet<&'a str> {
    let code = code.split("#[cfg(test)]").next().unwrap_or_default();
    let mut module: Vec<&str> = path.trim_end_matches(".rs").split('/').collect();
    let is_root = matches!(module[..], [.., "mod"] | ["lib"]);
    if is_root {
        module.pop();
    }
    let mut found = BTreeSet::new();
    for statement in code.split(';') {
        let Some((before, names)) = statement.rsplit_once("use ") else { continue };
        let visibility = before.rsplit(['\n', '}']).next().unwrap_or_default().trim();
        if !(visibility.is_empty() || visibility.starts_with("pub") && !is_root) {
            continue;
        }
        for name in expand(&names.split_whitespace().collect::<String>()) {
            let mut parts: Vec<&str> = name.split("::").collect();
            let mut base = module.clone();
            match parts[0] {
                "crate" => base.clear(),
                "self" => {}
                "super" => {
                    let up = parts.iter().take_while(|part| **part == "super").count();
                    parts.drain(1..up);
                    base.truncate(base.len().saturating_sub(up));
                }
                _ => continue,
            }
            base.extend(&parts[1..]);
            found.extend(file_of(&base, files).filter(|file| *file != path));
        }
    }
    found
}

/// The file of the module with which a path begins. If several modules fit, the innermost one counts.
fn file_of<'a>(parts: &[&str], files: &BTreeSet<&'a str>) -> Option<&'a str> {
    (1..=parts.len())
        .rev()
        .find_map(|length| {
            let path = parts[..length].join("/");
            [format!("{path}.rs"), format!("{path}/mod.rs")].iter().find_map(|file| files.get(file.as_str()).copied())
        })
        .or_else(|| files.get("lib.rs").copied())
}

/// Expands `a::{b, c::{d, e}}` to its single paths.
fn expand(path: &str) -> Vec<String> {
    let Some((before, rest)) = path.split_once('{') else { return vec![path.to_owned()] };
    let (mut all, mut depth, mut name) = (Vec::new(), 0, String::new());
    for c in rest.chars() {
        match c {
            '}' if depth == 0 => break,
            ',' if depth == 0 => all.extend(expand(&format!("{before}{}", std::mem::take(&mut name)))),
            _ => {
                depth += i32::from(c == '{') - i32::from(c == '}');
                name.push(c);
            }
        }
    }
    if !name.is_empty() {
        all.extend(expand(&format!("{before}{name}")));
    }
    all
}

#[test]
fn an_import_cycle_through_several_files_is_found() {
    let source = |path: &str, code: &str| (path.to_owned(), code.to_owned());
    let found = circles(&[
        source("a/mod.rs", "mod one;\nmod two;\npub use one::One;\n"),
        source("a/one.rs", "use std::fmt;\nuse super::{two::Two, three};\n"),
        source("a/two.rs", "pub use crate::{a::three::{Three, Four}, b::B};\n"),
        source("a/three.rs", "use super::one::One;\n#[cfg(test)]\nmod tests { use crate::b::B; }\n"),
        source("b.rs", "use crate::a::One;\n"),
    ]);
    assert_eq!(found, [["a/one.rs", "a/three.rs", "a/two.rs"]]);
}
