//! Short commands on large values: their memory and their work have bounds, and these bounds change no result.

use proptest::strategy::ValueTree;
use proptest::test_runner::TestRunner;
use tempfile::TempDir;
use trivet_base::document::{self, CHANGES_MAX};
use trivet_base::types::{Comparison, FieldChange, FieldEdit, FieldTest};
use trivet_storage::{Options, Rocks};

use super::heap::measure;
use super::*;
use crate::WriteSettings;
use crate::applying::work_limits::{BATCH_WORK_BYTES_MAX, ENTRY_READ_BYTES_MAX, RESTORED_BYTES_MAX, is_deferral};
use crate::transactions::{Attempt, TransactionStep};

const VALUE_BYTES: usize = 1_000_000;
/// The memory that applying any entry may take.
const PEAK_BYTES_MAX: usize = 72 << 20;

fn on_disk() -> (Replica, TempDir) {
    let directory = tempfile::tempdir().unwrap();
    let options = Options { row_cache_bytes: 0, ..Options::new(directory.path()) };
    let engine: Arc<dyn Engine> = Rocks::open(&options).unwrap();
    (Replica { machine: open(&engine), engine, index: 0 }, directory)
}

fn key(number: usize) -> String {
    format!("k{number}")
}

/// Gives this many keys different large documents. Returns the last version.
fn fill(replica: &mut Replica, keys: usize) -> Timestamp {
    let text = "x".repeat(VALUE_BYTES);
    let value = |number| format!(r#"{{"n":{number},"text":"{text}"}}"#);
    (0..keys).map(|number| replica.run(put(&key(number), &value(number))).unwrap().timestamp).max().unwrap()
}

fn on_each(numbers: impl IntoIterator<Item = usize>, action: &Action) -> Write {
    let operations = numbers.into_iter().map(|number| operation(&key(number), action.clone())).collect();
    Write { operations, ..Write::default() }
}

fn entry(writes: impl IntoIterator<Item = Write>, limits_work: bool) -> Proposal {
    let settings = WriteSettings { limits_work, value_bytes_max: 1 << 20, ..WriteSettings::default() };
    let command = |write| Command { settings: settings.clone(), ..Command::of(Epoch(1), write) };
    let commands = writes.into_iter().map(command).collect();
    Proposal { stamped: Timestamp::from_millis(NOW_MS), commands, ..Proposal::default() }
}

fn step(write: Write, step: TransactionStep) -> Proposal {
    let mut proposal = entry([write], false);
    proposal.commands[0].step = Some(Box::new(step));
    proposal
}

/// The engine in memory never spills, so it applies an entry as version 0.4.0 does.
#[test]
fn oversized_entries_without_limits_need_bounded_memory_and_have_the_same_result() {
    const KEYS: usize = 80;
    let (mut replica, _directory) = on_disk();
    let mut naive = Replica::new();
    fill(&mut naive, KEYS);
    let rollback = Action::Rollback { to: fill(&mut replica, KEYS) };
    let unmet = |number| with_id(when(put(&key(number), "v"), &key(number), Test::Absent), 1, number as u64, NOW_MS);
    let attempt = Attempt { anchor: encoded("zz"), begun: Timestamp(1), nonce: 1 };
    let prepare = TransactionStep::Prepare { attempt: attempt.clone(), since: Timestamp(1) };
    let keys = (0..KEYS).map(|number| encoded(&key(number))).collect();
    let finish = TransactionStep::Finish { attempt, version: Some(Timestamp::from_millis(NOW_MS + 1)), keys };

    for (name, proposal) in [
        ("a batch", entry([on_each(0..KEYS, &rollback)], false)),
        ("unmet conditions", entry((0..KEYS).map(unmet), false)),
        ("their repeats", entry((0..KEYS).map(unmet), false)),
        ("a prepare", step(on_each(0..KEYS, &rollback), prepare)),
        ("its finish", step(Write::default(), finish)),
        ("a chain on one key", entry(vec![on_each([0], &Action::Expire { ttl_ms: None }); KEYS], false)),
    ] {
        replica.machine.shared().tail.lock().hold(Timestamp::ZERO, Timestamp::ZERO, Clock::system().now());
        let (outcomes, applying) = measure(|| replica.apply(std::slice::from_ref(&proposal)));
        let ((), opening) = measure(|| replica.reopen());
        assert!(applying.peak.max(opening.peak) < PEAK_BYTES_MAX, "{name}: {applying:?}, {opening:?}");
        assert!(outcomes[0].iter().all(Result::is_ok) && outcomes == naive.apply(&[proposal]), "{name}");
    }
    let checksum = replica.checksum();
    assert_eq!((checksum, checksum.1), (naive.checksum(), 4 * KEYS as u64));
    assert!(replica.machine.shared().state.load().pending.is_empty());
    assert_eq!(std::fs::read_dir(replica.engine.staging()).unwrap().count(), 0);
}

#[test]
fn a_batch_that_restores_too_much_is_refused_and_changes_nothing() {
    let mut replica = Replica::new();
    let rollback = Action::Rollback { to: fill(&mut replica, 1) };
    replica.run(put("k0", "new")).unwrap();
    let restoring = |values| [entry([on_each(vec![0; values], &rollback)], true)];

    let refused = replica.apply(&restoring(RESTORED_BYTES_MAX / VALUE_BYTES + 1)).concat().remove(0);
    assert_eq!((refused.unwrap_err().reason, replica.get("k0").as_deref()), (Reason::BatchTooLarge, Some("new")));
    replica.apply(&restoring(RESTORED_BYTES_MAX / VALUE_BYTES));
    assert!(replica.get("k0").unwrap().len() > VALUE_BYTES);
}

#[test]
fn a_storage_batch_ends_when_its_short_entries_have_large_effects() {
    let mut replica = Replica::new();
    let payload = entry([on_each([0], &Action::Rollback { to: fill(&mut replica, 1) })], false).encode();
    let entries: Vec<_> =
        (2..100).map(|index| Entry { index, payload: Some(payload.clone()), members_at: 0 }).collect();
    let applied = replica.machine.apply_some(&entries, None, &|count| count.to_string().into()).unwrap().len();
    assert!(applied > 1 && applied * VALUE_BYTES < BATCH_WORK_BYTES_MAX, "{applied}");
    replica.reopen();
    assert_eq!(replica.machine.mark(), Some(applied.to_string().into()));
    assert_eq!(replica.checksum().1, 1 + applied as u64);
}

#[test]
fn a_patch_allocates_little_more_than_its_result() {
    for (open, member, close) in [("[", "1", "]"), ("{", r#""0":1,"b":2"#, "}")] {
        let json = format!(r#"{{"a":{open}{}{close}}}"#, vec![member; 100_000].join(","));
        let changes = vec![FieldChange { path: "a.0".into(), edit: FieldEdit::Remove }; CHANGES_MAX];
        let (patched, heap) = measure(|| document::patched(json.as_bytes(), &changes, usize::MAX));
        assert!(patched.unwrap().len() < json.len() && heap.total < 2 * json.len() + (256 << 10), "{heap:?}");
    }
}

/// Each kind of write that reads stored values, with this many operations or conditions on the keys 0 to 3.
fn expensive_writes(parts: usize, to: Timestamp) -> Vec<Write> {
    let numbers = || (0..parts).map(|number| number % 4);
    let changes = vec![FieldChange { path: "n".into(), edit: FieldEdit::Add("1".into()) }; CHANGES_MAX];
    let actions = [
        Action::Rollback { to },
        Action::Patch { changes },
        Action::Expire { ttl_ms: None },
        Action::Increment { delta: 1 },
    ];
    let field = FieldTest { path: "n".into(), comparison: Comparison::Present, operand: Bytes::new() };
    let tests = [Test::Absent, Test::Present, Test::Field(Box::new(field))];
    let testing =
        |test: &Test| numbers().fold(Write::default(), |write, number| when(write, &key(number), test.clone()));
    actions.iter().map(|action| on_each(numbers(), action)).chain(tests.iter().map(testing)).collect()
}

/// A step is a command that is evaluated. Each read from RocksDB allocates its value, so the total counts the reads.
#[test]
fn the_most_expensive_entries_allocate_bounded_bytes_and_take_bounded_steps() {
    let (mut replica, _directory) = on_disk();
    let mut lagging = Replica::new();
    fill(&mut lagging, 4);
    let to = fill(&mut replica, 4);
    let writes = [1, 2, 16, 67, 1_024].into_iter().flat_map(|parts| expensive_writes(parts, to));
    let entries = prop::collection::vec(prop::sample::select(writes.collect::<Vec<_>>()), 8);

    let mut runner = TestRunner::deterministic();
    let mut proposals = Vec::new();
    let mut answers = Vec::new();
    for client in 0..16 {
        let writes = entries.new_tree(&mut runner).unwrap().current().into_iter().zip(0..);
        let proposal = entry(writes.map(|(write, sequence)| with_id(write, client, sequence, NOW_MS)), true);
        let payload = Some(proposal.encode());
        let (_, decoding) = measure(|| Proposal::decode(payload.clone().unwrap()));
        let entries = vec![Entry { index: 1, payload, members_at: 0 }];
        let (outcomes, heap) = measure(|| replica.machine.apply(entries, "mark".into()).unwrap().remove(0));

        let steps = outcomes.iter().filter(|outcome| !outcome.as_ref().is_err_and(is_deferral)).count();
        assert!((1..=ENTRY_READ_BYTES_MAX.div_ceil(VALUE_BYTES)).contains(&steps), "entry {client}: {steps} steps");
        let tested_bytes = proposal.commands[steps - 1].write.conditions.len() << 20;
        assert!(heap.peak < PEAK_BYTES_MAX + decoding.peak, "entry {client}: {heap:?}");
        assert!(heap.total < 2 * RESTORED_BYTES_MAX + tested_bytes + decoding.total, "entry {client}: {heap:?}");
        proposals.push(proposal);
        answers.push(outcomes);
    }
    assert!(lagging.apply(&proposals) == answers, "replicas defer the same commands, however they batch the entries");
    assert_eq!(lagging.checksum(), replica.checksum());
}

#[test]
fn encoding_a_long_version_allocates_only_its_bytes_and_short_ones_reuse_their_memory() {
    for expires_ms in [None, Some(NOW_MS)] {
        let version = |bytes| mvcc::Version { timestamp: Timestamp(1), value: Some(vec![7; bytes].into()), expires_ms };
        let [long, short] = [1_000, 100].map(version);
        let (stored, heap) = measure(|| long.encode());
        assert_eq!(heap.total, stored.len());

        drop(short.encode());
        let (_, heap) = measure(|| (0..1_000).for_each(|_| drop(short.encode())));
        assert_eq!(heap.total, 0);
    }
}

#[test]
fn a_long_batch_finds_each_of_its_own_versions() {
    let mut replica = Replica::new();
    let write = on_each((0..20).chain(0..20), &Action::Increment { delta: 1 });
    let outcome = replica.run(when(write, "other", Test::Absent)).unwrap();
    assert_eq!(outcome.integers, [[Some(1_i64); 20], [Some(2); 20]].concat());
}
