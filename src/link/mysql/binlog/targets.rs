//! Finds the tables that a statement changes.
//!
//! A needless copy makes bounded reads fail until it ends, and a missed one leaves wrong rows. No grammar covers all
//! versions of both servers. So this file knows the forms that change nothing, and where the common statements name their
//! targets. In any other statement, each name counts as a changed table.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::BitOr;

use super::columns::ColumnChange;
use crate::mysql::foreign_keys::{TableName, table_name};
use crate::mysql::tokens::SqlToken;

/// The number of tokens within which a statement names the kind of its object, or the table of an insertion.
const START_TOKENS_MAX: usize = 32;
/// The objects whose creation, change or removal leaves all rows as they are.
const WITHOUT_ROWS: [&str; 10] =
    ["view", "trigger", "procedure", "function", "event", "user", "role", "package", "server", "index"];

/// What a statement may do to a table.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct TableEffect(u8);

impl TableEffect {
    /// The statement changes the documents of the table.
    pub const ROWS: TableEffect = TableEffect(1);
    /// The statement deletes or updates rows, so that foreign keys act.
    pub const CASCADES: TableEffect = TableEffect(2);
    /// The statement changes the definition of the table.
    pub const COLUMNS: TableEffect = TableEffect(4);
    /// The statement changes foreign keys from or to the table.
    pub const KEYS: TableEffect = TableEffect(8);
    /// The statement may also remove a foreign key that the link has never seen.
    pub const LOST_KEYS: TableEffect = TableEffect(16 | TableEffect::KEYS.0);
    /// The statement drops a constraint of the table, which may be a foreign key.
    pub const DROPS_CONSTRAINT: TableEffect = TableEffect(32);

    const NONE: TableEffect = TableEffect(0);
    const WRITE: TableEffect = TableEffect(TableEffect::ROWS.0 | TableEffect::CASCADES.0);
    const REPLACEMENT: TableEffect =
        TableEffect(TableEffect::ROWS.0 | TableEffect::COLUMNS.0 | TableEffect::LOST_KEYS.0);
    const ANY: TableEffect = TableEffect(TableEffect::WRITE.0 | TableEffect::REPLACEMENT.0);

    /// Whether it includes another effect.
    pub fn has(self, part: TableEffect) -> bool {
        self.0 & part.0 == part.0
    }
}

impl BitOr for TableEffect {
    type Output = TableEffect;

    fn bitor(self, other: TableEffect) -> TableEffect {
        TableEffect(self.0 | other.0)
    }
}

/// The tables that a statement may change.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct StatementTargets {
    /// The names that may be tables.
    pub tables: BTreeMap<TableName, TableEffect>,
    /// The same with the tables that it rebuilds or alters without an effect.
    pub touched: BTreeSet<TableName>,
    /// If it is the bookkeeping of a tool: all its names.
    pub bookkeeping: BTreeSet<TableName>,
    /// Whether it may create, move or remove views or triggers.
    pub changes_objects: bool,
    /// The dropped databases, in lower case.
    pub databases: BTreeSet<String>,
    /// Whether it grants rights.
    pub is_grant: bool,
    /// Whether it may also change tables that it does not name.
    pub has_side_effects: bool,
    /// The columns that it renames, each with its former and its new name.
    pub renames: Vec<(String, String)>,
    /// The columns through which it may change rows, each with its table.
    pub columns: Vec<(TableName, ColumnChange)>,
}

