# Alerts for Prometheus, for any number of clusters: rule_files: [/etc/prometheus/matriarch-alerts.yml]
# The annotation manual names the page and the heading that say what to do.
groups:
  - name: matriarch
    rules:
      - alert: MatriarchNoPrimary
        expr: max by (scope) (patroni_primary) < 1
        for: 10s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.scope }}: nobody takes writes"
          manual: trouble.md#there-is-no-leader
      - alert: MatriarchCommitsFail
        expr: max by (scope) (matriarch_commits_failing_seconds) > 2
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.scope }}: the primary does not commit"
          manual: trouble.md#a-leader-does-not-commit
      - alert: MatriarchNobodyCouldTakeOver
        expr: max by (scope) (matriarch_successor) < 1 and max by (scope) (patroni_is_paused) < 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.scope }}: if the leader were lost now, nobody would lead"
          manual: trouble.md#nobody-to-spare
      - alert: MatriarchRehearsalFailed
        expr: matriarch_rehearsal_failed > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.scope }}: {{ $labels.name }} fails its failover rehearsal; matriarch list shows why"
          manual: trouble.md#the-failover-rehearsal-fails
      - alert: MatriarchMemberNotHeard
        expr: max by (scope) (matriarch_members_heard) < max by (scope) (max_over_time(matriarch_members_heard[1d]))
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.scope }}: a member is not heard that was there within a day"
          manual: trouble.md#not-heard
      - alert: MatriarchLeaderNotKnown
        expr: patroni_cluster_unlocked > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.scope }}: the agent of {{ $labels.name }} knows of no leader"
          manual: trouble.md#there-is-no-leader
      - alert: MatriarchReplicaDoesNotStream
        expr: patroni_replica == 1 and patroni_postgres_streaming == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.scope }}: {{ $labels.name }} does not stream"
          manual: trouble.md#a-state-in-list
      - alert: MatriarchReplicaBehind
        expr: max by (scope) (patroni_xlog_location) - on (scope) group_right () (patroni_xlog_received_location > 0) > 268435456
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.scope }}: {{ $labels.name }} lacks {{ $value | humanize1024 }}B of WAL"
          manual: trouble.md#a-standby-was-left-behind
      - alert: MatriarchCommitsAtRisk
        expr: max by (scope) (matriarch_wal_at_risk_bytes) > 16777216
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.scope }}: {{ $value | humanize1024 }}B of commits would be lost with the leader"
          manual: synchronous.md#how-much-may-fail
      - alert: MatriarchPaused
        expr: max by (scope) (patroni_is_paused) > 0
        for: 1h
        labels: {severity: info}
        annotations:
          summary: "{{ $labels.scope }}: paused for an hour; nobody fails over"
          manual: maintain.md#pause-the-cluster
      - alert: MatriarchRestartPending
        expr: patroni_pending_restart > 0
        for: 1d
        labels: {severity: info}
        annotations:
          summary: "{{ $labels.scope }}: settings of {{ $labels.name }} wait for a restart"
          manual: maintain.md#restart-postgresql
      - alert: MatriarchLeaderChanged
        expr: max by (scope) (changes(matriarch_term[10m])) > 0
        labels: {severity: info}
        annotations:
          summary: "{{ $labels.scope }}: another member was elected"
          manual: metrics.md#how-long-a-fail-over-took
      - alert: MatriarchCertificateExpiresSoon
        expr: matriarch_certificate_expiry_timestamp_seconds - time() < 14 * 86400
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.scope }}: a certificate in {{ $labels.file }} of {{ $labels.name }} expires within 14 days"
          manual: tls.md#renew-a-certificate
      - alert: MatriarchCertificateExpiring
        expr: matriarch_certificate_expiry_timestamp_seconds - time() < 86400
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.scope }}: a certificate in {{ $labels.file }} of {{ $labels.name }} expires within a day, or has expired"
          manual: tls.md#renew-a-certificate
