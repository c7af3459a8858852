//! Connects to an S3 bucket, with settings that suit most providers.
//!
//! - Files are removed one by one, because some providers lack `DeleteObjects`.
//! - Uploads carry a checksum, which a bucket with Object Lock demands. If a provider rejects it, it is left out.
//! - A download may take any time while it advances. The library cannot see an upload advance, so large uploads have
//!   a client of their own with a long timeout.
//!
//! For backups, the `AWS_` variables of the environment override these settings. Links bring their own HTTP client.

use std::sync::Arc;
use std::time::Duration;

use object_store::aws::{AmazonS3Builder, AmazonS3ConfigKey as Key, Checksum};
use object_store::client::{HttpClient, HttpConnector};
use object_store::path::Path;
use object_store::{Certificate, ClientOptions, Error, ObjectStore, PutMode, PutPayload, RetryConfig};
use parking_lot::Mutex;

/// How long the bucket may be silent during a download or a small request.
const SILENCE_MAX: Duration = Duration::from_secs(60);
/// How long a large upload may take: a file of 32 MiB at 75 kbit/s. TCP detects a dead connection much earlier.
const UPLOAD_MAX: Duration = Duration::from_secs(3_600);
/// Uploads from this size on count as large.
const LARGE_BYTES: usize = 256 << 10;
/// Maximum length of the text of an error, in characters. A proxy can answer with a whole web page.
const ERROR_CHARS_MAX: usize = 1_000;

/// The clients of one S3 bucket. They stop sending checksums once the provider has rejected one.
pub struct Bucket {
    builders: Builders,
    clients: Mutex<Clients>,
}

struct Builders {
    name: String,
    settings: Vec<(Key, String)>,
    usual: AmazonS3Builder,
    large_uploads: AmazonS3Builder,
}

#[derive(Clone)]
struct Clients {
    usual: Arc<dyn ObjectStore>,
    large_uploads: Arc<dyn ObjectStore>,
    checksums: bool,
}

impl Bucket {
    /// Opens a bucket with the settings in these environment variables. Sends no request. With `allows_instance`, the
    /// role of this cloud machine replaces missing keys.
    pub fn open(name: &str, allows_instance: bool, variables: &[(String, String)]) -> Result<Bucket, String> {
        check_name(name)?;

        let mut settings = Vec::new();
        let mut options = ClientOptions::new();
        for (variable, value) in variables.iter().filter(|(name, value)| name.starts_with("AWS_") && !value.is_empty())
        {
            if variable == "AWS_CA_BUNDLE" {
                options = authorities(value)?.into_iter().fold(options, ClientOptions::with_root_certificate);
            } else if let Ok(key) = variable.to_ascii_lowercase().parse::<Key>() {
                check(key, variable, value)?;
                settings.push((key, value.clone()));
            }
        }

        let value = |key: Key| settings.iter().rfind(|(of, _)| *of == key).map(|(_, value)| value.as_str());
        let has_keys = value(Key::AccessKeyId).is_some() && value(Key::SecretAccessKey).is_some();
        // Without keys, the library would ask the metadata service of a cloud machine. That needs the user's choice.
        if !allows_instance && !has_keys {
            return Err("set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or use the role of a cloud machine with \
                        --credentials instance"
                .to_owned());
        }

        if value(Key::S3Endpoint).or(value(Key::Endpoint)).is_some_and(|endpoint| endpoint.starts_with("http://")) {
            // With keys, no request uses TLS, so the machine needs no authorities.
            options = options.with_allow_http(true).with_no_system_certificates(has_keys);
        }

        // An error means that a provider is installed already.
        let _ = trivet_base::runtime::cryptography().install_default();
        let builder = |options| AmazonS3Builder::new().with_client_options(options);
        let usual = builder(options.clone().with_timeout_disabled().with_read_timeout(SILENCE_MAX));
        let large_uploads = builder(options.with_timeout(UPLOAD_MAX));
        Bucket::new(Builders { name: name.to_owned(), settings, usual, large_uploads })
    }

