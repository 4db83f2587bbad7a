#!/bin/bash
# maven.sh prints the home of the Maven that the scripts use where the installed one is too old, as on Debian 12 and 13.
# With --unpack, the installed Maven downloads it first. Exit status: 2 if it cannot be obtained.
set -euo pipefail
# shellcheck source=deploy/lib/unpack.sh
source "$(dirname -- "${BASH_SOURCE[0]}")/unpack.sh"

readonly version=3.10.3

from_maven() {
  try env -C "$work" mvn -B -q org.apache.maven.plugins:maven-dependency-plugin:3.11.0:copy \
    "-Dartifact=org.apache.maven:apache-maven:$version:tar.gz:bin" -DoutputDirectory=.
  mkdir "$work/new"
  tar -C "$work/new" --strip-components=1 -xzf "$work"/apache-maven-*.tar.gz
}

unpack_for Maven "$version"
[[ ${1:-} != --unpack ]] || unpack_once "$target" from_maven
echo "$target"
