# shellcheck shell=bash
# Sourced by trial: runs the commands of the tutorial. Each line of an sh block is one command, and ends with "# on HOST".
# shellcheck disable=SC2154
tutorial_commands_run=0

# page_commands PAGE [HEADING]: the commands below the headings whose number or text matches this pattern, or all.
page_commands() {
  awk -v wanted="^## ${2:-.*}([.]|$)" '
    BEGIN { heading = "## " }
    /^```/ { inside = ($0 == "```sh"); next }
    /^## / && !inside { heading = $0 }
    inside && NF && heading ~ wanted
  ' "$files/../../docs/$1.md"
}

# The installation page has the packages for Red Hat systems.
rpm_command() { sed -n "s/^\(dnf install .*postgresql\)[0-9]*\(-server .*\)/\1$major\2/p" "$files/../../docs/getting-started/installation.md"; }

# type_with_password HOST COMMAND: without a terminal, PostgreSQL's programs read the password from standard input.
type_with_password() { answer=$app_password$'\n'$app_password type_on "$1" "setsid -w $2"; }

# run_tutorial STEP [OPTIONS]: the options replace those of init.
run_tutorial() {
  local lines line host place
  mapfile -t lines < <(page_commands getting-started/production "$1")
  ((${#lines[@]} > 0)) || die "the tutorial has no commands in step $1"
  for line in "${lines[@]}"; do
    place=${line##*# on } line=${line%%  *}
    host=$place
    # The leader is the one member that is certain to be running.
    [[ $place != @(any member|the leader) ]] || host=$(leader) || die 'there is no leader'
    [[ $format == deb || $line != apt-get*.deb ]] || line=$(rpm_command)
    [[ $format == deb ]] || line=${line/matriarch_\*.deb/matriarch-*.rpm}
    [[ -z ${2:-} || $line != 'matriarch init '* ]] || line="${line%% --*} $2"
    case $line in
      scp* | *' | ssh '*) type_on "$host" "$line" ;;
      psql* | *--pwprompt*) type_with_password "$host" "$line" ;;
      *) type_on "$host" "$line    # on $place" ;;
    esac
    tutorial_commands_run=$((tutorial_commands_run + 1))
  done
}

# install_hosts PACKAGE [OPTIONS]: step 1.
install_hosts() {
  local name=matriarch_0_amd64.deb
  [[ $format == deb ]] || name=matriarch-0.rpm
  step "installing ${1##*/}"
  cp "$1" "$work/client/root/root/$name"
  run_tutorial 1 "${2:-}"
}

# Step 2.
start_agents() {
  step 'starting the members'
  run_tutorial 2
  await_healthy
  read_password "$written"
  cp "$written/ca.crt" "$work/client/root/root/"
}

# Steps 2 to 5.
start_cluster() {
  start_agents
  run_tutorial 3
  [[ ! -e $written/backup-key.conf ]] || await 180 has_backup
  run_tutorial 4
  run_tutorial 5
  check_security 0
}

# Steps 6 to 8, while a client writes.
finish_tutorial() {
  step 'switching over'
  run_tutorial 6
  await_healthy
  expect_no_lost_row
  fail_over run_tutorial 7
  run_tutorial 8
  expect 'every command of the tutorial was run' same "$tutorial_commands_run" "$(page_commands getting-started/production | wc -l)"
}
