//! The pages that show keys, rows and definitions.

use std::collections::BTreeSet;

use super::browser::{Browser, ENTER};
use super::{open, start_all};
use crate::harness::{Cluster, eventually, put};

const MARKUP: &str = "<img src=x onerror=document.body.remove()>";
const KEYS: &str = ".records td:first-child > a .data";

/// Compares the console's own JSON formatter with that of the browser, for seeded values. Returns one that differs.
const INDENTS_LIKE_THE_BROWSER: &str = r#"import('/console/browse/bytes.js').then(({ indent }) => {
    let seed = 1;
    const below = (bound) => (seed = (seed * 48271) % 2147483647) % bound;
    const some = (make) => Array.from({ length: below(4) }, make);
    const text = () => some(() => '"\\{}[],: \n-1ü'[below(13)]).join('');
    const value = (depth) => [
        text, () => (below(2000) - 1000) / 8, () => [null, true, false][below(3)],
        () => some(() => value(depth + 1)), () => Object.fromEntries(some(() => [text(), value(depth + 1)])),
    ][below(depth < 5 ? 5 : 3)]();
    const differs = (one) => indent(JSON.stringify(one, null, below(3))) !== JSON.stringify(one, null, 2);
    return Array.from({ length: 2000 }, () => [value(0)]).find(differs) ?? null;
})"#;

/// Writes a row, and returns its version.
async fn write(cluster: &Cluster, table: &str, key: impl AsRef<[u8]>, value: impl AsRef<[u8]>) -> u64 {
    let request = put(table, key, value);
    eventually("a write", || async { cluster.kv(1).put(request.clone()).await }).await.into_inner().version
}

