# shellcheck shell=bash
# Sourced by the programs beside it, which set root and module and have sourced prerequisites.sh: builds their programs and runs them.
# program_flags, where it is set, are more options of Java.

source "$root/deploy/lib/build.sh"

program_run() {
  exec "$java25/bin/java" -XX:+UseSerialGC -Xmx512m "${program_flags[@]}" --enable-native-access=ALL-UNNAMED \
    -Dstdout.encoding=UTF-8 -Dstderr.encoding=UTF-8 -Dbasedir="$module" ${postgresql:+"-Dtests.postgresql=$postgresql"} \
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
  prerequisites_test_servers stable
  JAVA25_HOME=$java25 build_quietly programs
  program_run "$class" "$@"
}
