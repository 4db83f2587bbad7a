# shellcheck shell=bash
# Sourced by trial: what a member's folder and an operator's certificate give access to, and the renewal of certificates.
# shellcheck disable=SC2154
readonly as_operator='-c main/alice.operator/matriarch.yml'

# folder_password HOST USER: from the folder /root/HOST.
folder_password() {
  on "$1" python3 -c 'import re, sys; print(re.search(r"username: %s\s+password: \W?(\w+)" % sys.argv[2], open(sys.argv[1]).read())[1])' \
    "/root/$1/matriarch.yml" "$2"
}

# With TLS 1.3 the handshake succeeds for the client, and the server then closes a connection that it rejects.
keeps_connection() {
  in_home "$1" "timeout 3 openssl s_client -quiet -cert $1/member.crt -key $1/member.key -CAfile $1/ca.crt -connect $2:7400; ((\$? == 124))"
}

# accesses HOST MEMBER: prints the ports and logins at which MEMBER accepts the folder on HOST.
accesses() {
  local ip=${address[$2]} user secret route
  local config="curl -sSf -m 10 -o /dev/null --cacert $1/ca.crt https://$ip:8008/config"
  ! keeps_connection "$1" "$ip" >&2 || echo 7400
  ! in_home "$1" "$config -u admin:$(folder_password "$1" admin)" || echo 8008:admin
  ! in_home "$1" "$config --cert $1/member.crt --key $1/member.key" || echo 8008:certificate
  for user in postgres replicator rewinder pgbouncer_lookup; do
    secret=$(folder_password "$1" "$user")
    for route in 5432/postgres '5432/?replication=true' 6432/postgres 6432/pgbouncer; do
      ! on "$1" env PGPASSWORD="$secret" PGCONNECT_TIMEOUT=10 \
        "$pg_bin/psql" -Xwq -c '\q' "postgresql://$user@$ip:$route" || echo "${route%/*}:$user"
    done | uniq
  done
} 2>>"$logs/access.log"

# expect_accesses HOST LIST: at each of the other members.
expect_accesses() {
  local node
  local -A probes=()
  for node in "${nodes[@]}"; do
    [[ $node != "$1" ]] || continue
    accesses "$1" "$node" | xargs >"$work/accesses.$node" &
    probes[$node]=$!
  done
  for node in "${!probes[@]}"; do
    wait "${probes[$node]}"
    expect "at $node, the folder of $1 opens ${2:-nothing}" diff - "$work/accesses.$node" <<<"$2"
  done
}

# remove_with_rotation HOST: its folder must have the current passwords.
remove_with_rotation() {
  expect_accesses "$1" '7400 8008:admin 5432:postgres 5432:replicator 5432:rewinder 5432:pgbouncer_lookup'
  remove_member "$1" node1 --rotate-passwords
  note_passwords
  expect_accesses "$1" ''
}

# audited PATTERN: in the journal of any member.
audited() {
  local node
  for node in "${nodes[@]}"; do journal "$node" -u matriarch; done | grep -E -- "$1"
}

# serves_certificate HOST SECONDS: on all ports, and none of them is valid for longer than this.
serves_certificate() {
  local port
  for port in 7400 8008 {5432,6432}' -starttls postgres'; do
    [[ $(in_home client "openssl s_client -CAfile ca.crt -verify_return_error -connect ${address[$1]}:$port </dev/null |
      openssl x509 -noout -checkend $2" 2>>"$logs/access.log") == 'Certificate will expire' ]] || return 1
  done
}

# renew_from_client HOST: while that member is stopped.
renew_from_client() {
  local node limit=$((501 * 86400))
  step "renewing the certificates from the client, while $1 is away"
  type_on client 'apt-get install -y ./matriarch_*.deb'
  mv "$written" "$work/client/root/root/"
  expect 'the first certificates are valid for longer' not serves_certificate "$1" "$limit"
  on "$1" systemctl stop matriarch
  type_on client "$(printed production/tls.md 'matriarch certificate renew main --online') --days 500"
  on "$1" systemctl start matriarch
  for node in "${nodes[@]}"; do await 120 serves_certificate "$node" "$limit"; done
  say '  ok: all members serve a new certificate on all ports'
  await_production
}

operator_status() {
  in_home client "cd main/alice.operator && curl -s -m 10 -o /dev/null -w '%{http_code}' --cacert ca.crt --cert operator.crt --key operator.key \
    https://${address[$1]}:8008/config"
}
refuses_operator() { [[ $(operator_status "$1") == 40[13] ]]; }

check_operator() {
  local node
  step "using and revoking an operator's certificate"
  type_on client "$(printed production/tls.md 'matriarch certificate add main --operator')"
  type_on client "matriarch edit-config --force -p work_mem=5MB $as_operator"
  expect 'the audit names the operator and the result' audited '/config .*alice.* 200'
  for node in "${nodes[@]}"; do expect "$node accepts the certificate" same 200 "$(operator_status "$node")"; done
  type_on node1 'matriarch certificate revoke --operator alice'
  for node in "${nodes[@]}"; do await 10 refuses_operator "$node"; done
  expect 'the operator can no longer change anything' not in_home client "matriarch pause $as_operator"
  expect 'the audit has the refusal' audited 'result: 403 .*alice is revoked'
}
