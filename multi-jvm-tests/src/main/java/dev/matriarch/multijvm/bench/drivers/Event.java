package dev.matriarch.multijvm.bench.drivers;

import dev.matriarch.multijvm.os.Choice;

/** What happens while the applications write. */
enum Event implements Choice {
  DEAD_LEADER,
  DEAD_STANDBY,
  SWITCHOVER
}
