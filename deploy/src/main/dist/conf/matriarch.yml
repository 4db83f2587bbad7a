# One member of a three-member cluster. "matriarch init" writes this file for each member, with its name, addresses and generated
# passwords, and creates the certificates. "matriarch --generate-sample-config" shows more keys.
scope: main
name: node1

restapi:
  listen: 0.0.0.0:8008
  connect_address: 10.0.0.1:8008
  authentication:               # required for changes, not for health checks
    username: admin
    password: change-me

cluster:
  listen: 0.0.0.0:7400
  connect_address: 10.0.0.1:7400
  members:
    node1: 10.0.0.1:7400
    node2: 10.0.0.2:7400
    node3: 10.0.0.3:7400
  data_dir: /var/lib/matriarch
  tls:
    certfile: /etc/matriarch/member.crt
    keyfile: /etc/matriarch/member.key
    cafile: /etc/matriarch/ca.crt

# Used only once, by the member that bootstraps the cluster. Later, use "matriarch edit-config".
bootstrap:
  dcs:
    # A commit is acknowledged only once it is on two members.
    synchronous_mode: quorum
    # If all standbys fail, after_first_standby blocks commits, and false acknowledges them on the primary alone.
    # With only one standby, as beside a witness, use false: otherwise any failure blocks writes.
    synchronous_mode_strict: after_first_standby
    maximum_lag_on_failover: 1048576
    postgresql:
      use_pg_rewind: true

postgresql:
  listen: 0.0.0.0:5432
  connect_address: 10.0.0.1:5432
  data_dir: /var/lib/postgresql/matriarch
  authentication:
    superuser:
      username: postgres
      password: change-me
    replication:
      username: replicator
      password: change-me
    rewind:
      username: rewinder
      password: change-me
  pg_hba:
    - local all all peer
    - host all all 127.0.0.1/32 scram-sha-256
    - host replication replicator 127.0.0.1/32 scram-sha-256
    - host all all 10.0.0.0/24 scram-sha-256
    - host replication replicator 10.0.0.0/24 scram-sha-256
    - host postgres rewinder 10.0.0.0/24 scram-sha-256
