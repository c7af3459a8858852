//! Links in the file of `trivet apply`.

use super::site::Site;

#[tokio::test(flavor = "multi_thread")]
async fn apply_replaces_a_link_only_with_confirmation_and_never_ends_its_pause() {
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

    declare("3m");
    site.fails("apply a.toml --yes", 1, "resume or drop it first");
    site.run("link resume hook").ok();
    site.fails("apply a.toml", 2, "add --yes");
    site.run("apply a.toml --yes").ok();
    assert!(site.run("link describe hook").ok().contains("\"3m\""));
    site.write("a.toml", "");
    site.run("apply a.toml --prune --yes").ok();
    site.fails("link describe hook", 3, "no link");
}
