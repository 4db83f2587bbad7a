# shellcheck shell=bash
# Sourced by trial: records the packets on the hosts' private switch, and searches them for secrets and rows.
# shellcheck disable=SC2154
readonly packets=$work/packets secrets=$work/secrets row_text=text-of-every-row app_password=password-of-the-app
capture=''

start_capture() {
  : >"$packets.log"
  "$tcpdump" -n -Z root -i switch -B 262144 -U -w "$packets" 2>"$packets.log" &
  capture=$!
  await 60 grep -q listening "$packets.log"
}

# tcpdump discards what it has not read yet, so wait for a last packet.
stop_capture() {
  on client bash -c "echo end-of-capture >/dev/udp/${address[${nodes[0]}]}/9"
  await 60 grep -q end-of-capture "$packets"
  kill "$capture"
  wait "$capture"
  expect 'the capture is complete' grep -x '0 packets dropped by kernel' "$packets.log"
}

# Prints each line, and the part of its Base64 form that does not depend on the adjacent bytes, at all three offsets.
with_base64() {
  local text offset part
  while read -r text; do
    echo "$text"
    for offset in 0 1 2; do
      part=${text:offset}
      printf %s "${part:0:${#part}/3*3}" | base64 -w 0
      echo
    done
  done
}

# Prints the lines of standard input that the capture contains.
captured() { LC_ALL=C grep -aoFf <(with_base64) "$packets" | sort -u | grep .; }

# Call this after each rotation, so that old and new passwords are searched for.
note_passwords() {
  local account
  for account in superuser replication rewind restapi pgbouncer; do on node1 matriarch password show "$account"; done >>"$secrets"
}

note_generated_secrets() { sed -n "s/^ *password: '\?\(\w*\).*/\1/p; s/^repo1-cipher-pass=//p" < <(find "$written" -type f -exec cat {} +) >>"$secrets"; }

has_member_traffic() {
  [[ -n $("$tcpdump" -n -Z root -r "$packets" -c 1 "tcp port $1 and greater 200 and not host ${address[client]}") ]]
}

expect_nothing_readable() {
  local port count
  count=$(sort -u "$secrets" | wc -l)
  stop_capture
  for port in 5432 7400 8008; do expect "the capture has the members' traffic on port $port" has_member_traffic "$port"; done
  expect "its $(du -m "$packets" | cut -f 1) MB have none of $count passwords" not captured <"$secrets"
  expect "nor the application's password, a verifier or a key" not captured < <(printf '%s\n' "$app_password" 'SCRAM-SHA-256$' 'PRIVATE KEY-----')
  expect 'nor a row' not captured <<<"$row_text"
  expect_search_to_work
}

# Sends a login and a piece of real WAL without TLS.
expect_search_to_work() {
  local from=${nodes[0]} url=http://${address[${nodes[1]}]}:8008/config rest_password
  rest_password=$(on "$from" matriarch password show restapi)
  in_home "$from" "cat $data/pg_wal/0* | LC_ALL=C grep -aoP -m 1 '.{0,40}$row_text' | head -c 1000 >wal"
  start_capture
  expect 'a login without TLS is refused' \
    same 403 "$(on "$from" curl -s -m 10 -o /dev/null -w '%{http_code}' -u "admin:$rest_password" -X PATCH --data-binary @/root/wal "$url")"
  stop_capture
  expect 'the search finds the password in that request' captured <"$secrets"
  expect 'the search finds the row in its WAL' captured <<<"$row_text"
}
