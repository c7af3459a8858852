//! Formats views, their progress and the results of comparisons.

use serde_json::{Map, Value, json};
use trivet_base::types::ShardId;
use trivet_wire::admin::{BadDocumentDetails, ViewDetails, ViewLag, ViewState, ViewVerification};

use super::cluster::{missing_copies, shards, table_json};
use super::{PauseAction, Table, documents};
use crate::common::text;
use crate::common::time::show_duration_ms;

/// Maximum number of differing rows that are listed for one view, over all its shards.
const SAMPLES_SHOWN: usize = 20;

/// Result of comparing one shard of a view with the view's sources.
pub struct ShardComparison {
    /// The compared shard.
    pub shard: ShardId,
    /// The differences found.
    pub check: ViewVerification,
}

/// The definition as JSON; `None` if it is not JSON. Only a newer server could send such a definition.
fn parsed(view: &ViewDetails) -> Option<Value> {
    serde_json::from_str(&view.definition).ok()
}

/// The definition as TOML, the format in which people write it, without the offsets of time zones.
fn definition(view: &ViewDetails) -> String {
    let toml = parsed(view).and_then(|mut definition| {
        definition.as_object_mut()?.shift_remove("time_zones");
        toml::to_string(&definition).ok()
    });
    let mut text = toml.unwrap_or_else(|| view.definition.clone());
    if !text.ends_with('\n') {
        text.push('\n');
    }
    text
}

fn kind(view: &ViewDetails) -> String {
    let kind = parsed(view).and_then(|definition| Some(definition.get("kind")?.as_str()?.to_owned()));
    kind.unwrap_or_else(|| "-".to_owned())
}

/// The output of `view list`: a table, then a line for each view with bad documents or warnings.
pub fn views(list: &[ViewDetails]) -> String {
    let mut table = Table::new(&["name", "id", "state", "kind", "sources", "shards", "replication", "history"]);
    for view in list {
        table.row(vec![
            view.table.table.name.clone(),
            view.table.table.id.0.to_string(),
            view.state.as_str().to_owned(),
            kind(view),
            view.sources.join(" "),
            view.table.shards.len().to_string(),
            view.table.table.replication.to_string(),
            show_duration_ms(view.table.table.history_ms),
        ]);
    }

    let mut odd: String = list.iter().filter_map(documents::line).collect();
    let unfinished = list.iter().filter_map(|view| view.rebuild.as_ref()).filter(|it| it.changed_rows.is_none());
    odd.extend(unfinished.map(|rebuild| format!("{}\n", text::show(rebuild.summary.as_bytes()))));
    if odd.is_empty() { table.render() } else { format!("{}\n{odd}", table.render()) }
}

/// One view: its state, its lag, its bad documents, its definition and its shards.
pub fn view(view: &ViewDetails) -> String {
    let table = &view.table.table;
    format!(
        "view {} (id {}): {}, {} from {}, {}, {} each, history {}\n{}{}{}{}\n{}\n{}",
        table.name,
        table.id.0,
        view.state.as_str(),
        kind(view),
        view.sources.join(", "),
        text::count(view.table.shards.len(), "shard"),
        text::count(table.replication, "voter"),
        show_duration_ms(table.history_ms),
        missing_copies(table),
        lags(view),
        rebuild(view),
        documents::lines(view),
        definition(view),
        shards(std::slice::from_ref(&view.table))
    )
}

/// The line about the rebuild that an upgrade has caused, if there is one.
fn rebuild(view: &ViewDetails) -> String {
    let Some(rebuild) = &view.rebuild else { return String::new() };
    let label = if rebuild.is_stopped { "WARNING: " } else { "" };
    format!("  {label}{}\n", text::show(rebuild.summary.as_bytes()))
}

