//! Tests the way from a file and a command line to the documents of orders, without a cluster.

mod exports;
mod reports;
mod shopify;

use std::collections::BTreeMap;

use clap::Parser;
use serde_json::{Value, json};

use super::Import;

const ORDER: &str = r#"{"order_id":"a","business_key":"c","user_id":"42","status":"paid","amount":9.90,"items":[{"product_id":"p","quantity":2}],"created_ms":1700000001000,"updated_ms":1700000002000,"trace":[{"to":"paid","at_ms":1700000003000,"who":"w","request_id":"r"}]}"#;
const HEADER: &str = "order_id,user_id,status,created_ms,product_id,quantity,price";

#[derive(Parser)]
struct Command {
    #[command(flatten)]
    import: Import,
}

/// Each order's document or rejection, or the error for the whole file. In `options`, `~` means a blank.
fn read(text: &str, options: &str) -> Result<Vec<Result<String, String>>, String> {
    read_and_count(text, options).map(|(found, _)| found)
}

/// Like `read`, with the number of skipped lines.
fn read_and_count(text: &str, options: &str) -> Result<(Vec<Result<String, String>>, u64), String> {
    let file = tempfile::NamedTempFile::new().expect("a file");
    std::fs::write(&file, text).expect("written");
    let words = options.split_whitespace().map(|word| word.replace('~', " "));
    let command =
        Command::try_parse_from(["import".to_owned(), file.path().display().to_string()].into_iter().chain(words));
    let source = command.map_err(|error| error.to_string())?.import.open().map_err(|stop| stop.message)?.source;

    let mut found = Vec::new();
    let summary = source.read(|candidate| {
        found.push(candidate.map(|(_, order)| String::from_utf8_lossy(order.document()).into_owned()));
        true
    });
    assert!(summary.is_ok() || found.iter().all(Result::is_err), "a refused file has given orders: {found:?}");
    summary.map(|summary| (found, summary.skipped))
}

/// Checks that the file gives one document or one error, which contains `expected`.
#[track_caller]
fn gives(text: &str, options: &str, expected: &str) {
    let found = read(text, options).unwrap_or_else(|error| vec![Err(error)]);
    assert!(matches!(&found[..], [Ok(said) | Err(said)] if said.contains(expected)), "{text}\n{expected}\n{found:?}");
}

