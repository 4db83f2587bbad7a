# shellcheck shell=bash
# Sourced by trial: eight disturbances in which nothing is broken, and then a real failure.
# shellcheck disable=SC2154
readonly steady_clients=4
primary='' results=() failures=0

# $size percent of a number, rounded up.
scaled() { echo $((($1 * size + 99) / 100)); }
duration() { echo $((2 + $(scaled 18))); }

pgbench() { client pgbench -h "${address[$primary]}" -p 5432 "$@" >>"$logs/pgbench.log" 2>&1; }
on_primary() { sql "$1" -h "${address[$primary]}" -p 5432; }
steady_sessions() { on_primary "SELECT pid FROM pg_stat_activity WHERE datname = 'steady' AND backend_type = 'client backend' ORDER BY 1"; }
has_steady_sessions() { [[ $(steady_sessions | wc -l) == "$steady_clients" ]]; }
writer_session() { tail -n 1 "$logs/acknowledged" | sed 's/[0-9]\{6\} .*//'; }
timeline() { rest "$primary" patroni | grep -o '"timeline": *[0-9]*'; }
has_caught_up() { [[ $(on_primary 'SELECT count(*) FROM pg_stat_replication WHERE pg_current_wal_lsn() - replay_lsn < 1e6') == 2 ]]; }

# These sessions connect directly to the primary and must survive every disturbance.
keep_steady_load() {
  has_steady_sessions && return 0
  on_primary "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE datname = 'steady'" >/dev/null
  pgbench -n -c $steady_clients -R 40 -T 3600 steady &
  await 60 has_steady_sessions
}

load_data() { pgbench -i -q -s "$(scaled 70)" postgres; }
many_writers() { pgbench -n -c "$(scaled 200)" -j 2 -T "$(duration)" postgres; }
many_logins() { pgbench -n -S -C -c "$(scaled 64)" -j 2 -T "$(duration)" postgres; }
large_update() { on_primary "UPDATE pgbench_accounts SET abalance = abalance + 1 WHERE aid <= $(scaled 2000000)" && on_primary CHECKPOINT; }

# standby_policy CHRT-OPTION PRIORITY: the hosts share CPUs here, but load on a real primary does not slow down its standbys.
standby_policy() {
  local node pid
  for node in "${nodes[@]}"; do
    [[ $node != "$primary" ]] || continue
    for pid in $(pgrep --ns "${init[$node]}" --nslist pid -x postgres); do chrt "$1" --reset-on-fork --pid "$2" "$pid" || true; done
  done
}

computing_sessions() {
  local status=0
  standby_policy --rr 1
  pgbench -n -c "$(scaled 150)" -t 1 -f - postgres <<SQL || status=$?
DO \$\$ BEGIN WHILE clock_timestamp() < now() + interval '$(duration) s' LOOP END LOOP; END \$\$
SQL
  standby_policy --other 0
  return "$status"
}

kill_agent() {
  local before
  before=$(agent_start "$primary")
  on "$primary" systemctl kill --kill-who=main --signal=KILL matriarch
  await 120 has_other_agent "$primary" "$before"
  expect 'the restart after a single crash is not delayed' not logged "$primary" 'delaying the restart'
}

# outage SECONDS HOST...
outage() {
  local host
  for host in "${@:2}"; do disconnect "$host"; done
  sleep "$1"
  for host in "${@:2}"; do connect "$host"; done
}

# disturb DESCRIPTION COMMAND...: records what became of the primary and of the sessions.
disturb() {
  local server timeline sessions proxied from problems=() note='' verdict=ok
  step "$1"
  keep_steady_load
  server="$primary $(postmaster "$primary")" timeline=$(timeline) sessions=$(steady_sessions) proxied=$(writer_session) from=$(now_ms)
  "${@:2}" || problems+=('the load failed (see pgbench.log and client.log)')
  # A failover may start a moment after its cause.
  sleep 3
  await_healthy
  await_row
  primary=$(leader)
  if [[ $(timeline) != "$timeline" || $server != "$primary "* ]]; then
    problems+=("FAILOVER to $primary")
  elif [[ $server != "$primary $(postmaster "$primary")" ]]; then
    problems+=('PostgreSQL was restarted')
  fi
  [[ $(steady_sessions) == "$sessions" ]] || problems+=('direct sessions ended')
  [[ $(writer_session) == "$proxied" ]] || problems+=('the session through HAProxy ended')
  if ((${#problems[@]} > 0)); then
    verdict=FAILED failures=$((failures + 1))
    note=$(printf '; %s' "${problems[@]}")
  else
    note="; $primary and its sessions stayed"
  fi
  results+=("$(printf '%-6s %s: longest gap between two rows %s ms%s' $verdict "$1" "$(longest_gap "$from")" "$note")")
  say "  ${results[-1]}"
  await 240 has_caught_up
}

check_busy() {
  start_cluster
  step 'setting max_connections and shared_buffers'
  on node1 matriarch edit-config --force -p max_connections=400 -p "shared_buffers=$((32 + $(scaled 992)))MB" | indent
  await 60 has_pending_restarts
  on node1 matriarch restart --force >>"$logs/commands.log"
  await_healthy
  # HAProxy stands for a host with CPUs of its own.
  chrt --all-tasks --rr --pid 1 "$(pgrep --newest -x haproxy)" || true
  start_writer
  primary=$(leader)
  on_primary 'CREATE DATABASE steady'
  pgbench -i -q steady
  on node1 matriarch list | indent

  disturb "pgbench -i -s $(scaled 70)" load_data
  disturb "$(scaled 200) writers for $(duration) s" many_writers
  disturb "$(scaled 64) clients that log in for each query, for $(duration) s" many_logins
  disturb "an update of $(scaled 2000000) rows, then a checkpoint" large_update
  disturb "$(scaled 150) sessions that only compute, for $(duration) s" computing_sessions
  disturb "the leader's agent is killed, and systemd restarts it" kill_agent
  disturb "the primary's host is unreachable for 1 s" outage 1 "$primary"
  disturb 'no host reaches any other for 3 s' outage 3 "${nodes[@]}"
  keep_steady_load
  fail_over

  step "summary, at $size % of the full size"
  printf '  %s\n' "${results[@]}" >&2
  expect_no_lost_row
  ((failures == 0)) || die "$failures of ${#results[@]} disturbances failed"
}

has_pending_restarts() {
  local node
  for node in "${nodes[@]}"; do [[ $(rest "$node" patroni) == *pending_restart* ]] || return 1; done
}
