# shellcheck shell=bash
# Sourced by trial: runs procedures of the manual, each step on new hosts. The transcript fills the manual through deploy/manual-output.
# shellcheck disable=SC2034,SC2154
readonly first_hosts=(node1=10.0.0.1 node2=10.0.0.2 node3=10.0.0.3 client=10.0.0.10)
package='' page=''

# move_host HOST ADDRESS: the hosts reach each other's subnets without a router.
move_host() {
  address[$1]=$2
  ip -n "$1" address flush dev eth0
  ip -n "$1" address add "$2/24" dev eth0
  ip -n "$1" route add 10.0.0.0/8 dev eth0
}

# new_hosts HOST=ADDRESS...: destroys all hosts, and boots these. Only /backup is kept.
new_hosts() {
  local host
  for host in "${!address[@]}"; do
    [[ -z ${container[$host]:-} ]] || is_off "$host" || kill_host "$host"
    disconnect "$host"
    address["$host"]=0.0.0.0
  done
  for host; do
    move_host "${host%=*}" "${host#*=}"
    host=${host%=*}
    umount "$work/$host/root/backup"
    replace_disk "$host"
    mkdir "$work/$host/root/backup"
    mount --bind "$work/backup" "$work/$host/root/backup"
  done
  boot "${@%=*}"
  rm -f "$work/connection"
}

# new_members HOST=ADDRESS...: with the package, and the host "client".
new_members() {
  new_hosts "$@" client=10.0.0.10
  nodes=("${@%=*}")
  install_package "$package"
}

new_production_cluster() {
  new_hosts "${first_hosts[@]}"
  find "$work/backup" -mindepth 1 -delete
  nodes=(node1 node2 node3)
  set_up_production "$package"
  create_tables "${dsn[direct]}"
  make_leader node1
}

# follow PAGE TEXT: the next commands come from this page.
follow() {
  page=$1
  step "$1.md: $2"
}

expect_printed() { grep -qF -- "$1" "$files/../../docs/$page.md" || die "$page.md does not print: $1"; }

# as_printed HOST COMMAND [# on NOTE]: the note lets a marker in the manual select this run of the command.
as_printed() {
  expect_printed "${2%%  *}"
  type_and_keep "$@"
}

# printed_block FIRST: the block of the page whose first line begins like this.
printed_block() {
  awk -v first="$1" '/^```/ { shown = 0; begins = 1; next } begins { shown = index($0, first) == 1; begins = 0 } shown' \
    "$files/../../docs/$page.md" | grep '' || die "$page.md has no block that begins with: $1"
}

# type_block HOST COMMANDS: a backslash continues a line.
type_block() {
  local lines line
  mapfile -t lines <<<"${2//$'\\\n'/}"
  for line in "${lines[@]}"; do type_on "$1" "$line"; done
}

has_said() { grep -E -- "$1" "$work/output"; }

# edit_in_editor HOST SED_SCRIPT
edit_in_editor() {
  printf '%s\n' "$2" >"$work/$1/root/root/edit.sed"
  type_on "$1" "EDITOR='sed -E -i -f /root/edit.sed' matriarch edit-config"
}

make_leader() {
  [[ $(leader) == "$1" ]] || type_on "$1" "matriarch switchover --force --candidate $1"
  await_healthy
}

