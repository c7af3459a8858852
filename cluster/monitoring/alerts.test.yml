# Tests of the rules: promtool test rules cluster/monitoring/alerts.test.yml
rule_files: [alerts.yml]
evaluation_interval: 1m
tests:
  - name: a slow disk alerts for its node after five minutes, until it recovers
    interval: 1m
    input_series:
      - series: 'trivet_problems{job="trivet", instance="n1", code="DISK_SLOW"}'
        values: 1x9 0x5
      - series: 'trivet_problems{job="trivet", instance="n2", code="DISK_SLOW"}'
        values: 1x2 0x12
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 4m
        exp_samples: []
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - { labels: '{alertname="TrivetDiskSlow", instance="n1"}', value: 1 }
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples: []

  - name: a cluster without any backup alerts after a day, and one with daily backups never does
    interval: 4m
    input_series:
      - series: 'trivet_last_backup_timestamp_seconds{job="never", instance="n1"}'
        values: 0x730
      - series: 'trivet_last_backup_timestamp_seconds{job="daily", instance="n1"}'
        values: 0x374 86400x355
    promql_expr_test:
      - expr: count by (alertname, job) (ALERTS{alertstate="firing"})
        eval_time: 47h
        exp_samples: []
      - expr: count by (alertname, job) (ALERTS{alertstate="firing"})
        eval_time: 48h30m
        exp_samples:
          - { labels: '{alertname="TrivetNoRecentBackup", job="never"}', value: 1 }

  - name: a quota alerts once for the cluster, first as filling and then as full
    interval: 1m
    input_series:
      - series: 'trivet_problems{job="trivet", instance="n1", code="QUOTA_FILLS"}'
        values: 1x5 0x5
      - series: 'trivet_problems{job="trivet", instance="n2", code="QUOTA_FILLS"}'
        values: 1x5 0x5
      - series: 'trivet_problems{job="trivet", instance="n1", code="QUOTA_FULL"}'
        values: 0x5 1x2 0x2
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - { labels: '{alertname="TrivetQuotaFills"}', value: 1 }
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 7m
        exp_samples:
          - { labels: '{alertname="TrivetQuotaFull"}', value: 1 }
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples: []

  - name: an election does not alert, and a lost quorum alerts once
    interval: 1m
    input_series:
      - series: 'trivet_problems{job="trivet", instance="n1", code="NO_LEADER"}'
        values: 0 3 0 0 3x5
      - series: 'trivet_problems{job="trivet", instance="n2", code="NO_LEADER"}'
        values: 0 3 0 0 3x5
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 1m
        exp_samples: []
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - { labels: '{alertname="TrivetNoLeader"}', value: 1 }

  - name: a node stays down when another node takes over reporting it
    interval: 1m
    input_series:
      - series: 'trivet_problems{job="trivet", instance="n1", code="NODE_DOWN"}'
        values: 1 1 0 0
      - series: 'trivet_problems{job="trivet", instance="n2", code="NODE_DOWN"}'
        values: 0 0 1 1
      - series: 'up{job="trivet", instance="n3"}'
        values: 0x3
      - series: 'up{job="shop", instance="web"}'
        values: 0x3
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 1m
        exp_samples: []
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 2m
        exp_samples:
          - { labels: '{alertname="TrivetNodeDown"}', value: 1 }
          - { labels: '{alertname="TrivetUnreachable", instance="n3"}', value: 1 }

  - name: each problem of links alerts once for the cluster, and a short time without a runner does not
    interval: 1m
    input_series:
      - series: 'trivet_problems{job="trivet", instance="n1", code="LINK_NOT_RUNNING"}'
        values: 1 1 0 1 1 1
      - series: 'trivet_problems{job="trivet", instance="n1", code="LINK_LAGS"}'
        values: 1x5
      - series: 'trivet_problems{job="trivet", instance="n2", code="LINK_LAGS"}'
        values: 1x5
      - series: 'trivet_problems{job="trivet", instance="n1", code="LINK_STOPPED"}'
        values: 1 1 0x3
      - series: 'trivet_problems{job="trivet", instance="n1", code="LINK_BAD_ROWS"}'
        values: 2 2 0x3
      - series: 'trivet_problems{job="trivet", instance="n1", code="LINK_RETAINS_LOG"}'
        values: 1 1 0x3
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 1m
        exp_samples:
          - { labels: '{alertname="TrivetLinkStopped"}', value: 1 }
          - { labels: '{alertname="TrivetLinkBadRows"}', value: 1 }
          - { labels: '{alertname="TrivetLinkRetainsLog"}', value: 1 }
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - { labels: '{alertname="TrivetLinkNotRunning"}', value: 1 }
          - { labels: '{alertname="TrivetLinkLags"}', value: 1 }

  - name: new repairs of a link alert for an hour, and old ones do not when another node reports them
    interval: 1m
    input_series:
      - series: 'trivet_link_mismatches_total{job="trivet", instance="n1", link="in"}'
        values: 3x4 stale
      - series: 'trivet_link_mismatches_total{job="trivet", instance="n2", link="in"}'
        values: _x5 3x4 4x70
    promql_expr_test:
      - expr: count by (alertname, link) (ALERTS{alertstate="firing"})
        eval_time: 9m
        exp_samples: []
      - expr: count by (alertname, link) (ALERTS{alertstate="firing"})
        eval_time: 12m
        exp_samples:
          - { labels: '{alertname="TrivetLinkMismatch", link="in"}', value: 1 }
      - expr: count by (alertname, link) (ALERTS{alertstate="firing"})
        eval_time: 75m
        exp_samples: []

  - name: a few refusals do not alert, and many do
    interval: 1m
    input_series:
      - series: 'trivet_calls_total{job="trivet", instance="n1"}'
        values: 0+1000x40
      - series: 'trivet_call_failures_total{job="trivet", instance="n1", reason="OVERLOADED"}'
        values: 0+5x20 150+50x19
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples: []
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 40m
        exp_samples:
          - { labels: '{alertname="TrivetOverloaded"}', value: 1 }

  - name: a lack of capacity alerts across a change of the leader, and an unknown capacity does not
    interval: 1m
    input_series:
      - series: 'trivet_capacity_survives{job="trivet", instance="n1"}'
        values: 0x49 NaN+0x20
      - series: 'trivet_capacity_survives{job="trivet", instance="n2"}'
        values: NaN+0x49 0x20
      - series: 'trivet_capacity_survives{job="other", instance="n1"}'
        values: NaN+0x70
      - series: 'trivet_capacity_disk_full_seconds{job="trivet", instance="n1"}'
        values: 200000x70
      - series: 'trivet_capacity_disk_full_seconds{job="other", instance="n1"}'
        values: 300000x70
    promql_expr_test:
      - expr: count by (alertname, job) (ALERTS{alertstate="firing"})
        eval_time: 65m
        exp_samples:
          - { labels: '{alertname="TrivetLossNotSurvived", job="trivet"}', value: 1 }
          - { labels: '{alertname="TrivetDiskFillsSoon", job="trivet"}', value: 1 }

  - name: one mismatch alerts, and dropped spans only if they continue
    interval: 1m
    input_series:
      - series: 'trivet_view_mismatches_total{job="trivet", instance="n1"}'
        values: 0x4 1x20
      - series: 'trivet_spans_dropped_total{job="trivet", instance="n1"}'
        values: 0 9x20
      - series: 'trivet_spans_dropped_total{job="trivet", instance="n2"}'
        values: 0+9x20
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 4m
        exp_samples: []
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - { labels: '{alertname="TrivetViewMismatch", instance="n1"}', value: 1 }
          - { labels: '{alertname="TrivetSpansDropped", instance="n2"}', value: 1 }

  - name: one failed canary does not alert, and an outage alerts until five minutes after its end
    interval: 1m
    input_series:
      - series: 'trivet_canaries_total{job="trivet", instance="n1", kind="write"}'
        values: 0+30x80
      - series: 'trivet_canary_failures_total{job="trivet", instance="n1", kind="write"}'
        values: 0x29 1x29 1+30x4 121x15
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 33m
        exp_samples: []
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 64m
        exp_samples:
          - { labels: '{alertname="TrivetAvailabilityFastBurn"}', value: 1 }
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 70m
        exp_samples: []

  - name: a steady half percent of failed canaries only warns
    interval: 1m
    input_series:
      - series: 'trivet_canaries_total{job="trivet", instance="n1", kind="write"}'
        values: 0+200x60
      - series: 'trivet_canary_failures_total{job="trivet", instance="n1", kind="write"}'
        values: 0+1x60
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 60m
        exp_samples:
          - { labels: '{alertname="TrivetAvailabilitySlowBurn"}', value: 1 }

  - name: a tenth of slow canaries warns until they are fast again
    interval: 1m
    input_series:
      - series: 'trivet_canary_seconds_count{job="trivet", instance="n1", kind="write"}'
        values: 0+30x70
      - series: 'trivet_canary_seconds_bucket{job="trivet", instance="n1", kind="write", le="0.25"}'
        values: 0+27x59 1620+30x10
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 60m
        exp_samples:
          - { labels: '{alertname="TrivetLatencyBurn"}', value: 1 }
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 70m
        exp_samples: []
