name: Bug report
description: Matriarch did something wrong, or failed to do something.
labels: [bug]
body:
  - type: markdown
    attributes:
      value: |
        Do not report a vulnerability here; see `SECURITY.md`. Remove passwords, keys and private data from everything that you paste.
        If data may be lost, keep a copy of each member's logs and `voter.json`, and keep the `*.replaced` directories.
  - type: textarea
    id: problem
    attributes:
      label: What happened, and what did you expect?
      description: Include the time, with its time zone.
    validations:
      required: true
  - type: textarea
    id: steps
    attributes:
      label: Steps to reproduce
      description: The commands or faults that preceded the problem, and how often it occurs.
  - type: textarea
    id: environment
    attributes:
      label: Versions and environment
      description: >-
        The output of `matriarch version CLUSTER`, the PostgreSQL version, the operating system, how Matriarch is installed, and whether the cluster uses etcd.
    validations:
      required: true
  - type: textarea
    id: state
    attributes:
      label: State of the cluster
      description: The output of `matriarch list`, `matriarch doctor`, `matriarch explain` and `matriarch history -e`.
      render: text
  - type: textarea
    id: configuration
    attributes:
      label: Configuration
      description: The output of `matriarch show-config`, and one member's `matriarch.yml` without its passwords.
      render: yaml
  - type: textarea
    id: logs
    attributes:
      label: Logs
      description: >-
        From every member, starting a minute before the problem: `journalctl -u matriarch`, and `control/guardian.log` and `control/postgresql.log`
        in `cluster.data_dir` (by default `/var/lib/matriarch`). Attach long logs as files.
