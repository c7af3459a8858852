//! Tests what the exports of other systems need: currency signs, cancelled lines, two files, expressions and Shopify.

use clap::Parser;
use serde_json::{Value, json};

use super::{Command, HEADER, gives, read};

const SHOPIFY: &str = "\
Name,Email,Financial Status,Fulfillment Status,Currency,Total,Created at,Lineitem quantity,Lineitem name,Lineitem price,\
Lineitem sku,Billing Zip,Shipping City,Cancelled at,Refunded Amount,Vendor,Phone
#1,Ana@example.org,partially_refunded,fulfilled,EUR,20.00,2024-05-01 10:00:00 -0700,2,Tea,8.00,007,'08648,Graz,,5.00,Leaf,
#1,Ana@example.org,,,,,2024-05-01 10:00:00 -0700,1,Gift wrap,4.00,,,,,,Box,
";

/// The documents of a file, which must all be valid.
#[track_caller]
pub(super) fn documents(text: &str, options: &str) -> Vec<Value> {
    let found = read(text, options).expect("a readable file").into_iter();
    found.map(|order| order.expect("a valid order").parse().expect("JSON")).collect()
}

/// Like `read`, with a second file.
pub(super) fn read_with_items(orders: &str, items: &str, options: &str) -> Vec<Result<String, String>> {
    let file = tempfile::NamedTempFile::new().expect("a file");
    std::fs::write(&file, items).expect("written");
    read(orders, &format!("--items {} {options}", file.path().display())).unwrap_or_else(|error| vec![Err(error)])
}

/// The arguments that the command adds for a file, and its notes.
pub(super) fn mapping_and_notes(text: &str, options: &[&str]) -> (Option<Vec<String>>, String) {
    let file = tempfile::NamedTempFile::new().expect("a file");
    std::fs::write(&file, text).expect("written");
    let command = Command::parse_from([&["import", file.path().to_str().expect("UTF-8")], options].concat());
    let opened = command.import.open().map_err(|stop| stop.message).expect("a readable file");
    (opened.recognized, opened.source.read(|_| true).expect("read").notes.join("\n"))
}

/// A file with one order of one piece for each price.
fn with_prices(prices: &[&str]) -> String {
    let lines = prices.iter().zip(1..).map(|(price, id)| format!("{id},u,paid,1700000000,p,1,\"{price}\"\n"));
    format!("{HEADER}\n{}", lines.collect::<String>())
}