impl StatementTargets {
    /// The targets of a statement that ran with this default database.
    pub fn for_statement(mut rest: impl Iterator<Item = SqlToken>, default: &str) -> StatementTargets {
        let start: Vec<SqlToken> = rest.by_ref().take(START_TOKENS_MAX).collect();
        let words: Vec<&str> = start.iter().map(SqlToken::word).collect();
        let mut all = start.iter().cloned().chain(rest);

        let mut found = TargetFinder { targets: StatementTargets::default(), default };
        match words[..] {
            ["grant", ..] => found.targets.is_grant = true,
            ["optimize", ..] => found.add_all(all, TableEffect::NONE),
            ["revoke" | "flush", ..] | ["analyze", "table" | "tables", ..] => {}
            ["rename", "user", ..] | ["set", "password" | "default", ..] => {}
            ["truncate", ..] => found.add_all(all, TableEffect::ROWS),
            ["insert" | "replace", ..] => {
                let options = ["low_priority", "delayed", "high_priority", "ignore", "into"];
                let at = 1 + words[1..].iter().take_while(|word| options.contains(word)).count();
                let overwrites = words[0] == "replace" || all.any(|token| token.word() == "duplicate");
                found.add_first(&start[at..], if overwrites { TableEffect::WRITE } else { TableEffect::ROWS });
            }
            ["update", ..] => found.add_all(until(all, "set"), TableEffect::WRITE),
            ["delete", ..] => found.add_all(until(all, "where"), TableEffect::WRITE),
            ["create" | "alter" | "drop", ..] => found.add_definition(&all.collect::<Vec<_>>()),
            ["set", "statement", ..] => {
                let all: Vec<SqlToken> = all.collect();
                found.targets.renames = renames(&all);
                found.add_all(all.into_iter(), TableEffect::ANY);
            }
            ["rename", ..] => found.add_all(all, TableEffect::REPLACEMENT),
            _ => found.add_all(all, TableEffect::ANY),
        }

        found.targets.changes_objects = match words[..] {
            ["drop", "table" | "database" | "schema", ..] | ["rename", "table" | "tables", ..] => true,
            ["create" | "alter" | "drop", ..] => {
                words.iter().any(|word| matches!(*word, "view" | "trigger" | "replace" | "rename"))
            }
            _ => false,
        };
        found.targets
    }

    /// The targets of two readings of one statement.
    pub fn union(mut self, other: StatementTargets) -> StatementTargets {
        other.tables.into_iter().for_each(|(table, effect)| self.add(table, effect));
        self.touched.extend(other.touched);
        self.bookkeeping.extend(other.bookkeeping);
        self.databases.extend(other.databases);
        self.has_side_effects |= other.has_side_effects;
        self.renames.extend(other.renames);
        self.columns.extend(other.columns);
        self
    }

    /// What the statement may do to a table.
    pub fn effect_on(&self, table: &TableName) -> TableEffect {
        if self.databases.contains(&table.0) {
            TableEffect::REPLACEMENT
        } else {
            self.tables.get(table).copied().unwrap_or_default()
        }
    }

    fn add(&mut self, table: TableName, effect: TableEffect) {
        self.touched.insert(table.clone());
        if effect != TableEffect::NONE {
            let known = self.tables.entry(table).or_default();
            *known = *known | effect;
        }
    }
}

/// All names in a statement that may be tables.
pub fn all_names(tokens: impl Iterator<Item = SqlToken>, default: &str) -> BTreeSet<TableName> {
    let mut found = TargetFinder { targets: StatementTargets::default(), default };
    found.add_all(tokens, TableEffect::NONE);
    found.targets.touched
}

struct TargetFinder<'a> {
    targets: StatementTargets,
    default: &'a str,
}

