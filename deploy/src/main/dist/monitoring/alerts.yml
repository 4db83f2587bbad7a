# Prometheus alerting rules for any number of clusters. In prometheus.yml, set rule_files: [/etc/prometheus/matriarch-alerts.yml]
# The "manual" annotation names the section of the manual that describes what to do.
groups:
  - name: matriarch
    rules:
      - alert: MatriarchClusterDown
        # Under another job name than "matriarch", a cluster is remembered for a day.
        expr: >-
          (max by (job, scope) (last_over_time(matriarch_term[1d])) unless on (scope) matriarch_term)
          or on (job) max by (job) (up{job="matriarch"}) == 0
        for: 15s
        labels: {severity: critical}
        annotations:
          summary: "{{ or $labels.scope $labels.job }}: no agent answers"
          manual: operation/troubleshooting.md#member-unreachable
      - alert: MatriarchAgentDown
        expr: up{job="matriarch"} == 0 or (up == 0 and on (job, instance) last_over_time(matriarch_term[1d]))
        for: 30s
        labels: {severity: warning}
        annotations:
          summary: "the agent at {{ $labels.instance }} does not answer"
          manual: operation/troubleshooting.md#member-unreachable
      - alert: MatriarchCondition
        # An agent that has lost a leader which others know does not speak for the cluster.
        expr: >-
          max by (scope, code, member, severity) (matriarch_condition{severity!="note"}
          unless on (scope, name) (patroni_cluster_unlocked == 1 and on (scope) patroni_cluster_unlocked == 0))
        for: 15s
        labels:
          severity: '{{ if eq $labels.severity "alarm" }}critical{{ else }}warning{{ end }}'
        annotations:
          summary: "{{ $labels.scope }}: {{ $labels.code }}{{ with $labels.member }} on {{ . }}{{ end }}; run matriarch list for details"
          manual: reference/conditions.md#codes
      - alert: MatriarchDiskFilling
        # A disk that is already nearly full is the condition disk_low.
        expr: matriarch_disk_free_bytes < 0.4 * matriarch_disk_size_bytes and predict_linear(matriarch_disk_free_bytes[1h], 6 * 3600) < 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.scope }}: the {{ $labels.volume }} volume of {{ $labels.name }} will be full within 6 hours"
          manual: operation/troubleshooting.md#disk-full
      - alert: MatriarchNoPrimary
        expr: max by (scope) (patroni_primary) < 1 unless max by (scope) (patroni_standby_leader) == 1
        for: 10s
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.scope }}: no primary is accepting writes{{ if printf "matriarch_condition{scope=%q,code=%q}" $labels.scope "cluster_stopped" | query }}; the cluster was stopped with matriarch stop-cluster{{ end }}'
          manual: operation/troubleshooting.md#no-leader
      - alert: MatriarchCommitsFail
        expr: max by (scope) (matriarch_commits_failing_seconds) > 2
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.scope }}: commits are failing on the primary"
          manual: operation/troubleshooting.md#commits-hang
      - alert: MatriarchNobodyCouldTakeOver
        expr: max by (scope) (matriarch_successor) < 1 and max by (scope) (patroni_is_paused) < 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.scope }}: no standby could be promoted if the leader failed now"
          manual: operation/troubleshooting.md#no-failover-candidate-or-quorum-at-risk
      - alert: MatriarchRehearsalFailed
        expr: matriarch_rehearsal_failed > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.scope }}: {{ $labels.name }} failed its failover rehearsal; run matriarch list for the reason"
          manual: operation/troubleshooting.md#failover-rehearsal-fails
      - alert: MatriarchMemberNotHeard
        expr: max by (scope) (matriarch_members_heard) < max by (scope) (max_over_time(matriarch_members_heard[1d]))
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.scope }}: a member has become unreachable within the last day"
          manual: operation/troubleshooting.md#member-unreachable
      - alert: MatriarchLeaderNotKnown
        expr: patroni_cluster_unlocked > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.scope }}: no leader is known to {{ $labels.name }}{{ if printf "matriarch_condition{scope=%q,code=%q}" $labels.scope "cluster_stopped" | query }}; the cluster was stopped with matriarch stop-cluster{{ end }}'
          manual: operation/troubleshooting.md#no-leader
      - alert: MatriarchReplicaDoesNotStream
        expr: patroni_replica == 1 and patroni_postgres_streaming == 0 unless matriarch_replicating == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.scope }}: {{ $labels.name }} is not streaming"
          manual: operation/troubleshooting.md#replica-is-not-streaming
      - alert: MatriarchReplicaStalled
        expr: max by (scope, name) (max_over_time(matriarch_replica_stalled[1m])) > 0
        for: 3m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.scope }}: {{ $labels.name }} is stalled{{ with printf "matriarch_replica_stalled{scope=%q,name=%q}" $labels.scope $labels.name | query }}: {{ . | first | label "reason" }}{{ end }}'
          manual: operation/troubleshooting.md#replica-is-not-streaming
      - alert: MatriarchReplicaBehind
        expr: max by (scope) (patroni_xlog_location) - on (scope) group_right () (patroni_xlog_received_location > 0) > 268435456
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.scope }}: the replication lag of {{ $labels.name }} is {{ $value | humanize1024 }}B"
          manual: operation/troubleshooting.md#replication-lag
      - alert: MatriarchCommitsAtRisk
        expr: max by (scope) (matriarch_wal_at_risk_bytes) > 16777216
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.scope }}: {{ $value | humanize1024 }}B of WAL would be lost if the leader failed now"
          manual: production/replication-modes.md#failure-tolerance
      - alert: MatriarchCommitsUnreplicated
        expr: max by (scope) (matriarch_commits_unreplicated) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.scope }}: the primary is acknowledging commits without a synchronous standby"
          manual: production/replication-modes.md#strict-mode
      - alert: MatriarchSourceNotReplicating
        expr: patroni_standby_leader == 1 unless matriarch_replicating == 1
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.scope }}: the standby leader {{ $labels.name }} is not replicating from the source cluster"
          manual: production/standby-clusters.md#when-the-source-fails
      - alert: MatriarchSecondSiteMissing
        expr: max by (scope) (matriarch_second_site_missing) > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.scope }}: no synchronous standby is on a second site"
          manual: production/sites.md#when-a-site-is-lost
      - alert: MatriarchSlotRetainsWal
        expr: matriarch_slot_retained_bytes > 4 * 1024 * 1024 * 1024
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.scope }}: slot {{ $labels.slot }} retains {{ $value | humanize1024 }}B of WAL on {{ $labels.name }}"
          manual: production/replication-slots.md#retained-wal
      - alert: MatriarchSlotNotReady
        expr: matriarch_slot_state{type="logical", state="waiting"} > 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.scope }}: logical slot {{ $labels.slot }} would not survive a failover"
          manual: production/replication-slots.md#slot-states
      - alert: MatriarchSlotLost
        expr: matriarch_slot_state{state="lost"} > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.scope }}: slot {{ $labels.slot }} is lost, and its consumer must be reinitialized"
          manual: production/replication-slots.md#a-lost-slot
      - alert: MatriarchPgBouncerNotRouting
        expr: matriarch_pgbouncer_routing == 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.scope }}: PgBouncer on {{ $labels.name }} is down, or does not route to the primary"
          manual: production/pgbouncer.md#pgbouncer-does-not-route
      - alert: MatriarchBackupOverdue
        expr: max by (scope) (time() - matriarch_backup_last_success_timestamp_seconds - matriarch_backup_max_age_seconds) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.scope }}: no good backup is younger than backup.max_age"
          manual: production/backup.md#backup-health
      - alert: MatriarchBackupRepositoryError
        expr: max by (scope) (matriarch_backup_repository_error) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.scope }}: the backup repository cannot be used; run matriarch list for the reason"
          manual: production/backup.md#backup-health
      - alert: MatriarchRestoreTestFailed
        expr: max by (scope) (matriarch_restore_test_failed) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.scope }}: the last restore test failed; run matriarch list for the reason"
          manual: production/backup.md#testing-a-restore
      - alert: MatriarchRestoreTestOverdue
        # The long "for" leaves a new cluster the time for its first weekly test.
        expr: time() - max by (scope) (max_over_time(matriarch_restore_test_last_success_timestamp_seconds[1h])) > 7 * 86400
        for: 8d
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.scope }}: no recent restore test has passed; run matriarch backup --test"
          manual: production/backup.md#testing-a-restore
      - alert: MatriarchArchiveFailing
        expr: max by (scope) (matriarch_archive_failing_seconds) > 300
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.scope }}: WAL archiving has been failing for 5 minutes"
          manual: production/backup.md#backup-health
      - alert: MatriarchArchiveHole
        expr: max by (scope) (matriarch_archive_hole) > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.scope }}: the WAL archive has a hole after the last good backup; run matriarch backup"
          manual: production/backup.md#backup-health
      - alert: MatriarchVoterDiskSlow
        expr: matriarch_voter_save_seconds > 0.5
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.scope }}: the disk of cluster.data_dir on {{ $labels.name }} is slow or full, which delays failovers"
          manual: production/timeouts.md#slow-disks-and-links
      - alert: MatriarchPaused
        expr: max by (scope) (patroni_is_paused) > 0
        for: 1h
        labels: {severity: info}
        annotations:
          summary: '{{ $labels.scope }}: the cluster has been paused for an hour; automatic failover is disabled{{ if printf "matriarch_condition{scope=%q,code=%q}" $labels.scope "cluster_stopped" | query }}; the cluster was stopped with matriarch stop-cluster{{ end }}'
          manual: operation/maintenance-mode.md#resuming
      - alert: MatriarchRestartPending
        expr: patroni_pending_restart > 0
        for: 1d
        labels: {severity: info}
        annotations:
          summary: "{{ $labels.scope }}: {{ $labels.name }} needs a restart to apply changed parameters"
          manual: operation/restarts.md#restarting-postgresql
      - alert: MatriarchLeaderChanged
        expr: max by (scope) (changes(matriarch_term[10m])) > 0
        labels: {severity: info}
        annotations:
          summary: "{{ $labels.scope }}: a leader election took place"
          manual: operation/troubleshooting.md#why-did-it-fail-over
      - alert: MatriarchCertificateExpiresSoon
        expr: matriarch_certificate_expiry_timestamp_seconds - time() < 14 * 86400
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.scope }}: a certificate in {{ $labels.file }} on {{ $labels.name }} expires within 14 days"
          manual: production/tls.md#renewing-a-certificate
      - alert: MatriarchCertificateExpiring
        expr: matriarch_certificate_expiry_timestamp_seconds - time() < 86400
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.scope }}: a certificate in {{ $labels.file }} on {{ $labels.name }} expires within a day, or has expired"
          manual: production/tls.md#renewing-a-certificate
