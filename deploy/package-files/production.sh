# shellcheck shell=bash
# Sourced by trial: sets up the cluster of docs/getting-started/production.md, and changes its members and passwords under load.
# shellcheck disable=SC2154
readonly virtual_ip=10.0.0.100 commands_max=15
loads=()

# printed PAGE START: the first command of a page of the manual that begins like this, without its comment.
printed() {
  grep -m 1 -- "^$2" "$files/../../docs/$1" | sed 's/ *#.*//' | grep . || die "$1 does not print: $2"
}

host_at() {
  local host
  for host in "${!address[@]}"; do [[ ${address[$host]} != "$1" ]] || { echo "$host" && return; }; done
  die "no host has the address $1"
}

in_home() { on "$1" env -C /root bash -c "$2"; }

# type_on HOST COMMAND: confirms its questions, and stands in for scp and ssh, because the hosts have no keys.
type_on() {
  local copy='^scp -r?p (.*) ([0-9.]+):([^ ]*)$' pipe='^(.*) \| ssh ([0-9.]+) (.*)$' target
  [[ -n $2 ]] || die "there is no command for $1"
  say "  $1\$ $2"
  if [[ $2 =~ $copy ]]; then
    target=$(host_at "${BASH_REMATCH[2]}")
    in_home "$1" "d=\$(mktemp -d) && cp -a ${BASH_REMATCH[1]} \$d && tar -C \$d -c ." |
      in_home "$target" "d=\$(mktemp -d) && tar -C \$d -xp && mv \$d/* ${BASH_REMATCH[3]:-.}"
  elif [[ $2 =~ $pipe ]]; then
    target=$(host_at "${BASH_REMATCH[2]}")
    in_home "$1" "${BASH_REMATCH[1]}" | in_home "$target" "${BASH_REMATCH[3]}" | indent
  else
    in_home "$1" "$2" <<<y 2>&1 | indent
  fi
}

