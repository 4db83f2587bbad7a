# shellcheck shell=bash
# Sourced by trial: the package and its systemd unit, from installation to removal.
# shellcheck disable=SC2154

agent() { on "$1" systemctl show --property MainPID --value matriarch; }
for_all() { local node; for node in "${nodes[@]}"; do "$1" "$node"; done; }
logged() { journal "$1" -u matriarch "${@:3}" | grep -c -- "$2" >/dev/null; }
has_watchdog() { [[ $(on "$1" systemctl show --property WatchdogUSec --value matriarch) == [1-9]* ]]; }
# A starting agent runs `postgres -C`, which is not a server.
is_shut_down() { [[ ! -e $(pid_file "$1") ]] && ! on "$1" pgrep --runstates D,R,S,T -f '^postgres: '; }
nice_of() { on "$1" ps -o ni= -p "$2" | tr -d ' '; }

# Red Hat's policy labels these directories bin_t, whose programs leave systemd's domain.
units_start_unconfined_programs() {
  local programs
  programs=$(sed -n 's/^Exec[A-Za-z]*=[+-]*\([^ ]*\).*/\1/p' "$work"/node1/root/usr/lib/systemd/system/matriarch* | on node1 xargs realpath -e) &&
    ! grep -vE '^/usr/libexec/|/s?bin/' <<<"$programs"
}

check_package() {
  expect 'the host has no Java' not on node1 bash -c 'command -v java'
  expect 'matriarch is on the PATH' on node1 matriarch --version
  [[ $format == deb ]] || expect 'the files are those of the RPM' on node1 rpm --verify matriarch
  expect 'nothing was started' not on node1 pgrep -x java
  expect 'the units are valid' on node1 systemd-analyze verify /usr/lib/systemd/system/matriarch{,@}.service
  expect "SELinux would not confine the units' programs" units_start_unconfined_programs
  expect 'the manual page can be read' grep -q switchover <(on node1 man matriarch)
  expect 'the completion can be loaded' on node1 bash -c '. /usr/share/bash-completion/completions/matriarch && complete -p matriarch'
  expect 'systemctl start fails without a configuration file' not on node1 systemctl start matriarch
}

check_processes() {
  local server
  server=$(postmaster "$1")
  expect 'PostgreSQL does not notify systemd' not on "$1" grep -qaE 'NOTIFY_SOCKET|WATCHDOG_' "/proc/$server/environ"
  expect 'the agent uses the AOT cache of the package' on "$1" grep '/usr/lib/matriarch/cache/.*\.aot' "/proc/$(agent "$1")/maps"
  expect 'the agent has CPU priority' same "$(nice_of "$1" "$(agent "$1")")" -20
  expect 'the agent has all the privileges that it needs' not logged "$1" 'CAP_[A-Z]'
  expect 'the guardian logs its priority' on "$1" grep 'CPU priority: \(real-time\|nice\)' /var/lib/matriarch/control/guardian.log
  expect 'PostgreSQL has normal priority' same "$(nice_of "$1" "$server")" 0
  expect 'PostgreSQL has no capability' not on "$1" grep '^Cap\(Inh\|Prm\|Amb\).*[1-9a-f]0*$' "/proc/$server/status"
}

reboot_and_check() {
  local from
  from=$(now_ms)
  reboot_hosts "$@"
  await_healthy
  expect_no_lost_row
  say "  $(leader) is the leader; the longest gap between two rows was $(longest_gap "$from") ms"
  expect 'the packaged PostgreSQL service stays off' not on "$1" systemctl is-active "$packaged_unit"
}

upgrade() {
  local agents servers leader from
  step "upgrading to ${1##*/}"
  agents=$(for_all agent_start) servers=$(for_all postmaster)
  install_package "$1"
  expect 'the package restarts no agent' same "$agents" "$(for_all agent_start)"
  expect 'the package restarts no PostgreSQL' same "$servers" "$(for_all postmaster)"
  expect 'the old agents can still switch over' on node1 matriarch switchover --force
  await_healthy
  await_row
  servers=$(for_all postmaster) leader=$(leader) from=$(now_ms)
  on node1 matriarch restart-agent --force | indent
  await_healthy
  expect 'restart-agent has replaced each agent' not grep -Fx "$agents" <(for_all agent_start)
  expect 'restart-agent restarts no PostgreSQL' same "$servers" "$(for_all postmaster)"
  expect 'restart-agent keeps the leader' same "$leader" "$(leader)"
  expect_no_lost_row
  say "  the longest gap between two rows during restart-agent was $(longest_gap "$from") ms"
  on node1 patronictl -c "$file" version main | indent
}