# start_members DIRECTORY: installs the folders that init has written on the first member.
start_members() {
  local i
  for ((i = 1; i < ${#nodes[@]}; i++)); do
    type_on "${nodes[0]}" "scp -rp $1/node$((i + 1)) ${address[${nodes[i]}]}:"
    type_on "${nodes[i]}" "matriarch install --force --start node$((i + 1))"
  done
  type_on "${nodes[0]}" "matriarch install --force --start $1/node1"
}

on_leader() { as_postgres "$(leader)" "${@/#/--command=}"; }
has_setting() { [[ $(as_postgres "$1" -c "SHOW $2") == "$3" ]]; }
console() { as_postgres "$1" -p 6432 -U pgbouncer -c "$2"; }
has_pool_size() { answers "$(pooler "$1")" && console "$1" 'SHOW DATABASES' | grep -Eq "^app\|([^|]*\|){4}$2\|"; }
has_limit() { grep -E "^app *=.* max_db_connections=$2\\b" "$work/$1/root/var/lib/matriarch/pgbouncer.ini" >/dev/null; }

size_pools() {
  local node
  follow production/pgbouncer 'sizing the pools'
  expect 'a pool has 16 connections' has_pool_size node1 16
  expect 'PostgreSQL admits 200' has_setting node1 max_connections 200
  expect 'PgBouncer admits 800 clients' grep '^max_client_conn|800|' <(console node1 'SHOW CONFIG')
  start_load "${dsn[pooled]}"
  as_printed node1 'matriarch edit-config -s pgbouncer.databases.app=max_db_connections=10'
  for node in "${nodes[@]}"; do await 30 has_limit "$node" 10; done
  as_printed node1 'matriarch edit-config -p max_connections=300'
  as_printed node1 'matriarch restart --rolling --pending    # on a cluster with a new max_connections'
  await_production
  for node in "${nodes[@]}"; do expect "$node admits 300 connections" has_setting "$node" max_connections 300; done
  stop_load
  in_home node3 "sed -i 's/^max_client_conn = .*/max_client_conn = 2000/' /etc/pgbouncer/matriarch.ini &&
    printf '[Service]\nLimitNOFILE=8192\n' >/etc/systemd/system/pgbouncer.service.d/override.conf &&
    systemctl daemon-reload && systemctl restart pgbouncer"
  await_production
  expect 'PgBouncer admits 2000 clients' grep '^max_client_conn|2000|' <(console node3 'SHOW CONFIG')
}

is_sleeping() { [[ $(as_postgres "$1" -c "SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'PgSleep'") == 1 ]]; }

# read_during_vacuum HOST: a query on this standby needs rows that the primary deletes. Prints its error.
read_during_vacuum() {
  ask "${dsn[direct]}" 'INSERT INTO report SELECT generate_series(1, 1000)'
  as_postgres "$1" -d app -c 'SELECT pg_sleep(10), count(*) FROM report' 2>&1 &
  await 10 is_sleeping "$1"
  sleep 2
  as_app "${dsn[direct]}" psql -Xq -c 'DELETE FROM report' -c 'VACUUM (TRUNCATE false) report'
  wait $!
}

read_from_standbys() {
  local node reader
  follow production/clients 'canceled queries, pg_dump and the fallback'
  reader=$(standby)
  ask "${dsn[direct]}" 'CREATE TABLE report (n int)'
  type_on node1 'matriarch edit-config -p max_standby_streaming_delay=1s -p wal_receiver_status_interval=1s'
  await 30 has_setting "$reader" max_standby_streaming_delay 1s
  expect 'a long query is canceled' grep 'canceling statement due to conflict with recovery' <(read_during_vacuum "$reader")
  as_printed node1 'matriarch edit-config -p hot_standby_feedback=on'
  await 30 has_setting "$reader" hot_standby_feedback on
  expect 'with feedback it is not' read_during_vacuum "$reader"
  expect "pg_dump --jobs works on a standby's port" as_app "${dsn[read]} host=${address[$reader]} port=5432" pg_dump -Fd -j 2 -f /tmp/dump
  expect 'port 5001 leads to a standby' same t "$(ask "${dsn[read]} port=5001" 'SELECT pg_is_in_recovery()')"
  on_each bash -c "printf 'tags:\n  noloadbalance: true\n' >>$file && systemctl reload matriarch"
  await 30 says read 'SELECT pg_is_in_recovery()' f
  await 30 not ask "${dsn[read]} port=5001" 'SELECT 1' 2>>"$logs/client.log"
  say '  ok: without a standby for reads, port 5003 leads to the primary, and port 5001 fails'
  on_each bash -c "sed -i '/^tags:/,\$d' $file && systemctl reload matriarch"
  await_routes
}

look_at_cluster() {
  local lost
  follow operation/troubleshooting 'what the cluster reports'
  as_printed node1 'matriarch explain    # on a healthy cluster'
  type_on node1 'matriarch edit-config -s slots.archive.type=physical'
  lost=$(leader)
  kill_host "$lost"
  await 60 leader >/dev/null
  boot "$lost"
  await_production
  as_printed node1 'matriarch history -e'
  type_on node1 'matriarch events --limit 6    # on a cluster after a failover'
  type_on node1 'matriarch slots    # on a healthy cluster'
}

# Each host has its own copy of the package, so the agents share no pages.
report_memory() {
  local node
  for node in "${nodes[@]}"; do
    say "  the agent of $node: $(on "$node" ps -o rss=,etimes= -p "$(agent "$node")" | awk '{ printf "%d MiB resident after %d s", $1 / 1024, $2 }')"
  done
}

procedure_clients() {
  new_production_cluster
  add_pgbouncer
  size_pools
  read_from_standbys
  report_memory
  look_at_cluster
}

restore_to_time() {
  local target
  follow production/backup 'listing and testing backups'
  as_printed node1 'matriarch backup --test'
  target=$(on_leader 'SELECT now()::timestamptz(0) + make_interval(secs => 1)')
  sleep 2
  ask "${dsn[direct]}" 'DELETE FROM pgbench_accounts'
  on_leader 'SELECT pg_switch_wal()' >/dev/null
  follow operation/restore 'the four steps'
  type_on node1 "matriarch restore --to '$target'"
  type_on node1 'matriarch backup --list    # on a cluster with one backup'
  as_printed node1 'matriarch restore --replace-data    # on the leader'
  await_production
  await_routes
  expect 'the rows are back' says direct 'SELECT count(*) FROM pgbench_accounts' 100000
  as_printed node1 'matriarch restore --finish    # on the leader'
}

has_recovered() { [[ $(as_postgres "$1" -p 5433 -c 'SELECT pg_is_in_recovery()' 2>/dev/null) == f ]]; }

accept_restored_data() {
  local pg_ctl="runuser -u postgres -- $pg_bin/pg_ctl" node line
  follow operation/replacing-data 'accepting a backup that was restored by hand'
  type_on node1 'matriarch backup'
  ask "${dsn[direct]}" 'DELETE FROM pgbench_accounts'
  type_on node2 "runuser -u postgres -- pgbackrest --stanza=main --pg1-path=$data.restored --type=immediate --target-action=promote restore"
  type_on node2 "$pg_ctl start -D $data.restored -l /tmp/restored.log -o '-p 5433 -c archive_mode=off'"
  await 60 has_recovered node2
  type_on node2 "$pg_ctl stop -D $data.restored"
  as_printed node1 'matriarch pause --wait    # on a running cluster'
  line=$(printed operation/replacing-data.md 'runuser .*pg_ctl stop')
  for node in node1 node2; do type_on "$node" "${line/\/usr\/lib\/postgresql\/17\/bin/$pg_bin}"; done
  as_printed node1 'matriarch accept-data node2 --directory matriarch.restored'
  await_production
  await_routes
  expect 'the rows are back' says direct 'SELECT count(*) FROM pgbench_accounts' 100000
}

# recover_alone HOST
recover_alone() {
  follow operation/disaster-recovery 'loss of quorum'
  as_printed "$1" 'systemctl stop matriarch'
  answer=main as_printed "$1" 'sudo -u postgres matriarch recover-majority'
  as_printed "$1" 'systemctl start matriarch'
  await 60 has_setting "$1" in_hot_standby off 2>>"$logs/client.log"
  expect 'the survivor commits' as_postgres "$1" -c 'CREATE TABLE alone ()'
}

lose_members() {
  follow operation/members 'reinitializing a replica'
  as_printed node1 'matriarch reinit node3 --wait'
  await_healthy
  follow operation/no-primary "a manual failover, after the leader's host has died during a pause"
  type_on node1 'matriarch pause --wait'
  kill_host node2
  await 60 lists unreachable >/dev/null
  as_printed node1 'matriarch failover --candidate node3'
  type_on node1 'matriarch resume    # on a paused cluster'
  nodes=(node1 node3)
  await_healthy
  kill_host node3
  await 60 lists no_leader >/dev/null
  type_on node1 'matriarch list    # on the survivor'
  type_on node1 'matriarch explain    # on the survivor'
  recover_alone node1
}

procedure_recovery() {
  new_production_cluster
  restore_to_time
  accept_restored_data
  lose_members
}

change_all_addresses() {
  local node
  follow operation/members 'changing all addresses at once'
  edit_in_editor node1 '/ 10\.0\.0\./ { p; s/ 10\.0\.0\./ 10.1.0./; }'
  in_home node1 'mkdir old && mv main/node? old'
  expect_printed 'matriarch certificate add main node1=10.1.0.1'
  for node in "${nodes[@]}"; do
    type_on node1 "matriarch certificate add main $node=10.1.0.${node#node}"
    in_home "$node" "rm -rf $node"
    type_on node1 "scp -rp main/$node ${address[$node]}:"
  done
  as_printed node1 'matriarch stop-cluster'
  on_each systemctl disable --now matriarch
  for node in "${nodes[@]}" client; do move_host "$node" "${address[$node]/10.0./10.1.}"; done
  for node in "${nodes[@]}"; do
    on "$node" sed -i 's/10\.0\.0\./10.1.0./g' "$file"
    type_on "$node" "matriarch install --certificates $node"
    as_printed "$node" "matriarch --validate-config $file"
    as_printed "$node" 'systemctl enable --now matriarch'
  done
  await 60 not lists unreachable >/dev/null
  as_printed node1 'matriarch start-cluster'
  type_on node1 'matriarch doctor'
  type_on node1 'matriarch print-config haproxy >haproxy.cfg'
  type_on node1 "scp -p haproxy.cfg ${address[client]}:/etc/haproxy/"
  type_on client 'systemctl reload haproxy'
  edit_in_editor node1 '/ 10\.0\.0\./ d'
  await_production
  await_routes
  expect 'no member was cloned' not grep . <(find "$work"/node?/root"$data".* -maxdepth 0 2>/dev/null)
  make_leader node2
  make_leader node1
  await_routes
}

rename_member() {
  follow operation/members 'renaming a member'
  remove_member node3 node1
  type_on node3 "mv $data $data.node3"
  type_and_keep node1 "matriarch member add db3=${address[node3]}"
  update_haproxy node1
  type_on node1 "scp -rp main/db3 ${address[node3]}:"
  expect 'install refuses' not type_and_keep node3 'matriarch install db3 --start'
  cat "$work/output" >&2
  type_on node3 'mv /etc/matriarch/matriarch.yml /var/lib/matriarch/voter.json /root'
  type_on node3 'matriarch install db3 --start'
  nodes+=(node3)
  await_production
  expect 'db3 is a member' lists 'db3 .* streaming'
}

procedure_members() {
  new_production_cluster
  change_all_addresses
  rename_member
}

procedure_new_name() {
  local lines line
  new_production_cluster
  follow operation/members 'renaming the cluster'
  on_each rm -rf /root/node2 /root/node3
  follow_section migration/from-postgresql 'Returning to plain PostgreSQL'
  mapfile -t lines < <(page_commands operation/members 'Renaming the cluster' | sed "s/ 17 / $major /")
  for line in "${lines[@]}"; do type_on "${line##*# on }" "${line%%  *}"; done
  type_on node1 "scp -p shop/client/* ${address[client]}:/etc/haproxy/"
  type_on client 'systemctl restart haproxy'
  await_healthy
  await_routes
  expect 'the cluster has the new name' lists 'Cluster: shop'
  make_leader node2
  await 60 says direct 'SELECT count(*) FROM pgbench_accounts' 100000
  say '  ok: the rows are there after a switchover'
}

rotate_logs() {
  local node
  follow reference/files-and-logs "rotating PostgreSQL's log"
  type_block node1 "$(printed_block 'matriarch edit-config -p logging_collector')"
  await_healthy
  for node in "${nodes[@]}"; do
    expect "$node writes the file of the day" in_home "$node" "grep 'ready to accept' /var/log/matriarch/postgresql-???.log"
  done
}

has_shop() { [[ $(on node1 matriarch list -c /etc/matriarch/shop.yml | grep -cE 'Leader +[|] running|Quorum Standby [|] streaming') == 3 ]]; }

add_second_cluster() {
  local node server
  follow reference/files-and-logs 'several clusters on one host'
  type_block node1 "$(printed_block 'matriarch init shop')"
  on_each rm -rf /root/node2 /root/node3
  for node in "${nodes[@]}"; do
    type_on node1 "scp -rp shop/$node ${address[$node]}:"
    type_block "$node" "$(printed_block 'matriarch install --to' | sed "s/node1/$node/")"
  done
  await 120 has_shop
  as_printed node1 'matriarch edit-config -s postgresql.host_percent=50'
  as_printed node1 'matriarch restart --rolling --pending'
  await_healthy
  type_on node1 'matriarch switchover --force -c /etc/matriarch/shop.yml'
  await 60 has_shop
  expect "HAProxy's file has the new ports" grep ':5433 .*8009' <(on node1 matriarch print-config haproxy -c /etc/matriarch/shop.yml)
  server=$(postmaster node3)
  type_on node3 'systemctl stop matriarch@shop'
  expect "the second cluster's server has stopped" not on node3 "$pg_bin/pg_isready" -p 5433
  expect "the first cluster's has kept running" same "$server" "$(postmaster node3)"
  reboot_hosts node3
  await_healthy
  await 120 has_shop
}

procedure_service() {
  new_members node1=10.0.0.1 node2=10.0.0.2 node3=10.0.0.3
  type_on node1 'matriarch init main 10.0.0.1 10.0.0.2 10.0.0.3'
  start_members main
  await_healthy
  rotate_logs
  add_second_cluster
}

# check_procedures PACKAGE.deb
check_procedures() {
  local name
  package=$1
  make_hosts
  share_repository
  for name in ${steps//,/ }; do
    failure_hint="To repeat only this step, add --steps $name and the package's path."
    "procedure_${name//-/_}"
  done
  failure_hint=''
}