impl TargetFinder<'_> {
    fn add_all(&mut self, tokens: impl Iterator<Item = SqlToken>, effect: TableEffect) {
        let mut before = SqlToken::Sign(' ');
        let mut last = SqlToken::Sign(' ');
        for token in tokens {
            if let Some(name) = token.name() {
                // `TABLE .name` means the default database.
                let is_keyword = matches!(before.word(), "table" | "from" | "update");
                let schema = before.name().filter(|_| last == SqlToken::Sign('.') && !is_keyword);
                self.targets.add(table_name(schema.unwrap_or(self.default), name), effect);
            }
            before = last;
            last = token;
        }
    }

    /// Adds the table that these tokens begin with.
    fn add_first(&mut self, tokens: &[SqlToken], effect: TableEffect) {
        self.targets.add(self.first_table(tokens), effect);
    }

    fn first_table(&self, tokens: &[SqlToken]) -> TableName {
        let (name, _) = split_name(tokens);
        let schema = name.first().filter(|_| name.len() == 3).and_then(SqlToken::name).unwrap_or(self.default);
        table_name(schema, name.last().and_then(SqlToken::name).unwrap_or_default())
    }

    /// `CREATE`, `ALTER` or `DROP`.
    fn add_definition(&mut self, all: &[SqlToken]) {
        let is_object = |word: &str| matches!(word, "table" | "database" | "schema") || WITHOUT_ROWS.contains(&word);
        let Some(at) = all.iter().take(START_TOKENS_MAX).position(|token| is_object(token.word())) else {
            return self.add_all(all.iter().cloned(), TableEffect::REPLACEMENT);
        };
        let has_option = |option: &str| all[..at].iter().any(|token| token.word() == option);
        let condition = all[at + 1..].iter().take_while(|token| matches!(token.word(), "if" | "not" | "exists"));
        let (condition, rest) = all[at + 1..].split_at(condition.count());
        let is_conditional = !condition.is_empty();

        match (all[0].word(), all[at].word()) {
            (verb, "database" | "schema") if verb == "drop" || has_option("replace") => {
                self.targets.databases.extend(rest.first().and_then(SqlToken::name).map(str::to_lowercase));
            }
            // The server also logs this if the table exists. Otherwise the table is empty, and the runner knows it as missing.
            ("create", "table") if is_conditional && !rest.iter().any(|token| token.word() == "select") => {
                self.add_first(rest, TableEffect::COLUMNS | effect_on_keys(rest));
            }
            ("create", "table") => self.add_first(rest, TableEffect::REPLACEMENT),
            ("alter", "table") => self.add_alteration(rest, has_option("ignore")),
            (_, "index") => self.add_all(rest.iter().cloned(), TableEffect::NONE),
            (_, "table") => self.add_all(rest.iter().cloned(), TableEffect::REPLACEMENT),
            _ => {}
        }
    }

    /// The part of `ALTER TABLE` that begins with the name. `ALTER IGNORE` deletes the duplicates of a new unique key.
    fn add_alteration(&mut self, tokens: &[SqlToken], may_delete: bool) {
        let (name, clauses) = split_name(tokens);
        let mut effect = if may_delete { TableEffect::ROWS } else { TableEffect::NONE };

        let mut depth = 0;
        let ends_clause = |token: &SqlToken| {
            depth += nesting(token);
            depth == 0 && *token == SqlToken::Sign(',')
        };
        let table = self.first_table(name);
        for clause in clauses.split(ends_clause) {
            if let Some(changes) = column_changes(clause) {
                // A foreign key follows the rename of its column.
                let keys = if changes.len() > 1 { TableEffect::KEYS } else { effect_on_keys(clause) };
                effect = effect | TableEffect::COLUMNS | keys;
                self.targets.columns.extend(changes.into_iter().map(|change| (table.clone(), change)));
                continue;
            }

            match effect_of_clause(clause) {
                Some(known) => effect = effect | known,
                None => {
                    effect = effect | TableEffect::REPLACEMENT;
                    self.add_all(clause.iter().cloned(), TableEffect::REPLACEMENT);
                }
            }
        }

        self.add_first(name, effect);
        self.targets.renames = renames(clauses);
    }
}

/// The columns of a clause that changes nothing else.
fn column_changes(clause: &[SqlToken]) -> Option<Vec<ColumnChange>> {
    let words: Vec<&str> = clause.iter().map(SqlToken::word).collect();
    let changes_table = words.iter().any(|word| matches!(*word, "primary" | "partition" | "json_valid"));
    let is_about_column = matches!(words[..], ["drop" | "modify" | "change", ..] | ["rename", "column", ..]);
    ColumnChange::of_clause(clause).filter(|_| is_about_column && !changes_table)
}

