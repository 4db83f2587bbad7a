#!/bin/bash
# pgbackrest.sh VERSION prints the path of pgBackRest 2.33 (Debian 11), 2.45 (Debian 12) or "newest" (Debian unstable), which it unpacks for the tests.
# Nothing is installed. Exit status: 2 if it cannot be obtained.
set -euo pipefail
# shellcheck source=deploy/lib/unpack.sh
source "$(dirname -- "${BASH_SOURCE[0]}")/unpack.sh"

version=${1:-}
case $version in
  2.33) release=bullseye ;;
  2.45) release=bookworm ;;
  newest) release=sid ;;
  *) echo 'usage: pgbackrest.sh 2.33|2.45|newest' >&2 && exit 2 ;;
esac

from_debian() {
  unpack_debian pgbackrest "$release"
  install -D "$work/tree/usr/bin/pgbackrest" "$work/new/pgbackrest"
  unpack_link "$work/new/pgbackrest"
}

unpack_probe=version
unpack_for pgBackRest "$version"
[[ -x $target/pgbackrest ]] || unpack_once "$target/pgbackrest" from_debian
echo "$target/pgbackrest"
