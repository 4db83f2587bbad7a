# shellcheck shell=bash
# Sourced by libexec/demo: the steps of --check. Uses home, folder, nodes, rounds, route, in_front, and demo-routes.sh.
# shellcheck disable=SC2154

run_check() {
  if [[ $route == pooled ]]; then
    check_switchovers "$rounds"
    return
  fi
  await_that 'the JDBC URL' save_dsn jdbc --dbname postgres
  in_front "$home/bin/matriarch" demo-check --dir "$folder" --rounds "$rounds"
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

history_rows() { "$folder/psql" -XAt -d demo_pgbench -c 'SELECT count(*) FROM pgbench_history'; }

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

# check_switchovers COUNT: runs pgbench through them. Fails if a transaction has failed or is missing.
check_switchovers() {
  local round before stored status=0 count slowest log=$folder/pgbench-transactions
  await_that 'the standbys and PgBouncer' is_ready_for_switchover
  await_that 'the first transaction of pgbench' "$folder/pgbench" --transactions=1 >/dev/null
  before=$(history_rows)
  rm -f "$log".*
  "$folder/pgbench" --no-vacuum --client=6 --time=86400 --log --log-prefix="$log" >"$folder/pgbench.log" 2>&1 &
  front=$!
  await_load
  for ((round = 1; round <= $1; round++)); do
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
