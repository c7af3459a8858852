//! Tests of derived files. They need no database.

use std::collections::BTreeMap;

use trivet_base::catalog::change::SYSTEM_TABLE;
use trivet_base::types::Link;

use super::file::{INDEXED_ROWS_MAX, LINK_TABLES_MAX, Place, write};
use super::*;
use crate::source::secrets::is_secret_column;
use crate::source::{Cascade, DescribedTable, LISTED_TABLES_MAX, Listing};

const PLACE: Place<'_> = Place { connection: "db", schema: "shop", allowed_tables: &[] };

fn words(text: &str) -> Vec<String> {
    text.split_whitespace().map(String::from).collect()
}

fn table(name: &str, primary: &str, others: &str) -> DescribedTable {
    DescribedTable::new(name.into(), words(primary), [words(primary), words(others)].concat())
}

fn cascade(column: &str, parent: &str, referenced: &str) -> Cascade {
    Cascade { columns: words(column), parent: Some(parent.into()), referenced: words(referenced), deletes: true }
}

fn listing(tables: Vec<DescribedTable>) -> Listing {
    let names = tables.iter().map(|table| table.name().to_owned()).collect();
    Listing { names, tables, has_publications: true }
}

fn shop() -> Listing {
    let mut items = table("items", "id", "orderCode product_id quantity");
    items.cascades.push(cascade("ordercode", "orders", "code"));
    let mut products = table("catalogue_product", "id", "sku title parent_id words");
    products.unlogged.push("words".into());
    listing(vec![
        items,
        products,
        table("orders", "id", "code user_id total"),
        table("users", "id", "name password api_token"),
        table("prices", "shop code", "amount"),
        table("django_session", "session_key", "session_data expire_date"),
        table("payment_bankcard", "id", "user_id name number expiry_date created_at"),
        table("log", "", "line"),
    ])
}

fn columns(tables: &[(&str, &str)]) -> Selection {
    let mut selection = Selection::default();
    tables.iter().for_each(|(table, columns)| selection.add_columns(table, words(columns)));
    selection
}

fn valid_links(file: &DerivedFile) -> BTreeMap<String, Link> {
    let links = file.text.parse::<toml::Table>().unwrap()["links"].clone();
    let links: BTreeMap<String, Link> = links.try_into().unwrap();
    links.iter().for_each(|(name, link)| link.check(name).unwrap());
    links
}

/// Each entry of the link, as `table: columns`.
fn included(file: &DerivedFile) -> Vec<String> {
    let tables = &valid_links(file)["db-shop"].tables;
    tables.iter().map(|(name, entry)| format!("{name}: {}", entry.include.join(" "))).collect()
}

#[test]
fn the_whole_schema_omits_secrets_and_names_them() {
    let file = write(&PLACE, &shop(), &Selection::default()).unwrap();
    let expected = [
        "catalogue_product: id sku title parent_id",
        "items: id orderCode product_id quantity",
        "orders: id code user_id total",
        "prices: shop code amount",
        "users: id name",
    ];
    assert_eq!(included(&file), expected);

    for comment in [
        r#"# users omits ["password", "api_token"], which may be secrets"#,
        r#"# catalogue_product omits ["words"]: the log lacks"#,
        r#""django_session" is not linked, because it seems to hold secrets"#,
        r#""payment_bankcard" is not linked, because it seems to hold secrets"#,
    ] {
        assert!(file.text.contains(comment), "{comment}: {}", file.text);
    }
}

#[test]
fn names_that_only_resemble_secrets_are_kept() {
    let secrets = "password passwordHash user_pass PWD accesstoken remember_token card_number CVV api_key otp_secret";
    for column in words(secrets) {
        assert!(is_secret_column("users", &column), "{column}");
    }
    for column in words("number hashtag company shipping passenger password_changed_at token_count card_type key") {
        assert!(!is_secret_column("users", &column), "{column}");
    }
}

#[test]
fn a_selection_gets_its_columns_and_those_of_keys_and_cascades() {
    let selection = columns(&[("orders", "total _from"), ("items", "quantity"), ("users", "api_token")]);
    let file = write(&PLACE, &shop(), &selection).unwrap();
    assert_eq!(included(&file), ["items: id orderCode quantity", "orders: id code total", "users: id api_token"]);
    assert!(!file.text.contains("omits") && !file.text.contains("not linked"), "{}", file.text);

    let without_children = write(&PLACE, &shop(), &columns(&[("orders", "total")])).unwrap();
    assert_eq!(included(&without_children), ["orders: id total"]);
}

#[test]
fn a_named_table_of_secrets_keeps_only_harmless_and_named_columns() {
    let mut selection = columns(&[("payment_bankcard", "name")]);
    selection.add_table("payment_bankcard");
    let file = write(&PLACE, &shop(), &selection).unwrap();
    assert_eq!(included(&file), ["payment_bankcard: id user_id name created_at"]);
    assert!(file.warnings[0].contains("seems to hold secrets"), "{file:?}");
}

#[test]
fn all_mistakes_of_a_selection_are_refused_with_a_suggestion() {
    let selection = columns(&[
        ("oders", ""),
        ("product", ""),
        ("basket", ""),
        ("users", "nmae Name"),
        ("catalogue_product", "words"),
        ("log", ""),
    ]);
    let error = write(&PLACE, &shop(), &selection).unwrap_err();
    for mistake in [
        r#""oders" in the schema "shop": did you mean "orders"?"#,
        r#""product" in the schema "shop": did you mean "catalogue_product"?"#,
        r#""basket" in the schema "shop": correct the name"#,
        r#"no column "nmae": did you mean "name"?"#,
        r#"no column "Name": did you mean "name"?"#,
        r#"the log lacks the generated column "words""#,
        r#""log" cannot be linked, because it has no primary key"#,
    ] {
        assert!(error.contains(mistake), "{mistake}: {error}");
    }
}

