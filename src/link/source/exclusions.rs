//! Keeps an excluded column out of the documents after it has been renamed.
//!
//! A log shows only the names of columns, so a rename looks like one column that goes and another one that comes. The link
//! remembers the names that it has seen. If an excluded one goes, it excludes all names that come with that change.
//! The names cannot show a rename if another column takes the former name, or had the new one. So a source also reports
//! the renames that it knows, and the gaps in its log. After a gap, the place of a column counts too.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};
use trivet_base::types::Link;

/// The most ids of excluded columns that a link remembers for one of its tables.
const COLUMN_IDS_MAX: usize = 256;

/// What a link knows about the columns of one of its tables. It is empty without `to.exclude`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Exclusions {
    /// The names that the link has seen, in the order of the table.
    known: Vec<String>,
    /// The further excluded columns, each with the entry of `to.exclude` from which it may have been renamed.
    renamed: BTreeMap<String, String>,
    /// The names of the excluded columns, if their database gives them ids.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    names_by_id: BTreeMap<String, String>,
    /// The columns that have taken the place of an excluded one, each with its entry, until the log has shown how.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    successors: BTreeMap<String, String>,
}

impl Exclusions {
    /// Notes the columns of a table, and returns for each one whether the documents omit it. `appends_columns` says that
    /// the database adds new columns only at the end.
    pub fn note(&mut self, link: &Link, columns: &[String], appends_columns: bool) -> Vec<bool> {
        self.renamed.retain(|_, original| link.excludes(original));
        self.successors.retain(|_, original| link.excludes(original));
        // An entry of its own replaces the guess, so the removal of that entry releases the column.
        self.renamed.retain(|name, original| !(link.excludes(name) && is_among(original, columns)));
        if link.to.exclude.is_empty() {
            self.known.clear();
            return vec![false; columns.len()];
        }

        let is_new = |name: &String| !self.known.is_empty() && !self.known.contains(name) && !link.excludes(name);
        let new: Vec<usize> = (0..columns.len()).filter(|&index| is_new(&columns[index])).collect();
        for index in new {
            if let Some(original) = self.original_of(link, columns, index, appends_columns) {
                self.renamed.insert(columns[index].clone(), original);
            }
        }

        if !appends_columns && self.known != columns {
            self.note_successors(link, columns);
        }

        let absent: Vec<String> = self.known.iter().filter(|name| !columns.contains(name)).cloned().collect();
        self.known = columns.iter().cloned().chain(absent).collect();
        columns.iter().map(|name| self.entry_of(link, name).is_some()).collect()
    }

    /// Notes that columns were renamed at once. Each pair has the former and the new name, in any case.
    pub fn note_renames(&mut self, link: &Link, renames: &[(String, String)]) {
        let exposed = renames.iter().filter(|(_, new)| self.entry_of(link, new).is_none());
        let excluded: Vec<_> =
            exposed.filter_map(|(former, new)| Some((new.clone(), self.entry_of(link, former)?))).collect();
        self.renamed.extend(excluded);
    }

    /// Notes that the link will never read some statements before the columns that it has seen.
    pub fn note_gap(&mut self) {
        self.renamed.append(&mut self.successors);
    }

    /// Notes the columns of a table, each with an id that survives renames. Newer tables should have greater ids.
    pub fn note_ids(&mut self, link: &Link, columns: Vec<(String, String)>) {
        let rename = |(id, name): &(String, String)| Some((self.names_by_id.remove(id)?, name.clone()));
        let renames: Vec<_> = columns.iter().filter_map(rename).collect();
        self.note_renames(link, &renames);

        let excluded: Vec<_> = columns.into_iter().filter(|(_, name)| self.entry_of(link, name).is_some()).collect();
        self.names_by_id.extend(excluded);
        while self.names_by_id.len() > COLUMN_IDS_MAX {
            self.names_by_id.pop_first();
        }
    }

    /// Forgets the columns that no table has any more. The link must have read all changes that can have them.
    pub fn keep_only(&mut self, present: &BTreeSet<&String>) {
        // A reported name stays until a table has had it.
        let is_gone = |name: &str| is_among(name, &self.known) && !is_among(name, present.iter().copied());
        self.renamed.retain(|name, _| !is_gone(name));
        self.known.retain(|name| present.contains(name));
        self.successors.clear();
    }

    /// The columns that are excluded because of a rename, each with its entry of `to.exclude`.
    pub fn renamed(&self) -> impl Iterator<Item = (&String, &String)> {
        self.renamed.iter().filter(|(name, _)| is_among(name, &self.known))
    }

    /// The entry of `to.exclude` that covers a column.
    fn entry_of(&self, link: &Link, column: &str) -> Option<String> {
        if link.excludes(column) {
            return Some(column.to_owned());
        }
        self.renamed.iter().find(|(name, _)| is_among(column, [*name])).map(|(_, entry)| entry.clone())
    }

