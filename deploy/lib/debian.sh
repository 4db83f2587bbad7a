# shellcheck shell=bash
# Sourced by deploy/lib/fresh-debian and deploy/package-check: installs the Debian release $release into $folder.
# shellcheck disable=SC2154
readonly cache=/var/cache/matriarch-tests/fresh

step() { say "$((SECONDS / 60)) min $((SECONDS % 60)) s: $*"; }

# Prints the address from which apt-get has the packages with this label.
mirror() {
  # shellcheck disable=SC2016
  apt-get indextargets --format '$(LABEL) $(REPO_URI)' 'Created-By: Packages' | awk -v label="$1" '$1 == label && !found++ { print $2 }'
}

# Unpacks the bare release, which was installed within the last weeks, or installs it.
install_debian() {
  local mirror security base=$cache/$release.tar
  mirror=$(mirror Debian)
  [[ -n $mirror ]] || prerequisites_fetch_lists
  mirror=$(mirror Debian) security=$(mirror Debian-Security)
  [[ -n $mirror ]] || die "apt-get of this machine has no Debian packages to hand on" 2
  step "installing Debian $release into $folder"
  if [[ -n $(find "$base" -mtime -30 2>/dev/null) ]]; then
    tar -C "$folder" -xpf "$base"
  else
    bootstrap "$mirror"
    tar -C "$folder" -cf "$base.new" .
    mv "$base.new" "$base"
  fi
  {
    printf 'deb %s %s main\n' "$mirror" "$release" "$mirror" "$release-updates"
    [[ -z $security ]] || printf 'deb %s %s main\n' "$security" "$release-security"
  } >"$folder/etc/apt/sources.list"
}

bootstrap() {
  # A machine that crashes meanwhile leaves nothing worth keeping.
  mkdir -p "$folder/etc/dpkg/dpkg.cfg.d"
  echo force-unsafe-io >"$folder/etc/dpkg/dpkg.cfg.d/fresh"
  if ! debootstrap --variant=minbase --include=ca-certificates "$release" "$folder" "$1" >"$cache/debootstrap.log" 2>&1; then
    tail -n 15 "$cache/debootstrap.log" >&2
    die 'debootstrap failed'
  fi
}

# How this machine gets to the world.
hand_in_settings() {
  local file
  apt-config dump | grep -E '^Acquire::(https?::|Check-|Retries)' >"$folder/etc/apt/apt.conf.d/50fresh" || true
  for file in /etc/hosts /etc/mavenrc /etc/maven/settings.xml ~/.mavenrc ~/.m2/settings.xml /usr/local/share/ca-certificates; do
    [[ -e $file ]] || continue
    mkdir -p "$folder${file%/*}"
    cp -rL --preserve=mode "$file" "$folder${file%/*}/"
  done
  # A name server on loopback is not reached from here; systemd-resolved writes down the real ones.
  file=/run/systemd/resolve/resolv.conf
  [[ -e $file ]] || file=/etc/resolv.conf
  cat "$file" >"$folder/etc/resolv.conf"
  chroot "$folder" update-ca-certificates >/dev/null 2>&1 || die 'update-ca-certificates failed'
}

# One installation at a time uses the cache.
lock_cache() {
  mkdir -p "$cache/packages"
  exec {lock}>"$cache/lock"
  flock -n "$lock" || { say 'waiting for another deploy/fresh or deploy/package-check to finish' && flock "$lock"; }
}
