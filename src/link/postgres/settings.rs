//! Checks the settings of a server.

use serde::Deserialize;

use super::errors::Error;
use super::problems::Problems;
use super::session::PostgresSession;

/// The oldest major version whose `pgoutput` sends markers.
pub const VERSION_MIN: u32 = 14;

/// The settings of a server that matter to a link.
#[derive(Deserialize)]
pub struct ServerSettings {
    /// The major version, such as 16.
    pub version: u32,
    /// Whether the server is a standby.
    pub is_standby: bool,
    /// Whether the link has created its slot.
    pub has_slot: bool,
    is_logical: bool,
    limits_slots: bool,
    standby_names: String,
    slots_max: u32,
    other_slots: u32,
}

impl ServerSettings {
    /// Reads them for the link with this slot.
    pub async fn load(session: &mut PostgresSession, slot: &str) -> Result<ServerSettings, Error> {
        let sql = "SELECT json_build_object(
            'version', current_setting('server_version_num')::int / 10000, 'is_standby', pg_is_in_recovery(),
            'is_logical', current_setting('wal_level') = 'logical',
            'limits_slots', (current_setting('max_slot_wal_keep_size', true) <> '-1') IS TRUE,
            'standby_names', current_setting('synchronous_standby_names'),
            'slots_max', current_setting('max_replication_slots')::int,
            'has_slot', EXISTS(SELECT FROM pg_replication_slots WHERE slot_name = $1),
            'other_slots', (SELECT count(*) FROM pg_replication_slots WHERE slot_name <> $1))";
        session.query(sql, &[slot]).await
    }

    /// Adds each setting that prevents a link, with the statements that correct it.
    pub fn check(&self, problems: &mut Problems) {
        if !self.is_logical {
            let cause = "the log has no rows; run this and restart the server";
            problems.correct(cause, "ALTER SYSTEM SET wal_level = logical".into());
        }
        if self.other_slots >= self.slots_max {
            let cause = "no replication slot is free; drop an unused one, or run this and restart the server";
            let slots = self.slots_max.saturating_add(10);
            problems.correct(cause, format!("ALTER SYSTEM SET max_replication_slots = {slots}"));
        }
        if !self.limits_slots {
            let cause = "a stopped link would fill the server's disk; set a limit that fits the disk";
            problems.correct(cause, "ALTER SYSTEM SET max_slot_wal_keep_size = '10GB'".into());
            problems.correct(cause, "SELECT pg_reload_conf()".into());
        }
        if self.standby_names.contains('*') {
            let text = "the link would count as a synchronous standby: replace the `*` in synchronous_standby_names \
                        with the names of the standbys";
            problems.refuse(text.into());
        }
    }
}
