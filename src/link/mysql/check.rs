//! Checks the settings and the rights that a link needs. Each problem ends with the lines that correct it.

use std::collections::BTreeMap;

use mysql_async::Conn;
use mysql_async::prelude::Queryable;

use super::binlog::may_read;
use super::catalog::Catalog;
use super::connect::{failure, is_denied, within};
use super::filters::Filters;
use super::gtid::Flavor;
use super::server::Server;
use super::session::{QUERY_TIMEOUT, rows, texts};
use crate::context::Failure;

const VARIABLES: &str = "SHOW GLOBAL VARIABLES WHERE Variable_name IN ('log_bin', 'binlog_format', 'binlog_row_image', \
    'binlog_row_metadata', 'binlog_row_value_options', 'gtid_mode', 'gtid_slave_pos', 'log_slave_updates', \
    'log_replica_updates', 'wsrep_on')";
const REQUIRED: [(&str, &str); 4] = [
    ("binlog_format", "ROW"),
    ("binlog_row_image", "FULL"),
    ("binlog_row_metadata", "FULL"),
    ("binlog_row_value_options", ""),
];
/// MySQL changes `gtid_mode` only by one step at a time.
const GTID_MODES: [&str; 4] = ["OFF", "OFF_PERMISSIVE", "ON_PERMISSIVE", "ON"];
const HOSTED: &str = "on a hosted server, set these values in its parameter group or its flags instead";
const CONFIGURE: &str = "add this line under [mysqld] in its configuration, and restart it";

/// Stops the link with all problems of the server and its tables.
pub async fn check(server: &Server, catalog: &Catalog, conn: &mut Conn) -> Result<(), Failure> {
    let variables = rows(conn, VARIABLES).await?.into_iter().map(|[name, value]| (name, value)).collect();
    let mut problems = settings(server.flavor, &variables);

    let mut has_rights = may_read(server).await?;
    match within(QUERY_TIMEOUT, conn.query_first(server.log_query())).await? {
        Ok(status) => *catalog.filters.lock() = Filters::new(status.as_ref().map(texts).unwrap_or_default()),
        Err(error) if is_denied(&error) => has_rights = false,
        Err(error) => return Err(failure(error)),
    }
    if !has_rights {
        let grant = format!("GRANT REPLICATION SLAVE, REPLICATION CLIENT ON *.* TO {};", catalog.account);
        problems.push(format!("the user may not read the binary log: run\n{grant}"));
    }
    catalog.warn("filters", Vec::from_iter(catalog.filters.lock().warning()));

    match catalog.refresh().await {
        Err(failure) if failure.stops => problems.push(failure.text),
        other => other?,
    }
    if problems.is_empty() { Ok(()) } else { Err(Failure::stop(problems.join("\n"))) }
}

fn settings(flavor: Flavor, variables: &BTreeMap<String, String>) -> Vec<String> {
    let value = |name: &str| variables.get(name).map_or("", String::as_str);
    let mut problems = Vec::new();
    if value("log_bin") != "ON" {
        problems.push(format!("the server writes no binary log: {CONFIGURE}\nlog_bin = binlog"));
    }

    let may_replicate = flavor == Flavor::Mysql || !value("gtid_slave_pos").is_empty() || value("wsrep_on") == "ON";
    // The name of the variable depends on the server's flavor and version.
    let updates = if value("log_replica_updates").is_empty() { "log_slave_updates" } else { "log_replica_updates" };
    if may_replicate && value(updates) != "ON" {
        problems.push(format!("the server does not log the changes that it replicates: {CONFIGURE}\n{updates} = ON"));
    }

    let set = flavor.set_statement();
    let keep = if flavor == Flavor::Mariadb { " add it to the server's configuration," } else { "" };
    let wrong = REQUIRED.iter().filter(|(name, required)| value(name) != *required);
    let lines = wrong.map(|(name, required)| format!("{set} {name} = '{required}';")).collect::<Vec<_>>().join("\n");
    if !lines.is_empty() {
        problems.push(format!(
            "the binary log lacks complete rows: run this,{keep} and reconnect the writers; {HOSTED}\n{lines}"
        ));
    }

    if flavor == Flavor::Mysql && value("gtid_mode") != "ON" {
        problems.push(gtid_steps(value("gtid_mode")));
    }
    problems
}

/// The steps that turn GTIDs on without failing a write of the application.
fn gtid_steps(mode: &str) -> String {
    let mut lines = vec![
        format!("GTIDs are off: run each statement on the server and all its replicas before the next one; {HOSTED}"),
        "SET PERSIST enforce_gtid_consistency = WARN;".into(),
        "-- let the application run, and correct each statement that the error log warns of, because it would fail"
            .into(),
        "SET PERSIST enforce_gtid_consistency = ON;".into(),
    ];

    for next in GTID_MODES.iter().skip_while(|other| **other != mode).skip(1) {
        if *next == "ON" {
            let wait = "-- wait until the status Ongoing_anonymous_transaction_count is 0 on each server, and then until \
                        the replicas have caught up";
            lines.push(wait.into());
        }
        lines.push(format!("SET PERSIST gtid_mode = {next};"));
    }
    lines.join("\n")
}
