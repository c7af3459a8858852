//! Options for starting a replica, and the configuration of openraft that is derived from them.

use std::sync::Arc;
use std::time::Duration;

use openraft::{Config, SnapshotPolicy};
use trivet_base::runtime::planted::{self, Bug};
use trivet_base::types::{NodeId, ReplicaId, ShardId};

use super::error::GroupError;

/// Maximum number of entries in one append request. The log reader also stops at [`super::log::READ_BYTES_MAX`] bytes.
const APPEND_ENTRIES_MAX: u64 = 512;
/// Capacity of the queue of calls (messages from other replicas, proposals and reads) for a group's openraft core.
/// Callers wait while it is full.
const REQUESTS_MAX: u64 = 1_024;
/// Capacity of the queue of events for the same core: completed writes, responses of followers, timers.
const NOTIFICATIONS_MAX: u64 = 2_048;
/// Capacity of the queue of commands from the core to the group's state machine. It is small, so that the core waits
/// for a slow state machine.
const MACHINE_COMMANDS_MAX: u64 = 64;
/// Maximum number of proposals that openraft's core takes from its queue at once.
const PROPOSALS_PER_TURN: u64 = 256;
/// Delays before each retry when a replica is unreachable.
const BACKOFF: &str = "50ms 100ms 200ms ...1s";

/// The timers of a group. They must be equal on all its replicas.
///
/// After a message from its leader, a voter follows this leader for `election_max`. If no other message comes, it then
/// waits for a random time between `election_min` and `election_max` before it campaigns. So with the defaults, a
/// silent leader is replaced after 1.6 to 2 seconds, that is, after four missed heartbeats. A leader rejects writes
/// when no majority has responded for `election_max`, which is two and a half heartbeats.
///
/// The cost of idle groups grows with the number of heartbeats, so the intervals are long. If the process of a leader
/// has ended, its followers do not wait for these timers (`replicas::takeover`).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Timers {
    /// Interval between a leader's heartbeats.
    pub heartbeat: Duration,
    /// Shortest random wait of a voter before it campaigns. The wait begins when the voter stops following a silent
    /// leader.
    pub election_min: Duration,
    /// Longest random wait of a voter before it campaigns. Also how long a voter follows its leader after the leader's
    /// last message. During that time it votes for no other candidate.
    pub election_max: Duration,
}

impl Default for Timers {
    fn default() -> Timers {
        Timers {
            heartbeat: Duration::from_millis(400),
            election_min: Duration::from_millis(600),
            election_max: Duration::from_millis(1_000),
        }
    }
}

/// How much log a replica keeps.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LogBounds {
    /// If the log is larger than this number of bytes, applied entries are trimmed even if some members still need
    /// them.
    pub bytes_max: u64,
    /// Bytes of applied entries that such a trim keeps for lagging replicas. This should exceed what is written to the
    /// log while a snapshot of the shard is sent. Otherwise a lagging replica would need one snapshot after another.
    pub keep_bytes: u64,
    /// If the log is larger than this number of bytes, the entries that all members have are trimmed. The limit is
    /// small, so that entries are deleted before storage moves them from memory to files. Otherwise they cause half of
    /// the compaction work under a write load.
    pub held_bytes_max: u64,
    /// Bytes of entries that such a trim keeps, although all members have them.
    pub held_keep_bytes: u64,
}

impl Default for LogBounds {
    fn default() -> LogBounds {
        LogBounds { bytes_max: 32 << 20, keep_bytes: 16 << 20, held_bytes_max: 3 << 20, held_keep_bytes: 1 << 20 }
    }
}

/// Options for starting a replica.
#[derive(Clone, Debug)]
pub struct Options {
    /// The shard that the group replicates.
    pub shard: ShardId,
    /// Id of this replica. Replica ids are never reused.
    pub replica: ReplicaId,
    /// The node of this replica.
    pub node: NodeId,
    /// Heartbeat interval and election timeouts, equal on all replicas of the group.
    pub timers: Timers,
    /// When to trim the log, and how much of it to keep.
    pub log: LogBounds,
    /// Whether the state machine needs a snapshot before the first log entry. If so, the replica refuses entries until
    /// it has installed a snapshot.
    pub begins_with_snapshot: bool,
}

