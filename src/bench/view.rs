//! Measures how well a view keeps up while its source is under load.
//!
//! It takes two measurements repeatedly:
//!
//! - Age: the benchmark reads from the view at the level `any`. The response says how old the data can be at most.
//! - Read-your-writes latency: the benchmark writes an order, then lists that user's orders with the token of the
//!   write. The time runs from the acknowledgement of the write to the list that contains the order. A list without the
//!   order is an error.
//!
//! These calls are made at a low rate by a separate client, and are not included in the other figures of the benchmark.

use std::time::Duration;

use bytes::Bytes;
use futures::future::try_join;
use trivet_base::runtime::sleep;
use trivet_base::types::{Error, ReadLevel, Reason, ScanBounds, Token};
use trivet_client::{Client, Table};

use super::percentiles::{Percentiles, histogram, micros};
use super::workers::MeasuredRun;
use super::workload::order;

/// Time between two measurements of the view's age.
const AGE_EVERY: Duration = Duration::from_millis(20);
/// Time between two measurements of the read-your-writes latency.
const OWN_EVERY: Duration = Duration::from_millis(100);
/// The user of the orders that this module writes. The order ids repeat, so the user has at most [`OWN_ORDERS`] orders.
const OWN_USER: &str = "bench-own";
const OWN_ORDERS: u64 = 20;

/// Measurements of a view.
#[derive(Clone, Debug, serde::Serialize)]
pub struct ViewFigures {
    /// Name of the view.
    pub view: String,
    /// Maximum age of the view's rows, as reported by the view's replicas.
    pub age: Percentiles,
    /// Time from the acknowledgement of an order to a list that contains it.
    pub own: Percentiles,
}

/// Repeats both measurements until the run ends.
pub(super) async fn measure_lag(
    shared: &MeasuredRun,
    client: &Client,
    source: &str,
    view: &str,
) -> Result<ViewFigures, Error> {
    let source = client.table(source);
    let table = client.table(view);
    let (age, own) = try_join(ages(shared, &table), own_orders(shared, &source, &table)).await?;
    Ok(ViewFigures { view: view.to_owned(), age, own })
}

async fn ages(shared: &MeasuredRun, view: &Table) -> Result<Percentiles, Error> {
    let mut times = histogram();
    let mut number = 0_u64;
    while !shared.pace.is_over() {
        number += 1;
        let key = [b"{", &shared.workload.user(number)[..], b"}"].concat();
        let answer = view.get_with(key, ReadLevel::Any).await?;
        if let Some(age) = answer.header.age.filter(|_| shared.pace.measures(shared.pace.now())) {
            times.saturating_record(micros(age));
        }
        sleep(AGE_EVERY).await;
    }
    Ok(Percentiles::from_histogram(&times))
}

async fn own_orders(shared: &MeasuredRun, source: &Table, view: &Table) -> Result<Percentiles, Error> {
    let mut times = histogram();
    let mut number = 0;
    while !shared.pace.is_over() {
        number += 1;
        let id = format!("own{:02}", number % OWN_ORDERS);
        let document = order(id.as_bytes(), OWN_USER.as_bytes(), number);
        let written = source.put(id.clone(), document.clone()).await?.body.timestamp;
        let acknowledged = shared.pace.now();

        let level = ReadLevel::AtLeast(Token { timestamp: written });
        let rows = view.at(level).scan(ScanBounds::Tag(Bytes::from_static(OWN_USER.as_bytes()))).collect().await?;
        let now = shared.pace.now();

        let suffix = format!("/{id}");
        if !rows.iter().any(|row| row.key.ends_with(suffix.as_bytes())) {
            let text = format!(
                "order {id} is missing in the view, although the read required the version of its write; check the view with `trivet view verify`"
            );
            return Err(Error::new(Reason::Internal, text));
        }

        if shared.pace.measures(now) {
            times.saturating_record(micros(now - acknowledged));
        }
        sleep(OWN_EVERY).await;
    }
    Ok(Percentiles::from_histogram(&times))
}
