//! Says which column of a file, or which field of its documents, becomes which field of an order or of an item.

use std::collections::BTreeMap;

use trivet_client::orders::Status;
use trivet_client::orders::own_fields::{CURRENCY_FIELD, LATE_PAYMENT_FIELD, RETURNED_FIELD};

use super::condition::Condition;
use super::expression::{self, Expression};
use super::numbers::Rounding;
use super::times::TimeOptions;
use crate::import::rows::Shape;

/// The sum of the partial refunds of an order.
pub const REFUNDED_FIELD: &str = "trivet_refunded";
/// The fields that come from the column of their own name, unless an option says otherwise.
const ORDER_FIELDS: [&str; 9] =
    ["order_id", "business_key", "user_id", "status", "amount", "items", "created_ms", "updated_ms", CURRENCY_FIELD];
const ITEM_FIELDS: [&str; 3] = ["product_id", "quantity", "price"];
/// The optional fields that hold amounts or pieces.
const NUMBER_FIELDS: [&str; 4] = ["total", REFUNDED_FIELD, LATE_PAYMENT_FIELD, RETURNED_FIELD];
/// The fields that the CSV reader must not turn into numbers. Several of them can share a column.
const TEXT_FIELDS: [&str; 7] =
    ["order_id", "business_key", "user_id", "status", "created_ms", "updated_ms", "product_id"];

/// How the rows of a file become orders.
#[derive(Clone, Debug, clap::Args)]
pub struct MappingOptions {
    /// The columns, JSON paths or expressions of fields, such as user_id=Buyer or 'amount=doc.Net + doc.Tax'
    /// [default: the same names]
    #[arg(long, value_name = "FIELD=COLUMN")]
    map: Vec<String>,
    /// Skip the lines for which this expression is false, such as 'doc.Type == "Order"'
    #[arg(long = "where", value_name = "CONDITION")]
    condition: Option<String>,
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

impl MappingOptions {
    /// Whether `--map` names this field.
    pub fn maps(&self, field: &str) -> bool {
        names(pairs("--map", &self.map), field)
    }

    /// Whether `--default` names this field.
    pub fn has_default(&self, field: &str) -> bool {
        names(pairs("--default", &self.default), field)
    }

    /// Whether `--omit` names this column.
    pub fn omits(&self, column: &str) -> bool {
        self.omit.iter().any(|omitted| omitted == column)
    }

    /// Adds values of `--map` and `--status`. The user's own status words stay in force.
    pub fn add(&mut self, map: &[String], status: &[String]) {
        self.map.extend_from_slice(map);
        self.status.splice(..0, status.iter().cloned());
    }
}

/// The names of the columns in the files. A JSON file has `None`.
pub struct Headers {
    /// Those in the file of the orders.
    pub orders: Option<Vec<String>>,
    /// Those in the file that has the items, which may be the same file.
    pub items: Option<Vec<String>>,
    /// Whether `--items` names a second file.
    pub has_items_file: bool,
}

impl Headers {
    /// The columns that a field can read.
    fn of(&self, field: &str) -> Option<&[String]> {
        if item_field(field).is_some() { self.items.as_deref() } else { self.orders.as_deref() }
    }

