#!/bin/bash
# tcpdump.sh prints the path of Debian 12's tcpdump, which it unpacks for the tests. Nothing is installed. Exit status: 2 if it cannot be
# obtained.
set -euo pipefail
# shellcheck source=deploy/lib/unpack.sh
source "$(dirname -- "${BASH_SOURCE[0]}")/unpack.sh"

from_debian() {
  unpack_debian tcpdump bookworm
  install -D "$work/tree/usr/bin/tcpdump" "$work/new/tcpdump"
  unpack_link "$work/new/tcpdump"
}

unpack_for tcpdump bookworm
[[ -x $target/tcpdump ]] || unpack_once "$target/tcpdump" from_debian
echo "$target/tcpdump"
