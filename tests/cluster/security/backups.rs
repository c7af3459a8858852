//! Backups and restores of roles, users and tokens, and restores with limited rights.

use super::Secured;
use crate::harness::Cluster;

#[tokio::test(flavor = "multi_thread")]
async fn passwords_and_tokens_work_in_a_restored_cluster_and_only_the_right_users_reveals_their_hashes() {
    let old = Secured::of(1);
    for line in [
        "table create stock --hash",
        "put stock p-1 25",
        "role create shop --allow read --table stock",
        "user create ana --role shop --password-file password",
        "user create bob --role admin --no-password",
        "auth audit --writes stock",
    ] {
        old.admin(line);
    }
    let token = old.token("till", "shop");
    old.token("nightly", "backup");
    old.run("--ca ca login ana --password-file password").ok();
    let (plain, place) = (old.path("plain"), old.path("place"));
    old.run(&format!("--ca ca --token-file nightly backup {plain}")).ok();
    old.refuses(&format!("--ca ca --token-file nightly backup {plain} --users"), 7, "lacks the right 'users'");
    old.admin(&format!("backup {place} --users"));
    assert!(old.read("node1/audit.log").contains("ExportAccessRequest"));

    let new = Secured::of(1);
    new.write("till", &token);
    new.refuses(&format!("--cert tls restore {plain} --users"), 3, "has no users");
    new.refuses(&format!("--cert tls restore {place} --dry-run"), 0, "--users restores them");
    new.admin("user create bob --role viewer --no-password");
    let restored = new.run(&format!("--cert tls restore {place} --users"));
    assert!(restored.err.contains("the user bob stays as it is"), "{restored:?}");
    assert!(restored.ok().contains("restored 1 role, 1 user, 2 tokens, 1 audit pattern"));
    assert_eq!(new.run("--ca ca --token-file till get stock p-1").ok().trim(), "25");
    new.run("--ca ca login ana --password-file password").ok();
    new.refuses("--ca ca put stock p-1 0", 7, "ana lacks the right 'write'");
    let audit = new.read("node1/audit.log");
    assert!(audit.contains("StoredUser") && !audit.contains("argon2"), "{audit}");

    // The rights of this role do not cover the staging name.
    new.admin("role create copier --allow write,schema --table copy");
    new.token("copier", "copier");
    let copy = format!("--ca ca --token-file copier restore {place} --table stock=copy");
    new.refuses(&copy, 0, "cannot be continued");
    assert_eq!(new.admin("get copy p-1").trim(), "25");
    new.refuses(&format!("{copy} --replace"), 7, "copier lacks the right");

    let open = Cluster::with_table(1).await;
    let refused = open.trivet(&["backup", &old.path("open"), "--users"]);
    assert!(refused.code == 1 && refused.err.contains("need TLS"), "{refused:?}");
}
