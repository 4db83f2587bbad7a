# Everything that is read and comes to nothing yet, with values other than the defaults.
scope: main
name: node1
restapi:
  listen: 10.0.0.1:8008
cluster:
  connect_address: 10.0.0.1:7400
  members: {node1: 10.0.0.1:7400}
  data_dir: /srv/matriarch
bootstrap:
  dcs:
    pause: true
    check_timeline: true
    max_timelines_history: 100
postgresql:
  listen: 10.0.0.1:5432
  data_dir: /srv/pg
  use_unix_socket: true
  authentication:
    replication: {username: replicator, password: hidden-word}
tags:
  replicatefrom: node2
