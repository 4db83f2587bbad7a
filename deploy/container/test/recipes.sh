# shellcheck shell=bash
# Sourced by trial: runs the manual's code blocks for Barman and check_patroni against the cluster.
: "${here:?}"

# block PAGE HEADING NUMBER: prints that code block below the heading.
block() {
  awk -v heading="$2" -v wanted="$3" '$0 ~ "^#+ " heading "$" { below = 1 } below && /^```/ { fences++; next }
    fences == 2 * wanted - 1 { print; found = 1 } END { exit !found }' "$here"/../../../docs/*/"$1.md"
}

as_barman() { inside client setpriv --reuid barman --regid barman --clear-groups env HOME=/var/lib/barman "$@"; }
is_streaming_to_barman() {
  as_barman barman cron && prints t client_psql -c "SELECT active FROM pg_replication_slots WHERE slot_name = 'barman'"
}

start_barman() {
  step 'taking a backup with Barman'
  run client_psql -c "$(block other-backup-tools Setup 1)"
  run inside "$(leader)" bash -ec "$(block other-backup-tools Setup 2)"
  block other-backup-tools Setup 3 | inside client tee /etc/barman.d/main.conf >/dev/null
  run as_barman bash -ec "$(block other-backup-tools Setup 4)"
  await is_streaming_to_barman
  expect 'the backup succeeds' as_barman bash -ec "$(block other-backup-tools Setup 5)"
}

# Returns when Barman has all rows that were acknowledged before the call.
await_barman() {
  await is_streaming_to_barman
  await prints t client_psql -c "SELECT write_lsn >= '$(client_psql -c 'SELECT pg_current_wal_flush_lsn()')' FROM pg_stat_replication WHERE usename = 'barman'"
  expect 'barman check passes' as_barman barman check main
}

# restore_with_barman COUNT
restore_with_barman() {
  step 'restoring that backup, with the WAL of all later timelines and no member'
  run as_barman bash -ec "$(block other-backup-tools Restoring 1)"
  await prints f restored_psql -c 'SELECT pg_is_in_recovery()'
  expect "the restored server has all $1 rows" has_rows "$1" restored_psql
}

restored_psql() { inside client env PGPASSWORD="${password:?}" psql -XqAt 'host=127.0.0.1 port=5433 user=postgres' "$@"; }

# plugin_exits STATUS SERVICE: runs the manual's line for that service.
plugin_exits() {
  local status=0 script
  script=$(block monitoring check_patroni 1 | grep -E "^[A-Z]+=|$2")
  inside client bash -ec "$script" || status=$?
  [[ $script == *check_patroni* && $status == "$1" ]]
}

expect_no_alert() { expect 'all services of check_patroni report OK' plugin_exits 0 .; }
expect_maintenance_alert() { expect 'check_patroni reports the pause' plugin_exits 2 cluster_is_in_maintenance; }

expect_missing_replica_alert() {
  expect 'check_patroni finds the new leader' plugin_exits 0 cluster_has_leader
  await plugin_exits 1 cluster_has_replica
  say '  ok: check_patroni warns of the missing replica'
}