/// Lines about the view's lag: the sources with changes that it has not applied yet. Empty if the lag was not
/// requested.
fn lags(view: &ViewDetails) -> String {
    let Some(lags) = &view.lags else { return String::new() };
    if lags.is_empty() {
        return "  up to date: it has applied every change that its sources had at the time of the check\n".to_owned();
    }

    let mut output = String::new();
    for lag in lags {
        output.push_str(&match lag.building {
            true => format!("  still to apply: the rows that {} had when the view was created\n", lag.table),
            false => format!("  still to apply: the newest changes of {}\n", lag.table),
        });
        for document in &lag.stopped_at {
            output.push_str(&format!("  STOPPED at {}\n", bad_document(document)));
        }
    }

    if lags.iter().any(|lag| !lag.stopped_at.is_empty()) {
        output.push_str("  it continues automatically once these documents are corrected or deleted\n");
    }
    output
}

/// A bad document, in one line.
fn bad_document(document: &BadDocumentDetails) -> String {
    format!("{} of {}: {}", text::show(&document.key), document.table, document.why)
}

/// Progress of a view for the spinner, in one line.
pub fn view_progress(view: &ViewDetails) -> String {
    let name = &view.table.table.name;
    let named = |building: bool| {
        let lags = view.lags.iter().flatten().filter(|lag| lag.building == building);
        lags.map(|lag| lag.table.as_str()).collect::<Vec<_>>().join(", ")
    };
    let stops = view.lags.iter().flatten().find_map(|lag| lag.stopped_at.first());

    let does = match (view.state, &view.lags, stops) {
        (ViewState::Paused, ..) => format!("maintenance is paused; `trivet view resume {name}` resumes it"),
        (_, None, _) => "starting".to_owned(),
        (_, Some(_), Some(document)) => format!("STOPPED at {}", bad_document(document)),
        (_, Some(lags), None) if lags.iter().any(|lag| lag.building) => format!("copying the rows of {}", named(true)),
        (_, Some(lags), None) if lags.is_empty() => "being compared with its sources".to_owned(),
        (_, Some(_), None) => format!("catching up with {}", named(false)),
    };
    format!("{name} is {}: {does}", view.state.as_str())
}

/// A view as JSON.
pub fn view_json(view: &ViewDetails) -> Value {
    let lag = |lag: &ViewLag| {
        let stopped_at = lag.stopped_at.iter().map(bad_document_json).collect::<Vec<_>>();
        json!({"table": lag.table, "building": lag.building, "stopped_at": stopped_at})
    };
    let definition = parsed(view).unwrap_or_else(|| Value::from(view.definition.clone()));
    let mut output = json!({
        "name": view.table.table.name,
        "state": view.state.as_str(),
        "sources": view.sources,
        "lags": view.lags.as_ref().map(|lags| lags.iter().map(lag).collect::<Vec<_>>()),
        "documents": view.documents.as_ref().map(documents::json),
        "warnings": view.warnings(),
        "definition": definition,
        "table": table_json(&view.table),
    });
    if let Some(rebuild) = &view.rebuild {
        output["rebuild"] =
            json!({"summary": rebuild.summary, "stopped": rebuild.is_stopped, "changed_rows": rebuild.changed_rows});
    }
    output
}

fn bad_document_json(document: &BadDocumentDetails) -> Value {
    let mut output = Map::new();
    output.insert("table".to_owned(), document.table.clone().into());
    text::insert(&mut output, "key", &document.key);
    output.insert("why".to_owned(), document.why.clone().into());
    Value::from(output)
}

/// The result of pausing or resuming the maintenance of a view. With `dry_run`, the text says what would change.
pub fn view_pausing(view: &ViewDetails, action: PauseAction, dry_run: bool) -> String {
    let name = &view.table.table.name;
    let is_paused = view.state == ViewState::Paused;
    match (dry_run, action) {
        (false, PauseAction::Pause) => {
            format!("paused the maintenance of view {name}: its data gets older until `trivet view resume {name}`\n")
        }
        (false, PauseAction::Resume) => {
            format!("resumed the maintenance of view {name}; it is {}\n", view.state.as_str())
        }
        (true, _) if (action == PauseAction::Pause) == is_paused => {
            format!("nothing would change: view {name} is {}\n", view.state.as_str())
        }
        (true, PauseAction::Pause) => format!("would pause the maintenance of view {name}: its data would get older\n"),
        (true, PauseAction::Resume) => format!("would resume the maintenance of view {name}\n"),
    }
}

