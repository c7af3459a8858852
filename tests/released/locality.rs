//! Families and owners between this build and 0.5.0, which has neither.

use crate::binary::{RELEASE_0_5, released_binary};
use crate::harness::Cluster;
use crate::rolling::say;

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice released"]
async fn a_release_without_owners_neither_pretends_nor_removes_one() {
    let Some(released) = released_binary(RELEASE_0_5) else { return };
    let mut old = Cluster::of_nodes(1, |node| node.program.clone_from(&released));
    old.start(1);
    old.healthy().await;

    let new = Cluster::relaxed_with_table(1).await;
    let [place, file] = ["backups", "shop.toml"].map(|name| new.root().join(name).display().to_string());
    new.trivet(&["table", "create", "u", "--beside", "t", "--owner", "user"]).ok();
    new.trivet(&["backup", &place]).ok();

    std::fs::write(&file, "[tables.u]\nhistory = '2h'").expect("written");
    say(&new, &released, &["apply", &file]);
    say(&new, &released, &["apply", &file, "--check"]);
    assert_eq!(new.trivet(&["table", "describe", "u", "-o", "json"]).json()["owner"], "user");

    say(&old, &released, &["restore", &place]);
    let restored = old.trivet(&["restore", &place, "--replace"]);
    assert!(restored.code == 0 && restored.err.contains("u loses its family and owner"), "{restored:?}");

    let before = old.trivet(&["apply", "--export"]).ok();
    for line in ["alter u --owner user", "alter u --beside t", "create w --owner user"] {
        let refused = old.trivet(&Vec::from_iter(format!("table {line} --history 3h").split(' ')));
        assert!(refused.code == 1 && refused.err.contains("trivet cluster upgrade"), "{refused:?}");
    }
    assert_eq!(old.trivet(&["apply", "--export"]).ok(), before);

    old.trivet(&["order", "setup"]).ok();
    assert!(old.trivet(&["table", "describe", "orders", "-o", "json"]).json()["owner"].is_null());
}
