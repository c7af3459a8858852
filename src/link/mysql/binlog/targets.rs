//! Finds the tables that a statement changes.
//!
//! A needless copy makes bounded reads fail until it ends, and a missed one leaves wrong rows. No grammar covers all
//! versions of both servers. So this file knows the forms that change nothing, and where the common statements name their
//! targets. In any other statement, each name counts as a changed table.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::BitOr;

use crate::mysql::foreign_keys::{TableName, table_name};
use crate::mysql::tokens::Token;

/// The number of tokens within which a statement names the kind of its object, or the table of an insertion.
const START_TOKENS_MAX: usize = 32;
/// The objects whose creation, change or removal leaves all rows as they are.
const WITHOUT_ROWS: [&str; 10] =
    ["view", "trigger", "procedure", "function", "event", "user", "role", "package", "server", "index"];

/// What a statement may do to a table.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Effect(u8);

impl Effect {
    /// It changes the documents of the table.
    pub const ROWS: Effect = Effect(1);
    /// It deletes or updates rows, so that foreign keys act.
    pub const CASCADES: Effect = Effect(2);
    /// It changes the definition.
    pub const COLUMNS: Effect = Effect(4);
    /// It changes foreign keys from or to the table.
    pub const KEYS: Effect = Effect(8);

    const NONE: Effect = Effect(0);
    const WRITE: Effect = Effect(Effect::ROWS.0 | Effect::CASCADES.0);
    const REPLACEMENT: Effect = Effect(Effect::ROWS.0 | Effect::COLUMNS.0 | Effect::KEYS.0);
    const ANY: Effect = Effect(Effect::WRITE.0 | Effect::REPLACEMENT.0);

    /// Whether it includes another effect.
    pub fn has(self, part: Effect) -> bool {
        self.0 & part.0 == part.0
    }
}

impl BitOr for Effect {
    type Output = Effect;

    fn bitor(self, other: Effect) -> Effect {
        Effect(self.0 | other.0)
    }
}

/// The tables that a statement may change.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Targets {
    /// The names that may be tables.
    pub tables: BTreeMap<TableName, Effect>,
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
}

impl Targets {
    /// The targets of a statement that ran with this default database.
    pub fn of(mut rest: impl Iterator<Item = Token>, default: &str) -> Targets {
        let start: Vec<Token> = rest.by_ref().take(START_TOKENS_MAX).collect();
        let words: Vec<&str> = start.iter().map(Token::word).collect();
        let mut all = start.iter().cloned().chain(rest);

        let mut found = Finder { targets: Targets::default(), default };
        match words[..] {
            ["grant", ..] => found.targets.is_grant = true,
            ["optimize", ..] => found.add_all(all, Effect::NONE),
            ["revoke" | "flush", ..] | ["analyze", "table" | "tables", ..] => {}
            ["rename", "user", ..] | ["set", "password" | "default", ..] => {}
            ["truncate", ..] => found.add_all(all, Effect::ROWS),
            ["insert" | "replace", ..] => {
                let options = ["low_priority", "delayed", "high_priority", "ignore", "into"];
                let at = 1 + words[1..].iter().take_while(|word| options.contains(word)).count();
                let overwrites = words[0] == "replace" || all.any(|token| token.word() == "duplicate");
                found.add_first(&start[at..], if overwrites { Effect::WRITE } else { Effect::ROWS });
            }
            ["update", ..] => found.add_all(until(all, "set"), Effect::WRITE),
            ["delete", ..] => found.add_all(until(all, "where"), Effect::WRITE),
            ["create" | "alter" | "drop", ..] => found.add_definition(&all.collect::<Vec<_>>()),
            ["set", "statement", ..] => {
                let all: Vec<Token> = all.collect();
                found.targets.renames = renames(&all);
                found.add_all(all.into_iter(), Effect::ANY);
            }
            ["rename", ..] => found.add_all(all, Effect::REPLACEMENT),
            _ => found.add_all(all, Effect::ANY),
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
    pub fn union(mut self, other: Targets) -> Targets {
        other.tables.into_iter().for_each(|(table, effect)| self.add(table, effect));
        self.touched.extend(other.touched);
        self.bookkeeping.extend(other.bookkeeping);
        self.databases.extend(other.databases);
        self.has_side_effects |= other.has_side_effects;
        self.renames.extend(other.renames);
        self
    }

    /// What the statement may do to a table.
    pub fn effect_on(&self, table: &TableName) -> Effect {
        if self.databases.contains(&table.0) {
            Effect::REPLACEMENT
        } else {
            self.tables.get(table).copied().unwrap_or_default()
        }
    }

    fn add(&mut self, table: TableName, effect: Effect) {
        self.touched.insert(table.clone());
        if effect != Effect::NONE {
            let known = self.tables.entry(table).or_default();
            *known = *known | effect;
        }
    }
}

/// All names in a statement that may be tables.
pub fn all_names(tokens: impl Iterator<Item = Token>, default: &str) -> BTreeSet<TableName> {
    let mut found = Finder { targets: Targets::default(), default };
    found.add_all(tokens, Effect::NONE);
    found.targets.touched
}

struct Finder<'a> {
    targets: Targets,
    default: &'a str,
}

impl Finder<'_> {
    fn add_all(&mut self, tokens: impl Iterator<Item = Token>, effect: Effect) {
        let mut before = Token::Sign(' ');
        let mut last = Token::Sign(' ');
        for token in tokens {
            if let Some(name) = token.name() {
                // `TABLE .name` means the default database.
                let is_keyword = matches!(before.word(), "table" | "from" | "update");
                let schema = before.name().filter(|_| last == Token::Sign('.') && !is_keyword);
                self.targets.add(table_name(schema.unwrap_or(self.default), name), effect);
            }
            before = last;
            last = token;
        }
    }

