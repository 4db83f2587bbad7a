# Prometheus alerting rules for any number of clusters. In prometheus.yml, set rule_files: [/etc/prometheus/matriarch-alerts.yml]
# The "manual" annotation names the section of the manual that describes what to do.
# One event gives one alert. The rules read the results of those above them, so keep their order, and keep them in one group.
groups:
  - name: matriarch
    rules:
      - record: matriarch:condition
        # An agent that has lost a leader which others know does not speak for the cluster. Other metrics call the member "name".
        expr: >-
          label_replace(max by (scope, code, member, severity) (matriarch_condition{severity!="note"}
          unless on (scope, name) (patroni_cluster_unlocked == 1 and on (scope) patroni_cluster_unlocked == 0)), "name", "$1", "member", "(.*)")
      - record: matriarch:older_failover
        # The first 2 minutes after a failover to an agent of version 0.6.0, which does not report its age.
        expr: >-
          max by (scope, from, to, reason) (label_replace(
            (matriarch_failover_info{from!="", kind="fail-over"}
              or matriarch_failover_info{from!="", cause=~".*: .*", cause!~".*: (an operator asked for it|the agent is stopping).*"})
            and on (scope, name) matriarch_failovers_total > min_over_time(matriarch_failovers_total[2m])
            and on (scope, name) matriarch_failover_phase_ms{phase="promoted"}
            unless on (scope, name) matriarch_failover_age_seconds
            unless on (scope, from, to) label_replace(matriarch_failover_info, "from", "$1", "to", "(.*)"), "reason", "$1", "cause", "(.*)"))
      - record: matriarch:lost_leader
        # A failover whose old leader has been unreachable ever since.
        expr: >-
          max by (scope, from, to, timeline, reason) (matriarch_failover_age_seconds < 60 or matriarch:older_failover or matriarch:lost_leader)
          and on (scope, from) label_replace(matriarch:condition{code="member_unreachable"}, "from", "$1", "member", "(.*)")
      - record: matriarch:consequence
        # The conditions that follow from another one, whose alert names them. An alarm follows only from another alarm.
        expr: >-
          (matriarch:condition{code=~"not_replicating|rehearsal_failed"} and on (scope, member)
            matriarch:condition{code=~"disk_full|data_rejected|logins_failing|login_refused|operation_failed|ahead_of_leader"})
          or (matriarch:condition{code=~"no_vote|not_replicating|task_failing"} and on (scope, member) matriarch:condition{code="voter_disk_slow"})
          or (matriarch:condition{code="rehearsal_failed"} and on (scope, member) matriarch:condition{code="not_replicating"})
          or (matriarch:condition{code="leader_not_ready"} and on (scope, member) matriarch:condition{code="commits_failing", severity="alarm"})
          or (matriarch:condition{code=~"not_replicating|rehearsal_failed|no_failover_candidate|pgbouncer_locked_out|virtual_ip_failing"} and on (scope)
            matriarch:condition{code=~"no_leader|leader_not_ready|commits_failing|primary_unreachable"})
          or (matriarch:condition{code=~"not_replicating|rehearsal_failed"} and on (scope) matriarch:condition{code="commits_blocked"})
          or (matriarch:condition{code="commits_blocked"} and on (scope) matriarch:condition{code="primary_unreachable"})
          or (matriarch:condition{code=~"quorum_at_risk|no_failover_candidate|second_site_missing", severity="warning"} and on (scope)
            matriarch:condition{code=~"member_unreachable|dcs_failing|not_replicating|rebuilding|rebuild_waiting|cannot_be_promoted|rehearsal_failed"})
      - alert: MatriarchFailover
        expr: >-
          max by (scope, from, to, timeline, reason) (
            last_over_time(matriarch_failover_age_seconds[1m]) < 600 or last_over_time(matriarch:older_failover[8m]) or matriarch:lost_leader)
        labels: {severity: warning}
        annotations:
          summary: >-
            {{ $labels.scope }}: failover from {{ $labels.from }} to {{ $labels.to }}: {{ $labels.reason }}
            {{- if printf "matriarch:lost_leader{scope=%q,timeline=%q}" $labels.scope $labels.timeline | query }}; member_unreachable on {{ $labels.from }}
            {{- range printf "max by (code) (matriarch:consequence{scope=%q})" $labels.scope | query | sortByLabel "code" }}; {{ .Labels.code }}{{ end }}{{ end }}
          manual: operation/troubleshooting.md#why-did-it-fail-over
      - alert: MatriarchClusterDown
        # Unless the targets have the labels that print-config gives them, a cluster's name is remembered for a day.
        expr: >-
          (max by (job, scope) (last_over_time(matriarch_term[1d]) or up{job="matriarch", scope!=""}) unless on (scope) matriarch_term)
          or on (job) max by (job) (up{job="matriarch"}) == 0
        for: 15s
        labels: {severity: critical}
        annotations:
          summary: "{{ or $labels.scope $labels.job }}: no agent answers"
          manual: operation/troubleshooting.md#member-unreachable
      - alert: MatriarchAgentDown
        expr: >-
          ((up == 0) * on (job, instance) group_left (scope, name) topk by (job, instance) (1, last_over_time(matriarch_term[1d]))
            or on (job, instance) up{job="matriarch"} == 0)
          unless on (scope, name) matriarch:condition{code="member_unreachable"}
          unless on (job, scope) ALERTS{alertname="MatriarchClusterDown"}
        for: 40s
        labels: {severity: warning}
        annotations:
          summary: "{{ or $labels.scope $labels.job }}: Prometheus cannot reach the agent {{ with $labels.name }}of {{ . }} {{ end }}at {{ $labels.instance }}"
          manual: operation/troubleshooting.md#member-unreachable
      - alert: MatriarchLeaderNotKnown
        expr: >-
          patroni_cluster_unlocked == 1 and on (scope) patroni_cluster_unlocked == 0
          unless on (scope, name) matriarch:condition{code="member_unreachable"}
        for: 40s
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.scope }}: {{ $labels.name }} knows no leader, although other members do"
          manual: operation/troubleshooting.md#member-unreachable
      - alert: MatriarchNoPrimary
        expr: >-
          max by (scope) (patroni_primary) < 1 unless max by (scope) (patroni_standby_leader) == 1
          unless on (scope) matriarch:condition{code=~"no_leader|leader_not_ready|commits_failing|cluster_stopped"}
          unless on (scope) (ALERTS{alertname="MatriarchAgentDown"}
            and on (job, instance) (last_over_time(patroni_primary[1d]) == 1 or last_over_time(patroni_standby_leader[1d]) == 1))
        for: 15s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.scope }}: no primary is accepting writes"
          manual: operation/no-primary.md#the-cluster-has-no-primary
      - alert: MatriarchArchiveHole
        expr: max by (scope) (matriarch_archive_hole) > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.scope }}: the WAL archive has a hole after the last good backup; run matriarch backup"
          manual: production/backup.md#backup-health
      - alert: MatriarchSlotLost
        expr: max by (scope, slot) (matriarch_slot_state{state="lost"}) > 0
        for: 15s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.scope }}: slot {{ $labels.slot }} is lost, and its consumer must be reinitialized"
          manual: production/replication-slots.md#a-lost-slot
      - record: matriarch:due
        # What another alert covers does not begin to fire. If it fires already it goes on, because it has not been resolved.
        expr: >-
          max by (scope, code, member, severity) (matriarch:condition) unless on (scope, code, member) (
            (matriarch:consequence
              or (matriarch:condition{code="member_unreachable"} and on (scope, member) label_replace(matriarch:lost_leader, "member", "$1", "from", "(.*)"))
              or (matriarch:condition{code="backup_problem"} and on (scope) ALERTS{alertname="MatriarchArchiveHole"})
              or (matriarch:condition{code="slot_lost"} and on (scope) ALERTS{alertname="MatriarchSlotLost"}))
            unless on (scope, code, member) (ALERTS{alertname="MatriarchCondition", alertstate="firing"}
              or (matriarch:shared and on (scope, code) ALERTS{alertname="MatriarchCondition", alertstate="firing", member=""})))
      - record: matriarch:joining
        # No member joins an alert that has been sent, because nobody would be told.
        expr: >-
          (matriarch:due{member!=""} unless matriarch:due offset 15s
            unless on (scope, code) ALERTS{alertname="MatriarchCondition", alertstate="firing", member=""})
          or (matriarch:due and matriarch:shared)
      - record: matriarch:shared
        # A condition that begins on several members at once has one alert, without the label "member".
        expr: >-
          matriarch:joining and on (scope, code) (count by (scope, code) (matriarch:joining) > 1
            or ALERTS{alertname="MatriarchCondition", alertstate="firing", member=""})
      - alert: MatriarchCondition
        expr: (matriarch:due unless matriarch:shared) or max by (scope, code, severity) (matriarch:shared)
        for: 15s
        labels:
          severity: '{{ if eq $labels.severity "alarm" }}critical{{ else }}warning{{ end }}'
        annotations:
          summary: >-
            {{ $labels.scope }}: {{ $labels.code }}{{ with $labels.member }} on {{ . }}{{ else }}
            {{- range $i, $it := printf "matriarch:shared{scope=%q,code=%q}" $labels.scope $labels.code | query | sortByLabel "member" }}
            {{- if $i }},{{ else }} on{{ end }} {{ $it.Labels.member }}{{ end }}{{ end }}
            {{- range printf "max by (code) (matriarch:consequence{scope=%q,code!=%q})" $labels.scope $labels.code | query | sortByLabel "code" }}; {{ .Labels.code }}{{ end }};
            run matriarch list for details
          manual: reference/conditions.md#codes
      - alert: MatriarchDiskFilling
        expr: >-
          matriarch_disk_free_bytes < 0.4 * matriarch_disk_size_bytes and predict_linear(matriarch_disk_free_bytes[1h], 6 * 3600) < 0
          unless on (scope, name) matriarch:condition{code=~"disk_low|disk_full"}
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.scope }}: the {{ $labels.volume }} volume of {{ $labels.name }} will be full within 6 hours"
          manual: operation/troubleshooting.md#disk-full
      - alert: MatriarchConnectionsHigh
        # From postgres_exporter, which cannot log in once all are used. The agent then reports "overloaded". Only PostgreSQL 16 and later have the last setting.
        expr: >-
          sum by (scope, name) (pg_stat_database_numbackends{job="matriarch-postgres"})
          / max by (scope, name) (pg_settings_max_connections{job="matriarch-postgres"} - pg_settings_superuser_reserved_connections
            - (pg_settings_reserved_connections or 0 * pg_settings_max_connections)) > 0.8
          unless on (scope, name) matriarch:condition{code="overloaded"}
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.scope }}: {{ $value | humanizePercentage }} of the connections of {{ $labels.name }} are in use"
          manual: production/monitoring.md#database-metrics
      - alert: MatriarchReplicaBehind
        expr: >-
          max by (scope) (patroni_xlog_location) - on (scope) group_right () (patroni_xlog_received_location > 0) > 268435456
          unless on (scope, name) matriarch:condition{code=~"replication_lag|not_replicating|rebuilding"}
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.scope }}: the replication lag of {{ $labels.name }} is {{ $value | humanize1024 }}B"
          manual: operation/troubleshooting.md#replication-lag
      - alert: MatriarchCommitsAtRisk
        expr: max by (scope) (matriarch_wal_at_risk_bytes) > 16777216 unless on (scope) matriarch:condition{code="replication_lag"}
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.scope }}: {{ $value | humanize1024 }}B of WAL would be lost if the leader failed now"
          manual: production/replication-modes.md#failure-tolerance
      - alert: MatriarchCommitsUnreplicated
        expr: max by (scope) (matriarch_commits_unreplicated) > 0
        for: 15s
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.scope }}: the primary is acknowledging commits without a synchronous standby"
          manual: production/replication-modes.md#strict-mode
      - alert: MatriarchSlotRetainsWal
        expr: >-
          max by (scope, slot) (matriarch_slot_retained_bytes) > 4 * 1024 * 1024 * 1024
          unless on (scope) matriarch:condition{code="slot_retains_wal"}
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.scope }}: slot {{ $labels.slot }} retains {{ $value | humanize1024 }}B of WAL"
          manual: production/replication-slots.md#retained-wal
      - alert: MatriarchSlotNotReady
        expr: matriarch_slot_state{type="logical", state="waiting"} > 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.scope }}: logical slot {{ $labels.slot }} would not survive a failover"
          manual: production/replication-slots.md#slot-states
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
      - alert: MatriarchCertificateExpiring
        expr: matriarch_certificate_expiry_timestamp_seconds - time() < 86400
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.scope }}: a certificate in {{ $labels.file }} on {{ $labels.name }} expires within a day, or has expired"
          manual: production/tls.md#renewing-a-certificate
      - alert: MatriarchRestartPending
        expr: patroni_pending_restart > 0
        for: 1d
        labels: {severity: info}
        annotations:
          summary: "{{ $labels.scope }}: {{ $labels.name }} needs a restart to apply changed parameters"
          manual: operation/restarts.md#restarting-postgresql
