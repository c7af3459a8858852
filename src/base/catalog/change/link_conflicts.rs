//! Refuses a new link that would share its target with another link, or close a cycle.
//!
//! The catalog knows only the names of connections. It cannot see that two of them lead to the same server.

use crate::catalog::directory::Directory;
use crate::types::{Error, Link, Result};

/// Refuses a second link into a folder.
pub(super) fn refuse_shared_folder(directory: &Directory, name: &str, link: &Link) -> Result<()> {
    let connection = &link.to.connection;
    for (other, row) in directory.links().filter(|(_, row)| row.link.to.connection == *connection) {
        let taken = row.link.path(other);
        if taken.split('/').zip(link.path(name).split('/')).all(|(one, another)| one == another) {
            return Err(Error::invalid(format!(
                "the link '{other}' writes to the folder '{taken}' of the connection '{connection}': set `to.path` of \
                 '{name}' to another folder, neither inside nor above that one"
            )));
        }
    }
    Ok(())
}

/// Refuses a second link into a table of Trivet or of a database. Links may share a topic.
pub(super) fn refuse_shared_table(directory: &Directory, name: &str, link: &Link) -> Result<()> {
    for (other, row) in directory.links().filter(|(other, _)| *other != name) {
        if let Some(table) = shared_target(link, &row.link) {
            let field = if link.tables.is_empty() { "set `to.table` to" } else { "name in `tables`" };
            return Err(Error::invalid(format!(
                "the link '{other}' writes to {table} already: {field} another table, or run `trivet link drop {other}` \
                 first"
            )));
        }
    }
    Ok(())
}

fn shared_target<'a>(link: &'a Link, other: &Link) -> Option<&'a str> {
    if link.is_source() {
        return link.table_names().find(|table| other.is_source() && other.table_names().any(|it| it == *table));
    }
    let is_same = link.to.connection == other.to.connection && is_same_sql_table(&link.to.table, &other.to.table);
    Some(&*link.to.table).filter(|table| is_same && !table.is_empty())
}

/// Refuses a link whose rows would return to their source.
pub(super) fn refuse_cycle(directory: &Directory, name: &str, link: &Link) -> Result<()> {
    let others = directory.links().filter(|(other, _)| *other != name).map(|(other, row)| (other, &row.link));
    let with_parts = |(name, link): (_, &Link)| link.parts().into_iter().map(move |part| (name, part));
    let parts: Vec<(&str, Link)> = others.chain([(name, link)]).flat_map(with_parts).collect();

    let mut own = parts.iter().filter(|(owner, _)| *owner == name);
    own.try_for_each(|(_, part)| refuse_cycle_of_part(&parts, name, part))
}

/// Searches upstream, and visits each part once.
fn refuse_cycle_of_part(parts: &[(&str, Link)], name: &str, link: &Link) -> Result<()> {
    let mut unvisited: Vec<(&str, &Link)> = parts.iter().map(|(name, part)| (*name, part)).collect();
    let mut readers = vec![(link, name.to_owned())];
    while let Some((reader, path)) = readers.pop() {
        let tables: Vec<String> = reader.source_tables()?.iter().map(ToString::to_string).collect();
        if supplies(link, reader, &tables) {
            return Err(Error::invalid(format!(
                "the links {name} → {path} would copy rows in a cycle: give '{name}' another source or target"
            )));
        }
        let writers = unvisited.extract_if(.., |(_, writer)| supplies(writer, reader, &tables));
        readers.extend(writers.map(|(other, writer)| (writer, format!("{other} → {path}"))));
    }
    Ok(())
}

/// Whether the target of `writer` is a source of `reader`, whose SQL tables are `tables`.
fn supplies(writer: &Link, reader: &Link, tables: &[String]) -> bool {
    if writer.is_source() {
        return writer.to.table == reader.from.table;
    }
    reader.from.connections.contains(&writer.to.connection)
        && match writer.topic() {
            Some(topic) => reader.topic() == Some(topic),
            None => tables.iter().any(|table| is_same_sql_table(table, &writer.to.table)),
        }
}

/// Some MySQL servers ignore the case of names.
fn is_same_sql_table(one: &str, other: &str) -> bool {
    one.eq_ignore_ascii_case(other)
}
