//! Warns of keys that a database compares more loosely than Trivet, which compares bytes.

/// The warning names at most this many columns.
const SHOWN_COLUMNS_MAX: usize = 3;

/// The warning about the columns of primary and foreign keys that ignore case, accents or trailing spaces. `None` if
/// there are none.
pub fn loose_keys_warning(columns: impl Iterator<Item = String>) -> Option<String> {
    let columns: Vec<String> = columns.collect();
    let shown = columns[..columns.len().min(SHOWN_COLUMNS_MAX)].join(", ");
    let more = if columns.len() > SHOWN_COLUMNS_MAX { format!(" ({} in all)", columns.len()) } else { String::new() };
    (!columns.is_empty()).then(|| {
        format!(
            "the collation or type of the key columns {shown}{more} ignores case, accents or trailing spaces, but \
             joins, fetches and reads in Trivet match only equal texts: spell each key alike in all rows, or join on \
             fields that `lower` computes"
        )
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_warning_about_loose_keys_names_only_the_first_columns() {
        let warning = |count| loose_keys_warning((0..count).map(|number| format!("t.c{number}")));
        assert_eq!(warning(0), None);
        assert!(warning(1).is_some_and(|text| text.contains("columns t.c0 ignores")));
        assert!(warning(64).is_some_and(|text| text.contains("t.c0, t.c1, t.c2 (64 in all) ignores")));
    }
}
