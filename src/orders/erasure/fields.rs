//! Which own fields an erasure keeps. Only the shop knows which of them describe a person, so it says that once.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};
use serde_json::value::{RawValue, to_raw_value};
use trivet_base::types::{Error, Result};
use trivet_wire::orders::OwnFields;
use trivet_wire::orders::checks::{NAME_BYTES_MAX, check_text};
use trivet_wire::orders::own_fields::{FIXED, NO_STOCK_FIELD, SERVICE_FIELDS, is_currency};
use trivet_wire::orders::tables::ORDER_KEYS;

use crate::rows::{document, keys};
use crate::{Shop, setup_hint};

/// Maximum number of paths.
const PATHS_MAX: usize = 64;
/// The beginning of the path of an item's field.
const OF_ITEMS: &str = "items.";
/// The own fields in which an import keeps the amounts of an item.
const ITEM_AMOUNTS: [&str; 2] = ["total", "exact_price"];

/// The paths of the fields that stay, such as `vat`, `address.country` or `items.vat_rate`.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct KeptFields(BTreeSet<String>);

impl KeptFields {
    pub fn new(paths: Vec<String>) -> Result<KeptFields> {
        if paths.len() > PATHS_MAX {
            return Err(Error::invalid(format!(
                "an erasure keeps at most {PATHS_MAX} fields: name their object instead"
            )));
        }
        for path in &paths {
            check_text("the path of a kept field", path, NAME_BYTES_MAX)?;
            if path.trim() != path || path == "trace" || FIXED.contains(&path.as_str()) {
                let text =
                    format!("{path:?} is no own field: write paths such as vat, address.country or items.vat_rate");
                return Err(Error::invalid(text));
            }
        }
        Ok(KeptFields(paths.into_iter().collect()))
    }

    /// The fields of an order and its items that stay. The paths of the others are added to `removed`.
    pub fn of_order(&self, fields: &OwnFields, item_count: usize, removed: &mut BTreeSet<String>) -> OwnFields {
        // The amounts need their currency, which older programs keep in an own field.
        let is_of_books =
            |name: &str, json: &str| SERVICE_FIELDS.contains(&name) || (name == "currency" && is_currency(json));
        let mut kept = self.of_object("", fields, is_of_books, removed);

        let is_of_books = |name: &str, json: &str| {
            name == NO_STOCK_FIELD || (ITEM_AMOUNTS.contains(&name) && json.parse::<f64>().is_ok())
        };
        for index in 0..item_count {
            kept = kept.with_item(index, self.of_object(OF_ITEMS, fields.of_item(index), is_of_books, removed));
        }
        kept
    }

    fn of_object(
        &self,
        prefix: &str,
        fields: &OwnFields,
        always_stays: impl Fn(&str, &str) -> bool,
        removed: &mut BTreeSet<String>,
    ) -> OwnFields {
        let mut kept = OwnFields::default();
        for (name, json) in fields.iter() {
            let Ok(value) = serde_json::from_str::<&RawValue>(json) else { continue };
            if always_stays(name, json) {
                kept.insert(name.to_owned(), value);
            } else if let Some(value) = self.of_value(&[prefix, name].concat(), value, removed) {
                kept.insert(name.to_owned(), &value);
            }
        }
        kept
    }

    /// The part of the value at a path that stays. A path leads through a list to each of its elements.
    fn of_value(&self, path: &str, value: &RawValue, removed: &mut BTreeSet<String>) -> Option<Box<RawValue>> {
        if self.0.contains(path) {
            return Some(value.to_owned());
        }

        let inside = format!("{path}.");
        if self.0.iter().any(|kept| kept.starts_with(&inside)) {
            if let Ok(object) = serde_json::from_str::<BTreeMap<String, &RawValue>>(value.get()) {
                let member = |(name, value): (String, &RawValue)| {
                    self.of_value(&[&*inside, &name].concat(), value, removed).map(|value| (name, value))
                };
                return to_raw_value(&BTreeMap::from_iter(object.into_iter().filter_map(member))).ok();
            }
            if let Ok(list) = serde_json::from_str::<Vec<&RawValue>>(value.get()) {
                let (objects, others): (Vec<_>, Vec<_>) = list.into_iter().partition(|it| it.get().starts_with('{'));
                removed.extend(others.first().map(|_| path.to_owned()));
                let kept = objects.into_iter().filter_map(|object| self.of_value(path, object, removed));
                return to_raw_value(&Vec::from_iter(kept)).ok();
            }
        }
        removed.insert(path.to_owned());
        None
    }
}

impl Shop {
    /// `None` if the shop has not said which fields stay.
    pub(crate) async fn kept_fields(&self) -> Result<Option<KeptFields>> {
        let row = self.row(ORDER_KEYS, keys::KEPT_FIELDS).await.map_err(setup_hint)?;
        row.map(|row| document::decode(ORDER_KEYS, &row.value)).transpose()
    }

    pub(crate) async fn keep_in_erasures(&self, kept: &KeptFields) -> Result<()> {
        self.continuing().table(ORDER_KEYS).put(keys::KEPT_FIELDS, document::encode(kept)?).await.map(drop)
    }
}
