//! The alerting rules and the dashboard agree with the code, the documentation and a running node.

use std::path::PathBuf;
use std::process::{Command, Stdio};

use serde_json::{Value, json};
use trivet_base::types::ProblemCode;

use crate::harness::{Cluster, Finished, put};

const RULES: &str = "cluster/monitoring/alerts.yml";

fn path(file: &str) -> PathBuf {
    crate::harness::root().join(file)
}

fn read(file: &str) -> String {
    std::fs::read_to_string(path(file)).expect("a file of the project")
}

/// The text of each rule, beginning with its name.
fn rules() -> Vec<String> {
    read(RULES).split("- alert: ").skip(1).map(|rule| format!("alert: {rule}")).collect()
}

fn field<'a>(rule: &'a str, name: &str) -> &'a str {
    let value = rule.lines().find_map(|line| line.trim().strip_prefix(name)?.strip_prefix(": "));
    value.unwrap_or_else(|| panic!("no {name} in {rule}")).trim_matches('"')
}

fn promtool(arguments: &[&str], input: Stdio) -> Finished {
    let output = Command::new("promtool").args(arguments).stdin(input).output();
    let output = output.expect("promtool runs: install Debian's package prometheus");
    let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
    Finished { code: output.status.code().unwrap_or(-1), out: text(&output.stdout), err: text(&output.stderr) }
}

/// Runs `promtool VERB rules` on a document. JSON is valid YAML.
fn promtool_on(verb: &str, document: &Value) {
    let file = tempfile::NamedTempFile::new().expect("a file");
    std::fs::write(&file, document.to_string()).expect("written");
    promtool(&[verb, "rules", &file.path().to_string_lossy()], Stdio::null()).ok();
}

/// Asserts that the alerts of these codes fire with their remedies if a node keeps showing this page of metrics.
pub fn assert_alerts(page: &str, codes: &[ProblemCode]) {
    let gauges =
        page.lines().filter(|line| line.starts_with("trivet_problems{")).filter_map(|line| line.rsplit_once(' '));
    let series: Vec<Value> =
        gauges.map(|(series, value)| json!({"series": series, "values": format!("{value}x60")})).collect();
    let alert = |code: &ProblemCode| {
        let labels = json!({"code": code.as_str(), "severity": code.severity().as_str()});
        let annotations = json!({"summary": code.meaning(), "remedy": code.remedy()});
        let alerts = [json!({"exp_labels": labels, "exp_annotations": annotations})];
        json!({"eval_time": "1h", "alertname": format!("Trivet{code:?}"), "exp_alerts": alerts})
    };
    let alerts: Vec<Value> = codes.iter().map(alert).collect();
    let test = json!({"interval": "1m", "input_series": series, "alert_rule_test": alerts});
    promtool_on("test", &json!({"rule_files": [path(RULES)], "tests": [test]}));
}

#[test]
#[ignore = "slice tools"]
fn the_rules_pass_their_tests() {
    promtool(&["check", "rules", &path(RULES).to_string_lossy()], Stdio::null()).ok();
    promtool(&["test", "rules", &path("cluster/monitoring/alerts.test.yml").to_string_lossy()], Stdio::null()).ok();
}

#[test]
fn the_documentation_lists_every_alert_with_its_remedy() {
    let row = |rule: &String| {
        let code = field(rule, "expr").split_once("code=\"").and_then(|(_, rest)| rest.split('"').next());
        let code = code.map_or_else(|| "-".to_owned(), |code| format!("`{code}`"));
        let rest = ["severity", "for", "summary", "remedy"].map(|name| field(rule, name)).join(" | ");
        format!("| {} | {code} | {rest} |", field(rule, "alert"))
    };
    let page = read("docs/operate/monitoring.md");
    let listed: Vec<&str> = page.lines().filter(|line| line.starts_with("| Trivet")).collect();
    assert_eq!(listed, rules().iter().map(row).collect::<Vec<_>>());
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice tools"]
async fn a_node_shows_every_metric_of_the_rules_and_the_dashboard_and_every_code_has_its_alert() {
    let cluster = Cluster::with_table(1).await;
    cluster.kv(1).put(put("t", "k", "v")).await.expect("written");
    let page = cluster.metrics(1).await;
    assert_alerts(&page.replace("} 0\n", "} 1\n"), ProblemCode::ALL);

    let file = cluster.root().join("metrics");
    std::fs::write(&file, &page).expect("written");
    let said = promtool(&["check", "metrics"], std::fs::File::open(file).expect("opened").into()).said();
    // This metric is a gauge, because a counter of the metrics library holds only whole seconds.
    assert!(said.lines().all(|line| line.is_empty() || line.starts_with("process_cpu_seconds_total ")), "{said}");

    let dashboard: Value = serde_json::from_str(&read("cluster/monitoring/grafana.json")).expect("JSON");
    let panels = dashboard["panels"].as_array().expect("panels");
    let targets = panels.iter().flat_map(|panel| panel["targets"].as_array().expect("queries"));
    let query = |target: &Value| target["expr"].as_str().expect("a query").replace("$__rate_interval", "1m");
    let mut queries: Vec<String> = targets.map(query).collect();
    let record = |(number, query)| json!({"record": format!("panel_{number}"), "expr": query});
    let records: Vec<Value> = queries.iter().enumerate().map(record).collect();
    promtool_on("check", &json!({"groups": [{"name": "dashboard", "rules": records}]}));

    queries.push(dashboard["templating"].to_string());
    queries.extend(rules().iter().map(|rule| field(rule, "expr").to_owned()));
    // Prometheus creates `up` itself.
    for query in queries.iter().filter(|query| !query.starts_with("up{")) {
        let words = query.split(|letter: char| !letter.is_ascii_alphanumeric() && letter != '_');
        let names: Vec<&str> =
            words.filter(|word| word.starts_with("trivet_") || word.starts_with("process_")).collect();
        assert!(!names.is_empty(), "{query} names no metric");
        for name in names {
            // The metrics of links have a type, but no series without a link.
            let mut lines = page.lines().map(|line| line.trim_start_matches("# TYPE "));
            assert!(lines.any(|line| line.split([' ', '{']).next() == Some(name)), "the node lacks {name}");
        }
    }
}
