# shellcheck shell=bash
# Sourced by the programs of deploy/ and multi-jvm-tests/: finds Java 25 and PostgreSQL, and installs the Debian packages that are absent.
# shellcheck source=deploy/src/main/dist/libexec/server-programs.sh
source "$(dirname -- "${BASH_SOURCE[0]}")/../src/main/dist/libexec/server-programs.sh"

prerequisites_maven=$(cd -- "$(dirname -- "${BASH_SOURCE[0]}")" && pwd)/maven.sh
# Set here, because Maven may be unpacked in a subshell. Until then the directory does not exist.
PATH=$("$prerequisites_maven")/bin:$PATH

say() { printf '%s\n' "$*" >&2; }
die() {
  say "error: $1"
  exit "${2:-1}"
}

# prerequisites_release [KEY] prints a value of os-release, by default the name that people know the release by.
prerequisites_release() {
  # shellcheck disable=SC1091
  (. /etc/os-release 2>/dev/null && name=${1:-PRETTY_NAME} && printf '%s\n' "${!name:-}") || true
}

# Whoever runs another distribution shall know first that nobody tried it, and what to install where apt-get does not help.
prerequisites_say_release() {
  case $(prerequisites_release ID)-$(prerequisites_release VERSION_ID) in
    debian-12 | debian-13) ;;
    *)
      say "This script is tested on Debian 12 and 13, but this system is $(prerequisites_release). If a package cannot be installed, install it" \
        'manually: a JDK 25, Maven 3.10, GCC, PostgreSQL 13 to 19 (server, client, contrib and server headers), HAProxy, PgBouncer, iproute2, procps.'
      ;;
  esac
}

# prerequisites_java25 [tool] prints the home of a Java 25 that has bin/TOOL (javac: a JDK). If there is none it installs the
# release's package, or exits 2 where the release has none.
prerequisites_java25() {
  local tool=${1:-javac} package=openjdk-25-jdk-headless
  prerequisites_find_java25 "$tool" && return 0
  if prerequisites_has_package "$package"; then
    prerequisites_install_packages "$package"
    prerequisites_find_java25 "$tool" && return 0
  fi
  prerequisites_no_java25
  exit 2
}

