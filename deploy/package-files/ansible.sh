# shellcheck shell=bash
# Sourced by trial: this machine is the controller, and runs the Ansible role over SSH, as a user with sudo.
# shellcheck disable=SC2154
readonly controller=$work/controller

prepare_ssh() {
  local node
  mkdir "$controller"
  # By default the controller polls its workers every millisecond.
  printf '[defaults]\ninternal_poll_interval = 0.05\n' >"$controller/ansible.cfg"
  ip address add 10.0.0.254/24 dev switch
  ssh-keygen -q -t ed25519 -N '' -f "$controller/key"
  for node in "${nodes[@]}"; do
    on "$node" useradd -m -p '*' ansible
    install -D -m 644 "$controller/key.pub" "$work/$node/root/home/ansible/.ssh/authorized_keys"
    echo 'ansible ALL=(ALL) NOPASSWD: ALL' >"$work/$node/root/etc/sudoers.d/ansible"
    echo "${address[$node]} $(<"$image/etc/ssh/ssh_host_ed25519_key.pub")" >>"$controller/known_hosts"
    on "$node" systemctl -q enable --now ssh
  done
}

# write_inventory PACKAGE HOST...
write_inventory() {
  local node server='postgresql, pgbackrest, pgbouncer' options
  options=$(printed getting-started/production.md 'matriarch init')
  options=--${options#* --}
  [[ $options == *--virtual-ip* ]] || options+=" --virtual-ip $virtual_ip"
  [[ $format == deb ]] || server=postgresql$major-server
  cat >"$controller/inventory.yml" <<YAML
matriarch:
  hosts:
$(for node in "${@:2}"; do echo "    $node: {ansible_host: ${address[$node]}}"; done)
  vars:
    ansible_user: ansible
    ansible_python_interpreter: /usr/bin/python3
    matriarch_package: "$1"
    matriarch_postgresql_packages: [$server]
    matriarch_install_force: true
    matriarch_init_options: [${options// /, }]
    matriarch_timeout: 240
    matriarch_config:
      postgresql:
        parameters: {work_mem: 9MB}
YAML
}

play() {
  env -i PATH="$PATH" HOME="$controller" LC_ALL=C.UTF-8 ANSIBLE_CONFIG="$controller/ansible.cfg" ANSIBLE_PIPELINING=1 ANSIBLE_DISPLAY_SKIPPED_HOSTS=0 \
    ansible-playbook -i "$controller/inventory.yml" --private-key "$controller/key" \
    --ssh-common-args "-F none -o IdentitiesOnly=yes -o UserKnownHostsFile=$controller/known_hosts" "$@" "$files/../ansible/site.yml" 2>&1 |
    tee "$controller/output"
}

# play_fails TEXT OPTION...
play_fails() { ! play "${@:2}" && grep -qF -- "$1" "$controller/output"; }
play_changes_nothing() { play "$@" && ! grep 'changed=[1-9]' "$controller/output"; }
has_parameter() { [[ $(sql 'SHOW work_mem') == 9MB ]]; }
expect_no_ca_on_hosts() {
  local node
  for node in "${nodes[@]}"; do
    expect "no copy of the CA or of a folder is left on $node" same '' "$(on "$node" find /run /etc /home -name ca.key -o -name 'matriarch-ansible*')"
  done
}

# ansible_install PACKAGE HOST...
ansible_install() {
  step "installing ${*:2} with Ansible"
  write_inventory "$@"
  expect 'the role requires a package' play_fails 'Set matriarch_package' -e matriarch_package=
  expect "the role does not stop $packaged_unit unasked" play_fails 'will be stopped and disabled' -e matriarch_install_force=false
  expect "$packaged_unit is still running" on node1 systemctl is-active "$packaged_unit"
  expect_no_ca_on_hosts
  expect 'the next run completes the installation' play --diff -v
  read_password "$controller/.matriarch/main"
  expect 'the output has no password' not grep -F "$password" "$controller/output"
  expect 'the first backup is complete' grep 'Last good backup: .* ago' <(on node1 matriarch list)
  expect 'the controller has its key' test -s "$controller/.matriarch/main/backup-key.conf"
}

ansible_upgrade() {
  step 'running the role again'
  await 60 has_parameter
  sql "CREATE USER app PASSWORD '$password'"
  expect 'clients can connect through PgBouncer' sql 'SELECT 1' -h "${address[node1]}" -p 6432 -U app -d postgres
  expect 'the superuser cannot' not sql 'SELECT 1' -h "${address[node1]}" -p 6432
  on node1 systemctl kill --signal=KILL pgbouncer
  await 60 sql 'SELECT 1' -h "${address[node1]}" -p 6432 -U app -d postgres >/dev/null
  say '  ok: PgBouncer returns after a crash'
  expect 'clients can connect to the virtual IP' sql 'SELECT 1' -h "$virtual_ip" -p 5432
  expect 'a second run changes nothing' play_changes_nothing
  expect_no_ca_on_hosts
  step "upgrading to ${1##*/} with Ansible"
  write_inventory "$1" "${nodes[@]}"
  expect_upgrade_in_place expect 'the role upgrades the agents' play
}

check_ansible_single() {
  prepare_ssh
  ansible_install "$1" node1
  await_healthy
  start_writer
  ansible_upgrade "$2"
  expect 'check mode finds no change' play_changes_nothing --check
  on node1 mv "$file" "$file.lost"
  expect 'the role does not bootstrap the cluster a second time' play_fails 'installed on none of these hosts'
}

route_clients() {
  on node1 matriarch print-config haproxy >"$work/client/root/etc/haproxy/haproxy.cfg"
  on client systemctl restart haproxy
}

check_ansible() {
  local agents grown
  prepare_ssh
  on client systemctl stop postgresql
  ansible_install "$1" node1 node2
  route_clients
  start_writer
  step 'adding node3 to the inventory'
  agents=$(agent_start node1 && agent_start node2)
  write_inventory "$1" "${nodes[@]}"
  expect 'the role refuses --limit' play_fails 'must reach exactly the hosts' --limit node3
  expect 'the role adds the host' play
  await_healthy
  expect 'no other agent was restarted' same "$agents" "$(agent_start node1 && agent_start node2)"
  route_clients
  await 60 sql 'SELECT 1' >/dev/null
  # The restarted agents must no longer warn that two members survive no failure.
  grown=$EPOCHSECONDS
  ansible_upgrade "$2"
  check_security "$grown"
  fail_over
}
