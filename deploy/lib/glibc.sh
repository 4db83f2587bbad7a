#!/bin/bash
# Prints the directory of the libraries of glibc 2.28, as in RHEL 8, and unpacks them from conda-forge if necessary.
set -euo pipefail
# shellcheck source=deploy/lib/unpack.sh
source "$(dirname -- "${BASH_SOURCE[0]}")/unpack.sh"

unpack() {
  command -v micromamba >/dev/null || die 'micromamba is not installed'
  try micromamba create --yes --quiet --no-rc --override-channels --channel conda-forge --root-prefix "$work/root" \
    --prefix "$work/conda" --no-deps sysroot_linux-64=2.28
  mkdir "$work/new"
  cp -a "$work"/conda/x86_64-conda-linux-gnu/sysroot/lib64/{*.so.*,*-2.28.so} "$work/new"
}

unpack_for glibc 2.28
unpack_once "$target" unpack
printf '%s\n' "$target"
