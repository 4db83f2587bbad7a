# shellcheck shell=bash
# Sourced by deploy/verify, in the root of the repository: reads suites.txt and sources.txt.

readonly suite_table=deploy/lib/verify/suites.txt source_table=deploy/lib/verify/sources.txt
# A test method with one of these tags leaves the suite of its class. The first one wins.
readonly method_tags=(server timing timing-cluster)

suite_names() { awk '/^[a-z]/ { print $1 }' "$suite_table"; }

suite_descriptions() { awk -F ' *[|] *' '/^[a-z]/ { printf "  %-16s%s\n", $1, $4 }' "$suite_table"; }

# suite_column NAME NUMBER
suite_column() { awk -F ' *[|] *' -v name="$1" -v column="$2" '$1 == name { print $column }' "$suite_table"; }

# Prints the suites among the arguments, each once, in the order of the table.
suites_in_order() { suite_names | awk -v wanted=" $* " 'index(wanted, " " $0 " ") || index(wanted, " all ")'; }

# Prints the JUnit tag expression that selects the tests of a phase or suite.
suite_expression() {
  local tag expression=$1
  for tag in "${method_tags[@]}"; do
    [[ $tag != "$1" ]] || break
    expression+=" & !$tag"
  done
  echo "$expression"
}

# Prints the tags of the tests in a file or directory.
tags_in() { grep -rhoPs --include='*.java' '^ *@Tag\("\K[^"]+' -- "$1" | sort -u || true; }

# Prints the suites that a change of this file touches.
suites_of_file() {
  case $1 in
    */src/test/*Test.java) tags_in "$1" ;;
    */src/test/*) tags_in "${1%%/*}/src/test" ;;
    *)
      FILE=$1/ awk '
        BEGIN { file = ENVIRON["FILE"]; sub("/src/main/java/dev/matriarch/[a-z]+/", "/.../", file); suites = "all" }
        /^[^#]/ && index(file, $1 "/") == 1 && length($1) > longest { longest = length($1); $1 = ""; suites = $0 }
        END { print suites }' "$source_table"
      ;;
  esac
}

# Prints the suites that the working tree's differences from a commit touch. A moved file counts in both places.
suites_changed_since() {
  local file
  { git diff -z --name-only --no-renames "$1" -- && git ls-files -z --others --exclude-standard; } |
    while IFS= read -r -d '' file; do suites_of_file "$file"; done | xargs
}
