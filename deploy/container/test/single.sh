# shellcheck shell=bash
# Sourced by trial: the parts with one member.
: "${work:?}" "${logs:?}"
readonly odd_password="it's: \$x #\\ \"1\"" odd_database='my "shop"'

# define_solo [JQ_FILTER]: a member that is configured by variables.
define_solo() {
  mkdir -p "$work"/{scripts,local}
  (umask 077 && echo "$odd_password" >"$work/password")
  jq -n --arg work "$work" --arg database "$odd_database" '{image: "matriarch", hostname: "solo",
    environment: {PATRONI_CLUSTER_MEMBERS: "solo", PATRONI_CLUSTER_TRUSTED_NETWORK: "true",
      PATRONI_REPLICATION_PASSWORD: "one", PATRONI_RESTAPI_PASSWORD: "two", POSTGRES_USER: "owner",
      POSTGRES_PASSWORD_FILE: "/run/secrets/password", POSTGRES_DB: $database, POSTGRES_INITDB_ARGS: "--wal-segsize \"4\""},
    volumes: [{source: "solo", target: "/var/lib/postgresql"}, {source: "\($work)/password", target: "/run/secrets/password"},
      {source: "\($work)/scripts", target: "/docker-entrypoint-initdb.d"}, {source: "\($work)/local", target: "/etc/matriarch"}]}' |
    jq "${1:-.}" | define solo
}

# refuses JQ_FILTER MESSAGE
refuses() {
  define_solo ".volumes[0].source = \"refused\" | $1"
  create solo
  remove solo 1
  expect "$2" has_logged solo "$2"
}

check_refusals() {
  local before_18='.Volumes = {"/var/lib/postgresql/data": {}} | .environment.PG_MAJOR = "17"'
  step 'starting containers that must exit'
  refuses 'del(.environment)' 'set PATRONI_CLUSTER_MEMBERS'
  refuses 'del(.environment.POSTGRES_PASSWORD_FILE)' 'has no password'
  refuses 'del(.environment.PATRONI_RESTAPI_PASSWORD)' 'restapi.authentication'
  refuses '.environment.POSTGRES_PASSWORD = "x"' 'both POSTGRES_PASSWORD and POSTGRES_PASSWORD_FILE'
  refuses '.command = ["postgres", "-c", "work_mem=1GB"]' 'the agent starts PostgreSQL'
  refuses '.volumes[0].target += "/data"' 'the volume at /var/lib/postgresql/data is not used'
  refuses 'del(.volumes[0])' 'is not on a named volume'
  refuses "$before_18"' | .volumes[0].target += "/data"' 'is not on a named volume'
  refuses "$before_18"' | .environment.PGDATA = "/var/lib/postgresql/data" | .volumes += [{source: "data", target: .environment.PGDATA}]' \
    'is a mount point'
  install -D /dev/null "$work/volumes/used/_data/18/docker/PG_VERSION"
  refuses '.volumes[0].source = "used"' 'contains a database'
  chmod 700 "$work/local"
  refuses . 'chmod -R g+rX'
  chmod 755 "$work/local"
  expect 'nothing was written to the volume' prints '' find "$work/volumes/refused" -type f
  refuses "$before_18"' | .volumes[0].source = "unbound" | .environment.PATRONI_CLUSTER_LISTEN = "10.0.0.250:7400"' 'could not start the agent'
}

solo_sql() { inside client env PGPASSWORD="$odd_password" psql -XqAt -h solo -U owner -d "$odd_database" -c "$1"; }
agent_of() { processes "$1" -x java; }
postmaster_of() { processes "$1" -o -x postgres; }

