//! Opens the files of an import, and completes the mapping from their headers.

use std::path::Path;
use std::sync::Arc;

use trivet_base::types::Template;

use super::Import;
use super::condition::Condition;
use super::convert::{Converter, Notation};
use super::mapping::{Headers, OrderMapping};
use super::record::{FileRecord, Line};
use super::shopify::{self, ShopifyHeader};
use super::source::OrderSource;
use crate::common::exit::{Ended, Stop};
use crate::import::input::Input;
use crate::import::rows::{Format, LINE_FIELD, OpenedFile, Rows, Shape};

/// The orders of an import, ready to be read.
pub struct OpenedOrders {
    /// Reads and checks the orders.
    pub source: OrderSource,
    /// For a Shopify export: the arguments that the command has added.
    pub recognized: Option<Vec<String>>,
}

/// A file whose header was read.
struct InputFile<'a> {
    path: &'a Path,
    input: Input,
    file: OpenedFile,
    shape: Shape,
    /// `None` for JSON.
    columns: Option<Vec<String>>,
}

impl<'a> InputFile<'a> {
    fn open(path: &'a Path, shape: Shape) -> Ended<InputFile<'a>> {
        // JSON is recognized under any file name.
        let format = shape.format.or(Format::from_file_name(path).filter(|format| *format == Format::Jsonl));
        let key = Template::parse(&format!("{{{LINE_FIELD}}}")).map_err(Stop::error)?;
        let shape = Shape { format, key: Some(key), may_be_empty: true, ..shape };

        let about = |error: String| Stop::error(error).about(path.display());
        let input = Input::open(path).map_err(about)?;
        let mut file = OpenedFile::open(&input, &shape, Arc::default()).map_err(about)?;
        Ok(InputFile { path, input, columns: file.columns(&shape), file, shape })
    }

    /// Whether the header has a column. The fields of a JSON file are unknown, so it may have any.
    fn may_have(&self, name: &str) -> bool {
        self.columns.as_ref().is_none_or(|columns| columns.iter().any(|column| column == name))
    }

    /// Those of the names that the reader of this file must know: all but those that only the other file has.
    fn share_of(&self, names: &[String], other: Option<&InputFile<'_>>) -> Vec<String> {
        let is_own = |name: &&String| self.may_have(name) || other.is_none_or(|other| !other.may_have(name));
        names.iter().filter(is_own).cloned().collect()
    }

    /// Whether it is a JSON file that begins with an order of Shopify.
    fn has_shopify_documents(&self) -> bool {
        if self.columns.is_some() {
            return false;
        }

        // The next reader reports any error.
        let shape = Shape { wrapper: Some("orders"), ..self.shape.clone() };
        let rows = OpenedFile::open(&self.input, &shape, Arc::default()).and_then(|file| file.rows(shape));
        let Some(Ok(first)) = rows.ok().and_then(|mut rows| rows.next()) else { return false };
        FileRecord::parse(&first.value, Line(first.line)).is_ok_and(|record| shopify::json::is_order(&record))
    }

    /// Begins to read the rows. A CSV file is first read whole, to give the columns of own fields one type each. The
    /// lines that `condition` skips have no say in that.
    fn rows(self, mut shape: Shape, mapping: &OrderMapping, condition: Option<&Condition>) -> Ended<Rows> {
        let about = |error: String| Stop::error(error).about(self.path.display());
        if self.columns.is_some() {
            let file = OpenedFile::open(&self.input, &shape, Arc::default());
            let mut rows = file.and_then(|file| file.rows(shape.clone())).map_err(about)?;
            // The next reader stops at the same error, and reports it.
            while let Some(Ok(row)) = rows.next() {
                let keeps = |condition: &Condition| condition.keeps(&FileRecord::parse(&row.value, Line(row.line))?);
                if condition.map(keeps) == Some(Ok(false)) {
                    rows.disregard(row.line);
                }
            }
            shape.mixed = rows.mixed_columns();
            shape.mixed.retain(|column, _| !mapping.interprets(column));
        }
        self.file.rows(shape).map_err(about)
    }
}

impl Import {
    /// Opens the files, and checks the options against their headers.
    pub(super) fn open(&self) -> Ended<OpenedOrders> {
        let (orders, items) = self.open_files()?;
        let headers = Headers {
            orders: orders.columns.clone(),
            items: items.as_ref().unwrap_or(&orders).columns.clone(),
            has_items_file: items.is_some(),
        };

        if !self.null.is_empty() && headers.orders.is_none() && headers.items.is_none() {
            return Err(Stop::usage("--null needs a CSV file: leave it out for JSON"));
        }

        // A user who names the order id has a mapping of their own, and it must keep its meaning.
        let mut options = self.mapping.clone();
        let mut verbatim = orders.shape.text.clone();
        let shopify = headers.orders.as_deref().filter(|_| items.is_none()).and_then(ShopifyHeader::recognize);
        let is_shopify = shopify.is_some() || (items.is_none() && orders.has_shopify_documents());
        let added = (is_shopify && !options.maps("order_id")).then(|| match &shopify {
            Some(header) => header.options(&options),
            None => shopify::json::options(&options),
        });
        if let Some(added) = &added {
            options.add(&added.map, &added.status);
            verbatim.extend_from_slice(&added.text);
        }
        let verbatim = headers.expand(&verbatim);
        let mapping = OrderMapping::new(options, &headers).map_err(Stop::usage)?;

        let mut notes = Vec::from_iter(mapping.currency_note(&headers));
        if is_shopify && mapping.order["status"].expression.is_none() && added.is_none() {
            notes.push(
                "the status of a Shopify order needs three columns; without --map order_id, the command maps them"
                    .to_owned(),
            );
        }

        let notation = Notation {
            is_csv: headers.orders.is_some(),
            are_items_csv: headers.items.is_some(),
            decimal: orders.shape.decimal,
            verbatim,
            identifying: shopify.map(|header| header.identifying_columns(&mapping)).unwrap_or_default(),
        };
        let (rows, items) = begin_reading(orders, items, &mapping, &notation.verbatim)?;
        let source = OrderSource::new(rows, items, Converter::new(mapping, notation), notes);
        Ok(OpenedOrders { source, recognized: added.map(|added| added.arguments()) })
    }

