//! The clients of the main table. Each has its own routing client, makes one call after the other, and records
//! everything.
//!
//! Some writes are sent to one node only, and the client does not retry them. The node may forward and retry the write;
//! the client sees only the node's final response. All values and all deltas of increments are unique, so every value
//! in the final history identifies the call that wrote it. A third of the calls read, at every level; some of these go
//! to a single node, whatever the role of its replica. Sometimes a client repeats a write, its own or that of another
//! client, under the same request id, even while the first attempt still runs. Scans of the whole table, page by page,
//! are in [`super::walk`].

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use parking_lot::Mutex;
use trivet_base::runtime::{Clock, sleep};
use trivet_base::types::{
    Action, Answer, Condition, Epoch, Error, Operation, Outcome, Read, ReadLevel, Reason, Request, RequestId, Response,
    Role, ScanBounds, ShardId, Test, Timestamp, Token, Versioned, Write,
};
use trivet_client::{Client, Connection, Table};

use super::entropy::Random;
use super::follow::ReceivedChanges;
use super::plan::{Fault, Plan};
use super::run::Report;
use super::walk::Walking;

/// The table that the clients use.
pub const TABLE: &str = "t";
/// Number of registers, and of counters, in each tag.
const KEYS_PER_TAG: u64 = 3;

/// A response, with times in microseconds since the run began.
#[derive(Clone, Debug)]
pub struct Done<T> {
    /// When the response came.
    pub at: u64,
    /// The shard that responded, and its epoch.
    pub shard: ShardId,
    pub epoch: Epoch,
    /// The newest version that the responding replica had applied.
    pub as_of: Timestamp,
    /// The content of the response.
    pub body: T,
}

/// Outcome of a write, as far as clients know.
#[derive(Clone, Debug)]
pub enum Fate {
    /// The write was acknowledged.
    Acked(Done<Outcome>),
    /// The shard refused the write, without effect.
    Refused(Reason),
    /// The write failed, without effect.
    Failed(Reason),
    /// The write may or may not have taken effect.
    Unknown,
}

/// A write.
#[derive(Clone, Debug)]
pub struct Writing {
    /// The write's number, which its values and deltas contain.
    pub id: u64,
    /// When the write was first sent.
    pub from: u64,
    /// The request.
    pub write: Write,
    /// Whether the write was sent more than once. If so, the failure of one attempt shows nothing about the others.
    pub repeated: bool,
    /// The write's outcome.
    pub fate: Fate,
}

/// A read of one key.
#[derive(Clone, Debug)]
pub struct Reading {
    /// When the read was sent.
    pub from: u64,
    /// The key.
    pub key: Bytes,
    /// The requested freshness.
    pub level: ReadLevel,
    /// The newest version of the key that the client had seen, if the read must show it; else zero.
    pub least: Timestamp,
    /// Maximum age that the response stated, in microseconds.
    pub age: Option<u64>,
    /// The response.
    pub found: Done<Option<Versioned>>,
}

/// A scan of one tag.
#[derive(Clone, Debug)]
pub struct Scanning {
    /// When the scan was requested.
    pub from: u64,
    /// The tag.
    pub tag: u64,
    /// The rows: key, version and value.
    pub found: Done<Vec<(Bytes, Timestamp, Bytes)>>,
}

/// Everything that the clients did.
#[derive(Default)]
pub struct History {
    /// Writes. The index of a write is its number minus one.
    pub writes: Vec<Writing>,
    /// Reads that were answered.
    pub reads: Vec<Reading>,
    /// Scans that were answered.
    pub scans: Vec<Scanning>,
    /// Completed scans of the whole table.
    pub walks: Vec<Walking>,
    /// The changes that the followers received.
    pub followings: Vec<ReceivedChanges>,
    /// When the table was created. A shard without versions reports this one, and a read as of it finds no row.
    pub created: Timestamp,
}

/// The history, which all clients share.
pub type Shared = Arc<Mutex<History>>;

