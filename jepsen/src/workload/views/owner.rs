//! Gives the orders an owner, so that their lists and sums are local views, and takes it away now and then.

use std::time::Duration;

use serde_json::{Value, json};

use super::super::Context;
use super::super::access::{Lost, TIMEOUT, TableAccess};
use super::super::transactions::unless_stopped;
use super::super::worker::lose;
use super::ORDERS;

/// The owners that the table has in turn, and for how long. A short run sees both changes.
const PHASES: [(Option<&str>, Duration); 2] = [(Some("user"), Duration::from_secs(25)), (None, Duration::from_secs(8))];
/// Pause before a failed change is repeated.
const RETRY_AFTER: Duration = Duration::from_secs(1);

/// Changes the owner until the stop signal.
pub(super) async fn run(context: &Context, orders: &TableAccess) -> anyhow::Result<()> {
    let admin = orders.admin(TIMEOUT);
    let mut process = context.history.process();
    let mut changes = 0;
    loop {
        let (owner, lasting) = PHASES[changes % PHASES.len()];
        let pending = process.invoke("owner", ORDERS, json!(owner));
        let pause = match admin.set_owner(ORDERS, owner).await {
            Ok(_) => {
                pending.ok(Value::Null);
                changes += 1;
                lasting
            }
            Err(error) => {
                lose(pending, &Lost::of_write(error));
                RETRY_AFTER
            }
        };
        if unless_stopped(context, tokio::time::sleep(pause)).await.is_none() {
            return Ok(());
        }
    }
}
