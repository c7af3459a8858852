//! Checks the settings and the rights that a link needs. Each problem ends with the lines that correct it.

use std::collections::{BTreeMap, BTreeSet};

use mysql_async::Conn;
use mysql_async::prelude::Queryable;

use super::binlog::may_read;
use super::catalog::{Catalog, CreateStatement};
use super::connect::{failure, is_denied, quoted, within};
use super::filters::Filters;
use super::gtid::Flavor;
use super::server::Server;
use super::session::{QUERY_TIMEOUT, rows, texts};
use crate::connections::Database;
use crate::context::Failure;
use crate::source::{Correction, Scope};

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
    let mut problems: Vec<String> = server_problems(server, catalog, conn).await?.into_iter().map(text_of).collect();
    match catalog.refresh().await {
        Err(failure) if failure.stops => problems.push(failure.text),
        other => other?,
    }
    if problems.is_empty() { Ok(()) } else { Err(Failure::stop(problems.join("\n"))) }
}

/// What the settings and the user's rights lack, for a script. It changes nothing.
///
/// The corrections of tables rewrite them, so a script has none.
pub async fn corrections(database: &Database, scope: Scope) -> Result<Vec<Correction>, Failure> {
    let server = Server::open(database).await?;
    let catalog = Catalog::open(&server, scope).await?;
    let mut corrections = server_problems(&server, &catalog, &mut server.session().await?).await?;

    let mut grants = BTreeSet::new();
    for table in catalog.scope.tables.iter() {
        if matches!(catalog.create_statement(table).await?, CreateStatement::Denied) {
            grants.insert(format!("GRANT SELECT ON {}.* TO {}", quoted(&table.schema), catalog.account));
        }
    }
    if !grants.is_empty() {
        let cause = "the user may not read the tables".to_owned();
        corrections.push(Correction { cause, statements: grants.into_iter().collect() });
    }
    Ok(corrections)
}

fn text_of(Correction { cause, statements }: Correction) -> String {
    statements.iter().fold(cause, |text, statement| format!("{text}\n{statement};"))
}

/// Checks the settings and the right to read the log. Gives the catalog the filters of the log.
async fn server_problems(server: &Server, catalog: &Catalog, conn: &mut Conn) -> Result<Vec<Correction>, Failure> {
    let variables = rows(conn, VARIABLES).await?.into_iter().map(|[name, value]| (name, value)).collect();
    let mut problems = settings(server.flavor, &variables);

    let mut has_rights = may_read(server).await?;
    match within(QUERY_TIMEOUT, conn.query_first(server.log_query())).await? {
        Ok(status) => *catalog.filters.lock() = Filters::new(status.as_ref().map(texts).unwrap_or_default()),
        Err(error) if is_denied(&error) => has_rights = false,
        Err(error) => return Err(failure(error)),
    }
    if !has_rights {
        let grant = format!("GRANT REPLICATION SLAVE, REPLICATION CLIENT ON *.* TO {}", catalog.account);
        let cause = "the user may not read the binary log: run".to_owned();
        problems.push(Correction { cause, statements: vec![grant] });
    }
    catalog.warn("filters", Vec::from_iter(catalog.filters.lock().warning()));
    Ok(problems)
}

fn settings(flavor: Flavor, variables: &BTreeMap<String, String>) -> Vec<Correction> {
    let value = |name: &str| variables.get(name).map_or("", String::as_str);
    let by_hand = |cause: String| Correction { cause, statements: Vec::new() };
    let mut problems = Vec::new();
    if value("log_bin") != "ON" {
        problems.push(by_hand(format!("the server writes no binary log: {CONFIGURE}\nlog_bin = binlog")));
    }

    let may_replicate = flavor == Flavor::Mysql || !value("gtid_slave_pos").is_empty() || value("wsrep_on") == "ON";
    // The name of the variable depends on the server's flavor and version.
    let updates = if value("log_replica_updates").is_empty() { "log_slave_updates" } else { "log_replica_updates" };
    if may_replicate && value(updates) != "ON" {
        let cause = format!("the server does not log the changes that it replicates: {CONFIGURE}\n{updates} = ON");
        problems.push(by_hand(cause));
    }

    let set = flavor.set_statement();
    let keep = if flavor == Flavor::Mariadb { " add it to the server's configuration," } else { "" };
    let wrong = REQUIRED.iter().filter(|(name, required)| value(name) != *required);
    let statements: Vec<String> = wrong.map(|(name, required)| format!("{set} {name} = '{required}'")).collect();
    if !statements.is_empty() {
        let cause = format!("the binary log lacks complete rows: run this,{keep} and reconnect the writers; {HOSTED}");
        problems.push(Correction { cause, statements });
    }

    // These steps have waits between them. Without the waits, writes of the application can fail.
    if flavor == Flavor::Mysql && value("gtid_mode") != "ON" {
        problems.push(by_hand(gtid_steps(value("gtid_mode"))));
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
