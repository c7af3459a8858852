//! Links in the file of `trivet apply`.

use super::commands::create_source;
use super::site::{FILES, Site};
use crate::load::connect;

#[tokio::test(flavor = "multi_thread")]
async fn apply_alters_a_link_replaces_it_only_with_confirmation_and_never_ends_its_pause() {
    let site = Site::small().await;
    let declare = |lag: &str| {
        site.write("a.toml", &format!("[links.hook]\nfrom.table = 't'\nto.connection = 'web'\nmax_lag = '{lag}'"))
    };
    declare("2m");
    site.run("put t k 1").ok();
    site.run("apply a.toml").ok();
    site.wait("hook").ok();
    site.run("link pause hook").ok();
    site.write("export.toml", &site.run("apply --export").ok());
    site.run("apply export.toml --check --prune").ok();
    declare("120s");
    site.run("apply a.toml --check").ok();

    let id = site.describe("hook")["id"].clone();
    declare("3m");
    site.fails("apply a.toml", 0, "stays paused");
    let altered = site.describe("hook");
    assert_eq!((&altered["id"], &altered["definition"]["max_lag"]), (&id, &"3m".into()));

    site.write("a.toml", "[links.hook]\nfrom.table = 't'\nto.connection = 'disk'");
    site.fails("link alter a.toml", 1, "`to.connection` of the link 'hook' cannot change");
    site.fails("apply a.toml --yes", 1, "resume or drop it first");
    site.run("link resume hook").ok();
    site.wait("hook").ok();
    assert_eq!(site.describe("hook")["rows"], 1, "the altered link has sent no row again");
    site.fails("apply a.toml", 2, "add --yes");
    site.run("apply a.toml --yes").ok();
    assert_ne!(site.describe("hook")["id"], id);
    site.write("a.toml", "");
    site.run("apply a.toml --prune --yes").ok();
    site.fails("link describe hook", 3, "no link");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn apply_keeps_a_link_to_files_if_its_replacement_would_take_the_same_folder() {
    let site = Site::small().await;
    let declare = |name: &str, to: &str| {
        let link = format!("[links.{name}]\nfrom.table = 't'\nto = {{ connection = 'disk', {to} }}");
        site.write("a.toml", &format!("[rules.open]\n{link}"));
    };
    declare("out", "interval = '100ms'");
    site.run("link check a.toml --connections connections.toml").ok();
    site.run("apply a.toml").ok();
    declare("renamed", "path = 'out'");
    site.fails("apply a.toml --prune --yes", 1, "set another `to.path`");
    assert!(site.run("link describe out").ok().contains("100ms"));

    declare("out", "interval = '200ms', path = 'next'");
    site.run("apply a.toml --yes").ok();
    site.wait("out").ok();
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn apply_checks_a_replacement_first_warns_of_a_stop_and_frees_a_table_for_a_ttl() {
    let site = Site::small().await;
    let id = create_source(&site.cluster, |line| site.run(line)).await;
    let statuses = connect(&site.cluster).await.table("trivet.links");
    statuses.put(id.status_key(), r#"{"state":"stopped","error":"purged"}"#).await.expect("written");
    site.write("old.toml", &site.run("apply --export").ok());
    site.described("in", "the link has stopped", |link| link.to_string().contains("purged")).await;
    site.fails("apply old.toml", 0, "the link in has stopped: purged");

    // The connection does not allow the table, or an earlier link of the file takes the folder.
    let replacement = "[links.in]\nfrom.table = 't'\nto = { connection = 'disk', path = 'files' }";
    for file in [replacement.replace("'t'", "'fed'"), format!("{FILES}{replacement}")] {
        site.write("a.toml", &file);
        site.fails("apply a.toml --yes", 1, "cannot create link in");
        site.run("apply old.toml --check --prune").ok();
    }
    site.write("a.toml", "[tables.fed]\nttl = '1d'");
    site.run("apply a.toml --prune --yes").ok();
    site.run("apply a.toml --prune --check").ok();
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn a_file_with_a_refused_link_creates_none_of_its_links() {
    let site = Site::small().await;
    let declare = |path: &str| {
        site.write(
            "a.toml",
            &format!("{FILES}[links.last]\nfrom.table = 't'\nto = {{ connection = 'disk', path = '{path}' }}"),
        );
    };

    declare("files");
    site.fails("link create a.toml", 1, "files");
    site.fails("link describe files", 3, "no link");

    declare("other");
    site.run("link create a.toml").ok();
    site.fails("link create a.toml", 0, "link last exists already");
}
