//! Describes the errors of other systems.
//!
//! The texts of libraries contain URLs and the bodies of responses, which may contain tokens and values. So a
//! description consists only of fixed words, a status, and the text of an error number.

use std::error::Error;
use std::io;

use object_store::client::HttpError;
use reqwest::StatusCode;

/// object_store reports the HTTP status only in its error message, after this prefix.
const STATUS: &str = "Server returned non-2xx status code: ";

/// Words in the error of a connection, and what they mean. The first match counts.
const CONNECTION_ERRORS: [(&str, &str); 10] = [
    (
        "CaUsedAsEndEntity",
        "the server's certificate is self-signed as an authority: set `ca_file` to that certificate; MySQL and MariaDB \
         need one with `basicConstraints = CA:FALSE`",
    ),
    (
        "not valid for any names",
        "the server's certificate lists no host: add one as its subjectAltName, or, for a database, set \
         `verify_name = false` to verify only the authority",
    ),
    ("UnknownIssuer", "the server's certificate comes from an unknown authority: set `ca_file` to that authority"),
    ("not valid for name", "the server's certificate is for another name: use a name that it lists"),
    ("certificate", "a certificate is invalid or has expired: check the server's, `ca_file` and the clock"),
    ("corrupt message", "the server does not speak TLS: check the port"),
    ("fatal alert", "the server refuses TLS: check its name, and that it offers TLS 1.2 or 1.3"),
    ("dns error", "the name of the server cannot be resolved: check the address"),
    ("failed to lookup", "the name of the server cannot be resolved: check the address"),
    ("timed out", "the request timed out: check the server and the network"),
];

/// Error codes of S3, each with the next step.
const BUCKET_ERRORS: [(&str, &str); 6] = [
    ("NoSuchBucket", "create the bucket, or correct `url`"),
    ("InvalidAccessKeyId", "correct `access_key_id`"),
    ("SignatureDoesNotMatch", "correct the key in `secret_file`"),
    ("AuthorizationHeaderMalformed", "correct `region`"),
    ("RequestTimeTooSkewed", "correct the clock of this machine"),
    ("NotImplemented", "use a provider that supports `If-None-Match` for uploads"),
];

fn chain<'a>(error: &'a (dyn Error + 'static)) -> impl Iterator<Item = &'a (dyn Error + 'static)> {
    std::iter::successors(Some(error), |error| (*error).source())
}

fn os_error(error: &(dyn Error + 'static)) -> Option<io::Error> {
    chain(error).find_map(|cause| cause.downcast_ref::<io::Error>()?.raw_os_error()).map(io::Error::from_raw_os_error)
}

/// A status with its standard name.
pub fn status(status: StatusCode) -> String {
    status.canonical_reason().map_or_else(|| status.as_str().to_owned(), |_| status.to_string())
}

/// Why a request got no response.
pub fn describe_connection_error(error: &(dyn Error + 'static)) -> String {
    let other = "the server sent no complete HTTP response: check the address and the server's log";
    describe_socket_error(error).unwrap_or_else(|| other.to_owned())
}

/// Why the network or TLS has failed, if the error says so.
pub fn describe_socket_error(error: &(dyn Error + 'static)) -> Option<String> {
    let text: String = chain(error).map(ToString::to_string).collect();
    match (CONNECTION_ERRORS.iter().find(|(words, _)| text.contains(words)), os_error(error)) {
        (Some((_, meaning)), _) => Some((*meaning).to_owned()),
        (None, error) => error.map(|error| format!("{error}: check the address, and that the server runs")),
    }
}

/// Why a request to a directory failed.
pub fn describe_directory_error(error: &(dyn Error + 'static)) -> String {
    let cause = os_error(error).map_or("the file system failed".to_owned(), |error| error.to_string());
    format!("{cause}: check the directory's permissions and free space, and that it supports hard links")
}

/// Why a request to a bucket failed.
pub fn describe_bucket_error(error: &(dyn Error + 'static)) -> String {
    if let Some(cause) = chain(error).find(|cause| cause.is::<HttpError>()) {
        return describe_connection_error(cause);
    }

    let text = error.to_string();
    let Some(code) = text.split_once(STATUS).and_then(|(_, rest)| rest.get(..3)?.parse::<StatusCode>().ok()) else {
        return "the bucket sent a redirect or an unexpected response: check `region` and `endpoint`".to_owned();
    };

    let advice = match (BUCKET_ERRORS.iter().find(|(name, _)| text.contains(name)), code.as_u16()) {
        (Some((_, advice)), _) => *advice,
        (None, 401 | 403) => "check the credentials, and that they may put, get, list and delete objects",
        (None, 429 | 500..) => "check the state of the provider",
        (None, _) => "check `url`, `region` and `endpoint`",
    };
    format!("the bucket answered {}: {advice}", status(code))
}
