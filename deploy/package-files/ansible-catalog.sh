# shellcheck shell=bash
# Sourced by trial: the inventory's roles, databases and access rules, while applications are connected.
# shellcheck disable=SC2154
readonly report_password='quarterly "%s" \ é ;--'

# declare_first VARIABLE ENTRY: adds an entry at the top of one of the inventory's lists.
declare_first() { sed -i "/^    $1:/r /dev/stdin" "$controller/inventory.yml" <<<"      - $2"; }
access_rules() { on "$(leader)" matriarch show-config --format json | grep -o '"pg_hba":[^]]*'; }
in_catalog() { on "$(leader)" runuser -u postgres -- env -C / "$pg_bin/psql" -XAtc "$1"; }

as_report() {
  on "$client_host" env PGPASSWORD="$report_password" "$pg_bin/psql" -XAtc "$2" \
    "host=127.0.0.1 port=$client_port user=report dbname=$1 connect_timeout=30" 2>>"$logs/client.log"
}

# has_no_secret FILE...
has_no_secret() { ! grep -aE 'quarterly|SCRAM-SHA-256[$][0-9]' "$@"; }

ansible_new_rule() {
  local before node
  step 'adding a role, a database and an access rule to the inventory'
  before=$(access_rules)
  declare_first matriarch_roles "{name: report, password: '$report_password'}"
  declare_first matriarch_databases '{name: report, owner: report, extensions: [pg_trgm]}'
  declare_first matriarch_access "hostssl report report ${address[$client_host]}/32 scram-sha-256"

  expect 'check mode succeeds' play --check
  expect 'it names the rule' grep -F '+ hostssl report report' "$controller/output"
  expect 'it names the role' grep '^changed: .*item=report' "$controller/output"
  expect 'it names the extension' grep -F 'creates the extension pg_trgm in report' "$controller/output"
  expect 'it has changed no rule' same "$before" "$(access_rules)"
  expect 'it has created no role' same 0 "$(in_catalog "SELECT count(*) FROM pg_roles WHERE rolname = 'report'")"

  expect 'the role applies them' play --diff -vvv
  expect 'the output has no password or verifier' has_no_secret "$controller/output"
  await 60 as_report report "CREATE TABLE words AS SELECT similarity('a', 'b')"
  expect 'the rule admits the role to no other database' not as_report postgres ''
  expect 'the applications can still log in' sql 'SELECT 1'
  for node in "${nodes[@]}"; do
    expect "no log on $node has the password or a verifier" has_no_secret <(
      journal "$node" --all --output verbose
      on "$node" find /var/lib/matriarch /var/log -type f -name '*.log*' -exec cat {} +
    )
  done
}

ansible_access_refusal() {
  local before
  step 'removing all access rules while the applications are connected'
  before=$(access_rules)
  expect 'the role refuses' play_fails 'may refuse the connected client' -e '{"matriarch_access": []}'
  expect 'it has changed no rule' same "$before" "$(access_rules)"
}
