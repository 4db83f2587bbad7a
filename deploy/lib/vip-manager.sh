#!/bin/bash
# vip-manager.sh prints the path of the vip-manager in Debian forky, which it unpacks for the tests. Versions before 5.0 keep the address when
# the agent does not answer. Nothing is installed. Exit status: 2 if it cannot be obtained.
set -euo pipefail
# shellcheck source=deploy/lib/unpack.sh
source "$(dirname -- "${BASH_SOURCE[0]}")/unpack.sh"

# It needs only a C library that Debian 12 has.
from_debian() {
  unpack_debian vip-manager2 forky
  install -D "$work/tree/usr/bin/vip-manager" "$work/new/vip-manager"
}

unpack_for vip-manager forky
[[ -x $target/vip-manager ]] || unpack_once "$target/vip-manager" from_debian
echo "$target/vip-manager"