#[test]
fn a_fetch_that_misses_the_primary_key_gets_a_warning() {
    for (table, key, fits) in [
        ("catalogue_product", "{product_id}", true),
        ("catalogue_product", "{parent_id}", true),
        ("catalogue_product", "{items.sku}", false),
        ("catalogue_product", "p-{product_id}", false),
        ("catalogue_product", "{{{category_id}}}/{product_id}", false),
        ("prices", "{shop}/{product}", true),
        ("prices", "eu/{code}", true),
        ("prices", "{code}", false),
        ("prices", "{code}/{shop}", false),
    ] {
        let mut selection = Selection::default();
        selection.add_fetch(table, key);
        let file = write(&Place { allowed_tables: &[table.into()], ..PLACE }, &shop(), &selection).unwrap();
        assert_eq!(file.warnings.is_empty(), fits, "{key}: {file:?}");
        assert_eq!(file.text.contains("does not fit the primary key"), !fits, "{key}");
    }
}

#[test]
fn only_a_large_child_gets_the_advice_to_begin_its_key_with_the_parent() {
    for (rows_estimate, is_advised) in [(INDEXED_ROWS_MAX, false), (INDEXED_ROWS_MAX + 1, true)] {
        let mut items = DescribedTable { rows_estimate, ..table("items", "id", "order_id") };
        items.listed.parent_column = Some("order_id".into());
        let file = write(&PLACE, &listing(vec![items]), &Selection::default()).unwrap();
        assert_eq!(valid_links(&file)["db-shop"].tables["items"].key, "{id}");
        assert_eq!(file.text.contains(r#"The key "{{{order_id}}}/{id}""#), is_advised, "{}", file.text);
    }
}

#[test]
fn the_warning_about_the_connection_names_only_the_tables_that_it_lacks() {
    let place = Place { allowed_tables: &words("orders other"), ..PLACE };
    let file = write(&place, &shop(), &columns(&[("orders", ""), ("users", "")])).unwrap();
    assert!(matches!(&file.warnings[..], [only] if only.ends_with(r#"tables = ["users"]"#)), "{file:?}");
}

#[test]
fn only_a_schema_beyond_the_limit_of_a_link_gets_several_links_and_a_warning() {
    let tables = |count: usize| listing((0..count).map(|number| table(&format!("t{number}"), "id", "")).collect());
    let whole = |place: &Place<'_>, count: usize| write(place, &tables(count), &Selection::default());

    let largest = whole(&PLACE, LINK_TABLES_MAX).unwrap();
    assert_eq!(valid_links(&largest).len(), 1);
    assert!(!largest.text.contains("Warning"));

    let divided = whole(&Place { schema: "my shop", ..PLACE }, LINK_TABLES_MAX + 1).unwrap();
    let links = valid_links(&divided);
    let sizes: Vec<_> = links.iter().map(|(name, link)| (name.as_str(), link.tables.len())).collect();
    assert_eq!(sizes, [("db-my_shop", LINK_TABLES_MAX), ("db-my_shop-2", 1)]);
    assert!(divided.warnings[0].contains("transaction in parts"));

    let long_names = Place { connection: &format!("-.{}", "c".repeat(62)), schema: &"é".repeat(64), ..PLACE };
    let longest = whole(&long_names, LISTED_TABLES_MAX).unwrap();
    assert_eq!(valid_links(&longest).len(), LISTED_TABLES_MAX.div_ceil(LINK_TABLES_MAX));

    assert!(whole(&PLACE, LISTED_TABLES_MAX + 1).unwrap_err().contains("more than 1000"));
    let chosen = write(&PLACE, &tables(LISTED_TABLES_MAX + 1), &columns(&[("t7", "")])).unwrap();
    assert_eq!(included(&chosen), ["t7: id"]);
}

#[test]
fn unusable_names_become_comments_and_cannot_end_them() {
    let unusable = ["a\n[links.other]", "a.b", "größe", "_migrations", SYSTEM_TABLE];
    let mut tables: Vec<_> = unusable.iter().map(|name| table(name, "id", "")).collect();
    let primary = vec!["a \"b\"".to_owned(), "c\\".to_owned()];
    let others = vec!["token\n[links.other]".to_owned(), "_also".to_owned()];
    tables.push(DescribedTable::new("fine".into(), primary.clone(), [primary.clone(), others].concat()));
    tables.extend([table("braces", "a{b", ""), table("reserved", "_from", "")]);

    let file = write(&PLACE, &listing(tables), &Selection::default()).unwrap();
    assert_eq!(file.text.matches("is not linked").count(), 7, "{}", file.text);
    let links = valid_links(&file);
    assert_eq!(Vec::from_iter(links.values().flat_map(Link::table_names)), ["fine"]);
    assert_eq!(links["db-shop"].tables["fine"].key, "{a \"b\"}/{c\\}");
    assert_eq!(links["db-shop"].tables["fine"].include, primary);

    let keyless = listing(vec![table("log", "", "line")]);
    assert!(write(&PLACE, &keyless, &Selection::default()).unwrap_err().contains("no primary key"));
}
