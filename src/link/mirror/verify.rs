//! Compares a mirror with its primary on request, while both continue.
//!
//! The comparison reads the primary at T and the mirror at L of one cut, so later writes cannot cause a difference.
//! Definitions have no history. So it chooses a cut around which the primary's schema has not changed.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use futures::TryStreamExt;
use trivet_base::runtime::sleep;
use trivet_base::types::{
    Class, Difference, Error, Kind, MirrorCut, MirrorVerification, Reason, Result, TableDescriptor, Timestamp,
    Verification, ViewDescriptor,
};
use trivet_client::Client;
use trivet_wire::admin::HistoryHold;

use super::compare::{KeySpan, Mismatch, compare_spans, spans};
use super::pairing::OUTGOING;
use super::rows::TableSnapshot;
use super::schema::ClusterSchema;
use super::status::StatusReporter;
use super::views::{self, ViewGap};

/// How often the comparison looks for a new cut.
const POLL_EVERY: Duration = Duration::from_millis(200);
/// How often it looks at a view that the mirror is building, before that counts as a difference: for a minute.
const BUILD_POLLS_MAX: usize = 300;
/// How often the comparison begins again because the schema has changed.
const RESTARTS_MAX: usize = 20;
/// How often the reads of a table may fail without progress, and the pause after each failure.
const RETRIES_MAX: usize = 30;
const RETRY_PAUSE: Duration = Duration::from_secs(1);
/// The name of the hold on the history, how long it lasts, and how often it is renewed.
const HOLD_NAME: &str = "mirror verify";
const HOLD_LASTS: Duration = Duration::from_secs(5 * 60);
const HOLD_EVERY: Duration = Duration::from_secs(60);

/// Answers the open request for a comparison, if there is one. The result becomes a part of the status.
pub(super) async fn serve(local: &Client, primary: &Client, reporter: &StatusReporter) {
    let Ok(Some(report)) = local.admin().mirror().await else { return };
    let answered = reporter.status.lock().verification.as_ref().map_or(0, |last| last.request);
    if report.row.verifies <= answered {
        return;
    }

    let found = match verify(local, primary).await {
        Ok(found) => found,
        Err(error) => MirrorVerification { error: Some(error.message), ..MirrorVerification::default() },
    };
    reporter.status.lock().verification = Some(MirrorVerification { request: report.row.verifies, ..found });
}

async fn verify(local: &Client, primary: &Client) -> Result<MirrorVerification> {
    let mut theirs = ClusterSchema::default();
    theirs.refresh(primary).await?;
    for _ in 0..RESTARTS_MAX {
        let error = match attempt(local, primary, &theirs).await {
            Ok(found) => return Ok(found),
            Err(error) => error,
        };

        let before = theirs.fingerprint;
        theirs.refresh(primary).await?;
        if theirs.fingerprint == before {
            return Err(error);
        }
    }
    Err(changing())
}

async fn attempt(local: &Client, primary: &Client, theirs: &ClusterSchema) -> Result<MirrorVerification> {
    let mut ours = ClusterSchema::default();
    ours.refresh(local).await?;
    for _ in 0..BUILD_POLLS_MAX {
        if views::gaps(&theirs.all, &ours.all).iter().all(|(_, gap)| *gap != ViewGap::Building) {
            break;
        }
        sleep(POLL_EVERY).await;
        require_unchanged(primary, theirs).await?;
        ours.refresh(local).await?;
    }

    let cut = cut_after(local, theirs.snapshot(primary).await?).await?;
    ours.refresh(local).await?;
    require_unchanged(primary, theirs).await?;
    // The runner drops these tables just after the cut.
    ours.all.retain(|it| !it.table.name.starts_with(OUTGOING) || cut.tables.contains_key(&it.table.id));
    let mut found = compare_definitions(theirs, &ours);

    let hold_both =
        |lasts| futures::future::join(hold(primary, theirs, cut.source, lasts), hold(local, &ours, cut.local, lasts));
    let keep_holding = async {
        loop {
            sleep(HOLD_EVERY).await;
            hold_both(HOLD_LASTS).await;
        }
    };

    let compare_tables = async {
        let primary = primary.class(Class::Bulk);
        let local = local.class(Class::Bulk);
        for source in theirs.tables() {
            let Some(table) = ours.named(&source.name) else { continue };
            if table.view.is_none() && table.partitioning == source.partitioning {
                let sides =
                    [TableSnapshot::new(&primary, source, cut.source), TableSnapshot::new(&local, table, cut.local)];
                compare_rows(&sides, &mut found).await?;
            }
        }
        Ok(())
    };

    hold_both(HOLD_LASTS).await;
    let result: Result<()> = tokio::select! {
        result = compare_tables => result,
        never = keep_holding => never,
    };
    hold_both(Duration::ZERO).await;

    result.map(|()| MirrorVerification {
        source: cut.source,
        local: cut.local,
        tables: theirs.tables().len() as u64,
        rows: found.rows,
        differences: found.differences(),
        examples: found.examples,
        ..MirrorVerification::default()
    })
}

