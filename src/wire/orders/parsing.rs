//! Reads the document of an order: whole, or as a list needs it.
//!
//! A derived implementation would pass the own fields through floating-point numbers.

use std::fmt;
use std::marker::PhantomData;

use serde::de::value::SeqAccessDeserializer;
use serde::de::{Error as _, IgnoredAny, MapAccess, SeqAccess, Visitor};
use serde::{Deserialize, Deserializer};
use serde_json::value::RawValue;

use super::amount::Amount;
use super::order::{Item, Order};
use super::own_fields::OwnFields;

impl<'de> Deserialize<'de> for Order {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Order, D::Error> {
        deserializer.deserialize_map(OrderVisitor::<Amount> { skips_trace: false, money: PhantomData })
    }
}

/// Reads an order for a list, which shows no trace. Returns `None` if the row is no order.
#[doc(hidden)]
pub fn listed_order(row: &[u8]) -> Option<Order> {
    // One check of the whole row is faster than one for each of its texts.
    let mut json = serde_json::Deserializer::from_str(std::str::from_utf8(row).ok()?);
    let order = json.deserialize_map(OrderVisitor::<BorrowedAmount> { skips_trace: true, money: PhantomData }).ok()?;

    json.end().ok()?;
    order.into_listed().ok()
}

/// An amount that is read without an allocation. That works only for a document in memory.
struct BorrowedAmount(Amount);

impl<'de> Deserialize<'de> for BorrowedAmount {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<BorrowedAmount, D::Error> {
        let raw = <&RawValue>::deserialize(deserializer)?;
        Amount::parse_stored(raw.get()).map(BorrowedAmount).map_err(|error| D::Error::custom(error.message))
    }
}

/// A way to read amounts.
trait Money<'de>: Deserialize<'de> {
    fn amount(self) -> Amount;
}

impl Money<'_> for Amount {
    fn amount(self) -> Amount {
        self
    }
}

impl Money<'_> for BorrowedAmount {
    fn amount(self) -> Amount {
        self.0
    }
}

/// The name of a field of an order. Only an own one needs an allocation.
#[derive(Deserialize)]
#[serde(field_identifier, rename_all = "snake_case")]
enum OrderField {
    OrderId,
    BusinessKey,
    UserId,
    Status,
    Amount,
    Items,
    CreatedMs,
    UpdatedMs,
    Trace,
    Own(String),
}

struct OrderVisitor<M> {
    skips_trace: bool,
    money: PhantomData<M>,
}

impl<'de, M: Money<'de>> Visitor<'de> for OrderVisitor<M> {
    type Value = Order;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a JSON object")
    }

    fn visit_map<A: MapAccess<'de>>(self, mut entries: A) -> Result<Order, A::Error> {
        let mut order_id = None;
        let mut business_key = None;
        let mut user_id = None;
        let mut status = None;
        let mut amount: Option<M> = None;
        let mut items: Option<ParsedItems<M>> = None;
        let mut created_ms = None;
        let mut updated_ms = None;
        let mut trace = None;
        let mut fields = OwnFields::default();

        while let Some(field) = entries.next_key()? {
            match field {
                OrderField::OrderId => read_once(&mut entries, "order_id", &mut order_id)?,
                OrderField::BusinessKey => read_once(&mut entries, "business_key", &mut business_key)?,
                OrderField::UserId => read_once(&mut entries, "user_id", &mut user_id)?,
                OrderField::Status => read_once(&mut entries, "status", &mut status)?,
                OrderField::Amount => read_once(&mut entries, "amount", &mut amount)?,
                OrderField::Items => read_once(&mut entries, "items", &mut items)?,
                OrderField::CreatedMs => read_once(&mut entries, "created_ms", &mut created_ms)?,
                OrderField::UpdatedMs => read_once(&mut entries, "updated_ms", &mut updated_ms)?,
                // To skip the list as one value, the parser would allocate a stack.
                OrderField::Trace if self.skips_trace => {
                    fields.unstored.omitted_records =
                        entries.next_value::<Option<Vec<IgnoredAny>>>()?.map_or(0, |steps| steps.len());
                }
                OrderField::Trace => read_once(&mut entries, "trace", &mut trace)?,
                OrderField::Own(name) => fields.insert(name, &entries.next_value::<Box<RawValue>>()?),
            }
        }

        let missing = A::Error::missing_field;
        let mut order = Order {
            order_id: order_id.ok_or_else(|| missing("order_id"))?,
            business_key: business_key.ok_or_else(|| missing("business_key"))?,
            user_id: user_id.ok_or_else(|| missing("user_id"))?,
            status: status.ok_or_else(|| missing("status"))?,
            amount: amount.ok_or_else(|| missing("amount"))?.amount(),
            items: Vec::new(),
            created_ms: created_ms.ok_or_else(|| missing("created_ms"))?,
            updated_ms: updated_ms.ok_or_else(|| missing("updated_ms"))?,
            trace: trace.unwrap_or_default(),
            fields,
        };

        let parsed = items.ok_or_else(|| missing("items"))?;
        order.items = parsed.items;
        for (index, fields) in parsed.fields {
            order.fields = order.fields.with_item(index, fields);
        }
        Ok(order)
    }
}

