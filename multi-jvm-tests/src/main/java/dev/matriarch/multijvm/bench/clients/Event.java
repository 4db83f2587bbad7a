package dev.matriarch.multijvm.bench.clients;

import dev.matriarch.multijvm.os.Choice;

/** What happens to the primary. */
enum Event implements Choice {
  SWITCHOVER,
  RESTART,
  AGENT_STOP,
  DEAD_HOST
}
