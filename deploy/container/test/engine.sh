# shellcheck shell=bash
# Sourced by trial: does with namespaces what a container engine does. $work/NAME.json describes a container as a Compose service does.
# Published ports, restart policies, log drivers and control groups are left out.
: "${compose:?}" "${tools:?}" "${work:?}" "${logs:?}"
declare -A address=() parent=() process=() image_root=([tools]=$tools [haproxy]=$tools)
next_address=11
readonly name_server=10.0.0.2
readonly docker_capabilities=-all,+chown,+dac_override,+fowner,+fsetid,+kill,+setgid,+setuid,+setpcap,+net_bind_service,+sys_chroot

load_images() {
  local path='"Env": ["PATH=/usr/lib/postgresql/17/bin:/usr/sbin:/usr/bin", "LANG=C.UTF-8"]'
  image_root[matriarch]=$(buildah mount "$(buildah from --pull-never localhost/matriarch)")
  buildah inspect --type image localhost/matriarch | jq .Docker.config >"$work/matriarch.image"
  jq -n "{$path}" >"$work/tools.image"
  jq '. + {User: "haproxy", Cmd: ["haproxy", "-W", "-db", "-f", "/usr/local/etc/haproxy/haproxy.cfg"]}' "$work/tools.image" >"$work/haproxy.image"
}

# The container "client" runs the name server, and all client programs.
start_network() {
  ip link add name switch up type bridge
  ip address add 10.0.0.1/24 dev switch
  mkdir "$work/names"
  jq -n --arg names "$work/names" '{image: "tools", volumes: [{source: $names, target: "/names"}],
    command: ["dnsmasq", "--no-daemon", "--no-resolv", "--no-hosts", "--local=//", "--addn-hosts=/names"]}' | define client
  create client "$name_server"
  await has_logged client started
}

# Reads a service, and stores it with the configuration of its image.
define() {
  local service image
  service=$(cat)
  image=$(jq -r '.image | sub(":.*"; "")' <<<"$service")
  jq --arg image "$image" --slurpfile config "$work/$image.image" '$config[0] + {hostname: "0123456789ab"} + . + {$image}' <<<"$service" >"$work/$1.json"
  field "$1" '.Env[], (.environment // {} | to_entries[] | "\(.key)=\(.value)")' >"$work/$1.env"
}
field() { jq -r "$2" "$work/$1.json"; }

# Defines the services of a compose.yaml.
load_project() {
  local name project
  project=$("$compose" --file "$1" config --format json)
  for name in $(jq -r '.services | keys[]' <<<"$project"); do
    jq --arg name "$name" '.services[$name]' <<<"$project" | define "$name"
  done
}

