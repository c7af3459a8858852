//! The actions of the console, with their previews, rights and audit records.

use serde_json::Value;

use super::browser::{Browser, ENTER, ESCAPE};
use super::log_in;
use crate::harness::eventually;
use crate::security::Secured;

const VIEW: &str =
    "name = 'by_user'\nkind = 'rekeyed'\nshards = 1\n[[sources]]\ntable = 'sales'\npartition_by = 'user'";
const RULES: &str = r#"
    [recommendations]
    auto_off = { table = "sales", errors = "50%" }
    [reviews]
    [crawlers]
    match = { user = "<img src=x>" }
    limit = "20/s"
    [black-friday]
    plan = { off = ["reviews"] }
"#;
const JOB: &str = "<img/src=x>";
const CONFIRM: &str = "dialog .primary[aria-disabled=false]";

/// Opens the dialog of an action, and waits for these words in its preview.
async fn preview(browser: &Browser, action: &str, words: &str) {
    browser.click(&format!("[data-action='{action}']")).await;
    browser.shows("dialog .preview", words).await;
}

/// Confirms the open dialog, and waits for these words about the result.
async fn confirm(browser: &Browser, words: &str) {
    browser.click(CONFIRM).await;
    browser.shows(".done", words).await;
    browser.counts("dialog[open]", 0).await;
    browser.click(".done button").await;
}

fn audit_log(cluster: &Secured) -> Vec<Value> {
    cluster.read("node1/audit.log").lines().filter_map(|line| serde_json::from_str(line).ok()).collect()
}

/// Waits until the audit log has a successful change by `ana`, other than a dry run, whose request has these words.
async fn audited(cluster: &Secured, method: &str, words: &str) {
    eventually(&format!("a record of {method} with {words}"), || async {
        let records = audit_log(cluster);
        let has =
            |record: &Value, field: &str, text: &str| record[field].as_str().is_some_and(|own| own.contains(text));
        let succeeded = |id: &Value| records.iter().any(|record| record["id"] == *id && record["outcome"] == "OK");
        let found = records.iter().any(|record| {
            [("event", "change"), ("caller", "ana"), ("method", method), ("request", words)]
                .iter()
                .all(|(field, text)| has(record, field, text))
                && !has(record, "request", "dry_run: true")
                && succeeded(&record["id"])
        });
        if found { Ok(()) } else { Err(records) }
    })
    .await;
}

