# For `promtool test rules`: silence, conditions and disks.
rule_files: [../../../../../deploy/src/main/dist/monitoring/alerts.yml]
evaluation_interval: 10s
tests:
  # One member vanishes, then the other, beside a healthy cluster and a foreign target.
  - interval: 10s
    input_series:
      - {series: 'up{job="db", instance="a"}', values: '1x3 0x19 1x5'}
      - {series: 'up{job="db", instance="b"}', values: '1x11 0x11 1x5'}
      - {series: 'up{job="db", instance="c"}', values: '1x30'}
      - {series: 'up{job="web", instance="w"}', values: '0x30'}
      - {series: 'matriarch_term{job="db", instance="a", scope="main"}', values: '1x3 stale _x19 1x5'}
      - {series: 'matriarch_term{job="db", instance="b", scope="main"}', values: '1x11 stale _x11 1x5'}
      - {series: 'matriarch_term{job="db", instance="c", scope="well"}', values: '1x30'}
    alert_rule_test:
      - eval_time: 100s
        alertname: MatriarchAgentDown
        exp_alerts:
          - exp_labels: {job: db, instance: a, scope: main, severity: warning}
            exp_annotations: {summary: 'main: Prometheus cannot reach the agent at a', manual: 'operation/troubleshooting.md#member-unreachable'}
      - {eval_time: 100s, alertname: MatriarchClusterDown}
      - eval_time: 150s
        alertname: MatriarchClusterDown
        exp_alerts:
          - exp_labels: {job: db, scope: main, severity: critical}
            exp_annotations: {summary: 'main: no agent answers', manual: 'operation/troubleshooting.md#member-unreachable'}
      - {eval_time: 270s, alertname: MatriarchClusterDown}
      - {eval_time: 270s, alertname: MatriarchAgentDown}
  # Prometheus has never reached the cluster, or not for days.
  - interval: 10s
    input_series:
      - {series: 'up{job="matriarch", instance="a"}', values: '0x9'}
    alert_rule_test:
      - eval_time: 1m
        alertname: MatriarchClusterDown
        exp_alerts:
          - exp_labels: {job: matriarch, severity: critical}
            exp_annotations: {summary: 'matriarch: no agent answers', manual: 'operation/troubleshooting.md#member-unreachable'}
  # In "cut", only c has lost the leader.
  - interval: 10s
    input_series:
      - {series: 'patroni_cluster_unlocked{scope="cut", name="a"}', values: '0x9'}
      - {series: 'patroni_cluster_unlocked{scope="cut", name="c"}', values: '1x9'}
      - {series: 'patroni_cluster_unlocked{scope="lost", name="a"}', values: '1x9'}
      - {series: 'matriarch_condition{scope="cut", name="a", code="member_unreachable", severity="warning", member="c"}', values: '1x5 stale'}
      - {series: 'matriarch_condition{scope="cut", name="b", code="member_unreachable", severity="warning", member="c"}', values: '1x5 stale'}
      - {series: 'matriarch_condition{scope="cut", name="a", code="restart_pending", severity="note", member="a"}', values: '1x5 stale'}
      - {series: 'matriarch_condition{scope="cut", name="c", code="no_leader", severity="alarm"}', values: '1x5 stale'}
      - {series: 'matriarch_condition{scope="lost", name="a", code="no_leader", severity="alarm"}', values: '1x5 stale'}
    alert_rule_test:
      - {eval_time: 10s, alertname: MatriarchCondition}
      - eval_time: 40s
        alertname: MatriarchCondition
        exp_alerts:
          - exp_labels: {scope: cut, code: member_unreachable, member: c, severity: warning}
            exp_annotations: {summary: 'cut: member_unreachable on c; run matriarch list for details', manual: 'reference/conditions.md#codes'}
          - exp_labels: {scope: lost, code: no_leader, severity: critical}
            exp_annotations: {summary: 'lost: no_leader; run matriarch list for details', manual: 'reference/conditions.md#codes'}
      - {eval_time: 70s, alertname: MatriarchCondition}
  # Only the WAL volume is filling.
  - interval: 1m
    input_series:
      - {series: 'matriarch_disk_free_bytes{scope="main", name="a", volume="wal"}', values: '300-2x15'}
      - {series: 'matriarch_disk_size_bytes{scope="main", name="a", volume="wal"}', values: '1000x15'}
      - {series: 'matriarch_disk_free_bytes{scope="main", name="a", volume="data"}', values: '300x15'}
      - {series: 'matriarch_disk_size_bytes{scope="main", name="a", volume="data"}', values: '1000x15'}
    alert_rule_test:
      - eval_time: 14m
        alertname: MatriarchDiskFilling
        exp_alerts:
          - exp_labels: {scope: main, name: a, volume: wal, severity: warning}
            exp_annotations: {summary: 'main: the wal volume of a will be full within 6 hours', manual: 'operation/troubleshooting.md#disk-full'}
