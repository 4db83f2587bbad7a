# shellcheck shell=bash
# Sourced by trial: Gitea and Miniflux as services on the client host, each with a user who creates items through its API.
# shellcheck disable=SC2154
readonly gitea_password=password-of-gitea user_login=alice:looking-glass
declare -rA items_url=([gitea]=http://127.0.0.1:3000/api/v1/orgs [miniflux]=http://127.0.0.1:8080/v1/categories)
declare -rA item_field=([gitea]=username [miniflux]=title)
# The sizes of the pools between two requests.
declare -rA connections=([writer]=1 [gitea]=2 [miniflux]=1)
declare -A token_header=()

# Before the boot. The programs know their paths.
share_applications() {
  local directory
  for directory in "${gitea%/bin/*}" "${miniflux%/*}"; do mount --bind --mkdir -o ro "$directory" "$work/client/root$directory"; done
}

api() { on client curl --silent --max-time 60 --header 'Content-Type: application/json' "$@"; }

# start_gitea URL: it takes no connection string, so its file has the parts of the printed one.
start_gitea() {
  local home=/var/lib/gitea run
  [[ $1 =~ ^[a-z]+://([^@]+)@([^/]+)/(.+)$ ]] || die "dsn has printed no URL: $1"
  on client useradd --system --create-home --home-dir $home gitea
  run=(runuser -u gitea -- env "GITEA_WORK_DIR=$home" "$gitea" --config "$home/app.ini")
  on client runuser -u gitea -- tee $home/app.ini >/dev/null <<INI
[database]
DB_TYPE = postgres
HOST = ${BASH_REMATCH[2]}
NAME = ${BASH_REMATCH[3]}
USER = ${BASH_REMATCH[1]}
PASSWD = $gitea_password
SSL_MODE = verify-full
MAX_IDLE_CONNS = ${connections[gitea]}
[server]
HTTP_ADDR = 127.0.0.1
DISABLE_SSH = true
OFFLINE_MODE = true
[api]
MAX_RESPONSE_ITEMS = 100000
[security]
INSTALL_LOCK = true
[cron.update_checker]
ENABLED = false
INI
  expect 'Gitea creates its tables' on client "${run[@]}" migrate
  expect 'and its user' on client "${run[@]}" admin user create --admin --username "${user_login%:*}" --password "${user_login#*:}" --email alice@example.org
  token_header[gitea]="Authorization: token $(on client "${run[@]}" admin user generate-access-token --username "${user_login%:*}" --scopes all --raw)"
  on client systemd-run --quiet --unit gitea "${run[@]}" web
}

# start_miniflux STRING
start_miniflux() {
  printf '%s\n' "DATABASE_URL=$1" "PGPASSWORD=$app_password" "DATABASE_MIN_CONNS=${connections[miniflux]}" LISTEN_ADDR=127.0.0.1:8080 \
    RUN_MIGRATIONS=1 CREATE_ADMIN=1 "ADMIN_USERNAME=${user_login%:*}" "ADMIN_PASSWORD=${user_login#*:}" >"$work/client/root/etc/miniflux.env"
  on client systemd-run --quiet --unit miniflux --uid nobody --property EnvironmentFile=/etc/miniflux.env "$miniflux"
  await 60 api --fail --output /dev/null --user "$user_login" "${items_url[miniflux]}"
  token_header[miniflux]="X-Auth-Token: $(api --user "$user_login" --data '{"description": "user"}' http://127.0.0.1:8080/v1/api-keys | jq -r .token)"
}

list_items() { api --fail --header "${token_header[$1]}" "${items_url[$1]}?limit=100000"; }

# Prints each item's name with the status of its request.
create_items() {
  local number
  for ((number = 1; ; number++)); do
    api --header "${token_header[$1]}" --data "{\"${item_field[$1]}\": \"item$number\"}" --output /dev/null \
      --write-out "item$number %{http_code} $EPOCHSECONDS\n" "${items_url[$1]}" || true
    sleep 0.3
  done
}

created_items() { awk '$2 == 201 { print $1 }' "$logs/$1.requests"; }
has_more_items() { (($(created_items "$1" | wc -l) > $2)); }
await_item() { await 120 has_more_items "$1" "$(created_items "$1" | wc -l)"; }

# start_applications URL STRING: for Gitea and Miniflux.
start_applications() {
  local name
  step 'starting Gitea and Miniflux'
  start_gitea "$1"
  start_miniflux "$2"
  for name in "${!items_url[@]}"; do
    await 120 list_items "$name" >/dev/null
    : >"$logs/$name.requests"
    create_items "$name" >>"$logs/$name.requests" &
    await_item "$name"
  done
}

expect_no_lost_write() {
  local name created
  expect_no_lost_row
  for name in "${!items_url[@]}"; do
    await_item "$name"
    created=$(created_items "$name" | sort)
    expect "$name has all its $(wc -l <<<"$created") acknowledged items" \
      same '' "$(comm -13 <(list_items "$name" | jq -r ".[].${item_field[$name]}" | sort) - <<<"$created")"
  done
}

# errors_of CLIENT: so far. The writer begins another session after each error, also after a refused connection.
errors_of() {
  case $1 in
    writer) echo $(($(tail -n 1 "$logs/acknowledged" | cut -d ' ' -f 1) / 1000000 - 1)) ;;
    *) awk '$2 != 201 { n++ } END { print n + 0 }' "$logs/$1.requests" ;;
  esac
}
haproxy_reloads() { journal client -u haproxy | awk '/systemd.*Reloaded/ { n++ } END { print n + 0 }'; }

# while_they_write SWITCHOVERS RELOADS COMMAND...: the command causes exactly these, and each costs a connection at most one error.
while_they_write() {
  local name errors timeline reloads
  local -A before
  timeline=$(leader_timeline) reloads=$(haproxy_reloads)
  for name in "${!connections[@]}"; do before[$name]=$(errors_of "$name"); done
  "${@:3}"
  expect_no_lost_write
  expect "switchovers: $1, reloads of HAProxy: $2" same "$1 $2" "$(($(leader_timeline) - timeline)) $(($(haproxy_reloads) - reloads))"
  for name in "${!connections[@]}"; do
    errors=$(($(errors_of "$name") - before[$name]))
    expect "$name has at most one error for each of these and of its ${connections[$name]} connections: $errors" \
      test "$errors" -le $((($1 + $2) * connections[$name]))
  done
}