    /// Adds the table that these tokens begin with.
    fn add_first(&mut self, tokens: &[Token], effect: Effect) {
        let (name, _) = split_name(tokens);
        let schema = name.first().filter(|_| name.len() == 3).and_then(Token::name).unwrap_or(self.default);
        self.targets.add(table_name(schema, name.last().and_then(Token::name).unwrap_or_default()), effect);
    }

    /// `CREATE`, `ALTER` or `DROP`.
    fn add_definition(&mut self, all: &[Token]) {
        let is_object = |word: &str| matches!(word, "table" | "database" | "schema") || WITHOUT_ROWS.contains(&word);
        let Some(at) = all.iter().take(START_TOKENS_MAX).position(|token| is_object(token.word())) else {
            return self.add_all(all.iter().cloned(), Effect::REPLACEMENT);
        };
        let has_option = |option: &str| all[..at].iter().any(|token| token.word() == option);
        let condition = all[at + 1..].iter().take_while(|token| matches!(token.word(), "if" | "not" | "exists"));
        let (condition, rest) = all[at + 1..].split_at(condition.count());
        let is_conditional = !condition.is_empty();

        match (all[0].word(), all[at].word()) {
            (verb, "database" | "schema") if verb == "drop" || has_option("replace") => {
                self.targets.databases.extend(rest.first().and_then(Token::name).map(str::to_lowercase));
            }
            // The server also logs this if the table exists. Otherwise the table is empty, and the runner knows it as missing.
            ("create", "table") if is_conditional && !rest.iter().any(|token| token.word() == "select") => {
                self.add_first(rest, Effect::COLUMNS | effect_on_keys(rest));
            }
            ("create", "table") => self.add_first(rest, Effect::REPLACEMENT),
            ("alter", "table") => self.add_alteration(rest, has_option("ignore")),
            (_, "index") => self.add_all(rest.iter().cloned(), Effect::NONE),
            (_, "table") => self.add_all(rest.iter().cloned(), Effect::REPLACEMENT),
            _ => {}
        }
    }

