# shellcheck shell=bash
# Sourced by deploy/package: builds the Java runtime in $work/java, and finds what its binaries require of a host.
# shellcheck disable=SC2154

# What jdeps finds in the jars, except java.desktop and java.compiler, which only unused parts of the libraries need.
# jdk.naming.dns is loaded by name, for etcd3.srv. Pekko does not start without jdk.jfr.
readonly modules=java.base,java.management,java.naming,java.net.http,java.security.jgss,java.sql,jdk.crypto.ec,jdk.jfr,jdk.naming.dns,jdk.unsupported
# The versions in RHEL 8, the oldest supported system.
readonly release_glibc=2.28 release_glibcxx=3.4.25

# jdk_property JDK NAME
jdk_property() { sed -n "s/^$2=\"\(.*\)\"/\1/p" "$1/release"; }
is_native() { [[ $cpu == "$(uname -m)" ]]; }

# Sets cpu and architecture, the names that RPM and Debian have for the architecture of $runtime.
# shellcheck disable=SC2034
choose_architecture() {
  grep -qs '^JAVA_VERSION="25[".]' "$runtime/release" || die "$runtime is not a Java 25 JDK" 2
  case $(jdk_property "$runtime" OS_ARCH) in
    x86_64 | amd64) cpu=x86_64 architecture=amd64 ;;
    aarch64) cpu=aarch64 architecture=arm64 ;;
    *) die "$runtime is neither for amd64 nor for arm64" 2 ;;
  esac
  is_native || [[ -f $runtime/jmods/java.base.jmod ]] ||
    die "a build for another architecture requires $runtime/jmods. Add this JDK's JMOD files, or build on an $architecture host." 2
}

binaries() { find "$work/java" -type f \( -name '*.so' -o -executable \); }

build_runtime() {
  local jlink=("$runtime/bin/jlink")
  is_native || jlink=("$jdk/bin/jlink" --module-path "$runtime/jmods")
  step "building a Java runtime for $architecture from $runtime"
  "${jlink[@]}" -J-XX:TieredStopAtLevel=1 -J-XX:+UseSerialGC \
    --add-modules "$modules" --strip-java-debug-attributes --exclude-files '**.debuginfo,**.diz' --no-header-files --no-man-pages --output "$work/java"
  binaries | xargs -d '\n' "$cpu-linux-gnu-strip" --strip-unneeded
  sed -n '/^\(IMPLEMENTOR\|SOURCE_REPO\|FULL_VERSION\|BUILD_SOURCE\|OS_ARCH\)/p' "$runtime/release" >>"$work/java/release"
  # One requirement per line, such as libc.so.6(GLIBC_2.17)(64bit), without the runtime's own libraries.
  binaries | "$(rpm --eval '%{_rpmconfigdir}')/elfdeps" --requires | grep -F .so |
    grep -vFf <(find "$work/java" -name '*.so' -printf '%f(\n') | sort -u >"$work/requirements"
}

required_libraries() { cut -d '(' -f 1 "$work/requirements" | sort -u; }

# required_version GLIBC|GLIBCXX
required_version() { sed -n "s/GLIBC_ABI_DT_RELR/GLIBC_2.36/; s/.*($1_\([0-9.]*\)).*/\1/p" "$work/requirements" | sort -V | tail -n 1; }
requires_at_most() { printf '%s\n' "$(required_version "$1")" "$2" | sort -C -V; }

requirements_text() {
  local cxx
  cxx=$(required_version GLIBCXX)
  echo "Linux on $architecture with glibc $(required_version GLIBC) or newer${cxx:+, and libstdc++ with GLIBCXX_$cxx}"
}

check_portability() {
  requires_at_most GLIBC $release_glibc && requires_at_most GLIBCXX $release_glibcxx && return 0
  local problem
  problem="this Java runtime requires $(requirements_text), but the oldest supported systems have glibc $release_glibc."
  problem+=' To support them, unpack Eclipse Temurin 25 and specify it with --runtime.'
  [[ -z $for_release ]] || die "could not build a release: $problem" 2
  say "warning: $problem"
}

# Prints a line if $runtime lacks a security update. OpenJDK publishes one by the 21st of January, April, July and October, and vendors
# take some days longer.
outdated_runtime() {
  local year month due released
  read -r year month < <(date --date '27 days ago' '+%Y %-m')
  printf -v due '%d-%02d' "$year" $((month - (month - 1) % 3))
  released=$(jdk_property "$runtime" JAVA_VERSION_DATE)
  [[ $released > $due-13 ]] ||
    echo "Java $(jdk_property "$runtime" JAVA_VERSION) (${released:-undated}) lacks the security update of $due." \
      'Unpack the newest Eclipse Temurin 25, and specify it with --runtime.'
}

debian_dependencies() {
  local library
  for library in $(required_libraries); do
    case $library in
      ld-linux-* | lib[cm].so.6 | libdl.so.2 | libpthread.so.0 | librt.so.1) echo "libc6 (>= $(required_version GLIBC))" ;;
      libgcc_s.so.1) echo libgcc-s1 ;;
      libstdc++.so.6) echo libstdc++6 ;;
      libz.so.1) echo zlib1g ;;
      *) die "the Java runtime requires $library, whose package is not known. Specify another JDK with --runtime." ;;
    esac
  done | sort -u | paste -s -d , | sed 's/,/, /g'
}
