#!/bin/bash
# Compiles the commit guard into DIRECTORY/MAJOR/commit_guard.so, unless that exists. DIRECTORY is outside the checkout, which
# PostgreSQL's user may be unable to read, and its name changes with the source.
#
#   commit-guard.sh MAJOR [CPU]   for this version, and for x86_64 or aarch64; prints DIRECTORY
#   commit-guard.sh --link LINK   for the installed versions, and makes LINK point to DIRECTORY; a missing prerequisite is only a warning
#
# Exit status: 1 if the compilation fails, 2 if the compiler or the headers cannot be obtained.
set -euo pipefail
here=$(cd -- "$(dirname -- "${BASH_SOURCE[0]}")" && pwd)
# shellcheck source=deploy/lib/unpack.sh
source "$here/unpack.sh"
# shellcheck source=deploy/src/main/dist/libexec/server-programs.sh
source "$here/../src/main/dist/libexec/server-programs.sh"

readonly sources=$here/../src/main/c
# PostgreSQL's headers require the first three.
readonly flags=(-D_GNU_SOURCE -fwrapv -fno-strict-aliasing -std=gnu11 -O2 -fPIC -shared -s -fstack-protector-strong '-Wl,-z,relro,-z,now'
  -Wall -Wextra -Wno-unused-parameter -Werror)

choose_directory() {
  unpack_for commit-guard "$({ cat "$sources"/*.[ch] && echo "${flags[*]}"; } | sha256sum | cut -c 1-12)-$1"
  unpack_what="the commit guard for PostgreSQL ${2:-}"
}

compile() {
  local major=$1 cpu=$2 compiler=gcc headers library
  choose_directory "$cpu" "$major"
  library=$target/$major/commit_guard.so
  [[ ! -f $library ]] || { echo "$target" && return; }
  [[ $cpu == "$(uname -m)" ]] || compiler=$cpu-linux-gnu-gcc
  command -v "$compiler" >/dev/null || die "$compiler is not installed"
  headers=$("$here/postgresql-headers.sh" "$major" "$cpu") || exit
  mkdir -p "${library%/*}"
  "$compiler" "${flags[@]}" -isystem "$headers" -o "$library.$$" "$sources"/*.c || exit 1
  if grep -aoE 'GLIBC_[0-9A-Z_.]+' "$library.$$" | grep -vxE 'GLIBC_2[.]([0-9]|1[0-7])([.][0-9]+)?' >&2; then
    rm "$library.$$"
    echo 'error: the commit guard must load with glibc 2.17, but requires the versions above' >&2
    exit 1
  fi
  chmod 644 "$library.$$"
  # A running server has the file mapped, so it is never written in place.
  mv "$library.$$" "$library"
  echo "$target"
}

link() {
  local major status
  for major in {13..19}; do
    server_programs "$major" >/dev/null || continue
    status=0
    "$here/commit-guard.sh" "$major" >/dev/null || status=$?
    ((status != 2)) || echo "warning: PostgreSQL $major will run without the commit guard" >&2
    ((status == 0 || status == 2)) || exit 1
  done
  choose_directory "$(uname -m)"
  [[ $(readlink -- "$1") == "$target" ]] || ln -sfT -- "$target" "$1"
}

umask 022
case $#:${1:-} in
  2:--link) link "$2" ;;
  [12]:1[3-9]) compile "$1" "${2:-$(uname -m)}" ;;
  *) echo 'usage: commit-guard.sh 13..19 [x86_64|aarch64], or commit-guard.sh --link LINK' >&2 && exit 2 ;;
esac
