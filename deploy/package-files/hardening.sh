# shellcheck shell=bash
# Sourced by trial: upgrades the production cluster of 0.4.0, and secures it under load with only the commands that doctor prints.
# shellcheck disable=SC2034,SC2154
readonly differences=$work/differences

# Writes "MEMBER|HINT" for each difference from a new cluster. The CA is on node1.
find_differences() {
  { in_home node1 'matriarch doctor -f tsv' || true; } | tee -a "$logs/doctor.tsv" |
    awk -F '\t' '$2 == "security" && $3 != "ok" { print ($1 ? $1 : "node1") "|" $5 } END { exit NR < 2 }' >"$differences" || die 'doctor printed nothing'
}

# Prints "MEMBER|COMMAND" for the commands in the hints.
hinted_commands() {
  awk -F '`' '{ for (i = 2; i < NF; i += 2) { line = substr($1, 1, index($1, "|")) $i; if (!seen[line]++) print line } }' "$differences"
}

# doctor prints some commands only after others have taken effect. Each command must succeed.
follow_doctor() {
  local lines line deadline=$((SECONDS + 240))
  while find_differences && [[ -s $differences ]]; do
    ((SECONDS < deadline)) || die "doctor still reports: $(<"$differences")"
    mapfile -t lines < <(hinted_commands)
    step "doctor reports $(wc -l <"$differences") differences"
    for line in "${lines[@]}"; do type_on "${line%%|*}" "${line#*|}"; done
    sleep 3
  done
}

# The old directory has no folder for the clients.
add_haproxy() {
  type_on node1 "matriarch print-config haproxy | ssh ${address[client]} tee /etc/haproxy/haproxy.cfg"
  type_on client 'systemctl restart haproxy'
  read_strings
}

# check_hardening OLD.deb NEW.deb
check_hardening() {
  local servers leader node poolers=()
  has_virtual_ip=yes has_pgbouncer=yes
  install_hosts "$1" "--tls --pgbouncer --backup /backup --virtual-ip $virtual_ip"
  start_agents
  # 0.4.0 does not take the first backup by itself.
  type_on node2 'matriarch backup'
  await 180 has_backup
  on_leader "CREATE USER app PASSWORD '$app_password'" 'CREATE DATABASE app OWNER app'
  await_production
  on client install -m 644 /root/ca.crt /etc/haproxy/
  for node in "${nodes[@]}"; do poolers+=("$(pooler "$node") dbname=app sslrootcert=/etc/haproxy/ca.crt"); done
  create_tables "${poolers[0]}"
  start_load "${poolers[@]}"
  servers=$(for_all postmaster && for_all pooler_process) leader=$(leader)
  note_generated_secrets
  start_capture
  type_on node1 'matriarch doctor'
  stop_capture
  expect 'the old version sends a password in clear text' captured <"$secrets"

  step "upgrading to ${2##*/}"
  install_package "$2"
  type_on node1 'matriarch restart-agent'
  await_production
  step 'running the commands that doctor prints'
  follow_doctor
  type_on node1 "matriarch edit-config --force -s 'pgbouncer.databases={app: \"\"}' -s pgbouncer.pool_percent=50"
  start_capture
  type_on node1 "$(printed production/security.md 'matriarch password rotate all')"
  note_passwords
  note_generated_secrets
  add_haproxy
  expect_secure_cluster
  expect_certified_virtual_ip
  stop_load
  expect 'no PostgreSQL and no PgBouncer was restarted' same "$servers" "$(for_all postmaster && for_all pooler_process)"
  expect 'the leader is the same' same "$leader" "$(leader)"
  lose_leader
  expect_nothing_readable
}

pooler_process() { on "$1" systemctl show --property MainPID --value pgbouncer; }
