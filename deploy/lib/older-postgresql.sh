#!/bin/bash
# older-postgresql.sh IMAGE prints a directory with Debian 12's postgresql-15, and the packages that it needs on the Debian 13 in IMAGE.
# Nothing is installed. Exit status: 2 if they cannot be obtained.
set -euo pipefail
# shellcheck source=deploy/lib/unpack.sh
source "$(dirname -- "${BASH_SOURCE[0]}")/unpack.sh"

download() {
  local apt
  unpack_sources bookworm trixie
  cp "$1/var/lib/dpkg/status" "$work/status"
  try apt-get "${apt[@]}" update
  try apt-get "${apt[@]}" -y --download-only --no-install-recommends install postgresql-15
  install -D -t "$work/new" "$work"/archives/*.deb
}

# The packages fit one image.
unpack_for PostgreSQL-15 "for-$(sha256sum <"$1/var/lib/dpkg/status" | cut -c 1-12)"
unpack_once "$target" download "$1"
echo "$target"
