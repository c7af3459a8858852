//! Tests of the connections file. They send no request.

use std::fs;

use tempfile::TempDir;
use trivet_base::types::ConnectionKind;

use super::*;

const HOOK: &str = "url = 'https://127.0.0.1/hunter2?hunter2'\nsecret_file = 'hunter2'\ntables = ['t']\n";
const BUCKET: &str = "url = 's3://b/hunter2/'\nregion = 'eu-1'\ntables = ['t']\n";
const CLUSTER: &str = "url = 'trivet://127.0.0.1:1'\ntoken_file = 'hunter2'\n";
const FILES: &str = "url = 'file:///hunter2'\ntables = ['t']\n";

fn read(folder: &TempDir, text: impl AsRef<[u8]>) -> Result<Connections> {
    fs::write(folder.path().join("c.toml"), text).unwrap();
    Connections::read(&folder.path().join("c.toml"))
}

#[test]
fn a_file_from_any_editor_permits_only_its_own_connections_and_tables() {
    let folder = TempDir::new().unwrap();
    let text = format!("[a]\n{HOOK}[b]\n{FILES}[c]\n{BUCKET}credentials = 'instance'\n");
    let connections = read(&folder, &text).unwrap();
    assert_eq!(read(&folder, format!("\u{feff}{}", text.replace('\n', "\r\n"))).unwrap(), connections);
    assert_ne!(read(&folder, text.replace('?', "?x")).unwrap(), connections);
    assert_eq!(read(&folder, "").unwrap(), Connections::default());
    let kinds: Vec<_> = connections.offer().connections.values().map(|it| it.kind).collect();
    assert_eq!(kinds, [ConnectionKind::Webhook, ConnectionKind::Files, ConnectionKind::S3]);
    assert!(!format!("{connections:?}").contains("hunter2"));
    for (table, connection, is_permitted) in [("t", "a", true), ("u", "a", false), ("t", "d", false)] {
        let link = toml::from_str(&format!("from.table = '{table}'\nto.connection = '{connection}'")).unwrap();
        assert_eq!(connections.for_link(&link).is_ok(), is_permitted, "{link:?}");
    }
}

#[test]
fn a_database_without_tables_permits_no_link() {
    let link = toml::from_str("from.connections = ['a']\ntables.t = { from = 's.t', key = '{id}' }").unwrap();
    for tables in ["", "tables = []"] {
        let connections = Connections::parse(&format!("[a]\nurl = 'mysql://u@127.0.0.1'\n{tables}")).unwrap();
        assert!(connections.for_link(&link).unwrap_err().message.contains("add it to `tables`"));
    }
}

