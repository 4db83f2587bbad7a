# shellcheck shell=bash
# Sourced by trial: upgrades the production cluster of 0.4.0, and secures it under load with only the commands that doctor prints.
# shellcheck disable=SC2154
readonly differences=$work/differences

# Writes "MEMBER|HINT" for each difference from a cluster of init --secure. The CA is on node1.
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

# check_hardening OLD.deb NEW.deb
check_hardening() {
  local servers leader
  set_up_production "$1" --tls
  start_load "${nodes[@]}"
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
  start_capture
  type_on node1 "$(printed production/security.md 'matriarch password rotate all')"
  note_passwords
  note_generated_secrets
  expect_secure_cluster
  stop_load
  expect 'no PostgreSQL and no PgBouncer was restarted' same "$servers" "$(for_all postmaster && for_all pooler_process)"
  expect 'the leader is the same' same "$leader" "$(leader)"
  lose_leader
  expect_nothing_readable
}

pooler_process() { on "$1" systemctl show --property MainPID --value pgbouncer; }