/// The keys of one tag. Their values do not expire.
pub fn keys_of(tag: u64) -> Vec<Bytes> {
    let keys = (0..KEYS_PER_TAG).flat_map(|key| [format!("{{{tag}}}r{key}"), format!("{{{tag}}}c{key}")]);
    keys.map(Bytes::from).collect()
}

/// All keys of a run. Keys with a time to live have their own tags.
pub fn all_keys(plan: &Plan) -> Vec<Bytes> {
    let lasting = (0..plan.tags).flat_map(keys_of);
    let passing = (0..plan.tags).map(|tag| Bytes::from(format!("{{x{tag}}}c")));
    lasting.chain(passing).collect()
}

/// A client that works on the main table.
pub struct Worker {
    /// Number of the client.
    pub id: u64,
    /// The worker's routing client.
    pub client: Client,
    /// The routing client of another worker, for some repeats and reads.
    pub other: Client,
    /// Direct connections to the nodes, one for each.
    pub connections: Vec<Connection>,
    /// The plan of the run.
    pub plan: Plan,
    /// The shared history, in which the worker records its calls.
    pub history: Shared,
    /// Report of the run.
    pub report: Report,
    /// Source of the worker's random choices.
    pub random: Random,
    /// Set when the worker must stop.
    pub stop: Arc<std::sync::atomic::AtomicBool>,
    /// The newest version that the worker has seen, by shard.
    pub seen: std::collections::BTreeMap<ShardId, Timestamp>,
    /// The newest version that the worker has seen or made, by key.
    pub versions: std::collections::BTreeMap<Bytes, Timestamp>,
    /// Known values of keys with their versions, for conditions.
    pub known: std::collections::BTreeMap<Bytes, Versioned>,
    /// Number of the worker's writes so far.
    pub sequence: u64,
}

impl Worker {
    /// Makes calls until `stop` is set.
    pub async fn run(mut self) {
        let table = self.client.table(TABLE);
        while !self.stop.load(std::sync::atomic::Ordering::Relaxed) {
            let think = self.random.span(Duration::ZERO, self.plan.think);
            sleep(think).await;
            match self.random.below(100) {
                0..25 => self.read(&table).await,
                25..31 => self.scan(&table).await,
                31..34 => self.walk(&table).await,
                34..46 => self.repeat(&table).await,
                _ => self.write(&table).await,
            }
        }
    }

    fn tag(&mut self) -> u64 {
        self.random.below(self.plan.tags)
    }

    fn register(&mut self, tag: u64) -> Bytes {
        format!("{{{tag}}}r{}", self.random.below(KEYS_PER_TAG)).into()
    }

    fn counter(&mut self, tag: u64) -> Bytes {
        format!("{{{tag}}}c{}", self.random.below(KEYS_PER_TAG)).into()
    }

    fn any_key(&mut self) -> Bytes {
        let keys = all_keys(&self.plan);
        self.random.pick(&keys).clone()
    }

    /// Composes the write with this number.
    fn compose(&mut self, id: u64) -> Write {
        let put =
            |key: Bytes, ttl_ms| Operation { key, action: Action::Put { value: format!("v{id}").into(), ttl_ms } };
        let add = |key: Bytes| Operation { key, action: Action::Increment { delta: id as i64 } };
        let tag = self.tag();
        let mut write = Write::default();
        match self.random.below(100) {
            0..20 => write.operations.push(put(self.register(tag), None)),
            20..38 => {
                let key = self.register(tag);
                let known = self.known.get(&key).cloned();
                let test = match (known, self.random.below(4)) {
                    (Some(known), 0 | 1) => Test::Version(known.timestamp),
                    (Some(known), 2) => Test::Value(known.value),
                    (_, 3) => Test::Present,
                    _ => Test::Absent,
                };
                write.conditions.push(Condition { key: key.clone(), test });
                write.operations.push(put(key, None));
            }
            38..45 => write.operations.push(Operation { key: self.register(tag), action: Action::Delete }),
            45..65 => write.operations.push(add(self.counter(tag))),
            65..80 => {
                // Several keys of one tag change together, sometimes only if one of them exists.
                let (one, other, counter) = (self.register(tag), self.register(tag), self.counter(tag));
                if self.random.per_mille(300) {
                    write.conditions.push(Condition { key: one.clone(), test: Test::Present });
                }
                write.operations.push(put(one.clone(), None));
                if other != one {
                    write.operations.push(put(other, None));
                }
                write.operations.push(add(counter));
            }
            choice => {
                // A counter that expires and starts again.
                let key = Bytes::from(format!("{{x{tag}}}c"));
                if choice < 90 {
                    let ttl_ms = Some(self.random.within(50, 2_000));
                    let value = format!("{}", 1_000_000_000_000 + id).into();
                    write.operations.push(Operation { key, action: Action::Put { value, ttl_ms } });
                } else {
                    write.operations.push(add(key));
                }
            }
        }
        write
    }

