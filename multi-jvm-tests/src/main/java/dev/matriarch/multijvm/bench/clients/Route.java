package dev.matriarch.multijvm.bench.clients;

import dev.matriarch.multijvm.os.Choice;

/** How a client finds the primary. */
enum Route implements Choice {
  LIBPQ("libpq host list"),
  PGJDBC("pgjdbc host list"),
  HAPROXY("HAProxy"),
  PGBOUNCER("PgBouncer"),
  VIRTUAL_IP("virtual IP");

  final String title;

  Route(String title) {
    this.title = title;
  }
}
