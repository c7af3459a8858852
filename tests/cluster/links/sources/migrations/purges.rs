//! While cascades follow each other without a break, a view shows no child without its parent, and stays fresh.

use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::time::Duration;

use super::case::Case;

/// The coupons belong to items here, so a cascade also reaches grandchildren.
const FOREIGN_KEYS: &str = "
    DELETE FROM @_coupons;
    ALTER TABLE @_items ADD FOREIGN KEY (order_id) REFERENCES @_orders (id) ON DELETE CASCADE;
    ALTER TABLE @_coupons ADD FOREIGN KEY (shop) REFERENCES @_items (id) ON DELETE CASCADE";
/// A view of each item with its order, and of each coupon with its item.
const CHILDREN: &str = "name = '@_children'\nkind = 'rekeyed'\nshards = 1\nwhole_transactions = true\n\
    [[sources]]\ntable = '@_items'\npartition_by = 'size'\norder_by = ['id']\n\
    join.parent = { table = '@_orders', on = { id = 'order_id' } }\n\
    [[sources]]\ntable = '@_coupons'\npartition_by = 'percent'\norder_by = ['id']\n\
    join.parent = { table = '@_items', on = { id = 'shop' } }\n";
/// The purge deletes an order when this many newer ones exist.
const ORDERS_KEPT: i32 = 200;
const FRESH_READS: usize = 10;

pub async fn unbroken_cascades_leave_no_orphan(case: Case<'_>) {
    case.sql(FOREIGN_KEYS).await;
    case.wait();
    case.run_with_file("view create --wait 60s", CHILDREN).ok();

    let is_stopped = AtomicBool::new(false);
    let is_purging = AtomicBool::new(false);
    let purge = async {
        let mut session = case.deployment.server.session().await;
        for id in (100..).take_while(|_| !is_stopped.load(Relaxed)) {
            let old = id - ORDERS_KEPT;
            let statements = format!(
                "BEGIN; INSERT INTO @_orders (id, user_id, pieces) VALUES ({id}, 1, 5);
                 INSERT INTO @_items (id, order_id, quantity) VALUES ({id}0, {id}, 5);
                 INSERT INTO @_coupons VALUES ({id}, {id}0, 1); DELETE FROM @_orders WHERE id = {old}; COMMIT"
            );
            session.sql(&case.named(&statements)).await;
            is_purging.store(old >= 100, Relaxed);
            tokio::time::sleep(Duration::from_millis(3)).await;
        }
    };

    let read = async {
        let mut reads = 0;
        while reads < FRESH_READS {
            reads += usize::from(is_purging.load(Relaxed));
            for child in case.fresh_documents("@_children").await {
                assert!(child["parent"].is_object(), "a child without its parent: {child}");
            }
        }
        is_stopped.store(true, Relaxed);
    };
    futures::join!(purge, read);

    case.sql("DELETE FROM @_orders WHERE id >= 100").await;
    case.assert_equal().await;
}
