# shellcheck shell=bash
# Sourced by libexec/prepare.sh: a small cluster on loopback that goes through what agents meet in years, so that the AOT cache has
# the classes for it.
# Uses its variables home, java, jar, jvm_flags, training, first_port and its functions say, progress, free_port, ask, make_certificates.
# shellcheck disable=SC2154,SC2034,SC2119
# shellcheck source=deploy/src/main/dist/libexec/node-processes.sh
source "$home/libexec/node-processes.sh"
# shellcheck source=deploy/src/main/dist/libexec/server-programs.sh
source "$home/libexec/server-programs.sh"
# shellcheck source=deploy/src/main/dist/libexec/example.sh
source "$home/libexec/example.sh"

readonly rehearsal_patience_seconds=30
# The JVM of the first is the one that is trained; the witness only votes.
readonly rehearsal_nodes=(first second witness)

# Whether this host and user can run PostgreSQL; sets pg_bin and pg_user.
can_rehearse() {
  pg_bin=$(server_programs) || return 1
  pg_user=
  if ((EUID == 0)); then
    pg_user=postgres
    id "$pg_user" >/dev/null 2>&1 || return 1
  fi
}

make_rehearsal() {
  local node port=$first_port
  folder=$(mktemp -d "${TMPDIR:-/tmp}/matriarch-prepare.XXXXXX")
  chmod 755 "$folder"
  make_certificates "$folder"
  [[ -z $cluster_tls || -z $pg_user ]] || chown "$pg_user:" "$folder/member.key"
  declare -gA rest_port_of=() cluster_port_of=() postgres_port_of=()
  for node in "${rehearsal_nodes[@]}"; do
    take_port && rest_port_of[$node]=$port
    take_port && cluster_port_of[$node]=$port
    take_port && postgres_port_of[$node]=$port
  done
  superuser_password=$(od -An -N12 -tx1 /dev/urandom | tr -d ' \n')
  replication_password=$superuser_password
  for node in "${rehearsal_nodes[@]}"; do
    mkdir -m 755 "$folder/$node"
    [[ -z $pg_user ]] || chown "$pg_user:" "$folder/$node"
    write_node "$node"
  done
}

# The next port after $port that is free.
take_port() { port=$(free_port $((port + 1))); }

# A short lease keeps the installation short. A witness has no postgresql section, and its cluster is not strict.
write_node() {
  local edits=(-e '/^  dcs:/a\    ttl: 5' -e 's/^\(    synchronous_mode_strict:\).*/\1 false/')
  [[ -z $cluster_tls ]] || edits+=(
    -e "/^cluster:/a\  $cluster_tls"
    -e "/^  parameters:/a\    ssl: 'on'\n    ssl_cert_file: $folder/member.crt\n    ssl_key_file: $folder/member.key"
  )
  [[ $1 != witness ]] || edits=(-e "/^postgresql:/,\$d" "${edits[@]}")
  (umask 077 && example_member rehearsal "$1" "${rehearsal_nodes[@]}" | sed "${edits[@]}" >"$folder/$1.yml")
}

start_node() {
  "$java/bin/java" "${jvm_flags[@]}" -XX:-BytecodeVerificationRemote -jar "$jar" run "$folder/$1.yml" >>"$folder/$1.log" 2>&1 </dev/null {prepare_lock}>&- &
  disown
}

# Each scene is worth as much as it reaches: one that fails leaves the rest of the cache as it is.
rehearse() {
  progress 'forming a cluster and switching over'
  await_either && settle || return 1
  [[ $primary == second ]] || { hand_over first second && settle; } || return 1
  hand_over second first && settle || return 1
  progress 'simulating a PostgreSQL crash'
  crash first && settle || return 1
  [[ $primary == second ]] || { hand_over first second && settle; } || return 1
  progress 'simulating the loss of a member'
  kill_node second
  await first /primary
}

# Kills the postmaster of a primary, and waits for the next one. On a busy host the restart is so slow that the other member takes over.
crash() {
  local file=$folder/$1/data/postmaster.pid before deadline=$((SECONDS + rehearsal_patience_seconds))
  before=$(head -n 1 "$file") && kill -KILL "$before" || return 1
  while [[ $(head -n 1 "$file" 2>/dev/null) == "$before" ]]; do
    ((SECONDS < deadline)) || return 1
    sleep 0.1
  done
}

# hand_over FROM TO
hand_over() {
  local deadline=$((SECONDS + rehearsal_patience_seconds))
  until [[ $(rest_port=${rest_port_of[$1]} ask POST /switchover "{\"leader\":\"$1\",\"candidate\":\"$2\"}") == 'HTTP/1.'?' 200'* ]]; do
    ((SECONDS < deadline)) || return 1
    sleep 0.2
  done
  await "$2" /primary
}

# Sets primary.
await_either() {
  local deadline=$((SECONDS + rehearsal_patience_seconds))
  while ((SECONDS < deadline)); do
    for primary in first second; do
      is_ok "$primary" /primary && return 0
    done
    sleep 0.1
  done
  return 1
}

# The other one is synchronous again.
settle() {
  await_either || return 1
  local other=first
  [[ $primary != first ]] || other=second
  await "$other" /quorum
}

await() {
  local deadline=$((SECONDS + rehearsal_patience_seconds))
  while ! is_ok "$1" "$2"; do
    ((SECONDS < deadline)) || return 1
    sleep 0.1
  done
}

is_ok() { [[ $(rest_port=${rest_port_of[$1]} ask OPTIONS "$2") == 'HTTP/1.'?' 200'* ]]; }

kill_node() {
  local pids
  pids=$(node_processes "$1")
  # shellcheck disable=SC2086
  [[ -z $pids ]] || kill -KILL $pids 2>/dev/null || true
}

end_rehearsal() {
  local node
  for node in "${rehearsal_nodes[@]}"; do
    kill_node "$node"
  done
  [[ -z ${folder:-} ]] || rm -rf -- "$folder"
}
