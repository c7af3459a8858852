//! No view with cuts shows a part of a copy, also if its tables have never had a cut.

use serde_json::Value;

use super::case::Case;
use super::deployment::{PAGES, TABLES};

/// Longer than a new view waits for a link that copies nothing.
const CREATE: &str = "view create --wait 7s";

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
    assert_eq!(case.documents("@_pages").await, Vec::<Value>::new());

    case.deployment.gate.release("quantity");
    case.assert_equal().await;
    assert_eq!(case.fresh_documents("@_later").await, case.fresh_documents("@_pages").await);
}

/// The first view with cuts is created while the link copies the items a second time.
pub async fn a_first_view_waits_for_a_later_copy(case: Case<'_>) {
    case.run("view drop @_pages --yes").ok();
    case.wait();

    let reload = "TRUNCATE @_items; INSERT INTO @_items (id, order_id, quantity) VALUES (13, 1, 5), (23, 2, 5)";
    let lock = case.change_and_lock("items", reload).await;
    case.described("the items are copied", |link| link["copies"][0].is_object()).await;
    let created = case.run_with_file(CREATE, PAGES);
    assert_eq!(created.code, 4, "{created:?}");

    lock.release().await;
    case.assert_equal().await;
}
