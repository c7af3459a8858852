//! Collects what prevents a link, with the statements that correct it.

/// Causes, each with the statements that remove it. The statements can run in this order, each by itself.
#[derive(Default)]
pub struct Problems(Vec<(String, Vec<String>)>);

impl Problems {
    /// Adds a statement to a cause.
    pub fn correct(&mut self, cause: &str, statement: String) {
        match self.0.iter_mut().find(|(known, _)| known == cause) {
            Some((_, statements)) if statements.contains(&statement) => {}
            Some((_, statements)) => statements.push(statement),
            None => self.0.push((cause.to_owned(), vec![statement])),
        }
    }

    /// Adds a cause that no statement removes safely.
    pub fn refuse(&mut self, text: String) {
        self.0.push((text, Vec::new()));
    }

    /// Whether there is no cause.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Fails with the text of all problems, if there is any.
    pub fn finish(self) -> Result<(), String> {
        let mut lines = Vec::new();
        for (cause, statements) in self.0 {
            lines.push(if statements.is_empty() { cause } else { format!("{cause}:") });
            lines.extend(statements.iter().map(|statement| format!("  {statement};")));
        }
        if lines.is_empty() { Ok(()) } else { Err(lines.join("\n")) }
    }
}

/// Shortens the text of some problems to about this size. It cuts no statement.
pub fn first_lines(text: &str, bytes_max: usize) -> String {
    match text.match_indices('\n').find(|(end, _)| *end >= bytes_max) {
        Some((end, _)) => format!("{}\n`trivet link check` prints the rest", &text[..end]),
        None => text.to_owned(),
    }
}
