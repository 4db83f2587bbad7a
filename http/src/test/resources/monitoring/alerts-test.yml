# For `promtool test rules`: a cluster that loses its leader, and one that is well.
rule_files: [../../../../../deploy/src/main/dist/monitoring/alerts.yml]
evaluation_interval: 10s
tests:
  - interval: 1m
    input_series:
      - {series: 'matriarch_voter_save_seconds{scope="slow", name="a"}', values: '0.01x5 0.6x5'}
    alert_rule_test:
      - {eval_time: 5m, alertname: MatriarchVoterDiskSlow}
      - eval_time: 9m
        alertname: MatriarchVoterDiskSlow
        exp_alerts:
          - exp_labels: {scope: slow, name: a, severity: warning}
            exp_annotations: {summary: 'slow: the disk of cluster.data_dir on a is slow or full, which delays failovers', manual: 'production/timeouts.md#slow-disks-and-links'}
  - interval: 1m
    input_series:
      - {series: 'matriarch_commits_unreplicated{scope="alone", name="a"}', values: '0 0 1 0'}
    alert_rule_test:
      - {eval_time: 1m, alertname: MatriarchCommitsUnreplicated}
      - eval_time: 2m
        alertname: MatriarchCommitsUnreplicated
        exp_alerts:
          - exp_labels: {scope: alone, severity: warning}
            exp_annotations: {summary: 'alone: the primary is acknowledging commits without a synchronous standby', manual: 'production/replication-modes.md#strict-mode'}
  - interval: 10s
    input_series:
      - {series: 'patroni_primary{scope="well", name="a"}', values: '1x60'}
      - {series: 'patroni_primary{scope="well", name="b"}', values: '0x60'}
      - {series: 'patroni_primary{scope="lost", name="a"}', values: '1x6 _x54'}
      - {series: 'patroni_primary{scope="lost", name="b"}', values: '0x60'}
      - {series: 'matriarch_members_heard{scope="well", name="a"}', values: '2x60'}
      - {series: 'matriarch_members_heard{scope="lost", name="b"}', values: '2x6 1x54'}
      - {series: 'matriarch_successor{scope="well", name="a"}', values: '1x60'}
      - {series: 'matriarch_successor{scope="lost", name="b"}', values: '1x6 0x54'}
      - {series: 'matriarch_rehearsal_failed{scope="well", name="a"}', values: '0x60'}
      - {series: 'matriarch_rehearsal_failed{scope="well", name="b"}', values: '0x6 1x30 0x24'}
      - {series: 'patroni_is_paused{scope="well", name="a"}', values: '0x60'}
      - {series: 'patroni_is_paused{scope="lost", name="b"}', values: '0x60'}
      - {series: 'patroni_xlog_location{scope="well", name="a"}', values: '900000000x60'}
      - {series: 'patroni_xlog_location{scope="well", name="b"}', values: '0x60'}
      - {series: 'patroni_xlog_received_location{scope="well", name="a"}', values: '0x60'}
      - {series: 'patroni_xlog_received_location{scope="well", name="b"}', values: '100000000x60'}
      - {series: 'matriarch_term{scope="well", name="a"}', values: '3x60'}
      - {series: 'matriarch_term{scope="lost", name="b"}', values: '3x50 4x10'}
      - {series: 'matriarch_pgbouncer_routing{scope="well", name="a"}', values: '1x45 0x2 1x12'}
      - {series: 'matriarch_pgbouncer_routing{scope="lost", name="b"}', values: '1x6 0x54'}
    alert_rule_test:
      - eval_time: 8m
        alertname: MatriarchPgBouncerNotRouting
        exp_alerts:
          - exp_labels: {scope: lost, name: b, severity: warning}
            exp_annotations: {summary: 'lost: PgBouncer on b is down, or does not route to the primary', manual: 'production/pgbouncer.md#pgbouncer-does-not-route'}
      - {eval_time: 50s, alertname: MatriarchNoPrimary}
      - eval_time: 8m
        alertname: MatriarchNoPrimary
        exp_alerts:
          - exp_labels: {scope: lost, severity: critical}
            exp_annotations: {summary: 'lost: no primary is accepting writes', manual: 'operation/troubleshooting.md#no-leader'}
      - eval_time: 8m
        alertname: MatriarchMemberNotHeard
        exp_alerts:
          - exp_labels: {scope: lost, severity: warning}
            exp_annotations: {summary: 'lost: a member has become unreachable within the last day', manual: 'operation/troubleshooting.md#member-unreachable'}
      - eval_time: 8m
        alertname: MatriarchNobodyCouldTakeOver
        exp_alerts:
          - exp_labels: {scope: lost, severity: warning}
            exp_annotations: {summary: 'lost: no standby could be promoted if the leader failed now', manual: 'operation/troubleshooting.md#no-failover-candidate-or-quorum-at-risk'}
      - eval_time: 8m
        alertname: MatriarchReplicaBehind
        exp_alerts:
          - exp_labels: {scope: well, name: b, severity: warning}
            exp_annotations: {summary: 'well: the replication lag of b is 762.9MiB', manual: 'operation/troubleshooting.md#replication-lag'}
      - {eval_time: 100s, alertname: MatriarchRehearsalFailed}
      - eval_time: 3m
        alertname: MatriarchRehearsalFailed
        exp_alerts:
          - exp_labels: {scope: well, name: b, severity: warning}
            exp_annotations: {summary: 'well: b failed its failover rehearsal; run matriarch list for the reason', manual: 'operation/troubleshooting.md#failover-rehearsal-fails'}
      - {eval_time: 8m, alertname: MatriarchRehearsalFailed}
      - {eval_time: 8m, alertname: MatriarchLeaderChanged}
      - eval_time: 9m
        alertname: MatriarchLeaderChanged
        exp_alerts:
          - exp_labels: {scope: lost, severity: info}
            exp_annotations: {summary: 'lost: a leader election took place', manual: 'operation/troubleshooting.md#why-did-it-fail-over'}
  - interval: 1m
    input_series:
      - {series: 'matriarch_certificate_expiry_timestamp_seconds{scope="well", name="a", file="cluster.tls.cafile"}', values: 1209900x10}
      - {series: 'matriarch_certificate_expiry_timestamp_seconds{scope="well", name="b", file="restapi.certfile"}', values: 86700x10}
    alert_rule_test:
      - eval_time: 1m
        alertname: MatriarchCertificateExpiresSoon
        exp_alerts:
          - exp_labels: {scope: well, name: b, file: restapi.certfile, severity: warning}
            exp_annotations: {summary: 'well: a certificate in restapi.certfile on b expires within 14 days', manual: 'production/tls.md#renewing-a-certificate'}
      - {eval_time: 1m, alertname: MatriarchCertificateExpiring}
      - eval_time: 8m
        alertname: MatriarchCertificateExpiring
        exp_alerts:
          - exp_labels: {scope: well, name: b, file: restapi.certfile, severity: critical}
            exp_annotations: {summary: 'well: a certificate in restapi.certfile on b expires within a day, or has expired', manual: 'production/tls.md#renewing-a-certificate'}
  - interval: 1m
    input_series:
      - {series: 'matriarch_slot_retained_bytes{scope="well", name="a", slot="b"}', values: '1000x40'}
      - {series: 'matriarch_slot_retained_bytes{scope="well", name="b", slot="cdc"}', values: '5368709120x40'}
      - {series: 'matriarch_slot_state{scope="well", name="a", slot="b", type="physical", state="waiting"}', values: '1x40'}
      - {series: 'matriarch_slot_state{scope="well", name="a", slot="cdc", type="logical", state="waiting"}', values: '1x40'}
      - {series: 'patroni_primary{scope="copy", name="c"}', values: '0x40'}
      - {series: 'patroni_standby_leader{scope="copy", name="c"}', values: '1x40'}
      - {series: 'matriarch_replicating{scope="copy", name="c"}', values: '1x20 0x20'}
      - {series: 'matriarch_replica_stalled{scope="well", name="b", reason="no such file"}', values: '1x20 stale'}
    alert_rule_test:
      - {eval_time: 35m, alertname: MatriarchReplicaStalled}
      - eval_time: 15m
        alertname: MatriarchReplicaStalled
        exp_alerts:
          - exp_labels: {scope: well, name: b, severity: warning}
            exp_annotations: {summary: 'well: b is stalled: no such file', manual: 'operation/troubleshooting.md#replica-is-not-streaming'}
      - {eval_time: 35m, alertname: MatriarchSlotLost}
      - {eval_time: 35m, alertname: MatriarchNoPrimary}
      - {eval_time: 15m, alertname: MatriarchSourceNotReplicating}
      - eval_time: 35m
        alertname: MatriarchSourceNotReplicating
        exp_alerts:
          - exp_labels: {scope: copy, name: c, severity: critical}
            exp_annotations: {summary: 'copy: the standby leader c is not replicating from the source cluster', manual: 'production/standby-clusters.md#when-the-source-fails'}
      - eval_time: 15m
        alertname: MatriarchSlotRetainsWal
        exp_alerts:
          - exp_labels: {scope: well, name: b, slot: cdc, severity: warning}
            exp_annotations: {summary: 'well: slot cdc retains 5GiB of WAL on b', manual: 'production/replication-slots.md#retained-wal'}
      - eval_time: 35m
        alertname: MatriarchSlotNotReady
        exp_alerts:
          - exp_labels: {scope: well, name: a, slot: cdc, type: logical, state: waiting, severity: warning}
            exp_annotations: {summary: 'well: logical slot cdc would not survive a failover', manual: 'production/replication-slots.md#slot-states'}
  - interval: 1m
    input_series:
      - {series: 'matriarch_backup_last_success_timestamp_seconds{scope="well", name="a"}', values: '60+60x40'}
      - {series: 'matriarch_backup_max_age_seconds{scope="well", name="a"}', values: '600x40'}
      - {series: 'matriarch_archive_failing_seconds{scope="well", name="a"}', values: '0x10 60 120 0x28'}
      - {series: 'matriarch_archive_hole{scope="well", name="a"}', values: '0x40'}
      - {series: 'matriarch_backup_repository_error{scope="well", name="a"}', values: '0x10 1x3 0x25'}
      - {series: 'matriarch_backup_last_success_timestamp_seconds{scope="old", name="b"}', values: '60x40'}
      - {series: 'matriarch_backup_max_age_seconds{scope="old", name="b"}', values: '600x40'}
      - {series: 'matriarch_archive_failing_seconds{scope="old", name="b"}', values: '0x10 60+60x29'}
      - {series: 'matriarch_archive_hole{scope="old", name="b"}', values: '0x20 1x19'}
      - {series: 'matriarch_backup_repository_error{scope="old", name="b"}', values: '0x10 1x29'}
    alert_rule_test:
      - {eval_time: 13m, alertname: MatriarchBackupOverdue}
      - {eval_time: 13m, alertname: MatriarchBackupRepositoryError}
      - {eval_time: 12m, alertname: MatriarchArchiveFailing}
      - {eval_time: 13m, alertname: MatriarchArchiveHole}
      - eval_time: 30m
        alertname: MatriarchBackupOverdue
        exp_alerts:
          - exp_labels: {scope: old, severity: warning}
            exp_annotations: {summary: 'old: no good backup is younger than backup.max_age', manual: 'production/backup.md#backup-health'}
      - eval_time: 30m
        alertname: MatriarchBackupRepositoryError
        exp_alerts:
          - exp_labels: {scope: old, severity: warning}
            exp_annotations: {summary: 'old: the backup repository cannot be used; run matriarch list for the reason', manual: 'production/backup.md#backup-health'}
      - eval_time: 30m
        alertname: MatriarchArchiveFailing
        exp_alerts:
          - exp_labels: {scope: old, severity: critical}
            exp_annotations: {summary: 'old: WAL archiving has been failing for 5 minutes', manual: 'production/backup.md#backup-health'}
      - eval_time: 30m
        alertname: MatriarchArchiveHole
        exp_alerts:
          - exp_labels: {scope: old, severity: critical}
            exp_annotations: {summary: 'old: the WAL archive has a hole after the last good backup; run matriarch backup', manual: 'production/backup.md#backup-health'}
