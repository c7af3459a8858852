//! Which changes of a definition a link can follow at its position.

use std::collections::BTreeSet;

use super::Link;

impl Link {
    /// A field in which `new` differs, and which only a new link can have. `None` if the link can change in place.
    pub fn fixed_difference(&self, new: &Link, name: &str) -> Option<&'static str> {
        let is_from_database = |link: &Link| link.is_source() && link.sql_tables().is_some();
        let has_free_tables = is_from_database(self) && is_from_database(new);
        let differences = [
            ("from.connections", self.from.connections != new.from.connections),
            ("from.publication", self.from.publication != new.from.publication),
            ("from.table", self.from.table != new.from.table),
            ("from.topic", self.from.topic != new.from.topic),
            ("to.connection", self.to.connection != new.to.connection),
            ("to.path", self.path(name) != new.path(name)),
            ("to.topic", self.to.topic != new.to.topic),
            ("to.table", !has_free_tables && self.to.table != new.to.table),
            ("to.key", !has_free_tables && self.to.key != new.to.key),
        ];
        differences.into_iter().find_map(|(field, differs)| differs.then_some(field))
    }

    /// Whether a change to `new` makes the link begin again. A link from a database never does: it keeps its position, and
    /// copies the tables whose documents change.
    pub fn sweeps_for(&self, new: &Link) -> bool {
        let mapping = |link: &Link| {
            let excluded: BTreeSet<String> = link.to.exclude.iter().cloned().collect();
            (excluded, link.from.format.unwrap_or_default(), link.from.types.clone())
        };
        let is_from_database = self.is_source() && self.sql_tables().is_some();
        !is_from_database && mapping(self) != mapping(new)
    }
}
