# shellcheck shell=bash
# Sourced by trial: the exporter and PostgreSQL's log on a site whose inventory has "matriarch_exporter: true".
# shellcheck disable=SC2154
exporter_page() { on "$client_host" curl -sf -m 10 "http://${address[$1]}:9187/metrics"; }
exporter_logs_in() { grep -qx 'pg_up 1' <(exporter_page "$1"); }
exporter_sockets() { on "$1" ss -Hltn 'sport = :9187' | awk '{ print $4 }'; }
server_log() { on "$1" cat /var/lib/matriarch/control/postgresql.log; }

# PostgreSQL 15 has no reserved_connections.
shipped_exporter_metrics() {
  grep -ohE '\bpg_[a-z_]+' "$files"/../src/main/dist/monitoring/{alerts.yml,grafana.json} | sort -u | grep -vx pg_settings_reserved_connections
}

# check_exporters HOST...: these are all members with PostgreSQL.
check_exporters() {
  local node page
  step 'checking the exporters'
  expect "Prometheus's file has these exporters" same "$(for node; do echo "${address[$node]}:9187"; done | sort)" \
    "$(on "$1" matriarch print-config prometheus --exporter | grep -oE '[0-9.]+:9187' | sort)"
  for node; do
    await 60 exporter_logs_in "$node"
    page=$(exporter_page "$node")
    expect "$node listens on its address only" same "${address[$node]}:9187" "$(exporter_sockets "$node")"
    expect "$node has the metrics of the dashboard and the alert" same '' \
      "$(comm -23 <(shipped_exporter_metrics) <(grep -oE '^pg_[a-z_]+' <<<"$page" | sort -u))"
    expect "$node serves no statement texts" not grep -E 'query=|pg_stat_statements_' <(grep -v '^pg_settings_\|^#' <<<"$page")
  done
  expect "the exporter's role has pg_monitor, and no password" same pg_monitor "$(as_superuser "SELECT string_agg(roleid::regrole::text, ',')
    FROM pg_auth_members JOIN pg_authid r ON r.oid = member WHERE rolname = 'matriarch_exporter' AND NOT rolsuper AND rolpassword IS NULL")"
}

logs_missing_role() { grep -q 'role "nobody_here" does not exist' <(server_log "$1"); }

check_server_log() {
  local node
  step "checking PostgreSQL's log"
  node=$(leader)
  expect 'a statement with a password fails' not on "$node" runuser -u postgres -- psql -Xq -v ON_ERROR_STOP=1 <<<"ALTER ROLE nobody_here PASSWORD 'not-for-the-log'"
  await 30 logs_missing_role "$node"
  expect 'the log has the error without the statement' not grep not-for-the-log <(server_log "$node")
  expect 'the log is private' same 'postgres 600' "$(on "$node" stat -c '%U %a' /var/lib/matriarch/control/postgresql.log)"
}
