//! No view with cuts shows a part of a copy, also if its tables have never had a cut.

use serde_json::{Value, json};

use super::case::Case;
use super::comparisons::View;
use super::deployment::{PAGES, TABLES};
use crate::harness::eventually;

/// Longer than a new view waits for a link that copies nothing.
const CREATE: &str = "view create --wait 7s";
const RELOAD_ITEMS: &str =
    "TRUNCATE @_items; INSERT INTO @_items (id, order_id, quantity) VALUES (13, 1, 5), (23, 2, 5)";
const DISCOUNTS: &str = "name = '@_discounts'\nkind = 'rekeyed'\nshards = 1\n\
    [[sources]]\ntable = '@_coupons'\npartition_by = 'shop'\n\
    [sources.join.items]\ntable = '@_items'\non = { order_id = 'shop' }\nmany = true\ninclude = ['id']\n";
const RIBBONS: &str = "name = '@_ribbons'\nkind = 'rekeyed'\nshards = 1\nwhole_transactions = true\n\
    [[sources]]\ntable = '@_gifts'\npartition_by = 'ribbon'\n";

/// One view exists before its link, and another one is created during the first copy.
pub async fn views_show_no_part_of_the_first_copy(case: Case<'_>) {
    case.run("link drop @ --yes").ok();
    for table in TABLES {
        for row in case.documents(&format!("@_{table}")).await {
            case.run(&format!("del @_{table} {}", row["id"])).ok();
        }
    }

    case.deployment.gate.hold("quantity");
    case.run_with_file("link create", &case.definition()).ok();
    case.deployment.gate.await_query("quantity").await;

    let created = case.run_with_file(CREATE, &PAGES.replace("@_pages", "@_later"));
    assert_eq!(created.code, 4, "{created:?}");
    assert_eq!(case.refused_documents("@_pages").await, Vec::<Value>::new());

    case.deployment.gate.release("quantity");
    case.assert_equal().await;
    assert_eq!(case.fresh_documents("@_later").await, case.fresh_documents("@_pages").await);
}

/// The first view with cuts is created while the link copies the items a second time. A pause does not release it.
pub async fn a_first_view_waits_for_a_later_copy(case: Case<'_>) {
    case.run("view drop @_pages --yes").ok();
    case.wait();

    let lock = case.change_and_lock("items", RELOAD_ITEMS).await;
    case.described("the items are copied", |link| link["copies"][0].is_object()).await;
    let created = case.run_with_file(CREATE, PAGES);
    assert_eq!(created.code, 4, "{created:?}");

    case.pause().await;
    eventually("the view waits for the paused link", async || {
        let view = case.run("view describe @_pages");
        if view.err.contains("must run until it has taken its first cut") { Ok(()) } else { Err(view) }
    })
    .await;

    lock.release().await;
    case.resume();
    case.assert_equal().await;
}

/// A view exists before `link alter` adds its table.
pub async fn a_view_shows_no_part_of_an_added_table(case: Case<'_>) {
    case.sql("CREATE TABLE @_gifts (id INT PRIMARY KEY, ribbon INT); INSERT INTO @_gifts VALUES (1, 7), (2, 7)").await;
    case.deployment.site.cluster.create_hash_table(&case.named("@_gifts"), 1).await;
    case.run_with_file("view create --wait 60s", RIBBONS).ok();

    case.deployment.gate.hold("ribbon");
    let entry = "tables.@_gifts = { from = 'shop.@_gifts', key = '{id}' }\n";
    case.run_with_file("link alter", &(case.definition() + entry)).ok();
    case.deployment.gate.await_query("ribbon").await;

    case.sql("INSERT INTO @_gifts VALUES (3, 7)").await;
    eventually("the table has the new row", async || case.refused_documents("@_gifts").await.pop().ok_or("no row"))
        .await;
    assert_eq!(case.refused_documents("@_ribbons").await, Vec::<Value>::new());

    case.deployment.gate.release("ribbon");
    assert_eq!(case.fresh_documents("@_ribbons").await.len(), 3);
}

/// The coupons are copied after the last cut of the items. A view that joins both must not read them at that cut.
pub async fn a_first_join_waits_for_a_held_table(case: Case<'_>) {
    let lock = case.change_and_lock("items", RELOAD_ITEMS).await;
    case.described("the items are copied", |link| link["copies"][0].is_object()).await;
    case.sql("TRUNCATE @_coupons; INSERT INTO @_coupons VALUES (1, 2, 30)").await;
    case.assert_fresh(View::Offers).await;

    let created = case.run_with_file("view create --wait 2s", DISCOUNTS);
    assert_eq!(created.code, 4, "{created:?}");

    lock.release().await;
    let documents = case.fresh_documents("@_discounts").await;
    assert_eq!(documents[0]["items"], json!([{"id": 23}]), "{documents:?}");
}