fn sum(findings: &[ShardComparison], of: impl Fn(&ViewVerification) -> u64) -> u64 {
    findings.iter().map(|finding| of(&finding.check)).sum()
}

/// The result of comparing a view with its sources. After a repair, `left` contains the result of comparing the
/// repaired shards again.
pub fn verification(name: &str, findings: &[ShardComparison], left: Option<&[ShardComparison]>) -> String {
    let rows = text::count(sum(findings, |check| check.rows), "row");
    let differing = sum(findings, ViewVerification::differing);
    let shards = text::count(findings.len(), "shard");
    let verdict = match (differing, left.map(|left| sum(left, ViewVerification::differing))) {
        (0, _) => format!("{rows} in {shards}, all equal to its sources"),
        (_, None) => format!("{rows} in {shards}, and {differing} DIFFER; --repair repairs them"),
        (_, Some(0)) => format!("{rows} in {shards}; {differing} differed and were repaired"),
        (_, Some(left)) => {
            format!("{rows} in {shards}; {differing} differed, and {left} DIFFER after the repair; run it again")
        }
    };

    let mut table = Table::new(&["shard", "rows", "missing", "invented", "other", "repaired"]);
    for ShardComparison { shard, check } in findings {
        let numbers = [check.rows, check.missing, check.invented, check.other, check.repaired];
        table.row([shard.0].into_iter().chain(numbers).map(|number| number.to_string()).collect());
    }
    let mut output = format!("view {name}: {verdict}\n\n{}", table.render());

    let samples: Vec<_> = findings.iter().flat_map(|finding| &finding.check.samples).collect();
    if !samples.is_empty() {
        let mut table = Table::new(&["difference", "key"]);
        for (key, difference) in samples.iter().take(SAMPLES_SHOWN) {
            table.row(vec![difference.as_str().to_owned(), text::show(key)]);
        }
        output.push_str(&format!("\n{}", table.render()));
        let more = differing.saturating_sub(samples.len().min(SAMPLES_SHOWN) as u64);
        if more > 0 {
            output.push_str(&format!("and {more} more\n"));
        }
    }

    output.push_str(&bad_documents(findings));
    output.push_str(&partly_used_documents(findings));
    output
}

/// Lists the documents that are missing in a view because they are bad.
fn bad_documents(findings: &[ShardComparison]) -> String {
    let bad = sum(findings, |check| check.unfit);
    if bad == 0 {
        return String::new();
    }

    let documents = text::count(bad, "document");
    let are = if bad == 1 { "is" } else { "are" };
    let samples: Vec<_> =
        findings.iter().flat_map(|finding| &finding.check.unfit_samples).take(SAMPLES_SHOWN).collect();
    let table = document_table(&samples);

    let mut output = format!("\n{documents} in its sources {are} bad and left out of the view:\n\n{table}");
    let more = bad.saturating_sub(samples.len() as u64);
    if more > 0 {
        output.push_str(&format!("and {more} more\n"));
    }
    output
}

fn partly_used_documents(findings: &[ShardComparison]) -> String {
    let samples: Vec<_> =
        findings.iter().flat_map(|finding| &finding.check.partial_samples).take(SAMPLES_SHOWN).collect();
    if samples.is_empty() {
        return String::new();
    }
    format!("\nthe first documents that the view uses only in part:\n\n{}", document_table(&samples))
}

fn document_table(documents: &[&BadDocumentDetails]) -> String {
    let mut table = Table::new(&["document", "source", "reason"]);
    for document in documents {
        table.row(vec![text::show(&document.key), document.table.clone(), document.why.clone()]);
    }
    table.render()
}

