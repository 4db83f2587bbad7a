#!/bin/bash
# compose.sh prints the path of Docker Compose, which it unpacks from conda-forge. The tests use it only to parse files.
# Nothing is installed. Exit status: 2 if it cannot be obtained.
set -euo pipefail
# shellcheck source=deploy/lib/unpack.sh
source "$(dirname -- "${BASH_SOURCE[0]}")/unpack.sh"

readonly version=5.5.1

from_conda_forge() {
  command -v micromamba >/dev/null || die 'micromamba is not available to install it from conda-forge'
  try micromamba create --yes --quiet --no-rc --no-deps --override-channels --channel conda-forge --root-prefix "$work/root" \
    --prefix "$work/new" --relocate-prefix "$target" "docker-compose=$version"
}

unpack_probe=version
unpack_for Compose "$version"
[[ -x $target/bin/docker-compose ]] || unpack_once "$target/bin/docker-compose" from_conda_forge
echo "$target/bin/docker-compose"
