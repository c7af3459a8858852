//! Rules for the manifests: all builds share their compiled libraries, and the shipped binary has no planted fault.

use std::collections::BTreeSet;
use std::fs;
use std::process::{Command, Output};

use crate::layers::CRATES;
use crate::source::{cargo, code_of, report, root, rust_files};

/// The libraries that cargo compiles for a selection of packages, each with its features. A library appears twice if
/// build scripts use it with other features than programs.
fn libraries(selection: &[&str]) -> BTreeSet<String> {
    let tree = cargo(&[&["tree", "--prefix", "none", "--format", "{p} [{f}]"], selection].concat());
    // `cargo tree` merges the two builds of indexmap, so only some trees show the hashbrown of the build scripts.
    let lines = tree.lines().filter(|line| !(line.starts_with("hashbrown ") && line.ends_with("[]")));
    let lines = lines.map(|line| line.trim_end_matches(" (*)").to_owned());
    lines.filter(|line| !line.is_empty() && !line.starts_with("trivet") && !line.starts_with("jepsen")).collect()
}

#[test]
fn the_binary_and_the_tests_of_each_crate_use_libraries_with_the_same_features() {
    let shared = libraries(&["--workspace", "--features", "kafka"]);
    let name = |library: &str| library.split('[').next().map(str::to_owned);
    let is_shared = |library: &&String| shared.iter().any(|other| name(other) == name(library));
    let mut problems = Vec::new();
    let mut compare = |what: &str, selection: &[&str]| {
        problems.extend(
            libraries(selection).difference(&shared).filter(is_shared).map(|library| format!("{what}: {library}")),
        );
    };
    compare("the binary (feature `one-build` in Cargo.toml)", &["-p", "trivet", "--edges", "no-dev"]);
    compare("the binary with Kafka", &["-p", "trivet", "--features", "kafka", "--edges", "no-dev"]);
    compare("cargo test (tests/one-build)", &[]);
    // `cargo tree` confuses the two builds of a library if both a build script and the package itself need it.
    for name in CRATES.iter().map(|known| known.name).chain(["simulation", "tidy"]) {
        compare(&format!("{name} (tests/one-build)"), &["-p", &format!("trivet-{name}"), "--edges", "no-build"]);
    }
    report(
        "These builds use libraries with other features than the whole workspace, so cargo compiles them twice:",
        &problems,
    );
}

/// Runs a script of `cluster/pgo`.
fn pgo_script(name: &str, arguments: &[&str]) -> Output {
    Command::new(root().join("cluster/pgo").join(name)).args(arguments).output().expect("the script starts")
}

#[test]
fn only_fully_optimised_libraries_get_the_profile_and_direct_calls() {
    let flags_of = |kind: &str, level: &str| {
        let output = pgo_script("rustc", &["echo", "--crate-type", kind, "--emit=link", "-C", level]);
        String::from_utf8(output.stdout).expect("flags are text")
    };

    let flags = flags_of("lib", "opt-level=3");
    let profile = root().join("cluster/pgo/trivet.profdata");
    assert!(profile.is_file() && flags.contains(&format!("profile-use={}", profile.display())), "{flags}");
    assert!(flags.contains("relro-level=partial"), "{flags}");

    // A binary must keep full RELRO.
    assert_eq!(flags_of("bin", "opt-level=3"), "--crate-type bin --emit=link -C opt-level=3\n");
    assert_eq!(flags_of("lib", "opt-level=2"), "--crate-type lib --emit=link -C opt-level=2\n");
}

#[test]
fn a_binary_with_other_symbols_than_the_profile_gets_a_note() {
    let check = |file: &str| pgo_script("check", &[&root().join(file).to_string_lossy()]);

    let same = check("cluster/pgo/trivet.profdata");
    assert!(same.status.success() && same.stderr.is_empty(), "{same:?}");

    let other = check("Cargo.lock");
    assert_eq!(other.status.code(), Some(1));
    assert!(String::from_utf8_lossy(&other.stderr).contains("cluster/pgo/train"), "{other:?}");
}

#[test]
fn the_light_client_needs_no_storage_engine_and_no_consensus() {
    let used = libraries(&["-p", "trivet", "--no-default-features", "--edges", "no-dev"]);
    assert!(used.iter().any(|library| library.starts_with("tonic ")), "{used:?}");
    let heavy = ["rocksdb ", "openraft ", "cel ", "clap "];
    let problems: Vec<String> =
        used.into_iter().filter(|library| heavy.iter().any(|name| library.starts_with(name))).collect();
    report("Without default features, `trivet` must not depend on:", &problems);
}

#[test]
fn only_the_feature_kafka_needs_openssl() {
    for (features, is_needed) in [("server", false), ("kafka", true)] {
        let used = libraries(&["-p", "trivet", "--features", features, "--edges", "no-dev"]);
        assert_eq!(used.iter().any(|library| library.starts_with("openssl-sys ")), is_needed, "{features}");
    }
    let has_condition = |text: &str| text.contains("feature = \"kafka\"");
    let is_outside = |path: &str| path.starts_with("src/") && !path.starts_with("src/link/");
    let outside = rust_files().into_iter().filter(|file| has_condition(&file.text) && is_outside(&file.path));
    report("The check `no-kafka` of tests/run does not lint:", &outside.map(|file| file.path).collect::<Vec<_>>());
}

#[test]
fn the_tests_of_the_crates_without_storage_need_no_storage_engine() {
    for package in ["trivet-base", "trivet-wire", "trivet-client", "trivet-projection"] {
        let used = libraries(&["-p", package]);
        assert!(!used.iter().any(|library| library.starts_with("librocksdb-sys ")), "{package}");
    }
}

#[test]
fn the_shipped_binary_cannot_plant_a_fault() {
    let sources = rust_files();
    let plants = |code: &str| ["plant(", "plant_from_environment"].iter().any(|name| code.contains(name));
    let planting = sources.iter().filter(|file| file.in_src().is_some() && plants(&code_of(&file.text)));
    let planting: Vec<&str> = planting.map(|file| file.path.as_str()).collect();
    assert_eq!(planting, ["src/base/runtime/planted.rs", "src/bin/trivet/main.rs"]);
    for file in sources.iter().filter(|file| code_of(&file.text).contains("assert_found(")) {
        let is_allowed = file.path.contains("/tests") || file.path == "src/base/runtime/planted.rs";
        assert!(is_allowed, "{}: only unit tests may call `assert_found`, which plants a fault", file.path);
    }
    let main = fs::read_to_string(root().join("src/bin/trivet/main.rs")).expect("src/bin/trivet/main.rs");
    let guarded = "#[cfg(feature = \"planted\")]\n    trivet_base::runtime::planted::plant_from_environment();";
    assert!(
        main.contains(guarded) && !plants(&main.replace(guarded, "")),
        "only the feature `planted` may plant a fault"
    );
    let features = cargo(&["tree", "--workspace", "--invert", "trivet", "--depth", "0", "--format", "{f}"]);
    assert!(features.contains("server") && !features.contains("planted"), "the features of a normal build: {features}");
}
