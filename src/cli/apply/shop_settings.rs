//! The named steps of orders and the choice of timeouts. A file states them as rows of `orders`, but the service keeps them.

use bytes::Bytes;
use trivet_base::types::{Error, Level, Result, Timestamp, Versioned};
use trivet_client::Client;
use trivet_client::orders::schema::{ORDER_KEYS, ORDERS};
use trivet_client::orders::{Orders, Steps};
use trivet_orders::PREVIOUS_SETTINGS;
use trivet_wire::proto::v1::{CatalogObject, ObjectKind};

use super::exact::ExactJson;
use super::file::DeclaredRow;

const STEPS: &str = PREVIOUS_SETTINGS[0];
/// Version 0.6 exports the steps twice, and only this row has their effects.
const WHOLE_STEPS: &str = PREVIOUS_SETTINGS[1];
const EXPIRY: &str = PREVIOUS_SETTINGS[2];
/// The values of [`EXPIRY`].
const ON: &str = "{}";
const OFF: &str = "false";

/// Whether a row of a file is a setting, if the cluster has a shop.
pub fn is_setting(table: &str, key: &str) -> bool {
    table == ORDERS && PREVIOUS_SETTINGS.contains(&key)
}

/// Whether a later row of the file has the whole of this one.
pub fn is_superseded(row: &DeclaredRow, all: &[DeclaredRow]) -> bool {
    row.key == STEPS && all.iter().any(|other| other.table.get_ref() == ORDERS && other.key == WHOLE_STEPS)
}

/// The present value of a setting, as a row. It is the `declared` text if that means the same.
pub async fn read(client: &Client, key: &str, declared: &str) -> Result<Versioned> {
    let orders = Orders::new(client.clone());
    let value = if key == EXPIRY {
        if orders.expires_on_nodes().await? { ON } else { OFF }.to_owned()
    } else {
        let steps = orders.steps().await?.body;
        let is_same = serde_json::from_str::<Steps>(declared).is_ok_and(|declared| declared == steps);
        if is_same { declared.to_owned() } else { serde_json::to_string(&steps).expect("steps are plain data") }
    };
    Ok(Versioned { timestamp: Timestamp::ZERO, value: value.into(), expires_ms: None })
}

/// Changes a setting.
pub async fn write(client: &Client, key: &str, value: &Bytes) -> Result<()> {
    let orders = Orders::new(client.clone());
    if key == EXPIRY {
        return orders.expire_on_nodes(value != OFF).await;
    }

    let invalid = |cause| Error::invalid(format!("the row has no named steps ({cause}): export them again"));
    orders.set_steps(&serde_json::from_slice(value).map_err(invalid)?).await.map(drop)
}

/// The settings that differ from the defaults, in the syntax of the file. Also returns a sentence for each one that the
/// caller cannot read.
pub async fn exported(objects: &[CatalogObject], client: &Client) -> Result<(String, Vec<String>)> {
    let has_table = |name: &str| objects.iter().any(|object| object.kind() == ObjectKind::Table && object.name == name);
    let mut text = String::new();
    let mut omissions = Vec::new();
    if !has_table(ORDERS) || !has_table(ORDER_KEYS) {
        return Ok((text, omissions));
    }

    for (key, default) in [(STEPS, "{}"), (EXPIRY, if client.level() >= Level::TABLE_SETS { ON } else { OFF })] {
        match read(client, key, default).await {
            Ok(row) => {
                let value = ExactJson::parse(&row.value).filter(|_| row.value != default);
                let as_row = |value: ExactJson| {
                    format!("\n[[rows]]\ntable = \"{ORDERS}\"\nkey = \"{key}\"\nvalue = {}\n", value.to_toml())
                };
                text.extend(value.map(as_row));
            }
            Err(error) if error.is_outage() => return Err(error),
            Err(error) => omissions.push(format!("the row {key} of {ORDERS} is left out ({error})")),
        }
    }
    Ok((text, omissions))
}
