# shellcheck shell=bash
# Sourced by libexec/demo: how clients reach the cluster. Uses folder, nodes, pgbouncer, say, die, demo-setup.sh and demo-pgbouncer.sh.
# shellcheck disable=SC2154

readonly patience_seconds=180

# await_that DESCRIPTION COMMAND...
await_that() {
  local deadline=$((SECONDS + patience_seconds))
  until "${@:2}" 2>"$folder/last-error.log"; do
    ((SECONDS < deadline)) || die "timed out waiting for $1. $(<"$folder/last-error.log")"
    sleep 0.2
  done
}

# Sets route to direct, to pooled on request, or without HAProxy to list (the driver finds the primary).
choose_route() {
  route=direct
  if ! haproxy -v &>/dev/null; then
    [[ -z $pgbouncer ]] || die 'haproxy is not installed' 2
    say 'warning: HAProxy is not installed. Clients use a list of the members instead.'
    route=list
  elif [[ -n $pgbouncer ]]; then
    has_usable_pgbouncer || die 'PgBouncer 1.18 or later is not installed' 2
    route=pooled
  fi
}

# Runs before the agents start.
prepare_route() {
  note_ports_in_use
  remove_pgbouncers
  [[ $route != pooled ]] || add_pgbouncers
}

# Runs after they have started, because the cluster itself prints HAProxy's configuration and the connection string.
open_route() {
  local database=()
  set_property route "$route"
  [[ $route == list ]] || start_haproxy
  if [[ $route == pooled ]]; then
    await_that 'the leader' "$folder/matriarch" edit-config --force --quiet --set 'pgbouncer.databases={demo_pgbench: ""}' >/dev/null
    database=(--dbname demo_pgbench)
  fi
  await_that 'the addresses of all members' save_dsn libpq "${database[@]}"
  write_clients
}

# The members know each other's addresses only a moment after their start.
read_haproxy() {
  local node options=()
  [[ $route != pooled ]] || options=(--pgbouncer 6432)
  printed_haproxy=$("$folder/matriarch" print-config haproxy "${options[@]}") || return
  for node in "${nodes[@]}"; do [[ $printed_haproxy == *"server $node "* ]] || return; done
}

# Any outgoing connection can have one of the demo's ports for a while, so HAProxy's own attempt is the only reliable test.
start_haproxy() {
  local printed_haproxy port refused=' '
  await_that 'the addresses of all members' read_haproxy
  until write_haproxy && run_haproxy; do
    port=$(sed -n 's/.*cannot bind socket.*:\([0-9]*\)\].*/\1/p' "$folder/haproxy.log" | tail -n 1)
    [[ -n $port && $refused != *" $port "* ]] || die "could not start HAProxy: $(tail -n 5 "$folder/haproxy.log")"
    refused+="$port " taken+="$port "
  done
  for port in 5000 5001 5002 5003; do
    [[ ${port_of[$port]:-$port} == "$port" ]] || say "port $port is in use; use port ${port_of[$port]} instead"
  done
  set_property port.direct "${port_of[5000]}"
  set_property port.read "${port_of[5003]}"
}

# Each of HAProxy's ports becomes one of the demo, and a port for clients also keeps its usual number if that is free. Sets port_of.
write_haproxy() {
  # Only Debian's and Red Hat's packages create the user haproxy.
  local node usual key next addresses edits=(-e '/^ *\(user\|group\) haproxy$/d')
  local -A name_of=([5000]=primary [5001]=replicas [5002]=pgbouncer [5003]=read [7000]=stats)
  local -A first_of=([5000]=54320 [5001]=54321 [5002]=54323 [5003]=54324 [7000]=54322)
  declare -gA port_of=()
  while read -r usual; do
    key=haproxy.${name_of[$usual]:-$usual}
    next=$(demo_property "$key")
    if [[ -z $next ]] || is_in_use "$next"; then take_port "${first_of[$usual]:-54325}"; fi
    set_property "$key" "$next"
    port_of[$usual]=$next addresses=127.0.0.1:$next
    if [[ $usual == 500? ]] && ! is_in_use "$usual"; then
      port_of[$usual]=$usual addresses+=,127.0.0.1:$usual
    fi
    edits+=(-e "s/^\( *bind\) [^ ]*:$usual\b/\1 $addresses/" -e "s/ port $usual\b/ port $next/")
  done < <(sed -n 's/^ *bind [^ ]*:\([0-9]*\).*/\1/p' <<<"$printed_haproxy")
  if [[ $route == pooled ]]; then
    for node in "${nodes[@]}"; do edits+=(-e "/server $node /s/:6432\b/:${pgbouncer_port_of[$node]}/"); done
  fi
  sed "${edits[@]}" <<<"$printed_haproxy" >"$folder/haproxy.cfg"
}

