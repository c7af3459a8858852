# Alerting rules for Prometheus (docs/operate/monitoring.md). Give each cluster one scrape job whose name begins with "trivet".
#
# Several nodes report a problem of the whole cluster, so its rule combines them into one alert.
groups:
  - name: trivet
    rules:
      - alert: TrivetNotBootstrapped
        expr: max by (job, code) (trivet_problems{code="NOT_BOOTSTRAPPED"}) > 0
        for: 5m
        labels:
          severity: error
        annotations:
          summary: "The cluster has not been created yet."
          remedy: "Start a majority of the nodes in `--found`, including the one with the lowest id."

      - alert: TrivetNodeNotJoined
        expr: max by (job, code) (trivet_problems{code="NODE_NOT_JOINED"}) > 0
        for: 5m
        labels:
          severity: error
        annotations:
          summary: "An initial member has never joined."
          remedy: "Start the node with the same `--found` list as the others."

      - alert: TrivetNodeDown
        expr: max by (job, code) (trivet_problems{code="NODE_DOWN"}) > 0
        for: 2m
        labels:
          severity: error
        annotations:
          summary: "A node does not respond."
          remedy: "Start the node or repair its network. If it is lost for good, run `trivet node decommission`."

      - alert: TrivetNoLeader
        expr: max by (job, code) (trivet_problems{code="NO_LEADER"}) > 0
        for: 1m
        labels:
          severity: error
        annotations:
          summary: "A shard has no leader."
          remedy: "An election takes a few seconds. If it lasts longer, start the nodes that `trivet shard list` names for the shard."

      - alert: TrivetReplicaFailed
        expr: trivet_problems{code="REPLICA_FAILED"} > 0
        for: 1m
        labels:
          severity: error
        annotations:
          summary: "A replica has stopped after an error."
          remedy: "Read the node's log. If its data is damaged and the other replicas serve, start the node with an empty directory and `--join`."

      - alert: TrivetReplicaDamaged
        expr: trivet_problems{code="REPLICA_DAMAGED"} > 0
        for: 1m
        labels:
          severity: error
        annotations:
          summary: "A node has found damage in its data."
          remedy: "The cluster replaces the data when the other replicas are healthy. If the problem stays, remove the obstacle that it names."

      - alert: TrivetReplicasDiffer
        expr: trivet_problems{code="REPLICAS_DIFFER"} > 0
        for: 1m
        labels:
          severity: error
        annotations:
          summary: "The replicas of a shard differ, and no majority agrees."
          remedy: "Start all nodes of the shard. If the problem stays, compare the replicas with `trivet shard checksum`, and restore the table from a backup."

      - alert: TrivetDamageFound
        expr: increase(trivet_checks_damage_found_total[1h]) > 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "A node has found damage in its data within the last hour."
          remedy: "Read the node's log, and check its disk and memory, even if the data has been replaced."

      - alert: TrivetReplicaJoining
        expr: max by (job, code) (trivet_problems{code="REPLICA_JOINING"}) > 0
        for: 1h
        labels:
          severity: error
        annotations:
          summary: "A new replica is not a full member yet."
          remedy: "Wait while the replica copies its shard. If that does not end, check the disk and the network of its node."

      - alert: TrivetDiskStalled
        expr: trivet_problems{code="DISK_STALLED"} > 0
        for: 1m
        labels:
          severity: error
        annotations:
          summary: "A disk does not respond."
          remedy: "Check the disk and the kernel's log. The node recovers when the disk responds."

      - alert: TrivetDiskFull
        expr: trivet_problems{code="DISK_FULL"} > 0
        for: 1m
        labels:
          severity: error
        annotations:
          summary: "A disk is nearly full."
          remedy: "Free disk space, enlarge the disk, add nodes, or delete rows or tables."

      - alert: TrivetClockWrong
        expr: trivet_problems{code="CLOCK_WRONG"} > 0
        for: 1m
        labels:
          severity: error
        annotations:
          summary: "The clocks of the nodes differ by more than 5 s."
          remedy: "Synchronize the clocks with NTP."

      - alert: TrivetCertificateRejected
        expr: trivet_problems{code="CERTIFICATE_REJECTED"} > 0
        for: 1m
        labels:
          severity: error
        annotations:
          summary: "New certificate files cannot be used."
          remedy: "Correct the files in the node's `--tls` directory. The node rereads them every 10 s, and keeps its old certificate until then."

      - alert: TrivetAuditFails
        expr: trivet_problems{code="AUDIT_FAILS"} > 0
        for: 1m
        labels:
          severity: error
        annotations:
          summary: "The audit log cannot be written."
          remedy: "Free space on the disk of the audit log, and check that the node may write the file."

      - alert: TrivetDiskSlow
        expr: trivet_problems{code="DISK_SLOW"} > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "A disk delays writes."
          remedy: "Stop other programs that use the disk, or give the node a faster one. `trivet slow` shows the delayed calls."

      - alert: TrivetReplicasMissing
        expr: max by (job, code) (trivet_problems{code="REPLICAS_MISSING"}) > 0
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: "A table or the catalog has fewer copies than desired."
          remedy: "Add nodes with `trivet serve --join`. The cluster then adds the copies."

      - alert: TrivetQuotaFills
        expr: max by (job, code) (trivet_problems{code="QUOTA_FILLS"}) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The tables of a rule use more than 80 % of their quota."
          remedy: "Delete or archive rows, shorten the history, or raise the quota with `trivet rule apply`."

      - alert: TrivetQuotaFull
        expr: max by (job, code) (trivet_problems{code="QUOTA_FULL"}) > 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "The tables of a rule exceed their quota, and refuse new data."
          remedy: "Delete or archive rows, shorten the history, or raise the quota with `trivet rule apply`."

      - alert: TrivetBackupOverdue
        expr: max by (job, code) (trivet_problems{code="BACKUP_OVERDUE"}) > 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "No backup has followed within the `--hold` of the last one."
          remedy: "Run `trivet backup` again, and check the timer that should have run it."

      - alert: TrivetNoRecentBackup
        expr: time() - max by (job) (trivet_last_backup_timestamp_seconds) > 86400
        for: 1d
        labels:
          severity: warning
        annotations:
          summary: "The cluster has had no complete backup for two days, or none in its first day."
          remedy: "Run `trivet backup`, and check the job that should have run it. Silence the alert for a mirror whose primary is backed up."

      - alert: TrivetTimeoutsHeld
        expr: max by (job, code) (trivet_problems{code="TIMEOUTS_HELD"}) > 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "Older timeouts of checkouts are held, because their orders may have been paid."
          remedy: "List their unpaid orders with `trivet order expire --release --dry-run`. Move those that were paid to `paid`, then run `trivet order expire --release`."

      - alert: TrivetViewLags
        expr: max by (job, code) (trivet_problems{code="VIEW_LAGS"}) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "A view is more than 30 s behind its sources."
          remedy: "Check with `trivet view describe` that the view advances. Reduce the writes to its sources, or add nodes."

      - alert: TrivetViewStopped
        expr: max by (job, code) (trivet_problems{code="VIEW_STOPPED"}) > 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "A view has stopped at a bad document."
          remedy: "Correct or delete the document that `trivet view describe` names."

      - alert: TrivetViewOmits
        expr: max by (job, code) (trivet_problems{code="VIEW_OMITS"}) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "A view leaves out documents or values that it cannot use."
          remedy: "Find them with `trivet view describe` and `trivet view verify`. Correct the documents, or let the view's `where` exclude them."

      - alert: TrivetViewRebuilding
        expr: max by (job, code) (trivet_problems{code="VIEW_REBUILDING"}) > 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "A view fell behind the history of its sources and is being rebuilt."
          remedy: "Wait for the rebuild. To prevent the next one, give the sources more history with `trivet table alter --history`."

      - alert: TrivetViewUnavailable
        expr: max by (job, code) (trivet_problems{code="VIEW_UNAVAILABLE"}) > 0
        for: 1m
        labels:
          severity: error
        annotations:
          summary: "A view refuses reads until it is rebuilt after an upgrade."
          remedy: "Wait for the rebuild. If `trivet view describe` names a correction, make it."

      - alert: TrivetViewOutdated
        expr: max by (job, code) (trivet_problems{code="VIEW_OUTDATED"}) > 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "The cluster cannot rebuild a view after an upgrade."
          remedy: "Make the correction that `trivet view describe` names. The view keeps its former results until then."

      - alert: TrivetTransactionStuck
        expr: max by (job, code) (trivet_problems{code="TRANSACTION_STUCK"}) > 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "A transaction has held its locks for more than 5 s."
          remedy: "Repair the shard that the problem names: start its nodes, or recover it. The transaction then ends by itself."

      - alert: TrivetCertificateExpires
        expr: trivet_problems{code="CERTIFICATE_EXPIRES"} > 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "The certificate of a node or of its CA expires within 21 days."
          remedy: "Renew a node's certificate with `trivet cert node --force`; replace an expiring CA first. Nodes reread the files every 10 s."

      - alert: TrivetAuthNotEnforced
        expr: max by (job, code) (trivet_problems{code="AUTH_NOT_ENFORCED"}) > 0
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: "The cluster accepts calls without an identity."
          remedy: "Give credentials to the clients that `trivet auth callers` lists, then run `trivet auth enforce`."

      - alert: TrivetLinkNotRunning
        expr: max by (job, code) (trivet_problems{code="LINK_NOT_RUNNING"}) > 0
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "No runner has reported on a link for 10 s."
          remedy: "Start a runner that has the link's connections, with `trivet link run` or the node setting `links.connections`. If one is running, read its log."

      - alert: TrivetLinkLags
        expr: max by (job, code) (trivet_problems{code="LINK_LAGS"}) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "A link is further behind its source than its `max_lag` allows, or one of its tables waits for the source."
          remedy: "Check with `trivet link describe` that the link advances. Repair the other system, or run `trivet link resume` if it is paused."

      - alert: TrivetLinkStopped
        expr: max by (job, code) (trivet_problems{code="LINK_STOPPED"}) > 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "A link cannot continue without an operator."
          remedy: "Remove the cause that `trivet link describe` names, and run `trivet link resume`. If the history or log that the link needs is gone, run `trivet link sweep`."

      - alert: TrivetLinkBadRows
        expr: max by (job, code) (trivet_problems{code="LINK_BAD_ROWS"}) > 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "A link could not copy some rows."
          remedy: "List them with `trivet link bad`. Correct the rows or the target, and run `trivet link retry`. For a topic as the source, produce corrected records."

      - alert: TrivetLinkRetainsLog
        expr: max by (job, code) (trivet_problems{code="LINK_RETAINS_LOG"}) > 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "PostgreSQL keeps at least half of the log that it allows for a link."
          remedy: "Let the link continue, end long transactions in the database, or raise `max_slot_wal_keep_size`. At the limit, the link stops and needs `trivet link sweep`."

      - alert: TrivetEvacuated
        expr: max by (job, code) (trivet_problems{code="EVACUATED"}) > 0
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: "A zone or a node is out of service."
          remedy: "When its nodes work again, end the evacuation with `trivet zone serve`."

      - alert: TrivetMirrorNotRunning
        expr: max by (job, code) (trivet_problems{code="MIRROR_NOT_RUNNING"}) > 0
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "The runner of the mirror has not reported for 10 s."
          remedy: "Check that the mirror cluster works, that it has a runner with the connection to the primary, and that this runner reaches both clusters."

      - alert: TrivetMirrorLags
        expr: max by (job, code) (trivet_problems{code="MIRROR_LAGS"}) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The mirror is more than 30 s behind its primary."
          remedy: "Check with `trivet mirror status` that the mirror advances. Repair the network between the clusters, or add nodes to the mirror."

      - alert: TrivetMirrorStopped
        expr: max by (job, code) (trivet_problems{code="MIRROR_STOPPED"}) > 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "The mirror cannot continue without an operator."
          remedy: "Remove the cause that `trivet mirror status` names, and run `trivet mirror resume` on the mirror."

      - alert: TrivetMirrorSwitching
        expr: max by (job, code) (trivet_problems{code="MIRROR_SWITCHING"}) > 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "The cluster refuses writes until a switch or promotion ends."
          remedy: "Start the runner of the mirror, which finishes both. Or run `trivet mirror switch --cancel` on the cluster that hands over, or repeat `trivet mirror promote`."

      - alert: TrivetMirrorFenced
        expr: max by (job, code) (trivet_problems{code="MIRROR_FENCED"}) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The cluster is a former primary, and refuses clients."
          remedy: "Send the clients to the new primary. Make this cluster its mirror with `trivet mirror rejoin`."

      - alert: TrivetMirrorPeerNotFenced
        expr: max by (job, code) (trivet_problems{code="MIRROR_PEER_NOT_FENCED"}) > 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "After a promotion, the old primary may still accept writes."
          remedy: "Keep clients away from the old primary, or run `trivet mirror fence` there. The problem ends when a runner reaches it. If it is lost for good, run `trivet mirror drop`."

      - alert: TrivetZoneCritical
        expr: max by (job, code) (trivet_problems{code="ZONE_CRITICAL"}) > 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "There are three or more zones, but the loss of one would stop a shard."
          remedy: "Wait while the cluster moves votes and replicas. If the problem stays, run `trivet cluster resume`, add nodes to the other zones, or give the table three replicas."

      - alert: TrivetReplicaLags
        expr: max by (job, code) (trivet_problems{code="REPLICA_LAGS"}) > 0
        for: 15m
        labels:
          severity: error
        annotations:
          summary: "A voter lacks acknowledged writes, or is not open yet."
          remedy: "Stop no other node until it has caught up. If that takes long, check the disk and the network of its node, and the setting `balance.snapshot_mb_per_second`."

      - alert: TrivetUnreachable
        expr: up{job=~"trivet.*"} == 0
        for: 2m
        labels:
          severity: error
        annotations:
          summary: "Prometheus cannot read the metrics of a node."
          remedy: "Start the node, or correct the address, certificate and token of the scrape job."

      - alert: TrivetAvailabilityFastBurn
        expr: sum by (job, kind) (rate(trivet_canary_failures_total[1h])) > 14.4 * 0.001 * sum by (job, kind) (rate(trivet_canaries_total[1h])) and sum by (job, kind) (rate(trivet_canary_failures_total[5m])) > 14.4 * 0.001 * sum by (job, kind) (rate(trivet_canaries_total[5m]))
        for: 2m
        labels:
          severity: error
        annotations:
          summary: "Canaries fail so often that the error budget of 30 days lasts two days."
          remedy: "Repair the problems that `trivet cluster status` shows. If only the canaries of one node fail, check its network."

      - alert: TrivetAvailabilitySlowBurn
        expr: sum by (job, kind) (rate(trivet_canary_failures_total[6h])) > 3 * 0.001 * sum by (job, kind) (rate(trivet_canaries_total[6h])) and sum by (job, kind) (rate(trivet_canary_failures_total[30m])) > 3 * 0.001 * sum by (job, kind) (rate(trivet_canaries_total[30m]))
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "Canaries fail so often that the error budget of 30 days lasts ten days."
          remedy: "Look in `trivet_problems` for a problem that returns, and in `trivet_canary_failures_total` for the nodes that notice it."

      - alert: TrivetLatencyBurn
        expr: sum by (job, kind) (rate(trivet_canary_seconds_bucket{le="0.25"}[1h])) < (1 - 6 * 0.01) * sum by (job, kind) (rate(trivet_canary_seconds_count[1h])) and sum by (job, kind) (rate(trivet_canary_seconds_bucket{le="0.25"}[5m])) < (1 - 6 * 0.01) * sum by (job, kind) (rate(trivet_canary_seconds_count[5m]))
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "More than 6 % of the canaries take longer than 250 ms."
          remedy: "Find the cause with `trivet slow`. If only writes are slow, check the disks."

      - alert: TrivetOverloaded
        expr: sum by (job) (rate(trivet_call_failures_total{reason="OVERLOADED"}[5m])) > 0.01 * sum by (job) (rate(trivet_calls_total[5m]))
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "The nodes refuse more than 1 % of the calls."
          remedy: "Find the busy table with `trivet table list --sort requests`. Limit its calls with `trivet rule`, or add nodes."

      - alert: TrivetLossNotSurvived
        expr: max by (job) (trivet_capacity_survives) == 0
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: "The cluster would not survive the loss of a node or a zone."
          remedy: "Find the reason with `trivet cluster capacity`. Start the nodes that are down, or add nodes, zones or copies."

      - alert: TrivetDiskFillsSoon
        expr: min by (job) (trivet_capacity_disk_full_seconds) < 3 * 86400
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: "A disk will be full within three days."
          remedy: "Find the node with `trivet cluster capacity`. Enlarge its disk, add nodes, or shorten the history of tables."

      - alert: TrivetViewMismatch
        expr: increase(trivet_view_mismatches_total[1h]) > 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "Rows of a view differed from its sources."
          remedy: "Check the repair with `trivet view verify`, and report the lines about it in the node's log."

      - alert: TrivetLinkMismatch
        expr: max by (job, link) (increase(trivet_link_mismatches_total[1h])) > 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "A link has repaired rows that differed from its database."
          remedy: "Look for writes that bypass the database's log, such as those with `sql_log_bin = 0`. Check the repair with `trivet link verify`."

      - alert: TrivetSpansDropped
        expr: rate(trivet_spans_dropped_total[5m]) > 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "Spans do not reach the trace collector."
          remedy: "Start the collector, correct `trace.endpoint`, or sample fewer calls."