    /// Replaces each pattern such as `Billing *` by the columns that it matches.
    pub fn expand(&self, names: &[String]) -> Vec<String> {
        let columns = || self.orders.iter().chain(&self.items).flatten();
        let matches = |name: &String| {
            let prefix = name.strip_suffix('*').filter(|_| columns().all(|column| column != name));
            let found: Vec<_> =
                columns().filter(|column| prefix.is_some_and(|it| column.starts_with(it))).cloned().collect();
            if found.is_empty() { vec![name.clone()] } else { found }
        };
        names.iter().flat_map(matches).collect()
    }
}

/// Where a field gets its value.
#[derive(Default)]
pub struct FieldOrigin {
    /// The column, or the path in a document.
    pub column: Option<String>,
    /// The expression that computes the value instead.
    pub expression: Option<Expression>,
    /// Whether `--map` names the column or the expression.
    pub is_mapped: bool,
    /// Whether the column matches a pattern such as `items.*=Lineitem *`.
    pub is_matched: bool,
    /// The value of `--default`, as JSON.
    pub default: Option<String>,
}

/// Origins by the name of their field.
pub type Origins = BTreeMap<String, FieldOrigin>;

/// The checked options.
pub struct OrderMapping {
    /// The fields of an order.
    pub order: Origins,
    /// The fields of an item.
    pub item: Origins,
    /// Selects the lines in the file of the orders.
    pub condition: Option<Condition>,
    /// Columns that become no own fields.
    pub omitted: Vec<String>,
    /// How amounts are rounded.
    pub rounding: Option<Rounding>,
    /// How times are read.
    pub times: TimeOptions,
    /// Whether no option could change a valid order. Such an order is then stored byte for byte.
    pub keeps_valid_orders: bool,
    /// Whether any field has an expression.
    pub has_expressions: bool,
    statuses: BTreeMap<String, Status>,
}

impl OrderMapping {
    /// Checks the options.
    pub fn new(options: MappingOptions, headers: &Headers) -> Result<OrderMapping, String> {
        let MappingOptions { map, condition, default, status, omit, round, times } = options;
        let mut mapping = OrderMapping {
            keeps_valid_orders: [&map, &default, &status, &omit].iter().all(|list| list.is_empty())
                && times.time_format.is_none(),
            order: Origins::new(),
            item: Origins::new(),
            condition: condition.map(|text| Condition::compile(&text, headers.orders.as_deref())).transpose()?,
            omitted: headers.expand(&omit),
            has_expressions: false,
            rounding: round,
            times,
            statuses: Status::ALL.into_iter().map(|status| (status.as_str().to_owned(), status)).collect(),
        };

        let (patterns, named): (Vec<_>, Vec<_>) = pairs("--map", &map)?
            .into_iter()
            .partition(|(field, column)| field.ends_with('*') && column.ends_with('*'));
        mapping.add_named(named, headers)?;
        if headers.has_items_file {
            mapping.add_join(headers)?;
        }
        mapping.add_matched(patterns, headers)?;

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

    /// Adds the entries of `--map` that name one field, and the fields that need no entry.
    fn add_named(&mut self, pairs: Vec<(String, String)>, headers: &Headers) -> Result<(), String> {
        let is_in_items_file = |field: &str| headers.has_items_file && item_field(field).is_some();
        let mut taken = Vec::new();
        for (number, (field, text)) in pairs.into_iter().enumerate() {
            let expression =
                compile(&text, headers.of(&field), number).map_err(|why| format!("--map {field}: {why}"))?;
            self.has_expressions |= expression.is_some();

            let origin = self.origin(&field);
            if origin.is_mapped {
                return Err(format!("--map names {field} twice: remove one"));
            }
            let column = expression.is_none().then(|| text.clone());
            *origin = FieldOrigin { column, expression, is_mapped: true, ..FieldOrigin::default() };
            if !TEXT_FIELDS.contains(&&*field) {
                taken.push((is_in_items_file(&field), text));
            }
        }

        // A field without an option reads the column of its own name, unless that column is taken or omitted.
        for field in ORDER_FIELDS.into_iter().chain(ITEM_FIELDS) {
            let column = (is_in_items_file(field), field.to_owned());
            let is_free = !taken.contains(&column) && !self.omitted.contains(&column.1);
            let origin = self.origin(field);
            if !origin.is_mapped && is_free {
                origin.column = Some(column.1);
            }
        }
        Ok(())
    }

    /// Chooses the column with the order id in the file of `--items`.
    fn add_join(&mut self, headers: &Headers) -> Result<(), String> {
        if self.order["items"].is_mapped {
            return Err("--map items and --items both name the items: remove one".to_owned());
        }

        // A column `id` names the item itself.
        let is_there = |name: &String| headers.items.as_ref().is_none_or(|columns| columns.contains(name));
        let same =
            self.order["order_id"].column.clone().filter(|name| !name.eq_ignore_ascii_case("id") && is_there(name));
        let join = self.origin("items.order_id");
        if !join.is_mapped {
            join.column = Some(same.unwrap_or_else(|| "order_id".to_owned()));
        }
        Ok(())
    }

    /// Adds an own field for each unused column that matches a pattern. The longest pattern decides.
    fn add_matched(&mut self, mut patterns: Vec<(String, String)>, headers: &Headers) -> Result<(), String> {
        patterns.sort_by_key(|(_, columns)| std::cmp::Reverse(columns.len()));
        for (fields, columns) in patterns {
            let header = headers
                .of(&fields)
                .ok_or_else(|| format!("--map {fields}={columns} needs a CSV file: name each field"))?;
            let is_of_item = item_field(&fields).is_some();
            let prefix = item_field(&fields).unwrap_or(&fields).trim_end_matches('*');

            for column in header {
                let Some(rest) = column.strip_prefix(columns.trim_end_matches('*')) else { continue };
                let groups = [(!is_of_item, &self.order), (is_of_item, &self.item)];
                let mut origins = groups
                    .iter()
                    .filter(|(is_own, _)| *is_own || !headers.has_items_file)
                    .flat_map(|(_, all)| all.values());
                let is_used =
                    origins.any(|origin| origin.column.as_ref().is_some_and(|used| used.eq_ignore_ascii_case(column)));
                if is_used || rest.is_empty() || self.omitted.contains(column) {
                    continue;
                }

                let (origins, reserved) =
                    if is_of_item { (&mut self.item, "total") } else { (&mut self.order, "trace") };
                let mut name = format!("{prefix}{rest}");
                while name == reserved || origins.contains_key(&name) {
                    name.insert_str(0, "source_");
                }
                origins.insert(
                    name,
                    FieldOrigin { column: Some(column.clone()), is_matched: true, ..FieldOrigin::default() },
                );
            }
        }
        Ok(())
    }

    fn origin(&mut self, field: &str) -> &mut FieldOrigin {
        let (origins, name) = match item_field(field) {
            Some(name) => (&mut self.item, name),
            None => (&mut self.order, field),
        };
        origins.entry(name.to_owned()).or_default()
    }

    /// Adds what the reader must know about a file that has these fields. `omitted` are its columns of `--omit`.
    pub fn shape(mut shape: Shape, fields: &[&Origins], omitted: Vec<String>) -> Shape {
        let of_condition = shape.mapped.clone();
        let mut used = Vec::from_iter(&of_condition);
        for (field, origin) in fields.iter().copied().flatten() {
            let columns = origin.column.iter().chain(origin.expression.iter().flat_map(|it| &it.columns));
            if origin.is_mapped || origin.is_matched || field == "order_id" {
                shape.mapped.extend(columns.clone().cloned());
            }
            if TEXT_FIELDS.contains(&&**field) {
                shape.optional_text.extend(origin.column.clone());
            }
            used.extend(columns);
        }

        // A misspelled name would store the column that was to be left out.
        shape.mapped.extend_from_slice(&omitted);
        shape.optional_text.extend(omitted.into_iter().filter(|column| !used.contains(&column)));
        shape
    }

    /// Whether a standard field or an expression reads the column, and so decides what each of its cells means.
    pub fn interprets(&self, column: &str) -> bool {
        let is_standard = |field: &str| {
            ORDER_FIELDS.contains(&field) || ITEM_FIELDS.contains(&field) || NUMBER_FIELDS.contains(&field)
        };
        let is_selected_by = self.condition.as_ref().is_some_and(|condition| condition.columns().contains(column));
        is_selected_by
            || self.order.iter().chain(&self.item).any(|(field, origin)| {
                (is_standard(field) && origin.column.as_deref() == Some(column))
                    || origin.expression.iter().flat_map(|it| &it.columns).any(|read| read == column)
            })
    }

    /// Whether a column gives the currency by its name alone. An option that names the column prevents that.
    pub fn is_currency_column(&self, column: &str) -> bool {
        let is_taken = |origin: &FieldOrigin| {
            origin.is_mapped && origin.column.as_ref().is_some_and(|name| name.eq_ignore_ascii_case(column))
        };
        column.eq_ignore_ascii_case("currency")
            && !self.omitted.iter().any(|name| name.eq_ignore_ascii_case(column))
            && !self.order.iter().chain(&self.item).any(|(field, origin)| field != CURRENCY_FIELD && is_taken(origin))
    }

    /// A note if the file seems to name currencies that the totals will not see.
    pub fn currency_note(&self, headers: &Headers) -> Option<String> {
        let currency = &self.order[CURRENCY_FIELD];
        let mapped = self.order.iter().filter(|(field, _)| field.eq_ignore_ascii_case("currency"));
        let mapped = mapped.filter_map(|(_, origin)| origin.column.as_ref());
        let columns = headers.orders.iter().flatten().filter(|column| column.to_lowercase().contains("currency"));
        let found: Vec<&String> = mapped.chain(columns).collect();

        let has_column = found.iter().any(|it| *it == CURRENCY_FIELD || self.is_currency_column(it));
        let is_named = currency.is_mapped || currency.default.is_some() || has_column;
        let column = found.first().filter(|_| !is_named)?;
        Some(format!(
            "{column} is only an own field; totals keep currencies apart with --map '{CURRENCY_FIELD}={column}'"
        ))
    }

    /// The status that a word of the file means.
    pub fn status(&self, word: &str) -> Result<Status, String> {
        self.statuses.get(&status_word(word)).copied().ok_or_else(|| {
            let names = Status::ALL.map(Status::as_str).join(", ");
            format!("is not a status: translate it with --status WORD=STATUS into one of {names}")
        })
    }
}

/// The name of a field within an item; `None` for a field of the order.
fn item_field(field: &str) -> Option<&str> {
    let name = field.strip_prefix("items.").or_else(|| field.strip_prefix("item."));
    name.or_else(|| ITEM_FIELDS.contains(&field).then_some(field))
}

fn names(pairs: Result<Vec<(String, String)>, String>, field: &str) -> bool {
    let is_same = |name: &str| name == field || item_field(name).is_some_and(|name| Some(name) == item_field(field));
    pairs.is_ok_and(|pairs| pairs.iter().any(|(name, _)| is_same(name)))
}

/// Compiles the value of `--map`; `None` if it names a column or a path.
fn compile(text: &str, columns: Option<&[String]>, number: usize) -> Result<Option<Expression>, String> {
    let is_name = columns.map_or(expression::is_path(text), |all| all.iter().any(|it| it.eq_ignore_ascii_case(text)));
    if is_name || !expression::reads_doc(text) {
        return Ok(None);
    }
    Expression::compile(text, number, columns).map(Some)
}

fn status_word(word: &str) -> String {
    word.trim().to_lowercase().replace([' ', '-'], "_")
}

/// Splits lists such as `a=b,c=d`. A comma that no `=` follows belongs to the value.
fn pairs<'a>(option: &str, lists: &'a [String]) -> Result<Vec<(String, String)>, String> {
    let split =
        |list: &'a String| if option == "--map" { expression::split_list(list) } else { list.split(',').collect() };
    let mut pairs: Vec<(String, String)> = Vec::new();
    for (index, part) in lists.iter().flat_map(|list| split(list).into_iter().enumerate()) {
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