#[test]
fn an_amount_with_a_currency_sign_is_imported_unless_it_has_two_meanings() {
    for (price, options, expected) in [
        ("$2.70", "", r#""amount":2.70"#),
        ("$1,200.00", "", r#""amount":1200.00"#),
        ("$1,200,000", "", r#""amount":1200000.00"#),
        ("12,50\u{a0}€", "", r#""amount":12.50"#),
        ("EUR 1.200,5", "", r#""amount":1200.50"#),
        ("1 200 zł", "", r#""amount":1200.00"#),
        ("CHF 1'200.05", "", r#""amount":1200.05"#),
        ("₹1,23,456.00", "", r#""amount":123456.00"#),
        ("Rs.500", "", r#""amount":500.00"#),
        ("-$5", "", r#""trivet_credit":5.00"#),
        ("$-5", "", r#""trivet_credit":5.00"#),
        ("($5.00)", "", r#""trivet_credit":5.00"#),
        ("$1,200", "", "line 2: price: '$1,200' has a mark that may separate thousands or a fraction: give --decimal"),
        ("1.200 €", "", "give --decimal point or --decimal comma"),
        ("$1,200", "--decimal point", r#""amount":1200.00"#),
        ("1.200 €", "--decimal comma", r#""amount":1200.00"#),
        ("$2.70", "--decimal comma", "does not fit --decimal"),
        ("$1,2,3", "", "is not an amount"),
        ("$5-7", "", "is not an amount"),
        ("$.99", "", "is not a number"),
        ("-$-5", "", "is not a number"),
        ("$5k", "", "is not a number"),
        ("12 PCS", "", "is not a number"),
        ("€5 USD", "", "is not a number"),
    ] {
        gives(&with_prices(&[price]), options, expected);
    }
}

#[test]
fn imported_orders_with_different_currency_signs_are_never_added() {
    let currencies = |prices: &[&str], options: &str| -> Vec<Value> {
        documents(&with_prices(prices), options).iter().map(|order| order["trivet_currency"].clone()).collect()
    };
    assert_eq!(currencies(&["10 €", "1500 JPY", "$5 CAD"], ""), ["EUR", "JPY", "CAD"]);
    assert_eq!(currencies(&["$1", "$2"], ""), [Value::Null, Value::Null]);
    assert_eq!(currencies(&["$1", "2", "£3"], "--default trivet_currency=aud"), ["AUD", "AUD", "GBP"]);
    assert!(mapping_and_notes(&with_prices(&["¥1"]), &[]).1.contains("--default trivet_currency=JPY"));

    let mixed = read(&with_prices(&["$1", "¥2"]), "").expect("a readable file");
    let expected = "line 3: price: '¥2' has another currency than line 2: price: '$1'";
    assert!(matches!(&mixed[..], [Ok(_), Err(why)] if why.starts_with(expected)), "{mixed:?}");
    gives(&with_prices(&["¥2"]), "--default trivet_currency=USD", "'¥2' is not in USD");
    gives(&with_prices(&["1 €", "¥2"]).replace("\n2,", "\n1,"), "", "line 3: price: '¥2' is not in EUR");
}

#[test]
fn a_column_with_another_name_gives_a_currency_only_through_the_reserved_field() {
    let file = format!("{HEADER},Money\n1,u,paid,1700000000,p,1,5,usd\n");
    gives(&file, "--map currency=Money", r#"000,"currency":"usd"}"#);
    assert!(mapping_and_notes(&file, &["--map", "currency=Money"]).1.contains("--map 'trivet_currency=Money'"));

    let options = "--map trivet_currency=Money";
    gives(&file, options, r#"000,"trivet_currency":"USD"}"#);
    gives(&file.replace("usd", "dollar"), options, "line 2: trivet_currency (Money): 'dollar' is not the code");
    gives(&file.replace(",5,", ",5 €,"), options, "line 2: price: '5 €' is not in USD");
}

#[test]
fn a_column_named_currency_gives_each_imported_order_its_currency() {
    let file = format!("{HEADER},currency\n1,u,paid,1700000000,p,1,1500,JPY\n2,u,paid,1700000000,p,1,10,eur\n");
    let currencies = |file: &str, options: &str| -> Vec<Value> {
        documents(file, options).iter().map(|order| order["trivet_currency"].clone()).collect()
    };
    for name in ["currency", "Currency", "CURRENCY"] {
        let file = file.replace("currency", name);
        for options in ["", "--map *=*", "--default trivet_currency=USD"] {
            assert_eq!(currencies(&file, options), ["JPY", "EUR"], "{name} {options}");
        }
        assert!(!mapping_and_notes(&file, &[]).1.contains("own field"));
    }
    assert_eq!(documents(&file, "")[0]["items"][0]["currency"], "JPY");

    for options in ["--omit currency", "--map items.currency=currency", "--map paid_in=currency"] {
        assert_eq!(currencies(&file, options), [Value::Null, Value::Null], "{options}");
    }
    assert_eq!(currencies(&file, "--map trivet_currency=has(doc.price)?'CHF':null"), ["CHF", "CHF"]);
}

#[test]
fn an_imported_order_in_two_currencies_is_rejected() {
    let file = |second: &str| format!("{HEADER},currency\n1,u,paid,1700000000,p,1,5,EUR\n1,,,,q,1,{second}\n");
    gives(&file("7,"), "", r#""trivet_currency":"EUR""#);
    gives(&file("7,eur"), "", r#""trivet_currency":"EUR""#);
    gives(&file("7,JPY"), "", "line 3: trivet_currency (currency): 'JPY' differs from 'EUR' on line 2");
    gives(&file("$7,"), "", "line 3: price: '$7' is not in EUR");
    gives(&file("7,dollar"), "", "'dollar' is not the code of a currency");

    let orders = "order_id,user_id,status,created_ms\n1,u,paid,1700000000\n";
    let items = "order_id,product_id,quantity,price,Currency\n1,p,1,5,EUR\n1,q,1,7,JPY\n";
    let found = read_with_items(orders, items, "");
    assert!(matches!(&found[..], [Err(why)] if why.contains("'JPY' differs from 'EUR' on line 2 of")), "{found:?}");
}

#[test]
fn a_json_field_named_currency_counts_unless_trivet_has_written_the_order() {
    let order = r#"{"order_id":"a","business_key":"a","user_id":"u","status":"paid","amount":5.00,"items":[],"created_ms":1700000000000,"updated_ms":1700000000000,"currency":"JPY"}"#;
    gives(order, "", r#""trivet_currency":"JPY","currency":"JPY"}"#);
    let item = r#"[{"product_id":"p","quantity":1,"currency":"EUR"}]"#;
    gives(&order.replace("[]", item), "", "'EUR' differs from 'JPY'");

    for field in [r#""trace":[]"#, r#""trivet_currency":"EUR""#] {
        let written = order.replace('}', &format!(",{field}}}"));
        assert_eq!(read(&written, ""), Ok(vec![Ok(written)]));
    }
}

#[test]
fn an_imported_line_with_the_quantity_0_is_no_item_and_adds_nothing() {
    for (lines, options, expected) in [
        ("cancelled,1700000000,p,0,7,", "", r#""amount":0.00,"items":[],"#),
        ("cancelled,1700000000,p,0,7,", "", r#""cancelled_items":[{"product_id":"p","quantity":0,"price":7.00,"#),
        ("cancelled,1700000000,p,0,Not Available,", "--map amount=sum", r#""amount":0.00"#),
        ("cancelled,1700000000,p,0,,Not Available", "--map items.total=sum", r#""amount":0.00"#),
        ("cancelled,1700000000,p,0,7,7", "--map items.total=sum", r#""amount":7.00"#),
        ("cancelled,1700000000,p,0,7,7 kg", "--map amount=sum", "'7 kg' is not a number"),
        ("paid,1700000000,p,0,7,\n1,,,,q,2,3,", "", r#""amount":6.00,"items":[{"product_id":"q","quantity":2,"#),
        ("paid,1700000000,p,0,7,7", "--map items.total=sum", "line 2: quantity: '0' has a total"),
    ] {
        gives(&format!("{HEADER},sum\n1,u,{lines}\n"), options, expected);
    }
}

#[test]
fn an_imported_id_loses_its_formula_and_only_the_order_id_loses_its_slashes() {
    for (id, options, expected) in [
        (r#"="007""#, "", r#"{"order_id":"007","business_key":"007","#),
        (r#""=""17.0""""#, "", r#"{"order_id":"17.0","#),
        (r#"="""#, "", "line 2: order_id is empty"),
        ("FV/2024/1", "", r#"{"order_id":"FV-2024-1","business_key":"FV/2024/1","#),
        ("Nº 7", "", r#"{"order_id":"N%C2%BA-7","business_key":"Nº 7","#),
        ("FV/1", "--map business_key=user_id", r#""source_order_id":"FV/1""#),
    ] {
        gives(&format!("{HEADER}\n{id},u,paid,1700000000,p,=\"2\",=\"1.50\"\n"), options, expected);
    }
}

#[test]
fn an_order_import_names_a_nested_list_and_then_reads_it() {
    let file = r#"{"errors": [], "payload": {"Next": "x", "Orders": [
        {"Id": "7", "Total": {"Amount": "5.00"}, "user_id": "u", "status": "paid", "created_ms": 1700000000}]}}"#;
    let options = "--map order_id=Id,amount=Total.Amount --default items=[]";
    gives(file, options, "give --list payload.Orders");
    gives(file, &format!("{options} --list payload.Orders"), r#""user_id":"u","status":"paid","amount":5.00"#);
    gives(&with_prices(&["1"]), "--list orders", "--list needs a JSON file");
}

#[test]
fn items_in_a_second_file_are_joined_in_any_order_of_lines() {
    let orders = "id;user_id;status;created_ms;city\n2;bo;paid;1700000000;Linz\n1;ana;paid;1700000000;Graz\n";
    let as_csv = "id,order_id,product_id,quantity,price,status\n2,1,tea,2,2.55,sent\n1,2,cup,1,3,\n3,1.0,pot,1,9,\n";
    let as_json = r#"[{"id":2,"order_id":1,"product_id":"tea","quantity":2,"price":2.55,"status":"sent"},
        {"id":1,"order_id":"2","product_id":"cup","quantity":1,"price":3},
        {"id":3,"order_id":1,"product_id":"pot","quantity":1,"price":9,"status":null}]"#;
    let expected = concat!(
        r#"{"order_id":"1","business_key":"1","user_id":"ana","status":"paid","amount":14.10,"items":["#,
        r#"{"product_id":"tea","quantity":2,"price":2.55,"id":2,"status":"sent"},"#,
        r#"{"product_id":"pot","quantity":1,"price":9.00,"id":3,"status":null}],"#,
        r#""created_ms":1700000000000,"updated_ms":1700000000000,"city":"Graz"}"#
    );
    for items in [as_csv, as_json] {
        let found = read_with_items(orders, items, "--map order_id=id");
        assert!(matches!(&found[..], [Ok(first), Ok(_)] if first == expected), "{found:?}");
    }
}

#[test]
fn an_order_import_names_what_does_not_fit_between_two_files() {
    let orders = "order_id,user_id,status,created_ms,note\n1,ana,paid,1700000000,x\n";
    let items = "order_id,product_id,quantity,price\n";
    let item = "1,tea,1,2\n";
    for (orders, items, options, expected) in [
        (orders, format!("{items}{item}9,cup,1,2\n"), "", "line 3 of --items: order_id: no order has this id"),
        (orders, items.to_owned(), "", "line 2: order_id: no line of --items has this id"),
        (orders, items.to_owned(), "--default items=[]", r#""amount":0.00,"items":[]"#),
        (orders, format!("{items}1,tea,two,2\n"), "", "line 2 of --items: quantity: 'two'"),
        (orders, format!("{items}{item}1,tea\n"), "", "--items: line 3: the row has 2 fields"),
        (orders, format!("{items}{item}"), "--omit note --text product_id", "000}"),
        (orders, format!("{items}{item}").replace("order_id", "of"), "", "--map items.order_id=COLUMN"),
        (orders, format!("{items}{item}").replace("order_id", "of"), "--map items.order_id=of", r#""price":2.00}]"#),
        (orders, format!("{items}{}", item.repeat(1_000)), "", r#""amount":2000.00"#),
        (orders, format!("{items}{}", item.repeat(1_001)), "", "the order has 1001 items"),
        (&format!("{orders}1,bo,paid,1700000000,y\n"), format!("{items}{item}"), "", "line 2 has the same order_id"),
    ] {
        let found = read_with_items(orders, &items, options);
        assert!(found.iter().any(|(Ok(said) | Err(said))| said.contains(expected)), "{expected}\n{found:?}");
    }
}

#[test]
fn an_order_import_evaluates_the_expressions_of_views() {
    let file = format!("{HEADER},Net Sum,Tax,Gone\n1,Ana,paid,1700000000,p,1,5,$10.10,$0.20,\n1,,,,q,2,7,,,\n");
    for (map, expected) in [
        ("user_id=lower(doc.user_id)", r#""user_id":"ana""#),
        ("order_id='shop-'+string(doc.order_id)", r#""order_id":"shop-1""#),
        ("status=has(doc.Gone)?'cancelled':doc.status", r#""status":"paid""#),
        ("status=has(doc.Tax)?'shipped':'paid'", r#""status":"shipped""#),
        ("amount=doc['Net~Sum']+doc.Tax", r#""amount":10.30"#),
        ("items.total=round(doc.price*doc.quantity/3,2),user_id=coalesce(doc.Gone,'a,b=c')", r#""amount":6.34"#),
        ("user_id=coalesce(doc.Gone,'a,b=doc.c'),shop=user_id", r#""user_id":"a,b=doc.c""#),
        ("user_id=doc[has(doc.Gone)?'Gone':'status']", r#""user_id":"paid""#),
        ("day=date(int(doc.created_ms)*1000,'Asia/Tokyo')", r#""day":"2023-11-15""#),
        ("amount=doc.price*doc.quantity", "line 3: amount (expression): '14' differs from '5' on line 2"),
        ("user_id=doc.Gone", "line 2: user_id (expression) is empty"),
        ("amount=doc.user_id*2", "calculates with a value that is not a number"),
        ("user_id=coalesce(doc.Mail,'guest')", "the header has no column 'Mail'"),
        ("user_id=doc.gone", "--map user_id: the file has no column 'gone': write 'Gone'"),
        ("user_id=small(doc.user_id)", "--map user_id: "),
        ("user_id=lower(doc.user_id", "--map user_id: "),
    ] {
        gives(&file, &format!("--map {map}"), expected);
    }

    let order =
        r#"{"id":1,"user_id":"u","status":"paid","created_ms":1700000000,"items":[{"sku":"t","n":2,"cents":250}]}"#;
    let options = "--map order_id=doc.id,product_id=upper(doc.sku),quantity=n,price=doc.cents/100";
    gives(order, options, r#""amount":5.00,"items":[{"product_id":"T","quantity":2,"price":2.50,"#);
}

#[test]
fn a_column_or_path_that_looks_like_an_expression_is_imported_as_a_column() {
    gives(&format!("{HEADER},Nr doc.fiscal\n1,u,paid,1700000000,p,1,5,77\n"), "--map nr=Nr~doc.fiscal", r#""nr":77"#);
    let order =
        r#"{"id":1,"doc":{"id":2},"user_id":"u","status":"paid","amount":1,"created_ms":1700000000,"items":[]}"#;
    gives(order, "--map order_id=doc.id", r#""order_id":"2""#);
}

#[test]
fn a_shopify_export_is_imported_without_options() {
    let expected = json!({
        "order_id": "#1", "business_key": "#1", "user_id": "ana@example.org", "status": "shipped", "amount": 15.0,
        "items": [
            {"product_id": "007", "quantity": 2, "price": 8.0, "name": "Tea", "sku": "007", "vendor": "Leaf"},
            {"product_id": "Gift wrap", "quantity": 1, "price": 4.0, "name": "Gift wrap", "vendor": "Box"},
        ],
        "created_ms": 1_714_582_800_000_u64, "updated_ms": 1_714_582_800_000_u64,
        "trivet_refunded": 5.0, "trivet_currency": "EUR", "Billing Zip": "08648", "Shipping City": "Graz",
        "Email": "Ana@example.org", "Financial Status": "partially_refunded", "Fulfillment Status": "fulfilled",
        "Total": 20.0, "Refunded Amount": 5.0,
    });
    assert_eq!(documents(SHOPIFY, ""), [expected]);

    let guest = SHOPIFY.replace("Ana@example.org", "");
    gives(&guest, "", r#""user_id":"guest-#1""#);
    gives(&guest, "--default user_id=nobody", r#""user_id":"nobody""#);
    gives(&guest.replace("Leaf,", "Leaf,+43316"), "", r#""user_id":"+43316""#);
    gives(&SHOPIFY.replace("Lineitem sku", "Lineitem SKU").replace(',', ";"), "", r#""product_id":"007""#);
}

#[test]
fn the_status_of_an_imported_shopify_order_comes_from_three_columns() {
    for (payment, fulfillment, cancelled_at, refund, expected) in [
        ("paid", "fulfilled", "", "0.00", ("shipped", 20.0)),
        ("paid", "partial", "", "0.00", ("paid", 20.0)),
        ("Paid", "unfulfilled", "", "", ("paid", 20.0)),
        ("paid", "fulfilled", "2024-05-02 09:00:00 -0700", "0.00", ("cancelled", 20.0)),
        ("partially_refunded", "unfulfilled", "", "0.01", ("paid", 19.99)),
        ("partially_refunded", "fulfilled", "", "25.00", ("shipped", 0.0)),
        ("refunded", "fulfilled", "", "20.00", ("refunded", 20.0)),
        ("refunded", "restocked", "2024-05-02 09:00:00 -0700", "20.00", ("refunded", 20.0)),
        ("pending", "fulfilled", "", "0.00", ("awaiting_payment", 20.0)),
        ("authorized", "unfulfilled", "", "0.00", ("awaiting_payment", 20.0)),
        ("voided", "unfulfilled", "", "0.00", ("cancelled", 20.0)),
    ] {
        let file = SHOPIFY.replace("partially_refunded,fulfilled", &format!("{payment},{fulfillment}"));
        let file = file.replace("Graz,,5.00", &format!("Graz,{cancelled_at},{refund}"));
        for file in [file.replace("Cancelled", "Canceled"), file] {
            let order = documents(&file, "").remove(0);
            assert_eq!((&order["status"], &order["amount"]), (&json!(expected.0), &json!(expected.1)), "{file}");
            assert_eq!(order.get("trivet_refunded").is_some(), payment == "partially_refunded", "{file}");
        }
    }
    gives(
        &SHOPIFY.replace("partially_refunded", "disputed"),
        "",
        "line 2: status (expression): 'disputed' is not a status",
    );
}

#[test]
fn the_mapping_of_a_shopify_export_can_be_given_again_and_adapted() {
    let arguments = mapping_and_notes(SHOPIFY, &[]).0.expect("a recognized export");
    assert_eq!(
        mapping_and_notes(SHOPIFY, &Vec::from_iter(arguments.iter().map(String::as_str))),
        (None, String::new())
    );
    let options: Vec<String> = arguments.iter().map(|argument| argument.replace(' ', "~")).collect();
    assert_eq!(read(SHOPIFY, &options.join(" ")), read(SHOPIFY, ""));

    let adapted =
        documents(SHOPIFY, "--map amount=Total --status shipped=completed --omit Billing~*,Email,Vendor").remove(0);
    assert_eq!((&adapted["status"], &adapted["amount"]), (&json!("completed"), &json!(20.0)));
    assert_eq!(adapted["user_id"], "ana@example.org");
    assert!(
        ["trivet_refunded", "Billing", "Email", "Leaf"].iter().all(|it| !adapted.to_string().contains(it)),
        "{adapted}"
    );
}

#[test]
fn a_shopify_export_with_a_mapping_of_the_order_id_gets_no_other_options() {
    let map = "order_id=Name,user_id=Email,status=Financial Status,created_ms=Created at,amount=Total,\
               trivet_refunded=Refunded Amount,product_id=Lineitem name,quantity=Lineitem quantity";
    let options = format!("--status partially_refunded=paid --map {}", map.replace(' ', "~"));
    gives(
        SHOPIFY,
        &options,
        r#""status":"paid","amount":20.00,"items":[{"product_id":"Tea","quantity":2,"Billing Zip""#,
    );
    assert!(mapping_and_notes(SHOPIFY, &["--map", map]).1.contains("needs three columns"));
}

#[test]
fn the_summary_line_of_an_order_is_no_item_and_the_closing_lines_of_a_report_are_no_rows() {
    let report = |pieces: u32| {
        format!(
            "order_id,user_id,status,created_ms,Item,quantity,Total,City\n\
             1,u,paid,1700000000,,{pieces},33,Graz\n1,u,,1700000000,tea,1,,\n1,u,,1700000000,cup,2,,\n\n\
             1,record(s) downloaded,\nSeller ID : shop\n"
        )
    };
    let options = "--map product_id=Item,amount=Total";
    let [order] = &documents(&report(3), options)[..] else { panic!("one order") };
    assert_eq!(json!([order["items"].as_array().map(Vec::len), order["City"]]), json!([2, "Graz"]));
    assert!(read(&report(4), options).expect("a readable file")[0].is_err(), "the line may be an item");
}