# The image's volumes are anonymous, and new in each container. The directories are named as by Docker and Podman.
mount_volumes() {
  local target source mode
  while read -r target source mode; do
    [[ $source == /* ]] || { source=$work/volumes/$source/_data && mkdir -p "$source"; }
    if [[ -d $source ]]; then mkdir -p "root$target"; else install -D /dev/null "root$target"; fi
    mount --bind -o "$mode" "$source" "root$target"
  done < <(jq -r --arg new "$(openssl rand -hex 32)" '[.volumes[]?, (.Volumes // {} | keys[] | {target: ., source: $new})] | unique_by(.target)[] |
    "\(.target) \(.source) \(if .read_only then "ro" else "rw" end)"' "$work/$1.json")
}

# become_container NAME IMAGE_ROOT CAPABILITIES: runs as process 1.
become_container() {
  local user environment command
  user=$(field "$1" '.user // .User // ""')
  mapfile -t environment <"$work/$1.env"
  mapfile -t command < <(field "$1" '.Entrypoint[]?, (.command // .Cmd)[]')
  hostname "$(field "$1" .hostname)"
  mount -t overlay -o "lowerdir=$2,upperdir=upper,workdir=scratch,volatile" overlay root
  mount_volumes "$1"
  cd root || exit
  mount -t proc proc proc
  mount --bind -o ro proc/sys proc/sys
  mount -t tmpfs -o mode=755 tmpfs dev
  mkdir dev/shm old
  mount -t tmpfs -o "size=$(field "$1" '.shm_size // "64m"')" tmpfs dev/shm
  cp -a /dev/{null,zero,random,urandom,fd,stdin,stdout,stderr} dev
  pivot_root . old
  hash -r
  umount -l /old
  : >/dev/started
  exec setpriv --bounding-set "$3" --inh-caps -all --no-new-privs --reuid "${user:-0}" --regid "${user:-0}" --clear-groups \
    env -i --default-signal "${environment[@]}" "${command[@]}"
}

# create NAME [ADDRESS]: starts a new container, by default with an address that none has had.
create() {
  local dir
  address[$1]=${2:-10.0.0.$((next_address++))}
  dir=$(mktemp -d "$work/$1.XXXXXX")
  mkdir -p "$dir"/{root,upper/etc,scratch}
  echo "nameserver $name_server" >"$dir/upper/etc/resolv.conf"
  printf '127.0.0.1 localhost\n%s %s\n' "${address[$1]}" "$(field "$1" .hostname)" >"$dir/upper/etc/hosts"
  ip netns add "$1"
  ip link add "$1" up master switch type veth peer name eth0 netns "$1"
  ip -n "$1" -batch - <<<"link set eth0 address 02:00:00:00:00:$(printf %02x "${address[$1]##*.}") up
    link set lo up
    address add ${address[$1]}/24 dev eth0"
  echo "${address[$1]} $1" >"$work/names/$1"
  [[ $1 == client ]] || kill -HUP "${process[client]}"
  [[ ! -e $logs/$1.log ]] || cat "$logs/$1.log" >>"$logs/$1.earlier.log"
  : >"$logs/$1.log"
  env --chdir "$dir" nsenter --net="/run/netns/$1" unshare --mount --pid --uts --ipc --fork \
    bash -ec "$(declare -f field mount_volumes become_container); become_container \"\$@\"" engine \
    "$1" "${image_root[$(field "$1" .image)]}" "$docker_capabilities$(field "$1" '[",+" + .cap_add[]?] | join("") | ascii_downcase')" \
    >>"$logs/$1.log" 2>&1 &
  parent[$1]=$!
  await has_started "$1"
}

has_exited() { ! kill -0 "${parent[$1]}" 2>/dev/null; }
has_started() { has_exited "$1" || { process[$1]=$(pgrep -P "${parent[$1]}") && [[ -e /proc/${process[$1]}/root/dev/started ]]; }; }
has_logged() { grep -qF -- "$2" "$logs/$1.log"; }

# remove NAME [STATUS]: waits until the container has exited with this status. Its name is then unknown to the name server.
remove() {
  local status=0
  await has_exited "$1"
  wait "${parent[$1]}" || status=$?
  [[ $status == "${2:-$status}" ]] || die "$1 exited with status $status:"$'\n'"$(tail -n 15 "$logs/$1.log")"
  ip link delete "$1"
  ip netns delete "$1"
  rm "$work/names/$1"
  kill -HUP "${process[client]}"
}

signal() { kill -s "$2" "${process[$1]}"; }

stop() {
  local name
  for name; do signal "$name" "$(field "$name" .StopSignal)"; done
  for name; do remove "$name" 0; done
}

# Disconnected first, since a host that loses power closes no connections.
power_off() {
  ip link set "$1" nomaster
  signal "$1" KILL
  remove "$1"
}

# inside NAME COMMAND...: as "docker exec".
inside() {
  local environment
  mapfile -t environment <"$work/$1.env"
  nsenter -t "${process[$1]}" -m -u -i -n -p -r -w env -i HOME=/root "${environment[@]}" "${@:2}"
}

is_healthy() {
  local command
  mapfile -t command < <(field "$1" '(.healthcheck.test // .Healthcheck.Test)[1:][]')
  inside "$1" "${command[@]}"
}

# processes NAME OPTION...: pgrep in a container.
processes() { pgrep --ns "${process[$1]}" --nslist pid "${@:2}"; }
rest() { curl --noproxy '*' -sf -m 2 "http://${address[$1]}:8008/$2"; }
is() { rest "$@" >/dev/null; }

# init_project CLUSTER ARGUMENT...: runs "matriarch init --compose" from the image as an ordinary user, in $work/projects.
init_project() {
  install -d -o 1000 -g 1000 "$work/projects"
  printf '%s\n' matriarch init --compose --dir "/out/$1" "$@" |
    jq -Rn --arg out "$work/projects" '{image: "matriarch", user: "1000", command: [inputs], volumes: [{source: $out, target: "/out"}]}' | define init
  create init
  remove init 0
}

# Stands in for the forms that the manual uses, in the project's directory.
docker() {
  load_project compose.yaml
  case $* in
    'compose run --rm -v '*)
      printf '%s\n' "${@:7}" | jq -Rn --slurpfile service "$work/$6.json" --arg source "${5%:*}" --arg target "${5##*:}" \
        '$service[0] | .command = [inputs] | .volumes += [{$source, $target}]' | define one-off
      create one-off && remove one-off 0
      ;;
    'compose up --detach --wait '*) create "$5" && await is_healthy "$5" ;;
    'compose exec -T '*) inside "${@:4}" ;;
    'compose exec '*) inside "${@:3}" ;;
    'compose restart '*) signal "$3" TERM && remove "$3" && create "$3" "${address[$3]}" ;;
    'compose rm --stop --force '*) stop "$5" ;;
    "volume rm ${PWD##*/}_"*) rm -r "${work:?}/volumes/${3#*_}" ;;
    *) die "there is no stand-in for: docker $*" ;;
  esac
}
