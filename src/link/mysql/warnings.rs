//! Finds the settings and states of a server with which a link works, but not as well as its operator may expect.

use std::collections::BTreeMap;
use std::time::Duration;

use super::catalog::Catalog;
use super::gtid::Flavor;
use super::server::{Server, version_numbers};
use crate::context::Failure;
use crate::source::loose_keys_warning;

const VARIABLES: &str = "SHOW GLOBAL VARIABLES WHERE Variable_name IN ('sync_binlog', 'binlog_expire_logs_seconds', \
    'expire_logs_days', 'binlog_expire_logs_auto_purge', 'read_only', 'gtid_slave_pos', 'gtid_binlog_pos', \
    'innodb_flush_log_at_trx_commit')";
/// The settings with which each commit waits for the disk.
const DURABLE: [(&str, &[&str]); 2] = [("sync_binlog", &["1"]), ("innodb_flush_log_at_trx_commit", &["1", "3"])];
/// A shorter retention of the log gets a warning. The warning proposes the longer one.
const RETENTION_MIN: Duration = Duration::from_secs(86_400);
const RETENTION_PROPOSED: Duration = Duration::from_secs(7 * 86_400);
/// The first release of MySQL that has `SHOW REPLICA STATUS`.
const REPLICA_STATUS_SINCE: [u16; 3] = [8, 0, 22];
/// The places of `Replica_IO_Running` and `Replica_SQL_Running` in that status.
const THREAD_COLUMNS: [usize; 2] = [10, 11];

/// Values by their names.
struct Values(BTreeMap<String, String>);

impl Values {
    async fn read(server: &Server, query: &str) -> Result<Values, Failure> {
        Ok(Values(server.rows(query).await?.into_iter().map(|[name, value]| (name, value)).collect()))
    }

    fn text(&self, name: &str) -> &str {
        self.0.get(name).map_or("", String::as_str)
    }

    fn number(&self, name: &str) -> f64 {
        self.text(name).parse().unwrap_or(0.0)
    }
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Replication {
    None,
    Running,
    Stopped,
}

/// Replaces the warnings about a server.
pub async fn refresh(server: &Server, catalog: &Catalog) -> Result<(), Failure> {
    let variables = Values::read(server, VARIABLES).await?;
    let replication = replication(server, &variables).await?;
    let mut warnings = Vec::new();

    let seconds = variables.number("binlog_expire_logs_seconds").max(86_400.0 * variables.number("expire_logs_days"));
    if seconds > 0.0
        && seconds < RETENTION_MIN.as_secs_f64()
        && variables.text("binlog_expire_logs_auto_purge") != "OFF"
    {
        let setting = match variables.text("binlog_expire_logs_seconds") {
            "" => format!("expire_logs_days = {}", RETENTION_PROPOSED.as_secs() / 86_400),
            _ => format!("binlog_expire_logs_seconds = {}", RETENTION_PROPOSED.as_secs()),
        };
        warnings.push(format!(
            "the server keeps its binary log for only {seconds:.0} s, and a link that is down for longer must copy all \
             tables again: if the disk has enough space, run\n{} {setting};",
            server.flavor.set_statement()
        ));
    }

    // This is MariaDB's default, so the status of a running link does not repeat it.
    if catalog.scope.context.is_check() {
        warnings.extend(durability(server, &variables));
    }

    if replication == Replication::Stopped {
        let text = "the server seems to be a replica whose replication is stopped, and the source age does not include its \
                    lag: start the replication, or connect to the primary";
        warnings.push(text.into());
    }
    if let Some(column) = virtual_column(catalog).filter(|_| replication != Replication::None) {
        warnings.push(format!(
            "a replica can log wrong values for the virtual column {column}, so the link looks up each replicated row of \
             such a table: exclude the virtual columns, or connect to the primary"
        ));
    }
    warnings.extend(loose_keys_warning(loose_keys(catalog).into_iter()));
    catalog.warn("settings", warnings);
    Ok(())
}

fn durability(server: &Server, variables: &Values) -> Option<String> {
    let weak = DURABLE.iter().filter(|(name, values)| !values.contains(&variables.text(name)));
    let lines: Vec<String> = weak.map(|(name, _)| format!("{} {name} = 1;", server.flavor.set_statement())).collect();
    (!lines.is_empty()).then(|| {
        format!(
            "a loss of power can remove commits from the binary log, and the link may then need `trivet link \
             sweep`: if commits may wait for the disk, run\n{}",
            lines.join("\n")
        )
    })
}

async fn replication(server: &Server, variables: &Values) -> Result<Replication, Failure> {
    if server.flavor == Flavor::Mysql {
        let subject = if version_numbers(&server.release) >= REPLICA_STATUS_SINCE { "REPLICA" } else { "SLAVE" };
        let channels: Vec<[String; 12]> = server.rows(&format!("SHOW {subject} STATUS")).await?;
        let runs = |channel: &[String; 12]| THREAD_COLUMNS.iter().all(|&column| channel[column] == "Yes");
        return Ok(match channels.iter().all(runs) {
            _ if channels.is_empty() => Replication::None,
            true => Replication::Running,
            false => Replication::Stopped,
        });
    }

    // MariaDB shows its channels only with a further right. `Slave_running` describes the channel without a name.
    let status = Values::read(server, "SHOW GLOBAL STATUS LIKE 'Slave%'").await?;
    let has_named_channel = status.number("Slaves_running") > 0.0 && status.number("Slave_heartbeat_period") <= 0.0;
    let replicated = variables.text("gtid_slave_pos");
    let is_promoted = variables.text("read_only") == "OFF" && replicated != variables.text("gtid_binlog_pos");
    Ok(match status.text("Slave_running") == "ON" || has_named_channel {
        true => Replication::Running,
        false if replicated.is_empty() || is_promoted => Replication::None,
        false => Replication::Stopped,
    })
}

/// The columns of keys in which different texts can be equal, each with its table.
fn loose_keys(catalog: &Catalog) -> Vec<String> {
    let mut columns = Vec::new();
    for (index, name) in catalog.scope.tables.iter().enumerate() {
        let Some(table) = catalog.table(index) else { continue };
        columns.extend(table.loose_key_columns().map(|column| format!("{name}.{}", column.name)));
    }
    columns
}

/// The first virtual column that the link copies, with its table.
fn virtual_column(catalog: &Catalog) -> Option<String> {
    catalog.scope.tables.iter().enumerate().find_map(|(index, name)| {
        let table = catalog.table(index)?;
        let column = table.columns.iter().find(|column| column.is_virtual && column.is_needed)?;
        Some(format!("'{}' of {name}", column.name))
    })
}
