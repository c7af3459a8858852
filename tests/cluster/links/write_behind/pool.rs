//! Write-behind through PgBouncer.

use std::os::unix::fs::PermissionsExt;
use std::process::{Child, Command, Stdio};

use tempfile::TempDir;

use super::{Engine, Shop, plain};
use crate::harness::{eventually, free_port};
use crate::links::servers::Server;

/// A pool with the default settings, among them session mode.
struct Pool {
    port: u16,
    process: Child,
    _directory: TempDir,
}

impl Pool {
    /// Returns `None` if PgBouncer is not installed.
    async fn start(server: &Server) -> Option<Pool> {
        let cache =
            std::env::var("XDG_CACHE_HOME").or_else(|_| std::env::var("HOME").map(|home| home + "/.cache")).ok()?;
        let directory = tempfile::tempdir().expect("a directory");
        let port = free_port();
        let settings = format!(
            "[databases]\nshop = host=127.0.0.1 port={}\n[pgbouncer]\nlisten_addr = 127.0.0.1\nlisten_port = {port}\n\
             unix_socket_dir =\nauth_type = scram-sha-256\nauth_file = users\n",
            server.port
        );
        std::fs::write(directory.path().join("pool.ini"), settings).expect("written");
        std::fs::write(directory.path().join("users"), format!("\"writer\" \"{}\"\n", server.password()))
            .expect("written");
        std::fs::set_permissions(directory.path(), PermissionsExt::from_mode(0o755)).expect("changed");

        // PgBouncer refuses to run as root.
        let mut command = Command::new("pgbouncer");
        command.env("PATH", format!("/usr/sbin:{cache}/trivet/tools/usr/sbin")).current_dir(directory.path());
        command.args(rustix::process::geteuid().is_root().then_some("--user=nobody"));
        let process = command.arg("pool.ini").stderr(Stdio::null()).spawn().ok()?;
        let pool = Pool { port, process, _directory: directory };

        eventually("the pool listens", || tokio::net::TcpStream::connect(("127.0.0.1", port))).await;
        Some(pool)
    }
}

impl Drop for Pool {
    fn drop(&mut self) {
        let _ = self.process.kill();
        let _ = self.process.wait();
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice databases"]
async fn instants_reach_postgres_through_pgbouncer() {
    let Some(shop) = Shop::start(Engine::Postgres, &["checked", "types"]).await else { return };
    let Some(pool) = Pool::start(&shop.server).await else {
        return println!("skipped: links through PgBouncer (it needs pgbouncer)");
    };
    let direct = shop.server.connection_as("writer", "pool", &["types"]);
    shop.site
        .write("connections.toml", &direct.replace(&format!(":{}/", shop.server.port), &format!(":{}/", pool.port)));
    shop.site.offers("first", "pool").await;

    let link = plain("types").replace("'db'", "'pool'");
    shop.server.sql("CREATE TABLE types (id INT PRIMARY KEY, at TIMESTAMPTZ, took INTERVAL)").await;
    shop.put("types", "1", r#"{"at": "2030-01-31T12:00:00Z", "took": "PT2H"}"#).await;
    shop.site.check(&link).ok();
    shop.site.create(&link).ok();
    shop.assert_letters("types", &[]).await;
    assert_eq!(shop.shown("SELECT * FROM types").await, "1,2030-01-31 20:00:00+08,02:00:00");
}
