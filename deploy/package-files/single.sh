# shellcheck shell=bash
# Sourced by trial: the package on one host, from installation to removal.
# shellcheck disable=SC2154

# expect_upgrade_in_place COMMAND...: the command replaces the agents, and nothing else.
expect_upgrade_in_place() {
  local agents servers leader
  agents=$(for_all agent_start) servers=$(for_all postmaster) leader=$(leader)
  "$@"
  await_healthy
  expect 'each agent was replaced' not grep -Fx "$agents" <(for_all agent_start)
  expect 'no PostgreSQL was restarted' same "$servers" "$(for_all postmaster)"
  expect 'the leader stayed' same "$leader" "$(leader)"
  expect_no_lost_row
}

upgrade_single() {
  local before
  step "upgrading to ${1##*/}"
  before=$(agent_start node1)
  install_package "$1"
  expect 'the package restarts no agent' same "$before" "$(agent_start node1)"
  expect 'patronictl stays' on node1 test -x /usr/bin/patronictl
  on node1 matriarch restart-agent --force | indent
}

check_single() {
  install_package "$1"
  check_package
  step 'bootstrapping a cluster with matriarch init'
  on node1 matriarch init --dir /root/main main "${address[node1]}" | indent
  read_password "$written"
  expect "init chooses $data" grep "data_dir: $data\$" "$written/node1/matriarch.yml"
  # As if init had run on the other kind of host.
  sed -i 's|/var/lib/pgsql/|/var/lib/postgresql/|; t; s|/var/lib/postgresql/|/var/lib/pgsql/|' "$written/node1/matriarch.yml"
  on node1 matriarch install --force /root/main/node1 2>&1 | indent
  on node1 systemctl -q enable "$packaged_unit"
  expect "doctor finds an enabled $packaged_unit" grep 'starts another PostgreSQL' <(on node1 matriarch doctor -f tsv)
  expect 'install can be repeated' on node1 matriarch install --force /root/main/node1
  on node1 systemctl -q enable --now matriarch
  await_healthy
  check_security 0
  check_processes node1
  step 'rebooting the host'
  reboot_hosts node1
  await_healthy
  expect 'doctor finds no error' on node1 matriarch doctor
  start_writer
  expect_upgrade_in_place upgrade_single "$2"
  step 'removing the package'
  remove_package node1
}
