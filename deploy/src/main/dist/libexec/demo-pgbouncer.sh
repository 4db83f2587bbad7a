# shellcheck shell=bash
# Sourced by libexec/demo: a PgBouncer beside each member. Uses home, folder, nodes, and demo-setup.sh.
# shellcheck disable=SC2034,SC2154

has_usable_pgbouncer() {
  [[ $(pgbouncer --version 2>/dev/null) =~ ([0-9]+)\.([0-9]+) ]] && ((BASH_REMATCH[1] * 100 + BASH_REMATCH[2] >= 118))
}

# The directory of an earlier demo may have been used with or without PgBouncer.
remove_pgbouncers() {
  local node
  for node in "${nodes[@]}"; do
    sed -i '/^pgbouncer:$/,/^  socket:/d' "$folder/$node.yml"
    rm -f "$folder/$node/pgbouncer.ini"
  done
}

# Does what "matriarch install" does on a host, and sets pgbouncer_port_of.
add_pgbouncers() {
  local node next file lookup
  declare -gA pgbouncer_port_of=()
  lookup="    pgbouncer:\n      username: pgbouncer_lookup\n      password: '$(random_password)'"
  for node in "${nodes[@]}"; do
    take_port 6432
    pgbouncer_port_of[$node]=$next
    sed -e 's/^listen_addr = .*/listen_addr = 127.0.0.1/' -e "s/^listen_port = .*/listen_port = $next/" -e '/^\(logfile\|pidfile\|auth_file\)/d' \
      -e "s#/var/run/postgresql#$folder/$node#" -e "s#/var/lib/matriarch#$folder/$node/state#" "$home/conf/pgbouncer.ini" |
      install -o postgres -m 600 /dev/stdin "$folder/$node/pgbouncer.ini"
    [[ -d $folder/$node/state ]] || install -d -o postgres -g postgres -m 700 "$folder/$node/state"
    for file in "$folder/$node"/state/pgbouncer{,-logins}.ini; do
      [[ -e $file ]] || install -o postgres -m 600 /dev/null "$file"
    done
    grep -q pgbouncer_lookup "$folder/$node.yml" || sed -i "s/^    superuser:\$/$lookup\n&/" "$folder/$node.yml"
    printf 'pgbouncer:\n  socket: %s/.s.PGSQL.%s\n' "$folder/$node" "$next" >>"$folder/$node.yml"
  done
}
