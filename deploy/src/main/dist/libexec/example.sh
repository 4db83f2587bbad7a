# shellcheck shell=bash
# Sourced by the demo and the rehearsal: the shipped example configuration, adapted to a cluster on the loopback address.
# Uses their variables home, folder, pg_bin, superuser_password, replication_password and the arrays rest_port_of, cluster_port_of, postgres_port_of.
# shellcheck disable=SC2154

# example_member SCOPE NODE MEMBER...: prints conf/matriarch.yml with other names, addresses, paths and passwords. The REST login,
# TLS and the rewind role are left out: all ports are on loopback, and scripts call them.
example_member() {
  local scope=$1 node=$2 line member password
  shift 2
  while IFS= read -r line; do
    case $line in
      '#'* | '    node'[0-9]:*) continue ;;
      scope:*) line="scope: $scope" ;;
      name:*) line="name: $node" ;;
      *:8008) line="${line% *} 127.0.0.1:${rest_port_of[$node]}" ;;
      *:7400) line="${line% *} 127.0.0.1:${cluster_port_of[$node]}" ;;
      *:5432) line="${line% *} 127.0.0.1:${postgres_port_of[$node]}" ;;
      '  members:')
        for member; do
          line+=$'\n'"    $member: 127.0.0.1:${cluster_port_of[$member]}"
        done
        ;;
      '  data_dir: /var/lib/matriarch') line="  data_dir: $folder/$node/state" ;;
      '  data_dir: '*)
        printf -v line '  data_dir: %s/data\n  bin_dir: %s\n  pgpass: %s/pgpass\n  parameters:\n    unix_socket_directories: %s' \
          "$folder/$node" "$pg_bin" "$folder/$node" "$folder/$node"
        ;;
      '    superuser:') password=$superuser_password ;;
      '    replication:') password=$replication_password ;;
      '      password: '*) line="      password: '$password'" ;;
    esac
    printf '%s\n' "${line/10.0.0.0\/24/127.0.0.1/32}"
  done < <(sed -e '/^  authentication: .*#/,+2d' -e '/^  tls:/,+3d' -e '/^    rewind:/,+2d' -e '/ rewinder /d' "$home/conf/matriarch.yml")
}