/// The items of an order.
struct ParsedItems<M> {
    items: Vec<Item>,
    /// The own fields of the items that have some, with their indexes.
    fields: Vec<(usize, OwnFields)>,
    money: PhantomData<M>,
}

impl<'de, M: Money<'de>> Deserialize<'de> for ParsedItems<M> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_seq(ParsedItems { items: Vec::new(), fields: Vec::new(), money: PhantomData })
    }
}

impl<'de, M: Money<'de>> Visitor<'de> for ParsedItems<M> {
    type Value = Self;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a sequence")
    }

    fn visit_seq<A: SeqAccess<'de>>(mut self, mut elements: A) -> Result<Self, A::Error> {
        while let Some(ParsedItem::<M> { item, fields, .. }) = elements.next_element()? {
            if !fields.is_empty() {
                self.fields.push((self.items.len(), fields));
            }
            self.items.push(item);
        }
        Ok(self)
    }
}

/// An item with its own fields.
struct ParsedItem<M> {
    item: Item,
    fields: OwnFields,
    money: PhantomData<M>,
}

impl<'de, M: Money<'de>> Deserialize<'de> for ParsedItem<M> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_any(ItemVisitor(PhantomData))
    }
}

/// The name of a field of an item. Only an own one needs an allocation.
#[derive(Deserialize)]
#[serde(field_identifier, rename_all = "snake_case")]
enum ItemField {
    ProductId,
    Quantity,
    Price,
    Own(String),
}

struct ItemVisitor<M>(PhantomData<M>);

impl<'de, M: Money<'de>> Visitor<'de> for ItemVisitor<M> {
    type Value = ParsedItem<M>;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("an item as a JSON object")
    }

    fn visit_map<A: MapAccess<'de>>(self, mut entries: A) -> Result<Self::Value, A::Error> {
        let mut product_id = None;
        let mut quantity = None;
        let mut price: Option<Option<M>> = None;
        let mut fields = OwnFields::default();
        while let Some(field) = entries.next_key()? {
            match field {
                ItemField::ProductId => read_once(&mut entries, "product_id", &mut product_id)?,
                ItemField::Quantity => read_once(&mut entries, "quantity", &mut quantity)?,
                ItemField::Price => read_once(&mut entries, "price", &mut price)?,
                ItemField::Own(name) => fields.insert(name, &entries.next_value::<Box<RawValue>>()?),
            }
        }

        let product_id = product_id.ok_or_else(|| A::Error::missing_field("product_id"))?;
        let quantity = quantity.ok_or_else(|| A::Error::missing_field("quantity"))?;
        let item = Item { product_id, quantity, price: price.flatten().map(M::amount) };
        Ok(ParsedItem { item, fields, money: PhantomData })
    }

    // Released imports also store items such as `["tea", 2]`.
    fn visit_seq<A: SeqAccess<'de>>(self, elements: A) -> Result<Self::Value, A::Error> {
        let item = Item::deserialize(SeqAccessDeserializer::new(elements))?;
        Ok(ParsedItem { item, fields: OwnFields::default(), money: PhantomData })
    }
}

fn read_once<'de, A, T>(entries: &mut A, name: &'static str, value: &mut Option<T>) -> Result<(), A::Error>
where
    A: MapAccess<'de>,
    T: Deserialize<'de>,
{
    value.replace(entries.next_value()?).map_or(Ok(()), |_| Err(A::Error::duplicate_field(name)))
}

#[cfg(test)]
mod tests {
    use super::*;

    const ORDER: &str = r#"{"order_id":"o","business\u005fkey":"k","user_id":"ü","status":"paid","amount":9.90,
        "items":[{"product_id":"tea","quantity":2,"price":4.95,"size":1.50},["cup",1]],"created_ms":1,"updated_ms":2,
        "trace":[{"from":null,"to":"paid","at_ms":2,"who":"w","request_id":"r"}],"tax":0.10}"#;

    #[test]
    fn a_listed_order_is_the_whole_order_without_its_trace() {
        let whole: Order = serde_json::from_reader(ORDER.as_bytes()).unwrap();
        assert_eq!(whole.trace.len(), 1);
        assert_eq!(listed_order(ORDER.as_bytes()), Some(Order { trace: Vec::new(), ..whole }));

        for (right, wrong) in [("9.90", "9.901"), ("4.95", "-1"), ("tax", "amount"), ("items", "x"), ("10}", "10}}")] {
            assert_eq!(listed_order(ORDER.replace(right, wrong).as_bytes()), None, "{wrong}");
        }
    }
}
