//! Finds the fetches that do not fit the primary key of their table. Such a fetch gives null for every row.

use std::borrow::Cow;

use trivet_base::types::Template;

use crate::source::DescribedTable;

/// Stands for the value of a field.
const PLACEHOLDER: &str = "\0";

/// The warning about a fetch by this template, if it probably finds no row.
pub fn warning(table: &DescribedTable, key: &str) -> Option<String> {
    let template = Template::parse(key).ok()?;
    let fits = has_form_of_key(&template, table) && !names_other_column(&template, table);
    (!fits).then(|| {
        format!(
            "the fetch by {key:?} does not fit the primary key {:?} of the table {:?}, so it may find no row: fetch \
             by the values of that key, or use a join",
            table.key(),
            table.name()
        )
    })
}

/// Whether the template has one field or one constant for each column of the primary key.
fn has_form_of_key(template: &Template, table: &DescribedTable) -> bool {
    let form = template.key(|_| Ok(Cow::Borrowed(PLACEHOLDER))).unwrap_or_default();
    let form = String::from_utf8_lossy(&form);
    let parts: Vec<&str> = form.split('/').collect();
    let is_plain = |part: &&str| *part == PLACEHOLDER || !part.contains(PLACEHOLDER);
    parts.len() == table.listed.primary.len() && parts.iter().all(is_plain)
}

/// Whether a field has the name of another column than the one at its place in the key, as `{sku}` for the key `{id}`.
fn names_other_column(template: &Template, table: &DescribedTable) -> bool {
    let primary = &table.listed.primary;
    let is_other = |(field, column): (&str, &String)| {
        let name = field.rsplit('.').next().unwrap_or(field).to_owned();
        // A table that refers to itself has a column such as `parent_id`, which holds a key.
        let is_plain_column = table.columns.contains(&name) && !name.to_lowercase().ends_with("id");
        name != *column && (primary.contains(&name) || is_plain_column)
    };
    template.fields().count() == primary.len() && template.fields().zip(primary).any(is_other)
}
