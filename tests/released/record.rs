//! Finds and reads the records of releases.

use std::path::{Path, PathBuf};

/// If this variable names a release, the tests write its record instead of comparing.
const RECORDING: &str = "TRIVET_RECORD_RELEASE";

/// The directory `tests/released`.
pub fn records() -> PathBuf {
    crate::harness::root().join("tests/released")
}

/// Directory of the release that is being recorded, if any.
pub fn recording() -> Option<PathBuf> {
    let directory = records().join(std::env::var_os(RECORDING)?);
    std::fs::create_dir_all(&directory).expect("the directory of a release can be made");
    Some(directory)
}

/// Directories of all releases, oldest version first.
pub fn releases() -> Vec<PathBuf> {
    let entries = std::fs::read_dir(records()).expect("tests/released can be read");
    let mut found: Vec<PathBuf> =
        entries.map(|entry| entry.expect("an entry").path()).filter(|path| path.join("version.txt").exists()).collect();
    found.sort_by_cached_key(|release| numbers(&version(release)));
    assert!(!found.is_empty(), "no release is recorded");
    found
}

/// The first release whose record has this file, and all later ones, which must have it too. While a release is being
/// recorded, only that one.
pub fn releases_with(file: &str) -> Vec<PathBuf> {
    if let Some(release) = recording() {
        return vec![release];
    }
    let found: Vec<PathBuf> = releases().into_iter().skip_while(|release| !release.join(file).exists()).collect();
    assert!(!found.is_empty(), "no release has {file}");
    found
}

/// Directory of the previous release, which has the highest version.
pub fn newest() -> PathBuf {
    releases().pop().expect("a release")
}

/// Directories of the releases before the previous one. Their data opens only while all nodes are stopped.
pub fn older_releases() -> Vec<PathBuf> {
    let mut older = releases();
    older.pop();
    older
}

/// Name of a release, which is its commit.
pub fn name(release: &Path) -> String {
    release.file_name().expect("a name").to_string_lossy().into_owned()
}

/// Version of a release, such as `0.3.0`.
fn version(release: &Path) -> String {
    read(release, "version.txt").trim().to_owned()
}

/// The numbers by which versions are ordered.
fn numbers(version: &str) -> Vec<u32> {
    version.split('.').map(|number| number.parse().expect("a version such as 0.3.0")).collect()
}

/// Text of a file in the record of a release.
pub fn read(release: &Path, file: &str) -> String {
    let path = release.join(file);
    std::fs::read_to_string(&path).unwrap_or_else(|error| panic!("{}: {error}", path.display()))
}

#[test]
fn versions_are_ordered_by_their_numbers() {
    assert!(numbers("0.3.0") < numbers("0.10.0") && numbers("0.10.0") < numbers("1.0.0"));
}
