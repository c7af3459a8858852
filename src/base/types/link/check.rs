//! Checks a definition by itself. `offer` checks it against the connections, and the catalog against tables and links.

use std::collections::BTreeSet;
use std::ops::RangeInclusive;

use super::tables::is_sql_name;
use super::{Link, LinkedTable, SourceTable};
use crate::types::rule::check_name;
use crate::types::{Error, Result, Template, check_table_name, parse_duration, show_duration_ms};

/// Maximum length of `to.path`, in bytes.
const PATH_BYTES_MAX: usize = 200;
/// Maximum length of the name of a topic in Kafka, in bytes.
const TOPIC_BYTES_MAX: usize = 249;
/// Maximum number of connections of a link. Their positions must fit into one feed.
const CONNECTIONS_MAX: usize = 16;
/// Maximum number of entries of `tables`.
const PARTS_MAX: usize = 256;
/// The allowed values of `to.batch_rows`.
const BATCH_ROWS: RangeInclusive<u32> = 1..=10_000;
/// The allowed values of `to.interval`, `max_lag` and `from.sweep_every`, in milliseconds.
const INTERVAL_MS: RangeInclusive<u64> = 100..=3_600_000;
const LAG_MS: RangeInclusive<u64> = 5_000..=86_400_000;
const SWEEP_EVERY_MS: RangeInclusive<u64> = 1_000..=30 * 86_400_000;

/// The fields of one sort of link, besides `from.table` or `from.connections`.
struct LinkForm {
    name: &'static str,
    /// The fields that must be set, each with an example for the error message.
    required: &'static [(&'static str, &'static str)],
    optional: &'static [&'static str],
}

const FROM_DATABASE: LinkForm = LinkForm {
    name: "from a database",
    required: &[("from.tables", "shop.orders"), ("to.table", "orders"), ("to.key", "{order_id}")],
    optional: &["from.cascades", "from.publication", "from.sweep_every", "to.exclude"],
};
const FROM_SCHEMA: LinkForm = LinkForm {
    name: "with `tables`",
    required: &[],
    optional: &["from.cascades", "from.publication", "from.sweep_every"],
};
const FROM_TOPIC: LinkForm = LinkForm {
    name: "from a topic",
    required: &[("from.topic", "orders"), ("to.table", "orders")],
    optional: &["from.format", "from.types", "to.key", "to.exclude"],
};
const TO_DATABASE: LinkForm = LinkForm {
    name: "to a database",
    required: &[("to.connection", "db0"), ("to.table", "shop.orders"), ("to.key", "{order_id}")],
    optional: &["to.exclude", "to.batch_rows"],
};
const TO_TOPIC: LinkForm =
    LinkForm { name: "to a topic", required: &[("to.connection", "bus"), ("to.topic", "orders")], optional: &[] };
const TO_OTHER: LinkForm = LinkForm {
    name: "without `to.table`",
    required: &[("to.connection", "search")],
    optional: &["to.path", "to.interval", "to.batch_rows"],
};

impl Link {
    /// Checks the link and its name, without the catalog and the connections.
    ///
    /// Errors: `INVALID_REQUEST`.
    pub fn check(&self, name: &str) -> Result<()> {
        check_name(name, "a link")?;
        self.check_fields(name).map_err(|error| Error::invalid(format!("link '{name}': {}", error.message)))
    }

