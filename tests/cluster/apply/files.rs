//! What the command does with good and bad files, and with the decisions of operators.

use trivet_wire::admin::ViewState;

use super::{apply, assert_ends, client, run, serves, view};
use crate::harness::{Cluster, eventually};

const SHOP: &str = r#"
[[rows]]
table = "shop.prices"
key = "p/1"
value = { cents = 1250, note = """a
b""" }

[views.sales]
kind = "aggregate"
history = "120m"
shards = 1
aggregates = { orders = "count", "total amount" = "sum(amount)" }
[[views.sales.sources]]
table = "orders"
where = 'doc.status != "ungültig"'
partition_by = ["shop", { big = "doc.amount > 5" }]

[tables]
orders = { history = "24h", replication = 3, ttl = "never" }
"shop.prices" = { partitioning = "range", group_delimiter = "/", split = ["m/"], ttl = "720h" }

[rules]
crawlers = { match = { user = ["b", "a\u0085"], address = "10.0.0.0/8" }, limit = "20/s per user", wait = "50ms", share = "12.3%", until = "2h" }
login = { match.action = "login", limit = "5/day per user", until = 2999-01-01T00:00:00Z }
reviews.auto_off = { table = "orders", errors = "5%", pause = "120s" }
busy.plan = { off = "reviews" }

[settings]
log.slow_ms = 300
"log.level" = "info"
"#;

