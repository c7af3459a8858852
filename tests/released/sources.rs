//! Links that feed several tables from MariaDB and PostgreSQL: their rows, views, dead letters and positions last.

use std::path::{Path, PathBuf};

use crate::archive::Stored;
use crate::binary::previous_binary;
use crate::dialogue::{assert_same, converse};
use crate::harness::binary_path;
use crate::levels::await_migration;
use crate::record::{newest, recording, releases_with};
use crate::runner::Runner;
use crate::servers::{Engine, Server};

/// Data directory of the stopped node. It lacks the files of the databases, which depend on their versions.
const ARCHIVE: &str = "sources.tar.gz";
/// The databases, with the names of their connections and links.
const ENGINES: [(Engine, &str); 2] = [(Engine::Mariadb, "mariadb"), (Engine::Postgres, "postgres")];
/// The first bytes of a block that zstd has compressed.
const ZSTD_MAGIC: [u8; 4] = [0x28, 0xb5, 0x2f, 0xfd];
/// Each restart adds a table file, and eight files start a compaction.
const RESTARTS_MAX: usize = 32;

/// Starts the databases, and makes them known to runners and dialogues in `root`. `None` if one is not installed.
async fn start_databases(root: &Path) -> Option<Vec<Server>> {
    let mut servers = Vec::new();
    let mut connections = String::new();
    for (engine, name) in ENGINES {
        let server = Server::start(engine).await?;
        connections += &server.connection(name, &[&format!("{name}_orders"), &format!("{name}_items")]);
        std::os::unix::fs::symlink(server.directory(), root.join(name)).expect("a link to the database's directory");
        servers.push(server);
    }

    std::fs::write(root.join("connections.toml"), connections).expect("written");
    Some(servers)
}

/// Starts the node and its runner with this binary.
async fn start(stored: &mut Stored, program: PathBuf) -> Runner {
    stored.cluster.node_mut(1).program = program;
    stored.start();
    stored.cluster.healthy().await;
    Runner::start(&stored.cluster, 1).await
}

/// Lets a node and a runner of this binary copy the databases, and stops both.
async fn fill(stored: &mut Stored, program: PathBuf) {
    let runner = start(stored, program).await;
    stored.run_script("fill-sources", "linked");
    runner.stop();

    stored.run_script("fill-sources", "unsent");
    stored.stop();
}

/// Continues the links of the stopped node with the binary under test.
async fn continue_links(stored: &mut Stored, release: &Path) {
    let _runner = start(stored, binary_path()).await;
    assert_same(release, &converse(&stored.cluster, release, "sources-changes.txt"));
}

/// Whether a table file in this data directory has a block of zstd.
fn has_zstd(directory: &Path) -> bool {
    let entries = std::fs::read_dir(directory.join("store/db")).expect("the files of the store");
    let paths = entries.map(|entry| entry.expect("an entry").path());
    paths.filter(|path| path.extension().is_some_and(|extension| extension == "sst")).any(|path| {
        let bytes = std::fs::read(path).expect("a table file");
        bytes.windows(ZSTD_MAGIC.len()).any(|window| window == ZSTD_MAGIC)
    })
}

/// Restarts the stopped node until its rows are in the last level of table files, the only one that uses zstd.
async fn compact(stored: &mut Stored) {
    for _ in 0..RESTARTS_MAX {
        stored.start();
        stored.cluster.healthy().await;
        stored.stop();
        if has_zstd(&stored.cluster.node(1).directory) {
            return;
        }
    }
    panic!("no table file uses zstd after {RESTARTS_MAX} restarts: check the store's compaction options");
}

/// Links the databases with the binary under test, and stores the node in the record of a release.
async fn store(release: &Path) {
    let mut stored = Stored::empty(1).await;
    let _databases = start_databases(stored.cluster.root()).await.expect("a record needs MariaDB and PostgreSQL");
    fill(&mut stored, binary_path()).await;
    compact(&mut stored).await;
    stored.pack(&["node1"], &release.join(ARCHIVE));
    continue_links(&mut stored, release).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn linked_tables_of_earlier_releases_can_be_read_without_their_databases() {
    if let Some(release) = recording() {
        store(&release).await;
    }
    for release in &releases_with(ARCHIVE) {
        let mut stored = Stored::unpack(1, &release.join(ARCHIVE)).await;
        stored.start();
        await_migration(&stored.cluster).await;
        assert_same(release, &converse(&stored.cluster, release, "sources-data.txt"));
    }
}

/// A position fits only the log of its own server, so the binary of the release must link new databases.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice upgrades"]
async fn links_from_databases_continue_after_an_upgrade_without_a_new_copy() {
    let Some(released) = previous_binary() else { return };
    let mut stored = Stored::empty(1).await;
    let Some(_databases) = start_databases(stored.cluster.root()).await else { return };

    fill(&mut stored, released).await;
    continue_links(&mut stored, &newest()).await;
}
