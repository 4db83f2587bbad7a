# The files must stay as they are, with their modification times: the AOT cache depends on them.
%global __os_install_post %{nil}
%global _build_id_links none
%global debug_package %{nil}
# RHEL 8 can read these, also in FIPS mode.
%global _binary_payload w6.gzdio
%global _binary_filedigest_algorithm 8

Name: matriarch
Version: %{matriarch_version}
Release: 1
Summary: PostgreSQL high availability with built-in leader election
License: Apache-2.0 AND GPL-2.0-only WITH Classpath-exception-2.0 AND LGPL-2.1-only AND MIT AND BSD-2-Clause AND BSD-3-Clause
# rpmbuild would skip Java's libraries, which are not executable. deploy/package runs its generator on all of them.
AutoReqProv: no
Requires: %{matriarch_libraries}
Requires: bash coreutils findutils grep openssl sed util-linux
Requires(pre): coreutils shadow-utils
Suggests: haproxy iproute perl-interpreter pgbouncer

%description
@DESCRIPTION@

%install
cp -al %{matriarch_tree}/. %{buildroot}

%pre
set -e
# As in PostgreSQL's RPMs, which may be installed later.
getent group postgres >/dev/null || groupadd -r -f -g 26 postgres
if ! getent passwd postgres >/dev/null; then
  if getent passwd 26 >/dev/null; then set --; else set -- -u 26; fi
  useradd -r -M "$@" -g postgres -d /var/lib/pgsql -s /bin/bash -c 'PostgreSQL Server' postgres
  [ -e /var/lib/pgsql ] || install -d -m 700 -o postgres -g postgres /var/lib/pgsql
fi
getent group matriarch-address >/dev/null || groupadd -r matriarch-address
getent passwd matriarch-address >/dev/null ||
  useradd -r -M -g matriarch-address -d / -s /sbin/nologin -c 'Matriarch virtual IP address' matriarch-address

%post
@SHARED@
# Patroni's own program stays.
[ -e /usr/bin/patronictl ] || ln -sf /usr/lib/matriarch/bin/patronictl /usr/bin/patronictl
if [ "$1" = 1 ]; then after_installation ''; else after_installation 'the previous version'; fi

%preun
@SHARED@
[ "$1" = 0 ] || exit 0
[ "$(readlink /usr/bin/patronictl)" != /usr/lib/matriarch/bin/patronictl ] || rm /usr/bin/patronictl
before_removal
disable_units

%postun
@SHARED@
[ "$1" != 0 ] || after_removal

%files
%defattr(-,root,root,-)
%dir /etc/matriarch
/usr/bin/matriarch
/usr/lib/matriarch
/usr/lib/systemd/system/*
/usr/libexec/matriarch
/usr/share/bash-completion/completions/matriarch
/usr/share/doc/matriarch
/usr/share/man/man1/*
