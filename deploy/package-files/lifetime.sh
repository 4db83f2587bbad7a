# shellcheck shell=bash
# Sourced by trial: a Debian server becomes a cluster, goes through the changes of several years, and returns to Debian's service.
# The hosts are as after a release upgrade: they have the PostgreSQL of Debian 12, which holds the data, and that of Debian 13.
# shellcheck disable=SC2034,SC2154

# follow_section PAGE HEADING: types the commands below this heading. The host "spare" replaces node3.
follow_section() {
  local lines line host
  mapfile -t lines < <(page_commands "$1" "$2")
  ((${#lines[@]} > 0)) || die "$1.md has no commands below \"$2\""
  for line in "${lines[@]}"; do
    host=${line##*# on }
    type_on "$(host_of "${host/the new host/spare}")" "${line%%  *}"
  done
}

install_older_postgresql() {
  local host
  step "installing PostgreSQL $major beside $newer"
  on node1 pg_dropcluster --stop "$newer" main
  for host in "${nodes[@]}" spare; do
    cp "$older"/*.deb "$work/$host/root/var/tmp/"
    expect "$host has both versions" in_home "$host" 'apt-get install -y /var/tmp/*.deb'
  done
  on node1 pg_createcluster --start "$major" main >>"$logs/commands.log"
}

# The folder of node2 goes to node3 by mistake.
install_wrong_folder() {
  [[ $1:$2 == node3:'matriarch install'* ]] || return 0
  type_on node1 "scp -rp main/node2 ${address[node3]}:"
  refused node3 "${2/node3/node2}" 'address of node3'
}

adopt_with_mistake() {
  step 'adopting the server, with a wrong folder on one host'
  follow_page migration/from-postgresql install_wrong_folder '[0-9]'
  connect_to_cluster
  await 180 has_backup
}

runs_version() { [[ $(as_postgres "$1" -c 'SHOW server_version_num') == "$2"???? ]]; }
admits() { [[ $(as_postgres "$1" -c "SELECT count(*) FROM pg_hba_file_rules WHERE address = '$2'") != 0 ]]; }

replace_host() {
  local node
  step 'replacing the host of node3 at a new address'
  [[ $(leader) != node3 ]] || switch_over
  kill_host node3
  forget_host node3
  await_healthy
  follow_section operation/members 'Replacing a failed host'
  nodes+=(spare)
  await_production
  expect_current_haproxy
  expect "the new host runs PostgreSQL $major" runs_version spare "$major"
  for node in "${nodes[@]}"; do
    expect "pg_hba.conf of $node does not admit the old host" not admits "$node" "${address[node3]}"
  done
}

upgrade_postgresql() {
  local line node
  step "upgrading to PostgreSQL $newer, with the new host as the leader"
  [[ $(leader) == spare ]] || switch_over --candidate node3
  line=$(printed operation/upgrades.md 'matriarch upgrade --to 18 --check')
  type_on node1 "${line/18/$newer}"
  line=$(printed operation/upgrades.md 'matriarch upgrade --to 18$')
  type_on node1 "${line/18/$newer}"
  await_production
  for node in "${nodes[@]}"; do expect "$node runs PostgreSQL $newer" runs_version "$node" "$newer"; done
}

has_no_server() { not on "$1" "$pg_bin/pg_isready" -q; }
lists() { in_home node1 'matriarch list 2>&1' | grep -i -- "$1"; }

stop_and_start() {
  local before node
  before=$(leader)
  step 'stopping the cluster, and rebooting all hosts'
  follow_section operation/restarts 'Stopping the whole cluster'
  for node in "${nodes[@]}"; do expect "PostgreSQL has stopped on $node" has_no_server "$node"; done
  reboot_hosts "${nodes[@]}"
  await 60 lists cluster_stopped
  expect 'list shows no alarm' not lists alarm
  for node in "${nodes[@]}"; do expect "PostgreSQL is still stopped on $node" has_no_server "$node"; done
  step 'starting the cluster'
  follow_section operation/restarts 'Starting the whole cluster'
  expect "$before is the leader again" same "$before" "$(leader)"
  await_production
}

has_standbys() { [[ $(as_postgres "$1" -c "SELECT count(*) FROM pg_stat_replication WHERE state = 'streaming'") == "$2" ]]; }

return_to_debian() {
  local primary node
  primary=$(leader)
  step "returning to Debian's service, and rebooting all hosts"
  follow_section migration/from-postgresql 'Returning to plain PostgreSQL'
  connect_application "host=${address[$primary]} port=5432 dbname=app connect_timeout=5"
  expect_no_lost_row
  reboot_hosts "${nodes[@]}"
  expect_no_lost_row
  await 60 has_standbys "$primary" 2
  for node in "${nodes[@]}"; do
    expect "the server on port 5432 of $node has the rows" as_postgres "$node" -d app -c 'SELECT max(n) FROM rows'
    expect "Debian's service runs it" grep "postgresql@$newer-" <(on "$node" ps -o unit= -C postgres)
    expect 'the agent is not running' not on "$node" systemctl is-active matriarch
  done
  step 'killing the standbys'
  for node in "${nodes[@]}"; do [[ $node == "$primary" ]] || kill_host "$node"; done
  expect_no_lost_row
}

# lose_leader_after STEP
lose_leader_after() {
  "$1"
  expect_no_lost_row
  fail_over
  await_production
}

# check_lifetime PACKAGE.deb
check_lifetime() {
  newer=$major major=15
  install_older_postgresql
  prepare_adoption "$1"
  lose_leader_after adopt_with_mistake
  lose_leader_after replace_host
  lose_leader_after upgrade_postgresql
  lose_leader_after stop_and_start
  return_to_debian
}
