#!/bin/bash
# pgbouncer.sh VERSION prints the path of PgBouncer 1.18 (Debian 12), 1.24 (Debian 13) or "newest" (Debian unstable): the installed program
# if it has that version, otherwise one that it unpacks for the tests. Nothing is installed. Exit status: 2 if it cannot be obtained.
# An absolute path stands for itself, so that a test can use a version that Debian does not have.
set -euo pipefail
# shellcheck source=deploy/lib/unpack.sh
source "$(dirname -- "${BASH_SOURCE[0]}")/unpack.sh"

version=${1:-}
case $version in
  1.18) release=bookworm ;;
  1.24) release=trixie ;;
  newest) release=sid ;;
  /*) echo "$version" && exit ;;
  *) echo 'usage: pgbouncer.sh 1.18|1.24|newest|/PATH' >&2 && exit 2 ;;
esac

from_debian() {
  unpack_debian pgbouncer "$release"
  install -D "$work"/tree/usr/*bin/pgbouncer "$work/new/pgbouncer"
  unpack_link "$work/new/pgbouncer"
}

if ! program=$(PATH=$PATH:/usr/sbin command -v pgbouncer) || [[ $("$program" --version) != "PgBouncer $version."* ]]; then
  unpack_for PgBouncer "$version"
  program=$target/pgbouncer
  [[ -x $program ]] || unpack_once "$program" from_debian
fi
echo "$program"
