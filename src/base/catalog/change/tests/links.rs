//! Links in the catalog, alone and in races with changes of their tables.

use proptest::test_runner::{Config, RngAlgorithm, TestRng, TestRunner};

use super::*;
use crate::types::{ConnectionKind, LINKS_TABLE, Link, LinkAction, LinkId, LinkRequests, LinkSource, LinkTarget};

const NOW_MS: u64 = 1_000_000;
const TABLES: [&str; 4] = ["a", "b", LINKS_TABLE, "c"];
const LINKS: [&str; 3] = ["out-1", "out-2", "out-3"];
const PATHS: [&str; 4] = ["x", "x/y", "xy", "z"];
const ACTIONS: [LinkAction; 5] =
    [LinkAction::Pause, LinkAction::Resume, LinkAction::Sweep, LinkAction::Retry, LinkAction::Drop];

pub(super) fn apply(model: &mut Model, build: impl FnOnce(&Directory) -> Result<Option<Write>>) -> Result<bool> {
    Ok(build(&model.directory())?.is_some_and(|write| model.write(&write).is_some()))
}

pub(super) fn new_table(directory: &Directory, request: NewTable) -> Result<Option<Write>> {
    create_table(directory, &request, around(directory, 1)).map(|creation| Some(creation.write))
}

/// A catalog with the first three of [`TABLES`].
pub(super) fn catalog() -> Model {
    let mut model = founded(1);
    for name in &TABLES[..3] {
        apply(&mut model, |directory| new_table(directory, table(name, 1, 1))).expect("a table");
    }
    model
}

pub(super) fn link(table: &str, path: &str) -> Link {
    let to = LinkTarget { connection: "lake".into(), path: Some(path.into()), ..LinkTarget::default() };
    Link { from: LinkSource { table: table.into(), ..LinkSource::default() }, to, ..Link::default() }
}

pub(super) fn new_link(directory: &Directory, name: &str, link: &Link) -> Result<Option<Write>> {
    create_link(directory, name, link, ConnectionKind::Files, LinkId(directory.revision().0), NOW_MS)
}

fn create(model: &mut Model, name: &str, table: &str, path: &str) -> Result<bool> {
    apply(model, |directory| new_link(directory, name, &link(table, path)))
}

#[test]
fn impossible_links_are_refused_with_the_next_step() {
    let mut model = catalog();
    let view = Some(ViewDescriptor { sources: vec![TableId(1)], ..ViewDescriptor::default() });
    apply(&mut model, |directory| new_table(directory, NewTable { view, ..table("v", 1, 1) })).expect("a view");
    assert_eq!(create(&mut model, "out", "a", "x/y"), Ok(true));
    for (name, table, path, words) in [
        ("out", "b", "x/y", "`trivet link drop out`"),
        ("a b", "a", "z", "cannot name a link"),
        ("new", "c", "z", "there is no table c"),
        ("new", "v", "z", "is a view"),
        ("new", SYSTEM_TABLE, "z", "own state"),
        ("new", LINKS_TABLE, "z", "own state"),
        ("new", "b", "x", "the link 'out' writes to"),
        ("new", "b", "x/y", "the link 'out' writes to"),
        ("new", "b", "x/y/z", "the link 'out' writes to"),
    ] {
        let error = create(&mut model, name, table, path).expect_err(words);
        assert!(error.message.contains(words), "{error}");
    }
    let mut elsewhere = link("a", "x/y");
    elsewhere.to.connection = "archive".into();
    assert_eq!(apply(&mut model, |directory| new_link(directory, "elsewhere", &elsewhere)), Ok(true));
    for number in 2..64 {
        assert_eq!(create(&mut model, &format!("n{number}"), "a", &format!("x/y{number}")), Ok(true));
    }
    assert!(create(&mut model, "new", "a", "z").expect_err("full").message.contains("at most 64"));
    assert_eq!(create(&mut model, "out", "a", "x/y"), Ok(false));
}

#[test]
fn requests_are_counted_and_a_paused_link_refuses_work() {
    let mut model = catalog();
    create(&mut model, "out", "a", "x").expect("a link");
    let [pause, resume, sweep, retry, _] = ACTIONS;
    let refused = Err(Reason::InvalidRequest);
    let paused = [(pause, Ok(true)), (pause, Ok(false)), (sweep, refused), (retry, refused)];
    let running = [resume, resume, resume, sweep, retry, retry].map(|action| (action, Ok(true)));
    for (action, expected) in paused.into_iter().chain(running) {
        let changed = apply(&mut model, |directory| change_link(directory, "out", action));
        assert_eq!(changed.map_err(|error| error.reason), expected, "{action:?}");
    }
    let directory = model.directory();
    let row = directory.link("out").expect("a link");
    assert_eq!(
        (row.paused, row.requests),
        (false, LinkRequests { sweeps: 1, retries: 2, resumes: 3, alterations: 0, dismissals: 0, verifies: 0 })
    );
    assert_eq!(reason(change_link(&directory, "other", pause)), Reason::UnknownDocument);
}

