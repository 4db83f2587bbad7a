# The configuration file of one member. 'scope', 'cluster.members' and 'bootstrap' are the same on
# all members. The keys are those of patroni.yml, plus 'cluster', 'heartbeat', 'suspicion',
# 'fence_timeout', 'commit_timeout', 'on_disk_full', 'disk_full_leads_at_least',
# 'synchronous_catchup_timeout' and 'pgbouncer'.
#
#   matriarch init                      writes the files of a new cluster, with passwords and TLS
#   matriarch --validate-config FILE    reports all errors and warnings
#   matriarch run FILE                  runs the agent

scope: main                          # cluster name; also PostgreSQL's cluster_name
name: node1                          # member name; unique, and must not change between restarts

# Communication between the agents. They elect the primary by a majority of 'members', so use an odd
# number: three members tolerate one failure, five tolerate two. A single-member cluster lists only
# its one member.
cluster:
  listen: 0.0.0.0:7400               # default: connect_address
  connect_address: 10.0.0.1:7400     # default: this member's address in 'members'
  members:
    node1: 10.0.0.1:7400
    node2: 10.0.0.2:7400
    node3: 10.0.0.3:7400
  # The agent's state directory, which includes its vote. It must be on persistent storage, and
  # outside the PostgreSQL data directory. Required on a witness.
  data_dir: /var/lib/matriarch       # default: postgresql.data_dir with the suffix .matriarch
  # A new cluster needs either tls or this key, which states that only the members can reach port 7400.
  # trusted_network: true
  # Mutual TLS between the agents; PEM files. "matriarch certificate" creates the files.
  # tls:
  #   certfile: /etc/matriarch/member.crt
  #   keyfile: /etc/matriarch/member.key
  #   cafile: /etc/matriarch/ca.crt
  #   names: ['*.db.example.com']    # each member's certificate must match one; default: any name

# The REST API: health checks for load balancers, status and metrics.
restapi:
  listen: 0.0.0.0:8008
  connect_address: 10.0.0.1:8008     # default: listen, unless that is a wildcard
  # Required for changes, not for health checks.
  authentication: {username: admin, password: change-me-rest}
  # allowlist: [10.0.0.0/24, admin.example.com]
  # certfile: /etc/matriarch/rest.crt      # enables HTTPS, also for health checks
  # keyfile: /etc/matriarch/rest.key
  # server_tokens: Original          # or Minimal, ProductOnly
  # ui: false                        # disables the web UI at /ui
  # http_extra_headers:
  #   X-Frame-Options: SAMEORIGIN

# Used only once, by the member that bootstraps the cluster.
bootstrap:
  # The initial dynamic configuration, shared by all members. After the bootstrap, change it with
  # "matriarch edit-config". The values shown are the defaults, unless a comment says otherwise.
  dcs:
    ttl: 15                          # seconds a primary keeps running without a quorum; at least 2. Without
                                     # synchronous_mode a failover waits this long, and the default is 5
    loop_wait: 1                     # /liveness fails if the agent stalls for this long plus ttl (2 * ttl on a replica);
                                     # at least 0.1
    suspicion: 2                     # an election starts when the leader's host is unreachable for this long
    # primary_race_backoff: 10       # the same, if only its agent is unreachable and its PostgreSQL responds
    # heartbeat: 0.4                 # interval between the leader's heartbeats; default: a fifth of suspicion
    # fence_timeout: 2               # in synchronous mode, stop a primary without a quorum after this long;
                                     # default: ttl
    synchronous_mode: quorum         # quorum: any standby can confirm a commit; on: only selected standbys;
                                     # off: asynchronous, so a failover can lose the latest commits
    synchronous_mode_strict: after_first_standby  # block commits if all standbys fail; true: also before the
                                     # first one; false: never, which suits two members and a witness
    synchronous_catchup_timeout: 15  # without strict mode: how long commits wait for a standby that is catching up
    synchronous_node_count: 1        # number of standbys that must confirm each commit
    maximum_lag_on_syncnode: -1      # maximum lag of a synchronous standby behind the best one; -1: no limit
    maximum_lag_on_failover: 1MB     # without synchronous_mode: a replica that is known to lag by more than
                                     # this is not promoted
    # primary_start_timeout: 3       # time for a crashed primary to restart before a failover; without
                                     # synchronous_mode the default is 300
    commit_timeout: 10               # a primary that responds but cannot commit for this long steps down;
                                     # at least 1; 0 disables the check
    on_disk_full: hand_over          # hand_over: switch over to a member with free space; stay: remain the leader
    disk_full_leads_at_least: 600    # minimum time as the leader before a full disk causes a switchover; at least 10
    member_slots_ttl: 30min          # how long the replication slot of an absent member is kept
    postgresql:
      use_pg_rewind: true            # false: a diverged former primary is reinitialized instead
      use_slots: true                # a replication slot for every member
      # PostgreSQL parameters for all members. These must be the same everywhere, so they belong in the
      # dynamic configuration: wal_level, max_connections, max_wal_senders, wal_keep_size,
      # max_prepared_transactions, max_locks_per_transaction, track_commit_timestamp,
      # max_replication_slots, max_worker_processes, wal_log_hints.
      parameters:
        max_connections: 100
        max_wal_senders: 10
        max_replication_slots: 10
        wal_keep_size: 128MB
  initdb:                            # initdb options: 'key: value' or flags
    - encoding: UTF8
    - data-checksums

