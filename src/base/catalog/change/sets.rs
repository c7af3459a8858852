//! Marks tables and views as members of a set, and keeps the protected tables of a set together.
//!
//! A mark belongs to a name. A table that gives up its name loses the mark, and one that takes the name over in the same
//! write inherits it. The protected tables of a set change their names only when a restore replaces all of them.
//!
//! Any member can be dropped, so that a service can be removed. But each protected table lists all others, and these names
//! stay reserved until the last one is gone. Otherwise a new, empty table could contradict the remaining ones.
//!
//! None of these rules holds on a mirror, whose runner repeats the changes of the primary in its own order.

use std::collections::{BTreeMap, BTreeSet};

use super::alter::Renaming;
use super::migrations::{drop_automatic_replacement, replacement_of};
use super::tables::unknown_table;
use super::{Draft, Write};
use crate::catalog::directory::Directory;
use crate::catalog::rows::RowKey;
use crate::types::{Error, Level, Reason, Result, SetMember, TableDescriptor, TableId, check_table_name};

/// Maximum number of protected tables in a set. The row of each has the names of all.
const PROTECTED_TABLES_MAX: usize = 32;

/// Gives tables and views these marks in one write; `None` removes a mark. A protected table loses its default time to
/// live. Returns `None` if nothing changes.
///
/// Errors: `UNKNOWN_TABLE`; `READ_ONLY_TABLE` if a table would lose its protection; `INVALID_REQUEST`.
pub fn mark_sets(directory: &Directory, marks: &[(String, Option<SetMember>)]) -> Result<Option<Write>> {
    let mut tables: Vec<TableDescriptor> = Vec::with_capacity(marks.len());
    for (name, member) in marks {
        let mut table = directory.table_by_name(name).ok_or_else(|| unknown_table(name))?.descriptor.clone();
        if tables.iter().any(|earlier| earlier.id == table.id) {
            return Err(Error::invalid(format!("{name} occurs twice: give each table one mark")));
        }

        let keeps_protection = |old: &SetMember| member.as_ref().is_some_and(|new| new.protected && new.set == old.set);
        if table.protection().is_some_and(|old| !keeps_protection(old)) {
            refuse_protected(directory, &table, "lose its protection")?;
        }
        mark(directory, &mut table, member.clone())?;
        tables.push(table);
    }

    let mut draft = Draft::new(directory);
    complete_lists(&mut draft, &mut tables)?;
    for table in tables.iter().filter(|table| directory.descriptor(table.id) != Some(table)) {
        // The views of a set have no default cuts, so such a replacement would only be replaced again.
        let next = replacement_of(directory, table).and_then(|next| next.view.as_ref());
        if next.is_some_and(|next| next.default_cuts) && table.set.is_some() {
            drop_automatic_replacement(&mut draft, table);
        }
        draft.put(&RowKey::Table(table.id), table);
    }
    draft.finish_if_changed()
}

/// Checks a mark, and stores it in a descriptor. The caller then calls [`complete_lists`].
pub(super) fn mark(directory: &Directory, table: &mut TableDescriptor, member: Option<SetMember>) -> Result<()> {
    let Some(member) = member else {
        table.set = None;
        return Ok(());
    };

    directory.level().level.require(Level::TABLE_SETS, "sets of tables")?;
    if [&member.set].into_iter().chain(&member.protected_tables).any(|name| check_table_name(name).is_err()) {
        return Err(Error::invalid("a set and its tables need names that a table can have"));
    }
    let name = &table.name;
    if table.id == TableId::SYSTEM || name.starts_with("trivet.") {
        return Err(Error::invalid(format!("{name} holds the cluster's own state: mark one of your own tables")));
    }
    if table.view.is_some() && (member.protected || member.family) {
        return Err(Error::invalid(format!("{name} is a view, which follows its sources: name only its set")));
    }

    if member.protected {
        table.default_ttl_ms = None;
        table.set = Some(member);
    } else {
        table.set = Some(member.unprotected());
    }
    Ok(())
}

