//! The command `lookup`: reads the rows of a view by the values of their fields.

use std::io::{self, IsTerminal};

use bytes::Bytes;
use trivet_base::types::{Comparison, FieldTest, Lookup, ScanBounds, ScanRequest, ViewRow};

use super::data::{PageAges, ReadArgs};
use super::render;
use super::scan::{FilterArgs, NO_ROW_PASSES, print_warnings};
use crate::common::exit::{Ended, Exit, Stop};
use crate::common::global::Global;
use crate::common::{output, text};

/// Rows requested per page.
const PAGE_ROWS: usize = 1_000;
/// Maximum characters of a value on a terminal without --full, so that most rows fit on one line.
const VALUE_WIDTH: usize = 80;

/// Lists the rows of a view that have given values, in the order of the view.
///
/// Name a partition, such as a user. With --where, give values for the first order_by fields of the view, and bounds
/// for the next one. An aggregate without order_by is ordered by its group_by fields. --filter tests any field.
#[derive(Clone, Debug, clap::Args)]
#[command(
    after_help = "Examples:\n  trivet lookup sales_by_user ana --limit 20\n  trivet lookup sales_by_user ana --where 'created_ms >= 1772400000000' --reverse\n  trivet lookup sales_by_day acme 2026-03-01 -o json"
)]
pub struct Args {
    /// Name of the view
    view: String,
    /// The value of partition_by, or one for each of its parts; none for partition_by = []
    #[arg(allow_negative_numbers = true)]
    partition: Vec<String>,
    /// A condition such as 'status = paid' or 'amount < 10', with =, <, <=, > or >=; may be repeated. Put a text in
    /// double quotes if it has spaces, or looks like a number, true, false or null
    #[arg(long = "where", value_name = "CONDITION", value_parser = parse_condition)]
    conditions: Vec<FieldTest>,
    #[command(flatten)]
    filtering: FilterArgs,
    /// Maximum number of rows
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u64).range(1..))]
    limit: Option<u64>,
    /// Continue after the page that printed this token
    #[arg(long, value_name = "TOKEN")]
    page: Option<String>,
    /// List in the opposite order
    #[arg(long)]
    reverse: bool,
    /// Print the number of rows instead of the rows
    #[arg(long, conflicts_with = "limit")]
    count: bool,
    #[command(flatten)]
    reading: ReadArgs,
    /// Do not shorten values on a terminal
    #[arg(long)]
    full: bool,
}

fn parse_condition(condition: &str) -> Result<FieldTest, String> {
    let test = condition.parse::<FieldTest>().map_err(|error| error.message)?;
    if test.has_list() || matches!(test.comparison, Comparison::NotEqual | Comparison::Present | Comparison::Absent) {
        return Err("--where takes only =, <, <=, > and >=: use --filter for other tests".to_owned());
    }
    Ok(test)
}

/// Runs `lookup`.
pub async fn lookup(args: Args, global: &Global) -> Ended {
    let cursor = args.page.as_deref().map(text::unhex).transpose().map_err(Stop::usage)?;
    let view = args.reading.apply_to(&global.connect().await?.table(&*args.view));
    let request = Lookup { partition: args.partition, conditions: args.conditions };
    let mut scan = view.scan_with(ScanRequest {
        bounds: ScanBounds::from(request.clone()).filter(args.filtering.tests.clone()),
        reverse: args.reverse,
        rows_max: if args.count { 0 } else { PAGE_ROWS },
        cursor,
        count_only: args.count,
        level: args.reading.level(),
        any_replica: false,
    });
    if let Some(limit) = args.limit {
        scan = scan.limit(limit);
    }

    let width = (!args.full && io::stdout().is_terminal()).then_some(VALUE_WIDTH);
    let mut count = 0;
    let mut ages = PageAges::default();
    while let Some(page) = scan.next_page().await? {
        ages.note(&page.header);
        let is_first = count == 0;
        count += page.body.count;
        let rows: Vec<ViewRow> = page.body.into_view_rows().collect();
        if global.json() {
            let next_page = |number| scan.cursor().filter(|_| number == rows.len() && Some(count) == args.limit);
            let lines: String = (1..).zip(&rows).map(|(number, row)| row_json(row, next_page(number))).collect();
            output::stream(&lines)?;
        } else if !rows.is_empty() {
            output::stream(&table(&rows, is_first, width))?;
        }
    }

    print_warnings(&scan);
    if args.count && global.json() {
        say!("{}", serde_json::json!({"count": count}));
    } else if args.count {
        say!("{count}");
    } else if let Some(cursor) = scan.cursor() {
        eprintln!("there may be more rows; continue with --page {}", text::hex(cursor));
    }

    // Explain an empty result by its most likely cause.
    if count == 0 && scan.cursor().is_none() {
        if !args.filtering.tests.is_empty() {
            if !args.count && !global.json() {
                eprintln!("{NO_ROW_PASSES}");
            }
        } else if !args.count && !global.json() {
            eprintln!("no rows");
        }
    }
    ages.finish();
    Ok(Exit::Ok)
}

/// A row as a line of JSON. The values of `order_by` keep all their digits.
fn row_json(row: &ViewRow, next_page: Option<&Bytes>) -> String {
    let mut object = serde_json::Map::new();
    if !row.key.source_key.is_empty() {
        object.insert("source".to_owned(), row.key.source.into());
        text::insert(&mut object, "source_key", &row.key.source_key);
    }
    if let Some(element) = row.key.element {
        object.insert("element".to_owned(), element.into());
    }

    object.insert("version".to_owned(), row.timestamp.to_string().into());
    text::insert(&mut object, "value", &row.value);
    object.extend(next_page.map(|cursor| ("next_page".to_owned(), text::hex(cursor).into())));
    let others = serde_json::Value::from(object).to_string();
    format!("{{\"order_by\":{},{}\n", String::from_utf8_lossy(&row.key.order_by), &others[1..])
}

fn table(rows: &[ViewRow], is_first: bool, width: Option<usize>) -> String {
    let mut table = render::Table::new(if is_first { &["order by", "source key", "value"] } else { &[] });
    for ViewRow { key, value, .. } in rows {
        let element = key.element.map(|element| format!(" [{element}]")).unwrap_or_default();
        let source = if key.source_key.is_empty() { "-".to_owned() } else { text::show(&key.source_key) + &element };
        table.row(vec![text::show(&key.order_by), source, text::show_within(value, width)]);
    }
    table.render()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_value_in_a_condition_of_a_lookup_is_json_or_else_a_text() {
        for (condition, path, comparison, operand) in [
            ("amount>=9.90", "amount", Comparison::GreaterOrEqual, "9.90"),
            ("a.day < 2026-03-01", "a.day", Comparison::Less, r#""2026-03-01""#),
            (r#"zip == "01234""#, "zip", Comparison::Equal, r#""01234""#),
            ("note = a<b", "note", Comparison::Equal, r#""a<b""#),
        ] {
            assert_eq!(
                parse_condition(condition),
                Ok(FieldTest { path: path.into(), comparison, operand: operand.into() })
            );
        }
        for wrong in
            ["amount", "= 1", "a =", "a != 1", "a => 1", "a <> 1", "a == 'b'", "a = b and c > 1", "a=b&&c>1", "a in 1"]
        {
            assert!(parse_condition(wrong).is_err(), "{wrong}");
        }
    }
}