crash_and_invalid_file() {
  local node=$1 server before
  step "killing the agent of $node, then the same with an invalid file"
  server=$(postmaster "$node") before=$(agent_start "$node")
  on "$node" systemctl kill --kill-who=main --signal=KILL matriarch
  await 120 has_other_agent "$node" "$before"
  await_healthy
  expect 'systemd restarts the agent, and PostgreSQL keeps running' same "$server" "$(postmaster "$node")"
  expect 'systemctl reload succeeds' on "$node" systemctl reload matriarch
  on "$node" sed -i "1i typo: [" "$file"
  expect 'systemctl reload fails with an invalid file' not on "$node" systemctl reload matriarch
  on "$node" systemctl kill --kill-who=main --signal=KILL matriarch
  await 120 logged "$node" 'Error: .* problem' -p err
  await 120 logged "$node" 'delaying the restart'
  expect 'PostgreSQL keeps running while the agent fails to start' not is_shut_down "$node"
  on "$node" systemctl stop matriarch
  expect 'systemctl stop then stops PostgreSQL' is_shut_down "$node"
  on "$node" sed -i 1d "$file"
  on "$node" systemctl start matriarch
  await_healthy
}

hang() {
  local node=$1 server before other
  step "freezing the agent of $node"
  for other in "${nodes[@]}"; do expect "the watchdog of $other has not fired yet" not logged "$other" 'Watchdog timeout'; done
  server=$(postmaster "$node") before=$(agent_start "$node")
  await 60 has_watchdog "$node"
  on "$node" systemctl kill --kill-who=main --signal=STOP matriarch
  await 120 logged "$node" 'Watchdog timeout'
  await 120 has_other_agent "$node" "$before"
  await_healthy
  expect "systemd's watchdog restarts the agent, and PostgreSQL keeps running" same "$server" "$(postmaster "$node")"
}

reboot_while_paused() {
  step "rebooting $1 while the cluster is paused"
  on "$1" matriarch pause --wait | indent
  reboot_hosts "$1"
  expect 'the unit has stopped PostgreSQL' logged "$1" 'stopping PostgreSQL .* the host is shutting down'
  expect 'PostgreSQL was shut down cleanly' is_shut_down "$1"
  on "$(leader)" matriarch resume | indent
  await_healthy
}

check_journals() {
  local node
  for node in "${nodes[@]}"; do journal "$node" -u matriarch -p warning; done >"$logs/warnings"
  expect 'journalctl -p warning shows warnings' grep ' WARNING: ' "$logs/warnings"
  expect 'journalctl -p warning shows no INFO lines' not grep ' INFO: ' "$logs/warnings"
  for node in "${nodes[@]}"; do expect "$node calls no orderly stop unexpected" not logged "$node" 'has exited unexpectedly'; done
}

remove_package() {
  local path paths=(/usr/bin/patronictl /usr/lib{,exec}/matriarch /etc/systemd/system/multi-user.target.wants/matriarch.service)
  on "$1" "${installer[@]}" remove matriarch | grep '^matriarch: ' | indent
  expect 'PostgreSQL is stopped' is_shut_down "$1"
  expect 'the configuration stays after remove' on "$1" test -e "$file"
  if [[ $format == deb ]]; then
    on "$1" touch /etc/matriarch/backup-key.conf
    expect 'purge succeeds' on "$1" "${installer[@]}" purge matriarch
    expect 'only the backup key stays' same "$(on "$1" ls -A /etc/matriarch)" backup-key.conf
    paths+=(/etc/needrestart/conf.d/matriarch.conf /var/cache/matriarch)
  fi
  for path in "${paths[@]}"; do expect "$path is removed" not on "$1" stat "$path"; done
  expect 'the data stays' on "$1" test -e "$data/PG_VERSION" -a -e /var/lib/matriarch/voter.json
}

remove() {
  local node other
  node=$(leader)
  step "removing the package from the leader, $node"
  remove_package "$node"
  expect_no_lost_row
  for other in "${nodes[@]}"; do [[ $other == "$node" ]] || stop_unit "$other"; done
}

stop_unit() {
  on "$1" systemctl stop matriarch
  expect "the agent of $1 stops with status 0" same "$(on "$1" systemctl show --property ExecMainStatus --value matriarch)" 0
  expect 'PostgreSQL stops with it' is_shut_down "$1"
}

check_lifecycle() {
  local node
  check_package
  start_cluster
  expect 'the example is a valid configuration' on node1 matriarch --validate-config /usr/share/doc/matriarch/examples/matriarch.yml
  check_processes "$(leader)"
  start_writer
  finish_tutorial
  node=$(leader)
  step "rebooting the leader, $node"
  reboot_and_check "$node"
  step 'rebooting all hosts'
  reboot_and_check "${nodes[@]}"
  upgrade "$1"
  hang "$(standby)"
  crash_and_invalid_file "$(standby)"
  reboot_while_paused "$(standby)"
  check_journals
  remove
}
