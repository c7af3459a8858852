//! Tests that a replica writes the same versions with and without cached groups.

use std::collections::BTreeMap;

use proptest::prelude::*;
use trivet_base::keyspace::Watermarks;
use trivet_base::types::{Edition, Epoch};
use trivet_projection::{Definition, Effect, Projector, RowChange, coalesce};
use trivet_storage::Memory;

use super::*;

const TABLE: TableId = TableId(7);
const STATS: &str = r#"{"name":"stats","kind":"aggregate","sources":[{"table":"t","partition_by":"u"}],
    "aggregates":{"n":"count","sum":"sum(a)","least":"min(a)","most":"max(a)"}}"#;

const GROUPS: &str = r#"{"name":"stats","kind":"aggregate","whole_transactions":false,
    "sources":[{"table":"t","partition_by":[],"group_by":["u"]}],
    "aggregates":{"n":"count","sum":"sum(a)","least":"min(a)","most":"max(a)"}}"#;

/// How the effects of some changes reach the rows.
#[derive(Clone, Copy, Debug, PartialEq)]
enum Way {
    Update,
    /// An update that can rewrite a group several times.
    Unfolded,
    /// An update that changes members, but not their groups.
    OnlyMembers,
    /// An update whose members are not JSON.
    Damaged,
    /// An update that fails after its reads, because its range is too small.
    Failing,
    Repair,
    Reset,
    /// Another replica applies the update, and this one gets the result with a later timestamp.
    Snapshot,
    /// Another shard applies the update, and this one gets the result with a later epoch.
    Merge,
}

fn way() -> impl Strategy<Value = Way> {
    use Way::*;
    let rare = vec![Unfolded, OnlyMembers, Damaged, Failing, Repair, Reset, Snapshot, Merge];
    prop_oneof![4 => Just(Update), 1 => prop::sample::select(rare)]
}

fn command(way: Way, mut effects: Vec<Effect>) -> ViewCommand {
    let mut view = layout(TABLE).table_range();
    let source = (Bytes::from("a"), Bytes::from("z"));
    match way {
        Way::Update | Way::Snapshot | Way::Merge => effects = coalesce(effects),
        Way::Unfolded => {}
        Way::OnlyMembers => effects.retain(|effect| !effect.reads_members()),
        Way::Damaged => {
            for effect in &mut effects {
                if let RowChange::Put { value, .. } = &mut effect.change {
                    *value = "{".into();
                }
            }
        }
        Way::Failing => view.1 = layout(TABLE).encode(b"{1}"),
        Way::Repair => {
            let rows = effects.iter().map(|effect| (layout(TABLE).encode(&effect.key()), Some("5".into())));
            return ViewCommand::Repair(Repair { seen: Timestamp::MAX, rows: rows.collect() });
        }
        Way::Reset => return ViewCommand::Reset(Reset { view, source, expected: Position::BEGINNING }),
    }
    let from = Position::BEGINNING;
    let to = Position::after(Timestamp(1));
    ViewCommand::Update(ViewUpdate { view, source, from, to, effects: effects.iter().map(Effect::encode).collect() })
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 100, failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn cached_groups_change_no_version(
        definition in prop::sample::select(vec![STATS, GROUPS]),
        steps in prop::collection::vec(
            (prop::collection::vec((0..14_u8, prop::option::weighted(0.7, (0..2_u8, 0..9_u8, any::<bool>()))), 1..5), way()),
            1..60,
        ),
    ) {
        let definition = Definition::parse(definition).expect("a definition");
        let projector = Projector::compile(&definition, Edition::Current).expect("a definition");
        let storage = Memory::new().expect("a temporary directory");
        let (start, end) = layout(TABLE).table_range();
        let mut state = State::fresh(TABLE, start, end, Epoch(1));
        let (mut scratch, mut groups, mut source) = (Scratch::new(&*storage), Groups::default(), BTreeMap::new());
        for (at, (changes, way)) in (1..).map(Timestamp).zip(steps) {
            let effects = changes.into_iter().flat_map(|(key, document)| {
                // `1` and `1.0` give a member the same key, but different values.
                let after = document.map(|(user, amount, has_point)| {
                    format!(r#"{{"u":{user},"a":{amount}{}}}"#, if has_point { ".0" } else { "" }).into_bytes()
                });
                let before = source.insert(key, after.clone()).flatten();
                projector.effects(0, &[key], before.as_deref(), after.as_deref()).effects
            });
            let command = command(way, effects.collect());
            state.watermarks = Watermarks::default();
            let expected = decide(&command, at, &mut state.clone(), &mut Groups::default(), &mut scratch);
            let expected = expected.expect("storage works");
            match way {
                Way::Snapshot => state.last_timestamp = at,
                Way::Merge => state.epoch = Epoch(state.epoch.0 + 1),
                _ => {
                    let found = decide(&command, at, &mut state, &mut groups, &mut scratch).expect("storage works");
                    prop_assert_eq!(&found, &expected);
                }
            }
            scratch.write(expected.1);
        }
    }
}
