//! Formats orders, their traces, lists of orders, statistics and products.
//!
//! JSON is serialized from the documents themselves, so that amounts keep their digits.

use serde::Serialize;
use serde_json::value::RawValue;
use serde_json::{Value, json};
use trivet_base::types::{Answer, Header, Timestamp};
use trivet_client::orders::{Amount, Made, Money, Refund, ReturnedItem};
use trivet_client::orders::{
    Archived, Created, CurrencyTotals, Found, Listed, Moved, Order, OrderPage, Product, Step, Steps, Totals, Updated,
};

use crate::common::exit::{Ended, Stop};
use crate::common::text;
use crate::common::time::{show_age, show_time_ms};
use crate::render::{Table, header_json};

/// An order in JSON output. Fields that the command does not return are omitted.
#[derive(Serialize)]
struct OrderJson<'a> {
    order: &'a Order,
    version: String,
    revision: u32,
    money: Money,
    /// Unknown in the list of a user.
    #[serde(skip_serializing_if = "Option::is_none")]
    refunds: Option<Vec<Refund>>,
    /// For each item, the pieces that have come back, if any has.
    #[serde(skip_serializing_if = "Option::is_none")]
    returned: Option<Vec<u32>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    late_payment: Option<Amount>,
    #[serde(skip_serializing_if = "Option::is_none")]
    changed_ms: Option<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    archived: Option<bool>,
    #[serde(skip_serializing_if = "Option::is_none")]
    duplicate: Option<bool>,
    #[serde(skip_serializing_if = "Option::is_none")]
    step: Option<&'a Step>,
    #[serde(skip_serializing_if = "Option::is_none")]
    repeated: Option<bool>,
    #[serde(skip_serializing_if = "Option::is_none")]
    refused: Option<bool>,
    #[serde(skip_serializing_if = "Option::is_none")]
    header: Option<Value>,
}

