#!/bin/bash
# postgresql.sh VERSION prints the folder with the programs of PostgreSQL VERSION (13 to 19, or "stable" for the newest stable one): the installed ones, or else
# those that it unpacks into a folder of the tests' own. Nothing is installed. Exit status: 2 if they cannot be had, and why.
# 14 and 16 are in no release of Debian: micromamba takes them from conda-forge, as it does a given minor version, such as 16.10.
set -euo pipefail

readonly stable=18
version=${1:-}
[[ $version != stable ]] || version=$stable
[[ $version =~ ^1[3-9]([.][0-9]+)?$ ]] || { echo 'usage: postgresql.sh VERSION: 13 to 19, stable, or a minor version such as 16.10' >&2; exit 2; }
# shellcheck source=deploy/lib/unpack.sh
source "$(dirname -- "${BASH_SOURCE[0]}")/unpack.sh"

"$(dirname -- "${BASH_SOURCE[0]}")/commit-guard.sh" "${version%.*}" >/dev/null
unpack_for PostgreSQL "$version"
for bin in /usr/lib/postgresql/"$version"/bin "$target/usr/lib/postgresql/$version/bin"; do
  if [[ -x $bin/initdb ]]; then
    echo "$bin"
    exit 0
  fi
done

# $@: the releases to look in; the last one has PostgreSQL.
from_debian() {
  local new=$work/new packages=postgresql-$version
  [[ $version != "$stable" ]] || packages+=" postgresql-$version-cron"
  unpack_debian "$packages" "$@"
  mkdir -p "$new"/usr/{lib,share}
  mv "$work/tree/usr/lib/postgresql" "$new/usr/lib"
  mv "$work/tree/usr/share/postgresql" "$new/usr/share"
  rm -f "$new/usr/lib/postgresql/$version/lib/"llvmjit*
  unpack_link "$new/usr/lib/postgresql/$version/bin"/*
}

# Its programs know the folder that they are made for.
from_conda_forge() {
  local place=usr/lib/postgresql/$version
  command -v micromamba >/dev/null || die 'no Debian release has it, and micromamba is not available to install it from conda-forge'
  mkdir -p "$work/new/usr/lib/postgresql"
  try micromamba create --yes --quiet --no-rc --override-channels --channel conda-forge --root-prefix "$work/root" \
    --prefix "$work/new/$place" --relocate-prefix "$target/$place" "postgresql=$version"
}

case $version in
  13) origin=(from_debian bullseye bullseye-security) ;;
  14 | 16 | *.*) origin=(from_conda_forge) ;;
  15) origin=(from_debian bookworm) ;;
  17) origin=(from_debian trixie) ;;
  18) origin=(from_debian forky) ;;
  19) origin=(from_debian sid experimental) ;;
esac
unpack_once "$bin/postgres" "${origin[@]}"
echo "$bin"
