#!/bin/bash
# released-package.sh VERSION prints the path of that release's Debian package, which it builds once from the Git history. Exit status: 2
# if it cannot be built.
set -euo pipefail
here=$(dirname -- "${BASH_SOURCE[0]}")
# shellcheck source=deploy/lib/unpack.sh
source "$here/unpack.sh"

from_git() {
  try git -C "$here/../.." archive --prefix sources/ --output "$work/sources.tar" "$1"
  tar -C "$work" -xf "$work/sources.tar"
  # Linting and compiling the tests would take most of the time.
  sed -i -E '/<arg>-(Xplugin:|Werror)/d' "$work/sources/pom.xml"
  sed -i 's/-DskipTests/-Dmaven.test.skip=true -Dexec.skip/' "$work/sources/deploy/package"
  try env DPKG_DEB_COMPRESSOR_TYPE=none "$work/sources/deploy/package" --formats deb --cache witness --output "$work/new"
}

commit=$("$here/release.sh" "${1:?usage: released-package.sh VERSION}")
unpack_for Package "${commit:0:8}"
unpack_once "$target" from_git "$commit"
echo "$target"/*.deb
