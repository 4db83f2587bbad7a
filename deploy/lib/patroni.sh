#!/bin/bash
# patroni.sh newest prints a directory with patroni and patronictl of Debian unstable, which it unpacks. They use the Python libraries of
# the installed Patroni. With a DIRECTORY instead, they are those of the Patroni source in it. Exit status: 2 if it cannot be obtained.
set -euo pipefail
# shellcheck source=deploy/lib/unpack.sh
source "$(dirname -- "${BASH_SOURCE[0]}")/unpack.sh"
[[ ${1:-} == newest || -f ${1:-}/patroni/version.py ]] ||
  { echo 'usage: patroni.sh newest|DIRECTORY. The directory must contain patroni/version.py.' >&2 && exit 2; }

# write_program NAME MODULE FUNCTION
write_program() {
  printf '#!/usr/bin/python3\nimport sys\nsys.path.insert(0, "%s")\nfrom %s import %s as main\nif __name__ == "__main__":\n    sys.exit(main())\n' \
    "$target/python" "$2" "$3" >"$work/new/$1"
  chmod 755 "$work/new/$1"
}

write_programs() {
  try /usr/bin/python3 -m compileall -q "$work/new/python"
  write_program patroni patroni.__main__ main
  write_program patronictl patroni.ctl ctl
}

from_debian() {
  local apt
  unpack_sources sid
  try apt-get "${apt[@]}" update
  unpack_packages patroni python3-ydiff
  mkdir "$work/new"
  mv "$work/tree/usr/lib/python3/dist-packages" "$work/new/python"
  write_programs
}

# A copy, because the user postgres may be unable to read the directory.
from_directory() {
  mkdir -p "$work/new/python"
  cp -r "$1/patroni" "$unpack_cache"/newest/python/ydiff.py "$work/new/python"
  write_programs
}

unpack_for Patroni newest
[[ -x $target/patroni ]] || (unpack_once "$target/patroni" from_debian)
if [[ $1 != newest ]]; then
  unpack_for Patroni "source-$(find "$1/patroni" -name '*.py' | LC_ALL=C sort | xargs -d '\n' cat | sha256sum | cut -c 1-12)"
  [[ -x $target/patroni ]] || (unpack_once "$target/patroni" from_directory "$1")
fi
echo "$target"