# run_production STEP [OPTION]: the option replaces --secure.
run_production() {
  local lines line host
  mapfile -t lines < <(page_commands getting-started/production "$1")
  ((${#lines[@]} > 0)) || die "the page has no commands in step $1"
  for line in "${lines[@]}"; do
    host=${line##*# on } line=${line/--secure/${2:---secure}}
    type_on "${host/any member/node2}" "${line%%  *}"
  done
}

# Stands in for NFS. The mounts must exist before the hosts boot.
share_repository() {
  local host
  mkdir "$work/backup"
  for host in "${!address[@]}"; do
    mkdir "$work/$host/root/backup"
    mount --bind "$work/backup" "$work/$host/root/backup"
  done
  chroot "$work/node1/root" chown postgres: /backup
}

# login CONNECTION PROGRAM ARGUMENT...: as the application, whose password is never rotated.
login() {
  on client env PGUSER=app PGPASSWORD="$app_password" PGSSLROOTCERT=/root/ca.crt "$pg_bin/$2" "${@:3}" "$1 dbname=app connect_timeout=5"
}
answers() { [[ $(login "$1" psql -XAtc 'SELECT pg_is_in_recovery()' 2>>"$logs/client.log") == f ]]; }
pooler() { echo "host=${address[$1]} port=6432 sslmode=verify-full"; }
has_backup() { grep -q '^matriarch_backup_last_success_timestamp_seconds.* [1-9]' <(rest "$(leader)" metrics); }
is_scraped() { on client curl -sf 'http://127.0.0.1:9090/api/v1/query?query=sum(up)' | grep -q '"3"'; }

# The writer uses this connection string from its next session on.
connect_application() { echo "$1 user=app password=$app_password" >"$work/connection"; }
printed_connection() { in_home node1 "$(printed getting-started/production.md 'matriarch dsn')" 2>/dev/null; }

await_production() {
  local node
  await_healthy
  for node in "${nodes[@]}"; do await 60 answers "$(pooler "$node")"; done
  await 60 answers "host=$virtual_ip sslmode=verify-ca"
}

# set_up_production PACKAGE.deb OPTION
set_up_production() {
  step 'setting up the production cluster'
  expect "the manual needs at most $commands_max commands" test "$(page_commands getting-started/production | wc -l)" -le "$commands_max"
  cp "$1" "$work/client/root/root/matriarch_0_amd64.deb"
  run_production 1 "$2"
  run_production 2
  await_healthy
  # 0.4.0 does not take the first backup by itself.
  [[ $production != hardening ]] || type_on node2 'matriarch backup'
  run_production 3
  await 180 has_backup
  cp "$written/ca.crt" "$work/client/root/root/"
  on "$(leader)" runuser -u postgres -- "$pg_bin/psql" -Xq -c "CREATE USER app PASSWORD '$app_password'" -c 'CREATE DATABASE app OWNER app'
  await_production
}

# Debian's PgBouncer is older than doctor requires. Nothing else may keep --strict from passing.
passes_doctor() {
  { in_home node1 'matriarch doctor --strict -f tsv' || true; } | awk -F '\t' '
    NR == 1 || $3 == "ok" || ($3 == "note" && $2 != "security") || ($3 == "warning" && $5 ~ /^Install PgBouncer/) { next }
    { print; found = 1 }
    END { exit found || NR < 2 }'
}

expect_secure_cluster() {
  local node superuser
  superuser=$(on node1 matriarch password show superuser)
  expect "doctor --strict objects to nothing but PgBouncer's version" passes_doctor
  expect 'the manual has the connection string that dsn prints' same "$(printed_connection)" "$(printed getting-started/production.md host=)"
  expect 'the certificate names the virtual IP' answers "host=$virtual_ip sslmode=verify-full"
  expect 'the standbys verify the primary' grep -q verify-full <(on "$(standby)" runuser -u postgres -- psql -XAtc 'TABLE pg_stat_wal_receiver')
  expect 'the configuration needs a login' not rest node1 config
  expect 'the backups are encrypted' grep -rq '^Salted__' "$work/backup" --include backup.manifest
  expect 'PostgreSQL admits the superuser' answers "host=$virtual_ip user=postgres password=$superuser"
  expect "the lookup role cannot read the application's tables" \
    same f "$(login "host=$virtual_ip" psql -XAtc "SELECT has_table_privilege('pgbouncer_lookup', 'pgbench_history', 'SELECT')")"
  for node in "${nodes[@]}"; do
    expect "the PgBouncer of $node refuses the superuser" not answers "$(pooler "$node") user=postgres password=$superuser"
  done
}

# join_host HOST MEMBER
join_host() {
  local line
  # A starting agent has the highest priority, and would take all CPUs of a small machine from the other hosts for seconds.
  taskset -pc "$(awk -F '[\t,-]' '/^Cpus_allowed_list/ { print $NF }' /proc/self/status)" "${init[$1]}" >/dev/null
  type_on client "scp -p matriarch_*.deb ${address[$1]}:"
  type_on "$1" "$(printed getting-started/production.md 'apt-get install')"
  line=$(printed operation/members.md 'scp ')
  line=${line/node4/$2}
  type_on node1 "${line/10.0.0.4/${address[$1]}}"
  line=$(printed operation/members.md 'matriarch install')
  type_on "$1" "${line/node4/$2}"
  nodes+=("$1")
  await_production
}

forget_host() { mapfile -t nodes < <(printf '%s\n' "${nodes[@]}" | grep -vx "$1"); }

add_member() {
  local line
  line=$(printed operation/members.md 'matriarch member add')
  type_on node1 "${line//4/${1#node}}"
  join_host "$1" "$1"
}

# remove_member HOST [OPTION]
remove_member() {
  type_on "$1" "$(printed operation/members.md 'systemctl disable')"
  type_on node1 "matriarch member remove $*"
  forget_host "$1"
}

change_members_and_passwords() {
  step 'growing to five members, and rotating all passwords'
  add_member node4
  type_on node1 "$(printed production/security.md 'matriarch password rotate all')"
  note_passwords
  add_member node5
  # By now Prometheus has had its interval of a minute.
  await 180 is_scraped
  step 'replacing a dead standby'
  [[ $(leader) != node3 ]] || type_on node1 'matriarch switchover --force --candidate node2'
  kill_host node3
  forget_host node3
  type_on node1 "$(printed operation/members.md 'matriarch member replace node3 10')"
  join_host spare node3
  step 'shrinking to three members'
  remove_member node4
  remove_with_rotation node5
  await_production
}

# run_pooled_load HOST OPTION...: one run follows another, because only a run that ends by itself reports its errors.
run_pooled_load() {
  until [[ -e $work/enough ]]; do login "$(pooler "$1")" pgbench -n -T 10 "${@:2}" || return; done >>"$logs/pgbench.log" 2>&1
}

# start_load HOST...: sessions that stay open, and at each of these hosts a new login for each transaction.
start_load() {
  local host
  expect 'pgbench creates its tables' login "$(pooler "$1")" pgbench -i
  login "$(pooler "$1")" psql -Xqc "ALTER TABLE pgbench_history ALTER filler SET DEFAULT '$row_text'"
  run_pooled_load "$1" -c 4 -R 40 &
  loads=($!)
  for host; do
    run_pooled_load "$host" -C -R 2 &
    loads+=($!)
  done
}

stop_load() {
  local load gap
  touch "$work/enough"
  for load in "${loads[@]}"; do wait "$load" || die "a client got an error: $(grep -m 20 -iE 'error|fatal' "$logs/pgbench.log")"; done
  gap=$(login "$(pooler node1)" psql -XAtc 'SELECT max(gap) FROM (SELECT mtime - lag(mtime) OVER (ORDER BY mtime) AS gap FROM pgbench_history) AS gaps')
  say "  ok: no client got an error; the longest gap between two transactions was $gap"
}

# The rows are read one by one, so that they cross the network.
lose_leader() {
  local lost rows connection
  rows=$(awk '/actually processed/ { sum += $NF } END { print sum }' "$logs/pgbench.log")
  lost=$(leader)
  # The session must be on the host that dies, so that one comes first.
  connection=$(printed_connection)
  connection=${connection/host=/host=${address[$lost]},}
  connect_application "${connection/port=/port=6432,} sslrootcert=/root/ca.crt"
  start_writer
  step "killing the host of the leader, $lost"
  kill_host "$lost"
  forget_host "$lost"
  expect_no_lost_row
  say "  the longest gap between two rows was $(longest_gap 0) ms"
  await_production
  expect "all $rows transactions are there" same "$rows" "$(login "$(pooler "${nodes[0]}")" psql -XAtc 'TABLE pgbench_history' | grep -c "$row_text")"
  expect "the timer's service takes a backup" on "$(leader)" systemctl start matriarch-backup@diff
  expect 'the repository has it' grep -q . <(find "$work/backup" -path '*D/backup.manifest')
  boot "$lost"
  nodes+=("$lost")
  await_production
  say "  ok: $lost has booted and streams"
}

expect_no_secret_in_logs() {
  local host
  for host in "${!address[@]}"; do
    journal "$host"
    find "$work/$host/root/var" -ignore_readdir_race \( -path '*/matriarch/control/*.log' -o -path '*/log/pgbackrest/*' -o -name pgbouncer.log \) -type f -exec cat {} +
  done >"$work/all.log"
  expect 'no log has a password' not grep -aFf "$secrets" "$work/all.log"
}

# check_production PACKAGE.deb
check_production() {
  start_capture
  set_up_production "$1" --secure
  note_generated_secrets
  start_load node1
  type_on node1 'matriarch doctor'
  expect_secure_cluster
  change_members_and_passwords
  renew_from_client spare
  check_operator
  stop_load
  drop_table
  lose_leader
  get_table_back
  expect_nothing_readable
  expect_no_secret_in_logs
}
