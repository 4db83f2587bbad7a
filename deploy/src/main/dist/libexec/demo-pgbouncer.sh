# shellcheck shell=bash
# Sourced by libexec/demo: a PgBouncer beside each member, behind HAProxy. Uses home, folder, nodes, rounds, and demo-setup.sh.
# shellcheck disable=SC2154

readonly pgbouncer_patience_seconds=120

demo_property() { sed -n "s/^$1=//p" "$folder/demo.properties"; }

has_pgbouncer() { [[ -n $(demo_property haproxy.pgbouncer) ]]; }

# Adapts the shipped examples. Also works on the directory of an earlier demo that had no PgBouncer.
add_pgbouncer() {
  local node next port edits
  # The demo has no lookup role, so the agents set up no lookup.
  local query="SELECT usename, passwd FROM pg_catalog.pg_shadow WHERE usename OPERATOR(pg_catalog.=) \$1 AND passwd IS NOT NULL"
  query+=' AND (valuntil IS NULL OR valuntil OPERATOR(pg_catalog.>=) pg_catalog.now())'
  # take_port skips these: the ports in use, and those of the demo.
  # shellcheck disable=SC2034
  taken=" $({ ss -Hltn && cat "$folder/haproxy.cfg" "$folder/node1.yml"; } | grep -oE ':[0-9]+' | tr ':\n' '  ') "
  take_port 54323 && port=$next
  edits=(-e "s/bind .*:5002/bind 127.0.0.1:$port/")
  install -d -o postgres -g postgres -m 700 "$folder/pgbouncer"
  printf '"postgres" "%s"\n' "$(demo_property password)" | install -o postgres -m 600 /dev/stdin "$folder/pgbouncer/userlist.txt"
  for node in "${nodes[@]}"; do
    take_port 6432
    sed -e 's/^listen_addr = .*/listen_addr = 127.0.0.1/' -e "s/^listen_port = .*/listen_port = $next/" -e '/^\(log\|pid\)file/d' \
      -e "s#/var/run/postgresql\|/etc/pgbouncer#$folder/pgbouncer#" -e "s#/var/lib/matriarch#$folder/$node/state#" \
      -e "/^auth_file/a auth_user = postgres\nauth_query = $query" "$home/conf/pgbouncer.ini" | install -o postgres -m 600 /dev/stdin "$folder/pgbouncer/$node.ini"
    printf '\npgbouncer:\n  socket: %s/pgbouncer/.s.PGSQL.%s\n' "$folder" "$next" >>"$folder/$node.yml"
    edits+=(-e "/server $node /{s/[0-9.]*:6432/127.0.0.1:$next/; s/port 8008/port $(demo_property "$node.rest")/}")
  done
  sed -i 's/maxconn 2100$/maxconn 3100/' "$folder/haproxy.cfg"
  sed "${edits[@]}" "$home/haproxy/pgbouncer.cfg" >>"$folder/haproxy.cfg"
  write_pgbench "$port"
  echo "haproxy.pgbouncer=$port" >>"$folder/demo.properties"
}

