# Every key that Patroni 5.0 knows, once, with a value that counts.
name: node1
scope: main
site: a
namespace: /service
thread_pool_size: 5
thread_stack_size: 512kB
cluster: {members: {node1: 10.0.0.1, node2: 10.0.0.2}}
restapi:
  listen: 10.0.0.1:8008
  connect_address: 10.0.0.1:8008
  authentication: {username: a, password: b}
  allowlist: [10.0.0.1]
  allowlist_include_members: true
  certfile: FILE
  keyfile: FILE
  keyfile_password: b
  cafile: FILE
  ciphers: HIGH
  verify_client: none
  http_extra_headers: {}
  https_extra_headers: {}
  handshake_timeout: 2
  request_timeout: 5
  request_queue_size: 5
  thread_pool_size: 5
  server_tokens: Minimal
ctl:
  authentication: {username: a, password: b}
  insecure: false
  cacert: FILE
  certfile: FILE
  keyfile: FILE
  keyfile_password: b
bootstrap:
  method: initdb
  initdb: [data-checksums]
  pg_hba: [local all all peer]
  pg_ident: [a b c]
  post_bootstrap: /bin/true
  post_init: /bin/true
  users: {}
  dcs:
    loop_wait: 10
    ttl: 5
    retry_timeout: 10
    maximum_lag_on_failover: 1048576
    maximum_lag_on_syncnode: -1
    max_timelines_history: 0
    primary_start_timeout: 300
    master_start_timeout: 300
    primary_stop_timeout: 0
    master_stop_timeout: 0
    check_timeline: true
    failsafe_mode: true
    pause: false
    synchronous_mode: quorum
    synchronous_mode_strict: false
    synchronous_node_count: 1
    synchronous_cross_site: any
    manage_synchronized_standby_slots: true
    primary_race_backoff: 0
    member_slots_ttl: 30min
    slots: {}
    ignore_slots: [{name: a}]
    standby_cluster: {host: a, port: 1, primary_slot_name: a, application_name: a, restore_command: a, archive_cleanup_command: a, recovery_min_apply_delay: 1, create_replica_methods: [a]}
    postgresql:
      use_pg_rewind: true
      use_slots: true
      remove_data_directory_on_rewind_failure: false
      remove_data_directory_on_diverged_timelines: false
      parameters: {}
      recovery_conf: {}
      pg_hba: [local all all peer]
      pg_ident: [a b c]
      pg_hosts: [a b c]
      parameters_primary: {}
      parameters_replica: {}
      parameters_standby_leader: {}
      pg_hba_primary: [a b c]
      pg_hba_replica: [a b c]
      pg_hba_standby_leader: [a b c]
      pg_ident_primary: [a b c]
      pg_ident_replica: [a b c]
      pg_ident_standby_leader: [a b c]
      pg_hosts_primary: [a b c]
      pg_hosts_replica: [a b c]
      pg_hosts_standby_leader: [a b c]
      rewind: [debug]
      basebackup: [verbose]
      pg_ctl_timeout: 60
      create_replica_methods: [basebackup]
      callbacks: {}
postgresql:
  listen: 10.0.0.1:5432
  connect_address: 10.0.0.1:5432
  proxy_address: 10.0.0.1:6432
  data_dir: /srv/pg/data
  config_dir: /srv/pg/conf
  custom_conf: FILE
  bin_dir: /usr/lib/postgresql/15/bin
  bin_name: {}
  pgpass: /srv/pg/pgpass
  authentication:
    superuser:
      username: postgres
      password: b
      sslmode: prefer
      sslkey: FILE
      sslpassword: b
      sslcert: FILE
      sslrootcert: FILE
      sslcrl: FILE
      sslcrldir: FILE
      sslnegotiation: postgres
      gssencmode: disable
      channel_binding: prefer
    replication: {username: replicator, password: b}
    rewind: {username: rewinder, password: b}
  use_unix_socket: true
  use_unix_socket_repl: true
  parameters: {}
  recovery_conf: {}
  pg_hba: [local all all peer]
  pg_ident: [a b c]
  pg_hosts: [a b c]
  parameters_primary: {}
  parameters_replica: {}
  parameters_standby_leader: {}
  pg_hba_primary: [a b c]
  pg_hba_replica: [a b c]
  pg_hba_standby_leader: [a b c]
  pg_ident_primary: [a b c]
  pg_ident_replica: [a b c]
  pg_ident_standby_leader: [a b c]
  pg_hosts_primary: [a b c]
  pg_hosts_replica: [a b c]
  pg_hosts_standby_leader: [a b c]
  rewind: [debug]
  callbacks:
    on_start: /bin/true
    on_stop: /bin/true
    on_restart: /bin/true
    on_reload: /bin/true
    on_role_change: /bin/true
  pre_promote: /bin/true
  before_stop: /bin/true
  create_replica_methods: [basebackup]
  basebackup: [verbose]
  use_pg_rewind: true
  remove_data_directory_on_rewind_failure: false
  remove_data_directory_on_diverged_timelines: false
  pg_ctl_timeout: 60
  database: postgres
  config_base_name: postgresql
  krbsrvname: postgres
watchdog:
  mode: automatic
  device: /dev/watchdog
  safety_margin: 5
  driver: default
tags:
  nofailover: false
  failover_priority: 1
  noloadbalance: false
  clonefrom: true
  replicatefrom: node2
  nosync: false
  sync_priority: 1
  nostream: true
log:
  type: plain
  level: INFO
  traceback_level: ERROR
  format: '%(message)s'
  dateformat: '%H'
  static_fields: {}
  max_queue_size: 1000
  dir: /var/log/patroni
  mode: 0644
  file_num: 4
  file_size: 25000000
  loggers: {}
  deduplicate_heartbeat_logs: false
etcd: {}
etcd3: {}
consul: {}
zookeeper: {}
exhibitor: {}
kubernetes: {}
raft: {}
citus: {}
