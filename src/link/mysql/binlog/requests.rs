//! Connects as a replica, and builds the requests for the log.

use bytes::BufMut;
use trivet_base::runtime::random_u64;

use super::wire::ReplicaConnection;
use crate::context::Failure;
use crate::mysql::connect::{CONNECT_TIMEOUT, code, failure, is_denied, within};
use crate::mysql::server::{Server, identity_query};
use crate::mysql::session::{QUERY_TIMEOUT, answer};

/// A heartbeat each second, no checksum before the first file, MariaDB's own events, and an hour for a slow runner.
const SETTINGS: &str = "SET @master_heartbeat_period = 1000000000, @source_heartbeat_period = 1000000000, \
    @master_binlog_checksum = 'NONE', @source_binlog_checksum = 'NONE', @mariadb_slave_capability = 4, \
    net_write_timeout = 3600";
const COM_BINLOG_DUMP: u8 = 0x12;
const COM_BINLOG_DUMP_GTID: u8 = 0x1e;
/// The offset of the first event of a file.
const FIRST_OFFSET: u32 = 4;
/// The error for a log that the server cannot send.
pub const LOG_UNAVAILABLE: u16 = 1236;

/// Whether the user may read the log. Roles hide rights from queries, so this requests a file that does not exist.
pub async fn may_read(server: &Server) -> Result<bool, Failure> {
    let mut wire = connect(server).await?;
    answer(wire.command(&dump_file("trivet-link-check"))).await?;
    match within(QUERY_TIMEOUT, wire.receive()).await? {
        Err(error) if code(&error).is_none() => Err(failure(error)),
        outcome => Ok(!outcome.as_ref().is_err_and(is_denied)),
    }
}

/// Opens a connection for one request.
pub async fn connect(server: &Server) -> Result<ReplicaConnection, Failure> {
    let database = &server.database;
    let secrets = database.files.load().await.map_err(Failure::restart)?;
    let tls =
        if database.uses_tls { Some(database.connector(&secrets).await.map_err(Failure::restart)?) } else { None };
    let password = secrets.password.unwrap_or_default();

    let mut wire =
        within(CONNECT_TIMEOUT, ReplicaConnection::open(database, &password, tls)).await?.map_err(failure)?;
    server.recognize(&answer(wire.query(identity_query(server.flavor))).await?)?;
    answer(wire.query(SETTINGS)).await?;
    Ok(wire)
}

/// The server ends the connection of a replica when another one has its id. Operators choose small ids.
fn replica_id() -> u32 {
    random_u64() as u32 | (1 << 31)
}

/// The request for the log from the start of a file.
pub fn dump_file(name: &str) -> Vec<u8> {
    let mut out = vec![COM_BINLOG_DUMP];
    out.put_u32_le(FIRST_OFFSET);
    out.put_u16_le(0);
    out.put_u32_le(replica_id());
    out.put_slice(name.as_bytes());
    out
}

/// MySQL's request for all transactions but these.
pub fn dump_after(gtids: &[u8]) -> Vec<u8> {
    let mut out = vec![COM_BINLOG_DUMP_GTID];
    let flags = 0;
    let name_bytes = 0;
    out.put_u16_le(flags);
    out.put_u32_le(replica_id());
    out.put_u32_le(name_bytes);
    out.put_u64_le(FIRST_OFFSET.into());
    out.put_u32_le(gtids.len() as u32);
    out.put_slice(gtids);
    out
}
