# shellcheck shell=bash
# Sourced by drivers.sh: unpacks the drivers. Each function prints a path, and must run in a subshell.
# Python and Go come from Debian's testing release, which has current drivers.
shopt -s inherit_errexit
sources=$(realpath "$(dirname -- "${BASH_SOURCE[0]}")")
# shellcheck source=deploy/lib/prerequisites.sh
source "$sources/../prerequisites.sh"
# shellcheck source=deploy/lib/unpack.sh
source "$sources/../unpack.sh"

readonly debian_release=forky
unpack_what='the drivers'

# A changed list of dependencies gets a directory of its own.
digest() { sha256sum <"$1" | cut -c 1-12; }

python_from_debian() {
  local loader
  unpack_debian "$(echo python3-{psycopg,psycopg-c,psycopg-pool,psycopg2,asyncpg,django,sqlalchemy})" "$debian_release"
  # shellcheck disable=SC2119 # Only the libraries.
  unpack_link
  mkdir -p "$work"/new/usr/{bin,lib}
  cp -L "$work/tree/usr/bin/python3" "$work/new/usr/bin"
  mv "$work"/tree/usr/lib/python3* "$work/new/usr/lib"
  # patchelf damages this program, so the loader is called by name.
  loader=$(find "$work/new/libraries" -name 'ld-linux*' -printf %f -quit)
  printf '#!/bin/bash\nexec %q --library-path %q %q -E -s -X %q "$@"\n' \
    "$target/libraries/$loader" "$target/libraries" "$target/usr/bin/python3" "pycache_prefix=$target/cache" >"$work/new/python"
  chmod +x "$work/new/python"
}

obtain_python() {
  unpack_for Drivers "python-$debian_release"
  [[ -x $target/python ]] || unpack_once "$target/python" python_from_debian
  echo "$target/python"
}

go_from_debian() {
  unpack_debian 'golang-go golang-github-jackc-pgx-v5-dev golang-github-jackc-pgx-v4-dev' "$debian_release"
  mkdir -p "$work"/new/usr/{bin,lib,share}
  mv "$work"/tree/usr/bin/go* "$work/new/usr/bin"
  mv "$work"/tree/usr/lib/go* "$work/new/usr/lib"
  mv "$work"/tree/usr/share/go* "$work/new/usr/share"
}

obtain_go() {
  unpack_probe=version
  unpack_for Drivers "go-$debian_release"
  [[ -x $target/usr/bin/go ]] || unpack_once "$target/usr/bin/go" go_from_debian
  echo "$target"
}

# run_go DIRECTORY ARGUMENT... uses only the libraries in the directory that obtain_go has printed.
run_go() {
  env -u GOROOT -u GOFLAGS GO111MODULE=off GOTOOLCHAIN=local CGO_ENABLED=0 GOPATH="$1/usr/share/gocode" GOCACHE="$1/cache" "$1/usr/bin/go" "${@:2}"
}

modules_from_npm() {
  mkdir "$work/new"
  cp "$sources"/package*.json "$work/new"
  try npm ci --prefix "$work/new" --ignore-scripts --no-audit --no-fund
}

obtain_node_modules() {
  prerequisites_require_node
  unpack_for Drivers "node-$(digest "$sources/package-lock.json")"
  [[ -d $target ]] || unpack_once "$target" modules_from_npm
  echo "$target/node_modules"
}

jars_from_maven() {
  try mvn -B -q -f "$sources/pom.xml" org.apache.maven.plugins:maven-dependency-plugin:3.11.0:copy-dependencies -DoutputDirectory="$work/new"
}

obtain_jars() {
  prerequisites_install maven java
  unpack_for Drivers "java-$(digest "$sources/pom.xml")"
  [[ -d $target ]] || unpack_once "$target" jars_from_maven
  echo "$target"
}
