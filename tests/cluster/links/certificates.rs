//! Databases with certificates that no public authority would issue.

use std::process::Command;

use super::servers::{Engine, Options, Server};
use super::site::Site;

const LINK: &str =
    "[links.t]\nfrom = { connections = ['db'], tables = 'shop.t' }\nto = { table = 't', key = '{id}' }\n";

async fn start(engine: Engine, options: Options) -> Option<(Server, Site)> {
    let (server, site) = tokio::join!(Server::start_with(engine, options), Site::small());
    let server = server?;
    server.sql("CREATE TABLE t (id INT PRIMARY KEY)").await;
    if engine == Engine::Postgres {
        server.sql("ALTER TABLE t REPLICA IDENTITY FULL").await;
    }
    Some((server, site))
}

/// Creates a certificate for the server's key in the server's directory. Spaces separate the further arguments.
fn certify(server: &Server, file: &str, arguments: &str) {
    let mut command = Command::new("openssl");
    command.args(["req", "-x509", "-key", "server.key", "-subj", "/CN=database", "-out", file]);
    let output =
        command.args(arguments.split_whitespace()).current_dir(server.directory()).output().expect("openssl runs");
    assert!(output.status.success(), "{output:?}");
}

#[track_caller]
fn refuses(site: &Site, connection: &str, words: &str) {
    site.write("connections.toml", connection);
    let checked = site.check(LINK);
    assert!(checked.code != 0 && checked.said().contains(words), "{words}: {checked:?}");
}

/// The log has a connection of its own, so a change must arrive too.
async fn follows(server: &Server, site: &Site, connection: &str) {
    site.write("connections.toml", &format!("{connection}{}", server.connection("corrected", &["t"])));
    site.check(LINK).ok();
    site.offers("first", "corrected").await;
    site.create(LINK).ok();
    site.wait("t").ok();

    server.sql("INSERT INTO t VALUES (1)").await;
    site.wait("t").ok();
    site.run("get t 1").ok();
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice databases"]
async fn a_self_signed_certificate_of_postgres_is_its_own_ca_file() {
    let Some((mut server, site)) = start(Engine::Postgres, Options { tls: true, ..Options::default() }).await else {
        return;
    };
    certify(&server, "server.pem", "-addext basicConstraints=critical,CA:TRUE");
    server.restart().await;

    let connection = server.connection("db", &["t"]);
    refuses(&site, &connection, "set `ca_file` to that certificate");
    follows(&server, &site, &connection.replace("ca.pem", "server.pem")).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice databases"]
async fn without_verify_name_mariadb_must_still_have_the_right_authority() {
    let Some((mut server, site)) = start(Engine::Mariadb, Options { tls: true, ..Options::default() }).await else {
        return;
    };
    certify(&server, "server.pem", "-CA ca.pem -CAkey ca.key -addext basicConstraints=CA:FALSE");
    certify(&server, "other.pem", "");
    server.restart().await;

    let strict = server.connection("db", &["t"]);
    let lenient = format!("{strict}verify_name = false\n");
    refuses(&site, &strict, "`verify_name = false`");
    refuses(&site, &lenient.replace("ca.pem", "other.pem"), "unknown authority");
    follows(&server, &site, &lenient).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice versions"]
async fn the_authority_that_mysql_generates_needs_no_option() {
    let settings = ["auto_generate_certs=ON", "require_secure_transport=ON"].map(String::from).into();
    let Some((server, site)) = start(Engine::Mysql, Options { settings, ..Options::default() }).await else { return };

    let authority = format!("ca_file = '{}/data/ca.pem'", server.directory().display());
    let connection = server.connection("db", &["t"]).replace("tls = false", &authority);
    refuses(&site, &format!("{connection}verify_name = true\n"), "lists no host");
    follows(&server, &site, &connection).await;
}
