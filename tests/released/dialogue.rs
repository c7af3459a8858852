//! Recorded dialogues: each command follows `$ `, and the release's response follows the command.
//!
//! A later build must respond with every field of the recorded response. It may add fields and change their order.
//!
//! At the newest feature level, an answer may differ only if the changelog explains it. The file `NAME.changed.txt` has
//! these commands of the dialogue `NAME.txt`, in the same order, with their new answers. Before each of them, a line that
//! begins with `# ` quotes the changelog.

use std::fmt::Write as _;
use std::path::Path;

use serde_json::{Deserializer, Value};
use trivet_base::types::Level;

use crate::harness::{Cluster, binary_path, finish, root, run};
use crate::levels::marked_level;
use crate::record::{name, read, recording, records, releases};

/// Fields that depend on the responding node or on the state of the cluster. They are not compared.
const MOVING: [&str; 3] = ["header", "shards", "lags"];

/// One command and its answer.
struct Exchange {
    command: String,
    answer: String,
}

/// Parses a recorded dialogue.
fn parse(text: &str) -> Vec<Exchange> {
    let mut dialogue: Vec<Exchange> = Vec::new();
    for line in text.lines() {
        if let Some(command) = line.strip_prefix("$ ") {
            dialogue.push(Exchange { command: command.to_owned(), answer: String::new() });
        } else {
            let last = dialogue.last_mut().expect("a dialogue begins with a command");
            writeln!(last.answer, "{line}").expect("a string takes text");
        }
    }
    dialogue
}

/// Parses the changed answers of a dialogue. Returns each with its quote from the changelog.
fn parse_changes(text: &str) -> Vec<(String, Exchange)> {
    let parse_one = |entry: &str| {
        let (quote, exchange) = entry.split_once('\n').expect("a command follows the quote");
        let mut exchanges = parse(exchange);
        assert_eq!(exchanges.len(), 1, "each changed answer needs a quote of its own: {entry}");
        (quote.to_owned(), exchanges.remove(0))
    };
    assert!(text.starts_with("# "), "changed answers begin with a quote from the changelog");
    format!("\n{text}").split("\n# ").skip(1).map(parse_one).collect()
}

/// Replaces the answers that the changelog explains.
fn apply_changes(dialogue: &mut [Exchange], changes: Vec<(String, Exchange)>) {
    let mut rest = dialogue.iter_mut();
    for (_, changed) in changes {
        let command = &changed.command;
        let found = rest.find(|exchange| exchange.command == *command);
        let exchange = found.unwrap_or_else(|| panic!("the rest of the dialogue lacks the changed command {command}"));
        assert!(difference(&exchange.answer, &changed.answer).is_some(), "the answer has not changed: {command}");
        exchange.answer = changed.answer;
    }
}

/// Formats a dialogue as it is recorded.
fn print(dialogue: &[Exchange]) -> String {
    dialogue.iter().map(|exchange| format!("$ {}\n{}", exchange.command, exchange.answer)).collect()
}

/// Runs the recorded commands in order and returns those that get a different response. While a release is being
/// recorded, stores the responses instead.
pub fn converse(cluster: &Cluster, release: &Path, file: &str) -> Vec<String> {
    let mut dialogue = parse(&read(release, file));
    let changed = Path::new(file).with_extension("changed.txt").display().to_string();
    if release.join(&changed).exists() && marked_level(cluster.node(1)) == Level::NEWEST {
        apply_changes(&mut dialogue, parse_changes(&read(release, &changed)));
    }

    let mut differences = Vec::new();
    for exchange in &mut dialogue {
        let answer = ask(cluster, &exchange.command);
        if recording().is_some() {
            exchange.answer = answer;
        } else if let Some(difference) = difference(&exchange.answer, &answer) {
            differences.push(format!("$ {}\n    {difference}\n{answer}", exchange.command));
        }
    }
    if recording().is_some() {
        std::fs::write(release.join(file), print(&dialogue)).expect("a record can be written");
    }
    differences
}

/// Fails with the differences that [`converse`] has found.
#[track_caller]
pub fn assert_same(release: &Path, differences: &[String]) {
    assert!(differences.is_empty(), "release {} responds differently:\n{}", name(release), differences.join("\n"));
}

