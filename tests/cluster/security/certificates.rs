//! Renewed, expired, foreign and mismatched certificates.

use std::os::unix::fs::{MetadataExt, PermissionsExt};
use std::process::Command;
use std::sync::Arc;

use rustls::sign::{CertifiedKey, SingleCertAndKey};
use tokio::io::AsyncReadExt;
use trivet_client::{Client, Options, Tls};
use trivet_wire::pem::{Pem, provider};

use super::Secured;
use crate::harness::{Cluster, client_options, eventually, finish};
use crate::load::Load;

/// Waits until each node has loaded new certificates this many times.
async fn renewed(cluster: &Secured, times: usize) {
    for id in cluster.0.ids() {
        let count = || cluster.0.node(id).log_tail(usize::MAX).matches("using new certificates").count();
        eventually("the node reads its files", || async { (count() >= times).then_some(()).ok_or(id) }).await;
    }
}

/// Runs a command until it is refused with these words.
async fn refused_soon(cluster: &Secured, line: &str, words: &str) {
    let refused = || async {
        Some(cluster.run(line)).filter(|ended| ended.code != 7 || !ended.err.contains(words)).map_or(Ok(()), Err)
    };
    eventually(words, refused).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn certificates_and_their_authority_are_replaced_under_load_without_a_restart() {
    let cluster = Secured::prepare(Cluster::unstarted(3));
    cluster.refuses("cert node --ca ca --out tls", 1, "--force");
    cluster.run("cert node --ca ca --out tls --expires 1d --force").ok();
    let cluster = cluster.start();
    cluster.status_shows("CERTIFICATE_EXPIRES", true).await;
    cluster.admin("table create t --hash --shards 3");
    cluster.admin("user create app --role admin --no-password");
    for line in ["client app --ca ca --out app", "client app --ca ca --out old", "ca --out next"] {
        cluster.run(&format!("cert {line}")).ok();
    }
    let connect = async |name| {
        let options = Options { tls: Tls::with_certificate(cluster.path(name)).ok(), ..client_options() };
        Client::connect(&cluster.0.endpoints(), options).await.expect("connected")
    };
    let (load, old) = (Load::through(connect("app").await, "t", 2).await, connect("old").await.table("t"));
    old.get("k").await.expect("allowed");

    // First all trust both authorities, then all get new certificates, then all forget the old authority.
    let (next, both) = (cluster.read("next/ca.crt"), cluster.read("ca/ca.crt") + &cluster.read("next/ca.crt"));
    ["next", "app", "old", "tls"].iter().for_each(|name| cluster.write(&format!("{name}/ca.crt"), &both));
    renewed(&cluster, 1).await;
    cluster.run("cert node --ca next --out tls --force").ok();
    cluster.run("cert client app --ca next --out app --force").ok();
    renewed(&cluster, 2).await;
    cluster.status_shows("CERTIFICATE_EXPIRES", false).await;
    cluster.write("tls/ca.crt", &next);
    renewed(&cluster, 3).await;
    let closed =
        || async { old.get("k").await.err().filter(|error| error.message.contains("another authority")).ok_or(()) };
    eventually("the open connection of an old certificate is closed", closed).await;
    cluster.refuses("--ca ca cluster status", 7, "presents a certificate that comes from another authority");

    cluster.write("tls/tls.key", &cluster.read("app/tls.key"));
    eventually("the mismatch is reported", || async {
        let status = cluster.run("--cert app cluster status").said();
        let words = ["CERTIFICATE_REJECTED", "tls.key does not belong to tls.crt", "stays in use until"];
        if words.iter().all(|words| status.contains(words)) { Ok(()) } else { Err(status) }
    })
    .await;
    load.assert_flawless(50).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn expired_foreign_and_mismatched_certificates_are_refused_with_their_flaw() {
    let cluster = Secured::of(1);
    for line in [
        "client ana --ca ca --out ana",
        "node --ca ca --out expired --expires 1s",
        "node --ca ca --out mismatched",
        "node --ca ca --out cut",
        "ca --out other",
        "node --ca other --out foreign",
    ] {
        cluster.run(&format!("cert {line}")).ok();
    }
    cluster.write("foreign/ca.crt", &cluster.read("ca/ca.crt"));
    cluster.write("mismatched/tls.key", &cluster.read("ana/tls.key"));
    cluster.write("cut/tls.crt", &cluster.read("cut/tls.crt")[..200]);
    refused_soon(&cluster, "--cert expired table list", "the caller's certificate has expired").await;
    cluster.refuses("--cert foreign table list", 7, "the caller's certificate comes from another authority");
    cluster.refuses("--cert ana table list", 7, "there is no user ana");
    for (directory, words) in [
        ("expired", "tls.crt has expired"),
        ("foreign", "comes from another authority"),
        ("mismatched", "tls.key does not belong to tls.crt"),
        ("cut", "no complete certificate"),
        ("ana", "is for another purpose"),
        ("tls --set tls.name=other.trivet", "lacks the DNS name other.trivet"),
        ("nowhere", "No such file"),
    ] {
        cluster.refuses(
            &format!("serve --id 9 --data nine --listen 127.0.0.1:0 --http 127.0.0.1:0 --tls {directory}"),
            2,
            words,
        );
    }

    // Every client sees a node's certificate. It must be useless without its key.
    let read = |name| Pem::read(cluster.path("ca/ca.crt").as_ref(), Some(cluster.path(name).as_ref())).expect("valid");
    for (version, key) in rustls::ALL_VERSIONS.iter().flat_map(|version| [(version, "tls"), (version, "ana")]) {
        let copied = CertifiedKey::new(read("tls").chain().to_vec(), read(key).own.expect("a key").key.clone());
        let config = rustls::ClientConfig::builder_with_provider(provider()).with_protocol_versions(&[version]);
        let config = config.expect("a version").with_root_certificates(read("tls").roots);
        let connector = tokio_rustls::TlsConnector::from(Arc::new(
            config.with_client_cert_resolver(Arc::new(SingleCertAndKey::from(copied))),
        ));
        let stream = tokio::net::TcpStream::connect(cluster.0.node(1).address()).await.expect("the port is open");
        let first_byte =
            async { connector.connect("localhost".try_into().expect("a name"), stream).await?.read_u8().await };
        assert_eq!(first_byte.await.is_ok(), key == "tls", "{version:?} with the key of {key}");
    }

    // The node's own certificate expires while it runs. A new one repairs that.
    cluster.token("watcher", "viewer");
    cluster.run("cert node --ca ca --out tls --expires 20s --force").ok();
    refused_soon(&cluster, "--ca ca --token-file watcher table list", "presents a certificate that has expired").await;
    cluster.run("cert node --ca ca --out tls --force").ok();
    renewed(&cluster, 2).await;
    cluster.healthy();
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice tools"]
async fn rsa_certificates_from_openssl_work_with_an_intermediate_authority() {
    if Command::new("openssl").arg("version").output().is_err() {
        return println!("skipped: certificates from openssl, which is not installed");
    }
    let cluster = Secured::prepare(Cluster::unstarted(2));
    let openssl = |line: &str| finish(Command::new("openssl").current_dir(cluster.0.root()).args(line.split(' '))).ok();
    openssl("verify -x509_strict -purpose sslserver -CAfile ca/ca.crt tls/tls.crt");
    let issue = |name: &str, rest: &str| {
        openssl(&format!(
            "req -x509 -newkey rsa:2048 -nodes -subj /CN={name} -keyout {name}.key -out {name}.crt{rest}"
        ));
    };
    let leaf = " -CA middle.crt -CAkey middle.key -addext basicConstraints=CA:FALSE -addext subjectAltName=DNS:";
    issue("root", "");
    issue("middle", " -CA root.crt -CAkey root.key");
    issue("tls", &format!("{leaf}node.trivet -addext extendedKeyUsage=serverAuth,clientAuth"));
    issue("web", &format!("{leaf}*.trivet"));
    for name in ["tls", "web"] {
        std::fs::create_dir_all(cluster.path(name)).expect("a directory");
        // As an editor on Windows saves it.
        cluster
            .write(&format!("{name}/ca.crt"), &format!("\u{feff}{}", cluster.read("root.crt").replace('\n', "\r\n")));
        cluster
            .write(&format!("{name}/tls.crt"), &(cluster.read(&format!("{name}.crt")) + &cluster.read("middle.crt")));
        cluster.write(&format!("{name}/tls.key"), &cluster.read(&format!("{name}.key")));
    }
    cluster.start().refuses("--cert web table list", 7, "there is no user web");
}

/// Creates `DIRECTORY/NAME.crt` and `.key` with openssl. The options follow the name of the curve.
fn issue(cluster: &Secured, directory: &str, name: &str, options: &str) {
    std::fs::create_dir_all(cluster.path(directory)).expect("a directory");
    let line = format!(
        "req -x509 -config /dev/null -nodes -keyout {name}.key -out {name}.crt -newkey ec \
         -pkeyopt ec_paramgen_curve:{options}"
    );
    finish(Command::new("openssl").current_dir(cluster.path(directory)).args(line.split(' '))).ok();
}

const AUTHORITY: &str = "-addext basicConstraints=critical,CA:TRUE";
const LEAF: &str = "-subj /CN=node -days 90 -CA ca.crt -CAkey ca.key -addext subjectAltName=DNS:node.trivet";

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice tools"]
async fn new_keys_use_p256_and_work_with_an_authority_that_uses_p384() {
    if Command::new("openssl").arg("version").output().is_err() {
        return println!("skipped: certificates from openssl, which is not installed");
    }
    let cluster = Secured::prepare(Cluster::unstarted(1));
    issue(&cluster, "older", "ca", &format!("P-384 -subj /CN=authority {AUTHORITY}"));
    cluster.run("cert node --ca older --out tls --force").ok();
    cluster.run("cert client app --ca ca --out app").ok();
    for file in ["ca/ca.crt", "tls/tls.crt", "app/tls.crt"] {
        let shown = Command::new("openssl").args(["x509", "-text", "-in"]).arg(cluster.path(file)).output().unwrap();
        assert!(String::from_utf8_lossy(&shown.stdout).contains("NIST CURVE: P-256"), "{file}");
    }
    cluster.start().admin("table create t --hash");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice tools"]
async fn unsupported_certificates_and_authorities_are_explained() {
    if Command::new("openssl").arg("version").output().is_err() {
        return println!("skipped: certificates from openssl, which is not installed");
    }
    let cluster = Secured::prepare(Cluster::unstarted(1));
    for (directory, authority, leaf, words) in [
        ("key", "P-256", format!("P-521 {LEAF}"), "the type or size of the key is not supported"),
        ("signer", "P-521", format!("P-256 {LEAF}"), "has an unsupported signature"),
        ("hash", "P-384", format!("P-256 {LEAF} -sha512"), "has an unsupported signature"),
        ("leaf", "P-256", format!("P-256 {LEAF} {AUTHORITY}"), "is that of an authority"),
    ] {
        issue(&cluster, directory, "ca", &format!("{authority} -subj /CN=authority {AUTHORITY}"));
        issue(&cluster, directory, "tls", &leaf);
        cluster.refuses(&format!("serve --id 1 --data none --check-config --tls {directory}"), 2, words);
    }
    issue(&cluster, "repeats", "ca", &format!("P-256 -subj /DC=test/DC=shop/CN=authority {AUTHORITY}"));
    cluster.refuses("cert node --ca repeats --out useless", 1, "repeats a part");
    assert_eq!(cluster.read("useless/tls.crt"), "");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice tools"]
async fn a_node_warns_of_the_authority_in_use_and_its_console_can_have_a_certificate_of_its_own() {
    if ["openssl", "curl"].iter().any(|program| Command::new(program).arg("--help").output().is_err()) {
        return println!("skipped: certificates from openssl (they need openssl and curl)");
    }
    let mut cluster = Secured::prepare(Cluster::unstarted(1));
    issue(&cluster, "tls", "ca", &format!("P-256 -days 5 -subj /CN=old {AUTHORITY}"));
    issue(&cluster, "tls", "tls", &format!("P-256 {LEAF}"));
    cluster.write("tls/ca.crt", &(cluster.read("tls/ca.crt") + &cluster.read("ca/ca.crt")));
    issue(&cluster, "public", "ca", &format!("P-256 -subj /CN=public {AUTHORITY}"));
    let names =
        LEAF.replace("node.trivet", "console.test -addext extendedKeyUsage=serverAuth").replace("-days 90", "-days 9");
    issue(&cluster, "public", "tls", &format!("P-256 {names}"));
    let setting = format!("tls.console_dir={}", cluster.path("public"));
    cluster.0.node_mut(1).settings.push(setting);
    let cluster = cluster.start();
    cluster.status_shows("the authority of the certificate in", true).await;
    cluster.status_shows("the console's certificate in", true).await;
    cluster.refuses("table list", 7, "trust the ca.crt of the cluster (give --ca FILE)");
    cluster.refuses("--ca tls table list", 7, "run `trivet login`");

    let port = cluster.0.node(1).http;
    for (host, authority) in [("console.test", "public/ca.crt"), ("node.trivet", "tls/ca.crt")] {
        let mut curl = Command::new("curl");
        curl.args(["--noproxy", "*", "--cacert", &cluster.path(authority)]);
        curl.args(["--resolve", &format!("{host}:{port}:127.0.0.1"), &format!("https://{host}:{port}/livez")]);
        assert_eq!(finish(&mut curl).ok(), "ok\n");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_renewed_key_stays_readable_for_its_owner_and_group() {
    let cluster = Secured::prepare(Cluster::unstarted(1));
    let (path, old) = (cluster.path("tls/tls.key"), cluster.read("tls/tls.key"));
    // Only root can give the file to another user.
    let _ = std::os::unix::fs::chown(&path, Some(65_534), Some(65_534));
    std::fs::set_permissions(&path, PermissionsExt::from_mode(0o640)).expect("a mode");
    let access = || std::fs::metadata(&path).map(|file| (file.uid(), file.gid(), file.mode())).expect("a key");
    let before = access();
    cluster.run("cert node --ca ca --out tls --force").ok();
    assert_ne!(cluster.read("tls/tls.key"), old);
    assert_eq!(access(), before);
}