/// Makes each protected table list all others of its set. `tables` are new descriptors, which the caller writes. This
/// function writes the other rows.
pub(super) fn complete_lists(draft: &mut Draft<'_>, tables: &mut [TableDescriptor]) -> Result<()> {
    let directory = draft.directory;
    if is_copy(directory) {
        return Ok(());
    }

    let sets: BTreeSet<String> = tables.iter().filter_map(|table| Some(table.protection()?.set.clone())).collect();
    for set in &sets {
        let is_protected = |table: &TableDescriptor| table.is_protected() && table.is_in_set(set);
        let is_written = |known: &TableDescriptor| tables.iter().any(|table| table.id == known.id);
        let present = || protected_tables(directory).filter(|table| table.is_in_set(set));
        let mut others: Vec<TableDescriptor> = present().filter(|table| !is_written(table)).cloned().collect();

        // A table that is marked again still remembers the dropped ones.
        let is_replaced = |known: &&TableDescriptor| tables.iter().any(|it| it.id == known.id && !is_protected(it));
        let mut names = BTreeSet::new();
        for table in present().filter(|known| !is_replaced(known)).chain(tables.iter().filter(|it| is_protected(it))) {
            names.insert(table.name.clone());
            names.extend(table.set.iter().flat_map(|member| &member.protected_tables).cloned());
        }
        if names.len() > PROTECTED_TABLES_MAX {
            return Err(Error::invalid(format!("a set has at most {PROTECTED_TABLES_MAX} protected tables")));
        }

        let members = tables.iter_mut().filter(|table| is_protected(table)).chain(&mut others);
        for member in members.filter_map(|table| table.set.as_mut()) {
            member.protected_tables.clone_from(&names);
        }
        for other in others.iter().filter(|other| directory.descriptor(other.id) != Some(other)) {
            draft.put(&RowKey::Table(other.id), other);
        }
    }
    Ok(())
}

/// Gives renamed tables the marks of their new names. `marks` has those that the request states, by new name.
pub(super) fn pass_marks(
    draft: &mut Draft<'_>,
    tables: &mut [TableDescriptor],
    marks: &BTreeMap<&str, &SetMember>,
) -> Result<()> {
    let directory = draft.directory;
    if !is_copy(directory) {
        refuse_partial_exchange(directory, tables, marks)?;
    }

    for table in tables.iter_mut() {
        let holder = directory.table_by_name(&table.name).map(|entry| &entry.descriptor);
        let holder = holder.filter(|holder| holder.view.is_some() == table.view.is_some() && !is_copy(directory));
        let member = marks.get(table.name.as_str()).copied().or(holder.and_then(|holder| holder.set.as_ref()));
        mark(directory, table, member.cloned())?;
    }
    complete_lists(draft, tables)
}

/// The marks that some renamings state, by new name.
pub(super) fn stated_marks(renamings: &[Renaming]) -> BTreeMap<&str, &SetMember> {
    let changing = renamings.iter().filter(|renaming| renaming.name != renaming.new_name);
    changing.filter_map(|renaming| Some((renaming.new_name.as_str(), renaming.set.as_ref()?))).collect()
}

/// Refuses to give up or take the name of a protected table, unless all protected tables of its set are replaced.
fn refuse_partial_exchange(
    directory: &Directory,
    renamed: &[TableDescriptor],
    marks: &BTreeMap<&str, &SetMember>,
) -> Result<()> {
    let old_names = renamed.iter().filter_map(|table| directory.descriptor(table.id));
    let names: Vec<&String> = old_names.chain(renamed).map(|table| &table.name).collect();

    for table in protected_tables(directory) {
        let Some(SetMember { set, protected_tables, .. }) = &table.set else { continue };
        let Some(name) = names.iter().find(|name| protected_tables.contains(**name)) else { continue };
        if marks.get(table.name.as_str()).is_none_or(|member| !member.protected || member.set != *set) {
            let text = format!(
                "the name {name} belongs to the service {set}, whose tables are only replaced together: use `trivet \
                 restore --replace` of version 0.7.0 or later"
            );
            return Err(Error::new(Reason::ReadOnlyTable, text));
        }
    }
    Ok(())
}

/// Refuses a change of a protected table. `change` completes the words "cannot …".
pub(super) fn refuse_protected(directory: &Directory, table: &TableDescriptor, change: &str) -> Result<()> {
    let Some(SetMember { set, .. }) = table.protection().filter(|_| !is_copy(directory)) else { return Ok(()) };
    let text = format!(
        "the table {} belongs to the service {set}, and cannot {change}: use the commands or calls of that service",
        table.name
    );
    Err(Error::new(Reason::ReadOnlyTable, text))
}

/// Refuses a new table with the name of a dropped one that the remaining protected tables of its set rely on.
pub(super) fn refuse_reserved(directory: &Directory, name: &str) -> Result<()> {
    let lists_name = |table: &&TableDescriptor| table.set.iter().any(|member| member.protected_tables.contains(name));
    let remaining: Vec<&str> = protected_tables(directory).filter(lists_name).map(|it| it.name.as_str()).collect();
    let Some(first) = remaining.first().filter(|_| !is_copy(directory)) else { return Ok(()) };

    let all = remaining.join(" and ");
    let text = format!(
        "{name} was dropped, and a new table would not match {all}: run `trivet restore PLACE --table {first} \
         --replace`, or drop {all} too"
    );
    Err(Error::new(Reason::ReadOnlyTable, text))
}

fn protected_tables(directory: &Directory) -> impl Iterator<Item = &TableDescriptor> {
    directory.tables().map(|entry| &entry.descriptor).filter(|table| table.is_protected())
}

fn is_copy(directory: &Directory) -> bool {
    directory.passive_mirror().is_some()
}
