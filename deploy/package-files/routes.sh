# shellcheck shell=bash
# Sourced by trial: the application's routes through HAProxy on the host "client", with the strings and the advice that matriarch prints.
# shellcheck disable=SC2154
routes=()
declare -A dsn=()

# as_app STRING PROGRAM ARGUMENT...: without privileges, and with no setting but the login.
as_app() {
  on client setpriv --reuid nobody --regid nogroup --clear-groups \
    env HOME=/nonexistent PGUSER=app PGPASSWORD="$app_password" "$pg_bin/$2" "${@:3}" "$1"
}
ask() { as_app "$1" psql -XqAt -v ON_ERROR_STOP=1 -c "$2"; }
says() { [[ $(ask "${dsn[$1]}" "$2" 2>>"$logs/client.log") == "$3" ]]; }

await_routes() {
  [[ $has_pgbouncer == no ]] || await 60 says pooled 'SELECT pg_is_in_recovery()' f
  await 60 says direct 'SELECT pg_is_in_recovery()' f
  await 60 says read 'SELECT pg_is_in_recovery()' t
}

# Runs the manual's dsn command for each route. The strings are not printed again when the members change.
read_strings() {
  local route command
  routes=(direct read)
  [[ $has_pgbouncer == no ]] || routes+=(pooled)
  command=$(printed getting-started/production.md 'matriarch dsn')
  for route in "${routes[@]}"; do
    type_on node2 "${command/direct/$route}"
    dsn[$route]=$(in_home node2 "${command/direct/$route}" 2>/dev/null)
  done
  await_routes
}

set_up_haproxy() {
  run_tutorial 3
  read_strings
}

rejects_other_ca() { { ask "$1 sslrootcert=/tmp/other-ca.crt" 'SELECT 1' 2>&1 || true; } | grep 'certificate verify failed'; }

expect_verified_routes() {
  local route
  in_home client 'openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=other -keyout other-ca.key -out /tmp/other-ca.crt' \
    2>>"$logs/commands.log"
  for route in "${routes[@]}"; do
    expect "on the $route route, a client with another CA refuses the server" rejects_other_ca "${dsn[$route]}"
    expect "the $route route requires TLS" not ask "${dsn[$route]} sslmode=disable" 'SELECT 1'
  done
}

expect_current_haproxy() {
  expect 'HAProxy has the file that print-config prints' diff <(on node1 matriarch print-config haproxy) "$work/client/root/etc/haproxy/haproxy.cfg"
}

# reload_haproxy HOST COMMAND...: a reload ends the sessions, so the load pauses until the old process has exited.
reload_haproxy() {
  local line worker running=${#loads[@]}
  worker=$(on client pgrep --newest -x haproxy)
  ((running == 0)) || stop_load
  for line in "${@:2}"; do type_on "$1" "$line"; done
  await 60 on client test ! -e "/proc/$worker"
  ((running == 0)) || start_load "${load_strings[@]}"
}

# update_haproxy HOST: types the commands that the last kept output advises.
update_haproxy() {
  local lines
  kept_commands '[a-z].*HAPROXY_HOST' >"$work/advice"
  mapfile -t lines < <(sed "s/HAPROXY_HOST/${address[client]}/; s/ ADDRESS / 127.0.0.1 /; s/ && /\n/g" "$work/advice")
  reload_haproxy "$1" "${lines[@]}"
}

# PostgreSQL sees the address of the PgBouncer that a session uses.
await_pooler_of() { await 60 says pooled 'SELECT inet_client_addr()' "${address[$1]}"; }

# hold_session ROUTE: one session until the load ends. psql fails if it loses the connection.
hold_session() {
  until [[ -e $work/enough ]]; do echo 'SELECT 1;' && sleep 1; done |
    as_app "${dsn[$1]}" psql -XqAt -v ON_ERROR_STOP=1 >/dev/null 2>>"$logs/pgbench.log"
}

hold_sessions() {
  local route
  for route in "${routes[@]}"; do
    hold_session "$route" &
    loads+=($!)
  done
}
