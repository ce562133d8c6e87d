# Prometheus alerting rules for Columba. Scrape each cluster's nodes as one job and its gateways as
# another, both with names that start with "columba". If you host the manual, point each runbook_url
# at your copy of how-to/runbook.md.
groups:
  - name: columba
    interval: 5s
    rules:
      - alert: ColumbaNodeDown
        expr: |
          max by (job, node) (
            label_replace(count by (job, peer) (columba_peer_down), "node", "$1", "peer", "(.*)"))
        for: 20s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.node }} is down."
          runbook_url: file:///usr/share/doc/columba-node/runbook.md#node-down

      - alert: ColumbaScrapeFailed
        expr: up{job=~"columba.*"} == 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} does not serve metrics."
          runbook_url: file:///usr/share/doc/columba-node/runbook.md#node-down

      - alert: ColumbaQuorumAtRisk
        expr: max by (job) (columba_ranges_at_risk) > 0
        for: 30s
        labels: {severity: warning}
        annotations:
          summary: "One more failure will leave {{ $value }} ranges without a quorum."
          runbook_url: file:///usr/share/doc/columba-node/runbook.md#quorum-at-risk

      - alert: ColumbaQuorumLost
        expr: columba_ranges_unavailable > 0
        for: 15s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.node }} cannot reach a quorum for some ranges."
          runbook_url: file:///usr/share/doc/columba-node/runbook.md#quorum-lost

      - alert: ColumbaHighErrorRate
        expr: |
          rate(columba_request_errors_total[1m]) + rate(columba_requests_refused_total[1m])
          > 0.01 * sum without (of) (rate(columba_latency_seconds_count{of!="commit"}[1m]))
        for: 90s
        labels: {severity: critical}
        annotations:
          summary: "Over 1% of requests fail on {{ $labels.node }}."
          runbook_url: file:///usr/share/doc/columba-node/runbook.md#high-error-rate

      - alert: ColumbaHighLatency
        expr: |
          histogram_quantile(0.99,
            sum without (of) (rate(columba_latency_seconds_bucket{of=~"send|read"}[1m]))) > 0.5
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "The p99 latency of {{ $labels.node }} is over 500 ms."
          runbook_url: file:///usr/share/doc/columba-node/runbook.md#high-latency

      - alert: ColumbaSlowDisk
        expr: |
          (
            (columba_commit_median_seconds >= 0.1 unless columba_commit_samples < 3)
            unless columba_core_wait_ratio >= 0.7
            or columba_commit_median_seconds >= 2 or columba_commit_age_seconds >= 2
          ) unless columba_write_pressure_ratio >= 0.95
        for: 15s
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.node }} has a slow disk."
          runbook_url: file:///usr/share/doc/columba-node/runbook.md#slow-disk

      - alert: ColumbaDiskLow
        expr: columba_disk_writable_bytes < 0.1 * columba_disk_size_bytes and columba_disk_full == 0
        for: 15s
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.node }} has a nearly full disk."
          runbook_url: file:///usr/share/doc/columba-node/runbook.md#disk-space

      - alert: ColumbaDiskFull
        expr: columba_disk_full == 1
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.node }} has a full disk and rejects writes."
          runbook_url: file:///usr/share/doc/columba-node/runbook.md#disk-space

      - alert: ColumbaClockSkew
        expr: abs(columba_clock_offset_seconds) > 1
        for: 15s
        labels: {severity: warning}
        annotations:
          summary: "The clock of {{ $labels.node }} is off by more than a second."
          runbook_url: file:///usr/share/doc/columba-node/runbook.md#clock-skew

      - alert: ColumbaHotConversation
        expr: columba_top_conversation_rate >= 50 and columba_top_conversation_ratio >= 0.5
        for: 20s
        labels: {severity: warning}
        annotations:
          summary: "One conversation causes most requests on {{ $labels.node }}."
          runbook_url: file:///usr/share/doc/columba-node/runbook.md#hot-conversation

      - alert: ColumbaHintBacklog
        expr: columba_hints > 1000
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.node }} holds writes that other nodes have missed."
          runbook_url: file:///usr/share/doc/columba-node/runbook.md#hint-backlog

      - alert: ColumbaPushBacklog
        expr: columba_push_backlog_seconds > 15
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.node }} is behind with push notifications."
          runbook_url: file:///usr/share/doc/columba-node/runbook.md#push-backlog

      - alert: ColumbaCompactionBacklog
        expr: columba_write_pressure_ratio >= 0.4
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.node }} slows writes because compaction is behind."
          runbook_url: file:///usr/share/doc/columba-node/runbook.md#compaction-backlog
      - alert: ColumbaBusyCore
        expr: columba_core_wait_ratio >= 0.7 or columba_core_wait_ratio + columba_core_load_ratio >= 0.9
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.node }} has a saturated core thread."
          runbook_url: file:///usr/share/doc/columba-node/runbook.md#busy-core-thread

      - alert: ColumbaSendCheckFailing
        expr: rate(columba_send_checks_failed_total[1m]) > 0
        for: 90s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.node }} cannot have messages checked by the backend."
          runbook_url: file:///usr/share/doc/columba-node/runbook.md#send-check-failing

      - alert: ColumbaMemoryLow
        expr: columba_memory_missing_bytes > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.node }} needs more memory than its container allows."
          runbook_url: file:///usr/share/doc/columba-node/runbook.md#low-memory

      - alert: ColumbaRepairOverdue
        expr: columba_repair_age_seconds > 24 * 3600
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Repair on {{ $labels.node }} is more than a day behind."
          runbook_url: file:///usr/share/doc/columba-node/runbook.md#repair-overdue

      - alert: ColumbaScrubLate
        expr: columba_scrub_age_seconds > 2 * columba_scrub_interval_seconds
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The scrub on {{ $labels.node }} is late, so deleted rows are not purged."
          runbook_url: file:///usr/share/doc/columba-node/runbook.md#scrub-late

      - alert: ColumbaDataCorruption
        expr: time() - (columba_corruption_time > 0) < 26 * 3600 or increase(columba_damage_total[1h]) > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.node }} has read corrupt data."
          runbook_url: file:///usr/share/doc/columba-node/runbook.md#data-corruption

      - alert: ColumbaCertificateExpiring
        expr: (columba_certificate_expiry > 0) - time() < 14 * 86400
        labels: {severity: warning}
        annotations:
          summary: "The certificate of {{ $labels.node }} expires within 14 days."
          runbook_url: file:///usr/share/doc/columba-node/runbook.md#certificate-expiry

      - alert: ColumbaErasureFailed
        expr: columba_erasure_failed > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.node }} cannot complete background erasures."
          runbook_url: file:///usr/share/doc/columba-node/runbook.md#failed-erasure

      - alert: ColumbaHintsPaused
        expr: columba_hints_held_back > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.node }} holds hints whose delivery is paused."
          runbook_url: file:///usr/share/doc/columba-node/runbook.md#paused-hints

      - alert: ColumbaTaskStalled
        expr: columba_task_stalled_seconds > 900
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.node }} has a task that makes no progress."
          runbook_url: file:///usr/share/doc/columba-node/runbook.md#stalled-task

      - alert: ColumbaBackupFailed
        expr: columba_backup_failed > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The last backup of {{ $labels.node }} failed."
          runbook_url: file:///usr/share/doc/columba-node/runbook.md#failed-backup

      - alert: ColumbaBackupOld
        expr: (columba_backup_age_seconds or columba_uptime_seconds) > 26 * 3600
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.node }} has no backup from the last 26 hours."
          runbook_url: file:///usr/share/doc/columba-node/runbook.md#old-backup

      - alert: ColumbaBackupUnverified
        expr: (min by (job) (columba_backup_verified_age_seconds) or max by (job) (columba_uptime_seconds)) > 26 * 3600
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The backups have not passed a verification for 26 hours."
          runbook_url: file:///usr/share/doc/columba-node/runbook.md#old-backup

      - alert: ColumbaBackupRetention
        expr: columba_backup_warnings > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.node }} cannot remove old backups, or a lifecycle rule affects them."
          runbook_url: file:///usr/share/doc/columba-node/runbook.md#old-backup

      - alert: ColumbaUpgradeUnfinished
        expr: max by (job) (columba_upgrade_pending) == 1
        for: 24h
        labels: {severity: warning}
        annotations:
          summary: "An upgrade has not been finalized for a day."
          runbook_url: file:///usr/share/doc/columba-node/runbook.md#unfinished-upgrade

  - name: columba-gateway
    interval: 5s
    rules:
      - alert: ColumbaGatewayNotReady
        expr: columba_gateway_ready == 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "The gateway {{ $labels.instance }} cannot reach the cluster."
          runbook_url: file:///usr/share/doc/columba-node/runbook.md#gateway-errors

      - alert: ColumbaGatewayErrors
        expr: |
          sum without (method, code) (
            rate(columba_gateway_requests_total{code=~"internal|unavailable|deadline_exceeded"}[1m]))
          > 0.01 * sum without (method, code) (rate(columba_gateway_requests_total[1m]))
        for: 90s
        labels: {severity: critical}
        annotations:
          summary: "Over 1% of calls fail on the gateway {{ $labels.instance }}."
          runbook_url: file:///usr/share/doc/columba-node/runbook.md#gateway-errors

      - alert: ColumbaGatewayTunnelFailures
        expr: |
          rate(columba_gateway_tunnel_node_failures_total[5m])
          > 0.5 * rate(columba_gateway_tunnels_opened_total[5m])
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "Most tunnels of the gateway {{ $labels.instance }} reach no node."
          runbook_url: file:///usr/share/doc/columba-node/runbook.md#gateway-errors

      - alert: ColumbaGatewayLatency
        expr: |
          histogram_quantile(0.99, sum without (method) (
            rate(columba_gateway_request_duration_seconds_bucket{method!="Sync"}[1m]))) > 1
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "The p99 latency of the gateway {{ $labels.instance }} is over 1 s."
          runbook_url: file:///usr/share/doc/columba-node/runbook.md#gateway-latency

      - alert: ColumbaGatewayLoginKeys
        expr: increase(columba_gateway_jwks_failures_total[10m]) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "The gateway {{ $labels.instance }} cannot fetch the identity provider's keys."
          runbook_url: file:///usr/share/doc/columba-node/runbook.md#gateway-keys

      - alert: ColumbaGatewayReloadFailed
        expr: increase(columba_gateway_reload_failures_total[1h]) > 0
        labels: {severity: warning}
        annotations:
          summary: "The gateway {{ $labels.instance }} could not reload its keys."
          runbook_url: file:///usr/share/doc/columba-node/runbook.md#gateway-keys

      - alert: ColumbaWebhookBacklog
        expr: columba_gateway_webhook_backlog_seconds > 60
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The webhooks of the gateway {{ $labels.instance }} are behind."
          runbook_url: file:///usr/share/doc/columba-node/runbook.md#webhook-backlog

      # Not increase(): a gap is often found at start, before the first scrape.
      - alert: ColumbaWebhookGap
        expr: columba_gateway_webhook_gaps_total > 0 unless columba_gateway_webhook_gaps_total == columba_gateway_webhook_gaps_total offset 1h
        labels: {severity: warning}
        annotations:
          summary: "The gateway {{ $labels.instance }} has lost webhook events."
          runbook_url: file:///usr/share/doc/columba-node/runbook.md#webhook-backlog

      - alert: ColumbaGatewaySweepFailing
        expr: increase(columba_gateway_file_sweep_failures_total[1h]) > 0
        for: 2h
        labels: {severity: warning}
        annotations:
          summary: "The gateway {{ $labels.instance }} cannot remove the files of deleted messages."
          runbook_url: file:///usr/share/doc/columba-node/runbook.md#file-sweeps
