#!/bin/bash
# postgresql.sh VERSION prints the folder with the programs of PostgreSQL VERSION (13 to 19): the installed ones, or, where there are none,
# those that it unpacks into a folder of the tests' own. Nothing is installed. Exit status: 2 if they cannot be had, and why.
# 14 and 16 are in no release of Debian: micromamba takes them from conda-forge.
set -euo pipefail

version=${1:-}
[[ $version =~ ^1[3-9]$ ]] || { echo 'usage: postgresql.sh VERSION, 13 to 19' >&2; exit 2; }
die() { printf 'could not obtain PostgreSQL %s: %s\n' "$version" "$1" >&2; exit 2; }

# PostgreSQL's user has to get there, which it does not below /root.
cache=/var/cache/matriarch-tests/postgresql
((EUID == 0)) || cache=${XDG_CACHE_HOME:-$HOME/.cache}/matriarch-tests/postgresql
target=$cache/$version
for bin in /usr/lib/postgresql/"$version"/bin "$target/usr/lib/postgresql/$version/bin"; do
  if [[ -x $bin/initdb ]]; then
    echo "$bin"
    exit 0
  fi
done

# Takes packages from the mirror that this host's own apt uses. $@: the releases to look in; the last one has PostgreSQL.
from_debian() {
  local key=/usr/share/keyrings/debian-archive-keyring.gpg mirror release name inst names apt
  command -v apt-get >/dev/null || die 'apt-get is not available'
  mirror=$(apt-get --print-uris update | sed -n "s#^'\(.*/debian\)/dists/.*#\1#p" | sort | head -n 1)
  [[ -n $mirror ]] || die 'no Debian mirror is configured for apt-get'
  mkdir -p "$work"/{lists/partial,archives/partial,tree}
  for release in "$@"; do
    [[ $release != *-security ]] && name=$mirror || name=$mirror-security
    echo "deb [signed-by=$key] $name $release main"
  done >"$work/sources.list"
  # As if nothing were installed, so that all libraries are named, but for what only an installed server needs.
  for name in debconf libpam-runtime locales perl postgresql-client-common postgresql-common sensible-utils ssl-cert tzdata ucf; do
    printf 'Package: %s\nStatus: install ok installed\nArchitecture: all\nMulti-Arch: foreign\nVersion: 9999\nMaintainer: -\nDescription: -\n\n' "$name"
  done >"$work/status"
  apt=(-q -t "$release" -o Dir::Etc::sourcelist="$work/sources.list" -o Dir::Etc::sourceparts=- -o Dir::State::lists="$work/lists"
    -o Dir::State::status="$work/status" -o Dir::Cache="$work" -o Acquire::Languages=none -o APT::Sandbox::User=root)
  try apt-get "${apt[@]}" update
  inst=$(apt-get "${apt[@]}" -s --no-install-recommends install "postgresql-$version" patchelf 2>&1) || die "$(tail -n 3 <<<"$inst")"
  # All but the compiler of queries.
  mapfile -t names < <(awk '$1 == "Inst" && $2 !~ /^lib(llvm|z3)/ { print $2 }' <<<"$inst")
  cd "$work/archives"
  try apt-get "${apt[@]}" download "${names[@]}"
  for name in *.deb; do
    dpkg-deb -x "$name" "$work/tree"
  done
  settle "$work/tree"
}

# Has the programs use the libraries beside them, the C library too: this host's may be older.
settle() {
  local loader program new=$work/new
  mkdir -p "$new"/libraries "$new"/usr/{lib,share}
  find "$1" -path '*-linux-gnu*/*.so*' -prune -exec cp -a -t "$new/libraries" {} +
  mv "$1/usr/lib/postgresql" "$new/usr/lib"
  mv "$1/usr/share/postgresql" "$new/usr/share"
  rm -f "$new/usr/lib/postgresql/$version/lib/"llvmjit*
  loader=$(basename "$(find "$new/libraries" -name 'ld-linux*' -print -quit)")
  for program in "$new/usr/lib/postgresql/$version/bin"/*; do
    "$new/libraries/$loader" --library-path "$new/libraries" "$1/usr/bin/patchelf" \
      --force-rpath --set-rpath "$target/libraries" --set-interpreter "$target/libraries/$loader" "$program"
  done
}

# Its programs know the folder that they are made for.
from_conda_forge() {
  local place=usr/lib/postgresql/$version
  command -v micromamba >/dev/null || die 'no Debian release has it, and micromamba is not available to install it from conda-forge'
  mkdir -p "$work/new/usr/lib/postgresql"
  try micromamba create --yes --quiet --no-rc --override-channels --channel conda-forge --root-prefix "$work/root" \
    --prefix "$work/new/$place" --relocate-prefix "$target/$place" "postgresql=$version"
}

try() { "$@" >"$work/log" 2>&1 || die "$(tail -n 3 "$work/log")"; }

mkdir -p "$cache"
exec 9>"$cache/lock"
flock 9
if [[ ! -x $bin/initdb ]]; then
  echo "PostgreSQL $version is not installed: unpacking it into $target" >&2
  work=$(mktemp -d "$cache/new.XXXXXX")
  trap 'rm -rf "$work"' EXIT
  case $version in
    13) from_debian bullseye bullseye-security ;;
    14 | 16) from_conda_forge ;;
    15) from_debian bookworm ;;
    17) from_debian trixie ;;
    18) from_debian forky ;;
    19) from_debian sid experimental ;;
  esac
  chmod -R go+rX "$work/new"
  rm -rf "$target"
  mv "$work/new" "$target"
  "$bin/postgres" --version >&2 || { rm -rf "$target"; die 'its binaries do not run on this machine'; }
fi
echo "$bin"
