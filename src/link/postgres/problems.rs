//! Collects what prevents a link, with the statements that correct it.

use crate::source::Correction;

/// Causes, each with the statements that remove it. The statements can run in this order, each by itself.
#[derive(Default)]
pub struct Problems {
    causes: Vec<(String, Vec<Statement>)>,
    is_for_script: bool,
}

/// A statement, which may have a list of tables between its two texts.
#[derive(Default, PartialEq)]
struct Statement {
    start: String,
    tables: Vec<String>,
    end: String,
}

impl Statement {
    fn text(&self) -> String {
        format!("{}{}{}", self.start, self.tables.join(", "), self.end)
    }
}

impl Problems {
    /// Collects few statements with many tables each. A status needs short lines instead, because it is bounded.
    pub fn for_script() -> Problems {
        Problems { is_for_script: true, ..Problems::default() }
    }

    /// Whether the statements are for a script, which may serve several links.
    pub fn is_for_script(&self) -> bool {
        self.is_for_script
    }

    /// Adds a statement to a cause.
    pub fn correct(&mut self, cause: &str, statement: String) {
        let statement = Statement { start: statement, ..Statement::default() };
        let statements = self.statements_of(cause);
        if !statements.contains(&statement) {
            statements.push(statement);
        }
    }

    /// Adds a statement that takes a list of tables between `start` and `end`.
    pub fn correct_table(&mut self, cause: &str, start: String, table: &str, end: String) {
        if !self.is_for_script {
            return self.correct(cause, format!("{start}{table}{end}"));
        }

        let statements = self.statements_of(cause);
        match statements.iter_mut().find(|known| known.start == start && known.end == end) {
            Some(known) => known.tables.push(table.to_owned()),
            None => statements.push(Statement { start, tables: vec![table.to_owned()], end }),
        }
    }

    /// Adds a cause that no statement removes safely.
    pub fn refuse(&mut self, text: String) {
        self.causes.push((text, Vec::new()));
    }

    /// Whether there is no cause.
    pub fn is_empty(&self) -> bool {
        self.causes.is_empty()
    }

    /// All causes, in the order in which their statements can run.
    pub fn into_corrections(self) -> Vec<Correction> {
        let correction = |(cause, statements): (String, Vec<Statement>)| Correction {
            cause,
            statements: statements.iter().map(Statement::text).collect(),
        };
        self.causes.into_iter().map(correction).collect()
    }

    /// Fails with the text of all problems, if there is any.
    pub fn finish(self) -> Result<(), String> {
        let mut lines = Vec::new();
        for Correction { cause, statements } in self.into_corrections() {
            lines.push(if statements.is_empty() { cause } else { format!("{cause}:") });
            lines.extend(statements.iter().map(|statement| format!("  {statement};")));
        }
        if lines.is_empty() { Ok(()) } else { Err(lines.join("\n")) }
    }

    fn statements_of(&mut self, cause: &str) -> &mut Vec<Statement> {
        let index = self.causes.iter().position(|(known, _)| known == cause).unwrap_or(self.causes.len());
        if index == self.causes.len() {
            self.causes.push((cause.to_owned(), Vec::new()));
        }
        &mut self.causes[index].1
    }
}

/// Shortens the text of some problems to about this size. It cuts no statement.
pub fn first_lines(text: &str, bytes_max: usize) -> String {
    match text.match_indices('\n').find(|(end, _)| *end >= bytes_max) {
        Some((end, _)) => format!("{}\n`trivet link check` prints the rest", &text[..end]),
        None => text.to_owned(),
    }
}