/// The result of a verification as JSON.
pub fn verification_json(name: &str, findings: &[ShardComparison], left: Option<&[ShardComparison]>) -> Value {
    let differing = sum(findings, ViewVerification::differing);
    let still = left.map(|left| sum(left, ViewVerification::differing));
    json!({
        "view": name,
        "equal": still.unwrap_or(differing) == 0,
        "rows": sum(findings, |check| check.rows),
        "missing": sum(findings, |check| check.missing),
        "invented": sum(findings, |check| check.invented),
        "other": sum(findings, |check| check.other),
        "repaired": sum(findings, |check| check.repaired),
        "differ_after_repair": still,
        "unfit": sum(findings, |check| check.unfit),
        "shards": findings.iter().map(finding_json).collect::<Vec<_>>(),
        "again": left.map(|left| left.iter().map(finding_json).collect::<Vec<_>>()),
    })
}

fn finding_json(ShardComparison { shard, check }: &ShardComparison) -> Value {
    let samples = check.samples.iter().map(|(key, difference)| {
        let mut sample = Map::new();
        text::insert(&mut sample, "key", key);
        sample.insert("difference".to_owned(), difference.as_str().into());
        Value::from(sample)
    });
    json!({
        "shard": shard.0, "rows": check.rows, "missing": check.missing, "invented": check.invented,
        "other": check.other, "repaired": check.repaired, "samples": samples.collect::<Vec<_>>(),
        "unfit": check.unfit, "unfit_samples": check.unfit_samples.iter().map(bad_document_json).collect::<Vec<_>>(),
        "partial_samples": check.partial_samples.iter().map(bad_document_json).collect::<Vec<_>>(),
    })
}

#[cfg(test)]
mod tests {
    use bytes::Bytes;
    use trivet_base::keyspace::Layout;
    use trivet_base::types::{
        Epoch, NodeId, Partitioning, ReplicaId, TableDescriptor, TableId, TableState, ViewDescriptor,
    };
    use trivet_wire::admin::{
        BadDocumentGroup, LackingField, ReplicaDetails, RowDifference, ShardDetails, TableDetails, ViewDocuments,
        ViewOmissions,
    };

    use super::*;

    const DEFINITION: &str = r#"{"name":"orders_by_user","kind":"rekeyed","shards":2,"on_bad_document":"skip","sources":[{"table":"orders","where":"doc.status != 'test'","partition_by":"user_id","order_by":["-created_ms"],"include":["status","amount"]}]}"#;

    fn view_in(state: ViewState, lags: Option<Vec<ViewLag>>) -> ViewDetails {
        let descriptor = ViewDescriptor::default();
        let table = TableDescriptor {
            id: TableId(4),
            name: "orders_by_user".to_owned(),
            partitioning: Partitioning::Hash,
            replication: 3,
            desired_replication: None,
            read_replicas: 0,
            read_replica_zone: None,
            history_ms: 3_600_000,
            default_ttl_ms: None,
            state: TableState::Ready,
            view: Some(descriptor),
            set: None,
        };
        let ranges = Layout::of(&table).initial_ranges(2, &[]).expect("ranges");
        let shard = |(at, (start, end)): (u64, (Bytes, Bytes))| ShardDetails {
            carrier: None,
            id: ShardId(40 + at),
            table: table.id,
            start,
            end,
            epoch: Epoch(1),
            replicas: (1..=3).map(|n| ReplicaDetails { id: ReplicaId(n), node: NodeId(n), voter: true }).collect(),
            leader: Some(NodeId(1 + at)),
            term: None,
            last_log: None,
            applied: None,
            settled: None,
            load: None,
        };
        let shards = (0..).zip(ranges).map(shard).collect();
        ViewDetails {
            table: TableDetails { table, shards },
            definition: DEFINITION.to_owned(),
            sources: vec!["orders".to_owned()],
            state,
            lags,
            documents: None,
            rebuild: None,
        }
    }