    /// Finds the columns that stand where an excluded one stood. A rename keeps the place of its column.
    fn note_successors(&mut self, link: &Link, columns: &[String]) {
        // Several tables can have the same columns in different orders.
        let has_one_order = link.from.connections.len() == 1 && !link.from.tables.iter().any(|it| it.contains('{'));
        let index_of = |name: &String| columns.iter().position(|column| column == name);
        let has_same_names = self.known.len() == columns.len() && self.known.iter().all(|it| columns.contains(it));

        for (place, former) in self.known.iter().enumerate() {
            let Some(entry) = self.entry_of(link, former) else { continue };
            let candidates: Vec<&String> = if has_same_names {
                vec![&columns[place]]
            } else {
                let start = self.known[..place].iter().rev().find_map(index_of).map_or(0, |index| index + 1);
                columns[start..].iter().take_while(|name| !self.known[place..].contains(name)).collect()
            };
            for name in candidates {
                if self.entry_of(link, name).is_none() && (has_one_order || !self.known.contains(name)) {
                    self.successors.insert(name.clone(), entry.clone());
                }
            }
        }
    }

    /// The entry of `to.exclude` whose column may now have the new name at this index.
    fn original_of(&self, link: &Link, columns: &[String], index: usize, appends_columns: bool) -> Option<String> {
        self.known.iter().enumerate().find_map(|(place, former)| {
            let entry = self.entry_of(link, former)?;
            let Some(now) = columns.iter().position(|column| column == former) else { return Some(entry) };

            // A new column has taken the former name. In MySQL, `ADD COLUMN … AFTER` can give the same order.
            let has_its_place = place == index && now > index;
            let follows_others =
                columns.get(index + 1..now).is_some_and(|it| it.iter().any(|it| self.known.contains(it)));
            let is_renamed = has_its_place && (appends_columns || follows_others);
            is_renamed.then_some(entry)
        })
    }
}

/// Compares in any case, as `to.exclude` does.
fn is_among<'a>(name: &str, names: impl IntoIterator<Item = &'a String>) -> bool {
    let name = name.to_lowercase();
    names.into_iter().any(|other| other.to_lowercase() == name)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn link(exclude: &str) -> Link {
        toml::from_str(&format!("from.connections = ['db']\nto.exclude = [{exclude}]")).unwrap()
    }

    fn copied(exclusions: &mut Exclusions, link: &Link, columns: &str, appends_columns: bool) -> String {
        let columns: Vec<String> = columns.split(' ').map(String::from).collect();
        let omitted = exclusions.note(link, &columns, appends_columns);
        let stays = columns.iter().zip(omitted).filter(|(_, is_omitted)| !is_omitted);
        stays.map(|(name, _)| name.as_str()).collect::<Vec<_>>().join(" ")
    }

    #[test]
    fn a_renamed_excluded_column_stays_excluded_and_an_added_one_is_copied() {
        for (after, appends_columns, expected) in [
            ("id pan total", false, "id total"),
            ("id total pan", false, "id total"),
            ("id card total note", false, "id total note"),
            ("id note card total", false, "id note total"),
            ("id note tax card total", false, "id note tax total"),
            ("id card sum", false, "id sum"),
            ("id card_holder card total", false, "id card_holder total"),
            ("id legacy total card", false, "id total"),
            ("id legacy card total", true, "id total"),
        ] {
            let mut exclusions = Exclusions::default();
            let link = link("'card'");
            assert_eq!(copied(&mut exclusions, &link, "id card total", appends_columns), "id total");
            for _ in 0..2 {
                assert_eq!(copied(&mut exclusions, &link, after, appends_columns), expected, "{after}");
            }
        }
    }

    #[test]
    fn after_a_gap_the_column_in_the_place_of_an_excluded_one_is_omitted() {
        for (after, expected) in [
            ("id a b legacy card z", "id a b z"),
            ("id note a b legacy z card", "id note a b z"),
            ("id card b a z", "id b z"),
            ("id a b z card", "id a b"),
            ("id b a z", "id b z"),
            ("id a b z", "id a b z"),
            ("id note a b card tax z", "id note a b tax z"),
        ] {
            let mut exclusions = Exclusions::default();
            let link = link("'card'");
            copied(&mut exclusions, &link, "id a b card z", false);
            copied(&mut exclusions, &link, after, false);
            exclusions.note_gap();
            assert_eq!(copied(&mut exclusions, &link, after, false), expected, "{after}");
        }
    }

    #[test]
    fn a_reported_rename_waits_for_its_column() {
        let mut exclusions = Exclusions::default();
        let link = link("'card'");
        copied(&mut exclusions, &link, "id card", false);
        exclusions.note_renames(&link, &[("CARD".into(), "legacy".into()), ("id".into(), "number".into())]);
        exclusions.keep_only(&[&"id".to_owned(), &"card".to_owned()].into());
        assert_eq!(exclusions.renamed().count(), 0);

        assert_eq!(copied(&mut exclusions, &link, "number Legacy card", false), "number");
        assert_eq!(exclusions.renamed().count(), 1);
    }

    #[test]
    fn a_chain_of_renames_ends_with_the_column_or_its_entry() {
        let mut exclusions = Exclusions::default();
        let excluding = link("'card'");
        for columns in ["id card", "id pan", "id secret"] {
            assert_eq!(copied(&mut exclusions, &excluding, columns, true), "id");
        }
        assert_eq!(copied(&mut exclusions.clone(), &link("'other'"), "id secret", true), "id secret");

        exclusions.keep_only(&[&"id".to_owned()].into());
        assert_eq!(copied(&mut exclusions, &excluding, "id note", true), "id note");
    }
}
