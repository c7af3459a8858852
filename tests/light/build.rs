//! Copies the Rust program out of the tutorial.

use std::error::Error;
use std::{env, fs};

const PAGE: &str = "../../docs/start.md";

fn main() -> Result<(), Box<dyn Error>> {
    println!("cargo:rerun-if-changed={PAGE}");
    let page = fs::read_to_string(PAGE)?;
    let block = page.split("```").find_map(|block| block.strip_prefix("rust,no_run\n"));
    fs::write(env::var("OUT_DIR")? + "/tutorial.rs", block.ok_or("docs/start.md has no Rust program")?)?;
    Ok(())
}
