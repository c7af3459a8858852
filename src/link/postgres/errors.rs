//! Describes the errors of a server. Its own messages can contain values and addresses, so only some are repeated.

use std::error::Error as _;
use std::io;
use std::time::Duration;

use trivet_base::runtime::timeout;

use crate::context::{Context, Failure};
use crate::sink::cause;

/// The SQLSTATE of a missing right.
pub const DENIED: &str = "42501";
/// The SQLSTATE of a missing slot or publication.
pub const UNDEFINED: &str = "42704";
/// The SQLSTATE of a slot that another session holds.
pub const IN_USE: &str = "55006";
/// The SQLSTATEs of a text that the server cannot convert between its encoding and UTF-8.
pub const UNTRANSLATABLE: [&str; 2] = ["22P05", "22021"];
/// The SQLSTATE of a statement that has not got a lock in time.
pub const LOCKED: &str = "55P03";
/// The SQLSTATEs of a missing table and of a missing column.
pub const REMOVED: [&str; 2] = ["42P01", "42703"];
/// The status of a link explains a wait that takes longer than this.
const UNEXPLAINED_MAX: Duration = Duration::from_secs(2);

/// Why a request has failed.
#[derive(Debug)]
pub enum Error {
    /// The server has refused it, with this SQLSTATE and this message.
    Refused(String, String),
    /// The connection is unusable.
    Broken(String),
}

impl Error {
    /// Whether the SQLSTATE begins with this code or class.
    pub fn is(&self, prefix: &str) -> bool {
        matches!(self, Error::Refused(code, _) if code.starts_with(prefix))
    }

    /// The server has sent bytes that the protocol does not allow.
    pub fn malformed() -> Error {
        Error::Broken("the server sent an unexpected answer: check that `url` names PostgreSQL itself".into())
    }

    /// A request exceeds the limits of the protocol.
    pub fn too_large() -> Error {
        Error::Broken("a query is too large for the server".into())
    }

    /// The server has not answered in time.
    pub fn silent() -> Error {
        Error::Broken("the server does not answer: check its load and the network".into())
    }

    /// The server has closed the connection.
    pub fn closed() -> Error {
        Error::Broken("the server closed the connection: check that it runs, and see its log".into())
    }

    /// Two sessions of a source have not reached the same server.
    pub fn other_server() -> Error {
        Error::Broken("the sessions have reached different servers: name the primary in `url`".into())
    }

    /// The login has failed on this side.
    pub fn login() -> Error {
        Error::Broken(
            "cannot log in: set `password_file`, and use scram-sha-256, md5 or password in pg_hba.conf".into(),
        )
    }
}

impl From<io::Error> for Error {
    fn from(error: io::Error) -> Error {
        cause::describe_socket_error(&error).map_or_else(Error::closed, Error::Broken)
    }
}

impl From<Error> for Failure {
    fn from(error: Error) -> Failure {
        let (code, message) = match error {
            Error::Broken(text) => return Failure::restart(text),
            Error::Refused(code, message) => (code, message),
        };

        Failure::restart(match code.as_str() {
            DENIED => return Failure::stop(format!("{message}: grant that right to the user of the connection")),
            code if UNTRANSLATABLE.contains(&code) => {
                let text = "the server cannot convert a text between its encoding and UTF-8: grant the user USAGE on \
                            the language plpgsql, and run `trivet link resume`";
                return Failure::stop(text.into());
            }
            "28P01" => "the server refuses the password: correct the user in `url`, or `password_file`".into(),
            "28000" => "the server refuses the login: check the user in `url`, `tls`, and pg_hba.conf".into(),
            "3D000" => "the database does not exist: write its name at the end of `url`".into(),
            "25006" => "the server accepts no writes: name the primary in `url`".into(),
            "57014" | "55P03" => "a statement timed out: look for sessions that lock the table".into(),
            "57P01" | "57P02" | "57P03" => "the server is stopping or starting, or has ended the session".into(),
            // These classes are about names, resources and the state of objects.
            _ if matches!(code.get(..2), Some("42" | "53" | "55")) => format!("{message}: see the server's log"),
            _ => format!("the server answered with SQLSTATE {code}: see its log"),
        })
    }
}

/// Describes an error of tokio-postgres.
pub fn failure(error: tokio_postgres::Error) -> Failure {
    Failure::from(match error.as_db_error() {
        Some(refusal) => Error::Refused(refusal.code().code().to_owned(), refusal.message().to_owned()),
        None if is_disconnected(&error) => Error::closed(),
        None => Error::malformed(),
    })
}

/// Whether an error of tokio-postgres comes from the socket.
pub fn is_disconnected(error: &tokio_postgres::Error) -> bool {
    error.is_closed() || error.source().is_some_and(|cause| cause.is::<io::Error>())
}

/// Stops a link whose position is of no further use.
pub fn gap(context: &Context, cause: &str) -> Failure {
    Failure::position_lost(format!("{cause}: run `trivet link sweep {}` to copy the tables again", context.name))
}

/// Waits for other sessions of the server. The status shows `why` during a long wait, which fails after `limit`.
pub async fn explained<T>(
    context: &Context,
    why: &str,
    limit: Duration,
    wait: impl Future<Output = Result<T, Error>>,
) -> Result<T, Error> {
    let mut wait = Box::pin(wait);
    if let Some(result) = timeout(UNEXPLAINED_MAX, &mut wait).await {
        return result;
    }

    context.error.set(why.to_owned());
    let result = timeout(limit, wait).await.ok_or_else(|| Error::Broken(why.to_owned()))?;
    context.error.clear();
    result
}
