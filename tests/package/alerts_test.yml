# For `promtool test rules`. Node "a" has the fault; the other nodes are close to it but must not alert.
rule_files: [../../packaging/monitoring/alerts.yml]
evaluation_interval: 30s
tests:
  - interval: 15s
    input_series:
      - {series: 'columba_peer_down{node="b",peer="a"}', values: 1+0x70}
      - {series: 'columba_peer_down{node="c",peer="a"}', values: 1+0x70}
    alert_rule_test:
      - {alertname: ColumbaNodeDown, eval_time: 0s, exp_alerts: []}
      - alertname: ColumbaNodeDown
        eval_time: 1m
        exp_alerts:
          - exp_labels: {node: a, severity: critical}
            exp_annotations:
              summary: a is down.
              runbook_url: file:///usr/share/doc/columba-node/runbook.md#node-down

  - interval: 15s
    input_series:
      - {series: 'up{job="columba",instance="a"}', values: 0+0x70}
      - {series: 'up{job="columba",instance="b"}', values: 1+0x70}
      - {series: 'up{job="other",instance="c"}', values: 0+0x70}
    alert_rule_test:
      - {alertname: ColumbaScrapeFailed, eval_time: 0s, exp_alerts: []}
      - alertname: ColumbaScrapeFailed
        eval_time: 1m
        exp_alerts:
          - exp_labels: {job: columba, instance: a, severity: critical}
            exp_annotations:
              summary: a does not serve metrics.
              runbook_url: file:///usr/share/doc/columba-node/runbook.md#node-down

  - interval: 15s
    input_series:
      - {series: 'columba_ranges_at_risk{node="a"}', values: 48+0x70}
      - {series: 'columba_ranges_at_risk{node="b"}', values: 0+0x70}
    alert_rule_test:
      - {alertname: ColumbaQuorumAtRisk, eval_time: 0s, exp_alerts: []}
      - alertname: ColumbaQuorumAtRisk
        eval_time: 1m
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations:
              summary: One more failure will leave 48 ranges without a quorum.
              runbook_url: file:///usr/share/doc/columba-node/runbook.md#quorum-at-risk

  - interval: 15s
    input_series:
      - {series: 'columba_ranges_unavailable{node="a"}', values: 3+0x70}
      - {series: 'columba_ranges_unavailable{node="b"}', values: 0+0x70}
    alert_rule_test:
      - {alertname: ColumbaQuorumLost, eval_time: 0s, exp_alerts: []}
      - alertname: ColumbaQuorumLost
        eval_time: 1m
        exp_alerts:
          - exp_labels: {node: a, severity: critical}
            exp_annotations:
              summary: a cannot reach a quorum for some ranges.
              runbook_url: file:///usr/share/doc/columba-node/runbook.md#quorum-lost

  - interval: 15s
    input_series:
      - {series: 'columba_request_errors_total{node="a"}', values: 0+8x70}
      - {series: 'columba_request_errors_total{node="b"}', values: 0+4x70}
      - {series: 'columba_requests_refused_total{node="a"}', values: 0+8x70}
      - {series: 'columba_requests_refused_total{node="b"}', values: 0+4x70}
      - {series: 'columba_latency_seconds_count{node="a",of="send"}', values: 0+1000x70}
      - {series: 'columba_latency_seconds_count{node="b",of="send"}', values: 0+1000x70}
    alert_rule_test:
      - {alertname: ColumbaHighErrorRate, eval_time: 0s, exp_alerts: []}
      - alertname: ColumbaHighErrorRate
        eval_time: 3m
        exp_alerts:
          - exp_labels: {node: a, severity: critical}
            exp_annotations:
              summary: Over 1% of requests fail on a.
              runbook_url: file:///usr/share/doc/columba-node/runbook.md#high-error-rate

  - interval: 15s
    input_series:
      - {series: 'columba_latency_seconds_bucket{node="a",of="send",le="0.5"}', values: 0+970x70}
      - {series: 'columba_latency_seconds_bucket{node="b",of="send",le="0.5"}', values: 0+995x70}
      - {series: 'columba_latency_seconds_bucket{node="a",of="send",le="1"}', values: 0+1000x70}
      - {series: 'columba_latency_seconds_bucket{node="b",of="send",le="1"}', values: 0+1000x70}
      - {series: 'columba_latency_seconds_bucket{node="a",of="send",le="+Inf"}', values: 0+1000x70}
      - {series: 'columba_latency_seconds_bucket{node="b",of="send",le="+Inf"}', values: 0+1000x70}
    alert_rule_test:
      - {alertname: ColumbaHighLatency, eval_time: 0s, exp_alerts: []}
      - alertname: ColumbaHighLatency
        eval_time: 3m
        exp_alerts:
          - exp_labels: {node: a, severity: warning}
            exp_annotations:
              summary: The p99 latency of a is over 500 ms.
              runbook_url: file:///usr/share/doc/columba-node/runbook.md#high-latency

  - interval: 15s
    input_series:
      - {series: 'columba_commit_median_seconds{node="a"}', values: 0.3+0x70}
      - {series: 'columba_commit_median_seconds{node="b"}', values: 0.02+0x70}
      - {series: 'columba_commit_median_seconds{node="c"}', values: 0.3+0x70}
      - {series: 'columba_core_wait_ratio{node="c"}', values: 0.7+0x70}
      - {series: 'columba_core_wait_ratio{node="a"}', values: 0.69+0x70}
    alert_rule_test:
      - {alertname: ColumbaSlowDisk, eval_time: 0s, exp_alerts: []}
      - alertname: ColumbaSlowDisk
        eval_time: 1m
        exp_alerts:
          - exp_labels: {node: a, severity: warning}
            exp_annotations:
              summary: a has a slow disk.
              runbook_url: file:///usr/share/doc/columba-node/runbook.md#slow-disk

  - interval: 15s
    input_series:
      - {series: 'columba_commit_age_seconds{node="a"}', values: 3+15x70}
      - {series: 'columba_commit_age_seconds{node="b"}', values: 3+15x70}
      - {series: 'columba_write_pressure_ratio{node="b"}', values: 1+0x70}
    alert_rule_test:
      - alertname: ColumbaSlowDisk
        eval_time: 1m
        exp_alerts:
          - exp_labels: {node: a, severity: warning}
            exp_annotations:
              summary: a has a slow disk.
              runbook_url: file:///usr/share/doc/columba-node/runbook.md#slow-disk

  - interval: 15s
    input_series:
      - {series: 'columba_disk_writable_bytes{node="a"}', values: 9+0x70}
      - {series: 'columba_disk_writable_bytes{node="b"}', values: 11+0x70}
      - {series: 'columba_disk_size_bytes{node="a"}', values: 100+0x70}
      - {series: 'columba_disk_size_bytes{node="b"}', values: 100+0x70}
      - {series: 'columba_disk_full{node="a"}', values: 0+0x70}
      - {series: 'columba_disk_full{node="b"}', values: 0+0x70}
    alert_rule_test:
      - {alertname: ColumbaDiskLow, eval_time: 0s, exp_alerts: []}
      - alertname: ColumbaDiskLow
        eval_time: 1m
        exp_alerts:
          - exp_labels: {node: a, severity: warning}
            exp_annotations:
              summary: a has a nearly full disk.
              runbook_url: file:///usr/share/doc/columba-node/runbook.md#disk-space

  - interval: 15s
    input_series:
      - {series: 'columba_disk_full{node="a"}', values: 1+0x70}
      - {series: 'columba_disk_full{node="b"}', values: 0+0x70}
    alert_rule_test:
      - alertname: ColumbaDiskFull
        eval_time: 1m
        exp_alerts:
          - exp_labels: {node: a, severity: critical}
            exp_annotations:
              summary: a has a full disk and rejects writes.
              runbook_url: file:///usr/share/doc/columba-node/runbook.md#disk-space

  - interval: 15s
    input_series:
      - {series: 'columba_clock_offset_seconds{node="a"}', values: -2+0x70}
      - {series: 'columba_clock_offset_seconds{node="b"}', values: 0.4+0x70}
    alert_rule_test:
      - {alertname: ColumbaClockSkew, eval_time: 0s, exp_alerts: []}
      - alertname: ColumbaClockSkew
        eval_time: 1m
        exp_alerts:
          - exp_labels: {node: a, severity: warning}
            exp_annotations:
              summary: The clock of a is off by more than a second.
              runbook_url: file:///usr/share/doc/columba-node/runbook.md#clock-skew

  - interval: 15s
    input_series:
      - {series: 'columba_top_conversation_rate{node="a"}', values: 300+0x70}
      - {series: 'columba_top_conversation_rate{node="b"}', values: 300+0x70}
      - {series: 'columba_top_conversation_ratio{node="a"}', values: 0.8+0x70}
      - {series: 'columba_top_conversation_ratio{node="b"}', values: 0.1+0x70}
    alert_rule_test:
      - {alertname: ColumbaHotConversation, eval_time: 0s, exp_alerts: []}
      - alertname: ColumbaHotConversation
        eval_time: 1m
        exp_alerts:
          - exp_labels: {node: a, severity: warning}
            exp_annotations:
              summary: One conversation causes most requests on a.
              runbook_url: file:///usr/share/doc/columba-node/runbook.md#hot-conversation

  - interval: 15s
    input_series:
      - {series: 'columba_hints{node="a"}', values: 5000+0x70}
      - {series: 'columba_hints{node="b"}', values: 3+0x70}
    alert_rule_test:
      - {alertname: ColumbaHintBacklog, eval_time: 0s, exp_alerts: []}
      - alertname: ColumbaHintBacklog
        eval_time: 16m
        exp_alerts:
          - exp_labels: {node: a, severity: warning}
            exp_annotations:
              summary: a holds writes that other nodes have missed.
              runbook_url: file:///usr/share/doc/columba-node/runbook.md#hint-backlog

  - interval: 15s
    input_series:
      - {series: 'columba_repair_age_seconds{node="a"}', values: 90000+0x70}
      - {series: 'columba_repair_age_seconds{node="b"}', values: 80000+0x70}
    alert_rule_test:
      - {alertname: ColumbaRepairOverdue, eval_time: 0s, exp_alerts: []}
      - alertname: ColumbaRepairOverdue
        eval_time: 6m
        exp_alerts:
          - exp_labels: {node: a, severity: warning}
            exp_annotations:
              summary: Repair on a is more than a day behind.
              runbook_url: file:///usr/share/doc/columba-node/runbook.md#repair-overdue

  - interval: 15s
    input_series:
      - {series: 'columba_scrub_age_seconds{node="a"}', values: 200000+0x70}
      - {series: 'columba_scrub_interval_seconds{node="a"}', values: 86400+0x70}
      - {series: 'columba_scrub_age_seconds{node="b"}', values: 1200000+0x70}
      - {series: 'columba_scrub_interval_seconds{node="b"}', values: 604800+0x70}
    alert_rule_test:
      - {alertname: ColumbaScrubLate, eval_time: 0s, exp_alerts: []}
      - alertname: ColumbaScrubLate
        eval_time: 6m
        exp_alerts:
          - exp_labels: {node: a, severity: warning}
            exp_annotations:
              summary: The scrub on a is late, so deleted rows are not purged.
              runbook_url: file:///usr/share/doc/columba-node/runbook.md#scrub-late

  - interval: 15s
    input_series:
      - {series: 'columba_damage_total{node="a"}', values: 0+1x70}
      - {series: 'columba_damage_total{node="b"}', values: 2+0x70}
    alert_rule_test:
      - alertname: ColumbaDataCorruption
        eval_time: 1m
        exp_alerts:
          - exp_labels: {node: a, severity: critical}
            exp_annotations:
              summary: a has read corrupt data.
              runbook_url: file:///usr/share/doc/columba-node/runbook.md#data-corruption

  - interval: 15s
    input_series:
      - {series: 'columba_push_backlog_seconds{node="a"}', values: 20+0x70}
      - {series: 'columba_push_backlog_seconds{node="b"}', values: 10+0x70}
    alert_rule_test:
      - alertname: ColumbaPushBacklog
        eval_time: 2m
        exp_alerts:
          - exp_labels: {node: a, severity: warning}
            exp_annotations:
              summary: a is behind with push notifications.
              runbook_url: file:///usr/share/doc/columba-node/runbook.md#push-backlog

  - interval: 15s
    input_series:
      - {series: 'columba_write_pressure_ratio{node="a"}', values: 0.95+0x70}
      - {series: 'columba_write_pressure_ratio{node="b"}', values: 0.3+0x70}
    alert_rule_test:
      - alertname: ColumbaCompactionBacklog
        eval_time: 6m
        exp_alerts:
          - exp_labels: {node: a, severity: warning}
            exp_annotations:
              summary: a slows writes because compaction is behind.
              runbook_url: file:///usr/share/doc/columba-node/runbook.md#compaction-backlog

  - interval: 15s
    input_series:
      - {series: 'columba_core_load_ratio{node="a"}', values: 0.55+0x70}
      - {series: 'columba_core_wait_ratio{node="a"}', values: 0.4+0x70}
      - {series: 'columba_core_wait_ratio{node="b"}', values: 0.4+0x70}
      - {series: 'columba_core_load_ratio{node="b"}', values: 0.3+0x70}
    alert_rule_test:
      - alertname: ColumbaBusyCore
        eval_time: 6m
        exp_alerts:
          - exp_labels: {node: a, severity: warning}
            exp_annotations:
              summary: a has a saturated core thread.
              runbook_url: file:///usr/share/doc/columba-node/runbook.md#busy-core-thread

  - interval: 15s
    input_series:
      - {series: 'columba_send_checks_failed_total{node="a"}', values: 0+1x70}
      - {series: 'columba_send_checks_failed_total{node="b"}', values: 3+0x70}
    alert_rule_test:
      - alertname: ColumbaSendCheckFailing
        eval_time: 3m
        exp_alerts:
          - exp_labels: {node: a, severity: critical}
            exp_annotations:
              summary: a cannot have messages checked by the backend.
              runbook_url: file:///usr/share/doc/columba-node/runbook.md#send-check-failing

  - interval: 15s
    input_series:
      - {series: 'columba_gateway_webhook_backlog_seconds{instance="a"}', values: 61+0x70}
      - {series: 'columba_gateway_webhook_backlog_seconds{instance="b"}', values: 60+0x70}
    alert_rule_test:
      - alertname: ColumbaWebhookBacklog
        eval_time: 3m
        exp_alerts:
          - exp_labels: {instance: a, severity: warning}
            exp_annotations:
              summary: The webhooks of the gateway a are behind.
              runbook_url: file:///usr/share/doc/columba-node/runbook.md#webhook-backlog

  - interval: 15s
    input_series:
      - {series: 'columba_gateway_webhook_gaps_total{instance="a"}', values: 1+0x70}
      - {series: 'columba_gateway_webhook_gaps_total{instance="b"}', values: 0+0x70}
    alert_rule_test:
      - alertname: ColumbaWebhookGap
        eval_time: 3m
        exp_alerts:
          - exp_labels: {instance: a, severity: warning}
            exp_annotations:
              summary: The gateway a has lost webhook events.
              runbook_url: file:///usr/share/doc/columba-node/runbook.md#webhook-backlog

  - interval: 15s
    input_series:
      - {series: 'columba_memory_missing_bytes{node="a"}', values: 9+0x70}
      - {series: 'columba_memory_missing_bytes{node="b"}', values: 0+0x70}
    alert_rule_test:
      - alertname: ColumbaMemoryLow
        eval_time: 2m
        exp_alerts:
          - exp_labels: {node: a, severity: warning}
            exp_annotations:
              summary: a needs more memory than its container allows.
              runbook_url: file:///usr/share/doc/columba-node/runbook.md#low-memory

  - interval: 15s
    input_series:
      - {series: 'columba_corruption_time{node="a"}', values: 1+0x70}
      - {series: 'columba_corruption_time{node="b"}', values: 0+0x70}
    alert_rule_test:
      - alertname: ColumbaDataCorruption
        eval_time: 2m
        exp_alerts:
          - exp_labels: {node: a, severity: critical}
            exp_annotations:
              summary: a has read corrupt data.
              runbook_url: file:///usr/share/doc/columba-node/runbook.md#data-corruption

  - interval: 15s
    input_series:
      - {series: 'columba_certificate_expiry{node="a"}', values: 1100000+0x70}
      - {series: 'columba_certificate_expiry{node="b"}', values: 0+0x70}
      - {series: 'columba_certificate_expiry{node="c"}', values: 1300000+0x70}
    alert_rule_test:
      - alertname: ColumbaCertificateExpiring
        eval_time: 1m
        exp_alerts:
          - exp_labels: {node: a, severity: warning}
            exp_annotations:
              summary: The certificate of a expires within 14 days.
              runbook_url: file:///usr/share/doc/columba-node/runbook.md#certificate-expiry

  - interval: 15s
    input_series:
      - {series: 'columba_backup_age_seconds{node="a"}', values: 100000+0x70}
      - {series: 'columba_backup_age_seconds{node="b"}', values: 3600+0x70}
      - {series: 'columba_uptime_seconds{node="a"}', values: 60+0x70}
      - {series: 'columba_uptime_seconds{node="b"}', values: 900000+0x70}
      - {series: 'columba_uptime_seconds{node="c"}', values: 60+0x70}
    alert_rule_test:
      - {alertname: ColumbaBackupOld, eval_time: 0s, exp_alerts: []}
      - alertname: ColumbaBackupOld
        eval_time: 6m
        exp_alerts:
          - exp_labels: {node: a, severity: warning}
            exp_annotations:
              summary: a has no backup from the last 26 hours.
              runbook_url: file:///usr/share/doc/columba-node/runbook.md#old-backup

  - interval: 15s
    input_series:
      - {series: 'columba_uptime_seconds{node="a"}', values: 100000+0x70}
    alert_rule_test:
      - alertname: ColumbaBackupOld
        eval_time: 6m
        exp_alerts:
          - exp_labels: {node: a, severity: warning}
            exp_annotations:
              summary: a has no backup from the last 26 hours.
              runbook_url: file:///usr/share/doc/columba-node/runbook.md#old-backup

  - interval: 15s
    input_series:
      - {series: 'columba_backup_verified_age_seconds{job="stale",node="a"}', values: 100000+0x70}
      - {series: 'columba_backup_verified_age_seconds{job="sound",node="a"}', values: 100000+0x70}
      - {series: 'columba_backup_verified_age_seconds{job="sound",node="b"}', values: 3600+0x70}
      - {series: 'columba_uptime_seconds{job="sound",node="c"}', values: 900000+0x70}
    alert_rule_test:
      - {alertname: ColumbaBackupUnverified, eval_time: 0s, exp_alerts: []}
      - alertname: ColumbaBackupUnverified
        eval_time: 6m
        exp_alerts:
          - exp_labels: {job: stale, severity: warning}
            exp_annotations:
              summary: The backups have not passed a verification for 26 hours.
              runbook_url: file:///usr/share/doc/columba-node/runbook.md#old-backup

  - interval: 15s
    input_series:
      - {series: 'columba_erasure_failed{node="a"}', values: 1+0x70}
      - {series: 'columba_erasure_failed{node="b"}', values: 0+0x70}
    alert_rule_test:
      - {alertname: ColumbaErasureFailed, eval_time: 0s, exp_alerts: []}
      - alertname: ColumbaErasureFailed
        eval_time: 6m
        exp_alerts:
          - exp_labels: {node: a, severity: warning}
            exp_annotations:
              summary: a cannot complete background erasures.
              runbook_url: file:///usr/share/doc/columba-node/runbook.md#failed-erasure

  - interval: 15s
    input_series:
      - {series: 'columba_hints_held_back{node="a"}', values: 1+0x70}
      - {series: 'columba_hints_held_back{node="b"}', values: 0+0x70}
    alert_rule_test:
      - {alertname: ColumbaHintsPaused, eval_time: 0s, exp_alerts: []}
      - alertname: ColumbaHintsPaused
        eval_time: 16m
        exp_alerts:
          - exp_labels: {node: a, severity: warning}
            exp_annotations:
              summary: a holds hints whose delivery is paused.
              runbook_url: file:///usr/share/doc/columba-node/runbook.md#paused-hints

  - interval: 15s
    input_series:
      - {series: 'columba_task_stalled_seconds{node="a"}', values: 901+0x70}
      - {series: 'columba_task_stalled_seconds{node="b"}', values: 900+0x70}
    alert_rule_test:
      - {alertname: ColumbaTaskStalled, eval_time: 0s, exp_alerts: []}
      - alertname: ColumbaTaskStalled
        eval_time: 6m
        exp_alerts:
          - exp_labels: {node: a, severity: warning}
            exp_annotations:
              summary: a has a task that makes no progress.
              runbook_url: file:///usr/share/doc/columba-node/runbook.md#stalled-task

  - interval: 15s
    input_series:
      - {series: 'columba_backup_failed{node="a"}', values: 1+0x70}
      - {series: 'columba_backup_failed{node="b"}', values: 0+0x70}
    alert_rule_test:
      - {alertname: ColumbaBackupFailed, eval_time: 0s, exp_alerts: []}
      - alertname: ColumbaBackupFailed
        eval_time: 6m
        exp_alerts:
          - exp_labels: {node: a, severity: warning}
            exp_annotations:
              summary: The last backup of a failed.
              runbook_url: file:///usr/share/doc/columba-node/runbook.md#failed-backup

  - interval: 15s
    input_series:
      - {series: 'columba_backup_warnings{node="a"}', values: 1+0x70}
      - {series: 'columba_backup_warnings{node="b"}', values: 0+0x70}
    alert_rule_test:
      - {alertname: ColumbaBackupRetention, eval_time: 0s, exp_alerts: []}
      - alertname: ColumbaBackupRetention
        eval_time: 6m
        exp_alerts:
          - exp_labels: {node: a, severity: warning}
            exp_annotations:
              summary: a cannot remove old backups, or a lifecycle rule affects them.
              runbook_url: file:///usr/share/doc/columba-node/runbook.md#old-backup

  - interval: 4m
    input_series:
      - {series: 'columba_upgrade_pending{node="a"}', values: 1+0x400}
      - {series: 'columba_upgrade_pending{node="b"}', values: 0+0x400}
    alert_rule_test:
      - {alertname: ColumbaUpgradeUnfinished, eval_time: 0s, exp_alerts: []}
      - alertname: ColumbaUpgradeUnfinished
        eval_time: 25h
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations:
              summary: An upgrade has not been finalized for a day.
              runbook_url: file:///usr/share/doc/columba-node/runbook.md#unfinished-upgrade

  - interval: 15s
    input_series:
      - {series: 'columba_gateway_ready{instance="a"}', values: 0+0x200}
      - {series: 'columba_gateway_ready{instance="b"}', values: 1+0x200}
    alert_rule_test:
      - {alertname: ColumbaGatewayNotReady, eval_time: 0s, exp_alerts: []}
      - alertname: ColumbaGatewayNotReady
        eval_time: 1m
        exp_alerts:
          - exp_labels: {instance: a, severity: critical}
            exp_annotations:
              summary: The gateway a cannot reach the cluster.
              runbook_url: file:///usr/share/doc/columba-node/runbook.md#gateway-errors

  - interval: 15s
    input_series:
      - {series: 'columba_gateway_requests_total{instance="a",method="Send",code="ok"}', values: 0+980x200}
      - {series: 'columba_gateway_requests_total{instance="a",method="Send",code="unavailable"}', values: 0+20x200}
      - {series: 'columba_gateway_requests_total{instance="b",method="Send",code="ok"}', values: 0+900x200}
      - {series: 'columba_gateway_requests_total{instance="b",method="Send",code="unavailable"}', values: 0+9x200}
      - {series: 'columba_gateway_requests_total{instance="b",method="Send",code="not_found"}', values: 0+91x200}
    alert_rule_test:
      - {alertname: ColumbaGatewayErrors, eval_time: 0s, exp_alerts: []}
      - alertname: ColumbaGatewayErrors
        eval_time: 5m
        exp_alerts:
          - exp_labels: {instance: a, severity: critical}
            exp_annotations:
              summary: Over 1% of calls fail on the gateway a.
              runbook_url: file:///usr/share/doc/columba-node/runbook.md#gateway-errors

  - interval: 15s
    input_series:
      - {series: 'columba_gateway_tunnel_node_failures_total{instance="a"}', values: 0+6x200}
      - {series: 'columba_gateway_tunnels_opened_total{instance="a"}', values: 0+10x200}
      - {series: 'columba_gateway_tunnel_node_failures_total{instance="b"}', values: 0+4x200}
      - {series: 'columba_gateway_tunnels_opened_total{instance="b"}', values: 0+10x200}
    alert_rule_test:
      - {alertname: ColumbaGatewayTunnelFailures, eval_time: 0s, exp_alerts: []}
      - alertname: ColumbaGatewayTunnelFailures
        eval_time: 10m
        exp_alerts:
          - exp_labels: {instance: a, severity: critical}
            exp_annotations:
              summary: Most tunnels of the gateway a reach no node.
              runbook_url: file:///usr/share/doc/columba-node/runbook.md#gateway-errors

  - interval: 15s
    input_series:
      - {series: 'columba_gateway_request_duration_seconds_bucket{instance="a",method="Send",le="1"}', values: 0+90x200}
      - {series: 'columba_gateway_request_duration_seconds_bucket{instance="a",method="Send",le="5"}', values: 0+100x200}
      - {series: 'columba_gateway_request_duration_seconds_bucket{instance="a",method="Send",le="+Inf"}', values: 0+100x200}
      - {series: 'columba_gateway_request_duration_seconds_bucket{instance="b",method="Send",le="1"}', values: 0+100x200}
      - {series: 'columba_gateway_request_duration_seconds_bucket{instance="b",method="Send",le="5"}', values: 0+100x200}
      - {series: 'columba_gateway_request_duration_seconds_bucket{instance="b",method="Send",le="+Inf"}', values: 0+100x200}
      - {series: 'columba_gateway_request_duration_seconds_bucket{instance="b",method="Sync",le="1"}', values: 0+0x200}
      - {series: 'columba_gateway_request_duration_seconds_bucket{instance="b",method="Sync",le="5"}', values: 0+100x200}
      - {series: 'columba_gateway_request_duration_seconds_bucket{instance="b",method="Sync",le="+Inf"}', values: 0+100x200}
    alert_rule_test:
      - {alertname: ColumbaGatewayLatency, eval_time: 0s, exp_alerts: []}
      - alertname: ColumbaGatewayLatency
        eval_time: 5m
        exp_alerts:
          - exp_labels: {instance: a, severity: warning}
            exp_annotations:
              summary: The p99 latency of the gateway a is over 1 s.
              runbook_url: file:///usr/share/doc/columba-node/runbook.md#gateway-latency

  - interval: 15s
    input_series:
      - {series: 'columba_gateway_jwks_failures_total{instance="a"}', values: 0+1x200}
      - {series: 'columba_gateway_jwks_failures_total{instance="b"}', values: 0 1+0x200}
    alert_rule_test:
      - {alertname: ColumbaGatewayLoginKeys, eval_time: 0s, exp_alerts: []}
      - alertname: ColumbaGatewayLoginKeys
        eval_time: 20m
        exp_alerts:
          - exp_labels: {instance: a, severity: warning}
            exp_annotations:
              summary: The gateway a cannot fetch the identity provider's keys.
              runbook_url: file:///usr/share/doc/columba-node/runbook.md#gateway-keys

  - interval: 15s
    input_series:
      - {series: 'columba_gateway_reload_failures_total{instance="a"}', values: 0 1+0x200}
      - {series: 'columba_gateway_reload_failures_total{instance="b"}', values: 1+0x200}
    alert_rule_test:
      - {alertname: ColumbaGatewayReloadFailed, eval_time: 0s, exp_alerts: []}
      - alertname: ColumbaGatewayReloadFailed
        eval_time: 1m
        exp_alerts:
          - exp_labels: {instance: a, severity: warning}
            exp_annotations:
              summary: The gateway a could not reload its keys.
              runbook_url: file:///usr/share/doc/columba-node/runbook.md#gateway-keys

  - interval: 15s
    input_series:
      - {series: 'columba_gateway_file_sweep_failures_total{instance="a"}', values: 0+1x600}
      - {series: 'columba_gateway_file_sweep_failures_total{instance="b"}', values: 0 1+0x600}
    alert_rule_test:
      - {alertname: ColumbaGatewaySweepFailing, eval_time: 0s, exp_alerts: []}
      - alertname: ColumbaGatewaySweepFailing
        eval_time: 130m
        exp_alerts:
          - exp_labels: {instance: a, severity: warning}
            exp_annotations:
              summary: The gateway a cannot remove the files of deleted messages.
              runbook_url: file:///usr/share/doc/columba-node/runbook.md#file-sweeps
