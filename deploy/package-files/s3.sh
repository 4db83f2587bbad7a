# shellcheck shell=bash
# Sourced by trial: SeaweedFS on the host "client" stands in for an S3 provider.
# shellcheck disable=SC2154
readonly s3_host=s3.test s3_keys=trial:secret-of-the-bucket
readonly s3_endpoint=$s3_host:8333

# A provider's name resolves, and its certificate is in the system's trust store.
trust_s3() {
  local certificate=$work/client/root/srv/s3.crt
  echo "${address[client]} $s3_host" >>"$work/$1/root/etc/hosts"
  cp "$certificate" "$work/$1/root/etc/ssl/certs/$(on client openssl x509 -noout -hash <"$certificate").0"
}

# s3 METHOD PATH
s3() { on client curl -sf -m 10 --aws-sigv4 aws:amz:eu-west-1:s3 --user "$s3_keys" -X "$1" "https://$s3_endpoint/$2"; }

start_s3() {
  local host srv=$work/client/root/srv
  cp "$weed" "$srv/weed"
  printf '{"identities": [{"name": "trial", "actions": ["Admin"], "credentials": [{"accessKey": "%s", "secretKey": "%s"}]}]}\n' \
    "${s3_keys%:*}" "${s3_keys#*:}" >"$srv/s3.json"
  on client openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj "/CN=$s3_host" -addext "subjectAltName=DNS:$s3_host" \
    -keyout /srv/s3.key -out /srv/s3.crt 2>>"$logs/commands.log"
  on client systemd-run --quiet --unit s3 --working-directory /srv /srv/weed -logtostderr server -dir=/srv -ip="${address[client]}" \
    -master.telemetry=false -master.peers=none -master.volumeSizeLimitMB=256 -volume.max=32 \
    -s3 -s3.config=s3.json -s3.key.file=s3.key -s3.cert.file=s3.crt -s3.port.iceberg=0
  for host in "${!address[@]}"; do trust_s3 "$host"; done
  await 120 s3 PUT bucket
}
