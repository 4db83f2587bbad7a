# shellcheck shell=bash
# Sourced by deploy/verify, in the root of the repository: reads suites.txt and sources.txt.

readonly suite_table=deploy/lib/verify/suites.txt source_table=deploy/lib/verify/sources.txt
# A test method with one of these tags leaves the suite of its class. The first one wins.
readonly method_tags=(server timing timing-cluster)

suite_names() { awk '/^[a-z]/ { print $1 }' "$suite_table"; }

suite_descriptions() { awk -F ' *[|] *' '/^[a-z]/ { printf "  %-16s%-13s%2d min  %s\n", $1, $2, $3, $6 }' "$suite_table"; }

# suite_column NAME NUMBER
suite_column() { awk -F ' *[|] *' -v name="$1" -v column="$2" '$1 == name { print $column }' "$suite_table"; }

suites_of_tier() { awk -F ' *[|] *' -v tier="$1" '$2 == tier { printf "%s ", $1 }' "$suite_table"; }

# Prints the suites among the arguments, each once, in the order of the table.
suites_in_order() {
  awk -F ' *[|] *' -v wanted=" $* " '/^[a-z]/ && (index(wanted, " " $1 " ") || (index(wanted, " all ") && NF == 6)) { print $1 }' "$suite_table"
}

# Prints the name under which suites_of_files lists the inputs of a phase or suite.
suite_inputs() {
  awk -F ' *[|] *' -v name="$1" '$1 == name { found = NF == 6 ? $1 : $7 } END { print found ? found : "default" }' "$suite_table"
}

# Prints the JUnit tag expression that selects the tests of a phase or suite.
suite_expression() {
  local tag expression=$1
  for tag in "${method_tags[@]}"; do
    [[ $tag != "$1" ]] || break
    expression+=" & !$tag"
  done
  echo "$expression"
}

# Prints "FILE:TAG" for the tags of all tests.
test_tags() { grep -rHoPs --include='*.java' '^ *@Tag\("\K[^"]+' -- */src/test || true; }

# Reads one file per line; see inputs.awk.
suites_of_files() { awk -f deploy/lib/verify/inputs.awk "$source_table" <(test_tags) -; }

# Prints the suites that the working tree's differences from a commit touch. A moved file counts in both places.
suites_changed_since() {
  { git diff -z --name-only --no-renames "$1" -- && git ls-files -z --others --exclude-standard; } |
    tr '\0' '\n' | suites_of_files | cut -f 1 | grep -xFf <(echo all && suites_in_order all) | sort -u | xargs || true
}
