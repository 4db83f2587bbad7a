# shellcheck shell=bash
# Sourced by the entry point: does what the systemd units do on a host. Every process of a container is killed when process 1 exits,
# so this shell outlives both the agent and PostgreSQL. Bash also reaps the orphans that process 1 inherits.
: "${etc:?}" "${config:?}" "${agent_dir:?}" "${data_dir?}"
agent='' stopping=''

# The file may be left from an earlier container, whose process IDs are in use again.
postmaster() {
  local pid
  [[ -n $data_dir ]] && read -r pid <"$data_dir/postmaster.pid" &&
    [[ /proc/$pid/cwd -ef $data_dir ]] && grep -qxE 'postgres|postmaster' "/proc/$pid/comm" && echo "$pid"
} 2>/dev/null

# The agent leaves PostgreSQL running while the cluster is paused, and when it crashes.
stop_postgresql() {
  local pid
  pid=$(postmaster) || return 0
  say "stopping PostgreSQL (process $pid), because the container is stopping"
  kill -INT "$pid"
  while [[ -e /proc/$pid/cwd ]]; do sleep 0.1; done
}

# As "matriarch install" does, this creates the files that PgBouncer includes. PgBouncer has no state, and ends with the container.
keep_pgbouncer() {
  local program
  program=$(PATH=$PATH:/usr/sbin command -v pgbouncer) || {
    say "warning: $1 is ignored, because the image has no PgBouncer. Build it with --pgbouncer."
    return
  }
  (umask 077 && mkdir -p "$agent_dir" && touch -a "$agent_dir"/pgbouncer{,-logins}.ini)
  while true; do
    setpriv --inh-caps -all --ambient-caps -all setsid env -i "$program" "$1"
    say "PgBouncer exited with status $?; restarting it"
    sleep 1
  done
}

signal_agent() { [[ -z $agent ]] || kill "-$1" "$agent" 2>/dev/null; }

run_agent() {
  local status
  # Bash makes a background command ignore these signals.
  env --default-signal=INT,QUIT setsid matriarch run "$config" &
  agent=$!
  [[ -z $stopping ]] || signal_agent TERM
  # A signal interrupts the wait.
  while kill -0 "$agent" 2>/dev/null; do wait "$agent"; done
  wait "$agent"
  status=$? agent=''
  return "$status"
}

supervise() {
  local status=0 marker logs
  set +e
  trap 'stopping=yes; signal_agent TERM' TERM INT QUIT
  trap 'signal_agent HUP' HUP
  # PostgreSQL writes to a file, so a slow log driver cannot block it. When the marker ends, tail prints the rest and exits.
  sleep infinity &
  marker=$!
  tail -q -n 0 -s 0.25 --pid "$marker" -F "$agent_dir"/control/{postgresql,guardian}.log 2>/dev/null &
  logs=$!
  [[ ! -e $etc/pgbouncer.ini ]] || keep_pgbouncer "$etc/pgbouncer.ini" &
  until [[ -n $stopping ]]; do
    run_agent
    status=$?
    [[ -z $stopping && $status != 0 ]] || break
    # An agent that cannot start ends the container, unless that would stop PostgreSQL.
    ((status != 1)) || postmaster >/dev/null || break
    say "the agent exited with status $status; restarting it"
    sleep 1
  done
  trap '' TERM INT QUIT HUP
  stop_postgresql
  kill "$marker"
  wait "$logs"
  [[ -z $stopping ]] || status=0
  exit "$status"
}
