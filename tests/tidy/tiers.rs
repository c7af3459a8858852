//! Every test belongs to the first tier or to a check of `tests/run`.

use std::fs;

use crate::source::{report, root, rust_files};

#[test]
fn a_check_runs_each_test_that_the_first_tier_leaves_out() {
    let checks = fs::read_to_string(root().join("tests/suite/checks.sh")).expect("the commands of the checks");
    let mut problems = Vec::new();
    for file in rust_files() {
        let marks = file.text.lines().filter_map(|line| line.trim().strip_prefix("#[ignore = \"")?.split('"').next());
        let is_run = |mark: &str| match mark {
            // These slices run all tests of the simulation.
            "slice simulation" | "slice planted" | "slice shop" => file.path.starts_with("tests/simulation/"),
            _ => mark.starts_with("a measurement") || checks.contains(&format!("marked_tests \"{mark}\"")),
        };
        problems.extend(marks.filter(|mark| !is_run(mark)).map(|mark| format!("{}: {mark}", file.path)));
    }
    report("No check in tests/suite/checks.sh runs the tests with these marks:", &problems);
}

#[test]
fn the_list_of_checks_names_exactly_the_checks_that_have_commands() {
    let read = |name| fs::read_to_string(root().join("tests/suite").join(name)).expect("a file of the suite");
    let list = read("checks.txt");
    let commands = read("checks.sh");

    let rows = list.lines().filter(|line| !line.starts_with('#'));
    let mut listed: Vec<_> = rows.filter_map(|row| Some(row.split_whitespace().nth(1)?.replace('-', "_"))).collect();
    let mut defined: Vec<_> =
        commands.lines().filter_map(|line| line.strip_prefix("check_")?.split('(').next()).collect();
    listed.sort_unstable();
    defined.sort_unstable();
    assert_eq!(listed, defined);
}
