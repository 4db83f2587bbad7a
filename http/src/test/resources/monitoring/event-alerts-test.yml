# For `promtool test rules`: whole events, and all alerts that each of them gives. The faults begin at 10 s.
rule_files: [../../../../../deploy/src/main/dist/monitoring/alerts.yml]
evaluation_interval: 5s
tests:
  # The leader's host is dead for 12 minutes.
  - interval: 5s
    input_series:
      - {series: 'up{job="matriarch", instance="a:8008", scope="main", name="a"}', values: '1 1 0x143 1x9'}
      - {series: 'matriarch_term{job="matriarch", instance="a:8008", scope="main", name="a"}', values: '1 1 stale _x143 2x9'}
      - {series: 'up{job="matriarch", instance="b:8008", scope="main", name="b"}', values: '1x155'}
      - {series: 'matriarch_term{job="matriarch", instance="b:8008", scope="main", name="b"}', values: '1 1 2x153'}
      - {series: 'patroni_primary{job="matriarch", instance="a:8008", scope="main", name="a"}', values: '1 1 stale'}
      - {series: 'patroni_primary{scope="main", name="b"}', values: '0 0 0 1x152'}
      - {series: 'matriarch_condition{scope="main", name="b", code="no_leader", severity="alarm"}', values: '_ _ 1 stale'}
      - {series: 'matriarch_condition{scope="main", name="b", code="member_unreachable", severity="warning", member="a"}', values: '_ _ 1x143 stale'}
      - {series: 'matriarch_condition{scope="main", name="b", code="quorum_at_risk", severity="warning"}', values: '_ _ _ 1x142 stale'}
      - {series: 'matriarch_failover_age_seconds{scope="main", name="b", from="a", to="b", timeline="2", reason="the leader was lost (host unreachable)"}', values: '_ _ _ 0+5x152'}
    promql_expr_test:
      - expr: &fired group by (alertname, code, member) (count_over_time(ALERTS{alertstate="firing"}[1h]))
        eval_time: 760s
        exp_samples:
          - {labels: '{alertname="MatriarchFailover"}', value: 1}
    alert_rule_test:
      - eval_time: 15s
        alertname: MatriarchFailover
        exp_alerts:
          - exp_labels: {scope: main, from: a, to: b, timeline: 2, reason: the leader was lost (host unreachable), severity: warning}
            exp_annotations: {summary: 'main: failover from a to b: the leader was lost (host unreachable); member_unreachable on a; quorum_at_risk', manual: 'operation/troubleshooting.md#why-did-it-fail-over'}
      - eval_time: 12m
        alertname: MatriarchFailover
        exp_alerts:
          - exp_labels: {scope: main, from: a, to: b, timeline: 2, reason: the leader was lost (host unreachable), severity: warning}
            exp_annotations: {summary: 'main: failover from a to b: the leader was lost (host unreachable); member_unreachable on a; quorum_at_risk', manual: 'operation/troubleshooting.md#why-did-it-fail-over'}
      - {eval_time: 740s, alertname: MatriarchFailover}
  # The old leader returns. Its next failure is another event.
  - interval: 5s
    input_series:
      - {series: 'matriarch_condition{scope="main", name="b", code="member_unreachable", severity="warning", member="a"}', values: '_ _ 1x9 stale _x11 1x9'}
      - {series: 'matriarch_failover_age_seconds{scope="main", name="b", from="a", to="b", timeline="2", reason="the leader was lost (host unreachable)"}', values: '_ _ _ 0+5x40'}
    promql_expr_test:
      - expr: *fired
        eval_time: 110s
        exp_samples:
          - {labels: '{alertname="MatriarchFailover"}', value: 1}
      - expr: *fired
        eval_time: 150s
        exp_samples:
          - {labels: '{alertname="MatriarchFailover"}', value: 1}
          - {labels: '{alertname="MatriarchCondition", code="member_unreachable", member="a"}', value: 1}
    alert_rule_test:
      - eval_time: 100s
        alertname: MatriarchFailover
        exp_alerts:
          - exp_labels: {scope: main, from: a, to: b, timeline: 2, reason: the leader was lost (host unreachable), severity: warning}
            exp_annotations: {summary: 'main: failover from a to b: the leader was lost (host unreachable)', manual: 'operation/troubleshooting.md#why-did-it-fail-over'}
  # A switchover.
  - interval: 5s
    input_series:
      - {series: 'up{job="matriarch", instance="a:8008", scope="main", name="a"}', values: '1x20'}
      - {series: 'matriarch_term{job="matriarch", instance="a:8008", scope="main", name="a"}', values: '1 1 2x18'}
      - {series: 'patroni_primary{scope="main", name="a"}', values: '1 1 0x18'}
      - {series: 'patroni_primary{scope="main", name="b"}', values: '0 0 0 1x17'}
      - {series: 'matriarch_condition{scope="main", name="b", code="no_leader", severity="alarm"}', values: '_ _ 1 stale'}
      - {series: 'matriarch_condition{scope="main", name="b", code="not_replicating", severity="warning", member="a"}', values: '_ _ 1 1 stale'}
    promql_expr_test:
      - expr: *fired
        eval_time: 100s
        exp_samples: []
  # The host of a standby dies, and the others notice it after a lease of 30 s. The targets have no labels.
  - interval: 5s
    input_series:
      - {series: 'up{job="matriarch", instance="a:8008"}', values: '1 1 0x30'}
      - {series: 'matriarch_term{job="matriarch", instance="a:8008", scope="main", name="a"}', values: '1 1 stale'}
      - {series: 'up{job="matriarch", instance="b:8008"}', values: '1x32'}
      - {series: 'matriarch_term{job="matriarch", instance="b:8008", scope="main", name="b"}', values: '1x32'}
      - {series: 'matriarch_condition{scope="main", name="b", code="member_unreachable", severity="warning", member="a"}', values: '_x8 1x24'}
      - {series: 'matriarch_condition{scope="main", name="b", code="quorum_at_risk", severity="warning"}', values: '_x8 1x24'}
      - {series: 'matriarch_condition{scope="main", name="b", code="no_failover_candidate", severity="warning"}', values: '_x8 1x24'}
    promql_expr_test:
      - expr: *fired
        eval_time: 150s
        exp_samples:
          - {labels: '{alertname="MatriarchCondition", code="member_unreachable", member="a"}', value: 1}
    alert_rule_test:
      - eval_time: 55s
        alertname: MatriarchCondition
        exp_alerts:
          - exp_labels: {scope: main, code: member_unreachable, member: a, severity: warning}
            exp_annotations: {summary: 'main: member_unreachable on a; no_failover_candidate; quorum_at_risk; run matriarch list for details', manual: 'reference/conditions.md#codes'}
  # Only Prometheus cannot reach the leader. The targets have no labels.
  - interval: 5s
    input_series:
      - {series: 'up{job="matriarch", instance="a:8008"}', values: '1 1 0x30'}
      - {series: 'matriarch_term{job="matriarch", instance="a:8008", scope="main", name="a"}', values: '1 1 stale'}
      - {series: 'up{job="matriarch", instance="b:8008"}', values: '1x32'}
      - {series: 'matriarch_term{job="matriarch", instance="b:8008", scope="main", name="b"}', values: '1x32'}
      - {series: 'patroni_primary{job="matriarch", instance="a:8008", scope="main", name="a"}', values: '1 1 stale'}
      - {series: 'patroni_primary{scope="main", name="b"}', values: '0x32'}
    promql_expr_test:
      - expr: *fired
        eval_time: 150s
        exp_samples:
          - {labels: '{alertname="MatriarchAgentDown"}', value: 1}
    alert_rule_test:
      - eval_time: 50s
        alertname: MatriarchAgentDown
        exp_alerts:
          - exp_labels: {job: matriarch, instance: "a:8008", scope: main, name: a, severity: warning}
            exp_annotations: {summary: 'main: Prometheus cannot reach the agent of a at a:8008', manual: 'operation/troubleshooting.md#member-unreachable'}
  # No agent has ever answered, or not for days.
  - interval: 5s
    input_series:
      - {series: 'up{job="matriarch", instance="a:8008", scope="main", name="a"}', values: '0x20'}
      - {series: 'up{job="matriarch", instance="b:8008", scope="main", name="b"}', values: '0x20'}
    promql_expr_test:
      - expr: *fired
        eval_time: 100s
        exp_samples:
          - {labels: '{alertname="MatriarchClusterDown"}', value: 1}
    alert_rule_test:
      - eval_time: 15s
        alertname: MatriarchClusterDown
        exp_alerts:
          - exp_labels: {job: matriarch, scope: main, severity: critical}
            exp_annotations: {summary: 'main: no agent answers', manual: 'operation/troubleshooting.md#member-unreachable'}
  # A standby is cut off from the others, but not from Prometheus.
  - interval: 5s
    input_series:
      - {series: 'patroni_cluster_unlocked{scope="main", name="a"}', values: '0 0 1x18'}
      - {series: 'patroni_cluster_unlocked{scope="main", name="b"}', values: '0x20'}
      - {series: 'matriarch_condition{scope="main", name="b", code="member_unreachable", severity="warning", member="a"}', values: '_ _ 1x18'}
      - {series: 'matriarch_condition{scope="main", name="a", code="member_unreachable", severity="warning", member="b"}', values: '_ _ 1x18'}
      - {series: 'matriarch_condition{scope="main", name="a", code="no_leader", severity="alarm"}', values: '_ _ 1x18'}
    promql_expr_test:
      - expr: *fired
        eval_time: 100s
        exp_samples:
          - {labels: '{alertname="MatriarchCondition", code="member_unreachable", member="a"}', value: 1}
  # It knows no leader, although the others reach it.
  - interval: 5s
    input_series:
      - {series: 'patroni_cluster_unlocked{scope="main", name="a"}', values: '0 0 1x18'}
      - {series: 'patroni_cluster_unlocked{scope="main", name="b"}', values: '0x20'}
      - {series: 'matriarch_condition{scope="main", name="a", code="no_leader", severity="alarm"}', values: '_ _ 1x18'}
    promql_expr_test:
      - expr: *fired
        eval_time: 100s
        exp_samples:
          - {labels: '{alertname="MatriarchLeaderNotKnown"}', value: 1}
  # No leader can be elected.
  - interval: 5s
    input_series:
      - {series: 'patroni_cluster_unlocked{scope="main", name="b"}', values: '0 0 1x18'}
      - {series: 'patroni_primary{scope="main", name="b"}', values: '1 1 0x18'}
      - {series: 'matriarch_condition{scope="main", name="b", code="no_leader", severity="alarm"}', values: '_ _ 1x18'}
      - {series: 'matriarch_condition{scope="main", name="b", code="not_replicating", severity="warning", member="b"}', values: '_ _ 1x18'}
      - {series: 'matriarch_condition{scope="main", name="b", code="not_replicating", severity="warning", member="c"}', values: '_ _ 1x18'}
    promql_expr_test:
      - expr: *fired
        eval_time: 100s
        exp_samples:
          - {labels: '{alertname="MatriarchCondition", code="no_leader"}', value: 1}
    alert_rule_test:
      - eval_time: 25s
        alertname: MatriarchCondition
        exp_alerts:
          - exp_labels: {scope: main, code: no_leader, severity: critical}
            exp_annotations: {summary: 'main: no_leader; not_replicating; run matriarch list for details', manual: 'reference/conditions.md#codes'}
  # The cluster is stopped on purpose.
  - interval: 5s
    input_series:
      - {series: 'patroni_primary{scope="main", name="b"}', values: '1 1 0x18'}
      - {series: 'matriarch_condition{scope="main", name="b", code="cluster_stopped", severity="warning", member="b"}', values: '_ _ 1x18'}
    promql_expr_test:
      - expr: *fired
        eval_time: 100s
        exp_samples:
          - {labels: '{alertname="MatriarchCondition", code="cluster_stopped", member="b"}', value: 1}
  # No condition reports a primary that is down during a pause. A standby that Prometheus cannot reach does not hide that.
  - interval: 5s
    input_series:
      - {series: 'patroni_primary{scope="main", name="b"}', values: '1 1 0x18'}
      - {series: 'matriarch_condition{scope="main", name="b", code="paused", severity="warning"}', values: '1x20'}
      - {series: 'up{job="matriarch", instance="a:8008", scope="main", name="a"}', values: '1 0x19'}
      - {series: 'patroni_primary{job="matriarch", instance="a:8008", scope="main", name="a"}', values: '0 stale'}
      - {series: 'up{job="matriarch", instance="b:8008", scope="main", name="b"}', values: '1x20'}
      - {series: 'matriarch_term{job="matriarch", instance="b:8008", scope="main", name="b"}', values: '1x20'}
    promql_expr_test:
      - expr: *fired
        eval_time: 100s
        exp_samples:
          - {labels: '{alertname="MatriarchCondition", code="paused"}', value: 1}
          - {labels: '{alertname="MatriarchNoPrimary"}', value: 1}
          - {labels: '{alertname="MatriarchAgentDown"}', value: 1}
  # A standby's disk is full. Its consequences hide neither an alarm, nor another member's fault, nor the code of a newer agent.
  - interval: 5s
    input_series:
      - {series: 'matriarch_condition{scope="main", name="b", code="disk_full", severity="warning", member="a"}', values: '_ _ 1x18'}
      - {series: 'matriarch_condition{scope="main", name="b", code="not_replicating", severity="warning", member="a"}', values: '_ _ 1x18'}
      - {series: 'matriarch_condition{scope="main", name="b", code="rehearsal_failed", severity="warning", member="a"}', values: '_ _ 1x18'}
      - {series: 'matriarch_condition{scope="main", name="b", code="no_failover_candidate", severity="warning"}', values: '_ _ 1x18'}
      - {series: 'matriarch_condition{scope="main", name="b", code="second_site_missing", severity="alarm"}', values: '_x10 1x10'}
      - {series: 'matriarch_condition{scope="main", name="b", code="not_replicating", severity="warning", member="c"}', values: '_x10 1x10'}
      - {series: 'matriarch_condition{scope="main", name="b", code="new_code", severity="warning", member="a"}', values: '_x10 1x10'}
      - {series: 'matriarch_condition{scope="main", name="b", code="restart_pending", severity="note", member="a"}', values: '1x20'}
    promql_expr_test:
      - expr: *fired
        eval_time: 45s
        exp_samples:
          - {labels: '{alertname="MatriarchCondition", code="disk_full", member="a"}', value: 1}
      - expr: *fired
        eval_time: 100s
        exp_samples:
          - {labels: '{alertname="MatriarchCondition", code="disk_full", member="a"}', value: 1}
          - {labels: '{alertname="MatriarchCondition", code="second_site_missing"}', value: 1}
          - {labels: '{alertname="MatriarchCondition", code="not_replicating", member="c"}', value: 1}
          - {labels: '{alertname="MatriarchCondition", code="new_code", member="a"}', value: 1}
  # The disk of a member hangs.
  - interval: 5s
    input_series:
      - {series: 'matriarch_condition{scope="main", name="b", code="voter_disk_slow", severity="warning", member="a"}', values: '_ _ 1x8'}
      - {series: 'matriarch_condition{scope="main", name="b", code="not_replicating", severity="warning", member="a"}', values: '_ _ 1x8'}
      - {series: 'matriarch_condition{scope="main", name="b", code="no_vote", severity="warning", member="a"}', values: '_ _ 1x8'}
      - {series: 'matriarch_condition{scope="main", name="b", code="task_failing", severity="warning", member="a"}', values: '_ _ 1x8'}
    promql_expr_test:
      - expr: *fired
        eval_time: 50s
        exp_samples:
          - {labels: '{alertname="MatriarchCondition", code="voter_disk_slow", member="a"}', value: 1}
  # A consequence that outlasts its cause fires.
  - interval: 5s
    input_series:
      - {series: 'matriarch_condition{scope="main", name="b", code="member_unreachable", severity="warning", member="a"}', values: '_ _ 1x7 stale'}
      - {series: 'matriarch_condition{scope="main", name="b", code="no_failover_candidate", severity="warning"}', values: '_ _ 1x18'}
    promql_expr_test:
      - expr: *fired
        eval_time: 60s
        exp_samples:
          - {labels: '{alertname="MatriarchCondition", code="member_unreachable", member="a"}', value: 1}
      - expr: *fired
        eval_time: 70s
        exp_samples:
          - {labels: '{alertname="MatriarchCondition", code="member_unreachable", member="a"}', value: 1}
          - {labels: '{alertname="MatriarchCondition", code="no_failover_candidate"}', value: 1}
  # An alert is not resolved by the arrival of a possible cause.
  - interval: 5s
    input_series:
      - {series: 'matriarch_condition{scope="main", name="b", code="no_failover_candidate", severity="warning"}', values: '1x20'}
      - {series: 'matriarch_condition{scope="main", name="b", code="member_unreachable", severity="warning", member="a"}', values: '_x10 1x10'}
    promql_expr_test:
      - expr: count(ALERTS{alertstate="firing"})
        eval_time: 100s
        exp_samples: [{labels: '{}', value: 2}]
  # A critical alert replaces the condition that has the same cause.
  - interval: 5s
    input_series:
      - {series: 'matriarch_archive_hole{scope="main", name="b"}', values: '0 0 1x18'}
      - {series: 'matriarch_condition{scope="main", name="b", code="backup_problem", severity="warning", member="b"}', values: '_ _ 1x18'}
      - {series: 'matriarch_slot_state{scope="main", name="b", slot="cdc", state="lost"}', values: '_ _ 1x18'}
      - {series: 'matriarch_condition{scope="main", name="b", code="slot_lost", severity="warning", member="b"}', values: '_ _ 1x18'}
    promql_expr_test:
      - expr: *fired
        eval_time: 100s
        exp_samples:
          - {labels: '{alertname="MatriarchArchiveHole"}', value: 1}
          - {labels: '{alertname="MatriarchSlotLost"}', value: 1}
  # Both standbys are locked out in strict mode.
  - interval: 5s
    input_series:
      - {series: 'matriarch_condition{scope="main", name="a", code="commits_blocked", severity="alarm", member="a"}', values: '_ _ 1x18'}
      - {series: 'matriarch_condition{scope="main", name="a", code="not_replicating", severity="warning", member="b"}', values: '_ _ 1x18'}
      - {series: 'matriarch_condition{scope="main", name="a", code="not_replicating", severity="warning", member="c"}', values: '_ _ 1x18'}
      - {series: 'matriarch_condition{scope="main", name="a", code="no_failover_candidate", severity="warning"}', values: '_ _ 1x18'}
    promql_expr_test:
      - expr: *fired
        eval_time: 100s
        exp_samples:
          - {labels: '{alertname="MatriarchCondition", code="commits_blocked", member="a"}', value: 1}
  # Two members fail together, and a third later. Then one of the two recovers.
  - interval: 5s
    input_series:
      - {series: 'matriarch_condition{scope="main", name="a", code="dcs_failing", severity="warning", member="a"}', values: '_ _ 1x14 stale'}
      - {series: 'matriarch_condition{scope="main", name="b", code="dcs_failing", severity="warning", member="b"}', values: '_ _ _ 1x27'}
      - {series: 'matriarch_condition{scope="main", name="c", code="dcs_failing", severity="warning", member="c"}', values: '_x10 1x20'}
    promql_expr_test:
      - expr: *fired
        eval_time: 60s
        exp_samples:
          - {labels: '{alertname="MatriarchCondition", code="dcs_failing"}', value: 1}
      - expr: *fired
        eval_time: 150s
        exp_samples:
          - {labels: '{alertname="MatriarchCondition", code="dcs_failing"}', value: 1}
          - {labels: '{alertname="MatriarchCondition", code="dcs_failing", member="c"}', value: 1}
      - expr: count(ALERTS{alertstate="firing"})
        eval_time: 150s
        exp_samples: [{labels: '{}', value: 2}]
    alert_rule_test:
      - eval_time: 30s
        alertname: MatriarchCondition
        exp_alerts:
          - exp_labels: {scope: main, code: dcs_failing, severity: warning}
            exp_annotations: {summary: 'main: dcs_failing on a, b; run matriarch list for details', manual: 'reference/conditions.md#codes'}
  # The same fault of a second member has an alert of its own, and one that flaps does not hold back the first.
  - interval: 5s
    input_series:
      - {series: 'matriarch_condition{scope="main", name="a", code="disk_full", severity="warning", member="a"}', values: '_ _ 1x28'}
      - {series: 'matriarch_condition{scope="main", name="b", code="disk_full", severity="warning", member="b"}', values: '_x10 1x20'}
      - {series: 'matriarch_condition{scope="main", name="a", code="overloaded", severity="warning", member="a"}', values: '_ _ 1x28'}
      - {series: 'matriarch_condition{scope="main", name="b", code="overloaded", severity="warning", member="b"}', values: '_ _ _ 1 1 stale 1 1 stale 1 1 stale 1 1 stale'}
    promql_expr_test:
      - expr: *fired
        eval_time: 65s
        exp_samples:
          - {labels: '{alertname="MatriarchCondition", code="disk_full", member="a"}', value: 1}
          - {labels: '{alertname="MatriarchCondition", code="disk_full", member="b"}', value: 1}
          - {labels: '{alertname="MatriarchCondition", code="overloaded", member="a"}', value: 1}
  # An agent of version 0.6.0 wins, except in "newer". In "resumed" it won long ago, and Prometheus reaches it again.
  - interval: 5s
    input_series:
      - {series: 'matriarch_failover_info{scope="lost", name="b", kind="fail-over", from="a", to="b", cause="the leader is lost"}', values: '_ _ 1x150'}
      - {series: 'matriarch_failover_phase_ms{scope="lost", name="b", phase="promoted"}', values: '_ _ 1x150'}
      - {series: 'matriarch_failovers_total{scope="lost", name="b"}', values: '0 0 1x150'}
      - {series: 'matriarch_condition{scope="lost", name="b", code="member_unreachable", severity="warning", member="a"}', values: '_ _ 1x40 stale'}
      - {series: 'matriarch_failover_info{scope="crashed", name="b", kind="hand-over", from="a", to="b", cause="the leader handed over: PostgreSQL crashed"}', values: '_ _ 1x150'}
      - {series: 'matriarch_failover_phase_ms{scope="crashed", name="b", phase="promoted"}', values: '_ _ 1x150'}
      - {series: 'matriarch_failovers_total{scope="crashed", name="b"}', values: '0 0 1x150'}
      - {series: 'matriarch_failover_info{scope="planned", name="b", kind="hand-over", from="a", to="b", cause="the leader handed over: an operator asked for it"}', values: '_ _ 1x150'}
      - {series: 'matriarch_failover_phase_ms{scope="planned", name="b", phase="promoted"}', values: '_ _ 1x150'}
      - {series: 'matriarch_failovers_total{scope="planned", name="b"}', values: '0 0 1x150'}
      - {series: 'matriarch_failover_info{scope="reelected", name="b", kind="fail-over", from="b", to="b", cause="the leader is lost"}', values: '_ _ 1x150'}
      - {series: 'matriarch_failover_phase_ms{scope="reelected", name="b", phase="promoted"}', values: '_ _ 1x150'}
      - {series: 'matriarch_failovers_total{scope="reelected", name="b"}', values: '0 0 1x150'}
      - {series: 'matriarch_failover_info{scope="resumed", name="b", kind="fail-over", from="a", to="b", cause="the leader is lost"}', values: '_x6 1x146'}
      - {series: 'matriarch_failover_phase_ms{scope="resumed", name="b", phase="promoted"}', values: '_x6 1x146'}
      - {series: 'matriarch_failovers_total{scope="resumed", name="b"}', values: '_x6 1x146'}
      - {series: 'matriarch_failover_info{scope="newer", name="b", kind="fail-over", from="a", to="b", cause="the leader is lost"}', values: '_ _ 1x150'}
      - {series: 'matriarch_failover_phase_ms{scope="newer", name="b", phase="promoted"}', values: '_ _ 1x150'}
      - {series: 'matriarch_failovers_total{scope="newer", name="b"}', values: '0 0 1x150'}
      - {series: 'matriarch_failover_age_seconds{scope="newer", name="b", from="a", to="b", timeline="2", reason="the leader was lost"}', values: '_ _ 0+5x150'}
    promql_expr_test:
      - expr: group by (alertname, scope, reason) (count_over_time(ALERTS{alertstate="firing"}[1h]))
        eval_time: 12m
        exp_samples:
          - {labels: '{alertname="MatriarchFailover", scope="lost", reason="the leader is lost"}', value: 1}
          - {labels: '{alertname="MatriarchFailover", scope="crashed", reason="the leader handed over: PostgreSQL crashed"}', value: 1}
          - {labels: '{alertname="MatriarchFailover", scope="newer", reason="the leader was lost"}', value: 1}
      - expr: count(ALERTS)
        eval_time: 9m
        exp_samples: [{labels: '{}', value: 3}]
      - {expr: count(ALERTS), eval_time: 12m, exp_samples: []}
  # Patroni wins, which two agents have seen.
  - interval: 5s
    input_series:
      - {series: 'matriarch_failover_age_seconds{scope="main", name="c", from="a", to="b", reason="Patroni took over"}', values: '_ _ 0+5x18'}
      - {series: 'matriarch_failover_age_seconds{scope="main", name="d", from="a", to="b", reason="Patroni took over"}', values: '_ _ _ 0+5x17'}
    alert_rule_test:
      - eval_time: 30s
        alertname: MatriarchFailover
        exp_alerts:
          - exp_labels: {scope: main, from: a, to: b, reason: Patroni took over, severity: warning}
            exp_annotations: {summary: 'main: failover from a to b: Patroni took over', manual: 'operation/troubleshooting.md#why-did-it-fail-over'}
