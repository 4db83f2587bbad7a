# shellcheck shell=bash
# Sourced by trial: the site of docs/getting-started/ansible.md, through the changes that the page describes, while its applications write.
# shellcheck disable=SC2154
readonly inventory=$controller/inventory.yml reports_password='quarterly "%s" \ é ;--'

# page_yaml PATTERN: the first YAML block of the page that matches.
page_yaml() {
  awk -v wanted="$1" '
    /^```/ { if (inside && block ~ wanted) { printf "%s", block; found = 1; exit } inside = ($0 == "```yaml"); block = ""; next }
    inside { block = block $0 "\n" }
    END { exit !found }
  ' "$files/../../docs/getting-started/ansible.md"
}

# Only the package's path, the time limit and the login differ from the page.
use_package() { printf '%s\n' "matriarch_package: $1" 'matriarch_timeout: 240' >"$controller/group_vars/matriarch.yml"; }

prepare_site() {
  local host
  prepare_ssh
  on client systemctl stop postgresql
  mkdir -p "$controller/group_vars/all"
  page_yaml '^matriarch:' >"$inventory"
  use_package "$1"
  printf '%s\n' 'ansible_user: ansible' 'ansible_python_interpreter: /usr/bin/python3' >"$controller/group_vars/all/login.yml"
  printf "vault_%s_password: '%s'\n" gitea "$gitea_password" miniflux "$app_password" reports "$reports_password" >"$controller/group_vars/all/vault.yml"
  echo password-of-the-vault >"$controller/vault-password"
  echo "vault_password_file = $controller/vault-password" >>"$controller/ansible.cfg"
  on_controller ansible-vault encrypt "$controller/group_vars/all/vault.yml" >>"$logs/commands.log"
  for host in node{1..4}; do
    index_packages "$work/$host/root/srv/packages"
    echo 'deb [trusted=yes] file:/srv/packages ./' >"$work/$host/root/etc/apt/sources.list"
    on "$host" apt-get -q update >>"$logs/commands.log" 2>&1
  done
}

as_superuser() { on "$(leader)" runuser -u postgres -- psql -XqAt -v ON_ERROR_STOP=1 -c "$@" 2>>"$logs/client.log"; }
member_names() { on "${nodes[0]}" matriarch list --format json | jq -r '.[].Member' | xargs; }
expiry_of() { on "${nodes[0]}" matriarch certificate list --format json 2>/dev/null | jq -r ".[] | select(.Name == \"$1\") | .Expires | fromdate"; }

# All that the role can change.
site_state() {
  local host
  for host in "${!address[@]}"; do
    find "$work/$host/upper" -regextype egrep -regex '.*/upper/(etc|usr|var/cache/matriarch-ansible|var/lib/dpkg)/.*' \
      -not -type d -not -path '*/__pycache__/*' -printf '%p %s %T@\n' | sort
    on "$host" systemctl show --property Id,ActiveState,MainPID {matriarch,haproxy,postgresql,prometheus-postgres-exporter}.service
  done
  find "$controller/.matriarch" -type f -printf '%p %s %T@\n' | sort
  for_all agent_start
  for_all postmaster
  haproxy_reloads
  member_names
  on "${nodes[0]}" sh -c 'matriarch show-config && matriarch certificate list 2>&1'
  as_superuser 'SELECT md5(r::text) FROM pg_authid r UNION ALL SELECT datname || datdba FROM pg_database ORDER BY 1'
  as_superuser 'SELECT extname FROM pg_extension ORDER BY 1' gitea
}

# expect_plan TEXT...: check mode changes nothing, and its changes have these texts.
expect_plan() {
  local before text
  before=$(site_state)
  expect 'check mode succeeds' play --check --diff -v
  expect 'it has changed nothing' diff <(echo "$before") <(site_state)
  awk '/^(TASK|PLAY|ok:|skipping:|included:)/ { changed = 0 } /^changed:/ { changed = 1 } changed' "$controller/output" >"$controller/plan"
  for text; do expect "it names \"$text\"" grep -F -- "$text" "$controller/plan"; done
}

expect_settled() {
  local before
  before=$(site_state)
  expect 'a second run reports no change' play_changes_nothing
  expect 'and has made none' diff <(echo "$before") <(site_state)
  expect_no_ca_on_hosts
}

