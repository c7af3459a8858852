//! Turns each stored row of a list into protobuf in one pass, without an allocation.
//!
//! The service writes documents as compact JSON, with the fields in the order of the protobuf message. So their texts,
//! amounts and own fields can be copied as they are. A row in any other form, or with a field of the service,
//! goes through the full parser. Both ways give the same bytes, and only that parser rejects a row.
//!
//! The numbers of the fields are those in `orders.proto`.

use trivet_base::compact_json::CompactJson;
use trivet_base::runtime::planted::{self, Bug};
use trivet_base::types::Timestamp;
use trivet_wire::orders::encoded_page::FieldWriter;
use trivet_wire::orders::own_fields::{CURRENCY_FIELD, FIXED, FIXED_IN_ITEM, NO_STOCK_FIELD, SERVICE_FIELDS};
use trivet_wire::orders::{Status, WHOLE_DIGITS_MAX, listed_order, revision_after, status_number};
use trivet_wire::proto::orders::v1;

/// The number of the field `ListUserOrdersResponse.orders`.
const ORDERS_FIELD: u32 = 2;
const NO_MONEY: &str = "0.00";

/// Adds the order in a row to a page. `None` if the row is no order.
pub fn add_row(page: &mut FieldWriter, row: &[u8], version: Timestamp) -> Option<()> {
    copy_row(page, row, version).or_else(|| {
        page.message(ORDERS_FIELD, &v1::ListedOrder { order: Some(listed_order(row)?.into()), version: version.0 });
        Some(())
    })
}

/// Like [`add_row`], but returns `None` for each row that needs the full parser.
pub fn copy_row(page: &mut FieldWriter, row: &[u8], version: Timestamp) -> Option<()> {
    let mut json = CompactJson::new(std::str::from_utf8(row).ok()?);
    page.nested(ORDERS_FIELD, |listed| {
        let copied = listed.nested(1, |order| copy_order(&mut json, order));
        listed.fixed64(2, version.0);
        copied
    })
}

fn copy_order(json: &mut CompactJson<'_>, order: &mut FieldWriter) -> Option<()> {
    order.string(1, [json.after(r#"{"order_id":"#)?.string()?]);
    order.string(2, [json.after(r#","business_key":"#)?.string()?]);
    order.string(3, [json.after(r#","user_id":"#)?.string()?]);

    let status = Status::named(json.after(r#","status":"#)?.string()?)?;
    order.varint(4, u64::try_from(status_number(status)).ok()?);
    let amount = printed_amount(json.after(r#","amount":"#)?)?;
    order.string(5, [amount]);
    json.after(r#","items":"#)?.list(|json| order.nested(6, |item| copy_item(json, item)))?;
    order.varint(7, json.after(r#","created_ms":"#)?.number()?.parse::<u64>().ok()?);
    order.varint(8, json.after(r#","updated_ms":"#)?.number()?.parse::<u64>().ok()?);

    let mut steps = 0;
    if json.skip(r#","trace":"#) {
        json.list(|json| json.skip_value().map(|()| steps += 1))?;
    }

    let currency = copy_own_fields(json, order, 10, &FIXED)?;
    order.varint(15, u64::from(revision_after(steps)));
    order.string(16, [currency]);

    // Without a field of the service, the status alone says where the money is.
    let (received, refunded, kept) = match status {
        Status::AwaitingPayment | Status::Cancelled => (NO_MONEY, NO_MONEY, NO_MONEY),
        Status::Refunded => (amount, amount, NO_MONEY),
        _ => (amount, NO_MONEY, amount),
    };
    for (field, money) in [(18, amount), (19, received), (20, refunded), (21, kept)] {
        order.string(field, [money]);
    }
    json.after("}")?.rest().is_empty().then_some(())
}

fn copy_item(json: &mut CompactJson<'_>, item: &mut FieldWriter) -> Option<()> {
    item.string(1, [json.after(r#"{"product_id":"#)?.string()?]);
    let quantity = json.after(r#","quantity":"#)?.number()?.parse::<u32>().ok()?;
    item.varint(2, u64::from(quantity));

    if json.skip(r#","price":"#) {
        item.string(3, [printed_amount(json)?]);
    }
    copy_own_fields(json, item, 4, &FIXED_IN_ITEM)?;
    json.skip("}").then_some(())
}

/// Copies the remaining fields of an object, if their names ascend and only the currency has a meaning for the service.
/// Returns that currency, or an empty text.
fn copy_own_fields<'a>(
    json: &mut CompactJson<'a>,
    message: &mut FieldWriter,
    field: u32,
    fixed: &[&str],
) -> Option<&'a str> {
    let start = json.position();
    let mut previous = "";
    let mut currency = "";
    while json.skip(",") {
        let name = json.string()?;
        if name <= previous || name == "trace" || fixed.contains(&name) {
            return None;
        }

        match name {
            CURRENCY_FIELD => currency = json.after(":")?.string()?,
            _ if name == NO_STOCK_FIELD || SERVICE_FIELDS.contains(&name) => return None,
            _ => json.after(":")?.skip_value()?,
        }
        previous = name;
    }

    if let Some(fields) = json.since(start)?.strip_prefix(',') {
        message.string(field, ["{", fields, "}"]);
    }
    Some(currency)
}

/// Reads an amount that is written as an `Amount` prints itself.
fn printed_amount<'a>(json: &mut CompactJson<'a>) -> Option<&'a str> {
    let amount = json.number()?;
    let is_printed = matches!(amount.as_bytes(), [whole @ .., b'.', _, _] if whole.len() <= WHOLE_DIGITS_MAX);
    (is_printed || planted::is(Bug::AmountCopiedAsWritten)).then_some(amount)
}
