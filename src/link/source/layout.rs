//! Decides what a change of a schema means for the stored documents.
//!
//! After most migrations, each stored value is still right, and the documents at most lack a field. The table then stays
//! fresh while the link adds that field. Any other change needs a copy.

use serde::{Deserialize, Serialize};

/// What the documents of a source table depend on.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct DocumentLayout {
    /// A text that changes when the table is replaced, or when the log may omit its changes.
    pub identity: String,
    /// A text that changes with each rewrite of the table that may have changed values.
    pub storage: String,
    /// The copied columns, in the order of the documents.
    pub fields: Vec<FieldForm>,
}

/// A copied column.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FieldForm {
    /// The name of the column.
    pub name: String,
    /// How its values become JSON. A form that only gets longer, as by a further label of an enum, keeps all values.
    pub form: String,
    /// A text that changes with each statement on the column. Such a statement changes values only by a rewrite.
    pub version: String,
}

/// An earlier layout, in the short form in which a link saves it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct KnownLayout {
    identity: u32,
    storage: u32,
    fields: Vec<KnownField>,
}

/// The name of a field, the length and the checksum of its form, and the checksum of its version.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct KnownField(String, usize, u32, u32);

/// What the stored documents need after a change of the layout.
#[derive(Debug, PartialEq, Eq)]
pub enum LayoutChange {
    /// They are right as they are.
    None,
    /// Their values are right, but they have other fields. These fields are new.
    Fields(Vec<String>),
    /// Their values may be wrong.
    Values,
}

impl DocumentLayout {
    /// The names of the copied columns.
    pub fn names(&self) -> impl Iterator<Item = &String> {
        self.fields.iter().map(|field| &field.name)
    }

    /// Whether the documents have a field.
    pub fn has(&self, name: &str) -> bool {
        self.names().any(|field| field == name)
    }
}

impl KnownLayout {
    /// Remembers a layout.
    pub fn of(layout: &DocumentLayout) -> KnownLayout {
        let known = |it: &FieldForm| KnownField(it.name.clone(), it.form.len(), sum(&it.form), sum(&it.version));
        let fields = layout.fields.iter().map(known).collect();
        KnownLayout { identity: sum(&layout.identity), storage: sum(&layout.storage), fields }
    }

    /// The names of the copied columns.
    pub fn names(&self) -> impl Iterator<Item = &String> {
        self.fields.iter().map(|KnownField(name, ..)| name)
    }

    /// Compares with a later layout. `is_unwanted` says that the definition no longer copies a column.
    pub fn change_to(&self, present: &DocumentLayout, is_unwanted: impl Fn(&str) -> bool) -> LayoutChange {
        let is_rewritten = self.storage != sum(&present.storage);
        let keeps_values = |KnownField(name, length, form, version): &KnownField| {
            let Some(field) = present.fields.iter().find(|field| field.name == *name) else { return is_unwanted(name) };
            let has_its_form = field.form.get(..*length).is_some_and(|start| sum(start) == *form);
            has_its_form && (!is_rewritten || sum(&field.version) == *version)
        };
        if self.identity != sum(&present.identity) || !self.fields.iter().all(keeps_values) {
            return LayoutChange::Values;
        }

        if self.names().eq(present.names()) {
            return LayoutChange::None;
        }
        LayoutChange::Fields(present.names().filter(|name| self.names().all(|known| known != *name)).cloned().collect())
    }
}

fn sum(text: &str) -> u32 {
    crc32fast::hash(text.as_bytes())
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The storage, and then each field as `name:form:version`.
    fn layout(text: &str) -> DocumentLayout {
        let (storage, fields) = text.split_once(' ').unwrap();
        let field = |text: &str| {
            let [name, form, version] = text.split(':').map(String::from).collect::<Vec<_>>().try_into().unwrap();
            FieldForm { name, form, version }
        };
        DocumentLayout { identity: "t".into(), storage: storage.into(), fields: fields.split(' ').map(field).collect() }
    }

    #[test]
    fn only_a_change_that_can_alter_a_stored_value_needs_a_copy() {
        let known = KnownLayout::of(&layout("f1 id:int;:1 state:a,b:1 old:int;:1"));
        let fields = |names: &[&str]| LayoutChange::Fields(names.iter().map(|name| (*name).into()).collect());
        for (present, expected) in [
            ("f1 id:int;:2 state:a,b,c:1 old:int;:1", LayoutChange::None),
            ("f2 id:int;:1 state:a,b:1 old:int;:1", LayoutChange::None),
            ("f2 id:int;:1 note:text;:2 state:a,b:1 old:int;:1", fields(&["note"])),
            ("f1 id:int;:1 state:a,b:1", fields(&[])),
            ("f2 id:int;:2 state:a,b:1 old:int;:1", LayoutChange::Values),
            ("f1 id:int;:1 state:a:1 old:int;:1", LayoutChange::Values),
            ("f1 id:int;:1 state:a,x:1 old:int;:1", LayoutChange::Values),
            ("f1 id:int;:1 status:a,b:1 old:int;:1", LayoutChange::Values),
        ] {
            assert_eq!(known.change_to(&layout(present), |name| name == "old"), expected, "{present}");
        }

        let replaced = DocumentLayout { identity: "other".into(), ..layout("f1 id:int;:1 state:a,b:1 old:int;:1") };
        assert_eq!(known.change_to(&replaced, |_| false), LayoutChange::Values);
    }
}
