# shellcheck shell=sh
# Shared by the scripts of the Debian package and the RPM, into which deploy/package inserts it.

# Prints "pid, configuration" of the agents that run on this host.
agents() {
  for process in /proc/[0-9]*; do
    case $(readlink "$process/exe" 2>/dev/null || true) in
      /usr/lib/matriarch/java/bin/java*) ;;
      *) continue ;;
    esac
    command=$(tr '[:cntrl:]' ' ' 2>/dev/null <"$process/cmdline") || continue
    case $command in *' run '*) echo "  pid ${process#/proc/}, ${command##* run }" ;; esac
  done
}

reload_units() { [ ! -d /run/systemd/system ] || systemctl daemon-reload || true; }

# Prints the units that start at boot but are not running, as after a removal of the package.
stopped_units() {
  [ -d /run/systemd/system ] || return 0
  for link in /etc/systemd/system/*.target.wants/matriarch*; do
    unit=${link##*/}
    if [ -L "$link" ] && systemctl --quiet is-enabled "$unit" && ! systemctl --quiet is-active "$unit"; then printf ' %s' "$unit"; fi
  done
}

# after_installation PREVIOUS: the argument names the previous version, and is empty if there was none.
after_installation() {
  reload_units
  stopped=$(stopped_units)
  if [ -n "$stopped" ]; then
    echo "matriarch: some enabled services are not running. To start them: systemctl start$stopped"
  elif [ -z "$1" ] && [ -e /etc/matriarch/matriarch.yml ]; then
    echo 'matriarch: this host already has a member. To enable and start its services: matriarch install --start'
  elif [ -z "$1" ]; then
    echo 'matriarch: nothing is running yet. For a new cluster run "matriarch init" once, with --adopt if your server has data; see /usr/share/doc/matriarch/getting-started/production.md'
  fi
  if [ -n "$1" ] && [ -n "$(agents)" ]; then
    echo "matriarch: PostgreSQL keeps running, and these agents still run $1:"
    agents
    echo 'When all members are upgraded, run this on one of them; PostgreSQL keeps running: matriarch restart-agent'
  fi
  # The file belongs to another package, so it is not changed here.
  if grep -s '^ *auth_query.*pg_catalog.now() THEN NULL ELSE rolpassword END' /etc/pgbouncer/pgbouncer.ini | grep -qv 'secret IS NOT NULL'; then
    echo 'matriarch: WARNING: PgBouncer on this host admits roles with an expired or no password. Repair it now; clients stay connected: matriarch install'
  fi
}

before_removal() {
  if [ -d /run/systemd/system ]; then
    [ -z "$(agents)" ] || echo 'matriarch: stopping the agents and PostgreSQL on this host; if it runs the primary, another member takes over'
    # Also without an agent: a unit whose agent fails to start may still have a PostgreSQL.
    systemctl stop matriarch.service 'matriarch@*.service' || true
    systemctl stop 'matriarch-address@*.service' 'matriarch-backup-*.timer' || true
  fi
  if [ -n "$(agents)" ]; then
    echo 'matriarch: these agents were not started by systemd. Stop them: once the package is removed, they cannot restart PostgreSQL.'
    agents
  elif grep -qsa '/usr/lib/matriarch/libexec/guardia[n]' /proc/[0-9]*/cmdline; then
    echo 'matriarch: PostgreSQL keeps running without an agent, as it does while the cluster is paused. Stop it with pg_ctl.'
  fi
}

after_removal() {
  reload_units
  echo "matriarch: all data is kept: the PostgreSQL data directories and the agents' state directories (/var/lib/matriarch, or *.matriarch next to a data directory)"
}

disable_units() {
  rm -f /etc/systemd/system/multi-user.target.wants/matriarch.service /etc/systemd/system/multi-user.target.wants/matriarch@*.service
  rm -f /etc/systemd/system/multi-user.target.wants/matriarch-address@*.service /etc/systemd/system/timers.target.wants/matriarch-backup-*.timer
}