postgresql:                          # a member without this section is a witness, which only votes
  listen: 10.0.0.1,127.0.0.1:5432    # one or more hosts and one port; '*:5432' for all addresses
  connect_address: 10.0.0.1:5432     # default: listen, if that is a single address
  data_dir: /var/lib/postgresql/matriarch
  # wal_dir: /wal/pg_wal             # default: in data_dir
  # bin_dir: /usr/lib/postgresql/17/bin  # default: search PATH and the standard package locations
  # pgpass: /var/lib/matriarch/pgpass    # default: pgpass in cluster.data_dir
  # use_pg_rewind: true              # for this member only; overrides the dynamic configuration
  # pg_ctl_timeout: 60               # time limit for a start, stop or promotion
  authentication:                    # these roles are created at bootstrap
    superuser:
      username: postgres
      password: change-me-superuser
    replication:
      username: replicator
      password: change-me-replication
    rewind:                          # default: the superuser
      username: rewinder
      password: change-me-rewind
  parameters:                        # for this member only; they override the dynamic configuration
    shared_buffers: 256MB
    log_min_duration_statement: 500ms
  pg_hba:                            # replaces pg_hba.conf; the agent adds the entries that it needs
    - local all all peer
    - host replication replicator 10.0.0.0/24 scram-sha-256
    - host all all 10.0.0.0/24 scram-sha-256
  # basebackup:                      # additional pg_basebackup options
  #   - max-rate: 100M

# The PgBouncer on this host, which the agent points at the primary and pauses during a switchover.
# Its configuration must end with the two %include lines of the sample pgbouncer.ini.
# pgbouncer:
#   socket: /var/run/postgresql/.s.PGSQL.6432
#   databases:                       # those to pool, with PgBouncer's options
#     app: pool_size=40

# The roles that this member may take. Tags with other names are published unchanged.
tags:
  nofailover: false                  # true: never promoted
  failover_priority: 1               # among equal candidates the highest wins; 0 is the same as nofailover
  noloadbalance: false               # true: /replica returns 503
  nosync: false                      # true: never a synchronous standby
  sync_priority: 1                   # the highest is chosen as synchronous first; 0 is the same as nosync

log:
  level: INFO                        # CRITICAL, ERROR, WARNING, INFO, DEBUG
  type: plain                        # or json, one object per line
  # dir: /var/log/matriarch          # for matriarch.log; one directory per agent. Default: standard error
  # file_num: 4                      # number of rotated files to keep; 0 disables rotation
  # file_size: 25000000              # rotate at this size, in bytes or with a unit
