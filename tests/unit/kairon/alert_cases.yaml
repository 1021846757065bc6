# Input of `promtool test rules`.
rule_files: [../../../host/kairon/kinds/alerts.yaml]
evaluation_interval: 1m
tests:
  - interval: 1m
    input_series:
      - {series: 'kairon_migration_phase_age_seconds{namespace="n", name="lost", phase="NeedsRecovery"}', values: 0+60x60}
      - {series: 'kairon_migration_phase_age_seconds{namespace="n", name="slow", phase="Running"}', values: 0+60x60}
      - {series: 'kairon_migration_phase_age_seconds{namespace="n", name="waits", phase="Blocked"}', values: 0+60x60}
    alert_rule_test:
      - {alertname: KaironMigrationNeedsRecoveryStuck, eval_time: 20m}
      - alertname: KaironMigrationNeedsRecoveryStuck
        eval_time: 21m
        exp_alerts:
          - exp_labels: {severity: page, namespace: "n", name: lost, phase: NeedsRecovery}
            exp_annotations:
              summary: Migration n/lost needs manual recovery
              runbook: docs/guide/vm-operations.md#kaironmigrationneedsrecoverystuck
      - {alertname: KaironMigrationStuckInFlight, eval_time: 35m}
      - alertname: KaironMigrationStuckInFlight
        eval_time: 36m
        exp_alerts:
          - exp_labels: {severity: warn, namespace: "n", name: slow, phase: Running}
            exp_annotations:
              summary: Migration n/slow has been Running for 36m 0s
              runbook: docs/guide/vm-operations.md#kaironmigrationstuckinflight
  - interval: 1m
    input_series:
      # Two failures, then three more after a restart of the controller.
      - {series: 'kairon_migration_completed_total{result="failed"}', values: 0+0x35 2+0x4 0 3+0x60}
      - {series: 'kairon_migration_completed_total{result="succeeded"}', values: 0+1x100}
    alert_rule_test:
      - {alertname: KaironMigrationFailureRateHigh, eval_time: 40m}
      - alertname: KaironMigrationFailureRateHigh
        eval_time: 45m
        exp_alerts:
          - exp_labels: {severity: warn}
            exp_annotations:
              summary: 5 migrations have failed within 30 minutes
              runbook: docs/guide/vm-operations.md#kaironmigrationfailureratehigh
      - {alertname: KaironMigrationFailureRateHigh, eval_time: 80m}
  - interval: 1m
    input_series:
      - {series: 'kairon_migration_dataplane_encrypted{namespace="n", name="plain", phase="Running"}', values: 0 0 stale}
      - {series: 'kairon_migration_dataplane_encrypted{namespace="n", name="tls", phase="Running"}', values: 1+0x5}
    alert_rule_test:
      - alertname: KaironMigrationDataPlaneUnencrypted
        eval_time: 1m
        exp_alerts:
          - exp_labels: {severity: info, namespace: "n", name: plain, phase: Running}
            exp_annotations:
              summary: The memory of n/plain is transferred unencrypted
              runbook: docs/guide/vm-operations.md#kaironmigrationdataplaneunencrypted
      - {alertname: KaironMigrationDataPlaneUnencrypted, eval_time: 3m}
