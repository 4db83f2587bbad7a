# shellcheck shell=bash
# Sourced by trial: the procedures for two hosts and for two data centers.
# shellcheck disable=SC2034,SC2154
east=() west=()

procedure_witness() {
  follow production/layouts 'two members and a witness'
  new_hosts "${first_hosts[@]}"
  find "$work/backup" -mindepth 1 -delete
  expect 'the third host has no PostgreSQL' in_home node3 "apt-get purge -y 'postgresql*' pgbouncer pgbackrest && userdel -r postgres"
  nodes=(node1 node2 node3)
  install_package "$package"
  has_pgbouncer=no
  type_on node1 'matriarch backup --create-key backup-key.conf'
  as_printed node1 'matriarch init main 10.0.0.1 10.0.0.2 --witness 10.0.0.3 --backup /backup --backup-key-file backup-key.conf'
  start_members main
  nodes=(node1 node2)
  await_healthy
  await 180 has_backup
  on_leader "CREATE USER app PASSWORD '$app_password'" 'CREATE DATABASE app OWNER app'
  set_up_haproxy
  type_on node1 'matriarch list    # on a cluster with a witness'
  connect_application "${dsn[direct]}"
  start_writer
  fail_over
  kill_host "$(standby)"
  expect_no_lost_row
  stop_writer
}

procedure_pair() {
  follow production/layouts 'a cluster of two members'
  new_members node1=10.0.0.1 node2=10.0.0.2
  type_on node1 'matriarch init main 10.0.0.1 10.0.0.2'
  start_members main
  await_healthy
  make_leader node1
  kill_host node2
  await 60 not is node1 primary
  boot node2
  await_healthy
  say '  ok: the primary has stopped without the standby, and the cluster continues with it'
  kill_host node2
  await 60 not is node1 primary
  recover_alone node1
}

addresses_of() { local host; for host; do echo "${address[$host]}"; done | paste -sd ,; }

# is_standby_cluster HOST...
is_standby_cluster() {
  local host leaders=0
  for host; do
    if is "$host" standby-leader; then leaders=$((leaders + 1)); fi
    rest "$host" patroni | grep -q '"replication_state": *"streaming"' || return 1
  done
  ((leaders == 1))
}

# admit_west: after a kept init --standby-of.
admit_west() {
  edit_in_editor node1 "$(sed -n 's|^ *- host \(.*\)|/^  pg_hba:/a\\  - hostssl \1|p' "$work/output")"
}

has_notes() { [[ $(as_postgres "$1" -d app -c "SELECT string_agg(note, ' ' ORDER BY id) FROM notes" 2>/dev/null) == "$2" ]]; }
add_note() { ask "${dsn[direct]}" "INSERT INTO notes (note) VALUES ('$1')" 2>>"$logs/client.log"; }

# use_cluster NAME HOST...: sets up HAProxy for it. Both directories of init are on node1.
use_cluster() {
  nodes=("${@:2}")
  await_healthy
  type_on node1 "scp -p $1/client/* ${address[client]}:/etc/haproxy/"
  type_on client 'systemctl restart haproxy'
  await 60 says direct 'SELECT pg_is_in_recovery()' f
}

# swap FROM TO: the names of the clusters.
swap() {
  local -n from=$1 to=$2
  type_on "${from[0]}" "matriarch demote-cluster --host $(addresses_of "${to[@]}")    # on $1, planned"
  type_and_keep "${to[0]}" "matriarch promote-cluster    # on $2, planned"
  expect 'the command has reported that no WAL is missing' has_said 'accepts no writes.* all '
  use_cluster "$2" "${to[@]}"
  await 120 is_standby_cluster "${from[@]}"
}

# block_west add|delete: east drops its packets to west.
block_west() {
  local host other
  for host in "${east[@]}"; do
    for other in "${west[@]}"; do ip -n "$host" route "$1" blackhole "${address[$other]}"; done
  done
}

# With the standby cluster west of the cluster east.
use_two_clusters() {
  local host
  nodes=("${east[@]}")
  on_leader "CREATE USER app PASSWORD '$app_password'" 'CREATE DATABASE app OWNER app'
  dsn[direct]=$(on node1 matriarch dsn --for libpq --route direct --dbname app --user app)
  use_cluster east "${east[@]}"
  ask "${dsn[direct]}" 'CREATE TABLE notes (id serial, note text)'
  await 180 is_standby_cluster "${west[@]}"
  type_on west1 "matriarch list    # on the standby cluster of ${#west[@]}"
  follow production/standby-clusters 'a drill'
  add_note first
  swap east west
  add_note drill
  swap west east
  add_note back
  await 30 has_notes west1 'first drill back'

  follow production/standby-clusters 'a lost data center'
  block_west add
  add_note lost
  type_on node1 "scp -p west/client/* ${address[client]}:/etc/haproxy/"
  for host in "${east[@]}"; do kill_host "$host"; done
  type_on client 'systemctl restart haproxy'
  as_printed west1 'matriarch promote-cluster    # on west, unplanned'
  nodes=("${west[@]}")
  await_healthy
  await 60 add_note promoted

  follow production/standby-clusters 'the way back'
  block_west delete
  boot "${east[@]}"
  nodes=("${east[@]}")
  await_healthy
  expect 'east has a primary with outdated data' has_notes "$(leader)" 'first drill back lost'
  type_on node1 "matriarch demote-cluster --host $(addresses_of "${west[@]}")    # on east, after its return"
  await 180 is_standby_cluster "${east[@]}"
  for host in "${east[@]}"; do await 60 has_notes "$host" 'first drill back promoted'; done
  type_on node1 "matriarch list    # on east, after its return"
  expect 'no member was cloned' not grep . <(find "$work"/node?/root"$data".* -maxdepth 0 2>/dev/null)
  swap west east
  add_note again
  for host in "${west[@]}"; do await 60 has_notes "$host" 'first drill back promoted again'; done
}

procedure_two_hosts() {
  follow production/layouts 'without a third host'
  new_members node1=10.0.0.1 west1=10.0.0.2
  east=(node1) west=(west1) nodes=(node1)
  as_printed node1 'matriarch init east 10.0.0.1'
  as_printed node1 'matriarch install --start east/node1'
  await_healthy
  as_printed node1 'matriarch init west 10.0.0.2 --standby-of 10.0.0.1'
  admit_west
  as_printed node1 'scp -rp west/node1 10.0.0.2:'
  as_printed west1 'matriarch install --start node1'
  use_two_clusters
}

procedure_data_centers() {
  follow production/standby-clusters 'creating a standby cluster'
  new_members node{1=10.0.0.1,2=10.0.0.2,3=10.0.0.3} west{1=10.1.0.1,2=10.1.0.2,3=10.1.0.3}
  east=(node1 node2 node3) west=(west1 west2 west3) nodes=(node1 node2 node3)
  type_on node1 'matriarch init east 10.0.0.1 10.0.0.2 10.0.0.3'
  start_members east
  await_healthy
  as_printed node1 'matriarch init west 10.1.0.1 10.1.0.2 10.1.0.3 --clients 10.0.0.0/24 --clients 10.1.0.0/24 --standby-of 10.0.0.1 10.0.0.2 10.0.0.3'
  admit_west
  type_on node1 'scp -rp west 10.1.0.1:'
  nodes=("${west[@]}")
  start_members west
  use_two_clusters
}
