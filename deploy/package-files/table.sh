# shellcheck shell=bash
# Sourced by trial: gets a dropped table back with the commands of docs/operation/restore.md, while a client writes.
# shellcheck disable=SC2154
readonly table_page=operation/restore.md orders_digest="SELECT count(*), md5(string_agg(orders::text, '' ORDER BY id)) FROM orders"

as_application() { ask "${dsn[direct]}" "$1"; }

# The table is younger than the backup, so all of it comes from the WAL archive.
drop_table() {
  as_application 'CREATE TABLE orders (id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY, item text NOT NULL)'
  as_application 'INSERT INTO orders (item) SELECT md5(n::text) FROM generate_series(1, 10000) AS n'
  as_application "$orders_digest" >"$work/orders"
  as_application 'DROP TABLE orders'
}

# type_and_keep HOST COMMAND
type_and_keep() { type_on "$@" 2>&1 | tee "$work/output" >&2; }

# kept_commands START: the commands in the last output that begin like this.
kept_commands() { sed -n "s/^      \($1.*\)/\1/p" "$work/output" | grep . || die "the output has no command $1"; }

get_table_back() {
  local from host schema lines line
  step 'loading the dropped table back'
  from=$(now_ms)
  type_and_keep node2 "$(printed $table_page 'matriarch restore --list-drops')"
  line=$(kept_commands 'matriarch restore')
  type_and_keep node2 "$line"
  host=$(sed -n 's/.*run as root on \(.*\):$/\1/p' "$work/output")
  host=$(host_of "$host")
  expect 'a standby has done the work' not same "$host" "$(leader)"
  schema=$(grep -m 1 -o 'restored_[0-9_]*' "$work/output")
  mapfile -t lines < <(kept_commands 'runuser ' && kept_commands 'rm ')
  for line in "${lines[@]}"; do type_on "$host" "$line"; done
  line="$(printed $table_page 'ALTER TABLE') $(printed $table_page 'DROP SCHEMA [a-z0-9_]*;')"
  on "$(leader)" runuser -u postgres -- psql -Xq -v ON_ERROR_STOP=1 -d app -c "${line//restored_????????_??????/$schema}"
  expect 'the application reads all rows of the table' same "$(as_application "$orders_digest")" "$(<"$work/orders")"
  expect 'its sequence continues' same "$(as_application "INSERT INTO orders (item) VALUES ('') RETURNING id > 10000")" t
  expect 'neither the copy nor the dump is left' not grep . <(find "$work/$host/root$data".* -path '*.restore-dump*' -o -path '*.dumps/*')
  expect_no_lost_row
  say "  the longest gap between two rows was $(longest_gap "$from") ms"
}
