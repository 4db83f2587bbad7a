# shellcheck shell=bash
# Sourced by libexec/demo, and by whoever prepares things for it: reads its options into variables. Uses die.
# shellcheck disable=SC2034

check=no keep=no rounds=2 folder='' postgresql='' pgbouncer=''

demo_usage() {
  cat <<'TEXT'
usage: demo [--check] [--rounds N] [--keep] [--pgbouncer] [--postgresql MAJOR] [--dir DIR]

Starts a three-member cluster on this machine, and shows its status and its connection string until Ctrl-C. Must run as
root; PostgreSQL runs as user postgres. HAProxy listens on these ports of 127.0.0.1:

  5000 and 54320  the primary, for applications
  5003 and 54324  the replicas, or else the primary, for reads
  5001 and 54321  only the replicas

If a port is in use, or HAProxy is not installed, the demo says so and runs without it.

  --check      run non-interactively: kill the primary repeatedly while writing rows, and check for lost rows; the exit
               status is 0 only if none was lost
  --rounds N   the number of times --check kills the primary (default: 2)
  --keep       keep the demo directory after a successful --check
  --pgbouncer  also pool pgbench's database with PgBouncer, on the ports 5002 and 54323; --check then kills nothing, but
               runs pgbench through N switchovers, in which no transaction may fail
  --postgresql MAJOR
               the PostgreSQL version, 13 to 19 (default: the newest installed)
  --dir DIR    the demo directory; that of an earlier demo is reused (default: a new directory in /tmp)
TEXT
}

demo_options() {
  while (($# > 0)); do
    case $1 in
      --check) check=yes ;;
      --keep) keep=yes ;;
      --pgbouncer) pgbouncer=yes ;;
      --rounds)
        [[ ${2:-} =~ ^[1-9][0-9]*$ ]] || die '--rounds requires a positive number' 2
        rounds=$2
        shift
        ;;
      --postgresql)
        [[ ${2:-} =~ ^1[3-9]$ ]] || die '--postgresql requires a major version from 13 to 19' 2
        postgresql=$2
        shift
        ;;
      --dir)
        [[ -n ${2:-} ]] || die '--dir requires a directory' 2
        folder=$2
        shift
        ;;
      -h | --help)
        demo_usage
        exit 0
        ;;
      *)
        demo_usage >&2
        die "unknown option $1" 2
        ;;
    esac
    shift
  done
}
