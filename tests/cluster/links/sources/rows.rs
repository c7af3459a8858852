//! Rows that move, collide, change their keys, or cannot be stored.

use super::shop::{Case, PRIVATE};

pub async fn rows_move_and_collide(case: Case<'_>) {
    case.sql(0, "INSERT INTO @_0 (id) VALUES (1), (2), (3), (4), (5)").await;
    case.link("").await;

    // Row 1 moves by deletion and insertion, and row 2 in the opposite order. Row 3 begins to move, and stays.
    case.sql(0, "DELETE FROM @_0 WHERE id = 1").await;
    case.sql(1, "INSERT INTO @_0 (id, n) VALUES (1, 1), (2, 1), (3, 1)").await;
    case.sql(0, "BEGIN; INSERT INTO @_1 SELECT * FROM @_0 WHERE id = 4; DELETE FROM @_0 WHERE id = 4; COMMIT").await;
    case.site.described(&case.name, "the rows collide", |link| link["collisions"].as_u64() > Some(0)).await;
    case.sql(0, "DELETE FROM @_0 WHERE id IN (2, 5)").await;
    case.sql(1, "DELETE FROM @_0 WHERE id = 3").await;
    case.assert_equal().await;
    assert_eq!(case.keys().await, "eu-1 eu-2 eu-3 eu-4");

    // The rows that replace these are too large for one feed.
    let rows = |note| (10..15).map(|id| format!("({id}, {note})")).collect::<Vec<_>>().join(",");
    let (large, small) = (rows("REPEAT('x', 900000)"), rows("''"));
    case.sql(0, &format!("INSERT INTO @_0 (id, note) VALUES {large}; INSERT INTO @_1 (id, note) VALUES {small}")).await;
    case.sql(0, "DELETE FROM @_1 WHERE id >= 10").await;
    case.assert_equal().await;
}

pub async fn two_rows_with_one_key_stop_their_table(case: Case<'_>) {
    let stops_at = async |key: &str| {
        let words = format!("both have a row with the key '{key}'");
        let has_stopped = |link: &serde_json::Value| link["copies"][0]["error"].to_string().contains(&words);
        let link = case.site.described(&case.name, &words, has_stopped).await;
        assert!(link["error"].to_string().contains("`{_from}`"), "{link}");
        case.fails("link wait @ --timeout 1s", 4, "both have a row");
    };

    // The first copy does not end.
    case.sql(0, "INSERT INTO @_0 (id) VALUES (1), (2)").await;
    case.sql(1, "INSERT INTO @_1 (id) VALUES (2)").await;
    case.site.create(&case.definition()).ok();
    stops_at("eu-2").await;
    case.fails("get @ eu-1", 4, "has not finished its first copy");
    case.sql(0, "DELETE FROM @_0 WHERE id = 2").await;
    case.assert_equal().await;

    // A table that has been copied keeps its rows, also after another start.
    case.sql(1, "INSERT INTO @_0 (id) VALUES (1)").await;
    stops_at("eu-1").await;
    case.sql(0, "INSERT INTO @_1 (id) VALUES (3)").await;
    case.run("link resume @").ok();
    stops_at("eu-1").await;
    assert_eq!(case.keys().await, "eu-1 eu-2");

    let file = format!("{}.toml", case.name);
    case.site.write(&file, &case.definition().replace("{region}-{id}", "{_from}/{id}"));
    case.run("link alter @.toml").ok();
    case.site.wait(&case.name).ok();
    assert_eq!(case.documents().await.len(), 4);
}

pub async fn keys_change_and_tables_are_truncated(case: Case<'_>) {
    case.sql(0, "INSERT INTO @_0 (id) VALUES (1), (2); INSERT INTO @_1 (id, n) VALUES (3, 3), (4, 4), (5, 5)").await;
    case.sql(1, "INSERT INTO @_1 (id) VALUES (6), (7)").await;
    case.link("").await;

    let swap = [(9, 3), (3, 4), (4, 9)].map(|(to, from)| format!("UPDATE @_1 SET id = {to} WHERE id = {from};"));
    case.sql(0, &format!("BEGIN; {} COMMIT", swap.concat())).await;
    case.sql(0, "UPDATE @_0 SET id = id + 10; UPDATE @_1 SET region = 'us' WHERE id = 5").await;
    case.assert_equal().await;
    assert_eq!(case.keys().await, "eu-11 eu-12 eu-3 eu-4 eu-6 eu-7 us-5");

    case.sql(0, "INSERT INTO @_1 (id) VALUES (7), (8); TRUNCATE TABLE @_1; INSERT INTO @_1 (id) VALUES (3)").await;
    case.assert_equal().await;
    assert_eq!(case.keys().await, "eu-11 eu-12 eu-3 eu-6 eu-7", "the other tables keep their rows");
}

/// Waits for the link, which must have one dead letter with each of these words, and no other.
#[track_caller]
fn assert_letters(case: &Case<'_>, expected: &[&str]) {
    case.fails("link wait @ --timeout 60s", 6, "link bad @");
    let letters = case.run("link bad @ -o json").json();
    assert_eq!(letters.as_array().expect("a list").len(), expected.len(), "{letters}");
    assert!(expected.iter().all(|words| letters.to_string().contains(words)), "{letters}");
}

pub async fn bad_rows_are_dead_letters(case: Case<'_>) {
    let large = format!("REPEAT('{PRIVATE}', 100000)");
    let rows = format!("(1, 'eu', {large}), (2, NULL, '{PRIVATE}'), (3, 'eu', ''), (4, 'eu', ''), (5, 'eu', '')");
    case.sql(0, &format!("INSERT INTO @_1 (id, region, note) VALUES {rows}")).await;
    case.site.create(&case.definition()).ok();
    assert_letters(&case, &["eu-1", "id=2"]);
    assert_eq!(case.keys().await, "eu-3 eu-4 eu-5");

    case.sql(0, &format!("UPDATE @_1 SET note = {large} WHERE id = 3; UPDATE @_1 SET region = NULL WHERE id = 4"))
        .await;
    assert_letters(&case, &["eu-1", "id=2", "eu-3", "id=4"]);
    assert_eq!(case.keys().await, "eu-5", "a bad row loses its old value");
    let reasons = case.run("link bad @").ok();
    assert!(reasons.contains("NULL") && reasons.contains("bytes"), "{reasons}");
    case.fails("link retry @ --timeout 60s", 6, "4 dead letters");

    case.sql(0, "DELETE FROM @_1 WHERE id IN (1, 4); UPDATE @_1 SET region = 'eu', note = 'short'").await;
    case.assert_equal().await;
    assert_eq!(case.run("link bad @ -o json").json().to_string(), "[]");
}

pub async fn a_bad_row_stops_a_strict_link(case: Case<'_>) {
    case.sql(1, "INSERT INTO @_0 (id) VALUES (1)").await;
    case.link("on_bad_row = 'stop'").await;
    case.sql(1, "INSERT INTO @_0 (id, region) VALUES (2, NULL)").await;
    case.fails("link wait @ --timeout 60s", 1, "link bad @");
    assert!(case.run("link bad @").ok().contains("id=2"));

    case.sql(1, "UPDATE @_0 SET region = 'eu' WHERE id = 2").await;
    assert_eq!(case.site.describe(&case.name)["state"], "stopped");
    assert_eq!(case.keys().await, "eu-1");
    case.run("link resume @").ok();
    case.assert_equal().await;
}
