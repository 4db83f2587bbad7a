# shellcheck shell=bash
# Sourced by trial: turns a Debian host into a stand-in for RHEL with PostgreSQL's own RPMs. It gets their paths, users and units, and an
# RPM database that offers the symbols of glibc 2.28, from $glibc. All programs are still Debian's.
# The source of these facts is rpm/redhat/main in pgdg-packaging/pgdg-rpms: the units, the spec files and postgresql-NN-conf.patch.
# shellcheck disable=SC2154

build_base_rpm() {
  cat >"$work/base.spec" <<SPEC
Name: base
Version: 8
Release: 1
Summary: What a RHEL 8 host provides
License: Apache-2.0
Provides: system-release(releasever) = 8 /bin/sh bash coreutils findutils grep openssl sed shadow-utils util-linux postgresql$major-server
Provides: $(find "$glibc" -type f | "$(rpm --eval '%{_rpmconfigdir}')/elfdeps" --provides | sort -u | xargs)
%description
%files
SPEC
  rpmbuild -bb --define "_topdir $work/base" --define "_dbpath $work/base/db" "$work/base.spec"
}

# write_unit FILE USER LINE...
write_unit() {
  # shellcheck disable=SC2016
  printf '%s\n' '[Service]' "User=$2" "Group=$2" "${@:3}" 'ExecReload=/usr/bin/kill -HUP $MAINPID' KillSignal=SIGINT \
    '[Install]' WantedBy=multi-user.target >"$1"
}

# lay_out_as_red_hat HOST: before its first boot. postgresql-NN.service is enabled, as after the instructions on postgresql.org.
lay_out_as_red_hat() {
  local top=$work/$1/root pgdata=/var/lib/pgsql/$major/data
  local units=$top/usr/lib/systemd/system
  [[ -d $work/base ]] || build_base_rpm
  printf '%s\n' 'NAME="Rocky Linux"' ID=rocky 'ID_LIKE="rhel centos fedora"' VERSION_ID=8.10 PLATFORM_ID=platform:el8 >"$top/usr/lib/os-release"
  echo 'Rocky Linux release 8.10' >"$top/etc/redhat-release"
  mv "$top/usr/lib/postgresql/$major" "$top/usr/pgsql-$major"
  rm -rf "${top:?}"/{etc,usr/lib,var/lib,var/log}/postgresql "$units"/postgresql* "$units"-generators/postgresql* "$top"/etc/debian_version \
    "$top"/etc/systemd/system/*.wants/postgresql* "$top"/etc/init.d/{postgresql,pgbouncer} "$top"/usr/bin/{apt,apt-get} "$top"/usr/sbin/adduser
  ln -sf "/usr/pgsql-$major/bin/"{psql,createuser,createdb} "$top/usr/bin/"
  echo 'd /run/postgresql 0755 postgres postgres' >"$top/usr/lib/tmpfiles.d/postgresql-common.conf"
  write_unit "$units/postgresql-$major.service" postgres Type=notify "Environment=PGDATA=$pgdata/" \
    "ExecStart=/usr/pgsql-$major/bin/postgres -D \${PGDATA}" KillMode=mixed Restart=on-failure
  printf '%s\n' 'logging_collector = on' "log_filename = 'postgresql-%a.log'" 'log_truncate_on_rotation = on' 'log_rotation_size = 0' \
    >>"$top/usr/share/postgresql/$major/postgresql.conf.sample"
  mv "$top/usr/sbin/pgbouncer" "$top/usr/bin"
  write_unit "$units/pgbouncer.service" pgbouncer Type=notify 'ExecStart=/usr/bin/pgbouncer /etc/pgbouncer/pgbouncer.ini'
  install -D -m 644 <(echo '%_dbpath /var/lib/rpm') "$top/etc/rpm/macros"
  cp "$work"/base/RPMS/*/*.rpm "$top/var/tmp/base.rpm"
  chroot "$top" bash -e <<SCRIPT
usermod -d /var/lib/pgsql postgres
install -d -m 700 -o postgres -g postgres /var/lib/pgsql
useradd -r -U pgbouncer
chown pgbouncer: /etc/pgbouncer/*
LC_ALL=C.UTF-8 setpriv --reuid postgres --regid postgres --clear-groups /usr/pgsql-$major/bin/initdb --no-sync $pgdata
systemctl enable postgresql-$major
rpm -i /var/tmp/base.rpm
SCRIPT
}
