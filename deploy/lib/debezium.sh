#!/bin/bash
# debezium.sh VERSION prints the directory with the jars of embedded Debezium, which it downloads with Maven for the tests.
# Exit status: 2 if they cannot be obtained.
set -euo pipefail
lib=$(dirname -- "${BASH_SOURCE[0]}")
# shellcheck source=deploy/lib/unpack.sh
source "$lib/unpack.sh"

version=${1:-}
[[ $version =~ ^[0-9]+[.][0-9]+[.][0-9]+$ ]] || { echo 'usage: debezium.sh VERSION, such as 3.7.1' >&2; exit 2; }

from_maven() {
  try mvn -B -q -f "$lib/debezium/pom.xml" org.apache.maven.plugins:maven-dependency-plugin:3.11.0:copy-dependencies \
    -Ddebezium.version="$version.Final" -DincludeScope=runtime -DoutputDirectory="$work/new"
}

unpack_for Debezium "$version"
[[ -d $target ]] || unpack_once "$target" from_maven
echo "$target"
