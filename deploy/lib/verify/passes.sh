# shellcheck shell=bash
# Sourced by deploy/verify, after suites.sh: remembers which phases have passed, by a hash of their inputs.

readonly passes=target/passes
declare -A pass_file
pass_circumstances=

# Without Git, as in a source archive, no file is ignored.
source_files() {
  if [[ -e .git ]]; then
    git ls-files -z --cached --others --exclude-standard
  else
    find . -name target -prune -o -type f -printf '%P\0'
  fi
}

# Prints "HASH<tab>PATH" for each file, and "executable<tab>PATH".
source_hashes() {
  local file files=()
  while IFS= read -r -d '' file; do
    [[ ! -f $file ]] || files+=("$file")
    [[ ! -x $file ]] || printf 'executable\t%s\n' "$file"
  done < <(source_files)
  printf '%s\0' "${files[@]}" | xargs -0 sha256sum -- | sed 's/  /\t/'
}

# hash_inputs CIRCUMSTANCES PHASE... is called before the build, so that a later edit does not count as tested.
hash_inputs() {
  local phase inputs
  pass_circumstances=$1 inputs=$(source_hashes | suites_of_files)
  for phase in "${@:2}"; do
    pass_file[$phase]=$(name_pass "$phase" <<<"$inputs")
  done
}

# Reads the output of suites_of_files.
name_pass() {
  local hash
  hash=$({
    echo "$pass_circumstances"
    suite_column "$1" 5
    grep -E "^($1|$(suite_inputs "$1")|all)"$'\t' | cut -f 2- | LC_ALL=C sort -u
  } | sha256sum)
  echo "$passes/$1-${hash:0:16}"
}

# Prints when the phase passed with these inputs, or fails.
passed_at() { cat "${pass_file[$1]}" 2>/dev/null; }

forget_pass() { rm -f "${pass_file[$1]}"; }

# If an input was edited meanwhile, it is unknown which version has passed.
remember_pass() {
  [[ $(source_hashes | suites_of_files | name_pass "$1") == "${pass_file[$1]}" ]] || return 0
  mkdir -p "$passes"
  date '+%F %R' >"${pass_file[$1]}"
}
