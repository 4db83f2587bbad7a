#!/bin/bash
# drivers.sh DRIVER prints the path of a small application that uses this driver, which it unpacks from Debian, npm or Maven Central.
# "all" prepares every driver. Exit status: 2 if one cannot be obtained.
#
# An application runs as "PROGRAM write|read NAME DSN [SECONDS]" until it is killed, with the password in PGPASSWORD. SECONDS limits the age
# of its connections. Each of four sessions runs five statements a second, and prints a line for each, with times in milliseconds since 1970:
#   ok SESSION NUMBER BEGAN ENDED [ADDRESS OF THE SERVER THAT ANSWERED A READ]
#   error SESSION NUMBER BEGAN ENDED MESSAGE
# Even sessions insert (NAME, SESSION, NUMBER) into credits, and odd ones into debits. No number is used twice.
# With AS_HINTED=1, it adds the settings that dsn's hints name for the virtual IP, because no string can carry them.
#
# Three names are different: pdo prints the path of with_pdo.php's launcher, and gitea and miniflux that of the real application.
set -euo pipefail
# shellcheck source=deploy/lib/drivers/obtain.sh
source "$(dirname -- "${BASH_SOURCE[0]}")/drivers/obtain.sh"

readonly drivers=(psycopg psycopg2 sqlalchemy django asyncpg node-postgres pgx pgx4 hikari pdo gitea miniflux)
programs=$(realpath -m "$sources/../../../target/drivers")

# launcher DRIVER COMMAND... replaces the file atomically, because it may be running.
launcher() {
  local command=("${@:2}")
  printf '#!/bin/bash\nexec %s "$@"\n' "${command[*]@Q}" >"$programs/$1.$$"
  chmod +x "$programs/$1.$$"
  mv "$programs/$1.$$" "$programs/$1"
}

prepare() {
  local found java
  case $1 in
    psycopg | psycopg2 | sqlalchemy | django | asyncpg)
      found=$(obtain_python)
      launcher "$1" "$found" "$sources/with_$1.py"
      ;;
    node-postgres)
      found=$(obtain_node_modules)
      launcher "$1" env "NODE_PATH=$found" node "$sources/with-node-postgres.cjs"
      ;;
    pgx | pgx4)
      found=$(obtain_go)
      run_go "$found" vet "$sources/sessions.go" "$sources/with_$1.go"
      run_go "$found" build -o "$programs/$1" "$sources/sessions.go" "$sources/with_$1.go"
      ;;
    hikari)
      found=$(obtain_jars)
      java=$(prerequisites_java25 javac)
      [[ $programs/WithHikari.class -nt $sources/WithHikari.java ]] ||
        "$java/bin/javac" -Xlint:all -Werror -cp "$found/*" -d "$programs" "$sources/WithHikari.java"
      launcher "$1" "$java/bin/java" -Xmx64m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -cp "$found/*:$programs" WithHikari
      ;;
    pdo)
      found=$(obtain_php)
      launcher "$1" "$found/php" -n -d "extension=$found/pdo.so" -d "extension=$found/pdo_pgsql.so" "$sources/with_pdo.php"
      ;;
    gitea | miniflux)
      ("obtain_$1")
      return
      ;;
  esac
  echo "$programs/$1"
}

[[ $# == 1 && " ${drivers[*]} all " == *" $1 "* ]] || { echo "usage: drivers.sh DRIVER|all. Drivers: ${drivers[*]}" >&2; exit 2; }
mkdir -p "$programs"
for driver in "${drivers[@]}"; do
  [[ $1 != all && $1 != "$driver" ]] || prepare "$driver"
done
