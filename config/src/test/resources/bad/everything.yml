scope: ''
restapi:
  listen: 10.0.0.1:http
  connect_address: 0.0.0.0:8008
cluster:
  listen: 10.0.0.1:7400
  connect_address: 10.0.0.1:7400
  members:
    a-b: 10.0.0.1:7400
    a.b: 10.0.0.2:7400
    c: 10.0.0.2:7400
    d: 10.0.0.4:99999
    e:
  data_dir: /srv/pg/agent
  tls: {certfile: /nowhere/a.crt, cafile: /nowhere/ca.crt}
bootstrap:
  method: restore
  initdb: {nested: {a: 1}}
  dcs: {standby_cluster: {hots: 10.9.9.9}}
postgresql:
  listen: 10.0.0.1:5432:x
  connect_address: 10.0.0.1,10.0.0.2:5432
  data_dir: /srv/pg
  use_unix_socket: perhaps
  pg_ctl_timeout: soon
  pg_hba: host all all all trust
  parameters: {shared_preload_libraries: [a, b]}
  authentication:
    superuser: hidden-word
    replication: {password: hidden-word}
tags: {zone: [a], nofailover: maybe}
watchdog: {mode: sometimes}
log: {level: loud, type: xml, file_num: -1, file_size: big, loggers: {x: quiet}}
