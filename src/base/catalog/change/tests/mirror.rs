//! The mirror row in the catalog, and its consequences for tables and history.

use super::links::{apply, catalog, new_table};
use super::*;
use crate::types::{LINKS_TABLE, LinkId, MirrorChange, MirrorCut, MirrorFacts, WriteFloor};

const NOW_MS: u64 = 1_000_000;
const HOLD_MS: u64 = 500_000;

fn link(directory: &Directory) -> LinkId {
    directory.mirror().map(|row| row.link).unwrap_or_default()
}

fn build(directory: &Directory, change: &MirrorChange) -> Result<Option<Write>> {
    let facts = MirrorFacts { cluster: ClusterId(1), now_ms: NOW_MS, random: directory.revision().0, has_cut: true };
    change_mirror(directory, link(directory), change, facts).map(|(_, write)| write)
}

fn take(model: &mut Model, change: MirrorChange) {
    assert_eq!(apply(model, |directory| build(directory, &change)), Ok(true), "{change:?}");
}

fn creation() -> MirrorChange {
    MirrorChange::Create { connection: "east".into(), hold_ms: HOLD_MS }
}

fn add(model: &mut Model, request: NewTable) -> TableId {
    let name = request.name.clone();
    apply(model, |directory| new_table(directory, request)).expect("a table");
    model.directory().named(&name).expect("its id")
}

fn remove(model: &mut Model, name: &str) {
    apply(model, |directory| drop_table(directory, name).map(|(_, write)| Some(write))).expect("a drop");
}

fn empty() -> Model {
    let mut model = catalog();
    remove(&mut model, "a");
    remove(&mut model, "b");
    model
}

/// A mirror with a table and a view.
fn mirror() -> (Model, [TableId; 2]) {
    let mut model = empty();
    take(&mut model, creation());
    take(&mut model, MirrorChange::Paired(ClusterId(2)));
    let source = add(&mut model, table("t", 1, 1));
    let view = Some(ViewDescriptor { sources: vec![source], ..ViewDescriptor::default() });
    let view = add(&mut model, NewTable { view, ..table("v", 1, 1) });
    (model, [source, view])
}

#[test]
fn a_new_mirror_needs_a_cluster_without_tables_even_in_a_race() {
    let mut model = empty();
    let late = build(&model.directory(), &creation()).expect("empty").expect("a write");
    add(&mut model, table("t", 1, 1));
    assert!(model.write(&late).is_none());
    assert!(build(&model.directory(), &creation()).expect_err("a table").message.contains("has the table t"));
}

#[test]
fn a_promotion_releases_the_tables_and_leaves_bounds_that_outlast_the_pair() {
    let (mut model, [source, view]) = mirror();
    let directory = model.directory();
    let tables = [source, view, TableId::SYSTEM, directory.named(LINKS_TABLE).expect("a table")];
    assert_eq!(tables.map(|table| directory.fed_by(table)), [Some(link(&directory)), None, None, None]);
    take(&mut model, MirrorChange::Promote);
    assert_eq!(model.directory().write_floor(), WriteFloor::default());
    take(&mut model, MirrorChange::FinishPromotion(MirrorCut { source: Timestamp(5), ..MirrorCut::default() }));
    assert_eq!(model.directory().fed_by(source), None);
    take(&mut model, MirrorChange::Drop { force: true });
    assert_eq!(model.directory().write_floor(), WriteFloor { requests_from_ms: NOW_MS, versions_after: Timestamp(5) });
}

#[test]
fn a_discarded_copy_loses_its_tables_before_its_row() {
    let (mut model, _) = mirror();
    take(&mut model, MirrorChange::Discard);
    assert_eq!(model.directory().dropping().count(), 4);
    assert!(build(&model.directory(), &MirrorChange::Drop { force: true }).is_err());
    take(&mut model, MirrorChange::Discard);
    assert!(model.directory().mirror().is_none() && model.directory().name_is_taken(LINKS_TABLE));
    take(&mut model, creation());
}

#[test]
fn a_mirror_keeps_the_history_of_its_cut_and_a_primary_keeps_a_limited_one() {
    let (mut model, [source, _]) = mirror();
    let held = |model: &Model, now_ms| model.directory().held_from(source, now_ms).map(Timestamp::millis);
    let own = link(&model.directory());
    for (link, later_ms, advances) in [(own, 59_000, false), (LinkId(0), 70_000, false), (own, 70_000, true)] {
        let needed = Timestamp::from_millis(NOW_MS + later_ms);
        assert_eq!(apply(&mut model, |directory| advance_mirror(directory, link, needed)), Ok(advances));
    }
    assert_eq!(held(&model, 9 * NOW_MS), Some(NOW_MS + 10_000));
    take(&mut model, MirrorChange::Promote);
    take(&mut model, MirrorChange::FinishPromotion(MirrorCut::default()));
    assert_eq!(held(&model, NOW_MS + HOLD_MS), Some(NOW_MS + 10_000));
    assert_eq!(held(&model, 9 * NOW_MS), Some(9 * NOW_MS - HOLD_MS));
    take(&mut model, MirrorChange::Drop { force: true });
    assert_eq!(held(&model, NOW_MS), None);
}

#[test]
fn the_fingerprint_of_the_schema_reveals_a_change_that_was_undone() {
    let mut model = catalog();
    let before = model.directory().mirror_schema(None, 0);
    assert_eq!(before.tables.iter().flatten().map(|it| it.table.name.as_str()).collect::<Vec<_>>(), ["a", "b"]);
    take(&mut model, MirrorChange::Accept { mirror: ClusterId(2), pair: 7, hold_ms: 0 });
    assert_eq!(model.directory().mirror_schema(Some(before.fingerprint), 0).tables, None);
    add(&mut model, table("brief", 1, 1));
    remove(&mut model, "brief");
    assert_eq!(model.directory().mirror_schema(Some(before.fingerprint), 0).tables, before.tables);
}
