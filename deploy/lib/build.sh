# shellcheck shell=bash
# Sourced after prerequisites.sh: compiles with the JDK in JAVA25_HOME, without linting. A build has one of three scopes, each of which
# includes those before it: distribution, programs (of multi-jvm-tests) and tests.

build_root=$(cd -- "$(dirname -- "${BASH_SOURCE[0]}")/../.." && pwd)

# On Java 25 Maven compiles all modules in its own JVM, which ends before the optimizing compiler would pay off.
build_maven() {
  local flags='-XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:ReservedCodeCacheSize=128m -Xms512m'
  flags+=' --enable-native-access=ALL-UNNAMED --sun-misc-unsafe-memory-access=allow'
  env -C "$build_root" JAVA_HOME="$JAVA25_HOME" MAVEN_OPTS="${MAVEN_OPTS:-$flags}" mvn -B "$@"
}

# build_inputs SCOPE [MAVEN-OPTION...] prints a hash of what the build depends on. Most options only concern the tests.
build_inputs() (
  cd "$build_root" || exit
  local sources=(*/src/main)
  [[ $1 != tests ]] || sources=(*/src)
  {
    cat "$JAVA25_HOME/release"
    printf '%s\n' "${@:2}" | grep -E '^-(P|D(revision|distribution|maven[.]|.*[.]version=))' || true
    find LICENSE pom.xml ./*/pom.xml "${sources[@]}" -type f -exec sha256sum {} + -executable -exec ls {} + | LC_ALL=C sort
  } | sha256sum
)

# Whether the sources are those of the last build, and nothing else has written or removed its output.
build_is_current() (
  cd "$build_root" || exit
  local stamp=target/built/$1
  [[ -e $stamp && $(<"$stamp") == "$(build_inputs "$@")" && -x deploy/target/matriarch/bin/matriarch ]] &&
    [[ -z $(find ./*/target/*classes deploy/target/matriarch/lib -newer "$stamp" -print -quit 2>&1) ]]
)

# build_anew SCOPE [MAVEN-OPTION...] compiles everything, because deploy/test leaves classes that Maven takes to be up to date.
build_anew() {
  local goals
  case $1 in
    distribution) goals=(-Dmaven.test.skip=true -pl deploy -am package) ;;
    programs) goals=(-Dmaven.test.skip=true package) ;;
    tests) goals=(-DskipTests package dependency:build-classpath -Dmdep.outputFile=target/classpath) ;;
  esac
  rm -rf -- "$build_root"/target/built "$build_root"/*/target/{classes,test-classes,generated-*sources}
  build_maven -T 2 -Dexec.skip "${@:2}" "${goals[@]}"
}

# build_quietly SCOPE [MAVEN-OPTION...] builds only if necessary, because a build invalidates the AOT cache.
build_quietly() (
  local log=$build_root/deploy/target/build.log main all lock
  # deploy/verify has built, and its tests are using the result.
  [[ ${MATRIARCH_BUILD_IN_USE:-} != "$build_root" ]] || exit 0
  mkdir -p "${log%/*}"
  exec {lock}>"${log%.log}.lock"
  flock "$lock"
  prerequisites_install gcc
  if build_is_current "$@"; then
    # Another version of PostgreSQL may have been installed since.
    exec "$build_root/deploy/lib/commit-guard.sh" --link "$build_root/deploy/target/matriarch/libexec/commit-guard"
  fi
  prerequisites_install maven java
  say "building, which takes about a minute (the log is $log)"
  main=$(build_inputs distribution "${@:2}") all=$(build_inputs "$@")
  if ! build_anew "$@" </dev/null >"$log" 2>&1; then
    { grep -m 30 '^\[ERROR\]\|^  ' "$log" || tail -n 30 "$log"; } >&2
    die 'the build failed'
  fi
  mkdir -p "$build_root/target/built"
  echo "$main" >"$build_root/target/built/distribution"
  [[ $1 == distribution ]] || echo "$main" >"$build_root/target/built/programs"
  echo "$all" >"$build_root/target/built/$1"
)
