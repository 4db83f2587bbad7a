# Prints "SUITE<tab>LINE" for each suite that a file can break. Reads sources.txt, then lines "FILE:TAG" for the tags of all tests, and
# then one line for each file, whose last tab-separated field is its path. "default" stands for the default tests.

# The longest path applies. One that ends with "*" is the beginning of a name.
function by_table(file, path, prefix, longest, found) {
  sub("/src/main/java/dev/matriarch/[a-z]+/", "/.../", file)
  found = "all"
  for (path in rows) {
    prefix = path ~ /[*]$/ ? substr(path, 1, length(path) - 1) : path "/"
    if (index(file "/", prefix) == 1 && length(path) > longest) {
      longest = length(path)
      found = rows[path]
    }
  }
  return found
}

function module(file) { return substr(file, 1, index(file, "/") - 1) }

function above_postgres() { return tags["replacement"] tags["backup"] tags["upgrade"] tags["routing"] tags["actors"] }

# The fixtures of three modules are also used by others.
function by_tags(file) {
  if (file ~ /Test[.]java$/) return tags[file]
  if (file ~ /^protocol.*[.]java$/) return tags["protocol"] tags["simulator"] above_postgres() tags["http"] tags["app"]
  return tags[module(file)] (file ~ /^postgres/ ? above_postgres() : file ~ /^routing/ ? tags["actors"] : "")
}

FILENAME == ARGV[1] {
  if (/^[^#]/) rows[$1] = substr($0, length($1) + 1)
  next
}

FILENAME == ARGV[2] {
  split($0, parts, ":")
  tags[parts[1]] = tags[parts[1]] " " parts[2]
  if (!known[module($0), parts[2]]++) tags[module($0)] = tags[module($0)] " " parts[2]
  next
}

{
  file = $0
  sub(/.*\t/, "", file)
  suites = file ~ /^[^\/]+\/src\/test\// ? by_tags(file) : by_table(file)
  while (match(suites, /@[a-z]+/)) suites = substr(suites, 1, RSTART - 1) rows[substr(suites, RSTART, RLENGTH)] substr(suites, RSTART + RLENGTH)
  if (file !~ /^docs\/|^[^\/]*[.]md$/) suites = suites " default"
  count = split(suites, names, " ")
  for (i = 1; i <= count; i++) print names[i] "\t" $0
}
