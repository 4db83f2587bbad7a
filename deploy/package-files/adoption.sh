# shellcheck shell=bash
# Sourced by trial: a Debian server becomes a cluster, loses all its hosts, and returns from S3, with the commands of the manual.
# shellcheck disable=SC2034,SC2154
readonly commands_max=17

as_postgres() { on "$1" runuser -u postgres -- "$pg_bin/psql" -XqAt -v ON_ERROR_STOP=1 "${@:2}"; }

connect_to_server() { connect_application "host=${address[node1]} port=5432 dbname=app connect_timeout=30 tcp_user_timeout=5000 keepalives_idle=2 keepalives_interval=1"; }

# It has a setting in each place that can hold one, and a superuser without a password.
set_up_standalone_server() {
  local conf=$work/node1/root/etc/postgresql/$major/main
  printf '%s\n' "listen_addresses = '*'" "timezone = 'Asia/Kathmandu'" "datestyle = 'iso, dmy'" 'max_connections = 120' >>"$conf/postgresql.conf"
  printf '%s\n' "shared_preload_libraries = 'pg_stat_statements'" 'pg_stat_statements.track = all' "app.owner = 'O''Brien # 1'" >"$conf/conf.d/app.conf"
  sed -i '1i local app app peer map=jobs' "$conf/pg_hba.conf"
  echo "host app app,legacy ${address[client]}/32 md5" >>"$conf/pg_hba.conf"
  echo 'jobs root app' >>"$conf/pg_ident.conf"
  as_postgres node1 <<SQL
ALTER SYSTEM SET work_mem = '7MB';
ALTER SYSTEM SET search_path = "\$user", public, "Old Schema";
CREATE USER app PASSWORD '$app_password';
CREATE USER outsider PASSWORD '$app_password';
SET password_encryption = md5;
CREATE USER legacy PASSWORD '$app_password';
CREATE DATABASE app OWNER app;
\c app
CREATE EXTENSION pg_stat_statements;
SQL
  on node1 systemctl restart "postgresql@$major-main"
  connect_to_server
  application_settings | tee "$work/original-settings" >"$work/settings"
}

application_settings() {
  sql "SELECT name, current_setting(name) FROM pg_settings
    WHERE context = 'user' AND name !~ '^(tcp_|plpgsql)' OR name ~ '^(lc_|pg_stat_statements|max_connections|shared_buffers)' ORDER BY name" \
    -c 'SHOW app.owner' -c 'SELECT count(*) > 0 FROM pg_stat_statements'
}

expect_same_database() {
  local leader
  await_row
  leader=$(leader)
  expect "the application has the same settings on $leader" diff "$work/settings" <(application_settings)
  expect 'a role with an MD5 password logs in' answers "host=${address[$leader]} sslmode=require user=legacy"
  expect 'a role that pg_hba.conf did not admit is refused' not answers "host=${address[$leader]} sslmode=require user=outsider"
  expect 'also by PgBouncer' not answers "$(pooler "$leader") user=outsider"
  expect 'the user name map applies' on "$leader" "$pg_bin/psql" -XwU app -c ''
  expect_no_lost_row
}

# The commands of a page, with this network's S3 as the repository. A recovery within minutes of the loss requires --original-is-gone.
# The adopted cluster also gets a virtual IP and PgBouncer, which the recovered one must inherit.
commands_with_s3() {
  page_commands "$@" | sed -E "s/ --s3-[a-z-]+ [^ ]+//g; s/postgresql-15/postgresql-$major/; s/--from-backup/& --original-is-gone/
    s/--adopt/& --virtual-ip $virtual_ip --pool app/
    s|--backup [^ ]+|--backup s3://bucket/main --s3-endpoint $s3_endpoint --s3-region eu-west-1 --s3-key-file keys|"
}

