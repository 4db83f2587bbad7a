#!/bin/bash
# Prints a directory with Debian 13's JDK 25 and C library for arm64, and unpacks them if necessary.
set -euo pipefail
# shellcheck source=deploy/lib/unpack.sh
source "$(dirname -- "${BASH_SOURCE[0]}")/unpack.sh"

unpack() {
  unpack_sources trixie
  apt+=(-o APT::Architecture=arm64 -o APT::Architectures=arm64)
  try apt-get "${apt[@]}" update
  unpack_packages openjdk-25-{jdk,jre}-headless libc6 libstdc++6 libgcc-s1 zlib1g
  ln -s usr/lib "$work/tree/lib"
  mv "$work/tree" "$work/new"
}

unpack_for arm64 trixie
unpack_once "$target/usr/lib/jvm" unpack
printf '%s\n' "$target"