    /// The part of `ALTER TABLE` that begins with the name. `ALTER IGNORE` deletes the duplicates of a new unique key.
    fn add_alteration(&mut self, tokens: &[Token], may_delete: bool) {
        let (name, clauses) = split_name(tokens);
        let mut effect = if may_delete { Effect::ROWS } else { Effect::NONE };

        let mut depth = 0;
        let ends_clause = |token: &Token| {
            depth += nesting(token);
            depth == 0 && *token == Token::Sign(',')
        };
        for clause in clauses.split(ends_clause) {
            match effect_of_clause(clause) {
                Some(known) => effect = effect | known,
                None => {
                    effect = effect | Effect::REPLACEMENT;
                    self.add_all(clause.iter().cloned(), Effect::REPLACEMENT);
                }
            }
        }

        self.add_first(name, effect);
        self.targets.renames = renames(clauses);
    }
}

/// What one clause of `ALTER TABLE` does to that table. `None` if it may do anything, also to other tables.
fn effect_of_clause(clause: &[Token]) -> Option<Effect> {
    let words: Vec<&str> = clause.iter().map(Token::word).collect();
    let has = |word: &str| words.contains(&word);
    let keys = effect_on_keys(clause);
    // An option needs no comma before the next one, or before `PARTITION BY`.
    let is_single_option = clause.iter().filter(|token| **token != Token::Sign('=')).count() <= 2;

    Some(match words[..] {
        [] | ["force"] | ["disable" | "enable", "keys"] => Effect::NONE,
        ["algorithm" | "lock" | "comment" | "auto_increment" | "row_format" | "key_block_size", ..]
        | ["stats_persistent" | "stats_auto_recalc" | "stats_sample_pages", ..]
        | ["engine", .., "innodb"]
            if is_single_option =>
        {
            Effect::NONE
        }
        ["add" | "analyze" | "check" | "optimize" | "rebuild" | "coalesce", "partition", ..] => Effect::NONE,
        // A new list of values can leave rows without a partition.
        ["reorganize", "partition", ..] if !has("in") => Effect::NONE,
        ["drop" | "truncate", "partition", ..] => Effect::ROWS,
        ["add" | "drop" | "rename" | "alter", "index" | "key" | "unique" | "fulltext" | "spatial", ..] => {
            Effect::COLUMNS
        }
        ["alter", .., "drop", "default"]
        | ["alter", _, "set", "default", ..]
        | ["alter", "column", _, "set", "default", ..] => Effect::NONE,
        // A new primary key turns NULL into zero, and `json_valid` turns a text into JSON.
        ["add", "constraint" | "foreign" | "check", ..] if !has("primary") && !has("json_valid") => {
            Effect::COLUMNS | keys
        }
        ["drop", "foreign" | "constraint" | "check", ..] => Effect::COLUMNS | Effect::KEYS,
        ["add" | "drop" | "modify", ..] => Effect::ROWS | Effect::COLUMNS | keys,
        ["change", ..] | ["rename", "column", ..] | ["convert", "to", ..] => Effect::REPLACEMENT,
        _ => return None,
    })
}

/// The names in each `CHANGE` and `RENAME COLUMN`. All keywords here are reserved, so none is a name.
fn renames(tokens: &[Token]) -> Vec<(String, String)> {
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
fn effect_on_keys(definition: &[Token]) -> Effect {
    let is_action = |it: &[Token]| matches!([it[0].word(), it[1].word()], ["delete" | "update", "cascade" | "set"]);
    if definition.windows(2).any(is_action) { Effect::KEYS } else { Effect::NONE }
}

/// Separates a name, with its database, from the tokens after it.
fn split_name(tokens: &[Token]) -> (&[Token], &[Token]) {
    let length = match tokens {
        [Token::Sign('.'), ..] => 2,
        [_, Token::Sign('.'), ..] => 3,
        _ => 1,
    };
    tokens.split_at(length.min(tokens.len()))
}

/// The tokens before a keyword outside parentheses.
fn until(tokens: impl Iterator<Item = Token>, keyword: &str) -> impl Iterator<Item = Token> {
    let mut depth = 0;
    let mut follows_dot = false;
    tokens.take_while(move |token| {
        depth += nesting(token);
        let is_name = std::mem::replace(&mut follows_dot, *token == Token::Sign('.'));
        depth > 0 || is_name || token.word() != keyword
    })
}

fn nesting(token: &Token) -> i64 {
    i64::from(*token == Token::Sign('(')) - i64::from(*token == Token::Sign(')'))
}
