#!/bin/bash
# patroni.sh newest prints a directory with patroni and patronictl of Debian unstable, which it unpacks. They use the Python libraries of
# the installed Patroni. Exit status: 2 if it cannot be obtained.
set -euo pipefail
# shellcheck source=deploy/lib/unpack.sh
source "$(dirname -- "${BASH_SOURCE[0]}")/unpack.sh"
[[ ${1:-} == newest ]] || { echo 'usage: patroni.sh newest' >&2 && exit 2; }

# write_program NAME MODULE FUNCTION
write_program() {
  printf '#!/usr/bin/python3\nimport sys\nsys.path.insert(0, "%s")\nfrom %s import %s as main\nif __name__ == "__main__":\n    sys.exit(main())\n' \
    "$target/python" "$2" "$3" >"$work/new/$1"
  chmod 755 "$work/new/$1"
}

from_debian() {
  local apt
  unpack_sources sid
  try apt-get "${apt[@]}" update
  unpack_packages patroni python3-ydiff
  mkdir "$work/new"
  mv "$work/tree/usr/lib/python3/dist-packages" "$work/new/python"
  try /usr/bin/python3 -m compileall -q "$work/new/python"
  write_program patroni patroni.__main__ main
  write_program patronictl patroni.ctl ctl
}

unpack_for Patroni newest
[[ -x $target/patroni ]] || unpack_once "$target/patroni" from_debian
echo "$target"
