//! Families and owners in the catalog: their refusals, their races, and a naive model.

use std::collections::BTreeSet;

use proptest::test_runner::{Config, RngAlgorithm, TestRng, TestRunner};

use super::links::{apply, catalog, new_table};
use super::*;
use crate::types::{DeclaredLocality, LINKS_TABLE};

fn beside(name: &str) -> LocalityChange {
    LocalityChange { beside: Some(name.into()), ..LocalityChange::default() }
}

fn owner(path: &str) -> LocalityChange {
    LocalityChange { owner: Some(path.into()), ..LocalityChange::default() }
}

fn altered(directory: &Directory, name: &str, change: &LocalityChange) -> Result<Option<Write>> {
    alter_table_with_locality(directory, name, &Alteration::default(), change).map(|(_, write)| write)
}

fn created(directory: &Directory, name: &str, change: &LocalityChange) -> Result<Option<Write>> {
    create_table_cut_at(directory, &table(name, 1, 1), change, &[], around(directory, 1)).map(|it| Some(it.write))
}

fn emptied(directory: &Directory, name: &str) -> Result<Option<Write>> {
    new_table(directory, NewTable { empties: true, ..table(name, 1, 1) })
}

fn dropped(directory: &Directory, name: &str) -> Result<Option<Write>> {
    drop_table(directory, name).map(|(_, write)| Some(write))
}

#[test]
fn unsuitable_families_and_owners_are_refused_with_their_cause() {
    let mut model = catalog();
    let view = Some(ViewDescriptor { sources: vec![TableId(1)], ..ViewDescriptor::default() });
    for request in [
        NewTable { view, ..table("v", 1, 1) },
        NewTable { partitioning: Partitioning::Range { group_delimiter: None }, ..table("r", 1, 1) },
        NewTable { desired_replication: 5, ..table("five", 1, 1) },
        table("queue.q", 1, 1),
    ] {
        apply(&mut model, |it| new_table(it, request)).expect("a table");
    }

    let directory = model.directory();
    let refusal = |name: &str, change| altered(&directory, name, &change).expect_err("refused").message;
    for (name, cause) in
        [("v", "a view"), ("r", "a range table"), (LINKS_TABLE, "cluster"), ("system", "cluster"), ("x", "no table x")]
    {
        for message in [refusal(name, owner("u")), refusal(name, beside("a")), refusal("a", beside(name))] {
            assert!(message.contains(cause), "{message}");
        }
    }
    assert!(refusal("a", beside("a")).contains("itself"));
    assert!(refusal("queue.q", owner("u")).contains("a queue"));
    assert!(refusal("a", beside("five")).contains("a has 1 and five has 5"));
    assert!(altered(&directory, "a", &LocalityChange { is_copy: true, ..beside("five") }).is_ok());
}

#[test]
fn removing_an_absent_owner_or_family_changes_nothing() {
    let directory = catalog().directory();
    assert_eq!(altered(&directory, "a", &owner("")), Ok(None));
    assert_eq!(altered(&directory, "a", &beside("")), Ok(None));
}

#[test]
fn a_full_family_takes_another_table_only_after_a_drop() {
    let mut model = catalog();
    for number in 1..FAMILY_TABLES_MAX {
        assert_eq!(apply(&mut model, |it| created(it, &format!("t{number}"), &beside("a"))), Ok(true));
    }
    assert!(altered(&model.directory(), "b", &beside("t1")).expect_err("refused").message.contains("is full"));
    assert_eq!(altered(&model.directory(), "a", &beside("t1")), Ok(None));
    assert_eq!(apply(&mut model, |it| emptied(it, "a")), Ok(true));

    assert_eq!(apply(&mut model, |it| dropped(it, "a")), Ok(true));
    assert_eq!(apply(&mut model, |it| altered(it, "b", &beside("t1"))), Ok(true));
}

#[test]
fn a_change_of_locality_and_a_truncation_cannot_both_win_a_race() {
    let model = catalog();
    let directory = model.directory();
    let truncation = emptied(&directory, "a").expect("valid").expect("a write");
    for (name, change) in [("a", owner("u")), ("a", beside("b")), ("b", beside("a"))] {
        let change = altered(&directory, name, &change).expect("valid").expect("a write");
        for (first, second) in [(&change, &truncation), (&truncation, &change)] {
            let mut model = model.clone();
            assert!(model.write(first).is_some() && model.write(second).is_none());
        }
    }
}

#[test]
fn a_new_owner_changes_what_mirrors_and_approvals_compare() {
    let mut model = catalog();
    let before = model.directory();
    assert_eq!(apply(&mut model, |it| altered(it, "a", &owner("u"))), Ok(true));

    let schema = model.directory().mirror_schema(Some(before.mirror_schema(None, 0).fingerprint), 0);
    assert_eq!(schema.localities.expect("another fingerprint")["a"].owner.as_deref(), Some("u"));
    assert_ne!(model.directory().state_of_object("table/a"), before.state_of_object("table/a"));
}

#[test]
fn families_and_owners_follow_a_naive_model() {
    let name = || proptest::sample::select(vec!["a", "b", "c", "d", "e"]);
    let config = Config { cases: 64, failure_persistence: None, ..Config::default() };
    let mut runner = TestRunner::new_with_rng(config, TestRng::deterministic_rng(RngAlgorithm::ChaCha));
    let checked = runner.run(&vec((0..9, name(), name()), 60), |steps| {
        let mut model = catalog();
        // Each table has its owner and a colour, which it shares with its family.
        let mut naive = BTreeMap::from([("a", (None, 0)), ("b", (None, 1))]);

        for (new_colour, (kind, one, other)) in (2..).zip(steps) {
            let before = model.directory();
            let (write, left) = match (kind, naive.get(one).copied(), naive.get(other).copied()) {
                (0..4, None, Some((_, colour))) => (created(&before, one, &beside(other)), Some((one, (None, colour)))),
                (_, None, _) => (created(&before, one, &owner(other)), Some((one, (Some(other), new_colour)))),
                (0..3, Some((path, _)), Some((_, colour))) if one != other => {
                    (altered(&before, one, &beside(other)), Some((one, (path, colour))))
                }
                (0..3, Some(own), None) => {
                    let rename = Alteration { name: Some(other.into()), ..Alteration::default() };
                    (alter_table(&before, one, &rename).map(|(_, write)| write), Some((other, own)))
                }
                (0..5, Some((path, _)), _) => (altered(&before, one, &beside("")), Some((one, (path, new_colour)))),
                (5, Some((_, colour)), Some(_)) => {
                    (altered(&before, one, &owner(other)), Some((one, (Some(other), colour))))
                }
                (6, Some((_, colour)), _) => (altered(&before, one, &owner("")), Some((one, (None, colour)))),
                (7, Some(own), _) => (emptied(&before, one), Some((one, own))),
                _ => (dropped(&before, one), None),
            };
            apply(&mut model, |_| write).expect("a valid step");
            naive.remove(one);
            naive.extend(left);

            let found = model.directory().declared_localities(|_| true);
            for (name, (path, colour)) in &naive {
                let members: BTreeSet<String> =
                    naive.iter().filter(|(_, it)| it.1 == *colour).map(|(name, _)| (*name).to_owned()).collect();
                let expected = DeclaredLocality::new(path.map(str::to_owned), members);
                prop_assert_eq!(found.get(*name).cloned().unwrap_or_default(), expected);
            }
        }
        Ok(())
    });
    checked.expect("the catalog agrees with the model");
}
