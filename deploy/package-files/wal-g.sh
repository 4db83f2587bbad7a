# shellcheck shell=bash
# Sourced by trial: the commands of docs/production/other-backup-tools.md. Neither Debian nor conda-forge has WAL-G, so a script stands in for it.
# shellcheck disable=SC2034,SC2154

install_wal_g() {
  local node
  for node in "${nodes[@]}"; do
    install "$files/wal-g-stand-in" "$work/$node/root/usr/bin/wal-g"
    printed_block WALG_FILE_PREFIX >"$work/$node/root/etc/wal-g.yaml"
  done
}

has_marks() { [[ $(on_leader "SELECT string_agg(mark, ' ') FROM marks") == "$1" ]]; }
has_failed_restore() { compgen -G "$work/node1/root$data.*.failed"; }

# restore_with_wal_g SED_SCRIPT: the script changes the printed bootstrap method.
restore_with_wal_g() {
  install_wal_g
  printed_block '  method: walg' | sed "$1" >"$work/node1/root/root/walg.yml"
  type_on node1 "matriarch init restored $(addresses_of "${nodes[@]}" | tr , ' ')"
  as_printed node1 "sed -i '/^bootstrap:/r walg.yml' restored/node*/matriarch.yml"
  start_members restored
}

procedure_wal_g() {
  local node target last
  follow production/other-backup-tools 'archiving and a backup'
  new_members node1=10.0.0.1 node2=10.0.0.2 node3=10.0.0.3
  find "$work/backup" -mindepth 1 -delete
  install_wal_g
  type_on node1 'matriarch init main 10.0.0.1 10.0.0.2 10.0.0.3'
  start_members main
  await_healthy
  type_on node1 'matriarch edit-config -p max_connections=300'
  type_on node1 "$(printed production/other-backup-tools.md 'matriarch edit-config -p archive_mode')"
  type_on node1 "$(printed production/other-backup-tools.md 'matriarch edit-config -p .restore_command')"
  as_printed node1 'matriarch restart --rolling --pending'
  await_healthy
  for node in "${nodes[@]}"; do
    on "$node" runuser -u postgres -- sh -c "cd && $(printed_block '0 1 ' | cut -d ' ' -f 7-)" || expect "$node is a standby" not is "$node" primary
  done
  on_leader 'CREATE TABLE marks (mark text)' "INSERT INTO marks VALUES ('backup')"
  node=$(leader)
  kill_host "$node"
  forget_host "$node"
  await_healthy
  on_leader "INSERT INTO marks VALUES ('failover')"
  target=$(on_leader 'SELECT now()')
  last=$(on_leader "INSERT INTO marks VALUES ('last')" 'SELECT pg_walfile_name(pg_switch_wal())')
  await 60 test -e "$work/backup/main/$last"

  follow production/other-backup-tools 'a new cluster at a point in time'
  new_members node1=10.0.0.1 node2=10.0.0.2 node3=10.0.0.3
  restore_with_wal_g "s/\(recovery_target_time:\).*/\1 '$target'/"
  await_healthy
  type_on node1 'matriarch list    # on a cluster from WAL-G'
  expect 'the data is that of the target' has_marks 'backup failover'
  expect 'the new cluster does not archive' has_setting "$(leader)" archive_mode off

  follow production/other-backup-tools 'a new cluster with all archived commits, after an error of the storage'
  new_members node1=10.0.0.1
  chmod 0 "$work/backup/main/$last"
  restore_with_wal_g /recovery_target_time:/d
  await 120 has_failed_restore >/dev/null
  chmod 600 "$work/backup/main/$last"
  await_healthy
  expect 'the data has the last commit' has_marks 'backup failover last'
}
