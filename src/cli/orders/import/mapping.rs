//! Says which column of a file, or which field of its documents, becomes which field of an order or of an item.

use std::collections::BTreeMap;

use trivet_client::orders::Status;

use super::numbers::Rounding;
use super::times::TimeOptions;
use crate::import::rows::Shape;

/// The fields that come from the column of their own name, unless an option says otherwise.
const ORDER_FIELDS: [&str; 8] =
    ["order_id", "business_key", "user_id", "status", "amount", "items", "created_ms", "updated_ms"];
const ITEM_FIELDS: [&str; 3] = ["product_id", "quantity", "price"];
/// The fields that the CSV reader must not turn into numbers. Several of them can share a column.
const TEXT_FIELDS: [&str; 7] =
    ["order_id", "business_key", "user_id", "status", "created_ms", "updated_ms", "product_id"];

/// How the rows of a file become orders.
#[derive(Clone, Debug, clap::Args)]
pub struct MappingOptions {
    /// The columns or JSON paths of fields, such as user_id=CustomerID,items.total=Sales [default: the same names]
    #[arg(long, value_name = "FIELD=COLUMN")]
    map: Vec<String>,
    /// Values for fields that are missing or empty, such as status=completed,user_id=guest
    #[arg(long, value_name = "FIELD=VALUE")]
    default: Vec<String>,
    /// The statuses that the words of the file mean, such as pending=awaiting_payment
    #[arg(long, value_name = "WORD=STATUS")]
    status: Vec<String>,
    /// Columns or JSON fields that do not become own fields
    #[arg(long, value_name = "COLUMN", value_delimiter = ',')]
    omit: Vec<String>,
    /// Round amounts and prices that have more than two decimal places [default: reject their orders]
    #[arg(long, value_enum)]
    round: Option<Rounding>,
    #[command(flatten)]
    times: TimeOptions,
}

/// Where a field gets its value.
#[derive(Debug, Default)]
pub struct FieldOrigin {
    /// The column, or the path in a document.
    pub column: Option<String>,
    /// Whether `--map` names the column.
    pub is_mapped: bool,
    /// The value of `--default`, as JSON.
    pub default: Option<String>,
}

/// Origins by the name of their field.
pub type Origins = BTreeMap<String, FieldOrigin>;

/// The checked options.
#[derive(Debug)]
pub struct OrderMapping {
    /// The fields of an order.
    pub order: Origins,
    /// The fields of an item.
    pub item: Origins,
    /// Columns that become no own fields.
    pub omitted: Vec<String>,
    /// How amounts are rounded.
    pub rounding: Option<Rounding>,
    /// How times are read.
    pub times: TimeOptions,
    /// Whether no option could change a valid order. Such an order is then stored byte for byte.
    pub keeps_valid_orders: bool,
    statuses: BTreeMap<String, Status>,
}

impl OrderMapping {
    /// Checks the options.
    pub fn new(options: MappingOptions) -> Result<OrderMapping, String> {
        let MappingOptions { map, default, status, omit, round, times } = options;
        let mut mapping = OrderMapping {
            keeps_valid_orders: [&map, &default, &status, &omit].iter().all(|list| list.is_empty())
                && times.time_format.is_none(),
            order: Origins::new(),
            item: Origins::new(),
            omitted: omit,
            rounding: round,
            times,
            statuses: Status::ALL.into_iter().map(|status| (status.as_str().to_owned(), status)).collect(),
        };

        let mut taken = mapping.omitted.clone();
        for (field, column) in pairs("--map", &map)? {
            let origin = mapping.origin(&field);
            origin.is_mapped = true;
            if origin.column.replace(column.clone()).is_some() {
                return Err(format!("--map names {field} twice: remove one"));
            }
            if !TEXT_FIELDS.contains(&&*field) {
                taken.push(column);
            }
        }

        // A field without an option reads the column of its own name, unless that column is taken or omitted.
        for field in ORDER_FIELDS.into_iter().chain(ITEM_FIELDS) {
            let origin = mapping.origin(field);
            if !origin.is_mapped && !taken.iter().any(|column| column == field) {
                origin.column = Some(field.to_owned());
            }
        }

        for (word, name) in pairs("--status", &status)? {
            let status = Status::parse(&name).map_err(|error| format!("--status {word}={name}: {}", error.message))?;
            mapping.statuses.insert(status_word(&word), status);
        }

        for (field, value) in pairs("--default", &default)? {
            let json = match (&*field, &*value) {
                ("order_id" | "business_key", _) => return Err(format!("each order needs its own {field}: use --map")),
                ("items", "[]") => value,
                ("items", _) => return Err("the only default for items is the empty list: write 'items=[]'".to_owned()),
                _ => serde_json::Value::from(value).to_string(),
            };
            if mapping.origin(&field).default.replace(json).is_some() {
                return Err(format!("--default names {field} twice: remove one"));
            }
        }
        Ok(mapping)
    }

    fn origin(&mut self, field: &str) -> &mut FieldOrigin {
        let (origins, name) = match field.strip_prefix("items.").or_else(|| field.strip_prefix("item.")) {
            Some(name) => (&mut self.item, name),
            None if ITEM_FIELDS.contains(&field) => (&mut self.item, field),
            None => (&mut self.order, field),
        };
        origins.entry(name.to_owned()).or_default()
    }

    /// Adds what the reader must know about the columns.
    pub fn shape(&self, mut shape: Shape) -> Shape {
        for (field, origin) in self.order.iter().chain(&self.item) {
            if origin.is_mapped || field == "order_id" {
                shape.mapped.extend(origin.column.clone());
            }
            if TEXT_FIELDS.contains(&&**field) {
                shape.optional_text.extend(origin.column.clone());
            }
        }

        // A misspelled name would store the column that was to be left out.
        shape.mapped.extend_from_slice(&self.omitted);
        shape.optional_text.extend(self.omitted.iter().filter(|column| !self.uses(column)).cloned());
        // A valid order may begin with an own field of this name.
        shape.wrapper = (!self.keeps_valid_orders).then_some("orders");
        shape
    }

    fn uses(&self, column: &str) -> bool {
        self.order.values().chain(self.item.values()).any(|origin| origin.column.as_deref() == Some(column))
    }

    /// The status that a word of the file means.
    pub fn status(&self, word: &str) -> Result<Status, String> {
        self.statuses.get(&status_word(word)).copied().ok_or_else(|| {
            let names = Status::ALL.map(Status::as_str).join(", ");
            format!("is not a status: translate it with --status WORD=STATUS into one of {names}")
        })
    }
}

fn status_word(word: &str) -> String {
    word.trim().to_lowercase().replace([' ', '-'], "_")
}

/// Splits lists such as `a=b,c=d`. A comma that no `=` follows belongs to the value.
fn pairs(option: &str, lists: &[String]) -> Result<Vec<(String, String)>, String> {
    let mut pairs: Vec<(String, String)> = Vec::new();
    for (index, part) in lists.iter().flat_map(|list| list.split(',').enumerate()) {
        match (part.split_once('='), pairs.last_mut()) {
            (Some((name, value)), _) if !name.trim().is_empty() && !value.trim().is_empty() => {
                pairs.push((name.trim().to_owned(), value.trim().to_owned()));
            }
            (None, Some((_, value))) if index > 0 => value.extend([",", part]),
            _ => return Err(format!("{option} cannot use '{part}': write NAME=VALUE")),
        }
    }
    Ok(pairs)
}