install_site() {
  step "installing the manual's site"
  ansible_install
  read_shown_string
  await_healthy
  expect 'the parameter is set' same 16MB "$(sql 'SHOW work_mem')"
  expect 'the extension is installed' same public "$(as_superuser "SELECT extnamespace::regnamespace FROM pg_extension WHERE extname = 'pg_trgm'" gitea)"
  expect 'other hosts cannot use this HAProxy' not on node1 bash -c ": <>/dev/tcp/${address[client]}/5000"
  check_security 0
  check_exporters "${nodes[@]}"
  check_server_log
  start_applications "$(on node1 matriarch dsn --for url --route direct --dbname gitea --user gitea 2>>"$logs/commands.log")" "$(<"$work/connection")"
  start_writer
}

keep_site() {
  local before
  step 'running the playbook again'
  expect_settled
  before=$(site_state)
  expect 'check mode finds no change' play_changes_nothing --check
  expect 'the role refuses --limit' play_fails 'must reach exactly the hosts' --limit node3
  sed '/^    node3:/d' "$inventory" >"$controller/omitted.yml"
  hosts_file=omitted.yml expect 'the role refuses an inventory that omits a member' play_fails 'node3 is not in the inventory'
  expect 'it refuses rules that lock out a connected client' play_fails 'may refuse the connected client' -e '{"matriarch_access": []}'
  expect 'it refuses a list that replaces pg_hba' play_fails 'would remove' \
    -e '{"matriarch_access": null, "matriarch_config": {"postgresql": {"pg_hba": ["local all all peer"]}}}'
  expect "it refuses the cluster's own roles" play_fails 'manages the role postgres itself' -e '{"matriarch_roles": [{"name": "postgres"}]}'
  expect 'it drops no database that has sessions' play_fails 'is being accessed by other users' \
    -e '{"matriarch_databases": [{"name": "gitea", "state": "absent"}]}'
  expect 'these runs have changed nothing' diff <(echo "$before") <(site_state)
}

reports_logs_in() { on client env PGPASSWORD="$reports_password" "$pg_bin/psql" -Xqc '' "$(<"$work/connection") user=reports dbname=$1"; }

# The keys stay behind, as after an interrupted run.
shorten_certificate() {
  install -D -m 600 -t "$work/node1/root/root/ca" "$controller"/.matriarch/main/ca.{crt,key}
  on node1 sh -c 'mkdir -m 700 /run/matriarch-ansible && mv /root/ca /run/matriarch-ansible/cluster'
  expect "node2's certificate expires in 30 days" on node1 matriarch certificate renew /run/matriarch-ansible/cluster node2 --online --days 30
}

# change_site PACKAGE: all changes that end no session, in one run. With log_statement, a logged session would leave the new password.
change_site() {
  local certificate
  step "adding a role and an access rule, renewing a certificate, and upgrading to ${1##*/}"
  sed -i -e '/^    matriarch_roles:/a\      - {name: reports, password: "{{ vault_reports_password }}"}' \
    -e '/^    matriarch_databases:/a\      - {name: reports, owner: reports, extensions: [hstore]}' \
    -e 's/{work_mem: 16MB}/{work_mem: 16MB, log_statement: ddl}/; s/\[pg_trgm]/[pg_trgm, citext]/' \
    -e "/^      - hostssl miniflux miniflux/r "<(page_yaml '^ *- hostssl') "$inventory"
  use_package "$1"
  shorten_certificate
  certificate=$(<"$controller/.matriarch/main/node2/member.crt")
  expect_plan "installs ${1##*/}" 'log_statement: ddl' '+ hostssl miniflux reports' 'item=reports' citext 'hstore in reports' 'renews the certificates of node2.'
  expect_upgrade_in_place expect 'the run succeeds' play --diff -vvv
  expect 'the new rule admits its role' reports_logs_in miniflux
  expect 'to no other database' not reports_logs_in gitea
  expect 'the certificate is renewed' test "$(expiry_of node2)" -gt $((EPOCHSECONDS + 365 * 86400))
  expect 'also in its folder' not same "$certificate" "$(<"$controller/.matriarch/main/node2/member.crt")"
  expect_settled
}

mark_absent() { sed -i "/^    $1:/s/}/, matriarch_state: absent}/" "$inventory"; }
without() { printf '%s\n' "${nodes[@]}" | grep -vx "$1"; }