/// The line of a command's output that begins with this word.
fn line_of(cluster: &Secured, command: &str, first: &str) -> String {
    let output = cluster.admin(&format!("--endpoints {} {command}", cluster.0.node(1).address()));
    let mut lines = output.lines().map(|line| line.split_whitespace().collect::<Vec<_>>());
    lines.find(|words| words.first() == Some(&first)).unwrap_or_else(|| panic!("no {first} in {output}")).join(" ")
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice tools"]
async fn actions_have_a_preview_need_rights_and_are_audited() {
    let Some(browser) = Browser::start().await else { return };
    let mut cluster = Secured::of(3);
    cluster.write("view.toml", VIEW);
    cluster.write("rules.toml", RULES);
    for line in [
        "user create ana --role admin --password-file password",
        "role create support --table queue.mails --allow read",
        "user create bo --role viewer,support --password-file password",
        "table create sales --hash --history 3h",
        r#"put sales s-1 {"user":"private"}"#,
        "view create view.toml --wait",
        "rule apply rules.toml",
        &format!("queue put mails {JOB} <script>1</script> --attempts 1"),
        "queue put mails o-18 thanks --attempts 1",
        "queue work mails --until-empty -- false",
    ] {
        cluster.admin(line);
    }
    browser.open(&format!("https://127.0.0.1:{}/", cluster.0.node(1).http)).await;
    log_in(&browser, "bo").await;
    a_user_without_the_rights_is_refused(&browser, &cluster).await;
    browser.click(".session button").await;
    log_in(&browser, "ana").await;
    a_switch_is_turned_with_the_keyboard(&browser, &cluster).await;
    a_plan_turns_its_members(&browser, &cluster).await;
    a_dead_letter_is_revived(&browser, &cluster).await;
    a_view_is_paused_and_resumed(&browser, &cluster).await;
    a_node_is_drained_and_serves_again(&browser, &cluster).await;

    cluster.0.kill(2);
    cluster.0.kill(3);
    browser.shows("h1", "cannot serve").await;
    for hash in ["find?key=s-1&table=sales", "rows?table=sales"] {
        browser.go(hash).await;
        browser.shows(".notice.warn", "may be outdated").await;
        browser.shows(".records", "private").await;
    }
    browser.check("rows-without-quorum").await;
}

async fn a_user_without_the_rights_is_refused(browser: &Browser, cluster: &Secured) {
    for hash in ["key?table=sales&key=s-1", "rows?table=sales", "rows?table=by_user&value0=private"] {
        browser.go(hash).await;
        browser.shows("[role=alert]", "lacks the right 'read'").await;
        browser.counts("pre, .records", 0).await;
    }
    browser.go("find?key=s-1").await;
    browser.shows(".notice", "you lack the right read: sales, by_user").await;
    browser.counts(".records", 0).await;

    // The previews of these two are dry runs, which need the right.
    for (page, action) in [("rules", "turn-reviews"), ("overview", "node-3")] {
        browser.visit(page).await;
        browser.click(&format!("[data-action={action}]")).await;
        browser.shows("dialog [role=alert]", "lacks the right 'cluster'").await;
        browser.counts("dialog .primary", 0).await;
        browser.click("dialog .cancel").await;
    }
    for (hash, action, right) in
        [("queue?name=mails", "revive", "write"), ("definition?table=by_user", "pause", "schema")]
    {
        browser.go(hash).await;
        browser.click(&format!("[data-action={action}]")).await;
        browser.click(CONFIRM).await;
        browser.shows("dialog [role=alert]", &format!("lacks the right '{right}'")).await;
        browser.check(&format!("denied-{action}")).await;
        browser.click("dialog .cancel").await;
    }
    for method in ["Rule/Apply", "Cluster/SetStanding", "Queue/Revive", "View/Pause"] {
        let is_denial = |record: &Value| {
            record["event"] == "denied"
                && record["caller"].to_string().contains("bo")
                && record["method"].to_string().contains(method)
        };
        eventually(method, || async { audit_log(cluster).into_iter().find(is_denial).ok_or(()) }).await;
    }
    assert_eq!(line_of(cluster, "queue show mails", "mails"), "mails 0 0 0 2 -");
    assert!(line_of(cluster, "view list", "by_user").contains("READY"));
}

async fn a_switch_is_turned_with_the_keyboard(browser: &Browser, cluster: &Secured) {
    let (button, state) = ("[data-action=turn-recommendations]", || line_of(cluster, "rule list", "recommendations"));
    browser.visit("rules").await;
    browser.shows("[data-kind=rule]", "Limit to 20/s\nCalls with user <img src=x>").await;
    browser.shows("[data-kind=switch]", "Watches the table sales").await;
    browser.tab_to(button).await;
    // A second Enter must not confirm.
    for key in [ESCAPE, ENTER] {
        browser.press(ENTER).await;
        browser.shows("dialog [data-name=Afterwards]", "Off").await;
        browser.press(key).await;
        browser.counts("dialog[open]", 0).await;
        browser.counts(&format!("{button}:focus"), 1).await;
    }
    assert!(state().starts_with("recommendations on"), "{}", state());

    browser.press(ENTER).await;
    browser.counts(CONFIRM, 1).await;
    browser.tab_to("dialog select").await;
    browser.press("4").await;
    browser.shows("dialog [data-name=Afterwards]", "until").await;
    browser.shows("dialog", "trivet rule off recommendations --for 240m").await;
    browser.check("turn-switch").await;
    browser.tab_to(CONFIRM).await;
    browser.press(ENTER).await;
    browser.shows(".done", "The switch recommendations is off").await;
    browser.shows(&format!("{button}:focus"), "Turn on").await;
    assert!(state().starts_with("recommendations off until"), "{}", state());
    audited(cluster, "Rule/Apply", r#"name: "recommendations", on: false"#).await;

    preview(browser, "turn-recommendations", "turns the feature on").await;
    browser.click("dialog option[value='100']").await;
    browser.shows("dialog [data-name=Afterwards]", "for 10 % of the users").await;
    confirm(browser, "is on for 10 %").await;
    assert!(state().starts_with("recommendations on for 10%"), "{}", state());
}

async fn a_plan_turns_its_members(browser: &Browser, cluster: &Secured) {
    preview(browser, "turn-black-friday", "reviews").await;
    assert_eq!(browser.texts("dialog [data-name=Afterwards]").await, ["On", "Off"]);
    browser.check("turn-plan").await;
    confirm(browser, "The plan black-friday is on").await;
    browser.shows("[data-kind=switch]", "Set by the plan black-friday").await;
    browser.check("rules").await;
    assert!(line_of(cluster, "rule list", "reviews").starts_with("reviews off"));
    audited(cluster, "Rule/Apply", r#"name: "black-friday", on: true"#).await;
    preview(browser, "turn-black-friday", "before the plan").await;
    confirm(browser, "The plan black-friday is off").await;
    assert!(line_of(cluster, "rule list", "reviews").starts_with("reviews on"));
}

async fn a_dead_letter_is_revived(browser: &Browser, cluster: &Secured) {
    browser.visit("queues").await;
    browser.shows("[data-name='Dead letters']", "2").await;
    browser.check("queues").await;
    browser.click("td a").await;
    browser.shows(".dead", "exit code 1\n<script>1</script>").await;
    browser.click(".dead a[href*='img']").await;
    browser.shows(".job", "Dead letter").await;
    browser.check("queue").await;
    preview(browser, "revive", "due at once in the queue mails, with 1 new attempt").await;
    browser.shows("dialog h2", JOB).await;
    browser.counts("main img, main script, dialog img, dialog script", 0).await;
    browser.check("revive").await;
    confirm(browser, "is due again").await;
    browser.shows(".job", "Waiting").await;
    browser.counts(".dead tbody tr", 1).await;
    assert!(line_of(cluster, "queue show mails", "mails").starts_with("mails 1 0 0 1"));
    audited(cluster, "Queue/Revive", &format!("queue.mails {JOB}")).await;

    // Another operator is faster.
    preview(browser, "revive", "thanks").await;
    cluster.admin("queue revive mails --all");
    browser.click(CONFIRM).await;
    browser.shows("dialog [role=alert]", "only dead letters can be revived").await;
    browser.click("dialog .cancel").await;
    browser.shows(".empty", "No dead letters").await;
}

async fn a_view_is_paused_and_resumed(browser: &Browser, cluster: &Secured) {
    browser.go("definition?table=by_user").await;
    preview(browser, "pause", "Resume it within 3 h, the history of sales").await;
    browser.check("pause").await;
    confirm(browser, "is paused").await;
    browser.shows("h1", "Paused view").await;
    assert!(line_of(cluster, "view list", "by_user").contains("PAUSED"));
    audited(cluster, "View/Pause", "paused: true").await;

    cluster.admin(r#"put sales s-2 {"user":"private"}"#);
    browser.visit("tables").await;
    browser.shows("[data-name=State]", "Paused").await;
    browser.go("rows?table=by_user&value0=private").await;
    browser.shows(".notice", "The view is paused").await;
    browser.shows(".records", "s-1").await;

    browser.go("definition?table=by_user").await;
    preview(browser, "pause", "applies the changes that it has missed").await;
    confirm(browser, "follows its sources again").await;
    browser.shows("h1", "Ready view").await;
    audited(cluster, "View/Pause", "paused: false").await;
}

async fn a_node_is_drained_and_serves_again(browser: &Browser, cluster: &Secured) {
    let is_draining =
        || cluster.admin(&format!("--endpoints {} node list", cluster.0.node(1).address())).contains("draining");
    browser.visit("overview").await;
    preview(browser, "node-3", "no node can take them: add a node").await;
    browser.check("drain").await;
    assert!(!is_draining());
    confirm(browser, "Node 3 is draining").await;
    browser.shows("[data-action=node-3]", "Undo drain").await;
    assert!(is_draining());
    audited(cluster, "Cluster/SetStanding", r#"node: 3, standing: "draining""#).await;
    preview(browser, "node-3", "gets its share").await;
    confirm(browser, "Node 3 is back in service").await;
    assert!(!is_draining());
    audited(cluster, "Cluster/SetStanding", r#"node: 3, standing: "serving""#).await;
}
