//! The kinds of connections, and their settings. No type here has `Debug`, because a URL may contain a token.

use std::ops::RangeInclusive;
use std::path::PathBuf;
use std::time::Duration;

use object_store::aws::AmazonS3ConfigKey as Key;
use object_store::path::Path;
use reqwest::Url;
use trivet_base::types::{ConnectionKind, parse_duration};

use super::database::Database;
use super::fields::ConnectionFields;
use super::secrets::SecretFiles;
use crate::bucket;

/// The default of `timeout`, and the allowed values.
const TIMEOUT_DEFAULT: Duration = Duration::from_secs(10);
const TIMEOUTS: RangeInclusive<Duration> = Duration::from_millis(10)..=Duration::from_secs(600);

/// The system behind a connection.
#[derive(Clone, PartialEq, Eq)]
pub enum ConnectionTarget {
    /// An HTTP server.
    Webhook(Webhook),
    /// A directory on the runner's machine.
    Files(PathBuf),
    /// A folder in an S3 bucket.
    S3(S3),
    /// MySQL or MariaDB.
    Mysql(Database),
    /// A PostgreSQL database, as a source or a sink.
    Postgres(Database),
    /// The brokers of one Kafka cluster.
    #[cfg(feature = "kafka")]
    Kafka(super::Kafka),
}

/// The settings of a webhook.
#[derive(Clone, PartialEq, Eq)]
pub struct Webhook {
    /// The address of the receiver.
    pub url: Url,
    /// How long one request may take.
    pub timeout: Duration,
    /// The secret signs the requests.
    pub files: SecretFiles,
}

/// The settings of a bucket.
#[derive(Clone, PartialEq, Eq)]
pub struct S3 {
    /// The name of the bucket.
    pub bucket: String,
    /// The folder in the bucket.
    pub prefix: Path,
    /// The region, and the endpoint and the id of the key if there are any.
    pub settings: Vec<(Key, String)>,
    /// Whether requests use TLS.
    pub uses_tls: bool,
    /// The secret is the access key. It is missing only with `credentials = "instance"`.
    pub files: SecretFiles,
}

impl ConnectionTarget {
    /// The kind of system.
    pub fn kind(&self) -> ConnectionKind {
        match self {
            ConnectionTarget::Webhook(_) => ConnectionKind::Webhook,
            ConnectionTarget::Files(_) => ConnectionKind::Files,
            ConnectionTarget::S3(_) => ConnectionKind::S3,
            ConnectionTarget::Mysql(_) => ConnectionKind::Mysql,
            ConnectionTarget::Postgres(_) => ConnectionKind::Postgres,
            #[cfg(feature = "kafka")]
            ConnectionTarget::Kafka(_) => ConnectionKind::Kafka,
        }
    }

    pub(super) fn parse(fields: &ConnectionFields<'_>) -> Result<ConnectionTarget, String> {
        let forms = "begin it with https://, file:///, s3://, mysql://, postgres://, kafka:// or trivet://";
        let url = fields.url("url")?.ok_or_else(|| format!("`url` is missing: {forms}"))?;
        let is_folder = url.query().is_none() && url.fragment().is_none() && url.port().is_none();

        match (url.scheme(), url.to_file_path()) {
            ("https" | "http", _) => webhook(url, fields).map(ConnectionTarget::Webhook),
            ("mysql" | "mariadb", _) => Database::parse(&url, 3306, fields).map(ConnectionTarget::Mysql),
            ("postgres" | "postgresql", _) => Database::parse(&url, 5432, fields).map(ConnectionTarget::Postgres),
            #[cfg(feature = "kafka")]
            ("kafka", _) => super::Kafka::parse(&url, fields).map(ConnectionTarget::Kafka),
            #[cfg(not(feature = "kafka"))]
            ("kafka", _) => Err("this build lacks Kafka: use the Debian package or the container, or build with \
                                 `cluster/up --kafka` or `cargo build --release --features kafka`"
                .into()),
            ("s3", _) if is_folder => s3(&url, fields).map(ConnectionTarget::S3),
            ("file", Ok(directory)) if is_folder => {
                fields.only("a directory", &["url", "tables"]).map(|()| ConnectionTarget::Files(directory))
            }
            _ => Err(format!("`url` names no webhook, directory, bucket, database, broker or cluster: {forms}")),
        }
    }
}

fn webhook(url: Url, fields: &ConnectionFields<'_>) -> Result<Webhook, String> {
    let known =
        ["url", "tables", "secret_file", "second_secret_file", "token_file", "ca_file", "timeout", "allow_http"];
    fields.only("a webhook", &known)?;
    let files = fields.secret_files()?;
    if files.secret.is_none() {
        return Err("`secret_file` is missing: name a file with the secret that signs the requests".into());
    }

    let timeout = fields.text("timeout")?.map_or(Ok(TIMEOUT_DEFAULT), parse_duration).ok();
    let timeout = timeout.filter(|timeout| TIMEOUTS.contains(timeout));
    Ok(Webhook { url, files, timeout: timeout.ok_or("`timeout` must lie between 10ms and 10m, such as \"10s\"")? })
}

fn s3(url: &Url, fields: &ConnectionFields<'_>) -> Result<S3, String> {
    let known =
        ["url", "tables", "region", "endpoint", "access_key_id", "secret_file", "credentials", "ca_file", "allow_http"];
    fields.only("a bucket", &known)?;

    let name = url.host_str().unwrap_or_default();
    bucket::check_name(name)?;
    let prefix = Path::from_url_path(url.path()).map_err(|_| "`url` has an invalid prefix: write it like a/b")?;
    let uses_tls = fields.url("endpoint")?.is_none_or(|endpoint| endpoint.scheme() != "http");

    fields.text("region")?.ok_or("`region` is missing: write it like eu-central-1")?;
    let mut settings = Vec::new();
    for (field, key) in [("region", Key::Region), ("endpoint", Key::Endpoint), ("access_key_id", Key::AccessKeyId)] {
        if let Some(value) = fields.text(field)? {
            bucket::check(key, &format!("`{field}`"), value)?;
            settings.push((key, value.to_owned()));
        }
    }

    let files = fields.secret_files()?;
    // Without keys, the library asks the metadata service of a cloud machine. That needs the operator's choice.
    match (fields.text("credentials")?, fields.text("access_key_id")?, &files.secret) {
        (None, Some(_), Some(_)) | (Some("instance"), None, None) => {
            Ok(S3 { bucket: name.to_owned(), prefix, settings, uses_tls, files })
        }
        _ => Err("set either `access_key_id` and `secret_file`, or `credentials = \"instance\"`".into()),
    }
}
