//! The order of crates and modules, and the libraries that only some of them may use.

use std::fs;

use crate::circles::circles;
use crate::source::{Source, code_of, line_of, report, root, rust_files};

/// A crate in `src/`.
pub struct Crate {
    pub name: &'static str,
    /// The other crates that it may use.
    needs: &'static str,
    /// Its modules in layers, lowest first. A module uses only lower layers. The crate's name stands for all files that
    /// belong to none of the other modules.
    layers: &'static [&'static str],
}

/// The crates, in the order of docs/internals/architecture.md.
pub const CRATES: &[Crate] = &[
    Crate {
        name: "base",
        needs: "",
        layers: &["transient types", "access document keyspace limits runtime", "catalog", "base"],
    },
    Crate { name: "wire", needs: "base", layers: &["wire"] },
    Crate { name: "client", needs: "base wire", layers: &["client", "queue", "transact", "orders"] },
    Crate { name: "projection", needs: "base", layers: &["projection"] },
    Crate { name: "orders", needs: "base wire client projection", layers: &["orders"] },
    Crate { name: "storage", needs: "base", layers: &["storage"] },
    Crate { name: "raft", needs: "base wire storage", layers: &["raft"] },
    Crate { name: "shard", needs: "base wire projection storage raft", layers: &["shard"] },
    Crate {
        name: "node",
        needs: "base wire client projection storage raft shard",
        layers: &[
            "peers",
            "membership",
            "monitor replicas rules security",
            "transactions",
            "router",
            "canaries checks views",
            "owners",
            "node",
        ],
    },
    Crate {
        name: "control",
        needs: "base wire client projection storage raft shard node",
        layers: &["placement", "control recover"],
    },
    Crate {
        name: "server",
        needs: "base wire client projection storage raft shard node control orders",
        layers: &["service", "rest", "console ops", "server", "testing"],
    },
    Crate {
        name: "link",
        needs: "base wire client orders",
        layers: &[
            "bucket context position record",
            "connections file_store source",
            "sink",
            "letters reader",
            "progress",
            "feed kafka mirror mysql postgres",
            "sql",
            "systems",
            "runner",
            "link",
        ],
    },
    Crate { name: "backup", needs: "base wire client orders link", layers: &["backup"] },
    Crate {
        name: "cli",
        needs: "base wire client projection orders link backup",
        layers: &["common", "cli", "backup", "verb"],
    },
    Crate { name: "bench", needs: "base wire client cli", layers: &["bench"] },
];

/// Folders under `src/` whose code does no I/O, starts no tasks, reads no clock and does not use protobuf.
const PURE: &[&str] = &[
    "base/types/",
    "base/access/",
    "base/document/",
    "base/keyspace/",
    "base/limits/",
    "projection/",
    "control/placement/",
];
const IMPURE_WORDS: &[&str] = &[
    "tokio::",
    "std::fs",
    "TcpStream",
    "TcpListener",
    "UdpSocket",
    "ToSocketAddrs",
    "std::thread",
    "prost::",
    "tonic::",
    "trivet_wire",
];

/// Libraries that only some files may name, each with the path prefixes of these files under `src/`.
const CONFINED: &[(&str, &str)] = &[
    (
        "tonic::",
        "wire/ client/channel node/peers/ node/monitor/otlp node/peer_service node/testing server/service/ server/tests \
         orders/tests/ bench/",
    ),
    (
        "prost::",
        "wire/ client/channel client/orders/mod client/routing/service_calls orders/tests/ raft/ shard/ node/peers/ \
         server/service/ server/rest/ backup/ bench/",
    ),
    ("openraft::", "raft/"),
    ("rocksdb::", "storage/"),
];

/// Maximum number of files that may import one another in a circle.
const CIRCLE_FILES_MAX: usize = 6;

