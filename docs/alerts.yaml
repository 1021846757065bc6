# Alert rules for Prometheus. See docs/guide/operations.md#monitoring.
groups:
  - name: kube32
    rules:
      - alert: Kube32MovesFail
        expr: sum(increase(kube32_moves_total{outcome="failed"}[30m])) > 2
        labels: {severity: warning}
        annotations:
          summary: "{{ $value | humanize }} migrations failed in the last 30 minutes"
          runbook: docs/guide/operations.md#kube32movesfail
      - alert: Kube32MoveStuck
        expr: min_over_time(kube32_moves_open[5m]) > 0 and increase(kube32_move_freeze_seconds_count[5m]) == 0
        labels: {severity: warning}
        annotations:
          summary: "A migration has been in progress for 5 minutes"
          runbook: docs/guide/operations.md#kube32movestuck
      - alert: Kube32RequestsWait
        expr: min_over_time(kube32_requests_waiting[1m]) > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "Requests are being held for a frozen pod"
          runbook: docs/guide/operations.md#kube32requestswait
      - alert: Kube32CheckpointOld
        expr: time() - kube32_pod_checkpoint_timestamp_seconds > 3 * kube32_pod_checkpoint_interval_seconds
        labels: {severity: warning}
        annotations:
          summary: "The state of pod {{ $labels.namespace }}/{{ $labels.pod }} was saved {{ $value | humanizeDuration }} ago"
          runbook: docs/guide/operations.md#kube32checkpointold
      - alert: Kube32CheckpointMissing
        expr: kube32_pod_checkpoint_interval_seconds unless kube32_pod_checkpoint_timestamp_seconds
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "The state of pod {{ $labels.namespace }}/{{ $labels.pod }} has never been saved"
          runbook: docs/guide/operations.md#kube32checkpointmissing
      - alert: Kube32NodeNotReady
        expr: kube32_node_ready == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Node {{ $labels.node }} is not Ready"
          runbook: docs/guide/operations.md#kube32nodenotready
      - alert: Kube32PodRestarts
        expr: increase(kube32_container_restarts_total[15m]) > 3
        labels: {severity: warning}
        annotations:
          summary: "Pod {{ $labels.namespace }}/{{ $labels.pod }} is restarting repeatedly"
          runbook: docs/guide/operations.md#kube32podrestarts
      - alert: Kube32PodsPending
        expr: sum(kube32_pods{phase="Pending"}) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} pods have not started for 10 minutes"
          runbook: docs/guide/operations.md#kube32podspending
      - alert: Kube32JournalFailed
        expr: kube32_journal_failed == 1
        labels: {severity: critical}
        annotations:
          summary: "A journal write failed; the API is read-only"
          runbook: docs/guide/operations.md#kube32journalfailed
      - alert: Kube32StoreFull
        expr: kube32_store_bytes / kube32_store_capacity_bytes > 0.9
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The journal is {{ $value | humanizePercentage }} full"
          runbook: docs/guide/operations.md#kube32storefull
      - alert: Kube32SnapshotsFull
        expr: kube32_snapshots_bytes / kube32_snapshots_capacity_bytes > 0.9
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The snapshot pool is over 90% full"
          runbook: docs/guide/operations.md#kube32snapshotsfull
      - alert: Kube32ApiErrors
        expr: sum(rate(kube32_api_requests_total{code="500"}[5m])) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The API server is returning internal errors"
          runbook: docs/guide/operations.md#kube32apierrors
  - name: kube32-devices
    rules:
      - alert: Kube32DeviceUnhealthy
        expr: kube32_device_up == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Device {{ $labels.namespace }}/{{ $labels.device }} has no reading"
          runbook: docs/guide/operations.md#kube32deviceunhealthy
      - alert: Kube32RulesStopped
        expr: kube32_rules_up == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "The rules {{ $labels.namespace }}/{{ $labels.rules }} are not running"
          runbook: docs/guide/operations.md#kube32rulesstopped
