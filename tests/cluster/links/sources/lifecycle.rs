//! Links that cannot start or continue, and links that are created again.

use super::shop::Case;
use crate::harness::eventually;

pub async fn a_vanished_table_keeps_its_rows_until_it_is_back(case: Case<'_>) {
    case.sql(1, "INSERT INTO @_0 (id) VALUES (1), (2)").await;
    case.link("").await;

    // The other server still has tables with these names.
    case.sql(1, "ALTER TABLE @_1 RENAME TO @_aside; ALTER TABLE @_0 RENAME TO @_away").await;
    let is_missing = |found: &serde_json::Value| found["error"].as_str().is_some_and(|error| error.contains("missing"));
    case.site.described(&case.name, "the link waits", is_missing).await;
    case.fails("link wait @ --timeout 1s", 4, "link @");
    assert_eq!(case.keys().await, "eu-1 eu-2", "the rows still serve");

    case.sql(1, "DELETE FROM @_away WHERE id = 1; ALTER TABLE @_away RENAME TO @_0; ALTER TABLE @_aside RENAME TO @_1")
        .await;
    case.assert_equal().await;
}

/// Creates a link that must stop with these words, and drops it.
#[track_caller]
fn assert_stops(case: &Case<'_>, definition: &str, words: &str) {
    // The command may return before or after the link has stopped.
    case.site.create(definition);
    case.fails("link wait @ --timeout 60s", 1, words);
    case.run("link drop @ --yes").ok();
}

pub async fn a_link_that_would_lose_rows_does_not_start(case: Case<'_>) {
    case.sql(0, "INSERT INTO @_0 (id) VALUES (1), (2)").await;
    case.site.check(&case.definition()).ok();
    let ambiguous = case.definition().replace("{id}", "{n}");
    let checked = case.site.check(&ambiguous);
    assert!(checked.code != 0 && checked.said().contains("primary key"), "{checked:?}");
    assert_stops(&case, &ambiguous, "primary key");

    write_once_released(&case, "put @ own {}").await;
    assert_stops(&case, &case.definition(), "has rows");
    assert_eq!(case.keys().await, "own");
}

/// Repeats a write until the table of a dropped link accepts it.
async fn write_once_released(case: &Case<'_>, line: &str) {
    eventually("the table accepts writes", || async {
        let written = case.run(line);
        if written.code == 0 { Ok(()) } else { Err(written) }
    })
    .await;
}

pub async fn a_new_link_continues_a_dropped_one(case: Case<'_>) {
    case.sql(0, "INSERT INTO @_0 (id) VALUES (1), (2), (3), (4)").await;
    case.link("").await;
    let refused = case.run("del @ eu-1");
    assert!(refused.code != 0 && refused.said().contains("READ_ONLY_TABLE"), "{refused:?}");

    case.run("link drop @ --yes").ok();
    write_once_released(&case, "del @ eu-1").await;
    assert_eq!(case.keys().await, "eu-2 eu-3 eu-4");
    case.sql(0, "DELETE FROM @_0 WHERE id = 2; UPDATE @_0 SET n = 1 WHERE id = 3").await;
    case.sql(1, "INSERT INTO @_1 (id) VALUES (5)").await;
    case.link("").await;
    let versions = case.table().history("eu-4", None, 10).await.expect("a history").body.rows;
    assert_eq!(versions.len(), 1, "the second copy skips an equal row");
}