# follow_page PAGE BEFORE [HEADING]: calls BEFORE HOST COMMAND ahead of each command.
follow_page() {
  local lines line host
  mapfile -t lines < <(commands_with_s3 "$1" "${3:-}")
  expect "$1.md has ${#lines[@]} commands, of at most $commands_max" test "${#lines[@]}" -le "$commands_max"
  for line in "${lines[@]}"; do
    host=${line##*# on } line=${line%%  *}
    "$2" "${host/any member/node2}" "$line"
    type_on "${host/any member/node2}" "$line"
  done
}

# The host's files, its server and roles, and the repository.
state_of() {
  in_home "$1" "find /etc /root /var/lib/matriarch ! -path /root -printf '%p %m %u %s %T@\n'; head -n 1 /var/lib/postgresql/*/main/postmaster.pid" 2>&1
  as_postgres "$1" -c 'TABLE pg_authid'
  s3 GET 'bucket?max-keys=10000'
}

# refused HOST COMMAND REASON
refused() {
  state_of "$1" >"$work/state"
  ! type_on "$1" "$2" 2>"$work/refusal" || die "this was not refused: $(<"$work/refusal")"
  cat "$work/refusal" >&2
  expect 'the error names the reason' grep -E -- "$3" <(tail -n +2 "$work/refusal")
  expect 'nothing has changed' diff "$work/state" <(state_of "$1")
}

adopt_wrongly() {
  case $1:$2 in
    *'matriarch init'*)
      refused "$1" "${2/10.0.0.1 /10.0.0.4 }" 'address of this host'
      refused "$1" "${2/-file keys/-file wrong-keys}" 'Check its address and keys'
      ;;
    node2:'matriarch install'*)
      cp -a "$written/node1" "$work/node2/root/root/"
      refused node2 "${2/node2/node1}" 'on its own host'
      ;;
    *'matriarch restart'*)
      # As an update of PostgreSQL's package does.
      on node1 systemctl restart "postgresql@$major-main"
      expect 'the server was adopted without a restart' same "$(<"$work/started")" "$(sql 'SELECT pg_postmaster_start_time()')"
      ;;
  esac
}

# The application changes to the string that the manual recommends.
connect_to_cluster() {
  cp "$written/ca.crt" "$work/client/root/root/"
  has_virtual_ip=yes has_pgbouncer=yes
  await_production
  set_up_haproxy
  connect_application "${dsn[direct]}"
}

adopt_server() {
  step 'adopting the server'
  sql 'SELECT pg_postmaster_start_time()' >"$work/started"
  follow_page migration/from-postgresql adopt_wrongly '[0-9]'
  await_row
  say "  the longest gap between two rows was $(longest_gap 0) ms"
  connect_to_cluster
  expect_same_database
  await 180 has_backup
  expect "doctor --strict objects to nothing but PgBouncer's version" passes_doctor
  expect "Debian's unused cluster is kept" on node2 test -s "/var/lib/postgresql/$major/main/PG_VERSION"
}

# The adopted host loses power, so that its boot shows which service starts the server.
fail_over_to_each_member() {
  local node other=node2
  step 'killing the adopted host'
  kill_host node1
  await 60 leader >/dev/null
  expect_same_database
  boot node1
  expect "Debian's service has not started the server" not on node1 systemctl is-active "postgresql@$major-main"
  [[ $(leader) != node2 ]] || other=node3
  for node in "$other" node1; do
    await_healthy
    step "failing over to $node"
    type_on "$node" "matriarch failover --force --candidate $node"
    await 60 is "$node" primary
    expect_same_database
  done
  await_healthy
}

reports_good_restore() { rest node2 metrics | grep -E '^matriarch_restore_test_failed.* 0$' >/dev/null; }

check_backups() {
  step 'listing and testing the backups'
  type_on node2 'matriarch backup --list' 2>&1 | tee "$work/backups" >&2
  expect 'the list has the times that can be reached' grep Restorable "$work/backups"
  expect 'the timer of the restore test is running' on node1 systemctl is-active matriarch-backup-test.timer
  on node1 systemctl stop matriarch-backup-test.timer
  expect 'doctor finds a stopped timer' grep 'systemctl start matriarch-backup-test.timer' <(on node1 matriarch doctor -f tsv)
  on node1 systemctl start matriarch-backup-test.timer
  expect 'its service passes' on node1 systemctl start matriarch-backup-test.service
  expect 'it has run a test' grep Success <(on node1 journalctl --no-pager -u matriarch-backup-test.service)
  await 30 reports_good_restore
  expect 'the test has deleted its copy' not grep -vE "/(matriarch|$major/main)/global" <(find "$work"/node?/root/var/lib -name pg_control)
}

has_new_setting() { [[ $(sql 'SHOW lock_timeout') == 77s ]]; }
# Their size, because the leader also rewrites an unchanged file.
stored_configurations() { s3 GET 'bucket?max-keys=10000' | grep -oP '\.matriarch<.*?<Size>\K\d+'; }
has_stored_other() { [[ $(stored_configurations) != "$1" ]]; }
is_archived() { on node1 test ! -e "/var/lib/postgresql/$major/main/pg_wal/archive_status/$1.ready"; }

