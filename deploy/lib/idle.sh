# shellcheck shell=bash
# Runs one command in the background, on the CPU time that nothing else wants.

idle_pid=

# Linux shares the CPUs between sessions first, so the command needs its own. Signals of the terminal do not reach it there: call
# idle_stop on exit.
idle_start() {
  setsid bash -c '{ echo 19 >/proc/self/autogroup; } 2>/dev/null; exec nice -n 19 "$@"' idle "$@" </dev/null &
  idle_pid=$!
}

idle_has_ended() { ! kill -0 "$idle_pid" 2>/dev/null; }

# Requires root.
idle_restore_priority() {
  { renice --priority 0 --pgrp "$idle_pid" && echo 0 >"/proc/$idle_pid/autogroup"; } >/dev/null 2>&1 || true
}

# Returns the command's status.
idle_wait() {
  local status=0
  wait "$idle_pid" || status=$?
  idle_pid=
  return "$status"
}

idle_stop() { [[ -z $idle_pid ]] || kill -- "-$idle_pid" 2>/dev/null || true; }
