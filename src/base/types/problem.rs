//! The problems that a cluster reports. `cluster status`, metrics, alerts and the console share their codes and
//! remedies.

use super::ids::NodeId;

/// How serious a problem is.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, serde::Serialize, serde::Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Severity {
    /// The cluster is not healthy.
    Error,
    /// The cluster is healthy, but needs attention.
    Warning,
}

impl Severity {
    /// `error` or `warning`.
    pub fn as_str(self) -> &'static str {
        match self {
            Severity::Error => "error",
            Severity::Warning => "warning",
        }
    }
}

macro_rules! codes {
    ($($name:ident = $code:literal, $severity:ident, $meaning:literal, $remedy:literal;)*) => {
        /// The kind of a problem. The name of a code never changes.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
        #[non_exhaustive]
        pub enum ProblemCode {
            $(#[doc = $meaning] $name,)*
        }

        impl ProblemCode {
            /// Each code once, in the order of declaration.
            pub const ALL: &'static [ProblemCode] = &[$(ProblemCode::$name,)*];

            /// The name, such as `DISK_SLOW`.
            pub fn as_str(self) -> &'static str {
                match self { $(ProblemCode::$name => $code,)* }
            }

            /// How serious such a problem is.
            pub fn severity(self) -> Severity {
                match self { $(ProblemCode::$name => Severity::$severity,)* }
            }

            /// What the code means, without the details of one case.
            pub fn meaning(self) -> &'static str {
                match self { $(ProblemCode::$name => $meaning,)* }
            }

            /// What the operator should do.
            pub fn remedy(self) -> &'static str {
                match self { $(ProblemCode::$name => $remedy,)* }
            }
        }
    };
}

