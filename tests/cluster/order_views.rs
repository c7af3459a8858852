//! Views over the order service's own orders: the items get their products and stock, on a real cluster.

use serde_json::{Value, json};

use crate::harness::{Cluster, eventually, root};
use crate::mirror::pair::{Pair, Region};

const BY_CATEGORY: &str = r#"
name = "by_category"
kind = "aggregate"
shards = 1
aggregates.pieces = "sum(items.quantity)"
aggregates.per_order = "pieces / count_distinct(order_id)"
[[sources]]
table = "orders"
where = "has(doc.product)"
for_each = "items"
join.product = { table = "product_base", on = { product_id = "items.product_id" } }
partition_by = { category = "lower(doc.product.category)" }
"#;
const STOCKED: &str = r#"
name = "stocked"
kind = "rekeyed"
shards = 1
[[sources]]
table = "product_base"
join.stock = { table = "product_stock", on = { "$key" = "product_id" } }
where = "doc.stock.value > 0"
partition_by = []
include = ["product_id", "stock"]
"#;
const VIEWS: [&str; 3] = ["my_orders", "by_category", "stocked"];

fn create_shop(region: &Region) {
    let my_orders = std::fs::read_to_string(root().join("cluster/demo/my_orders.toml")).expect("the demo's view");
    let my_orders = format!("shards = 1\n{my_orders}");
    region.run("order setup --shards 1 --checkout --products").ok();
    region.run(r#"put product_base tea {"product_id":"tea","title":"Sencha","category":"Food"}"#).ok();
    region.run("incr product_stock tea 12").ok();
    region.run("order create --user ana --key k1 --amount 21.50 --item tea:2:6.25 --item cup:1:9").ok();

    for (name, definition) in VIEWS.into_iter().zip([my_orders.as_str(), BY_CATEGORY, STOCKED]) {
        region.write("view.toml", definition);
        let created = region.run("view create view.toml --wait");
        assert!(created.code == 0 && !created.err.contains("warning"), "{name}: {created:?}");
    }
}

async fn shows(region: &Region, view: &str, expected: Value) {
    eventually(&format!("{view} has the rows {expected}"), || async {
        let said = region.run(&format!("scan {view} -o json"));
        let rows = said.out.lines().filter_map(|line| serde_json::from_str::<Value>(line).ok());
        let values = rows.filter_map(|row| serde_json::from_str::<Value>(row["value"].as_str()?).ok());
        if values.collect::<Value>() == expected { Ok(()) } else { Err(said) }
    })
    .await;
}

async fn shows_first_order(region: &Region) {
    let tea = json!({"product_id": "tea", "quantity": 2, "product": {"title": "Sencha"}});
    let items = json!([tea, {"product_id": "cup", "quantity": 1, "product": null}]);
    shows(region, "my_orders", json!([{"status": "awaiting_payment", "pieces": 3, "items": items}])).await;
    shows(region, "by_category", json!([{"category": "food", "pieces": 2, "per_order": 2}])).await;
    shows(region, "stocked", json!([{"product_id": "tea", "stock": {"value": 12}}])).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn the_items_of_orders_get_their_products_also_after_a_kill() {
    let mut shop = Region::new("shop", Cluster::unstarted(1)).await;
    create_shop(&shop);
    shows_first_order(&shop).await;

    shop.run(r#"put product_base cup {"product_id":"cup","title":"Beaker","category":"FOOD"}"#).ok();
    shop.run("order create --user ben --key k2 --amount 25 --item tea:4:6.25").ok();
    shop.run("put product_stock tea 0").ok();
    shop.cluster.kill(1);
    shop.cluster.start(1);
    shop.cluster.healthy().await;

    shows(&shop, "by_category", json!([{"category": "food", "pieces": 7, "per_order": 3.5}])).await;
    shows(&shop, "stocked", json!([])).await;
    for view in VIEWS {
        shop.run(&format!("view verify {view}")).ok();
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice mirror"]
async fn views_keep_their_rows_on_a_mirror_and_after_a_restore() {
    let Pair { east, west } = Pair::mirrored(1).await;
    create_shop(&east);

    shows_first_order(&east).await;
    shows_first_order(&west).await;

    east.run("backup place").ok();
    for view in VIEWS {
        east.client.admin().drop_table(view, false).await.expect("dropped");
        east.run(&format!("restore place --table {view}")).ok();
    }
    shows_first_order(&east).await;
}