    async fn write(&mut self, table: &Table) {
        let id = self.history.lock().writes.len() as u64 + 1;
        let mut write = self.compose(id);
        self.sequence += 1;
        let request = RequestId { client: self.id, sequence: self.sequence, issued_ms: Clock::system().wall_ms() };
        write.request = Some(request);
        let (from, twice) = (self.report.micros(), self.random.per_mille(80));
        let writing = Writing { id, from, write: write.clone(), repeated: twice, fate: Fate::Unknown };
        self.history.lock().writes.push(writing);
        if twice {
            // One request that is sent through two clients at once has one effect and one result.
            let other = self.other.table(TABLE);
            let (one, again) = futures::future::join(table.batch(write.clone()), other.batch(write)).await;
            self.note(id, one);
            self.note(id, again);
            self.report.count("writes sent twice at once");
        } else if self.random.per_mille(if self.plan.hasty { 900 } else { 300 }) {
            let result = self.write_at_one_node(write).await;
            self.report.count("writes sent to one node only");
            self.note(id, result);
        } else {
            let result = table.batch(write).await;
            self.note(id, result);
        }
    }

    /// Sends a write to one node, whether it leads or not, and does not retry.
    async fn write_at_one_node(&mut self, write: Write) -> trivet_base::types::Result<Answer<Outcome>> {
        let connection = self.random.pick(&self.connections).clone();
        let timeout = self.random.span(Duration::from_secs(1), Duration::from_secs(5));
        let deadline = Clock::system().now() + if self.plan.hasty { timeout / 16 } else { timeout };
        match connection.call(TABLE, &Request::Write(write), deadline, false).await? {
            Response::Written(answer) => Ok(answer),
            other => Err(Error::internal(format!("a write got the response {other:?}"))),
        }
    }

    /// Repeats a recent write that was acknowledged or has an unknown outcome.
    async fn repeat(&mut self, table: &Table) {
        let again = {
            let mut history = self.history.lock();
            let recent = history.writes.len().min(60) as u64;
            if recent == 0 {
                return;
            }
            let at = history.writes.len() - 1 - usize::try_from(self.random.below(recent)).expect("small");
            let writing = &mut history.writes[at];
            writing.repeated |= matches!(writing.fate, Fate::Unknown);
            // A write that failed without effect could be sent again too, but it would count as a new write.
            matches!(writing.fate, Fate::Acked(_) | Fate::Unknown).then(|| (writing.id, writing.write.clone()))
        };
        if let Some((id, write)) = again {
            self.report.count("repeated writes");
            let result = table.batch(write).await;
            self.note(id, result);
        }
    }

