//! The examples for Go and Java, each against `trivet dev`. The manual's test runs those for curl.

use std::process::Command;

use crate::harness::{binary, finish, root};

const OUTPUT: &str = "cart: 3 items\nstale update: 412\nstock: 4\nstock after a repeat: 4\n";

fn run_example(version: &str, command: &[&str]) {
    if Command::new(command[0]).arg(version).output().is_err() {
        return println!("skipped: an example for HTTP (it needs {})", command[0]);
    }
    let cache = tempfile::tempdir().expect("a directory");
    let mut dev = binary();
    dev.current_dir(root()).env("GOCACHE", cache.path()).arg("dev").args(command);
    assert_eq!(finish(&mut dev).ok(), OUTPUT);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice tools"]
async fn the_example_in_go_runs() {
    run_example("version", &["go", "run", "docs/go/cart.go"]);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice tools"]
async fn the_example_in_java_runs() {
    run_example("-version", &["java", "docs/java/Cart.java"]);
}