prerequisites_find_java25() {
  local home
  for home in "${MATRIARCH_JAVA_HOME:-}" "${JAVA_HOME:-}" /usr/lib/jvm/*25*; do
    if [[ -n $home && -x $home/bin/$1 ]] && grep -qs '^JAVA_VERSION="25[".]' "$home/release"; then
      printf '%s\n' "$home"
      return 0
    fi
  done
  return 1
}

prerequisites_no_java25() {
  local codename
  say 'error: could not find a Java 25 JDK (searched MATRIARCH_JAVA_HOME, JAVA_HOME and /usr/lib/jvm/*25*)'
  codename=$(prerequisites_release VERSION_CODENAME)
  if [[ -n $codename ]] && command -v apt-get >/dev/null; then
    say "$(prerequisites_release) has no package for it. Install Eclipse Temurin 25:"
    say '  apt-get install -y wget ca-certificates'
    say '  wget -O /etc/apt/keyrings/adoptium.asc https://packages.adoptium.net/artifactory/api/gpg/key/public'
    say "  echo 'deb [signed-by=/etc/apt/keyrings/adoptium.asc] https://packages.adoptium.net/artifactory/deb $codename main' >/etc/apt/sources.list.d/adoptium.list"
    say '  apt-get update && apt-get install -y temurin-25-jdk'
  fi
  say 'Or unpack the archive of any Java 25 JDK and set MATRIARCH_JAVA_HOME to its directory.'
}

# prerequisites_install NAME... installs what is absent of: postgresql (any supported version), postgresql-NN, haproxy, iproute2,
# procps, nftables, faketime, strace, wirefilter, maven, java (any, which Maven runs on), debootstrap, passt, etcd, patroni, pgbackrest, chromium,
# promtool, alertmanager, pgbouncer, pg_cron, curl, openssl, rpm, jq, gcc, python3, ansible, ansible-lint.
prerequisites_install() {
  local name packages=()
  for name in "$@"; do
    case $name in
      postgresql) server_programs >/dev/null || packages+=(postgresql) ;;
      postgresql-*)
        if ! server_programs "${name#*-}" >/dev/null; then
          prerequisites_has_package "$name" || prerequisites_no_postgresql "${name#*-}"
          packages+=("$name")
        fi
        ;;
      haproxy) prerequisites_on_path haproxy || packages+=(haproxy) ;;
      pgbouncer) prerequisites_on_path pgbouncer || packages+=(pgbouncer) ;;
      iproute2) prerequisites_on_path ip || packages+=(iproute2) ;;
      procps) prerequisites_on_path ps || packages+=(procps) ;;
      nftables) prerequisites_on_path nft || packages+=(nftables) ;;
      faketime) prerequisites_on_path faketime || packages+=(faketime) ;;
      strace | curl | openssl | rpm | jq | python3 | ansible-lint) prerequisites_on_path "$name" || packages+=("$name") ;;
      wirefilter) { prerequisites_on_path wirefilter && prerequisites_on_path vde_switch; } || packages+=(vde-wirefilter vde-switch vdeplug) ;;
      ansible) { prerequisites_on_path ansible-community && prerequisites_on_path ssh; } || packages+=(ansible openssh-client) ;;
      maven) prerequisites_on_path mvn || packages+=(maven) ;;
      debootstrap) prerequisites_on_path debootstrap || packages+=(debootstrap) ;;
      passt) prerequisites_on_path pasta || packages+=(passt) ;;
      etcd) prerequisites_on_path etcd || packages+=(etcd-server) ;;
      patroni) prerequisites_on_path patroni || packages+=(patroni python3-etcd) ;;
      pgbackrest) prerequisites_on_path pgbackrest || packages+=(pgbackrest) ;;
      pg_cron) # for the newest PostgreSQL, if the release has it
        name=$(server_programs) || continue
        name=${name%/bin}
        if [[ ! -e $name/lib/pg_cron.so ]] && prerequisites_has_package "postgresql-${name##*/}-cron"; then
          packages+=("postgresql-${name##*/}-cron")
        fi
        ;;
      chromium) prerequisites_on_path chromium || packages+=(chromium fonts-liberation) ;;
      promtool) prerequisites_on_path promtool || packages+=(prometheus) ;;
      alertmanager) prerequisites_on_path prometheus-alertmanager || packages+=(prometheus-alertmanager) ;;
      shellcheck) prerequisites_on_path shellcheck || packages+=(shellcheck) ;;
      gcc) { prerequisites_on_path gcc && [[ -e /usr/include/signal.h ]]; } || packages+=(gcc libc6-dev) ;;
      git) prerequisites_on_path git || packages+=(git) ;;
      java) prerequisites_on_path java || packages+=(default-jdk-headless) ;;
      *) die "prerequisites_install: unknown name $name" ;;
    esac
  done
  ((${#packages[@]} == 0)) || prerequisites_install_packages "${packages[@]}"
  if [[ " $* " == *' maven '* ]] && ! prerequisites_has_current_maven; then
    "$prerequisites_maven" --unpack >/dev/null || exit 2
    hash -r
  fi
}

# prerequisites_test_servers VERSION unpacks this PostgreSQL for the tests, and sets $postgresql to the
# directory of its programs. The distribution's pgBackRest can be too old for it, so the newest comes first on the PATH.
prerequisites_test_servers() {
  local lib=${prerequisites_maven%/*} pgbackrest
  postgresql=$("$lib/postgresql.sh" "$1") && pgbackrest=$("$lib/pgbackrest.sh" newest) || exit
  export PATH=${pgbackrest%/*}:$PATH
}

prerequisites_has_current_maven() {
  local version
  version=$(JAVA_HOME=${JAVA25_HOME:-${JAVA_HOME:-}} mvn -B -q --version 2>/dev/null | grep -Eom 1 '[0-9]+[.][0-9]+[.][0-9]+') || return 1
  printf '3.10\n%s\n' "$version" | sort --version-sort --check=quiet
}

# Debian's packages are too old.
prerequisites_require_node() {
  local version
  version=$(node --version 2>/dev/null) && prerequisites_on_path npm && printf 'v26\n%s\n' "$version" | sort --version-sort --check=quiet ||
    die "Node.js 26 or later is required, with npm, but ${version:-none} is on the PATH. Install it, for example with: micromamba create -p DIRECTORY -c conda-forge nodejs=26" 2
}

# A release of Debian has one version; the PostgreSQL project has packages of all, and Debian the program that adds them.
prerequisites_no_postgresql() {
  say "error: PostgreSQL $1 is not installed, and $(prerequisites_release) has no package for it."
  if command -v apt-get >/dev/null; then
    say "To add the PostgreSQL apt repository, run: apt-get install -y postgresql-common ca-certificates && /usr/share/postgresql-common/pgdg/apt.postgresql.org.sh"
  fi
  exit 2
}

prerequisites_install_packages() {
  prerequisites_can_install "$@"
  say "installing missing packages with apt-get: $*"
  prerequisites_hold_services
  if [[ " $*" == *' postgresql'* ]]; then
    prerequisites_no_default_cluster
  fi
  prerequisites_apt "$@"
  prerequisites_release_services
  local package service
  for package in haproxy pgbouncer etcd-server prometheus-alertmanager; do
    service=${package%-server}
    if [[ " $* " == *" $package "* ]] && systemctl disable "$service" >/dev/null 2>&1; then
      say "the service $service is disabled. To enable it, run: systemctl enable --now $service"
    fi
  done
}

# Debian puts haproxy and ip into sbin, which not every PATH has.
prerequisites_on_path() { PATH=$PATH:/usr/sbin:/sbin command -v "$1" >/dev/null; }

prerequisites_can_install() {
  command -v apt-get >/dev/null || die "these packages are missing, and apt-get is not available: $*" 2
  ((EUID == 0)) || die "these packages are missing. Run as root: apt-get install $*" 2
}

# A package that is installed for tests must not bring up its service: policy-rc.d forbids it, as in container images.
prerequisites_hold_services() {
  prerequisites_policy=/usr/sbin/policy-rc.d
  if [[ -e $prerequisites_policy ]]; then
    prerequisites_policy=
    return 0
  fi
  trap prerequisites_release_services EXIT
  printf '#!/bin/sh\nexit 101\n' >"$prerequisites_policy"
  chmod 755 "$prerequisites_policy"
}

prerequisites_release_services() {
  if [[ -n ${prerequisites_policy:-} ]]; then
    rm -f "$prerequisites_policy"
    prerequisites_policy=
    trap - EXIT
  fi
}

# Has to be said before the server package comes, which otherwise makes a cluster "main" and starts it at every boot.
prerequisites_no_default_cluster() {
  local conf=/etc/postgresql-common/createcluster.conf
  [[ -e $conf ]] || prerequisites_apt postgresql-common
  if ! grep -Eqs '^[[:space:]]*create_main_cluster[[:space:]]*=[[:space:]]*false' "$conf"; then
    say "setting create_main_cluster = false in $conf"
    sed -i -E 's/^[[:space:]]*(create_main_cluster[[:space:]]*=.*)$/#\1/' "$conf"
    printf 'create_main_cluster = false\n' >>"$conf"
  fi
}

# Whether apt-get could install it.
prerequisites_has_package() {
  command -v apt-cache >/dev/null || return 1
  prerequisites_is_listed "$1" || { ((EUID == 0)) && prerequisites_fetch_lists && prerequisites_is_listed "$1"; }
}

prerequisites_is_listed() { [[ $(LC_ALL=C apt-cache policy "$1" 2>/dev/null) == *'Candidate: '[!\(]* ]]; }

prerequisites_fetch_lists() {
  say 'fetching the package lists (apt-get update)'
  DEBIAN_FRONTEND=noninteractive apt-get -q update </dev/null >&2 || say 'warning: apt-get update failed'
}

# Lists that are absent or out of date are the usual reason why an installation fails: then they are fetched, once.
prerequisites_apt() {
  local lists
  lists=$(find /var/lib/apt/lists -maxdepth 1 -name '*_Packages*' -print -quit 2>/dev/null || true)
  if [[ -n $lists ]] && prerequisites_apt_install "$@"; then
    return 0
  fi
  prerequisites_fetch_lists
  prerequisites_apt_install "$@" || die "apt-get could not install: $*" 2
}

prerequisites_apt_install() {
  DEBIAN_FRONTEND=noninteractive apt-get -q -y \
    -o Dpkg::Options::=--force-confdef -o Dpkg::Options::=--force-confold -o DPkg::Lock::Timeout=120 \
    install --no-install-recommends "$@" </dev/null >&2
}
