# For `promtool test rules`: a cluster that loses its leader, and one that is well.
rule_files: [../../../../../deploy/src/main/dist/monitoring/alerts.yml]
evaluation_interval: 10s
tests:
  - interval: 1m
    input_series:
      - {series: 'matriarch_commits_unreplicated{scope="alone", name="a"}', values: '0 0 1 1 0'}
    alert_rule_test:
      - {eval_time: 1m, alertname: MatriarchCommitsUnreplicated}
      - eval_time: 3m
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
      - {series: 'patroni_xlog_location{scope="well", name="a"}', values: '900000000x60'}
      - {series: 'patroni_xlog_location{scope="well", name="b"}', values: '0x60'}
      - {series: 'patroni_xlog_received_location{scope="well", name="a"}', values: '0x60'}
      - {series: 'patroni_xlog_received_location{scope="well", name="b"}', values: '100000000x60'}
    alert_rule_test:
      - {eval_time: 50s, alertname: MatriarchNoPrimary}
      - eval_time: 8m
        alertname: MatriarchNoPrimary
        exp_alerts:
          - exp_labels: {scope: lost, severity: critical}
            exp_annotations: {summary: 'lost: no primary is accepting writes', manual: 'operation/no-primary.md#the-cluster-has-no-primary'}
      - eval_time: 8m
        alertname: MatriarchReplicaBehind
        exp_alerts:
          - exp_labels: {scope: well, name: b, severity: warning}
            exp_annotations: {summary: 'well: the replication lag of b is 762.9MiB', manual: 'operation/troubleshooting.md#replication-lag'}
  - interval: 1m
    input_series:
      - {series: 'matriarch_certificate_expiry_timestamp_seconds{scope="well", name="a", file="cluster.tls.cafile"}', values: 1209900x10}
      - {series: 'matriarch_certificate_expiry_timestamp_seconds{scope="well", name="b", file="restapi.certfile"}', values: 86700x10}
    alert_rule_test:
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
    alert_rule_test:
      - {eval_time: 35m, alertname: MatriarchSlotLost}
      - {eval_time: 35m, alertname: MatriarchNoPrimary}
      - eval_time: 15m
        alertname: MatriarchSlotRetainsWal
        exp_alerts:
          - exp_labels: {scope: well, slot: cdc, severity: warning}
            exp_annotations: {summary: 'well: slot cdc retains 5GiB of WAL', manual: 'production/replication-slots.md#retained-wal'}
      - eval_time: 35m
        alertname: MatriarchSlotNotReady
        exp_alerts:
          - exp_labels: {scope: well, name: a, slot: cdc, type: logical, state: waiting, severity: warning}
            exp_annotations: {summary: 'well: logical slot cdc would not survive a failover', manual: 'production/replication-slots.md#slot-states'}
  - interval: 1m
    input_series:
      - {series: 'matriarch_archive_failing_seconds{scope="well", name="a"}', values: '0x10 60 120 0x28'}
      - {series: 'matriarch_archive_hole{scope="well", name="a"}', values: '0x40'}
      - {series: 'matriarch_archive_failing_seconds{scope="old", name="b"}', values: '0x10 60+60x29'}
      - {series: 'matriarch_archive_hole{scope="old", name="b"}', values: '0x20 1x19'}
    alert_rule_test:
      - {eval_time: 12m, alertname: MatriarchArchiveFailing}
      - {eval_time: 13m, alertname: MatriarchArchiveHole}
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
