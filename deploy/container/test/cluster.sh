# shellcheck shell=bash
# Sourced by trial: the project of "matriarch init --compose", with a client that writes numbered rows with the string of "matriarch dsn".
: "${work:?}" "${logs:?}"
declare -A address process
members=(pg1 pg2 pg3)
password='' application=''

# psql_on PORT ARGUMENT...: as the superuser.
psql_on() {
  inside client env PGPASSWORD="$password" psql -XqAt -v ON_ERROR_STOP=1 "host=haproxy port=$1 user=postgres connect_timeout=10" "${@:2}"
}
client_psql() { psql_on 5000 "$@"; }

application_psql() { inside client env PGPASSWORD=secret psql -XqAt -v ON_ERROR_STOP=1 "$application" "$@"; }

# As another service of the project does, with the clients' folder at /etc/haproxy.
connect_application() {
  local command
  command=$(block containers 'Connecting applications' 2)
  inside client tee /etc/haproxy/ca.crt <client/ca.crt >/dev/null
  application=$(eval "$command" 2>>"$logs/commands.log") || failed "could not run $command"
  expect "the string has the primary's port, and verifies the server" grep 'port=5000 .*sslmode=verify-' <<<"$application"
  await application_psql -c 'SELECT 1'
  # The writer must get no error in a switchover.
  application=$(eval "${command/direct/pooled}" 2>>"$logs/commands.log") || failed 'could not print the pooled string'
}

uses_pgbouncer_of() { grep "^pgbouncer,$1,.*,UP," <(nsenter -t "${process[haproxy]}" -n curl --noproxy '*' -sf 'http://127.0.0.1:7000/;csv'); }

leader() {
  local member
  for member in "${members[@]}"; do
    if ! has_exited "$member" && is "$member" primary; then echo "$member" && return; fi
  done
  return 1
}

has_all_standbys() {
  local leader
  leader=$(leader) &&
    rest "$leader" cluster | jq -e "[.members[] | select(.role == \"quorum_standby\" and .state == \"streaming\")] | length == ${#members[@]} - 1"
}

await_cluster() {
  local member
  await has_all_standbys
  for member in "${members[@]}"; do await is_healthy "$member" && await uses_pgbouncer_of "$member"; done
}

# Session N inserts the rows N00001, N00002 and so on. psql prints a row's number when its commit is acknowledged.
write_rows() {
  local session
  for ((session = 1; ; session++)); do
    seq -f 'INSERT INTO rows SELECT %.0f FROM pg_sleep(0.05) RETURNING n;' "${session}00001" "${session}99999" |
      application_psql --file - >>"$logs/acknowledged" 2>>"$logs/writer.log" || sleep 0.2
  done
}
acknowledged() { wc -l <"$logs/acknowledged"; }
has_more_rows() { (($(acknowledged) > $1 + 1)); }

# has_rows COUNT PSQL...: whether that server has the first COUNT acknowledged rows.
has_rows() { prints '' comm -23 <(head -n "$1" "$logs/acknowledged" | sort) <("${@:2}" -c 'TABLE rows' | sort); }

expect_no_lost_row() {
  local count
  await has_more_rows "$(acknowledged)"
  count=$(acknowledged)
  expect "none of $count acknowledged rows is lost" has_rows "$count" client_psql
}

start_cluster() {
  local name project=$work/projects/main
  step 'bootstrapping the cluster of compose.yaml'
  init_project main --pool postgres "${members[@]}"
  cd "$project" || exit
  { block containers 'Connecting applications' 1 | sed s/change-me/secret/ && echo 'CREATE TABLE rows (n bigint); GRANT ALL ON rows TO app'; } >initdb.d/rows.sql
  password=$(cut -d : -f 5 "$project/superuser.pgpass")
  load_project "$project/compose.yaml"
  create haproxy
  await has_logged haproxy 'Loading success'
  say '  ok: HAProxy starts before any member has an address'
  for name in "${members[@]}"; do create "$name"; done
  await_cluster
  connect_application
  await application_psql -c 'SELECT 1'
  : >"$logs/acknowledged"
  write_rows &
  expect_no_lost_row
}

switch_over() {
  step 'switching over'
  run inside pg1 matriarch switchover --force
  await_cluster
  expect_no_lost_row
  expect 'the writer has had no error' prints '' cat "$logs/writer.log"
  await prints t psql_on 5003 -c 'SELECT pg_is_in_recovery()'
  say '  ok: the port for reads leads to a standby'
}

crash_pgbouncers() {
  local member
  expect 'PgBouncer has no capability' grep -E 'CapEff:\s0*$' "/proc/$(processes pg1 -x pgbouncer)/status"
  step 'killing all PgBouncers'
  for member in "${members[@]}"; do kill -KILL "$(processes "$member" -x pgbouncer)"; done
  for member in "${members[@]}"; do await has_logged "$member" 'PgBouncer exited'; done
  await_cluster
  expect_no_lost_row
}

fail_over() {
  local lost
  lost=$(leader)
  step "killing the leader, $lost"
  power_off "$lost"
  expect_no_lost_row
  expect_missing_replica_alert
  step "recreating $lost with a new address"
  create "$lost"
  await_cluster
  await is_streaming_to_barman
}

# Each member gets the address that another one had.
recreate_all() {
  local index count before=()
  step 'recreating all members from their volumes'
  for index in "${!members[@]}"; do before+=("${address[${members[index]}]}"); done
  count=$(acknowledged)
  await_barman
  stop "${members[@]}"
  restore_with_barman "$count"
  for index in "${!members[@]}"; do create "${members[index]}" "${before[index - 1]}"; done
  await_cluster
  expect_no_lost_row
}

stop_while_paused() {
  local leader
  leader=$(leader)
  step "stopping the leader, $leader, while the cluster is paused"
  run inside "$leader" matriarch pause --wait
  expect_maintenance_alert
  stop "$leader"
  expect 'PostgreSQL was shut down cleanly' has_stopped_cleanly "$leader"
  create "$leader"
  await is "$leader" liveness
  await inside "$leader" matriarch resume
  await_cluster
  expect_no_lost_row
}

# in_project NUMBER: runs that code block of the manual's section on members.
in_project() {
  local lines line
  mapfile -t lines < <(block containers 'Adding and replacing members' "$1")
  for line in "${lines[@]}"; do run eval "$line"; done
}

change_members() {
  step 'adding pg4'
  in_project 1
  members+=(pg4)
  await_cluster
  expect "the new files belong to the project's owner" prints '' find . ! -uid 1000 ! -name rows.sql
  expect 'HAProxy uses the new member' uses_pgbouncer_of pg4
  expect 'HAProxy still follows changing addresses' grep '^resolvers' client/haproxy.cfg
  step 'replacing pg4'
  in_project 2
  await_cluster
  expect_no_lost_row
}

check_cluster() {
  start_cluster
  switch_over
  crash_pgbouncers
  start_barman
  expect_no_alert
  fail_over
  recreate_all
  stop_while_paused
  change_members
}
