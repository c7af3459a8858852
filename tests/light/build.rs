//! Copies the Rust programs out of the manual, for `main.rs` and `guide.rs`.
//!
//! `TRIVET_MANUAL` names another tree with these pages, such as that of the previous release.

use std::error::Error;
use std::fmt::Write;
use std::path::PathBuf;
use std::{env, fs};

const TUTORIAL: &str = "docs/start.md";
const GUIDE: &str = "docs/build/rust.md";

/// A Rust block of a page.
struct Block {
    /// The line of the page on which the block opens.
    line: usize,
    /// False if the block is marked `no_run`.
    runs: bool,
    code: String,
}

fn main() -> Result<(), Box<dyn Error>> {
    let out: PathBuf = env::var("OUT_DIR")?.into();
    fs::write(out.join("tutorial.rs"), &blocks(TUTORIAL)?[0].code)?;
    fs::write(out.join("guide.rs"), examples(blocks(GUIDE)?)?)?;
    Ok(())
}

/// Returns the Rust blocks of a page, at least one.
fn blocks(page: &str) -> Result<Vec<Block>, Box<dyn Error>> {
    let manual: String = env::var("TRIVET_MANUAL").unwrap_or_else(|_| "../..".to_owned());
    println!("cargo:rerun-if-env-changed=TRIVET_MANUAL");
    println!("cargo:rerun-if-changed={manual}/{page}");
    let text: String = fs::read_to_string(format!("{manual}/{page}"))?;

    let mut blocks: Vec<Block> = Vec::new();
    let mut lines = text.lines().zip(1..);
    while let Some((opening, line)) = lines.find(|(text, _)| text.starts_with("```rust")) {
        let code: Vec<&str> = lines.by_ref().map(|(text, _)| text).take_while(|&text| text != "```").collect();
        blocks.push(Block { line, runs: !opening.ends_with("no_run"), code: code.join("\n") });
    }

    if blocks.is_empty() {
        return Err(format!("{page} has no Rust program: name the right page in tests/light/build.rs").into());
    }
    Ok(blocks)
}

/// Returns the source of the list `EXAMPLES`. Each block gets a module, so that it sees only its own imports.
fn examples(blocks: Vec<Block>) -> Result<String, Box<dyn Error>> {
    let mut modules = String::new();
    let mut list = String::new();
    for Block { line, runs, code } in blocks {
        // Without the server, the remaining blocks prove that they need only the client.
        if code.contains("trivet::testing") && env::var_os("CARGO_FEATURE_SERVER").is_none() {
            continue;
        }

        // A binary leaves out test functions, so a test becomes a program.
        let code: String = code.replace("#[tokio::test", "#[tokio::main");
        let Some(entry) = entry_function(&code) else {
            return Err(format!("{GUIDE}:{line} is no whole program: give it a #[tokio::main] function").into());
        };
        writeln!(modules, "mod line_{line} {{\n{code}\npub const PROGRAM: crate::Program = {entry};\n}}")?;
        writeln!(list, r#"Example {{ place: "{GUIDE}:{line}", runs: {runs}, program: line_{line}::PROGRAM }},"#)?;
    }
    Ok(format!("{modules}const EXAMPLES: &[Example] = &[\n{list}];\n"))
}

/// Returns the name of the function that starts the runtime.
fn entry_function(code: &str) -> Option<&str> {
    let (_, function) = code.split_once("#[tokio::main")?;
    let (_, signature) = function.split_once("fn ")?;
    signature.split('(').next()
}
