//! Sets in the catalog: how marks follow names, and what a protected table refuses.

use super::links::{apply, new_table};
use super::*;
use crate::types::SetMember;

fn protected() -> SetMember {
    SetMember::of("s").protected()
}

fn marked(directory: &Directory, marks: &[(&str, SetMember)]) -> Result<Option<Write>> {
    let marks: Vec<_> = marks.iter().map(|(name, member)| ((*name).to_owned(), Some(member.clone()))).collect();
    mark_sets(directory, &marks)
}

fn renamed(directory: &Directory, names: &[(&str, &str, Option<SetMember>)]) -> Result<Option<Write>> {
    let renamings = names.iter().map(|(name, new_name, set)| Renaming {
        name: (*name).into(),
        id: directory.named(name).expect(name),
        new_name: (*new_name).into(),
        restart_history: false,
        set: set.clone(),
    });
    rename_tables(directory, &renamings.collect::<Vec<_>>())
}

fn descriptor(model: &Model, name: &str) -> TableDescriptor {
    model.directory().table_by_name(name).expect(name).descriptor.clone()
}

fn view(name: &str, view: ViewDescriptor) -> NewTable {
    NewTable { view: Some(ViewDescriptor { definition: "{}".into(), ..view }), ..table(name, 1, 1) }
}

/// The tables `a`, `b`, `c`, `x` and `y`, and the view `v`. All tables have a default time to live.
fn unmarked(level: Level) -> Model {
    let mut model = founded(1);
    apply(&mut model, |it| set_level(it, LevelRow { level, ..LevelRow::default() })).expect("a level");
    for name in ["a", "b", "c", "x", "y"] {
        let request = NewTable { default_ttl_ms: Some(1_000), ..table(name, 1, 1) };
        apply(&mut model, |it| new_table(it, request)).expect("a table");
    }
    apply(&mut model, |it| new_table(it, view("v", ViewDescriptor::default()))).expect("a view");
    model
}

fn marks() -> [(&'static str, SetMember); 4] {
    [("a", protected()), ("b", protected()), ("c", SetMember::of("s")), ("v", SetMember::of("s"))]
}

/// The catalog of [`unmarked`] with the [`marks`].
fn with_set() -> Model {
    let mut model = unmarked(Level::TABLE_SETS);
    assert_eq!(apply(&mut model, |it| marked(it, &marks())), Ok(true));
    model
}

#[test]
fn one_write_marks_a_set_and_ends_the_expiry_of_its_protected_tables() {
    assert!(
        marked(&unmarked(Level::PREVIOUS).directory(), &marks()).expect_err("too early").message.contains("level 6")
    );

    let model = with_set();
    assert!(marks().iter().all(|(name, member)| descriptor(&model, name).is_marked_as(member)));
    assert_eq!(["a", "c"].map(|name| descriptor(&model, name).default_ttl_ms), [None, Some(1_000)]);
    assert_eq!(marked(&model.directory(), &marks()), Ok(None));
    assert_eq!(marked(&model.directory(), &marks()[..1]), Ok(None));

    for (marks, expected) in [
        (vec![("x", protected()), ("missing", protected())], Reason::UnknownTable),
        (vec![("x", protected()), ("x", protected())], Reason::InvalidRequest),
        (vec![("x", SetMember::of(""))], Reason::InvalidRequest),
        (vec![("v", protected())], Reason::InvalidRequest),
        (vec![(SYSTEM_TABLE, protected())], Reason::InvalidRequest),
        (vec![("a", SetMember::of("s"))], Reason::ReadOnlyTable),
        (vec![("a", SetMember::of("other").protected())], Reason::ReadOnlyTable),
    ] {
        assert_eq!(reason(marked(&model.directory(), &marks)), expected, "{marks:?}");
    }
}

#[test]
fn a_protected_table_refuses_expiry_truncation_and_a_partial_exchange() {
    let directory = with_set().directory();
    let altered = |change| alter_table(&directory, "a", &change).map(|(_, write)| write);
    for refused in [
        altered(Alteration { default_ttl_ms: Some(5), ..Alteration::default() }),
        altered(Alteration { name: Some("new".into()), ..Alteration::default() }),
        new_table(&directory, NewTable { empties: true, ..table("a", 1, 1) }),
        renamed(&directory, &[("a", "old", None), ("x", "a", Some(protected()))]),
        renamed(&directory, &[("a", "x", None), ("x", "a", None), ("b", "y", None), ("y", "b", None)]),
    ] {
        assert_eq!(reason(refused), Reason::ReadOnlyTable);
    }
    assert!(altered(Alteration { history_ms: Some(5), default_ttl_ms: Some(0), ..Alteration::default() }).is_ok());
}

#[test]
fn a_mark_stays_with_its_name() {
    let mut model = with_set();
    let before = marks().map(|(name, _)| descriptor(&model, name).set);

    let exchange = [("a", "x", None), ("x", "a", Some(protected())), ("b", "y", None), ("y", "b", Some(protected()))];
    assert_eq!(apply(&mut model, |it| renamed(it, &exchange)), Ok(true));
    assert_eq!(apply(&mut model, |it| renamed(it, &[("c", "x", None), ("x", "c", None)])), Ok(true));
    assert_eq!(apply(&mut model, |it| new_table(it, NewTable { empties: true, ..table("c", 1, 1) })), Ok(true));

    let next = view("v.next", ViewDescriptor { replaces: Some(descriptor(&model, "v").id), ..Default::default() });
    apply(&mut model, |it| new_table(it, next)).expect("a replacement");
    let next = descriptor(&model, "v.next").id;
    assert_eq!(apply(&mut model, |it| replace_former_view(it, next).map(|(_, write)| Some(write))), Ok(true));

    assert_eq!(marks().map(|(name, _)| descriptor(&model, name).set), before);
    assert_eq!(["x", "y"].map(|name| descriptor(&model, name).set), [None, None]);
    assert_eq!(descriptor(&model, "a").default_ttl_ms, None);
}

#[test]
fn the_name_of_a_dropped_table_is_reserved_until_all_protected_tables_are_gone() {
    let mut model = with_set();
    let dropped = |model: &mut Model, name| apply(model, |it| drop_table(it, name).map(|(_, write)| Some(write)));
    let request = NewTable { set: Some(protected()), ..table("late", 1, 1) };
    assert_eq!(apply(&mut model, |it| new_table(it, request)), Ok(true));

    for name in ["late", "b"] {
        assert_eq!(dropped(&mut model, name), Ok(true));
        assert_eq!(marked(&model.directory(), &marks()[..1]), Ok(None));
        assert_eq!(reason(new_table(&model.directory(), table(name, 1, 1))), Reason::ReadOnlyTable);
        assert_eq!(reason(renamed(&model.directory(), &[("x", name, Some(protected()))])), Reason::ReadOnlyTable);
    }

    assert_eq!(dropped(&mut model, "a"), Ok(true));
    assert_eq!(apply(&mut model, |it| new_table(it, table("b", 1, 1))), Ok(true));
}

#[test]
fn a_mark_ends_an_automatic_replacement_that_would_give_its_view_cuts() {
    let mut model = unmarked(Level::TABLE_SETS);
    let next = ViewDescriptor {
        replaces: Some(descriptor(&model, "v").id),
        migration: Some(crate::types::Migration::Automatic),
        default_cuts: true,
        ..ViewDescriptor::default()
    };
    apply(&mut model, |it| new_table(it, view("v.next", next))).expect("a replacement");

    assert_eq!(apply(&mut model, |it| marked(it, &marks())), Ok(true));
    assert!(!model.directory().name_is_taken("v.next"));
}