    /// Opens a bucket whose name and settings are checked. `http` finishes its HTTP clients. The caller retries failed
    /// requests.
    pub(crate) fn with_http(
        name: &str,
        settings: Vec<(Key, String)>,
        http: impl Fn(reqwest::ClientBuilder) -> Result<reqwest::Client, String>,
    ) -> Result<Bucket, String> {
        let once = RetryConfig { max_retries: 0, ..RetryConfig::default() };
        let builder = |client| AmazonS3Builder::new().with_http_connector(Connector(client)).with_retry(once.clone());

        let usual = builder(http(reqwest::Client::builder().read_timeout(SILENCE_MAX))?);
        let large_uploads = builder(http(reqwest::Client::builder().timeout(UPLOAD_MAX))?);
        Bucket::new(Builders { name: name.to_owned(), settings, usual, large_uploads })
    }

    fn new(builders: Builders) -> Result<Bucket, String> {
        Ok(Bucket { clients: Mutex::new(builders.build(true)?), builders })
    }

    /// The client for all requests except uploads.
    pub fn store(&self) -> Arc<dyn ObjectStore> {
        self.clients.lock().usual.clone()
    }

    /// Uploads a file.
    pub async fn put(&self, path: &Path, content: PutPayload, mode: PutMode) -> object_store::Result<()> {
        let clients = self.clients.lock().clone();
        let Err(error) = clients.put(path, content.clone(), mode.clone()).await else { return Ok(()) };

        // The library has the status of a response only in the text of its error.
        let is_rejected =
            ["400 Bad Request", "501 Not Implemented"].iter().any(|status| explain(&error).contains(status));
        if clients.checksums
            && is_rejected
            && let Ok(plain) = self.builders.build(false)
            && let answer @ (Ok(()) | Err(Error::AlreadyExists { .. })) = plain.put(path, content, mode).await
        {
            *self.clients.lock() = plain;
            return answer;
        }
        Err(error)
    }
}

impl Builders {
    fn build(&self, checksums: bool) -> Result<Clients, String> {
        let Builders { name, settings, usual, large_uploads } = self;
        let build = |builder: &AmazonS3Builder| -> Result<Arc<dyn ObjectStore>, String> {
            let mut builder = builder.clone().with_disable_bulk_delete(true);
            if checksums {
                builder = builder.with_checksum_algorithm(Checksum::SHA256);
            }

            let builder = settings.iter().fold(builder, |builder, (key, value)| builder.with_config(*key, value));
            Ok(Arc::new(builder.with_bucket_name(name).build().map_err(|error| explain(&error))?))
        };

        Ok(Clients { usual: build(usual)?, large_uploads: build(large_uploads)?, checksums })
    }
}

impl Clients {
    async fn put(&self, path: &Path, content: PutPayload, mode: PutMode) -> object_store::Result<()> {
        let store = if content.content_length() < LARGE_BYTES { &self.usual } else { &self.large_uploads };
        store.put_opts(path, content, mode.into()).await.map(|_| ())
    }
}

/// Gives the library a finished HTTP client.
#[derive(Debug)]
struct Connector(reqwest::Client);

impl HttpConnector for Connector {
    fn connect(&self, _: &ClientOptions) -> object_store::Result<HttpClient> {
        Ok(HttpClient::new(self.0.clone()))
    }
}

/// Checks the name of a bucket.
pub(crate) fn check_name(name: &str) -> Result<(), &'static str> {
    is_plain(name).then_some(()).ok_or("the name of a bucket consists of letters, digits, '.', '-' and '_'")
}

fn is_plain(name: &str) -> bool {
    !name.is_empty() && name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b".-_".contains(&byte))
}

