package dev.matriarch.multijvm.bench.clients;

import dev.matriarch.multijvm.os.Choice;

/** What happens to the primary. */
enum Event implements Choice {
  SWITCHOVER,
  RESTART,
  AGENT_STOP,
  ROLLING_RESTART,
  /** A switchover that is refused because a transaction through PgBouncer does not end. */
  LONG_TRANSACTION,
  DEAD_HOST
}
