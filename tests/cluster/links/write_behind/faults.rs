//! A seeded writer runs while runners and the database fail. Triggers record each write that the database commits.

use std::collections::BTreeMap;
use std::time::Duration;

use rand::rngs::SmallRng;
use rand::{RngExt, SeedableRng};
use rustix::process::Signal;
use tokio_util::sync::CancellationToken;
use trivet_client::Table;

use super::{Engine, Shop, plain};
use crate::harness::eventually;

/// The writer uses the keys from 1 to this one. Key 0 and the negative keys belong to the test itself.
const KEYS: i64 = 200;
const HOT_KEYS: i64 = 5;
const PAUSE: Duration = Duration::from_millis(10);

const TABLES: &str = "CREATE TABLE model (id INT PRIMARY KEY, n INT CHECK (n > 0));
    CREATE TABLE journal (number SERIAL PRIMARY KEY, id INT, n INT)";
const MYSQL_TRIGGER: &str =
    "CREATE TRIGGER noted BEFORE INSERT ON model FOR EACH ROW INSERT INTO journal (id, n) VALUES (NEW.id, NEW.n)";
const POSTGRES_TRIGGER: &str = "CREATE FUNCTION note() RETURNS trigger SECURITY DEFINER LANGUAGE plpgsql
    AS 'BEGIN INSERT INTO shop.journal (id, n) VALUES (NEW.id, NEW.n); RETURN NEW; END';
    CREATE TRIGGER noted BEFORE INSERT ON model FOR EACH ROW EXECUTE FUNCTION note()";

/// Writes rising numbers, and returns the rows that must be left.
async fn write(table: Table, seed: u64, stop: CancellationToken) -> BTreeMap<i64, i64> {
    let (mut random, mut model) = (SmallRng::seed_from_u64(seed), BTreeMap::new());
    for number in (1..).take_while(|_| !stop.is_cancelled()) {
        let among = if random.random() { HOT_KEYS } else { KEYS };
        let key = random.random_range(1..=among);
        if random.random_bool(0.3) {
            table.delete(key.to_string()).await.expect("deleted");
            model.remove(&key);
        } else {
            table.put(key.to_string(), format!(r#"{{"n": {number}}}"#)).await.expect("written");
            model.insert(key, number);
        }
        tokio::time::sleep(PAUSE).await;
    }
    model
}

impl Shop {
    async fn set(&self, key: i64, number: i64) {
        self.put("model", &key.to_string(), &format!(r#"{{"n": {number}}}"#)).await;
    }

    async fn until_shown(&self, query: &str, expected: i64) {
        eventually(query, || async {
            let found = self.shown(query).await;
            if found == expected.to_string() { Ok(()) } else { Err(found) }
        })
        .await;
    }

    /// Writes a row, and waits for its commit.
    async fn deliver(&self, key: i64, number: i64) {
        self.set(key, number).await;
        self.until_shown(&format!("SELECT n FROM model WHERE id = {key}"), number).await;
    }

    /// Freezes the runner `first` in a transaction that writes this number to key 0.
    async fn freeze_with_locks(&self, number: i64) {
        let mut blocker = self.server.session().await;
        blocker.sql("BEGIN; SELECT n FROM model WHERE id = 0 FOR UPDATE").await;
        self.set(0, number).await;
        let waiting = self.either(
            "SELECT count(*) FROM information_schema.innodb_trx WHERE trx_state = 'LOCK WAIT'",
            "SELECT count(*) FROM pg_locks WHERE NOT granted",
        );
        self.until_shown(waiting, 1).await;
        self.site.signal("first", Signal::STOP);
        blocker.sql("ROLLBACK").await;
    }
}

pub async fn run(engine: Engine, rounds: i64) {
    let Some(mut shop) = Shop::start(engine, &["checked", "model"]).await else { return };
    shop.server.sql(TABLES).await;
    shop.server.sql(shop.either(MYSQL_TRIGGER, POSTGRES_TRIGGER)).await;
    let stop = CancellationToken::new();
    let writer = tokio::spawn(write(shop.table("model"), rounds.unsigned_abs(), stop.clone()));
    shop.site.create(&plain("model")).ok();
    for number in (0..rounds).map(|round| 10 * round) {
        shop.deliver(0, number + 1).await;
        shop.server.restart().await;
        shop.set(-1, -1).await;
        shop.assert_letters("model", &[("-1", "constraint")]).await;

        shop.freeze_with_locks(number + 2).await;
        shop.site.start_runner("second").await;
        shop.deliver(0, number + 3).await;
        shop.site.signal("first", Signal::CONT);

        // The runner dies just after a commit that has removed a dead letter.
        shop.set(-2, -1).await;
        shop.deliver(-1, number + 1).await;
        shop.site.end_runner("second", Signal::KILL);
        shop.assert_letters("model", &[("-2", "constraint")]).await;
        assert_eq!(shop.server.value("SELECT n FROM model WHERE id = 0").await, (number + 3).to_string());
        shop.deliver(-2, number + 1).await;
        assert_eq!(shop.verify("model"), [0; 3], "{engine:?}: changes on their way are no differences");
    }
    stop.cancel();
    let expected: Vec<String> = writer.await.expect("no panic").iter().map(|(id, n)| format!("{id},{n}")).collect();
    shop.assert_letters("model", &[]).await;
    assert_eq!(shop.shown("SELECT id, n FROM model WHERE id > 0 ORDER BY id").await, expected.join(" "), "{engine:?}");
    let mut newest = BTreeMap::new();
    for row in shop.server.query("SELECT id, n FROM journal ORDER BY number").await {
        let number: i64 = row[1].parse().expect("a number");
        assert!(newest.insert(row[0].clone(), number) < Some(number), "{engine:?}: {row:?} repeats or goes back");
    }
    assert!(newest.len() > expected.len(), "the journal has every key");
}