fn run(cluster: &Cluster, line: &str) -> String {
    cluster.trivet(&line.split(' ').collect::<Vec<_>>()).ok()
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice tools"]
async fn the_console_shows_orders_rows_views_and_any_bytes() {
    let Some(browser) = Browser::start().await else { return };
    let cluster = Cluster::of(1).await;
    run(&cluster, "order setup --shards 1");
    run(&cluster, "table create notes --range --group-delimiter / --history 3h");
    cluster.create_hash_table("carts", 4).await;
    open(&browser, &cluster, 1).await;
    browser.visit("tables").await;
    browser.shows("td a", "carts").await;
    an_order_is_found_with_the_keyboard(&browser, &cluster).await;
    the_pages_of_a_table_have_each_row_once(&browser, &cluster).await;
    the_fields_of_documents_are_columns(&browser, &cluster).await;
    a_view_is_read_by_value(&browser, &cluster).await;
    groups_are_read_in_their_order(&browser, &cluster).await;
    a_history_has_each_version_once(&browser, &cluster).await;
    any_bytes_are_shown_as_text(&browser, &cluster).await;
    assert_eq!(browser.value(INDENTS_LIKE_THE_BROWSER).await, serde_json::Value::Null);
}

async fn an_order_is_found_with_the_keyboard(browser: &Browser, cluster: &Cluster) {
    let created = run(cluster, "order create --user ana --key cart-23 --amount 12.50 --item p-1:2:6.25");
    let order = created.split(' ').nth(1).expect("an order id");
    cluster.trivet(&["order", "transition", order, "paid", "--who", "till", "--note", MARKUP]).ok();
    run(cluster, &format!("queue put mails {order} thanks"));
    browser.shows("td a", "queue.mails").await;

    browser.tab_to("nav a[href='#find']").await;
    browser.press(ENTER).await;
    browser.arrives("find").await;
    browser.tab_to("input[name=key]").await;
    browser.press(&format!("cart-23{ENTER}")).await;
    browser.shows(".records", "The order with this business key").await;
    browser.tab_to(".records a").await;
    browser.press(ENTER).await;
    browser.shows(".order", "Paid by till").await;
    browser.tab_to(".heading a[href^='#find']").await;
    browser.press(ENTER).await;
    browser.shows("h2", "2 matches").await;
    browser.shows(".records", "in queue.mails").await;
    assert_eq!(browser.value("document.querySelector('input[name=key]').value").await, order);
    browser.check("find").await;
    browser.tab_to(".records a[href^='#key']").await;
    browser.press(ENTER).await;
    browser.shows(".versions", "status: awaiting_payment → paid").await;
    browser.check("order-row").await;
    browser.click(".show-order").await;
    browser.shows(".order", MARKUP).await;

    browser.go("find?key=ana").await;
    browser.shows(".records", "in orders_by_user").await;
    browser.go("find?key=nobody").await;
    browser.shows(".empty", "Nothing has this key").await;
    browser.counts(".notice", 0).await;
}

/// The keys of the current page and of all pages after it.
async fn keys_of_all_pages(browser: &Browser) -> Vec<String> {
    let mut keys = Vec::new();
    loop {
        browser.arrives("rows").await;
        let page = browser.texts(KEYS).await;
        keys.extend(page.clone());
        if browser.texts(".pager .next").await.is_empty() {
            return keys;
        }
        assert_eq!(page.len(), 25, "only the last page is short");
        browser.click(".pager .next").await;
        browser.until(KEYS, "another page", |next| next != page).await;
    }
}

async fn the_pages_of_a_table_have_each_row_once(browser: &Browser, cluster: &Cluster) {
    let carts: BTreeSet<String> = (0..60).map(|number| format!("{{u{}}}:{number:02}", number % 11)).collect();
    futures::future::join_all(carts.iter().map(|key| write(cluster, "carts", key, "{}"))).await;
    let with = |prefix: &str| carts.iter().filter(|key| key.starts_with(prefix)).cloned().collect::<Vec<_>>();
    browser.visit("tables").await;
    browser.click("td a[href='#rows?table=carts']").await;
    let mut all = keys_of_all_pages(browser).await;
    all.sort();
    assert_eq!(all, with(""));

    browser.fill("text", "{u1").await;
    browser.click(".search [type=submit]").await;
    browser.counts(".pager", 0).await;
    let mut some = keys_of_all_pages(browser).await;
    some.sort();
    assert_eq!(some, with("{u1"));

    browser.click("option[value=tag]").await;
    browser.click("input[name=reverse]").await;
    browser.fill("text", "u1").await;
    browser.click(".search [type=submit]").await;
    let reversed: Vec<_> = with("{u1}").into_iter().rev().collect();
    browser.until(KEYS, "the keys of one tag, in reverse", |keys| keys == reversed).await;
    browser.check("rows").await;

    for (hash, words) in [
        ("rows?table=carts&text=xyz&hex=on", "not hex"),
        ("rows?table=carts&cursor=AAAA", "cursor"),
        ("rows?table=missing", "no table 'missing'"),
        ("key?table=missing&key=k", "no table 'missing'"),
    ] {
        browser.go(hash).await;
        browser.shows("[role=alert]", words).await;
    }
    browser.go("definition?table=notes").await;
    browser.shows(".facts", "By range").await;
    browser.shows(".facts", "3 h").await;
    browser.check("settings").await;
}

async fn the_fields_of_documents_are_columns(browser: &Browser, cluster: &Cluster) {
    let many: Vec<String> = (0..20).map(|number| format!(r#""f{number}":{number}"#)).collect();
    for (key, value) in [
        ("d/1", r#"{"id": 1152921504606846977, "price": 1.50, "7": "a, \"b\"}", "tags": [1.0, {"a": {}}]}"#.to_owned()),
        ("d/2", format!(r#"{{"id": "12", "price": null, "{MARKUP}": ""}}"#)),
        ("d/3", "no document".to_owned()),
        ("e/1", format!(r#"{{{},"last":1}}"#, many.join(","))),
        ("e/2", r#"{"last":2}"#.to_owned()),
    ] {
        write(cluster, "notes", key, value).await;
    }
    let cells = async |row: u32| browser.texts(&format!(".records tr:nth-child({row}) td")).await;

    browser.go("rows?table=notes&by=tag&text=d").await;
    let headings = ["Key", "id", "price", "7", "tags", &format!("{}…", &MARKUP[..32]), "Other content"];
    assert_eq!(browser.texts(".records th").await[..7], headings);
    assert_eq!(cells(1).await[1..7], ["1152921504606846977", "1.50", r#"a, "b"}"#, r#"[1.0,{"a":{}}]"#, "", ""]);
    assert_eq!(cells(2).await[1..7], [r#""12""#, "null", "", "", r#""""#, ""]);
    assert_eq!(cells(3).await[1..7], ["", "", "", "", "", "no document"]);
    browser.counts("main img", 0).await;
    browser.check("columns").await;

    browser.click("input[name=raw]").await;
    browser.click(".search [type=submit]").await;
    browser.shows("[data-name=Value]", r#"{"id": 1152921504606846977, "price": 1.50,"#).await;

    // The most frequent field gets one of the twelve columns, although it comes last.
    browser.go("rows?table=notes&by=tag&text=e").await;
    assert_eq!(browser.texts(".records th").await[11..14], ["f10", "last", "Other content"]);
    browser.shows("[data-name='Other content']", "f11: 11, f12: 12").await;
    browser.check("many-columns").await;
    browser.click(".records a").await;
    browser.shows("pre", r#""f19": 19"#).await;
}

async fn a_view_is_read_by_value(browser: &Browser, cluster: &Cluster) {
    cluster.create_hash_table("sales", 1).await;
    for (key, user, status, amount) in [
        ("s-1", "a n/a", "paid", 5),
        ("s-2", "a n/a", "paid", 30),
        ("s-3", "a n/a", "open", 40),
        ("s-4", "bo", "paid", 50),
    ] {
        write(cluster, "sales", key, format!(r#"{{"user":"{user}","status":"{status}","amount":{amount}}}"#)).await;
    }
    write(cluster, "sales", MARKUP, "no document").await;
    let file = cluster.root().join("view.toml");
    let definition = "name = 'by_user'\nkind = 'rekeyed'\nshards = 1\n[[sources]]\ntable = 'sales'\n\
                      partition_by = 'user'\norder_by = ['status', '-amount']";
    std::fs::write(&file, definition).expect("written");
    cluster.trivet(&["view", "create", &file.to_string_lossy(), "--wait"]).ok();
    browser.visit("tables").await;
    browser.shows("tr:has(a[href='#rows?table=by_user']) [data-name=State]", "Healthy").await;

    browser.go("rows?table=by_user").await;
    browser.counts(KEYS, 4).await;
    for (user, filter, key) in [("", "amount > 40", "s-4"), ("a n/a", "status != paid", "s-3")] {
        browser.fill("value0", user).await;
        browser.fill("filter", filter).await;
        browser.click(".search [type=submit]").await;
        browser.until(KEYS, filter, |shown| shown.len() == 1 && shown[0].ends_with(key)).await;
    }
    browser.fill("filter", "").await;
    for (conditions, keys) in [("", &["s-3", "s-2", "s-1"][..]), ("status = paid, amount >= 10", &["s-2"][..])] {
        browser.fill("where", conditions).await;
        browser.click(".search [type=submit]").await;
        browser.until(KEYS, conditions, |shown| shown == keys).await;
    }
    browser.check("view-rows").await;
    for (conditions, words) in [("status paid", "cannot be read"), ("amount > 5", "status")] {
        browser.fill("where", conditions).await;
        browser.click(".search [type=submit]").await;
        browser.arrives("rows").await;
        browser
            .until("[role=alert]", words, |texts| {
                texts.concat().contains(words)
                    && texts.concat().contains("cannot be read") == (words == "cannot be read")
            })
            .await;
    }

    browser.click(".tabs a:last-child").await;
    browser.shows("pre", r#""partition_by": "user""#).await;
    browser.shows(".notice", &format!("1 bad document in sales, such as {MARKUP}")).await;
    browser.check("view-definition").await;
}

async fn groups_are_read_in_their_order(browser: &Browser, cluster: &Cluster) {
    let file = cluster.root().join("groups.toml");
    let definition = "name = 'groups'\nkind = 'aggregate'\nshards = 1\norder_by = ['-n']\naggregates.n = 'count'\n\
                      [[sources]]\ntable = 'sales'\npartition_by = []\ngroup_by = ['user']\n\
                      fetch.note = { table = 'sales', key = '{user}', include = ['text'] }";
    std::fs::write(&file, definition).expect("written");
    cluster.trivet(&["view", "create", &file.to_string_lossy(), "--wait"]).ok();
    browser.visit("tables").await;
    browser.shows("tr:has(a[href='#rows?table=groups']) [data-name=State]", "Healthy").await;

    browser.go("rows?table=groups").await;
    browser.counts(KEYS, 2).await;
    browser.fill("where", "n >= 2").await;
    browser.click(".search [type=submit]").await;
    browser.until(KEYS, "the key of one group", |keys| keys.len() == 1 && keys[0].starts_with("{all}")).await;

    browser.click(".tabs a:last-child").await;
    browser.shows(".notice", "fetch.note finds no row of sales").await;
}

async fn a_history_has_each_version_once(browser: &Browser, cluster: &Cluster) {
    // Neither these numbers nor the versions fit into a float.
    let mut versions = Vec::new();
    for number in (1_u64 << 60..).take(23) {
        versions
            .insert(0, write(cluster, "notes", "big", format!(r#"{{"n":{number},"price":1.50}}"#)).await.to_string());
    }
    browser.go("key?table=notes&key=big").await;
    browser.shows("pre", "{\n  \"n\": 1152921504606846998,\n  \"price\": 1.50\n}").await;
    browser.shows(".versions", "n: 1152921504606846997 → 1152921504606846998").await;
    assert_eq!(browser.texts(".versions time + .data").await, versions[..20]);
    browser.click(".pager .next").await;
    browser.until(".versions time + .data", "the older versions", |shown| shown == &versions[20..]).await;
    browser.click(".versions li:last-child summary").await;
    browser.shows(".versions pre", "1152921504606846976").await;

    run(cluster, "del notes big");
    browser.go("find?key=big&table=notes").await;
    browser.shows(".records", "Deleted").await;
    browser.click(".records a").await;
    browser.shows(".empty", "The key has no value").await;
    browser.shows(".versions li:first-child", "Deleted").await;
    browser.check("deleted-key").await;
}

async fn any_bytes_are_shown_as_text(browser: &Browser, cluster: &Cluster) {
    let binary: Vec<u8> = (0..=255).rev().cycle().take(1 << 20).collect();
    let (long_key, deep) =
        (format!("x/{}", "W".repeat(3_000)), format!("{}{}", "[".repeat(20_000), "]".repeat(20_000)));
    // Each row has its key and value, and then the texts that show them.
    let rows: [(&[u8], &[u8], String, &str); 6] = [
        (b"x/\x00\xff", &binary, "0x782f00ff".into(), "0000  ff fe fd fc fb fa f9 f8"),
        (b"x/ 100% a+b&c=d#?", b"a\x1b[0m\xe2\x80\xaeb", "x/ 100% a+b&c=d#?".into(), r"a\u001b[0m\u202eb"),
        (b"x/<img src=x>", b"</pre><script>document.body.remove()</script>", "x/<img src=x>".into(), "</pre><script>"),
        (long_key.as_bytes(), &[b'w'; 1 << 20], long_key.clone(), "wwww"),
        (b"x/deep", deep.as_bytes(), "x/deep".into(), "[\n  [\n"),
        ("x/\u{202e}".as_bytes(), r#"{"__proto__":"ü, [\"]"}"#.as_bytes(), "0x782fe280ae".into(), r#"": "ü, [\"]""#),
    ];
    for (key, value, ..) in &rows {
        write(cluster, "notes", key, value).await;
    }
    for (number, (_, value, key, text)) in rows.iter().enumerate() {
        browser.go("rows?table=notes&by=tag&text=x").await;
        if number == 0 {
            assert_eq!(browser.texts(KEYS).await, rows.iter().map(|row| row.2.clone()).collect::<Vec<_>>());
            browser.check("any-rows").await;
        }
        browser.click(&format!(".records tr:nth-child({}) a", number + 1)).await;
        browser.shows("h1", key).await;
        browser.shows("pre", text).await;
        browser.counts("main img, main script", 0).await;
        if value.len() == 1 << 20 {
            browser.shows(".links", "1 MiB. Only the beginning is shown").await;
            assert!(browser.download(".download").await == *value, "the download of {key} differs");
            browser.check(&format!("huge-{number}")).await;
        }
    }
    browser.check("any-key").await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice tools"]
async fn the_console_names_the_setting_if_data_is_off() {
    let Some(browser) = Browser::start().await else { return };
    let mut cluster = Cluster::of_nodes(1, |node| node.settings.push("http_data=off".to_owned()));
    start_all(&mut cluster).await;
    open(&browser, &cluster, 1).await;
    browser.click("[data-action=node-1]").await;
    browser.shows("dialog [role=alert]", "http_data").await;
    browser.counts("dialog .primary", 0).await;
    browser.click("dialog .cancel").await;
    for page in ["find", "queues", "rules"] {
        browser.visit(page).await;
        browser.shows(".off", "--set http_data=on").await;
    }
    browser.check("data-off").await;
    for (path, _) in trivet_server::console::CALLS {
        assert_eq!(super::other_sites::post(&browser, path, "{}").await, 403, "{path}");
    }
}
