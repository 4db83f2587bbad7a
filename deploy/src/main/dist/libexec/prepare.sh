# shellcheck shell=bash
# Sourced by bin/matriarch: makes the AOT cache, with which an agent starts in half the time and with less memory.
# Uses its variables home, program, java, jar, cache, controller, jvm_flags and its functions say, as_user, probe, choose_cache, remember_verdict.
# shellcheck disable=SC2154

prepare_usage() {
  cat <<'TEXT'
usage: matriarch prepare [--force] [--without-postgres]
       matriarch prepare --where

Builds the AOT cache, which halves the startup time of agents and commands. Run it once for each version of Matriarch and Java. It takes
about a minute on an idle host, and several on a busy one. It starts three agents and two empty PostgreSQL servers on the loopback
address, in a new directory under ${TMPDIR:-/tmp}, performs failovers, and then removes them. It does nothing if a valid cache exists.

  --force             rebuild the cache even if a valid one exists
  --without-postgres  run only a witness, which gives a less complete cache (the default if PostgreSQL is not installed)
  --where             only print the path of the cache

The cache is stored in MATRIARCH_CACHE_DIR (default: /var/cache/matriarch for root, ~/.cache/matriarch for other users).
Root builds it as the owner of that directory, and gives /var/cache/matriarch to postgres, as the service does.
TEXT
}

