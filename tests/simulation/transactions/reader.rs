//! The clients that read the tables of transactions: keys and tags at every level, snapshots, and the view.

use std::collections::BTreeMap;
use std::time::Duration;

use trivet_base::runtime::{Clock, timeout};
use trivet_base::types::{
    Answer, Header, Read, ReadLevel, Request, Response, Role, Row, ScanBounds, ScanRequest, Timestamp, Token, Versioned,
};

use super::writer::Caller;
use super::{AUTHORS, DOCUMENTS, Key, Reading, Snapshot, TABLES, ViewReading, micros, naive};

/// Time limit for a snapshot with its scans. It waits for the slowest clock, which may be minutes behind.
const SNAPSHOT_WITHIN: Duration = Duration::from_secs(1);

/// The state of these keys of one table, according to the rows of a scan.
fn by_key(table: &str, keys: Vec<Key>, rows: Vec<Row>) -> BTreeMap<Key, Option<Versioned>> {
    let rows = rows.into_iter().map(|Row { key, timestamp, value, expires_ms }| {
        (Key::new(table, &key), value.map(|value| Versioned { timestamp, value, expires_ms }))
    });
    keys.into_iter().map(|key| (key, None)).chain(rows).collect()
}

/// A read that is about to be sent.
struct Asked {
    from: u64,
    level: ReadLevel,
    least: BTreeMap<Key, Timestamp>,
    is_scan: bool,
}

impl Caller {
    /// Reads until `stop` is set.
    pub async fn read(mut self) {
        while self.think().await {
            let table = *self.random.pick(&TABLES);
            match self.random.below(100) {
                0..8 => drop(timeout(SNAPSHOT_WITHIN, self.snapshot(table)).await),
                8..20 if self.plan.view => {
                    let document = self.plan.key(DOCUMENTS, &mut self.random);
                    self.read_view(document).await;
                }
                8..40 => self.scan_tag(table).await,
                40..70 => self.read_at_one_node(table).await,
                _ => self.read_key(table).await,
            }
        }
    }

    /// Reads a key that this client has just written, in a snapshot or in the view. It may still be locked.
    pub async fn read_back(&mut self, key: Key) {
        if self.plan.view && key.table == DOCUMENTS {
            self.read_view(key).await;
        } else if let Some(table) = TABLES.into_iter().find(|table| *table == key.table) {
            timeout(SNAPSHOT_WITHIN, self.snapshot(table)).await;
        }
    }

    /// Chooses the level for a read of these keys.
    fn ask(&mut self, keys: &[Key]) -> Asked {
        let history = self.history.lock();
        let mut least = BTreeMap::new();
        let level = match self.random.below(20) {
            0..2 => ReadLevel::Any,
            2..6 => {
                least.extend(keys.iter().filter_map(|key| Some((key.clone(), *history.seen.get(key)?))));
                ReadLevel::AtLeast(Token { timestamp: history.token })
            }
            6..9 => ReadLevel::MaxAge(self.random.span(Duration::ZERO, Duration::from_millis(500))),
            9..12 => ReadLevel::AsOf(Timestamp(history.token.0.saturating_sub(self.random.below(50) << 16))),
            _ => ReadLevel::Linearizable,
        };
        Asked { from: self.report.micros(), level, least, is_scan: false }
    }

    fn record(
        &self,
        Asked { from, level, least, is_scan }: Asked,
        header: &Header,
        found: BTreeMap<Key, Option<Versioned>>,
    ) {
        let mut history = self.history.lock();
        if !matches!(level, ReadLevel::AsOf(_)) {
            history.token = history.token.max(header.as_of);
            for (key, value) in found.iter().filter_map(|(key, value)| Some((key, value.as_ref()?))) {
                history.saw(key.clone(), value.timestamp);
            }
        }
        self.report.count("reads beside transactions");
        if header.role != Role::Leader {
            self.report.count("reads beside transactions from non-leaders");
        }
        let (at, as_of, age) = (self.report.micros(), header.as_of, header.age.map(micros));
        let reading = Reading { from, at, level, as_of, age, found, least, is_scan };
        self.report.event(format_args!("{reading:?} from {} of {}", header.shard, header.node));
        history.readings.push(reading);
    }