is_in_use() { [[ $refused == *" $1 "* || -n $(ss -Hltn "sport = :$1") ]]; }

# HAProxy answers only when it has bound all its ports.
run_haproxy() {
  setsid haproxy -db -f "$folder/haproxy.cfg" >"$folder/haproxy.log" 2>&1 </dev/null &
  printf '%s\n' "$!" >"$folder/haproxy.pid"
  until (exec 3<>"/dev/tcp/127.0.0.1/$(demo_property haproxy.stats)" && printf 'OPTIONS / HTTP/1.0\r\n\r\n' >&3 && read -rt 10 -u 3) 2>/dev/null; do
    kill -0 "$!" 2>/dev/null || return
    sleep 0.1
  done
}

# save_dsn DRIVER [OPTION...]: sets the property dsn.DRIVER to what "matriarch dsn" prints for the route.
save_dsn() {
  local text usual=5000
  if [[ $route == list ]]; then
    text=$("$folder/matriarch" dsn --for "$@" --route host-list) && [[ $text == *127.0.0.1*127.0.0.1*127.0.0.1* ]] || return
  else
    [[ $route != pooled ]] || usual=5002
    text=$("$folder/matriarch" dsn --for "$@" --route "$route") || return
    text=${text/$usual/${port_of[$usual]}}
  fi
  set_property "dsn.$1" "$text"
}

# psql is for administration, and never uses PgBouncer. pgbench logs in as an ordinary role, as an application does.
write_clients() {
  local node pgbench hosts=127.0.0.1 ports attributes=any
  if [[ $route == list ]]; then
    hosts=127.0.0.1,127.0.0.1,127.0.0.1 attributes=read-write
    ports=$(for node in "${nodes[@]}"; do demo_property "$node.postgres"; done | paste -sd ,)
  else
    ports=${port_of[5000]}
  fi
  write_tool psql <<TOOL
PGPASSFILE=$folder/pgpass PGTARGETSESSIONATTRS=$attributes exec psql -h $hosts -p $ports -U postgres "\$@"
TOOL
  pgbench=$(sed -n 's/^ *bin_dir: //p' "$folder/node1.yml")/pgbench
  grep -q :demo_pgbench: "$folder/pgpass" || echo "127.0.0.1:*:*:demo_pgbench:$(random_password)" >>"$folder/pgpass"
  write_tool pgbench <<TOOL
export PGPASSFILE=$folder/pgpass PGUSER=demo_pgbench PGDATABASE=demo_pgbench
dsn='$(demo_property dsn.libpq)'
if [[ ! -e $folder/has-tables ]]; then
  echo 'creating the role "demo_pgbench", its database and the tables of pgbench' >&2
  $folder/psql -Xq -d postgres -v ON_ERROR_STOP=1 <<SQL
SELECT 'CREATE ROLE demo_pgbench' WHERE to_regrole('demo_pgbench') IS NULL \\gexec
SET password_encryption = 'scram-sha-256';
ALTER ROLE demo_pgbench LOGIN PASSWORD '\$(sed -n 's/.*:demo_pgbench://p' "\$PGPASSFILE")';
SELECT 'CREATE DATABASE demo_pgbench OWNER demo_pgbench' WHERE NOT EXISTS (SELECT FROM pg_database WHERE datname = 'demo_pgbench') \\gexec
SQL
  output=\$($pgbench --initialize --quiet 'host=$hosts port=$ports target_session_attrs=$attributes' 2>&1) || { echo "\$output" >&2; exit 1; }
  touch $folder/has-tables
fi
((\$# > 0)) || set -- --client=4 --time=30 --progress=1
exec $pgbench "\$@" "\$dsn"
TOOL
}