#[test]
fn errors_name_the_mistake_and_repeat_no_value() {
    let folder = TempDir::new().unwrap();
    for (fields, words) in [
        (format!("{HOOK}token_file = hunter2"), "line 5 is not valid TOML"),
        (format!("{HOOK}secret = 'hunter2'"), "unknown field `secret`"),
        (format!("{HOOK}hunter2 = 1"), "unknown field for"),
        (format!("{HOOK}region = 'hunter2'"), "`region` for a webhook"),
        (format!("{HOOK}timeout = 'hunter2'"), "`timeout`"),
        (format!("{HOOK}timeout = '0s'"), "`timeout`"),
        (format!("{HOOK}allow_http = 'hunter2'"), "true or false"),
        (format!("{HOOK}ca_file = ['hunter2']"), "`ca_file` must be a text"),
        (format!("{HOOK}['https://hunter2']"), "short name"),
        (HOOK.replace("https", "HTTP"), "allow_http = true"),
        (HOOK.replace("https", "ftp"), "names no webhook"),
        (HOOK.replace("https://", ""), "not a URL"),
        (HOOK.replace("//", "//hunter2@"), "user or a password"),
        (HOOK.replace("//", "//:hunter2@"), "user or a password"),
        (HOOK.replace("secret_file", "token_file"), "`secret_file` is missing"),
        (HOOK.replace("'t'", ""), "`tables`"),
        (HOOK.replace("'t'", "'hunter2*'"), "`tables`"),
        (HOOK.replace("'t'", &"'t',".repeat(1_001)), "`tables`"),
        (format!("{FILES}secret_file = 'hunter2'"), "for a directory"),
        (FILES.replace("///", "//out/"), "file:///"),
        (FILES.replace("///", ""), "not a URL"),
        ("url = 'mysql://u@hunter2'\nverify_name = false".to_owned(), "set `ca_file`"),
        (BUCKET.to_owned(), "set either"),
        (BUCKET.replace("region", "#"), "`region` is missing"),
        (BUCKET.replace("b/", "b/a//"), "invalid prefix"),
        (format!("{BUCKET}access_key_id = 'hunter2'"), "set either"),
        (format!("{BUCKET}access_key_id = 'hunter2 '"), "`access_key_id` contains"),
        (format!("{BUCKET}credentials = 'instance'\nsecret_file = 'hunter2'"), "set either"),
        (format!("{BUCKET}endpoint = 'http://127.0.0.1/hunter2'"), "allow_http = true"),
        (format!("{BUCKET}endpoint = 'https://a:hunter2@127.0.0.1'"), "user or a password"),
        (format!("{BUCKET}endpoint = 'https://127.0.0.1?hunter2'"), "`endpoint` is not a URL"),
        (CLUSTER.to_owned(), "`ca_file` is missing"),
        (CLUSTER.replace(":1", ":1/hunter2"), "like trivet://HOST:7401"),
        (format!("{CLUSTER}tls = false"), "`token_file` needs TLS"),
        (format!("{CLUSTER}tables = ['t']"), "`tables` for a Trivet cluster"),
        (format!("{CLUSTER}endpoints = ['hunter2']"), "`endpoints` must list"),
        (format!("{CLUSTER}ca_file = 'a'\nnode_name = 'hunter2 '"), "`node_name`"),
        (String::new(), "`url` is missing"),
        ((0..CONNECTIONS_MAX).map(|n| format!("[c{n}]\n")).collect(), "more than 256"),
        ("#".repeat(FILE_BYTES_MAX as usize), "larger than 256 KiB"),
    ] {
        let why = read(&folder, format!("[a]\n{fields}")).expect_err(words).message;
        assert!(why.contains(words) && !why.contains("hunter2"), "{words}: {why}");
    }
    assert!(read(&folder, HOOK).unwrap_err().message.contains("belongs to no connection"));
    assert!(read(&folder, b"\xff\xfe").unwrap_err().message.contains("UTF-8"));
}

#[cfg(feature = "kafka")]
#[test]
fn a_connection_to_kafka_lists_its_brokers_and_has_a_whole_login() {
    let folder = TempDir::new().unwrap();
    let read = |url: &str, more: &str| read(&folder, format!("[a]\nurl = 'kafka://{url}'\ntables = ['t']\n{more}"));
    let found = read("a%40b@One:1", "brokers = ['[::1]:2', 'one:1']\npassword_file = 'p'\nsasl = 'plain'").unwrap();
    let ConnectionTarget::Kafka(kafka) = &found.systems["a"].target else { panic!("{found:?}") };
    assert_eq!(kafka.brokers, [("::1".to_owned(), 2), ("one".to_owned(), 1)].into());
    assert_eq!((kafka.user.as_deref(), kafka.mechanism, kafka.uses_tls), (Some("a@b"), "PLAIN", true));
    for (url, more, words) in [
        ("hunter2", "", "kafka://HOST:9092"),
        ("a,hunter2:1", "", "`brokers`"),
        ("a:1/hunter2", "", "kafka://HOST:9092"),
        ("u:hunter2@a:1", "", "contains a password"),
        ("hunter2@a:1", "", "a login needs"),
        ("a:1", "password_file = 'hunter2'", "a login needs"),
        ("a:1", "sasl = 'plain'", "a login needs"),
        ("u@a:1", "password_file = 'p'\nsasl = 'hunter2'", "`sasl` must"),
        ("a:1", "brokers = 'hunter2:1'", "`brokers` must"),
        ("a:1", "brokers = ['*.hunter2:1']", "`brokers` must"),
        ("a:1", "brokers = ['u:hunter2@b:1']", "`brokers` must"),
        ("a:1", "tls = false\nca_file = 'hunter2'", "no effect"),
    ] {
        let why = read(url, more).expect_err(words).message;
        assert!(why.contains(words) && !why.contains("hunter2"), "{words}: {why}");
    }
}