    fn check_fields(&self, name: &str) -> Result<()> {
        self.check_form()?;
        if !self.tables.is_empty() {
            return self.check_parts(name);
        }

        check_table_name(self.table())?;
        self.check_connections()?;
        self.check_other_end()?;
        self.to.key.iter().try_for_each(|key| self.check_key(key)).map_err(|why| about("to.key", &why))?;

        check_duration("from.sweep_every", self.from.sweep_every.as_deref(), SWEEP_EVERY_MS)?;
        check_duration("to.interval", self.to.interval.as_deref(), INTERVAL_MS)?;
        check_duration("max_lag", self.max_lag.as_deref(), LAG_MS)?;
        if self.to.batch_rows.is_some_and(|rows| !BATCH_ROWS.contains(&rows)) {
            let text = format!("`to.batch_rows` must lie between {} and {}", BATCH_ROWS.start(), BATCH_ROWS.end());
            return Err(Error::invalid(text));
        }

        if name.starts_with(['.', '-']) {
            return Err(Error::invalid("begin its name with a letter or a digit"));
        }
        let path = self.path(name);
        let is_plain = |part: &str| !part.starts_with('.') && check_name(part, "a folder").is_ok();
        if path.len() > PATH_BYTES_MAX || !path.split('/').all(is_plain) {
            return Err(Error::invalid(format!(
                "`to.path` must be a folder below the connection's directory, such as \"shop/orders\": use at most \
                 {PATH_BYTES_MAX} letters, digits, '-', '_', '.' and '/', and begin no part with '.'"
            )));
        }
        Ok(())
    }

    fn check_parts(&self, name: &str) -> Result<()> {
        if self.tables.len() > PARTS_MAX {
            return Err(Error::invalid(format!("`tables` can have at most {PARTS_MAX} entries: use a second link")));
        }
        for part in self.parts() {
            check_table_name(part.table())?;
            let checked = part.check_fields(name).and_then(|()| self.tables[part.table()].check_include());
            checked.map_err(|error| Error::invalid(self.about_part(&part, &error.message)))?;
        }
        self.source_tables().map(drop).map_err(|error| about("tables", &error.message))
    }

    /// Says which of the [parts](Link::parts) a message is about, if the link has `tables`.
    pub fn about_part(&self, part: &Link, message: &str) -> String {
        if self.tables.is_empty() { message.to_owned() } else { format!("`tables.{}`: {message}", part.table()) }
    }

    /// Checks the name of a connection. The error does not repeat it, because it may be a URL with a password.
    ///
    /// Errors: `INVALID_REQUEST`.
    pub fn check_connection_name(name: &str) -> Result<()> {
        let text = "a connection has a short name of letters, digits, '-', '_' and '.': write its URL only into the \
                    field `url` of the connections file";
        check_name(name, "a connection").map_err(|_| Error::invalid(text))
    }