#[tokio::test(flavor = "multi_thread")]
async fn a_file_is_applied_once_and_its_export_builds_an_equal_cluster() {
    let (cluster, other) = tokio::join!(Cluster::of(1), Cluster::of(1));
    assert_ends(&apply(&cluster, SHOP, "--dry-run"), 0, "cost: reads all rows of orders");
    assert_ends(&apply(&cluster, SHOP, "--check"), 6, "create table orders");
    assert_eq!(run(&cluster, "apply --export").ok(), "");
    assert_eq!(apply(&cluster, SHOP, "--json").json()["done"], 6);
    assert_ends(&run(&cluster, "get shop.prices p/1"), 0, r#"{"cents":1250,"note":"a\nb"}"#);
    assert_eq!(cluster.shards("shop.prices").await.len(), 2);

    run(&cluster, "rule on busy --for 1h").ok();
    let exported = run(&cluster, "apply --export").ok();
    for same in [SHOP, &format!("\u{feff}{}", SHOP.replace('\n', "\r\n")), &exported] {
        assert_eq!(apply(&cluster, same, "--prune --switches").said().trim(), "the cluster matches the file");
    }
    apply(&other, &exported, "").ok();
    apply(&cluster, &run(&other, "apply --export").ok(), "--check --prune --switches").ok();

    apply(&cluster, &SHOP.replace("120s", "3m"), "").ok();
    assert!(!client(&cluster).await.admin().rules().await.expect("rules").rules["reviews"].on, "the plan is still on");
    assert_ends(&apply(&cluster, &SHOP.replace("24h", "1h"), ""), 2, "loss: older versions are deleted");
    assert_ends(&apply(&cluster, &SHOP.replace("never", "1d"), ""), 2, "expire sooner");
    assert_ends(&apply(&cluster, "", "--prune"), 2, "add --yes");
    assert_ends(&apply(&cluster, "", "--prune --switches --yes"), 0, "drop view sales");
    let left = run(&cluster, "apply --export").ok();
    assert_eq!(
        left.lines().filter(|line| line.starts_with('[')).collect::<Vec<_>>(),
        ["[tables.orders]", "[tables.\"shop.prices\"]"]
    );
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn a_mistake_names_its_line_and_changes_nothing() {
    let cluster = Cluster::of(1).await;
    apply(&cluster, "[tables.t]", "").ok();
    let row = |key: &str| format!("[[rows]]\ntable = 't'\nkey = '{key}'\nvalue = 1\n");
    for (text, words) in [
        ("[tables.a", "line 2: "),
        ("[table.a]", "line 2: unknown field `table`"),
        ("[tables.new]", "line 2: duplicate key"),
        ("[tables.a]\nhistroy = '1h'", "line 3: unknown field `histroy`"),
        ("[tables.a]\nhistory = '1'", "line 2: table a: '1' is not a duration"),
        ("[tables.a]\nreplication = 0", "line 2: table a: `replication` is a number"),
        ("[tables.a]\nshards = 0", "line 2: table a: `shards` is at least 1"),
        ("[tables.z]\nreplication = 5", "cannot create table z"),
        ("[tables.system]", "line 2: table system: the name is reserved"),
        ("[tables.t]\npartitioning = 'range'", "line 2: the partitioning of t cannot change"),
        (&view("v", "nowhere", "a"), "line 2: there is no table nowhere"),
        (&view("v", "v", "a"), "line 2: v is a view"),
        (&view("t", "new", "a"), "line 2: t is a table"),
        (&view("v", "t", "a', where = 'doc.a =="), "line 2: view v: "),
        ("[rules.r]\nlimit = '5'", "line 2: rule r: '5' is not a limit"),
        ("[rules.r]\nplan.off = 'x'", "line 2: plan r: it needs the rule 'x'"),
        ("[roles.admin]\ngrants = []", "line 2: role admin: the role admin is built in"),
        ("[roles.r]\ngrants = []", "line 2: roles need TLS"),
        ("[links.l]\nfrom.table = 'x'\nto.connection = 'c'", "line 2: there is no table x"),
        ("[settings]\nlog.slow_ms = 300\nlog.colour = 1", "line 4: log.colour"),
        (&row(""), "line 3: "),
        (&row("k").repeat(2), "line 7: the row k of t occurs twice"),
        (&(0..101).map(|key| row(&key.to_string())).collect::<String>(), "line 403: a file has at most 100 rows"),
    ] {
        assert_ends(&apply(&cluster, &format!("[tables.new]\n{text}"), ""), 1, words);
    }
    assert_ends(&apply(&cluster, "[tables.t]\npartitioning = 'range'", "--check"), 6, "cannot change");
    assert_ends(&apply(&cluster, "[tables.z]\nreplication = 5", "--dry-run"), 1, "cannot create table z");
    let far = "[tables.z]\nread_replicas = 1\nread_replica_zone = 'far'";
    assert_ends(&apply(&cluster, far, "--check"), 6, "no node is in the zone far");
    assert_ends(&run(&cluster, "table describe new"), 3, "new");
    apply(&cluster, "[tables.t]", "--check --prune").ok();
    let idle = apply(&cluster, "[rules.r]\nmatch.table = 'x'\nuntil = 2001-01-01T00:00:00Z", "");
    assert_ends(&idle, 0, "names the table x, which does not exist");
    assert_ends(&idle, 0, "ended at 2001");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn pauses_and_switches_of_operators_survive_a_changed_file() {
    let cluster = Cluster::of(1).await;
    let admin = client(&cluster).await.admin();
    let file = |field: &str| format!("[tables.t]\n{}[rules.r]\nmatch.user = '{field}'\n", view("v", "t", field));
    apply(&cluster, &file("first"), "").ok();
    serves(&cluster, &file("first")).await;
    for line in ["view pause v", "rule on r --share 5%", "rule off r"] {
        run(&cluster, line).ok();
    }
    assert_ends(&apply(&cluster, &file("first"), "--check"), 0, "the rule r stays off");
    for field in ["second", "third"] {
        assert_ends(&apply(&cluster, &file(field), ""), 0, "trivet view resume v.next");
        assert_ends(&apply(&cluster, &file(field), "--check --prune"), 6, "no step is left");
        let next = admin.view("v.next").await.expect("a replacement");
        assert!(next.state == ViewState::Paused && next.definition.contains(field), "{next:?}");
        let rule = &admin.rules().await.expect("rules").rules["r"];
        assert_eq!((rule.on, rule.share_per_mille, &*rule.matches.user[0]), (false, 50, field));
    }
    assert_ends(&apply(&cluster, &file("third"), "--switches"), 0, "- on = false");
    assert!(admin.rules().await.expect("rules").rules["r"].on);
    run(&cluster, "view resume v").ok();
    assert_ends(&apply(&cluster, &file("fourth"), ""), 1, "v.next is paused, and a new definition would start it");
    run(&cluster, "view resume v.next").ok();
    eventually("the new view serves", || async {
        let view = admin.view("v").await.map_err(|error| error.message)?;
        if view.definition.contains("third") { Ok(()) } else { Err(view.definition) }
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn a_file_corrects_the_rule_that_refuses_its_rows() {
    let cluster = Cluster::of(1).await;
    let file = |verb: &str, value: u32| {
        let rule = format!("[rules.r]\nmatch = {{ table = 't', verb = '{verb}' }}\nrefuse = true\n");
        format!("[tables.t]\n{rule}[[rows]]\ntable = 't'\nkey = 'k'\nvalue = {value}")
    };
    let refused = async |line: &str| {
        eventually("the rule applies", || async { Some(run(&cluster, line)).filter(|it| it.code == 7).ok_or(line) })
            .await
    };
    apply(&cluster, &file("read", 1), "").ok();
    refused("get t k").await;
    for flags in ["", "--check", "--dry-run", "--propose"] {
        assert_ends(&apply(&cluster, &file("read", 1), flags), 7, "cannot read row t k");
    }
    assert_ends(&apply(&cluster, &file("history", 2), "--check"), 6, "set row t k");
    assert_ends(&apply(&cluster, &file("history", 2), ""), 0, "2 steps done");
    assert_ends(&apply(&cluster, &file("write", 2), ""), 0, "1 step done");
    refused("put t other 1").await;
    assert_ends(&apply(&cluster, &file("write", 3), ""), 7, "correct the rule");
    assert_ends(&apply(&cluster, &file("history", 3), ""), 0, "2 steps done");
    assert_eq!(run(&cluster, "get t k").ok().trim(), "3");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_file_with_a_row_that_a_rule_would_refuse_changes_nothing() {
    let cluster = Cluster::of(1).await;
    let file = |rules: &str| {
        let row = |key: &str| format!("[[rows]]\ntable = 't'\nkey = '{key}'\nvalue = 1\n");
        format!("[tables.t]\n[rules]\n{rules}\n{}{}", row("a"), row("b"))
    };
    let refuses = |rules: &str, flags: &str, code: i32, words: &str| {
        let before = run(&cluster, "apply --export").ok();
        for mode in ["", "--dry-run"] {
            assert_ends(&apply(&cluster, &file(rules), &format!("{flags} {mode}")), code, words);
        }
        assert_eq!(run(&cluster, "apply --export").ok(), before, "{rules}");
    };

    let old = "old = { match = { table = 't', verb = 'write' }, refuse = true }";
    apply(&cluster, &format!("[rules]\n{old}"), "").ok();
    refuses("", "", 7, "the rule old refuses writes to t");

    // The file ends this rule, and brings another one.
    let prune = "--prune --yes";
    refuses("new = { match.table = 't*', refuse = true }", prune, 7, "the rule new refuses");
    refuses("new = { match.address = '127.0.0.0/8', refuse = true }", prune, 7, "the rule new refuses");
    refuses("new = { match.table = 't', limit = '1/h' }", prune, 4, "the rule new allows 1/h");
    let for_user = "new = { match.user = 'ada', refuse = true }";
    refuses(for_user, &format!("{prune} --on-behalf-of ada"), 7, "the rule new refuses");

    // A plan keeps the rule on, whatever the file says.
    apply(&cluster, "[rules]\nfreeze.plan.on = 'old'", "").ok();
    run(&cluster, "rule on freeze").ok();
    refuses(&old.replace("true", "true, on = false"), "--switches", 7, "the rule old refuses");

    let harmless = [
        for_user,
        "elsewhere = { match.address = '192.0.2.1', refuse = true }",
        "outsiders = { match.table = 't', except.address = '127.0.0.0/8', refuse = true }",
        "observed = { match.table = 't', refuse = true, observe = true }",
        "keys = { match.verb = 'write', limit = '1/h per key' }",
    ];
    apply(&cluster, &file(&harmless.join("\n")), &format!("{prune} --switches")).ok();
    assert_eq!(run(&cluster, "get t b").ok().trim(), "1");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_file_counts_its_own_read_for_a_limit_but_no_refused_row() {
    let cluster = Cluster::with_table(1).await;
    let rows = ["x", "y", "z"].map(|key| format!("[[rows]]\ntable = 't'\nkey = '{key}'\nvalue = 1\n")).concat();
    let rule =
        |verbs: &str, limit: &str| format!("[rules]\nr = {{ match = {{ table = 't'{verbs} }}, limit = '{limit}' }}\n");

    apply(&cluster, &rule("", "3/h"), "").ok();
    assert_ends(&apply(&cluster, &format!("[tables.new]\n{rows}"), ""), 4, "steps done: 0 of 4");

    apply(&cluster, &rule(", verb = 'write'", "1/day"), "").ok();
    apply(&cluster, &(rule(", verb = 'write'", "3/day") + &rows), "").ok();
}

#[tokio::test(flavor = "multi_thread")]
async fn a_stale_file_needs_confirmation_and_the_leftovers_of_a_restore_are_ignored() {
    let cluster = Cluster::of(1).await;
    let file = format!("[tables.gifts]\n{}", view("v", "gifts", "a"));
    apply(&cluster, &file, "").ok();
    run(&cluster, "table rename gifts wares --yes").ok();
    assert_ends(&apply(&cluster, &file, ""), 2, "the new, empty table gifts");
    assert_ends(&run(&cluster, "table describe gifts"), 3, "gifts");

    let exported = run(&cluster, "apply --export").ok();
    apply(&cluster, &format!("[tables.'t.replaced-7']\n{}", view("'v.replaced-8'", "t.replaced-7", "a")), "").ok();
    assert_eq!(run(&cluster, "apply --export").ok(), exported);
    apply(&cluster, &exported, "--check --prune").ok();
}

#[tokio::test(flavor = "multi_thread")]
async fn the_numbers_of_a_row_keep_their_digits() {
    let cluster = Cluster::of(1).await;
    let file = "[tables.t]\n[[rows]]\ntable = 't'\nkey = 'k'\nvalue.z = 12.50\nvalue.a = [12345678901234567.89, +1_0.0e+02, 0xff]";
    let stored = r#"{"z":12.50,"a":[12345678901234567.89,10.0e+02,255]}"#;

    assert_ends(&apply(&cluster, file, "--dry-run"), 0, "{ z = 12.50, a = [12345678901234567.89,");
    assert_ends(&apply(&cluster, file, "--json"), 0, stored);
    assert_eq!(run(&cluster, "get t k").ok().trim(), stored);

    run(&cluster, r#"put t k {"a":[12345678901234567.890,1000.0,255],"z":12.5}"#).ok();
    apply(&cluster, file, "--check").ok();
    assert_ends(&apply(&cluster, &file.replace(".89", ".88"), "--check"), 6, "567.88");
    assert_ends(&apply(&cluster, &file.replace("0xff", "-inf"), ""), 1, "line 3: JSON has no");
}

#[tokio::test(flavor = "multi_thread")]
async fn pruning_turns_no_feature_on_without_the_option_for_switches() {
    let cluster = Cluster::of(1).await;
    let admin = client(&cluster).await.admin();
    let names = async || Vec::from_iter(admin.rules().await.expect("rules").rules.into_keys()).join(" ");
    let file = "[rules]\nreviews = {}\nsearch = {}\nbrake = { limit = '999/s', on = false }\nwrong.limit = '999/s'\n\
                busy.plan = { off = 'reviews', on = 'brake' }\nidle.plan = { off = 'search' }";
    apply(&cluster, file, "").ok();
    for line in ["off checkout", "off gifts --for 1h", "on trial --share 5%", "on busy", "off wrong"] {
        run(&cluster, &format!("rule {line}")).ok();
    }

    assert_ends(&apply(&cluster, "", "--prune --yes"), 0, "the rule checkout stays");
    assert_eq!(names().await, "brake busy checkout gifts reviews trial");

    assert_ends(&apply(&cluster, "", "--prune --switches --yes"), 0, "dropping checkout turns its feature on");
    assert_eq!(names().await, "");
}
