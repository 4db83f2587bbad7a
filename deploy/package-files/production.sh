# shellcheck shell=bash
# Sourced by trial: sets up the cluster of docs/getting-started/production.md, and changes its members and passwords under load.
# shellcheck disable=SC2154
readonly virtual_ip=10.0.0.100 commands_max=15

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

run_production() {
  local lines line host
  mapfile -t lines < <(page_commands production "$1")
  ((${#lines[@]} > 0)) || die "the page has no commands in step $1"
  for line in "${lines[@]}"; do
    host=${line##*# on }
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
  on client env PGUSER=app PGPASSWORD=app PGSSLROOTCERT=/root/ca.crt "$pg_bin/$2" "${@:3}" "$1 dbname=app connect_timeout=5"
}
answers() { [[ $(login "$1" psql -XAtc 'SELECT pg_is_in_recovery()' 2>>"$logs/client.log") == f ]]; }
pooler() { echo "host=${address[$1]} port=6432 sslmode=verify-full"; }
is_scraped() { on client curl -sf 'http://127.0.0.1:9090/api/v1/query?query=sum(up)' | grep -q '"3"'; }

await_production() {
  local node
  await_healthy
  for node in "${nodes[@]}"; do await 60 answers "$(pooler "$node")"; done
  await 60 answers "host=$virtual_ip sslmode=verify-ca"
}

set_up_production() {
  step 'setting up the production cluster'
  expect "the manual needs at most $commands_max commands" test "$(page_commands production | wc -l)" -le "$commands_max"
  cp "$1" "$work/client/root/root/matriarch_0_amd64.deb"
  run_production 1
  run_production 2
  await_healthy
  run_production 3
  run_production 4
  await 180 is_scraped
  cp "$written/ca.crt" "$work/client/root/root/"
  on "$(leader)" runuser -u postgres -- "$pg_bin/psql" -Xq -c "CREATE USER app PASSWORD 'app'" -c 'CREATE DATABASE app OWNER app'
  await_production
  type_on node1 'matriarch doctor'
}

# join_host HOST MEMBER
join_host() {
  local line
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

change_members_and_passwords() {
  local number line
  step 'growing to five members'
  line=$(printed operation/members.md 'matriarch member add')
  for number in 4 5; do
    type_on node1 "${line//4/$number}"
    join_host "node$number" "node$number"
  done
  step 'rotating all passwords'
  type_on node1 "$(printed production/security.md 'matriarch password rotate all')"
  step 'replacing a dead standby'
  [[ $(leader) != node3 ]] || type_on node1 'matriarch switchover --force --candidate node2'
  kill_host node3
  forget_host node3
  type_on node1 "$(printed operation/members.md 'matriarch member replace node3 10')"
  join_host spare node3
  step 'shrinking to three members'
  line=$(printed operation/members.md 'matriarch member remove')
  for number in 4 5; do
    type_on "node$number" "$(printed operation/members.md 'systemctl disable')"
    type_on node1 "${line//4/$number}"
    forget_host "node$number"
  done
  await_production
}

# One run follows another, because only a run that ends by itself reports its errors.
run_pooled_load() {
  until [[ -e $work/enough ]]; do login "$(pooler node1)" pgbench -n -c 4 -R 40 -T 20 || return; done
}

# check_production PACKAGE.deb
check_production() {
  local load lost rows count='SELECT count(*) FROM pgbench_history'
  set_up_production "$1"
  expect 'pgbench creates its tables' login "$(pooler node1)" pgbench -i
  run_pooled_load >"$logs/pgbench.log" 2>&1 &
  load=$!
  change_members_and_passwords
  touch "$work/enough"
  wait "$load" || die "a client got an error: $(tail -n 20 "$logs/pgbench.log")"

  rows=$(awk '/actually processed/ { sum += $NF } END { print sum }' "$logs/pgbench.log")
  lost=$(leader)
  step "killing the host of the leader, $lost"
  kill_host "$lost"
  forget_host "$lost"
  await_production
  expect "all $rows transactions are there" same "$(login "$(pooler "$(leader)")" psql -XAtc "$count")" "$rows"
  type_on "$(leader)" "$(printed getting-started/production.md 'matriarch backup')"
}
