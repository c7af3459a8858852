//! Sweeps find and repair the changes that the log lacks.

use super::shop::Case;
use super::writers::{Writers, assert_histories_rise, fill};

/// The rows of each table that writers change.
const ROWS: u64 = 20;
const INSERT: &str = "INSERT INTO @_0 (id) VALUES (901), (902)";

/// Changes row 901, deletes row 902 and inserts row 903 at once, so that the log shows nothing.
///
/// The link notices each setting that hides changes of PostgreSQL. So `pg_surgery` edits the pages, which no rollback undoes.
async fn bypass_log(case: &Case<'_>, server: usize) {
    let insert = "INSERT INTO @_0 (id, n) VALUES (901, 1), (903, 0)";
    let rows = "'@_0', ARRAY(SELECT ctid FROM @_0 WHERE id > 900)";
    let statements = match case.is_postgres() {
        true => format!(
            "BEGIN; CREATE EXTENSION pg_surgery; LOCK TABLE @_0;
             SELECT heap_force_kill({rows}); {insert}; SELECT heap_force_freeze({rows}); ROLLBACK"
        ),
        false => format!("SET sql_log_bin = 0; BEGIN; DELETE FROM @_0 WHERE id > 900; {insert}; COMMIT"),
    };
    case.sql(server, &statements).await;
}

pub async fn verify_finds_exactly_the_unlogged_changes(case: Case<'_>) {
    let empty = case.client.snapshot(&[case.name.as_str()]).await.expect("a snapshot");
    fill(&case, ROWS).await;
    case.sql(1, INSERT).await;
    case.link("").await;
    assert_eq!(case.assert_verified([0; 3])["rows"], 4 * ROWS + 2);

    bypass_log(&case, 1).await;
    let writers = Writers::start(std::slice::from_ref(&case), ROWS, false, 0);
    let examples = case.assert_verified([1; 3])["examples"].to_string();
    for example in ["different: eu-901", "extra: eu-902", "missing: eu-903"] {
        assert!(examples.contains(example), "{examples}");
    }
    assert_eq!(case.documents().await["eu-901"]["n"], 0, "a verification writes nothing");

    case.run("link verify @ --repair --timeout 60s").ok();
    writers.advance(1).await;
    writers.finish().await;
    case.assert_equal().await;
    assert_eq!(case.site.describe(&case.name)["mismatches"], 3);
    assert_histories_rise(&case, empty).await;
}

pub async fn regular_sweeps_repair(case: Case<'_>) {
    case.sql(0, INSERT).await;
    case.link("from.sweep_every = '1s'").await;
    bypass_log(&case, 0).await;
    case.site.described(&case.name, "a sweep repairs three rows", |found| found["mismatches"] == 3).await;
    case.assert_equal().await;
}
