# For `promtool test rules`: the alert from postgres_exporter, with the labels of its versions 0.11 (a) and 0.17 (b, c).
rule_files: [../../../../../deploy/src/main/dist/monitoring/alerts.yml]
evaluation_interval: 30s
tests:
  - interval: 30s
    input_series:
      - {series: 'pg_settings_max_connections{job="matriarch-postgres", scope="main", name="a", server="/run/postgresql:5432"}', values: '103x12'}
      - {series: 'pg_settings_superuser_reserved_connections{job="matriarch-postgres", scope="main", name="a", server="/run/postgresql:5432"}', values: '3x12'}
      - {series: 'pg_settings_max_connections{job="matriarch-postgres", scope="main", name="b", server="/run/postgresql:5432"}', values: '123x12'}
      - {series: 'pg_settings_superuser_reserved_connections{job="matriarch-postgres", scope="main", name="b", server="/run/postgresql:5432"}', values: '3x12'}
      - {series: 'pg_settings_max_connections{job="matriarch-postgres", scope="main", name="c", server="/run/postgresql:5432"}', values: '103x12'}
      - {series: 'pg_settings_superuser_reserved_connections{job="matriarch-postgres", scope="main", name="c", server="/run/postgresql:5432"}', values: '3x12'}
      - {series: 'pg_settings_reserved_connections{job="matriarch-postgres", scope="main", name="b", server="/run/postgresql:5432"}', values: '20x12'}
      - {series: 'pg_stat_database_numbackends{job="matriarch-postgres", scope="main", name="a", datname="shop", server="/run/postgresql:5432"}', values: '41x12'}
      - {series: 'pg_stat_database_numbackends{job="matriarch-postgres", scope="main", name="a", datname="wiki", server="/run/postgresql:5432"}', values: '40x12'}
      - {series: 'pg_stat_database_numbackends{job="matriarch-postgres", scope="main", name="b", datname="shop"}', values: '90x12'}
      - {series: 'pg_stat_database_numbackends{job="matriarch-postgres", scope="main", name="c", datname="shop"}', values: '80x12'}
      - {series: 'matriarch_condition{scope="main", name="b", member="b", code="overloaded", severity="warning"}', values: '_x8 1x4'}
    alert_rule_test:
      - {eval_time: 90s, alertname: MatriarchConnectionsHigh}
      - eval_time: 2m
        alertname: MatriarchConnectionsHigh
        exp_alerts:
          - exp_labels: {scope: main, name: a, severity: warning}
            exp_annotations: {summary: 'main: 81% of the connections of a are in use', manual: 'production/monitoring.md#database-metrics'}
          - exp_labels: {scope: main, name: b, severity: warning}
            exp_annotations: {summary: 'main: 90% of the connections of b are in use', manual: 'production/monitoring.md#database-metrics'}
      - eval_time: 5m
        alertname: MatriarchConnectionsHigh
        exp_alerts:
          - exp_labels: {scope: main, name: a, severity: warning}
            exp_annotations: {summary: 'main: 81% of the connections of a are in use', manual: 'production/monitoring.md#database-metrics'}