/// What one clause of `ALTER TABLE` does to that table. `None` if it may do anything, also to other tables.
fn effect_of_clause(clause: &[SqlToken]) -> Option<TableEffect> {
    let words: Vec<&str> = clause.iter().map(SqlToken::word).collect();
    let has = |word: &str| words.contains(&word);
    let keys = effect_on_keys(clause);
    // An option needs no comma before the next one, or before `PARTITION BY`.
    let is_single_option = clause.iter().filter(|token| **token != SqlToken::Sign('=')).count() <= 2;

    Some(match words[..] {
        [] | ["force"] | ["disable" | "enable", "keys"] => TableEffect::NONE,
        ["algorithm" | "lock" | "comment" | "auto_increment" | "row_format" | "key_block_size", ..]
        | ["stats_persistent" | "stats_auto_recalc" | "stats_sample_pages", ..]
        | ["engine", .., "innodb"]
            if is_single_option =>
        {
            TableEffect::NONE
        }
        ["add" | "analyze" | "check" | "optimize" | "rebuild" | "coalesce", "partition", ..] => TableEffect::NONE,
        // A new list of values can leave rows without a partition.
        ["reorganize", "partition", ..] if !has("in") => TableEffect::NONE,
        ["drop" | "truncate", "partition", ..] => TableEffect::ROWS,
        ["add" | "drop" | "rename" | "alter", "index" | "key" | "unique" | "fulltext" | "spatial", ..] => {
            TableEffect::COLUMNS
        }
        ["alter", .., "drop", "default"]
        | ["alter", _, "set", "default", ..]
        | ["alter", "column", _, "set", "default", ..] => TableEffect::NONE,
        // A new primary key turns NULL into zero, and `json_valid` turns a text into JSON.
        ["add", "constraint" | "foreign" | "check", ..] if !has("primary") && !has("json_valid") => {
            TableEffect::COLUMNS | keys
        }
        ["drop", "foreign" | "constraint" | "check", ..] => TableEffect::COLUMNS | TableEffect::DROPS_CONSTRAINT,
        // The comparison of the definitions finds a new column.
        ["add", ..] if !["primary", "json_valid", "versioning", "partition"].into_iter().any(has) => {
            TableEffect::COLUMNS | keys
        }
        ["add" | "drop" | "modify", ..] => TableEffect::ROWS | TableEffect::COLUMNS | keys,
        ["change", ..] | ["rename", "column", ..] | ["convert", "to", ..] => TableEffect::REPLACEMENT,
        _ => return None,
    })
}

/// The names in each `CHANGE` and `RENAME COLUMN`. All keywords here are reserved, so none is a name.
fn renames(tokens: &[SqlToken]) -> Vec<(String, String)> {
    let rename_at = |at: usize| {
        let rest = &tokens[at + 1..];
        if !matches!([tokens[at].word(), rest.first()?.word()], ["change", _] | ["rename", "column"]) {
            return None;
        }
        let mut names = rest.iter().filter(|token| !matches!(token.word(), "column" | "if" | "exists" | "to"));
        Some((names.next()?.name()?.to_owned(), names.next()?.name()?.to_owned()))
    };
    (0..tokens.len()).filter_map(rename_at).collect()
}

/// Only a new foreign key with an action matters.
fn effect_on_keys(definition: &[SqlToken]) -> TableEffect {
    let is_action = |it: &[SqlToken]| matches!([it[0].word(), it[1].word()], ["delete" | "update", "cascade" | "set"]);
    if definition.windows(2).any(is_action) { TableEffect::KEYS } else { TableEffect::NONE }
}

/// Separates a name, with its database, from the tokens after it.
fn split_name(tokens: &[SqlToken]) -> (&[SqlToken], &[SqlToken]) {
    let length = match tokens {
        [SqlToken::Sign('.'), ..] => 2,
        [_, SqlToken::Sign('.'), ..] => 3,
        _ => 1,
    };
    tokens.split_at(length.min(tokens.len()))
}

/// The tokens before a keyword outside parentheses.
fn until(tokens: impl Iterator<Item = SqlToken>, keyword: &str) -> impl Iterator<Item = SqlToken> {
    let mut depth = 0;
    let mut follows_dot = false;
    tokens.take_while(move |token| {
        depth += nesting(token);
        let is_name = std::mem::replace(&mut follows_dot, *token == SqlToken::Sign('.'));
        depth > 0 || is_name || token.word() != keyword
    })
}

fn nesting(token: &SqlToken) -> i64 {
    i64::from(*token == SqlToken::Sign('(')) - i64::from(*token == SqlToken::Sign(')'))
}
