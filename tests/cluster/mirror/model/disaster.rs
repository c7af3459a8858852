//! The step that loses writes: a promotion, and the rejoin of the old primary.

use std::collections::BTreeSet;

use serde_json::Value;

use super::state::{QUEUE_TABLE, State, Written};
use super::writes::EXPIRING;
use super::{Run, Step};
use crate::mirror::cuts::{Cut, version};

/// The part of the old primary that its mirror never received.
struct Loss {
    at_cut: State,
    at_end: State,
    writes: Vec<Written>,
    jobs: BTreeSet<String>,
}

impl Run {
    pub(super) async fn lose(&mut self, steps: &[Step]) {
        self.two_tables().await;
        self.check().await;
        let mut at_cut = self.state.clone();
        // These writes race with the end of the runner. Their versions tell whether the cut has them.
        self.steps(&[Step::Transact, Step::FillLarge, Step::Put]).await;
        self.mirror.stop_runner();
        self.is_cut_off = true;
        self.steps(steps).await;
        self.is_cut_off = false;
        // West is down while its peer is promoted. East keeps running, so the runners fence it.
        if self.primary.name == "west" {
            self.primary.stop_runner();
            self.primary.kill();
        }

        let cut = Cut::promote(&self.mirror);
        std::mem::swap(&mut self.primary, &mut self.mirror);
        let (kept, writes): (Vec<_>, Vec<_>) = self.journal.drain(..).partition(|write| write.version <= cut.source);
        kept.iter().for_each(|write| at_cut.apply(write));
        let at_end = std::mem::replace(&mut self.state, at_cut.clone());
        let loss = Loss { at_cut, at_end, writes, jobs: std::mem::take(&mut self.changed_jobs) };
        self.state.assert_shown_by(&self.primary).await;
        self.steps(&[Step::Put, Step::Delete, Step::PutJob]).await;

        tokio::join!(self.primary.start(), self.mirror.start());
        let file = format!("lost-{}.jsonl", self.number());
        self.mirror.run(&format!("mirror rejoin --save {file} --connections connections.toml")).ok();
        let text = self.mirror.read(&file);
        let lines: Vec<Value> = text.lines().map(|line| serde_json::from_str(line).expect("JSON")).collect();
        loss.assert_rows(&lines);
        loss.assert_tables(&lines);
        self.check().await;
    }
}

fn field(line: &Value, name: &str) -> String {
    line[name].as_str().unwrap_or_else(|| panic!("no {name} in {line}")).to_owned()
}

impl Loss {
    /// The file has each lost write once, unless its table was dropped or truncated later.
    fn assert_rows(&self, lines: &[Value]) {
        let mut expected: BTreeSet<&Written> =
            self.writes.iter().filter(|write| self.at_end.name_of(write.table).is_some()).collect();
        let mut jobs = BTreeSet::new();
        for line in lines.iter().filter(|line| line["type"] == "put" || line["type"] == "delete") {
            let (table, key) = (field(line, "table"), field(line, "key"));
            let stored = (line["type"] == "put").then(|| (field(line, "value"), line["expires_ms"].as_u64()));
            // The source of a view deletes its expired rows at an unknown time.
            let is_expiry = key == EXPIRING && stored.is_none();
            if table == QUEUE_TABLE {
                jobs.extend(key.strip_prefix("job/").and_then(|rest| rest.rsplit('}').next()).map(str::to_owned));
            } else if !is_expiry {
                let version = version(&line["version"]).expect("a version");
                let saved = Written { table: self.at_end.tables[&table].id, key, version, stored };
                assert!(expected.remove(&saved), "the file has a write twice, or one that was not lost: {line}");
            }
        }
        assert_eq!(expected.first(), None, "the file lacks {} writes", expected.len());
        assert_eq!(jobs, self.jobs, "the jobs in the file");
    }

    /// The file names each table and view that was created, dropped, truncated or renamed after the cut.
    fn assert_tables(&self, lines: &[Value]) {
        let (before, after) = (&self.at_cut, &self.at_end);
        let gone = before.tables.iter().filter(|(_, table)| after.name_of(table.id).is_none());
        let mut expected: BTreeSet<String> = gone.map(|(name, _)| format!("dropped {name}")).collect();
        for (name, table) in &after.tables {
            let kind = match before.name_of(table.id) {
                Some(former) if former == name => continue,
                Some(_) => "renamed",
                None if expected.remove(&format!("dropped {name}")) => "truncated",
                None => "created",
            };
            expected.insert(format!("{kind} {name}"));
        }
        for (kind, with, without) in [("view", after, before), ("view_dropped", before, after)] {
            let names = with.views.keys().filter(|name| !without.views.contains_key(*name));
            expected.extend(names.map(|name| format!("{kind} {name}")));
        }
        let kinds = ["created", "dropped", "truncated", "renamed", "view", "view_dropped"];
        let changes = lines.iter().filter(|line| kinds.iter().any(|kind| line["type"] == *kind));
        let found: BTreeSet<_> =
            changes.map(|line| format!("{} {}", field(line, "type"), field(line, "table"))).collect();
        assert_eq!(found, expected, "the changes of tables in the file");
    }
}
