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

# The installation page has the first step for Red Hat systems.
rpm_command() { sed -n "s/^\(dnf install .*postgresql\)[0-9]*\(-server .*\)/\1$major\2    # on each member/p" "$files/../../docs/getting-started/installation.md"; }

# run_tutorial STEP
run_tutorial() {
  local lines line host in_home=(env -C /root bash -c)
  mapfile -t lines < <(page_commands getting-started/tutorial "$1")
  ((${#lines[@]} > 0)) || die "the tutorial has no commands in step $1"
  for line in "${lines[@]}"; do
    [[ $format == deb || $line != apt-get*.deb* ]] || line=$(rpm_command)
    say "  \$ $line"
    host=${line##*# on }
    # The leader is the one member that is certain to be running.
    [[ $host != 'any member' ]] || host=$(leader) || die 'there is no leader'
    if [[ $host == 'each member' ]]; then
      on_each "${in_home[@]}" "$line"
    elif [[ -z ${address[$host]:-} ]]; then
      die "the tutorial names no host for: $line"
    elif [[ $line == 'scp '* ]]; then
      copy_between_hosts "$host" "${line%%  *}"
    elif [[ $line == *' port=5000 '* ]]; then
      # HAProxy needs its first health checks.
      await 30 on "$host" "${in_home[@]}" "$line" 2>&1 | indent
    else
      on "$host" "${in_home[@]}" "$line" 2>&1 | indent
    fi
    tutorial_commands_run=$((tutorial_commands_run + 1))
  done
}

expect_whole_tutorial() { expect 'every command of the tutorial was run' same "$tutorial_commands_run" "$(page_commands getting-started/tutorial | wc -l)"; }