/// Output of a command run with the binary under test. An exit code other than 0 is added as the last line.
pub fn ask(cluster: &Cluster, command: &str) -> String {
    let path = cluster.root().join("bin");
    if !path.exists() {
        std::fs::create_dir(&path).expect("a directory for the link");
        std::os::unix::fs::symlink(binary_path(), path.join("trivet")).expect("a link to the binary under test");
    }
    let search = format!("{}:{}", path.display(), std::env::var("PATH").unwrap_or_default());
    let functions = records().join("dialogue.sh");
    let mut shell = run(Path::new("bash"));
    shell.args(["-c", command]).current_dir(cluster.root());
    shell.env("PATH", search).env("BASH_ENV", functions).env("TRIVET_ENDPOINTS", cluster.endpoints().join(","));
    shell.env("LC_ALL", "C");
    // Logins are stored there.
    shell.env("XDG_CONFIG_HOME", cluster.root());
    let finished = finish(&mut shell);
    if finished.code == 0 { finished.out } else { format!("{}exit {}\n", finished.out, finished.code) }
}

/// First thing that is missing or different in the current response; `None` if it has all that was recorded.
fn difference(recorded: &str, now: &str) -> Option<String> {
    let (Some((documents, code)), Some((documents_now, code_now))) = (json(recorded), json(now)) else {
        return (recorded != now).then(|| format!("answered {recorded:?}, now {now:?}"));
    };
    if code != code_now {
        return Some(format!("ended with {code:?}, now with {code_now:?}: {now}"));
    }
    between(&documents, &documents_now, String::new())
}

/// Returns the JSON documents of a response, and the line with its exit code (empty if there is none). `None` if the
/// response is not JSON.
fn json(answer: &str) -> Option<(Value, &str)> {
    let (documents, code) = match answer.rfind("exit ") {
        Some(at) if at == 0 || answer[..at].ends_with('\n') => answer.split_at(at),
        _ => (answer, ""),
    };
    let documents = Deserializer::from_str(documents).into_iter::<Value>().collect::<Result<_, _>>().ok()?;
    Some((Value::Array(documents), code))
}

fn between(recorded: &Value, now: &Value, at: String) -> Option<String> {
    match (recorded, now) {
        (Value::Object(recorded), Value::Object(now)) => {
            let mut lasting = recorded.iter().filter(|(name, _)| !MOVING.contains(&name.as_str()));
            lasting.find_map(|(name, value)| match now.get(name) {
                Some(found) => between(value, found, format!("{at}.{name}")),
                None => Some(format!("{at}.{name} is missing")),
            })
        }
        (Value::Array(recorded), Value::Array(now)) => {
            if recorded.len() != now.len() {
                return Some(format!("{at} has {} elements instead of {}", now.len(), recorded.len()));
            }
            let mut pairs = recorded.iter().zip(now).enumerate();
            pairs.find_map(|(index, (one, other))| between(one, other, format!("{at}[{index}]")))
        }
        _ => (recorded != now).then(|| format!("{at} is {now} instead of {recorded}")),
    }
}

#[test]
fn the_changelog_explains_every_changed_answer() {
    let words = |text: &str| Vec::from_iter(text.split_whitespace()).join(" ");
    let changelog = words(&read(root(), "CHANGELOG.md"));
    let mut explained = 0;
    for release in releases() {
        for entry in std::fs::read_dir(&release).expect("a record can be read") {
            let file = entry.expect("an entry").file_name().to_string_lossy().into_owned();
            let Some(dialogue) = file.strip_suffix(".changed.txt") else { continue };
            let changes = parse_changes(&read(&release, &file));
            for (quote, _) in &changes {
                assert!(changelog.contains(&words(quote)), "CHANGELOG.md lacks {quote:?}, which {file} quotes");
            }
            explained += changes.len();
            apply_changes(&mut parse(&read(&release, &format!("{dialogue}.txt"))), changes);
        }
    }
    assert!(explained > 0, "no changed answer was found");
}

#[test]
fn the_comparison_with_recorded_responses_reports_missing_and_changed_fields() {
    let recorded = "{\"key\":\"k\",\"found\":true,\"header\":{\"node\":1}}\n";
    let compare = |now: &str| difference(recorded, now);
    let more = "{\"new\":1,\"found\":true,\"key\":\"k\",\"header\":{\"node\":2}}\n";
    assert_eq!(compare(more), None, "further fields, another order, another node");
    assert_eq!(compare("{\"key\":\"k\"}"), Some("[0].found is missing".to_owned()));
    assert_eq!(compare("{\"key\":\"l\",\"found\":true}"), Some("[0].key is \"l\" instead of \"k\"".to_owned()));
    assert!(compare(&format!("{recorded}exit 3\n")).is_some(), "another exit code");
    assert!(compare(&format!("{recorded}{recorded}")).is_some(), "another row");
    assert!(difference("a,b\n", "a,c\n").is_some(), "text other than JSON must match exactly");
}