async fn require_unchanged(primary: &Client, theirs: &ClusterSchema) -> Result<()> {
    let now = primary.admin().mirror_schema(theirs.fingerprint).await?;
    if Some(now.fingerprint) == theirs.fingerprint { Ok(()) } else { Err(changing()) }
}

fn changing() -> Error {
    Error::new(Reason::Conflict, "the definitions of the primary's tables keep changing")
}

/// Waits for a cut after this version of the primary.
async fn cut_after(local: &Client, source: Timestamp) -> Result<MirrorCut> {
    loop {
        match local.admin().mirror().await?.and_then(|report| report.cut) {
            Some(cut) if cut.source > source => return Ok(cut),
            _ => sleep(POLL_EVERY).await,
        }
    }
}

/// Keeps a version readable. Without the hold, only a comparison that outlasts the history window fails.
async fn hold(client: &Client, schema: &ClusterSchema, from: Timestamp, lasts: Duration) {
    let tables = schema.tables().into_iter().map(|table| table.name.clone()).collect();
    let hold = HistoryHold { place: HOLD_NAME.to_owned(), tables, from, lasts, awaits_next: false };
    if let Err(error) = client.admin().hold_history(hold).await {
        tracing::warn!("the comparison of the mirror cannot hold history: {}", error.message);
    }
}

fn compare_definitions(theirs: &ClusterSchema, ours: &ClusterSchema) -> Verification {
    let wanted = definitions(theirs);
    let mut present = definitions(ours);
    // The mirror has migrated its copies of retired views.
    let copies = views::serving(&ours.all);
    for (name, original) in views::serving(&theirs.all).into_iter().filter(|(_, view)| view.edition.is_retired()) {
        if copies
            .get(&name)
            .is_some_and(|copy| views::is_defined_as(copy, &original.definition, Some(original.edition)))
        {
            present.insert(format!("view {name}"), view_definition(original));
        }
    }

    let mut found = Verification::default();
    let gaps: Vec<_> = views::gaps(&theirs.all, &ours.all).iter().map(|(name, _)| format!("view {name}")).collect();
    for name in BTreeSet::from_iter(wanted.keys().chain(present.keys())) {
        if wanted.get(name) != present.get(name) || gaps.contains(name) {
            found.note(difference(wanted.get(name), present.get(name)), name.as_bytes());
        }
    }
    for name in theirs.omitted() {
        found.note(Difference::Missing, format!("table {name}").as_bytes());
    }
    found
}

/// The mirrored part of each definition, under the words that name it in a result.
fn definitions(schema: &ClusterSchema) -> BTreeMap<String, String> {
    let table = |it: &TableDescriptor| {
        (format!("table {}", it.name), format!("{:?}", (&it.partitioning, it.history_ms, it.default_ttl_ms)))
    };
    let view = |(name, view): (String, &ViewDescriptor)| (format!("view {name}"), view_definition(view));
    schema.tables().into_iter().map(table).chain(views::serving(&schema.all).into_iter().map(view)).collect()
}

fn view_definition(view: &ViewDescriptor) -> String {
    format!("{:?}", (views::named(&view.definition, ""), view.edition))
}

/// Compares a table of the primary with its copy. After an outage, it continues where it was.
async fn compare_rows(sides: &[TableSnapshot; 2], found: &mut Verification) -> Result<()> {
    let mut rest = spans(&sides[0]).await?;
    let mut retries = 0;
    loop {
        let before = rest.clone();
        let Err(error) = advance(sides, &mut rest, found).await else { return Ok(()) };
        retries = if rest == before { retries + 1 } else { 0 };
        if retries > RETRIES_MAX || matches!(error.kind(), Kind::Invalid | Kind::NotFound) {
            return Err(error);
        }
        sleep(RETRY_PAUSE).await;
    }
}