    fn note(&mut self, id: u64, result: trivet_base::types::Result<Answer<Outcome>>) {
        let at = self.report.micros();
        let mut history = self.history.lock();
        let writing = &mut history.writes[usize::try_from(id - 1).expect("an index")];
        match result {
            Ok(answer) => {
                let (shard, as_of) = (answer.header.shard, answer.header.as_of);
                let seen = self.seen.entry(shard).or_default();
                *seen = (*seen).max(as_of);
                if answer.body.applied {
                    for operation in &writing.write.operations {
                        let newest = self.versions.entry(operation.key.clone()).or_default();
                        // Deleting a missing key makes no version.
                        if operation.action != Action::Delete {
                            *newest = (*newest).max(answer.body.timestamp);
                        }
                    }
                }
                self.report.event(format_args!("write {id} -> {} {:?}", answer.body.timestamp, answer.body.integers));
                match &writing.fate {
                    Fate::Acked(first) if first.body != answer.body => self.report.violation(format!(
                        "write {id} first got the outcome {:?} and then {:?}",
                        first.body, answer.body
                    )),
                    Fate::Acked(_) => {}
                    Fate::Refused(reason) | Fate::Failed(reason) => self.report.violation(format!(
                        "write {id} failed for good ({}), but then got the outcome {:?}",
                        reason.as_str(),
                        answer.body
                    )),
                    Fate::Unknown => {
                        self.report.count(if answer.body.applied {
                            "writes applied"
                        } else {
                            "writes refused by a condition"
                        });
                        if let [Operation { key, action: Action::Put { value, ttl_ms: None } }] =
                            &writing.write.operations[..]
                            && answer.body.applied
                        {
                            let timestamp = answer.body.timestamp;
                            self.known
                                .insert(key.clone(), Versioned { timestamp, value: value.clone(), expires_ms: None });
                        }
                        let epoch = answer.header.epoch;
                        writing.fate = Fate::Acked(Done { at, shard, epoch, as_of, body: answer.body });
                    }
                }
            }
            Err(error) => {
                self.report.event(format_args!("write {id} -> {}", error.reason.as_str()));
                let unknown = error.kind().leaves_open();
                match &writing.fate {
                    Fate::Unknown if unknown => self.report.count("undetermined writes"),
                    Fate::Unknown if error.reason == Reason::NotAnInteger => writing.fate = Fate::Refused(error.reason),
                    Fate::Unknown if !writing.repeated => {
                        self.report.count("failed writes");
                        writing.fate = Fate::Failed(error.reason);
                    }
                    _ => {}
                }
            }
        }
    }

    async fn read(&mut self, table: &Table) {
        let key = self.any_key();
        let from = self.report.micros();
        let level = self.level(&key);
        let answer = match self.random.below(10) {
            0..3 => self.read_at_one_node(key.clone(), level).await,
            // Another client must see everything that this client has seen.
            3 => self.other.table(TABLE).get_with(key.clone(), level).await,
            _ => table.get_with(key.clone(), level).await,
        };
        let Ok(answer) = answer else {
            self.report.count("failed reads");
            return;
        };
        self.report.count("reads");
        let (shard, as_of, age) = (answer.header.shard, answer.header.as_of, answer.header.age);
        let at = self.report.micros();
        self.report.event(format_args!(
            "read {key:?} {level:?} -> {:?} as of {as_of} by {} ({:?}, {age:?})",
            answer.body, answer.header.node, answer.header.role
        ));
        if answer.header.role != Role::Leader {
            self.report.count(match level {
                ReadLevel::Linearizable => "linearizable reads from non-leaders",
                ReadLevel::AtLeast(_) => "reads with a token from non-leaders",
                ReadLevel::MaxAge(_) => "reads with a maximum age from non-leaders",
                ReadLevel::AsOf(_) => "reads of the past from non-leaders",
                ReadLevel::Any => "reads at any age from non-leaders",
            });
            if answer.header.role == Role::Learner {
                self.report.count("reads from learners");
            }
            if age.is_some() {
                self.report.count("ages stated by non-leaders");
            }
        }
        let least = match level {
            ReadLevel::AtLeast(_) => self.versions.get(&key).copied().unwrap_or_default(),
            _ => Timestamp::ZERO,
        };
        // A read of the past shows nothing about the current state.
        if !matches!(level, ReadLevel::AsOf(_)) {
            let seen = self.seen.entry(shard).or_default();
            *seen = (*seen).max(as_of);
            if let Some(found) = &answer.body {
                self.saw(&key, found.timestamp);
                self.known.insert(key.clone(), found.clone());
            }
        }
        let age = age.map(|age| u64::try_from(age.as_nanos().div_ceil(1_000)).expect("a run is short"));
        let found = Done { at, shard, epoch: answer.header.epoch, as_of, body: answer.body };
        self.history.lock().reads.push(Reading { from, key, level, least, age, found });
    }