codes! {
    NotBootstrapped = "NOT_BOOTSTRAPPED", Error, "The cluster has not been created yet.",
        "Start a majority of the nodes in `--found`, including the one with the lowest id.";
    NodeNotJoined = "NODE_NOT_JOINED", Error, "An initial member has never joined.",
        "Start the node with the same `--found` list as the others.";
    NodeDown = "NODE_DOWN", Error, "A node does not respond.",
        "Start the node or repair its network. If it is lost for good, run `trivet node decommission`.";
    NoLeader = "NO_LEADER", Error, "A shard has no leader.",
        "An election takes a few seconds. If it lasts longer, start the nodes that `trivet shard list` names for the \
         shard.";
    ReplicaFailed = "REPLICA_FAILED", Error, "A replica has stopped after an error.",
        "Read the node's log. If its data is damaged and the other replicas serve, start the node with an empty \
         directory and `--join`.";
    ReplicaJoining = "REPLICA_JOINING", Error, "A new replica is not a full member yet.",
        "Wait while the replica copies its shard. If that does not end, check the disk and the network of its node.";
    DiskStalled = "DISK_STALLED", Error, "A disk does not respond.",
        "Check the disk and the kernel's log. The node recovers when the disk responds.";
    DiskFull = "DISK_FULL", Error, "A disk is nearly full.",
        "Free disk space, enlarge the disk, add nodes, or delete rows or tables.";
    ClockWrong = "CLOCK_WRONG", Error, "The clocks of the nodes differ by more than 5 s.",
        "Synchronize the clocks with NTP.";
    CertificateRejected = "CERTIFICATE_REJECTED", Error, "New certificate files cannot be used.",
        "Correct the files in the node's `--tls` directory. The node rereads them every 10 s, and keeps its old \
         certificate until then.";
    AuditFails = "AUDIT_FAILS", Error, "The audit log cannot be written.",
        "Free space on the disk of the audit log, and check that the node may write the file.";
    DiskSlow = "DISK_SLOW", Warning, "A disk delays writes.",
        "Stop other programs that use the disk, or give the node a faster one. `trivet slow` shows the delayed calls.";
    ReplicasMissing = "REPLICAS_MISSING", Warning, "A table or the catalog has fewer copies than desired.",
        "Add nodes with `trivet serve --join`. The cluster then adds the copies.";
    BackupOverdue = "BACKUP_OVERDUE", Warning, "No backup has followed within the `--hold` of the last one.",
        "Run `trivet backup` again, and check the timer that should have run it.";
    ViewLags = "VIEW_LAGS", Warning, "A view is more than 30 s behind its sources.",
        "Check with `trivet view describe` that the view advances. Reduce the writes to its sources, or add nodes.";
    ViewStopped = "VIEW_STOPPED", Warning, "A view has stopped at a bad document.",
        "Correct or delete the document that `trivet view describe` names.";
    ViewRebuilding = "VIEW_REBUILDING", Warning, "A view fell behind the history of its sources and is being rebuilt.",
        "Wait for the rebuild. To prevent the next one, give the sources more history with `trivet table alter \
         --history`.";
    TransactionStuck = "TRANSACTION_STUCK", Warning, "A transaction has held its locks for more than 5 s.",
        "Repair the shard that the problem names: start its nodes, or recover it. The transaction then ends by itself.";
    CertificateExpires = "CERTIFICATE_EXPIRES", Warning, "The certificate of a node or of its CA expires within 21 days.",
        "Renew a node's certificate with `trivet cert node --force`; replace an expiring CA first. Nodes reread the \
         files every 10 s.";
    AuthNotEnforced = "AUTH_NOT_ENFORCED", Warning, "The cluster accepts calls without an identity.",
        "Give credentials to the clients that `trivet auth callers` lists, then run `trivet auth enforce`.";
    LinkNotRunning = "LINK_NOT_RUNNING", Warning, "No runner has reported on a link for 10 s.",
        "Start a runner that has the link's connections, with `trivet link run` or the node setting \
         `links.connections`. If one is running, read its log.";
    LinkLags = "LINK_LAGS", Warning,
        "A link is further behind its source than its `max_lag` allows, or one of its tables waits for the source.",
        "Check with `trivet link describe` that the link advances. Repair the other system, or run `trivet link resume` \
         if it is paused.";
    LinkStopped = "LINK_STOPPED", Warning, "A link cannot continue without an operator.",
        "Remove the cause that `trivet link describe` names, and run `trivet link resume`. If the history or log \
         that the link needs is gone, run `trivet link sweep`.";
    LinkBadRows = "LINK_BAD_ROWS", Warning, "A link could not copy some rows.",
        "List them with `trivet link bad`. Correct the rows or the target, and run `trivet link retry`. For a topic \
         as the source, produce corrected records.";
    LinkRetainsLog = "LINK_RETAINS_LOG", Warning, "PostgreSQL keeps at least half of the log that it allows for a link.",
        "Let the link continue, end long transactions in the database, or raise `max_slot_wal_keep_size`. At the limit, \
         the link stops and needs `trivet link sweep`.";
    ReplicaDamaged = "REPLICA_DAMAGED", Error, "A node has found damage in its data.",
        "The cluster replaces the data when the other replicas are healthy. If the problem stays, remove the \
         obstacle that it names.";
    ReplicasDiffer = "REPLICAS_DIFFER", Error, "The replicas of a shard differ, and no majority agrees.",
        "Start all nodes of the shard. If the problem stays, compare the replicas with `trivet shard checksum`, and \
         restore the table from a backup.";
    Evacuated = "EVACUATED", Warning, "A zone or a node is out of service.",
        "When its nodes work again, end the evacuation with `trivet zone serve`.";
    MirrorNotRunning = "MIRROR_NOT_RUNNING", Warning, "The runner of the mirror has not reported for 10 s.",
        "Check that the mirror cluster works, that it has a runner with the connection to the primary, and that this \
         runner reaches both clusters.";
    MirrorLags = "MIRROR_LAGS", Warning, "The mirror is more than 30 s behind its primary.",
        "Check with `trivet mirror status` that the mirror advances. Repair the network between the clusters, or add \
         nodes to the mirror.";
    MirrorStopped = "MIRROR_STOPPED", Warning, "The mirror cannot continue without an operator.",
        "Remove the cause that `trivet mirror status` names, and run `trivet mirror resume` on the mirror.";
    MirrorSwitching = "MIRROR_SWITCHING", Warning, "The cluster refuses writes until a switch or promotion ends.",
        "Start the runner of the mirror, which finishes both. Or run `trivet mirror switch --cancel` on the cluster \
         that hands over, or repeat `trivet mirror promote`.";
    MirrorFenced = "MIRROR_FENCED", Warning, "The cluster is a former primary, and refuses clients.",
        "Send the clients to the new primary. Make this cluster its mirror with `trivet mirror rejoin`.";
    MirrorPeerNotFenced = "MIRROR_PEER_NOT_FENCED", Warning, "After a promotion, the old primary may still accept writes.",
        "Keep clients away from the old primary, or run `trivet mirror fence` there. The problem ends when a runner \
         reaches it. If it is lost for good, run `trivet mirror drop`.";
    ZoneCritical = "ZONE_CRITICAL", Warning, "There are three or more zones, but the loss of one would stop a shard.",
        "Wait while the cluster moves votes and replicas. If the problem \
         stays, run `trivet cluster resume`, add nodes to the other zones, or give the table three replicas.";
    ReplicaLags = "REPLICA_LAGS", Error, "A voter lacks acknowledged writes, or is not open yet.",
        "Stop no other node until it has caught up. If that takes long, check the disk and the network of its node, \
         and the setting `balance.snapshot_mb_per_second`.";
    ViewOmits = "VIEW_OMITS", Warning, "A view leaves out documents or values that it cannot use.",
        "Find them with `trivet view describe` and `trivet view verify`. Correct the documents, or let the view's \
         `where` exclude them.";
    QuotaFills = "QUOTA_FILLS", Warning, "The tables of a rule use more than 80 % of their quota.",
        "Delete or archive rows, shorten the history, or raise the quota with `trivet rule apply`.";
    QuotaFull = "QUOTA_FULL", Warning, "The tables of a rule exceed their quota, and refuse new data.",
        "Delete or archive rows, shorten the history, or raise the quota with `trivet rule apply`.";
    TimeoutsHeld = "TIMEOUTS_HELD", Warning, "Older timeouts of checkouts are held, because their orders may have been paid.",
        "List their unpaid orders with `trivet order expire --release --dry-run`. Move those that were paid \
         to `paid`, then run `trivet order expire --release`.";
    ViewUnavailable = "VIEW_UNAVAILABLE", Error, "A view refuses reads until it is rebuilt after an upgrade.",
        "Wait for the rebuild. If `trivet view describe` names a correction, make it.";
    ViewOutdated = "VIEW_OUTDATED", Warning, "The cluster cannot rebuild a view after an upgrade.",
        "Make the correction that `trivet view describe` names. The view keeps its former results until then.";
}

