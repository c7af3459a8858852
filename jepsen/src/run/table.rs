//! The table of runs, as JSON lines (`table.jsonl`) and as Markdown (`table.md`).

use std::collections::BTreeMap;
use std::fs::{self, OpenOptions};
use std::io::Write;
use std::path::Path;

use anyhow::{Context, Result};
use serde::{Deserialize, Serialize};

/// The result of one run.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct Row {
    /// The names of the run's nemeses.
    pub name: String,
    /// The seed that repeats the run's random choices.
    pub seed: u64,
    /// How long the nemeses struck, in seconds.
    pub seconds: u64,
    /// Number of nodes.
    pub nodes: u64,
    /// Number of successful operations, and of all operations, by workload and name of the operation.
    pub operations: BTreeMap<String, BTreeMap<String, (usize, usize)>>,
    /// Operations with an unknown outcome, in percent.
    pub info_percent: f64,
    /// Number of strikes with enough operations in flight, by nemesis.
    pub strikes: BTreeMap<String, usize>,
    /// Number of observed leader changes.
    pub leader_changes: u64,
    /// The longest time without an answered write, in milliseconds: that of the worst shard, and the median of all
    /// shards.
    pub gap_ms: (u64, u64),
    /// Time from the end of the last fault until every shard had answered a write, in milliseconds.
    pub recovered_ms: Option<u64>,
    /// Time from the end of the last fault until every node reported the cluster as healthy, in milliseconds.
    pub healthy_ms: Option<u64>,
    /// All problems, including what the run did not test. Empty if the run passed.
    pub problems: Vec<String>,
}

const HEAD: &str = "\
| nemesis | s | ok / all operations | unknown | strikes | leader changes | longest time without writes (median shard) | writes accepted / cluster healthy after last fault | verdict |
|---|--:|--:|--:|---|--:|--:|--:|---|
";

impl Row {
    /// Number of successful operations, and of all operations.
    pub fn counts(&self) -> (usize, usize) {
        let all = self.operations.values().flat_map(|verbs| verbs.values());
        all.fold((0, 0), |(ok, all), (one_ok, one_all)| (ok + one_ok, all + one_all))
    }

    fn verdict(&self) -> String {
        match self.problems.as_slice() {
            [] => "passed".to_owned(),
            [first, rest @ ..] => {
                let kind = if first.starts_with("vacuous") { "vacuous" } else { "FAILED" };
                format!("{kind} ({})", 1 + rest.len())
            }
        }
    }

    fn struck(&self) -> String {
        let strikes: Vec<String> = self.strikes.iter().map(|(name, count)| format!("{count} {name}")).collect();
        strikes.join(", ")
    }

    fn line(&self) -> String {
        let seconds = |ms: u64| format!("{:.1} s", ms as f64 / 1e3);
        let maybe = |ms: Option<u64>| ms.map_or("never".to_owned(), seconds);
        let (ok, all) = self.counts();
        let verdict = self.verdict();
        format!(
            "| {} | {} | {ok} / {all} | {:.1} % | {} | {} | {} ({}) | {} / {} | {verdict} |\n",
            self.name,
            self.seconds,
            self.info_percent,
            self.struck(),
            self.leader_changes,
            seconds(self.gap_ms.0),
            seconds(self.gap_ms.1),
            maybe(self.recovered_ms),
            maybe(self.healthy_ms),
        )
    }
}

/// A Markdown table of runs that differ only in their seeds.
pub(super) fn by_seed(rows: &[Row]) -> String {
    let line = |row: &Row| {
        let (ok, all) = row.counts();
        let first = row.problems.first().map_or("", String::as_str).replace('|', "/");
        let (percent, struck, verdict) = (row.info_percent, row.struck(), row.verdict());
        format!("| {} | {ok} / {all} | {percent:.1} % | {struck} | {verdict} | {first} |\n", row.seed)
    };
    let passed = rows.iter().filter(|row| row.problems.is_empty()).count();
    let lines: String = rows.iter().map(line).collect();
    format!(
        "| seed | ok / all operations | unknown | strikes | verdict | worst problem |\n\
         |--:|--:|--:|---|---|---|\n{lines}\n{passed} of {} runs passed",
        rows.len()
    )
}

/// Appends a row to the table in a directory, and prints it.
pub(super) fn append(directory: &Path, row: &Row) -> Result<()> {
    let (json, markdown) = (directory.join("table.jsonl"), directory.join("table.md"));
    let mut file =
        OpenOptions::new().create(true).append(true).open(&json).with_context(|| format!("{}", json.display()))?;
    writeln!(file, "{}", serde_json::to_string(row)?)?;
    let text = fs::read_to_string(&json)?;
    let rows: Vec<Row> = text.lines().filter_map(|line| serde_json::from_str(line).ok()).collect();
    let lines: String = rows.iter().map(Row::line).collect();
    fs::write(&markdown, format!("{HEAD}{lines}")).with_context(|| format!("{}", markdown.display()))?;
    println!("{HEAD}{}", row.line());
    Ok(())
}
