# shellcheck shell=bash
# Sourced by trial: sets up the cluster of docs/getting-started/production.md, adds PgBouncer, and changes its members and passwords under load.
# shellcheck disable=SC2034,SC2154
readonly virtual_ip=10.0.0.100
loads=() load_strings=() load_start='' has_virtual_ip=no has_pgbouncer=no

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

# copy_between_hosts HOST 'scp -p SOURCE... ADDRESS:[PATH]': stands in for scp, because the hosts have no keys.
copy_between_hosts() {
  local copy='^scp -r?p (.*) ([0-9.]+):([^ ]*)$' target
  [[ $2 =~ $copy ]] || die "this copy is not supported: $2"
  target=$(host_at "${BASH_REMATCH[2]}")
  in_home "$1" "d=\$(mktemp -d) && cp -a ${BASH_REMATCH[1]} \$d && tar -C \$d -c ." |
    in_home "$target" "d=\$(mktemp -d) && tar -C \$d -xp && mv \$d/* ${BASH_REMATCH[3]:-.}"
}

# type_on HOST COMMAND: answers its question with $answer or yes, and stands in for scp and ssh.
type_on() {
  local remote='^ssh ([0-9.]+) (.*)$' pipe='^(.*) \| ssh ([0-9.]+) (.*)$' target
  [[ -n $2 ]] || die "there is no command for $1"
  say "  $1\$ $2"
  if [[ $2 == 'scp '* ]]; then
    copy_between_hosts "$1" "$2"
  elif [[ $2 =~ $remote ]]; then
    target=$(host_at "${BASH_REMATCH[1]}")
    in_home "$target" "${BASH_REMATCH[2]}" 2>&1 | indent
  elif [[ $2 =~ $pipe ]]; then
    target=$(host_at "${BASH_REMATCH[2]}")
    in_home "$1" "${BASH_REMATCH[1]}" | in_home "$target" "${BASH_REMATCH[3]}" | indent
  else
    in_home "$1" "$2" <<<"${answer:-y}" 2>&1 | indent
  fi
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
connect_application() { echo "$1" >"$work/connection"; }

await_production() {
  local node
  await_healthy
  [[ $has_pgbouncer == no ]] || for node in "${nodes[@]}"; do await 60 answers "$(pooler "$node")"; done
  [[ $has_virtual_ip == no ]] || await 60 answers "host=$virtual_ip sslmode=verify-ca"
}

# set_up_production PACKAGE.deb: the tutorial, until the application is connected.
set_up_production() {
  has_pgbouncer=no
  install_hosts "$1"
  start_cluster
  read_strings
}

# With the commands of docs/production/pgbouncer.md.
add_pgbouncer() {
  local node
  step 'adding PgBouncer'
  for node in "${nodes[@]}"; do type_on "$node" "$(printed production/pgbouncer.md 'apt-get install')"; done
  type_on node1 "$(printed production/pgbouncer.md 'matriarch edit-config -s pgbouncer.socket')"
  for node in "${nodes[@]}"; do type_on "$node" "$(printed production/pgbouncer.md 'matriarch install')"; done
  has_pgbouncer=yes
  await_production
  type_on node1 "$(printed production/haproxy.md 'matriarch print-config haproxy >')"
  reload_haproxy node1 "scp -p haproxy.cfg ${address[client]}:/etc/haproxy/" "ssh ${address[client]} systemctl reload haproxy"
  read_strings
}

# The hosts have this machine's kernel parameters, which can differ from Debian's.
has_no_finding() {
  local allowed='^$'
  [[ $(</proc/sys/fs/protected_symlinks) == 1 ]] || allowed=fs.protected_symlinks
  on node1 matriarch doctor --strict -f tsv | awk -F '\t' -v allowed="$allowed" '
    NR > 1 && $3 != "ok" && !($3 == "note" && $5 != "" && $5 ~ allowed) { print; found = 1 }
    END { exit found || NR < 2 }'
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
  expect_verified_routes
  expect 'the standbys verify the primary' grep -q verify-full <(on "$(standby)" runuser -u postgres -- psql -XAtc 'TABLE pg_stat_wal_receiver')
  expect 'the configuration needs a login' not rest node1 config
  expect 'the backups are encrypted' grep -rq '^Salted__' "$work/backup" --include backup.manifest
  expect 'PostgreSQL admits the superuser' answers "${dsn[direct]} user=postgres password=$superuser"
  expect "the lookup role cannot read the application's tables" \
    same f "$(ask "${dsn[direct]}" "SELECT has_table_privilege('pgbouncer_lookup', 'pgbench_history', 'SELECT')")"
  for node in "${nodes[@]}"; do
    expect "the PgBouncer of $node refuses the superuser" not answers "$(pooler "$node") user=postgres password=$superuser"
  done
}

# The production page has no virtual IP, so the running cluster gets one.
add_virtual_ip() {
  local node
  step 'adding a virtual IP'
  type_on node1 "$(printed production/virtual-ip.md 'matriarch edit-config')"
  for node in "${nodes[@]}"; do type_on "$node" "$(printed production/virtual-ip.md 'matriarch install')"; done
  has_virtual_ip=yes
  await_production
}

expect_certified_virtual_ip() { expect 'the certificate names the virtual IP' answers "host=$virtual_ip sslmode=verify-full"; }

# The host "spare" replaces node3.
host_of() { if [[ $1 == node3 && ${nodes[*]} == *spare* ]]; then echo spare; else echo "$1"; fi; }
member_on() { echo "${1/spare/node3}"; }

# join_host HOST MEMBER: after a kept member command.
join_host() {
  local line
  update_haproxy node1
  # A starting agent has the highest priority, and would take all CPUs of a small machine from the other hosts for seconds.
  taskset -pc "$(awk -F '[\t,-]' '/^Cpus_allowed_list/ { print $NF }' /proc/self/status)" "${init[$1]}" >/dev/null
  type_on client "scp -p matriarch_*.deb ${address[$1]}:"
  type_on "$1" "$(printed getting-started/production.md 'apt-get install')"
  line=$(printed operation/members.md 'scp -rp')
  line=${line/node4/$2}
  type_on node1 "${line/10.0.0.4/${address[$1]}}"
  line=$(printed operation/members.md 'matriarch install')
  type_on "$1" "${line/node4/$2}"
  nodes+=("$1")
  await_production
  expect_current_haproxy
  await_pooler_of "$1"
}

forget_host() { mapfile -t nodes < <(printf '%s\n' "${nodes[@]}" | grep -vx "$1"); }

add_member() {
  local line
  line=$(printed operation/members.md 'matriarch member add')
  type_and_keep node1 "${line//4/${1#node}}"
  join_host "$1" "$1"
}

# remove_member HOST FROM [OPTION]: FROM is the host that runs the command.
remove_member() {
  local line
  line=$(printed operation/members.md 'matriarch maintenance')
  type_on "$2" "${line/node4/$1}"
  type_on "$1" "$(printed operation/members.md 'systemctl disable --now matriarch')"
  type_on "$1" "$(printed operation/members.md 'systemctl disable --now pgbouncer')"
  line=$(printed operation/members.md 'runuser ')
  type_on "$1" "${line/15/$major}"
  type_and_keep "$2" "matriarch member remove $1${3:+ $3}"
  update_haproxy "$2"
  forget_host "$1"
  expect_current_haproxy
  expect 'its maintenance mode has ended' not grep maintenance: <(on node1 matriarch show-config)
}

production_members() {
  step 'growing to five members, and rotating all passwords'
  start_load "${dsn[pooled]}"
  add_member node4
  hold_sessions
  type_on node1 "$(printed production/security.md 'matriarch password rotate all')"
  note_passwords
  add_member node5
  # By now Prometheus has had its interval of a minute.
  await 180 is_scraped
  stop_load
  step 'replacing a dead standby'
  [[ $(leader) != node3 ]] || type_on node1 'matriarch switchover --force --candidate node2'
  kill_host node3
  forget_host node3
  await_healthy
  start_load "${dsn[pooled]}"
  type_and_keep node1 "$(printed operation/members.md 'matriarch member replace node3 10')"
  join_host spare node3
  step 'shrinking to three members'
  # Only node1 has the directory of init, so the two commands give different advice.
  remove_member node4 node2
  remove_with_rotation node5
  await_production
  stop_load
}

# run_load STRING OPTION...: one run follows another, because only a run that ends by itself reports its errors.
run_load() {
  until [[ -e $work/enough ]]; do as_app "$1" pgbench -n -T 10 "${@:2}" || return; done >>"$logs/pgbench.log" 2>&1
}

# create_tables STRING
create_tables() {
  expect 'pgbench creates its tables' as_app "$1" pgbench -i
  ask "$1" "ALTER TABLE pgbench_history ALTER filler SET DEFAULT '$row_text'"
}

# start_load STRING...: sessions that stay open, and with each string a new login for each transaction.
start_load() {
  local string
  load_strings=("$@")
  rm -f "$work/enough"
  load_start=$(ask "$1" 'SELECT localtimestamp')
  run_load "$1" -c 4 -R 40 &
  loads=($!)
  for string; do
    run_load "$string" -C -R 2 &
    loads+=($!)
  done
}

stop_load() {
  local load gap
  touch "$work/enough"
  for load in "${loads[@]}"; do wait "$load" || die "a client got an error: $(grep -m 20 -iE 'error|fatal|closed' "$logs/pgbench.log")"; done
  loads=()
  gap=$(ask "${dsn[pooled]}" "SELECT max(gap) FROM (SELECT mtime - lag(mtime) OVER (ORDER BY mtime) AS gap FROM pgbench_history WHERE mtime > '$load_start') AS gaps")
  say "  ok: no client got an error; the longest gap between two transactions was $gap"
}

# The address of the PgBouncer that the writer uses, if its statement is running.
writer_address() { ask "${dsn[direct]}" "SELECT host(client_addr) FROM pg_stat_activity WHERE query LIKE 'INSERT INTO rows %'" | sort -u | grep .; }

# switch_over [OPTION...]
switch_over() {
  type_on node1 "matriarch switchover --force${1:+ $*}"
  await_healthy
  await_row
}

# The writer's PgBouncer dies with the leader, which is the worst case. The rows are read one by one, so that they cross the network.
lose_leader() {
  local lost rows from
  step 'switching over'
  connect_application "${dsn[pooled]}"
  start_writer
  await 30 writer_address >"$work/writer"
  lost=$(host_at "$(<"$work/writer")")
  start_load "${dsn[pooled]}"
  [[ $(leader) != "$lost" ]] || switch_over
  switch_over --candidate "$(member_on "$lost")"
  stop_load
  expect 'the writer has kept its session' not grep -v '^1...... ' "$logs/acknowledged"
  say "  the writer's longest pause in a switchover was $(longest_gap 0) ms"
  step "killing the host of the leader, $lost"
  from=$(now_ms)
  kill_host "$lost"
  forget_host "$lost"
  expect_no_lost_row
  say "  the writer's longest pause at the dead host was $(longest_gap "$from") ms"
  await_production
  await_routes
  rows=$(awk '/actually processed/ { sum += $NF } END { print sum }' "$logs/pgbench.log")
  expect "all $rows transactions are there" same "$rows" "$(ask "${dsn[pooled]}" 'TABLE pgbench_history' | grep -c "$row_text")"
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

# After a kept doctor, whose only warnings are about PgBouncer's version.
acknowledge_warnings() {
  local id line
  line=$(printed production/monitoring.md 'matriarch acknowledge')
  while read -r id; do type_on node1 "${line/ID/$id}"; done < <(grep -oP 'matriarch acknowledge \K\S+' "$work/output" | sort -u)
  expect 'doctor --strict passes on another member' on node2 matriarch doctor --strict
}

production_security() {
  step 'checking the security'
  start_load "${dsn[pooled]}"
  type_and_keep node1 'matriarch doctor'
  expect_secure_cluster
  acknowledge_warnings
  stop_load
}

production_certificates() {
  start_load "${dsn[pooled]}"
  renew_from_client "$(host_of node3)"
  expect_certified_virtual_ip
  await_routes
  check_operator
  stop_load
}

production_failover() {
  drop_table
  lose_leader
  get_table_back
}

# run_step NAME: unless --steps leaves it out.
run_step() {
  [[ ,$steps, == *,$1,* ]] || return 0
  failure_hint="To repeat only the setup and this step, add --steps $1 and the package's path."
  "production_$1"
  failure_hint=''
}

# check_production PACKAGE.deb
check_production() {
  start_capture
  set_up_production "$1"
  expect 'doctor --strict passes, and asks for no action on the cluster' has_no_finding
  expect 'the manual shows the printed string' grep -Fx -- "${dsn[direct]}" "$files/../../docs/getting-started/production.md"
  expect_current_haproxy
  connect_application "${dsn[direct]}"
  expect 'HAProxy leads to the primary on its own host' on client pg_isready -h 127.0.0.1 -p 5000
  expect 'and admits no other host' not on node1 pg_isready -h "${address[client]}" -p 5000
  start_writer
  finish_tutorial
  stop_writer
  add_pgbouncer
  expect_current_haproxy
  note_generated_secrets
  create_tables "${dsn[direct]}"
  run_step security
  add_virtual_ip
  run_step members
  run_step certificates
  run_step failover
  expect_nothing_readable
  expect_no_secret_in_logs
}
