package dev.matriarch.multijvm.bench.clients;

import dev.matriarch.multijvm.os.Choice;

/** How a client finds the primary. */
enum Route implements Choice {
  LIBPQ,
  PGJDBC,
  HAPROXY,
  PGBOUNCER,
  VIRTUAL_IP
}
