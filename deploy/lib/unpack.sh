# shellcheck shell=bash
# Sourced by the scripts beside it: unpacks programs for the tests, and installs nothing.

# unpack_for PRODUCT VERSION sets $target, the directory that this version is unpacked into.
unpack_for() {
  unpack_what="$1 $2"
  # PostgreSQL's user must be able to reach it, which excludes /root.
  unpack_cache=/var/cache/matriarch-tests/${1,,}
  ((EUID == 0)) || unpack_cache=${XDG_CACHE_HOME:-$HOME/.cache}/matriarch-tests/${1,,}
  target=$unpack_cache/$2
}

die() {
  printf 'could not obtain %s: %s\n' "$unpack_what" "$1" >&2
  exit 2
}

try() { "$@" >"$work/log" 2>&1 || die "$(tail -n 3 "$work/log")"; }

# unpack_once PROGRAM COMMAND... runs COMMAND unless PROGRAM exists. COMMAND fills $work/new, which then becomes $target.
# For a library, PROGRAM is its directory.
unpack_once() {
  mkdir -p "$unpack_cache"
  exec 9>"$unpack_cache/lock"
  flock 9
  [[ ! -x $1 ]] || return 0
  echo "$unpack_what is not installed: unpacking it into $target" >&2
  work=$(mktemp -d "$unpack_cache/new.XXXXXX")
  trap 'rm -rf "$work"' EXIT
  "${@:2}"
  chmod -R go+rX "$work/new"
  rm -rf "$target"
  mv "$work/new" "$target"
  [[ -d $1 ]] || "$1" "${unpack_probe:---version}" >&2 || { rm -rf "$target"; die 'its binaries do not run on this machine'; }
}

# unpack_sources RELEASE... sets $apt, the options with which apt-get uses these releases, from the mirror that this host's apt uses.
unpack_sources() {
  local key=/usr/share/keyrings/debian-archive-keyring.gpg mirror release name
  command -v apt-get >/dev/null || die 'apt-get is not available'
  mirror=$(apt-get --print-uris update | sed -n "s#^'\(.*/debian\)/dists/.*#\1#p" | sort | head -n 1)
  [[ -n $mirror ]] || die 'no Debian mirror is configured for apt-get'
  mkdir -p "$work"/{lists/partial,archives/partial,tree}
  for release in "$@"; do
    [[ $release != *-security ]] && name=$mirror || name=$mirror-security
    echo "deb [signed-by=$key] $name $release main"
  done >"$work/sources.list"
  # As if nothing were installed, so that all libraries are named, except for what only an installed server needs.
  for name in debconf libpam-runtime locales perl postgresql-client-common postgresql-common sensible-utils ssl-cert tzdata ucf; do
    printf 'Package: %s\nStatus: install ok installed\nArchitecture: all\nMulti-Arch: foreign\nVersion: 9999\nMaintainer: -\nDescription: -\n\n' "$name"
  done >"$work/status"
  apt=(-q -t "$release" -o Dir::Etc::sourcelist="$work/sources.list" -o Dir::Etc::sourceparts=- -o Dir::State::lists="$work/lists"
    -o Dir::State::status="$work/status" -o Dir::Cache="$work" -o Acquire::Languages=none -o APT::Sandbox::User=root)
}

# unpack_debian 'PACKAGE...' RELEASE... extracts the packages and their libraries into $work/tree. The last release has the packages.
unpack_debian() {
  local inst names apt
  read -r -a names <<<"$1"
  unpack_sources "${@:2}"
  try apt-get "${apt[@]}" update
  inst=$(apt-get "${apt[@]}" -s --no-install-recommends install "${names[@]}" patchelf 2>&1) || die "$(tail -n 3 <<<"$inst")"
  # All but PostgreSQL's JIT compiler.
  mapfile -t names < <(awk '$1 == "Inst" && $2 !~ /^lib(llvm|z3)/ { print $2 }' <<<"$inst")
  unpack_packages "${names[@]}"
}

unpack_packages() {
  local name
  try env --chdir="$work/archives" apt-get "${apt[@]}" download "$@"
  for name in "$work"/archives/*.deb; do
    dpkg-deb -x "$name" "$work/tree"
  done
}

# unpack_link PROGRAM... makes the programs use the libraries of $work/tree, including the C library: this host's may be older.
unpack_link() {
  local loader program libraries=$work/new/libraries
  mkdir -p "$libraries"
  find "$work/tree" -path '*-linux-gnu*/*.so*' -prune -exec cp -a -t "$libraries" {} +
  loader=$(basename "$(find "$libraries" -name 'ld-linux*' -print -quit)")
  for program in "$@"; do
    "$libraries/$loader" --library-path "$libraries" "$work/tree/usr/bin/patchelf" \
      --force-rpath --set-rpath "$target/libraries" --set-interpreter "$target/libraries/$loader" "$program"
  done
}
