//! What a connection permits: brokers, TLS, logins and topics. All listeners belong to the test.

use std::io::ErrorKind;
use std::path::Path;
use std::sync::Arc;

use rdkafka::types::RDKafkaRespErr;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use tokio::net::{TcpListener, TcpStream};
use tokio_rustls::TlsAcceptor;

use super::case::{Case, run_all, sink, source};
use super::mock::Mock;
use crate::harness::{binary, finish};

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice kafka"]
async fn a_link_reaches_only_what_its_connection_permits() {
    run_all(&[
        ("moved", a_running_link_does_not_follow_a_broker_to_an_unlisted_address),
        ("unlisted", an_unlisted_broker_gets_no_connection),
        ("missing", no_link_creates_its_topic),
        ("denied", a_missing_right_is_named),
        ("secure", tls_verifies_the_authority_and_the_name),
    ])
    .await;
}

/// Checks both directions with this connection. They must fail with these words, or else succeed.
#[track_caller]
fn check(case: &Case<'_>, connection: &str, words: Option<&str>) {
    let Case { site, name, .. } = case;
    site.write(&format!("{name}.connections"), connection);
    for definition in [source(name, name), sink(name)] {
        site.write(&format!("{name}.toml"), &definition);
        let found = site.run(&format!("link check {name}.toml --connections {name}.connections"));
        assert!((found.code == 0) == words.is_none() && found.said().contains(words.unwrap_or("works")), "{found:?}");
        assert!(!found.said().contains("hunter2"), "{found:?}");
    }
}

/// Lets the mock advertise a listener that must get no connection during the steps.
fn with_unlisted(mock: &Mock, broker: i32, steps: impl FnOnce()) {
    let listener = std::net::TcpListener::bind("127.0.0.1:0").expect("a port");
    listener.set_nonblocking(true).expect("an option");
    mock.advertise(broker, "127.0.0.1", listener.local_addr().expect("an address").port());
    steps();
    assert_eq!(listener.accept().map(drop).map_err(|error| error.kind()), Err(ErrorKind::WouldBlock));
}

fn a_running_link_does_not_follow_a_broker_to_an_unlisted_address(case: &Case<'_>, mock: &Mock) {
    mock.create(1);
    case.follow("");
    case.has("");
    with_unlisted(mock, 1, || {
        case.reports("`brokers`", false);
        case.run("link pause @");
    });
}

fn an_unlisted_broker_gets_no_connection(case: &Case<'_>, _: &Mock) {
    for broker in [1, 2] {
        let mock = Mock::start(2);
        mock.create(4);
        let connection = mock.connection(case.name);
        check(case, &connection, None);
        with_unlisted(&mock, broker, || check(case, &connection, Some("brokers = [")));
    }
}

fn no_link_creates_its_topic(case: &Case<'_>, mock: &Mock) {
    check(case, &mock.connection(case.name), Some("does not exist"));
    case.site.create(&sink(case.name));
    case.reports("does not exist", true);
    // This fails if the topic exists.
    mock.create(1);
    case.run("link resume @");
    case.settles(&[]);
}

fn a_missing_right_is_named(case: &Case<'_>, mock: &Mock) {
    mock.create(1);
    // The mock has no SASL, and the link must not continue without it.
    case.site.write("password", "hunter2");
    let with_login = mock.connection(case.name).replace("://", "://user@") + "password_file = 'password'";
    check(case, &with_login, Some("login"));
    mock.fail_topic(RDKafkaRespErr::RD_KAFKA_RESP_ERR_TOPIC_AUTHORIZATION_FAILED);
    check(case, &mock.connection(case.name), Some("grant the user"));
}

fn tls_verifies_the_authority_and_the_name(case: &Case<'_>, mock: &Mock) {
    let (root, plain) = (case.site.cluster.root(), mock.addresses().remove(0));
    for line in ["cert ca --out ca", "cert node --ca ca --host 127.0.0.1 --out broker"] {
        finish(binary().args(line.split(' ')).current_dir(root)).ok();
    }
    mock.create(1);
    for (host, more, words) in [
        ("127.0.0.1", "ca_file = 'broker/ca.crt'", None),
        ("127.0.0.1", "", Some("TLS has failed")),
        ("127.0.0.2", "ca_file = 'broker/ca.crt'", Some("TLS has failed")),
        ("127.0.0.1", "ca_file = 'broker/tls.key'", Some("PEM format")),
    ] {
        let port = case.runtime.block_on(start_tls_proxy(host, &root.join("broker"), plain.clone()));
        mock.advertise(1, host, port);
        check(case, &format!("[secure]\nurl = 'kafka://{host}:{port}'\ntables = ['secure']\n{more}"), words);
    }
}

/// Puts TLS in front of a broker, and returns its port.
async fn start_tls_proxy(host: &str, files: &Path, broker: String) -> u16 {
    let certificate = CertificateDer::from_pem_file(files.join("tls.crt")).expect("a certificate");
    let key = PrivateKeyDer::from_pem_file(files.join("tls.key")).expect("a key");
    let settings = rustls::ServerConfig::builder_with_provider(trivet_base::runtime::cryptography().into());
    let settings = settings.with_safe_default_protocol_versions().expect("versions").with_no_client_auth();
    let acceptor = TlsAcceptor::from(Arc::new(settings.with_single_cert(vec![certificate], key).expect("a pair")));
    let listener = TcpListener::bind((host, 0)).await.expect("a port");
    let port = listener.local_addr().expect("an address").port();
    tokio::spawn(async move {
        while let Ok((client, _)) = listener.accept().await {
            let (client, broker) = (acceptor.accept(client), TcpStream::connect(broker.clone()));
            tokio::spawn(async { tokio::io::copy_bidirectional(&mut client.await?, &mut broker.await?).await });
        }
    });
    port
}