#[test]
fn a_link_holds_history_and_releases_it_only_forwards_by_at_least_a_minute() {
    let mut model = catalog();
    create(&mut model, "out", "a", "x").expect("a link");
    let row = model.directory().link("out").cloned().expect("a link");
    let held = |model: &Model| model.directory().held_from(row.table, 0).map(Timestamp::millis);
    for (id, needed_ms, held_ms) in [
        (row.id, 0, NOW_MS),
        (row.id, NOW_MS + 59_999, NOW_MS),
        (LinkId(0), NOW_MS + 60_000, NOW_MS),
        (row.id, NOW_MS + 60_000, NOW_MS + 60_000),
    ] {
        let needed = [(id, Timestamp::from_millis(needed_ms))].into();
        apply(&mut model, |directory| advance_links(directory, &needed)).expect("valid");
        assert_eq!(held(&model), Some(held_ms));
    }
    let from = Timestamp::from_millis(2 * NOW_MS);
    let backup = HoldRow { tables: vec![row.table], from, until_ms: 1, awaits_next: false };
    apply(&mut model, |directory| hold_history(directory, "place", Some(&backup), 0)).expect("a hold");
    assert_eq!(held(&model), Some(NOW_MS + 60_000));
    apply(&mut model, |directory| change_link(directory, "out", LinkAction::Drop)).expect("dropped");
    assert_eq!(held(&model), Some(2 * NOW_MS));
}

/// Builds the change that three numbers choose. A change of tables must name exactly the links that need them.
fn build(directory: &Directory, kind: usize, one: usize, other: usize) -> Option<Write> {
    let name = TABLES[one % 4];
    let new = TABLES[other % 4];
    let of_link = LINKS[one % 3];
    let renaming = |name: &str, new: &str| {
        let id = directory.table_by_name(name)?.descriptor.id;
        Some(Renaming { name: name.into(), id, new_name: new.into(), restart_history: true, set: None })
    };
    let (tables, built) = match kind {
        0..3 => return new_link(directory, of_link, &link(name, PATHS[other % 4])).ok()?,
        3..5 => return change_link(directory, of_link, ACTIONS[other % 5]).ok()?,
        5 => {
            let needed = [(directory.link(of_link)?.id, Timestamp::from_millis(other as u64 * NOW_MS))].into();
            return advance_links(directory, &needed).ok()?;
        }
        6..8 => return new_table(directory, table(name, 1, 1)).ok()?,
        8 => (vec![name], drop_table(directory, name).map(|(_, write)| Some(write))),
        9 => (vec![name], new_table(directory, NewTable { empties: true, ..table(name, 1, 1) })),
        _ if name == new => return None,
        10 => {
            let alteration = Alteration { name: Some(new.into()), ..Alteration::default() };
            (vec![name], alter_table(directory, name, &alteration).map(|(_, write)| write))
        }
        _ => (vec![name, new], rename_tables(directory, &[renaming(name, new)?, renaming(new, name)?])),
    };
    let needing = |table: &str| -> Vec<&str> {
        let links = directory.links().filter(|(_, row)| table == LINKS_TABLE || table == row.link.from.table);
        links.map(|(name, _)| name).collect()
    };
    let refusal = built.as_ref().err().filter(|error| error.reason == Reason::TableInUse);
    let named = refusal.map(|error| LINKS.into_iter().filter(|name| error.message.contains(name)).collect::<Vec<_>>());
    assert_eq!(named, tables.into_iter().map(needing).find(|links| !links.is_empty()));
    built.ok()?
}

fn check_step(before: &Directory, after: &Directory) {
    let id = |directory: &Directory, name: &str| directory.table_by_name(name).map(|entry| entry.descriptor.id);
    for (name, row) in after.links() {
        assert_eq!(id(after, &row.link.from.table), Some(row.table));
        assert!(id(after, LINKS_TABLE).is_some() && id(after, LINKS_TABLE) == id(before, LINKS_TABLE));
        assert!(after.held_from(row.table, u64::MAX).is_some_and(|from| from <= row.keep_from));
        assert!(before.link(name).is_none_or(|old| old.id == row.id && old.keep_from <= row.keep_from));
        let paths = after.links().map(|(name, row)| std::path::Path::new(row.link.path(name)));
        assert_eq!(paths.filter(|path| path.starts_with(row.link.path(name))).count(), 1);
    }
}

#[test]
fn links_keep_their_tables_and_folders_even_if_changes_are_built_from_outdated_catalogs() {
    let config = Config { cases: 64, failure_persistence: None, ..Config::default() };
    let mut runner = TestRunner::new_with_rng(config, TestRng::deterministic_rng(RngAlgorithm::ChaCha));
    let checked = runner.run(&vec((0..12usize, 0..12usize, 0..20usize, 0..3usize), 1..60), |steps| {
        let mut model = catalog();
        let mut states = vec![model.directory()];
        for (kind, one, other, behind) in steps {
            let newest = states.len() - 1;
            let write = build(&states[newest.saturating_sub(behind)], kind, one, other);
            let Some(changes) = write.and_then(|write| model.write(&write)) else { continue };
            let next = states[newest].apply(changes)?;
            check_step(&states[newest], &next);
            states.push(next);
        }
        prop_assert_eq!(states.pop(), Some(model.directory()));
        Ok(())
    });
    checked.expect("the invariants hold");
}