/// Refuses the values on which the library panics when it builds a request. Errors never repeat a secret.
pub(crate) fn check(key: Key, variable: &str, value: &str) -> Result<(), String> {
    let is_one_word = value.bytes().all(|byte| byte.is_ascii_graphic());
    let is_url = || {
        let has_scheme = value.starts_with("https://") || value.starts_with("http://");
        let is_safe = value.bytes().all(|byte| byte.is_ascii_alphanumeric() || b":/.-_~%[]@".contains(&byte));
        has_scheme && is_safe && reqwest::Url::parse(value).is_ok_and(|url| url.has_host())
    };

    match key {
        Key::Endpoint | Key::S3Endpoint if !is_url() => {
            Err(format!("{variable} is not a URL: write it like https://s3.example.org or http://10.0.0.5:9000"))
        }
        Key::Region | Key::DefaultRegion if !is_plain(value) => {
            Err(format!("{variable} is not the name of a region: write it like eu-central-1"))
        }
        Key::AccessKeyId | Key::Token if !is_one_word => {
            Err(format!("{variable} contains a blank, a line break or another special character: remove it"))
        }
        _ => Ok(()),
    }
}

/// Reads the certificates of private authorities.
fn authorities(file: &str) -> Result<Vec<Certificate>, String> {
    let cannot = |why: String| format!("cannot use the certificates of AWS_CA_BUNDLE: {why}");
    let found = trivet_wire::pem::certificates(file.as_ref()).map_err(|error| cannot(error.message))?;
    found.iter().map(|der| Certificate::from_der(der).map_err(|error| cannot(explain(&error)))).collect()
}

/// The text of an error with all its causes, and the remedy if it is known.
pub fn explain(error: &dyn std::error::Error) -> String {
    let mut text: String = error.to_string().chars().take(ERROR_CHARS_MAX).collect();
    let whole = error.to_string();
    for cause in std::iter::successors(error.source(), |cause| cause.source()).map(ToString::to_string) {
        if !whole.contains(&cause) && !text.contains(&cause) {
            text.push_str(": ");
            text.extend(cause.chars().take(ERROR_CHARS_MAX));
        }
    }

    if text.contains("UnknownIssuer") || text.contains("No CA certificates") {
        text.push_str(
            "; install the package ca-certificates, or set AWS_CA_BUNDLE to the file with the certificate of the \
             bucket's authority",
        );
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    fn refusal(bucket: &str, variable: &str, value: &str) -> Option<String> {
        let variables = [
            ("AWS_ACCESS_KEY_ID", "test"),
            ("AWS_SECRET_ACCESS_KEY", "test"),
            ("AWS_ENDPOINT", "http://127.0.0.1:9"),
            (variable, value),
        ];
        let variables = variables.map(|(name, value)| (name.to_owned(), value.to_owned()));
        Bucket::open(bucket, false, &variables).err()
    }

    #[test]
    fn wrong_settings_are_refused_before_the_first_request() {
        assert_eq!(refusal("b", "AWS_REGION", "eu-1"), None);
        assert_eq!(refusal("b", "AWS_SESSION_TOKEN", ""), None, "an empty variable counts as unset");
        assert!(refusal("a b", "AWS_REGION", "eu-1").is_some_and(|why| why.contains("name of a bucket")));
        for (variable, value) in [
            ("AWS_ENDPOINT", "127.0.0.1:9000"),
            ("AWS_ENDPOINT", "localhost:9000"),
            ("AWS_ENDPOINT_URL", "http://"),
            ("AWS_ENDPOINT_URL_S3", "http://127.0.0.1:9000/a b"),
            ("AWS_REGION", "eu 1"),
            ("AWS_ACCESS_KEY_ID", "secret\n"),
            ("AWS_CA_BUNDLE", "/dev/null"),
        ] {
            let why = refusal("b", variable, value).unwrap_or_default();
            assert!(why.contains(variable) && !why.contains("secret"), "{variable}={value}: {why}");
        }
    }

    #[test]
    fn an_error_shows_its_causes_and_the_remedy() {
        #[derive(Debug)]
        struct Sending(std::io::Error);
        impl std::fmt::Display for Sending {
            fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
                out.write_str("error sending request")
            }
        }
        impl std::error::Error for Sending {
            fn source(&self) -> Option<&(dyn std::error::Error + 'static)> {
                Some(&self.0)
            }
        }
        let text = explain(&Sending(std::io::Error::other("invalid peer certificate: UnknownIssuer")));
        assert!(text.starts_with("error sending request: invalid peer certificate"), "{text}");
        assert!(text.contains("AWS_CA_BUNDLE"), "{text}");
    }
}