prepare() {
  local with_postgres=yes options=("$@") anew=
  while (($# > 0)); do
    case $1 in
      --force) anew=yes ;;
      --without-postgres) with_postgres=no ;;
      --where)
        printf '%s\n' "$cache"
        return 0
        ;;
      -h | --help)
        prepare_usage
        return 0
        ;;
      *)
        say "prepare: unknown option $1; try matriarch prepare --help"
        return 2
        ;;
    esac
    shift
  done
  # As the service does at its start. Root's training would work in directories of postgres.
  if [[ $EUID == 0 && -z $controller && ${cache%/*} == /var/cache/matriarch ]] && can_prepare postgres; then
    install -d -m 755 -o postgres -g "$(id -g postgres)" "${cache%/*}"
    controller=postgres
  fi
  if [[ -n $controller ]]; then
    prepare_as "$controller" "${options[@]}"
    return
  fi
  mkdir -p "${cache%/*}" 2>/dev/null || true
  if [[ ! -w ${cache%/*} ]]; then
    say "could not write to ${cache%/*}; set MATRIARCH_CACHE_DIR"
    return 1
  fi
  exec {prepare_lock}<"${cache%/*}"
  flock "$prepare_lock"
  [[ -z $anew ]] || rm -f "$cache" "$cache.verified"
  choose_cache
  if [[ -z $anew && -n $use_cache ]]; then
    say "the AOT cache is up to date: $use_cache"
    return 0
  fi
  train "$with_postgres"
}

can_prepare() { (as_user "$1" test -r "$jar" -a -x "$java/bin/java") 2>/dev/null; }

# prepare_as USER OPTION...
prepare_as() {
  if ! can_prepare "$1"; then
    say "user $1 controls ${cache%/*}, but cannot run this installation; set MATRIARCH_CACHE_DIR to a directory of root"
    return 1
  fi
  as_user "$1" env MATRIARCH_CACHE_DIR="$(realpath -ms -- "${cache%/*}")" MATRIARCH_JAVA_HOME="$java" \
    MATRIARCH_JAVA_OPTIONS="${MATRIARCH_JAVA_OPTIONS:-}" TMPDIR="${TMPDIR:-/tmp}" "$program" prepare "${@:2}" &
  # Ctrl-C does not reach another session.
  trap 'kill $!' INT TERM HUP
  wait $!
}

train() {
  local begin=$SECONDS config refusal
  training=$(mktemp -d "${cache%/*}/training.XXXXXX")
  trap end_training EXIT
  # shellcheck source=deploy/src/main/dist/libexec/rehearsal.sh
  source "$home/libexec/rehearsal.sh"
  if [[ $1 == yes ]] && can_rehearse; then
    make_rehearsal
    config=$folder/first.yml rest_port=${rest_port_of[first]}
    say "building the AOT cache with a temporary cluster in $folder; this takes a minute, or several on a busy host"
  else
    write_witness
    config=$training/witness.yml
    say 'building the AOT cache with a witness; this takes half a minute, or longer on a busy host'
  fi
  progress '1 of 4: starting an agent'
  "$java/bin/java" "${jvm_flags[@]}" -XX:AOTCacheOutput="$training/cache.aot" -jar "$jar" run "$config" \
    >"$training/log" 2>&1 </dev/null {prepare_lock}>&- &
  training_pid=$!
  [[ -z ${folder:-} ]] || { start_node second && start_node witness; }
  await_agent || training_failed 'the training agent did not respond'
  progress '2 of 4: exercising the agent'
  [[ -z ${folder:-} ]] || rehearse || say 'the temporary cluster did not finish a step in time, so the cache is less complete'
  exercise
  train_commands "$config"
  progress '3 of 4: stopping the agent and writing the cache'
  kill -TERM "$training_pid" 2>/dev/null || training_failed 'the training agent has exited'
  await_cache || training_failed 'the training agent did not stop'
  [[ -s $training/cache.aot ]] || training_failed 'the JVM wrote no cache'
  progress '4 of 4: verifying the cache'
  chmod 644 "$training/cache.aot"
  refusal=$(probe "$training/cache.aot") || training_failed "the JVM rejects the cache that it wrote: ${refusal%%$'\n'*}"
  mv -f "$training/cache.aot" "$cache"
  remember_verdict
  find "${cache%/*}" -maxdepth 1 -name '*.aot*' ! -name "${cache##*/}*" -mtime +7 -delete
  say "built $cache ($(($(stat -c %s "$cache") / 1048576)) MB) in $((SECONDS - begin)) s"
}

# Variables could lead the commands to a real cluster.
train_commands() {
  local cache=$cache.commands
  if (
    unset "${!PATRONI_@}"
    exec "$java/bin/java" "${jvm_flags[@]}" -XX:AOTCacheOutput="$training/commands.aot" -cp "$jar" dev.matriarch.app.CommandTraining -c "$1"
  ) >/dev/null 2>&1 </dev/null &&
    probe "$training/commands.aot" >/dev/null; then
    chmod 644 "$training/commands.aot"
    mv -f "$training/commands.aot" "$cache"
    remember_verdict
  else
    say 'could not build the AOT cache for commands, which also work without it'
  fi
}

# Uses begin of its caller.
progress() { say "$((SECONDS - begin)) s, $1"; }

end_training() {
  if [[ -n ${training_pid:-} ]] && kill -0 "$training_pid" 2>/dev/null; then
    kill -KILL "$training_pid" 2>/dev/null || true
  fi
  [[ -z ${folder:-} ]] || end_rehearsal
  rm -rf "$training"
}

training_failed() {
  say "could not build the AOT cache: $1. Agents also work without it. Last lines of the log:"
  grep -v '\[aot\]\|AOT' "$training/log" | tail -n 15 >&2 || true
  exit 1
}

# make_certificates DIRECTORY sets cluster_tls to a line for the cluster section. The keys are of the type that "init" creates.
make_certificates() {
  local key=(-config req.cnf -newkey ec -pkeyopt ec_paramgen_curve:P-256 -pkeyopt ec_param_enc:named_curve -nodes)
  cat >"$1/req.cnf" <<'TEXT'
[req]
distinguished_name = dn
[dn]
[ca]
basicConstraints = critical, CA:TRUE
subjectKeyIdentifier = hash
[member]
keyUsage = critical, digitalSignature
extendedKeyUsage = serverAuth, clientAuth
authorityKeyIdentifier = keyid
subjectAltName = IP:127.0.0.1, DNS:localhost
TEXT
  cluster_tls=
  if (
    cd "$1" &&
      openssl req -x509 "${key[@]}" -subj /CN=ca -extensions ca -days 365 -keyout ca.key -out ca.crt &&
      openssl req -new "${key[@]}" -subj /CN=member -keyout member.key -out member.csr &&
      openssl x509 -req -in member.csr -CA ca.crt -CAkey ca.key -set_serial 1 -extfile req.cnf -extensions member -days 365 -out member.crt
  ) >/dev/null 2>&1; then
    cluster_tls="tls: {certfile: '$1/member.crt', keyfile: '$1/member.key', cafile: '$1/ca.crt'}"
  else
    say 'could not create certificates, so the cache will not speed up TLS. Install openssl, and run matriarch prepare --force.'
  fi
}

write_witness() {
  make_certificates "$training"
  rest_port=$(free_port "$first_port")
  local cluster_port
  cluster_port=$(free_port $((rest_port + 1)))
  cat >"$training/witness.yml" <<YAML
scope: training
name: witness
restapi: {listen: '127.0.0.1:$rest_port', connect_address: '127.0.0.1:$rest_port'}
cluster:
  listen: 127.0.0.1:$cluster_port
  connect_address: 127.0.0.1:$cluster_port
  members: {witness: '127.0.0.1:$cluster_port'}
  data_dir: $training/state
  $cluster_tls
bootstrap: {dcs: {ttl: 5, loop_wait: 1}}
YAML
}

# A port is bound seconds after it was found free, so concurrent runs start at different ones.
first_port=$((28000 + $$ % 400 * 10))

# Prints the first port from $1 on that nobody listens to.
free_port() {
  local port=$1
  while (exec 3<>"/dev/tcp/127.0.0.1/$port") 2>/dev/null; do
    port=$((port + 1))
  done
  printf '%s\n' "$port"
}

# ask METHOD PATH [JSON] prints the answer of the agent's REST API.
ask() {
  local body=${3:+$3$'\n'} request
  (
    exec 3<>"/dev/tcp/127.0.0.1/$rest_port" || exit 1
    printf -v request '%s %s HTTP/1.0\r\n%bContent-Length: %d\r\n\r\n%s' "$1" "$2" "${body:+Content-Type: application/json\r\n}" "${#body}" "$body"
    # The shell's own output would send each line separately, unlike a load balancer.
    cat <<<"${request%$'\n'}" >&3
    timeout 30 cat <&3
  ) 2>/dev/null
}

await_agent() {
  local attempt
  for ((attempt = 0; attempt < 900; attempt++)); do
    kill -0 "$training_pid" 2>/dev/null || return 1
    [[ $(ask GET /liveness) == HTTP/* ]] && return 0
    sleep 0.2
  done
  return 1
}

exercise() {
  local path
  for path in /patroni /cluster /config /history /metrics /primary /replica /health /readiness; do
    ask GET "$path" >/dev/null || true
  done
  ask OPTIONS '/primary?drain=true' >/dev/null || true
}

# The JVM writes the cache when the agent has stopped, for minutes where many others want the processors.
await_cache() {
  local attempt
  for ((attempt = 0; attempt < 3000; attempt++)); do
    kill -0 "$training_pid" 2>/dev/null || return 0
    sleep 0.2
  done
  return 1
}