impl Crate {
    /// The module of this crate that a name at its root belongs to, with its layer.
    fn place<'a>(&self, name: &'a str) -> (&'a str, usize) {
        let layer = |name| self.layers.iter().position(|layer| layer.split(' ').any(|module| module == name));
        layer(name)
            .map_or_else(|| (self.name, layer(self.name).expect("every crate is in its layers")), |at| (name, at))
    }

    /// The files in which the modules of this crate begin.
    pub fn module_roots(&self) -> impl Iterator<Item = String> {
        let modules = self.layers.iter().flat_map(|layer| layer.split(' '));
        modules.map(|module| {
            if module == self.name {
                format!("src/{module}/lib.rs")
            } else {
                format!("src/{}/{module}/mod.rs", self.name)
            }
        })
    }
}

/// The crate of a file, and the file's path inside of it.
fn crate_of(file: &Source) -> Option<(&'static Crate, &str)> {
    let (folder, inside) = file.in_src()?.split_once('/')?;
    Some((CRATES.iter().find(|known| known.name == folder)?, inside))
}

/// Every name that the code takes from the root of its crate, with its line. `to_root` is `crate::`, or as many
/// `super::` as lead there.
fn named_at_root(code: &str, to_root: &str) -> Vec<(usize, String)> {
    let mut named = Vec::new();
    for (at, _) in code.match_indices(to_root) {
        if !code[..at].ends_with(|c: char| c.is_alphanumeric() || "_:$".contains(c)) {
            let start = at + to_root.len();
            named.extend(heads(&code[start..]).into_iter().map(|(offset, name)| (line_of(code, start + offset), name)));
        }
    }
    named
}

/// First identifier of a path, or of each path in a braced group, with its offset.
fn heads(path: &str) -> Vec<(usize, String)> {
    let identifier =
        |from: usize| -> String { path[from..].chars().take_while(|c| c.is_alphanumeric() || *c == '_').collect() };
    if !path.starts_with('{') {
        return vec![(0, identifier(0))];
    }
    let mut found = Vec::new();
    let mut depth = 0;
    let mut expecting = false;
    for (at, c) in path.char_indices() {
        match c {
            '{' => {
                depth += 1;
                expecting = depth == 1;
            }
            '}' => {
                depth -= 1;
                if depth == 0 {
                    break;
                }
            }
            ',' => expecting = depth == 1,
            c if c.is_whitespace() => {}
            _ if expecting => {
                found.push((at, identifier(at)));
                expecting = false;
            }
            _ => {}
        }
    }
    found
}

#[test]
fn crates_depend_only_on_the_crates_allowed_for_them() {
    let mut problems = Vec::new();
    for entry in fs::read_dir(root().join("src")).expect("src").flatten() {
        let Ok(manifest) = fs::read_to_string(entry.path().join("Cargo.toml")) else { continue };
        let name = entry.file_name().to_string_lossy().into_owned();
        let Some(known) = CRATES.iter().find(|known| known.name == name) else {
            problems.push(format!("src/{name}: add this crate to CRATES in tests/tidy/layers.rs"));
            continue;
        };
        let manifest: toml::Table = manifest.parse().expect("a manifest is TOML");
        let used =
            manifest["dependencies"].as_table().expect("a table").keys().filter_map(|key| key.strip_prefix("trivet-"));
        let refused = used.filter(|used| !known.needs.split(' ').any(|allowed| allowed == *used));
        problems.extend(refused.map(|used| format!("src/{name}/Cargo.toml: trivet-{used}")));
    }
    report("These dependencies are not allowed (docs/internals/architecture.md):", &problems);
}