    /// Chooses the freshness of a read.
    fn level(&mut self, key: &Bytes) -> ReadLevel {
        let shard = self.client.locate(TABLE, key).map(|(shard, ..)| shard);
        let all = self.seen.values().copied().max();
        // A token of this shard alone is enough only if the worker has seen the shard, and no shards are split or
        // merged in this run. Otherwise the shard may have got its data from another shard, so the token covers
        // everything that the worker has seen in all shards.
        let token = shard.and_then(|shard| self.seen.get(&shard).copied()).filter(|_| self.shards_are_fixed()).or(all);
        match (self.random.below(20), token) {
            (0..3, _) => ReadLevel::Any,
            (3..7, Some(timestamp)) => ReadLevel::AtLeast(Token { timestamp }),
            (7..11, _) => ReadLevel::MaxAge(self.random.span(Duration::ZERO, Duration::from_secs(2))),
            (11..13, Some(timestamp)) => {
                let back = self.random.below(3_000);
                ReadLevel::AsOf(Timestamp::from_millis(timestamp.millis().saturating_sub(back)))
            }
            _ => ReadLevel::Linearizable,
        }
    }

    /// Whether no shard is split or merged in this run. If so, one token per shard is enough.
    fn shards_are_fixed(&self) -> bool {
        !self.plan.faults.iter().any(|fault| matches!(fault, Fault::Split | Fault::Merge))
    }

    fn saw(&mut self, key: &Bytes, version: Timestamp) {
        let newest = self.versions.entry(key.clone()).or_default();
        *newest = (*newest).max(version);
    }

    /// Sends a read to one node, whatever the role of its replica. In some reads, chosen at random, the node must
    /// answer itself or refuse; in the others it may forward the read.
    async fn read_at_one_node(
        &mut self,
        key: Bytes,
        level: ReadLevel,
    ) -> trivet_base::types::Result<Answer<Option<Versioned>>> {
        let connection = self.random.pick(&self.connections).clone();
        let timeout = self.random.span(Duration::from_millis(200), Duration::from_secs(3));
        let deadline = Clock::system().now() + timeout;
        let (alone, any_replica) = (self.random.per_mille(600), self.random.per_mille(700));
        let read = Read { keys: vec![key], level, any_replica };
        match connection.call(TABLE, &Request::Read(read), deadline, alone).await? {
            Response::Values(mut values) if values.len() == 1 => Ok(values.remove(0)),
            other => Err(Error::internal(format!("a read got the response {other:?}"))),
        }
    }

    async fn scan(&mut self, table: &Table) {
        let tag = self.tag();
        let from = self.report.micros();
        let mut scan = table.scan(ScanBounds::Tag(tag.to_string().into()));
        let Ok(Some(page)) = scan.next_page().await else {
            self.report.count("failed scans");
            return;
        };
        self.report.count("scans");
        if page.body.cursor.is_some() {
            return self.report.violation(format!("a scan of the few keys of tag {tag} has a second page"));
        }
        let at = self.report.micros();
        let rows = page.body.rows.into_iter().map(|row| (row.key, row.timestamp, row.value.unwrap_or_default()));
        let header = page.header;
        let found = Done { at, shard: header.shard, epoch: header.epoch, as_of: header.as_of, body: rows.collect() };
        self.report.event(format_args!("scan {tag} -> {:?}", found.body));
        self.history.lock().scans.push(Scanning { from, tag, found });
    }
}