impl Options {
    /// Options with the default timers and log bounds.
    pub fn new(shard: ShardId, replica: ReplicaId, node: NodeId) -> Options {
        let timers = Timers::default();
        let log = LogBounds::default();
        Options { shard, replica, node, timers, log, begins_with_snapshot: false }
    }

    /// The configuration of openraft. Settings that safety depends on cannot be changed by options.
    pub(super) fn config(&self) -> Result<Arc<Config>, GroupError> {
        let millis = |duration: Duration| u64::try_from(duration.as_millis()).unwrap_or(u64::MAX);
        let Timers { heartbeat, election_min, election_max } = self.timers;
        let config = Config {
            cluster_name: self.shard.to_string(),
            heartbeat_interval: millis(heartbeat),
            // Append requests with entries also serve as heartbeats, so a busy group sends no others.
            heartbeat_min_interval: Some(millis(heartbeat) / 4),
            election_timeout_min: millis(election_min),
            election_timeout_max: millis(election_max),
            max_payload_entries: APPEND_ENTRIES_MAX,
            // `keeper` starts snapshots and trimming when the log has reached a size in bytes.
            snapshot_policy: SnapshotPolicy::Never,
            max_in_snapshot_log_to_keep: u64::MAX,
            api_channel_size: Some(REQUESTS_MAX),
            api_batch_capacity: Some(PROPOSALS_PER_TURN),
            notification_channel_size: Some(NOTIFICATIONS_MAX),
            state_machine_channel_size: Some(MACHINE_COMMANDS_MAX),
            log_stage_capacity: Some(1),
            backoff: Some(BACKOFF.to_owned()),
            // `pulse` sends the heartbeats.
            enable_tick: false,
            // A replica that cannot win an election must not disturb a leader that a quorum follows.
            enable_pre_vote: Some(true),
            // A leader without responses from a quorum stops sending, so that its followers can elect another one.
            quorum_loss_probe_interval: Some(2 * millis(election_max)),
            // A leader must not silently repair a log that lost entries. openraft reports the loss only in debug
            // builds, so the storage checks its own mark of the synced log at each start.
            allow_log_reversion: Some(false),
            // A restarted leader would campaign without a pre-vote, and could depose its successor.
            enable_leader_restore: Some(planted::is(Bug::LeaderRestore)),
            ..Config::default()
        };

        let config =
            config.validate().map_err(|error| GroupError::Start(format!("the timers are invalid: {error}")))?;
        Ok(Arc::new(config))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_default_raft_configuration_has_the_required_safety_settings() {
        let config = Options::new(ShardId(1), ReplicaId(2), NodeId(3)).config().expect("the defaults are valid");
        assert_eq!(config.enable_leader_restore, Some(false));
        assert_eq!(config.enable_pre_vote, Some(true));
        assert_eq!(config.allow_log_reversion, Some(false));
        assert_eq!(config.snapshot_policy, SnapshotPolicy::Never);
        assert_eq!(config.max_in_snapshot_log_to_keep, u64::MAX);
        assert!(config.quorum_loss_probe_interval.is_some());
    }

    #[test]
    fn an_election_timeout_equal_to_the_heartbeat_interval_is_refused() {
        let mut options = Options::new(ShardId(1), ReplicaId(2), NodeId(3));
        // The smallest election timeouts that a node's configuration accepts for each heartbeat.
        for heartbeat_ms in [10_u64, 400, 9_999] {
            let ms = Duration::from_millis;
            let election_min = ms((3 * heartbeat_ms).div_ceil(2));
            options.timers = Timers { heartbeat: ms(heartbeat_ms), election_min, election_max: election_min + ms(50) };
            options.config().expect("these work");
        }
        options.timers.election_min = options.timers.heartbeat;
        assert!(matches!(options.config(), Err(GroupError::Start(_))));
    }
}
