# shellcheck shell=bash
# Sourced by drivers.sh: unpacks the drivers. Each function prints a path, and must run in a subshell.
# Python and Go come from Debian's testing release, which has current drivers.
shopt -s inherit_errexit
sources=$(realpath "$(dirname -- "${BASH_SOURCE[0]}")")
# shellcheck source=deploy/lib/prerequisites.sh
source "$sources/../prerequisites.sh"
# shellcheck source=deploy/lib/unpack.sh
source "$sources/../unpack.sh"

readonly debian_release=forky gitea_version=1.25
unpack_what='the drivers'

# A changed list of dependencies gets a directory of its own.
digest() { sha256sum <"$1" | cut -c 1-12; }

# write_loader SCRIPT PROGRAM ARGUMENT... is for programs that patchelf damages: the script calls the loader of unpack_link by name.
write_loader() {
  local command
  command=("$target/libraries/$(find "$work/new/libraries" -name 'ld-linux*' -printf %f -quit)" --library-path "$target/libraries" "$target/$2" "${@:3}")
  printf '#!/bin/bash\nexec %s "$@"\n' "${command[*]@Q}" >"$work/new/$1"
  chmod +x "$work/new/$1"
}

python_from_debian() {
  unpack_debian "$(echo python3-{psycopg,psycopg-c,psycopg-pool,psycopg2,asyncpg,django,sqlalchemy})" "$debian_release"
  # shellcheck disable=SC2119 # Only the libraries.
  unpack_link
  mkdir -p "$work"/new/usr/{bin,lib}
  cp -L "$work/tree/usr/bin/python3" "$work/new/usr/bin"
  mv "$work"/tree/usr/lib/python3* "$work/new/usr/lib"
  write_loader python usr/bin/python3 -E -s -X "pycache_prefix=$target/cache"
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

# PHP 8.2. With 8.4 and libpq 17, PDO closes its statements in a way that PgBouncer understands.
php_from_debian() {
  unpack_debian 'php8.2-cli php8.2-pgsql' bookworm
  mkdir "$work/new"
  cp "$work/tree/usr/bin/php8.2" "$work/new/php"
  cp "$work"/tree/usr/lib/php/*/pdo{,_pgsql}.so "$work/new"
  unpack_link "$work/new/php"
}

obtain_php() {
  unpack_for Drivers php-bookworm
  [[ -x $target/php ]] || unpack_once "$target/php" php_from_debian
  echo "$target"
}

miniflux_from_debian() {
  unpack_debian miniflux "$debian_release"
  mkdir "$work/new"
  mv "$work/tree/usr/bin/miniflux" "$work/new"
  # shellcheck disable=SC2119 # Only the libraries.
  unpack_link
  write_loader run miniflux
}

obtain_miniflux() {
  unpack_for Drivers "miniflux-$debian_release"
  [[ -x $target/run ]] || unpack_once "$target/run" miniflux_from_debian
  echo "$target/run"
}

# Debian has no Gitea. It uses this host's Git.
gitea_from_conda_forge() {
  command -v micromamba >/dev/null || die 'micromamba is not available to install it from conda-forge'
  try micromamba create --yes --quiet --no-rc --no-deps --override-channels --channel conda-forge --root-prefix "$work/root" \
    --prefix "$work/new" --relocate-prefix "$target" "gitea=$gitea_version"
}

obtain_gitea() {
  unpack_for Drivers "gitea-$gitea_version"
  [[ -x $target/bin/gitea ]] || unpack_once "$target/bin/gitea" gitea_from_conda_forge
  echo "$target/bin/gitea"
}