    /// A report on the table `sales`, which has some bad documents.
    fn sales() -> ViewDocuments {
        let bad = |documents, why: &str, key: &'static str| BadDocumentGroup {
            table: "sales".to_owned(),
            why: why.to_owned(),
            documents,
            key: key.into(),
        };
        let lacking = |field: &str, nearest: Option<&str>| LackingField {
            table: "sales".to_owned(),
            field: field.to_owned(),
            nearest: nearest.map(str::to_owned),
        };
        ViewDocuments {
            documents: 1_400,
            complete: false,
            belonging: 9,
            unfit: vec![bad(3, "the field user is missing or empty", "s-4"), bad(1, "it is no JSON object", "s-9")],
            unfit_until_rebuilt: 1,
            changed_by_rebuild: 2,
            lacking: vec![lacking("usr", Some("user")), lacking("colour", None)],
            left_out: vec!["returns".to_owned()],
            remarks: vec![],
            omissions: None,
        }
    }

    fn bad_document_at(key: &str) -> BadDocumentDetails {
        let why = "the field user_id is missing or empty".to_owned();
        BadDocumentDetails { table: "orders".to_owned(), key: Bytes::copy_from_slice(key.as_bytes()), why }
    }

    fn pretty(value: &Value) -> String {
        serde_json::to_string_pretty(value).expect("JSON") + "\n"
    }

    #[test]
    fn a_description_states_the_omissions_or_that_it_has_examined_only_a_part() {
        let described = |omissions| {
            let documents = ViewDocuments { documents: 7, omissions, ..Default::default() };
            ViewDetails { documents: Some(documents), ..view_in(ViewState::Ready, Some(vec![])) }
        };
        assert!(view(&described(None)).contains("only a part of the sources was examined (7 documents)"));
        assert_eq!(documents::lines(&described(Some(ViewOmissions::default()))), "");

        let omitting = described(Some(ViewOmissions::new(1, 2)));
        let warning = "the view orders_by_user leaves out 1 bad document, and uses 2 documents only in part: \
                       `trivet view verify orders_by_user` names them";
        assert_eq!(documents::lines(&omitting), format!("  WARNING: {warning}\n"));
        assert!(views(std::slice::from_ref(&omitting)).contains(warning));
        assert_eq!(view_json(&omitting)["warnings"], json!([warning]));
        assert_eq!(view_json(&omitting)["documents"]["omissions"], json!({"documents": 1, "values": 2}));
    }

    #[test]
    fn view_output_matches_the_golden_file() {
        let lag = |table: &str, building| ViewLag { table: table.to_owned(), building, stopped_at: vec![] };
        let stops = [bad_document_at("ord-17"), bad_document_at("ord-18")];
        let stopped = ViewLag { stopped_at: stops.to_vec(), ..lag("orders", false) };
        let stopped = view_in(ViewState::Ready, Some(vec![stopped]));
        let building = view_in(ViewState::Building, Some(vec![lag("orders", true), lag("archive", false)]));
        let late = view_in(ViewState::Ready, Some(vec![lag("orders", false)]));
        let ready = view_in(ViewState::Ready, Some(vec![]));
        let resting = view_in(ViewState::Paused, None);
        let odd = ViewDetails { definition: "of another time".to_owned(), ..view_in(ViewState::Rebuilding, None) };
        let with = |documents| ViewDetails { documents: Some(documents), ..view_in(ViewState::Ready, Some(vec![])) };
        let odder = with(sales());
        let one =
            ViewDocuments { documents: 1, complete: true, unfit: sales().unfit.split_off(1), ..Default::default() };
        let fits = ViewDocuments { documents: 7, complete: true, belonging: 7, ..Default::default() };
        let mut text = vec![
            views(&[odder.clone(), with(one), with(fits.clone())]),
            view(&odder),
            pretty(&view_json(&odder)["documents"]),
            pretty(&view_json(&with(fits))["documents"]),
            views(&[view_in(ViewState::Building, None), resting.clone(), odd.clone()]),
            views(&[]),
            view(&building),
            view(&ready),
            view(&odd),
            view(&stopped),
            pretty(&view_json(&stopped)["lags"]),
            pretty(&view_json(&late)),
            pretty(&view_json(&odd)["definition"]),
        ];
        let compared = view_in(ViewState::Building, Some(vec![]));
        let seen = [&view_in(ViewState::Building, None), &building, &late, &compared, &resting, &stopped];
        text.push(seen.map(|view| view_progress(view) + "\n").concat());
        let mut said = String::new();
        for view in [&ready, &resting] {
            for action in [PauseAction::Pause, PauseAction::Resume] {
                said += &view_pausing(view, action, true);
            }
        }
        said += &view_pausing(&resting, PauseAction::Pause, false);
        said += &view_pausing(&ready, PauseAction::Resume, false);
        text.push(said);
        crate::golden!("golden/views.txt", &text.join("----\n"));
    }

    #[test]
    fn parsing_a_printed_view_definition_gives_the_original() {
        let shown = definition(&view_in(ViewState::Ready, None));
        let read: Value = toml::from_str(&shown).expect("TOML");
        assert_eq!(read, serde_json::from_str::<Value>(DEFINITION).expect("JSON"));
    }

    #[test]
    fn view_verification_output_matches_the_golden_file() {
        let finding = |shard, rows, samples: Vec<(Bytes, RowDifference)>, repaired| {
            let count = |of| samples.iter().filter(|(_, difference)| *difference == of).count() as u64;
            let check = ViewVerification {
                rows,
                missing: count(RowDifference::Missing),
                invented: count(RowDifference::Invented),
                other: count(RowDifference::Other),
                repaired,
                samples,
                unfit: 0,
                unfit_samples: vec![],
                partial_samples: vec![],
                shards: vec![],
            };
            ShardComparison { shard: ShardId(shard), check }
        };
        let samples = || {
            vec![
                (Bytes::from_static(b"{17}:80ab/o-5"), RowDifference::Missing),
                (Bytes::from_static(b"{17}\x01m\xff"), RowDifference::Invented),
                (Bytes::from_static(b"{18}:80ac/o-6"), RowDifference::Other),
            ]
        };
        let clean = [finding(40, 3_461, vec![], 0), finding(41, 1, vec![], 0)];
        let wrong = [finding(40, 3_461, samples(), 0), finding(41, 3_458, vec![], 0)];
        let after_repair = [finding(40, 3_461, samples(), 3), finding(41, 3_458, vec![], 0)];
        let again = [finding(40, 3_461, vec![], 0)];
        let still = [finding(40, 3_461, samples().split_off(2), 0)];
        let mut many = finding(40, 3_461, (0..12).flat_map(|_| samples()).collect(), 0);
        many.check.missing += 1_000;
        let mut odd = [finding(40, 3_461, vec![], 0), finding(41, 1, vec![], 0)];
        odd[1].check.unfit = 1;
        odd[1].check.unfit_samples = vec![bad_document_at("ord-17")];
        let mut odder = [finding(40, 3_461, samples(), 0)];
        odder[0].check.unfit = 1_200;
        odder[0].check.unfit_samples = vec![bad_document_at("ord-17"), bad_document_at("ord-18")];
        let text = [
            verification("v", &odd, None),
            verification("v", &odder, None),
            pretty(&verification_json("v", &odd, None)),
            verification("v", &clean, None),
            verification("v", &clean, Some(&[])),
            verification("v", &wrong, None),
            verification("v", &after_repair, Some(&again)),
            verification("v", &after_repair, Some(&still)),
            verification("v", &[many], None),
            pretty(&verification_json("v", &after_repair, Some(&again))),
            pretty(&verification_json("v", &clean, None)),
        ];
        crate::golden!("golden/view_verification.txt", &text.join("----\n"));
    }
}
