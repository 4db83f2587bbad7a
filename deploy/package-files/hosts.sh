# shellcheck shell=bash
# Sourced by trial: hosts that boot systemd in namespaces, each on an overlay of $image below $work and in a control group below $cgroup.
# shellcheck disable=SC2154
declare -A address=([node1]=10.0.0.1 [node2]=10.0.0.2 [node3]=10.0.0.3 [client]=10.0.0.10)
declare -A container=() init=()

make_disk() {
  local host=$1 dir=$work/$1
  mkdir -p "$dir"/{root,upper,work} "$cgroup/$host"
  mount -t overlay -o "lowerdir=$image,upperdir=$dir/upper,workdir=$dir/work" overlay "$dir/root"
  echo "$host" >"$dir/root/etc/hostname"
  printf '127.0.0.1 localhost\n%s %s\n' "${address[$host]}" "$host" >"$dir/root/etc/hosts"
}

make_hosts() {
  local host
  mount -t tmpfs tmpfs /run
  ip link add name switch up type bridge
  for host in "${!address[@]}"; do
    make_disk "$host"
    ip netns add "$host"
    ip link add "$host" up master switch type veth peer name eth0 netns "$host"
    ip -n "$host" address add "${address[$host]}/24" dev eth0
    ip -n "$host" link set eth0 up
    ip -n "$host" link set lo up
  done
}

# Runs as process 1 of a host. /proc/sys and /sys are read-only, so that systemd changes nothing on this machine.
become_init() {
  set -e
  mount --rbind "$1" "$1"
  cd "$1" || exit
  mount -t proc proc proc
  mount --bind -o ro proc/sys proc/sys
  mount -t sysfs -o ro sysfs sys
  mount -t cgroup2 cgroup2 sys/fs/cgroup
  mount -t tmpfs -o mode=755 tmpfs run
  cat /proc/sys/kernel/random/uuid >run/boot_id
  mount --bind run/boot_id proc/sys/kernel/random/boot_id
  mount -t tmpfs -o mode=755 tmpfs dev
  mkdir -p dev/pts dev/shm old
  mount -t tmpfs tmpfs dev/shm
  mount -t devpts -o newinstance,ptmxmode=666 devpts dev/pts
  cp -a /dev/{null,zero,full,random,urandom,tty} dev
  ln -s pts/ptmx dev/ptmx
  pivot_root . old
  hash -r
  umount -l /old
  exec setpriv --bounding-set -sys_module,-sys_time,-sys_rawio env -i container=other /sbin/init
}

# on HOST COMMAND...
on() {
  nsenter -t "${init[$1]}" -m -u -i -n -p -r -w \
    env -i PATH=/usr/sbin:/usr/bin HOME=/root LANG=C.UTF-8 DEBIAN_FRONTEND=noninteractive "${@:2}"
}

# Packets are dropped silently: the host still has a carrier.
disconnect() { ip link set "$1" nomaster; }
connect() { ip link set "$1" master switch; }

has_booted() {
  init[$1]=$(pgrep -P "${container[$1]}" -x systemd) || return 1
  [[ $(on "$1" systemctl is-system-running 2>/dev/null) =~ ^(running|degraded)$ ]]
}

boot() {
  local host group
  for host; do
    connect "$host"
    group=$(mktemp -d "$cgroup/$host/boot.XXXXXX")
    (
      echo 0 >"$group/cgroup.procs"
      exec nsenter --net="/run/netns/$host" unshare --mount --pid --uts --ipc --cgroup --fork \
        bash -c "$(declare -f become_init); become_init \"\$1\"" init "$work/$host/root"
    ) >>"$logs/$host.console" 2>&1 &
    container[$host]=$!
    disown
  done
  for host; do await 300 has_booted "$host"; done
}

is_off() { ! kill -0 "${container[$1]}" 2>/dev/null; }

reboot_hosts() {
  local host
  for host; do on "$host" systemctl --no-block reboot || true; done
  for host; do await 180 is_off "$host"; done
  boot "$@"
}

# Disconnected first, since a host that loses power closes no connections.
kill_host() {
  disconnect "$1"
  kill -KILL "${init[$1]}"
  await 60 is_off "$1"
}

# The host must be off.
replace_disk() {
  journal "$1" -o short-precise >"$logs/$1.replaced.journal"
  umount "$work/$1/root"
  rm -rf --one-file-system -- "${work:?}/$1"
  make_disk "$1"
}

# journal HOST OPTION...: also of a host that is off.
journal() { chroot "$work/$1/root" journalctl --quiet --no-pager --directory /var/log/journal "${@:2}"; }