check_scripts() {
  step 'bootstrapping with a script that fails'
  define_solo
  echo 'CREATE TABLE t AS SELECT 1 AS n' >"$work/scripts/1 table.sql"
  echo 'INSERT INTO t VALUES (2)' | gzip >"$work/scripts/2.sql.gz"
  echo 'docker_process_sql -c "INSERT INTO t VALUES (3)"' >"$work/scripts/3.sh"
  echo 'SELECT misspelled; SELECT 1' >"$work/scripts/4.sql"
  echo 'postgresql: {parameters: {work_mem: 7MB}}' >"$work/local/local.yml"
  create solo
  await has_logged solo 'the command exited with status 3'
  expect 'there is no primary' not is solo primary
  echo 'INSERT INTO t VALUES (4)' >"$work/scripts/4.sql"
  await is solo primary
  expect 'after the correction, each script has run once' prints '{1,2,3,4}' solo_sql 'SELECT array_agg(n) FROM t'
  expect 'POSTGRES_INITDB_ARGS applies' prints 4MB solo_sql 'SHOW wal_segment_size'
  expect "the image's locale applies" prints en_US.utf8 solo_sql 'SELECT DISTINCT datcollate FROM pg_database'
  expect 'messages are not translated' prints C solo_sql 'SHOW lc_messages'
  expect 'local.yml applies' prints 7MB solo_sql 'SHOW work_mem'
}

check_supervision() {
  local postmaster
  postmaster=$(postmaster_of solo)
  expect 'PostgreSQL has inherited no password' not grep -a PASSWORD "/proc/$postmaster/environ"
  expect 'without a pgbouncer.ini, no PgBouncer runs' not processes solo -x pgbouncer
  expect 'no process runs as root' not processes solo -u 0
  expect 'the agent uses the AOT cache' grep -q '\.aot$' "/proc/$(agent_of solo)/maps"
  expect 'the container is healthy' is_healthy solo
  step 'killing the agent of a paused cluster'
  run inside solo matriarch pause --wait
  kill -KILL "$(agent_of solo)"
  await has_logged solo 'restarting it'
  await is solo primary
  expect 'PostgreSQL has kept running' prints "$postmaster" postmaster_of solo
  run inside solo sh -c 'sleep 0.2 &'
  await not processes solo -n -x -r Z,S -u 0 sleep
  say '  ok: an orphan is reaped'
  echo 'postgresql: {parameters: {work_mem: 8MB}}' >"$work/local/local.yml"
  signal solo HUP
  await prints 8MB solo_sql 'SHOW work_mem'
  say '  ok: SIGHUP reloads the configuration'
  signal solo INT
  remove solo 0
  expect "SIGINT stops PostgreSQL cleanly, and the container's log shows it" has_stopped_cleanly solo
  define_solo '.command = ["matriarch", "recover-majority", "--show"]'
  create solo
  remove solo 0
  expect 'a command for a stopped agent finds its files' has_logged solo solo
}

has_stopped_cleanly() { sed -n '/because the container is stopping/,$p' "$logs/$1.log" | grep 'database system is shut down'; }

check_own_host() {
  local folder=$work/projects/hosts/node1
  step "starting a host's own compose.yaml, with HTTPS"
  init_project hosts 10.0.0.200
  sed -i 's|^restapi:|ctl: {cacert: /etc/matriarch/ca.crt}\n&\n  certfile: /etc/matriarch/member.crt\n  keyfile: /etc/matriarch/member.key|' "$folder/matriarch.yml"
  load_project "$folder/compose.yaml"
  create node1 10.0.0.200
  expect 'the container is not healthy at first' not is_healthy node1
  await is_healthy node1
  expect 'the agent has the capabilities for its priority' grep -E 'CapAmb:\s0*804000' "/proc/$(agent_of node1)/status"
  expect 'PostgreSQL has none' grep -E 'CapEff:\s0*$' "/proc/$(postmaster_of node1)/status"
  expect 'no PgBouncer runs' not processes node1 -x pgbouncer
  expect 'doctor finds no error' inside node1 matriarch doctor
  stop node1
}

check_single() {
  check_scripts
  check_supervision
  check_own_host
}