#[test]
fn a_valid_order_is_imported_byte_for_byte() {
    let odd = ORDER
        .replacen('{', r#"{"orders": [1.0], "product_id": 7, "#, 1)
        .replace("\"42\"", "\" 42.0\"")
        .replace("9.90", "9.9");
    assert_eq!(read(&odd, ""), Ok(vec![Ok(odd)]));
    assert_eq!(read("\n", ""), Ok(vec![]));
}

#[test]
fn different_orders_with_one_id_or_business_key_refuse_the_file() {
    let order = |id: &str, key: &str, status: &str| {
        let rest = r#""user_id":"u","amount":1,"items":[],"created_ms":1700000000000"#;
        format!(r#"{{"order_id":"{id}","business_key":"{key}","status":"{status}",{rest}}}"#) + "\n"
    };
    let first = order("a", "k", "paid");
    assert_eq!(read(&first.repeat(2), "").map(|orders| orders.len()), Ok(2));
    gives(&(first.clone() + &order("a", "k", "refunded")), "", "one order_id, first 'a' on lines 1 and 2");
    gives(&(first + &order("b", "k", "paid")), "", "one business_key, first 'k' on lines 1 and 2");
}

#[test]
fn an_own_field_from_a_csv_column_has_one_type_and_totals_are_no_order() {
    let file = "order_id,product_id,quantity,price,zip\n1,tea,1,2.50,01067\n2,cup,1,3,80331\nTotal,,2,5.50,\n";
    let orders = read(file, "--default user_id=u,status=paid,created_ms=1700000000000").expect("a valid file");
    assert!(matches!(&orders[..], [Ok(_), Ok(second)] if second.contains(r#""zip":"80331""#)), "{orders:?}");
}

#[test]
fn an_order_import_converts_other_types_or_names_the_field() {
    for (right, other, expected) in [
        ("1700000001000", "1700000001", ORDER),
        ("1700000002000", "\"2023-11-14T17:13:22-05:00\"", ORDER),
        ("9.90", "\"9.90\"", ORDER),
        ("9.90", "9.9000", ORDER),
        ("9.90", "0.99E+01", ORDER),
        ("\"42\"", "42", ORDER),
        ("\"42\"", "42.0", ORDER),
        (":2}", ":2.0}", ORDER),
        ("\"paid\"", "\"PAID\"", ORDER),
        ("1700000002000", "1700000002000000", "line 1: updated_ms: '1700000002000000' is not a time"),
        ("1700000003000", "1700000003", "at_ms in the trace"),
        ("9.90", "9.905", "line 1: amount: 9.905 has more than two decimal places: choose --round"),
        ("9.90", "\"$9.90\"", ORDER),
        ("9.90", "\"9.90 kg\"", "line 1: amount: '9.90 kg' is not a number"),
        ("9.90", "\"9,900\"", "line 1: amount: '9,900' has a comma"),
        ("9.90", "1e999", "is not a number"),
        ("9.90", "1e13", "is too large"),
        ("9.90", "null", "line 1: amount is empty"),
        ("9.90", "9.90,\"amount\":1", "no field twice"),
        ("\"42\"", "4.2E+15", "line 1: user_id: '4.2E+15' is a floating-point number"),
        ("\"42\"", "{}", "line 1: user_id is neither"),
        (":2}", ":2.5}", "line 1: quantity: '2.5' is not a quantity"),
        ("\"paid\"", "\"sent\"", "--status WORD=STATUS"),
        ("\"items\"", "\"lines\"", "give --map items="),
    ] {
        gives(&ORDER.replacen(right, other, 1), "", expected);
    }
}

#[test]
fn an_order_import_guesses_no_zone_and_no_order_of_day_and_month() {
    for (time, options, expected) in [
        ("2019-11-08 00:00:00", "", "line 2: created_ms: '2019-11-08 00:00:00' has no time zone"),
        ("2019-11-08 00:00:00", "--time-zone utc", ":1573171200000,"),
        ("2019-11-07T19:00", "--time-zone -05:00", ":1573171200000,"),
        ("2019-11-08 01:00:00.25+01", "--time-zone Asia/Tokyo", ":1573171200250,"),
        ("2019-11-07 19:00:00 -0500", "", ":1573171200000,"),
        ("2019-11-08 00:00:00 UTC", "", ":1573171200000,"),
        ("1573171200.5", "", ":1573171200500,"),
        ("08.11.2019", "", "give --time-format '%d.%m.%Y' or --time-format '%m.%d.%Y'"),
        ("08.11.2019", "--time-format %d.%m.%Y --time-zone Europe/Berlin", ":1573167600000,"),
        ("11/8/19 1:00 PM", "--time-format %m/%d/%y~%I:%M~%p --time-zone UTC", ":1573218000000,"),
        ("08-11-19", "--time-zone UTC", "--time-format '%d-%m-%y'"),
        ("20191108", "", "--time-format '%Y%m%d'"),
        ("43777", "", "is not a time"),
        ("1.57317E+12", "", "is not a time"),
        ("2019-02-30", "--time-zone UTC", "is not a time"),
        ("2019-10-27 02:30:00", "--time-zone Europe/Berlin", ":1572136200000,"),
        ("2019-03-31 02:30:00", "--time-zone Europe/Berlin", "does not exist"),
        ("2018-11-04", "--time-zone America/Sao_Paulo", ":1541300400000,"),
    ] {
        gives(&format!("{HEADER}\n1,u,paid,{time},p,1,1\n"), options, expected);
    }
}

#[test]
fn no_order_is_imported_if_a_time_contradicts_the_order_of_day_and_month() {
    let lines = format!("{HEADER}\n1,u,paid,1/6/2003,p,1,1\n2,u,paid,1/29/2003,p,1,1\n");
    let dated = ORDER.replace("1700000001000", r#""1/6/2003""#);
    let other = dated.replace("1/6", "1/29").replace(r#""a","business_key":"c""#, r#""b","business_key":"d""#);
    let documents = format!("{dated}\n{other}");
    for file in [lines, documents] {
        gives(&file, "--time-zone UTC --time-format %d/%m/%Y", "'%m/%d/%Y', or correct it\nnothing was imported");

        let options = "--time-zone UTC --time-format %m/%d/%Y";
        let valid = |file: &str| read(file, options).expect("a readable file").iter().flatten().count();
        assert_eq!(valid(&file), 2);
        assert_eq!(valid(&file.replace("1/29", "2/30")), 1);
    }
}

#[test]
fn an_imported_credit_note_keeps_its_price_wherever_the_file_has_the_minus() {
    for item in ["-2,5", "2,-5", "-2,-5", "2,5"] {
        let file = format!("{HEADER},sum\n1,u,paid,1700000000,p,{item},-10\n");
        gives(&file, "--map items.total=sum", r#""quantity":2,"price":5.00,"total":-10.00}"#);
    }
}

#[test]
fn an_order_import_does_not_guess_the_decimal_mark_of_a_text_column() {
    let file = format!("{HEADER}\n1,u,paid,1700000000,p,1,1.250\n");
    gives(&file, "--decimal comma", r#""amount":1250.00"#);
    gives(&file, "--decimal comma --text price", "line 2: price: '1.250' is a text whose point may separate");
    gives(&file.replace("1.250", "1.25"), "--text price", r#""amount":1.25"#);
}

#[test]
fn the_lines_of_an_imported_order_must_fit_together() {
    for (second, options, expected) in [
        (
            "1.0,NULL,,,007,1,2",
            "",
            r#""amount":7.00,"items":[{"product_id":"p","quantity":1,"price":5.00},{"product_id":"007""#,
        ),
        ("1,,,,2.0,1,2", "--text product_id", r#""product_id":"2.0""#),
        ("1,v,,,q,1,2", "", "line 3: user_id: 'v' differs from 'u' on line 2"),
        ("1,,,1699999940,q,1,2", "", r#""created_ms":1699999940000"#),
        ("1,,,1700090000,q,1,2", "", "line 3: created_ms: '1700090000' is over an hour after"),
        ("1,,,,q,-1,2", "", "line 3: quantity: '-1' is a return, but line 2"),
        ("1,,,,q,1,-2", "", r#""quantity":1,"exact_price":-2.00}"#),
        ("1,,,,q,1,-8", "", r#""trivet_credit":3.00"#),
        ("1,,,,q,1,", "", "line 3: price is empty"),
        ("1,,,,q,1,0.125", "--round half-even", r#""amount":5.12"#),
        ("1,,,,q,1,0.135", "--round half-even", r#""price":0.14,"exact_price":0.135"#),
        ("1,,,,q,1,2", "--map amount=price", "map the total of a line to items.total"),
        ("1,,,,q,1,2", "--omit product_id --default items=[]", "line 2 has the same order_id"),
        (",,,,q,1,2", "", "line 3: order_id is empty: fill it in\nnothing was imported"),
        ("1,,,,q,1", "", "nothing was imported"),
        ("", "--map user_id=Buyer", "no column 'Buyer'"),
        ("", "--map price=a,items.price=b", "twice"),
        (&"1,,,,q,1,2\n".repeat(1_000), "", "the order has 1001 items"),
    ] {
        gives(&format!("{HEADER}\n1,u,paid,1700000000,p,1,5\n{second}\n"), options, expected);
    }
}

#[test]
fn an_order_import_does_not_guess_what_a_repeated_amount_means() {
    let file = format!("{HEADER},amount\n{}", "1,u,paid,1700000000,p,1,5,5\n".repeat(2));
    gives(&file, "", "line 2: amount: '5' may be the total of the order or of each line");
    gives(&file, "--map amount=amount", r#""amount":5.00"#);
    gives(&file, "--map items.total=amount", r#""amount":10.00"#);
}

#[test]
fn an_order_import_takes_nested_items_and_keeps_all_other_fields() {
    let order = r#"{"id":450789469,"user_id":null,"customer":{"id":7},"state":"pending","total_price":"24.90","token":"t",
        "at":"2023-11-14T22:13:21Z","line_items":[{"sku":"tea","product_id":5,"quantity":2,"price":"9.95"}]}"#;
    let options = "--map order_id=id,user_id=customer.id,status=state,amount=total_price,created_ms=at \
                   --map items=line_items,product_id=sku --status pending=awaiting_payment --omit token";
    let expected = concat!(
        r#"{"order_id":"450789469","business_key":"450789469","user_id":"7","status":"awaiting_payment","amount":24.90,"#,
        r#""items":[{"product_id":"tea","quantity":2,"price":9.95,"source_product_id":5}],"#,
        r#""created_ms":1700000001000,"updated_ms":1700000001000,"customer":{"id":7},"source_user_id":null}"#
    );
    for form in ["@", "[@]", r#"{"orders": [@]}"#, r#"{"order": @}"#] {
        gives(&form.replace('@', order), options, expected);
    }
}

/// A generated line. Its total is in ten-thousandths, and a quantity of 0 is written as a word, which is bad.
struct Sale {
    order: i64,
    quantity: i64,
    total: i64,
}

impl Sale {
    fn cells(&self) -> [String; 5] {
        let sign = if self.order % 5 == 0 { "-" } else { "" };
        [
            self.order.to_string(),
            format!("{}.0", self.order % 7),
            format!("p{}", self.total % 9),
            if self.quantity == 0 { "none".to_owned() } else { format!("{sign}{}", self.quantity) },
            format!("{sign}{}.{:04}", self.total / 10_000, self.total % 10_000),
        ]
    }
}

/// The naive model: the document of an order, or the number of its first bad line.
fn expected_order(id: i64, sales: &[Sale]) -> Result<Value, usize> {
    let mut items = Vec::new();
    let mut sum = 0;
    for (sale, line) in sales.iter().zip(2..).filter(|(sale, _)| sale.order == id) {
        if sale.quantity == 0 {
            return Err(line);
        }
        let [_, _, product, _, total] = sale.cells();
        items.push(
            json!({"product_id": product, "quantity": sale.quantity, "total": total.parse::<f64>().expect("a number")}),
        );
        sum += sale.total;
    }
    let mut order = json!({
        "order_id": id.to_string(), "business_key": id.to_string(), "user_id": (id % 7).to_string(), "status": "paid",
        "amount": 0.0, "items": items, "created_ms": 1_700_000_000_000_u64, "updated_ms": 1_700_000_000_000_u64,
    });
    order[if id % 5 == 0 { "trivet_credit" } else { "amount" }] = json!(((sum + 50) / 100) as f64 / 100.0);
    Ok(order)
}

#[test]
fn shuffled_lines_are_imported_as_the_orders_of_a_naive_model() {
    let options = "--map order_id=o,user_id=u,product_id=p,quantity=q,items.total=t --round half-up \
                   --default status=paid,created_ms=1700000000";
    for seed in 0..30_u64 {
        let mut state = seed;
        let mut below = |bound: i64| {
            state = state.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
            (state >> 33) as i64 % bound
        };
        let sales: Vec<_> =
            (0..100).map(|_| Sale { order: below(30), quantity: below(20), total: below(99_999) * 25 }).collect();
        let write = |[o, u, p, q, t]: [String; 5]| match seed % 3 {
            0 => format!("\n{o},{u},{p},{q},{t}"),
            1 => format!("\r\n{o};{u};{p};{q};{t}").replace('.', ","),
            _ => format!("\n{{\"o\":{o},\"u\":{u},\"p\":\"{p}\",\"q\":\"{q}\",\"t\":\"{t}\"}}"),
        };
        let mut file = ["o,u,p,q,t", "o;u;p;q;t", ""][seed as usize % 3].to_owned();
        file.extend(sales.iter().map(Sale::cells).map(write));

        let model: BTreeMap<_, _> =
            sales.iter().map(|sale| (sale.order.to_string(), expected_order(sale.order, &sales))).collect();
        let found = read(&file, options).expect("a readable file");
        assert_eq!(found.len(), model.len(), "seed {seed}");
        for pair in found.into_iter().zip(model.into_values()) {
            match pair {
                (Ok(json), Ok(order)) => assert_eq!(json.parse::<Value>().expect("JSON"), order, "seed {seed}"),
                (Err(said), Err(line)) if said.starts_with(&format!("line {line}: quantity (q)")) => {}
                other => panic!("seed {seed}: {other:?}"),
            }
        }
    }
}
