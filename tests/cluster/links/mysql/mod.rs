//! The types, the checks and the traps of MariaDB as a source. The module `long` adds slow cases and MySQL.

mod checks;
mod fixture;
mod keys;
mod positions;
mod statements;
mod types;

use self::fixture::Fixture;
use super::servers::Engine;

async fn rows(engine: Engine) {
    let Some(fixture) = Fixture::start(engine, &["types", "keys"], &[], false).await else { return };
    types::copy_and_log_give_the_expected_bytes(&fixture).await;
    keys::chunks_and_lookups_find_each_row_once(&fixture).await;
}

async fn traps(engine: Engine) {
    let Some(fixture) = Fixture::linked(engine).await else { return };
    statements::only_committed_rows_arrive(&fixture).await;
    statements::statements_start_sweeps(&fixture).await;
    statements::incomplete_rows_stop_the_link(&fixture).await;
    positions::unusual_gtids_resume(&fixture).await;
    positions::a_lost_log_stops_the_link(&fixture).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice databases"]
async fn all_types_and_keys_arrive_exactly() {
    rows(Engine::Mariadb).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice databases"]
async fn no_trap_of_the_log_gives_wrong_rows() {
    traps(Engine::Mariadb).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice databases"]
async fn the_check_names_each_problem_and_its_correction() {
    checks::run(Engine::Mariadb).await;
}

mod long {
    use super::*;

    #[tokio::test(flavor = "multi_thread")]
    #[ignore = "long"]
    async fn all_types_and_keys_of_mysql_arrive_exactly() {
        rows(Engine::Mysql).await;
    }

    #[tokio::test(flavor = "multi_thread")]
    #[ignore = "long"]
    async fn no_trap_of_the_log_of_mysql_gives_wrong_rows() {
        traps(Engine::Mysql).await;
    }

    #[tokio::test(flavor = "multi_thread")]
    #[ignore = "long"]
    async fn the_check_names_each_problem_of_mysql() {
        checks::run(Engine::Mysql).await;
    }

    #[tokio::test(flavor = "multi_thread")]
    #[ignore = "slice databases"]
    async fn a_link_follows_a_failover() {
        positions::failover(Engine::Mariadb).await;
    }

    #[tokio::test(flavor = "multi_thread")]
    #[ignore = "long"]
    async fn a_link_follows_a_failover_of_mysql() {
        positions::failover(Engine::Mysql).await;
    }

    #[tokio::test(flavor = "multi_thread")]
    #[ignore = "slice databases"]
    async fn large_transactions_resume_in_their_middle() {
        positions::large_transactions(Engine::Mariadb).await;
    }

    #[tokio::test(flavor = "multi_thread")]
    #[ignore = "long"]
    async fn large_transactions_of_mysql_resume_in_their_middle() {
        positions::large_transactions(Engine::Mysql).await;
    }
}
