//! Lets a load outlast the failure of a node.

use std::time::Duration;

use trivet_base::runtime::sleep;
use trivet_base::types::{Kind, Result};

/// How often a call is made at most, and the pause after a failure.
const CALLS_MAX: usize = 30;
const PAUSE: Duration = Duration::from_millis(200);

/// Repeats a call during an outage. A repeat of the call must have no second effect.
pub(super) async fn retry_during_outage<T, F: Future<Output = Result<T>>>(call: impl Fn() -> F) -> Result<T> {
    for _ in 1..CALLS_MAX {
        match call().await {
            Err(error) if !matches!(error.kind(), Kind::Invalid | Kind::NotFound) => sleep(PAUSE).await,
            result => return result,
        }
    }
    call().await
}
