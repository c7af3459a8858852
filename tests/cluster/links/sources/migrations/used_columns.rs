//! If a column that a view names disappears, the table and its views keep their state, and the link says why.

use std::time::Instant;

use serde_json::Value;

use super::case::{Case, order};
use super::comparisons::{Rows, View};
use super::deployment::{Deployment, PAGES};

const RENAME: &str = "ALTER TABLE @_orders RENAME COLUMN user_id TO customer_id";
const RENAME_BACK: &str = "ALTER TABLE @_orders RENAME COLUMN customer_id TO user_id";
/// An order after the rename.
const LATE_ORDER: &str = "BEGIN; INSERT INTO @_orders (id, customer_id, pieces) VALUES (3, 1, 5);
    INSERT INTO @_items (id, order_id, quantity) VALUES (31, 3, 5); COMMIT";

/// The state of a table and of the pages before a migration.
struct Before {
    table: &'static str,
    documents: Vec<Value>,
    pages: Rows,
}

impl Before {
    async fn of(case: Case<'_>, table: &'static str) -> Before {
        let documents = case.documents(&format!("@_{table}")).await;
        Before { table, documents, pages: case.selected(View::Pages).await }
    }

    /// The link must report the column, and keep this state, while the coupons advance.
    async fn assert_kept(&self, case: Case<'_>, column: &str) {
        let moment = Instant::now();
        case.reports(self.table, &[column, "@_pages"]).await;
        case.sql("UPDATE @_coupons SET percent = percent + 1").await;
        case.assert_fresh(View::Offers).await;

        let table = format!("@_{}", self.table);
        assert_eq!(case.documents(&table).await, self.documents);
        case.assert_behind(&table, moment).await;
        case.assert_held(View::Pages, &self.pages, moment).await;
    }
}

pub async fn a_table_waits_until_its_column_is_back(case: Case<'_>) {
    let before = Before::of(case, "orders").await;
    case.sql(&format!("{RENAME}; {LATE_ORDER}")).await;
    before.assert_kept(case, "user_id").await;

    case.sql(RENAME_BACK).await;
    case.assert_equal().await;
}

pub async fn a_table_continues_when_its_view_takes_the_new_name(case: Case<'_>) {
    let before = Before::of(case, "orders").await;
    case.sql(&format!("{RENAME}; {LATE_ORDER}")).await;
    before.assert_kept(case, "user_id").await;

    let columns = ["customer_id", "pieces", "status"];
    case.run_with_file("link alter", &format!("{}tables.@_orders.include = {columns:?}\n", case.definition())).ok();
    case.run_with_file("view create --replace --yes --wait 60s", &PAGES.replace("user_id", "customer_id")).ok();
    case.wait();
    case.assert_table("orders", &columns).await;
    case.assert_fresh(View::Pages).await;
}

pub async fn a_column_that_is_dropped_in_a_pause_holds_its_table(case: Case<'_>) {
    let before = Before::of(case, "items").await;
    case.pause().await;
    case.sql(&format!("ALTER TABLE @_items DROP note; {}", order(3))).await;
    case.resume();
    before.assert_kept(case, "note").await;

    case.run_with_file("view create --replace --wait 60s", &PAGES.replace(", 'note'", "")).ok();
    case.wait();
    case.assert_table("items", &[]).await;
    assert_eq!(case.fresh_documents("@_pages").await.len(), case.query("SELECT id FROM @_orders").await.len());
}

pub async fn a_view_without_cuts_holds_its_table_until_it_is_dropped(case: Case<'_>) {
    let view = "name = '@_ranking'\nkind = 'rekeyed'\nshards = 1\n\
                [[sources]]\ntable = '@_coupons'\npartition_by = 'shop'\norder_by = ['percent']\n";
    case.run_with_file("view create --wait 60s", view).ok();
    let ranking = case.fresh_documents("@_ranking").await;
    assert_eq!(ranking.len(), 2);

    case.sql("ALTER TABLE @_coupons RENAME COLUMN percent TO rate; INSERT INTO @_coupons VALUES (3, 1, 30)").await;
    let moment = Instant::now();
    case.reports("coupons", &["percent", "@_ranking"]).await;
    case.sql(&order(3)).await;
    case.assert_fresh(View::Pages).await;
    assert_eq!(case.documents("@_ranking").await, ranking);
    case.assert_behind("@_ranking", moment).await;

    // The remaining view shows whole documents, and does not name the column.
    case.run("view drop @_ranking").ok();
    case.wait();
    case.assert_table("coupons", &[]).await;
    assert_eq!(case.fresh_documents("@_offers").await, case.documents("@_coupons").await);
}

pub async fn each_runner_notices_the_missing_column(deployment: &mut Deployment, name: &str) {
    let before = Before::of(deployment.case(name), "orders").await;

    // The second runner finds the rename in the log. The third one finds a table that already waits.
    for statements in [format!("{RENAME}; {LATE_ORDER}"), "UPDATE @_orders SET status = 'paid'".into()] {
        deployment.kill_runner();
        deployment.case(name).sql(&statements).await;
        deployment.start_runner().await;
        before.assert_kept(deployment.case(name), "user_id").await;
    }

    let case = deployment.case(name);
    case.sql(RENAME_BACK).await;
    case.assert_equal().await;
}