# It logs in as an ordinary role, as an application does.
write_pgbench() {
  local password pgbench
  password=$(random_password)
  pgbench=$(sed -n 's/^ *bin_dir: //p' "$folder/node1.yml")/pgbench
  echo "127.0.0.1:*:*:app:$password" >>"$folder/pgpass"
  write_tool pgbench <<TOOL
export PGPASSFILE=$folder/pgpass PGHOST=127.0.0.1 PGPORT=$1 PGUSER=app PGDATABASE=app
if [[ ! -e $folder/pgbouncer/has-tables ]]; then
  echo 'creating the role "app", its database and the tables of pgbench' >&2
  $folder/psql -Xq -d postgres -v ON_ERROR_STOP=1 <<SQL
SET client_min_messages = warning;
DROP DATABASE IF EXISTS app WITH (FORCE);
DROP ROLE IF EXISTS app;
SET password_encryption = 'scram-sha-256';
CREATE ROLE app LOGIN PASSWORD '\$(sed -n 's/.*:app://p' "\$PGPASSFILE")';
CREATE DATABASE app OWNER app;
SQL
  output=\$($pgbench --initialize --quiet 2>&1) || { echo "\$output" >&2; exit 1; }
  touch $folder/pgbouncer/has-tables
fi
((\$# > 0)) || set -- --client=4 --time=30 --progress=1
exec $pgbench "\$@"
TOOL
}

# await_that DESCRIPTION COMMAND...
await_that() {
  local deadline=$((SECONDS + pgbouncer_patience_seconds))
  until "${@:2}" 2>/dev/null; do
    ((SECONDS < deadline)) || die "timed out waiting for $1"
    sleep 0.2
  done
}

start_pgbouncers() {
  local node
  for node in "${nodes[@]}"; do
    await_that "the agent of $node to create pgbouncer.ini" test -e "$folder/$node/state/pgbouncer.ini"
    setsid setpriv --reuid=postgres --regid=postgres --clear-groups pgbouncer "$folder/pgbouncer/$node.ini" \
      >>"$folder/$node-pgbouncer.log" 2>&1 </dev/null &
    echo "$!" >"$folder/$node-pgbouncer.pid"
  done
}

# Prints the pid of this member's PgBouncer; fails if it is not running.
pgbouncer_pid() {
  local pid
  pid=$(cat "$folder/$1-pgbouncer.pid") && grep -qzxF "$folder/pgbouncer/$1.ini" "/proc/$pid/cmdline" && echo "$pid"
} 2>/dev/null

# Since version 1.23 SIGTERM waits for the clients, so it is repeated: the second one does not.
stop_pgbouncers() {
  local node pid attempt
  for node in "${nodes[@]}"; do
    for attempt in {1..50}; do
      pid=$(pgbouncer_pid "$node") || break
      kill "-$( ((attempt < 40)) && echo TERM || echo KILL)" "$pid" 2>/dev/null || true
      sleep 0.1
    done
    rm -f "$folder/$node-pgbouncer.pid"
  done
}

# Whether both standbys are synchronous, and each PgBouncer routes to the primary.
is_ready_for_switchover() {
  local node
  [[ $("$folder/psql" -XAtc "SELECT count(*) FROM pg_stat_replication WHERE sync_state <> 'async'") == 2 ]] || return 1
  for node in "${nodes[@]}"; do
    (exec 3<>"/dev/tcp/127.0.0.1/$(demo_property "$node.rest")" && printf 'OPTIONS /pgbouncer HTTP/1.0\r\n\r\n' >&3 &&
      [[ $(head -n 1 <&3) == *' 200 '* ]]) || return 1
  done
}

history_rows() { "$folder/psql" -XAt -d app -c 'SELECT count(*) FROM pgbench_history'; }

# A client of pgbench stops at its first error.
failed_transactions() { grep -c 'client [0-9].* aborted' "$folder/pgbench.log" || true; }

load_has_failed() { (($(failed_transactions) > 0)) || ! kill -0 "$front" 2>/dev/null; }

has_settled() { load_has_failed || { is_ready_for_switchover && (($(history_rows) > $1)); }; }

await_load() {
  local rows
  # HAProxy may not have found the new primary yet.
  await_that 'the primary' history_rows >/dev/null
  rows=$(history_rows)
  await_that 'the standbys, PgBouncer and pgbench' has_settled "$((rows + 100))"
}

# Runs pgbench through switchovers. Fails if a transaction has failed or is missing.
check_pgbouncer() {
  local round before stored status=0 count slowest log=$folder/pgbench-transactions
  await_that 'the standbys and PgBouncer' is_ready_for_switchover
  "$folder/pgbench" --transactions=1 >"$folder/pgbench.log" 2>&1 || die "could not run pgbench: $(<"$folder/pgbench.log")"
  before=$(history_rows)
  rm -f "$log".*
  "$folder/pgbench" --no-vacuum --client=6 --time=86400 --log --log-prefix="$log" >"$folder/pgbench.log" 2>&1 &
  front=$!
  await_load
  for ((round = 1; round <= rounds; round++)); do
    if load_has_failed; then break; fi
    echo "round $round: switching over while pgbench runs"
    "$folder/matriarch" switchover --force >"$folder/switchover.log" 2>&1 || die "the switchover failed: $(<"$folder/switchover.log")"
    grep -i 'switched over' "$folder/switchover.log" || true
    await_load
  done
  # For pgbench this signal means that the time is up.
  kill -ALRM "$front" 2>/dev/null || true
  wait "$front" || status=$?
  front=
  read -r count slowest < <(awk '$3 > max { max = $3 } END { printf "%d %d\n", NR, max / 1000 }' "$log".*)
  stored=$(($(history_rows) - before))
  echo "transactions: $count, failed: $(failed_transactions), stored: $stored, slowest: $slowest ms"
  if ((status != 0 || stored != count)); then
    grep -i error "$folder/pgbench.log" || true
    echo 'not passed'
    return 1
  fi
  echo passed
}
