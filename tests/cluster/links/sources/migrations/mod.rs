//! Migrations under a joined view. Each table of a link has its own state, and no page shows a partial order.

mod additions;
mod case;
mod comparisons;
mod deployment;
mod first_cuts;
mod gate;
mod held_cuts;
mod held_tables;
mod listed_columns;
mod purges;
mod used_columns;

use futures::FutureExt;

use self::deployment::{Deployment, Setup};
use super::shop::together;
use crate::links::servers::Engine;

/// Runs a test with each engine.
macro_rules! on_each_engine {
    ($test:ident) => {
        mod $test {
            use super::Engine;

            #[tokio::test(flavor = "multi_thread")]
            #[ignore = "slice migrations"]
            async fn mariadb() {
                super::$test(Engine::Mariadb).await;
            }

            #[tokio::test(flavor = "multi_thread")]
            #[ignore = "slice migrations"]
            async fn postgres() {
                super::$test(Engine::Postgres).await;
            }

            #[tokio::test(flavor = "multi_thread")]
            #[ignore = "slice migrations"]
            async fn mysql() {
                super::$test(Engine::Mysql).await;
            }
        }
    };
}

on_each_engine!(a_link_copies_only_its_listed_columns);
async fn a_link_copies_only_its_listed_columns(engine: Engine) {
    let names = ["others", "paused", "altered", "absent", "removed"];
    let Some(it) = Deployment::start(engine, Setup::ListedColumns, &names).await else { return };
    together([
        listed_columns::other_columns_cause_no_read(it.case("others")).boxed(),
        listed_columns::other_columns_cause_no_read_after_a_pause(it.case("paused")).boxed(),
        listed_columns::the_list_changes_without_a_copy(it.case("altered")).boxed(),
        listed_columns::a_removed_column_stays_while_a_view_uses_it(it.case("removed")).boxed(),
        listed_columns::an_absent_column_stops_the_link_until_it_is_added(it.case("absent")).boxed(),
    ]);
}

on_each_engine!(additive_migrations_cost_no_freshness);
async fn additive_migrations_cost_no_freshness(engine: Engine) {
    let names = ["additive", "filled", "paused", "killed"];
    let Some(mut it) = Deployment::start(engine, Setup::SharedPublication, &names).await else { return };
    together([
        additions::additive_migrations_copy_nothing(it.case("additive")).boxed(),
        additions::orders_arrive_while_a_column_is_filled_in(it.case("filled")).boxed(),
        additions::a_column_from_a_pause_is_filled_in(it.case("paused")).boxed(),
    ]);
    additions::the_next_runner_fills_in_a_column(&mut it, "killed").await;
}

on_each_engine!(views_keep_their_cut_while_a_table_is_copied);
async fn views_keep_their_cut_while_a_table_is_copied(engine: Engine) {
    let names = ["copied", "overlap", "nested"];
    let Some(it) = Deployment::start(engine, Setup::OwnPublications, &names).await else { return };
    together([
        held_cuts::a_copy_holds_the_cut(it.case("copied")).boxed(),
        held_cuts::overlapping_copies_hold_the_cut(it.case("overlap"), "items").boxed(),
        held_cuts::overlapping_copies_hold_the_cut(it.case("nested"), "orders").boxed(),
    ]);
}

on_each_engine!(views_without_a_cut_show_no_part_of_a_copy);
async fn views_without_a_cut_show_no_part_of_a_copy(engine: Engine) {
    let Some(it) = Deployment::start(engine, Setup::SharedPublication, &["held", "first"]).await else { return };
    first_cuts::a_first_join_waits_for_a_held_table(it.case("held")).await;
    first_cuts::a_first_view_waits_for_a_later_copy(it.case("first")).await;
    first_cuts::views_show_no_part_of_the_first_copy(it.case("first")).await;
    first_cuts::a_view_shows_no_part_of_an_added_table(it.case("first")).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice migrations"]
async fn a_view_stays_whole_and_fresh_under_unbroken_cascades() {
    for engine in [Engine::Mariadb, Engine::Mysql] {
        let Some(it) = Deployment::start(engine, Setup::SharedPublication, &["purged"]).await else { continue };
        purges::unbroken_cascades_leave_no_orphan(it.case("purged")).await;
    }
}

on_each_engine!(a_table_that_breaks_holds_up_only_itself);
async fn a_table_that_breaks_holds_up_only_itself(engine: Engine) {
    let names = ["dropped", "renamed", "unsuitable", "locked"];
    let Some(it) = Deployment::start(engine, Setup::SharedPublication, &names).await else { return };
    together([
        held_tables::a_dropped_table_waits_and_the_others_are_verified(it.case("dropped")).boxed(),
        held_tables::a_renamed_key_column_holds_its_table(it.case("renamed")).boxed(),
        held_tables::an_unsuitable_table_waits(it.case("unsuitable")).boxed(),
        held_tables::a_locked_table_waits(it.case("locked")).boxed(),
    ]);
    it.site.has_problems(&[]).await;
}

on_each_engine!(a_table_that_joins_too_early_holds_up_only_itself);
async fn a_table_that_joins_too_early_holds_up_only_itself(engine: Engine) {
    let names = ["altered", "applied", "denied", "refused"];
    let Some(it) = Deployment::start(engine, Setup::SharedPublication, &names).await else { return };
    together([
        held_tables::a_table_waits_for_its_migration(it.case("altered"), "link alter").boxed(),
        held_tables::a_table_waits_for_its_migration(it.case("applied"), "apply").boxed(),
        held_tables::a_table_waits_for_its_right(it.case("denied")).boxed(),
        held_tables::a_new_link_with_a_missing_table_stops(it.case("refused")).boxed(),
    ]);
}

on_each_engine!(a_column_that_a_view_names_holds_its_table);
async fn a_column_that_a_view_names_holds_its_table(engine: Engine) {
    let names = ["back", "replaced", "paused", "plain", "killed"];
    let Some(mut it) = Deployment::start(engine, Setup::SharedPublication, &names).await else { return };
    together([
        used_columns::a_table_waits_until_its_column_is_back(it.case("back")).boxed(),
        used_columns::a_table_continues_when_its_view_takes_the_new_name(it.case("replaced")).boxed(),
        used_columns::a_column_that_is_dropped_in_a_pause_holds_its_table(it.case("paused")).boxed(),
        used_columns::a_view_without_cuts_holds_its_table_until_it_is_dropped(it.case("plain")).boxed(),
    ]);
    used_columns::each_runner_notices_the_missing_column(&mut it, "killed").await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice migrations"]
async fn rewrites_reloads_and_open_transactions_of_postgres_tear_no_order() {
    let names = ["rewritten", "reloaded", "open", "silent"];
    let Some(it) = Deployment::start(Engine::Postgres, Setup::OwnPublications, &names).await else { return };
    together([
        additions::rewrites_copy_nothing(it.case("rewritten")).boxed(),
        held_cuts::reloads_in_one_transaction_appear_whole(it.case("reloaded")).boxed(),
        held_cuts::changes_without_events_tear_no_order(it.case("silent")).boxed(),
        held_tables::an_open_transaction_holds_up_only_its_table(it.case("open")).boxed(),
    ]);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice migrations"]
async fn an_unlogged_restore_arrives_under_a_join_without_a_further_write() {
    for engine in [Engine::Mariadb, Engine::Mysql] {
        let Some(it) = Deployment::start(engine, Setup::SharedPublication, &["restored"]).await else { continue };
        held_cuts::an_unlogged_restore_arrives(it.case("restored")).await;
    }
}