impl<'a> OrderJson<'a> {
    /// What every list knows of an order.
    fn listed(order: &'a Order, version: Timestamp, header: Option<&Header>) -> OrderJson<'a> {
        OrderJson {
            order,
            version: version.to_string(),
            revision: order.revision(),
            money: order.money(),
            refunds: None,
            returned: Some(order.returned()).filter(|pieces| pieces.iter().any(|count| *count > 0)),
            late_payment: order.late_payment(),
            changed_ms: order.changed_ms(),
            archived: None,
            duplicate: None,
            step: None,
            repeated: None,
            refused: None,
            header: header.map(header_json),
        }
    }

    fn whole(Found { order, version, archived }: &'a Found, header: Option<&Header>) -> OrderJson<'a> {
        OrderJson {
            refunds: Some(order.refunds()),
            archived: Some(*archived),
            ..OrderJson::listed(order, *version, header)
        }
    }

    fn new(found: &'a Found, header: &Header) -> OrderJson<'a> {
        OrderJson::whole(found, Some(header))
    }
}

/// A value as JSON.
pub fn json_text(value: &impl Serialize) -> Ended<String> {
    serde_json::to_string(value).map_err(|error| Stop::error(error.to_string()))
}

/// Output of `order get` as JSON.
pub fn found_json(answer: &Answer<Found>) -> Ended<String> {
    json_text(&OrderJson::new(&answer.body, &answer.header))
}

/// Output of `order create` as JSON.
pub fn created_json(answer: &Answer<Created>) -> Ended<String> {
    let order_json = OrderJson::new(&answer.body.found, &answer.header);
    json_text(&OrderJson { duplicate: Some(answer.body.duplicate), ..order_json })
}

/// Output of `order transition` as JSON.
pub fn moved_json(answer: &Answer<Moved>) -> Ended<String> {
    let order_json = OrderJson::new(&answer.body.found, &answer.header);
    json_text(&OrderJson { step: Some(&answer.body.step), repeated: Some(answer.body.repeated), ..order_json })
}

/// Output of `order update` as JSON.
pub fn updated_json(answer: &Answer<Updated>) -> Ended<String> {
    json_text(&OrderJson { repeated: Some(answer.body.repeated), ..OrderJson::new(&answer.body.found, &answer.header) })
}

/// The order that has refused a change, as JSON.
pub fn refused_json(found: &Found) -> Ended<String> {
    json_text(&OrderJson { refused: Some(true), ..OrderJson::whole(found, None) })
}

/// Output of `order steps`, in the form that `--set` reads.
pub fn steps(steps: &Steps) -> String {
    let mut lines = String::new();
    for (name, rule) in steps.iter() {
        let status = rule.status.map(|status| format!("status = \"{status}\", ")).unwrap_or_default();
        let ends = if rule.ends_timeout { ", ends_timeout = true" } else { "" };
        let returns = if rule.returns_stock { ", returns_stock = true" } else { "" };
        lines.push_str(&format!("{name} = {{ {status}after = {:?}{ends}{returns} }}\n", Vec::from_iter(&rule.after)));
    }
    if lines.is_empty() { "# The shop has no named steps.\n".to_owned() } else { lines }
}

/// One page of `order list` as JSON, one order per line.
pub fn listed_json(answer: &Answer<Listed>) -> Ended<String> {
    let mut lines = String::new();
    for listed in &answer.body.orders {
        let order_json = OrderJson::listed(&listed.order, listed.version, Some(&answer.header));
        lines.push_str(&json_text(&order_json)?);
        lines.push('\n');
    }
    Ok(lines)
}

/// Whole orders of `order list` as JSON, one order per line.
pub fn page_json(answer: &Answer<OrderPage>) -> Ended<String> {
    let line = |found| json_text(&OrderJson::new(found, &answer.header)).map(|line| line + "\n");
    answer.body.orders.iter().map(line).collect()
}

/// States how old an answer can be.
pub fn age(header: &Header) -> String {
    let own = header.age.map_or_else(|| "of unknown age".to_owned(), |age| format!("at most {} old", show_age(age)));
    match header.source_age {
        Some(age) => format!("{own}, at most {} behind the source", show_age(age)),
        None => own,
    }
}

/// The id, status, amount, user and version of an order, as printed after each change.
pub fn order_line(found: &Found) -> String {
    let Found { order, version, archived } = found;
    let archived = if *archived { ", archived" } else { "" };
    format!(
        "{} {} ({} for user {}{archived}), version {version}",
        order.order_id,
        status_with_step(order),
        signed_amount(order),
        shown(&order.user_id)
    )
}

/// The money of an order, unless its amount and its status say all.
fn notable_money(order: &Order) -> Option<String> {
    let Money { ordered, received, total_refunded, kept, .. } = order.money();
    let late = if order.late_payment().is_some() { " after the cancellation" } else { "" };
    (total_refunded != Amount::default() || !late.is_empty())
        .then(|| format!("ordered {ordered}, received {received}{late}, refunded {total_refunded}, kept {kept}"))
}

fn pieces(item: &ReturnedItem) -> String {
    format!("{} x {}", item.quantity, item.product_id)
}

fn refund_line(Refund { at_ms, who, note, amount, returns, .. }: &Refund) -> String {
    let mut line = format!("{amount} at {}", show_time_ms(*at_ms));
    if !who.is_empty() {
        line += &format!(" by {who}");
    }
    if !returns.is_empty() {
        line += &format!(" for {}", Vec::from_iter(returns.iter().map(pieces)).join(", "));
    }
    if !note.is_empty() {
        line += &format!(": {note}");
    }
    shown(&line)
}

/// The status of an order, with its named step.
fn status_with_step(order: &Order) -> String {
    order.step().map_or_else(|| order.status.to_string(), |step| format!("{}/{}", order.status, shown(&step)))
}

/// The amount of an order, or that of a credit note with a minus sign, and its currency.
fn signed_amount(order: &Order) -> String {
    let amount = order.credit().map_or_else(|| order.amount.to_string(), |credit| format!("-{credit}"));
    in_currency(&amount, order.currency().as_deref())
}

fn in_currency(amount: &str, currency: Option<&str>) -> String {
    currency.map_or_else(|| amount.to_owned(), |currency| format!("{amount} {}", shown(currency)))
}

fn shown(text: &str) -> String {
    text::show(text.as_bytes())
}

/// Output of `order get`.
pub fn order(answer: &Answer<Found>) -> String {
    let Found { order, version, archived } = &answer.body;
    let mut table = Table::new(&[]);
    let mut row = |name: &str, value: String| table.row(vec![name.to_owned(), value]);
    row("order", order.order_id.clone());
    row("status", format!("{}{}", status_with_step(order), if *archived { " (archived)" } else { "" }));
    row("user", shown(&order.user_id));
    match (order.credit(), order.refunded()) {
        (Some(credit), _) => row("credit", credit.to_string()),
        (None, refunded) if refunded.hundredths() == 0 => row("amount", order.amount.to_string()),
        (None, refunded) => row("amount", format!("{} after refunds of {refunded}", order.amount)),
    }
    if let Some(currency) = order.currency() {
        row("currency", shown(&currency));
    }

    let money = notable_money(order);
    if let Some(money) = &money {
        row("money", money.clone());
    }
    for (index, refund) in order.refunds().iter().enumerate() {
        row(if index == 0 { "refunds" } else { "" }, refund_line(refund));
    }

    let fields = order.own_fields();
    for (index, (item, returned)) in order.items.iter().zip(order.returned()).enumerate() {
        let returned = if returned > 0 { format!(", {returned} returned") } else { String::new() };
        let price = item.price.map(|price| format!(" at {price}")).unwrap_or_default();
        let own = Some(fields.of_item(index)).filter(|own| !own.is_empty());
        let own = own.map(|own| format!(" {}", shown(&own.to_string()))).unwrap_or_default();
        let name = if index == 0 { "items" } else { "" };
        row(name, format!("{} x {}{price}{returned}{own}", item.quantity, shown(&item.product_id)));
    }

    row("key", shown(&order.business_key));
    if !fields.is_empty() {
        row("fields", shown(&fields.to_string()));
    }
    row("created", show_time_ms(order.created_ms));
    let step = if order.trace.is_empty() { String::new() } else { format!(", step {}", order.trace.len()) };
    row("updated", format!("{}{step}", show_time_ms(order.updated_ms)));
    let has_other_changes = !order.changes().is_empty() || order.is_erased();
    if let Some(changed_ms) = order.changed_ms().filter(|_| has_other_changes) {
        row("changed", show_time_ms(changed_ms));
    }
    row("version", format!("{version}, {}", age(&answer.header)));
    table.render()
}

/// Output of `order trace`.
pub fn trace(order: &Order) -> String {
    let mut table = Table::new(&["time", "from", "to", "who", "note", "request"]);
    for step in &order.trace {
        table.row(vec![
            show_time_ms(step.at_ms),
            step.from.map_or_else(|| "-".to_owned(), |from| from.to_string()),
            step.to.to_string(),
            shown(&step.who),
            if step.note.is_empty() { "-".to_owned() } else { shown(&step.note) },
            shown(&step.request_id),
        ]);
    }

    let mut parts = vec![table.render()];
    parts.extend((!order.changes().is_empty()).then(|| changes(order)));
    parts.extend(notable_money(order).map(|money| money + "\n"));
    parts.join("\n")
}

fn changes(order: &Order) -> String {
    let mut table = Table::new(&["time", "to", "refund", "fields", "who", "note", "request"]);
    for change in order.changes() {
        let user = change.user_id.map(|user_id| format!("user {user_id}"));
        let jobs = change.jobs.iter().map(|job| format!("job {job}"));
        let rejection = change.rejects_refund.then(|| "refund rejected".to_owned());
        let late = change.late_payment.map(|amount| format!("late payment of {amount}"));
        let refund = change.refund.iter().map(Amount::to_string).chain(change.returns.iter().map(pieces));
        let cells = [
            show_time_ms(change.at_ms),
            Vec::from_iter(change.to.into_iter().chain(rejection).chain(late).chain(user).chain(jobs)).join(", "),
            Vec::from_iter(refund).join(", "),
            if change.fields.is_empty() { String::new() } else { change.fields.to_string() },
            change.who,
            change.note,
            change.request_id,
        ];
        table.row(cells.iter().map(|cell| if cell.is_empty() { "-".to_owned() } else { shown(cell) }).collect());
    }
    table.render()
}

/// One page of `order list`.
pub fn listed(answer: &Answer<Listed>, with_header: bool) -> String {
    let header: &[&str] = if with_header { &["order", "status", "amount", "items", "created", "key"] } else { &[] };
    let mut table = Table::new(header);
    for listed in &answer.body.orders {
        let order = &listed.order;
        table.row(vec![
            order.order_id.clone(),
            status_with_step(order),
            signed_amount(order),
            order.items.len().to_string(),
            show_time_ms(order.created_ms),
            shown(&order.business_key),
        ]);
    }
    if answer.body.orders.is_empty() { String::new() } else { table.render() }
}

/// The orders of several users in `order list`.
pub fn page(answer: &Answer<OrderPage>) -> String {
    let mut table = Table::new(&["order", "status", "amount", "items", "created", "user", "key"]);
    for Found { order, .. } in &answer.body.orders {
        table.row(vec![
            order.order_id.clone(),
            status_with_step(order),
            signed_amount(order),
            order.items.len().to_string(),
            show_time_ms(order.created_ms),
            shown(&order.user_id),
            shown(&order.business_key),
        ]);
    }

    let count = answer.body.orders.len();
    let rows = if count == 0 { String::new() } else { table.render() };
    format!("{rows}{}, {}\n", text::count(count, "order"), age(&answer.header))
}

/// Output of `order stats` as JSON.
pub fn stats_json(answer: &Answer<Totals>) -> Value {
    let stats = &answer.body.stats;
    let currencies = answer.body.currencies.iter().map(|totals| {
        let CurrencyTotals { currency, orders, spent, credited, net, total_refunded, ordered, .. } = totals;
        json!({
            "currency": currency,
            "orders": orders,
            "ordered": ordered,
            "total_refunded": total_refunded,
            "spent": spent,
            "credited": credited,
            "net": net,
        })
    });
    json!({
        "user_id": stats.user_id,
        "orders": stats.orders,
        "ordered": answer.body.ordered(),
        "total_refunded": answer.body.total_refunded,
        "spent": stats.spent,
        "credited": answer.body.credited,
        "net": answer.body.net(),
        "currency": answer.body.currency,
        "currencies": currencies.collect::<Vec<_>>(),
        "first_ms": stats.first_ms,
        "last_ms": stats.last_ms,
        "version": stats.version.map(|version| version.to_string()),
        "header": header_json(&answer.header),
    })
}

/// Output of `order stats`.
pub fn stats(answer: &Answer<Totals>) -> String {
    let stats = &answer.body.stats;
    let moment = |at: Option<u64>| at.map_or_else(|| "-".to_owned(), show_time_ms);
    let mut table = Table::new(&[]);
    table.row(vec!["user".to_owned(), shown(&stats.user_id)]);
    table.row(vec!["orders".to_owned(), stats.orders.to_string()]);

    // Each pair is shown only if it makes a difference.
    let mut sums = |currency, spent: &str, before: Option<(&str, &str)>, after: Option<(&str, &str)>| {
        let mut row = |name: &str, sum: &str| table.row(vec![name.to_owned(), in_currency(sum, currency)]);
        if let Some((ordered, refunded)) = before.filter(|(ordered, _)| *ordered != spent) {
            row("ordered", ordered);
            row("refunded", refunded);
        }
        row("spent", spent);
        if let Some((credited, net)) = after.filter(|(_, net)| *net != spent) {
            row("credited", credited);
            row("net", net);
        }
    };
    let totals = &answer.body;
    for CurrencyTotals { currency, spent, credited, net, total_refunded, ordered, .. } in &totals.currencies {
        // A node of the previous release sends no refunds.
        let before = (!ordered.is_empty()).then_some((ordered.as_str(), total_refunded.as_str()));
        sums(currency.as_deref(), spent, before, Some((credited, net)));
    }
    if totals.currencies.is_empty() {
        let (ordered, net) = (totals.ordered(), totals.net());
        let before = ordered.as_deref().zip(totals.total_refunded.as_deref());
        sums(None, &stats.spent, before, totals.credited.as_deref().zip(net.as_deref()));
    }

    table.row(vec!["first".to_owned(), moment(stats.first_ms)]);
    table.row(vec!["last".to_owned(), moment(stats.last_ms)]);
    table.row(vec!["answer".to_owned(), age(&answer.header)]);
    table.render()
}

/// Output of `order archive` as JSON.
pub fn archived_json(done: &Archived, dry_run: bool) -> Value {
    json!({
        "examined": done.examined,
        "order_ids": done.order_ids,
        "resumed": done.resumed,
        "changed": done.changed,
        "unreadable": done.unreadable,
        "dry_run": dry_run,
        "complete": done.page_token.is_none(),
    })
}

/// Output of `order archive`.
pub fn archived(done: &Archived, dry_run: bool) -> String {
    let orders = text::count(done.order_ids.len() as u64, "order");
    let examined = done.examined;
    let mut output = match dry_run {
        true => format!("would archive {orders} of {examined} examined (--dry-run; nothing done)\n"),
        false => format!("archived {orders} of {examined} examined\n"),
    };

    let mut note = |count: u32, what: &str| {
        if count > 0 {
            output.push_str(&format!("  {count} {what}\n"));
        }
    };
    note(done.resumed, "already copied by an interrupted run");
    note(done.changed, "skipped: changed during the run");
    note(done.unreadable, "skipped: not a valid order document");
    if done.page_token.is_some() {
        output.push_str("  not all orders have been examined: run the command again to continue\n");
    }
    output
}

/// Output of `order product` as JSON.
pub fn product_json(answer: &Answer<Product>) -> Ended<String> {
    #[derive(Serialize)]
    struct ProductJson<'a> {
        product_id: &'a str,
        base: Option<Box<RawValue>>,
        spec: Option<Box<RawValue>>,
        price: Option<Box<RawValue>>,
        version: String,
        header: Value,
    }

    let product = &answer.body;
    let raw = |part: &Option<String>| -> Ended<Option<Box<RawValue>>> {
        part.clone().map(RawValue::from_string).transpose().map_err(|error| Stop::error(error.to_string()))
    };
    json_text(&ProductJson {
        product_id: &product.product_id,
        base: raw(&product.base)?,
        spec: raw(&product.spec)?,
        price: raw(&product.price)?,
        version: product.version.to_string(),
        header: header_json(&answer.header),
    })
}

/// Output of `order product`.
pub fn product(answer: &Answer<Product>) -> String {
    let product = &answer.body;
    let part = |part: &Option<String>| part.as_deref().map_or_else(|| "-".to_owned(), shown);
    let mut table = Table::new(&[]);
    table.row(vec!["product".to_owned(), shown(&product.product_id)]);
    table.row(vec!["base".to_owned(), part(&product.base)]);
    table.row(vec!["spec".to_owned(), part(&product.spec)]);
    table.row(vec!["price".to_owned(), part(&product.price)]);
    table.row(vec!["version".to_owned(), format!("{}, {}", product.version, age(&answer.header))]);
    table.render()
}

fn kind(name: &str) -> &'static str {
    if trivet_orders::is_view(name) { "view" } else { "table" }
}

/// Output of `order setup` as JSON.
pub fn set_up_json(made: &[(&str, Made)]) -> Value {
    made.iter().map(|(name, made)| json!({"name": name, "kind": kind(name), "state": made.as_str()})).collect()
}

/// Output of `order setup`.
pub fn set_up(made: &[(&str, Made)]) -> String {
    let mut table = Table::new(&["name", "kind", "state"]);
    for (name, made) in made {
        table.row(vec![(*name).to_owned(), kind(name).to_owned(), made.as_str().to_owned()]);
    }
    table.render()
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use trivet_base::types::{ClusterId, Epoch, NodeId, Role, ShardId};
    use trivet_client::orders::{Item, ListedOrder, OwnFields, Status, UserStats};

    use super::*;

    const AT_MS: u64 = 1_795_000_000_123;

    fn answer<T>(body: T) -> Answer<T> {
        let header = Header {
            cluster: ClusterId(0xabc),
            node: NodeId(2),
            shard: ShardId(7),
            epoch: Epoch(3),
            role: Role::Follower,
            as_of: Timestamp::from_millis(AT_MS),
            age: Some(Duration::from_micros(12_300)),
            degraded: false,
            source_age: None,
        };
        Answer { header, body }
    }

    fn found() -> Found {
        let step = |from, to, at_ms, note: &str| Step {
            from,
            to,
            at_ms,
            who: "till".into(),
            note: note.into(),
            request_id: format!("r-{at_ms}"),
        };
        let order = Order {
            order_id: "o-9z3k".into(),
            business_key: "cart-17".into(),
            user_id: "42".into(),
            status: Status::Paid,
            amount: Amount::parse("12.50").expect("an amount"),
            items: vec![
                Item { product_id: "p-1".into(), quantity: 2, price: Amount::parse("6.25").ok() },
                Item { product_id: "p\n2".into(), quantity: 1, price: None },
            ],
            created_ms: AT_MS,
            updated_ms: AT_MS + 5_000,
            trace: vec![
                step(None, Status::AwaitingPayment, AT_MS, ""),
                step(Some(Status::AwaitingPayment), Status::Paid, AT_MS + 5_000, "in cash"),
            ],
            fields: OwnFields::default(),
        };
        Found { order, version: Timestamp::from_millis(AT_MS + 5_000), archived: false }
    }

    /// The order after a refund for one piece.
    fn refunded() -> Found {
        let at_ms = AT_MS + 9_000;
        let change = json!({
            "at_ms": at_ms, "who": "desk", "note": "dented", "request_id": "r-9", "refund": 6.25,
            "returns": [{"product_id": "p-1", "quantity": 1}],
        });
        let fields = json!({"trivet_refunded": 6.25, "trivet_returned": {"p-1": 1}, "trivet_changes": [change]});

        let mut order = Order { amount: Amount::parse("6.25").expect("an amount"), ..found().order };
        fields
            .as_object()
            .expect("an object")
            .iter()
            .for_each(|(name, value)| order.fields.set(name, value).expect("set"));
        Found::live(order, Timestamp::from_millis(at_ms))
    }

    #[test]
    fn an_age_of_a_second_or_more_is_rounded_up_to_seconds() {
        let header = Header { age: Some(std::time::Duration::from_micros(36_650_900)), ..answer(()).header };
        assert_eq!(age(&header), "at most 37 s old");
        let fed = Header { source_age: Some(std::time::Duration::from_secs(40)), ..header };
        assert_eq!(age(&fed), "at most 37 s old, at most 40 s behind the source");
    }

    #[test]
    fn order_output_matches_the_golden_file() {
        let found = found();
        let step = found.order.trace[1].clone();
        let archived = Found { archived: true, ..found.clone() };
        let mut said = String::new();
        let mut say = |text: &str| {
            said.push_str(text.trim_end());
            said.push_str("\n\n");
        };
        say(&order(&answer(found.clone())));
        say(&trace(&found.order));
        say(&order_line(&archived));
        say(&found_json(&answer(archived)).expect("JSON"));
        say(&created_json(&answer(Created { found: found.clone(), duplicate: true })).expect("JSON"));
        say(&moved_json(&answer(Moved { found: found.clone(), step, repeated: false })).expect("JSON"));

        let one = ListedOrder { order: Order { trace: vec![], ..found.order }, version: found.version };
        let page = answer(Listed { orders: vec![one.clone(), one], page_token: None });
        say(&listed(&page, true));
        say(&listed(&page, false));
        say(&listed_json(&page).expect("JSON"));
        say(&age(&Header { age: None, ..page.header }));

        let some = UserStats {
            user_id: "42".into(),
            orders: 3,
            spent: "37.50".into(),
            first_ms: Some(AT_MS),
            last_ms: None,
            version: Some(found.version),
        };
        let some = Totals::new(some, Some("0.00".into()));
        say(&stats(&answer(some.clone())));
        say(&stats_json(&answer(some)).to_string());
        let product_of = Product {
            product_id: "p-1".into(),
            base: Some(r#"{"name":"Tea"}"#.into()),
            spec: None,
            price: Some(r#"{"amount":4.10}"#.into()),
            version: found.version,
        };
        say(&product(&answer(product_of.clone())));
        say(&product_json(&answer(product_of)).expect("JSON"));

        let ids = vec!["o-1".to_owned(), "o-2".to_owned()];
        let done = Archived { examined: 9, order_ids: ids, resumed: 1, changed: 2, unreadable: 3, page_token: None };
        say(&super::archived(&done, false));
        say(&archived_json(&done, false).to_string());
        let part = Archived { page_token: Some("x".into()), ..Archived::default() };
        say(&super::archived(&part, true));
        let made = [("orders", Made::Created), ("order_keys", Made::Present), ("orders_by_user", Made::Missing)];
        say(&set_up(&made));
        say(&set_up_json(&made).to_string());

        let refunded = refunded();
        say(&order(&answer(refunded.clone())));
        say(&trace(&refunded.order));
        say(&order_line(&refunded));
        say(&refused_json(&refunded).expect("JSON"));
        crate::golden!("golden/orders.txt", &said);
    }
}
