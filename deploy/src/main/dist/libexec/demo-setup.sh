# shellcheck shell=bash
# Sourced by libexec/demo: makes its folder. Uses its variables home, folder, nodes, postgresql and its functions say, die.
# shellcheck disable=SC2154
# shellcheck source=deploy/src/main/dist/libexec/server-programs.sh
source "$home/libexec/server-programs.sh"
# shellcheck source=deploy/src/main/dist/libexec/example.sh
source "$home/libexec/example.sh"

# Sets folder and made_folder. A folder of an earlier demo keeps its ports, passwords and version of PostgreSQL.
make_folder() {
  local pg_bin
  pg_bin=$(server_programs "${postgresql:-}") ||
    die "PostgreSQL ${postgresql:-13 to 19} is not installed. Run: apt-get install postgresql${postgresql:+-$postgresql}" 2
  # shellcheck disable=SC2034
  made_folder=no
  if [[ -z $folder ]]; then
    folder=$(mktemp -d /tmp/matriarch-demo.XXXXXX)
    # shellcheck disable=SC2034
    made_folder=yes
  fi
  mkdir -p -- "$folder"
  folder=$(readlink -f -- "$folder")
  # PostgreSQL's sockets lie below, and a path of a socket has 107 characters at most.
  ((${#folder} <= 70)) || die "the path is too long for PostgreSQL's sockets: $folder" 2
  if [[ -e $folder/demo.properties ]]; then
    say "reusing the demo in $folder"
    check_not_running
    check_version
    write_tools
    return 0
  fi
  [[ -z $(ls -A -- "$folder") ]] || die "$folder is not empty and contains no demo" 2
  chmod 755 "$folder"
  setpriv --reuid=postgres --regid=postgres --clear-groups test -x "$folder" ||
    die "user postgres cannot access $folder; choose another --dir" 2
  choose_ports
  write_files
}

check_not_running() {
  local node
  for node in "${nodes[@]}"; do
    [[ -z $(node_processes "$node") ]] || die "the demo in $folder is already running" 2
  done
}

check_version() {
  local before
  before=$(sed -n 's/^ *bin_dir: //p' "$folder/node1.yml")
  [[ -z ${postgresql:-} || $before == "$pg_bin" ]] ||
    die "the demo in $folder uses the binaries in $before; choose another --dir for PostgreSQL $postgresql" 2
}

choose_ports() {
  local node next
  declare -gA postgres_port_of=() rest_port_of=() cluster_port_of=()
  note_ports_in_use
  for node in "${nodes[@]}"; do
    take_port 5433 && postgres_port_of[$node]=$next
    take_port 8008 && rest_port_of[$node]=$next
    take_port 7400 && cluster_port_of[$node]=$next
  done
}

# Sets taken to the ports that are in use, and those that the demo has chosen before.
note_ports_in_use() {
  taken=" $({ ss -Hltn && cat "$folder"/{demo.properties,node1.yml} 2>/dev/null; } | grep -oE '[:=][0-9]+' | tr ':=\n' '   ' || true) "
}

# Sets next to the first port from $1 on that is free, and takes it.
take_port() {
  next=$1
  while [[ $taken == *" $next "* ]]; do
    next=$((next + 1))
  done
  taken+="$next "
}

random_password() { od -An -N12 -tx1 /dev/urandom | tr -d ' \n'; }

write_files() {
  local node
  superuser_password=$(random_password)
  replication_password=$(random_password)
  for node in "${nodes[@]}"; do
    install -d -o postgres -g postgres -m 755 "$folder/$node"
    (umask 077 && example_member demo "$node" "${nodes[@]}" >"$folder/$node.yml")
  done
  (
    umask 077
    printf '127.0.0.1:*:*:postgres:%s\n' "$superuser_password" >"$folder/pgpass"
    printf '%s\n' "nodes=${nodes[*]}" "password=$superuser_password" >"$folder/demo.properties.new"
  )
  for node in "${nodes[@]}"; do
    printf '%s\n' "$node.postgres=${postgres_port_of[$node]}" "$node.rest=${rest_port_of[$node]}"
  done >>"$folder/demo.properties.new"
  mv "$folder/demo.properties.new" "$folder/demo.properties"
  write_tools
}

demo_property() { sed -n "s/^$1=//p" "$folder/demo.properties"; }

set_property() {
  sed -i "/^$1=/d" "$folder/demo.properties"
  printf '%s=%s\n' "$1" "$2" >>"$folder/demo.properties"
}

# The commands that the demo's screen names; start is also how the demo itself starts a member.
write_tools() {
  local node
  write_tool start <<TOOL
node=\${1:?usage: start NODE}
[[ -e $folder/\$node.yml ]] || { echo "member \$node does not exist" >&2; exit 2; }
pid=\$(cat $folder/\$node/agent.pid 2>/dev/null || true)
if [[ -n \$pid ]] && tr '\\0' ' ' 2>/dev/null <"/proc/\$pid/cmdline" | grep -qF $folder/\$node.yml; then
  echo "the agent of \$node is already running, pid \$pid" >&2
  exit 1
fi
source $home/libexec/node-processes.sh
folder=$folder
if [[ -e $folder/\$node/pgbouncer.ini ]] && ! pgbouncer_pid "\$node" >/dev/null; then
  PATH=\$PATH:/usr/sbin setsid setpriv --reuid=postgres --regid=postgres --clear-groups pgbouncer $folder/\$node/pgbouncer.ini \\
    >>$folder/\$node-pgbouncer.log 2>&1 </dev/null &
  echo "\$!" >$folder/\$node-pgbouncer.pid
fi
export MATRIARCH_JAVA_HOME='${MATRIARCH_JAVA_HOME:-}' MATRIARCH_CACHE_DIR='${MATRIARCH_CACHE_DIR:-}'
setsid $home/bin/matriarch run $folder/\$node.yml >>$folder/\$node.log 2>&1 </dev/null &
echo "\$!" >$folder/\$node/agent.pid
TOOL
  write_tool crash <<TOOL
node=\${1:?usage: crash NODE}
source $home/libexec/node-processes.sh
folder=$folder
pids=\$(node_processes "\$node")
[[ -n \$pids ]] || { echo "\$node is not running" >&2; exit 1; }
# shellcheck disable=SC2086
kill -KILL \$pids 2>/dev/null || true
TOOL
  write_tool matriarch <<TOOL
export MATRIARCH_JAVA_HOME='${MATRIARCH_JAVA_HOME:-}'
exec $home/bin/matriarch "\$@"$(for node in "${nodes[@]}"; do printf ' --url http://127.0.0.1:%s' "$(demo_property "$node.rest")"; done)
TOOL
}

write_tool() {
  {
    printf '#!/bin/bash\nset -euo pipefail\n'
    cat
  } >"$folder/$1"
  chmod 755 "$folder/$1"
}