replace_leader() {
  local old agents
  old=$(leader)
  step "replacing the leader, $old, with node4"
  mark_absent "$old"
  expect 'a run that leaves out HAProxy removes no member' play_fails 'has not updated HAProxy' --limit matriarch
  sed -i "/^    node3:/r "<(page_yaml 'matriarch_state: absent' | grep node4) "$inventory"
  sed -i 's/owner: reports, extensions: .hstore./state: absent/' "$inventory"
  on "$(without "$old" | tail -n 1)" systemctl -q disable --now matriarch-backup-test.timer
  expect_plan 'adds the member node4' "switches over, and removes the member $old" 'updates HAProxy' 'item=reports' \
    'matriarch-backup-test.timer will be enabled'
  forget_host "$old"
  agents=$(for_all agent_start)
  pipelining=0 expect 'the run succeeds' play --diff -vvv
  expect 'no other agent was restarted' same "$agents" "$(for_all agent_start)"
  nodes+=(node4)
  await_healthy
  expect "the members are the inventory's" same "${nodes[*]}" "$(member_names)"
  expect 'the absent database is dropped' same 'gitea miniflux' "$(as_superuser 'SELECT datname FROM pg_database WHERE oid >= 16384 ORDER BY 1' | xargs)"
  expect "HAProxy's file is what the cluster prints" has_current_routes
  await 60 haproxy_uses node4
  expect "no access rule names $old" not grep -F "${address[$old]}/32" <(on node4 matriarch show-config)
  expect "PostgreSQL is stopped on $old" is_shut_down "$old"
  expect 'no service of the member starts there again' not on "$old" systemctl is-enabled matriarch matriarch-backup-full.timer prometheus-postgres-exporter
  expect 'it keeps its data' on "$old" test -e "$data/global/pg_control"
  expect_settled
}

patch_site() {
  ansible_patch
  check_exporters "${nodes[@]}"
}

remove_dead_leader() {
  local lost
  lost=$(leader)
  step "killing the host of the leader, $lost"
  kill_host "$lost"
  forget_host "$lost"
  expect_no_lost_write
  expect 'an unreachable host stops the playbook' play_fails UNREACHABLE
  expect 'and stays a member' grep -w "$lost" <(member_names)
  mark_absent "$lost"
  expect 'once it is absent, the run succeeds' play -v
  expect 'and has removed it' same "${nodes[*]}" "$(member_names)"
  expect "HAProxy's file is what the cluster prints" has_current_routes
  expect 'a second run reports no change' play_changes_nothing
  expect_no_lost_write
}

# commands.log has the output of all playbooks.
expect_no_password() {
  local host account
  step 'searching the logs, the journals and the output for passwords'
  {
    printf '%s\n' "$gitea_password" "$app_password" "${reports_password%% *}"
    for account in superuser replication rewind restapi; do on "${nodes[0]}" matriarch password show "$account"; done
    sed -n 's/^repo1-cipher-pass=//p' "$controller/.matriarch/main/backup-key.conf"
    # The two keys of each verifier, and a line of the CA's key.
    as_superuser "SELECT unnest(string_to_array(split_part(rolpassword, '$', 3), ':')) FROM pg_authid"
    sed -n 3p "$controller/.matriarch/main/ca.key"
  } >"$secrets"
  expect "the journal has Ansible's calls" grep -m 1 'ansible-community.postgresql.postgresql_user' <(for_all journal)
  for host in "${!address[@]}"; do
    expect "the journal of $host has none" not grep -aFf "$secrets" <(journal "$host" --all --output verbose)
    expect 'nor have its logs' same '' "$(find "$work/$host/root/var" -type f \( -path '*/var/log/*' -o -name '*.log*' \) -exec grep -lFf "$secrets" {} +)"
  done
  expect 'nor has the output' same '' "$(grep -rlFf "$secrets" "$logs")"
}

check_site() {
  prepare_site "$1"
  install_site
  while_they_write 0 0 keep_site
  while_they_write 0 0 change_site "$2"
  while_they_write 1 2 replace_leader
  while_they_write 1 0 patch_site
  while_they_write 0 1 keep_other_haproxy
  remove_dead_leader
  expect_no_password
}
