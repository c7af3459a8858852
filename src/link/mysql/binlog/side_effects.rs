//! Finds the statements that may change tables which they do not name.
//!
//! The log omits what a write in statement format does through a view, a trigger or a function. A user who may only read
//! sees no triggers, so each such write counts for all tables. The exceptions are the tools that need this format for
//! their own bookkeeping, and write it constantly: checksums of replicas, and heartbeats. Such a statement must call
//! no stored function, and `bookkeeping` checks its views and triggers.

use crate::mysql::tokens::SqlToken;

/// The server logs the call of a function that writes as `SELECT`.
const WRITING_VERBS: [&str; 8] = ["insert", "replace", "update", "delete", "load", "with", "select", "do"];
/// The words between a verb and its table.
const OPTIONS: [&str; 3] = ["ignore", "into", "from"];
const BOOKKEEPING_DATABASES: [&str; 2] = ["mysql", "percona"];
const BOOKKEEPING_TABLES: [&str; 2] = ["checksums", "heartbeat"];
/// The number of tokens within which a statement shows that it is bookkeeping.
const START_TOKENS_MAX: usize = 64;
/// The keywords and the built-in functions that bookkeeping has before a parenthesis.
const BUILT_IN: &str = "and or not in on where from select values value index bit_xor cast char coalesce concat concat_ws \
    conv convert count crc32 current_timestamp hex if ifnull isnull length lower lpad max md5 min now right round sha1 \
    substring sum unix_timestamp utc_timestamp";

/// What a statement may do to tables that it does not name.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SideEffects {
    /// Nothing.
    None,
    /// Nothing, unless it uses a view or a trigger.
    Bookkeeping,
    /// It may change any table.
    Any,
}

impl SideEffects {
    /// The side effects of a statement that ran with this default database.
    pub fn for_statement(tokens: impl Iterator<Item = SqlToken>, default: &str) -> SideEffects {
        // MariaDB's `SET STATEMENT … FOR` and `ANALYZE FORMAT = JSON` run the statement that follows them.
        let mut rest = tokens.peekable();
        if rest.next_if(|token| token.word() == "set").is_some() {
            rest.find(|token| token.word() == "for");
        }
        let is_prefix =
            |token: &SqlToken| matches!(token.word(), "analyze" | "format" | "json") || *token == SqlToken::Sign('=');
        let mut rest = rest.skip_while(is_prefix);

        let start: Vec<SqlToken> = rest.by_ref().take(START_TOKENS_MAX).collect();
        let words: Vec<&str> = start.iter().map(SqlToken::word).collect();
        match words[..] {
            ["create", "table" | "temporary", ..] | ["create", "or", "replace", "table" | "temporary", ..] => {
                let selects = words.contains(&"select") || rest.any(|token| token.word() == "select");
                if selects { SideEffects::Any } else { SideEffects::None }
            }
            [verb, ..] if WRITING_VERBS.contains(&verb) => {
                let is_exempt =
                    is_bookkeeping(&start, default) && !calls_function(after_table(&start).cloned().chain(rest));
                if is_exempt { SideEffects::Bookkeeping } else { SideEffects::Any }
            }
            _ => SideEffects::None,
        }
    }
}

/// The tokens after the verb and its options.
fn from_table(start: &[SqlToken]) -> &[SqlToken] {
    let options = start[1..].iter().take_while(|token| OPTIONS.contains(&token.word())).count();
    &start[1 + options..]
}

/// The tokens after the first table, whose list of columns would look like a call.
fn after_table(start: &[SqlToken]) -> impl Iterator<Item = &SqlToken> {
    let tokens = from_table(start);
    tokens.iter().skip(if tokens.get(1) == Some(&SqlToken::Sign('.')) { 3 } else { 1 })
}

/// Whether the tokens may call a stored function. With its database, that can have the name of a built-in one.
fn calls_function(tokens: impl Iterator<Item = SqlToken>) -> bool {
    let mut before = SqlToken::Sign(' ');
    let mut last = SqlToken::Sign(' ');
    for token in tokens {
        let is_call = token == SqlToken::Sign('(') && last.name().is_some();
        if is_call && (before == SqlToken::Sign('.') || !BUILT_IN.split(' ').any(|name| name == last.word())) {
            return true;
        }
        before = std::mem::replace(&mut last, token);
    }
    false
}

fn is_bookkeeping(start: &[SqlToken], default: &str) -> bool {
    let verb = start[0].word();
    let is_count = |it: &[SqlToken]| it[0].word() == "count" && it[1..] == [SqlToken::Sign('('), SqlToken::Sign('*')];
    if matches!(verb, "insert" | "replace") && start.windows(3).any(is_count) {
        return true;
    }

    let (database, table) = match from_table(start) {
        _ if matches!(verb, "load" | "with" | "select" | "do") => return false,
        [database, SqlToken::Sign('.'), table, ..] => (database.name().unwrap_or(default), table),
        [table, ..] => (default, table),
        [] => return false,
    };
    BOOKKEEPING_DATABASES.contains(&database) || table.name().is_some_and(|name| BOOKKEEPING_TABLES.contains(&name))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::mysql::tokens::tokens;

    #[test]
    fn each_write_but_bookkeeping_may_have_side_effects() {
        for (text, expected) in [
            ("INSERT INTO t (count) VALUES (1)", true),
            ("SELECT `shop`.`f`(1)", true),
            ("SET STATEMENT max_statement_time = 1 FOR ANALYZE FORMAT=JSON DELETE FROM t", true),
            ("CREATE TABLE t AS SELECT f()", true),
            ("UPDATE", true),
            ("UPDATE heartbeat SET ts = touch()", true),
            ("UPDATE heartbeat SET ts = shop.now()", true),
            ("INSERT INTO sums SELECT COUNT(*) FROM t WHERE `touch` (id)", true),
            (
                "REPLACE INTO a.checksums (crc) SELECT BIT_XOR(CRC32(id)) FROM t FORCE INDEX (`PRIMARY`) WHERE (id < 9)",
                false,
            ),
            ("SET STATEMENT lock_wait_timeout = 1 FOR ALTER TABLE t ADD at TIMESTAMP ON UPDATE NOW()", false),
            ("CREATE VIEW v AS SELECT 1", false),
            ("ANALYZE TABLE t", false),
            ("GRANT SELECT ON t TO a", false),
            ("UPDATE heartbeat SET ts = 1", false),
            ("INSERT INTO mysql.pulse VALUES (1)", false),
            ("REPLACE INTO sums (tbl, n) SELECT 't', COUNT(*) FROM t", false),
            ("DELETE FROM `tools`.`checksums` WHERE tbl = 't'", false),
        ] {
            assert_eq!(SideEffects::for_statement(tokens(text, 0), "shop") == SideEffects::Any, expected, "{text}");
        }
    }
}
