//! The settings of a connection to Kafka.

use std::collections::BTreeSet;

use percent_encoding::percent_decode_str;
use reqwest::Url;
use toml::Value;

use super::fields::ConnectionFields;
use super::secrets::SecretFiles;

/// Maximum number of further brokers.
const BROKERS_MAX: usize = 1_000;
/// The SASL mechanisms. The first one is the default.
const MECHANISMS: [&str; 3] = ["SCRAM-SHA-512", "SCRAM-SHA-256", "PLAIN"];

/// The settings of a Kafka cluster.
#[derive(Clone, PartialEq, Eq)]
pub struct Kafka {
    /// The brokers that a runner may reach. A host is in lower case, and has no brackets.
    pub brokers: BTreeSet<(String, u16)>,
    /// The user, if the brokers require a login.
    pub user: Option<String>,
    /// The SASL mechanism of the login.
    pub mechanism: &'static str,
    /// Whether the connection requires TLS with a verified name. Otherwise it uses no TLS.
    pub uses_tls: bool,
    /// The password, and the trusted authorities.
    pub files: SecretFiles,
}

impl Kafka {
    pub(super) fn parse(url: &Url, fields: &ConnectionFields<'_>) -> Result<Kafka, String> {
        fields.only("Kafka", &["url", "tables", "brokers", "password_file", "sasl", "ca_file", "tls"])?;
        let wrong = "write `url` like kafka://HOST:9092 or kafka://USER@HOST:9092, and list further hosts in `brokers`";
        let mut brokers = BTreeSet::from([address(url).ok_or(wrong)?]);
        if let Some(list) = fields.table.get("brokers") {
            let wrong = || format!("`brokers` must list up to {BROKERS_MAX} addresses, such as [\"kafka2:9092\"]");
            brokers.extend(addresses(list).ok_or_else(wrong)?);
        }

        let user = percent_decode_str(url.username()).decode_utf8().map_err(|_| wrong)?;
        let user = Some(user.into_owned()).filter(|user| !user.is_empty());
        let files = fields.secret_files()?;
        let sasl = fields.text("sasl")?;
        if user.is_some() != files.password.is_some() || (sasl.is_some() && user.is_none()) {
            return Err("a login needs both a user in `url` and `password_file`: add the missing part".into());
        }

        let mechanism = MECHANISMS.into_iter().find(|known| sasl.is_none_or(|name| name.eq_ignore_ascii_case(known)));
        let mechanism = mechanism.ok_or_else(|| format!("`sasl` must be one of {}", MECHANISMS.join(", ")))?;
        Ok(Kafka { brokers, user, mechanism, uses_tls: fields.uses_tls()?, files })
    }
}

fn addresses(list: &Value) -> Option<Vec<(String, u16)>> {
    let one = |value: &Value| {
        let text = value.as_str().filter(|text| !text.contains('@'))?;
        address(&Url::parse(&format!("kafka://{text}")).ok()?)
    };
    list.as_array().filter(|list| list.len() <= BROKERS_MAX)?.iter().map(one).collect()
}

fn address(url: &Url) -> Option<(String, u16)> {
    let host = url.host_str()?.trim_matches(['[', ']']).to_ascii_lowercase();
    // librdkafka would split a host at a comma.
    let is_plain = host.chars().all(|c| c.is_ascii_alphanumeric() || ".-_:".contains(c));
    let is_bare = matches!(url.path(), "" | "/") && url.query().is_none() && url.fragment().is_none();
    Some((host, url.port()?)).filter(|(host, port)| is_plain && is_bare && !host.is_empty() && *port != 0)
}