# back_out_step HOST NUMBER: the commands of this step of the manual.
back_out_step() {
  local lines line
  mapfile -t lines < <(sed -n "/^## Backing out/,/^## / { /^$2\. /,/^[0-9]/ s/^   \([a-z]\)/\1/p }" "$files/../../docs/migration/from-postgresql.md")
  ((${#lines[@]} > 0)) || die "step $2 of backing out has no commands"
  for line in "${lines[@]}"; do type_on "$1" "${line//\/15\//\/$major\/}"; done
}

# The repository is out of reach meanwhile, so that it keeps the state of the cluster.
back_out() {
  local node started
  step 'backing out of the adoption'
  for node in "${nodes[@]}"; do sed -i "/$s3_host/d" "$work/$node/root/etc/hosts"; done
  connect_to_server
  started=$(sql 'SELECT pg_postmaster_start_time()')
  type_on node1 'matriarch edit-config -s synchronous_mode=false'
  type_on node1 'matriarch pause --wait'
  for node in "${nodes[@]}"; do back_out_step "$node" 2; done
  back_out_step node1 3
  for node in node2 node3; do kill_host "$node"; done
  expect_no_lost_row
  expect 'the server has kept running' same "$started" "$(sql 'SELECT pg_postmaster_start_time()')"
  # A clean shutdown would wait for the repository.
  type_on node1 "runuser -u postgres -- $pg_bin/pg_ctl stop -m immediate -D /var/lib/postgresql/$major/main"
  back_out_step node1 6
  back_out_step node1 7
  type_on node1 "systemctl restart postgresql@$major-main"
  expect 'PgBouncer runs with its own file' grep /etc/pgbouncer/pgbouncer.ini <(on node1 pgrep -ax pgbouncer)
  expect "pgBackRest has none of the cluster's files" same "$(on node1 find /etc/pgbackrest -type l)" ''
  expect_no_lost_row
  expect "Debian's service runs the server" on node1 systemctl is-active "postgresql@$major-main"
  expect 'the application has its original settings' diff "$work/original-settings" <(application_settings)
}

has_writer_failed() { (($(wc -l <"$logs/client.log") > $1)); }

# Only the repository and the two key files remain.
destroy_hosts() {
  local node segment stored errors
  stored=$(stored_configurations)
  step 'changing a setting after the last backup'
  type_on node1 'matriarch edit-config --force -p lock_timeout=77s'
  await 30 has_new_setting
  await 30 has_stored_other "$stored"
  application_settings >"$work/settings"
  on node1 matriarch show-config >"$logs/configuration"
  type_on node1 'scp -p keys main/backup-key.conf 10.0.0.10:'

  # The writer continues, but its later rows may not reach the archive.
  cp "$logs/acknowledged" "$work/archived"
  segment=$(as_postgres node1 -c 'SELECT pg_walfile_name(pg_switch_wal())')
  await 60 is_archived "$segment"
  back_out
  step 'destroying all members, and the directory of init'
  errors=$(wc -l <"$logs/client.log")
  kill_host node1
  # Otherwise its session could receive one more acknowledgment once the host is connected again.
  await 60 has_writer_failed "$errors"
  for node in "${nodes[@]}"; do
    replace_disk "$node"
    trust_s3 "$node"
  done
  cat "$work/archived" >"$logs/acknowledged"
  boot "${nodes[@]}"
}

recover_wrongly() {
  [[ $2 == 'matriarch init'* ]] || return 0
  refused "$1" "${2/ --original-is-gone/}" 'may still be running'
  in_home "$1" "umask 077 && echo trial:wrong >wrong-keys && matriarch backup --create-key wrong-key.conf" >/dev/null
  refused "$1" "${2/-file keys/-file wrong-keys}" 'Check its address and keys'
  refused "$1" "${2/backup-key.conf/wrong-key.conf}" 'key does not match'
  refused "$1" "$2 --to '2020-01-01 00:00+00'" 'The oldest backup ended'
}

recover_cluster() {
  step 'recovering the cluster from S3'
  follow_page operation/disaster-recovery recover_wrongly 'Loss of all hosts'
  connect_to_cluster
  expect_same_database
  expect 'list reports the time reached' grep 'last commit at' <(on node1 matriarch list)
  expect 'the dynamic configuration is the same' diff <(sort "$logs/configuration") <(on node1 matriarch show-config | sort)
  expect "doctor --strict objects to nothing but PgBouncer's version" passes_doctor
}

# prepare_adoption PACKAGE.deb
prepare_adoption() {
  step 'starting S3, a standalone server and its application'
  cp "$1" "$work/client/root/root/matriarch_0_amd64.deb"
  start_s3
  in_home node1 "umask 077 && echo $s3_keys >keys && echo trial:wrong >wrong-keys"
  set_up_standalone_server
  start_writer
}

# check_adoption PACKAGE.deb
check_adoption() {
  prepare_adoption "$1"
  adopt_server
  fail_over_to_each_member
  check_backups
  destroy_hosts
  recover_cluster
}
