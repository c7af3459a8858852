//! The statements that prepare a database for links, as a script for `psql` or `mysql`.

use std::collections::{BTreeMap, BTreeSet};

use trivet_base::types::{Error, Link, Result};

use crate::connections::{ConnectionTarget, Connections};
use crate::context::{Context, Failure};
use crate::source::{Correction, Scope};
use crate::{mysql, postgres};

/// What a database lacks for some links.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Preparation {
    /// The statements, with all prose in comments. An administrator can run them in this order.
    pub script: String,
    /// The causes that the script corrects. Some say that the server then needs a restart.
    pub corrected: Vec<String>,
    /// The causes that the script leaves, each with its next step.
    pub remaining: Vec<String>,
}

/// Finds what the server of a connection lacks for the links that read from it. It changes nothing.
///
/// Errors: `INVALID_REQUEST`, with what to correct.
pub async fn prepare(
    connections: &Connections,
    connection: &str,
    links: &BTreeMap<String, Link>,
) -> Result<Preparation> {
    let target = connections.target(connection)?;
    let mut scopes = Vec::new();
    for (name, link) in links.iter().filter(|(_, link)| link.is_source() && link.sql_tables().is_some()) {
        link.check(name)?;
        let of_link = Scope::all(&Context::for_check(name, link.clone()));
        scopes.extend(of_link.into_iter().filter(|scope| scope.connection == connection));
    }

    let invalid = |failure: Failure| Error::invalid(failure.at(connection).text);
    if scopes.is_empty() {
        let text = "no link of the file reads tables from it: name another one, or check the file without --sql";
        return Err(invalid(Failure::stop(text.into())));
    }

    let mut corrections = Vec::new();
    for scope in scopes {
        let found = match target {
            Some(ConnectionTarget::Mysql(database)) => mysql::corrections(database, scope).await,
            Some(ConnectionTarget::Postgres(database)) => postgres::corrections(database, scope).await,
            _ => Err(Failure::stop("it takes no SQL: name a connection to MySQL, MariaDB or PostgreSQL".into())),
        };
        corrections.extend(found.map_err(invalid)?);
    }
    Ok(Preparation::from_corrections(corrections))
}

impl Preparation {
    /// Omits what an earlier link has needed too, such as a setting of the server.
    fn from_corrections(corrections: Vec<Correction>) -> Preparation {
        let mut preparation = Preparation::default();
        let mut written = BTreeSet::new();
        for Correction { cause, mut statements } in corrections {
            let needs_person = statements.is_empty();
            statements.retain(|statement| written.insert(statement.clone()));

            let causes = if needs_person { &mut preparation.remaining } else { &mut preparation.corrected };
            let is_new = !causes.contains(&cause);
            if is_new || !statements.is_empty() {
                // A name in a cause can have a line break, which would end the comment.
                preparation.script.extend(cause.split(['\n', '\r']).map(|line| format!("-- {line}\n")));
                preparation.script.extend(statements.iter().map(|statement| format!("{statement};\n")));
            }
            if is_new {
                causes.push(cause);
            }
        }

        if preparation.script.is_empty() {
            preparation.script = "-- the server needs no statement\n".to_owned();
        }
        preparation
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_script_has_each_statement_once_and_all_prose_in_comments() {
        let correction = |cause: &str, statements: &[&str]| Correction {
            cause: cause.into(),
            statements: statements.iter().map(|statement| (*statement).into()).collect(),
        };
        let of_link =
            |grant| [correction("setting", &["SET a"]), correction("rights", &[grant]), correction("x\rSET b;", &[])];

        let preparation = Preparation::from_corrections([of_link("GRANT one"), of_link("GRANT other")].concat());
        let expected = "-- setting\nSET a;\n-- rights\nGRANT one;\n-- x\n-- SET b;\n-- rights\nGRANT other;\n";
        assert_eq!(preparation.script, expected);
        assert_eq!(preparation.corrected, ["setting", "rights"]);
        assert_eq!(preparation.remaining, ["x\rSET b;"]);
    }
}
