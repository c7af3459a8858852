//! The types, the checks and the traps of MariaDB as a source. The module `long` adds slow cases and MySQL.

mod cascades;
mod checks;
mod collations;
mod deep_cascades;
mod fixture;
mod histories;
mod keys;
mod migrations;
mod omissions;
mod positions;
mod statements;
mod types;
mod values;

use self::fixture::Fixture;
use super::servers::Engine;

async fn rows(engine: Engine) {
    let Some(fixture) = Fixture::start(engine, &["types", "keys"], &[], false).await else { return };
    types::copy_and_log_give_the_expected_bytes(&fixture).await;
    keys::chunks_and_lookups_find_each_row_once(&fixture).await;
}

async fn strange_values(engine: Engine) {
    let Some(fixture) = Fixture::start(engine, &["texts", "odd"], &[], false).await else { return };
    values::a_strange_value_keeps_its_row(&fixture).await;
    values::texts_and_keys_have_the_characters_of_select(&fixture).await;
}

async fn traps(engine: Engine) {
    let Some(fixture) = Fixture::linked(engine).await else { return };
    statements::only_committed_rows_arrive(&fixture).await;
    statements::harmless_statements_start_no_sweep(&fixture).await;
    statements::a_missing_table_only_delays_the_link(&fixture).await;
    statements::statements_start_sweeps(&fixture).await;
    statements::a_repaired_encoding_arrives_after_a_pause(&fixture).await;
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

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice databases"]
async fn strange_values_and_old_character_sets_keep_their_rows() {
    strange_values(Engine::Mariadb).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice databases"]
async fn cascades_reach_all_linked_descendants() {
    cascades::run(Engine::Mariadb).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice migrations"]
async fn deep_cascades_read_only_the_affected_rows() {
    deep_cascades::run(Engine::Mariadb, deep_cascades::Keys::Numbers).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice migrations"]
async fn deep_cascades_over_text_keys_read_only_the_affected_rows() {
    deep_cascades::run(Engine::Mariadb, deep_cascades::Keys::Texts).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice versions"]
async fn deep_cascades_of_mysql_read_only_the_affected_rows() {
    deep_cascades::run(Engine::Mysql, deep_cascades::Keys::Numbers).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice versions"]
async fn transactions_without_gtids_arrive() {
    positions::transactions_without_gtids().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice databases"]
async fn a_link_warns_of_keys_whose_collation_is_loose() {
    collations::run(Engine::Mariadb).await;
}

mod long {
    use super::*;

    #[tokio::test(flavor = "multi_thread")]
    #[ignore = "long"]
    async fn strange_values_and_old_character_sets_of_mysql_keep_their_rows() {
        strange_values(Engine::Mysql).await;
    }

    #[tokio::test(flavor = "multi_thread")]
    #[ignore = "long"]
    async fn cascades_of_mysql_reach_all_linked_descendants() {
        cascades::run(Engine::Mysql).await;
    }

    #[tokio::test(flavor = "multi_thread")]
    #[ignore = "slice databases"]
    async fn a_link_misses_no_write_of_a_switchover_and_resumes_after_local_ones() {
        histories::switchover().await;
    }

    #[tokio::test(flavor = "multi_thread")]
    #[ignore = "slice databases"]
    async fn a_link_notices_gtids_that_are_used_again_after_a_loss_of_power() {
        histories::loss_of_power().await;
    }

    #[tokio::test(flavor = "multi_thread")]
    #[ignore = "long"]
    async fn hundreds_of_former_servers_fit_into_a_position() {
        histories::many_former_servers().await;
    }

    #[tokio::test(flavor = "multi_thread")]
    #[ignore = "slice databases"]
    async fn virtual_columns_of_a_replica_have_the_values_of_select() {
        histories::virtual_columns_of_a_replica(Engine::Mariadb).await;
    }

    #[tokio::test(flavor = "multi_thread")]
    #[ignore = "long"]
    async fn virtual_columns_of_a_replica_of_mysql_have_the_values_of_select() {
        histories::virtual_columns_of_a_replica(Engine::Mysql).await;
    }

    #[tokio::test(flavor = "multi_thread")]
    #[ignore = "slice databases"]
    async fn monthly_tables_need_no_operator() {
        let Some(fixture) = Fixture::start(Engine::Mariadb, &["months"], &[], false).await else { return };
        statements::monthly_tables_come_and_go(&fixture).await;
    }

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

    #[tokio::test(flavor = "multi_thread")]
    #[ignore = "slice databases"]
    async fn a_link_waits_for_a_late_primary_key() {
        migrations::late_primary_key(Engine::Mariadb).await;
    }

    #[tokio::test(flavor = "multi_thread")]
    #[ignore = "slice databases"]
    async fn a_new_key_passes_the_rows_that_lack_its_column() {
        migrations::new_key_with_unread_rows(Engine::Mariadb).await;
    }

    #[tokio::test(flavor = "multi_thread")]
    #[ignore = "slice databases"]
    async fn unread_rows_reveal_no_column_under_its_former_name() {
        migrations::new_exclusion_with_unread_rows(Engine::Mariadb).await;
    }

    #[tokio::test(flavor = "multi_thread")]
    #[ignore = "slice databases"]
    async fn no_rename_reveals_an_excluded_column() {
        migrations::renamed_secrets(Engine::Mariadb).await;
    }

    #[tokio::test(flavor = "multi_thread")]
    #[ignore = "slice databases"]
    async fn statements_arrive_through_views_triggers_and_functions() {
        omissions::indirect_statements(Engine::Mariadb).await;
    }

    #[tokio::test(flavor = "multi_thread")]
    #[ignore = "slice databases"]
    async fn filtered_statements_arrive() {
        omissions::filtered_statements(Engine::Mariadb).await;
    }

    #[tokio::test(flavor = "multi_thread")]
    #[ignore = "slice databases"]
    async fn a_filtered_parent_neither_stops_a_link_nor_hides_a_cascade() {
        omissions::filtered_parent(Engine::Mariadb).await;
    }

    #[tokio::test(flavor = "multi_thread")]
    #[ignore = "slice databases"]
    async fn the_restore_of_an_unlogged_dump_arrives() {
        omissions::unlogged_dump(Engine::Mariadb).await;
    }

    #[tokio::test(flavor = "multi_thread")]
    #[ignore = "slice databases"]
    async fn bookkeeping_arrives_through_views_triggers_and_functions() {
        omissions::indirect_bookkeeping(Engine::Mariadb).await;
    }

    #[tokio::test(flavor = "multi_thread")]
    #[ignore = "slice databases"]
    async fn an_unread_rename_reveals_no_excluded_column() {
        migrations::unread_rename(Engine::Mariadb).await;
    }

    #[tokio::test(flavor = "multi_thread")]
    #[ignore = "slice databases"]
    async fn a_crash_hides_no_unread_commit() {
        omissions::crashes(Engine::Mariadb).await;
    }

    #[tokio::test(flavor = "multi_thread")]
    #[ignore = "long"]
    async fn migrations_of_mysql_need_no_sweep_and_reveal_no_column() {
        migrations::late_primary_key(Engine::Mysql).await;
        migrations::new_key_with_unread_rows(Engine::Mysql).await;
        migrations::new_exclusion_with_unread_rows(Engine::Mysql).await;
        migrations::renamed_secrets(Engine::Mysql).await;
    }

    #[tokio::test(flavor = "multi_thread")]
    #[ignore = "long"]
    async fn omissions_in_the_log_of_mysql_are_noticed() {
        omissions::indirect_statements(Engine::Mysql).await;
        omissions::filtered_statements(Engine::Mysql).await;
        omissions::filtered_parent(Engine::Mysql).await;
        omissions::unlogged_dump(Engine::Mysql).await;
        omissions::indirect_bookkeeping(Engine::Mysql).await;
        migrations::unread_rename(Engine::Mysql).await;
        omissions::crashes(Engine::Mysql).await;
    }

    #[tokio::test(flavor = "multi_thread")]
    #[ignore = "slice databases"]
    async fn a_failed_sweep_restarts_a_link_with_many_tables() {
        statements::failed_sweep_among_many_tables().await;
    }
}