#[test]
fn modules_use_only_modules_of_lower_layers() {
    let mut problems = Vec::new();
    for file in rust_files() {
        let Some((owner, inside)) = crate_of(&file) else { continue };
        let (module, layer) = owner.place(inside.split(['/', '.']).next().expect("a name"));
        let code = code_of(&file.text);
        let mut named = named_at_root(&code, "crate::");
        let depth = inside.split('/').count() - usize::from(inside.ends_with("/mod.rs") || inside == "lib.rs");
        if depth > 0 {
            // In the tests at the end of a file, `super` is the file itself.
            let before_tests = code.split("#[cfg(test)]").next().unwrap_or_default();
            // The same holds in other inline modules, so only the names of the crate's modules count.
            let climbed = named_at_root(before_tests, &"super::".repeat(depth));
            named.extend(climbed.into_iter().filter(|(_, name)| owner.place(name).0 == name));
        }
        // An exported macro has its path at the root, wherever it is defined.
        for (line, name) in named.into_iter().filter(|(_, name)| name != "golden") {
            let (used, used_layer) = owner.place(&name);
            if used != module && used_layer >= layer {
                problems.push(format!("{}:{line}: {module} uses {name}", file.path));
            }
        }
    }
    report("A module may use only lower layers of its crate (CRATES in tests/tidy/layers.rs):", &problems);
}

#[test]
fn no_import_cycle_exceeds_the_size_limit() {
    let sources = rust_files();
    let mut problems = Vec::new();
    for known in CRATES {
        let own = sources.iter().filter_map(|file| {
            crate_of(file)
                .filter(|(owner, _)| owner.name == known.name)
                .map(|(_, inside)| (inside.to_owned(), code_of(&file.text)))
        });
        let large = circles(&own.collect::<Vec<_>>()).into_iter().filter(|circle| circle.len() > CIRCLE_FILES_MAX);
        problems.extend(large.map(|circle| format!("src/{}: {}", known.name, circle.join(", "))));
    }
    report("These files import one another in a circle; move what they share to a file of its own:", &problems);
}

#[test]
fn the_architecture_page_describes_all_crates_in_their_order() {
    let page = fs::read_to_string(root().join("docs/internals/architecture.md")).expect("the page");
    let described: Vec<&str> = page.lines().filter_map(|line| line.strip_prefix("### ")).collect();
    assert_eq!(described, CRATES.iter().map(|known| known.name).collect::<Vec<_>>());
}

#[test]
fn pure_modules_do_no_io() {
    let mut problems = Vec::new();
    for file in rust_files() {
        if file.in_src().is_some_and(|path| PURE.iter().any(|folder| path.starts_with(folder))) {
            let code = code_of(&file.text);
            for word in IMPURE_WORDS {
                for (at, _) in code.match_indices(word) {
                    problems.push(format!("{}:{}: {word}", file.path, line_of(&code, at)));
                }
            }
        }
    }
    report(
        "types, access, keyspace, limits, projection and placement must do no I/O, start no tasks and use no protobuf:",
        &problems,
    );
}

#[test]
fn crates_like_rocksdb_are_used_only_by_the_modules_that_wrap_them() {
    let mut problems = Vec::new();
    for file in rust_files() {
        let Some(path) = file.in_src() else { continue };
        let code = code_of(&file.text);
        for (word, allowed) in CONFINED {
            if allowed.split_whitespace().any(|prefix| path.starts_with(prefix)) {
                continue;
            }
            for (at, _) in code.match_indices(word) {
                let part_of_longer =
                    code[..at].chars().last().is_some_and(|c| c.is_alphanumeric() || c == '_' || c == ':');
                if !part_of_longer {
                    problems.push(format!(
                        "{}:{}: {word} may be named only in {}",
                        file.path,
                        line_of(&code, at),
                        allowed
                    ));
                }
            }
        }
    }
    report("These crates may be named only by the modules that wrap them:", &problems);
}

#[test]
fn imports_are_found_in_code_but_not_in_comments_and_strings() {
    let code = code_of(
        "use crate::{node::Node, types::{self, Key}};\n// crate::server\nlet s = \"crate::ops\"; crate::raft::x();\n",
    );
    assert_eq!(
        named_at_root(&code, "crate::"),
        vec![(1, "node".to_owned()), (1, "types".to_owned()), (3, "raft".to_owned())],
        "modules named by paths"
    );
}
