# shellcheck shell=bash
# Sourced by the programs beside it, which set root and module and have sourced prerequisites.sh: builds their programs and runs them.
# program_flags, where it is set, are more options of Java. program_newest names a program to use in its newest version.

# Whether something has not been built yet, or a source is newer than what was.
program_is_outdated() {
  local jars=("$root"/deploy/target/matriarch/lib/matriarch-deploy-*.jar "$module"/target/matriarch-multi-jvm-tests-*.jar)
  local jar
  for jar in "${jars[@]}"; do
    [[ -e $jar ]] || return 0
    [[ -z $(find "$root"/pom.xml "$root"/*/pom.xml "$root"/*/src/main -type f -newer "$jar" -print -quit) ]] || return 0
  done
  [[ ! -d $module/target/lib ]]
}

# Two that are started at once would build over each other's heads.
program_build() {
  mkdir -p "$module/target"
  local lock
  exec {lock}>"$module/target/build.lock"
  flock "$lock"
  if program_is_outdated; then
    program_build_now
  fi
  exec {lock}>&-
}

program_build_now() {
  say "building the distribution and the program (the log is $module/target/build.log)"
  if ! (cd "$root" && JAVA25_HOME=$java25 mvn -B -q -DskipTests package -pl multi-jvm-tests -am) \
    </dev/null >"$module/target/build.log" 2>&1; then
    tail -n 30 "$module/target/build.log" >&2
    die 'the build failed'
  fi
  # Maven leaves a jar alone whose own module has not changed; a program that runs must not have it replaced by the next.
  touch "$root"/deploy/target/matriarch/lib/matriarch-deploy-*.jar "$module"/target/matriarch-multi-jvm-tests-*.jar
}

program_run() {
  exec "$java25/bin/java" -XX:+UseSerialGC -Xmx512m "${program_flags[@]}" --enable-native-access=ALL-UNNAMED \
    -Dstdout.encoding=UTF-8 -Dstderr.encoding=UTF-8 -Dbasedir="$module" \
    -cp "$(printf '%s:' "$module"/target/matriarch-multi-jvm-tests-*.jar)$module/target/lib/*" "$@"
}

# program CLASS PACKAGES WORD... builds what is outdated and runs the program, or only its help.
program() {
  local class=$1 packages=$2
  shift 2
  case " $* " in
    # HelpTest keeps these files equal to what the programs print.
    *' --help '* | *' -h '*) exec cat "$module/help/${class##*.}.txt" ;;
  esac
  ((EUID == 0)) || die "this runs as root, which makes network namespaces: sudo $0 …" 2
  java25=$(prerequisites_java25 javac)
  export PATH=$PATH:/usr/sbin:/sbin
  # shellcheck disable=SC2086 # Several words.
  prerequisites_install $packages
  [[ -z ${program_newest:-} ]] || PATH=$("$root/deploy/lib/$program_newest.sh" newest):$PATH
  if program_is_outdated; then
    prerequisites_install maven java
    program_build
  fi
  program_run "$class" "$@"
}
