//! A mirror has the views that serve on its primary, and a switch needs them.

use super::pair::{Pair, Region};
use crate::harness::eventually;

fn view(source: &str) -> String {
    format!("name = 'v'\nkind = 'rekeyed'\nshards = 1\non_bad_document = 'stop'\n[[sources]]\ntable = 't'\n{source}\n")
}

async fn serves_one_row(region: &Region) {
    eventually("the view serves its row", || async {
        let counted = region.run("scan v --tag ana --count");
        if counted.out.trim() == "1" { Ok(()) } else { Err(counted) }
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice mirror"]
async fn a_switch_needs_the_views_that_serve_and_lists_what_it_leaves_behind() {
    let Pair { east, west } = Pair::mirrored(1).await;
    east.write("v.toml", &view("partition_by = 'user'"));
    east.write("stops.toml", &view("partition_by = 'city'"));
    for line in
        [r#"put t a {"user":"ana"}"#, "view create v.toml --wait", "view create stops.toml --replace", "rule off sale"]
    {
        east.run(line).ok();
    }
    west.run("mirror verify").ok();
    serves_one_row(&west).await;

    west.run("view pause v").ok();
    west.fails("mirror verify", 6, "different: view v");
    for line in ["mirror switch --dry-run", "mirror switch"] {
        west.fails(line, 1, "the view v is paused on the mirror");
    }

    west.run("view resume v").ok();
    let preview = west.run("mirror switch --dry-run").ok();
    for words in ["unfinished replacement of the view v", "the rule sale: only the other cluster has it"] {
        assert!(preview.contains(words), "{preview}");
    }
    west.switch().await;
    serves_one_row(&west).await;
}

async fn serves_revenue(region: &Region, day: &str) {
    eventually("the view has the revenue on this day", || async {
        let found = region.run(&format!("lookup v {day}"));
        if found.out.contains(r#"{"revenue":15.3}"#) { Ok(()) } else { Err(found) }
    })
    .await;
    region.run("view verify v").ok();
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice mirror"]
async fn a_view_keeps_its_time_zone_in_mirrors_and_restores_until_it_is_rebuilt() {
    let Pair { east, west } = Pair::mirrored(1).await;
    east.run(r#"put t a {"at":"2026-03-01T12:00:00Z","price":"2.55","n":6}"#).ok();
    let definition = view(
        "fields.revenue = 'decimal(doc.price) * doc.n'\nfields.day = \"date(doc.at, 'Europe/Berlin')\"\n\
         partition_by = 'day'\ninclude = ['revenue']",
    );

    // These offsets represent those of another build.
    east.write("v.toml", &format!("{definition}[time_zones]\n'Europe/Berlin' = '43200'"));
    assert!(east.run("view create v.toml --dry-run").ok().contains("{2026-03-02}"));
    east.run("view create v.toml --wait").ok();
    serves_revenue(&west, "2026-03-02").await;

    east.run("backup place").ok();
    east.run("view drop v").ok();
    east.run("restore place --table v").ok();
    serves_revenue(&east, "2026-03-02").await;

    east.write("all.toml", &format!("[views.v]\n{}", definition.replace("[[sources]]", "[[views.v.sources]]")));
    east.run("apply all.toml").ok();
    let views = east.client.admin().views().await.expect("listed");
    assert!(views.len() == 1 && views[0].definition.contains(r#""43200""#), "{views:?}");

    east.run("view rebuild v --wait").ok();
    serves_revenue(&east, "2026-03-01").await;
    serves_revenue(&west, "2026-03-01").await;
    west.run("mirror verify").ok();
}
