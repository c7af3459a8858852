//! Runs many cases at once on one node and one runner. Each has a broker, and a table and a link of its name.

use serde_json::Value;
use tokio::runtime::Handle;
use trivet_base::types::ScanBounds;

use super::mock::Mock;
use crate::harness::{Cluster, HEALTHY_WITHIN};
use crate::links::records::{Content, content};
use crate::links::site::{Site, in_parallel};
use crate::load::connect;

pub struct Case<'a> {
    pub site: &'a Site,
    pub name: &'a str,
    pub runtime: Handle,
}

pub type Steps = fn(&Case<'_>, &Mock);

pub async fn run_all(cases: &[(&str, Steps)]) {
    let mocks: Vec<Mock> = cases.iter().map(|_| Mock::start(1)).collect();
    let connections: String = cases.iter().zip(&mocks).map(|((name, _), mock)| mock.connection(name)).collect();
    let (site, runtime) = (Site::with(Cluster::of(1).await, &connections).await, Handle::current());
    in_parallel(cases.iter().zip(&mocks), |((name, steps), mock)| {
        let case = Case { site: &site, name, runtime: runtime.clone() };
        case.run("table create @ --hash --shards 1");
        steps(&case, mock);
    });
    let addresses: Vec<String> = mocks.iter().flat_map(Mock::addresses).collect();
    site.assert_hidden_by(cases[0].0, &addresses.iter().map(String::as_str).collect::<Vec<_>>());
}

/// The link `TABLE` from the topic `t`.
pub fn source(connection: &str, table: &str) -> String {
    format!("[links.{table}]\nfrom.connections = ['{connection}']\nfrom.topic = 't'\nto.table = '{table}'\n")
}

/// The link `NAME` from the table `NAME` to the topic `t` of the connection `NAME`.
pub fn sink(name: &str) -> String {
    format!("[links.{name}]\nfrom.table = '{name}'\nto.connection = '{name}'\nto.topic = 't'\n")
}

pub async fn rows(site: &Site, table: &str) -> Content {
    let table = connect(&site.cluster).await.table(table).within(HEALTHY_WITHIN);
    content(&table.scan(ScanBounds::All).collect().await.expect("scanned"))
}

impl Case<'_> {
    /// Runs a command that must succeed. `@` stands for the name.
    #[track_caller]
    pub fn run(&self, line: &str) -> String {
        self.site.run(&line.replace('@', self.name)).ok()
    }

    /// Creates the link from the topic, with further lines of TOML.
    #[track_caller]
    pub fn follow(&self, more: &str) {
        self.site.create(&(source(self.name, self.name) + more)).ok();
    }

    /// Like [`Case::follow`], from another topic.
    #[track_caller]
    pub fn follow_topic(&self, topic: &str, more: &str) {
        self.site.create(&(source(self.name, self.name).replace("'t'", &format!("'{topic}'")) + more)).ok();
    }

    /// Gives the link from the topic other lines of TOML.
    #[track_caller]
    pub fn alter(&self, more: &str) {
        self.site.write(&format!("{}.toml", self.name), &(source(self.name, self.name) + more));
        self.run("link alter --yes @.toml");
    }

    /// Waits for the link, which must have exactly the dead letters with these keys.
    #[track_caller]
    pub fn settles(&self, letters: &[&str]) {
        let waited = self.site.wait(self.name);
        assert_eq!(waited.code, if letters.is_empty() { 0 } else { 6 }, "{waited:?}");
        if !letters.is_empty() {
            let key = |line| serde_json::from_str::<Value>(line).expect("JSON")["key"].clone();
            assert_eq!(self.run("link bad @ -o jsonl").lines().map(key).collect::<Vec<_>>(), letters);
        }
    }

    /// The rows of the table, such as `a={} b={}`.
    pub fn table(&self) -> String {
        let rows = self.runtime.block_on(rows(self.site, self.name)).into_iter();
        let rows = rows.map(|(key, (value, _))| format!("{}={}", key.escape_ascii(), String::from_utf8_lossy(&value)));
        rows.collect::<Vec<_>>().join(" ")
    }

    /// Waits for the link, and compares the table.
    #[track_caller]
    pub fn has(&self, expected: &str) {
        self.settles(&[]);
        assert_eq!(self.table(), expected);
    }

    /// Waits until the link has an error with these words.
    pub fn reports(&self, words: &str, is_stopped: bool) {
        let fits = |it: &Value| it["error"].to_string().contains(words) && (it["state"] == "stopped") == is_stopped;
        self.runtime.block_on(self.site.described(self.name, words, fits));
    }

    /// Resumes the link, which must stop. The command may return before or after that.
    pub fn stops_after_resume(&self, words: &str) {
        self.site.run(&format!("link resume {}", self.name));
        self.reports(words, true);
    }
}
