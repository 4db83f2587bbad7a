# For `promtool test rules`: the alerts that take days, at a longer interval.
rule_files: [../../../../../deploy/src/main/dist/monitoring/alerts.yml]
evaluation_interval: 1d
tests:
  - interval: 1d
    input_series:
      - {series: 'matriarch_restore_test_last_success_timestamp_seconds{scope="well", name="a"}', values: '0x6 604800x6 1209600x6'}
      - {series: 'matriarch_restore_test_last_success_timestamp_seconds{scope="bad", name="b"}', values: '60x10'}
      - {series: 'matriarch_restore_test_last_success_timestamp_seconds{scope="bad", name="c"}', values: '_x10 60x10'}
    alert_rule_test:
      - {eval_time: 14d, alertname: MatriarchRestoreTestOverdue}
      - eval_time: 17d
        alertname: MatriarchRestoreTestOverdue
        exp_alerts:
          - exp_labels: {scope: bad, severity: warning}
            exp_annotations: {summary: 'bad: no recent restore test has passed; run matriarch backup --test', manual: 'production/backup.md#testing-a-restore'}
