# Alert rules for Prometheus. What to do about each is in docs/guide/vm-operations.md, under the alert's name.
groups:
  - name: kairon-migrations
    rules:
      - alert: KaironMigrationNeedsRecoveryStuck
        expr: kairon_migration_phase_age_seconds{phase="NeedsRecovery"} > 900
        for: 5m
        labels: {severity: page}
        annotations:
          summary: "Migration {{ $labels.namespace }}/{{ $labels.name }} needs manual recovery"
          runbook: docs/guide/vm-operations.md#kaironmigrationneedsrecoverystuck
      - alert: KaironMigrationFailureRateHigh
        expr: sum(increase(kairon_migration_completed_total{result="failed"}[30m])) > 3
        labels: {severity: warn}
        annotations:
          summary: "{{ $value | humanize }} migrations have failed within 30 minutes"
          runbook: docs/guide/vm-operations.md#kaironmigrationfailureratehigh
      - alert: KaironMigrationStuckInFlight
        expr: kairon_migration_phase_age_seconds{phase=~"Starting|Running|Cutover|Adopting|Stopping|Restarting"} > 1800
        for: 5m
        labels: {severity: warn}
        annotations:
          summary: "Migration {{ $labels.namespace }}/{{ $labels.name }} has been {{ $labels.phase }} for {{ $value | humanizeDuration }}"
          runbook: docs/guide/vm-operations.md#kaironmigrationstuckinflight
      - alert: KaironMigrationDataPlaneUnencrypted
        expr: kairon_migration_dataplane_encrypted{phase=~"Starting|Running"} == 0
        labels: {severity: info}
        annotations:
          summary: "The memory of {{ $labels.namespace }}/{{ $labels.name }} is transferred unencrypted"
          runbook: docs/guide/vm-operations.md#kaironmigrationdataplaneunencrypted