    fn open_files(&self) -> Ended<(InputFile<'_>, Option<InputFile<'_>>)> {
        if self.items.as_deref() == Some(Path::new("-")) && self.file == Path::new("-") {
            return Err(Stop::usage("only one file can be the standard input: name the other one"));
        }

        let shape = Shape { nulls: self.null.clone(), ..self.reading.shape(None) };
        let orders = InputFile::open(&self.file, Shape { list: self.list.clone(), ..shape.clone() })?;
        if self.list.is_some() && orders.columns.is_some() {
            return Err(Stop::usage("--list needs a JSON file: leave it out for CSV"));
        }

        let of_items = Shape { format: None, skip_lines: 0, columns: None, ..shape };
        Ok((orders, self.items.as_deref().map(|path| InputFile::open(path, of_items)).transpose()?))
    }
}

/// Tells the reader of each file which columns the mapping needs.
fn begin_reading(
    orders: InputFile<'_>,
    items: Option<InputFile<'_>>,
    mapping: &OrderMapping,
    verbatim: &[String],
) -> Ended<(Rows, Option<Rows>)> {
    let shape_of = |file: &InputFile<'_>, other, fields, wrapper, condition: Option<&Condition>| {
        let mapped = condition.into_iter().flat_map(Condition::columns).cloned().collect();
        let shape = Shape { text: file.share_of(verbatim, other), mapped, wrapper, ..file.shape.clone() };
        OrderMapping::shape(shape, fields, file.share_of(&mapping.omitted, other))
    };
    let all = [&mapping.order, &mapping.item];
    let condition = mapping.condition.as_ref();

    let Some(items) = items else {
        // A valid order may begin with an own field of this name.
        let shape = shape_of(&orders, None, &all[..], (!mapping.keeps_valid_orders).then_some("orders"), condition);
        return Ok((orders.rows(shape, mapping, condition)?, None));
    };

    let of_orders = shape_of(&orders, Some(&items), &all[..1], Some("orders"), condition);
    let of_items = shape_of(&items, Some(&orders), &all[1..], Some("items"), None);
    let join = mapping.item["order_id"].column.as_ref().filter(|_| !mapping.item["order_id"].is_mapped);
    let lacks_join = join.is_some_and(|column| !items.may_have(column));
    let rows = orders.rows(of_orders, mapping, condition)?;
    let items = items.rows(of_items, mapping, None).map_err(|stop| match lacks_join {
        true => Stop {
            message: format!("{}; --map items.order_id=COLUMN names the order of an item", stop.message),
            ..stop
        },
        false => stop,
    })?;
    Ok((rows, Some(items)))
}