    async fn read_key(&mut self, table: &str) {
        let key = self.plan.key(table, &mut self.random);
        let asked = self.ask(std::slice::from_ref(&key));
        if let Ok(Answer { header, body }) = self.client.table(table).get_with(key.name.clone(), asked.level).await {
            self.record(asked, &header, [(key, body)].into());
        }
    }

    /// Sends a read to one node, whatever the role of its replica. Sometimes the node must answer itself or refuse.
    async fn call_one_node(&mut self, table: &str, request: Request) -> Option<Response> {
        let connection = self.random.pick(&self.connections).clone();
        let deadline = Clock::system().now() + self.random.span(Duration::from_millis(200), Duration::from_secs(2));
        connection.call(table, &request, deadline, self.random.per_mille(500)).await.ok()
    }

    /// Reads one or both keys of a tag.
    async fn read_at_one_node(&mut self, table: &str) {
        let keys = match self.random.per_mille(500) {
            true => vec![self.plan.key(table, &mut self.random)],
            false => Key::of_tag(table, self.random.below(self.plan.tags)).to_vec(),
        };
        let (asked, any_replica) = (self.ask(&keys), self.random.per_mille(700));
        let read = Read { keys: keys.iter().map(|key| key.name.clone()).collect(), level: asked.level, any_replica };
        if let Some(Response::Values(values)) = self.call_one_node(table, Request::Read(read)).await {
            let header = values[0].header.clone();
            self.record(asked, &header, keys.into_iter().zip(values.into_iter().map(|value| value.body)).collect());
        }
    }

    async fn scan_tag(&mut self, table: &str) {
        let tag = self.random.below(self.plan.tags);
        let keys = Key::of_tag(table, tag).to_vec();
        let (asked, any_replica) = (self.ask(&keys), self.random.per_mille(700));
        let bounds = ScanBounds::Tag(tag.to_string().into());
        let scan = ScanRequest { bounds, level: asked.level, any_replica, rows_max: 10, ..ScanRequest::default() };
        if let Some(Response::Page(Answer { header, body })) = self.call_one_node(table, Request::Scan(scan)).await {
            if body.cursor.is_some() {
                return self.report.violation(format!("a scan of the two keys of tag {tag} has a second page"));
            }
            self.record(Asked { is_scan: true, ..asked }, &header, by_key(table, keys, body.rows));
        }
    }

    /// Takes a snapshot of one table or of all, and scans them there. A snapshot of one table often includes a
    /// participant of a transaction without its coordinator.
    async fn snapshot(&mut self, table: &'static str) {
        let tables = if self.random.per_mille(600) { vec![table] } else { TABLES.to_vec() };
        let from = self.report.micros();
        let Ok(version) = self.client.snapshot(&tables).await else { return };
        let snapshot = Snapshot { from, tables: tables.clone(), version };
        self.report.event(format_args!("{snapshot:?}"));
        self.history.lock().snapshots.push(snapshot);
        for table in tables {
            let (from, level) = (self.report.micros(), ReadLevel::AsOf(version));
            let scan = self.client.table(table).scan_with(ScanRequest { level, ..ScanRequest::default() });
            let Ok(rows) = scan.collect().await else { return };
            let (at, found) = (self.report.micros(), by_key(table, self.plan.keys(table), rows));
            let reading =
                Reading { from, at, level, as_of: version, age: None, found, least: BTreeMap::new(), is_scan: true };
            self.history.lock().readings.push(reading);
        }
        self.report.count("snapshots beside transactions");
    }

    async fn read_view(&mut self, document: Key) {
        let (from, view) = (self.report.micros(), self.client.table(AUTHORS).within(Duration::from_secs(1)));
        let Ok(answer) = view.get_with(format!("{{{}}}", document.partition()), ReadLevel::Linearizable).await else {
            return;
        };
        let author = answer.body.and_then(|row| naive::field(&row.value, "by")).map(i64::unsigned_abs);
        let reading = ViewReading { from, at: self.report.micros(), document, author };
        self.report.event(format_args!("{reading:?}"));
        self.report.count("reads of a view beside transactions");
        self.history.lock().view_readings.push(reading);
    }
}
