# shellcheck shell=bash
# Sourced by trial: a round of patch.yml, from a local apt repository with higher versions of the packages that the hosts have.
# shellcheck disable=SC2154
readonly patch_repository=/srv/patches patch_suffix=+patched1

# repackage HOST PACKAGE DIRECTORY: builds the installed files and scripts again, as a higher version.
repackage() {
  local root=$work/$1/root tree=$3/$2 name
  mkdir -p "$tree/DEBIAN"
  # On the hosts, /bin, /lib and /sbin are links, and in a package they are directories.
  on "$1" dpkg-query --listfiles "$2" | sed -En '/^.(bin|lib|sbin)$/!s|^/||p' | tar -C "$root" --no-recursion -cf - -T - | tar -C "$tree" -xf -
  for name in preinst postinst prerm postrm config templates triggers conffiles; do
    [[ ! -e $root/var/lib/dpkg/info/$2.$name ]] || cp -p "$root/var/lib/dpkg/info/$2.$name" "$tree/DEBIAN/$name"
  done
  on "$1" dpkg-query --status "$2" | sed -e '/^Status:/d' -e '/^Conffiles:/d' -e '/^ \//d' -e "s/^Version: .*/&$patch_suffix/" >"$tree/DEBIAN/control"
}

# asks_for_reboot VERSION DIRECTORY: a package that, as a kernel's does, asks for a reboot when it is upgraded.
asks_for_reboot() {
  mkdir -p "$2/DEBIAN"
  printf '%s\n' 'Package: asks-for-reboot' "Version: $1" 'Architecture: all' 'Maintainer: Matriarch' 'Description: asks for a reboot' >"$2/DEBIAN/control"
  # shellcheck disable=SC2016
  printf '%s\n' '#!/bin/sh' '[ -z "$2" ] || touch /run/reboot-required' >"$2/DEBIAN/postinst"
  chmod 755 "$2/DEBIAN/postinst"
}

# index_packages DIRECTORY: makes it a repository for apt.
index_packages() {
  local package
  for package in "$1"/*.deb; do
    printf '%s\nFilename: ./%s\nSize: %s\nSHA256: %s\n\n' "$(dpkg-deb --field "$package")" "${package##*/}" \
      "$(stat -c %s "$package")" "$(sha256sum <"$package" | cut -d ' ' -f 1)"
  done >"$1/Packages"
}

# publish_patches REBOOTED HOST...: the repository becomes the hosts' only source. Only the host REBOOTED has the package that asks for a reboot.
publish_patches() {
  local trees=$work/patch-trees repository=$work/patches package tree node
  mkdir "$trees" "$repository"
  for package in "postgresql-$major" "postgresql-client-$major" postgresql-common; do repackage "$1" "$package" "$trees"; done
  asks_for_reboot 2 "$trees/asks-for-reboot"
  for tree in "$trees"/*; do
    dpkg-deb -Znone --build "$tree" "$repository/${tree##*/}.deb"
  done
  index_packages "$repository"
  for node in "${@:2}"; do
    cp -r "$repository" "$work/$node/root$patch_repository"
    rm -f "$work/$node/root/etc/apt/sources.list.d/"*
    echo "deb [trusted=yes] file:$patch_repository ./" >"$work/$node/root/etc/apt/sources.list"
  done
  asks_for_reboot 1 "$work/first-version"
  dpkg-deb --build "$work/first-version" "$work/$1/root/var/tmp/asks-for-reboot.deb"
  on "$1" dpkg --install /var/tmp/asks-for-reboot.deb
}

# play_patch OPTION...: boots the hosts that the playbook reboots. The play runs in the background, because boot sets variables.
play_patch() {
  local pid node
  playbook=patch.yml play "$@" &
  pid=$!
  while kill -0 "$pid" 2>/dev/null; do
    for node in "${nodes[@]}"; do
      if is_off "$node"; then
        echo "$node" >>"$work/rebooted"
        boot "$node"
      fi
    done
    sleep 0.5
  done
  wait "$pid"
}

patch_output_has() { grep -qE -- "$1" "$controller/output"; }
is_patched() { [[ $(on "$1" dpkg-query --show --showformat "\${Version}" "postgresql-$major") == *"$patch_suffix" ]]; }
runs_replaced_server() { on "$1" grep -q '/bin/postgres (deleted)' "/proc/$(postmaster "$1")/maps"; }
leader_timeline() { rest "$(leader)" patroni | grep -o '"timeline": *[0-9]*' | grep -o '[0-9]*$'; }
server_starts() { local node; for node in "${nodes[@]}"; do sed -n 3p "$(pid_file "$node")"; done; }

# The hosts in the order of their maintenance modes in the last play, with the beginnings and ends.
maintenance_order() {
  awk -F '[][]' '/^TASK/ { step = /Begin the maintenance/ ? "on" : /End the maintenance/ ? "off" : "" } step && /^changed:/ { printf "%s:%s ", $2, step }' "$controller/output"
}

# ansible_patch: the members are those of $nodes, in the inventory's order, and sql has a session that can create a table.
ansible_patch() {
  local former timeline starts node standbys=() order=''
  await_healthy
  former=$(leader) timeline=$(leader_timeline) starts=$(server_starts)
  for node in "${nodes[@]}"; do [[ $node == "$former" ]] || standbys+=("$node"); done
  step "patching ${standbys[*]} and then $former"
  publish_patches "${standbys[0]}" "${nodes[@]}" >>"$logs/commands.log" 2>&1
  : >"$work/rebooted"

  expect 'check mode succeeds' play_patch --check
  expect 'it names the upgrade' patch_output_has "upgrade postgresql-$major .*${patch_suffix#+}"
  expect 'it names the switchover' patch_output_has '"switch over"'
  for node in "${nodes[@]}"; do expect "it has not patched $node" not is_patched "$node"; done
  expect 'it has restarted no server' same "$starts" "$(server_starts)"

  sql 'CREATE UNLOGGED TABLE scratch AS SELECT 1 AS n'
  expect 'a switchover that would empty a table stops the playbook' not play_patch
  expect 'the error names the table' patch_output_has 'scratch.*To accept that'
  for node in "${standbys[@]}"; do order+="$node:on $node:off "; done
  expect 'the standbys were patched one at a time' same "$order" "$(maintenance_order)"
  expect "$former still leads" same "$former $timeline" "$(leader) $(leader_timeline)"
  expect 'and is not patched' not is_patched "$former"
  expect 'the table has its row' same 1 "$(sql 'SELECT n FROM scratch')"

  sql 'DROP TABLE scratch'
  expect 'the next run completes the round' play_patch
  expect 'it has patched only the former leader' same "$former:on $former:off " "$(maintenance_order)"
  await_healthy
  expect 'there was exactly one switchover' same $((timeline + 1)) "$(leader_timeline)"
  expect 'each server was restarted' not grep -Fx "$starts" <(server_starts)
  expect "only ${standbys[0]} was rebooted" same "${standbys[0]}" "$(<"$work/rebooted")"
  for node in "${nodes[@]}"; do
    expect "$node is patched" is_patched "$node"
    expect 'and runs the new server' not runs_replaced_server "$node"
    expect 'the packages have not started their own server' not on "$node" systemctl is-active "postgresql@$major-main"
  done

  starts=$(server_starts)
  expect 'a second run succeeds' play_patch
  expect 'and changes nothing' not patch_output_has 'changed=[1-9]'
  expect 'it has restarted no server' same "$starts" "$(server_starts)"
  expect_no_lost_row
}
