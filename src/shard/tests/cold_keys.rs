//! A replica fetches the cold keys of its entries together.

use trivet_base::types::Position;
use trivet_projection::{Effect, RowChange};
use trivet_storage::prefetch::PlannedRead;
use trivet_storage::{Options, Rocks};

use super::*;
use crate::applying::read_plan::planned_reads;
use crate::proposing::proposal::Piece;
use crate::views::{self, ViewCommand, ViewUpdate};

/// The plan for a carrier's entry with one command for each guest.
fn plan(commands: &[Command], missed: &str) -> Vec<PlannedRead> {
    let piece = |(command, shard): (&Command, u64)| {
        let proposal = Proposal { commands: vec![command.clone()], ..Proposal::default() };
        Piece { shard: ShardId(shard), epoch: Epoch(1), proposal }
    };
    let proposal = Proposal { pieces: commands.iter().zip(1_u64..).map(piece).collect(), ..Proposal::default() };
    planned_reads(&[Entry { index: 1, payload: Some(proposal.encode()), members_at: 0 }], None, &encoded(missed))
}

#[tokio::test]
async fn the_first_cold_key_of_an_entry_fetches_all_others() {
    let directory = tempfile::tempdir().unwrap();
    let engine: Arc<dyn Engine> = Rocks::open(&Options::new(directory.path())).unwrap();
    let mut replica = Replica { machine: open(&engine), engine: engine.clone(), index: 0 };
    let keys: Vec<String> = (0..128).map(|number| format!("k{number}")).collect();
    for key in &keys {
        replica.run(put(key, &"x".repeat(8 << 10))).unwrap();
    }
    engine.compact(&encoded("a"), &encoded("z")).unwrap();

    let cold_keys = || {
        let mut seek = engine.seeker_in(Tier::Cache);
        keys.iter().filter(|key| seek(&encoded(key), Timestamp::MAX).unwrap() == Lookup::NeedsDisk).count()
    };
    assert!(cold_keys() > 100);

    // The first condition fails, so the evaluation itself reads one key.
    let write = keys.iter().fold(put("other", "v"), |write, key| when(write, key, Test::Absent));
    assert!(!replica.run(write).unwrap().applied);
    assert_eq!(cold_keys(), 0);
}

#[test]
fn a_plan_has_each_key_once_and_the_keys_of_puts_only_if_a_put_has_read() {
    let writes = [when(increment("a", 1), "a", Test::Present), put("b", "v"), increment("c", 1), put("d", "v")];
    let commands = writes.map(|write| Command::of(Epoch(1), write));
    let newest = |key: &str| PlannedRead::Version(encoded(key), Timestamp::MAX);

    assert_eq!(plan(&commands, "a"), ["a", "c"].map(newest));
    assert_eq!(plan(&commands, "b"), ["a", "c", "b", "d"].map(newest));
}

#[test]
fn a_plan_has_the_hidden_rows_that_a_view_update_reads() {
    let layout = views::layout(TableId(9));
    let changes = [
        RowChange::Put { rest: "row".into(), value: "{}".into() },
        RowChange::Group { group: "".into(), label: "user".into(), told: [].into(), count: 1, sums: Vec::new() },
        RowChange::Merge { parts: vec!["user".into()], has_sole_members: false },
    ];
    let update = ViewUpdate {
        view: layout.table_range(),
        source: (encoded("a"), encoded("z")),
        from: Position::BEGINNING,
        to: Position::after(Timestamp(1)),
        effects: changes.map(|change| Effect { tag: "7".into(), change }.encode()).to_vec(),
    };

    let reads = plan(&[Command { view: Some(ViewCommand::Update(update)), ..Command::default() }], "a");
    let [PlannedRead::Version(totals, _), PlannedRead::Page(start, end, _)] = &reads[..] else { panic!("{reads:?}") };
    assert_eq!(*totals, layout.encode(b"{7}\x01t"));
    assert!(start < totals && totals < end);
}
