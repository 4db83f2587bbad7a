# shellcheck shell=bash
# Sourced by deploy/package: packs the tree $home as an archive, an RPM and a Debian package, in $packed.
# shellcheck disable=SC2154

make_archive() {
  step 'packing the archive'
  tar -C "$work" --owner=0 --group=0 --numeric-owner --transform "s|^matriarch|matriarch-$version|" -cf - matriarch |
    gzip >"$packed/matriarch-$version-linux-$architecture.tar.gz"
}

# install_tree DIRECTORY: lays the files out as both packages install them. They are hard links, and must not be edited in place.
install_tree() {
  local tree=$1 doc=$1/usr/share/doc/matriarch unit
  mkdir -p "$tree"/{etc/matriarch,usr/bin,usr/libexec/matriarch,usr/lib/systemd/system} "$doc/examples"
  cp -al "$home" "$tree/usr/lib/matriarch"
  local home=$tree/usr/lib/matriarch
  ln -s ../lib/matriarch/bin/matriarch "$tree/usr/bin/matriarch"
  mv "$home/share/man" "$home/share/bash-completion" "$tree/usr/share"
  mv "$home"/share/* "$doc"
  # init, the demo and the rehearsal read conf and haproxy, and dpkg may be set to leave /usr/share/doc out.
  cp "$home"/{conf/pgbouncer.ini,haproxy/pgbouncer.cfg,conf/backup.cron} "$doc/examples"
  sed -i 's|/opt/matriarch/bin|/usr/bin|' "$doc/examples/backup.cron"
  cp "$home"/{conf/matriarch.yml,haproxy/haproxy.cfg,monitoring/alerts.yml,monitoring/grafana.json} "$doc/examples"
  # Under SELinux, a unit's program in /usr/lib would stay in systemd's confined domain.
  mv "$home"/libexec/{address-keeper,after-agent} "$tree/usr/libexec/matriarch"
  for unit in "$home"/systemd/*; do
    sed -e '/^# systemctl link/d' -e 's|/opt/matriarch/bin|/usr/bin|; s|/opt/matriarch/libexec|/usr/libexec/matriarch|; s|^Documentation=.*|Documentation=man:matriarch(1)|' \
      "$unit" >"$tree/usr/lib/systemd/system/${unit##*/}"
  done
  # One for each further agent of a host.
  sed -e 's|/etc/matriarch/matriarch.yml|/etc/matriarch/%i.yml|; s|^Description=.*|& (%i)|; s|^LogsDirectory=.*|&/%i|' \
    "$tree/usr/lib/systemd/system/matriarch.service" >"$tree/usr/lib/systemd/system/matriarch@.service"
  rm -r "$home"/{share,monitoring,systemd}
  cp "$files/debian/copyright" "$doc"
  gzip -9nf "$tree/usr/share/man/man1/matriarch.1"
  chmod -R u+w,go=u-w "$tree"
}

# insert MARK FILE: replaces each line @MARK@ of standard input with the file.
insert() { sed -e "/^@$1@/{r $2" -e 'd}'; }

make_rpm() {
  step 'packing the RPM'
  install_tree "$work/rpm"
  sed 's/%/%%/g' "$files/maintainer.sh" >"$work/shared"
  sed -n 's/^ \.\?//p' "$files/debian/control" >"$work/description"
  insert SHARED "$work/shared" <"$files/rpm/matriarch.spec" | insert DESCRIPTION "$work/description" >"$work/matriarch.spec"
  logged rpmbuild -bb --target "$cpu-linux" --define "_topdir $work/rpmbuild" --define "_dbpath $work/rpmbuild/db" \
    --define "packager ${maintainer//%/%%}" --define "matriarch_version $version" --define "matriarch_tree $work/rpm" \
    --define "matriarch_libraries $(xargs <"$work/requirements")" "$work/matriarch.spec"
  mv "$work/rpmbuild/RPMS/$cpu"/*.rpm "$packed"
}

make_deb() {
  step 'packing the Debian package'
  local tree=$work/deb name libraries control
  libraries=$(debian_dependencies)
  install_tree "$tree"
  mkdir "$tree/DEBIAN"
  install -D -m 644 "$files/debian/needrestart.conf" "$tree/etc/needrestart/conf.d/matriarch.conf"
  echo /etc/needrestart/conf.d/matriarch.conf >"$tree/DEBIAN/conffiles"
  install -D -m 644 "$files/debian/lintian-overrides" "$tree/usr/share/lintian/overrides/matriarch"
  printf 'matriarch (%s) stable; urgency=medium\n\n  * Release %s.\n\n -- %s  %s\n' "$version" "$version" "$maintainer" "$(date -R)" |
    gzip -9n >"$tree/usr/share/doc/matriarch/changelog.gz"
  for name in postinst prerm postrm; do
    insert SHARED "$files/maintainer.sh" <"$files/debian/$name" >"$tree/DEBIAN/$name"
    chmod 755 "$tree/DEBIAN/$name"
  done
  control=$(sed -e "s|@VERSION@|$version|; s|@ARCHITECTURE@|$architecture|; s|@LIBRARIES@|$libraries|" \
    -e "s|@SIZE@|$(du -sk --exclude=DEBIAN "$tree" | cut -f 1)|" "$files/debian/control")
  printf '%s\n' "${control/@MAINTAINER@/"$maintainer"}" >"$tree/DEBIAN/control"
  (cd "$tree" && find etc usr -type f -exec md5sum {} +) >"$tree/DEBIAN/md5sums"
  logged dpkg-deb --root-owner-group -b "$tree" "$packed/matriarch_${version}_$architecture.deb"
}
