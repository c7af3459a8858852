//! Finds the statements that may change tables which they do not name.
//!
//! The log omits what a write in statement format does through a view, a trigger or a function. A user who may only read
//! sees no triggers, so each such write counts for all tables. The exceptions are the tools that need this format for
//! their own bookkeeping, and write it constantly: checksums of replicas, and heartbeats.

use crate::mysql::tokens::Token;

/// The server logs the call of a function that writes as `SELECT`.
const WRITING_VERBS: [&str; 8] = ["insert", "replace", "update", "delete", "load", "with", "select", "do"];
/// The words between a verb and its table.
const OPTIONS: [&str; 3] = ["ignore", "into", "from"];
const BOOKKEEPING_DATABASES: [&str; 2] = ["mysql", "percona"];
const BOOKKEEPING_TABLES: [&str; 2] = ["checksums", "heartbeat"];
/// The number of tokens within which a statement shows that it is bookkeeping.
const START_TOKENS_MAX: usize = 64;

/// Whether a statement that ran with this default database may have changed any table.
pub fn has_side_effects(tokens: impl Iterator<Item = Token>, default: &str) -> bool {
    // MariaDB's `SET STATEMENT … FOR` and `ANALYZE FORMAT = JSON` run the statement that follows them.
    let mut rest = tokens.peekable();
    if rest.next_if(|token| token.word() == "set").is_some() {
        rest.find(|token| token.word() == "for");
    }
    let is_prefix = |token: &Token| matches!(token.word(), "analyze" | "format" | "json") || *token == Token::Sign('=');
    let mut rest = rest.skip_while(is_prefix);

    let start: Vec<Token> = rest.by_ref().take(START_TOKENS_MAX).collect();
    let words: Vec<&str> = start.iter().map(Token::word).collect();
    match words[..] {
        ["create", "table" | "temporary", ..] | ["create", "or", "replace", "table" | "temporary", ..] => {
            words.contains(&"select") || rest.any(|token| token.word() == "select")
        }
        [verb, ..] if WRITING_VERBS.contains(&verb) => !is_bookkeeping(&start, default),
        _ => false,
    }
}

fn is_bookkeeping(start: &[Token], default: &str) -> bool {
    let verb = start[0].word();
    let is_count = |it: &[Token]| it[0].word() == "count" && it[1..] == [Token::Sign('('), Token::Sign('*')];
    if matches!(verb, "insert" | "replace") && start.windows(3).any(is_count) {
        return true;
    }

    let options = start[1..].iter().take_while(|token| OPTIONS.contains(&token.word())).count();
    let (database, table) = match &start[1 + options..] {
        _ if matches!(verb, "load" | "with" | "select" | "do") => return false,
        [database, Token::Sign('.'), table, ..] => (database.name().unwrap_or(default), table),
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
            ("SET STATEMENT lock_wait_timeout = 1 FOR ALTER TABLE t ADD at TIMESTAMP ON UPDATE NOW()", false),
            ("CREATE VIEW v AS SELECT 1", false),
            ("ANALYZE TABLE t", false),
            ("GRANT SELECT ON t TO a", false),
            ("UPDATE heartbeat SET ts = 1", false),
            ("INSERT INTO mysql.pulse VALUES (1)", false),
            ("REPLACE INTO sums (tbl, n) SELECT 't', COUNT(*) FROM t", false),
            ("DELETE FROM `tools`.`checksums` WHERE tbl = 't'", false),
        ] {
            assert_eq!(has_side_effects(tokens(text, 0), "shop"), expected, "{text}");
        }
    }
}