impl ProblemCode {
    /// The code with this name, if this build knows it.
    pub fn named(name: &str) -> Option<ProblemCode> {
        ProblemCode::ALL.iter().copied().find(|code| code.as_str() == name)
    }
}

/// One problem of a cluster.
#[derive(Clone, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct Problem {
    /// The name of a [`ProblemCode`]. It is text, because a newer node may report codes that this build does not know.
    pub code: String,
    /// How serious the problem is.
    pub severity: Severity,
    /// The affected node, if the problem concerns one.
    pub node: Option<NodeId>,
    /// What is wrong. The sentence names the node, shard or view, and never a key.
    pub sentence: String,
    /// What the operator should do.
    pub remedy: String,
}

impl Problem {
    /// A problem that concerns no single node.
    pub fn new(code: ProblemCode, sentence: impl Into<String>) -> Problem {
        let severity = code.severity();
        let remedy = code.remedy().to_owned();
        Problem { code: code.as_str().to_owned(), severity, node: None, sentence: sentence.into(), remedy }
    }

    /// A problem that a node has found in itself. The node's id is put before the sentence.
    pub fn of_node(code: ProblemCode, node: NodeId, sentence: &str) -> Problem {
        Problem::new(code, format!("node {}: {sentence}", node.0)).on(node)
    }

    /// Sets the affected node.
    pub fn on(self, node: NodeId) -> Problem {
        Problem { node: Some(node), ..self }
    }
}
