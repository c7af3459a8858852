//! Computed fields and calculations in aggregates. The reference implementation here uses integers and the rule for
//! summer time, and shares only the definitions with Trivet's code.

use std::collections::BTreeMap;

use chrono::{DateTime, Offset};
use proptest::prelude::*;
use trivet_base::types::Edition;

use super::lists::{definition, shown, text};
use super::{Stored, WORDS};
use crate::time_zone::ZoneOffsets;
use crate::{Census, Definition, Preview, Projector, coalesce};

/// The JSON of an expression for a document, or why the definition is refused or the document is bad.
fn computed(expression: &str, document: &str, edition: Edition) -> Result<String, String> {
    let rest = format!("fields.x = {expression:?}\nfields.k = 'key'\npartition_by = 'k'\ninclude = ['x']");
    let parts = created("rekeyed", &rest, edition)?.contributions(0, b"k", document.as_bytes())?;
    let row = String::from_utf8_lossy(&parts[0].rows[0].1).into_owned();
    Ok(row[r#"{"x":"#.len()..row.len() - 1].to_owned())
}

/// Checks and compiles a definition, as a node does.
fn created(kind: &str, rest: &str, edition: Edition) -> Result<Projector, String> {
    let compiled = Definition::parse(&text(kind, rest)).and_then(|read| {
        read.check_expressions(edition)?;
        Projector::compile(&read.for_edition(edition)?, edition)
    });
    compiled.map_err(|error| error.message)
}

fn census(definition: &Definition, edition: Edition, documents: &[&str]) -> Census {
    let mut preview = Preview::compile(definition, edition).expect("compiled");
    documents.iter().for_each(|document| preview.add(0, b"k", document.as_bytes()));
    preview.censuses().remove(0)
}

const VALUES: &str = r#"{"n":7,"f":2.55,"s":"24.90","l":[0.1,2.0],"o":{"z":null},"long":1234567890123456.78}"#;

#[test]
fn computed_fields_keep_all_digits() {
    for (expression, expected) in [
        ("doc.f * 6", "15.3"),
        ("doc.long + 0.01", "1234567890123456.79"),
        ("doc.long * doc.long", "1524157875323883652796829976527.9684"),
        ("9223372036854775807 * 4 - 1u", "36893488147419103227"),
        ("decimal(doc.s) * -1.19", "-29.631"),
        ("decimal(' +007.50 ') + double('1e2') + 1e-3", "107.501"),
        ("doc.n / 2", "3.5"),
        ("-2 / 3", "-0.666666666666666667"),
        ("int(-doc.n / 2)", "-3"),
        ("-doc.f % 1", "-0.55"),
        ("round(1.005, 2)", "1.01"),
        ("round(-2.5)", "-3"),
        ("round(-0.4)", "0"),
        ("doc.l[doc.l[1] - 2] + 0.2 == 0.3", "true"),
        ("doc.long < decimal('1234567890123456.79') && 2 < doc.f && doc.f <= 3 && doc.f != 2", "true"),
        ("2 in doc.l && 0.10 in doc.l && doc.l.exists(x, x < 1) && type(doc.f) == double", "true"),
        ("string(doc.f * 2) + '\"'", r#""5.1\"""#),
        ("round(decimal(doc.o.z) * 2, 2)", "null"),
        ("date(doc.o.z).substring(0, 7)", "null"),
        ("has(doc.o.z) || has(doc.o.z.y) || !has(doc.n)", "false"),
        ("has(doc.gone) ? doc.gone : 0", "0"),
        ("timestamp(1772355600123 / 1000).getFullYear()", "2026"),
        ("date('2010-12-01 08:26:00')", r#""2010-12-01""#),
        ("date('2010-12-01 02:26:00', 'America/New_York')", r#""2010-11-30""#),
        ("date('2010-12-01', 'America/New_York')", r#""2010-12-01""#),
    ] {
        for edition in [Edition::Previous, Edition::Current] {
            assert_eq!(computed(expression, VALUES, edition).as_deref(), Ok(expected), "{expression} in {edition:?}");
        }
    }
}

#[test]
fn an_expression_without_an_exact_result_names_its_cause() {
    for (expression, says) in [
        ("key * 2", "`fields.x` calculates"),
        ("1e300 * 1e300", "400 digits"),
        ("1e-300 * 1e-300", "400 digits"),
        ("decimal(key)", "calls decimal"),
        ("round(doc.f, -doc.n)", "calls round"),
        ("round(doc.f, 19)", "other places"),
        ("decimal('24,90')", "which is invalid"),
        ("0.10000000000000000001 - 0.1", "write decimal('NUMBER')"),
        ("date(0, 'Europe/Bonn')", "no time zone 'Europe/Bonn'"),
        ("item.n", "only a source with for_each"),
    ] {
        let rest = format!("fields.x = {expression:?}\npartition_by = []\ninclude = ['x']");
        let flaw_in = |projector: Projector| projector.derive(0, b"k", VALUES.as_bytes()).flaw.expect(expression);
        let why = created("rekeyed", &rest, Edition::Current).map_or_else(|refusal| refusal, flaw_in);
        assert!(why.contains(says), "{expression}: {why}");
    }
}

#[test]
fn ambiguous_computed_fields_are_refused() {
    let many: String = (0..33).map(|number| format!("fields.f{number} = '1'\n")).collect();
    for (kind, rest, says) in [
        ("rekeyed", "fields.'a.b' = '1'", "letters, digits and _"),
        ("rekeyed", "fields.x = 1", "an expression in quotes"),
        ("rekeyed", &many, "at most 32"),
        ("rekeyed", "for_each = 'l'\nfields.l = '1'", "hide the list"),
        ("rekeyed", "for_each = 'l'\ndistinct = true\nfields.x = 'item'\norder_by = ['x']", "order_by cannot"),
        ("rekeyed", "for_each = 'l'\ndistinct = true\nfields.x = 'item'\ninclude = ['l', 'x']", "covers already"),
        ("rekeyed", "fields.x = \"date(0, 'CET')\"\n[time_zones]\nCET = '0 5:1 4:2'", "offsets of CET"),
        ("rekeyed", "fields = { x = 'y + 1', y = 'x' }", "a value needs itself"),
    ] {
        let why = created(kind, &format!("partition_by = 'a'\n{rest}"), Edition::Current).err().expect(rest);
        assert!(why.contains(says), "{rest}: {why}");
    }
}

#[test]
fn computed_fields_partition_order_and_fill_rows() {
    let values = |view: &Definition, documents: &[_]| -> Vec<String> {
        shown(view, documents).iter().map(|row| row.split_once(' ').expect("a row").1.to_owned()).collect()
    };
    let view = definition(
        "rekeyed",
        "fields = { user = 'doc.user', total = 'decimal(doc.total)' }\npartition_by = 'user'\n\
         order_by = ['-total']\ninclude = ['total']",
    );
    let documents = [(0, "a", r#"{"user":7,"total":"9.90"}"#), (0, "b", r#"{"user":7.0,"total":"120.00"}"#)];
    assert_eq!(values(&view, &documents), [r#"{"total":120}"#, r#"{"total":9.9}"#]);
    // A comparison must not skip a document by the field that the computed one hides.
    let projector = Projector::compile(&view, Edition::Current).expect("compiled");
    assert!(projector.may_have_tag(0, documents[1].2.as_bytes(), |tag| tag == b"7"));

    let list = "for_each = 'l'\nwhere = 'item.n > 0'\nfields = { x = '1 / item.n', k = 'key' }\n\
                partition_by = 'k'\ninclude = ['k', 'l.n', 'x']";
    let order = [(0, "a", r#"{"l":[{"n":0},{"n":2},{"n":4}]}"#)];
    assert_eq!(
        values(&definition("merged", &format!("{list}\nas = 'p'")), &order),
        [r#"{"p":{"k":"a","l":{"n":2},"x":0.5}}"#]
    );
    assert_eq!(
        values(&definition("rekeyed", &format!("{list}\ndistinct = true")), &order),
        [r#"{"k":"a","l":[{"n":2,"x":0.5},{"n":4,"x":0.25}]}"#]
    );
}

#[test]
fn a_calculation_in_an_aggregate_is_computed_or_reported() {
    let view =
        |argument: &str| definition("aggregate", &format!("partition_by = 'a'\n[aggregates]\ns = \"sum({argument})\""));
    let document = r#"{"a":1,"price":2.55,"qty":6,"net price":"2","km/h":30,"Sum (USD)":4,"2019/20":5,"is":"a b","Stück":3,"z":null}"#;
    for (argument, sum, is_reported) in [
        ("price * qty", "15.3", false),
        ("round(doc.price*qty)", "15", false),
        ("decimal(doc['net price']) - 1e1", "-8", false),
        ("is == 'a b' ? qty : 0", "6", false),
        ("qty*Stück", "18", false),
        ("doc['Stück']", "3", false),
        ("-qty", "-6", false),
        ("has(z) && z > 0 ? 1 : 2", "4", false),
        ("km/h", "30", false),
        ("Sum (USD)", "4", false),
        ("2019/20", "5", false),
        ("price * quantity", "null", true),
        ("net price * qty", "null", true),
    ] {
        let rows = shown(&view(argument), &[(0, "k", document), (0, "empty", r#"{"a":1}"#)]);
        assert_eq!(rows, [format!(r#"{{1}} {{"a":"1","s":{sum}}}"#)], "{argument}");
        let found = census(&view(argument), Edition::Current, &[document]);
        let findings = found.lacking.len() + view(argument).remarks(&[&found], Edition::Current).len();
        assert_eq!(findings > 0, is_reported, "{argument}");
    }
}

#[test]
fn a_view_follows_the_time_zone_in_its_definition() {
    let by_day = "partition_by = { day = \"date(doc.at, 'Europe/Berlin')\" }";
    let noon = [(0, "k", r#"{"at":"2026-03-01T12:00:00Z"}"#)];
    let own = definition("rekeyed", by_day).with_time_zones(Edition::Current).expect("a zone");
    assert!(shown(&own, &noon)[0].starts_with("{2026-03-01}"));
    assert_eq!(
        Definition::parse(&own.to_json()).and_then(|read| read.with_time_zones(Edition::Current)),
        Ok(own.clone())
    );

    // Another build has other offsets, or a zone that this one lacks.
    let other = format!("{by_day}\n[time_zones]\n'Europe/Berlin' = '0 1772366400:43200'");
    assert_eq!(own.difference(&definition("rekeyed", &other)), None);
    for rest in [other.replace("Berlin", "Bonn"), other] {
        let copied = definition("rekeyed", &rest).with_time_zones(Edition::Current).expect("a zone");
        assert!(shown(&copied, &noon)[0].starts_with("{2026-03-02}"));
    }
}

#[test]
fn stored_offsets_equal_those_of_the_database() {
    for name in ["Europe/London", "Africa/Casablanca", "Pacific/Apia", "Australia/Lord_Howe", "Asia/Manila"] {
        let stored = ZoneOffsets::of_this_build(name).expect("a zone").to_string();
        let offsets = ZoneOffsets::parse(&stored).expect("offsets");
        let zone: chrono_tz::Tz = name.parse().expect("a zone");

        let changes = stored.split(' ').filter_map(|word| word.split_once(':')?.0.parse::<i64>().ok());
        for time in changes.flat_map(|time| [time - 1, time]).chain((-6_000_000_000..6_000_000_000).step_by(999_983)) {
            let local = DateTime::from_timestamp(time, 0).expect("a time").with_timezone(&zone);
            assert_eq!(offsets.at(time), local.offset().fix(), "{name} {time}");
        }
    }
}

#[test]
fn numbers_that_sort_as_texts_are_reported() {
    let mut view = definition("rekeyed", "partition_by = 'a'\norder_by = ['b']");
    view.on_bad_document = crate::BadDocuments::Skip;
    for (documents, remarks) in [
        (&[r#"{"a":1.5,"b":"01234"}"#, r#"{"a":10,"b":"99999"}"#, r#"{"a":1,"b":"2026-03-01"}"#][..], 0),
        (&[r#"{"a":1,"b":"9"}"#, r#"{"a":1,"b":"10"}"#], 1),
        (&[r#"{"a":17850.0,"b":"9.90"}"#], 1),
    ] {
        assert_eq!(census(&view, Edition::Current, documents).remarks.len(), remarks, "{documents:?}");
    }
}

/// Midnight UTC on 27 March 2026. Berlin's summer time begins 49 hours later.
const START_MS: i64 = 1_774_569_600_000;

#[derive(Clone, Debug)]
struct Order {
    /// Hours after [`START_MS`].
    hour: i64,
    /// The price in ten-thousandths, and the quantity.
    items: Vec<(i64, i8)>,
}

impl Order {
    fn json(&self) -> String {
        let item = |&(price, quantity): &(i64, i8)| match price % 3 {
            0 => format!(r#"{{"price":"{}","n":{quantity}}}"#, written(price.into(), 4)),
            1 => format!(r#"{{"price":{price}e-4,"n":{quantity}.0}}"#),
            _ => format!(r#"{{"price":{},"n":{quantity}}}"#, written(price.into(), 4)),
        };
        let at = match self.items.len() % 2 {
            0 => (START_MS + self.hour * 3_600_000).to_string(),
            _ => format!(r#""2026-03-{} {:02}:00:00""#, 27 + self.hour / 24, self.hour % 24),
        };
        format!(r#"{{"at":{at},"items":[{}]}}"#, self.items.iter().map(item).collect::<Vec<_>>().join(","))
    }
}

fn written(units: i128, places: usize) -> String {
    let scale = 10_i128.pow(places as u32);
    let text = format!("{}{}.{:0places$}", if units < 0 { "-" } else { "" }, units.abs() / scale, units.abs() % scale);
    text.trim_end_matches('0').trim_end_matches('.').to_owned()
}

fn naive_revenue(orders: &BTreeMap<u8, Order>, is_distinct: bool) -> Vec<String> {
    let mut days: BTreeMap<i64, (usize, Vec<i128>)> = BTreeMap::new();
    for order in orders.values() {
        let sold: Vec<_> = order.items.iter().filter(|(_, quantity)| *quantity != 0).collect();
        if !sold.is_empty() {
            let (fees, amounts) = days.entry(27 + (order.hour + if order.hour < 49 { 1 } else { 2 }) / 24).or_default();
            *fees += if is_distinct { 1 } else { sold.len() };
            amounts.extend(sold.iter().map(|(price, quantity)| i128::from(*price) * i128::from(*quantity)));
        }
    }

    let row = |(day, (fees, amounts)): (i64, (usize, Vec<i128>))| {
        let revenue = written(amounts.iter().sum(), 4);
        let best = written(*amounts.iter().max().expect("an item"), 4);
        let net = written(amounts.iter().map(|amount| amount.signum() * ((2 * amount.abs() + 119) / 238)).sum(), 2);
        format!(r#"{{"day":"2026-03-{day}","revenue":{revenue},"best":{best},"net":{net},"fees":{fees}}}"#)
    };
    days.into_iter().map(row).collect()
}

#[test]
fn revenue_by_day_equals_the_naive_model_after_each_change() {
    let projectors = [false, true].map(|is_distinct| {
        let rest = format!(
            "for_each = 'items'\ndistinct = {is_distinct}\nwhere = 'item.n != 0'\npartition_by = 'day'\n\
             fields.day = \"date(doc.at, 'Europe/Berlin')\"\nfields.amount = 'decimal(item.price) * item.n'\n\
             fields.fee = '1'\n[aggregates]\nrevenue = 'sum(amount)'\nbest = 'max(amount)'\n\
             net = 'sum(round(decimal(items.price) * items.n / 1.19, 2))'\nfees = 'sum(fee)'"
        );
        created("aggregate", &rest, Edition::Current).expect("compiled")
    });
    let items = prop::collection::vec((prop_oneof![any::<i64>(), 0..99_999_i64], -2..5_i8), 0..4);
    let order = (0..4_i64, 21..26_i64, items).prop_map(|(day, hour, items)| Order { hour: 24 * day + hour, items });
    let changes = prop::collection::vec((0..5_u8, prop::option::weighted(0.8, order)), 1..16);

    proptest!(|(changes in changes, is_distinct in any::<bool>())| {
        let mut orders = BTreeMap::new();
        let mut stored = Stored::default();
        for (key, order) in changes {
            let before = orders.remove(&key).as_ref().map(Order::json).map(String::into_bytes);
            let after = order.as_ref().map(Order::json).map(String::into_bytes);
            orders.extend(order.map(|order| (key, order)));

            let change = projectors[usize::from(is_distinct)].effects(0, &[key], before.as_deref(), after.as_deref());
            stored.take_in(&coalesce(change.effects));
            let rows: Vec<String> = stored.shown().into_iter().map(|(_, row)| row).collect();
            prop_assert_eq!(rows, naive_revenue(&orders, is_distinct));
        }
    });
}

#[test]
fn no_operator_or_function_panics_for_an_exact_number() {
    let operands = ["doc.f", "doc.l", "doc.o", "doc.s", "null", "1e30", "timestamp(0)"];
    let functions =
        ["int", "uint", "string", "bool", "bytes", "size", "duration", "timestamp", "date", "round", "-", "!"];
    for one in operands {
        let calls = functions.map(|function| format!("{function}({one})"));
        let others = [format!("{one}[doc.f]"), format!("{{doc.f: {one}}}"), format!("doc.f.all(x, {one})")];
        let operators =
            WORDS[7..17].iter().flat_map(|sign| [format!("{one} {sign} doc.f"), format!("doc.f {sign} {one}")]);
        for expression in calls.into_iter().chain(others).chain(operators) {
            if let Ok(json) = computed(&expression, VALUES, Edition::Current) {
                assert!(serde_json::from_str::<serde_json::Value>(&json).is_ok(), "{expression}: {json}");
            }
        }
    }
}
