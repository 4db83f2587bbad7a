# The file of one member. Every member has its own; 'scope', 'cluster.members' and 'bootstrap' are
# the same in all of them. Keys and meanings are those of patroni.yml; only 'cluster', 'heartbeat',
# 'suspicion', 'fence_timeout', 'commit_timeout', 'on_disk_full' and 'disk_full_leads_at_least' are
# additions. Values in comments are the defaults.
#
#   matriarch init                      writes the files of a new cluster, with passwords and TLS
#   matriarch --validate-config FILE    tells all that is wrong at once
#   matriarch run FILE                  runs the agent

scope: main                          # the cluster's name; also PostgreSQL's cluster_name
name: node1                          # this member's name: unique, and the same after every restart

# The agents among themselves. They elect the primary by a majority of 'members', so an odd number is
# best: with three members one may fail, with five two. A node that is a cluster of its own names itself
# alone.
cluster:
  listen: 0.0.0.0:7400               # connect_address
  connect_address: 10.0.0.1:7400     # this member's address in 'members'
  members:
    node1: 10.0.0.1:7400
    node2: 10.0.0.2:7400
    node3: 10.0.0.3:7400
  # The agent's own small files, among them its vote: on a disk that survives a restart, never
  # inside PostgreSQL's data directory. A witness must name it.
  data_dir: /var/lib/matriarch       # data_dir of postgresql with the ending .matriarch
  # Mutual TLS between the agents; PEM files. Without it any client that reaches port 7400 can
  # vote and bypass the REST login. "matriarch certificate" creates the files.
  # tls:
  #   certfile: /etc/matriarch/member.crt
  #   keyfile: /etc/matriarch/member.key
  #   cafile: /etc/matriarch/ca.crt
  #   names: ['*.db.example.com']    # of which each member's certificate has one; default: any

# Health checks for load balancers, status and metrics.
restapi:
  listen: 0.0.0.0:8008
  connect_address: 10.0.0.1:8008     # listen, if that is one address
  # Required for changes, not for health checks.
  authentication: {username: admin, password: change-me-rest}
  # allowlist: [10.0.0.0/24, admin.example.com]
  # certfile: /etc/matriarch/rest.crt      # HTTPS, for health checks too
  # keyfile: /etc/matriarch/rest.key
  # server_tokens: Original          # or Minimal, ProductOnly
  # ui: false                        # no page for people at /ui
  # http_extra_headers:
  #   X-Frame-Options: SAMEORIGIN

# How a new cluster is made; read once, by the member that makes it.
bootstrap:
  # The dynamic configuration. It lives in the cluster from then on, equal for all members;
  # "matriarch edit-config" changes it.
  dcs:
    ttl: 15                          # seconds a primary keeps running without a quorum; at least 2. Without
                                     # synchronous_mode a failover waits for it: use 5 there
    loop_wait: 1                     # /liveness allows this long, and ttl, without a decision; at least 0.1
    suspicion: 2                     # an election starts when the leader's host is silent for this long
    # primary_race_backoff: 10       # the same, when only its agent is silent and its PostgreSQL answers
    # heartbeat: 0.4                 # interval between the leader's heartbeats; default: a fifth of suspicion
    # fence_timeout: 2               # in synchronous mode, stop a primary without a quorum before ttl
    synchronous_mode: quorum         # commits wait for any standby; on: for chosen ones; off: for none, the
                                     # default, and then the last commits may be lost with a primary
    synchronous_mode_strict: false   # true: without a standby commits wait for one to come back
    synchronous_node_count: 1        # on how many standbys a commit is before it is acknowledged
    maximum_lag_on_syncnode: -1      # a standby that is further behind the best is not waited for; -1: no limit
    maximum_lag_on_failover: 1MB     # without synchronous_mode: a replica known to lack more WAL than this
                                     # does not become primary
    # primary_start_timeout: 300     # how long a crashed primary may take to start before another member leads
    commit_timeout: 10               # a primary that answers but has committed nothing for so long, though it was
                                     # tried, hands over; at least 1; 0: never
    on_disk_full: hand_over          # to a member whose disk has room; stay: leads on until somebody makes room
    disk_full_leads_at_least: 600    # a leader stays on a full disk until it has led for so long; at least 10
    member_slots_ttl: 30min          # how long the slot of a member that was taken out of the file is kept
    postgresql:
      use_pg_rewind: true            # else a former primary that diverged is copied anew
      use_slots: true                # a replication slot for every member
      # Parameters of all members. These can only be set here, because they must be equal everywhere:
      # wal_level, max_connections, max_wal_senders, wal_keep_size, max_prepared_transactions,
      # max_locks_per_transaction, track_commit_timestamp, max_replication_slots,
      # max_worker_processes, wal_log_hints.
      parameters:
        max_connections: 100
        max_wal_senders: 10
        max_replication_slots: 10
        wal_keep_size: 128MB
  initdb:                            # options of initdb: 'key: value' or flags
    - encoding: UTF8
    - data-checksums

postgresql:                          # a member without this section is a witness: it only votes
  listen: 10.0.0.1,127.0.0.1:5432    # hosts and one port; '*:5432' is all addresses
  connect_address: 10.0.0.1:5432     # listen, if that is one address
  data_dir: /var/lib/postgresql/matriarch
  # bin_dir: /usr/lib/postgresql/17/bin  # looked up in PATH and the usual places
  # pgpass: /var/lib/matriarch/pgpass   (in cluster.data_dir)
  # use_pg_rewind: true              # of this member only; it wins over that of all members
  # pg_ctl_timeout: 60               # how long a start, stop or promotion may take
  authentication:                    # roles that are made with the cluster
    superuser:
      username: postgres
      password: change-me-superuser
    replication:
      username: replicator
      password: change-me-replication
    rewind:                          # the superuser
      username: rewinder
      password: change-me-rewind
  parameters:                        # of this member only; they win over those of all members
    shared_buffers: 256MB
    log_min_duration_statement: 500ms
  pg_hba:                            # the whole of pg_hba.conf; the agent adds the logins that it needs
    - local all all peer
    - host replication replicator 10.0.0.0/24 scram-sha-256
    - host all all 10.0.0.0/24 scram-sha-256
  # basebackup:                      # further options of pg_basebackup
  #   - max-rate: 100M

# What this member may be used for; other names are published as they are.
tags:
  nofailover: false                  # true: never becomes primary
  failover_priority: 1               # of equals the larger is preferred; 0 equals nofailover
  noloadbalance: false               # true: /replica answers 503
  nosync: false                      # true: never synchronous
  sync_priority: 1                   # the larger is synchronous first; 0 equals nosync

log:
  level: INFO                        # CRITICAL, ERROR, WARNING, INFO, DEBUG
  type: plain                        # or json, one object a line
  # dir: /var/log/matriarch          # matriarch.log there; without it standard error. One agent only
  # file_num: 4                      # older files that are kept; 0: one file that grows
  # file_size: 25000000              # bytes, or with a unit; from there on a new file is begun
