//! The promises that hold for every database as a source, tested with two real servers of each engine.

mod cuts;
mod faults;
mod lifecycle;
mod migrations;
mod rows;
mod schema;
mod shop;
mod sweeps;
mod writers;

use futures::FutureExt;

use self::shop::{Shop, together};
use super::servers::Engine;

/// Runs all cases at once, each with a link and tables of its own.
async fn run_cases(engine: Engine) {
    let names = ["moves", "twice", "keys", "letters", "stops", "verify", "regular", "vanishes", "refused", "dropped"];
    let Some(shop) = Shop::start(1, &[engine], &names).await else { return };
    let case = |name| shop.cases(name).remove(0);
    together([
        rows::rows_move_and_collide(case("moves")).boxed(),
        rows::two_rows_with_one_key_stop_their_table(case("twice")).boxed(),
        rows::keys_change_and_tables_are_truncated(case("keys")).boxed(),
        rows::bad_rows_are_dead_letters(case("letters")).boxed(),
        rows::a_bad_row_stops_a_strict_link(case("stops")).boxed(),
        sweeps::verify_finds_exactly_the_unlogged_changes(case("verify")).boxed(),
        sweeps::regular_sweeps_repair(case("regular")).boxed(),
        lifecycle::a_vanished_table_keeps_its_rows_until_it_is_back(case("vanishes")).boxed(),
        lifecycle::a_link_that_would_lose_rows_does_not_start(case("refused")).boxed(),
        lifecycle::a_new_link_continues_a_dropped_one(case("dropped")).boxed(),
    ]);
    shop.assert_hides_secrets("letters");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice databases"]
async fn mariadb_keeps_the_promises_of_a_source() {
    run_cases(Engine::Mariadb).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice databases"]
async fn postgres_keeps_the_promises_of_a_source() {
    run_cases(Engine::Postgres).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice databases"]
async fn each_change_takes_effect_once_under_faults() {
    faults::run_seed(&[Engine::Mariadb, Engine::Postgres], 0).await;
}

mod long {
    use super::{Engine, faults, run_cases};
    use crate::harness::rounds;

    #[tokio::test(flavor = "multi_thread")]
    #[ignore = "long"]
    async fn mysql_keeps_the_promises_of_a_source() {
        run_cases(Engine::Mysql).await;
    }

    #[tokio::test(flavor = "multi_thread")]
    #[ignore = "long"]
    async fn each_change_takes_effect_once_with_mysql_and_more_seeds() {
        for seed in 1..=rounds(3) {
            faults::run_seed(&[Engine::Mariadb, Engine::Mysql, Engine::Postgres], seed.into()).await;
        }
    }
}