/// Compares these spans, and removes the compared keys from them.
async fn advance([source, copy]: &[TableSnapshot; 2], rest: &mut [KeySpan], result: &mut Verification) -> Result<()> {
    let mut pages = compare_spans(source, copy, rest);
    let place = format!("table {}, key ", source.table.name);
    while let Some(page) = pages.try_next().await? {
        result.rows += page.rows;
        for Mismatch { key, wanted, found } in page.mismatches {
            result.note(difference(wanted.as_ref(), found.as_ref()), &[place.as_bytes(), &key].concat());
        }
        if let Some(span) = rest.iter_mut().find(|span| span.end == page.rest.end) {
            *span = page.rest;
        }
    }
    Ok(())
}

fn difference<T>(in_primary: Option<&T>, in_mirror: Option<&T>) -> Difference {
    match (in_primary, in_mirror) {
        (_, None) => Difference::Missing,
        (None, _) => Difference::Extra,
        _ => Difference::Different,
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};
    use trivet_base::types::{MirroredTable, Partitioning, TableState};

    use super::*;

    /// A schema whose tables differ in these fields from a plain one.
    fn schema(tables: &[Value]) -> ClusterSchema {
        let table = |fields: &Value| {
            let partitioning = Partitioning::Hash;
            let state = TableState::Ready;
            let mut all =
                json!({"id": 1, "partitioning": partitioning, "replication": 3, "history_ms": 1, "state": state});
            all.as_object_mut().expect("an object").extend(fields.as_object().expect("an object").clone());
            MirroredTable { table: serde_json::from_value(all).expect("a table"), shards: 1, created: Timestamp::ZERO }
        };
        ClusterSchema { all: tables.iter().map(table).collect(), ..ClusterSchema::default() }
    }

    #[test]
    fn a_view_differs_unless_it_answers_like_the_one_that_serves_on_the_primary() {
        let ready = json!({"definition": "one", "sources": [], "ready": true, "edition": 6});
        let next = json!({"name": "v.next", "view": {"definition": "two", "sources": [], "replaces": 1}});
        let theirs = schema(&[json!({"name": "v", "view": ready}), next]);
        let differences =
            |view: &Value| compare_definitions(&theirs, &schema(&[json!({"name": "v", "view": view})])).examples;
        assert!(differences(&ready).is_empty());

        for (field, value) in
            [("definition", json!("two")), ("edition", json!(7)), ("ready", json!(false)), ("paused", json!(true))]
        {
            let mut view = ready.clone();
            view[field] = value;
            assert_eq!(differences(&view), ["different: view v"], "{field}");
        }
    }

    #[test]
    fn the_copy_of_a_retired_view_is_equal_once_it_is_migrated() {
        let with = |definition: &str, edition: u32| {
            let view = json!({"definition": definition, "sources": [], "ready": true, "edition": edition});
            schema(&[json!({"name": "v", "view": view})])
        };
        let differences = |ours| compare_definitions(&with(r#"{"kind":"a"}"#, 4), &ours).examples.len();
        assert_eq!(differences(with(r#"{"kind":"a","whole_transactions":true}"#, 6)), 0);
        assert_eq!(differences(with(r#"{"kind":"a"}"#, 4)), 1);
        assert_eq!(differences(with(r#"{"kind":"b"}"#, 6)), 1);
    }

    #[test]
    fn only_the_mirrored_parts_of_definitions_count_as_differences() {
        let view = |definition: &str| json!({"name": "v", "view": {"definition": definition, "sources": []}});
        let [a, b, c, d, e] = ["a", "b", "c", "d", "e"].map(|name| json!({"name": name}));
        let ours = [
            json!({"name": "a", "id": 7, "replication": 1}),
            json!({"name": "b", "history_ms": 2}),
            json!({"name": "c", "default_ttl_ms": 2}),
            e,
            view("other"),
        ];
        assert_eq!(
            compare_definitions(&schema(&[a, b, c, d, view("one")]), &schema(&ours)).examples,
            ["different: table b", "different: table c", "missing: table d", "extra: table e", "different: view v"]
        );
    }
}
