//! Checks stored histories again, without a cluster: after a checker was changed, or on another machine.

use std::path::Path;

use anyhow::ensure;

use super::{Judged, Run, page};
use crate::history::read_dir;
use crate::workload;

/// Runs the checkers on every history in a directory, and prints a page for each. Returns whether all promises hold.
/// Does not check again whether a history is long enough, because that depends on the length of the run.
///
/// Fails if the directory has no histories, if a history cannot be read, or if there is no workload with the name of a
/// history.
pub fn check_again(directory: &Path) -> anyhow::Result<bool> {
    let histories = read_dir(directory)?;
    ensure!(
        !histories.is_empty(),
        "there are no histories (*.jsonl) in {}; pass the directory that a run has kept",
        directory.display()
    );
    let run = run(directory);
    let workloads = workload::known();
    let mut all_hold = true;
    for history in &histories {
        let workload = workloads.iter().find(|workload| workload.name() == history.name);
        let workload = workload.ok_or_else(|| {
            anyhow::anyhow!(
                "no workload is named \"{}\", so its history cannot be checked; `--list` prints the names",
                history.name
            )
        })?;
        let verdict = workload.check(history);
        let judged = Judged { promise: workload.promise(), history, verdict: &verdict, shortfalls: &[] };
        all_hold &= judged.passed();
        super::write(judged, &run)?;
        println!("{}", page(judged, &run));
    }
    Ok(all_hold)
}

/// The run that wrote this directory, as far as its `run.json` describes it.
fn run(directory: &Path) -> Run {
    let recorded = std::fs::read_to_string(directory.join("run.json")).ok();
    let recorded: serde_json::Value = recorded.and_then(|text| serde_json::from_str(&text).ok()).unwrap_or_default();
    let command = recorded["command"].as_str().unwrap_or_default().to_owned();
    // The command contains the seed, so `run.json` needs no field for it.
    let mut words = command.split_whitespace().skip_while(|word| *word != "--seed").skip(1);
    let seed = words.next().and_then(|word| word.parse().ok()).unwrap_or_default();
    Run { seed, command, directory: directory.to_owned() }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::history::{Recorder, Stopwatch};
    use serde_json::{Value, json};

    #[test]
    fn a_stored_history_can_be_checked_again() {
        let directory = std::env::temp_dir().join(format!("trivet-again-{}", std::process::id()));
        std::fs::create_dir_all(&directory).expect("a directory");
        let store = |answer: Value| {
            let recorder = Recorder::to_file(&directory, "register", Stopwatch::start()).expect("a file");
            let mut process = recorder.process();
            process.invoke("write", "k", json!(1)).ok(json!(1));
            process.invoke("read", "k", Value::Null).ok(answer);
            recorder.flush().expect("written");
        };
        assert!(check_again(&directory).is_err(), "a directory without histories must not pass");
        store(json!(1));
        assert!(check_again(&directory).expect("readable"));
        store(Value::Null);
        assert!(!check_again(&directory).expect("readable"));
        assert!(directory.join("register.html").exists());
        std::fs::write(directory.join("other.jsonl"), "").expect("written");
        assert!(check_again(&directory).is_err(), "a history of an unknown workload must not pass");
        std::fs::remove_dir_all(&directory).expect("our own directory");
    }
}
