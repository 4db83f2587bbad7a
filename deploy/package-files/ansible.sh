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
  for node in "${!address[@]}"; do
    on "$node" useradd -m -p '*' ansible
    install -D -m 644 "$controller/key.pub" "$work/$node/root/home/ansible/.ssh/authorized_keys"
    echo 'ansible ALL=(ALL) NOPASSWD: ALL' >"$work/$node/root/etc/sudoers.d/ansible"
    echo "${address[$node]} $(<"$image/etc/ssh/ssh_host_ed25519_key.pub")" >>"$controller/known_hosts"
    on "$node" systemctl -q enable --now ssh
  done
}

# write_inventory PACKAGE HOST...
write_inventory() {
  local node server='postgresql, pgbackrest' options="--backup /backup --virtual-ip $virtual_ip"
  [[ $single == no ]] || options+=' --pool postgres'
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
  [[ $single == yes ]] || cat >>"$controller/inventory.yml" <<YAML
matriarch_clients:
  hosts:
    app1: {ansible_host: ${address[client]}}
  vars:
    ansible_user: ansible
    ansible_python_interpreter: /usr/bin/python3
    matriarch_dsn_options: [--for, libpq, --dbname, postgres, --user, app]
YAML
}

on_controller() { env -i PATH="$PATH" HOME="$controller" LC_ALL=C.UTF-8 ANSIBLE_CONFIG="$controller/ansible.cfg" "$@" 2>&1 | tee "$controller/output"; }

# Pipelining is faster, but not Ansible's default. SSH keeps its connections, and must notice a killed host.
play() {
  on_controller ANSIBLE_PIPELINING="${pipelining:-1}" ANSIBLE_DISPLAY_SKIPPED_HOSTS=0 \
    ansible-playbook -i "$controller/${hosts_file:-inventory.yml}" --private-key "$controller/key" \
    --ssh-common-args "-F none -o IdentitiesOnly=yes -o UserKnownHostsFile=$controller/known_hosts -o ServerAliveInterval=5" \
    "$@" "$files/../ansible/${playbook:-site.yml}"
}

# play_fails TEXT OPTION...
play_fails() { ! play "${@:2}" && grep -qF -- "$1" "$controller/output"; }
play_changes_nothing() { play "$@" && ! grep 'changed=[1-9]' "$controller/output"; }
has_parameter() { [[ $(sql 'SHOW work_mem') == 9MB ]]; }
expect_no_ca_on_hosts() {
  local node
  for node in "${nodes[@]}"; do
    expect "no copy of the CA or of a folder is left on $node" same '' "$(on "$node" find /run /etc /home /tmp /dev/shm -name ca.key -o -name 'matriarch-ansible*')"
  done
}

ansible_install() {
  expect 'the role requires a package' play_fails 'Set matriarch_package' -e matriarch_package=
  expect "the role does not stop $packaged_unit unasked" play_fails 'will be stopped and disabled' -e matriarch_install_force=false
  expect "$packaged_unit is still running" on node1 systemctl is-active "$packaged_unit"
  expect_no_ca_on_hosts
  pipelining=0 expect 'the next run completes the installation' play --diff -vvv
  read_password "$controller/.matriarch/main"
  expect 'the output has no password' not grep -F "$password" "$controller/output"
  expect 'the first backup is complete' grep 'Last good backup: .* ago' <(on node1 matriarch list)
  expect 'the controller has its key' cmp "$controller/.matriarch/main/backup-key.conf" "$work/node1/root/etc/matriarch/backup-key.conf"
}

# logs_in ROLE HOST PORT
logs_in() {
  local -A password_of=([postgres]=$password [app]=$app_password)
  on "$client_host" env PGPASSWORD="${password_of[$1]}" "$pg_bin/psql" -Xqc '' "user=$1 host=$2 port=$3 dbname=postgres connect_timeout=30" 2>>"$logs/client.log"
}

