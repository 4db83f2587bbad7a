#!/bin/bash
# seaweedfs.sh VERSION prints the path of SeaweedFS, the tests' S3 server, which it unpacks from conda-forge.
# Nothing is installed. Exit status: 2 if it cannot be obtained.
set -euo pipefail
# shellcheck source=deploy/lib/unpack.sh
source "$(dirname -- "${BASH_SOURCE[0]}")/unpack.sh"

version=${1:-}
[[ $version =~ ^[0-9]+[.][0-9]+$ ]] || { echo 'usage: seaweedfs.sh VERSION, such as 4.18' >&2; exit 2; }

from_conda_forge() {
  command -v micromamba >/dev/null || die 'micromamba is not available to install it from conda-forge'
  try micromamba create --yes --quiet --no-rc --override-channels --channel conda-forge --root-prefix "$work/root" \
    --prefix "$work/new" --relocate-prefix "$target" "seaweedfs=$version"
}

unpack_probe=version
unpack_for SeaweedFS "$version"
[[ -x $target/bin/weed ]] || unpack_once "$target/bin/weed" from_conda_forge
echo "$target/bin/weed"
