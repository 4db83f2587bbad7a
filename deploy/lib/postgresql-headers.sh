#!/bin/bash
# postgresql-headers.sh MAJOR CPU prints the directory of PostgreSQL's server headers for x86_64 or aarch64, and unpacks them if necessary.
# Debian's package is not installed, because it depends on Clang and LLVM. Exit status: 2 if they cannot be obtained.
set -euo pipefail
# shellcheck source=deploy/lib/unpack.sh
source "$(dirname -- "${BASH_SOURCE[0]}")/unpack.sh"

major=${1:-} cpu=${2:-}
case $major-$cpu in
  1[3-9]-x86_64) architecture=amd64 platform=linux-64 ;;
  1[3-9]-aarch64) architecture=arm64 platform=linux-aarch64 ;;
  *) echo 'usage: postgresql-headers.sh 13..19 x86_64|aarch64' >&2 && exit 2 ;;
esac
package=postgresql-server-dev-$major

keep_debian_headers() { mv "$work/tree/usr/include/postgresql/$major/server" "$work/new"; }

from_debian() {
  local apt
  unpack_sources "$@"
  apt+=(-o APT::Architecture="$architecture" -o APT::Architectures="$architecture")
  try apt-get "${apt[@]}" update
  unpack_packages "$package"
  keep_debian_headers
}

from_conda_forge() {
  command -v micromamba >/dev/null || die "apt-get has no $package, and micromamba is not available to install it from conda-forge"
  try micromamba create --yes --no-rc --override-channels --channel conda-forge --root-prefix "$work/root" \
    --prefix "$work/conda" --platform "$platform" --no-deps "postgresql=$major" "libpq=$major"
  mv "$(dirname -- "$(find "$work/conda/include" -path '*/server/postgres.h')")" "$work/new"
}

# The host's own sources come first: with the PostgreSQL project's repository, they have all versions.
obtain() {
  local apt=(-q -o APT::Sandbox::User=root)
  mkdir -p "$work"/{archives,tree}
  if (unpack_packages "$package:$architecture") 2>/dev/null; then
    keep_debian_headers
    return
  fi
  case $major in
    13) from_debian bullseye ;;
    14 | 16) from_conda_forge ;;
    15) from_debian bookworm ;;
    17) from_debian trixie ;;
    18) from_debian forky ;;
    19) from_debian sid experimental ;;
  esac
}

if [[ $cpu == "$(uname -m)" ]]; then
  for installed in "/usr/include/postgresql/$major/server" "/usr/pgsql-$major/include/server"; do
    [[ ! -f $installed/postgres.h ]] || { echo "$installed" && exit 0; }
  done
fi
unpack_for PostgreSQL-headers "$major-$cpu"
unpack_once "$target" obtain
echo "$target"