create_application() { await 60 sql "CREATE USER app PASSWORD '$app_password'; GRANT CREATE ON SCHEMA public TO app"; }

check_pgbouncer() {
  expect 'clients can connect through PgBouncer' logs_in app "${address[node1]}" 6432
  expect 'the superuser cannot' not logs_in postgres "${address[node1]}" 6432
  on node1 systemctl kill --signal=KILL pgbouncer
  await 60 logs_in app "${address[node1]}" 6432
  say '  ok: PgBouncer returns after a crash'
}

ansible_upgrade() {
  step 'running the role again'
  await 60 has_parameter
  if [[ $single == yes ]]; then check_pgbouncer; else expect 'no PgBouncer runs' not on node1 systemctl is-active pgbouncer; fi
  expect 'clients can connect to the virtual IP' logs_in postgres "$virtual_ip" 5432
  expect 'a second run changes nothing' play_changes_nothing
  expect_no_ca_on_hosts
  step "upgrading to ${1##*/} with Ansible"
  write_inventory "$1" "${nodes[@]}"
  expect_upgrade_in_place expect 'the role upgrades the agents' play
}

check_ansible_single() {
  prepare_ssh
  step 'installing node1 with Ansible'
  write_inventory "$1" node1
  ansible_install
  await_healthy
  create_application
  start_writer
  ansible_upgrade "$2"
  expect 'check mode finds no change' play_changes_nothing --check
  on node1 mv "$file" "$file.lost"
  expect 'the role does not bootstrap the cluster a second time' play_fails 'installed on none of these hosts'
}

haproxy_file() { on client cat /etc/haproxy/haproxy.cfg; }
has_current_routes() { same "$(haproxy_file | tail -n +2)" "$(on "${nodes[0]}" matriarch print-config haproxy 2>/dev/null)"; }
haproxy_uses() { grep -q "^read,$1,.*,UP," <(on client curl -sf 'http://127.0.0.1:7000/;csv'); }

# The writer uses the string that the role has shown.
read_shown_string() {
  local string
  string=$(grep -m 1 -o 'host=127[^"]*' "$controller/output") || die 'the role has shown no connection string'
  expect "the string has the primary's port, and verifies the server" grep 'port=5000 .*sslmode=verify-' <<<"$string"
  echo "$string" >"$work/connection"
}

keep_other_haproxy() {
  step "running the role for a host with another cluster's HAProxy"
  on client sed -i '1s/main/other/' /etc/haproxy/haproxy.cfg
  expect 'the role refuses the host' play_fails 'set matriarch_haproxy_force' --limit app1
  expect 'the file is unchanged' grep 'cluster other' <(haproxy_file)
  expect 'matriarch_haproxy_force replaces it' play --limit app1 -e matriarch_haproxy_force=true
  expect 'a copy is kept' on client sh -c 'grep "cluster other" /etc/haproxy/haproxy.cfg.*'
}

# The role has no exporter and no patching for these hosts, and they have no repository with the driver.
check_ansible_rpm() {
  local agents grown
  prepare_ssh
  on client systemctl stop postgresql
  step 'installing node1 and node2 with Ansible'
  write_inventory "$1" node1 node2
  ansible_install
  create_application
  read_shown_string
  start_writer
  step 'adding node3 to the inventory'
  agents=$(agent_start node1 && agent_start node2)
  write_inventory "$1" "${nodes[@]}"
  expect 'the role refuses --limit' play_fails 'must reach exactly the hosts' --limit node3
  expect 'the role adds the host' play
  await_healthy
  expect 'no other agent was restarted' same "$agents" "$(agent_start node1 && agent_start node2)"
  expect "HAProxy's file is what the cluster prints" has_current_routes
  await 60 haproxy_uses node3
  await_row
  # The restarted agents must no longer warn that two members survive no failure.
  grown=$EPOCHSECONDS
  ansible_upgrade "$2"
  check_security "$grown"
  fail_over
}