    fn form(&self) -> Result<&'static LinkForm> {
        match (self.is_source(), self.from.table.is_empty()) {
            (false, true) => Err(Error::invalid(
                "set `from.table` to send one of Trivet's tables, or `from.connections` to feed one from another system",
            )),
            (true, false) => Err(Error::invalid(
                "`from.table` does not go with `from.connections`: name the database's tables in `from.tables`, and \
                 Trivet's table in `to.table`",
            )),
            (true, _) if !self.tables.is_empty() => Ok(&FROM_SCHEMA),
            (false, _) if !self.tables.is_empty() => {
                Err(Error::invalid("only a link from a database takes `tables`: create one link for each table"))
            }
            (true, _) if self.from.tables.is_some() => Ok(&FROM_DATABASE),
            (true, _) if self.from.topic.is_some() => Ok(&FROM_TOPIC),
            (true, _) => Err(Error::invalid("set `from.tables` or `tables` for a database, or `from.topic` for Kafka")),
            _ if self.to.topic.is_some() => Ok(&TO_TOPIC),
            _ if self.sql_tables().is_some() => Ok(&TO_DATABASE),
            _ => Ok(&TO_OTHER),
        }
    }

    /// Checks that the link has the fields of its sort, and no others.
    fn check_form(&self) -> Result<()> {
        let LinkForm { name, required, optional } = self.form()?;
        let Link { from, to, .. } = self;

        for (field, is_set) in [
            ("from.tables", from.tables.is_some()),
            ("from.topic", from.topic.is_some()),
            ("from.format", from.format.is_some()),
            ("from.types", !from.types.is_empty()),
            ("from.cascades", from.cascades.is_some()),
            ("from.publication", from.publication.is_some()),
            ("from.sweep_every", from.sweep_every.is_some()),
            ("to.connection", !to.connection.is_empty()),
            ("to.table", !to.table.is_empty()),
            ("to.topic", to.topic.is_some()),
            ("to.key", to.key.is_some()),
            ("to.exclude", !to.exclude.is_empty()),
            ("to.path", to.path.is_some()),
            ("to.interval", to.interval.is_some()),
            ("to.batch_rows", to.batch_rows.is_some()),
        ] {
            let text = match required.iter().find(|(required, _)| *required == field) {
                Some((_, example)) if !is_set => {
                    format!("`{field}` is missing: set it to a text such as \"{example}\"")
                }
                None if is_set && !optional.contains(&field) => format!("a link {name} takes no `{field}`: remove it"),
                _ => continue,
            };
            return Err(Error::invalid(text));
        }
        Ok(())
    }

    fn check_connections(&self) -> Result<()> {
        if self.connections().len() > CONNECTIONS_MAX {
            return Err(Error::invalid(format!("`from.connections` can have at most {CONNECTIONS_MAX} names")));
        }

        let mut seen = BTreeSet::new();
        for name in self.connections() {
            Link::check_connection_name(name)?;
            if !seen.insert(name) {
                return Err(Error::invalid(format!("`from.connections` names '{name}' twice: remove one")));
            }
        }
        Ok(())
    }

    /// Checks the names of objects in the other system.
    fn check_other_end(&self) -> Result<()> {
        self.source_tables().map_err(|error| about("from.tables", &error.message))?;
        if let Some(table) = self.sql_tables().filter(|_| !self.is_source()) {
            SourceTable::parse(table).map_err(|error| about("to.table", &error.message))?;
        }
        if self.topic().is_some_and(|topic| !is_topic(topic)) {
            let text = format!("name one topic, with 1 to {TOPIC_BYTES_MAX} letters, digits, '-', '_' and '.'");
            return Err(about(if self.is_source() { "from.topic" } else { "to.topic" }, &text));
        }
        if self.from.publication.as_deref().is_some_and(|name| !is_sql_name(name)) {
            return Err(about("from.publication", "name one publication, such as \"trivet\""));
        }
        if self.to.exclude.iter().any(String::is_empty) {
            return Err(about("to.exclude", "remove the empty name"));
        }
        Ok(())
    }

    fn check_key(&self, key: &str) -> std::result::Result<(), String> {
        let template = Template::parse(key)?;
        if !template.is_reversible() {
            return Err(
                "write a text between the fields, as in \"{user_id}/{order_id}\", or two rows can get one key".into()
            );
        }
        template.fields().try_for_each(|field| match field {
            "_from" if self.from.tables.is_some() => Ok(()),
            "_from" if self.from.topic.is_some() => Err("only rows of databases have `{_from}`: remove it".into()),
            _ if self.excludes(field) => Err(format!("it needs the field '{field}': remove that from `to.exclude`")),
            _ => Ok(()),
        })
    }
}

impl LinkedTable {
    fn check_include(&self) -> Result<()> {
        if !self.include.is_empty() && !self.exclude.is_empty() {
            return Err(Error::invalid("`include` omits all other columns: remove `exclude`"));
        }
        if self.include.iter().any(String::is_empty) {
            return Err(about("include", "remove the empty name"));
        }
        Ok(())
    }
}

fn about(field: &str, why: &str) -> Error {
    Error::invalid(format!("`{field}`: {why}"))
}

fn is_topic(name: &str) -> bool {
    let is_allowed = |byte: u8| byte.is_ascii_alphanumeric() || b"-_.".contains(&byte);
    name.len() <= TOPIC_BYTES_MAX && !matches!(name, "" | "." | "..") && name.bytes().all(is_allowed)
}

fn check_duration(field: &str, text: Option<&str>, allowed_ms: RangeInclusive<u64>) -> Result<()> {
    let Some(text) = text else { return Ok(()) };
    let duration = parse_duration(text).map_err(|why| about(field, &why))?;
    if u64::try_from(duration.as_millis()).is_ok_and(|ms| allowed_ms.contains(&ms)) {
        return Ok(());
    }

    let least = show_duration_ms(*allowed_ms.start());
    let most = show_duration_ms(*allowed_ms.end());
    Err(Error::invalid(format!("`{field}` must lie between {least} and {most}")))
}
