//! Classifies the statements in the log.

use super::frames::Header;
use super::input::Input;
use super::side_effects::SideEffects;
use super::targets::{StatementTargets, all_names};
use crate::mysql::charset::Charsets;
use crate::mysql::tokens::{SqlToken, tokens};

/// The event for a statement.
pub const QUERY: u8 = 2;
/// The event for `LOAD DATA` as a statement.
pub const LOAD_QUERY: u8 = 18;
/// MariaDB's event for a compressed statement.
pub const COMPRESSED_QUERY: u8 = 165;
/// The bits of `STRICT_TRANS_TABLES` and `STRICT_ALL_TABLES` in `sql_mode`.
const STRICT_MODES: u64 = 3 << 21;

/// What a statement does. Savepoints have their names, and XA transactions their ids.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Statement {
    /// `BEGIN`: the transaction can have several statements.
    Begin,
    /// `COMMIT`, or an event with that effect.
    Commit,
    /// `ROLLBACK` of a transaction that was logged nevertheless.
    Rollback,
    /// `SAVEPOINT`, with its name in lower case.
    Savepoint(String),
    /// `ROLLBACK TO` the savepoint with this name.
    RollbackTo(String),
    /// `XA START`. The link takes the id from `XA END`.
    XaStart,
    /// `XA END`, with the id of the transaction.
    XaEnd(String),
    /// `XA PREPARE`. The outcome follows under another GTID.
    XaPrepare,
    /// `XA COMMIT` of a prepared transaction.
    XaCommit(String),
    /// `XA ROLLBACK` of a prepared transaction.
    XaRollback(String),
    /// Any other statement, with the tables that it may change.
    Other(StatementTargets),
}

impl Statement {
    /// Parses the body of an event with a statement. `None` if it is damaged.
    pub fn parse(kind: u8, mut input: Input<'_>, charsets: &Charsets) -> Option<Statement> {
        let _thread_and_time = input.take(8)?;
        let schema_bytes = input.byte()?;
        let _error = input.take(2)?;
        let settings_bytes = input.little(2)?;
        let _file = input.take(if kind == LOAD_QUERY { 13 } else { 0 })?;
        let (mode, collation) = settings(Input(input.take(settings_bytes)?))?;
        let schema = String::from_utf8_lossy(input.take(schema_bytes)?);
        let _zero = input.byte()?;

        let expanded = if kind == COMPRESSED_QUERY { Some(input.inflate()?) } else { None };
        let bytes = expanded.as_deref().unwrap_or(input.0);
        let as_utf8 = Statement::classify(&String::from_utf8_lossy(bytes), mode, &schema);

        // The server logs a statement in the client's character set, but writes its own statements in UTF-8.
        let decoded = charsets.get(collation).and_then(|it| it.decode(bytes)).filter(|text| text.as_bytes() != bytes);
        Some(match (as_utf8, decoded.map(|text| Statement::classify(&text, mode, &schema))) {
            (Statement::Other(first), Some(Statement::Other(second))) => Statement::Other(first.union(second)),
            (statement, _) => statement,
        })
    }

    /// Classifies a text that ran with this `sql_mode` and this default database.
    pub fn classify(text: &str, mode: u64, schema: &str) -> Statement {
        let start: Vec<SqlToken> = tokens(text, mode).take(5).collect();
        let name = |at: usize| start.get(at).and_then(SqlToken::name).unwrap_or_default().to_lowercase();
        // The server writes an id in one form, without spaces.
        let id = || text.split(' ').nth(2).unwrap_or_default().to_owned();

        match start.iter().map(SqlToken::word).collect::<Vec<_>>()[..] {
            ["begin"] => Statement::Begin,
            ["commit"] => Statement::Commit,
            ["rollback"] => Statement::Rollback,
            ["savepoint", _] => Statement::Savepoint(name(1)),
            ["rollback", ..] => Statement::RollbackTo(name(start.len() - 1)),
            ["xa", "start", ..] => Statement::XaStart,
            ["xa", "end", ..] => Statement::XaEnd(id()),
            ["xa", "commit", ..] => Statement::XaCommit(id()),
            ["xa", "rollback", ..] => Statement::XaRollback(id()),
            _ => {
                let mut targets = StatementTargets::for_statement(tokens(text, mode), schema);
                if mode & STRICT_MODES == 0 {
                    targets.columns.iter_mut().for_each(|(_, change)| change.allow_losses());
                }
                match SideEffects::for_statement(tokens(text, mode), schema) {
                    SideEffects::None => {}
                    SideEffects::Bookkeeping => targets.bookkeeping = all_names(tokens(text, mode), schema),
                    SideEffects::Any => targets.has_side_effects = true,
                }
                Statement::Other(targets)
            }
        }
    }
}

/// The second in which the statement of an event has ended. A replica adds its lag to the duration, which can be negative.
pub fn end_second(header: Header, mut input: Input<'_>) -> Option<u32> {
    let _thread = input.take(4)?;
    Some((header.seconds + input.little(4)?) as u32)
}

/// The session's `sql_mode` and the collation of its client. Only flags, a catalog and increments can precede them.
fn settings(mut input: Input<'_>) -> Option<(u64, u64)> {
    let mut mode = 0;
    loop {
        match input.byte() {
            Some(0 | 3) => _ = input.take(4)?,
            Some(6) => _ = input.counted(1)?,
            Some(1) => mode = input.little(8)?,
            Some(4) => return Some((mode, input.little(2)?)),
            _ => return Some((mode, 0)),
        }
    }
}
